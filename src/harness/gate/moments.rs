//! Tries the faults of a user's file at all [moments](scenarios::moments) between two renewals. With a round time in the
//! file, each seed would meet them at about the same one.

use super::checked::GateCheck;
use super::guided::Searched;
use super::minimum::GateOptions;
use super::plan::is_of_user;
use super::variation::{Variation, VariedScenarios};
use crate::harness::campaigns::{Seeds, Subject};
use crate::harness::supervisor::{Supervisor, Update};
use scenarios::{Case, Settings, Study, Tested, map_in_parallel, moments, with_outage_delay};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// The engine tries at least so many moments, even if its runs are long.
const MOMENTS_MIN: u64 = 20;

/// Runs the `seeds` again, each with its faults at another moment, up to the first unexpected
/// violation. Returns a verdict about one run if they do not pass. Does nothing unless the file is a user's, has limits,
/// and fixes a moment.
pub(crate) fn try_all<'a>(
    subject: Subject<'a>,
    seeds: Range<u64>,
    kept: &'a VariedScenarios,
    gate: GateOptions,
    supervisor: &dyn Supervisor,
) -> Searched<'a> {
    let Subject { scenario, profile } = subject;
    if !moments::must_try_all(scenario) || !is_of_user(scenario) {
        return Searched::default();
    }
    supervisor.update(Update::Step(format!("{subject}: other moments")));
    let least = if scenario.external.is_some() { 0 } else { MOMENTS_MIN };
    let (first, end) = (seeds.start, seeds.end.max(seeds.start.saturating_add(least)));
    let delay_of = |seed| moments::delay_of_seed(scenario, seed);
    let options_of = |seed: u64| gate.campaign(Seeds::One(seed), profile);
    let is_found = AtomicBool::new(false);
    let may_begin = || supervisor.may_begin() && !is_found.load(Ordering::Relaxed);
    let reports = map_in_parallel(first..end, gate.jobs, &may_begin, |seed| {
        let (moved, options) = (moments::delayed(scenario, delay_of(seed)), options_of(seed));
        let prepare = |case: &mut Case<'_>| options.prepare(case);
        let campaign = Subject { scenario: &moved, profile }.campaign(seed..seed + 1, &options, &prepare);
        let (report, summary) =
            Study::of(&campaign).past_expected(true).go_on(&|_, _| supervisor.may_go_on()).first_seed(&mut ());
        supervisor.update(Update::FurtherRun);
        is_found.fetch_or(report.ends_campaign(), Ordering::Relaxed);
        let mut tested = Tested::default();
        tested.add(scenario, &report);
        (report.ends_campaign() || summary.nondeterministic.is_some(), tested)
    });
    let mut tested = Tested::default();
    reports.iter().for_each(|(_, of_run)| tested.merge(of_run));
    let failed = reports.iter().position(|(has_failed, _)| *has_failed).map(|index| first + index as u64);
    let Some(seed) = failed.or(tested.doubts(scenario).first().map(|(_, seed)| *seed)) else {
        return Searched { runs: reports.len() as u64, ..Searched::default() };
    };
    // A trace and a page contain the text of their scenario, so the text must have the new times.
    let settings = with_outage_delay(&Settings::default(), delay_of(seed));
    let subject =
        Subject { scenario: kept.keep(scenario.to_judge_with(&settings).expect("later times are valid")), profile };
    let checked = GateCheck::of_failing_seed(subject, seed, None, gate, supervisor);
    let checked = GateCheck { variation: Variation::OutageDelay(delay_of(seed)), ..checked };
    Searched { runs: seed - first, wrong: vec![checked], ..Searched::default() }
}
