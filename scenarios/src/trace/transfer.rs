//! Transfers a recorded run to another daemon: repeats the choices (actions) of a run of the engine, which is the
//! simulated daemon, with a real sanlock, or the other way round.
//!
//! A replay cannot do that, because two daemons wake at other times and number their I/Os differently. So in the new
//! run, a thread wakes when its counterpart in the *original* run did something, or else as early as it may. Each I/O
//! gets the steps of its *counterpart*, an I/O of the same kind that the original issued at about that time. The
//! choices keep their order. If an I/O or an answer is late, all later choices wait for it. The result is an ordinary
//! trace.

pub(crate) mod whole;

use crate::trace::record::record_while;
use crate::trace::replay::{Player, replay_and_record};
use crate::trace::{Claim, Line, Replay, Trace};
use lease_core::api::{DiskId, EngineEvent, Request, Task};
use model::external::External;
use model::history::Property;
use model::setup::{Host, Process};
use model::world::PendingWake;
use model::{Action, Event, Illegal, Instant, Sink};
use scenario_run::case::Case;
use scenario_run::marks::Mark;
use scenario_run::outcome::Verdict;
use sim_disk::{Ending, IoId, Landing, PathId, PathState, Sampling};
use std::collections::{BTreeMap, BTreeSet};

/// How many different timings of its threads the engine tries: see [`varied`].
const VARIANTS: u64 = 20;
/// A long run gets fewer variants: as many as have this number of steps together.
const STEPS_OF_VARIANTS: u64 = 40_000;

// In microseconds.
/// How much earlier or later than in the original a thread may act: the thread and the main loop each check once a
/// second.
const SLACK: u64 = 2_500_000;
/// By how much the ends of two equal waits may differ.
const JITTER: u64 = 100_000;
/// How much later than in the original a watchdog may reset its host. That depends on the times of wdmd's tests.
const RESET_SLACK: u64 = 12_000_000;
/// How long a run with a violation may continue after the end of the original.
const AFTERMATH: u64 = 30_000_000;
/// The duration of an I/O that the original does not have.
const LATENCY: u64 = 1_000;

/// Repeats a trace with the real programs `to`, or with the engine if that is `None`. Makes several attempts, and
/// returns the one that comes closest to the trace. An attempt with the trace's violation is always preferred.
pub fn transfer(trace: &Trace, to: Option<External>) -> Trace {
    let mut head = Trace { story: Vec::new(), lines: Vec::new(), ..trace.clone() };
    head.scenario.external = to;
    transfer_to(trace, head, &|| true)
}

/// Does the same as [`transfer`], with the engine that `moved` names. That is the head of the new trace, and has the
/// scenario and the seed of `trace`. No further attempt begins once `go_on` has returned false.
pub(crate) fn transfer_to(trace: &Trace, mut moved: Trace, go_on: &dyn Fn() -> bool) -> Trace {
    // Only the violation of the original may end the new run.
    moved.wanted = trace.property_under_test();
    if trace.replay == Replay::BySeed {
        return record_while(&moved.case(), &mut (), go_on).1;
    }

    // Replay the original to get its steps. Marks are no events, so they are added here.
    let mut original = RunLog::default();
    let mut player = Player::new(&trace.case(), &mut original);
    for line in trace.binding() {
        if player.play_line(line, Instant::NEVER)
            && let Line::Mark { at, mark } = *line
        {
            player.sink().steps.push((at, Step::Mark(mark)));
        }
    }
    drop(player);

    // Follow these steps with the other daemon.
    moved.lines = closest_run(&original, &moved.case(), trace.verdict, &|_| true, go_on).1;
    replay_and_record(&moved, &moved.case(), &mut ()).1
}

