//! Carries out one candidate of the shrinker in a new world. Such a walk follows the lines of a trace or a [`Plan`]. It
//! returns the verdict, the choices (actions) that were carried out, and the *exact plan*, which repeats just these.
//!
//! A plan names an I/O or a routine as the n-th of its kind, because the world's numbers change when an earlier step is
//! removed.

use super::causes::{CauseWatch, Causes};
use super::lvm::{Conduct, must_wait, shows_conduct};
use crate::trace::replay::{Player, action_due};
use crate::trace::{Claim, Line};
use lease_core::api::DiskId;
use model::history::Property;
use model::illegal::{Due, Illegal};
use model::setup::Host;
use model::world::World;
use model::{Action, Event, Instant, Sink};
use scenario_run::case::Case;
use scenario_run::decisions::{Command, Counts, IoKind, Move, Nth, Plan, Routine, StepKind, Timed};
use scenario_run::marks::Mark;
use scenario_run::simulate::Verdict;
use sim_disk::{Ending, IoId, Landing, PathId, PathState, Sampling};
use std::collections::{BTreeMap, BTreeSet};

/// The result of a walk.
#[derive(Clone, Debug)]
pub(super) struct ShrinkAttempt {
    pub(super) verdict: Verdict,
    /// The choices and marks that were carried out.
    pub(super) lines: Vec<Line>,
    /// How many actions the world has carried out.
    pub(super) actions: u64,
    pub(super) ended: Instant,
    /// The plan of this walk. It contains every I/O and every routine.
    pub(super) exact: Plan,
    /// When each I/O was issued.
    pub(super) issued: Vec<(Nth<IoKind>, Instant)>,
    /// When each routine ran.
    pub(super) ran: Vec<(Nth<Routine>, Instant)>,
    /// When a request or an answer was last sent, or a daemon or host last went down.
    pub(super) busy: Instant,
    /// The reasons why the world was not at rest at the end of the walk.
    pub(super) unrest: BTreeSet<Unrest>,
    pub(super) causes: Causes,
    pub(super) conduct: Conduct,
    /// All rules that the run has broken, also before its verdict.
    pub(super) broken: BTreeSet<Property>,
}

/// A reason why a run is not at rest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Unrest {
    AgentWaits,
    /// A host that was switched on is down or stalled, or its daemon or wdmd is.
    HostStopped,
    /// A process waits for an answer, uses a resource, has lost its connection or was sent a signal.
    ProcessBusy,
    /// The path from a host to a disk is not open.
    PathClosed,
    /// A ghost I/O, whose host or daemon is gone, is still in flight.
    Ghost,
    /// An I/O seems never to complete. See [`STUCK`].
    Stuck,
}

impl ShrinkAttempt {
    /// Returns the verdict without its details, as a trace would state it.
    pub(super) fn claim(&self) -> Claim {
        Claim::of(&self.verdict)
    }

    /// Returns the mark whose check has ended the run. `None`: the run has ended at an action.
    pub(super) fn judged_at(&self) -> Option<Mark> {
        match self.lines.last() {
            Some(Line::Mark { mark, .. }) => Some(*mark),
            _ => None,
        }
    }
}

/// How far a walk may go before it is abandoned.
#[derive(Clone, Copy)]
pub(super) struct WalkLimit {
    pub(super) actions: u64,
    pub(super) until: Instant,
}

/// Receives the events of a walk, and collects what the walk needs of them.
#[derive(Default)]
struct WalkSink {
    /// The choices and marks so far.
    lines: Vec<Line>,
    /// The new I/Os that the walk has not named yet.
    issued: Vec<IssuedIo>,
    /// How many requests of agents have no answer yet, by host.
    agents: BTreeMap<Host, u32>,
    /// When a request or an answer was last sent, or a daemon or host last went down.
    busy: Instant,
    causes: CauseWatch,
    /// The events that show the conduct of lvmlockd. `None` in a run without volume groups.
    of_lvm: Option<Vec<Event>>,
}

