//! One run of a simulation, as its test sees it.

use super::Error;
use crate::internal::describe::run::refresh_story;
use crate::{Reply, View};
use model::Instant;
use model::setup::{Host, ResourceIx};
use scenario_run::by_hand::Order;
use scenario_run::driver::Halt;
use scenario_run::view;
use scenarios::{DrivenRun, Trace, Verdict};
use std::fmt;
use std::time::Duration;

/// The hosts and disks of one run of a [`Sim`](crate::Sim). Time stands still unless a method advances it.
///
/// Each method that returns a `Result` fails for an unknown name, and as soon as an invariant is violated. Pass such errors on
/// with `?`, and `Sim::run` adds the seed and the trace.
///
/// **The scenario's `[run] duration` bounds the test**, so that no loop waits for ever. It is 5 to 15 minutes by default. After
/// it, the simulator repairs all faults and checks that the cluster recovers. If the test has caused a fault or sent a request,
/// only [`run_to_end`](Cluster::run_to_end) goes that far, and all else fails at the duration.
#[non_exhaustive]
pub struct Cluster<'a> {
    run: DrivenRun<'a>,
    seed: u64,
    /// The time and the actions of the run when the test last tried to advance it, and how often it has tried then.
    standstill: ((Instant, u64), u32),
}

/// So many calls in a row may advance nothing.
const STANDSTILL_MAX: u32 = 10_000;

/// An acquire or a release that was sent. Ask its [`Cluster`] for the [`reply`](Cluster::reply).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Request {
    seed: u64,
    number: usize,
}

impl<'a> Cluster<'a> {
    pub(super) fn new(run: DrivenRun<'a>, seed: u64) -> Cluster<'a> {
        Cluster { run, seed, standstill: ((Instant::START, 0), 0) }
    }

    pub(super) fn into_run(self) -> DrivenRun<'a> {
        self.run
    }
}

/// # Look
impl Cluster<'_> {
    /// Returns the present state of the hosts, the leases and the disk.
    pub fn view(&self) -> View<'_> {
        view::of(&self.run.driver.run().world, self.run.driver.clock())
    }

    /// Returns the simulated time since the run began.
    pub fn elapsed(&self) -> Duration {
        self.view().elapsed()
    }

    /// Returns the seed of this run. If your test needs random numbers, derive them from it.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the run so far. Its text is a file for `leaselab replay` and `leaselab report`.
    pub fn trace(&self) -> Trace {
        let mut trace = self.run.trace(self.run.driver.run().verdict.as_ref().unwrap_or(&Verdict::Holds));
        super::with_own_stack(|| refresh_story(&mut trace));
        trace
    }
}

/// # Advance time
impl Cluster<'_> {
    /// Lets the next thing happen, such as the end of one I/O. Returns false if the scenario has ended. A loop that
    /// ignores that gets an error soon after.
    #[track_caller]
    pub fn step(&mut self) -> Result<bool, Error> {
        self.refuse_standstill()?;
        match self.run.driver.step(Instant::NEVER) {
            Err(Halt::Ended) if self.run.driver.run().verdict == Some(Verdict::Holds) => Ok(false),
            Err(halt) => Err(self.error(&halt)),
            Ok(_) => Ok(true),
        }
    }

    /// Lets this much time pass.
    #[track_caller]
    pub fn run_for(&mut self, time: Duration) -> Result<(), Error> {
        self.refuse_standstill()?;
        let end = self.after(time);
        while self.step_until(end)? {}
        Ok(())
    }

    /// Advances step by step until `is_reached` returns true. Fails if that takes longer than `limit`, counted from now.
    #[track_caller]
    pub fn run_until(&mut self, limit: Duration, mut is_reached: impl FnMut(&View<'_>) -> bool) -> Result<(), Error> {
        self.refuse_standstill()?;
        let (end, mut has_time) = (self.after(limit), true);
        while !is_reached(&self.view()) {
            if !has_time {
                return Err(Error::mistake(format_args!(
                    "expected the condition of run_until to hold within {limit:?}, found {:?}",
                    self.view()
                )));
            }
            has_time = self.step_until(end)?;
        }
        Ok(())
    }

    /// Runs the rest of the scenario, as `leaselab simulate` does. Its recovery phase also undoes the faults of the test.
    #[track_caller]
    pub fn run_to_end(&mut self) -> Result<(), Error> {
        self.refuse_standstill()?;
        let result = self.run.driver.finish();
        self.checked(result)
    }
}

/// # Cause faults
///
/// These take no time. They do nothing if the host is in that state already, as it may be after a random fault.
impl Cluster<'_> {
    /// Cuts the power of a host until [`boot`](Cluster::boot). Its leases stay on the disk, and its writes in flight may still land.
    #[track_caller]
    pub fn crash(&mut self, host: &str) -> Result<(), Error> {
        self.obey(Order::Crash(self.host(host)?))
    }

    /// Switches a host on. It can acquire once it [has joined](View::has_joined).
    #[track_caller]
    pub fn boot(&mut self, host: &str) -> Result<(), Error> {
        self.obey(Order::Boot(self.host(host)?))
    }

    /// Lets all I/O of a host hang until [`restore`](Cluster::restore). After eight io_timeouts without a renewal, its sanlock
    /// kills the processes that hold leases.
    #[track_caller]
    pub fn cut(&mut self, host: &str) -> Result<(), Error> {
        self.obey(Order::Cut(self.host(host)?))
    }

    /// Gives a host its storage back. The I/O that has hung goes on.
    #[track_caller]
    pub fn restore(&mut self, host: &str) -> Result<(), Error> {
        self.obey(Order::Restore(self.host(host)?))
    }
}

