//! Tests `replay`, `shrink` and `status`, and traces as regression tests.

mod outdated;
mod same_run;
pub(crate) mod same_violation;
mod shrink;
mod status;
mod stored_bugs;
