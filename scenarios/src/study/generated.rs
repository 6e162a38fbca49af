//! Campaigns over generated scenarios: each seed draws a scenario, and runs it once.

use crate::generate::generated_like;
use crate::run::simulate::Outcome;
use crate::study::campaign::{Campaign, GoOn, Summary, Unrepeatable, run_each, run_seed, with_summary};
use crate::study::guided::run_expedition;
use model::Sink;
use std::borrow::Cow;

/// Runs a campaign like [`run_campaign_while`](crate::run_campaign_while), in which each seed runs the scenario that it
/// draws. The campaign's own scenario is only their template: see [`generated_like`].
pub fn run_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    run_each(campaign, keep_going, &|seed| run_generated_seed(campaign, seed, &mut (), go_on), each)
}

/// Does what [`run_first_seed`](crate::run_first_seed) does, with the scenario that the seed draws.
pub fn run_first_generated_seed(campaign: &Campaign<'_>, sink: &mut dyn Sink, go_on: GoOn<'_>) -> (Outcome, Summary) {
    with_summary(campaign, run_generated_seed(campaign, campaign.seeds.start, sink, go_on))
}

fn run_generated_seed(
    campaign: &Campaign<'_>,
    seed: u64,
    sink: &mut dyn Sink,
    go_on: GoOn<'_>,
) -> (Outcome, Option<Unrepeatable>) {
    let scenario = &generated_like(campaign.scenario, seed);
    let (outcome, unrepeatable) = run_seed(&Campaign { scenario, ..campaign.clone() }, seed, sink, go_on);
    (with_fired_faults(outcome), unrepeatable)
}

/// Runs a guided search like [`run_guided_campaign`](crate::run_guided_campaign), in which each seed of an expedition
/// draws its own scenario.
pub fn run_guided_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    let scenario_of = |seed| Cow::Owned(generated_like(campaign.scenario, seed));
    let run = |number| (with_fired_faults(run_expedition(campaign, number, &scenario_of, go_on)), None);
    run_each(campaign, keep_going, &run, each)
}

/// Counts only the faults as enabled that have happened. No author expects a fault of a generated scenario to happen,
/// so one that does not is no gap in the test.
fn with_fired_faults(mut outcome: Outcome) -> Outcome {
    outcome.fired.iter().for_each(|(fault, times)| outcome.enabled.set(fault, times > 0));
    outcome
}
