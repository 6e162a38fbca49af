//! Reduces the blocks of a read to the few facts on which a ballot decides.
//!
//! Each summary is a fold over the blocks, and nothing else in an acquire of a classic lease looks at them. So the
//! proof can check the folds for every area, and the rest of the engine for every summary.

use super::counter::Counter;
use super::{crowd, mistakes};
use crate::Refusal;
use crate::api::ReadData;
use crate::format::{HostBlock, Leader};
use crate::numbers::{Generation, HostId, Lver, Mbal, Stamp};
use crate::profile::{DamagedBlock, NumHosts, Profile, RegressedLeader};
use alloc::collections::BTreeSet;
use core::hash::Hash;
use core::ops::RangeInclusive;

/// The sector of host 1's block. The leader and the request record come before it (ondisk §2).
const FIRST_BLOCK: u64 = 2;

/// The state of a fold over the blocks, in the order of their host ids.
pub trait Summary: Clone + Eq + Hash {
    /// Takes in the sector of one host, or the equal sectors of neighbours.
    fn add(&mut self, profile: &Profile, hosts: RangeInclusive<u64>, sector: &[u8]);

    /// Takes in the blocks of hosts 1 to `num_hosts`, except those that were never written.
    #[must_use]
    fn of_area(mut self, profile: &Profile, area: &ReadData, sector_size: u32, num_hosts: u64) -> Self {
        for (range, sector) in area.sectors(sector_size).filter(|(_, sector)| !sector.is_empty()) {
            // Convert the sectors, whose end is excluded, to the first and the last host id.
            let first = range.start.max(FIRST_BLOCK) - FIRST_BLOCK + 1;
            let last = range.end.saturating_sub(FIRST_BLOCK).min(num_hosts);
            if first <= last {
                self.add(profile, first..=last, &sector);
            }
        }
        self
    }
}

/// The summary of the look, the first read of the area (paxos-lease §2).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Survey {
    me: HostId,
    /// The largest ballot number in any block, whatever its version.
    max_mbal: Counter<Mbal>,
    max_lver: Counter<Lver>,
    /// The largest host id that has ever written a block.
    last_host: u64,
    /// The largest host id for which any block votes.
    voted_for: HostId,
    own: HostBlock,
    lost: Option<crowd::Lost>,
    damage: Option<Refusal>,
}

/// How the first ballot after a look begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Opening {
    /// The version whose owner it chooses.
    pub lver: Lver,
    /// Whether a block is ahead of the leader, whose owner then does not matter.
    pub overrules_leader: bool,
    /// Its ballot number.
    pub mbal: Mbal,
    /// This host's block. Empty if it is for an earlier version, which decides nothing any more.
    pub own: HostBlock,
    /// How many hosts take part.
    pub hosts: u64,
}

impl Summary for Survey {
    fn add(&mut self, _: &Profile, hosts: RangeInclusive<u64>, sector: &[u8]) {
        let block = match HostBlock::read(sector) {
            Ok(block) => block,
            Err(why) => return self.damage = Some(why),
        };
        self.max_mbal = self.max_mbal.max(block.mbal.into());
        self.max_lver = self.max_lver.max(block.lver.into());
        self.voted_for = self.voted_for.max(block.inp);
        self.last_host = self.last_host.max(*hosts.end());
        if hosts.contains(&self.me.0) {
            self.own = block;
        } else if let Some(lost) = &mut self.lost {
            lost.note_rival(block.lver.into(), block.mbal.into());
        }
    }
}

impl Survey {
    /// `lost`: the version and number of the ballot that this acquire has just lost.
    pub fn new(me: HostId, lost: Option<(Lver, Mbal)>) -> Survey {
        Survey { me, lost: lost.map(|(lver, mbal)| crowd::Lost::new(lver.into(), mbal.into())), ..Survey::default() }
    }

