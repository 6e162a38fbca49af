//! Tests scenario files, runs and traces through the public items of the crate.

mod conversations;
#[path = "../../tests/support/depth.rs"]
mod depth;
mod divergence;
mod each_key;
mod excuses;
mod false_alarms;
mod files;
mod generated;
mod growth;
mod language;
mod manager;
mod missteps;
mod names;
mod old_words;
mod pool;
mod request_lines;
mod sequences;
mod shrink;
mod studies;
mod traces;
mod unused;
mod variants;
mod vms;
mod waits;
mod what_can_happen;
mod windows;
