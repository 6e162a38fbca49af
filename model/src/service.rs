//! Which volumes can be used. The history (I-ACTIVE) and the simulator both use this to measure the time out of use.
//!
//! A host *serves* a volume while the volume is active there, the host is not paused, and its writes reach the disk.

use crate::event::Event;
use crate::instant::Instant;
use crate::lvm::LvmStep;
use crate::outage::Outages;
use crate::setup::{Host, ResourceIx};
use lease_core::api::DiskId;
use std::collections::BTreeSet;

/// Follows which hosts serve each volume.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Service {
    /// The hosts on which each volume is active.
    active: BTreeSet<(ResourceIx, Host)>,
    /// The hosts whose key was removed from a disk.
    fenced: BTreeSet<(Host, DiskId)>,
    outages: Outages,
}

impl Service {
    /// Follows an event. Returns the lock of what the event opens on a host that did not have it open.
    pub fn on_event(&mut self, at: Instant, event: &Event) -> Option<ResourceIx> {
        self.outages.on_event(at, event);
        match *event {
            Event::Lvm { host, step: LvmStep::Open { lock, .. } } => {
                return self.active.insert((lock, host)).then_some(lock);
            }
            Event::Lvm { host, step: LvmStep::Close { lock } } => drop(self.active.remove(&(lock, host))),
            Event::Down { host, .. } => self.active.retain(|(_, on)| *on != host),
            Event::WriteAccess { host, disk, may_write: true } => drop(self.fenced.remove(&(host, disk))),
            Event::WriteAccess { host, disk, may_write: false } => drop(self.fenced.insert((host, disk))),
            _ => {}
        }
        None
    }

    /// Whether any host serves the volume that has this lock, and its data on `disk`.
    pub fn is_served(&self, lock: ResourceIx, disk: DiskId) -> bool {
        let mut hosts = self.active.range((lock, Host(0))..=(lock, Host(u8::MAX))).map(|(_, host)| *host);
        hosts.any(|host| self.outages.since(host, disk).is_none() && !self.fenced.contains(&(host, disk)))
    }
}
