//! Renamings: replace the numbers in a part of a state (a host, a sector or the monitor) by small, canonical ones, and
//! remove the data that no longer matters. `canon` decides what matters. One *half* of a renaming applies to versions,
//! leaders and generations, and the other to ballot numbers.
//!
//! A version is *superseded* if a block on disk has a higher one. The widest gap between two numbers also stands for
//! all wider ones, so a renaming may also stretch it to try those. In a set, bit n stands for the number n.

use super::canon::Shape;
use super::host::{BallotHost, Position, ResourceContext};
use super::leaders::LeaderDetail;
use super::monitor::Monitor;
use super::sets::{Sets, has_only_ballot_number};
use super::sizes::{HOSTS, ROOM, STRIDE, STRIDES, Set, members, top, whole_strides};
use crate::checker::intern::content_hash;
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers};
use std::hash::Hash;

/// New numbers for old.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Renaming {
    /// Versions below this one no longer matter.
    floor: u32,
    /// For each host: how much to keep of the leader that it has read and compares later reads with.
    found: [LeaderDetail; HOSTS],
    /// For each host: how much to keep of the leader that it is writing. The last entry is for the leader on disk.
    written: [LeaderDetail; HOSTS + 1],
    /// Ballots for these versions have ended, and no host will ever read that they were won.
    over: u32,
    /// Ballots for versions below this one cannot succeed. Their blocks matter only to hosts that wait for an owner.
    superseded: u32,
    /// The set of versions for whose owners a host waits.
    awaited: u32,
    /// The set of versions for which a host ballots.
    ballots: u32,
    /// The new number of each version, at the index of the old one.
    lver: [u8; ROOM],
    /// The new number of each stride, at the index of the old one.
    stride: [u8; ROOM],
    /// The ballot numbers that are not forgotten.
    telling: Set,
    /// The ballots with votes that are not settled yet.
    voting: Set,
    /// The rank of each vote that becomes settled now, at the index of its ballot number's bit in a [`Set`].
    settle: [u8; 64],
    /// The new rank of each vote that was settled before, at the index of the old rank.
    rank: [u8; ROOM],
    /// For each host: the new number of each generation, at the index of the old one.
    lives: [[u8; ROOM]; HOSTS],
}

/// The half of a renaming that applies to ballot numbers, in words with the layout of a [`Set`].
#[derive(Clone, Copy, Default)]
pub(super) struct PackedBallots {
    /// The ballot numbers that are not forgotten.
    telling: Set,
    /// The ballots with votes that are not settled yet.
    voting: Set,
    /// The low and the high bits of the new number of each stride.
    strides: [Set; 2],
    /// The hash of the new ranks of all votes.
    ranks: u64,
}

impl PackedBallots {
    /// Returns a key that is equal only for renamings with the same effect on the ballot numbers of a part.
    #[inline(always)]
    pub(super) fn key_for(&self, part: &Sets) -> impl Hash + use<> {
        // Masks out everything about numbers that the part does not contain.
        let (telling, voting) = (self.telling & (part.mbals | part.bals), self.voting & part.bals);
        let strides = whole_strides(telling);
        // The ranks matter only if the part has votes that are settled or become so.
        let has_ranks = part.settled != 0 || voting != part.bals;
        (telling, voting, self.strides[0] & strides, self.strides[1] & strides, self.ranks * u64::from(has_ranks))
    }
}

impl Renaming {
    /// The table that maps each number to itself.
    const SAME: [u8; ROOM] = {
        let mut same = [0; ROOM];
        let mut number = 0;
        while number < ROOM {
            same[number] = number as u8;
            number += 1;
        }
        same
    };
    /// The renaming that keeps every number and every leader.
    const IDENTITY: Renaming = Renaming {
        floor: 0,
        found: [LeaderDetail::Everything; HOSTS],
        written: [LeaderDetail::Everything; HOSTS + 1],
        over: 0,
        superseded: 0,
        awaited: 0,
        ballots: 0,
        lver: Renaming::SAME,
        stride: Renaming::SAME,
        telling: !0,
        voting: !0,
        settle: [0; 64],
        rank: Renaming::SAME,
        lives: [Renaming::SAME; HOSTS],
    };

