//! Follows the main loop of a real sanlock. In a tick, it checks its lockspaces: it begins to kill the users of one
//! that has failed or is removed, finds that they are gone, or scans the records that the last renewal has read.
//!
//! To begin killing is a change in the daemon's memory only. So after a tick in which that may have happened, the daemon
//! is asked for its status. No time passes until it answers, and the events then take the place of the tick.

use super::lockspace::{Lockspace, Stage};
use super::{Step, effect};
use crate::protocol::LockspaceStatus;
use lease_core::api::{EngineEvent, LsId};
use lease_core::numbers::{Second, Time};
use model::external::Effect;
use std::collections::BTreeMap;

type Lockspaces = BTreeMap<LsId, Lockspace>;

/// Between two ticks, the main loop keeps its deadline, but for rounding by less than this many microseconds.
const ROUNDING: u64 = 2_000;

/// A tick whose events were not reported yet.
struct Tick {
    /// Its index among the effects of the current stimulus.
    position: usize,
    /// The lockspaces with a new read, which the tick has scanned unless it has begun to kill their users.
    unscanned: Vec<LsId>,
}

#[derive(Default)]
pub(super) struct MainLoop {
    /// The end of its last `poll`, in microseconds: the time for which it has planned its next tick.
    deadline: u64,
    /// Whether it has told the helper process to signal a client since its last `poll`.
    has_signalled: bool,
    /// Whether a client has asked for a shutdown.
    pub(super) is_asked_to_end: bool,
    tick: Option<Tick>,
}

impl MainLoop {
    /// Follows a step of the main thread, and appends the events that it shows.
    pub(super) fn follow(&mut self, step: &Step<'_>, lockspaces: &mut Lockspaces, events: &mut Vec<EngineEvent>) {
        match *step {
            // The watchdog is disarmed when the users are gone.
            Step::Sent { to, expiry: Some(Second::NEVER) } => {
                lockspaces.values_mut().filter(|each| each.watchdog == Some(to)).for_each(|each| each.clear(events));
            }
            Step::Sent { .. } => self.has_signalled = true,
            _ => {}
        }
    }

    /// Follows the return to a `poll` that ends at `until`. A deadline that has moved means a tick. Reports its events,
    /// unless that needs the daemon's status.
    pub(super) fn on_poll(&mut self, until: u64, now: Time, lockspaces: &mut Lockspaces, effects: &mut Vec<Effect>) {
        let (before, has_signalled) =
            (std::mem::replace(&mut self.deadline, until), std::mem::take(&mut self.has_signalled));
        if until.abs_diff(before) <= ROUNDING && !has_signalled {
            return;
        }
        let tick = self.tick.get_or_insert(Tick { position: effects.len(), unscanned: Vec::new() });
        // A step of the wall clock can bring the deadline nearer without a tick.
        if until > before + ROUNDING {
            for (id, lockspace) in lockspaces.iter_mut().filter(|(_, each)| each.stage == Stage::Usable) {
                tick.unscanned.extend(std::mem::take(&mut lockspace.is_unscanned).then_some(*id));
            }
        }
        let may_have_changed = |lockspace: &Lockspace| match lockspace.stage {
            Stage::Usable => {
                has_signalled || self.is_asked_to_end || lockspace.is_asked_to_leave || lockspace.is_in_trouble(now)
            }
            Stage::Killing => lockspace.watchdog.is_none(),
            Stage::Adding(_) | Stage::Cleared => false,
        };
        if !lockspaces.values().any(may_have_changed) {
            self.end_tick(&[], lockspaces, effects);
        }
    }

    /// Follows a wait for another thread. In a shutdown, the main loop ends when the users of its last lockspace are
    /// gone, and waits for the threads of the lockspaces. It then answers no question any more.
    pub(super) fn on_wait(&mut self, lockspaces: &mut Lockspaces, effects: &mut Vec<Effect>) {
        if self.is_asked_to_end && lockspaces.values().all(|lockspace| lockspace.stage != Stage::Usable) {
            let mut events = Vec::new();
            lockspaces.values_mut().for_each(|lockspace| lockspace.clear(&mut events));
            effects.extend(events.into_iter().map(effect));
        }
    }

    pub(super) fn needs_status(&self) -> bool {
        self.tick.is_some()
    }

    /// Inserts the events of the last tick into `effects`. A lockspace that `status` lacks counts as unchanged.
    pub(super) fn end_tick(
        &mut self,
        status: &[LockspaceStatus],
        lockspaces: &mut Lockspaces,
        effects: &mut Vec<Effect>,
    ) {
        let Some(Tick { position, unscanned }) = self.tick.take() else { return };
        let mut events = Vec::new();
        for stated in status.iter().filter(|stated| stated.is_killing) {
            for lockspace in lockspaces.values_mut().filter(|lockspace| lockspace.is_named(&stated.name)) {
                lockspace.begin_killing(stated.has_failed, &mut events);
                if stated.is_cleared {
                    lockspace.clear(&mut events);
                }
            }
        }
        let is_usable = |id: &LsId| lockspaces.get(id).is_some_and(|lockspace| lockspace.stage == Stage::Usable);
        events.extend(unscanned.into_iter().filter(is_usable).map(|lockspace| EngineEvent::Scanned { lockspace }));
        let position = position.min(effects.len());
        effects.splice(position..position, events.into_iter().map(effect));
    }
}
