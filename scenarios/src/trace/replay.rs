//! Replays recorded runs.
//!
//! A replay draws no random numbers. It repeats the choices of a trace (its actions, with their times) and its marks,
//! and the world determines the results. A mark is no action: it says that all faults are healed from here on, or that
//! the world is checked here. A case has the settings from which the world is built, and a sink receives the events.
//!
//! * **Lenient** ([`replay`]): works even after the engine has changed. A choice that is no longer legal is skipped and
//!   counted. Anything that becomes due before the next choice happens at its last legal moment. Only the verdict is
//!   compared.
//! * **Strict** ([`replay_strictly`]): the replay must give exactly the same text, to the byte.
//!
//! As in any run, the first violation ends the replay, unless the case wants the violation of one certain invariant. A
//! failed assertion of the engine is a verdict, too.
//!
//! The audits are part of the simulator, which a replay of choices does not run. So the trace of their violation is
//! replayed by its seed ([`Replay::BySeed`]), and its choices only explain it.

use crate::trace::read::{Reader, TraceFile, lines_of};
use crate::trace::record::{Detail, MarkInserter, Recorder, record_while, stream_lines};
use crate::trace::run::Run;
use crate::trace::{BadTrace, Claim, Head, Line, Replay, Trace};
use lease_core::api::{Answer, Request};
use model::history::{Property, Violation};
use model::illegal::{Due, Illegal};
use model::setup::{ResourceIx, Setup};
use model::world::World;
use model::{Action, Event, Instant, Remark, Sink};
use scenario_run::case::Case;
use scenario_run::checked::Checked;
use scenario_run::digest::Digest;
use scenario_run::marks::{Mark, PlacedMark, late_recovery};
use scenario_run::outcome::verdict_of_panic;
use scenario_run::panics;
use scenario_run::request::RunRequest;
use scenario_run::simulate::{Outcome, Verdict};
use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

/// The result of a replay.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replayed {
    /// The verdict, in the words of the current program.
    pub verdict: Verdict,
    /// The digest of all events.
    pub digest: u64,
    /// How many actions the world carried out.
    pub actions: u64,
    /// How many choices of the trace were no longer legal.
    pub skipped: u64,
    /// The first skipped choice, and why it was not legal.
    pub first_skipped: Option<String>,
    /// How many actions happened that are not in the trace, because they were due before its next choice.
    pub by_itself: u64,
    /// When the run ended.
    pub ended: Instant,
}

impl Replayed {
    /// Returns the result of a replay that has run the seed.
    fn of_seed(Outcome { verdict, digest, actions, micros, .. }: Outcome) -> Replayed {
        Replayed { verdict, digest, actions, skipped: 0, first_skipped: None, by_itself: 0, ended: Instant(micros) }
    }

    /// Returns whether the replay had the result that the trace states: the stated invariant violated, a failed
    /// assertion, or no failure.
    pub fn agrees_with(&self, trace: &Trace) -> bool {
        Claim::of(&self.verdict) == trace.verdict
    }

    /// Returns whether the replay had exactly the same events as the trace.
    pub fn same_run_as(&self, trace: &Trace) -> bool {
        self.skipped == 0 && self.by_itself == 0 && self.digest == trace.digest && self.agrees_with(trace)
    }
}

impl fmt::Display for Replayed {
    /// Writes the verdict, and how many choices were skipped and actions added, if any.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.verdict)?;
        if self.skipped > 0 {
            write!(f, "; {} choices in the trace were no longer legal", self.skipped)?;
        }
        if let Some(first) = &self.first_skipped {
            write!(f, " (first: {first})")?;
        }
        if self.by_itself > 0 {
            write!(f, "; {} actions were due that the trace does not have", self.by_itself)?;
        }
        Ok(())
    }
}

/// The first line in which a trace differs from its replay.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{file}:{line}: expected {expected}, found {found}")]
pub struct Difference {
    pub file: String,
    /// The number of the line, counted from 1.
    pub line: usize,
    /// The line in the file.
    pub expected: String,
    /// The line in the replay.
    pub found: String,
}

/// Replays a trace leniently. A panic of `sink` counts as a failure of leaselab.
pub(crate) fn replay(trace: &Trace, case: &Case<'_>, sink: &mut dyn Sink) -> Replayed {
    replay_run(trace, case, sink).expect("the lines of a trace are in memory")
}

