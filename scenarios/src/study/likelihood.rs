//! Estimates from which moment a violation was certain. Repeats a run up to some action, and continues many times with
//! new random choices. The result is a hint, not a proof: earlier choices may matter only together with later ones.

use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::context::RandomStreams;

/// Repeats the run of a case `tries` times. Each repetition shares the fraction `part / parts` of the original's
/// actions, and then makes new random choices. Returns how many repetitions violate the same invariant as the original.
pub fn count_same_failures(case: &Case<'_>, part: u64, parts: u64, tries: u64) -> u64 {
    let mut nothing = ();
    let mut whole = Simulation::new(case, &mut nothing);
    whole.run_until(u64::MAX);
    let whole = whole.outcome();
    // The last action is the violation itself, so it is never shared.
    let shared_actions = whole.actions.saturating_sub(1) * part / parts;
    let ends_alike = |repetition: &u64| {
        let mut nothing = ();
        let mut simulation = Simulation::new(case, &mut nothing);
        simulation.run_until(shared_actions);
        // These seeds count down from the largest, far from those of ordinary runs.
        simulation.dice = RandomStreams::new(u64::MAX - repetition);
        simulation.run_until(u64::MAX);
        simulation.outcome().verdict.property() == whole.verdict.property()
    };
    (0..tries).filter(ends_alike).count() as u64
}
