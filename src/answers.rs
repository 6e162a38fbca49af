//! Prints the answers of `simulate`: what was found, with which engine, its cause, and how to see it again.
//!
//! Each scenario gets one answer. Its headline, steps, trace, page and commands all tell of the same run.

use crate::arguments::Detail;
use crate::campaigns::{CampaignOptions, Seeds, Subject};
use crate::described::{self, DescribedRun, violating_case};
use crate::invocation::Invocation;
use crate::misuse::Misuse;
use crate::run_files::{RunFiles, again, write_run_files};
use crate::screen::Screen;
use crate::selection::{is_own, word};
use model::excuse::Excused;
use reports::excuses::{self, ExcusedIn};
use reports::harm::{HarmIn, OF_SHARED_WRITERS};
use reports::results::{CampaignVerdict, CheckResult, Expectation, WitnessAdvice};
use reports::{outcome, table};
use scenarios::{Case, ProfileName, Run as _, SEARCHED, Scenario, Tested};
use std::path::Path;

/// For how many machines an answer explains the allowed downtime.
const WINDOWS_MAX: usize = 3;

/// A finished campaign.
pub(crate) struct Finished<'a> {
    pub(crate) subject: Subject<'a>,
    pub(crate) judged: CheckResult,
    pub(crate) excused: Excused,
    pub(crate) harm: HarmIn,
    pub(crate) tested: Tested,
    /// The run of `--seed`, if it was kept and still shows what `judged` describes.
    pub(crate) run: Option<DescribedRun>,
    /// How many seeds were searched in vain for a split brain after a lesser violation. `None`: there was no such
    /// search, or it has found one.
    pub(crate) searched_on: Option<u64>,
}

/// The options of all answers of one command.
pub(crate) struct Answers<'a> {
    pub(crate) options: &'a CampaignOptions,
    pub(crate) invocation: &'a Invocation,
    /// Where traces and pages are written.
    pub(crate) run_files: &'a RunFiles,
    pub(crate) detail: Detail,
    /// Whether there is only one scenario. Its answer then says more, and need not name it.
    pub(crate) is_alone: bool,
}

