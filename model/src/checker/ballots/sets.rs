//! Collects the numbers in the parts of a state (hosts, sectors and the monitor of the invariants) as sets. The sets of
//! a state are the union of those of its parts. From them, `canon` decides how to rename the numbers.
//!
//! A set is a word in which bit n stands for the number n. `& !1` removes 0, which means "none".
//!
//! Ballot numbers have their own layout, [`Set`], with one bit for each host in each stride.

use super::host::{BallotHost, Client, Position, ResourceContext};
use super::leaders::{self, SAMPLED};
use super::monitor::Monitor;
use super::sizes::{HOSTS, STRIDES, Set, bit};
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Visit};

/// The numbers of one part of a state, or of a whole state, as sets.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Sets {
    /// Versions that leaders and engines know, and may write.
    pub(super) live: u32,
    /// Versions that were decided when a ballot now under way began.
    pub(super) decided: u32,
    /// Versions in blocks, on disk and on the way there.
    pub(super) blocks: u32,
    /// Versions in blocks that contain more than a ballot number, a mark and the RELEASED flag.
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
    /// The ranks of the settled votes.
    pub(super) settled: u32,
    /// Generations, by host.
    pub(super) lives: [u32; HOSTS],
    /// The generation of each host that is up.
    pub(super) up: [u32; HOSTS],
    /// 1 if a host has read the blocks while none had a ballot number. That host will begin with an absolute number.
    pub(super) from_zero: u32,
    /// The ballot numbers with which engines and blocks ballot (`mbal`). Those of votes are in `bals` and `settled`.
    pub(super) mbals: Set,
    /// The ballot numbers of the votes that are not settled.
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
    /// Collects the numbers of the host with index `me`: those in its engine, its client and its I/Os in flight.
    pub(super) fn of_host(host: &BallotHost, context: &ResourceContext, me: u8) -> Sets {
        let mut sets = Sets::default();
        // The visitors need mutable access, and some data is removed below so that it is not counted. Hence a copy.
        let mut host = host.clone();
        if let Some(engine) = &mut host.engine {
            sets.up[usize::from(me)] = bit(host.generation.0);
            // Keeps every ballot. The call only lists the versions of those that could be forgotten.
            engine.forget_ballots(context.reads_fail, |lver| {
                sets.doomed |= bit(lver.0);
                true
            });
            // Of a leader that is only compared, the generations count. Its version must not count as `live`.
            for leader in engine.compared_leaders() {
                let mut numbers = Sets::default();
                leader.visit(&mut Gather { sets: &mut numbers, context });
                sets.lives = numbers.lives;
                sets.found[usize::from(me)] = leaders::slot(leader, context);
                leaders::forget(leader);
            }
            // The versions that remain without the undecided ballots are those that the engine may write in any case.
            let mut decided_only = engine.clone();
            decided_only.forget_undecided();
            let mut knows = Sets::default();
            decided_only.visit(&mut Gather { sets: &mut knows, context });
            sets.knows = knows.live;
        }
        if let Client::Holding(lver) = host.client {
            sets.knows |= bit(lver.0);
        }
        if let Some(leader) = host.sampled_leader() {
            sets.found[usize::from(me)] = leaders::slot(leader, context) | SAMPLED;
        }
        // A host has only one place in `written`. If it writes several leaders, their versions count as known instead.
        match &host.leaders_on_their_way()[..] {
            [leader] => sets.written[usize::from(me)] = leaders::slot(leader, context),
            several => several.iter().for_each(|leader| sets.knows |= bit(leader.lver.0) & !1),
        }
        // All remaining numbers, then those of blocks, of ballots under way, and of awaited owners.
        host.visit(context, me, &mut Gather { sets: &mut sets, context });
        host.for_each_block(&mut |block| {
            Sets::add_block(&mut sets, block, context);
            sets.climbing |= context.ballot_bit(block.mbal);
        });
        for (lver, mbal) in host.engine.iter().flat_map(|engine| engine.ballots()) {
            // A ballot for a version begins only after the version before it was decided.
            sets.decided |= bit(lver.0 - 1) & !1;
            sets.ballots |= bit(lver.0);
            sets.climbing |= context.ballot_bit(mbal);
            sets.under_way |= context.ballot_bit(mbal);
        }
        for lver in host.engine.iter().flat_map(|engine| engine.awaited()) {
            sets.awaited |= bit(lver.0);
        }
        // If a read has already sampled the blocks, the ballot will begin above the sampled numbers.
        for sampled in host.sampled_blocks() {
            let Mbal(highest) = sampled.iter().map(|block| block.mbal).max().unwrap_or_default();
            sets.from_zero |= u32::from(highest == 0);
            if highest != 0 {
                sets.sampled |= context.ballot_bit(Mbal(highest));
                // The host's own number in the next stride.
                let first = (highest / context.stride + 1) * context.stride + context.ids[usize::from(me)].0;
                sets.under_way |= context.ballot_bit(Mbal(first));
            }
        }
        sets
    }

    /// Collects the numbers of a sector on disk. For a damaged block, takes those of the block `was` that it replaced.
    pub(super) fn of_sector(sector: &Sector, was: HostBlock, position: Position, context: &ResourceContext) -> Sets {
        let mut sets = Sets::default();
        match sector {
            Sector::HostBlock(block) => {
                sets.add_block_on_disk(block, context);
                context.visit_mark(position.host(), &mut block.clone(), &mut Gather { sets: &mut sets, context });
            }
            Sector::Other(_) => sets.add_block_on_disk(&was, context),
            other => {
                other.clone().visit_at(context.kind(position), &mut Gather { sets: &mut sets, context });
                if let Sector::Leader(leader) = other {
                    sets.written[HOSTS] = leaders::slot(leader, context);
                }
            }
        }
        sets
    }

    /// Collects the versions and generations that the monitor remembers.
    pub(super) fn of_monitor(monitor: &Monitor, context: &ResourceContext) -> Sets {
        let mut sets = Sets { granted: bit(monitor.granted.0) & !1, ..Sets::default() };
        for (lver, owner, generation) in &monitor.chosen {
            sets.chosen |= bit(lver.0);
            if let Some(host) = context.index_of(*owner) {
                sets.lives[host] |= bit(generation.0) & !1;
            }
        }
        sets
    }

    /// Adds the numbers of a block, and records its ballot number and version as those on disk. For the sets of a
    /// single sector.
    fn add_block_on_disk(&mut self, block: &HostBlock, context: &ResourceContext) {
        Sets::add_block(self, &mut block.clone(), context);
        self.on_disk = context.ballot_bit(block.mbal);
        self.standing = self.blocks;
    }

    /// Adds the numbers of a block, on disk or in flight, and notes whether it has a vote or only a ballot number.
    fn add_block(sets: &mut Sets, block: &mut HostBlock, context: &ResourceContext) {
        let mut of_block = Sets::default();
        block.visit_of(HostId::NONE, &mut Gather { sets: &mut of_block, context });
        // `Gather` puts every version into `live`, but those of blocks have their own set.
        of_block.blocks = std::mem::take(&mut of_block.live);
        let only_released = HostBlock {
            mbal: block.mbal,
            lver: block.lver,
            flags: HostBlock::RELEASED,
            mode: block.mode,
            ..HostBlock::default()
        };
        if *block != only_released {
            of_block.votes = of_block.blocks;
        }
        if has_only_ballot_number(block) {
            of_block.empty = of_block.mbals;
        }
        sets.add(&of_block);
    }

    /// Unites each set with the corresponding set of another part.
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

    /// Whether the block on disk with these sets has a higher version than the block that replaces it, whose sets are
    /// `after`. False if the new block has no version.
    pub(super) fn falls_back_to(&self, after: &Sets) -> bool {
        // Each set has at most one member, so the words compare like the versions. 0: the block has no version.
        after.standing != 0 && after.standing < self.standing
    }
}

