//! The large parts of a state, which many states share: the lvmlockd of a host, and the paths and keys of a disk. A state
//! has their ids. Each change of a part is computed once.

use super::GROUP;
use crate::checker::intern::{Interner, Memo};
use crate::lvm::{Call, LvmCommand, LvmRelease, Lvmlockd};
use crate::setup::{Host, Setup};
use lease_core::Refusal;
use lease_core::api::Answer;
use sim_disk::{Disk, Key, PathId, PathState};
use std::sync::Arc;

/// EIO: the error of a path that has failed.
pub(super) const EIO: u16 = 5;

/// The result of a call.
pub(super) type Reply = Result<Answer, Refusal>;

/// What can happen to an lvmlockd.
#[derive(Hash)]
pub(super) enum Input {
    Start,
    Begin(LvmCommand),
    Reply(Reply),
    WriteFailed,
    Killpath,
    Killed,
    HostDown,
}

/// What can happen to a disk.
#[derive(Clone, Copy, Hash)]
pub(super) enum DiskChange {
    SetPath(Host, PathState),
    Register(Host, Key),
    Preempt(Host, Key),
    ForgetKeys,
}

/// All parts that a search has met, and their changes.
pub(super) struct Parts {
    setup: Arc<Setup>,
    release: LvmRelease,
    /// Each lvmlockd with its next call.
    lvmlockds: Interner<(Lvmlockd, Option<Call>)>,
    inputs: Memo<(u32, Input), u32>,
    disks: Interner<Disk>,
    changes: Memo<(u32, DiskChange), Option<u32>>,
}

impl Parts {
    /// Creates the tables. The id 0 is that of the first host's lvmlockd before it starts, and of a disk with open paths
    /// and no keys. States have it in the places of the hosts and disks that the space lacks.
    pub(super) fn new(setup: Arc<Setup>, release: LvmRelease) -> Parts {
        let mut disk = Disk::new(512, 1);
        for _ in &setup.hosts {
            let _ = disk.add_path();
        }
        let parts = Parts {
            setup,
            release,
            lvmlockds: Interner::new(),
            inputs: Memo::new(),
            disks: Interner::new(),
            changes: Memo::new(),
        };
        parts.disks.id(disk);
        parts.new_lvmlockd(Host(0));
        parts
    }

    pub(super) fn new_lvmlockd(&self, host: Host) -> u32 {
        self.lvmlockds.id((Lvmlockd::new(host, &self.setup).with_release(self.release), None))
    }

    pub(super) fn lvmlockd(&self, id: u32) -> &Lvmlockd {
        &self.lvmlockds.get(id).0
    }

    /// Returns the next call of an lvmlockd. `None`: no command runs.
    pub(super) fn call(&self, id: u32) -> Option<&Call> {
        self.lvmlockds.get(id).1.as_ref()
    }

    pub(super) fn disk(&self, id: u32) -> &Disk {
        self.disks.get(id)
    }

    pub(super) fn hash_of_lvmlockd(&self, id: u32) -> u64 {
        self.lvmlockds.hash(id)
    }

    pub(super) fn hash_of_disk(&self, id: u32) -> u64 {
        self.disks.hash(id)
    }

    pub(super) fn after_input(&self, id: u32, input: Input) -> u32 {
        self.inputs.get_or((id, input), |(_, input)| {
            let (mut lvmlockd, setup) = (self.lvmlockd(id).clone(), &*self.setup);
            match input {
                Input::Start => lvmlockd.start(),
                // No command of these spaces needs the global lock.
                Input::Begin(command) => lvmlockd.begin(*command, None, setup),
                Input::Reply(reply) => lvmlockd.on_reply(reply.clone(), setup),
                Input::WriteFailed => lvmlockd.on_write_failed(),
                Input::Killpath => lvmlockd.on_killpath(GROUP),
                Input::Killed => lvmlockd.on_killed(setup),
                Input::HostDown => lvmlockd.on_host_down(setup),
            }
            let call = lvmlockd.call(setup);
            self.lvmlockds.id((lvmlockd, call))
        })
    }

    /// Returns a disk after a change. `None`: the disk refuses it.
    pub(super) fn after_change(&self, id: u32, change: DiskChange) -> Option<u32> {
        self.changes.get_or((id, change), |_| {
            let mut disk = self.disk(id).clone();
            match change {
                DiskChange::SetPath(host, state) => disk.set_path(path_of(host), state).ok()?,
                DiskChange::Register(host, key) => disk.register(path_of(host), key).ok()?,
                DiskChange::Preempt(host, key) => disk.preempt_and_abort(path_of(host), key).ok()?,
                DiskChange::ForgetKeys => disk.forget_keys(),
            }
            Some(self.disks.id(disk))
        })
    }
}

pub(super) fn path_of(host: Host) -> PathId {
    PathId(host.0)
}
