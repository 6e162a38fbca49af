//! Finds problems with the leases of real hosts: on a lease disk, in the status of a running daemon, and in the
//! configuration of a host. It shows which host holds which lease, what is damaged or contradictory, and how to free a
//! blocked lease safely.
//!
//! This crate never writes to a disk, and it does not guess. A single read of a disk cannot show whether a host is
//! alive.

#[doc(hidden)]
pub mod brief;
mod claims;
pub mod disks;
pub mod findings;
mod foreign;
pub mod hosts;
mod logs;
pub mod ovirt;
mod peers;
mod purpose;
pub mod reader;
mod servers;
pub mod settings;
pub mod status;
mod stream;
mod timeouts;
#[cfg(feature = "tls")]
pub mod tls;
pub mod weak_points;
pub mod words;

pub use claims::Scope;
pub use findings::{Finding, Weight, findings};
pub use images::disk::{Disk, examine};
