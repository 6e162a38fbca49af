//! Executes the steps of one host on concrete values. No other code of this space calls the engine or wdmd. The result
//! depends only on the host, the sectors and the action, so the space computes each step only once.

use super::canon;
use super::disk::{Layout, Overlay, Place, View};
use super::host::{Client, Ghost, Guest, HostState, Io, IoKind, RunningHost};
use super::setting::Setting;
use super::{HostStep, Looks};
use crate::setup::{Device, HostSetup};
use crate::world::wdmd::{SocketMessage, Wdmd};
use lease_core::api::{
    Answer, ClientId, EngineEvent, Input, IoResult, LsId, Output, PreviousRun, ReadData, RequestId, Slot,
    TakeoverReason, Task, WatchdogAnswer, WatchdogMessage,
};
use lease_core::format::Sector;
use lease_core::numbers::{Generation, Lver, Second, Time};
use lease_core::{Engine, Refusal};
use std::collections::VecDeque;

/// Things that may happen in a step, one bit each. They show which situations the space has reached. They also report
/// violations that the state after the step does not show.
pub(super) mod marks {
    use crate::history::Property;

    pub(crate) const JOINED: u32 = 1 << 0;
    pub(crate) const REJOINED: u32 = 1 << 1;
    pub(crate) const RESET: u32 = 1 << 2;
    pub(crate) const GRANTED: u32 = 1 << 3;
    pub(crate) const OWNER_DEAD: u32 = 1 << 4;
    pub(crate) const OWNER_LEFT: u32 = 1 << 5;
    pub(crate) const OWNER_WAIT: u32 = 1 << 6;
    pub(crate) const KILLING: u32 = 1 << 7;
    pub(crate) const LATE_LANDING: u32 = 1 << 8;
    pub(crate) const RENEWAL_FAILED: u32 = 1 << 9;
    pub(crate) const JOIN_REFUSED: u32 = 1 << 10;
    pub(crate) const CLEARED: u32 = 1 << 11;
    pub(crate) const RESUMED: u32 = 1 << 12;
    pub(crate) const VERSION_REFUSED: u32 = 1 << 13;
    pub(crate) const MIGRATED: u32 = 1 << 14;
    /// A copy of a machine resumes with an outdated memory.
    pub(crate) const OUTDATED_MEMORY: u32 = 1 << 29;
    /// A write of a copy lands after another copy was started.
    pub(crate) const OLD_WRITE: u32 = 1 << 30;
    /// A join has a generation that is not larger than all earlier ones.
    pub(crate) const OLD_GENERATION: u32 = 1 << 31;

    /// Returns the property that the step itself has violated, if there is one. Does not check the state after the
    /// step.
    pub(crate) fn violated(marks: u32) -> Option<Property> {
        let violations = [
            (OLD_GENERATION, Property::Generations),
            (OUTDATED_MEMORY, Property::Image),
            (OLD_WRITE, Property::OneCopy),
        ];
        violations.into_iter().find(|(mark, _)| marks & mark != 0).map(|(_, property)| property)
    }

    /// This many names come first: those of situations that a space without machines can reach.
    pub(crate) const OF_LEASES: usize = 12;
    pub(crate) const NAMES: [&str; 15] = [
        "a host joins",
        "a host id is acquired again",
        "a watchdog resets its host",
        "a resource is granted",
        "a resource is taken from a dead owner",
        "an owner leaves or joins anew, and its resource is free to take",
        "an acquire waits for its owner",
        "the users of a failed lockspace are killed",
        "a renewal write lands late",
        "a renewal fails",
        "a join is refused",
        "a failed lockspace is cleared without a reset",
        "a stopped machine goes on",
        "a machine that ran elsewhere is refused its lease",
        "the memory of a machine arrives from another host",
    ];
}

const JOIN: RequestId = RequestId(0);
const ASKED: RequestId = RequestId(1);
const CLIENT: ClientId = ClientId(0);
/// What the daemon receives for an I/O without effect: EIO.
const VANISHED: IoResult = IoResult::Failed(5);

