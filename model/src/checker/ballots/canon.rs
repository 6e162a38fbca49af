//! Canonical numbers: rewrites states so that those with the same possible futures become equal.
//!
//! * **Versions.** The smallest version that a leader or an engine still knows becomes 1. 0 means no version, so these
//!   spaces begin with a leader that was acquired before. From a block below that version, the ballots that are still
//!   possible use only the ballot number.
//! * **Superseded versions.** In the hardened engine, the version of a block never decreases (each step checks this).
//!   Then the highest version in a block on disk supersedes all lower ones: a host that reads the blocks from now on
//!   ballots for this version or a higher one, or aborts. So lower versions keep only their order, and votes for them
//!   decide nothing. A ballot for such a version ends once no host can read a leader of that version. For a leader with
//!   such a version, it is enough to know whether it equals the one with which a host compares it (`leaders`).
//! * **Ballot numbers** keep their host and are shifted by whole strides. While all blocks may still be without a
//!   number, the next number is absolute, so 0 must remain 0.
//! * **Generations** of a host are replaced by their ranks. Engines compare them only for equality and order, and the
//!   next generation is above all others.
//! * **Gaps** between versions and between strides are kept up to [`GAP`], which also represents all wider gaps. A step
//!   next to such a gap may or may not make it narrower than [`GAP`]. So the search takes the step twice: with the gap
//!   *stretched*, and without.

use super::host::{BallotHost, Client, Position, ResourceContext};
use super::leaders::{self, CONTENT, LVER, LeaderDetail, SAMPLED};
use super::sizes::{HOSTS, ROOM, bit};
use crate::history::Property;
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Visit};

/// The widest gap in a canonical state. It also represents all wider gaps.
const GAP: u32 = 2;
/// The same limit for the strides of ballot numbers.
const STRIDES: u64 = 21;

/// The fields of a state that belong to no host and no sector: data for the invariants, and the remaining faults.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Monitor {
    /// The values that were chosen recently: version, owner and the owner's generation. Contains only the highest
    /// versions, for which a ballot is still possible.
    pub(super) chosen: Vec<(Lver, HostId, Generation)>,
    /// The highest version that any client has received.
    pub(super) granted: Lver,
    pub(super) crashes: Option<u8>,
    pub(super) late_writes: Option<u8>,
    pub(super) broken: Option<Broken>,
}

/// A violation or another failure of the engine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Broken {
    /// `None`: the engine panicked, or violated an assumption of the checker.
    pub(super) property: Option<Property>,
    pub(super) what: String,
}

/// The numbers of one part of a state, as sets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Sets {
    /// Versions that leaders and engines know, and may write.
    live: u32,
    /// Versions that were decided when a ballot now under way began.
    decided: u32,
    /// Versions in blocks, on disk and on the way there.
    blocks: u32,
    /// Versions in blocks that contain more than a ballot number and the RELEASED flag.
    votes: u32,
    /// Versions in blocks on disk.
    standing: u32,
    /// Versions for which a host ballots, or which it has won without having learned that yet.
    ballots: u32,
    /// Versions that a host has won or is about to release. It may still write their leaders, regardless of what it
    /// reads.
    knows: u32,
    /// The leaders with which acquires compare what they read, by host; see [`leaders::slot`].
    found: [u32; HOSTS],
    /// The leaders in writes that are under way, by host, and the leader on disk.
    written: [u32; HOSTS + 1],
    /// Versions of ballots that end with the next read of the leader, unless the leader has such a version.
    doomed: u32,
    /// Versions of leaders for whose owners a host waits.
    awaited: u32,
    /// Versions that the monitor remembers as chosen.
    chosen: u32,
    /// The highest granted version.
    granted: u32,
    /// The ranks of ballots that have a vote and are below all future ballots.
    settled: u32,
    /// Generations, by host.
    lives: [u32; HOSTS],
    /// The generation of each host that is up.
    up: [u32; HOSTS],
    /// 1 if a host has read the blocks while none had a ballot number. That host will begin with an absolute number.
    from_zero: u32,
    /// Ballot numbers.
    mbals: Set,
    /// Ballots in which something was voted for.
    bals: Set,
    /// Ballots that are in progress and may continue.
    under_way: Set,
    /// Ballot numbers that new ones may come from: those under way, and those that may become the highest on disk.
    climbing: Set,
    /// Ballot numbers of blocks on disk.
    on_disk: Set,
    /// Ballot numbers of blocks that contain nothing else.
    empty: Set,
    /// The highest ballot number in each read that has sampled the blocks but has not completed.
    sampled: Set,
}

