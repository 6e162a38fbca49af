//! Runs seeds, and counts those with some harm. These runs take nearly all the time of a page. So a [`Series`] makes
//! each run once, and only when a count needs it.

use super::{Count, RUNS};
use lease_core::mutants::Mutant;
use model::harm::Killer;
use model::history::Property;
use reports::account::Observer;
use scenarios::{Case, Outcome, ProfileName, RunReport, RunRequest, Scenario};

/// The runs with one change end after about this many actions, however few are done. That takes half a second.
const ACTIONS: u64 = 600_000;
/// The number of actions between two calls of the callback of [`RunRequest::go_on`].
const SLICE: u64 = 1_024;

/// The harm whose runs are counted.
#[derive(Clone, Copy)]
pub(super) enum Measure {
    /// The property is violated, or an assertion fails.
    Violated(Property),
    /// The same, or an I/O error pauses a VM.
    IoError(Property),
    /// A host gives its leases up because it could not renew them.
    LostLeases,
    /// A virtual machine runs on two hosts at once.
    TwoCopies,
}

/// Makes runs that share a budget of [`ACTIONS`] actions, while `go_on` returns true.
struct Runner<'a> {
    measure: Measure,
    go_on: &'a dyn Fn() -> bool,
    /// The part of the budget that is spent.
    actions: u64,
}

impl Runner<'_> {
    /// Runs a case, and returns whether it has the harm. `None`: the run was cut short, and does not count.
    fn has_harm(&mut self, mut case: Case<'_>) -> Option<bool> {
        let mut has_budget = |_| {
            self.actions += SLICE;
            self.actions < ACTIONS && (self.go_on)()
        };
        // Only a violation of this property ends the run.
        let wanted = match self.measure {
            Measure::Violated(property) | Measure::IoError(property) => property,
            _ => Property::Exclusion,
        };
        case.wanted = Some(wanted);
        // The verdict is enough for this measure, so no observer is needed.
        if let Measure::Violated(_) = self.measure {
            return Some(!RunRequest::of(&case).go_on(&mut has_budget).verdict()?.holds());
        }
        if let Measure::IoError(_) = self.measure {
            let RunReport { outcome, harm, .. } = RunRequest::of(&case).go_on(&mut has_budget).run();
            let has_error = harm.pauses > 0 || harm.kills.iter().any(|kill| kill.by == Killer::Agent);
            return (!outcome.stopped).then(|| has_error || !outcome.verdict.holds());
        }
        let mut observer = Observer::new(&case);
        let Outcome { stopped, verdict, .. } =
            RunRequest::of(&case).sink(&mut observer).go_on(&mut has_budget).run().outcome;
        (!stopped).then(|| match self.measure {
            Measure::LostLeases => observer.has_lost_leases(),
            // A run with two owners ends just before the second copy begins to run.
            _ => observer.has_two_copies() || !verdict.holds(),
        })
    }
}

/// Makes one run. `None`: it takes more than [`ACTIONS`] actions, or `go_on` has returned false.
pub(super) fn report_of(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<RunReport> {
    let mut actions = 0;
    let has_budget = |_| {
        actions += SLICE;
        actions < ACTIONS && go_on()
    };
    Some(RunRequest::of(case).go_on(has_budget).run()).filter(|report| !report.outcome.stopped)
}

/// The sign test: whether a fair coin gives a result as good as `better` against `worse` at most once in 2 to the power
/// of `sure`. There are at most [`RUNS`] throws.
fn is_beyond_chance(better: u32, worse: u32, sure: u32) -> bool {
    let throws = better + worse;
    let (mut ways, mut as_good) = (1_u128, 1_u128);
    for bad in 1..=worse {
        ways = ways * u128::from(throws - bad + 1) / u128::from(bad);
        as_good += ways;
    }
    as_good << sure <= 1 << throws
}

impl Count {
    fn add_run(&mut self, seed: u64, has_harm: bool) {
        self.runs += 1;
        self.found += u64::from(has_harm);
        self.first_seed = self.first_seed.or(has_harm.then_some(seed));
    }
}

/// Runs the cases, and counts those in which `measure` happens. Ends early after [`ACTIONS`] actions, or when `go_on`
/// returns false.
pub(super) fn count_runs<'a>(
    cases: impl Iterator<Item = Case<'a>>,
    measure: Measure,
    go_on: &dyn Fn() -> bool,
) -> Count {
    let (mut runner, mut count) = (Runner { measure, go_on, actions: 0 }, Count::default());
    for case in cases {
        let seed = case.seed;
        let Some(has_harm) = runner.has_harm(case) else { break };
        count.add_run(seed, has_harm);
    }
    count
}