/// Replays leniently a run whose lines need not be in memory.
///
/// # Errors
///
/// If the lines cannot be read.
pub fn replay_run(run: &dyn Run, case: &Case<'_>, mut sink: &mut dyn Sink) -> Result<Replayed, BadTrace> {
    if let Some(case) = case_of_seed(run.head(), case) {
        return Ok(Replayed::of_seed(RunRequest::of(&case).sink(sink).run().outcome));
    }
    let mut player = Player::of_trace(run.head(), case, &mut sink);
    player.play(run, Instant::NEVER)?;
    Ok(player.finish().0)
}

/// Returns `case` with the route of a trace that is replayed by its seed. `None`: its actions are repeated, also
/// if the code is missing that would end the run of its seed.
fn case_of_seed<'a>(head: &Trace, case: &Case<'a>) -> Option<Case<'a>> {
    (head.replay == Replay::BySeed && !head.lacks_code_in(case.scenario))
        .then(|| Case { route: head.route.clone(), ..case.clone() })
}

/// Replays a trace leniently. Returns the result, and the trace as the current program would write it.
pub fn replay_and_record(trace: &Trace, case: &Case<'_>, sink: &mut dyn Sink) -> (Replayed, Trace) {
    if let Some(case) = case_of_seed(trace, case) {
        let (outcome, written) = record_while(&case, sink, &|| true);
        return (Replayed::of_seed(outcome), Trace { story: trace.story.clone(), ..written }.replayed_like(trace));
    }
    let mut recorder = Recorder::new(&case.setup, Detail::All, sink);
    let mut player = Player::of_trace(trace, case, &mut recorder);
    // `all` only serves to stop when the run ends.
    trace.binding().all(|line| player.play_line(line, Instant::NEVER));
    let (replayed, marks) = player.finish();
    let written = Trace {
        story: trace.story.clone(),
        lines: recorder.into_lines(marks, &replayed.verdict),
        ..Trace::head(case, &replayed.verdict, replayed.digest, replayed.actions)
    };
    (replayed, written.replayed_like(trace))
}

/// Replays a trace strictly. `text` is the text from which `trace` was read, so this panics if it is no valid trace.
///
/// # Errors
///
/// The first line that differs. The head summarises the body, so the body is compared first.
pub fn replay_strictly(
    file: &str,
    text: &str,
    trace: &Trace,
    case: &Case<'_>,
    sink: &mut dyn Sink,
) -> Result<Replayed, Difference> {
    let parsed = TraceFile::new(file, || Ok(lines_of(text)));
    let compared = parsed.and_then(|parsed| replay_file_strictly(&parsed, case, sink));
    compared.unwrap_or_else(|bad| panic!("{bad}, though it was read as {}", trace.scenario.name))
}

/// Replays strictly a trace whose lines are not in memory. The inner error is the first line that differs.
///
/// # Errors
///
/// If the lines cannot be read.
pub fn replay_file_strictly(
    file: &TraceFile<'_>,
    case: &Case<'_>,
    sink: &mut dyn Sink,
) -> Result<Result<Replayed, Difference>, BadTrace> {
    let mut reader = file.reader()?;
    let mut comparison =
        TextComparison { file: file.name(), next: reader.next, old: VecDeque::new(), new: VecDeque::new() };
    let compared = match case_of_seed(file.head(), case) {
        Some(case) => comparison.run_seed(&mut reader, &case, sink),
        None => comparison.play_lines(&mut reader, file.head(), case, sink)?,
    };
    let replayed = match compared {
        Ok(replayed) => replayed,
        difference => return Ok(difference),
    };

    // Compare the end of the body.
    comparison.new.push_back("end".to_owned());
    if let Some(difference) = comparison.first_difference(true) {
        return Ok(Err(difference));
    }

    // Compare the head, which summarises the body.
    let mut written =
        Trace::head(case, &replayed.verdict, replayed.digest, replayed.actions).replayed_like(file.head());
    written.story.clone_from(&file.head().story);
    // Up to 0.6.0, a trace had no such line.
    written.symptom.take_if(|_| file.head().symptom.is_none());
    comparison.next = 0;
    comparison.old.extend(file.head_lines()?);
    comparison.new.extend(Head(&written).to_string().lines().map(str::to_owned));
    Ok(comparison.first_difference(true).map_or(Ok(replayed), Err))
}