/// Whether a block has no version, no vote, no mark and no flags, and so at most a ballot number.
pub(super) fn has_only_ballot_number(block: &HostBlock) -> bool {
    *block == HostBlock { mbal: block.mbal, ..HostBlock::default() }
}

/// Adds each number that it visits to the sets, and changes none.
struct Gather<'a> {
    sets: &'a mut Sets,
    context: &'a ResourceContext,
}

impl Numbers for Gather<'_> {
    /// Adds a generation to the set of its host. Ignores 0.
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(host) = self.context.index_of(of) {
            self.sets.lives[host] |= bit(generation.0) & !1;
        }
    }
    /// Adds a version to those that leaders and engines know. Ignores 0.
    fn lver(&mut self, lver: &mut Lver) {
        self.sets.live |= bit(lver.0) & !1;
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        self.sets.mbals |= self.context.ballot_bit(*mbal);
    }
    /// Adds the ballot number of a vote: to the ranks if the vote is settled, and otherwise to the ballots with votes.
    fn bal(&mut self, bal: &mut Mbal) {
        // A renaming stores the rank of a settled vote in place of its ballot number, as a value below the first
        // stride.
        if bal.0 < self.context.stride && !self.context.may_zero {
            self.sets.settled |= bit(bal.0) & !1;
        } else {
            self.sets.bals |= self.context.ballot_bit(*bal);
        }
    }
}

impl ResourceContext {
    /// Returns a ballot number as a set with one member. 0, which means no number, gives the empty set. Each stride has
    /// one bit for each host.
    pub(super) fn ballot_bit(&self, mbal: Mbal) -> Set {
        if mbal == Mbal(0) {
            return 0;
        }
        let (stride, id) = (mbal.0 / self.stride, HostId(mbal.0 % self.stride));
        let host = self.index_of(id).expect("a ballot number is some host's");
        assert!(stride < STRIDES, "a canonical state has small numbers, and a step makes them little larger");
        1 << (stride as usize * HOSTS + host)
    }
}
