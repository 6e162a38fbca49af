//! The *platter*: the durable contents of a simulated disk.
//!
//! A *run* is a number of equal sectors, and an *extent* is a run with its place. The platter stores its sectors as
//! extents, and the bytes of each sector without their trailing zeros, because a lease area is mostly zeros and equal
//! records.

use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;

/// The bytes of a sector without trailing zeros. A sector of zeros is empty. [`sector`] creates such a value.
pub type Bytes = Arc<[u8]>;

/// A run of equal sectors: their number, and the bytes of each.
pub type Run = (u32, Bytes);

/// Returns the bytes of a sector in the form in which they are stored: without trailing zeros.
pub fn sector(bytes: &[u8]) -> Bytes {
    let length = bytes.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
    if length == 0 { Bytes::default() } else { Bytes::from(&bytes[..length]) }
}

/// A run of equal sectors with its place on the platter.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Extent {
    /// The first sector.
    pub start: u64,
    /// The number of sectors.
    pub count: u64,
    /// The bytes of each sector.
    pub bytes: Bytes,
}

impl Extent {
    /// The first sector after this extent.
    pub fn end(&self) -> u64 {
        self.start + self.count
    }
}

/// The durable contents of a disk. Equal contents are equal values. A clone shares all data until one of the two is
/// written.
///
/// The extents cover the whole platter in order. None of them is empty, and neighbours differ.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Platter {
    /// Bytes of a sector.
    sector_size: u32,
    /// The number of sectors.
    sectors: u64,
    extents: Arc<Vec<Extent>>,
}

impl Platter {
    /// Creates a platter of zeros.
    ///
    /// # Panics
    ///
    /// If either number is zero, or if the size in bytes does not fit into 64 bits.
    pub fn new(sector_size: u32, sectors: u64) -> Platter {
        assert!(sector_size > 0, "a sector has bytes");
        assert!(sectors > 0, "a platter has sectors");
        assert!(sectors.checked_mul(u64::from(sector_size)).is_some(), "a platter's size in bytes fits 64 bits");
        let extents = Arc::new(vec![Extent { start: 0, count: sectors, bytes: Bytes::from([]) }]);
        Platter { sector_size, sectors, extents }
    }

    /// The size of a sector, in bytes.
    #[inline]
    pub fn sector_size(&self) -> u32 {
        self.sector_size
    }

    /// The number of sectors.
    #[inline]
    pub fn sectors(&self) -> u64 {
        self.sectors
    }

    /// The size of the platter, in bytes.
    pub fn size(&self) -> u64 {
        self.sectors * u64::from(self.sector_size)
    }

    /// The bytes of one sector, without trailing zeros.
    ///
    /// # Panics
    ///
    /// If there is no such sector.
    pub fn sector(&self, sector: u64) -> &Bytes {
        self.assert_in_range(sector, 1);
        &self.extents[self.index_of(sector)].bytes
    }

    /// All extents, in order.
    pub fn extents(&self) -> impl ExactSizeIterator<Item = &Extent> {
        self.extents.iter()
    }

    /// Returns the `count` sectors from `start` on as runs. Neighbouring runs differ, unless a run would have more
    /// sectors than a `u32` can count.
    ///
    /// # Panics
    ///
    /// If a sector lies beyond the end of the platter.
    pub fn runs(&self, start: u64, count: u64) -> Vec<Run> {
        self.assert_in_range(start, count);
        if count == 0 {
            return Vec::new();
        }
        let (first, last) = self.extent_indices(start, count);
        let mut runs = Vec::with_capacity(last - first + 1);
        for extent in &self.extents[first..=last] {
            // The part of the extent that was asked for. It needs several runs only if a `u32` cannot count it.
            let mut left = extent.end().min(start + count) - extent.start.max(start);
            while left > 0 {
                let length = u32::try_from(left).unwrap_or(u32::MAX);
                runs.push((length, extent.bytes.clone()));
                left -= u64::from(length);
            }
        }
        runs
    }

