//! Picks values for what must not matter. Each sequence follows from the content of a state, so there is no seed.

use crate::checker::ballots::host::NOON;
use crate::checker::intern::{content_hash, mix};
use lease_core::numbers::Stamp;
use std::hash::Hash;
use std::sync::Arc;

pub(super) struct Dice(u64);

/// The powers of two at which a narrower type would wrap or round.
pub(super) const WIDTHS: [u32; 6] = [8, 15, 16, 31, 32, 53];

/// How many bytes the checksum covers, with itself.
const CHECKED_IN_BLOCK: usize = 52;
const CHECKED_IN_RECORD: usize = 172;

impl Dice {
    pub(super) fn of(content: &impl Hash) -> Dice {
        Dice(content_hash(content))
    }

    pub(super) fn below(&mut self, end: u64) -> u64 {
        self.0 = mix(self.0);
        ((u128::from(self.0) * u128::from(end)) >> 64) as u64
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }

    /// Prefers the two ends, which are included.
    pub(super) fn within(&mut self, low: u64, high: u64) -> u64 {
        let (any, near) = (self.below(high - low + 1), self.below((high - low + 1).min(4)));
        self.pick(&[low, high, high - near, low + any])
    }

    /// Returns a distance between two counters that advance by `unit`, in those units.
    pub(super) fn gap(&mut self, unit: u64) -> u64 {
        match self.below(8) {
            0..4 => 1,
            4 => 2,
            5 => 1 + self.below(20),
            6 => 1 << self.below(33),
            _ => 1 + (1 << self.pick(&WIDTHS)) / unit,
        }
    }

    /// Returns ascending counters from `lowest` on, or from just below a power of two, in multiples of `unit`.
    pub(super) fn ladder(&mut self, count: usize, lowest: u64, unit: u64) -> Vec<u64> {
        let starts = [lowest, self.below(1100), ((1 << self.pick(&WIDTHS)) / unit).saturating_sub(self.below(3))];
        let first = self.pick(&starts).max(lowest);
        std::iter::successors(Some(first), |before| Some(before + self.gap(unit))).take(count).collect()
    }

    /// Hosts' clocks are unrelated, so a stamp may lie on either side of this host's time.
    pub(super) fn stamp(&mut self) -> Stamp {
        let (noon, gap) = (NOON.second().0, self.gap(1));
        Stamp(self.pick(&[noon, noon + gap, noon.saturating_sub(gap).max(1), gap]))
    }

    /// Returns a block that fails its checksum, and cannot be taken for one that was never written.
    pub(super) fn damaged_block(&mut self, block: &[u8]) -> Arc<[u8]> {
        let is_written =
            |bytes: &Arc<[u8]>| bytes[..24].iter().chain(&bytes[40..CHECKED_IN_BLOCK]).any(|byte| *byte != 0);
        std::iter::repeat_with(|| self.damaged(block, CHECKED_IN_BLOCK, None)).find(is_written).expect("it goes on")
    }

    /// Returns a leader or a delta lease that fails its checksum. The field at offset `cleared` is zero, if one is given.
    pub(super) fn damaged_record(&mut self, record: &[u8], cleared: Option<u8>) -> Arc<[u8]> {
        self.damaged(record, CHECKED_IN_RECORD, cleared)
    }

    /// Flips a bit among the first `checked` bytes, or fills some of their words with zeros or ones. May also fill
    /// the whole sector, or put garbage behind those bytes.
    fn damaged(&mut self, record: &[u8], checked: usize, cleared: Option<u8>) -> Arc<[u8]> {
        let mut intact = record.to_vec();
        intact.resize(intact.len().max(checked), 0);
        let (mut bytes, words) = (intact.clone(), checked as u64 / 4);
        cleared.into_iter().for_each(|at| bytes[at.into()..][..4].fill(0));
        while bytes == intact || cleared.is_none() && self.one_in(3) {
            let first = self.within(0, words - 1);
            let range = 4 * first as usize..4 * self.within(first + 1, words) as usize;
            match self.below(4) {
                0 => bytes[self.below(checked as u64) as usize] ^= 1 << self.below(8),
                1 => bytes[range].fill(0xff),
                _ => bytes[range].fill(0),
            }
        }
        match self.below(8) {
            _ if cleared.is_some() => {}
            0 => bytes = vec![self.pick(&[0xff, 0xff, 0xaa, 0x01]); self.pick(&[512, 512, 256])],
            1 => _ = bytes.splice(checked.., (checked..256).map(|_| self.below(256) as u8)),
            _ => {}
        }
        bytes.into()
    }
}
