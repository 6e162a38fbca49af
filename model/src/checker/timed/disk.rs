//! The parts of the shared disk that the spaces with time need: the delta leases of the host ids in use, and the leader
//! and host blocks of the only resource. The rest of the disk stays as it was formatted.
//!
//! A slot selects a delta lease, and a block of the resource.

use crate::few::SortFew as _;
use crate::setup::Setup;
use lease_core::api::ReadData;
use lease_core::format::{DeltaLease, HostBlock, Leader, Sector, SectorKind, init};
use lease_core::numbers::{Generation, HostId, Numbers, Stamp};
use std::sync::Arc;

/// The maximum number of host ids in use.
pub(super) const SLOTS: usize = 3;

/// The places of all records, and the contents of the sectors that never change.
#[derive(Debug)]
pub(super) struct Layout {
    /// The host ids in use, ascending.
    pub(super) slots: Vec<HostId>,
    /// The byte offset and the length of the lockspace.
    space: (u64, u64),
    /// The byte offset and the length of the resource, if there is one.
    resource: Option<(u64, u64)>,
    /// The size of a sector, in bytes.
    unit: u32,
    /// The bytes of a delta lease as it was formatted, which every unused host id keeps.
    fresh: Arc<[u8]>,
}

/// The sectors that hosts write: one delta lease for each slot, and the resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Disk {
    pub(super) leases: [Sector; SLOTS],
    pub(super) resource: Resource,
}

/// The disk during a step. Most steps write nothing, so a sector is copied only when it is written.
pub(super) struct Overlay<'a> {
    /// The disk before the step.
    pub(super) before: View<'a>,
    /// The delta leases that the step has written. `None`: as before.
    pub(super) leases: [Option<Box<Sector>>; SLOTS],
    /// The resource, if the step has written one of its sectors.
    pub(super) resource: Option<Box<Resource>>,
}

/// The sectors of a [`Disk`], wherever they are stored.
#[derive(Clone, Copy)]
pub(super) struct View<'a> {
    pub(super) leases: [&'a Sector; SLOTS],
    pub(super) resource: &'a Resource,
}

/// The leader and the host blocks. Empty in a space without a resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Resource {
    /// `Sector::Zero` in a space without a resource.
    pub(super) leader: Sector,
    /// The block of the host id in each slot.
    pub(super) blocks: [HostBlock; SLOTS],
}

impl Layout {
    /// Returns the layout of the setup's first lockspace, with its first resource if `with_resource`, and the freshly
    /// formatted disk.
    pub(super) fn new(setup: &Setup, with_resource: bool) -> (Layout, Disk) {
        let space = &setup.lockspaces[0];
        let unit = space.geometry.sector();
        let ids = setup.hosts.iter().map(|host| host.memberships[0].host_id);
        let mut slots: Vec<HostId> = ids.collect();
        slots.sort_few();
        slots.dedup();
        assert!(slots.len() <= SLOTS, "a world of these has at most {SLOTS} host ids");
        assert_eq!(setup.disks[0].sector_size, unit, "the disk has the sectors of its areas");
        let fresh = space.format.of_delta(DeltaLease::fresh(space.geometry, space.name, space.io_timeout));
        let lease = Sector::Delta { lease: fresh.clone(), bitmap: Box::new(lease_core::format::Bitmap::EMPTY) };
        let area = with_resource.then(|| &setup.resources[0]);
        let leader = area.map_or(Sector::Zero, |area| {
            let runs = init::resource_as(space.format, area.geometry, space.name, area.name, area.num_hosts);
            Sector::decode(SectorKind::Leader, &runs[0].1, unit)
        });
        let layout = Layout {
            slots,
            space: (space.place.offset, space.geometry.align()),
            resource: area.map(|area| (area.place.offset, area.geometry.align())),
            unit,
            fresh: fresh.sector(&lease_core::format::Bitmap::EMPTY),
        };
        let blocks = [HostBlock::default(); SLOTS];
        let leases = std::array::from_fn(|slot| if slot < layout.slots.len() { lease.clone() } else { Sector::Zero });
        (layout, Disk { leases, resource: Resource { leader, blocks } })
    }

