//! Takes a scenario with or without `[check]` to its search.

use super::derived;
use super::past_expected::search_past_expected;
use super::search::{Answer, SearchOptions, Subject};
use crate::internal::misuse::Misuse;
use crate::internal::supervisor::Supervisor;
use lease_core::mutants::Mutant;
use model::history::Property;
use reports::scope::Skipped;
use scenarios::{CheckPlan, DerivedWorlds, ProfileName, Scenario, WorldShape};

/// A scenario with or without `[check]`, and the choices that a [`Subject`] has.
#[derive(Clone, Copy)]
pub struct FileSubject<'a> {
    pub scenario: &'a Scenario,
    pub profile: ProfileName,
    pub mutant: Option<Mutant>,
    pub only: Option<Property>,
    /// The names of the reductions that are switched off.
    pub reductions: &'a [String],
    /// Whether a violation counts although it needs more than the file allows.
    pub counts_beyond: bool,
    /// Whether the worlds with time have no limit on their states within the file.
    pub is_exhaustive: bool,
    /// The command that repeats the search. `None`: it has no options but the profile.
    pub command: Option<&'a str>,
}

impl<'a> FileSubject<'a> {
    pub fn new(scenario: &'a Scenario, profile: ProfileName) -> FileSubject<'a> {
        FileSubject {
            scenario,
            profile,
            mutant: None,
            only: None,
            reductions: &[],
            counts_beyond: false,
            is_exhaustive: false,
            command: None,
        }
    }

    /// Returns the reason if the file has no world, and none can be derived.
    pub fn without_worlds(&self) -> Option<Skipped> {
        let has_contest = self.scenario.hosts.len() > 1
            && (self.profile != ProfileName::WithoutLeases || !self.scenario.vms.is_empty());
        (self.scenario.check.is_none() && !has_contest)
            .then(|| Skipped::new(self.scenario, self.profile, "no two hosts request a lease".to_owned()))
    }

    /// Searches the file's own world, or else the derived ones.
    pub fn search(&self, options: &SearchOptions, supervisor: &dyn Supervisor) -> Result<Answer, Misuse> {
        match self.scenario.check {
            Some(_) => {
                search_past_expected(&self.in_world(self.scenario, &self.plan_of(self.scenario)?), options, supervisor)
            }
            None => derived::search(self, options, supervisor),
        }
    }

    /// Returns the one world for work that takes only one: the file's own, or that of two hosts which ask twice, or without
    /// leases that of the manager.
    pub fn main_world(&self) -> Result<(Scenario, CheckPlan), Misuse> {
        let mut world = self.scenario.clone();
        if world.check.is_none() {
            let shape =
                if self.profile == ProfileName::WithoutLeases { WorldShape::Cluster } else { WorldShape::Pair(2) };
            world = self.derived()?.world(shape).map_err(|what| self.misuse(&what))?;
            world.profile = self.scenario.profile;
        }
        self.plan_of(&world).map(|plan| (world, plan))
    }

    pub(super) fn derived(&self) -> Result<DerivedWorlds<'a>, Misuse> {
        DerivedWorlds::of(self.scenario, self.profile).map_err(|what| self.misuse(&what))
    }

    pub(super) fn misuse(&self, what: &str) -> Misuse {
        Misuse::new(format_args!("{}: {what}", self.scenario.file))
    }

    pub(super) fn plan_of(&self, world: &Scenario) -> Result<CheckPlan, Misuse> {
        world.check.as_ref().expect("it is a world").without_reductions(self.reductions).map_err(Misuse::new)
    }

    pub(crate) fn in_world<'w>(&self, scenario: &'w Scenario, plan: &'w CheckPlan) -> Subject<'w> {
        Subject { scenario, plan, profile: self.profile, mutant: self.mutant, only: self.only }
    }
}
