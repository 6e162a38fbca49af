//! Why a state is expected to be *stuck*: no host can get the resource from there, unless a host crashes.

/// A known reason for stuck states. It lies in the plan of the space, or in what the real programs do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum StuckReason {
    RequestsUsedUp,
    DamagedBlock,
    RoleKept,
    VolumeKept,
    NoStandby,
    NoAdoption,
    AdoptionHangs,
    AdoptionFailed,
    OrphanOfInactiveVolume,
    WrongGeneration,
    LockspaceLost,
    FencingFailed,
}

impl StuckReason {
    /// Returns the name of the reason in JSON.
    pub const fn id(self) -> &'static str {
        self.row().0
    }

    /// Returns the reason in whole sentences.
    pub const fn words(self) -> &'static str {
        self.row().1
    }

    const fn row(self) -> (&'static str, &'static str) {
        match self {
            StuckReason::RequestsUsedUp => {
                ("requests-used-up", "The hosts have made all the requests that `acquires` allows.")
            }
            StuckReason::DamagedBlock => {
                ("damaged-block", "A block is torn. Other hosts refuse the lease until that block is written again.")
            }
            StuckReason::RoleKept => {
                ("role-kept", "A pool manager keeps its role until it ends, and its end counts as a crash.")
            }
            StuckReason::VolumeKept => {
                ("volume-kept", "A healthy host keeps the volume active, because `commands` lacks \"deactivate\".")
            }
            StuckReason::NoStandby => ("no-standby", "The volume has no standby host."),
            StuckReason::NoAdoption => (
                "no-adoption",
                "lvmlockd was killed, and the group lacks `adopt`. sanlock keeps the lockspace and the locks, and the \
                 new lvmlockd cannot start the group. An administrator must adopt them, or reboot the host.",
            ),
            StuckReason::AdoptionHangs => (
                "adoption-hangs",
                "lvmlockd was killed, and its successor hangs in the adoption, as this release of LVM does.",
            ),
            StuckReason::AdoptionFailed => (
                "adoption-failed",
                "lvmlockd was killed, and the adoption by its successor has failed. sanlock keeps the lockspace and \
                 the locks. An administrator must adopt them, or reboot the host.",
            ),
            StuckReason::OrphanOfInactiveVolume => (
                "orphan-of-inactive-volume",
                "lvmlockd was killed while it had the lock of a volume that was not active. Its successor adopts only \
                 the locks of active volumes, as the real one does. So the lock stays an orphan until an administrator \
                 adopts it, or reboots the host.",
            ),
            StuckReason::WrongGeneration => (
                "wrong-generation",
                "The standby hosts have adopted a group that fences. LVM then refuses each activation there, until an \
                 administrator stops the group and starts it again.",
            ),
            StuckReason::LockspaceLost => (
                "lockspace-lost",
                "The standby hosts have lost their lockspace while a volume was active there. No watchdog resets them \
                 and no kill command runs, so they cannot join again until an administrator deactivates it.",
            ),
            StuckReason::FencingFailed => (
                "fencing-failed",
                "The standby hosts have failed to fence the owner. lvmlockd tries that only once, unless an \
                 administrator forces the activation.",
            ),
        }
    }
}
