//! Aims the fault of a [hard case](scenario_file::hard_cases) at a renewal, and wdmd's tests at the earliest reset.
//!
//! A *rehearsal* runs the same seed with the fault postponed, and notes when the hosts renew. The run itself is equal to
//! its rehearsal until the fault comes, so the fault can miss or follow one of these renewals by a millisecond.

use crate::actors::Simulation;
use crate::case::Case;
use crate::tape::Observer;
use crate::timing::{Timing, Wakes};
use lease_core::api::{EngineEvent, LsId, Task};
use lease_core::numbers::{Stamp, Time};
use model::setup::{Host, LockspaceIx};
use model::{Event, Instant, Setup, Sink};
use scenario_file::hard_cases::{self, Corner};
use scenario_file::moments;
use scenario_file::random::{RandomStream, Range};
use scenario_file::scenario::{Scenario, ScriptedEvent};
use scenario_file::timers::SECOND;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The distance between the fault and its renewal, in microseconds.
const DISTANCE: u64 = 1_000;
/// wdmd counts whole seconds. Its test comes this far into the worst one, so that a drifting clock does not miss it.
const INTO_SECOND: u64 = 20_000;

pub(crate) fn timing(case: &Case<'_>) -> Timing {
    let moved = hard_cases::moved(case.scenario, case.seed);
    // A rehearsal would start the real daemons a second time.
    if let Some(corner) = Corner::of(case.scenario, case.seed)
        && case.scenario.external.is_none()
        && let Some(aimed) = aim(case, moved.as_ref().unwrap_or(case.scenario), corner)
    {
        return aimed;
    }
    Timing { timetable: moved.map(Arc::new), ..Timing::default() }
}

/// `None`: the fault does not happen, or no host that it concerns renews in the period before it.
fn aim(case: &Case<'_>, timetable: &Scenario, corner: Corner) -> Option<Timing> {
    let fault = &timetable.script[corner.event];
    let period = moments::period_micros(timetable);
    let latest_start = fault.at.high.saturating_sub(period).max(fault.at.low);
    let start = RandomStream::new(case.seed, "aim").within(Range::new(fault.at.low, latest_start));
    let with_fault_at = |pause| Some(Arc::new(moments::with_event_at(timetable, corner.event, pause)));

    let wakes = match corner {
        // Wake-ups that are all late lock their phases, so every fourth round has those of a plain run.
        Corner { target, .. } if target % 4 == 3 => Wakes::Drawn,
        Corner { is_before_renewal: true, waits_longest: false, .. } => Wakes::LatestButMainLoop,
        _ => Wakes::Latest,
    };

    let mut renewals = Renewals::new(&case.setup);
    let timing = Timing { timetable: with_fault_at(start + period), wdmd_test: Some(Instant::START), wakes };
    let mut rehearsal = Simulation::with_timing(case, None, Observer(Some(&mut renewals)), timing);
    let due = run_until_event(&mut rehearsal, corner.event)?;
    let hosts = hosts_at_risk(&rehearsal, fault);
    let clocks = rehearsal.world.clocks().to_vec();
    drop(rehearsal);

    let window = due.0 - period;
    let mut targets = Vec::new();
    for ((host, lockspace), renewal) in renewals.last {
        let is_in_window = window + DISTANCE <= renewal.began.0 && renewal.ended.0 + DISTANCE <= due.0;
        if is_in_window && hosts.contains(&host) && depends_on(case.scenario, fault, lockspace) {
            targets.push((host, lockspace, renewal));
        }
    }
    let (host, lockspace, renewal) = *targets.get(corner.target.checked_rem(targets.len())?)?;
    let (at, stamp) = match corner {
        Corner { is_before_renewal: false, .. } => (renewal.ended.0 + DISTANCE, renewal.stamp),
        Corner { waits_longest: true, .. } => (renewal.ended.0 - DISTANCE, renewal.earlier_stamp),
        // I/O fails soonest if the session is idle, so the renewal must not have begun.
        Corner { waits_longest: false, .. } => (renewal.began.0 - DISTANCE, renewal.earlier_stamp),
    };
    // The reset comes soonest if wdmd tests one interval before the expiry, and so also at the expiry.
    let io_timeout = case.setup.hosts[usize::from(host.0)].memberships[usize::from(lockspace.0)].io_timeout;
    let expiry = Time::from_micros((stamp.0 + 8 * u64::from(io_timeout)) * SECOND + INTO_SECOND);
    let wdmd_test = Some(clocks[usize::from(host.0)].first_showing(expiry));
    Some(Timing { timetable: with_fault_at(start + at - window), wdmd_test, wakes })
}

