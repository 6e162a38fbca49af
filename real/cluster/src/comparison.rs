//! Compares a record with the simulator's runs of the same trial, question by question.

use crate::SECOND;
use crate::observation::{Observation, Subject, moment};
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
    /// What has gone wrong on the cluster, the worst first: two writers, two owners, resets, failed procedures.
    pub harms: Vec<String>,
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
        let (harms, predictions) = (harms(record, is_plain), runs.len() as u64);
        if let Some(reason) = record.undecided.clone().or_else(|| late_beginning(trial, real, runs)) {
            return Comparison { conclusion: Conclusion::Undecided(reason), rows: Vec::new(), harms, predictions };
        }
        let outcome = outcome(real, is_plain);
        let outcomes: Vec<_> = runs.iter().map(|run| self::outcome(run, is_plain)).collect();
        let mut rows = rows_of(&outcome, &outcomes);
        let alike: Vec<_> = runs.iter().zip(&outcomes).filter(|(_, it)| **it == outcome).map(|(run, _)| run).collect();
        if alike.is_empty() && rows.iter().all(|row| row.agrees) {
            rows.push(Row::new("all of these in one run".to_owned(), "yes", "no", false));
        }
        let alike = if alike.is_empty() { runs.iter().collect() } else { alike };
        rows.extend((0..real.subjects.len()).filter_map(|subject| takeover(real, &alike, subject)));
        // The commands of a procedure are not those that the simulator runs in its place.
        if trial.scenario.lvm.procedures.is_empty() {
            rows.extend(rows_of(&commands(real), &runs.iter().map(commands).collect::<Vec<_>>()));
        }
        rows.extend(record.procedures.iter().map(|run| {
            let (question, works) = (format!("{} on {}", run.name, run.host), run.stopped_at.is_none());
            Row::new(question, if works { "all steps work" } else { "stops" }, "not simulated", works)
        }));
        let conclusion = if rows.iter().all(|row| row.agrees) { Conclusion::Agree } else { Conclusion::Differ };
        Comparison { conclusion, rows, harms, predictions }
    }
}

impl Row {
    fn new(question: String, cluster: &str, simulator: &str, agrees: bool) -> Row {
        Row { question, cluster: cluster.to_owned(), simulator: simulator.to_owned(), agrees }
    }
}

fn harms(record: &Record, is_plain: bool) -> Vec<String> {
    let Observation { subjects, resets, .. } = &record.observation;
    let conflict = |subject: &Subject| match (subject.two_writers, subject.two_owners) {
        (Some(_), _) => Some(format!("two hosts wrote to {}", subject.name)),
        (None, Some(_)) if is_plain => Some(format!("two hosts owned {}", subject.name)),
        _ => None,
    };
    let resets: BTreeSet<_> = resets.iter().map(|reset| format!("the watchdog reset {}", reset.host)).collect();
    let stops = record
        .procedures
        .iter()
        .filter_map(|run| Some(format!("{} stopped on {} at `{}`", run.name, run.host, run.stopped_at.as_ref()?)));
    subjects.iter().filter_map(conflict).chain(resets).chain(stops).collect()
}

/// Says why the cluster was not ready for its first fault: in each prediction a subject is in use by then, but not on
/// the cluster. Nothing was tested then, however well the rest agrees.
fn late_beginning(trial: &Trial, real: &Observation, runs: &[Observation]) -> Option<String> {
    let faults = trial.scenario.script.iter().filter(|event| {
        event.anchor == Anchor::Start && (event.command.fault().is_some() || matches!(event.command, Command::Cut(..)))
    });
    let first_fault = faults.map(|event| event.at.low).min().unwrap_or(trial.duration());
    let is_ready = |subject: &Subject| subject.uses.first().is_some_and(|first| first.from * SECOND < first_fault);
    let is_late = |(index, subject): &(usize, &Subject)| {
        !is_ready(subject) && runs.iter().all(|run| run.subjects.get(*index).is_some_and(is_ready))
    };
    let (_, subject) = real.subjects.iter().enumerate().find(is_late)?;
    Some(format!("no host had {} by {}, as in each simulated run", subject.name, moment(first_fault)))
}

/// Returns the answers that one simulated run must have all together.
fn outcome(run: &Observation, is_plain: bool) -> Answers {
    let hosts = |hosts: BTreeSet<&str>| match hosts.is_empty() {
        true => "no host".to_owned(),
        false => hosts.into_iter().collect::<Vec<_>>().join(" and "),
    };
    let mut answers = Vec::new();
    for Subject { name, uses, two_owners, two_writers } in &run.subjects {
        // The simulated clients of plain leases write no data.
        let (two, since) = if is_plain { ("owners", two_owners) } else { ("writers", two_writers) };
        answers.push((format!("two {two} of {name}"), if since.is_some() { "yes" } else { "no" }.to_owned()));
        let last = uses.iter().filter(|it| it.until.is_none()).map(|it| it.host.as_str());
        answers.push((format!("has {name} at the end"), hosts(last.collect())));
    }
    answers.push(("reset by the watchdog".to_owned(), hosts(run.resets.iter().map(|it| it.host.as_str()).collect())));
    answers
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

/// Returns the row on when a second host first got a subject. `None`: that happens neither on the cluster nor in each
/// simulated run.
fn takeover(real: &Observation, runs: &[&Observation], subject: usize) -> Option<Row> {
    let time = |run: &Observation| {
        let uses = &run.subjects.get(subject)?.uses;
        uses.iter().find(|it| it.host != uses[0].host).map(|it| it.from)
    };
    let (cluster, times) = (time(real), runs.iter().filter_map(|run| time(run)).collect::<BTreeSet<_>>());
    if cluster.is_none() && runs.iter().any(|run| time(run).is_none()) {
        return None;
    }
    let at = |second: u64| moment(second * SECOND);
    let range =
        times.first().zip(times.last()).map(|(first, last)| first.saturating_sub(QUICK_COMMAND)..=*last + LATE_REPORT);
    let simulator = range.as_ref().map_or("never".to_owned(), |it| format!("{} to {}", at(*it.start()), at(*it.end())));
    let agrees = range.zip(cluster).is_some_and(|(range, cluster)| range.contains(&cluster));
    let question = format!("a second host gets {}", real.subjects[subject].name);
    Some(Row::new(question, &cluster.map_or("never".to_owned(), at), &simulator, agrees))
}

/// Each simulated command works for a second or more. A real one may be so many seconds quicker.
const QUICK_COMMAND: u64 = 2;
/// A guest reports a subject when its command has ended, up to so many seconds after it got the lock.
const LATE_REPORT: u64 = 5;
