//! Runs the unit tests of this crate.
//!
//! Cargo would compile the whole crate a second time for them. This program has only the files with such tests, at
//! their paths in the crate. It takes everything else from the library.

// The tests use a part of each file, and nothing is exported.
#![allow(dead_code, unreachable_pub)]

#[path = "../src/conversations"]
mod conversations {
    use scenarios::conversations::{self as command, Different};

    mod meaning;
    mod timelines;
}

#[path = "../src/file"]
mod file {
    pub use scenarios::{self as profile, self as scenario, self as vms};

    mod durations;
    mod nearest;
    pub mod random;
    pub mod timers;
    mod typography;
}

#[path = "../src/run"]
mod run {
    pub use scenarios::{self as case, self as request};

    mod messages;
    mod panics;
    mod queue;

    mod management {
        mod audit;
    }
}

#[path = "../src/study"]
mod study {
    mod root_causes;
}
