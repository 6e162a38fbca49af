//! Opens *traces*, the text files of recorded runs. Their lines are read from the files when they are needed, so a
//! trace may be larger than the memory.
//!
//! The *head* of a trace is all of it but its lines of actions and events. A trace was recorded with the *engine*,
//! leaselab's own implementation of sanlock, or with a real sanlock. `real` has the programs of `--sanlock`, and is
//! `None` without that option.

use crate::misuse::{Misuse, plain};
use crate::sanlock;
use inputs::{Source, Unreadable};
use model::external::External;
use real::Sanlock;
use scenarios::{Replay, Run as _, TextLines, Trace, TraceFile, transfer};
use std::borrow::Cow;
use std::path::Path;

/// Returns the source from which a trace's text can be read; `-` is standard input. A trace from a pipe is kept in
/// memory, because it is read more than once. If `real` is given, a run of the engine is first repeated with that
/// sanlock, and the source has the new trace.
pub(crate) fn source(path: &Path, real: Option<&Sanlock>) -> Result<Source, Misuse> {
    let source = Source::file(path, None);
    // A run of a real sanlock stays as it is, and a run of the engine is repeated. Both are kept in memory.
    if real.is_some() {
        let text = read_text(&source)?;
        let trace = Trace::parse(&source.name, &text).map_err(Misuse::new)?;
        let text = if trace.scenario.external.is_some() {
            text
        } else {
            repeat_with_real(&source.name, trace, real)?.to_string()
        };
        return Ok(Source::text(source.name, None, text));
    }
    if path.is_file() {
        return Ok(source);
    }
    let text = read_text(&source)?;
    Ok(Source::text(source.name, None, text))
}

/// Reads a trace to its end to check it, but keeps only its head. A trace of a real sanlock gets the user's programs,
/// and is an error without them.
pub(crate) fn open<'a>(source: &'a Source, real: Option<&Sanlock>) -> Result<TraceFile<'a>, Misuse> {
    // Starts to read the lines from the beginning. The trace calls this for each pass.
    let open_lines = || -> Result<TextLines<'_>, Unreadable> {
        let mut lines = source.lines()?;
        let next = move || lines.next().map(|line| line.map(|line| Cow::Owned(line.to_owned()))).transpose();
        Ok(Box::new(std::iter::from_fn(next).map(|line| line.map_err(|error| plain(&error)))))
    };
    // If the file is not a text, this gives a better error than reading its first line as a trace.
    drop(open_lines().map_err(unreadable)?);
    let mut trace =
        TraceFile::new(&source.name, move || open_lines().map_err(|error| error.why)).map_err(Misuse::new)?;
    trace.set_external(programs_for(&source.name, trace.head(), real)?);
    Ok(trace)
}

/// Reads a whole trace into memory, for commands that change its lines. If `real` is given, a run of the engine is
/// repeated with that sanlock, and the new trace is returned.
pub(crate) fn read(path: &Path, real: Option<&Sanlock>) -> Result<Trace, Misuse> {
    repeat_with_real(&path.to_string_lossy(), read_as_recorded(path, real)?, real)
}

/// Reads a whole trace into memory. Unlike [`read`], it does not repeat a run of the engine with the real sanlock.
pub(crate) fn read_as_recorded(path: &Path, real: Option<&Sanlock>) -> Result<Trace, Misuse> {
    let source = Source::file(path, None);
    let text = read_text(&source)?;
    let mut trace = Trace::parse(&source.name, &text).map_err(Misuse::new)?;
    trace.scenario.external = programs_for(&source.name, &trace, real)?;
    Ok(trace)
}

/// Returns the programs for a trace of a real sanlock, or `None` for a trace of the engine. Fails if the trace needs
/// programs and the user has given none that can run it: only the user chooses what is started, never a file.
fn programs_for(file: &str, trace: &Trace, real: Option<&Sanlock>) -> Result<Option<External>, Misuse> {
    match (&trace.scenario.external, real) {
        (None, _) => Ok(None),
        (Some(_), Some(real)) => checked_programs(file, trace, real).map(Some),
        (Some(named), None) => {
            Err(Misuse::new(format_args!("{file}: expected --sanlock PATH for this run of {}", sanlock::title(named))))
        }
    }
}

/// Returns the real programs if they can run this trace, and otherwise an error that names `file`.
fn checked_programs(file: &str, trace: &Trace, real: &Sanlock) -> Result<External, Misuse> {
    let refuse = |why| Misuse::new(format_args!("{file} cannot run on this sanlock: {why}"));
    sanlock::can_run(trace, real).map(|()| real.external()).map_err(refuse)
}

/// Repeats a run of the engine with a real sanlock, and returns the new trace. That trace still states the engine's
/// verdict, so that a replay compares with it. Returns `trace` unchanged without `real`, or if it is already a run of a
/// real sanlock.
fn repeat_with_real(file: &str, trace: Trace, real: Option<&Sanlock>) -> Result<Trace, Misuse> {
    let Some(real) = real.filter(|_| trace.scenario.external.is_none()) else { return Ok(trace) };
    let mut repeated = transfer(&trace, Some(checked_programs(file, &trace, real)?));
    repeated.verdict = trace.verdict;
    Ok(repeated)
}

/// Why no replay can judge a trace that is [`Replay::Impossible`].
pub(crate) const NOT_JUDGED: &str = "An audit has found the violation of this trace, and its actions alone do not show it. \
    The release that wrote the trace kept no route to repeat the run. Record it again with leaselab simulate --trace.";

/// Returns the lines that say that a replay has run the seed, and whether that gave the recorded run. Empty if it has
/// repeated the actions.
pub(crate) fn note_about_seed(head: &Trace, digest: u64) -> String {
    let differs = if digest == head.digest { "" } else { " That gave another run than the one in the file." };
    match head.way_of_replay() {
        Replay::BySeed => {
            format!("The actions of this trace alone do not show its verdict, so its seed was run again.{differs}\n")
        }
        _ => String::new(),
    }
}

/// Reads the whole text of a trace. A large text must have the line that follows the summary of each trace.
fn read_text(source: &Source) -> Result<String, Misuse> {
    let has_head = |start: &str| start.lines().any(|line| line.starts_with("leaselab trace "));
    source.read_document("the head of a trace", has_head).map_err(unreadable)
}

/// Turns the reason why a trace file cannot be read into an error for the user.
fn unreadable(error: Unreadable) -> Misuse {
    Misuse::new(format_args!("{error} (expected a trace)"))
}