    /// Overwrites sectors with `runs`, beginning at sector `start`.
    ///
    /// # Panics
    ///
    /// If a sector lies beyond the end of the platter, or has more bytes than a sector of this platter.
    pub fn write(&mut self, start: u64, runs: &[Run]) {
        // Sectors are stored without trailing zeros, so that equal contents are equal values.
        if runs.iter().any(|(_, bytes)| bytes.last() == Some(&0)) {
            return self.write(start, &trimmed(runs));
        }
        assert!(
            runs.iter().all(|(_, bytes)| bytes.len() <= self.sector_size as usize),
            "a sector's bytes fit a sector"
        );
        let count = runs.iter().map(|&(count, _)| u64::from(count)).sum();
        self.assert_in_range(start, count);
        if count == 0 {
            return;
        }
        let (first, last) = self.extent_indices(start, count);
        // Two shortcuts for one run within one extent: it changes nothing, or it replaces exactly that extent and
        // cannot be merged with a neighbour.
        if let [(_, bytes)] = runs
            && first == last
        {
            let extent = &self.extents[first];
            if extent.bytes == *bytes {
                return; // The extents stay shared with clones.
            }
            let differs = |neighbour: Option<&Extent>| neighbour.is_none_or(|neighbour| neighbour.bytes != *bytes);
            let before = first.checked_sub(1).and_then(|before| self.extents.get(before));
            if extent.count == count && differs(before) && differs(self.extents.get(first + 1)) {
                Arc::make_mut(&mut self.extents)[first].bytes = bytes.clone();
                return;
            }
        }
        self.replace_extents(start, runs, first, last, count);
    }

    /// Carries out the general case of a write of `runs`, which have `count` sectors, at sector `start`. Replaces the
    /// extents that the write touches, whose indices are `first` to `last`. Also replaces both neighbours, because the
    /// new data may be equal to them and must then be merged.
    fn replace_extents(&mut self, start: u64, runs: &[Run], first: usize, last: usize, count: u64) {
        let end = start + count;
        let low = first.saturating_sub(1);
        let high = (last + 1).min(self.extents.len() - 1);
        let mut new: Vec<Extent> = Vec::with_capacity(runs.len() + 4);
        // Appends the sectors from `start` to before `end`, merged with the last extent if their bytes are equal.
        let mut push = |start: u64, end: u64, bytes: &Bytes| {
            if start >= end {
                return;
            }
            match new.last_mut() {
                Some(before) if before.bytes == *bytes => before.count = end - before.start,
                // Allocate a new empty value. `Bytes::default()` has one reference count for the whole process, for
                // which the threads of a campaign would compete.
                _ if bytes.is_empty() => new.push(Extent { start, count: end - start, bytes: Bytes::from([]) }),
                _ => new.push(Extent { start, count: end - start, bytes: bytes.clone() }),
            }
        };
        // Collect what stays before the write, the write itself, and what stays after it.
        for extent in &self.extents[low..=first] {
            push(extent.start, extent.end().min(start), &extent.bytes);
        }
        let mut at = start;
        for (count, bytes) in runs {
            push(at, at + u64::from(*count), bytes);
            at += u64::from(*count);
        }
        for extent in &self.extents[last..=high] {
            push(extent.start.max(end), extent.end(), &extent.bytes);
        }
        // If nothing changes, the extents stay shared with clones.
        if self.extents[low..=high] != new[..] {
            Arc::make_mut(&mut self.extents).splice(low..=high, new);
        }
    }

    /// Overwrites bytes, beginning at byte `offset` of the platter. They need not begin or end at the border of a
    /// sector.
    ///
    /// # Panics
    ///
    /// If a byte lies beyond the end of the platter.
    pub fn edit(&mut self, offset: u64, bytes: &[u8]) {
        let fits = offset.checked_add(bytes.len() as u64).is_some_and(|end| end <= self.size());
        assert!(fits, "{} bytes at byte {offset} lie on a platter of {} bytes", bytes.len(), self.size());
        let size = self.sector_size as usize;
        let first = offset / u64::from(self.sector_size);
        let mut skip = (offset % u64::from(self.sector_size)) as usize;
        let mut rest = bytes;
        let mut runs = Vec::with_capacity(bytes.len() / size + 2);
        // Build one new sector in each round. Only the first one can have bytes to skip, and a sector that is covered
        // in part keeps its other bytes.
        while !rest.is_empty() {
            let (part, later) = rest.split_at(rest.len().min(size - skip));
            let covers_sector = part.len() == size;
            let old = self.sector(first + runs.len() as u64);
            runs.push((1, if covers_sector { sector(part) } else { overlaid(old, skip, part, part.len()) }));
            (rest, skip) = (later, 0);
        }
        self.write(first, &runs);
    }

