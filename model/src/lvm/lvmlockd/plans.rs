//! The plan of each command, and the operations that only decide how a plan goes on.

use super::Operation::{self, *};
use super::{Attempt, GroupState, Lvmlockd, other_mode};
use crate::lvm::{LvmCommand, LvmVerb, Outcome};
use crate::setup::{LockKind, LockspaceIx, ResourceIx, Setup};
use lease_core::api::Mode::{self, Exclusive, Shared};
use lease_core::api::Owner;
use lease_core::mutants::Mutant;
use lease_core::numbers::Generation;

const fn need(lock: ResourceIx, mode: Mode) -> Operation {
    Need(Attempt { lock, mode, retries: 0, rounds: 0, owner: (None, 0) })
}

impl Lvmlockd {
    /// Begins a command. `global` is the global lock, if a group has one.
    ///
    /// # Panics
    ///
    /// If another command runs.
    pub fn begin(&mut self, command: LvmCommand, global: Option<ResourceIx>, setup: &Setup) {
        assert!(self.command.is_none(), "a host runs one command at a time");
        self.command = Some((command, Outcome::Done));
        match self.plan_of(command, global, setup) {
            Ok(plan) => self.plan = plan.into_iter().chain([CleanUp]).collect(),
            // LVM refuses this before it asks lvmlockd, so even a lock that protects nothing stays.
            Err(why @ Outcome::WrongGeneration) => (self.command, self.plan) = (Some((command, why)), [End].into()),
            Err(why) => self.fail(why),
        }
        self.decide(setup);
    }

    /// Begins a command that fails before it asks lvmlockd for anything.
    ///
    /// # Panics
    ///
    /// If another command runs.
    #[doc(hidden)]
    pub fn refuse(&mut self, command: LvmCommand, why: Outcome) {
        assert!(self.command.is_none(), "a host runs one command at a time");
        (self.command, self.plan) = (Some((command, why)), [End].into());
    }

    /// Returns the operations of a command, or why it fails at once.
    fn plan_of(
        &self,
        LvmCommand { verb, lock }: LvmCommand,
        global: Option<ResourceIx>,
        setup: &Setup,
    ) -> Result<Vec<Operation>, Outcome> {
        let group = setup.resource(lock).lockspace;
        let (metadata, is_stopped) = (setup.lvm.group(group).metadata, self.state(group) == GroupState::Stopped);
        let is_of_group = |lock: &ResourceIx| setup.resource(*lock).lockspace == group;
        let open = self.open.keys().copied().filter(is_of_group);
        let change = [Work, Open(metadata, Exclusive), Write(metadata), Close(metadata)];
        let close = self.open.contains_key(&lock).then_some(Close(lock));
        let started_global = global.filter(|lock| self.state(setup.resource(*lock).lockspace) != GroupState::Stopped);
        let unlock_all = self.held.keys().copied().filter(is_of_group).map(Unlock);
        let leave = [Leave, Disconnect, SetState(GroupState::Stopped)];
        let has_volume = self.uses(group, setup) || self.locked_volumes(setup).any(|lock| is_of_group(&lock));
        let changes_group = matches!(
            verb,
            LvmVerb::Change | LvmVerb::Extend | LvmVerb::RemoveGroup | LvmVerb::Create | LvmVerb::Remove
        );
        Ok(match verb {
            _ if !self.runs && (verb.starts_group() || matches!(verb, LvmVerb::Stop | LvmVerb::Drop)) => {
                return Err(Outcome::NoLvmlockd);
            }
            _ if verb.starts_group() && !is_stopped => Vec::new(),
            _ if (verb.activates() || changes_group) && self.groups[usize::from(group.0)].has_wrong_generation => {
                return Err(Outcome::WrongGeneration);
            }
            LvmVerb::Start | LvmVerb::StartWithKey | LvmVerb::StartAdopting => {
                // The key is registered before the join, so it has a guess of the next generation.
                let guess = Generation(self.groups[usize::from(group.0)].key_generation.0 + 1);
                registration(group, guess, setup).chain(self.start_of(group, setup)).collect()
            }
            LvmVerb::Adopt if !self.groups[usize::from(group.0)].may_be_adopted => return Err(Outcome::NotStarted),
            LvmVerb::Adopt => {
                let volumes = open.map(|volume| Adopt(volume, self.open[&volume], true));
                let others = [metadata].into_iter().chain(global.filter(is_of_group));
                let others = others.map(|lock| Adopt(lock, Shared, true));
                [Inquire].into_iter().chain(self.start_of(group, setup)).chain(volumes).chain(others).collect()
            }
            LvmVerb::Stop | LvmVerb::RemoveGroup if has_volume => return Err(Outcome::VolumeActive),
            LvmVerb::Stop | LvmVerb::Drop if is_stopped => Vec::new(),
            LvmVerb::Stop | LvmVerb::Drop => unlock_all.chain(leave).collect(),
            LvmVerb::Kill => {
                let drop = unlock_all.chain(leave).filter(|_| !is_stopped);
                [KillCommand].into_iter().chain(open.map(Close)).chain(drop).collect()
            }
            LvmVerb::List => started_global.into_iter().chain([metadata]).map(|lock| need(lock, Shared)).collect(),
            LvmVerb::Change => [need(metadata, Exclusive)].into_iter().chain(change).collect(),
            LvmVerb::Extend => {
                let global = started_global.ok_or(Outcome::NoGlobalLock)?;
                [need(global, Exclusive), need(metadata, Exclusive)].into_iter().chain(change).collect()
            }
            LvmVerb::RemoveGroup => {
                let global = started_global.ok_or(Outcome::NoGlobalLock)?;
                let locks = [need(global, Exclusive), need(metadata, Exclusive), CheckAlone];
                let retired = [global, metadata].into_iter().filter(is_of_group).map(Retire);
                locks.into_iter().chain(change).chain(retired).chain(leave).collect()
            }
            LvmVerb::Unmap => close.into_iter().collect(),
            LvmVerb::Activate | LvmVerb::Share | LvmVerb::AdoptVolume | LvmVerb::Force => {
                let mode = if verb == LvmVerb::Share { Shared } else { Exclusive };
                vec![need(metadata, Shared), need(lock, mode), Work, Open(lock, mode)]
            }
            LvmVerb::Deactivate => [need(metadata, Shared)].into_iter().chain(close).chain([Unlock(lock)]).collect(),
            LvmVerb::Create => {
                let locks = [need(metadata, Exclusive), need(lock, Exclusive)];
                locks.into_iter().chain(change).chain([Open(lock, Exclusive)]).collect()
            }
            LvmVerb::Remove => {
                let locks = [need(metadata, Exclusive), need(lock, Exclusive)];
                locks.into_iter().chain(close).chain(change).chain([Unlock(lock)]).collect()
            }
        })
    }

