//! The searches of worlds.

mod memory;
pub(crate) mod releases;
pub(crate) mod search;
pub(crate) mod stuck;

#[cfg(feature = "mutants")]
pub(crate) use search::PathForm;
pub(crate) use search::{Answer, CheckerChoice, SearchOptions, Subject, is_for_stateright, search};
