//! Follows a path of a volume group's state space in the simulator's world, so that the path becomes an ordinary run.
//! Each call of the path is made in the world, where engines must grant the leases that the ideal sanlock has granted.
//! Where the space lets a host fail or expire, the world waits for the timeouts.

use super::parts::{EIO, Reply, path_of};
use super::state::{Action as Chosen, State, Step};
use super::{GROUP, Lvm};
use crate::action::Action;
use crate::checker::driver::Driver;
use crate::checker::{FollowError, small};
use crate::event::{Event, Sink};
use crate::instant::Instant;
use crate::lvm::{Call, LvmStep, WriteStage};
use crate::setup::{Host, LvmSetup, Process, ResourceIx};
use crate::world::World;
use lease_core::api::{DiskId, Request};
use sim_disk::PathState;
use std::cell::Cell;

/// One second, in microseconds.
const SECOND: u64 = 1_000_000;
/// How often a wait checks whether it is over, in microseconds.
const POLL: u64 = SECOND / 100;

/// Repeats a path in the simulator's world, step by step. See [`Space::follow`](crate::checker::Space::follow).
pub(super) fn follow_path(
    space: &Lvm,
    start: &State,
    path: &[Chosen],
    world: &mut World,
    sink: &mut dyn Sink,
) -> Result<(), FollowError> {
    let heard = Heard::default();
    let mut listener = Listener { heard: &heard, sink };
    let mut walk = Walk { space, heard: &heard, driver: Driver::new(world, &mut listener) };
    small::follow(space, start, path, walk.begin(), |state, action, _| walk.step(state, action))
}

/// What a walk needs from the events of the world.
#[derive(Default)]
struct Heard {
    /// Whether the last request has succeeded. `None`: it has no answer yet.
    is_granted: Cell<Option<bool>>,
    /// The number of the last write.
    write: Cell<u64>,
}

/// Fills in [`Heard`], and passes all events on.
struct Listener<'a> {
    heard: &'a Heard,
    sink: &'a mut dyn Sink,
}

impl Sink for Listener<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Told { result, .. } => self.heard.is_granted.set(Some(result.is_ok())),
            Event::VolumeWrite { write, stage: WriteStage::Issued, .. } => self.heard.write.set(*write),
            _ => {}
        }
        self.sink.event(at, event);
    }
}

/// One attempt to repeat a path in the simulator's world.
struct Walk<'a> {
    space: &'a Lvm,
    heard: &'a Heard,
    driver: Driver<'a>,
}

