//! State spaces of a storage pool. The manager (oVirt's engine) elects one host for the *role* of pool manager. That
//! host runs tasks: it adds and removes two leases in the `xleases` volume, and rebuilds their index. The pool manager
//! may end between any two writes. A machine with one of these leases starts and stops.
//!
//! The tasks and their bytes are those of the simulator ([`crate::pool`]). The leases are ideal: each has one owner at
//! most. The other spaces check that.
//!
//! A *store* is the large part of a state, which many states share.

mod follow;
mod state;

pub use state::{Action, State};

use super::allowance::{Allowance, Need};
use super::faults::{Happened, PlannedFault};
use super::intern::content_hash;
use super::plan::{PoolPlan, Starts};
use super::small::{self, Reached};
use super::{Finding, FollowError, Space, StuckReason};
use crate::event::Sink;
use crate::history::Property;
use crate::pool::PoolTask;
use crate::setup::{Host, PoolSetup, Setup};
use crate::world::World;
use crate::xleases::invariant::Lease;
use lease_core::format::Name;
use state::{Step, Store};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

// The bits of the situations.
const INTERRUPTED: u32 = 1;
const HANDED_ON: u32 = 1 << 1;
const WRITES_BESIDE_MACHINE: u32 = 1 << 2;

/// A state space of a pool.
#[derive(Debug)]
pub struct Pool {
    setup: Arc<Setup>,
    pool: PoolSetup,
    plan: PoolPlan,
    /// The only property that counts. `None`: all do.
    only: Option<Property>,
    allowance: Option<Allowance>,
    /// The lease in the definition of the machine.
    lease: Lease,
    /// The tasks that a pool manager may begin: to add or remove either lease, and to rebuild the index.
    tasks: [PoolTask; 5],
    /// Each action that a state may have, in the order in which a search tries them.
    candidates: Vec<Action>,
    known: Mutex<Known>,
    reached: Reached,
    happened: Happened,
}

/// What the threads of a search have computed so far.
#[derive(Debug, Default)]
struct Known {
    /// All stores, by their key: the hash of their content.
    stores: BTreeMap<u64, Arc<Store>>,
    /// For the key of a store and an action: the key of the store after it. `None`: the action is impossible.
    next: BTreeMap<(u64, Action), Option<u64>>,
}

impl Pool {
    /// Creates the space.
    ///
    /// # Errors
    ///
    /// If the setup has no pool, more than two hosts, or not exactly one lease in its `xleases` volume.
    pub fn new(setup: Arc<Setup>, plan: PoolPlan) -> Result<Pool, String> {
        let (Some(pool), &[lease], 1..=2) = (setup.pool, &setup.xleases().collect::<Vec<_>>()[..], setup.hosts.len())
        else {
            return Err("expected a [pool] with the lease of one VM, and 1 or 2 hosts, found others".to_owned());
        };
        // The tasks also add and remove a second lease. It needs a name that the machine's lease does not have.
        let names = ["other", "another"].into_iter().filter_map(Name::from_text);
        let other_name = names.into_iter().find(|name| *name != lease.0).expect("one of two differs");
        let (add, remove) = (PoolTask::AddLease, PoolTask::RemoveLease);
        let tasks = [add(other_name), remove(other_name), add(lease.0), remove(lease.0), PoolTask::Rebuild];
        let steps = || Step::OTHERS.into_iter().chain((0..tasks.len()).map(Step::Begin));
        let of_host = |host| steps().map(move |step| Action { host, step });
        let candidates = (0..setup.hosts.len() as u8).map(Host).flat_map(of_host).collect();
        let (known, reached, happened) = Default::default();
        Ok(Pool { setup, pool, plan, only: None, allowance: None, lease, tasks, candidates, known, reached, happened })
    }

