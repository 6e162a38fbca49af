//! Tells a recovery that never comes from one that the end of the run has cut short.

use model::holders::Protected;
use reports::account::Harm;
use scenarios::Scenario;
use std::collections::BTreeMap;
use tune::scripted::recovery_micros;

/// Returns the VMs and leases that fail to recover in some runs.
///
/// Random faults go on to the end, so with those, a downtime is overdue only after a fault and a recovery. The time for
/// the fault is capped, or a long one on any host would hide a stuck VM. A series of faults can take longer, so a
/// quarter of the unfinished downtimes must be overdue.
pub(super) fn stuck(runs: &[Harm], scenario: &Scenario) -> Vec<Protected> {
    let longest_fault = scenario.faults.iter().filter_map(|(_, wish)| Some(wish?.lasts.high)).max();
    let recovery = recovery_micros(scenario);
    let due = longest_fault.map_or(0, |micros| micros.min(recovery) + recovery);
    let mut unfinished = BTreeMap::<_, Vec<_>>::new();
    for run in runs {
        for down in run.details.downtimes.iter().filter(|down| !down.is_over && should_return(down.it, run, scenario)) {
            unfinished.entry(down.it).or_default().push(down.micros());
        }
    }
    unfinished.retain(|_, lengths| 4 * lengths.iter().filter(|micros| **micros > due).count() >= lengths.len());
    unfinished.into_keys().collect()
}

fn should_return(thing: Protected, run: &Harm, scenario: &Scenario) -> bool {
    match thing {
        // A volume that has lost its lock is meant to stay out of use.
        Protected::Volume(_) => false,
        // A scripted restart fits only the timeouts for which it was written.
        Protected::Machine(_) => scenario.manager.starts || run.details.kills.iter().all(|kill| kill.it != thing),
        _ => true,
    }
}