impl Sets {
    pub(super) fn of_host(host: &BallotHost, ground: &ResourceContext, me: u8) -> Sets {
        let mut sets = Sets::default();
        let mut host = host.clone();
        if let Some(engine) = &mut host.engine {
            sets.up[usize::from(me)] = bit(host.generation.0);
            engine.forget_ballots(ground.damage, |lver| {
                sets.doomed |= bit(lver.0);
                true
            });
            for leader in engine.compared_leaders() {
                let mut numbers = Sets::default();
                leader.visit(&mut Gather { sets: &mut numbers, ground });
                sets.lives = numbers.lives;
                sets.found[usize::from(me)] = leaders::slot(leader, ground);
                leaders::forget(leader);
            }
            let mut undecided = engine.clone();
            undecided.forget_undecided();
            let mut knows = Sets::default();
            undecided.visit(&mut Gather { sets: &mut knows, ground });
            sets.knows = knows.live;
        }
        if let Client::Holding(lver) = host.client {
            sets.knows |= bit(lver.0);
        }
        if let Some(leader) = host.sampled_leader() {
            sets.found[usize::from(me)] = leaders::slot(leader, ground) | SAMPLED;
        }
        match &host.leaders_on_their_way()[..] {
            [leader] => sets.written[usize::from(me)] = leaders::slot(leader, ground),
            several => several.iter().for_each(|leader| sets.knows |= bit(leader.lver.0) & !1),
        }
        host.visit(ground, me, &mut Gather { sets: &mut sets, ground });
        host.blocks(&mut |block| {
            Sets::add_block(&mut sets, block, ground);
            sets.climbing |= ground.number(block.mbal);
        });
        for (lver, mbal) in host.engine.iter().flat_map(|engine| engine.ballots()) {
            sets.decided |= bit(lver.0 - 1) & !1;
            sets.ballots |= bit(lver.0);
            sets.climbing |= ground.number(mbal);
            sets.under_way |= ground.number(mbal);
        }
        for lver in host.engine.iter().flat_map(|engine| engine.awaited()) {
            sets.awaited |= bit(lver.0);
        }
        // If a read has already sampled the blocks, the ballot will begin above the sampled numbers.
        for sampled in host.sampled_blocks() {
            let Mbal(highest) = sampled.iter().map(|block| block.mbal).max().unwrap_or_default();
            sets.from_zero |= u32::from(highest == 0);
            if highest != 0 {
                sets.sampled |= ground.number(Mbal(highest));
                let first = (highest / ground.stride + 1) * ground.stride + ground.ids[usize::from(me)].0;
                sets.under_way |= ground.number(Mbal(first));
            }
        }
        sets
    }

    pub(super) fn of_sector(sector: &Sector, was: HostBlock, position: Position, ground: &ResourceContext) -> Sets {
        let mut sets = Sets::default();
        match sector {
            Sector::HostBlock(block) => sets.stands(block, ground),
            Sector::Other(_) => sets.stands(&was, ground),
            other => {
                other.clone().visit_at(ground.kind(position), &mut Gather { sets: &mut sets, ground });
                if let Sector::Leader(leader) = other {
                    sets.written[HOSTS] = leaders::slot(leader, ground);
                }
            }
        }
        sets
    }

    pub(super) fn of_referee(monitor: &Monitor, ground: &ResourceContext) -> Sets {
        let mut sets = Sets { granted: bit(monitor.granted.0) & !1, ..Sets::default() };
        for (lver, owner, generation) in &monitor.chosen {
            sets.chosen |= bit(lver.0);
            if let Some(host) = ground.ids.iter().position(|id| id == owner) {
                sets.lives[host] |= bit(generation.0) & !1;
            }
        }
        sets
    }

    /// Adds the numbers of a block on disk.
    fn stands(&mut self, block: &HostBlock, ground: &ResourceContext) {
        Sets::add_block(self, &mut block.clone(), ground);
        self.on_disk = ground.number(block.mbal);
        self.standing = self.blocks;
    }

    fn add_block(sets: &mut Sets, block: &mut HostBlock, ground: &ResourceContext) {
        let mut seen = Sets::default();
        block.visit_of(HostId::NONE, &mut Gather { sets: &mut seen, ground });
        seen.blocks = std::mem::take(&mut seen.live);
        let only_released =
            HostBlock { mbal: block.mbal, lver: block.lver, flags: HostBlock::RELEASED, ..HostBlock::default() };
        if *block != only_released {
            seen.votes = seen.blocks;
        }
        if says_nothing(block) {
            seen.empty = seen.mbals;
        }
        *sets = PackedSets::union([&sets.packed(), &seen.packed()]).unpacked();
    }

    /// Returns the smallest version that is known from a leader, or 0 if versions are absolute.
    fn floor(&self, ground: &ResourceContext) -> u32 {
        if ground.absolute {
            return 0;
        }
        (self.live | self.decided | self.compared(ground)).trailing_zeros()
    }