/// A new I/O, with the number that its disk has given it and the time of its issue.
struct IssuedIo {
    kind: IoKind,
    io: IoId,
    at: Instant,
}

impl Sink for WalkSink {
    /// Collects the choices and the issued I/Os, and notes which agents wait and when the cluster was last busy.
    fn event(&mut self, at: Instant, event: &Event) {
        let mut note_issued = |host: &Host, disk: &DiskId, io: &IoId, offset: &u64, length: &u64, write| {
            let kind = IoKind { host: *host, disk: *disk, offset: *offset, length: *length, write };
            self.issued.push(IssuedIo { kind, io: *io, at });
            self.causes.issued(at, kind, *io);
        };
        match event {
            Event::Chosen(action) => self.lines.push(Line::Choice { at, action: action.clone() }),
            Event::ReadIssued { host, disk, io, offset, length, .. } => {
                note_issued(host, disk, io, offset, length, false);
            }
            Event::WriteIssued { host, disk, io, offset, length, .. } => {
                note_issued(host, disk, io, offset, length, true);
            }
            Event::Asked { host, process, .. } => {
                // A request without a process comes from the host's agent.
                *self.agents.entry(*host).or_default() += u32::from(process.is_none());
                self.busy = at;
            }
            Event::Told { host, process, .. } => {
                let waiting = self.agents.entry(*host).or_default();
                *waiting = waiting.saturating_sub(u32::from(process.is_none()));
                self.busy = at;
            }
            // The requests of its agent will never be answered.
            Event::DaemonDown { host } | Event::Down { host, .. } => {
                self.agents.remove(host);
                self.busy = at;
            }
            _ => {}
        }
        self.causes.event(at, event);
        if let Some(events) = self.of_lvm.as_mut().filter(|_| shows_conduct(event)) {
            events.push(event.clone());
        }
    }

    fn healing(&mut self, at: Instant) {
        self.causes.healed_at = Some(at);
    }
}

/// The latest I/O to which a disk has given a certain number. A disk uses its numbers again.
#[derive(Clone, Copy)]
struct LiveIo {
    /// The name of the I/O in a plan.
    name: Nth<IoKind>,
    /// When the I/O was issued.
    since: Instant,
    /// Increases with every I/O. It distinguishes I/Os that have the same number one after the other.
    serial: u64,
}

/// A walk in progress.
struct Walk<'a> {
    /// Has the world, and carries out the actions.
    player: Player<'a, WalkSink>,
    /// The latest I/O with each number on each disk.
    known: BTreeMap<(DiskId, IoId), LiveIo>,
    /// Counts the I/Os of each kind, to name the next one.
    ios: Counts<IoKind>,
    /// Counts the runs of each routine, to name the next one.
    routines: Counts<Routine>,
    /// How many I/Os were issued so far, which is the serial of the latest one.
    serial: u64,
    /// The plan that repeats the walk so far. It contains every I/O and every routine.
    exact: Plan,
    /// How many actions and marks there were so far. It orders steps of the exact plan that have the same time.
    order: u32,
    /// When each I/O was issued.
    issued: Vec<(Nth<IoKind>, Instant)>,
    /// When each routine ran.
    ran: Vec<(Nth<Routine>, Instant)>,
}

/// Walks along the lines of a trace like a lenient replay: skips impossible choices, and adds what becomes due.
pub(super) fn along_lines(lines: &[&Line], case: &Case<'_>) -> ShrinkAttempt {
    let mut sink = WalkSink::default();
    let mut walk = Walk::new(case, &mut sink);
    for line in lines {
        if walk.player.verdict().is_some() {
            break;
        }
        match line {
            Line::Choice { at, action } => walk.play_choice(*at, action),
            Line::Mark { at, mark } => walk.mark(*at, *mark),
            Line::Note(_) => {}
        }
    }
    walk.finish()
}

