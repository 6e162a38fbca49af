//! Reads `[pool]`, `[hosted_engine]`, and the events about them.

use super::Read;
use super::cast::Cast;
use crate::cluster::ResourcePlan;
use crate::pool::{HostedCommand, HostedPlan, PoolCommand, PoolPlan, storable_name};
use crate::random::Range;
use crate::reader::Reader;
use crate::scenario::Command;
use crate::timers::SECOND;
use crate::vms::VmPlan;
use lease_core::format::{Geometry, XleasesIndex};
use model::pool::PoolTask;
use model::setup::ResourceIx;
use std::collections::BTreeSet;

/// Returns the indices of the resources that lie in the `xleases` volume: the leases of machines in the lockspace of
/// the pool manager's `lease`. The lease of the hosted engine's machine is not among them, because it belongs to
/// another volume.
pub(super) fn indexed_leases(
    lease: u16,
    resources: &[ResourcePlan],
    vms: &[VmPlan],
    hosted: Option<HostedPlan>,
) -> BTreeSet<usize> {
    let ordinary_vms = (0..).zip(vms).filter(|(index, _)| hosted.is_none_or(|hosted| hosted.vm != *index));
    let leases = ordinary_vms.filter_map(|(_, vm)| vm.lease.map(usize::from));
    leases.filter(|resource| resources[*resource].lockspace == resources[usize::from(lease)].lockspace).collect()
}

impl Cast<'_> {
    /// Reads the table `[pool]`, and places its `xleases` volume behind all other areas.
    pub(super) fn read_pool(
        &self,
        table: &mut Reader<'_>,
        disk: Geometry,
        hosted: Option<HostedPlan>,
    ) -> Read<PoolPlan> {
        let plans = self.plans;

        // The pool manager needs a lease that no machine has.
        let found = table.named("lease", &self.resources)?;
        let found =
            found.ok_or_else(|| table.error(table.at(), "lease", "the [[resource]] of the pool manager", "nothing"))?;
        let lease = found.value as u16;
        if plans.vms.is_empty() {
            return Err(table.error(table.at(), "", "a [[vm]] in the file for this", "none"));
        }
        if let Some(vm) = plans.vms.iter().find(|vm| vm.lease == Some(lease)) {
            return Err(table.error(found.at, "lease", "a lease of its own", format!("that of {:?}", vm.name)));
        }

        // The index must be able to store the leases of all machines.
        let leases = indexed_leases(lease, plans.resources, plans.vms, hosted);
        let space = &plans.lockspaces[usize::from(plans.resources[found.value].lockspace)];
        let areas = leases.iter().map(|index| (&plans.resources[*index].name, plans.resources[*index].geometry));
        let mut areas = areas.chain([(&space.name, space.geometry)]);
        if let Some((name, _)) = areas.find(|(name, geometry)| storable_name(name).is_none() || *geometry != disk) {
            return Err(table.error(
                table.at(),
                "",
                "names in ASCII and the sizes of [disk]",
                format!("others at {name:?}"),
            ));
        }
        // The volume also has space for leases that the script adds.
        let Some(room) = XleasesIndex::RECORDS.checked_sub(leases.len()) else {
            return Err(table.error(table.at(), "", format!("at most {} leases", XleasesIndex::RECORDS), leases.len()));
        };
        let free_slots = table.number_within("free_slots", Range::new(0, room as u64))?.map(|found| found.value);
        let free_slots = room.min(free_slots.unwrap_or(table.row("free_slots").default_number()) as usize);

        // The volume begins where the last area ends. A resource index has two areas before those of its resources.
        let ends = plans.lockspaces.iter().map(|area| area.offset + area.geometry.align());
        let ends = ends.chain(plans.resources.iter().map(|area| area.offset + area.geometry.align()));
        let ends = ends.chain(
            plans.indices.iter().map(|index| index.offset + (2 + u64::from(index.max_resources)) * disk.align()),
        );
        let on = self.read_host(table, "on")?.unwrap_or(0);
        let interval = table.second("watchdog_interval")?.map(|found| found.value);
        Ok(PoolPlan {
            lease,
            on,
            offset: ends.max().unwrap_or(0).next_multiple_of(disk.align()),
            size: XleasesIndex::lease_offset(disk, leases.len() + free_slots),
            watchdog_interval: SECOND * interval.unwrap_or(table.row("watchdog_interval").default_number()),
        })
    }

    /// Reads the table `[hosted_engine]`: the manager's machine, its time to boot, and the lockspace of its agents.
    pub(super) fn read_hosted_engine(&self, table: &mut Reader<'_>) -> Read<HostedPlan> {
        let vm = table.named("vm", &self.vms)?;
        let vm = vm.ok_or_else(|| table.error(table.at(), "vm", "the [[vm]] in which the manager runs", "nothing"))?;
        let boot = table.durations_or_default("boot")?;
        Ok(HostedPlan { vm: vm.value as u16, lockspace: self.read_lockspace(table)?, boot })
    }

    /// Reads the keys of an event whose `word` (the value of `do`) is about the pool. Returns an error if the
    /// file has no `[pool]`.
    pub(super) fn read_pool_command(&self, table: &mut Reader<'_>, word: &str) -> Read<Command> {
        self.plans.pool.ok_or_else(|| table.error(table.at(), "do", "a [pool] in the file for this", "none"))?;
        // Reads the required key `name`.
        let mut name = || {
            let expected = "the name of a lease, of 1 to 48 ASCII characters";
            let found = table.text("name")?.ok_or_else(|| table.error(table.at(), "name", expected, "nothing"))?;
            storable_name(&found.value)
                .ok_or_else(|| table.error(found.at, "name", expected, format!("{:?}", found.value)))
        };
        Ok(Command::Pool(match word {
            "add-lease" => PoolCommand::Task(PoolTask::AddLease(name()?)),
            "remove-lease" => PoolCommand::Task(PoolTask::RemoveLease(name()?)),
            "rebuild-leases" => PoolCommand::Task(PoolTask::Rebuild),
            "format-leases" => PoolCommand::Task(PoolTask::Format),
            "select-spm" => PoolCommand::Select,
            "disconnect-spm" => PoolCommand::Disconnect,
            "tear-spm-write" => PoolCommand::Tear,
            _ => {
                // `storage-job`: a job on the volume with this lease, which must have this generation.
                let generation = table.number_or_default("generation")?;
                PoolCommand::Job(PoolTask::Job { volume: ResourceIx(self.read_resource(table)?), generation })
            }
        }))
    }

    /// Reads the keys of an event whose `word` (the value of `do`) is about the hosted engine. Returns an error if the
    /// file has no `[hosted_engine]`.
    pub(super) fn read_hosted_command(&self, table: &mut Reader<'_>, word: &str) -> Read<Command> {
        self.plans
            .hosted
            .ok_or_else(|| table.error(table.at(), "do", "a [hosted_engine] in the file for this", "none"))?;
        Ok(Command::Hosted(match word {
            "global-maintenance" => HostedCommand::GlobalMaintenance,
            "local-maintenance" => HostedCommand::LocalMaintenance,
            _ => {
                // `lower-score`.
                let by = table.number("by")?;
                HostedCommand::Penalty(
                    by.ok_or_else(|| table.error(table.at(), "by", "a number of points", "nothing"))?.value,
                )
            }
        }))
    }
}
