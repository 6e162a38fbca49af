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

use super::Acquire;
use crate::api::ReadData;
use crate::engine::ballot::{self, BlockSummary};
use crate::format::HostBlock;
use crate::numbers::{Lver, Mbal};
use crate::profile::{Profile, RegressedLeader};

/// A host yields only to this many rivals or more. With fewer, retries leave enough gaps. The model checker has at most
/// three hosts, so its canonical forms need not know about yielding.
const RIVALS_MIN: u64 = 3;
/// The most polls after one lost ballot.
const POLLS_MAX: u64 = 32;
/// A host that trails by more rounds than this catches up at once.
const ROUNDS_BEHIND_MAX: u64 = 8;

impl Acquire {
    /// Returns how many extra reads of the leader precede the retry of the ballot that `area` has outbid: one for each
    /// contender in a crowd, and otherwise none.
    pub(super) fn polls_before_retry(&mut self, area: &ReadData, profile: &Profile) -> u8 {
        if profile.regressed_leader == RegressedLeader::Believed {
            return 0;
        }
        let lver = self.ballot().lver;
        let rivals = self.rivals_above(Mbal(0), lver, area);
        if rivals < RIVALS_MIN { 0 } else { (rivals + 1).min(POLLS_MAX) as u8 }
    }

    /// Returns the number with which a host that trails a crowd retries its lost ballot for version `lver`. `None`: the
    /// next ballot outbids all blocks of `area`.
    pub(super) fn trailing_mbal(
        &self,
        lver: Lver,
        area: &ReadData,
        summary: &BlockSummary,
        profile: &Profile,
    ) -> Option<Mbal> {
        let ballot = self.ballot.as_ref()?;
        // An abort has advanced the number beyond the one in this host's block.
        let is_retry = self.balloted && ballot.lver == lver && ballot.mbal > ballot.own.mbal.max(summary.own.mbal);
        if !is_retry || profile.regressed_leader == RegressedLeader::Believed {
            return None;
        }
        let rounds_behind = summary.max_mbal.0.saturating_sub(ballot.mbal.0) / self.token.geometry.max_hosts();
        let rivals = self.rivals_above(ballot.own.mbal, lver, area);
        (rivals >= RIVALS_MIN && rounds_behind <= ROUNDS_BEHIND_MAX).then_some(ballot.mbal)
    }

    /// Counts the other hosts that have begun a ballot above `mbal` for version `lver`.
    fn rivals_above(&self, mbal: Mbal, lver: Lver, area: &ReadData) -> u64 {
        let geometry = self.token.geometry;
        ballot::blocks(area, geometry.sector(), geometry.max_hosts(), HostBlock::read)
            .filter(|(hosts, _)| !hosts.contains(&self.token.host.0))
            .filter(|(_, block)| block.is_ok_and(|block| block.lver == lver && block.mbal > mbal))
            .count() as u64
    }
}
