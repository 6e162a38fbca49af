//! The disk that the three daemons of a conversation share. A conversation compares the engine with a real sanlock,
//! command by command, and may damage the disk in between. The disk consists of areas of 1 MiB: first the lockspace,
//! then resources. All offsets are in bytes.

use super::command::{IO_TIMEOUT, MIB, name};
use lease_core::api::{IoResult, Order, Output, ReadData, errno};
use lease_core::format::{self, Bitmap, DeltaLease, Geometry, HostBlock, Leader, LeaseFormat, Name};
use sim_disk::Platter;
use std::ops::Range;
use std::sync::Arc;

/// The number of sectors, each of 512 bytes. No conversation reaches the end.
const SECTORS: u64 = 1 << 31;

/// A disk that is addressed in bytes, and on which every I/O ends at once, and the kind of its leases.
pub(super) struct Disk(Platter, LeaseFormat);

impl Disk {
    /// Returns a disk with an empty lockspace at its start.
    pub(super) fn new(format: LeaseFormat) -> Disk {
        let mut disk = Disk(Platter::new(512, SECTORS), format);
        disk.format_lockspace(name("LS"), 0);
        disk
    }

    /// Formats a lockspace at this offset: writes the whole area, and then its first sector.
    pub(super) fn format_lockspace(&mut self, space: Name, offset: u64) {
        let (area, first) = format::init::lockspace_as(self.1, Geometry::S512A1M, space, IO_TIMEOUT as u16);
        self.0.write(offset / 512, &area);
        self.write(offset, first);
    }

    /// Formats a resource of the lockspace `space` at this offset, with the sector size and area size of `geometry`.
    pub(super) fn format(&mut self, (space, resource): (Name, Name), offset: u64, geometry: Geometry) {
        self.erase(offset..offset + geometry.align());
        // The 0 lets all host ids take part.
        self.write_runs(offset, geometry, &format::init::resource_as(self.1, geometry, space, resource, 0));
    }

    /// Writes runs of equal sectors from this offset on, each given as a count and the content. Skips empty sectors.
    fn write_runs(&mut self, mut offset: u64, geometry: Geometry, runs: &[(u32, Arc<[u8]>)]) {
        let size = u64::from(geometry.sector());
        for (count, bytes) in runs {
            let places = (0..u64::from(*count)).take_while(|_| !bytes.is_empty()).map(|index| offset + index * size);
            places.for_each(|at| self.write(at, bytes.clone()));
            offset += u64::from(*count) * size;
        }
    }

    /// Sets the sectors in this range of byte offsets to zeros.
    fn erase(&mut self, bytes: Range<u64>) {
        self.0.write(bytes.start / 512, &[(((bytes.end - bytes.start) / 512) as u32, Arc::default())]);
    }

    /// Replaces the sector at this offset. Empty bytes stand for zeros.
    pub(super) fn write(&mut self, at: u64, bytes: Arc<[u8]>) {
        self.0.write(at / 512, &[(1, bytes)]);
    }

    /// Damages the disk: flips the lowest bit of the byte at this offset.
    pub(super) fn spoil(&mut self, at: u64) {
        let sector = at / 512 * 512;
        let mut bytes = self.sector(sector).to_vec();
        bytes.resize(512, 0);
        bytes[(at - sector) as usize] ^= 1;
        self.write(sector, format::trimmed(&bytes));
    }

    /// Writes `number` into the eight bytes at this offset, and corrects the checksum of their record, so that the
    /// daemons accept it. The record is a delta lease, a leader or a host's block.
    pub(super) fn forge(&mut self, at: u64, number: u64) {
        let sector = at / 512 * 512;
        let mut bytes = self.sector(sector).to_vec();
        bytes.resize(512, 0);
        bytes[(at - sector) as usize..][..8].copy_from_slice(&number.to_le_bytes());
        // The place says which record it is: the first area is the lockspace, and any other begins with a leader.
        // Encoding it again sets the checksum.
        let forged = match sector {
            ..MIB => DeltaLease::peek(&bytes).1.sector(&Bitmap::of_sector(&bytes)),
            _ if sector.is_multiple_of(MIB) => Leader::peek(&bytes).1.sector(),
            _ => HostBlock::peek(&bytes).1.sector(),
        };
        self.write(sector, forged);
    }

    /// Carries out an I/O of a daemon at once, and returns its result.
    pub(super) fn serve(&mut self, io: &Order) -> IoResult {
        match *io {
            Order::Output(Output::Read { offset, length, .. }) => {
                IoResult::Read(ReadData { unit: 512, runs: self.0.runs(offset / 512, length / 512) })
            }
            // The command covers one sector of the disk.
            Order::CompareAndWrite { length: 513.., .. } => IoResult::Failed(errno::UNSUPPORTED),
            Order::CompareAndWrite { offset, ref expected, .. } if self.sector(offset) != format::trimmed(expected) => {
                IoResult::Failed(errno::MISCOMPARE)
            }
            Order::CompareAndWrite { offset, length, ref bytes, .. }
            | Order::Output(Output::Write { offset, length, ref bytes, .. }) => {
                self.erase(offset..offset + length);
                for (at, sector) in (offset..offset + length).step_by(512).zip(bytes.chunks(512)) {
                    self.write(at, format::trimmed(sector));
                }
                IoResult::Written
            }
            _ => unreachable!("only I/Os are served"),
        }
    }

    /// Returns the sectors that are not empty, each with its byte offset.
    pub(super) fn sectors(&self) -> impl Iterator<Item = (u64, &[u8])> {
        let filled = self.0.extents().filter(|run| !run.bytes.is_empty());
        filled.flat_map(|run| (run.start..run.end()).map(|sector| (sector * 512, &run.bytes[..])))
    }

    /// Returns the sector at this byte offset, without trailing zeros.
    pub(super) fn sector(&self, offset: u64) -> Arc<[u8]> {
        self.0.sector(offset / 512).clone()
    }
}
