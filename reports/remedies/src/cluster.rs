//! One remedy for all files about one cluster: the settings that pass them all, or else the files that conflict.

mod rivals;
mod words;

use crate::Remedies;
use crate::changes::Change;
use crate::search::{Failure, Notes, Passed, Probe, Runs, Search, Stage};
use crate::trials::Scope;
use model::history::{Property, Symptom};
use reports::account::Account;
use reports::scope::ClusterRemedy;
use scenarios::cause::Effort;
use scenarios::include::inclusion;
use scenarios::{Experiment, ProfileName, Run, RunId, RunKind, Runner, Scenario, Settings};
use std::collections::BTreeSet;
use std::ops::Range;
use tune::statement::product_of;

/// The seeds that sort the changes out.
const FEW_SEEDS: u64 = 4;
/// The search may spend the actions of so many runs for each file that it gives up, and for the others.
const SEARCH_RUNS: u64 = 400;
const SEARCH_ACTIONS_MIN: u64 = 1_000_000;
/// See [`Search::run`].
const DETOURS_MAX: u32 = 8;
/// So many files that no setting cures get a search for their cause, which takes seconds.
const EXPLAINED_MAX: usize = 2;
/// To measure a downtime that exceeds its limit, runs get so many more microseconds.
const OVERTIME: u64 = 400_000_000;

/// A user's file under one profile, and what a gate has found in it.
pub struct File<'a> {
    /// Without the settings of `--set`.
    pub scenario: &'a Scenario,
    pub profile: ProfileName,
    pub outcome: Outcome,
    /// The mean of its runs.
    pub actions: u64,
}

#[derive(Clone, Copy)]
pub enum Outcome {
    /// With the longest downtime in its runs, in seconds. `None`: one has lasted to the end of its run.
    Passed(Option<u64>),
    Failed(RunId),
    /// It is red for another reason, such as an event that never happens.
    Untested,
}

/// The red gate that a remedy is for.
pub struct RedGate<'a> {
    /// The settings of `--set`.
    pub given: Settings,
    pub runner: Runner<'a>,
    /// Returns the seeds that a file gets.
    pub seeds: &'a dyn Fn(&Experiment<'_>) -> Range<u64>,
    /// Returns the failed run of the file with this index.
    pub failed_run: &'a dyn Fn(usize) -> Option<Box<dyn Run>>,
    /// Returns the command that gates the files with these indices, with this value of `--set`.
    pub command: &'a dyn Fn(&[usize], &Settings) -> String,
}

/// A file that fails with the remedy, too.
struct Unmet {
    file: usize,
    /// What happens in it, as a clause. Empty: that is not known.
    what: String,
    /// The violated invariant, unless that is a limit of the file.
    invariant: Option<Property>,
    /// The files with which no settings pass this one. Until [`Found::name_rivals`], those that its first cure harms.
    rivals: Vec<usize>,
    /// Whether it passes with each of them alone.
    rivals_are_joint: bool,
    /// Settings that would help, a file for which they are unsafe, and why.
    danger: Option<(Settings, usize, &'static str)>,
    /// The `max_downtime` with which it passes, in seconds.
    needed_limit: Option<u64>,
    /// What is left to do, if the cause was looked for.
    advice: Option<String>,
}

/// What the search has found. Each index is one of `files`, except that a rival can be one of the `untested` after them.
struct Found<'a> {
    files: &'a [&'a File<'a>],
    /// A change need not pass these, but must be safe for them.
    untested: &'a [&'a File<'a>],
    change: Change,
    /// What holds for all its settings together, in sentences.
    conditions: Vec<String>,
    /// Of the files that have failed, and whose cause is known.
    causes: Vec<(usize, String)>,
    unmet: Vec<Unmet>,
    /// The settings that were tried against the unmet files.
    tried: Vec<String>,
    /// The file whose downtime grows most, with the seconds before and after.
    price: Option<(usize, u64, u64)>,
    /// The same by calculation, as a sentence.
    calculated_price: Option<String>,
    /// The files whose `[expect]` lists a violation that the change removes.
    cured: Vec<usize>,
    /// Whether each failure is so rare that other runs may pass by chance.
    is_rare: bool,
}

