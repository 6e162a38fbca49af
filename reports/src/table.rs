//! The results of campaigns (many seeds of a scenario) and searches (all its states) as text for people: tables, and a
//! summary below them.
//!
//! A result's `verdict` says what was found, and its `standing` whether the scenario expects that.

#[doc(hidden)]
pub use crate::released::table::*;

use crate::confidence::confidence;
use crate::results::{CampaignVerdict, CheckResult, Expectation, coverage_marks};
use lease_core::printable::shown;
use scenarios::limits_text;
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Formats a table with two blanks between columns, and escapes for unsafe characters. A column is aligned to the left
/// if its heading ends in a blank, otherwise to the right.
pub fn columns(heading: &[&str], rows: &[Vec<String>]) -> String {
    let rows = rows.iter().map(|row| row.iter().map(|cell| shown(cell).to_string()).collect());
    text::table::columns(heading, &rows.collect::<Vec<_>>())
}

/// Returns the table of searches, one line for each.
pub fn worlds(judged: &[CheckResult]) -> String {
    let heading =
        ["world ", "profile ", "verdict ", "expected ", "unique", "generated", "per s", "bytes/state", "seconds", ""];
    let rows = judged.iter().filter_map(|judged| {
        let searched = judged.searched.as_ref()?;
        let seconds = judged.seconds;
        Some(vec![
            judged.scenario.clone(),
            judged.engine(),
            verdict_cell(judged.verdict, judged.property.as_deref().unwrap_or_default()),
            verdict_cell(judged.expected, &judged.expected_properties.join(", ")),
            searched.unique_states.to_string(),
            short(searched.generated_states as f64),
            short(searched.unique_states as f64 / seconds.max(1e-9)),
            format!("{:.0}", searched.bytes_per_state),
            format!("{seconds:.1}"),
            standing_cell(judged),
        ])
    });
    columns(&heading, &rows.collect::<Vec<_>>())
}

/// Returns a verdict, followed by the violated properties if there are any.
fn verdict_cell(word: CampaignVerdict, properties: &str) -> String {
    format!("{word} {properties}").trim_end().to_owned()
}

/// Returns the word for the last column: whether the verdict is the expected one.
fn standing_cell(judged: &CheckResult) -> String {
    match judged.standing {
        Expectation::Expected => "ok",
        Expectation::Undecided => "undecided",
        Expectation::Unexpected => "UNEXPECTED",
    }
    .to_owned()
}

/// Returns the table of campaigns, one line for each.
pub fn campaigns(judged: &[CheckResult]) -> String {
    let heading = [
        "scenario ",
        "profile ",
        "verdict ",
        "expected ",
        "seeds",
        "actions",
        "simulated",
        "takeovers",
        "rejoins",
        "faults fired",
        "",
    ];
    let rows = judged.iter().filter(|judged| judged.searched.is_none()).map(|judged| {
        let counts = &judged.counts;
        vec![
            judged.scenario.clone(),
            judged.engine(),
            verdict_cell(judged.verdict, judged.property.as_deref().unwrap_or_default()),
            verdict_cell(judged.expected, &judged.expected_properties.join(", ")),
            counts.seeds.to_string(),
            short(counts.actions as f64),
            duration(counts.simulated_micros as f64 / 1e6),
            frequency_cell(counts.takeovers, counts.seeds_with_takeover, counts.seeds),
            frequency_cell(counts.rejoins, counts.seeds_with_rejoin, counts.seeds),
            short(counts.fired.values().sum::<u64>() as f64),
            standing_cell(judged),
        ]
    });
    columns(&heading, &rows.collect::<Vec<_>>())
}