/// Runs up to the event with this index in the script, and returns when that is due. `None`: the run has ended first.
fn run_until_event(run: &mut Simulation<'_>, event: usize) -> Option<Instant> {
    run.world.stop_checking();
    let end = run.timetable().run.duration.high;
    while run.verdict.is_none() {
        let (next, _) = run.queue.peek().filter(|(next, _)| next.0 <= end)?;
        let scheduled = run.disturbances.scheduled.iter().find(|(index, _)| usize::from(*index) == event);
        if let Some(&(_, due)) = scheduled.filter(|(_, due)| *due <= next) {
            return Some(due);
        }
        run.run_entries(1, u64::MAX, &mut |_| true);
    }
    None
}

/// Returns the host of a fault, or if it has none, those that hold a lease, a VM or a volume.
fn hosts_at_risk(run: &Simulation<'_>, fault: &ScriptedEvent) -> Vec<Host> {
    match fault.host {
        Some(host) => vec![Host(host)],
        None => run.run_sink.meter.holders().all().map(|holder| holder.host).collect(),
    }
}

/// Whether the age of a renewal in this lockspace can decide what a fault costs.
fn depends_on(scenario: &Scenario, fault: &ScriptedEvent, LockspaceIx(lockspace): LockspaceIx) -> bool {
    let has_leases = !scenario.lvm.is_empty() || scenario.resources.iter().any(|lease| lease.lockspace == lockspace);
    let storage = scenario.lockspaces[usize::from(lockspace)].storage;
    let is_spared = moments::is_cut(&fault.command) && !moments::cuts_off(&fault.command, storage.into());
    has_leases && !is_spared
}

#[derive(Clone, Copy)]
struct Renewal {
    began: Instant,
    ended: Instant,
    stamp: Stamp,
    /// That of the renewal before it, or its own if it is the first.
    earlier_stamp: Stamp,
}

/// Keeps the last renewal of each host in each lockspace.
struct Renewals<'a> {
    setup: &'a Setup,
    /// The lockspace and the time of the last read, by the number that each daemon has given the lockspace.
    reads: BTreeMap<(Host, LsId), (LockspaceIx, Instant)>,
    last: BTreeMap<(Host, LockspaceIx), Renewal>,
}

impl<'a> Renewals<'a> {
    fn new(setup: &'a Setup) -> Renewals<'a> {
        Renewals { setup, reads: BTreeMap::new(), last: BTreeMap::new() }
    }
}

impl Sink for Renewals<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::ReadIssued { host, task: Task::Lockspace(id), disk, offset, .. } => {
                if let Some(lockspace) = self.setup.lockspace_at(disk, offset) {
                    self.reads.insert((host, id), (lockspace, at));
                }
            }
            Event::Engine { host, event: EngineEvent::Renewed { lockspace, timestamp: stamp, .. } } => {
                let Some(&(lockspace, began)) = self.reads.get(&(host, lockspace)) else { return };
                let earlier_stamp = self.last.get(&(host, lockspace)).map_or(stamp, |earlier| earlier.stamp);
                self.last.insert((host, lockspace), Renewal { began, ended: at, stamp, earlier_stamp });
            }
            _ => {}
        }
    }
}
