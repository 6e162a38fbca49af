//! Counts the runs that pass only because their file accepts their failures.

use scenario_file::acceptance::Acceptance;
use scenario_file::scenario::Scenario;
use scenario_run::report::RunReport;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AcceptedRuns {
    pub runs: u64,
    /// How many of them had a split brain.
    pub split_brains: u64,
    /// The first seed with a split brain that the file does not name, and its invariant. A strict file has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unnamed: Option<(u64, String)>,
}

impl AcceptedRuns {
    pub(super) fn of(scenario: &Scenario, report: &RunReport) -> AcceptedRuns {
        let first_split_brain =
            |acceptance| report.refused_by(acceptance).map(|it| it.property()).find(|it| it.rule().is_split_brain);
        let unnamed = first_split_brain(Acceptance::of(scenario, report.outcome.profile).strictly());
        AcceptedRuns {
            runs: 1,
            split_brains: first_split_brain(Acceptance::of_all_but_split_brains()).is_some().into(),
            unnamed: unnamed.map(|property| (report.outcome.seed, property.id().to_owned())),
        }
    }

    pub(super) fn add(&mut self, later: &AcceptedRuns) {
        self.runs += later.runs;
        self.split_brains += later.split_brains;
        self.unnamed = self.unnamed.take().or_else(|| later.unnamed.clone());
    }
}
