//! `replay --expect` and `replay --profile`: use a trace as a regression test, for the engine that the user chooses.
//! A plain `replay` falls back to this if its trace no longer fits the engine.

use super::Arguments;
use crate::output::layout::{print_ending, print_run};
use crate::terminal::interrupt;
use crate::terminal::screen::Screen;
use harness::internal::describe::run::engine_of;
use harness::internal::describe::run::refresh_story;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use harness::internal::retest;
use model::external::External;
use reports::account::{Account, Severity};
use scenarios::{Claim, EngineUnderTest, Origin, ProfileName, Replay, Replayed, Trace};

/// The result that the user expects.
#[derive(clap::ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Expect {
    /// The violation of the trace does not happen
    Holds,
    /// The violation happens
    Violated,
}

/// Repeats the trace with the chosen engine, and prints the result. Returns the exit status: 0 if the result is the
/// expected one, 1 if it is not, and 3 if an interrupt has ended the search for the violation, or if the trace
/// cannot be judged.
pub(super) fn run(arguments: &Arguments, real: Option<&External>, screen: &mut Screen) -> Result<u8, Misuse> {
    let trace = traces::read_as_recorded(&arguments.trace, real)?;
    let engine = traces::engine_under_test(&arguments.trace, &trace, real, arguments.profile)?;
    if trace.lacks_code() {
        return super::not_judged(&trace, screen);
    }
    interrupt::listen();
    print(&trace, &engine, retest::run(&trace, &engine, &interrupt::Interrupts), arguments, screen)
}

/// Does the same after a plain replay has missed the verdict of its trace. `None`: the result of that replay stands.
pub(super) fn after_replay(
    trace: &Trace,
    replayed: &Replayed,
    arguments: &Arguments,
    screen: &mut Screen,
) -> Result<Option<u8>, Misuse> {
    if trace.lacks_code() {
        return Ok(None);
    }
    interrupt::listen();
    let (run, mut warnings) = retest::run(trace, &EngineUnderTest::Recorded, &interrupt::Interrupts);
    // Without a symptom, a search may have found another bug. That does not outweigh a replay in which every action fit.
    let has_fit = trace.way_of_replay() == Replay::ByActions && replayed.skipped == 0 && replayed.by_itself == 0;
    if has_fit && run.origin() == Origin::Searched && trace.symptom().is_none() && trace.scenario.check.is_none() {
        return Ok(None);
    }
    if trace.way_of_replay() == Replay::ByActions {
        let literal = Claim::of(&replayed.verdict);
        warnings.push(format!("If you have edited the trace: its actions, taken as written, give \"{literal}\"."));
    }
    print(trace, &EngineUnderTest::Recorded, (run, warnings), arguments, screen).map(Some)
}

fn print(
    trace: &Trace,
    engine_to_test: &EngineUnderTest,
    (mut run, warnings): (Trace, Vec<String>),
    arguments: &Arguments,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let holds = run.verdict == Claim::Holds;
    if holds && interrupt::interrupted() {
        return screen.prose("Not decided: the replay was interrupted.\n").map(|()| 3);
    }
    if holds && trace.way_of_replay() == Replay::Impossible {
        return super::not_judged(trace, screen);
    }

    let mut is_own_failure = false;
    let engine = engine_of(&run);
    // The run has ignored other properties, so its account must not say that no rule was broken.
    if holds && matches!(trace.verdict, Claim::Violated(_)) {
        let tried = match trace.way_of_replay() {
            Replay::BySeed => "reran the recorded simulation, and searched its scenario for the same failure",
            _ => "replayed the recorded requests and faults, and reran the original simulation",
        };
        let tried = if arguments.detail.verbose { format!("leaselab {tried}. ") } else { String::new() };
        screen.with_headline(Severity::Good).prose(&format!(
            "The recorded failure no longer occurs.\n{engine}{tried}The test looked only for that failure and for split brains.\n"
        ))?;
    } else {
        refresh_story(&mut run);
        let account = Account::of_run(&run, &interrupt::may_go_on).map_err(Misuse::new)?;
        let mut layout = print_run((&account, &run.story), &engine, arguments.detail.verbose, screen)?;
        layout.notes = traces::note_about_seed(trace, run.digest) + &account.faults_line();
        print_ending(&layout, screen)?;
        is_own_failure = account.verdict.is_own_failure();
    }
    warnings.iter().try_for_each(|warning| screen.prose(&format!("{warning}\n")))?;
    let (expected, is_expected) = match arguments.expect {
        Some(Expect::Holds) => (Claim::Holds.to_string(), holds),
        Some(Expect::Violated) if trace.verdict == Claim::Holds => ("violated".to_owned(), !holds),
        Some(Expect::Violated) | None => (trace.verdict.to_string(), run.verdict == trace.verdict),
    };
    let result = match (is_expected, holds) {
        _ if is_own_failure => "fails",
        (true, true) => "passes",
        (true, false) => "passes, because it expects this failure. With --expect holds, it would fail",
        (false, true) => "fails, because it expects a failure. With --expect holds, it would pass",
        (false, false) => "fails, because it does not expect this failure",
    };
    screen.prose(&format!("The test {result}.\n"))?;
    if !holds
        && !is_own_failure
        && matches!(engine_to_test, EngineUnderTest::Recorded)
        && run.profile != ProfileName::Hardened
    {
        screen.prose("To test a fix, add --sanlock PATH for your build, or --profile hardened.\n")?;
    }
    screen.lines(&format!("expected: {expected}\nfound: {}\n", run.verdict))?;
    Ok(u8::from(!is_expected || is_own_failure))
}
