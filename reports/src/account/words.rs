//! Names hosts, leases, machines and times in the sentences of an account. If the run replays a real incident, the
//! account states its times in the clock of the incident's logs.

use super::{SECOND, Subject};
use lease_core::printable::shown;
use model::Instant;
use model::setup::{Host, LockKind, Process, ResourceIx, Setup, VmSetup};
use scenarios::ProfileName;
use std::fmt;
use text::number::length;

/// One day, in seconds.
const DAY: u64 = 86_400;
/// A sentence names this many hosts, and counts the others.
const HOSTS_NAMED: usize = 8;

/// The clock of an account.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Clock {
    /// Minutes and seconds from the start of the run.
    Run,
    /// The clock of the logs. The number is the reading of that clock at the start of the run, in microseconds since a
    /// midnight.
    Logs(u64),
}

impl Clock {
    /// Returns the clock of logs in which the moment `at` has this time, in seconds since midnight.
    pub(super) fn of_logs(at: Instant, time: u64) -> Clock {
        // One more day keeps the number positive if the run began before midnight.
        Clock::Logs((time + DAY) * SECOND - at.0 % (DAY * SECOND))
    }

    /// Returns the first moment of the run with this time in the logs, in seconds since a midnight. `None` for
    /// [`Clock::Run`].
    pub fn moment(self, time: u64) -> Option<Instant> {
        let Clock::Logs(start) = self else { return None };
        // `start` is less than two days, so adding two days keeps the difference positive.
        Some(Instant(((time % DAY + 2 * DAY) * SECOND - start) % (DAY * SECOND)))
    }

    /// Returns the reading of the clock at a moment, rounded to seconds.
    pub fn seconds(self, at: Instant) -> u64 {
        (self.start() + at.0 + SECOND / 2) / SECOND
    }

    /// Formats a moment: `5:22`, `1:05:22`, or a time of day.
    pub fn time(self, at: Instant) -> String {
        self.reading(self.seconds(at))
    }

    /// Formats a moment to the millisecond, such as `5:21.968`.
    pub fn exact_time(self, at: Instant) -> String {
        let micros = self.start() + at.0;
        format!("{}.{:03}", self.reading(micros / SECOND), micros % SECOND / 1_000)
    }

    /// Rewords a sentence of the model, so that it states its moments in this clock.
    pub fn reword(self, sentence: &str) -> String {
        let words = sentence.split(' ').map(|word| {
            let (bare, suffix) = word.split_at(word.trim_end_matches([',', ':']).len());
            instant_of(bare).map_or_else(|| word.to_owned(), |at| self.exact_time(at) + suffix)
        });
        words.collect::<Vec<_>>().join(" ")
    }

    /// Returns the reading of the clock at the start of the run, in microseconds.
    fn start(self) -> u64 {
        if let Clock::Logs(start) = self { start } else { 0 }
    }

    /// Formats a reading of the clock, which is in seconds.
    fn reading(self, all: u64) -> String {
        let (hours, minutes, seconds) = (all / 3_600, all / 60 % 60, all % 60);
        match self {
            Clock::Run if hours == 0 => format!("{minutes}:{seconds:02}"),
            Clock::Run => format!("{hours}:{minutes:02}:{seconds:02}"),
            Clock::Logs(_) => format!("{:02}:{minutes:02}:{seconds:02}", hours % 24),
        }
    }

    /// Formats the time between two moments, so that it agrees with their rounded readings.
    pub fn between(self, from: Instant, to: Instant) -> String {
        match to.0.saturating_sub(from.0) {
            short @ ..SECOND => length(short),
            _ => length((self.seconds(to) - self.seconds(from)) * SECOND),
        }
    }
}

/// Reads a moment as the model writes it: seconds with six decimals. `None` for any other word.
pub(super) fn instant_of(word: &str) -> Option<Instant> {
    let (whole, decimals) = word.split_once('.').filter(|(_, decimals)| decimals.len() == 6)?;
    format!("{whole}{decimals}").parse().ok().map(Instant)
}

