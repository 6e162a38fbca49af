//! Reports the formats of records: unknown ones, those that older hosts refuse, and flags that change who may take a
//! lease.
//!
//! No advice here writes to a disk.

use super::places::describe_place;
use super::{Finding, joined_hosts, lockspace_label};
use images::disk::{Disk, Lockspace, Place};
use images::format::{self, CAW, NO_TIMEOUT, Unknown, Version};
use lease_core::format::Name;
use std::collections::BTreeMap;
use text::number::counted;

/// What to do about anything that this program does not know.
pub(super) const ASK_SANLOCK: &str =
    "a newer sanlock may have written it. Leave it as it is, and look at it with that sanlock or a newer leaselab";

/// What to do if some hosts cannot read the leases that others create.
pub(super) const UPGRADE: &str = "upgrade sanlock on all hosts. Until then, set `create_old_delta_disk_version = \
    3.4` and `create_old_paxos_disk_version = 6.4` in sanlock.conf of the upgraded hosts. That helps only leases \
    that are created afterwards: use the others on upgraded hosts";

/// Reports unknown records. Those of one file that are unknown for the same reason become one finding.
pub(super) fn check_unknown_records(disk: &Disk, found: &mut Vec<Finding>) {
    let mut alike = BTreeMap::<(usize, Unknown), (Place, u64)>::new();
    for (place, unknown) in disk.unknown_records() {
        alike.entry((place.volume, unknown)).or_insert((place, 0)).1 += 1;
    }
    for ((_, unknown), (first, count)) in alike {
        let what = match count {
            1 => format!("a record has {unknown}"),
            _ => format!("{} from here on have {unknown}", counted(count, "record")),
        };
        found.push(Finding::open("unknown-format", describe_place(disk, first), what).advise(ASK_SANLOCK));
    }
}

/// The known formats of the records with one lockspace name.
#[derive(Default)]
struct Formats {
    /// That of the host id leases, if they were read.
    host_ids: Option<Version>,
    /// How many resources sanlock 3 can read.
    old: u64,
    /// The other resources, with their formats.
    new: Vec<(Name, Version)>,
}

/// Reports lockspaces with records that sanlock 3 refuses. A disk does not show which release its hosts run. But if old
/// hosts can join a lockspace and cannot read all of its resources, the cluster may be half upgraded.
pub(super) fn check_new_formats(disk: &Disk, found: &mut Vec<Finding>) {
    // The refusal of an old sanlock says more.
    if found.iter().any(|finding| finding.kind == "half-upgraded") {
        return;
    }
    let mut by_lockspace = BTreeMap::<Name, Formats>::new();
    for space in &disk.lockspaces {
        let formats = by_lockspace.entry(space.name).or_default();
        formats.host_ids = formats.host_ids.max(space.version);
    }
    for resource in disk.resources.iter().filter(|resource| resource.is_readable() && !resource.is_free_slot()) {
        let formats = by_lockspace.entry(resource.leader.space_name).or_default();
        match Version::of(&resource.leader) {
            version if version > Version::OLD_LEADER => formats.new.push((resource.leader.resource_name, version)),
            // A dump does not show versions.
            _ => formats.old += u64::from(!disk.volumes[resource.volume].is_dump()),
        }
    }
    for (name, Formats { host_ids, old, new }) in by_lockspace {
        let place = lockspace_label(&name);
        let new_host_ids = host_ids.filter(|version| *version > Version::OLD_DELTA);
        let resources = new.first().map(|(first, version)| match new.len() {
            1 => format!("its lease {} has format {version}", first.shown()),
            count => format!("{count} of its leases, such as {}, have format {version}", first.shown()),
        });
        let note = |what: String| {
            Finding::note("new-format", place.clone(), format!("{what}, which sanlock 3 refuses (-224)"))
                .advise(format!("that matters only if a host still runs an older sanlock. Then {UPGRADE}"))
        };
        found.push(match (new_host_ids, resources) {
            (Some(version), _) => note(format!("its host id leases have format {version}")),
            (None, Some(resources)) if host_ids.is_some() || old > 0 => {
                let what = format!(
                    "the cluster may be half upgraded: {resources}, which a host with sanlock 3 refuses (-224), \
                     beside records in the old format"
                );
                Finding::open("half-upgraded", place, what).advise(format!(
                    "all is well if `sanlock version` says 5 or more on each host. Otherwise \
                        {UPGRADE}"
                ))
            }
            (None, Some(resources)) => note(resources),
            (None, None) => continue,
        });
    }
}

/// Reports that the leases of a lockspace do not expire or need COMPARE AND WRITE, and the hosts that were declared
/// dead.
pub(super) fn check_flags(space: &Lockspace, found: &mut Vec<Finding>) {
    let name = lockspace_label(&space.name);
    if space.flags & NO_TIMEOUT != 0 {
        found.push(
            Finding::note("no-timeout", &name, "its leases do not expire (NO_TIMEOUT)")
                .advise("a silent host keeps its leases (-249) until it joins again or is declared dead"),
        );
    }
    if space.flags & CAW != 0 {
        found.push(
            Finding::note("compare-and-write", &name, "its host id leases use COMPARE AND WRITE (CAW)")
                .advise("each host needs a path to the disk that supports this SCSI command"),
        );
    }
    for (id, lease) in joined_hosts(space).filter(|(_, lease)| format::is_declared_dead(lease)) {
        let place = format!("host id {id} ({}) of {name}", lease.owner_name.shown());
        let by = format::declared_dead_by(lease).map_or("another host".to_owned(), |id| format!("host id {id}"));
        let what = format!("{by} has declared its generation {} dead (DEAD_EXT)", lease.owner_generation);
        found
            .push(Finding::note("declared-dead", place, what).advise(
                "other hosts can take its leases now. That is safe only if it can no longer reach the storage",
            ));
    }
}