    /// Returns the version below which no ballot can be decided, or 0 if none is known. A block with this version is on
    /// disk, and versions of blocks never decrease. So a host that reads the blocks from now on is overruled or aborts.
    ///
    /// A host never ballots below its own block. So for all lower ballots, the block belongs to another host.
    fn superseded(&self, ground: &ResourceContext) -> u32 {
        match ground.blocks_grow {
            true => 31 - (self.standing | 1).leading_zeros(),
            false => 0,
        }
    }

    /// Returns the highest version in `awaited` up to `lver`, or 0 if there is none. A RELEASED block with a superseded
    /// version matters only for the highest leader up to that version for whose owner a host waits.
    fn awaited_upto(awaited: u32, lver: u32) -> u32 {
        31 - (awaited & !(!0 << lver << 1) | 1).leading_zeros()
    }

    /// Returns the versions of leaders whose owner is up and has read them or may read them. The owner's ballot for the
    /// next version may fail because of a write or a damaged block. The owner then releases the leader, even if another
    /// host wrote it. At least it writes RELEASED into its block.
    fn claimed(&self, ground: &ResourceContext) -> u32 {
        if !ground.writes_fail {
            return 0;
        }
        let claimed_by = |host: usize| {
            let leaders = self.written.into_iter().chain([self.found[host]]);
            leaders.filter(move |slot| self.up[host] & leaders::life_of_owner(*slot, host) != 0)
        };
        let claimed = (0..HOSTS).flat_map(claimed_by);
        claimed.fold(0, |all, slot| all | 1 << (slot & LVER))
    }

    /// Whether it matters which leader a host found, because that leader may still be read. No host writes a version
    /// below the lowest known one. A leader with a superseded version can appear only if a write of it is known.
    fn is_comparable(&self, slot: u32, ground: &ResourceContext) -> bool {
        ground.absolute
            || slot == 0
            || slot & SAMPLED != 0
            || slot & LVER >= (self.live | self.claimed(ground)).trailing_zeros()
                && (!self.is_loose(slot, ground) || self.written.contains(&slot))
    }

    /// Whether a leader has a superseded version that no host knows, ballots for or may have to release. Hosts can only
    /// read such a leader and compare it with others.
    fn is_loose(&self, slot: u32, ground: &ResourceContext) -> bool {
        let lver = slot & LVER;
        slot != 0
            && lver < self.superseded(ground)
            && (self.knows | self.ballots | self.claimed(ground)) >> lver & 1 == 0
    }

    /// Returns the versions of the leaders that a host uses for a comparison, and that may still be read.
    fn compared(&self, ground: &ResourceContext) -> u32 {
        let comparable = self.found.iter().filter(|slot| self.is_comparable(**slot, ground));
        comparable.fold(0, |all, slot| all | 1 << (slot & LVER)) & !1
    }

    /// Returns how much to keep of a leader that a host has found, that is about to be written, or that is on disk.
    fn leader_detail(&self, slot: u32, ground: &ResourceContext) -> LeaderDetail {
        if !self.is_comparable(slot, ground) {
            return LeaderDetail::Nothing;
        }
        match self.is_loose(slot, ground) {
            true => {
                let same = |written: &u32| *written == slot & !SAMPLED;
                LeaderDetail::OneOf(self.written.iter().position(same).unwrap_or(self.written.len()) as u8)
            }
            false => LeaderDetail::Everything,
        }
    }

    /// Whether each leader contains only data that can make a difference.
    fn has_minimal_leaders(&self, ground: &ResourceContext) -> bool {
        self.found.into_iter().chain(self.written).all(|slot| match self.leader_detail(slot, ground) {
            LeaderDetail::Everything => true,
            LeaderDetail::OneOf(which) => slot & CONTENT == leaders::one_of(which),
            LeaderDetail::Nothing => false,
        })
    }

    /// Returns the versions of leaders for whose owners a host waits, and that may still be read.
    fn awaited(&self, ground: &ResourceContext) -> u32 {
        self.awaited & (self.live | self.compared(ground))
    }

    /// Returns the versions for which no ballot can be decided, and which no leader will have.
    fn over(&self, ground: &ResourceContext) -> u32 {
        let written = self.written.iter().fold(0, |all, slot| all | 1_u32 << (slot & LVER));
        !(!0 << self.superseded(ground)) & !(self.knows | written) & !1
    }

    /// Whether ballot numbers may be forgotten, because each new ballot begins above all numbers on disk.
    #[inline(always)]
    pub(super) fn forgetful(&self, ground: &ResourceContext) -> bool {
        !(self.on_disk == 0 || self.from_zero == 1 || ground.may_zero)
    }

    /// The ballot numbers that still make a difference: everything from the lowest ballot under way on, and what is or may
    /// become the highest on disk, above which the next ballot begins.
    #[inline(always)]
    fn telling(&self, ground: &ResourceContext) -> Set {
        match self.forgetful(ground) {
            true => self.voting(ground) | !0 << (self.top_stride() * HOSTS) | whole_strides(self.sampled),
            false => !0,
        }
    }

