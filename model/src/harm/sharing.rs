//! Finds the volumes to which two hosts write in shared mode outside a migration.
//!
//! No event says why a host activates a volume. So each migration of the script excuses one activation by its target:
//! the first one while its source has the volume. The excuse ends when either host gives the volume up.

use crate::event::Event;
use crate::history::{SharedWrite, Volumes};
use crate::holders::{Holders, Protected};
use crate::instant::Instant;
use crate::lvm::{LvmCommand, LvmStep, LvmVerb, WriteStage};
use crate::setup::{Host, ResourceIx, Setup};
use lease_core::api::Mode;

#[derive(Clone, Copy, Debug)]
pub(super) struct Migration {
    pub(super) lock: ResourceIx,
    pub(super) from: Host,
    pub(super) to: Host,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Sharing {
    volumes: Volumes,
    pub(super) expected: Vec<Migration>,
    under_way: Vec<Migration>,
}

impl Sharing {
    /// Follows an event that `holders` has followed. Returns the write that lands with it, if that shows two writers.
    pub(super) fn follow(
        &mut self,
        at: Instant,
        event: &Event,
        holders: &Holders,
        setup: &Setup,
    ) -> Option<SharedWrite> {
        match *event {
            Event::Lvm { host, step: LvmStep::Open { lock, mode: Mode::Shared } } => self.begin(host, lock, holders),
            Event::Lvm { host, step: LvmStep::Close { lock } }
            | Event::Lvm { host, step: LvmStep::End { command: LvmCommand { verb: LvmVerb::Deactivate, lock }, .. } } =>
            {
                self.under_way.retain(|migration| migration.lock != lock || !migration.involves(host));
            }
            Event::Down { host, .. } => self.under_way.retain(|migration| !migration.involves(host)),
            Event::VolumeWrite { host, lock, stage: WriteStage::Issued, .. }
                if self.under_way.iter().any(|migration| (migration.to, migration.lock) == (host, lock)) =>
            {
                return None;
            }
            _ => {}
        }
        self.volumes.shared_write(at, event, setup)
    }

    /// Begins the migration for which a host has activated a volume, if the script has one.
    fn begin(&mut self, host: Host, lock: ResourceIx, holders: &Holders) {
        let has_volume = |source: Host| holders.of(Protected::Volume(lock)).iter().any(|holder| holder.host == source);
        let fits = |migration: &Migration| (migration.to, migration.lock) == (host, lock) && has_volume(migration.from);
        if let Some(index) = self.expected.iter().position(fits) {
            self.under_way.push(self.expected.remove(index));
        }
    }
}

impl Migration {
    fn involves(&self, host: Host) -> bool {
        self.from == host || self.to == host
    }
}
