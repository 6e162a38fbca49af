//! Shared LVM in a scenario file: `[[volume_group]]` and `[[volume]]`, and the commands of a script about them.
//!
//! Each group is the lockspace with its index. Its global lock and the lock of its metadata are two resources, and the
//! locks of all volumes follow those of all groups.

use crate::formula::Formula;
use crate::random::Range;
use lease_core::api::Mode;
use model::lvm::{LvmRelease, LvmVerb};
use model::setup::ResourceIx;

/// The maximum number of volume groups.
pub(crate) const GROUPS_MAX: usize = 16;
/// The maximum number of volumes in all groups together.
pub(crate) const VOLUMES_MAX: usize = 900;
/// What LVM puts before the name of a group to name its lockspace.
pub(crate) const LOCKSPACE_PREFIX: &str = "lvm_";

/// The volume groups of a scenario, and their volumes. Empty if it has none.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct LvmPlan {
    pub groups: Vec<GroupPlan>,
    pub volumes: Vec<VolumePlan>,
    /// The release of LVM on all hosts.
    pub release: LvmRelease,
    /// The events that stand for a procedure on emulated hosts: each one's index in the script, and that name.
    pub procedures: Vec<(usize, String)>,
}

/// A shared volume group. The plan of its lockspace has its storage and its kind of lease.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct GroupPlan {
    pub name: String,
    /// Whether hosts fence each other by persistent reservations.
    pub persist: bool,
    /// Whether the file has chosen `caw` (true) or `nocaw`. `None`: it leaves the kind of lease to sanlock.
    pub caw: Option<bool>,
    /// Whether hosts join with their watchdog.
    pub has_watchdog: bool,
    /// How long the kill command takes, in microseconds. `None`: there is no kill command.
    pub kill_command: Option<Range>,
    /// Whether a new lvmlockd adopts the lockspace and its locks.
    pub adopt: bool,
    /// Whether the group has the global lock at the start.
    pub has_global_lock: bool,
    /// The pause between two random commands of a host, in microseconds. `None`: there are none.
    pub commands: Option<Range>,
}

/// A logical volume.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct VolumePlan {
    pub name: String,
    /// The index of its group.
    pub group: u8,
    /// The index of the storage that has its data.
    pub storage: u8,
    /// The host that activates it first. `None`: only events and random commands do.
    pub on: Option<u8>,
    /// The hosts that keep trying to activate it, once it has been active.
    pub standby: Vec<u8>,
    /// Whether it exists at the start.
    pub exists: bool,
    /// How long no host may be able to use it, in microseconds: neither shorter nor longer.
    pub back: Option<Range>,
    /// In place of `back`: how that time follows from the timers.
    pub formula: Option<Formula>,
    /// Whether it is the disk of a VM, to which only one host may write in any mode.
    #[doc(hidden)]
    pub is_vm_disk: bool,
    /// The mode in which its hosts activate it, and in which a migration leaves it.
    #[doc(hidden)]
    pub mode: Mode,
}

impl VolumePlan {
    /// Returns the command with which the hosts `on` and `standby` activate it.
    #[doc(hidden)]
    pub fn activation(&self) -> LvmVerb {
        if self.mode == Mode::Shared { LvmVerb::Share } else { LvmVerb::Activate }
    }
}

/// A command of a script about LVM. Locks are given by the index of their resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum LvmOrder {
    /// The host runs a command about the volume or the group that has this lock.
    Run(LvmVerb, u16),
    /// The volume with this lock moves from the host to another one. `lasts`: how long both have it.
    Migrate { lock: u16, to: u8 },
    /// The global lock of the group with this index is enabled.
    EnableGlobalLock(u8),
}

impl LvmPlan {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    /// Returns the index of the resource that is the global lock in a group, enabled or not.
    #[inline]
    pub const fn global_lock(group: u8) -> u16 {
        2 * group as u16
    }

    /// Returns the index of the resource that is the lock of a group's metadata.
    #[inline]
    pub const fn metadata_lock(group: u8) -> u16 {
        2 * group as u16 + 1
    }

    /// Returns each volume with the index of the resource that is its lock.
    pub fn locked_volumes(&self) -> impl Iterator<Item = (u16, &VolumePlan)> + Clone {
        (2 * self.groups.len() as u16..).zip(&self.volumes)
    }

    /// Returns the volume whose lock is the resource with this index. `None`: that is a lock of a group.
    #[doc(hidden)]
    #[inline]
    pub fn volume(&self, lock: u16) -> Option<&VolumePlan> {
        self.volumes.get(usize::from(lock).checked_sub(2 * self.groups.len())?)
    }

    /// Whether this is the lock of the disk of a VM.
    #[doc(hidden)]
    #[inline]
    pub fn is_vm_disk(&self, lock: ResourceIx) -> bool {
        self.volume(lock.0).is_some_and(|volume| volume.is_vm_disk)
    }

    /// Returns the locks of all disks of VMs.
    #[doc(hidden)]
    pub fn vm_disks(&self) -> Vec<ResourceIx> {
        self.locked_volumes().filter(|(_, volume)| volume.is_vm_disk).map(|(lock, _)| ResourceIx(lock)).collect()
    }

    /// Whether any volume states how long it may be out of use.
    pub(crate) fn limits_downtime(&self) -> bool {
        self.volumes.iter().any(|volume| volume.back.is_some() || volume.formula.is_some())
    }
}
