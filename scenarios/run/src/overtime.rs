//! Decides when a run ends. If its scenario limits harm, it must not end while such harm is on its way. So it stays the
//! same up to its duration, and then has *overtime*: it goes on without new faults, until the cluster is calm or a
//! bound is reached. Any other run of a user has overtime if its [outlook](crate::outlook) is bad.
//!
//! A cluster is *calm* if it has had no disturbance for as long as its slowest timer needs to act on one. This rule needs
//! no knowledge of which harm follows from which fault, so it also covers a new kind of fault.

use crate::actors::Simulation;
use crate::case::Case;
use crate::disturbances::Disturbances;
use crate::on_its_way::OnItsWay;
use crate::outlook;
use crate::steps::QueuedStep;
use model::Instant;
use scenario_file::faults::{PerFault, Trigger};
use scenario_file::moments::is_repair;
use scenario_file::scenario::Scenario;
use scenario_file::scenario::extras_of;

const SECOND: u64 = 1_000_000;
/// The ends of faults are awaited for this many times the run's duration.
const DURATIONS: u64 = 4;
/// The pause between two looks at a downtime that still lasts, in microseconds.
const LOOK: u64 = 10 * SECOND;
/// The agents of a hosted engine act on a change within this time, in microseconds.
const HOSTED_TIMERS: u64 = 900 * SECOND;

/// Is called when the run's duration has passed, and then at each time that it returns. `None`: the scenario ends now.
/// What was then still on its way is in `cx.on_its_way`.
pub(super) fn next_look(cx: &mut Simulation<'_>) -> Option<Instant> {
    let scenario = cx.case.scenario;
    let duration = cx.disturbances.began.unwrap_or(cx.now);
    let timers = Timers::of(cx.case);
    let awaited = duration.after_micros(duration.0.saturating_mul(DURATIONS).max(timers.of_all));
    let (calm_at, mut still_down) = (time_of_calm(cx, &timers, duration, awaited), undecided_downtimes(cx));
    let is_bound_to_go_on = scenario.limits_harm() || cx.disturbances.is_overtime();
    let may_go_on = is_bound_to_go_on || outlook::is_wanted(cx);
    if may_go_on {
        still_down.extend(outlook::undecided_returns(cx));
    }
    let is_open = calm_at > cx.now || !still_down.is_empty();
    let bound = awaited.after_micros(2 * timers.of_all);
    if is_open && may_go_on && cx.now < bound {
        let next = if still_down.is_empty() { calm_at } else { cx.now.after_micros(LOOK) }.min(bound);
        match if is_bound_to_go_on { Trial::GoOn } else { try_out(cx, next) } {
            Trial::GoOn => {
                begin(cx);
                return Some(next);
            }
            Trial::End { undecided } => still_down = undecided,
        }
    }
    cx.on_its_way = still_down;
    if extras_of(scenario).forbidden.downtime_micros_max.is_some() {
        cx.on_its_way.extend(cx.run_sink.not_started().map(OnItsWay::Start));
    }
    for (event, at) in &cx.disturbances.scheduled {
        if *at > duration && !is_repair(&scenario.script[usize::from(*event)].command) {
            cx.on_its_way.push(OnItsWay::Event(*event));
        }
    }
    for (event, end) in &cx.disturbances.lasting {
        if *end > cx.now {
            cx.on_its_way.push(OnItsWay::End(*event));
        }
    }
    if calm_at > cx.now {
        // Without overtime, few runs wait for the slowest timer of a manager. So that counts only while a fault lasts.
        let is_recent = cx.run_sink.disturbed_at.after_micros(timers.of_sanlock) > cx.now;
        if scenario.limits_harm() || is_recent && is_failing(cx) {
            cx.on_its_way.push(OnItsWay::Consequences);
        } else {
            cx.on_its_way.extend(cx.disturbances.unrepaired.values().copied().map(OnItsWay::End));
        }
    }
    None
}

/// Begins the overtime, unless it has begun.
fn begin(cx: &mut Simulation<'_>) {
    if !cx.disturbances.is_overtime() {
        cx.disturbances.began = Some(cx.now);
        end_random_faults(cx);
    }
}

/// What a run must do after a copy has tried its overtime out.
enum Trial {
    GoOn,
    End { undecided: Vec<OnItsWay> },
}

/// Lets a copy of the run have overtime, whose first look is at `next`.
fn try_out(cx: &Simulation<'_>, next: Instant) -> Trial {
    // A real program cannot be copied, so its run goes on if anything is amiss.
    if cx.case.scenario.external.is_some() {
        let is_amiss = is_failing(cx) || !cx.disturbances.unrepaired.is_empty();
        return if is_amiss { Trial::GoOn } else { Trial::End { undecided: outlook::undecided_returns(cx) } };
    }
    let mut copy = cx.clone();
    (copy.disturbances.is_trial, copy.actors.past_violations) = (true, true);
    begin(&mut copy);
    copy.schedule_once(QueuedStep::Heal, next);
    copy.run_until(cx.actions + outlook::ACTIONS_MAX);
    if outlook::has_news(cx, &copy) { Trial::GoOn } else { Trial::End { undecided: outlook::undecided_returns(&copy) } }
}

