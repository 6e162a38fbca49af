//! The state space of a *contender*: a host that wants a lease, or a host id, which another host may own. It searches
//! the second half of a takeover, that the contender waits long enough. The role spaces search the first half.
//!
//! * **The contender is the real engine**, from before its boot. Each read that covers the owner's record takes any
//!   time, is served at any moment of it, and may be seen after its time-out. That is decided by the sectors, so it holds
//!   for a read that someone adds, too. The client asks at any tick, again and again.
//! * **The owner is only its promise** (`promise`). It has its own io_timeout.
//! * **A tick lasts many seconds**, so that the hosts can have the timeouts of a real cluster. The engine still counts
//!   seconds. A wait that is too short by less than a tick ends one tick early, and is found.
//!
//! `Engine::forget` keeps this space small. `forgetting` tests that the engine uses nothing that it erases.

mod daemon;
mod describe;
mod excess;
mod follow;
mod forgetting;
mod numbers;
mod promise;

use self::daemon::{Client, Daemon, Executor};
use self::numbers::{NOW, Oldest};
use self::promise::{Owner, OwnerStep, Promise};
use super::allowance::{Allowance, Need};
use super::faults::PlannedFault;
use super::intern::{Interner, Memo, content_hash};
use super::search::panic_message;
use super::small::Reached;
use super::{Finding, FollowError, Space, counts, one_by_one};
use crate::checker::panics::catch_quietly;
use crate::event::Sink;
use crate::history::Property;
use crate::limits::Limits;
use crate::setup::Setup;
use crate::world::World;
use lease_core::api::{DiskId, Mode, Task};
use std::sync::Arc;

/// The approximate memory of one state of the contender, in bytes.
const DAEMON_BYTES: u64 = 2_500;

/// What may happen in the space of a contender, beside slow reads.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct ContenderPlan {
    /// The seconds from one choice to the next.
    pub tick: u64,
    /// Whether both hosts may also share the lease.
    pub shared: bool,
    /// Whether the contender may try once to convert its shared hold.
    pub conversions: bool,
    /// Whether the owner may once leave or reboot, and join again.
    pub rejoins: bool,
    pub slow_reads: SlowReads,
}

/// Whose reads of the owner's record take time. With one kind alone, a space is some ten times smaller.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum SlowReads {
    #[default]
    All,
    /// Those of the lockspace thread: of the join and of renewals.
    Scans,
    /// Those of all other tasks.
    Looks,
}

impl SlowReads {
    const fn has_scans(self) -> bool {
        !matches!(self, SlowReads::Looks)
    }

    const fn has_looks(self) -> bool {
        !matches!(self, SlowReads::Scans)
    }
}

impl ContenderPlan {
    const fn modes(self) -> &'static [Mode] {
        if self.shared { &[Mode::Exclusive, Mode::Shared] } else { &[Mode::Exclusive] }
    }
}

/// The bits of the situations.
mod situations {
    pub(super) const SLOW_READ: u32 = 1;
    pub(super) const OUTDATED_ANSWER: u32 = 1 << 1;
    pub(super) const TIMED_OUT: u32 = 1 << 2;
    pub(super) const LATE_ANSWER: u32 = 1 << 3;
    pub(super) const ADOPTED: u32 = 1 << 4;
    pub(super) const REFUSED: u32 = 1 << 5;
    pub(super) const DEAD_OWNER: u32 = 1 << 6;
    pub(super) const DEAD_SHARER: u32 = 1 << 7;
    pub(super) const SILENT_OWNER: u32 = 1 << 8;
}

/// A state: the id of the contender's part, and the owner's part.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct State {
    contender: u32,
    owner: Owner,
    /// The seconds for which reads have hung since the last answer. Counted only if an allowance limits that.
    hung: u16,
    /// The id of the message, if the engine has panicked.
    panicked: Option<u32>,
}

