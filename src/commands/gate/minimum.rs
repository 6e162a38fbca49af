//! Carries out the fixed minimum, in the steps of [`super::plan`].
//!
//! A subject that must hold gets its campaign in two steps: a few first seeds with the pinned ones, and later the rest.
//! A subject that expects violations runs its witnesses, and if it is a user's file, that campaign as well.

use super::baseline::runs;
use super::checked::GateCheck;
use super::plan::{Depth, Generated, SEARCH, Selection, Step, Steps, USUAL_ACTIONS};
use super::{domains, guided, pool, variants, xleases};
use crate::campaigns::{self, CampaignOptions, GrowingCampaign, Judged, Seeds, Subject};
use crate::canary;
use crate::commands::check::{self, Answer, CheckerChoice, is_for_stateright};
use crate::interrupt;
use crate::invocation::Invocation;
use crate::misuse::{Misuse, plain};
use crate::progress::Progress;
use crate::selection::is_own;
use lease_core::mutants::Mutant;
use model::checker::search::Order;
use model::excuse::Excused;
use reports::proof::Checker;
use reports::results::{CampaignVerdict, CheckResult, Expectation};
use scenarios::conversations::{
    Conversation, Different, broken_timelines_in, conversations, conversations_of_sanlock_5,
};
use scenarios::sequences::{self, Search};
use scenarios::{Case, ProfileName, Scenario, map_in_parallel};
use std::collections::BTreeMap;
use std::mem::discriminant;
use text::wrap::{self, WIDTH};

/// A bug in the engine may enlarge a state space. The search stops when the space has this many times the expected
/// states.
const GROWTH_MAX: u64 = 4;
/// The memory for a search, in bytes.
const WORLDS_MEMORY: u64 = 2 << 30;

#[derive(Clone, Copy)]
pub(crate) struct GateOptions {
    pub(crate) depth: Depth,
    /// The number of threads.
    pub(crate) jobs: usize,
    /// Whether all checks are skipped, to see that the canary notices that.
    pub(crate) blind: bool,
    /// Whether the gate ends at the first wrong verdict.
    pub(crate) fail_fast: bool,
    /// A deliberate bug in the hardened engine, to see that the gate finds it.
    pub(crate) mutant: Option<Mutant>,
    /// Whether the runs are noted for a comparison with a baseline.
    pub(crate) notes_runs: bool,
    /// Whether the user wants no progress.
    pub(crate) is_quiet: bool,
}

impl GateOptions {
    pub(super) fn new(depth: Depth, jobs: usize) -> GateOptions {
        GateOptions { depth, jobs, blind: false, fail_fast: false, mutant: None, notes_runs: false, is_quiet: false }
    }

    /// Returns the options for a campaign over these seeds under a profile, with the gate's threads, deliberate bug and
    /// `blind`.
    pub(super) fn campaign(self, seeds: Seeds, profile: ProfileName) -> CampaignOptions {
        CampaignOptions {
            blind: self.blind,
            mutant: self.mutant_of(profile),
            is_quiet: self.is_quiet,
            on_run: self.notes_runs.then_some(runs::note),
            ..CampaignOptions::new(seeds, self.jobs)
        }
    }

    /// Returns the deliberate bug for runs under this profile. `None` for all profiles but `hardened`.
    pub(super) fn mutant_of(self, profile: ProfileName) -> Option<Mutant> {
        self.mutant.filter(|_| profile == ProfileName::Hardened)
    }
}

#[derive(Default)]
pub(super) struct Findings<'a> {
    /// The verdicts of all campaigns and searches so far, right and wrong.
    pub(super) checked: Vec<GateCheck<'a>>,
    /// The answers and timelines that differ from the recorded ones.
    pub(super) different: Vec<Different>,
    /// How many runs the guided searches and the variants have made.
    pub(super) further_runs: u64,
    /// What the checks have not judged in those runs.
    pub(super) further_excused: Excused,
    /// How many sequences have run, by their number of steps.
    pub(super) sequences: Vec<u64>,
    /// How many searches of worlds have ended at their bound, without a violation.
    pub(super) bounded_searches: u64,
    /// Says what could not be checked on this machine.
    pub(super) warning: Option<String>,
}

