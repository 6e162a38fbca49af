//! Functions of the first release of this crate that the simulator does not need. They stay for programs that use them.
//! The module is below `disk` because it needs the private fields of `Disk`.

use super::{Disk, PathState, SnapshotId, take};
use crate::{Bytes, Completion, Illegal, IoId, Platter};
use core::fmt;

/// A piece of an image that lies beyond the end of the platter. All numbers are bytes.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct BadPiece {
    /// The start of the piece.
    pub offset: u64,
    /// The length of the piece.
    pub length: u64,
    /// The size of the platter.
    pub size: u64,
}

impl fmt::Display for BadPiece {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expected a piece within {} bytes, found {} bytes at {}", self.size, self.length, self.offset)
    }
}

impl core::error::Error for BadPiece {}

impl Platter {
    /// Calls `each` for each run in the `count` sectors from `start` on, with the number of its sectors and their
    /// bytes: see [`Platter::runs`].
    #[doc(hidden)]
    pub fn for_each_run(&self, start: u64, count: u64, mut each: impl FnMut(u32, &Bytes)) {
        self.runs(start, count).iter().for_each(|(sectors, bytes)| each(*sectors, bytes));
    }

    /// Creates a platter from the pieces of a sparse image, each with its offset in bytes. All other bytes are zero.
    /// Fails if a piece reaches beyond the end.
    #[doc(hidden)]
    pub fn from_pieces<P: AsRef<[u8]>>(
        sector_size: u32,
        sectors: u64,
        pieces: impl IntoIterator<Item = (u64, P)>,
    ) -> Result<Platter, BadPiece> {
        let mut platter = Platter::new(sector_size, sectors);
        for (offset, bytes) in pieces {
            let length = bytes.as_ref().len() as u64;
            if offset.checked_add(length).is_none_or(|end| end > platter.size()) {
                return Err(BadPiece { offset, length, size: platter.size() });
            }
            platter.edit(offset, bytes.as_ref());
        }
        Ok(platter)
    }
}

impl Disk {
    /// Ends a split of the mirror: keeps only the replica `winner`, as replica 0, and connects all paths to it.
    #[doc(hidden)]
    pub fn unsplit(&mut self, winner: usize) -> Result<(), Illegal> {
        if winner >= self.platters.len() {
            return Err(Illegal::NoSuchReplica);
        }
        self.platters.swap(0, winner);
        self.platters.truncate(1);
        for path in &mut self.paths {
            path.replica = 0;
        }
        Ok(())
    }

    /// Deletes a snapshot, so that its number is free again.
    #[doc(hidden)]
    pub fn drop_snapshot(&mut self, snapshot: SnapshotId) -> Result<(), Illegal> {
        take(&mut self.snapshots, snapshot.0.into()).map(|_| ()).ok_or(Illegal::NoSuchSnapshot)
    }

    /// Checks whether [`Disk::abandon`] is possible: the I/O must be a write that has not landed completely and is no
    /// ghost, and its path must let `errno` pass.
    #[doc(hidden)]
    pub fn may_abandon(&self, id: IoId, errno: u16) -> Result<(), Illegal> {
        let io = self.io(id)?;
        if io.ghost {
            return Err(Illegal::Ghost);
        }
        match self.path(io.path)? {
            PathState::Hung => Err(Illegal::PathHung),
            PathState::Gone => Err(Illegal::PathGone),
            PathState::Failing(own) if own != errno => Err(Illegal::PathFailing),
            _ if !io.is_write() => Err(Illegal::NotAWrite),
            _ if io.is_whole() => Err(Illegal::NothingLeft),
            _ => Ok(()),
        }
    }

    /// Fails a write with `errno` although it may still land: the host receives the error, and the write becomes a
    /// ghost.
    #[doc(hidden)]
    pub fn abandon(&mut self, id: IoId, errno: u16) -> Result<Completion, Illegal> {
        self.may_abandon(id, errno)?;
        self.io_mut(id).ghost = true;
        Ok(Completion::Failed(errno))
    }
}
