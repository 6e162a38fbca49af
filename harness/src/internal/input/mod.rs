//! Reads what the user names: scenarios, traces, directories and settings.

pub mod files;
pub(crate) mod folders;
pub mod guesses;
mod names;
pub mod programs;
pub mod reads;
pub mod selection;
pub mod settings;
pub mod templates;
pub mod traces;