/// If so many lines of the file have no line of the replay to compare with, the replay has ended.
const LAG: usize = 10_000;

/// Compares a trace file with the text of its replay, while the lines of both arrive.
struct TextComparison<'a> {
    /// The name of the file in a difference.
    file: &'a str,
    /// The index in the file of the next line to compare, counted from 0.
    next: usize,
    /// The lines of the file that wait for their comparison.
    old: VecDeque<String>,
    /// The lines of the replay that wait for their comparison.
    new: VecDeque<String>,
}

impl TextComparison<'_> {
    /// Plays each line of the body, and compares the lines that the replay records with those of the file. The last
    /// lines of both stay queued.
    fn play_lines(
        &mut self,
        reader: &mut Reader<'_>,
        head: &Trace,
        case: &Case<'_>,
        sink: &mut dyn Sink,
    ) -> Result<Result<Replayed, Difference>, BadTrace> {
        let mut recorder = Recorder::new(&case.setup, Detail::All, sink);
        let recorded = recorder.lines();
        let mut player = Player::of_trace(head, case, &mut recorder);
        let mut inserter = MarkInserter::default();
        loop {
            let text = reader.ahead.as_deref().map(str::to_owned);
            let line = reader.read_line(&case.setup)?;
            self.old.extend(text);
            let Some(line) = line else { break };
            player.play_line(&line, Instant::NEVER);
            inserter.marks.extend(player.marks.drain(..));
            for line in recorded.take() {
                inserter.pass_on(line, &mut |line| self.push_replayed(&line, &case.setup));
            }
            // `false`: both texts may still go on.
            if let Some(difference) = self.first_difference(false) {
                return Ok(Err(difference));
            }
            if self.old.len() > LAG {
                // The run has ended long before the end of the file.
                break;
            }
        }
        let (replayed, _) = player.finish();
        inserter.finish(&replayed.verdict, &mut |line| self.push_replayed(&line, &case.setup));
        Ok(Ok(replayed))
    }

    /// Runs the seed, and compares its lines with those of the file. The next line of the file stays queued.
    fn run_seed(
        &mut self,
        reader: &mut Reader<'_>,
        case: &Case<'_>,
        sink: &mut dyn Sink,
    ) -> Result<Replayed, Difference> {
        let mut next_of_file = || {
            let text = reader.ahead.as_deref().map(str::to_owned);
            reader.advance();
            text
        };
        let mut difference = None;
        let outcome = stream_lines(case, Detail::All, sink, &mut |line| {
            self.old.extend(next_of_file());
            self.push_replayed(&line, &case.setup);
            difference = self.first_difference(true);
            difference.is_none()
        });
        self.old.extend(next_of_file());
        difference.map_or_else(|| Ok(Replayed::of_seed(outcome)), Err)
    }

    /// Queues a line of the replay for comparison. Always returns true, which asks the caller for more lines.
    fn push_replayed(&mut self, line: &Line, setup: &Setup) -> bool {
        self.new.push_back(line.text(setup));
        true
    }

    /// Returns the first line that differs, and drops the equal lines before it. `None`: no line differs so far.
    /// `ended`: whether both texts are complete, so that a missing line is a difference, too.
    fn first_difference(&mut self, ended: bool) -> Option<Difference> {
        loop {
            let (old, new) = match (self.old.front(), self.new.front()) {
                (None, None) => return None,
                (None, _) | (_, None) if !ended => return None,
                both => both,
            };
            if old != new {
                let show =
                    |line: Option<&String>| line.map_or("the end of the file".to_owned(), |it| format!("{it:?}"));
                let (expected, found) = (show(old), show(new));
                return Some(Difference { file: self.file.to_owned(), line: self.next + 1, expected, found });
            }
            self.old.pop_front();
            self.new.pop_front();
            self.next += 1;
        }
    }
}

