//! The reads and writes of which the operations on the `xleases` volume consist. A [`Draft`] collects the writes, and
//! leaves the volume unchanged.
//!
//! The index has a header, and its records are free or name a lease. Slot n belongs to record n. A header or record is
//! *unfinished* (`updating`) while an operation changes it.

use super::Refused;
use crate::xleases::volume::{Shape, Volume, Write, bytes_of};
use lease_core::format::{
    Leader, ModeBlock, Name, RequestRecord, XleasesHeader, XleasesIndex, XleasesRecord as Record, magic,
};
use lease_core::numbers::HostId;

/// The bytes in the header of an index.
const HEADER: usize = 512;
/// The bytes in each record after it.
const RECORD: usize = 64;
/// The slots before the first lease: an unused one, the index, and a reserved one.
const SLOTS_BEFORE_LEASES: u64 = 3;

/// An operation's copy of the index, and its writes so far. Reads do not see these writes.
pub(super) struct Draft<'a> {
    pub(super) volume: &'a dyn Volume,
    pub(super) shape: Shape,
    /// `None` if there is no index, or its header is damaged.
    pub(super) header: Option<XleasesHeader>,
    /// The records, by slot. Empty if there is no index.
    pub(super) records: Vec<Record>,
    /// The bytes of the index, with the operation's changes so far.
    bytes: Vec<u8>,
    /// The writes that the operation has planned so far, in order.
    writes: &'a mut Vec<Write>,
}

