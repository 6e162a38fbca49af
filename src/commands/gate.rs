//! `gate`: decides whether a change may be merged.
//!
//! The *fixed minimum* is a set of campaigns, searches and comparisons with recorded answers ([`plan`]), and is always
//! run. A verdict that its scenario does not expect makes the gate *red*. A green gate's output fits on
//! a screen, and a file contains the details.

mod baseline;
mod checked;
mod domains;
mod guided;
mod last_steps;
mod minimum;
mod pages;
mod plan;
mod pool;
mod real;
mod regressions;
mod report;
mod review;
mod stale;
mod variants;
mod xleases;

use self::real::{RealGate, Results};
use crate::arguments::{Detail, Jobs, ResultFiles, duration};
use crate::canary;
use crate::destination::{Content, Destination, is_folder, make_folder};
use crate::interrupt;
use crate::invocation::Invocation;
use crate::misuse::Misuse;
use crate::result_files::Outputs;
use crate::sanlock::{self, RealPrograms};
use crate::scope;
use crate::screen::Screen;
use crate::selection::{self, Kind};
use crate::settings::SettingOptions;
use crate::stopwatch::Stopwatch;
use baseline::{Comparison, EngineBaseline};
use clap::Args;
use lease_core::printable::shown;
use minimum::{Findings, GateOptions};
use plan::{Depth, Selection};
use regressions::{Inputs, Regression};
use reports::excuses::{self, ExcusedIn};
use reports::results::CheckResult;
use reports::scope::Scope;
use reports::table;
use review::{ReviewOptions, finding};
use std::path::{Path, PathBuf};
use std::time::Duration;
use text::number::counted;

/// Up to this many skipped scenarios are named without `--verbose`.
const SKIPPED_MAX: usize = 3;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Scenario files, traces, folders of either, or names of the catalogue; by default the whole catalogue. A trace is
    /// a regression test: its violation must not happen
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<String>,
    /// Also test this trace, or those in this folder, beside the scenarios or the whole catalogue
    #[arg(long, value_name = "PATH")]
    add_traces: Vec<PathBuf>,
    /// Run every scenario with few seeds and states, in about an eighth of the time. Use this while you work, and the
    /// plain gate before you merge
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    settings: SettingOptions,
    #[command(flatten)]
    real: RealPrograms,
    #[command(flatten)]
    comparison: ReviewOptions,
    /// Answer the questions of another gate, whose baseline this program is
    #[arg(long, hide = true)]
    as_baseline: bool,
    /// After the fixed minimum, search for this time (60s, 5m) with guided runs, and in generated scenarios. With
    /// --sanlock: run more seeds and generated scenarios
    #[arg(long, value_name = "D", value_parser = duration)]
    budget: Option<Duration>,
    /// Stop at the first wrong verdict
    #[arg(long)]
    fail_fast: bool,
    /// Write all results to this file, with a summary of each wrong verdict; by default to target/gate.txt if the
    /// folder target exists. In a folder, this writes gate.txt, a page for each wrong verdict, and an index. A new name
    /// without an extension becomes a folder
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    files: ResultFiles,
    /// Ignore all properties. The gate must then fail, because its self-test finds no violation
    #[arg(long = "no-checks", alias = "blind")]
    blind: bool,
    /// Put a deliberate bug into the hardened engine (leaselab list mutants). The gate must then fail
    #[cfg(feature = "mutants")]
    #[arg(long, value_name = "MUTANT", value_parser = super::mutants::mutant, conflicts_with = "sanlock")]
    mutant: Option<lease_core::mutants::Mutant>,
    #[command(flatten)]
    detail: Detail,
}

impl Arguments {
    fn options(&self, is_quiet: bool) -> GateOptions {
        GateOptions {
            blind: self.blind,
            fail_fast: self.fail_fast,
            is_quiet,
            #[cfg(feature = "mutants")]
            mutant: self.mutant,
            ..GateOptions::new(if self.quick { Depth::Quick } else { Depth::Deep }, self.jobs.number())
        }
    }

