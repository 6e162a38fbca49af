//! The searches of worlds.

pub(crate) mod counterexample;
mod derived;
mod file;
mod memory;
mod past_expected;
mod prove;
pub(crate) mod releases;
pub(crate) mod search;
pub(crate) mod spaces;
pub(crate) mod stuck;
mod warnings;

#[cfg(feature = "mutants")]
pub(crate) use counterexample::PathForm;
pub(crate) use file::FileSubject;
pub(crate) use past_expected::search_past_expected;
pub(crate) use search::{Answer, CheckerChoice, SearchOptions, Subject, is_for_stateright, search};
