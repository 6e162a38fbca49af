//! The terminal: text, colours, progress and interrupts.

pub(crate) mod colour;
pub(crate) mod interrupt;
pub(crate) mod progress;
pub(crate) mod screen;
