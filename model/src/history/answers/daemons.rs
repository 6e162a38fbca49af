//! What a daemon must have in memory, as far as it follows from its answers and from the ends of its clients
//! (daemon §2, §5; paxos-lease §7).
//!
//! A client's [`Share`] in a lease lasts from the grant until the answer to its release. If the sender of a request has
//! ended or hung up, the daemon may still carry out the abandoned request, but no answer shows that. The shares of the
//! clients that get answers are always known. All else about a lease may be in doubt, and then justifies any answer.

use crate::history::facts::Facts;
use crate::history::ledger::{HostLedger, Phase};
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process, ResourceIx, Setup};
use lease_core::api::{EngineEvent, EventChange, EventTerms, Mode, Orphan, Request, TakeoverReason, Terms};
use lease_core::format::{HostEvent, Name};
use lease_core::numbers::{Lver, Second};
use lease_core::profile::{BusyOrphan, LateOrphan, LocalHolders, Original};
use sim_disk::Completion;
use std::collections::BTreeMap;

/// One grant to a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Share {
    /// `None`: the administrator's agent.
    pub(super) process: Option<Process>,
    pub(super) mode: Mode,
    persistent: bool,
}

/// A resource on one host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Lease {
    /// Oldest first.
    pub(super) shares: Vec<Share>,
    pub(super) is_orphan: bool,
    /// Whether a persistent share has ended beside the others, and the daemon still counts it.
    pub(super) has_orphaned_share: bool,
    /// The name under which the shares or the orphan were granted.
    name: Name,
    /// The mode of the shares or of the orphan. The next two fields belong to them, too.
    pub(super) mode: Mode,
    pub(super) lver: Lver,
    /// Whether the acquire has asked for the lock value block.
    pub(super) has_value: bool,
    /// Whether the daemon may still acquire or release the resource for no client.
    pub(super) is_unsettled: bool,
    /// When the lease last came into doubt. `None`: it is not in doubt.
    pub(super) doubted: Option<Instant>,
}

/// A resource that the daemon has never held.
static FREE: Lease = Lease::new(None);
/// A resource that the model does not follow: the setup lacks its name.
static STRANGER: Lease = Lease::new(Some(Instant::NEVER));

impl Lease {
    const fn new(doubted: Option<Instant>) -> Lease {
        let (mode, lver) = (Mode::Exclusive, Lver(0));
        Lease {
            shares: Vec::new(),
            is_orphan: false,
            has_orphaned_share: false,
            name: Name::EMPTY,
            mode,
            lver,
            has_value: false,
            is_unsettled: false,
            doubted,
        }
    }

    fn doubt(&mut self, at: Instant) {
        self.doubted = self.doubted.max(Some(at));
    }

    pub(super) fn is_in_doubt(&self) -> bool {
        self.doubted.is_some()
    }

    pub(super) fn is_held(&self) -> bool {
        !self.shares.is_empty() || self.is_orphan
    }

    /// Whether the daemon holds the resource under another name than this one.
    pub(super) fn has_another_name(&self, name: &Name) -> bool {
        self.is_held() && !self.name.same(name)
    }

    /// Returns the oldest share of a client.
    pub(super) fn share_of(&self, process: Option<Process>) -> Option<&Share> {
        self.shares.iter().find(|share| share.process == process)
    }
}

/// The host event that was set last in a lockspace.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct LastEvent {
    pub(super) event: HostEvent,
    pub(super) terms: EventTerms,
    /// When it was set, on the host's clock.
    pub(super) second: Second,
    /// Whether a recipient was withdrawn since, which may have ended the event.
    pub(super) may_be_over: bool,
}

/// A lockspace on one host. The ledger has its phase.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Space {
    /// Whether the present join was answered.
    pub(super) is_announced: bool,
    /// When the daemon last forgot the lockspace.
    pub(super) forgotten: Instant,
    pub(super) used_by_orphans: bool,
    pub(super) event: Option<LastEvent>,
}

