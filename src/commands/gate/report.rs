//! The output of a gate: about one screen of text for a person, and a file with all details.

use super::checked::{GateCheck, own_harm};
use super::plan::Depth;
use super::stale;
use crate::answers::witness_command;
use crate::campaigns::Subject;
use crate::commands::check;
use crate::selection::is_own;
use crate::selection::{command_line, is_generated};
use lease_core::printable::shown;
use reports::proof::Checker;
use reports::results::CheckResult;
use reports::{outcome, table};
use scenarios::conversations::{Conversation, Different, conversations, conversations_of_sanlock_5};
use scenarios::seed_of_generated;
use std::fmt::Write as _;
use std::path::Path;
use text::number::{counted, grouped};

/// How many kinds of wrong verdicts are listed.
const KINDS_MAX: usize = 6;

/// Returns the text for a gate in which everything is as expected. `extra_runs` is the number of runs that have no
/// verdict: the guided ones, those of variants, and those of `--budget`. `sequences` has the number of the sequences
/// with each number of steps.
pub(super) fn green(
    checked: &[GateCheck<'_>],
    bounded_searches: u64,
    depth: Depth,
    (extra_runs, sequences): (u64, &[u64]),
    seconds: u64,
) -> String {
    let runs = counted(checked.iter().map(|checked| checked.judged.counts.seeds).sum(), "run");
    let verdicts = match checked.len() {
        0 => "no violation was found".to_owned(),
        1 => "the verdict is as expected".to_owned(),
        all => format!("all {all} verdicts are as expected"),
    };
    let mut text = format!("GREEN after {seconds} s: {verdicts}.\n");
    text += &allowed_harm(checked);
    let _ = writeln!(text, "That took {runs}{}.", searches_text(checked));
    let limited = checked.iter().filter(|check| check.scenario.limits_harm()).map(|check| &check.judged);
    if let Some(rarity) = limited.min_by_key(|judged| judged.counts.seeds).and_then(outcome::rarity) {
        let _ = writeln!(text, "{rarity}");
    }
    text += &accepted_violations(checked).unwrap_or_default();
    match &outcome::never_happened_in_each(checked.iter().map(|checked| &checked.judged))[..] {
        [] => {}
        [line] => text += &format!("{line}\n"),
        all => {
            text += &format!("Not tested: in {} searches, a fault never happened; --verbose names them.\n", all.len())
        }
    }
    text += &stale::replaced(checked);
    if extra_runs > 0 {
        let _ = writeln!(text, "A further search found no violation in {}.", counted(extra_runs, "run"));
    }
    if let [_, with_steps @ ..] = sequences {
        let by_steps =
            (1..).zip(with_steps).map(|(steps, runs)| format!("{} of {}", grouped(*runs), counted(steps, "step")));
        let _ = writeln!(text, "No short sequence broke a rule: {}.", by_steps.collect::<Vec<_>>().join(", "));
    }
    if bounded_searches > 0 {
        let searches =
            if bounded_searches == 1 { "1 search".to_owned() } else { format!("{bounded_searches} searches") };
        let states = grouped(depth.probed_states());
        let _ = writeln!(text, "In {searches} of larger worlds, the gate has stopped after {states} states or more.");
    }
    if depth == Depth::Quick {
        text += "This was the quick gate. Run it without --quick before you merge.\n";
    }
    text
}

/// Says which checker has decided how many worlds, as the end of a sentence. Empty if the gate has searched none.
fn searches_text(checked: &[GateCheck<'_>]) -> String {
    let mut parts = Vec::new();
    for checker in [Checker::Stateright, Checker::Leaselab] {
        let answers = checked.iter().filter_map(|check| check.answer.as_ref());
        let worlds = answers.filter(|answer| answer.proof.checker == checker).count() as u64;
        if worlds > 0 {
            parts.push(format!("{} by {}", counted(worlds, "world"), checker.words()));
        }
    }
    if parts.is_empty() { String::new() } else { format!(", and model checking of {}", parts.join(" and of ")) }
}

/// Names the harm in the user's scenarios that broke no rule. Empty: there is none.
pub(super) fn allowed_harm(checked: &[GateCheck<'_>]) -> String {
    match reports::harm::lines(&own_harm(checked), checked.iter().map(|check| &check.judged)).join("\n") {
        harm if harm.is_empty() => harm,
        harm => {
            harm + "\nThese are sums over all runs, and waiting for storage counts as down. The scenarios allow \
                 this harm. To fail on it, set never or max_downtime under [expect].\n"
                + kills_only_where_allowed(checked)
        }
    }
}

/// Says where the kills were, if each scenario allows them only on some hosts. Otherwise empty.
fn kills_only_where_allowed(checked: &[GateCheck<'_>]) -> &'static str {
    let mut limits = checked.iter().filter(|check| check.harm.has_runs()).map(|check| check.scenario.forbidden());
    match limits.all(|limits| limits.kill && !limits.kills_allowed_on.is_empty()) {
        true => "Kills happened only on the hosts of kills_allowed_on, which the file does not expect to survive.\n",
        false => "",
    }
}

/// Says how many traces have passed. Empty: none has.
pub(super) fn passed_traces(checked: &[GateCheck<'_>]) -> String {
    match checked.iter().filter(|check| check.retested.is_some() && !check.is_wrong()).count() as u64 {
        0 => String::new(),
        count => format!("{} passed the regression test.\n", counted(count, "trace")),
    }
}

/// Says how far the engine agrees with the recorded conversations, after all have been played to it.
pub(super) fn agreement() -> String {
    let all = conversations();
    let (all, partly) = (all.len(), all.into_iter().filter(Conversation::has_known_difference).count());
    format!(
        "Of {all} conversations with sanlock 3.8.5, {} agree in full and {partly} in part.\n\
         All {} conversations with sanlock 5.1.1 agree.\n",
        all - partly,
        conversations_of_sanlock_5().len()
    )
}

/// Says that a green gate has seen violations which their scenarios expect, and names the worst. `None` if there is no
/// such violation.
fn accepted_violations(checked: &[GateCheck<'_>]) -> Option<String> {
    let is_known = |check: &&GateCheck<'_>| check.judged.property.is_some();
    let known = checked.iter().filter(is_known).map(|check| &check.judged);
    let worst = known.clone().min_by_key(|judged| outcome::worst_first(judged))?;
    Some(format!(
        "In {}, a rule is broken as [expect] says. The worst is in {} ({}): {}.\n",
        counted(known.count() as u64, "verdict"),
        shown(&worst.scenario),
        worst.engine(),
        outcome::headline(worst)
    ))
}

/// Returns the wrong verdicts, the worst first. A stale one accuses the engine of nothing, and comes last.
fn wrong_ones<'a, 'b>(checked: &'a [GateCheck<'b>]) -> Vec<&'a GateCheck<'b>> {
    let mut wrong = checked.iter().filter(|checked| checked.is_wrong()).collect::<Vec<_>>();
    wrong.sort_by_key(|checked| (checked.is_stale(), outcome::worst_first(&checked.judged)));
    wrong
}

/// Returns the headline of a red gate without its last full stop: the harm of the worst verdict, and how many verdicts
/// are wrong. `of_findings` is the headline for the red findings, if there are any.
pub(super) fn red_headline(checked: &[GateCheck<'_>], different: &[Different], of_findings: Option<String>) -> String {
    let wrong = wrong_ones(checked);
    let count = outcome::headline_of_red_gate(wrong.len(), checked.len());
    match (of_findings, stale::headline(&wrong).filter(|_| different.is_empty()), wrong.first()) {
        (Some(headline), _, None) => headline,
        (Some(headline), Some(stale), _) => format!("{headline}; {stale}"),
        (None, Some(stale), _) => stale,
        (None, None, None) => count,
        (_, None, Some(worst)) if worst.is_stale() => format!("{}. {count}", outcome::headline_of_red_gate(0, 0)),
        (_, None, Some(worst)) => format!("{}. {count}", worst.headline()),
    }
}

/// Returns the text below the headline of a red gate: the account of the worst verdict, and how many verdicts there
/// are of each kind.
pub(super) fn red(checked: &[GateCheck<'_>], different: &[Different]) -> String {
    let (wrong, mut text) = (wrong_ones(checked), String::new());
    if let Some(worst) = wrong.first() {
        let to_expect = if worst.is_stale() {
            String::new()
        } else {
            witness_command(worst.scenario, &worst.judged, &worst.invocation)
        };
        let _ = writeln!(text, "\n{}{to_expect}{}{}", worst.failure(), stale::pinned(worst), stale::renewal(&wrong));
    }
    // The advice is about seeds of the engine.
    if wrong.iter().all(|checked| checked.judged.sanlock.is_none() && checked.retested.is_none()) {
        text += &advice_to_keep(&wrong).or_else(|| advice_to_pin(&wrong)).unwrap_or_default();
    }
    text += &kinds(&wrong);
    if let Some(first) = different.first() {
        let _ = writeln!(text, "{:>5}  answers or timelines differ, the first: {first}", different.len());
    }
    text + &allowed_harm(checked)
}

/// Counts the `wrong` verdicts by their headlines. Empty for a single one, which is described already.
fn kinds(wrong: &[&GateCheck<'_>]) -> String {
    if wrong.len() < 2 {
        return String::new();
    }
    let mut kinds = Vec::<(String, &str, u64)>::new();
    for check in wrong {
        let kind = match &check.judged.property {
            _ if check.is_stale() => format!("A {}", check.stale_noun()),
            Some(code) if !outcome::lacks_expected_violation(&check.judged) => {
                format!("{} ({code})", check.title())
            }
            _ => check.title(),
        };
        match kinds.iter_mut().find(|(known, ..)| *known == kind) {
            Some((.., count)) => *count += 1,
            None => kinds.push((kind, &check.judged.scenario, 1)),
        }
    }
    let mut text = "The wrong verdicts, by kind:\n".to_owned();
    for (kind, scenario, count) in kinds.iter().take(KINDS_MAX) {
        let such_as = if *count > 1 { "first " } else { "" };
        let _ = writeln!(text, "{count:>5}  {kind}, {such_as}in the scenario {}", shown(*scenario));
    }
    if let others @ 1.. = kinds.iter().skip(KINDS_MAX).map(|(.., count)| count).sum::<u64>() {
        let _ = writeln!(text, "{others:>5}  others");
    }
    text
}

/// Says where the details are. `file` is the detailed report, if it was written.
pub(super) fn details(file: Option<&Path>) -> String {
    let details = file.map_or_else(|| format!("{} --report pages", command_line()), |file| file.display().to_string());
    format!("Details: {details}\n")
}

/// Says how to get a small scenario file from a generated scenario with a violation. `None`: there is none.
fn advice_to_keep(wrong: &[&GateCheck<'_>]) -> Option<String> {
    let check = wrong.iter().find(|check| is_generated(check.scenario) && check.judged.guided.is_none())?;
    let (name, seed) = (&check.scenario.name, seed_of_generated(&check.scenario.name)?);
    let mutant = check.mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
    let options = crate::selection::generated_options(check.scenario);
    Some(format!("To shrink {name} to a scenario to keep: leaselab simulate {options} --seed {seed}{mutant}\n\n"))
}

/// Proposes to pin the seed of the worst violation, if the quick gate would find none of the wrong verdicts. `wrong`
/// has the worst first. Otherwise returns `None`.
fn advice_to_pin(wrong: &[&GateCheck<'_>]) -> Option<String> {
    // Returns the violating seed of a verdict if the quick gate does not run it.
    let seed_beyond_quick = |check: &GateCheck<'_>| {
        let (subject, counts) = (Subject { scenario: check.scenario, profile: check.profile }, &check.judged.counts);
        let quick_seeds = Depth::Quick.seeds(subject, counts.actions / counts.seeds.max(1));
        // A variant has no file in which a seed could be pinned.
        let has_file = check.scenario.file != check.scenario.name || is_own(check.scenario);
        let is_missed = |seed: &u64| *seed >= quick_seeds && !check.scenario.pinned.contains(seed);
        check
            .judged
            .seed
            .filter(|seed| has_file && !subject.expects_violation() && check.judged.guided.is_none() && is_missed(seed))
    };
    // If the quick gate would find even one wrong verdict, there is no advice.
    let seeds = wrong.iter().map(|check| seed_beyond_quick(check)).collect::<Option<Vec<_>>>()?;
    let (seed, file) = (seeds.first()?, shown(&wrong[0].scenario.file));
    Some(format!("To let the quick gate find this, too, add {seed} to `pinned` under [expect] in {file}.\n\n"))
}

/// Returns the summary of a run, or of the path that a search has found. If there is neither, returns the reason for
/// the verdict.
fn summary(checked: &GateCheck<'_>) -> Vec<String> {
    match &checked.answer {
        // The first line would repeat the verdict.
        Some(answer) => check::verbose_text(answer).lines().skip(1).map(|line| line.trim_end().to_owned()).collect(),
        None => {
            checked.violating_run().map_or_else(|| vec![checked.judged.why.clone()], |run| run.head().story.clone())
        }
    }
}

/// Returns the totals of all checks with the reason for each unexpected result, and then the summary and the
/// reproducing command for each wrong verdict. `judged` has copies of the verdicts of `checked`.
pub(super) fn reasons(checked: &[GateCheck<'_>], judged: &[CheckResult]) -> String {
    let mut text = outcome::never_happened_in_each(judged).into_iter().map(|line| line + "\n").collect::<String>();
    text += &table::digest(judged);
    for checked in checked.iter().filter(|checked| checked.is_wrong()) {
        let _ = write!(text, "\n{}", outcome::line(&checked.judged));
        for line in summary(checked) {
            let _ = writeln!(text, "  {line}");
        }
        let _ = writeln!(text, "Again: {}", checked.again());
    }
    text
}

/// Returns the detailed report for the file: the differing answers, the tables of campaigns and searches, the table of
/// what was `excused`, and the [`reasons`]. The table of campaigns begins with the `self_tests`.
pub(super) fn in_full(
    self_tests: &[CheckResult],
    checked: &[GateCheck<'_>],
    different: &[Different],
    excused: &str,
) -> String {
    let judged = checked.iter().map(|checked| checked.judged.clone()).collect::<Vec<_>>();
    let answers = different.iter().map(|different| format!("{different}\n")).collect::<String>();
    format!(
        "{answers}{}\n{}\n{excused}{}",
        table::campaigns(&[self_tests, &judged].concat()),
        table::worlds(&judged),
        reasons(checked, &judged)
    )
}
