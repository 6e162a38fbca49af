//! Aims the faults of a user's file at the moment of the renewal period that is worst for its limits.
//!
//! An [`Aim`] names a renewal, and not a time. The cluster waits for that renewal in sanlock's log (`drive/aims.rs`), and
//! each simulated run finds its own ([`place`]). So both sides hit a lease of the same age, whenever their hosts joined.

use crate::SECOND;
use crate::predict::Lockspaces;
use lease_core::api::{EngineEvent, Task};
use model::action::Part;
use model::setup::{Host, LockspaceIx};
use model::{Event, Instant, Setup, Sink};
use scenarios::{Anchor, Case, Command, Fault, Moment, ProfileName, Range, RunRequest, Scenario, ScriptedEvent};
use sim_disk::PathState;

/// The time of an event that is not placed yet. No trial reaches it.
const PARKED: u64 = 1_000_000 * SECOND;
/// sanlock begins a renewal at least so long after it is due.
const RENEWAL_PAUSE: u64 = SECOND / 2;
/// The time between two tests of wdmd, in seconds. A lease fails them from one such interval before it expires.
pub(crate) const TEST_INTERVAL: u64 = 10;
/// The timeout of the watchdog, in seconds.
pub(crate) const WATCHDOG: u64 = inputs::boot::USUAL_WATCHDOG as u64;
/// A trial lasts for so long after a host can have been reset, a lease can have been taken over, or a fault has ended.
const AFTERMATH: u64 = 45 * SECOND;

/// A moment of the renewal period.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    /// When the next renewal is due. The lease then expires soonest, which is worst for kills and resets.
    Late,
    /// Just after a renewal. Other hosts then wait longest for the lease.
    Early,
}

/// A fault on one host that waits for a renewal.
#[derive(Clone, Debug)]
pub(crate) struct Aim {
    pub(crate) host: Host,
    pub(crate) lockspace: LockspaceIx,
    /// In seconds.
    pub(crate) io_timeout: u64,
    /// The fault waits for the first renewal from this time on.
    pub(crate) from: u64,
    pub(crate) phase: Phase,
    /// Whether wdmd is paused until [`Aim::worst_test`].
    pub(crate) aligns_wdmd: bool,
    /// The index of the fault in the script.
    pub(crate) fault: usize,
    /// The later events that keep their distance from the fault.
    pub(crate) followers: Vec<usize>,
    /// How much later than in the script the fault is expected.
    delay: u64,
}

impl Aim {
    pub(crate) fn period(&self) -> u64 {
        2 * self.io_timeout * SECOND
    }

    /// Returns when the fault happens if the renewal does not come.
    pub(crate) fn deadline(&self) -> u64 {
        self.from + 2 * self.period()
    }

    /// Returns the second after the renewal in which wdmd must test, so that a later test is the first that can fail. The
    /// reset then comes earliest. A stopped wdmd tests when it is continued, if its last test is an interval ago.
    pub(crate) fn worst_test(&self) -> u64 {
        let earliest = TEST_INTERVAL + 3;
        earliest + (8 * self.io_timeout - earliest) % TEST_INTERVAL
    }

    /// Returns the fault and its followers, each with its distance from the fault.
    pub(crate) fn events<'a>(&'a self, script: &'a [ScriptedEvent]) -> impl Iterator<Item = (usize, u64)> + 'a {
        let all = [&self.fault].into_iter().chain(&self.followers);
        all.map(|index| (*index, script[*index].at.low - script[self.fault].at.low))
    }

    /// Returns the time of the fault, if it follows this simulated renewal.
    fn moment(&self, renewal: Renewal) -> u64 {
        match self.phase {
            Phase::Late => renewal.began + self.period() - RENEWAL_PAUSE,
            Phase::Early => renewal.ended + SECOND / 10,
        }
    }
}

/// Says why the faults of a file must stay where it has them. `None`: they can move.
pub(crate) fn obstacle(scenario: &Scenario) -> Option<String> {
    for event in &scenario.script {
        let Anchor::After { what, .. } = event.anchor else { continue };
        let is_of_start = matches!(what, Moment::Grant | Moment::Up | Moment::VmUp);
        let gets_a_time = crate::moments::SIMULATED.contains(&what) || (is_of_start && scenario.lvm.is_empty());
        if !gets_a_time && (event.command.fault().is_some() || scenarios::moments::is_repair(&event.command)) {
            return Some(format!("`{}` has `after`", event.word));
        }
    }
    None
}

