//! Tests the library beside the commands. `harness/tests` has its own tests.

pub(crate) mod agrees_with_commands;
mod own_invariants;
mod quiet_panics;
