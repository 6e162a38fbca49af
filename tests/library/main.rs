//! Tests that need several crates together, but not the command line.

mod ballots;
mod canonical;
mod catalogue;
mod causes;
mod estimate;
mod findings;
mod headlines;
mod lvm;
mod lvm_releases;
mod lvm_worlds;
mod own_failure;
mod pool_walks;
mod random_faults;
#[path = "../support/mod.rs"]
mod support;
mod timings;
mod traces;
#[path = "../support/variations.rs"]
mod variations;
