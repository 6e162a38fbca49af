//! Reads a lease disk into its areas and the records that are in use or damaged, and answers who holds a lease.

mod area;
mod sizes;

pub(crate) use area::resource_in;

use crate::format::{self, Unknown, Version};
use crate::read_leader::Outcome;
use lease_core::format::{
    DeltaLease, Geometry, HostBlock, Leader, Name, RindexEntry, RindexHeader, XleasesIndex, is_zero,
};
use lease_core::numbers::{Generation, HostId};
use sizes::Contents;
use std::collections::BTreeSet;
use std::io;

/// After this many zero bytes, the rest of a disk counts as empty. A volume may be far larger than its contents.
const EMPTY: u64 = 2 << 30;

/// The contents of one disk, or of several that belong together.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Disk {
    /// The geometry of its areas. `None`: unknown, or the disk has neither a lease nor an index.
    pub geometry: Option<Geometry>,
    /// Its lockspaces.
    pub lockspaces: Vec<Lockspace>,
    /// Its resources.
    pub resources: Vec<Resource>,
    /// Its indices of resources, in sanlock's format.
    pub indices: Vec<Index>,
    /// Its indices of VM leases, in oVirt's format.
    pub xleases: Vec<Xleases>,
    /// Areas with other contents.
    pub unknown: Vec<Place>,
    /// Areas that continue beyond the end of the file.
    pub cuts: Vec<Cut>,
    /// The files that were read. [`Place::volume`] is an index into this list.
    pub volumes: Vec<Volume>,
}

/// A file or device that was read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Volume {
    /// The name that the caller gives it.
    pub name: String,
    /// The length in bytes.
    pub length: u64,
    /// The number of lines that were not understood, if the file was the output of `sanlock direct`.
    pub unread_lines: Option<usize>,
    /// The columns, fields and records of that output that are unknown.
    pub unknown_text: BTreeSet<String>,
    /// The outcome of each call, if the file was the output of `sanlock direct read_leader`.
    pub outcomes: Vec<Outcome>,
}

/// A position in one of the files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Place {
    /// The index of the file in [`Disk::volumes`].
    pub volume: usize,
    /// Bytes from the start of the file.
    pub offset: u64,
}

/// A lockspace.
#[derive(Clone, PartialEq, Debug)]
pub struct Lockspace {
    /// The index of its file in [`Disk::volumes`].
    pub volume: usize,
    /// The byte offset of its area.
    pub offset: u64,
    /// The name of the lockspace.
    pub name: Name,
    /// The geometry of the area.
    pub geometry: Geometry,
    /// The host ids that were ever used.
    pub hosts: Vec<(HostId, DeltaLease)>,
    /// The host ids whose record is damaged, and whether the record looks used.
    pub damaged: Vec<(HostId, bool)>,
    /// The host ids whose record is intact, but in an unknown format.
    pub unknown: Vec<(HostId, Unknown)>,
    /// The newest known format among its records. `None`: there is none, or a dump does not show it.
    pub version: Option<Version>,
    /// The flags that any of its known records has.
    pub flags: u32,
}

/// A resource.
#[derive(Clone, PartialEq, Debug)]
pub struct Resource {
    /// The index of its file in [`Disk::volumes`].
    pub volume: usize,
    /// The byte offset of its area.
    pub offset: u64,
    /// The geometry of the area.
    pub geometry: Geometry,
    /// The leader record, damaged or not.
    pub leader: Leader,
    /// Whether the leader has the right magic number and checksum.
    pub intact: bool,
    /// What is unknown about the format of the intact leader or of a block.
    pub unknown: Option<Unknown>,
    /// Whether a tool has cleared the resource.
    pub cleared: bool,
    /// The blocks of hosts that took part in a ballot.
    pub blocks: Vec<(HostId, HostBlock)>,
    /// The hosts whose blocks are damaged.
    pub damaged: Vec<HostId>,
    /// What it is for, if another file says so.
    pub purpose: Option<String>,
}

/// An index of resources.
#[derive(Clone, PartialEq, Debug)]
pub struct Index {
    /// The index of its file in [`Disk::volumes`].
    pub volume: usize,
    /// The byte offset of its area.
    pub offset: u64,
    /// Its header.
    pub header: RindexHeader,
    /// The entries that are in use.
    pub entries: Vec<RindexEntry>,
}

