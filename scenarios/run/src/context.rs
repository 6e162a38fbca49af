//! What all actors of a run share: the world, the queue, the time and the random choices.
//!
//! The world may refuse an action (`Illegal`). It has deadlines, such as the wake-up of a task, and refuses all later
//! actions while one is *overdue*.

use crate::case::Case;
use crate::checked::Checked;
use crate::checked::Passed;
use crate::disturbances::Disturbances;
use crate::guided::redraw::Draws;
use crate::guided::tactic::Steering;
use crate::marks::{Mark, PlacedMark};
use crate::on_its_way::OnItsWay;
use crate::outcome::{AUDITED, Verdict};
use crate::queue::{Entry, EventQueue};
use crate::steps::{QueuedStep, Undo};
use crate::tape::{Observer, RunSink};
use crate::timing::Timing;
use lease_core::api::{LsId, Signal, Task};
use lease_core::format::Name;
use lease_core::numbers::Generation;
use model::history::{Property, Violation};
use model::setup::Host;
use model::{Action, Due, Illegal, Instant, World};
use scenario_file::extras::SlowPeriod;
use scenario_file::faults::{Fired, PerFault, PlannedFault};
use scenario_file::hard_cases::is_hard;
use scenario_file::random::{RandomStream, Range};
use scenario_file::reliance::Reliance;
use scenario_file::scenario::{Anchor, Moment, Scenario, Workload};

macro_rules! all_dice {
    ($($part:ident)*) => {
        /// One random generator for each part of a run. So a change in one part does not change what the others draw.
        #[derive(Clone)]
        pub struct RandomStreams {
            $(pub(crate) $part: RandomStream,)*
        }

        impl RandomStreams {
            /// Creates all generators of a seed. The name of each field is the purpose of its stream.
            pub fn new(seed: u64) -> RandomStreams {
                RandomStreams { $($part: RandomStream::new(seed, stringify!($part)),)* }
            }
        }
    };
}

// The less obvious names: `ties` orders entries of equal time, `fates` draws the faults of I/Os, `modes` the terms of
// acquires, `calls` the messages to other hosts, and `kinds` the killpath programs.
all_dice! {
    wakes ties latency fates
    clients modes agents indices calls
    faults ghosts script healing kinds
    vms lvm
}

/// The phase of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Phase {
    /// Clients work, and faults happen.
    Safety,
    /// The faults are healed, and each lease must be granted within a bound.
    Liveness,
}

/// What the simulator has scheduled or postponed for one host.
#[derive(Clone)]
pub(crate) struct HostState {
    /// The wake-ups of each task, indexed as in [`Context::wake_entry`]. Grows on demand.
    pub(crate) wakes: Vec<Entry>,
    /// The next test of wdmd.
    pub(crate) test: Entry,
    /// The reset by the watchdog device.
    pub(crate) fire: Entry,
    pub(crate) power_on: Entry,
    pub(crate) start_daemon: Entry,
    /// Entries that the world refused because of a stall. They are retried when something on the host resumes.
    pub(crate) parked: Vec<Entry>,
    /// Entries that the world refused because a path hangs. They are retried when the path changes.
    pub(crate) held: Vec<Entry>,
    /// Until when reads fail, and until when writes fail.
    pub(crate) refused_until: [Instant; 2],
    pub(crate) slow: Vec<Slowness>,
    /// The pause before the daemon starts again, in microseconds, if it was told to shut down.
    pub(crate) returns_after: Option<u64>,
    /// How many lockspaces the daemon has joined and not left.
    pub(crate) joined: u16,
    /// Whether a daemon has ended in a lockspace, and the host has joined none since.
    pub(crate) has_left_host_id: bool,
    /// The lockspaces, each with its generation, in which the wait of `waits_until_listed` is over.
    pub(crate) listed: Vec<(Name, Generation)>,
}

