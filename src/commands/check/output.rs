//! Describes the result of a search for `leaselab check`: the verdict, the numbers behind it, and the path to a
//! violation.
//!
//! The simulator tries to follow that path, which gives a trace.

use super::search::{Answer, Counterexample, PathForm};
use super::stuck::StuckStates;
use model::checker::search::Order;
use model::history::Property;
use reports::account::Account;
use reports::outcome;
use reports::searched::Searched;
use reports::table::short;
use std::fmt::Write as _;
use text::number::counted;

/// How many first and last steps are shown of a path that is described in words.
const FIRST_STEPS: usize = 8;
const LAST_STEPS: usize = 30;

/// Returns the text that `check` always prints about a search: the answer and its cause. If nothing was found, it also
/// says what that proves. `only` is the property that was searched for, if all others were ignored.
pub(crate) fn brief_text(answer: &Answer, only: Option<Property>) -> String {
    let judged = &answer.judged;
    let account = answer.trace().and_then(|trace| Account::of_run(trace, &|| true).ok());
    let mut text = account
        .map_or_else(|| format!("{}.\n", outcome::headline_about(judged, only)), |account| account.text() + "\n");
    text += &outcome::never_happened(judged).map_or(String::new(), |sentence| sentence + "\n");
    text += &outcome::line(judged);
    text.extend(answer.found.as_ref().map(|_| answer.proof.checker_line()));
    match &answer.found {
        Some(Counterexample { steps, shortest, form: PathForm::Trace(_) }) => {
            let _ = writeln!(
                text,
                "The {}path has {steps} steps; --verbose shows more of it.",
                if *shortest { "shortest " } else { "" }
            );
        }
        // The simulator cannot follow the path, so there is no account, and the steps take its place.
        Some(found) => {
            let _ = writeln!(text, "{}", judged.why);
            write_path(&mut text, found);
        }
        None => text += &answer.proof.lines(),
    }
    text + &answer.stuck.as_ref().map_or(String::new(), stuck_text)
}

/// Returns how many states are stuck. For each reason, says whether it is expected, and shows the nearest such state.
fn stuck_text(stuck: &StuckStates) -> String {
    let mut text = format!("{}\n", stuck.line());
    for group in stuck.groups() {
        let judgement = match group.reason {
            Some(reason) => format!("Expected in {}: {}", counted(group.states, "stuck state"), reason.words()),
            None => format!(
                "Not expected in {}: leaselab knows no reason. This may be a defect of the engine or of the world.",
                counted(group.states, "stuck state")
            ),
        };
        let _ =
            writeln!(text, "\n{judgement}\nThe way to the nearest has {}:", counted(group.steps.len() as u64, "step"));
        write_steps(&mut text, &group.steps, &group.end);
    }
    text
}

/// Returns the text that `--verbose` adds about a search: its verdict, its statistics, and the path to its violation.
pub(crate) fn verbose_text(answer: &Answer) -> String {
    let judged = &answer.judged;
    let mut text = String::new();
    let property = judged.property.as_ref().map(|property| format!(" {property}")).unwrap_or_default();
    let _ = writeln!(text, "{} ({}): {}{property}", judged.scenario, judged.profile, judged.verdict);
    let _ = writeln!(text, "  {}", judged.why);
    let _ = write!(text, "  {}", answer.proof.checker_line());
    if let Some(searched) = &judged.searched {
        for line in statistics_lines(searched, judged.seconds, answer.order) {
            let _ = writeln!(text, "  {line}");
        }
    }
    if let Some(stuck) = &answer.stuck {
        let _ = writeln!(text, "  {}", stuck.line());
    }
    if let Some(found) = &answer.found {
        write_path(&mut text, found);
    }
    text.push('\n');
    text
}

/// Returns the lines that describe a state space and count what the search has seen: states, owners, and which of the
/// space's named situations (such as a takeover) were reached.
fn statistics_lines(searched: &Searched, seconds: f64, order: Option<Order>) -> Vec<String> {
    let Searched { unique_states, generated_states, threads, owning, collision_odds, .. } = searched;
    let mut lines = searched.world.clone();
    let order = match order {
        Some(Order::DepthFirst) => "depth-first",
        Some(Order::BreadthFirst) => "breadth-first",
        None => "nearest first",
    };
    let threads = if *threads == 1 { "1 thread".to_owned() } else { format!("{threads} threads") };
    lines.push(format!(
        "states: {unique_states} unique, {generated_states} generated; {order}, {threads}, {seconds:.1} s, {} unique/s, \
         {:.1} bytes a state",
        short(*unique_states as f64 / seconds.max(1e-3)),
        searched.bytes_per_state,
    ));
    let by_host =
        owning.hosts.iter().map(|(host, states)| format!("{host} in {states}")).collect::<Vec<_>>().join(", ");
    lines.push(format!("owners: nobody in {} states, {by_host}, several in {}", owning.nobody, owning.several));
    let situations = |is_reached: bool| {
        let names = searched.reached.iter().filter(|(_, reached)| **reached == is_reached).map(|(name, _)| *name);
        names.collect::<Vec<_>>().join(", ")
    };
    let unreached = situations(false);
    let never = if unreached.is_empty() { String::new() } else { format!("; never: {unreached}") };
    lines.push(format!("reached: {}{never}", situations(true)));
    lines.push(format!(
        "states are told apart by 64 bits: the odds that one was taken for another are at most {collision_odds:.1e}"
    ));
    lines
}

/// Appends the path to a violation: the summary of its trace, or its single steps if the simulator cannot follow it.
fn write_path(text: &mut String, found: &Counterexample) {
    let kind = if found.shortest { "a shortest path" } else { "a path" };
    match &found.form {
        PathForm::Trace(trace) => {
            let _ = writeln!(text, "  {kind}, {} steps, as the simulator repeats it:", found.steps);
            for line in &trace.story {
                let _ = writeln!(text, "  {line}");
            }
        }
        PathForm::Words { steps, end, why } => {
            let _ = writeln!(text, "  {kind}, {} steps; the simulator does not follow the path: {why}", found.steps);
            write_steps(text, steps, end);
        }
    }
}

/// Appends the numbered steps of a path, and the state at its `end`. Of a long path, shows only the first and the last
/// steps.
fn write_steps(text: &mut String, steps: &[String], end: &str) {
    let left_out = steps.len().saturating_sub(FIRST_STEPS + LAST_STEPS);
    for (index, step) in steps.iter().enumerate() {
        if left_out > 0 && index == FIRST_STEPS {
            let _ = writeln!(text, "        ({left_out} steps)");
        }
        if left_out == 0 || index < FIRST_STEPS || index >= FIRST_STEPS + left_out {
            let _ = writeln!(text, "  {:>4}. {}", index + 1, step.lines().collect::<Vec<_>>().join(" "));
        }
    }
    let _ = writeln!(text, "  then:");
    for line in end.lines() {
        let _ = writeln!(text, "    {line}");
    }
}
