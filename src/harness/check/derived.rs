//! Searches the worlds that are derived from an ordinary scenario, and makes one answer of them.
//!
//! The first question is whether two hosts can own the lease. So after a lesser violation the searches go on, for that
//! rule alone. All bounds are numbers of states, and one thread searches, so the answer is the same on each machine.

use super::past_expected::search_past_expected;
use super::path_needs;
use super::search::{Answer, CheckerChoice, STATERIGHT_MEMORY, SearchOptions, Subject, search};
use super::spaces::watched;
use crate::harness::supervisor::Supervisor;
use crate::misuse::Misuse;
use lease_core::mutants::Mutant;
use model::checker::plan::Plan;
use model::checker::search::{Order, Stop};
use model::history::Property;
use reports::proof::{Derivation, WorldExtent, WorldSearch};
use reports::results::Expectation;
use reports::scope::Skipped;
use scenarios::{CheckPlan, DerivedWorlds, ProfileName, Scenario, WorldShape};

/// A scenario with or without `[check]`, and the choices that a [`Subject`] has.
#[derive(Clone, Copy)]
pub(crate) struct FileSubject<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) profile: ProfileName,
    pub(crate) mutant: Option<Mutant>,
    pub(crate) only: Option<Property>,
    /// The names of the reductions that are switched off.
    pub(crate) reductions: &'a [String],
}

/// Returns the most states of a search. With these, all searches of a file stay within 1 GiB.
fn states_max(shape: WorldShape) -> u64 {
    match shape {
        WorldShape::Takeover(_) => 300_000,
        WorldShape::Three => 1_500_000,
        _ => 2_000_000,
    }
}

fn worlds_of(scenario: &Scenario, profile: ProfileName) -> Result<DerivedWorlds, Misuse> {
    DerivedWorlds::of(scenario, profile).map_err(|what| Misuse::new(format_args!("{}: {what}", scenario.file)))
}

