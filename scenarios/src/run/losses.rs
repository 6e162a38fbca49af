//! Measures how long a resource is without an owner after it has lost one. For an operator, this is the duration of a
//! fail-over.
//!
//! A loss begins when the old owner can no longer use the resource, and ends when the next use begins, on any host. If
//! an owner ends or its host goes down without a release, the loss begins at that time. It begins earlier if the path
//! to the disk was not open, or the host was paused, from some earlier time until then.
//!
//! In scenarios with virtual machines, the machines are measured instead. A *copy* is a machine's process on one host.
//! A loss begins when no copy of a machine can work any longer, and ends when the CPUs of the next copy run.
//!
//! In scenarios with volume groups, the volumes are measured instead: see `volumes`.

mod volumes;

use lease_core::api::{DiskId, Request};
use model::outage::Outages;
use model::setup::{Host, HostSet, Process, Setup};
use model::{Action, Event, Instant};
use std::collections::{BTreeMap, BTreeSet};
use volumes::VolumeLosses;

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

/// Follows the events of a run and finds its losses.
#[derive(Clone, Debug)]
pub(crate) struct Losses {
    /// Since when each host cannot use each disk.
    outages: Outages,
    /// The processes that were sent a signal.
    signalled: BTreeSet<(Host, Process)>,
    /// By resource or machine: its disk, its number of users, and since when it is lost (`None`: it is not).
    owned: Vec<(DiskId, u32, Option<Instant>)>,
    /// By machine, the hosts on which its CPUs run. Empty if the scenario has no machines.
    machines: Vec<HostSet>,
    /// The machines that a person stopped.
    stopped_vms: BTreeSet<usize>,
    /// Whether the current step is a client's release.
    is_releasing: bool,
    /// `None`: the scenario has no volume groups.
    volumes: Option<Box<VolumeLosses>>,
    /// The losses that have ended.
    pub(crate) finished: Vec<Loss>,
    /// How many processes received SIGTERM or SIGKILL.
    pub(crate) killed: u64,
}

impl Losses {
    /// Creates the state before the first event. It follows the virtual machines or the volumes of this cluster, or the
    /// resources if it has neither.
    pub(crate) fn new(setup: &Setup) -> Losses {
        Losses {
            outages: Outages::default(),
            signalled: BTreeSet::new(),
            owned: match setup.vms.is_empty() {
                _ if !setup.lvm.is_empty() => Vec::new(),
                true => setup.resources.iter().map(|item| (item.place.disk, 0, None)).collect(),
                false => setup.vms.iter().map(|item| (item.place.disk, 0, None)).collect(),
            },
            machines: vec![HostSet::default(); setup.vms.len()],
            stopped_vms: BTreeSet::new(),
            is_releasing: false,
            volumes: VolumeLosses::new(setup).map(Box::new),
            finished: Vec::new(),
            killed: 0,
        }
    }

    /// Returns since when the path of a host to a disk has not been open. `None`: the path is open.
    pub(crate) fn cut_since(&self, host: Host, disk: DiskId) -> Option<Instant> {
        self.outages.cut_since(host, disk)
    }

