//! Describes one verdict of a gate, and how to see it again.

use super::layout::{Layout, Paragraph};
use super::run::{DescribedRun, violating_case, wanted_past_others};
use super::{GoOn, last_steps, stale};
use crate::internal::describe::again::again;
use crate::internal::gate::checked::GateCheck;
use crate::internal::gate::plan::SEARCH;
use crate::internal::gate::variation::Variation;
use crate::internal::input::selection::word;
use lease_core::printable::quoted;
use model::history::Property;
use reports::account::Account;
use reports::outcome::{self, lacks_expected_violation};
use reports::results::{CampaignVerdict, Expectation};
use reports::verdict::has_user_failure;
use scenarios::acceptance::Acceptance;
use scenarios::acceptance::is_lesser;
use scenarios::cause::{Effort, FlawSearch};
use scenarios::origin::is_of_user;
use scenarios::origin::{Provenance, is_generated, is_own, provenance};
use scenarios::{Case, Run, Trace, Verdict, hard_cases};

impl GateCheck<'_> {
    /// Returns the account of the run that shows the violation. `None`: there is no such run.
    pub fn account(&self, go_on: GoOn<'_>) -> Option<&Account> {
        let replay = || Account::of_run(&*self.violating_run(go_on)?, go_on).ok();
        self.account.get_or_init(replay).as_ref()
    }

    /// Says what has made the verdict wrong, as a sentence without its full stop: what happened in its run, or what was
    /// not tested.
    pub fn headline(&self, go_on: GoOn<'_>) -> String {
        let judged = &self.judged;
        let is_canary = provenance(self.scenario) == Provenance::Canary;
        match judged.verdict {
            _ if judged.unrepeatable.is_some() => outcome::headline(judged),
            CampaignVerdict::Violated => {
                let account =
                    self.account(go_on).filter(|account| account.verdict.property() == judged.property.as_deref());
                account.map_or_else(|| outcome::headline(judged), |account| account.finding.headline.clone())
            }
            _ if self.retested.as_ref().is_some_and(Trace::lacks_code) => {
                "Not decided: the trace needs the user's code".to_owned()
            }
            _ if is_canary => "The self-test failed".to_owned(),
            CampaignVerdict::NotExercised if self.answer.is_some() => outcome::headline(judged),
            CampaignVerdict::NotExercised
                if !judged.not_exercised.is_empty() && self.tested.doubts(self.scenario).is_empty() =>
            {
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
    pub fn title(&self, go_on: GoOn<'_>) -> String {
        let is_forbidden_harm = self.judged.property.as_deref() == Some(Property::Up.id()) && is_of_user(self.scenario);
        if is_forbidden_harm || self.judged.verdict == CampaignVerdict::NotExercised {
            return self.headline(go_on);
        }
        outcome::headline(&self.judged)
    }

    /// Returns the command that reproduces the verdict.
    pub fn again(&self) -> String {
        let GateCheck { scenario, profile, judged, answer, mutant, invocation, .. } = self;
        let mutant_option = mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
        let has_hard_witness =
            scenario.expected(*profile).witnesses().iter().filter_map(|it| it.seed).any(hard_cases::is_hard);
        match judged.seed {
            // No command has the user's invariants.
            _ if has_user_failure(judged) && self.retested.is_some() => "this test".to_owned(),
            _ if self.retested.as_ref().is_some_and(Trace::lacks_code) => "the Rust test that has the code".to_owned(),
            Some(seed) if has_user_failure(judged) => {
                format!("this test with .profile(ProfileName::{profile:?}).seeds({seed}..{})", seed.saturating_add(1))
            }
            _ if self.retested.is_some() => {
                format!("leaselab replay {} --expect holds{}", quoted(&judged.scenario), invocation.programs)
            }
            // A search has no seed.
            _ if answer.is_some() => {
                let only = match answer.as_ref().map(|answer| &answer.proof.rules[..]) {
                    Some([id])
                        if scenario.check.is_none()
                            || judged.property.as_deref() == Some(id)
                                && Property::from_id(id).is_some_and(|it| it.rule().is_split_brain) =>
                    {
                        format!(" --property {id}")
                    }
                    _ => String::new(),
                };
                let words = if scenario.check.is_some() { word(scenario) } else { invocation.words(scenario) };
                let is_about_proof = only.is_empty() && answer.as_ref().is_some_and(|it| it.proof.ballot.is_some());
                let only = if is_about_proof { " --prove" } else { &only };
                format!("leaselab check {words} --profile {profile}{only}{mutant_option}")
            }
            _ if lacks_expected_violation(judged) || self.is_stale() && has_hard_witness => {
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
                    crate::internal::input::selection::generated_options(scenario),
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
    pub fn violating_run(&self, go_on: GoOn<'_>) -> Option<Box<dyn Run>> {
        if let Some(run) = &self.retested {
            return self.judged.property.is_some().then(|| Box::new(run.clone()) as Box<dyn Run>);
        }
        Some(match &self.answer {
            Some(answer) => Box::new(answer.trace()?.clone()),
            None if lacks_expected_violation(&self.judged) => return None,
            None => Box::new(
                DescribedRun::run(&violating_case(&self.judged, self.scenario, self.profile, self.mutant)?, go_on)?.run,
            ),
        })
    }

    /// Returns [`GateCheck::violating_run`] with all its lines in memory.
    pub fn trace(&self, go_on: GoOn<'_>) -> Option<Trace> {
        let run = self.violating_run(go_on)?;
        if self.retested.is_some() || self.answer.is_some() {
            return Some(run.head().clone());
        }
        let (_, mut trace) =
            scenarios::record(&violating_case(&self.judged, self.scenario, self.profile, self.mutant)?);
        trace.story.clone_from(&run.head().story);
        Some(trace)
    }

    /// Returns the stack, the log and a sanitizer's report of a real program that has failed in the violating seed,
    /// which is run again. Empty: there are none.
    pub fn crash_report(&self, go_on: GoOn<'_>) -> String {
        let case = violating_case(&self.judged, self.scenario, self.profile, self.mutant);
        let case = case.filter(|_| self.judged.sanlock.is_some() && self.retested.is_none());
        case.and_then(|case| DescribedRun::run(&case, go_on)).map(|run| run.crash).unwrap_or_default()
    }

    /// Describes a wrong verdict, with the steps of its run and the command that repeats it.
    pub fn failure(&self, go_on: GoOn<'_>) -> String {
        self.layout_of_failure(go_on).to_string()
    }

    pub fn layout_of_failure(&self, go_on: GoOn<'_>) -> Layout {
        self.layout(if self.is_stale() { None } else { self.account(go_on) }, false, go_on)
    }

    /// Lays a wrong verdict out, with the `account` of its run or of a shorter one.
    pub fn layout(&self, account: Option<&Account>, is_verbose: bool, go_on: GoOn<'_>) -> Layout {
        if let Some(story) = stale::failure(self) {
            return Layout { story, commands: format!("Again: {}\n", self.again()), ..Layout::default() };
        }
        let method = match self.answer {
            Some(_) => outcome::checked_cluster_line(self.scenario, self.profile),
            None => outcome::method_line(&self.judged, self.profile),
        };
        let mut layout = Layout::of_result(&self.judged, account, &method, &self.again(), is_verbose);
        let details = [self.last_steps(go_on), self.crash_report(go_on)].into_iter().filter(|it| !it.is_empty());
        layout.explanation.extend(details.map(|text| Paragraph::Verbatim(text.trim_start_matches('\n').to_owned())));
        layout.notes.extend(self.answer.iter().flat_map(|it| &it.proof.ballot).map(|it| it.lines()));
        layout.notes.extend([&self.known_flaw(go_on), &self.circumstances(), self.how_to_count()]);
        layout
    }

    /// Puts a lesser violation of a simulated release into proportion. Empty for all other verdicts.
    fn known_flaw(&self, go_on: GoOn<'_>) -> String {
        let is_known = || {
            let (run, Verdict::Violated(violation)) = (self.violating_run(go_on)?, &self.account(go_on)?.verdict)
            else {
                return None;
            };
            Some(FlawSearch::new(&*run, violation, Effort::usual(go_on)).is_known())
        };
        match self.searched_on {
            Some(runs @ 2..)
                if self.profile.is_sanlock() && self.judged.sanlock.is_none() && is_known() == Some(true) =>
            {
                format!("This comes from a known bug in that release. No lease had a second owner in {runs} runs.\n")
            }
            _ => String::new(),
        }
    }

    /// Names the key with which a user's file passes despite a lesser bug of its release. Empty for all other verdicts.
    fn how_to_count(&self) -> &'static str {
        let is_lesser = self.judged.property.as_deref().and_then(Property::from_id).is_some_and(is_lesser);
        let is_of_release = self.profile.is_sanlock() && self.judged.standing == Expectation::Unexpected;
        match is_lesser && is_of_release && is_own(self.scenario) && self.retested.is_none() {
            true => {
                "To fail only for split brains and the file's limits, set lesser_violations = \"count\" under [expect].\n"
            }
            false => "",
        }
    }

    /// Says how the failing run differs from an ordinary one, and why `[expect]` does not cover it.
    fn circumstances(&self) -> String {
        let mut text = match &self.variation {
            Variation::None => String::new(),
            Variation::OutageDelay(micros) => format!(
                "In this run, the faults begin {} s later than the file says, as a real outage may.\n",
                *micros as f64 / 1e6
            ),
            Variation::Fixes(bugs) => format!(
                "This split brain has a new cause: it happens although the accepted bugs are fixed ({}).\n",
                bugs.join(", ")
            ),
        };
        if self.judged.seed.is_some_and(hard_cases::is_hard) {
            text += "This seed is a hard case, with extreme values and with its faults at the worst moments.\n";
        }
        let expected = self.scenario.expected(self.profile);
        let is_accepting = is_own(self.scenario) && self.retested.is_none() && !expected.witnesses().is_empty();
        let violated = self.judged.property.as_deref().and_then(Property::from_id).filter(|_| is_accepting);
        match (
            violated.filter(|_| self.judged.standing == Expectation::Unexpected),
            Acceptance::of(self.scenario, self.profile).record.harm,
        ) {
            (Some(Property::Up), Some(harm)) => {
                text += &format!("[expect] accepts only this harm: {}.\n", harm.words().join(", "))
            }
            (Some(property), _) if property.rule().is_split_brain && !expected.names(property.id()) => {
                text += "A split brain passes only if [expect] names it, even if it follows an expected failure.\n";
                if self.scenario.check.is_some() {
                    text +=
                        &format!("To accept it, write under [expect]: {} = \"{expected}, {property}\"\n", self.profile);
                }
            }
            _ => {}
        }
        text
    }

    /// Empty for a user's own scenario, where the mistake is not in the code, unless it takes a fix out of the engine.
    fn last_steps(&self, go_on: GoOn<'_>) -> String {
        let is_about_engine = !is_own(self.scenario) || !self.scenario.behaviours.without.is_empty();
        let is_of_code = is_about_engine && self.answer.is_none() && self.retested.is_none();
        let case = violating_case(&self.judged, self.scenario, self.profile, self.mutant);
        case.filter(|_| is_of_code && !lacks_expected_violation(&self.judged)).map_or(String::new(), |case| {
            // The earlier violations of a real build are known ones.
            last_steps::describe(&Case { wanted: case.wanted.filter(|_| self.judged.sanlock.is_some()), ..case }, go_on)
        })
    }

    /// Returns one line that says what is wrong, and in which scenario.
    pub fn line(&self) -> String {
        format!("{} ({}): {}", self.scenario.name, self.profile, self.judged.why)
    }
}