/// Walks along a plan, but no further than `limit`.
pub(super) fn along_plan(plan: &Plan, case: &Case<'_>, limit: WalkLimit) -> ShrinkAttempt {
    let mut sink = WalkSink::default();
    let mut plan_walk = PlanWalk {
        walk: Walk::new(case, &mut sink),
        plan,
        next: 0,
        moves: BTreeMap::new(),
        parked: Vec::new(),
        scheduled: 0,
    };
    plan_walk.run(limit);
    plan_walk.walk.finish()
}

impl<'a> Walk<'a> {
    /// Begins a walk in the world of this case, with an empty exact plan.
    fn new(case: &Case<'_>, sink: &'a mut WalkSink) -> Walk<'a> {
        sink.of_lvm = (!case.setup.lvm.is_empty()).then(Vec::new);
        Walk {
            player: Player::new(case, sink),
            known: BTreeMap::new(),
            ios: Counts::default(),
            routines: Counts::default(),
            serial: 0,
            exact: Plan::default(),
            order: 0,
            issued: Vec::new(),
            ran: Vec::new(),
        }
    }

    fn world(&self) -> &World {
        self.player.world()
    }

    /// Carries out a choice of a recorded run, unless the walk has a verdict. Like a replay, carries out everything
    /// overdue first.
    fn play_choice(&mut self, at: Instant, action: &Action) {
        self.catch_up(at);
        if self.player.verdict().is_none() {
            // Like a replay, skip the choice if it is impossible.
            let _ = self.act(at, action);
        }
    }

    /// Carries out a mark, after everything that is due before it, and adds it to the lines and to the exact plan.
    fn mark(&mut self, at: Instant, mark: Mark) {
        self.catch_up(at);
        if self.player.verdict().is_none() {
            self.order += 1;
            self.exact.commands.push(Command { at, order: self.order, what: StepKind::Mark(mark) });
            self.player.sink().lines.push(Line::Mark { at, mark });
            self.player.mark(at, mark);
        }
    }

    /// Carries out the routines and watchdog resets that are due before `at`, each at its last legal moment. Stops at a
    /// verdict, or if the world refuses one of them.
    fn catch_up(&mut self, at: Instant) {
        while self.player.verdict().is_none() {
            let (deadline, due) = self.world().horizon();
            let Some(due) = due.filter(|_| deadline < at) else { break };
            if self.act(deadline.max(self.world().now()), &action_due(due)).is_err() {
                break;
            }
        }
    }

    /// Carries out an action, and adds it to the exact plan: as a step of an I/O, as the run of a routine, or as a
    /// command. Names the I/Os that the action has issued. Fails if the world refuses the action.
    fn act(&mut self, at: Instant, action: &Action) -> Result<(), Illegal> {
        // Ask before the step, because the step ends the wait of the routine.
        let ready_since = match *action {
            Action::Wake { host, task } => self.world().pending_wake(host, task).map(|wake| wake.from),
            Action::Test { host } => self.world().test_due(host).map(|due| due.0),
            _ => None,
        };
        self.player.step(at, action)?;
        self.order += 1;
        let order = self.order;
        let mut note_move = |disk: DiskId, io: IoId, what: Move| {
            if let Some(known) = self.known.get(&(disk, io)) {
                let timed = Timed { after: at.micros_since(known.since), order, what };
                self.exact.fates.entry(known.name).or_default().push(timed);
            }
        };
        match *action {
            Action::Sample { disk, io, sampling } => note_move(disk, io, Move::Sample(sampling)),
            Action::Land { disk, io, landing } => note_move(disk, io, Move::Land(landing)),
            Action::Complete { disk, io, ending } => note_move(disk, io, Move::Complete(ending)),
            Action::Vanish { disk, io } => note_move(disk, io, Move::Vanish),
            Action::Wake { host, task } => self.note_routine(Routine::Wake(host, task), ready_since, at),
            Action::Test { host } => self.note_routine(Routine::Test(host), ready_since, at),
            // This is not a decision: the device can only fire at one moment.
            Action::Fire { .. } => {}
            _ => self.exact.commands.push(Command { at, order, what: StepKind::Choice(action.clone()) }),
        }
        self.name_new_ios();
        Ok(())
    }

    /// Names the run of a routine at `at`. Adds it to the exact plan with its delay, and to `ran` with its time. `from`
    /// is the time since which the routine could run; `None` counts as no delay.
    fn note_routine(&mut self, routine: Routine, from: Option<Instant>, at: Instant) {
        let after = at.micros_since(from.unwrap_or(at));
        let name = self.exact.add_routine(routine, Timed { after, order: self.order, what: () }, &mut self.routines);
        self.ran.push((name, at));
    }

    /// Gives names to the I/Os that the last step issued. Adds them to `known`, to `issued`, and to the exact plan, so
    /// far without steps.
    fn name_new_ios(&mut self) {
        for IssuedIo { kind, io, at } in std::mem::take(&mut self.player.sink().issued) {
            let name = self.ios.take_name(kind);
            self.serial += 1;
            self.known.insert((kind.disk, io), LiveIo { name, since: at, serial: self.serial });
            self.exact.fates.entry(name).or_default();
            self.issued.push((name, at));
        }
    }

    fn finish(mut self) -> ShrinkAttempt {
        let unrest = self.unrest();
        let ended = self.player.world().now();
        let sink = self.player.sink();
        let (lines, busy) = (std::mem::take(&mut sink.lines), sink.busy);
        let causes = std::mem::take(&mut sink.causes).finish(ended);
        let of_lvm = sink.of_lvm.take().unwrap_or_default();
        let conduct = Conduct::of(&of_lvm, self.player.world().setup());
        let broken = self.player.world().history().violations().iter().map(|violation| violation.property).collect();
        let (replayed, _) = self.player.finish();
        ShrinkAttempt {
            broken,
            verdict: replayed.verdict,
            lines,
            actions: replayed.actions,
            ended,
            exact: self.exact,
            issued: self.issued,
            ran: self.ran,
            busy,
            unrest,
            causes,
            conduct,
        }
    }

    /// Returns the kinds of unrest in the world now: whatever is broken or stalled, holds something or waits for
    /// something. If there are none, the run is at rest.
    fn unrest(&mut self) -> BTreeSet<Unrest> {
        let mut unrest = BTreeSet::new();
        let mut note = |is_so: bool, trouble| is_so.then(|| unrest.insert(trouble));
        note(self.player.sink().agents.values().any(|waiting| *waiting > 0), Unrest::AgentWaits);
        let world = self.player.world();
        let was_switched_on = |host: Host| {
            let on = StepKind::Choice(Action::PowerOn { host });
            self.exact.commands.iter().any(|command| command.what == on)
        };
        for host in world.hosts().filter(|host| was_switched_on(*host)) {
            let runs = world.is_up(host) && world.daemon_up(host) && world.wdmd_up(host);
            note(!runs || !world.stalled(host).is_empty(), Unrest::HostStopped);
            let are_idle = world.processes(host).all(|(_, process)| {
                process.waiting == 0 && process.uses.is_empty() && process.connected && process.signalled.is_none()
            });
            note(!are_idle, Unrest::ProcessBusy);
        }
        for (index, disk) in world.disks().iter().enumerate() {
            note(!world.hosts().all(|host| disk.path(PathId(host.0)) == Ok(PathState::Open)), Unrest::PathClosed);
            for io in world.in_flight(DiskId(index as u8)) {
                note(io.ghost, Unrest::Ghost);
                note(!io.ghost && world.now().micros_since(io.since) >= STUCK, Unrest::Stuck);
            }
        }
        unrest
    }
}

