//! Decides whether a counterexample is the split brain that a file expects, or another one of the same invariant.
//!
//! The file's causes are those that `expect` has recorded, or else the known bugs that act in the split brain of its witness.
//! A counterexample is the file's own if their fixes remove it, or if it remains when all other bugs are fixed. Random faults
//! have more causes than one witness shows, so the simulator also looks for the counterexample's own bugs.

use super::Searches;
use super::world::World;
use crate::internal::check::search::Answer;
use crate::internal::misuse::Misuse;
use reports::account::Account;
use reports::proof::{Relation, WorldSearch};
use scenarios::acceptance::with_fixes;
use scenarios::{Behaviours, Case, Claim, Fault, Scenario, SplitBrainSearch, Trace, WorldKind, WorldShape, replay};
use std::cell::OnceCell;

/// So many seeds are tried if no witness has a split brain.
const SEEDS: u64 = 100;
/// The simulated time in which random faults are to draw a counterexample's bug, in microseconds, and the most seeds.
const DRAWN_TIME: u64 = 100_000_000_000;
const DRAWN_SEEDS: u64 = 1_000;
/// A search with fixes may have so many times the states of the counterexample's search, within two limits.
const GROWTH: u64 = 4;
const STATES_MIN: u64 = 150_000;
const STATES_MAX: u64 = 1_000_000;

/// Beyond the witness, so many split brains of random faults are examined.
const FURTHER: usize = 2;

/// What the simulator says about the file's split brains. Each part is computed when it is first needed.
#[derive(Default)]
pub(super) struct ExpectedCauses {
    /// The witness, or another seed with a split brain.
    seed: OnceCell<Option<u64>>,
    /// Empty: that split brain needs no known bug. `None`: its cause was not found.
    pub(super) of_witness: OnceCell<Option<Vec<&'static str>>>,
    /// The causes of split brains that remain without those.
    further: OnceCell<Vec<&'static str>>,
}

type Found = (Answer, WorldSearch);

fn related((answer, mut row): Found, relation: Relation) -> Result<Found, Misuse> {
    row.cause = Some(relation);
    Ok((answer, row))
}

fn drawn_seeds(scenario: &Scenario) -> u64 {
    (DRAWN_TIME / scenario.run.duration.high.max(1)).min(DRAWN_SEEDS)
}

/// Returns the scenario without these random faults. `None`: one of the names is that of an event or a setting.
fn without_faults(scenario: &Scenario, names: &[&str]) -> Option<Scenario> {
    let mut rest = scenario.clone();
    for name in names {
        rest.faults.set(Fault::named(name).filter(|_| scenario.script.iter().all(|event| event.word != *name))?, None);
    }
    Some(rest)
}

fn further_causes(search: SplitBrainSearch<'_>, scenario: &Scenario, known: &[&'static str]) -> Vec<&'static str> {
    let (mut causes, mut first) = (Vec::new(), 0);
    for _ in 0..FURTHER {
        let fixed = with_fixes(scenario, &[known, &causes].concat());
        let Some((seed, _)) = search.first(&fixed, first..SEEDS) else { break };
        causes.extend(search.cause_in(&fixed, seed).into_iter().flatten());
        first = seed + 1;
    }
    causes
}

