//! The I/Os of the simulated disk, and what can happen to them.
//!
//! An I/O is *in flight* from when a host issues it until it ends. In between, its data move, perhaps in parts: a write
//! *lands* on the platter, and a read is *sampled* from there. A *ghost* is an I/O whose host or daemon is gone. Such a
//! write may still land, although no host waits for it.

use crate::disk::{PathId, SnapshotId};
use crate::platter::{Bytes, Run};
use crate::progress::Progress;
use alloc::vec::Vec;

/// The number of an I/O in flight. A new I/O receives the lowest free number. So equal histories give equal numbers,
/// and the numbers stay small.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct IoId(pub u16);

/// A request of a host. Places and counts are in sectors.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// Reads sectors.
    Read {
        /// The first sector.
        start: u64,
        /// The number of sectors.
        count: u64,
    },
    /// Writes sectors.
    Write {
        /// The first sector.
        start: u64,
        /// The new contents, beginning at `start`.
        runs: Vec<Run>,
    },
}

impl Op {
    /// The first sector.
    #[inline]
    pub fn start(&self) -> u64 {
        match self {
            Op::Read { start, .. } | Op::Write { start, .. } => *start,
        }
    }

    /// The number of sectors.
    #[inline]
    pub fn count(&self) -> u64 {
        match self {
            Op::Read { count, .. } => *count,
            Op::Write { runs, .. } => runs.iter().map(|&(count, _)| u64::from(count)).sum(),
        }
    }

    /// Whether this is a write.
    #[inline]
    pub fn is_write(&self) -> bool {
        matches!(self, Op::Write { .. })
    }
}

/// How a write, or a part of it, reaches the platter. Each landing covers a range of bytes, and those of them land that
/// have not landed yet. There must be at least one. All numbers count from the start of the write, except in
/// [`Landing::Misdirected`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Landing {
    /// The whole write lands.
    Whole,
    /// Some whole sectors land.
    Sectors {
        /// The first sector, counted from the start of the write.
        from: u64,
        /// The number of sectors.
        count: u64,
    },
    /// Only the beginning lands. The sector with the cut keeps its old bytes after the cut, and all later sectors stay
    /// as they are. The rest of the write may still land.
    Torn {
        /// How many bytes land: at least one, but not all.
        bytes: u64,
    },
    /// Only the end lands: the opposite of [`Landing::Torn`].
    TornTail {
        /// How many bytes at the beginning do *not* land: at least one, but not all.
        bytes: u64,
    },
    /// The whole write lands in another place. The intended sectors stay as they are.
    Misdirected {
        /// The sector of the disk at which the write lands.
        start: u64,
    },
    /// The whole write lands, with one bit flipped.
    Rotten {
        /// The index of the bit in the write. Bit 0 is the lowest bit of the first byte. The byte must not have landed
        /// before.
        bit: u64,
    },
}

/// How a read, or a part of it, copies data from the platter. Each sampling covers a range of sectors, and those of
/// them are sampled that have not been sampled yet. There must be at least one. All numbers count from the start of the
/// read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Sampling {
    /// All sectors, with their present contents.
    Whole,
    /// Some sectors, with their present contents.
    Sectors {
        /// The first sector, counted from the start of the read.
        from: u64,
        /// The number of sectors.
        count: u64,
    },
    /// Some sectors, with the contents that they had in a snapshot.
    Stale {
        /// The snapshot.
        snapshot: SnapshotId,
        /// The first sector, counted from the start of the read.
        from: u64,
        /// The number of sectors.
        count: u64,
    },
}

/// How an I/O ends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ending {
    /// The I/O succeeds: all of it has moved. If it reaches beyond the end of the disk, the part up to there has moved,
    /// and it completes as short.
    Done,
    /// The I/O fails with this errno, a positive number. Nothing was written or ever will be.
    Refused(u16),
    /// The I/O fails with this errno, a positive number, although some or all of the write has landed. The rest never
    /// will.
    LostAnswer(u16),
    /// Fewer bytes than requested were transferred. The rest never lands.
    Short,
    /// The device is gone. Bytes that have not landed never will.
    NoDevice,
}

