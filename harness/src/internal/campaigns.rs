//! Runs several campaigns, one for each [`Subject`]. The campaigns take turns of a few seeds each, so that all of them
//! get a share of the *budget*, the user's time limit.
//!
//! Without a budget, each campaign has one turn. With a budget, the turns continue until the time is up. A campaign
//! that has found a violation gets no more turns. A seed that is still running soon after the limit is stopped.
//!
//! If the user has given no seeds, a scenario that expects violations is judged by its witnesses, whatever the budget
//! is. These are the seeds that its file names for the violations. If a witness no longer shows its violation, a fixed
//! number of seeds is searched for that violation. A user's own scenario then gets the other seeds, too, and its
//! expected violations do not end them.

use crate::internal::budget::Budget;
use crate::internal::stopwatch::Stopwatch;
use crate::internal::supervisor::{Supervisor, Update};
use lease_core::mutants::Mutant;
use model::excuse::Excused;
use model::history::Property;
use model::{Instant, Sink};
use reports::harm::HarmIn;
use reports::results::{CampaignEvidence, CheckResult, Counts, Extent, Guided, OneSeed, ViolatedProperty};
use reports::verdict::CampaignFacts;
use scenarios::acceptance::Acceptance;
use scenarios::origin::is_own;
use scenarios::{
    Campaign, Case, Expected, Outcome, Policy, ProfileName, Route, RunReport, SEARCHED, Scenario, Study, Summary,
    Tested, Unrepeatable, Verdict, Witness, hard_cases,
};
use scenarios::{FailedRun, Gaps, LAST_PROPERTY, RunKind, UserFailure};
use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::time::Duration;

/// One scenario under one profile.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    pub scenario: &'a Scenario,
    pub profile: ProfileName,
}

impl fmt::Display for Subject<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.scenario.name, self.profile)
    }
}

/// From this simulated time on, the progress of a single seed is shown.
const LONG: Instant = Instant::from_secs(10_000);
/// An action takes about this many times longer with a real sanlock than with the engine.
const REAL_IS_SLOWER: u64 = 50;

impl<'a> Subject<'a> {
    pub fn expects_violation(&self) -> bool {
        matches!(self.scenario.expected(self.profile), Expected::Violated(_))
    }

    /// Whether the subject gets all its seeds although it expects a violation. A scenario of the catalogue exists for
    /// that violation, but a user's file may have other demands.
    pub fn goes_past_expected(&self) -> bool {
        self.expects_violation() && is_own(self.scenario)
    }

    pub fn acceptance(&self) -> Acceptance {
        Acceptance::of(self.scenario, self.profile)
    }

    /// Whether a run has a violation that the file [refuses](Acceptance::refuses), although it accepts others.
    pub(crate) fn refuses(&self, outcome: &Outcome) -> bool {
        matches!(&outcome.verdict, Verdict::Violated(it) if self.goes_past_expected() && self.acceptance().refuses(it.symptom, &outcome.passed))
    }

    /// Returns how many runs with `of_run` actions each cost as much time as so many `actions` of the engine.
    pub(crate) fn runs_within(&self, actions: u64, of_run: u64) -> u64 {
        let factor = if self.scenario.external.is_some() { REAL_IS_SLOWER } else { 1 };
        actions / factor / of_run.max(1)
    }

    /// Describes a campaign over these seeds of the subject. `prepare` adjusts each case before it runs.
    pub fn campaign(
        &self,
        seeds: Range<u64>,
        options: &CampaignOptions,
        prepare: &'a (dyn Fn(&mut Case<'_>) + Sync),
    ) -> Campaign<'a> {
        Campaign {
            scenario: self.scenario,
            profile: self.profile,
            seeds,
            jobs: options.jobs,
            stop_at_violation: !options.count,
            prepare: Some(prepare),
        }
    }

    /// Shows the progress of a seed that has run for a long simulated time. Returns whether the seed may continue.
    fn report_and_continue(&self, seed: u64, at: Instant, budget: Budget, supervisor: &dyn Supervisor) -> bool {
        if at >= LONG {
            supervisor.update(Update::Step(format!("{self}, seed {seed}: {} s simulated", at.0 / 1_000_000)));
        }
        budget.may_go_on(supervisor)
    }
}