/// Replays a run, and passes its lines between the times `from` and `to` (both included) to `take`, as they are in a
/// trace. Stops when `take` returns false.
///
/// # Errors
///
/// If the lines of the run cannot be read.
pub fn lines_between(
    run: &dyn Run,
    case: &Case<'_>,
    (from, to): (Instant, Instant),
    take: &mut dyn FnMut(&str) -> bool,
) -> Result<(), BadTrace> {
    let mut nobody = ();
    let mut recorder = Recorder::new(&case.setup, Detail::All, &mut nobody);
    recorder.from = from;
    let recorded = recorder.lines();
    let mut player = Player::of_trace(run.head(), case, &mut recorder);
    run.lines(&mut |line| {
        let goes_on = player.play_line(line, to);
        // The recorder sees only events, and `Mark::Rest` is the only mark that is an event. So the other marks are
        // copied from the run.
        let is_copied = matches!(line, Line::Mark { at, mark } if goes_on && *at >= from && *mark != Mark::Rest);
        let mark = is_copied.then(|| line.clone());
        goes_on && mark.into_iter().chain(recorded.take()).all(|line| take(&line.text(&case.setup)))
    })
}

pub(crate) fn action_due(due: Due) -> Action {
    match due {
        Due::Wake { host, task } => Action::Wake { host, task },
        Due::Test { host } => Action::Test { host },
        Due::Fire { host } => Action::Fire { host },
    }
}

/// A replay in progress.
pub(crate) struct Player<'a, S> {
    world: World,
    /// The invariant whose violation ends the replay. `None`: any violation ends it.
    checked: Checked,
    replay_sink: ReplaySink<'a, S>,
    /// How many actions the world has carried out.
    actions: u64,
    /// How many choices of the trace were no longer legal.
    skipped: u64,
    /// The first skipped choice, and why it was not legal.
    first_skipped: Option<String>,
    /// How many actions were added because they were due before the next choice.
    by_itself: u64,
    /// The time of the mark that has healed all faults. Before that mark, the start of the run.
    healed_at: Instant,
    /// The marks so far, except for `Mark::Rest`, with their positions among the actions.
    marks: Vec<PlacedMark>,
    /// The failure that has ended the replay. `None`: it goes on.
    verdict: Option<Verdict>,
    /// The number of actions and the digest that the trace states. `None`: the choices come from elsewhere.
    recorded: Option<(u64, u64)>,
    /// The missed deadline that the last mark states, if the world alone does not show that it was missed.
    stated_deadline: Option<Violation>,
    /// See [`Trace::lacks_code`].
    stated_failure: Option<Verdict>,
    /// Whether the replay continues after any violation.
    past_violations: bool,
}

/// Receives the events of a replay, keeps what the replay needs of them, and passes them on.
struct ReplaySink<'a, S> {
    /// The hash of the events so far.
    digest: Digest,
    setup: Arc<Setup>,
    /// For each resource, whether a process has acquired it since all faults were healed.
    granted: Vec<bool>,
    /// The caller's sink.
    sink: &'a mut S,
}

impl<S: Sink> Sink for ReplaySink<'_, S> {
    /// Adds an event to the digest, notes if a process has acquired a resource, and passes the event on.
    fn event(&mut self, at: Instant, event: &Event) {
        self.digest.take(at, event);
        if let Event::Told {
            process: Some(_),
            request: Request::Acquire { lockspace, resource, .. },
            result: Ok(Answer::Acquired { .. }),
            ..
        } = event
            && let Some(resource) = self.setup.resource_named(lockspace, resource)
        {
            self.granted[usize::from(resource.0)] = true;
        }
        self.sink.event(at, event);
    }
}

