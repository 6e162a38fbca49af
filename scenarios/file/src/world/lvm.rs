//! `world = "lvm"`, and what it takes from `[[volume_group]]` and `[[volume]]`.

use super::switch::{Switch, Switches};
use super::{Counterpart, Read, needs_beyond};
use crate::check::CheckPlan;
use crate::faults::Fault;
use crate::lvm::LvmPlan as Groups;
use crate::reader::Reader;
use lease_core::api::Mode;
use model::checker::plan::{LvmPlan, Plan};
use model::setup::Host;

pub(super) const LEFT_OUT: [&str; 3] = ["sanlock bugs (leases never fail here)", "timing", "delayed writes"];

// The keys of both tables are words of a list.
pub(super) const FAULTS: Switches<LvmPlan> = Switches(&[
    Switch {
        key: "io-error",
        field: |plan| &mut plan.errors,
        faults: &[Fault::IoError],
        present: "a request for a lock fails with an I/O error",
        absent: "",
    },
    Switch {
        key: "power-loss",
        field: |plan| &mut plan.power_losses,
        faults: &[Fault::PowerLoss],
        present: "a host loses power",
        absent: "",
    },
    Switch {
        key: "cut",
        field: |plan| &mut plan.cuts,
        faults: &[Fault::CutOne, Fault::PathFails],
        present: "a host loses its storage",
        absent: "",
    },
    Switch {
        key: "kill-lvmlockd",
        field: |plan| &mut plan.lvmlockd_kills,
        faults: &[Fault::LvmlockdKill],
        present: "lvmlockd is killed",
        absent: "",
    },
    Switch {
        key: "start-group",
        field: |plan| &mut plan.careless_starts,
        faults: &[],
        present: "an administrator starts the volume group on a host that still uses it",
        absent: "",
    },
    Switch {
        key: "forget-keys",
        field: |plan| &mut plan.forgotten_keys,
        faults: &[Fault::KeysForgotten],
        present: "the disks forget which hosts may write (SCSI persistent reservations)",
        absent: "",
    },
]);

const COMMANDS: Switches<LvmPlan> = Switches(&[
    Switch {
        key: "migrate-volume",
        field: |plan| &mut plan.migrations,
        faults: &[],
        present: "a volume migrates",
        absent: "",
    },
    Switch {
        key: "deactivate",
        field: |plan| &mut plan.deactivations,
        faults: &[],
        present: "hosts deactivate their volumes",
        absent: "",
    },
    Switch {
        key: "change-group",
        field: |plan| &mut plan.changes,
        faults: &[],
        present: "hosts change the metadata",
        absent: "",
    },
]);

pub(crate) fn read(table: &mut Reader<'_>, beyond: bool) -> Read<LvmPlan> {
    let mut plan = LvmPlan::default();
    plan.faults = table.number_or_default("faults")? as u8;
    for (key, Switches(switches)) in [("fault_kinds", FAULTS), ("commands", COMMANDS)] {
        for word in table.texts(key)?.unwrap_or_default() {
            let Some(switch) = switches.iter().find(|switch| switch.key == word.value) else {
                return Err(table.unknown_word(key, &word, switches.iter().map(|switch| switch.key)));
            };
            *(switch.field)(&mut plan) = true;
            if plan.forgotten_keys && !beyond {
                return Err(needs_beyond(table, word.at, key));
            }
        }
    }
    Ok(plan)
}

pub(super) fn add(fault: Fault, plan: &mut LvmPlan) -> Counterpart {
    let counterpart = FAULTS.add(fault, plan);
    plan.faults = plan.faults.max(u8::from(counterpart != Counterpart::Never));
    counterpart
}

impl CheckPlan {
    /// Completes the plan of a volume group from the file's group and volumes. If these, or the numbers of hosts and
    /// disks, do not fit the state space, returns what was expected and what was found.
    pub(crate) fn take_group(&mut self, lvm: &Groups, hosts: usize, disks: usize) -> Result<(), (String, String)> {
        let (plan, group) = match (&mut self.plan, &lvm.groups[..]) {
            (Plan::Lvm(plan), [group]) => (plan, group),
            (Plan::Lvm(_), groups) => {
                return Err(("one [[volume_group]] in such a world".to_owned(), groups.len().to_string()));
            }
            (_, []) => return Ok(()),
            _ => return Err(("world = \"lvm\" for a [[volume_group]]".to_owned(), "another world".to_owned())),
        };
        let counts = [
            (hosts, 2..=3, "2 or 3 hosts"),
            (lvm.volumes.len(), 1..=LvmPlan::VOLUMES_MAX, "1 or 2 volumes"),
            (disks, 0..=2, "1 or 2 disks"),
        ];
        if let Some((count, _, expected)) = counts.iter().find(|(count, allowed, _)| !allowed.contains(count)) {
            return Err((format!("{expected} in such a world"), count.to_string()));
        }
        if let Some(volume) = lvm.volumes.iter().find(|volume| !volume.exists || volume.on.is_none()) {
            let expected = "volumes that exist and have a host `on` in such a world";
            return Err((expected.to_owned(), format!("{:?}", volume.name)));
        }
        if let Some(volume) = lvm.volumes.iter().find(|volume| volume.is_vm_disk || volume.mode == Mode::Shared) {
            let expected = "volumes without `vm_disk` and a shared `mode` in such a world";
            return Err((expected.to_owned(), format!("{:?}", volume.name)));
        }
        (plan.kill_command, plan.adopt) = (group.kill_command.is_some(), group.adopt);
        for (index, volume) in lvm.volumes.iter().enumerate() {
            plan.first_hosts[index] = volume.on.map(Host);
            plan.standby[index] = volume.standby.iter().fold(0, |bits, host| bits | 1 << host);
        }
        Ok(())
    }
}

pub(crate) fn line(plan: LvmPlan) -> String {
    let faults = match (plan.faults, FAULTS.present(plan).join(", ")) {
        (count, kinds) if count == 0 || kinds.is_empty() => "no fault".to_owned(),
        (1, kinds) => format!("1 fault: {kinds}"),
        (count, kinds) => format!("{count} faults: {kinds}"),
    };
    COMMANDS.present(plan).into_iter().chain([faults.as_str()]).collect::<Vec<_>>().join("; ")
}
