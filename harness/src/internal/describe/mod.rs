//! Describes runs and verdicts in the words that the commands and the library share. A description may repeat a run.

pub mod again;
mod last_steps;
pub mod layout;
pub mod run;
pub mod stale;
mod verdict;

/// Says whether a repeated run may continue.
pub(crate) type GoOn<'a> = &'a (dyn Fn() -> bool + Sync);
