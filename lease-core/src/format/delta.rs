//! Delta leases as they are on disk: the record that names the owner of a host id, and the bitmap that follows it in
//! the same sector.
//!
//! With the bitmap, the owner *notifies* other hosts, of an event in the record or of a request for a resource. The
//! record has the layout of a resource's `Leader`, so it is encoded and parsed through that type.

use super::bytes::{padded, put, trimmed};
use super::record;
use super::{Geometry, Leader, Name, magic};
use crate::Refusal;
use crate::numbers::{Generation, HostId, Lver, Numbers, Stamp, Visit};
use crate::profile::Formats;
use alloc::sync::Arc;
use core::fmt;

/// The version of new records: major 3, minor 4.
const VERSION: u32 = 0x0003_0004;
/// The offset of the bitmap in the sector.
pub(super) const BITMAP: usize = 256;

/// A host event in a renewal. It uses the last three fields of the record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct HostEvent {
    /// The generation of the host for which the event is meant. Zero: any. This is a copy of the number that the
    /// sender's client has given, so visitors do not rename it.
    pub generation: u64,
    /// The event. The sender defines the numbers.
    pub event: u64,
    /// Additional data.
    pub data: u64,
}

/// The record of one host id in a lockspace: 200 bytes at the start of its sector (ondisk §3, §6).
///
/// Two records are equal exactly if their 200 bytes are.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct DeltaLease {
    /// The version of the format. Only the major half is ever checked.
    pub version: u32,
    /// The align bit, which states the size of the area.
    pub flags: u32,
    /// Bytes of a sector.
    pub sector_size: u32,
    /// Always 0.
    pub num_hosts: u64,
    /// Always 1.
    pub max_hosts: u64,
    /// The host id of this sector. [`HostId::NONE`] until it is first acquired.
    pub owner_id: HostId,
    /// The generation of the host id. Each acquire increments it.
    pub owner_generation: Generation,
    /// Always 0.
    pub lver: u64,
    /// The lockspace.
    pub space_name: Name,
    /// The unique name of the host (the resource_name field). The end of an earlier, longer name may follow it.
    pub owner_name: Name,
    /// The second of the owner's clock at its last write. Zero: free.
    pub timestamp: Stamp,
    /// Always 0. Covered by the checksum.
    pub unused1: u64,
    /// Always 0. Not covered by the checksum.
    pub unused2: u16,
    /// The owner's io_timeout in seconds.
    pub io_timeout: u16,
    /// The host event that the owner sends.
    pub event: HostEvent,
}

impl DeltaLease {
    /// Returns a record that was never acquired.
    pub fn fresh(geometry: Geometry, space: Name, io_timeout: u16) -> DeltaLease {
        DeltaLease {
            version: VERSION,
            flags: geometry.leader_flag(),
            sector_size: geometry.sector(),
            num_hosts: 0,
            max_hosts: 1,
            owner_id: HostId::NONE,
            owner_generation: Generation(0),
            lver: 0,
            space_name: space,
            owner_name: Name::EMPTY,
            timestamp: Stamp::FREE,
            unused1: 0,
            unused2: 0,
            io_timeout,
            event: HostEvent::default(),
        }
    }

    /// Whether two records are equal in all fields that the checksum covers.
    pub(crate) fn is_same_write(&self, other: &DeltaLease) -> bool {
        // These three fields follow the checksum. Take them from `other`, so that they cannot differ.
        let DeltaLease { unused2, io_timeout, event, .. } = *other;
        *other == DeltaLease { unused2, io_timeout, event, ..self.clone() }
    }

    /// Reads and verifies the record of lockspace `space`, in sanlock's order. This does not verify the owner, the
    /// sector size, the flags and the io_timeout. Like sanlock 3, this refuses newer formats: see
    /// [`DeltaLease::read_as`].
    ///
    /// # Errors
    ///
    /// The first that applies: -223 there is no delta lease; -224 another major version; -226 another lockspace; -229
    /// wrong checksum.
    pub fn read(bytes: &[u8], space: &Name) -> Result<DeltaLease, Refusal> {
        DeltaLease::read_as(Formats::Sanlock3, bytes, space)
    }

    /// Reads and verifies a record that has one of these `formats`.
    ///
    /// # Errors
    ///
    /// Those of [`DeltaLease::read`].
    pub fn read_as(formats: Formats, bytes: &[u8], space: &Name) -> Result<DeltaLease, Refusal> {
        if record::magic(bytes) != magic::DELTA {
            return Err(Refusal::LeaderMagic);
        }
        if !formats.has_delta(record::version(bytes)) {
            return Err(Refusal::LeaderVersion);
        }
        if !record::space_name(bytes).same(space) {
            return Err(Refusal::LeaderLockspace);
        }
        if !record::is_intact(bytes) {
            return Err(Refusal::LeaderChecksum);
        }
        Ok(DeltaLease::from_record(record::parse(bytes)))
    }

    /// Returns the magic number and the fields, without verification. Scans of other hosts' records use this.
    // Inlined, a scan reads only the fields that it uses.
    #[inline(always)]
    pub fn peek(bytes: &[u8]) -> (u32, DeltaLease) {
        (record::magic(bytes), DeltaLease::from_record(record::parse_inlined(bytes)))
    }

    /// Returns the record, if magic, major version and checksum are correct.
    pub(super) fn decode(bytes: &[u8]) -> Option<DeltaLease> {
        let mut known = [VERSION, super::kind::DELTA_5].into_iter();
        known.find_map(|version| record::decode(bytes, magic::DELTA, version)).map(DeltaLease::from_record)
    }

