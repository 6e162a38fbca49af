//! A run: one path through the world, chosen by a seed.
//!
//! An *actor* is a part of the simulator that chooses actions. The actors are the disks (`io_outcomes`), the `clients`,
//! the `machines`, the agents of the `hosted` engine, `lvm`, and oVirt's `management` with the manager and the pool.
//! Each has its own state. The manager only gets and sends `messages`. The others act through a `context`.
//!
//! In all of them, `cx` is the run in progress. `cx.act` carries out an action in the world, or returns why the world
//! refuses it (`Illegal`). To act later, an actor schedules an *entry* of the run's `queue` for that time.
//!
//! Programs outside this workspace use the crate `scenarios`, which exports the items that stay compatible.

// A comment that only repeats a name would add nothing.
#![allow(missing_docs)]

pub(crate) mod absence;
pub mod actors;
mod aim;
pub mod by_hand;
pub mod case;
pub mod checked;
pub(crate) mod clients;
pub mod context;
mod daemon_options;
pub mod decisions;
pub mod digest;
mod disk_effects;
mod disturbances;
pub mod driver;
mod exposure;
mod fencing;
mod forbidden;
mod formatting;
mod grace;
pub mod guided;
pub(crate) mod hosted;
pub(crate) mod hosts;
pub(crate) mod injection;
pub mod invariants;
pub(crate) mod io_outcomes;
pub(crate) mod liveness;
pub mod losses;
pub(crate) mod lvm;
pub(crate) mod machines;
pub(crate) mod management;
pub mod marks;
pub(crate) mod messages;
pub mod named_faults;
mod on_its_way;
pub mod outcome;
mod outlook;
mod overtime;
pub mod panics;
mod passed;
mod paths;
pub(crate) mod queue;
pub mod quiet;
pub mod report;
pub mod request;
pub(crate) mod script;
pub mod simulate;
mod slow_periods;
pub(crate) mod steering;
pub(crate) mod steps;
pub(crate) mod tape;
mod timing;
pub mod user_failure;
pub mod view;
pub(crate) mod windows;
