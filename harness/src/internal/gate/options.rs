//! The options and limits that all steps of a gate share.

use super::plan::{Depth, FIRST_SEEDS};
use crate::internal::campaigns::{CampaignOptions, Seeds, Subject};
use lease_core::mutants::Mutant;
use model::history::Property;
use scenarios::{Experiment, Policy, ProfileName, RunKind, RunRequest, Runner};
use std::ops::Range;

/// A bug in the engine may enlarge a state space. The search stops when the space has this many times the expected
/// states.
pub(crate) const GROWTH_MAX: u64 = 4;
/// The memory for a search, in bytes.
pub const WORLDS_MEMORY: u64 = 2 << 30;

#[derive(Clone, Copy)]
pub struct GateOptions {
    pub depth: Depth,
    /// Where the seeds of each scenario begin.
    pub first_seed: u64,
    /// How many seeds each scenario gets. `None`: that depends on its cost.
    pub seed_count: Option<u64>,
    /// The number of threads.
    pub jobs: usize,
    /// Whether all checks are skipped, to see that the canary notices that.
    pub blind: bool,
    /// Whether the gate ends at the first wrong verdict that is not stale.
    pub fail_fast: bool,
    /// A deliberate bug in the hardened engine, to see that the gate finds it.
    pub mutant: Option<Mutant>,
    /// The only invariant that is checked. `None`: all are.
    pub property: Option<Property>,
}

impl GateOptions {
    pub fn new(depth: Depth, jobs: usize) -> GateOptions {
        GateOptions {
            depth,
            first_seed: 0,
            seed_count: None,
            jobs,
            blind: false,
            fail_fast: false,
            mutant: None,
            property: None,
        }
    }

    pub fn with_seeds(self, seeds: Option<Range<u64>>) -> GateOptions {
        seeds.map_or(self, |it| GateOptions { first_seed: it.start, seed_count: Some(it.end - it.start), ..self })
    }

    /// Returns the seeds that the user has chosen, or else the `usual` number of them.
    pub fn seeds(self, usual: u64) -> Range<u64> {
        self.first_seed..self.first_seed.saturating_add(self.seed_count.unwrap_or(usual))
    }

    /// Returns the seeds that the gate gives a file. Its first runs show what one costs.
    pub fn seeds_of(self, experiment: &Experiment<'_>, runner: Runner<'_>) -> Range<u64> {
        let (first, may_go_on) = (self.first_seed..self.first_seed + FIRST_SEEDS, runner.may_go_on);
        let actions = experiment.sample(RunKind::Plain, first, runner, |case| {
            Some(RunRequest::of(&case).go_on(|_| may_go_on()).run().outcome.actions)
        });
        let subject = Subject { scenario: experiment.scenario(), profile: experiment.profile() };
        self.seeds(self.depth.seeds(subject, actions.iter().sum::<u64>() / FIRST_SEEDS))
    }

    /// Returns the options for a campaign over these seeds under a profile, with the gate's threads, deliberate bug and
    /// `blind`.
    pub fn campaign(self, seeds: Seeds, profile: ProfileName) -> CampaignOptions {
        CampaignOptions {
            blind: self.blind,
            mutant: self.mutant_of(profile),
            property: self.property,
            policy: if self.property.is_some() { Policy::OneInvariant } else { Policy::AsWritten },
            ..CampaignOptions::new(seeds, self.jobs)
        }
    }

    /// Returns the deliberate bug for runs under this profile. `None` for all profiles but `hardened`.
    pub fn mutant_of(self, profile: ProfileName) -> Option<Mutant> {
        self.mutant.filter(|_| profile == ProfileName::Hardened)
    }
}