    /// Continues the start of a lockspace that an earlier lvmlockd has left joined.
    pub(super) fn on_adopted(&mut self, group: LockspaceIx, setup: &Setup) {
        if self.is_running(LvmVerb::Adopt) && self.release.hangs_in_adoption() {
            self.hangs = true;
            self.fail(Outcome::Hangs);
        }
        self.group_mut(group).has_wrong_generation = setup.lvm.group(group).persist;
        self.do_next([SetState(GroupState::Started)]);
    }

    /// Returns the operations that start a lockspace, up to the join. Its reply decides how they go on.
    fn start_of(&self, group: LockspaceIx, setup: &Setup) -> [Operation; 6] {
        let (host_id, _) = self.membership(group, setup);
        [Connect, SetKillpath, Restrict, ReadLockspace(host_id), ReadGlobalLock, Join]
    }

    /// Continues the start of a lockspace after a join under this generation.
    pub(super) fn on_joined(&mut self, group: LockspaceIx, generation: Generation, setup: &Setup) {
        let (host_id, _) = self.membership(group, setup);
        let declares = !self.mutated(Mutant::LvmOrphansNotInUse, setup);
        let is_key_wrong = self.groups[usize::from(group.0)].key_generation != generation;
        let rest = [ReadOwnHost, ReadLockspace(host_id)]
            .into_iter()
            .chain(declares.then_some(DeclareOrphansUsed))
            .chain(registration(group, generation, setup).filter(|_| is_key_wrong))
            .chain([SetState(GroupState::Started)]);
        self.do_next(rest.collect::<Vec<_>>());
    }

    /// Carries out the operations at the front of the plan that make no call.
    pub(super) fn decide(&mut self, setup: &Setup) {
        while let Some(operation) = self.plan.pop_front() {
            match operation {
                Need(attempt) => self.get_lock(attempt, setup),
                Unlock(lock) => {
                    if self.held.contains_key(&lock) {
                        self.do_next([Release(lock)]);
                    }
                }
                SetState(state) => {
                    let group = self.group_mut(self.own_group(setup));
                    (group.state, group.may_be_adopted) = (state, state == GroupState::Started);
                    group.has_wrong_generation &= state == GroupState::Started;
                    group.fenced.clear();
                }
                AfterFencing(attempt, owner) => self.after_fencing(attempt, owner, setup),
                CleanUp => self.clean_up(setup),
                Open(lock, mode) if self.open.get(&lock) == Some(&mode) => {}
                call => {
                    let lacks_lock = matches!(call, Open(lock, _) if !self.held.contains_key(&lock));
                    assert!(!lacks_lock, "a command opens only what lvmlockd has locked");
                    return self.plan.push_front(call);
                }
            }
        }
    }

