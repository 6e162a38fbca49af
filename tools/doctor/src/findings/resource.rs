//! Finds problems with a resource, and reasons why no host can acquire it.
//!
//! `place` names the resource in the findings.

use super::{Finding, UNUSED, is_indexed, label, lvm};
use domain::metadata::RESERVED_SLOTS;
use images::disk::{Disk, Holders, Lockspace, Resource, holders};
use lease_core::format::HostBlock;
use lease_core::numbers::HostId;
use std::collections::BTreeMap;

/// Reports the problems of one resource: a damaged leader or block, a wrong num_hosts, blocks that do not fit the
/// leader, and an owner that is gone.
pub(super) fn check_resource(disk: &Disk, resource: &Resource, found: &mut Vec<Finding>) {
    let (leader, place) = (&resource.leader, label(disk, resource));
    // `formats::check_unknown_records` reports an unknown format.
    if resource.is_free_slot() || resource.unknown.is_some() {
        return;
    }
    if !resource.intact {
        // The name in a damaged leader may be wrong, so add the offset. A label without a name already has it.
        let place = if leader.resource_name.is_empty() { place } else { format!("{place} (byte {})", resource.offset) };
        let newest = resource.blocks.iter().max_by_key(|(_, block)| block.lver);
        let last = newest.map_or(String::new(), |(id, block)| {
            format!("; the last version that a host began is {}, by host id {id}", block.lver)
        });
        found.push(
            Finding::wrong("damaged-leader", place, format!("the leader is damaged{last}")).advise(format!(
                "no host can acquire it, but one may still use it. {}",
                recreate_advice(disk, resource)
            )),
        );
        return;
    }
    for id in &resource.damaged {
        found.push(damaged_block(disk, resource, *id, &place));
    }
    let most = resource.geometry.max_hosts();
    if leader.num_hosts == 0 || leader.num_hosts > most {
        let what = format!("num_hosts is {}, and must be from 1 to {most}", leader.num_hosts);
        let advice = "hosts beyond num_hosts cannot acquire it, and larger numbers let ballots read past the area";
        let advice = format!("{advice}. {}", recreate_advice(disk, resource));
        found.push(Finding::wrong("bad-num-hosts", place.clone(), what).advise(advice));
    }
    for (id, block) in &resource.blocks {
        check_block_version(resource, *id, block, &place, found);
        check_shared_mark(disk, resource, *id, block, &place, found);
    }
    if !leader.timestamp.is_free() {
        check_owner(disk, resource, &place, found);
    }
}

/// Returns the advice on how to create a lease again without destroying a lease that is in use.
fn recreate_advice(disk: &Disk, resource: &Resource) -> String {
    // A text shows neither the sizes of the area nor all of its users.
    if disk.volumes[resource.volume].unread_lines.is_some() {
        return "Give the disk itself to `leaselab doctor` before you change anything".to_owned();
    }
    if is_indexed(disk, resource) {
        return "While its VM is shut down, take the lease away from the VM and give it a new one".to_owned();
    }
    // Without these sizes, sanlock uses those of the device, and may overwrite the leases that follow.
    let (offset, sector, align) = (resource.offset, resource.geometry.sector(), resource.geometry.align() >> 20);
    let init = format!("sanlock direct init -r LOCKSPACE:RESOURCE:PATH:{offset} -Z {sector} -A {align}M");
    match lvm::group(&resource.leader.space_name) {
        Some(_) => lvm::repair_advice(&init),
        None => format!("Before you write it anew ({init}), {UNUSED}"),
    }
}

/// Returns the finding about the damaged block of a host. If the lock value block (the data that owners hand on) of
/// another lease has overwritten the block, names that lease.
fn damaged_block(disk: &Disk, resource: &Resource, id: HostId, place: &str) -> Finding {
    if let Some(other) = disk.lvb_in_block(resource, id) {
        let what = format!("the data of {} lie in it, where the block of host id {id} belongs", label(disk, other));
        let advice = "sanlock writes such data 2002 sectors after the start of a lease, which with these sizes is \
            inside another one. No host can acquire that one any more (-214)";
        return Finding::wrong("damaged-by-lvb", place, what)
            .advise(format!("{advice}. {}", recreate_advice(disk, resource)));
    }
    Finding::wrong("damaged-block", place, format!("the block of host id {id} is damaged"))
        .advise(
            "sanlock 3.8.5 treats the block as empty, and so misses a vote in it that may have decided who owns \
            the lease. A host that asks for the lease may be refused (-214)",
        )
        .shown_by("leaselab simulate damaged-block --profile sanlock_3_8_5")
}

