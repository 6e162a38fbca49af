//! A host's CLOCK_MONOTONIC as a function of true time. The function is a straight line until something changes the
//! clock.
//!
//! All arithmetic uses integers. [`HostClock::at`] rounds down and [`HostClock::first_showing`] rounds up, so that both
//! agree to the microsecond.
//!
//! True time is an [`Instant`]. A [`Time`] is what a host's clock shows.

use crate::instant::Instant;
use lease_core::numbers::{Span, Time};

/// The rate of a clock is given in parts per million.
const MILLION: u64 = 1_000_000;

/// The clock of one host since its last change.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct HostClock {
    /// The true time of the last change.
    pub from_true: Instant,
    /// The time that the clock showed then.
    pub from_host: Time,
    /// How much faster than true time the clock runs, in parts per million. Always above -1,000,000.
    pub ppm: i32,
    /// Whether the clock stands still at `from_host`.
    pub stopped: bool,
}

impl HostClock {
    /// Creates a running clock that shows `time` at `at`.
    pub const fn starting(at: Instant, time: Time, ppm: i32) -> HostClock {
        HostClock { from_true: at, from_host: time, ppm, stopped: false }
    }

    /// Returns the time that the clock shows at `at`, which must not be before [`HostClock::from_true`].
    #[inline]
    pub fn at(&self, at: Instant) -> Time {
        if self.stopped {
            return self.from_host;
        }
        let passed = at.micros_since(self.from_true);
        let shown = if self.ppm == 0 { passed } else { scaled(passed, self.rate(), MILLION, Round::Down) };
        self.from_host.after(Span::from_micros(shown))
    }

    /// Returns the first true time at which the clock shows `time` or more: [`HostClock::from_true`] if the clock had
    /// reached `time` by its last change, [`Instant::NEVER`] if it has stopped before `time`.
    #[inline]
    pub fn first_showing(&self, time: Time) -> Instant {
        let ahead = time.since(self.from_host).micros();
        if ahead == 0 {
            return self.from_true;
        }
        if self.stopped {
            return Instant::NEVER;
        }
        let passed = if self.ppm == 0 { ahead } else { scaled(ahead, MILLION, self.rate(), Round::Up) };
        self.from_true.after_micros(passed)
    }

    /// Returns a clock that shows the same times as this clock from `at` on, but whose last change is at `at`. The
    /// caller can then change its rate, stop it or let it jump, with effect from `at`.
    pub fn rebased(&self, at: Instant) -> HostClock {
        HostClock { from_true: at, from_host: self.at(at), ..*self }
    }

    /// Returns how many microseconds this clock advances in a second of true time.
    #[inline]
    fn rate(&self) -> u64 {
        let rate = i64::from(self.ppm) + MILLION as i64;
        assert!(rate > 0, "a clock runs forwards");
        rate as u64
    }
}

/// The direction in which [`scaled`] rounds.
#[derive(Clone, Copy)]
enum Round {
    Down,
    Up,
}

/// Returns `value * numerator / denominator`, rounded as `round` says, but at most `u64::MAX`.
#[inline]
fn scaled(value: u64, numerator: u64, denominator: u64, round: Round) -> u64 {
    // For times of several weeks, the product fits into 64 bits, and 64-bit division is much faster than 128-bit
    // division.
    if let Some(product) = value.checked_mul(numerator) {
        return match round {
            Round::Down => product / denominator,
            Round::Up => product.div_ceil(denominator),
        };
    }
    let product = u128::from(value) * u128::from(numerator);
    let quotient = match round {
        Round::Down => product / u128::from(denominator),
        Round::Up => product.div_ceil(u128::from(denominator)),
    };
    u64::try_from(quotient).unwrap_or(u64::MAX)
}
