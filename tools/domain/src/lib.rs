//! Storage domains of oVirt: their layout, the leases of machines, and crashes while these change.
//!
//! A *storage domain* is oVirt's unit of shared storage, which vdsm, oVirt's agent on each host, maintains. A domain's
//! *volumes* are files (a *file domain*) or logical volumes of LVM (a *block domain*).

pub mod crashes;
pub mod file;
pub mod hosted;
pub mod layout;
pub mod listing;
pub mod metadata;
pub mod xleases;
