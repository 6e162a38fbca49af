//! Runs the [hard cases](scenarios::hard_cases) of a user's file. They are no sample, so only a violation is a verdict.
//!
//! A release of sanlock has a lesser bug in some hard case of almost any file. So under a release, only a split brain
//! or forbidden harm fails.

use super::checked::GateCheck;
use super::guided::Searched;
use super::minimum::GateOptions;
use super::plan::is_of_user;
use crate::harness::campaigns::{Seeds, Subject};
use crate::harness::supervisor::{Supervisor, Update};
use model::history::Property;
use scenarios::{Case, Outcome, RunRequest, hard_cases, map_in_parallel, moments};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// Runs the hard cases that go with the `seeds` of a campaign that has `passed`, up to the first failure. Notes there
/// the violations that do not count.
pub(super) fn try_all<'a>(
    passed: &mut GateCheck<'a>,
    seeds: &Range<u64>,
    gate: GateOptions,
    supervisor: &dyn Supervisor,
) -> Searched<'a> {
    let GateCheck { scenario, profile, .. } = *passed;
    let (subject, mut searched) = (Subject { scenario, profile }, Searched::default());
    if !is_of_user(scenario) {
        return searched;
    }
    supervisor.update(Update::Step(format!("{subject}: hard cases")));
    let own = subject.acceptance();
    let acceptance = if profile.is_sanlock() { own.with_lesser() } else { own }.strictly();
    let is_found = AtomicBool::new(false);
    let may_begin = || supervisor.may_begin() && !is_found.load(Ordering::Relaxed);
    let runs = map_in_parallel(hard_cases::beside(scenario, seeds), gate.jobs, &may_begin, |seed| {
        let mut case = Case::new(scenario, profile, seed);
        gate.campaign(Seeds::One(seed), profile).prepare(&mut case);
        let report = RunRequest::of(&case).past(acceptance).go_on(|_| supervisor.may_go_on()).run();
        supervisor.update(Update::FurtherRun);
        is_found.fetch_or(report.ends_campaign(), Ordering::Relaxed);
        let is_unnamed = report.accepted.first().is_some_and(|(symptom, _)| !own.strictly().names(symptom.property()));
        (report.is_expected && !is_unnamed, (report.ends_campaign() || is_unnamed).then(|| Box::new(report)))
    });
    let mut uncounted = None;
    for (is_listed, run) in runs {
        passed.accepted_hard_cases += u64::from(is_listed);
        searched.runs += 1;
        let Some(report) = run else { continue };
        if !report.ends_campaign() {
            uncounted.get_or_insert_with(|| warning(&report.outcome, "it is neither a split brain nor forbidden harm"));
            continue;
        }
        // Any other file, such as a copy from a released catalogue, keeps its exit status.
        let has_limits = scenario.limits_harm() || moments::has_limits(scenario) && !subject.expects_violation();
        let property = report.outcome.verdict.property().and_then(Property::from_id);
        let checked = GateCheck::of_failing_seed(subject, report.outcome.seed, property, gate, supervisor);
        if checked.is_wrong() && (own.is_strict || has_limits) {
            searched.wrong.push(checked);
        } else {
            uncounted = Some(warning(&report.outcome, "[run] names no profile"));
        }
        break;
    }
    passed.warnings.extend(uncounted);
    searched
}

fn warning(Outcome { seed, profile, verdict, .. }: &Outcome, reason: &str) -> String {
    let what = verdict.property().unwrap_or_default();
    format!("Warning: under {profile}, the hard case with seed {seed} violates {what}. That passes because {reason}.")
}
