//! The simulated seeds of a scenario as evidence for the [root-cause analysis](super::root_causes).
//!
//! The analysis finds a fix only by trying. It shrinks the run and replays it with each behaviour. If the violation
//! remains, the behaviour fixes nothing. Of the other behaviours, it takes the one with which the fewest of the
//! following seeds violate the same invariant. The seeds are needed because a behaviour may only have moved an I/O, and
//! with it everything that followed. Such luck does not hold in all seeds. In the end, the analysis leaves out each
//! behaviour alone. If no seed shows a violation then, the behaviour fixes nothing.
//!
//! The analysis never reads a clock. It calls `go_on` before each seed of a campaign and before each candidate of a
//! shrinking.

use crate::study::campaign::{Campaign, Summary};
use crate::study::request::Study;
use crate::study::root_causes::{Evidence, Fix, Names, Round, analyse, minimal_fixing_set};
use crate::trace::record::record;
use crate::trace::replay::replay;
use crate::trace::shrink::shrink;
use crate::trace::{Claim, Trace};
use model::history::Property;
use scenario_file::behaviours::Behaviours;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::panics::all_quietly;
use scenario_run::request::RunRequest;
use scenario_run::simulate::Outcome;
use std::collections::BTreeMap;
use std::ops::Range;

/// How many seeds are run to compare the behaviours that may fix a violation.
const COMPARED: u64 = 120;
/// The limit of candidates for one shrinking. It is enough for a small run.
const TRIED: u64 = 4_000;

/// The limits of an analysis.
#[derive(Clone, Copy)]
pub struct SeedBounds<'a> {
    /// The number of threads.
    pub jobs: usize,
    /// Returns whether to continue.
    pub go_on: &'a (dyn Fn() -> bool + Sync),
}

/// The violations of a scenario under `sanlock_3_8_5`, and the behaviours that fix each.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SeedAnalysis {
    /// The name of the scenario.
    pub story: String,
    pub seeds: Range<u64>,
    /// How many seeds violate each invariant under 3.8.5 without any change.
    pub before: BTreeMap<&'static str, u64>,
    /// In the order in which they were found.
    pub causes: Vec<SeedCause>,
    /// How many seeds show a violation with the behaviours of all causes enabled. Zero if everything is fixed.
    pub open: u64,
    /// How many seeds show a violation under `hardened`.
    pub hardened: u64,
    /// Whether the analysis was completed.
    pub finished: bool,
}

/// A violation, and the behaviours that fix it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SeedCause {
    /// The name of the violated invariant, or `assertion`.
    pub property: &'static str,
    pub seed: u64,
    /// A description of the violation, in one sentence.
    pub what: String,
    /// The shrunk run.
    pub trace: Box<Trace>,
    /// The behaviours that fix the violation, mostly one. Empty: not even all behaviours of `hardened` do.
    pub closed_by: Vec<&'static str>,
    /// How many seeds violate each invariant with the behaviours of all other causes, but without `closed_by`.
    pub without: BTreeMap<&'static str, u64>,
}

/// Finds the violations of a scenario and the behaviours that fix them.
///
/// # Errors
///
/// One line, if the behaviours cannot be written into the table of the scenario file.
pub fn root_causes_by_seeds(
    scenario: &Scenario,
    seeds: Range<u64>,
    bounds: &SeedBounds<'_>,
) -> Result<SeedAnalysis, String> {
    all_quietly(|| CauseSearch { scenario, seeds, bounds }.analysis())
}

/// Runs a range of seeds of one scenario, with different sets of behaviours enabled.
struct CauseSearch<'a> {
    scenario: &'a Scenario,
    seeds: Range<u64>,
    bounds: &'a SeedBounds<'a>,
}

