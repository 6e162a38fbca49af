//! The trait [`Run`]: a recorded run, independent of where its lines are: in memory, in a file, or to be produced again
//! from the seed. The callers need not know, and none of them keeps the lines.
//!
//! The head of a trace has the scenario, the seed and the result. Its lines are choices (actions with their times),
//! marks (points at which a phase begins or the world is checked), and notes for people.

use crate::trace::record::{Detail, stream_lines};
use crate::trace::{BadTrace, Head, Line, Trace};
use scenario_run::case::Case;
use scenario_run::request::RunRequest;
use std::io::{self, Write};

/// A run whose lines can be read as often as needed.
pub trait Run {
    /// Returns the trace without its lines.
    fn head(&self) -> &Trace;

    /// Passes all choices and marks to `take` in order, until `take` returns false.
    ///
    /// # Errors
    ///
    /// If the lines cannot be read.
    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace>;

    /// Writes the complete trace.
    ///
    /// # Errors
    ///
    /// If writing to `out` fails, or if the lines cannot be read.
    fn write(&self, out: &mut dyn Write) -> io::Result<()>;
}

impl Run for Trace {
    fn head(&self) -> &Trace {
        self
    }

    /// Passes the choices and marks in memory to `take`, until `take` returns false. Never fails.
    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace> {
        self.binding().all(take);
        Ok(())
    }

    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        write!(out, "{self}")?;
        out.flush()
    }
}

/// A run that is simulated again from its seed whenever its lines are needed.
#[derive(Clone, Debug)]
pub struct Rerun {
    /// The trace without its lines. It has all that is needed to simulate the run again.
    head: Trace,
}

impl Rerun {
    /// Wraps the head of the run to repeat, as [`Trace::head`] returns it.
    pub fn new(head: Trace) -> Rerun {
        Rerun { head }
    }

    /// Simulates a case once, and keeps only the head of its trace, with the result. The head has no summary yet.
    pub fn of(case: &Case<'_>) -> Rerun {
        let outcome = RunRequest::of(case).run().outcome;
        Rerun::new(Trace::head(case, &outcome.verdict, outcome.digest, outcome.actions))
    }

    /// Returns the settings from which the run is simulated again.
    fn case(&self) -> Case<'_> {
        self.head.case()
    }
}

impl Run for Rerun {
    fn head(&self) -> &Trace {
        &self.head
    }

    /// Simulates the run again, and passes its choices and marks to `take`, until `take` returns false.
    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace> {
        stream_lines(&self.case(), Detail::Binding, &mut (), &mut |line| take(&line));
        Ok(())
    }

    /// Writes the head, then simulates the run again and writes each line as it arises.
    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        write!(out, "{}", Head(&self.head))?;
        let mut result = Ok(());
        stream_lines(&self.case(), Detail::All, &mut (), &mut |line| {
            result = writeln!(out, "{}", self.head.line_text(&line));
            result.is_ok()
        });
        result?;
        writeln!(out, "end")?;
        out.flush()
    }
}