/// Names what manages the leases in a run, within a sentence: a real sanlock, the engine of a profile, or nothing.
pub fn engine(case: &scenarios::Case<'_>) -> String {
    match (&case.scenario.external, case.profile) {
        (Some(real), _) => format!("the real sanlock {}", real.versions()),
        (None, ProfileName::Sanlock385) => "sanlock 3.8.5".to_owned(),
        (None, ProfileName::Sanlock51) => "sanlock 5.1.1".to_owned(),
        (None, ProfileName::Hardened) => "the hardened sanlock".to_owned(),
        (None, ProfileName::WithoutLeases) => "VMs without leases".to_owned(),
    }
}

/// A name with our own words before it, such as `host A`. The format `{:#}` writes it for the beginning of a sentence:
/// our words get a capital, and a name stays as the user wrote it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Phrase {
    /// Our words before the name, with their trailing blank. May be empty.
    words: &'static str,
    /// The user's name for the thing. Empty in a general phrase.
    name: String,
}

impl Phrase {
    pub(super) const fn general(words: &'static str) -> Phrase {
        Phrase { words, name: String::new() }
    }

    /// Creates a phrase with a name that a user has chosen.
    pub(super) fn named(words: &'static str, name: &str) -> Phrase {
        Phrase { words, name: shown(name).to_string() }
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.words.split_at_checked(1) {
            Some((first, rest)) if f.alternate() => write!(f, "{}{rest}{}", first.to_uppercase(), self.name),
            _ => write!(f, "{}{}", self.words, self.name),
        }
    }
}

/// Names the parts of a cluster within a sentence.
#[derive(Clone, Copy, Debug)]
pub struct Names<'a>(pub &'a Setup);

