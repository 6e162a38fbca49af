//! All actors of a run, and which of them reacts to an event or a notice of the world.
//!
//! Each step of the world leaves its events and notices as news in `cx.run_sink`. Each trait `Has..` gives the code of
//! one actor access to its state.

use crate::by_hand::{ByHand, HasByHand};
use crate::case::Case;
use crate::clients::state::{Clients, HasClients};
use crate::clients::{admins, killpath, processes};
use crate::context::{Actors, Context, Phase, RandomStreams};
use crate::hosted::{self, HasHosted, Hosted};
use crate::io_outcomes::{self, HasIos, Ios};
use crate::lvm::{self, HasLvm, Lvm};
use crate::machines::copies::{HasMachines, Machines};
use crate::machines::{guest, libvirt, schedule, unmanaged, vdsm};
use crate::management::network::{self, HasNetwork, Network};
use crate::management::pool::{self, HasPool, Pool};
use crate::queue::{Entry, EventQueue};
use crate::steps::QueuedStep;
use crate::tape::{StepOutput, moment_of};
use lease_core::api::{EngineEvent, Request};
use model::setup::{Host, Role};
use model::{Event, Instant, Notice};
use scenario_file::random::Range;
use scenario_file::route::Branch;
use scenario_file::scenario::Moment;

/// A run as its loop, its faults and its script see it.
pub type Simulation<'a> = Context<'a, AllActors>;

/// The states of all actors, and what the main loop and the liveness phase remember.
#[derive(Clone)]
pub struct AllActors {
    pub(crate) ios: Ios,
    pub(crate) clients: Clients,
    pub(crate) machines: Machines,
    pub(crate) network: Network,
    pool: Pool,
    pub(crate) hosted: Hosted,
    lvm: Lvm,
    pub(crate) by_hand: ByHand,
    /// The next occurrence of each timed fault.
    pub(crate) injection: Vec<Entry>,
    /// The entry of `injection` that a hard case has brought forward, and when it was due.
    pub(crate) advanced: Option<(Entry, Instant)>,
    /// When the liveness phase began. [`Instant::NEVER`] before that.
    pub(crate) healed_at: Instant,
    /// Whether the liveness phase is past its bound with all leases granted. The bound is then extended once, so that
    /// hosts that came back late can join.
    pub(crate) bound_passed: bool,
    /// The current time, and how many entries were processed at it.
    pub(crate) last_progress: (Instant, u32),
    /// Whether the run continues after any violation.
    pub past_violations: bool,
    /// Whether the run continues after its duration if it has no liveness phase.
    pub(crate) past_duration: bool,
    /// The branches that the run has still to take. The next one is last.
    pub(crate) branches: Vec<Branch>,
}

impl AllActors {
    /// Creates all actors of a case, with their entries in the queue.
    pub(crate) fn new(case: &Case<'_>, queue: &mut EventQueue<QueuedStep>, dice: &mut RandomStreams) -> AllActors {
        AllActors {
            ios: Ios::new(case),
            clients: Clients::new(case, queue, &mut dice.clients),
            machines: Machines::new(case, queue, &mut dice.vms),
            network: Network::new(case, queue),
            pool: Pool::new(case, queue),
            hosted: Hosted::default(),
            lvm: Lvm::new(case, queue),
            by_hand: ByHand::default(),
            injection: Vec::new(),
            advanced: None,
            healed_at: Instant::NEVER,
            bound_passed: false,
            last_progress: (Instant::START, 0),
            past_violations: false,
            past_duration: false,
            branches: Vec::new(),
        }
    }
}

impl Actors for AllActors {
    /// Calls `dispatch_outputs` if the last step has left anything to react to.
    #[inline]
    fn react(cx: &mut Simulation<'_>) {
        if !cx.run_sink.news.is_empty() || !cx.run_sink.vanished.is_empty() || cx.run_sink.tested.is_some() {
            dispatch_outputs(cx);
        }
    }
}

impl HasIos for AllActors {
    fn ios(&self) -> &Ios {
        &self.ios
    }

    fn ios_mut(&mut self) -> &mut Ios {
        &mut self.ios
    }
}

impl HasClients for AllActors {
    fn clients(&self) -> &Clients {
        &self.clients
    }

    fn clients_mut(&mut self) -> &mut Clients {
        &mut self.clients
    }
}

impl HasMachines for AllActors {
    fn machines(&self) -> &Machines {
        &self.machines
    }

    fn machines_mut(&mut self) -> &mut Machines {
        &mut self.machines
    }
}

impl HasNetwork for AllActors {
    fn network_mut(&mut self) -> &mut Network {
        &mut self.network
    }
}

impl HasPool for AllActors {
    fn pool_mut(&mut self) -> &mut Pool {
        &mut self.pool
    }
}

