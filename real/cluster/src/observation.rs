//! What a run shows to an operator. The same follower computes it from the reports of real hosts and from the events of
//! the simulator.

use crate::SECOND;
use lease_core::api::Mode;
use model::Setup;
use model::lvm::{LvmCommand, LvmVerb};
use model::setup::{Host, LockKind, ResourceIx};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Two hosts count as two owners if they have a subject together for longer than this. The reports of two guests may
/// overtake each other by less.
const OVERLAP: u64 = 2 * SECOND;

/// Who had which subject when, who wrote, who was reset, and how the commands ended. Times are seconds of the run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Observation {
    pub(crate) subjects: Vec<Subject>,
    pub(crate) resets: Vec<Reset>,
    /// The commands that only a script gives, in the order of their ends.
    pub(crate) commands: Vec<Ended>,
}

/// A volume, or a plain lease with its data.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Subject {
    pub(crate) name: String,
    pub(crate) uses: Vec<Use>,
    /// When two hosts first had it, and not both shared.
    pub(crate) two_owners: Option<u64>,
    /// When a host first wrote although a later owner had written.
    pub(crate) two_writers: Option<u64>,
}

/// A time in which one host has a subject.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Use {
    pub(crate) host: String,
    pub(crate) from: u64,
    /// `None`: to the end of the run.
    pub(crate) until: Option<u64>,
    /// The first and the last write of each series that no failure or long wait interrupts.
    pub(crate) writes: Vec<[u64; 2]>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Reset {
    pub(crate) host: String,
    pub(crate) at: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Ended {
    pub(crate) host: String,
    pub(crate) command: String,
    pub(crate) is_done: bool,
}

impl Observation {
    /// Returns the first time with two owners, in microseconds.
    pub(crate) fn first_two_owners(&self) -> Option<u64> {
        self.subjects.iter().filter_map(|subject| subject.two_owners).min().map(|at| at * SECOND)
    }

    /// Returns a line for each use of a subject and for each reset, in the order of time.
    pub fn lines(&self) -> Vec<String> {
        let at = |second: u64| moment(second * SECOND);
        let uses = self.subjects.iter().flat_map(|subject| subject.uses.iter().map(move |it| (&subject.name, it)));
        let uses = uses.map(|(name, Use { host, from, until, writes })| {
            let series: Vec<_> =
                writes.iter().map(|[first, last]| format!("from {} to {}", at(*first), at(*last))).collect();
            let wrote =
                if series.is_empty() { "never writes".to_owned() } else { format!("writes {}", series.join(" and ")) };
            (*from, format!("{host} has {name} until {}, and {wrote}.", until.map_or("the end".to_owned(), at)))
        });
        let resets = self.resets.iter().map(|reset| (reset.at, format!("The watchdog resets {}.", reset.host)));
        let mut lines: Vec<_> = uses.chain(resets).collect();
        lines.sort_by_key(|(second, _)| *second);
        lines.into_iter().map(|(second, line)| format!("{:>5}  {line}", at(second))).collect()
    }
}

/// Formats microseconds of a run as minutes and seconds: `2:05`.
pub fn moment(micros: u64) -> String {
    format!("{}:{:02}", micros / SECOND / 60, micros / SECOND % 60)
}

/// A subject that a host has now.
struct Hold {
    mode: Mode,
    /// Its place among the subject's uses.
    place: usize,
    /// The hosts that got the subject against this hold, and since when.
    successors: BTreeMap<Host, u64>,
    /// Whether one of them has written since.
    is_overwritten: bool,
}

/// Follows a run, whose steps it must get in the order of time.
pub(crate) struct Follower<'a> {
    setup: &'a Setup,
    subjects: BTreeMap<ResourceIx, Subject>,
    holds: BTreeMap<(ResourceIx, Host), Hold>,
    observation: Observation,
    now: u64,
}

impl<'a> Follower<'a> {
    /// Writes that are further apart belong to two series.
    pub(crate) const WRITES_APART: u64 = 12 * SECOND;

