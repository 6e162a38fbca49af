//! A part of I-PROG: after an aborted ballot, a worker reads the leader before it goes on (paxos-lease §4).
//!
//! The other host may have committed this worker's vote meanwhile. A worker that does not look discards the version
//! that it has won, and can compete for ever. Random runs seldom get that far, so the step itself is judged.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::api::{EngineEvent, Task};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Engine, Kind::ReadIssued]);

/// The workers, each with its host, that have issued no read since their ballot was aborted. Every acquire begins with
/// a read, so an entry that outlives its daemon does no harm.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Retries(Vec<(Host, u8)>);

impl Retries {
    #[inline(always)]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        match *event {
            Event::Engine { host, event: EngineEvent::BallotAborted { worker, .. } } => self.0.push((host, worker)),
            Event::ReadIssued { host, task: Task::Worker(worker), .. } => self.0.retain(|it| *it != (host, worker)),
            Event::Engine { host, event: EngineEvent::Ballot { worker, .. } | EngineEvent::Restarted { worker } }
                if self.0.contains(&(host, worker)) =>
            {
                let label = facts.label(host);
                let what = format!("{label} goes on after an aborted ballot without reading the leader again");
                return Err(Violation::new(Symptom::LeaderNotReadAgain, at, &[host], what).into());
            }
            _ => {}
        }
        Ok(())
    }
}
