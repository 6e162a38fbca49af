//! Puts a [`Proof`] into words for a reader who knows neither model checking nor leaselab.

use super::{Checker, OtherRelease, Proof};
use crate::account::rule;
use model::history::Property;
use std::fmt::Write as _;
use text::number::grouped;

impl Proof {
    /// Names the checkers in one line, for the statistics of a search.
    pub fn checker_line(&self) -> String {
        let other = self.confirmed_by.map(|other| format!(", and {} agrees", other.words()));
        format!("Searched by {}{}.\n", self.checker.words(), other.unwrap_or_default())
    }

    /// Says who has found a violation, and how.
    pub fn finder_line(&self) -> String {
        if let Some(derived) = &self.derived {
            return derived.table() + &derived.warnings();
        }
        let checker = self.checker_as_subject();
        format!("{checker} has found this by trying the possible orders of events in a small cluster.\n")
    }

    /// Returns the paragraphs about a search without a violation: how it went, what it proves, and what it does not.
    pub fn lines(&self) -> String {
        [self.method(), self.rules_text(), self.untested_text(), self.releases_text()].concat()
    }

    fn checker_as_subject(&self) -> &'static str {
        match self.checker {
            Checker::Stateright => "The model checker stateright",
            Checker::Leaselab => "leaselab's own model checker",
        }
    }

    fn method(&self) -> String {
        if let Some(derived) = &self.derived {
            return format!("{}The rest is about one of these worlds. {}\n\n", derived.table(), self.cluster);
        }
        let extent = match (self.is_proved, self.has_few_orders) {
            (true, false) => "every possible order",
            (true, true) => "a bounded set of orders",
            (false, _) => "many orders",
        };
        format!(
            "{} has tried {extent} of events in a small cluster. A state is one situation that the cluster can reach. \
             {}\n\n",
            self.checker_as_subject(),
            self.cluster
        )
    }

    fn rules_text(&self) -> String {
        let properties = self.properties();
        if properties.is_empty() {
            return "The search has looked only for internal errors of the lease code.\n\n".to_owned();
        }
        let mut text = if self.is_proved && self.has_few_orders {
            "These rules hold within that bound:\n".to_owned()
        } else if self.is_proved {
            "That proves these rules for this cluster:\n".to_owned()
        } else {
            "That is no proof. It has only found no case that breaks one of these rules:\n".to_owned()
        };
        for (number, property) in (1..).zip(properties) {
            let _ = writeln!(text, "  {number}.  {}", promise(property));
        }
        text + "\n"
    }

    fn untested_text(&self) -> String {
        let subject = if self.derived.is_some() { "That world" } else { "The search" };
        let mut text = format!("Not tested. {subject} leaves out {}.\n", self.left_out.join("; "));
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
        let mut text =
            "\nThe proof is about sanlock with leaselab's fixes, and not about one that you can install.\n".to_owned();
        for OtherRelease { version, broken, command } in &self.releases {
            let result = match broken {
                Some(property) => format!("breaks {} in the same cluster. To see how", self.name_of(*property)),
                None if self.derived.is_some() => "was not searched in all of these worlds. To do that".to_owned(),
                None => format!(
                    "was not proved, because its search stopped after {} states. To go on",
                    grouped(OtherRelease::STATES)
                ),
            };
            let _ = writeln!(text, "The simulated sanlock {version} {result}:\n  {command}");
        }
        text
    }

    /// Names a rule by its number in [`Proof::rules_text`].
    fn name_of(&self, property: Property) -> String {
        match self.properties().iter().position(|listed| *listed == property) {
            Some(index) => format!("rule {}", index + 1),
            None => format!("a rule ({})", rule(property).short),
        }
    }
}

/// Says what a search without a violation shows about a property. The titles of some properties have terms of sanlock's
/// inner workings, or promise steps that only the simulator tests.
fn promise(property: Property) -> &'static str {
    match property {
        Property::Exclusion => "Two hosts never hold the lease at once, unless both share it on purpose.",
        Property::Agreement => "sanlock numbers the grants of a lease, and never gives out one number twice.",
        Property::Durable => "When a host gets the lease, the disk names that host as its owner.",
        Property::HostId => "Two hosts never own the same host id (a slot on the lease disk) at once.",
        Property::Deadline => "A host that no longer renews its leases stops using them before others may take them.",
        Property::Generations => "When a host leaves the cluster and joins it again, the others can tell that it has.",
        Property::PoolManager => "Only the host that became the SPM last changes oVirt's records about the storage.",
        Property::Xlease => "Each VM's lease is at the place that oVirt has noted for it, and no other lease is there.",
        other => other.title(),
    }
}