    pub(crate) fn new(setup: &'a Setup) -> Follower<'a> {
        let name = |resource| match setup.lvm.is_empty() {
            true => Some(setup.resource_text(resource)),
            false => Some(setup.lvm.lock(resource)).filter(|it| it.kind == LockKind::Volume).map(|it| it.name.clone()),
        };
        let subject = |name| Subject { name, uses: Vec::new(), two_owners: None, two_writers: None };
        let all = (0..setup.resources.len() as u16).map(ResourceIx);
        let subjects = all.filter_map(|resource| Some((resource, subject(name(resource)?)))).collect();
        Follower { setup, subjects, holds: BTreeMap::new(), observation: Observation::default(), now: 0 }
    }

    /// Lets time pass. Call this before each step, and at the end.
    pub(crate) fn at(&mut self, now: u64) -> &mut Self {
        self.now = now;
        for ((resource, _), hold) in &self.holds {
            let is_there = |host: &Host| self.holds.contains_key(&(*resource, *host));
            let long = hold.successors.iter().find(|(host, since)| is_there(host) && now > **since + OVERLAP);
            if let Some(((_, since), subject)) = long.zip(self.subjects.get_mut(resource)) {
                subject.two_owners.get_or_insert(since / SECOND);
            }
        }
        self
    }

    pub(crate) fn mode(&self, host: Host, resource: ResourceIx) -> Option<Mode> {
        self.holds.get(&(resource, host)).map(|hold| hold.mode)
    }

    pub(crate) fn is_plain(&self) -> bool {
        self.setup.lvm.is_empty()
    }

    pub(crate) fn was_used(&self, resource: ResourceIx) -> bool {
        self.subjects.get(&resource).is_some_and(|subject| !subject.uses.is_empty())
    }

    /// Notes that a host has a subject in this mode, whether or not it had it before.
    pub(crate) fn has(&mut self, host: Host, resource: ResourceIx, mode: Mode) {
        let (label, is_new) = (self.label(host), self.mode(host, resource) != Some(mode));
        let Some(subject) = self.subjects.get_mut(&resource).filter(|_| is_new) else { return };
        let hold = self.holds.entry((resource, host)).or_insert_with(|| {
            subject.uses.push(Use { host: label, from: self.now / SECOND, until: None, writes: Vec::new() });
            Hold { mode, place: subject.uses.len() - 1, successors: BTreeMap::new(), is_overwritten: false }
        });
        hold.mode = mode;
        for (_, other) in self.holds.iter_mut().filter(|((it, other), _)| *it == resource && *other != host) {
            if mode == Mode::Exclusive || other.mode == Mode::Exclusive {
                other.successors.insert(host, self.now);
            }
        }
    }

    pub(crate) fn loses(&mut self, host: Host, resource: ResourceIx) {
        if let Some((hold, subject)) = self.holds.remove(&(resource, host)).zip(self.subjects.get_mut(&resource)) {
            subject.uses[hold.place].until = Some(self.now / SECOND);
        }
    }

    /// Notes a write that has reached the disk.
    pub(crate) fn wrote(&mut self, host: Host, resource: ResourceIx) {
        let Some((hold, subject)) = self.holds.get(&(resource, host)).zip(self.subjects.get_mut(&resource)) else {
            return;
        };
        let (second, writes) = (self.now / SECOND, &mut subject.uses[hold.place].writes);
        match writes.last_mut() {
            Some([_, last]) if second <= *last + Self::WRITES_APART / SECOND => *last = second,
            _ => writes.push([second; 2]),
        }
        if hold.is_overwritten {
            subject.two_writers.get_or_insert(second);
        }
        for (_, other) in self.holds.iter_mut().filter(|((it, _), _)| *it == resource) {
            other.is_overwritten |= other.successors.contains_key(&host);
        }
    }

    pub(crate) fn goes_down(&mut self, host: Host, by_watchdog: bool) {
        self.subjects.keys().copied().collect::<Vec<_>>().into_iter().for_each(|resource| self.loses(host, resource));
        if by_watchdog {
            self.observation.resets.push(Reset { host: self.label(host), at: self.now / SECOND });
        }
    }

    /// Notes the end of a command, unless hosts also give it by themselves, and so a varying number of times.
    pub(crate) fn ended(&mut self, host: Host, command: LvmCommand, is_done: bool) {
        use LvmVerb::{Change, Create, Extend, Remove, RemoveGroup, Share};
        if matches!(command.verb, Change | Create | Extend | Remove | RemoveGroup | Share) {
            self.observation.commands.push(Ended {
                host: self.label(host),
                command: command.words(self.setup),
                is_done,
            });
        }
    }

    pub(crate) fn end(self) -> Observation {
        Observation { subjects: self.subjects.into_values().collect(), ..self.observation }
    }

    fn label(&self, host: Host) -> String {
        self.setup.hosts[usize::from(host.0)].label.clone()
    }
}
