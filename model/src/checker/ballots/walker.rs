//! Chooses the moves of a random walk.
//!
//! A uniform choice would use up all faults within a few steps, and never let one host overtake another by a whole
//! ballot. So a host keeps acting for a while, faults are rare, and each walk has its own rates for both. The choices
//! depend only on the seed of the walk.

use super::sizes::HOSTS;
use super::{Kind, Move};
use crate::checker::intern::mix;

/// One step in so many changes the acting host.
const BURSTS: [u64; 4] = [3, 6, 12, 24];
/// One step in so many is a fault.
const CALM_STEPS: [u64; 3] = [6, 15, 40];

pub(in crate::checker) struct Walker {
    counter: u64,
    burst: u64,
    calm_steps: u64,
    /// The index of the acting host, or [`HOSTS`] for the disk.
    actor: u8,
}

fn actor_of(step: Move) -> u8 {
    if step.kind.is_of_disk() { HOSTS as u8 } else { step.host }
}

impl Walker {
    pub(in crate::checker) fn new(seed: u64) -> Walker {
        let mut walker = Walker { counter: mix(seed), burst: 0, calm_steps: 0, actor: HOSTS as u8 };
        walker.burst = BURSTS[walker.below(BURSTS.len() as u64) as usize];
        walker.calm_steps = CALM_STEPS[walker.below(CALM_STEPS.len() as u64) as usize];
        walker
    }

    fn below(&mut self, count: u64) -> u64 {
        self.counter = self.counter.wrapping_add(0x9e37_79b9_7f4a_7c15);
        (mix(self.counter) >> 16) % count
    }

    /// Returns the index of one of the moves that are wanted, if there is any.
    fn pick(&mut self, moves: &[Move], is_wanted: impl Fn(Move) -> bool) -> Option<usize> {
        let mut wanted = (0..moves.len()).filter(|index| is_wanted(moves[*index]));
        let count = wanted.clone().count().max(1);
        wanted.nth(self.below(count as u64) as usize)
    }

    /// Returns the index of the next move. There must be one.
    pub(in crate::checker) fn choose(&mut self, moves: &[Move]) -> usize {
        let actor = self.actor;
        let awaits_io = moves.iter().any(|step| step.host == actor && matches!(step.kind, Kind::Io(_)));
        let chosen = if self.below(self.calm_steps) == 0 {
            self.pick(moves, |step| step.host == actor && step.kind.uses_up_fault())
        } else if self.below(if awaits_io { self.burst } else { 2 }) == 0 {
            self.pick(moves, |step| actor_of(step) != actor && !step.kind.uses_up_fault())
        } else {
            None
        };
        let chosen = chosen
            .or_else(|| self.pick(moves, |step| actor_of(step) == actor && !step.kind.uses_up_fault()))
            .or_else(|| self.pick(moves, |step| !step.kind.uses_up_fault()))
            .unwrap_or(0);
        self.actor = actor_of(moves[chosen]);
        chosen
    }
}
