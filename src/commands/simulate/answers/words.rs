//! Words the parts of an answer that stand around the account of its run.

use super::{Answers, Finished, RUNS_WITHOUT_SETTINGS, holds_as_expected, witness_command};
use harness::internal::campaigns::{Seeds, Subject};
use harness::internal::describe::layout::Paragraph;
use harness::internal::input::selection::word;
use reports::harm::limits_held;
use reports::harm::{OF_SHARED_WRITERS, how_to_forbid};
use reports::results::{CampaignVerdict, CheckResult, Expectation};
use reports::tested::has_ended_early;
use reports::{excuses, faults, outcome};
use scenarios::acceptance::counts_lesser;
use scenarios::origin::is_of_user;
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

    /// Returns the headline of a result without a run to show, and a line with the harm that it does not name.
    pub(super) fn opening(&self, Finished { subject, judged, harm, .. }: &Finished<'_>) -> (String, String) {
        let is_quiet = holds_as_expected(judged) && self.options.property.is_none() && harm.sentences().is_empty();
        match is_quiet && counts_lesser(subject.scenario) {
            true => (format!("No split brain in {}", counted(judged.runs(), "run")), String::new()),
            false => harm.opening(judged, self.options.property),
        }
    }

    /// Returns the cause and the remedy of a failure that only the settings of `--set` have.
    pub(super) fn against_settings(&self, scenario: &Scenario) -> Vec<Paragraph> {
        let settings = self.invocation.settings.as_deref().unwrap_or_default();
        let cause = format!(
            "You set {settings} with --set. With the settings in the scenario's file, none of {RUNS_WITHOUT_SETTINGS} runs \
             failed."
        );
        let advice = format!(
            "Use the settings in the scenario's file.\nTo test them in many more runs: leaselab gate {}",
            word(scenario)
        );
        vec![Paragraph::of_cause(&cause), Paragraph::of_advice(&advice)]
    }

    /// Returns what the harm means, what was tested, and the next commands. `decides`: whether the exit status follows
    /// this result.
    pub(super) fn notes(&self, finished: &Finished<'_>, decides: bool, has_cure: bool) -> String {
        let Finished { subject, judged, .. } = finished;
        let mut text = self.of_harm(finished) + &self.of_verdict(finished) + &of_further_search(finished);
        if !decides && judged.standing == Expectation::Unexpected {
            text += "The file names no profile, so this failure does not affect the exit status.\n";
        }
        if self.options.route.is_plain() && (decides && !has_cure || self.detail.verbose) {
            let shown = finished.run.as_ref().map(|run| &run.account);
            text += &witness_command(subject.scenario, judged, shown, self.invocation);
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

    /// Says which limits have held, and why the harm of runs without a violation is no failure.
    fn of_harm(&self, Finished { subject, judged, harm, run, tested, .. }: &Finished<'_>) -> String {
        let sentences = harm.sentences();
        if has_ended_early(judged, tested) {
            return String::new();
        }
        let mut text = String::new();
        if run.is_some() && judged.runs() > 1 && !sentences.is_empty() {
            text += &format!("In all {} runs: {}.\n", judged.runs(), sentences.join(". "));
        }
        // A search for one property has not judged the harm. An incident and two writers get their own advice.
        let is_allowed = (judged.verdict, judged.standing) == (CampaignVerdict::Holds, Expectation::Expected)
            && self.options.property.is_none();
        if !self.is_alone || !is_allowed || subject.scenario.incident.is_some() || harm.has_shared_writers() {
            return text;
        }
        if run.is_none() && !sentences.is_empty() {
            text.extend(crate::output::timeout_advice::of_servers(subject.scenario).map(|warning| warning + "\n"));
        }
        match tested.accepted.is_none() && is_of_user(subject.scenario) {
            true => text + &limits_held(harm, subject.scenario),
            false => text + &how_to_forbid([(harm, subject.scenario)], false),
        }
    }

    /// Says what `[expect]` makes of the verdict, and which rules were checked.
    fn of_verdict(&self, Finished { judged, excused, run, .. }: &Finished<'_>) -> String {
        let mut text = String::new();
        if let Some(only) = self.options.property.filter(|_| self.is_alone && judged.property.is_none()) {
            text += &format!("The only check was {}.\n", outcome::rule_in_words(only));
        }
        text += outcome::expectation_line(judged);
        if let Some(rarity) =
            outcome::rarity(judged).filter(|_| self.detail.verbose && self.is_alone && holds_as_expected(judged))
        {
            text += &(rarity + "\n");
        }
        // The account of a single run says that itself.
        if judged.property.is_none()
            && (run.is_none() || judged.runs() > 1)
            && (self.detail.verbose || excuses::concern_split_brain(excused))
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
            sentences = if self.detail.verbose { tested.description(scenario) } else { tested.warnings(scenario) };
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
            format!("There was no split brain in {runs}.\n")
        }
        _ => String::new(),
    }
}
