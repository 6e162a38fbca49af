//! The kinds of lease: the versions and flags with which an area is formatted (sanlock-5 §1).

use crate::profile::Formats;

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

impl Formats {
    /// Whether these formats include delta leases with this version word, of which only the major half counts. The
    /// releases between 3 and 5 wrote version 4.
    pub(crate) const fn has_delta(self, version: u32) -> bool {
        matches!((version >> 16, self), (3, _) | (4 | 5, Formats::Sanlock5))
    }

    /// Whether these formats include leaders with this version word.
    pub(crate) const fn has_leader(self, version: u32) -> bool {
        matches!((version >> 16, self), (6, _) | (7, Formats::Sanlock5))
    }
}

impl super::DeltaLease {
    /// Returns the kind of lease that the record states. The flags of sanlock 5 mean nothing in version 3.
    pub const fn format(&self) -> LeaseFormat {
        if Formats::Sanlock3.has_delta(self.version) {
            return LeaseFormat::Sanlock3;
        }
        LeaseFormat::Sanlock5 { caw: self.flags & flag::CAW != 0, timeout: self.flags & flag::NO_TIMEOUT == 0 }
    }

    /// Whether another host has declared the record's generation dead.
    pub const fn is_marked_dead(&self) -> bool {
        self.flags & flag::DEAD_EXT != 0 && !matches!(self.format(), LeaseFormat::Sanlock3)
    }
}

impl super::Leader {
    /// Whether the leader is changed only by compare-and-write.
    pub const fn is_caw(&self) -> bool {
        self.flags & flag::CAW != 0 && !Formats::Sanlock3.has_leader(self.version)
    }
}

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