    /// The ballots whose votes are not settled: those that some ballot under way is not above.
    #[inline(always)]
    fn voting(&self, ground: &ResourceContext) -> Set {
        match self.forgetful(ground) {
            true if self.under_way == 0 => 0,
            true => !0 << self.under_way.trailing_zeros(),
            false => !0,
        }
    }

    /// The highest stride on disk.
    fn top_stride(&self) -> usize {
        top(self.on_disk) / HOSTS
    }

    fn versions(&self, ground: &ResourceContext) -> Spaced {
        // Only the order of superseded versions matters.
        let decided = if self.superseded(ground) > 0 { 1 << self.floor(ground) } else { self.decided };
        let known = self.live | decided | self.compared(ground);
        let set = (known | self.blocks | self.chosen | self.granted) & !0 << self.floor(ground);
        // A new version comes above a leader that no block on disk is beyond.
        Spaced { set, climbing: if ground.absolute { 0 } else { set & !0 << self.superseded(ground) } }
    }

    #[inline(always)]
    fn strides(&self, ground: &ResourceContext) -> Spaced {
        let telling = self.telling(ground);
        let votes = self.bals & self.voting(ground);
        // The next ballot of all is the lowest possible while no block has a number.
        let anchor = u32::from(!self.forgetful(ground));
        let set = strides_of(self.mbals & telling | votes) | anchor;
        // A ballot climbs stride by stride, past the numbers of others: from the lowest that may climb on, every width
        // matters. Where blocks may be set back, any number may come to be the highest on disk.
        let climbing = match ground.may_zero {
            true => set,
            false => {
                let from = strides_of(self.climbing & telling | self.sampled) | 1 << self.top_stride() | anchor;
                set & !0 << from.trailing_zeros()
            }
        };
        Spaced { set, climbing }
    }

    /// Returns the first stride for ballot numbers that matter. Forgotten numbers are below it.
    fn first_stride(&self, ground: &ResourceContext) -> u32 {
        u32::from(self.forgetful(ground))
    }

    /// Whether the versions, leaders and generations are canonical.
    fn has_canonical_versions(&self, ground: &ResourceContext) -> bool {
        let floor = self.floor(ground);
        let below = !(!0 << floor);
        let versions_fit = floor == 1
            && self.has_minimal_leaders(ground)
            && (self.blocks | self.granted) & below & !1 == 0
            && self.votes & 1 << floor == 0
            && self.chosen & (below | 1 << floor) == 0
            && self.has_no_outrun_versions(ground)
            && self.versions(ground).is_squeezed(1);
        (ground.absolute || versions_fit) && self.lives.iter().all(|lives| (lives >> 1) & ((lives >> 1) + 1) == 0)
    }

    /// Whether the ballot numbers and the ranks of votes contain only data that can make a difference.
    #[inline(always)]
    fn has_minimal_ballots(&self, ground: &ResourceContext) -> bool {
        let telling = self.telling(ground);
        let settled = self.settled >> 1;
        self.mbals & !telling & !STRIDE == 0
            && self.empty & !telling == 0
            && self.bals & !self.voting(ground) == 0
            && settled & (settled + 1) == 0
    }

    /// Whether all irrelevant data of superseded versions has been removed.
    fn has_no_outrun_versions(&self, ground: &ResourceContext) -> bool {
        let below = !(!0 << self.superseded(ground)) & !1;
        self.votes & below == 0
            && self.chosen & below == 0
            && self.blocks & below & !self.awaited(ground) == 0
            && self.doomed & self.over(ground) == 0
            && self.granted & below & !self.ballots == 0
    }

    /// Returns in how many ways a step must stretch the gaps between versions, or `None` if the versions are not canonical.
    /// A step makes at most one new version, so at most one gap matters.
    pub(super) fn version_stretches(&self, ground: &ResourceContext) -> Option<u8> {
        self.has_canonical_versions(ground).then(|| self.versions(ground).wide_gaps() + 1)
    }

    /// The same for ballot numbers.
    #[inline(always)]
    pub(super) fn ballot_stretches(&self, ground: &ResourceContext) -> Option<u8> {
        let strides = self.has_minimal_ballots(ground).then(|| self.strides(ground))?;
        strides.is_squeezed(self.first_stride(ground)).then(|| strides.wide_gaps() + 1)
    }

    /// Returns the half of the canonical renaming that applies to versions, leaders and generations.
    pub(super) fn renaming_of_versions(&self, ground: &ResourceContext) -> Renaming {
        let mut renaming = Renaming {
            floor: self.floor(ground),
            superseded: self.superseded(ground),
            awaited: self.awaited(ground),
            over: self.over(ground),
            ballots: self.ballots,
            ..Renaming::IDENTITY
        };
        renaming.found = self.found.map(|slot| self.leader_detail(slot, ground));
        renaming.written = self.written.map(|slot| self.leader_detail(slot, ground));
        if !ground.absolute {
            self.versions(ground).squeeze(1, 0, &mut renaming.lver);
        }
        for (host, lives) in self.lives.iter().enumerate() {
            let mut rank = 0;
            for life in members(lives & !1) {
                rank += 1;
                renaming.lives[host][life] = rank;
            }
        }
        renaming
    }

