//! The share of the VMs, volumes or leases of many runs that can work, over the time since the first of a run went
//! down.

use crate::account::Harm;
use scenarios::Scenario;

/// The downtimes of many runs of one scenario on one axis, in seconds.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Availability {
    /// The beginning and the end of each. `None`: it outlasted its run.
    down: Vec<(f64, Option<f64>)>,
    /// How many things all runs have together.
    things: usize,
    /// How often one was killed, or lost its lock.
    pub kills: usize,
}

impl Availability {
    pub fn of(runs: &[Harm], scenario: &Scenario) -> Availability {
        let counts = [scenario.lvm.volumes.len(), scenario.vms.len(), scenario.resources.len()];
        let mut down = Vec::new();
        for run in runs {
            let downtimes = &run.details.downtimes;
            let Some(first) = downtimes.iter().map(|downtime| downtime.from).min() else { continue };
            let seconds = |at: model::Instant| at.micros_since(first) as f64 / 1e6;
            down.extend(
                downtimes
                    .iter()
                    .map(|downtime| (seconds(downtime.from), downtime.is_over.then(|| seconds(downtime.to)))),
            );
        }
        let kills = runs.iter().map(|run| run.details.kills.len()).sum();
        Availability { down, kills, things: runs.len() * counts.into_iter().find(|count| *count > 0).unwrap_or(1) }
    }

    /// Returns the share that can work at a time, from 0 to 1. What was down at the end of its run stays down.
    pub fn at(&self, seconds: f64) -> f64 {
        let down = self.down.iter().filter(|(from, to)| *from <= seconds && to.is_none_or(|to| seconds < to));
        (1.0 - down.count() as f64 / self.things.max(1) as f64).max(0.0)
    }

    /// Returns the time of the last change. `None`: nothing was down.
    pub fn last_change(&self) -> Option<f64> {
        self.down.iter().map(|(from, to)| to.unwrap_or(*from)).reduce(f64::max)
    }
}