impl Evidence for CauseSearch<'_> {
    type SearchResult = Summary;
    type Cause = SeedCause;

    /// Runs the seeds under 3.8.5 with these behaviours enabled, up to the first violation.
    fn search(&self, enabled_behaviours: Names<'_>) -> Result<Summary, String> {
        Ok(self.run_seeds(
            &self.scenario_with(enabled_behaviours)?,
            self.scenario.sanlock_profile(),
            self.seeds.clone(),
            true,
        ))
    }

    /// Describes the first violation of a campaign, and finds the behaviours that fix it. `candidates` has the
    /// preferred behaviours, and those of last resort. `None`: the campaign has no violation.
    fn fix(
        &self,
        result: &Summary,
        enabled_behaviours: Names<'_>,
        candidates: [Names<'_>; 2],
    ) -> Result<Option<Fix<Self>>, String> {
        let Some(found) = result.violations.first() else { return Ok(None) };
        let cause = self.find_cause(&self.scenario_with(enabled_behaviours)?, found, enabled_behaviours, candidates)?;
        // A search that was stopped has not shown that there is no fix.
        if cause.closed_by.is_empty() && !(self.bounds.go_on)() {
            return Ok(None);
        }
        Ok(Some(Fix { behaviours: cause.closed_by.clone(), cause, result: None }))
    }

    /// For each cause of a round (one pass of the analysis), runs the seeds without the behaviours that fix this cause,
    /// and stores the counts of violations in the cause. Returns the behaviours of the first cause whose fix no seed
    /// needs, other than those in `known`. Empty if the caller has stopped the analysis, because the counts are then
    /// incomplete.
    fn superfluous(&self, round: &mut Round<Self>, known: Names<'_>) -> Result<Vec<&'static str>, String> {
        let mut unneeded = Vec::new();
        for cause in &mut round.causes {
            let kept = round
                .enabled_behaviours
                .iter()
                .copied()
                .filter(|name| !cause.closed_by.contains(name))
                .collect::<Vec<_>>();
            cause.without = self.count_violations(&self.scenario_with(&kept)?, self.scenario.sanlock_profile()).0;
            // Only one cause at a time: two may each be superfluous only as long as the other stays.
            if cause.without.is_empty() && unneeded.is_empty() {
                unneeded.extend(cause.closed_by.iter().filter(|name| !known.contains(name)));
            }
        }
        Ok(if (self.bounds.go_on)() { unneeded } else { Vec::new() })
    }
}

impl CauseSearch<'_> {
    /// Finds all causes, and counts the failing seeds before their fixes, after them, and under `hardened`.
    fn analysis(&self) -> Result<SeedAnalysis, String> {
        let unchanged = self.scenario_with(&[])?;
        let (before, all_were_run_before) = self.count_violations(&unchanged, self.scenario.sanlock_profile());
        let hardened = sum(&self.count_violations(&unchanged, ProfileName::Hardened).0);
        let Round { causes, enabled_behaviours, .. } = analyse(self, &Behaviours::names().collect::<Vec<_>>())?;
        let (open, all_were_run) =
            self.count_violations(&self.scenario_with(&enabled_behaviours)?, self.scenario.sanlock_profile());
        let (story, seeds) = (self.scenario.name.clone(), self.seeds.clone());
        Ok(SeedAnalysis {
            story,
            seeds,
            before,
            causes,
            open: sum(&open),
            hardened,
            finished: all_were_run_before && all_were_run,
        })
    }

    /// Shrinks the violating run `found`, and finds the behaviours that fix it: among the preferred ones in `first`,
    /// then among `last`, then among both.
    fn find_cause(
        &self,
        scenario: &Scenario,
        found: &Outcome,
        enabled_behaviours: Names<'_>,
        [first, last]: [Names<'_>; 2],
    ) -> Result<SeedCause, String> {
        let (_, trace) = record(&Case::new(scenario, self.scenario.sanlock_profile(), found.seed));
        let mut tried = 0;
        let mut go_on = || {
            tried += 1;
            tried < TRIED && (self.bounds.go_on)()
        };
        // A run that cannot be shrunk stays as it is.
        let trace = shrink(&trace, &mut go_on).map_or(trace, |shrunk| shrunk.trace);
        let mut closed_by = Vec::new();
        // In each group, a single behaviour is preferred to a combination.
        for left in [first, last] {
            if closed_by.is_empty() {
                closed_by.extend(self.best_single_fix(&trace, found, enabled_behaviours, left)?);
            }
            if closed_by.is_empty() {
                closed_by = self.combined_fix(&trace, enabled_behaviours, left)?;
            }
        }
        if closed_by.is_empty() {
            closed_by = self.combined_fix(&trace, enabled_behaviours, &[first, last].concat())?;
        }
        Ok(SeedCause {
            property: found.verdict.property().expect("only violations are kept"),
            seed: found.seed,
            what: found.verdict.to_string(),
            trace: Box::new(trace),
            closed_by,
            without: BTreeMap::new(),
        })
    }

    /// Tries each behaviour in `left` in addition to the enabled ones. Of those that fix the trace, returns the one
    /// with which the fewest seeds from `found` on violate the invariant that `found` violates. `None`: no single
    /// behaviour fixes the trace.
    fn best_single_fix(
        &self,
        trace: &Trace,
        found: &Outcome,
        enabled_behaviours: Names<'_>,
        left: Names<'_>,
    ) -> Result<Option<&'static str>, String> {
        let mut best: Option<((u64, u64), &'static str)> = None;
        for name in left {
            let with_this_one = [enabled_behaviours, &[*name]].concat();
            if self.still_violates(trace, &with_this_one)? {
                continue;
            }
            let seeds = found.seed..self.seeds.end.min(found.seed + COMPARED);
            let violated = self
                .run_seeds(&self.scenario_with(&with_this_one)?, self.scenario.sanlock_profile(), seeds, false)
                .violating;
            let same_violations =
                found.verdict.property().and_then(|property| violated.get(property)).copied().unwrap_or(0);
            // Between equals, the behaviour with fewer violations of any kind wins.
            let cost = (same_violations, sum(&violated));
            if best.is_none_or(|(least, _)| cost < least) {
                best = Some((cost, name));
            }
        }
        Ok(best.map(|(_, name)| name))
    }

    /// Returns a set of behaviours from `left` that together, and in addition to the enabled ones, fix the trace. Empty
    /// if not even all of `left` fix it.
    fn combined_fix(
        &self,
        trace: &Trace,
        enabled_behaviours: Names<'_>,
        left: Names<'_>,
    ) -> Result<Vec<&'static str>, String> {
        let fixes =
            |set: Names<'_>| Ok((!self.still_violates(trace, &[enabled_behaviours, set].concat())?).then_some(()));
        Ok(minimal_fixing_set(left, fixes)?.map_or_else(Vec::new, |(set, ())| set))
    }

    /// Returns whether the trace still ends with its own verdict when it is replayed with these behaviours. If the
    /// violation is a missed deadline, a replay cannot answer this, because the trace itself states that nothing
    /// happened in time. Then the seed is run again. Once the caller has stopped the analysis, nothing counts as a fix.
    fn still_violates(&self, trace: &Trace, enabled_behaviours: &[&str]) -> Result<bool, String> {
        if !(self.bounds.go_on)() {
            return Ok(true);
        }
        let trace = trace.with_scenario(self.scenario_with(enabled_behaviours)?);
        if trace.verdict == Claim::Violated(Property::Progress) {
            let outcome = RunRequest::of(&Case::new(&trace.scenario, trace.profile, trace.seed)).run().outcome;
            return Ok(Claim::of(&outcome.verdict) == trace.verdict);
        }
        let replayed = replay(&trace, &trace.case(), &mut ());
        Ok(Claim::of(&replayed.verdict) == trace.verdict)
    }

    /// Returns the scenario with these behaviours added to 3.8.5.
    fn scenario_with(&self, behaviours: &[&str]) -> Result<Scenario, String> {
        let with = behaviours.iter().map(|name| (*name).to_owned()).collect();
        self.scenario.with_behaviours(&Behaviours { with, ..Behaviours::default() })
    }

    /// Runs these seeds of a scenario while the caller allows it. `first_only`: whether the first violation ends the
    /// campaign.
    fn run_seeds(&self, scenario: &Scenario, profile: ProfileName, seeds: Range<u64>, first_only: bool) -> Summary {
        let campaign =
            Campaign { scenario, profile, seeds, jobs: self.bounds.jobs, stop_at_violation: first_only, prepare: None };
        let go_on = self.bounds.go_on;
        Study::of(&campaign).may_begin(go_on).go_on(&|_, _| go_on()).run(&mut |_| {}).summary
    }

    /// Counts the seeds that violate each invariant. Also returns whether all seeds were run.
    fn count_violations(&self, scenario: &Scenario, profile: ProfileName) -> (BTreeMap<&'static str, u64>, bool) {
        let summary = self.run_seeds(scenario, profile, self.seeds.clone(), false);
        (summary.violating, summary.complete)
    }
}

/// Returns how many seeds violate any invariant, given the count for each invariant.
fn sum(counts: &BTreeMap<&str, u64>) -> u64 {
    counts.values().sum()
}