    /// Returns the half of the canonical renaming that applies to ballot numbers.
    pub(super) fn renaming_of_ballots(&self, ground: &ResourceContext) -> Renaming {
        let mut renaming = Renaming { telling: self.telling(ground), ..Renaming::IDENTITY };
        self.strides(ground).squeeze(self.first_stride(ground), 0, &mut renaming.stride);
        // For votes of ballots below all future ballots, only the order matters.
        let mut rank = 0;
        for settled in members(self.settled) {
            rank += 1;
            renaming.rank[settled] = rank;
        }
        renaming.voting = self.voting(ground);
        let mut bals = self.bals & !renaming.voting;
        while bals != 0 {
            rank += 1;
            renaming.settle[top(bals & bals.wrapping_neg())] = rank;
            bals &= bals - 1;
        }
        renaming
    }

    #[rustfmt::skip]
    pub(super) fn packed(&self) -> PackedSets {
        let Sets {
            live, decided, blocks, votes, standing, ballots, knows, doomed, awaited, chosen, granted, settled, from_zero,
            found: [f0, f1, f2], written: [w0, w1, w2, w3], lives: [l0, l1, l2], up: [u0, u1, u2],
            mbals, bals, under_way, climbing, on_disk, empty, sampled,
        } = *self;
        let pair = |high: u32, low: u32| u64::from(high) << 32 | u64::from(low);
        PackedSets {
            versions: [
                pair(live, decided), pair(blocks, votes), pair(standing, ballots), pair(knows, doomed),
                pair(awaited, chosen), pair(granted, f0), pair(f1, f2), pair(w0, w1), pair(w2, w3), pair(l0, l1),
                pair(l2, u0), pair(u1, u2),
            ],
            ballots: [mbals, bals, under_way, climbing, on_disk, empty, sampled, pair(settled, from_zero)],
            numbers: pair(live | decided | blocks | chosen | granted, strides_of(mbals | bals | sampled)),
        }
    }

    /// A canonical state with one of its widest gaps of each kind, or none, made wider by one.
    pub(super) fn stretching(&self, ground: &ResourceContext, stretch: u8) -> Renaming {
        let mut renaming = Renaming { floor: self.floor(ground), ..Renaming::IDENTITY };
        let ways = self.versions(ground).wide_gaps() + 1;
        if !ground.absolute {
            self.versions(ground).squeeze(1, stretch % ways, &mut renaming.lver);
        }
        self.strides(ground).squeeze(self.first_stride(ground), stretch / ways, &mut renaming.stride);
        renaming
    }
}

/// The fields of [`Sets`] in arrays, which are faster to unite and to hash.
///
/// Versions and ballot numbers are renamed independently. Each half has far fewer values than both together, so a space
/// remembers a renaming for each half.
#[derive(Clone, Copy, Debug)]
pub(super) struct PackedSets {
    /// Versions, leaders and generations.
    pub(super) versions: [u64; 12],
    /// Ballot numbers and ranks of votes.
    pub(super) ballots: [u64; 8],
    /// All versions and all strides.
    numbers: u64,
}

impl PackedSets {
    pub(super) const EMPTY: PackedSets = PackedSets { versions: [0; 12], ballots: [0; 8], numbers: 0 };

    /// Returns the sets without the ballot numbers.
    pub(super) fn only_versions(&self) -> Sets {
        PackedSets { versions: self.versions, ..PackedSets::EMPTY }.unpacked()
    }

    /// Returns the sets without versions, leaders and generations.
    #[inline]
    pub(super) fn only_ballots(&self) -> Sets {
        PackedSets { ballots: self.ballots, ..PackedSets::EMPTY }.unpacked()
    }

    #[inline(always)]
    #[rustfmt::skip]
    pub(super) fn unpacked(&self) -> Sets {
        let halves = |pair: u64| ((pair >> 32) as u32, pair as u32);
        let [
            (live, decided), (blocks, votes), (standing, ballots), (knows, doomed), (awaited, chosen), (granted, f0),
            (f1, f2), (w0, w1), (w2, w3), (l0, l1), (l2, u0), (u1, u2),
        ] = std::array::from_fn(|at| halves(self.versions[at]));
        let [mbals, bals, under_way, climbing, on_disk, empty, sampled, pair] = self.ballots;
        let (settled, from_zero) = halves(pair);
        Sets {
            live, decided, blocks, votes, standing, ballots, knows, doomed, awaited, chosen, granted, settled, from_zero,
            found: [f0, f1, f2], written: [w0, w1, w2, w3], lives: [l0, l1, l2], up: [u0, u1, u2],
            mbals, bals, under_way, climbing, on_disk, empty, sampled,
        }
    }

