//! Carries out the fixed minimum, in the steps of [`super::plan`].
//!
//! A subject that must hold gets its campaign in two steps: a few first seeds with the pinned ones, and later the rest.
//! A subject that expects violations runs its witnesses, and if it is a user's file, that campaign as well.

use super::checked::GateCheck;
use super::findings::Findings;
use super::options::{GROWTH_MAX, GateOptions, WORLDS_MEMORY};
use super::plan::{DEEP_WORLDS, PROVED_WORLD};
use super::plan::{Depth, Generated, SEARCH, Selection, Step, Steps, USUAL_ACTIONS};
use super::variation::VariedScenarios;
use super::{further, guided, variants};
use crate::internal::campaigns::{self, CampaignOptions, GrowingCampaign, Judged, Seeds, Subject};
use crate::internal::canary;
use crate::internal::check::{self, Answer, CheckerChoice, is_for_stateright};
use crate::internal::invocation::Invocation;
use crate::internal::misuse::Misuse;
use crate::internal::supervisor::{Supervisor, Update};
use model::checker::search::{Order, Stop};
use model::history::Property;
use reports::results::{CampaignVerdict, Expectation};
use scenarios::conversations::{
    Conversation, Different, broken_timelines_in, conversations, conversations_of_sanlock_5,
};
use scenarios::origin::is_own;
use scenarios::sequences::{self, Search};
use scenarios::{Case, Policy, ProfileName, Scenario, map_in_parallel};
use std::collections::BTreeMap;
use std::mem::discriminant;

/// Runs the fixed minimum for these scenarios: first the canary, then the steps of the plan. Ends early after an
/// interrupt, or with `fail_fast` after a failure.
pub fn run<'a>(
    selection: &'a Selection,
    canary: &'a Scenario,
    options: GateOptions,
    invocation: &Invocation,
    supervisor: &dyn Supervisor,
) -> Result<Findings<'a>, Misuse> {
    let mut gate = Gate::new(&selection.varied, options, invocation, supervisor);
    let self_tests = canary::run(&ProfileName::ENGINES, options.jobs, options.blind, supervisor);
    for (profile, judged) in ProfileName::ENGINES.into_iter().zip(self_tests) {
        gate.store_verdict(GateCheck::of_campaign(Subject { scenario: canary, profile }, Judged::of(judged)));
    }
    // If the checks do not notice the canary, no other verdict has a meaning.
    if gate.findings.checked.iter().any(|canary| canary.judged.verdict != CampaignVerdict::Violated) {
        return Ok(gate.findings);
    }
    let Steps { early, late } = Steps::new(selection, options.depth);
    let steps = [&early[..], &late].concat();
    let (mut done, mut total, mut last_begun) = (0, 0, 0);
    for (index, step) in steps.iter().enumerate() {
        // A violated property explains a bug better than a differing answer does. So the early steps go on after a
        // differing answer.
        let has_failed = gate.findings.has_failed_fast() || index >= early.len() && gate.has_differences();
        if !supervisor.may_begin() || options.fail_fast && has_failed {
            break;
        }
        // The first seeds show what the later seeds will cost. So estimate again whenever another kind of step begins.
        if index == 0 || discriminant(step) != discriminant(&steps[index - 1]) {
            // These costs only serve the progress display.
            (done, total) = (gate.cost(&steps[..index]), gate.cost(&steps));
        }
        supervisor.update(Update::Cost { done, total, of_seed: gate.actions_of(*step) });
        done = done.saturating_add(gate.cost(&[*step]));
        last_begun = index;
        gate.carry_out(*step)?;
    }
    for subject in steps[last_begun..].iter().filter_map(|step| step.judged_subject()) {
        if !supervisor.may_begin() || options.fail_fast && gate.findings.has_failed_fast() && is_own(subject.scenario) {
            gate.findings.add_unfinished(subject);
        }
    }
    // A bug in the engine breaks timelines, too, and a wrong verdict explains it better.
    if !gate.findings.has_wrong_verdict() {
        gate.findings.different.append(&mut gate.broken_timelines);
    }
    Ok(gate.findings)
}

/// Judges the user's files as their author wrote them, with the real sanlock that they carry.
pub fn run_own_files<'a>(
    scenarios: impl Iterator<Item = &'a Scenario>,
    varied: &'a VariedScenarios,
    options: GateOptions,
    invocation: &Invocation,
    supervisor: &dyn Supervisor,
) -> Vec<GateCheck<'a>> {
    let mut gate = Gate::new(varied, options, invocation, supervisor);
    for scenario in scenarios {
        if !supervisor.may_begin() || options.fail_fast && gate.findings.has_failed_fast() {
            break;
        }
        let subject = Subject { scenario, profile: scenario.sanlock_profile() };
        gate.run_first_seeds(subject);
        gate.run_more_seeds(subject);
    }
    gate.findings.checked
}

