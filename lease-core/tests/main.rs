//! Tests the engine and the format on disk through the public items of the crate.

mod answered_late;
mod bench;
mod connections;
#[path = "../../tests/support/depth.rs"]
mod depth;
mod format;
mod hosts;
mod sanlock_5;
mod sequences;
mod xleases;
