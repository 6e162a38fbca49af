//! Reads the answers of a running daemon: `sanlock client status`, `gets`, `host_status` and `renewal`, each with and
//! without `-D`.
//!
//! With `-D`, lines of the form `key=value` (the *keys*) follow the line of each daemon, process, lockspace, lease or
//! host. A key, state or column that no release up to 5.1 prints does not make its line damaged. It is listed as
//! [`Unfamiliar`].

pub mod devices;
mod fields;
pub mod hosted;
pub mod lvm;
mod outputs;

use crate::message::host_id;
pub use outputs::Outputs;
use std::collections::{BTreeMap, BTreeSet};

/// The largest possible io_timeout, in seconds.
const IO_TIMEOUT_MAX: u64 = 255;
/// The longest possible time between SIGTERM and SIGKILL, in seconds.
const KILL_GRACE_MAX: u64 = 600;
/// The maximum length of a name on disk, in bytes.
const NAME_MAX: usize = 48;

/// The keys that `-D` prints below a line.
pub type Keys = BTreeMap<String, String>;

/// The output of `sanlock client status`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Status {
    /// The name that the daemon gives to its host. Empty if the line is missing.
    pub host_name: String,
    /// The settings of the daemon.
    pub daemon: Keys,
    /// The names of processes by their pids.
    pub processes: BTreeMap<i64, String>,
    /// The processes that sanlock has asked to end or has tried to kill: each pid, and how often.
    pub signalled: BTreeMap<i64, u64>,
    /// The lockspaces.
    pub lockspaces: Vec<Joined>,
    /// The resources.
    pub leases: Vec<Lease>,
}

/// A lockspace that the host has joined, or is joining or leaving.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Joined {
    /// The name.
    pub name: String,
    /// The host's id in this lockspace.
    pub host_id: u64,
    /// The file or device, without the backslashes before its colons.
    pub path: String,
    /// The keys that `-D` adds.
    pub keys: Keys,
    /// Whether the host is still joining.
    pub joining: bool,
    /// Whether the host is leaving, or has lost the lockspace.
    pub leaving: bool,
}

/// A resource that a process holds or asks for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lease {
    /// The lockspace.
    pub lockspace: String,
    /// The name.
    pub resource: String,
    /// The version. Zero while the process asks for the resource, or shares it.
    pub version: u64,
    /// The process.
    pub pid: i64,
    /// Whether the process has ended but the lease remains.
    pub orphan: bool,
    /// Whether the process shares it with others.
    pub shared: bool,
    /// Whether the process is still waiting for it.
    pub asking: bool,
    /// The keys that `-D` adds.
    pub keys: Keys,
}

/// A host as a daemon sees it.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Seen {
    /// The lockspace.
    pub lockspace: String,
    /// The host id.
    pub host_id: u64,
    /// The name of the host.
    pub name: String,
    /// How often the host has joined. Zero: unknown.
    pub generation: u64,
    /// The host's io_timeout.
    pub io_timeout: u64,
    /// When the daemon last checked the host, in seconds since boot.
    pub last_check: u64,
    /// When the daemon last saw the host renew, in seconds since boot.
    pub last_live: u64,
    /// The timestamp of the last renewal. Zero: the host id is free.
    pub timestamp: u64,
    /// The daemon's judgement. `None`: the output does not have it.
    pub state: Option<HostState>,
    /// Whether the leases of the host stay its own while it is silent.
    pub no_timeout: bool,
    /// Whether another host has declared it dead.
    pub declared_dead: bool,
    /// Whether the output says something [`Unfamiliar`] about the host, which may change the meaning of the rest.
    pub is_unfamiliar: bool,
}

/// What a daemon concludes about a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum HostState {
    /// `UNKNOWN`: the daemon has not yet seen the host renew.
    Undecided,
    /// No host uses the host id.
    Free,
    /// The host has renewed within eight io_timeouts.
    Live,
    /// The host has not renewed for longer, but other hosts cannot take its leases.
    Fail,
    /// Other hosts can take its leases.
    Dead,
}

/// A part of an output that this program does not know, as a newer release may print it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Unfamiliar {
    /// The name of a field.
    Field(String),
    /// A state, or another value of a known field.
    State(String),
    /// A word after the known ones of a line.
    Column(String),
}

