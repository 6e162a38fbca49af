//! sanlock's on-disk format: reads and writes every kind of sector in a lease area, byte for byte.
//!
//! There are two ways to read a sector. The engine *reads the record that it expects*, with the checks and the result
//! codes of sanlock ([`DeltaLease::read`], [`Leader::read`], [`HostBlock::read`]). All others (the world, images,
//! reports) *decode any contents* ([`Sector::decode`]). That never fails and never loses a byte.
//!
//! Records are always valid, because magic and checksum are not fields: encoding computes them. So the numbers in a
//! record can safely be renamed. A damaged sector has another type ([`Sector::Other`]).
//!
//! This module does no I/O, makes no decisions, and does not know where on a disk an area is.
//!
//! Many functions accept and return bytes without trailing zeros. Missing bytes are zero.
//!
//! # Terms
//!
//! An *area* is the part of a disk that one lockspace, resource or index occupies. Its [`Geometry`] is its length and
//! the size of its sectors. A *record* is the content of one sector. Its *stamp* is the second of the writer's clock in
//! which it was written, or zero if the lease is free.
//!
//! A lockspace has one *delta lease* for each host id. A resource has a *leader*, which names its owner and the version
//! of its lease, and a *request record*, with which another host asks for the lease. Each host has a *block* there,
//! with its vote and the flags RELEASED and SHARED. The *lock value block* (LVB) is a sector whose bytes one holder
//! passes on to the next. An *index* maps the names of resources to their offsets.
//!
//! Citations such as "ondisk §4" refer to the files in `docs/spec/`.

mod block;
mod bytes;
mod delta;
mod geometry;
pub mod init;
mod kind;
mod leader;
mod name;
mod read;
mod record;
mod request;
mod rindex;
mod sector;
pub mod strings;
mod xleases;

pub use block::{HostBlock, ModeBlock};
pub use bytes::{checksum, is_zero, trimmed};
pub use delta::{Bitmap, DeltaLease, HostEvent};
pub use geometry::Geometry;
pub use kind::{LeaseFormat, flag};
pub use leader::Leader;
pub use name::Name;
pub use read::Sectors;
pub use request::RequestRecord;
pub use rindex::{RINDEX_LEASE, RindexEntry, RindexHeader};
pub use sector::{Sector, SectorKind};
pub use xleases::{XleasesFault, XleasesHeader, XleasesIndex, XleasesRecord};

/// The magic numbers with which records begin.
pub mod magic {
    /// A delta lease.
    pub const DELTA: u32 = 0x1221_2010;
    /// The leader record of a Disk Paxos lease.
    pub const LEADER: u32 = 0x0615_2010;
    /// The leader record of a cleared area, which no longer contains a lease.
    pub const CLEARED: u32 = 0x1128_2016;
    /// A request record.
    pub const REQUEST: u32 = 0x0829_2011;
    /// The header of a resource index.
    pub const RINDEX: u32 = 0x0104_2018;
}
