//! What Rust tests use. Like a command, each builder reads its input, calls the harness, and words the result.

mod cluster;
mod error;
mod gate;
mod kept;
mod model_check;
mod report;
mod sim;
mod source;

pub use cluster::{Cluster, Request};
pub use error::Error;
pub use gate::{Gate, wrong_verdicts};
pub use model_check::ModelCheck;
pub use report::Report;
pub use sim::Sim;
pub use source::Source;

/// Works with as much stack as a command has. A test has a quarter of that, and is often not optimised.
fn with_own_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    *std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(8 << 20).spawn_scoped(scope, || Box::new(work()));
        thread.expect("a thread can be started").join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}
