//! Visitors for all numbers of a world that grow for ever: times, stamps, generations, versions and ballot numbers. The
//! caller may replace each number, for example to shift all times.
//!
//! Each host time belongs to one host, but the records on disk belong to none. So there is one visitor for a host, one
//! for a disk, and one for the whole world. True times, which are those of the simulation, belong to the world itself
//! and have a separate visitor.

use super::World;
use crate::instant::Instant;
use crate::setup::{Host, Setup};
use lease_core::api::DiskId;
use lease_core::format::{Sector, SectorKind};
use lease_core::numbers::{Numbers, Visit};

impl World {
    /// Visits the numbers of a host: its clock, its engine, the pending wake-ups, wdmd's table, and the versions that
    /// its processes use.
    pub fn visit_host(&mut self, host: Host, numbers: &mut dyn Numbers) {
        let index = usize::from(host.0);
        numbers.time(&mut self.clocks[index].from_host);
        let state = &mut self.hosts[index];
        if let Some(engine) = &mut state.engine {
            engine.visit(numbers);
        }
        state.wakes.visit(numbers);
        if let Some(wdmd) = &mut state.wdmd {
            wdmd.visit(numbers);
        }
        for process in state.processes.iter_mut().flatten() {
            for used in &mut process.uses {
                numbers.lver(&mut used.lver);
            }
        }
        // The inbox contains requests, exits and answers of wdmd. Apart from versions in requests, nothing in them
        // grows.
    }

    /// Visits the numbers in all records of a disk: in what is stored, in its snapshots, and in the I/Os in flight.
    pub fn visit_disk(&mut self, disk: DiskId, numbers: &mut dyn Numbers) {
        let setup = &self.setup;
        let contents = self.storage.disk_mut(disk);
        let sector_size = contents.sector_size();
        // The closure returns the new bytes of a sector, or `None` to leave it. A sector of zeros has no numbers.
        contents.rewrite(&mut |sector, bytes| {
            if bytes.is_empty() {
                return None;
            }
            let kind = kind_at(setup, disk, sector * u64::from(sector_size))?;
            let before = Sector::decode(kind, bytes, sector_size);
            let mut after = before.clone();
            after.visit_at(kind, numbers);
            (after != before).then(|| {
                self.history.forget_disks();
                after.encode()
            })
        });
    }

    /// Visits each true time: the present, and every time that the world stores. Drops the history's cached deadlines,
    /// because the visitor may move the clocks.
    pub fn visit_instants(&mut self, instants: &mut dyn FnMut(&mut Instant)) {
        self.history.forget_deadlines();
        instants(&mut self.now);
        for clock in &mut self.clocks {
            instants(&mut clock.from_true);
        }
        self.storage.visit_instants(instants);
        self.guests.visit_instants(instants);
        for state in &mut self.hosts {
            state.device.visit_instants(instants);
            for (_, since) in &mut state.stalled {
                instants(since);
            }
            for wake in state.wakes.iter_mut() {
                instants(&mut wake.from);
                instants(&mut wake.until);
            }
            // If nothing is due, the time is `Instant::NEVER`, which must stay.
            if state.horizon.1.is_some() {
                instants(&mut state.horizon.0);
            }
        }
        self.hosts().for_each(|host| self.note_horizon(host));
    }
}

impl Visit for World {
    /// Visits the numbers of all hosts, and then those of all disks.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        for host in self.hosts() {
            self.visit_host(host, numbers);
        }
        for index in 0..self.disks().len() {
            self.visit_disk(DiskId(index as u8), numbers);
        }
    }
}

/// Returns the kind of record that begins at this byte. `None`: no record begins there. If the sectors of the disk are
/// smaller than the sectors of the area, a record covers several of them, and the first contains all its numbers.
fn kind_at(setup: &Setup, disk: DiskId, offset: u64) -> Option<SectorKind> {
    let (area, kind) = setup.record_at(disk, offset)?;
    let (place, geometry) = setup.bounds(area);
    (offset - place.offset).is_multiple_of(u64::from(geometry.sector())).then_some(kind)
}
