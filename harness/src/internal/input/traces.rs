//! Opens the files of traces. Their lines are read from the files when they are needed, so a trace may be larger than
//! the memory.
//!
//! A trace was recorded with the engine or with a real sanlock. `real` has the programs of `--sanlock`, and is `None`
//! without that option.

use super::programs;
use crate::internal::input::selection::is_scenario_file;
use crate::internal::misuse::{Misuse, plain};
use inputs::{Source, Unreadable};
use lease_core::printable::{quoted, shown};
use model::external::External;
use reports::embedded::{self, NoTrace};
use scenarios::{
    EngineUnderTest, ProfileName, Replay, Run as _, Scenario, TextLines, Trace, TraceFile, Verdict, transfer,
};
use std::borrow::Cow;
use std::io::Read as _;
use std::path::Path;
use text::number::grouped;

/// The size of the largest page that is read, in bytes.
const PAGE_MAX: u64 = 256 << 20;

/// Whether a name ends in `.trace`, also before the ending of a packed file.
pub(crate) fn has_name_of_trace(path: &Path) -> bool {
    let name = path.as_os_str().as_encoded_bytes();
    [".trace", ".trace.gz", ".trace.xz"].iter().any(|end| name.ends_with(end.as_bytes()))
}

/// Whether this is a file with a trace or a page, as its name or its beginning says.
pub fn is_trace(path: &Path) -> bool {
    let begins_so = |start: String| has_head(&start) || embedded::is_page(&start);
    path.is_file() && (has_name_of_trace(path) || begins_so(Source::file(path, None).beginning()))
}

/// Whether a text has the line that follows the summary of each trace.
fn has_head(start: &str) -> bool {
    start.lines().any(|line| line.starts_with("leaselab trace "))
}

/// Returns the text of a page. `None`: the source has something else.
fn read_page(source: &Source) -> Result<Option<String>, Misuse> {
    if !embedded::is_page(&source.beginning()) {
        return Ok(None);
    }
    // A page has longer lines than `Source::lines` returns.
    let mut bytes = Vec::new();
    let read = source.open().map_err(unreadable)?.take(PAGE_MAX + 1).read_to_end(&mut bytes);
    read.map_err(|error| Misuse::new(format_args!("cannot read {}: {}", source.name, plain(&error))))?;
    if bytes.len() as u64 > PAGE_MAX {
        let most = PAGE_MAX >> 20;
        return Err(Misuse::new(format_args!(
            "{}: expected an HTML report of up to {most} MiB, found more",
            source.name
        )));
    }
    // A file that is cut off may end within a character.
    if let Err(error) = str::from_utf8(&bytes)
        && error.error_len().is_none()
    {
        bytes.truncate(error.valid_up_to());
    }
    let other_encoding =
        |_| Misuse::new(format_args!("{}: expected an HTML report in UTF-8, found other bytes", source.name));
    String::from_utf8(bytes).map(Some).map_err(other_encoding)
}

/// Returns the file itself, or the trace in it if it is a page.
fn file_or_page(path: &Path) -> Result<Source, Misuse> {
    let name = path.to_string_lossy();
    let is_built_in = !path.exists() && Scenario::named(&name).is_some();
    if is_built_in || (path.is_file() && is_scenario_file(path) && !is_trace(path)) {
        return Err(Misuse::new(format_args!(
            "{name}: expected a trace (the recording of a run), found a scenario. To record a run of it: leaselab \
             simulate {} --seed 0 --trace run.trace",
            quoted(&name)
        )));
    }
    let source = Source::file(path, None);
    let Some(page) = read_page(&source)? else { return Ok(source) };
    let trace = embedded::trace_in(&page).ok_or_else(|| useless_page(&source, &page))?;
    Ok(Source::text(source.name, None, trace))
}

/// Says why a page lacks its trace or its scenario.
fn useless_page(source: &Source, page: &str) -> Misuse {
    let without_trace = |found: &str| {
        format!(
            "expected an HTML report with its trace, found {found}. leaselab scenario show prints its scenario, for \
             the command in the report"
        )
    };
    let why = match embedded::why_no_trace(page) {
        NoTrace::CutOff => format!(
            "expected a whole HTML report, found one that is cut off after {} bytes. Copy or write it again",
            grouped(page.len() as u64)
        ),
        NoTrace::LongRun => {
            without_trace(&format!("one of a long run, with more than {} actions", grouped(embedded::ACTIONS_MAX)))
        }
        NoTrace::Missing => without_trace("one that ends before the trace: it is truncated, or from an older leaselab"),
        _ => "expected a trace or the HTML report of one run, found another HTML file".to_owned(),
    };
    Misuse::new(format_args!("{}: {why}", source.name))
}

/// Returns the text of the scenario in a trace, or in the page about a run.
pub fn scenario_text(path: &Path) -> Result<String, Misuse> {
    let source = Source::file(path, None);
    match read_page(&source)? {
        Some(page) => embedded::scenario_in(&page).ok_or_else(|| useless_page(&source, &page)),
        None => Ok(parse(&source)?.scenario.text),
    }
}

/// Returns the source from which a trace's text can be read; `-` is standard input. A trace from a pipe is kept in
/// memory, because it is read more than once. If `real` is given, a run of the engine is first repeated with that
/// sanlock, and the source has the new trace.
pub fn source(path: &Path, real: Option<&External>) -> Result<Source, Misuse> {
    let source = file_or_page(path)?;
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
pub fn open<'a>(source: &'a Source, real: Option<&External>) -> Result<TraceFile<'a>, Misuse> {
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
pub fn read(path: &Path, real: Option<&External>) -> Result<Trace, Misuse> {
    repeat_with_real(&path.to_string_lossy(), read_as_recorded(path, real)?, real)
}

