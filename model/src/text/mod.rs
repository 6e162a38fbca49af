//! Writes actions and events as lines of text, and reads actions from such lines. Traces consist of these lines.
//!
//! The lines contain the labels of hosts, so both directions need the [`Setup`](crate::Setup). The caller adds the
//! times.

use crate::setup::{ResourceIx, Setup};
use words::parse_name;

mod action;
mod event;
mod lvm;
mod reader;
mod request;
mod words;

pub use request::{Places, parse_request};
pub use words::{EscapedName, label};

impl Setup {
    /// Returns the name of a resource with its lockspace as one word of a trace: `LS:R1`. Both names are escaped,
    /// including their colons, so that the word can be split again.
    pub fn resource_word(&self, resource: ResourceIx) -> String {
        let (lockspace, name) = self.names(resource);
        let word = |name| EscapedName(name).to_string().replace(':', "%3a");
        format!("{}:{}", word(lockspace), word(name))
    }

    /// Finds the resource with this name, as [`Setup::resource_word`] writes it.
    pub fn resource_by_word(&self, word: &str) -> Option<ResourceIx> {
        let named = |(lockspace, resource)| self.resource_named(&parse_name(lockspace)?, &parse_name(resource)?);
        // Traces of version 0.1.0 contain some names without escapes.
        let unescaped = || {
            (0..self.resources.len()).map(|index| ResourceIx(index as u16)).find(|ix| self.resource_text(*ix) == word)
        };
        word.split_once(':').and_then(named).or_else(unescaped)
    }
}
