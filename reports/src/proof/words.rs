//! Puts a [`Proof`] into words.

use super::{Checker, Proof};
use model::history::Property;
use sim_disk::IoFault;
use std::fmt::Write as _;

impl Proof {
    /// Names the checkers in one line, for the statistics of a search.
    pub fn checker_line(&self) -> String {
        let other = self.confirmed_by.map(|other| format!(", and {} agrees", other.words()));
        format!("Searched by {}{}.\n", self.checker.words(), other.unwrap_or_default())
    }

    /// Says who has found a violation, in how many `states`, and within which bounds.
    pub fn finder_lines(&self, states: u64) -> String {
        let bounds = format!("Bounds of the search. {}\n", self.cluster);
        if let Some(derived) = &self.derived {
            return [derived.table(), bounds, derived.path_line(), derived.warnings()].concat();
        }
        let (checker, states) = (self.checker_as_subject(), text::number::counted(states, "state"));
        format!("{checker} found this counterexample after {states}, checking {}.\n{bounds}", self.rules.join(", "))
    }

    /// Returns what must follow the headline at once.
    pub fn first_lines(&self) -> String {
        self.derived
            .iter()
            .map(super::Derivation::first_lines)
            .chain(self.ballot.iter().map(super::BallotReport::lines))
            .collect()
    }

    /// Returns the paragraphs about a search without a violation: how it went, what it proves, and what it does not.
    /// `in_full`: whether to explain each rule, and to name each missing fault of an I/O.
    pub fn lines(&self, in_full: bool) -> String {
        [self.method(), self.rules_text(in_full), self.untested_text(in_full), self.releases_text()].concat()
    }

    fn checker_as_subject(&self) -> &'static str {
        match self.checker {
            Checker::Stateright => "The model checker stateright",
            Checker::Leaselab => "leaselab's own model checker",
        }
    }

    fn method(&self) -> String {
        if let Some(derived) = &self.derived {
            let world = &derived.searches[derived.deciding].world;
            return format!("{}Details of \"{world}\": {}\n", derived.table(), self.cluster);
        }
        let extent = match (self.is_proved, self.has_few_orders) {
            (true, false) => "every interleaving",
            (true, true) => "a bounded set of interleavings",
            (false, _) => "many interleavings",
        };
        format!("{} explored {extent}. {}\n", self.checker_as_subject(), self.cluster)
    }

    fn rules_text(&self, in_full: bool) -> String {
        let properties = self.properties();
        if properties.is_empty() {
            return "The search looked only for internal errors in the lease code.\n".to_owned();
        }
        let claim = match (self.is_proved, self.has_few_orders) {
            (true, true) => "These invariants hold within that bound",
            (true, false) => "The search of this world was exhaustive, and proves",
            (false, _) => "This is not a proof. The search merely found no violation of",
        };
        if !in_full {
            return format!("{claim}: {}.\n", self.rules.join(", "));
        }
        let mut text = format!("{claim}:\n");
        for property in properties {
            let _ = writeln!(text, "  {property}:  {}", promise(property));
        }
        text
    }

    fn untested_text(&self, in_full: bool) -> String {
        let subject = if self.derived.is_some() { "That world" } else { "The search" };
        let (of_io, others): (Vec<&str>, Vec<&str>) =
            self.left_out.iter().partition(|words| IoFault::ALL.iter().any(|fault| fault.words() == **words));
        let left_out = match of_io[..] {
            [first, _, _, ..] if !in_full => {
                format!("{}; {} I/O faults, such as {first} (see --verbose)", others.join("; "), of_io.len())
            }
            _ => self.left_out.join("; "),
        };
        let mut text = format!("Not tested. {subject} leaves out {left_out}.\n");
        for sentence in self.untested.iter().chain(&self.without_effect) {
            let _ = writeln!(text, "{sentence}");
        }
        text.extend(self.derived.iter().map(super::Derivation::warnings));
        text
    }

    fn releases_text(&self) -> String {
        if self.releases.is_empty() {
            return String::new();
        }
        let subject = if self.ballot.is_some() { "This result" } else { "The proof" };
        let mut text = format!("{subject} does not apply to any released sanlock.\n");
        for release in &self.releases {
            let _ =
                writeln!(text, "The model of sanlock {} {}:\n  {}", release.version, release.result(), release.command);
        }
        text
    }
}

/// Says what a search without a violation shows about a property. The titles of some properties have terms of sanlock's
/// inner workings, or promise steps that only the simulator tests.
fn promise(property: Property) -> &'static str {
    match property {
        Property::Exclusion => "Two hosts never hold the lease at once, unless both share it on purpose.",
        Property::Agreement => "sanlock numbers the grants of a lease, and never gives out one number twice.",
        Property::Durable => "When a host acquires the lease, the disk names that host as its owner.",
        Property::HostId => "Two hosts never own the same host id (a slot on the lease disk) at once.",
        Property::Deadline => "A host that no longer renews its leases stops using them before others may take them.",
        Property::Generations => "When a host leaves the cluster and joins it again, the others can tell that it has.",
        Property::PoolManager => "Only the most recent SPM changes oVirt's records about the storage.",
        Property::Xlease => "Each VM's lease is at the place that oVirt has noted for it, and no other lease is there.",
        other => other.title(),
    }
}
