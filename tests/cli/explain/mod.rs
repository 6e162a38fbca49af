//! Tests `explain` and `list`.

mod lookups;
mod matching;
pub(crate) mod messages;
mod usage;