/// A period in which an event has made the storage slow for a host.
#[derive(Clone, Copy)]
pub(crate) struct Slowness {
    pub(crate) period: SlowPeriod,
    pub(crate) until: Instant,
    /// The index of its event in the script.
    pub(crate) event: u16,
}

impl HostState {
    /// Creates the entries of a host in the queue, without scheduling any.
    fn new(host: Host, queue: &mut EventQueue<QueuedStep>) -> HostState {
        HostState {
            wakes: Vec::new(),
            test: queue.entry(QueuedStep::Test(host)),
            fire: queue.entry(QueuedStep::Fire(host)),
            power_on: queue.entry(QueuedStep::PowerOn(host)),
            start_daemon: queue.entry(QueuedStep::StartDaemon(host)),
            parked: Vec::new(),
            held: Vec::new(),
            refused_until: [Instant::START; 2],
            slow: Vec::new(),
            returns_after: None,
            joined: 0,
            has_left_host_id: false,
            listed: Vec::new(),
        }
    }
}

/// The states of all actors. An actor's functions name the one that they need by a bound, such as `HasClients`, and
/// cannot reach the others. They cannot borrow it for longer, because any action may call them again with its events.
pub trait Actors: Sized {
    /// Passes the events and notices of the last step to the actors.
    fn react(cx: &mut Context<'_, Self>);
}

/// A cut of one path that has not ended.
#[derive(Clone)]
pub(crate) struct LastingCut {
    pub(crate) path: (Host, lease_core::api::DiskId),
    pub(crate) state: sim_disk::PathState,
    /// `None`: only a repair ends the cut.
    pub(crate) end: Option<Entry>,
}

/// One run in progress: its case, its world, its queue, and the states of its actors.
#[derive(Clone)]
pub struct Context<'a, A> {
    pub(crate) case: &'a Case<'a>,
    pub(crate) timing: Timing,
    pub(crate) passed: Passed,
    pub world: World,
    /// Receives the events and notices of each step, and keeps them for the actors.
    pub run_sink: RunSink<'a>,
    pub(crate) queue: EventQueue<QueuedStep>,
    pub dice: RandomStreams,
    pub now: Instant,
    pub phase: Phase,
    pub(crate) hosts: Vec<HostState>,
    /// Scripted events that wait for a moment of the script: the event, and how many such moments must still pass.
    pub(crate) waiting: Vec<(u16, u32)>,
    /// Whether each event of the script happened.
    pub(crate) happened: Vec<bool>,
    /// The faults that may still happen at random. The liveness phase has none.
    pub(crate) faults: PerFault<Option<PlannedFault>>,
    /// The scenario's workload, or the narrower one of a tactic. The pauses of clients are drawn from it.
    pub(crate) workload: Workload,
    /// `None` unless a branch has given the run a tactic. The liveness phase has none.
    pub(crate) steering: Option<Box<Steering>>,
    /// The times that a branch may draw again. Only a run that follows its situation notes them.
    pub(crate) draws: Draws,
    /// How often each fault has happened.
    pub(crate) fired: Fired,
    /// The part of `fired` that the script has caused.
    pub(crate) scripted: Fired,
    /// The scheduled ends of lasting faults.
    pub(crate) undos: Vec<(Entry, Undo)>,
    /// In the order in which they began.
    pub(crate) cuts: Vec<LastingCut>,
    /// The paths that hang only because the host that serves their storage is away.
    pub(crate) awaited_servers: std::collections::BTreeSet<(Host, lease_core::api::DiskId)>,
    /// Until when each host can open no file of a storage that has restarted.
    pub(crate) grace_ends: std::collections::BTreeMap<(Host, lease_core::api::DiskId), Instant>,
    /// When each storage with settings of multipath has last completed an I/O of each host's daemon.
    pub(crate) last_replies: std::collections::BTreeMap<(Host, lease_core::api::DiskId), Instant>,
    pub(crate) disturbances: Disturbances,
    /// Empty until the scenario has ended.
    pub(crate) on_its_way: Vec<OnItsWay>,
    /// The host that stays away in the liveness phase.
    pub(crate) absent: Option<Host>,
    /// What a trace has to contain apart from the actions.
    pub marks: Vec<PlacedMark>,
    /// How many actions the world has carried out.
    pub actions: u64,
    /// Whether code of the world is running, so that a replay would repeat a panic.
    pub(crate) in_step: bool,
    /// Whether a user's test has given an order, so that the seed no longer repeats the run.
    pub(crate) is_driven: bool,
    /// The result of the run. `None` until the run ends.
    pub verdict: Option<Verdict>,
    pub actors: A,
}

