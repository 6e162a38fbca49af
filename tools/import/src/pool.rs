//! Recognises a pool of oVirt on the disks of its storage domains.
//!
//! A *pool* is oVirt's set of hosts and storage domains. The host with the lease `SDM` is its pool manager. The leases
//! of virtual machines are listed in the index of the volume `xleases`. The import turns such disks into a scenario
//! with a simulated pool.

use crate::image::{DiskLease, name_text};
use images::disk::Disk;
use lease_core::format::XleasesRecord;

/// What the owner of a lease is in a pool.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    PoolManager,
    Machine,
    HostedEngine,
}

/// A lease that the simulated pool acquires by itself.
pub(crate) struct PoolLease {
    pub(crate) role: Role,
    /// An index into the `leases` of [`take_pool_leases`].
    pub(crate) lease: usize,
    /// The host id of its owner. `None`: the lease is free.
    pub(crate) owner: Option<u64>,
}

/// Finds and returns the leases of the pool manager and of its machines. The simulated pool acquires them by itself, so
/// this sets them free in `leases`, in the version before their owners acquired them. Returns an empty list, and
/// changes nothing, unless there are both a pool manager's lease and a machine.
pub(crate) fn take_pool_leases(disk: &Disk, leases: &mut [DiskLease]) -> Vec<PoolLease> {
    let records = disk.xleases.iter().flat_map(|volume| &volume.index.records);
    let indexed = records
        .filter_map(|record| if let XleasesRecord::Lease { name, .. } = record { Some(name_text(name)) } else { None });
    let indexed = indexed.collect::<std::collections::BTreeSet<_>>();
    // A lease in an `xleases` index belongs to a machine, `SDM` to the pool manager, and any other to a volume.
    let (machines, others): (Vec<_>, Vec<_>) =
        (0..leases.len()).partition(|index| indexed.contains(&leases[*index].name));
    let (managers, mut volumes): (Vec<_>, Vec<_>) = others.into_iter().partition(|index| leases[*index].name == "SDM");
    // The hosted engine is the only machine that runs with the lease of a volume.
    volumes.retain(|index| !leases[*index].holders.is_empty());
    let is_hosted =
        disk.lockspaces.iter().any(|space| name_text(&space.name) == inputs::exports::OF_AGENTS) && volumes.len() == 1;
    let mut roles = machines.into_iter().map(|lease| (Role::Machine, lease)).collect::<Vec<_>>();
    if is_hosted {
        roles.push((Role::HostedEngine, volumes[0]));
    }
    // Each domain has a pool manager's lease, but only that of the master domain is held. Prefer that one.
    match managers.into_iter().min_by_key(|index| leases[*index].holders.is_empty()) {
        Some(lease) if !roles.is_empty() => roles.push((Role::PoolManager, lease)),
        _ => return Vec::new(),
    }
    // The owner acquires the lease again in the run, which raises its version by one.
    let take = |(role, lease): (Role, usize)| {
        let owner = std::mem::take(&mut leases[lease].holders).first().map(|(id, _)| id.0);
        leases[lease].version = leases[lease].version.saturating_sub(owner.is_some().into());
        PoolLease { role, lease, owner }
    };
    roles.into_iter().map(take).collect()
}
