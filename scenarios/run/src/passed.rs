//! Lets a run go past the violations that an [`Acceptance`] accepts, and remembers them.

use model::history::{Property, Symptom, Violation};
use scenario_file::acceptance::Acceptance;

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
