//! `check --root-causes`: finds the violations in a state space one after another, and the behaviours that fix them.
//!
//! The analysis of a scenario gives 3.8.5 the behaviours that fix a violation, and searches again.

use super::Arguments;
use crate::arguments::Force;
use crate::arguments::{check_root_causes_arguments, number, root_causes_command};
use crate::files::destination::{Content, Destination, file_stem};
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use harness::internal::check::search::{SearchOptions, with_stop_flag};
use harness::internal::describe::run::refresh_story;
use harness::internal::misuse::Misuse;
use model::checker::search::Order;
use reports::causes::markdown;
use reports::table::short;
use scenarios::{Analysis, Bounds, CheckPlan, End, ProfileName, Scenario, root_causes};
use std::path::Path;

/// The options of `--root-causes`.
#[derive(clap::Args, Debug)]
pub(super) struct RootCauseArguments {
    /// For sanlock_3_8_5: find a violation, adopt the behaviour that fixes it, and repeat until model checking finds
    /// no violation. The report is Markdown
    #[arg(long, alias = "until-safe", conflicts_with_all = ["bfs", "stateright", "jobs", "threads", "no_reduction", "without", "except", "stuck_states", "serve", "json", "junit"])]
    pub(super) root_causes: bool,
    /// With --root-causes: the maximum number of unique states in each search
    #[arg(long, value_name = "N", requires = "root_causes", value_parser = states)]
    states: Option<u64>,
    /// With --root-causes: write the report to a file
    #[arg(short = 'o', long, value_name = "FILE", requires = "root_causes")]
    output: Option<std::path::PathBuf>,
}

fn states(text: &str) -> Result<u64, String> {
    number(text).ok().filter(|states| *states > 0).ok_or_else(|| "expected a number of states above 0".to_owned())
}

/// Runs `check --root-causes`: analyses each scenario, and writes the report. Returns the exit status: 1 if a violation
/// has no fix or `hardened` has a violation, too; 3 if a search was cut short; otherwise 0.
pub(super) fn run(
    selected: &[(Scenario, CheckPlan)],
    arguments: &Arguments,
    search_options: &SearchOptions,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let RootCauseArguments { states, output, .. } = &arguments.root_causes;
    let folder =
        // The default profile is refused here, so the user must name `sanlock_3_8_5`.
        check_root_causes_arguments(arguments.profile.unwrap_or(ProfileName::Hardened), arguments.trace.as_deref())?;
    let output = Destination::of(output.as_deref(), Content::Markdown, arguments.files.force)?;
    // One thread and breadth-first order find the nearest violation, and always the same one.
    let search_options = SearchOptions { threads: 1, order: Order::BreadthFirst, ..search_options.clone() };
    let mut analyses = Vec::new();
    for (scenario, _) in selected {
        let analysis =
            with_stop_flag(&search_options, &Progress::of_steps(screen.is_quiet), &scenario.name, |stop, progress| {
                let bounds = Bounds {
                    states: *states,
                    max_bytes: search_options.max_bytes,
                    stop,
                    progress: &|_, counts| progress(counts),
                };
                root_causes(scenario, &bounds).map_err(Misuse::new)
            })?;
        if let Some(folder) = folder {
            write_traces(&analysis, folder, arguments.files.force)?;
        }
        // If the report goes to a file, the terminal gets one line for each scenario.
        if output.is_some() {
            let found = analysis.causes.iter().map(|cause| {
                format!(
                    "{} after {} steps, closed by {}",
                    cause.property,
                    cause.steps.len(),
                    cause.closed_by.join(" and ")
                )
            });
            let found = found.collect::<Vec<_>>().join("; ");
            screen.lines(&format!(
                "{}: {}; {}\n",
                analysis.world,
                or_nothing_found(&found),
                end_words(&analysis.end)
            ))?;
        }
        analyses.push(analysis);
        if interrupt::interrupted() {
            break;
        }
    }
    let all_have_machines = selected.iter().all(|(scenario, _)| !scenario.vms.is_empty());
    let text = markdown(&analyses, all_have_machines, &command_line(arguments));
    match output {
        Some(file) => file.write_text(&text)?,
        None => screen.say(&text)?,
    }
    let is_wrong = |analysis: &Analysis| {
        analysis.causes.iter().any(|cause| cause.closed_by.is_empty()) || matches!(analysis.hardened, End::Found(_))
    };
    let is_undecided =
        |analysis: &Analysis| [&analysis.end, &analysis.hardened].iter().any(|end| matches!(end, End::Cut { .. }));
    if analyses.iter().any(is_wrong) {
        return Ok(1);
    }
    Ok(if analyses.len() < selected.len() || analyses.iter().any(is_undecided) { 3 } else { 0 })
}

fn or_nothing_found(found: &str) -> &str {
    if found.is_empty() { "nothing found" } else { found }
}

/// Says how the last search of an analysis ended, for its line on the terminal.
fn end_words(end: &End) -> String {
    match end {
        End::Complete(states) => format!("complete, {states} states"),
        End::Cut { states, why, .. } => format!("undecided after {} states ({why})", short(*states as f64)),
        End::Found(steps) => format!("violated after {steps} steps"),
    }
}

/// Writes a trace with a summary for each violation that the simulator can follow: WORLD-1.trace and so on.
fn write_traces(analysis: &Analysis, folder: &Path, force: Force) -> Result<(), Misuse> {
    for (index, cause) in analysis.causes.iter().enumerate() {
        let Ok(trace) = &cause.walked else { continue };
        let mut trace = trace.clone();
        refresh_story(&mut trace);
        let file = folder.join(format!("{}-{}.trace", file_stem(&analysis.world), index + 1));
        Destination::new(&file, Content::Trace, force)?.write_text(&trace.to_string())?;
    }
    Ok(())
}

/// Returns the command line that makes the same report again, which the report names as its origin.
fn command_line(arguments: &Arguments) -> String {
    let RootCauseArguments { states, output, .. } = &arguments.root_causes;
    let mut more = arguments.with.iter().map(|name| format!(" --with {name}")).collect::<String>();
    if let Some(states) = states {
        more += &format!(" --states {states}");
    }
    root_causes_command(
        "check",
        &arguments.scenarios,
        arguments.profile.unwrap_or(ProfileName::Sanlock385),
        &more,
        output.as_deref(),
    )
}