impl Findings<'_> {
    /// Removes the results of the `canary` from the verdicts, and returns them. Unless all have passed, they stay.
    pub(super) fn take_self_tests(&mut self, canary: &Scenario) -> Vec<CheckResult> {
        let count = self.checked.iter().take_while(|check| std::ptr::eq(check.scenario, canary)).count();
        if self.checked[..count].iter().all(|check| check.judged.standing == Expectation::Expected) {
            self.checked.drain(..count).map(|check| check.judged).collect()
        } else {
            Vec::new()
        }
    }

    pub(super) fn has_wrong_verdict(&self) -> bool {
        self.checked.iter().any(GateCheck::is_wrong)
    }

    pub(super) fn is_red(&self) -> bool {
        !self.different.is_empty() || self.has_wrong_verdict()
    }
}

/// Runs the fixed minimum for these scenarios: first the canary, then the steps of the plan. Ends early after an
/// interrupt, or with `fail_fast` after a failure.
pub(super) fn run<'a>(
    selection: &'a Selection,
    canary: &'a Scenario,
    options: GateOptions,
    invocation: &Invocation,
) -> Result<Findings<'a>, Misuse> {
    let mut gate = Gate::new(options, invocation);
    let self_tests = canary::run(&ProfileName::ENGINES, options.jobs, options.blind, options.is_quiet);
    for (profile, judged) in ProfileName::ENGINES.into_iter().zip(self_tests) {
        gate.store_verdict(GateCheck::of_campaign(Subject { scenario: canary, profile }, Judged::of(judged)));
    }
    // If the checks do not notice the canary, no other verdict has a meaning.
    if gate.findings.checked.iter().any(|canary| canary.judged.verdict != CampaignVerdict::Violated) {
        return Ok(gate.findings);
    }
    let Steps { early, late } = Steps::new(selection, options.depth);
    let steps = [&early[..], &late].concat();
    let (mut done, mut total) = (0, 0);
    for (index, step) in steps.iter().enumerate() {
        // A violated property explains a bug better than a differing answer does. So the early steps go on after a
        // differing answer.
        let has_failed = if index < early.len() { gate.findings.has_wrong_verdict() } else { gate.is_red() };
        if interrupt::interrupted() || options.fail_fast && has_failed {
            break;
        }
        // The first seeds show what the later seeds will cost. So estimate again whenever another kind of step begins.
        if index == 0 || discriminant(step) != discriminant(&steps[index - 1]) {
            // These costs only serve the progress display.
            (done, total) = (gate.cost(&steps[..index]), gate.cost(&steps));
        }
        gate.progress.set_cost(done, total, gate.actions_of(*step));
        done = done.saturating_add(gate.cost(&[*step]));
        gate.carry_out(*step)?;
    }
    // A bug in the engine breaks timelines, too, and a wrong verdict explains it better.
    if !gate.findings.has_wrong_verdict() {
        gate.findings.different.append(&mut gate.ovirt_differences);
    }
    Ok(gate.findings)
}

/// Judges the user's files as their author wrote them, with the real sanlock that they carry.
pub(super) fn run_own_files<'a>(
    scenarios: impl Iterator<Item = &'a Scenario>,
    options: GateOptions,
    invocation: &Invocation,
) -> Vec<GateCheck<'a>> {
    let mut gate = Gate::new(options, invocation);
    for scenario in scenarios {
        if interrupt::interrupted() || options.fail_fast && gate.is_red() {
            break;
        }
        let subject = Subject { scenario, profile: scenario.sanlock_profile() };
        gate.run_first_seeds(subject);
        gate.run_more_seeds(subject);
    }
    gate.findings.checked
}

struct Gate<'a> {
    options: GateOptions,
    invocation: Invocation,
    progress: Progress,
    findings: Findings<'a>,
    /// The differences in timelines, pools, `xleases` and storage domains. They join `findings` at the end, unless a
    /// verdict is wrong.
    ovirt_differences: Vec<Different>,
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

