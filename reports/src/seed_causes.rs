//! The report about violations of `sanlock_3_8_5` in simulated scenarios: for each scenario, the violations that seeds
//! show and the behaviours that fix them.
//!
//! The report is Markdown. It contains no times and no memory usage, so the same analysis always gives the same text.
//!
//! The analysis runs the seeds of one scenario (its `story`), gives 3.8.5 the behaviours of `hardened` that fix the
//! first violation, and runs the seeds again.

use crate::causes::{fix_list, with_behaviours_words};
use crate::markdown::{block, code, heading, row, text as plain};
use scenarios::{SeedAnalysis, SeedCause};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Summarises the analysis of one scenario in a line: each violation with its seed and its fix, and how many seeds
/// still violate a property with all fixes.
pub fn line(analysis: &SeedAnalysis) -> String {
    let found = |cause: &SeedCause| format!("{} (seed {}): {}", cause.property, cause.seed, fix_list(&cause.closed_by));
    let found = analysis.causes.iter().map(found).collect::<Vec<_>>().join("; ");
    let found = if found.is_empty() { "nothing found".to_owned() } else { found };
    format!("{}: {found}; {}", analysis.story, remaining_violations(analysis))
}

/// Returns the whole report: a table of all violations, then a section for each scenario. `command` is the command line
/// that made it.
pub fn markdown(analyses: &[SeedAnalysis], command: &str) -> String {
    let mut text = String::from("# What 3.8.5 does in a storm\n\n");
    let _ = writeln!(text, "Generated, not written: by {}.\n", code(command));
    text += "\
The seeds of each scenario are run under the profile `sanlock_3_8_5`, with all faults. The first violation is shrunk.\n\
A behaviour of `hardened` closes it if it does not come about any more with that behaviour taken; of several, the one \
is\n\
taken that leaves the fewest of the next seeds violated in the same way. Then the seeds are run again, until none is\n\
violated, so that one finding does not hide the next. In the end each behaviour is left out alone: the last column \
says\n\
how many seeds are violated then, so that none stands here that closes nothing.\n\n";
    // One row for each violation. Only the first row of a scenario has its name.
    text += &heading(&["scenario ", "finding ", "seed", "closed by ", "without it alone "]);
    for analysis in analyses {
        let story = plain(&analysis.story);
        if analysis.causes.is_empty() {
            text += &row(&[&story, "none", "", "", ""]);
        }
        for (index, cause) in analysis.causes.iter().enumerate() {
            text += &row(&[
                if index == 0 { &story } else { "" },
                cause.property,
                &cause.seed.to_string(),
                &fix_list(&cause.closed_by),
                &seeds_by_property(&cause.without),
            ]);
        }
    }
    for analysis in analyses {
        write_section(&mut text, analysis);
    }
    text
}

/// Appends the section about one scenario: each violation with its fix and the summary of its shrunk run.
fn write_section(text: &mut String, analysis: &SeedAnalysis) {
    let _ = writeln!(text, "\n## {}\n", plain(&analysis.story));
    let seeds = analysis.seeds.end - analysis.seeds.start;
    let _ = writeln!(text, "As 3.8.5 is, of {seeds} seeds are violated: {}.", seeds_by_property(&analysis.before));
    for (index, cause) in analysis.causes.iter().enumerate() {
        let closed = fix_list(&cause.closed_by);
        let _ = writeln!(text, "\n### {}. {}, seed {}: {closed}\n", index + 1, cause.property, cause.seed);
        text.push_str(&block(&cause.trace.story));
    }
    let _ = writeln!(text, "\n{}.", remaining_violations(analysis));
}

/// Says how many seeds still have a violation when all fixes are applied, and how many with `hardened`.
fn remaining_violations(analysis: &SeedAnalysis) -> String {
    let taken = analysis.causes.iter().flat_map(|cause| cause.closed_by.iter().copied()).collect::<Vec<_>>();
    let cut = if analysis.finished { "" } else { ", and the search was cut short" };
    let (with, open, hardened) = (with_behaviours_words(&taken), analysis.open, analysis.hardened);
    format!("{with}: {open} of the seeds are violated; with `hardened`: {hardened}{cut}")
}

/// Lists each property with the number of seeds that violate it, or says "none".
fn seeds_by_property(counts: &BTreeMap<&'static str, u64>) -> String {
    if counts.is_empty() {
        return "none".to_owned();
    }
    counts.iter().map(|(property, seeds)| format!("{property} {seeds}")).collect::<Vec<_>>().join(", ")
}