impl Unfamiliar {
    pub(crate) fn columns<'a>(words: impl IntoIterator<Item = &'a str>) -> impl Iterator<Item = Unfamiliar> {
        words.into_iter().map(|word| Unfamiliar::Column(word.to_owned()))
    }
}

/// A renewal, as `sanlock client renewal` lists it.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Renewal {
    /// The time of the renewal, in seconds since boot.
    pub timestamp: f64,
    /// How long its slower I/O took, in seconds.
    pub took: f64,
    /// How many attempts timed out between this renewal and the next.
    pub next_timeouts: f64,
    /// How many attempts failed with an error between this renewal and the next.
    pub next_errors: f64,
}

/// The line to which the following keys belong.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum LastLine {
    /// No line takes keys: the answer has ended, or has not begun.
    #[default]
    Nothing,
    Daemon,
    Lockspace,
    Lease,
    /// The process with this pid.
    Process(i64),
    /// A thread of the daemon.
    Thread,
    /// A host in the output of `host_status`.
    Seen,
}

/// Reads answers of a daemon line by line.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Answers {
    /// All outputs of `sanlock client status`.
    pub statuses: Vec<Status>,
    /// The hosts in all outputs of `sanlock client host_status` and `gets -h 1`.
    pub seen: Vec<Seen>,
    /// The lists in all outputs of `sanlock client renewal`, one for each lockspace.
    pub renewals: Vec<Vec<Renewal>>,
    /// What was not known in the lines that were read.
    pub unfamiliar: BTreeSet<Unfamiliar>,
    /// The lockspace that `host_status` or `gets` last named. The hosts that follow are in it.
    lockspace: String,
    /// The kind of the last line, to which the following keys belong.
    last: LastLine,
}

/// The result of reading a line that looks like an answer of a daemon. An error says what was expected.
pub type Known = Result<(), &'static str>;

impl Answers {
    /// Reads one line of a daemon's answer. `None`: the line is no such answer. `Some(Err(_))`: it resembles one, but
    /// is damaged.
    pub fn add(&mut self, line: &str) -> Option<Known> {
        // A line of `renewal` has several keys. A line of `-D` has one, and belongs to the line above it.
        if line.starts_with("timestamp=") && line.contains(' ') {
            return Some(self.add_renewal(line));
        }
        if let Some((key, value)) = line.split_once('=')
            && self.last != LastLine::Nothing
            && key.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
            && !key.is_empty()
        {
            return Some(self.add_key(key, value));
        }
        let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
        let rest = rest.trim();
        match first {
            "daemon" if !rest.is_empty() => {
                self.statuses.push(Status { host_name: rest.to_owned(), ..Status::default() });
                self.last = LastLine::Daemon;
            }
            // A process.
            "p" => {
                let (pid, name) = rest.split_once(' ').unwrap_or((rest, ""));
                let pid = pid.parse().ok()?;
                self.current_status().processes.insert(pid, name.trim().to_owned());
                self.last = LastLine::Process(pid);
            }
            // A lockspace.
            "s" if rest.contains(':') => {
                let Some((joined, more)) = parse_lockspace(rest) else {
                    return Some(Err("s LOCKSPACE:HOST_ID:PATH:OFFSET"));
                };
                self.add_lockspace(joined, more);
            }
            // A resource.
            "r" if rest.contains(':') => {
                let Some((lease, more)) = parse_lease(rest) else {
                    return Some(Err("r LOCKSPACE:RESOURCE:PATH:OFFSET:VERSION p PID"));
                };
                self.current_status().leases.push(lease);
                self.unfamiliar.extend(more);
                self.last = LastLine::Lease;
            }
            // The threads of the daemon, which `-D` lists since 3.9.
            "worker" if rest.parse::<u32>().is_ok() => self.last = LastLine::Thread,
            "resource_thread" if rest.is_empty() => self.last = LastLine::Thread,
            // `gets -h 1` lists the hosts below their lockspace.
            "h" => {
                let words = rest.split_whitespace().collect::<Vec<_>>();
                let [id, "gen", generation, "timestamp", timestamp, state, more @ ..] = &words[..] else { return None };
                let (Some(host_id), Ok(generation), Ok(timestamp)) =
                    (host_id(id), generation.parse(), timestamp.parse())
                else {
                    return Some(Err("h HOST_ID gen GENERATION timestamp SECONDS STATE"));
                };
                self.add_host(Seen { host_id, generation, timestamp, ..Seen::default() }, more);
                return Some(self.add_key("host_state", state));
            }
            // `host_status` names a lockspace, and then lists its hosts as `HOST_ID timestamp SECONDS`.
            "lockspace" if (1..=NAME_MAX).contains(&rest.len()) => {
                rest.clone_into(&mut self.lockspace);
                self.last = LastLine::Nothing;
            }
            _ if rest.starts_with("timestamp ") => {
                let mut words = rest.split_whitespace().skip(1);
                let host = host_id(first).zip(words.next().and_then(|seconds| seconds.parse().ok()));
                let Some((host_id, timestamp)) = host else { return Some(Err("HOST_ID timestamp SECONDS")) };
                self.add_host(Seen { host_id, timestamp, ..Seen::default() }, &words.collect::<Vec<_>>());
            }
            // People also paste the argument of `add_lockspace`.
            _ if line.contains(":/") && !line.contains(' ') => {
                let (joined, more) = parse_lockspace(line)?;
                self.add_lockspace(joined, more);
            }
            _ => return None,
        }
        Some(Ok(()))
    }

