//! Runs unmodified sanlock and wdmd programs as hosts of the simulated world.
//!
//! A preloaded library (`preload/`) passes their calls to a simulated kernel (`system/`). The other files translate
//! between that kernel and the API of the engine: threads are tasks, connections are clients, and what the threads do
//! gives the events. `drills/` runs the programs without a world, against scripts.

#[cfg(supported)]
mod abilities;
#[cfg(supported)]
mod build;
#[cfg(supported)]
mod clients;
#[cfg(supported)]
mod daemon;
mod drills;
#[cfg(supported)]
mod events;
#[cfg(supported)]
mod export;
#[cfg(supported)]
mod host;
#[cfg(supported)]
mod journal;
#[cfg(supported)]
mod protocol;
#[cfg(supported)]
mod system;
#[cfg(not(supported))]
#[allow(dead_code)]
mod system {
    pub(crate) mod call;
}
#[cfg(not(supported))]
mod unsupported;
#[cfg(supported)]
mod wdmd;
#[cfg(supported)]
pub use build::Sanlock;
pub use drills::{Drill, DrillFinding, DrillReport, Flaw, drills};
#[cfg(not(supported))]
pub use unsupported::Sanlock;

#[cfg(all(test, supported))]
mod isolation;
