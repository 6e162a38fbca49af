//! Follows what happens on each host from line to line, so that a message is judged with the lines around it.
//!
//! A host's *course* has its boots, shutdowns, lock starts, losses and joins. An *alarm* is a line after which the
//! watchdog resets the host, unless a later line calls that off.

use crate::line::Head;
use crate::recognise::Hit;
use crate::troubled::{Lockspaces, Record, State, Tag, Troubles};
use std::collections::{BTreeMap, BTreeSet};

const DAY: u64 = 86_400;
/// A host that the watchdog resets logs again within this time, in seconds. Servers can take a quarter of an hour.
const RESET_TO_BOOT_MAX: u64 = 1_200;
/// How long a start of the locks or a shutdown is taken to last at most, in seconds.
const STEP_MAX: u64 = 300;
/// Limits the lockspaces that are remembered of a host.
pub(crate) const NAMES_MAX: usize = 256;

/// The messages that one outage of the storage causes, the most telling first.
#[doc(hidden)]
pub const OF_AN_OUTAGE: &[&str] = &[
    "lease-lost",
    "watchdog-failed",
    "lvm-kill",
    "lvm-storage",
    "kill-kill",
    "kill-term",
    "kill-program",
    "process-gone",
    "watchdog-warning",
    "watchdog-closed",
    "host-reset",
    "watchdog-not-stopped",
    "lease-late-no-timeout",
    "lease-warning",
    "renewal-error",
    "renewal-without-slots",
    "renewal-read-timeout",
    "renewal-read-error",
    "renewal-write-error",
    "renewal-slow",
    "renewal-steps",
    "io-timeout",
    "io-timeout-write",
    "io-error",
    "io-outstanding",
    "paths-none",
    "recovery-mode",
    "queueing-off",
    "nfs-silent",
    "iscsi-lost",
    "iscsi-silent",
    "fc-lost",
    "path-failed",
    "disk-error",
    "all-gone",
    "watchdog-reopened",
];
/// The messages that prove that a host has lost a lockspace.
#[doc(hidden)]
pub const OF_A_LOSS: &[&str] = &["lease-lost", "lease-corrupt", "watchdog-failed", "lvm-kill", "lvm-storage"];
/// The messages whose trouble is over when the host has renewed its leases. Only a debug line says that it has.
/// The messages about single I/Os are not among them, because they have no tag of a lockspace.
const ENDED_BY_A_RENEWAL: [&str; 8] = [
    "lease-late-no-timeout",
    "lease-warning",
    "renewal-error",
    "renewal-without-slots",
    "renewal-read-timeout",
    "renewal-read-error",
    "renewal-write-error",
    "renewal-slow",
];
/// Further messages whose trouble is over when the host has joined again.
const ENDED_BY_A_JOIN: [&str; 6] =
    ["lease-corrupt", "renewal-damaged", "kill-stuck", "watchdog-unfed", "lockspace-used", "orphans-block"];
/// The messages whose trouble only a boot ends.
const ENDED_BY_A_BOOT: [&str; 5] =
    ["daemon-died", "daemon-started-again", "wdmd-died", "watchdog-client-dead", "lvmlockd-died"];
/// The alarms apart from losses. The kernel's `watchdog did not stop` is none, because each shutdown may log it.
const ALARMS: [&str; 4] = ["watchdog-warning", "watchdog-unfed", "watchdog-closed", "watchdog-client-dead"];
/// The messages that call an alarm off. sanlock logs `kill-stuck` only after the watchdog would have fired.
const REPRIEVES: [&str; 5] = ["all-gone", "watchdog-reopened", "lvm-dropped", "kill-stuck", "host-shuts-down"];

/// What has ended the trouble of a line, or may have, according to later lines of its host. Of several lines, the
/// greatest counts.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Sequel {
    /// The host has renewed each lease that was late, and has lost none.
    Renewed,
    /// The host has joined the lockspaces again that it had lost.
    Rejoined,
    /// The host has booted.
    Booted,
    /// The host has joined a lockspace, but the name of one that it had lost is unknown, as in a rotated log.
    Uncertain,
}