    /// Returns the half of the canonical renaming that applies to versions, leaders and generations.
    pub(super) fn of_versions(sets: &Sets, context: &ResourceContext) -> Renaming {
        let mut renaming = Renaming {
            floor: sets.floor(context),
            superseded: sets.superseded(context),
            awaited: sets.awaited(context),
            over: sets.finished_versions(context),
            ballots: sets.ballots,
            ..Renaming::IDENTITY
        };
        renaming.found = sets.found.map(|slot| sets.leader_detail(slot, context));
        renaming.written = sets.written.map(|slot| sets.leader_detail(slot, context));
        if !context.absolute {
            // The lowest version becomes 1, and no gap is stretched.
            sets.versions(context).squeeze(1, 0, &mut renaming.lver);
        }
        // The generations of each host become their ranks, from 1 on. 0 stays.
        for (host, lives) in sets.lives.iter().enumerate() {
            let mut rank = 0;
            for life in members(lives & !1) {
                rank += 1;
                renaming.lives[host][life] = rank;
            }
        }
        renaming
    }

    /// Returns this renaming, completed with the half that applies to ballot numbers: the new strides, and the ranks of
    /// settled votes.
    pub(super) fn with_ballots(&self, shape: &Shape) -> Renaming {
        let mut renaming = Renaming { telling: shape.telling, voting: shape.voting, ..*self };
        // 0: no gap is stretched.
        shape.strides.squeeze(shape.first_stride, 0, &mut renaming.stride);
        // For votes of ballots below all future ballots, only the order matters.
        let mut rank = 0;
        for settled in members(shape.settled) {
            rank += 1;
            renaming.rank[settled] = rank;
        }
        for bal in members(shape.settling) {
            rank += 1;
            renaming.settle[bal] = rank;
        }
        renaming
    }

    /// Returns the renaming that widens by one at most one of the widest gaps of each kind in a canonical state.
    /// `stretch` selects both: its remainder the gap between versions, and its quotient the gap between strides. 0
    /// selects no gap.
    pub(super) fn stretching(sets: &Sets, context: &ResourceContext, stretch: u8) -> Renaming {
        let mut renaming = Renaming { floor: sets.floor(context), ..Renaming::IDENTITY };
        let version_choices = sets.versions(context).wide_gaps() + 1;
        if !context.absolute {
            sets.versions(context).squeeze(1, stretch % version_choices, &mut renaming.lver);
        }
        let shape = sets.shape(context);
        shape.strides.squeeze(shape.first_stride, stretch / version_choices, &mut renaming.stride);
        renaming
    }

    /// Returns a copy with only the fields that [`Renaming::apply_to_host`] reads for the host `me`. Many renamings
    /// give equal copies, so the host is renamed once for all of them.
    pub(super) fn for_host(&self, me: usize) -> Renaming {
        let mut renaming = Renaming { over: self.over, ..self.for_blocks() };
        (renaming.found[me], renaming.written[me]) = (self.found[me], self.written[me]);
        renaming
    }

    /// Returns a copy with only the fields that matter for a block on disk. The other fields are reset, so that many
    /// renamings share one result.
    pub(super) fn for_blocks(&self) -> Renaming {
        let Renaming { found, written, over, ballots, .. } = Renaming::IDENTITY;
        Renaming { found, written, over, ballots, ..*self }
    }

    /// Returns a copy with only the fields that matter for the leader on disk. The other fields are reset, so that many
    /// renamings share one result.
    pub(super) fn for_leader(&self) -> Renaming {
        let mut renaming = Renaming { lver: self.lver, lives: self.lives, ..Renaming::IDENTITY };
        renaming.written[HOSTS] = self.written[HOSTS];
        renaming
    }

    /// Returns a copy with only the fields that matter for the monitor. The other fields are reset, so that many
    /// renamings share one result.
    pub(super) fn for_monitor(&self) -> Renaming {
        let Renaming { floor, superseded, ballots, lver, lives, .. } = *self;
        Renaming { floor, superseded, ballots, lver, lives, ..Renaming::IDENTITY }
    }

    /// Returns the half that applies to versions, leaders and generations.
    pub(super) fn without_ballots(&self) -> Renaming {
        let Renaming { stride, telling, voting, settle, rank, .. } = Renaming::IDENTITY;
        Renaming { stride, telling, voting, settle, rank, ..*self }
    }

    /// Returns the half that applies to ballot numbers, packed into words.
    pub(super) fn packed_ballots(&self) -> PackedBallots {
        // A stride has only `HOSTS` bits in a word, so its new number is split over two words.
        let strides = self.stride[..STRIDES as usize].iter().rev();
        let pack = |shift| strides.clone().fold(0, |all, new| all << HOSTS | Set::from(new >> shift) & STRIDE);
        let ranks = content_hash(&(self.settle, self.rank));
        PackedBallots { telling: self.telling, voting: self.voting, strides: [pack(0), pack(HOSTS)], ranks }
    }

