//! The errors for actions that the simulated disk cannot carry out. They are mistakes of the caller, not faults that a
//! host sees.

use core::fmt;

/// Why an action is not possible. The disk is unchanged.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Illegal {
    /// There is no path with this number.
    NoSuchPath,
    /// No I/O with this number is in flight.
    NoSuchIo,
    /// There is no replica with this number.
    NoSuchReplica,
    /// There is no snapshot with this number.
    NoSuchSnapshot,
    /// All numbers for I/Os in flight, or for snapshots, are in use.
    Full,
    /// The I/O has no sectors.
    Empty,
    /// The write contains a sector with more bytes than a sector of this disk.
    SectorTooLong,
    /// Only a write can land, or lose its answer.
    NotAWrite,
    /// Only a read can be sampled.
    NotARead,
    /// The path is hung, so nothing passes.
    PathHung,
    /// The path is failing. Only its own errno passes.
    PathFailing,
    /// The path is gone. Only the answer "no device" passes.
    PathGone,
    /// The range lies outside the I/O or outside the disk.
    OutOfRange,
    /// A part of the write has already landed. So it can no longer be refused, or land elsewhere as a whole.
    AlreadyMoved,
    /// Everything in this range has already moved, and nothing moves twice.
    NothingLeft,
    /// Not all of the I/O has moved, so it cannot succeed.
    NotWhole,
    /// Nothing of the write has landed, so there is no answer to lose.
    Untouched,
    /// The I/O is a ghost, which never completes.
    Ghost,
}

impl fmt::Display for Illegal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Illegal::NoSuchPath => "no such path",
            Illegal::NoSuchIo => "no such I/O in flight",
            Illegal::NoSuchReplica => "no such replica",
            Illegal::NoSuchSnapshot => "no such snapshot",
            Illegal::Full => "no free number left",
            Illegal::Empty => "an I/O of no sectors",
            Illegal::SectorTooLong => "more bytes than a sector holds",
            Illegal::NotAWrite => "only a write can do that",
            Illegal::NotARead => "only a read can do that",
            Illegal::PathHung => "nothing moves on a hung path",
            Illegal::PathFailing => "the path is failing",
            Illegal::PathGone => "the path is gone",
            Illegal::OutOfRange => "out of range",
            Illegal::AlreadyMoved => "part of it has landed already",
            Illegal::NothingLeft => "nothing of it is left to move",
            Illegal::NotWhole => "not all of it has moved",
            Illegal::Untouched => "nothing of it has landed",
            Illegal::Ghost => "nobody waits for a ghost",
        })
    }
}

impl core::error::Error for Illegal {}