/// What is known about the daemon of one host. The start of the run stands for "never".
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::history) struct Daemon {
    leases: BTreeMap<ResourceIx, Lease>,
    /// Indexed by lockspace.
    pub(super) spaces: Vec<Space>,
    /// The requests that wait for a stalled main loop.
    pub(super) unread: Vec<(Process, Request)>,
    /// The abandoned requests that concern a lockspace or the whole daemon.
    pub(super) abandoned: Vec<Request>,
    /// Whether a client may have acquired a resource that the model does not follow.
    pub(super) has_strangers: bool,
    /// The clients that the daemon may have begun to kill, each with the time since which that is certain, if it is.
    pub(super) killed: Vec<(Option<Process>, Option<Instant>)>,
    /// Whether the daemon may have accepted an order to shut down.
    pub(super) may_end: bool,
    pub(super) has_wdmd: bool,
    /// The last order to leave an unused lockspace that the daemon had to refuse, and when it arrived.
    pub(super) found_in_use: Option<(LockspaceIx, Instant)>,
    /// When an I/O last failed.
    pub(super) failed: Instant,
    /// When an I/O last failed with each errno.
    pub(super) errnos: BTreeMap<u16, Instant>,
    /// When a stall last ended, or the clock or a path last changed.
    pub(super) disturbed: Instant,
    /// When a block last overruled a leader, so that a ballot was not for the version after the leader's.
    pub(super) overruled: Instant,
}

/// What an answer changes in the daemon's memory.
pub(super) enum Effect {
    None,
    /// `is_fresh`: the daemon can have held nothing of the resource before, whatever was in doubt.
    Granted {
        resource: ResourceIx,
        name: Name,
        terms: Terms,
        lver: Lver,
        is_fresh: bool,
    },
    StrangerGranted,
    Converted {
        resource: ResourceIx,
        mode: Mode,
        lver: Lver,
    },
    /// The oldest share of the client has ended.
    Released {
        resource: ResourceIx,
        is_unsettled: bool,
    },
    Unsettled(ResourceIx),
    Doubted(ResourceIx),
    Joined(LockspaceIx),
    JoinFailed(LockspaceIx),
    UsedByOrphans(LockspaceIx, bool),
    Event(LockspaceIx, HostEvent, EventTerms),
}

/// Whether a client may have only one such request at a time (daemon §6).
pub(super) fn is_command(request: &Request) -> bool {
    matches!(
        request,
        Request::Acquire { .. } | Request::Convert { .. } | Request::Release { .. } | Request::Rename { .. }
    )
}

impl Daemon {
    pub(super) fn new(setup: &Setup) -> Daemon {
        // Operations on an index take its private lease without a grant, so that lease is always in doubt.
        let private = (setup.leases()..setup.resources.len()).map(|index| (ResourceIx(index as _), STRANGER.clone()));
        let spaces = vec![Space::default(); setup.lockspaces.len()];
        Daemon { leases: private.collect(), spaces, ..Daemon::default() }
    }

    /// Forgets all that the previous daemon of the host had in memory.
    pub(super) fn restart(&mut self, setup: &Setup) {
        let Daemon { has_wdmd, failed, disturbed, .. } = *self;
        *self = Daemon { has_wdmd, failed, disturbed, ..Daemon::new(setup) };
    }

    /// Returns what is known about a resource. `None` stands for a name that the setup lacks.
    pub(super) fn lease(&self, resource: Option<ResourceIx>) -> &Lease {
        resource.map_or(&STRANGER, |resource| self.leases.get(&resource).unwrap_or(&FREE))
    }

    fn lease_mut(&mut self, resource: ResourceIx) -> &mut Lease {
        self.leases.entry(resource).or_insert_with(|| FREE.clone())
    }

    fn space_mut(&mut self, lockspace: LockspaceIx) -> &mut Space {
        &mut self.spaces[usize::from(lockspace.0)]
    }

