//! Connects the tasks of the storage pool to a simulated disk: reads and writes the `xleases` volume, which contains
//! the leases of virtual machines, and the metadata after it. Offsets count from the beginning of that volume.

use crate::setup::{Host, PoolSetup};
use crate::xleases::volume::{Sectors, Shape, Volume, Write};
use sim_disk::{Bytes, Disk, PathId, Platter};
use std::io;
use std::ops::Range;

/// The `xleases` volume as one host reads it.
#[derive(Debug)]
pub struct View<'a> {
    pool: &'a PoolSetup,
    /// The copy of the disk that the host's path leads to. Hosts see different copies after a mirror has split.
    platter: &'a Platter,
}

impl<'a> View<'a> {
    /// Returns the volume as `host` would read it now.
    pub fn new(pool: &'a PoolSetup, disks: &'a [Disk], host: Host) -> View<'a> {
        let platter = disks[usize::from(pool.xleases.disk.0)].platter_of(PathId(host.0));
        View { pool, platter: platter.expect("each host has a path") }
    }
}

impl Volume for View<'_> {
    fn shape(&self) -> Shape {
        self.pool.shape
    }

    /// Returns the sectors of the range that are not zero on the platter, by their offset in the volume.
    fn read(&self, range: Range<u64>) -> io::Result<Sectors> {
        let (first, count) = sector_span(self.pool, &range);
        // A run is a number of equal sectors, and their bytes. Sectors of zeros have no bytes.
        let runs = self.platter.runs(first, count);
        let (size, mut next, mut nonzero) = (self.platter.sector_size(), range.start, Vec::new());
        for (count, bytes) in &runs {
            let run = next..next + u64::from(*count) * u64::from(size);
            next = run.end;
            if !bytes.is_empty() {
                nonzero.extend(run.step_by(size as usize).map(|offset| (offset, bytes.clone())));
            }
        }
        Ok(nonzero.into_iter().collect())
    }
}

/// Puts a whole write on the platter. The sectors of `write.range` that `write.sectors` lacks become zeros.
pub fn land(pool: &PoolSetup, platter: &mut Platter, write: &Write) {
    // The platter takes runs of equal sectors. `push` appends sectors, and extends the last run if it can.
    let mut runs: Vec<(u32, Bytes)> = Vec::new();
    let mut push = |sectors: u64, bytes: &Bytes| match runs.last_mut() {
        _ if sectors == 0 => {}
        Some((count, last)) if last == bytes => *count += sectors as u32,
        _ => runs.push((sectors as u32, bytes.clone())),
    };
    let (size, zeros, mut next) = (u64::from(platter.sector_size()), Bytes::default(), write.range.start);
    for (offset, bytes) in write.sectors.range(write.range.clone()) {
        push((offset - next) / size, &zeros);
        push(1, bytes);
        next = offset + size;
    }
    push((write.range.end - next) / size, &zeros);
    platter.write(sector_span(pool, &write.range).0, &runs);
}

/// Converts a range of bytes in the volume to its first sector on the disk and its number of sectors.
fn sector_span(pool: &PoolSetup, range: &Range<u64>) -> (u64, u64) {
    let size = u64::from(pool.shape.geometry.sector());
    ((pool.xleases.offset + range.start) / size, (range.end - range.start) / size)
}