impl HasByHand for AllActors {
    fn by_hand(&mut self) -> &mut ByHand {
        &mut self.by_hand
    }
}

impl HasHosted for AllActors {
    fn hosted_mut(&mut self) -> &mut Hosted {
        &mut self.hosted
    }
}

impl HasLvm for AllActors {
    fn lvm(&self) -> &Lvm {
        &self.lvm
    }

    fn lvm_mut(&mut self) -> &mut Lvm {
        &mut self.lvm
    }
}

/// Passes everything that the last step has caused to the actors: vanished and new I/Os, a test of wdmd, events and
/// notices.
fn dispatch_outputs(cx: &mut Simulation<'_>) {
    while let Some((disk, io)) = cx.run_sink.vanished.pop() {
        io_outcomes::forget_io(cx, disk, io);
    }
    if let Some(host) = cx.run_sink.tested.take() {
        cx.reach_moment(Moment::Test, host);
    }
    // A reaction may act, and so call this function again. The inner call handles only the news that were added since.
    let (first, end) = (cx.run_sink.taken, cx.run_sink.news.len());
    cx.run_sink.taken = end;
    for index in first..end {
        match cx.run_sink.news[index] {
            StepOutput::Issued { host, disk, io, write, length } => {
                io_outcomes::on_io_issued(cx, host, disk, io, write, length)
            }
            StepOutput::Event(index) => on_event(cx, index),
            StepOutput::Notice(notice) => on_notice(cx, notice),
        }
    }
    // Drop the news that this call has handled. The news refer to events by index, so only the outermost call may clear
    // these.
    cx.run_sink.news.truncate(first);
    cx.run_sink.taken = first;
    if first == 0 {
        cx.run_sink.events.clear();
    }
}

/// Reacts to a notice of the world: schedules the wake-up, test or reset that it announces, or passes it to the actor
/// concerned.
fn on_notice(cx: &mut Simulation<'_>, notice: Notice) {
    match notice {
        Notice::Wake { host, task, earliest, latest } => {
            let entry = cx.wake_entry(host, task);
            match window(cx, earliest, latest).and_then(|due| cx.timing.wake(task, due)) {
                Some(at) => cx.schedule(entry, at),
                None => schedule_within(cx, entry, earliest, latest),
            }
        }
        Notice::NoWake { host, task } => {
            let entry = cx.wake_entry(host, task);
            cx.queue.cancel(entry);
        }
        Notice::TestDue { host, earliest, latest } => {
            let entry = cx.hosts[usize::from(host.0)].test;
            let interval = cx.case.setup.hosts[usize::from(host.0)].test_interval;
            match window(cx, earliest, latest).and_then(|due| cx.timing.next_test(due, interval)) {
                Some(at) => cx.schedule(entry, at),
                None => schedule_within(cx, entry, earliest, latest),
            }
        }
        Notice::FireDue { host, at } => {
            let entry = cx.hosts[usize::from(host.0)].fire;
            schedule_within(cx, entry, at, at);
        }
        Notice::Ghost { disk, io, write, latest } => io_outcomes::on_ghost(cx, disk, io, write, latest),
        Notice::Disconnected { host, process } => match cx.case.setup.role(process) {
            Role::Machine => libvirt::on_disconnected(cx, host, process),
            // lvmlockd notices that with its next request.
            Role::Lvmlockd(_) => {}
            Role::Pool => pool::on_disconnected(cx, host, process),
            Role::Client => processes::on_disconnected(cx, host, process),
        },
        Notice::GuestGhost { host, write } => guest::on_ghost_write(cx, host, write),
    }
}

