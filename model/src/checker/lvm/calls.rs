//! Carries out the calls of a command, and checks I-LV and I-VG as the history does: a write must not land after another
//! host has opened its target in a conflicting mode.
//!
//! A call is *silent* if no other host can notice it. A step of a command is one call that is not silent, with the silent
//! ones before and after it. So other hosts and faults may come between any two calls that change a lease, a key or
//! what is open. A write lands at once or never.

use super::parts::{DiskChange, EIO, Input, Reply, path_of};
use super::sanlock::IO_ERROR;
use super::state::{Log, State};
use super::{Lvm, Situation};
use crate::history::Property;
use crate::lvm::{Call, LvmStep, LvmVerb, Outcome};
use crate::setup::{Host, ResourceIx};
use lease_core::Refusal;
use lease_core::api::{Answer, Mode, Orphan, Request};

impl Lvm {
    /// Whether no other host can notice a call. That includes the lock of the metadata if all hosts only share it.
    pub(super) fn is_silent(&self, call: &Call) -> bool {
        match call {
            Call::Step(step) => matches!(step, LvmStep::End { .. }),
            Call::Ask(_, Request::AddLockspace { .. } | Request::MarkDead { .. }) => false,
            Call::Ask(
                _,
                Request::Acquire { resource, .. }
                | Request::Convert { resource, .. }
                | Request::Release { resource, .. },
            ) => !self.plan.changes && *resource == self.setup.names(self.group().metadata).1,
            _ => true,
        }
    }
}

impl State {
    fn call<'s>(&self, space: &'s Lvm, host: Host) -> Option<&'s Call> {
        space.parts.call(self.host(host).lvmlockd)
    }

    /// Makes one step of a host's command. `fails`: whether its request meets an I/O error. `None`: no command runs, or
    /// the step has no request that can fail so.
    pub(super) fn go_on(&mut self, space: &Lvm, host: Host, fails: bool, log: Log<'_>) -> Option<()> {
        self.call(space, host)?;
        self.make_silent_calls(space, host, log);
        let Some(call) = self.call(space, host) else { return (!fails).then_some(()) };
        let reply = match call {
            _ if !fails => self.serve(space, host, call),
            // An adoption needs no I/O.
            Call::Ask(_, Request::Acquire { terms, .. }) if terms.orphan != Orphan::Only => Err(IO_ERROR),
            Call::Ask(_, Request::Convert { .. }) => Err(IO_ERROR),
            _ => return None,
        };
        self.reply(space, host, call, reply, log);
        self.make_silent_calls(space, host, log);
        if space.hosts().any(|other| self.fences(space, host, other) && self.fences(space, other, host)) {
            space.note(Situation::FencedMutually);
        }
        Some(())
    }

    /// Whether the next call of a host removes the key of `target`.
    fn fences(&self, space: &Lvm, host: Host, target: Host) -> bool {
        matches!(self.call(space, host), Some(Call::Step(LvmStep::Preempt { disk, key }))
            if self.disk(space, *disk).key(path_of(target)) == Some(*key))
    }

    /// Makes the calls of a host up to the next one that is not silent. A request that is repeated after a pause and
    /// refused again counts as silent: if it had succeeded later, so would a new command.
    pub(super) fn make_silent_calls(&mut self, space: &Lvm, host: Host, log: Log<'_>) {
        let mut has_paused = false;
        while let Some(call) = self.call(space, host) {
            let is_repeated = has_paused && matches!(call, Call::Ask(_, Request::Acquire { .. }));
            let is_silent = space.is_silent(call) || is_repeated && self.clone().serve(space, host, call).is_err();
            if !is_silent {
                return;
            }
            has_paused = matches!(call, Call::Pause);
            let reply = self.serve(space, host, call);
            self.reply(space, host, call, reply, log);
        }
    }

    fn reply(&mut self, space: &Lvm, host: Host, call: &Call, reply: Reply, log: Log<'_>) {
        log(host, call, &reply);
        self.input(space, host, Input::Reply(reply));
        self.settle(space, host);
    }

    /// Carries out a call, and returns its reply.
    fn serve(&mut self, space: &Lvm, host: Host, call: &Call) -> Reply {
        let refused = Refusal::Errno(EIO);
        match *call {
            Call::Ask(_, ref request) => return self.answer(space, host, request),
            Call::Disconnect(_) => self.disconnect(host),
            Call::Connect(_) | Call::Pause | Call::Work | Call::KillCommand(_) => {}
            Call::Step(LvmStep::Open { lock, mode }) => self.open(space, host, lock, mode)?,
            Call::Step(LvmStep::Close { lock }) => self.host_mut(host).lock_mut(lock).is_superseded = false,
            Call::Step(LvmStep::Write { lock }) => {
                if !self.write(space, host, lock) {
                    self.input(space, host, Input::WriteFailed);
                }
            }
            Call::Step(LvmStep::Register { disk, key }) => {
                self.change_disk(space, disk, DiskChange::Register(host, key)).ok_or(refused)?;
            }
            Call::Step(LvmStep::Preempt { disk, key }) => {
                self.change_disk(space, disk, DiskChange::Preempt(host, key)).ok_or(refused)?;
            }
            Call::Step(LvmStep::End { command, outcome }) => {
                match (command.verb, outcome) {
                    (LvmVerb::Kill, _) => space.note(Situation::KillCommandDone),
                    (_, Outcome::FencingFailed) => space.note(Situation::FencingFailed),
                    _ => {}
                }
                self.on_command_ended(space, host, outcome == Outcome::Done);
            }
        }
        Ok(Answer::Done)
    }

    /// Opens what a lock protects, and supersedes the other hosts that have it open in a conflicting mode. A fenced
    /// host is superseded by them instead. Like the world, refuses a host without the lease, unless it only begins a
    /// conversion to shared.
    fn open(&mut self, space: &Lvm, host: Host, lock: ResourceIx, mode: Mode) -> Result<(), Refusal> {
        let hold = self.host(host).lock(lock).hold.filter(|hold| !hold.is_orphan);
        let has_lease = hold.is_some_and(|hold| hold.mode == Mode::Exclusive || hold.mode == mode);
        if !has_lease && (self.open_mode(space, host, lock), mode) != (Some(Mode::Exclusive), Mode::Shared) {
            return Err(Refusal::ClientGone);
        }
        let is_fenced = !self.disk(space, space.setup.lvm.lock(lock).place.disk).may_write(path_of(host));
        for other in space.hosts().filter(|other| *other != host) {
            if self.open_mode(space, other, lock).is_some_and(|theirs| (theirs, mode) != (Mode::Shared, Mode::Shared)) {
                let yields = is_fenced && !self.host(other).lock(lock).is_superseded;
                self.host_mut(host).lock_mut(lock).is_superseded |= yields;
                self.host_mut(other).lock_mut(lock).is_superseded |= !is_fenced;
            }
        }
        Ok(())
    }

    /// Writes to what a host has open, and returns whether the write has landed.
    pub(super) fn write(&mut self, space: &Lvm, host: Host, lock: ResourceIx) -> bool {
        let disk = space.setup.lvm.lock(lock).place.disk;
        let lands = self.can_write(space, host, disk);
        if self.host(host).lock(lock).is_superseded {
            let is_metadata = lock == space.group().metadata;
            self.wrong = lands.then_some(if is_metadata { Property::GroupMetadata } else { Property::ActiveVolume });
            if !lands && self.reaches(space, host, disk) {
                space.note(Situation::StoppedByKey);
            }
        }
        lands
    }
}
