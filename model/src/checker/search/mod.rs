//! A search through every state of a space. To *expand* a state is to take all its actions. The *frontier* has the
//! states that were found but not expanded yet, and a *fingerprint* is the 64-bit hash of a state.
//!
//! Each state takes 13 to 14 bytes in a table of fingerprints. It takes memory in the frontier only until the search
//! has expanded it. States do not store the path that leads to them. The search reconstructs a path afterwards, from
//! the fingerprints. So deep and cyclic spaces take no more memory than shallow ones.
//!
//! *Depth-first*: each thread has a stack, and passes on the older half of it if another thread has no work.
//! *Breadth-first*: all threads work on the same level, one level after another. So the path to the first finding is a
//! shortest one, for any number of threads. *Nearest first*: breadth-first while the levels are small, and then
//! depth-first. Such a search needs little memory, and can still say up to how many steps it has seen everything.
//!
//! Complete searches produce the same counts for any order and any number of threads. With one thread, they produce the
//! same paths as well. A search never reads a clock: a caller that wants to stop it sets the `stop` flag. It never
//! reports a result as complete unless it has visited every state.

mod frontier;
mod other_paths;
mod outcome;
mod stuck;
mod walk;

pub use other_paths::other_paths;
pub use outcome::{Found, Outcome, OwnerCounts, Path, Stop, collision_odds};
pub use stuck::{Stuck, StuckGroup, stuck, stuck_by_reason};
pub use walk::{explore, explore_nearest_first};

#[doc(hidden)]
pub use crate::checker::released::search::*;

pub(super) use outcome::panic_message;

/// How to search, and when to give up.
#[derive(Clone, Debug)]
pub struct Options {
    pub threads: usize,
    pub order: Order,
    /// The memory limit for the search and the space together. `None`: no limit. Each thread checks it after every 1024
    /// states.
    pub max_bytes: Option<u64>,
    /// The search stops after this number of different states. It may exceed the limit by about a thousand per thread.
    /// `None`: no limit.
    pub max_states: Option<u64>,
    /// Whether the search ends at the first finding. Otherwise it counts the findings and continues with the other
    /// states.
    pub first_finding_only: bool,
}

impl Default for Options {
    /// One thread, depth-first, without limits.
    fn default() -> Self {
        Options { threads: 1, order: Order::DepthFirst, max_bytes: None, max_states: None, first_finding_only: false }
    }
}

/// Which state the search expands next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// The state that was found last. This takes little memory, but the paths are long.
    DepthFirst,
    /// The state that was found first. This takes more memory, and the paths are the shortest.
    BreadthFirst,
}

/// A callback that receives the progress of a search from time to time.
pub type OnProgress<'a> = &'a (dyn Fn(&Progress) + Sync);

/// The counts of a search that is still running.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Different states.
    pub unique: u64,
    /// Transitions and initial states.
    pub generated: u64,
    /// Memory that the search uses, without the space.
    pub bytes: u64,
}
