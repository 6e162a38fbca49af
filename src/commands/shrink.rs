//! `shrink`: finds a shorter trace (a recorded run) that violates the same property as a given trace.

use crate::arguments::sanlock::RealPrograms;
use crate::arguments::{Detail, Force, duration};
use crate::files::destination::{Content, Destination};
use crate::output::layout::{print_ending, print_run};
use crate::terminal::interrupt::{self, Interrupts};
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::budget::Budget;
use harness::internal::describe::run::engine_of;
use harness::internal::describe::run::refresh_story;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use lease_core::printable::{quoted, shown};
use reports::account::Account;
use scenarios::{Line, NotShrinkable, Replay, SHRINK_ACTIONS, Shrunk, Trace, shrink_within};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;
use text::number::counted;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The trace of a violation
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// Where to write the shorter trace; by default beside the old one, as NAME.shrunk.trace
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Stop after this time (60s, 5m) with the shortest trace so far. By default, the limit is a fixed amount of work
    #[arg(long, value_name = "D", value_parser = duration)]
    budget: Option<Duration>,
    /// Accepted for consistency with other commands. Shrinking uses one thread
    #[arg(short = 'j', long = "jobs", value_name = "N", hide = true)]
    _jobs: Option<NonZeroUsize>,
    #[command(flatten)]
    detail: Detail,
    #[command(flatten)]
    real: RealPrograms,
    #[command(flatten)]
    force: Force,
}

/// Runs `leaselab shrink`: shrinks a trace, writes the result, and prints its account: the headline and the steps.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let real = arguments.real.external()?;
    let file = arguments.trace.display().to_string();
    let trace = traces::read(&arguments.trace, real.as_ref())?;
    if let Some(why) = traces::why_not_judged(&trace) {
        return Err(Misuse::new(format_args!("{file}: expected a trace that can be judged. {why}")));
    }
    let destination = Destination::new(
        &arguments.output.clone().unwrap_or_else(|| default_output(&arguments.trace)),
        Content::Trace,
        arguments.force,
    )?;

    interrupt::listen();
    let shrunk = within(&trace, arguments.budget).map_err(|why| Misuse::new(format_args!("{file}: {why}")))?;
    let mut small = shrunk.trace.clone();
    refresh_story(&mut small);
    destination.write_text(&small.to_string())?;
    let account = Account::of_run(&small, &interrupt::may_go_on).map_err(Misuse::new)?;
    let opening = engine_of(&small) + &describe_shrinking(&trace, &small, &shrunk);
    let mut layout = print_run((&account, &small.story), &opening, arguments.detail.verbose, screen)?;
    layout.notes = account.faults_line();
    layout.notes.extend(arguments.detail.verbose.then(|| figures(&trace, &small, &shrunk)));
    layout.verdict =
        format!("{} ({}), seed {}: {}\n", shown(&small.scenario.name), small.profile, small.seed, small.verdict);
    layout.commands = next_commands(destination.path(), &arguments.real.given());
    print_ending(&layout, screen)?;
    Ok(u8::from(account.verdict.is_own_failure()))
}

/// Shrinks a trace for this long, or else for a fixed amount of work.
pub(super) fn within(trace: &Trace, time: Option<Duration>) -> Result<Shrunk, NotShrinkable> {
    let (budget, actions) = (Budget::start(time), if time.is_some() { u64::MAX } else { SHRINK_ACTIONS });
    shrink_within(trace, actions, &mut || budget.may_begin(&Interrupts))
}

/// Returns the path for the shrunk trace if the user gives none: `a/b.shrunk.trace` for `a/b.trace`.
fn default_output(trace: &Path) -> PathBuf {
    // A name that begins with the dash of standard input would read as an option.
    if trace == Path::new("-") { PathBuf::from("shrunk.trace") } else { trace.with_extension("shrunk.trace") }
}

/// Says how much smaller the trace has become.
fn describe_shrinking(old: &Trace, small: &Trace, shrunk: &Shrunk) -> String {
    let mut text = format!(
        "Shrunk from {} on {} to {} on {}.",
        counted(shrunk.actions_before, "event"),
        counted(hosts_used(old) as u64, "host"),
        counted(small.actions, "event"),
        counted(hosts_used(small) as u64, "host"),
    );
    if old.scenario.text != small.scenario.text {
        text += match old.way_of_replay() {
            Replay::BySeed => " The events alone do not reproduce the failure, so the scenario was shrunk.",
            _ => " The result is a different run with the same bug, from a smaller scenario.",
        };
        text += " The new file contains it.";
    }
    if !shrunk.finished {
        text += " The search stopped early, so a longer --budget may shrink it further.";
    }
    text + "\n"
}

/// Returns the figures of `--verbose`, one on each line.
fn figures(old: &Trace, small: &Trace, shrunk: &Shrunk) -> String {
    let mut text = format!("steps: {} -> {}\n", shrunk.actions_before, small.actions);
    text += &format!("hosts: {} -> {}\n", hosts_used(old), hosts_used(small));
    text += &format!("simulated time: {} s -> {} s\n", shrunk.ended_before, shrunk.ended);
    text + &format!("candidates tried: {}\n", shrunk.tried)
}

/// Names the shrunk trace, and the commands that use it.
fn next_commands(path: &Path, programs: &str) -> String {
    let path = path.display().to_string();
    let replay = format!("leaselab replay {}{programs}", quoted(&path));
    let mut text = format!("Trace: {} (the shorter recording)\n", shown(&path));
    text += &format!("For the cause and remedies: leaselab report {}{programs}\n", quoted(&path));
    text += &format!("To use it as a regression test: {replay} --expect holds\nAgain: {replay}\n");
    text
}

/// Returns the number of hosts that are switched on at any time.
fn hosts_used(trace: &Trace) -> usize {
    let on = trace.lines.iter().filter_map(|line| match line {
        Line::Choice { action: model::Action::PowerOn { host }, .. } => Some(*host),
        _ => None,
    });
    on.collect::<BTreeSet<_>>().len()
}
