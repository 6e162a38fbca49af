//! Request records as they are on disk. With such a record, another host asks the owner of a resource to release it.
//!
//! Negative numbers are sanlock's result codes.

use super::bytes::{Fields, put, trimmed, zero_from};
use super::{magic, record};
use crate::Refusal;
use crate::numbers::{Lver, Numbers, Visit};
use alloc::sync::Arc;

/// Bytes of the record, including four bytes of padding.
const LENGTH: usize = 24;

/// The record in the second sector of a resource (ondisk §4). It has no checksum, and stays until a host clears it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestRecord {
    /// The version of the format. Only the major half is checked.
    pub version: u32,
    /// The requested version of the lease.
    pub lver: Lver,
    /// 0: no request, 1: [`RequestRecord::FORCE`], 2: [`RequestRecord::GRACEFUL`].
    pub force_mode: u32,
    /// Bytes without a meaning. New records contain 0 here. But sanlock writes half a pointer when it formats an index
    /// or clears a resource.
    pub padding: u32,
}

impl RequestRecord {
    /// The version of new records: major 1, minor 1.
    pub const VERSION: u32 = 0x0001_0001;

    /// Kill the holder.
    pub const FORCE: u32 = 1;
    /// Ask the holder to release the resource.
    pub const GRACEFUL: u32 = 2;

    /// A record without a request.
    pub const FRESH: RequestRecord =
        RequestRecord { version: RequestRecord::VERSION, lver: Lver(0), force_mode: 0, padding: 0 };

    /// Reads and verifies the record.
    ///
    /// # Errors
    ///
    /// -270 if there is no request record, -271 if it has another major version.
    pub fn read(bytes: &[u8]) -> Result<RequestRecord, Refusal> {
        let (found, record) = RequestRecord::peek(bytes);
        if found != magic::REQUEST {
            return Err(Refusal::RequestMagic);
        }
        if !record::is_major(record.version, RequestRecord::VERSION) {
            return Err(Refusal::RequestVersion);
        }
        Ok(record)
    }

    /// Returns the magic number and the fields, without verification.
    pub fn peek(bytes: &[u8]) -> (u32, RequestRecord) {
        let fields = Fields(bytes);
        let record = RequestRecord {
            version: fields.u32(4),
            lver: Lver(fields.u64(8)),
            force_mode: fields.u32(16),
            padding: fields.u32(20),
        };
        (fields.u32(0), record)
    }

    /// Returns the record in a sector. `None`: there is no valid record, or other bytes follow it, which encoding would
    /// lose.
    pub(super) fn decode(bytes: &[u8]) -> Option<RequestRecord> {
        RequestRecord::read(bytes).ok().filter(|_| zero_from(bytes, LENGTH))
    }

    /// Returns the bytes of the whole sector, without trailing zeros.
    pub fn sector(&self) -> Arc<[u8]> {
        let mut bytes = [0; LENGTH];
        put(&mut bytes, 0, &magic::REQUEST.to_le_bytes());
        put(&mut bytes, 4, &self.version.to_le_bytes());
        put(&mut bytes, 8, &self.lver.0.to_le_bytes());
        put(&mut bytes, 16, &self.force_mode.to_le_bytes());
        put(&mut bytes, 20, &self.padding.to_le_bytes());
        trimmed(&bytes)
    }
}

impl Visit for RequestRecord {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        numbers.lver(&mut self.lver);
    }
}