    /// Ends the current answer. Keys that follow do not belong to it.
    pub fn end(&mut self) {
        self.last = LastLine::Nothing;
    }

    /// Returns the status that is being read. If its first line (`daemon NAME`) is missing, starts a status without a
    /// host name.
    fn current_status(&mut self) -> &mut Status {
        if self.statuses.is_empty() {
            self.statuses.push(Status::default());
        }
        self.statuses.last_mut().expect("there is one")
    }

    /// Adds a lockspace to the current status. `more` is what was not known in its line.
    fn add_lockspace(&mut self, joined: Joined, more: Vec<Unfamiliar>) {
        self.lockspace.clone_from(&joined.name);
        self.current_status().lockspaces.push(joined);
        self.unfamiliar.extend(more);
        self.last = LastLine::Lockspace;
    }

    /// Adds a host of the current lockspace. `more` are the words after the known ones of its line.
    fn add_host(&mut self, host: Seen, more: &[&str]) {
        self.seen.push(Seen { lockspace: self.lockspace.clone(), is_unfamiliar: !more.is_empty(), ..host });
        self.unfamiliar.extend(Unfamiliar::columns(more.iter().copied()));
        self.last = LastLine::Seen;
    }

    /// Stores a `key=value` line of `-D` with the daemon, lockspace, lease or host above it. An error says which value
    /// was expected.
    fn add_key(&mut self, key: &str, value: &str) -> Known {
        let value = value.trim();
        let up_to = |most: u64| value.parse().is_ok_and(|number: u64| number <= most);
        match key {
            "io_timeout" if !up_to(IO_TIMEOUT_MAX) => return Err("an io_timeout up to 255"),
            "kill_grace_seconds" if !up_to(KILL_GRACE_MAX) => return Err("a number up to 600"),
            _ => {}
        }
        let mut unfamiliar = (!fields::is_known(key)).then(|| Unfamiliar::Field(key.to_owned()));
        // A host has fields for its keys. The daemon, lockspaces and leases keep all keys as text.
        if self.last == LastLine::Seen {
            let Some(host) = self.seen.last_mut() else { return Ok(()) };
            let number = || value.parse().map_err(|_| "a number");
            match key {
                "last_check" => host.last_check = number()?,
                "last_live" => host.last_live = number()?,
                "owner_generation" => host.generation = number()?,
                "io_timeout" => host.io_timeout = number()?,
                "owner_name" => value.clone_into(&mut host.name),
                "no_timeout" | "dead_ext" if !up_to(1) => {
                    unfamiliar = Some(Unfamiliar::State(format!("{key}={value}")))
                }
                "no_timeout" => host.no_timeout = value == "1",
                "dead_ext" => host.declared_dead = value == "1",
                "host_state" => {
                    host.state = parse_state(value);
                    unfamiliar = host.state.is_none().then(|| Unfamiliar::State(value.to_owned()));
                }
                _ => {}
            }
            host.is_unfamiliar |= unfamiliar.is_some();
            self.unfamiliar.extend(unfamiliar);
            return Ok(());
        }
        if key == "list" && !["spaces", "held", "add", "rem", "orphan"].contains(&value) {
            unfamiliar = Some(Unfamiliar::State(format!("{key}={value}")));
        }
        self.unfamiliar.extend(unfamiliar);
        let last = self.last;
        let status = self.current_status();
        if let (LastLine::Process(pid), "kill_count", Ok(count @ 1..)) = (last, key, value.parse::<u64>()) {
            status.signalled.insert(pid, count);
        }
        let keys = match last {
            LastLine::Daemon => Some(&mut status.daemon),
            LastLine::Lockspace => status.lockspaces.last_mut().map(|joined| &mut joined.keys),
            LastLine::Lease => status.leases.last_mut().map(|lease| &mut lease.keys),
            LastLine::Process(_) | LastLine::Thread | LastLine::Seen | LastLine::Nothing => None,
        };
        if let Some(keys) = keys {
            // A key that comes again belongs to a line in between that was not understood.
            keys.entry(key.to_owned()).or_insert_with(|| value.to_owned());
        }
        Ok(())
    }

