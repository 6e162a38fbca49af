//! The model of the world: hosts around shared disks. Each host has an engine, a clock, a watchdog, processes and
//! power. The world defines which actions are possible and what they cause, and checks the invariants.
//!
//! The world makes no choices: it contains neither randomness nor policy. An explorer (the simulator, a replay, a
//! checker) chooses an [`Action`] and a time. The world checks whether the action is possible then, and carries it out.
//! So all explorers use the same transition system.

// Only the other crates of this workspace use this one: a comment that repeats a name would add nothing.
#![allow(missing_docs)]

pub mod action;
#[cfg(feature = "checker")]
#[doc(hidden)]
pub mod checker;
pub mod clock;
pub mod event;
pub mod external;
#[cfg(feature = "checker")]
mod few;
pub mod history;
pub mod hosted;
pub mod illegal;
pub mod instant;
pub mod limits;
pub mod manager;
pub mod notice;
pub mod outage;
pub mod pool;
mod released;
pub mod setup;
#[doc(hidden)]
pub mod text;
pub mod world;
pub mod xleases;

pub use action::Action;
pub use clock::HostClock;
pub use event::{Event, Sink};
pub use illegal::{Due, Illegal};
pub use instant::Instant;
pub use limits::Limits;
pub use notice::Notice;
#[doc(hidden)]
#[allow(deprecated)]
pub use released::happening::{self, Happening};
pub use setup::Setup;
pub use world::World;
