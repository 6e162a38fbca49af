//! The state of one host: power, daemon, wdmd, watchdog device, processes, and what each of them waits for.
//!
//! A *wake-up* is a range of time in which a task wants to run again. A [`Time`] is on the host's clock, and an
//! [`Instant`] is true time, the time of the simulation.

use super::device::Watchdog;
use super::wdmd::Wdmd;
use crate::action::Part;
use crate::clock::HostClock;
use crate::external::ExternalHost;
use crate::illegal::{Due, Illegal};
use crate::instant::Instant;
use crate::setup::{Host, Process, ResourceIx};
use lease_core::Engine;
use lease_core::api::{DiskId, Input, Mode, Request, RequestId, Signal, Task};
use lease_core::format::Name;
use lease_core::numbers::{Lver, Numbers, Span, Time, Visit};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// After a stall or a clock change, an overdue wake-up or test may still take this long.
pub(super) const CATCH_UP: Span = Span::from_millis(50);

/// Everything on one host, except its clock.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct HostState {
    pub(super) on: bool,
    /// `None` if no daemon runs, or the host runs external programs.
    pub(super) engine: Option<Engine>,
    /// `None` if no wdmd runs, or the host runs external programs.
    pub(super) wdmd: Option<Wdmd>,
    /// The external programs that run in the place of `engine` and `wdmd`, if any.
    pub(super) programs: Option<Box<RunningPrograms>>,
    pub(super) device: Watchdog,
    /// The stalled parts, each with the time at which it stalled. Nearly always empty.
    pub(super) stalled: Vec<(Part, Instant)>,
    pub(super) wakes: Wakes,
    /// The commands that multipath holds. Nearly always empty.
    pub(super) held: Vec<HeldCommand>,
    /// Inputs that arrived while the main loop could not run, in order.
    pub(super) inbox: Vec<Input>,
    /// Requests without a reply, indexed by [`RequestId`].
    pub(super) asked: Vec<Option<OpenRequest>>,
    /// The live processes, by number. Boxed, because a host has few of the many machines of a cluster.
    pub(super) processes: Vec<Option<Box<ProcessState>>>,
    /// The children that ended processes have left: the number of the parent, and the resources that the child uses.
    pub(super) children: Vec<(Process, Vec<Use>)>,
    /// The new host name, if the host was reinstalled.
    pub(super) name: Option<Name>,
    /// Whether sanlock 5 was installed during the run.
    pub(super) is_upgraded: bool,
    /// Whether the host was marked dead since it booted, because its access to a disk is revoked.
    pub(super) is_locked_out: bool,
    /// Whether the next abort of a compare-and-write fails to reach the disk.
    pub(super) loses_abort: bool,
    /// How many resources the daemon held or worked on after the last step. If fewer remain, the world checks that the
    /// host's records no longer claim the resources that the daemon has given up.
    pub(super) claims: usize,
    /// Whether the host has issued no I/O since it booted. Until then, I/Os from before the boot may still land.
    pub(super) before_first_io: bool,
    /// The next deadline of the host: the latest time, and what is due then.
    pub(super) horizon: (Instant, Option<Due>),
}

/// The external programs of a host, and what the world knows of them.
#[derive(Clone)]
pub(super) struct RunningPrograms {
    /// The programs cannot be copied, so the clones of a world share them.
    host: Arc<Mutex<Box<dyn ExternalHost>>>,
    pub(super) has_daemon: bool,
    /// The earliest and the latest time at which wdmd wakes. `None`: there is no wdmd.
    pub(super) wdmd_due: Option<(Time, Time)>,
    /// Whether the daemon is about to receive what arrived during a stall.
    pub(super) is_catching_up: bool,
}

impl RunningPrograms {
    /// Wraps the programs of a host that has just booted: neither its daemon nor its wdmd runs yet.
    pub(super) fn new(host: Box<dyn ExternalHost>) -> RunningPrograms {
        let host = Arc::new(Mutex::new(host));
        RunningPrograms { host, has_daemon: false, wdmd_due: None, is_catching_up: false }
    }

    /// Locks the programs for a call, even if an earlier call has panicked.
    pub(super) fn lock(&self) -> MutexGuard<'_, Box<dyn ExternalHost>> {
        self.host.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PartialEq for RunningPrograms {
    /// Whether both values share one set of running programs. The state of the programs cannot be compared.
    fn eq(&self, other: &RunningPrograms) -> bool {
        Arc::ptr_eq(&self.host, &other.host)
    }
}

impl Eq for RunningPrograms {}

impl std::fmt::Debug for RunningPrograms {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("external programs")
    }
}

/// A compare-and-write that waits for its path: see [`super::multipath`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct HeldCommand {
    pub(super) task: Task,
    pub(super) disk: DiskId,
    /// The least and the most time from the return of the path until the task wakes. `None`: it has requested no wake-up.
    pub(super) timeout: Option<[Span; 2]>,
}

