//! The guided searches of a gate: a fixed number of expeditions in the deep gate, and all the time of `--budget`.
//!
//! They look for what no scenario was written for, so only a violation is a verdict.

use super::checked::GateCheck;
use super::further;
use super::options::GateOptions;
use super::plan::{Generated, Selection, is_general};
use super::variation::Variation;
use crate::internal::budget::Budget;
use crate::internal::campaigns::{self, CampaignOptions, Judged, Seeds, Subject};
use crate::internal::supervisor::Supervisor;
use model::excuse::Excused;
use reports::results::CampaignVerdict;
use scenarios::ProfileName;
use scenarios::acceptance::Acceptance;
use std::time::Duration;

/// The expeditions of a budget begin here, after those of the fixed minimum.
const MORE_EXPEDITIONS: u64 = 1_000;
/// The same for the generated scenarios that run without guidance.
const MORE_GENERATED: u64 = 1_000_000;

/// What searches have done in which only a violation is a verdict.
#[derive(Default)]
pub struct Searched<'a> {
    pub runs: u64,
    /// What the checks have not judged in the runs without a verdict.
    pub excused: Excused,
    /// The violations that their scenarios do not expect.
    pub wrong: Vec<GateCheck<'a>>,
}

impl<'a> Searched<'a> {
    pub fn add(&mut self, subject: Subject<'a>, judged: Judged<'a>) {
        self.push(GateCheck::of_campaign(subject, judged));
    }

    fn push(&mut self, checked: GateCheck<'a>) {
        self.runs += checked.judged.runs();
        if checked.judged.verdict == CampaignVerdict::Violated && checked.is_wrong() {
            self.wrong.push(checked);
        } else {
            self.excused.add(&checked.excused);
        }
    }

    /// Runs a campaign for each subject.
    fn search(&mut self, subjects: &[Subject<'a>], options: CampaignOptions, supervisor: &dyn Supervisor) {
        let all = campaigns::run(subjects, &CampaignOptions { together: true, ..options }, supervisor);
        subjects.iter().zip(all).for_each(|(subject, judged)| self.add(*subject, judged));
    }

    /// Runs a campaign over generated scenarios, unless one of them has a violation already.
    fn search_generated(&mut self, generated: &'a Generated, options: CampaignOptions, supervisor: &dyn Supervisor) {
        if !generated.has_violation() {
            let options = CampaignOptions { generated: true, together: true, ..options };
            let mut judged = campaigns::run(&[generated.subject()], &options, supervisor).remove(0);
            self.add(generated.subject_of(&mut judged), judged);
        }
    }
}

/// Returns what a guided search looks at: a user's files, and the built-in scenarios that must hold. Of the whole
/// catalogue, those are only the general ones.
fn subjects(selection: &Selection) -> Vec<Subject<'_>> {
    let simulated = selection.scenarios.iter().filter(|scenario| scenario.check.is_none());
    let chosen = simulated.filter(|scenario| !selection.is_catalogue || is_general(scenario));
    chosen.flat_map(|scenario| selection.subjects_of(scenario)).filter(|it| is_searched(*it, selection)).collect()
}

pub fn is_searched(subject: Subject<'_>, selection: &Selection) -> bool {
    let is_usual = subject.profile == selection.profile.unwrap_or(subject.scenario.usual_profile());
    match subject.goes_past_expected() {
        true => subject.acceptance().is_strict,
        false => is_usual && !subject.expects_violation(),
    }
}

fn guided(gate: GateOptions, expeditions: Seeds) -> CampaignOptions {
    CampaignOptions { guided: true, ..gate.campaign(expeditions, ProfileName::Hardened) }
}

/// The expeditions of the deep gate in each general scenario, and in each family of generated ones.
const EXPEDITIONS: u64 = 1;
const EXPEDITIONS_OF_GENERATED: u64 = 3;

/// Runs the expeditions of the deep gate.
pub fn fixed<'a>(selection: &'a Selection, gate: GateOptions, supervisor: &dyn Supervisor) -> Searched<'a> {
    let (mut searched, subjects) = (Searched::default(), subjects(selection));
    // An expedition uses one thread, so the scenarios run side by side.
    let one = CampaignOptions { jobs: 1, together: true, ..guided(gate, Seeds::Range(0..EXPEDITIONS)) };
    let search = |subject: &Subject<'a>| campaigns::run(&[*subject], &one, supervisor).remove(0);
    let all = scenarios::map_in_parallel(subjects.iter(), gate.jobs, &|| supervisor.may_begin(), search);
    subjects.iter().zip(all).for_each(|(subject, judged)| searched.add(*subject, judged));
    for generated in selection.generated.iter().chain(&selection.generated_5) {
        searched.search_generated(generated, guided(gate, Seeds::Range(0..EXPEDITIONS_OF_GENERATED)), supervisor);
    }
    searched
}

/// Spends a budget. With the catalogue, half of it goes to generated scenarios, and of that one half to their plain
/// runs, which try more of them. Those for sanlock 5 get as much as the others. A file that accepts known bugs is also
/// searched with their fixes. Each `first_seed` gives other runs.
pub fn spend<'a>(
    selection: &'a Selection,
    gate: GateOptions,
    (budget, first_seed): (Duration, u64),
    supervisor: &dyn Supervisor,
) -> Searched<'a> {
    let mut searched = Searched::default();
    let whole = Budget::start(Some(budget));
    let options = |part: u32| CampaignOptions {
        budget: whole.left().min(Some(budget / part)),
        ..guided(gate, Seeds::timed_from(MORE_EXPEDITIONS.wrapping_add(first_seed)))
    };
    let mut subjects = subjects(selection);
    let fixed = subjects.iter().filter_map(|subject| further::fixed(*subject, &selection.varied)).collect::<Vec<_>>();
    let guided_past = Some(Acceptance::of_all_but_split_brains());
    searched.search(&fixed, CampaignOptions { guided_past, ..options(2) }, supervisor);
    for checked in &mut searched.wrong {
        checked.variation = Variation::Fixes(Acceptance::of(checked.scenario, checked.profile).bugs());
        subjects.retain(|subject| subject.scenario.file != checked.scenario.file);
    }
    searched.search(&subjects, options(if selection.generated.is_some() { 2 } else { 1 }), supervisor);
    for generated in selection.generated.iter().chain(&selection.generated_5) {
        searched.search_generated(generated, options(8), supervisor);
        let plain = CampaignOptions {
            guided: false,
            seeds: Seeds::timed_from(MORE_GENERATED.wrapping_add(first_seed)),
            ..options(8)
        };
        searched.search_generated(generated, plain, supervisor);
    }
    for checked in &mut searched.wrong {
        checked.mutant = gate.mutant_of(checked.profile);
    }
    searched
}
