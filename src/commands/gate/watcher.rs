//! Follows the fixed minimum of a gate: shows its progress and its first failure, and notes its runs for a baseline.

use super::baseline::runs::NotedRuns;
use crate::terminal::interrupt::may_go_on;
use crate::terminal::progress::Progress;
use harness::internal::gate::plan::Depth;
use harness::internal::supervisor::{Supervisor, Update};
use scenarios::origin::is_own;
use text::wrap::{self, WIDTH};

pub(super) struct Watcher<'a> {
    progress: Progress,
    depth: Depth,
    noted: Option<&'a NotedRuns>,
}

impl<'a> Watcher<'a> {
    pub(super) fn new(depth: Depth, noted: Option<&'a NotedRuns>, is_quiet: bool) -> Watcher<'a> {
        Watcher { progress: Progress::new("seeds", None, is_quiet), depth, noted }
    }
}

impl Supervisor for Watcher<'_> {
    fn may_begin(&self) -> bool {
        self.progress.may_begin()
    }

    fn may_go_on(&self) -> bool {
        self.progress.may_go_on()
    }

    fn update(&self, update: Update<'_>) {
        if let (Some(noted), Update::Run(subject, options, outcome)) = (self.noted, &update) {
            noted.add(*subject, options, outcome);
        }
        match update {
            // The answer about a user's file in the quick gate follows soon, and describes the failure.
            Update::Failure(check) if self.depth == Depth::Deep || !is_own(check.scenario) => {
                let (name, what) = (&check.scenario.name, check.title(&may_go_on));
                let text = format!("A first failure is in the scenario {name}: {what}.\n  again: {}", check.again());
                self.progress.add_failure(wrap::lines(&text, WIDTH).trim_end());
            }
            other => self.progress.update(other),
        }
    }
}