/// What to run: the seeds, the budget and the options.
#[derive(Clone)]
pub struct CampaignOptions {
    pub seeds: Seeds,
    /// The time limit for all campaigns together. `None`: no limit.
    pub budget: Option<Duration>,
    /// The number of threads.
    pub jobs: usize,
    /// Whether all subjects are judged together: see [`Extent::Part`].
    pub together: bool,
    /// The only property whose violation is searched: see [`Case::wanted`].
    pub property: Option<Property>,
    /// Whether all seeds are run and their violations counted. Otherwise, a campaign ends at its first violation.
    pub count: bool,
    /// Whether nothing is checked: see [`Case::blind`].
    pub blind: bool,
    /// The deliberate bug in every engine.
    pub mutant: Option<Mutant>,
    /// Whether the results contain each single seed as well.
    pub each_seed: bool,
    /// Whether each seed draws its own scenario. The scenario of a subject is then only their template.
    pub generated: bool,
    /// Whether each seed stands for one expedition of a guided search.
    pub guided: bool,
    /// What guided runs go past, in place of what their scenario accepts.
    pub guided_past: Option<Acceptance>,
    /// The route of a single seed: see [`Case::route`].
    pub route: Route,
    pub policy: Policy,
}

impl CampaignOptions {
    /// Returns the options that run these seeds in `jobs` threads up to the first violation of any property, without a
    /// budget or a deliberate bug.
    pub fn new(seeds: Seeds, jobs: usize) -> CampaignOptions {
        CampaignOptions {
            seeds,
            budget: None,
            jobs,
            together: false,
            property: None,
            count: false,
            blind: false,
            mutant: None,
            each_seed: false,
            generated: false,
            guided: false,
            guided_past: None,
            route: Route::default(),
            policy: Policy::AsWritten,
        }
    }

    /// Applies the user's options to the case of one seed: whether checks are skipped, the only wanted property, and
    /// the deliberate bug.
    pub fn prepare(&self, case: &mut Case<'_>) {
        (case.blind, case.wanted) = (self.blind, self.property);
        case.mutate(self.mutant);
        case.route.clone_from(&self.route);
    }

    /// Whether the witnesses decide about scenarios that expect violations: the user has given no seeds and no
    /// property, and does not count violations.
    fn judges_by_witnesses(&self) -> bool {
        matches!(self.seeds, Seeds::Usual(_) | Seeds::Timed(_))
            && self.property.is_none()
            && !self.count
            && !self.guided
    }

    /// Returns the wanted property if its witness is to be tried before other seeds. `None` if the user has given
    /// seeds, counts violations, or has switched the checks off.
    fn witness_to_try_first(&self) -> Option<Property> {
        let may_choose_seeds = matches!(self.seeds, Seeds::Usual(_) | Seeds::Timed(_)) && !self.count && !self.blind;
        self.property.filter(|_| may_choose_seeds && !self.guided)
    }
}

/// The seeds of a campaign.
#[derive(Clone)]
pub enum Seeds {
    /// Only this seed, to see what it does.
    One(u64),
    /// Exactly these.
    Range(Range<u64>),
    /// The user has given no seeds. A scenario that expects violations runs its witnesses, and any other scenario runs
    /// these seeds.
    Usual(Range<u64>),
    /// The first of these seeds, as many as fit into the budget.
    Timed(Range<u64>),
}

impl Seeds {
    /// Returns this seed and the following ones, as many as fit into the budget.
    pub fn timed_from(first: u64) -> Seeds {
        Seeds::Timed(first..u64::MAX)
    }

    /// Returns the seeds as a range. No range can contain the highest seed, so for that one only the start is right.
    pub fn range(&self) -> Range<u64> {
        match self {
            Seeds::One(seed) => *seed..seed.saturating_add(1),
            Seeds::Range(range) | Seeds::Usual(range) | Seeds::Timed(range) => range.clone(),
        }
    }
}

/// The number of seeds that each thread runs in the first turn with a budget. The actions that they need determine the
/// size of the next turns.
const FIRST_TURN: u64 = 2;
/// The number of actions that each thread runs in a turn. The limit prevents a costly scenario from using up the time
/// of the other scenarios.
const TURN_ACTIONS: u64 = 50_000;

/// All that is known of a finished campaign.
pub struct Judged<'a> {
    pub result: CheckResult,
    /// What `result` was made from. `None`: no further search can add to that.
    pub facts: Option<CampaignFacts<'a>>,
    pub excused: Excused,
    pub harm: HarmIn,
    pub tested: Tested,
}

