//! Computes the harm of a run from its raw events, as the manual defines it. It uses no code of the follower: after each
//! event, it asks again what works.

use lease_core::api::{DiskId, Request};
use model::action::Part;
use model::lvm::LvmStep;
use model::setup::{Host, LockKind, Process};
use model::{Action, Event, Instant, Remark, Setup, Sink};
use scenarios::{Case, run_case};
use sim_disk::PathState;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default, Debug)]
pub(super) struct Figures {
    pub(super) resets: u64,
    pub(super) kills: u64,
    /// Microseconds, by the number of the VM or the resource.
    pub(super) down: BTreeMap<u16, u64>,
}

pub(super) fn figures(case: &Case<'_>) -> Figures {
    let mut raw = Raw(&case.setup, State::default());
    let end = Instant(run_case(case, &mut raw).micros);
    raw.healing(end);
    raw.1.figures
}

struct Raw<'a>(&'a Setup, State);

/// A volume is used by the process of its group.
#[derive(Clone, Copy)]
struct Use {
    thing: u16,
    disk: DiskId,
    by: (Host, Process),
    is_killed: bool,
}

#[derive(Default)]
struct State {
    figures: Figures,
    is_over: bool,
    is_releasing: bool,
    has_lost_leases: bool,
    uses: Vec<Use>,
    /// What ought to work.
    needed: BTreeSet<u16>,
    /// Since when each of those does not, and the shortest time that counts.
    broken: BTreeMap<u16, (Instant, u64)>,
    /// Those that do not work only because a start takes its time.
    starting: BTreeSet<u16>,
    cut: BTreeSet<(Host, DiskId)>,
    fenced: BTreeSet<(Host, DiskId)>,
    stalled: Vec<(Host, Part)>,
    /// The processes in which a VM has run, and whether it has had an I/O error since.
    guests: BTreeMap<(Host, Process), bool>,
    counted: BTreeSet<(Host, Process)>,
}

fn set<T: Ord>(set: &mut BTreeSet<T>, item: T, is_in: bool) {
    let _ = if is_in { set.insert(item) } else { set.remove(&item) };
}

impl State {
    fn begin(&mut self, thing: u16, disk: DiskId, by: (Host, Process)) {
        self.uses.push(Use { thing, disk, by, is_killed: false });
        self.needed.insert(thing);
    }

    fn find(&self, thing: u16, by: (Host, Process)) -> Option<usize> {
        self.uses.iter().rposition(|it| (it.thing, it.by) == (thing, by))
    }

    fn end(&mut self, thing: u16, by: (Host, Process), is_release: bool) {
        let Some(ended) = self.find(thing, by).map(|index| self.uses.remove(index)) else { return };
        let is_last = self.uses.iter().all(|it| it.thing != thing);
        if is_release && is_last && !ended.is_killed && !(self.has_lost_leases && self.broken.contains_key(&thing)) {
            self.needed.remove(&thing);
        }
    }

    fn kill(&mut self, has_volumes: bool, is_hit: impl Fn((Host, Process)) -> bool) {
        for it in self.uses.iter_mut().filter(|it| is_hit(it.by) && !it.is_killed) {
            it.is_killed = true;
            self.figures.kills += u64::from(has_volumes || self.counted.insert(it.by));
        }
        for guest in self.guests.keys().filter(|guest| is_hit(**guest)) {
            self.figures.kills += u64::from(self.counted.insert(*guest));
        }
    }

    fn look(&mut self, at: Instant, has_volumes: bool, shortest: u64) {
        let works = |it: &&Use| {
            let (host, process) = it.by;
            let runs = has_volumes || !it.is_killed && !self.stalled.contains(&(host, Part::Process(process)));
            let writes = !self.cut.contains(&(host, it.disk)) && !self.fenced.contains(&(host, it.disk));
            runs && writes && !self.stalled.contains(&(host, Part::Host))
        };
        let down = &self.needed - &self.uses.iter().filter(works).map(|it| it.thing).collect();
        self.broken.retain(|thing, (since, shortest)| {
            if !down.contains(thing) && at.0 - since.0 >= *shortest {
                *self.figures.down.entry(*thing).or_default() += at.0 - since.0;
            }
            down.contains(thing)
        });
        self.starting.retain(|thing| down.contains(thing));
        for thing in down {
            self.broken.entry(thing).or_insert((at, shortest));
        }
    }
}

