//! Messages in engine.log of oVirt's manager about paused machines and leases.

use super::{Entry, See, Source};

/// Creates the table's entry of a message. `patterns` recognise it, and `means` explains it. It counts as harmless
/// unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Source::Vdsm, patterns, means)
}

pub(super) static MANAGER: &[Entry] = &[
    log(
        "manager-paused-io",
        &["VM {vm} has been paused due to storage I/O problem", "VM {vm} has been paused due to unknown storage error"],
        "VM {vm} has paused after an I/O error of its storage.",
    )
    .problem()
    .next(
        "Its resume behaviour decides what happens when the storage is back. If its host cannot renew its leases \
         for {8N}, sanlock ends a VM with a lease, and oVirt's engine starts the VM again.",
    )
    .advice(
        "Look at the storage of its host: vdsm.log, sanlock.log, multipath -ll. Do not start the VM elsewhere \
        by force.",
    )
    .with_links(&[See::Import, See::Tune]),
    log(
        "manager-paused-full",
        &["VM {vm} has been paused due to no Storage space error"],
        "VM {vm} has paused, because one of its disks needs more room.",
    )
    .problem()
    .advice("vdsm extends a thin disk by itself. If the VM stays paused, the storage domain is full."),
    log(
        "manager-paused-permission",
        &["VM {vm} has been paused due to storage permissions problem"],
        "VM {vm} has paused, because its host may not access one of its disks.",
    )
    .problem()
    .advice("Check the export, and that vdsm:kvm (36:36) owns the disk."),
    log(
        "manager-paused",
        &["VM {vm} has been paused", "VM {uuid} {vm} moved from {state} --> Paused"],
        "VM {vm} has paused. The next lines of engine.log name the reason.",
    )
    .problem(),
    log(
        "manager-resumed",
        &["VM {vm} has recovered from paused back to up", "VM {uuid} {vm} moved from Paused --> Up"],
        "VM {vm} runs again after a pause.",
    ),
    log(
        "manager-machine-unknown",
        &["VM {vm} was set to the Unknown status"],
        "oVirt's engine does not know whether VM {vm} runs: its host does not answer.",
    )
    .problem()
    .next(
        "With high availability and a lease, it is started elsewhere. The lease refuses that while its host is \
        alive.",
    )
    .with_links(&[See::Hosts]),
    log(
        "manager-restarts",
        &["Highly Available VM {vm} failed. It will be restarted automatically"],
        "VM {vm} has ended unexpectedly, and oVirt's engine starts it again.",
    )
    .problem()
    .next("If its host fell silent, its lease is free only {8N+W} after that host's last renewal."),
    log(
        "manager-restart-failed",
        &["Restart of the Highly Available VM {vm} failed"],
        "oVirt's engine could not start VM {vm} again.",
    )
    .problem()
    .advice("The lines before it name the reason. `Failed to acquire lock` means that its lease is not free.")
    .with_links(&[See::Disk]),
    log(
        "manager-no-lease",
        &[
            "Failed to hot plug lease to the VM {vm} | The VM is running without a VM lease",
            "The VM {vm} has a VM lease defined yet will be imported without it | as {why*}",
        ],
        "VM {vm} has not got its lease, so no lease protects it.",
    )
    .problem()
    .advice("Check that the storage domain of the lease is active on its host.")
    .with_links(&[See::Status]),
    log(
        "manager-lease-stays",
        &["Failed to hot unplug lease to the VM {vm}", "Failure in hot unplugging a lease to VM {vm} | message {why*}"],
        "oVirt's engine could not take the lease from the running VM {vm}, which may still hold it.",
    )
    .problem()
    .with_links(&[See::Status]),
    log(
        "manager-lease-unusable",
        &["The VM lease storage domain {domain} status is not active | {what*}", "Invalid VM lease | {what*}"],
        "The lease of a VM is not ready, or its storage domain[ {domain}] is not active.",
    )
    .problem()
    .advice("Check the state of that storage domain. A new lease takes a moment to be created.")
    .with_links(&[See::Disk]),
];
