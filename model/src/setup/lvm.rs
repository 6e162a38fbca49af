//! The setup of shared LVM: groups and their locks. [`crate::lvm`] explains the terms.
//!
//! In a setup with groups, each lockspace is that of a group, and each resource is a lock. lvmlockd has one connection
//! to sanlock for each group. For the world, each connection is a process with the number of its group.

use super::{LockspaceIx, Process, ResourceIx, Setup};
use lease_core::api::{DiskId, Place};

/// The volume groups of a setup. Empty if it has none.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LvmSetup {
    /// Indexed by [`LockspaceIx`].
    pub groups: Vec<GroupSetup>,
    /// Indexed by [`ResourceIx`].
    pub locks: Vec<LockSetup>,
}

/// A shared volume group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupSetup {
    pub name: String,
    /// Its lease for the global lock, which only one group has enabled.
    pub global: ResourceIx,
    /// The lock of its metadata.
    pub metadata: ResourceIx,
    /// Whether hosts fence each other by persistent reservations.
    pub persist: bool,
    /// The disks of its lockspace and of its volumes.
    pub disks: Vec<DiskId>,
}

/// A lock, and what it protects.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LockSetup {
    pub kind: LockKind,
    /// The name of the group, or of the volume with its group: `vg0/db`.
    pub name: String,
    /// The sector that stands for the volume or the metadata.
    pub place: Place,
    /// The shortest and the longest time for which no host may be able to use a volume, in microseconds. `None`: not
    /// checked.
    pub back: Option<(u64, u64)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum LockKind {
    Global,
    Metadata,
    Volume,
}

impl LvmSetup {
    pub fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    pub fn group(&self, group: LockspaceIx) -> &GroupSetup {
        &self.groups[usize::from(group.0)]
    }

    pub fn lock(&self, lock: ResourceIx) -> &LockSetup {
        &self.locks[usize::from(lock.0)]
    }

    pub fn all_groups(&self) -> impl Iterator<Item = LockspaceIx> + Clone + use<> {
        (0..self.groups.len() as u8).map(LockspaceIx)
    }

    pub fn all_locks(&self) -> impl Iterator<Item = ResourceIx> + Clone + use<> {
        (0..self.locks.len() as u16).map(ResourceIx)
    }

    /// Returns lvmlockd's connection for a group.
    pub const fn connection(group: LockspaceIx) -> Process {
        Process(group.0 as u16)
    }

    /// Returns the group to which a process belongs. `None`: it is no connection of lvmlockd.
    pub fn group_of(&self, process: Process) -> Option<LockspaceIx> {
        (usize::from(process.0) < self.groups.len()).then_some(LockspaceIx(process.0 as u8))
    }
}

impl LockSetup {
    /// Returns the words that name the lock itself if its `name` follows them: `the lock of volume `.
    pub fn lock_words(&self) -> &'static str {
        match self.kind {
            LockKind::Global => "the global lock in group ",
            LockKind::Metadata => "the lock of group ",
            LockKind::Volume => "the lock of volume ",
        }
    }

    /// Names what the lock protects, for people: `volume vg0/db`.
    pub fn subject(&self) -> String {
        match self.kind {
            LockKind::Global => format!("the global lock in group {}", self.name),
            LockKind::Metadata => format!("the metadata of group {}", self.name),
            LockKind::Volume => format!("volume {}", self.name),
        }
    }
}

impl Setup {
    /// Checks that the groups and their locks fit the lockspaces, the resources and the disks.
    pub(super) fn check_lvm(&self) -> Result<(), String> {
        let LvmSetup { groups, locks } = &self.lvm;
        let is_disk = |disk: &DiskId| usize::from(disk.0) < self.disks.len();
        let fits = |group: &GroupSetup| {
            usize::from(group.global.max(group.metadata).0) < locks.len() && group.disks.iter().all(is_disk)
        };
        let all_fit = (groups.len(), locks.len()) == (self.lockspaces.len(), self.resources.len())
            && groups.iter().all(fits)
            && locks.iter().all(|lock| is_disk(&lock.place.disk));
        match all_fit && self.vms.is_empty() || self.lvm == LvmSetup::default() {
            true => Ok(()),
            false => {
                Err("volume groups: expected one for each lockspace and a lock for each resource, found others".into())
            }
        }
    }
}