/// One host during a step.
pub(super) struct Machine<'a> {
    world: &'a Setting,
    index: usize,
    pub(super) host: HostState,
    pub(super) disk: Overlay<'a>,
    now: Second,
    /// Which parts of the disk the step may read. The other parts of `disk` are placeholders.
    looks: Looks,
    pub(super) marks: u32,
    /// The turns of this step, in order. `follow` repeats them in the simulator's world.
    pub(super) turns: Vec<Turn>,
    /// The slots of writes that may still land although their host or daemon has gone in this step.
    pub(super) kept: Vec<Slot>,
    /// The slots of I/Os that ended without effect because the daemon had given them up, in order.
    pub(super) vanished: Vec<Slot>,
    claims: bool,
}

/// A part of a step: the chosen action itself (`task` is `None`), or a task that ran within a tick.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Turn {
    pub(super) task: Option<Task>,
    pub(super) touched: Footprint,
}

/// What a turn has read and changed that other hosts share. It determines the order in which turns of different hosts
/// must happen.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Footprint {
    /// The slots whose delta leases were read and written, one bit each.
    pub(super) reads: u8,
    pub(super) writes: u8,
    pub(super) reads_resource: bool,
    pub(super) writes_resource: bool,
    /// Whether the host has begun or ceased to own something.
    pub(super) claims: bool,
}

