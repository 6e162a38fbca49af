//! Briefs: packed summaries from which a step can tell quickly whether a state is canonical. A brief has the hash and
//! the numbers of one part of a state, or of a whole row. It fits into two cache lines, because every step reads the
//! briefs of all parts.
//!
//! The numbers are the bit sets of [`Sets`], which explains each. Versions, leaders and generations form one group. The
//! other has the ballot numbers and the ranks.

use super::sets::Sets;
use super::sizes::{Set, strides_of};
use crate::checker::intern::content_hash;
use std::hash::Hash;

/// The hash and the numbers of a part, or of a whole row.
///
/// Versions and ballot numbers are renamed independently. Of the ballot numbers, a brief has the sets. Of versions,
/// leaders and generations it has only a key, under which a space remembers their renaming.
#[derive(Clone, Copy, Debug)]
#[repr(C, align(16))]
pub(super) struct Brief {
    /// Sets of ballot numbers: all of them, those with votes, those under way, those that new ones may follow, those on
    /// disk, those alone in a block, and the highest in unfinished reads. The last word has the ranks (`settled`) in
    /// its high half, and `from_zero` in its low half.
    ballots: [Set; 8],
    /// The low bits of each set of versions and generations. Few states have larger numbers.
    small: [u64; 2],
    /// The sum of the hashes of the larger numbers and of the leaders.
    large: u64,
    /// The sum of the content hashes.
    pub(super) hash: u64,
    /// The set of all versions in the high half, and the set of all strides in the low half.
    numbers: u64,
}

impl Brief {
    /// The brief without numbers, which also stands for a host that does not exist.
    pub(super) const EMPTY: Brief = Brief { ballots: [0; 8], small: [0; 2], large: 0, hash: 0, numbers: 0 };

    /// Returns the brief of a part with this content hash and these numbers: packs the sets into the fields of
    /// [`Brief`].
    #[rustfmt::skip]
    pub(super) fn new(hash: u64, sets: &Sets) -> Brief {
        let Sets {
            live, decided, blocks, votes, standing, ballots, knows, doomed, awaited, chosen, granted, found, written,
            lives: [l0, l1, l2], up: [u0, u1, u2],
            settled, from_zero, mbals, bals, under_way, climbing, on_disk, empty, sampled,
        } = *sets;
        let versions = [
            live, decided, blocks, votes, standing, ballots, knows, doomed, awaited, chosen, granted, l0, l1, l2, u0, u1, u2,
        ];
        // Puts the low `SMALL` bits of all these sets side by side. Their higher bits are hashed into `large`.
        let small = versions.iter().fold(0, |small, set| small << SMALL | u128::from(set & ((1 << SMALL) - 1)));
        let pair = |high: u32, low: u32| u64::from(high) << 32 | u64::from(low);
        Brief {
            ballots: [mbals, bals, under_way, climbing, on_disk, empty, sampled, pair(settled, from_zero)],
            small: [(small >> 64) as u64, small as u64],
            large: content_hash(&(versions.map(|set| set >> SMALL), found, written)),
            hash,
            numbers: pair(live | decided | blocks | chosen | granted, strides_of(mbals | bals | sampled)),
        }
    }

    /// Returns the brief of a row with these parts: unites their sets, and adds up their hashes.
    // Inlined, the compiler would unite the words one by one instead of in vectors.
    #[inline(never)]
    pub(super) fn of_all<const N: usize>(parts: &[&Brief; N]) -> Brief {
        let mut all = Brief::EMPTY;
        for part in parts {
            (0..8).for_each(|at| all.ballots[at] |= part.ballots[at]);
            (0..2).for_each(|at| all.small[at] |= part.small[at]);
            (all.large, all.hash) = (all.large.wrapping_add(part.large), all.hash.wrapping_add(part.hash));
            all.numbers |= part.numbers;
        }
        all
    }

    /// Returns the key under which the renaming of versions is remembered. It is equal only for rows with equal sets of
    /// versions, leaders and generations.
    #[inline(always)]
    pub(super) fn versions(&self) -> VersionsKey {
        VersionsKey(self.small[0], self.small[1], self.large)
    }

    /// Unpacks the sets on which the renaming of ballot numbers depends: the ballot numbers, the ranks of old votes,
    /// and `from_zero`. The sets of versions, leaders and generations stay empty in the result.
    #[inline(always)]
    pub(super) fn ballots(&self) -> Sets {
        let [mbals, bals, under_way, climbing, on_disk, empty, sampled, pair] = self.ballots;
        let (settled, from_zero) = ((pair >> 32) as u32, pair as u32);
        Sets { mbals, bals, under_way, climbing, on_disk, empty, sampled, settled, from_zero, ..Sets::default() }
    }

    /// Whether this brief has a version or a stride that the brief `before` does not have.
    pub(super) fn has_new_numbers(&self, before: &Brief) -> bool {
        self.numbers & !before.numbers != 0
    }
}

/// How many bits of each of the 17 sets of versions and generations fit into [`Brief::small`].
const SMALL: u32 = u128::BITS / 17;

/// See [`Brief::versions`].
#[derive(Clone, Copy, Hash)]
pub(super) struct VersionsKey(u64, u64, u64);
