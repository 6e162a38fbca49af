//! The simulator's side of a trial.

use crate::aim;
use crate::follower::Follower;
use crate::observation::Observation;
use crate::trial::Trial;
use lease_core::api::{EngineEvent, LsId, Task};
use model::holders::{Holders, Protected, Step};
use model::lvm::{LvmStep, Outcome, WriteStage};
use model::setup::{Host, LockspaceIx};
use model::{Event, Instant, Setup, Sink};
use scenarios::{Case, RunRequest, Scenario};
use std::collections::BTreeMap;

impl Trial {
    /// How many simulated runs make the prediction.
    pub const PREDICTIONS: u64 = 100;

    /// Runs the trial in the simulator. No violation ends the run, as none ends that of the cluster.
    pub fn simulate(&self, seed: u64) -> Observation {
        let (scenario, hits) = aim::place(&self.scenario, &self.aims, self.profile, seed);
        let case = Case { blind: true, ..Case::new(&scenario, self.profile, seed) };
        let mut observer = Observer::new(&case.setup, &scenario);
        let mut hits: Vec<_> = self.aims.iter().zip(hits).collect();
        hits.sort_by_key(|(_, hit)| hit.at);
        for (aim, hit) in hits {
            observer.follower.at(hit.at).is_hit(aim.host, scenario.script[aim.fault].word, hit.age);
        }
        RunRequest::of(&case).sink(&mut observer).run();
        observer.follower.at(self.duration());
        observer.follower.end()
    }
}

/// Passes the events of a simulated run to a follower.
pub(crate) struct Observer<'a> {
    pub(crate) follower: Follower<'a>,
    setup: &'a Setup,
    /// When the cluster stops. A simulated run with limits on harm may last longer.
    end: u64,
    holders: Holders,
    lockspaces: Lockspaces,
}

/// The lockspaces by the numbers that each daemon has given them.
#[derive(Default)]
pub(crate) struct Lockspaces(BTreeMap<(Host, LsId), LockspaceIx>);

impl Lockspaces {
    pub(crate) fn follow(&mut self, event: &Event, setup: &Setup) {
        if let Event::ReadIssued { host, task: Task::Lockspace(id), disk, offset, .. } = *event
            && let Some(lockspace) = setup.lockspace_at(disk, offset)
        {
            self.0.insert((host, id), lockspace);
        }
    }

    /// Returns a lockspace that the host has begun to read.
    pub(crate) fn get(&self, host: Host, id: LsId) -> LockspaceIx {
        self.0[&(host, id)]
    }
}

impl<'a> Observer<'a> {
    pub(crate) fn new(setup: &'a Setup, scenario: &'a Scenario) -> Observer<'a> {
        Observer {
            follower: Follower::new(setup, &scenario.lvm),
            setup,
            end: scenario.run.duration.low,
            holders: Holders::default(),
            lockspaces: Lockspaces::default(),
        }
    }
}

impl Sink for Observer<'_> {
    fn event(&mut self, Instant(now): Instant, event: &Event) {
        if now > self.end {
            return;
        }
        let is_plain = self.follower.is_plain();
        let follower = &mut self.follower;
        for change in self.holders.follow(Instant(now), event, self.setup) {
            if let (Protected::Lease(resource) | Protected::Volume(resource), Step::Killed) = (change.it, change.step)
                && change.it.is_measured(self.setup)
            {
                follower.at(now).kills_user(change.holder.host, resource);
            }
        }
        self.lockspaces.follow(event, self.setup);
        match *event {
            Event::Engine { host, event: EngineEvent::Killing { lockspace, failed: true } } => {
                follower.at(now).loses_lockspace(host, self.lockspaces.get(host, lockspace));
            }
            Event::VolumeWrite { host, lock, stage: WriteStage::Failed, .. } => {
                follower.at(now).failed_to_write(host, lock);
            }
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
