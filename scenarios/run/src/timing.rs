//! The times of a run that are not simply drawn from the file's ranges.

use lease_core::api::Task;
use model::Instant;
use scenario_file::random::Range;
use scenario_file::scenario::Scenario;
use scenario_file::timers::SECOND;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(crate) struct Timing {
    /// The scenario whose script and duration the run has. `None`: that of the case.
    pub(crate) timetable: Option<Arc<Scenario>>,
    /// A time at which wdmd tests, and with that all others. `None`: each test is drawn.
    pub(crate) wdmd_test: Option<Instant>,
    pub(crate) wakes: Wakes,
}

/// Where in its range each wake-up of sanlock comes. Together they move a cliff by about a second.
#[derive(Clone, Copy, Default)]
pub(crate) enum Wakes {
    #[default]
    Drawn,
    /// That delays each renewal, each kill, and the disarming of the watchdog.
    Latest,
    /// The main loop comes first, so it finds a lease expired before a late renewal has saved it.
    LatestButMainLoop,
}

impl Timing {
    /// Returns when a task wakes, if it may do so within `due`. `None`: that time is drawn.
    pub(crate) fn wake(&self, task: Task, due: Range) -> Option<Instant> {
        match (self.wakes, task) {
            (Wakes::Drawn, _) => None,
            (Wakes::LatestButMainLoop, Task::Main) => Some(Instant(due.low)),
            (Wakes::Latest | Wakes::LatestButMainLoop, _) => Some(Instant(due.high)),
        }
    }

    /// Returns when a wdmd with this `interval` tests, if it may do so within `due`. `None`: that time is drawn.
    pub(crate) fn next_test(&self, due: Range, interval_seconds: u64) -> Option<Instant> {
        let interval = interval_seconds * SECOND;
        let wait = (self.wdmd_test?.0 % interval + interval - due.low % interval) % interval;
        Some(Instant(due.high.min(due.low + wait)))
    }
}
