//! Compares runs with the baseline's: first by their digests, and where those differ, event by event.

use super::EngineBaseline;
use super::events::{Actor, Recording, Step};
use super::exchange::Answer;
use super::runs::{Made, Planned};
use crate::commands::gate::review::cache::Remembered;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use harness::internal::misuse::Misuse;
use model::Sink;
use scenarios::{Outcome, RunRequest, map_in_parallel};
use std::cmp::Ordering;

/// One start of the baseline answers for runs with about this many actions. Their events are in memory together.
const BATCH_ACTIONS: u64 = 200_000;

/// The first event in which a run differs from the baseline's.
pub(super) struct Difference {
    /// How many compared events precede it.
    pub(super) position: usize,
    /// Runs with the same headline form a *group*.
    pub(super) headline: String,
    pub(super) actor: Actor,
    pub(super) micros: u64,
    /// Of the baseline's whole run, and of this program's.
    pub(super) fingerprints: [u64; 2],
}

pub(super) struct Compared {
    pub(super) made: Made,
    pub(super) is_aimed: bool,
    pub(super) baseline: Answer<Remembered>,
    pub(super) difference: Option<Difference>,
}

impl Compared {
    /// Whether the run has a violation, and the baseline's run has the same one or the same events.
    pub(super) fn fails_as_baseline(&self) -> bool {
        let own = &self.made.result.failures;
        !own.is_empty()
            && self.baseline.as_ref().is_ok_and(|baseline| baseline.failures == *own || self.difference.is_none())
    }
}

impl EngineBaseline {
    /// Makes a run with this program.
    pub(super) fn run(&self, planned: &Planned, sink: &mut dyn Sink) -> Outcome {
        let case = planned.case().with(self.options.mutant_of(planned.profile));
        RunRequest::of(&case).sink(sink).go_on(|_| interrupt::may_go_on()).run().outcome
    }

    pub(super) fn record(&self, planned: &Planned) -> Recording {
        let mut recording = Recording::default();
        self.run(planned, &mut recording);
        recording
    }

    /// Returns the results of the baseline's runs, from the cache as far as it has them.
    pub(super) fn results(&self, runs: &[&Planned]) -> Result<Vec<Answer<Remembered>>, Misuse> {
        let stored = runs.iter().map(|run| self.cache.get(&run.series(), run.seed)).collect::<Vec<_>>();
        let missing = runs.iter().zip(&stored).filter(|(_, stored)| stored.is_none()).map(|(run, _)| *run);
        let mut asked = self.program.results(&missing.collect::<Vec<_>>())?.into_iter();
        let mut ask = |run: &Planned| {
            let answer = asked.next().expect("each question has an answer");
            answer.inspect(|result| self.cache.put(&run.series(), run.seed, result))
        };
        Ok(runs.iter().zip(stored).map(|(run, stored)| stored.map_or_else(|| ask(run), Ok)).collect())
    }

    pub(super) fn compare_all(&self, made: &[Made], is_aimed: bool) -> Result<Vec<Compared>, Misuse> {
        let progress = Progress::new("runs", Some(made.len() as u64), self.is_quiet);
        progress.set_step("comparing with the baseline".to_owned());
        let mut actions = 0;
        let batches = made.split_inclusive(move |run| {
            actions = actions % BATCH_ACTIONS + run.actions;
            actions >= BATCH_ACTIONS
        });
        let compared = map_in_parallel(batches, self.options.jobs, &interrupt::may_begin, |batch| {
            self.compare_batch(batch, is_aimed).inspect(|_| progress.add(batch.len() as u64))
        });
        Ok(compared.into_iter().collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
    }

    fn compare_batch(&self, made: &[Made], is_aimed: bool) -> Result<Vec<Compared>, Misuse> {
        let results = self.results(&made.iter().map(|run| &run.planned).collect::<Vec<_>>())?;
        let (mut all, mut suspects, mut recorded) = (Vec::new(), Vec::new(), Vec::new());
        for (run, baseline) in made.iter().zip(results) {
            // A digest counts coverage marks, too, so another one is not yet a difference.
            if let Some(other) = baseline.as_ref().ok().filter(|other| other.conduct != run.result.conduct) {
                suspects.push((all.len(), other.conduct));
                recorded.push((&run.planned, self.record(&run.planned)));
            }
            all.push(Compared { made: run.clone(), is_aimed, baseline, difference: None });
        }
        let partings = self.program.partings(&recorded)?;
        for (((index, expected), (_, own)), parting) in suspects.into_iter().zip(recorded).zip(partings) {
            match parting {
                Ok(None) => {}
                Ok(Some((position, other))) => {
                    let (headline, Step { actor, micros, .. }) = describe(own.step(position), other);
                    let fingerprints = [expected, own.fingerprint()];
                    all[index].difference = Some(Difference { position, headline, actor, micros, fingerprints });
                }
                Err(why) => all[index].baseline = Err(why),
            }
        }
        Ok(all)
    }
}

/// Returns the headline of a difference, and the earlier event, which the other run lacks at that time.
fn describe(own: Option<Step>, other: Option<Step>) -> (String, Step) {
    match (own, other) {
        (None, other) => ("The run ends earlier".to_owned(), other.unwrap_or_default()),
        (Some(own), None) => ("The run ends later".to_owned(), own),
        (Some(own), Some(other)) => match own.micros.cmp(&other.micros) {
            Ordering::Less => (format!("The {} is earlier or new", own.kind), own),
            Ordering::Greater => (format!("The {} is later or gone", other.kind), other),
            Ordering::Equal if own.kind == other.kind => (format!("The {} differs", own.kind), own),
            Ordering::Equal => (format!("The {} replaces the {}", own.kind, other.kind), own),
        },
    }
}
