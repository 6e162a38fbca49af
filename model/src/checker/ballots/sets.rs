//! Collects the numbers in the parts of a state as sets. The sets of a state are the union of those of its parts.

use super::host::{BallotHost, Client, Position, ResourceContext};
use super::leaders::{self, SAMPLED};
use super::monitor::Monitor;
use super::sizes::{HOSTS, STRIDES, Set, bit};
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Visit};

/// The numbers of one part of a state, as sets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Sets {
    /// Versions that leaders and engines know, and may write.
    pub(super) live: u32,
    /// Versions that were decided when a ballot now under way began.
    pub(super) decided: u32,
    /// Versions in blocks, on disk and on the way there.
    pub(super) blocks: u32,
    /// Versions in blocks that contain more than a ballot number and the RELEASED flag.
    pub(super) votes: u32,
    /// Versions in blocks on disk.
    pub(super) standing: u32,
    /// Versions for which a host ballots, or which it has won without having learned that yet.
    pub(super) ballots: u32,
    /// Versions that a host has won or is about to release. It may still write their leaders, regardless of what it
    /// reads.
    pub(super) knows: u32,
    /// The leaders with which acquires compare what they read, by host; see [`leaders::slot`].
    pub(super) found: [u32; HOSTS],
    /// The leaders in writes that are under way, by host, and the leader on disk.
    pub(super) written: [u32; HOSTS + 1],
    /// Versions of ballots that end with the next read of the leader, unless the leader has such a version.
    pub(super) doomed: u32,
    /// Versions of leaders for whose owners a host waits.
    pub(super) awaited: u32,
    /// Versions that the monitor remembers as chosen.
    pub(super) chosen: u32,
    /// The highest granted version.
    pub(super) granted: u32,
    /// The ranks of ballots that have a vote and are below all future ballots.
    pub(super) settled: u32,
    /// Generations, by host.
    pub(super) lives: [u32; HOSTS],
    /// The generation of each host that is up.
    pub(super) up: [u32; HOSTS],
    /// 1 if a host has read the blocks while none had a ballot number. That host will begin with an absolute number.
    pub(super) from_zero: u32,
    /// Ballot numbers.
    pub(super) mbals: Set,
    /// Ballots in which something was voted for.
    pub(super) bals: Set,
    /// Ballots that are in progress and may continue.
    pub(super) under_way: Set,
    /// Ballot numbers that new ones may come from: those under way, and those that may become the highest on disk.
    pub(super) climbing: Set,
    /// Ballot numbers of blocks on disk.
    pub(super) on_disk: Set,
    /// Ballot numbers of blocks that contain nothing else.
    pub(super) empty: Set,
    /// The highest ballot number in each read that has sampled the blocks but has not completed.
    pub(super) sampled: Set,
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
        sets.add(&seen);
    }

    /// Adds the numbers of another part.
    pub(super) fn add(&mut self, other: &Sets) {
        macro_rules! unite {
            ($($set:ident)*; $($sets:ident)*) => {
                // Names every field, so that the compiler notices a new one.
                let Sets { $($set,)* $($sets,)* } = self;
                $( *$set |= other.$set; )*
                $( $sets.iter_mut().zip(other.$sets).for_each(|(set, other)| *set |= other); )*
            };
        }
        unite!(
            live decided blocks votes standing ballots knows doomed awaited chosen granted settled from_zero
            mbals bals under_way climbing on_disk empty sampled;
            found written lives up
        );
    }

    /// Whether a block on disk is replaced by one with a lower version.
    pub(super) fn falls_back_to(&self, after: &Sets) -> bool {
        after.standing != 0 && after.standing < self.standing
    }
}

/// Whether a block contains only a ballot number.
pub(super) fn says_nothing(block: &HostBlock) -> bool {
    *block == HostBlock { mbal: block.mbal, ..HostBlock::default() }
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
    pub(super) fn number(&self, mbal: Mbal) -> Set {
        if mbal == Mbal(0) {
            return 0;
        }
        let (stride, id) = (mbal.0 / self.stride, HostId(mbal.0 % self.stride));
        let host = self.ids.iter().position(|known| *known == id).expect("a ballot number is some host's");
        assert!(stride < STRIDES, "a canonical state has small numbers, and a step makes them little larger");
        1 << (stride as usize * HOSTS + host)
    }
}