impl Sequel {
    /// Says it in a sentence.
    pub fn sentence(self) -> &'static str {
        match self {
            Sequel::Renewed => "That is over: the host has renewed its leases since.",
            Sequel::Rejoined => "That is over: the host has joined again since.",
            Sequel::Booted => "That is over: the host has booted again since.",
            Sequel::Uncertain => {
                "The host has joined a lockspace since, but the log does not show that every lost one is back. Check \
                 that `sanlock client status` lists each lockspace that the host should have. If one is missing, the \
                 loss is not over."
            }
        }
    }
}

/// The place of a line in the input.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mark {
    /// The number of the line, from 1.
    pub(crate) line: u64,
    /// When it was logged, in seconds since midnight.
    pub(crate) day: Option<u32>,
}

impl Mark {
    /// Whether this line follows an `earlier` one within so many seconds, as far as their times show.
    fn follows(self, earlier: Mark, seconds: u64) -> bool {
        let is_near = self.day.zip(earlier.day).is_none_or(|(own, other)| elapsed(other, own) <= seconds);
        self.line > earlier.line && is_near
    }
}

/// Returns the seconds from one time of day to the next.
fn elapsed(from: u32, to: u32) -> u64 {
    (u64::from(to) + DAY - u64::from(from) % DAY) % DAY
}

fn volume_group(hit: &Hit) -> Option<&str> {
    hit.value("vg").or_else(|| hit.value("lv")?.split('/').next())
}

/// What the lines of one host have shown so far. Plain numbers are those of lines, and zero means never.
#[derive(Clone, Debug, Default)]
pub(crate) struct Course {
    booted: u64,
    rejoined: u64,
    renewed: u64,
    lockspaces: Lockspaces,
    /// The time of day and the uptime in sanlock's last line of this boot.
    clocks: Option<(Option<u32>, u64)>,
    alarm: Option<Mark>,
    shutdown: Option<Mark>,
    disarmed: Option<Mark>,
    /// The kernel's last `watchdog did not stop` without an alarm.
    left_running: Option<Mark>,
    /// The last such line that belongs to a shutdown.
    left_for_shutdown: u64,
    /// The last start of each volume group's locks.
    starts: BTreeMap<String, Mark>,
    /// The first of them in this boot.
    first_start: u64,
}

impl Course {
    /// Whether a message is the first sign of a boot: the kernel's first line, or a start of sanlock with another
    /// uptime.
    pub(crate) fn is_boot(&self, head: &Head, hit: &Hit) -> bool {
        if hit.entry.id == "host-booted" {
            return true;
        }
        let (Some((day_then, then)), Some(now), "daemon-started") = (self.clocks, head.clock, hit.entry.id) else {
            return false;
        };
        let Some(uptime) = now.checked_sub(then) else { return true };
        let Some((day_then, day)) = day_then.zip(head.day) else { return false };
        // Within one boot both clocks advance alike, unless summer time begins or ends.
        let drift = (elapsed(day_then, day) + DAY - uptime % DAY) % DAY;
        [0, 3_600, DAY - 3_600, DAY].iter().all(|usual| drift.abs_diff(*usual) > 60)
    }

    /// Notes a boot. Returns whether it follows a reset.
    pub(crate) fn boot(&mut self, at: Mark) -> bool {
        (self.booted, self.first_start, self.clocks, self.disarmed) = (at.line, 0, None, None);
        self.lockspaces.boot();
        self.alarm.take().is_some_and(|alarm| at.follows(alarm, RESET_TO_BOOT_MAX))
    }