/// Returns a table of all campaigns in which a resource lost its owner: how long it took until the next owner, how many
/// clients were killed, and how many hosts were reset.
pub fn recoveries(judged: &[CheckResult]) -> String {
    let heading = [
        "owner lost ",
        "profile ",
        "times",
        "next owner after 50%",
        "90%",
        "99%",
        "longest",
        "clients killed",
        "resets",
    ];
    let rows = judged.iter().filter(|judged| judged.counts.next_owner.count() > 0).map(|judged| {
        let counts = &judged.counts;
        // Formats the wait that this share of all waits did not exceed.
        let wait_cell = |share| {
            let found = counts.next_owner.quantile(share).expect("there are some");
            let digits = if found.seconds < 10.0 { 1 } else { 0 };
            match found.most {
                // Too many runs ended during a wait to give an upper end.
                None => format!("> {:.digits$} s", found.seconds),
                // If runs ended before the next owner, the quantile is only known as a range. The table shows it if the
                // upper end is more than 2 % above the lower one.
                Some(most) if most > found.seconds * 1.02 => format!("{:.digits$} to {most:.digits$} s", found.seconds),
                Some(_) => format!("{:.digits$} s", found.seconds),
            }
        };
        let times = counts.next_owner.count().to_string();
        let cost = [counts.clients_killed.to_string(), counts.resets.to_string()];
        let row = [judged.scenario.clone(), judged.engine(), times];
        row.into_iter().chain([0.5, 0.9, 0.99, 1.0].map(wait_cell)).chain(cost).collect()
    });
    let rows = rows.collect::<Vec<_>>();
    if rows.is_empty() { String::new() } else { format!("\n{}", columns(&heading, &rows)) }
}

/// Explains the lines of the table: the fault model, and the reason for each result. Ends with one line that counts the
/// verdicts. If any campaign has several seeds, the coverage marks come before that line.
pub fn summary(judged: &[CheckResult]) -> String {
    let mut text = String::new();
    let mut last_limits = String::new();
    for judged in judged {
        let limits = limits_text(&judged.limits);
        if limits != last_limits {
            let _ = writeln!(text, "limits: {limits}");
            last_limits = limits;
        }
        text += &reason_line(judged);
    }
    // A single seed reaches few coverage marks, and the summary of its run is more useful.
    if judged.iter().any(|judged| judged.counts.seeds > 1) {
        text += &covered(judged);
    }
    let _ = writeln!(text, "{}", verdict_line(judged));
    text
}

/// Returns a shorter [`summary`] for many campaigns. It gives reasons only for results that are not as expected, and
/// sums up the coverage marks, fault models and seeds of all campaigns.
pub fn digest(judged: &[CheckResult]) -> String {
    let mut text = String::new();
    let mut limits = BTreeMap::<String, u64>::new();
    for judged in judged {
        if judged.searched.is_none() {
            *limits.entry(limits_text(&judged.limits)).or_default() += 1;
        }
        if judged.standing != Expectation::Expected {
            text += &reason_line(judged);
        }
    }
    text += &covered(judged);
    for (limits, campaigns) in limits {
        let _ = writeln!(text, "limits of {campaigns} campaigns: {limits}");
    }
    // The campaign with the fewest seeds limits the confidence of all campaigns that hold.
    let holds = judged.iter().filter(|judged| judged.verdict == CampaignVerdict::Holds && judged.searched.is_none());
    let holds = holds.map(|judged| judged.counts.seeds);
    if let Some(fewest) = holds.clone().min() {
        let (campaigns, seeds) = (holds.clone().count(), holds.sum::<u64>());
        let confidence_words = confidence(fewest);
        let _ =
            writeln!(text, "no violation in {seeds} seeds of {campaigns} campaigns; the fewest are {confidence_words}");
    }
    let _ = writeln!(text, "{}", verdict_line(judged));
    text
}

