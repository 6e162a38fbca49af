//! Tests the changes of settings: each on the failed run, and one that cures it in the gate's runs and against a
//! control.

use crate::changes::{self, Change, Ladder};
use crate::measures::Measure;
use crate::{Count, Proof, Remedies, Remedy};
use model::harm::Killer;
use model::history::{Property, Symptom, Violation};
use reports::account::{Account, rule};
use scenarios::cause::{Allowance, Changed, Effort, FlawSearch, Leaving, SURE, Series, is_about_availability, seeds};
use scenarios::{Case, Experiment, Judgement, RunId, RunReport, RunRequest, Runner, Settings, Trace, Verdict};

/// The seeds whose gate runs confirm a change. With the moved faults and the hard cases, that is up to 36 runs.
const SEEDS: u64 = 8;
/// If runs have more actions than this, a change gets only the plain seeds.
const ACTIONS_MAX: u64 = 8_000;
/// So many changes that the gate's runs refute may still prove to be the cause.
const PARTIAL_MAX: usize = 3;

/// How the gate's runs went with a change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Confirmed {
    /// `None`: `--set` cannot make the change.
    pub(crate) settings: Option<Settings>,
    pub(crate) runs: u64,
    /// What went wrong, as a clause.
    pub(crate) failure: Option<String>,
}

/// A change with which the failed run passes.
struct Cure {
    change: Change,
    judgement: Judgement,
}

/// Finds a change with which the gate's runs pass, or else one that removes most of these violations. Fails with the
/// settings that it has tried.
pub(crate) fn find(
    (head, account, violation): (&Trace, &Account, &Violation),
    search: &mut FlawSearch<'_>,
    effort: Effort<'_>,
) -> Result<Remedies, Vec<String>> {
    let ladders = changes::of_settings(head, account, violation.property);
    ladders.first().ok_or(Vec::new())?;
    let original = effort.allowance().report(&Changed::by_fixing(&[], head).case(head)).ok_or(Vec::new())?;
    let allowance = effort.allowance();
    let mut trials = Trials {
        head,
        violation,
        original,
        allowance,
        failed: Vec::new(),
        partial: Vec::new(),
        tried: Vec::new(),
        kills: None,
    };
    let mut controls = Controls::new(&trials, effort);
    if let Some(cure) = ladders.iter().find_map(|ladder| trials.climb(ladder)) {
        if let Some(proof) = controls.proof(&cure.change.changed, search) {
            return Ok(cure.into_remedies(proof, true));
        }
        // The violation is too rare to prove its cause. The change still helps if the same runs fail without it.
        if trials.judge(&Changed::by_fixing(&[], head), trials.original.outcome.actions).failure.is_some() {
            let [without, with] =
                [true, false].map(|fails| Series::new(head.seed, effort, move |_, _| Some(fails)).count(1));
            return Ok(cure.into_remedies(Proof { counted: rule(violation.property).short, without, with }, false));
        }
    }
    let mut partial = trials.partial.into_iter().take(PARTIAL_MAX);
    let proved = partial.find_map(|cure| Some((controls.proof(&cure.change.changed, search)?, cure)));
    proved.map(|(proof, cure)| cure.into_remedies(proof, true)).ok_or(trials.tried)
}

impl Cure {
    fn into_remedies(self, proof: Proof, is_cause: bool) -> Remedies {
        let Cure { change: Change { title, text, cause, settings, .. }, judgement } = self;
        let failure = judgement.failure.map(|failure| failure.what).or_else(|| judgement.gaps.first());
        Remedies {
            cause: is_cause.then_some(cause),
            helpful: vec![Remedy::tested(title, text, proof)],
            confirmed: Some(Confirmed { settings, runs: judgement.runs, failure }),
            ..Remedies::default()
        }
    }
}

struct Trials<'a> {
    head: &'a Trace,
    violation: &'a Violation,
    original: RunReport,
    /// For all trials together.
    allowance: Allowance<'a>,
    /// The gate's runs that have refuted a change. They are likely to refute the next one, too.
    failed: Vec<RunId>,
    /// The changes that cure the run, but not the gate.
    partial: Vec<Cure>,
    tried: Vec<String>,
    /// The kills and resets of [`SEEDS`] runs without a change, once they are counted.
    kills: Option<usize>,
}

