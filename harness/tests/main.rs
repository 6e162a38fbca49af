//! Tests the library as a user's crate sees it.

#[path = "../../tests/support/depth.rs"]
mod depth;
mod own_invariants;
mod regression_tests;
mod stepping;