    /// Renames all numbers of a host, and removes its finished ballots and the details of leaders that no longer
    /// matter.
    pub(super) fn apply_to_host(&self, host: &mut BallotHost, context: &ResourceContext, me: u8) {
        if let Some(engine) = &mut host.engine {
            engine.compared_leaders().for_each(|leader| self.found[usize::from(me)].apply(leader));
            engine.forget_ballots(context.reads_fail, |lver| self.over >> lver.0 & 1 == 0);
        }
        if let Some(leader) = host.sampled_leader() {
            self.found[usize::from(me)].apply(leader);
        }
        // `written` describes a leader only if it is the only one that the host writes: see `Sets::of_host`.
        if let [leader] = &mut host.leaders_on_their_way()[..] {
            self.written[usize::from(me)].apply(leader);
        }
        host.visit(context, me, &mut Rename { renaming: self, context });
        host.rewrite_blocks(&mut |block| self.apply_to_block(block, context));
    }

    /// Renames the numbers of a sector on disk, and removes the details that no longer matter. A block of which nothing
    /// remains becomes a sector of zeros.
    pub(super) fn apply_to_sector(&self, sector: &mut Sector, position: Position, context: &ResourceContext) {
        match sector {
            Sector::HostBlock(block) => {
                context.visit_mark(position.host(), block, &mut Rename { renaming: self, context });
                let block = self.apply_to_block(*block, context);
                *sector = if block == HostBlock::default() { Sector::Zero } else { Sector::HostBlock(block) };
            }
            other => {
                if let Sector::Leader(leader) = other {
                    self.written[HOSTS].apply(leader);
                }
                other.visit_at(context.kind(position), &mut Rename { renaming: self, context });
            }
        }
    }

    /// Returns a block with its numbers renamed. A block whose version is superseded, or not above the floor, loses its
    /// vote. It keeps its ballot number, its mark, and the RELEASED flag if a host may still check that flag. sanlock
    /// 3.8.5 checks the flag in blocks of any version (`flags_outlive`).
    pub(super) fn apply_to_block(&self, block: HostBlock, context: &ResourceContext) -> HostBlock {
        // The block of a compare-and-write lease has only a mark.
        if context.format.is_caw() {
            return block;
        }
        let mut block = block;
        let floor = u64::from(self.floor);
        if block.lver.0 < u64::from(self.superseded) {
            // RELEASED with a superseded version matters only for the highest leader up to that version for whose owner
            // a host waits. So the block takes the version of that leader.
            let lver = Lver(u64::from(Sets::highest_upto(self.awaited, block.lver.0 as u32)));
            let keeps_flag = block.released() && lver != Lver(0);
            let (lver, flags) = if keeps_flag { (lver, HostBlock::RELEASED) } else { (Lver(0), 0) };
            block = HostBlock { mbal: block.mbal, lver, flags, mode: block.mode, ..HostBlock::default() };
        } else if block.lver.0 <= floor {
            let keeps_flag = block.released() && (block.lver.0 == floor || context.flags_outlive);
            let lver = if keeps_flag && block.lver.0 == floor { block.lver } else { Lver(0) };
            let flags = if keeps_flag { HostBlock::RELEASED } else { 0 };
            block = HostBlock { mbal: block.mbal, lver, flags, mode: block.mode, ..HostBlock::default() };
        }
        // A block with nothing but a forgotten ballot number is the same as an empty one.
        if has_only_ballot_number(&block) && context.ballot_bit(block.mbal) & self.telling == 0 {
            return HostBlock::default();
        }
        block.visit_of(HostId::NONE, &mut Rename { renaming: self, context });
        block
    }

    /// Renames the numbers of the monitor, and drops the versions for which no ballot can be decided any more.
    pub(super) fn apply_to_monitor(&self, monitor: &mut Monitor, context: &ResourceContext) {
        let floor = u64::from(self.floor);
        let superseded = u64::from(self.superseded);
        monitor.chosen.retain(|(lver, ..)| lver.0 > floor && lver.0 >= superseded);
        let mut rename = Rename { renaming: self, context };
        for (lver, owner, generation) in &mut monitor.chosen {
            rename.lver(lver);
            rename.generation(*owner, generation);
        }
        // A superseded grant is only compared with later grants, and those of such versions come from ballots under
        // way. So it takes the highest of their versions that is not above it.
        if monitor.granted.0 < superseded {
            monitor.granted = Lver(u64::from(Sets::highest_upto(self.ballots, monitor.granted.0 as u32)));
        }
        if monitor.granted.0 < floor {
            monitor.granted = Lver(0);
        } else {
            rename.lver(&mut monitor.granted);
        }
    }
}