impl Names<'_> {
    /// Names a host: `node1`, or `host A` if the label alone would not look like a host.
    pub fn host(self, host: Host) -> Phrase {
        let label = self.0.label(host);
        Phrase { words: if label.chars().count() <= 2 { "host " } else { "" }, name: label.to_owned() }
    }

    /// Names some hosts: `host A`, `hosts A and B`, `node1, node2 and node4`, or `all 6 hosts`.
    pub(super) fn hosts(self, hosts: &[Host]) -> Phrase {
        match hosts {
            [] => return Phrase::general("a host"),
            [one] => return self.host(*one),
            [_, _, _, ..] if hosts.len() == self.0.hosts.len() => {
                return Phrase { words: "all ", name: format!("{} hosts", hosts.len()) };
            }
            _ => {}
        }
        let mut labels = hosts.iter().take(HOSTS_NAMED).map(|host| self.0.label(*host).to_owned()).collect::<Vec<_>>();
        let last = match hosts.len() - labels.len() {
            0 => labels.pop().unwrap_or_default(),
            more => format!("{more} more"),
        };
        let words = if self.host(hosts[0]).words.is_empty() { "" } else { "hosts " };
        Phrase { words, name: format!("{} and {last}", labels.join(", ")) }
    }

    /// Says that these hosts lost their storage, within a sentence.
    pub(super) fn lost_storage(self, hosts: &[Host]) -> String {
        format!("{} lost {} storage", self.hosts(hosts), if hosts.len() > 1 { "their" } else { "its" })
    }

    /// Names the host that has this id in a lockspace. `None` unless exactly one host has it.
    pub(super) fn with_id(self, id: u64, lockspace: &str) -> Option<Phrase> {
        let has_id = |member: &model::setup::Membership| {
            member.host_id.0 == id && self.0.lockspace(member.lockspace).name.text() == lockspace.as_bytes()
        };
        let mut hosts = self.0.hosts.iter().enumerate().filter(|(_, host)| host.memberships.iter().any(has_id));
        let (index, _) = hosts.next().filter(|_| hosts.next().is_none())?;
        Some(self.host(Host(index as u8)))
    }

    /// Names a lease: `lease R1`, or `the lease of db`, because the lease of a machine is usually named by a UUID.
    /// A lock of LVM is named by what it protects: `the lock of volume vg0/db`.
    pub fn lease(self, resource: ResourceIx) -> Phrase {
        if let Some(lock) = self.0.lvm.locks.get(usize::from(resource.0)) {
            return Phrase::named(lock.lock_words(), &lock.name);
        }
        match self.0.vms.iter().find(|vm| vm.lease == Some(resource)) {
            Some(vm) => Phrase { words: "the lease of ", name: machine_name(vm).to_string() },
            None => Phrase { words: "lease ", name: self.0.resource(resource).name.shown().to_string() },
        }
    }

    /// Names what a lock of LVM protects: `volume vg0/db`. Any other lease stands for itself.
    pub fn guarded(self, resource: ResourceIx) -> Phrase {
        match self.0.lvm.locks.get(usize::from(resource.0)).map(|lock| (lock.kind, &lock.name)) {
            Some((LockKind::Volume, name)) => Phrase::named("volume ", name),
            Some((LockKind::Metadata, name)) => Phrase::named("the metadata of group ", name),
            _ => self.lease(resource),
        }
    }

    /// Names a volume for a reader who does not know LVM's short form.
    pub(super) fn in_full(self, lock: ResourceIx) -> String {
        let setup = self.0;
        let group = shown(&setup.lvm.group(setup.resource(lock).lockspace).name);
        match setup.lvm.lock(lock).kind {
            LockKind::Volume => {
                format!("the volume {} of the shared volume group {group}", setup.resource(lock).name.shown())
            }
            _ => format!("the metadata of the shared volume group {group}"),
        }
    }

    /// Names a process: by its virtual machine, by its role in oVirt's storage pool, as `lvmlockd`, or as `a program`.
    pub fn program(self, process: Process) -> Phrase {
        if self.0.lvm.group_of(process).is_some() {
            return Phrase::named("", "lvmlockd");
        }
        let Some(vm) = self.0.vms.get(usize::from(process.0)) else {
            return Phrase::general(self.0.pool_program(process).unwrap_or("a program"));
        };
        machine_name(vm)
    }

    /// Names a lease or a machine.
    pub fn subject(self, subject: Subject) -> Phrase {
        match subject {
            Subject::Lease(resource) => self.lease(resource),
            Subject::Machine(process) => self.program(process),
        }
    }

    /// Returns the virtual machine that runs in a process: machine number n has the process number n on every host.
    /// `None` for other processes.
    pub(super) fn machine(self, process: Process) -> Option<Subject> {
        (usize::from(process.0) < self.0.vms.len()).then_some(Subject::Machine(process))
    }
}

/// Names a virtual machine. If a scenario was imported from logs that do not name the machine, its name is the UUID of
/// its lease. The first eight digits are then enough to find it.
fn machine_name(vm: &VmSetup) -> Phrase {
    let name = vm.name.shown().to_string();
    let is_uuid = name.len() == 36 && name.chars().all(|char| char.is_ascii_hexdigit() || char == '-');
    if is_uuid { Phrase { words: "VM ", name: name[..8].to_owned() } } else { Phrase { words: "", name } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_of_logs_passes_midnight_in_both_directions() {
        let clock = Clock::of_logs(Instant(20 * SECOND), 5);
        assert_eq!([0, 20, 80].map(|at| clock.time(Instant(at * SECOND))), ["23:59:45", "00:00:05", "00:01:05"]);
    }

    #[test]
    fn a_length_agrees_with_the_times_beside_it() {
        let (from, to) = (Instant(321_400_000), Instant(397_600_000));
        assert_eq!([Clock::Run.time(from), Clock::Run.time(to)], ["5:21", "6:38"]);
        assert_eq!(Clock::Run.between(from, to), "77 seconds");
    }
}
