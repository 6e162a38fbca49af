//! What an engine can know about the life of another host.

use super::dice::Dice;
use crate::checker::ballots::host::{BallotHost, NOON};
use lease_core::format::DeltaLease;
use lease_core::numbers::{Generation, Numbers, Second, Stamp};
use std::cmp::Ordering;

const LONG_AGO: Second = Second(1);

/// What a host's last scan of the lockspace says about another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Life {
    /// Relative to the present one. A scan can be older than the last join, or newer than the read of the leader.
    generation: Ordering,
    pulse: Pulse,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Pulse {
    Unseen,
    Renews,
    /// It has not renewed since the scan before, but is not overdue.
    Quiet,
    Dead,
    Left,
}

impl Life {
    pub(super) fn all() -> impl Iterator<Item = Life> {
        let with_pulses = |generation| {
            [Pulse::Renews, Pulse::Quiet, Pulse::Dead, Pulse::Left].map(|pulse| Life { generation, pulse })
        };
        let seen = [Ordering::Less, Ordering::Equal, Ordering::Greater].into_iter().flat_map(with_pulses);
        seen.chain([Life { generation: Ordering::Equal, pulse: Pulse::Unseen }])
    }

    pub(super) fn any(dice: &mut Dice) -> Life {
        Life::all().nth(dice.below(Life::all().count() as u64) as usize).expect("it is one of them")
    }

    /// Whether it is possible only after the present generation has ended. A scan verifies no checksum, so it may show a
    /// free record or a later generation at any time.
    pub(super) fn is_over(self) -> bool {
        self.generation.is_eq() && self.pulse == Pulse::Dead
    }

    /// Returns the entry of the engine's table for the host with this record: what was seen, and when it last changed.
    pub(super) fn entry(self, mut record: DeltaLease, earlier: Generation) -> Option<(DeltaLease, Second)> {
        match self.generation {
            Ordering::Less => record.owner_generation = earlier,
            Ordering::Equal => {}
            Ordering::Greater => record.owner_generation = record.owner_generation.next(),
        }
        Some(match self.pulse {
            Pulse::Unseen => return None,
            Pulse::Renews => (record, NOON.second()),
            Pulse::Quiet => (record, Second(NOON.second().0 - 1)),
            Pulse::Dead => (record, LONG_AGO),
            Pulse::Left => (DeltaLease { timestamp: Stamp::FREE, ..record }, LONG_AGO),
        })
    }
}

/// Lets more time pass than any owner may stay silent.
struct LongWait;

impl Numbers for LongWait {
    fn second(&mut self, second: &mut Second) {
        *second = LONG_AGO.min(*second);
    }
}

impl BallotHost {
    pub(super) fn wait_long(&mut self) {
        self.engine.iter_mut().for_each(|engine| engine.visit_acquires(&mut LongWait));
    }

    pub(super) fn assume_scanned(&mut self, table: &[(DeltaLease, Second)]) {
        self.engine.iter_mut().for_each(|engine| engine.assume_scanned(NOON.second(), table));
    }
}
