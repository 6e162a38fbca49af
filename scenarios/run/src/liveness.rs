//! The liveness phase of a run, which follows the phase with faults. All faults are healed, except that one host may
//! stay away ([`crate::absence`]). Within a time limit, the *bound*, each lease must be granted. Then all clients
//! release their leases, and none may remain owned on disk.
//!
//! Setting `cx.verdict` ends the run.

use crate::actors::Simulation;
use crate::checked::Checked;
use crate::clients::state::HostClients;
use crate::clients::{admins, processes, state};
use crate::context::Phase;
use crate::marks::{Mark, late_recovery};
use crate::outcome::Verdict;
use crate::steps::QueuedStep;
use crate::{absence, fencing, injection, io_outcomes, lvm, overtime};
use model::history::Property;
use model::setup::{Host, ResourceIx};
use model::{Action, Instant, Remark};
use scenario_file::random::Range;

/// A client acquires a lease, holds it for up to 2 s, releases it and rests within this time, in microseconds.
const ROUND: u64 = 20_000_000;

/// Begins the liveness phase: ends all faults, starts everything that is down, and schedules the bound. If the
/// scenario has no such phase, ends the run.
pub(crate) fn heal(cx: &mut Simulation<'_>) {
    if !cx.case.scenario.run.heal {
        // A run that shows the consequences of a violation goes on past its duration.
        cx.verdict = (!cx.actors.past_duration).then_some(Verdict::Holds);
        return;
    }
    cx.phase = Phase::Liveness;
    cx.actors.healed_at = cx.now;
    cx.run_sink.meter.close(cx.now);
    cx.run_sink.exposure.close();
    cx.mark(Mark::Heal);
    if let Some(sink) = &mut cx.run_sink.observer.0 {
        sink.remark(Remark::Healing(cx.now));
    }

    // End all faults, and let no new ones happen.
    overtime::end_random_faults(cx);
    cx.actors.ios.rules.clear();
    cx.waiting.clear();
    injection::undo_everything(cx);
    for host in &mut cx.hosts {
        host.refused_until = [Instant::START; 2];
        host.slow.clear();
    }
    absence::keep_one_host_down(cx);
    io_outcomes::finish_ios_soon(cx);

    for host in (0..cx.hosts.len()).map(|index| Host(index as u8)) {
        if cx.absent != Some(host) {
            revive_host(cx, host);
        }
    }

    // Each lease must be granted within the bound, unless there are no clients to ask for it.
    let has_clients = cx.actors.clients.hosts.iter().flat_map(|host| &host.clients).any(|client| client.is_autonomous);
    cx.actors.clients.is_granted.fill(!has_clients && cx.case.setup.lvm.is_empty());
    // A lease of an index may have been deleted, or never created.
    for (is_granted, lease) in cx.actors.clients.is_granted.iter_mut().zip(&cx.case.setup.resources) {
        *is_granted |= cx.case.setup.index_at(lease.place.disk, lease.place.offset).is_some();
    }
    lvm::users::heal(cx);
    let bound = cx.case.scenario.run.bound.unwrap_or_else(|| usual_bound(cx) + time_for_more_rounds(cx));
    cx.schedule_once(QueuedStep::Bound, cx.now.after_micros(bound));
    state::end_when_idle(cx);
}

/// Prepares a host for the liveness phase: starts what is down on it, ends the inquiries of its agent, has the agent
/// rebuild the resource index if the workload uses one, and prepares its clients.
fn revive_host(cx: &mut Simulation<'_>, host: Host) {
    let soon = cx.dice.healing.within(Range::secs(0, 10));
    let soon = cx.now.after_micros(soon);
    let state = &cx.hosts[usize::from(host.0)];
    let (power_on, start_daemon) = (state.power_on, state.start_daemon);
    let HostClients { inquire, index: index_operation, .. } = cx.actors.clients.hosts[usize::from(host.0)];
    let (is_up, daemon_runs, wdmd_runs) = (cx.world.is_up(host), cx.world.daemon_up(host), cx.world.wdmd_up(host));
    cx.queue.cancel(inquire);
    if admins::has_index_work(cx) {
        cx.actors.clients.hosts[usize::from(host.0)].rebuilds = true;
        // Otherwise the next start of the daemon schedules the operation.
        if is_up && daemon_runs && wdmd_runs {
            cx.schedule(index_operation, soon);
        }
    }
    if !is_up {
        cx.schedule(power_on, soon);
    } else if !wdmd_runs || cx.world.is_locked_out(host) || fencing::is_unfinished(cx, host) {
        // Only a reboot starts wdmd again, or lets a fenced host have its access back.
        if cx.act(Action::PowerLoss { host }).is_ok() {
            let _ = injection::register(cx, host);
            cx.schedule(power_on, soon);
        }
    } else if !daemon_runs {
        cx.schedule(start_daemon, soon);
    }
    processes::heal_clients(cx, host);
}

