//! Prints what a command has covered: the scenarios that it has skipped, and the seeds that it has finished.

use crate::terminal::screen::Screen;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use reports::scope::{FinishedSeeds, Skipped};
use text::number::counted;

/// How many ranges of seeds a line names.
const RANGES_MAX: usize = 4;

fn engine(skipped: &Skipped) -> &str {
    if skipped.sanlock.is_some() { "this sanlock" } else { &skipped.profile }
}

/// Says why a scenario was skipped, in a sentence without its full stop.
pub(crate) fn reason(skipped: &Skipped) -> String {
    format!("{} cannot run on {}: {}", skipped.scenario, engine(skipped), skipped.why)
}

/// Says how many scenarios were skipped, in a sentence without its full stop. `None`: none was.
pub(crate) fn count_of_skipped(skipped: &[Skipped]) -> Option<String> {
    let engine = engine(skipped.first()?);
    Some(format!("Skipped {} that {engine} cannot run", counted(skipped.len() as u64, "scenario")))
}

/// Prints one line about all skipped scenarios, or one for each if it `names_each`.
pub(crate) fn print_skipped(skipped: &[Skipped], names_each: bool, screen: &mut Screen) -> Result<(), Misuse> {
    match count_of_skipped(skipped) {
        Some(count) if !names_each => screen.prose(&format!("{count}; --verbose says why.\n")),
        _ => skipped.iter().try_for_each(|one| screen.prose(&format!("Not tested: {}.\n", reason(one)))),
    }
}

/// Prints a line for each scenario with the seeds that were finished, which are expeditions if the search `is_guided`.
pub(crate) fn print_finished(finished: &[FinishedSeeds], is_guided: bool, screen: &mut Screen) -> Result<(), Misuse> {
    let unit = if is_guided { "expeditions" } else { "seeds" };
    finished.iter().try_for_each(|FinishedSeeds { scenario, ranges, .. }| {
        let named = ranges.iter().take(RANGES_MAX).map(|(first, end)| format!("{first}..{end}"));
        let named = if ranges.is_empty() { "none".to_owned() } else { named.collect::<Vec<_>>().join(", ") };
        let more = match ranges.len().saturating_sub(RANGES_MAX) {
            0 => String::new(),
            left => format!(", and {} (--json has all)", counted(left as u64, "more range")),
        };
        screen.prose(&format!("Finished {unit} of {}: {named}{more}.\n", shown(scenario)))
    })
}