impl<'a> Judged<'a> {
    /// For a result whose runs were not measured.
    pub fn of(result: CheckResult) -> Judged<'a> {
        Judged { result, facts: None, excused: Excused::default(), harm: HarmIn::default(), tested: Tested::default() }
    }
}

/// Runs a campaign for each subject. Returns their results in the same order.
pub fn run<'a>(subjects: &[Subject<'a>], options: &CampaignOptions, supervisor: &dyn Supervisor) -> Vec<Judged<'a>> {
    let budget = Budget::start(options.budget);
    let keep_going = || budget.may_begin(supervisor);
    let seeds = options.seeds.range();
    let mut series = subjects.iter().map(|subject| Series::new(*subject, seeds.start, budget)).collect::<Vec<_>>();
    if let Seeds::One(_) = options.seeds {
        for series in series.iter_mut().take_while(|_| keep_going()) {
            series.run_next(options, &mut (), supervisor);
        }
        return series.into_iter().map(|series| series.judge(options, supervisor)).collect();
    }

    // Run the witnesses first, if they apply. They are seeds of the engine, and say nothing about a real sanlock.
    let of_engine = series.iter_mut().filter(|series| series.subject.scenario.external.is_none());
    if options.judges_by_witnesses() {
        of_engine.for_each(|series| series.check_witnesses(options, supervisor));
    } else if let Some(property) = options.witness_to_try_first() {
        of_engine.for_each(|series| series.try_witness(property, options, supervisor));
    }

    // Then the campaigns take turns, until all are over or the time is up.
    while keep_going() && series.iter().any(|series| !series.is_over(&seeds)) {
        for series in &mut series {
            if keep_going() && !series.is_over(&seeds) {
                // Without a budget, one turn has all seeds.
                let seeds_in_turn = if options.budget.is_some() {
                    series.seeds_in_next_turn(options.jobs as u64, options.guided)
                } else {
                    u64::MAX
                };
                let end = seeds.end.min(series.next.saturating_add(seeds_in_turn));
                series.run_seeds(series.next..end, options, &keep_going, supervisor);
            }
        }
    }
    series.into_iter().map(|series| series.judge(options, supervisor)).collect()
}

/// Runs the first seed of `options`, and judges it. `sink` receives its events.
pub fn run_one<'a>(
    subject: Subject<'a>,
    options: &CampaignOptions,
    sink: &mut dyn Sink,
    supervisor: &dyn Supervisor,
) -> (Judged<'a>, Outcome) {
    let mut series = Series::new(subject, options.seeds.range().start, Budget::start(None));
    let outcome = series.run_next(options, sink, supervisor);
    (series.judge(options, supervisor), outcome)
}

/// Repeats a run that an experiment has found to fail, to get its result. The ruling is that of the experiment.
pub(crate) fn describe_failure<'a>(
    subject: Subject<'a>,
    failure: &FailedRun,
    options: &CampaignOptions,
    supervisor: &dyn Supervisor,
) -> Judged<'a> {
    let property = match failure.run.kind {
        // The run may have gone past violations at which this one would stop.
        _ if UserFailure::of(&failure.what).is_some() => Some(LAST_PROPERTY),
        RunKind::Moved => options.property,
        _ => failure.property,
    };
    let options = CampaignOptions { property, policy: Policy::AsWritten, ..options.clone() };
    rerun(subject, failure.run.seed, &options, supervisor, |facts| match facts.campaign.breaches.first() {
        Some(found) => facts.refuse(found.clone()),
        None if supervisor.may_begin() => {
            let what = format!("seed {} has failed ({}), but not when it was rerun", failure.run.seed, failure.what);
            facts.campaign.unrepeatable.get_or_insert(what);
        }
        None => {}
    })
}

/// Like [`describe_failure`], for a run that has left a limit undecided.
pub(crate) fn describe_doubt<'a>(
    subject: Subject<'a>,
    seed: u64,
    gaps: &Gaps,
    options: &CampaignOptions,
    supervisor: &dyn Supervisor,
) -> Judged<'a> {
    rerun(subject, seed, options, supervisor, |facts| facts.add_doubts(gaps))
}