/// Sorts scenarios into clusters, and returns the number of each one's cluster, which is the index of one of its files.
///
/// Files that include the same file are one cluster. A file that includes none joins the one with its settings if there
/// is only one, and else the other such files with those settings.
pub fn clusters(all: &[&Scenario]) -> Vec<usize> {
    let settings = |it: &Scenario| {
        let timeouts = (scenarios::timeouts::io_timeouts(it), scenarios::timeouts::watchdogs(it));
        let mut waits = it.storages.iter().map(|storage| (storage.kind, storage.gives_up)).collect::<Vec<_>>();
        waits.dedup();
        (timeouts, waits, product_of(it))
    };
    let included = |it: &&Scenario| inclusion(it).map(|it| it.file.canonicalize().unwrap_or_else(|_| it.file.clone()));
    let included = all.iter().map(included).collect::<Vec<_>>();
    let first_with = |index: usize| included.iter().position(|file| *file == included[index]).unwrap_or(index);
    let cluster = |index: usize| {
        if included[index].is_some() {
            return first_with(index);
        }
        let equals = (0..all.len()).filter(|other| settings(all[*other]) == settings(all[index]));
        let (including, plain) = equals.partition::<Vec<_>, _>(|other| included[*other].is_some());
        let shared = including.into_iter().map(first_with).collect::<BTreeSet<_>>();
        shared.first().copied().filter(|_| shared.len() == 1).unwrap_or(plain[0])
    };
    (0..all.len()).map(cluster).collect()
}

/// Searches the remedy for the files of one cluster, which have the worst failure first. `None`: none has a failed run,
/// or the search was interrupted.
pub fn remedy(all: &[File<'_>], gate: &RedGate<'_>) -> Option<ClusterRemedy> {
    let indices = (0..all.len()).filter(|index| !matches!(all[*index].outcome, Outcome::Untested)).collect::<Vec<_>>();
    let files = &indices.iter().map(|index| &all[*index]).collect::<Vec<_>>();
    files.iter().find_map(|file| file.probe())?;
    let mut runs = Runs::new(gate.given.clone(), None, gate.runner);
    let untested = &all.iter().filter(|file| matches!(file.outcome, Outcome::Untested)).collect::<Vec<_>>();
    files.iter().chain(untested).try_for_each(|file| runs.add(file.scenario, file.profile, file.probe()))?;
    let mut judge = |experiment: &Experiment<'_>, stage, _| {
        let seeds = (gate.seeds)(experiment);
        let count = seeds.end - seeds.start;
        if stage == Stage::WholeGate {
            return Some((experiment.judge(seeds, gate.runner), count));
        }
        // So few runs may miss a fault, and are then no reason against a change.
        let few = experiment.count_failures(seeds.start..seeds.start + count.min(FEW_SEEDS), gate.runner);
        few.failure.is_some().then_some((few, FEW_SEEDS))
    };
    let mut search = Search::new(runs, &mut judge, None);
    let give_up = |search: &mut Search<'_>, file| search.give_up(file, (gate.seeds)(search.runs.original(file)));
    (files.len()..all.len()).for_each(|file| give_up(&mut search, file));
    let actions = (SEARCH_RUNS * files.iter().map(|file| file.actions).max()?).max(SEARCH_ACTIONS_MIN);
    let mut passed = loop {
        match search.run(actions, DETOURS_MAX) {
            Ok(passed) => break passed,
            Err(_) if !(gate.runner.may_go_on)() => return None,
            Err(file) => give_up(&mut search, file),
        }
    };
    // The search may have blamed a file for a conflict that has ended when a later one was given up.
    let earlier = search.given_up[untested.len()..].split_last().map_or(Vec::new(), |(_, earlier)| earlier.to_vec());
    for file in earlier {
        search.given_up.retain(|other| *other != file);
        match search.run(actions, DETOURS_MAX) {
            Ok(with_file) => passed = with_file,
            Err(_) => give_up(&mut search, file),
        }
    }
    let mut found = Found::of(files, untested, passed, &mut search, gate)?;
    found.name_rivals(&mut search, actions);
    found.explain(&search, &|file| (gate.failed_run)(indices[file]), gate.runner.may_go_on);
    let passing = (0..files.len()).filter(|file| found.unmet.iter().all(|unmet| unmet.file != *file));
    let command =
        (gate.command)(&passing.map(|file| indices[file]).collect::<Vec<_>>(), &search.runs.settings(&found.change));
    (gate.runner.may_go_on)().then(|| found.in_words(&gate.given, command))
}

