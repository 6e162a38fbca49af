//! Tests a kept trace, for the gate and for `replay --expect`. This adds the search of a world to [`Retest`].

use super::check::{self, SearchOptions};
use super::supervisor::Supervisor;
use model::checker::search::Order;
use scenarios::acceptance::Acceptance;
use scenarios::{CheckPlan, Claim, EngineUnderTest, Retest, Trace, WorldKind, ticks};

/// The world of an outdated trace is searched up to so many states, and with so many bytes.
const STATES: u64 = 500_000;
const MEMORY: u64 = 2 << 30;

/// Returns the run that decides, and a sentence for each warning.
pub fn run(trace: &Trace, engine: &EngineUnderTest, supervisor: &dyn Supervisor) -> (Trace, Vec<String>) {
    let mut retest = Retest::of(trace, engine, &|| supervisor.may_begin());
    let (mut searched, mut others) = ("its scenario".to_owned(), Vec::new());
    if let Some(plan) = trace.scenario.check.as_ref().filter(|_| retest.is_open(trace)) {
        let Trace { profile, mutant, wanted: only, .. } = retest.run;
        // A counterexample of a derived world is stored with a tick of one second, which is too short for a search.
        let is_in_seconds = plan.tick == 1 && trace.scenario.world_kind().is_some_and(WorldKind::is_scaled);
        let coarse = is_in_seconds.then(|| ticks::coarse(&trace.scenario)).filter(|tick| *tick > 1);
        let scaled = coarse.and_then(|tick| ticks::with_tick(&trace.scenario, tick).ok());
        let scenario = scaled.as_ref().unwrap_or(&trace.scenario);
        let plan = &CheckPlan { states: Some(STATES), ..scenario.check.as_ref().unwrap_or(plan).clone() };
        let in_seconds = scaled.as_ref().map(|_| trace.scenario.clone().into());
        let options = SearchOptions {
            order: Order::BreadthFirst,
            as_written: false,
            in_seconds,
            ..SearchOptions::new(1, MEMORY)
        };
        let subject = check::Subject { scenario, plan, profile, mutant, only };
        // The simulator may have named another rule for the path than the world watches.
        let any_rule = |_| check::search(&check::Subject { only: None, ..subject }, &options, supervisor);
        searched = "no state of its world".to_owned();
        if let Ok(answer) = check::search(&subject, &options, supervisor).or_else(any_rule) {
            searched = if answer.stopped.is_some() || answer.found.is_some() {
                "the first states of its world"
            } else {
                "its world"
            }
            .to_owned();
            match answer.trace() {
                Some(found) => retest.consider(trace, found.clone()),
                None => others.extend(answer.judged.property.map(|_| answer.judged.why)),
            }
        }
    }
    others.extend(retest.other.iter().map(|(seed, verdict)| format!("seed {seed}, {verdict}")));
    let mut warnings = Vec::new();
    if let Some(found) = retest.split_brain.take().filter(|_| retest.run.verdict == Claim::Holds) {
        let what = format!(
            "a run of its scenario has a split brain that [expect] does not list: seed {}, {}",
            found.seed, found.verdict
        );
        if Acceptance::of(&trace.scenario, found.profile).is_strict {
            return (found, vec![format!("The recorded failure was not found, but {what}.")]);
        }
        warnings.push(format!("Warning: {what}. That passes only because [run] names no profile."));
    }
    if retest.is_open(trace) {
        warnings.push(format!("The recorded steps no longer fit the engine. leaselab searched {searched} again, and did not find that failure."));
        warnings.extend(others.iter().map(|other| format!("Warning: that search found another failure: {other}.")));
    } else if retest.is_outdated && retest.run.verdict != Claim::Holds {
        warnings
            .push("The recorded steps no longer fit the engine, but another run reproduces the failure.".to_owned());
        if let (Claim::Violated(property), None) = (trace.verdict, trace.symptom()) {
            warnings.push(format!("The trace names no symptom, so any violation of {property} counts."));
        }
    }
    (retest.run, warnings)
}