/// A step of one of the two hosts, or a tick of both.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Action {
    /// The tasks that are due run in their order: main loop, lockspace thread, workers.
    Tick,
    /// They run in the opposite order.
    TickWorkersFirst,
    /// The contender boots, and begins to join.
    Boot,
    Ask(Mode),
    Convert,
    /// The contender's read with this index is answered.
    Answer(u8),
    /// The task that waits for the read with this index stands still until the answer.
    Stall(u8),
    /// A step of the owner. Just before it, the disk serves the reads whose bits are in `served`.
    Owner {
        step: OwnerStep,
        served: u8,
    },
}

/// The contender after a step.
#[derive(Clone, Copy, Default)]
struct Effect {
    contender: u32,
    panicked: Option<u32>,
}

/// The space. The first host of the setup is the owner, and the second one the contender.
#[doc(hidden)]
#[non_exhaustive]
pub struct Contender {
    setup: Arc<Setup>,
    plan: ContenderPlan,
    only: Option<Property>,
    allowance: Option<Allowance>,
    promise: Promise,
    /// Whether canonical states are without what `Engine::forget` erases.
    forgets: bool,
    daemons: Interner<Daemon>,
    messages: Interner<String>,
    /// By the contender's part, the owner's stage and the action. The age of the owner's stamp has no influence.
    effects: Memo<(u32, u8, Action), Effect>,
    reached: Reached,
    start: State,
}

fn shares_host_id(setup: &Setup) -> bool {
    setup.hosts[0].memberships[0].host_id == setup.hosts[1].memberships[0].host_id
}

impl Contender {
    /// Creates the space of a setup with two hosts and one lease, which must have passed [`Setup::check`].
    pub fn new(setup: &Arc<Setup>, plan: ContenderPlan) -> Contender {
        let space = Contender::build(setup, plan, true);
        let whole = Contender::forgetting_nothing(setup, plan);
        if space.test_by_walks(&whole).is_ok() { space } else { whole }
    }

    /// Creates the space whose states keep what `Engine::forget` would erase. It is many times larger.
    pub fn forgetting_nothing(setup: &Arc<Setup>, plan: ContenderPlan) -> Contender {
        Contender::build(setup, plan, false)
    }