fn rerun<'a>(
    subject: Subject<'a>,
    seed: u64,
    options: &CampaignOptions,
    supervisor: &dyn Supervisor,
    add_ruling: impl FnOnce(&mut CampaignFacts<'a>),
) -> Judged<'a> {
    let options = CampaignOptions { seeds: Seeds::Range(seed..seed + 1), ..options.clone() };
    let mut judged = run(&[subject], &options, supervisor).remove(0);
    let facts = judged.facts.as_mut().expect("a campaign has its facts");
    // A search has chosen the seed, so it is no sample.
    facts.campaign.extent = Extent::OneSeed;
    add_ruling(facts);
    judged.result = facts.judge();
    judged
}

/// Describes the violation of a run for the results. `seeds` seeds of its campaign violate that property.
pub fn violated_property(outcome: &Outcome, seeds: u64) -> ViolatedProperty {
    ViolatedProperty {
        property: outcome.verdict.property().expect("it is a violation").to_owned(),
        seed: outcome.seed,
        seeds,
        after: outcome.passed.first().map(|property| property.id().to_owned()),
        what: outcome.verdict.to_string(),
    }
}

/// A campaign that gets more seeds step by step, and runs none of them twice.
pub(crate) struct GrowingCampaign<'a> {
    /// The results so far, and the next seed in order.
    series: Series<'a>,
    options: CampaignOptions,
    /// The seeds that were run out of order, by [`GrowingCampaign::run_early`].
    early: BTreeSet<u64>,
}

impl<'a> GrowingCampaign<'a> {
    /// Begins a campaign that has run no seed yet. Of the seeds in `options`, only the first one matters.
    pub(crate) fn new(subject: Subject<'a>, options: CampaignOptions) -> GrowingCampaign<'a> {
        GrowingCampaign {
            series: Series::new(subject, options.seeds.range().start, Budget::start(None)),
            options,
            early: BTreeSet::new(),
        }
    }

    /// Runs the witnesses of the violations that the scenario expects. They are seeds of the engine.
    pub(crate) fn check_witnesses(&mut self, supervisor: &dyn Supervisor) {
        if self.series.subject.scenario.external.is_none() && self.options.property.is_none() {
            self.series.check_witnesses(&self.options, supervisor);
        }
    }

    /// Runs the seeds below `end` that are still missing, up to the first violation.
    pub(crate) fn grow_to(&mut self, end: u64, supervisor: &dyn Supervisor) {
        self.options.seeds = Seeds::Range(self.options.seeds.range().start..end);
        while supervisor.may_begin() && !self.series.is_over(&(0..end)) {
            let next = self.series.next;
            // Run up to the next seed that has already run out of order, and skip that seed.
            let next_early = self.early.range(next..end).next().copied().unwrap_or(end);
            if next_early == next {
                self.series.next += 1;
            } else {
                self.series.run_seeds(next..next_early, &self.options, &|| supervisor.may_begin(), supervisor);
            }
        }
    }

    /// Runs these seeds out of order, up to the first violation. Skips seeds that have already run.
    /// [`GrowingCampaign::grow_to`] will not repeat them.
    pub(crate) fn run_early(&mut self, seeds: &[u64], supervisor: &dyn Supervisor) {
        let next = self.series.next;
        let done = self.options.seeds.range().start..next;
        for seed in seeds.iter().copied().filter(|seed| !done.contains(seed)) {
            if !self.has_violation() && self.early.insert(seed) {
                self.series.run_seeds(seed..seed + 1, &self.options, &|| supervisor.may_begin(), supervisor);
                // `run_seeds` has advanced the series, but the seeds before this one are still missing.
                self.series.next = next;
            }
        }
    }

    /// Whether a violation has ended the campaign.
    pub(crate) fn has_violation(&self) -> bool {
        self.series.is_ended
    }

    pub(crate) fn mean_actions(&self) -> u64 {
        self.series.counts.actions / self.series.counts.seeds.max(1)
    }

    /// Judges the seeds so far.
    pub(crate) fn result(&self, supervisor: &dyn Supervisor) -> Judged<'a> {
        self.series.clone().judge(&self.options, supervisor)
    }
}

