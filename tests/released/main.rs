//! Tests two promises of every release: programs that were written for an older release still work, and files that were
//! stored with an older release can still be opened. This folder contains calls, keys, values, files and a program of
//! the earlier versions.

mod baseline;
mod calls;
mod catalogue_runs;
mod embedder;
#[allow(deprecated)]
mod first_library;
mod flags;
#[rustfmt::skip]
#[path = "items/0.2.0.rs"]
mod items_0_2_0;
#[rustfmt::skip]
#[path = "items/0.3.0.rs"]
mod items_0_3_0;
#[rustfmt::skip]
#[path = "items/0.4.0.rs"]
mod items_0_4_0;
#[rustfmt::skip]
#[path = "items/0.5.0.rs"]
mod items_0_5_0;
#[rustfmt::skip]
#[path = "items/0.6.0.rs"]
mod items_0_6_0;
#[rustfmt::skip]
#[path = "items/0.7.0.rs"]
mod items_0_7_0;
#[rustfmt::skip]
#[path = "items/0.8.0.rs"]
mod items_0_8_0;
#[rustfmt::skip]
#[path = "items/0.9.0.rs"]
mod items_0_9_0;
mod keys;
#[allow(deprecated)]
mod library;
#[rustfmt::skip]
mod manuals;
mod stored;
#[path = "../support/mod.rs"]
mod support;
mod values;
mod versions;

// The program in `library` expects these names at the root of its crate.
use library::{say, stories};
