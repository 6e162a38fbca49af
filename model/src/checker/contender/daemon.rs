//! One host whose engine runs in whole ticks, and the executor of its steps.
//!
//! The host's clock always shows [`NOW`]: a tick makes all that it remembers older. A read that covers the owner's record
//! stays in flight until a step answers it. All other I/O ends in the step that issues it.

use super::numbers::{self, NOW};
use super::{SlowReads, situations};
use crate::setup::{HostSetup, Setup};
use lease_core::Engine;
use lease_core::api::{
    ClientId, Coverage, EngineEvent, Input, IoResult, Mode, Order, Orders, Output, PreviousRun, ReadData, Request,
    RequestId, Slot, TakeoverReason, Task, Terms, WatchdogAnswer, WatchdogMessage, errno,
};
use lease_core::format::{Bitmap, DeltaLease};
use lease_core::numbers::{Numbers, Second, Visit};
use sim_disk::Platter;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

const REQUEST: RequestId = RequestId(0);
const CLIENT: ClientId = ClientId(0);
/// The answer to a read that nothing can use any more: EIO.
const DROPPED: IoResult = IoResult::Failed(5);
/// An engine that needs more inputs within one step is taken to loop.
const INPUTS_MAX: usize = 1_000;

/// The state of such a host.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Daemon {
    /// `None`: the host is off.
    pub(super) engine: Option<Engine>,
    pub(super) client: Client,
    pub(super) wakes: BTreeMap<Task, Second>,
    /// At most one for each task, in the order of the tasks.
    pub(super) reads: Vec<Read>,
    /// The sectors that this host has written, by byte offset.
    pub(super) written: BTreeMap<u64, Arc<[u8]>>,
}

/// What the host's only client does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) enum Client {
    #[default]
    Off,
    /// It waits for a join, a release or a leave.
    Waits,
    Idle,
    Asks(Mode),
    /// It shares the lease, and asks to have it alone.
    Converts,
    Uses(Mode),
    /// The join or the conversion was refused, or the lockspace has failed. No grant follows.
    GaveUp,
}

/// A read in flight that covers the owner's record.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Read {
    pub(super) task: Task,
    pub(super) slot: Slot,
    offset: u64,
    length: u64,
    /// The record that the disk has served, if the owner has changed it since. `None`: the answer has the present one.
    pub(super) served: Option<Box<DeltaLease>>,
    /// Whether the task stands still, so that it sees the answer before it notices the time-out.
    pub(super) is_stalled: bool,
}

impl Daemon {
    pub(super) fn gave_up(&self, read: &Read) -> bool {
        self.engine.as_ref().is_some_and(|engine| engine.gave_up(read.slot))
    }

    /// Whether the task asks to be woken within the next `seconds`, and does not stand still.
    pub(super) fn is_due(&self, task: Task, seconds: u64) -> bool {
        let is_stalled = self.reads.iter().any(|read| read.task == task && read.is_stalled);
        !is_stalled && self.wakes.get(&task).is_some_and(|at| *at <= NOW.second().after(seconds))
    }

    /// Returns the disk as this host's writes have changed it.
    pub(super) fn written_over(&self, platter: &Platter) -> Platter {
        let mut platter = platter.clone();
        for (offset, bytes) in &self.written {
            write_sector(&mut platter, *offset, Arc::clone(bytes));
        }
        platter
    }
}

impl Visit for Daemon {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        if let Some(engine) = &mut self.engine {
            engine.visit(numbers);
        }
        for record in self.reads.iter_mut().filter_map(|read| read.served.as_mut()) {
            record.visit(numbers);
        }
    }
}

pub(super) fn write_sector(platter: &mut Platter, offset: u64, bytes: Arc<[u8]>) {
    platter.write(offset / u64::from(platter.sector_size()), &[(1, bytes)]);
}

/// A host during its steps.
pub(super) struct Executor<'a> {
    pub(super) daemon: Daemon,
    pub(super) setup: &'a Setup,
    pub(super) host: &'a HostSetup,
    /// The disk without this host's writes.
    pub(super) platter: &'a Platter,
    /// The byte offset of the owner's record, and whose reads of it stay in flight. `None`: all reads end at once.
    pub(super) slow_record: Option<(u64, SlowReads)>,
    /// Whether the tasks that are due run from the last to the first.
    pub(super) are_workers_first: bool,
    /// The bits of the [`situations`] so far.
    pub(super) situations: u32,
}

