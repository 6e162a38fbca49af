//! Moves the outages of a script.
//!
//! What an outage costs depends on the *moment of the outage*: the age of the last renewal when it begins. A fixed time
//! in a file tries about one moment. If the file has limits, its other faults move like outages, because the wait for a
//! dead host depends on that age, too.

use crate::durations::LONGEST;
use crate::faults::Fault;
use crate::origin::is_own;
use crate::random::Range;
use crate::scenario::{Anchor, Command, Moment, Scenario, ScriptedEvent};
use crate::vms::VmCommand;
use model::setup::Host;

const SECOND: u64 = 1_000_000;

/// The setting that postpones the outages of a file.
pub const DELAY_KEY: &str = "outage_delay";
/// The setting that replaces their length.
pub const LENGTH_KEY: &str = "outage";

/// Whether an event has a time of its own. One that waits for a ballot or a kill is aimed at that, and must stay there.
fn has_own_time(event: &ScriptedEvent) -> bool {
    use Moment::{Grant, Join, Renewal, Up, VmUp};
    matches!(event.anchor, Anchor::Start | Anchor::After { what: Grant | Join | Renewal | Up | VmUp, .. })
}

/// Whether a command is a fault that `restore-path` ends.
pub fn is_cut(command: &Command) -> bool {
    matches!(command, Command::Cut(..) | Command::Fault(Fault::CutOne | Fault::CutAll | Fault::PathFails))
}

/// Returns how long a cut lasts, by its own length or until its repair. `None`: it has no end, or none that
/// [`time_to_repair`] finds.
pub fn length_of_cut(scenario: &Scenario, cut: &ScriptedEvent) -> Option<Range> {
    let usual = if let Command::Fault(fault) = cut.command { Some(fault.usual_length()) } else { None };
    let ends = cut.lasts.or(usual).into_iter().chain(time_to_repair(scenario, cut));
    ends.reduce(|one, other| Range::new(one.low.min(other.low), one.high.min(other.high)))
}

/// Whether a command takes this storage away.
pub fn cuts_off(command: &Command, storage: usize) -> bool {
    is_cut(command) && !matches!(command, Command::Cut(_, Some(only)) if usize::from(*only) != storage)
}

/// Returns how long a host lacks its storage in a cut: the [`length_of_cut`], and then the time to reconnect. All advice
/// takes this for the length of an outage.
pub fn length_of_outage(scenario: &Scenario, cut: &ScriptedEvent) -> Option<Range> {
    let lasts = length_of_cut(scenario, cut)?;
    let reconnect = time_to_reconnect(scenario, lasts.high, |storage| cuts_off(&cut.command, storage));
    Some(Range::new(lasts.low + reconnect.low, lasts.high + reconnect.high))
}

/// Returns the time to reconnect after a cut of so many microseconds, for the slowest of the storages that it concerns.
pub fn time_to_reconnect(scenario: &Scenario, cut: u64, concerns: impl Fn(usize) -> bool) -> Range {
    let storages = (0..scenario.storages.len()).filter(|storage| concerns(*storage));
    let times = storages.filter_map(|storage| scenario.reconnection(storage)).map(|it| it.after(cut));
    times.max_by_key(|time| time.high).unwrap_or(Range::exactly(0))
}

/// Whether an event takes the storage with the leases away from a host, at a time of its own. A cut that the scenario
/// allows to kill is no such outage.
pub fn is_outage(scenario: &Scenario, event: &ScriptedEvent) -> bool {
    let has_leases = |storage: u8| scenario.lockspaces.iter().any(|lockspace| lockspace.storage == storage);
    is_cut(&event.command)
        && !matches!(event.command, Command::Cut(_, Some(only)) if !has_leases(only))
        && !event.host.is_some_and(|host| scenario.forbidden().kills_allowed_on.contains(Host(host)))
        && has_own_time(event)
}

/// Whether a command only ends a fault.
pub fn is_repair(command: &Command) -> bool {
    use Command::{Mend, PowerOn, Resume, StartDaemon, Vm};
    matches!(command, Mend | PowerOn | Resume(_) | StartDaemon | Vm(VmCommand::SwitchOn | VmCommand::Resume(_)))
}