/// Keeps the events after a scenario's end out of the time that [`plan`] adds. As in the simulator, repairs still happen.
pub(crate) fn drop_late_events(scenario: &mut Scenario) {
    for event in &mut scenario.script {
        if event.at.low >= scenario.run.duration.low && !scenarios::moments::is_repair(&event.command) {
            set_time(event, PARKED);
        }
    }
}

/// Returns the aims for a script with fixed times, and lets the scenario last until their consequences are over.
pub(crate) fn plan(scenario: &mut Scenario, profile: ProfileName, seed: u64) -> Vec<Aim> {
    split_by_host(scenario);
    let script = &scenario.script;
    let mut order: Vec<_> = (0..script.len()).filter(|index| script[*index].anchor == Anchor::Start).collect();
    order.sort_by_key(|index| script[*index].at.low);

    // Hosts join without their allowance here, so they renew no later than on either side.
    let mut placed = scenario.clone();
    placed.workload.rejoin = Range::exactly(scenario.workload.rejoin.low);
    for index in &order {
        set_time(&mut placed.script[*index], PARKED);
    }
    let mut aims: Vec<Aim> = Vec::new();
    for index in order {
        let event = &script[index];
        let mut delay = 0;
        if let Some(aim) = new_aim(scenario, index, &aims, &placed, profile, seed) {
            delay = aim.delay;
            aims.push(aim);
        } else if !aims.is_empty() {
            let own = aims.iter().rposition(|aim| Some(aim.host.0) == event.host);
            let leader = own.unwrap_or(aims.len() - 1);
            aims[leader].followers.push(index);
            delay = aims[leader].delay;
        }
        set_time(&mut placed.script[index], event.at.low + delay);
    }
    let end = aims.iter().map(|aim| end_after(aim, scenario)).max();
    if let Some(end) = end {
        scenario.run.duration = Range::exactly(end.next_multiple_of(SECOND));
    }
    aims
}

/// Gives each host its own copy of the faults and repairs of all hosts. The other events keep their indices.
fn split_by_host(scenario: &mut Scenario) {
    let mut copies = Vec::new();
    for event in &mut scenario.script {
        if event.command == Command::Fault(Fault::CutAll) {
            event.command = Command::Cut(PathState::Hung, None);
            event.host = None;
        }
        if event.host.is_none() && (hits_a_host(&event.command) || scenarios::moments::is_repair(&event.command)) {
            event.host = Some(0);
            for host in 1..scenario.hosts.len() as u8 {
                copies.push(ScriptedEvent { host: Some(host), ..event.clone() });
            }
        }
    }
    scenario.script.extend(copies);
}

pub(crate) fn hits_a_host(command: &Command) -> bool {
    command.fault().is_some_and(|fault| fault != Fault::KeysForgotten)
}

/// Returns the aim for the event with this index. `None`: it is no fault, it belongs to an earlier one, or its host does
/// not renew then. `placed` has the earlier events at their expected times.
fn new_aim(
    scenario: &Scenario,
    index: usize,
    earlier: &[Aim],
    placed: &Scenario,
    profile: ProfileName,
    seed: u64,
) -> Option<Aim> {
    let event = &scenario.script[index];
    let host = Host(event.host?);
    if !hits_a_host(&event.command) || event.at.low >= PARKED {
        return None;
    }
    let lockspace = lockspace_at_risk(scenario, &event.command)?;
    let own_timeout = scenario.own_io_timeout(lockspace.0.into()).map(u64::from);
    let io_timeout = own_timeout.unwrap_or(scenario.hosts[usize::from(host.0)].io_timeout.low);
    let period = 2 * io_timeout * SECOND;
    let mut at = event.at.low;
    for other in earlier {
        let fault = &scenario.script[other.fault];
        let own_length = if other.host == host { length(scenario, fault).unwrap_or(0) } else { 0 };
        if fault.at.low + own_length + 2 * period <= event.at.low {
            at = at.max(event.at.low + other.delay);
        } else if other.host == host || fault.command != event.command {
            return None;
        }
    }

    let phase = worst_phase(scenario, event);
    let aligns_wdmd = phase == Phase::Late && can_align_wdmd(scenario, event, io_timeout);
    let mut aim =
        Aim { host, lockspace, io_timeout, from: 0, phase, aligns_wdmd, fault: index, followers: Vec::new(), delay: 0 };
    let renewals = renewals(placed, &aim, at + 2 * period, profile, seed);
    if !renewals.iter().any(|renewal| renewal.ended <= at && at <= renewal.ended + period + 2 * SECOND) {
        return None;
    }
    let renewal = renewals.into_iter().find(|renewal| aim.moment(*renewal) >= at)?;
    aim.from = renewal.ended.saturating_sub(period / 4) / SECOND * SECOND;
    aim.delay = aim.moment(renewal) - event.at.low;
    Some(aim)
}

