//! The bound on *interruptions*: steps of another host while the last one that acted still awaits an I/O.
//!
//! Most races need few of them, so the bound lets a search of three hosts with faults end. A late write lands at any
//! time, and interrupts no host.

use super::{Ballots, Kind, Move, Row};
use crate::checker::Bound;
use std::sync::atomic::Ordering;

/// Without the bound, each state has the default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Turn {
    /// The last host that acted, if it awaits an I/O.
    running: Option<u8>,
    interruptions: u8,
}

impl Turn {
    /// Returns its part of a fingerprint: zero for the default.
    #[inline]
    pub(super) fn bits(self) -> u64 {
        u64::from(self.interruptions) << 8 | self.running.map_or(0, |host| u64::from(host) + 1)
    }

    fn is_interrupted_by(self, host: u8, kind: Kind) -> bool {
        self.running.is_some_and(|running| running != host) && !kind.is_of_disk()
    }
}

impl Ballots {
    /// Whether the bound allows this step.
    #[inline]
    pub(super) fn has_turn(&self, turn: Turn, host: u8, kind: Kind) -> bool {
        let is_beyond = turn.is_interrupted_by(host, kind) && Some(turn.interruptions) == self.interruptions;
        if is_beyond && !self.has_reached_bound.load(Ordering::Relaxed) {
            self.has_reached_bound.store(true, Ordering::Relaxed);
        }
        !is_beyond
    }

    /// Gives the state after `action` its turn.
    #[inline]
    pub(super) fn with_turn(&self, mut next: Row, before: Turn, action: Move) -> Row {
        if self.interruptions.is_some() {
            let awaits_io =
                |host: &u8| self.host_at(&next, usize::from(*host)).flights.iter().any(|flight| !flight.late);
            let running = if action.kind.is_of_disk() { before.running } else { Some(action.host) };
            let interruptions = before.interruptions + u8::from(before.is_interrupted_by(action.host, action.kind));
            next.turn = Turn { running: running.filter(awaits_io), interruptions };
        }
        next
    }

    pub(super) fn bound_of_turns(&self) -> Option<Bound> {
        let most = self.interruptions?;
        let what =
            format!("at most {most} interruption{} of a host that awaits an I/O", if most == 1 { "" } else { "s" });
        Some(Bound { what, reached: self.has_reached_bound.load(Ordering::Relaxed) })
    }
}