impl<'a> Draft<'a> {
    /// Reads the index of the volume. The draft adds its writes to `writes`.
    pub(super) fn new(volume: &'a dyn Volume, writes: &'a mut Vec<Write>) -> Result<Draft<'a>, Refused> {
        let shape = volume.shape();
        // The index is in the second area of the volume. If the volume ends within the index, the draft has no index.
        let range = shape.geometry.align()..shape.geometry.align() + XleasesIndex::LENGTH as u64;
        let bytes = bytes_of(&range, &volume.read(range.clone())?);
        let index = XleasesIndex::read(&bytes).filter(|_| range.end <= shape.size);
        let (header, records) = index.map(|index| (index.header.ok(), index.records)).unwrap_or_default();
        Ok(Draft { volume, shape, header, records, bytes, writes })
    }

    /// Returns the lockspace that the header names. Refuses if there is no header, or the index is marked as
    /// unfinished.
    pub(super) fn lockspace(&self) -> Result<Name, Refused> {
        let header = self.header.ok_or(Refused::NoIndex)?;
        if header.updating { Err(Refused::Unfinished) } else { Ok(header.lockspace) }
    }

    /// Returns the byte offset of a slot in the volume.
    pub(super) fn offset(&self, slot: usize) -> u64 {
        XleasesIndex::lease_offset(self.shape.geometry, slot)
    }

    /// Returns how many slots for leases lie within the volume.
    pub(super) fn slots(&self) -> usize {
        let all = self.shape.size / self.shape.geometry.align();
        all.saturating_sub(SLOTS_BEFORE_LEASES).min(XleasesIndex::RECORDS as u64) as usize
    }

    /// Returns the slots whose record is free, in order. They lie beyond the end of the volume only if it can grow.
    pub(super) fn free_slots(&self) -> impl Iterator<Item = usize> {
        (0..if self.shape.grows { XleasesIndex::RECORDS } else { self.slots() })
            .filter(|slot| self.records[*slot] == Record::Free)
    }

    /// Returns the slot whose record has this name, and whether that record is unfinished. `None` if no record has it.
    pub(super) fn find(&self, wanted: Name) -> Option<(usize, bool)> {
        self.records.iter().enumerate().find_map(|(slot, record)| match *record {
            Record::Lease { name, updating, .. } if name == wanted => Some((slot, updating)),
            _ => None,
        })
    }

    /// Reads the leader of the lease in a slot. `None`: the slot has no lease, or a removed one. Fails if the leader is
    /// damaged.
    pub(super) fn read_leader(&self, slot: usize) -> Result<Option<Leader>, Refused> {
        let (offset, size) = (self.offset(slot), self.shape.geometry.sector());
        let sector = self.volume.read(offset..offset + u64::from(size))?.remove(&offset).unwrap_or_default();
        let (magic::LEADER, unchecked) = Leader::peek(&sector) else { return Ok(None) };
        // Any names are right here, so the leader is verified against the names that it contains. It must admit at
        // least one host.
        match Leader::read(&sector, &unchecked.space_name, &unchecked.resource_name, HostId(1)) {
            Ok(leader) if leader.sector_size == size => Ok(Some(leader).filter(|it| !it.resource_name.is_empty())),
            _ => Err(Refused::Damaged(offset)),
        }
    }

    /// Whether the lease in a slot has an owner or is shared, even if by a dead host. False if the slot has no lease.
    pub(super) fn is_held(&self, slot: usize) -> Result<bool, Refused> {
        let Some(leader) = self.read_leader(slot)? else { return Ok(false) };
        let geometry = self.shape.geometry;
        let offset_of = |host| self.offset(slot) + geometry.block_offset(HostId(host));
        let blocks = self.volume.read(offset_of(1)..offset_of(geometry.max_hosts()) + u64::from(geometry.sector()))?;
        Ok(!leader.timestamp.is_free()
            || blocks.values().any(|block| ModeBlock::of_sector(block).flags == ModeBlock::SHARED))
    }

    /// Changes the header in the copy of the index, without a write. `updating` marks the index as unfinished.
    pub(super) fn set_header(&mut self, lockspace: Name, time: u32, updating: bool) {
        // The fields have fixed widths, and a zero byte between them: magic number, version, lockspace, time and flag.
        // Zeros and a newline fill the header.
        let rest = format!("\0{time:010}\0{}", updating_flag(updating));
        let fields: [&[u8]; 6] = [b"\x12\x15\x20\x16\0", b"0001\0", lockspace.raw(), rest.as_bytes(), &[0; 440], b"\n"];
        self.bytes[..HEADER].copy_from_slice(&fields.concat());
    }

    /// Changes a record in the copy of the index, without a write. An empty name frees the record.
    pub(super) fn set_record(&mut self, slot: usize, name: Name, updating: bool) {
        let offset = self.offset(slot);
        let record = if name.is_empty() { Record::Free } else { Record::Lease { name, offset, updating } };
        // A format may begin without an index. Its records then count as damaged, so that all of them are replaced.
        self.records.resize(XleasesIndex::RECORDS, Record::Damaged);
        if std::mem::replace(&mut self.records[slot], record) != record {
            let bytes = &mut self.bytes[HEADER + slot * RECORD..][..RECORD];
            bytes.copy_from_slice(Record::FREE);
            if record != Record::Free {
                // The fields have fixed widths: name, offset, flag, and a closing `-` with a newline.
                let rest = format!("\0{offset:011}\0{}-\n", updating_flag(updating));
                bytes.copy_from_slice(&[name.raw(), rest.as_bytes()].concat());
            }
        }
    }

    /// Frees the records from slot `first` on in the copy of the index, without a write.
    pub(super) fn free_records(&mut self, first: usize) {
        for slot in first..XleasesIndex::RECORDS {
            if !matches!(self.records.get(slot), Some(Record::Free)) {
                self.set_record(slot, Name::EMPTY, false);
            }
        }
    }

    /// Adds one write of the whole copy of the index.
    pub(super) fn write_index(&mut self) {
        self.writes.push(Write::new("the index", self.shape.geometry, self.shape.geometry.align(), &self.bytes));
    }

    /// Marks the index as finished at `time`, and adds a write of its first sector, which contains the header.
    pub(super) fn write_header(&mut self, lockspace: Name, time: u32) {
        self.set_header(lockspace, time, false);
        self.write_sector("the header", 0);
    }

    /// Changes a record as [`Draft::set_record`] does, and adds a write of its sector.
    pub(super) fn write_record(&mut self, slot: usize, name: Name, updating: bool) {
        self.set_record(slot, name, updating);
        self.write_sector("the record", HEADER + slot * RECORD);
    }

    /// Adds a write of the sector that contains this byte of the index. `subject` says what the write is for.
    fn write_sector(&mut self, subject: &'static str, byte: usize) {
        let (geometry, size) = (self.shape.geometry, self.shape.geometry.sector() as usize);
        let start = byte - byte % size;
        self.writes.push(Write::new(subject, geometry, geometry.align() + start as u64, &self.bytes[start..][..size]));
    }

    /// Adds a write that formats the whole slot as a free lease with these names.
    pub(super) fn write_lease(&mut self, slot: usize, lockspace: Name, name: Name) {
        let (geometry, offset) = (self.shape.geometry, self.offset(slot));
        // 0: the lease admits as many hosts as fit into the slot.
        let leader = (offset, Leader::fresh(geometry, lockspace, name, 0).sector());
        let sectors = [leader, (offset + geometry.request_offset(), RequestRecord::FRESH.sector())].into();
        self.writes.push(Write { subject: "the lease", range: offset..offset + geometry.align(), sectors });
    }

    /// Adds a write that removes the lease in a slot. A removed lease is a resource without names.
    pub(super) fn clear_lease(&mut self, slot: usize) {
        self.write_lease(slot, Name::EMPTY, Name::EMPTY);
    }

    /// Adds a write of a storage job's data into the lease's value (LVB). Does nothing without data, or if that place
    /// is beyond the end of a volume that cannot grow.
    pub(super) fn write_data(&mut self, slot: usize, data: Option<&[u8]>) {
        let (geometry, offset) = (self.shape.geometry, self.offset(slot) + self.shape.geometry.lvb_offset());
        let data = data.filter(|_| self.shape.grows || offset < self.shape.size);
        self.writes.extend(data.map(|data| Write::new("the job's data", geometry, offset, data)));
    }
}

/// Returns the character with which a header or a record says whether it is unfinished.
fn updating_flag(updating: bool) -> char {
    if updating { 'u' } else { '-' }
}
