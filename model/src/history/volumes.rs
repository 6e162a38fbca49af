//! I-LV and I-VG: no write reaches a volume, or the metadata of a group, after another host has opened it.
//!
//! These invariants judge by what lands. A host that is fenced, or has lost its path, may go on believing that it has a
//! volume. That does no harm until one of its writes arrives. A *use* is what a host has open, or a write in flight.
//! When another host opens the same thing, that supersedes the use, unless both share it.
//!
//! Hosts that share a volume may both write, unless it is the disk of a VM. Both have that disk in a live migration, but
//! the target writes only after the source. So a shared use is *overwritten* by the first write of a later one.
//!
//! A conversion to shared counts from before its request. If it fails, the host goes back to exclusive within the same
//! command. That is no new claim, so it supersedes no other use. Neither does a host that was fenced between its lock
//! and its activation. In both cases, the host's own use is the superseded one.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::lvm::{LvmStep, WriteStage};
use crate::setup::{Host, LockKind, ResourceIx, Setup};
use lease_core::api::{DiskId, Mode};

pub(super) const EVENTS: Kinds =
    Kinds::of(&[Kind::Lvm, Kind::VolumeWrite, Kind::WriteAccess, Kind::GuestLost, Kind::Down]);

/// The uses of all volumes and metadata.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Volumes {
    uses: Vec<Use>,
    /// The hosts that have lost their key, each with the disk.
    fenced: Vec<(Host, DiskId)>,
    /// The locks of the volumes that are disks of VMs.
    vm_disks: Vec<ResourceIx>,
}

/// A write that has reached a shared volume after a write of a host that had activated it later.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct SharedWrite {
    pub at: Instant,
    pub lock: ResourceIx,
    pub host: Host,
    pub other: Host,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Use {
    host: Host,
    lock: ResourceIx,
    mode: Mode,
    /// The number of the write. `None`: the host has the volume or the metadata open.
    write: Option<u64>,
    opened_at: Instant,
    /// The first host that has superseded the use, and when.
    superseded: Option<(Host, Instant)>,
    /// The first host that has overwritten the use, and when that host opened the volume.
    overwritten: Option<(Host, Instant)>,
    /// Whether the command that runs has changed the mode to shared.
    converts: bool,
}

impl Volumes {
    /// Creates the uses before a run in which these locks are those of disks of VMs.
    #[doc(hidden)]
    pub fn with_vm_disks(vm_disks: Vec<ResourceIx>) -> Volumes {
        Volumes { vm_disks, ..Volumes::default() }
    }

