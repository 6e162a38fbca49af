//! What a daemon did just before the first violation of a run. The account of the run leads with the harm, which may
//! come much later and on another host. A developer needs the place of the mistake.
//!
//! A daemon works on several lockspaces and leases at once. Only the steps in the area of the violation are shown.

use super::GoOn;
use lease_core::api::{DiskId, EngineEvent, LsId, Request, Task};
use lease_core::printable::shown;
use model::history::{Property, Subject, Symptom, Violation};
use model::setup::{Area, Setup};
use model::{Event, Instant, Sink};
use reports::account::Names;
use scenarios::{Case, RunRequest, Verdict};
use sim_disk::{Completion, IoId};
use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write as _;

/// How many steps are shown. Several areas share them.
const SHOWN: usize = 10;
const SHOWN_OF_AREA_MIN: usize = 4;
/// How many of the host's steps are kept.
const KEPT: usize = 4_000;

struct Step {
    at: Instant,
    event: Event,
    /// `None`: the step is about the whole host, or its area is not known.
    area: Option<Area>,
}

/// Follows the actor of a violation up to that violation.
struct Steps<'a> {
    setup: &'a Setup,
    violation: &'a Violation,
    steps: VecDeque<Step>,
    /// The areas of all events in the moment of the violation.
    last_areas: Vec<Area>,
    /// The area in which each thread works. A daemon's events name only its own numbers of threads and lockspaces.
    threads: BTreeMap<Task, Area>,
    ios: BTreeMap<(DiskId, IoId), Option<Area>>,
}

impl Steps<'_> {
    /// Returns the area of an event, and notes which thread works where.
    fn follow(&mut self, event: &Event) -> Option<Area> {
        match *event {
            Event::ReadIssued { task, disk, io, offset, .. } | Event::WriteIssued { task, disk, io, offset, .. } => {
                let area = match (task, self.setup.area_at(disk, offset)) {
                    // A worker reads the host id of a lease's owner for the sake of that lease.
                    (Task::Worker(_), Some(Area::Lockspace(_))) => self.threads.get(&task).copied(),
                    (_, area) => area,
                };
                self.threads.extend(area.map(|area| (task, area)));
                self.ios.insert((disk, io), area);
                area
            }
            Event::Completed { disk, io, .. } | Event::Aborted { disk, io, .. } | Event::Landed { disk, io, .. } => {
                *self.ios.get(&(disk, io))?
            }
            Event::Watchdog { lockspace, .. } => self.lockspace(lockspace),
            Event::Engine { ref event, .. } => self.area_of_engine(event),
            Event::Told { ref request, .. } => self.area_of_request(request),
            Event::DaemonUp { .. } => {
                self.threads.clear();
                None
            }
            _ => None,
        }
    }

    fn lockspace(&self, id: LsId) -> Option<Area> {
        self.threads.get(&Task::Lockspace(id)).copied()
    }

    fn area_of_engine(&self, event: &EngineEvent) -> Option<Area> {
        use EngineEvent as E;
        match *event {
            E::Joined { lockspace, .. }
            | E::JoinFailed { lockspace, .. }
            | E::Renewed { lockspace, .. }
            | E::RenewalFailed { lockspace, .. }
            | E::Scanned { lockspace }
            | E::Killing { lockspace, .. }
            | E::Cleared { lockspace }
            | E::Left { lockspace, .. } => self.lockspace(lockspace),
            E::OwnerWait { worker, .. }
            | E::Run { worker, .. }
            | E::Ballot { worker, .. }
            | E::BallotAborted { worker, .. }
            | E::Chosen { worker, .. }
            | E::Restarted { worker } => self.threads.get(&Task::Worker(worker)).copied(),
            E::Heeded { place, .. } => self.setup.area_at(place.disk, place.offset),
            _ => None,
        }
    }

    fn area_of_request(&self, request: &Request) -> Option<Area> {
        use Request as R;
        match request {
            R::Acquire { lockspace, resource, .. }
            | R::Convert { lockspace, resource, .. }
            | R::SetLvb { lockspace, resource, .. }
            | R::GetLvb { lockspace, resource }
            | R::Release { lockspace, resource }
            | R::Rename { lockspace, resource, .. }
            | R::Call { lockspace, resource, .. }
            | R::Examine { lockspace, resource }
            | R::ReadOwners { lockspace, resource, .. } => {
                self.setup.resource_named(lockspace, resource).map(Area::Resource)
            }
            R::AddLockspace { name, .. }
            | R::RemLockspace { name, .. }
            | R::InquireLockspace { name, .. }
            | R::GetHosts { lockspace: name }
            | R::SetEvent { lockspace: name, .. }
            | R::SetConfig { lockspace: name, .. }
            | R::ReadLockspace { lockspace: name, .. } => self.setup.lockspace_named(name).map(Area::Lockspace),
            _ => None,
        }
    }

    /// Returns the areas that the violation is about. Empty: it is about the whole host.
    ///
    /// A violation has no field for a lockspace. That is the one in which the host acted in the same moment, or else
    /// any of the host's lockspaces.
    fn areas(&self) -> Vec<Area> {
        let lease = match self.violation.subject {
            Some(Subject::Lease(lease)) => Some(lease),
            Some(Subject::Machine(vm)) => self.setup.vms.get(usize::from(vm.0)).and_then(|vm| vm.lease),
            None => None,
        };
        if let Some(lease) = lease {
            return vec![Area::Resource(lease)];
        }
        if !is_about_lockspace(self.violation) {
            return self.last_areas.clone();
        }
        let is_lockspace = |area: &Area| matches!(area, Area::Lockspace(_));
        let mut areas = self.last_areas.iter().copied().filter(is_lockspace).collect::<Vec<_>>();
        // wdmd tests all lockspaces at once, whatever the daemon does in that moment.
        if areas.is_empty() || self.violation.symptom == Symptom::WatchdogFedWrongly {
            for area in self.steps.iter().filter_map(|step| step.area).filter(is_lockspace) {
                if !areas.contains(&area) {
                    areas.push(area);
                }
            }
        }
        areas
    }

    /// Returns a line for each of the last `count` steps in an area. `None` stands for all areas.
    fn lines(&self, area: Option<Area>, count: usize) -> String {
        let is_shown = |step: &&Step| match (&step.event, area) {
            (_, None) | (Event::DaemonUp { .. }, _) | (Event::Signalled { .. }, Some(Area::Lockspace(_))) => true,
            _ => step.area == area,
        };
        let all = self.steps.iter().filter(is_shown).collect::<Vec<_>>();
        let last = all[all.len().saturating_sub(count)..].iter();
        last.map(|step| format!("  {} s  {}\n", step.at, shown(&step.event.text(self.setup).to_string()))).collect()
    }
}

