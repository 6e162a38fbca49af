//! Shared LVM: what hosts do with the volumes of a group, and the commands by which they do it.
//!
//! A *group* (volume group) has a lockspace, and each of its *locks* is a resource there: the global lock, the lock of
//! the group's metadata, and one for each volume. A host *opens* what a lock protects: it activates a volume, or a
//! command begins to change the metadata. What is open stays writable until it is closed or the host goes down,
//! whatever happens to lvmlockd and sanlock.
//!
//! [`Lvmlockd`] decides what a command asks of sanlock. The world only knows the [`LvmStep`]s that follow from it.

mod lvmlockd;
mod release;

pub use lvmlockd::{Call, GroupState, Lvmlockd};
pub use release::LvmRelease;

use crate::setup::{ResourceIx, Setup};
use lease_core::api::{DiskId, Mode};
use lease_core::numbers::{Generation, HostId};
use lease_core::printable::quoted;
use sim_disk::Key;

/// Returns the key of a host's persistent reservation: a fixed prefix, 24 bits of its generation, and its host id.
pub const fn key_of(host_id: HostId, generation: Generation) -> Key {
    Key(0x1000_0000_0000_0000 | (generation.0 & 0xff_ffff) << 16 | host_id.0 & 0xffff)
}

/// Something that LVM does on a host, apart from its requests to sanlock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum LvmStep {
    /// The host opens what a lock protects, or changes the mode in which that is open.
    Open { lock: ResourceIx, mode: Mode },
    /// The host closes it. This is possible only after its writes have ended.
    Close { lock: ResourceIx },
    /// A write to what is open begins. It goes on like the write of a guest.
    Write { lock: ResourceIx },
    /// The host registers this key with a disk, in place of its earlier one.
    Register { disk: DiskId, key: Key },
    /// The host removes this key from a disk, if it is there, and the disk aborts the writes of its owner.
    Preempt { disk: DiskId, key: Key },
    /// A command ends. This changes nothing, and explains a run.
    End { command: LvmCommand, outcome: Outcome },
}

/// How far a write to a volume or to the metadata of a group has come.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum WriteStage {
    Issued,
    Landed,
    /// The writer has learnt that the write is done.
    Done,
    /// The writer has received an error. The write may have landed before.
    Failed,
}

/// A command of an administrator or of a program that manages volumes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LvmCommand {
    pub verb: LvmVerb,
    /// The lock of the volume. For a command about a whole group, the lock of its metadata.
    pub lock: ResourceIx,
}

impl LvmCommand {
    /// Returns the command as a person types it: `lvchange -aey vg0/db`.
    pub fn words(&self, setup: &Setup) -> String {
        format!("{} {}", self.verb.words(), quoted(&setup.lvm.lock(self.lock).name))
    }
}

/// Defines an enum whose values each have a name in traces, and words for people.
macro_rules! named {
    ($(#[$about:meta])* $Enum:ident { $( $(#[$doc:meta])* $Value:ident $name:literal $words:literal; )* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum $Enum { $( $(#[$doc])* $Value, )* }

        impl $Enum {
            /// All values, with their names in traces.
            pub const ALL: &'static [(&'static str, $Enum)] = &[ $( ($name, $Enum::$Value), )* ];

            pub const fn name(self) -> &'static str {
                match self { $( $Enum::$Value => $name, )* }
            }

            pub const fn words(self) -> &'static str {
                match self { $( $Enum::$Value => $words, )* }
            }
        }
    };
}

