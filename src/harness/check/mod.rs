//! The searches of worlds.

mod derived;
mod memory;
mod path_needs;
pub(crate) mod releases;
pub(crate) mod search;
pub(crate) mod spaces;
pub(crate) mod stuck;

pub(crate) use derived::FileSubject;
#[cfg(feature = "mutants")]
pub(crate) use search::PathForm;
pub(crate) use search::{Answer, CheckerChoice, SearchOptions, Subject, is_for_stateright, search};
