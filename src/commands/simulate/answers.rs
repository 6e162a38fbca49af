//! Prints the answers of `simulate`: what was found, with which engine, its cause, and how to see it again.
//!
//! Each scenario gets one answer. Its headline, steps, trace, page and commands all tell of the same run.

mod words;

use crate::arguments::Detail;
use crate::files::pages::About;
use crate::files::runs::{RunFiles, write_run_files};
use crate::output::layout::{print_ending, print_run};
use crate::output::remedies::explanation;
use crate::output::remedies::search_cause;
use crate::terminal::interrupt::may_go_on;
use crate::terminal::screen::Screen;
use harness::internal::campaigns::{CampaignOptions, Seeds, Subject};
use harness::internal::describe::again::again;
use harness::internal::describe::layout::{Layout, Paragraph};
use harness::internal::describe::run::{DescribedRun, violating_case};
use harness::internal::input::selection::load_file;
use harness::internal::input::selection::word;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use model::excuse::Excused;
use model::history::{Property, Symptom};
use remedies::Remedies;
use reports::account::Account;
use reports::excuses::{self, ExcusedIn};
use reports::harm::HarmIn;
use reports::results::{CampaignVerdict, CheckResult, Expectation, WitnessAdvice};
use reports::{confirmed, outcome, table};
use scenarios::origin::is_own;
use scenarios::{
    Case, Claim, ProfileName, Run as _, RunRequest, SEARCHED, Scenario, Tested, Trace, Verdict, hard_cases,
};
use std::path::Path;

/// In so many runs a scenario must hold without `--set`, before the answer blames that option.
const RUNS_WITHOUT_SETTINGS: u64 = 10;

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
    /// The scenarios as their files have them. Empty without `--set`.
    pub(crate) without_settings: &'a [Scenario],
    /// Where traces and pages are written.
    pub(crate) run_files: &'a RunFiles,
    pub(crate) detail: Detail,
    /// Whether there is only one scenario. Its answer then says more, and need not name it.
    pub(crate) is_alone: bool,
    /// Whether the search for the cause of a run gets more runs than usual.
    pub(crate) looks_longer: bool,
}

impl Answers<'_> {
    /// Prints the answer about a campaign. If it shows a run, writes the files about that run, notes their paths in the
    /// result, and leaves the run in `finished`. `decides`: whether the exit status follows this campaign.
    pub(crate) fn print(&self, finished: &mut Finished<'_>, decides: bool, screen: &mut Screen) -> Result<(), Misuse> {
        let case = self.case_to_show(finished);
        finished.run =
            finished.run.take().or_else(|| DescribedRun::run(case.as_ref()?, &crate::terminal::interrupt::may_go_on));
        let Finished { subject, judged, run, .. } = &*finished;
        let (engine, mut searched) = (self.engine_lines(*subject, judged), None);
        let mut layout = match run {
            Some(described) => self.print_run(described, judged, &engine, &mut searched, screen)?,
            None => {
                let (headline, harm) = self.opening(finished);
                screen.prose(&format!("{headline}.\n{engine}{harm}"))?;
                Layout::default()
            }
        };
        let has_cure =
            searched.as_ref().is_some_and(|it| it.helpful.iter().any(|remedy| it.gate_command(remedy).is_some()));
        layout.notes += &self.notes(finished, decides, has_cure);
        // The headline says all of a result that simply holds.
        if !self.is_alone || !holds_as_expected(judged) {
            layout.verdict = outcome::line(judged);
        }
        // If the user has interrupted the run, only its command can be given.
        let again = run.as_ref().map(|it| it.run.head().case()).or(case).map(|case| again(&case, self.invocation));
        layout.commands.extend(again.iter().map(|again| format!("Again: {again}\n")));
        print_ending(&layout, screen)?;
        let Some(again) = again else { return Ok(()) };
        match &finished.run {
            Some(described) if finished.judged.counts.seeds > 0 => write_run_files(
                &mut finished.judged,
                &described.run,
                About { searched: searched.as_ref(), ..About::new(&again) },
                self.detail.verbose.then_some(self.invocation),
                self.run_files,
                screen,
            ),
            _ => Ok(()),
        }
    }

    /// Prints what happened in a run, and then looks for its cause, which it leaves in `searched`. Returns the layout with
    /// that cause, with what helps, and with what the real sanlock does.
    fn print_run(
        &self,
        DescribedRun { run, account, crash, .. }: &DescribedRun,
        judged: &CheckResult,
        engine: &str,
        searched: &mut Option<Remedies>,
        screen: &mut Screen,
    ) -> Result<Layout, Misuse> {
        // The account of this run would read as an all-clear, so first say that the check is not as expected.
        if let Some(doubt) = outcome::doubt(judged).filter(|_| !account.is_incident) {
            screen.prose(&format!("{doubt}.\n"))?;
        }
        // Only seeds that ran to their end are counted.
        if judged.counts.seeds == 0 {
            screen.say("Up to the interrupt:\n")?;
        }
        let (head, is_verbose) = (run.head(), self.detail.verbose);
        let mut layout = print_run((account, &head.story), engine, is_verbose, screen)?;
        if !self.looks_longer && self.is_caused_by_settings(head) {
            layout.explanation = self.against_settings(&head.scenario);
        } else if !screen.is_quiet || self.looks_longer {
            let (word, given) = (word(&head.scenario), self.invocation.parsed_settings());
            let file = self.without_settings.iter().find(|it| it.file == head.scenario.file).unwrap_or(&head.scenario);
            let is_plain = self.invocation.behaviours.is_empty() && head.mutant.is_none();
            let file = is_plain.then(|| remedies::UsersFile::new(&word, file, &given));
            *searched = search_cause(run, account, file, self.looks_longer, self.run_files.has_pages());
            let longer = (!self.looks_longer).then(|| again(&head.case(), self.invocation) + " --root-causes");
            layout.explanation = explanation(head, account, (searched.as_ref(), longer.as_deref()), is_verbose);
        }
        layout.explanation.extend((!crash.is_empty()).then(|| Paragraph::Verbatim(crash.clone())));
        let described = searched.as_ref().map_or(&[][..], Remedies::weak_points);
        if let Some((paragraph, command)) = confirmed::of_run(head, described).filter(|_| is_verbose) {
            let details = confirmed::details(head).map_or(String::new(), |details| details + "\n");
            layout.notes = format!("{paragraph}\n{details}To try the sanlock installed here: {command}\n\n");
        }
        Ok(layout)
    }

    /// Whether a run breaks its scenario's limits on harm only because of `--set`: with the settings of the file, its
    /// seed and the following ones hold. The user then needs no other settings than those.
    fn is_caused_by_settings(&self, run: &Trace) -> bool {
        let Some(scenario) = self.without_settings.iter().find(|scenario| scenario.file == run.scenario.file) else {
            return false;
        };
        let has_other_changes =
            run.scenario.external.is_some() || run.mutant.is_some() || !self.invocation.behaviours.is_empty();
        // Plain seeds say little about a failure that a route has led to.
        let is_plain = !self.options.guided && self.options.route.is_plain();
        // No user can choose the moment or the length of an outage.
        let settings = self.invocation.parsed_settings();
        let is_moved =
            settings.value(scenarios::moments::DELAY_KEY).or(settings.value(scenarios::moments::LENGTH_KEY)).is_some();
        if run.verdict != Claim::Violated(Property::Up) || is_moved || has_other_changes || !is_plain {
            return false;
        }
        (0..RUNS_WITHOUT_SETTINGS).all(|offset| {
            let case = Case::new(scenario, run.profile, run.seed.wrapping_add(offset));
            RunRequest::of(&case).go_on(|_| may_go_on()).verdict().is_some_and(|verdict| verdict.holds())
        })
    }

    /// Returns the violation that sanlock is known to have in a scenario of the catalogue, if the answer is about
    /// `hardened` and has none. That answer would otherwise read as an all-clear.
    fn failure_of_sanlock(&self, Subject { scenario, profile }: Subject<'_>, judged: &CheckResult) -> Option<Property> {
        let is_misleading = profile == ProfileName::Hardened && judged.property.is_none() && !is_own(scenario);
        if !is_misleading || !self.is_alone || self.invocation.settings.is_some() {
            return None;
        }
        let known = scenario.expected(scenario.sanlock_profile()).witnesses();
        known.iter().map(|witness| witness.property).min_by_key(|property| property.rule().rank)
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
}