/// What the host receives when an I/O ends.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Completion {
    /// The data of a read. Each sector has the contents of the time at which it was sampled. Neighbouring runs differ.
    Read(Vec<Run>),
    /// The write has succeeded.
    Written,
    /// Fewer bytes than requested were transferred.
    Short,
    /// The I/O has failed with this errno, a positive number.
    Failed(u16),
    /// The device is gone.
    NoDevice,
}

/// An I/O in flight: the request and its progress.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Io {
    pub(crate) path: PathId,
    pub(crate) op: Op,
    /// The number of sectors of `op`. Stored, because it is needed at every step.
    pub(crate) count: u64,
    /// How many of its sectors exist on the disk. Fewer than `count` if the I/O reaches beyond the end.
    pub(crate) within: u64,
    /// Which bytes have moved, of the sectors that exist on the disk.
    pub(crate) progress: Progress,
    /// The data sampled so far, as runs of all sectors that exist on the disk. Sectors that have not been sampled are
    /// zeros.
    pub(crate) data: Vec<Run>,
    /// Whether no host waits for this write any more.
    pub(crate) ghost: bool,
    /// `None`: a read or a plain write.
    pub(crate) comparison: Option<Comparison>,
    /// Whether the key of its path was removed while the I/O was at the disk.
    pub(crate) is_aborted: bool,
}

/// The errno with which a compare-and-write fails if the sector had other contents: EILSEQ.
pub const MISCOMPARE: u16 = 84;

/// How far a compare-and-write has come.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Comparison {
    /// The write will land if the sector has these contents.
    Expects(Bytes),
    /// The sector had the expected contents, and the write has landed.
    Matched,
    /// The sector had other contents, and nothing was written.
    Miscompared,
}

impl Io {
    /// The path on which the host issued this I/O.
    #[inline]
    pub fn path(&self) -> PathId {
        self.path
    }

    /// The request of the host.
    #[inline]
    pub fn op(&self) -> &Op {
        &self.op
    }

    /// The first sector.
    #[inline]
    pub fn start(&self) -> u64 {
        self.op.start()
    }

    /// The number of sectors.
    #[inline]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// How many of its sectors exist on the disk. Fewer than [`Io::count`] if the I/O reaches beyond the end.
    #[inline]
    pub fn within(&self) -> u64 {
        self.within
    }

    /// Whether this is a write.
    #[inline]
    pub fn is_write(&self) -> bool {
        self.op.is_write()
    }

    /// Whether this is a ghost: a write that may still land, although its host is gone or no longer waits for it.
    #[inline]
    pub fn is_ghost(&self) -> bool {
        self.ghost
    }

    /// How far the I/O has come, if it is a compare-and-write.
    #[inline]
    pub fn comparison(&self) -> Option<&Comparison> {
        self.comparison.as_ref()
    }

    /// Which bytes have landed or were sampled.
    #[inline]
    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Whether everything has landed or was sampled, up to the end of the disk.
    #[inline]
    pub fn is_whole(&self) -> bool {
        self.progress == Progress::All
    }

    /// Whether nothing has landed or was sampled. Always true for an I/O that lies wholly beyond the end of the disk.
    #[inline]
    pub fn is_untouched(&self) -> bool {
        self.progress == Progress::Nothing || self.within == 0
    }

    /// Returns the sectors that must still move, completely or in part. Each range is (first, count), counted from the
    /// start of the I/O.
    pub fn pending(&self, sector_size: u32) -> Vec<(u64, u64)> {
        let size = u64::from(sector_size);
        let mut pending = Vec::new();
        // Only whole sectors, a beginning and an end ever land. So no two gaps, the ranges that have not moved, share a
        // sector.
        self.progress.for_each_gap(0, self.within * size, |from, to| {
            let (from, to) = (from / size, to.div_ceil(size));
            pending.push((from, to - from));
        });
        pending
    }
}
