//! Takes a real engine through its join, so that a space without time can begin with hosts that are in the lockspace.

use super::host::{BallotHost, Client, NOON, REQUEST, ResourceContext};
use lease_core::Engine;
use lease_core::api::{
    Answer, ClientId, Input, IoResult, Order, Orders, Output, PreviousRun, ReadData, Request, Task, WatchdogAnswer,
    WatchdogMessage,
};
use lease_core::format::DeltaLease;
use lease_core::numbers::{Generation, Stamp};
use std::sync::Arc;

impl ResourceContext {
    /// Returns a host that is up and has joined with this generation. Its client is idle, and may ask `acquires` times
    /// (`None`: any number).
    pub(super) fn joined_host(&self, host: u8, generation: Generation, acquires: Option<u8>) -> BallotHost {
        BallotHost { acquires, ..self.joined_over(host, generation, Stamp::FREE) }
    }

    /// Returns a host that has just joined, with its clock at noon. Its engine really executes the join, and finds a
    /// record of the previous generation with this stamp.
    pub(super) fn joined_over(&self, host: u8, generation: Generation, timestamp: Stamp) -> BallotHost {
        let engine = self.try_join(host, generation, timestamp, &mut |_| ());
        assert!(engine.is_some(), "nothing is in the way of this join");
        BallotHost { generation, engine, client: Client::Idle, acquires: None, wakes: Vec::new(), flights: Vec::new() }
    }

    /// Stands in for the disk and the watchdog. `disturb` may change the result of each I/O. `None`: the join has failed.
    pub(super) fn try_join(
        &self,
        host: u8,
        generation: Generation,
        timestamp: Stamp,
        disturb: &mut dyn FnMut(&mut IoResult),
    ) -> Option<Engine> {
        let mut config = self.setup.hosts[usize::from(host)].config.clone();
        if self.has_one_worker {
            // The only client has one request at a time.
            config.parameters.workers = 1;
            // Each further attempt of a shared acquire is like the second one, and like a new request.
            config.parameters.shared_retries = config.parameters.shared_retries.min(1);
        }
        let (space, place, geometry) = self.lockspace();
        let (sector_size, space_align) = (geometry.sector(), geometry.align());
        let previous = Generation(generation.0 - 1);
        let record = DeltaLease { timestamp, ..self.delta_lease(host, previous) };
        let mut own_sector = record.sector(&lease_core::format::Bitmap::EMPTY);
        let mut out = Orders::new();
        let mut now = NOON;
        let mut engine = Engine::boot(config, PreviousRun::Gone, now, &mut Vec::new());
        let request = Request::AddLockspace {
            name: space,
            host_id: self.ids[usize::from(host)],
            place,
            io_timeout: self.io_timeout(host),
        };
        engine.step(now, Input::Request { id: REQUEST, client: ClientId::ADMIN, request }, &mut out);
        // Each round answers the engine's outputs. If none needs an answer, time jumps to the next wake-up.
        loop {
            let mut wake = None;
            let mut answers = Vec::new();
            for order in out.drain() {
                let output = match order {
                    Order::Output(output) => output,
                    // No other host writes this record, so the comparison succeeds.
                    Order::CompareAndWrite { task, slot, disk, offset, length, bytes, .. } => {
                        Output::Write { task, slot, disk, offset, length, bytes }
                    }
                    _ => unreachable!("no I/O of this join times out"),
                };
                match output {
                    Output::Read { slot, disk, offset, length, .. } => {
                        let is_own = length != space_align && offset == self.delta_offset(host);
                        assert!(
                            disk == place.disk && (is_own || offset == place.offset),
                            "a join stays in its lockspace"
                        );
                        // The first record of the lockspace gives its sizes, and says nothing about this host.
                        let sector = match is_own || length == space_align {
                            true => own_sector.clone(),
                            false => self.delta_lease(host, Generation(0)).sector(&lease_core::format::Bitmap::EMPTY),
                        };
                        // All other sectors of the read are empty.
                        let before = if length == space_align { self.ids[usize::from(host)].0 - 1 } else { 0 };
                        let after = length / u64::from(sector_size) - before - 1;
                        let runs = vec![(before as u32, Arc::default()), (1, sector), (after as u32, Arc::default())];
                        let runs = runs.into_iter().filter(|(count, _)| *count > 0).collect();
                        answers
                            .push(Input::IoDone { slot, result: IoResult::Read(ReadData { unit: sector_size, runs }) });
                    }
                    Output::Write { slot, bytes, disk, offset, length, .. } => {
                        assert!(
                            (disk, offset, length) == (place.disk, self.delta_offset(host), sector_size.into()),
                            "a join writes only its own record"
                        );
                        own_sector = bytes;
                        answers.push(Input::IoDone { slot, result: IoResult::Written });
                    }
                    Output::Watchdog { lockspace, message: WatchdogMessage::Connect | WatchdogMessage::Arm { .. } } => {
                        let timeout = self.setup.hosts[usize::from(host)].config.parameters.watchdog_fire_timeout;
                        let answer = WatchdogAnswer::Ready { fire_timeout: timeout as u32 };
                        answers.push(Input::Watchdog { lockspace, answer });
                    }
                    Output::WakeWithin { task, earliest, .. } if task != Task::Main => wake = Some((task, earliest)),
                    Output::Reply { result, .. } => {
                        assert!(matches!(result.ok()?, Answer::Joined { .. }), "a join succeeds or fails");
                        // The main loop consumes what the join has read. From here on, the space says who is alive.
                        engine.step(now, Input::Wake { task: Task::Main }, &mut Orders::new());
                        engine.assume_observed(NOON, &space, []);
                        self.set_to_noon(&mut engine);
                        return Some(engine);
                    }
                    _ => {}
                }
            }
            for answer in &mut answers {
                if let Input::IoDone { result, .. } = answer {
                    disturb(result);
                }
            }
            match (answers.is_empty(), wake) {
                (true, Some((task, earliest))) => {
                    now = now.max(earliest);
                    engine.step(now, Input::Wake { task }, &mut out);
                }
                (true, None) => unreachable!("a join waits for something"),
                (false, _) => answers.into_iter().for_each(|input| engine.step(now, input, &mut out)),
            }
        }
    }
}
