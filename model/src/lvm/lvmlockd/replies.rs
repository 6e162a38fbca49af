//! How a command goes on after the reply to each call: what lvmlockd notes, repeats, or gives up.

use super::Operation::*;
use super::{Attempt, GroupState, Lvmlockd, other_mode};
use crate::lvm::release::Retries;
use crate::lvm::{LvmVerb, Outcome};
use crate::setup::{LockKind, LockspaceIx, Setup};
use lease_core::Refusal;
use lease_core::api::{Answer, HostState, HostStatus, Mode, Owner};
use lease_core::numbers::HostId;

/// How often lvmlockd repeats a request that has met a conflict.
const fn retries_of_daemon(retries: Retries) -> u8 {
    match retries {
        Retries::AlsoByDaemon { .. } => 5,
        Retries::ForEachOwner => 4,
    }
}

/// How often a command repeats its attempt to get the global lock or that of the metadata: for one owner, and in all.
const fn rounds_of_command(retries: Retries) -> (u8, u8) {
    match retries {
        Retries::AlsoByDaemon { .. } => (3, 3),
        Retries::ForEachOwner => (6, 60),
    }
}

impl Lvmlockd {
    /// Takes the reply to the last call. If sanlock cannot be reached, the reply is [`Refusal::ClientGone`].
    ///
    /// # Panics
    ///
    /// If no command runs.
    pub fn on_reply(&mut self, reply: Result<Answer, Refusal>, setup: &Setup) {
        let group = self.own_group(setup);
        let adopts = self.is_running(LvmVerb::Adopt) || self.is_running(LvmVerb::StartAdopting);
        match (self.plan.pop_front().expect("a command has a plan"), reply) {
            // --- The start and the end of a lockspace ---
            (Connect, Ok(_)) => self.group_mut(group).is_connected = true,
            (Disconnect, _) => self.group_mut(group).is_connected = false,
            (Inquire, Err(_)) => self.fail(Outcome::NotStarted),
            (Register(_, generation), Ok(_)) => self.group_mut(group).key_generation = generation,
            (Join, Ok(Answer::Joined { generation })) => self.on_joined(group, generation, setup),
            (Join, Err(Refusal::Exists)) if adopts => self.on_adopted(group, setup),
            (Join, Err(Refusal::Exists)) => self.fail(Outcome::AlreadyJoined),
            (Connect | SetKillpath | Restrict | Join, Err(why)) => self.fail(outcome_of(why)),
            (ReadLockspace(_) | ReadGlobalLock | Register(..) | DeclareOrphansUsed, Err(why)) => {
                let has_joined = self.plan.contains(&SetState(GroupState::Started));
                self.fail(outcome_of(why));
                self.do_next(has_joined.then_some(Leave));
            }
            (CheckAlone, Ok(Answer::Hosts(hosts))) => {
                let (own, _) = self.membership(group, setup);
                if hosts.iter().any(|host| host.host_id != own && is_there(host)) {
                    self.fail(Outcome::HostsActive);
                }
            }
            (CheckAlone, _) => self.fail(Outcome::HostsActive),

            // --- Locks ---
            (Acquire(Attempt { lock, mode, .. }) | Adopt(lock, mode, _) | Convert(lock, mode), Ok(_)) => {
                self.held.insert(lock, mode);
            }
            (Acquire(attempt), Err(why)) => self.on_refused(attempt, why, setup),
            // The orphan has the other mode.
            (Adopt(lock, mode, true), Err(Refusal::OrphanExists)) => {
                self.do_next([Adopt(lock, other_mode(mode), false)])
            }
            (Convert(lock, mode), Err(why)) => {
                self.note_if_broken(setup.resource(lock).lockspace, why);
                self.undo_conversion(lock, mode, outcome_of(why));
            }
            // After an error, sanlock goes on trying to release the lease.
            (Release(lock) | Retire(lock), _) => drop(self.held.remove(&lock)),

            // --- Fencing ---
            (ReadOwners(attempt, may_pass), Ok(Answer::Owners { owners, .. })) => {
                match setup.lvm.group(setup.resource(attempt.lock).lockspace).persist {
                    true => self.do_next([ReadHosts(attempt, may_pass, owners)]),
                    false => self.on_conflict(attempt, may_pass, &owners, setup),
                }
            }
            (ReadHosts(attempt, may_pass, owners), Ok(Answer::Hosts(hosts))) => match reported_owner(&owners, &hosts) {
                Some((owner, HostState::Fail)) => self.fence(attempt, owner, setup),
                _ => self.on_conflict(attempt, may_pass, &owners, setup),
            },
            (ReadOwners(attempt, may_pass), _) => self.on_conflict(attempt, may_pass, &[], setup),
            (ReadHosts(attempt, may_pass, owners), _) => self.on_conflict(attempt, may_pass, &owners, setup),
            (Preempt(group, _, owner), Err(_)) => {
                self.group_mut(group).fenced.insert((owner.host_id, owner.generation), false);
            }

            // --- Volumes ---
            (Open(lock, mode), Ok(_)) => drop(self.open.insert(lock, mode)),
            (Open(..), Err(_)) => self.fail(Outcome::Refused),
            (Close(lock), _) => drop(self.open.remove(&lock)),
            (End, _) => self.command = None,
            _ => {}
        }
        self.decide(setup);
    }

