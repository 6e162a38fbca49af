//! Finds all that a user's file must accept for its gate to pass: witnesses, kinds of harm, and the causes of its split
//! brains. Unlike [`find_witnesses`](super::witnesses::find_witnesses), this follows each run past its first violation.

use crate::study::parallel::map_in_parallel;
use crate::study::split_brains::SplitBrainSearch;
use crate::study::witnesses::{Found, SEARCHED};
use model::history::{Property, Symptom};
use scenario_file::acceptance::{Acceptance, Accepted, Causes, HarmKinds};
use scenario_file::expecting::with_harm;
use scenario_file::hard_cases::{self, is_hard};
use scenario_file::origin::is_own;
use scenario_file::profile::ProfileName;
use scenario_file::scenario::{Scenario, Witness};
use scenario_run::case::Case;
use scenario_run::outcome::AUDITED;
use scenario_run::request::{RunRequest, SLICE};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Any edit of a file gives its seeds other runs. A bug that these further seeds show would soon turn its gate red.
const SPARE: Range<u64> = SEARCHED.end..3 * SEARCHED.end;
/// The witness of an older file is followed for so many actions.
const WITNESS_ACTIONS: u64 = 1_000_000;

/// Searches the `given` seeds, or else [`SEARCHED`]. Given seeds add to the harm and the causes that the file accepts,
/// and the usual ones replace them.
pub fn find_accepted(
    (scenario, profile): (&Scenario, ProfileName),
    given: Option<Range<u64>>,
    jobs: usize,
    go_on: &(dyn Fn() -> bool + Sync),
) -> (Found, Accepted) {
    let mut accepted = given.as_ref().map(|_| Acceptance::of(scenario, profile).record).unwrap_or_default();
    let spare = if given.is_none() && scenario.has_random_faults() { SPARE } else { 0..0 };
    let given = given.unwrap_or(SEARCHED);
    let (mut found, symptoms) = find_failures((scenario, profile), given.clone(), jobs, go_on);
    if !found.complete {
        return (found, accepted);
    }
    let search = SplitBrainSearch::new(profile, jobs, go_on);
    let mut rare = None;
    if !found.witnesses.is_empty() && found.witnesses.iter().all(|it| !it.property.rule().is_split_brain) {
        rare = search.first(scenario, spare.clone()).map(|(seed, _)| seed);
    }
    if let Some(seed) = rare {
        let (mut more, _) = find_failures((scenario, profile), seed..seed + 1, jobs, go_on);
        more.witnesses.retain(|new| found.witnesses.iter().all(|known| known.property != new.property));
        found.witnesses.extend(more.witnesses);
    }
    let has = |is_wanted: fn(Property) -> bool| found.witnesses.iter().any(|witness| is_wanted(witness.property));
    accepted.harm = has(|it| it == Property::Up).then(|| accepted.harm.unwrap_or_default().with(&symptoms));
    let known = accepted.causes.map_or(Vec::new(), Causes::bugs);
    if !has(|it| it.rule().is_split_brain) {
        accepted.causes = Some(Causes::of(&[]));
    } else if accepted.causes != Some(Causes::Any) {
        // A further fix leads the gate's usual seeds another way, so they are searched again.
        let usual = seeds_with(scenario, profile, SEARCHED).filter(|_| !known.is_empty());
        let seeds =
            Vec::from_iter(seeds_with(scenario, profile, given).chain(usual).chain(rare).collect::<BTreeSet<_>>());
        accepted.causes = Some(search.causes(scenario, known, &seeds, spare));
    }
    (Found { complete: go_on(), ..found }, accepted)
}

/// Returns these seeds, their hard cases, and the seeds that the file names.
fn seeds_with(scenario: &Scenario, profile: ProfileName, seeds: Range<u64>) -> impl Iterator<Item = u64> + Send {
    let named = scenario.expected(profile).witnesses().iter().filter_map(|witness| witness.seed);
    seeds.clone().chain(hard_cases::beside(scenario, &seeds)).chain(named).chain(scenario.pinned.iter().copied())
}

/// Returns a witness of each invariant that the file must name, and all symptoms that were seen.
pub fn find_failures(
    (scenario, profile): (&Scenario, ProfileName),
    seeds: Range<u64>,
    jobs: usize,
    go_on: &(dyn Fn() -> bool + Sync),
) -> (Found, Vec<Symptom>) {
    let runs = map_in_parallel(seeds_with(scenario, profile, seeds), jobs, go_on, |seed| {
        let case = Case::new(scenario, profile, seed);
        let report = RunRequest::of(&case).past(Acceptance::of_everything()).go_on(|_| go_on()).run();
        (seed, report.ends_campaign().then(|| report.outcome.verdict.to_string()), report.accepted)
    });
    let (mut best, mut seen) = (BTreeMap::new(), BTreeSet::new());
    for (seed, _, violations) in &runs {
        let symptoms = violations.iter().map(|(symptom, _)| *symptom).collect::<Vec<_>>();
        for (index, (symptom, actions)) in violations.iter().enumerate() {
            if needs_name(*symptom, &symptoms[..index]) {
                let this = (is_hard(*seed), index > 0, *actions, *seed);
                best.entry(symptom.property()).and_modify(|known| *known = this.min(*known)).or_insert(this);
            }
        }
        seen.extend(symptoms);
    }
    let witnesses = best.into_iter().map(|(property, (.., seed))| Witness { property, seed: Some(seed) }).collect();
    let asserted = runs.into_iter().find_map(|(seed, failure, _)| Some((seed, failure?)));
    (Found { witnesses, asserted, complete: go_on() }, Vec::from_iter(seen))
}

/// Whether a violation passes only if its own invariant is named.
fn needs_name(symptom: Symptom, earlier: &[Symptom]) -> bool {
    let follows_two_owners = earlier.iter().any(|it| it.property() == Property::Exclusion);
    // Harm explains no violation, and a run that wants one invariant has no audits.
    let is_first = earlier.iter().all(|it| it.property() == Property::Up || AUDITED.contains(it));
    match symptom.property() {
        Property::Up | Property::Reactivation => true,
        property => is_first || property.rule().is_split_brain && !follows_two_owners,
    }
}

/// Narrows the I-UP of a strict file that has no `harm` to the kinds that its witness shows. Call this before any setting
/// is applied, because the file has accepted only the harm of its own settings.
pub fn with_harm_of_witness(scenario: Scenario) -> Scenario {
    scenario.judged_profiles().fold(scenario, |scenario, profile| match harm_of_witness(&scenario, profile) {
        Some(harm) => with_harm(&scenario, profile, harm),
        None => scenario,
    })
}

fn harm_of_witness(scenario: &Scenario, profile: ProfileName) -> Option<HarmKinds> {
    let acceptance = Acceptance::of(scenario, profile);
    (is_own(scenario) && acceptance.is_strict && acceptance.record.harm.is_none()).then_some(())?;
    let witness = scenario.expected(profile).witnesses().iter().find(|witness| witness.property == Property::Up)?;
    let (case, mut slices) = (Case::new(scenario, profile, witness.seed?), 0..WITNESS_ACTIONS / SLICE);
    let report = RunRequest::of(&case).past(Acceptance::of_everything()).go_on(|_| slices.next().is_some()).run();
    let harm = HarmKinds::default().with(&report.accepted.iter().map(|(symptom, _)| *symptom).collect::<Vec<_>>());
    (harm != HarmKinds::default() && report.is_whole_run()).then_some(harm)
}
