//! Searches for settings with which several files all pass the gate. All tested advice comes from here, also that for a
//! single file.
//!
//! A run that has failed with any settings becomes a *probe*. Later settings get the probes first, because one run refutes
//! most of them. Only those that pass all probes get a few seeds of each file, and then its whole gate.
//!
//! The search tries the [changes](crate::changes) that one failed run suggests. If a change cures that run but leaves
//! another failure, the search goes on from there, first where the fewest files fail. It counts actions and no time, so
//! its answer is the same on each computer.

mod runs;

pub(crate) use runs::{Failure, Probe, Runs, changed, is_cure};

use crate::changes::{Change, Item, Ladder};
use model::history::{Property, Symptom};
use scenarios::acceptance::{counts_lesser, is_lesser};
use scenarios::{Experiment, Judgement};
use std::collections::BTreeSet;
use std::ops::Range;

/// How much of the gate a change gets.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    FewSeeds,
    WholeGate,
}

/// Makes the runs of a stage for one file, and returns them with their number of seeds. It gets about the actions of one
/// run. `None`: that stage has nothing to add.
pub(crate) type Gate<'a> = &'a mut dyn FnMut(&Experiment<'_>, Stage, u64) -> Option<(Judgement, u64)>;

/// A change with which all files have passed, apart from those that were given up.
pub(crate) struct Passed {
    pub(crate) change: Change,
    /// The last runs of each file, and their number of seeds. `None`: it has had none.
    pub(crate) runs: Vec<Option<(Judgement, u64)>>,
}

/// A change, with the first failure of each file that it leaves.
#[derive(Clone)]
struct Attempt {
    change: Change,
    failures: Vec<Failure>,
    /// Whether the gate has found the failure, and no probe.
    is_new: bool,
}

/// Why the search may go on from an attempt, the best reason first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Promise {
    FewerFailures,
    OtherFailure,
    /// It has cured one run, or removed a hazard.
    SomeHelp,
    OtherRun,
}

/// An attempt that waits for its turn, with the number of its ladders that were already tried.
type Queued = (Promise, Attempt, usize);

/// A single change that has cured the first failed run, and has not passed.
pub(crate) struct Partial {
    pub(crate) change: Change,
    pub(crate) failure: Failure,
    /// Whether the gate has found that failure, and no probe.
    pub(crate) is_new: bool,
}