/// Reads a whole trace into memory. Unlike [`read`], it does not repeat a run of the engine with the real sanlock.
pub fn read_as_recorded(path: &Path, real: Option<&External>) -> Result<Trace, Misuse> {
    let source = file_or_page(path)?;
    let mut trace = parse(&source)?;
    trace.scenario.external = programs_for(&source.name, &trace, real)?;
    Ok(trace)
}

pub fn parse(source: &Source) -> Result<Trace, Misuse> {
    Trace::parse(&source.name, &read_text(source)?).map_err(Misuse::new)
}

/// Returns the programs for a trace of a real sanlock, or `None` for a trace of the engine. Fails if the trace needs
/// programs and the user has given none that can run it: only the user chooses what is started, never a file.
fn programs_for(file: &str, trace: &Trace, real: Option<&External>) -> Result<Option<External>, Misuse> {
    match (&trace.scenario.external, real) {
        (None, _) => Ok(None),
        (Some(_), Some(real)) => checked_programs(file, trace, real).map(Some),
        (Some(named), None) => {
            Err(Misuse::new(format_args!("{file}: expected --sanlock PATH for this run of {}", programs::title(named))))
        }
    }
}

/// Returns the real programs if they can run this trace, and otherwise an error that names `file`.
fn checked_programs(file: &str, trace: &Trace, real: &External) -> Result<External, Misuse> {
    let refuse = |why| Misuse::new(format_args!("{file} cannot run on this sanlock: {why}"));
    programs::can_run(trace, real).map(|()| real.clone()).map_err(refuse)
}

/// Repeats a run of the engine with a real sanlock, and returns the new trace. That trace still states the engine's
/// verdict, so that a replay compares with it. Returns `trace` unchanged without `real`, or if it is already a run of a
/// real sanlock.
fn repeat_with_real(file: &str, trace: Trace, real: Option<&External>) -> Result<Trace, Misuse> {
    let Some(real) = real.filter(|_| trace.scenario.external.is_none()) else { return Ok(trace) };
    let mut repeated = transfer(&trace, Some(checked_programs(file, &trace, real)?));
    repeated.verdict = trace.verdict;
    Ok(repeated)
}

/// Returns the engine that `--sanlock` and `--profile` choose for the trace in a file. Fails if it cannot run the
/// trace.
pub fn engine_under_test(
    path: &Path,
    trace: &Trace,
    real: Option<&External>,
    profile: Option<ProfileName>,
) -> Result<EngineUnderTest, Misuse> {
    let file = path.display();
    match (real, profile) {
        (Some(real), profile) => {
            programs::check_profile(profile)?;
            let mut as_real = trace.clone();
            as_real.profile = trace.sanlock_profile();
            let refuse = |why| Misuse::new(format_args!("{file} cannot run on this sanlock: {why}"));
            programs::can_run(&as_real, real).map(|()| EngineUnderTest::Real(real.clone())).map_err(refuse)
        }
        (None, None) => Ok(EngineUnderTest::Recorded),
        (None, Some(profile)) if !trace.scenario.can_run_under(profile) => {
            let possible = trace.scenario.profiles().map(|other| other.id()).collect::<Vec<_>>().join(" or ");
            Err(Misuse::new(format_args!("--profile: expected {possible} for {file}, found {profile}")))
        }
        (None, Some(profile)) => Ok(EngineUnderTest::Profile(profile)),
    }
}

/// Why no replay can judge a trace that is [`Replay::Impossible`].
pub const NOT_JUDGED: &str = "The older leaselab that recorded this run did not keep enough to reproduce its \
    failure. Record it again with leaselab simulate --trace.";

/// Returns why no run can tell whether the failure of a trace still happens. `None`: one can.
pub fn why_not_judged(head: &Trace) -> Option<String> {
    match head.failure_of_user().and_then(Verdict::user_failure).filter(|_| head.lacks_code()).map(|it| it.invariant())
    {
        Some(Some(name)) => Some(format!(
            "Only the invariant \"{}\" can judge this trace. In a Rust test, give both to leaselab::Gate.",
            shown(name)
        )),
        Some(None) => Some("Only the Rust test that has recorded this trace can judge it. Run that again.".to_owned()),
        None => (head.way_of_replay() == Replay::Impossible).then(|| NOT_JUDGED.to_owned()),
    }
}

/// Returns the lines that say how a replay has come to its verdict. Empty if the actions alone have shown it.
pub fn note_about_seed(head: &Trace, digest: u64) -> String {
    let differs = if digest == head.digest { "" } else { " The new run differs from the one in the file." };
    match head.way_of_replay() {
        _ if head.lacks_code() => {
            "The failure is quoted from the trace. The code that detected it was not rerun.\n".to_owned()
        }
        Replay::BySeed => {
            format!("The recorded steps alone do not reproduce this result, so the run was simulated again.{differs}\n")
        }
        _ => String::new(),
    }
}

/// Reads the whole text of a trace. A large text must have its head.
fn read_text(source: &Source) -> Result<String, Misuse> {
    source.read_document("the head of a trace", has_head).map_err(unreadable)
}

/// Turns the reason why a trace file cannot be read into an error for the user.
fn unreadable(error: Unreadable) -> Misuse {
    Misuse::new(format_args!("{error} (expected a trace)"))
}