    #[inline(always)]
    pub(super) fn union<const N: usize>(parts: [&PackedSets; N]) -> PackedSets {
        let mut union = PackedSets::EMPTY;
        for (at, word) in union.versions.iter_mut().enumerate() {
            *word = parts.iter().fold(0, |word, part| word | part.versions[at]);
        }
        for (at, word) in union.ballots.iter_mut().enumerate() {
            *word = parts.iter().fold(0, |word, part| word | part.ballots[at]);
        }
        union.numbers = parts.iter().fold(0, |word, part| word | part.numbers);
        union
    }

    /// Whether a block on disk is replaced by one with a lower version.
    pub(super) fn falls_back_to(&self, after: &PackedSets) -> bool {
        let [before, after] = [self, after].map(|sets| sets.unpacked().standing);
        after != 0 && after < before
    }

    /// Whether there are versions or strides that were not there before.
    pub(super) fn has_new_numbers(&self, before: &PackedSets) -> bool {
        self.numbers & !before.numbers != 0
    }
}

/// Ballot numbers as a set: stride by stride, in each the hosts in the order of their ids.
type Set = u64;
/// The numbers of the lowest stride.
const STRIDE: Set = (1 << HOSTS) - 1;

/// The highest member of a set, 0 of an empty one.
fn top(set: Set) -> usize {
    63 - (set | 1).leading_zeros() as usize
}

/// A set with the strides of its members filled up.
#[inline(always)]
fn whole_strides(set: Set) -> Set {
    members(strides_of(set)).fold(0, |all, stride| all | STRIDE << (stride * HOSTS))
}

/// The strides of which there are numbers in a set.
#[inline]
fn strides_of(set: Set) -> u32 {
    const _: () = assert!(HOSTS == 3);
    // Keeps one bit of each three, then closes the gaps between ever larger groups.
    let mut bits = (set | set >> 1 | set >> 2) & 0x1249_2492_4924_9249;
    bits = (bits | bits >> 2) & 0x10c3_0c30_c30c_30c3;
    bits = (bits | bits >> 4) & 0x100f_00f0_0f00_f00f;
    bits = (bits | bits >> 8) & 0x001f_0000_ff00_00ff;
    bits = (bits | bits >> 16) & 0x001f_0000_0000_ffff;
    (bits | bits >> 32) as u32
}

fn members(mut set: u32) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let lowest = (set != 0).then(|| set.trailing_zeros() as usize)?;
        set &= set - 1;
        Some(lowest)
    })
}

/// Numbers of one kind. New numbers may appear only after those in `climbing`, so only there the width of a gap
/// matters.
#[derive(Clone, Copy)]
struct Spaced {
    set: u32,
    climbing: u32,
}

impl Spaced {
    /// Whether these numbers begin at `first` and have no gap that is wider than it need be.
    #[inline(always)]
    fn is_squeezed(self, first: u32) -> bool {
        let top = 31 - (self.set | 1).leading_zeros();
        let holes = !self.set & (1_u32 << top).wrapping_sub(1) & (!0 << first);
        self.set == 0 || self.set.trailing_zeros() == first && holes & !(self.climbing << 1) == 0
    }

    /// Counts the gaps that also represent all wider gaps.
    #[inline(always)]
    fn wide_gaps(self) -> u8 {
        (self.climbing & !(self.set >> 1) & (self.set >> GAP)).count_ones() as u8
    }

    /// Numbers the members from `first` on; the `stretched`-th of the widest gaps, counted from 1, is made wider by one.
    fn squeeze(self, first: u32, stretched: u8, into: &mut [u8; ROOM]) {
        let mut last: Option<(usize, u32)> = None;
        let mut nth = 0;
        for member in members(self.set) {
            let new = match last {
                None => first,
                Some((before, new)) if self.climbing >> before & 1 == 1 => {
                    let gap = (member - before) as u32;
                    nth += u8::from(gap == GAP);
                    new + gap.min(GAP) + u32::from(gap == GAP && nth == stretched)
                }
                Some((_, new)) => new + 1,
            };
            into[member] = new as u8;
            last = Some((member, new));
        }
    }
}

/// New numbers for old.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Renaming {
    /// Versions below this one no longer matter.
    floor: u32,
    /// The data to keep of the leaders that hosts have found, that are about to be written, and that are on disk.
    found: [LeaderDetail; HOSTS],
    written: [LeaderDetail; HOSTS + 1],
    /// Ballots for these versions have ended, and no host will ever read that they were won.
    over: u32,
    /// Ballots for versions below this one cannot succeed. Their blocks matter only to hosts that wait for an owner.
    superseded: u32,
    awaited: u32,
    ballots: u32,
    lver: [u8; ROOM],
    stride: [u8; ROOM],
    /// The ballot numbers that are not forgotten.
    telling: Set,
    /// The ballots with votes that are not settled yet.
    voting: Set,
    /// Ranks of votes that become settled now, and new ranks of those that were.
    settle: [u8; 64],
    rank: [u8; ROOM],
    lives: [[u8; ROOM]; HOSTS],
}