/// Follows the original several times, with varied timing and [`Patience`], and returns the lines of the best attempt.
/// An attempt with the `wanted` result is better than one without. Between equals, the attempt with more answers like
/// the original's is better. A failure is the wanted result only if it `fits`. The flag says whether the best attempt
/// has that result.
fn closest_run(
    original: &RunLog,
    case: &Case<'_>,
    wanted: Claim,
    fits: &dyn Fn(&Verdict) -> bool,
    go_on: &dyn Fn() -> bool,
) -> (bool, Vec<Line>) {
    let (mut best_score, mut best_lines) = ((false, 0), Vec::new());
    let affordable = (STEPS_OF_VARIANTS / original.steps.len().max(1) as u64).clamp(1, VARIANTS);
    // A run of the engine costs little, so it gets more attempts than real programs.
    let (variants, rounds) = if case.scenario.external.is_some() { (1, 3) } else { (affordable, 6) };
    let patiences = [Patience::Commands, Patience::All, Patience::None];
    for (variant, patience) in (0..variants).flat_map(|variant| patiences.map(|patience| (variant, patience))) {
        // To wait in vain spoils a run. So the next attempt does not wait for the steps in `absent`, which never came.
        let mut absent = BTreeSet::new();
        for _ in 0..rounds {
            let mut own_log = RunLog::default();
            let mut follower = Follower::new(original, Player::new(case, &mut own_log), variant);
            let in_vain = follower.run(patience, &absent, wanted);
            let claim = follower.player.verdict().map_or(Claim::Holds, Claim::of);
            let is_wanted = claim == wanted && follower.player.verdict().is_none_or(fits);
            let lines = std::mem::take(&mut follower.lines);
            drop(follower);
            let (has_wanted_result, equal_answers) = (is_wanted, original.equal_answers(&own_log));
            let has_all_answers = equal_answers >= original.answers.values().map(Vec::len).sum();
            // The same violation is enough. A run that holds must also have all answers of the original.
            if has_wanted_result && (wanted != Claim::Holds || has_all_answers) {
                return (true, lines);
            }
            // With the 1, the first attempt always beats the initial score.
            let score = (has_wanted_result, 1 + equal_answers);
            // An attempt with varied timing counts only if it has the wanted result.
            if score > best_score && (variant == 0 || has_wanted_result) {
                (best_score, best_lines) = (score, lines);
            }
            if !go_on() {
                return (best_score.0, best_lines);
            }
            if in_vain.is_empty() {
                break;
            }
            // Later misses may only follow from the first ones. So give up few steps at first, and more in each round.
            absent.extend(in_vain.into_iter().take(1 + 2 * absent.len()));
        }
    }
    (best_score.0, best_lines)
}

/// Which steps of the original daemon the new daemon must have taken, too, before the next choice is repeated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Patience {
    /// No steps: the choices keep their times.
    None,
    /// Answers, signals, resets, and the I/O of commands.
    Commands,
    /// Renewals and scans, too.
    All,
}

/// All that two I/Os must have in common to be counterparts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct IoKind {
    host: Host,
    /// Whether the thread of a lockspace has issued the I/O, to join, renew or leave.
    is_of_lockspace: bool,
    is_write: bool,
    disk: DiskId,
    offset: u64,
    length: u64,
}

/// An I/O of a run.
struct Io {
    kind: IoKind,
    /// The number that the disk has given the I/O. A later I/O may get it again.
    id: IoId,
    issued: Instant,
}

/// Something that happened in a run: a choice or mark that the new run repeats, or something that a daemon did, for
/// which the new run may wait.
enum Step {
    /// An action that the new run repeats.
    Choice(Action),
    Mark(Mark),
    /// A step of the I/O with this index in [`RunLog::ios`].
    OfIo(usize, Action),
    /// A daemon has issued the I/O with this index.
    Issued(usize),
    Answered(ClientRequest),
    Signalled(Host, Process),
    /// The daemon of this host has made a scan.
    Scanned(Host),
    /// The watchdog has reset this host.
    Reset(Host),
    DaemonEnded(Host),
}

/// A request with its host and its process. `None`: the administrator has sent it.
type ClientRequest = (Host, Option<Process>, Request);

