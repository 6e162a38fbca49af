//! Tests the world and the model checker through the public items of the crate.

#[path = "../../tests/support/depth.rs"]
mod depth;
mod explorer;
mod old_names;
mod search;
mod toy;
mod world;
