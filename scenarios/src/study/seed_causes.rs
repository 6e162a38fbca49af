//! The simulated seeds of a scenario as evidence for the [root-cause analysis](super::root_causes).
//!
//! [The search for causes](crate::trace::cause) says which behaviour fixes a violation. If it proves none, the analysis goes on
//! with a smallest set that prevents the shrunk run. In the end, it leaves out the behaviours of each cause alone. If no
//! seed shows a violation then, they fix nothing.
//!
//! The analysis never reads a clock. It calls `go_on` before each seed of a campaign and before each candidate of a
//! shrinking.

use crate::study::campaign::{Campaign, Summary};
use crate::study::request::Study;
use crate::study::root_causes::{Evidence, Fix, Names, Round, analyse, minimal_fixing_set};
use crate::trace::Trace;
use crate::trace::cause::{Changed, Effect, Effort, Flaw, FlawSearch};
use crate::trace::record::record;
use crate::trace::shrink::shrink_events;
use scenario_file::behaviours::Behaviours;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::panics::all_quietly;
use scenario_run::simulate::{Outcome, Verdict};
use std::collections::BTreeMap;
use std::ops::Range;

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
        let cause = self.find_cause(&self.scenario_with(enabled_behaviours)?, found, candidates)?;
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
    /// then among `last`.
    fn find_cause(
        &self,
        scenario: &Scenario,
        found: &Outcome,
        [first, last]: [Names<'_>; 2],
    ) -> Result<SeedCause, String> {
        let (_, trace) = record(&Case::new(scenario, self.scenario.sanlock_profile(), found.seed));
        let mut tried = 0;
        let mut go_on = || {
            tried += 1;
            tried < TRIED && (self.bounds.go_on)()
        };
        // A run that cannot be shrunk stays as it is.
        let small = shrink_events(&trace, &mut go_on).map_or_else(|_| trace.clone(), |shrunk| shrunk.trace);
        let mut closed_by = Vec::new();
        if let Verdict::Violated(violation) = &found.verdict {
            let effort = Effort::long(self.bounds.go_on);
            let needed = FlawSearch::new(&trace, violation, effort).blame().flaws;
            let is_needed = |name: &&'static str| needed.contains(&Flaw::Behaviour(name));
            closed_by.extend([first, last].concat().into_iter().find(is_needed));
            let search = FlawSearch::new(&small, violation, effort);
            let prevents = |set: Names<'_>| {
                let flaws = set.iter().copied().map(Flaw::Behaviour).collect::<Vec<_>>();
                Ok((search.effect_of(&Changed::by_fixing(&flaws, &small)) == Some(Effect::Gone)).then_some(()))
            };
            if closed_by.is_empty() {
                closed_by =
                    minimal_fixing_set(&[first, last].concat(), prevents)?.map_or_else(Vec::new, |(set, ())| set);
            }
        }
        Ok(SeedCause {
            property: found.verdict.property().expect("only violations are kept"),
            seed: found.seed,
            what: found.verdict.to_string(),
            trace: Box::new(small),
            closed_by,
            without: BTreeMap::new(),
        })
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
