//! Splits the data of a read into sectors of any size.
//!
//! `ReadData` consists of runs of equal *pieces*. A piece is one sector of the disk, has `unit` bytes, and is stored
//! without its trailing zeros. The format of an area may have another sector size than its disk, so a record can span
//! several pieces, or be a part of one.

use super::bytes::trim;
use crate::api::ReadData;
use alloc::borrow::Cow;
use alloc::vec::Vec;
use core::ops::Range;

/// The sectors of a read, in order. Equal neighbours come together if that is easy to detect: see
/// [`ReadData::sectors`].
#[derive(Clone, Debug)]
pub struct Sectors<'a> {
    data: &'a ReadData,
    /// Bytes of a sector.
    size: u64,
    /// The index of the next sector.
    next: u64,
    /// The index of the run in which the next sector begins.
    run: usize,
    /// The offset at which that run begins, in bytes. Unused if each piece is a sector.
    run_start: u64,
}

impl ReadData {
    /// Returns the data as sectors of `size` bytes: the range of sectors, counted from the start of the read, and their
    /// bytes without trailing zeros. If `size` is the unit of the data, this copies nothing. If the data end in the
    /// middle of a sector, the rest of it is zero.
    pub fn sectors(&self, size: u32) -> Sectors<'_> {
        assert!(size > 0, "a sector has bytes");
        Sectors { data: self, size: u64::from(size), next: 0, run: 0, run_start: 0 }
    }

    /// Returns the bytes of sector `index`, with sectors of `size` bytes and without trailing zeros. The result is
    /// empty for a sector beyond the data.
    pub fn sector_at(&self, index: u64, size: u32) -> Cow<'_, [u8]> {
        assert!(size > 0, "a sector has bytes");
        // A shortcut for most reads, which are of one record: sector 0 is the piece of the first run, unless that run
        // is empty or the sizes differ.
        if let (0, true, Some((1.., bytes))) = (index, size == self.unit, self.runs.first()) {
            return Cow::Borrowed(trim(part(bytes, 0, size.into())));
        }
        // Find the run in which the sector begins.
        let start = index * u64::from(size);
        let mut run_start = 0;
        for run in 0..self.runs.len() {
            let run_end = run_start + self.run_length(run);
            if start < run_end {
                return self.gather(run, start - run_start, u64::from(size));
            }
            run_start = run_end;
        }
        Cow::Borrowed(&[])
    }

    /// Returns the length of a run, in bytes.
    fn run_length(&self, run: usize) -> u64 {
        u64::from(self.runs[run].0) * u64::from(self.unit)
    }

    /// Returns `size` bytes that begin `skip` bytes after the start of run `run`, without trailing zeros. They are
    /// borrowed if they lie within one piece, and otherwise copied together from the pieces of this run and of the
    /// following runs.
    fn gather(&self, run: usize, skip: u64, size: u64) -> Cow<'_, [u8]> {
        let unit = u64::from(self.unit);
        let offset_in_piece = skip % unit;
        if offset_in_piece + size <= unit {
            return Cow::Borrowed(trim(part(&self.runs[run].1, offset_in_piece, size)));
        }
        let mut bytes = Vec::new();
        let mut gathered = 0;
        let mut missing = size;
        let mut skip = skip;
        for (count, piece) in &self.runs[run..] {
            let run_length = u64::from(*count) * unit;
            while skip < run_length && missing > 0 {
                let offset_in_piece = skip % unit;
                let taken = (unit - offset_in_piece).min(missing);
                let found = part(piece, offset_in_piece, taken);
                // Adds zeros only before other bytes, because zeros at the end would be removed again.
                if !found.is_empty() {
                    bytes.resize(gathered, 0);
                    bytes.extend_from_slice(found);
                }
                gathered += taken as usize;
                skip += taken;
                missing -= taken;
            }
            if missing == 0 {
                break;
            }
            // Count from the start of the next run.
            skip = skip.saturating_sub(run_length);
        }
        bytes.truncate(trim(&bytes).len());
        Cow::Owned(bytes)
    }
}

/// Returns `piece[start..start + size]`, cut off at the end of the piece, whose trailing zeros are not stored.
#[inline]
fn part(piece: &[u8], start: u64, size: u64) -> &[u8] {
    let length = piece.len() as u64;
    &piece[start.min(length) as usize..(start + size).min(length) as usize]
}

impl<'a> Iterator for Sectors<'a> {
    type Item = (Range<u64>, Cow<'a, [u8]>);

    /// Returns the next sector, together with the following sectors that are known to be equal to it: their range, and
    /// the bytes of each.
    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        if self.size != u64::from(self.data.unit) {
            return self.next_of_other_size();
        }
        // The usual case: each piece is a sector, so a whole run is the answer.
        loop {
            let (count, bytes) = self.data.runs.get(self.run)?;
            let range = self.next..self.next + u64::from(*count);
            (self.run, self.next) = (self.run + 1, range.end);
            if *count > 0 {
                return Some((range, Cow::Borrowed(trim(part(bytes, 0, self.size)))));
            }
        }
    }
}

impl<'a> Sectors<'a> {
    /// Does what [`Iterator::next`] does, if the sectors are larger or smaller than the pieces.
    fn next_of_other_size(&mut self) -> Option<(Range<u64>, Cow<'a, [u8]>)> {
        let start = self.next * self.size;
        // Advance to the run in which the next sector begins.
        let run_end = loop {
            if self.run == self.data.runs.len() {
                return None;
            }
            let run_end = self.run_start + self.data.run_length(self.run);
            if start < run_end {
                break run_end;
            }
            self.run += 1;
            self.run_start = run_end;
        };
        let (skip, left, unit) = (start - self.run_start, run_end - start, u64::from(self.data.unit));
        // If the run is zero, or if each sector consists of whole pieces, all sectors within the run are equal.
        let equal =
            self.data.runs[self.run].1.is_empty() || (skip.is_multiple_of(unit) && self.size.is_multiple_of(unit));
        let count = if equal { (left / self.size).max(1) } else { 1 };
        let range = self.next..self.next + count;
        self.next = range.end;
        Some((range, self.data.gather(self.run, skip, self.size)))
    }
}
