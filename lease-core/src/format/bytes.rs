//! The bytes of a sector, for all kinds of record: reading and writing numbers, the checksum, and removing trailing
//! zeros.
//!
//! Most of a sector is zero, so sectors are passed around without their trailing zeros. A byte beyond the end of a
//! slice is *missing*, and counts as zero.

use alloc::sync::Arc;

/// Computes sanlock's checksum: CRC-32C with the register set to `!1` at the start and no inversion at the end (ondisk
/// §5).
#[inline]
pub fn checksum(bytes: &[u8]) -> u32 {
    // The library inverts the register at the start and at the end. The `!` undoes the second inversion.
    !crc32c::crc32c_append(1, bytes)
}

/// Returns a copy of the bytes without trailing zeros.
pub fn trimmed(bytes: &[u8]) -> Arc<[u8]> {
    Arc::from(trim(bytes))
}

/// Whether all bytes are zero.
pub fn is_zero(bytes: &[u8]) -> bool {
    trim(bytes).is_empty()
}

/// Returns the slice without trailing zeros.
#[inline]
pub(super) fn trim(mut bytes: &[u8]) -> &[u8] {
    if bytes.last() != Some(&0) {
        return bytes;
    }
    // Compares sixteen bytes at a time first, because most of a sector is zero and every write needs this function.
    while let Some((rest, last)) = bytes.split_last_chunk::<16>() {
        if u128::from_ne_bytes(*last) != 0 {
            break;
        }
        bytes = rest;
    }
    while let Some((0, rest)) = bytes.split_last() {
        bytes = rest;
    }
    bytes
}

/// Whether all bytes in `from..to` are zero. Missing bytes are zero.
pub(super) fn zero_between(bytes: &[u8], from: usize, to: usize) -> bool {
    let end = to.min(bytes.len());
    from >= end || trim(&bytes[from..end]).is_empty()
}

/// Whether all bytes from `from` on are zero.
pub(super) fn zero_from(bytes: &[u8], from: usize) -> bool {
    zero_between(bytes, from, usize::MAX)
}

/// Returns the `N` bytes at `offset`. Missing bytes are zero.
#[inline(always)]
pub(super) fn padded<const N: usize>(bytes: &[u8], offset: usize) -> [u8; N] {
    let rest = bytes.get(offset..).unwrap_or_default();
    match rest.first_chunk::<N>() {
        Some(all) => *all,
        None => {
            let mut some = [0; N];
            some[..rest.len()].copy_from_slice(rest);
            some
        }
    }
}

/// Reads little-endian numbers from a record. Missing bytes are zero.
#[derive(Clone, Copy)]
pub(super) struct Fields<'a>(pub(super) &'a [u8]);

impl Fields<'_> {
    /// Returns the 16-bit number at byte `offset`.
    #[inline(always)]
    pub(super) fn u16(self, offset: usize) -> u16 {
        let byte = |at: usize| if at < self.0.len() { self.0[at] } else { 0 };
        u16::from_le_bytes([byte(offset), byte(offset + 1)])
    }

    /// Returns the 32-bit number at byte `offset`.
    #[inline(always)]
    pub(super) fn u32(self, offset: usize) -> u32 {
        self.u64(offset) as u32
    }

    /// Returns the 64-bit number at byte `offset`.
    #[inline(always)]
    pub(super) fn u64(self, offset: usize) -> u64 {
        let rest = self.0.get(offset..).unwrap_or_default();
        match rest.first_chunk() {
            Some(all) => u64::from_le_bytes(*all),
            None if rest.is_empty() => 0,
            None => short_number(rest),
        }
    }

    /// Returns the `N` bytes at `offset`.
    #[inline(always)]
    pub(super) fn array<const N: usize>(self, offset: usize) -> [u8; N] {
        padded(self.0, offset)
    }

    /// Returns the checksum of the first `N` bytes.
    #[inline]
    pub(super) fn checksum<const N: usize>(self) -> u32 {
        self.0.first_chunk::<N>().map_or_else(|| checksum(&self.array::<N>(0)), |all| checksum(all))
    }
}

/// Returns the little-endian number in fewer than eight bytes. Its missing high bytes are zero.
#[inline(never)]
fn short_number(bytes: &[u8]) -> u64 {
    bytes.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte))
}

pub(super) fn put(bytes: &mut [u8], offset: usize, field: &[u8]) {
    bytes[offset..offset + field.len()].copy_from_slice(field);
}
