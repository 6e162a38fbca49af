//! Tests the scenarios that are written from logs and disk images through the public items of the crate.

#[path = "../../../tests/support/depth.rs"]
mod depth;
mod images;
mod incident;
mod real_files;