/// Lets no more faults begin at random. Those that have begun end at their time.
pub(super) fn end_random_faults(cx: &mut Simulation<'_>) {
    (cx.faults, cx.steering, cx.workload) = (PerFault::all(None), None, cx.case.scenario.workload);
    cx.actors.ios.faults.clear();
    for entry in std::mem::take(&mut cx.actors.injection) {
        cx.queue.cancel(entry);
    }
}

/// Whether a lease, a VM or a volume cannot work where it is, or is down.
fn is_failing(cx: &Simulation<'_>) -> bool {
    let meter = &cx.run_sink.meter;
    meter.holders().all().any(|holder| holder.is_hindered || holder.is_killed) || meter.still_down().next().is_some()
}

/// Returns when the cluster is calm if nothing else happens. A fault that ends after `awaited` counts as endless.
fn time_of_calm(cx: &Simulation<'_>, timers: &Timers, duration: Instant, awaited: Instant) -> Instant {
    let Disturbances { ends, scheduled, has_open_change, .. } = &cx.disturbances;
    let is_awaited_repair =
        |(event, _): &&(u16, Instant)| is_repair(&cx.case.scenario.script[usize::from(*event)].command);
    let changes = ends.iter().copied().chain(scheduled.iter().filter(is_awaited_repair).map(|(_, at)| *at));
    let mut last = changes.clone().filter(|at| *at <= awaited).fold(cx.run_sink.disturbed_at, Instant::max);
    // A fault of single I/Os may have happened at any time. And an event that still waits for its moment may get it.
    let has_faults_of_ios =
        cx.case.faults.on.iter().any(|(fault, on)| on.is_some() && fault.trigger() != Trigger::Timed);
    if has_faults_of_ios || !cx.waiting.is_empty() {
        last = last.max(duration);
    }
    let may_last = *has_open_change || changes.into_iter().any(|at| at > awaited) || !cx.waiting.is_empty();
    last.after_micros(if may_last || is_failing(cx) { timers.of_all } else { timers.of_sanlock })
}

/// Returns what is down now, if that may still break the scenario's limit and nothing has broken it yet.
fn undecided_downtimes(cx: &Simulation<'_>) -> Vec<OnItsWay> {
    let meter = &cx.run_sink.meter;
    match extras_of(cx.case.scenario).forbidden.downtime_micros_max {
        Some(most) if meter.down_longer_than(most, cx.now).is_none() => {
            meter.still_down().map(OnItsWay::Downtime).collect()
        }
        _ => Vec::new(),
    }
}

/// How long after a disturbance its next consequence can come, in microseconds.
struct Timers {
    /// If all faults have ended, and everything works: the time of a takeover and a join.
    of_sanlock: u64,
    /// Otherwise the timers of the storage, of LVM's kill command, and of oVirt can follow each other, too.
    of_all: u64,
}

impl Timers {
    fn of(case: &Case<'_>) -> Timers {
        let of_host = case.setup.hosts.iter().map(|host| {
            let io_timeout = host.memberships.iter().map(|member| u64::from(member.io_timeout)).max().unwrap_or(0);
            let parameters = &host.config.parameters;
            12 * io_timeout + parameters.peer_fire_timeout.max(parameters.watchdog_fire_timeout)
        });
        let reconnects = (0..case.scenario.storages.len()).filter_map(|storage| case.scenario.reconnect(storage));
        let graces =
            (0..case.scenario.storages.len()).filter_map(|storage| case.scenario.mount(storage)?.wait_to_open());
        let of_sanlock =
            of_host.max().unwrap_or(0) * SECOND + reconnects.chain(graces).map(|time| time.high).max().unwrap_or(0);
        Timers { of_sanlock, of_all: 2 * of_sanlock + timers_of_clients(case.scenario) }
    }
}

fn timers_of_clients(scenario: &Scenario) -> u64 {
    let queue = scenario.storages.iter().map(|storage| storage.gives_up.high).max().unwrap_or(0);
    let kill_command = scenario.lvm.groups.iter().filter_map(|group| Some(group.kill_command?.high)).max().unwrap_or(0);
    let (manager, settings) = (&scenario.manager, &scenario.manager.settings);
    let fencing = settings.unheard + settings.grace + settings.quiet + manager.takes.high;
    let of_ovirt = if scenario.vms.is_empty() { 0 } else { fencing.max(settings.domain_failure).max(settings.reboot) };
    let of_hosted_engine = if scenario.hosted.is_some() { HOSTED_TIMERS } else { 0 };
    queue + kill_command + scenario.workload.reboot.high + of_ovirt.max(of_hosted_engine)
}
