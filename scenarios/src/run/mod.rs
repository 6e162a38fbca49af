//! A run: one path through the world, chosen by a seed.
//!
//! An *actor* is a part of the simulator that chooses actions. The actors are the disks (`io_outcomes`), the `clients`,
//! the `machines`, the agents of the `hosted` engine, `lvm`, and oVirt's `management` with the manager and the pool.
//! Each has its own state. The manager only gets and sends `messages`. The others act through a `context`.
//!
//! In all of them, `cx` is the run in progress. `cx.act` carries out an action in the world, or returns why the world
//! refuses it (`Illegal`). To act later, an actor schedules an *entry* of the run's `queue` for that time.

pub(crate) mod absence;
pub(crate) mod actors;
pub(crate) mod case;
pub(crate) mod clients;
pub(crate) mod context;
pub(crate) mod digest;
mod disturbances;
mod exposure;
mod fencing;
mod forbidden;
mod formatting;
pub(crate) mod guided;
pub(crate) mod hosted;
pub(crate) mod hosts;
pub(crate) mod injection;
pub(crate) mod io_outcomes;
pub(crate) mod liveness;
pub(crate) mod losses;
pub(crate) mod lvm;
pub(crate) mod machines;
pub(crate) mod management;
pub(crate) mod marks;
pub(crate) mod messages;
pub(crate) mod named_faults;
pub(crate) mod outcome;
mod overtime;
pub(crate) mod panics;
pub(crate) mod queue;
pub(crate) mod quiet;
pub(crate) mod report;
pub(crate) mod request;
pub(crate) mod script;
pub(crate) mod simulate;
pub(crate) mod steering;
pub(crate) mod steps;
pub(crate) mod tape;
pub(crate) mod windows;
