//! `confirm --cluster`: runs a scenario on emulated hosts, and prints their result beside the simulator's.

use crate::files::destination::{Content, Destination, make_folder};
use crate::files::scenarios::select;
use crate::terminal::colour::severity_if;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use cluster::{Comparison, Conclusion, Image, Limit, Margin, Record, Suite, Trial, Watch};
use harness::internal::input::selection::Kind;
use harness::internal::misuse::Misuse;
use reports::table::columns;
use scenarios::Scenario;
use std::path::{Path, PathBuf};

/// What no comparison covers.
const NOT_COMPARED: &str = "This is one run with one timing. Only these rows were compared, not all that \
    `leaselab simulate` checks.";
const TRY_AGAIN: &str = "This says nothing about the scenario. If this computer was busy, retry when it is idle.";
/// If fewer simulated runs than this many in 100 agree, the answer warns that the agreement says little.
const WEAK_AGREEMENT: u64 = 10;

#[derive(Args, Debug)]
#[group(skip)]
pub(crate) struct Arguments {
    /// Run one scenario on emulated hosts with the real LVM, sanlock and multipath, and compare with the simulator. This
    /// takes as long as the scenario, and needs QEMU
    #[arg(long, conflicts_with_all = ["property", "all", "search", "sanlock", "export", "trace", "report"])]
    pub(crate) cluster: bool,
    /// The release of Debian whose packages the hosts run; by default unstable if the scenario names or needs sanlock 5, and
    /// otherwise debian-12
    #[arg(long, value_name = "SUITE", requires = "cluster", value_parser = PossibleValuesParser::new(Suite::ALL.map(Suite::name)).map(suite_named))]
    suite: Option<Suite>,
    /// Install this directory's files, such as your own build of LVM or sanlock, over the hosts' packages
    #[arg(long, value_name = "DIR", requires = "cluster", value_parser = crate::arguments::named_path())]
    overlay: Option<PathBuf>,
    /// Keep the transcript and each host's outputs in this new directory; by default NAME-cluster
    #[arg(long, value_name = "DIR", requires = "cluster", value_parser = crate::arguments::named_path())]
    outputs: Option<PathBuf>,
}

fn suite_named(name: String) -> Suite {
    Suite::ALL.into_iter().find(|suite| suite.name() == name).expect("clap has checked it")
}

/// Returns the exit status: 0 if both sides agree, 1 if they differ or the hosts have done forbidden harm, and 3 if the
/// run is undecided.
pub(super) fn run(all: &super::Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let Arguments { suite, overlay, outputs, .. } = &all.cluster;
    let scenario = one_scenario(&all.subjects, screen)?;
    cluster::check(&scenario).map_err(Misuse::new)?;
    if let Some(folder) = overlay.as_ref().filter(|folder| !folder.is_dir()) {
        return Err(Misuse::new(format_args!("--overlay {}: expected a directory, found none", folder.display())));
    }
    outputs.as_deref().map_or(Ok(()), super::expect_unoccupied)?;
    let json = Destination::of(all.json.as_deref(), Content::Json, all.force)?;
    Image::check_programs().map_err(Misuse::new)?;
    let suite = suite.unwrap_or_else(|| Suite::of(&scenario));

    interrupt::listen();
    let progress = Progress::of_steps(screen.is_quiet);
    let show = |step: &str| progress.set_step(step.to_owned());
    let watch = Watch::new(&show, &interrupt::may_begin);
    let image = match Image::open(suite, overlay.as_deref(), &cache()?, watch) {
        Ok(image) => image,
        Err(reason) => {
            drop(progress);
            screen
                .with_headline(severity_if(false, true))
                .prose(&format!("Undecided: the emulated hosts could not be set up: {reason}.\n{TRY_AGAIN}\n"))?;
            return Ok(3);
        }
    };
    let trial = Trial::new(&scenario, &image.releases, all.seed).map_err(Misuse::new)?;
    let folder = outputs.clone().unwrap_or_else(|| free_folder(&scenario.name));
    make_folder(&folder)?;
    let record = cluster::run(&trial, &image, &folder, watch);
    drop(progress);

    let mut document = serde_json::to_value(&record).expect("it has only texts and numbers");
    Destination::new(&folder.join("record.json"), Content::Json, all.force)?.write_text(&format!("{document:#}\n"))?;
    let comparison = Comparison::new(&trial, &record);
    let (status, word) = match comparison.conclusion {
        Conclusion::Agree => (u8::from(!comparison.forbidden.is_empty()), "agree"),
        Conclusion::Differ => (1, "differ"),
        _ => (3, "undecided"),
    };
    if let Conclusion::Undecided(reason) = &comparison.conclusion {
        document["undecided"] = reason.as_str().into();
    }
    (document["conclusion"], document["comparison"]) = (word.into(), serde_json::json!(comparison.rows));
    (document["agreeing_runs"], document["simulated_runs"]) =
        (comparison.agreeing.into(), comparison.predictions.into());
    document["forbidden"] = serde_json::json!(comparison.forbidden);
    document["margins"] = serde_json::json!(comparison.margins);
    document["remarks"] = serde_json::json!(trial.remarks);
    screen.with_headline(severity_if(status == 1, status == 3));
    print(&trial, &record, &comparison, screen)?;
    screen.lines(&format!("\nThe commands and outputs of all hosts are in {}\n", folder.display()))?;
    json.map_or(Ok(()), |file| file.write_json(&format!("{document:#}\n"), screen.warnings()))?;
    Ok(status)
}

