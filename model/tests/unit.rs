//! Runs the unit tests of this crate.
//!
//! Cargo would compile the whole crate a second time for them. This program has only the files with such tests, at
//! their paths in the crate. It takes everything else from the library.

#![cfg(feature = "checker")]
// The tests use a part of each file, and nothing is exported.
#![allow(dead_code, missing_docs, unreachable_pub, unused_imports)]

use model::*;

#[path = "../src/checker/mod.rs"]
mod checker;
#[path = "../../tests/support/depth.rs"]
mod depth;
#[path = "../src/few.rs"]
mod few;

#[path = "../src/world"]
mod world {
    pub use model::world::*;

    mod device;
    pub mod wdmd;
}
