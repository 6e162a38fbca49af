//! Tests what faults do to a simulated cluster.

mod crowds;
mod delays;
mod disk;
mod hosts;
mod injection;
mod libvirt;
mod migrations;
mod model;
mod nfs_failures;
mod overlapping;
mod served_storage;
mod storage_settings;
