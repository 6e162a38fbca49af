//! What a gate runs, in which order, and what each step costs. All of it follows from the scenarios, never from time.
//! So the verdict is the same on a busy machine.
//!
//! The steps that find most bugs for their time come first. A subject that *must hold* expects no violation.

use super::variation::VariedScenarios;
use crate::internal::campaigns::{Judged, Subject};
use crate::internal::misuse::Misuse;
use model::checker::plan::Plan;
use scenarios::acceptance::Acceptance;
use scenarios::origin::{Provenance, is_of_user, is_own, provenance};
use scenarios::{
    CheckPlan, Expected, Mix, ProfileName, Scenario, catalogue, generated_template, generated_template_5, variants,
    worlds,
};
use std::sync::OnceLock;

/// How many seeds of each scenario are run at first. Their actions decide how many more the scenario gets.
pub(crate) const FIRST_SEEDS: u64 = 4;
/// If a scenario must hold, all its seeds together have about this many actions. So long scenarios get fewer seeds.
const ACTIONS: u64 = 150_000;
/// The same for a user's own scenario, under each profile. Users have few scenarios, and no others make up for them.
const OWN_ACTIONS: u64 = 3_000_000;
/// Scenarios in which each seed draws which kinds of faults it has get this many times the actions, because their seeds
/// differ most.
const MORE_OF_MIXED: u64 = 4;
/// The smallest and the largest number of seeds for a scenario that must hold.
const SEEDS_MIN: u64 = 12;
const SEEDS_MAX: u64 = 200;
/// A scenario that draws no faults gets 1/`PART_OF_SCRIPTED` of the seeds, because its seeds are much alike.
const PART_OF_SCRIPTED: u64 = 8;
/// Other profiles than `hardened` get 1/`PART_OF_OTHERS` of the seeds, because they only serve for comparison.
const PART_OF_OTHERS: u64 = 20;
/// Where faults are drawn, the quick gate runs 1/`PART_OF_QUICK` of the seeds.
const PART_OF_QUICK: u64 = 5;
/// The generated scenarios for sanlock 5 get 1/`PART_OF_SANLOCK_5` of the seeds of the others.
const PART_OF_SANLOCK_5: u64 = 3;
/// A variant with a timeout gets 1/`PART_OF_VARIANTS` of the seeds of its scenario. Leases without a timeout differ in
/// few steps, so such a variant gets 1/`PART_WITHOUT_TIMEOUT`.
const PART_OF_VARIANTS: u64 = 4;
const PART_WITHOUT_TIMEOUT: u64 = 12;
/// A general scenario has at least so many kinds of faults.
const GENERAL_FAULTS: usize = 8;
/// A world of host ids may have this many times the states of another, because it has no lease and they cost less.
const CHEAPER_WITHOUT_LEASE: u64 = 4;
/// The worlds of Disk Paxos that the deep gate searches to their end or their own bound, although they are large.
pub(crate) const DEEP_WORLDS: [&str; 4] =
    ["check-ballots-3-one", "check-paxos-2", "check-paxos-3", "check-paxos-3-walks"];
/// The world for whose two hosts the deep gate also does what `check --prove` adds.
pub(super) const PROVED_WORLD: &str = "check-paxos-2";
/// How many seeds are searched for an expected violation, and for a fault that has not fired.
pub const SEARCH: u64 = 400;

/// How much a gate does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Depth {
    /// Every scenario, with few seeds and states.
    Quick,
    /// More seeds and states, each expectation of each world, and guided searches.
    Deep,
}

impl Depth {
    /// Returns the number of states in the largest state space that is searched to its end.
    pub(crate) fn states_max(self) -> u64 {
        if self == Depth::Quick { 50_000 } else { 220_000 }
    }

    /// Returns how many states a probe searches of a world that is too large for a complete search.
    pub fn probed_states(self) -> u64 {
        if self == Depth::Quick { 1_000 } else { 20_000 }
    }

    /// Returns how many states a probe searches under one profile. It goes further where it is likely to come to a
    /// verdict: in a small world, in a user's, and towards an expected violation.
    pub(crate) fn states_of_probe(self, subject: Subject<'_>) -> u64 {
        if provenance(subject.scenario) == Provenance::Generated
            && let Some(CheckPlan { states: Some(own), .. }) = subject.scenario.check
        {
            return own;
        }
        let may_decide =
            subject.expects_violation() || is_own(subject.scenario) || has_few_states(subject.scenario, self);
        if may_decide { self.states_max() } else { self.probed_states() }
    }

