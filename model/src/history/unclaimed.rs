//! Remembers in which resources nothing on disk claims a host, so that the check after a release (see `own_block`) need
//! not read thousands of areas again.
//!
//! Whether a resource claims a host depends only on the bytes of its area, on the host id and generation of the host,
//! and on whether any host has used compare-and-write. So each event that can change one of these forgets what it
//! concerns. Damage needs no case here, because it ends that check for its area.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use crate::event::Event;
use crate::lvm::WriteStage;
use crate::setup::{Host, HostSet, ResourceIx, Setup};
use lease_core::api::{EngineEvent, Place};

/// Must include every event that changes a disk's contents without damaging them, or the cache goes stale.
pub(super) const EVENTS: Kinds =
    Kinds::of(&[Kind::Landed, Kind::GuestLanded, Kind::VolumeWrite, Kind::Pool, Kind::Compares, Kind::Engine]);

/// Up to this many resources, a build with assertions reads the disk anyway, and compares.
pub(super) const VERIFIED_MAX: usize = 32;

/// For each resource, the hosts that it is known not to claim.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Unclaimed(Vec<HostSet>);

impl Unclaimed {
    pub(super) fn new(setup: &Setup) -> Unclaimed {
        Unclaimed(vec![HostSet::default(); setup.resources.len()])
    }

    #[inline]
    pub(super) fn contains(&self, resource: ResourceIx, host: Host) -> bool {
        self.0[usize::from(resource.0)].contains(host)
    }

    pub(super) fn insert(&mut self, resource: ResourceIx, host: Host) {
        self.0[usize::from(resource.0)].insert(host);
    }

    pub(super) fn clear(&mut self) {
        self.0.fill(HostSet::default());
    }

    /// Forgets what the event may have changed. Call this before the ledger follows the event.
    #[inline(always)]
    pub(super) fn on_event(&mut self, event: &Event, ledger: &Ledger, facts: &Facts<'_>) {
        let setup = facts.setup;
        match *event {
            Event::Landed { disk, offset, length, .. } => self.on_written(Place { disk, offset }, length, setup),
            // Nothing keeps a setup from putting the sector of a machine or a volume into an area.
            Event::GuestLanded { process, .. } => {
                setup.vms.get(usize::from(process.0)).inspect(|vm| self.on_written(vm.place, 1, setup));
            }
            Event::VolumeWrite { lock, stage: WriteStage::Landed, .. } => {
                self.on_written(setup.lvm.lock(lock).place, 1, setup);
            }
            // This event does not say where the task has written.
            Event::Pool { .. } => self.clear(),
            Event::Compares { .. } if !ledger.has_compared => self.clear(),
            Event::Engine { host, event: EngineEvent::Joined { .. } } => {
                self.0.iter_mut().for_each(|hosts| hosts.remove(host));
            }
            _ => {}
        }
    }

    /// Forgets the resources that contain any of `length` bytes at this place.
    fn on_written(&mut self, place: Place, length: u64, setup: &Setup) {
        for area in setup.areas_within(place, length) {
            if let Area::Resource(resource) = area {
                self.0[usize::from(resource.0)] = HostSet::default();
            }
        }
    }
}
