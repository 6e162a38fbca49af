//! `replay`: repeats a recorded run, and summarises it.

mod retest;

use crate::arguments::Detail;
use crate::arguments::moments::Moment;
use crate::arguments::sanlock::RealPrograms;
use crate::output::layout::{print_ending, print_run};
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::describe::layout::Paragraph;
use harness::internal::describe::run::Listener;
use harness::internal::describe::run::engine_of;
use harness::internal::input::traces;
use harness::internal::misuse::{Misuse, plain};
use lease_core::printable::{quoted, shown};
use model::Instant;
use reports::account::{Account, Severity};
use scenarios::{
    Case, Claim, Line, ProfileName, Replay, Replayed, Run, RunRequest, Trace, lines_between, replay_file_strictly,
    replay_run, world_of,
};
use std::io::Write as _;
use std::path::PathBuf;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The trace, or the HTML report of a run
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// Use the trace as a regression test. With holds, the exit status is 1 while the trace's violation happens, and 0
    /// after its fix. By default, expect the recorded result
    #[arg(long, value_name = "RESULT", conflicts_with_all = ["strict", "at", "from", "to"])]
    expect: Option<retest::Expect>,
    /// Replay the run under this profile instead of the recorded one: sanlock_3_8_5, sanlock_5_1, hardened or
    /// without_leases
    #[arg(long, value_name = "P", value_parser = str::parse::<ProfileName>, conflicts_with_all = ["strict", "at", "from", "to"])]
    profile: Option<ProfileName>,
    /// Require that the replay reproduces the trace's text exactly, and show the first line that differs
    #[arg(long)]
    strict: bool,
    /// Show the state of all hosts and disks at this moment: 3:33, or seconds
    #[arg(long, value_name = "T", conflicts_with = "strict")]
    at: Option<Moment>,
    /// Show all events from this moment on: 3:33, or seconds
    #[arg(long, value_name = "T", conflicts_with_all = ["strict", "at"])]
    from: Option<Moment>,
    /// Show all events up to this moment: 3:33, or seconds
    #[arg(long, value_name = "T", conflicts_with_all = ["strict", "at"])]
    to: Option<Moment>,
    #[command(flatten)]
    detail: Detail,
    #[command(flatten)]
    real: RealPrograms,
}

/// Runs `leaselab replay`: repeats a trace and prints its account, or with `--at`, `--from` or `--to` a part of it.
/// Returns the exit status: 1 if the replay differs from the trace or leaselab itself fails in it, 3 if the trace
/// cannot be judged, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let real = arguments.real.external()?;
    if arguments.expect.is_some() || arguments.profile.is_some() {
        return retest::run(arguments, real.as_ref(), screen);
    }
    // `--strict` compares with the file as it is, so a run of the engine is not repeated with the real sanlock first.
    let source = traces::source(&arguments.trace, real.as_ref().filter(|_| !arguments.strict))?;
    let trace = traces::open(&source, real.as_ref())?;
    let (head, case) = (trace.head(), trace.head().case());
    if real.is_some() && head.scenario.external.is_none() {
        return Err(Misuse::new("--strict --sanlock: expected a trace of the real sanlock, found one of a profile"));
    }
    if let Some(at) = arguments.at {
        screen.lines(&world_of(&trace, &case, at.in_run(&trace)?).map_err(Misuse::new)?)?;
        return Ok(0);
    }
    if arguments.from.is_some() || arguments.to.is_some() {
        let in_run = |moment: Option<Moment>, usual| moment.map_or(Ok(usual), |moment| moment.in_run(&trace));
        let between = (in_run(arguments.from, Instant::START)?, in_run(arguments.to, Instant::NEVER)?);
        if between.0 > between.1 {
            return Err(Misuse::new(format_args!("--to: expected {} or later, found {}", between.0, between.1)));
        }
        print_between(&trace, &case, between, screen)?;
        return Ok(0);
    }
    if head.way_of_replay() == Replay::Impossible {
        return not_judged(head, screen);
    }
    if arguments.strict {
        return match replay_file_strictly(&trace, &case, &mut ()).map_err(Misuse::new)? {
            Ok(replayed) => {
                screen.lines(&format!("the same text again: {replayed}\n"))?;
                screen.prose(&traces::note_about_seed(head, replayed.digest))?;
                Ok(u8::from(replayed.verdict.is_own_failure()))
            }
            Err(difference) => {
                screen.lines(&format!("{difference}\n"))?;
                Ok(1)
            }
        };
    }
    let mut listener = Listener::new(&case);
    let replayed = replay_run(&trace, &case, &mut listener).map_err(Misuse::new)?;
    if head.lacks_code() && replayed.verdict.holds() {
        return not_judged(head, screen);
    }
    if real.is_none()
        && is_outdated(&trace, &replayed)?
        && let Some(status) = retest::after_replay(&traces::parse(&source)?, &replayed, arguments, screen)?
    {
        return Ok(status);
    }
    print_replay(&trace, &case, (&replayed, listener), arguments, screen)
}