    /// Returns how many actions the search for a worse violation gets in one scenario.
    pub(crate) fn actions_of_search(self) -> u64 {
        if self == Depth::Quick { OWN_ACTIONS / PART_OF_QUICK } else { OWN_ACTIONS }
    }

    fn generated_worlds(self) -> u64 {
        if self == Depth::Quick { 6 } else { 64 }
    }

    pub(crate) fn generated_seeds(self) -> u64 {
        if self == Depth::Quick { 700 } else { 9_000 }
    }

    /// Returns the lengths up to which all sequences are run. Each further length has about ten times as many.
    pub(crate) fn sequence_lengths(self) -> scenarios::sequences::Lengths {
        if self == Depth::Quick { [3, 2, 2, 2] } else { [4, 3, 3, 3] }
    }

    /// Returns how many seeds are run for each timeline: a set of rules for the actions of oVirt's manager.
    pub(crate) fn timeline_seeds(self) -> u64 {
        if self == Depth::Quick { 3 } else { 10 }
    }

    /// Returns the number of seeds that a subject that must hold gets in the early step, which measures what a seed
    /// costs.
    pub(crate) fn first_seeds(self, subject: Subject<'_>) -> u64 {
        if self == Depth::Quick && !is_main(subject) { 1 } else { FIRST_SEEDS }
    }

    /// Returns the number of all seeds for a subject that must hold, including its first seeds. `actions` is the mean
    /// number of actions in one seed.
    pub fn seeds(self, subject: Subject<'_>, actions: u64) -> u64 {
        let (scenario, is_main) = (subject.scenario, is_main(subject));
        // Seeds that each draw their own mix of faults differ most, so they get more. Scenarios about virtual machines
        // often draw no faults at all.
        let is_mixed = scenario.mix != Mix::Uniform && (scenario.vms.is_empty() || scenario.has_random_faults());
        let factor = if is_mixed { MORE_OF_MIXED } else { 1 };
        let deep_seeds = (ACTIONS * factor / actions.max(1)).clamp(SEEDS_MIN, SEEDS_MAX * factor);
        if is_of_user(scenario) {
            if scenario.external.is_some() {
                let seeds = subject.runs_within(OWN_ACTIONS, actions).clamp(SEEDS_MIN, SEEDS_MAX);
                return if self == Depth::Deep { seeds } else { FIRST_SEEDS };
            }
            let own_seeds = (OWN_ACTIONS / actions.max(1)).clamp(SEEDS_MIN, SEEDS_MAX).max(deep_seeds);
            // `expect` has searched only so many, and the gate must pass after it.
            let has_record = Acceptance::of(scenario, subject.profile).record.causes.is_some();
            let own_seeds = if has_record { own_seeds.min(SEARCH) } else { own_seeds };
            return if self == Depth::Deep { own_seeds } else { (own_seeds / PART_OF_QUICK).max(FIRST_SEEDS) };
        }
        match self {
            Depth::Deep if is_main && scenario.has_random_faults() => deep_seeds,
            Depth::Deep => (deep_seeds / if is_main { PART_OF_SCRIPTED } else { PART_OF_OTHERS }).max(FIRST_SEEDS),
            Depth::Quick if is_main && scenario.has_random_faults() => (deep_seeds / PART_OF_QUICK).max(FIRST_SEEDS),
            Depth::Quick => self.first_seeds(subject),
        }
    }

    /// Returns the number of seeds for a variant of the catalogue. `actions` is the number of actions in one seed.
    pub(crate) fn variant_seeds(self, subject: Subject<'_>, actions: u64) -> u64 {
        let has_timeout = subject.scenario.lockspaces.iter().all(|lockspace| lockspace.format.has_timeout());
        self.seeds(subject, actions).div_ceil(if has_timeout { PART_OF_VARIANTS } else { PART_WITHOUT_TIMEOUT })
    }
}

/// Whether a subject is what its scenario is there for: in the catalogue that is `hardened`, and in a user's file each
/// profile.
fn is_main(subject: Subject<'_>) -> bool {
    subject.profile == ProfileName::Hardened || is_of_user(subject.scenario)
}