impl<'a> Gate<'a> {
    fn new(options: GateOptions, invocation: &Invocation) -> Gate<'a> {
        let (progress, findings) = (Progress::new("seeds", None, options.is_quiet), Findings::default());
        Gate {
            options,
            invocation: invocation.clone(),
            progress,
            findings,
            ovirt_differences: Vec::new(),
            begun: BTreeMap::new(),
            actions: BTreeMap::new(),
        }
    }

    /// Whether anything has failed so far, including the checks of oVirt's parts.
    fn is_red(&self) -> bool {
        self.findings.is_red() || !self.ovirt_differences.is_empty()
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
            Step::Variants(all, depth) => self.store_search(variants::run(all, depth, self.options, &self.progress)),
            Step::Sequences(selection) => self.run_sequences(selection),
            Step::Guided(selection) => self.store_search(guided::fixed(selection, self.options, &self.progress)),
            Step::Conversations => self.check_conversations(),
            Step::Ovirt => self.check_ovirt(),
            Step::Witnesses(subject) => {
                // With `Seeds::Usual`, a scenario that expects violations runs its witnesses.
                let options = self.options.campaign(Seeds::Usual(0..SEARCH), subject.profile);
                let judged = campaigns::run_with(&[subject], &options, &self.progress).remove(0);
                self.store_verdict(GateCheck::of_campaign(subject, judged));
            }
            Step::World(subject) => self.check_world(subject)?,
            Step::MoreSeeds(subject) => self.run_more_seeds(subject),
            Step::Probe(subject) => self.probe(subject)?,
            Step::Domains => self.check_domains(),
        }
        Ok(())
    }

    /// Stores a verdict with the gate's deliberate bug, after a search for a worse violation. Counts a wrong verdict in
    /// the progress display, which prints the first at once. Ignores a verdict that is undecided because of an
    /// interrupt.
    fn store_verdict(&mut self, checked: GateCheck<'a>) {
        if interrupt::interrupted() && checked.judged.verdict == CampaignVerdict::Undecided {
            return;
        }
        let (mutant, invocation) = (self.options.mutant_of(checked.profile), self.invocation.clone());
        let mut checked = GateCheck { mutant, invocation, ..checked };
        checked.search_on(self.options, &self.progress);
        if checked.is_wrong() && self.options.depth == Depth::Quick && is_own(checked.scenario) {
            // The answer follows soon, and describes the failure.
            self.progress.add_failure("");
        } else if checked.is_wrong() {
            let (name, what) = (&checked.scenario.name, checked.title());
            let text = format!("A first failure is in the scenario {name}: {what}.\n  again: {}", checked.again());
            self.progress.add_failure(wrap::lines(&text, WIDTH).trim_end());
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
        // A growing campaign ignores the seeds of its options.
        let mut campaign = GrowingCampaign::new(subject, self.options.campaign(Seeds::Usual(0..0), subject.profile));
        campaign.check_witnesses(&self.progress);
        campaign.grow_to(self.options.depth.first_seeds(subject), &self.progress);
        self.actions.insert(key(subject), campaign.mean_actions());
        campaign.run_early(&subject.scenario.pinned, &self.progress);
        if campaign.has_violation() {
            self.store_verdict(GateCheck::of_campaign(subject, campaign.result()));
        } else {
            self.begun.insert(key(subject), campaign);
        }
    }

    /// Runs the remaining seeds of a scenario that must hold, and stores its verdict. Does nothing if its first seeds
    /// have already shown a violation.
    fn run_more_seeds(&mut self, subject: Subject<'a>) {
        let Some(mut campaign) = self.begun.remove(&key(subject)) else { return };
        let mut seeds = self.options.depth.seeds(subject, self.actions[&key(subject)]);
        campaign.grow_to(seeds, &self.progress);
        // If a fault or an event has not happened yet, more seeds may show it.
        let most = if subject.scenario.external.is_some() { 2 * seeds } else { SEARCH };
        while seeds < most && !campaign.result().result.not_exercised.is_empty() {
            seeds = (seeds + seeds.div_ceil(4)).min(most);
            campaign.grow_to(seeds, &self.progress);
        }
        let mut judged = campaign.result();
        if subject.scenario.external.is_some() && subject.expects_violation() && !interrupt::interrupted() {
            excuse_missing_violation(&mut judged, subject);
        }
        self.store_verdict(GateCheck::of_campaign(subject, judged));
    }

    /// Runs the generated scenarios that a gate of this depth has, and that have not run yet. Stores their verdict if
    /// they are the last ones, or if one has a violation. The verdict is then about that scenario.
    fn run_generated(&mut self, generated: &'a Generated, depth: Depth) {
        let subject = generated.subject();
        let options = CampaignOptions { generated: true, ..self.options.campaign(Seeds::Usual(0..0), subject.profile) };
        let first = (depth == Depth::Quick).then(|| GrowingCampaign::new(subject, options));
        let Some(mut campaign) = first.or_else(|| self.begun.remove(&key(subject))) else { return };
        campaign.grow_to(generated.seeds(depth), &self.progress);
        if depth != self.options.depth && !campaign.has_violation() {
            return drop(self.begun.insert(key(subject), campaign));
        }
        let mut judged = campaign.result();
        self.store_verdict(GateCheck::of_campaign(generated.subject_of(&mut judged.result), judged));
    }

    /// Runs all sequences up to the gate's length. Only the first violation becomes a verdict, which is about the
    /// scenario of its sequence.
    fn run_sequences(&mut self, selection: &'a Selection) {
        self.progress.set_step("short sequences".to_owned());
        let (profile, gate) = (ProfileName::Hardened, self.options);
        let options = gate.campaign(Seeds::Range(0..1), profile);
        let prepare = |case: &mut Case<'_>| options.prepare(case);
        let found = Search::up_to(gate.depth.sequence_lengths())
            .profile(profile)
            .prepare(&prepare)
            .run(gate.jobs, &interrupt::may_begin);
        self.findings.sequences = found.runs;
        self.findings.further_excused.add(&found.excused);
        if let Some(scenario) = found.violated.first().and_then(|(name, _)| sequences::named(name)) {
            let subject = Subject { scenario: selection.violated_sequence.get_or_init(|| scenario), profile };
            let judged = campaigns::run_with(&[subject], &options, &self.progress).remove(0);
            self.store_verdict(GateCheck::of_campaign(subject, judged));
        }
    }

    /// Gives the commands of each recorded conversation to the engine, as the sanlock that answered and as `hardened`,
    /// and keeps the answers that differ from the recorded ones.
    fn check_conversations(&mut self) {
        self.progress.set_step("recorded conversations".to_owned());
        let ask =
            |conversation: Conversation| conversation.profiles().map(|profile| conversation.ask_engine(profile).err());
        let all = [conversations(), conversations_of_sanlock_5()].concat();
        let answers = map_in_parallel(all.into_iter(), self.options.jobs, &interrupt::may_begin, ask);
        // There is one optional difference for each conversation and engine.
        self.findings.different.extend(answers.into_iter().flatten().flatten().map(|different| *different));
    }

    /// Checks the models of oVirt's parts apart from the scenarios: the timelines of the manager, fixed paths through
    /// the state space of a storage pool, and the operations on `xleases`, the volume with the leases of machines.
    /// Keeps the results that differ from the recorded ones.
    fn check_ovirt(&mut self) {
        self.progress.set_step("timelines and pools".to_owned());
        let seeds = self.options.depth.timeline_seeds();
        let checks: [&(dyn Fn() -> Vec<Different> + Sync); 3] =
            [&|| broken_timelines_in(seeds), &|| pool::wrong_walks().collect(), &|| {
                xleases::wrong_operations().collect()
            }];
        let found = map_in_parallel(checks.into_iter(), self.options.jobs, &interrupt::may_begin, |check| check());
        self.ovirt_differences.extend(found.into_iter().flatten());
    }

    /// Runs the commands for storage domains, and keeps the first wrong answer. If the temporary folder cannot be
    /// written, only notes a warning.
    fn check_domains(&mut self) {
        self.progress.set_step("storage domains".to_owned());
        match domains::wrong_answer() {
            // An interrupt changes the answers of commands.
            Ok(found) => self.ovirt_differences.extend(found.filter(|_| !interrupt::interrupted())),
            Err(error) => {
                let why = plain(&error);
                self.findings.warning = Some(format!("storage domains were not checked: the temporary folder: {why}"));
            }
        }
    }

    /// Searches the first states of a world. A search that ends at its bound proves nothing, so it is only counted. One
    /// thread visits the same states each time.
    fn probe(&mut self, subject: Subject<'a>) -> Result<(), Misuse> {
        let states = self.options.depth.states_of_probe(subject);
        let answer = self.search(subject, Some(states), &search_options(1, false))?;
        match answer.judged.verdict {
            CampaignVerdict::Undecided => self.findings.bounded_searches += 1,
            _ => self.store_verdict(GateCheck::of_search(subject, answer)),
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
        let is_large = usual_states.is_none_or(|states| states > Depth::Deep.states_max());
        let may_be_long = is_large && !subject.expects_violation();
        let own = search_options(self.options.jobs, may_be_long && !self.options.is_quiet);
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
        let mut answer =
            self.search(subject, states_max, &check::SearchOptions { checker, order, tested_states, ..own })?;
        let needs_second_search = self.options.depth == Depth::Deep
            && answer.proof.checker == Checker::Stateright
            && answer.judged.verdict == CampaignVerdict::Holds
            && answer.states() <= Depth::Deep.states_max();
        if needs_second_search {
            let ours = self.search(subject, states_max, &own)?;
            match difference(&ours, &answer) {
                None => answer.proof.confirmed_by = Some(Checker::Leaselab),
                Some(_) if interrupt::interrupted() => {}
                Some(why) => (answer.judged.standing, answer.judged.why) = (Expectation::Unexpected, why),
            }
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
        self.progress.set_step(subject.to_string());
        let Subject { scenario, profile } = subject;
        let mut plan = scenario.check.clone().expect("it is a world");
        plan.states = states;
        let mutant = self.options.mutant_of(profile).filter(|mutant| mutant.is_in_small_worlds());
        check::search(&check::Subject { scenario, plan: &plan, profile, mutant, only: None }, options)
    }
}

/// Lets a campaign with a real sanlock hold although an expected violation did not show: the build may have fixed it.
fn excuse_missing_violation(Judged { result, tested, .. }: &mut Judged, subject: Subject<'_>) {
    if result.verdict == CampaignVerdict::Undecided && result.not_exercised.is_empty() {
        (result.verdict, result.standing) = (CampaignVerdict::Holds, Expectation::Expected);
        *result = result.clone().doubted(subject.scenario, tested);
    }
}

/// Returns the options for a search of the gate: depth-first, without a time limit. With `shows_progress`, which is for
/// long searches, the search replaces the gate's progress display with its count of states.
fn search_options(threads: usize, shows_progress: bool) -> check::SearchOptions {
    check::SearchOptions {
        threads,
        order: Order::DepthFirst,
        nearest_first: false,
        checker: CheckerChoice::Own,
        max_bytes: WORLDS_MEMORY,
        budget: None,
        tested_states: 0,
        stuck: false,
        as_written: true,
        shows_progress,
    }
}

/// Says how the result of stateright differs from that of our search. `None` if they agree.
/// Each search stops at its first violation, so the numbers of states are compared only without a violation.
fn difference(ours: &Answer, stateright: &Answer) -> Option<String> {
    let [ours, theirs] = [ours, stateright].map(|answer| match answer.judged.verdict {
        CampaignVerdict::Holds => format!("holds in {} states", answer.states()),
        other => other.to_string(),
    });
    (ours != theirs)
        .then(|| format!("the two model checkers differ. leaselab: {ours}; stateright (check --stateright): {theirs}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn world(name: &str) -> Scenario {
        scenarios::worlds().into_iter().find(|world| world.name == name).expect("it is in the catalogue")
    }

    fn searched(name: &str, under_stateright: bool) -> Answer {
        let scenario = &world(name);
        let (plan, profile) = (scenario.check.as_ref().unwrap(), scenario.usual_profile());
        let checker = if under_stateright { CheckerChoice::Stateright } else { CheckerChoice::Own };
        let options = check::SearchOptions { checker, ..search_options(1, false) };
        check::search(&check::Subject { scenario, plan, profile, mutant: None, only: None }, &options).unwrap()
    }

    #[test]
    fn another_verdict_or_number_of_states_is_a_difference() {
        let ours = searched("check-ballots-2", false);
        assert_eq!(difference(&ours, &searched("check-ballots-2", true)), None);
        let more = difference(&ours, &searched("check-ballots-2-crashes", false)).unwrap();
        assert!(more.contains("28868 states") && more.contains("156917 states"), "{more}");
        assert!(difference(&ours, &searched("check-broken-early-takeover", true)).is_some());
    }

    #[test]
    fn the_first_states_of_a_world_give_a_verdict_only_with_a_violation() {
        let large = ["check-ballots-3", "check-broken-early-takeover"].map(world);
        let mut gate = Gate::new(GateOptions::new(Depth::Deep, 1), &Invocation::default());
        large.iter().for_each(|scenario| gate.probe(Subject { scenario, profile: ProfileName::Hardened }).unwrap());
        let is_judged =
            large.each_ref().map(|world| gate.findings.checked.iter().any(|it| it.scenario.name == world.name));
        assert_eq!(is_judged, [false, true]);
    }
}