impl Searches<'_> {
    /// Notes the relation of a split brain whose invariant the file names. If another bug hides the file's own split brain
    /// in this world, returns the search without that bug instead.
    pub(super) fn with_cause(&self, world: &World, mut found: Found) -> Result<Found, Misuse> {
        let (scenario, profile, known) = (self.file.scenario, self.file.profile, &self.expected_causes);
        let (options, supervisor) = (self.options, self.supervisor);
        let go_on = || !options.is_over(supervisor);
        let search = SplitBrainSearch::new(profile, 1, &go_on);
        let recorded = self.acceptance.bugs();
        if self.acceptance.lists_causes() && recorded.is_empty() {
            return related(found, Relation::Other);
        }
        let left_out = self.derived.coverage(&self.shapes).map_err(|what| self.file.misuse(&what))?.not_searched;
        // Only a release has bugs to tell apart. Otherwise the file must not owe its split brain to what no world has.
        if !profile.is_sanlock() || world.shape == WorldShape::Cluster {
            let is_drawn = || {
                without_faults(scenario, &left_out)
                    .is_some_and(|rest| search.first(&rest, 0..drawn_seeds(scenario)).is_some())
            };
            let is_own = world.is_within_file && (left_out.is_empty() || is_drawn());
            return related(found, if is_own { Relation::Own } else { Relation::Other });
        }
        if !recorded.is_empty() {
            known.of_witness.get_or_init(|| Some(recorded.clone()));
            return self.compared_with(&recorded, world, found);
        }
        let witnesses = scenario.expected(profile).witnesses().iter().filter(|it| it.property.rule().is_split_brain);
        let seeds = witnesses.filter_map(|witness| witness.seed).chain(0..SEEDS);
        let Some(seed) = *known.seed.get_or_init(|| Some(search.first(scenario, seeds)?.0)) else {
            return related(found, if go_on() && left_out.is_empty() { Relation::Invariant } else { Relation::Other });
        };
        let causes = known.of_witness.get_or_init(|| search.cause_in(scenario, seed));
        found = match causes {
            Some(causes) => self.compared_with(causes, world, found)?,
            None => related(found, Relation::Other)?,
        };
        let is_random = scenario.has_random_faults();
        if found.1.cause == Some(Relation::Own) || !is_random || !world.is_within_file {
            return Ok(found);
        }
        if found.0.trace().is_some_and(|trace| self.is_drawn(search, world, trace)) && go_on() {
            return related(found, Relation::Drawn);
        }
        let further =
            known.further.get_or_init(|| further_causes(search, scenario, causes.as_deref().unwrap_or_default()));
        if !further.is_empty() {
            found = self.compared_with(further, world, found)?;
        }
        if found.1.cause == Some(Relation::Own) { related(found, Relation::Drawn) } else { Ok(found) }
    }

    /// Whether the file's random faults give a split brain when only the bugs remain whose fixes remove this one.
    fn is_drawn(&self, search: SplitBrainSearch<'_>, world: &World, trace: &Trace) -> bool {
        let scenario = self.file.scenario;
        let all: Vec<_> = Behaviours::names().collect();
        let unrelated: Vec<_> = all.iter().copied().filter(|bug| remains_with(trace, &[bug])).collect();
        let [suspect, repaired] = [unrelated, all].map(|fixes| {
            let mut fixed = with_fixes(scenario, &fixes);
            // Many fixes change the steps of a ballot, and other faults would expose their bugs.
            let lacks = |fault: &&Fault| {
                world.shape.kind() == WorldKind::Ballots && world.scenario.faults.get(**fault).is_none()
            };
            Fault::ALL.iter().filter(lacks).for_each(|fault| fixed.faults.set(*fault, None));
            fixed
        });
        let seeds = drawn_seeds(scenario);
        // Beyond the fault model, a fix may only move a split brain to another seed.
        let others = 0..if scenario.beyond { seeds } else { 0 };
        let found = search.first(&suspect, 0..seeds);
        found.is_some_and(|(seed, _)| search.first(&repaired, others.chain([seed])).is_none())
    }

    fn compared_with(&self, causes: &[&'static str], world: &World, found: Found) -> Result<Found, Misuse> {
        let (only, states) = (found.0.property(), Some((GROWTH * found.0.states()).clamp(STATES_MIN, STATES_MAX)));
        let search_with = |fixes: &[&str]| {
            self.search(&World { scenario: with_fixes(&world.scenario, fixes).into(), only, states, ..world.clone() })
        };
        // A fix of libvirt or vdsm changes which steps are chosen, which a replay cannot show.
        let replay_tells = !matches!(world.shape, WorldShape::Machines(_) | WorldShape::Pool);
        let survives = replay_tells && found.0.trace().is_some_and(|trace| remains_with(trace, causes));
        let mut alone = search_with(&Behaviours::names().filter(|bug| !causes.contains(bug)).collect::<Vec<_>>())?;
        if alone.0.property() != only {
            let is_cured = !causes.is_empty() && !survives && search_with(causes)?.0.is_complete();
            return related(found, if is_cured { Relation::Own } else { Relation::Other });
        }
        let assumption = |answer: &Answer| Account::of_run(answer.trace()?, &|| true).ok()?.broken_assumption;
        if causes.is_empty() && assumption(&found.0) == assumption(&alone.0) || !causes.is_empty() && !survives {
            return related(found, Relation::Own);
        }
        // A file with a record accepts no other cause. And the second counterexample may need no bug at all.
        if self.acceptance.lists_causes()
            || !causes.is_empty() && alone.0.trace().is_none_or(|trace| remains_with(trace, causes))
        {
            return related(found, Relation::Other);
        }
        alone.1.has_other_fixes = true;
        related(alone, Relation::Own)
    }
}

/// Whether the same steps still lead to the violation with these fixes.
fn remains_with(trace: &Trace, fixes: &[&str]) -> bool {
    let fixed = with_fixes(&trace.scenario, fixes);
    let Case { limits, .. } = trace.case();
    let wanted = if let Claim::Violated(property) = trace.verdict { Some(property) } else { None };
    let case = Case { limits, wanted, ..Case::new(&fixed, trace.profile, trace.seed) };
    !replay(trace, &case, &mut ()).verdict.holds()
}
