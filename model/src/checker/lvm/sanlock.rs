//! An ideal sanlock: it answers each request in one step, and a request that fails has no effect.
//!
//! A daemon's holds are what it has granted to lvmlockd, and its claims what the disk says. The two differ when a host
//! cannot write its release, and when others no longer respect its claims, because it has expired or is marked dead.
//! Such claims are removed at once.
//!
//! There are no clocks, but things happen in the order that the timeouts guarantee. A host that cannot renew *fails*.
//! It *expires* only after it has left its lockspace or was reset, unless it has no watchdog.

use super::parts::{Input, Reply};
use super::state::{Hold, Membership, Node, State};
use super::{Lvm, Situation};
use crate::setup::{Host, ResourceIx};
use lease_core::Refusal;
use lease_core::api::{Answer, HostState, HostStatus, Mode, Orphan, Owner, Request, Setting, Terms};
use lease_core::format::Name;
use lease_core::numbers::{Generation, Lver, Stamp};
use lease_core::profile::SharerExpiry;

/// The error of a request whose I/O fails.
pub(super) const IO_ERROR: Refusal = Refusal::DblockWrite;
/// Any timestamp but that of a free record. lvmlockd reads none.
const STAMP: Stamp = Stamp(1);

impl Lvm {
    pub(super) fn lock_named(&self, name: Name) -> ResourceIx {
        self.setup.lvm.all_locks().find(|lock| self.setup.names(*lock).1 == name).expect("lvmlockd knows only locks")
    }
}

impl Node {
    /// The daemon forgets the lockspace and its leases.
    pub(super) fn leave(&mut self) {
        (self.membership, self.is_used_by_orphans) = (Membership::Out, false);
        self.locks.iter_mut().for_each(|lock| lock.hold = None);
    }

    /// From now on, the others see the host in this state, and ignore its claims.
    fn end_claims(&mut self, seen: HostState) {
        self.seen = seen;
        self.locks.iter_mut().for_each(|lock| lock.claim = None);
    }

    fn holds(&self) -> impl Iterator<Item = Hold> {
        self.locks.iter().filter_map(|lock| lock.hold)
    }
}

impl State {
    pub(super) fn answer(&mut self, space: &Lvm, host: Host, request: &Request) -> Reply {
        let is_joined = self.host(host).membership == Membership::Joined;
        let disk = space.lock_disk();
        let (can_read, can_write) = (self.reaches(space, host, disk), self.can_write(space, host, disk));
        match *request {
            Request::SetKillpath(_) | Request::Restrict(_) => {}
            Request::ReadLockspace { .. } | Request::ReadOwners { .. } if !can_read => return Err(IO_ERROR),
            Request::ReadLockspace { .. } => {}
            Request::ReadOwners { resource, .. } => return Ok(self.owners_of(space, space.lock_named(resource))),
            Request::AddLockspace { .. } => return self.join(space, host, can_write),
            Request::Release { resource, .. } => self.host_mut(host).lock_mut(space.lock_named(resource)).hold = None,
            Request::Acquire { .. } | Request::Convert { .. } if !is_joined => return Err(Refusal::LockspaceFailing),
            _ if !is_joined => return Err(Refusal::NotFound),
            Request::InquireLockspace { .. } => {}
            Request::GetHosts { .. } => return Ok(self.states_of_hosts(space)),
            Request::SetConfig { setting: Setting::UsedByOrphans, .. } => self.host_mut(host).is_used_by_orphans = true,
            Request::RemLockspace { .. } => self.host_mut(host).membership = Membership::Failing,
            Request::Acquire { resource, terms, .. } => self.acquire(space, host, space.lock_named(resource), terms)?,
            Request::Convert { resource, mode, .. } => {
                let lock = space.lock_named(resource);
                let hold = self.host(host).lock(lock).hold.ok_or(Refusal::NotFound)?;
                self.grant(space, host, lock, Hold { mode, ..hold })?;
            }
            Request::MarkDead { .. } if !can_write => return Err(IO_ERROR),
            Request::MarkDead { host_id, generation, .. } => {
                let is_meant = |other: &Host| {
                    (space.host_id(*other), self.host(*other).generation.into()) == (host_id, generation.0)
                };
                let other = space.hosts().find(is_meant).ok_or(Refusal::HostGeneration)?;
                self.host_mut(other).end_claims(HostState::Dead);
                space.note(Situation::MarkedDead);
            }
            _ => unreachable!("no command of these spaces sends {request:?}"),
        }
        Ok(Answer::Done)
    }

    /// Joins the lockspace under a new generation, which ends the claims of the old one.
    fn join(&mut self, space: &Lvm, host: Host, can_write: bool) -> Reply {
        let node = self.host_mut(host);
        match node.membership {
            Membership::Joined => return Err(Refusal::Exists),
            Membership::Failing => return Err(Refusal::Again),
            Membership::Out if !can_write => return Err(IO_ERROR),
            Membership::Out => {}
        }
        if node.generation > 0 {
            space.note(Situation::Rejoined);
        }
        (node.membership, node.generation) = (Membership::Joined, node.generation + 1);
        node.end_claims(HostState::Live);
        Ok(Answer::Joined { generation: Generation(node.generation.into()) })
    }

