//! The steps of a plan, and what they cannot save.

use crate::evidence::USUAL_IO_TIMEOUT;
use crate::formulas::Setting;
use crate::instructions::{OVIRT_UNTESTED, watchdog_step};
use crate::proof::Proof;
use crate::scenario::Trial;
use crate::statement::Statement;
use explain::procedures::NEW_TIMEOUT;
use explain::settings::{SOFT_RISK, VDSM_FILE};
use scenarios::{Product, ProfileName};

/// The timeouts of oVirt that no setting of a plan changes.
pub(super) const FIXED_IN_OVIRT: &str = "oVirt has timeouts of its own: vdsm waits 180 s for its host id, and oVirt's \
    engine has `vdsTimeout` 180 s. vdsm's documentation says that the engine may need longer ones. Their effect was \
    not tested.";

/// From this length on, in seconds, an outage comes near the 300 s for which the agent of a hosted engine bears a
/// silent manager.
const NEAR_BAD_HEALTH: f64 = 240.0;
/// A failover is worth a sentence if it ends so many seconds after its lease is surely free.
const LATE: f64 = 60.0;
/// From this io_timeout on, lvmlockd can take a healthy host's lock on very slow storage, with sanlock 5.1.1.
const SLOW_FOR_LVM: f64 = 20.0;

/// Only the status shows the release of sanlock and the watchdog in effect, which decide whether an io_timeout is safe.
const CHECK: &str = "Check each host with `sanlock client status -D > status` and `leaselab doctor --etc /etc status`.";

/// Returns the steps in their order. `changes_io_timeout`: whether hosts must leave their lockspaces for a new
/// io_timeout. `needs_change`: whether any of today's values must change.
pub(super) fn steps(statement: &Statement, trial: &Trial, changes_io_timeout: bool, needs_change: bool) -> Vec<String> {
    if !needs_change {
        return vec![format!("Nothing needs to change for this outage. {CHECK}")];
    }
    let mut watchdog = trial.watchdog_to_set.map(watchdog_step);
    if let Some(step) = watchdog.as_mut().filter(|_| statement.is_ovirt() && statement.is_on_nfs()) {
        // The domains are edited earlier, while a host and the engine are up.
        step.push_str(" In that case, activate no domain until it has its old Timeout and Retransmissions again.");
    }
    if !changes_io_timeout && watchdog.is_none() && !statement.is_on_nfs() {
        return vec![format!("On every host, {MULTIPATH}."), CHECK.to_owned()];
    }
    let mut steps = match statement.site.product {
        Product::Lvm => of_lvm(watchdog),
        Product::Libvirt => of_libvirt(statement, changes_io_timeout, watchdog),
        Product::OvirtHosted => of_hosted_engine(statement, watchdog),
        _ => of_ovirt(statement, changes_io_timeout, watchdog),
    };
    if let Some(seconds) = trial.watchdog_to_set {
        steps.insert(0, format!("Make sure that the watchdog device of each host supports a timeout of {seconds} s."));
    }
    let is_lvm = statement.site.product == Product::Lvm;
    if statement.site.profile == ProfileName::Sanlock51 && (!is_lvm || trial.advised.0.io_timeout >= SLOW_FOR_LVM) {
        // The last step begins to use the leases.
        let wait = "When a host has joined, wait until `sanlock client host_status` lists it on all hosts.";
        steps.insert(steps.len() - 1, wait.to_owned());
    }
    steps
}

const MULTIPATH: &str = "put multipath's values into a file in /etc/multipath/conf.d, and reload multipathd";

/// A host that leaves a lockspace kills the processes that have leases there.
const NO_LEASE_LEFT: &str = "If `sanlock client status` prints a line that begins with `r`, a process still has a \
    lease: find out why before you go on.";

/// Without the quotes, the shell drops the backslash of the `\:` in the paths of oVirt's NFS domains.
const LEAVE: &str = "`sanlock client rem_lockspace -s 'LOCKSPACE'`";

fn of_ovirt(statement: &Statement, changes_io_timeout: bool, watchdog: Option<String>) -> Vec<String> {
    let mut steps = vec!["Shut down all VMs, and put all storage domains into maintenance.".to_owned()];
    if statement.is_on_nfs() {
        steps.push(
            "Edit each domain, and set its Timeout and Retransmissions. That needs a host that is up.".to_owned(),
        );
    }
    steps.push("Put all hosts into maintenance.".to_owned());
    steps.extend(watchdog);
    if !statement.is_on_nfs() {
        steps.push(format!("On every host, {MULTIPATH}."));
    }
    if changes_io_timeout {
        steps.push(format!("On every host, edit {VDSM_FILE}, and restart vdsmd."));
    }
    steps.push(format!("{CHECK} Then activate the hosts and domains."));
    steps.push("Start the VMs.".to_owned());
    steps
}

