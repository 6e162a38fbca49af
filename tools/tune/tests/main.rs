//! Tests the evidence in logs, and the formulas through the public items of the crate.

#[path = "../../../tests/support/depth.rs"]
mod depth;
mod evidence;
mod formulas;
