//! Follows a path of a contender's space in the simulator's world, where the owner runs the engine, too.
//!
//! The owner's lockspace thread is stalled whenever it would renew and the path does not. If the path ends after the
//! owner's failure age, its daemon is killed after its last step, so that its client goes on until the reset. Within an
//! allowance, the owner's I/O hangs after its last step instead, unless only a kill can silence it.
//!
//! The contender's worker keeps its own pace between two ticks. So it takes the lease in the first second in which it is
//! willing to, and not only with the next tick. A read is *held* while the path has it in flight. All other I/O ends at
//! once.

use super::daemon::{self, Client};
use super::promise::OwnerStep;
use super::{Action as Step, Contender, State};
use crate::action::{Action, Part};
use crate::checker::allowance::Need;
use crate::checker::driver::Driver;
use crate::checker::{FollowError, Space, small};
use crate::event::Sink;
use crate::illegal::Due;
use crate::instant::Instant;
use crate::setup::{Host, Process};
use crate::world::{InFlight, World};
use lease_core::Engine;
use lease_core::api::{LsId, Request, Task};
use lease_core::numbers::Generation;
use sim_disk::{Ending, Sampling};

const OWNER: Host = Host(0);
const CONTENDER: Host = Host(1);
const CLIENT: Process = Process(0);
const THREAD: Task = Task::Lockspace(LsId(0));
/// In microseconds.
const SECOND: u64 = 1_000_000;

const HASTE: u64 = 3 * SECOND;

/// One way to turn ticks into times.
#[derive(Clone, Copy)]
struct Manner {
    /// Whether the contender's lockspace thread is stalled between ticks. That follows more paths, but adds faults.
    is_exact: bool,
    /// Whether the tick that ends at the owner's failure age ends [`HASTE`] early, so that the owner can still act.
    is_hasty: bool,
    /// Whether the owner falls silent because its I/O hangs.
    hangs: bool,
}

/// The plainest comes first.
const MANNERS: [Manner; 4] = [
    Manner { is_exact: false, is_hasty: false, hangs: false },
    Manner { is_exact: false, is_hasty: true, hangs: false },
    Manner { is_exact: true, is_hasty: true, hangs: false },
    Manner { is_exact: true, is_hasty: false, hangs: false },
];

impl Contender {
    /// Repeats a path in the first manner that comes to a violation, or else in the last one.
    pub(super) fn follow_path(
        &self,
        start: &State,
        path: &[Step],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        let is_violating = |manner: &Manner| {
            let mut trial = world.clone();
            self.walk(*manner, start, path, &mut trial, &mut ()).is_ok() && trial.violation().is_some()
        };
        let may_hang = self.allowance.is_some_and(|allowance| !allowance.allows(Need::DaemonKill));
        let hanging = MANNERS.into_iter().filter(|_| may_hang).map(|manner| Manner { hangs: true, ..manner });
        let manner = hanging.chain(MANNERS).find(is_violating).unwrap_or(MANNERS[MANNERS.len() - 1]);
        self.walk(manner, start, path, world, sink)
    }

    fn walk(
        &self,
        manner: Manner,
        start: &State,
        path: &[Step],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        let end = path.iter().try_fold(*start, |state, step| self.next(&state, *step));
        let ends_silent = end.zip(self.promise.limits).is_some_and(|(end, limits)| end.owner.age >= limits.failure);
        let mut owner_steps_left = path.iter().filter(|step| matches!(step, Step::Owner { .. })).count();
        let driver = Driver::new(world, sink);
        let (tick_began, held) = (driver.at(), Vec::new());
        let mut walk = Walk {
            space: self,
            manner,
            driver,
            tick_began,
            target: *start,
            held,
            is_owner_leaving: false,
            is_owner_hung: false,
        };
        small::follow(self, start, path, Ok(()), |before, step, after| {
            if walk.driver.world.violation().is_some() {
                return Ok(());
            }
            walk.step(before, step, after)?;
            walk.catch_up()?;
            if matches!(step, Step::Owner { .. }) {
                owner_steps_left -= 1;
                walk.is_owner_hung = owner_steps_left == 0 && manner.hangs;
                if owner_steps_left == 0 && ends_silent && !manner.hangs {
                    walk.driver.act_now(&Action::KillDaemon { host: OWNER })?;
                }
            }
            Ok(())
        })
    }
}

