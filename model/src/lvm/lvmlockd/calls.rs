//! The call that each operation makes: above all, lvmlockd's requests to sanlock with their flags.

use super::Operation::*;
use super::{Call, Lvmlockd};
use crate::lvm::{LvmStep, LvmVerb, key_of};
use crate::setup::{LockspaceIx, LvmSetup, ResourceIx, Setup};
use lease_core::api::{Killpath, Mode, Orphan, Request, Restricted, Setting, Terms};
use lease_core::format::Name;
use lease_core::mutants::Mutant;

/// The program that sanlock runs when a lockspace fails.
const KILLPATH: &[u8] = b"/usr/sbin/lvmlockctl";
/// The name of the leases of a group that was removed.
const RETIRED: &str = "invalid_removed";

impl Lvmlockd {
    /// Returns what the command does next. `None`: no command runs.
    pub fn call(&self, setup: &Setup) -> Option<Call> {
        let (command, outcome) = self.command?;
        let group = self.own_group(setup);
        let (area, (host_id, io_timeout)) = (setup.lockspace(group), self.membership(group, setup));
        let group_of = |lock: ResourceIx| setup.resource(lock).lockspace;
        let over = |group: LockspaceIx, request| Call::Ask(Some(LvmSetup::connection(group)), request);
        let alone = |request| Call::Ask(None, request);
        let hosts_of = |group| alone(Request::GetHosts { lockspace: setup.lockspace(group).name });
        Some(match *self.plan.front()? {
            Connect => Call::Connect(LvmSetup::connection(group)),
            SetKillpath => {
                let arguments = format!("--kill {}", setup.lvm.group(group).name);
                let killpath =
                    Killpath { program: KILLPATH.into(), arguments: arguments.as_bytes().into(), with_pid: false };
                over(group, Request::SetKillpath(killpath))
            }
            Restrict => over(group, Request::Restrict(Restricted { kill: true, term: false })),
            ReadLockspace(host_id) => {
                alone(Request::ReadLockspace { lockspace: area.name, host_id, place: area.place })
            }
            ReadGlobalLock => alone(read_owners(setup.lvm.group(group).global, setup)),
            Inquire => alone(Request::InquireLockspace { name: area.name, wait: false }),
            Join => alone(Request::AddLockspace { name: area.name, host_id, place: area.place, io_timeout }),
            ReadOwnHost | CheckAlone => hosts_of(group),
            DeclareOrphansUsed => alone(Request::SetConfig { lockspace: area.name, setting: Setting::UsedByOrphans }),
            Leave => alone(Request::RemLockspace { name: area.name, unused: false }),
            Disconnect => Call::Disconnect(LvmSetup::connection(group)),
            Acquire(attempt) => {
                let orphan = if command.verb == LvmVerb::AdoptVolume { Orphan::Adopted } else { Orphan::Refused };
                over(group_of(attempt.lock), self.acquire(attempt.lock, attempt.mode, orphan, setup))
            }
            Adopt(lock, mode, _) => over(group_of(lock), self.acquire(lock, mode, Orphan::Only, setup)),
            Convert(lock, mode) => {
                let (lockspace, resource) = setup.names(lock);
                over(group_of(lock), Request::Convert { lockspace, resource, mode, nowait: true })
            }
            Release(lock) => {
                let (lockspace, resource) = setup.names(lock);
                over(group_of(lock), Request::Release { lockspace, resource })
            }
            Retire(lock) => {
                let ((lockspace, resource), renamed) = (setup.names(lock), Name::from_text(RETIRED).expect("is short"));
                over(group_of(lock), Request::Rename { lockspace, resource, renamed })
            }
            ReadOwners(attempt, _) => alone(read_owners(attempt.lock, setup)),
            ReadHosts(attempt, ..) => hosts_of(group_of(attempt.lock)),
            MarkDead(group, owner) => {
                let lockspace = setup.lockspace(group).name;
                alone(Request::MarkDead { lockspace, host_id: owner.host_id, generation: owner.generation })
            }
            Register(disk, generation) => Call::Step(LvmStep::Register { disk, key: key_of(host_id, generation) }),
            Preempt(_, disk, owner) => {
                Call::Step(LvmStep::Preempt { disk, key: key_of(owner.host_id, owner.generation) })
            }
            Open(lock, mode) => Call::Step(LvmStep::Open { lock, mode }),
            Write(lock) => Call::Step(LvmStep::Write { lock }),
            Close(lock) => Call::Step(LvmStep::Close { lock }),
            End => Call::Step(LvmStep::End { command, outcome }),
            Pause => Call::Pause,
            Work => Call::Work,
            KillCommand => Call::KillCommand(group),
            Need(_) | Unlock(_) | SetState(_) | AfterFencing(..) | CleanUp => unreachable!("these were decided"),
        })
    }

    /// Returns the request for a lock. The lease must outlast lvmlockd, because the volume does. lvmlockd never waits
    /// for an owner that may be dead.
    fn acquire(&self, lock: ResourceIx, mode: Mode, orphan: Orphan, setup: &Setup) -> Request {
        let persistent = !self.mutated(Mutant::LvmLeaseNotPersistent, setup);
        let ((lockspace, resource), place) = (setup.names(lock), setup.resource(lock).place);
        let terms = Terms { mode, nowait: true, persistent, orphan, ..Terms::default() };
        Request::Acquire { lockspace, resource, place, terms }
    }
}

fn read_owners(lock: ResourceIx, setup: &Setup) -> Request {
    let ((lockspace, resource), area) = (setup.names(lock), setup.resource(lock));
    Request::ReadOwners { lockspace, resource, place: area.place, geometry: Some(area.geometry) }
}
