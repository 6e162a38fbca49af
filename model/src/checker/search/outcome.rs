//! The result of a search: its counts, its findings with their paths, and why it ended, which may be a panic.
//!
//! An *owner* is a host that uses the resource.

use crate::checker::{Finding, Space};
use std::any::Any;
use std::fmt;

/// The result of a search.
pub struct Outcome<S: Space> {
    /// Why the search ended early. `None`: it visited every state and took every action.
    pub stopped: Option<Stop>,
    /// Different states.
    pub unique: u64,
    /// Transitions and initial states, including those that led to a known state.
    pub generated: u64,
    /// Actions that turned out to be impossible.
    pub disabled: u64,
    /// In how many states each host is an owner.
    pub owning: OwnerCounts,
    /// One entry for each kind of finding, in the order of [`Finding`].
    pub findings: Vec<Found<S>>,
    /// The search has visited every state that this many steps or fewer lead to. After a complete breadth-first search,
    /// these are the steps to the farthest state. `None` if the search did not go level by level.
    pub deepest: Option<u64>,
    /// Memory used by the table of fingerprints. 0 if it was not measured.
    pub table_bytes: u64,
    /// The most memory that the frontier used. 0 if it was not measured.
    pub frontier_bytes: u64,
    /// If the space panicked: the path to the state in which it did, if the search could reconstruct it.
    pub broken: Option<Path<S>>,
}

impl<S: Space> Outcome<S> {
    /// Whether the search has visited the whole space, because nothing stopped it early.
    pub fn is_complete(&self) -> bool {
        self.stopped.is_none()
    }

    /// The most memory that the search used, without the space.
    pub fn bytes(&self) -> u64 {
        self.table_bytes + self.frontier_bytes
    }

    /// Returns the most memory that the search used, without the space, divided by the number of different states.
    pub fn bytes_per_state(&self) -> f64 {
        self.bytes() as f64 / self.unique.max(1) as f64
    }
}

/// Why a search ended early.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Stop {
    /// The memory limit is reached.
    Memory,
    /// The limit of states is reached.
    States,
    /// The search has a finding, and was to end at the first one.
    Finding,
    /// The caller stopped the search.
    Interrupted,
    /// The space itself panicked, with this message. A panic of the engine under test is a finding instead.
    Broken(String),
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stop::Memory => f.write_str("the memory budget is used up"),
            Stop::States => f.write_str("the requested number of states is reached"),
            Stop::Finding => f.write_str("something was found"),
            Stop::Interrupted => f.write_str("interrupted"),
            Stop::Broken(message) => write!(f, "the world itself panicked: {message}"),
        }
    }
}

/// One kind of finding.
pub struct Found<S: Space> {
    pub finding: Finding,
    /// The number of states with this finding.
    pub states: u64,
    /// A path to the first of them. After a breadth-first search, it is a shortest one. `None` if the search did not
    /// keep paths.
    pub path: Option<Path<S>>,
}

/// An initial state and a sequence of actions.
pub struct Path<S: Space> {
    pub start: S::State,
    pub actions: Vec<S::Action>,
}

impl<S: Space> Path<S> {
    /// The state at the end of the path. `None` if the space does not allow one of the actions.
    pub fn end(&self, space: &S) -> Option<S::State> {
        self.actions.iter().try_fold(self.start, |state, action| space.next(&state, *action))
    }
}

impl<S: Space> Clone for Path<S> {
    fn clone(&self) -> Self {
        Path { start: self.start, actions: self.actions.clone() }
    }
}

impl<S: Space> fmt::Debug for Path<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Path").field("start", &self.start).field("actions", &self.actions).finish()
    }
}

/// In how many states each host owns the resource. This shows whether the space is vacuous: every property holds if no
/// host ever owns anything.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct OwnerCounts {
    /// States without an owner.
    pub nobody: u64,
    /// States in which a host is an owner, alone or not. Host A is first.
    pub hosts: [u64; 8],
    /// States with more than one owner.
    pub several: u64,
}

impl OwnerCounts {
    #[cfg(feature = "explorer")]
    pub(in crate::checker) fn add(&mut self, other: &OwnerCounts) {
        self.nobody += other.nobody;
        self.several += other.several;
        self.hosts.iter_mut().zip(other.hosts).for_each(|(count, more)| *count += more);
    }

    /// Adds up the counts from `sets`, which has the number of states for each set of owners. The index of `sets` is
    /// that set, with one bit for each host.
    pub(in crate::checker) fn from_sets(sets: &[u64; 256]) -> OwnerCounts {
        let mut owning = OwnerCounts { nobody: sets[0], ..OwnerCounts::default() };
        for (owners, states) in sets.iter().enumerate() {
            for (host, count) in owning.hosts.iter_mut().enumerate() {
                *count += if owners >> host & 1 == 1 { *states } else { 0 };
            }
            owning.several += if owners.count_ones() > 1 { *states } else { 0 };
        }
        owning
    }
}

/// Returns an upper bound for the probability that two different states among `unique` have the same 64-bit
/// fingerprint. The search would then skip one of them.
pub fn collision_odds(unique: u64) -> f64 {
    // There are n²/2 pairs, and each collides with probability 2^-64.
    (unique as f64).powi(2) / 2_f64.powi(65)
}

/// Returns the message of a caught panic, or a placeholder if it is no text.
pub(in crate::checker) fn panic_message(panic: &(dyn Any + Send)) -> String {
    let words = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    words.unwrap_or("without words").to_owned()
}

#[cfg(test)]
mod tests {
    use super::{OwnerCounts, collision_odds};

    #[test]
    fn owners_are_counted_one_by_one_and_together() {
        let mut sets = [0; 256];
        (sets[0], sets[0b01], sets[0b10], sets[0b11]) = (5, 3, 2, 1);
        let owning = OwnerCounts::from_sets(&sets);
        assert_eq!((owning.nobody, owning.several, &owning.hosts[..3]), (5, 1, &[4, 3, 0][..]));
    }

    #[test]
    fn sixty_million_states_collide_once_in_ten_thousand_searches() {
        assert!((collision_odds(60_000_000) - 1e-4).abs() < 1e-5);
    }
}