    /// Returns the index of a host id among those in use, if it is in use.
    pub(super) fn slot(&self, host: HostId) -> Option<usize> {
        self.slots.iter().position(|slot| *slot == host)
    }

    /// Returns the slots whose delta leases lie in this part of the lockspace, given by byte offset and length.
    pub(super) fn slots_in(&self, offset: u64, length: u64) -> impl Iterator<Item = usize> {
        let unit = u64::from(self.unit);
        let sectors = (offset - self.space.0) / unit..(offset - self.space.0 + length) / unit;
        // The delta lease of host id n is sector n - 1.
        (0..self.slots.len()).filter(move |slot| sectors.contains(&(self.slots[*slot].0 - 1)))
    }

    pub(super) fn is_resource(&self, offset: u64) -> bool {
        self.resource.is_some_and(|(start, length)| (start..start + length).contains(&offset))
    }

    /// Returns the data that a read of these bytes gets from the disk.
    pub(super) fn read(&self, disk: &View<'_>, offset: u64, length: u64) -> ReadData {
        let unit = u64::from(self.unit);
        let mut runs: Vec<(u32, Arc<[u8]>)> = Vec::new();
        // Appends `count` equal sectors. Extends the last run if it has the same bytes.
        let mut push = |count: u64, bytes: Arc<[u8]>| match runs.last_mut() {
            Some((known, last)) if *last == bytes => *known += count as u32,
            _ => runs.push((count as u32, bytes)),
        };
        let (start, in_resource) = match self.resource {
            Some((start, _)) if self.is_resource(offset) => (start, true),
            _ => (self.space.0, false),
        };
        let (mut index, end) = ((offset - start) / unit, (offset - start + length) / unit);
        // After the last host id in use, all sectors are equal up to the end of the area. The 2 allows for the leader
        // and the request record, which come before the blocks of a resource.
        let last_used = self.slots.last().map_or(0, |host| host.0 + 2);
        while index < end {
            let bytes =
                if in_resource { self.resource_sector(disk, index) } else { self.lockspace_sector(disk, index) };
            let count = if index > last_used { end - index } else { 1 };
            push(count, bytes);
            index += count;
        }
        ReadData { unit: self.unit, runs }
    }

    /// Returns the bytes of the lockspace's sector with this index. The sector of an unused host id is as it was
    /// formatted.
    fn lockspace_sector(&self, disk: &View<'_>, index: u64) -> Arc<[u8]> {
        match self.slot(HostId(index + 1)) {
            Some(slot) => disk.leases[slot].encode(),
            None => self.fresh.clone(),
        }
    }

    /// Returns the bytes of the resource's sector with this index: the leader, a block, or zeros.
    fn resource_sector(&self, disk: &View<'_>, index: u64) -> Arc<[u8]> {
        match index {
            0 => disk.resource.leader.encode(),
            // The request record, which no host writes here. The block of host id n is sector n + 1.
            1 => Arc::default(),
            _ => match self.slot(HostId(index - 1)) {
                Some(slot) => disk.resource.blocks[slot].sector(),
                None => Arc::default(),
            },
        }
    }

    /// Decodes the bytes that are written at an offset. Returns the sector that they go to, and its new content.
    pub(super) fn decode_write(&self, offset: u64, bytes: &[u8]) -> (Place, Sector) {
        let unit = u64::from(self.unit);
        if self.is_resource(offset) {
            let index = (offset - self.resource.expect("it lies there").0) / unit;
            // Sector 0 is the leader, and the block of host id n is sector n + 1.
            let kind = if index == 0 { SectorKind::Leader } else { SectorKind::HostBlock(HostId(index - 1)) };
            let place = match index {
                0 => Place::Leader,
                _ => Place::Block(self.slot(HostId(index - 1)).expect("a host writes its own block")),
            };
            return (place, Sector::decode(kind, bytes, self.unit));
        }
        // The delta lease of host id n is sector n - 1.
        let host = HostId((offset - self.space.0) / unit + 1);
        let slot = self.slot(host).expect("a host writes its own delta lease");
        (Place::Lease(slot), Sector::decode(SectorKind::Delta(host), bytes, self.unit))
    }
}

