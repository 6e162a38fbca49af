//! What the history can see apart from the events: the true state of the world. A host only sees a part of it.
//!
//! The invariants use these queries to read clocks and disks, and to name things in their messages.

use crate::clock::HostClock;
use crate::instant::Instant;
use crate::limits::Limits;
pub(super) use crate::setup::Area;
use crate::setup::{Host, LockspaceIx, LockspaceSetup, ResourceIx, ResourceSetup, Setup};
use lease_core::api::{DiskId, Request};
use lease_core::format::{DeltaLease, Geometry, HostBlock, Leader, Name, SectorKind};
use lease_core::numbers::{HostId, Time};
use lease_core::profile::Formats;
use sim_disk::{Disk, PathId};
use std::borrow::Cow;

/// The world at the time of an event, including the effects of the event.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    pub setup: &'a Setup,
    /// The fault model of the run.
    pub limits: &'a Limits,
    /// Indexed by [`DiskId`]. Path `h` of each disk belongs to host `h`.
    pub disks: &'a [Disk],
    /// Indexed by host.
    pub clocks: &'a [HostClock],
}

/// What a byte of a disk belongs to: the area, and the kind of record in its sector.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct SectorRole {
    pub(super) area: Area,
    pub(super) kind: SectorKind,
    pub(super) geometry: Geometry,
    /// Whether the byte is the first of a sector of the area.
    pub(super) aligned: bool,
}

impl<'a> Facts<'a> {
    /// Returns the time that a host's clock shows at the true time `at`.
    #[inline]
    pub(super) fn now(&self, host: Host, at: Instant) -> Time {
        self.clocks[usize::from(host.0)].at(at)
    }

    /// Returns the true time at which a host's clock first shows `time`.
    pub(super) fn when(&self, host: Host, time: Time) -> Instant {
        self.clocks[usize::from(host.0)].first_showing(time)
    }

