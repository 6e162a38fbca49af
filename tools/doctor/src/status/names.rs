//! Names lockspaces, leases and hosts in the words that their users know. lvmlockd calls the lockspace of a volume
//! group `lvm_GROUP`.

use inputs::status::{Lease, Seen};
use lease_core::printable::shown;

/// Returns the volume group to which a lockspace belongs. `None`: it is not lvmlockd's.
pub(crate) fn group(lockspace: &str) -> Option<&str> {
    lockspace.strip_prefix("lvm_")
}

pub(crate) fn lockspace(name: &str) -> String {
    match group(name) {
        Some(group) => format!("volume group {} (lockspace {})", shown(group), shown(name)),
        // `host_status -s` does not repeat the name.
        None if name.is_empty() => "the lockspace".to_owned(),
        None => format!("lockspace {}", shown(name)),
    }
}

pub(crate) fn lease(lease: &Lease) -> String {
    resource(&lease.lockspace, &lease.resource)
}

pub(crate) fn resource(lockspace: &str, name: &str) -> String {
    let resource = shown(name);
    match (group(lockspace).map(shown), name) {
        (Some(group), "GLLK") => format!("the global lock (in {group})"),
        (Some(group), "VGLK") => format!("the lock of volume group {group}"),
        (Some(group), _) => format!("the lock of logical volume {resource} in {group}"),
        (None, "SDM") => format!("lease {}:SDM (that of oVirt's pool manager)", shown(lockspace)),
        (None, _) => format!("lease {}:{resource}", shown(lockspace)),
    }
}

/// Names a host as a daemon lists it.
pub(crate) fn host(host: &Seen) -> String {
    let name = if host.name.is_empty() { String::new() } else { format!(" ({})", shown(&host.name)) };
    format!("host id {}{name} of {}", host.host_id, lockspace(&host.lockspace))
}
