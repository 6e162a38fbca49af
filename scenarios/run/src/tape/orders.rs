//! Follows the script's orders to start and to stop VMs and volumes. A planned stop is no downtime, but the wait after
//! an order to start is.

use super::RunSink;
use model::holders::{Change, Protected, Step};
use model::lvm::LvmVerb;
use model::setup::{Host, LockspaceIx, Process, ResourceIx};
use model::{Instant, Remark};
use scenario_file::lvm::LvmOrder;
use scenario_file::scenario::Command;
use scenario_file::timers::SECOND;
use scenario_file::vms::VmCommand;
use std::collections::{BTreeMap, BTreeSet};

/// The orders that are in force. Each ends when a host begins to use its VM or volume.
#[derive(Clone, Default)]
pub(crate) struct Orders {
    /// What was told to start, and on which host.
    starts: BTreeMap<Protected, Host>,
    stops: BTreeSet<Protected>,
    /// The volumes that were stopped on purpose and that no host has had since, each with the time of its stop.
    handovers: BTreeMap<ResourceIx, Instant>,
    removed: BTreeSet<ResourceIx>,
    /// The hosts that were told to stop a group, and so stand by for none of its volumes.
    resting: BTreeSet<(Host, LockspaceIx)>,
}

impl Orders {
    pub(super) fn has_handovers(&self) -> bool {
        !self.handovers.is_empty()
    }

    /// A host starts its groups when it boots.
    pub(super) fn note_boot(&mut self, host: Host) {
        self.resting.retain(|(resting, _)| *resting != host);
    }

    /// Whether a person wants this to be out of use.
    pub(crate) fn is_stopped(&self, it: Protected) -> bool {
        self.stops.contains(&it) && !self.starts.contains_key(&it)
    }
}

impl RunSink<'_> {
    /// Notes a command of the script. Call this before it is carried out, because a start may succeed at once.
    pub(crate) fn note_order(&mut self, at: Instant, command: &Command, host: Host) {
        use LvmVerb::{Deactivate, Remove, Stop, Unmap};
        use VmCommand::{Resume, Run, ShutDown, Sleep, Start, Suspend};
        let (machine, volume) = (|vm| Protected::Machine(Process(vm)), |lock| Protected::Volume(ResourceIx(lock)));
        let group = |lock| self.setup.resource(ResourceIx(lock)).lockspace;
        match *command {
            Command::Vm(Start(vm) | Run(vm) | Resume(vm)) => self.note_start(at, machine(vm), host),
            Command::Vm(ShutDown(vm) | Suspend(vm) | Sleep(vm)) => self.note_stop(at, machine(vm), host),
            Command::Lvm(LvmOrder::Run(verb, lock)) if verb.activates() => self.note_start(at, volume(lock), host),
            Command::Lvm(LvmOrder::Run(Deactivate | Unmap, lock)) => self.note_stop(at, volume(lock), host),
            Command::Lvm(LvmOrder::Run(Remove, lock)) => {
                let told = self.orders.starts.get(&volume(lock)).copied();
                told.into_iter().chain([host]).for_each(|host| self.note_stop(at, volume(lock), host));
                self.orders.removed.insert(ResourceIx(lock));
            }
            Command::Lvm(LvmOrder::Run(Stop, lock)) => drop(self.orders.resting.insert((host, group(lock)))),
            Command::Lvm(LvmOrder::Run(verb, lock)) if verb.starts_group() => {
                self.orders.resting.remove(&(host, group(lock)));
            }
            _ => {}
        }
    }

    pub(crate) fn note_start(&mut self, at: Instant, it: Protected, host: Host) {
        // An order may come while the last holder is still stopping.
        if !self.is_held(it) || self.orders.stops.contains(&it) {
            self.orders.starts.insert(it, host);
            self.begin_wait(at, it);
        }
    }

    /// Gives the standby hosts two attempts after a planned stop, because the first may meet the release. If none has the
    /// volume by then, it has been down since the stop.
    pub(crate) fn note_late_handovers(&mut self, now: Instant) {
        let allowed = 2 * (self.scenario.workload.retry.high + SECOND);
        let is_late = |(_, stop): &(&ResourceIx, &Instant)| now.micros_since(**stop) > allowed;
        while let Some((&lock, &stop)) = self.orders.handovers.iter().find(is_late) {
            self.orders.handovers.remove(&lock);
            if let Some(host) = self.standby_host(lock) {
                self.note_start(stop, Protected::Volume(lock), host);
            }
        }
    }

    fn standby_host(&self, lock: ResourceIx) -> Option<Host> {
        let (_, volume) = self.scenario.lvm.locked_volumes().find(|(it, _)| *it == lock.0)?;
        let stands_by = |host: &Host| !self.orders.resting.contains(&(*host, LockspaceIx(volume.group)));
        volume.standby.iter().map(|host| Host(*host)).find(stands_by).filter(|_| !self.orders.removed.contains(&lock))
    }

    fn note_stop(&mut self, at: Instant, it: Protected, host: Host) {
        // A command of LVM concerns only its own host.
        let applies_to = |other: Host| other == host || matches!(it, Protected::Machine(_));
        if self.orders.starts.get(&it).copied().is_some_and(applies_to) {
            self.orders.starts.remove(&it);
            self.meter.start_cancelled(at, it);
            self.pass_on(Remark::StartCancelled(at, it.index()));
        }
        if let [last] = self.meter.holders().of(it)
            && last.host == host
        {
            self.orders.stops.insert(it);
        }
    }

    pub(crate) fn follow_orders(&mut self, at: Instant, change: &Change) {
        match change.step {
            Step::Begins => {
                self.orders.starts.remove(&change.it);
                self.orders.stops.remove(&change.it);
                if let Protected::Volume(lock) = change.it {
                    self.orders.handovers.remove(&lock);
                    self.orders.removed.remove(&lock);
                }
            }
            Step::Ends { .. } => match change.it {
                Protected::Volume(lock) if self.orders.is_stopped(change.it) && !self.is_held(change.it) => {
                    self.orders.handovers.insert(lock, at);
                }
                it => self.begin_wait(at, it),
            },
            _ => {}
        }
    }

    /// Returns what was told to start, and runs nowhere.
    pub(crate) fn not_started(&self) -> impl Iterator<Item = Protected> {
        self.orders.starts.keys().copied().filter(|it| !self.is_held(*it))
    }

    /// Begins the downtime of a thing, if it was told to start and no host has it.
    fn begin_wait(&mut self, at: Instant, it: Protected) {
        if let Some(&host) = self.orders.starts.get(&it)
            && !self.is_held(it)
        {
            self.meter.told_to_start(at, it, host);
            self.pass_on(Remark::ToldToStart(at, it.index()));
        }
    }

    fn is_held(&self, it: Protected) -> bool {
        !self.meter.holders().of(it).is_empty()
    }
}