    pub(super) fn label(&self, host: Host) -> &'a str {
        self.setup.label(host)
    }

    pub(super) fn lockspace(&self, lockspace: LockspaceIx) -> &'a LockspaceSetup {
        self.setup.lockspace(lockspace)
    }

    pub(super) fn resource(&self, resource: ResourceIx) -> &'a ResourceSetup {
        self.setup.resource(resource)
    }

    pub(super) fn lockspace_named(&self, name: &Name) -> Option<LockspaceIx> {
        self.setup.lockspace_named(name)
    }

    pub(super) fn resource_named(&self, lockspace: &Name, name: &Name) -> Option<ResourceIx> {
        self.setup.resource_named(lockspace, name)
    }

    pub(super) fn resource_of(&self, request: &Request) -> Option<ResourceIx> {
        let (lockspace, resource) = names_in(request)?;
        self.resource_named(lockspace, resource)
    }

    /// Returns the area that contains a byte of a disk, and the kind of record at that byte. `None` outside all areas.
    pub(super) fn sector_role(&self, disk: DiskId, offset: u64) -> Option<SectorRole> {
        let (area, kind) = self.setup.record_at(disk, offset)?;
        let (place, geometry) = self.setup.bounds(area);
        let aligned = (offset - place.offset).is_multiple_of(u64::from(geometry.sector()));
        Some(SectorRole { area, kind, geometry, aligned })
    }

    /// Returns the bytes from this place to the end of the disk's sector, as the host would read them now. `None` if
    /// the place is not on a disk.
    pub(super) fn bytes(&self, host: Host, disk: DiskId, offset: u64) -> Option<&'a [u8]> {
        let disk = self.disks.get(usize::from(disk.0))?;
        // A host whose mirror has split off sees a separate copy of the disk.
        let platter = disk.platter_of(PathId(host.0)).unwrap_or_else(|_| disk.platter());
        let size = u64::from(platter.sector_size());
        if offset / size >= platter.sectors() {
            return None;
        }
        // A sector is stored without its trailing zeros, so the result may be shorter or empty.
        Some(platter.sector(offset / size).get((offset % size) as usize..).unwrap_or_default())
    }

    /// Returns the delta lease of a host id as `host` would read it, if the record is intact.
    pub(super) fn delta(&self, host: Host, lockspace: LockspaceIx, id: HostId) -> Option<DeltaLease> {
        let lockspace = self.lockspace(lockspace);
        let offset = lockspace.place.offset + lockspace.geometry.delta_offset(id);
        DeltaLease::read_as(Formats::Sanlock5, self.bytes(host, lockspace.place.disk, offset)?, &lockspace.name).ok()
    }

    /// Returns the leader of a resource as `host` would read it, if the record is intact and has any of its names.
    pub(super) fn leader(&self, host: Host, resource: ResourceIx) -> Option<Leader> {
        let area = self.resource(resource);
        let space = &self.lockspace(area.lockspace).name;
        let bytes = self.bytes(host, area.place.disk, area.place.offset)?;
        // With `HostId::NONE`, the leader is valid however few hosts it admits.
        let read_as = |name| Leader::read_as(Formats::Sanlock5, bytes, space, name, HostId::NONE).ok();
        self.setup.all_names(resource).find_map(read_as)
    }

    /// Returns the block of a host id in a resource as `host` would read it, if the record is intact.
    pub(super) fn block(&self, host: Host, resource: ResourceIx, id: HostId) -> Option<HostBlock> {
        let resource = self.resource(resource);
        let offset = resource.place.offset + resource.geometry.block_offset(id);
        HostBlock::read(self.bytes(host, resource.place.disk, offset)?).ok()
    }

    /// Returns the value (LVB) of a resource as `host` would read it, without trailing zeros.
    pub(super) fn value(&self, host: Host, resource: ResourceIx) -> Option<&'a [u8]> {
        let resource = self.resource(resource);
        let offset = resource.place.offset + resource.geometry.lvb_offset();
        let bytes = self.bytes(host, resource.place.disk, offset)?;
        let bytes = bytes.get(..resource.geometry.sector() as usize).unwrap_or(bytes);
        Some(&bytes[..bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)])
    }

    /// Names a process for the message of a violation: "process 1 of A", or "lvmlockd on A".
    pub(super) fn process(&self, host: Host, process: crate::setup::Process) -> String {
        match self.setup.lvm.group_of(process) {
            Some(_) => self.setup.process_name(host, process),
            None => format!("process {} of {}", process.0, self.label(host)),
        }
    }

    pub(super) fn lockspace_name(&self, lockspace: LockspaceIx) -> Cow<'a, str> {
        text(&self.lockspace(lockspace).name)
    }

    /// Names a resource. A lock of LVM is named by what it protects.
    pub(super) fn resource_name(&self, resource: ResourceIx) -> Cow<'a, str> {
        match self.setup.lvm.locks.get(usize::from(resource.0)) {
            Some(lock) => Cow::Owned(lock.lock_words().to_owned() + &lock.name),
            None => text(&self.resource(resource).name),
        }
    }
}

/// Returns the names of the lockspace and the resource in a request. `None`: it is about no single resource.
pub(super) fn names_in(request: &Request) -> Option<(&Name, &Name)> {
    match request {
        Request::Acquire { lockspace, resource, .. }
        | Request::Release { lockspace, resource }
        | Request::Convert { lockspace, resource, .. }
        | Request::Rename { lockspace, resource, .. }
        | Request::Call { lockspace, resource, .. }
        | Request::GetLvb { lockspace, resource, .. }
        | Request::SetLvb { lockspace, resource, .. }
        | Request::ReadOwners { lockspace, resource, .. } => Some((lockspace, resource)),
        _ => None,
    }
}

/// Returns a name as text for the message of a violation.
fn text(name: &Name) -> Cow<'_, str> {
    String::from_utf8_lossy(name.text())
}