/// A request without an answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct OpenRequest {
    /// The sender. `None`: the administrator's agent.
    pub(super) process: Option<Process>,
    pub(super) request: Request,
    /// Whether the sender still waits for the answer.
    pub(super) awaited: bool,
    /// Whether it was sent on the registered connection of its process, and not on a second connection.
    pub(super) is_on_registered: bool,
}

/// A live client process.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ProcessState {
    /// Whether the process has a connection to the running daemon.
    pub connected: bool,
    /// Whether the running daemon has registered the process. This stays true when only the connection closes.
    pub registered: bool,
    /// The strongest signal that was sent to the process.
    pub signalled: Option<Signal>,
    /// How many requests of the process have no answer yet.
    pub waiting: u32,
    /// The resources that the process was granted and still uses.
    pub uses: Vec<Use>,
    /// Whether the CPUs of the virtual machine run.
    pub runs: bool,
    /// The number that the guest writes to its disk: the number of the first start of the CPUs in this process. Zero:
    /// the CPUs have not started here yet.
    pub copy: u32,
    /// The number of the start from which the process has the memory of the machine. Zero: it has no memory yet.
    pub memory: u32,
}

/// A resource that a process uses.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Use {
    pub resource: ResourceIx,
    /// The version that was granted last.
    pub lver: Lver,
    pub mode: Mode,
}

impl HostState {
    /// Returns the state of a host without power, on which nothing is ever due.
    pub(super) fn off() -> HostState {
        HostState { horizon: (Instant::NEVER, None), ..HostState::default() }
    }

    /// Whether the host has a daemon, running or stalled: the engine, or an external daemon.
    #[inline]
    pub(super) fn has_daemon(&self) -> bool {
        self.engine.is_some() || self.programs.as_ref().is_some_and(|programs| programs.has_daemon)
    }

    #[inline]
    pub(super) fn with_daemon(&self) -> Result<&HostState, Illegal> {
        if self.has_daemon() { Ok(self) } else { Err(Illegal::NoDaemon) }
    }

    /// Returns the earliest and the latest time of wdmd's next test, on the host's clock. `None`: there is no wdmd.
    #[inline]
    pub(super) fn wdmd_due(&self) -> Option<(Time, Time)> {
        self.wdmd.as_ref().map(Wdmd::due).or_else(|| self.programs.as_ref()?.wdmd_due)
    }

    #[inline]
    pub(super) fn stalled_since(&self, part: Part) -> Option<Instant> {
        self.stalled.iter().find(|(stalled, _)| *stalled == part).map(|(_, since)| *since)
    }

    /// Whether the whole host is stalled, except for its watchdog device.
    pub(super) fn is_paused(&self) -> bool {
        self.stalled_since(Part::Host).is_some()
    }

    /// Whether there is a daemon that is not stalled as a whole. Single tasks of it may be stalled.
    #[inline]
    pub(super) fn daemon_runs(&self) -> bool {
        self.has_daemon() && (self.stalled.is_empty() || !(self.is_paused() || self.is_stalled(Part::Daemon)))
    }

    /// Whether the task can run: the host has a daemon, and neither the task, the daemon nor the host is stalled.
    #[inline]
    pub(super) fn task_runs(&self, task: Task) -> bool {
        self.daemon_runs() && (self.stalled.is_empty() || !self.is_stalled(Part::Task(task)))
    }

    /// Whether the host has a wdmd, and neither wdmd nor the host is stalled.
    #[inline]
    pub(super) fn wdmd_runs(&self) -> bool {
        self.wdmd_due().is_some() && (self.stalled.is_empty() || !(self.is_paused() || self.is_stalled(Part::Wdmd)))
    }

    fn is_stalled(&self, part: Part) -> bool {
        self.stalled_since(part).is_some()
    }

    /// Whether the process itself is stalled (SIGSTOP). A pause of its host does not count.
    pub(super) fn is_stopped(&self, process: Process) -> bool {
        self.is_stalled(Part::Process(process))
    }

    /// Returns a process. `None` if no live process has this number.
    pub(super) fn process(&self, process: Process) -> Option<&ProcessState> {
        self.processes.get(usize::from(process.0))?.as_deref()
    }

    pub(super) fn process_mut(&mut self, process: Process) -> Option<&mut ProcessState> {
        self.processes.get_mut(usize::from(process.0))?.as_deref_mut()
    }

    /// Stores a request as open under the lowest free number, and returns that number.
    pub(super) fn number_request(
        &mut self,
        process: Option<Process>,
        request: &Request,
        is_on_registered: bool,
    ) -> RequestId {
        let free = self.asked.iter().position(Option::is_none).unwrap_or_else(|| {
            self.asked.push(None);
            self.asked.len() - 1
        });
        self.asked[free] = Some(OpenRequest { process, request: request.clone(), awaited: true, is_on_registered });
        RequestId(u16::try_from(free).expect("fewer than 65,536 requests wait for a reply"))
    }