    /// Returns all resources that the daemon has ever held or worked on.
    pub(super) fn leases(&self) -> impl Iterator<Item = (ResourceIx, &Lease)> {
        self.leases.iter().map(|(resource, lease)| (*resource, lease))
    }

    pub(super) fn leases_in(&self, lockspace: LockspaceIx, setup: &Setup) -> impl Iterator<Item = &Lease> {
        let is_inside = move |(resource, _): &(ResourceIx, &Lease)| setup.resource(*resource).lockspace == lockspace;
        self.leases().filter(is_inside).map(|(_, lease)| lease)
    }

    /// Whether the daemon may take a process for a holder of a resource for which `counts` returns true.
    pub(in crate::history) fn may_hold(&self, process: Process, counts: impl Fn(ResourceIx) -> bool) -> bool {
        let has_share = |lease: &Lease| lease.is_in_doubt() || lease.share_of(Some(process)).is_some();
        self.has_strangers || self.leases().any(|(resource, lease)| has_share(lease) && counts(resource))
    }

    /// Whether a client, an orphan or an abandoned declaration may keep the daemon from giving a lockspace up
    /// (daemon §5).
    pub(in crate::history) fn may_have_users(&self, lockspace: LockspaceIx, setup: &Setup) -> bool {
        self.has_strangers
            || self.has_abandoned_setting()
            || self.is_kept_by_orphan(lockspace, setup)
            || self.leases_in(lockspace, setup).any(|lease| lease.is_in_doubt() || !lease.shares.is_empty())
    }

    /// Whether a lockspace certainly has an orphan, and its orphans were declared as used (daemon §2).
    pub(in crate::history) fn is_kept_by_orphan(&self, lockspace: LockspaceIx, setup: &Setup) -> bool {
        self.spaces[usize::from(lockspace.0)].used_by_orphans
            && !self.has_abandoned_setting()
            && self.leases_in(lockspace, setup).any(|lease| lease.is_orphan && !lease.is_in_doubt())
    }

    pub(super) fn has_abandoned_setting(&self) -> bool {
        self.abandoned.iter().any(|request| matches!(request, Request::SetConfig { .. }))
    }

    /// Whether the daemon may be carrying out an order to leave the lockspace with this name, or to shut down.
    pub(in crate::history) fn may_be_ordered_out(&self, name: &Name, state: &HostLedger) -> bool {
        let is_order = |request: &Request| matches!(request, Request::RemLockspace { name: of, .. } if of.same(name));
        self.may_end || self.open_requests(state).any(is_order)
    }

    /// Returns the requests that the daemon may be working on, apart from abandoned ones about single resources.
    pub(super) fn open_requests<'a>(&'a self, state: &'a HostLedger) -> impl Iterator<Item = &'a Request> {
        state.requests.iter().map(|asked| &asked.request).chain(&self.abandoned)
    }

    pub(super) fn on_io_failed(&mut self, at: Instant, completion: &Completion) {
        self.failed = at;
        if let Completion::Failed(errno) = completion {
            self.errnos.insert(*errno, at);
        }
    }

    /// Follows a request that has reached the main loop.
    #[inline(always)]
    pub(super) fn on_asked(
        &mut self,
        at: Instant,
        process: Option<Process>,
        request: &Request,
        state: &HostLedger,
        facts: &Facts<'_>,
    ) {
        if let Some(index) = self.unread.iter().position(|(sender, _)| Some(*sender) == process) {
            self.unread.remove(index);
        }
        match request {
            Request::Shutdown { force, .. } => {
                self.may_end |= *force || state.instances.iter().all(|instance| instance.is_over());
            }
            Request::RemLockspace { name, unused: true } if state.begins_last_request_at_once() => {
                let Some(lockspace) = facts.lockspace_named(name) else { return };
                if self.leases_in(lockspace, facts.setup).any(|lease| lease.is_held() && !lease.is_in_doubt()) {
                    self.found_in_use = Some((lockspace, at));
                }
            }
            _ => {}
        }
    }

