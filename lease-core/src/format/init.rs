//! Fresh areas: the sectors that the initialisation of a lockspace, a resource or an index writes, as runs of equal
//! sectors.
//!
//! These functions only return the bytes: the caller writes them.

use super::bytes::trimmed;
use super::{DeltaLease, Geometry, Leader, LeaseFormat, Name, RINDEX_LEASE, RequestRecord, RindexHeader, magic};
use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;

/// The sectors of an area, in order: the number of equal sectors, and the bytes of each without trailing zeros.
pub type Runs = Vec<(u32, Arc<[u8]>)>;

/// Returns the two writes that initialise a lockspace. The first write covers the whole area, but with magic 0 in the
/// first record, so that no host can join yet. The second write gives sector 0 the correct magic, which commits.
pub fn lockspace(geometry: Geometry, name: Name, io_timeout: u16) -> (Runs, Arc<[u8]>) {
    lockspace_as(LeaseFormat::Sanlock3, geometry, name, io_timeout)
}

/// Returns the writes of [`lockspace`] for any kind of lease.
pub fn lockspace_as(format: LeaseFormat, geometry: Geometry, name: Name, io_timeout: u16) -> (Runs, Arc<[u8]>) {
    let lease = format.of_delta(DeltaLease::fresh(geometry, name, io_timeout));
    let record = trimmed(&lease.encode());
    let mut area: Runs = vec![
        (1, trimmed(&lease.encode_as(0))),
        (run_count(geometry.max_hosts() - 1), record.clone()),
        (run_count(geometry.sectors() - geometry.max_hosts()), Arc::default()),
    ];
    area.retain(|(count, _)| *count > 0);
    (area, record)
}

/// Returns the write that initialises a resource. It covers the whole area: a free leader, an empty request, and zeros.
/// If `num_hosts` is 0 or too large for the geometry, all hosts take part.
pub fn resource(geometry: Geometry, space: Name, resource: Name, num_hosts: u64) -> Runs {
    resource_as(LeaseFormat::Sanlock3, geometry, space, resource, num_hosts)
}

/// Returns the write of [`resource`] for any kind of lease.
pub fn resource_as(format: LeaseFormat, geometry: Geometry, space: Name, resource: Name, num_hosts: u64) -> Runs {
    vec![
        (1, format.of_leader(Leader::fresh(geometry, space, resource, num_hosts)).sector()),
        (1, RequestRecord::FRESH.sector()),
        (run_count(geometry.sectors() - 2), Arc::default()),
    ]
}

/// Returns the write that clears a resource in second `write_timestamp` of the writer's clock: a fresh area with
/// another magic, so that no host finds a lease there.
pub fn cleared(
    geometry: Geometry,
    space: Name,
    resource: Name,
    num_hosts: u64,
    write_timestamp: crate::numbers::Stamp,
) -> Runs {
    let leader = Leader { write_timestamp, ..Leader::fresh(geometry, space, resource, num_hosts) };
    vec![
        (1, trimmed(&leader.encode_as(magic::CLEARED))),
        (1, RequestRecord::FRESH.sector()),
        (run_count(geometry.sectors() - 2), Arc::default()),
    ]
}

/// Returns the two writes that format an index at byte `offset` of its device. Each covers one area: the index itself,
/// and the private lease of the index, which follows it. If `max_resources` is 0, the index has 4096 entries.
pub fn rindex(geometry: Geometry, space: Name, offset: u64, max_resources: u32) -> (Runs, Runs) {
    rindex_as(LeaseFormat::Sanlock3, geometry, space, offset, max_resources)
}

/// Returns the writes of [`rindex`] for any kind of lease.
pub fn rindex_as(
    format: LeaseFormat,
    geometry: Geometry,
    space: Name,
    offset: u64,
    max_resources: u32,
) -> (Runs, Runs) {
    let index = vec![
        (1, RindexHeader::fresh(geometry, space, offset, max_resources).sector()),
        (run_count(geometry.sectors() - 1), Arc::default()),
    ];
    let name = Name::from_text(RINDEX_LEASE).expect("is short");
    // With 0 as the number of hosts, all hosts take part in the private lease.
    (index, resource_as(format, geometry, space, name, 0))
}

fn run_count(sectors: u64) -> u32 {
    u32::try_from(sectors).expect("an area has at most 2048 sectors")
}
