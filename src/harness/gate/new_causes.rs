//! Looks for a split brain that needs none of the bugs that a user's file accepts: one that remains when they are fixed.

use super::checked::GateCheck;
use super::guided::Searched;
use super::minimum::GateOptions;
use super::variation::{Variation, VariedScenarios};
use crate::harness::campaigns::Subject;
use crate::harness::supervisor::{Supervisor, Update};
use scenarios::acceptance::with_fixes;
use scenarios::{SplitBrainSearch, hard_cases};
use std::ops::Range;

/// Returns the subject with its accepted bugs fixed. `None`: it accepts none, or runs real programs.
pub(super) fn fixed<'a>(subject: Subject<'_>, kept: &'a VariedScenarios) -> Option<Subject<'a>> {
    let (Subject { scenario, profile }, bugs) = (subject, subject.acceptance().bugs());
    (!bugs.is_empty() && scenario.external.is_none())
        .then(|| Subject { scenario: kept.keep(with_fixes(scenario, &bugs)), profile })
}

/// Runs these `seeds` with the fixes, and also the pinned ones and the hard cases.
pub(super) fn search<'a>(
    subject: Subject<'a>,
    seeds: &Range<u64>,
    kept: &'a VariedScenarios,
    gate: GateOptions,
    supervisor: &dyn Supervisor,
) -> Searched<'a> {
    let Some(fixed @ Subject { scenario, profile }) = fixed(subject, kept) else { return Searched::default() };
    supervisor.update(Update::Step(format!("{subject}: with the accepted bugs fixed")));
    let seeds = seeds.clone().chain(scenario.pinned.iter().copied()).chain(hard_cases::beside(scenario, seeds));
    let runs = seeds.size_hint().0 as u64;
    let found = SplitBrainSearch::new(profile, gate.jobs, &|| supervisor.may_begin()).first(scenario, seeds);
    let Some((seed, property)) = found else { return Searched { runs, ..Searched::default() } };
    let checked = GateCheck::of_failing_seed(fixed, seed, Some(property), gate, supervisor);
    Searched {
        wrong: vec![GateCheck { variation: Variation::Fixes(subject.acceptance().bugs()), ..checked }],
        ..Searched::default()
    }
}