/// An I/O that has been in flight for this long seems never to complete. In microseconds.
const STUCK: u64 = 5_000_000;

/// The default duration from the issue of an I/O to its effect, and again from there to its completion. In
/// microseconds.
const HALF_WAY: u64 = 1_000;

/// The order of default steps: after all steps that the plan has for the same time.
const USUAL: u32 = u32::MAX - 1;
/// The order of a deadline of the world: last.
const DUE: u32 = u32::MAX;

/// A scheduled step of an I/O.
#[derive(Clone, Copy)]
struct ScheduledMove {
    disk: DiskId,
    io: IoId,
    /// The serial of the I/O. It shows whether the number `io` has gone to a later I/O meanwhile.
    serial: u64,
    what: Move,
    /// Whether this is a default step, because the plan does not mention the I/O.
    is_default: bool,
}

/// A walk along a plan. It schedules the steps of I/Os, and decides what comes next.
struct PlanWalk<'a, 'p> {
    walk: Walk<'a>,
    plan: &'p Plan,
    /// The index of the next command.
    next: usize,
    /// The steps of I/Os that are still to come, by time, order at that time, and running number.
    moves: BTreeMap<(Instant, u32, u64), ScheduledMove>,
    /// Steps that wait until a stalled part resumes or a path works again.
    parked: Vec<ScheduledMove>,
    /// How many steps were scheduled so far. It supplies the running number.
    scheduled: u64,
}

