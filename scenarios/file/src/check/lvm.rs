//! The part of `[check]` that defines the state space of a volume group: its keys, what it takes from
//! `[[volume_group]]` and `[[volume]]`, and its description in words.

use super::CheckPlan;
use crate::lvm::LvmPlan as Groups;
use crate::reader::{BadScenario, Reader};
use lease_core::api::Mode;
use model::checker::faults::PlannedFault;
use model::checker::plan::{LvmPlan, Plan};
use model::setup::Host;

/// A word of a list in the file, its description, and the flag of the plan that it sets.
type Choice = (&'static str, &'static str, fn(&mut LvmPlan) -> &mut bool);

const FAULTS: &[Choice] = &[
    (PlannedFault::FailedRequest.name(), "a request fails", |plan| &mut plan.errors),
    (PlannedFault::PowerLoss.name(), "a host loses power", |plan| &mut plan.power_losses),
    (PlannedFault::Cut.name(), "a path fails", |plan| &mut plan.cuts),
    (PlannedFault::LvmlockdKill.name(), "lvmlockd is killed", |plan| &mut plan.lvmlockd_kills),
    (PlannedFault::CarelessStart.name(), "the group is started while it is in use", |plan| &mut plan.careless_starts),
    (PlannedFault::ForgottenKeys.name(), "the disks forget their keys", |plan| &mut plan.forgotten_keys),
];

const COMMANDS: &[Choice] = &[
    ("migrate-volume", "a volume migrates", |plan| &mut plan.migrations),
    ("deactivate", "hosts deactivate their volumes", |plan| &mut plan.deactivations),
    ("change-group", "hosts change the metadata", |plan| &mut plan.changes),
];

/// Reads the keys for `world = "lvm"`. Disks that forget their keys are an error without `beyond`.
pub(super) fn read(table: &mut Reader<'_>, beyond: bool) -> Result<LvmPlan, BadScenario> {
    let mut plan = LvmPlan::default();
    plan.faults = table.number_or_default("faults")? as u8;
    for (key, choices) in [("fault_kinds", FAULTS), ("commands", COMMANDS)] {
        for word in table.texts(key)?.unwrap_or_default() {
            let Some((.., flag)) = choices.iter().find(|(name, ..)| *name == word.value) else {
                return Err(table.unknown_word(key, &word, choices.iter().map(|(name, ..)| *name)));
            };
            *flag(&mut plan) = true;
            if plan.forgotten_keys && !beyond {
                return Err(table.error(
                    word.at,
                    key,
                    "beyond = true under [expect], as this is beyond the fault model",
                    "no such line",
                ));
            }
        }
    }
    Ok(plan)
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

/// Describes in one line the commands and faults in the state space of a volume group.
pub(super) fn describe(plan: &LvmPlan) -> String {
    let chosen = |choices: &[Choice]| {
        choices.iter().filter(|(.., flag)| *flag(&mut plan.clone())).map(|(_, words, _)| *words).collect::<Vec<_>>()
    };
    let faults = match (plan.faults, chosen(FAULTS).join(", ")) {
        (count, kinds) if count == 0 || kinds.is_empty() => "no fault".to_owned(),
        (1, kinds) => format!("1 fault: {kinds}"),
        (count, kinds) => format!("{count} faults: {kinds}"),
    };
    chosen(COMMANDS).into_iter().chain([faults.as_str()]).collect::<Vec<_>>().join("; ")
}
