//! Sequences: all short orders of requests, exits, faults and administrative commands, each as an ordinary scenario.
//!
//! Host A has two processes, and host B a third. A *sequence* lists what they and their hosts do. After it, further
//! processes of both hosts ask for the lease in both modes. Its name, such as `sequence-caw+a0-share+a1-share`, is all that
//! is needed to write its scenario again.
//!
//! The *length* of a sequence counts a common step once and a rare one twice. A step that begins while the step before it
//! is under way counts once more.
//!
//! | file | job |
//! |---|---|
//! | `alphabet.rs` | the steps, each with its verb of the scenario format |
//! | `script.rs` | the name and the text of a sequence |
//! | `situation.rs` | what a sequence has led to, and so which steps can follow |
//! | `search.rs` | runs all sequences up to a length |

mod alphabet;
mod script;
mod search;
mod situation;

use scenario_file::scenario::Scenario;
use script::Sequence;
pub use search::{Found, Lengths, Search};

/// Returns the scenario of the sequence with this name. `None`: there is none.
pub fn named(name: &str) -> Option<Scenario> {
    Sequence::named(name)?.scenario().ok()
}

/// Whether a step of the alphabet has this verb of the scenario format.
pub fn has_verb(verb: &str) -> bool {
    alphabet::ROWS.iter().any(|row| row.verb == verb)
}