    /// Plans how to get a lock, or fails if lvmlockd cannot ask for it.
    fn get_lock(&mut self, attempt: Attempt, setup: &Setup) {
        let Attempt { lock, mode, .. } = attempt;
        match (self.state(setup.resource(lock).lockspace), self.held.get(&lock)) {
            _ if !self.runs => self.miss(attempt, Outcome::NoLvmlockd, setup),
            (GroupState::Stopped, _) => self.miss(attempt, Outcome::NotStarted, setup),
            (GroupState::Killed, _) => self.miss(attempt, Outcome::LockspaceLost, setup),
            (_, None) => self.do_next([Acquire(attempt)]),
            (_, Some(held)) if *held == mode => {}
            // Another host may share the volume as soon as the conversion is on disk, before its answer arrives.
            (_, Some(_)) if mode == Shared && self.open.contains_key(&lock) => {
                self.do_next([Open(lock, Shared), Convert(lock, Shared)]);
            }
            (_, Some(_)) => self.do_next([Convert(lock, mode)]),
        }
    }

    /// Gives up an attempt. The command fails, unless it only wanted to read the metadata: it does that without a lock.
    pub(super) fn miss(&mut self, attempt: Attempt, why: Outcome, setup: &Setup) {
        if attempt.mode == Exclusive || setup.lvm.lock(attempt.lock).kind == LockKind::Volume {
            self.fail(why);
        }
    }

    /// Fails because a conversion was refused. The volume is active as it was before.
    pub(super) fn undo_conversion(&mut self, lock: ResourceIx, wanted: Mode, why: Outcome) {
        self.fail(why);
        if self.open.contains_key(&lock) {
            self.do_next([Open(lock, other_mode(wanted))]);
        }
    }

    /// Plans to fence the owner of a lock: its key is removed from all disks of the group. If lvmlockd has tried that
    /// before, it takes the earlier result, unless that is a failure and the command forces the lock of a volume.
    pub(super) fn fence(&mut self, attempt: Attempt, owner: Owner, setup: &Setup) {
        let group = setup.resource(attempt.lock).lockspace;
        self.do_next([AfterFencing(attempt, owner)]);
        let is_forced = self.is_running(LvmVerb::Force) && setup.lvm.lock(attempt.lock).kind == LockKind::Volume;
        let (state, whom) = (self.group_mut(group), (owner.host_id, owner.generation));
        let is_due = state.fenced.get(&whom).is_none_or(|has_worked| is_forced && !has_worked);
        // With the wrong generation, lvmlockd asks under a key that its host does not have.
        if is_due && !state.has_wrong_generation {
            // It has worked, unless a disk says otherwise.
            state.fenced.insert(whom, true);
            self.do_next(setup.lvm.group(group).disks.iter().map(|disk| Preempt(group, *disk, owner)));
        }
    }

    fn after_fencing(&mut self, attempt: Attempt, owner: Owner, setup: &Setup) {
        let group = setup.resource(attempt.lock).lockspace;
        let is_fenced = self.group_mut(group).fenced.get(&(owner.host_id, owner.generation)) == Some(&true);
        if is_fenced || self.mutated(Mutant::LvmFencingNotChecked, setup) {
            self.do_next([Pause, MarkDead(group, owner), Need(attempt)]);
        } else {
            self.miss(attempt, Outcome::FencingFailed, setup);
        }
    }

    /// Plans the end of a command. Of its locks, only that of an active volume outlasts it, and only a started group
    /// keeps its connection.
    fn clean_up(&mut self, setup: &Setup) {
        // A new lvmlockd writes its file anew, without the groups that it has not adopted (lvmlockd §5). Other commands
        // may have begun before it started.
        let command = self.command().expect("only a command has operations");
        let (rewrites, group) = (self.runs && command.verb.starts_group(), self.group_mut(self.own_group(setup)));
        group.may_be_adopted &= !rewrites || group.state != GroupState::Stopped;
        let is_volume = |lock: &ResourceIx| setup.lvm.lock(*lock).kind == LockKind::Volume;
        let closed = self.open.keys().filter(|lock| !is_volume(lock)).map(|lock| Close(*lock));
        let is_own = |lock: &ResourceIx| *lock == command.lock && command.verb != LvmVerb::Unmap;
        let is_needless = |lock: &&ResourceIx| !is_volume(lock) || is_own(lock) && !self.open.contains_key(lock);
        let unlocked = self.held.keys().rev().filter(is_needless);
        let group = &self.groups[usize::from(self.own_group(setup).0)];
        let disconnect = (group.is_connected && group.state == GroupState::Stopped).then_some(Disconnect);
        self.plan = closed.chain(unlocked.map(|lock| Release(*lock))).chain(disconnect).chain([End]).collect();
    }
}

/// Returns the operations that register a key with all disks of a group. None if the group does not fence.
fn registration(group: LockspaceIx, generation: Generation, setup: &Setup) -> impl Iterator<Item = Operation> {
    let group = setup.lvm.group(group);
    group.disks.iter().filter(|_| group.persist).map(move |disk| Register(*disk, generation))
}