    /// Acquires a lease, or adopts its orphan.
    fn acquire(&mut self, space: &Lvm, host: Host, lock: ResourceIx, terms: Terms) -> Result<(), Refusal> {
        let (hold, adopts) = (&mut self.host_mut(host).lock_mut(lock).hold, terms.orphan == Orphan::Only);
        let wanted = Hold { mode: terms.mode, is_persistent: terms.persistent, is_orphan: false };
        match *hold {
            None if adopts => Err(Refusal::NotFound),
            None => self.grant(space, host, lock, wanted),
            Some(Hold { is_orphan: false, .. }) => Err(Refusal::Exists),
            Some(orphan) if adopts && orphan.mode == terms.mode => {
                *hold = Some(wanted);
                space.note(Situation::Adopted);
                Ok(())
            }
            Some(_) => Err(Refusal::OrphanExists),
        }
    }

    /// Gives a host a lease, or changes its mode, unless the claim of another host conflicts with that.
    fn grant(&mut self, space: &Lvm, host: Host, lock: ResourceIx, hold: Hold) -> Result<(), Refusal> {
        if !self.can_write(space, host, space.lock_disk()) {
            return Err(IO_ERROR);
        }
        let others = space.hosts().filter(|other| *other != host);
        let mut claims = others.filter_map(|other| self.host(other).lock(lock).claim);
        match (claims.next(), hold.mode) {
            (Some(Mode::Exclusive), _) => return Err(Refusal::AcquireOwnedRetry),
            (Some(Mode::Shared), Mode::Exclusive) => {
                claims.for_each(|_| space.note(Situation::RefusedBySharers));
                return Err(Refusal::Again);
            }
            _ => {}
        }
        // A host that is marked dead learns that only with its next renewal.
        let claim = (self.host(host).seen != HostState::Dead).then_some(hold.mode);
        let lock = self.host_mut(host).lock_mut(lock);
        (lock.hold, lock.claim) = (Some(hold), claim);
        Ok(())
    }

    /// Returns the owner or the sharers of a lock, by host id.
    fn owners_of(&self, space: &Lvm, lock: ResourceIx) -> Answer {
        let owner = |host| {
            let generation = Generation(self.host(host).generation.into());
            Owner { host_id: space.host_id(host), generation, timestamp: STAMP }
        };
        let claimants = space.hosts().filter(|host| self.host(*host).lock(lock).claim.is_some());
        let mut owners = claimants.map(owner).collect::<Vec<_>>();
        owners.sort_by_key(|owner| owner.host_id);
        Answer::Owners { lver: Lver(1), owners }
    }

    fn states_of_hosts(&self, space: &Lvm) -> Answer {
        let status = |host| {
            let Node { generation, seen: state, .. } = *self.host(host);
            let generation = Generation(generation.into());
            HostStatus { host_id: space.host_id(host), generation, timestamp: STAMP, state }
        };
        Answer::Hosts(space.hosts().map(status).collect())
    }

    /// The connection of a host's lvmlockd ends. Its persistent leases become orphans, and the others are released.
    pub(super) fn disconnect(&mut self, host: Host) {
        for lock in &mut self.host_mut(host).locks {
            lock.hold = lock.hold.filter(|hold| hold.is_persistent).map(|hold| Hold { is_orphan: true, ..hold });
        }
    }

    /// Whether a host can renew its host id.
    pub(super) fn renews(&self, space: &Lvm, host: Host) -> bool {
        let node = self.host(host);
        node.membership == Membership::Joined
            && node.seen != HostState::Dead
            && self.can_write(space, host, space.lock_disk())
    }

    /// Lets a host fail. Its daemon runs the kill path if lvmlockd holds a lease. `None`: the host renews.
    pub(super) fn fail(&mut self, space: &Lvm, host: Host) -> Option<()> {
        if self.renews(space, host) {
            return None;
        }
        let node = self.host_mut(host);
        if node.seen == HostState::Live {
            node.seen = HostState::Fail;
        }
        if node.membership == Membership::Joined {
            node.membership = Membership::Failing;
            if node.holds().any(|hold| !hold.is_orphan) {
                node.must_kill = space.plan.kill_command;
                self.input(space, host, Input::Killpath);
            }
        }
        Some(())
    }

    /// Lets the claims of a failed host expire. Without a timeout, only shared ones do, and only under the behaviour
    /// `sharer_expiry` of 5.1.1. `None`: the host has not failed, or its watchdog has to fire first.
    pub(super) fn expire(&mut self, space: &Lvm, host: Host) -> Option<()> {
        let node = self.host_mut(host);
        let is_over = match node.membership {
            Membership::Out => true,
            Membership::Joined => false,
            Membership::Failing => !space.has_watchdog(host),
        };
        if node.seen != HostState::Fail || !is_over {
            return None;
        }
        if space.has_timeout() {
            node.end_claims(HostState::Dead);
            space.note(Situation::Expired);
        } else if space.setup.hosts.iter().any(|it| it.config.profile.sharer_expiry == SharerExpiry::ByTime) {
            node.locks.iter_mut().for_each(|lock| lock.claim = lock.claim.filter(|mode| *mode != Mode::Shared));
        }
        Some(())
    }

    /// Does what a host's daemon does by itself: it writes its releases as soon as it can, and leaves a failing
    /// lockspace that nothing uses. Forgets how others see a host that has neither the lockspace nor a claim.
    pub(super) fn settle(&mut self, space: &Lvm, host: Host) {
        let can_write = self.can_write(space, host, space.lock_disk());
        let node = self.host_mut(host);
        if can_write && node.membership != Membership::Out {
            node.locks.iter_mut().filter(|lock| lock.hold.is_none()).for_each(|lock| lock.claim = None);
        }
        let is_used = node.holds().any(|hold| !hold.is_orphan || node.is_used_by_orphans);
        if node.membership == Membership::Failing && !is_used {
            node.leave();
        }
        if node.membership == Membership::Out && node.locks.iter().all(|lock| lock.claim.is_none()) {
            node.seen = HostState::Free;
        }
    }
}
