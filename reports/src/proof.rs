//! What a search of the model checker has covered: who has searched, for which rules, in which world, and what that
//! world leaves out. The terminal, the page and JSON all take it from here.

mod ballot;
mod derived;
pub(crate) mod partial;
mod words;

#[doc(hidden)]
pub use ballot::{BallotReport, BallotResult};
#[doc(hidden)]
pub use derived::{BeyondFile, Derivation, Relation, Simulated, WorldExtent, WorldSearch};

use crate::account::rule;
use crate::results::{CampaignVerdict, CheckResult};
use model::history::Property;
use scenarios::ProfileName;
use serde::{Serialize, Serializer};

/// The program that has searched a world.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Checker {
    Stateright,
    Leaselab,
}

impl Checker {
    const fn name(self) -> &'static str {
        match self {
            Checker::Stateright => "stateright",
            Checker::Leaselab => "leaselab's own checker",
        }
    }

    pub const fn words(self) -> &'static str {
        match self {
            Checker::Stateright => "the model checker stateright",
            Checker::Leaselab => "leaselab's own model checker",
        }
    }
}

#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Proof {
    pub scenario: String,
    pub profile: &'static str,
    pub checker: Checker,
    /// The other checker, if it has come to the same result.
    pub confirmed_by: Option<Checker>,
    /// The ids of the properties that the search has tested.
    pub rules: Vec<&'static str>,
    /// The hosts and faults of the world, and the limits that keep it finite.
    pub bounds: Vec<String>,
    pub left_out: Vec<&'static str>,
    /// A sentence for each key of the file that the search does not use.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub without_effect: Vec<String>,
    /// The releases of sanlock for which the proof does not hold, if it is one about `hardened`.
    pub releases: Vec<OtherRelease>,
    /// All searches, if this is the deciding one among the worlds of an ordinary scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub derived: Option<Derivation>,
    /// The result of `--prove`.
    #[serde(rename = "proof", skip_serializing_if = "Option::is_none")]
    pub ballot: Option<BallotReport>,
    /// Whether the search has seen all states, and none has broken a rule.
    #[serde(skip)]
    is_proved: bool,
    /// Whether the world has only the orders with few interruptions.
    #[serde(skip)]
    pub has_few_orders: bool,
    /// The hosts and faults of the world, in sentences.
    #[serde(skip)]
    pub cluster: String,
    /// Further sentences about what was not tested.
    #[serde(skip)]
    pub untested: Vec<String>,
}

impl Proof {
    pub fn new(judged: &CheckResult, checker: Checker, rules: &[Property]) -> Proof {
        Proof {
            scenario: judged.scenario.clone(),
            profile: judged.profile,
            checker,
            confirmed_by: None,
            rules: rules.iter().map(|property| property.id()).collect(),
            bounds: Vec::new(),
            left_out: Vec::new(),
            without_effect: Vec::new(),
            releases: Vec::new(),
            derived: None,
            ballot: None,
            has_few_orders: false,
            is_proved: judged.verdict == CampaignVerdict::Holds,
            cluster: String::new(),
            untested: Vec::new(),
        }
    }

    fn properties(&self) -> Vec<Property> {
        self.rules.iter().filter_map(|id| Property::from_id(id)).collect()
    }
}

/// A release of sanlock that breaks a rule in a world in which `hardened` holds, or for which that is not known.
#[doc(hidden)]
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct OtherRelease {
    version: &'static str,
    /// The rule that the release breaks. `None`: its search has stopped after [`OtherRelease::STATES`], or has had
    /// only one of the derived worlds.
    broken: Option<Property>,
    /// The command that searches the world with this release.
    command: String,
}

impl OtherRelease {
    /// How many states are searched under a release for which the catalogue states no result. The search only adds
    /// a hint to the verdict, so it must stay short.
    pub const STATES: u64 = 50_000;

    pub fn new(profile: ProfileName, broken: Option<Property>, command: String) -> OtherRelease {
        OtherRelease { version: profile.release().unwrap_or_default(), broken, command }
    }

    /// Says what the release does, as a sentence without its subject.
    fn result(&self) -> String {
        match self.broken {
            Some(property) => format!("violates an invariant here ({})", rule(property).short),
            None => "is not decided, because it was searched only in part".to_owned(),
        }
    }
}

/// JSON has one line of text for each release.
impl Serialize for OtherRelease {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl std::fmt::Display for OtherRelease {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "sanlock {} {}: {}", self.version, self.result(), self.command)
    }
}
