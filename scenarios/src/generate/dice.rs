//! The random choices of the generator.

use scenario_file::random::{RandomStream, Range};
use std::cell::RefCell;

/// A second, in the milliseconds in which the generator counts all times.
pub(super) const SECOND: u64 = 1_000;

/// A stream of random numbers. Its methods do not borrow it mutably, so one draw can be an argument of another.
pub(super) struct Dice(RefCell<RandomStream>);

impl Dice {
    pub(super) fn new(seed: u64) -> Dice {
        Dice::for_purpose(seed, "generated scenario")
    }

    /// Returns dice that are independent of those for any other purpose.
    pub(super) fn for_purpose(seed: u64, purpose: &str) -> Dice {
        Dice(RefCell::new(RandomStream::new(seed, purpose)))
    }

    /// Draws a number from `low` to `high`, both included.
    pub(super) fn between(&self, low: u64, high: u64) -> u64 {
        self.0.borrow_mut().within(Range::new(low, high))
    }

    /// Returns true once in `n` calls on average.
    pub(super) fn one_in(&self, n: u64) -> bool {
        self.0.borrow_mut().one_in(n)
    }

    /// Draws one of these values, of which there must be at least one. A value that is listed twice is twice as likely.
    pub(super) fn pick<T: Copy>(&self, values: &[T]) -> T {
        *self.among(values)
    }

    /// Like [`Dice::pick`], for values that cannot be copied.
    pub(super) fn among<'a, T>(&self, values: &'a [T]) -> &'a T {
        &values[self.between(0, values.len() as u64 - 1) as usize]
    }

    pub(super) fn word(&self, words: &'static str) -> &'static str {
        self.pick(&words.split_whitespace().collect::<Vec<_>>())
    }

    pub(super) fn rarely<T: Copy>(&self, n: u64, values: &[T]) -> Option<T> {
        self.one_in(n).then(|| self.pick(values))
    }

    /// Draws `count` different values, or all if there are fewer.
    pub(super) fn several<T: Copy + PartialEq>(&self, count: usize, values: &[T]) -> Vec<T> {
        let (mut left, mut drawn) = (values.to_vec(), Vec::new());
        while drawn.len() < count && !left.is_empty() {
            let value = self.pick(&left);
            left.retain(|other| *other != value);
            drawn.push(value);
        }
        drawn
    }

    /// Draws one of these times, or a little less or more.
    pub(super) fn near(&self, times: &[u64]) -> u64 {
        self.pick(times).saturating_add_signed(self.pick(&[-1_000, -500, -100, -1, 0, 0, 0, 1, 100, 500, 1_000]))
    }
}