impl Renaming {
    const SAME: [u8; ROOM] = {
        let mut same = [0; ROOM];
        let mut number = 0;
        while number < ROOM {
            same[number] = number as u8;
            number += 1;
        }
        same
    };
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

    pub(super) fn of_halves(versions: &Renaming, ballots: &Renaming) -> Renaming {
        let Renaming { stride, telling, voting, settle, rank, .. } = *ballots;
        Renaming { stride, telling, voting, settle, rank, ..*versions }
    }

    /// Returns only the fields that [`Renaming::host`] reads for this host. Many renamings have the same ones, so the
    /// host is renamed once for all of them.
    pub(super) fn for_host(&self, me: usize) -> Renaming {
        let mut renaming = Renaming { over: self.over, ..self.for_blocks() };
        (renaming.found[me], renaming.written[me]) = (self.found[me], self.written[me]);
        renaming
    }

    /// The same for a block on disk.
    pub(super) fn for_blocks(&self) -> Renaming {
        let Renaming { found, written, over, ballots, .. } = Renaming::IDENTITY;
        Renaming { found, written, over, ballots, ..*self }
    }

    /// The same for the leader on disk.
    pub(super) fn for_leader(&self) -> Renaming {
        let mut renaming = Renaming { lver: self.lver, lives: self.lives, ..Renaming::IDENTITY };
        renaming.written[HOSTS] = self.written[HOSTS];
        renaming
    }

    /// The same for the monitor.
    pub(super) fn for_monitor(&self) -> Renaming {
        let Renaming { floor, superseded, ballots, lver, lives, .. } = *self;
        Renaming { floor, superseded, ballots, lver, lives, ..Renaming::IDENTITY }
    }

    pub(super) fn host(&self, host: &mut BallotHost, ground: &ResourceContext, me: u8) {
        if let Some(engine) = &mut host.engine {
            engine.compared_leaders().for_each(|leader| self.found[usize::from(me)].apply(leader));
            engine.forget_ballots(ground.damage, |lver| self.over >> lver.0 & 1 == 0);
        }
        if let Some(leader) = host.sampled_leader() {
            self.found[usize::from(me)].apply(leader);
        }
        if let [leader] = &mut host.leaders_on_their_way()[..] {
            self.written[usize::from(me)].apply(leader);
        }
        host.visit(ground, me, &mut Rename { renaming: self, ground });
        host.rewrite_blocks(&mut |block| self.block(block, ground));
    }

    pub(super) fn sector(&self, sector: &mut Sector, position: Position, ground: &ResourceContext) {
        match sector {
            Sector::HostBlock(block) => {
                let block = self.block(*block, ground);
                *sector = if block == HostBlock::default() { Sector::Zero } else { Sector::HostBlock(block) };
            }
            other => {
                if let Sector::Leader(leader) = other {
                    self.written[HOSTS].apply(leader);
                }
                other.visit_at(ground.kind(position), &mut Rename { renaming: self, ground });
            }
        }
    }

    /// Renames a block. If its version no longer matters, it keeps only its ballot number. If it has the lowest version
    /// that a leader still has, it also keeps the RELEASED flag. 3.8.5 checks that flag in blocks of any version.
    pub(super) fn block(&self, block: HostBlock, ground: &ResourceContext) -> HostBlock {
        let mut block = block;
        let floor = u64::from(self.floor);
        if block.lver.0 < u64::from(self.superseded) {
            let lver = Lver(u64::from(Sets::awaited_upto(self.awaited, block.lver.0 as u32)));
            let told = block.released() && lver != Lver(0);
            let (lver, flags) = if told { (lver, HostBlock::RELEASED) } else { (Lver(0), 0) };
            block = HostBlock { mbal: block.mbal, lver, flags, ..HostBlock::default() };
        } else if block.lver.0 <= floor {
            let told = block.released() && (block.lver.0 == floor || ground.flags_outlive);
            let lver = if told && block.lver.0 == floor { block.lver } else { Lver(0) };
            let flags = if told { HostBlock::RELEASED } else { 0 };
            block = HostBlock { mbal: block.mbal, lver, flags, ..HostBlock::default() };
        }
        if says_nothing(&block) && ground.number(block.mbal) & self.telling == 0 {
            return HostBlock::default();
        }
        block.visit_of(HostId::NONE, &mut Rename { renaming: self, ground });
        block
    }

