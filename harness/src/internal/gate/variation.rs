//! The changes that a gate makes to a user's scenario for its further runs.

use crate::internal::invocation::Invocation;
use scenarios::{Scenario, with_outage_delay};
use std::sync::OnceLock;

#[derive(Clone, PartialEq, Eq)]
pub enum Variation {
    None,
    /// The faults come later by so many microseconds.
    OutageDelay(u64),
    /// These accepted bugs are fixed.
    Fixes(Vec<&'static str>),
}

impl Variation {
    /// Returns the options with which a command makes the same change.
    pub fn added_to(&self, given: &Invocation) -> Invocation {
        let mut all = given.clone();
        match self {
            Variation::None => {}
            Variation::OutageDelay(micros) => {
                all.settings = Some(with_outage_delay(&given.parsed_settings(), *micros).to_string())
            }
            Variation::Fixes(bugs) => all.behaviours.extend(bugs.iter().flat_map(|bug| [" --with ", bug])),
        }
        all
    }
}

/// Owns the varied scenarios that verdicts are about. It is a linked list, so that it can grow while they borrow it.
#[derive(Default)]
pub struct VariedScenarios(OnceLock<Box<(Scenario, VariedScenarios)>>);

impl VariedScenarios {
    pub(super) fn keep(&self, scenario: Scenario) -> &Scenario {
        let mut last = self;
        while let Some(entry) = last.0.get() {
            last = &entry.1;
        }
        &last.0.get_or_init(|| Box::new((scenario, VariedScenarios::default()))).0
    }
}
