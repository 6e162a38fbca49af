//! The stored result of one run of the cluster. It has nothing of the simulator, so a later model is judged by it, too.

use crate::image::Releases;
use crate::margin::Margin;
use crate::observation::Observation;
use crate::packages::Suite;
use serde::{Deserialize, Serialize};

const FORMAT: &str = "leaselab-cluster";
const VERSION: u32 = 1;

/// What emulated hosts did in a trial.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Record {
    format: String,
    version: u32,
    /// The name of the scenario.
    pub scenario: String,
    /// The seed that has fixed its times.
    pub seed: u64,
    /// The digest of the trial.
    pub trial: String,
    /// Whether the trial was made with aims and failovers, where its scenario calls for them. Up to 0.9.0, none was.
    #[serde(default)]
    pub(crate) aims_and_failovers: bool,
    /// Whose packages the guests had.
    pub suite: Suite,
    /// Whether files of the user lay over the packages.
    pub overlay: bool,
    /// What the guests ran.
    pub releases: Releases,
    /// Why the run says nothing. `None`: it has run to its end, and the guests were fast enough.
    pub undecided: Option<String>,
    /// The procedures that were begun.
    pub procedures: Vec<ProcedureRun>,
    /// What the hosts did.
    pub observation: Observation,
    /// What the hosts had to spare before a kill and a reset. It is measured only for a user's file with limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) margins: Vec<Margin>,
}

/// One host's run of a procedure.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ProcedureRun {
    /// The name of the procedure.
    pub name: String,
    /// The label of the host.
    pub host: String,
    /// The digest of its commands.
    pub commands: String,
    /// The step that has failed or not ended. `None`: all steps have succeeded.
    pub stopped_at: Option<String>,
}

impl ProcedureRun {
    /// Returns the digest of the commands that a procedure has today.
    pub fn digest_of(procedure: &explain::procedures::Procedure) -> String {
        let steps = procedure.steps(&explain::procedures::Names::default());
        let commands: Vec<_> = steps.iter().map(|step| step.shell().unwrap_or_default()).collect();
        crate::digest(&[commands.join("\n").as_bytes()])
    }
}

impl Record {
    /// Returns the record of a run that has not begun.
    pub(crate) fn new(trial: &crate::Trial, image: &crate::Image) -> Record {
        Record {
            format: FORMAT.to_owned(),
            version: VERSION,
            scenario: trial.scenario.name.clone(),
            seed: trial.seed,
            trial: trial.digest(),
            aims_and_failovers: trial.aims_and_failovers,
            suite: image.suite,
            overlay: image.has_overlay,
            releases: image.releases.clone(),
            undecided: None,
            procedures: Vec::new(),
            observation: Observation::default(),
            margins: Vec::new(),
        }
    }
}
