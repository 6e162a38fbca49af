//! One verdict of the gate, and how to see it again.

use super::minimum::GateOptions;
use super::plan::{SEARCH, is_of_user};
use super::{last_steps, regressions, stale};
use crate::budget::Budget;
use crate::campaigns::{Judged, Seeds, Subject, violated_property};
use crate::canary;
use crate::commands::check::Answer;
use crate::described::{self, DescribedRun, violating_case, wanted_past_others};
use crate::interrupt;
use crate::invocation::Invocation;
use crate::progress::Progress;
use crate::run_files::again;
use crate::selection::{is_generated, is_own, word};
use crate::worse;
use lease_core::mutants::Mutant;
use model::excuse::Excused;
use model::history::Property;
use reports::account::Account;
use reports::harm::HarmIn;
use reports::outcome::{self, lacks_expected_violation};
use reports::results::{CampaignVerdict, CheckResult, Expectation};
use reports::tested::TestedIn;
use scenarios::{Case, ProfileName, Run, RunRequest, Scenario, Tested, Trace};
use std::sync::OnceLock;

/// How many seeds of a scenario of the catalogue are searched for a worse violation. One bug in the engine can make a
/// hundred verdicts wrong, and they then search for each other.
const SEEDS_OF_CATALOGUE: u64 = 10;

/// A verdict of the gate, with the data that explain it.
pub(crate) struct GateCheck<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) profile: ProfileName,
    /// The verdict, and whether the scenario expects it (`standing`).
    pub(crate) judged: CheckResult,
    pub(crate) excused: Excused,
    pub(crate) harm: HarmIn,
    pub(crate) tested: Tested,
    /// The result of the search, if the scenario has a `[check]` part.
    pub(crate) answer: Option<Answer>,
    /// The repeated run, if the verdict is about a trace.
    pub(crate) retested: Option<Trace>,
    /// The deliberate bug in the engine, if any.
    pub(crate) mutant: Option<Mutant>,
    /// The options that the commands about this verdict repeat.
    pub(crate) invocation: Invocation,
    /// Whether the verdict is undecided because of an interrupt. It then says nothing about the engine.
    pub(crate) interrupted: bool,
    /// Keeps the result of [`GateCheck::account`].
    pub(super) account: OnceLock<Option<Account>>,
}

