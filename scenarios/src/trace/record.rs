//! Records runs as lines. A run passes its lines on while it is running and keeps none of them, so it may be of any
//! length.

use crate::run::actors::Simulation;
use crate::run::case::Case;
use crate::run::marks::Marked;
use crate::run::simulate::{Outcome, Verdict};
use crate::trace::{Claim, Line, Mark, Trace};
use model::setup::Setup;
use model::{Event, Instant, Sink};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

/// How many actions there are between two deliveries of lines.
const SLICE: u64 = 256;

/// Which lines of a run to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Wanted {
    /// Only choices and marks.
    Binding,
    /// Events as well, as text.
    All,
}

/// Runs a case and records it.
pub fn record(case: &Case<'_>) -> (Outcome, Trace) {
    record_with(case, &mut ())
}

/// Runs a case and records it. `sink` receives all events, too.
pub fn record_with(case: &Case<'_>, sink: &mut dyn Sink) -> (Outcome, Trace) {
    let mut lines = Vec::new();
    let outcome = dictate(case, Wanted::All, sink, &mut |line| {
        lines.push(line);
        true
    });
    let trace = Trace { lines, ..Trace::head(case, &outcome.verdict, outcome.digest, outcome.actions) };
    (outcome, trace)
}

/// Runs a case and passes its lines to `take`, until `take` returns false.
pub(crate) fn dictate(
    case: &Case<'_>,
    wanted: Wanted,
    sink: &mut dyn Sink,
    take: &mut dyn FnMut(Line) -> bool,
) -> Outcome {
    let mut recorder = Recorder::new(&case.setup, wanted, sink);
    let lines = recorder.lines();
    let mut simulation = Simulation::new(case, &mut recorder);
    let mut weaver = Weaver::default();
    let mut go_on = true;
    let mut take = |line| {
        go_on = go_on && take(line);
        go_on
    };
    loop {
        simulation.run_until(simulation.actions + SLICE);
        weaver.marks.extend(simulation.marks.drain(..));
        if !lines.take().into_iter().all(|line| weaver.weave(line, &mut take)) || simulation.verdict.is_some() {
            break;
        }
    }
    let outcome = simulation.outcome();
    weaver.finish(&outcome.verdict, &mut take);
    outcome
}

/// Inserts the marks between the choices where they belong.
#[derive(Default, Debug)]
pub(crate) struct Weaver {
    /// The marks that still wait for the next choice.
    pub(crate) marks: VecDeque<Marked>,
    /// How many choices there were so far.
    choices: u64,
}

impl Weaver {
    /// Passes a line to `take`, and first the marks that come before it. Returns the last result of `take`.
    pub(crate) fn weave(&mut self, line: Line, take: &mut dyn FnMut(Line) -> bool) -> bool {
        if matches!(line, Line::Choice { .. }) {
            while let Some(&Marked { after, at, mark }) = self.marks.front()
                && after == self.choices
            {
                self.marks.pop_front();
                take(Line::Mark { at, mark });
            }
            self.choices += 1;
        }
        take(line)
    }

    /// Passes the marks after the last choice to `take`, and the verdict as a note.
    pub(crate) fn finish(self, verdict: &Verdict, take: &mut dyn FnMut(Line) -> bool) {
        for Marked { at, mark, .. } in self.marks {
            take(Line::Mark { at, mark });
        }
        if !verdict.holds() {
            take(Line::Note(format!("  # {}", one_line(&verdict.to_string()))));
        }
    }
}

/// The sink that turns events into lines, and passes all events on.
pub(crate) struct Recorder<'a> {
    setup: &'a Setup,
    wanted: Wanted,
    /// Events before this time are not recorded.
    pub(crate) from: Instant,
    sink: &'a mut dyn Sink,
    lines: Rc<RefCell<Vec<Line>>>,
}

impl<'a> Recorder<'a> {
    pub(crate) fn new(setup: &'a Setup, wanted: Wanted, sink: &'a mut dyn Sink) -> Recorder<'a> {
        Recorder { setup, wanted, from: Instant::START, sink, lines: Rc::default() }
    }

    /// Returns the lines of a run that has ended, with its marks where they belong.
    pub(crate) fn woven(self, marks: Vec<Marked>, verdict: &Verdict) -> Vec<Line> {
        let mut weaver = Weaver { marks: marks.into(), choices: 0 };
        let mut lines = Vec::new();
        let mut take = |line| {
            lines.push(line);
            true
        };
        for line in self.lines.take() {
            weaver.weave(line, &mut take);
        }
        weaver.finish(verdict, &mut take);
        lines
    }

    /// The lines that were not taken yet. The caller can take them while the recorder is in use.
    pub(crate) fn lines(&self) -> Rc<RefCell<Vec<Line>>> {
        Rc::clone(&self.lines)
    }
}

impl Sink for Recorder<'_> {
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
            other if self.wanted == Wanted::All => {
                lines.push(Line::Note(format!("  # {}", one_line(&other.text(self.setup)))));
            }
            _ => {}
        }
        drop(lines);
        self.sink.event(at, event);
    }
}

fn one_line(text: &str) -> String {
    text.replace('\n', " ")
}

impl Trace {
    /// The trace of a run without its lines.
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
        }
    }
}
