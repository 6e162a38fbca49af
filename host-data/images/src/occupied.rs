//! Finds out what a write to an image would destroy.
//!
//! The write may have other sizes or another alignment than the areas that are there. So this looks at each sector in
//! and around it, and does not divide the disk into areas as [`crate::disk::examine`] does.

use crate::disk::{Disk, Holders, examine, holders, resource_in};
use crate::{MIB, foreign, format, u32_at};
use lease_core::format::{DeltaLease, Geometry, Leader, RindexHeader, is_zero, magic};
use std::io;
use std::ops::Range;

/// The largest area, in bytes.
const AREA_MAX: u64 = 8 * MIB;
/// The smallest sector, in bytes.
const SECTOR: usize = 512;
/// Bytes from the start of a disk in which the lockspace of a held lease is looked for.
const LOCKSPACES_WITHIN: u64 = 1 << 30;

/// Describes what is in use in the bytes `written`, or in an area that they touch: a host id, a held lease, a record
/// that may be either, or data that are no lease. `None`: there are only zeros, free areas and indices. `length` and
/// `read` are as for [`examine`].
///
/// # Errors
///
/// If `read` fails.
pub fn occupant(
    written: &Range<u64>,
    length: u64,
    read: &mut dyn FnMut(u64, usize) -> io::Result<Vec<u8>>,
) -> io::Result<Option<String>> {
    // Areas behind the end of a text or an archive would become a part of it.
    let first = read(0, 4096)?;
    let has_magic = [magic::DELTA, magic::LEADER, magic::CLEARED, magic::RINDEX].contains(&u32_at(&first, 0));
    if written.end > length && !is_zero(&first) && !has_magic {
        return Ok(Some(foreign(&first)));
    }
    let start = written.start.saturating_sub(AREA_MAX) / MIB * MIB;
    if start >= length {
        return Ok(None);
    }
    let mut bytes = read(start, (written.end + AREA_MAX - start).next_multiple_of(MIB) as usize)?;
    bytes.resize(bytes.len().next_multiple_of(SECTOR), 0);
    let sectors = || (start..).step_by(SECTOR).zip(bytes.chunks(SECTOR)).filter(|(_, sector)| !is_zero(sector));
    let is_touched = |area: &Range<u64>| area.start < written.end && written.start < area.end;
    let host_ids = || sectors().filter(|(_, sector)| u32_at(sector, 0) == magic::DELTA);

    // A lockspace is lost as a whole.
    let touched = host_ids().filter(|(offset, _)| written.contains(offset));
    let mut lockspaces = touched.map(|(_, sector)| DeltaLease::peek(sector).1.space_name).collect::<Vec<_>>();
    lockspaces.dedup_by(|one, other| one.same(other));
    let is_lost = |sector: &[u8]| lockspaces.iter().any(|name| name.same(&DeltaLease::peek(sector).1.space_name));
    if let Some(found) = host_ids().filter(|(_, sector)| is_lost(sector)).find_map(|(at, it)| host_id_in_use(at, it)) {
        return Ok(Some(found));
    }

    // The bytes that belong to free leases and to indices.
    let mut known = Vec::new();
    for (offset, sector) in sectors() {
        let leader = Leader::peek(sector).1;
        match u32_at(sector, 0) {
            magic::LEADER | magic::CLEARED => {
                let geometry = Geometry::from_leader(leader.sector_size, leader.flags).unwrap_or(Geometry::S512A1M);
                let (area, value) = (offset..offset + geometry.align(), offset + geometry.lvb_offset());
                let parts = [area, value..value + u64::from(geometry.sector())];
                if is_touched(&parts[0])
                    && let Some(found) =
                        lease_in_use(offset, &bytes[(offset - start) as usize..], geometry, length, read)?
                {
                    return Ok(Some(found));
                }
                known.extend(parts);
            }
            magic::RINDEX => {
                let header = RindexHeader::peek(sector).1;
                let geometry = Geometry::from_rindex(header.sector_size, header.flags).unwrap_or(Geometry::S512A1M);
                known.push(offset..offset + geometry.align());
            }
            magic::DELTA => {}
            _ if written.contains(&offset) && !known.iter().any(|part| part.contains(&offset)) => {
                return Ok(Some(format!("{} at byte {offset}", foreign(sector))));
            }
            _ => {}
        }
    }
    Ok(None)
}

/// Describes a delta lease, unless it is known to be free.
fn host_id_in_use(offset: u64, sector: &[u8]) -> Option<String> {
    let lease = DeltaLease::peek(sector).1;
    if let Some(unknown) = format::unknown(sector) {
        return Some(format!("a host id with {unknown} at byte {offset}"));
    }
    if !format::is_intact(sector, magic::DELTA) {
        return Some(format!("a damaged host id at byte {offset}, which may be in use"));
    }
    let (id, space, host) = (lease.owner_id, lease.space_name.shown(), lease.owner_name.shown());
    (!lease.timestamp.is_free() && !format::is_declared_dead(&lease))
        .then(|| format!("host id {id} of lockspace {space} at byte {offset}, which {host} has not given up"))
}

/// Describes the lease with which `bytes` begin, unless it is known to be free.
fn lease_in_use(
    offset: u64,
    bytes: &[u8],
    geometry: Geometry,
    length: u64,
    read: &mut dyn FnMut(u64, usize) -> io::Result<Vec<u8>>,
) -> io::Result<Option<String>> {
    let resource = resource_in(bytes, offset, geometry);
    let (space, name) = (resource.leader.space_name, resource.leader.resource_name);
    let instances = match holders(&Disk::default(), &resource) {
        _ if resource.cleared => return Ok(None),
        Holders::Unknown => {
            let state = resource.unknown.map_or("damage".to_owned(), |unknown| unknown.to_string());
            return Ok(Some(format!("a lease with {state} at byte {offset}, which may be held")));
        }
        Holders::One(id, generation) => vec![(id, generation)],
        Holders::Shared(instances) => instances,
        Holders::Never | Holders::None | Holders::Released(..) => return Ok(None),
    };
    // A lease is free, too, if the lockspace shows that its holders have left.
    let disk = examine(length.min(LOCKSPACES_WITHIN), read)?;
    let holder = instances.into_iter().find(|(id, generation)| !disk.is_over(&space, *id, *generation));
    let (space, name) = (space.shown(), name.shown());
    Ok(holder.map(|(id, _)| format!("the lease {space}:{name} at byte {offset}, which host id {id} holds")))
}
