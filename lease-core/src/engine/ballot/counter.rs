//! Versions and ballot numbers as the ballot's decisions see them: they can be compared and advanced, and nothing else.
//!
//! The model checker and the proof rename these numbers. That is sound only if no decision depends on their size.

use crate::numbers::{HostId, Lver, Mbal};

/// No host reaches this number by incrementing.
const COUNTED: u64 = 1 << 62;

/// A [`Lver`] or an [`Mbal`] without arithmetic.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Counter<T>(T);

impl<T> From<T> for Counter<T> {
    fn from(number: T) -> Counter<T> {
        Counter(number)
    }
}

impl<T> Counter<T> {
    /// Ends the protection, for a number that goes into this host's own block.
    pub(super) fn for_record(self) -> T {
        self.0
    }
}

impl Counter<Lver> {
    pub(super) fn next(self) -> Counter<Lver> {
        Counter(self.0.next())
    }

    pub(super) fn is_far_from_overflow(self) -> bool {
        self.0 < Lver(COUNTED)
    }
}

impl Counter<Mbal> {
    /// Returns the number of host `me` in the next round, or in the first round if this is zero. `stride` is the largest
    /// host id, so the residue modulo `stride` identifies the host.
    pub(super) fn outbid_by(self, me: HostId, stride: u64) -> Counter<Mbal> {
        let Mbal(max) = self.0;
        let mbal = if max == 0 { Mbal(me.0) } else { Mbal(max - max % stride + stride + me.0) };
        assert!(mbal > self.0, "a new ballot outbids all that were read");
        assert!(mbal.0 % stride == me.0 % stride, "no other host uses this ballot number");
        Counter(mbal)
    }

    pub(super) fn after_rounds(self, rounds: u64, stride: u64) -> Counter<Mbal> {
        Counter(Mbal(self.0.0 + rounds * stride))
    }

    pub(super) fn is_far_from_overflow(self) -> bool {
        self.0 < Mbal(COUNTED)
    }
}
