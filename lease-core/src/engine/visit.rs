//! Visits the numbers of an engine that grow for ever: times, stamps, generations, versions and ballot numbers. To
//! *visit* a number is to pass it to the model checker. The checker renames the numbers, so that equivalent states
//! become equal and a search ends.
//!
//! Also defines the values that replace numbers which no longer influence a decision.

use super::{Command, Engine};
use crate::numbers::{Numbers, Second, Stamp, Visit};

/// Replaces a second that is so long ago that the exact age no longer matters.
pub(super) const LONG_AGO: Second = Second(1);
/// Replaces the time of the last scan if that scan saw no host change.
pub(super) const UNCHANGED: Second = Second(2);
/// Replaces the time of the last scan if it only matters which hosts that scan saw change.
pub(super) const CHANGED: Second = Second(3);

/// Replaces a stamp that is not free and that no host will ever read again.
pub(super) const SOME: Stamp = Stamp(1);

impl Visit for Engine {
    /// Passes the numbers of all lockspaces, resources, clients, commands, background jobs and the main loop to
    /// `numbers`, which may change them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        for lockspace in self.lockspaces.iter_mut().flatten() {
            lockspace.visit(numbers);
        }
        // A mutable access copies a value that engines share, so avoid it if there is nothing to visit.
        if self.resources.claims().len() > 0 {
            self.resources.visit(numbers);
        }
        if !self.clients.is_empty() {
            self.clients.iter_mut().for_each(|(_, client)| client.visit(numbers));
        }
        for command in self.workers.iter_mut().flatten() {
            match command {
                Command::Join { started, .. } | Command::Leave { started, .. } | Command::Await { started, .. } => {
                    numbers.time(started);
                }
                Command::Acquire(acquire) => acquire.visit(numbers),
                Command::Downgrade(downgrade) => downgrade.visit(numbers),
                Command::Release { release, .. } => release.visit(numbers),
                Command::Index(index) => index.visit(numbers),
                Command::Call(call) => call.visit(numbers),
                Command::Read(reading) => reading.visit(numbers),
                Command::Mark(marking) => marking.visit(numbers),
            }
        }
        if let Some(examine) = &mut self.background.examining {
            examine.visit(numbers);
        }
        if let Some(release) = &mut self.background.running {
            release.visit(numbers);
        }
        for (due, _, release) in &mut self.background.waiting {
            numbers.time(due);
            release.visit(numbers);
        }
        self.main.visit(numbers);
    }
}