/// The runs of successive seeds of one scenario, as far as they are made. Each count is that which [`count_runs`] would
/// return for the same seeds, whatever was counted before.
pub(super) struct Series<'a> {
    scenario: Scenario,
    profile: ProfileName,
    mutant: Option<Mutant>,
    first_seed: u64,
    runner: Runner<'a>,
    /// Whether each run has the harm.
    harms: Vec<bool>,
    /// Whether there are no further runs.
    is_over: bool,
}

impl<'a> Series<'a> {
    /// Begins a series with the seed of the original run, so that a rare finding is among its runs. A scenario that is
    /// searched completely has no seeds.
    pub(super) fn new(
        scenario: Scenario,
        profile: ProfileName,
        first_seed: u64,
        measure: Measure,
        go_on: &'a dyn Fn() -> bool,
    ) -> Series<'a> {
        let (runner, is_over) = (Runner { measure, go_on, actions: 0 }, scenario.check.is_some());
        Series { scenario, profile, mutant: None, first_seed, runner, harms: Vec::new(), is_over }
    }

    /// Returns the series with this mutant in every host. Call this before the first count.
    pub(super) fn with(self, mutant: Option<Mutant>) -> Series<'a> {
        Series { mutant, ..self }
    }

    pub(super) fn measure(&self) -> Measure {
        self.runner.measure
    }

    /// Returns the number of runs that are made.
    pub(super) fn made(&self) -> u64 {
        self.harms.len() as u64
    }

    /// Whether so many seeds after the first have the harm that a change could be better beyond chance.
    pub(super) fn is_often_enough(&mut self, sure: u32) -> bool {
        let needed = u64::from(sure) + self.count(1).found;
        self.count_until_above(RUNS, needed - 1).found == needed
    }

    /// Compares the same seeds in pairs, and returns whether this series has at most a quarter of the harm of
    /// `unchanged`, and less beyond chance. The first seed does not count, because it was chosen for its harm.
    pub(super) fn is_better_than(&mut self, unchanged: &mut Series<'_>, sure: u32) -> bool {
        if !unchanged.is_often_enough(sure) {
            return false;
        }
        let (mut better, mut worse, mut both) = (0, 0, 0);
        for runs in 2..=RUNS {
            if unchanged.count(runs).runs < runs || self.count(runs).runs < runs {
                break;
            }
            match (unchanged.harms[runs as usize - 1], self.harms[runs as usize - 1]) {
                (true, false) => better += 1,
                (false, true) => worse += 1,
                (true, true) => both += 1,
                (false, false) => {}
            }
            let (before, after) = (better + both, worse + both);
            if 4 * after <= before && is_beyond_chance(better, worse, sure) {
                return true;
            }
            // More seeds would hardly save a change that leaves more than half of the harm.
            if after > 2 + before / 2 {
                break;
            }
        }
        false
    }

    /// Counts the harm in up to `runs` runs.
    pub(super) fn count(&mut self, runs: u64) -> Count {
        self.count_until_above(runs, runs)
    }

    pub(super) fn counted(&self, runs: u64) -> Count {
        let mut count = Count::default();
        for (index, has_harm) in (0..runs).zip(&self.harms) {
            count.add_run(self.first_seed.wrapping_add(index), *has_harm);
        }
        count
    }

    /// Counts like [`Series::count`], but ends as soon as more than `found_max` runs have the harm.
    pub(super) fn count_until_above(&mut self, runs: u64, found_max: u64) -> Count {
        let mut count = Count::default();
        while count.runs < runs && count.found <= found_max {
            let (index, seed) = (count.runs as usize, self.first_seed.wrapping_add(count.runs));
            if index == self.harms.len() && !self.is_over {
                let has_harm = self.runner.has_harm(Case::new(&self.scenario, self.profile, seed).with(self.mutant));
                self.is_over = has_harm.is_none();
                if let Some(has_harm) = has_harm {
                    self.harms.push(has_harm);
                }
            }
            let Some(has_harm) = self.harms.get(index) else { break };
            count.add_run(seed, *has_harm);
        }
        count
    }
}