/// What a run has done, as collected from its events. The original and each attempt have one.
#[derive(Default)]
struct RunLog {
    steps: Vec<(Instant, Step)>,
    /// All I/Os, in the order of their issue.
    ios: Vec<Io>,
    /// For each number on each disk, the index in `ios` of the latest I/O with that number.
    numbers: BTreeMap<(DiskId, IoId), usize>,
    /// The wake-ups of tasks (threads of a daemon) that have had an effect.
    wakes: BTreeSet<(Host, Task, Instant)>,
    /// The task that the last event has woken, if that event was a wake-up.
    woken: Option<(Host, Task)>,
    unanswered: Vec<ClientRequest>,
    /// The result codes of the answers to each client, in order. Zero is a success.
    answers: BTreeMap<(Host, Option<Process>), Vec<i32>>,
    /// The hosts that have renewed since their last scan.
    unscanned: BTreeSet<Host>,
}

impl RunLog {
    /// Returns when the pending `wake` of the new run should happen: at the first moment within its range at which that
    /// task did something in this log. The new run is `shift` microseconds behind this log. `None`: there is no such
    /// moment.
    fn time_for(&self, host: Host, wake: &PendingWake, shift: u64) -> Option<Instant> {
        let key = |at: Instant| (host, wake.task, Instant(at.0.saturating_sub(shift)));
        let (.., at) = self.wakes.range(key(wake.from)..=key(wake.until.after_micros(JITTER))).next()?;
        Some(at.after_micros(shift).clamp(wake.from, wake.until))
    }

    /// Counts the answers that this run and `other` have in common: for each client, the result codes before the first
    /// one that differs.
    fn equal_answers(&self, other: &RunLog) -> usize {
        let both = self.answers.iter().filter_map(|(client, own)| Some(own.iter().zip(other.answers.get(client)?)));
        both.map(|pairs| pairs.take_while(|(own, other)| own == other).count()).sum()
    }
}

/// Returns the disk and the number of the I/O of which `action` is a step. The caller may change the number. `None`:
/// the action is no step of an I/O.
fn io_of(action: &mut Action) -> Option<(DiskId, &mut IoId)> {
    match action {
        Action::Sample { disk, io, .. }
        | Action::Land { disk, io, .. }
        | Action::Complete { disk, io, .. }
        | Action::Vanish { disk, io } => Some((*disk, io)),
        _ => None,
    }
}

impl Sink for RunLog {
    /// Notes the wake-ups that have an effect, and the steps that another run must repeat or wait for. Also keeps track
    /// of I/Os, open requests, result codes and outstanding scans.
    fn event(&mut self, at: Instant, event: &Event) {
        // A wake-up counts only if an event follows from it.
        match (event, self.woken.take()) {
            (&Event::Chosen(Action::Wake { host, task }), _) => self.woken = Some((host, task)),
            // Only a tick of the main loop causes these. A message can cause a tick, too, without a wake-up.
            (
                &Event::Engine {
                    host,
                    event: EngineEvent::Scanned { .. } | EngineEvent::Killing { .. } | EngineEvent::Cleared { .. },
                }
                | &Event::Signalled { host, .. },
                _,
            ) => self.wakes.extend([(host, Task::Main, at)]),
            (Event::Chosen(_), _) | (_, None) => {}
            // This is the first event after a wake-up.
            (_, Some((host, task))) => self.wakes.extend([(host, task, at)]),
        }

        // Turn the event into a step, if it is one.
        let step = match *event {
            // Wake-ups are not repeated: the new daemon asks for its own.
            Event::Chosen(Action::Wake { .. }) => return,
            Event::Chosen(Action::Fire { host }) => Step::Reset(host),
            Event::Chosen(ref action) => match io_of(&mut action.clone()) {
                Some((disk, io)) => Step::OfIo(self.numbers[&(disk, *io)], action.clone()),
                None => Step::Choice(action.clone()),
            },
            Event::ReadIssued { host, task, disk, io, offset, length, .. }
            | Event::WriteIssued { host, task, disk, io, offset, length, .. } => {
                let is_of_lockspace = matches!(task, Task::Lockspace(_));
                let is_write = matches!(event, Event::WriteIssued { .. });
                let kind = IoKind { host, is_of_lockspace, is_write, disk, offset, length };
                self.numbers.insert((disk, io), self.ios.len());
                self.ios.push(Io { kind, id: io, issued: at });
                Step::Issued(self.ios.len() - 1)
            }
            Event::Asked { host, process, ref request } => {
                return self.unanswered.push((host, process, request.clone()));
            }
            Event::Told { host, process, ref request, ref result } => {
                let asked = (host, process, request.clone());
                self.unanswered.retain(|other| *other != asked);
                self.answers
                    .entry((host, process))
                    .or_default()
                    .push(result.as_ref().err().map_or(0, |why| why.code()));
                Step::Answered(asked)
            }
            Event::Signalled { host, process, .. } => Step::Signalled(host, process),
            Event::Engine { host, event: EngineEvent::Renewed { .. } } => return self.unscanned.extend([host]),
            Event::Engine { host, event: EngineEvent::Scanned { .. } } => {
                self.unscanned.remove(&host);
                Step::Scanned(host)
            }
            Event::DaemonDown { host } => Step::DaemonEnded(host),
            _ => return,
        };
        self.steps.push((at, step));
    }
}