/// What the search has learnt about the failures of one file.
#[derive(Clone, Default)]
pub(crate) struct Notes {
    /// Each setting that was tried against them, and whether any of its values has cured a run.
    pub(crate) tried: Vec<(String, bool)>,
    /// The first change that has cured a run, and has made other files fail instead.
    pub(crate) conflict: Option<(Change, Vec<usize>)>,
    /// Why that change is unsafe for one of those files, if it is.
    pub(crate) danger: Option<(usize, &'static str)>,
    /// Whether it has ruled any settings out. If not, the search would have gone the same way without it.
    pub(crate) has_objected: bool,
}

pub(crate) struct Search<'a> {
    pub(crate) runs: Runs<'a>,
    gate: Gate<'a>,
    /// A lesser violation that the search is about, and that must not just be counted.
    subject: Option<Property>,
    /// The files that the search is for, with those that were given up.
    scope: Vec<usize>,
    /// The files for which no settings were found. They may fail with a change, but it must not be unsafe for them.
    pub(crate) given_up: Vec<usize>,
    pub(crate) notes: Vec<Notes>,
    pub(crate) partial: Vec<Partial>,
    queue: Vec<Queued>,
    visited: BTreeSet<String>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(runs: Runs<'a>, gate: Gate<'a>, subject: Option<Property>) -> Search<'a> {
        let (notes, (given_up, partial, queue, visited)) = (vec![Notes::default(); runs.files()], Default::default());
        let scope = (0..runs.files()).collect();
        Search { runs, gate, subject, scope, given_up, notes, partial, queue, visited }
    }

    /// `seeds` are those of the file's gate.
    pub(crate) fn give_up(&mut self, file: usize, seeds: Range<u64>) {
        assert!(!self.given_up.contains(&file), "a file that was given up accepts today's settings");
        self.given_up.push(file);
        self.runs.set_seeds(file, seeds);
    }

    /// Searches until it has spent so many `actions`, or has gone on from so many `detours` that have left as many files
    /// failing as before. Fails with the file that stands in the way.
    pub(crate) fn run(&mut self, actions: u64, mut detours: u32) -> Result<Passed, usize> {
        self.runs.allow(actions);
        self.visited = BTreeSet::from([Change::default().settings().to_string()]);
        let first = self.settle(Change::default(), Stage::FewSeeds).and_then(|passed| self.confirm(passed));
        let mut best = match first {
            Ok(passed) => return Ok(passed),
            Err(attempt) => attempt,
        };
        self.queue = vec![(Promise::FewerFailures, best.clone(), 0)];
        while let Some((promise, attempt, tried)) = self.next().filter(|_| self.runs.may_go_on()) {
            if promise != Promise::FewerFailures {
                let Some(rest) = detours.checked_sub(1) else { break };
                detours = rest;
            }
            if attempt.badness() < best.badness() {
                best = attempt.clone();
            }
            if let Some(passed) = self.go_on_from(attempt, tried) {
                return Ok(passed);
            }
        }
        Err(best.failures[0].file)
    }

    /// Searches for the `wanted` files, even if they were given up, and the `others`, as if there were no more. That adds
    /// nothing to the notes.
    pub(crate) fn pass_together(&mut self, wanted: &[usize], others: &[usize], actions: u64, detours: u32) -> bool {
        let whole = (self.scope.clone(), self.given_up.clone(), self.notes.clone());
        self.scope.retain(|file| wanted.contains(file) || others.contains(file));
        self.given_up.retain(|file| others.contains(file));
        let has_passed = self.run(actions, detours).is_ok();
        (self.scope, self.given_up, self.notes) = whole;
        has_passed
    }

    fn next(&mut self) -> Option<Queued> {
        let rank = |(promise, attempt, _): &Queued| (attempt.failures.len(), *promise);
        let first = (0..self.queue.len()).min_by_key(|index| rank(&self.queue[*index]))?;
        Some(self.queue.remove(first))
    }

    /// Tries what the first failure of an attempt suggests, apart from the ladders that were `tried`.
    fn go_on_from(&mut self, from: Attempt, tried: usize) -> Option<Passed> {
        let (scenario, ladders) = self.runs.suggestions(&from.change, &from.failures[0])?;
        let profile = self.runs.profile(from.failures[0].file);
        for (index, ladder) in ladders.iter().enumerate().skip(tried) {
            let queued = self.queue.len();
            if let passed @ Some(_) = self.climb(&from, ladder, &|step| ladder[step].change(&scenario, profile)) {
                return passed;
            }
            if self.queue[queued..].iter().any(|(promise, ..)| *promise == Promise::FewerFailures) {
                self.queue.push((Promise::FewerFailures, from, index + 1));
                break;
            }
        }
        None
    }

    /// Returns the first step that passes. Few runs miss a rare failure, so the next step replaces it if that passes, too.
    fn climb(&mut self, from: &Attempt, ladder: &Ladder, step: &dyn Fn(usize) -> Option<Change>) -> Option<Passed> {
        if ladder.len() > 1 && self.is_hopeless(from, &(0..ladder.len()).rev().find_map(step)?) {
            return None;
        }
        let (mut steps, queued) = ((0..ladder.len()).filter_map(step), self.queue.len());
        while self.runs.may_go_on() && !self.queue[queued..].iter().any(|it| it.0 == Promise::FewerFailures) {
            let Some(first) = self.test(from, &steps.next()?, ladder.len() == 1) else { continue };
            let passed = steps.next().and_then(|further| self.test(from, &further, false)).unwrap_or(first);
            match self.confirm(passed) {
                Ok(passed) => return Some(passed),
                Err(attempt) => self.keep(from, attempt),
            }
        }
        None
    }

    /// Whether the last step of a ladder leaves the violation as it is.
    fn is_hopeless(&mut self, from: &Attempt, last: &Change) -> bool {
        self.repeat(from, last)
            .is_err_and(|failure| failure.symptom == from.failures[0].symptom || failure.probe.is_none())
    }

    /// Repeats the first failed run of an attempt with a further step.
    fn repeat(&mut self, from: &Attempt, step: &Change) -> Result<(), Failure> {
        let Failure { file, probe, .. } = from.failures[0];
        let result = self.runs.repeat(&from.change.and(step), file, probe.expect("only a probe suggests steps"));
        let (name, tried) = (step.0[0].name(), &mut self.notes[file].tried);
        match tried.iter_mut().find(|(known, _)| *known == name) {
            Some((_, has_cured)) => *has_cured |= result.is_ok(),
            None => tried.push((name, result.is_ok())),
        }
        result
    }

    /// Adds a step to an attempt, and gives that a few seeds if it cures the run. `may_be_part`: whether it is worth a
    /// detour even if it does not.
    fn test(&mut self, from: &Attempt, step: &Change, may_be_part: bool) -> Option<Passed> {
        let (change, target) = (from.change.and(step), &from.failures[0]);
        if !self.visited.insert(change.settings().to_string()) {
            return None;
        }
        let Err(failure) = self.repeat(from, step) else {
            return self.settle(change, Stage::FewSeeds).map_err(|attempt| self.keep(from, attempt)).ok();
        };
        let promise = match () {
            () if failure.probe.is_none() || failure.is_worse_than(target) => return None,
            () if failure.symptom != target.symptom => Promise::OtherFailure,
            () if self.runs.hazards(&change, target.file) < self.runs.hazards(&from.change, target.file) => {
                Promise::SomeHelp
            }
            () if failure.digest != target.digest && !step.0[0].sets_timeout() => Promise::OtherRun,
            () => return None,
        };
        if may_be_part || promise == Promise::OtherFailure {
            let failures = [&[failure], &from.failures[1..]].concat();
            self.enqueue(promise, Attempt { change, failures, is_new: false });
        }
        None
    }

    /// Keeps an attempt that has cured the first failed run of the one it comes `from`.
    fn keep(&mut self, from: &Attempt, attempt: Attempt) {
        let target = &from.failures[0];
        if from.change.0.is_empty() {
            let (change, failure) = (attempt.change.clone(), attempt.failures[0].clone());
            self.partial.push(Partial { change, failure, is_new: attempt.is_new });
        }
        let own = attempt.failures.iter().find(|failure| failure.file == target.file);
        let is_new = |file: &usize| from.failures.iter().all(|failure| failure.file != *file);
        // A file that fails without harm, as for an event that never happens, does not argue against the change.
        let is_harmed =
            |failure: &&Failure| failure.danger.is_some() || failure.symptom.is_some() && is_new(&failure.file);
        let harmed = attempt.failures.iter().filter(is_harmed).collect::<Vec<_>>();
        let notes = &mut self.notes[target.file];
        if own.is_none() && !harmed.is_empty() && notes.conflict.is_none() {
            notes.conflict = Some((attempt.change.clone(), harmed.iter().map(|failure| failure.file).collect()));
            notes.danger = harmed.iter().find_map(|failure| Some((failure.file, failure.danger?)));
        }
        let promise = match own {
            None if attempt.failures.len() < from.failures.len() => Promise::FewerFailures,
            Some(own) if own.symptom == target.symptom => Promise::SomeHelp,
            _ => Promise::OtherFailure,
        };
        if attempt.failures.iter().all(|failure| failure.probe.is_some()) {
            self.enqueue(promise, attempt);
        }
    }

    /// Of several values of a setting that fail alike, only the first is worth a detour.
    fn enqueue(&mut self, promise: Promise, attempt: Attempt) {
        let shape = |it: &Attempt| {
            let keys = it.change.0.iter().filter(|item| !item.follows).map(Item::name).collect::<BTreeSet<_>>();
            (keys, it.failures.iter().map(|failure| (failure.file, failure.symptom)).collect::<Vec<_>>())
        };
        if self.queue.iter().all(|(_, known, _)| shape(known) != shape(&attempt)) {
            self.queue.push((promise, attempt, 0));
        }
    }

    fn confirm(&mut self, screened: Passed) -> Result<Passed, Attempt> {
        let mut passed = self.settle(screened.change, Stage::WholeGate)?;
        passed.runs = passed.runs.into_iter().zip(screened.runs).map(|(whole, few)| whole.or(few)).collect();
        Ok(passed)
    }

    /// Gives a change the probes. Then gives those of its settings that the probes need the runs of a stage.
    fn settle(&mut self, mut change: Change, stage: Stage) -> Result<Passed, Attempt> {
        let mut is_new = false;
        loop {
            let failures = self.failed_probes(&change).collect::<Vec<_>>();
            if failures.iter().any(|failure| self.is_to_count(&change, failure)) {
                change.0.push(Item::counting_lesser());
                continue;
            }
            if !failures.is_empty() {
                failures.iter().for_each(|failure| self.notes[failure.file].has_objected = true);
                return Err(Attempt { change, failures, is_new });
            }
            let needed = if stage == Stage::FewSeeds { self.needed(&change) } else { change.clone() };
            match self.judge(&needed, stage).inspect_err(|failure| self.notes[failure.file].has_objected = true) {
                Ok(runs) => return Ok(Passed { change: needed, runs }),
                // That run is now a probe, which the whole change may pass.
                Err(failure) if failure.probe.is_some() => is_new = true,
                Err(failure) => return Err(Attempt { change: needed, failures: vec![failure], is_new: true }),
            }
        }
    }

    fn failed_probes(&mut self, change: &Change) -> impl Iterator<Item = Failure> {
        self.scope.iter().filter_map(|&file| match self.given_up.contains(&file) {
            true => self.runs.stays_safe(change, file, None).err(),
            false => self.runs.first_failure(change, file),
        })
    }

    fn active(&self) -> impl Iterator<Item = usize> + use<> {
        let given_up = self.given_up.clone();
        self.scope.clone().into_iter().filter(move |file| !given_up.contains(file))
    }

    /// Whether a failure is a lesser bug of a release, which the file does not count yet.
    fn is_to_count(&self, change: &Change, failure: &Failure) -> bool {
        failure.property.is_some_and(|it| is_lesser(it) && Some(it) != self.subject)
            && self.runs.profile(failure.file).is_sanlock()
            && self.runs.experiment(change, failure.file).is_some_and(|it| !counts_lesser(it.scenario()))
    }

    /// Leaves out each setting without which the probes pass, too. One that follows another stays as long as that does,
    /// unless the files have its value already.
    fn needed(&mut self, change: &Change) -> Change {
        let mut needed = change.clone();
        for follows in [false, true] {
            for index in (0..needed.0.len()).rev().filter(|_| change.0.len() > 1) {
                let (item, rest) = (&needed.0[index], needed.without(index));
                let is_led = follows && rest.0.iter().any(|other| other.leads(item));
                let may_go =
                    item.follows == follows && (!is_led || self.active().all(|file| self.runs.has_already(item, file)));
                if may_go && self.failed_probes(&rest).next().is_none() {
                    needed = rest;
                }
            }
        }
        needed
    }

    /// Makes the runs of a stage, first for the files that have failed before.
    fn judge(&mut self, change: &Change, stage: Stage) -> Result<Vec<Option<(Judgement, u64)>>, Failure> {
        let (mut files, mut all) = (self.active().collect::<Vec<_>>(), vec![None; self.runs.files()]);
        files.sort_by_key(|file| !self.runs.has_probes(*file));
        // Files that have no probe have passed the gate as they are.
        files.retain(|file| !change.0.is_empty() || self.runs.has_probes(*file));
        for file in files {
            all[file] = self.runs.judge(change, file, stage, &mut *self.gate)?;
        }
        for file in &self.given_up {
            self.runs.stays_safe(change, *file, Some(stage))?;
        }
        Ok(all)
    }

    /// Gives a file that was given up its whole gate with a change.
    pub(crate) fn judge_alone(&mut self, change: &Change, file: usize) -> Result<(), Failure> {
        self.runs.allow(u64::MAX);
        self.runs.first_failure(change, file).map_or(Ok(()), Err)?;
        self.runs.judge(change, file, Stage::WholeGate, &mut *self.gate).map(drop)
    }
}

impl Attempt {
    /// Of all limits, one on downtime is the easiest to give up.
    fn badness(&self) -> (usize, usize) {
        let harms = self.failures.iter().filter(|failure| failure.symptom != Some(Symptom::ForbiddenDowntime));
        (self.failures.len(), harms.count())
    }
}
