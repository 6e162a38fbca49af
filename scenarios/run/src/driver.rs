//! Lets a user's test advance a run entry by entry, and give [orders](crate::by_hand) in between.
//!
//! To pause, the driver only looks at the queue. An entry for the pause would draw a random number. So a run without orders
//! has the events of its seed.

use crate::actors::Simulation;
use crate::by_hand::{self, Order, Reply};
use crate::context::Phase;
use crate::outcome::Verdict;
use crate::report::RunReport;
use crate::steps::QueuedStep;
use model::setup::{Host, ResourceIx};
use model::{Illegal, Instant};

/// Why a run cannot do what its test wants.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Halt {
    /// The run has its verdict.
    Ended,
    /// The duration of the scenario is over. The recovery phase would undo the orders of the test.
    Duration,
    Refused(Illegal),
    /// The test keeps giving orders, and lets no time pass.
    Spinning,
}

const ORDERS_AT_ONCE_MAX: u32 = 2_000;

pub struct Driver<'a> {
    run: Simulation<'a>,
    /// The time of the test. After a pause, it is later than that of the run.
    clock: Instant,
    /// The time of the last order, and how many were given then.
    orders: (Instant, u32),
}

impl<'a> Driver<'a> {
    pub fn new(run: Simulation<'a>) -> Driver<'a> {
        Driver { run, clock: Instant::START, orders: (Instant::START, 0) }
    }

    pub fn run(&self) -> &Simulation<'a> {
        &self.run
    }

    pub fn clock(&self) -> Instant {
        self.clock
    }

    pub fn has_orders(&self) -> bool {
        self.run.is_driven
    }

    /// Carries out the next entry and returns true. If that is due after `limit`, only advances the clock to the limit.
    pub fn step(&mut self, limit: Instant) -> Result<bool, Halt> {
        if self.run.verdict.is_some() {
            return Err(Halt::Ended);
        }
        match self.run.queue.peek() {
            Some((at, _)) if at > limit => {
                self.clock = self.clock.max(limit);
                return Ok(false);
            }
            Some((at, QueuedStep::Heal)) if self.run.is_driven => {
                self.clock = self.clock.max(at);
                return Err(Halt::Duration);
            }
            _ => self.advance(1),
        }
        self.fail_with_run().map(|()| true)
    }

    /// Runs the rest of the scenario, with its recovery phase.
    pub fn finish(&mut self) -> Result<(), Halt> {
        self.advance(u64::MAX);
        self.fail_with_run()
    }

    /// Carries out an order at the time of the test, before all else that is due then.
    pub fn obey(&mut self, order: Order) -> Result<(), Halt> {
        if self.run.phase == Phase::Liveness && self.run.verdict.is_none() {
            return Err(Halt::Duration);
        }
        if self.run.verdict.is_some() {
            return Err(Halt::Ended);
        }
        self.orders = (self.clock, if self.orders.0 == self.clock { self.orders.1 + 1 } else { 1 });
        if self.orders.1 > ORDERS_AT_ONCE_MAX {
            return Err(Halt::Spinning);
        }
        let entry = self.run.queue.entry(QueuedStep::ByHand);
        self.run.queue.put(entry, self.clock, 0);
        (self.run.is_driven, self.run.actors.by_hand.order) = (true, Some(order));
        while self.run.actors.by_hand.order.is_some() {
            if let Err(halt) = self.step(Instant::NEVER) {
                self.run.actors.by_hand.order = None;
                return Err(halt);
            }
        }
        self.run.actors.by_hand.refusal.take().map_or(Ok(()), |why| Err(Halt::Refused(why)))
    }

    /// Ends the run where it is, and returns its report.
    pub fn into_report(mut self) -> RunReport {
        self.run.verdict.get_or_insert(Verdict::Holds);
        self.run.into_report()
    }

    /// By the number of each request. `None`: it is open.
    pub fn replies(&self) -> &[Option<Reply>] {
        &self.run.actors.by_hand.replies
    }

    pub fn has_open_request(&self, host: Host, lease: ResourceIx) -> bool {
        let state = &self.run.actors.by_hand;
        state.processes.get(&(host, lease)).is_some_and(|process| state.open.contains_key(&(host, *process)))
    }

    fn advance(&mut self, entries: u64) {
        self.run.run_entries(entries, u64::MAX, &mut |_| true);
        self.clock = self.clock.max(self.run.now);
        by_hand::note_lost_requests(&mut self.run);
    }

    fn fail_with_run(&self) -> Result<(), Halt> {
        if self.run.verdict.as_ref().is_some_and(|verdict| !verdict.holds()) { Err(Halt::Ended) } else { Ok(()) }
    }
}
