//! What Rust tests use. Like a command, each builder reads its input, calls the harness, and words the result.

mod gate;
mod model_check;
mod report;
mod source;

pub use gate::{Gate, wrong_verdicts};
pub use model_check::ModelCheck;
pub use report::Report;
pub use source::Source;

use crate::misuse::Misuse;
use std::fmt;

/// A mistake in a scenario or an option, for which a command would end with the status 2. Its text says where, what was
/// expected, and what was found.
pub struct Error(Misuse);

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

// A test that unwraps or returns an error prints this form.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl std::error::Error for Error {}

/// Makes a report with as much stack as a command has. A test has a quarter of that, and is often not optimised.
fn with_own_stack(report: impl FnOnce() -> Result<Report, Misuse> + Send) -> Result<Report, Error> {
    let report = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(8 << 20).spawn_scoped(scope, || report().map(Box::new));
        thread.expect("a thread can be started").join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    });
    report.map(|report| *report).map_err(Error)
}