    /// Follows the start of the killing in a lockspace, the end of a lockspace, and a leader that is overruled.
    #[inline(always)]
    pub(super) fn on_engine_event(&mut self, at: Instant, event: EngineEvent, state: &HostLedger, facts: &Facts<'_>) {
        match event {
            EngineEvent::Killing { lockspace: id, .. } => {
                if let Some(instance) = state.instances.iter().find(|instance| instance.id == Some(id)) {
                    self.begin_killing(at, instance.lockspace, state, facts.setup);
                }
            }
            // The ledger has moved the instance to the end of its list.
            EngineEvent::Left { .. } => {
                if let Some(instance) = state.instances.last() {
                    self.forget_lockspace(at, instance.lockspace, facts.setup);
                }
            }
            EngineEvent::Run { because: TakeoverReason::LeaderRegressed, .. } => self.overruled = at,
            _ => {}
        }
    }

    /// Notes that the daemon kills the holders in a lockspace. A holder with a command may have released its share.
    fn begin_killing(&mut self, at: Instant, lockspace: LockspaceIx, state: &HostLedger, setup: &Setup) {
        let shares = self.leases_in(lockspace, setup).flat_map(|lease| &lease.shares);
        let is_idle = |process| !state.requests.iter().any(|asked| asked.process == process);
        let holders: Vec<_> = shares.map(|share| (share.process, is_idle(share.process).then_some(at))).collect();
        self.killed.extend(holders);
    }

    /// Forgets a lockspace that was left, with its orphans (paxos-lease §11).
    fn forget_lockspace(&mut self, at: Instant, lockspace: LockspaceIx, setup: &Setup) {
        *self.space_mut(lockspace) = Space { forgotten: at, ..Space::default() };
        for (resource, lease) in &mut self.leases {
            lease.is_orphan &= setup.resource(*resource).lockspace != lockspace;
        }
    }

    /// Follows a process that has ended or only hung up: abandons its requests, and ends its shares if it has ended
    /// (daemon §5, client death).
    pub(super) fn on_client_gone(
        &mut self,
        at: Instant,
        (host, process): (Host, Process),
        has_ended: bool,
        state: &HostLedger,
        facts: &Facts<'_>,
    ) {
        // A stalled daemon learns of the end later, and what a hang-up means depends on the daemon.
        let is_clear = has_ended && state.main_runs();
        let unread: Vec<_> = self.unread.extract_if(.., |(sender, _)| *sender == process).collect();
        let pending = state.requests.iter().filter(|asked| asked.process == Some(process)).map(|asked| &asked.request);
        let profile = facts.setup.hosts[usize::from(host.0)].config.profile;
        let mut may_lose_orphans = false;
        for request in pending.chain(unread.iter().map(|(_, request)| request)) {
            self.abandon(at, request, is_clear, facts);
            may_lose_orphans = profile.busy_orphan == BusyOrphan::Released && profile.original != Original::Hardened;
        }
        self.killed.retain(|(killed, _)| *killed != Some(process));
        let keeps_late_orphans = profile.late_orphan == LateOrphan::Kept;
        for (resource, lease) in &mut self.leases {
            let Some(&Share { persistent, .. }) = lease.share_of(Some(process)) else { continue };
            if !is_clear || persistent && may_lose_orphans {
                lease.doubt(at);
            }
            lease.shares.retain(|share| share.process != Some(process));
            let instance = state.current(facts.resource(*resource).lockspace);
            let is_usable = instance.is_some_and(|instance| instance.phase == Phase::Joined);
            let stays = persistent && (is_usable || keeps_late_orphans);
            if lease.shares.is_empty() {
                lease.is_orphan = std::mem::take(&mut lease.has_orphaned_share) || stays;
                lease.is_unsettled |= !lease.is_orphan;
            } else {
                lease.has_orphaned_share |= stays && profile.local_holders == LocalHolders::Counted;
            }
        }
    }

