//! Groups the user's files of a red gate by their cluster, and has the remedy for each searched.

use super::report::wrong_ones;
use super::work::Work;
use crate::terminal::interrupt::may_go_on;
use harness::internal::campaigns::Subject;
use harness::internal::describe::layout::Paragraph;
use harness::internal::gate::checked::GateCheck;
use harness::internal::gate::plan::FIRST_SEEDS;
use harness::internal::gate::variation::Variation;
use harness::internal::input::selection::word;
use lease_core::printable::quoted;
use remedies::cluster::{File, Outcome, RedGate, clusters, remedy};
use reports::results::Expectation;
use reports::scope::ClusterRemedy;
use scenarios::origin::is_own;
use scenarios::{Experiment, RunId, RunKind, RunRequest, Runner, Settings, hard_cases};

/// Whether a verdict is about the runs of a user's file, in a gate that searches remedies.
pub(super) fn is_searched(work: &Work<'_>, check: &GateCheck<'_>) -> bool {
    let options = work.options;
    let is_plain = !options.fail_fast && !options.blind && options.property.is_none() && options.mutant.is_none();
    let is_simulated = check.scenario.check.is_none() && check.answer.is_none() && check.retested.is_none();
    is_plain && work.real.is_none() && work.baseline.is_none() && is_own(check.scenario) && is_simulated
}

/// Returns the remedies, that for the worst failure first.
pub(super) fn search(work: &Work<'_>, checked: &[GateCheck<'_>]) -> Vec<ClusterRemedy> {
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
    firsts.filter_map(|first| of_cluster(work, &members(first), checked.len())).collect()
}

/// `verdicts` is the number of all that the gate has.
fn of_cluster(work: &Work<'_>, cluster: &[&GateCheck<'_>], verdicts: usize) -> Option<ClusterRemedy> {
    let file = |check: &&GateCheck<'_>| {
        let (scenario, counts) = (work.files.iter().find(|it| it.file == check.scenario.file)?, &check.judged.counts);
        Some(File {
            scenario,
            profile: check.profile,
            outcome: outcome(check),
            actions: counts.actions / counts.seeds.max(1),
        })
    };
    let files = cluster.iter().map(file).collect::<Option<Vec<_>>>()?;
    let mut runner = Runner::new(work.options.jobs);
    (runner.may_begin, runner.may_go_on) = (&may_go_on, &may_go_on);
    let seeds = |experiment: &Experiment<'_>| {
        let first = work.options.first_seed;
        let actions = experiment.sample(RunKind::Plain, first..first + FIRST_SEEDS, runner, |case| {
            Some(RunRequest::of(&case).go_on(|_| may_go_on()).run().outcome.actions)
        });
        let subject = Subject { scenario: experiment.scenario(), profile: experiment.profile() };
        work.options.seeds(work.options.depth.seeds(subject, actions.iter().sum::<u64>() / FIRST_SEEDS))
    };
    let command = |passing: &[usize], settings: &Settings| {
        let mut words = Vec::new();
        for word in passing.iter().map(|index| word(files[*index].scenario)) {
            words.extend((!words.contains(&word)).then_some(word));
        }
        if passing.len() == verdicts {
            words = work.arguments.scenarios.iter().map(|it| quoted(it)).collect();
        }
        format!(
            "leaselab gate {} --set {}{}",
            words.join(" "),
            quoted(&settings.to_string()),
            work.arguments.choice_of_runs()
        )
    };
    let failed_run = |index: usize| cluster[index].violating_run(&may_go_on);
    let given = work.invocation.parsed_settings();
    remedy(&files, &RedGate { given, runner, seeds: &seeds, failed_run: &failed_run, command: &command })
}

fn outcome(check: &GateCheck<'_>) -> Outcome {
    let judged = &check.judged;
    let has_run = judged.standing == Expectation::Unexpected && judged.property.is_some() && !judged.has_own_failure();
    match (judged.seed.filter(|_| has_run && judged.guided.is_none()), &check.variation) {
        _ if !check.is_wrong() => Outcome::Passed(check.harm.longest_downtime_seconds().map(|it| it.round() as u64)),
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

pub(super) fn paragraphs(remedy: &ClusterRemedy) -> impl Iterator<Item = Paragraph> {
    let why = (!remedy.why.is_empty()).then(|| Paragraph::of_cause(&remedy.why));
    why.into_iter().chain((!remedy.what_to_do.is_empty()).then(|| Paragraph::of_advice(&remedy.what_to_do)))
}

/// Returns the remedies for a file of plain text.
pub(super) fn text<'a>(all: impl IntoIterator<Item = &'a ClusterRemedy>) -> String {
    let explanation = all.into_iter().flat_map(paragraphs).collect();
    harness::internal::describe::layout::Layout { explanation, ..Default::default() }.to_string()
}
