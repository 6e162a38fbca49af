//! Tests that violations and harm are detected.

pub(crate) mod harm;
mod late_harm;
mod mutants;
mod two_owners;
