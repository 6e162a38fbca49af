//! The decoded contents of any sector of a lease area, even a damaged one. The simulated world, disk images and reports
//! store disks in this form.

use super::bytes::{trim, trimmed, zero_between, zero_from};
use super::delta::BITMAP;
use super::{Bitmap, DeltaLease, HostBlock, Leader, RequestRecord, RindexEntry, RindexHeader, magic, record};
use crate::numbers::{HostId, Numbers, Visit};
use alloc::boxed::Box;
use alloc::sync::Arc;

/// The intended contents of a sector, according to its place in an area.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum SectorKind {
    /// The delta lease of this host id.
    Delta(HostId),
    /// The leader record of a resource.
    Leader,
    /// The request record of a resource.
    Request,
    /// The dblock and mode block of this host.
    HostBlock(HostId),
    /// The lock value block (LVB): the bytes that the owners of a resource pass on.
    Lvb,
    /// The header of a resource index.
    RindexHeader,
    /// Entries of a resource index.
    RindexEntries,
    /// No data.
    Unused,
}

impl SectorKind {
    /// The host to which the sector belongs. [`HostId::NONE`]: it is neither a delta lease nor a host's block.
    pub const fn host(self) -> HostId {
        match self {
            SectorKind::Delta(host) | SectorKind::HostBlock(host) => host,
            _ => HostId::NONE,
        }
    }
}

/// The contents of a sector. Decoding and encoding lose nothing: if encoding a record would not result in exactly the
/// same bytes, the bytes themselves are kept.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Sector {
    /// Only zeros: never written, or a host block that was cleared.
    Zero,
    /// A delta lease.
    Delta {
        /// The record.
        lease: DeltaLease,
        /// The hosts that its owner notifies.
        bitmap: Box<Bitmap>,
    },
    /// A leader record.
    Leader(Leader),
    /// The leader record of a cleared area. `Leader::read` and sanlock find no lease there.
    Cleared(Leader),
    /// A request record.
    Request(RequestRecord),
    /// The blocks of a host in a resource. Never the default value, which is [`Sector::Zero`].
    HostBlock(HostBlock),
    /// The header of a resource index.
    RindexHeader(RindexHeader),
    /// Entries of a resource index, without trailing zero entries. Never empty, because that is [`Sector::Zero`].
    RindexEntries(Arc<[RindexEntry]>),
    /// Damaged, foreign or opaque bytes, without trailing zeros.
    Other(Arc<[u8]>),
}

impl Sector {
    /// Decodes the bytes of a sector of `sector_size` bytes, which should be of this `kind`. Bytes that are not exactly
    /// such a record become [`Sector::Other`].
    pub fn decode(kind: SectorKind, bytes: &[u8], sector_size: u32) -> Sector {
        let bytes = trim(bytes);
        if bytes.is_empty() {
            return Sector::Zero;
        }
        Sector::decode_record(kind, bytes, sector_size).unwrap_or_else(|| Sector::Other(Arc::from(bytes)))
    }

    /// Decodes the record that a sector of this `kind` should contain. `None`: the bytes are not exactly such a record.
    fn decode_record(kind: SectorKind, bytes: &[u8], sector_size: u32) -> Option<Sector> {
        match kind {
            SectorKind::Delta(_) => {
                // Encoding writes only the record and the bitmap, so all other bytes must be zero.
                let canonical =
                    zero_between(bytes, record::LENGTH, BITMAP) && zero_from(bytes, BITMAP + Bitmap::LENGTH);
                let lease = canonical.then(|| DeltaLease::decode(bytes))??;
                Some(Sector::Delta { lease, bitmap: Box::new(Bitmap::of_sector(bytes)) })
            }
            SectorKind::Leader if !zero_from(bytes, record::LENGTH) => None,
            SectorKind::Leader => Leader::decode(bytes, magic::LEADER)
                .map(Sector::Leader)
                .or_else(|| Leader::decode(bytes, magic::CLEARED).map(Sector::Cleared)),
            SectorKind::Request => RequestRecord::decode(bytes).map(Sector::Request),
            SectorKind::HostBlock(_) => HostBlock::decode(bytes).map(Sector::HostBlock),
            SectorKind::RindexHeader => RindexHeader::decode(bytes).map(Sector::RindexHeader),
            SectorKind::RindexEntries => {
                let fits = bytes.len() as u64 <= u64::from(sector_size);
                fits.then(|| Sector::RindexEntries(RindexEntry::decode_sector(bytes)))
            }
            // These sectors have no record, only opaque bytes.
            SectorKind::Lvb | SectorKind::Unused => None,
        }
    }

    /// Returns the bytes, without trailing zeros.
    pub fn encode(&self) -> Arc<[u8]> {
        match self {
            Sector::Zero => Arc::default(),
            Sector::Delta { lease, bitmap } => lease.sector(bitmap),
            Sector::Leader(leader) => leader.sector(),
            Sector::Cleared(leader) => trimmed(&leader.encode_as(magic::CLEARED)),
            Sector::Request(request) => request.sector(),
            Sector::HostBlock(block) => block.sector(),
            Sector::RindexHeader(header) => header.sector(),
            Sector::RindexEntries(entries) => RindexEntry::encode_sector(entries),
            Sector::Other(bytes) => bytes.clone(),
        }
    }

    /// Passes the stamps, generations, versions and ballot numbers to `numbers`, which may change them. `kind` shows to
    /// which host the generation in a mode block belongs.
    pub fn visit_at(&mut self, kind: SectorKind, numbers: &mut dyn Numbers) {
        match self {
            Sector::Delta { lease, bitmap: _ } => lease.visit(numbers),
            Sector::Leader(leader) | Sector::Cleared(leader) => leader.visit(numbers),
            Sector::Request(request) => request.visit(numbers),
            Sector::HostBlock(block) => block.visit_of(kind.host(), numbers),
            Sector::Zero | Sector::RindexHeader(_) | Sector::RindexEntries(_) | Sector::Other(_) => {}
        }
    }
}

impl Visit for Sector {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        // The place of the sector is unknown here, so a mode block belongs to no known host.
        self.visit_at(SectorKind::Unused, numbers);
    }
}