/// The results of one subject, summed over its turns.
#[derive(Clone)]
struct Series<'a> {
    subject: Subject<'a>,
    budget: Budget,
    /// The next seed to run.
    next: u64,
    /// The sum of the digests (hashes of all events) of the runs so far.
    digest: u64,
    /// The digest of the last seed.
    last_digest: u64,
    /// For each violated property, the first run that violates it, and the number of seeds that do.
    breaches: Vec<(Outcome, u64)>,
    /// The first run that the subject [refuses](Subject::refuses).
    refused: Option<Outcome>,
    /// Whether witnesses were run instead of other seeds.
    ran_witnesses: bool,
    /// Witnesses that no longer show their violation.
    stale: Vec<Witness>,
    /// Whether a violation has ended the campaign.
    is_ended: bool,
    /// What the expeditions have done, if the search is guided.
    guided: Option<Guided>,
    /// A sentence about the first seed that gave two different runs, if there was one.
    unrepeatable: Option<String>,
    /// The first seed that an interrupt or the budget stopped, and the simulated time that it had reached.
    stopped: Option<(u64, Instant)>,
    /// The real time that the turns have taken.
    seconds: f64,
    counts: Counts,
    excused: Excused,
    harm: HarmIn,
    tested: Tested,
    /// Whether other seeds follow the witnesses: see [`Subject::goes_past_expected`].
    has_more_than_witnesses: bool,
}