    /// Flips one bit. Bit 0 is the lowest bit of the first byte.
    ///
    /// # Panics
    ///
    /// If the bit lies beyond the end of the platter.
    pub fn flip_bit(&mut self, bit: u64) {
        let (offset, mask) = (bit / 8, 1_u8 << (bit % 8));
        assert!(offset < self.size(), "bit {bit} lies on a platter of {} bytes", self.size());
        let within = (offset % u64::from(self.sector_size)) as usize;
        // A byte beyond the stored bytes of its sector is zero.
        let old = self.sector(offset / u64::from(self.sector_size)).get(within).copied().unwrap_or(0);
        self.edit(offset, &[old ^ mask]);
    }

    /// Returns the sectors that are not zero, as an image file contains them: the offset in bytes, and the bytes of the
    /// whole sector. A sparse image consists of these pieces, with holes between them.
    pub fn pieces(&self) -> impl Iterator<Item = (u64, Vec<u8>)> {
        let size = u64::from(self.sector_size);
        self.extents.iter().filter(|extent| !extent.bytes.is_empty()).flat_map(move |extent| {
            (extent.start..extent.end()).map(move |sector| {
                let mut bytes = vec![0; size as usize];
                bytes[..extent.bytes.len()].copy_from_slice(&extent.bytes);
                (sector * size, bytes)
            })
        })
    }

    /// Overwrites the bytes `from..to` of a sector with the bytes `from..to` of `new`, the contents of a whole sector.
    /// This is for a torn write, which reaches only a part of the sector.
    pub(crate) fn write_within(&mut self, sector: u64, new: &Bytes, from: usize, to: usize) {
        debug_assert!(from <= to && to <= self.sector_size as usize);
        // `new` lacks its trailing zeros, so it may end before `to`.
        let fresh = new.get(from..to.min(new.len())).unwrap_or(&[]);
        let bytes = overlaid(self.sector(sector), from, fresh, to - from);
        self.write(sector, &[(1, bytes)]);
    }

    /// Returns the indices of the extents that contain the first and the last of the `count` sectors from `start` on.
    fn extent_indices(&self, start: u64, count: u64) -> (usize, usize) {
        let first = self.index_of(start);
        let last = start + (count - 1);
        (first, if last < self.extents[first].end() { first } else { self.index_of(last) })
    }

    fn index_of(&self, sector: u64) -> usize {
        self.extents.partition_point(|extent| extent.start <= sector) - 1
    }

    /// Panics unless all `count` sectors from `start` on lie on the platter.
    fn assert_in_range(&self, start: u64, count: u64) {
        let fits = start.checked_add(count).is_some_and(|end| end <= self.sectors);
        assert!(fits, "{count} sectors from sector {start} on lie on a platter of {} sectors", self.sectors);
    }
}

/// Returns the sector `old` with `length` bytes replaced, beginning at byte `from`. The new bytes are `new`, padded
/// with zeros to `length`.
fn overlaid(old: &[u8], from: usize, new: &[u8], length: usize) -> Bytes {
    let mut whole = vec![0; old.len().max(from + length)];
    whole[..old.len()].copy_from_slice(old);
    whole[from..from + new.len()].copy_from_slice(new);
    whole[from + new.len()..from + length].fill(0);
    sector(&whole)
}

/// Returns a copy of `runs` in which the bytes of each sector have no trailing zeros.
pub(crate) fn trimmed(runs: &[Run]) -> Vec<Run> {
    let trim = |bytes: &Bytes| if bytes.last() == Some(&0) { sector(bytes) } else { bytes.clone() };
    runs.iter().map(|(count, bytes)| (*count, trim(bytes))).collect()
}

/// Returns the part of the runs that begins `from` sectors after their start and has `count` sectors.
pub(crate) fn slice_runs(runs: &[Run], from: u64, count: u64) -> Vec<Run> {
    let (mut at, end) = (0, from + count);
    let mut slice = Vec::new();
    for (length, bytes) in runs {
        let next = at + u64::from(*length);
        let (low, high) = (at.max(from), next.min(end));
        if low < high {
            // This is at most `length`, so it fits.
            slice.push(((high - low) as u32, bytes.clone()));
        }
        at = next;
    }
    slice
}
