//! The changes that make a row (a state, as the ids of its hosts and sectors) canonical: what its hosts forget, and how
//! its numbers are renamed. `memory` and `row` compute them once for each *outline*, which is a row reduced to the data
//! that the change depends on.

use super::disk::SLOTS;
use super::setting::{HOSTS, Setting};
use lease_core::{Engine, Outdated};

/// What to remove from the memory of one host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Forgettable {
    /// The slots in which the stamp that the host saw is overtaken, one bit each.
    pub(super) overtaken: u8,
    /// The slots in which the instance that the host saw is over, one bit each.
    pub(super) over: u8,
    pub(super) wait: WaitFades,
}

/// What an acquire that waits for an owner may forget, and why.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) enum WaitFades {
    /// Nothing.
    #[default]
    No,
    /// Since when it waits, because the owner's stamp is overtaken.
    Overtaken,
    /// The whole wait, because the leader that named the owner has been replaced.
    AnotherLeader,
}

/// What to remove from all rows with one outline of memories.
#[derive(Clone, Copy, Default)]
pub(super) struct Removal {
    /// The id of the resource after it was freed, because its owner is gone for good. `None`: the resource stays as it
    /// is.
    pub(super) freed: Option<u32>,
    /// What each host forgets.
    pub(super) hosts: [Forgettable; HOSTS],
}

/// How to rename all rows with one outline of numbers.
#[derive(Clone, Copy, Default)]
pub(super) struct Renaming {
    /// The ids of the renamed sectors.
    pub(super) leases: [u32; SLOTS],
    pub(super) resource: u32,
    /// The content hash of these sectors.
    pub(super) disk: u64,
    /// For each host, the id of its targets: the new values of its numbers. `None`: the host keeps its numbers.
    pub(super) hosts: [Option<u32>; HOSTS],
}

impl Forgettable {
    /// Removes from an engine's memory the waits and the records that are marked here.
    pub(super) fn apply(self, setting: &Setting, engine: &mut Engine) {
        match self.wait {
            WaitFades::No => {}
            // `true`: the owner's stamp is overtaken.
            WaitFades::Overtaken => engine.forget_since_when(true),
            WaitFades::AnotherLeader => engine.forget_waits(),
        }
        engine.forget_passed(setting.alike, |id| match setting.layout.slot(id) {
            Some(slot) => Outdated { overtaken: self.overtaken & 1 << slot != 0, over: self.over & 1 << slot != 0 },
            None => Outdated::default(),
        });
    }
}
