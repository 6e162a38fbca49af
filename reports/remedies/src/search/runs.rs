//! Makes the runs of the search, remembers its probes, and counts its work.

use super::{Gate, Stage};
use crate::changes::{self, Change, Item, Ladder, Proposal};
use model::history::{Property, Symptom};
use reports::account::{Account, Observer};
use scenarios::acceptance::Acceptance;
use scenarios::cause::{Changed, Effort};
use scenarios::{
    Case, Experiment, Judgement, ProfileName, RunId, RunKind, RunReport, RunRequest, Runner, Scenario, Settings, Trace,
    Verdict,
};
use std::collections::BTreeMap;
use std::ops::Range;
use tune::hazard::{against, hazards};
use tune::scripted::outage_without_margin;

/// The runs whose kills and resets are counted. Whether an outage kills depends on the renewal phase.
const FEW_RUNS: (RunKind, Range<u64>) = (RunKind::Plain, 0..8);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Probe {
    OfGate(RunId),
    /// The run that `simulate` or a trace has shown. It may have a route, or faults at another moment than its file.
    Recorded,
}

#[derive(Clone)]
pub(crate) struct Failure {
    pub(crate) file: usize,
    /// `None`: no single run shows it, so nothing suggests a further change.
    pub(crate) probe: Option<Probe>,
    pub(crate) property: Option<Property>,
    pub(crate) symptom: Option<Symptom>,
    /// What went wrong, as a clause. Empty: the change cannot be used.
    pub(crate) what: String,
    /// Why the change is unsafe for the file, as a clause. No limit of the file can make up for that.
    pub(crate) danger: Option<&'static str>,
    pub(super) digest: u64,
}

impl Failure {
    fn without_run(file: usize, what: String) -> Failure {
        Failure { file, probe: None, property: None, symptom: None, what, danger: None, digest: 0 }
    }

    fn of_danger(file: usize, danger: &'static str) -> Failure {
        Failure { danger: Some(danger), ..Failure::without_run(file, String::new()) }
    }

    fn is_split_brain(&self) -> bool {
        self.property.is_some_and(|property| property.rule().is_split_brain)
    }

    /// Whether it is a split brain, a kill or a reset in the place of less harm.
    pub(crate) fn is_worse_than(&self, other: &Failure) -> bool {
        let rank = |it: &Failure| match it.symptom {
            _ if it.is_split_brain() => 3,
            Some(Symptom::ForbiddenReset) => 2,
            Some(Symptom::ForbiddenKill) => 1,
            _ => 0,
        };
        rank(self) > rank(other)
    }
}

struct File<'a> {
    /// Without the given settings.
    scenario: &'a Scenario,
    profile: ProfileName,
    /// With them.
    original: Experiment<'static>,
    probes: Vec<Probe>,
    /// About those of one run.
    actions: u64,
    /// Those of the [`FEW_RUNS`] without a change, once they are counted.
    kills: Option<usize>,
    /// Those of its gate, once it is given up.
    seeds: Range<u64>,
}

pub(crate) struct Runs<'a> {
    files: Vec<File<'a>>,
    /// The settings of `--set`.
    given: Settings,
    /// The run of [`Probe::Recorded`], with its account and its report.
    recorded: Option<(&'a Trace, &'a Account, &'a RunReport)>,
    runner: Runner<'a>,
    /// By the settings, the file and the index of the probe.
    known: BTreeMap<(String, usize, usize), Result<(), Failure>>,
    /// Whether the runs of a stage have a split brain, by the settings and the file.
    split_brains: BTreeMap<(String, usize, Stage), bool>,
    actions_left: u64,
    /// Ends the search after an interrupt, if the runner cannot.
    effort: Option<Effort<'a>>,
}

impl<'a> Runs<'a> {
    pub(crate) fn new(
        given: Settings,
        recorded: Option<(&'a Trace, &'a Account, &'a RunReport)>,
        runner: Runner<'a>,
    ) -> Runs<'a> {
        Runs {
            files: Vec::new(),
            given,
            recorded,
            runner,
            known: BTreeMap::new(),
            split_brains: BTreeMap::new(),
            actions_left: 0,
            effort: None,
        }
    }

