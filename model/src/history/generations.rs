//! I-GEN: each join of a host id has a larger generation than all earlier joins of it.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx};
use lease_core::api::EngineEvent;
use lease_core::numbers::{Generation, HostId};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Engine]);

/// A successful join of a host id.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Join {
    lockspace: LockspaceIx,
    host_id: HostId,
    generation: Generation,
    by: Host,
}

/// The newest join of each host id.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Generations(Vec<Join>);

impl Generations {
    /// Checks that a join has a higher generation than the previous join of its host id, and remembers the new join.
    /// Ignores all other events.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        let Event::Engine { host, event: EngineEvent::Joined { lockspace, host_id, generation, .. } } = event else {
            return Ok(());
        };
        let Some(instance) = ledger.instance_of(*host, *lockspace) else { return Ok(()) };
        let lockspace = instance.lockspace;
        let joined = Join { lockspace, host_id: *host_id, generation: *generation, by: *host };
        let is_same_host_id = |newest: &&mut Join| (newest.lockspace, newest.host_id) == (lockspace, *host_id);
        let Some(newest) = self.0.iter_mut().find(is_same_host_id) else {
            self.0.push(joined);
            return Ok(());
        };
        let before = std::mem::replace(newest, joined);
        if *generation > before.generation {
            return Ok(());
        }
        let what = format!(
            "{} joined {} as host id {host_id} with generation {generation}, but {} had joined with generation {} before",
            facts.label(*host),
            facts.lockspace_name(lockspace),
            facts.label(before.by),
            before.generation,
        );
        Err(Violation::new(Symptom::GenerationReused, at, &[before.by, *host], what).by(*host).into())
    }
}
