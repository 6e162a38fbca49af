//! Compares a record with the simulator's runs of the same trial, question by question.

use crate::SECOND;
use crate::harm;
use crate::margin::{self, Margin};
use crate::observation::{Mishap, Observation, Subject, moment};
use crate::record::Record;
use crate::trial::Trial;
use scenarios::{Anchor, Command};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// How the cluster's run relates to the prediction.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Conclusion {
    /// Each answer of the cluster is one that the simulator gives, too.
    Agree,
    /// At least one is not.
    Differ,
    /// The run says nothing, for this reason.
    Undecided(String),
}

/// One question with both answers.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Row {
    /// What is compared, such as `two writers of vg0/db`.
    pub question: String,
    /// The cluster's answer.
    pub cluster: String,
    /// The simulator's answers, with their share if its runs differ.
    pub simulator: String,
    /// Whether the simulator gives the cluster's answer, too.
    pub agrees: bool,
}

/// A record beside the prediction.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Comparison {
    /// What follows from the rows.
    pub conclusion: Conclusion,
    /// Empty if the run is undecided.
    pub rows: Vec<Row>,
    /// What has gone wrong on the cluster, the worst first.
    pub harms: Vec<String>,
    /// The harm on the cluster that `never` or `max_downtime` of the scenario forbids.
    pub forbidden: Vec<String>,
    /// What the hosts had to spare. Empty if the run is undecided.
    pub margins: Vec<Margin>,
    /// How many simulated runs have all answers of the cluster, apart from the moments.
    pub agreeing: u64,
    /// How many runs the simulator has made.
    pub predictions: u64,
}

/// The answers of one run, by question.
type Answers = Vec<(String, String)>;

impl Comparison {
    /// Runs the trial in the simulator, and compares.
    pub fn new(trial: &Trial, record: &Record) -> Comparison {
        let runs: Vec<_> = (0..Trial::PREDICTIONS).map(|seed| trial.simulate(seed)).collect();
        Comparison::with_runs(trial, record, &runs)
    }

    /// Compares with these runs of [`Trial::simulate`]. A record that agrees with some runs also agrees if more are added.
    ///
    /// # Panics
    ///
    /// Panics if there are no runs.
    pub fn with_runs(trial: &Trial, record: &Record, runs: &[Observation]) -> Comparison {
        assert!(!runs.is_empty(), "a comparison needs a run");
        let (real, is_plain) = (&record.observation, trial.scenario.lvm.is_empty());
        let mut comparison = Comparison {
            conclusion: Conclusion::Agree,
            rows: Vec::new(),
            harms: harm::all(record, is_plain),
            forbidden: Vec::new(),
            margins: Vec::new(),
            agreeing: 0,
            predictions: runs.len() as u64,
        };
        if let Some(reason) = record.undecided.clone().or_else(|| late_beginning(trial, real, runs)) {
            return Comparison { conclusion: Conclusion::Undecided(reason), ..comparison };
        }
        comparison.forbidden = harm::forbidden(trial, real);
        comparison.margins = margin::all(trial, record);
        let outcome = outcome(real, trial);
        let outcomes: Vec<_> = runs.iter().map(|run| self::outcome(run, trial)).collect();
        let mut rows = rows_of(&outcome, &outcomes);
        let alike: Vec<_> = runs.iter().zip(&outcomes).filter(|(_, it)| **it == outcome).map(|(run, _)| run).collect();
        if alike.is_empty() && rows.iter().all(|row| row.agrees) {
            rows.push(Row::new("all of these in one run".to_owned(), "yes", "no", false));
        }
        // The commands of a procedure are not those that the simulator runs in its place.
        let has_commands = trial.scenario.lvm.procedures.is_empty();
        comparison.agreeing =
            alike.iter().filter(|run| !has_commands || commands(run) == commands(real)).count() as u64;
        rows.extend(moments(real, &if alike.is_empty() { runs.iter().collect() } else { alike }));
        if has_commands {
            rows.extend(rows_of(&commands(real), &runs.iter().map(commands).collect::<Vec<_>>()));
        }
        rows.extend(record.procedures.iter().map(|run| {
            let (question, works) = (format!("{} on {}", run.name, run.host), run.stopped_at.is_none());
            Row::new(question, if works { "all steps work" } else { "stops" }, "not simulated", works)
        }));
        let conclusion = if rows.iter().all(|row| row.agrees) { Conclusion::Agree } else { Conclusion::Differ };
        Comparison { conclusion, rows, ..comparison }
    }
}