    /// Returns the file for the detailed report, and creates the folder of `--report` if it is new. `None` if no file
    /// was named and `target/gate.txt` cannot be used.
    fn report_file(&self) -> Result<Option<Destination>, Misuse> {
        self.report.as_deref().map_or(Ok(()), make_folder)?;
        let usual = Path::new("target");
        Ok(match &self.report {
            Some(path) if is_folder(path) => {
                Some(Destination::new(&path.join("gate.txt"), Content::GateReport, self.files.force)?)
            }
            Some(path) => Some(Destination::new(path, Content::GateReport, self.files.force)?),
            None if usual.is_dir() => {
                Destination::new(&usual.join("gate.txt"), Content::GateReport, self.files.force).ok()
            }
            None => None,
        })
    }
}

/// Runs `leaselab gate`: the fixed minimum, with the engine or a real sanlock, and more seeds if there is a budget.
/// Prints the verdict, and writes the report and the requested files. Returns the exit status: 1 if the gate is red, 3
/// after an interrupt, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    if arguments.as_baseline {
        return baseline::exchange::serve(screen);
    }
    // Check the arguments, and select the scenarios. A real sanlock cannot run all of them (`impossible`).
    let outputs = Outputs::new(&arguments.files, None)?;
    arguments.real.expect_one("to test")?;
    let programs = arguments.real.open()?;
    let options = arguments.options(screen.is_quiet);
    let invocation =
        Invocation { settings: arguments.settings.value(), programs: arguments.real.given(), ..Invocation::default() };
    let (inputs, is_catalogue) =
        (Inputs::sort(&arguments.scenarios, &arguments.add_traces)?, arguments.scenarios.is_empty());
    let traces = inputs.traces.iter().map(|file| Regression::read(file, programs.as_ref()));
    let traces = traces.collect::<Result<Vec<_>, _>>()?;
    let select = |kind| {
        let has_scenarios = is_catalogue || !inputs.scenarios.is_empty();
        arguments.settings.apply(if has_scenarios {
            selection::scenarios(&inputs.scenarios, kind)?
        } else {
            Vec::new()
        })
    };
    let (selection, real, impossible) = match programs {
        None if is_catalogue => (Selection::catalogue(options.depth), None, Vec::new()),
        None => {
            let named = Selection::named(select(Kind::Any)?, options.depth);
            (Selection { has_settings: invocation.settings.is_some(), ..named }, None, Vec::new())
        }
        Some(programs) => {
            let (possible, impossible) = sanlock::attach(select(Kind::Stories)?, &programs)?;
            let real = RealGate::new(programs, (possible, is_catalogue), &arguments.comparison, options, &invocation)?;
            (Selection::named(Vec::new(), options.depth), Some(real), impossible)
        }
    };
    let given = &arguments.comparison;
    let baseline = given.baseline.as_deref().filter(|_| real.is_none());
    let baseline = baseline
        .map(|path| EngineBaseline::open(path, given, &selection.scenarios, options, &invocation))
        .transpose()?;
    let report = arguments.report_file()?;

    // Run the fixed minimum. The gate of a real build spends its budget here, too.
    interrupt::listen();
    let (watch, canary) = (Stopwatch::start(), canary::scenario());
    let results = real.as_ref().map_or_else(Results::default, |real| real.run(arguments.budget));
    let mut findings = match &real {
        Some(real) => Findings { checked: real.verdicts(&results), ..Findings::default() },
        None if !given.only.is_empty() => Findings::default(),
        None => {
            minimum::run(&selection, &canary, GateOptions { notes_runs: baseline.is_some(), ..options }, &invocation)?
        }
    };
    inputs.warnings.iter().chain(&findings.warning).for_each(|warning| screen.warn(warning));
    let self_tests = findings.take_self_tests(real.as_ref().map_or(&canary, RealGate::canary));
    for trace in &traces {
        if interrupt::interrupted() || options.fail_fast && findings.is_red() {
            break;
        }
        findings.checked.extend(trace.check());
    }

    let comparing = baseline.as_ref().filter(|_| !(options.fail_fast && findings.is_red()));
    let comparison = comparing.map(EngineBaseline::compare).transpose()?.flatten();
    findings.checked.extend(comparison.iter().flat_map(|comparison| comparison.verdicts(options)));

    // Spend the budget. Of its verdicts, only wrong violations count.
    let mut extra_runs = 0;
    if let Some(budget) = arguments.budget.filter(|_| real.is_none() && !findings.is_red() && !interrupt::interrupted())
    {
        let searched = guided::spend(&selection, options, budget);
        extra_runs = searched.runs;
        findings.further_excused.add(&searched.excused);
        findings.checked.extend(searched.wrong);
    }
    let listed = finding::listed(comparison.as_ref().map_or(&results.findings, |it| &it.findings));
    let red_findings = listed.iter().filter(|it| it.is_red()).map(|it| format!("{} ({})", it.headline, it.name));
    let red_findings = red_findings.collect::<Vec<_>>();
    let (seconds, is_red) = (watch.elapsed().as_secs(), findings.is_red() || !red_findings.is_empty());
    let of_engine = baseline.as_ref().zip(comparison.as_ref()).map(|(baseline, it)| baseline.write_accepted(it));
    if let Some(Err(error)) = real.as_ref().map(|real| real.write_accepted(&results)).or(of_engine) {
        screen.report_write_error(&error);
    }

    // Write the pages and the report. The text below names the report only if it was written.
    let Findings {
        mut checked,
        different,
        further_runs,
        further_excused: mut excused,
        sequences,
        bounded_searches,
        ..
    } = findings;
    for check in &mut checked {
        check.invocation = invocation.clone();
    }
    checked.iter().for_each(|checked| excused.add(&checked.excused));
    let excused = excuses::table(&excused);
    let mut judged = checked.iter().map(|checked| checked.judged.clone()).collect::<Vec<CheckResult>>();
    let other_answers = different.iter().map(ToString::to_string).chain(red_findings.clone()).collect::<Vec<_>>();
    let tested = checked::own_tested(&checked);
    let mut notes = reports::tested::lines(&tested) + &report::passed_traces(&checked) + &invocation.settings_line();
    if invocation.settings.is_some() && checked.iter().any(|it| it.answer.is_some() || it.retested.is_some()) {
        notes += "Worlds and traces keep their own settings.\n";
    }
    notes.extend((!self_tests.is_empty()).then(|| format!("{}\n", canary::PASSED)));
    match &comparison {
        Some(comparison) => notes += &comparison.extent(&checked, &invocation),
        None if baseline.is_some() => notes += "Not compared with the baseline, because the gate has ended early.\n",
        None => {}
    }
    let of_findings = comparison.as_ref().and_then(Comparison::headline).or_else(|| {
        let first = listed.iter().find(|it| it.is_red())?;
        Some(format!("{}. {} of this build went wrong", first.headline, counted(red_findings.len() as u64, "check")))
    });
    let red_headline = is_red.then(|| report::red_headline(&checked, &different, of_findings));
    if let Some(folder) = arguments.report.as_deref().filter(|path| is_folder(path))
        && let Err(error) = pages::write(
            folder,
            &checked,
            &other_answers,
            &listed,
            (red_headline.as_deref(), &notes),
            &mut judged,
            arguments.files.force,
        )
    {
        screen.report_write_error(&error);
    }
    let written = report.as_ref().is_some_and(|report| {
        let written = report
            .write_text(&(report::in_full(&self_tests, &checked, &different, &excused) + &finding::in_full(&listed)));
        written.map_err(|error| screen.report_write_error(&error)).is_ok()
    });
    let file = report.filter(|_| written);

    // Print the verdict, and write the results.
    let interrupted = interrupt::interrupted();
    screen.with_headline(crate::colour::severity_if(is_red, interrupted));
    if let Some(headline) = &red_headline {
        // Scripts and `--quiet` take only the first line, so it is never broken.
        screen.say(&format!("RED after {seconds} s: {}.\n", shown(headline)))?;
    }
    screen.prose(&match (is_red, interrupted) {
        (true, _) => report::red(&checked, &different),
        (false, true) => format!("UNDECIDED: interrupted after {seconds} s, nothing wrong until then\n"),
        (false, false) => match &real {
            Some(real) => real.green(&results, seconds) + &report::allowed_harm(&checked),
            None if !given.only.is_empty() => format!("GREEN after {seconds} s: no difference from the baseline.\n"),
            None => report::green(
                &checked,
                bounded_searches,
                options.depth,
                (further_runs + extra_runs, &sequences),
                seconds,
            ),
        },
    })?;
    screen.prose(&notes)?;
    let has_conversed = selection.is_about_leaselab() && given.only.is_empty() && !is_red && !interrupted;
    if has_conversed && (is_catalogue || arguments.detail.verbose) {
        screen.prose(&report::agreement())?;
    }
    if let Some(real) = &real {
        screen.lines(&real.findings_text(&results, arguments.detail.verbose))?;
    }
    if let Some(comparison) = comparison.as_ref().filter(|_| is_red || arguments.detail.verbose) {
        screen.prose(&comparison.findings_text(arguments.detail.verbose))?;
    }
    if is_red || !listed.is_empty() {
        screen.prose(&report::details(file.as_ref().map(Destination::path)))?;
    }
    if let Some(real) = real.as_ref().filter(|real| real.is_complete(is_red)) {
        screen.prose(&real.not_exercised(&results, &checked))?;
        let are_few_named = !is_catalogue && impossible.len() <= SKIPPED_MAX;
        scope::print_skipped(&impossible, arguments.detail.verbose || are_few_named, screen)?;
    }
    if arguments.detail.verbose {
        screen.table(&table::campaigns(&judged))?;
        screen.table(&table::worlds(&judged))?;
        screen.lines(&excused)?;
        screen.lines(&report::reasons(&checked, &judged))?;
    }
    let mut scope = Scope::without(impossible);
    scope.findings = listed.iter().map(|finding| finding.for_json()).collect();
    (scope.harm, scope.tested) = (checked::own_harm(&checked), tested);
    scope.searches = checked.iter().filter_map(|check| Some(check.answer.as_ref()?.proof.clone())).collect();
    let with_runs = checked.iter().filter(|checked| checked.excused.answers > 0);
    scope.excused = with_runs.map(|it| ExcusedIn::new(&it.judged.scenario, it.judged.profile, &it.excused)).collect();
    let outputs = outputs.describing(&judged, |index| Some(checked[index].failure()));
    if let Err(error) = outputs.write_gate(&self_tests, &judged, scope) {
        screen.report_write_error(&error);
    }
    Ok(screen.status(if is_red {
        1
    } else if interrupted {
        3
    } else {
        0
    }))
}

/// Runs the deep gate on the whole catalogue, up to the first wrong verdict. Returns what is wrong, with the commands
/// that reproduce it. Empty if the gate is green.
pub fn wrong_verdicts() -> Vec<String> {
    let (selection, canary) = (Selection::catalogue(Depth::Deep), canary::scenario());
    let options = GateOptions { fail_fast: true, ..GateOptions::new(Depth::Deep, crate::arguments::cores()) };
    let findings = minimum::run(&selection, &canary, options, &Invocation::default());
    let findings = findings.unwrap_or_else(|error| panic!("the catalogue can be read: {error}"));
    let wrong = findings.checked.iter().filter(|checked| checked.is_wrong());
    let wrong = wrong.map(|checked| format!("{}\n  again: {}", checked.line(), checked.again()));
    wrong.chain(findings.different.iter().map(ToString::to_string)).collect()
}
