//! Computes an [`Observation`], in the same way from the reports of emulated hosts and from the events of the simulator.

use crate::SECOND;
use crate::observation::{Ended, Hit, Lost, Mishap, Observation, Reset, Subject, Use};
use lease_core::api::Mode;
use model::Setup;
use model::lvm::{LvmCommand, LvmVerb};
use model::setup::{Host, LockKind, LockspaceIx, ResourceIx};
use scenarios::LvmPlan;
use std::collections::{BTreeMap, BTreeSet};

/// Two hosts count as two owners if they have a subject together for longer than this. The reports of two guests may
/// overtake each other by less.
const OVERLAP: u64 = 2 * SECOND;

/// A subject that a host has now.
struct Hold {
    mode: Mode,
    /// Its place among the subject's uses.
    place: usize,
    /// The hosts that got the subject against this hold, and since when.
    successors: BTreeMap<Host, u64>,
    /// Whether one of them has written since.
    is_overwritten: bool,
    has_failed_write: bool,
}

/// Follows a run, whose steps it must get in the order of time.
pub(crate) struct Follower<'a> {
    setup: &'a Setup,
    lvm: &'a LvmPlan,
    subjects: BTreeMap<ResourceIx, Subject>,
    holds: BTreeMap<(ResourceIx, Host), Hold>,
    /// The uses that a kill, a failed write or the end of their host has disturbed, by subject and place.
    disturbed: BTreeSet<(ResourceIx, usize)>,
    killed: BTreeSet<(ResourceIx, usize)>,
    observation: Observation,
    now: u64,
}

impl<'a> Follower<'a> {
    /// Writes that are further apart belong to two series.
    pub(crate) const WRITES_APART: u64 = 12 * SECOND;

    pub(crate) fn new(setup: &'a Setup, lvm: &'a LvmPlan) -> Follower<'a> {
        let name = |resource| match setup.lvm.is_empty() {
            true => Some(setup.resource_text(resource)),
            false => Some(setup.lvm.lock(resource)).filter(|it| it.kind == LockKind::Volume).map(|it| it.name.clone()),
        };
        let subject = |name| Subject { name, uses: Vec::new(), two_owners: None, two_writers: None, downtime: None };
        let all = (0..setup.resources.len() as u16).map(ResourceIx);
        let subjects = all.filter_map(|resource| Some((resource, subject(name(resource)?)))).collect();
        Follower {
            setup,
            lvm,
            subjects,
            holds: BTreeMap::new(),
            disturbed: BTreeSet::new(),
            killed: BTreeSet::new(),
            observation: Observation::default(),
            now: 0,
        }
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
            Hold {
                mode,
                place: subject.uses.len() - 1,
                successors: BTreeMap::new(),
                is_overwritten: false,
                has_failed_write: false,
            }
        });
        hold.mode = mode;
        for (_, other) in self.holds.iter_mut().filter(|((it, other), _)| *it == resource && *other != host) {
            if mode == Mode::Exclusive || other.mode == Mode::Exclusive || self.lvm.is_vm_disk(resource) {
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

    pub(crate) fn failed_to_write(&mut self, host: Host, resource: ResourceIx) {
        let Some(hold) = self.holds.get_mut(&(resource, host)).filter(|hold| !hold.has_failed_write) else { return };
        hold.has_failed_write = true;
        self.disturbed.insert((resource, hold.place));
        self.observation.failed_writes.push(self.mishap(host, resource));
    }

    /// Notes an aimed fault, with the time since the host's last renewal.
    pub(crate) fn is_hit(&mut self, host: Host, fault: &str, age: Option<u64>) {
        let age = age.map(|age| (age + SECOND / 2) / SECOND);
        self.observation.hits.push(Hit { host: self.label(host), fault: fault.to_owned(), at: self.now / SECOND, age });
    }

    pub(crate) fn lockspace_named(&self, name: &str) -> Option<LockspaceIx> {
        let index = self.setup.lockspaces.iter().position(|lockspace| lockspace.name.shown().to_string() == name)?;
        Some(LockspaceIx(index as u8))
    }

    pub(crate) fn loses_lockspace(&mut self, host: Host, lockspace: LockspaceIx) {
        let lockspace = self.setup.lockspace(lockspace).name.shown().to_string();
        self.observation.lost.push(Lost { host: self.label(host), lockspace, at: Some(self.now / SECOND) });
    }

    /// Notes that sanlock tries to stop all users of a lockspace on a host.
    pub(crate) fn kills_users(&mut self, host: Host, lockspace: LockspaceIx) {
        for resource in self.resources() {
            if self.setup.resource(resource).lockspace == lockspace {
                self.kills_user(host, resource);
            }
        }
    }

    /// Notes that sanlock tries to stop the user of a subject. A guest may report the user's end just before that.
    pub(crate) fn kills_user(&mut self, host: Host, resource: ResourceIx) {
        let (label, now) = (self.label(host), self.now);
        let is_hit = |used: &Use| used.host == label && used.until.is_none_or(|until| until * SECOND + OVERLAP >= now);
        let Some(place) = self.subjects.get(&resource).and_then(|subject| subject.uses.iter().rposition(is_hit)) else {
            return;
        };
        self.disturbed.insert((resource, place));
        if self.killed.insert((resource, place)) {
            self.observation.kills.push(self.mishap(host, resource));
        }
    }

    pub(crate) fn goes_down(&mut self, host: Host, by_watchdog: bool) {
        for resource in self.resources() {
            if let Some(hold) = self.holds.get(&(resource, host)) {
                self.disturbed.insert((resource, hold.place));
            }
            self.loses(host, resource);
        }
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

    pub(crate) fn end(mut self) -> Observation {
        for resource in self.resources() {
            let downtime = self.downtime(resource);
            self.subjects.entry(resource).and_modify(|subject| subject.downtime = Some(downtime));
        }
        Observation { subjects: self.subjects.into_values().collect(), ..self.observation }
    }

    /// Returns the seconds that [`Subject::downtime`] describes.
    fn downtime(&self, resource: ResourceIx) -> u64 {
        let (uses, apart, end) = (&self.subjects[&resource].uses, Self::WRITES_APART / SECOND, self.now / SECOND);
        let mut series = Vec::new();
        for (place, used) in uses.iter().enumerate() {
            let released = used.until.filter(|_| !self.disturbed.contains(&(resource, place)));
            for [first, last] in &used.writes {
                series.push((*first, *last, released.is_some_and(|until| until <= last + apart)));
            }
        }
        series.sort_unstable();
        let Some(&(_, mut written_until, mut is_given_up)) = series.first() else { return 0 };
        let mut downtime = 0;
        for (first, last, ends_on_purpose) in series.into_iter().chain([(end, end, true)]) {
            if first > written_until + apart && !is_given_up {
                downtime += first - written_until;
            }
            if last > written_until {
                (written_until, is_given_up) = (last, ends_on_purpose);
            }
        }
        downtime
    }

    fn resources(&self) -> Vec<ResourceIx> {
        self.subjects.keys().copied().collect()
    }

    fn mishap(&self, host: Host, resource: ResourceIx) -> Mishap {
        Mishap { host: self.label(host), subject: self.subjects[&resource].name.clone(), at: Some(self.now / SECOND) }
    }

    fn label(&self, host: Host) -> String {
        self.setup.hosts[usize::from(host.0)].label.clone()
    }
}