impl<'a> GateCheck<'a> {
    /// Wraps the result of a campaign, without a deliberate bug. If the result is undecided after an interrupt, it is
    /// marked as interrupted.
    pub(crate) fn of_campaign(
        subject: Subject<'a>,
        Judged { result: judged, excused, harm, tested }: Judged,
    ) -> GateCheck<'a> {
        let interrupted = judged.standing == Expectation::Undecided && interrupt::interrupted();
        GateCheck {
            scenario: subject.scenario,
            profile: subject.profile,
            judged,
            excused,
            harm,
            tested,
            answer: None,
            retested: None,
            mutant: None,
            invocation: Invocation::default(),
            interrupted,
            account: OnceLock::new(),
        }
    }

    /// Wraps the result of a search, and keeps its path to a violation.
    pub(crate) fn of_search(subject: Subject<'a>, answer: Answer) -> GateCheck<'a> {
        let checked = GateCheck::of_campaign(subject, Judged::of(answer.judged.clone()));
        GateCheck { answer: Some(answer), ..checked }
    }

    /// Whether the verdict makes the gate red: it is not the expected one, and no interrupt has caused that.
    pub(crate) fn is_wrong(&self) -> bool {
        self.judged.standing != Expectation::Expected && !self.interrupted
    }

    /// Searches for a worse violation than the one that has ended a campaign, if the verdict is wrong or its scenario
    /// names its profile.
    pub(super) fn search_on(&mut self, gate: GateOptions, progress: &Progress) {
        let subject = Subject { scenario: self.scenario, profile: self.profile };
        let options = gate.campaign(Seeds::Usual(0..0), self.profile);
        // Such a scenario is there to do harm, so a worse violation says nothing about the engine.
        let is_meant_to_harm = subject.expects_violation() && !is_own(self.scenario);
        if self.judged.standing == Expectation::Unexpected {
            self.add_first_violation();
            if is_meant_to_harm {
                return;
            }
        }
        let matters = self.answer.is_none()
            && (self.is_wrong() || self.scenario.profile.is_some())
            && !lacks_expected_violation(&self.judged);
        // A guided search for it would take seconds for each of the verdicts that one bug makes wrong.
        if matters && self.judged.guided.is_none() && worse::may_hide_one(&self.judged, &options) {
            let most = if is_own(self.scenario) { SEARCH } else { SEEDS_OF_CATALOGUE };
            let seeds = (0..most, gate.depth.actions_of_search());
            worse::search(subject, &mut self.judged, seeds, &options, Budget::start(None), progress);
        }
    }

    /// The run of a witness goes on to its expected violation. If an earlier violation of that run has made the verdict
    /// wrong, this makes the verdict describe the earlier one.
    fn add_first_violation(&mut self) {
        let (judged, expected) = (&self.judged, self.scenario.expected(self.profile));
        let described =
            judged.violations.iter().find(|violation| Some(&violation.property) == judged.property.as_ref());
        let Some(described) = described.filter(|violation| expected.names(&violation.property)) else { return };
        let first = Property::from_id(described.first_property()).filter(|first| !expected.names(first.id()));
        if first.is_none() || self.answer.is_some() || judged.guided.is_some() {
            return;
        }
        let case = Case { wanted: first, ..Case::new(self.scenario, self.profile, described.seed).with(self.mutant) };
        let outcome = RunRequest::of(&case).go_on(|_| interrupt::may_go_on()).run().outcome;
        if !outcome.verdict.holds() {
            self.judged.add_violation(violated_property(&outcome, 1), expected);
        }
    }

    /// Returns the account of the run that shows the violation. `None`: there is no such run.
    pub(super) fn account(&self) -> Option<&Account> {
        let replay = || Account::of_run(&*self.violating_run()?, &interrupt::may_go_on).ok();
        self.account.get_or_init(replay).as_ref()
    }

    /// Says what has made the verdict wrong, as a sentence without its full stop: what happened in its run, or what was
    /// not tested.
    pub(super) fn headline(&self) -> String {
        let judged = &self.judged;
        let is_canary = self.scenario.name == canary::NAME && !is_own(self.scenario);
        match judged.verdict {
            _ if judged.unrepeatable.is_some() => outcome::headline(judged),
            CampaignVerdict::Violated => {
                let account = self.account().filter(|account| account.verdict.property() == judged.property.as_deref());
                account.map_or_else(|| outcome::headline(judged), |account| account.finding.headline.clone())
            }
            _ if is_canary => "The self-test failed".to_owned(),
            CampaignVerdict::NotExercised if self.tested.doubts(self.scenario).is_empty() => {
                format!("Not tested: {} never happened", judged.not_exercised.join(", "))
            }
            CampaignVerdict::NotExercised => {
                let (first, rest) = judged.why.split_at_checked(1).unwrap_or(("", &judged.why));
                first.to_uppercase() + rest
            }
            _ => outcome::headline(judged),
        }
    }

    /// Names the kind of a wrong verdict for a list. Only forbidden harm and untested limits need [`Self::headline`]:
    /// their rule does not say what happened.
    pub(super) fn title(&self) -> String {
        let is_forbidden_harm = self.judged.property.as_deref() == Some(Property::Up.id()) && is_of_user(self.scenario);
        if is_forbidden_harm || self.judged.verdict == CampaignVerdict::NotExercised {
            return self.headline();
        }
        outcome::headline(&self.judged)
    }

    /// Returns the command that reproduces the verdict.
    pub(crate) fn again(&self) -> String {
        let GateCheck { scenario, profile, judged, answer, mutant, invocation, .. } = self;
        let mutant_option = mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
        match judged.seed {
            _ if self.retested.is_some() => regressions::again(&judged.scenario, invocation),
            // A search has no seed.
            _ if answer.is_some() => format!("leaselab check {} --profile {profile}{mutant_option}", word(scenario)),
            _ if lacks_expected_violation(judged) => {
                format!("leaselab simulate {} --profile {profile}{mutant_option}", invocation.words(scenario))
            }
            Some(seed) => {
                let mut case = Case { route: judged.route(), ..Case::new(scenario, *profile, seed).with(*mutant) };
                // Without --property, `simulate` would show the worst violation of the seed, and that may be another
                // one.
                let is_worst = |property: &Property| *property == Property::Exclusion && judged.past_others().is_none();
                case.wanted =
                    judged.property.as_deref().and_then(Property::from_id).filter(|property| !is_worst(property));
                case.wanted = case.wanted.or(wanted_past_others(judged));
                again(&case, invocation)
            }
            // No single seed shows what is wrong, so name all seeds that the gate may have run.
            None if is_generated(scenario) => {
                format!(
                    "leaselab simulate {} --seeds {}{mutant_option}",
                    crate::selection::generated_options(scenario),
                    judged.counts.seeds
                )
            }
            None => {
                format!(
                    "leaselab simulate {} --profile {profile} --seeds 0..{SEARCH}{mutant_option}",
                    invocation.words(scenario)
                )
            }
        }
    }

    /// Returns the run that shows the violation: the trace of a search, or the violating seed, which is run again.
    /// `None` if there is no such run, or if the user interrupts it.
    pub(crate) fn violating_run(&self) -> Option<Box<dyn Run>> {
        if let Some(run) = &self.retested {
            return self.judged.property.is_some().then(|| Box::new(run.clone()) as Box<dyn Run>);
        }
        Some(match &self.answer {
            Some(answer) => Box::new(answer.trace()?.clone()),
            None if lacks_expected_violation(&self.judged) => return None,
            None => Box::new(
                DescribedRun::run(&violating_case(&self.judged, self.scenario, self.profile, self.mutant)?)?.run,
            ),
        })
    }

    /// Returns the stack, the log and a sanitizer's report of a real program that has failed in the violating seed,
    /// which is run again. Empty: there are none.
    pub(crate) fn crash_report(&self) -> String {
        let case = violating_case(&self.judged, self.scenario, self.profile, self.mutant);
        let case = case.filter(|_| self.judged.sanlock.is_some() && self.retested.is_none());
        case.and_then(|case| DescribedRun::run(&case)).map(|run| run.crash).unwrap_or_default()
    }

    /// Describes a wrong verdict, with the steps of its run and the command that repeats it.
    pub(super) fn failure(&self) -> String {
        if let Some(text) = stale::failure(self) {
            return format!("{text}Again: {}\n", self.again());
        }
        described::failure(&self.judged, self.profile, self.account(), &self.again())
            + &self.last_steps()
            + &self.crash_report()
    }

    /// Empty for a user's own scenario, where the mistake is not in the code, unless it takes a fix out of the engine.
    fn last_steps(&self) -> String {
        let is_about_engine = !is_own(self.scenario) || !self.scenario.behaviours.without.is_empty();
        let is_of_code = is_about_engine && self.answer.is_none() && self.retested.is_none();
        let case = violating_case(&self.judged, self.scenario, self.profile, self.mutant);
        case.filter(|_| is_of_code && !lacks_expected_violation(&self.judged)).map_or(String::new(), |case| {
            // The earlier violations of a real build are known ones.
            last_steps::describe(&Case { wanted: case.wanted.filter(|_| self.judged.sanlock.is_some()), ..case })
        })
    }

    /// Returns one line that says what is wrong, and in which scenario.
    pub(crate) fn line(&self) -> String {
        format!("{} ({}): {}", self.scenario.name, self.profile, self.judged.why)
    }
}

/// Returns the harm in the scenarios about the user's hosts. The others are meant to do harm.
pub(super) fn own_harm(checked: &[GateCheck<'_>]) -> Vec<HarmIn> {
    let own = checked.iter().filter(|check| is_of_user(check.scenario) && check.harm.has_runs());
    own.map(|check| check.harm.clone()).collect()
}

/// Returns what the runs of the scenarios about the user's hosts have tested.
pub(super) fn own_tested(checked: &[GateCheck<'_>]) -> Vec<TestedIn> {
    let own = checked.iter().filter(|check| is_of_user(check.scenario));
    own.filter_map(|check| TestedIn::new(&check.judged, check.scenario, &check.tested)).collect()
}
