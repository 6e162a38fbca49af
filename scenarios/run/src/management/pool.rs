//! The pool manager and storage jobs on their hosts, modelled on vdsm. Each is a process that acquires a lease and then
//! does tasks. Both are parts of the host's agent (vdsm), and end with it.
//!
//! The simulated job copies a volume under the lease of that volume.

use crate::case::Case;
use crate::context::Context;
use crate::machines::copies::HasMachines;
use crate::machines::vdsm;
use crate::messages::{Order, PoolOrder, Reply};
use crate::queue::{Entry, EventQueue};
use crate::steps::{QueuedStep, VmStep};
use lease_core::Refusal;
use lease_core::api::{Answer, HostState, HostStatus, Owner, Request};
use model::pool::election::Role;
use model::pool::{PoolStep, PoolTask};
use model::setup::{Host, Process, ResourceIx};
use model::xleases::Behaviour;
use model::{Action, Illegal};
use scenario_file::scenario::Moment;
use scenario_file::timers::{AGENT_START, PERIOD, SECOND};
use std::collections::{BTreeMap, VecDeque};

/// Gives access to the [`Pool`] of a run.
pub(crate) trait HasPool: HasMachines {
    fn pool_mut(&mut self) -> &mut Pool;
}

/// The pool's processes on all hosts. Empty without a pool.
#[derive(Clone, Default)]
pub(crate) struct Pool {
    workers: BTreeMap<(Host, Process), Worker>,
    /// The next check of the pool manager's lease, by host.
    watchdogs: Vec<Entry>,
    /// The hosts whose agent inspects the pool manager's lease for the manager.
    inspections: BTreeMap<Host, Inspection>,
}

/// The answer of sanlock for which the inspection of the pool manager's lease waits.
#[derive(Clone, Copy)]
enum Inspection {
    /// Who owns the lease on disk.
    Owners,
    /// Whether this owner is alive.
    Hosts(Owner),
}

/// The pool manager or the storage job on one host.
#[derive(Clone)]
struct Worker {
    state: State,
    /// The next step of the process.
    next: Entry,
    /// The tasks that have not begun yet.
    tasks: VecDeque<PoolTask>,
    /// The time between two writes of a task, apart from the storage's latency. In microseconds.
    pause: u64,
    /// Whether the process crashes in its next write of several sectors.
    tears: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum State {
    /// There is no process.
    Absent,
    /// The process waits for its lease.
    Asking,
    /// The process has its lease or needs none, and is about to begin its work.
    Granted,
    /// The process does its tasks.
    Working,
    /// The process is about to end, and sanlock then releases its lease.
    Ending,
    /// The whole agent is about to end.
    Crashing,
}

impl Pool {
    /// Creates an absent pool manager and storage job on each host, if the case has a pool.
    pub(crate) fn new(case: &Case<'_>, queue: &mut EventQueue<QueuedStep>) -> Pool {
        let mut pool = Pool::default();
        for host in (0..case.setup.hosts.len() as u8).map(Host).filter(|_| case.setup.pool.is_some()) {
            pool.watchdogs.push(queue.entry(QueuedStep::PoolWatchdog(host)));
            for process in [case.setup.pool_manager(), case.setup.storage_job()] {
                let next = queue.entry(QueuedStep::Pool(host, process));
                let worker = Worker { state: State::Absent, next, tasks: VecDeque::new(), pause: 0, tears: false };
                pool.workers.insert((host, process), worker);
            }
        }
        pool
    }

