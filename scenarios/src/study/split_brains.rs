//! Searches seeds for split brains alone, and finds the known bugs whose fixes together leave none.
//!
//! A fix that moves one I/O gives each seed another run, so a rare split brain vanishes with almost any fix. A bug that
//! was recorded for that reason would hide a later split brain. So each bug needs a proof from [`FlawSearch`].

use crate::study::parallel::map_in_parallel;
use crate::trace::cause::{Effort, FlawSearch};
use crate::trace::record::record_while;
use model::history::Property;
use scenario_file::acceptance::{Acceptance, Causes, with_fixes};
use scenario_file::behaviours::Behaviours;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::outcome::Verdict;
use scenario_run::request::RunRequest;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// After so many split brains without a proved cause, they get the long search.
const UNEXPLAINED_MAX: usize = 6;
/// How many seeds show whether a fault beyond the fault model causes a split brain by itself.
const SEEDS_BEYOND: u64 = 20;

#[derive(Clone, Copy)]
pub struct SplitBrainSearch<'a> {
    profile: ProfileName,
    jobs: usize,
    go_on: &'a (dyn Fn() -> bool + Sync),
    prepare: &'a (dyn Fn(&mut Case<'_>) + Sync),
    acceptance: Acceptance,
}

impl<'a> SplitBrainSearch<'a> {
    /// Once `go_on` has returned false, a search that finds nothing proves nothing.
    pub fn new(profile: ProfileName, jobs: usize, go_on: &'a (dyn Fn() -> bool + Sync)) -> SplitBrainSearch<'a> {
        SplitBrainSearch { profile, jobs, go_on, prepare: &|_| (), acceptance: Acceptance::of_all_but_split_brains() }
    }

    /// Changes each case before it runs.
    pub(super) fn preparing(self, prepare: &'a (dyn Fn(&mut Case<'_>) + Sync)) -> SplitBrainSearch<'a> {
        SplitBrainSearch { prepare, ..self }
    }

    /// Searches for what `acceptance` does not accept.
    pub(super) fn past(self, acceptance: Acceptance) -> SplitBrainSearch<'a> {
        SplitBrainSearch { acceptance, ..self }
    }

    /// Returns the first of these seeds that has a split brain, with its invariant.
    pub fn first(self, scenario: &Scenario, seeds: impl Iterator<Item = u64> + Send) -> Option<(u64, Property)> {
        let has_only_leases = scenario.vms.is_empty() && scenario.lvm.is_empty() && scenario.pool.is_none();
        let is_found = AtomicBool::new(false);
        let found =
            map_in_parallel(seeds, self.jobs, &|| (self.go_on)() && !is_found.load(Ordering::Relaxed), |seed| {
                let mut case = Case::new(scenario, self.profile, seed);
                (self.prepare)(&mut case);
                case.wanted = case.wanted.or(has_only_leases.then_some(Property::Exclusion));
                let request = RunRequest::of(&case).past(self.acceptance);
                let Verdict::Violated(violation) = request.go_on(|_| (self.go_on)()).verdict()? else { return None };
                // The checks that were left out can give a run overtime, and each command has them.
                case.wanted
                    .is_none_or(|_| !RunRequest::of(&case).go_on(|_| (self.go_on)()).run().outcome.verdict.holds())
                    .then_some(())?;
                is_found.store(true, Ordering::Relaxed);
                Some((seed, violation.property))
            });
        found.into_iter().flatten().next()
    }

    /// Returns the known bugs that provably act in the split brain of a seed. Empty: it remains with all fixes. `None`:
    /// the seed has none, or its cause was not found.
    pub fn cause_in(self, scenario: &Scenario, seed: u64) -> Option<Vec<&'static str>> {
        let found = self.first(scenario, [seed].into_iter())?;
        let repaired = with_fixes(scenario, &Behaviours::names().collect::<Vec<_>>());
        // With the fixes, the same split brain may need another seed.
        let others = 0..if scenario.beyond { SEEDS_BEYOND } else { 0 };
        if self.first(&repaired, [seed].into_iter().chain(others)).is_some() {
            return Some(Vec::new());
        }
        self.bugs_behind(scenario, found, Effort::usual(self.go_on))
    }

    /// Adds to the `known` bugs until none of the `seeds` has a split brain with their fixes. The `spare` seeds
    /// may show further bugs, but a split brain there need not be explained.
    pub(super) fn causes(
        self,
        scenario: &Scenario,
        mut known: Vec<&'static str>,
        seeds: &[u64],
        spare: Range<u64>,
    ) -> Causes {
        if !self.profile.is_sanlock() {
            return Causes::Any;
        }
        let repaired = with_fixes(scenario, &Behaviours::names().collect::<Vec<_>>());
        let is_spare = |seed| !seeds.contains(&seed);
        let mut seeds = seeds.iter().copied().chain(spare.filter(|seed| is_spare(*seed))).collect::<Vec<_>>();
        loop {
            match self.further_bugs(&with_fixes(scenario, &known), &repaired, &mut seeds, &is_spare) {
                Some(bugs) if bugs.is_empty() && !known.is_empty() => return Causes::of(&known),
                Some(bugs) if !bugs.iter().all(|bug| known.contains(bug)) => known.extend(bugs),
                _ => return Causes::Any,
            }
        }
    }

    /// Returns the bugs behind one split brain, and moves the seeds that were searched to the end. Empty: no seed has
    /// one. `None`: no known bug explains them.
    fn further_bugs(
        self,
        scenario: &Scenario,
        repaired: &Scenario,
        seeds: &mut [u64],
        is_spare: &dyn Fn(u64) -> bool,
    ) -> Option<Vec<&'static str>> {
        let (mut searched, mut unexplained) = (0, Vec::new());
        while unexplained.len() < UNEXPLAINED_MAX
            && let Some(found @ (seed, _)) = self.first(scenario, seeds[searched..].iter().copied())
        {
            searched = 1 + seeds.iter().position(|it| *it == seed)?;
            if self.first(repaired, [seed].into_iter()).is_some() {
                is_spare(seed).then_some(())?;
                continue;
            }
            if let bugs @ Some(_) = self.bugs_behind(scenario, found, Effort::usual(self.go_on)) {
                seeds.rotate_left(searched - 1);
                return bugs;
            }
            unexplained.extend((!is_spare(seed)).then_some(found));
        }
        if unexplained.is_empty() {
            return Some(Vec::new());
        }
        unexplained.into_iter().find_map(|found| self.bugs_behind(scenario, found, Effort::long(self.go_on)))
    }

    fn bugs_behind(
        self,
        scenario: &Scenario,
        (seed, property): (u64, Property),
        effort: Effort<'_>,
    ) -> Option<Vec<&'static str>> {
        let case = Case { wanted: Some(property), ..Case::new(scenario, self.profile, seed) };
        let (outcome, trace) = record_while(&case, &mut (), self.go_on);
        let Verdict::Violated(violation) = &outcome.verdict else { return None };
        let flaws = FlawSearch::new(&trace, violation, effort).acting();
        Some(flaws.iter().filter_map(|flaw| flaw.behaviour()).collect::<Vec<_>>()).filter(|bugs| !bugs.is_empty())
    }
}
