//! Measures how long a resource is without an owner after it has lost one. For an operator, this is the duration of a
//! fail-over.
//!
//! A loss begins when the old owner can no longer use the resource, and ends when the next use begins, on any host. If
//! an owner ends or its host goes down without a release, the loss begins at that time. It begins earlier if the path
//! to the disk was not open, or the host was paused, from some earlier time until then.
//!
//! In scenarios with virtual machines, the machines are measured instead. A loss begins when no copy of a machine can
//! work any longer, and ends when the CPUs of the next copy run.
//!
//! In scenarios with volume groups, the volumes are measured instead. A loss lasts while no host serves the volume,
//! unless a person has deactivated or removed it.

use model::holders::{Change, End, Holders, Protected, Step};
use model::lvm::{LvmCommand, LvmStep, LvmVerb, Outcome};
use model::setup::{Host, Process};
use model::{Event, Instant};
use std::collections::{BTreeMap, BTreeSet};

/// A resource that has lost its owner, a virtual machine that has lost its host, or a volume that is out of use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Loss {
    /// The index of the resource or machine. For a volume, that of the resource that is its lock.
    pub which: u16,
    /// Since when its owner could not use it any more.
    pub at: Instant,
    /// How long it took from then until the next use began.
    pub wait: Wait,
}

impl Loss {
    /// Returns for each resource, machine or volume among the `losses` of one run how long it was lost in all.
    pub fn totals(losses: &[Loss]) -> Vec<Wait> {
        let mut totals = BTreeMap::new();
        for loss in losses {
            let total = totals.entry(loss.which).or_insert(Wait::Over(0));
            *total = match (*total, loss.wait) {
                (Wait::Over(sum), Wait::Over(more)) => Wait::Over(sum + more),
                (Wait::Over(sum) | Wait::Longer(sum), Wait::Over(more) | Wait::Longer(more)) => {
                    Wait::Longer(sum + more)
                }
            };
        }
        totals.into_values().collect()
    }
}

/// A duration in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wait {
    /// It has ended after this time.
    Over(u64),
    /// It had lasted this long when the run ended.
    Longer(u64),
}

/// Finds the losses of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Losses {
    /// Since when each thing is lost, and whether its last holder gave it up while it could still work.
    lost: BTreeMap<Protected, (Instant, bool)>,
    /// The machines that a person has stopped.
    stopped: BTreeSet<Protected>,
    signalled: BTreeSet<(Host, Process)>,
    finished: Vec<Loss>,
    /// How many processes received SIGTERM or SIGKILL, however often.
    pub(crate) killed: u64,
}

impl Losses {
    #[inline(always)]
    pub(crate) fn on_event(&mut self, event: &Event) {
        match *event {
            Event::Down { host, .. } => self.signalled.retain(|(other, _)| *other != host),
            Event::Signalled { host, process, .. } => self.killed += u64::from(self.signalled.insert((host, process))),
            Event::Spawned { host, process } => _ = self.signalled.remove(&(host, process)),
            Event::Lvm {
                step: LvmStep::End { command: LvmCommand { verb, lock }, outcome: Outcome::Done }, ..
            } => {
                let is_given_up = matches!(self.lost.get(&Protected::Volume(lock)), Some((_, true)));
                if is_given_up && matches!(verb, LvmVerb::Deactivate | LvmVerb::Remove) {
                    self.lost.remove(&Protected::Volume(lock));
                }
            }
            _ => {}
        }
    }

    /// Begins or ends a loss. A volume is lost as soon as it is not served, a lease or a machine only with its holder.
    pub(crate) fn on_change(&mut self, at: Instant, Change { it, holder, step, .. }: Change, holders: &Holders) {
        match (it, step) {
            (Protected::Volume(_), _) if holders.is_served(it) => self.end(at, it),
            (Protected::Volume(_), Step::Hindered) => _ = self.lost.insert(it, (at, false)),
            (Protected::Volume(_), Step::Ends { by, .. }) if !holder.is_hindered => {
                self.lost.insert(it, (at, by == End::Release));
            }
            (Protected::Volume(_), _) => {}
            (_, Step::Begins) => {
                self.stopped.remove(&it);
                self.end(at, it);
            }
            // Without storage, a release does not reach the disk, so other hosts must wait in any case.
            (_, Step::Ends { by: End::Release, outage: None }) => {}
            (_, Step::Ends { outage, .. }) if holders.of(it).is_empty() && !self.stopped.contains(&it) => {
                self.lost.insert(it, (outage.unwrap_or(at), false));
            }
            _ => {}
        }
    }

    fn end(&mut self, now: Instant, it: Protected) {
        if let Some((at, _)) = self.lost.remove(&it) {
            self.finished.push(Loss { which: it.index(), at, wait: Wait::Over(now.micros_since(at)) });
        }
    }

    /// Notes that a person stops a machine, or has just stopped it: that is no loss.
    pub(crate) fn stopped_on_purpose(&mut self, vm: Process) {
        self.stopped.insert(Protected::Machine(vm));
        self.lost.remove(&Protected::Machine(vm));
    }

    /// Returns all losses of a run that ends at `now`. Those that have not ended yet come last.
    pub(crate) fn finish(mut self, now: Instant) -> Vec<Loss> {
        for (it, (at, _)) in self.lost {
            self.finished.push(Loss { which: it.index(), at, wait: Wait::Longer(now.micros_since(at)) });
        }
        self.finished
    }
}
