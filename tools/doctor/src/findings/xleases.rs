//! Finds problems with an index of VM leases, which oVirt keeps in the volume `xleases`.
//!
//! Each record names the VM whose lease is in its slot. vdsm can rebuild the index. It then trusts the records, and
//! writes or clears leases to match them. So a rebuild is safe only if the records are correct and no VM uses a lease.

use super::Finding;
use images::disk::{Disk, Holders, Resource, Xleases, holders};
use lease_core::format::{Name, XleasesFault, XleasesRecord};
use std::collections::{BTreeMap, BTreeSet};

/// How to rebuild an index safely.
const REBUILD: &str = "shut down the VMs that have a lease here, put the storage domain into maintenance, and run \
    `vdsm-tool rebuild-xleases`";

/// The content of the slot that belongs to a record.
#[derive(Clone, Copy)]
enum Slot<'a> {
    /// No lease.
    Free,
    /// An intact lease.
    Lease(&'a Resource),
    /// A lease whose leader is damaged.
    Damaged,
    /// A lease in an unknown format.
    Unknown,
}

/// Reports the problems of an index of VM leases: in its header, and between each record and the lease in its slot.
pub(super) fn check_index(disk: &Disk, volume: &Xleases, found: &mut Vec<Finding>) {
    let in_volume = disk.resources.iter().filter(|resource| resource.volume == volume.place.volume);
    let resources = in_volume.map(|resource| (resource.offset, resource)).collect::<BTreeMap<_, _>>();
    let slot = |record: usize| match resources.get(&volume.slot(record).offset) {
        Some(resource) if resource.unknown.is_some() => Slot::Unknown,
        Some(resource) if resource.is_free_slot() => Slot::Free,
        Some(resource) if !resource.intact => Slot::Damaged,
        Some(resource) => Slot::Lease(resource),
        None => Slot::Free,
    };
    let length = disk.volumes.get(volume.place.volume).map_or(u64::MAX, |volume| volume.length);
    // `places::check_cut_areas` reports slots beyond the end of the file.
    let records = volume.index.records.iter().enumerate().filter(|(number, _)| volume.slot(*number).offset < length);
    let records = records.map(|(number, record)| (record, slot(number))).collect::<Vec<_>>();
    let records_are_meaningless = check_header(volume, &records, found);
    if records_are_meaningless {
        return;
    }
    let indexed_names = records.iter().filter_map(|(record, _)| lease_name(record)).collect::<BTreeSet<_>>();
    for (number, (record, slot)) in records.iter().enumerate() {
        found.extend(check_record(disk, number, record, *slot, &indexed_names));
    }
}

/// Returns the name of the lease in a record. `None`: the record is free or damaged.
fn lease_name(record: &XleasesRecord) -> Option<Name> {
    match record {
        XleasesRecord::Lease { name, .. } => Some(*name),
        XleasesRecord::Free | XleasesRecord::Damaged => None,
    }
}

