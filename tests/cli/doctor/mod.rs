//! Tests `doctor`.

mod claims;
mod disk_formats;
mod disks;
pub(crate) mod hosts;
pub(crate) mod records;
mod settings;
mod state;
mod usage;