/// Whether a campaign has found no violation, and its scenario expects none.
fn holds_as_expected(judged: &CheckResult) -> bool {
    judged.standing == Expectation::Expected && [judged.verdict, judged.expected] == [CampaignVerdict::Holds; 2]
}

/// Returns a line with the command that writes the violations of a result into the scenario's `[expect]`. Empty if
/// that table fits, or if the command would not find the file from here. `shown` is the run that the answer describes.
pub(crate) fn witness_command(
    scenario: &Scenario,
    judged: &CheckResult,
    shown: Option<&Account>,
    invocation: &Invocation,
) -> String {
    let file = if is_own(scenario) { scenario.file.clone() } else { catalogue_file(&scenario.name) };
    // Witnesses are seeds of the file's engine, so a real sanlock, routes or other behaviours say nothing about them.
    let is_of_file = judged.sanlock.is_none() && judged.guided.is_none() && invocation.changes().is_empty();
    // `--profile` has changed the scenario, but not the file that `expect` reads.
    let is_judged = |stored: Scenario| stored.judged_profiles().any(|profile| profile.id() == judged.profile);
    let fits = |_: &_| is_of_file && Path::new(&file).is_file() && load_file(Path::new(&file)).is_ok_and(is_judged);
    let Some(advice) = judged.advice.as_ref().filter(fits) else {
        return String::new();
    };
    let is_downtime =
        |it: &Account| matches!(&it.verdict, Verdict::Violated(it) if it.symptom == Symptom::ForbiddenDowntime);
    let has_limit = is_own(scenario) && scenario.forbidden().downtime_micros_max.is_some_and(|limit| limit > 0);
    let purpose = match advice {
        WitnessAdvice::Stale(_) => "To find other runs that show the expected failure",
        // `expect` would accept a downtime of any length.
        _ if has_limit && shown.is_some_and(is_downtime) => {
            return "To accept a longer downtime, raise max_downtime under [expect].\n".to_owned();
        }
        _ => "To accept this failure",
    };
    let is_searched = |seed: &u64| SEARCHED.contains(seed) || hard_cases::beside(scenario, &SEARCHED).contains(seed);
    let beyond = judged.seed.filter(|seed| !is_searched(seed) && judged.property.is_some());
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
