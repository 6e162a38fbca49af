//! A run: one path through the world, chosen by a seed. The modules contain the event queue, the faults, the script,
//! and the behaviour of clients and virtual machines.

pub(crate) mod absence;
pub(crate) mod case;
pub(crate) mod clients;
pub(crate) mod commands;
pub(crate) mod digest;
pub(crate) mod fencing;
pub(crate) mod injection;
pub(crate) mod io_outcomes;
pub(crate) mod killpath;
pub(crate) mod liveness;
pub(crate) mod losses;
pub(crate) mod manager;
pub(crate) mod marks;
pub(crate) mod migration;
pub(crate) mod notifications;
pub(crate) mod outcome;
pub(crate) mod panics;
pub(crate) mod queue;
pub(crate) mod quiet;
pub(crate) mod simulate;
pub(crate) mod tape;
pub(crate) mod vms;
