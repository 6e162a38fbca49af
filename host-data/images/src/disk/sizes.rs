//! Finds the geometry of the areas on a disk.
//!
//! Two kinds of records state it: a host's delta lease, and the leader of a resource.

use crate::format;
use lease_core::format::{Geometry, Leader, XleasesIndex, is_zero, magic};
use std::io;

const MIB: u64 = 1 << 20;
/// Bytes to read from each MiB.
const PROBE: usize = 64 << 10;
/// After this many MiB with other contents, the disk counts as one without leases.
const FOREIGN: u64 = 64;

/// The contents of a disk.
pub(super) enum Contents {
    Leases(Geometry),
    /// Only other data. They begin in the MiB at this offset.
    Other(u64),
    /// Only zeros.
    Nothing,
}

/// Returns the geometry that the first intact record in a known format states. If there is none, returns that of another
/// record, or the geometry that follows from the position of an index of VM leases. Without any of these, says whether the disk
/// has other data or only zeros. Reads only the beginning of each MiB, because areas begin there. `read(offset, count)`
/// reads the disk, which has `length` bytes.
pub(super) fn find_geometry(
    length: u64,
    read: &mut dyn FnMut(u64, usize) -> io::Result<Vec<u8>>,
) -> io::Result<Contents> {
    let (mut damaged, mut implied, mut first_data, mut probes_with_data) = (None, None, None, 0);
    for offset in (0..super::EMPTY / MIB).map(|area| area * MIB).take_while(|offset| *offset < length) {
        let bytes = read(offset, PROBE)?;
        if bytes.is_empty() || probes_with_data == FOREIGN {
            break;
        }
        if is_zero(&bytes) {
            continue;
        }
        probes_with_data += 1;
        first_data = first_data.or(Some(offset));
        for record in bytes.chunks(512) {
            match geometry_of_record(record) {
                Some((geometry, true)) => return Ok(Contents::Leases(geometry)),
                Some((geometry, false)) => damaged = damaged.or(Some(geometry)),
                None => {}
            }
        }
        // An index of VM leases begins one area after the start of its volume. So its offset is the size of an area.
        let mut all = Geometry::ALL.into_iter();
        if let Some(geometry) = all.find(|geometry| geometry.align() == offset)
            && XleasesIndex::read(&bytes).is_some()
        {
            implied = implied.or(Some(geometry));
        }
    }
    Ok(match (damaged.or(implied), first_data) {
        (Some(geometry), _) => Contents::Leases(geometry),
        (None, Some(offset)) => Contents::Other(offset),
        (None, None) => Contents::Nothing,
    })
}

/// Returns the geometry that a record states, and whether the record is intact and in a known format. `None`: it is
/// neither a delta lease nor a leader, or it is damaged and its sizes are invalid.
fn geometry_of_record(record: &[u8]) -> Option<(Geometry, bool)> {
    // Both kinds of record have one layout.
    let (kind @ (magic::DELTA | magic::LEADER | magic::CLEARED), fields) = Leader::peek(record) else { return None };
    let stated = Geometry::from_leader(fields.sector_size, fields.flags).ok();
    if format::unknown(record).is_some() {
        // With the smallest areas, no later record is missed.
        let smallest = if fields.sector_size == 4096 { Geometry::S4096A1M } else { Geometry::S512A1M };
        return Some((stated.unwrap_or(smallest), false));
    }
    // The checksum of a lease that a tool has cleared is not verified, so it counts as damaged.
    Some((stated?, kind != magic::CLEARED && format::is_intact(record, kind)))
}