    /// Lets the search go on past the violations of other properties. `None`: all count.
    #[must_use]
    pub fn watching(self, only: Option<Property>) -> Contender {
        Contender { only, ..self }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn within(self, allowance: Option<Allowance>) -> Contender {
        Contender { allowance, ..self }
    }

    fn build(setup: &Arc<Setup>, plan: ContenderPlan, forgets: bool) -> Contender {
        let (daemons, messages) = (Interner::new(), Interner::new());
        let mut start =
            State { contender: daemons.id(Daemon::default()), owner: Owner::default(), hung: 0, panicked: None };
        let formatted = World::new(Arc::clone(setup), Limits::BEYOND).disk(DiskId(0)).platter().clone();
        let recorded = catch_quietly(|| Promise::record(setup, plan, &formatted));
        let promise = recorded.unwrap_or_else(|panic| {
            start.panicked = Some(messages.id(panic_message(&*panic)));
            Promise::default()
        });
        let (setup, effects, reached) = (Arc::clone(setup), Memo::new(), Reached::default());
        Contender {
            setup,
            plan,
            only: None,
            allowance: None,
            promise,
            forgets,
            daemons,
            messages,
            effects,
            reached,
            start,
        }
    }

    fn daemon(&self, state: &State) -> &Daemon {
        self.daemons.get(state.contender)
    }

    /// Whether the contender has written over the owner's record, in order to take its host id.
    fn is_overwritten(&self, state: &State) -> bool {
        self.daemon(state).written.contains_key(&self.promise.record_offset)
    }

    /// Appends the steps of the owner, each with every choice of the reads that are served before it.
    fn owner_actions(&self, state: &State, actions: &mut Vec<Action>) {
        let (owner, daemon) = (state.owner, self.daemon(state));
        let (is_active, has_record) = (self.promise.is_active(owner), !self.is_overwritten(state));
        // The owner's stages know nothing of the contender's ballot, during which the owner would be refused.
        let lease = self.setup.resources[0].place.offset;
        let is_lease_untouched =
            daemon.written.range(lease..lease + self.setup.resources[0].geometry.align()).count() == 0;
        let unserved = daemon.reads.iter().enumerate().map(|(index, read)| u8::from(read.served.is_none()) << index);
        let unserved: u8 = unserved.sum();
        let further = self.promise.stage(owner).next.iter().map(|(step, _)| *step);
        for step in further.chain([OwnerStep::Renews]) {
            let (is_possible, may_be_served) = match step {
                OwnerStep::Takes(_) => (is_active && is_lease_untouched, 0),
                OwnerStep::Renews => (is_active && has_record && owner.age >= self.promise.renewal_interval, unserved),
                OwnerStep::Leaves => (is_active && has_record && is_lease_untouched, unserved),
                OwnerStep::Joins | OwnerStep::Reboots => (has_record, unserved),
            };
            if is_possible {
                let choices = (0..=may_be_served).filter(|served| served & !may_be_served == 0);
                actions.extend(choices.map(|served| Action::Owner { step, served }));
            }
        }
    }

    /// Returns the owner after an action. `None`: nothing can go wrong from there on.
    fn owner_after(&self, state: &State, action: Action) -> Option<Owner> {
        let (owner, stage) = (state.owner, self.promise.stage(state.owner));
        match action {
            Action::Tick | Action::TickWorkersFirst if stage.record.timestamp.is_free() => Some(owner),
            Action::Tick | Action::TickWorkersFirst => {
                // The owner's join reads its record back.
                if !owner.has_joined && self.is_overwritten(state) {
                    return None;
                }
                // Two more ticks let the contender take the lease of a dead owner.
                let oldest = match self.promise.limits {
                    Some(limits) => limits.death + 2 * self.plan.tick,
                    None => self.promise.renewal_interval.max(stage.joining),
                };
                let may_return = stage.next.iter().any(|(step, _)| *step == OwnerStep::Reboots);
                if owner.age == oldest && self.promise.limits.is_some() && !may_return {
                    return None;
                }
                if owner.age >= self.promise.renewal_interval {
                    self.reached.note(situations::SILENT_OWNER);
                }
                let age = oldest.min(owner.age + self.plan.tick);
                Some(Owner { age, has_joined: owner.has_joined || age >= stage.joining, ..owner })
            }
            Action::Owner { step: OwnerStep::Renews, .. } => Some(Owner { age: 0, ..owner }),
            Action::Owner { step, .. } => {
                let (_, index) = *stage.next.iter().find(|(known, _)| *known == step)?;
                Some(match step {
                    OwnerStep::Takes(_) => Owner { stage: index, ..owner },
                    OwnerStep::Leaves => Owner { stage: index, age: 0, has_joined: false },
                    _ => {
                        Owner { stage: index, age: 0, has_joined: self.promise.stages[usize::from(index)].joining == 0 }
                    }
                })
            }
            _ => Some(owner),
        }
    }

    /// Returns the contender after an action, before anything is forgotten. `owner` is the owner before the action.
    fn contender_after(&self, daemon: &Daemon, owner: Owner, action: Action) -> Daemon {
        let stage = self.promise.stage(owner);
        let mut executor = Executor {
            daemon: daemon.clone(),
            setup: &self.setup,
            host: &self.setup.hosts[1],
            platter: &stage.platter,
            slow_record: Some((self.promise.record_offset, self.plan.slow_reads)),
            are_workers_first: false,
            situations: 0,
        };
        match action {
            Action::Tick => executor.pass(self.plan.tick),
            Action::TickWorkersFirst => {
                executor.are_workers_first = true;
                executor.pass(self.plan.tick);
            }
            Action::Boot => {
                executor.boot();
                executor.join();
            }
            Action::Ask(mode) => executor.acquire(mode),
            Action::Convert => executor.convert(),
            Action::Answer(index) => executor.answer(index.into()),
            Action::Stall(index) => executor.daemon.reads[usize::from(index)].is_stalled = true,
            Action::Owner { step: OwnerStep::Takes(_), .. } => {}
            Action::Owner { served, .. } => {
                for (index, read) in executor.daemon.reads.iter_mut().enumerate() {
                    if served >> index & 1 == 1 {
                        read.served = Some(Box::new(stage.record.clone()));
                    }
                }
                numbers::outdate(&mut executor.daemon);
            }
        }
        self.reached.note(executor.situations);
        executor.daemon
    }

    fn canonical(&self, mut daemon: Daemon, forgets: bool) -> Daemon {
        let contender = &self.setup.hosts[1];
        let own_timeout = u64::from(contender.memberships[0].io_timeout);
        let second = contender.config.dead_age(self.setup.longest_io_timeout()) + own_timeout + self.plan.tick;
        if forgets && let Some(engine) = &mut daemon.engine {
            engine.forget(NOW);
        }
        // A deadline that has passed is only compared with the present.
        numbers::make_canonical(&mut daemon, Oldest { second, time: if forgets { 0 } else { own_timeout } });
        daemon
    }

    fn violated(&self, state: &State) -> Option<Property> {
        let client = self.daemon(state).client;
        if let (Client::Uses(mine), Some(theirs)) = (client, self.promise.uses(state.owner))
            && (mine == Mode::Exclusive || theirs == Mode::Exclusive)
            && counts(self.only, Property::Exclusion)
        {
            return Some(Property::Exclusion);
        }
        let is_owned_twice =
            shares_host_id(&self.setup) && client == Client::Idle && self.promise.claims_host_id(state.owner);
        (is_owned_twice && counts(self.only, Property::HostId)).then_some(Property::HostId)
    }
}

impl Space for Contender {
    type State = State;
    type Action = Action;
    type Room = Vec<Action>;