/// Whether a scenario is about no particular failure: it has many kinds of faults, and no script.
pub(crate) fn is_general(scenario: &Scenario) -> bool {
    scenario.script.is_empty() && scenario.faults.iter().filter(|(_, wish)| wish.is_some()).count() >= GENERAL_FAULTS
}

/// The scenarios of a gate.
pub struct Selection {
    /// The scenarios that get a verdict.
    pub scenarios: Vec<Scenario>,
    /// The worlds of which only the first states are searched.
    pub large: Vec<Scenario>,
    /// Whether this is the catalogue, and not a choice of the user.
    pub is_catalogue: bool,
    /// Whether the user has given `--set`.
    pub has_settings: bool,
    /// Whether the scenarios without `[check]` are model-checked, too.
    pub derives_worlds: bool,
    /// The profile that replaces those of the files.
    pub profile: Option<ProfileName>,
    /// The scenarios of the catalogue with the other kinds of lease. They go with the catalogue.
    pub variants: Vec<Scenario>,
    /// The generated scenarios, which go with the catalogue.
    pub generated: Option<Generated>,
    /// The generated scenarios for sanlock 5, likewise.
    pub generated_5: Option<Generated>,
    /// The sequence in which the gate has found a violation. The sequences go with the catalogue, too.
    pub violated_sequence: OnceLock<Scenario>,
    pub varied: VariedScenarios,
}

pub struct Generated {
    /// The scenario that stands for all of them.
    template: Scenario,
    /// The one in which the gate has found a violation.
    violated: OnceLock<Scenario>,
}

impl Generated {
    /// Returns how many of these scenarios a gate of this depth runs.
    pub fn seeds(&self, depth: Depth) -> u64 {
        depth.generated_seeds() / if self.template.needs_sanlock_5() { PART_OF_SANLOCK_5 } else { 1 }
    }

    pub fn subject(&self) -> Subject<'_> {
        Subject { scenario: &self.template, profile: ProfileName::Hardened }
    }

    /// Returns the subject of the verdict of such a campaign. With a violation that is the scenario which has it, and
    /// the result gets its name. A gate keeps only one such scenario, so it must not search on after that.
    pub fn subject_of<'a>(&'a self, judged: &mut Judged<'a>) -> Subject<'a> {
        let Some(seed) = judged.result.seed else { return self.subject() };
        let scenario = self.violated.get_or_init(|| scenarios::generated_like(&self.template, seed));
        judged.result.scenario.clone_from(&scenario.name);
        if let Some(facts) = &mut judged.facts {
            facts.campaign.scenario = &scenario.name;
        }
        Subject { scenario, ..self.subject() }
    }

    pub(crate) fn has_violation(&self) -> bool {
        self.violated.get().is_some()
    }
}

impl Selection {
    /// Takes the whole catalogue: all scenarios to simulate and the small worlds for a verdict, and the large worlds
    /// for a probe. The quick gate leaves out a large world that expects a violation.
    pub fn catalogue(depth: Depth) -> Selection {
        let is_searched = |world: &Scenario| {
            has_few_states(world, depth) || depth == Depth::Deep && DEEP_WORLDS.contains(&&*world.name)
        };
        let (small, mut large) = worlds().into_iter().partition::<Vec<_>, _>(is_searched);
        large.retain(|world| {
            depth == Depth::Deep || !matches!(world.expected(world.usual_profile()), Expected::Violated(_))
        });
        large.extend((0..depth.generated_worlds()).map(scenarios::generated_world));
        let [generated, generated_5] = [generated_template(), generated_template_5()]
            .map(|template| Some(Generated { template, violated: OnceLock::new() }));
        Selection {
            scenarios: catalogue().into_iter().chain(small).collect(),
            large,
            is_catalogue: true,
            has_settings: false,
            derives_worlds: false,
            profile: None,
            variants: variants(),
            generated,
            generated_5,
            violated_sequence: OnceLock::new(),
            varied: VariedScenarios::default(),
        }
    }

