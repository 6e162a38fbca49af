//! The random numbers of a run. A seed and the name of a purpose determine a stream of numbers. So a new use of random
//! numbers does not change the numbers of any other purpose.
//!
//! All numbers are integers, because floating-point results differ between machines. This module draws from ranges and
//! weights itself, because the distributions of a library may change with its version.
//!
//! This module is in this crate because scenario files state the ranges and probabilities.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// The seeds of the hard cases. No timestamp, date or build number falls into this block.
pub(crate) const HARD_SEEDS: std::ops::Range<u64> = 7_000_000_000_000..7_000_001_000_000;

/// A stream of random numbers for one purpose.
#[derive(Clone, Debug)]
pub struct RandomStream {
    stream: ChaCha8Rng,
    seed: u64,
}

/// A closed range of whole numbers. A single number is a range with two equal ends. Durations are in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Range {
    pub low: u64,
    /// Not less than `low`.
    pub high: u64,
}

/// A closed range of signed whole numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Signed {
    pub low: i32,
    pub high: i32,
}

impl Range {
    /// Returns the range that contains only `number`.
    #[inline]
    pub const fn exactly(number: u64) -> Range {
        Range { low: number, high: number }
    }

    /// Returns the range from `low` to `high`, both included.
    #[inline]
    pub const fn new(low: u64, high: u64) -> Range {
        assert!(low <= high, "a range runs upwards");
        Range { low, high }
    }

    /// Returns the range from `low` to `high` milliseconds, in microseconds.
    #[inline]
    pub const fn millis(low: u64, high: u64) -> Range {
        Range::new(low * 1_000, high * 1_000)
    }

    /// Returns the range from `low` to `high` seconds, in microseconds.
    #[inline]
    pub const fn secs(low: u64, high: u64) -> Range {
        Range::new(low * 1_000_000, high * 1_000_000)
    }
}

impl RandomStream {
    /// Creates the stream of `seed` for `purpose`.
    #[inline]
    pub fn new(seed: u64, purpose: &str) -> RandomStream {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        // Three hashes of the name fill the rest of the key. Each is FNV-1a with a rotation, and starts from the bits
        // of the golden ratio, changed by its lane.
        for (lane, bytes) in key[8..].as_chunks_mut::<8>().0.iter_mut().enumerate() {
            let mut folded = 0x9e37_79b9_7f4a_7c15 ^ lane as u64;
            for byte in purpose.bytes() {
                folded = (folded ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(23);
            }
            bytes.copy_from_slice(&folded.to_le_bytes());
        }
        RandomStream { stream: ChaCha8Rng::from_seed(key), seed }
    }

    /// Draws 64 random bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        self.stream.next_u64()
    }

    /// Draws 32 random bits.
    #[inline]
    pub fn bits32(&mut self) -> u32 {
        self.stream.next_u32()
    }

    /// Draws one of these values. `None` if there are none. Uses up one random number even then.
    pub fn one_of<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        let which = self.below(all.len().max(1) as u64);
        all.get(which as usize).copied()
    }

    /// Draws a number below `bound`, which must not be zero. The bias of the multiplication is below `bound / 2^64`.
    #[inline]
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "no number is below zero");
        ((u128::from(self.bits()) * u128::from(bound)) >> 64) as u64
    }

    /// Draws a number from the range.
    #[inline]
    pub fn within(&mut self, range: Range) -> u64 {
        match range.high - range.low {
            0 => range.low,
            // `width + 1` would overflow.
            u64::MAX => self.bits(),
            width => range.low + self.below(width + 1),
        }
    }

    /// Draws a setting or a time from a range of the file. A hard case takes either end.
    pub fn setting(&mut self, range: Range) -> u64 {
        self.hard_end().map_or_else(|| self.within(range), |is_high| if is_high { range.high } else { range.low })
    }

    pub fn signed_setting(&mut self, range: Signed) -> i32 {
        self.hard_end()
            .map_or_else(|| self.within_signed(range), |is_high| if is_high { range.high } else { range.low })
    }

    /// Draws the length of a fault or a repair from a range of the file. Every other hard case has the longest of all.
    pub fn length(&mut self, range: Range) -> u64 {
        if HARD_SEEDS.contains(&self.seed) && self.seed.is_multiple_of(2) { range.high } else { self.setting(range) }
    }

    /// Draws whether a hard case takes the upper end of a range. `None` for other seeds, which use up no number.
    pub(crate) fn hard_end(&mut self) -> Option<bool> {
        HARD_SEEDS.contains(&self.seed).then(|| self.one_in(2))
    }

    /// Draws a number from a range that may contain negative numbers.
    #[inline]
    pub fn within_signed(&mut self, range: Signed) -> i32 {
        let width = (i64::from(range.high) - i64::from(range.low)) as u64;
        (i64::from(range.low) + self.within(Range { low: 0, high: width }) as i64) as i32
    }

    /// Draws a number from the range. One draw in four returns an end of the range, because race conditions are most
    /// likely there.
    #[inline]
    pub fn within_or_at_an_end(&mut self, range: Range) -> u64 {
        if range.low == range.high {
            return range.low;
        }
        // The top three bits: one of eight values.
        match self.bits32() >> 29 {
            0 => range.low,
            1 => range.high,
            _ => self.within(range),
        }
    }

    /// Returns true once in `n` calls on average. If `n` is zero, never.
    #[inline]
    pub fn one_in(&mut self, n: u64) -> bool {
        n != 0 && self.below(n) == 0
    }

    /// Draws an index into `weights`, with a probability that is proportional to its weight. `None` if all weights are
    /// zero.
    #[inline]
    pub fn weighted(&mut self, weights: &[u32]) -> Option<usize> {
        let total = weights.iter().map(|weight| u64::from(*weight)).sum::<u64>();
        if total == 0 {
            return None;
        }
        // Subtract the weights in turn from a random point. The first one that no longer fits contains the point.
        let mut left = self.below(total);
        weights.iter().position(|weight| match left.checked_sub(u64::from(*weight)) {
            Some(rest) => {
                left = rest;
                false
            }
            None => true,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn purposes_are_independent_and_repeatable() {
        let draw = |seed, purpose| {
            let mut dice = RandomStream::new(seed, purpose);
            [dice.bits(), dice.bits(), dice.bits()]
        };
        assert_eq!(draw(7, "latency"), draw(7, "latency"));
        assert_ne!(draw(7, "latency"), draw(7, "faults"));
        assert_ne!(draw(7, "latency"), draw(8, "latency"));
    }

    #[test]
    fn every_number_of_a_small_range_comes() {
        let mut dice = RandomStream::new(1, "test");
        let mut seen = [0; 4];
        for _ in 0..400 {
            seen[(dice.within(Range::new(3, 6)) - 3) as usize] += 1;
        }
        assert!(seen.iter().all(|count| *count > 50), "{seen:?}");
    }

    #[test]
    fn weights_of_zero_are_never_drawn() {
        let mut dice = RandomStream::new(1, "test");
        assert_eq!(dice.weighted(&[0, 0]), None);
        assert!((0..100).all(|_| dice.weighted(&[0, 3, 0]) == Some(1)));
    }
}