impl Walk<'_> {
    /// Boots all hosts, and makes the calls that lead to the initial state. Then waits until all hosts know each other.
    fn begin(&mut self) -> Result<(), String> {
        self.space.hosts().try_for_each(|host| self.driver.act(Action::PowerOn { host }))?;
        let mut calls = Vec::new();
        self.space.opening(&mut |host, call, reply| calls.push((host, call.clone(), reply.clone())));
        calls.into_iter().try_for_each(|(host, call, reply)| self.call(host, call, &reply, false))?;
        self.wait(self.time_to_notice())
    }

    /// Does in the world what one action of the path does.
    fn step(&mut self, state: &State, action @ Chosen { host, step }: Chosen) -> Result<(), String> {
        let (space, mut calls) = (self.space, Vec::new());
        // The step is taken once more, to learn its calls.
        state.after(space, action, &mut |_, call, reply| calls.push((call.clone(), reply.clone())));
        let (config, io_timeout) = (&space.setup.hosts[usize::from(host.0)].config, space.setup.longest_io_timeout());
        match step {
            Step::Run { .. } | Step::StartLvmlockd => {}
            Step::Write(lock) => self.write(host, lock)?,
            // Only for fencing must the others have noticed it. A longer wait would come close to the watchdog.
            Step::Fail => {
                let more = if space.group().persist { self.time_to_notice() } else { 2 };
                self.wait(config.parameters.failure_age(io_timeout) + more)?;
            }
            Step::Reset => self.wait_until("no watchdog fires", |walk| !walk.driver.world.is_up(host))?,
            Step::Expire => self.wait(config.parameters.watchdog_fire_timeout + self.time_to_notice() + io_timeout)?,
            Step::Mend(disk) => self.set_path(host, disk, PathState::Open)?,
            Step::SeemFailed | Step::Revive => return Err("the moment of a renewal cannot be chosen".to_owned()),
            Step::Boot => self.driver.act(Action::PowerOn { host })?,
            Step::Cut(disk) => self.set_path(host, disk, PathState::Failing(EIO))?,
            Step::LosePower => self.driver.act(Action::PowerLoss { host })?,
            Step::KillLvmlockd => {
                let process = LvmSetup::connection(GROUP);
                if self.driver.world.process(host, process).is_some() {
                    self.driver.act(Action::Exit { host, process })?;
                }
            }
            Step::ForgetKeys => {
                space.group().disks.iter().try_for_each(|disk| self.driver.act(Action::ForgetKeys { disk: *disk }))?;
            }
        }
        // Only the first call that is not silent meets the I/O error.
        let mut fails = matches!(step, Step::Run { fails: true, .. });
        for (call, reply) in calls {
            let fails = !space.is_silent(&call) && std::mem::take(&mut fails);
            self.call(host, call, &reply, fails)?;
        }
        self.wait(1)
    }

    /// Makes a call that has received this reply in the space. `fails`: whether the path fails during the call.
    fn call(&mut self, host: Host, call: Call, reply: &Reply, fails: bool) -> Result<(), String> {
        match call {
            Call::Connect(process) => self.driver.act(Action::Spawn { host, process }),
            Call::Disconnect(process) => self.driver.act(Action::Exit { host, process }),
            Call::Ask(process, request) if fails => {
                let disk = self.space.lock_disk();
                let before = self.driver.world.disk(disk).path(path_of(host));
                self.set_path(host, disk, PathState::Failing(EIO))?;
                self.ask(host, process, request, false)?;
                before.map_or(Ok(()), |state| self.set_path(host, disk, state))
            }
            Call::Ask(process, request) => self.ask(host, process, request, reply.is_ok()),
            Call::Step(LvmStep::Write { lock }) => self.write(host, lock),
            // The world has no action for a step that is refused.
            Call::Step(_) if reply.is_err() => Ok(()),
            Call::Step(step) => self.driver.act(Action::Lvm { host, step }),
            Call::Pause | Call::Work | Call::KillCommand(_) => self.wait(1),
        }
    }

    /// Sends a request, and waits for its answer. Fails if the space has granted a lease and the engine does not, or
    /// the other way round.
    fn ask(&mut self, host: Host, process: Option<Process>, request: Request, is_granted: bool) -> Result<(), String> {
        let must_agree = matches!(request, Request::Acquire { .. } | Request::Convert { .. });
        self.heard.is_granted.set(None);
        self.driver.act(Action::Ask { host, process, request })?;
        self.wait_until("a request gets no answer", |walk| walk.heard.is_granted.get().is_some())?;
        match self.heard.is_granted.get() {
            Some(true) if must_agree && !is_granted => Err("the engine grants a lock that the space refuses".into()),
            Some(false) if must_agree && is_granted => Err("the engine refuses a lock that the space grants".into()),
            _ => Ok(()),
        }
    }

    /// Writes to what a host has open. The write lands if the disk takes it.
    fn write(&mut self, host: Host, lock: ResourceIx) -> Result<(), String> {
        self.driver.act(Action::Lvm { host, step: LvmStep::Write { lock } })?;
        let write = self.heard.write.get();
        if self.driver.world.may(self.driver.at(), &Action::GuestLands { host, write }).is_err() {
            return self.driver.act(Action::GuestFails { host, write });
        }
        self.driver.act(Action::GuestLands { host, write })?;
        self.driver.act(Action::GuestDone { host, write })
    }

    fn set_path(&mut self, host: Host, disk: DiskId, state: PathState) -> Result<(), String> {
        self.driver.act(Action::SetPath { host, disk, state })
    }

    /// Returns the seconds after which all hosts have seen a renewal, and have seen its age once more.
    fn time_to_notice(&self) -> u64 {
        let setup = &self.space.setup;
        2 * setup.hosts[0].config.parameters.renewal_interval(setup.longest_io_timeout()) + 2
    }

    fn wait(&mut self, seconds: u64) -> Result<(), String> {
        self.finish_io()?;
        self.driver.advance_to(self.driver.at().after_micros(seconds * SECOND))?;
        self.finish_io()
    }

    /// Lets time pass until `is_over`, or until a violation. Fails with `why` after more than any timeout.
    fn wait_until(&mut self, why: &str, is_over: impl Fn(&Self) -> bool) -> Result<(), String> {
        let setup = &self.space.setup;
        let longest = 2 * setup.hosts[0].config.dead_age(setup.longest_io_timeout());
        let deadline = self.driver.at().after_micros(longest * SECOND);
        loop {
            self.finish_io()?;
            if is_over(self) || self.driver.world.violation().is_some() {
                return Ok(());
            }
            if self.driver.at() > deadline {
                return Err(why.to_owned());
            }
            self.driver.advance_to(self.driver.at().after_micros(POLL))?;
        }
    }

    /// Ends the I/Os in flight, but not those that follow from them: a release that fails is repeated for ever.
    fn finish_io(&mut self) -> Result<(), String> {
        self.driver.in_flight().iter().filter(|io| !io.ghost).try_for_each(|io| self.driver.finish_io(io))
    }
}
