//! Campaigns over generated scenarios: each seed draws a scenario, and runs it once.

use crate::generate::generated_like;
use crate::run::simulate::Outcome;
use crate::study::campaign::{Campaign, GoOn, Summary, run_each, run_seed, with_summary};
use crate::study::guided::run_expedition;
use model::Sink;
use model::excuse::Excused;
use model::harm::RunHarm;
use std::borrow::Cow;

/// Runs a campaign like [`run_campaign_while`](crate::run_campaign_while), in which each seed runs the scenario that it
/// draws. The campaign's own scenario is only their template: see [`generated_like`].
pub fn run_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    run_campaign_with_excuses(campaign, (true, false), keep_going, go_on, &mut |outcome, _| each(outcome)).0
}

/// Does what [`run_first_seed`](crate::run_first_seed) does, with the scenario that the seed draws.
pub fn run_first_generated_seed(campaign: &Campaign<'_>, sink: &mut dyn Sink, go_on: GoOn<'_>) -> (Outcome, Summary) {
    run_first_seed_with_harm(campaign, true, sink, go_on).0
}

/// Runs the first seed of a campaign of either kind, and also returns its harm.
pub fn run_first_seed_with_harm(
    campaign: &Campaign<'_>,
    is_generated: bool,
    sink: &mut dyn Sink,
    go_on: GoOn<'_>,
) -> ((Outcome, Summary), Option<RunHarm>) {
    let seed = campaign.seeds.start;
    let drawn = is_generated.then(|| generated_like(campaign.scenario, seed));
    let scenario = drawn.as_ref().unwrap_or(campaign.scenario);
    let (outcome, unrepeatable, harm) = run_seed(&Campaign { scenario, ..campaign.clone() }, seed, sink, go_on);
    let outcome = if is_generated { with_fired_faults(outcome) } else { outcome };
    (with_summary(campaign, (outcome, unrepeatable, None)), harm)
}

/// Runs a guided search like [`run_guided_campaign`](crate::run_guided_campaign), in which each seed of an expedition
/// draws its own scenario.
pub fn run_guided_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    run_campaign_with_excuses(campaign, (true, true), keep_going, go_on, &mut |outcome, _| each(outcome)).0
}

/// Runs a campaign of any kind, and also returns what its checks have not judged. `each` also receives the harm of
/// each run, unless the search is guided.
pub fn run_campaign_with_excuses(
    campaign: &Campaign<'_>,
    (is_generated, is_guided): (bool, bool),
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome, Option<&RunHarm>),
) -> (Summary, Excused) {
    let scenario_of = |seed| match is_generated {
        true => Cow::Owned(generated_like(campaign.scenario, seed)),
        false => Cow::Borrowed(campaign.scenario),
    };
    let run = |seed, excused: &mut Excused| {
        let (outcome, unrepeatable, harm) = match is_guided {
            true => (run_expedition(campaign, seed, &scenario_of, excused, go_on), None, None),
            false => run_seed(&Campaign { scenario: &scenario_of(seed), ..campaign.clone() }, seed, excused, go_on),
        };
        (if is_generated { with_fired_faults(outcome) } else { outcome }, unrepeatable, harm)
    };
    run_each(campaign, keep_going, &run, each)
}

/// Counts only the faults as enabled that have happened. No author expects a fault of a generated scenario to happen,
/// so one that does not is no gap in the test.
fn with_fired_faults(mut outcome: Outcome) -> Outcome {
    outcome.fired.iter().for_each(|(fault, times)| outcome.enabled.set(fault, times > 0));
    outcome
}