/// An index of VM leases.
#[derive(Clone, PartialEq, Debug)]
pub struct Xleases {
    /// The start of its area.
    pub place: Place,
    /// The geometry of the area.
    pub geometry: Geometry,
    /// The contents of the index.
    pub index: XleasesIndex,
}

/// An area that continues beyond the end of its file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut {
    /// The start of the area.
    pub area: Place,
    /// The length of the file in bytes.
    pub length: u64,
    /// The minimum length that the file should have, in bytes.
    pub expected: u64,
    /// Whether the existing part of the area is all zero.
    pub empty: bool,
}

/// Reads a disk, area by area. `read(offset, count)` returns `count` bytes, or fewer at the end. The caller can take
/// the progress from the offsets. `length`: bytes of the disk, or a larger number if the length is unknown. Stops after
/// 2 GiB of zeros.
///
/// # Errors
///
/// If `read` fails.
pub fn examine(length: u64, read: &mut dyn FnMut(u64, usize) -> io::Result<Vec<u8>>) -> io::Result<Disk> {
    let mut disk = Disk { volumes: vec![Volume { length, ..Volume::default() }], ..Disk::default() };
    // Without a geometry, the disk cannot be divided into areas.
    let geometry = match sizes::find_geometry(length, read)? {
        Contents::Leases(geometry) => geometry,
        Contents::Other(offset) => {
            disk.unknown.push(Place { volume: 0, offset });
            return Ok(disk);
        }
        Contents::Nothing => return Ok(disk),
    };
    disk.geometry = Some(geometry);
    let (mut offset, mut zero_run) = (0, 0);
    while offset < length && zero_run < EMPTY {
        let size = usize::try_from(geometry.align()).expect("an area has at most 8 MiB");
        let mut bytes = read(offset, size)?;
        let bytes_read = bytes.len();
        // A short read shows the real length of the disk.
        let is_last = bytes_read < size;
        if is_last {
            disk.volumes[0].length = offset + bytes_read as u64;
        }
        if bytes_read == 0 {
            break;
        }
        let is_empty = is_zero(&bytes);
        zero_run = if is_empty { zero_run + geometry.align() } else { 0 };
        bytes.resize(size, 0);
        // Add the area unless it is empty. Some areas are complete although the file ends inside them.
        let lacks_bytes =
            is_empty || disk.add_area(&area::Area { bytes: &bytes, bytes_in_file: bytes_read, offset, geometry });
        if is_last {
            if lacks_bytes {
                let (length, expected) = (offset + bytes_read as u64, offset + geometry.align());
                disk.cuts.push(Cut { area: Place { volume: 0, offset }, length, expected, empty: is_empty });
            }
            break;
        }
        offset += geometry.align();
    }
    Ok(disk)
}

/// Whether a lease or an index begins in the first 16 MiB of a file. This is a quick check for many files, of which
/// most have no leases. `length` and `read` are as for [`examine`].
///
/// # Errors
///
/// If `read` fails.
pub fn has_leases(length: u64, read: &mut dyn FnMut(u64, usize) -> io::Result<Vec<u8>>) -> io::Result<bool> {
    // This is the end of the second area if areas have the maximum size.
    Ok(matches!(sizes::find_geometry(length.min(16 << 20), read)?, Contents::Leases(_)))
}

impl Disk {
    /// Adds the contents of another disk. The leases of one lockspace may be on several disks.
    pub fn extend(&mut self, other: Disk) {
        // The other disk's files come after these, so the indices of its volumes grow.
        let volumes_before = self.volumes.len();
        let moved = |place: Place| Place { volume: place.volume + volumes_before, ..place };
        self.geometry = self.geometry.or(other.geometry);
        let Disk { mut lockspaces, mut resources, mut indices, .. } = other;
        lockspaces.iter_mut().for_each(|space| space.volume += volumes_before);
        resources.iter_mut().for_each(|resource| resource.volume += volumes_before);
        indices.iter_mut().for_each(|index| index.volume += volumes_before);
        self.lockspaces.extend(lockspaces);
        self.resources.extend(resources);
        self.indices.extend(indices);
        self.xleases.extend(other.xleases.into_iter().map(|index| Xleases { place: moved(index.place), ..index }));
        self.unknown.extend(other.unknown.into_iter().map(moved));
        self.cuts.extend(other.cuts.into_iter().map(|cut| Cut { area: moved(cut.area), ..cut }));
        self.volumes.extend(other.volumes);
    }