/// Whether a replay has missed the stated verdict because the engine has changed. Someone who has edited the actions
/// wants the result of exactly those. An edit shows in their number, or in a seed that still gives the recorded run.
fn is_outdated(trace: &dyn Run, replayed: &Replayed) -> Result<bool, Misuse> {
    let head = trace.head();
    if replayed.agrees_with(head) || replayed.digest == head.digest || replayed.verdict.is_own_failure() {
        return Ok(false);
    }
    if head.way_of_replay() == Replay::BySeed && !head.lacks_code() {
        return Ok(true);
    }
    let mut actions = 0;
    let mut count = |line: &Line| {
        actions += u64::from(matches!(line, Line::Choice { .. }));
        true
    };
    trace.lines(&mut count).map_err(Misuse::new)?;
    Ok(actions == head.actions
        && (head.scenario.check.is_some() || RunRequest::of(&head.case()).run().outcome.digest != head.digest))
}

/// Prints the account of a replay, and compares its verdict with the one that the trace states. Returns the exit
/// status.
fn print_replay(
    trace: &dyn Run,
    case: &Case<'_>,
    (replayed, mut listener): (&Replayed, Listener<'_>),
    arguments: &Arguments,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let head = trace.head();
    let crash = harness::internal::input::programs::crash_report(&head.scenario, &replayed.verdict);
    let excuses = listener.observer.table_of_excuses();
    let account = Account::of_replayed_run(trace, case, listener.observer, replayed, &|| true);
    listener.story.include_steps(&account);
    let summary = listener.story.lines(&replayed.verdict);
    let mut layout = print_run((&account, &summary), &engine_of(head), arguments.detail.verbose, screen)?;
    let tables = [crash, if arguments.detail.verbose { excuses } else { String::new() }];
    layout.explanation.extend(tables.into_iter().filter(|it| !it.is_empty()).map(Paragraph::Verbatim));
    let (found, agrees) = (Claim::of(&replayed.verdict), replayed.agrees_with(head));
    let comparison = match (agrees, replayed.verdict.is_own_failure()) {
        (true, false) => "ended as the recorded run did, so the exit status is 0",
        (true, true) => "ended as the recorded run did",
        (false, _) => "failed: it did not end as the recorded run did",
    };
    layout.notes = account.faults_line() + &traces::note_about_seed(head, replayed.digest);
    layout.notes += &format!("The replay {comparison}.\n");
    if found != Claim::Holds && arguments.trace.extension().is_some_and(|extension| extension == "trace") {
        let (file, programs) = (quoted(&arguments.trace.to_string_lossy()), arguments.real.given());
        layout.notes += &format!("For the cause and remedies: leaselab report {file}{programs}\n");
    }
    let name = shown(&head.scenario.name);
    layout.verdict =
        format!("{name} ({}), seed {}\nexpected: {}\nfound: {replayed}\n", head.profile, head.seed, head.verdict);
    print_ending(&layout, screen)?;
    Ok(u8::from(!agrees || replayed.verdict.is_own_failure()))
}

/// Says that a trace cannot be judged, and returns the exit status.
fn not_judged(head: &Trace, screen: &mut Screen) -> Result<u8, Misuse> {
    let stated =
        head.failure_of_user().map_or_else(|| head.verdict.to_string(), |it| shown(&it.to_string()).to_string());
    let text = format!(
        "Not decided: the trace states \"{stated}\", and that cannot be judged.\n{}\n",
        traces::why_not_judged(head).unwrap_or_default()
    );
    screen.with_headline(Severity::Warning).prose(&text).map(|()| 3)
}

/// Prints everything that happens between two moments, as a trace has it.
fn print_between(
    run: &dyn Run,
    case: &Case<'_>,
    between: (Instant, Instant),
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let mut written = Ok(());
    // The callback ends the replay when a write fails or the reader has closed the pipe.
    let replayed = lines_between(run, case, between, &mut |line| {
        written = writeln!(screen, "{line}");
        written.is_ok() && !screen.is_gone()
    });
    replayed.map_err(Misuse::new)?;
    written.and_then(|()| screen.flush()).map_err(|error| Misuse::new(format_args!("cannot write: {}", plain(&error))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::moment;

    #[test]
    fn a_moment_is_in_seconds() {
        let read = ["90", "90.5", "0.000001s", "", ".5", "1.1234567", "1e3"].map(|text| moment(text).ok());
        let [some @ .., _, _, _, _] = read;
        assert_eq!(some, [Some(Instant(90_000_000)), Some(Instant(90_500_000)), Some(Instant(1))]);
        assert_eq!(read[3..], [None; 4]);
    }
}