    pub(super) fn monitor(&self, monitor: &mut Monitor, ground: &ResourceContext) {
        let floor = u64::from(self.floor);
        let superseded = u64::from(self.superseded);
        monitor.chosen.retain(|(lver, ..)| lver.0 > floor && lver.0 >= superseded);
        let mut rename = Rename { renaming: self, ground };
        for (lver, owner, generation) in &mut monitor.chosen {
            rename.lver(lver);
            rename.generation(*owner, generation);
        }
        if monitor.granted.0 < superseded {
            monitor.granted = Lver(u64::from(Sets::awaited_upto(self.ballots, monitor.granted.0 as u32)));
        }
        if monitor.granted.0 < floor {
            monitor.granted = Lver(0);
        } else {
            rename.lver(&mut monitor.granted);
        }
    }
}

fn says_nothing(block: &HostBlock) -> bool {
    *block == HostBlock { mbal: block.mbal, ..HostBlock::default() }
}

#[cfg(test)]
impl Sets {
    /// Whether of the leader on disk only its version is known.
    pub(super) fn leader_is_one_of_its_version(self) -> bool {
        self.written[HOSTS] & CONTENT == leaders::one_of(HOSTS as u8)
    }

    /// Whether a host compares, or is about to write, a leader with the same version as the one on disk.
    pub(super) fn is_compared(self) -> bool {
        let like = |slot: &&u32| **slot != 0 && **slot & LVER == self.written[HOSTS] & LVER;
        self.found.iter().chain(&self.written[..HOSTS]).any(|slot| like(&slot))
    }

    /// The largest number in a state.
    pub(super) fn largest(self) -> u64 {
        let versions = self.live | self.blocks | self.granted | self.chosen;
        let numbers = top(self.mbals | self.bals) / HOSTS;
        let lives = self.lives.iter().fold(self.settled | versions | 1, |all, lives| all | lives);
        u64::from(31 - lives.leading_zeros()).max(numbers as u64)
    }
}

#[cfg(test)]
impl Renaming {
    /// Returns a renaming to other numbers that have the same canonical state. `below` draws the random numbers.
    pub(super) fn spreading(sets: Sets, ground: &ResourceContext, below: &mut dyn FnMut(usize) -> usize) -> Renaming {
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
        spread(sets.versions(ground), 3, &mut renaming.lver);
        let forgetful = sets.forgetful(ground);
        let first = if forgetful { 4 } else { 0 };
        spread(sets.strides(ground), first, &mut renaming.stride);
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

struct Gather<'a> {
    sets: &'a mut Sets,
    ground: &'a ResourceContext,
}

impl Numbers for Gather<'_> {
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(host) = self.ground.ids.iter().position(|id| *id == of) {
            self.sets.lives[host] |= bit(generation.0) & !1;
        }
    }
    fn lver(&mut self, lver: &mut Lver) {
        self.sets.live |= bit(lver.0) & !1;
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        self.sets.mbals |= self.ground.number(*mbal);
    }
    fn bal(&mut self, bal: &mut Mbal) {
        if bal.0 < self.ground.stride && !self.ground.may_zero {
            self.sets.settled |= bit(bal.0) & !1;
        } else {
            self.sets.bals |= self.ground.number(*bal);
        }
    }
}

impl ResourceContext {
    /// A ballot number as a set of one; no number is the empty set.
    fn number(&self, mbal: Mbal) -> Set {
        if mbal == Mbal(0) {
            return 0;
        }
        let (stride, id) = (mbal.0 / self.stride, HostId(mbal.0 % self.stride));
        let host = self.ids.iter().position(|known| *known == id).expect("a ballot number is some host's");
        assert!(stride < STRIDES, "a canonical state has small numbers, and a step makes them little larger");
        1 << (stride as usize * HOSTS + host)
    }
}

struct Rename<'a> {
    renaming: &'a Renaming,
    ground: &'a ResourceContext,
}

impl Numbers for Rename<'_> {
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(host) = self.ground.ids.iter().position(|id| *id == of)
            && generation.0 != 0
        {
            generation.0 = u64::from(self.renaming.lives[host][generation.0 as usize]);
        }
    }
    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = u64::from(self.renaming.lver[lver.0 as usize]);
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        if *mbal != Mbal(0) {
            let (stride, host) = (mbal.0 / self.ground.stride, mbal.0 % self.ground.stride);
            let telling = self.ground.number(*mbal) & self.renaming.telling != 0;
            let stride = if telling { u64::from(self.renaming.stride[stride as usize]) } else { 0 };
            mbal.0 = stride * self.ground.stride + host;
        }
    }
    fn bal(&mut self, bal: &mut Mbal) {
        if bal.0 < self.ground.stride && !self.ground.may_zero {
            bal.0 = u64::from(self.renaming.rank[bal.0 as usize]);
        } else if self.ground.number(*bal) & self.renaming.voting == 0 {
            bal.0 = u64::from(self.renaming.settle[top(self.ground.number(*bal))]);
        } else {
            self.mbal(bal);
        }
    }
}
