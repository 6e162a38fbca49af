//! Reads the output of `lvmlockctl -i`: the locks that lvmlockd holds on one host, and the commands that wait for one.

use super::Unfamiliar;
use std::collections::{BTreeMap, BTreeSet};

/// A shared volume group that the host has started.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Group {
    /// The name. Empty if the lines that name it are missing.
    pub name: String,
    /// Its lockspace in sanlock. `None`: the name is missing, or the group has another lock manager.
    pub lockspace: Option<String>,
    /// Its locks, and the requests for them.
    pub locks: Vec<Lock>,
    /// Other requests that are under way, such as `start`, each with its process.
    pub operations: Vec<(String, Option<Process>)>,
    /// The hosts that lvmlockd fences by removing their reservation key: each host id, and how far that is.
    pub fenced: Vec<(u64, Fencing)>,
}

/// What a lock protects.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Subject {
    /// The list of all volume groups and physical volumes.
    Global,
    /// The metadata of the volume group.
    Group,
    /// The logical volume with this UUID.
    Volume(String),
}

/// How a lock is held or asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Mode {
    /// Not at all.
    Unlocked,
    /// Together with other hosts.
    Shared,
    /// Alone.
    Exclusive,
}

/// How far the removal of a host's reservation key is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Fencing {
    /// It is under way.
    Waiting,
    /// The host can no longer write.
    Removed,
    /// The host can still write.
    Failed,
}

/// A client of lvmlockd.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Process {
    /// The process id.
    pub pid: u64,
    /// The name of the command.
    pub name: String,
}

/// A lock, or a request for one.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Lock {
    /// What it protects.
    pub subject: Subject,
    /// How it is held or asked for.
    pub mode: Mode,
    /// Whether this is a request that waits.
    pub is_waiting: bool,
    /// The process. `None`: lvmlockd knows none, or does not print it, as for logical volumes.
    pub process: Option<Process>,
    /// The host id of the owner that must be fenced before the request is granted.
    pub fence_owner: Option<u64>,
}

/// Reads the output line by line.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Locks {
    /// The volume groups so far.
    pub groups: Vec<Group>,
    /// The groups in the raw form, `lvmlockctl --info --dump`, each with whether lvmlockd has given it up. Only that
    /// form has this state. Its locks are not read.
    pub given_up: BTreeMap<String, bool>,
    /// What was not known in the lines that were read.
    pub unfamiliar: BTreeSet<Unfamiliar>,
}

impl Locks {
    /// Reads a line. Returns whether it belongs to this output.
    pub fn add(&mut self, line: &str) -> bool {
        let words = line.split_whitespace().collect::<Vec<_>>();
        let Some(more) = self.read(&words) else { return false };
        self.unfamiliar.extend(Unfamiliar::columns(more.iter().copied()));
        true
    }

    /// Reads the words of a line, and returns those after the known ones. `None`: the line is something else.
    fn read<'a>(&mut self, words: &'a [&'a str]) -> Option<&'a [&'a str]> {
        match words {
            ["info=ls", fields @ ..] => {
                let group = fields.iter().find_map(|field| field.strip_prefix("vg_name="))?;
                self.given_up.insert(group.to_owned(), fields.contains(&"kill_vg=1") || fields.contains(&"drop_vg=1"));
                Some(&[])
            }
            ["info=structs" | "info=client" | "info=r" | "info=lk", ..] => Some(&[]),
            // The next line names the group again.
            ["VG", _, kind, rest @ ..] if kind.starts_with("lock_type=") => Some(rest.get(1..).unwrap_or_default()),
            ["LS", manager, lockspace, more @ ..] => {
                let name = lockspace.strip_prefix(crate::lvm::PREFIX)?.to_owned();
                if *manager != "sanlock" {
                    self.unfamiliar.insert(Unfamiliar::State(format!("lock_type={manager}")));
                }
                let lockspace = (*manager == "sanlock").then(|| (*lockspace).to_owned());
                self.groups.push(Group { name, lockspace, ..Group::default() });
                Some(more)
            }
            [kind @ ("LK" | "LW"), subject, mode, rest @ ..] => {
                let (subject, rest) = match (*subject, rest) {
                    ("GL", ["ver", _, rest @ ..]) => (Subject::Global, rest),
                    ("VG", ["ver", _, rest @ ..]) => (Subject::Group, rest),
                    ("LV", [uuid, rest @ ..]) => (Subject::Volume((*uuid).to_owned()), rest),
                    _ => return None,
                };
                let (process, rest) = parse_process(rest);
                let (fence_owner, more) = match rest {
                    ["fence_owner", owner, more @ ..] => (Some(owner.split('.').next()?.parse().ok()?), more),
                    more => (None, more),
                };
                let mode = match *mode {
                    "un" | "nl" => Mode::Unlocked,
                    "sh" => Mode::Shared,
                    "ex" => Mode::Exclusive,
                    other => {
                        self.unfamiliar.insert(Unfamiliar::State(other.to_owned()));
                        return Some(more);
                    }
                };
                self.current().locks.push(Lock { subject, mode, is_waiting: *kind == "LW", process, fence_owner });
                Some(more)
            }
            ["OP", operation, rest @ ..] if rest.first() == Some(&"pid") => {
                let (process, more) = parse_process(rest);
                self.current().operations.push(((*operation).to_owned(), process));
                Some(more)
            }
            ["PR", "host_id", id, "generation", _, "key", _, state, more @ ..] => {
                let state = match *state {
                    "waiting" => Fencing::Waiting,
                    "removed" => Fencing::Removed,
                    "failed" => Fencing::Failed,
                    _ => return None,
                };
                let id = id.parse().ok()?;
                self.current().fenced.push((id, state));
                Some(more)
            }
            _ => None,
        }
    }

    /// Returns the group that is being read. Starts one without a name if there is none.
    fn current(&mut self) -> &mut Group {
        if self.groups.is_empty() {
            self.groups.push(Group::default());
        }
        self.groups.last_mut().expect("there is one")
    }
}

/// Reads `pid 4200 (lvs)` at the beginning of these words, and returns the rest. Pid 0 is no process.
fn parse_process<'a>(words: &'a [&'a str]) -> (Option<Process>, &'a [&'a str]) {
    let ["pid", pid, rest @ ..] = words else { return (None, words) };
    let Ok(pid) = pid.parse() else { return (None, words) };
    let (name, rest) = match rest {
        [name, rest @ ..] if name.starts_with('(') => (name.trim_matches(['(', ')']), rest),
        rest => ("", rest),
    };
    ((pid > 0).then(|| Process { pid, name: name.to_owned() }), rest)
}
