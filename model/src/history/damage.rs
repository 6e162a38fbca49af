//! The places at which a daemon may read what it has no reason to expect: *damage* is what no daemon wrote there, and
//! *twins* are hosts that write to the same sectors.

use super::facts::{Area, Facts};
use crate::action::Action;
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, IndexSetup, LockspaceIx, Setup};
use lease_core::api::{DiskId, Place};
use sim_disk::{Disk, IoId, Landing, Op, Sampling};
use std::collections::{BTreeMap, BTreeSet};

/// Whether the event may change a disk in another way than a daemon has asked for, or falsify what is read from it.
#[inline(always)]
pub(super) fn is_damage(event: &Event) -> bool {
    matches!(
        event,
        Event::Chosen(
            Action::Sample { sampling: Sampling::Stale { .. }, .. }
                | Action::Land {
                    landing: Landing::Rotten { .. }
                        | Landing::Misdirected { .. }
                        | Landing::Torn { .. }
                        | Landing::TornTail { .. },
                    ..
                }
                | Action::Rollback { .. }
                | Action::SplitOff { .. }
                | Action::Edit { .. }
        )
    )
}

/// Whether a write of one sector is torn behind both the old and the new record, so that the sector holds one of them.
fn leaves_record_intact(disk: &Disk, io: IoId, torn_at: u64) -> bool {
    let Ok(Op::Write { start, runs }) = disk.io(io).map(|io| io.op()) else { return false };
    let ends_before = |sector: &[u8]| sector.iter().skip(torn_at as usize).all(|byte| *byte == 0);
    matches!(&runs[..], [(1, new)] if ends_before(new)) && ends_before(disk.platter().sector(*start))
}

/// The damaged parts of the disks. They stay so to the end of the run.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Damage {
    /// When each area was damaged last.
    areas: BTreeMap<Area, Instant>,
    /// Where each index begins whose entries, private lease or resources are damaged.
    indices: BTreeSet<Place>,
}

impl Damage {
    /// At the start, the leases that an index has yet to create are not formatted.
    pub(super) fn new(setup: &Setup) -> Damage {
        let missing = (0..).zip(&setup.resources).filter(|(_, lease)| setup.is_in_slot_of_index(lease.place));
        let areas =
            missing.map(|(lease, _)| (Area::Resource(crate::setup::ResourceIx(lease)), Instant::START)).collect();
        Damage { areas, indices: BTreeSet::new() }
    }

    /// Notes what an event damages. An action has not been carried out yet, so the disk still has its I/O.
    #[cold]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) {
        let mut mark = |disk: DiskId, (first, count): (u64, u64)| {
            let size = u64::from(facts.disks[usize::from(disk.0)].sector_size());
            self.mark(at, Place { disk, offset: first * size }, count * size, facts.setup);
        };
        let whole = |disk: DiskId| (0, facts.disks[usize::from(disk.0)].platter().sectors());
        let sectors_of = |disk: DiskId, io: IoId| {
            facts.disks[usize::from(disk.0)].io(io).map_or(whole(disk), |io| (io.start(), io.count()))
        };
        match *event {
            Event::Chosen(Action::Sample { disk, io, sampling: Sampling::Stale { from, count, .. } }) => {
                mark(disk, (sectors_of(disk, io).0 + from, count));
            }
            Event::Chosen(Action::Land {
                disk,
                io,
                landing: Landing::Torn { bytes } | Landing::TornTail { bytes },
            }) if leaves_record_intact(&facts.disks[usize::from(disk.0)], io, bytes) => {}
            Event::Chosen(Action::Land { disk, io, landing }) => {
                let (first, count) = sectors_of(disk, io);
                mark(disk, (first, count));
                if let Landing::Misdirected { start } = landing {
                    mark(disk, (start, count));
                }
            }
            Event::Chosen(Action::Rollback { disk } | Action::SplitOff { disk, .. }) => mark(disk, whole(disk)),
            Event::Chosen(Action::Edit { disk, offset, .. }) => self.mark(at, Place { disk, offset }, 1, facts.setup),
            Event::Overwritten { resource, .. } => _ = self.areas.insert(Area::Resource(resource), at),
            _ => {}
        }
    }

    /// Notes that `length` bytes at this place are damaged.
    pub(super) fn mark(&mut self, at: Instant, place: Place, length: u64, setup: &Setup) {
        self.areas.extend(setup.areas_within(place, length).map(|area| (area, at)));
        let overlaps = |index: &&IndexSetup| {
            index.place.disk == place.disk
                && index.place.offset < place.offset + length
                && place.offset < index.place.offset + index.length()
        };
        self.indices.extend(setup.indices.iter().filter(overlaps).map(|index| index.place));
    }

    /// Whether any area is damaged.
    #[inline]
    pub(super) fn has_areas(&self) -> bool {
        !self.areas.is_empty()
    }

    /// Whether an area is damaged, or the lockspace to which it belongs: its records decide who may own a resource.
    #[inline]
    pub(super) fn touches(&self, area: Area, setup: &Setup) -> bool {
        self.has_areas() && (self.areas.contains_key(&area) || self.last_in(lockspace_of(area, setup)).is_some())
    }

    /// Whether an index is damaged, or its lockspace.
    pub(super) fn touches_index(&self, index: &IndexSetup) -> bool {
        self.indices.contains(&index.place) || self.last_in(index.lockspace).is_some()
    }

    /// Returns when the records of a lockspace were damaged last. `None`: never.
    pub(super) fn last_in(&self, lockspace: LockspaceIx) -> Option<Instant> {
        self.areas.get(&Area::Lockspace(lockspace)).copied()
    }
}

/// The hosts that have the same host id as another host, each with the lockspace.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Twins(BTreeSet<(Host, LockspaceIx)>);

impl Twins {
    pub(super) fn new(setup: &Setup) -> Twins {
        let mut twins = BTreeSet::new();
        let hosts = || (0..=u8::MAX).map(Host).zip(&setup.hosts);
        for (host, mine) in hosts() {
            for (other, theirs) in hosts().take(usize::from(host.0)) {
                for member in &mine.memberships {
                    let key = (member.lockspace, member.host_id);
                    if theirs.memberships.iter().any(|it| (it.lockspace, it.host_id) == key) {
                        twins.extend([(host, member.lockspace), (other, member.lockspace)]);
                    }
                }
            }
        }
        Twins(twins)
    }

    /// Whether a host has a twin in the lockspace to which an area belongs.
    #[inline]
    pub(super) fn contains(&self, host: Host, area: Area, setup: &Setup) -> bool {
        !self.0.is_empty() && self.0.contains(&(host, lockspace_of(area, setup)))
    }
}

fn lockspace_of(area: Area, setup: &Setup) -> LockspaceIx {
    match area {
        Area::Lockspace(lockspace) => lockspace,
        Area::Resource(resource) => setup.resource(resource).lockspace,
    }
}
