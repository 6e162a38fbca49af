//! All that is known of a finished run. Unlike [`Outcome`], which it contains, this type may grow.

use crate::run::outcome::Outcome;
use model::excuse::Excused;
use model::harm::RunHarm;
use model::history::Property;

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RunReport {
    pub outcome: Outcome,
    /// Empty for an expedition of a guided search, whose runs are no sample.
    pub harm: RunHarm,
    pub excused: Excused,
    /// Whether a fault of the scenario has hit a host that held a lease or ran a VM.
    pub has_hit_holder: bool,
}

impl RunReport {
    pub(crate) fn of_expedition(outcome: Outcome, excused: Excused) -> RunReport {
        RunReport { outcome, harm: RunHarm::default(), excused, has_hit_holder: false }
    }

    /// Whether this is the report of one run that has reached its end.
    pub fn is_whole_run(&self) -> bool {
        self.outcome.guidance.is_none() && !self.outcome.stopped
    }

    /// Returns the most harmful of the properties that the run has violated.
    pub fn worst_violation(&self) -> Option<Property> {
        let last = self.outcome.verdict.property().and_then(Property::from_id);
        self.outcome.passed.iter().copied().chain(last).min_by_key(|property| property.rule().rank)
    }
}
