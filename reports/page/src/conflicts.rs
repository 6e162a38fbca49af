//! Finds *conflicts*, which the timeline of a page highlights: the times in which more than one host can use an
//! exclusive resource, or runs the same virtual machine.
//!
//! A *copy* of a machine is its process on one host. Machine number n has the process number n on every host. Times are
//! microseconds since the start of the run.

use crate::recorder::UseKey;
use lease_core::api::Mode;
use model::Event;
use model::lvm::LvmStep;
use model::setup::{Host, LvmSetup, Process, ResourceIx, Setup};
use std::collections::{BTreeMap, BTreeSet};

/// A conflict that has ended: its beginning, its end, and a description.
pub(crate) type Conflict = (u64, u64, String);

/// Follows which processes use which resources, and where virtual machines run.
#[derive(Debug, Default)]
pub(crate) struct Conflicts {
    /// The resources that processes use at present, and in which mode.
    using: BTreeMap<UseKey, Mode>,
    /// The hosts on which the CPUs of each virtual machine run.
    running: BTreeMap<Process, BTreeSet<Host>>,
    /// For each resource in conflict: since when more than one host can use it.
    contested: BTreeMap<ResourceIx, u64>,
    /// For each virtual machine in conflict: since when more than one copy runs.
    doubled: BTreeMap<Process, u64>,
}

impl Conflicts {
    /// Returns the number of conflicts that have not ended.
    pub(crate) fn under_way(&self) -> usize {
        self.contested.len() + self.doubled.len()
    }

    /// Updates the uses and the running machines with an event, which may begin or end conflicts. Returns the conflicts
    /// that end with it.
    pub(crate) fn event(&mut self, at: u64, event: &Event, setup: &Setup) -> Vec<Conflict> {
        let of_lvm = |host: &Host, lock: &ResourceIx| UseKey {
            host: *host,
            process: LvmSetup::connection(setup.resource(*lock).lockspace),
            resource: *lock,
        };
        match event {
            // With shared LVM, a host uses a resource while its volume is active, whatever becomes of the lock.
            Event::Lvm { host, step: LvmStep::Open { lock, mode } } => {
                self.using.insert(of_lvm(host, lock), *mode);
                self.update_resource(at, *lock, setup).into_iter().collect()
            }
            Event::Lvm { host, step: LvmStep::Close { lock } } => {
                self.using.remove(&of_lvm(host, lock));
                self.update_resource(at, *lock, setup).into_iter().collect()
            }
            Event::Down { host, .. } if !setup.lvm.is_empty() => {
                self.using.retain(|key, _| key.host != *host);
                setup.lvm.all_locks().filter_map(|lock| self.update_resource(at, lock, setup)).collect()
            }
            _ if !setup.lvm.is_empty() => Vec::new(),
            Event::UseBegins { host, process, resource, mode, .. }
            | Event::UseChanges { host, process, resource, mode, .. } => {
                self.using.insert(UseKey { host: *host, process: *process, resource: *resource }, *mode);
                self.update_resource(at, *resource, setup).into_iter().collect()
            }
            Event::UseEnds { host, process, resource, .. } => {
                self.using.remove(&UseKey { host: *host, process: *process, resource: *resource });
                self.update_resource(at, *resource, setup).into_iter().collect()
            }
            Event::CpusRun { host, process, .. } => {
                self.update_machine(at, (*host, *process), true, setup).into_iter().collect()
            }
            Event::CpusStop { host, process }
            | Event::MemoryReceived { host, process, .. }
            | Event::Ended { host, process } => {
                self.update_machine(at, (*host, *process), false, setup).into_iter().collect()
            }
            // All machines of the host stop.
            Event::Down { host, .. } => {
                let machines = (0..setup.vms.len()).map(|vm| (*host, Process(vm as u16)));
                machines.filter_map(|copy| self.update_machine(at, copy, false, setup)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Ends all conflicts at the end of the run, and returns them. A conflict about a resource lasts at least a
    /// microsecond, because a run may end in the moment in which that conflict begins.
    pub(crate) fn finish(&mut self, end: u64, setup: &Setup) -> Vec<Conflict> {
        let machines = std::mem::take(&mut self.doubled).into_iter();
        let machines = machines.map(|(vm, since)| (since, end, machine_conflict_text(vm, setup)));
        let resources = std::mem::take(&mut self.contested).into_iter();
        machines
            .chain(
                resources.map(|(resource, since)| (since, end.max(since + 1), resource_conflict_text(resource, setup))),
            )
            .collect()
    }

    /// Begins or ends the conflict about a resource. It lasts while one process holds the resource exclusively and a
    /// process on another host also holds it. Returns the conflict if it ends.
    fn update_resource(&mut self, at: u64, resource: ResourceIx, setup: &Setup) -> Option<Conflict> {
        let users = self.using.iter().filter(|(key, _)| key.resource == resource);
        let users = users.map(|(key, mode)| (key.host, *mode)).collect::<Vec<_>>();
        let exclusive = users.iter().any(|(_, mode)| *mode == Mode::Exclusive);
        if exclusive && users.iter().any(|(host, _)| *host != users[0].0) {
            self.contested.entry(resource).or_insert(at);
            return None;
        }
        self.contested.remove(&resource).map(|since| (since, at, resource_conflict_text(resource, setup)))
    }

    /// Notes whether a copy of a virtual machine runs on a host, which may begin or end a conflict. Returns the
    /// conflict if it ends. Ignores processes that are no machines.
    fn update_machine(&mut self, at: u64, (host, vm): (Host, Process), runs: bool, setup: &Setup) -> Option<Conflict> {
        if usize::from(vm.0) >= setup.vms.len() {
            return None;
        }
        let hosts = self.running.entry(vm).or_default();
        if runs {
            hosts.insert(host);
        } else {
            hosts.remove(&host);
        }
        if hosts.len() > 1 {
            self.doubled.entry(vm).or_insert(at);
            return None;
        }
        self.doubled.remove(&vm).map(|since| (since, at, machine_conflict_text(vm, setup)))
    }
}

/// Describes the conflict about a resource, for the timeline.
fn resource_conflict_text(resource: ResourceIx, setup: &Setup) -> String {
    match setup.lvm.is_empty() {
        true => format!("more than one host can use {}", setup.resource(resource).name),
        false => format!("{} is open on more than one host", reports::account::Names(setup).guarded(resource)),
    }
}

/// Describes the conflict about a virtual machine, for the timeline.
fn machine_conflict_text(vm: Process, setup: &Setup) -> String {
    format!("{} runs on more than one host", setup.vms[usize::from(vm.0)].name)
}
