//! What the library shares with the command line. Nothing here is promised to other programs.
//!
//! It runs the campaigns and searches that a scenario needs, and has [`scenarios::judge`] decide about them.
//!
//! It prints nothing, and knows nothing of signals. Its caller's [`supervisor::Supervisor`] may do both.

pub mod budget;
pub mod campaigns;
pub mod canary;
pub mod check;
pub mod describe;
pub mod gate;
pub mod input;
pub mod invocation;
pub mod misuse;
pub mod renewal;
pub mod retest;
pub mod stopwatch;
pub mod supervisor;
pub mod worse;

/// Returns the number of cores, which is the default number of threads.
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get)
}
