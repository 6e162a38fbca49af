//! Tests the findings about disks and settings through the public items of the crate.

#[path = "../../../tests/support/depth.rs"]
mod depth;
mod golden;
mod ovirt;
mod settings;
#[cfg(feature = "tls")]
mod tls;