    /// Returns the next ballot. `None`: a record is well-formed, but has a number that no host writes.
    ///
    /// A host begins version v only after it has seen that version v − 1 is decided and that its owner has lost the lease.
    /// Both remain true for ever. So if any block is ahead of the leader, the leader on disk is a late write of an earlier
    /// version.
    ///
    /// # Errors
    ///
    /// If any block is damaged.
    pub fn opening(&self, profile: &Profile, leader: &Leader, max_hosts: u64) -> Result<Option<Opening>, Refusal> {
        self.damage.map_or(Ok(()), Err)?;
        let decided = Counter::from(leader.lver);
        let can_advance = decided.max(self.max_lver).is_far_from_overflow() && self.max_mbal.is_far_from_overflow();
        if !can_advance || leader.max_hosts != max_hosts || self.voted_for.0 > max_hosts {
            return Ok(None);
        }
        let overrules_leader = profile.regressed_leader == RegressedLeader::Overruled && self.max_lver > decided;
        let lver = if overrules_leader { self.max_lver } else { decided.next() };
        let read = [self.own.mbal.into(), self.max_mbal];
        let highest = mistakes::first_mbal(profile, read, self.me, max_hosts)
            .unwrap_or_else(|| self.max_mbal.outbid_by(self.me, max_hosts));
        let trailing = self.lost.and_then(|lost| lost.trailing_mbal(profile, lver, read, max_hosts));
        Ok(Some(Opening {
            lver: lver.for_record(),
            overrules_leader,
            mbal: trailing.unwrap_or(highest).for_record(),
            own: if Counter::from(self.own.lver) < lver { HostBlock::default() } else { self.own },
            hosts: match profile.num_hosts {
                NumHosts::AsStated => leader.num_hosts,
                // A leader that was written late may state fewer hosts than have taken part since.
                NumHosts::OnlyRaised => leader.num_hosts.min(max_hosts).max(self.last_host),
            },
        }))
    }
}

/// A proposed owner: its host id, its generation, and a second of its clock.
pub type Proposal = (HostId, Generation, Stamp);

/// The half of a ballot to which a read belongs.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Phase {
    /// The host has written its ballot number.
    One,
    /// The host has written its vote.
    Two,
}

/// The summary of the read in either phase.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Tally {
    me: HostId,
    phase: Phase,
    lver: Counter<Lver>,
    mbal: Counter<Mbal>,
    /// The highest vote of this version so far, or why the ballot ends.
    best: Result<Option<(Counter<Mbal>, Proposal)>, Refusal>,
    /// How many other hosts have begun this version.
    rivals: u64,
    sharers: BTreeSet<HostId>,
}

/// All that a phase learns from its read.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Conclusion {
    /// The proposal of the highest vote, or why the ballot ends.
    pub best: Result<Option<Proposal>, Refusal>,
    /// How often a loser polls the leader before it retries.
    pub polls: u8,
    /// The other hosts whose blocks say SHARED, in any version and even if the ballot is aborted. Such a host wrote
    /// SHARED before it freed the lease, so every later read sees it.
    pub sharers: BTreeSet<HostId>,
}

impl Summary for Tally {
    fn add(&mut self, profile: &Profile, hosts: RangeInclusive<u64>, sector: &[u8]) {
        match mistakes::read_block(profile, self.phase == Phase::One, (self.lver, self.mbal), sector) {
            _ if self.best == Err(Refusal::DblockChecksum) => {}
            Ok(block) => {
                let (lver, mbal) = (block.lver.into(), block.mbal.into());
                let has_voted = block.inp != HostId::NONE && block.bal != Mbal(0);
                self.count(lver, mbal, has_voted.then_some((block.bal.into(), (block.inp, block.inp2, block.inp3))));
                self.rivals += u64::from(lver == self.lver && block.mbal != Mbal(0) && !hosts.contains(&self.me.0));
                if block.mode.shared() {
                    self.sharers.extend(hosts.map(HostId).filter(|host| *host != self.me));
                }
            }
            // 3.8.5 ignores a damaged block. If that is the winner's block, this erases the winning vote.
            Err(_) if profile.damaged_block == DamagedBlock::Skipped => {}
            // Phase 1 must see all sharers, even after an abort.
            Err(why) if self.best.is_ok() || self.phase == Phase::One => self.best = Err(why),
            Err(_) => {}
        }
    }
}

