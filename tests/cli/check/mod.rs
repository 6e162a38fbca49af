//! Tests `check`.

mod agrees_with_simulate;
mod claims;
mod contender;
pub(crate) mod derived_verdicts;
mod derived_worlds;
mod missing_faults;
mod prove;
mod root_causes;
mod stuck_states;
mod verdicts;

mod whole_file;
