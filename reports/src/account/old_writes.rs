//! Follows old writes that harm a lease from outside its own area: in a delta lease, or in a resource index.

use super::BrokenAssumption;
use lease_core::api::{DiskId, Place};
use model::Instant;
use model::history::Violation;
use model::setup::{Host, IndexSetup, LockspaceIx, Setup};
use sim_disk::IoId;
use std::collections::BTreeMap;

/// For how many io_timeouts hosts may act on a record that has been replaced: two until their next scan, and two for
/// the ballot.
const AFTEREFFECT: u64 = 4;

/// A write that has just landed.
#[derive(Clone, Copy, Debug)]
pub(super) struct LandedWrite {
    pub(super) host: Host,
    pub(super) io: IoId,
    pub(super) place: Place,
    pub(super) length: u64,
    pub(super) issued: Instant,
    /// The assumption that it breaks in any sector, by landing after its completion or after a reboot.
    pub(super) broken: Option<BrokenAssumption>,
}

/// An old delta lease that has replaced a newer one.
#[derive(Debug)]
struct Rollback {
    broken: BrokenAssumption,
    /// The writers of the two records.
    hosts: [Host; 2],
    /// When a new record replaced it. `None`: it is still on disk.
    repaired: Option<Instant>,
}

/// The delta leases, by lockspace and offset.
#[derive(Debug, Default)]
pub(super) struct DeltaWrites {
    newest: BTreeMap<(LockspaceIx, u64), LandedWrite>,
    rollbacks: BTreeMap<(LockspaceIx, u64), Rollback>,
}

impl DeltaWrites {
    pub(super) fn land(&mut self, at: Instant, lockspace: LockspaceIx, write: LandedWrite) {
        let sector = (lockspace, write.place.offset);
        let newest = self.newest.entry(sector).or_insert(write);
        if write.issued >= newest.issued {
            *newest = write;
            if let Some(rollback) = self.rollbacks.get_mut(&sector) {
                rollback.repaired.get_or_insert(at);
            }
        } else if let Some(broken) = write.broken {
            self.rollbacks.insert(sector, Rollback { broken, hosts: [write.host, newest.host], repaired: None });
        }
    }

    /// Returns the assumption whose breach has rolled back the delta lease of a host of this violation, unless that
    /// was repaired long before. `lockspace` is `None` if the violation concerns no lease.
    pub(super) fn behind(
        &self,
        violation: &Violation,
        lockspace: Option<LockspaceIx>,
        setup: &Setup,
    ) -> Option<BrokenAssumption> {
        let aftereffect = AFTEREFFECT * setup.longest_io_timeout() * 1_000_000;
        let (_, rollback) = self.rollbacks.iter().find(|((space, _), rollback)| {
            lockspace.is_none_or(|lockspace| lockspace == *space)
                && rollback.hosts.iter().any(|host| violation.hosts.contains(host))
                && rollback.repaired.is_none_or(|repaired| violation.at <= repaired.after_micros(aftereffect))
        })?;
        Some(rollback.broken)
    }
}

/// A write in flight that relies on the lease of its index.
#[derive(Debug)]
struct PendingChange {
    host: Host,
    issued: Instant,
    /// Whether another host has changed the index since, although the writer had not released that lease.
    is_overtaken: bool,
}

/// The writes to the entries of one resource index.
#[derive(Debug, Default)]
pub(super) struct IndexWrites {
    pending: BTreeMap<(DiskId, IoId), PendingChange>,
    /// When the newest write that has landed was issued.
    newest: Option<Instant>,
    /// Why the entries may be outdated, until the next rebuild.
    pub(super) broken: Option<BrokenAssumption>,
}

impl IndexWrites {
    pub(super) fn issue(&mut self, at: Instant, index: &IndexSetup, host: Host, io: IoId, place: Place) {
        if area_number(index, place) == ENTRIES {
            self.pending.insert((place.disk, io), PendingChange { host, issued: at, is_overtaken: false });
        }
    }

    pub(super) fn end(&mut self, disk: DiskId, io: IoId) {
        self.pending.remove(&(disk, io));
    }

    pub(super) fn land(&mut self, index: &IndexSetup, write: LandedWrite) {
        match area_number(index, write.place) {
            ENTRIES => self.land_in_entries(index, write),
            // A host that releases the lease with a write in flight has not lost it. That is a known bug of 3.8.5.
            LEASE => self.pending.retain(|_, it| it.is_overtaken || it.host != write.host || it.issued > write.issued),
            _ => {}
        }
    }

    fn land_in_entries(&mut self, index: &IndexSetup, write: LandedWrite) {
        if Some(write.issued) < self.newest {
            let is_overtaken = self.pending.get(&(write.place.disk, write.io)).is_some_and(|it| it.is_overtaken);
            self.broken = write.broken.or(is_overtaken.then_some(BrokenAssumption::LateIndexWrite)).or(self.broken);
        } else if write.length == index.geometry.align() {
            // A rebuild replaces all entries.
            self.broken = None;
        }
        self.newest = self.newest.max(Some(write.issued));
        for other in self.pending.values_mut() {
            other.is_overtaken |= other.host != write.host && other.issued < write.issued;
        }
    }
}

/// The first two areas of an index. Those of its resources follow.
const ENTRIES: u64 = 0;
const LEASE: u64 = 1;

fn area_number(index: &IndexSetup, place: Place) -> u64 {
    (place.offset - index.place.offset) / index.geometry.align()
}