fn of_hosted_engine(statement: &Statement, watchdog: Option<String>) -> Vec<String> {
    let (fields, files) = if statement.is_on_nfs() {
        (", and set their Timeout and Retransmissions", "hosted-engine.conf")
    } else {
        ("", "/etc/multipath/conf.d")
    };
    let mut steps = vec![
        format!(
            "Shut down all VMs but the hosted engine. Put all storage domains but its own into maintenance{fields}."
        ),
        "On the host that runs the hosted engine, run `hosted-engine --set-maintenance --mode=global`, and then \
         `hosted-engine --vm-shutdown`, which returns at once. Repeat `hosted-engine --vm-status` until it shows that \
         the VM is down on all hosts."
            .to_owned(),
        format!("On all hosts, stop ovirt-ha-agent, ovirt-ha-broker and vdsmd. {NO_LEASE_LEFT}"),
        format!(
            "On all hosts, leave each lockspace (a shared area of leases): run {LEAVE}, with the quotes, for each line \
             `s LOCKSPACE` of that status."
        ),
    ];
    steps.extend(watchdog);
    steps.push(format!("Only when all hosts have left, edit {VDSM_FILE} and {files} on each, and reboot them."));
    steps.push(format!(
        "{CHECK} Then run `hosted-engine --set-maintenance --mode=none`, activate the domains, and start the VMs."
    ));
    steps
}

fn of_libvirt(statement: &Statement, changes_io_timeout: bool, watchdog: Option<String>) -> Vec<String> {
    let edit = if changes_io_timeout { "When all hosts have left, set the io_timeout as listed above. " } else { "" };
    let storage = if statement.is_on_nfs() {
        "Only if the conditions for `soft` hold, unmount the export on every host, and mount it with the new options. \
         Otherwise leave the mount as it is."
            .to_owned()
    } else {
        format!("On every host, {MULTIPATH}.")
    };
    let mut steps = vec![
        "On all hosts, shut down the VMs, and stop libvirt's daemon with its sockets: any client would start it again, \
         and it would join with the old value."
            .to_owned(),
        format!(
            "{NO_LEASE_LEFT} On all hosts, leave libvirt's lockspace (its shared area of leases) with {LEAVE}. Copy \
             LOCKSPACE from its line `s LOCKSPACE` in that status, and keep the quotes."
        ),
    ];
    if statement.is_on_nfs() {
        steps.insert(0, format!("Check the conditions for `soft`. {SOFT_RISK}"));
    }
    steps.extend(watchdog);
    steps.extend([
        storage,
        format!("{edit}Start libvirt, or your own script that joins the lockspace."),
        "Check `io_timeout=` in `sanlock client status -D`, and start the VMs.".to_owned(),
    ]);
    steps
}

fn of_lvm(watchdog: Option<String>) -> Vec<String> {
    let mut steps = vec![format!(
        "On all hosts, follow the steps that `leaselab explain {}` prints, until they tell you to wait.",
        NEW_TIMEOUT.name
    )];
    steps.extend(watchdog);
    steps.push(format!("On every host, {MULTIPATH}."));
    steps.push("When all hosts have come that far, take the rest of those steps.".to_owned());
    steps.push("Activate the volumes.".to_owned());
    steps
}

/// Something that the settings cannot save.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Limit {
    pub(super) text: String,
    /// Whether it is known to harm no VM and no host, so that only a verbose answer has it.
    pub(super) is_minor: bool,
}

impl Limit {
    fn new(text: impl Into<String>) -> Limit {
        Limit { text: text.into(), is_minor: false }
    }
}