/// Lists the coverage marks of the engine over all campaigns: first those that no seed reached, then the others with
/// the number of seeds that reached them, the rarest first.
pub fn covered(judged: &[CheckResult]) -> String {
    let marks = coverage_marks(judged);
    let (never, reached) = marks.iter().partition::<Vec<_>, _>(|(_, seeds)| *seeds == 0);
    let mut text = String::new();
    if !never.is_empty() {
        let names = never.iter().map(|(name, _)| *name).collect::<Vec<_>>();
        let _ = writeln!(text, "coverage marks that no seed took: {}", names.join(", "));
    }
    if !reached.is_empty() {
        let counts = reached.iter().map(|(name, seeds)| format!("{name} {seeds}")).collect::<Vec<_>>();
        let _ = writeln!(text, "coverage marks, and the seeds that took them: {}", counts.join(", "));
    }
    text
}

fn reason_line(judged: &CheckResult) -> String {
    format!("  {} ({}): {}\n", shown(&judged.scenario), judged.engine(), judged.why)
}

/// Returns one line that counts the expected, unexpected and undecided verdicts.
pub fn verdict_line(judged: &[CheckResult]) -> String {
    let count = |standing| judged.iter().filter(|judged| judged.standing == standing).count();
    let (expected, unexpected) = (count(Expectation::Expected), count(Expectation::Unexpected));
    let undecided = count(Expectation::Undecided);
    let mut parts = vec![format!("{expected} of {} verdicts as expected", judged.len())];
    if unexpected > 0 {
        parts.push(format!("{unexpected} UNEXPECTED"));
    }
    if undecided > 0 {
        parts.push(format!("{undecided} undecided"));
    }
    parts.join(", ")
}

/// Writes a large number in a few characters: `950`, `12.3k`, `4.56M`.
pub fn short(number: f64) -> String {
    for (unit, name) in [(1e9, "G"), (1e6, "M"), (1e3, "k")] {
        if number >= unit {
            let scaled = number / unit;
            let digits = if scaled >= 100.0 {
                0
            } else if scaled >= 10.0 {
                1
            } else {
                2
            };
            return format!("{scaled:.digits$}{name}");
        }
    }
    format!("{number:.0}")
}

/// Writes simulated seconds in the largest unit that fits.
pub fn duration(seconds: f64) -> String {
    text::number::in_largest_unit(seconds, ["y", "d", "h", "min"])
}

/// Says how often something happened, and in what share of all `seeds`, such as "12 in 40%". Returns "-" for never.
fn frequency_cell(times: u64, seeds_with_it: u64, seeds: u64) -> String {
    match (times, (seeds_with_it * 100).checked_div(seeds)) {
        (0, _) => "-".to_owned(),
        (_, Some(percent)) => format!("{} in {percent}%", short(times as f64)),
        // No seed was run to its end.
        (_, None) => short(times as f64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::found;
    use scenarios::Expected;

    #[test]
    fn a_table_is_flush_and_has_no_trailing_blanks() {
        let judged = found(&Expected::Holds).judge();
        let table = campaigns(&[judged]);
        let expected = "\
scenario    profile   verdict  expected  seeds  actions  simulated  takeovers   rejoins  faults fired
power-loss  hardened  holds    holds       300    1.23M      1.0 d  25 in 25%  5 in 50%             7  ok
";
        assert_eq!(table, expected);
    }

    #[test]
    fn a_wait_that_outlasted_its_run_is_told_as_longer() {
        let judged = found(&Expected::Holds).judge();
        let expected = "
owner lost  profile   times  next owner after 50%    90%      99%  longest  clients killed  resets
power-loss  hardened     25                 141 s  141 s  > 300 s  > 300 s               3       2
";
        assert_eq!(recoveries(&[judged]), expected);
    }

    #[test]
    fn large_numbers_are_short() {
        assert_eq!([950.0, 12_345.0, 4.56e6, 7e9].map(short).join(" "), "950 12.3k 4.56M 7.00G");
        assert_eq!([5.0, 90.0, 86_400.0, 3.2e8].map(duration).join(", "), "5 s, 1.5 min, 1.0 d, 10.1 y");
    }
}
