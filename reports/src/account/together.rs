//! Tells a fault that hits several hosts in one moment as one step, and so does its repair.

use super::Names;
use super::facts::Fact;
use super::observer::RunRecord;
use model::setup::Host;

/// The sentence of a fact for several hosts: its words before and after their names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Plural(pub(super) &'static str, pub(super) &'static str);

impl Fact {
    /// Whether two facts are equal, or tell of the same thing on two hosts in one moment.
    pub(super) fn goes_with(&self, other: &Fact) -> bool {
        self.at == other.at && (self.place == other.place || self.plural.is_some() && self.plural == other.plural)
    }

    /// Whether the event has happened to this host. A step can be about several.
    #[doc(hidden)]
    pub fn concerns(&self, host: Host) -> bool {
        self.host == Some(host) || self.merged.iter().any(|(other, _)| *other == host)
    }

    /// Whether this is a step about several hosts, and `fact` is its part about one of them.
    #[doc(hidden)]
    pub fn includes(&self, fact: &Fact) -> bool {
        self.merged.iter().any(|(_, place)| *place == fact.place)
    }
}

impl RunRecord {
    /// Returns the hosts to which the events of these facts have happened, in their order.
    pub(super) fn hosts_hit<'a>(&self, facts: impl IntoIterator<Item = &'a Fact>) -> Vec<Host> {
        let mut hosts = Vec::new();
        for fact in facts {
            hosts.extend(fact.host);
            hosts.extend(self.parts_of(fact).filter_map(|part| part.host));
        }
        hosts.sort_unstable();
        hosts.dedup();
        hosts
    }

    /// Returns the facts of all hosts that go with this one. Empty if its kind has no plural.
    fn parts_of(&self, fact: &Fact) -> impl Iterator<Item = &Fact> {
        self.facts.iter().filter(move |other| fact.plural.is_some() && fact.goes_with(other))
    }
}

/// Rewords each step whose event has happened to several hosts, and removes the further steps about that event.
pub(super) fn merge_steps(steps: &mut Vec<Fact>, names: Names<'_>, record: &RunRecord) {
    for mut step in std::mem::take(steps) {
        if steps.iter().any(|earlier| earlier.includes(&step)) {
            continue;
        }
        let hosts = record.hosts_hit([&step]);
        if let Some(Plural(before, after)) = step.plural.filter(|_| hosts.len() > 1 && !step.is_violation()) {
            let who = names.hosts(&hosts);
            step.text = if before.is_empty() { format!("{who:#}{after}.") } else { format!("{before}{who}{after}.") };
            step.merged = record.parts_of(&step).filter_map(|part| Some((part.host?, part.place))).collect();
            if record.healed_at == Some(step.at) {
                step = step.added_by_leaselab();
            }
        }
        steps.push(step);
    }
}