/// Returns the first lockspace with a lease that a fault concerns.
fn lockspace_at_risk(scenario: &Scenario, fault: &Command) -> Option<LockspaceIx> {
    for (index, lockspace) in (0..).zip(&scenario.lockspaces) {
        let is_spared = matches!(fault, Command::Cut(_, Some(only)) if *only != lockspace.storage);
        if !is_spared && scenario.resources.iter().any(|resource| resource.lockspace == index) {
            return Some(LockspaceIx(index));
        }
    }
    None
}

/// Returns how long a fault lasts. `None`: it does not end by itself, nor is it a cut that an event ends.
pub(crate) fn length(scenario: &Scenario, fault: &ScriptedEvent) -> Option<u64> {
    let is_cut = scenarios::moments::is_cut(&fault.command);
    let lasts = if is_cut { scenarios::moments::length_of_cut(scenario, fault) } else { fault.lasts };
    lasts.map(|lasts| lasts.low)
}

fn worst_phase(scenario: &Scenario, fault: &ScriptedEvent) -> Phase {
    let limits = scenario.forbidden();
    // A host without power can be neither killed nor reset.
    let only_downtime_counts = fault.command == Command::PowerLoss || !(limits.kill || limits.reset);
    if limits.downtime_micros_max.is_some() && only_downtime_counts && forces_failover(scenario, fault) {
        Phase::Early
    } else {
        Phase::Late
    }
}

/// Whether a host loses its leases in this fault, at whichever moment it comes.
pub(crate) fn forces_failover(scenario: &Scenario, fault: &ScriptedEvent) -> bool {
    let is_endless_cut = scenarios::moments::is_cut(&fault.command) && length(scenario, fault).is_none();
    is_endless_cut || matches!(fault.command, Command::PowerLoss | Command::KillDaemon | Command::KillWdmd)
}

/// Whether the phase of wdmd's tests matters in a fault, and a pause of wdmd before it changes nothing else.
fn can_align_wdmd(scenario: &Scenario, fault: &ScriptedEvent, io_timeout: u64) -> bool {
    let limits = scenario.forbidden();
    let has_watchdog = fault.host.is_some_and(|host| scenario.hosts[usize::from(host)].use_watchdog);
    let harms_wdmd = |event: &ScriptedEvent| {
        matches!(event.command.fault(), Some(Fault::WdmdKill | Fault::WdmdStall | Fault::ServicesReset))
    };
    (limits.kill || limits.reset)
        && has_watchdog
        && fault.command != Command::PowerLoss
        // With a shorter timeout, the lease fails the tests before the pause is over.
        && io_timeout >= 5
        && !scenario.script.iter().any(harms_wdmd)
}

/// Returns how long a trial must last for one of its aims.
fn end_after(aim: &Aim, scenario: &Scenario) -> u64 {
    let fault = &scenario.script[aim.fault];
    let lifetime = (8 * aim.io_timeout + WATCHDOG) * SECOND;
    let until_dead = match aim.phase {
        Phase::Late => lifetime - aim.period(),
        // The other hosts may read the last renewal a period late.
        Phase::Early => lifetime + aim.period(),
    };
    let consequences = fault.at.low + until_dead + AFTERMATH;
    let repair = length(scenario, fault).map_or(0, |lasts| fault.at.low + lasts + AFTERMATH);
    let duration = scenario.run.duration.low;
    // A fault that outlasts the file's run is not awaited.
    let repair = if repair > duration + AFTERMATH { 0 } else { repair };
    duration.max(consequences).max(repair) + aim.delay
}

