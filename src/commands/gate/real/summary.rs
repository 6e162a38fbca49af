//! The texts of a gate with a real build, for the terminal and for the report.

use super::{RealGate, Results};
use crate::commands::gate::review::finding::{Finding, Standing, listed};
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::plan::Depth;
use harness::internal::input::programs;
use lease_core::printable::shown;
use reports::results::Counts;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use text::number::counted;

/// How many lines of a transcript the terminal shows.
const LINES_SHOWN: usize = 8;
/// How many groups of findings, and how many names in a list, the terminal shows.
const LISTED: usize = 6;
/// Differences for review leave the gate green, and a green gate fits 24 lines.
const LISTED_FOR_REVIEW: usize = 3;

impl RealGate {
    pub(in crate::commands::gate) fn green(&self, results: &Results, seconds: u64) -> String {
        let name = programs::title(&self.build.external());
        let mut text = format!("GREEN after {seconds} s: {name} did nothing wrong that is new.\n");
        if !results.runs.is_empty() {
            let scenarios = results.runs.iter().map(|run| &run.scenario.name).collect::<BTreeSet<_>>().len();
            let known = results.runs.iter().filter(|run| !run.outcome.verdict.holds()).count();
            let (runs, scenarios) = (counted(results.runs.len() as u64, "run"), counted(scenarios as u64, "scenario"));
            let _ = writeln!(text, "The test has passed. This sanlock made {runs} of {scenarios} on simulated hosts.");
            if known > 0 {
                let _ = writeln!(text, "In {known} of the runs it showed a known bug.");
            }
        }
        if results.conversations > 0 {
            let reference = self.reference();
            let conversations = counted(results.conversations, "recorded test");
            let _ = writeln!(text, "It answered {conversations} as {reference} did.");
        }
        if results.drills > 0 {
            let drills = counted(results.drills, "test");
            let _ = writeln!(text, "It passed {drills} of its command line, its library, signals and failing calls.");
        }
        let known = results.findings.iter().filter(|finding| finding.standing == Standing::Known).collect::<Vec<_>>();
        if let Some(first) = known.first() {
            let (count, reference) = (known.len(), self.reference());
            let name = &first.name;
            let _ = writeln!(text, "In {count} of them it shows known bugs of {reference}. --only {name} shows one.");
        }
        if self.baseline.is_some() && listed(&results.findings).is_empty() {
            text += "No reply, write, kill or reset differs from the baseline's.\n";
        }
        text
    }

    /// Describes the worst red finding, and counts all findings by their headlines. With `--only`, describes each in
    /// full.
    pub(in crate::commands::gate) fn findings_text(&self, results: &Results, is_verbose: bool) -> String {
        if !self.only.is_empty() {
            return results.findings.iter().map(|finding| format!("\n{}", finding.text(None))).collect();
        }
        let (accepted, open) = listed(&results.findings)
            .into_iter()
            .partition::<Vec<_>, _>(|finding| finding.standing == Standing::Accepted);
        let mut text = String::new();
        if let Some(worst) = open.first().filter(|worst| worst.is_red() || is_verbose) {
            let _ = write!(text, "\n{}", worst.text(Some(LINES_SHOWN)));
        }
        let (red, for_review) = open.iter().partition::<Vec<&Finding>, _>(|finding| finding.is_red());
        text += &grouped("These findings fail the test", &red, LISTED);
        text += &grouped(
            "These differences do not fail the test, but review them",
            &for_review,
            if is_verbose { usize::MAX } else { LISTED_FOR_REVIEW },
        );
        if let Some(first) = for_review.first().filter(|_| red.is_empty() && !is_verbose) {
            let _ = writeln!(text, "Again: {}", first.command);
        }
        if open.iter().any(|finding| finding.standing >= Standing::Wrong) {
            text +=
                "If a difference is intended, add --accepted FILE --accept to this command,\nand commit that file.\n";
        }
        if self.baseline.is_none() && !red.is_empty() {
            let _ = writeln!(
                text,
                "leaselab knows only the bugs of {}. To judge one change,\npass the preceding build as --baseline.",
                self.reference()
            );
        }
        if !accepted.is_empty() {
            let _ = writeln!(text, "Accepted: {}.", counted(accepted.len() as u64, "difference"));
        }
        text
    }

    /// Says what this gate has not tested. Empty if it has tested all that it knows.
    pub(in crate::commands::gate) fn not_exercised(&self, results: &Results, checked: &[GateCheck<'_>]) -> String {
        let (mut gaps, mut total) = (Vec::new(), Counts::default());
        for check in checked {
            total.add(&check.judged.counts);
            let events = check.judged.counts.events.iter().filter(|event| event.seeds == 0);
            let words = events.map(|event| event.word.as_str()).collect::<BTreeSet<_>>();
            gaps.extend(words.into_iter().map(|word| format!("{word} in {}", shown(&check.scenario.name))));
        }
        let silent = total.enabled.keys().filter(|fault| total.fired.get(*fault).is_none_or(|times| *times == 0));
        gaps.splice(0..0, silent.map(|fault| format!("the fault {fault}")));
        let mut text = String::new();
        if !gaps.is_empty() {
            let more = gaps.len().saturating_sub(LISTED);
            let more = if more > 0 { format!(", and {more} more (see --json)") } else { String::new() };
            gaps.truncate(LISTED);
            let _ = writeln!(text, "Not tested. This happened in no run: {}{more}.", gaps.join(", "));
        }
        if self.options.depth == Depth::Quick {
            let has_run = |name: &String| results.runs.iter().any(|run| run.scenario.name == *name);
            let left_out = self.plan.scenarios.iter().filter(|scenario| !has_run(&scenario.name)).count() as u64;
            let left_out =
                if left_out > 0 { format!(", without {}", counted(left_out, "scenario")) } else { String::new() };
            let _ = writeln!(text, "This was the quick test{left_out}. Run it without --quick before you rely on it.");
        }
        text
    }
}

/// Counts findings by their headlines, the most frequent first. Empty without findings.
fn grouped(title: &str, findings: &[&Finding], most: usize) -> String {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for finding in findings {
        groups.entry(&finding.headline).or_default().push(&finding.name);
    }
    let mut groups = groups.into_iter().collect::<Vec<_>>();
    groups.sort_by_key(|(_, names)| std::cmp::Reverse(names.len()));
    let mut text = if groups.is_empty() { String::new() } else { format!("\n{title}:\n") };
    for (headline, names) in groups.iter().take(most) {
        let more = if names.len() > 1 { " and others" } else { "" };
        let _ = writeln!(text, "{:>5}  {headline}: {}{more}", names.len(), shown(names[0]));
    }
    if let others @ 1.. = groups.iter().skip(most).map(|(_, names)| names.len()).sum::<usize>() {
        let _ = writeln!(text, "{others:>5}  others");
    }
    text
}