/// Takes the event with this index from the sink, and passes it to the actor concerned.
#[inline(never)]
fn on_event(cx: &mut Simulation<'_>, index: usize) {
    // `AtRest` only fills the place, so that the indices of the other events stay valid.
    let event = std::mem::replace(&mut cx.run_sink.events[index], Event::AtRest);
    crate::daemon_options::on_event(cx, &event);
    if let Some(plan) = cx.case.scenario.hosted {
        hosted::on_event(cx, plan, &event);
    }
    if !cx.case.setup.lvm.is_empty() {
        lvm::on_event(cx, &event);
    }
    if let Event::Up { host, .. }
    | Event::Down { host, .. }
    | Event::Stalled { host, .. }
    | Event::Resumed { host, .. } = event
    {
        crate::paths::follow_server(cx, host);
    }
    match event {
        Event::Told { host, process: Some(process), request, result } => match cx.case.setup.role(process) {
            Role::Machine => libvirt::on_answer(cx, host, process, &request, &result),
            Role::Pool => pool::on_answer(cx, host, process, &result),
            Role::Lvmlockd(_) => {}
            Role::Client => {
                cx.actors.by_hand.on_answer(host, process, &result);
                processes::on_answer(cx, host, process, &request, &result);
            }
        },
        Event::Told { host, process: None, request, result } => {
            admins::on_answer(cx, host, &request, &result);
            network::on_agent_answer(cx, host, &request, &result);
            if let Ok(answer) = &result {
                if let Request::AddLockspace { name, .. } = &request {
                    unmanaged::on_joined(cx, host, name);
                }
                pool::on_agent_answer(cx, host, &request, answer);
            }
        }
        Event::Signalled { host, process, signal } => match cx.case.setup.role(process) {
            Role::Machine => libvirt::on_signal(cx, host, process, signal),
            // Any signal ends a process of the pool, and with it the host's agent.
            Role::Pool => pool::crash(cx, host, process),
            // lvmlockd ignores SIGTERM while it has a lockspace, and forbids SIGKILL.
            Role::Lvmlockd(_) => {}
            Role::Client => processes::on_signal(cx, host, process, signal),
        },
        Event::KillpathRun { process, .. } if matches!(cx.case.setup.role(process), Role::Lvmlockd(_)) => {}
        Event::GuestWrites { host, process, write } => guest::on_write_issued(cx, host, process, write),
        Event::KillpathRun { host, process, .. } => killpath::on_killpath_run(cx, host, process),
        Event::Engine { host, event } => {
            if let EngineEvent::Left { .. } = event {
                admins::on_lockspace_left(cx, host);
            }
            if let Some(moment) = moment_of(&event) {
                cx.reach_moment(moment, host);
            }
        }
        Event::DaemonUp { host, .. } => {
            admins::on_daemon_started(cx, host);
            cx.reach_moment(Moment::Up, host);
        }
        Event::Up { host, .. } => vdsm::begin(cx, host),
        Event::DaemonDown { host } => on_daemon_down(cx, host),
        Event::Down { host, .. } => on_host_down(cx, host),
        _ => {}
    }
}

/// Schedules an entry at a random time within the range. Cancels the entry if the range begins at [`Instant::NEVER`].
fn schedule_within(cx: &mut Simulation<'_>, entry: Entry, earliest: Instant, latest: Instant) {
    let Some(due) = window(cx, earliest, latest) else { return cx.queue.cancel(entry) };
    let at = cx.dice.wakes.within_or_at_an_end(due);
    cx.schedule(entry, Instant(at));
}

/// Returns the times that are left of a range. `None`: it begins at [`Instant::NEVER`].
fn window(cx: &Simulation<'_>, earliest: Instant, latest: Instant) -> Option<Range> {
    if earliest == Instant::NEVER {
        return None;
    }
    let low = earliest.max(cx.now);
    // A stopped clock gives no latest time. When it continues, the world sends a new range.
    let high = if latest == Instant::NEVER { low } else { latest.max(low) };
    Some(Range { low: low.0, high: high.0 })
}

/// Cleans up after a daemon has ended: cancels its wake-ups and its agent's work, and forgets its I/Os. Schedules its
/// next start if it was shut down for a limited time, or if its shutdown has lasted into the liveness phase.
fn on_daemon_down(cx: &mut Simulation<'_>, host: Host) {
    let state = &mut cx.hosts[usize::from(host.0)];
    for wake in &state.wakes {
        cx.queue.cancel(*wake);
    }
    admins::on_daemon_ended(cx, host);
    io_outcomes::forget_ios_of(cx, host);
    let state = &mut cx.hosts[usize::from(host.0)];
    let is_revived = cx.phase == Phase::Liveness && cx.absent != Some(host);
    if let Some(after) = state.returns_after.take().or(is_revived.then_some(1_000_000)) {
        let start_daemon = state.start_daemon;
        cx.schedule(start_daemon, cx.now.after_micros(after));
    }
}

/// Lets all actors forget what ran on a host that has gone down, and cancels its entries. Schedules its next boot,
/// unless the host stays away in the liveness phase. Also schedules the scripted events that wait for a host to go
/// down.
fn on_host_down(cx: &mut Simulation<'_>, host: Host) {
    on_daemon_down(cx, host);
    admins::on_host_down(cx, host);
    schedule::on_host_down(cx, host);
    cx.actors.network.on_host_down(host);
    cx.actors.pool.on_host_down(host);
    processes::forget_all(cx, host);
    let state = &mut cx.hosts[usize::from(host.0)];
    state.parked.clear();
    cx.queue.cancel(state.test);
    cx.queue.cancel(state.fire);
    cx.queue.cancel(state.start_daemon);
    let power_on = state.power_on;
    let reboot = match cx.phase {
        Phase::Safety => cx.case.scenario.workload.reboot,
        Phase::Liveness => Range::secs(5, 30),
    };
    let reboot = cx.dice.healing.length(reboot);
    if cx.absent != Some(host) {
        cx.schedule(power_on, cx.now.after_micros(reboot));
    }
    cx.reach_moment(Moment::Down, host);
}
