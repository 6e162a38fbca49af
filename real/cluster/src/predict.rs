//! The simulator's side of a trial.

use crate::observation::{Follower, Observation};
use crate::trial::Trial;
use model::lvm::{LvmStep, Outcome, WriteStage};
use model::{Event, Instant, Setup, Sink};
use scenarios::{Case, RunRequest};

impl Trial {
    /// How many simulated runs make the prediction.
    pub const PREDICTIONS: u64 = 100;

    /// Runs the trial in the simulator. No violation ends the run, as none ends that of the cluster.
    pub fn simulate(&self, seed: u64) -> Observation {
        let case = Case { blind: true, ..Case::new(&self.scenario, self.profile, seed) };
        let mut observer = Observer::new(&case.setup);
        RunRequest::of(&case).sink(&mut observer).run();
        observer.follower.at(self.duration());
        observer.follower.end()
    }
}

/// Passes the events of a simulated run to a follower.
pub(crate) struct Observer<'a> {
    pub(crate) follower: Follower<'a>,
}

impl<'a> Observer<'a> {
    pub(crate) fn new(setup: &'a Setup) -> Observer<'a> {
        Observer { follower: Follower::new(setup) }
    }
}

impl Sink for Observer<'_> {
    fn event(&mut self, Instant(now): Instant, event: &Event) {
        let is_plain = self.follower.is_plain();
        let follower = &mut self.follower;
        match *event {
            Event::UseBegins { host, resource, mode, .. } if is_plain => follower.at(now).has(host, resource, mode),
            Event::UseEnds { host, resource, .. } if is_plain => follower.at(now).loses(host, resource),
            Event::Lvm { host, step: LvmStep::Open { lock, mode } } => follower.at(now).has(host, lock, mode),
            Event::Lvm { host, step: LvmStep::Close { lock } } => follower.at(now).loses(host, lock),
            Event::Lvm { host, step: LvmStep::End { command, outcome } } => {
                follower.at(now).ended(host, command, outcome == Outcome::Done);
            }
            Event::VolumeWrite { host, lock, stage: WriteStage::Landed, .. } => follower.at(now).wrote(host, lock),
            Event::Down { host, by_watchdog } => follower.at(now).goes_down(host, by_watchdog),
            _ => {}
        }
    }
}
