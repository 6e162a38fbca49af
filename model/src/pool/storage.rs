//! The pool's part of a simulated disk. Offsets count from the beginning of the `xleases` volume.

use crate::setup::{Host, PoolSetup};
use crate::xleases::volume::{Sectors, Shape, Volume, Write};
use sim_disk::{Bytes, Disk, PathId, Platter};
use std::io;
use std::ops::Range;

/// What a host reads there.
#[derive(Debug)]
pub struct View<'a> {
    pool: &'a PoolSetup,
    platter: &'a Platter,
}

impl<'a> View<'a> {
    pub fn new(pool: &'a PoolSetup, disks: &'a [Disk], host: Host) -> View<'a> {
        let platter = disks[usize::from(pool.xleases.disk.0)].platter_of(PathId(host.0));
        View { pool, platter: platter.expect("each host has a path") }
    }
}

impl Volume for View<'_> {
    fn shape(&self) -> Shape {
        self.pool.shape
    }

    fn read(&self, range: Range<u64>) -> io::Result<Sectors> {
        let (first, count) = sectors(self.pool, &range);
        let runs = self.platter.runs(first, count);
        let each = runs.iter().flat_map(|(count, bytes)| std::iter::repeat_n(bytes, *count as usize));
        let each = range.step_by(self.platter.sector_size() as usize).zip(each);
        Ok(each.filter(|(_, bytes)| !bytes.is_empty()).map(|(offset, bytes)| (offset, bytes.clone())).collect())
    }
}

/// Lets a whole write land.
pub fn land(pool: &PoolSetup, platter: &mut Platter, write: &Write) {
    let mut runs: Vec<(u32, Bytes)> = Vec::new();
    for offset in write.range.clone().step_by(platter.sector_size() as usize) {
        let bytes = write.sectors.get(&offset).cloned().unwrap_or_default();
        match runs.last_mut() {
            Some((count, last)) if *last == bytes => *count += 1,
            _ => runs.push((1, bytes)),
        }
    }
    platter.write(sectors(pool, &write.range).0, &runs);
}

/// Returns the first sector of a range on the disk, and how many it has.
fn sectors(pool: &PoolSetup, range: &Range<u64>) -> (u64, u64) {
    let size = u64::from(pool.shape.geometry.sector());
    ((pool.xleases.offset + range.start) / size, (range.end - range.start) / size)
}