impl<'a> Series<'a> {
    /// Begins a series without results, whose next seed is `first`.
    fn new(subject: Subject<'a>, first: u64, budget: Budget) -> Series<'a> {
        Series {
            subject,
            budget,
            next: first,
            digest: 0,
            last_digest: 0,
            breaches: Vec::new(),
            refused: None,
            ran_witnesses: false,
            stale: Vec::new(),
            is_ended: false,
            guided: None,
            unrepeatable: None,
            stopped: None,
            seconds: 0.0,
            counts: Counts::default(),
            excused: Excused::default(),
            harm: HarmIn::default(),
            tested: Tested::default(),
            has_more_than_witnesses: false,
        }
    }

    /// Whether the campaign needs no more turns: its witnesses have decided, a violation has ended it, or all `seeds`
    /// have run.
    fn is_over(&self, seeds: &Range<u64>) -> bool {
        self.ran_witnesses && !self.has_more_than_witnesses || self.is_ended || self.next >= seeds.end
    }

    /// Returns the number of seeds in the next turn: enough for about [`TURN_ACTIONS`] actions in each of `jobs`
    /// threads.
    fn seeds_in_next_turn(&self, jobs: u64, is_guided: bool) -> u64 {
        match self.counts.actions.checked_div(self.counts.seeds) {
            // No seed has run yet, so their cost is not known.
            None if is_guided => jobs,
            None => FIRST_TURN * jobs,
            Some(actions_per_seed) => (TURN_ACTIONS * jobs / actions_per_seed.max(1)).max(jobs),
        }
    }

    /// Runs the witness of each expected violation. If a witness does not show its violation any more, notes the
    /// witness as stale. For a stale witness, and for an expected violation without a seed, searches the seeds of
    /// [`SEARCHED`]. If a scenario of the catalogue expects any violation, its campaign is then over.
    fn check_witnesses(&mut self, options: &CampaignOptions, supervisor: &dyn Supervisor) {
        let (go_on, first) = (|| supervisor.may_begin(), self.next);
        for witness in self.subject.scenario.expected(self.subject.profile).witnesses() {
            self.ran_witnesses = true;
            let options = CampaignOptions { property: Some(witness.property), ..options.clone() };
            let Some(seed) = witness.seed else {
                self.run_seeds(SEARCHED, &options, &go_on, supervisor);
                continue;
            };
            let before = self.breaches.len();
            self.run_seeds(seed..seed.saturating_add(1), &options, &go_on, supervisor);
            // Without checks, no seed can show a violation.
            if self.breaches.len() == before && !options.blind && self.stopped.is_none() && go_on() {
                self.stale.push(*witness);
                let is_hard = hard_cases::is_hard(seed);
                let seeds = if is_hard { hard_cases::beside(self.subject.scenario, &SEARCHED) } else { SEARCHED };
                self.run_seeds(seeds, &options, &go_on, supervisor);
            }
        }
        if self.subject.goes_past_expected() {
            // The witnesses are among the seeds that follow, and must not count twice.
            self.breaches.iter_mut().for_each(|(_, seeds)| *seeds = 0);
            (self.harm, self.tested) = Default::default();
            (self.next, self.is_ended, self.has_more_than_witnesses) = (first, false, true);
        }
    }

    /// Runs the seed that the scenario names for this property. If it shows the violation, the campaign is over. If
    /// not, notes the witness as stale, and resets the series as if the seed had not been run.
    fn try_witness(&mut self, property: Property, options: &CampaignOptions, supervisor: &dyn Supervisor) {
        let witnesses = self.subject.scenario.expected(self.subject.profile).witnesses();
        let Some(witness) = witnesses.iter().find(|witness| witness.property == property) else { return };
        let Some(seed) = witness.seed else { return };
        let first = self.next;
        self.run_seeds(seed..seed.saturating_add(1), options, &|| supervisor.may_begin(), supervisor);
        self.ran_witnesses = !self.breaches.is_empty();
        if !self.ran_witnesses && self.stopped.is_none() {
            *self = Series {
                seconds: self.seconds,
                stale: vec![*witness],
                ..Series::new(self.subject, first, self.budget)
            };
        }
    }

    /// Runs these seeds, and adds their results to the series. No seed begins after `keep_going` has returned false.
    fn run_seeds(
        &mut self,
        seeds: Range<u64>,
        options: &CampaignOptions,
        keep_going: &(dyn Fn() -> bool + Sync),
        supervisor: &dyn Supervisor,
    ) {
        supervisor.update(Update::Step(self.subject.to_string()));
        let (subject, prepare) = (self.subject, |case: &mut Case<'_>| options.prepare(case));
        let campaign = subject.campaign(seeds, options, &prepare);
        // Witnesses begin even after the limit.
        let (watch, budget) = (Stopwatch::start(), self.budget.rest());
        let go_on = |seed, at| subject.report_and_continue(seed, at, budget, supervisor);
        let keep_going = &|| keep_going() && budget.may_go_on(supervisor);
        let study =
            Study::of(&campaign).generated(options.generated).guided(options.guided).guided_past(options.guided_past);
        let study = study.past_expected(
            subject.goes_past_expected() && (options.property.is_none() || options.policy == Policy::OneInvariant),
        );
        let done = study.may_begin(keep_going).go_on(&go_on).run(&mut |report| {
            self.add_run(report, options, supervisor);
        });
        self.seconds += watch.elapsed().as_secs_f64();
        self.excused.add(&done.excused);
        self.add_summary(done.summary);
    }

    /// Runs only the next seed, and returns its outcome. Adds its result to the series; of an interrupted seed, only
    /// where it stopped. `sink` receives its events.
    fn run_next(&mut self, options: &CampaignOptions, sink: &mut dyn Sink, supervisor: &dyn Supervisor) -> Outcome {
        let (subject, prepare) = (self.subject, |case: &mut Case<'_>| options.prepare(case));
        let campaign = subject.campaign(self.next..self.next.saturating_add(1), options, &prepare);
        let (watch, budget) = (Stopwatch::start(), self.budget);
        let go_on = |seed, at| subject.report_and_continue(seed, at, budget, supervisor);
        let (report, summary) = Study::of(&campaign).generated(options.generated).go_on(&go_on).first_seed(sink);
        self.seconds += watch.elapsed().as_secs_f64();
        if report.is_whole_run() {
            self.add_run(&report, options, supervisor);
        }
        self.excused.add(&report.excused);
        self.add_summary(summary);
        report.outcome
    }

    /// Remembers the digest of a finished seed, whether it ends the campaign, and its single result if the user has
    /// asked for that.
    fn add_run(&mut self, report: &RunReport, options: &CampaignOptions, supervisor: &dyn Supervisor) {
        let outcome = &report.outcome;
        if report.is_whole_run() {
            self.harm.add(&report.harm);
        }
        // Each seed of a template has a scenario of its own.
        if !options.generated {
            self.tested.add(self.subject.scenario, report);
        }
        supervisor.update(Update::Run(self.subject, options, outcome));
        if self.refused.is_none() && self.subject.refuses(outcome) {
            self.refused = Some(outcome.clone());
        }
        self.last_digest = outcome.digest;
        self.is_ended |= report.ends_campaign() && !options.count;
        if let Some(guided) = Guided::of(outcome) {
            self.guided.get_or_insert_default().add(&guided);
        }
        if options.each_seed && !outcome.stopped {
            self.counts.each_seed.push(OneSeed::new(outcome));
        }
    }

    /// Adds the summary of some seeds to the series: their counts, their digest, their violations, and the first seed
    /// that was stopped or did not repeat. Advances the next seed by their number.
    fn add_summary(&mut self, summary: Summary) {
        self.next = self.next.saturating_add(summary.seeds);
        self.stopped = self.stopped.or(summary.stopped);
        self.digest = self.digest.wrapping_add(summary.digest);
        self.counts.add(&Counts::of(self.subject.scenario, &summary));
        let describe =
            |run: Unrepeatable| format!("seed {} diverged when it was rerun: {}", run.seed, run.first_divergence);
        self.unrepeatable = self.unrepeatable.take().or(summary.nondeterministic.map(describe));
        // For each property, keep the first violating run, and add up the violating seeds.
        for (property, seeds) in summary.violating {
            let same = |outcome: &Outcome| outcome.verdict.property() == Some(property);
            match self.breaches.iter_mut().find(|(outcome, _)| same(outcome)) {
                Some((_, sum)) => *sum += seeds,
                None => self.breaches.extend(
                    summary.violations.iter().find(|outcome| same(outcome)).map(|outcome| (outcome.clone(), seeds)),
                ),
            }
        }
    }

    /// Says how much of the requested work the campaign has done, and why it ended early if it did.
    fn extent(&self, options: &CampaignOptions, interrupted: bool) -> Extent {
        let extent_if_done = if options.together { Extent::Part } else { Extent::Complete };
        let cut = Extent::Cut(if interrupted { "interrupted" } else { "the budget was spent" });
        let has_run = self.counts.seeds > 0 || self.guided.as_ref().is_some_and(|guided| guided.runs > 0);
        match &options.seeds {
            Seeds::One(_) if self.counts.seeds == 1 => Extent::OneSeed,
            Seeds::One(_) => cut,
            // Only the witness of one property was run. It says nothing about other expected violations.
            _ if self.ran_witnesses && options.property.is_some() => Extent::OneSeed,
            _ if self.ran_witnesses && self.stopped.is_some() && self.breaches.is_empty() => cut,
            _ if self.ran_witnesses && !interrupted => Extent::Witnesses,
            // No last seed is given, so the campaign is complete at the end of the budget if any seed was run.
            Seeds::Timed(_) if !interrupted && has_run => extent_if_done,
            _ if self.stopped.is_none() && self.is_over(&options.seeds.range()) => extent_if_done,
            _ => cut,
        }
    }

    /// Compares all results of the series with the expectation of its scenario.
    fn judge(self, options: &CampaignOptions, supervisor: &dyn Supervisor) -> Judged<'a> {
        let (extent, first_seed) = (self.extent(options, !supervisor.may_begin()), options.seeds.range().start);
        let Subject { scenario, profile } = self.subject;
        let lacks_other_seeds = self.next == first_seed && !self.is_over(&options.seeds.range());
        // A single seed reports the digest of its run, as its trace does. Several report the sum over all.
        let digest = if self.counts.seeds == 1 { self.last_digest } else { self.digest };
        let breach = |(outcome, seeds): (Outcome, u64)| violated_property(&outcome, seeds.max(1));
        let limits = Case::new(scenario, profile, first_seed).limits;
        let guided = options.guided.then(|| self.guided.unwrap_or_default());
        let evidence = CampaignEvidence {
            scenario: &scenario.name,
            profile: profile.id(),
            expected: scenario.expected(profile),
            breaches: self.breaches.into_iter().map(breach).collect(),
            stale: self.stale,
            extent,
            stopped: self.stopped,
            first_seed,
            digest,
            unrepeatable: self.unrepeatable,
            limits,
            seconds: self.seconds,
            counts: self.counts,
        };
        let judges_harm = !options.blind && options.property.is_none_or(|property| property == Property::Up);
        let mut facts = CampaignFacts::new(evidence, scenario, judges_harm.then_some(&self.tested));
        (facts.guided, facts.policy, facts.has_whole_runs) = (guided, options.policy, self.tested.has_whole_runs());
        facts.has_only_witnesses = extent == Extent::Witnesses && options.budget.is_some() && lacks_other_seeds;
        if let Some(refused) = &self.refused {
            facts.refuse(violated_property(refused, 1));
            facts.guided.iter_mut().zip(Guided::of(refused)).for_each(|(all, own)| all.routes.extend(own.routes));
        }
        let result = facts.judge();
        Judged { harm: self.harm.of(&result), result, facts: Some(facts), excused: self.excused, tested: self.tested }
    }
}