/// Varies the timing between attempts. Returns `usual`, a moment between `from` and `to`. But if `variant` is not zero,
/// returns another moment of that range for one range in four.
fn varied(variant: u64, usual: Instant, from: Instant, to: Instant) -> Instant {
    // A multiplicative hash of the variant and the range takes the place of a random number. Its top two bits decide
    // whether to move, and the bits from 20 on decide where to.
    let mixed = (from.0 ^ variant << 40 ^ variant).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    if variant == 0 || mixed >> 62 != 0 {
        usual
    } else {
        from.after_micros((mixed >> 20) % to.micros_since(from).max(1))
    }
}

/// Repeats the steps of an original run with another daemon.
struct Follower<'a> {
    original: &'a RunLog,
    /// Has the world of the new run, and collects the log of that run.
    player: Player<'a, RunLog>,
    /// The choices and marks of the new run so far.
    lines: Vec<Line>,
    /// By how many microseconds all choices are later than in the original.
    shift: u64,
    /// Which timing of threads this attempt has: see [`varied`].
    variant: u64,
    /// For the index of an I/O in the original, the index of its counterpart in the new run.
    counterparts: BTreeMap<usize, usize>,
    /// For how many I/Os of the new run a counterpart was sought.
    matched: usize,
    /// The steps that an I/O of the original has made before it had a counterpart, by its index.
    missed: BTreeMap<usize, Vec<Action>>,
    /// The steps that I/Os of the new run are yet to take: when, the index of the I/O, and the step.
    pending_steps: Vec<(Instant, usize, Action)>,
}

