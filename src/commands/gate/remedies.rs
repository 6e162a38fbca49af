//! Groups the user's files of a red gate by their cluster, and has the remedy for each searched.

use super::report::wrong_ones;
use super::work::Work;
use crate::terminal::interrupt::{self, may_go_on};
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use harness::internal::describe::layout::Paragraph;
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::variation::Variation;
use harness::internal::input::selection::{neighbours, word};
use lease_core::printable::quoted;
use model::history::Property;
use remedies::cluster::{File, Outcome, RedGate, clusters, remedy};
use reports::results::Expectation;
use reports::scope::ClusterRemedy;
use scenarios::origin::{is_own, lacks_watchdog};
use scenarios::{Experiment, RunId, RunKind, Runner, Settings, Toll, hard_cases};

/// Whether a verdict is about the runs of a user's file, in a gate that searches remedies.
pub(super) fn is_searched(work: &Work<'_>, check: &GateCheck<'_>) -> bool {
    let options = work.options;
    let is_wanted = !options.fail_fast && !work.arguments.no_remedy;
    let is_plain = is_wanted && !options.blind && options.property.is_none() && options.mutant.is_none();
    let is_simulated = check.scenario.check.is_none() && check.answer.is_none() && check.retested.is_none();
    is_plain && work.real.is_none() && work.baseline.is_none() && is_own(check.scenario) && is_simulated
}

/// Returns the remedies, that for the worst failure first.
pub(super) fn search(work: &Work<'_>, checked: &[GateCheck<'_>], screen: &mut Screen) -> Vec<ClusterRemedy> {
    let mut files = Vec::<&GateCheck<'_>>::new();
    let passed = checked.iter().filter(|check| !check.is_wrong());
    for check in wrong_ones(checked).into_iter().chain(passed).filter(|check| is_searched(work, check)) {
        // A budget adds a verdict of its own.
        if files.iter().all(|other| (&other.scenario.file, other.profile) != (&check.scenario.file, check.profile)) {
            files.push(check);
        }
    }
    let numbers = clusters(&files.iter().map(|check| check.scenario).collect::<Vec<_>>());
    let firsts = (0..files.len()).filter(|index| !numbers[..*index].contains(&numbers[*index]));
    let members = |first: usize| {
        (first..files.len()).filter(|it| numbers[*it] == numbers[first]).map(|it| files[it]).collect::<Vec<_>>()
    };
    let progress = Progress::new("runs", None, screen.is_quiet);
    progress.set_step("searching for a remedy; --no-remedy skips that".to_owned());
    let count_run = || progress.add(1);
    let mut runner = Runner::new(work.options.jobs);
    (runner.may_begin, runner.may_go_on, runner.on_run) = (&may_go_on, &may_go_on, &count_run);
    let remedies = firsts.filter_map(|first| of_cluster(work, &members(first), checked.len(), runner)).collect();
    drop(progress);
    if interrupt::interrupted() && files.iter().any(|check| check.is_wrong()) {
        screen.warn("the search for a remedy was interrupted");
    }
    remedies
}