impl<'a> Machine<'a> {
    /// `now`: the second that the host's clock shows. For a tick, this is the new second.
    pub(super) fn new(
        world: &'a Setting,
        index: usize,
        host: HostState,
        disk: View<'a>,
        now: Second,
        looks: Looks,
    ) -> Machine<'a> {
        let (disk, mut turns) = (Overlay::new(disk), Vec::with_capacity(8));
        turns.push(Turn::default());
        let (kept, vanished) = (Vec::new(), Vec::new());
        let mut machine =
            Machine { world, index, host, disk, now, looks, marks: 0, turns, kept, vanished, claims: false };
        machine.claims = machine.owns();
        machine
    }

    pub(super) fn index(&self) -> usize {
        self.index
    }

    fn owns(&self) -> bool {
        if self.world.leases { self.host.uses() } else { self.host.believes() }
    }

    fn touched(&mut self) -> &mut Footprint {
        &mut self.turns.last_mut().expect("there is a first turn").touched
    }

    /// Ends the current turn, and notes whether the ownership has changed in it.
    fn end_turn(&mut self) {
        let owns = self.owns();
        if std::mem::replace(&mut self.claims, owns) != owns {
            self.touched().claims = true;
        }
    }

    fn setup(&self) -> &'a HostSetup {
        &self.world.setup.hosts[self.index]
    }

    fn layout(&self) -> &'a Layout {
        &self.world.layout
    }

    fn on(&mut self) -> &mut RunningHost {
        self.host.on.as_mut().expect("the host is on")
    }

    fn time(&self) -> Time {
        self.now.start()
    }

    pub(super) fn run(&mut self, what: HostStep) {
        match what {
            HostStep::Tick => self.tick(),
            HostStep::Miss => self.on().lost += 1,
            HostStep::Complete(slot) => self.complete(Slot(slot.into())),
            HostStep::Land(slot) => self.land(Slot(slot.into())),
            HostStep::Vanish(slot) => self.finish(Slot(slot.into()), VANISHED),
            HostStep::LandGhost(index) => {
                let ghost = self.host.ghosts.remove(index.into());
                self.marks |= marks::LATE_LANDING;
                self.put(ghost.sector);
            }
            HostStep::Crash => self.go_down(),
            HostStep::Boot => self.boot(),
            HostStep::Ask => {
                self.on().client.asks = true;
                let request = self.world.acquire(self.on().client.guest.lver);
                self.feed(Input::Request { id: ASKED, client: CLIENT, request });
            }
            HostStep::Release => {
                let guest = self.on().client.guest;
                self.on().client = Client { guest, ..Client::default() };
                let request = self.world.release.clone();
                self.feed(Input::Request { id: ASKED, client: CLIENT, request });
            }
            HostStep::Exit => {
                // Another host can receive the memory of the machine only before this copy exits, so the order matters.
                self.touched().claims |= self.on().client.guest.ran;
                self.on().client = Client::default();
                if self.on().engine.is_some() {
                    self.feed(Input::Exited { client: CLIENT });
                }
            }
            HostStep::StopDaemon => self.on().daemon_stopped = true,
            HostStep::ContinueDaemon => self.continue_daemon(),
            HostStep::StopWdmd => self.on().wdmd_stopped = true,
            HostStep::ContinueWdmd => self.continue_wdmd(),
            HostStep::KillDaemon => self.kill_daemon(),
            HostStep::StartDaemon => {
                // The I/O of the killed daemon has ended, because the kernel keeps a process until its I/O has ended.
                self.host.ghosts.clear();
                self.start_daemon(PreviousRun::Unknown);
            }
            HostStep::Pause => self.on().paused = true,
            HostStep::Unpause => self.on().paused = false,
            HostStep::GuestWrite => self.on().client.guest.writes = true,
            HostStep::GuestLands => {
                // It matters whether this happens before or after another copy starts.
                self.touched().claims = true;
                let guest = &mut self.on().client.guest;
                guest.writes = false;
                if guest.outdated {
                    self.marks |= marks::OLD_WRITE;
                }
            }
            HostStep::ReceiveMemory { memory, .. } => {
                // This must happen after the other copy has stopped and before it exits.
                self.touched().claims = true;
                self.on().client.guest = memory;
                self.marks |= marks::MIGRATED;
            }
            HostStep::Outdate => self.on().client.guest.outdated = true,
        }
        self.drop_irrelevant_state();
        self.end_turn();
    }

    // --- Time ---

    fn tick(&mut self) {
        for ghost in &mut self.host.ghosts {
            ghost.left = ghost.left.saturating_sub(1);
        }
        if !self.world.plan.late_for_ever {
            self.host.ghosts.retain(|ghost| ghost.left > 0);
        }
        let (now, io_timeout) = (self.now, u64::from(self.setup().memberships[0].io_timeout));
        let failure_age = self.setup().config.parameters.failure_age(io_timeout);
        let Some(on) = &mut self.host.on else { return };
        if on.paused {
            return;
        }
        on.lost = 0;
        // From the failure age of its host on, a renewal write counts as late.
        let failed = on.engine.as_ref().is_some_and(|engine| now.since(engine.last_success()) >= failure_age);
        let late = self.world.plan.late_renewals;
        // A write of a join or leave lands within its timeout or never. Hosts rely on that when they wait until the
        // writes of others must have ended. It also applies if the daemon is stopped and cannot give up the write.
        let joined = on.engine.as_ref().is_some_and(|engine| engine.generation() != Generation(0));
        for io in &mut on.ios {
            let renews =
                |sector: &Sector| joined && matches!(sector, Sector::Delta { lease, .. } if !lease.timestamp.is_free());
            let IoKind::Write(sector) = &io.kind else { continue };
            let over = if renews(sector) { failed && !late } else { now.since(io.issued) >= io_timeout };
            if over {
                io.kind = IoKind::Lost;
            }
        }
        if on.fires != Second::NEVER && on.fires <= now {
            self.marks |= marks::RESET;
            return self.go_down();
        }
        // While wdmd watches nothing, a stall can only cause a delay or a reset, and a reset is the same as a crash. So
        // in a space without a resource, an idle wdmd still tests while it is stopped.
        let tests = !on.wdmd_stopped || (on.wdmd.is_idle() && !self.world.leases);
        if tests && on.wdmd.due().1 <= now.start() && !self.is_observer() {
            self.test();
        }
        for index in 0.. {
            let due = |on: &RunningHost| {
                let tasks = [Task::Main, Task::Lockspace(LsId(0)), Task::Lockspace(LsId(1)), Task::Worker(0)];
                let tasks = tasks.into_iter().chain([Task::Worker(1), Task::Resource]);
                tasks
                    .skip(index)
                    .map(|task| on.wake_of(task).is_some_and(|at| at.second() <= now).then_some(task))
                    .next()
            };
            let Some(on) = &mut self.host.on else { return };
            if on.daemon_stopped || on.engine.is_none() {
                return;
            }
            match due(on) {
                None => return,
                Some(None) => {}
                Some(Some(task)) => {
                    on.set_wake(task, None);
                    self.end_turn();
                    self.turns.push(Turn { task: Some(task), ..Turn::default() });
                    self.feed(Input::Wake { task });
                }
            }
        }
    }

    fn test(&mut self) {
        let (now, setup) = (self.time(), self.setup());
        let tested = self.on().wdmd.test(now, setup.test_interval, setup.wdmd);
        if tested.ping.is_some() {
            self.ping();
        }
    }

    fn ping(&mut self) {
        let timeout = self.setup().config.parameters.watchdog_fire_timeout;
        let now = self.now;
        self.on().fires = match self.setup().device {
            Device::Exact | Device::FrozenWithHost => now.after(timeout),
            Device::Late { percent } => now.after(timeout * u64::from(percent) / 100),
            Device::Broken => Second::NEVER,
        };
    }

    // --- Power ---

    fn boot(&mut self) {
        if !self.world.plan.late_for_ever {
            self.host.ghosts.clear();
        }
        let wdmd = Wdmd::start(self.time(), self.setup().test_interval);
        self.host.on = Some(Box::new(RunningHost {
            engine: None,
            wakes: Vec::new(),
            wdmd,
            fires: Second::NEVER,
            ios: Vec::new(),
            inbox: Vec::new(),
            daemon_stopped: false,
            wdmd_stopped: false,
            paused: false,
            lost: 0,
            client: Client::default(),
            landed: Second::NEVER,
        }));
        if !self.is_observer() {
            self.ping();
        }
        self.start_daemon(PreviousRun::Gone);
    }

    fn start_daemon(&mut self, last_life: PreviousRun) {
        let config = self.setup().config.clone();
        let engine = Engine::boot(config, last_life, self.time(), &mut Vec::new());
        self.on().engine = Some(engine);
        self.join();
    }

    fn join(&mut self) {
        let request = self.world.joins[self.index].clone();
        self.feed(Input::Request { id: JOIN, client: ClientId::ADMIN, request });
    }

    fn go_down(&mut self) {
        self.leave_ghosts();
        self.host.on = None;
    }

    fn kill_daemon(&mut self) {
        self.leave_ghosts();
        let profile = self.setup().wdmd;
        let on = self.on();
        on.engine = None;
        on.wakes.clear();
        on.inbox.clear();
        on.daemon_stopped = false;
        on.client.asks = false;
        on.client.orphan = on.client.uses || on.client.guest.ran;
        match on.wdmd_stopped {
            true => on.wdmd.queue(SocketMessage::DaemonGone),
            false => on.wdmd.daemon_gone(profile),
        }
    }

    /// The host or its daemon is gone. Keeps its renewal writes in flight as ghost writes, if the plan allows late
    /// renewals.
    fn leave_ghosts(&mut self) {
        let ios = std::mem::take(&mut self.on().ios);
        let joined = self.on().engine.as_ref().is_some_and(|engine| engine.generation() != Generation(0));
        if !self.world.plan.late_renewals || !joined {
            return;
        }
        let longest = self.world.late_within[self.index];
        for io in ios {
            if let IoKind::Write(sector) = io.kind {
                let left = longest.saturating_sub(self.now.since(io.issued));
                if left > 0 {
                    self.kept.push(io.slot);
                    self.host.ghosts.push(Ghost { sector, left });
                }
            }
        }
    }

    // --- Stalls ---

    fn continue_daemon(&mut self) {
        self.on().daemon_stopped = false;
        for input in std::mem::take(&mut self.on().inbox) {
            self.feed(input);
        }
    }

    fn continue_wdmd(&mut self) {
        self.on().wdmd_stopped = false;
        for letter in self.on().wdmd.take_queue() {
            match letter {
                SocketMessage::Message { lockspace, message, answered } => self.tell_wdmd(lockspace, message, answered),
                SocketMessage::DaemonGone => {
                    let profile = self.setup().wdmd;
                    self.on().wdmd.daemon_gone(profile);
                }
            }
        }
        if self.on().wdmd.due().1 <= self.time() {
            self.test();
        }
    }

    // --- I/O ---

    /// Lets an I/O take effect, and passes the result to the daemon.
    fn complete(&mut self, slot: Slot) {
        self.land(slot);
        let Io { kind, issued, .. } = self.io(slot).clone();
        let result = match kind {
            IoKind::Sampled(data) => IoResult::Read(data),
            IoKind::Landed => {
                // If the write landed before the client held the resource, its stamp has not been noted yet.
                self.landed(issued);
                IoResult::Written
            }
            IoKind::Lost => VANISHED,
            IoKind::Read { .. } | IoKind::Write(_) => unreachable!("it has taken effect"),
        };
        let area = matches!(result, IoResult::Read(_));
        self.finish(slot, result);
        if area && self.host.believes() {
            // The main loop may run at any time. Here it evaluates a new image of the area at once. So the host counts
            // the ages of other hosts from the earliest possible time.
            self.on().set_wake(Task::Main, None);
            self.feed(Input::Wake { task: Task::Main });
        }
    }

    /// Lets an I/O take effect.
    fn land(&mut self, slot: Slot) {
        let late = self.on().engine.as_ref().is_some_and(|engine| engine.gave_up(slot));
        let kind = self.io(slot).kind.clone();
        let kind = match kind {
            IoKind::Read { offset, length } => IoKind::Sampled(self.read(offset, length)),
            IoKind::Write(sector) => {
                if late {
                    self.marks |= marks::LATE_LANDING;
                }
                let issued = self.io(slot).issued;
                if matches!(&sector, Sector::Delta { lease, .. } if !lease.timestamp.is_free()) {
                    self.landed(issued);
                }
                self.put(sector);
                IoKind::Landed
            }
            done => done,
        };
        self.io(slot).kind = kind;
    }

    /// Notes that a stamp of this second has reached the disk.
    fn landed(&mut self, second: Second) {
        let on = self.on();
        if on.client.uses && !on.client.orphan {
            on.landed = on.landed.max(second);
        }
    }

    /// Lets the write of a delta lease land.
    fn put(&mut self, sector: Sector) {
        let Sector::Delta { lease, .. } = &sector else { unreachable!("only delta leases are written late") };
        let slot = self.layout().slot(lease.owner_id).expect("a host writes its own delta lease");
        // Generations that can still be written begin at `WRITABLE`. So a larger one comes from a later join.
        if lease.owner_generation.0 > canon::WRITABLE {
            self.marks |= marks::REJOINED;
        }
        self.touched().writes |= 1 << slot;
        self.disk.write(Place::Lease(slot), sector);
    }

    fn read(&mut self, offset: u64, length: u64) -> ReadData {
        let may_look = if self.layout().is_resource(offset) { self.looks.resource } else { self.looks.leases };
        assert!(may_look, "a step looks only where it is known to look");
        match self.layout().is_resource(offset) {
            true => self.touched().reads_resource = true,
            false => {
                let constant = |slot: &usize| self.sees_constants() && self.world.constant[*slot].is_some();
                let slots = self.layout().slots_in(offset, length).filter(|slot| !constant(slot));
                let slots = slots.fold(0, |bits, slot| bits | 1 << slot);
                self.touched().reads |= slots;
            }
        }
        self.layout().read(&self.seen(), offset, length)
    }

    fn sees_constants(&self) -> bool {
        self.world.plan.role && self.index == 0
    }

    /// The disk as this host sees it. In a role space, the first host always sees the same records of the ideal
    /// observers.
    fn seen(&self) -> View<'_> {
        let mut disk = self.disk.view();
        if self.sees_constants() {
            for (slot, constant) in self.world.constant.iter().enumerate() {
                if let Some(lease) = constant {
                    disk.leases[slot] = lease;
                }
            }
        }
        disk
    }

    fn io(&mut self, slot: Slot) -> &mut Io {
        self.on().ios.iter_mut().find(|io| io.slot == slot).expect("the I/O is under way")
    }

    fn finish(&mut self, slot: Slot, result: IoResult) {
        self.on().ios.retain(|io| io.slot != slot);
        self.feed(Input::IoDone { slot, result });
    }

    fn is_observer(&self) -> bool {
        self.world.plan.role && self.index > 0
    }

    // --- The engine ---

    /// Passes an input to the engine, and executes all outputs that follow from it.
    fn feed(&mut self, input: Input) {
        let (mut first, mut inputs, mut outputs) = (Some(input), VecDeque::new(), Vec::new());
        while let Some(input) = first.take().or_else(|| inputs.pop_front()) {
            if self.on().daemon_stopped {
                self.on().inbox.push(input);
                continue;
            }
            let now = self.time();
            let Some(engine) = &mut self.on().engine else { return };
            engine.handle(now, input, &mut outputs);
            for output in outputs.drain(..) {
                if let Some(answer) = self.execute_output(output) {
                    inputs.push_back(answer);
                }
            }
            // The main loop evaluates new data at once, so that observers count ages from the earliest possible time.
            if inputs.is_empty() && self.on().wake_of(Task::Main) == Some(now) {
                self.on().set_wake(Task::Main, None);
                inputs.push_back(Input::Wake { task: Task::Main });
            }
        }
    }

    /// Executes an output of the engine. Returns the answer, if it comes at once.
    fn execute_output(&mut self, output: Output) -> Option<Input> {
        match output {
            Output::Read { task, slot, offset, length, .. } => {
                let instant = !matches!(task, Task::Lockspace(_)) || self.is_observer() || !self.world.plan.slow_io;
                if instant {
                    let data = self.read(offset, length);
                    return Some(Input::IoDone { slot, result: IoResult::Read(data) });
                }
                self.issue(Io { slot, kind: IoKind::Read { offset, length }, issued: Second::NEVER });
                None
            }
            Output::Write { slot, offset, bytes, .. } => {
                let (place, sector) = self.layout().written(offset, &bytes);
                let delta = matches!(place, Place::Lease(_));
                if !delta || self.is_observer() || !self.world.plan.slow_io {
                    if delta {
                        self.landed(self.now);
                    }
                    match place {
                        Place::Lease(slot) => self.touched().writes |= 1 << slot,
                        Place::Leader | Place::Block(_) => self.touched().writes_resource = true,
                    }
                    self.disk.write(place, sector);
                    return Some(Input::IoDone { slot, result: IoResult::Written });
                }
                let issued = self.now;
                self.issue(Io { slot, kind: IoKind::Write(sector), issued });
                None
            }
            Output::WakeWithin { task, earliest, .. } => {
                // Time advances in whole seconds. A wake-up later in this second happens with the next tick.
                let now = self.now;
                let second =
                    if earliest.second() == now && earliest > now.start() { now.after(1) } else { earliest.second() };
                self.on().set_wake(task, Some(second.start()));
                None
            }
            Output::NoWake { task } => {
                self.on().set_wake(task, None);
                None
            }
            Output::Watchdog { lockspace, message } => {
                if self.on().wdmd_stopped {
                    self.on().wdmd.queue(SocketMessage::Message { lockspace, message, answered: true });
                    return None;
                }
                self.on().wdmd.receive(lockspace, message);
                self.answer(lockspace, message)
            }
            Output::Signal { .. } => {
                self.on().client.signalled = true;
                None
            }
            // No host sends requests to another one.
            Output::SignalSelf { .. } | Output::Notify { .. } => None,
            Output::RunKillpath { .. } | Output::Exit => {
                unreachable!("no client of these worlds names a program, and nobody ends a daemon")
            }
            Output::Reply { id, result } => {
                if id == ASKED && self.on().client.asks {
                    self.on().client.asks = false;
                    match result {
                        Ok(Answer::Acquired { lver }) => {
                            self.on().client.uses = true;
                            self.on().landed = self.on().engine.as_ref().expect("it answered").last_success();
                            self.marks |= marks::GRANTED;
                            self.run_cpus(lver);
                        }
                        Err(Refusal::AcquireLver) => self.marks |= marks::VERSION_REFUSED,
                        _ => {}
                    }
                }
                None
            }
            Output::Event(event) => {
                self.event(event);
                None
            }
        }
    }

    /// Starts the CPUs, if the resource is the lease of a virtual machine.
    fn run_cpus(&mut self, granted: Lver) {
        let Some(libvirt) = self.world.libvirt else { return };
        let guest = self.on().client.guest;
        if guest.ran {
            self.marks |= marks::RESUMED;
        }
        if guest.outdated {
            self.marks |= marks::OUTDATED_MEMORY;
        }
        let lver = if libvirt.resumed_version { granted } else { Lver(0) };
        self.on().client.guest = Guest { ran: true, outdated: false, lver, ..guest };
    }

    fn issue(&mut self, io: Io) {
        let ios = &mut self.on().ios;
        let place = ios.partition_point(|known| known.slot < io.slot);
        ios.insert(place, io);
    }

    fn tell_wdmd(&mut self, lockspace: LsId, message: WatchdogMessage, answered: bool) {
        self.on().wdmd.receive(lockspace, message);
        if answered && let Some(answer) = self.answer(lockspace, message) {
            self.feed(answer);
        }
    }

    fn answer(&self, lockspace: LsId, message: WatchdogMessage) -> Option<Input> {
        let fire_timeout = self.setup().config.parameters.watchdog_fire_timeout as u32;
        let answered = matches!(message, WatchdogMessage::Connect | WatchdogMessage::Arm { .. });
        answered.then_some(Input::Watchdog { lockspace, answer: WatchdogAnswer::Ready { fire_timeout } })
    }

    fn event(&mut self, event: EngineEvent) {
        self.marks |= match event {
            EngineEvent::Joined { generation, .. } => {
                let before = std::mem::replace(&mut self.host.joined, generation);
                let old = if generation <= before { marks::OLD_GENERATION } else { 0 };
                marks::JOINED | old
            }
            EngineEvent::JoinFailed { .. } => marks::JOIN_REFUSED,
            EngineEvent::RenewalFailed { .. } => marks::RENEWAL_FAILED,
            EngineEvent::Killing { .. } => marks::KILLING,
            EngineEvent::Cleared { .. } => marks::CLEARED,
            EngineEvent::OwnerWait { .. } => marks::OWNER_WAIT,
            EngineEvent::Run { because: TakeoverReason::OwnerDead, .. } => marks::OWNER_DEAD,
            EngineEvent::Run { because: TakeoverReason::OwnerLeft | TakeoverReason::OwnerRejoined, .. } => {
                marks::OWNER_LEFT
            }
            _ => 0,
        };
    }

    // --- End of a step ---

    /// Ends everything that can no longer make a difference, within the same step.
    fn drop_irrelevant_state(&mut self) {
        while let Some(slot) = self.vanishing() {
            self.vanished.push(slot);
            self.finish(slot, VANISHED);
        }
        let Some(on) = &mut self.host.on else { return };
        // After a failed join, a host tries again only after a reboot. So a host that has nothing left to do is
        // switched off.
        let idle = on.engine.as_ref().is_some_and(|engine| !engine.has_lockspaces());
        let works = on.client.uses || on.client.guest.writes;
        if idle && on.ios.is_empty() && !works && !on.daemon_stopped && !on.wdmd_stopped {
            self.host.on = None;
            return;
        }
        let observer = self.is_observer();
        let (time, interval) = (self.time(), self.setup().test_interval);
        let on = self.on();
        if observer {
            // An ideal observer has no faults, so none of these values is ever used.
            on.wdmd = Wdmd::start(time, interval);
            on.landed = Second::NEVER;
            on.client.signalled = false;
        }
    }

    /// Returns an I/O that the daemon has given up and that must not land late.
    fn vanishing(&mut self) -> Option<Slot> {
        let late = self.world.plan.late_renewals;
        let on = self.host.on.as_ref()?;
        let engine = on.engine.as_ref().filter(|_| !on.daemon_stopped)?;
        let gone = |io: &&Io| engine.gave_up(io.slot) && !(late && matches!(io.kind, IoKind::Write(_)));
        on.ios.iter().find(gone).map(|io| io.slot)
    }
}