/// Returns the stated times of `restart_within` and `active_within`.
fn time_limits(scenario: &Scenario) -> impl Iterator<Item = Range> {
    scenario.vms.iter().filter_map(|vm| vm.back).chain(scenario.lvm.volumes.iter().filter_map(|volume| volume.back))
}

/// Whether the file has a limit on harm, or is a user's and has one on time.
pub fn has_limits(scenario: &Scenario) -> bool {
    scenario.limits_harm() || time_limits(scenario).next().is_some() && is_own(scenario)
}

pub(crate) fn moving_faults(scenario: &Scenario) -> impl Iterator<Item = &ScriptedEvent> {
    let has_limits = has_limits(scenario);
    let is_limited_fault =
        move |event: &ScriptedEvent| has_limits && event.command.fault().is_some() && has_own_time(event);
    scenario.script.iter().filter(move |event| is_outage(scenario, event) || is_limited_fault(event))
}

/// Returns the indices of the faults that may come at any moment between two renewals, because their own range is that
/// wide, or because they can be moved.
pub(crate) fn aimable_faults(scenario: &Scenario) -> Vec<usize> {
    let can_move = obstacle(scenario).is_none();
    let period = period_micros(scenario);
    let mut indices = Vec::new();
    for (index, event) in scenario.script.iter().enumerate() {
        let has_room = can_move || event.at.high - event.at.low >= period;
        if has_room && moving_faults(scenario).any(|fault| std::ptr::eq(fault, event)) {
            indices.push(index);
        }
    }
    indices
}

/// Returns the events that may end a fault.
fn repairs_of<'a>(scenario: &'a Scenario, fault: &'a ScriptedEvent) -> impl Iterator<Item = &'a ScriptedEvent> {
    scenario.script.iter().filter(move |event| {
        is_repair(&event.command)
            && fault.lasts.is_none()
            && (event.command == Command::Mend) == is_cut(&fault.command)
            && event.host.zip(fault.host).is_none_or(|(one, other)| one == other)
            && (event.anchor != fault.anchor || event.at.high >= fault.at.low)
    })
}

/// Returns the time from a cut to the next event that restores the paths of its host. `None`: no event with the same
/// anchor does.
pub fn time_to_repair(scenario: &Scenario, cut: &ScriptedEvent) -> Option<Range> {
    let repairs = scenario.script.iter().filter(|event| {
        let is_of_host = event.host.is_none() || event.host == cut.host;
        event.command == Command::Mend && is_of_host && event.anchor == cut.anchor && event.at.low >= cut.at.low
    });
    let at = repairs.map(|event| event.at).min_by_key(|at| at.low)?;
    Some(Range::new(at.low.saturating_sub(cut.at.high), at.high - cut.at.low))
}

/// Says why a move would change what the file means. `None`: it would not.
fn obstacle(scenario: &Scenario) -> Option<&'static str> {
    let has_other_anchor = |fault: &ScriptedEvent| {
        repairs_of(scenario, fault).any(|repair| repair.anchor != fault.anchor && has_own_time(repair))
    };
    if moving_faults(scenario).any(has_other_anchor) {
        Some("a fault and its repair count from different moments")
    } else if !scenario.limits_harm() && time_limits(scenario).any(|limit| limit.low > 0) {
        Some("a limit on time has a lower bound")
    } else {
        None
    }
}

/// Whether the limits of the file need runs with its faults moved.
pub fn must_try_all(scenario: &Scenario) -> bool {
    has_limits(scenario) && has_fixed_moment(scenario) && obstacle(scenario).is_none()
}

/// Says why the limits of the file are tested at only one moment. `None`: they are not.
pub fn why_only_one(scenario: &Scenario) -> Option<&'static str> {
    obstacle(scenario).filter(|_| has_limits(scenario) && has_fixed_moment(scenario))
}

/// Whether the seeds alone do not try all moments of some outage.
pub fn has_fixed_moment(scenario: &Scenario) -> bool {
    moving_faults(scenario).any(|fault| fault.at.high - fault.at.low < period_micros(scenario))
}