    /// Adds a file, with its failed run if it has one. `None`: it cannot have the given settings.
    pub(crate) fn add(&mut self, scenario: &'a Scenario, profile: ProfileName, failed: Option<Probe>) -> Option<()> {
        let original = Experiment::with(scenario, profile, &self.given).ok()?;
        self.files.push(File {
            scenario,
            profile,
            original,
            probes: Vec::from_iter(failed),
            actions: 0,
            kills: None,
            seeds: 0..0,
        });
        Some(())
    }

    pub(crate) fn files(&self) -> usize {
        self.files.len()
    }

    pub(crate) fn profile(&self, file: usize) -> ProfileName {
        self.files[file].profile
    }

    pub(crate) fn original(&self, file: usize) -> &Experiment<'static> {
        &self.files[file].original
    }

    pub(crate) fn actions(&self, file: usize) -> u64 {
        self.files[file].actions
    }

    pub(super) fn has_probes(&self, file: usize) -> bool {
        !self.files[file].probes.is_empty()
    }

    pub(crate) fn allow(&mut self, actions: u64) {
        self.actions_left = actions;
    }

    pub(crate) fn stop_unless(&mut self, effort: Effort<'a>) {
        self.effort = Some(effort);
    }

    pub(super) fn may_go_on(&self) -> bool {
        self.actions_left > 0 && (self.runner.may_go_on)() && self.effort.is_none_or(|it| it.allowance().spend(0))
    }

    /// Returns the value of `--set` that makes a change.
    pub(crate) fn settings(&self, change: &Change) -> Settings {
        self.given.and(&change.settings())
    }

    /// Returns what `gate --set` makes of a file with a change. `None`: it refuses that.
    pub(crate) fn experiment(&self, change: &Change, file: usize) -> Option<Experiment<'static>> {
        let File { scenario, profile, original, .. } = &self.files[file];
        if change.0.is_empty() {
            return Some(original.clone());
        }
        Experiment::with(scenario, *profile, &self.settings(change)).ok()
    }

    /// Like [`Runs::experiment`], but also refuses a change with a hazard, or without the margin.
    fn safe_experiment(&self, change: &Change, file: usize) -> Option<Experiment<'static>> {
        let experiment = self.experiment(change, file)?;
        let lacks_margin =
            change.settings().value("io_timeout").is_some() && outage_without_margin(experiment.scenario()).is_some();
        if lacks_margin || self.hazard(&experiment, change, file).is_some() {
            return None;
        }
        Some(experiment)
    }

    fn hazard(&self, changed: &Experiment<'_>, change: &Change, file: usize) -> Option<&'static str> {
        let File { original, profile, .. } = &self.files[file];
        against(changed.scenario(), original.scenario(), *profile, &change.settings()).first().map(|it| it.kind.words())
    }

    /// Returns the failure of a file that could not be run with a change, with the hazard if that is the reason.
    fn unusable(&self, change: &Change, file: usize) -> Failure {
        let danger = self.experiment(change, file).and_then(|it| self.hazard(&it, change, file));
        Failure { danger, ..Failure::without_run(file, String::new()) }
    }

    /// Notes the seeds that the gate gives a file, for [`Runs::stays_safe`].
    pub(super) fn set_seeds(&mut self, file: usize, seeds: Range<u64>) {
        self.files[file].seeds = seeds;
    }

    /// Fails if a change gives a file a hazard, or its first split brain. A limit may end a run before its split brain, so
    /// a `stage` adds runs that go on past any harm.
    pub(super) fn stays_safe(&mut self, change: &Change, file: usize, stage: Option<Stage>) -> Result<(), Failure> {
        // Counting lesser violations changes no host, but lets a run reach a split brain that it has always had.
        let today = Change(change.0.iter().filter(|item| item.counts_lesser()).cloned().collect());
        if change.0.len() == today.0.len() {
            return Ok(());
        }
        if let Some(hazard) = self.unusable(change, file).danger {
            return Err(Failure::of_danger(file, hazard));
        }
        let mut has_one = |change: &Change, stage| self.has_split_brain(change, file, stage);
        if has_one(change, stage) && !has_one(&today, Some(Stage::FewSeeds)) && !has_one(&today, Some(Stage::WholeGate))
        {
            return Err(Failure::of_danger(file, "it then has a split brain"));
        }
        Ok(())
    }

    fn has_split_brain(&mut self, change: &Change, file: usize, stage: Option<Stage>) -> bool {
        let probes = self.files[file].probes.clone();
        if probes.into_iter().any(|probe| self.repeat(change, file, probe).is_err_and(|it| it.is_split_brain())) {
            return true;
        }
        let Some(stage) = stage else { return false };
        let key = (change.settings().to_string(), file, stage);
        if let Some(known) = self.split_brains.get(&key) {
            return *known;
        }
        let Some(experiment) = self.experiment(change, file) else { return false };
        let shows_one = |report: &RunReport| {
            let last = report.outcome.verdict.property().and_then(Property::from_id);
            report.outcome.passed.iter().chain(&last).any(|property| property.rule().is_split_brain)
        };
        // Hard cases are left out: a release has a split brain in some of them with any settings.
        let runs = match stage {
            Stage::FewSeeds => vec![FEW_RUNS],
            Stage::WholeGate => experiment.usual_runs(self.files[file].seeds.clone()),
        };
        let has_one =
            runs.into_iter().any(|runs| self.count_past_harm(&experiment, runs, |it| usize::from(shows_one(it))) > 0);
        self.split_brains.insert(key, has_one);
        has_one
    }

    pub(super) fn hazards(&self, change: &Change, file: usize) -> usize {
        self.experiment(change, file).map_or(usize::MAX, |it| hazards(it.scenario(), it.profile()).len())
    }

    /// Whether an item changes nothing in a file.
    pub(super) fn has_already(&self, item: &Item, file: usize) -> bool {
        let (old, new) = (self.original(file).scenario(), self.experiment(&Change(vec![item.clone()]), file));
        new.is_some_and(|new| {
            let new = new.scenario();
            (&new.storages, new.manager.settings.renewed) == (&old.storages, old.manager.settings.renewed)
        })
    }

    /// Returns the failure of the newest probe that a file does not pass with a change.
    pub(crate) fn first_failure(&mut self, change: &Change, file: usize) -> Option<Failure> {
        self.files[file].probes.clone().into_iter().rev().find_map(|probe| self.repeat(change, file, probe).err())
    }

    pub(crate) fn repeat(&mut self, change: &Change, file: usize, probe: Probe) -> Result<(), Failure> {
        let index = self.files[file].probes.iter().position(|it| *it == probe).expect("it is a probe of that file");
        let key = (change.settings().to_string(), file, index);
        if let Some(known) = self.known.get(&key) {
            return known.clone();
        }
        let run = |case: &Case<'_>, acceptance| self.request(case, acceptance).run();
        let report = self.with_case(change, file, probe, run).filter(|report| !report.outcome.stopped);
        let actions = report.as_ref().map_or(0, |report| report.outcome.actions);
        self.spend(file, actions, 1);
        let has_passed = |report: &RunReport| match self.recorded.filter(|_| probe == Probe::Recorded) {
            Some((.., original)) => is_cure(report, original),
            None => !report.ends_campaign(),
        };
        let result = match report {
            Some(report) if has_passed(&report) => Ok(()),
            Some(RunReport { outcome: scenarios::Outcome { verdict: Verdict::Violated(it), digest, .. }, .. }) => {
                let (property, symptom) = (Some(it.property), Some(it.symptom));
                Err(Failure { file, probe: Some(probe), property, symptom, what: it.what, danger: None, digest })
            }
            _ => Err(self.unusable(change, file)),
        };
        self.known.insert(key, result.clone());
        result
    }

    /// Returns the changes that a failure suggests, and the scenario of its run.
    pub(super) fn suggestions(&mut self, change: &Change, failure: &Failure) -> Option<(Scenario, Vec<Ladder>)> {
        let (probe, property, original) = (failure.probe?, failure.property?, self.original(failure.file).scenario());
        let of_run = |head: &Trace, account: &Account| {
            (head.scenario.clone(), changes::of_settings(head, account, property, original))
        };
        if let Some((head, account, _)) = self.recorded.filter(|_| change.0.is_empty() && probe == Probe::Recorded) {
            return Some(of_run(head, account));
        }
        self.with_case(change, failure.file, probe, |case, acceptance| {
            let mut observer = Observer::new(case);
            let outcome = self.request(case, acceptance).sink(&mut observer).run().outcome;
            let head = Trace::head(case, &outcome.verdict, outcome.digest, outcome.actions);
            of_run(&head, &Account::of_outcome(case, observer, &outcome, self.runner.may_go_on))
        })
    }

    /// Returns what the failure of an unchanged file suggests for the settings of a `cure`, the most likely cause first.
    pub(crate) fn own_changes(&mut self, failure: &Failure, cure: &Change) -> Vec<Change> {
        let Some((scenario, ladders)) = self.suggestions(&Change::default(), failure) else { return Vec::new() };
        let single = ladders.iter().filter_map(|ladder| match &ladder[..] {
            [proposal @ Proposal::Set(own)] if cure.0.iter().any(|item| item.key == own.key) => Some(proposal),
            _ => None,
        });
        single.filter_map(|proposal| proposal.change(&scenario, self.profile(failure.file))).collect()
    }

    /// Gives the settings of a `cure` the causes that the failure of an unchanged file suggests. The search may have come to
    /// them through another file, or with other values.
    pub(crate) fn with_causes_of(&mut self, failure: &Failure, cure: &Change) -> Change {
        let ladders = self.suggestions(&Change::default(), failure).map(|(_, ladders)| ladders).unwrap_or_default();
        let is_shorter = |item: &Item| {
            let changed = self.experiment(&Change(vec![item.clone()]), failure.file)?;
            Some(changes::frees_leases_sooner(changed.scenario(), self.original(failure.file).scenario()))
        };
        let mut cure = cure.clone();
        for item in &mut cure.0 {
            let mut suggested = ladders.iter().flatten().filter_map(|proposal| match proposal {
                Proposal::Set(own) if own.key == item.key => Some(own),
                _ => None,
            });
            let equal = suggested.clone().find(|own| own.settings == item.settings);
            item.cause = equal
                .or_else(|| suggested.find(|own| is_shorter(own) == is_shorter(item)))
                .and_then(|own| own.cause.clone());
        }
        cure
    }

    /// Makes the runs of a stage for one file. A run that fails becomes a probe.
    pub(super) fn judge(
        &mut self,
        change: &Change,
        file: usize,
        stage: Stage,
        gate: Gate<'_>,
    ) -> Result<Option<(Judgement, u64)>, Failure> {
        let experiment = self.safe_experiment(change, file).filter(|_| (self.runner.may_go_on)());
        let experiment = experiment.ok_or_else(|| self.unusable(change, file))?;
        let judged = gate(&experiment, stage, self.files[file].actions);
        let has_failed = judged.as_ref().is_some_and(|(judgement, _)| judgement.failure.is_some());
        if stage == Stage::FewSeeds && !has_failed && self.adds_kills(&experiment, file) {
            return Err(Failure { symptom: Some(Symptom::ForbiddenKill), ..self.unusable(change, file) });
        }
        let Some((judgement, seeds)) = judged else { return Ok(None) };
        if judgement.ruling().is_green() {
            self.spend(file, if stage == Stage::FewSeeds { judgement.actions } else { 0 }, judgement.runs);
            return Ok(Some((judgement, seeds)));
        }
        self.spend(file, judgement.actions, judgement.runs);
        let Some(failed) = judgement.failure else {
            return Err(Failure::without_run(file, judgement.gaps.first().unwrap_or_default()));
        };
        let (probe, probes) = (Probe::OfGate(failed.run), &mut self.files[file].probes);
        if !probes.contains(&probe) && failed.run.kind != RunKind::Fixed {
            probes.push(probe);
            self.repeat(change, file, probe)?;
        }
        Err(Failure { property: failed.property, symptom: failed.symptom, ..Failure::without_run(file, failed.what) })
    }

    fn spend(&mut self, file: usize, actions: u64, runs: u64) {
        self.actions_left = self.actions_left.saturating_sub(actions);
        self.files[file].actions = self.files[file].actions.max(actions / runs.max(1));
    }

    fn request<'c>(&'c self, case: &'c Case<'c>, acceptance: Option<Acceptance>) -> RunRequest<'c> {
        let request = RunRequest::of(case).go_on(|_| (self.runner.may_go_on)());
        match acceptance {
            Some(acceptance) => request.past(acceptance),
            None => request,
        }
    }

    /// Calls `run` with the case of a probe, and with what that may go past.
    fn with_case<T>(
        &self,
        change: &Change,
        file: usize,
        probe: Probe,
        run: impl FnOnce(&Case<'_>, Option<Acceptance>) -> T,
    ) -> Option<T> {
        let experiment = self.safe_experiment(change, file)?;
        match probe {
            Probe::OfGate(id) => experiment.with_case(id, self.runner, |case, acceptance| run(case, Some(acceptance))),
            Probe::Recorded => {
                let (head, ..) = self.recorded?;
                Some(run(&changed(head, change)?.case(head), None))
            }
        }
    }

    /// Whether leases that expire sooner add kills or resets. The gate does not tell that, because these pass it unless
    /// the file forbids them.
    fn adds_kills(&mut self, experiment: &Experiment<'_>, file: usize) -> bool {
        let File { original, kills, .. } = &self.files[file];
        if !changes::frees_leases_sooner(experiment.scenario(), original.scenario()) {
            return false;
        }
        let unchanged = kills.unwrap_or_else(|| self.count_kills(original));
        self.files[file].kills = Some(unchanged);
        self.count_kills(experiment) > unchanged
    }

    fn count_kills(&self, experiment: &Experiment<'_>) -> usize {
        self.count_past_harm(experiment, FEW_RUNS, |report| report.harm.kills.len() + report.harm.resets.len())
    }

    /// Adds up what `count` finds in runs that continue past any harm.
    fn count_past_harm(
        &self,
        experiment: &Experiment<'_>,
        (kind, seeds): (RunKind, Range<u64>),
        count: impl Fn(&RunReport) -> usize + Sync,
    ) -> usize {
        let may_go_on = self.runner.may_go_on;
        let counts = experiment.sample(kind, seeds, self.runner, |mut case| {
            case.wanted = Some(Property::Exclusion);
            Some(count(&RunRequest::of(&case).go_on(|_| may_go_on()).run()))
        });
        counts.into_iter().sum()
    }
}

/// Returns the scenario of a recorded run with a change. `None`: it cannot have that.
pub(crate) fn changed(head: &Trace, change: &Change) -> Option<Changed> {
    if change.0.is_empty() {
        return Some(Changed::to(head.scenario.clone(), head));
    }
    Some(Changed::to(Experiment::with(&head.scenario, head.profile, &change.settings()).ok()?.scenario().clone(), head))
}

/// Whether a run with another setting keeps the rule that the `original` broke, and not just because it has missed the
/// fault, or has a split brain instead. The gate's runs then show whether it has ended too early.
pub(crate) fn is_cure(report: &RunReport, original: &RunReport) -> bool {
    let is_tested = report.unused.len() <= original.unused.len() && (report.has_hit_holder || !original.has_hit_holder);
    let rank = |report: &RunReport| report.worst_violation().map_or(u8::MAX, |property| property.rule().rank);
    let is_worse = rank(report) < rank(original) && rank(report) <= Property::Volume.rule().rank;
    report.outcome.verdict.holds() && is_tested && !is_worse
}