    /// Whether no area was found in this volume: an image has only zeros as far as it was read, or a dump lists none.
    pub fn is_blank(&self, volume: usize) -> bool {
        let used = self.lockspaces.iter().map(|space| space.volume);
        let used = used.chain(self.resources.iter().map(|resource| resource.volume));
        let used = used.chain(self.indices.iter().map(|index| index.volume));
        let places = self.xleases.iter().map(|index| &index.place).chain(&self.unknown);
        used.chain(places.map(|place| place.volume)).all(|used| used != volume)
    }

    /// Returns the delta lease of a host id in a lockspace, from any area with that name. `None`: the host id was never
    /// used, its record is damaged, or the lockspace is not on this disk.
    pub fn host(&self, lockspace: &Name, id: HostId) -> Option<&DeltaLease> {
        let spaces = self.lockspaces.iter().filter(|space| space.name.same(lockspace));
        let mut hosts = spaces.flat_map(|space| &space.hosts);
        hosts.find(|(host, _)| *host == id).map(|(_, lease)| lease)
    }

    /// Whether this instance of a host has ended according to its delta lease: the host has left, has joined again, or
    /// was declared dead. False if that delta lease is not on this disk.
    pub fn is_over(&self, lockspace: &Name, id: HostId, generation: Generation) -> bool {
        let lease = self.host(lockspace, id);
        lease.is_some_and(|lease| {
            lease.owner_generation != generation || lease.timestamp.is_free() || format::is_declared_dead(lease)
        })
    }

    /// Whether the disk proves that no host has ever used a host id: its record was read, and is fresh. A text proves
    /// nothing, because lines may be missing.
    pub fn was_never_used(&self, lockspace: &Name, id: HostId) -> bool {
        let proves = |space: &Lockspace| {
            let volume = &self.volumes[space.volume];
            let is_cut = self.cuts.iter().any(|cut| cut.area == space.place());
            let is_damaged = space.damaged.iter().any(|(damaged, _)| *damaged == id);
            volume.unread_lines.is_none() && !is_cut && !is_damaged && space.unknown.is_empty()
        };
        let mut spaces = self.lockspaces.iter().filter(|space| space.name.same(lockspace)).peekable();
        self.host(lockspace, id).is_none() && spaces.peek().is_some() && spaces.all(proves)
    }

    /// Returns the place of each record in an unknown format, and what is unknown about it.
    pub fn unknown_records(&self) -> impl Iterator<Item = (Place, Unknown)> {
        let host_ids = self.lockspaces.iter().flat_map(|space| {
            space.unknown.iter().map(|(id, unknown)| {
                (Place { offset: space.offset + space.geometry.delta_offset(*id), ..space.place() }, *unknown)
            })
        });
        host_ids.chain(self.resources.iter().filter_map(|resource| Some((resource.place(), resource.unknown?))))
    }

    /// Returns the resource that begins at a position.
    pub fn resource_at(&self, place: Place) -> Option<&Resource> {
        self.resources.iter().find(|resource| resource.place() == place)
    }

    /// Returns the earlier resource whose lock value block (LVB, the data that its owners hand on) lies where
    /// `resource` has the block of host `id`. sanlock writes the LVB 2002 sectors after the start of its lease. With
    /// some geometries, that is inside a later lease. `None`: no LVB lies there.
    pub fn lvb_in_block(&self, resource: &Resource, id: HostId) -> Option<&Resource> {
        let geometry = resource.geometry;
        let offset = (resource.offset + geometry.block_offset(id)).checked_sub(geometry.lvb_offset())?;
        if geometry.lvb_fits() { None } else { self.resource_at(Place { offset, ..resource.place() }) }
    }
}

impl Volume {
    /// Whether the file is the output of `sanlock direct dump`.
    pub fn is_dump(&self) -> bool {
        self.unread_lines.is_some() && !self.is_read_leader()
    }

    /// Whether the file is the output of `sanlock direct read_leader`, which shows neither offsets nor sharers.
    pub fn is_read_leader(&self) -> bool {
        !self.outcomes.is_empty()
    }
}

