//! The search for a run that reveals a mutant, which is a deliberate bug in the hardened engine or its host. It runs
//! seeds of all scenarios (here also called stories) in turn until an invariant fails. That shows that the checks work.
//!
//! A search consists of rounds. Each round runs one seed of every scenario in which the hardened engine is expected to
//! hold, beginning with the scenarios that take few actions. The scenario `swarm` comes late and gets several seeds,
//! because it varies most. A mutant can be searched for several times, in campaigns with different seeds. The result of
//! a search depends only on the mutant and on the number of the campaign. Time only decides when the search gives up.

use lease_core::mutants::Mutant;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::{Expected, Scenario};
use scenario_run::case::Case;
use scenario_run::request::RunRequest;

/// The number of seeds in a campaign. The next campaign begins with the seed after them.
const SEEDS_OF_A_CAMPAIGN: u64 = 1_000_000;
/// The number of `swarm` seeds in one round.
const SWARM_SEEDS: u64 = 8;
/// The length of a scenario is measured up to about so many thousand actions.
const MEASURED_SLICES: u64 = 500;

/// The scenarios that a search runs.
#[derive(Clone, Debug)]
pub struct MutantTargets {
    /// The scenarios, in the order in which a round runs them.
    stories: Vec<Scenario>,
}

/// A run that has revealed a mutant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caught {
    /// The name of the violated invariant, `assertion` or `checker`.
    pub property: String,
    /// The name of the scenario.
    pub story: String,
    pub seed: u64,
}

/// The search for one mutant. It can be interrupted and continued.
#[derive(Clone, Debug)]
pub struct MutantSearch {
    mutant: Mutant,
    /// The first seed of the search's campaign.
    base: u64,
    /// The number of the next round, counted from 0.
    round: u64,
    /// How many seeds were run so far.
    pub seeds: u64,
}

impl MutantTargets {
    /// Selects the scenarios in which the hardened engine must hold. Runs seed 0 of each, and
    /// sorts them by their number of actions.
    pub fn new(stories: Vec<Scenario>) -> MutantTargets {
        let holds = |story: &Scenario| *story.expected(ProfileName::Hardened) == Expected::Holds;
        let mut by_actions = Vec::new();
        for story in stories.into_iter().filter(holds) {
            let mut slices = 0..MEASURED_SLICES;
            let outcome = RunRequest::of(&Case::new(&story, ProfileName::Hardened, 0))
                .go_on(|_| slices.next().is_some())
                .run()
                .outcome;
            by_actions.push((outcome.actions, story));
        }
        by_actions.sort_by_key(|(actions, _)| *actions);
        MutantTargets { stories: by_actions.into_iter().map(|(_, story)| story).collect() }
    }

    /// Whether no scenario suits the search for this mutant.
    pub fn lack(&self, mutant: Mutant) -> bool {
        self.suited_to(mutant).next().is_none()
    }

    /// Returns the scenarios with virtual machines for the mutant of the manager, and the others for any other mutant.
    /// Virtual machines ask an engine only for what other clients ask for, too.
    fn suited_to(&self, mutant: Mutant) -> impl Iterator<Item = &Scenario> {
        self.stories.iter().filter(move |story| story.vms.is_empty() != (mutant == Mutant::ManagerIgnoresGrace))
    }

    /// Returns the selected scenario with this name.
    pub fn story(&self, name: &str) -> Option<&Scenario> {
        self.stories.iter().find(|story| story.name == name)
    }

    /// Returns the settings of the run that has revealed a mutant, so that the caller can describe or record the run.
    /// `None`: its scenario is not among the targets.
    pub fn case(&self, mutant: Mutant, caught: &Caught) -> Option<Case<'_>> {
        let story = self.story(&caught.story)?;
        Some(Case::new(story, ProfileName::Hardened, caught.seed).with(Some(mutant)))
    }
}

impl MutantSearch {
    /// Creates a search that has run no seed yet. The number of the `campaign` chooses the range of seeds, and no two
    /// campaigns share a seed.
    pub fn new(mutant: Mutant, campaign: u64) -> MutantSearch {
        MutantSearch { mutant, base: campaign * SEEDS_OF_A_CAMPAIGN, round: 0, seeds: 0 }
    }

    /// Returns whether fewer than `round` rounds are complete.
    pub fn is_before(&self, round: u64) -> bool {
        self.round < round
    }

    /// Runs the next round, and counts its seeds. Before each seed, it asks `go_on` whether to continue. Returns the
    /// first run that reveals the mutant. `None`: no run did, or the round was stopped. Only a round that ran to its
    /// end counts as complete.
    pub fn round(&mut self, targets: &MutantTargets, go_on: &mut dyn FnMut() -> bool) -> Option<Caught> {
        for story in targets.suited_to(self.mutant) {
            let seeds = if story.name == "swarm" { SWARM_SEEDS } else { 1 };
            for seed in self.round * seeds..(self.round + 1) * seeds {
                if !go_on() {
                    return None;
                }
                let case = Case::new(story, ProfileName::Hardened, self.base + seed).with(Some(self.mutant));
                self.seeds += 1;
                let outcome = RunRequest::of(&case).go_on(|_| go_on()).run().outcome;
                let Some(property) = outcome.verdict.property().map(str::to_owned) else { continue };
                return Some(Caught { property, story: story.name.clone(), seed: self.base + seed });
            }
        }
        self.round += 1;
        None
    }
}
