//! Notices when a run breaks an assumption that no daemon can keep, and has the rule by which an operator keeps it.

use super::late_write::VmWrite;
use super::old_writes::{DeltaWrites, IndexWrites, LandedWrite};
use super::suspicion::Suspicion;
use super::{Advice, Subject};
use lease_core::api::{DiskId, Place, Request, Setting};
use model::history::{Property, Symptom, Violation};
use model::setup::{Host, Process, ResourceIx, Setup};
use model::{Action, Event, Instant};
use scenarios::Verdict;
use sim_disk::IoId;
use std::collections::{BTreeMap, BTreeSet};

/// What has happened against an assumption of docs/concepts/fault-model.md.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum BrokenAssumption {
    /// A write of a VM has landed after the end of its process. That has no number, because it is no I/O of sanlock.
    WriteOutlivedVm = 0,
    /// A write of a VM has landed after it had failed. That breaks A13, as [`Self::StrayWrite`] does.
    FailedWriteOfVm = 1,
    /// A write has landed after its host had booted and used the disk again.
    WriteOutlivedBoot = 7,
    /// A write has landed after its answer.
    StrayWrite = 13,
    /// An old write of an index has formatted a lease that a host had taken since.
    LateFormat = 14,
    /// A child uses a lease, and sanlock was not told to keep the lockspace for it.
    UndeclaredChild = 15,
    /// An old write has replaced the entries of an index that another host had changed since. That breaks A14, as
    /// [`Self::LateFormat`] does.
    LateIndexWrite = 16,
}

