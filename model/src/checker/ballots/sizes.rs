//! Sets of numbers as single words, and the limits that let them fit. A space without time keeps its versions,
//! generations and ballot numbers small, so that one bit can stand for each.
//!
//! In a [`Set`], a stride takes [`HOSTS`] neighbouring bits.

/// The maximum number of hosts in a ballot space.
pub(super) const HOSTS: usize = 3;

/// The numbers of a state are below this limit, even after a step and before the state is made canonical.
pub(super) const ROOM: usize = 32;
/// The strides of a state are below this limit, so that all their ballot numbers fit into a [`Set`].
pub(super) const STRIDES: u64 = 21;

/// Returns the set that contains only this number.
pub(super) fn bit(number: u64) -> u32 {
    assert!(number < ROOM as u64, "a canonical state has small numbers, and a step makes them little larger");
    1 << number
}

/// Ballot numbers as a set: stride by stride, in each the hosts in the order of their ids.
pub(super) type Set = u64;
/// The numbers of the lowest stride.
pub(super) const STRIDE: Set = (1 << HOSTS) - 1;

/// Returns the index of the highest bit of a set, or 0 if the set is empty.
pub(super) fn top(set: Set) -> usize {
    63 - (set | 1).leading_zeros() as usize
}

/// Returns all ballot numbers of each stride in which the set has a member.
#[inline(always)]
pub(super) fn whole_strides(set: Set) -> Set {
    // The product copies each bit to the other places of its stride.
    first_of_strides(set) * STRIDE
}

/// Returns the first ballot number of each stride in which the set has a member.
#[inline(always)]
fn first_of_strides(set: Set) -> Set {
    const _: () = assert!(HOSTS == 3);
    // The mask has every third bit set: the first of each stride.
    (set | set >> 1 | set >> 2) & 0x1249_2492_4924_9249
}

/// Returns the strides in which the set has a member, one bit for each stride.
#[inline]
pub(super) fn strides_of(set: Set) -> u32 {
    // Moves bit 3n to bit n. Each line joins neighbouring groups of bits, and its mask keeps the joined groups.
    let mut bits = first_of_strides(set);
    bits = (bits | bits >> 2) & 0x10c3_0c30_c30c_30c3;
    bits = (bits | bits >> 4) & 0x100f_00f0_0f00_f00f;
    bits = (bits | bits >> 8) & 0x001f_0000_ff00_00ff;
    bits = (bits | bits >> 16) & 0x001f_0000_0000_ffff;
    (bits | bits >> 32) as u32
}

/// Returns the indices of the bits that are set, lowest first.
#[inline(always)]
pub(super) fn members(set: impl Into<u64>) -> impl Iterator<Item = usize> {
    let mut set = set.into();
    std::iter::from_fn(move || {
        let lowest = (set != 0).then(|| set.trailing_zeros() as usize)?;
        set &= set - 1;
        Some(lowest)
    })
}
