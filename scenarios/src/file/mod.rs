//! Scenario files: how to read them, and the plain values that they contain. This module runs nothing.
//!
//! A *plan* is what a file states about one thing, such as a host, an area or a machine. A `Reader` is one TOML table
//! of the file. Reading a key uses it up, and a key that stays unread is an error. `beyond` means that the scenario may
//! leave the fault model, the faults that `hardened` must withstand.

pub(crate) mod behaviours;
pub(crate) mod capability;
pub(crate) mod catalogue;
pub(crate) mod check;
pub(crate) mod cluster;
pub(crate) mod commands;
pub(crate) mod durations;
pub(crate) mod extras;
pub(crate) mod faults;
pub(crate) mod forbidden;
pub(crate) mod formula;
pub(crate) mod incident;
pub(crate) mod known;
pub mod language;
pub(crate) mod lvm;
pub(crate) mod mount;
pub(crate) mod nearest;
pub(crate) mod new_names;
pub(crate) mod parse;
pub(crate) mod pool;
pub(crate) mod profile;
pub(crate) mod random;
pub(crate) mod reader;
pub(crate) mod records;
pub(crate) mod released;
pub(crate) mod retries;
pub(crate) mod route;
pub(crate) mod scenario;
pub(crate) mod settings;
pub(crate) mod site;
pub(crate) mod timers;
pub(crate) mod typography;
pub(crate) mod variants;
pub(crate) mod vms;
mod without_effect;
mod world;