/// Reports a block whose version is higher than that of the leader.
fn check_block_version(resource: &Resource, id: HostId, block: &HostBlock, place: &str, found: &mut Vec<Finding>) {
    let version = resource.leader.lver;
    if block.lver <= version {
        return;
    }
    // This lease was never acquired, so the release was meant for an earlier lease in the same area.
    if version.0 == 0 && block.released() {
        let what = format!("host id {id} has released another lease here, which was removed while it was in use");
        found.push(
            Finding::note("block-of-another", place, what)
                .advise("the next acquire may be refused once (-245); the one after it succeeds"),
        );
        return;
    }
    let what = format!("host id {id} began version {}, and the leader says version {version}", block.lver);
    // A ballot for the next version is normal. If a block is further ahead, the leader has fallen back.
    found.push(if block.lver == version.next() {
        Finding::note("block-ahead", place, what).advise(
            "nothing needs to be done. A host is acquiring it, or was interrupted, and the next host that \
                asks for it finishes that",
        )
    } else {
        Finding::wrong("block-ahead", place, what)
            .advise(
                "the leader is older than the votes of the hosts, because a write came late or the disk was \
                rolled back. sanlock 3.8.5 believes the leader, and two hosts can own the lease: stop what uses it \
                before you let another host acquire it",
            )
            .shown_by("leaselab simulate late-leader-write --profile sanlock_3_8_5")
    });
}

/// Reports a block that still marks the resource as shared, although that instance of its host has ended.
fn check_shared_mark(
    disk: &Disk,
    resource: &Resource,
    id: HostId,
    block: &HostBlock,
    place: &str,
    found: &mut Vec<Finding>,
) {
    if block.mode.shared() && disk.is_over(&resource.leader.space_name, id, block.mode.generation) {
        let what = format!(
            "host id {id} shares it, but that host has since left or joined again (it had generation {})",
            block.mode.generation
        );
        found.push(
            Finding::note("shared-mark-of-the-dead", place, what)
                .advise("nothing needs to be done: the next host that acquires it exclusively clears this entry"),
        );
    }
}

/// Reports an owner that no longer holds the lease, or that has never joined the lockspace.
fn check_owner(disk: &Disk, resource: &Resource, place: &str, found: &mut Vec<Finding>) {
    let (id, generation) = (resource.leader.owner_id, resource.leader.owner_generation);
    let space = &resource.leader.space_name;
    if let Holders::Released(id, _) = holders(disk, resource) {
        let what = format!("host id {id} has released it, and the leader does not say so yet");
        found.push(
            Finding::note("released", place, what).advise("nothing needs to be done: the next host that asks gets it"),
        );
        return;
    }
    let is_dumped =
        |known: &Lockspace| known.name.same(space) && known.unknown.is_empty() && disk.volumes[known.volume].is_dump();
    match disk.host(space, id) {
        None if disk.was_never_used(space, id) => found.push(
            Finding::wrong("owner-never-joined", place, format!("its owner is host id {id}, which no host ever used"))
                .advise(format!(
                    "no host can tell whether it is alive: every acquire fails. {}",
                    recreate_advice(disk, resource)
                )),
        ),
        None if disk.lockspaces.iter().any(is_dumped) => found.push(
            Finding::open(
                "owner-not-listed",
                place,
                format!("its owner is host id {id}, which the dump does not list"),
            )
            .advise("lines may be missing. The disk itself shows whether a host has ever used this host id"),
        ),
        Some(lease) if lease.owner_generation > generation => {
            let what = format!(
                "its owner was host id {id} in generation {generation}, and that host is in generation {} now",
                lease.owner_generation
            );
            let advice = "that host has joined again since, and no longer owns the lease: another host gets it at once";
            found.push(
                Finding::note("owner-is-over", place, what)
                    .advise(advice)
                    .shown_by("leaselab simulate daemon-crash --profile sanlock_3_8_5"),
            );
        }
        Some(lease) if lease.owner_generation < generation && !lease.timestamp.is_free() => {
            let what = format!(
                "its owner is host id {id} in generation {generation}, and that host id has gone back to generation {}",
                lease.owner_generation
            );
            found.push(Finding::open("generation-went-back", place, what).advise(
                "the host id was formatted or restored since. An acquire may be refused (-248). Find out whether \
                 the owner still runs",
            ));
        }
        Some(lease) if lease.timestamp.is_free() => {
            let what = format!("its owner, host id {id} ({}), has left the lockspace", lease.owner_name.shown());
            found.push(
                Finding::note("owner-left", place, what).advise("the lease is free: another host gets it at once"),
            );
        }
        _ => {}
    }
}