impl Lockspace {
    /// Returns a lockspace without records, in the first file.
    pub(crate) fn new(offset: u64, name: Name, geometry: Geometry) -> Lockspace {
        let (hosts, damaged, unknown) = (Vec::new(), Vec::new(), Vec::new());
        Lockspace { volume: 0, offset, name, geometry, hosts, damaged, unknown, version: None, flags: 0 }
    }

    /// Adds an intact record in a known format. Keeps it only if a host has ever used its host id.
    pub(crate) fn add(&mut self, id: HostId, lease: DeltaLease) {
        self.flags |= lease.flags;
        if lease.owner_generation.0 > 0 || !lease.timestamp.is_free() {
            self.hosts.push((id, lease));
        }
    }

    /// Returns the start of its area.
    pub const fn place(&self) -> Place {
        Place { volume: self.volume, offset: self.offset }
    }
}

impl Xleases {
    /// Returns where the lease of the index's record number `record` begins.
    pub fn slot(&self, record: usize) -> Place {
        // The index begins one area after the start of oVirt's `xleases` volume, from which its offsets count.
        let start = self.place.offset.saturating_sub(self.geometry.align());
        Place { offset: start.saturating_add(XleasesIndex::lease_offset(self.geometry, record)), ..self.place }
    }
}

impl Resource {
    /// Returns a resource with an intact leader and without blocks, in the first file.
    pub(crate) const fn new(offset: u64, geometry: Geometry, leader: Leader) -> Resource {
        Resource {
            volume: 0,
            offset,
            geometry,
            leader,
            intact: true,
            unknown: None,
            cleared: false,
            blocks: Vec::new(),
            damaged: Vec::new(),
            purpose: None,
        }
    }

    /// Whether its leader can be believed: it is intact, and the format is known.
    pub const fn is_readable(&self) -> bool {
        self.intact && self.unknown.is_none()
    }

    /// Returns the start of its area.
    pub const fn place(&self) -> Place {
        Place { volume: self.volume, offset: self.offset }
    }

    /// Whether this area is kept for a lease, but has none now. A tool has cleared it, or has formatted it without
    /// names, as vdsm does with leases that it removes. lvmlockd instead gives a special name to the areas that it does
    /// not use.
    pub fn is_free_slot(&self) -> bool {
        let Leader { space_name, resource_name, .. } = &self.leader;
        let is_unused = space_name.text().starts_with(b"lvm_") && resource_name.text() == b"#unused";
        self.cleared || self.intact && (resource_name.is_empty() || is_unused)
    }
}

/// Returns the host instances that hold a resource, as far as one read of the disk shows.
pub fn holders(disk: &Disk, resource: &Resource) -> Holders {
    let leader = &resource.leader;
    if !resource.is_readable() {
        return Holders::Unknown;
    }
    // A mark as shared counts only while that instance of its host lasts.
    let shares = resource.blocks.iter().filter(|(_, block)| block.mode.shared());
    let shares = shares.filter(|(id, block)| !disk.is_over(&leader.space_name, *id, block.mode.generation));
    let shares = shares.map(|(id, block)| (*id, block.mode.generation)).collect::<Vec<_>>();
    // The owner may have released the lease in its own block only, while the leader still names it.
    let owner_block = resource.blocks.iter().find(|(id, _)| *id == leader.owner_id);
    let released = owner_block.is_some_and(|(_, block)| block.lver >= leader.lver && block.released());
    if !leader.timestamp.is_free() && !released {
        return Holders::One(leader.owner_id, leader.owner_generation);
    }
    match (leader.lver.0, shares.is_empty()) {
        (_, false) => Holders::Shared(shares),
        // The first acquire makes version 1.
        (0, true) => Holders::Never,
        _ if !leader.timestamp.is_free() => Holders::Released(leader.owner_id, leader.owner_generation),
        (_, true) => Holders::None,
    }
}

/// The holders of a resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Holders {
    /// Unknown, because the leader is damaged or in an unknown format.
    Unknown,
    /// None: the resource was never acquired.
    Never,
    /// None any longer.
    None,
    /// One instance of a host.
    One(HostId, Generation),
    /// The leader names this instance of a host, but the host's own block says that it has released the lease. The next
    /// host that asks gets it.
    Released(HostId, Generation),
    /// These instances share the resource.
    Shared(Vec<(HostId, Generation)>),
}
