//! Witnesses: the seeds that show the expected violations of a scenario, and the search for them.
//!
//! Only the first violation of a seed counts, because later ones may be its consequences. If several seeds violate the
//! same invariant, the one with the fewest actions is the witness, because it is the fastest to run and to read.
//!
//! The table `[expect]` of a scenario file states the result for each profile, with its witnesses.

use crate::study::campaign::Campaign;
use crate::study::request::Study;
use model::history::Property;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::{Scenario, Witness};
use scenario_run::case::Case;
use scenario_run::request::RunRequest;
use scenario_run::simulate::Outcome;
use std::collections::BTreeMap;
use std::ops::Range;

/// The seeds that are searched for a violation if its witness no longer shows it. Their number is fixed, so that no
/// verdict depends on time.
pub const SEARCHED: Range<u64> = 0..400;

/// The first violations in the seeds of a scenario.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Found {
    /// For each violated invariant, the seed that shows it with the fewest actions.
    pub witnesses: Vec<Witness>,
    /// The first seed with a failed assertion of the engine or the world, and its message. No scenario file can expect
    /// that.
    pub asserted: Option<(u64, String)>,
    /// Whether all seeds were run.
    pub complete: bool,
}

/// Runs these seeds of a scenario, and the witnesses that its file names, each to its first violation. Uses `jobs`
/// threads, and stops when `keep_going` returns false. Returns the shortest witness of each violated invariant, and the
/// first failed assertion.
pub fn find_witnesses(
    scenario: &Scenario,
    profile: ProfileName,
    seeds: Range<u64>,
    jobs: usize,
    keep_going: &(dyn Fn() -> bool + Sync),
) -> Found {
    let campaign = Campaign { scenario, profile, seeds, jobs, stop_at_violation: false, prepare: None };
    // For each invariant: the number of actions, and the seed.
    let mut shortest = BTreeMap::<Property, (u64, u64)>::new();
    let mut asserted = None;
    let mut note_outcome = |outcome: &Outcome| {
        let Some(id) = outcome.verdict.property() else { return };
        match Property::from_id(id) {
            Some(property) => {
                let this = (outcome.actions, outcome.seed);
                shortest.entry(property).and_modify(|known| *known = this.min(*known)).or_insert(this);
            }
            // A failure that names no invariant is an assertion.
            None if asserted.is_none() => asserted = Some((outcome.seed, outcome.verdict.to_string())),
            None => {}
        }
    };
    let summary = Study::of(&campaign)
        .may_begin(keep_going)
        .go_on(&|_, _| keep_going())
        .run(&mut |report| note_outcome(&report.outcome))
        .summary;

    // Run the witnesses of the file that are outside these seeds.
    let known = scenario.expected(profile).witnesses().iter().filter_map(|witness| witness.seed);
    let elsewhere = known.filter(|seed| !campaign.seeds.contains(seed));
    let mut complete = summary.complete;
    for seed in elsewhere {
        let outcome = RunRequest::of(&Case::new(scenario, profile, seed)).go_on(|_| keep_going()).run().outcome;
        complete &= !outcome.stopped;
        note_outcome(&outcome);
    }
    let witnesses = shortest.into_iter().map(|(property, (_, seed))| Witness { property, seed: Some(seed) });
    Found { witnesses: witnesses.collect(), asserted, complete }
}