/// # Use leases
///
/// The test has one process for each host and lease. That process holds the lease until it releases it or dies: with its host,
/// or because sanlock kills it. Nothing tells the test of that, so look at [`View::owners`].
///
/// A refusal is a [`Reply`], and no error. A request fails if its host [is down](View::is_up), or still has an open request for
/// that lease.
impl Cluster<'_> {
    /// Asks for a lease exclusively, and advances time until the reply. If the owner has stopped renewing, sanlock may wait for
    /// minutes before it answers.
    #[track_caller]
    pub fn acquire(&mut self, host: &str, lease: &str) -> Result<Reply, Error> {
        let request = self.start_acquire(host, lease)?;
        self.wait(request)
    }

    /// Gives a lease up, and advances time until the reply.
    #[track_caller]
    pub fn release(&mut self, host: &str, lease: &str) -> Result<Reply, Error> {
        let request = self.start_release(host, lease)?;
        self.wait(request)
    }

    /// Sends an acquire without waiting, so that the requests of several hosts can be in flight together.
    #[track_caller]
    pub fn start_acquire(&mut self, host: &str, lease: &str) -> Result<Request, Error> {
        self.send(host, lease, Order::Acquire)
    }

    /// Sends a release without waiting.
    #[track_caller]
    pub fn start_release(&mut self, host: &str, lease: &str) -> Result<Request, Error> {
        self.send(host, lease, Order::Release)
    }

    /// Returns how a request has ended, or `None` while it is open.
    ///
    /// # Panics
    ///
    /// If the request is from the run of another seed.
    #[track_caller]
    pub fn reply(&self, request: Request) -> Option<Reply> {
        let reply = self.run.driver.replies().get(request.number).filter(|_| request.seed == self.seed);
        *reply.expect("a request belongs to the run that has sent it")
    }

    /// Advances time until a request has ended.
    #[track_caller]
    pub fn wait(&mut self, request: Request) -> Result<Reply, Error> {
        loop {
            if let Some(reply) = self.reply(request) {
                return Ok(reply);
            }
            self.step_until(Instant::NEVER)?;
        }
    }
}

impl Cluster<'_> {
    #[track_caller]
    fn host(&self, name: &str) -> Result<Host, Error> {
        known(view::host_named(self.run.driver.run().world.setup(), name))
    }

    /// Ends a loop of the test that the scenario's duration cannot end, because no time passes in it.
    #[track_caller]
    fn refuse_standstill(&mut self) -> Result<(), Error> {
        let (now, (before, calls)) = ((self.run.driver.clock(), self.run.driver.run().actions), self.standstill);
        self.standstill = (now, if now == before { calls + 1 } else { 0 });
        match self.run.driver.run().verdict {
            _ if calls < STANDSTILL_MAX || now != before => Ok(()),
            Some(_) => Err(self.error(&Halt::Ended)),
            None => Err(Error::mistake("expected time to pass, found thousands of calls at one moment")),
        }
    }

    fn after(&self, time: Duration) -> Instant {
        Instant(self.run.driver.clock().0.saturating_add(u64::try_from(time.as_micros()).unwrap_or(u64::MAX)))
    }

    #[track_caller]
    fn step_until(&mut self, end: Instant) -> Result<bool, Error> {
        let result = self.run.driver.step(end);
        self.checked(result)
    }

    #[track_caller]
    fn obey(&mut self, order: Order) -> Result<(), Error> {
        let result = self.run.driver.obey(order);
        self.checked(result)
    }

    #[track_caller]
    fn send(&mut self, host: &str, lease: &str, order: fn(Host, ResourceIx) -> Order) -> Result<Request, Error> {
        let (driver, index) = (&self.run.driver, self.host(host)?);
        let resource = known(view::lease_named(driver.run().world.setup(), lease))?;
        if !driver.run().world.is_up(index) {
            return Err(Error::mistake(format_args!(
                "expected a host that is up for a request about {lease}, found that {host} is down. Wait until the \
                 view says that it has_joined, even at the start of a run"
            )));
        }
        if driver.has_open_request(index, resource) {
            return Err(Error::mistake(format_args!(
                "expected one request at a time about {lease} on host {host}, found one that still waits for its reply"
            )));
        }
        let request = Request { seed: self.seed, number: driver.replies().len() };
        self.obey(order(index, resource)).map(|()| request)
    }

    #[track_caller]
    fn checked<T>(&self, result: Result<T, Halt>) -> Result<T, Error> {
        match result {
            Ok(value) => Ok(value),
            Err(halt) => Err(self.error(&halt)),
        }
    }

    #[track_caller]
    fn error(&self, halt: &Halt) -> Error {
        match (halt, &self.run.driver.run().verdict) {
            (Halt::Refused(why), _) => Error::mistake(format_args!("the scenario does not allow this fault: {why}")),
            (Halt::Spinning, _) => Error::mistake(
                "expected time to pass, found thousands of requests at one moment. A refusal can be immediate, so call run_for \
                 before you try again",
            ),
            (_, Some(verdict)) if !verdict.holds() => Error::mistake(verdict),
            _ => Error::mistake(format_args!(
                "the scenario's time is over after {} s. If the test needs more, raise [run] duration",
                self.elapsed().as_secs()
            )),
        }
    }
}

// Unlike a closure for `map_err`, this keeps the location of the caller.
#[track_caller]
fn known<T>(found: Result<T, String>) -> Result<T, Error> {
    match found {
        Ok(found) => Ok(found),
        Err(why) => Err(Error::mistake(why)),
    }
}

impl fmt::Debug for Cluster<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster").field("seed", &self.seed).field("view", &self.view()).finish()
    }
}
