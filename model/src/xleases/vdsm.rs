//! The operations on the `xleases` volume as vdsm, oVirt's agent on a host, does them. vdsm trusts the index, and never
//! asks whether a lease is held.
//!
//! The flag `updating` marks a record or the whole index as unfinished. It is the `bool` that `Draft::find` returns and
//! that `write_record` takes. No function here changes the volume. They plan writes in a [`Draft`], the operation's
//! copy of the index.

use super::Refused;
use super::draft::Draft;
use lease_core::format::{Name, XleasesRecord as Record};

/// Writes an index in which all records are free: it keeps 0 of the old records. The leases stay as they are.
pub(super) fn format(draft: &mut Draft<'_>, lockspace: Name, time: u32) {
    write_whole_index(draft, 0, lockspace, time);
}

/// Returns the slot of a lease. An unfinished record counts as no lease. Refuses if the index may not be used.
pub(super) fn lookup(draft: &Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let Some((slot, false)) = draft.find(name) else { return Err(Refused::NoSuchLease) };
    Ok(slot)
}

/// Writes a lease, then its record, and then the data of a job, if any. Returns the slot of the lease: the slot of an
/// unfinished record with this name, or else the first free slot. Refuses if a finished record has the name.
pub(super) fn add(draft: &mut Draft<'_>, name: Name, data: Option<&[u8]>) -> Result<usize, Refused> {
    let lockspace = draft.lockspace()?;
    let slot = match draft.find(name) {
        Some((slot, false)) => return Err(Refused::Exists(draft.offset(slot))),
        Some((slot, true)) => slot,
        None => draft.free_slots().next().ok_or(Refused::Full)?,
    };
    draft.write_lease(slot, lockspace, name);
    draft.write_record(slot, name, false);
    draft.write_data(slot, data);
    Ok(slot)
}

/// Frees the record of a lease and then clears the lease, even if it is held. Returns its slot.
pub(super) fn remove(draft: &mut Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let (slot, _) = draft.find(name).ok_or(Refused::NoSuchLease)?;
    draft.write_record(slot, Name::EMPTY, false);
    draft.clear_lease(slot);
    Ok(slot)
}

/// Makes the leases agree with the index: writes missing leases, and clears the leases that have no record. Only a
/// damaged record is restored from its lease. At the end, writes the whole index.
pub(super) fn rebuild(draft: &mut Draft<'_>, time: u32) -> Result<(), Refused> {
    let lockspace = draft.header.ok_or(Refused::NoIndex)?.lockspace;
    for slot in 0..draft.slots() {
        match (draft.records[slot], draft.read_leader(slot)?.map(|leader| leader.resource_name)) {
            (Record::Lease { name, .. }, found) if found == Some(name) => {}
            (Record::Lease { name, .. }, _) => draft.write_lease(slot, lockspace, name),
            (Record::Damaged, Some(name)) if draft.find(name).is_none() => draft.set_record(slot, name, false),
            (Record::Damaged | Record::Free, found) => {
                draft.set_record(slot, Name::EMPTY, false);
                if found.is_some() {
                    draft.clear_lease(slot);
                }
            }
        }
    }
    write_whole_index(draft, draft.slots(), lockspace, time);
    Ok(())
}

/// Frees all records after the first `kept`, writes the whole index marked as unfinished, and then writes the header
/// without that flag. The sectors of the first write land in any order, so the flag may land after the records.
fn write_whole_index(draft: &mut Draft<'_>, kept: usize, lockspace: Name, time: u32) {
    draft.free_records(kept);
    draft.set_header(lockspace, time, true);
    draft.write_index();
    draft.write_header(lockspace, time);
}
