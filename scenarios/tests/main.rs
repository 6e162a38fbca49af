//! Tests scenario files, runs and traces through the public items of the crate.
//!
//! A test that runs the simulator belongs here. As a unit test, it would make Cargo optimise the simulator twice.

mod build_script;
mod conversations;
mod digests;
mod divergence;
mod false_alarms;
mod files;
mod generated;
mod growth;
mod language;
mod manager;
mod names;
mod pool;
mod request_lines;
mod shrink;
mod studies;
mod traces;
mod vms;
mod windows;
