//! The text of a green gate of the engine.

use super::files::has_row;
use harness::internal::describe::stale;
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::findings::Findings;
use harness::internal::gate::options::GateOptions;
use harness::internal::gate::plan::Depth;
use lease_core::printable::shown;
use model::history::Property;
use reports::outcome;
use reports::proof::Checker;
use scenarios::conversations::{Conversation, conversations, conversations_of_sanlock_5};
use std::fmt::Write as _;
use text::number::{counted, grouped};

/// Returns the text for a gate in which everything is as expected, before and after the table of the user's files.
pub(super) fn text(findings: &Findings<'_>, options: GateOptions, seconds: u64, is_verbose: bool) -> [String; 2] {
    let checked = &findings.checked;
    let verdicts = match checked.len() {
        0 => "no violation was found".to_owned(),
        1 => "the verdict is as expected".to_owned(),
        all => format!("all {all} verdicts are as expected"),
    };
    let mut text = format!("GREEN after {seconds} s: {verdicts}.\n");
    let found =
        if options.property.is_none() && has_no_split_brain(checked) { "no split brain" } else { "nothing unexpected" };
    let needs_summary = is_verbose || checked.is_empty() || !checked.iter().all(has_row);
    if needs_summary {
        let _ = writeln!(text, "The test has passed: leaselab saw {found}{}.", work_done(checked));
    }
    if checked.iter().flat_map(|check| &check.answer).any(|search| search.proof.ballot.is_some()) {
        text += "The abstract search of the ballot found no violation for two hosts.\n";
    }
    text += &accepted_violations(checked);
    if let Some(one) = checked
        .first()
        .filter(|first| checked.len() == 1 || checked.iter().all(|it| has_row(it) && it.profile == first.profile))
    {
        text += &if one.answer.is_some() {
            outcome::checked_cluster_line(one.scenario, one.profile)
        } else {
            outcome::engine_line(one.profile, None)
        };
    }
    let mut rest = stale::replaced(checked);
    rest += &match findings.runs_of_budget {
        None => String::new(),
        Some(0) => {
            "The budget added no runs. It does not apply to traces, to worlds, or to a scenario that is meant to \
             fail.\n"
                .to_owned()
        }
        Some(runs) => {
            format!("The budget was spent on {}, which found nothing unexpected.\n", counted(runs, "further run"))
        }
    };
    if is_verbose {
        rest += &further_work(findings);
    }
    [text, rest + &limits(findings, options.depth, is_verbose)]
}

/// Counts the runs and searches, as the end of a sentence. Begins with a blank.
fn work_done(checked: &[GateCheck<'_>]) -> String {
    let mut parts = Vec::new();
    let runs: u64 = checked.iter().map(|check| check.judged.counts.seeds).sum();
    if runs > 0 {
        parts.push(counted(runs, "simulated run"));
    }
    for checker in [Checker::Stateright, Checker::Leaselab] {
        let searches = checked.iter().filter_map(|check| check.answer.as_ref());
        let count = searches.filter(|search| search.proof.checker == checker).count() as u64;
        if count > 0 {
            parts.push(format!("{} searched by {}", counted(count, "small cluster"), checker.words()));
        }
    }
    if parts.is_empty() { String::new() } else { format!(" in {}", parts.join(" and ")) }
}

/// Whether each check has looked for a split brain, and none has a violation. A trace tests only its own rule, and a
/// search only those of its world.
fn has_no_split_brain(checked: &[GateCheck<'_>]) -> bool {
    let may_have_one = |check: &GateCheck<'_>| {
        check.judged.property.is_some()
            || !check.warnings.is_empty()
            || check.retested.is_some()
            || check.answer.is_some()
            || check.harm.has_shared_writers()
    };
    !checked.is_empty() && !checked.iter().any(may_have_one)
}

/// Returns a line that names the worst of the violations that their scenarios expect. Empty: there are none.
fn accepted_violations(checked: &[GateCheck<'_>]) -> String {
    let known: Vec<_> = checked.iter().map(|check| &check.judged).filter(|judged| judged.property.is_some()).collect();
    let listed = known.iter().flat_map(|judged| {
        let is_seen = |id: &&&str| {
            judged.violations.iter().any(|it| it.property == **id) || judged.property.as_deref() == Some(id)
        };
        judged
            .expected_properties
            .iter()
            .filter(is_seen)
            .filter_map(move |id| Some((judged, Property::from_id(id)?.rule())))
    });
    let Some((worst, rule)) = listed.min_by_key(|(_, rule)| rule.rank) else { return String::new() };
    let seen = match known.len() {
        1 => "[expect] accepts a failure".to_owned(),
        count => format!("[expect] accepts {count} failures. The worst is"),
    };
    format!("{seen} in {} ({}): {}.\n", shown(&worst.scenario), worst.engine(), rule.can)
}

/// Counts the runs that have no verdict: the guided ones, those of variants and of `--budget`, and the sequences.
fn further_work(findings: &Findings<'_>) -> String {
    let mut text = String::new();
    if findings.further_runs > 0 {
        let _ = writeln!(text, "A further search found no violation in {}.", counted(findings.further_runs, "run"));
    }
    if let [_, with_steps @ ..] = &findings.sequences[..] {
        let by_steps =
            (1..).zip(with_steps).map(|(steps, runs)| format!("{} of {}", grouped(*runs), counted(steps, "step")));
        let _ = writeln!(text, "No short sequence violated an invariant: {}.", by_steps.collect::<Vec<_>>().join(", "));
    }
    text
}

/// Says what a green gate does not show.
fn limits(findings: &Findings<'_>, depth: Depth, is_verbose: bool) -> String {
    let mut text = String::new();
    let limited = findings.checked.iter().filter(|check| check.scenario.limits_harm()).map(|check| &check.judged);
    if let Some(rarity) =
        limited.min_by_key(|judged| judged.counts.seeds).and_then(outcome::rarity).filter(|_| is_verbose)
    {
        let _ = writeln!(text, "{rarity}");
    }
    match &outcome::never_happened_in_each(findings.checked.iter().map(|check| &check.judged))[..] {
        [] => {}
        [line] => text += &format!("{line}\n"),
        all => {
            let count = all.len();
            let _ = writeln!(text, "In {count} small clusters, a planned fault never happened; --verbose names them.");
        }
    }
    if !findings.bounded_searches.is_empty() {
        let _ = writeln!(
            text,
            "In {}, model checking was not exhaustive, but covered at least {} states.",
            counted(findings.bounded_searches.len() as u64, "larger cluster"),
            grouped(depth.probed_states())
        );
    }
    if depth == Depth::Quick {
        text += "Run it without --quick before you rely on it.\n";
    }
    text
}

/// Says how far the engine agrees with the recorded conversations, after all have been played to it.
pub(super) fn agreement() -> String {
    let all = conversations();
    let (all, partly) = (all.len(), all.into_iter().filter(Conversation::has_known_difference).count());
    format!(
        "The simulated sanlock was also compared with recordings of the real one.\n\
         Of {all} recordings of sanlock 3.8.5, {} agree in full and {partly} in part.\n\
         All {} recordings of sanlock 5.1.1 agree.\n",
        all - partly,
        conversations_of_sanlock_5().len()
    )
}
