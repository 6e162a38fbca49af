//! Decides for how long a write that has broken an assumption can explain the violations of a lease.
//!
//! A *clean grant* gives a new version to a single, exclusive user, while no sector has outdated contents. Later
//! versions build on that grant, so an earlier write can then only explain a second winner of an old version.

use super::BrokenAssumption;
use lease_core::api::Mode;
use lease_core::numbers::Lver;
use model::Instant;
use model::history::Property;
use model::setup::{Host, Process};
use std::collections::{BTreeMap, BTreeSet};

/// The broken assumption of one lease, and what has happened since.
#[derive(Debug, Default)]
pub(super) struct Suspicion {
    broken: Option<BrokenAssumption>,
    has_clean_grant: bool,
    /// By offset: when the newest write that has landed there was issued, and whether an older one has replaced it.
    sectors: BTreeMap<u64, (Instant, bool)>,
    users: BTreeSet<(Host, Process)>,
    highest_version: Option<Lver>,
}

impl Suspicion {
    pub(super) fn raise(&mut self, broken: BrokenAssumption) {
        (self.broken, self.has_clean_grant) = (Some(broken), false);
    }

    pub(super) fn add_write(&mut self, offset: u64, issued: Instant) {
        let newest = self.sectors.get(&offset).map_or(issued, |(newest, _)| issued.max(*newest));
        self.sectors.insert(offset, (newest, issued < newest));
    }

    pub(super) fn add_user(&mut self, user: (Host, Process), version: Lver, mode: Mode) {
        let is_new = Some(version) > self.highest_version;
        if is_new && self.has_clean_grant {
            self.broken = None;
        }
        let is_alone = mode == Mode::Exclusive && self.users.is_empty();
        self.has_clean_grant = is_new && is_alone && self.sectors.values().all(|(_, is_outdated)| !is_outdated);
        self.highest_version = self.highest_version.max(Some(version));
        self.users.insert(user);
    }

    pub(super) fn remove_user(&mut self, user: (Host, Process)) {
        self.users.remove(&user);
    }

    /// Returns the broken assumption if it can still explain a violation of this property.
    pub(super) fn behind(&self, property: Property) -> Option<BrokenAssumption> {
        self.broken.filter(|_| !self.has_clean_grant || property == Property::Agreement)
    }
}