struct Gate<'a, 'b> {
    varied: &'a VariedScenarios,
    options: GateOptions,
    invocation: Invocation,
    supervisor: &'b dyn Supervisor,
    findings: Findings<'a>,
    /// They join `findings` at the end, unless a verdict is wrong.
    broken_timelines: Vec<Different>,
    /// The campaigns that have had their first seeds without a violation.
    begun: BTreeMap<SubjectKey, GrowingCampaign<'a>>,
    /// The mean number of actions in the first seeds of each campaign.
    actions: BTreeMap<SubjectKey, u64>,
}

/// Identifies a subject by the address of its scenario, because two files may have one name.
type SubjectKey = (*const Scenario, &'static str);

fn key(subject: Subject<'_>) -> SubjectKey {
    (subject.scenario, subject.profile.id())
}

impl<'a, 'b> Gate<'a, 'b> {
    fn new(
        varied: &'a VariedScenarios,
        options: GateOptions,
        invocation: &Invocation,
        supervisor: &'b dyn Supervisor,
    ) -> Self {
        Gate {
            options,
            invocation: invocation.clone(),
            varied,
            supervisor,
            findings: Findings::default(),
            broken_timelines: Vec::new(),
            begun: BTreeMap::new(),
            actions: BTreeMap::new(),
        }
    }

    fn has_differences(&self) -> bool {
        !self.findings.different.is_empty() || !self.broken_timelines.is_empty()
    }

    /// Estimates the work of these steps in simulated actions, for the progress display.
    fn cost(&self, steps: &[Step<'a>]) -> u64 {
        let cost = |step: &Step<'a>| step.cost(self.options.depth, |_| self.actions_of(*step));
        steps.iter().map(cost).fold(0, u64::saturating_add)
    }

    /// Returns the mean number of actions in one seed of a step: as measured in its first seeds, or else
    /// [`USUAL_ACTIONS`].
    fn actions_of(&self, step: Step<'a>) -> u64 {
        let (Step::FirstSeeds(subject) | Step::MoreSeeds(subject)) = step else { return USUAL_ACTIONS };
        self.actions.get(&key(subject)).copied().unwrap_or(USUAL_ACTIONS)
    }

    /// Runs one step of the plan, and stores what it finds. Fails if a state space cannot be built.
    fn carry_out(&mut self, step: Step<'a>) -> Result<(), Misuse> {
        match step {
            Step::FirstSeeds(subject) => self.run_first_seeds(subject),
            Step::Generated(generated, depth) => self.run_generated(generated, depth),
            Step::Variants(all, depth) => self.store_search(variants::run(all, depth, self.options, self.supervisor)),
            Step::Sequences(selection) => self.run_sequences(selection),
            Step::Guided(selection) => self.store_search(guided::fixed(selection, self.options, self.supervisor)),
            Step::Conversations => self.check_conversations(),
            Step::Timelines => self.check_timelines(),
            Step::Witnesses(subject) => {
                // With `Seeds::Usual`, a scenario that expects violations runs its witnesses.
                let options = self.options.campaign(Seeds::Usual(0..SEARCH), subject.profile);
                let judged = campaigns::run(&[subject], &options, self.supervisor).remove(0);
                self.store_verdict(GateCheck::of_campaign(subject, judged));
            }
            Step::World(subject) => self.check_world(subject)?,
            Step::MoreSeeds(subject) => self.run_more_seeds(subject),
            Step::Derived(subject) => self.check_derived(subject)?,
            Step::Probe(subject) => self.probe(subject)?,
        }
        Ok(())
    }

    /// Stores a verdict with the gate's deliberate bug, after a search for a worse violation. After an interrupt, only an
    /// unexpected result counts, because the others lack some of their runs.
    fn store_verdict(&mut self, checked: GateCheck<'a>) {
        if !self.supervisor.may_begin() && checked.judged.standing != Expectation::Unexpected {
            return;
        }
        let (mutant, invocation) =
            (self.options.mutant_of(checked.profile), checked.variation.added_to(&self.invocation));
        let mut checked = GateCheck { mutant, invocation, ..checked };
        checked.search_on(self.options, self.supervisor);
        if checked.is_wrong() {
            self.supervisor.update(Update::Failure(&checked));
        }
        self.findings.checked.push(checked);
    }

    /// Counts the runs of a search, and stores its violations. The deep gate repeats the first seeds of variants, but
    /// not their verdicts.
    fn store_search(&mut self, searched: guided::Searched<'a>) {
        self.findings.further_runs += searched.runs;
        self.findings.further_excused.add(&searched.excused);
        for checked in searched.wrong {
            let is_repeated = |known: &GateCheck<'_>| {
                std::ptr::eq(known.scenario, checked.scenario) && known.judged.digest == checked.judged.digest
            };
            if !self.findings.checked.iter().any(is_repeated) {
                self.store_verdict(checked);
            }
        }
    }

    /// Runs the first and the pinned seeds of a scenario that must hold, and remembers what a seed costs. A violation
    /// becomes a verdict at once. Otherwise the campaign is kept for [`Gate::run_more_seeds`].
    fn run_first_seeds(&mut self, subject: Subject<'a>) {
        let first = self.options.depth.first_seeds(subject);
        let seeds = self.options.seeds(first);
        let options = self.options.campaign(Seeds::Usual(seeds.clone()), subject.profile);
        let policy = if subject.scenario.external.is_some() { Policy::BuildMayHaveFixedIt } else { options.policy };
        let mut campaign = GrowingCampaign::new(subject, CampaignOptions { policy, ..options });
        campaign.check_witnesses(self.supervisor);
        campaign.grow_to(seeds.end.min(seeds.start.saturating_add(first)), self.supervisor);
        self.actions.insert(key(subject), campaign.mean_actions());
        campaign.run_early(&subject.scenario.pinned, self.supervisor);
        if campaign.has_violation() {
            self.store_verdict(GateCheck::of_campaign(subject, campaign.result(self.supervisor)));
        } else {
            self.begun.insert(key(subject), campaign);
        }
    }

    /// Runs the remaining seeds of a scenario that must hold, and stores its verdict. Does nothing if its first seeds
    /// have already shown a violation.
    fn run_more_seeds(&mut self, subject: Subject<'a>) {
        let Some(mut campaign) = self.begun.remove(&key(subject)) else { return };
        let mut seeds = self.options.seeds(self.options.depth.seeds(subject, self.actions[&key(subject)]));
        campaign.grow_to(seeds.end, self.supervisor);
        // If a fault or an event has not happened yet, more seeds may show it.
        let most = if subject.scenario.external.is_some() { 2 * seeds.end } else { self.options.seeds(SEARCH).end };
        while seeds.end < most && !campaign.result(self.supervisor).result.not_exercised.is_empty() {
            seeds.end = seeds.end.saturating_add((seeds.end - seeds.start).div_ceil(4)).min(most);
            campaign.grow_to(seeds.end, self.supervisor);
        }
        let checked = GateCheck::of_campaign(subject, campaign.result(self.supervisor));
        if checked.is_wrong() {
            return self.store_verdict(checked);
        }
        let (checked, runs) = further::try_all(checked, seeds, self.varied, self.options, self.supervisor);
        self.findings.further_runs += runs;
        self.store_verdict(checked);
    }

    /// Runs the generated scenarios that a gate of this depth has, and that have not run yet. Stores their verdict if
    /// they are the last ones, or if one has a violation. The verdict is then about that scenario.
    fn run_generated(&mut self, generated: &'a Generated, depth: Depth) {
        let subject = generated.subject();
        let options = CampaignOptions { generated: true, ..self.options.campaign(Seeds::Usual(0..0), subject.profile) };
        let first = (depth == Depth::Quick).then(|| GrowingCampaign::new(subject, options));
        let Some(mut campaign) = first.or_else(|| self.begun.remove(&key(subject))) else { return };
        campaign.grow_to(generated.seeds(depth), self.supervisor);
        if depth != self.options.depth && !campaign.has_violation() {
            return drop(self.begun.insert(key(subject), campaign));
        }
        let mut judged = campaign.result(self.supervisor);
        self.store_verdict(GateCheck::of_campaign(generated.subject_of(&mut judged), judged));
    }

    /// Runs all sequences up to the gate's length. Only the first violation becomes a verdict, which is about the
    /// scenario of its sequence.
    fn run_sequences(&mut self, selection: &'a Selection) {
        self.supervisor.update(Update::Step("short sequences".to_owned()));
        let (profile, gate) = (ProfileName::Hardened, self.options);
        let options = gate.campaign(Seeds::Range(0..1), profile);
        let prepare = |case: &mut Case<'_>| options.prepare(case);
        let found = Search::up_to(gate.depth.sequence_lengths())
            .profile(profile)
            .prepare(&prepare)
            .run(gate.jobs, &|| self.supervisor.may_begin());
        self.findings.sequences = found.runs;
        self.findings.further_excused.add(&found.excused);
        if let Some(scenario) = found.violated.first().and_then(|(name, _)| sequences::named(name)) {
            let subject = Subject { scenario: selection.violated_sequence.get_or_init(|| scenario), profile };
            let judged = campaigns::run(&[subject], &options, self.supervisor).remove(0);
            self.store_verdict(GateCheck::of_campaign(subject, judged));
        }
    }

    /// Gives the commands of each recorded conversation to the engine, as the sanlock that answered and as `hardened`,
    /// and keeps the answers that differ from the recorded ones.
    fn check_conversations(&mut self) {
        self.supervisor.update(Update::Step("recorded conversations".to_owned()));
        let ask =
            |conversation: Conversation| conversation.profiles().map(|profile| conversation.ask_engine(profile).err());
        let all = [conversations(), conversations_of_sanlock_5()].concat();
        let answers = map_in_parallel(all.into_iter(), self.options.jobs, &|| self.supervisor.may_begin(), ask);
        // There is one optional difference for each conversation and engine.
        self.findings.different.extend(answers.into_iter().flatten().flatten().map(|different| *different));
    }

    fn check_timelines(&mut self) {
        self.supervisor.update(Update::Step("timelines".to_owned()));
        self.broken_timelines.extend(broken_timelines_in(self.options.depth.timeline_seeds()));
    }

    /// Searches the first states of a world. A search that ends at its bound proves nothing, so it is only counted. One
    /// thread visits the same states each time.
    fn probe(&mut self, subject: Subject<'a>) -> Result<(), Misuse> {
        let states = self.options.depth.states_of_probe(subject);
        let has_lower_bound =
            subject.scenario.check.as_ref().and_then(|plan| plan.states).is_some_and(|own| own <= states);
        // The first states say nothing about a violation that the user expects.
        if is_own(subject.scenario) && (has_lower_bound || subject.expects_violation()) {
            return self.check_world(subject);
        }
        let answer = self.search(subject, Some(states), &search_options(1))?;
        let is_bounded = answer.stopped == Some(Stop::States) || !is_own(subject.scenario);
        match answer.judged.verdict {
            CampaignVerdict::Undecided if is_bounded => self.findings.bounded_searches.push(subject),
            _ => self.store_verdict(GateCheck::of_search(subject, answer)),
        }
        Ok(())
    }

    fn check_derived(&mut self, subject: Subject<'a>) -> Result<(), Misuse> {
        let mutant = self.options.mutant_of(subject.profile).filter(|mutant| mutant.is_in_small_worlds());
        let file = check::FileSubject {
            mutant,
            only: self.options.property,
            ..check::FileSubject::new(subject.scenario, subject.profile)
        };
        if let Some(skipped) = file.without_worlds() {
            self.findings.without_worlds.push(skipped);
        } else {
            let mut answer = file.search(&search_options(1), self.supervisor)?;
            // The campaign has the plain name, and a CI server tells tests apart by their names.
            answer.judged.scenario += "-worlds";
            answer.proof.scenario.clone_from(&answer.judged.scenario);
            self.store_verdict(GateCheck::of_search(subject, answer));
        }
        Ok(())
    }

    /// Searches a world to its end, and stores the verdict. stateright decides the worlds of Disk Paxos and of a
    /// contender. In the deep gate our own search then repeats the small ones, and a different result makes the verdict
    /// wrong.
    fn check_world(&mut self, subject: Subject<'a>) -> Result<(), Misuse> {
        let plan = subject.scenario.check.as_ref().expect("it is a world");
        let known_states = plan.unique(subject.profile);
        let usual_states = plan.unique(subject.scenario.usual_profile());
        // A bug in the engine may make a small state space infinite.
        let states_max = plan.states.or(known_states
            .or(usual_states.filter(|_| subject.expects_violation()))
            .map(|states| states * GROWTH_MAX));
        let own = search_options(self.options.jobs);
        let checker = if !is_for_stateright(subject.scenario) {
            CheckerChoice::Own
        } else if usual_states.is_some() && !plan.long {
            CheckerChoice::Stateright
        } else if plan.states.is_none() {
            CheckerChoice::Fitting
        } else {
            CheckerChoice::Own
        };
        // In depth-first order, each of stateright's waiting states has its whole path.
        let order = if checker == CheckerChoice::Stateright { Order::BreadthFirst } else { own.order };
        let tested_states = self.options.depth.probed_states();
        let repeated_states = if self.options.depth == Depth::Deep { Depth::Deep.states_max() } else { 0 };
        let options = check::SearchOptions { checker, order, tested_states, repeated_states, ..own };
        let mut answer = self.search(subject, states_max, &options)?;
        // The count in a user's file may be stale, so it must not decide the verdict.
        if answer.stopped == Some(Stop::States) && plan.states.is_none() && is_own(subject.scenario) {
            answer = self.search(
                subject,
                None,
                &check::SearchOptions { checker: CheckerChoice::Fitting, ..options.clone() },
            )?;
        }
        let is_to_be_proved = subject.scenario.name == PROVED_WORLD && !is_own(subject.scenario);
        if is_to_be_proved && subject.profile == ProfileName::Hardened && self.options.mutant.is_none() {
            check::FileSubject::new(subject.scenario, subject.profile).prove(&mut answer, &options, self.supervisor);
        }
        // A deliberate bug turns off the reductions that shrink a state space, so a search may reach its limit although
        // nothing is wrong.
        if self.options.mutant.is_none() || answer.judged.verdict != CampaignVerdict::Undecided {
            self.store_verdict(GateCheck::of_search(subject, answer));
        }
        Ok(())
    }

    /// Searches a world up to a number of states; `None` means without a limit. The gate's deliberate bug applies only
    /// if the state spaces contain the code that it breaks.
    fn search(
        &self,
        subject: Subject<'a>,
        states: Option<u64>,
        options: &check::SearchOptions,
    ) -> Result<Answer, Misuse> {
        self.supervisor.update(Update::Step(subject.to_string()));
        let Subject { scenario, profile } = subject;
        let mut plan = scenario.check.clone().expect("it is a world");
        plan.states = states;
        let mutant = self.options.mutant_of(profile).filter(|mutant| mutant.is_in_small_worlds());
        let search = |only| {
            check::search_past_expected(
                &check::Subject { scenario, plan: &plan, profile, mutant, only },
                options,
                self.supervisor,
            )
        };
        let answer = search(self.options.property)?;
        // These worlds are large enough for two owners, which a lesser violation must not hide.
        let is_wrong = answer.judged.standing == Expectation::Unexpected;
        if is_wrong
            && self.options.property.is_none()
            && answer.has_lesser_violation()
            && DEEP_WORLDS.contains(&&*scenario.name)
        {
            return Ok(Some(search(Some(Property::Exclusion))?).filter(Answer::has_two_owners).unwrap_or(answer));
        }
        Ok(answer)
    }
}

/// Returns the options for a search of the gate: depth-first, without a time limit.
fn search_options(threads: usize) -> check::SearchOptions {
    check::SearchOptions::new(threads, WORLDS_MEMORY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::internal::supervisor::Unattended;

    fn world(name: &str) -> Scenario {
        Scenario::named(name).expect("it is in the catalogue")
    }

    #[test]
    fn a_stale_count_in_the_catalogue_is_red_and_does_not_end_a_fast_gate() {
        let mut stale = world("check-host-ids-equal");
        stale.check.as_mut().unwrap().unique.fill(Some(40_000));
        let (selection, canary) =
            (Selection::named(vec![stale, world("check-xleases")], Depth::Quick), canary::scenario());
        let selection = Selection { has_settings: true, ..selection };
        let options = GateOptions { fail_fast: true, ..GateOptions::new(Depth::Quick, 1) };
        let findings = run(&selection, &canary, options, &Invocation::default(), &Unattended).unwrap();
        let wrong = findings.checked.iter().find(|check| check.is_wrong()).expect("the gate is red");
        assert!(wrong.has_stale_count() && wrong.judged.why.contains(".ci/renew"), "{}", wrong.judged.why);
        assert_eq!(findings.checked.last().unwrap().scenario.name, "check-xleases");
    }

    #[test]
    #[ignore = "slow"]
    fn the_first_states_of_a_world_give_a_verdict_only_with_a_violation() {
        let large = ["check-ballots-3", "check-broken-early-takeover"].map(world);
        let varied = VariedScenarios::default();
        let mut gate = Gate::new(&varied, GateOptions::new(Depth::Deep, 1), &Invocation::default(), &Unattended);
        large.iter().for_each(|scenario| gate.probe(Subject { scenario, profile: ProfileName::Hardened }).unwrap());
        let is_judged =
            large.each_ref().map(|world| gate.findings.checked.iter().any(|it| it.scenario.name == world.name));
        assert_eq!(is_judged, [false, true]);
    }
}
