//! Tests the world, its history and its lines of text.

mod clock;
mod history;
mod stories;
mod text;
