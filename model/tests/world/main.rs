//! Tests the world, its history and its lines of text through the public items of the crate.

mod clock;
mod history;
mod stories;
mod text;
