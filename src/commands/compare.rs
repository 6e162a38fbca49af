//! `compare-daemon`: gives the same random commands and faults to the engine and to a real sanlock.
//!
//! Each seed draws one conversation.

use crate::arguments::sanlock::RealPrograms;
use crate::arguments::{Detail, Force, Jobs, seeds};
use crate::files::destination::{Content, Destination};
use crate::terminal::colour::severity_if;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::input::programs;
use harness::internal::misuse::Misuse;
use lease_core::format::LeaseFormat;
use lease_core::profile::Formats;
use scenarios::conversations::{Disagreement, LEASES, compare_leases};
use serde_json::json;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use text::number::counted;

/// How many differences are shown without `--verbose`, the shortest first.
const SHOWN: usize = 3;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The seeds of the tests. B is excluded; a single number N means 0..N
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..200")]
    seeds: Range<u64>,
    /// The kind of lease. All but sanlock-3 need sanlock 5, and their tests also mark hosts as dead
    #[arg(long, value_name = "KIND", value_parser = LEASES.map(|(name, _)| name), default_value = LEASES[0].0)]
    leases: String,
    #[command(flatten)]
    real: RealPrograms,
    #[command(flatten)]
    jobs: Jobs,
    /// Write all differences as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    #[command(flatten)]
    detail: Detail,
    #[command(flatten)]
    force: Force,
}

/// Runs `leaselab compare-daemon`: holds one random conversation for each seed with both daemons, prints where they
/// differ, and writes the JSON file if requested. Returns the exit status: 1 for a difference without a known reason, 3
/// after an interrupt, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let file = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    arguments.real.expect_one("to compare with")?;
    let real = arguments.real.open_or_installed()?.external();
    let (kind, format) = LEASES.into_iter().find(|(name, _)| *name == arguments.leases).expect("clap has checked it");
    if format != LeaseFormat::Sanlock3 && real.0.formats() < Formats::Sanlock5 {
        return Err(Misuse::new(format!(
            "--leases {kind}: expected sanlock 5 or later, found {}",
            programs::title(&real)
        )));
    }
    let progress = Progress::of_similar("seeds", arguments.seeds.end - arguments.seeds.start, screen.is_quiet);
    interrupt::listen();
    let results =
        scenarios::map_in_parallel(arguments.seeds.clone(), arguments.jobs.number(), &interrupt::may_begin, |seed| {
            progress.add(1);
            compare_leases(seed, format, &real)
        });
    drop(progress);

    let (all, is_interrupted) = (results.len() as u64, interrupt::interrupted());
    let mut disagreements: Vec<&Disagreement> = results.iter().flatten().collect();
    // Differences without a known reason come first, and among them the shortest.
    disagreements.sort_by_key(|difference| (difference.reason.is_some(), difference.lines.len()));
    let unexplained = disagreements.iter().filter(|difference| difference.reason.is_none()).count();
    screen.say(if is_interrupted { "Up to the interrupt:\n" } else { "" })?;
    let opening = opening(&programs::title(&real), all, unexplained, disagreements.len());
    screen.with_headline(severity_if(unexplained > 0, is_interrupted)).prose(&opening)?;
    screen.prose(&known_reasons(&disagreements))?;

    let shown = if arguments.detail.verbose { disagreements.len() } else { unexplained.min(SHOWN) };
    let leases = if format == LeaseFormat::Sanlock3 { String::new() } else { format!(" --leases {kind}") };
    for difference in disagreements.iter().take(shown) {
        screen.lines(&transcript(difference, &format!("{leases}{}", arguments.real.given_or_installed())))?;
    }
    if unexplained > 0 {
        screen.prose(ADVICE)?;
    }
    if let Some(file) = file {
        let document = json!({"format": "leaselab-compare", "version": 1, "sanlock": real.0.name(),
            "conversations": all, "differences": results.iter().flatten().map(as_json).collect::<Vec<_>>()});
        file.write_text(&format!("{document:#}\n"))?;
    }
    Ok(if unexplained > 0 { 1 } else { 3 * u8::from(is_interrupted) })
}

const ADVICE: &str = "\nWhat to do. If you have changed sanlock, check whether you intended the difference. Otherwise \
    leaselab simulates this sanlock wrongly: please report that, with the command after \"Again:\".\n";

/// Says how many of `all` conversations are `different`, of which some are `unexplained`. `real` names the sanlock.
fn opening(real: &str, all: u64, unexplained: usize, different: usize) -> String {
    let all = counted(all, "test");
    let result = match (unexplained, different) {
        (0, 0) => format!("agree in {all}"),
        (0, known) => format!("agree in {all}, except for {known} with a known reason"),
        _ => format!("differ in {unexplained} of {all} without a known reason"),
    };
    let ending = if unexplained == 0 { " No action is needed." } else { "" };
    format!(
        "The simulated sanlock and {real} {result}.\nEach test gives both the same random commands and faults, and \
         compares their replies and what they write to the disk.{ending}\n"
    )
}

/// Counts the differences for each known reason, with one seed as an example. Empty: no reason is known.
fn known_reasons(disagreements: &[&Disagreement]) -> String {
    let mut reasons = BTreeMap::new();
    for difference in disagreements {
        if let Some(reason) = difference.reason {
            reasons.entry(reason).or_insert((0, difference.seed)).0 += 1;
        }
    }
    if reasons.is_empty() {
        return String::new();
    }
    let mut text = "The known reasons, each with its count and the seed of one such test:\n".to_owned();
    for (reason, (count, seed)) in reasons {
        text += &format!("{count:>5}  {reason} (seed {seed})\n");
    }
    text
}

/// Shows the commands up to a difference, both answers, and the command that repeats it with these `options`.
fn transcript(difference: &Disagreement, options: &str) -> String {
    let Disagreement { seed, lines, engine, real, .. } = difference;
    format!(
        "\nThe two differ after these commands:\n  {}\n    simulated: {engine}\n    real:      {real}\n\
         Again: leaselab compare-daemon --seeds {seed}..{}{options} -v\n",
        lines.join("\n  "),
        seed + 1
    )
}

fn as_json(difference: &Disagreement) -> serde_json::Value {
    let Disagreement { seed, lines, engine, real, reason, .. } = difference;
    json!({"seed": seed, "lines": lines, "engine": engine, "sanlock": real, "reason": reason})
}
