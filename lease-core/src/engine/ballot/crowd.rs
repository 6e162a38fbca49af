//! Keeps the hosts of a crowd from outbidding each other for ever (paxos-lease §4).
//!
//! After a lost ballot, the hardened profile rereads the blocks and outbids all of them. A ballot wins only if no host
//! does that during three I/Os, and the random back-off leaves no such gap if I/O is slow and the hosts are many.
//! So a loser yields in two ways:
//!
//! * It polls the leader before it retries. That wait grows with the crowd and with the latency of reads.
//! * If it trails several rivals, it advances by only one round, as sanlock does. That helps if only writes are slow.
//!
//! Both are bounded, because the rivals may have died. Safety depends on neither: Disk Paxos allows any delay, and any
//! increasing ballot numbers that belong to one host.

use super::counter::Counter;
use crate::numbers::{Lver, Mbal};
use crate::profile::{Profile, RegressedLeader};

/// A host yields only to this many rivals or more. With fewer, retries leave enough gaps. A world of ballots has at most
/// three hosts, so its canonical forms need not know about yielding.
const RIVALS_MIN: u64 = 3;
/// The most polls after one lost ballot.
const POLLS_MAX: u64 = 32;
/// A host that trails by more rounds than this catches up at once.
const ROUNDS_BEHIND_MAX: u64 = 8;

/// Returns how many extra reads of the leader precede the retry of a ballot that was outbid: one for each contender in a
/// crowd, and otherwise none.
pub(super) fn polls_before_retry(profile: &Profile, rivals: u64) -> u8 {
    if yields(profile, rivals) { (rivals + 1).min(POLLS_MAX) as u8 } else { 0 }
}

fn yields(profile: &Profile, rivals: u64) -> bool {
    rivals >= RIVALS_MIN && profile.regressed_leader == RegressedLeader::Overruled
}

/// A ballot that this host has lost, and how many others have begun a higher one for its version.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Lost {
    lver: Counter<Lver>,
    mbal: Counter<Mbal>,
    rivals: u64,
}

impl Lost {
    pub(super) fn new(lver: Counter<Lver>, mbal: Counter<Mbal>) -> Lost {
        Lost { lver, mbal, rivals: 0 }
    }

    pub(super) fn note_rival(&mut self, lver: Counter<Lver>, mbal: Counter<Mbal>) {
        self.rivals += u64::from(lver == self.lver && mbal > self.mbal);
    }

    /// Returns the number with which a host that trails a crowd retries version `lver`, given the number in its own block
    /// and the highest of all. `None`: the next ballot outbids all blocks.
    pub(super) fn trailing_mbal(
        self,
        profile: &Profile,
        lver: Counter<Lver>,
        [own, highest]: [Counter<Mbal>; 2],
        stride: u64,
    ) -> Option<Counter<Mbal>> {
        let next = self.mbal.after_rounds(1, stride);
        let is_near = highest < next.after_rounds(ROUNDS_BEHIND_MAX + 1, stride);
        (lver == self.lver && next > own && is_near && yields(profile, self.rivals)).then_some(next)
    }
}
