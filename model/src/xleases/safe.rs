//! The safe operations.
//!
//! A record is marked as unfinished while its lease is added or removed. So a lease without a record is never left over
//! by these operations, and a rebuild can put it back into the index.

use super::Refused;
use super::draft::Draft;
use lease_core::format::{Name, XleasesIndex, XleasesRecord as Record};

/// Whether a format would lose nothing.
pub(super) fn is_empty(draft: &Draft<'_>) -> Result<bool, Refused> {
    let align = draft.shape.geometry.align();
    // Each sector of an index ends a line.
    let is_index = |(offset, sector): (u64, &[u8])| (align..2 * align).contains(&offset) && sector.ends_with(b"\n");
    Ok(draft.volume.read(0..2 * align)?.iter().all(|(offset, sector)| is_index((*offset, sector)))
        && !draft.records.iter().any(|record| matches!(record, Record::Lease { .. }))
        && names(draft)?.iter().all(Option::is_none))
}

pub(super) fn add(draft: &mut Draft<'_>, name: Name, data: Option<&[u8]>) -> Result<usize, Refused> {
    let (lockspace, names) = (draft.lockspace()?, names(draft)?);
    match draft.find(name) {
        Some((slot, false)) => return Err(Refused::Exists(draft.offset(slot))),
        found if found.is_some() || names.contains(&Some(name)) => return Err(Refused::Unfinished),
        _ if data.is_some() && !draft.shape.geometry.lvb_fits() => return Err(Refused::DataOutside),
        _ => {}
    }
    let slot = draft.free_slots().find(|slot| names.get(*slot).is_none_or(Option::is_none)).ok_or(Refused::Full)?;
    draft.write_record(slot, name, true);
    create(draft, slot, lockspace, name)?;
    draft.write_data(slot, data);
    draft.write_record(slot, name, false);
    Ok(slot)
}

pub(super) fn remove(draft: &mut Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let (slot, _) = draft.find(name).ok_or(Refused::NoSuchLease)?;
    draft.write_record(slot, name, true);
    free(draft, slot).map(|()| slot)
}

pub(super) fn rebuild(draft: &mut Draft<'_>, time: u32) -> Result<(), Refused> {
    let of_lease = || (0..draft.slots()).find_map(|slot| Some(draft.lease(slot).ok()??.space_name));
    let lockspace = draft.header.map(|header| header.lockspace).or_else(of_lease);
    let (lockspace, names) = (lockspace.filter(|_| !draft.records.is_empty()).ok_or(Refused::NoIndex)?, names(draft)?);
    for slot in 0..XleasesIndex::RECORDS {
        match (draft.records[slot], names.get(slot).copied().flatten()) {
            (Record::Free, None) => {}
            (Record::Lease { name, updating: false, .. }, found) if found == Some(name) => {}
            (Record::Lease { name, updating: false, .. }, _) => create(draft, slot, lockspace, name)?,
            // A machine with an old definition has started since the crash.
            (Record::Lease { name, .. }, found) if found == Some(name) && draft.is_held(slot)? => {
                draft.write_record(slot, name, false);
            }
            (Record::Free | Record::Damaged, Some(name)) if draft.find(name).is_none() => {
                draft.write_record(slot, name, false);
            }
            (_, None) => draft.write_record(slot, Name::EMPTY, false),
            (_, Some(_)) => free(draft, slot)?,
        }
    }
    draft.write_header(lockspace, time);
    Ok(())
}

/// Returns the name of the lease in each slot.
fn names(draft: &Draft<'_>) -> Result<Vec<Option<Name>>, Refused> {
    (0..draft.slots()).map(|slot| Ok(draft.lease(slot)?.map(|leader| leader.resource_name))).collect()
}

/// Writes twice, because a name that lands before the zeros would make old host blocks part of the new lease.
fn create(draft: &mut Draft<'_>, slot: usize, lockspace: Name, name: Name) -> Result<(), Refused> {
    clear(draft, slot).map(|()| draft.write_lease(slot, lockspace, name))
}

fn free(draft: &mut Draft<'_>, slot: usize) -> Result<(), Refused> {
    clear(draft, slot).map(|()| draft.write_record(slot, Name::EMPTY, false))
}

fn clear(draft: &mut Draft<'_>, slot: usize) -> Result<(), Refused> {
    if draft.is_held(slot)? {
        return Err(Refused::Held(draft.offset(slot)));
    }
    draft.clear_lease(slot);
    Ok(())
}
