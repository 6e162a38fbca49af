//! Leader records as they are on disk: the first sector of a resource's area, with the owner and the version of its
//! lease.
//!
//! Negative numbers are sanlock's result codes.

use super::bytes::trimmed;
use super::record;
use super::{Geometry, Name, magic};
use crate::Refusal;
use crate::numbers::{Generation, HostId, Lver, Numbers, Stamp, Visit};
use crate::profile::Formats;
use alloc::sync::Arc;

/// The version of new records: major 6, minor 4.
const VERSION: u32 = 0x0006_0004;

/// The record of a resource's current owner: 200 bytes in the first sector of the area (ondisk §3, §7).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Leader {
    /// The version of the format. Only the major half is ever checked.
    pub version: u32,
    /// The align bit, which states the size of the area, and [`Leader::SHORT_HOLD`].
    pub flags: u32,
    /// Bytes of a sector.
    pub sector_size: u32,
    /// The number of hosts that take part. A ballot reads only their blocks.
    pub num_hosts: u64,
    /// The maximum number of hosts with this geometry. The ballot numbers of one host are also this far apart.
    pub max_hosts: u64,
    /// The owner of this version.
    pub owner_id: HostId,
    /// The owner's generation when it won.
    pub owner_generation: Generation,
    /// The version of the lease. Each successful ballot increments it.
    pub lver: Lver,
    /// The lockspace.
    pub space_name: Name,
    /// The resource.
    pub resource_name: Name,
    /// A second of the clock of the host whose value was chosen. Zero: free.
    pub timestamp: Stamp,
    /// Always 0. Covered by the checksum.
    pub unused1: u64,
    /// Always 0. Not covered by the checksum.
    pub unused2: u16,
    /// Always 0.
    pub io_timeout: u16,
    /// The host that wrote this record.
    pub write_id: HostId,
    /// The generation of that host.
    pub write_generation: Generation,
    /// The second of its clock when it wrote the record.
    pub write_timestamp: Stamp,
}

impl Leader {
    /// Flag: the owner holds the lease only briefly, in order to share it.
    pub const SHORT_HOLD: u32 = 0x1;

    /// Bytes of the record.
    pub(crate) const LENGTH: usize = record::LENGTH;

    /// Returns a record that was never acquired. If `num_hosts` is 0 or too large for the geometry, all hosts take
    /// part.
    pub fn fresh(geometry: Geometry, space: Name, resource: Name, num_hosts: u64) -> Leader {
        let max_hosts = geometry.max_hosts();
        Leader {
            version: VERSION,
            flags: geometry.leader_flag(),
            sector_size: geometry.sector(),
            num_hosts: if (1..=max_hosts).contains(&num_hosts) { num_hosts } else { max_hosts },
            max_hosts,
            owner_id: HostId::NONE,
            owner_generation: Generation(0),
            lver: Lver(0),
            space_name: space,
            resource_name: resource,
            timestamp: Stamp::FREE,
            unused1: 0,
            unused2: 0,
            io_timeout: 0,
            write_id: HostId::NONE,
            write_generation: Generation(0),
            write_timestamp: Stamp::FREE,
        }
    }

    /// Reads and verifies the leader of `space` and `resource` for `host`, in sanlock's order. Operations without a
    /// host id pass [`HostId::NONE`]. This does not verify the sector size, max_hosts and the flags. Like sanlock 3,
    /// this refuses newer formats: see [`Leader::read_as`].
    ///
    /// # Errors
    ///
    /// The first that applies: -223 there is no lease, or it was cleared; -224 another major version; -226 another
    /// lockspace; -227 another resource; -228 the host id is larger than num_hosts; -229 wrong checksum.
    pub fn read(bytes: &[u8], space: &Name, resource: &Name, host: HostId) -> Result<Leader, Refusal> {
        Leader::read_as(Formats::Sanlock3, bytes, space, resource, host)
    }

    /// Reads and verifies a leader that has one of these `formats`.
    ///
    /// # Errors
    ///
    /// Those of [`Leader::read`].
    pub fn read_as(
        formats: Formats,
        bytes: &[u8],
        space: &Name,
        resource: &Name,
        host: HostId,
    ) -> Result<Leader, Refusal> {
        if record::magic(bytes) != magic::LEADER {
            return Err(Refusal::LeaderMagic);
        }
        if !formats.has_leader(record::version(bytes)) {
            return Err(Refusal::LeaderVersion);
        }
        if !record::space_name(bytes).same(space) {
            return Err(Refusal::LeaderLockspace);
        }
        if !record::resource_name(bytes).same(resource) {
            return Err(Refusal::LeaderResource);
        }
        let record = record::parse(bytes);
        if record.num_hosts < host.0 {
            return Err(Refusal::LeaderNumHosts);
        }
        if !record::is_intact(bytes) {
            return Err(Refusal::LeaderChecksum);
        }
        Ok(record)
    }

    /// Returns the magic number and the fields, without verification.
    pub fn peek(bytes: &[u8]) -> (u32, Leader) {
        (record::magic(bytes), record::parse(bytes))
    }

    /// Returns the record, if it has this magic number and the correct major version and checksum.
    pub(super) fn decode(bytes: &[u8], magic: u32) -> Option<Leader> {
        [VERSION, super::kind::LEADER_5].into_iter().find_map(|version| record::decode(bytes, magic, version))
    }

    /// Whether the owner holds the lease only briefly, in order to share it.
    pub const fn short_hold(&self) -> bool {
        self.flags & Leader::SHORT_HOLD != 0
    }

    /// Returns the bytes of the whole sector, without trailing zeros.
    pub fn sector(&self) -> Arc<[u8]> {
        trimmed(&self.encode())
    }

    /// Returns the record's 200 bytes.
    pub fn encode(&self) -> [u8; 200] {
        self.encode_as(magic::LEADER)
    }

    /// Returns the record's 200 bytes, with `magic` as the magic number: that of a leader or of a cleared area.
    pub(super) fn encode_as(&self, magic: u32) -> [u8; 200] {
        record::encode(self, magic)
    }
}

impl Visit for Leader {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        numbers.generation(self.owner_id, &mut self.owner_generation);
        numbers.lver(&mut self.lver);
        numbers.stamp(self.owner_id, &mut self.timestamp);
        numbers.generation(self.write_id, &mut self.write_generation);
        numbers.stamp(self.write_id, &mut self.write_timestamp);
        numbers.whole_leader(self);
    }
}
