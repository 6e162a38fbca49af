//! Marks: points of a run that change nothing in the world, but decide which invariants apply. The marks `Late` and
//! `Restless` are violations themselves, and this file creates their messages.
//!
//! The *healing* ends all faults of a run. After it, each lease must be granted within a time limit, and all clients
//! must come to rest.

use model::Instant;
use model::history::{Symptom, Violation};
use model::setup::{ResourceIx, Setup};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Mark {
    /// All faults are healed. The grants of the liveness phase count from here on.
    Heal,
    /// The time for the recovery has passed, and this resource was not granted.
    Late(ResourceIx),
    /// The time for the recovery has passed, and a client still holds something or waits for an answer.
    Restless,
    /// The run is quiet. No request may be without an answer, and no host may have left anything on disk.
    Rest,
}

impl Mark {
    /// Returns the mark as a trace writes it, without its time.
    pub fn text(self, setup: &Setup) -> String {
        match self {
            Mark::Heal => "heal".to_owned(),
            Mark::Late(resource) => format!("late {}", setup.resource_word(resource)),
            Mark::Restless => "restless".to_owned(),
            Mark::Rest => "rest".to_owned(),
        }
    }

    /// Parses a mark without its time. `None`: the text is no mark.
    pub fn parse(text: &str, setup: &Setup) -> Option<Mark> {
        let late = || setup.resource_by_word(text.strip_prefix("late ")?).map(Mark::Late);
        match text {
            "heal" => Some(Mark::Heal),
            "restless" => Some(Mark::Restless),
            "rest" => Some(Mark::Rest),
            _ => late(),
        }
    }
}

/// A mark and its position in the run. The events of the world do not contain it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PlacedMark {
    /// How many actions come before the mark.
    pub after: u64,
    pub at: Instant,
    pub mark: Mark,
}

/// Returns the violation when the time for the recovery has passed. `resource` is the resource that was not granted, or
/// `None` if all were granted but the cluster has not come to rest.
pub fn late_recovery(setup: &Setup, resource: Option<ResourceIx>, healed_at: Instant, now: Instant) -> Violation {
    let seconds = now.micros_since(healed_at) / 1_000_000;
    let (symptom, what) = match resource {
        Some(resource) => {
            let name = &setup.resource(resource).name;
            (Symptom::LeaseStaysBlocked, format!("nobody was granted {name} within {seconds} s of the healing"))
        }
        None => (Symptom::ClusterStaysBlocked, format!("a client still waits {seconds} s after the healing")),
    };
    Violation::new(symptom, now, &[], what).about_any(resource)
}
