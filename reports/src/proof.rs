//! What a search of the model checker has covered: who has searched, for which rules, in which world, and what that
//! world leaves out. The terminal, the page and JSON all take it from here.

use crate::account::rule;
use crate::results::CheckResult;
use model::history::Property;
use serde::Serialize;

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
    scenario: String,
    profile: &'static str,
    pub checker: Checker,
    /// The other checker, if it has come to the same result.
    pub confirmed_by: Option<Checker>,
    /// The ids of the properties that the search has tested.
    rules: Vec<&'static str>,
    /// The hosts and faults of the world, and the limits that keep it finite.
    pub bounds: Vec<String>,
    pub left_out: Vec<&'static str>,
    /// Sentences about the releases of sanlock, if `hardened` holds and they do not.
    pub releases: Vec<String>,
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
            releases: Vec::new(),
        }
    }

    pub fn checker_line(&self) -> String {
        let other = self.confirmed_by.map(|other| format!(", and {} agrees", other.words()));
        format!("Searched by {}{}.\n", self.checker.words(), other.unwrap_or_default())
    }

    /// Returns the lines that qualify a search without a violation.
    pub fn lines(&self) -> String {
        let mut text = self.checker_line();
        let rules = self.rules.iter().filter_map(|id| Property::from_id(id));
        let rules: Vec<String> = rules.map(|property| format!("{} ({property})", rule(property).short)).collect();
        match rules.is_empty() {
            true => text += "It has looked only for failed assertions of the engine.\n",
            false => text += &format!("It has looked for: {}.\n", rules.join(", ")),
        }
        text.extend(self.bounds.iter().map(|line| format!("{line}\n")));
        text += &format!("This world leaves out: {}.\n", self.left_out.join("; "));
        text.extend(self.releases.iter().map(|line| format!("{line}\n")));
        text
    }
}