impl File<'_> {
    fn probe(&self) -> Option<Probe> {
        if let Outcome::Failed(run) = self.outcome { Some(Probe::OfGate(run)) } else { None }
    }
}

impl<'a> Found<'a> {
    fn of(
        files: &'a [&'a File<'a>],
        untested: &'a [&'a File<'a>],
        Passed { change, runs }: Passed,
        search: &mut Search<'_>,
        gate: &RedGate<'_>,
    ) -> Option<Found<'a>> {
        let mut unmet = Vec::new();
        for file in search.given_up.clone().into_iter().filter(|file| *file < files.len()) {
            if let Err(failure) = search.judge_alone(&change, file) {
                unmet.push(Unmet::of(failure, &change, search, gate));
            }
        }
        unmet.sort_by_key(|unmet| unmet.file);
        let mut tried = Vec::new();
        for (name, _) in unmet.iter().flat_map(|unmet| &search.notes[unmet.file].tried) {
            tried.extend((!tried.contains(name)).then(|| name.clone()));
        }
        let growth = |(file, runs): (usize, &Option<(scenarios::Judgement, u64)>)| {
            let Outcome::Passed(Some(before)) = files[file].outcome else { return None };
            let after = (runs.as_ref()?.0.plain_downtime_micros_max + 500_000) / 1_000_000;
            // Other runs alone move the longest downtime a little.
            (after > before + 5).then_some((file, before, after))
        };
        let price =
            runs[..files.len()].iter().enumerate().filter_map(growth).max_by_key(|(_, before, after)| after - before);
        let is_cured = |file: &usize| {
            runs[*file].is_some()
                && search.runs.experiment(&change, *file).is_some_and(|it| it.lacks_expected(gate.runner))
        };
        let cured = (0..files.len()).filter(is_cured).collect();
        let (mut conditions, mut calculated_price) = (Vec::new(), None);
        for (index, file) in files.iter().enumerate() {
            let Some(changed) = search.runs.experiment(&change, index) else { continue };
            calculated_price =
                calculated_price.or_else(|| change.price(search.runs.original(index).scenario(), changed.scenario()));
            for sentence in change.conditions(search.runs.original(index).scenario(), changed.scenario(), file.profile)
            {
                conditions.extend((!conditions.contains(&sentence)).then_some(sentence));
            }
        }

        let (mut causes, mut is_rare) = (Vec::new(), !change.0.is_empty());
        for (file, probe) in (0..files.len()).filter_map(|file| Some((file, files[file].probe()?))) {
            let is_unmet = unmet.iter().any(|unmet| unmet.file == file);
            let cure =
                if is_unmet { search.notes[file].conflict.clone().map(|(cure, _)| cure) } else { Some(change.clone()) };
            if let Some(cure) = cure.filter(|_| is_frequent(search.runs.original(file), probe, gate)) {
                is_rare = false;
                causes.extend(cause(&cure, file, probe, &mut search.runs).map(|text| (file, text)));
            }
        }
        Some(Found {
            files,
            untested,
            change,
            conditions,
            causes,
            unmet,
            tried,
            price,
            calculated_price,
            cured,
            is_rare,
        })
    }

    /// Looks for the known bug or the other cause behind the failures that no setting explains.
    fn explain(
        &mut self,
        search: &Search<'_>,
        failed_run: &dyn Fn(usize) -> Option<Box<dyn Run>>,
        go_on: &dyn Fn() -> bool,
    ) {
        let is_open =
            |file: &usize| self.files[*file].probe().is_some() && self.causes.iter().all(|(known, _)| known != file);
        let mut open = (0..self.files.len()).filter(is_open).collect::<Vec<_>>();
        // One profile stands for a file.
        let mut known = BTreeSet::new();
        open.retain(|file| known.insert(&self.files[*file].scenario.file));
        for file in open.into_iter().take(EXPLAINED_MAX) {
            let Some(run) = failed_run(file) else { continue };
            let Ok(account) = Account::of_run(&*run, go_on) else { continue };
            let mut remedies = Remedies::within(Scope::WithoutSettings, &*run, &account, Effort::usual(go_on), false);
            remedies.tried =
                search.notes[file].tried.iter().filter(|(_, has_cured)| !has_cured).map(|it| it.0.clone()).collect();
            self.causes.push((file, remedies.why(&run.head().scenario)));
            if let Some(unmet) = self.unmet.iter_mut().find(|unmet| unmet.file == file && unmet.rivals.is_empty()) {
                unmet.advice = remedies.for_operator(run.head(), &account, unmet.needed_limit.is_none());
            }
        }
        self.causes.sort_by_key(|(file, _)| *file);
    }
}

