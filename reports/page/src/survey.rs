//! Selects what the explorer shows of a run: how far it goes on after its violation, and which parts of a long run.
//!
//! A browser opens a page of a few megabytes at once, but cannot open one of several hundred. So for a long run, the
//! page contains the beginning, the end, and the steps around each line of the summary and each conflict.
//!
//! A *checkpoint* is the digest of the events up to a fixed step.

use crate::conflicts::Conflicts;
use model::setup::Setup;
use model::{Event, Instant, Sink};
use reports::account::{Account, Observer, SECOND, aftermath};
use reports::story::Story;
use scenarios::{BadTrace, Case, Digest, Line, Replayed, Run, replay_run};
use std::ops::Range;

/// A run with at most this many steps is shown completely.
pub(crate) const STEPS_MAX: u64 = 20_000;
/// How many steps of a longer run are shown at its beginning, and at its end.
const BEGINNING: u64 = 1_500;
const END: u64 = 3_000;
/// How many steps are shown before and after an important moment.
const BEFORE: u64 = 200;
const AFTER: u64 = 100;
/// How many beginnings and ends of conflicts are shown from the start of the run. As many are shown from its end.
const CONFLICTS: usize = 8;
/// The number of steps between two checkpoints.
const CHECKPOINT: u64 = 512;

/// The parts of a run that are shown: ranges of steps, in ascending order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Parts(Vec<Range<u64>>);

impl Parts {
    pub(crate) fn all() -> Parts {
        Parts(std::iter::once(0..u64::MAX).collect())
    }

    /// Returns the parts that cover the beginning and the end of each run, and the surroundings of `moments`, which are
    /// numbers of steps. `runs` contains the number of steps of each run.
    fn around(moments: &[u64], runs: &[u64]) -> Parts {
        let longest = runs.iter().copied().max().unwrap_or(0);
        let mut parts = vec![0..BEGINNING, longest.saturating_sub(END)..u64::MAX];
        parts.extend(runs.iter().map(|steps| steps.saturating_sub(END)..*steps));
        parts.extend(moments.iter().map(|step| step.saturating_sub(BEFORE)..step + AFTER));
        parts.sort_by_key(|part| part.start);
        // Merge the parts that overlap or touch.
        let mut merged: Vec<Range<u64>> = Vec::new();
        for part in parts {
            match merged.last_mut() {
                Some(last) if part.start <= last.end => last.end = last.end.max(part.end),
                _ => merged.push(part),
            }
        }
        Parts(merged)
    }

    /// Whether a step is shown.
    pub(crate) fn contains(&self, step: u64) -> bool {
        let next = self.0.partition_point(|part| part.end <= step);
        self.0.get(next).is_some_and(|part| part.start <= step)
    }
}

/// How long the explorer goes on after the end of a violation, in microseconds.
const MARGIN: u64 = 10 * SECOND;

/// What a first replay has shown of a run.
pub(crate) struct Surveyed {
    pub(crate) replayed: Replayed,
    pub(crate) account: Account,
    /// The actions after the violation, until it has ended.
    pub(crate) aftermath: Vec<Line>,
    /// The number of steps up to the violation or the end.
    steps: u64,
    /// The steps around which a long run is shown: those of the summary's lines, and of the first and last conflicts.
    important: Vec<u64>,
    /// The digest after every [`CHECKPOINT`] steps.
    checkpoints: Vec<Digest>,
}

impl Surveyed {
    /// Replays a run, and follows its violation as far as its account does.
    ///
    /// # Errors
    ///
    /// Fails if the lines of the run cannot be read.
    pub(crate) fn of(run: &dyn Run, case: &Case<'_>) -> Result<Surveyed, BadTrace> {
        let mut survey = Survey::new(case);
        let replayed = replay_run(run, case, &mut survey)?;
        let Survey { observer, mut story, steps, checkpoints, first, last, .. } = survey;
        let account = Account::of_replayed_run(run, case, observer, &replayed, &|| true);
        story.include_steps(&account);
        let in_summary = story.timed_lines(&replayed.verdict).into_iter().filter_map(|line| line.at);
        let important = in_summary.map(|(_, actions)| actions).chain(first).chain(last).collect();
        let finding = &account.finding;
        let last = finding.steps.iter().map(|step| step.at).chain(finding.overlap.map(|(_, to)| to)).max();
        // The account of a violation that does not last ends with the replay.
        let until = last.filter(|_| !replayed.verdict.holds() && account.end > replayed.ended);
        let until = until.map(|last| last.after_micros(MARGIN).min(account.end));
        let aftermath = until.map_or(Vec::new(), |until| aftermath(run, case, &replayed, until));
        Ok(Surveyed { replayed, account, aftermath, steps, important, checkpoints })
    }

