//! The steps of a plan, and what they cannot save.

use crate::evidence::USUAL_IO_TIMEOUT;
use crate::formulas::Setting;
use crate::proof::Proof;
use crate::scenario::Trial;
use crate::statement::Statement;
use explain::procedures::NEW_TIMEOUT;
use scenarios::{Product, ProfileName};

/// The timeouts of oVirt that no setting of a plan changes.
pub(super) const FIXED_IN_OVIRT: &str = "oVirt has timeouts of its own: vdsm waits 180 s for its host id, and the manager \
    has `vdsTimeout` 180 s. vdsm's documentation says that the manager may need longer ones. Their effect was not tested.";

/// From this length on, in seconds, an outage comes near the 300 s for which the agent of a hosted engine bears a silent
/// manager.
const NEAR_BAD_HEALTH: f64 = 240.0;
/// A failover is worth a sentence if it ends so many seconds after its lease is surely free.
const LATE: f64 = 60.0;
/// From this io_timeout on, lvmlockd can take a healthy host's lock on very slow storage, with sanlock 5.1.1.
const SLOW_FOR_LVM: f64 = 20.0;

const CHECK: &str = "Run `leaselab doctor --etc /etc` on each host.";

/// Returns the steps in their order. `changes_io_timeout`: whether hosts must leave their lockspaces for a new io_timeout.
/// `needs_change`: whether any of today's values must change.
pub(super) fn steps(statement: &Statement, trial: &Trial, changes_io_timeout: bool, needs_change: bool) -> Vec<String> {
    if !needs_change {
        return vec![format!("Nothing needs to change for this outage. {CHECK}")];
    }
    if !changes_io_timeout && !statement.is_on_nfs() {
        return vec![format!("On every host, {MULTIPATH}."), CHECK.to_owned()];
    }
    let mut steps = match statement.site.product {
        Product::Lvm => of_lvm(),
        Product::Libvirt => of_libvirt(statement, changes_io_timeout),
        Product::OvirtHosted => of_hosted_engine(statement),
        _ => of_ovirt(statement, changes_io_timeout),
    };
    let is_lvm = statement.site.product == Product::Lvm;
    if statement.site.profile == ProfileName::Sanlock51 && (!is_lvm || trial.advised.0.io_timeout >= SLOW_FOR_LVM) {
        // The last step begins to use the leases.
        let wait = "After each join, wait until `sanlock client host_status` lists it everywhere.";
        steps.insert(steps.len() - 1, wait.to_owned());
    }
    steps
}

const MULTIPATH: &str = "put multipath's values into a file in /etc/multipath/conf.d, and reload multipathd";

fn of_ovirt(statement: &Statement, changes_io_timeout: bool) -> Vec<String> {
    let mut steps = vec!["Shut down all VMs, and put all storage domains and hosts into maintenance.".to_owned()];
    steps.push(match statement.is_on_nfs() {
        true => "Edit each domain, and set its Timeout and Retransmissions.".to_owned(),
        false => format!("On every host, {MULTIPATH}."),
    });
    if changes_io_timeout {
        steps.push("On every host, edit vdsm.conf, and restart vdsmd.".to_owned());
    }
    steps.push(format!("{CHECK} Activate hosts and domains."));
    steps.push("Start the VMs.".to_owned());
    steps
}

fn of_hosted_engine(statement: &Statement) -> Vec<String> {
    let (fields, files) = match statement.is_on_nfs() {
        true => ("; edit them", "vdsm.conf and hosted-engine.conf"),
        false => ("", "vdsm.conf and /etc/multipath/conf.d"),
    };
    vec![
        format!("Shut down all other VMs. Put the other domains into maintenance{fields}."),
        "Run `hosted-engine --set-maintenance --mode=global`, then `--vm-shutdown`.".to_owned(),
        format!(
            "On all hosts, stop ovirt-ha-agent, ovirt-ha-broker and vdsmd, and leave each lockspace with \
             `sanlock client rem_lockspace -s`. Only then edit {files}, and reboot them."
        ),
        "Run `leaselab doctor --etc /etc`, set `--mode=none`, and start the rest.".to_owned(),
    ]
}

