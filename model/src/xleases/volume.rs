//! The storage under the operations on oVirt's `xleases` volume: a trait to read a volume, the writes that an operation
//! plans, and a volume in memory.

use lease_core::format::Geometry;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::sync::Arc;

/// A sector of zeros, of the largest size.
static ZEROS: [u8; 4096] = [0; 4096];

/// Sectors by their byte offset, without the zeros at their end. A sector that is missing contains only zeros.
pub type Sectors = BTreeMap<u64, Arc<[u8]>>;

/// The sizes of a volume.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Shape {
    /// The sizes of a sector and of a slot, which is the space for one lease.
    pub geometry: Geometry,
    /// In bytes.
    pub size: u64,
    /// Whether a write beyond the end extends it: true of a file, but not of a device.
    pub grows: bool,
}

/// A volume that can be read.
pub trait Volume {
    /// Returns the sizes of the volume.
    fn shape(&self) -> Shape;

    /// Returns the sectors of a range that are not zero.
    ///
    /// # Errors
    ///
    /// If the storage cannot be read.
    fn read(&self, range: Range<u64>) -> io::Result<Sectors>;
}

/// One write. Each sector lands whole or not at all, in any order.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Write {
    /// What the write is for, such as "the record".
    pub subject: &'static str,
    /// The offsets of the bytes that the write replaces.
    pub range: Range<u64>,
    /// The new content of that range.
    pub sectors: Sectors,
}

impl Write {
    /// Returns a write of `bytes` at `offset`, padded with zeros to whole sectors. `subject` says what it is for.
    pub fn new(subject: &'static str, geometry: Geometry, offset: u64, bytes: &[u8]) -> Write {
        let size = geometry.sector() as usize;
        let sectors = (offset..).step_by(size).zip(bytes.chunks(size)).filter_map(|(offset, sector)| {
            // Trims the zeros at the end, and leaves out a sector of zeros. Comparing a whole sector with zeros is
            // faster than searching for its last byte that is not zero.
            let last = if ZEROS.starts_with(sector) { None } else { sector.iter().rposition(|byte| *byte != 0) };
            last.map(|last| (offset, Arc::from(&sector[..=last])))
        });
        Write { subject, range: offset..offset + bytes.len().next_multiple_of(size) as u64, sectors: sectors.collect() }
    }
}

/// Returns the content of a range as plain bytes: these sectors, which must all lie in it, and zeros between them.
pub fn bytes_of(range: &Range<u64>, sectors: &Sectors) -> Vec<u8> {
    let mut bytes = vec![0; (range.end - range.start) as usize];
    for (offset, sector) in sectors {
        bytes[(offset - range.start) as usize..][..sector.len()].copy_from_slice(sector);
    }
    bytes
}

/// A volume in memory.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Memory {
    /// Its sizes.
    pub shape: Shape,
    /// Its content.
    pub sectors: Sectors,
}

impl Memory {
    /// Lets the whole write land. A volume that grows is extended to the end of the write.
    pub fn write(&mut self, write: &Write) {
        self.changed_by(write).into_iter().for_each(|offset| self.land(write, offset));
        if self.shape.grows {
            self.shape.size = self.shape.size.max(write.range.end);
        }
    }

    /// Returns the offsets of the sectors that a write would change.
    pub fn changed_by(&self, write: &Write) -> BTreeSet<u64> {
        let offsets = self.sectors.range(write.range.clone()).chain(&write.sectors).map(|(offset, _)| *offset);
        offsets.filter(|offset| self.sectors.get(offset) != write.sectors.get(offset)).collect()
    }

    /// Lets the sector of a write at `offset` land. If the write has only zeros there, the stored sector is removed.
    pub fn land(&mut self, write: &Write, offset: u64) {
        match write.sectors.get(&offset) {
            Some(sector) => self.sectors.insert(offset, Arc::clone(sector)),
            None => self.sectors.remove(&offset),
        };
    }
}

impl Volume for Memory {
    fn shape(&self) -> Shape {
        self.shape
    }

    fn read(&self, range: Range<u64>) -> io::Result<Sectors> {
        Ok(self.sectors.range(range).map(|(offset, sector)| (*offset, Arc::clone(sector))).collect())
    }
}