    /// Adds a line of `sanlock client renewal` to the list of its lockspace in `renewals`. An error says which keys
    /// were expected.
    fn add_renewal(&mut self, line: &str) -> Known {
        let number = |key| {
            let value = line.split(' ').find_map(|word| word.strip_prefix(key)?.strip_prefix('='));
            value.and_then(|value| value.parse::<u32>().ok()).map(f64::from)
        };
        let read = || {
            let took = number("read_ms")?.max(number("write_ms")?) / 1e3;
            // Lists may be cut off, and older versions print fewer keys.
            let (next_timeouts, next_errors) =
                (number("next_timeouts").unwrap_or(0.0), number("next_errors").unwrap_or(0.0));
            Some(Renewal { timestamp: number("timestamp")?, took, next_timeouts, next_errors })
        };
        let renewal = read().ok_or("timestamp=.. read_ms=.. write_ms=.. next_timeouts=.., each with a number")?;
        // Each lockspace has a list of its own, in the order of time. So an earlier timestamp begins the next list.
        match self.renewals.last_mut() {
            Some(list) if list.last().is_some_and(|last| last.timestamp <= renewal.timestamp) => list.push(renewal),
            _ => self.renewals.push(vec![renewal]),
        }
        Ok(())
    }
}

/// Reads the output of `date +'collected at %s'`.
pub(crate) fn collected_at(line: &str) -> Option<u64> {
    line.strip_prefix("collected at ")?.parse().ok()
}

/// Splits a text at its colons. A colon inside a part is written as `\:`.
fn split_at_colons(area: &str) -> Vec<String> {
    let mut parts = vec![String::new()];
    let mut chars = area.chars();
    while let Some(char) = chars.next() {
        match (char, parts.last_mut()) {
            (':', _) => parts.push(String::new()),
            ('\\', Some(part)) => part.extend(chars.next()),
            (other, Some(part)) => part.push(other),
            (_, None) => unreachable!("there is always a part"),
        }
    }
    parts
}

/// Returns the text if its length is allowed for the name of a lockspace or resource.
fn valid_name(text: &str) -> Option<String> {
    (1..=NAME_MAX).contains(&text.len()).then(|| text.to_owned())
}

/// Parses the state of a host. `None`: no known release has this state.
fn parse_state(word: &str) -> Option<HostState> {
    Some(match word {
        "UNKNOWN" => HostState::Undecided,
        "FREE" => HostState::Free,
        "LIVE" => HostState::Live,
        "FAIL" => HostState::Fail,
        "DEAD" => HostState::Dead,
        _ => return None,
    })
}

fn other_states(words: &[&str], known: &[&str]) -> impl Iterator<Item = Unfamiliar> {
    words.iter().filter(|word| !known.contains(word)).map(|word| Unfamiliar::State((*word).to_owned()))
}

/// Parses `LOCKSPACE:HOST_ID:PATH:OFFSET`, optionally followed by `ADD` or `REM`. Also returns what else follows the
/// offset. `None`: a field is missing or invalid.
fn parse_lockspace(area: &str) -> Option<(Joined, Vec<Unfamiliar>)> {
    let parts = split_at_colons(area);
    let host_id = host_id(parts.get(1)?)?;
    // Old releases do not escape the colons in a path, so the offset is the first number after its beginning.
    let offset = (3..parts.len()).find(|at| parts[*at].split(' ').next().is_some_and(|it| it.parse::<u64>().is_ok()));
    let end = parts.get(offset.unwrap_or(parts.len().max(4) - 1)..).filter(|end| !end.is_empty())?;
    let words = end.iter().flat_map(|part| part.split_whitespace()).skip(1).collect::<Vec<_>>();
    let (joining, leaving) = (words.contains(&"ADD"), words.contains(&"REM"));
    let path = parts[2..parts.len() - end.len()].join(":").replace("\\:", ":");
    let joined = Joined { name: valid_name(&parts[0])?, host_id, path, keys: Keys::new(), joining, leaving };
    Some((joined, other_states(&words, &["ADD", "REM"]).collect()))
}

