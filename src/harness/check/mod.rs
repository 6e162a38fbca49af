//! The searches of worlds.

mod derived;
mod memory;
mod past_expected;
mod path_needs;
pub(crate) mod releases;
pub(crate) mod search;
pub(crate) mod spaces;
pub(crate) mod stuck;

pub(crate) use derived::FileSubject;
pub(crate) use past_expected::search_past_expected;
#[cfg(feature = "mutants")]
pub(crate) use search::PathForm;
pub(crate) use search::{Answer, CheckerChoice, SearchOptions, Subject, is_for_stateright, search};