impl Executor<'_> {
    /// Starts a new engine, as after a reboot.
    pub(super) fn boot(&mut self) {
        let engine = Engine::boot(self.host.config.clone(), PreviousRun::Gone, NOW, &mut Vec::new());
        let written = std::mem::take(&mut self.daemon.written);
        self.daemon = Daemon { engine: Some(engine), written, ..Daemon::default() };
    }

    pub(super) fn join(&mut self) {
        self.send(Client::Waits, ClientId::ADMIN, join_request(self.setup, self.host));
    }

    pub(super) fn acquire(&mut self, mode: Mode) {
        self.send(Client::Asks(mode), CLIENT, acquire_request(self.setup, mode));
    }

    pub(super) fn convert(&mut self) {
        self.send(Client::Converts, CLIENT, convert_request(self.setup));
    }

    /// Releases the lease if the client has it, and begins to leave the lockspace.
    pub(super) fn leave(&mut self) {
        let [release, remove] = leave_requests(self.setup);
        if matches!(self.daemon.client, Client::Uses(_)) {
            self.send(Client::Waits, CLIENT, release);
        }
        self.send(Client::Waits, ClientId::ADMIN, remove);
    }

    fn send(&mut self, then: Client, client: ClientId, request: Request) {
        self.daemon.client = then;
        self.run(Some(Input::Request { id: REQUEST, client, request }));
    }

    /// Lets time pass, and then runs the tasks that are due.
    pub(super) fn pass(&mut self, seconds: u64) {
        if !self.daemon.reads.is_empty() {
            self.situations |= situations::SLOW_READ;
        }
        numbers::make_older(&mut self.daemon, seconds);
        for at in self.daemon.wakes.values_mut() {
            *at = Second(at.0 - seconds).max(NOW.second());
        }
        self.run(None);
    }

    /// Answers the read with this index.
    pub(super) fn answer(&mut self, index: usize) {
        let read = self.daemon.reads.remove(index);
        if read.is_stalled {
            self.situations |= situations::LATE_ANSWER;
        }
        if read.served.is_some() {
            self.situations |= situations::OUTDATED_ANSWER;
        }
        let result = self.read(read.offset, read.length, read.served.as_deref());
        self.run(Some(Input::IoDone { slot: read.slot, result }));
    }

    /// Passes an input to the engine, and then all that follows from it without time.
    fn run(&mut self, first: Option<Input>) {
        let (mut inputs, mut orders) = (VecDeque::from_iter(first), Orders::new());
        for _ in 0..INPUTS_MAX {
            let Some(input) = inputs.pop_front().or_else(|| self.input_that_is_due()) else { return };
            self.daemon.engine.as_mut().expect("the host is on").step(NOW, input, &mut orders);
            for order in orders.drain() {
                inputs.extend(self.execute(order));
            }
        }
        panic!("the engine does not come to rest within {INPUTS_MAX} inputs");
    }

    /// Returns the end of a read that was given up, or else the wake-up of a task. Only the thread of a lockspace can
    /// still use a read that it has given up.
    fn input_that_is_due(&mut self) -> Option<Input> {
        let daemon = &mut self.daemon;
        let is_useless = |read: &Read| daemon.gave_up(read) && !matches!(read.task, Task::Lockspace(_));
        if let Some(index) = daemon.reads.iter().position(is_useless) {
            self.situations |= situations::TIMED_OUT;
            return Some(Input::IoDone { slot: daemon.reads.remove(index).slot, result: DROPPED });
        }
        let mut due = daemon.wakes.keys().copied().filter(|task| daemon.is_due(*task, 0));
        let task = if self.are_workers_first { due.next_back() } else { due.next() }?;
        daemon.wakes.remove(&task);
        Some(Input::Wake { task })
    }

    /// Executes an order of the engine. Returns the input that it causes at once.
    fn execute(&mut self, order: Order) -> Option<Input> {
        let output = match order {
            Order::Output(output) => output,
            Order::CompareAndWrite { slot, offset, expected, bytes, .. } => {
                let platter = self.daemon.written_over(self.platter);
                if *platter.sector(offset / u64::from(platter.sector_size())) != expected {
                    return Some(Input::IoDone { slot, result: IoResult::Failed(errno::MISCOMPARE) });
                }
                self.daemon.written.insert(offset, bytes);
                return Some(Input::IoDone { slot, result: IoResult::Written });
            }
            _ => unreachable!("each compare-and-write has ended at once"),
        };
        match output {
            Output::Read { task, slot, offset, length, .. } => {
                if let Some((record, slow)) = self.slow_record
                    && (offset..offset + length).contains(&record)
                    && if matches!(task, Task::Lockspace(_)) { slow.has_scans() } else { slow.has_looks() }
                {
                    return self.keep_in_flight(Read { task, slot, offset, length, served: None, is_stalled: false });
                }
                return Some(Input::IoDone { slot, result: self.read(offset, length, None) });
            }
            Output::Write { slot, offset, bytes, .. } => {
                self.daemon.written.insert(offset, bytes);
                return Some(Input::IoDone { slot, result: IoResult::Written });
            }
            Output::Watchdog { lockspace, message: WatchdogMessage::Connect | WatchdogMessage::Arm { .. } } => {
                let fire_timeout = self.host.config.parameters.watchdog_fire_timeout as u32;
                return Some(Input::Watchdog { lockspace, answer: WatchdogAnswer::Ready { fire_timeout } });
            }
            Output::WakeWithin { task, earliest, .. } => {
                // A wake-up later in this second comes with the next tick.
                let soonest = NOW.second().after(u64::from(earliest > NOW));
                self.daemon.wakes.insert(task, earliest.second().max(soonest));
            }
            Output::NoWake { task } => drop(self.daemon.wakes.remove(&task)),
            Output::Reply { result, .. } => self.on_reply(result.is_ok()),
            Output::Event(event) => self.on_event(event),
            _ => {}
        }
        None
    }

    /// Adds a read to those in flight. Returns the end of the task's earlier read, which it has given up.
    fn keep_in_flight(&mut self, read: Read) -> Option<Input> {
        let reads = &mut self.daemon.reads;
        match reads.binary_search_by_key(&read.task, |other| other.task) {
            Ok(index) => Some(Input::IoDone { slot: std::mem::replace(&mut reads[index], read).slot, result: DROPPED }),
            Err(index) => {
                reads.insert(index, read);
                None
            }
        }
    }

    /// Returns the data of a read. `served` takes the place of the owner's present record.
    fn read(&self, offset: u64, length: u64, served: Option<&DeltaLease>) -> IoResult {
        let mut platter = self.daemon.written_over(self.platter);
        if let (Some(record), Some((place, _))) = (served, self.slow_record) {
            write_sector(&mut platter, place, record.sector(&Bitmap::EMPTY));
        }
        let unit = platter.sector_size();
        IoResult::Read(ReadData { unit, runs: platter.runs(offset / u64::from(unit), length / u64::from(unit)) })
    }

    fn on_reply(&mut self, is_success: bool) {
        self.daemon.client = match (self.daemon.client, is_success) {
            (Client::Waits, true) => Client::Idle,
            (Client::Asks(mode), true) => Client::Uses(mode),
            (Client::Converts, true) => Client::Uses(Mode::Exclusive),
            (Client::Asks(_), false) => {
                // A refused ballot leaves the lease as it was, apart from numbers that would grow for ever.
                let lease = &self.setup.resources[0];
                let area = lease.place.offset..lease.place.offset + lease.geometry.align();
                self.daemon.written.retain(|offset, _| !area.contains(offset));
                self.situations |= situations::REFUSED;
                Client::Idle
            }
            _ => Client::GaveUp,
        };
    }

    fn on_event(&mut self, event: EngineEvent) {
        match event {
            EngineEvent::Killing { failed: true, .. } => self.daemon.client = Client::GaveUp,
            EngineEvent::Run { because: TakeoverReason::OwnerDead, .. } => self.situations |= situations::DEAD_OWNER,
            EngineEvent::Coverage(Coverage::SharedHolderDead) => self.situations |= situations::DEAD_SHARER,
            EngineEvent::Coverage(Coverage::LateReadAdopted) => self.situations |= situations::ADOPTED,
            _ => {}
        }
    }
}

pub(super) fn join_request(setup: &Setup, host: &HostSetup) -> Request {
    let (space, member) = (&setup.lockspaces[0], host.memberships[0]);
    Request::AddLockspace {
        name: space.name,
        host_id: member.host_id,
        place: space.place,
        io_timeout: member.io_timeout,
    }
}

pub(super) fn acquire_request(setup: &Setup, mode: Mode) -> Request {
    let (lockspace, lease) = (setup.lockspaces[0].name, &setup.resources[0]);
    Request::Acquire { lockspace, resource: lease.name, place: lease.place, terms: Terms { mode, ..Terms::default() } }
}

pub(super) fn convert_request(setup: &Setup) -> Request {
    let (lockspace, resource) = (setup.lockspaces[0].name, setup.resources[0].name);
    Request::Convert { lockspace, resource, mode: Mode::Exclusive, nowait: false }
}

/// Returns the release of the lease, and the removal of the lockspace.
pub(super) fn leave_requests(setup: &Setup) -> [Request; 2] {
    let (lockspace, resource) = (setup.lockspaces[0].name, setup.resources[0].name);
    [Request::Release { lockspace, resource }, Request::RemLockspace { name: lockspace, unused: false }]
}