impl Answers<'_> {
    /// Prints the answer about a campaign. If it shows a run, writes the files about that run, notes their paths in the
    /// result, and leaves the run in `finished`.
    pub(crate) fn print(&self, finished: &mut Finished<'_>, screen: &mut Screen) -> Result<(), Misuse> {
        let case = self.case_to_show(finished);
        finished.run = finished.run.take().or_else(|| DescribedRun::run(case.as_ref()?));
        let Finished { subject, judged, run, .. } = &*finished;
        let engine = self.engine_lines(*subject, judged);
        match run {
            Some(DescribedRun { run, account, crash }) => {
                // The account of this run would read as an all-clear, so first say that the check is not as expected.
                if let Some(doubt) = outcome::doubt(judged).filter(|_| !account.is_incident) {
                    screen.prose(&format!("{doubt}.\n"))?;
                }
                // Only seeds that ran to their end are counted.
                screen.say(if judged.counts.seeds == 0 { "Up to the interrupt:\n" } else { "" })?;
                described::print(account, &engine, &run.head().story, self.detail, screen)?;
                described::print_advice(run, account, self.detail, screen)?;
                screen.lines(crash)?;
                if let Some((sentence, command)) = reports::confirmed::of_run(run.head()) {
                    screen.prose(&format!("{sentence}\nConfirm: {command}\n"))?;
                }
            }
            None => {
                let (headline, harm) = finished.harm.opening(judged, self.options.property);
                screen.prose(&format!("{headline}.\n{engine}{harm}"))?;
            }
        }
        screen.prose(&self.evidence(finished))?;

        // If the user has interrupted the run, only its command can be given.
        let Some(case) = run.as_ref().map(|it| it.run.head().case()).or(case) else { return Ok(()) };
        let again = again(&case, self.invocation);
        drop(case);
        screen.prose(&format!("Again: {again}\n"))?;
        match &finished.run {
            Some(described) if finished.judged.counts.seeds > 0 => {
                write_run_files(&mut finished.judged, &described.run, &again, self.invocation, self.run_files, screen)
            }
            _ => Ok(()),
        }
    }

    /// Returns the case whose run the answer describes. `None`: the answer is only about the campaign as a whole.
    fn case_to_show<'a>(&self, finished: &Finished<'a>) -> Option<Case<'a>> {
        let (Subject { scenario, profile }, options) = (finished.subject, self.options);
        // An incident can cost machines without breaking a rule. So one of its runs is described in any case.
        let is_incident = scenario.incident.is_some() && finished.judged.verdict != CampaignVerdict::Undecided;
        let is_requested = matches!(options.seeds, Seeds::One(_)) && (self.is_alone || self.run_files.are_requested());
        // The page about a scenario of shared LVM says more with a run than with a verdict.
        let is_example = !scenario.lvm.is_empty()
            && holds_as_expected(&finished.judged)
            && matches!(options.seeds, Seeds::Usual(_))
            && self.is_alone
            && self.run_files.has_pages();
        let first = || Case::new(scenario, profile, options.seeds.range().start).with(options.mutant);
        let case = violating_case(&finished.judged, scenario, profile, options.mutant);
        let case = case.or_else(|| (is_incident || is_requested || is_example).then(first))?;
        let route = if options.guided { case.route } else { options.route.clone() };
        Some(Case { wanted: options.property.or(case.wanted), route, ..case })
    }

    /// Names the engine of a result. If `hardened` holds in a scenario of the catalogue that is about a failure of
    /// sanlock 3.8.5, says that, too.
    fn engine_lines(&self, Subject { scenario, profile }: Subject<'_>, judged: &CheckResult) -> String {
        if !self.is_alone && judged.property.is_none() {
            return String::new();
        }
        let mut lines = outcome::engine_line(profile, judged.sanlock.as_deref());
        if !self.invocation.behaviours.is_empty() {
            lines += &format!("Its behaviours are changed:{}.\n", self.invocation.behaviours);
        }
        lines.extend(self.options.mutant.map(|mutant| format!("It has the deliberate bug {}.\n", mutant.name())));
        let sanlock = scenario.sanlock_profile();
        let known = scenario.expected(sanlock).witnesses();
        let worst = known.iter().map(|witness| witness.property).min_by_key(|it| reports::account::rule(*it).rank);
        let is_misleading = profile == ProfileName::Hardened && judged.property.is_none() && !is_own(scenario);
        if let Some(worst) = worst.filter(|_| is_misleading && self.invocation.settings.is_none()) {
            lines += &format!(
                "sanlock {} breaks a rule here ({}): leaselab simulate {} --profile {sanlock} --property {worst}\n",
                sanlock.release().unwrap_or_default(),
                reports::account::rule(worst).short,
                word(scenario),
            );
        }
        lines
    }

    /// Returns what supports the headline: the verdict, how far the search went, and for a scenario without a violation
    /// what its runs have tested.
    fn evidence(&self, finished: &Finished<'_>) -> String {
        let Finished { subject, judged, excused, run, searched_on, .. } = finished;
        let (scenario, first_seed) = (subject.scenario, self.options.seeds.range().start);
        // The headline says all of a result that simply holds.
        let mut text = match self.is_alone && holds_as_expected(judged) {
            true => outcome::rarity(judged).map_or(String::new(), |text| text + "\n"),
            false => outcome::line(judged),
        };
        let harm = finished.harm.sentences().join(". ");
        if run.is_some() && judged.property.is_none() && judged.runs() > 1 && !harm.is_empty() {
            text = format!("In all {} runs: {harm}.\n{text}", judged.runs());
        }
        // The account of a single run says that itself.
        if judged.property.is_none() && (run.is_none() || judged.runs() > 1) {
            text.extend(excuses::sentence(excused, self.options.property, judged.runs()).map(|text| text + "\n"));
        }
        if searched_on.is_some() && finished.harm.has_shared_writers() {
            text += &format!("Two hosts also wrote to a shared volume. {OF_SHARED_WRITERS}\n");
        } else if let Some(seeds) = searched_on.filter(|seeds| *seeds > 1) {
            let unit = if judged.guided.is_some() { "guided runs" } else { "seeds" };
            text += &format!("The search went on past that violation, and found no split brain in {seeds} {unit}.\n");
        }
        if self.options.route.is_plain() {
            text += &witness_command(scenario, judged, self.invocation);
        }
        if judged.guided.is_some() {
            text += "Guided runs have their faults at chosen moments, and more often than the scenario says. So they do not \
                show how rare a violation is. --estimate does.\n";
        }
        if judged.property.is_some() || judged.guided.is_some() || !self.options.route.is_plain() {
            text.extend(scenario.without_effect().into_iter().map(|sentence| sentence + "\n"));
            return text;
        }
        if self.options.generated {
            text += "Each seed has drawn its own scenario. To see one: leaselab scenario show ";
            text += &format!("{}\n", scenarios::generated_like(scenario, first_seed).name);
        } else if self.is_alone || is_own(scenario) {
            text.extend(finished.tested.description(scenario).into_iter().map(|sentence| sentence + "\n"));
        }
        if self.is_alone && !matches!(self.options.seeds, Seeds::One(_)) {
            let case = Case::new(scenario, subject.profile, first_seed);
            let windows = (0..scenario.vms.len()).filter_map(|vm| case.explain_window(vm));
            text.extend(windows.take(WINDOWS_MAX).map(|text| text + "\n"));
        }
        text
    }
}

