//! Tests summaries and status output through the public items of the crate.

#[path = "../../tests/support/depth.rs"]
mod depth;
mod status;
mod stories;