/// One attempt to repeat a path.
struct Walk<'a> {
    space: &'a Contender,
    manner: Manner,
    driver: Driver<'a>,
    tick_began: Instant,
    /// The state of the path that the world is to reach next.
    target: State,
    held: Vec<InFlight>,
    is_owner_leaving: bool,
    is_owner_hung: bool,
}

/// Whether two tasks are both the lockspace thread, or both not. The numbers of workers may differ.
fn is_same_reader(one: Task, other: Task) -> bool {
    (one == THREAD) == (other == THREAD)
}

impl Walk<'_> {
    fn step(&mut self, before: &State, step: Step, after: &State) -> Result<(), String> {
        if matches!(step, Step::Tick | Step::TickWorkersFirst) {
            return self.tick(before, after);
        }
        self.target = *after;
        let setup = &self.space.setup;
        match step {
            Step::Tick | Step::TickWorkersFirst => unreachable!("it has its own function"),
            Step::Boot => self.join(CONTENDER),
            Step::Ask(mode) => self.ask(CONTENDER, daemon::acquire_request(setup, mode)),
            Step::Convert => self.ask(CONTENDER, daemon::convert_request(setup)),
            Step::Answer(index) => {
                let io = self.held_read(before, index)?;
                self.held.retain(|other| other.io != io.io);
                self.serve(&io)?;
                self.resume(CONTENDER, io.task)?;
                self.driver.act_now(&Action::Complete { disk: io.disk, io: io.io, ending: Ending::Done })
            }
            Step::Stall(index) => {
                let part = Part::Task(self.held_read(before, index)?.task);
                self.driver.act_now(&Action::Stall { host: CONTENDER, part })
            }
            Step::Owner { step, served } => {
                for index in (0..8).filter(|index| served >> index & 1 == 1) {
                    self.serve(&self.held_read(before, index)?)?;
                }
                self.owner_step(before, step)
            }
        }
    }

    fn tick(&mut self, before: &State, after: &State) -> Result<(), String> {
        let seconds = self.space.plan.tick;
        let began = self.tick_began;
        self.tick_began = began.after_micros(seconds * SECOND);
        let is_last_chance = self.space.promise.limits.is_some_and(|limits| after.owner.age == limits.failure);
        let length = (seconds * SECOND).saturating_sub(if self.manner.is_hasty && is_last_chance { HASTE } else { 0 });
        let end = began.after_micros(length);
        // The tasks do not keep to the second in which a tick ends, so their reads are held from a little earlier.
        self.run_until(began.after_micros(length.saturating_sub(SECOND)), &|_| false)?;
        self.target = *after;
        self.run_until(end, &|_| false)?;
        if !self.space.daemon(before).is_due(THREAD, seconds) {
            return Ok(());
        }
        if self.manner.is_exact {
            return self.wake_thread(CONTENDER);
        }
        // A renewal begins a little after its second.
        let soon = end.after_micros(2 * SECOND);
        match self.driver.world.pending_wake(CONTENDER, THREAD).map(|wake| wake.from).filter(|from| *from <= soon) {
            Some(from) => self.run_until(from, &|_| false).map(drop),
            None => Ok(()),
        }
    }

    fn owner_step(&mut self, before: &State, step: OwnerStep) -> Result<(), String> {
        let setup = &self.space.setup;
        match step {
            OwnerStep::Joins => self.join(OWNER),
            OwnerStep::Renews => self.wake_thread(OWNER),
            OwnerStep::Takes(mode) => self.ask(OWNER, daemon::acquire_request(setup, mode)),
            OwnerStep::Leaves => {
                let [release, request] = daemon::leave_requests(setup);
                if self.space.promise.stage(before.owner).holds.is_some() {
                    self.ask(OWNER, release)?;
                    self.wait_until("the owner's release", &|walk| !walk.is_asking(OWNER))?;
                }
                self.is_owner_leaving = true;
                self.driver.act_now(&Action::Ask { host: OWNER, process: None, request })?;
                self.resume(OWNER, THREAD)?;
                let has_left = |engine: &Engine| engine.generation() == Generation(0);
                self.wait_until("the owner's leave", &|walk| walk.driver.world.engine(OWNER).is_some_and(has_left))?;
                self.is_owner_leaving = false;
                Ok(())
            }
            OwnerStep::Reboots => {
                // Its watchdog may have reset it already.
                if self.driver.world.is_up(OWNER) {
                    self.driver.act_now(&Action::PowerLoss { host: OWNER })?;
                }
                self.join(OWNER)
            }
        }
    }

    /// Switches a host on if it is off, and lets it begin to join.
    fn join(&mut self, host: Host) -> Result<(), String> {
        if !self.driver.world.is_up(host) {
            self.driver.act_now(&Action::PowerOn { host })?;
            self.driver.act_now(&Action::Spawn { host, process: CLIENT })?;
        }
        let request = daemon::join_request(&self.space.setup, &self.space.setup.hosts[usize::from(host.0)]);
        self.driver.act_now(&Action::Ask { host, process: None, request })
    }

    fn ask(&mut self, host: Host, request: Request) -> Result<(), String> {
        self.driver.act_now(&Action::Ask { host, process: Some(CLIENT), request })
    }

    fn resume(&mut self, host: Host, task: Task) -> Result<(), String> {
        let part = Part::Task(task);
        match self.driver.world.stalled_since(host, part) {
            Some(_) => self.driver.act_now(&Action::Resume { host, part }),
            None => Ok(()),
        }
    }

    /// Runs a host's lockspace thread once, as soon as the engine allows it.
    fn wake_thread(&mut self, host: Host) -> Result<(), String> {
        let wake = self.driver.world.pending_wake(host, THREAD).filter(|wake| wake.from <= self.patience());
        let from = wake.ok_or("a lockspace thread has nothing to do at its turn")?.from;
        self.run_until(from, &|walk| walk.driver.at() >= from)?;
        self.resume(host, THREAD)?;
        self.driver.act_now(&Action::Wake { host, task: THREAD })
    }

    /// Returns the world's I/O for the read with this index in `state`.
    fn held_read(&self, state: &State, index: u8) -> Result<InFlight, String> {
        let task = self.space.daemon(state).reads[usize::from(index)].task;
        let io = self.held.iter().find(|io| is_same_reader(io.task, task));
        io.copied().ok_or_else(|| "a read of the path is not in flight".to_owned())
    }

    /// Lets the disk serve a read, unless it has.
    fn serve(&mut self, io: &InFlight) -> Result<(), String> {
        if self.driver.world.disk(io.disk).io(io.io).is_ok_and(sim_disk::Io::is_untouched) {
            self.driver.act_now(&Action::Sample { disk: io.disk, io: io.io, sampling: Sampling::Whole })?;
        }
        Ok(())
    }

    fn is_asking(&self, host: Host) -> bool {
        self.driver.world.process(host, CLIENT).is_some_and(|client| client.waiting > 0)
    }

    fn gave_up(&self, io: &InFlight) -> bool {
        self.driver.world.engine(io.host).is_some_and(|engine| engine.gave_up(io.slot))
    }

    /// Waits until the world has the reads of the target, and the answers that its clients have.
    fn catch_up(&mut self) -> Result<(), String> {
        self.wait_until("the next state of the path", &|walk| {
            let (world, daemon) = (&walk.driver.world, walk.space.daemon(&walk.target));
            let has_reads = daemon.reads.iter().all(|read| {
                walk.held
                    .iter()
                    .any(|io| is_same_reader(io.task, read.task) && walk.gave_up(io) == daemon.gave_up(read))
            });
            let is_contender_ready = match daemon.client {
                Client::Idle | Client::Uses(_) => {
                    world.engine(CONTENDER).is_some_and(Engine::is_joined) && !walk.is_asking(CONTENDER)
                }
                _ => true,
            };
            let is_owner_late = walk.space.promise.claims_host_id(walk.target.owner)
                && world.engine(OWNER).is_some_and(|engine| !engine.is_joined());
            has_reads && is_contender_ready && !is_owner_late
        })
    }

    /// Returns the latest time by which the world must have done what the path does without time.
    fn patience(&self) -> Instant {
        self.driver.at().after_micros(self.space.plan.tick.max(3) * SECOND)
    }

    fn wait_until(&mut self, what: &str, is_done: &dyn Fn(&Walk<'_>) -> bool) -> Result<(), String> {
        match self.run_until(self.patience(), is_done)? {
            true => Ok(()),
            false => Err(format!("the world does not come to {what} in time")),
        }
    }

    /// Whether only the path may wake this task.
    fn is_led(&self, host: Host, task: Task) -> bool {
        let is_owner_joined = || self.driver.world.engine(OWNER).is_some_and(Engine::is_joined);
        task == THREAD
            && if host == OWNER {
                is_owner_joined() && !self.is_owner_leaving && !self.is_owner_hung
            } else {
                self.manner.is_exact
            }
    }

    /// Lets the world run until `end`. Returns whether it has stopped before: at a violation, or because it `is_done`.
    fn run_until(&mut self, end: Instant, is_done: &dyn Fn(&Walk<'_>) -> bool) -> Result<bool, String> {
        while self.driver.world.violation().is_none() {
            if let Some(io) = self.next_io() {
                self.serve_and_finish(&io)?;
                continue;
            }
            let wake = self.next_wake();
            if is_done(self) && wake.as_ref().is_none_or(|(at, _)| *at > self.driver.at()) {
                break;
            }
            let (moment, due) = self.driver.world.horizon();
            let (at, action) = match (wake.filter(|(at, _)| *at <= moment), due) {
                (Some(wake), _) => wake,
                (None, Some(Due::Wake { host, task })) => (moment, Action::Stall { host, part: Part::Task(task) }),
                (None, Some(Due::Test { host })) => (moment, Action::Test { host }),
                (None, Some(Due::Fire { host })) => (moment, Action::Fire { host }),
                (None, None) => (Instant::NEVER, Action::Test { host: OWNER }),
            };
            self.driver.skip_to(at.min(end));
            if at > end {
                return Ok(false);
            }
            self.driver.act_now(&action)?;
        }
        Ok(true)
    }

    fn serve_and_finish(&mut self, io: &InFlight) -> Result<(), String> {
        if io.write {
            return self.driver.finish_io(io);
        }
        self.serve(io)?;
        self.driver.act_now(&Action::Complete { disk: io.disk, io: io.io, ending: Ending::Done })
    }

    /// Returns the earliest wake-up of a task that runs by itself.
    fn next_wake(&self) -> Option<(Instant, Action)> {
        let world = &self.driver.world;
        let all =
            world.hosts().flat_map(|host| world.pending_wakes(host).map(move |wake| (wake.from, host, wake.task)));
        let is_free = |(_, host, task): &(Instant, Host, Task)| {
            !self.is_led(*host, *task) && world.stalled_since(*host, Part::Task(*task)).is_none()
        };
        let (at, host, task) = all.filter(is_free).min()?;
        Some((at, Action::Wake { host, task }))
    }

    /// Holds the new reads that the target has, and returns an I/O that is not held.
    fn next_io(&mut self) -> Option<InFlight> {
        let daemon = self.space.daemon(&self.target);
        let all = self.driver.in_flight();
        for io in &all {
            let is_wanted = daemon.reads.iter().any(|read| is_same_reader(read.task, io.task) && !daemon.gave_up(read));
            if is_wanted && self.reads_owner(io) && !self.gave_up(io) {
                self.held.retain(|other| !is_same_reader(other.task, io.task));
                self.held.push(*io);
            }
        }
        let is_held =
            |io: &InFlight| self.held.iter().any(|other| other.io == io.io) && (io.task == THREAD || !self.gave_up(io));
        let is_stalled = |io: &InFlight| self.driver.world.stalled_since(io.host, Part::Task(io.task)).is_some();
        let has_joined = self.driver.world.engine(OWNER).is_some_and(|engine| engine.generation() != Generation(0));
        let hangs = |io: &InFlight| self.is_owner_hung && has_joined && io.host == OWNER && io.task == THREAD;
        let next = all.into_iter().find(|io| !io.ghost && !hangs(io) && !is_held(io) && !is_stalled(io))?;
        self.held.retain(|other| other.io != next.io);
        Some(next)
    }

    /// Whether an I/O is a read of the contender that covers the owner's record.
    fn reads_owner(&self, io: &InFlight) -> bool {
        let disk = self.driver.world.disk(io.disk);
        let sector = self.space.promise.record_offset / u64::from(disk.platter().sector_size());
        let covers = disk.io(io.io).is_ok_and(|it| (it.start()..it.start() + it.count()).contains(&sector));
        io.host == CONTENDER && !io.write && covers
    }
}
