//! Measures how long a resource is without an owner after it has lost one. For an operator, this is the duration of a
//! fail-over.
//!
//! A loss begins when the old owner can no longer use the resource, and ends when the next use begins, on any host. If
//! an owner ends or its host goes down without a release, the loss begins at that time. It begins earlier if the path
//! to the disk was not open, or the host was paused, from some earlier time until then.
//!
//! In scenarios with virtual machines, the machines are measured instead. A loss begins when no copy of a machine can
//! work any longer, and ends when the CPUs of the next copy run.

use lease_core::api::{DiskId, Request};
use model::outage::Outages;
use model::setup::{Host, HostSet, Process, Setup};
use model::{Action, Event, Instant};
use std::collections::BTreeSet;

/// A resource that has lost its owner, or a virtual machine that has lost its host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Loss {
    /// Which, by index.
    pub which: u16,
    /// Since when its owner could not use it any more.
    pub at: Instant,
    /// How long it took from then until the next use began.
    pub wait: Wait,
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
    outages: Outages,
    /// The processes that were sent a signal.
    signalled: BTreeSet<(Host, Process)>,
    /// By resource or machine: the disk that it is on, how many use it, and since when it is lost.
    owned: Vec<(DiskId, u32, Option<Instant>)>,
    /// By machine, the hosts on which its CPUs run. Empty if there are none.
    machines: Vec<HostSet>,
    /// The machines that a person stopped.
    rests: BTreeSet<usize>,
    /// The step under way is a client that gives something back.
    gives_back: bool,
    /// The losses that have ended.
    pub(crate) found: Vec<Loss>,
    /// How many processes received SIGTERM or SIGKILL.
    pub(crate) killed: u64,
}

impl Losses {
    pub(crate) fn new(setup: &Setup) -> Losses {
        Losses {
            outages: Outages::default(),
            signalled: BTreeSet::new(),
            owned: match setup.vms.is_empty() {
                true => setup.resources.iter().map(|it| (it.place.disk, 0, None)).collect(),
                false => setup.vms.iter().map(|it| (it.place.disk, 0, None)).collect(),
            },
            machines: vec![HostSet::default(); setup.vms.len()],
            rests: BTreeSet::new(),
            gives_back: false,
            found: Vec::new(),
            killed: 0,
        }
    }

    /// Since when the path of a host to a disk has not been open. `None`: it is open.
    pub(crate) fn cut_since(&self, host: Host, disk: DiskId) -> Option<Instant> {
        self.outages.cut_since(host, disk)
    }

    #[inline(always)]
    pub(crate) fn on_event(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::Chosen(ref action) => {
                let request = if let Action::Ask { request, .. } = action { Some(request) } else { None };
                self.gives_back = matches!(request, Some(Request::Release { .. } | Request::Rename { .. }));
            }
            Event::PathChanged { .. } | Event::Stalled { .. } | Event::Resumed { .. } => {
                self.outages.on_event(at, event)
            }
            Event::Down { host, .. } => {
                (0..self.machines.len()).for_each(|vm| self.stops(at, host, vm));
                self.outages.on_event(at, event);
                self.signalled.retain(|(other, _)| *other != host);
            }
            Event::Signalled { host, process, .. } => {
                self.killed += u64::from(self.signalled.insert((host, process)));
            }
            Event::Spawned { host, process } => drop(self.signalled.remove(&(host, process))),
            Event::UseBegins { resource, .. } if self.machines.is_empty() => self.begins(at, usize::from(resource.0)),
            Event::UseEnds { host, resource, .. } if self.machines.is_empty() => {
                self.ends(at, host, usize::from(resource.0));
            }
            Event::CpusRun { host, process, .. } => {
                self.machines[usize::from(process.0)].insert(host);
                self.rests.remove(&usize::from(process.0));
                self.begins(at, usize::from(process.0));
            }
            Event::CpusStop { host, process } | Event::Ended { host, process } => {
                self.stops(at, host, usize::from(process.0));
            }
            _ => {}
        }
    }

    /// A person stops a machine, or has just stopped it: that is no loss.
    pub(crate) fn stopped_on_purpose(&mut self, vm: u16) {
        self.rests.insert(usize::from(vm));
        self.owned[usize::from(vm)].2 = None;
    }

    /// The CPUs of a machine no longer run on this host. Does nothing if they did not run there.
    fn stops(&mut self, at: Instant, host: Host, vm: usize) {
        if let Some(machine) = self.machines.get_mut(vm)
            && machine.contains(host)
        {
            machine.remove(host);
            self.gives_back = false;
            self.ends(at, host, vm);
            if self.rests.contains(&vm) {
                self.owned[vm].2 = None;
            }
        }
    }

    /// A use begins. If there was a loss, it ends now.
    fn begins(&mut self, at: Instant, index: usize) {
        let Some((_, users, lost)) = self.owned.get_mut(index) else { return };
        *users += 1;
        if let Some(lost) = lost.take() {
            self.found.push(Loss { which: index as u16, at: lost, wait: Wait::Over(at.micros_since(lost)) });
        }
    }

    /// A use ends. If it was the last one and no release has reached the disk, a loss begins.
    fn ends(&mut self, at: Instant, host: Host, index: usize) {
        let Some((disk, users, lost)) = self.owned.get_mut(index) else { return };
        *users -= 1;
        if *users > 0 {
            return;
        }
        let useless = self.outages.since(host, *disk);
        // Without storage, a release does not reach the disk, so other hosts must wait in any case.
        if !self.gives_back || useless.is_some() {
            *lost = Some(useless.unwrap_or(at));
        }
    }

    /// All losses. Those that have not ended yet come last.
    pub(crate) fn until(mut self, now: Instant) -> Vec<Loss> {
        for (index, (_, _, lost)) in self.owned.iter().enumerate() {
            if let Some(at) = *lost {
                let wait = Wait::Longer(now.micros_since(at));
                self.found.push(Loss { which: index as u16, at, wait });
            }
        }
        self.found
    }
}