    fn initial(&self) -> Vec<State> {
        vec![self.start]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let (daemon, first) = (self.daemon(state), actions.len());
        if self.finding(state).is_some() {
            return;
        }
        match daemon.client {
            Client::Off => actions.push(Action::Boot),
            Client::Idle => actions.extend(self.plan.modes().iter().map(|mode| Action::Ask(*mode))),
            Client::Uses(Mode::Shared) if self.plan.conversions => actions.push(Action::Convert),
            Client::Uses(_) | Client::GaveUp => return,
            Client::Waits | Client::Asks(_) | Client::Converts => {}
        }
        for (index, read) in daemon.reads.iter().enumerate() {
            actions.push(Action::Answer(index as u8));
            // A stall makes a difference only if it passes the read's deadline.
            if daemon.is_due(read.task, self.plan.tick) && !daemon.gave_up(read) {
                actions.push(Action::Stall(index as u8));
            }
        }
        self.owner_actions(state, actions);
        actions.push(Action::Tick);
        // Only a worker whose read times out decides anything in a tick. Another one just issues its next read.
        let is_due = |task: Task| daemon.is_due(task, self.plan.tick);
        let times_out = daemon.reads.iter().any(|read| matches!(read.task, Task::Worker(_)) && is_due(read.task));
        if times_out && daemon.wakes.keys().any(|task| !matches!(task, Task::Worker(_)) && is_due(*task)) {
            actions.push(Action::TickWorkersFirst);
        }
        super::keep_allowed(self, state, (actions, first), self.allowance.as_ref());
    }

    fn next(&self, state: &State, action: Action) -> Option<State> {
        let owner = self.owner_after(state, action)?;
        let Effect { contender, panicked } = self.effects.get_or((state.contender, state.owner.stage, action), |_| {
            let step = || self.canonical(self.contender_after(self.daemon(state), state.owner, action), self.forgets);
            match catch_quietly(step) {
                Ok(daemon) => Effect { contender: self.daemons.id(daemon), panicked: None },
                Err(panic) => {
                    Effect { contender: state.contender, panicked: Some(self.messages.id(panic_message(&*panic))) }
                }
            }
        });
        (self.daemons.get(contender).client != Client::GaveUp).then_some(State {
            contender,
            owner,
            hung: self.hung_after(state, action),
            panicked,
        })
    }