/// Says what the settings cannot save.
pub(super) fn limits(statement: &Statement, trial: &Trial, proof: &Proof) -> Vec<Limit> {
    let ((advised, wait), seen) = (trial.advised, trial.seen());
    let mut limits = Vec::new();
    if statement.is_on_nfs() {
        if !statement.is_ovirt() {
            limits.push(Limit::new(
                "With `hard`, I/O hangs in a long outage. In the simulation, the watchdog then resets the host.",
            ));
        }
        limits.push(Limit::new("Even with `soft`, NFS 4 fails no I/O while the server keeps its connection."));
    }
    if trial.is_exposed_to_newcomers() {
        limits.push(limit_of_newcomers(proof));
    } else if statement.is_release_assumed && statement.site.product != Product::Lvm {
        limits.push(Limit::new(
            "If you have sanlock 5.1.1, a host that joins during an outage can become the second owner of a lease, so \
             after each join or boot, start no VM there until `sanlock client host_status` lists it on all hosts.",
        ));
    }
    if wait.seconds() < seen {
        let seconds = wait.seconds();
        limits.push(Limit::new(format!(
            "With so short a watchdog, I/O must fail after {seconds} s, before the outage ends."
        )));
    }
    if let Some(seconds) = proof.failover_seconds_max.filter(|seconds| *seconds > advised.next_owner(1.0) + LATE) {
        limits.push(Limit::new(format!(
            "A simulated failover took {seconds} s, which is much longer than the wait for the lease."
        )));
    }
    if wait.can_reset_on_version_4(&advised) {
        limits.push(Limit::new("Use NFS 3: with so short a timeout, a long outage of NFS 4.2 can reset hosts."));
    } else if trial.today.1.can_reset_on_version_4(&advised) {
        limits.push(Limit::new("With NFS 4.2, today's mount waits so long that an outage can reset hosts."));
    }
    if statement.site.product == Product::OvirtHosted {
        limits.extend(limits_of_agents(statement, seen));
    }
    if statement.is_ovirt() && advised.io_timeout != USUAL_IO_TIMEOUT {
        limits.push(Limit::new(
            "Give a new host the file in vdsm.conf.d before you add it. Do not use vdsm.conf itself, which oVirt's \
             Reinstall replaces.",
        ));
        limits.push(Limit::new(OVIRT_UNTESTED));
    }
    if let Some(minutes) = trial.domain_failure_minutes().filter(|_| statement.is_ovirt()) {
        limits.push(Limit::new(format!(
            "Also run `engine-config -s StorageDomainFailureTimeoutInMinutes={minutes}`, or oVirt's engine moves VMs \
             off hosts that reconnect late."
        )));
    }
    if statement.site.product == Product::Lvm {
        limits.extend(limits_of_lvm(trial));
    }
    limits
}

fn limit_of_newcomers(Proof { joins_in_outage, failed_without_wait, .. }: &Proof) -> Limit {
    let mut text =
        "With sanlock 5.1.1, a host that has just joined can take the lease of a host whose storage is away. \
        If that host survives the outage, both keep the lease. So after each join, also at each later boot, start no \
        VM there until `sanlock client host_status` lists the host on all hosts. Let no VM start automatically before."
            .to_owned();
    if *failed_without_wait > 0 {
        text += &format!(
            " Without that wait, {failed_without_wait} of {joins_in_outage} simulated joins during the outage went \
             wrong, and with it none."
        );
    }
    Limit::new(text)
}

fn limits_of_lvm(trial: &Trial) -> Vec<Limit> {
    let mut limits = Vec::new();
    if trial.today.1.seconds() < trial.seen() {
        limits.push(Limit::new(format!(
            "If you keep {}, the locks survive this outage, but writes fail, which the simulation cannot show.",
            trial.today.1.words()
        )));
    }
    limits.push(Limit::new(
        "An outage that is too long for this io_timeout still resets the host, unless `lvmlockctl_kill_command` in \
         lvm.conf names a command that makes its volumes unwritable in time.",
    ));
    limits.push(Limit::new(crate::words::INCUS));
    limits
}

/// Says what the agents of a hosted engine lose in an outage of `seen` seconds.
fn limits_of_agents(statement: &Statement, seen: f64) -> Vec<Limit> {
    let mut limits = Vec::new();
    if seen > Setting::new(USUAL_IO_TIMEOUT).survives() {
        let text = format!(
            "ovirt-ha-agent keeps io_timeout {USUAL_IO_TIMEOUT} for a separate lockspace of its own. It must join \
             that again after such an outage, which costs no VM."
        );
        limits.push(Limit { text, is_minor: true });
    }
    if seen >= NEAR_BAD_HEALTH {
        limits.push(Limit::new(
            "If the hosted engine does not answer for 300 s, ovirt-ha-agent may end that VM and boot it again.",
        ));
    }
    if statement.is_on_nfs() {
        limits.push(Limit::new(
            "Deploy ovirt-ha-agent on each host. A host without it ignores hosted-engine.conf, and mounts the hosted \
             engine's storage domain with the old timeouts.",
        ));
    }
    limits
}
