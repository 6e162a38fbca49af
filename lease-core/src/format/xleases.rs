//! The index of an oVirt `xleases` volume. It states which slot contains the lease of which virtual machine.
//!
//! oVirt calls these leases external. The volume consists of slots, each as long as an area ([`Geometry::align`]). Slot
//! 0 is unused, slot 1 contains the index, and slot 2 is reserved. The lease of record `n` is an ordinary resource in
//! slot 3 + `n`. The index is plain text in fixed columns, without a checksum. vdsm is oVirt's agent on each host. This
//! module reads the index as vdsm does, and does not trust the content. The index is not sanlock's format, but it is on
//! the same disks as the leases.

use super::{Geometry, Name};
use alloc::vec::Vec;

/// The index of a volume.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct XleasesIndex {
    /// The first sector.
    pub header: Result<XleasesHeader, XleasesFault>,
    /// One record for each slot from 3 on. Fewer than [`XleasesIndex::RECORDS`] if the bytes end earlier.
    pub records: Vec<XleasesRecord>,
}

/// The first sector of an index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct XleasesHeader {
    /// The lockspace. Its name is that of the storage domain.
    pub lockspace: Name,
    /// When the index was formatted or rebuilt, in seconds since 1970.
    pub written: u64,
    /// Whether a format or a rebuild is in progress, or was interrupted. vdsm does not use such an index.
    pub updating: bool,
}

/// The reason why vdsm cannot read the first sector of an index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum XleasesFault {
    /// The magic number is wrong.
    Magic,
    /// The version is not 1.
    Version,
    /// The name of the lockspace is not ASCII.
    Lockspace,
    /// The time is not a number.
    Time,
}

/// One record of an index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum XleasesRecord {
    /// The slot is free for a new lease.
    Free,
    /// A lease.
    Lease {
        /// The UUID of the virtual machine.
        name: Name,
        /// The beginning of the lease according to the record. vdsm ignores this, and computes it from the number of
        /// the record.
        offset: u64,
        /// Whether an older vdsm was interrupted while it created or removed the lease. vdsm treats such a lease as
        /// missing.
        updating: bool,
    },
    /// vdsm cannot read the record.
    Damaged,
}

impl XleasesIndex {
    /// The number of records in an index.
    pub const RECORDS: usize = 3960;
    /// The length of an index, in bytes.
    pub const LENGTH: usize = HEADER + XleasesIndex::RECORDS * RECORD;

    /// Reads the index from the bytes of slot 1. `None`: there is no index. If its first sector is lost, an index is
    /// still recognised by its records.
    pub fn read(bytes: &[u8]) -> Option<XleasesIndex> {
        let header = XleasesHeader::read(bytes);
        let (records, _) = bytes.get(HEADER..).unwrap_or_default().as_chunks::<RECORD>();
        let records = records.iter().map(|record| record.as_slice()).take(XleasesIndex::RECORDS);
        if header == Err(XleasesFault::Magic) {
            let framed = records.clone().filter(|record| is_framed(record)).count();
            // Without the magic number, at least 8 records and at least half of all must look like those of vdsm.
            if framed < 8 || 2 * framed < records.len() {
                return None;
            }
        }
        // Most records are free, so only the others are parsed.
        let mut all = alloc::vec![XleasesRecord::Free; records.len()];
        for (read, record) in all.iter_mut().zip(records).filter(|(_, record)| !is_free(record)) {
            *read = XleasesRecord::read(record);
        }
        Some(XleasesIndex { header, records: all })
    }

    /// Returns where the lease of record number `record` begins, in bytes from the start of the volume.
    #[inline]
    pub fn lease_offset(geometry: Geometry, record: usize) -> u64 {
        // Slots 0 to 2 contain no leases of records.
        (3 + record as u64).saturating_mul(geometry.align())
    }
}

/// The number of bytes before the first record.
const HEADER: usize = 512;
/// The number of bytes in a record.
const RECORD: usize = 64;
const MAGIC: &[u8] = &[0x12, 0x15, 0x20, 0x16];

impl XleasesHeader {
    /// Reads the first sector, and checks the same fields as vdsm, in the same order.
    fn read(bytes: &[u8]) -> Result<XleasesHeader, XleasesFault> {
        // A field beyond the end of the bytes is empty.
        let field = |from: usize, to: usize| bytes.get(from..to).unwrap_or_default();
        // The columns are magic number, version, lockspace, time and flag, with one byte between each two.
        if field(0, 4) != MAGIC {
            return Err(XleasesFault::Magic);
        }
        if parse_digits(field(5, 9)) != Some(1) {
            return Err(XleasesFault::Version);
        }
        let lockspace = ascii_name(field(10, 58)).ok_or(XleasesFault::Lockspace)?;
        let written = parse_digits(field(59, 69)).ok_or(XleasesFault::Time)?;
        Ok(XleasesHeader { lockspace, written, updating: field(70, 71) == b"u" })
    }
}

impl XleasesRecord {
    /// The bytes of a free record.
    pub const FREE: &[u8; RECORD] = &{
        let mut bytes = [0; RECORD];
        bytes.split_at_mut(49).1.copy_from_slice(b"00000000000\0--\n");
        bytes
    };

    /// Reads a record that is not free. It is damaged if its name is empty or not ASCII, or its offset is no number.
    fn read(bytes: &[u8]) -> XleasesRecord {
        let field = |from: usize, to: usize| bytes.get(from..to).unwrap_or_default();
        // The columns are name, offset and flag, with one byte between each two.
        let (Some(name), Some(offset)) = (ascii_name(field(0, 48)), parse_digits(field(49, 60))) else {
            return XleasesRecord::Damaged;
        };
        match name.is_empty() {
            false => XleasesRecord::Lease { name, offset, updating: field(61, 62) == b"u" },
            true => XleasesRecord::Damaged,
        }
    }
}

/// Whether a record is exactly the free one, so that vdsm may use its slot for a new lease. Most records are free, so
/// this compares many bytes at once.
#[inline]
fn is_free(record: &[u8]) -> bool {
    let words = |bytes| <[u8]>::as_chunks(bytes).0.iter().map(|word| u128::from_ne_bytes(*word));
    // Collect the bits in which the record differs from a free one.
    words(record).zip(words(XleasesRecord::FREE)).fold(0, |differing, (found, free)| differing | found ^ free) == 0
}

/// Whether the fixed bytes of a record are as vdsm writes them: a NUL after the name and after the offset, and `-` and
/// a line feed at the end.
fn is_framed(record: &[u8]) -> bool {
    let is = |at: usize, byte: u8| record.get(at) == Some(&byte);
    is(48, 0) && is(60, 0) && is(62, b'-') && is(63, b'\n')
}

/// Returns the name in a field. `None`: it is not ASCII, or too long.
fn ascii_name(bytes: &[u8]) -> Option<Name> {
    Name::new(bytes).filter(|_| bytes.is_ascii())
}

/// Parses a field of decimal digits. `None`: it is empty, too large, or contains anything else.
fn parse_digits(digits: &[u8]) -> Option<u64> {
    let text = core::str::from_utf8(digits).ok()?;
    text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok())?
}