/// Returns the longest time between two renewals of a healthy host.
pub fn period_micros(scenario: &Scenario) -> u64 {
    2 * crate::timeouts::io_timeouts(scenario).high * SECOND + SECOND / 2
}

/// Returns the delay with which a seed tests limits on harm, in microseconds. Steps of the golden ratio spread any number
/// of seeds evenly between two renewals. Whole milliseconds keep the command short that repeats a run.
pub fn delay_of_seed(scenario: &Scenario, seed: u64) -> u64 {
    let fraction = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    ((period_micros(scenario) / 1_000 * fraction) >> 32) * 1_000
}

/// Returns how many series of faults have begun up to an event, among those with its anchor. In a file with limits, a
/// new series begins when the hosts have had time to renew after all earlier faults.
fn series_up_to(scenario: &Scenario, faults: &[&ScriptedEvent], event: &ScriptedEvent, pause_micros: u64) -> u64 {
    let (mut series, mut calm_from) = (0, 0);
    for fault in faults.iter().filter(|fault| fault.anchor == event.anchor && fault.at.low <= event.at.low) {
        series += u64::from(fault.at.low >= calm_from);
        let repaired_on = |host: u8| {
            let repairs = repairs_of(scenario, fault).filter(|repair| repair.host.is_none_or(|own| own == host));
            let times = repairs.map(|repair| repair.at.high);
            // Only the repair of a cut is sure to be its own.
            let cuts_all_paths = is_cut(&fault.command) && !matches!(fault.command, Command::Cut(_, Some(_)));
            if cuts_all_paths { times.min() } else { times.max() }
        };
        let hosts = (0..=u8::MAX).take(scenario.hosts.len()).filter(|host| fault.host.is_none_or(|own| own == *host));
        let repaired = hosts.filter_map(repaired_on).max();
        let end = repaired.unwrap_or(fault.at.high + fault.lasts.map_or(0, |lasts| lasts.high));
        calm_from = calm_from.max(end.saturating_add(pause_micros));
    }
    series
}

/// Returns the scenario with its faults and its end postponed, but with its old text. The later events with the same
/// anchor move, too, so all lengths stay. Each series of faults moves once more than the one before, whose end may
/// have fixed the times of the renewals.
pub fn delayed(scenario: &Scenario, micros: u64) -> Scenario {
    let later = |time: Range, times: u64| {
        let [low, high] =
            [time.low, time.high].map(|end| end.saturating_add(micros.saturating_mul(times)).min(LONGEST));
        Range::new(low, high)
    };
    let pause_micros = if has_limits(scenario) { period_micros(scenario) } else { u64::MAX };
    let mut faults = moving_faults(scenario).collect::<Vec<_>>();
    faults.sort_by_key(|fault| fault.at.low);
    let (mut moved, mut most) = (scenario.clone(), 1);
    for event in &mut moved.script {
        let series = series_up_to(scenario, &faults, event, pause_micros);
        (event.at, most) = (later(event.at, series), most.max(series));
    }
    moved.run.duration = later(scenario.run.duration, most);
    moved
}

/// Returns the scenario in which the fault with this index comes so many microseconds after its anchor. If that is later
/// than its range allows, its series of faults, the later events and the end of the run move with it.
pub fn with_event_at(scenario: &Scenario, index: usize, micros: u64) -> Scenario {
    let aimed = &scenario.script[index];
    let excess = micros.saturating_sub(aimed.at.high);
    let later = |time: Range| Range::new((time.low + excess).min(LONGEST), (time.high + excess).min(LONGEST));
    let mut faults = moving_faults(scenario).collect::<Vec<_>>();
    faults.sort_by_key(|fault| fault.at.low);
    let series_of = |event: &ScriptedEvent| series_up_to(scenario, &faults, event, period_micros(scenario));
    let mut moved = scenario.clone();
    for event in &mut moved.script {
        if event.anchor == aimed.anchor && series_of(event) >= series_of(aimed) {
            event.at = later(event.at);
        }
    }
    moved.script[index].at = Range::exactly(micros);
    moved.run.duration = later(scenario.run.duration);
    moved
}
