//! Tests the disk and its platter through the public items of the crate.

mod against_a_plain_disk;
#[path = "../../tests/support/depth.rs"]
mod depth;
mod platter;
mod stories;
