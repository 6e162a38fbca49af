//! Runs seeds, and counts those with some harm. These runs take nearly all the time of a page. So a [`Series`] makes
//! each run once, and only when a count needs it.

use super::Count;
use lease_core::mutants::Mutant;
use model::history::Property;
use reports::account::Observer;
use scenarios::{Case, Claim, Outcome, ProfileName, RunRequest, Scenario};

/// The runs with one change end after about this many actions, however few are done. That takes half a second.
const ACTIONS: u64 = 600_000;
/// The number of actions between two calls of the callback of [`RunRequest::go_on`].
const SLICE: u64 = 1_024;

/// The harm whose runs are counted.
#[derive(Clone, Copy)]
pub(super) enum Measure {
    Violated(Property),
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
        let wanted = if let Measure::Violated(property) = self.measure { property } else { Property::Exclusion };
        case.wanted = Some(wanted);
        // The verdict is enough for this measure, so no observer is needed.
        if let Measure::Violated(property) = self.measure {
            return Some(
                Claim::of(&RunRequest::of(&case).go_on(&mut has_budget).verdict()?) == Claim::Violated(property),
            );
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
    pub(super) scenario: Scenario,
    pub(super) profile: ProfileName,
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
                self.harms.extend(has_harm);
            }
            let Some(has_harm) = self.harms.get(index) else { break };
            count.add_run(seed, *has_harm);
        }
        count
    }
}
