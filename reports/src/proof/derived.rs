//! What the searches of the worlds that were derived from an ordinary scenario have covered.

use super::Checker;
use lease_core::printable::shown;
use model::history::Property;
use scenarios::{Scenario, WorldShape};
use serde::Serialize;
use std::fmt::Write as _;
use text::number::grouped;

/// How much of a world a search has seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum WorldExtent {
    Complete,
    /// All states within a bound on the orders of events.
    Bounded,
    /// Some states, which proves nothing.
    Sampled,
    /// The states up to a violation.
    Violated,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct WorldSearch {
    world: String,
    pub extent: WorldExtent,
    states: u64,
    checker: Checker,
    /// The id of the only rule that was tested. `None`: all of the world's.
    only: Option<&'static str>,
    /// The id of the broken rule.
    pub property: Option<String>,
}

impl WorldSearch {
    pub fn new(
        (shape, world): (WorldShape, &Scenario),
        extent: WorldExtent,
        states: u64,
        checker: Checker,
        only: Option<Property>,
    ) -> WorldSearch {
        let tick = world.check.as_ref().map_or(1, |check| check.tick);
        let world = match shape {
            WorldShape::Pair(1) => "2 hosts ask once".to_owned(),
            WorldShape::Pair(_) => "2 hosts ask twice".to_owned(),
            WorldShape::Three => "3 hosts ask once, with at most 1 interruption".to_owned(),
            WorldShape::Takeover(_) => {
                let [owner, other] = [0, 1].map(|host| shown(&world.hosts[host].label));
                format!("{other} takes over from {owner}, in ticks of {tick} s")
            }
            _ => format!("{} hosts ask 3 times, on random walks", world.hosts.len()),
        };
        WorldSearch { world, extent, states, checker, only: only.map(Property::id), property: None }
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Derivation {
    pub searches: Vec<WorldSearch>,
    /// The tables and keys of the file that no world uses.
    pub unused: Vec<String>,
    /// What the path to the violation has and the file does not allow. `None`: there is no path that the simulator follows.
    pub path_needs: Option<Vec<String>>,
    /// The ids of the rules whose violation the file expects, if no search has found any.
    pub not_found: Vec<&'static str>,
    /// Whether a takeover was only sampled, and no search has found two owners.
    pub has_unproved_timeouts: bool,
    /// The warning about timeouts that are known to allow two owners, if no search has found them.
    pub unsafe_settings: Option<String>,
}

impl Derivation {
    /// Returns what a one-line result must add to that of the deciding world.
    pub fn summary(&self) -> String {
        let sampled = self.searches.iter().filter(|search| search.extent == WorldExtent::Sampled).count();
        let mut text = format!("; {sampled} of {} derived worlds only sampled", self.searches.len());
        if !self.not_found.is_empty() {
            let _ = write!(text, "; none reaches the expected {}", self.not_found.join(", "));
        }
        text
    }

    pub(super) fn table(&self) -> String {
        let mut text = "stateright has searched small worlds that are derived from the file:\n".to_owned();
        for WorldSearch { world, extent, states, checker, only, property } in &self.searches {
            let extent = match extent {
                WorldExtent::Complete => "complete",
                WorldExtent::Bounded => "bounded",
                WorldExtent::Sampled => "sampled",
                WorldExtent::Violated => property.as_deref().unwrap_or_default(),
            };
            let only = only.filter(|_| property.is_none()).map(|rule| format!(", only for {rule}")).unwrap_or_default();
            let own = if *checker == Checker::Stateright { "" } else { ", by leaselab's own checker" };
            let _ = writeln!(text, "  {extent:<9} {world} ({} states{only}{own})", grouped(*states));
        }
        match self.path_needs.as_deref() {
            Some([]) => text += "This path has no kind of fault and no slower I/O than the file allows.\n",
            Some(more) => _ = writeln!(text, "This path has more than the file allows: {}.", more.join("; ")),
            None => {}
        }
        text
    }

    /// Returns a line for each thing that the file states and the searches have not tested.
    pub fn warnings(&self) -> String {
        let mut text = String::new();
        if !self.unused.is_empty() {
            let _ = writeln!(text, "Of the file, no world uses: {}.", self.unused.join("; "));
        }
        if self.has_unproved_timeouts {
            text += "Warning: a takeover was only sampled, so nothing is proved about the file's timeouts.\n";
        }
        if let Some(warning) = &self.unsafe_settings {
            let _ = writeln!(text, "{warning}");
        }
        if !self.not_found.is_empty() {
            let rules = self.not_found.join(", ");
            let _ =
                writeln!(text, "Warning: the file expects a violation of {rules}, which these worlds do not reach.");
        }
        text
    }
}
