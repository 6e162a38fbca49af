//! Builds the bytes that an engine reads from a lease area.

use super::board::HOSTS_MAX;
use crate::checker::ballots::host::{NOON, ResourceContext};
use lease_core::api::ReadData;
use lease_core::format::{Leader, RequestRecord};
use lease_core::numbers::{Generation, HostId, Lver, Stamp};
use std::sync::Arc;

/// The sector of each host, by its index.
pub(super) type Blocks = [Arc<[u8]>; HOSTS_MAX];

impl ResourceContext {
    /// Returns the leader that a host writes for this owner. Without a `writer`, the owner frees it.
    pub(super) fn leader(
        &self,
        lver: u64,
        owner: (HostId, Generation),
        writer: Option<(HostId, Generation)>,
    ) -> Leader {
        let ((owner_id, owner_generation), (write_id, write_generation)) = (owner, writer.unwrap_or(owner));
        let write_timestamp = NOON.second().stamp();
        let timestamp = if writer.is_some() { write_timestamp } else { Stamp::FREE };
        Leader {
            lver: Lver(lver),
            owner_id,
            owner_generation,
            timestamp,
            write_id,
            write_generation,
            write_timestamp,
            ..self.fresh_leader()
        }
    }

    /// Returns what the disk answers to a read of one record, or of the area that begins with it.
    pub(super) fn answer(&self, first: Arc<[u8]>, blocks: Option<&Blocks>) -> ReadData {
        let (geometry, unit) = (self.geometry(), self.setup.disks[usize::from(self.place().disk.0)].sector_size);
        let length = if blocks.is_some() { geometry.align() } else { geometry.sector().into() };
        let (mut runs, mut end) = (Vec::with_capacity(2 * HOSTS_MAX + 4), 0);
        let mut add = |offset: u64, sector: Option<Arc<[u8]>>| {
            let at = offset as u32 / unit;
            runs.extend((at > end).then(|| (at - end, Arc::default())));
            runs.extend(sector.map(|sector| (1, sector)));
            end = at + 1;
        };
        add(0, Some(first));
        if let Some(blocks) = blocks {
            add(geometry.request_offset(), Some(RequestRecord::FRESH.sector()));
            for host in self.in_disk_order().filter(|host| !blocks[usize::from(*host)].is_empty()) {
                add(geometry.block_offset(self.id(host)), Some(blocks[usize::from(host)].clone()));
            }
        }
        add(length, None);
        runs.dedup_by(|(count, sector), (sum, before)| {
            *sum += if sector == before { *count } else { 0 };
            sector == before
        });
        ReadData { unit, runs }
    }
}

/// Replaces the piece of a read at this byte offset.
pub(super) fn overwrite(data: &mut ReadData, offset: u64, bytes: Arc<[u8]>) {
    let (mut run, mut before) = (0, offset as u32 / data.unit);
    while before >= data.runs[run].0 {
        before -= data.runs[run].0;
        run += 1;
    }
    let (count, old) = data.runs[run].clone();
    let parts = [(before, old.clone()), (1, bytes), (count - before - 1, old)];
    data.runs.splice(run..=run, parts.into_iter().filter(|(count, _)| *count > 0));
}
