//! The states of a pool, and the steps that lead from one to the next.
//!
//! The pool manager adds and removes leases in the `xleases` volume, write by write. One virtual machine uses one of
//! these leases. I-SPM demands that only the host that took the role last writes, and I-XLEASE that a machine's lease
//! is where the volume's index says, and no other lease is there.

use super::{HANDED_ON, INTERRUPTED, Pool, WRITES_BESIDE_MACHINE};
use crate::checker::counts;
use crate::checker::plan::Starts;
use crate::history::Property;
use crate::pool::election::{Elected, Role};
use crate::pool::promises::Promises;
use crate::pool::{Progress, Work, first_volume};
use crate::setup::Host;
use crate::xleases::invariant::leader_at;
use crate::xleases::volume::Memory;
use lease_core::format::Leader;
use lease_core::numbers::Stamp;

/// A state: who has the role, what the manager believes, and the key of everything else.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct State {
    /// The key of a [`Store`].
    pub(super) store: u64,
    /// Whether each host takes itself for the pool manager.
    pub(super) has_role: [bool; 2],
    /// The host that took the role last.
    pub(super) last: Option<Host>,
    /// The host that the manager takes for the pool manager.
    pub(super) elected: Elected,
    /// The property that the last step has violated.
    pub(super) wrong: Option<Property>,
}

/// The large part of a state, which many states share.
#[derive(Clone, Hash, Debug)]
pub(super) struct Store {
    /// The content of the `xleases` volume.
    volume: Memory,
    /// The leases on which users rely: their creation has ended, and their removal has written nothing.
    promises: Promises,
    /// The unfinished task of each host, with its remaining writes.
    pub(super) work: [Option<Work>; 2],
    /// Whether the machine runs, on the first host.
    pub(super) runs: bool,
    /// Whether the last write has violated I-XLEASE.
    violates: bool,
}

/// A step, and the host that it concerns.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Action {
    pub(super) host: Host,
    pub(super) step: Step,
}

/// What can happen to a host or concerning it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Step {
    /// The manager elects the host, which takes the role unless it is refused the lease.
    Elect,
    /// The manager learns whether the host has the role: from its report, or from another host that finds no live owner
    /// of the lease. With ideal leases, both say the same.
    Hear,
    /// An administrator confirms that the host was rebooted.
    Confirm,
    /// The pool manager crashes, is killed, or is lost with its host.
    End,
    /// The virtual machine starts.
    Start,
    /// The virtual machine ends.
    Stop,
    /// The pool manager begins the task with this index in `Pool::tasks`.
    Begin(usize),
    /// The next write of the pool manager's task lands.
    Write,
}

impl Step {
    /// All but `Begin`.
    pub(super) const OTHERS: [Step; 7] =
        [Step::Elect, Step::Hear, Step::Confirm, Step::End, Step::Start, Step::Stop, Step::Write];
}

impl State {
    /// Returns the state after an action, or `None` if the action is not possible. A write of a host that did not take
    /// the role last violates I-SPM. Also notes the situations that the action reaches.
    pub(super) fn after(mut self, space: &Pool, action @ Action { host, step }: Action) -> Option<State> {
        let me = usize::from(host.0);
        let has_role = self.has_role[me];
        match step {
            _ if self.wrong.is_some() => return None,
            Step::Elect if self.elected.0.is_none() => {
                self.elected.0 = Some(host);
                // The lease of the role has one owner at most.
                let is_refused = space.pool.uses_leases && self.has_role.contains(&true);
                if !has_role && !is_refused {
                    self.has_role[me] = true;
                    let previous = self.last.replace(host);
                    if previous.is_some_and(|previous| previous != host) {
                        space.reached.note(HANDED_ON);
                    }
                }
            }
            // A host that is ordered to give the role up may do so at any time: that is `End`.
            Step::Hear => drop(self.elected.reported(host, if has_role { Role::Acquired } else { Role::Free })),
            // To confirm the reboot of a host that still has the role is a false confirmation.
            Step::Confirm if !has_role || space.plan.false_confirmations => self.elected.host_off(host),
            Step::End | Step::Begin(_) | Step::Write if has_role => {
                self.change_store(space, action)?;
                self.has_role[me] = step != Step::End;
                if step == Step::Write && self.last != Some(host) && counts(space.only, Property::PoolManager) {
                    self.wrong = Some(Property::PoolManager);
                }
            }
            // The machine runs only on the first host.
            Step::Start | Step::Stop if me == 0 && space.pool.uses_leases => self.change_store(space, action)?,
            _ => return None,
        }
        Some(self)
    }

