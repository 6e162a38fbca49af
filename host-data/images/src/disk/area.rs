//! One area of a disk: recognises its kind and reads its records.
//!
//! Each file is read on its own, so its number (`volume`) is always 0 here.

use super::{Disk, Index, Lockspace, Place, Resource, Xleases};
use crate::format::{self, Version};
use crate::u32_at;
use lease_core::format::{
    DeltaLease, Geometry, HostBlock, Leader, RindexEntry, RindexHeader, XleasesIndex, is_zero, magic,
};
use lease_core::numbers::HostId;
use std::slice::Chunks;

/// An area that is not empty.
pub(super) struct Area<'a> {
    /// All bytes of the area. Bytes beyond the end of the file are zero.
    pub(super) bytes: &'a [u8],
    /// The number of bytes that are in the file.
    pub(super) bytes_in_file: usize,
    /// The byte offset of the area.
    pub(super) offset: u64,
    pub(super) geometry: Geometry,
}

/// The kind of an area.
enum Kind {
    Lockspace,
    Resource,
    /// An index of resources, in sanlock's format.
    Rindex,
    /// An index of VM leases, in oVirt's format.
    Xleases(XleasesIndex),
    /// Only the lock value block (LVB) of an earlier lease: see [`Disk::lvb_in_block`].
    Lvb,
    Unknown,
}

impl Area<'_> {
    /// Returns the bytes of each sector, in order.
    fn sectors(&self) -> Chunks<'_, u8> {
        self.bytes.chunks(self.geometry.sector() as usize)
    }

    /// Reads the area as a resource, and returns the sector of each host id that is not all zero.
    fn blocks(&self) -> impl Iterator<Item = (HostId, &[u8])> {
        // The leader and the request record come before the blocks.
        let blocks = self.sectors().skip(2).take(self.geometry.max_hosts() as usize);
        (1..).map(HostId).zip(blocks).filter(|(_, record)| !is_zero(record))
    }

    /// Recognises the kind of area by its magic numbers and checksums. `disk` has the areas before this one.
    fn kind(&self, disk: &Disk) -> Kind {
        let begins_with = |wanted: u32| u32_at(self.bytes, 0) == wanted;
        // The first record may have lost its first bytes, so the others are checked as well.
        let delta_leases = self.sectors().filter(|record| u32_at(record, 0) == magic::DELTA).take(2).count();
        if begins_with(magic::DELTA) || delta_leases > 1 {
            return Kind::Lockspace;
        }
        let has_request_record = u32_at(self.bytes, self.geometry.request_offset() as usize) == magic::REQUEST;
        if begins_with(magic::LEADER) || begins_with(magic::CLEARED) || has_request_record {
            return Kind::Resource;
        }
        if begins_with(magic::RINDEX) {
            return Kind::Rindex;
        }
        if let Some(index) = XleasesIndex::read(&self.bytes[..self.bytes_in_file]) {
            return Kind::Xleases(index);
        }
        if self.holds_only_lvb(disk) {
            return Kind::Lvb;
        }
        // Blocks have checksums, so they can be recognised without the records before them.
        let is_block = |record: &[u8]| HostBlock::read(record).is_ok_and(|block| block.mbal.0 > 0);
        if self.blocks().next().is_some() && self.blocks().all(|(_, record)| is_block(record)) {
            Kind::Resource
        } else {
            Kind::Unknown
        }
    }

    /// Returns whether the area is empty except for the lock value block (LVB) of an earlier resource. With some
    /// geometries, the LVB lies beyond the area of its own resource.
    fn holds_only_lvb(&self, disk: &Disk) -> bool {
        let (sector, geometry) = (self.geometry.sector() as usize, self.geometry);
        let lvb_start = (geometry.lvb_offset() % geometry.align()) as usize;
        let [before, behind] = [&self.bytes[..lvb_start], &self.bytes[lvb_start + sector..]];
        // Where the resource begins to which an LVB in this sector would belong.
        let resource_offset = (self.offset + lvb_start as u64).checked_sub(geometry.lvb_offset());
        !geometry.lvb_fits()
            && is_zero(before)
            && is_zero(behind)
            && resource_offset.is_some_and(|offset| disk.resource_at(Place { volume: 0, offset }).is_some())
    }

    /// Reads the area as a lockspace: its name, the host ids that were ever used, and the damaged and unknown
    /// records.
    fn read_lockspace(&self) -> Lockspace {
        let sector = self.geometry.sector() as usize;
        let whole_records = (self.bytes_in_file / sector).min(self.geometry.max_hosts() as usize);
        let records = self.sectors().take(whole_records);
        // Most records of a lockspace contain its name, so it is in the middle of the sorted names. A record with
        // another name is damaged.
        let mut names = records.clone().map(|record| DeltaLease::peek(record).1.space_name).collect::<Vec<_>>();
        names.sort_by_key(|name| *name.raw());
        // The file may end inside the first record.
        let name = names.get(names.len() / 2).copied().unwrap_or_else(|| DeltaLease::peek(self.bytes).1.space_name);
        let mut space = Lockspace::new(self.offset, name, self.geometry);
        for (id, record) in (1..).map(HostId).zip(records) {
            let (_, lease) = DeltaLease::peek(record);
            if let Some(unknown) = format::unknown(record) {
                space.unknown.push((id, unknown));
            } else if format::is_intact(record, magic::DELTA) && lease.space_name.same(&name) {
                space.version = space.version.max(Some(Version(lease.version)));
                space.add(id, lease);
            } else {
                space.damaged.push((id, lease.owner_generation.0 > 0));
            }
        }
        // An unknown format may use the other sectors for something else.
        if space.version.is_none() && !space.unknown.is_empty() {
            space.damaged.clear();
        }
        space
    }

    /// Reads the area as a resource: its leader, and the intact and damaged blocks of hosts.
    fn read_resource(&self) -> Resource {
        let (kind, leader) = Leader::peek(self.bytes);
        let mut resource = Resource {
            intact: format::is_intact(self.bytes, magic::LEADER) || kind == magic::CLEARED,
            unknown: format::unknown(self.bytes),
            cleared: kind == magic::CLEARED,
            ..Resource::new(self.offset, self.geometry, leader)
        };
        // An unknown format may have other blocks.
        if resource.unknown.is_some() {
            return resource;
        }
        for (id, record) in self.blocks() {
            match HostBlock::read(record) {
                Ok(block) => resource.blocks.push((id, block)),
                Err(_) => resource.damaged.push(id),
            }
        }
        if resource.intact && !resource.cleared {
            resource.unknown = resource.blocks.iter().find_map(|(_, block)| format::unknown_in_block(block));
        }
        resource
    }
}

