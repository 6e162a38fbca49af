//! Persistent reservations of the type "write exclusive, registrants only": a reserved disk lets only those hosts
//! write that have registered a key. Any host may read.
//!
//! The disk checks a write when it lands, not when it is issued. A key stays registered while its host is down.

use super::{Disk, PathId, PathState};
use crate::illegal::Illegal;
use crate::io::Io;

/// The number under which a host is registered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Key(pub u64);

/// The errno of a write that the reservation refuses: EBADE.
pub const RESERVATION_CONFLICT: u16 = 52;

impl Disk {
    /// The key that is registered for a path, if any.
    pub fn key(&self, path: PathId) -> Option<Key> {
        self.paths.get(usize::from(path.0))?.key
    }

    /// Whether the reservation, if there is one, lets a path write.
    #[inline]
    pub fn may_write(&self, path: PathId) -> bool {
        !self.is_reserved || self.key(path).is_some()
    }

    /// The state of a path for a write: an open path fails if the reservation refuses it.
    ///
    /// # Errors
    ///
    /// If there is no such path.
    #[inline]
    pub fn path_for_writes(&self, path: PathId) -> Result<PathState, Illegal> {
        Ok(match self.path(path)? {
            PathState::Open if !self.may_write(path) => PathState::Failing(RESERVATION_CONFLICT),
            state => state,
        })
    }

    /// The state of its path for an I/O in flight. A write that has landed completely no longer depends on the
    /// reservation.
    #[inline]
    pub fn path_of(&self, io: &Io) -> PathState {
        match self.paths[usize::from(io.path.0)].state {
            PathState::Open if self.refuses(io) => PathState::Failing(RESERVATION_CONFLICT),
            state => state,
        }
    }

    /// Whether an I/O is a write of which nothing more may land, because of the reservation.
    #[inline]
    pub(super) fn refuses(&self, io: &Io) -> bool {
        (io.is_aborted || !self.may_write(io.path)) && io.is_write() && !io.is_whole()
    }

    /// Checks that a command about keys reaches the disk over this path.
    ///
    /// # Errors
    ///
    /// If the path is not open.
    pub fn may_register(&self, path: PathId) -> Result<(), Illegal> {
        match self.path(path)? {
            PathState::Open => Ok(()),
            PathState::Hung => Err(Illegal::PathHung),
            PathState::Failing(_) => Err(Illegal::PathFailing),
            PathState::Gone => Err(Illegal::PathGone),
        }
    }

    /// Registers a key for a path, in place of the one that it has, and reserves the disk.
    ///
    /// # Errors
    ///
    /// Like [`Disk::may_register`].
    pub fn register(&mut self, path: PathId, key: Key) -> Result<(), Illegal> {
        self.may_register(path)?;
        self.paths[usize::from(path.0)].key = Some(key);
        self.is_reserved = true;
        Ok(())
    }

    /// Checks that a path can remove keys.
    ///
    /// # Errors
    ///
    /// If the path is not open. [`Illegal::PathFailing`] also if it has no key itself.
    pub fn may_preempt(&self, path: PathId) -> Result<(), Illegal> {
        self.may_register(path)?;
        self.key(path).map(|_| ()).ok_or(Illegal::PathFailing)
    }

    /// Removes a key from all other paths, and aborts their writes in flight (PREEMPT AND ABORT). These writes never
    /// land, even if their path registers again. A write that waits behind a hung path has not reached the disk, so it
    /// is only checked when it lands. If no path has the key, nothing changes.
    ///
    /// # Errors
    ///
    /// Like [`Disk::may_preempt`].
    pub fn preempt_and_abort(&mut self, by: PathId, key: Key) -> Result<(), Illegal> {
        self.may_preempt(by)?;
        for (index, path) in self.paths.iter_mut().enumerate() {
            if path.key == Some(key) && index != usize::from(by.0) {
                path.key = None;
                let of_path = self.in_flight.iter_mut().flatten().filter(|io| usize::from(io.path.0) == index);
                of_path.for_each(|io| io.is_aborted |= io.ghost || path.state != PathState::Hung);
            }
        }
        Ok(())
    }

    /// Forgets all keys and the reservation, as a disk does at a power loss unless it was told to keep them (APTPL).
    /// Every host may write again.
    pub fn forget_keys(&mut self) {
        self.paths.iter_mut().for_each(|path| path.key = None);
        self.is_reserved = false;
    }
}