/// Parses `LOCKSPACE:RESOURCE:PATH:OFFSET:VERSION p PID`, optionally followed by states such as `ORPHAN`. A shared
/// lease has `SH` as its version. Also returns what else follows the version. `None`: a field is missing or invalid.
fn parse_lease(area: &str) -> Option<(Lease, Vec<Unfamiliar>)> {
    let (area, holder) = area.rsplit_once(" p ")?;
    let words = holder.split_whitespace().collect::<Vec<_>>();
    let (pid, states) = words.split_first()?;
    let parts = split_at_colons(area);
    let mut more = Vec::new();
    // The version is the last number after the offset.
    let mut backwards = parts.get(4..)?.iter().flat_map(|part| part.split_whitespace()).rev();
    let last = loop {
        match backwards.next()? {
            word if word == "SH" || word.parse::<u64>().is_ok() => break word,
            word => more.push(Unfamiliar::Column(word.to_owned())),
        }
    };
    more.extend(other_states(states, &["ORPHAN", "ADD", "REM"]));
    let lease = Lease {
        lockspace: valid_name(&parts[0])?,
        resource: valid_name(&parts[1])?,
        version: last.parse().unwrap_or(0),
        pid: pid.parse().ok()?,
        orphan: states.contains(&"ORPHAN"),
        shared: last == "SH",
        asking: states.contains(&"ADD"),
        keys: Keys::new(),
    };
    Some((lease, more))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Answers {
        let mut answers = Answers::default();
        for line in text.lines().map(str::trim) {
            assert_eq!(answers.add(line), Some(Ok(())), "{line}");
        }
        answers
    }

    #[test]
    fn a_status_is_read_with_its_keys() {
        let answers = read(
            "daemon n1\n    use_watchdog=0\np 5 lvm lockd\ns vg:49:/dev/x\\:y:0\n    io_timeout=20\n\
             r vg:lv1:/dev/x:70254592:SH p 5\nr vg:lv2:/dev/x:7:0 p 5 ADD\nr vg:lv3:/dev/x:7:3 p 5 ORPHAN\n    flags=1",
        );
        let status = &answers.statuses[0];
        assert_eq!((status.host_name.as_str(), status.daemon["use_watchdog"].as_str()), ("n1", "0"));
        assert_eq!((status.processes[&5].as_str(), status.lockspaces[0].host_id), ("lvm lockd", 49));
        assert_eq!(status.lockspaces[0].keys["io_timeout"], "20");
        assert_eq!(answers.unfamiliar, BTreeSet::new());
        let states = status.leases.iter().map(|lease| (lease.shared, lease.asking, lease.orphan));
        assert_eq!(states.collect::<Vec<_>>(), [(true, false, false), (false, true, false), (false, false, true)]);
    }

    #[test]
    fn damaged_lines_say_what_was_expected() {
        for line in ["s vg:x:/dev/x:0", "r vg:lv1:/dev/x:0:1", "5 timestamp x", "timestamp=1 read_ms=x"] {
            assert!(matches!(Answers::default().add(line), Some(Err(_))), "{line}");
        }
        for line in ["", "The host is down", "p and q", "r", "a=b", "http://example.org:80/x y"] {
            assert_eq!(Answers::default().add(line), None, "{line}");
        }
    }

    #[test]
    fn hosts_and_renewals_are_read() {
        let answers = read("lockspace LS\n1 timestamp 9000\n    last_check=9010\n    owner_name=a b\n2 timestamp 0");
        assert_eq!((answers.seen[0].name.as_str(), answers.seen[0].last_check, answers.seen.len()), ("a b", 9010, 2));
        let answers = read("timestamp=7158 read_ms=0 write_ms=2000 next_errors=3\ntimestamp=20 read_ms=0 write_ms=0");
        assert_eq!((answers.renewals.len(), answers.renewals[0][0].next_errors), (2, 3.0));
    }
}