impl BrokenAssumption {
    /// Returns the assumption's name in the manual, such as `A13`. `None`: it has none.
    #[doc(hidden)]
    pub fn id(self) -> Option<&'static str> {
        match self {
            Self::WriteOutlivedVm => None,
            Self::WriteOutlivedBoot => Some("A7"),
            Self::StrayWrite | Self::FailedWriteOfVm => Some("A13"),
            Self::LateFormat | Self::LateIndexWrite => Some("A14"),
            Self::UndeclaredChild => Some("A15"),
        }
    }

    /// Says in two sentences that the run is beyond the fault model, and why.
    pub fn text(self) -> String {
        let what = match self {
            Self::WriteOutlivedVm => {
                return "No lease prevents this: the mount kept a write of a killed VM, and sent it later.".to_owned();
            }
            Self::FailedWriteOfVm => {
                return "No lease prevents this: the soft mount sent a write that had failed. That breaks assumption A13.".to_owned();
            }
            Self::WriteOutlivedBoot => "a write from before a reset reached the disk after its host had resumed I/O",
            Self::StrayWrite => "a write reached the disk after sanlock had seen it complete",
            Self::LateFormat => "an old write formatted a lease of an index when another host had taken that lease",
            Self::LateIndexWrite => "an old write reached an index of leases after another host had changed that index",
            Self::UndeclaredChild => "a child used the lease, and its lockspace was not declared as used-by-orphans",
        };
        format!("This run is beyond the fault model: {what}. That breaks assumption {}.", self.id().unwrap_or_default())
    }

    pub(super) fn advice(self) -> Advice {
        match self {
            Self::WriteOutlivedVm | Self::FailedWriteOfVm => {
                Advice::new("End the old writes", explain::settings::NFS_3_LATE_WRITES, None)
            }
            Self::WriteOutlivedBoot => Advice::new(
                "Let a host wait after a reset",
                "It must not join a lockspace until 8 io_timeouts and the watchdog's timeout have passed (140 s by default), \
                 unless the storage has aborted its writes.",
                "write-ends-before-the-reboot",
            ),
            Self::StrayWrite => Advice::new(
                "Use storage on which no write outlives its completion",
                "The storage must abort a write before it fails or is retried on another path. Where it does not, as \
                 with a soft NFS mount, one such write can erase a shared lease, or free the host id of a live owner. \
                 Only exclusive compare-and-write leases outside a resource index keep one owner.",
                None,
            ),
            Self::LateFormat | Self::LateIndexWrite => Advice::new(
                "Let no other host change an index after a change that has not succeeded",
                "That includes each create, delete, update, rebuild and format. First wait until the first host has no \
                 I/O in flight on that disk, or reset it and wait for 8 io_timeouts and the watchdog's timeout \
                 (140 s by default).",
                None,
            ),
            Self::UndeclaredChild => Advice::new(
                "Declare the lockspace as used-by-orphans",
                "After each join, run `sanlock client set_config -s LOCKSPACE -O 1`, and acquire the lease as persistent. \
                 The watchdog then resets a host that loses its storage while it has such a lease.",
                "child-works-on",
            ),
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct OldWrite {
    issued: Instant,
    is_answered: bool,
}

#[derive(Debug, Default)]
pub(super) struct Assumptions {
    writes: BTreeMap<(DiskId, IoId), OldWrite>,
    /// When the write that landed last was issued.
    last_landed: Option<Instant>,
    /// When each host booted last, and whether it has read the disk since.
    boots: BTreeMap<Host, (Instant, bool)>,
    taken: BTreeMap<ResourceIx, Instant>,
    declared: BTreeSet<Host>,
    undeclared_children: BTreeSet<Host>,
    /// The writes of guests that are in flight or have failed.
    of_guests: BTreeMap<u64, VmWrite>,
    /// The last write of each VM that has landed after its failure or after the end of its copy, and when it did.
    late_writes: BTreeMap<Process, (VmWrite, Instant)>,
    of_leases: BTreeMap<ResourceIx, Suspicion>,
    of_host_ids: DeltaWrites,
    of_indices: BTreeMap<Place, IndexWrites>,
}

impl Assumptions {
    pub(super) fn follow(&mut self, setup: &Setup, at: Instant, event: &Event) {
        match *event {
            Event::WriteIssued { host, disk, io, offset, .. } => {
                self.writes.insert((disk, io), OldWrite { issued: at, is_answered: false });
                if let Some(index) = setup.index_at(disk, offset) {
                    self.of_indices.entry(index.place).or_default().issue(at, index, host, io, Place { disk, offset });
                }
            }
            Event::Completed { disk, io, .. } => {
                self.writes.entry((disk, io)).and_modify(|write| write.is_answered = true);
                self.of_indices.values_mut().for_each(|writes| writes.end(disk, io));
            }
            Event::ReadIssued { host, .. } => _ = self.boots.entry(host).and_modify(|(_, has_read)| *has_read = true),
            Event::Landed { host, disk, io, offset, length, .. } => {
                self.land(setup, at, host, io, Place { disk, offset }, length)
            }
            Event::GuestWrites { host, process, write } => {
                self.of_guests.insert(write, VmWrite { host, vm: process, failed: None, ended: None });
            }
            Event::Ended { host, process } => {
                for write in self.of_guests.values_mut().filter(|write| (write.host, write.vm) == (host, process)) {
                    write.ended.get_or_insert(at);
                }
            }
            Event::GuestTold { write, failed: true, .. } => {
                self.of_guests.entry(write).and_modify(|write| write.failed = Some(at));
            }
            Event::GuestTold { write, .. } | Event::GuestLost { write, .. } => _ = self.of_guests.remove(&write),
            Event::GuestLanded { process, write, ghost, .. } => {
                let late =
                    self.of_guests.remove(&write).filter(|write| !ghost && write.failed.or(write.ended).is_some());
                self.late_writes.extend(late.map(|write| (process, (write, at))));
            }
            Event::UseBegins { host, process, resource, lver, mode } => {
                self.taken.insert(resource, at);
                self.of_leases.entry(resource).or_default().add_user((host, process), lver, mode);
            }
            Event::UseEnds { host, process, resource, .. } => {
                self.of_leases.entry(resource).or_default().remove_user((host, process));
            }
            Event::Overwritten { resource, .. } if setup.pool.is_none() => {
                if let Some(broken) = self.behind_format(resource, setup) {
                    self.of_leases.entry(resource).or_default().raise(broken);
                }
            }
            Event::Told {
                host,
                request: Request::SetConfig { setting: Setting::UsedByOrphans, .. },
                result: Ok(_),
                ..
            } => {
                self.declared.insert(host);
                self.undeclared_children.remove(&host);
            }
            Event::Chosen(Action::LeaveChild { host, .. }) if !self.declared.contains(&host) => {
                _ = self.undeclared_children.insert(host)
            }
            Event::Up { host, .. } => {
                self.boots.insert(host, (at, false));
                self.declared.remove(&host);
                self.undeclared_children.remove(&host);
            }
            _ => {}
        }
    }

    fn land(&mut self, setup: &Setup, at: Instant, host: Host, io: IoId, place: Place, length: u64) {
        let Some(&OldWrite { issued, is_answered }) = self.writes.get(&(place.disk, io)) else { return };
        let broken = if is_answered {
            Some(BrokenAssumption::StrayWrite)
        } else if self.boots.get(&host).is_some_and(|(booted, has_read)| *has_read && issued < *booted) {
            Some(BrokenAssumption::WriteOutlivedBoot)
        } else {
            None
        };
        let write = LandedWrite { host, io, place, length, issued, broken };
        if let Some(lockspace) = setup.lockspace_at(place.disk, place.offset) {
            self.of_host_ids.land(at, lockspace, write);
        }
        if let Some(index) = setup.index_at(place.disk, place.offset) {
            self.of_indices.entry(index.place).or_default().land(index, write);
        }
        if let Some(lease) = setup.resource_at(place.disk, place.offset) {
            self.last_landed = Some(issued);
            let suspicion = self.of_leases.entry(lease).or_default();
            suspicion.add_write(place.offset, issued);
            if let Some(broken) = broken {
                suspicion.raise(broken);
            }
        }
    }

    /// Returns the broken assumption that has let an index format this lease just now: the format is late itself, or
    /// relies on outdated entries.
    fn behind_format(&self, lease: ResourceIx, setup: &Setup) -> Option<BrokenAssumption> {
        if self.last_landed < self.taken.get(&lease).copied() {
            return Some(BrokenAssumption::LateFormat);
        }
        let Place { disk, offset } = setup.resource(lease).place;
        self.of_indices.get(&setup.index_at(disk, offset)?.place)?.broken
    }

    /// Returns the late write of a VM whose landing is the violation of a run.
    pub(super) fn late_write_behind(&self, verdict: &Verdict) -> Option<VmWrite> {
        if let Verdict::Violated(violation) = verdict { self.late_write(violation) } else { None }
    }

    fn late_write(&self, violation: &Violation) -> Option<VmWrite> {
        let Some(Subject::Machine(vm)) = violation.subject else { return None };
        let (write, landed) = *self.late_writes.get(&vm)?;
        (violation.symptom == Symptom::TwoCopiesWrite && landed == violation.at).then_some(write)
    }

    /// Returns the assumption that was broken for the lease or for a host of this violation, if there is one.
    pub(super) fn behind(&self, violation: &Violation, setup: &Setup) -> Option<BrokenAssumption> {
        if let Some(write) = self.late_write(violation) {
            return Some(match write.failed {
                Some(_) => BrokenAssumption::FailedWriteOfVm,
                None => BrokenAssumption::WriteOutlivedVm,
            });
        }
        if violation.property == Property::Index {
            return self.of_indices.values().find_map(|writes| writes.broken);
        }
        let lease = match violation.subject {
            Some(Subject::Lease(lease)) => Some(lease),
            Some(Subject::Machine(vm)) if violation.property != Property::Up => setup.vms[usize::from(vm.0)].lease,
            _ => None,
        };
        let has_child = matches!(violation.property, Property::Exclusion | Property::Deadline)
            && violation.hosts.iter().any(|host| self.undeclared_children.contains(host));
        let lockspace = lease.map(|lease| setup.resource(lease).lockspace);
        let concerns_sanlock = lease.is_some() || violation.subject.is_none();
        lease
            .and_then(|lease| self.of_leases.get(&lease)?.behind(violation.property))
            .or(has_child.then_some(BrokenAssumption::UndeclaredChild))
            .or(self.of_host_ids.behind(violation, lockspace, setup).filter(|_| concerns_sanlock))
    }
}
