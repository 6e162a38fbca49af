//! Turns what a real sanlock does into the events that the engine (the simulated daemon) would report. Properties and
//! the scripts of scenarios need these events. They come from the daemon's I/O, sleeps, messages and answers, and never
//! from its log, whose words any commit may change.

mod lockspace;
mod main_loop;
mod transfers;
mod worker;

use crate::protocol::{self, LockspaceStatus};
use crate::system::notes::{FileId, Io, Note};
use lease_core::Refusal;
use lease_core::api::{DiskId, EngineEvent, IoResult, LsId, Output, Place, Request, Slot, Task};
use lease_core::format::{Name, RequestRecord};
use lease_core::numbers::{Generation, Lver, Second, Time};
use lockspace::Lockspace;
use main_loop::MainLoop;
use model::external::Effect;
use std::collections::{BTreeMap, BTreeSet};
use transfers::{Transfer, Transfers};
use worker::Worker;

/// Something that a task has done.
enum Step<'a> {
    Issued(&'a Io),
    /// The task has taken the result of its latest I/O. Results of earlier ones have no meaning for it.
    Collected(&'a Transfer),
    /// The task has given up waiting for its latest I/O.
    TimedOut,
    /// The task has waited in vain for one of the I/Os that it had given up before.
    WaitedInVain,
    Sleeps {
        is_random: bool,
    },
    /// The task has sent a message to wdmd or to the helper process. If it is a TEST_LIVE, it has an expiry.
    Sent {
        to: FileId,
        expiry: Option<Second>,
    },
    Ended,
}

/// The state that is needed to turn further steps into events.
#[derive(Default)]
pub(crate) struct Events {
    transfers: Transfers,
    main_loop: MainLoop,
    lockspaces: BTreeMap<LsId, Lockspace>,
    /// By the number of the worker.
    workers: BTreeMap<u8, Worker>,
    /// The version that each resource was last acquired with, by the names of lockspace and resource.
    versions: BTreeMap<(Name, Name), Lver>,
    /// The names of the resource that was last acquired at each place.
    names: BTreeMap<Place, (Name, Name)>,
    /// The registered connections that their clients have closed during a request.
    abandoned: BTreeSet<FileId>,
    /// The request record that the resource thread has just read, and the place of its resource.
    examined: Option<(Place, RequestRecord)>,
}

fn effect(event: EngineEvent) -> Effect {
    Effect::Output(Output::Event(event))
}

impl Events {
    /// Returns the task of a thread that `creator` has created. Apart from the main thread, only a worker creates
    /// threads: that of the lockspace that it is adding. The lockspace gets the lowest free number.
    pub(crate) fn add_lockspace(&mut self, creator: Task) -> Task {
        let id = LsId((0..u8::MAX).find(|id| !self.lockspaces.contains_key(&LsId(*id))).unwrap_or(u8::MAX));
        let name = match self.worker(creator).and_then(|worker| worker.request()) {
            Some(Request::AddLockspace { name, .. }) => Some(*name),
            _ => None,
        };
        self.lockspaces.insert(id, Lockspace::new(id, name, creator));
        Task::Lockspace(id)
    }

    /// Returns the number and the generation of the lockspace with this name. Both are zero if there is none.
    pub(crate) fn lockspace_named(&self, name: &Name) -> (LsId, Generation) {
        let found = self.lockspaces.iter().find(|(_, lockspace)| lockspace.is_named(name));
        found.map_or((LsId(0), Generation(0)), |(id, lockspace)| (*id, lockspace.generation()))
    }

    /// Returns and remembers the version with which a task grants the resource `key`: the version that the worker has
    /// just won, or else the last version of that resource. sanlock's answer does not contain it.
    pub(crate) fn record_grant(&mut self, task: Task, key: (Name, Name)) -> Lver {
        let won = self.worker(task).and_then(Worker::take_version);
        self.names.extend(won.map(|(place, _)| (place, key)));
        let version = self.versions.entry(key).or_default();
        *version = won.map_or(*version, |(_, lver)| lver);
        *version
    }

    /// Returns the version with which a resource was last acquired. `key` has the names of its lockspace and of the
    /// resource. Zero: it was never acquired.
    pub(crate) fn version(&self, key: &(Name, Name)) -> Lver {
        self.versions.get(key).copied().unwrap_or_default()
    }

    /// Returns the worker whose thread is `task`. `None`: the task is another thread.
    fn worker(&mut self, task: Task) -> Option<&mut Worker> {
        let Task::Worker(number) = task else { return None };
        Some(self.workers.entry(number).or_insert_with(|| Worker::new(number, None)))
    }

    /// Follows a request of which `task` has read a part from `connection`.
    pub(crate) fn on_request(&mut self, task: Task, connection: FileId, request: &Request) {
        if let Request::RemLockspace { name, .. } = request {
            self.lockspaces.values_mut().for_each(|each| each.is_asked_to_leave |= each.is_named(name));
        }
        if let Some(worker) = self.worker(task) {
            worker.serve(connection, request);
        }
    }

    /// Follows the answer of `task` to a request. If the request was a join, the answer ends it.
    pub(crate) fn on_answer(&mut self, task: Task, refusal: Option<Refusal>, effects: &mut Vec<Effect>) {
        self.worker(task).into_iter().for_each(Worker::end_command);
        let joining = self.lockspaces.iter_mut().find(|(_, lockspace)| lockspace.is_added_by(task));
        let Some((&id, lockspace)) = joining else { return };
        effects.extend(lockspace.end_join(refusal).map(effect));
        if refusal.is_some() {
            self.lockspaces.remove(&id);
        }
    }

    /// Notes that no answer will show how the request on `connection` ends.
    pub(crate) fn on_abandoned(&mut self, connection: FileId) {
        self.abandoned.insert(connection);
    }

    /// Keeps the result of the I/O in `slot` until its task collects it.
    pub(crate) fn on_io_completed(&mut self, slot: Slot, result: IoResult, now: Time) {
        self.transfers.complete(slot, result, now);
    }

    /// Follows the end of a thread that another one has joined. If it was that of a lockspace in use, the daemon now
    /// forgets the lockspace.
    pub(crate) fn on_reaped(&mut self, task: Task, effects: &mut Vec<Effect>) {
        if let Task::Lockspace(id) = task
            && let Some(left) = self.lockspaces.get(&id).and_then(Lockspace::left)
        {
            effects.push(effect(left));
            self.lockspaces.remove(&id);
        }
    }

    /// Follows the kernel's note of something that `task` has done, and appends the events that it shows.
    pub(crate) fn on_note(&mut self, task: Task, note: &Note, now: Time, effects: &mut Vec<Effect>) {
        let collected;
        let step = match *note {
            Note::Issued(ref io) => {
                self.transfers.issue(task, io, now);
                Step::Issued(io)
            }
            Note::Collected { slot } => {
                let Some(transfer) = self.transfers.collect(task, Slot(slot)) else { return };
                collected = transfer;
                Step::Collected(&collected)
            }
            Note::IoTimedOut if self.transfers.is_comparing(task) => return,
            Note::IoTimedOut if self.transfers.give_up(task) => Step::TimedOut,
            Note::IoTimedOut => Step::WaitedInVain,
            Note::Sleeps { is_random } => Step::Sleeps { is_random },
            Note::Sent(to, ref bytes) => {
                Step::Sent { to, expiry: protocol::decode_test_live(bytes).map(|[_, end]| end) }
            }
            Note::Received { ref bytes, .. } => return self.main_loop.is_asked_to_end |= protocol::is_shutdown(bytes),
            Note::Ended => {
                self.transfers.forget(task);
                Step::Ended
            }
            _ => return,
        };
        let mut events = Vec::new();
        match task {
            Task::Lockspace(id) => {
                self.lockspaces.get_mut(&id).into_iter().for_each(|it| it.follow(&step, &mut events))
            }
            Task::Worker(number) => {
                let worker = self.workers.entry(number).or_insert_with(|| Worker::new(number, None));
                let generation_in = |name: &Name| {
                    self.lockspaces.values().find(|lockspace| lockspace.is_named(name)).map(Lockspace::generation)
                };
                worker.follow(&step, &generation_in, &mut events);
                // The lease may become an orphan, whose version a later adoption needs.
                if let Some((_, key)) = worker.contends_for().filter(|(from, _)| self.abandoned.contains(from)) {
                    self.record_grant(task, key);
                }
            }
            Task::Resource => events.extend(self.follow_resource_thread(&step)),
            Task::Main => self.main_loop.follow(&step, &mut self.lockspaces, &mut events),
        }
        effects.extend(events.into_iter().map(effect));
    }

    /// Returns the event that the daemon heeds a request, which asks it to give a resource up: the resource thread has
    /// read the request's record, and then tells the helper process to signal the holder.
    fn follow_resource_thread(&mut self, step: &Step<'_>) -> Option<EngineEvent> {
        match step {
            Step::Issued(_) => self.examined = None,
            Step::Collected(transfer) => {
                let record = RequestRecord::read(&transfer.first_sector()?).ok()?;
                // The request record is the second sector. So the area begins one length earlier.
                let Io { disk, offset, length, .. } = transfer.io;
                self.examined = Some((Place { disk: DiskId(disk), offset: offset.saturating_sub(length) }, record));
            }
            Step::Sent { .. } => {
                let (place, RequestRecord { lver: wanted, force_mode, .. }) = self.examined.take()?;
                // Version 0: no client is known to have acquired the resource.
                let held = self.names.get(&place).map_or(Lver(0), |key| self.version(key));
                return Some(EngineEvent::Heeded { place, held, wanted, force_mode });
            }
            _ => {}
        }
        None
    }

    /// Follows the main thread's return to a `poll` that ends at `until`, in microseconds.
    pub(crate) fn on_poll(&mut self, until: u64, now: Time, effects: &mut Vec<Effect>) {
        self.main_loop.on_poll(until, now, &mut self.lockspaces, effects);
    }

    pub(crate) fn on_main_thread_waits(&mut self, effects: &mut Vec<Effect>) {
        self.main_loop.on_wait(&mut self.lockspaces, effects);
    }

    /// Whether only the daemon's status can tell what its main loop has just done: see [`Events::end_tick`].
    pub(crate) fn needs_status(&self) -> bool {
        self.main_loop.needs_status()
    }

    /// Inserts the events of the main loop's last tick into `effects`, given what the daemon says of its lockspaces.
    pub(crate) fn end_tick(&mut self, status: &[LockspaceStatus], effects: &mut Vec<Effect>) {
        self.main_loop.end_tick(status, &mut self.lockspaces, effects);
    }
}
