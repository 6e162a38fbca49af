//! Names the locks of lvmlockd in LVM's words, and finds more than one global lock.
//!
//! lvmlockd has one lockspace for each volume group, `lvm_GROUP`. In it are the group's lock, a lock for each logical
//! volume, and the global lock, which must be enabled in only one group.

use super::{Finding, UNUSED};
use explain::procedures::DISABLE_GLOBAL_LOCK;
use images::disk::Disk;
use lease_core::format::{Leader, Name};
use std::collections::BTreeSet;

/// Returns the volume group to which a lockspace belongs, escaped. `None`: the lockspace is not lvmlockd's.
pub(crate) fn group(lockspace: &Name) -> Option<String> {
    Some(Name::new(lockspace.text().strip_prefix(b"lvm_")?)?.shown().to_string())
}

/// Returns the words with which findings name a lock. `None`: it is not lvmlockd's.
pub(super) fn label(leader: &Leader) -> Option<String> {
    let group = group(&leader.space_name)?;
    Some(match leader.resource_name.text() {
        b"VGLK" => format!("the lock of volume group {group} (VGLK)"),
        b"GLLK" => format!("the global lock in volume group {group} (GLLK)"),
        b"_GLLK_disabled" => format!("the disabled global lock in volume group {group}"),
        b"#unused" => format!("an unused lock in volume group {group}"),
        _ => format!("the lock of logical volume {} in volume group {group}", leader.resource_name.shown()),
    })
}

/// Returns the advice on how to repair a lock. `init` is the command of sanlock that does the same.
pub(super) fn repair_advice(init: &str) -> String {
    format!(
        "LVM 2.03.34 and newer write it anew if you rerun the failed command with `--lockopt repair`; with an older \
         one: {init}. Before either, {UNUSED}"
    )
}

/// Reports that the global lock is enabled in several volume groups.
pub(super) fn check_global_locks(disk: &Disk, found: &mut Vec<Finding>) {
    let locks = disk.resources.iter().filter(|resource| resource.is_readable() && !resource.cleared);
    let locks = locks.filter(|resource| resource.leader.resource_name.text() == b"GLLK");
    let groups = locks.filter_map(|resource| group(&resource.leader.space_name)).collect::<BTreeSet<_>>();
    if groups.len() > 1 {
        let place = format!("volume groups {}", Vec::from_iter(groups).join(" and "));
        let what = "each has a global lock, so hosts may use different ones and not exclude each other";
        let advice = "if the same hosts use these groups, keep the lock in one that all of them see, and disable it \
            in each other one";
        found.push(Finding::wrong("two-global-locks", place, what).advise(advice).by(&[&DISABLE_GLOBAL_LOCK]));
    }
}