fn one_scenario(words: &[String], screen: &mut Screen) -> Result<Scenario, Misuse> {
    let mut scenarios = if words.is_empty() { Vec::new() } else { select(words, Kind::Stories, screen)? };
    match scenarios.len() {
        1 => Ok(scenarios.remove(0)),
        found => Err(Misuse::new(format_args!("--cluster: expected one scenario, found {found}"))),
    }
}

/// Returns the folder in which the guests are kept.
fn cache() -> Result<PathBuf, Misuse> {
    let absolute = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let all = absolute("XDG_CACHE_HOME").or_else(|| Some(absolute("HOME")?.join(".cache")));
    let all =
        all.ok_or_else(|| Misuse::new("expected a directory for the guests in XDG_CACHE_HOME or HOME, found none"))?;
    Ok(all.join("leaselab/cluster"))
}

/// Returns `NAME-cluster`, with a number if that exists.
fn free_folder(name: &str) -> PathBuf {
    let numbered = (2..).map(|number| format!("{name}-cluster-{number}"));
    let mut all = [format!("{name}-cluster")].into_iter().chain(numbered);
    all.find(|folder| !Path::new(folder).exists()).expect("numbers do not end").into()
}

/// Says what has happened on the hosts, whether the scenario allows it, and how well the simulator has predicted it.
fn headline(comparison: &Comparison) -> String {
    let Comparison { agreeing, predictions, .. } = *comparison;
    let harms = if comparison.harms.is_empty() {
        "no lock was lost, no write failed, and there was no second writer and no reset".to_owned()
    } else {
        comparison.harms.join("; ")
    };
    let simulator = match &comparison.conclusion {
        Conclusion::Undecided(reason) if comparison.harms.is_empty() => {
            return format!("Undecided: {reason}.\n{TRY_AGAIN}");
        }
        Conclusion::Undecided(reason) => return format!("Undecided: {reason}. Before that, {harms}.\n{TRY_AGAIN}"),
        Conclusion::Agree if agreeing * 100 < predictions * WEAK_AGREEMENT => {
            format!(
                "The simulator predicted this in only {agreeing} of its {predictions} runs, which is weak evidence."
            )
        }
        Conclusion::Agree => format!("The simulator predicted this in {agreeing} of its {predictions} runs."),
        _ => "The simulator predicted something else, in the rows that are marked with a !.".to_owned(),
    };
    let mut headline = format!("On the emulated hosts, {harms}. {simulator}");
    if !comparison.forbidden.is_empty() {
        headline +=
            &format!("\nThe run fails, because the scenario forbids this: {}.", comparison.forbidden.join("; "));
    }
    headline
}

/// Returns a table with a row for each host and subject that has a margin.
fn margins(margins: &[Margin]) -> String {
    let limits = [(Limit::Kill, "a kill"), (Limit::Reset, "a reset"), (Limit::MaxDowntime, "max_downtime")];
    let limits: Vec<_> = limits.into_iter().filter(|(limit, _)| margins.iter().any(|it| it.before == *limit)).collect();
    let mut rows = Vec::new();
    for own in margins.chunk_by(|one, other| one.of == other.of) {
        let mut row = vec![own[0].of.clone()];
        for (limit, _) in &limits {
            row.push(own.iter().find(|margin| margin.before == *limit).map_or("-".to_owned(), spared));
        }
        rows.push(row);
    }
    let mut heads = vec!["time to spare before"];
    heads.extend(limits.iter().map(|(_, head)| head));
    columns(&heads, &rows)
}

fn spared(margin: &Margin) -> String {
    match (margin.seconds, margin.before) {
        (Some(seconds), _) => format!("{seconds} s"),
        (None, Limit::Kill) => "lease expired".to_owned(),
        (None, Limit::Reset) => "was reset".to_owned(),
        (None, _) => "still down".to_owned(),
    }
}

fn print(trial: &Trial, record: &Record, comparison: &Comparison, screen: &mut Screen) -> Result<(), Misuse> {
    let headline = headline(comparison);
    let Record { scenario, seed, suite, overlay, releases, .. } = record;
    let (lvm, sanlock, multipath) = (&releases.lvm, &releases.sanlock, &releases.multipath);
    let (suite, overlay) = (suite.name(), if *overlay { " with your overlay" } else { "" });
    let programs = format!("LVM {lvm}, sanlock {sanlock} and multipath-tools {multipath}");
    screen.prose(&format!(
        "{headline}\nThe hosts ran the scenario {scenario} (--seed {seed}) with the real {programs}, from the Debian \
         suite {suite}{overlay}.\n"
    ))?;
    let lines: String = record.observation.lines().iter().map(|line| format!("{line}\n")).collect();
    if !lines.is_empty() {
        screen.lines(&format!("\n{lines}"))?;
    }
    if comparison.rows.is_empty() {
        return Ok(());
    }
    if !comparison.margins.is_empty() {
        screen.lines(&format!("\n{}", margins(&comparison.margins)))?;
    }
    let cells = |row: &cluster::Row| {
        vec![
            if row.agrees { " " } else { "!" }.to_owned(),
            row.question.clone(),
            row.cluster.clone(),
            row.simulator.clone(),
        ]
    };
    let simulator = format!("simulator, {} runs ", comparison.predictions);
    let rows: Vec<_> = comparison.rows.iter().map(cells).collect();
    screen.lines(&format!("\n{}", columns(&[" ", " ", "emulated hosts ", &simulator], &rows)))?;
    screen.prose(&format!("\n{}\n", [&[NOT_COMPARED.to_owned()], &trial.remarks[..]].concat().join(" ")))
}
