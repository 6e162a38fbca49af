//! I-ACTIVE: how long no host can use a logical volume.
//!
//! A volume is *down* from the moment at which its last host stops serving it ([`Holders::is_served`]). The setup states the range in which
//! a host must have activated it again (`back`). If the old host can serve it again, only the upper end applies.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::holders::{Holders, Protected, Step};
use crate::instant::Instant;
use crate::setup::{ResourceIx, Setup};
use std::collections::BTreeMap;

/// The tests of wdmd only show that time passes.
pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Lvm,
    Kind::WriteAccess,
    Kind::PathChanged,
    Kind::Stalled,
    Kind::Resumed,
    Kind::Down,
    Kind::Tested,
]);

/// The state of the volumes whose scenario limits their time out of use.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Reactivation {
    /// Those volumes.
    judged: Vec<ResourceIx>,
    /// Since when each volume is down, or `None` while it is served. A volume that was never active is missing.
    down: BTreeMap<ResourceIx, Option<Instant>>,
    holders: Holders,
}

impl Reactivation {
    pub(super) fn new(setup: &Setup) -> Reactivation {
        let judged = setup.lvm.all_locks().filter(|lock| setup.lvm.lock(*lock).back.is_some());
        Reactivation { judged: judged.collect(), ..Reactivation::default() }
    }

    /// Returns the volumes that are down, each with the time by which it must be back.
    pub(super) fn awaited(&self, setup: &Setup) -> impl Iterator<Item = (Protected, Instant)> {
        self.down.iter().filter_map(|(&lock, &since)| {
            let (_, most) = setup.lvm.lock(lock).back?;
            Some((Protected::Volume(lock), since?.after_micros(most)))
        })
    }

    #[inline]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        let is_relevant = || EVENTS.contains(Kind::of(event));
        if self.judged.is_empty() || !is_relevant() { Ok(()) } else { self.follow(at, event, facts) }
    }

    /// Follows which hosts serve each volume, and checks the time of each volume that is down or has just come back.
    fn follow(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        let changes = self.holders.follow(at, event, facts.setup);
        let activated = changes.iter().find(|change| change.step == Step::Begins).map(|change| change.it);
        let mut verdict = Ok(());
        for &lock in &self.judged {
            let is_served = self.holders.is_served(Protected::Volume(lock));
            let before = self.down.get(&lock).copied();
            if let Some(Some(since)) = before {
                verdict = verdict.and(check_time(since, at, lock, activated == Some(Protected::Volume(lock)), facts));
            }
            match (is_served, before) {
                (true, _) => drop(self.down.insert(lock, None)),
                (false, Some(None)) => drop(self.down.insert(lock, Some(at))),
                (false, _) => {}
            }
        }
        verdict
    }
}

/// Checks that a volume that went down at `since` has not been down for too long at `at`. If it `is_activated`, also
/// checks that this is not too early.
fn check_time(since: Instant, at: Instant, lock: ResourceIx, is_activated: bool, facts: &Facts<'_>) -> Verdict {
    let volume = facts.setup.lvm.lock(lock);
    let Some((least, most)) = volume.back else { return Ok(()) };
    let lasted = at.micros_since(since);
    if lasted > most || is_activated && lasted < least {
        let [lasted, least, most] = [lasted, least, most].map(|micros| micros / 1_000_000);
        let subject = volume.subject();
        let what =
            format!("no host could use {subject} for {lasted} s, and one was to have it after {least} s to {most} s");
        return Err(Violation::new(Symptom::WrongTimeInactive, at, &[], what).about(lock).into());
    }
    Ok(())
}
