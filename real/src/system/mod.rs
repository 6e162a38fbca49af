//! Runs the unmodified sanlock and wdmd on a simulated kernel, in a sandbox.
//!
//! This folder knows nothing of leases and uses only the standard library, because each exported reproducer (a program
//! that repeats one run without leaselab) has a copy of it.

pub(crate) mod call;
mod channel;
pub(crate) mod disks;
pub(crate) mod equipment;
pub(crate) mod files;
mod instruments;
pub(crate) mod kernel;
mod linux;
mod mailbox;
pub(crate) mod notes;
mod passing;
mod pinning;
pub(crate) mod programs;
pub(crate) mod remains;
pub(crate) mod sandbox;
