//! What the runs of each result have [tested](Tested), for JSON and for the forms that show several results.

use crate::results::CheckResult;
use lease_core::printable::shown;
use scenarios::{Scenario, Tested};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TestedIn {
    scenario: String,
    profile: String,
    #[serde(flatten)]
    pub tested: Tested,
    /// See [`Tested::warnings`].
    pub warnings: Vec<String>,
}

impl TestedIn {
    /// `None`: there are no runs to speak of, as after a guided search.
    pub fn new(judged: &CheckResult, scenario: &Scenario, tested: &Tested) -> Option<TestedIn> {
        // A violation has ended its run, and says enough about the faults.
        let warnings = if judged.property.is_some() { scenario.without_effect() } else { tested.warnings(scenario) };
        let (scenario, profile) = (judged.scenario.clone(), judged.profile.to_owned());
        tested.has_runs().then(|| TestedIn { scenario, profile, tested: tested.clone(), warnings })
    }

    pub fn find<'a>(all: &'a [TestedIn], judged: &CheckResult) -> Option<&'a TestedIn> {
        all.iter().find(|tested| tested.scenario == judged.scenario && tested.profile == judged.profile)
    }
}

/// Returns a line for each warning, with its scenario. One that holds under several profiles stands once.
pub fn lines(all: &[TestedIn]) -> String {
    let mut lines = Vec::new();
    for tested in all {
        for line in tested.warnings.iter().map(|warning| format!("{}: {warning}\n", shown(&tested.scenario))) {
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
    }
    lines.concat()
}