    /// Notes what an event means for losses: a use begins or ends, a host is cut off or goes down, or a process gets a
    /// signal.
    #[inline(always)]
    pub(crate) fn on_event(&mut self, at: Instant, event: &Event) {
        if let Some(volumes) = &mut self.volumes {
            volumes.on_event(at, event, &mut self.finished);
        }
        match *event {
            // Each step begins with its action. A use that ends in the step of a release is no loss.
            Event::Chosen(ref action) => {
                let request = if let Action::Ask { request, .. } = action { Some(request) } else { None };
                self.is_releasing = matches!(request, Some(Request::Release { .. } | Request::Rename { .. }));
            }
            Event::PathChanged { .. } | Event::Stalled { .. } | Event::Resumed { .. } => {
                self.outages.on_event(at, event)
            }
            Event::Down { host, .. } => {
                (0..self.machines.len()).for_each(|vm| self.on_cpus_stopped(at, host, vm));
                self.outages.on_event(at, event);
                self.signalled.retain(|(other, _)| *other != host);
            }
            // Each process counts once, however many signals it gets.
            Event::Signalled { host, process, .. } => {
                self.killed += u64::from(self.signalled.insert((host, process)));
            }
            Event::Spawned { host, process } => drop(self.signalled.remove(&(host, process))),
            // With virtual machines, their CPUs count instead of the uses of resources.
            Event::UseBegins { resource, .. } if self.machines.is_empty() => {
                self.on_use_begun(at, usize::from(resource.0))
            }
            Event::UseEnds { host, resource, .. } if self.machines.is_empty() => {
                self.on_use_ended(at, host, usize::from(resource.0));
            }
            Event::CpusRun { host, process, .. } => {
                self.machines[usize::from(process.0)].insert(host);
                self.stopped_vms.remove(&usize::from(process.0));
                self.on_use_begun(at, usize::from(process.0));
            }
            Event::CpusStop { host, process } | Event::Ended { host, process } => {
                self.on_cpus_stopped(at, host, usize::from(process.0));
            }
            _ => {}
        }
    }

    /// Notes that a person stops a machine, or has just stopped it: that is no loss.
    pub(crate) fn stopped_on_purpose(&mut self, vm: u16) {
        self.stopped_vms.insert(usize::from(vm));
        self.cancel_loss(usize::from(vm));
    }

    /// Forgets the loss of a machine that has begun and not ended, if there is one.
    fn cancel_loss(&mut self, vm: usize) {
        let (_, _, lost) = &mut self.owned[vm];
        *lost = None;
    }

    /// Notes that the CPUs of a machine no longer run on this host. If that was its last copy, a loss begins, unless a
    /// person has stopped the machine. Does nothing if the CPUs did not run there.
    fn on_cpus_stopped(&mut self, at: Instant, host: Host, vm: usize) {
        if let Some(machine) = self.machines.get_mut(vm)
            && machine.contains(host)
        {
            machine.remove(host);
            // A machine is down whether or not it releases its lease.
            self.is_releasing = false;
            self.on_use_ended(at, host, vm);
            if self.stopped_vms.contains(&vm) {
                self.cancel_loss(vm);
            }
        }
    }

    /// Notes that a use of a resource or machine begins. If there was a loss, it ends now.
    fn on_use_begun(&mut self, at: Instant, index: usize) {
        let Some((_, users, lost)) = self.owned.get_mut(index) else { return };
        *users += 1;
        if let Some(lost) = lost.take() {
            self.finished.push(Loss { which: index as u16, at: lost, wait: Wait::Over(at.micros_since(lost)) });
        }
    }

    /// Notes that a use of a resource or machine ends. If it was the last use and no release has reached the disk, a
    /// loss begins.
    fn on_use_ended(&mut self, at: Instant, host: Host, index: usize) {
        let Some((disk, users, lost)) = self.owned.get_mut(index) else { return };
        *users -= 1;
        if *users > 0 {
            return;
        }
        let unusable_since = self.outages.since(host, *disk);
        // Without storage, a release does not reach the disk, so other hosts must wait in any case.
        if !self.is_releasing || unusable_since.is_some() {
            *lost = Some(unusable_since.unwrap_or(at));
        }
    }

    /// Returns all losses of a run that ends at `now`. Those that have not ended yet come last.
    pub(crate) fn finish(mut self, now: Instant) -> Vec<Loss> {
        for (index, (_, _, lost)) in self.owned.iter().enumerate() {
            if let Some(at) = *lost {
                let wait = Wait::Longer(now.micros_since(at));
                self.finished.push(Loss { which: index as u16, at, wait });
            }
        }
        self.finished.extend(self.volumes.iter().flat_map(|volumes| volumes.unfinished(now)));
        self.finished
    }
}
