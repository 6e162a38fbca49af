//! Messages of multipathd, the kernel and systemd about storage and daemons.

use super::Source::{Multipath, System};
use super::{Entry, See};

const QUEUED: &str = "Until a path is back, I/O waits. sanlock loses the leases of that storage {8N} after its last \
    renewal.";
const STORAGE: &str = "Look at cables, switches and the array. `multipath -ll` shows the state of all paths.";
const LOSES: &str = "If sanlock cannot renew its lease there for {8N}, the host loses its leases.";

pub(super) static STORAGE_MESSAGES: &[Entry] = &[
    // --- multipathd ---
    Entry::message(
        "path-failed",
        Multipath,
        &[
            "{path}: mark as failed",
            "checker failed path {path} in map {map}",
            "{path}: checker reports path is down",
            "checker reports path is down",
            "{path}: path offline",
            "reports path is down",
            "{path}: fail path {map} operator",
            "device-mapper: multipath: Failing path {path}",
            "device-mapper: multipath: {dev} Failing path {path}",
        ],
        "A path to the storage failed.",
    )
    .problem()
    .next("I/O goes over the other paths, if there are any.")
    .advice(STORAGE),
    Entry::message(
        "paths-none",
        Multipath,
        &["{map}: remaining active paths: 0"],
        "{map} has no path left: this host does not reach that storage.",
    )
    .problem()
    .next(QUEUED)
    .advice(STORAGE)
    .with_links(&[See::Settings, See::Tune]),
    Entry::message(
        "paths-some",
        Multipath,
        &["{map}: remaining active paths: {count#}"],
        "{map} has {count} working paths.",
    ),
    Entry::message(
        "recovery-mode",
        Multipath,
        &["{map}: Entering recovery mode: max_retries={retries#}"],
        "{map} has no path left. multipath lets I/O wait for {retries} tests of its paths (no_path_retry), 5 s each \
         unless polling_interval says otherwise.",
    )
    .problem()
    .next(
        "After that I/O fails. A VM that waits longer than {8N+W} cannot be ended, and the watchdog \
         resets the host.",
    )
    .advice("Bring a path back. `leaselab doctor --etc /etc` says whether no_path_retry fits.")
    .with_links(&[See::Settings, See::Tune]),
    Entry::message(
        "queueing-off",
        Multipath,
        &["{map}: Disable queueing", "{map}: queueing disabled"],
        "multipath has given up waiting for a path of {map}: I/O fails from here on.",
    )
    .problem()
    .next(
        "VMs pause with an I/O error, and renewals of sanlock fail at once instead of waiting. That is \
         right: processes that wait for ever could not be ended.",
    )
    .advice(STORAGE)
    .with_links(&[See::Settings]),
    Entry::message(
        "paths-back",
        Multipath,
        &[
            "{map}: Recovered to normal mode",
            "{path}: reinstated",
            "{path}: checker reports path is up",
            "checker reports path is up",
            "device-mapper: multipath: Reinstating path {path}",
            "device-mapper: multipath: {dev} Reinstating path {path}",
        ],
        "A path to the storage works again.",
    )
    .next("sanlock renews its leases with its next attempt. If the host had lost them, it must join again."),
    // --- The kernel: NFS, iSCSI, Fibre Channel, disks ---
    Entry::message(
        "nfs-silent",
        System,
        &[
            "nfs: server {server} not responding timed out",
            "nfs: server {server} not responding still trying",
            "nfs: server {server} not responding",
        ],
        "The NFS server {server} does not answer.",
    )
    .problem()
    .next(LOSES)
    .advice("Look at the server and the network.")
    .with_links(&[See::Tune]),
    Entry::message("nfs-answers", System, &["nfs: server {server} OK"], "The NFS server {server} answers again.")
        .next("sanlock renews its leases with its next attempt. If the host had lost them, it must join again."),
    Entry::message(
        "iscsi-silent",
        System,
        &[
            "{connection}: ping timeout of {age#} secs expired | recv timeout {what*}",
            "{connection}: detected conn error {code}",
            "iscsi: detected conn error {code}",
            "Kernel reported iSCSI connection {what*}",
        ],
        "The connection to an iSCSI server broke.",
    )
    .problem()
    .next("iscsid connects again. Until then I/O waits, or goes over other paths.")
    .advice("Look at the network to the storage and at the server.")
    .with_links(&[See::Tune]),
    Entry::message(
        "iscsi-lost",
        System,
        &["{session}: session recovery timed out after {age#} secs"],
        "The iSCSI server did not come back within {age} s: I/O over this path fails from here on.",
    )
    .problem()
    .next(LOSES)
    .advice("Look at the network to the storage and at the server.")
    .with_links(&[See::Tune]),
    Entry::message(
        "iscsi-back",
        System,
        &["{connection} is operational after recovery | {attempts#} attempts"],
        "The connection to an iSCSI server works again.",
    ),
    Entry::message(
        "fc-lost",
        System,
        &["{port}: blocked FC remote port time out: {what*}"],
        "A port of the Fibre Channel storage did not come back in time; its paths are removed.",
    )
    .problem()
    .next(LOSES)
    .advice("Look at cables, switches and the array.")
    .with_links(&[See::Tune]),
    Entry::message(
        "disk-error",
        System,
        &[
            "blk_update_request: I/O error dev {disk} sector {sector#} | op {what*}",
            "print_req_error: I/O error dev {disk} sector {sector#}",
            "end_request: I/O error dev {disk} sector {sector#}",
            "blk_update_request: {kind} error dev {disk} sector {sector#}",
            "I/O error dev {disk} sector {sector#} | op {what*}",
            "Buffer I/O error on dev {disk} | logical block {n#} {what*}",
            "Buffer I/O error on device {disk}",
            "rejecting I/O to offline device",
            "rejecting I/O to dead device",
            "Device offlined - not ready after error recovery",
        ],
        "An I/O to a disk[, {disk},] failed.",
    )
    .problem()
    .next(LOSES)
    .advice("If the disk is one of several paths, look at `multipath -ll`. If not, look at the disk itself.")
    .with_links(&[See::Tune]),
    Entry::message(
        "reservation",
        System,
        &["reservation conflict", "sd {address} reservation conflict"],
        "The storage refused an I/O, because another host has reserved the disk: this host was fenced, or uses \
         a disk that is not its own.",
    )
    .problem()
    .next(LOSES)
    .advice("Find out who reserved it (`sg_persist --in -k DISK`) before you change anything."),
    Entry::message(
        "task-blocked",
        System,
        &["INFO: task {task} blocked for more than {age#} seconds"],
        "{task} has waited for more than {age} s, most likely for storage.",
    )
    .problem()
    .next(
        "A process that waits so cannot be ended. If it uses a lease that the host has lost, the watchdog \
         resets the host.",
    )
    .advice("Look at the storage.")
    .with_links(&[See::Settings, See::Tune]),
    Entry::message(
        "out-of-memory",
        System,
        &[
            "Out of memory: Killed process {pid#} {name}",
            "Out of memory: Kill process {pid#} {name}",
            "oom-kill: {what*}",
        ],
        "The host ran out of memory, and the kernel ended a process[: {name}].",
    )
    .problem()
    .advice("It was not sanlock. Give VMs less memory than the host has."),
    Entry::message(
        "storage-stale",
        System,
        &["Stale file handle"],
        "A file or directory is gone on the NFS server, or the export was replaced.",
    )
    .problem()
    .next(LOSES)
    .advice("Check the export on the server. A mount that stays stale must be mounted again."),
    // --- systemd ---
    Entry::message(
        "daemon-died",
        System,
        &[
            "sanlock.service: Main process exited {what*}",
            "sanlock.service: Failed with result {result}",
            "sanlock.service: Killing process {what*}",
        ],
        "The sanlock daemon has ended or crashed.",
    )
    .loss()
    .next(
        "wdmd goes on watching its leases: {8N+W-T..8N+W} after the last renewal the watchdog resets the host. \
         Do not prevent that by removing wdmd's marker /dev/shm/wdmd: two hosts could then write.",
    )
    .drastic(
        "Shut down cleanly what runs here, then restart the host. Do not just start sanlock again: others \
         could take leases that are still in use.",
    )
    .with_links(&[See::Status, See::Import]),
    Entry::message(
        "wdmd-died",
        System,
        &["wdmd.service: Main process exited {what*}", "wdmd.service: Failed with result {result}"],
        "wdmd has ended or crashed. If leases were in use, the watchdog goes on counting.",
    )
    .loss()
    .next("Then the watchdog resets the host within {W}. A new wdmd refuses to start until the host has booted.")
    .drastic("Restart the host cleanly as soon as you can.")
    .with_links(&[See::Import]),
    Entry::message(
        "daemon-started-or-stopped",
        System,
        &[
            "Started Shared Storage Lease Manager",
            "Stopped Shared Storage Lease Manager",
            "Stopping Shared Storage Lease Manager",
            "Starting Shared Storage Lease Manager",
            "Started Watchdog Multiplexing Daemon",
            "Stopped Watchdog Multiplexing Daemon",
            "Stopping Watchdog Multiplexing Daemon",
            "Starting Watchdog Multiplexing Daemon",
            "Started sanlock.service | Shared Storage Lease Manager",
            "Stopped sanlock.service | Shared Storage Lease Manager",
            "Stopping sanlock.service | Shared Storage Lease Manager",
            "Starting sanlock.service | Shared Storage Lease Manager",
            "Starting wdmd.service | Watchdog Multiplexing Daemon",
            "Started wdmd.service | Watchdog Multiplexing Daemon",
            "Stopped wdmd.service | Watchdog Multiplexing Daemon",
        ],
        "systemd starts or stops sanlock or wdmd.",
    )
    .advice(
        "A sanlock that was stopped while VMs ran no longer protects them: `sanlock client status` must \
         list them.",
    )
    .with_links(&[See::Status]),
];
