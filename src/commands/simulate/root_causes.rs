//! `simulate --root-causes`: finds all violations of a scenario's seeds, one after another, and what fixes each.
//!
//! The analysis of a scenario (its `story`) gives 3.8.5 the behaviours that fix a violation, and runs the seeds again.

use super::Arguments;
use crate::arguments::Force;
use crate::arguments::{check_root_causes_arguments, root_causes_command};
use crate::files::destination::{Content, Destination, file_stem};
use crate::terminal::interrupt;
use crate::terminal::screen::Screen;
use harness::internal::describe::run::refresh_story;
use harness::internal::misuse::Misuse;
use harness::internal::stopwatch::Stopwatch;
use reports::seed_causes::markdown;
use scenarios::{Scenario, SeedAnalysis, SeedBounds, Verdict, root_causes_by_seeds};
use std::ops::Range;
use std::path::Path;

/// The options that only `--root-causes` has.
#[derive(clap::Args, Debug)]
pub(super) struct RootCauseArguments {
    /// For sanlock_3_8_5 with all faults: find a violation, adopt the behaviour that fixes it, and repeat until no seed
    /// violates an invariant. The report is Markdown. With --seed, and any profile: look twenty times as long for the
    /// cause of that run
    #[arg(long, alias = "until-safe", conflicts_with_all = ["keep_image", "json", "junit", "blind"])]
    pub(super) root_causes: bool,
    /// With --root-causes: write the report to a file
    #[arg(short = 'o', long, value_name = "FILE", requires = "root_causes", conflicts_with = "seed")]
    output: Option<std::path::PathBuf>,
}

/// Runs `simulate --root-causes`: analyses these seeds of each scenario, and writes the report. Returns the exit
/// status: 1 if a violation has no fix, `hardened` has a violation, too, or leaselab itself fails; 3 if the analysis
/// was cut short; otherwise 0.
pub(super) fn run(
    scenarios: &[Scenario],
    seeds: Range<u64>,
    arguments: &Arguments,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let profile = arguments.profile_of(&scenarios[0]);
    let folder = check_root_causes_arguments(profile, arguments.trace.as_deref())?;
    let output = Destination::of(arguments.root_causes.output.as_deref(), Content::Markdown, arguments.files.force)?;
    if let Some(property) = arguments.property {
        screen.warn(&format!("--property {property} is left out: without --seed, --root-causes checks all invariants"));
    }
    interrupt::listen();
    let watch = Stopwatch::start();
    let go_on = || !interrupt::interrupted() && arguments.budget.is_none_or(|budget| watch.elapsed() < budget);
    let bounds = SeedBounds { jobs: arguments.jobs.number(), go_on: &go_on };
    let mut analyses = Vec::new();
    for scenario in scenarios {
        let mut analysis = root_causes_by_seeds(scenario, seeds.clone(), &bounds).map_err(Misuse::new)?;
        for cause in &mut analysis.causes {
            refresh_story(&mut cause.trace);
        }
        if let Some(folder) = folder {
            write_traces(&analysis, folder, arguments.files.force)?;
        }
        // If the report goes to a file, the terminal gets one line for each scenario.
        if output.is_some() {
            screen.lines(&format!("{}\n", reports::seed_causes::line(&analysis)))?;
        }
        analyses.push(analysis);
        if !go_on() {
            break;
        }
    }
    let more = format!(" --seeds {}..{}{}", seeds.start, seeds.end, arguments.invocation().changes());
    let file = arguments.root_causes.output.as_deref();
    let command = root_causes_command("simulate", &arguments.scenarios, profile, &more, file);
    let text = markdown(&analyses, &command);
    match output {
        Some(file) => file.write_text(&text)?,
        None => screen.say(&text)?,
    }
    let has_own_failure = |analysis: &SeedAnalysis| {
        analysis.before.contains_key(Verdict::CHECKER)
            || analysis.causes.iter().any(|cause| cause.property == Verdict::CHECKER)
    };
    Ok(match () {
        () if analyses.iter().any(has_own_failure) => 1,
        () if analyses.iter().any(|analysis| analysis.open > 0 || analysis.hardened > 0) => 1,
        () if analyses.len() < scenarios.len() || analyses.iter().any(|analysis| !analysis.finished) => 3,
        () => 0,
    })
}

/// Writes the shrunk runs to files with names such as SCENARIO-BEHAVIOUR.trace. A violation that no behaviour fixes
/// gets SCENARIO-open.trace.
fn write_traces(analysis: &SeedAnalysis, folder: &Path, force: Force) -> Result<(), Misuse> {
    for cause in &analysis.causes {
        let name = if cause.closed_by.is_empty() { "open".to_owned() } else { cause.closed_by.join("-") };
        let file = folder.join(format!("{}-{name}.trace", file_stem(&analysis.story)));
        Destination::new(&file, Content::Trace, force)?.write_text(&cause.trace.to_string())?;
    }
    Ok(())
}
