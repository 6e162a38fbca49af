//! Decides which violations end a run or a replay.

use crate::case::Case;
use model::World;
use model::history::{Property, Violation};
use scenario_file::acceptance::{counts_lesser, is_lesser};

/// The invariants whose violation ends a run.
#[derive(Clone, Copy, Debug)]
pub struct Checked {
    wanted: Option<Property>,
    counts_lesser: bool,
}

impl Checked {
    pub fn of(case: &Case<'_>) -> Checked {
        // The run of a world follows a counterexample, whatever its file makes of that.
        Checked { wanted: case.wanted, counts_lesser: counts_lesser(case.scenario) && case.scenario.check.is_none() }
    }

    pub fn contains(self, property: Property) -> bool {
        self.wanted.map_or(!self.only_counts(property), |wanted| wanted == property)
    }

    /// Whether the file only counts the violations of this invariant.
    pub(crate) fn only_counts(self, property: Property) -> bool {
        self.counts_lesser && is_lesser(property)
    }

    pub fn first_violation(self, world: &World) -> Option<&Violation> {
        world.history().violations().iter().find(|violation| self.contains(violation.property))
    }
}
