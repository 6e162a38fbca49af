//! Words the parts of an answer that stand around the account of its run.

use super::{Answers, Finished, RUNS_WITHOUT_SETTINGS, holds_as_expected, witness_command};
use crate::terminal::screen::Screen;
use harness::internal::campaigns::{Seeds, Subject};
use harness::internal::input::selection::word;
use harness::internal::misuse::Misuse;
use reports::harm::{OF_SHARED_WRITERS, how_to_forbid};
use reports::results::{CampaignVerdict, CheckResult, Expectation};
use reports::tested::has_ended_early;
use reports::{excuses, faults, outcome};
use scenarios::origin::is_own;
use scenarios::{Case, Scenario};
use text::number::counted;

/// For how many machines `--verbose` explains the allowed downtime.
const WINDOWS_MAX: usize = 3;

const OF_GUIDED_RUNS: &str = "Guided runs inject faults at dangerous moments, and more often than the scenario says. \
    So they do not show how rare a failure is. To measure that, use --estimate instead of --guided.\n";

impl Answers<'_> {
    /// Says what was simulated, and warns if sanlock would have done worse.
    pub(super) fn engine_lines(&self, subject: Subject<'_>, judged: &CheckResult) -> String {
        if !self.is_alone && judged.property.is_none() {
            return String::new();
        }
        let mut lines = outcome::engine_line(subject.profile, judged.sanlock.as_deref());
        if !self.invocation.behaviours.is_empty() {
            lines += &format!("You changed its behaviour with{}.\n", self.invocation.behaviours);
        }
        if let Some(mutant) = self.options.mutant {
            lines += &format!("It has the deliberate bug {}.\n", mutant.name());
        }
        if let Some(property) = self.failure_of_sanlock(subject, judged) {
            let release = subject.scenario.sanlock_profile().release().unwrap_or_default();
            lines += &format!("sanlock {release} does worse here: {}.\n", outcome::what_can_happen(property));
        }
        lines
    }

    /// Prints the cause and the remedy of a failure that only the settings of `--set` have.
    pub(super) fn print_advice_against_settings(&self, scenario: &Scenario, screen: &mut Screen) -> Result<(), Misuse> {
        let settings = self.invocation.settings.as_deref().unwrap_or_default();
        let cause = format!(
            "You set {settings} with --set. With the settings in the scenario's file, none of \
             {RUNS_WITHOUT_SETTINGS} runs failed.\n\n"
        );
        screen.titled("Why it happened", &cause)?;
        let test = format!("To test them in many more runs: leaselab gate {}", word(scenario));
        screen.titled("What to do", &format!("Use the settings in the scenario's file.\n{test}\n\n"))
    }

    /// Returns what supports the headline: what the harm means, the verdict, what was tested, and the next commands.
    pub(super) fn evidence(&self, finished: &Finished<'_>) -> String {
        let Finished { subject, judged, .. } = finished;
        let mut text = self.of_harm(finished) + &self.of_verdict(finished) + &of_further_search(finished);
        if self.options.route.is_plain() {
            text += &witness_command(subject.scenario, judged, self.invocation);
        }
        if judged.guided.is_some() {
            text += OF_GUIDED_RUNS;
        }
        for sentence in self.of_faults(finished).into_iter().chain(self.of_coverage(finished)) {
            text += &(sentence + "\n");
        }
        if let Some(property) = self.failure_of_sanlock(*subject, judged) {
            let (scenario, profile) = (word(subject.scenario), subject.scenario.sanlock_profile());
            let release = profile.release().unwrap_or_default();
            let command = format!("leaselab simulate {scenario} --profile {profile} --property {property}");
            text += &format!("To see how sanlock {release} fails: {command}\n");
        }
        text
    }

    /// Says why the harm of runs without a violation is no failure.
    fn of_harm(&self, Finished { subject, judged, harm, run, tested, .. }: &Finished<'_>) -> String {
        let sentences = harm.sentences();
        if has_ended_early(judged, tested) || sentences.is_empty() {
            return String::new();
        }
        let mut text = String::new();
        if run.is_some() && judged.runs() > 1 {
            text += &format!("In all {} runs: {}.\n", judged.runs(), sentences.join(". "));
        }
        // A search for one property has not judged the harm. An incident and two writers get their own advice.
        let is_allowed = (judged.verdict, judged.standing) == (CampaignVerdict::Holds, Expectation::Expected)
            && self.options.property.is_none();
        if !self.is_alone || !is_allowed || subject.scenario.incident.is_some() || harm.has_shared_writers() {
            return text;
        }
        if run.is_none() {
            text.extend(crate::output::timeout_advice::of_servers(subject.scenario).map(|warning| warning + "\n"));
        }
        text + &how_to_forbid(std::slice::from_ref(harm), std::iter::once(subject.scenario))
    }

    /// Returns the verdict, and says which rules were checked.
    fn of_verdict(&self, Finished { judged, excused, run, .. }: &Finished<'_>) -> String {
        let mut text = String::new();
        if let Some(only) = self.options.property.filter(|_| self.is_alone && judged.property.is_none()) {
            text += &format!("The only check was {}.\n", outcome::rule_in_words(only));
        }
        // The headline says all of a result that simply holds.
        if !self.is_alone || !holds_as_expected(judged) {
            text += outcome::expectation_line(judged);
            text += &outcome::line(judged);
        } else if let Some(rarity) = outcome::rarity(judged) {
            text += &(rarity + "\n");
        }
        // The account of a single run says that itself.
        if judged.property.is_none()
            && (run.is_none() || judged.runs() > 1)
            && let Some(not_judged) = excuses::sentence(excused, self.options.property, judged.runs())
        {
            text += &(not_judged + "\n");
        }
        text
    }

    /// Returns sentences about the faults of the described run, or else of all runs.
    fn of_faults(&self, Finished { subject, judged, run, .. }: &Finished<'_>) -> Vec<String> {
        let counts = &judged.counts;
        let line = match run.as_ref().filter(|_| judged.property.is_some()) {
            Some(run) => faults::line(run.fired.iter().map(|(fault, times)| (fault.id(), times)), 1),
            None => faults::line(counts.fired.clone(), counts.seeds),
        };
        let mut sentences = Vec::from_iter(line);
        if !self.options.generated && judged.guided.is_none() && (judged.property.is_none() || is_own(subject.scenario))
        {
            sentences.extend(faults::without_effect(subject.scenario, subject.profile, counts));
        }
        sentences
    }

    /// Returns sentences about what the runs have tested, and about the keys of the scenario that had no effect.
    fn of_coverage(&self, Finished { subject, judged, tested, .. }: &Finished<'_>) -> Vec<String> {
        let (scenario, first_seed) = (subject.scenario, self.options.seeds.range().start);
        let caveats = reports::tested::caveats(judged, scenario, tested);
        if has_ended_early(judged, tested) || judged.guided.is_some() || !self.options.route.is_plain() {
            return scenario.without_effect().into_iter().chain(caveats).collect();
        }
        let mut sentences = Vec::new();
        if self.options.generated {
            let example = scenarios::generated_like(scenario, first_seed).name;
            sentences
                .push(format!("Each run had its own random scenario. To see one: leaselab scenario show {example}"));
        } else if self.is_alone || is_own(scenario) {
            sentences = tested.description(scenario);
            sentences.extend(caveats);
        }
        if self.detail.verbose && self.is_alone && !matches!(self.options.seeds, Seeds::One(_)) {
            let case = Case::new(scenario, subject.profile, first_seed);
            sentences.extend((0..scenario.vms.len()).filter_map(|vm| case.explain_window(vm)).take(WINDOWS_MAX));
        }
        sentences
    }
}

/// Says what the search for a worse violation has found. Empty if it has found one, or if there was no such search.
fn of_further_search(Finished { judged, harm, searched_on, .. }: &Finished<'_>) -> String {
    match *searched_on {
        Some(_) if harm.has_shared_writers() => {
            format!("Two hosts also wrote to a shared volume. {OF_SHARED_WRITERS}\n")
        }
        Some(runs @ 2..) => {
            let runs = counted(runs, if judged.guided.is_some() { "guided run" } else { "run" });
            format!("leaselab also searched for a worse violation, and found no split brain in {runs}.\n")
        }
        _ => String::new(),
    }
}
