//! The table of claims: which program says that a host has a lockspace, a lease or an active volume, and in which mode.

use crate::lvm::Lvm;
use crate::status::Status;
use crate::status::devices::Activity;
use crate::status::lvm::{Mode, Subject};

/// The lease that is LVM's global lock.
pub const GLOBAL_LOCK: &str = "GLLK";
/// The lease that protects the metadata of a volume group.
pub const GROUP_LOCK: &str = "VGLK";

/// The program that makes a claim about its own host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Witness {
    /// It knows lockspaces and leases.
    Sanlock,
    /// It knows which of them it has asked sanlock for.
    Lvmlockd,
    /// It knows all active volumes.
    Kernel,
    /// It knows whether the listed volumes are active.
    Lvs,
    /// It knows the running VMs.
    Libvirt,
}

impl Witness {
    /// Returns the command that asks it.
    pub fn command(self) -> &'static str {
        match self {
            Witness::Sanlock => "sanlock client status",
            Witness::Lvmlockd => "lvmlockctl -i",
            Witness::Kernel => "dmsetup table",
            Witness::Lvs => "lvs",
            Witness::Libvirt => "virsh list",
        }
    }
}

/// What a host is said to have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Thing<'a> {
    /// The lockspace, with the host id if the witness states it.
    Lockspace(Option<u64>),
    /// The lease with this name. That of a logical volume is named by its UUID.
    Lease(&'a str, Terms),
    /// The logical volume with this name.
    Volume(&'a str, Activity),
    /// The running VM with this name.
    Machine(&'a str),
}

/// How a host has a lease.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Terms {
    /// Whether other hosts may have it, too.
    pub shared: bool,
    /// Whether the host only asks for it.
    pub waits: bool,
    /// Whether its process has ended.
    pub orphan: bool,
    /// It grows with each owner, and so orders claims in time. Zero: unknown.
    pub version: u64,
    /// The process, if the witness names it.
    pub pid: Option<i64>,
}

/// A row of the table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Claim<'a> {
    /// Who says so.
    pub witness: Witness,
    /// The lockspace of the thing. Empty for a VM.
    pub lockspace: &'a str,
    /// What the host has.
    pub thing: Thing<'a>,
}

impl<'a> Claim<'a> {
    /// Returns the claim that a VM runs.
    pub fn running(name: &'a str) -> Claim<'a> {
        Claim { witness: Witness::Libvirt, lockspace: "", thing: Thing::Machine(name) }
    }

    /// Returns the lockspace and the name of the lease, and its terms. `None`: the claim is about something else.
    pub fn lease(self) -> Option<((&'a str, &'a str), Terms)> {
        let Thing::Lease(name, terms) = self.thing else { return None };
        Some(((self.lockspace, name), terms))
    }
}

/// Returns the claims of sanlock.
pub fn of_status(status: &Status) -> impl Iterator<Item = Claim<'_>> {
    let lockspaces = status.lockspaces.iter().map(|it| (&it.name, Thing::Lockspace(Some(it.host_id))));
    let leases = status.leases.iter().map(|it| {
        let terms =
            Terms { shared: it.shared, waits: it.asking, orphan: it.orphan, version: it.version, pid: Some(it.pid) };
        (&it.lockspace, Thing::Lease(&it.resource, terms))
    });
    lockspaces.chain(leases).map(|(lockspace, thing)| Claim { witness: Witness::Sanlock, lockspace, thing })
}

/// Returns the claims of lvmlockd, the kernel and `lvs`.
pub fn of_lvm(lvm: &Lvm) -> Vec<Claim<'_>> {
    let mut claims = Vec::new();
    for group in &lvm.locks.groups {
        let Some(lockspace) = group.lockspace.as_deref() else { continue };
        let leases = group.locks.iter().filter(|lock| lock.mode != Mode::Unlocked).map(|lock| {
            let name = match &lock.subject {
                Subject::Volume(uuid) => uuid.as_str(),
                Subject::Global => GLOBAL_LOCK,
                Subject::Group => GROUP_LOCK,
            };
            Thing::Lease(name, Terms { shared: lock.mode == Mode::Shared, waits: lock.is_waiting, ..Terms::default() })
        });
        let things = leases.chain([Thing::Lockspace(None)]);
        claims.extend(things.map(|thing| Claim { witness: Witness::Lvmlockd, lockspace, thing }));
    }
    for (witness, devices) in [(Witness::Kernel, &lvm.mapped), (Witness::Lvs, &lvm.listed)] {
        for device in devices {
            let thing = Thing::Volume(&device.volume, device.activity);
            claims.push(Claim { witness, lockspace: &device.lockspace, thing });
        }
    }
    claims
}

/// Whether two hosts must not have one lease on these terms at the same time.
pub fn conflict(one: Terms, other: Terms) -> bool {
    !(one.waits || other.waits || one.shared && other.shared)
}