    /// Notes a message. `lockspace` is the name that belongs to its tag.
    pub(crate) fn note(&mut self, at: Mark, head: &Head, hit: &Hit, lockspace: Option<&str>) {
        let id = hit.entry.id;
        if let Some(clock) = head.clock {
            self.clocks = Some((head.day, clock));
        }
        if OF_A_LOSS.contains(&id) || ALARMS.contains(&id) {
            self.alarm = Some(at);
        } else if REPRIEVES.contains(&id) {
            self.alarm = None;
        }
        self.note_lockspace(at, head, hit, lockspace);
        self.note_shutdown(at, hit);
        self.note_start(at, hit);
    }

    fn note_lockspace(&mut self, at: Mark, head: &Head, hit: &Hit, name: Option<&str>) {
        let (tag, clock) = (Tag::read(hit.space.as_deref()), head.clock);
        let of_wdmd = hit.value("client").and_then(|name| name.strip_prefix("sanlock_")?.split(':').next());
        if let Some((last_renewal, name)) = hit.number("last").zip(of_wdmd) {
            self.lockspaces.note_wdmd(last_renewal.into(), name);
        }
        match hit.entry.id {
            id if OF_A_LOSS.contains(&id) => {
                let of_lvm = volume_group(hit).map(|group| format!("lvm_{group}"));
                let name = name.or(of_wdmd).map(str::to_owned).or(of_lvm);
                let last_renewal = clock.zip(hit.number("age")).and_then(|(now, age)| now.checked_sub(age.into()));
                self.lockspaces.add(Record { tag, name, clock, last_renewal, state: State::Lost });
            }
            id if ENDED_BY_A_RENEWAL.contains(&id) => {
                let state = State::Late(BTreeSet::from([id]));
                self.lockspaces.add(Record { tag, name: name.map(str::to_owned), clock, last_renewal: None, state });
            }
            "daemon-started" | "daemon-started-again" => self.lockspaces.restart(),
            "renewed" => {
                let is_over = self.lockspaces.renew(tag, name);
                if is_over {
                    self.renewed = at.line;
                }
            }
            "joins" => self.lockspaces.begin_join(tag, name, clock),
            // sanlock lists the hosts of a lockspace after its first renewal there.
            "joined" | "host-seen" => {
                let is_over = self.lockspaces.finish_join(tag, name);
                if is_over {
                    self.rejoined = at.line;
                    self.alarm = self.alarm.filter(|_| self.lockspaces.is_in_doubt());
                }
            }
            _ => {}
        }
    }

    fn note_shutdown(&mut self, at: Mark, hit: &Hit) {
        match hit.entry.id {
            "watchdog-routine" if hit.value("watchdog").is_some() => self.disarmed = None,
            // Of the other messages of this entry with a device, the start of wdmd has a group.
            "watchdog-routine" if hit.value("device").is_some() && hit.value("gid").is_none() => {
                (self.disarmed, self.alarm) = (Some(at), None);
            }
            "watchdog-not-stopped" if self.alarm.is_none() => {
                self.left_running = Some(at);
                // In the same second, it is wdmd's own attempt to stop a watchdog that cannot be stopped.
                let disarmed = self.disarmed.filter(|disarmed| disarmed.day.is_none() || disarmed.day != at.day);
                let shutdown = self.shutdown.filter(|shutdown| shutdown.line > self.booted);
                if [disarmed, shutdown].into_iter().flatten().any(|sign| at.follows(sign, STEP_MAX)) {
                    self.left_for_shutdown = at.line;
                }
            }
            "host-shuts-down" => {
                self.shutdown = Some(at);
                if let Some(left) = self.left_running.filter(|left| left.line > self.booted && at.follows(*left, 10)) {
                    self.left_for_shutdown = left.line;
                }
            }
            _ => {}
        }
    }