impl Row {
    fn new(question: String, cluster: &str, simulator: &str, agrees: bool) -> Row {
        Row { question, cluster: cluster.to_owned(), simulator: simulator.to_owned(), agrees }
    }
}

/// Says why the cluster was not ready for its first fault: in each prediction a subject is in use by then, but not on
/// the cluster. Nothing was tested then, however well the rest agrees.
fn late_beginning(trial: &Trial, real: &Observation, runs: &[Observation]) -> Option<String> {
    let faults = trial.scenario.script.iter().filter(|event| {
        event.anchor == Anchor::Start && (event.command.fault().is_some() || matches!(event.command, Command::Cut(..)))
    });
    let scripted = faults.map(|event| event.at.low).min().unwrap_or(trial.duration());
    let first_fault = real.hits.first().map_or(scripted, |hit| hit.at * SECOND);
    let is_ready = |subject: &Subject| subject.uses.first().is_some_and(|first| first.from * SECOND < first_fault);
    let is_late = |(index, subject): &(usize, &Subject)| {
        !is_ready(subject) && runs.iter().all(|run| run.subjects.get(*index).is_some_and(is_ready))
    };
    let (_, subject) = real.subjects.iter().enumerate().find(is_late)?;
    Some(format!("no host had {} by {}, as in each simulated run", subject.name, moment(first_fault)))
}

/// Returns the answers that one simulated run must have all together.
fn outcome(run: &Observation, trial: &Trial) -> Answers {
    let is_plain = trial.scenario.lvm.is_empty();
    let mut answers = Vec::new();
    for Subject { name, uses, two_owners, two_writers, .. } in &run.subjects {
        // The simulated clients of plain leases write no data.
        let (two, since) = if is_plain { ("owners", two_owners) } else { ("writers", two_writers) };
        answers.push((format!("two {two} of {name}"), if since.is_some() { "yes" } else { "no" }.to_owned()));
        let last = uses.iter().filter(|used| used.until.is_none()).map(|used| &used.host);
        answers.push((format!("has {name} at the end"), hosts(last)));
    }
    for lockspace in &trial.setup.lockspaces {
        let name = lockspace.name.shown().to_string();
        let losers = run.lost.iter().filter(|lost| lost.lockspace == name).map(|lost| &lost.host);
        answers.push((format!("loses the lockspace {name}"), hosts(losers)));
    }
    let hosts_of = |mishaps: &[Mishap]| hosts(mishaps.iter().map(|mishap| &mishap.host));
    answers.push(("sanlock stops a user on".to_owned(), hosts_of(&run.kills)));
    if !is_plain {
        answers.push(("a write fails on".to_owned(), hosts_of(&run.failed_writes)));
    }
    answers.push(("reset by the watchdog".to_owned(), hosts(run.resets.iter().map(|reset| &reset.host))));
    answers
}

/// Names each of these hosts once, or says "no host".
fn hosts<'a>(labels: impl Iterator<Item = &'a String>) -> String {
    let labels: Vec<_> = labels.map(String::as_str).collect::<BTreeSet<_>>().into_iter().collect();
    if labels.is_empty() { "no host".to_owned() } else { labels.join(" and ") }
}

/// Returns the results of each host's runs of each command.
fn commands(run: &Observation) -> Answers {
    let mut results = BTreeMap::<_, Vec<_>>::new();
    for ended in &run.commands {
        let result = if ended.is_done { "works" } else { "fails" };
        results.entry(format!("{}: {}", ended.host, ended.command)).or_default().push(result);
    }
    results.into_iter().map(|(question, results)| (question, results.join(", "))).collect()
}