    /// Follows a request whose answer no client will get. `is_clear`: the daemon knows that the sender has ended.
    fn abandon(&mut self, at: Instant, request: &Request, is_clear: bool, facts: &Facts<'_>) {
        match (request, facts.resource_of(request)) {
            (Request::Shutdown { .. }, _) => self.may_end = true,
            (Request::Acquire { .. }, None) => self.has_strangers = true,
            (_, Some(resource)) if is_command(request) => {
                let lease = self.lease_mut(resource);
                lease.is_unsettled = true;
                let may_stay = match request {
                    Request::Acquire { terms, .. } => terms.persistent,
                    Request::Convert { .. } => true,
                    _ => lease.shares.iter().any(|share| share.persistent),
                };
                if may_stay || !is_clear {
                    lease.doubt(at);
                }
            }
            (_, None) if !self.abandoned.contains(request) => self.abandoned.push(request.clone()),
            _ => {}
        }
    }

    pub(super) fn follow(
        &mut self,
        effect: Effect,
        at: Instant,
        (host, process): (Host, Option<Process>),
        facts: &Facts<'_>,
    ) {
        match effect {
            Effect::None => {}
            Effect::Granted { resource, name, terms: Terms { mode, persistent, lvb, orphan, .. }, lver, is_fresh } => {
                let lease = self.lease_mut(resource);
                // The model follows one hold of each area.
                if lease.has_another_name(&name) {
                    lease.doubt(at);
                }
                lease.name = name;
                lease.has_orphaned_share &= orphan == Orphan::Refused && !is_fresh;
                if is_fresh {
                    lease.shares.clear();
                    (lease.is_orphan, lease.doubted) = (false, None);
                }
                if !lease.is_held() {
                    lease.has_value = lvb;
                }
                // The specification does not say which of a client's shares ends first.
                if lease.share_of(process).is_some_and(|share| share.persistent != persistent) {
                    lease.doubt(at);
                }
                lease.shares.push(Share { process, mode, persistent });
                (lease.mode, lease.lver, lease.is_orphan) = (mode, lver, false);
                lease.is_unsettled = false;
            }
            Effect::StrangerGranted => self.has_strangers = true,
            Effect::Converted { resource, mode, lver } => {
                let lease = self.lease_mut(resource);
                (lease.mode, lease.lver) = (mode, lver);
                if let Some(share) = lease.shares.iter_mut().find(|share| share.process == process) {
                    share.mode = mode;
                }
            }
            Effect::Released { resource, is_unsettled } => {
                let lease = self.lease_mut(resource);
                let Some(index) = lease.shares.iter().position(|share| share.process == process) else { return };
                lease.shares.remove(index);
                if lease.shares.is_empty() {
                    lease.is_orphan |= std::mem::take(&mut lease.has_orphaned_share);
                }
                lease.is_unsettled |= is_unsettled;
                self.spare_if_free(process);
            }
            Effect::Unsettled(resource) => self.lease_mut(resource).is_unsettled = true,
            Effect::Doubted(resource) => self.lease_mut(resource).doubt(at),
            Effect::Joined(lockspace) => self.space_mut(lockspace).is_announced = true,
            Effect::JoinFailed(lockspace) => self.space_mut(lockspace).forgotten = at,
            Effect::UsedByOrphans(lockspace, is_used) => self.space_mut(lockspace).used_by_orphans = is_used,
            Effect::Event(lockspace, event, terms) => {
                let (last, second) = (&mut self.space_mut(lockspace).event, facts.now(host, at).second());
                *last = match terms.change {
                    EventChange::Set => Some(LastEvent { event, terms, second, may_be_over: false }),
                    EventChange::ClearHost => last.map(|last| LastEvent { may_be_over: true, ..last }),
                    EventChange::ClearEvent => None,
                };
            }
        }
    }

    /// Ends the killing of a client that has released everything (daemon §5).
    fn spare_if_free(&mut self, process: Option<Process>) {
        if !self.killed.is_empty() && self.leases.values().all(|lease| lease.share_of(process).is_none()) {
            self.killed.retain(|(killed, _)| *killed != process);
        }
    }
}
