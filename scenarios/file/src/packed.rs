//! Small forms of the values that a scenario has for each storage. It has room for all possible storages in itself, and
//! an unoptimised search for a remedy keeps about a hundred copies of it on a test's stack of 2 MiB.

use crate::delays::{Multipath, PathTimers, Retries};
use crate::random::Range;
use std::num::NonZeroU64;

/// A range whose absence takes no room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct PackedRange {
    low: u64,
    end: NonZeroU64,
}

impl PackedRange {
    pub(crate) fn new(range: Range) -> PackedRange {
        PackedRange { low: range.low, end: NonZeroU64::MIN.saturating_add(range.high) }
    }

    pub(crate) fn range(self) -> Range {
        Range { low: self.low, high: self.end.get() - 1 }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct PackedMultipath {
    /// `None`: a stated `fails_after` wins.
    retries: Option<Retries>,
    polling_interval: u16,
    fast_io_fail_tmo: u16,
}

impl PackedMultipath {
    pub(crate) fn new(retries: Option<Retries>, timers: PathTimers) -> PackedMultipath {
        let [polling_interval, fast_io_fail_tmo] =
            [timers.polling_interval, timers.fast_io_fail_tmo].map(|it| u16::try_from(it).unwrap_or(u16::MAX));
        PackedMultipath { retries, polling_interval, fast_io_fail_tmo }
    }

    pub(crate) fn timers(self) -> PathTimers {
        PathTimers::new(self.polling_interval.into(), self.fast_io_fail_tmo.into())
    }

    /// `None`: the wait does not follow from them.
    pub(crate) fn settings(self) -> Option<Multipath> {
        Some(Multipath::new(self.retries?, self.timers()))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_scenario_leaves_room_on_the_stack_of_a_test() {
        let bytes = size_of::<crate::scenario::Scenario>();
        assert!(bytes < 17_500, "{bytes}");
    }
}
