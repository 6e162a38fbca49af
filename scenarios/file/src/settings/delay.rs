//! The setting that postpones the [faults that can move](crate::moments). It applies after all others, which may change times, too.

use super::times::text_of;
use super::{Settings, table_mut, tables_mut};
use crate::durations::parse_duration;
use crate::moments::{self, DELAY_KEY};
use crate::scenario::Scenario;

/// Returns the other settings, and the delay in microseconds if there is one.
pub(super) fn split(settings: &Settings) -> Result<(Settings, Option<u64>), String> {
    let others = settings.without(DELAY_KEY);
    let Some(text) = settings.value(DELAY_KEY) else { return Ok((others, None)) };
    match parse_duration(text) {
        Ok(delay) if delay.low == delay.high => Ok((others, Some(delay.low))),
        _ => Err(format!("{DELAY_KEY}: expected one duration, such as 7s, found {text:?}")),
    }
}

/// Returns these valid settings with a delay of outages that is longer by so many microseconds.
pub fn with_outage_delay(settings: &Settings, micros: u64) -> Settings {
    let (mut settings, before) = split(settings).expect("they were applied before");
    let seconds = (before.unwrap_or(0) + micros) as f64 / 1e6;
    settings.0.push((DELAY_KEY.to_owned(), format!("{seconds}s")));
    settings
}

/// Does what [`moments::delayed`] does, also in the text.
pub(super) fn apply(scenario: &Scenario, micros: u64) -> Result<Scenario, String> {
    if moments::moving_faults(scenario).next().is_none() {
        return Err(format!(
            "{DELAY_KEY}: expected an [[event]] with do = \"cut\", or any fault in a file with limits, found none"
        ));
    }
    let moved = moments::delayed(scenario, micros);
    scenario.rewritten(|file| {
        for (table, event) in tables_mut(file, "event").zip(&moved.script) {
            table.insert("at".to_owned(), text_of(event.at));
        }
        table_mut(file, "run").insert("duration".to_owned(), text_of(moved.run.duration));
    })
}