/// When a fault has hit in one simulated run.
pub(crate) struct Placed {
    pub(crate) at: u64,
    /// The time since the renewal. `None`: that did not come.
    pub(crate) age: Option<u64>,
}

/// Returns the scenario with the times that its aims have in the run of a seed. A run is the same up to the first event
/// that has moved, so a shorter run finds the renewal for each aim.
pub(crate) fn place(original: &Scenario, aims: &[Aim], profile: ProfileName, seed: u64) -> (Scenario, Vec<Placed>) {
    let mut scenario = original.clone();
    let mut pauses = Vec::new();
    for aim in aims {
        for (index, _) in aim.events(&original.script) {
            set_time(&mut scenario.script[index], PARKED);
        }
        pauses.push(scenario.script.len());
        if aim.aligns_wdmd {
            let lasts = Some(Range::exactly((aim.worst_test() - 1) * SECOND));
            let (word, command) = ("stall", Command::Stall(Part::Wdmd));
            scenario.script.push(ScriptedEvent { word, command, lasts, ..scenario.script[aim.fault].clone() });
        }
    }
    let mut hits = Vec::new();
    for (aim, pause) in aims.iter().zip(pauses) {
        let renewals = renewals(&scenario, aim, aim.deadline(), profile, seed);
        let renewal = renewals.into_iter().find(|renewal| renewal.ended >= aim.from);
        let at = renewal.map_or(aim.deadline(), |renewal| aim.moment(renewal));
        for (index, distance) in aim.events(&original.script) {
            set_time(&mut scenario.script[index], at + distance);
        }
        if let Some(renewal) = renewal
            && aim.aligns_wdmd
        {
            // A simulated wdmd may test a little early each time, which must not add up to another second.
            set_time(&mut scenario.script[pause], renewal.began + SECOND + SECOND / 2);
        }
        hits.push(Placed { at, age: renewal.map(|renewal| at.saturating_sub(renewal.ended)) });
    }
    (scenario, hits)
}

/// Moves an event, which keeps its allowance.
fn set_time(event: &mut ScriptedEvent, at: u64) {
    event.at = Range::new(at, at + event.at.high - event.at.low);
}

#[derive(Clone, Copy)]
struct Renewal {
    began: u64,
    ended: u64,
}

/// Returns the renewals of an aim's host and lockspace in the run of a seed, up to a time.
fn renewals(scenario: &Scenario, aim: &Aim, until: u64, profile: ProfileName, seed: u64) -> Vec<Renewal> {
    let mut shorter = scenario.clone();
    shorter.run.duration = Range::exactly(until);
    let case = Case { blind: true, ..Case::new(&shorter, profile, seed) };
    let mut found = Renewals { aim, setup: &case.setup, lockspaces: Lockspaces::default(), began: 0, all: Vec::new() };
    RunRequest::of(&case).sink(&mut found).go_on(|now| now.0 <= until).run();
    found.all.retain(|renewal| renewal.ended <= until);
    found.all
}

struct Renewals<'a> {
    aim: &'a Aim,
    setup: &'a Setup,
    lockspaces: Lockspaces,
    /// When the host last began to read the lockspace.
    began: u64,
    all: Vec<Renewal>,
}

impl Sink for Renewals<'_> {
    fn event(&mut self, Instant(now): Instant, event: &Event) {
        self.lockspaces.follow(event, self.setup);
        let is_aimed_at = |host, id| host == self.aim.host && self.lockspaces.get(host, id) == self.aim.lockspace;
        match *event {
            Event::ReadIssued { host, task: Task::Lockspace(id), .. } if is_aimed_at(host, id) => self.began = now,
            Event::Engine { host, event: EngineEvent::Renewed { lockspace, .. } } if is_aimed_at(host, lockspace) => {
                self.all.push(Renewal { began: self.began, ended: now });
            }
            _ => {}
        }
    }
}
