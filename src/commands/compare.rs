//! `compare-daemon`: gives the same random commands and faults to the engine and to a real sanlock.
//!
//! Each seed draws one conversation.

use crate::arguments::{Detail, Force, Jobs, seeds};
use crate::colour::severity_if;
use crate::destination::{Content, Destination};
use crate::interrupt;
use crate::misuse::Misuse;
use crate::progress::Progress;
use crate::sanlock::{self, RealPrograms};
use crate::screen::Screen;
use clap::Args;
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
    /// The seeds of the conversations. B is excluded; a single number N means 0..N
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..200")]
    seeds: Range<u64>,
    /// The kind of lease. All but sanlock-3 need sanlock 5, and their conversations also have dead marks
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

/// Runs `leaselab compare-daemon`: holds one random conversation for each seed with both daemons, prints where they differ,
/// and writes the JSON file if requested. Returns the exit status: 1 for a difference without a known reason, 3 after
/// an interrupt, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let file = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    arguments.real.expect_one("to compare with")?;
    let real = arguments.real.open_or_installed()?.external();
    let (kind, format) = LEASES.into_iter().find(|(name, _)| *name == arguments.leases).expect("clap has checked it");
    if format != LeaseFormat::Sanlock3 && real.0.formats() < Formats::Sanlock5 {
        return Err(Misuse::new(format!(
            "--leases {kind}: expected sanlock 5 or later, found {}",
            sanlock::title(&real)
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

    // Print the answer.
    let mut disagreements: Vec<&Disagreement> = results.iter().flatten().collect();
    // Differences without a known reason come first, and among them the shortest.
    disagreements.sort_by_key(|difference| (difference.reason.is_some(), difference.lines.len()));
    let unexplained = disagreements.iter().filter(|difference| difference.reason.is_none()).count();
    let (name, all) = (sanlock::title(&real), counted(results.len() as u64, "conversation"));
    screen.say(if interrupt::interrupted() { "Up to the interrupt:\n" } else { "" })?;
    let severity = severity_if(unexplained > 0, interrupt::interrupted());
    screen.with_headline(severity).prose(&match (unexplained, disagreements.len()) {
        (0, 0) => format!("The engine and {name} agree in {all}: same answers, same disk.\n"),
        (0, known) => format!("The engine and {name} agree in {all}, except for {known} with a known reason.\n"),
        _ => format!("The engine and {name} differ in {unexplained} of {all} without a known reason.\n"),
    })?;

    // Count the differences for each known reason, with one seed as an example.
    let mut reasons = BTreeMap::new();
    for (reason, seed) in disagreements.iter().filter_map(|difference| Some((difference.reason?, difference.seed))) {
        reasons.entry(reason).or_insert((0, seed)).0 += 1;
    }
    for (reason, (count, seed)) in reasons {
        screen.prose(&format!("{count:>5}  {reason} (seed {seed})\n"))?;
    }

    // Show the shortest differences without a reason, or all with `--verbose`.
    let shown = if arguments.detail.verbose { disagreements.len() } else { unexplained.min(SHOWN) };
    let leases = if format == LeaseFormat::Sanlock3 { String::new() } else { format!(" --leases {kind}") };
    for difference in disagreements.iter().take(shown) {
        let Disagreement { seed, lines, engine, real, .. } = difference;
        screen.lines(&format!("\n  {}\n    engine:  {engine}\n    sanlock: {real}\n", lines.join("\n  ")))?;
        screen.lines(&format!(
            "Again: leaselab compare-daemon --seeds {seed}..{}{leases}{} -v\n",
            seed + 1,
            arguments.real.given_or_installed()
        ))?;
    }
    if let Some(file) = file {
        let as_json = |difference: &Disagreement| {
            let Disagreement { seed, lines, engine, real, reason, .. } = difference;
            json!({"seed": seed, "lines": lines, "engine": engine, "sanlock": real, "reason": reason})
        };
        let differences: Vec<_> = results.iter().flatten().map(as_json).collect();
        let all = json!({"format": "leaselab-compare", "version": 1, "sanlock": real.0.name(),
            "conversations": results.len(), "differences": differences});
        file.write_text(&format!("{all:#}\n"))?;
    }
    Ok(if unexplained > 0 { 1 } else { 3 * u8::from(interrupt::interrupted()) })
}
