//! Decides which violations end a run or a replay.

use crate::case::Case;
use model::World;
use model::history::{Property, Symptom, Violation};
use scenario_file::acceptance::{Acceptance, counts_lesser, is_lesser};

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

/// The violations that a run has gone past.
#[derive(Clone, Default)]
pub(crate) struct Passed {
    /// `None`: the run ends at its first violation.
    pub(crate) acceptance: Option<Acceptance>,
    /// The first of each symptom, in order of time, with the number of actions up to it.
    pub(crate) violations: Vec<(Violation, u64)>,
    /// The invariants that the simulator's own audits have found violated, and that the file only counts.
    pub(crate) counted: Vec<Property>,
    /// How many violations of the history are known not to end the run.
    pub(crate) judged: usize,
}

impl Passed {
    /// Notes a violation and returns true if the run goes past it.
    pub(crate) fn take(&mut self, violation: &Violation, actions: u64) -> bool {
        let is_accepted = self.acceptance.is_some_and(|it| it.accepts(violation.symptom, &self.properties()));
        if is_accepted && !self.contains(violation.symptom) {
            self.violations.push((violation.clone(), actions));
        }
        is_accepted
    }

    pub(crate) fn contains(&self, symptom: Symptom) -> bool {
        self.violations.iter().any(|(violation, _)| violation.symptom == symptom)
    }

    pub(crate) fn properties(&self) -> Vec<Property> {
        self.violations.iter().map(|(violation, _)| violation.property).collect()
    }
}
