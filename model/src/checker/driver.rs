//! Moves the simulator's world along a path that the checker has found in a state space, so that the path becomes an
//! ordinary run. The `follow` modules of the spaces choose the actions. The driver fills in what a space leaves out:
//! everything that the path does not choose succeeds at once.
//!
//! Something is *due* when the world cannot pass a moment without it: the wake-up of a task, a test of wdmd, or the
//! firing of a watchdog. An I/O first *takes effect* (a write lands, a read samples the disk), and then completes.

use crate::action::{Action, Part};
use crate::event::Sink;
use crate::few::SortFew as _;
use crate::illegal::Due;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process};
use crate::world::{InFlight, World};
use lease_core::api::{DiskId, Request, Task};
use lease_core::numbers::Span;
use sim_disk::{Ending, IoId, Landing, PathState, Sampling};

/// How long a healthy I/O takes, and the time between two choices.
const STEP: Span = Span::from_millis(1);

/// A world, and the time at which the next action is carried out in it.
pub(super) struct Driver<'a> {
    pub(super) world: &'a mut World,
    /// Receives the events of the world.
    pub(super) sink: &'a mut dyn Sink,
    /// The time of the next action. Never earlier than the world's own time.
    at: Instant,
}

impl<'a> Driver<'a> {
    pub(super) fn new(world: &'a mut World, sink: &'a mut dyn Sink) -> Driver<'a> {
        let at = world.now();
        Driver { world, sink, at }
    }

    /// Returns the time of the next action.
    pub(super) fn at(&self) -> Instant {
        self.at
    }

    /// Sets the time of the next action, unless that is later already. The caller has done what is due before.
    pub(super) fn skip_to(&mut self, to: Instant) {
        self.at = self.at.max(to);
    }

    /// Carries out an action [`STEP`] later, after everything that is due by then.
    pub(super) fn act(&mut self, action: Action) -> Result<(), String> {
        self.advance_to(self.at.after_micros(STEP.micros()))?;
        self.act_now(&action)
    }

    /// Carries out an action without letting time pass. Does nothing once an invariant is violated.
    pub(super) fn act_now(&mut self, action: &Action) -> Result<(), String> {
        if self.world.violation().is_some() {
            return Ok(());
        }
        self.world.step(self.at, action, self.sink).map_err(|why| format!("{action:?} is not possible: {why}"))
    }

    /// Advances time to `to`. Carries out what is due at its latest possible time. Completes the I/O of lockspace
    /// threads and main loops. Stops early at a violation.
    pub(super) fn advance_to(&mut self, to: Instant) -> Result<(), String> {
        while self.world.violation().is_none() {
            let is_background_io = |io: &InFlight| !io.ghost && matches!(io.task, Task::Lockspace(_) | Task::Main);
            if let Some(io) = self.in_flight().into_iter().find(is_background_io) {
                // The I/O takes one `STEP`, but must not pass the next moment at which something is due.
                self.at = self.at.after_micros(STEP.micros()).min(self.world.horizon().0);
                self.finish_io(&io)?;
                continue;
            }
            let (moment, due) = self.world.horizon();
            if moment > to {
                break;
            }
            self.at = self.at.max(moment);
            match due {
                Some(Due::Wake { host, task }) => self.act_now(&Action::Wake { host, task })?,
                Some(Due::Test { host }) => self.act_now(&Action::Test { host })?,
                Some(Due::Fire { host }) => self.act_now(&Action::Fire { host })?,
                _ => return Err(format!("at {moment} something is due that has no action")),
            }
        }
        self.at = self.at.max(to);
        Ok(())
    }

    /// Returns all I/Os in flight, oldest first.
    pub(super) fn in_flight(&self) -> Vec<InFlight> {
        let disks = 0..self.world.disks().len();
        let mut all: Vec<InFlight> = disks.flat_map(|disk| self.world.in_flight(DiskId(disk as u8))).collect();
        all.sort_few_by_key(|io| (io.since, io.disk, io.io));
        all
    }

    /// Lets an I/O take effect as a whole, and complete without an error, unless its path fails. No time passes.
    pub(super) fn finish_io(&mut self, io: &InFlight) -> Result<(), String> {
        let InFlight { disk, io: id, .. } = *io;
        let on_disk = self.world.disk(disk);
        if let Ok(PathState::Failing(errno)) = on_disk.io(id).map(|io| on_disk.path_of(io)) {
            return self.act_now(&Action::Complete { disk, io: id, ending: Ending::Refused(errno) });
        }
        match io.write {
            true => self.act_now(&Action::Land { disk, io: id, landing: Landing::Whole })?,
            false => self.act_now(&Action::Sample { disk, io: id, sampling: Sampling::Whole })?,
        }
        self.act_now(&Action::Complete { disk, io: id, ending: Ending::Done })
    }

    /// Advances time to `to`, possibly by a long time. Meanwhile stalls all tasks that work on a resource, except those
    /// in `awake`. Resumes them afterwards.
    pub(super) fn advance_with_workers_stalled(&mut self, to: Instant, awake: &[(Host, Task)]) -> Result<(), String> {
        let works_on_resource = |task: Task| matches!(task, Task::Worker(_) | Task::Resource);
        // Only a task with an I/O in flight or a pending wake-up could run meanwhile.
        let waiting = self.in_flight().into_iter().filter(|io| !io.ghost).map(|io| (io.host, io.task));
        let mut tasks: Vec<(Host, Task)> = waiting.collect();
        for host in self.world.hosts() {
            tasks.extend(self.world.pending_wakes(host).map(|wake| (host, wake.task)));
        }
        tasks.retain(|(host, task)| works_on_resource(*task) && !awake.contains(&(*host, *task)));
        tasks.sort_few();
        tasks.dedup();
        let mut stalled: Vec<(Host, Part)> = tasks.into_iter().map(|(host, task)| (host, Part::Task(task))).collect();
        // A task that was stalled before stays so, and is not resumed here.
        stalled.retain(|(host, part)| self.world.stalled_since(*host, *part).is_none());
        for (host, part) in &stalled {
            self.act_now(&Action::Stall { host: *host, part: *part })?;
        }
        self.advance_to(to)?;
        for (host, part) in &stalled {
            if self.world.is_up(*host) {
                self.act_now(&Action::Resume { host: *host, part: *part })?;
            }
        }
        Ok(())
    }

    /// Switches a host on, asks its daemon to join the lockspace, and starts its client. Does not wait for the join to
    /// end.
    pub(super) fn join(&mut self, host: Host, lockspace: LockspaceIx) -> Result<(), String> {
        self.act(Action::PowerOn { host })?;
        let setup = self.world.setup().clone();
        let member = setup.hosts[usize::from(host.0)].memberships.iter().find(|member| member.lockspace == lockspace);
        let member = *member.ok_or("a host is not to be in the lockspace")?;
        let space = &setup.lockspaces[usize::from(lockspace.0)];
        let request = Request::AddLockspace {
            name: space.name,
            host_id: member.host_id,
            place: space.place,
            io_timeout: member.io_timeout,
        };
        // `None`: the administrator asks, not a client. Process 0 is the host's only client.
        self.act(Action::Ask { host, process: None, request })?;
        self.act(Action::Spawn { host, process: Process(0) })
    }

    pub(super) fn land(&mut self, disk: DiskId, io: IoId, landing: Landing) -> Result<(), String> {
        self.act(Action::Land { disk, io, landing })
    }
}
