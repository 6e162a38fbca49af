//! The operations as vdsm does them. It trusts the index, and never asks whether a lease is held.

use super::Refused;
use super::draft::Draft;
use lease_core::format::{Name, XleasesRecord as Record};

pub(super) fn format(draft: &mut Draft<'_>, lockspace: Name, time: u32) {
    write_all(draft, 0, lockspace, time);
}

pub(super) fn lookup(draft: &Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let Some((slot, false)) = draft.find(name) else { return Err(Refused::NoSuchLease) };
    Ok(slot)
}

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

pub(super) fn remove(draft: &mut Draft<'_>, name: Name) -> Result<usize, Refused> {
    draft.lockspace()?;
    let (slot, _) = draft.find(name).ok_or(Refused::NoSuchLease)?;
    draft.write_record(slot, Name::EMPTY, false);
    draft.clear_lease(slot);
    Ok(slot)
}

pub(super) fn rebuild(draft: &mut Draft<'_>, time: u32) -> Result<(), Refused> {
    let lockspace = draft.header.ok_or(Refused::NoIndex)?.lockspace;
    for slot in 0..draft.slots() {
        match (draft.records[slot], draft.lease(slot)?.map(|leader| leader.resource_name)) {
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
    write_all(draft, draft.slots(), lockspace, time);
    Ok(())
}

/// Frees all records after the first `kept`. The flag that marks the index as unfinished may land after them.
fn write_all(draft: &mut Draft<'_>, kept: usize, lockspace: Name, time: u32) {
    draft.free_records(kept);
    draft.set_header(lockspace, time, true);
    draft.write_index();
    draft.write_header(lockspace, time);
}