impl<'a> FileSubject<'a> {
    pub(crate) fn new(scenario: &'a Scenario, profile: ProfileName) -> FileSubject<'a> {
        FileSubject { scenario, profile, mutant: None, only: None, reductions: &[] }
    }

    /// Returns the reason if the file has no world, and none can be derived.
    pub(crate) fn without_worlds(&self) -> Option<Skipped> {
        let has_contest = self.scenario.hosts.len() > 1 && self.profile != ProfileName::WithoutLeases;
        (self.scenario.check.is_none() && !has_contest)
            .then(|| Skipped::new(self.scenario, self.profile, "no two hosts ask for a lease".to_owned()))
    }

    /// Searches the file's own world, or else the derived ones.
    pub(crate) fn search(&self, options: &SearchOptions, supervisor: &dyn Supervisor) -> Result<Answer, Misuse> {
        match self.scenario.check {
            Some(_) => {
                search_past_expected(&self.in_world(self.scenario, &self.plan_of(self.scenario)?), options, supervisor)
            }
            None => search_derived(self, options, supervisor),
        }
    }

    /// Returns the one world for work that takes only one: the file's own, or that of two hosts which ask twice.
    pub(crate) fn main_world(&self) -> Result<(Scenario, CheckPlan), Misuse> {
        let mut world = self.scenario.clone();
        if world.check.is_none() {
            let mut worlds = worlds_of(&world, self.profile)?.worlds.into_iter();
            world = worlds.find(|(shape, _)| *shape == WorldShape::Pair(2)).expect("each file has it").1;
            world.profile = self.scenario.profile;
        }
        self.plan_of(&world).map(|plan| (world, plan))
    }

    fn plan_of(&self, world: &Scenario) -> Result<CheckPlan, Misuse> {
        world.check.as_ref().expect("it is a world").without_reductions(self.reductions).map_err(Misuse::new)
    }

    pub(crate) fn in_world<'w>(&self, scenario: &'w Scenario, plan: &'w CheckPlan) -> Subject<'w> {
        Subject { scenario, plan, profile: self.profile, mutant: self.mutant, only: self.only }
    }
}

/// Returns the answer that decides: about two owners, or else about the first violation, an interrupted search, or the
/// largest complete world of ballots. Its proof lists all searches.
fn search_derived(
    file: &FileSubject<'_>,
    options: &SearchOptions,
    supervisor: &dyn Supervisor,
) -> Result<Answer, Misuse> {
    let FileSubject { scenario, profile, mut only, .. } = *file;
    let derived = worlds_of(scenario, profile)?;
    let (mut all, mut deciding) = (Derivation::default(), None::<Answer>);
    let mut has_sampled_takeover = false;
    let mut worlds = derived.worlds.iter().peekable();
    while let Some((shape, world)) = worlds.peek().copied() {
        let mut plan = file.plan_of(world)?;
        plan.states.get_or_insert(states_max(*shape));
        if let Plan::Ballots(ballots) = &mut plan.plan {
            ballots.residue |= only == Some(Property::Residue);
        }
        let subject = Subject { only, ..file.in_world(world, &plan) };
        // If no world has the rule, the last search says so.
        if let Some(rule) = only
            && !watched(&subject)?.contains(&rule)
            && (deciding.is_some() || worlds.len() > 1)
        {
            worlds.next();
            continue;
        }
        let options = options_of(*shape, file, options);
        let mut answer = search(&subject, &options, supervisor)?;
        // With short ticks, no lease expires within the nearest states.
        if matches!(shape, WorldShape::Takeover(_)) && answer.stopped == Some(Stop::States) && answer.found.is_none() {
            let deep = SearchOptions { order: Order::DepthFirst, checker: CheckerChoice::Own, ..options.clone() };
            answer = search(&subject, &deep, supervisor)?;
        }
        let row = row_of(&answer, (*shape, world), only);
        has_sampled_takeover |= matches!(shape, WorldShape::Takeover(_)) && row.extent == WorldExtent::Sampled;
        all.searches.push(row);
        let goes_on = answer.has_lesser_violation() && only.is_none();
        let is_last = !goes_on
            && (answer.judged.property.is_some() || matches!(answer.stopped, Some(Stop::Interrupted | Stop::Memory)));
        let decides = match &deciding {
            None => true,
            // An expected violation must hide neither an unexpected one, nor that a search was cut off.
            Some(earlier) if earlier.judged.property.is_some() => {
                let is_new = answer.judged.property.is_some() && answer.judged.standing != Expectation::Expected;
                // Two winners of a ballot are only the step before two owners.
                let is_its_effect = earlier.judged.property.as_deref() == Some(Property::Agreement.id())
                    && answer.judged.property.is_some();
                is_last && (is_new || is_its_effect || earlier.judged.standing == Expectation::Expected)
            }
            Some(_) => is_last || goes_on || matches!(shape, WorldShape::Pair(_)) && answer.stopped.is_none(),
        };
        if decides {
            deciding = Some(answer);
        }
        match (is_last, goes_on) {
            (true, _) => break,
            (_, true) => only = Some(Property::Exclusion),
            _ => _ = worlds.next(),
        }
    }
    let mut answer = deciding.expect("a world was searched");
    all.path_needs = answer.trace().map(|trace| path_needs::beyond_file(trace, &derived));
    if answer.judged.property.is_none() {
        let was_sought = |rule: &Property| answer.stopped.is_none() && only.is_none_or(|only| only == *rule);
        let expected = scenario.expected(profile).witnesses().iter().map(|witness| witness.property);
        all.not_found = expected.filter(was_sought).map(Property::id).collect();
        answer.judged.why += &all.summary();
    }
    if !answer.has_two_owners() {
        all.has_unproved_timeouts = has_sampled_takeover;
        all.unsafe_settings = reports::tested::unsafe_settings(scenario, profile);
    }
    all.unused = derived.unused;
    // Those sentences are about the derived text, which the user has not written.
    answer.proof.without_effect.clear();
    answer.proof.derived = Some(all);
    Ok(answer)
}

fn options_of(shape: WorldShape, file: &FileSubject<'_>, given: &SearchOptions) -> SearchOptions {
    let fits = given.max_bytes >= STATERIGHT_MEMORY || given.checker == CheckerChoice::Stateright;
    SearchOptions {
        threads: 1,
        order: Order::BreadthFirst,
        nearest_first: false,
        checker: if fits { CheckerChoice::Stateright } else { CheckerChoice::Own },
        stuck: given.stuck && matches!(shape, WorldShape::Pair(_)),
        accepted: file.scenario.expected(file.profile).clone(),
        ..given.clone()
    }
}

fn row_of(answer: &Answer, world: (WorldShape, &Scenario), only: Option<Property>) -> WorldSearch {
    let searched = answer.judged.searched.as_ref().expect("it is a search");
    let extent = match (&answer.judged.property, searched.complete) {
        (Some(_), _) => WorldExtent::Violated,
        (None, true) if world.0 == WorldShape::Three => WorldExtent::Bounded,
        (None, true) => WorldExtent::Complete,
        (None, false) => WorldExtent::Sampled,
    };
    let mut row = WorldSearch::new(world, extent, searched.unique_states, answer.proof.checker, only);
    row.property.clone_from(&answer.judged.property);
    row
}