named! {
    /// What a command does. Its words are those of the command line.
    LvmVerb {
        /// Joins the lockspace of a group.
        Start "start-group" "vgchange --lockstart";
        /// A new lvmlockd takes over the lockspace and the locks that its predecessor has left.
        Adopt "adopt-group" "lvmlockd --adopt 1 for";
        /// Leaves the lockspace, unless a volume is active.
        Stop "stop-group" "vgchange --lockstop";
        /// Gives up all locks and leaves the lockspace, even if volumes are active.
        Drop "drop-group" "lvmlockctl --drop";
        /// The kill command: makes all volumes unwritable, and then drops the locks.
        Kill "kill-group" "lvmlockctl --kill";
        /// Changes the metadata of the group.
        Change "change-group" "vgchange --addtag tag";
        /// Reads the metadata.
        List "list-group" "vgs";
        /// Adds a disk, which needs the global lock.
        Extend "extend-group" "vgextend";
        RemoveGroup "remove-group" "vgremove";
        /// Activates a volume exclusively, or converts its lock to exclusive.
        Activate "activate" "lvchange -aey";
        /// Activates a volume shared, or converts its lock to shared.
        Share "activate-shared" "lvchange -asy";
        Deactivate "deactivate" "lvchange -an";
        /// Creates a volume, and activates it exclusively.
        Create "create-volume" "lvcreate";
        Remove "remove-volume" "lvremove";
        /// Registers the host's key if the group fences, and joins the lockspace.
        StartWithKey "register-and-start-group" "vgchange --persist start --lockstart";
        /// Takes over the lockspace that an earlier lvmlockd has left, or else joins it.
        StartAdopting "start-and-adopt-group" "vgchange --lockstart --lockopt adopt";
        /// Activates a volume exclusively, and takes over its lock if that is an orphan.
        AdoptVolume "adopt-volume" "lvchange -aey --lockopt adopt";
        /// Activates a volume exclusively, and repeats the fencing of its owner if that has failed before.
        Force "activate-by-force" "lvchange -aey --lockopt force";
        /// Ends the users of a volume and removes its device, which needs no disk. lvmlockd keeps the lock.
        Unmap "unmap-volume" "dmsetup remove for";
    }
}

impl LvmVerb {
    /// Returns the command with which a host starts a group by itself. `persist`: whether the group fences.
    #[doc(hidden)]
    pub const fn usual_start(persist: bool) -> LvmVerb {
        if persist { LvmVerb::StartWithKey } else { LvmVerb::Start }
    }

    /// Whether the command starts a group, by a join or by an adoption.
    #[doc(hidden)]
    pub const fn starts_group(self) -> bool {
        matches!(self, LvmVerb::Start | LvmVerb::StartWithKey | LvmVerb::StartAdopting | LvmVerb::Adopt)
    }

    /// Whether the command makes an existing volume active, or changes its mode.
    #[doc(hidden)]
    pub const fn activates(self) -> bool {
        matches!(self, LvmVerb::Activate | LvmVerb::Share | LvmVerb::AdoptVolume | LvmVerb::Force)
    }
}

named! {
    /// How a command has ended.
    Outcome {
        Done "done" "is done";
        LockedByOther "locked" "fails: another host has the lock";
        NotStarted "not-started" "fails: the lockspace of the group is not started";
        StorageFailed "storage-failed" "fails: the storage cannot be used";
        /// sanlock has given the lockspace up, or has run the kill path for it.
        LockspaceLost "lockspace-lost" "fails: the lockspace is lost";
        Orphan "orphan" "fails: an earlier lvmlockd has left the lock as an orphan";
        AlreadyJoined "already-joined" "fails: an earlier lvmlockd has left the lockspace joined";
        HostIdBusy "host-id-busy" "fails: the host id is in use";
        NoSanlock "no-sanlock" "fails: lvmlockd has no connection to sanlock";
        NoLvmlockd "no-lvmlockd" "fails: lvmlockd does not run";
        FencingFailed "fencing-failed" "fails: the key of the lock's owner could not be removed";
        NoGlobalLock "no-global-lock" "fails: no started group has the global lock";
        VolumeActive "volume-active" "fails: a volume of the group is active";
        HostsActive "hosts-active" "fails: other hosts have started the group";
        /// Any other refusal of sanlock.
        Refused "refused" "fails: sanlock reports an error";
        GroupNotFound "group-not-found" "fails: the volume group is not found, because its storage is lost";
        NoKey "no-key" "fails: the host has no key, which only --persist start registers";
        /// An adoption leaves lvmlockd without the generation of its host, which LVM compares with that in the key.
        WrongGeneration "wrong-generation" "fails: after an adoption, lvmlockd does not know the generation of the key";
        /// lvmlockd answers no command from now on.
        Hangs "hangs" "hangs: this release of lvmlockd adopts no lock, and answers no command";
    }
}