impl<'a, S: Sink> Player<'a, S> {
    /// Creates a replay at the world of this case before its first action.
    pub(crate) fn new(case: &Case<'_>, sink: &'a mut S) -> Player<'a, S> {
        let world = case.world();
        let setup = Arc::clone(world.setup());
        let granted = vec![false; setup.resources.len()];
        Player {
            world,
            checked: Checked::of(case),
            replay_sink: ReplaySink { digest: Digest::default(), setup, granted, sink },
            actions: 0,
            skipped: 0,
            first_skipped: None,
            by_itself: 0,
            healed_at: Instant::START,
            marks: Vec::new(),
            verdict: None,
            recorded: None,
            stated_deadline: None,
            stated_failure: None,
            past_violations: false,
        }
    }

    /// Creates a replay of the lines of the trace with this head.
    pub(crate) fn of_trace(head: &Trace, case: &Case<'_>, sink: &'a mut S) -> Player<'a, S> {
        let stated_failure = head.failure_of_user().filter(|_| head.lacks_code_in(case.scenario)).cloned();
        Player { recorded: Some((head.actions, head.digest)), stated_failure, ..Player::new(case, sink) }
    }

    /// Plays the choices and marks of a run up to the time `until`, or fewer if the replay ends earlier.
    pub(crate) fn play(&mut self, run: &dyn Run, until: Instant) -> Result<(), BadTrace> {
        run.lines(&mut |line| self.play_line(line, until))
    }

    /// Plays a line, and returns whether the replay continues. Skips a note. If the line is later than `until` or the
    /// run has ended, does nothing and returns false.
    pub(crate) fn play_line(&mut self, line: &Line, until: Instant) -> bool {
        let (Line::Choice { at, .. } | Line::Mark { at, .. }) = line else { return true };
        // The simulator finishes an entry of its queue, so a trace may have more choices at the moment of its violation.
        let is_of_same_entry = matches!(line, Line::Choice { .. })
            && *at == self.world.now()
            && self.recorded.is_some_and(|(actions, _)| self.actions < actions);
        let violated = self.verdict.take_if(|verdict| is_of_same_entry && matches!(verdict, Verdict::Violated(_)));
        let goes_on = self.verdict.is_none() && *at <= until;
        if goes_on {
            self.carry_out(line);
        }
        self.verdict = self.verdict.take().or(violated);
        goes_on
    }

    /// Carries out a choice or a mark, after everything that is due before it. Counts a choice that is no longer legal
    /// as skipped, and keeps the reason for the first skipped choice.
    pub(crate) fn carry_out(&mut self, line: &Line) {
        match line {
            Line::Choice { at, action } => {
                if let Err(why) = self.play_choice(*at, action) {
                    self.skipped += 1;
                    if self.first_skipped.is_none() {
                        self.first_skipped = Some(format!("{}: {why}", line.text(&self.replay_sink.setup)));
                    }
                }
            }
            Line::Mark { at, mark } => self.mark(*at, *mark),
            Line::Note(_) => {}
        }
    }

    pub(crate) fn world(&self) -> &World {
        &self.world
    }

    /// Returns the world and the caller's sink together, so that the sink can be changed while the world is read.
    pub(crate) fn world_and_sink(&mut self) -> (&World, &mut S) {
        (&self.world, self.replay_sink.sink)
    }

    pub(crate) fn sink(&mut self) -> &mut S {
        self.replay_sink.sink
    }

    /// Returns the failure that has ended the replay. `None`: it goes on.
    pub(crate) fn verdict(&self) -> Option<&Verdict> {
        self.verdict.as_ref()
    }

    /// Forgets the violation that has ended the replay, and lets no other one end it.
    pub(crate) fn go_past_violation(&mut self) {
        self.verdict.take_if(|verdict| matches!(verdict, Verdict::Violated(_)));
        self.past_violations = true;
    }

    /// Returns how many actions the world has carried out.
    pub(crate) fn actions(&self) -> u64 {
        self.actions
    }

    /// Ends the replay, and returns its result and the marks that it has kept. A replay without a failure holds.
    pub(crate) fn finish(mut self) -> (Replayed, Vec<PlacedMark>) {
        self.trust_stated_deadline();
        if let Some((actions, digest)) = self.recorded
            && digest == self.replay_sink.digest.value()
            && self.stated_failure.is_some()
        {
            // The step in which an invariant has failed does not count as an action.
            (self.verdict, self.actions) = (self.stated_failure.take(), actions);
        }
        self.replay_sink.sink.remark(Remark::Excused(self.world.history().excused()));
        let replayed = Replayed {
            verdict: self.verdict.unwrap_or(Verdict::Holds),
            digest: self.replay_sink.digest.value(),
            actions: self.actions,
            skipped: self.skipped,
            first_skipped: self.first_skipped,
            by_itself: self.by_itself,
            ended: self.world.now(),
        };
        (replayed, self.marks)
    }

    /// Carries out everything that is overdue, and then a choice of the trace, unless the run has ended meanwhile.
    fn play_choice(&mut self, at: Instant, action: &Action) -> Result<(), Illegal> {
        self.catch_up(at)?;
        if self.verdict.is_some() {
            return Ok(());
        }
        self.step(at, action)
    }

    /// Carries out the wake-ups of threads, tests of wdmd and watchdog resets that are due before `at`, each at its
    /// last legal moment. Counts them as actions that are not in the trace.
    fn catch_up(&mut self, at: Instant) -> Result<(), Illegal> {
        while self.verdict.is_none() {
            let (deadline, due) = self.world.horizon();
            let Some(due) = due.filter(|_| deadline < at) else { break };
            self.step(deadline.max(self.world.now()), &action_due(due))?;
            self.by_itself += 1;
        }
        Ok(())
    }

    /// Carries out and counts one action, without first doing what is overdue. A wanted violation or a failed assertion
    /// becomes the verdict. Fails if the world refuses the action.
    pub(crate) fn step(&mut self, at: Instant, action: &Action) -> Result<(), Illegal> {
        let (world, replay_sink) = (&mut self.world, &mut self.replay_sink);
        match panics::quietly(|| world.step(at, action, replay_sink)) {
            Ok(Ok(())) => {
                self.actions += 1;
                self.end_if_violated();
                Ok(())
            }
            Ok(Err(why)) => Err(why),
            Err(what) => {
                self.verdict = Some(verdict_of_panic(&self.world, at, what));
                Ok(())
            }
        }
    }

    fn end_if_violated(&mut self) {
        if let Some(violation) = self.checked.first_violation(&self.world).filter(|_| !self.past_violations) {
            self.verdict = Some(Verdict::Violated(violation.clone()));
        }
    }

    /// Carries out a mark, after everything that is due before it, and keeps it for a new trace. `Heal` begins the time
    /// in which the resources must be acquired again. The other marks check the world, and may end the replay with a
    /// verdict.
    pub(crate) fn mark(&mut self, at: Instant, mark: Mark) {
        // If this fails, the next choice reports the same reason.
        let _ = self.catch_up(at);
        if self.verdict.is_some() {
            return;
        }
        // The rest is an event of the world, so a recorder gets it from there.
        if mark != Mark::Rest {
            self.marks.push(PlacedMark { after: self.actions, at, mark });
        }
        match mark {
            Mark::Heal => {
                self.healed_at = at;
                self.replay_sink.granted.fill(false);
                self.replay_sink.sink.remark(Remark::Healing(at));
            }
            // The original run missed a deadline here. The replay fails only if it misses that, too.
            Mark::Late(resource) => {
                self.reach_deadline(at, Some(resource), !self.replay_sink.granted[usize::from(resource.0)]);
            }
            // At this deadline, no process may still wait, use a resource, be disconnected or have a signal.
            Mark::Restless => {
                let restless = self.world.hosts().any(|host| {
                    self.world.processes(host).any(|(_, process)| {
                        let is_intact = process.connected && process.signalled.is_none();
                        process.waiting > 0 || !process.uses.is_empty() || !is_intact
                    })
                });
                self.reach_deadline(at, None, restless);
            }
            Mark::Rest => {
                let (world, replay_sink) = (&mut self.world, &mut self.replay_sink);
                match panics::quietly(|| world.check_quiescent(at, replay_sink)) {
                    Ok(()) => self.end_if_violated(),
                    Err(what) => self.verdict = Some(verdict_of_panic(&self.world, at, what)),
                }
            }
        }
    }

    /// Ends the replay at the deadline for a resource or for the whole cluster, if the world shows that it `is_missed`.
    fn reach_deadline(&mut self, at: Instant, resource: Option<ResourceIx>, is_missed: bool) {
        let violation = late_recovery(&self.replay_sink.setup, resource, self.healed_at, at);
        match is_missed {
            true => self.end_as_late(violation),
            false => self.stated_deadline = Some(violation),
        }
    }

    /// Ends a replay that has had exactly the events of its trace with the missed deadline that the trace states. The
    /// simulator also waits for agents and LVM commands, which the world does not know.
    fn trust_stated_deadline(&mut self) {
        let is_same_run = self.verdict.is_none()
            && self.recorded.is_some_and(|(_, digest)| digest == self.replay_sink.digest.value());
        if let Some(violation) = self.stated_deadline.take_if(|_| is_same_run) {
            self.end_as_late(violation);
        }
    }

    /// Makes a missed deadline for the recovery the verdict, unless the violation of another invariant is wanted.
    fn end_as_late(&mut self, violation: Violation) {
        if self.checked.contains(Property::Progress) {
            self.verdict = Some(Verdict::Violated(violation));
        }
    }
}