    fn room(&self) -> Vec<Action> {
        Vec::new()
    }

    fn each_next(&self, state: &State, room: &mut Vec<Action>, each: &mut impl FnMut(Action, Option<State>)) {
        one_by_one(self, state, room, each);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        let message = state.panicked.map(|id| self.messages.hash(id));
        content_hash(&(self.daemons.hash(state.contender), state.owner, state.hung, message))
    }

    fn finding(&self, state: &State) -> Option<Finding> {
        if state.panicked.is_some() { Some(Finding::Panicked) } else { self.violated(state).map(Finding::Violated) }
    }

    fn owners(&self, state: &State) -> u8 {
        if state.panicked.is_some() {
            return 0;
        }
        let contender_uses = matches!(self.daemon(state).client, Client::Uses(_) | Client::Converts);
        u8::from(self.promise.uses(state.owner).is_some()) | u8::from(contender_uses) << 1
    }

    fn excess(&self, state: &State, action: Action, allowance: &Allowance) -> Option<Need> {
        self.excess_of(state, action, allowance)
    }

    fn is_crash(&self, action: Action) -> bool {
        matches!(action, Action::Owner { step: OwnerStep::Reboots, .. })
    }

    fn describe_state(&self, state: &State) -> String {
        self.state_text(state)
    }

    fn describe_action(&self, state: &State, action: Action) -> String {
        self.action_text(state, action)
    }

    fn describe_finding(&self, state: &State) -> String {
        self.finding_text(state)
    }

    fn follow(
        &self,
        start: &State,
        path: &[Action],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        self.follow_path(start, path, world, sink)
    }

    fn watched(&self) -> &'static [Property] {
        if shares_host_id(&self.setup) { &[Property::Exclusion, Property::HostId] } else { &[Property::Exclusion] }
    }

    fn test_canonical_states(&self, states: u64) -> Result<(), String> {
        match self.forgets {
            true => {
                let whole = Contender::forgetting_nothing(&self.setup, self.plan);
                self.test_nearest(&whole.watching(self.only).within(self.allowance), states)
            }
            false => Ok(()),
        }
    }

    fn bytes(&self) -> u64 {
        self.daemons.len() as u64 * DAEMON_BYTES + self.effects.bytes()
    }

    /// To the simulator, the owner's silence is a stall or the end of its daemon.
    fn has_happened(&self, fault: PlannedFault) -> bool {
        match fault {
            PlannedFault::SlowIo => self.reached.has(situations::SLOW_READ),
            PlannedFault::Stall | PlannedFault::DaemonKill => self.reached.has(situations::SILENT_OWNER),
            _ => false,
        }
    }

    fn reached(&self) -> Vec<(&'static str, bool)> {
        let (waits_for_lease, expires) = (!shares_host_id(&self.setup), self.promise.limits.is_some());
        let slow = self.plan.slow_reads;
        self.reached.list(&[
            (situations::OUTDATED_ANSWER, "the owner's record changes during a read", true),
            (situations::LATE_ANSWER, "an answer is seen after its time-out", true),
            (situations::TIMED_OUT, "a look at the owner times out", waits_for_lease && slow.has_looks()),
            (situations::ADOPTED, "a renewal uses a read that had timed out", waits_for_lease && slow.has_scans()),
            (situations::REFUSED, "the contender is refused", waits_for_lease),
            (situations::DEAD_OWNER, "the lease is taken from a dead owner", waits_for_lease && expires),
            (situations::DEAD_SHARER, "a dead sharer is passed over", waits_for_lease && expires && self.plan.shared),
        ])
    }
}
