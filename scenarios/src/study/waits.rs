//! Statistics of waiting times over many runs, such as the times until a lease has its next owner. They are exact
//! counts in steps of a tenth of a second. So their sum does not depend on the order of the runs, or on how the runs
//! were divided among computers.

use scenario_run::losses::Wait;
use std::collections::BTreeMap;

/// The length of a step, in microseconds.
const STEP: u64 = 100_000;

/// A histogram of waiting times.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Waits {
    /// For each length in tenths of a second, how many waits ended after that time.
    pub over: BTreeMap<u32, u64>,
    /// For each length in tenths of a second, how many waits had lasted that long and still went on when their runs
    /// ended.
    pub longer: BTreeMap<u32, u64>,
}

/// The time that a given share of all waits did not exceed.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Quantile {
    /// The lower bound, in seconds.
    pub seconds: f64,
    /// The upper bound, in seconds. It is above `seconds` if some waits continued when their runs ended. `None`: so
    /// many waits continued that there is no upper bound.
    pub most: Option<f64>,
}

impl Waits {
    /// Counts one wait, rounded down to a tenth of a second. A length that does not fit counts as the largest that
    /// does.
    pub fn add(&mut self, wait: Wait) {
        let (steps, micros) = match wait {
            Wait::Over(micros) => (&mut self.over, micros),
            Wait::Longer(micros) => (&mut self.longer, micros),
        };
        *steps.entry(u32::try_from(micros / STEP).unwrap_or(u32::MAX)).or_default() += 1;
    }

    /// Adds the waits that `others` has counted to these.
    pub fn merge(&mut self, others: &Waits) {
        for (mine, theirs) in [(&mut self.over, &others.over), (&mut self.longer, &others.longer)] {
            for (steps, times) in theirs {
                *mine.entry(*steps).or_default() += times;
            }
        }
    }

    /// Returns the number of all waits, ended or not.
    pub fn count(&self) -> u64 {
        self.over.values().chain(self.longer.values()).sum()
    }

    /// Returns the time that this share (from 0 to 1) of all waits did not exceed. `None` if there are no waits.
    ///
    /// A wait that continued when its run ended may have ended at that moment or never. The result lies between these
    /// two cases.
    pub fn quantile(&self, share: f64) -> Option<Quantile> {
        // The position of the wanted wait among all, sorted by length and counted from 1.
        let rank = ((self.count() as f64 * share).ceil() as u64).max(1);
        let steps_at_rank = |waits: &BTreeMap<u32, u64>| {
            let mut so_far = 0;
            waits.iter().find_map(|(steps, times)| {
                so_far += times;
                (so_far >= rank).then_some(*steps)
            })
        };
        // For the lower bound, the unfinished waits end with their runs. For the upper bound, they never end.
        let mut all = self.over.clone();
        for (steps, times) in &self.longer {
            *all.entry(*steps).or_default() += times;
        }
        let seconds = |steps: u32| f64::from(steps) / 10.0;
        Some(Quantile { seconds: seconds(steps_at_rank(&all)?), most: steps_at_rank(&self.over).map(seconds) })
    }
}