fn of_libvirt(statement: &Statement, changes_io_timeout: bool) -> Vec<String> {
    let edit = if changes_io_timeout { "Set the io_timeout in the one of its two places that you use. " } else { "" };
    let storage = match statement.is_on_nfs() {
        true => "Unmount the export on every host, and mount it with the new options.".to_owned(),
        false => format!("On every host, {MULTIPATH}."),
    };
    vec![
        "On all hosts, shut down the VMs, and stop libvirt's daemon with its sockets: any client would start it again, \
         and it would join with the old value."
            .to_owned(),
        "On all hosts, leave the lockspace with `sanlock client rem_lockspace`.".to_owned(),
        storage,
        format!("{edit}Start libvirt or your script, which joins."),
        "Check `io_timeout=` in `sanlock client status -D`, and start the VMs.".to_owned(),
    ]
}

fn of_lvm() -> Vec<String> {
    vec![
        format!("On all hosts, follow `leaselab explain {}` up to its wait.", NEW_TIMEOUT.name),
        format!("On every host, {MULTIPATH}."),
        "When all hosts have come that far, finish that procedure.".to_owned(),
        "Activate the volumes.".to_owned(),
    ]
}

/// Says what the settings cannot save, in sentences.
pub(super) fn limits(statement: &Statement, trial: &Trial, proof: &Proof) -> Vec<String> {
    let ((advised, wait), seen) = (trial.advised, trial.seen());
    let mut limits = Vec::new();
    if wait.seconds() < seen {
        limits.push(format!(
            "With so short a watchdog, I/O must fail after {} s, before the outage ends.",
            wait.seconds()
        ));
    }
    if let Some(seconds) = proof.failover_seconds_max.filter(|seconds| *seconds > advised.next_owner(1.0) + LATE) {
        limits
            .push(format!("A simulated failover took {seconds} s, which is much longer than the wait for the lease."));
    }
    if wait.can_reset_on_version_4(&advised) {
        limits.push("Use NFS 3: with so short a timeout, a long outage of NFS 4.2 can reset hosts.".to_owned());
    } else if trial.today.1.can_reset_on_version_4(&advised) {
        limits.push("With NFS 4.2, today's mount waits so long that an outage can reset hosts.".to_owned());
    }
    if statement.site.product == Product::OvirtHosted {
        limits.extend(of_agents(statement, seen));
    }
    if statement.is_ovirt() && advised.io_timeout != USUAL_IO_TIMEOUT {
        limits.push(format!("{} Its `vdsTimeout` stays 180 s.", crate::words::OVIRT_UNTESTED));
    }
    if let Some(minutes) = trial.domain_failure_minutes().filter(|_| statement.is_ovirt()) {
        limits.push(format!(
            "Recommended: `engine-config -s StorageDomainFailureTimeoutInMinutes={minutes}`, or the manager moves VMs off \
             hosts that reconnect late."
        ));
    }
    if statement.site.product == Product::Lvm {
        if trial.today.1.seconds() < seen {
            let old = trial.today.1.words();
            limits.push(format!("With {old}, the locks survive, but writes fail. The simulator cannot show that."));
        }
        limits.push("Without `lvmlockctl_kill_command`, a longer outage resets the host anyway.".to_owned());
        limits.push(crate::words::INCUS.to_owned());
    }
    limits
}

/// Says what the agents of a hosted engine lose in an outage of `seen` seconds.
fn of_agents(statement: &Statement, seen: f64) -> Vec<String> {
    let mut limits = Vec::new();
    if seen > Setting::new(USUAL_IO_TIMEOUT).survives() {
        limits.push(format!(
            "Only the agents' own lockspace keeps io_timeout {USUAL_IO_TIMEOUT}. They rejoin; no VM is lost."
        ));
    }
    if seen >= NEAR_BAD_HEALTH {
        limits.push("An agent may end and boot the manager's VM if that is silent for 300 s.".to_owned());
    }
    if statement.is_on_nfs() {
        limits.push("Hosts without an agent keep the old mount, so give each host one.".to_owned());
    }
    limits
}
