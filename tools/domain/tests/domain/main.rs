//! Compares with volumes that vdsm has written (`tests/data/README.md`), and searches for crashes.

mod crashes;
#[path = "../../../../tests/support/depth.rs"]
mod depth;
mod operations;
mod recorded;
mod safe;
mod vdsm;
