//! The kinds of lease: the versions and flags with which an area is formatted (sanlock-5 §1).

/// The flags that sanlock 5 has added to delta leases and leaders.
pub mod flag {
    /// In a delta lease: the host's leases do not expire.
    pub const NO_TIMEOUT: u32 = 0x2;
    /// In a delta lease: another host has declared this generation dead.
    pub const DEAD_EXT: u32 = 0x4;
    /// The record is changed only by compare-and-write.
    pub const CAW: u32 = 0x8;
}

/// The version of the delta leases that sanlock 5 formats.
pub(super) const DELTA_5: u32 = 0x0005_0000;
/// The version of the leaders that sanlock 5 formats.
pub(super) const LEADER_5: u32 = 0x0007_0000;

/// How a lockspace and its resources are formatted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[non_exhaustive]
pub enum LeaseFormat {
    /// As sanlock 3 does: classic leases that expire. Every release can use them.
    #[default]
    Sanlock3,
    /// As sanlock 5 does. Older releases refuse these areas.
    Sanlock5 {
        /// Whether the leases use compare-and-write. Otherwise they are classic: delta leases and Disk Paxos.
        caw: bool,
        /// Whether the leases of a silent host expire.
        timeout: bool,
    },
}

impl LeaseFormat {
    /// Whether the leases use compare-and-write.
    pub const fn is_caw(self) -> bool {
        matches!(self, LeaseFormat::Sanlock5 { caw: true, .. })
    }

    /// Whether the leases of a silent host expire.
    pub const fn has_timeout(self) -> bool {
        !matches!(self, LeaseFormat::Sanlock5 { timeout: false, .. })
    }

    /// Returns a fresh delta lease of sanlock 3 in this format.
    pub fn of_delta(self, lease: super::DeltaLease) -> super::DeltaLease {
        let LeaseFormat::Sanlock5 { caw, timeout } = self else { return lease };
        let flags = lease.flags | if caw { flag::CAW } else { 0 } | if timeout { 0 } else { flag::NO_TIMEOUT };
        super::DeltaLease { version: DELTA_5, flags, ..lease }
    }

    /// Returns a fresh leader of sanlock 3 in this format.
    pub fn of_leader(self, leader: super::Leader) -> super::Leader {
        let LeaseFormat::Sanlock5 { caw, .. } = self else { return leader };
        super::Leader { version: LEADER_5, flags: leader.flags | if caw { flag::CAW } else { 0 }, ..leader }
    }
}
