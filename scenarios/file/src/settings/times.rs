//! Fits the times of a file to other timeouts. Its author has chosen them for its own: a longer io_timeout delays joins,
//! kills, resets and takeovers, and moves the worst moment for an outage. With the same times, a fault could come before
//! any VM runs or only at lucky moments, and the run could end before the harm.

use super::{table_mut, tables_mut};
use crate::durations::parse_duration;
use crate::random::Range;
use crate::scenario::Scenario;
use crate::timeouts::{io_timeouts, watchdogs};
use toml::{Table, Value};

const SECOND: u64 = 1_000_000;
/// The moments after which a cut is an outage at a time of its own, and not aimed at a ballot or a kill.
const ROUTINE: [&str; 5] = ["grant", "join", "renewal", "up", "vm-up"];

/// Changes the times in `file`, which has the settings of `changed` and the times of `original`.
pub(super) fn fit(file: &mut Table, original: &Scenario, changed: &Scenario) {
    let later = postpone(file, original, changed);
    let period = (io_timeout(changed) != io_timeout(original)).then_some(2 * io_timeout(changed));
    let all = tables_mut(file, "event").map(|event| event.clone()).collect::<Vec<_>>();
    let mut wider = 0;
    for event in tables_mut(file, "event") {
        let (Some(old), Some(period)) = (time_of(event), period) else { continue };
        if is_free_outage(event, &all) && old.low + period > old.high {
            wider = wider.max(old.low + period - old.high);
            event.insert("at".to_owned(), text_of(Range::new(old.low, old.low + period)));
        }
    }
    // Three times the growth leaves room for an event that waits for some renewals.
    lengthen(file, original, later + wider + 3 * failover_time(changed).saturating_sub(failover_time(original)));
}

/// Does only the part of [`fit`] that lets the faults come after the joins.
pub(super) fn wait_for_joins(file: &mut Table, original: &Scenario, changed: &Scenario) {
    let later = postpone(file, original, changed);
    lengthen(file, original, later);
}

/// Postpones the events that count from the start of a run by the time that the hosts need longer to join. Returns that
/// time, in microseconds.
fn postpone(file: &mut Table, original: &Scenario, changed: &Scenario) -> u64 {
    let later = join_time(changed).saturating_sub(join_time(original));
    for event in tables_mut(file, "event").filter(|event| later > 0 && !event.contains_key("after")) {
        if let Some(old) = time_of(event) {
            event.insert("at".to_owned(), text_of(Range::new(old.low + later, old.high + later)));
        }
    }
    later
}

pub(super) fn lengthen(file: &mut Table, original: &Scenario, micros: u64) {
    if micros > 0 {
        let Range { low, high } = original.run.duration;
        table_mut(file, "run").insert("duration".to_owned(), text_of(Range::new(low + micros, high + micros)));
    }
}

/// Whether an event is an outage that can move alone, because no later event counts from the same moment.
fn is_free_outage(event: &Table, all: &[Table]) -> bool {
    let word = |key: &str| event.get(key).and_then(Value::as_str);
    let start = |event: &Table| time_of(event).map(|at| at.low);
    let is_tied = |other: &&Table| {
        ["after", "of", "nth"].iter().all(|key| other.get(*key) == event.get(*key)) && start(other) >= start(event)
    };
    word("do") == Some("cut")
        && word("after").is_none_or(|moment| ROUTINE.contains(&moment))
        && all.iter().filter(is_tied).count() == 1
}

fn time_of(event: &Table) -> Option<Range> {
    event.get("at").map_or(Some(Range::exactly(0)), |at| parse_duration(at.as_str()?).ok())
}

pub(super) fn text_of(micros: Range) -> Value {
    let text = |micros: u64| format!("{}s", micros as f64 / SECOND as f64);
    if micros.low == micros.high { text(micros.low) } else { text(micros.low) + ".." + &text(micros.high) }.into()
}

/// Returns the longest io_timeout, in microseconds.
fn io_timeout(scenario: &Scenario) -> u64 {
    io_timeouts(scenario).high * SECOND
}

/// Returns how long a host needs to join its lockspaces one after the other, in microseconds.
fn join_time(scenario: &Scenario) -> u64 {
    let slow = scenario.lockspaces.iter().filter(|lockspace| !lockspace.format.is_caw()).count() as u64;
    slow * 2 * io_timeout(scenario)
}

/// Returns about how long it takes from a fault to the next owner, in microseconds.
fn failover_time(scenario: &Scenario) -> u64 {
    let queue = scenario.storages.iter().map(|storage| storage.gives_up.high).max();
    8 * io_timeout(scenario) + watchdogs(scenario).high * SECOND + queue.unwrap_or(0)
}
