//! Judges the volumes that several hosts have active, or could have. A shared lock allows that, so it depends on the
//! volume's [`Purpose`] whether that is a fault.

use super::purpose::Purpose;
use super::{Host, labels};
use crate::findings::Finding;
use crate::status::names;
use lease_core::printable::shown;
use std::collections::BTreeMap;

/// What to do about a volume that only one host may use.
const KEEP_ONE: &str = "collect the outputs again. If it is still active on more than one host, and no live \
    migration is in progress, keep the host on which it belongs. If another host uses it, switch it off without a \
    shutdown, which would write to the volume. Then check the volume's data";

/// An active volume of one group.
pub(super) struct Volume<'a> {
    pub(super) name: &'a str,
    pub(super) hosts: Vec<&'a Host<'a>>,
    /// Whether each of these hosts is known to have a shared lock for it.
    pub(super) is_shared: bool,
}

impl Volume<'_> {
    fn is_of_one_moment(&self) -> bool {
        let is_near = |host: &&Host<'_>| self.hosts.iter().all(|other| !host.is_apart_from(other));
        self.hosts.iter().all(|host| is_near(host) && !host.has_several_moments())
    }

    /// Says where it is active, and what follows from that.
    fn writers(&self) -> String {
        let (hosts, all) =
            (labels(self.hosts.iter().copied()), if self.hosts.len() == 2 { "Both" } else { "All of them" });
        if self.is_of_one_moment() {
            format!("it is active on {hosts}. {all} can write to it, and no lock prevents that")
        } else {
            format!(
                "it is active on {hosts}, but the outputs are of different moments. If that is so at one moment, each \
                 can write to it, and no lock prevents that"
            )
        }
    }
}

pub(super) fn check(lockspace: &str, volumes: &[Volume<'_>]) -> Vec<Finding> {
    let group = shown(names::group(lockspace).unwrap_or(lockspace)).to_string();
    let (mut found, mut vms) = (Vec::new(), BTreeMap::new());
    for volume in volumes.iter().filter(|volume| volume.hosts.len() > 1) {
        match Purpose::of(volume.name) {
            // A VM gets one finding. Its disk follows its configuration in the order of names, and replaces it.
            purpose @ Purpose::Vm(_) => _ = vms.insert(purpose, volume),
            purpose => found.extend(on_several_hosts(&group, volume, &purpose)),
        }
    }
    found.extend(vms.iter().filter_map(|(purpose, volume)| on_several_hosts(&group, volume, purpose)));
    if vms.is_empty() {
        found.extend(open_to_others(&group, volumes));
    }
    found
}

/// Judges a volume that is active on several hosts. `None`: there is nothing to say about it.
fn on_several_hosts(group: &str, volume: &Volume<'_>, purpose: &Purpose) -> Option<Finding> {
    let (name, writers) = (format!("logical volume {group}/{}", shown(volume.name)), volume.writers());
    let of_vm = match volume.hosts.len() {
        2 => "That is right only during a live migration",
        _ => "Even a live migration needs only two hosts",
    };
    let of_file_system = "Its file system is destroyed if two hosts mount it";
    let (place, meaning) = match purpose {
        Purpose::Vm(vm) => (format!("the disk of VM {vm} ({name})"), of_vm.to_owned()),
        Purpose::Container(container) => (format!("container {container} ({name})"), of_file_system.to_owned()),
        Purpose::FileSystem(custom) => (format!("custom volume {custom} ({name})"), of_file_system.to_owned()),
        Purpose::CloudStackDisk => (name, format!("Its name is like that of a VM's disk in CloudStack. {of_vm}")),
        Purpose::Unknown if volume.is_shared => {
            let what = format!(
                "{writers}. That is right if they share it on purpose, as for GFS2. The outputs do not show what it is \
                 used for: for the disk of one VM, it is right only during a live migration"
            );
            return Some(Finding::note("volume-shared", name, what));
        }
        Purpose::Unknown | Purpose::ReadOnly => return None,
    };
    // Other programs name volumes by UUIDs, too.
    let is_certain = volume.is_of_one_moment() && *purpose != Purpose::CloudStackDisk;
    let what = format!("{writers}. {meaning}");
    let finding =
        if is_certain { Finding::wrong("two-writers", place, what) } else { Finding::open("two-writers", place, what) };
    Some(finding.advise(KEEP_ONE))
}

/// Notes that a group has disks of VMs whose locks would admit a second host.
fn open_to_others(group: &str, volumes: &[Volume<'_>]) -> Option<Finding> {
    let vm = volumes.iter().filter(|volume| volume.is_shared).find_map(|volume| match Purpose::of(volume.name) {
        Purpose::Vm(vm) => Some(vm),
        _ => None,
    })?;
    let what = format!(
        "Incus keeps the disks of VMs active in shared mode, here that of VM {vm}. So no lock keeps a second host from \
         writing to them"
    );
    let advice = "`leaselab explain lvmcluster` explains the risk, and how to avoid it";
    Some(Finding::note("vm-disks-shared", format!("volume group {group}"), what).advise(advice))
}