    /// Recomputes [`HostState::horizon`], the time that the world must not pass before this host acts: the earliest of
    /// the watchdog's reset, the latest wake-up of each task that runs, and wdmd's latest test.
    #[inline(always)]
    pub(super) fn update_horizon(&mut self, host: Host, clock: &HostClock) {
        // The earliest deadline so far, and what is due then.
        let mut next = (self.device.fires(), Some(Due::Fire { host }));
        if self.daemon_runs() {
            let nothing_is_stalled = self.stalled.is_empty();
            let mut first_task = None;
            for pending in &self.wakes.pending {
                if let Some(pending) = pending
                    && pending.until < next.0
                    && (nothing_is_stalled || self.task_runs(pending.task))
                {
                    (next.0, first_task) = (pending.until, Some(pending.task));
                }
            }
            next.1 = first_task.map(|task| Due::Wake { host, task }).or(next.1);
        }
        if self.wdmd_runs()
            && let Some((_, latest)) = self.wdmd_due()
        {
            let latest = clock.first_showing(latest);
            if latest < next.0 {
                next = (latest, Some(Due::Test { host }));
            }
        }
        self.horizon = if next.0 == Instant::NEVER { (Instant::NEVER, None) } else { next };
    }
}

/// The wake-ups that the tasks of a daemon have requested.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Wakes {
    /// Indexed by [`Wakes::index_of`]. `None`: the task has requested no wake-up.
    pending: Vec<Option<PendingWake>>,
}

/// A wake-up that a task has requested.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct PendingWake {
    pub task: Task,
    /// The earliest time, on the host's clock.
    pub earliest: Time,
    /// The latest time, on the host's clock.
    pub latest: Time,
    /// The earliest true time, if the clock continues at its current rate.
    pub from: Instant,
    /// The latest true time, if the clock continues at its current rate.
    pub until: Instant,
}

impl PendingWake {
    /// Creates a wake-up for a range on the host's clock, and converts the range to true time.
    #[inline(always)]
    fn new(task: Task, earliest: Time, latest: Time, clock: &HostClock) -> PendingWake {
        let (from, until) = (clock.first_showing(earliest), clock.first_showing(latest));
        PendingWake { task, earliest, latest, from, until }
    }
}

impl Wakes {
    /// Returns the index of a task in `pending`. Lockspace threads and workers alternate, so that both can grow in
    /// number.
    #[inline]
    fn index_of(task: Task) -> usize {
        match task {
            Task::Main => 0,
            Task::Resource => 1,
            Task::Lockspace(id) => 2 + 2 * usize::from(id.0),
            Task::Worker(number) => 3 + 2 * usize::from(number),
        }
    }

    /// Replaces the wake-up of a task by this range on the host's clock, and returns the new wake-up.
    #[inline(always)]
    pub(super) fn set(&mut self, task: Task, earliest: Time, latest: Time, clock: &HostClock) -> PendingWake {
        assert!(earliest <= latest, "a range of time has its end after its beginning");
        let index = Wakes::index_of(task);
        if index >= self.pending.len() {
            self.pending.resize(index + 1, None);
        }
        let wake = PendingWake::new(task, earliest, latest, clock);
        self.pending[index] = Some(wake);
        wake
    }

    #[inline]
    pub(super) fn get(&self, task: Task) -> Option<&PendingWake> {
        self.pending.get(Wakes::index_of(task))?.as_ref()
    }

    #[inline]
    pub(super) fn clear(&mut self, task: Task) -> Option<PendingWake> {
        self.pending.get_mut(Wakes::index_of(task))?.take()
    }

    pub(super) fn clear_all(&mut self) {
        self.pending.clear();
    }

    /// Returns the pending wake-ups in the order of [`Wakes::index_of`].
    pub(super) fn iter(&self) -> impl Iterator<Item = &PendingWake> {
        self.pending.iter().flatten()
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut PendingWake> {
        self.pending.iter_mut().flatten()
    }
}

impl PendingWake {
    /// Recomputes the range in true time after a clock change or a stall. If the wake-up is overdue at `at`, its range
    /// is extended until [`CATCH_UP`] after `at`.
    pub(super) fn catch_up(&mut self, at: Instant, clock: &HostClock) {
        let shown = clock.at(at);
        if self.latest < shown {
            self.latest = shown.after(CATCH_UP);
        }
        *self = PendingWake::new(self.task, self.earliest, self.latest, clock);
    }
}

impl Visit for Wakes {
    /// Passes the earliest and the latest host time of each wake-up to `numbers`, which may change them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        for wake in self.pending.iter_mut().flatten() {
            numbers.time(&mut wake.earliest);
            numbers.time(&mut wake.latest);
        }
    }
}
