//! Puts a [`Proof`] into words.

use super::Proof;
use model::history::Property;
use std::fmt::Write as _;

impl Proof {
    /// Names the checkers in one line, for the statistics of a search.
    pub fn checker_line(&self) -> String {
        let other = self.confirmed_by.map(|other| format!(", and {} agrees", other.words()));
        format!("Searched by {}{}.\n", self.checker.words(), other.unwrap_or_default())
    }

    /// Says who has found a violation, in how many `states`, and within which bounds.
    pub fn finder_lines(&self, states: u64, in_full: bool) -> String {
        let (checker, states) = (self.checker.name(), text::number::counted(states, "state"));
        let bounds = format!("Bounds of the search. {}\n", self.cluster);
        match &self.derived {
            None => format!("Found by {checker} after {states}, checking {}.\n{bounds}", self.rules.join(", ")),
            Some(derived) if in_full => [derived.table(true), bounds, derived.path_line(), derived.warnings()].concat(),
            Some(derived) if derived.failed_simulation().is_some() => derived.warnings(),
            Some(derived) => {
                let world = &derived.searches[derived.deciding].world;
                format!("Found by {checker} after {states}: {world}.\n{}{}", derived.path_line(), derived.warnings())
            }
        }
    }

    /// Returns what must follow the headline at once.
    pub fn first_lines(&self) -> String {
        self.derived
            .iter()
            .map(super::Derivation::first_lines)
            .chain(self.ballot.iter().map(super::BallotReport::lines))
            .collect()
    }

    /// Returns the paragraphs about a search without a violation: its bounds, and what it leaves open. `in_full` adds the
    /// meaning of each rule, and all that the world lacks.
    pub fn lines(&self, in_full: bool) -> String {
        [self.method(in_full), self.rules_text(in_full), self.untested_text(in_full), self.releases_text(in_full)]
            .concat()
    }

    fn method(&self, in_full: bool) -> String {
        if let Some(derived) = &self.derived {
            let world = &derived.searches[derived.deciding].world;
            return derived.table(in_full)
                + &if in_full { format!("Details of \"{world}\": {}\n", self.cluster) } else { String::new() };
        }
        let extent = match (self.is_proved, self.has_few_orders) {
            (true, false) => "every interleaving",
            (true, true) => "a bounded set of interleavings",
            (false, _) => "many interleavings",
        };
        format!("Searched by {}: {extent}. {}\n", self.checker.name(), self.cluster)
    }

    fn rules_text(&self, in_full: bool) -> String {
        let properties = self.properties();
        if properties.is_empty() {
            return "The search looked only for internal errors in the lease code.\n".to_owned();
        }
        if !in_full {
            return if self.derived.is_some() {
                String::new()
            } else {
                format!("Invariants checked: {}.\n", self.rules.join(", "))
            };
        }
        let claim = if self.is_proved {
            "These invariants hold within those bounds"
        } else {
            "The search stopped early, and found no violation of"
        };
        let mut text = format!("{claim}:\n");
        for property in properties {
            let _ = writeln!(text, "  {property}:  {}", promise(property));
        }
        text
    }

    fn untested_text(&self, in_full: bool) -> String {
        let subject = if self.derived.is_some() { "That world" } else { "The search" };
        let mut text = if in_full {
            format!("Not tested. {subject} leaves out {}.\n", self.left_out.join("; "))
        } else {
            String::new()
        };
        for sentence in self.untested.iter().chain(&self.without_effect) {
            let _ = writeln!(text, "{sentence}");
        }
        text.extend(self.derived.iter().map(super::Derivation::warnings));
        text
    }

    fn releases_text(&self, in_full: bool) -> String {
        let mut text = String::new();
        for alike in self.releases.chunk_by(|one, other| !in_full && one.broken.is_some() && other.broken.is_some()) {
            let _ = match alike {
                [one, other] => {
                    writeln!(text, "sanlock {} and {} fail this check: {}", one.version, other.version, other.command)
                }
                _ => writeln!(text, "{}", alike[0]),
            };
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
