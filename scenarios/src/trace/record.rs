//! Records a run as the lines of a trace. The lines are passed on during the run, so it may be of any length.
//!
//! A line is a choice (an action with its time), a note (an event as text, for people), or a mark (a point at which a
//! phase begins or the world is checked). Only the mark of rest, the final check of a quiet world, is an event of the
//! world. The other marks arrive separately, and are inserted between the choices.

use crate::trace::{Claim, Line, Mark, Replay, Trace};
use model::setup::Setup;
use model::{Event, Instant, Sink};
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::marks::PlacedMark;
use scenario_run::outcome::needs_seed;
use scenario_run::simulate::{Outcome, Verdict};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

/// How many actions the simulation carries out before their lines are passed on.
const SLICE: u64 = 256;

/// Which lines of a run to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Detail {
    /// Only choices and marks, which a replay must repeat.
    Binding,
    /// Events as well, as text.
    All,
}

/// Simulates a case (a scenario with a profile and a seed), and returns the outcome and the trace of the run.
pub fn record(case: &Case<'_>) -> (Outcome, Trace) {
    record_while(case, &mut (), &|| true)
}

/// Does what [`record`] does, but passes all events to `sink`, too, and stops the run when `go_on` returns false.
pub(crate) fn record_while(case: &Case<'_>, sink: &mut dyn Sink, go_on: &dyn Fn() -> bool) -> (Outcome, Trace) {
    let mut lines = Vec::new();
    let outcome = stream_lines(case, Detail::All, sink, &mut |line| {
        lines.push(line);
        go_on()
    });
    let trace = Trace { lines, ..Trace::head(case, &outcome.verdict, outcome.digest, outcome.actions) };
    (outcome, trace)
}

/// Simulates a case and passes the lines of its trace to `take`, until `take` returns false. That also stops the run.
/// `sink` receives all events.
pub(crate) fn stream_lines(
    case: &Case<'_>,
    detail: Detail,
    sink: &mut dyn Sink,
    take: &mut dyn FnMut(Line) -> bool,
) -> Outcome {
    let mut recorder = Recorder::new(&case.setup, detail, sink);
    let lines = recorder.lines();
    let mut simulation = Simulation::new(case, &mut recorder);
    let mut inserter = MarkInserter::default();
    // Once `take` has returned false, it gets no more lines.
    let mut go_on = true;
    let mut take = |line| {
        go_on = go_on && take(line);
        go_on
    };
    loop {
        // Run in slices, so that only the lines of one slice are in memory.
        simulation.run_until(simulation.actions + SLICE);
        inserter.marks.extend(simulation.marks.drain(..));
        let wants_more = lines.take().into_iter().all(|line| inserter.pass_on(line, &mut take));
        if !wants_more || simulation.verdict.is_some() {
            break;
        }
    }
    let outcome = simulation.outcome();
    inserter.finish(&outcome.verdict, &mut take);
    outcome
}

/// Inserts the marks between the choices where they belong.
#[derive(Default, Debug)]
pub(crate) struct MarkInserter {
    /// The marks that still wait for the next choice.
    pub(crate) marks: VecDeque<PlacedMark>,
    /// How many choices were passed on so far.
    choices: u64,
}

impl MarkInserter {
    /// Passes a line to `take`. Before a choice, first passes the waiting marks that precede this choice. Returns the
    /// result of `take` for the line.
    pub(crate) fn pass_on(&mut self, line: Line, take: &mut dyn FnMut(Line) -> bool) -> bool {
        if matches!(line, Line::Choice { .. }) {
            while let Some(&PlacedMark { after, at, mark }) = self.marks.front()
                && after == self.choices
            {
                self.marks.pop_front();
                take(Line::Mark { at, mark });
            }
            self.choices += 1;
        }
        take(line)
    }