/// Reports problems with the header of the index, which is its first sector. Returns whether these problems make the
/// records meaningless, as an unfinished format does.
fn check_header(volume: &Xleases, records: &[(&XleasesRecord, Slot<'_>)], found: &mut Vec<Finding>) -> bool {
    const PLACE: &str = "the index of VM leases";
    // How many leases the records name, and how many are left in the slots.
    let named = records.iter().filter(|(record, _)| lease_name(record).is_some()).count();
    let left =
        records.iter().filter(|(_, slot)| matches!(slot, Slot::Lease(_) | Slot::Damaged | Slot::Unknown)).count();
    match volume.index.header {
        Err(XleasesFault::Version) => {
            let advice = "a newer vdsm may have written it. Leave it as it is, and look at it with that vdsm";
            found.push(Finding::open("unknown-format", PLACE, "it has an unknown version").advise(advice));
            true
        }
        Err(fault) => {
            let field = match fault {
                XleasesFault::Magic => "magic number",
                XleasesFault::Version => "version",
                XleasesFault::Lockspace => "name of the lockspace",
                XleasesFault::Time => "time",
            };
            let what = format!(
                "its first sector is damaged ({field}), so oVirt can neither start a VM with a lease here nor \
                 create or remove leases. Its records name {named} leases"
            );
            let advice = "VMs that run keep their leases. Do not format the index while one does: that forgets \
                which VM has which lease. Keep a copy of the volume. Once these VMs are shut down and the storage \
                domain is in maintenance, run `vdsm-tool format-xleases`, and give each VM its lease again";
            found.push(Finding::wrong("xleases-unreadable", PLACE, what).advise(advice));
            false
        }
        // A format empties the records, but leaves the leases in their slots.
        Ok(header) if header.updating && named == 0 && left > 0 => {
            let what = format!(
                "it is being formatted, or that was stopped half-way: its records are empty, and {left} leases are \
                 still in their slots"
            );
            let advice = "do not rebuild it while a VM uses one of these leases: a rebuild clears them all. Keep a \
                copy of the volume. Once these VMs are shut down and the storage domain is in maintenance, run \
                `vdsm-tool rebuild-xleases`, and give each VM its lease again";
            found.push(Finding::wrong("xleases-formatting", PLACE, what).advise(advice));
            true
        }
        Ok(header) if header.updating => {
            let what = "it is being rebuilt, or that was stopped half-way. Until it is complete, oVirt can neither \
                start a VM with a lease here nor create or remove leases";
            found.push(
                Finding::wrong("xleases-updating", PLACE, what)
                    .advise(format!("look again in a minute. If it stays so: {REBUILD}")),
            );
            false
        }
        Ok(_) => false,
    }
}

/// Compares record `number` with its slot, and returns a finding if they do not match. `names` are the leases in all
/// records of the index.
fn check_record(
    disk: &Disk,
    number: usize,
    record: &XleasesRecord,
    slot: Slot<'_>,
    names: &BTreeSet<Name>,
) -> Option<Finding> {
    let name_in_slot = |resource: &Resource| resource.leader.resource_name;
    Some(match (record, slot) {
        // `formats::check_unknown_records` reports an unknown lease.
        (_, Slot::Unknown) | (XleasesRecord::Free, Slot::Free | Slot::Damaged) => return None,
        (XleasesRecord::Free, Slot::Lease(resource)) => unindexed_lease(disk, resource),
        (XleasesRecord::Damaged, slot) => {
            let place = format!("record {number} of the index of VM leases");
            let (what, advice) = match slot {
                Slot::Free => ("it is damaged, and its slot has no lease".to_owned(), format!("to free it, {REBUILD}")),
                Slot::Damaged | Slot::Unknown => {
                    ("it is damaged, and so is the lease in its slot".to_owned(), format!("to free it, {REBUILD}"))
                }
                Slot::Lease(resource) if names.contains(&name_in_slot(resource)) => (
                    format!("it is damaged, and its slot has a second lease of VM {}", name_in_slot(resource).shown()),
                    format!(
                        "a rebuild frees this slot. The VM whose lease was here needs a new one. For that, {REBUILD}"
                    ),
                ),
                Slot::Lease(resource) => (
                    format!("it is damaged, so VM {} cannot start with its lease", name_in_slot(resource).shown()),
                    format!("a rebuild puts it back: {REBUILD}"),
                ),
            };
            Finding::wrong("xleases-damaged-record", place, what).advise(advice)
        }
        (XleasesRecord::Lease { name, updating: true, .. }, _) => {
            let what = "an old vdsm was stopped while it created or removed it, so oVirt treats it as missing";
            Finding::wrong("vm-lease-unfinished", format!("VM lease {}", name.shown()), what)
                .advise("while its VM is shut down, take the lease away from the VM and give it a new one")
        }
        (XleasesRecord::Lease { name, .. }, Slot::Free) => {
            let what = "the index names it, and its slot is empty: its VM cannot start";
            Finding::wrong("vm-lease-missing", format!("VM lease {}", name.shown()), what)
                .advise(format!("a rebuild writes the lease again: {REBUILD}"))
        }
        (XleasesRecord::Lease { name, .. }, Slot::Lease(resource)) if !name_in_slot(resource).same(name) => {
            let what =
                format!("its slot has the lease of VM {}: its own VM cannot start", name_in_slot(resource).shown());
            Finding::wrong("vm-lease-of-another", format!("VM lease {}", name.shown()), what)
                .advise(format!("a rebuild writes the right lease: {REBUILD}"))
        }
        // The lease is the right one, or `resource::check_resource` reports that its leader is damaged.
        (XleasesRecord::Lease { .. }, Slot::Lease(_) | Slot::Damaged) => return None,
    })
}

/// Reports a lease that no record names. That is a problem only while a host holds the lease, and otherwise a note.
fn unindexed_lease(disk: &Disk, resource: &Resource) -> Finding {
    let place = format!("VM lease {}", resource.leader.resource_name.shown());
    let holder = match holders(disk, resource) {
        Holders::One(id, generation) if !disk.is_over(&resource.leader.space_name, id, generation) => Some(id),
        Holders::Shared(all) => all.first().map(|(id, _)| *id),
        _ => None,
    };
    match holder {
        Some(id) => Finding::wrong(
            "vm-lease-removed-in-use",
            place,
            format!("it was removed from the index while host id {id} holds it"),
        )
        .advise(
            "the next VM lease that oVirt creates in this storage domain takes its slot: shut its VM down \
            before you create one",
        ),
        None => Finding::note(
            "vm-lease-without-record",
            place,
            "it is left over: creating or removing it was stopped half-way",
        )
        .advise("nothing needs to be done: the next VM lease that oVirt creates takes its slot"),
    }
}