    /// Returns steps around the point where two runs begin to differ. Empty if the runs are equal.
    fn steps_at_divergence(&self, other: &Surveyed) -> Vec<u64> {
        if (self.replayed.digest, self.steps) == (other.replayed.digest, other.steps) {
            return Vec::new();
        }
        // The runs part between their last equal checkpoint and the next one. Cover that range with steps so close that
        // their shown parts touch.
        let both = self.checkpoints.iter().zip(&other.checkpoints);
        let same = CHECKPOINT * both.take_while(|(one, two)| one == two).count() as u64;
        (same..=same + CHECKPOINT).step_by(AFTER as usize).collect()
    }
}

/// Selects the parts to show of one run, or of two runs to compare. Both runs then show the same parts.
pub(crate) fn select_parts(runs: &[&Surveyed]) -> Parts {
    // A run has two ends: its violation, and the end of its aftermath.
    let ends = runs.iter().flat_map(|run| [run.steps, run.steps + run.aftermath.len() as u64]).collect::<Vec<_>>();
    if ends.iter().all(|steps| *steps <= STEPS_MAX) {
        return Parts::all();
    }
    let mut moments = runs.iter().flat_map(|run| &run.important).copied().collect::<Vec<_>>();
    if let [first, second] = runs {
        moments.extend(first.steps_at_divergence(second));
    }
    Parts::around(&moments, &ends)
}

/// Receives the events of a run, and finds its important steps.
struct Survey<'a> {
    setup: &'a Setup,
    observer: Observer<'a>,
    story: Story,
    conflicts: Conflicts,
    /// The number of steps so far.
    steps: u64,
    /// The first [`CONFLICTS`] steps in which a conflict begins or ends.
    first: Vec<u64>,
    /// The last [`CONFLICTS`] such steps after those in `first`.
    last: Vec<u64>,
    digest: Digest,
    /// The digest after every [`CHECKPOINT`] steps.
    checkpoints: Vec<Digest>,
}

impl<'a> Survey<'a> {
    /// Creates a survey that has seen no step yet.
    fn new(case: &'a Case<'_>) -> Survey<'a> {
        Survey {
            setup: &case.setup,
            observer: Observer::new(case),
            story: Story::new(&case.setup),
            conflicts: Conflicts::default(),
            steps: 0,
            first: Vec::new(),
            last: Vec::new(),
            digest: Digest::default(),
            checkpoints: Vec::new(),
        }
    }
}

impl Sink for Survey<'_> {
    fn remark(&mut self, remark: model::Remark<'_>) {
        self.story.remark(remark);
        self.observer.remark(remark);
    }

    /// Passes an event to the digest, the account, the summary and the conflicts. Counts the steps, and keeps the
    /// digest at each checkpoint. Remembers the first and the last [`CONFLICTS`] steps in which a conflict begins or
    /// ends.
    fn event(&mut self, at: Instant, event: &Event) {
        if let Event::Chosen(_) = event {
            if self.steps.is_multiple_of(CHECKPOINT) && self.steps > 0 {
                self.checkpoints.push(self.digest);
            }
            self.steps += 1;
        }
        self.digest.take(at, event);
        self.observer.event(at, event);
        self.story.event(at, event);
        let before = self.conflicts.under_way();
        self.conflicts.event(at.0, event, self.setup);
        if self.conflicts.under_way() == before {
            return;
        }
        if self.first.len() < CONFLICTS {
            self.first.push(self.steps);
            return;
        }
        if self.last.len() == CONFLICTS {
            self.last.remove(0);
        }
        self.last.push(self.steps);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_what_is_around_moments_and_never_too_much() {
        let parts = Parts::around(&[5_000, 5_150, 60_000], &[100_000]);
        let shown = |step: u64| parts.contains(step);
        for (step, expected) in [
            (0, true),
            (1_499, true),
            (1_500, false),
            (4_799, false),
            (4_800, true),
            (5_249, true),
            (5_250, false),
            (60_000, true),
            (96_999, false),
            (97_000, true),
            (99_999, true),
        ] {
            assert_eq!(shown(step), expected, "{step}");
        }
        let many = (0..45).map(|number| number * 1_000_000).collect::<Vec<_>>();
        let parts = Parts::around(&many, &[50_000_000, 45_000_000]);
        let sum = parts.0.iter().filter(|part| part.end < u64::MAX).map(|part| part.end - part.start).sum::<u64>();
        assert!(sum + END <= STEPS_MAX + 2 * END, "{sum}");
        assert!((0..1_000_000).all(|step| Parts::all().contains(step)));
    }
}