    /// Passes the marks after the last choice to `take`. If the run has failed, adds its verdict as a note.
    pub(crate) fn finish(self, verdict: &Verdict, take: &mut dyn FnMut(Line) -> bool) {
        for PlacedMark { at, mark, .. } in self.marks {
            take(Line::Mark { at, mark });
        }
        if !verdict.holds() {
            take(Line::Note(format!("  # {}", one_line(&verdict.to_string()))));
        }
    }
}

/// The sink that turns events into lines, and passes all events on.
pub(crate) struct Recorder<'a> {
    /// Has the names of hosts and leases, for the notes.
    setup: &'a Setup,
    detail: Detail,
    /// Events before this time are not recorded.
    pub(crate) from: Instant,
    /// Receives every event, recorded or not.
    sink: &'a mut dyn Sink,
    /// The lines that were recorded and not taken yet. Shared with the callers of `lines()`.
    lines: Rc<RefCell<Vec<Line>>>,
}

impl<'a> Recorder<'a> {
    pub(crate) fn new(setup: &'a Setup, detail: Detail, sink: &'a mut dyn Sink) -> Recorder<'a> {
        Recorder { setup, detail, from: Instant::START, sink, lines: Rc::default() }
    }

    /// Returns the lines of a run that has ended, with `marks` inserted where they belong. If the run has failed, the
    /// last line is a note with the verdict.
    pub(crate) fn into_lines(self, marks: Vec<PlacedMark>, verdict: &Verdict) -> Vec<Line> {
        let mut inserter = MarkInserter { marks: marks.into(), choices: 0 };
        let mut lines = Vec::new();
        let mut take = |line| {
            lines.push(line);
            true
        };
        for line in self.lines.take() {
            inserter.pass_on(line, &mut take);
        }
        inserter.finish(verdict, &mut take);
        lines
    }

    /// Returns a handle to the lines that were not taken yet. Through it, the caller can take the lines while a
    /// simulation or a replay has borrowed the recorder.
    pub(crate) fn lines(&self) -> Rc<RefCell<Vec<Line>>> {
        Rc::clone(&self.lines)
    }
}

impl Sink for Recorder<'_> {
    /// Records a choice or the mark of rest, and any other event as a note if all lines are wanted. Records nothing
    /// before `from`. Passes every event on.
    fn event(&mut self, at: Instant, event: &Event) {
        if at < self.from {
            return self.sink.event(at, event);
        }
        let mut lines = self.lines.borrow_mut();
        if *event == Event::AtRest {
            lines.push(Line::Mark { at, mark: Mark::Rest });
        }
        match event {
            Event::Chosen(action) => lines.push(Line::Choice { at, action: action.clone() }),
            other if self.detail == Detail::All => {
                lines.push(Line::Note(format!("  # {}", one_line(&other.text(self.setup)))));
            }
            _ => {}
        }
        drop(lines);
        self.sink.event(at, event);
    }

    fn remark(&mut self, remark: model::Remark<'_>) {
        self.sink.remark(remark);
    }
}

/// Replaces line breaks by blanks, so that a note stays one line of the trace.
fn one_line(text: &str) -> String {
    text.replace('\n', " ")
}

impl Trace {
    /// Returns the head of the trace of a finished run: a trace without summary and body. `digest` is the hash of the
    /// run's events, and `actions` the number of its actions.
    pub fn head(case: &Case<'_>, verdict: &Verdict, digest: u64, actions: u64) -> Trace {
        Trace {
            story: Vec::new(),
            scenario: case.scenario.clone(),
            profile: case.profile,
            mutant: case.mutant,
            seed: case.seed,
            verdict: Claim::of(verdict),
            wanted: case.wanted,
            digest,
            actions,
            limits: case.limits,
            lines: Vec::new(),
            setup: case.setup.clone(),
            route: case.route.clone(),
            symptom: if let Verdict::Violated(violation) = verdict { Some(violation.symptom) } else { None },
            failure: verdict.user_failure().map(|_| verdict.clone()),
            replay: if needs_seed(verdict) { Replay::BySeed } else { Replay::ByActions },
            origin: super::Origin::Recorded,
        }
    }
}
