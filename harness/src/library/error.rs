//! The one error of the library.

use crate::internal::misuse::Misuse;
use scenarios::Trace;
use std::fmt;

/// A mistake in a scenario, an option or a request, or a run of a [`Sim`](crate::Sim) that has failed.
///
/// The text of a mistake says where, what was expected, and what was found. That of a failed run has the steps that led to
/// it, its seed, and the file of its trace. `{:?}` prints the same text, so a test can return or unwrap the error.
pub struct Error(Kind);

enum Kind {
    Mistake(Misuse),
    Run(Box<FailedRun>),
}

pub(super) struct FailedRun {
    pub(super) text: String,
    pub(super) invariant: Option<String>,
    pub(super) trace: Trace,
    pub(super) shrunk: Option<Trace>,
}

impl Error {
    /// Names the line of the test that has made the call.
    #[track_caller]
    pub(super) fn mistake(what: impl fmt::Display) -> Error {
        Error(Kind::Mistake(Misuse::new(format_args!("{}: {what}", std::panic::Location::caller()))))
    }

    pub(super) fn of_misuse(misuse: Misuse) -> Error {
        Error(Kind::Mistake(misuse))
    }

    pub(super) fn of_run(run: FailedRun) -> Error {
        Error(Kind::Run(Box::new(run)))
    }

    fn run(&self) -> Option<&FailedRun> {
        if let Kind::Run(run) = &self.0 { Some(run) } else { None }
    }

    /// Returns the seed of the run, if [`Sim::run`](crate::Sim::run) has returned this error for one.
    pub fn seed(&self) -> Option<u64> {
        self.trace().map(|trace| trace.seed)
    }

    /// Returns the name of the invariant that has ended that run: yours, or a built-in one such as `I-EX`.
    pub fn invariant(&self) -> Option<&str> {
        self.run()?.invariant.as_deref()
    }

    /// Returns the recording of that run. Its text is a file for `leaselab replay`.
    pub fn trace(&self) -> Option<&Trace> {
        self.run().map(|run| &run.trace)
    }

    /// Returns a short run that violates the same invariant. `None` for other failures.
    pub fn shrunk(&self) -> Option<&Trace> {
        self.run()?.shrunk.as_ref()
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Kind::Mistake(misuse) => misuse.fmt(f),
            Kind::Run(run) => f.write_str(&run.text),
        }
    }
}

// A test that unwraps or returns an error prints this form.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl std::error::Error for Error {}