/// What a walk along a plan does next.
enum Next {
    Command,
    /// The step of an I/O that has this key in `moves`.
    Move((Instant, u32, u64)),
    /// A routine for which the plan has a time.
    Routine(Action),
    /// A routine or a watchdog reset that the world cannot put off any longer.
    Due(Due),
}

impl PlanWalk<'_, '_> {
    /// Carries out one step after another, until there is a verdict, nothing is left to do, the limit is reached, or
    /// the world refuses a routine or a deadline.
    fn run(&mut self, limit: WalkLimit) {
        while self.walk.player.verdict().is_none() {
            // An answer may come later than in the original run. All further commands then wait for it.
            let waits = match (self.plan.commands.get(self.next), &self.walk.player.sink().of_lvm) {
                (Some(Command { what: StepKind::Choice(action), .. }), Some(events)) => must_wait(action, events),
                _ => false,
            };
            let Some((at, next)) = self.next(waits) else { return };
            let at = at.max(self.walk.world().now());
            if at > limit.until || self.walk.player.actions() > limit.actions {
                return;
            }
            let serial_before = self.walk.serial;
            match next {
                Next::Command => {
                    let command = &self.plan.commands[self.next];
                    self.next += 1;
                    match &command.what {
                        StepKind::Mark(mark) => self.walk.mark(at, *mark),
                        StepKind::Choice(action) => {
                            // This may be impossible without the commands that were removed. Then it is skipped, too.
                            let _ = self.walk.act(at, action);
                        }
                    }
                    // The command may have ended a stall or opened a path, so try the parked steps again.
                    for scheduled_move in std::mem::take(&mut self.parked) {
                        self.schedule_move(at, USUAL, scheduled_move);
                    }
                }
                Next::Move(key) => {
                    let scheduled_move = self.moves.remove(&key).expect("it was found there");
                    self.make_move(at, scheduled_move);
                }
                Next::Routine(action) => {
                    if self.walk.act(at, &action).is_err() {
                        return;
                    }
                }
                Next::Due(due) => {
                    if self.walk.act(at, &action_due(due)).is_err() {
                        return;
                    }
                }
            }
            if self.walk.serial > serial_before {
                self.schedule_new_ios(serial_before);
            }
        }
    }

