//! Tests subjects that span the operators' commands.

mod incus;
mod kinds_of_lease;
pub(crate) mod risky_advice;
pub(crate) mod shared_lvm;
mod walkthrough;