/// A sector that hosts write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Place {
    /// The delta lease in this slot.
    Lease(usize),
    Leader,
    /// The resource's block for the host id in this slot.
    Block(usize),
}

impl Disk {
    pub(super) fn view(&self) -> View<'_> {
        View { leases: self.leases.each_ref(), resource: &self.resource }
    }
}

impl<'a> Overlay<'a> {
    pub(super) fn new(before: View<'a>) -> Overlay<'a> {
        Overlay { before, leases: [const { None }; SLOTS], resource: None }
    }

    /// Returns the sectors as they are after the writes so far.
    pub(super) fn view(&self) -> View<'_> {
        View {
            leases: std::array::from_fn(|slot| self.leases[slot].as_deref().unwrap_or(self.before.leases[slot])),
            resource: self.resource.as_deref().unwrap_or(self.before.resource),
        }
    }

    /// Returns a copy of all sectors, as they are after the writes so far.
    pub(super) fn to_disk(&self) -> Disk {
        let view = self.view();
        Disk { leases: view.leases.map(Sector::clone), resource: view.resource.clone() }
    }

    /// Replaces a sector. Panics if the record does not belong in this place.
    pub(super) fn write(&mut self, place: Place, sector: Sector) {
        match (place, sector) {
            (Place::Lease(slot), sector @ Sector::Delta { .. }) => self.leases[slot] = Some(Box::new(sector)),
            (Place::Leader, sector @ Sector::Leader(_)) => self.resource_mut().leader = sector,
            (Place::Block(slot), Sector::HostBlock(block)) => self.resource_mut().blocks[slot] = block,
            (Place::Block(slot), Sector::Zero) => self.resource_mut().blocks[slot] = HostBlock::default(),
            (place, sector) => panic!("{sector:?} was written to {place:?}"),
        }
    }

    /// Returns the resource for a write. The first call copies it.
    fn resource_mut(&mut self) -> &mut Resource {
        self.resource.get_or_insert_with(|| Box::new(self.before.resource.clone()))
    }
}

impl Resource {
    pub(super) fn leader(&self) -> Option<&Leader> {
        match &self.leader {
            Sector::Leader(leader) => Some(leader),
            _ => None,
        }
    }

    /// Removes the data that no later acquire evaluates. Must only be called while no I/O of the resource is in flight.
    ///
    /// Ballots are only held for versions after the leader's, and no block has such a version yet. So the blocks decide
    /// nothing. There is one exception: the owner's block, if another host completed the ballot and wrote the leader.
    /// Of a free leader, only its version matters, and that it is free.
    pub(super) fn forget(&mut self) {
        let Sector::Leader(leader) = &mut self.leader else { return };
        if leader.timestamp.is_free() {
            (leader.owner_id, leader.write_id) = (HostId::NONE, HostId::NONE);
            (leader.owner_generation, leader.write_generation) = (Generation(0), Generation(0));
            leader.write_timestamp = Stamp::FREE;
        }
        // The owner wrote the leader itself, or the leader is free and both ids were cleared above.
        if leader.write_id == leader.owner_id {
            self.blocks = [HostBlock::default(); SLOTS];
        }
    }

    pub(super) fn has_blocks(&self) -> bool {
        self.blocks.iter().any(|block| *block != HostBlock::default())
    }

    /// Visits the numbers in the leader and in the block of each host id in `slots`, if there is a resource.
    pub(super) fn visit(&mut self, slots: &[HostId], numbers: &mut dyn Numbers) {
        if self.leader == Sector::Zero {
            return;
        }
        self.leader.visit_at(SectorKind::Leader, numbers);
        for (block, host) in self.blocks.iter_mut().zip(slots) {
            block.visit_of(*host, numbers);
        }
    }
}
