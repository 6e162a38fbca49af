//! The layout of the 200 bytes that delta leases and leader records have in common (ondisk §3).
//!
//! `bytes` is always the sector that begins with such a record, and may lack its trailing zeros. The *version* here is
//! that of the format, not of a lease. `Leader` holds the fields of either kind of record.

use super::bytes::{Fields, checksum, padded, put};
use super::leader::Leader;
use super::name::Name;
use crate::numbers::{Generation, HostId, Lver, Stamp};

/// Bytes of the record.
pub(super) const LENGTH: usize = 200;
/// The offset of the checksum, which covers everything before it.
const CHECKSUM: usize = 168;
/// The upper half of a version is the major number. Only this half is checked.
const MAJOR: u32 = 0xffff_0000;

#[inline]
pub(super) fn magic(bytes: &[u8]) -> u32 {
    Fields(bytes).u32(0)
}

/// Whether the format version `version` has the same major number as the format version `wanted`.
#[inline]
pub(super) fn is_major(version: u32, wanted: u32) -> bool {
    version & MAJOR == wanted & MAJOR
}

#[inline(always)]
pub(super) fn version(bytes: &[u8]) -> u32 {
    Fields(bytes).u32(4)
}

#[inline(always)]
pub(super) fn space_name(bytes: &[u8]) -> Name {
    Name::from_raw(Fields(bytes).array(56))
}

/// Returns the resource name. In a delta lease, this field is the name of the owner's host.
#[inline(always)]
pub(super) fn resource_name(bytes: &[u8]) -> Name {
    Name::from_raw(Fields(bytes).array(104))
}

/// Whether the stored checksum is correct.
#[inline]
pub(super) fn is_intact(bytes: &[u8]) -> bool {
    Fields(bytes).u32(CHECKSUM) == Fields(bytes).checksum::<CHECKSUM>()
}

/// Returns all fields except magic and checksum, and verifies nothing. sanlock uses one struct for both kinds of
/// record. [`super::DeltaLease`] gives some of the fields other names.
pub(super) fn parse(bytes: &[u8]) -> Leader {
    parse_inlined(bytes)
}

/// Does what [`parse`] does, for a caller that uses only some of the fields.
#[inline(always)]
pub(super) fn parse_inlined(bytes: &[u8]) -> Leader {
    // Trailing zeros are missing. In an intact record, they begin after the checksum.
    let filled_up;
    let (bytes, tail): (&[u8; CHECKSUM], _) = match bytes.split_first_chunk() {
        Some(parts) => parts,
        None => {
            filled_up = padded(bytes, 0);
            (&filled_up, &[])
        }
    };
    let (fields, tail) = (Fields(bytes), Fields(tail));
    Leader {
        version: version(bytes),
        flags: fields.u32(8),
        sector_size: fields.u32(12),
        num_hosts: fields.u64(16),
        max_hosts: fields.u64(24),
        owner_id: HostId(fields.u64(32)),
        owner_generation: Generation(fields.u64(40)),
        lver: Lver(fields.u64(48)),
        space_name: space_name(bytes),
        resource_name: resource_name(bytes),
        timestamp: Stamp(fields.u64(152)),
        unused1: fields.u64(160),
        unused2: tail.u16(172 - CHECKSUM),
        io_timeout: tail.u16(174 - CHECKSUM),
        write_id: HostId(tail.u64(176 - CHECKSUM)),
        write_generation: Generation(tail.u64(184 - CHECKSUM)),
        write_timestamp: Stamp(tail.u64(192 - CHECKSUM)),
    }
}

/// Returns all fields, if the magic number is `wanted`, the major version is that of the version word `major`, and the
/// checksum is correct.
pub(super) fn decode(bytes: &[u8], wanted: u32, major: u32) -> Option<Leader> {
    (magic(bytes) == wanted && is_major(version(bytes), major) && is_intact(bytes)).then(|| parse(bytes))
}

/// Returns the bytes of a record with this magic number and the correct checksum.
pub(super) fn encode(record: &Leader, magic: u32) -> [u8; LENGTH] {
    let mut bytes = [0; LENGTH];
    put(&mut bytes, 0, &magic.to_le_bytes());
    put(&mut bytes, 4, &record.version.to_le_bytes());
    put(&mut bytes, 8, &record.flags.to_le_bytes());
    put(&mut bytes, 12, &record.sector_size.to_le_bytes());
    put(&mut bytes, 16, &record.num_hosts.to_le_bytes());
    put(&mut bytes, 24, &record.max_hosts.to_le_bytes());
    put(&mut bytes, 32, &record.owner_id.0.to_le_bytes());
    put(&mut bytes, 40, &record.owner_generation.0.to_le_bytes());
    put(&mut bytes, 48, &record.lver.0.to_le_bytes());
    put(&mut bytes, 56, record.space_name.raw());
    put(&mut bytes, 104, record.resource_name.raw());
    put(&mut bytes, 152, &record.timestamp.0.to_le_bytes());
    put(&mut bytes, 160, &record.unused1.to_le_bytes());
    let sum = checksum(&bytes[..CHECKSUM]);
    put(&mut bytes, CHECKSUM, &sum.to_le_bytes());
    put(&mut bytes, 172, &record.unused2.to_le_bytes());
    put(&mut bytes, 174, &record.io_timeout.to_le_bytes());
    put(&mut bytes, 176, &record.write_id.0.to_le_bytes());
    put(&mut bytes, 184, &record.write_generation.0.to_le_bytes());
    put(&mut bytes, 192, &record.write_timestamp.0.to_le_bytes());
    bytes
}