impl Trials<'_> {
    /// Returns the first step that passes the gate's runs. Few runs miss a rare failure, so the next step replaces it if
    /// that passes, too.
    fn climb(&mut self, ladder: &Ladder) -> Option<Cure> {
        let head = self.head;
        if ladder.len() > 1 && self.is_hopeless(&ladder.iter().rev().find_map(|step| step.change(head))?) {
            return None;
        }
        let mut steps = ladder.iter().filter_map(|step| step.change(head));
        let mut first = None;
        while first.is_none() && self.allowance.spend(0) {
            first = self.test(steps.next()?);
        }
        let first = first?;
        Some(steps.next().and_then(|further| self.test(further)).unwrap_or(first))
    }

    /// Whether the last step of a ladder leaves the violation as it is.
    fn is_hopeless(&mut self, last: &Change) -> bool {
        let verdict = self.run(last).map(|report| report.outcome.verdict);
        verdict.is_none_or(|verdict| matches!(verdict, Verdict::Violated(it) if it.symptom == self.violation.symptom))
    }

    /// Makes the failed run with a change. `None`: the allowance is spent.
    fn run(&mut self, change: &Change) -> Option<RunReport> {
        let report = self.allowance.report(&change.changed.case(self.head))?;
        let key = change.settings.as_ref().and_then(|settings| settings.0.first()).map(|(key, _)| key.clone());
        self.tried.extend(key.filter(|key| !self.tried.contains(key)));
        Some(report)
    }

    fn test(&mut self, change: Change) -> Option<Cure> {
        let report = self.run(&change)?;
        is_cure(&report, &self.original, change.changed.scenario.limits_harm()).then_some(())?;
        let (experiment, actions) =
            (Experiment::of(&change.changed.scenario, change.changed.profile), report.outcome.actions);
        for run in self.failed.clone().into_iter().rev() {
            if !self.allowance.spend(actions) || self.with_runner(|runner| experiment.fails(run, runner)) {
                return None;
            }
        }
        if changes::frees_leases_sooner(&change.changed.scenario, &self.head.scenario)
            && self.adds_kills(&change.changed)?
        {
            return None;
        }
        let cure = Cure { judgement: self.judge(&change.changed, actions), change };
        if cure.judgement.ruling().is_green() {
            return Some(cure);
        }
        let failure = cure.judgement.failure.as_ref();
        let property = failure.and_then(|failure| failure.property);
        // Another invariant may fail with any setting, and must then not hide the cause of this violation.
        self.failed.extend(failure.filter(|_| property == Some(self.violation.property)).map(|failure| failure.run));
        let adds_harm = failure.and_then(|failure| failure.symptom).is_some_and(|symptom| {
            matches!(symptom, Symptom::ForbiddenKill | Symptom::ForbiddenReset)
                && ![symptom, Symptom::ForbiddenReset].contains(&self.violation.symptom)
        });
        let may_be_worse = is_about_availability(self.violation.property)
            && (adds_harm || property.is_some_and(|it| it.rule().is_split_brain));
        self.partial.extend((!may_be_worse).then_some(cure));
        None
    }

    /// The gate does not tell this, because a kill passes it unless the file forbids that. `None`: interrupted.
    fn adds_kills(&mut self, changed: &Changed) -> Option<bool> {
        self.kills = self.kills.or_else(|| self.count_kills(&Changed::by_fixing(&[], self.head), usize::MAX));
        let unchanged = self.kills?;
        Some(self.count_kills(changed, unchanged)? > unchanged)
    }

    /// Counts the kills and resets in runs that continue past any harm, until there are more than `limit`.
    ///
    /// Whether an outage kills depends on the renewal phase, so even a long scenario needs all seeds. They are not
    /// charged to the allowance, which already bounds the number of changes.
    fn count_kills(&mut self, changed: &Changed, limit: usize) -> Option<usize> {
        let mut kills = 0;
        for seed in 0..SEEDS {
            let mut case = changed.case_of_seed(seed, self.head);
            case.wanted = Some(Property::Exclusion);
            let report = RunRequest::of(&case).go_on(|_| self.allowance.spend(0)).run();
            if report.outcome.stopped {
                return None;
            }
            kills += report.harm.kills.len() + report.harm.resets.len();
            if kills > limit {
                break;
            }
        }
        Some(kills)
    }

    /// `actions`: about those of one run.
    fn judge(&mut self, changed: &Changed, actions: u64) -> Judgement {
        let experiment = Experiment::of(&changed.scenario, changed.profile);
        let judgement = self.with_runner(|runner| match actions {
            ..=ACTIONS_MAX => experiment.judge(0..SEEDS, runner),
            _ => experiment.count_failures(0..affordable_seeds(actions), runner),
        });
        self.allowance.spend(judgement.runs * actions);
        judgement
    }

    fn with_runner<T>(&self, work: impl FnOnce(Runner<'_>) -> T) -> T {
        let mutant = self.head.mutant;
        let (mut runner, prepare) = (Runner::new(1), |case: &mut Case<'_>| case.mutate(mutant));
        runner.prepare = &prepare;
        work(runner)
    }
}

/// Returns how many seeds a change gets if one run has so many actions.
fn affordable_seeds(actions: u64) -> u64 {
    (30 * ACTIONS_MAX / actions.max(1)).clamp(1, SEEDS)
}

/// Compares seeds with and without a change, to tell a cause from chance.
struct Controls<'a> {
    head: &'a Trace,
    effort: Effort<'a>,
    counted: &'static str,
    /// See [`forerunner`]. The series has the runs without a change.
    forerunner: Option<(Measure, &'static str, Series<'a>)>,
}