    pub(crate) fn on_host_down(&mut self, host: Host) {
        self.workers.iter_mut().filter(|((of, _), _)| *of == host).for_each(|(_, worker)| worker.state = State::Absent);
    }
}

/// Returns the state of the pool manager or the storage job on a host.
fn worker<'c>(cx: &'c mut Context<'_, impl HasPool>, host: Host, process: Process) -> &'c mut Worker {
    cx.actors.pool_mut().workers.get_mut(&(host, process)).expect("the process belongs to the pool")
}

/// Sets the state of the pool manager or a storage job, and schedules its next step for now.
fn enter(cx: &mut Context<'_, impl HasPool>, host: Host, process: Process, state: State) {
    let worker = worker(cx, host, process);
    worker.state = state;
    let next = worker.next;
    cx.schedule(next, cx.now);
}

// --- Orders ---

/// Carries out the part of an order that concerns the pool: starts or stops the pool manager, gives it a task, or
/// inspects its lease. Returns the role of the host if the order is a poll. An order that does not fit the state of the
/// pool manager is dropped.
pub(crate) fn execute(cx: &mut Context<'_, impl HasPool>, host: Host, order: Order) -> Option<Reply> {
    let (pool, process) = (cx.case.setup.pool?, cx.case.setup.pool_manager());
    let is_busy = cx.world.pool_work(host, process).is_some() || !worker(cx, host, process).tasks.is_empty();
    match (order, worker(cx, host, process).state) {
        (Order::Poll, State::Absent) => return Some(Reply::Role(Role::Free)),
        (Order::Poll, State::Working) => return Some(Reply::Role(Role::Acquired)),
        (Order::Poll, _) => return Some(Reply::Role(Role::Changing)),
        (Order::Pool(PoolOrder::Start), _) => {
            // The safe operations leave marks when they are interrupted, and a rebuild removes these.
            let first = (pool.behaviour == Behaviour::Safe).then_some(PoolTask::Rebuild);
            start(cx, host, process, pool.lease, first).ok()?;
        }
        // A busy pool manager does not stop. The manager repeats the order after the next poll.
        (Order::Pool(PoolOrder::Stop), State::Working) if !is_busy => enter(cx, host, process, State::Ending),
        (Order::Pool(PoolOrder::Task(task)), State::Working) => {
            worker(cx, host, process).tasks.push_back(task);
            enter(cx, host, process, State::Working);
        }
        // Without leases, nothing tells the manager that a silent pool manager has ended.
        (Order::Pool(PoolOrder::Inspect), _) if pool.uses_leases => {
            let ((lockspace, resource), area) = (cx.case.setup.names(pool.lease), cx.case.setup.resource(pool.lease));
            let request = Request::ReadOwners { lockspace, resource, place: area.place, geometry: Some(area.geometry) };
            inspect(cx, host, Inspection::Owners, request);
        }
        _ => {}
    }
    None
}

/// Sends sanlock a request for the inspection of the pool manager's lease. If the inspection fails, the manager orders
/// another one.
fn inspect(cx: &mut Context<'_, impl HasPool>, host: Host, awaited: Inspection, request: Request) {
    // Set this before asking, because the answer may come within the same step.
    cx.actors.pool_mut().inspections.insert(host, awaited);
    let _ = cx.act(Action::Ask { host, process: None, request });
}

/// Continues the inspection of the pool manager's lease if it waits for this answer. Reports to the manager if the
/// lease has no owner, or sanlock takes the owner for gone.
pub(crate) fn on_agent_answer(cx: &mut Context<'_, impl HasPool>, host: Host, request: &Request, answer: &Answer) {
    let Some(pool) = cx.case.setup.pool else { return };
    let Some(&awaited) = cx.actors.pool_mut().inspections.get(&host) else { return };
    let (space, lease) = cx.case.setup.names(pool.lease);
    let is_free = match (awaited, request, answer) {
        (Inspection::Owners, Request::ReadOwners { lockspace, resource, .. }, Answer::Owners { owners, .. })
            if (*lockspace, *resource) == (space, lease) =>
        {
            if let Some(&owner) = owners.first() {
                return inspect(cx, host, Inspection::Hosts(owner), Request::GetHosts { lockspace: space });
            }
            true
        }
        (Inspection::Hosts(owner), Request::GetHosts { lockspace }, Answer::Hosts(hosts)) if *lockspace == space => {
            !may_hold(owner, hosts)
        }
        _ => return,
    };
    cx.actors.pool_mut().inspections.remove(&host);
    if is_free {
        cx.actors.machines_mut().outbox.push((host, Reply::NoPoolManager));
    }
}

/// Returns whether the owner on disk may still hold its lease, as vdsm decides it: the host has the same generation,
/// and is neither dead nor free. `hosts` lacks the free host ids.
fn may_hold(owner: Owner, hosts: &[HostStatus]) -> bool {
    hosts.iter().any(|host| {
        (host.host_id, host.generation) == (owner.host_id, owner.generation)
            && !matches!(host.state, HostState::Dead | HostState::Free)
    })
}

/// Begins a job that copies for `lasts` microseconds. Returns an error if the host's agent does not run, or the host
/// has a job already.
pub(crate) fn start_job(
    cx: &mut Context<'_, impl HasPool>,
    host: Host,
    job: PoolTask,
    lasts: u64,
) -> Result<(), Illegal> {
    let PoolTask::Job { volume, .. } = job else { return Err(Illegal::NoSuchProcess) };
    if !vdsm::is_running(cx, host) {
        return Err(Illegal::NoSuchProcess);
    }
    let process = cx.case.setup.storage_job();
    start(cx, host, process, volume, Some(job))?;
    worker(cx, host, process).pause = lasts;
    Ok(())
}

/// Starts a process of the pool, which then acquires `lease` if the pool uses leases. `first` is its first task.
fn start(
    cx: &mut Context<'_, impl HasPool>,
    host: Host,
    process: Process,
    lease: ResourceIx,
    first: Option<PoolTask>,
) -> Result<(), Illegal> {
    cx.act(Action::Spawn { host, process })?;
    worker(cx, host, process).tasks = first.into_iter().collect();
    if cx.case.setup.pool.is_some_and(|pool| pool.uses_leases) {
        // Set this before asking, because the answer may come within the same step.
        worker(cx, host, process).state = State::Asking;
        return cx.act(Action::Ask { host, process: Some(process), request: cx.case.setup.acquire(lease) });
    }
    enter(cx, host, process, State::Granted);
    Ok(())
}

// --- Faults, and what sanlock says ---

/// Makes the pool manager on a host crash in its next write of several sectors.
pub(crate) fn tear_next_write(cx: &mut Context<'_, impl HasPool>, host: Host) {
    worker(cx, host, cx.case.setup.pool_manager()).tears = true;
}

/// Ends the pool's processes on a host, because they are parts of its agent.
pub(crate) fn on_agent_ended(cx: &mut Context<'_, impl HasPool>, host: Host) {
    let workers = cx.actors.pool_mut().workers.keys().filter(|(of, _)| *of == host).copied().collect::<Vec<_>>();
    workers.into_iter().for_each(|(host, process)| enter(cx, host, process, State::Ending));
}

/// Schedules the crash of the host's agent, because sanlock has sent `process` a signal or the process has lost its
/// lease.
pub(crate) fn crash(cx: &mut Context<'_, impl HasPool>, host: Host, process: Process) {
    enter(cx, host, process, State::Crashing);
}

/// Handles the daemon's answer to an acquire or an inquiry. A process that was granted its lease begins to work, and a
/// refused process ends. A process that has lost its lease crashes the agent.
pub(crate) fn on_answer(
    cx: &mut Context<'_, impl HasPool>,
    host: Host,
    process: Process,
    result: &Result<Answer, Refusal>,
) {
    match (worker(cx, host, process).state, result) {
        (State::Asking, Ok(_)) => enter(cx, host, process, State::Granted),
        (State::Asking, Err(_)) => enter(cx, host, process, State::Ending),
        // The answer to the inquiry of `check_lease`: the process still has its lease.
        (State::Working, Ok(Answer::Held(held))) if !held.is_empty() => {}
        (State::Working, _) => crash(cx, host, process),
        _ => {}
    }
}

/// Handles the end of the lease daemon: a process that waits for its lease ends. Any other process does not notice it
/// at once.
pub(crate) fn on_disconnected(cx: &mut Context<'_, impl HasPool>, host: Host, process: Process) {
    if worker(cx, host, process).state == State::Asking {
        enter(cx, host, process, State::Ending);
    }
}

/// Asks sanlock whether the pool manager still has its lease, as vdsm's watchdog for that lease (spwd) does, and
/// schedules the next check. Ends the agent if the connection is gone.
pub(crate) fn check_lease(cx: &mut Context<'_, impl HasPool>, host: Host) {
    let process = cx.case.setup.pool_manager();
    if worker(cx, host, process).state != State::Working {
        return;
    }
    schedule_lease_check(cx, host);
    // Whether the process is connected to the daemon, and how many of its requests are open.
    match cx.world.process(host, process).map(|state| (state.connected, state.waiting)) {
        Some((true, 0)) => drop(cx.act(Action::Ask { host, process: Some(process), request: Request::Inquire })),
        // An earlier request is not answered yet.
        Some((true, _)) => {}
        _ => crash(cx, host, process),
    }
}

/// Schedules the pool manager's next check of its lease, if the pool uses leases.
fn schedule_lease_check(cx: &mut Context<'_, impl HasPool>, host: Host) {
    if let Some((plan, _)) = cx.case.scenario.pool.zip(cx.case.setup.pool).filter(|(_, pool)| pool.uses_leases) {
        let entry = cx.actors.pool_mut().watchdogs[usize::from(host.0)];
        cx.schedule(entry, cx.now.after_micros(plan.watchdog_interval));
    }
}

// --- Steps ---

/// Takes the next step of the pool manager or a job. Its state decides which. After an error of the disk, tries again a
/// second later.
pub(crate) fn step(cx: &mut Context<'_, impl HasPool>, entry: Entry, host: Host, process: Process) {
    let result = match worker(cx, host, process).state {
        State::Absent | State::Asking => Ok(()),
        State::Granted => begin_work(cx, host, process),
        State::Working => work(cx, entry, host, process),
        State::Ending => {
            // The process may be gone already, or may never have started.
            let exits = cx.world.process(host, process).is_some().then(|| cx.act(Action::Exit { host, process }));
            exits.unwrap_or(Ok(())).map(|()| worker(cx, host, process).state = State::Absent)
        }
        State::Crashing => {
            // systemd starts the agent again.
            let _ = vdsm::crash(cx, host);
            let takes = cx.dice.vms.within(AGENT_START);
            cx.schedule_once(QueuedStep::Vm(VmStep::AgentStarts(host)), cx.now.after_micros(takes));
            return on_agent_ended(cx, host);
        }
    };
    match result {
        Err(Illegal::Disk(_)) => cx.schedule(entry, cx.now.after_micros(SECOND)),
        result => cx.retry_if_refused(entry, host, result),
    }
}

/// Lets a process begin its tasks once it has its lease. The pool manager first takes its role, and schedules the
/// checks of its lease.
fn begin_work(cx: &mut Context<'_, impl HasPool>, host: Host, process: Process) -> Result<(), Illegal> {
    if process == cx.case.setup.pool_manager() {
        cx.act(Action::Pool { host, process, step: PoolStep::TakeRole })?;
        schedule_lease_check(cx, host);
    }
    enter(cx, host, process, State::Working);
    Ok(())
}

/// Begins a task or makes its next write, and schedules the next step. A job ends after its task. A pool manager
/// without other tasks extends a disk from time to time.
fn work(cx: &mut Context<'_, impl HasPool>, entry: Entry, host: Host, process: Process) -> Result<(), Illegal> {
    // The size of the next write. `None`: no task is in progress.
    let sectors = cx.world.pool_work(host, process).map(|work| work.writes[0].sectors.len());
    let state = worker(cx, host, process);
    let step = match sectors {
        None => PoolStep::Begin(state.tasks.front().copied().unwrap_or(PoolTask::Extend)),
        Some(2..) if state.tears => PoolStep::Tear,
        Some(_) => PoolStep::Write,
    };
    cx.act(Action::Pool { host, process, step })?;
    let (goes_on, is_job) = (cx.world.pool_work(host, process).is_some(), process == cx.case.setup.storage_job());
    let state = worker(cx, host, process);
    if let PoolStep::Begin(_) = step {
        state.tasks.pop_front();
    }
    let mut pause = 0;
    match (step, goes_on) {
        (PoolStep::Tear, _) => (state.tears, state.state) = (false, State::Crashing),
        // A job copies between its two writes.
        (PoolStep::Write, true) if is_job => pause = state.pause,
        (PoolStep::Write, true) => cx.reach_moment(Moment::SpmWrite, host),
        (_, false) if is_job => state.state = State::Ending,
        (_, false) if state.tasks.is_empty() => pause = PERIOD,
        _ => {}
    }
    let latency = cx.dice.vms.within(cx.case.scenario.latency);
    cx.schedule(entry, cx.now.after_micros(pause).after_micros(latency));
    Ok(())
}