impl Sink for Steps<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        if at > self.violation.at || event.host() != self.violation.actor {
            return;
        }
        let area = self.follow(event);
        if let Some(area) = area.filter(|area| at == self.violation.at && !self.last_areas.contains(area)) {
            self.last_areas.push(area);
        }
        if is_step(event) {
            self.steps.drain(..usize::from(self.steps.len() == KEPT));
            self.steps.push_back(Step { at, event: event.clone(), area });
        }
    }
}

fn is_step(event: &Event) -> bool {
    match event {
        Event::Engine { event, .. } => !matches!(event, EngineEvent::Scanned { .. }),
        Event::Completed { completion, .. } => !matches!(completion, Completion::Read(_) | Completion::Written),
        Event::Told { request, .. } => !matches!(request, Request::GetHosts { .. }),
        Event::ReadIssued { .. } | Event::WriteIssued { .. } | Event::Aborted { .. } => true,
        Event::Watchdog { .. } | Event::Signalled { .. } | Event::DaemonUp { .. } => true,
        _ => false,
    }
}

/// Whether a violation that names no lease is about a host id, its renewals or its watchdog.
fn is_about_lockspace(violation: &Violation) -> bool {
    use Property::{Calm, Deadline, Events, Generations, HostId, Killing, Pace, Residue, Status};
    matches!(violation.property, Calm | Deadline | Events | Generations | HostId | Killing | Pace | Residue | Status)
        && violation.symptom != Symptom::SlowAnswer
}

/// Runs a case, and describes the violation that ends it. Empty if it has none that a single host has caused.
pub(super) fn describe(case: &Case<'_>, may_go_on: GoOn<'_>) -> String {
    // A run may report a violation long after it has happened. So the steps are collected in a second run.
    let Verdict::Violated(violation) = RunRequest::of(case).go_on(|_| may_go_on()).run().outcome.verdict else {
        return String::new();
    };
    if violation.actor.is_none() {
        return String::new();
    }
    let (setup, (steps, last_areas, threads, ios)) = (&case.setup, Default::default());
    let mut steps = Steps { setup, violation: &violation, steps, last_areas, threads, ios };
    RunRequest::of(case).sink(&mut steps).go_on(|now| now <= violation.at && may_go_on()).run();

    let (mut text, areas) = (format!("\nThe first new violation is {violation}.\n"), steps.areas());
    if areas.is_empty() {
        let _ = write!(text, "That host's last steps:\n{}", steps.lines(None, SHOWN));
    }
    for area in &areas {
        let place = match *area {
            Area::Lockspace(lockspace) => format!("in lockspace {}", setup.lockspace(lockspace).name.shown()),
            Area::Resource(resource) => format!("for {}", Names(setup).lease(resource)),
        };
        let lines = steps.lines(Some(*area), (SHOWN / areas.len()).max(SHOWN_OF_AREA_MIN));
        if !lines.is_empty() {
            let _ = write!(text, "That host's last steps {place}:\n{lines}");
        }
    }
    text
}
