//! The limits that let sets of hosts and of numbers fit into one word.

/// The maximum number of hosts in a ballot space.
pub(super) const HOSTS: usize = 3;

/// The numbers of a state are below this limit, even after a step and before the state is made canonical.
pub(super) const ROOM: usize = 32;

/// A set of one number.
pub(super) fn bit(number: u64) -> u32 {
    assert!(number < ROOM as u64, "a canonical state has small numbers, and a step makes them little larger");
    1 << number
}