    fn note_start(&mut self, at: Mark, hit: &Hit) {
        let group = match hit.entry.id {
            "lvm-starts" => Some(hit.value("vg").unwrap_or_default()),
            "joins" => hit.value("ls").and_then(|name| name.strip_prefix("lvm_")),
            _ => None,
        };
        let Some(group) = group.filter(|_| self.starts.len() < NAMES_MAX) else { return };
        self.starts.insert(group.to_owned(), at);
        if self.first_start == 0 {
            self.first_start = at.line;
        }
    }

    /// Returns what has ended the trouble of a message with this id.
    pub(crate) fn sequel(&self, at: Mark, id: &str) -> Option<Sequel> {
        let is_of_lockspace = OF_AN_OUTAGE.contains(&id) || ENDED_BY_A_JOIN.contains(&id);
        if self.booted >= at.line && (is_of_lockspace || ENDED_BY_A_BOOT.contains(&id)) {
            return Some(Sequel::Booted);
        }
        if self.lockspaces.is_late_with(id) {
            return None;
        }
        if self.rejoined > at.line && is_of_lockspace {
            return Some(if self.lockspaces.is_in_doubt() { Sequel::Uncertain } else { Sequel::Rejoined });
        }
        (self.renewed > at.line && ENDED_BY_A_RENEWAL.contains(&id)).then_some(Sequel::Renewed)
    }

    /// Whether a message that looks like trouble is a normal part of a lock start or of a shutdown.
    pub(crate) fn expects(&self, at: Mark, hit: &Hit) -> bool {
        let group = volume_group(hit);
        let starts = || self.starts.iter().filter(|(name, _)| group.is_none_or(|group| group == *name));
        let is_before_start = starts().any(|(_, start)| start.line > at.line);
        let is_during_start = starts().any(|(_, start)| at.follows(*start, STEP_MAX));
        match hit.entry.id {
            "lvm-not-started" => is_before_start,
            "lvm-no-lock" | "lvm-starting" => is_before_start || is_during_start,
            "lvmlockd-missing" => (self.booted..self.first_start).contains(&at.line),
            "watchdog-not-stopped" => self.left_for_shutdown == at.line,
            "helper-ended" => self.shutdown.is_some_and(|shutdown| shutdown.follows(at, STEP_MAX)),
            _ => false,
        }
    }
}

/// The courses of all hosts, by their short names. The empty name stands for the lines that name no host.
#[derive(Clone, Debug, Default)]
pub(crate) struct Courses(BTreeMap<String, (Option<String>, Course)>);

fn short(host: Option<&str>) -> &str {
    host.and_then(|host| host.split('.').next()).unwrap_or_default()
}

impl Courses {
    /// Returns the name under which a host has logged before. Early in a boot, it may lack its domain or its whole
    /// name.
    pub(crate) fn usual_name(&self, host: Option<&str>) -> Option<String> {
        let mut named = self.0.iter().filter(|(name, _)| !["", "localhost"].contains(&name.as_str()));
        let only = named.next().filter(|_| named.next().is_none()).map(|(_, known)| known);
        let known = match short(host) {
            "" | "localhost" => only.or(self.0.get(short(host))),
            name => self.0.get(name),
        };
        known.map_or(host.map(str::to_owned), |(name, _)| name.clone())
    }

    pub(crate) fn of(&self, host: Option<&str>) -> Option<&Course> {
        self.0.get(short(host)).map(|(_, course)| course)
    }

    pub(crate) fn of_mut(&mut self, host: Option<&str>) -> &mut Course {
        &mut self.0.entry(short(host).to_owned()).or_insert_with(|| (host.map(str::to_owned), Course::default())).1
    }

    /// Returns the lockspaces that any host has lost, and not joined again.
    pub(crate) fn lost(&self) -> BTreeSet<String> {
        self.0.values().flat_map(|(_, course)| course.lockspaces.lost()).collect()
    }

    pub(crate) fn troubles(self) -> Troubles {
        let mut all = Troubles::default();
        for (_, course) in self.0.into_values() {
            course.lockspaces.add_to(&mut all);
        }
        all
    }
}