impl<'a, A: Actors> Context<'a, A> {
    /// Creates a run at its start, with all hosts off and nothing scheduled. `actors` creates the states of the actors.
    pub(crate) fn with_actors(
        case: &'a Case<'a>,
        observer: Observer<'a>,
        timing: Timing,
        actors: impl FnOnce(&Case<'_>, &mut EventQueue<QueuedStep>, &mut RandomStreams) -> A,
    ) -> Self {
        let (mut queue, mut dice) = (EventQueue::new(), RandomStreams::new(case.seed));
        Context {
            case,
            timing,
            passed: Passed::default(),
            world: case.world(),
            run_sink: RunSink::new(case, observer),
            hosts: (0..case.setup.hosts.len()).map(|host| HostState::new(Host(host as u8), &mut queue)).collect(),
            actors: actors(case, &mut queue, &mut dice),
            queue,
            dice,
            now: Instant::START,
            phase: Phase::Safety,
            waiting: Vec::new(),
            happened: vec![false; case.scenario.script.len()],
            faults: case.faults.on,
            workload: case.scenario.workload,
            steering: None,
            draws: Draws::default(),
            fired: Fired::NONE,
            scripted: Fired::NONE,
            undos: Vec::new(),
            cuts: Vec::new(),
            awaited_servers: Default::default(),
            grace_ends: Default::default(),
            last_replies: Default::default(),
            disturbances: Disturbances::default(),
            on_its_way: Vec::new(),
            absent: None,
            marks: Vec::new(),
            actions: 0,
            in_step: false,
            is_driven: false,
            verdict: None,
        }
    }

    /// Schedules `entry` at `at`, or now if `at` has passed. Entries for the same time come in random order.
    pub(crate) fn schedule(&mut self, entry: Entry, at: Instant) {
        let tie = self.dice.ties.bits32();
        self.queue.put(entry, at.max(self.now), tie);
    }

    /// Draws from one of the streams how long it is from now until something happens, in microseconds.
    #[inline]
    pub(crate) fn draw_pause(&mut self, stream: fn(&mut RandomStreams) -> &mut RandomStream, range: Range) -> u64 {
        let pause = stream(&mut self.dice).within(range);
        if self.run_sink.situation.is_some() {
            self.draws.note(self.now, range, pause);
        }
        pause
    }

    /// Like [`Context::draw_pause`], for the length of a fault.
    pub(crate) fn draw_length(&mut self, stream: fn(&mut RandomStreams) -> &mut RandomStream, range: Range) -> u64 {
        if is_hard(self.case.seed) { stream(&mut self.dice).length(range) } else { self.draw_pause(stream, range) }
    }

    /// Draws how long after its anchor an event of the script happens.
    pub(crate) fn draw_time_of_event(&mut self, index: u16) -> u64 {
        let range = self.timetable().script[usize::from(index)].at;
        // The longest fault must also meet the moments within the range.
        if is_hard(self.case.seed) && self.dice.script.one_in(4) {
            return self.dice.script.setting(range);
        }
        self.draw_pause(|dice| &mut dice.script, range)
    }

    /// Returns the scenario that has the times of the script and the duration.
    pub(crate) fn timetable(&self) -> &Scenario {
        self.timing.timetable.as_deref().unwrap_or(self.case.scenario)
    }

    pub(crate) fn schedule_once(&mut self, what: QueuedStep, at: Instant) -> Entry {
        let entry = self.queue.entry(what);
        self.schedule(entry, at);
        entry
    }

    /// Schedules the event with this index in the script.
    pub(crate) fn schedule_event(&mut self, index: u16, at: Instant) {
        self.disturbances.note_scheduled(index, at);
        self.schedule_once(QueuedStep::Script(index), at);
    }

    /// Carries out an action in the world now. Unless the world refuses it, counts it and lets the actors react to all
    /// its events before returning.
    #[inline(always)]
    pub(crate) fn act(&mut self, action: Action) -> Result<(), Illegal> {
        self.in_step = true;
        let result = self.world.step(self.now, &action, &mut self.run_sink);
        self.in_step = false;
        match result {
            Ok(()) => {
                self.actions += 1;
                A::react(self);
            }
            Err(Illegal::Spent(_)) => self.run_sink.exposure.is_limited |= self.phase == Phase::Safety,
            Err(_) => {}
        }
        result
    }

    /// Ends the run with a violation that the simulator has found itself, unless the run goes past it or
    /// has a verdict already.
    pub(crate) fn report(&mut self, violation: Violation) {
        // A missed deadline has its mark. Any other violation would be lost in a replay unless it is listed.
        assert!(
            violation.property == Property::Progress || AUDITED.contains(&violation.symptom),
            "AUDITED lacks {:?}",
            violation.symptom
        );
        let checked = Checked::of(self.case);
        if checked.only_counts(violation.property) && !self.passed.counted.contains(&violation.property) {
            self.passed.counted.push(violation.property);
        }
        if !self.case.blind
            && checked.contains(violation.property)
            && self.verdict.is_none()
            && !self.passed.take(&violation, self.actions)
        {
            self.verdict = Some(Verdict::Violated(violation));
        }
    }

    /// Carries out the action of an entry. If the world refuses it, reschedules the entry.
    pub(crate) fn act_or_retry(&mut self, entry: Entry, host: Host, action: Action) {
        let result = self.act(action);
        self.retry_if_refused(entry, host, result);
    }

    /// Reschedules an entry if `result` says that the world has refused its action for now. After a stall or a hung
    /// path, the entry waits in the list `parked` or `held` of `host`. An action that is too early is scheduled for its
    /// earliest time. If a deadline is overdue, sets the time of the run back to that deadline, and schedules what is
    /// due before the entry. Any other refusal is final.
    pub(crate) fn retry_if_refused(&mut self, entry: Entry, host: Host, result: Result<(), Illegal>) {
        match result {
            Ok(()) => {}
            Err(Illegal::Stalled) => self.hosts[usize::from(host.0)].parked.push(entry),
            Err(Illegal::Disk(sim_disk::Illegal::PathHung)) => self.hosts[usize::from(host.0)].held.push(entry),
            Err(Illegal::TooEarly { earliest }) => self.schedule(entry, earliest),
            Err(Illegal::Overdue { at, by }) => {
                // The world has recomputed a deadline. What is due comes first, then this entry.
                let (Due::Wake { host: whose, .. } | Due::Test { host: whose } | Due::Fire { host: whose }) = by;
                let due = match by {
                    Due::Wake { task, .. } => self.wake_entry(whose, task),
                    Due::Test { .. } => self.hosts[usize::from(whose.0)].test,
                    Due::Fire { .. } => self.hosts[usize::from(whose.0)].fire,
                };
                let entry_at = self.now;
                self.now = at.max(self.world.now());
                self.schedule(due, self.now);
                self.schedule(entry, entry_at);
            }
            Err(_) => {}
        }
    }

    /// Returns the refusal that any action would get now, because the time of the run has passed a deadline of the
    /// world. `None`: nothing is overdue. The world may have recomputed the deadline since the queue was filled.
    pub(crate) fn overdue(&self) -> Option<Illegal> {
        let (at, by) = self.world.horizon();
        by.filter(|_| self.now > at).map(|by| Illegal::Overdue { at, by })
    }

    /// Returns the entry for the wake-ups of a task, and creates it on first use.
    pub(crate) fn wake_entry(&mut self, host: Host, task: Task) -> Entry {
        // Lockspace threads and workers alternate after the two fixed tasks, so that both kinds can grow in one list.
        let index = match task {
            Task::Main => 0,
            Task::Resource => 1,
            Task::Lockspace(id) => 2 + 2 * usize::from(id.0),
            Task::Worker(number) => 3 + 2 * usize::from(number),
        };
        let wakes = &mut self.hosts[usize::from(host.0)].wakes;
        // Create all missing entries up to this one. This match is the inverse of the one above.
        while wakes.len() <= index {
            let task = match wakes.len() {
                0 => Task::Main,
                1 => Task::Resource,
                next if next % 2 == 0 => Task::Lockspace(LsId((next / 2 - 1) as u8)),
                next => Task::Worker((next / 2 - 1) as u8),
            };
            wakes.push(self.queue.entry(QueuedStep::Wake(host, task)));
        }
        wakes[index]
    }

    /// Removes an entry from the lists `parked` and `held` of all hosts, so that it is not retried. Call this before
    /// deleting the entry.
    pub(crate) fn unpark_entry(&mut self, entry: Entry) {
        for host in &mut self.hosts {
            host.parked.retain(|parked| *parked != entry);
            host.held.retain(|held| *held != entry);
        }
    }

    /// Retries all entries of a host that were refused because of a stall. Call this when something on the host has
    /// resumed.
    pub(crate) fn unpark(&mut self, host: Host) {
        let mut parked = std::mem::take(&mut self.hosts[usize::from(host.0)].parked);
        for entry in parked.drain(..) {
            // An entry that was scheduled again meanwhile keeps its time.
            if self.queue.due(entry).is_none() {
                self.schedule(entry, self.now);
            }
        }
        // The list is empty. Putting it back keeps its memory.
        self.hosts[usize::from(host.0)].parked = parked;
    }

    /// Counts a moment on a host for all scripted events that wait for it. Schedules each event that has now seen as
    /// many such moments as it waits for.
    pub(crate) fn reach_moment(&mut self, moment: Moment, host: Host) {
        if self.waiting.is_empty() {
            return;
        }
        let scenario = self.case.scenario;
        let mut waiting = std::mem::take(&mut self.waiting);
        // The closure returns whether the event still waits.
        waiting.retain_mut(|(index, left)| {
            let event = &scenario.script[usize::from(*index)];
            let Anchor::After { what, of, .. } = event.anchor else { return false };
            if what != moment || of.is_some_and(|of| of != host.0) {
                return true;
            }
            *left -= 1;
            if *left == 0 {
                let pause = self.draw_time_of_event(*index);
                self.schedule_event(*index, self.now.after_micros(pause));
            }
            *left > 0
        });
        self.waiting = waiting;
    }

    /// Notes a mark for the trace, between the last action and the next. A mark is a point of the run that is no
    /// action, such as the healing.
    pub(crate) fn mark(&mut self, mark: Mark) {
        self.marks.push(PlacedMark { after: self.actions, at: self.now, mark });
    }

    /// Does nothing in the liveness phase, whose faults are not the scenario's.
    pub(crate) fn rely_on(&mut self, reliance: Reliance) {
        if self.phase == Phase::Safety {
            self.run_sink.exposure.relied_on.insert(reliance);
        }
    }

    /// Draws the delay between a signal and the end of the process, in microseconds.
    pub(crate) fn draw_exit_delay(&mut self, signal: Signal) -> u64 {
        let workload = &self.case.scenario.workload;
        let range = match signal {
            Signal::Term => workload.term_exit,
            Signal::Kill => workload.kill_exit,
        };
        self.dice.clients.length(range)
    }
}