    /// Judges each scenario under this profile alone. `None`: under those that its file is about.
    pub fn under(self, profile: Option<ProfileName>) -> Result<Selection, Misuse> {
        for scenario in self.scenarios.iter().chain(&self.large) {
            profile.map_or(Ok(()), |profile| crate::internal::input::selection::require_profile(scenario, profile))?;
        }
        Ok(Selection { profile, ..self })
    }

    pub(super) fn subjects_of<'a>(&self, scenario: &'a Scenario) -> Vec<Subject<'a>> {
        let profiles = scenario.judged_profiles().filter(|_| self.profile.is_none()).chain(self.profile);
        profiles.map(|profile| Subject { scenario, profile }).collect()
    }

    /// Whether the gate also tests leaselab itself, against recorded answers. Their result does not depend on a user's
    /// files or settings, so a gate of only those leaves them out.
    pub fn is_about_leaselab(&self) -> bool {
        !self.has_settings && !self.scenarios.iter().chain(&self.large).all(is_of_user)
    }

    /// Takes the scenarios that the user has named. The deep gate searches their worlds to the end, however large.
    pub fn named(scenarios: Vec<Scenario>, depth: Depth) -> Selection {
        let is_judged =
            |scenario: &Scenario| depth == Depth::Deep || scenario.check.is_none() || has_few_states(scenario, depth);
        let (scenarios, large) = scenarios.into_iter().partition(is_judged);
        Selection {
            scenarios,
            large,
            is_catalogue: false,
            has_settings: false,
            derives_worlds: false,
            profile: None,
            variants: Vec::new(),
            generated: None,
            generated_5: None,
            violated_sequence: OnceLock::new(),
            varied: VariedScenarios::default(),
        }
    }
}

/// Whether a world is small enough for a gate of this depth to search it to its end. A world that is marked as long
/// never is. If the number of states is known, it must be within `Depth::states_max`. Otherwise, a violation must be
/// expected under each profile, because a search ends there soon.
pub fn has_few_states(world: &Scenario, depth: Depth) -> bool {
    let Some(plan) = world.check.as_ref().filter(|plan| !plan.long) else { return false };
    match plan.unique(world.usual_profile()) {
        Some(states) if matches!(plan.plan, Plan::HostIds(_)) => states <= CHEAPER_WITHOUT_LEASE * depth.states_max(),
        Some(states) => states <= depth.states_max(),
        None => world.profiles().all(|profile| matches!(world.expected(profile), Expected::Violated(_))),
    }
}

