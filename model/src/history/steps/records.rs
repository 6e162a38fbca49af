//! The fields on which the steps depend, read from their offsets (ondisk §3 and §4, sanlock-5 §1). With the engine's
//! reader, a flag that it misreads would mislead the checks in the same way.

use lease_core::numbers::{Generation, HostId, Lver};
use sim_disk::Run;

/// A host id in one generation.
pub(super) type Owner = (HostId, Generation);

const NO_TIMEOUT: u64 = 0x2;
const DEAD: u64 = 0x4;
const COMPARE_AND_WRITE: u64 = 0x8;

/// Reads eight bytes. A sector is stored without its trailing zeros, so they may be missing.
#[inline(always)]
fn word(sector: &[u8], offset: usize) -> u64 {
    #[cold]
    fn partial(rest: &[u8]) -> u64 {
        rest.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte))
    }
    match sector.get(offset..offset + 8) {
        Some(&[a, b, c, d, e, f, g, h]) => u64::from_le_bytes([a, b, c, d, e, f, g, h]),
        _ => partial(sector.get(offset..).unwrap_or_default()),
    }
}

#[inline(always)]
fn byte(sector: &[u8], offset: usize) -> u64 {
    sector.get(offset).map_or(0, |byte| u64::from(*byte))
}

/// The delta lease of a host id.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Record {
    pub(super) owner: Owner,
    /// Zero: the host id is free.
    pub(super) stamp: u64,
    io_timeout: u64,
    pub(super) has_timeout: bool,
    pub(super) is_marked_dead: bool,
    pub(super) is_compared: bool,
}

impl Record {
    #[inline(always)]
    pub(super) fn of(sector: &[u8]) -> Record {
        // The flags of sanlock 5 mean nothing in major version 3.
        let flags = if word(sector, 0) >> 48 == 3 { 0 } else { word(sector, 8) };
        Record {
            owner: (HostId(word(sector, 32)), Generation(word(sector, 40))),
            stamp: word(sector, 152),
            io_timeout: byte(sector, 174) | byte(sector, 175) << 8,
            has_timeout: flags & NO_TIMEOUT == 0,
            is_marked_dead: flags & DEAD != 0,
            is_compared: flags & COMPARE_AND_WRITE != 0,
        }
    }

    /// Returns the owner's io_timeout. If the record has none, the reader's `own` stands in (delta-lease §2).
    pub(super) fn io_timeout_or(&self, own: u64) -> u64 {
        if self.io_timeout == 0 { own } else { self.io_timeout }
    }
}

/// Whether a delta lease has this host name, of which 47 bytes are written.
pub(super) fn has_host_name(sector: &[u8], name: &[u8]) -> bool {
    let stored = sector.iter().skip(104).take(47).take_while(|byte| **byte != 0);
    stored.eq(name.iter().take(47))
}

/// What a ballot chooses: an owner, and the stamp of its proposal.
pub(super) type Proposal = (Owner, u64);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Leader {
    pub(super) version: Lver,
    pub(super) owner: Owner,
    /// Zero: the lease is free.
    pub(super) stamp: u64,
    pub(super) writer: HostId,
    pub(super) hosts: u64,
    pub(super) is_compared: bool,
}

impl Leader {
    #[inline]
    pub(super) fn of(sector: &[u8]) -> Leader {
        Leader {
            version: Lver(word(sector, 48)),
            owner: (HostId(word(sector, 32)), Generation(word(sector, 40))),
            stamp: word(sector, 152),
            writer: HostId(word(sector, 176)),
            hosts: word(sector, 16),
            is_compared: word(sector, 0) >> 48 != 6 && word(sector, 8) & COMPARE_AND_WRITE != 0,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Block {
    pub(super) version: Lver,
    /// `mbal`.
    pub(super) promised: u64,
    /// `bal`. Zero: the block has no vote.
    pub(super) voted: u64,
    pub(super) proposal: Proposal,
    pub(super) is_released: bool,
    /// The generation in which the block's host shares the lease.
    pub(super) shares: Option<Generation>,
}

impl Block {
    #[inline(always)]
    pub(super) fn of(sector: &[u8]) -> Block {
        let generation = if byte(sector, 128) & 1 == 1 { word(sector, 136) } else { 0 };
        Block {
            version: Lver(word(sector, 40)),
            promised: word(sector, 0),
            voted: word(sector, 8),
            proposal: ((HostId(word(sector, 16)), Generation(word(sector, 24))), word(sector, 32)),
            is_released: byte(sector, 52) & 1 == 1,
            shares: (generation != 0).then_some(Generation(generation)),
        }
    }
}

/// The data of a read within one area. Sectors are those of the area, counted from its beginning.
#[derive(Clone, Copy)]
pub(super) struct Sectors<'a> {
    pub(super) runs: &'a [Run],
    pub(super) first: u64,
    /// The sector after the last one that was read.
    pub(super) end: u64,
    /// A sector of the area has 2 to this power sectors of the disk.
    pub(super) shift: u32,
}

impl<'a> Sectors<'a> {
    /// Returns the sectors that are not empty. Of equal neighbours, which no host has written, only the first comes.
    #[inline(always)]
    pub(super) fn written(self) -> impl Iterator<Item = (u64, &'a [u8])> {
        let mut next = 0_u64;
        self.runs.iter().filter_map(move |(count, bytes)| {
            let start = next;
            next += u64::from(*count);
            let begins_sector = start.trailing_zeros() >= self.shift;
            (begins_sector && !bytes.is_empty()).then(|| (self.first + (start >> self.shift), &**bytes))
        })
    }

    #[inline]
    pub(super) fn get(self, sector: u64) -> Option<&'a [u8]> {
        let (wanted, mut end) = (sector.checked_sub(self.first)? << self.shift, 0);
        let found = self.runs.iter().find(|(count, _)| {
            end += u64::from(*count);
            wanted < end
        });
        found.map(|(_, bytes)| &**bytes)
    }

    /// Returns the blocks of a resource that are not empty, up to that of the host id `last`.
    #[inline(always)]
    pub(super) fn blocks(self, last: u64) -> impl Iterator<Item = (HostId, Block)> {
        let blocks = self.written().filter(move |(sector, _)| *sector >= 2 && sector - 1 <= last);
        blocks.map(|(sector, bytes)| (HostId(sector - 1), Block::of(bytes)))
    }

    /// Returns the hosts up to `last` whose blocks say SHARED. Neighbours may have equal blocks if they have no votes.
    pub(super) fn sharers(self, last: u64) -> impl Iterator<Item = Owner> {
        let firsts = self.blocks(last).filter_map(|(id, block)| Some((id, block.shares?)));
        firsts.flat_map(move |(first, generation)| {
            let equal = (first.0..=last).take_while(move |id| self.get(id + 1) == self.get(first.0 + 1));
            equal.map(move |id| (HostId(id), generation))
        })
    }
}
