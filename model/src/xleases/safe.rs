//! The safe operations on the `xleases` volume: unlike vdsm's, they lose no lease and change no held lease.
//!
//! A record is marked as unfinished (`true` in `write_record`) while its lease is added or removed. So these operations
//! never leave a lease without a record, and a rebuild can put such a lease back into the index.
//!
//! No function here changes the volume. They plan writes in a [`Draft`], the operation's copy of the index.

use super::Refused;
use super::draft::Draft;
use lease_core::format::{Name, XleasesIndex, XleasesRecord as Record};

/// Whether a format would lose nothing: the first two areas contain nothing but an index, that index names no lease,
/// and no slot contains a lease.
pub(super) fn is_empty(draft: &Draft<'_>) -> Result<bool, Refused> {
    let align = draft.shape.geometry.align();
    // Each sector of an index ends a line.
    let is_part_of_index =
        |(offset, sector): (u64, &[u8])| (align..2 * align).contains(&offset) && sector.ends_with(b"\n");
    Ok(draft.volume.read(0..2 * align)?.iter().all(|(offset, sector)| is_part_of_index((*offset, sector)))
        && !draft.records.iter().any(|record| matches!(record, Record::Lease { .. }))
        && lease_names(draft)?.iter().all(Option::is_none))
}

/// Creates a lease in the first slot that has neither a record nor a lease, and returns the slot. Refuses if the name
/// exists, even as a leftover of an unfinished operation. `data` is what a storage job stores in the lease's value.
pub(super) fn add(draft: &mut Draft<'_>, name: Name, data: Option<&[u8]>) -> Result<usize, Refused> {
    let (lockspace, names) = (draft.lockspace()?, lease_names(draft)?);
    match draft.find(name) {
        // The record is finished.
        Some((slot, false)) => return Err(Refused::Exists(draft.offset(slot))),
        // There is an unfinished record, or a lease without a record.
        found if found.is_some() || names.contains(&Some(name)) => return Err(Refused::Unfinished),
        _ if data.is_some() && !draft.shape.geometry.lvb_fits() => return Err(Refused::DataOutside),
        _ => {}
    }
    let has_no_lease = |slot: &usize| names.get(*slot).is_none_or(Option::is_none);
    let slot = draft.free_slots().find(has_no_lease).ok_or(Refused::Full)?;
    // The record is marked as unfinished until the lease is complete.
    draft.write_record(slot, name, true);
    create_lease(draft, slot, lockspace, name)?;
    draft.write_data(slot, data);
    draft.write_record(slot, name, false);
    Ok(slot)
}

/// Removes a lease and returns its slot. The record is marked as unfinished first. Refuses if the lease is held, or if
/// the index may not be used.
pub(super) fn remove(draft: &mut Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let (slot, _) = draft.find(name).ok_or(Refused::NoSuchLease)?;
    draft.write_record(slot, name, true);
    free_slot(draft, slot).map(|()| slot)
}

/// Makes index and leases agree, slot by slot: creates missing leases, adds records for leases that have none, and
/// removes the leases of unfinished records unless they are held. Then writes the header with `time`. Refuses if it
/// would have to overwrite a held lease.
pub(super) fn rebuild(draft: &mut Draft<'_>, time: u32) -> Result<(), Refused> {
    // If the header is lost, the leases still name the lockspace. Without records, there is no index to rebuild.
    let lockspace_of_any_lease = || (0..draft.slots()).find_map(|slot| Some(draft.read_leader(slot).ok()??.space_name));
    let lockspace = draft.header.map(|header| header.lockspace).or_else(lockspace_of_any_lease);
    let lockspace = lockspace.filter(|_| !draft.records.is_empty()).ok_or(Refused::NoIndex)?;
    let names = lease_names(draft)?;
    for slot in 0..XleasesIndex::RECORDS {
        // The record, and the name of the lease that is in its slot.
        match (draft.records[slot], names.get(slot).copied().flatten()) {
            (Record::Free, None) => {}
            (Record::Lease { name, updating: false, .. }, found) if found == Some(name) => {}
            (Record::Lease { name, updating: false, .. }, _) => create_lease(draft, slot, lockspace, name)?,
            // The record is unfinished, but a machine with an old definition has started with the lease since the
            // crash.
            (Record::Lease { name, .. }, found) if found == Some(name) && draft.is_held(slot)? => {
                draft.write_record(slot, name, false);
            }
            // No record names this lease.
            (Record::Free | Record::Damaged, Some(name)) if draft.find(name).is_none() => {
                draft.write_record(slot, name, false);
            }
            // What remains is an unfinished or damaged record, or a second lease with a recorded name.
            (_, None) => draft.write_record(slot, Name::EMPTY, false),
            (_, Some(_)) => free_slot(draft, slot)?,
        }
    }
    draft.write_header(lockspace, time);
    Ok(())
}

/// Returns the name of the lease in each slot, or `None` for a slot without a lease.
fn lease_names(draft: &Draft<'_>) -> Result<Vec<Option<Name>>, Refused> {
    (0..draft.slots()).map(|slot| Ok(draft.read_leader(slot)?.map(|leader| leader.resource_name))).collect()
}

/// Creates a lease in a slot, unless the slot is held. Clears the slot first, in a separate write: if the new name
/// landed before the zeros, the ballot blocks of the old lease would be part of the new lease.
fn create_lease(draft: &mut Draft<'_>, slot: usize, lockspace: Name, name: Name) -> Result<(), Refused> {
    clear_unless_held(draft, slot).map(|()| draft.write_lease(slot, lockspace, name))
}

/// Clears the lease in a slot, and then frees its record. Refuses if the lease is held.
fn free_slot(draft: &mut Draft<'_>, slot: usize) -> Result<(), Refused> {
    clear_unless_held(draft, slot).map(|()| draft.write_record(slot, Name::EMPTY, false))
}

/// Clears the lease in a slot. Refuses if it is held.
fn clear_unless_held(draft: &mut Draft<'_>, slot: usize) -> Result<(), Refused> {
    if draft.is_held(slot)? {
        return Err(Refused::Held(draft.offset(slot)));
    }
    draft.clear_lease(slot);
    Ok(())
}
