//! Follows who has each lease, VM and volume, and whether it can work there. All measures, accounts and pages learn
//! that here. Only I-EX and the ledger follow leases themselves, because they must stay independent and fast.

use crate::action::{Action, Part};
use crate::event::Event;
use crate::instant::Instant;
use crate::lvm::LvmStep;
use crate::outage::Outages;
use crate::setup::{Host, LockKind, Process, ResourceIx, Role, Setup};
use lease_core::api::{DiskId, Mode, Request};
use std::collections::{BTreeMap, BTreeSet};

/// A thing that a lease protects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Protected {
    /// A host has it while one of its processes uses the lease.
    Lease(ResourceIx),
    /// A host has it while the VM's CPUs run there.
    Machine(Process),
    /// A volume, or the metadata of a group. A host has it while it is open there, whatever becomes of this lock.
    Volume(ResourceIx),
}

impl Protected {
    /// Returns all that [`Protected::is_measured`].
    pub fn all_measured(setup: &Setup) -> impl Iterator<Item = Protected> {
        let leases = (0..setup.leases() as u16).map(|lease| Protected::Lease(ResourceIx(lease)));
        let machines = (0..setup.vms.len() as u16).map(|vm| Protected::Machine(Process(vm)));
        leases.chain(machines).chain(setup.lvm.all_locks().map(Protected::Volume)).filter(|it| it.is_measured(setup))
    }

    /// Whether the figures of a cluster count this: they count its VMs, or its volumes, or else its leases.
    pub fn is_measured(self, setup: &Setup) -> bool {
        match self {
            Protected::Lease(_) => setup.vms.is_empty() && setup.lvm.is_empty(),
            Protected::Machine(_) => true,
            Protected::Volume(lock) => setup.lvm.lock(lock).kind == LockKind::Volume,
        }
    }

    /// Whether accounts and pages show this. With shared LVM, they show a volume in place of its lease.
    pub fn is_shown(self, setup: &Setup) -> bool {
        !matches!(self, Protected::Lease(_)) || setup.lvm.is_empty()
    }

    /// Returns the index of the VM, or of the resource.
    pub fn index(self) -> u16 {
        match self {
            Protected::Lease(resource) | Protected::Volume(resource) => resource.0,
            Protected::Machine(vm) => vm.0,
        }
    }

    /// Returns the name for people: `lease R1`, `web` or `volume vg0/db`.
    pub fn name(self, setup: &Setup) -> String {
        match self {
            Protected::Lease(lease) => format!("lease {}", setup.resource(lease).name.shown()),
            Protected::Machine(vm) => setup.vms[usize::from(vm.0)].name.shown().to_string(),
            Protected::Volume(lock) => setup.lvm.lock(lock).subject(),
        }
    }

    fn disk(self, setup: &Setup) -> DiskId {
        match self {
            Protected::Lease(lease) => setup.resource(lease).place.disk,
            Protected::Machine(vm) => setup.vms[usize::from(vm.0)].place.disk,
            Protected::Volume(lock) => setup.lvm.lock(lock).place.disk,
        }
    }
}

/// One use of a [`Protected`] thing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Holder {
    pub host: Host,
    /// `None` for a volume, which the whole host has.
    pub process: Option<Process>,
    pub mode: Mode,
    /// Whether it cannot work: its host is cut off from the disk, paused or fenced, or its process is stopped or killed.
    pub is_hindered: bool,
    /// Whether sanlock has signalled the process, or has told lvmlockd to kill the volume's group.
    pub is_killed: bool,
}

/// What an event has done to one holder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Change {
    pub it: Protected,
    pub holder: Holder,
    pub step: Step,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Step {
    Begins,
    /// The mode may have changed.
    Converts,
    Hindered,
    Unhindered,
    Killed,
    Ends {
        by: End,
        /// Since when the host has been cut off from the disk or paused, if it still is.
        outage: Option<Instant>,
    },
}

/// What has ended a use.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub enum End {
    /// The lease is released, or the volume closed.
    Release,
    /// The CPUs of the VM stop, and its memory stays.
    Pause,
    Reset,
    /// The process ends, or its host loses power.
    #[default]
    Exit,
}

/// All that keeps holders from working.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Hindrances {
    outages: Outages,
    /// The hosts whose key was removed from a disk.
    fenced: BTreeSet<(Host, DiskId)>,
    stopped: BTreeSet<(Host, Process)>,
}