impl<'a> Controls<'a> {
    fn new(Trials { head, violation, original, .. }: &Trials<'a>, effort: Effort<'a>) -> Controls<'a> {
        let unchanged = |measure| measured(Changed::by_fixing(&[], head), measure, head, effort);
        let forerunner = forerunner(head, violation, original).map(|(it, words)| (it, words, unchanged(it)));
        Controls { head, effort, counted: rule(violation.property).short, forerunner }
    }

    /// `None`: the change is not better beyond chance.
    fn proof(&mut self, changed: &Changed, search: &mut FlawSearch<'_>) -> Option<Proof> {
        let (Controls { head, effort, counted, .. }, counted_seeds) = (&*self, search.counted_seeds);
        let (head, effort) = (*head, *effort);
        let proof = |counted, without: &mut Series<'_>, mut with: Series<'_>| {
            let is_better = with.is_better_than(without, SURE, Leaving::AQuarter);
            let [without, with]: [Count; 2] = is_better.then(|| without.count_beside(&mut with, counted_seeds))?;
            Some(Proof { counted, without, with })
        };
        proof(*counted, &mut search.unchanged, seeds(changed.clone(), head, effort)).or_else(|| {
            let (measure, words, without) = self.forerunner.as_mut()?;
            let mut with = measured(changed.clone(), *measure, head, effort);
            with.count(1).is_never().then(|| proof(words, without, with))?
        })
    }
}

fn measured<'a>(changed: Changed, measure: Measure, head: &'a Trace, effort: Effort<'a>) -> Series<'a> {
    Series::new(head.seed, effort, move |seed, allowance| measure.has_harm(changed.case_of_seed(seed, head), allowance))
}

/// Returns a lesser harm on the way to a violation, with its name. It can be common although the violation is rare.
fn forerunner(head: &Trace, violation: &Violation, run: &RunReport) -> Option<(Measure, &'static str)> {
    if violation.property == Property::Up && run.harm.kills.first().is_some_and(|kill| kill.by == Killer::Agent) {
        return Some((Measure::IoError, "I/O error in a VM"));
    }
    let limit =
        head.scenario.forbidden().downtime_micros_max.filter(|_| violation.symptom == Symptom::ForbiddenDowntime)?;
    Some((Measure::Downtime(limit / 3 * 2), "down for over two thirds of the limit"))
}

/// Whether a run with another setting keeps the rule that the `original` broke, and not just because it has missed the
/// fault, has ended too early, or has a split brain instead.
fn is_cure(report: &RunReport, original: &RunReport, limits_harm: bool) -> bool {
    let is_tested = report.unused.len() <= original.unused.len()
        && (report.has_hit_holder || !original.has_hit_holder)
        && (report.on_its_way.is_empty() || !limits_harm);
    let rank = |report: &RunReport| report.worst_violation().map_or(u8::MAX, |property| property.rule().rank);
    let is_worse = rank(report) < rank(original) && rank(report) <= Property::Volume.rule().rank;
    report.outcome.verdict.holds() && is_tested && !is_worse
}