    /// Handles a refused acquire. Finds out first who owns the lock, if the group fences or the command counts by owner.
    fn on_refused(&mut self, attempt: Attempt, why: Refusal, setup: &Setup) {
        let (group, retries) = (setup.resource(attempt.lock).lockspace, self.release.retries());
        self.note_if_broken(group, why);
        match (outcome_of(why), why, retries) {
            (Outcome::LockedByOther, ..) => {
                // Two hosts that ask for a shared lock at once may refuse each other for a moment.
                let waits_for_owner = matches!(why, Refusal::AcquireOwnedRetry | Refusal::AcquireNoTimeout);
                let may_pass = attempt.mode == Mode::Shared && !waits_for_owner;
                let is_volume = setup.lvm.lock(attempt.lock).kind == LockKind::Volume;
                match setup.lvm.group(group).persist || retries == Retries::ForEachOwner && !is_volume {
                    true => self.do_next([ReadOwners(attempt, may_pass)]),
                    false => self.on_conflict(attempt, may_pass, &[], setup),
                }
            }
            (_, Refusal::AioTimeout, Retries::AlsoByDaemon { tells_timeouts: false }) => {
                self.on_conflict(attempt, false, &[], setup);
            }
            (outcome, Refusal::AioTimeout, Retries::AlsoByDaemon { .. }) => {
                self.repeat_command(attempt, outcome, None, setup);
            }
            (outcome, ..) => self.miss(attempt, outcome, setup),
        }
    }

    /// Handles a lock that another host has. `owners` is empty if they are unknown. Only the lock of a volume is held
    /// for long, so lvmlockd or the command asks again for the others.
    fn on_conflict(&mut self, attempt: Attempt, may_pass: bool, owners: &[Owner], setup: &Setup) {
        let (is_volume, retries) = (setup.lvm.lock(attempt.lock).kind == LockKind::Volume, self.release.retries());
        if attempt.retries < retries_of_daemon(retries) && (may_pass || !is_volume && retries != Retries::ForEachOwner)
        {
            self.do_next([Pause, Need(Attempt { retries: attempt.retries + 1, ..attempt })]);
        } else {
            self.repeat_command(attempt, Outcome::LockedByOther, owners.first().map(|owner| owner.host_id), setup);
        }
    }

    /// Lets the command ask lvmlockd again, unless the lock is that of a volume or the command has tried often enough.
    fn repeat_command(&mut self, attempt: Attempt, why: Outcome, owner: Option<HostId>, setup: &Setup) {
        let (Attempt { rounds, owner: (last_owner, since), .. }, (for_one, in_all)) =
            (attempt, rounds_of_command(self.release.retries()));
        if rounds - since < for_one && rounds < in_all && setup.lvm.lock(attempt.lock).kind != LockKind::Volume {
            let owner = if owner.is_some() && owner != last_owner { (owner, rounds) } else { attempt.owner };
            self.do_next([Pause, Need(Attempt { retries: 0, rounds: rounds + 1, owner, ..attempt })]);
        } else {
            self.miss(attempt, why, setup);
        }
    }

    /// Notes if a refusal shows that sanlock no longer has the lockspace.
    fn note_if_broken(&mut self, group: LockspaceIx, why: Refusal) {
        let state = &mut self.group_mut(group).state;
        if *state == GroupState::Started && matches!(why, Refusal::ClientGone | Refusal::LockspaceFailing) {
            *state = GroupState::Broken;
        }
    }
}

/// Whether a host has not left its lockspace, and does not count as dead.
fn is_there(host: &HostStatus) -> bool {
    !matches!(host.state, HostState::Free | HostState::Dead)
}

/// Returns the owner that sanlock names with a refusal, and its state: the exclusive owner, or else the sharer with the
/// lowest host id that still counts. So a live sharer can hide one that has failed.
fn reported_owner(owners: &[Owner], hosts: &[HostStatus]) -> Option<(Owner, HostState)> {
    owners.iter().find_map(|owner| {
        let host = hosts.iter().find(|host| (host.host_id, host.generation) == (owner.host_id, owner.generation))?;
        is_there(host).then_some((*owner, host.state))
    })
}

/// Returns the error that a command reports for a refusal of sanlock.
fn outcome_of(why: Refusal) -> Outcome {
    match why {
        Refusal::AcquireIdLive
        | Refusal::AcquireOwned
        | Refusal::AcquireOther
        | Refusal::AcquireOwnedRetry
        | Refusal::AcquireNoTimeout
        | Refusal::CawMiscompare
        | Refusal::Again => Outcome::LockedByOther,
        Refusal::OrphanExists => Outcome::Orphan,
        Refusal::HostIdBusy => Outcome::HostIdBusy,
        Refusal::ClientGone => Outcome::NoSanlock,
        Refusal::LockspaceFailing => Outcome::LockspaceLost,
        Refusal::DblockRead | Refusal::DblockWrite => Outcome::StorageFailed,
        why if why.is_io() => Outcome::StorageFailed,
        _ => Outcome::Refused,
    }
}
