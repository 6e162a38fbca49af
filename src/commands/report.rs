//! `report`: writes a trace as a page for a browser, or for Perfetto's viewer.

use crate::arguments::Force;
use crate::arguments::sanlock::RealPrograms;
use crate::files::destination::{Content, Destination, is_standard_output};
use crate::files::pages::{About, page_with, read_wasm_engine, recording};
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use page::{Explorer, Recording, perfetto};
use scenarios::{Claim, Renamed, Replay, Run, Verdict, replay_run};
use std::io::Write as _;
use std::path::{Path, PathBuf};

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The trace of the run
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// A second trace. The report then shows both runs side by side, and where they diverge
    #[arg(value_name = "OTHER")]
    other: Option<PathBuf>,
    /// Where to write the HTML report; by default to TRACE.html in the current directory
    #[arg(short = 'o', long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Replace all names, and leave out all comments
    #[arg(long)]
    anonymise: bool,
    /// Also write the timeline for Perfetto (https://ui.perfetto.dev)
    #[arg(long, value_name = "FILE", value_parser = crate::arguments::named_path())]
    perfetto: Option<PathBuf>,
    /// The file with the WebAssembly simulator, if it is not installed with the program
    #[arg(long, value_name = "FILE")]
    engine: Option<PathBuf>,
    #[command(flatten)]
    real: RealPrograms,
    #[command(flatten)]
    force: Force,
}

/// Runs `leaselab report`: replays one or two traces, and writes their page and, if requested, the file for Perfetto.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    // Open the traces, and replace their names if requested.
    let real = arguments.real.external()?;
    let sources =
        std::iter::once(&arguments.trace).chain(&arguments.other).map(|path| traces::source(path, real.as_ref()));
    let sources = sources.collect::<Result<Vec<_>, _>>()?;
    let traces = sources.iter().map(|source| traces::open(source, real.as_ref())).collect::<Result<Vec<_>, _>>()?;
    let renamed = traces.iter().filter(|_| arguments.anonymise).map(|trace| Renamed::new(trace));
    let renamed = renamed.collect::<Result<Vec<_>, _>>().map_err(Misuse::new)?;
    let runs: Vec<&dyn Run> = if arguments.anonymise {
        renamed.iter().map(|run| run as &dyn Run).collect()
    } else {
        traces.iter().map(|run| run as &dyn Run).collect()
    };

    // Check the output files before the work begins.
    let default_path = if arguments.anonymise {
        // The file name of the trace may contain a real name.
        PathBuf::from(format!("anonymous-{}.html", runs[0].head().seed))
    } else if arguments.trace == Path::new("-") {
        PathBuf::from("trace.html")
    } else {
        PathBuf::from(arguments.trace.with_extension("html").file_name().unwrap_or("trace.html".as_ref()))
    };
    let output =
        Destination::new(arguments.output.as_deref().unwrap_or(&default_path), Content::Page, arguments.force)?;
    let perfetto_file = Destination::of(arguments.perfetto.as_deref(), Content::Perfetto, arguments.force)?;
    let engine = read_wasm_engine(arguments.engine.as_deref())?;

    // Replay the runs, and write the files.
    let (recordings, divergence) = match runs[..] {
        [first, second] => {
            let both = Recording::of_both([(first, &first.head().case()), (second, &second.head().case())]);
            let (both, divergence) = both.map_err(Misuse::new)?;
            (both.to_vec(), divergence)
        }
        _ => (vec![recording(runs[0])?], None),
    };
    let explorer = Explorer { recordings: &recordings, divergence, engine: engine.as_deref() };
    // The reader of the page has the trace in another folder, if at all.
    let file = arguments.trace.file_name().filter(|_| !arguments.anonymise);
    let again = format!("leaselab replay {}", file.map_or("TRACE".to_owned(), |file| quoted(&file.to_string_lossy())));
    let programs = arguments.real.given();
    let again = again + if arguments.anonymise && real.is_some() { " --sanlock PATH" } else { &programs };
    let doubt = doubt_about(runs[0])?;
    let doubt_about_other = runs.get(1).map_or(Ok(None), |other| doubt_about(*other))?;
    output.write_text(&page_with(runs[0], explorer, &About { doubt, doubt_about_other, ..About::new(&again) })?)?;
    screen.say(&format!("Page: {}\n", output.path().display()))?;
    if !is_standard_output(output.path()) {
        screen.prose("Open it in a web browser to see what happened in the run. It needs no other file.\n")?;
    }
    if let Some(perfetto_file) = perfetto_file {
        perfetto_file.write(|file| file.write_all(&perfetto::trace(&recordings[0])))?;
        screen.say(&format!("For https://ui.perfetto.dev: {}\n", perfetto_file.path().display()))?;
    }
    Ok(u8::from(recordings.iter().any(|recording| recording.verdict.word == Verdict::CHECKER)))
}

/// Returns the headline for a trace whose replay says nothing about the failure that it states.
fn doubt_about(run: &dyn Run) -> Result<Option<String>, Misuse> {
    let head = run.head();
    let doubt = |why| format!("Not decided: the trace states \"{}\", {why}", head.verdict);
    if head.way_of_replay() == Replay::Impossible {
        return Ok(Some(doubt("and that cannot be judged")));
    }
    if head.verdict == Claim::Holds {
        return Ok(None);
    }
    let replayed = replay_run(run, &head.case(), &mut ()).map_err(Misuse::new)?;
    let is_outdated = replayed.verdict.holds() && replayed.digest != head.digest;
    Ok(is_outdated.then(|| doubt("but its steps no longer fit the engine")))
}