/// Whether a campaign has found no violation, and its scenario expects none.
fn holds_as_expected(judged: &CheckResult) -> bool {
    judged.standing == Expectation::Expected && [judged.verdict, judged.expected] == [CampaignVerdict::Holds; 2]
}

/// Returns a line with the command that writes the violations of a result into the scenario's `[expect]`. Empty if
/// that table fits, or if the command would not find the file from here.
pub(crate) fn witness_command(scenario: &Scenario, judged: &CheckResult, invocation: &Invocation) -> String {
    let file = if is_own(scenario) { scenario.file.clone() } else { catalogue_file(&scenario.name) };
    // Witnesses are seeds of the file's engine, so a real sanlock, routes or other behaviours say nothing about them.
    let is_of_file = judged.sanlock.is_none() && judged.guided.is_none() && invocation.changes().is_empty();
    let Some(advice) = judged.advice.as_ref().filter(|_| is_of_file && Path::new(&file).is_file()) else {
        return String::new();
    };
    let purpose = match advice {
        WitnessAdvice::Stale(_) => "To find other seeds",
        _ => "To accept it as an expected violation",
    };
    let beyond = judged.seed.filter(|seed| !SEARCHED.contains(seed) && judged.property.is_some());
    let seeds = beyond.map_or(String::new(), |seed| format!(" --seeds {seed}..={seed}"));
    format!("{purpose}: leaselab expect {}{seeds}\n", word(scenario))
}

/// The folder with the files of the catalogue, from the root of the repository.
pub(crate) const CATALOGUE: &str = "scenarios/catalog";

/// Returns the path of a scenario of the catalogue, from the root of the repository.
pub(crate) fn catalogue_file(name: &str) -> String {
    format!("{CATALOGUE}/{name}.toml")
}

/// Prints the last lines: with `--verbose` the tables, and for several results how many are as expected.
pub(crate) fn print_conclusion(
    judged: &[CheckResult],
    excused: &[ExcusedIn],
    detail: Detail,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    if detail.verbose {
        print_tables(judged, screen)?;
        screen.lines(&excuses::table(&ExcusedIn::sum(excused)))?;
        return screen.lines(&table::summary(judged));
    }
    if judged.len() > 1 { screen.prose(&table::verdict_line(judged)) } else { Ok(()) }
}

/// Prints the tables with the counts and the recovery times of campaigns.
pub(crate) fn print_tables(judged: &[CheckResult], screen: &mut Screen) -> Result<(), Misuse> {
    screen.say("\n")?;
    screen.table(&table::campaigns(judged))?;
    screen.table(&table::recoveries(judged))?;
    screen.say("\n")
}
