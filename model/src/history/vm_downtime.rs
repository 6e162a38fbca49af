//! I-UP: how long a highly available virtual machine is down.
//!
//! Each copy has the machine's number. The machine goes down when its last copy stops or ends. If that copy had already
//! lost its disk, or its host was paused, the machine has been down since then. The setup states the range in which the
//! machine must be back (`back`): no later than promised, and no earlier than its lease allows.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::holders::{Change, Holders, Protected, Step};
use crate::instant::Instant;
use crate::setup::{Process, Setup};

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::PathChanged,
    Kind::Stalled,
    Kind::Resumed,
    Kind::CpusRun,
    Kind::CpusStop,
    Kind::Ended,
    Kind::Down,
]);

/// The state of the machines whose scenario limits their downtime.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct VmDowntime {
    is_judged: bool,
    /// The machines that are down, and since when.
    down: Vec<(Process, Instant)>,
    holders: Holders,
}

impl VmDowntime {
    pub(super) fn new(setup: &Setup) -> VmDowntime {
        VmDowntime { is_judged: setup.vms.iter().any(|vm| vm.back.is_some()), ..VmDowntime::default() }
    }

    /// Notes when a machine goes down, and checks the time when it starts again.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        if !self.is_judged || !EVENTS.contains(Kind::of(event)) {
            return Ok(());
        }
        for Change { it, step, .. } in self.holders.follow(at, event, facts.setup) {
            let Protected::Machine(vm) = it else { continue };
            match step {
                Step::Begins => {
                    if let Some(index) = self.down.iter().position(|(down, _)| *down == vm) {
                        return check_downtime(self.down.remove(index).1, at, vm, true, facts);
                    }
                }
                Step::Ends { outage, .. } if self.holders.of(it).is_empty() => {
                    self.down.push((vm, outage.unwrap_or(at)))
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns the machines that are down and have a limit, each with the time by which it must be back.
    pub(super) fn awaited(&self, setup: &Setup) -> impl Iterator<Item = (Protected, Instant)> {
        self.down.iter().filter_map(|&(vm, since)| {
            let (_, most) = setup.vms[usize::from(vm.0)].back?;
            Some((Protected::Machine(vm), since.after_micros(most)))
        })
    }

    /// Whether any machine is down, so that its restart may become overdue.
    #[inline]
    pub(super) fn awaits_start(&self) -> bool {
        !self.down.is_empty()
    }

    /// Checks that no machine has been down for too long. Call this for every event, because any event may show that
    /// the time is over.
    #[inline]
    pub(super) fn check_overdue(&self, at: Instant, facts: &Facts<'_>) -> Verdict {
        self.down.iter().try_for_each(|(vm, since)| check_downtime(*since, at, *vm, false, facts))
    }
}

/// Checks that a machine that went down at `since` has not been down for too long at `at`. If it `is_back`, also checks
/// that it is not back too early.
fn check_downtime(since: Instant, at: Instant, process: Process, is_back: bool, facts: &Facts<'_>) -> Verdict {
    let vm = &facts.setup.vms[usize::from(process.0)];
    let Some((least, most)) = vm.back else { return Ok(()) };
    let lasted = at.micros_since(since);
    if lasted > most || is_back && lasted < least {
        let [lasted, least, most] = [lasted, least, most].map(|micros| micros / 1_000_000);
        let word = if is_back { "was" } else { "is" };
        let what = format!("{} {word} down for {lasted} s, and was to be back after {least} s to {most} s", vm.name);
        return Err(Violation::new(Symptom::WrongDowntime, at, &[], what).about(process).into());
    }
    Ok(())
}