/// Returns a row for each question that the cluster answers, or that each simulated run does.
fn rows_of(real: &Answers, runs: &[Answers]) -> Vec<Row> {
    const NO_ANSWER: &str = "no result";
    let answer = |run: &Answers, question: &String| {
        run.iter().find(|(it, _)| it == question).map_or(NO_ANSWER.to_owned(), |(_, answer)| answer.clone())
    };
    let is_missing = |question: &&String| {
        answer(real, question) == NO_ANSWER && runs.iter().all(|run| answer(run, question) != NO_ANSWER)
    };
    let missing = runs[0].iter().map(|(question, _)| question).filter(is_missing);
    let row = |question: &String| {
        let (cluster, mut counts) = (answer(real, question), BTreeMap::<_, usize>::new());
        runs.iter().for_each(|run| *counts.entry(answer(run, question)).or_default() += 1);
        let with_share = |(answer, count): (&String, &usize)| match *count == runs.len() {
            true => answer.clone(),
            false => format!("{answer} ({} %)", count * 100 / runs.len()),
        };
        let simulator = counts.iter().map(with_share).collect::<Vec<_>>().join("; ");
        Row::new(question.clone(), &cluster, &simulator, counts.contains_key(&cluster))
    };
    real.iter().map(|(question, _)| question).chain(missing).map(row).collect()
}

/// Returns the rows on when things first happen.
fn moments(real: &Observation, runs: &[&Observation]) -> Vec<Row> {
    let mut rows = Vec::new();
    for (index, subject) in real.subjects.iter().enumerate() {
        let takeover = |run: &Observation| {
            let uses = &run.subjects.get(index)?.uses;
            uses.iter().find(|used| used.host != uses[0].host).map(|used| used.from)
        };
        rows.extend(moment_row(format!("a second host gets {}", subject.name), real, runs, takeover));
    }
    // Whether these happen at all is among the answers.
    let loss = |run: &Observation| run.lost.first()?.at;
    if loss(real).is_some() {
        rows.extend(moment_row("the first lockspace is lost".to_owned(), real, runs, loss));
    }
    let reset = |run: &Observation| run.resets.first().map(|reset| reset.at);
    if reset(real).is_some() {
        rows.extend(moment_row("the first reset".to_owned(), real, runs, reset));
    }
    rows
}

/// Returns the row on one moment. `None`: it comes neither on the cluster nor in each simulated run.
fn moment_row(
    question: String,
    real: &Observation,
    runs: &[&Observation],
    time: impl Fn(&Observation) -> Option<u64>,
) -> Option<Row> {
    let cluster = time(real);
    let times: BTreeSet<_> = runs.iter().filter_map(|run| Some(as_on_cluster(time(run)?, run, real))).collect();
    if cluster.is_none() && runs.iter().any(|run| time(run).is_none()) {
        return None;
    }
    let at = |second: u64| moment(second * SECOND);
    let range =
        times.first().zip(times.last()).map(|(first, last)| first.saturating_sub(QUICK_COMMAND)..=*last + LATE_REPORT);
    let simulator = range.as_ref().map_or("never".to_owned(), |it| format!("{} to {}", at(*it.start()), at(*it.end())));
    let agrees = range.zip(cluster).is_some_and(|(range, cluster)| range.contains(&cluster));
    Some(Row::new(question, &cluster.map_or("never".to_owned(), at), &simulator, agrees))
}

/// Moves a second of a simulated run, so that its first aimed fault comes when that of the cluster did.
fn as_on_cluster(second: u64, run: &Observation, real: &Observation) -> u64 {
    let Some(real_hit) = real.hits.first() else { return second };
    match run.hits.iter().find(|hit| hit.host == real_hit.host) {
        Some(hit) if second >= hit.at => second - hit.at + real_hit.at,
        _ => second,
    }
}

/// Each simulated command works for a second or more. A real one may be so many seconds quicker.
const QUICK_COMMAND: u64 = 2;
/// A guest reports a subject when its command has ended, up to so many seconds after it got the lock.
const LATE_REPORT: u64 = 5;