#[derive(Clone, Copy)]
pub enum Step<'a> {
    /// The first and the pinned seeds of a scenario that must hold.
    FirstSeeds(Subject<'a>),
    /// The generated scenarios under `hardened`, up to the number that a gate of this depth runs.
    Generated(&'a Generated, Depth),
    /// The variants of the catalogue, with the seeds of a gate of this depth.
    Variants(&'a [Scenario], Depth),
    /// All short sequences of requests, exits, faults and commands.
    Sequences(&'a Selection),
    /// The guided searches in the general and the generated scenarios.
    Guided(&'a Selection),
    /// The conversations that were recorded with real daemons.
    Conversations,
    /// The timelines of oVirt's manager.
    Timelines,
    /// The seeds that show the expected violations of a scenario.
    Witnesses(Subject<'a>),
    /// The complete search of a world.
    World(Subject<'a>),
    /// The remaining seeds of a scenario that must hold.
    MoreSeeds(Subject<'a>),
    /// The first states of a world.
    Probe(Subject<'a>),
    /// The worlds that are derived from a scenario.
    Derived(Subject<'a>),
}

/// The steps of a gate, in order.
pub(crate) struct Steps<'a> {
    /// The steps that find nearly all bugs, within seconds.
    pub early: Vec<Step<'a>>,
    /// The slower steps, which follow.
    pub late: Vec<Step<'a>>,
}

impl<'a> Steps<'a> {
    /// Plans the steps for these scenarios. Early come the first seeds, the recorded answers, the witnesses and the
    /// small searches. Late come the other seeds, the larger searches and the probes.
    pub(crate) fn new(selection: &'a Selection, depth: Depth) -> Steps<'a> {
        // Pair each scenario to simulate with each of its profiles.
        let subjects_under = |profile| {
            let simulated = selection.scenarios.iter().filter(|scenario| scenario.check.is_none());
            simulated.flat_map(|scenario| selection.subjects_of(scenario)).filter(move |it| it.profile == profile)
        };
        let simulated =
            [ProfileName::Hardened, ProfileName::Sanlock385, ProfileName::Sanlock51, ProfileName::WithoutLeases]
                .map(subjects_under);
        // Sort them by what they expect. Of the subjects that must hold, the main ones come first, above all where
        // their seeds draw faults.
        let (with_witnesses, holding) = simulated
            .into_iter()
            .flatten()
            .partition::<Vec<_>, _>(|subject| subject.expects_violation() && !subject.goes_past_expected());
        let (main, other_profiles) = holding.into_iter().partition::<Vec<_>, _>(|subject| is_main(*subject));
        let (with_drawn_faults, scripted) =
            main.iter().partition::<Vec<Subject<'a>>, _>(|subject| subject.scenario.has_random_faults());
        let searches = |scenarios: &'a [Scenario]| {
            scenarios.iter().filter(|it| it.check.is_some()).flat_map(|world| selection.subjects_of(world))
        };
        let is_asked_for = |subject: &Subject<'_>| is_own(subject.scenario) || selection.profile.is_some();
        let (first_searches, other_searches) = searches(&selection.scenarios).partition::<Vec<_>, _>(is_early_search);
        let is_probed = |subject: &Subject<'_>| match depth {
            // The first states of a large world of ballots are those of a small one. Generated worlds reach further.
            _ if selection.is_catalogue
                && is_holding_ballots(subject)
                && provenance(subject.scenario) != Provenance::Generated =>
            {
                false
            }
            Depth::Quick => subject.profile == subject.scenario.usual_profile() || is_asked_for(subject),
            Depth::Deep => true,
        };

        let mut early = main.into_iter().map(Step::FirstSeeds).collect::<Vec<_>>();
        let generated = |depth| {
            selection
                .generated
                .iter()
                .chain(&selection.generated_5)
                .map(move |generated| Step::Generated(generated, depth))
        };
        early.extend(generated(Depth::Quick));
        if selection.is_about_leaselab() {
            early.push(Step::Conversations);
            if selection.scenarios.iter().any(|scenario| !scenario.vms.is_empty()) {
                early.push(Step::Timelines);
            }
        }
        early.extend(with_witnesses.into_iter().map(Step::Witnesses));
        early.extend(first_searches.into_iter().map(Step::World));
        early.extend(other_profiles.iter().copied().map(Step::FirstSeeds));
        early.push(Step::Variants(&selection.variants, Depth::Quick));

        let mut late = generated(depth).filter(|_| depth == Depth::Deep).collect::<Vec<_>>();
        if selection.is_catalogue {
            late.push(Step::Sequences(selection));
        }
        if selection.is_catalogue && depth == Depth::Deep {
            late.push(Step::Guided(selection));
        }
        late.extend(with_drawn_faults.into_iter().map(Step::MoreSeeds));
        if depth == Depth::Deep {
            late.push(Step::Variants(&selection.variants, depth));
        }
        for subject in other_searches.into_iter().filter(|it| depth == Depth::Deep || is_asked_for(it)) {
            // The catalogue does not state how large a world is under a sanlock that holds in it.
            let may_be_large = depth == Depth::Quick || selection.is_catalogue && is_holding_sanlock(&subject);
            late.push(if may_be_large { Step::Probe(subject) } else { Step::World(subject) });
        }
        late.extend(scripted.into_iter().chain(other_profiles).map(Step::MoreSeeds));
        late.extend(searches(&selection.large).filter(is_probed).map(Step::Probe));
        for scenario in selection.scenarios.iter().filter(|it| selection.derives_worlds && it.check.is_none()) {
            late.extend(selection.subjects_of(scenario).into_iter().map(Step::Derived));
        }
        Steps { early, late }
    }
}

fn is_holding_ballots(subject: &Subject<'_>) -> bool {
    let has_ballots = matches!(subject.scenario.check, Some(CheckPlan { plan: Plan::Ballots(_), .. }));
    has_ballots && subject.profile == ProfileName::Hardened && !subject.expects_violation()
}

/// Whether a sanlock is expected to hold in a world that is there for another profile. In the world of a storage pool,
/// the profile also selects how vdsm (oVirt's host agent) works, so the world is there for each.
fn is_holding_sanlock(subject: &Subject<'_>) -> bool {
    let has_vdsm = matches!(subject.scenario.check, Some(CheckPlan { plan: Plan::Pool(_), .. }));
    subject.profile.is_sanlock() && !subject.expects_violation() && !has_vdsm && subject.scenario.profile.is_none()
}

/// Whether a search is an early step, which the quick gate runs, too. The world must be small. The profile must be the
/// world's default, or differ from the default in whether a violation is expected.
fn is_early_search(subject: &Subject<'_>) -> bool {
    let usual = Subject { profile: subject.scenario.usual_profile(), ..*subject };
    let adds_something = subject.profile == usual.profile || subject.expects_violation() != usual.expects_violation();
    adds_something && !is_holding_sanlock(subject) && has_few_states(subject.scenario, Depth::Quick)
}

/// The actions of a seed that has not been run yet: the median of the catalogue.
pub(crate) const USUAL_ACTIONS: u64 = 2_000;

impl<'a> Step<'a> {
    /// Returns the subject to which this step gives its verdict. `None`: it gives none, or several.
    pub(crate) fn judged_subject(self) -> Option<Subject<'a>> {
        match self {
            Step::Witnesses(subject) | Step::World(subject) | Step::MoreSeeds(subject) | Step::Probe(subject) => {
                Some(subject)
            }
            _ => None,
        }
    }

    /// Estimates the work of the step, in simulated actions. `actions` returns the number of actions in one seed of a
    /// subject. The other factors are measured times, divided by the time of an action.
    pub fn cost(self, depth: Depth, actions: impl Fn(Subject<'a>) -> u64) -> u64 {
        // The cost of one state.
        let state_cost = |world: &Scenario| match world.check.as_ref().map(|check| check.plan) {
            Some(Plan::Pool(_)) => 200,
            Some(Plan::Lvm(_)) => 15,
            _ if world.contender().is_some() => 15,
            Some(Plan::Ballots(_)) => 7,
            _ => 3,
        };
        match self {
            Step::FirstSeeds(subject) => {
                (depth.first_seeds(subject) + subject.scenario.pinned.len() as u64) * actions(subject)
            }
            Step::Generated(generated, Depth::Quick) => generated.seeds(Depth::Quick) * USUAL_ACTIONS,
            Step::Generated(generated, _) => (generated.seeds(depth) - generated.seeds(Depth::Quick)) * USUAL_ACTIONS,
            Step::Variants(variants, Depth::Quick) => variants.len() as u64 * 2 * USUAL_ACTIONS,
            Step::Variants(variants, Depth::Deep) => variants.len() as u64 * 8 * USUAL_ACTIONS,
            Step::Sequences(_) if depth == Depth::Quick => 1_000_000,
            Step::Sequences(_) => 10_000_000,
            Step::Guided(_) => 15_000_000,
            Step::Derived(_) => 20_000_000,
            Step::Conversations => 700_000,
            Step::Timelines => 150_000 * depth.timeline_seeds(),
            Step::Witnesses(subject) => {
                subject.scenario.expected(subject.profile).witnesses().len() as u64 * USUAL_ACTIONS
            }
            Step::World(subject) => {
                let states = subject.scenario.check.as_ref().and_then(|check| check.unique(subject.profile));
                // If the number of states is not known, assume a short search.
                states.map_or(50_000, |states| states.saturating_mul(state_cost(subject.scenario)))
            }
            Step::MoreSeeds(subject) => {
                depth.seeds(subject, actions(subject)).saturating_sub(depth.first_seeds(subject)) * actions(subject)
            }
            Step::Probe(subject) => depth.states_of_probe(subject) * state_cost(subject.scenario),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_expect_the_gate_keeps_to_the_seeds_that_it_has_searched() {
        let seeds = |record: &str| {
            let text = format!("faults.cut = {{}}\nexpect.sanlock_3_8_5 = {{ I-ANS = 1{record} }}");
            let scenario = &Scenario::parse("my", "my.toml", &text).unwrap();
            Depth::Deep.seeds(Subject { scenario, profile: ProfileName::Sanlock385 }, 1)
        };
        assert!(seeds("") > scenarios::SEARCHED.end);
        assert_eq!(seeds(", split_brain_causes = []"), scenarios::SEARCHED.end);
    }
}