/// Reads the resource with which `bytes` begin. They may end before its area does.
pub(crate) fn resource_in(bytes: &[u8], offset: u64, geometry: Geometry) -> Resource {
    let bytes = &bytes[..bytes.len().min(geometry.align() as usize)];
    Area { bytes, bytes_in_file: bytes.len(), offset, geometry }.read_resource()
}

impl Disk {
    /// Recognises an area, and adds it to the disk's list for its kind. Returns whether a part of its contents is
    /// missing, because the file ends too early.
    pub(super) fn add_area(&mut self, area: &Area<'_>) -> bool {
        let place = Place { volume: 0, offset: area.offset };
        match area.kind(self) {
            Kind::Lockspace => self.lockspaces.push(area.read_lockspace()),
            Kind::Resource => self.resources.push(area.read_resource()),
            Kind::Rindex => {
                let entries = area.bytes[area.geometry.sector() as usize..].chunks(RindexEntry::LENGTH);
                let entries = entries.map(RindexEntry::read).filter(|entry| !entry.is_free()).collect();
                let header = RindexHeader::peek(area.bytes).1;
                self.indices.push(Index { volume: 0, offset: area.offset, header, entries });
            }
            // vdsm makes the file no longer than the index, so only missing records count.
            Kind::Xleases(index) => {
                let is_whole = index.records.len() == XleasesIndex::RECORDS;
                self.xleases.push(Xleases { place, geometry: area.geometry, index });
                return !is_whole;
            }
            Kind::Lvb => return false,
            Kind::Unknown => self.unknown.push(place),
        }
        area.bytes_in_file < area.bytes.len()
    }
}
