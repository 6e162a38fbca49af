//! Bisects two runs that should be equal: finds the first event in which they differ. A campaign does this when one
//! seed gives two different runs.
//!
//! A digest is a hash of all events so far. It shows *that* two runs differ, but a person needs to know *where*. So
//! both runs are repeated with checkpoints: each keeps its digest after every [`STEP`] events. Then both are repeated
//! once more. This time, each keeps the events between the last equal checkpoint and the first different one, and these
//! are compared one by one. No other events are kept, so the runs may be of any length.
//!
//! The search trusts neither run. If a run does not depend on its seed alone, it may differ at another place each time,
//! or not at all. So the search is repeated a few times before it reports that the difference did not come back.

use model::setup::Setup;
use model::{Event, Instant, Sink};
use scenario_run::digest::Digest;
use std::fmt;

/// How many events there are between two checkpoints.
const STEP: u64 = 1_024;
/// How many times the search is repeated before it gives up.
const TRIES: usize = 4;

/// One of the two runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Turn {
    First,
    Second,
}

/// Where two runs differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Divergence {
    /// The first event that differs.
    At {
        /// The number of the event, counted from 0.
        event: u64,
        /// The event in the first run, as text. `None`: that run has already ended.
        first: Option<String>,
        /// The event in the second run, as text. `None`: that run has already ended.
        second: Option<String>,
    },
    /// The runs differed at first, but were equal in each repetition.
    Gone,
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Divergence::At { event, first, second } => {
                let describe = |side: &Option<String>| match side {
                    Some(text) => format!("{text:?}"),
                    None => "nothing more".to_owned(),
                };
                write!(f, "event {event} was {} and then {}", describe(first), describe(second))
            }
            Divergence::Gone => write!(f, "the difference did not come back in {TRIES} more pairs of runs"),
        }
    }
}

/// Finds the first event in which two runs differ. `run` carries out the given run from beginning to end, and passes
/// all its events to the watch. `setup` has the names of hosts and leases, for the text of the events.
pub fn first_divergence(setup: &Setup, run: &mut dyn FnMut(Turn, &mut Watch)) -> Divergence {
    for _ in 0..TRIES {
        // Run both with checkpoints, to find the stretch of events in which they begin to differ.
        let [first, second] = run_both(run, &|| Watch::new(Keep::Checkpoints(Vec::new())));
        let (Keep::Checkpoints(checkpoints), Keep::Checkpoints(others)) = (&first.keep, &second.keep) else {
            unreachable!("a watch keeps what it was told to keep")
        };
        // A digest covers all earlier events. So once a checkpoint differs, all later ones differ, too.
        let equal_checkpoints =
            checkpoints.iter().zip(others).take_while(|(checkpoint, other)| checkpoint == other).count() as u64;
        if first.digest == second.digest && first.events == second.events {
            // This time the runs were equal.
            continue;
        }

        // Run both again, and compare the events of that stretch.
        let from = equal_checkpoints * STEP;
        let [first, second] = run_both(run, &|| Watch::new(Keep::Window { from, seen: Vec::new() }));
        let (Keep::Window { seen, .. }, Keep::Window { seen: others, .. }) = (&first.keep, &second.keep) else {
            unreachable!("a watch keeps what it was told to keep")
        };
        if let Some(index) = (0..seen.len().max(others.len())).find(|index| seen.get(*index) != others.get(*index)) {
            let describe =
                |side: &[(Instant, Event)]| side.get(index).map(|(at, event)| format!("{at} {}", event.text(setup)));
            return Divergence::At { event: from + index as u64, first: describe(seen), second: describe(others) };
        }
    }
    Divergence::Gone
}

/// Carries out the first run and the second, each with a `fresh` watch, and returns the two watches.
fn run_both(run: &mut dyn FnMut(Turn, &mut Watch), fresh: &dyn Fn() -> Watch) -> [Watch; 2] {
    [Turn::First, Turn::Second].map(|turn| {
        let mut watch = fresh();
        run(turn, &mut watch);
        watch
    })
}

/// Receives the events of one run, and keeps what the comparison needs.
#[derive(Debug)]
pub struct Watch {
    /// The digest of the events so far.
    digest: Digest,
    /// How many events there were so far.
    events: u64,
    keep: Keep,
}

/// What a [`Watch`] keeps apart from the digest.
#[derive(Debug)]
enum Keep {
    /// The digest after every [`STEP`] events.
    Checkpoints(Vec<Digest>),
    /// [`STEP`] events, beginning with number `from`.
    Window { from: u64, seen: Vec<(Instant, Event)> },
}

impl Watch {
    fn new(keep: Keep) -> Watch {
        Watch { digest: Digest::default(), events: 0, keep }
    }
}

impl Sink for Watch {
    /// Adds an event to the digest, and keeps a checkpoint or the event itself if one is due.
    fn event(&mut self, at: Instant, event: &Event) {
        self.digest.take(at, event);
        match &mut self.keep {
            Keep::Checkpoints(checkpoints) if (self.events + 1).is_multiple_of(STEP) => checkpoints.push(self.digest),
            Keep::Window { from, seen } if (*from..*from + STEP).contains(&self.events) => {
                seen.push((at, event.clone()));
            }
            _ => {}
        }
        self.events += 1;
    }
}
