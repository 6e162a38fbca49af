//! The harness: it runs the campaigns and searches that a scenario needs, and has [`scenarios::judge`] decide about them.
//! The commands and [`crate::library`] both call it.
//!
//! It prints nothing, and knows nothing of signals. Its caller's [`supervisor::Supervisor`] may do both.

pub(crate) mod budget;
pub(crate) mod campaigns;
pub(crate) mod canary;
pub(crate) mod check;
pub(crate) mod gate;
pub(crate) mod renewal;
pub(crate) mod retest;
pub(crate) mod stopwatch;
pub(crate) mod supervisor;
pub(crate) mod worse;
