//! Formats areas during a run, like `sanlock direct init`, as far as the hosts of the cluster can see it. The sectors of
//! host ids that no host has stay as they are.

use crate::context::{Actors, Context};
use lease_core::format::{Bitmap, DeltaLease, Leader, LeaseFormat, RequestRecord};
use lease_core::numbers::HostId;
use model::setup::{LockspaceIx, ResourceIx};
use model::{Action, Illegal};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Formats a resource again, as it was at the start of the run.
pub(crate) fn initialise(cx: &mut Context<'_, impl Actors>, resource: ResourceIx) -> Result<(), Illegal> {
    let format = cx.case.setup.lockspace(cx.case.setup.resource(resource).lockspace).format;
    format_resource(cx, resource, format)
}

/// Writes a free leader, an empty request record, and no host blocks.
pub(crate) fn format_resource(
    cx: &mut Context<'_, impl Actors>,
    resource: ResourceIx,
    format: LeaseFormat,
) -> Result<(), Illegal> {
    let area = cx.case.setup.resource(resource);
    let space = cx.case.setup.lockspace(area.lockspace).name;
    let (disk, start) = (area.place.disk, area.place.offset);
    let sector = u64::from(area.geometry.sector());
    let leader = format.of_leader(Leader::fresh(area.geometry, space, area.name, area.num_hosts)).sector();
    let lockspace = usize::from(area.lockspace.0);
    let host_ids = cx.case.scenario.hosts.iter().map(|host| HostId(host.host_id_in(lockspace)));
    let block_offsets = host_ids.map(|host_id| area.geometry.block_offset(host_id));
    let empty_blocks = block_offsets.map(|offset| (offset, Arc::default())).collect::<Vec<_>>();
    let head = [(0, leader), (sector, RequestRecord::FRESH.sector())];
    for (offset, bytes) in head.into_iter().chain(empty_blocks) {
        cx.act(Action::Edit { disk, offset: start + offset, bytes })?;
    }
    Ok(())
}

/// Writes free delta leases, and formats all resources of the lockspace.
pub(crate) fn format_lockspace(
    cx: &mut Context<'_, impl Actors>,
    lockspace: LockspaceIx,
    format: LeaseFormat,
) -> Result<(), Illegal> {
    let case = cx.case;
    let area = case.setup.lockspace(lockspace);
    let bytes = format.of_delta(DeltaLease::fresh(area.geometry, area.name, area.io_timeout)).sector(&Bitmap::EMPTY);
    // Each host learns the sizes and the format from the first record.
    let host_ids = case.scenario.hosts.iter().map(|host| host.host_id_in(lockspace.0.into())).chain([1]);
    for host_id in host_ids.collect::<BTreeSet<_>>() {
        let offset = area.place.offset + area.geometry.delta_offset(HostId(host_id));
        cx.act(Action::Edit { disk: area.place.disk, offset, bytes: bytes.clone() })?;
    }
    let mut resources = (0..).zip(&case.setup.resources).filter(|(_, resource)| resource.lockspace == lockspace);
    resources.try_for_each(|(index, _)| format_resource(cx, ResourceIx(index), format))
}