    /// Returns the bytes of the whole sector including the bitmap, without trailing zeros.
    pub fn sector(&self, bitmap: &Bitmap) -> Arc<[u8]> {
        if *bitmap == Bitmap::EMPTY {
            return trimmed(&self.encode());
        }
        let mut sector = [0; BITMAP + Bitmap::LENGTH];
        put(&mut sector, 0, &self.encode());
        put(&mut sector, BITMAP, &bitmap.0);
        trimmed(&sector)
    }

    /// Returns the record's 200 bytes.
    pub fn encode(&self) -> [u8; 200] {
        self.encode_as(magic::DELTA)
    }

    /// Returns the record's 200 bytes, with `magic` as the magic number. The first step of initialising a lockspace
    /// passes 0.
    pub(super) fn encode_as(&self, magic: u32) -> [u8; 200] {
        // Both kinds of record have one layout. The host's name and the event use fields that a leader names otherwise.
        let record = Leader {
            version: self.version,
            flags: self.flags,
            sector_size: self.sector_size,
            num_hosts: self.num_hosts,
            max_hosts: self.max_hosts,
            owner_id: self.owner_id,
            owner_generation: self.owner_generation,
            lver: Lver(self.lver),
            space_name: self.space_name,
            resource_name: self.owner_name,
            timestamp: self.timestamp,
            unused1: self.unused1,
            unused2: self.unused2,
            io_timeout: self.io_timeout,
            write_id: HostId(self.event.generation),
            write_generation: Generation(self.event.event),
            write_timestamp: Stamp(self.event.data),
        };
        record::encode(&record, magic)
    }

    /// Converts a record that was parsed as a leader, whose layout is the same, to a delta lease. The resource name
    /// becomes the owner's name, and the three fields about the writer become the event.
    #[inline(always)]
    fn from_record(record: Leader) -> DeltaLease {
        DeltaLease {
            version: record.version,
            flags: record.flags,
            sector_size: record.sector_size,
            num_hosts: record.num_hosts,
            max_hosts: record.max_hosts,
            owner_id: record.owner_id,
            owner_generation: record.owner_generation,
            lver: record.lver.0,
            space_name: record.space_name,
            owner_name: record.resource_name,
            timestamp: record.timestamp,
            unused1: record.unused1,
            unused2: record.unused2,
            io_timeout: record.io_timeout,
            event: HostEvent {
                generation: record.write_id.0,
                event: record.write_generation.0,
                data: record.write_timestamp.0,
            },
        }
    }
}

impl Visit for DeltaLease {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        numbers.generation(self.owner_id, &mut self.owner_generation);
        numbers.stamp(self.owner_id, &mut self.timestamp);
    }
}

/// The hosts that the owner of a delta lease notifies: a set of host ids from 1 to 2048, with one bit for each.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bitmap([u8; 256]);

impl Bitmap {
    /// The empty set.
    pub const EMPTY: Bitmap = Bitmap([0; 256]);
    /// Bytes of a bitmap.
    pub(super) const LENGTH: usize = 256;

    /// Reads the bitmap from the bytes of a delta lease's sector.
    pub fn of_sector(sector: &[u8]) -> Bitmap {
        Bitmap(padded(sector, BITMAP))
    }

    /// Whether the bitmap in a delta lease's sector contains `host`. This does not copy the bitmap.
    pub(crate) fn sector_contains(sector: &[u8], host: HostId) -> bool {
        Bitmap::position_of(host).is_some_and(|(byte, bit)| sector.get(BITMAP + byte).is_some_and(|it| it & bit != 0))
    }

    /// Adds `host`. Panics if the id has no bit.
    pub fn set(&mut self, host: HostId) {
        let (byte, bit) = Bitmap::position_of(host).expect("a host id from 1 to 2048");
        self.0[byte] |= bit;
    }

    /// Removes `host`. Panics if the id has no bit.
    pub fn clear(&mut self, host: HostId) {
        let (byte, bit) = Bitmap::position_of(host).expect("a host id from 1 to 2048");
        self.0[byte] &= !bit;
    }

    /// Whether the set contains `host`. False for an id that has no bit.
    pub fn get(&self, host: HostId) -> bool {
        Bitmap::position_of(host).is_some_and(|(byte, bit)| self.0[byte] & bit != 0)
    }

    /// The hosts in the set, in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = HostId> + '_ {
        // Pair each byte with the host id of its lowest bit.
        let bytes = (1..).step_by(8).map(HostId).zip(&self.0).filter(|(_, byte)| **byte != 0);
        bytes.flat_map(|(first, &byte)| {
            (0..8).filter(move |bit| byte >> bit & 1 == 1).map(move |bit| HostId(first.0 + bit))
        })
    }

    /// Returns the index of the byte and the mask of the bit for `host`. `None`: the id has no bit.
    fn position_of(host: HostId) -> Option<(usize, u8)> {
        let index = usize::try_from(host.0.checked_sub(1)?).ok()?;
        (index < 8 * Bitmap::LENGTH).then(|| (index / 8, 1 << (index % 8)))
    }
}

impl Default for Bitmap {
    fn default() -> Bitmap {
        Bitmap::EMPTY
    }
}

impl fmt::Debug for Bitmap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter().map(|host| host.0)).finish()
    }
}
