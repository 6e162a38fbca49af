//! A *hard case* is a run that a file allows, and that even draws would hardly ever give: values lie at the ends of their
//! ranges, and random faults come in close pairs.
//!
//! A block of seeds stands for these runs. So a seed alone repeats one, and it can be a witness like any other.

use crate::moments;
use crate::random::HARD_SEEDS;
use crate::scenario::Scenario;
use std::ops::Range;

/// A limit is often missed only at some moments between two renewals, so a file with limits gets a hard case for each
/// seed. Any other file gets one for so many seeds.
const SEEDS_PER_CASE: u64 = 4;

pub fn is_hard(seed: u64) -> bool {
    HARD_SEEDS.contains(&seed)
}

/// Returns the hard cases that go with these seeds.
pub fn beside(scenario: &Scenario, seeds: &Range<u64>) -> Range<u64> {
    let half = (HARD_SEEDS.end - HARD_SEEDS.start) / 2;
    let count = if is_hard(seeds.start) { 0 } else { seeds.end.saturating_sub(seeds.start) };
    let count = if moments::has_limits(scenario) { count } else { count.div_ceil(SEEDS_PER_CASE) };
    let first = HARD_SEEDS.start + seeds.start % half;
    first..first + count.min(half)
}

/// Returns the scenario whose times the script of a hard case has. `None`: it has those of the file.
pub fn moved(scenario: &Scenario, seed: u64) -> Option<Scenario> {
    // Even and odd seeds take their ends differently, and each kind must meet all moments.
    (is_hard(seed) && moments::must_try_all(scenario))
        .then(|| moments::delayed(scenario, moments::delay_of_seed(scenario, seed / 2)))
}