/// Returns the default bound, in microseconds: three times as long as the slowest host needs to count as dead, plus the
/// time for a boot. A host may be reset just after the healing. The next owner of its leases must wait until that host
/// is dead. The next owner may also have to join first, and for that wait until its host id from before a reboot has
/// expired.
fn usual_bound(cx: &Simulation<'_>) -> u64 {
    let slowest = cx.case.setup.hosts.iter().map(|host| {
        let io_timeout = host.memberships.iter().map(|member| u64::from(member.io_timeout)).max().unwrap_or(0);
        // A host counts as dead after 8 io_timeouts and the fire timeout. Three times that leaves 10 io_timeouts to
        // spare, and 120 s more follow below.
        34 * io_timeout + 3 * host.config.parameters.peer_fire_timeout
    });
    (slowest.max().unwrap_or(0) + 120) * 1_000_000 + cx.case.scenario.workload.reboot.high
}

/// Returns how much the bound grows if there are more leases than clients, in microseconds. Each client then takes one
/// lease after another. With LVM, one host may have to take all locks.
fn time_for_more_rounds(cx: &Simulation<'_>) -> u64 {
    let clients =
        cx.actors.clients.hosts.iter().flat_map(|host| &host.clients).filter(|client| client.is_autonomous).count();
    let clients = if cx.case.setup.lvm.is_empty() { clients } else { 1 };
    let rounds = cx.actors.clients.is_granted.len().div_ceil(clients.max(1)) as u64;
    rounds.saturating_sub(1) * ROUND
}

/// Ends the run when the bound of the liveness phase has passed, because a lease was not granted or the cluster is not
/// idle. If only an agent is still busy, extends the bound once instead.
pub(crate) fn on_bound_reached(cx: &mut Simulation<'_>) {
    let missing = cx.actors.clients.is_granted.iter().position(|granted| !granted);
    let is_client_busy = || state::present_hosts(cx).flat_map(|host| &host.clients).any(|client| !client.is_idle());
    // `None` from here on: all leases were granted, but the cluster has not come to rest.
    let missing = match missing {
        Some(index) => Some(ResourceIx(index as u16)),
        None if is_client_busy() => None,
        // An agent may try for ever, for example to join a lockspace that was destroyed. That must not hide what the
        // clients have left on disk.
        None if cx.actors.bound_passed && cx.case.wanted == Some(Property::Residue) => return run_final_checks(cx),
        None if cx.actors.bound_passed => None,
        None => {
            // A host that came back late may still be joining. It gets the whole bound once more.
            cx.actors.bound_passed = true;
            let bound = cx.now.micros_since(cx.actors.healed_at);
            cx.schedule_once(QueuedStep::Bound, cx.now.after_micros(bound));
            return;
        }
    };
    cx.mark(missing.map_or(Mark::Restless, Mark::Late));
    cx.report(late_recovery(&cx.case.setup, missing, cx.actors.healed_at, cx.now));
    cx.verdict.get_or_insert(Verdict::Holds);
}

/// Is due when all clients and agents have been idle for a pause. If one of them is busy again, waits for the next pause.
pub(crate) fn check_quiescent(cx: &mut Simulation<'_>) {
    // On slow storage, the operations on an index can queue up for longer than the pause.
    if state::all_are_idle(cx) && state::present_hosts(cx).all(|host| host.open_index_operations == 0) {
        run_final_checks(cx);
    } else {
        state::end_when_idle(cx);
    }
}

/// Checks that no request is open and that nothing is owned on disk, and ends the run.
fn run_final_checks(cx: &mut Simulation<'_>) {
    cx.in_step = true;
    cx.world.check_quiescent(cx.now, &mut cx.run_sink);
    cx.in_step = false;
    cx.verdict = Some(match Checked::of(cx.case).first_violation(&cx.world) {
        // Otherwise the loop of the run decides whether a violation counts.
        Some(violation) if cx.passed.acceptance.is_none() => Verdict::Violated(violation.clone()),
        _ => Verdict::Holds,
    });
}
