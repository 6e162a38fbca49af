//! The owner, which is only its promise: it renews no later than its failure age, and stops using the lease when its
//! watchdog must have fired. Both count from its last stamp. The role spaces prove that of the real engine (I-WD).
//!
//! A real engine writes the owner's records once, before the search. A *stage* is the disk after one sequence of the
//! owner's steps other than renewals.

use super::ContenderPlan;
use super::daemon::{Client, Daemon, Executor, write_sector};
use super::numbers::PRESENT;
use crate::setup::{HostSetup, Setup};
use lease_core::api::Mode;
use lease_core::format::{Bitmap, DeltaLease};
use sim_disk::Platter;

/// A join or a leave that takes more seconds has failed.
const LONGEST_REQUEST: u64 = 10_000;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum OwnerStep {
    Joins,
    Renews,
    Takes(Mode),
    /// It releases the lease, and frees its host id.
    Leaves,
    /// It loses power, boots, and begins to join again.
    Reboots,
}

/// The owner's part of a state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Owner {
    /// An index into [`Promise::stages`].
    pub(super) stage: u8,
    /// The seconds since its last stamp.
    pub(super) age: u64,
    pub(super) has_joined: bool,
}

#[derive(Debug)]
pub(super) struct Stage {
    pub(super) platter: Platter,
    pub(super) record: DeltaLease,
    pub(super) holds: Option<Mode>,
    /// The seconds from the stamp of a join to its end.
    pub(super) joining: u64,
    /// The steps that lead to further stages, each with the index of its stage.
    pub(super) next: Vec<(OwnerStep, u8)>,
}

#[derive(Debug, Default)]
pub(super) struct Promise {
    /// The first is that of a host that has never joined.
    pub(super) stages: Vec<Stage>,
    /// The byte offset of the owner's record.
    pub(super) record_offset: u64,
    pub(super) renewal_interval: u64,
    /// The ages until which it may renew, and may use the lease. `None`: the leases have no timeout.
    ///
    /// Both ages are included. The owner may have written its stamp at the very end of the contender's second.
    pub(super) limits: Option<Limits>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) failure: u64,
    pub(super) death: u64,
}

impl Promise {
    /// Runs the engine of the first host through all its stages. `formatted` is the disk before any host has joined.
    ///
    /// # Panics
    ///
    /// If the engine does, or refuses one of these requests on a disk that it has alone.
    pub(super) fn record(setup: &Setup, plan: ContenderPlan, formatted: &Platter) -> Promise {
        let (space, host) = (&setup.lockspaces[0], &setup.hosts[0]);
        let (parameters, io_timeout) = (&host.config.parameters, u64::from(host.memberships[0].io_timeout));
        let failure = parameters.failure_age(io_timeout);
        let limits = Limits { failure, death: failure + parameters.watchdog_fire_timeout };
        let promise = Promise {
            stages: Vec::new(),
            record_offset: space.place.offset + space.geometry.delta_offset(host.memberships[0].host_id),
            renewal_interval: parameters.renewal_interval(io_timeout),
            limits: space.format.has_timeout().then_some(limits),
        };
        let mut recorder = Recorder { setup, host, plan, formatted, promise };
        recorder.add_stage(&Daemon::default(), 0, if plan.rejoins { 2 } else { 1 });
        recorder.promise
    }

    pub(super) fn stage(&self, owner: Owner) -> &Stage {
        &self.stages[usize::from(owner.stage)]
    }

    /// Whether the owner has its host id, and has not passed its failure age.
    pub(super) fn is_active(&self, owner: Owner) -> bool {
        owner.has_joined && self.limits.is_none_or(|limits| owner.age <= limits.failure)
    }

    /// Whether the owner is sure that it has its host id.
    pub(super) fn claims_host_id(&self, owner: Owner) -> bool {
        owner.has_joined && self.limits.is_none_or(|limits| owner.age < limits.failure)
    }

    /// Returns the mode in which the owner's client may still use the lease.
    pub(super) fn uses(&self, owner: Owner) -> Option<Mode> {
        self.stage(owner).holds.filter(|_| self.limits.is_none_or(|limits| owner.age <= limits.death))
    }
}

struct Recorder<'a> {
    setup: &'a Setup,
    host: &'a HostSetup,
    plan: ContenderPlan,
    formatted: &'a Platter,
    promise: Promise,
}

impl Recorder<'_> {
    /// Adds the stage in which `daemon` is, and all that follow from it with at most `joins` further joins. Returns its
    /// index.
    fn add_stage(&mut self, daemon: &Daemon, joining: u64, joins: u8) -> u8 {
        let mut platter = daemon.written_over(self.formatted);
        let offset = self.promise.record_offset;
        let mut record = DeltaLease::peek(platter.sector(offset / u64::from(platter.sector_size()))).1;
        let is_member = !record.timestamp.is_free();
        if is_member {
            record.timestamp = PRESENT;
            write_sector(&mut platter, offset, record.sector(&Bitmap::EMPTY));
        }
        let holds = if let Client::Uses(mode) = daemon.client { Some(mode) } else { None };
        let index = self.promise.stages.len();
        self.promise.stages.push(Stage { platter, record, holds, joining, next: Vec::new() });

        let mut steps = Vec::new();
        if is_member && holds.is_none() {
            steps.extend(self.plan.modes().iter().map(|mode| OwnerStep::Takes(*mode)));
        }
        if joins > 0 {
            steps.extend_from_slice(if is_member {
                &[OwnerStep::Leaves, OwnerStep::Reboots]
            } else {
                &[OwnerStep::Joins]
            });
        }
        for step in steps {
            let (after, seconds) = self.carry_out(daemon, step);
            let next = match step {
                OwnerStep::Joins | OwnerStep::Reboots => self.add_stage(&after, self.joining(seconds), joins - 1),
                _ => self.add_stage(&after, 0, joins),
            };
            self.promise.stages[index].next.push((step, next));
        }
        index as u8
    }

    /// Returns how long a join of these `seconds` takes in the space. It is cut to whole ticks, so that it does not use
    /// up the time for the first renewal, unless the contender races with it.
    fn joining(&self, seconds: u64) -> u64 {
        if super::shares_host_id(self.setup) { seconds } else { seconds - seconds % self.plan.tick }
    }

    /// Returns the host after a step, and the seconds that the step has taken.
    fn carry_out(&self, daemon: &Daemon, step: OwnerStep) -> (Daemon, u64) {
        let Recorder { setup, host, formatted, .. } = *self;
        let mut executor = Executor {
            daemon: daemon.clone(),
            setup,
            host,
            platter: formatted,
            slow_record: None,
            are_workers_first: false,
            situations: 0,
        };
        if step == OwnerStep::Reboots || daemon.engine.is_none() {
            executor.boot();
        }
        let mut wanted = Client::Idle;
        match step {
            OwnerStep::Joins | OwnerStep::Reboots => executor.join(),
            OwnerStep::Takes(mode) => {
                executor.acquire(mode);
                wanted = Client::Uses(mode);
            }
            OwnerStep::Leaves => executor.leave(),
            OwnerStep::Renews => unreachable!("a renewal stays in its stage"),
        }
        let mut seconds = 0;
        while executor.daemon.client == Client::Waits && seconds < LONGEST_REQUEST {
            executor.pass(1);
            seconds += 1;
        }
        assert!(executor.daemon.client == wanted, "a host that is alone fails in its step {step:?}");
        (executor.daemon, seconds)
    }
}