#[cfg(test)]
impl Renaming {
    /// Returns a renaming to other numbers that have the same canonical state. `below` draws the random numbers.
    pub(super) fn spreading(sets: Sets, context: &ResourceContext, below: &mut dyn FnMut(usize) -> usize) -> Renaming {
        use super::canon::{GAP, Spaced};
        let mut renaming = Renaming::IDENTITY;
        let mut spread = |numbers: Spaced, from: u32, into: &mut [u8; ROOM]| {
            let (mut last, mut new) = (None, from);
            for member in members(numbers.set) {
                let gap = last.map_or(0, |last| member - last);
                let climbs = last.is_some_and(|last: usize| numbers.climbing >> last & 1 == 1);
                let wider = if last.is_some() && (!climbs || gap == GAP as usize) { below(3) as u32 } else { 0 };
                new += gap as u32 + wider;
                into[member] = new as u8;
                last = Some(member);
            }
        };
        spread(sets.versions(context), 3, &mut renaming.lver);
        let forgetful = sets.may_forget_ballots(context);
        let first = if forgetful { 4 } else { 0 };
        spread(sets.strides(context), first, &mut renaming.stride);
        if forgetful {
            renaming.stride[0] = below(4) as u8;
        }
        for lives in &mut renaming.lives {
            let mut new = 0;
            for life in &mut lives[1..12] {
                new += 1 + below(2) as u8;
                *life = new;
            }
        }
        renaming
    }

    /// Returns the new number of the lowest version that matters.
    pub(super) fn new_floor(&self) -> u64 {
        u64::from(self.lver[1])
    }
}

/// Applies a renaming to each number that it visits.
struct Rename<'a> {
    renaming: &'a Renaming,
    context: &'a ResourceContext,
}

impl Numbers for Rename<'_> {
    /// Replaces a generation of a host by its rank. 0, which means no generation, stays.
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(host) = self.context.index_of(of)
            && generation.0 != 0
        {
            generation.0 = u64::from(self.renaming.lives[host][generation.0 as usize]);
        }
    }
    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = u64::from(self.renaming.lver[lver.0 as usize]);
    }
    /// Moves a ballot number to its new stride, or to stride 0 if it no longer matters. It keeps its host id.
    fn mbal(&mut self, mbal: &mut Mbal) {
        if *mbal != Mbal(0) {
            let (stride, host) = (mbal.0 / self.context.stride, mbal.0 % self.context.stride);
            let is_relevant = self.context.ballot_bit(*mbal) & self.renaming.telling != 0;
            let stride = if is_relevant { u64::from(self.renaming.stride[stride as usize]) } else { 0 };
            mbal.0 = stride * self.context.stride + host;
        }
    }
    /// Renames the ballot number of a vote. A settled vote keeps only its rank, and any other is renamed like a ballot
    /// number.
    fn bal(&mut self, bal: &mut Mbal) {
        if bal.0 < self.context.stride && !self.context.may_zero {
            // The vote was settled before, so the value is a rank already.
            bal.0 = u64::from(self.renaming.rank[bal.0 as usize]);
        } else if self.context.ballot_bit(*bal) & self.renaming.voting == 0 {
            // The vote becomes settled. `top` gives the index of its only bit.
            bal.0 = u64::from(self.renaming.settle[top(self.context.ballot_bit(*bal))]);
        } else {
            self.mbal(bal);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{HOSTS, ROOM, Renaming, STRIDES, Sets, content_hash};

    // Searches rarely come to high strides.
    #[test]
    fn a_key_depends_on_the_new_number_of_the_strides_of_its_part_alone() {
        for (own, moved) in (0..STRIDES as usize).flat_map(|own| (0..STRIDES as usize).map(move |moved| (own, moved))) {
            let part = Sets { mbals: 1 << (own * HOSTS + own % HOSTS), ..Sets::default() };
            let key = |new| {
                let mut renaming = Renaming::IDENTITY;
                renaming.stride[moved] = new;
                content_hash(&renaming.packed_ballots().key_for(&part))
            };
            let keys = (0..ROOM as u8).map(key).collect::<std::collections::BTreeSet<_>>();
            assert_eq!(keys.len(), if own == moved { ROOM } else { 1 }, "stride {moved} moves, the part has {own}");
        }
    }
}