impl Sink for Raw<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        let Raw(setup, state) = self;
        let has_volumes = !setup.lvm.groups.is_empty();
        let has_programs = !has_volumes && setup.vms.is_empty();
        let group = |lock| Process(setup.resource(lock).lockspace.0.into());
        match *event {
            _ if state.is_over => return,
            Event::Chosen(ref action) => {
                state.is_releasing =
                    matches!(action, Action::Ask { request: Request::Release { .. } | Request::Rename { .. }, .. });
                let Action::Fire { host } = *action else { return };
                state.figures.resets += 1;
                state.kill(has_volumes, |by| by.0 == host);
            }
            Event::UseBegins { host, process, resource, .. } if has_programs => {
                state.begin(resource.0, setup.resource(resource).place.disk, (host, process));
            }
            Event::UseEnds { host, process, resource, .. } if has_programs => {
                state.end(resource.0, (host, process), state.is_releasing);
            }
            Event::Lvm { host, step: LvmStep::Open { lock, .. } }
                if setup.lvm.lock(lock).kind == LockKind::Volume
                    && state.find(lock.0, (host, group(lock))).is_none() =>
            {
                state.begin(lock.0, setup.lvm.lock(lock).place.disk, (host, group(lock)));
            }
            Event::Lvm { host, step: LvmStep::Close { lock } } => state.end(lock.0, (host, group(lock)), true),
            Event::CpusRun { host, process, .. } => {
                state.begin(process.0, setup.vms[usize::from(process.0)].place.disk, (host, process));
                state.guests.insert((host, process), false);
            }
            // Only an error of a running VM pauses it.
            Event::GuestTold { host, process, failed: true, .. }
                if state.find(process.0, (host, process)).is_some() =>
            {
                state.guests.insert((host, process), true);
            }
            Event::CpusStop { host, process } => state.end(process.0, (host, process), false),
            Event::Ended { host, process } => {
                let by = (host, process);
                if state.guests.get(&by) == Some(&true) && state.find(process.0, by).is_none() {
                    state.kill(false, |other| other == by);
                }
                if state.guests.remove(&by).is_some() {
                    state.end(process.0, by, false);
                }
                state.stalled.retain(|it| *it != (host, Part::Process(process)));
            }
            Event::Engine { event: lease_core::api::EngineEvent::Killing { failed: true, .. }, .. } => {
                state.has_lost_leases = true
            }
            Event::Spawned { host, process } => _ = state.counted.remove(&(host, process)),
            Event::Signalled { host, process, .. } => state.kill(has_volumes, |by| by == (host, process)),
            Event::KillpathRun { host, process, .. } if has_volumes => state.kill(true, |by| by == (host, process)),
            Event::Down { host, .. } => {
                state.uses.retain(|it| it.by.0 != host);
                state.guests.retain(|by, _| by.0 != host);
                state.stalled.retain(|it| it.0 != host);
            }
            Event::PathChanged { host, disk, state: path } => {
                set(&mut state.cut, (host, disk), path != PathState::Open)
            }
            Event::WriteAccess { host, disk, may_write } => set(&mut state.fenced, (host, disk), !may_write),
            Event::Stalled { host, part } => state.stalled.push((host, part)),
            Event::Resumed { host, part, .. } => state.stalled.retain(|it| *it != (host, part)),
            _ => return,
        }
        state.look(at, has_volumes, if matches!(event, Event::CpusStop { .. }) { 2_000_000 } else { 1 });
    }

    fn remark(&mut self, remark: Remark<'_>) {
        let has_volumes = !self.0.lvm.groups.is_empty();
        match remark {
            Remark::Healing(at) => self.healing(at),
            Remark::StoppedOnPurpose(at, vm) => self.stopped_on_purpose(at, vm),
            Remark::EndsByItself(host, vm) => _ = self.1.guests.entry((host, vm)).and_modify(|failed| *failed = false),
            Remark::ToldToStart(at, thing) if !self.1.is_over && self.1.needed.insert(thing) => {
                self.1.starting.insert(thing);
                self.1.look(at, has_volumes, 2_000_000);
            }
            Remark::StartCancelled(at, thing) if self.1.starting.contains(&thing) => {
                self.1.needed.remove(&thing);
                self.1.look(at, has_volumes, 1);
            }
            _ => {}
        }
    }

    fn stopped_on_purpose(&mut self, at: Instant, vm: Process) {
        self.1.needed.remove(&vm.0);
        self.1.look(at, false, 1);
    }

    fn healing(&mut self, at: Instant) {
        self.1.needed.clear();
        self.1.look(at, false, 1);
        self.1.is_over = true;
    }
}
