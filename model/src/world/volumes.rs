//! The steps of LVM: volumes and metadata that hosts have open, and the keys of persistent reservations.
//!
//! A host opens something only while lvmlockd holds its lock. From then on, nothing but a close or the end of the host
//! stops its writes. Like real storage, the world does not ask whether the lease is still valid.

use super::World;
use super::guest::Writer;
use super::legal::{Cost, FREE};
use super::storage::path_of;
use crate::action::Action;
use crate::event::{Event, Sink};
use crate::illegal::Illegal;
use crate::lvm::LvmStep;
use crate::setup::{Host, LvmSetup, ResourceIx};
use lease_core::api::{DiskId, Mode};
use sim_disk::Disk;

impl World {
    /// Marks the volumes with these locks as disks of VMs, to which only one host may write. A new world has none.
    #[doc(hidden)]
    pub fn with_vm_disks(mut self, locks: Vec<ResourceIx>) -> World {
        self.history.set_vm_disks(locks);
        self
    }

    /// Returns the mode in which a host has open what a lock protects. `None`: it is closed there.
    pub fn open_mode(&self, host: Host, lock: ResourceIx) -> Option<Mode> {
        self.open.get(&(host, lock)).copied()
    }

    /// Whether a write of a host to what a lock protects is in flight, not counting ghosts.
    pub fn is_writing(&self, host: Host, lock: ResourceIx) -> bool {
        self.guests.has_write_of(host, Writer::Lock(lock))
    }

    /// Checks whether a step of LVM is possible, or a disk can forget its keys.
    pub(super) fn check_lvm_action(&self, action: &Action) -> Result<Cost, Illegal> {
        let (host, step) = match *action {
            Action::Lvm { host, step } => (host, step),
            Action::ForgetKeys { disk } => {
                self.storage.disk(disk)?;
                return self.limits.check_fault_model(true, "a disk forgets its keys").map(|()| FREE);
            }
            _ => unreachable!("{action:?} is for another component"),
        };
        let state = self.unpaused_host(host)?;
        let known = |lock: ResourceIx| self.setup.lvm.locks.get(usize::from(lock.0)).ok_or(Illegal::BadPlace);
        match step {
            // A conversion to shared begins before its request, and needs no lease.
            LvmStep::Open { lock, mode: Mode::Shared } if self.open_mode(host, lock) == Some(Mode::Exclusive) => {}
            LvmStep::Open { lock, mode } => {
                known(lock)?;
                let connection = state.process(LvmSetup::connection(self.setup.resource(lock).lockspace));
                let mut uses = connection.into_iter().flat_map(|process| &process.uses);
                if !uses.any(|used| used.resource == lock && (used.mode == Mode::Exclusive || used.mode == mode)) {
                    return Err(Illegal::NoLease);
                }
            }
            LvmStep::Close { lock } | LvmStep::Write { lock } => {
                self.open_mode(host, lock).ok_or(Illegal::SoAlready)?;
                if self.is_writing(host, lock) {
                    return Err(Illegal::IoOfProcess);
                }
            }
            LvmStep::Register { disk, .. } => self.storage.disk(disk)?.may_register(path_of(host))?,
            LvmStep::Preempt { disk, .. } => self.storage.disk(disk)?.may_preempt(path_of(host))?,
            LvmStep::End { command, .. } => drop(known(command.lock)?),
        }
        Ok(FREE)
    }

    /// Carries out a step of LVM, or lets a disk forget its keys. Returns `None` as the host whose deadline may have
    /// changed, because no wake-up, test or reset depends on volumes.
    pub(super) fn carry_out_lvm_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        let (host, step) = match *action {
            Action::Lvm { host, step } => (host, step),
            Action::ForgetKeys { disk } => {
                self.change_keys(disk, Disk::forget_keys, sink);
                return None;
            }
            _ => unreachable!("{action:?} is for another component"),
        };
        if let LvmStep::Write { lock } = step {
            self.issue_write(host, Writer::Lock(lock), u32::from(host.0) + 1, sink);
            return None;
        }
        self.emit(&Event::Lvm { host, step }, sink);
        let allowed = "the command was found possible";
        match step {
            LvmStep::Open { lock, mode } => drop(self.open.insert((host, lock), mode)),
            LvmStep::Close { lock } => drop(self.open.remove(&(host, lock))),
            LvmStep::Register { disk, key } => {
                self.change_keys(disk, |disk| disk.register(path_of(host), key).expect(allowed), sink);
            }
            LvmStep::Preempt { disk, key } => {
                self.change_keys(disk, |disk| disk.preempt_and_abort(path_of(host), key).expect(allowed), sink);
            }
            LvmStep::Write { .. } | LvmStep::End { .. } => {}
        }
        None
    }

    /// Changes the keys of a disk. Emits an event for each host that loses its key to another host, or that may write
    /// again after this.
    fn change_keys(&mut self, id: DiskId, change: impl FnOnce(&mut Disk), sink: &mut dyn Sink) {
        let had_key = self.hosts().map(|host| self.disk(id).key(path_of(host)).is_some()).collect::<Vec<_>>();
        change(self.storage.disk_mut(id));
        for (host, had_key) in self.hosts().zip(had_key) {
            let may_write = self.disk(id).may_write(path_of(host));
            let has_changed = match may_write {
                true => self.preempted.remove(&(host, id)),
                false => had_key && self.preempted.insert((host, id)),
            };
            if has_changed {
                self.emit(&Event::WriteAccess { host, disk: id, may_write }, sink);
            }
        }
    }
}