/// Reports resources that are at several places on the disk.
pub(super) fn check_duplicates(disk: &Disk, found: &mut Vec<Finding>) {
    let mut places = BTreeMap::<([u8; 48], [u8; 48]), Vec<&Resource>>::new();
    // In a volume with an index of VM leases, the index determines which place is valid.
    let all = disk.resources.iter().filter(|resource| resource.is_readable() && !resource.is_free_slot());
    let has_offset = |resource: &Resource| !disk.volumes[resource.volume].is_read_leader();
    for resource in all.filter(|resource| !is_indexed(disk, resource) && has_offset(resource)) {
        let names = (*resource.leader.space_name.raw(), *resource.leader.resource_name.raw());
        let known = places.entry(names).or_default();
        // A text may show a lease that another file shows, too.
        let is_text = |resource: &Resource| disk.volumes[resource.volume].unread_lines.is_some();
        if !known.iter().any(|other| other.offset == resource.offset && (is_text(other) || is_text(resource))) {
            known.push(resource);
        }
    }
    for resources in places.values().filter(|resources| resources.len() > 1) {
        let offsets = resources.iter().map(|resource| super::places::describe_place(disk, resource.place()));
        let offsets = offsets.collect::<Vec<_>>().join(" and ");
        let (place, what) = (label(disk, resources[0]), format!("it is at two places: {offsets}"));
        let is_held = |resource: &Resource| match holders(disk, resource) {
            Holders::One(id, generation) => !disk.is_over(&resource.leader.space_name, id, generation),
            other => matches!(other, Holders::Shared(_)),
        };
        let of_volumes = resources
            .iter()
            .all(|resource| resource.volume == resources[0].volume && is_in_volume_slot(disk, resource));
        let finding = Finding::wrong("one-resource-twice", place.clone(), what.clone());
        found.push(match (of_volumes, resources.iter().filter(|resource| is_held(resource)).count()) {
            (true, ..=1) => Finding::note("old-volume-lease", place, what).advise(
                "vdsm leaves the lease of a deleted volume behind, and uses only the slot of the volume's metadata. \
                 Nothing needs to be done",
            ),
            (true, _) => finding.advise(
                "it is held at both, and these holders do not exclude each other. The volume's tag MD_n names the \
                 right slot, 100 + n",
            ),
            (false, _) => finding.advise(format!(
                "hosts that use different places do not exclude each other: find out which one the program that \
                 manages the lease uses. Before you clear the other, {UNUSED}"
            )),
        });
    }
}

/// Whether a resource is where oVirt's block domains have the leases of volumes: after the reserved slots of the file
/// with the pool manager's lease. A part of a dump may lack that lease, so two names as long as a UUID count, too.
fn is_in_volume_slot(disk: &Disk, resource: &Resource) -> bool {
    const UUID: usize = 36;
    let is_pool_managers =
        |other: &Resource| other.volume == resource.volume && other.leader.resource_name.text() == b"SDM";
    let has_uuids =
        [resource.leader.space_name, resource.leader.resource_name].iter().all(|name| name.text().len() == UUID);
    resource.offset / resource.geometry.align() >= RESERVED_SLOTS
        && (has_uuids || disk.resources.iter().any(is_pool_managers))
}