    /// Locks what the threads of a search share: the stores and the computed steps.
    fn cache(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps a store unless an equal one is known, and returns its key.
    fn intern(&self, store: Store) -> u64 {
        let key = content_hash(&store);
        self.cache().stores.entry(key).or_insert_with(|| Arc::new(store));
        key
    }

    /// Returns the large part of a state: the volume, the unfinished tasks and the promised leases.
    fn store(&self, state: &State) -> Arc<Store> {
        Arc::clone(&self.cache().stores[&state.store])
    }

    fn hosts(&self) -> impl Iterator<Item = Host> {
        (0..self.setup.hosts.len() as u8).map(Host)
    }

    /// Lets the search go on past the violations of other properties than this one. `None`: all count.
    #[doc(hidden)]
    #[must_use]
    pub fn watching(self, only: Option<Property>) -> Pool {
        Pool { only, ..self }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn within(self, allowance: Option<Allowance>) -> Pool {
        Pool { allowance, ..self }
    }
}

impl Space for Pool {
    type State = State;
    type Action = Action;
    type Room = ();

    fn initial(&self) -> Vec<State> {
        vec![State { store: self.intern(Store::new(self)), ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.each_next(state, &mut (), &mut |action, _| actions.push(action));
    }

    /// Returns the state after an action. `None` if the action is not possible or changes nothing.
    fn next(&self, state: &State, action: Action) -> Option<State> {
        super::is_allowed(self, state, action, self.allowance.as_ref()).then_some(())?;
        let mut next = state.after(self, action).filter(|next| next != state)?;
        next.wrong = next.wrong.filter(|property| super::counts(self.only, *property));
        let is_false = action.step == Step::Confirm && state.has_role[usize::from(action.host.0)];
        self.happened.note_if(PlannedFault::FalseConfirmation, is_false);
        Some(next)
    }

    fn room(&self) {}

    fn each_next(&self, state: &State, (): &mut (), each: &mut impl FnMut(Action, Option<State>)) {
        small::each_possible(self, state, &self.candidates, each);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        content_hash(state)
    }

    fn finding(&self, state: &State) -> Option<Finding> {
        state.wrong.map(Finding::Violated)
    }

    /// Returns the hosts that take themselves for the pool manager, one bit each.
    fn owners(&self, state: &State) -> u8 {
        self.hosts().map(|host| u8::from(state.has_role[usize::from(host.0)]) << host.0).sum()
    }

    fn excess(&self, state: &State, action: Action, allowance: &Allowance) -> Option<Need> {
        allowance.lacks(match action.step {
            Step::Begin(task) if self.tasks[task] == PoolTask::RemoveLease(self.lease.0) => Need::LeaseRemoval,
            // A storage outage ends the pool manager, too.
            Step::End if self.store(state).work[usize::from(action.host.0)].is_some() && allowance.outage == 0 => {
                Need::PoolManagerEnd
            }
            _ => return None,
        })
    }

    /// Whether the action ends a pool manager, which counts as the crash of this space.
    fn is_crash(&self, action: Action) -> bool {
        action.step == Step::End
    }

    fn stuck_reason(&self, state: &State) -> Option<StuckReason> {
        state.has_role.contains(&true).then_some(StuckReason::RoleKept)
    }

    /// Describes the role and the unfinished task of each host, and whether the machine runs.
    fn describe_state(&self, state: &State) -> String {
        let store = self.store(state);
        let lines = self.hosts().zip(state.has_role).zip(&store.work).map(|((host, has_role), work)| {
            let task = work
                .as_ref()
                .map(|work| format!(", {} more writes to {}", work.writes.len(), work.task.words(&self.setup)));
            let role = if has_role { "pool manager" } else { "no role" };
            let elected = if state.elected.0 == Some(host) { ", elected" } else { "" };
            format!("{}: {role}{elected}{}\n", self.setup.label(host), task.unwrap_or_default())
        });
        lines.collect::<String>() + if store.runs { "the VM runs\n" } else { "the VM is down\n" }
    }

    /// Describes an action in one line. For a write, `state` shows what is written.
    fn describe_action(&self, state: &State, Action { host, step }: Action) -> String {
        let (label, machine) = (self.setup.label(host), self.setup.vms[0].name.shown());
        match step {
            Step::Elect => format!("the manager orders {label} to become the pool manager"),
            Step::Hear => format!("the manager gets a report of {label}"),
            Step::Confirm => format!("a person confirms that {label} was rebooted"),
            Step::End => format!("the pool manager on {label} ends"),
            Step::Start => format!("{machine} starts"),
            Step::Stop => format!("{machine} ends"),
            Step::Begin(task) => format!("{label} begins to {}", self.tasks[task].words(&self.setup)),
            Step::Write => {
                let subject = self.store(state).work[usize::from(host.0)].as_ref().map(|work| work.writes[0].subject);
                format!("{label} writes {}", subject.unwrap_or_default())
            }
        }
    }

    fn describe_finding(&self, state: &State) -> String {
        state.wrong.map_or_else(String::new, |property| property.title().to_owned())
    }

    fn follow(
        &self,
        start: &State,
        path: &[Action],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        follow::follow_path(self, start, path, world, sink)
    }

    fn watched(&self) -> &'static [Property] {
        &[Property::PoolManager, Property::Xlease]
    }

    fn has_happened(&self, fault: PlannedFault) -> bool {
        self.happened.has(fault)
    }

    /// Returns the situations that plan and setup make possible, and whether the search has reached each.
    fn reached(&self) -> Vec<(&'static str, bool)> {
        let machine_may_start = self.plan.starts != Starts::Never && self.pool.uses_leases;
        self.reached.list(&[
            (INTERRUPTED, "a pool manager ends within a task", true),
            (HANDED_ON, "another host becomes the pool manager", self.setup.hosts.len() == 2),
            (WRITES_BESIDE_MACHINE, "a task writes while the machine runs", machine_may_start),
        ])
    }
}
