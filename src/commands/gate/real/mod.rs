//! The gate for a build of the real sanlock. It is red if the build does something wrong that its baseline does not do.
//! Without a baseline, a release takes its place, as recorded answers and as the engine: 5.1.1 if the build has the
//! formats of sanlock 5, and otherwise 3.8.5. An expected violation need not show: the build may have fixed it.

mod conduct;
mod conversation;
mod drill;
mod known_crash;
mod plan;
mod run;
mod summary;
mod verdicts;

use super::review::cache::{Cache, own_checksum};
use super::review::finding::{Finding, Standing};
use super::review::{Review, ReviewOptions};
use crate::terminal::interrupt::{self, Interrupts};
use crate::terminal::progress::Progress;
use harness::internal::budget::Budget;
use harness::internal::canary;
use harness::internal::gate::options::GateOptions;
use harness::internal::gate::variation::VariedScenarios;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use plan::{Check, Plan};
use real::Sanlock;
use reports::outcome::CRASH;
use reports::results::{CheckResult, Expectation};
use run::JudgedRun;
use scenarios::origin::is_own;
use scenarios::{ProfileName, Scenario};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The build to compare with.
struct Baseline {
    programs: Sanlock,
    cache: Cache,
    /// `--baseline` with its path, to append to a command.
    option: String,
}

/// The real programs that a gate tests, and what it compares them with.
pub(super) struct RealGate {
    /// The sanlock and wdmd under test.
    build: Sanlock,
    baseline: Option<Baseline>,
    plan: Plan,
    /// The checks that `--only` names. Empty: those of the plan are made.
    only: Vec<Check>,
    /// The deliberately broken scenario that tests the checks.
    canary: Scenario,
    review: Review,
    options: GateOptions,
    is_quiet: bool,
    varied: VariedScenarios,
    invocation: Invocation,
}

/// What a gate has found out about a build.
#[derive(Default)]
pub(super) struct Results {
    /// The verdict of the canary. `None` with `--only`.
    self_test: Option<CheckResult>,
    runs: Vec<JudgedRun>,
    /// One for each check that was made, in order.
    pub(super) findings: Vec<Finding>,
    /// How many conversations went as expected.
    conversations: u64,
    /// How many drills found nothing new.
    drills: u64,
}

impl Results {
    fn is_red(&self) -> bool {
        self.self_test.as_ref().is_some_and(|judged| judged.standing == Expectation::Unexpected)
            || self.findings.iter().any(Finding::is_red)
            || self.runs.iter().any(JudgedRun::is_wrong)
    }
}

impl JudgedRun {
    fn is_wrong(&self) -> bool {
        self.is_new || self.unrepeatable.is_some()
    }
}

impl RealGate {
    /// Opens the baseline and the files that the user has `given`. `scenarios` are those that the `build` can run:
    /// of the whole catalogue, or of the user's choice.
    pub(super) fn new(
        build: Sanlock,
        (scenarios, is_catalogue): (Vec<Scenario>, bool),
        given: &ReviewOptions,
        options: GateOptions,
        invocation: &Invocation,
        is_quiet: bool,
    ) -> Result<RealGate, Misuse> {
        let review = Review::of_real_build(given)?;
        let plan = Plan::new(scenarios, is_catalogue, &build);
        let only = given.only.iter().map(|name| plan.named(name)).collect::<Result<_, _>>()?;
        let baseline = given.baseline.as_deref().map(|path| {
            let programs = Sanlock::open(path, None).map_err(Misuse::new)?;
            // Another build of leaselab may make another run of the same seed.
            let key = own_checksum().map(|own| format!("{own} {}", programs.external().0.name()));
            let cache = key.map(|key| Cache::open(given.cache.as_deref(), &key)).unwrap_or_default();
            Ok::<_, Misuse>(Baseline { programs, cache, option: given.baseline_option() })
        });
        let (baseline, canary) =
            (baseline.transpose()?, Scenario { external: Some(build.external()), ..canary::scenario() });
        Ok(RealGate {
            build,
            baseline,
            plan,
            only,
            canary,
            review,
            options,
            is_quiet,
            varied: VariedScenarios::default(),
            invocation: invocation.clone(),
        })
    }

