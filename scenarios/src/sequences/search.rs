//! Runs all sequences up to a length, the shortest first. The result does not depend on the number of threads.

use super::alphabet::{Letter, PAUSE};
use super::script::{KINDS, LATENCY, Sequence, Step};
use super::situation::Situation;
use crate::study::parallel::map_in_parallel;
use lease_core::api::{DiskId, Task};
use model::Instant;
use model::excuse::Excused;
use scenario_file::profile::ProfileName;
use scenario_run::actors::Simulation;
use scenario_run::case::Case;
use scenario_run::outcome::Verdict;
use std::collections::BTreeSet;

/// A step that is still under way after so many I/Os waits for something else.
const IOS_MAX: u64 = 12;

/// The greatest length of a sequence for each kind of lease: classic, compare-and-write, and both without a timeout.
pub type Lengths = [u32; KINDS.len()];

/// A search to run. Each sequence runs with the seed 0.
#[derive(Clone, Copy)]
#[must_use]
pub struct Search<'a> {
    lengths: Lengths,
    profile: ProfileName,
    prepare: &'a (dyn Fn(&mut Case<'_>) + Sync),
}

#[derive(Default)]
#[non_exhaustive]
pub struct Found {
    /// How many sequences have run, by their number of steps.
    pub runs: Vec<u64>,
    /// The name and the verdict of each sequence with a violation, the shortest first. These are not extended.
    pub violated: Vec<(String, Verdict)>,
    pub excused: Excused,
}

/// A sequence to extend.
struct Stem {
    sequence: Sequence,
    /// When the next step begins: see [`Step::overlap`].
    overlap: Option<u16>,
    /// The length so far, with that of the overlap.
    length: u32,
    next: Vec<Letter>,
}

/// The result of one sequence. Each situation has the overlap at which the next step would meet it.
struct Run {
    verdict: Verdict,
    excused: Excused,
    situations: Vec<(Option<u16>, Situation)>,
}

impl<'a> Search<'a> {
    /// Returns the search of all sequences up to these lengths, under `hardened`.
    pub fn up_to(lengths: Lengths) -> Search<'a> {
        Search { lengths, profile: ProfileName::Hardened, prepare: &|_| {} }
    }

    pub fn profile(self, profile: ProfileName) -> Search<'a> {
        Search { profile, ..self }
    }

    /// Lets `prepare` change the case of each sequence.
    pub fn prepare(self, prepare: &'a (dyn Fn(&mut Case<'_>) + Sync)) -> Search<'a> {
        Search { prepare, ..self }
    }

    /// Runs the sequences on `jobs` threads. Begins no more of them once `go_on` has returned false.
    pub fn run(self, jobs: usize, go_on: &(dyn Fn() -> bool + Sync)) -> Found {
        let (mut found, mut stems, mut seen) = (Found::default(), Vec::<Stem>::new(), BTreeSet::new());
        let mut sequences: Vec<_> = (0..KINDS.len()).map(|kind| Sequence { kind, steps: Vec::new() }).collect();
        for length in 0..=self.lengths.into_iter().max().unwrap_or(0) {
            let run = |sequence: &Sequence| self.run_one(sequence, self.lengths[sequence.kind] - length);
            let runs = map_in_parallel(sequences.iter(), jobs, go_on, run);
            for (sequence, run) in sequences.iter().zip(runs) {
                found.runs.resize(found.runs.len().max(sequence.steps.len() + 1), 0);
                found.runs[sequence.steps.len()] += 1;
                found.excused.add(&run.excused);
                if !run.verdict.holds() {
                    found.violated.push((sequence.name(), run.verdict));
                    continue;
                }
                for (overlap, Situation { hash, next }) in run.situations {
                    if seen.insert((hash, overlap.is_some())) {
                        let length = length + u32::from(overlap.is_some());
                        stems.push(Stem { sequence: sequence.clone(), overlap, length, next });
                    }
                }
            }
            stems.retain(|stem| length < self.lengths[stem.sequence.kind]);
            sequences = stems.iter().flat_map(|stem| stem.extended_to(length + 1)).collect();
        }
        found
    }

    /// Runs a sequence, which may still grow by the length `left`.
    fn run_one(&self, sequence: &Sequence, left: u32) -> Run {
        let scenario = sequence.scenario().unwrap_or_else(|error| panic!("{error}, in {}", sequence.name()));
        let mut case = Case::new(&scenario, self.profile, 0);
        (self.prepare)(&mut case);
        let (mut sink, mut situations) = ((), Vec::new());
        let mut simulation = Simulation::new(&case, &mut sink);
        if left > 0 {
            situations = observe(&mut simulation, sequence, left > 1);
        }
        simulation.run_until(u64::MAX);
        let excused = simulation.world.history().excused().clone();
        Run { verdict: simulation.verdict.unwrap_or(Verdict::Holds), excused, situations }
    }
}

impl Stem {
    fn extended_to(&self, length: u32) -> impl Iterator<Item = Sequence> {
        self.next.iter().filter(move |letter| self.length + letter.row.length == length).map(|&letter| {
            let steps = [&self.sequence.steps[..], &[Step { letter, overlap: self.overlap }]].concat();
            Sequence { kind: self.sequence.kind, steps }
        })
    }
}

/// Runs to the end of the last step, and returns the situation there. With `overlaps`, also returns those during its first
/// and its last I/O, or just after the beginning of a step that takes long.
fn observe(simulation: &mut Simulation<'_>, sequence: &Sequence, overlaps: bool) -> Vec<(Option<u16>, Situation)> {
    let (script, mut situations) = (sequence.script(), Vec::new());
    let (began, ends) = script.last_step();
    if let Some(last) = sequence.steps.last().filter(|_| overlaps) {
        for index in 0..IOS_MAX {
            let millis = index * LATENCY + LATENCY / 2;
            run_before(simulation, began.after_micros(millis * 1_000));
            let mut ios = simulation.world.in_flight(DiskId(0));
            let has_io = ios.any(|io| io.since >= began && !matches!(io.task, Task::Lockspace(_)));
            if !has_io && (index > 0 || last.letter.row.secs == PAUSE) {
                break;
            }
            situations.truncate(1);
            situations.push((Some(millis as u16), Situation::of(&simulation.world, sequence, &script)));
        }
    }
    run_before(simulation, ends);
    situations.insert(0, (None, Situation::of(&simulation.world, sequence, &script)));
    situations
}

fn run_before(simulation: &mut Simulation<'_>, time: Instant) {
    while simulation.verdict.is_none() && simulation.has_entry_before(time) {
        simulation.run_until(simulation.actions + 1);
    }
}