/// `verdicts` is the number of all that the gate has.
fn of_cluster(
    work: &Work<'_>,
    cluster: &[&GateCheck<'_>],
    verdicts: usize,
    runner: Runner<'_>,
) -> Option<ClusterRemedy> {
    let mut files = Vec::new();
    for check in cluster {
        let scenario = work.files.iter().find(|it| it.file == check.scenario.file)?;
        files.push(File { scenario, profile: check.profile, outcome: outcome(check) });
    }
    if !files.iter().any(|file| matches!(file.outcome, Outcome::Failed(_))) {
        return None;
    }
    let given = work.invocation.parsed_settings();
    let others = neighbours(&files.iter().map(|file| file.scenario).collect::<Vec<_>>());
    for scenario in &others {
        let profile = work.arguments.profile.or(scenario.profile).unwrap_or(files[0].profile);
        let Ok(experiment) = Experiment::with(scenario, profile, &given) else { continue };
        let judgement = experiment.judge(work.options.seeds_of(&experiment, runner), runner);
        let outcome = match &judgement.failure {
            Some(failure) if failure.run.kind != RunKind::Fixed => Outcome::Failed(failure.run),
            None if judgement.ruling().is_green() => Outcome::Passed(judgement.toll),
            _ => Outcome::Untested,
        };
        files.push(File { scenario, profile, outcome });
    }

    let command = |passing: &[usize], settings: &Settings| {
        let mut words = Vec::new();
        for word in passing.iter().map(|index| word(files[*index].scenario)) {
            if !words.contains(&word) {
                words.push(word);
            }
        }
        if passing.len() == verdicts && others.is_empty() {
            words = work.arguments.scenarios.iter().map(|it| quoted(it)).collect();
        }
        let (words, settings) = (words.join(" "), quoted(&settings.to_string()));
        format!("leaselab gate {words} --set {settings}{}", work.arguments.choice_of_runs())
    };
    let seeds = |experiment: &Experiment<'_>| work.options.seeds_of(experiment, runner);
    let failed_run = |index: usize| cluster.get(index)?.violating_run(&may_go_on);
    remedy(&files, &RedGate { given, runner, seeds: &seeds, failed_run: &failed_run, command: &command })
}

fn outcome(check: &GateCheck<'_>) -> Outcome {
    let judged = &check.judged;
    let has_run = judged.standing == Expectation::Unexpected && judged.property.is_some() && !judged.has_own_failure();
    match (judged.seed.filter(|_| has_run && judged.guided.is_none()), &check.variation) {
        // Each remedy has the watchdog.
        _ if !check.is_wrong() || judged.property.is_none() && lacks_watchdog(check.scenario) => {
            let expected = judged.property.as_deref().and_then(Property::from_id);
            let has_split_brain = expected.is_some_and(|it| it.rule().is_split_brain)
                || check.tested.accepted.as_ref().is_some_and(|it| it.split_brains > 0);
            Outcome::Passed(Toll { has_split_brain, ..check.harm.toll() }.and(check.further_toll))
        }
        (Some(seed), Variation::OutageDelay(_)) => Outcome::Failed(RunId::new(RunKind::Moved, seed)),
        (Some(seed), Variation::None) if hard_cases::is_hard(seed) => Outcome::Failed(RunId::new(RunKind::Hard, seed)),
        (Some(seed), Variation::None) => Outcome::Failed(RunId::new(RunKind::Plain, seed)),
        _ => Outcome::Untested,
    }
}

/// Whether a remedy is about the file of a verdict.
pub(super) fn is_about(remedy: &ClusterRemedy, check: &GateCheck<'_>) -> bool {
    check.retested.is_none() && remedy.scenarios.contains(&check.scenario.name)
}

/// Whether the table of a remedy has the file of a verdict.
pub(super) fn has_row(all: &[ClusterRemedy], check: &GateCheck<'_>) -> bool {
    all.iter().any(|remedy| is_about(remedy, check) && !remedy.failures.is_empty())
}

/// `steps` is the line that says where the steps are. `None`: they follow.
pub(super) fn paragraphs(remedy: &ClusterRemedy, steps: Option<&str>) -> Vec<Paragraph> {
    let mut all = Vec::new();
    if !remedy.why.is_empty() {
        all.push(Paragraph::of_cause(&remedy.why));
    }
    if remedy.failures.is_empty() {
        if !remedy.what_to_do.is_empty() {
            all.push(Paragraph::of_advice(&remedy.what_to_do));
        }
        return all;
    }
    let mut lines = remedy.remarks.clone();
    if let (Some(_), Some(where_to_look)) = (&remedy.rollout, steps) {
        lines.push(where_to_look.to_owned());
    }
    lines.extend_from_slice(&remedy.next);
    all.extend([
        Paragraph::of_advice(&remedy.orders.join("\n")),
        Paragraph::Table(reports::price::table(&remedy.failures)),
        Paragraph::Plain(lines.join("\n")),
    ]);
    if let (Some(rollout), None) = (&remedy.rollout, steps) {
        all.push(Paragraph::Verbatim(rollout.text()));
    }
    all
}

/// Returns the remedies for a file of plain text.
pub(super) fn text<'a>(all: impl IntoIterator<Item = &'a ClusterRemedy>) -> String {
    let explanation = all.into_iter().flat_map(|remedy| paragraphs(remedy, None)).collect();
    harness::internal::describe::layout::Layout { explanation, ..Default::default() }.to_string()
}
