//! The released functions that make runs. Each wraps a [`RunRequest`] or a [`Study`], which the workspace uses itself.

use super::sinks::with_sink;
use crate::trace;
use crate::{Campaign, Case, GoOn, Outcome, ProfileName, RunRequest, Scenario, Study, Summary, Trace};
use model::{Instant, Sink};

/// Runs one seed of a scenario. `sink` receives all events. To repeat the run, its actions are enough.
///
/// # Panics
///
/// If `sink` panics.
#[track_caller]
pub fn simulate(scenario: &Scenario, profile: ProfileName, seed: u64, sink: &mut dyn Sink) -> Outcome {
    run_case(&Case::new(scenario, profile, seed), sink)
}

/// Runs a case. A failed assertion of the engine ends the run and becomes its verdict.
///
/// # Panics
///
/// If `sink` panics.
#[track_caller]
pub fn run_case(case: &Case<'_>, sink: &mut dyn Sink) -> Outcome {
    with_sink(sink, |sink| RunRequest::of(case).sink(sink).run().outcome)
}

/// Does what [`record`](crate::record()) does. `sink` receives all events, too.
pub fn record_with(case: &Case<'_>, sink: &mut dyn Sink) -> (Outcome, Trace) {
    with_sink(sink, |sink| trace::record::record_while(case, sink, &|| true))
}

/// Another name for [`run_case`].
pub fn run_case_dyn(case: &Case<'_>, sink: &mut dyn Sink) -> Outcome {
    run_case(case, sink)
}

/// Runs a case while `go_on` returns true: see [`RunRequest::go_on`].
pub fn run_while(case: &Case<'_>, sink: &mut dyn Sink, go_on: &mut dyn FnMut(Instant) -> bool) -> Outcome {
    with_sink(sink, |sink| RunRequest::of(case).sink(sink).go_on(go_on).run().outcome)
}

/// See [`RunRequest::past_violation`].
pub fn run_past_violation(
    case: &Case<'_>,
    actions: u64,
    digest: u64,
    sink: &mut dyn Sink,
    go_on: &mut dyn FnMut(Instant) -> bool,
) -> Option<Instant> {
    with_sink(sink, |sink| RunRequest::of(case).sink(sink).go_on(go_on).past_violation(actions, digest))
}

/// Returns whether a fault of the case hits a host that holds a lease or runs a VM. `None`: `go_on` has returned false
/// before the answer was known.
pub fn hits_a_holder(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<bool> {
    let report = RunRequest::of(case).go_on(|_| go_on()).run();
    (report.has_hit_holder || !report.outcome.stopped).then_some(report.has_hit_holder)
}

/// Runs a campaign until all seeds are run or `keep_going` returns false. `keep_going` is called before each seed.
/// `each` receives every outcome, in the order of the seeds.
pub fn run_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    outcomes_of(Study::of(campaign).may_begin(keep_going), each)
}

/// Runs a campaign like [`run_campaign`], for callers that cannot wait until a seed ends.
pub fn run_campaign_while(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    outcomes_of(Study::of(campaign).may_begin(keep_going).go_on(go_on), each)
}

/// See [`Study::generated`].
pub fn run_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    outcomes_of(Study::of(campaign).generated(true).may_begin(keep_going).go_on(go_on), each)
}

/// See [`Study::guided`].
pub fn run_guided_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    outcomes_of(Study::of(campaign).guided(true).may_begin(keep_going).go_on(go_on), each)
}

/// See [`Study::guided`] and [`Study::generated`].
pub fn run_guided_generated_campaign(
    campaign: &Campaign<'_>,
    keep_going: &(dyn Fn() -> bool + Sync),
    go_on: GoOn<'_>,
    each: &mut dyn FnMut(&Outcome),
) -> Summary {
    outcomes_of(Study::of(campaign).guided(true).generated(true).may_begin(keep_going).go_on(go_on), each)
}

/// See [`Study::first_seed`].
pub fn run_first_seed(campaign: &Campaign<'_>, sink: &mut dyn Sink, go_on: GoOn<'_>) -> (Outcome, Summary) {
    let (report, summary) = with_sink(sink, |sink| Study::of(campaign).go_on(go_on).first_seed(sink));
    (report.outcome, summary)
}

fn outcomes_of(study: Study<'_>, each: &mut dyn FnMut(&Outcome)) -> Summary {
    study.run(&mut |report| each(&report.outcome)).summary
}