impl Tally {
    /// Begins the summary for the ballot of host `me` with this version and number.
    pub fn new(me: HostId, phase: Phase, lver: Lver, mbal: Mbal) -> Tally {
        Tally { me, phase, lver: lver.into(), mbal: mbal.into(), best: Ok(None), rivals: 0, sharers: BTreeSet::new() }
    }

    /// "It aborts the ballot if, for any d and q, it finds that `disk[d][q].mbal > dblock[p].mbal`." A block of a higher
    /// version aborts it as well, because it shows that this version is decided.
    ///
    /// "If it has found no value, p may choose its own input; else it must take the inp of the block with the largest
    /// bal."
    fn count(&mut self, lver: Counter<Lver>, mbal: Counter<Mbal>, vote: Option<(Counter<Mbal>, Proposal)>) {
        let Ok(best) = self.best else { return };
        if lver < self.lver {
            return;
        }
        if lver > self.lver {
            self.best = Err(Refusal::DblockLver);
        } else if mbal > self.mbal {
            self.best = Err(Refusal::DblockMbal);
        } else if vote.map(|(bal, _)| bal) > best.map(|(bal, _)| bal) {
            self.adopt(lver, mbal, vote);
        }
    }

    fn adopt(&mut self, lver: Counter<Lver>, mbal: Counter<Mbal>, vote: Option<(Counter<Mbal>, Proposal)>) {
        assert!(lver == self.lver && mbal <= self.mbal, "an adopted vote is of an earlier ballot");
        self.best = Ok(vote);
    }

    /// Ends the fold.
    pub fn conclusion(self, profile: &Profile) -> Conclusion {
        let is_outbid = self.best == Err(Refusal::DblockMbal);
        Conclusion {
            best: self.best.map(|best| best.map(|(_, proposal)| proposal)),
            polls: if is_outbid { crowd::polls_before_retry(profile, self.rivals) } else { 0 },
            sharers: self.sharers,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::Geometry;
    use alloc::{sync::Arc, vec, vec::Vec};

    impl Summary for Vec<(RangeInclusive<u64>, u8)> {
        fn add(&mut self, _: &Profile, hosts: RangeInclusive<u64>, sector: &[u8]) {
            self.push((hosts, sector[0]));
        }
    }

    #[test]
    fn the_fold_gets_the_block_of_each_host_id_in_each_geometry_and_no_other_sector() {
        for (geometry, unit) in Geometry::ALL.into_iter().flat_map(|it| [(it, 512), (it, it.sector())]) {
            let (pieces, most) = (geometry.sector() / unit, geometry.max_hosts());
            for sector in 0..geometry.sectors() {
                let (before, all) = (sector as u32 * pieces, geometry.sectors() as u32 * pieces);
                let runs = vec![(before, Arc::default()), (1, Arc::from([7])), (all - before - 1, Arc::default())];
                let found = Vec::new().of_area(&Profile::HARDENED, &ReadData { unit, runs }, geometry.sector(), most);
                let host = sector.checked_sub(1).filter(|id| (1..=most).contains(id));
                assert_eq!(found, Vec::from_iter(host.map(|id| (id..=id, 7))), "{geometry:?}, sector {sector}");
            }
        }
    }

    #[test]
    #[should_panic(expected = "an adopted vote is of an earlier ballot")]
    fn adopting_a_vote_of_another_version_stops_the_engine() {
        let vote = (Mbal(2).into(), (HostId(2), Generation(1), Stamp(100)));
        Tally::new(HostId(1), Phase::One, Lver(5), Mbal(2001)).adopt(Lver(4).into(), Mbal(2).into(), Some(vote));
    }
}