impl Hindrances {
    fn follow(&mut self, at: Instant, event: &Event) {
        self.outages.on_event(at, event);
        match *event {
            Event::WriteAccess { host, disk, may_write: true } => _ = self.fenced.remove(&(host, disk)),
            Event::WriteAccess { host, disk, may_write: false } => _ = self.fenced.insert((host, disk)),
            Event::Stalled { host, part: Part::Process(process) } => _ = self.stopped.insert((host, process)),
            Event::Resumed { host, part: Part::Process(process), .. } | Event::Ended { host, process } => {
                self.stopped.remove(&(host, process));
            }
            Event::Down { host, .. } => self.stopped.retain(|(on, _)| *on != host),
            _ => {}
        }
    }

    fn apply_to(&self, holder: &Holder, disk: DiskId) -> bool {
        self.outages.since(holder.host, disk).is_some()
            || self.fenced.contains(&(holder.host, disk))
            || holder.process.is_some_and(|process| holder.is_killed || self.stopped.contains(&(holder.host, process)))
    }
}

/// The holders of all leases, VMs and volumes of a run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Holders {
    all: BTreeMap<Protected, Vec<Holder>>,
    hindrances: Hindrances,
    /// What ends the use of a lease in the present step of the world.
    ends_leases: End,
}

impl Holders {
    pub fn of(&self, it: Protected) -> &[Holder] {
        self.all.get(&it).map_or(&[], Vec::as_slice)
    }

    pub fn all(&self) -> impl Iterator<Item = &Holder> {
        self.all.values().flatten()
    }

    /// Whether a host has anything that lies on this disk, or whose lockspace does. `None`: on any disk.
    pub fn has_any(&self, host: Host, disk: Option<DiskId>, setup: &Setup) -> bool {
        let needs = |it: Protected, disk| match it {
            Protected::Lease(lease) if setup.lockspace(setup.resource(lease).lockspace).place.disk == disk => true,
            _ => it.disk(setup) == disk,
        };
        let mut held = self.all.iter().filter(|(_, holders)| holders.iter().any(|holder| holder.host == host));
        held.any(|(it, _)| disk.is_none_or(|disk| needs(*it, disk)))
    }

    pub fn was_ever_held(&self, it: Protected) -> bool {
        self.all.contains_key(&it)
    }

    /// Whether any holder can work.
    pub fn is_served(&self, it: Protected) -> bool {
        self.of(it).iter().any(|holder| !holder.is_hindered)
    }

    /// Whether two hosts have it, and not all of them share it.
    pub fn is_contested(&self, it: Protected) -> bool {
        let holders = self.of(it);
        holders.iter().any(|it| it.mode == Mode::Exclusive) && holders.iter().any(|it| it.host != holders[0].host)
    }

    pub fn outages(&self) -> &Outages {
        &self.hindrances.outages
    }

    /// Follows an event, and returns what it has changed.
    #[inline(always)]
    pub fn follow(&mut self, at: Instant, event: &Event, setup: &Setup) -> Vec<Change> {
        let Event::Chosen(action) = event else { return self.follow_effect(at, event, setup) };
        self.ends_leases = match action {
            Action::Ask { request: Request::Release { .. } | Request::Rename { .. }, .. } => End::Release,
            Action::Fire { .. } => End::Reset,
            _ => End::Exit,
        };
        Vec::new()
    }