impl<'a> Follower<'a> {
    /// Creates a follower at the beginning of the original, with nothing matched yet.
    fn new(original: &'a RunLog, player: Player<'a, RunLog>, variant: u64) -> Follower<'a> {
        let (lines, counterparts, missed, pending_steps) = Default::default();
        Follower { original, player, lines, shift: 0, variant, counterparts, matched: 0, missed, pending_steps }
    }

    /// Repeats the choices of the original in order, and waits for the steps of its daemons as `patience` demands,
    /// except for those whose indices are in `absent`. If the `wanted` result is a failure, lets the run go on a little
    /// after the last step. Returns the indices of the steps for which it has waited in vain.
    fn run(&mut self, patience: Patience, absent: &BTreeSet<usize>, wanted: Claim) -> Vec<usize> {
        let mut in_vain = Vec::new();
        for (index, (at, step)) in self.original.steps.iter().enumerate() {
            let at = at.after_micros(self.shift).max(self.player.world().now());
            while self.run_next_routine(at) {}
            if self.player.verdict().is_some() {
                break;
            }
            match step {
                Step::Choice(action) => self.act(at, action.clone()),
                // After a difference, the choices no longer fit, so a missed deadline would prove nothing.
                Step::Mark(mark) if *mark != Mark::Heal && !self.has_same_last_answers() => {}
                Step::Mark(mark) => {
                    self.lines.push(Line::Mark { at, mark: *mark });
                    self.player.mark(at, *mark);
                }
                // If the counterpart was not issued yet, the step waits for it in `missed`.
                Step::OfIo(io, action) => match self.counterparts.get(io) {
                    Some(own) => self.pending_steps.push((at, *own, action.clone())),
                    None => self.missed.entry(*io).or_default().push(action.clone()),
                },
                _ if absent.contains(&index) || patience < self.patience_for(step) => {}
                // Wait for this step of the daemon, and delay all later steps by the time that this takes.
                _ => {
                    let until = at.after_micros(if let Step::Reset(_) = step { RESET_SLACK } else { SLACK });
                    while !self.has_happened(step) && self.run_next_routine(until) {}
                    in_vain.extend((!self.has_happened(step)).then_some(index));
                    self.shift += self.player.world().now().max(at).micros_since(at);
                }
            }
        }
        // The violation may come a little later than in the original, so the run gets more time. Not so for I-UP, which
        // is itself about the time that a virtual machine needs.
        let goes_on = !matches!(wanted, Claim::Holds | Claim::Violated(Property::Up));
        let end = self.player.world().now().after_micros(if goes_on { AFTERMATH } else { 0 });
        while self.run_next_routine(end) {}
        in_vain
    }

    /// Returns whether the latest answer to each client has the result code of that client's last answer in the
    /// original.
    fn has_same_last_answers(&mut self) -> bool {
        let own = &self.player.sink().answers;
        self.original
            .answers
            .iter()
            .all(|(client, codes)| own.get(client).and_then(|own_codes| own_codes.last()) == codes.last())
    }

    /// Returns the least patience with which the choices wait for this step of the original daemon.
    fn patience_for(&self, step: &Step) -> Patience {
        match step {
            Step::Issued(io) if self.original.ios[*io].kind.is_of_lockspace => Patience::All,
            Step::Scanned(_) => Patience::All,
            _ => Patience::Commands,
        }
    }

    /// Returns whether the new run has got as far as a step of the original: for example, has issued the I/O or
    /// answered the request. True for the steps that are repeated, not waited for.
    fn has_happened(&mut self, step: &Step) -> bool {
        let (world, own_log) = self.player.world_and_sink();
        match step {
            Step::Issued(io) => self.counterparts.contains_key(io),
            Step::Answered(asked) => !own_log.unanswered.contains(asked),
            Step::Signalled(host, process) => world.process(*host, *process).is_none_or(|it| it.signalled.is_some()),
            Step::Scanned(host) => !own_log.unscanned.contains(host),
            Step::Reset(host) => !world.is_up(*host),
            Step::DaemonEnded(host) => !world.daemon_up(*host),
            Step::Choice(_) | Step::Mark(_) | Step::OfIo(..) => true,
        }
    }

    /// Carries out an action in the new run and records its line, unless the action is impossible. Finds counterparts
    /// for the I/Os that the action issues.
    fn act(&mut self, at: Instant, action: Action) {
        if self.player.step(at, &action).is_ok() {
            self.lines.push(Line::Choice { at, action });
            while self.matched < self.player.sink().ios.len() {
                self.find_counterpart(self.matched);
                self.matched += 1;
            }
        }
    }

    /// Pairs the new run's I/O with the index `own` with an I/O of the same kind that the original issued at about the
    /// same time, and schedules the steps that the original I/O has already made. If there is no counterpart, schedules
    /// the steps with which the I/O simply succeeds.
    fn find_counterpart(&mut self, own: usize) {
        let Io { kind, id: io, issued } = self.player.sink().ios[own];
        let (ios, time_in_original) = (&self.original.ios, issued.0.saturating_sub(self.shift));
        let near = ios.partition_point(|other| other.issued.0 + SLACK < time_in_original)
            ..ios.partition_point(|other| other.issued.0 <= time_in_original + SLACK);
        let mut equal = near.filter(|index| ios[*index].kind == kind && !self.counterparts.contains_key(index));
        let steps = if let Some(index) = equal.next() {
            self.counterparts.insert(index, own);
            self.missed.remove(&index).unwrap_or_default()
        } else {
            let disk = kind.disk;
            let first = match kind.is_write {
                true => Action::Land { disk, io, landing: Landing::Whole },
                false => Action::Sample { disk, io, sampling: Sampling::Whole },
            };
            vec![first, Action::Complete { disk, io, ending: Ending::Done }]
        };
        self.pending_steps.extend(steps.into_iter().map(|step| (issued.after_micros(LATENCY), own, step)));
    }

    /// Carries out the earliest routine action, which needs no choice: a step of an I/O, a wake-up, a test of wdmd or a
    /// watchdog reset. Returns whether there was one up to `until`. Returns false if the run has a verdict.
    fn run_next_routine(&mut self, until: Instant) -> bool {
        if self.player.verdict().is_some() {
            return false;
        }
        let (world, own_log) = self.player.world_and_sink();
        let (now, mut offers, mut seen_ios) = (world.now(), Vec::new(), BTreeSet::new());

        // Offer the next step of each I/O that still exists, unless a stall or a hung path holds it up. An offer has a
        // time, its `place` in `pending_steps` if it is a step of an I/O, and an action.
        let still_has_its_number =
            |own: usize| own_log.numbers[&(own_log.ios[own].kind.disk, own_log.ios[own].id)] == own;
        self.pending_steps.retain(|(_, own, _)| still_has_its_number(*own));
        let first_of_each_io = self.pending_steps.iter().enumerate().filter(|(_, (_, own, _))| seen_ios.insert(*own));
        for (place, (at, own, action)) in first_of_each_io {
            let (mut action, Io { kind, id, .. }) = (action.clone(), &own_log.ios[*own]);
            // The step has the number of the original I/O, and needs that of this run.
            io_of(&mut action).into_iter().for_each(|(_, io)| *io = *id);
            // If the I/O cannot end as in the original because its path is broken, it ends with the error of the path.
            if world.may(now, &action).is_err()
                && let Action::Complete { ending, .. } = &mut action
            {
                *ending = match world.disk(kind.disk).path(PathId(kind.host.0)) {
                    Ok(PathState::Gone) => Ending::NoDevice,
                    Ok(PathState::Failing(errno)) => Ending::Refused(errno),
                    _ => *ending,
                };
            }
            if !matches!(world.may(now, &action), Err(Illegal::Stalled | Illegal::Disk(sim_disk::Illegal::PathHung))) {
                offers.push((*at, Some(place), action));
            }
        }

        // Offer the wake-ups, tests and resets that are possible.
        for host in world.hosts().filter(|host| world.is_up(*host)) {
            let time = |wake: &PendingWake| {
                let mut ios = (0..world.disks().len()).flat_map(|disk| world.in_flight(DiskId(disk as u8)));
                // Without a counterpart, a task wakes as early as it may. But a tick of the main loop and the time-out
                // of an I/O in flight come as late as they may.
                let can_wait = wake.task == Task::Main || ios.any(|io| (io.host, io.task) == (host, wake.task));
                let as_in_original = self.original.time_for(host, wake, self.shift);
                varied(
                    self.variant,
                    as_in_original.unwrap_or(if can_wait { wake.until } else { wake.from }),
                    wake.from,
                    wake.until,
                )
            };
            let near = world.pending_wakes(host).filter(|wake| wake.from <= until);
            let wakes = near.map(|wake| (time(wake), Action::Wake { host, task: wake.task }));
            let test =
                world.test_due(host).map(|(from, to)| (varied(self.variant, to, from, to), Action::Test { host }));
            let all = wakes.chain(test).chain([(world.fire_due(host), Action::Fire { host })]);
            let possible = all.filter(|(at, action)| *at <= until && world.may(now.max(*at), action).is_ok());
            offers.extend(possible.map(|(at, action)| (at, None, action)));
        }

        // Carry out the earliest offer.
        let first = offers.into_iter().filter(|(at, ..)| *at <= until).min_by_key(|(at, ..)| now.max(*at));
        let Some((at, place, action)) = first else { return false };
        if let Some(place) = place {
            self.pending_steps.remove(place);
        }
        self.act(now.max(at), action);
        true
    }
}
