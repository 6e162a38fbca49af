//! The messages of a boot and of a shutdown, and what other messages mean within them (`course.rs`).

use super::Source::{Lvm, Sanlock, System};
use super::{Entry, See};

pub(super) static BOOTS: &[Entry] = &[
    Entry::message("host-booted", System, &["Linux version {version} {what*}"], "The host has booted."),
    Entry::message(
        "host-shuts-down",
        System,
        &[
            "Reached target reboot.target | {what*}",
            "Reached target poweroff.target | {what*}",
            "Reached target halt.target | {what*}",
            "Reached target kexec.target | {what*}",
            "Reached target final.target | {what*}",
            // The systemd of a user reaches the plain target Shutdown at each logout.
            "Reached target shutdown.target - System Shutdown",
            "Reached target System Shutdown",
            "Reached target System Reboot",
            "Reached target System Power Off",
            "Reached target Reboot",
            "Reached target Power-Off",
            "Reached target Final Step",
            "Reached target Late Shutdown Services",
            "Syncing filesystems and block devices",
            "Sending SIGTERM to remaining processes",
            "Sending SIGKILL to remaining processes",
        ],
        "systemd shuts the host down in an orderly way.",
    ),
];

/// Explains a boot that follows an alarm.
pub(crate) static HOST_RESET: Entry = Entry::message(
    "host-reset",
    System,
    &[],
    "The host was reset, and has booted again. Most likely the watchdog did it: the log breaks off without a \
     shutdown just when the watchdog was due to fire. A power cut at that moment would look the same.",
)
.loss()
.advice("`sanlock client status` shows whether the host has joined its lockspaces again.")
.with_links(&[See::Import, See::Tune]);

const BEFORE_THE_LOCKS: &str = "An LVM command ran before this host had finished starting its locks. That is normal \
    in a boot, and for the command that starts them.";

/// Replaces the entries with the same ids where the lines around a message show that it is normal.
pub(crate) static EXPECTED: &[Entry] = &[
    Entry::message("lvm-not-started", Lvm, &[], BEFORE_THE_LOCKS),
    Entry::message("lvm-no-lock", Lvm, &[], BEFORE_THE_LOCKS),
    Entry::message("lvm-starting", Lvm, &[], BEFORE_THE_LOCKS),
    Entry::message("lvmlockd-missing", Lvm, &[], BEFORE_THE_LOCKS),
    Entry::message(
        "watchdog-not-stopped",
        System,
        &[],
        "systemd keeps the watchdog running during an orderly shutdown, in case that hangs. No lease is involved.",
    ),
    Entry::message("helper-ended", Sanlock, &[], "sanlock's helper process has ended, because the host shuts down."),
];