    /// Makes the checks of the plan, and then further runs until the `budget` is spent.
    pub(super) fn run(&self, budget: Option<Duration>) -> Results {
        let checks = if self.only.is_empty() { self.plan.minimum(self.options.depth) } else { self.only.clone() };
        let progress = Progress::new("checks", Some(checks.len() as u64 + 1), self.is_quiet);
        let self_test = self.only.is_empty().then(|| self.test_the_checks(&progress));
        let mut results = Results { self_test, ..Results::default() };
        if !(self.options.fail_fast && results.is_red()) {
            self.make_all(checks.into_iter(), Budget::start(None), &progress, &mut results);
        }
        drop(progress);
        if budget.is_some() && !results.is_red() {
            self.make_all(
                self.plan.further(),
                Budget::start(budget),
                &Progress::new("seeds", None, self.is_quiet),
                &mut results,
            );
        }
        results
    }

    /// Makes checks on all threads, and adds their results in order. With `--fail-fast`, ends after the first one that
    /// makes the gate red.
    fn make_all(
        &self,
        checks: impl Iterator<Item = Check> + Send,
        budget: Budget,
        progress: &Progress,
        results: &mut Results,
    ) {
        let is_over = AtomicBool::new(false);
        let go_on = || budget.may_begin(&Interrupts) && !is_over.load(Ordering::Relaxed);
        let made = scenarios::map_in_parallel(checks, self.options.jobs, &go_on, |check| {
            progress.set_step(check.name());
            let (run, finding) = self.make(&check, budget)?;
            let is_last = self.options.fail_fast && (finding.is_red() || run.as_ref().is_some_and(JudgedRun::is_wrong));
            is_over.fetch_or(is_last, Ordering::Relaxed);
            progress.add(1);
            Some((check, run, finding, is_last))
        });
        for (check, run, finding, is_last) in made.into_iter().flatten() {
            match check {
                Check::Conversation(_) => results.conversations += u64::from(finding.standing == Standing::Passed),
                Check::Drill(_) => results.drills += u64::from(!finding.is_red()),
                Check::Run(_) => {}
            }
            results.runs.extend(run);
            results.findings.push(finding);
            // What other threads have made meanwhile is dropped, so that their number does not matter.
            if is_last {
                break;
            }
        }
    }

    /// Makes one check, and applies `--strict` and `--accepted` to its finding. `None`: it was stopped.
    fn make(&self, check: &Check, budget: Budget) -> Option<(Option<JudgedRun>, Finding)> {
        let (mut run, mut finding) = match check {
            Check::Conversation(conversation) => (None, self.converse(conversation)),
            Check::Drill(drill) => (None, self.drill(drill)),
            Check::Run(seed) => self.judge_run(seed, budget).map(|(run, finding)| (Some(run), finding))?,
        };
        self.review.apply(&mut finding);
        if let Some(run) = &mut run {
            run.is_new |= run.ends_in_known_crash && finding.is_red();
        }
        // Only `--only` shows these lines, and they would fill the memory.
        if self.only.is_empty() && finding.standing == Standing::Passed {
            finding.transcript = Vec::new();
        }
        Some((run, finding))
    }

    /// Whether the gate has made all checks of its plan, so that it can say what they have not exercised.
    pub(super) fn is_complete(&self, is_red: bool) -> bool {
        self.only.is_empty() && !(is_red && self.options.fail_fast) && !interrupt::interrupted()
    }

    /// With `--accept`, writes the differences to the file of `--accepted`.
    pub(super) fn write_accepted(&self, results: &Results) -> Result<(), Misuse> {
        self.review.write(&results.findings, &|name| results.findings.iter().any(|finding| finding.name == name))
    }

    /// Names what the build's answers are compared with.
    fn reference(&self) -> &'static str {
        match (&self.baseline, self.plan.profile) {
            (Some(_), _) => "the baseline",
            (None, ProfileName::Sanlock51) => "5.1.1",
            (None, _) => "3.8.5",
        }
    }

    /// Returns the command that repeats only the check with this name. `scenario` is the one that it runs, if any.
    fn command(&self, name: &str, scenario: Option<&Scenario>) -> String {
        let is_named = |candidate: &&Scenario| {
            is_own(candidate) || candidate.name == canary::NAME || !self.invocation.changes().is_empty()
        };
        let file = scenario.filter(is_named).map(|candidate| format!(" {}", self.invocation.words(candidate)));
        let baseline = self.baseline.as_ref().map_or("", |baseline| &baseline.option);
        format!(
            "leaselab gate{}{}{baseline} --only {}",
            file.unwrap_or_default(),
            self.invocation.programs,
            quoted(name)
        )
    }
}