    fn follow_effect(&mut self, at: Instant, event: &Event, setup: &Setup) -> Vec<Change> {
        use Protected::{Lease, Machine, Volume};
        let change = match *event {
            Event::UseBegins { host, process, resource, mode, .. } => {
                Some(self.begin(Lease(resource), (host, Some(process)), mode, setup))
            }
            Event::UseChanges { host, process, resource, mode, .. } => {
                self.convert(Lease(resource), (host, Some(process)), mode)
            }
            Event::UseEnds { host, process, resource, .. } => {
                self.end(Lease(resource), (host, Some(process)), self.ends_leases, setup)
            }
            Event::CpusRun { host, process, .. } => {
                Some(self.begin(Machine(process), (host, Some(process)), Mode::Exclusive, setup))
            }
            Event::CpusStop { host, process } => self.end(Machine(process), (host, Some(process)), End::Pause, setup),
            Event::Ended { host, process } => {
                self.hindrances.follow(at, event);
                self.end(Machine(process), (host, Some(process)), End::Exit, setup)
            }
            Event::Lvm { host, step: LvmStep::Open { lock, mode } } => self
                .convert(Volume(lock), (host, None), mode)
                .or_else(|| Some(self.begin(Volume(lock), (host, None), mode, setup))),
            Event::Lvm { host, step: LvmStep::Close { lock } } => {
                self.end(Volume(lock), (host, None), End::Release, setup)
            }
            Event::Down { host, by_watchdog } => {
                let by = if by_watchdog { End::Reset } else { End::Exit };
                let held = on_host(&mut self.all, host).map(|(it, holder)| (it, holder.process)).collect::<Vec<_>>();
                let ends = held.into_iter().filter_map(|(it, process)| self.end(it, (host, process), by, setup));
                let ends = ends.collect();
                self.hindrances.follow(at, event);
                return ends;
            }
            Event::PathChanged { host, .. }
            | Event::WriteAccess { host, .. }
            | Event::Stalled { host, .. }
            | Event::Resumed { host, .. } => {
                self.hindrances.follow(at, event);
                return self.update_hindered(host, setup);
            }
            Event::Signalled { host, process, .. } => return self.kill(host, process, setup),
            // The kill path of any other program may save it.
            Event::KillpathRun { host, process, .. } if matches!(setup.role(process), Role::Lvmlockd(_)) => {
                return self.kill(host, process, setup);
            }
            _ => return Vec::new(),
        };
        change.into_iter().collect()
    }

    fn begin(&mut self, it: Protected, (host, process): User, mode: Mode, setup: &Setup) -> Change {
        let mut holder = Holder { host, process, mode, is_hindered: false, is_killed: false };
        holder.is_hindered = self.hindrances.apply_to(&holder, it.disk(setup));
        self.all.entry(it).or_default().push(holder);
        Change { it, holder, step: Step::Begins }
    }

    fn convert(&mut self, it: Protected, user: User, mode: Mode) -> Option<Change> {
        let holder = self.all.get_mut(&it)?.iter_mut().rfind(|holder| (holder.host, holder.process) == user)?;
        holder.mode = mode;
        Some(Change { it, holder: *holder, step: Step::Converts })
    }

    fn end(&mut self, it: Protected, user: User, by: End, setup: &Setup) -> Option<Change> {
        let holders = self.all.get_mut(&it)?;
        let holder = holders.remove(holders.iter().rposition(|holder| (holder.host, holder.process) == user)?);
        Some(Change { it, holder, step: Step::Ends { by, outage: self.outages().since(holder.host, it.disk(setup)) } })
    }

    fn update_hindered(&mut self, host: Host, setup: &Setup) -> Vec<Change> {
        let changes = on_host(&mut self.all, host).filter_map(|(it, holder)| {
            let is_hindered = self.hindrances.apply_to(holder, it.disk(setup));
            let was_hindered = std::mem::replace(&mut holder.is_hindered, is_hindered);
            let step = if is_hindered { Step::Hindered } else { Step::Unhindered };
            (is_hindered != was_hindered).then_some(Change { it, holder: *holder, step })
        });
        changes.collect()
    }

    fn kill(&mut self, host: Host, process: Process, setup: &Setup) -> Vec<Change> {
        let is_hit = |it: Protected, holder: &Holder| match it {
            Protected::Volume(lock) => setup.role(process) == Role::Lvmlockd(setup.resource(lock).lockspace),
            _ => holder.process == Some(process),
        };
        let hit = on_host(&mut self.all, host).filter(|(it, holder)| !holder.is_killed && is_hit(*it, holder));
        let changes = hit.map(|(it, holder)| {
            holder.is_killed = true;
            holder.is_hindered = self.hindrances.apply_to(holder, it.disk(setup));
            Change { it, holder: *holder, step: Step::Killed }
        });
        changes.collect()
    }
}

/// The host and the process of a [`Holder`].
type User = (Host, Option<Process>);

fn on_host(all: &mut BTreeMap<Protected, Vec<Holder>>, host: Host) -> impl Iterator<Item = (Protected, &mut Holder)> {
    let all = all.iter_mut().flat_map(|(it, holders)| holders.iter_mut().map(|holder| (*it, holder)));
    all.filter(move |(_, holder)| holder.host == host)
}
