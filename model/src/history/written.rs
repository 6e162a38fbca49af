//! A write when it is issued, decoded once for all invariants.
//!
//! The place of a sector in its area decides the format of its content.

use super::facts::{Area, Facts, SectorRole};
use crate::event::Event;
use crate::setup::{Host, LockspaceIx, ResourceIx};
use lease_core::api::{DiskId, Task};
use lease_core::format::{Sector, SectorKind};
use sim_disk::{Bytes, Comparison};

/// A write that a daemon has issued. Offset and length are in bytes.
#[derive(Clone, Debug)]
pub(super) struct DecodedWrite {
    pub(super) host: Host,
    /// The thread of the daemon that writes.
    pub(super) task: Task,
    pub(super) disk: DiskId,
    pub(super) offset: u64,
    pub(super) length: u64,
    /// The area of the write, and the kind of record that belongs at its offset. `None` outside all areas.
    pub(super) role: Option<SectorRole>,
    /// The lockspace to which the area belongs. `None` outside all areas.
    pub(super) lockspace: Option<LockspaceIx>,
    /// The new content, decoded in the format of its place.
    pub(super) sector: Sector,
    /// The content that a compare-and-write expects. `None`: the write is a plain one.
    pub(super) expected: Option<Bytes>,
}

impl DecodedWrite {
    /// Decodes the write that an event issues. `None` for any other event.
    pub(super) fn of(event: &Event, facts: &Facts<'_>) -> Option<DecodedWrite> {
        let Event::WriteIssued { host, task, disk, io, offset, length, bytes, .. } = event else { return None };
        let formatted =
            facts.setup.lease_formatted_by(lease_core::api::Place { disk: *disk, offset: *offset }, *length);
        let role = facts.sector_role(*disk, *offset).filter(|_| formatted.is_none());
        // Outside all areas, the write counts as one sector without a format.
        let kind = role.map_or(SectorKind::Unused, |role| role.kind);
        let lockspace = role.map(|role| match role.area {
            Area::Lockspace(lockspace) => lockspace,
            Area::Resource(resource) => facts.resource(resource).lockspace,
        });
        let size = role.map_or(*length as u32, |role| role.geometry.sector());
        let sector = Sector::decode(kind, bytes, size);
        let expected = match facts.disks.get(usize::from(disk.0)).and_then(|disk| disk.io(*io).ok()?.comparison()) {
            Some(Comparison::Expects(expected)) => Some(expected.clone()),
            _ => None,
        };
        Some(DecodedWrite {
            host: *host,
            task: *task,
            disk: *disk,
            offset: *offset,
            length: *length,
            role,
            lockspace,
            sector,
            expected,
        })
    }

    pub(super) fn resource(&self) -> Option<ResourceIx> {
        if let Area::Resource(resource) = self.role?.area { Some(resource) } else { None }
    }

    /// Describes the area that the write is in, for the message of a violation.
    pub(super) fn place(&self, facts: &Facts<'_>) -> String {
        match self.role.map(|role| role.area) {
            Some(Area::Lockspace(lockspace)) => format!("lockspace {}", facts.lockspace_name(lockspace)),
            Some(Area::Resource(lock)) if !facts.setup.lvm.is_empty() => facts.resource_name(lock).into_owned(),
            Some(Area::Resource(resource)) => format!("resource {}", facts.resource_name(resource)),
            None if facts.setup.index_at(self.disk, self.offset).is_some() => "an index".to_string(),
            None => "no area at all".to_string(),
        }
    }
}