    /// Returns what comes first, and when: a command, a step of an I/O, a routine, or something that is due. `None`:
    /// nothing is left to do. No command comes while the next one `waits`.
    fn next(&self, waits: bool) -> Option<(Instant, Next)> {
        let world = self.walk.world();
        let mut first: Option<(Instant, u32, Next)> = None;
        let mut offer = |at: Instant, order: u32, next: Next| {
            let at = at.max(world.now());
            if first.as_ref().is_none_or(|first| (at, order) < (first.0, first.1)) {
                first = Some((at, order, next));
            }
        };
        if let Some(command) = self.plan.commands.get(self.next).filter(|_| !waits) {
            offer(command.at, command.order, Next::Command);
        }
        if let Some((key, _)) = self.moves.first_key_value() {
            offer(key.0, key.1, Next::Move(*key));
        }
        if let Some((at, order, action)) = self.plan.first_routine(world, &self.walk.routines) {
            offer(at, order, Next::Routine(action));
        }
        if let (at, Some(due)) = world.horizon() {
            offer(at, DUE, Next::Due(due));
        }
        first.map(|(at, _, next)| (at, next))
    }

    /// Schedules a step of an I/O. Steps with equal `at` and `order` happen in the sequence in which they were
    /// scheduled.
    fn schedule_move(&mut self, at: Instant, order: u32, scheduled_move: ScheduledMove) {
        self.scheduled += 1;
        self.moves.insert((at, order, self.scheduled), scheduled_move);
    }

    /// Schedules the steps of the I/Os that were issued after the one with `last_serial`: the steps in the plan, or
    /// else the default ones, with which an I/O succeeds.
    fn schedule_new_ios(&mut self, last_serial: u64) {
        let new = self.walk.known.iter().filter(|(_, known)| known.serial > last_serial);
        let mut new = new.map(|(place, known)| (*place, *known)).collect::<Vec<_>>();
        new.sort_by_key(|(_, known)| known.serial);
        for ((disk, io), LiveIo { name, since, serial }) in new {
            let scheduled_move = |what: Move, is_default: bool| ScheduledMove { disk, io, serial, what, is_default };
            if let Some(moves) = self.plan.fates.get(&name) {
                for timed in moves {
                    self.schedule_move(since.after_micros(timed.after), timed.order, scheduled_move(timed.what, false));
                }
            } else {
                let first = if name.kind.write { Move::Land(Landing::Whole) } else { Move::Sample(Sampling::Whole) };
                self.schedule_move(since.after_micros(HALF_WAY), USUAL, scheduled_move(first, true));
                self.schedule_move(
                    since.after_micros(2 * HALF_WAY),
                    USUAL,
                    scheduled_move(Move::Complete(Ending::Done), true),
                );
            }
        }
    }

    /// Carries out a scheduled step of an I/O, unless the I/O no longer exists. If a stall or a hung path holds the
    /// step up, puts it into `parked`, to be tried again after the next command.
    fn make_move(&mut self, at: Instant, scheduled_move: ScheduledMove) {
        let ScheduledMove { disk, io, serial, what, is_default } = scheduled_move;
        let Some(known) = self.walk.known.get(&(disk, io)).filter(|known| known.serial == serial) else { return };
        let host = known.name.kind.host;
        let mut what = what;
        // If the path returns errors, an I/O with default steps ends with such an error.
        if is_default && what == Move::Complete(Ending::Done) {
            let state = self.walk.world().disk(disk).path(PathId(host.0));
            what = match state {
                Ok(PathState::Failing(errno)) => Move::Complete(Ending::Refused(errno)),
                Ok(PathState::Gone) => Move::Complete(Ending::NoDevice),
                _ => what,
            };
        }
        let moved = self.walk.act(at, &what.action(disk, io));
        // `NotWhole`: a completion must wait while the earlier step of its I/O is parked. Any other refusal drops the
        // step.
        if let Err(Illegal::Stalled | Illegal::Disk(sim_disk::Illegal::PathHung | sim_disk::Illegal::NotWhole)) = moved
        {
            self.parked.push(scheduled_move);
        }
    }
}
