//! Names the price of each NFS mount in a comparison. It shows only in a long outage, which the runs need not have.

use explain::settings::{HARD_RISK, NFS_3_LATE_WRITES, NFS_4_RESETS, SOFT_LATE_WRITES};
use lease_core::printable::shown;
use scenarios::{Scenario, Settings, StorageKind};
use tune::words::listed;

/// Returns a paragraph for each price, with the storages and the choices that have it.
pub(super) fn warnings(choices: &[Settings], variants: &[Scenario]) -> Vec<String> {
    let (storages, mut paragraphs) = (&variants[0].storages, Vec::new());
    for price in [SOFT_LATE_WRITES, NFS_3_LATE_WRITES, HARD_RISK, NFS_4_RESETS] {
        let mut places = Vec::new();
        for (index, storage) in storages.iter().enumerate() {
            let paying = choices.iter().zip(variants).filter(|(_, variant)| prices(variant, index).contains(&price));
            let paying = paying.map(|(choice, _)| choice.to_string()).collect::<Vec<_>>();
            match paying.len() {
                0 => {}
                all if all == choices.len() => places.push(shown(&storage.name).to_string()),
                _ => places.push(format!("{} ({})", shown(&storage.name), paying.join("; "))),
            }
        }
        if !places.is_empty() {
            paragraphs.push(format!("Storage {}: {price}", listed(&places)));
        }
    }
    paragraphs
}

fn prices(scenario: &Scenario, storage: usize) -> Vec<&'static str> {
    let (of_vms, is_soft_3) = match scenario.mount(storage) {
        Some(mount) if mount.is_version_4 => (vec![NFS_4_RESETS], false),
        Some(mount) if mount.is_soft || mount.lets_writes_outlive() => (vec![NFS_3_LATE_WRITES], mount.is_soft),
        Some(_) => (vec![HARD_RISK], false),
        // Its I/O fails, so it is soft. It may have either version.
        None if scenario.storages[storage].kind == StorageKind::Nfs => (vec![NFS_3_LATE_WRITES, NFS_4_RESETS], true),
        None => return Vec::new(),
    };
    let has_vms = scenario.vms.iter().any(|vm| usize::from(vm.storage) == storage);
    let has_leases = scenario.lockspaces.iter().any(|lockspace| usize::from(lockspace.storage) == storage);
    let mut all = if has_vms { of_vms } else { Vec::new() };
    all.extend((is_soft_3 && has_leases).then_some(SOFT_LATE_WRITES));
    all
}
