//! The cast of a script: the hosts, areas and machines to which the `[[event]]` tables of a scenario can refer. Turns
//! the names in a table into their indices.

use super::{Read, areas};
use crate::cluster::{HostPlan, IndexPlan, LockspacePlan, ResourcePlan};
use crate::lvm::LvmPlan;
use crate::new_names::NewNames;
use crate::pool::{HostedPlan, PoolPlan};
use crate::random::Range;
use crate::reader::{Names, Reader};
use crate::vms::{StoragePlan, VmPlan};
use std::collections::BTreeMap;

/// The maximum number of client processes on a host. The virtual machines have the first process numbers, and the
/// clients follow.
const PROCESSES_MAX: usize = 64;

/// The parts of a scenario that were read before its script.
#[derive(Clone, Copy)]
pub(super) struct Plans<'a> {
    pub(super) hosts: &'a [HostPlan],
    pub(super) lockspaces: &'a [LockspacePlan],
    pub(super) resources: &'a [ResourcePlan],
    pub(super) indices: &'a [IndexPlan],
    pub(super) storages: &'a [StoragePlan],
    pub(super) vms: &'a [VmPlan],
    pub(super) pool: Option<PoolPlan>,
    pub(super) hosted: Option<HostedPlan>,
    pub(super) lvm: &'a LvmPlan,
}

/// The names to which an event can refer. The other files of this folder add the methods that read events.
pub(super) struct Cast<'a> {
    pub(super) plans: Plans<'a>,
    pub(super) hosts: Names<'a>,
    pub(super) lockspaces: Names<'a>,
    pub(super) resources: Names<'a>,
    pub(super) storages: Names<'a>,
    pub(super) vms: Names<'a>,
    /// The index of each resource, by its lockspace and its name.
    pub(super) by_name: BTreeMap<(u8, &'a [u8]), u16>,
    /// The names that the events so far have given to resources.
    pub(super) new_names: NewNames,
    /// The sector size of the disk, in bytes.
    pub(super) sector: u32,
    /// Whether the scenario may leave the fault model.
    pub(super) beyond: bool,
}

impl<'a> Cast<'a> {
    /// Collects the names of these plans. `sector` is the sector size of the disk, and `beyond` states whether the
    /// scenario leaves the fault model.
    pub(super) fn new(plans: Plans<'a>, sector: u32, beyond: bool) -> Cast<'a> {
        Cast {
            plans,
            hosts: plans.hosts.iter().map(|host| host.label.as_str()).collect(),
            lockspaces: plans.lockspaces.iter().map(|space| space.name.as_str()).collect(),
            resources: areas::resource_names(plans.lockspaces, plans.resources),
            storages: plans.storages.iter().map(|storage| storage.name.as_str()).collect(),
            vms: plans.vms.iter().map(|vm| vm.name.as_str()).collect(),
            by_name: plans
                .resources
                .iter()
                .map(|resource| (resource.lockspace, resource.name.as_bytes()))
                .zip(0..)
                .collect(),
            new_names: NewNames::default(),
            sector,
            beyond,
        }
    }

    /// Returns the highest number that a process in a script may have.
    pub(super) fn last_process(&self) -> u16 {
        (self.vms.len() + PROCESSES_MAX - 1) as u16
    }

    /// Reads the label of a host, and returns its index. `None`: the key is missing.
    pub(super) fn read_host(&self, table: &mut Reader<'_>, key: &'static str) -> Read<Option<u8>> {
        Ok(table.named(key, &self.hosts)?.map(|found| found.value as u8))
    }

    /// Reads the name of a lockspace, and returns its index. The default is the first lockspace.
    pub(super) fn read_lockspace(&self, table: &mut Reader<'_>) -> Read<u8> {
        Ok(table.named("lockspace", &self.lockspaces)?.map_or(0, |found| found.value as u8))
    }

    /// Reads the name of a resource, and returns its index. The default is the first resource.
    pub(super) fn read_resource(&self, table: &mut Reader<'_>) -> Read<u16> {
        Ok(table.named("resource", &self.resources)?.map_or(0, |found| found.value as u16))
    }

    pub(super) fn read_process(&self, table: &mut Reader<'_>) -> Read<u16> {
        let found = table.number_within("process", Range::new(0, self.last_process().into()))?;
        Ok(found.map_or(table.row("process").default_number(), |found| found.value) as u16)
    }
}