    /// Follows the uses, and checks each write that lands.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        self.follow(at, event, facts.setup).map_or(Ok(()), |(write, by)| Err(two_writers(at, write, by, facts).into()))
    }

    /// Follows the uses outside a history, to count harm. Returns the lock of the volume or the metadata if the event
    /// is a write that lands after another host has opened it.
    pub fn written_twice(&mut self, at: Instant, event: &Event, setup: &Setup) -> Option<ResourceIx> {
        self.follow(at, event, setup).map(|(write, _)| write.lock)
    }

    /// Does what [`Volumes::written_twice`] does, but returns the other host, and since when the uses conflict.
    pub fn superseded_by(&mut self, at: Instant, event: &Event, setup: &Setup) -> Option<(Host, Instant)> {
        self.follow(at, event, setup).map(|(_, by)| by)
    }

    /// Follows the uses, to count harm. Returns a write of an overwritten use that lands, whatever the volume is for.
    pub(crate) fn shared_write(&mut self, at: Instant, event: &Event, setup: &Setup) -> Option<SharedWrite> {
        let write = self.landed_write(at, event, setup)?;
        let (other, _) = write.overwritten?;
        Some(SharedWrite { at, lock: write.lock, host: write.host, other })
    }

    /// Follows the uses. If a write lands that must not, returns it, with the other host and the time of its claim.
    fn follow(&mut self, at: Instant, event: &Event, setup: &Setup) -> Option<(Use, (Host, Instant))> {
        let write = self.landed_write(at, event, setup)?;
        let overwritten = write.overwritten.filter(|_| self.vm_disks.contains(&write.lock));
        Some((write, write.superseded.or(overwritten)?))
    }

    /// Follows the uses, and returns the write that lands with this event.
    fn landed_write(&mut self, at: Instant, event: &Event, setup: &Setup) -> Option<Use> {
        match *event {
            Event::Lvm { host, step: LvmStep::Open { lock, mode } } => self.open(at, host, lock, mode, setup),
            Event::WriteAccess { host, disk, may_write } => {
                self.fenced.retain(|other| *other != (host, disk));
                self.fenced.extend((!may_write).then_some((host, disk)));
            }
            Event::Lvm { host, step: LvmStep::Close { lock } } => self.uses.retain(|it| !it.is_open(host, lock)),
            Event::Lvm { host, step: LvmStep::End { .. } } => {
                self.uses.iter_mut().filter(|it| it.host == host).for_each(|it| it.converts = false);
            }
            Event::Down { host, .. } => self.uses.retain(|it| it.host != host || it.write.is_some()),
            Event::VolumeWrite { host, lock, write, stage: WriteStage::Issued } => {
                let open = self.uses.iter().find(|it| it.is_open(host, lock)).copied();
                self.uses.extend(open.map(|open| Use { write: Some(write), ..open }));
            }
            Event::VolumeWrite { write, .. } | Event::GuestLost { write, .. } => {
                let index = self.uses.iter().position(|it| it.write == Some(write))?;
                let ended = self.uses.remove(index);
                if let Event::VolumeWrite { stage: WriteStage::Landed, .. } = event {
                    self.overwrite_earlier(ended);
                    return Some(ended);
                }
            }
            _ => {}
        }
        None
    }

    /// Notes that a write has landed on a volume that other hosts have shared for longer.
    fn overwrite_earlier(&mut self, write: Use) {
        for other in &mut self.uses {
            let is_earlier = other.lock == write.lock && other.host != write.host && other.opened_at <= write.opened_at;
            if is_earlier && (other.mode, write.mode) == (Mode::Shared, Mode::Shared) {
                other.overwritten.get_or_insert((write.host, write.opened_at));
            }
        }
    }

    /// Notes that a host opens something or changes its mode, and supersedes the uses of other hosts that conflict.
    fn open(&mut self, at: Instant, host: Host, lock: ResourceIx, mode: Mode, setup: &Setup) {
        let is_fenced = self.fenced.contains(&(host, setup.lvm.lock(lock).place.disk));
        let own = self.uses.iter().find(|it| it.is_open(host, lock)).copied();
        let yields = is_fenced || own.is_some_and(|it| it.converts);
        let is_new_claim = !yields && (own.is_none() || mode == Mode::Exclusive);
        let conflicts =
            |it: &Use| it.lock == lock && it.host != host && (it.mode, mode) != (Mode::Shared, Mode::Shared);
        let rival =
            self.uses.iter().find(|it| yields && conflicts(it) && it.superseded.is_none()).map(|it| (it.host, at));
        for other in self.uses.iter_mut().filter(|it| it.lock == lock) {
            if other.host == host {
                (other.mode, other.converts) = (mode, mode == Mode::Shared);
                other.superseded = other.superseded.or(rival);
            } else if is_new_claim && conflicts(other) {
                other.superseded.get_or_insert((host, at));
            }
        }
        if own.is_none() {
            self.uses.push(Use {
                host,
                lock,
                mode,
                write: None,
                opened_at: at,
                superseded: rival,
                overwritten: None,
                converts: false,
            });
        }
    }
}

impl Use {
    fn is_open(&self, host: Host, lock: ResourceIx) -> bool {
        (self.host, self.lock, self.write) == (host, lock, None)
    }
}

/// Returns the violation for a write that has landed although `other` has opened its target `since`.
fn two_writers(at: Instant, write: Use, (other, since): (Host, Instant), facts: &Facts<'_>) -> Violation {
    let lock = facts.setup.lvm.lock(write.lock);
    let (symptom, opened) = match lock.kind {
        LockKind::Volume => (Symptom::TwoHostsWriteVolume, "activated it"),
        LockKind::Metadata | LockKind::Global => (Symptom::TwoCommandsChangeGroup, "began to change it"),
    };
    let (writer, seconds) = (facts.label(write.host), at.micros_since(since) / 1_000_000);
    let what =
        format!("a write of {writer} reaches {} {seconds} s after {} {opened}", lock.subject(), facts.label(other));
    Violation::new(symptom, at, &[write.host, other], what).by(write.host).about(write.lock)
}
