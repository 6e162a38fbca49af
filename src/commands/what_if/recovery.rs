//! Tells a recovery that never comes from one that the end of the run has cut short.

use model::harm::Downtime;
use reports::account::Harm;
use scenarios::Scenario;
use std::collections::BTreeMap;
use tune::scripted::recovery_micros;

/// By chance, a few unfinished downtimes exceed all finished ones, however many runs there are.
const OVERDUE_RUNS_MIN: usize = 8;

/// Compared runs last long enough for a takeover after the script. But random faults go on to the end, so with those, an
/// unfinished downtime counts only if it is longer than a takeover, and than any from which the same thing has recovered.
pub(super) fn fails(runs: &[Harm], scenario: &Scenario) -> bool {
    let mut longest = BTreeMap::new();
    if scenario.has_random_faults() {
        for down in runs.iter().flat_map(|run| &run.details.downtimes) {
            let micros = longest.entry(down.it).or_insert_with(|| recovery_micros(scenario));
            if down.is_over {
                *micros = down.micros().max(*micros);
            }
        }
    }
    let is_overdue = |down: &Downtime| !down.is_over && longest.get(&down.it).is_none_or(|most| down.micros() > *most);
    runs.iter().filter(|run| run.details.downtimes.iter().any(is_overdue)).count() >= OVERDUE_RUNS_MIN
}
