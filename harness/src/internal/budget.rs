//! The time limit of `--budget`, together with the user's interrupt. When either comes, no new work begins, and work
//! that has begun must end soon.

use crate::internal::stopwatch::Stopwatch;
use crate::internal::supervisor::Supervisor;
use std::time::Duration;

/// After the limit, work that has begun gets this time to end, so that short runs are complete.
const GRACE: Duration = Duration::from_secs(1);

/// A time limit that is running.
#[derive(Clone, Copy)]
pub struct Budget {
    watch: Stopwatch,
    /// `None`: only an interrupt ends the work.
    limit: Option<Duration>,
}

impl Budget {
    pub fn start(limit: Option<Duration>) -> Budget {
        Budget { watch: Stopwatch::start(), limit }
    }

    /// Returns the time until the limit. `None`: there is no limit.
    pub fn left(&self) -> Option<Duration> {
        self.limit.map(|limit| limit.saturating_sub(self.watch.elapsed()))
    }

    /// Returns the budget for work that begins now, even if the limit has passed. That work has its own grace.
    pub fn rest(&self) -> Budget {
        Budget::start(self.left())
    }

    pub fn may_begin(&self, supervisor: &dyn Supervisor) -> bool {
        self.left() != Some(Duration::ZERO) && supervisor.may_begin()
    }

    /// Whether work that has begun may continue.
    pub fn may_go_on(&self, supervisor: &dyn Supervisor) -> bool {
        self.limit.is_none_or(|limit| self.watch.elapsed() < limit.saturating_add(GRACE)) && supervisor.may_go_on()
    }
}
