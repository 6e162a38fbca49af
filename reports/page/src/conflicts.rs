//! Finds *conflicts*, which the timeline of a page highlights: the times in which more than one host can use an
//! exclusive resource, or runs the same virtual machine.

use model::holders::{Change, Holders, Protected};
use model::{Event, Instant, Setup};
use std::collections::BTreeMap;

/// A conflict that has ended: its beginning and its end in microseconds, and a description.
pub(crate) type Conflict = (u64, u64, String);

#[derive(Debug, Default)]
pub(crate) struct Conflicts {
    holders: Holders,
    /// Since when each conflict lasts.
    contested: BTreeMap<Protected, u64>,
}

impl Conflicts {
    /// Returns the number of conflicts that have not ended.
    pub(crate) fn under_way(&self) -> usize {
        self.contested.len()
    }

    /// Follows an event, and returns the conflicts that end with it.
    pub(crate) fn event(&mut self, at: u64, event: &Event, setup: &Setup) -> Vec<Conflict> {
        let mut ended = Vec::new();
        for Change { it: protected, .. } in self.holders.follow(Instant(at), event, setup) {
            if protected.is_shown(setup) && self.holders.is_contested(protected) {
                self.contested.entry(protected).or_insert(at);
            } else {
                ended.extend(self.contested.remove(&protected).map(|since| (since, at, describe(protected, setup))));
            }
        }
        ended
    }

    /// Ends all conflicts at the end of the run, and returns them. Each lasts at least a microsecond, because a run may
    /// end in the moment in which it begins.
    pub(crate) fn finish(&mut self, end: u64, setup: &Setup) -> Vec<Conflict> {
        let open = std::mem::take(&mut self.contested).into_iter();
        open.map(|(protected, since)| (since, end.max(since + 1), describe(protected, setup))).collect()
    }
}

fn describe(protected: Protected, setup: &Setup) -> String {
    match protected {
        Protected::Lease(lease) => format!("more than one host can use {}", setup.resource(lease).name),
        Protected::Volume(lock) => {
            format!("{} is open on more than one host", reports::account::Names(setup).guarded(lock))
        }
        _ => format!("{} runs on more than one host", protected.name(setup)),
    }
}