    /// Applies an action to the store of the state, and takes over its verdict on I-XLEASE. Computes each such step
    /// only once. `None`: the action is not possible.
    fn change_store(&mut self, space: &Pool, action: Action) -> Option<()> {
        let cached = space.cache().next.get(&(self.store, action)).copied();
        let next = cached
            .unwrap_or_else(|| Store::clone(&space.store(self)).after(space, action).map(|store| space.intern(store)));
        space.cache().next.insert((self.store, action), next);
        self.store = next?;
        self.wrong = space.store(self).violates.then_some(Property::Xlease);
        Some(())
    }
}

impl Store {
    /// Returns the store at the beginning: the first volume, no task, and a machine that is down.
    pub(super) fn new(space: &Pool) -> Store {
        let (volume, promises) = (first_volume(&space.pool, &space.setup), Promises::new(&space.setup));
        Store { volume, promises, work: [None, None], runs: false, violates: false }
    }

    /// Returns the store after an action, or `None` if the action is not possible. Checks I-XLEASE after each write.
    /// Also notes the situations that the action reaches.
    fn after(mut self, space: &Pool, Action { host, step }: Action) -> Option<Store> {
        let me = usize::from(host.0);
        match step {
            // The remaining writes of an unfinished task are dropped.
            Step::End => space.reached.note(self.work[me].take().map_or(0, |_| INTERRUPTED)),
            Step::Begin(task) if self.work[me].is_none() => {
                self.work[me] = Some(Work::begin(space.tasks[task], &self.volume, &space.pool, &space.setup));
            }
            Step::Write => {
                let work = self.work[me].as_mut()?;
                let write = work.writes.pop_front()?;
                self.volume.write(&write);
                self.promises.follow(work.task, &Progress::Wrote(write.subject));
                if work.writes.is_empty() {
                    self.promises.follow(work.task, &work.end);
                }
                let running = self.runs.then_some(space.lease);
                self.violates = self.promises.violation(&self.volume, running.as_slice()).is_some();
                space.reached.note(running.map_or(0, |_| WRITES_BESIDE_MACHINE));
            }
            Step::Start if self.may_start(space) => self.set_running(space, true)?,
            // The machine ends even if its lease is gone.
            Step::Stop => drop(self.set_running(space, false)),
            _ => return None,
        }
        // A task without remaining writes has ended.
        self.work[me].take_if(|work| work.writes.is_empty());
        Some(self)
    }

    /// Whether the plan lets the machine start now. With `Guarded`, no pending write may cover its lease.
    fn may_start(&self, space: &Pool) -> bool {
        let (_, lease_offset) = space.lease;
        let mut writes = self.work.iter().flatten().flat_map(|work| &work.writes);
        match space.plan.starts {
            Starts::Never => false,
            Starts::Guarded => !writes.any(|write| write.range.contains(&lease_offset)),
            Starts::Always => true,
        }
    }

    /// Records whether the machine runs, and marks its lease as held or free. Returns `None` if the volume no longer
    /// has the lease at its offset. `runs` is recorded even then.
    fn set_running(&mut self, space: &Pool, runs: bool) -> Option<()> {
        self.runs = runs;
        let (name, offset) = space.lease;
        let leader = leader_at(&self.volume, offset).filter(|leader| leader.resource_name == name)?;
        // Stamp 0 means free, and any other means held.
        self.volume.sectors.insert(offset, Leader { timestamp: Stamp(runs.into()), ..leader }.sector());
        Some(())
    }
}
