//! The five valid pairs of sector size and align size, and the positions of records in an area.
//!
//! The length of an area is the *align size*, which records state with an *align bit* in their flags. A lockspace's
//! area has one delta lease in each sector. A resource's area has the leader, the request record, one block for each
//! host, and the lock value block (LVB).

use crate::Refusal;
use crate::numbers::HostId;

/// The sector size and the align size of a lockspace. The align size is also the length of an area. No other pair is
/// valid (ondisk §2).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Geometry {
    /// 512-byte sectors, 1 MiB areas.
    S512A1M,
    /// 4096-byte sectors, 1 MiB areas.
    S4096A1M,
    /// 4096-byte sectors, 2 MiB areas.
    S4096A2M,
    /// 4096-byte sectors, 4 MiB areas.
    S4096A4M,
    /// 4096-byte sectors, 8 MiB areas.
    S4096A8M,
}

/// The index of the LVB's sector. sanlock uses this constant for every geometry, but it only fits an area with 2048
/// sectors (ondisk §7).
const LVB_SECTOR: u64 = 2002;

const MIB: u64 = 1 << 20;

impl Geometry {
    /// All five pairs.
    pub const ALL: [Geometry; 5] =
        [Geometry::S512A1M, Geometry::S4096A1M, Geometry::S4096A2M, Geometry::S4096A4M, Geometry::S4096A8M];

    /// Bytes of a sector.
    pub const fn sector(self) -> u32 {
        match self {
            Geometry::S512A1M => 512,
            _ => 4096,
        }
    }

    /// Bytes of an area.
    pub const fn align(self) -> u64 {
        match self {
            Geometry::S512A1M | Geometry::S4096A1M => MIB,
            Geometry::S4096A2M => 2 * MIB,
            Geometry::S4096A4M => 4 * MIB,
            Geometry::S4096A8M => 8 * MIB,
        }
    }

    /// Sectors of an area.
    pub const fn sectors(self) -> u64 {
        self.align() / self.sector() as u64
    }

    /// The largest host id. The ballot numbers of one host are also this far apart.
    pub const fn max_hosts(self) -> u64 {
        match self {
            Geometry::S512A1M | Geometry::S4096A8M => 2000,
            Geometry::S4096A1M => 250,
            Geometry::S4096A2M => 500,
            Geometry::S4096A4M => 1000,
        }
    }

    /// The align bit in the flags of a delta lease or leader record.
    pub const fn leader_flag(self) -> u32 {
        // These records have the align bits of an index header, but as bits 4 to 7.
        self.rindex_flag() << 4
    }

    /// The align bit in the flags of a resource index header.
    pub const fn rindex_flag(self) -> u32 {
        match self {
            Geometry::S512A1M | Geometry::S4096A1M => 0x1,
            Geometry::S4096A2M => 0x2,
            Geometry::S4096A4M => 0x4,
            Geometry::S4096A8M => 0x8,
        }
    }

    /// Returns the geometry with these sizes in bytes. `None`: they are not one of the five valid pairs.
    pub fn from_sizes(sector: u32, align: u64) -> Option<Geometry> {
        Geometry::ALL.into_iter().find(|geometry| geometry.sector() == sector && geometry.align() == align)
    }

    /// Returns the geometry that a delta lease or leader record states. If there are several align bits, the smallest
    /// counts. If there is none (format minor below 4), 512 implies 1 MiB, and 4096 implies 8 MiB.
    ///
    /// # Errors
    ///
    /// [`Refusal::LeaderSectorSize`] (-225) for another sector size, [`Refusal::LockspaceSizes`] (-230) for an invalid
    /// pair.
    pub fn from_leader(sector_size: u32, flags: u32) -> Result<Geometry, Refusal> {
        // In these records, the align bits are bits 4 to 7 of the flags.
        Geometry::from_bits(sector_size, flags >> 4)
    }

    /// Returns the geometry that the header of a resource index states, by the rules of [`Geometry::from_leader`].
    ///
    /// # Errors
    ///
    /// The same as [`Geometry::from_leader`].
    pub fn from_rindex(sector_size: u32, flags: u32) -> Result<Geometry, Refusal> {
        Geometry::from_bits(sector_size, flags)
    }

    /// Returns the geometry for a sector size and the four align bits, by the rules of [`Geometry::from_leader`].
    fn from_bits(sector_size: u32, bits: u32) -> Result<Geometry, Refusal> {
        if sector_size != 512 && sector_size != 4096 {
            return Err(Refusal::LeaderSectorSize);
        }
        // Bits 0 to 3 mean 1, 2, 4 and 8 MiB, and the lowest one counts. Old records have none.
        let align = match bits & 0xf {
            0 if sector_size == 512 => MIB,
            0 => 8 * MIB,
            bits => MIB << bits.trailing_zeros(),
        };
        Geometry::from_sizes(sector_size, align).ok_or(Refusal::LockspaceSizes)
    }

    /// Returns how many bytes each read of a ballot covers: the leader, the request, and the blocks of `num_hosts`
    /// hosts. The number of sectors is rounded up to a power of two, but at most the area is read. (sanlock has no such
    /// limit, and reads past the area.)
    pub fn ballot_length(self, num_hosts: u64) -> u64 {
        // A number that overflows is larger than any area.
        let sectors = num_hosts.saturating_add(2).checked_next_power_of_two().unwrap_or(u64::MAX);
        sectors.min(self.sectors()) * u64::from(self.sector())
    }

    /// The maximum number of resources in an index with this geometry (rindex §1).
    pub const fn rindex_max_resources(self) -> u64 {
        match self {
            Geometry::S512A1M | Geometry::S4096A1M => 16_000,
            Geometry::S4096A2M => 32_000,
            Geometry::S4096A4M => 64_000,
            Geometry::S4096A8M => 128_000,
        }
    }

    /// The offset of a host's delta lease from the start of the lockspace.
    pub fn delta_offset(self, host: HostId) -> u64 {
        assert!(host != HostId::NONE, "host ids count from 1");
        (host.0 - 1) * u64::from(self.sector())
    }

    /// The offset of the request record from the start of a resource.
    pub const fn request_offset(self) -> u64 {
        self.sector() as u64
    }

    /// The offset of a host's block from the start of a resource.
    pub fn block_offset(self, host: HostId) -> u64 {
        assert!(host != HostId::NONE, "host ids count from 1");
        // Sector 0 is the leader, and sector 1 the request record.
        (host.0 + 1) * u64::from(self.sector())
    }

    /// The offset of the LVB from the start of a resource. With three geometries, this is outside the area: see
    /// [`Geometry::lvb_fits`].
    pub const fn lvb_offset(self) -> u64 {
        LVB_SECTOR * self.sector() as u64
    }

    /// Whether the sector of the LVB is inside the area of its resource.
    pub const fn lvb_fits(self) -> bool {
        LVB_SECTOR < self.sectors()
    }
}