impl Unmet {
    fn of(
        Failure { file, property, symptom, what, .. }: Failure,
        change: &Change,
        search: &mut Search<'_>,
        gate: &RedGate<'_>,
    ) -> Unmet {
        let measure = |experiment: Experiment<'_>| {
            let longer =
                Experiment::owning(experiment.scenario().to_measure_downtime(OVERTIME).ok()?, experiment.profile());
            let judgement = longer.judge((gate.seeds)(&experiment), gate.runner);
            // Other seeds may take a little longer.
            let seconds = (judgement.total_downtime_micros_max + scenarios::hard_cases::SPREAD)
                .div_ceil(1_000_000)
                .next_multiple_of(10);
            judgement.ruling().is_green().then_some(seconds)
        };
        let experiment = search.runs.experiment(change, file).filter(|_| symptom == Some(Symptom::ForbiddenDowntime));
        let mut rivals = search.notes[file].conflict.clone().map(|(_, rivals)| rivals).unwrap_or_default();
        if rivals.is_empty() && symptom.is_some() && search.runs.first_failure(&Change::default(), file).is_none() {
            // The file has passed without the change, which the others need.
            let files = (0..search.runs.files()).filter(|other| !search.given_up.contains(other)).collect::<Vec<_>>();
            rivals = files
                .into_iter()
                .filter(|other| search.runs.first_failure(&Change::default(), *other).is_some())
                .collect();
        }
        let invariant = property.filter(|it| !scenarios::cause::is_about_availability(*it));
        let Notes { conflict, danger, .. } = &search.notes[file];
        let danger = conflict.as_ref().zip(*danger).map(|((cure, _), (rival, why))| (cure.settings(), rival, why));
        let needed_limit = experiment.and_then(measure);
        Unmet { file, what, invariant, rivals, rivals_are_joint: false, danger, needed_limit, advice: None }
    }
}

/// Whether the file also fails with a few other seeds. If not, any change that gives a seed another run may seem to help.
fn is_frequent(original: &Experiment<'_>, probe: Probe, gate: &RedGate<'_>) -> bool {
    let Probe::OfGate(run) = probe else { return false };
    let first = if run.kind == RunKind::Hard { 0 } else { run.seed + 1 };
    original.judge(first..first + 4 * FEW_SEEDS, gate.runner).failure.is_some()
}

/// Blames the first setting of a `cure` that alone removes the failure of a probe, or else those without which it stays.
/// The value that the file itself suggests comes first, because that of the cure may be unsafe alone.
fn cause(cure: &Change, file: usize, probe: Probe, runs: &mut Runs<'_>) -> Option<String> {
    let failure = runs.repeat(&Change::default(), file, probe).err()?;
    let (symptom, own, cure) =
        (failure.symptom, runs.own_changes(&failure, cure), &runs.with_causes_of(&failure, cure));
    let mut stays =
        |change: &Change| runs.repeat(change, file, probe).err().map(|it| it.probe.map(|_| it.symptom == symptom));
    let blamed = (0..cure.0.len()).filter(|index| cure.0[*index].cause.is_some()).collect::<Vec<_>>();
    let alone = |index: usize| Change(vec![cure.0[index].clone()]);
    // A setting may be unsafe without those that follow it.
    let with_followers = |index: usize| {
        let followers = cure.0.iter().filter(|item| item.follows && cure.0[index].leads(item));
        Change([&cure.0[index]].into_iter().chain(followers).cloned().collect())
    };
    let mut removes = |change: &Change| stays(change).is_none_or(|same| same == Some(false));
    let own_cause = own.iter().find(|change| removes(change)).and_then(|change| change.0[0].cause.clone());
    if let Some(cause) = own_cause {
        return Some(cause.text);
    }
    let first = blamed.iter().find(|index| removes(&alone(**index)));
    let first = first.or_else(|| blamed.iter().find(|index| removes(&with_followers(**index))));
    let needed = match first {
        Some(index) => alone(*index),
        None => Change(
            blamed.iter().filter(|index| !removes(&cure.without(**index))).map(|it| cure.0[*it].clone()).collect(),
        ),
    };
    needed.cause().map(|cause| cause.text)
}
