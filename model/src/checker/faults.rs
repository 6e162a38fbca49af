//! The faults that a plan can switch on, and the record of those that have happened.
//!
//! A plan only allows a fault. Its other settings may still rule the fault out, and then the search says nothing about
//! it.

use super::plan::Plan;
use super::small::Reached;
use crate::manager::{PowerManagement, Unanswered};

/// A fault that a plan can switch on. Each variant says when it counts as having happened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum PlannedFault {
    // --- Without time ---
    /// A host loses power or falls silent.
    Crash,
    /// A write times out or outlives its host.
    LateWrite,
    /// A late write of a block lands torn.
    TornBlock,
    /// An I/O ends with an error.
    Error,
    /// A daemon stops while its client goes on.
    SilentHost,
    /// The disk does what the plan's [`BrokenDisk`](super::plan::BrokenDisk) names.
    BrokenDisk,

    // --- With time ---
    /// The search has the choice between the ticks of two hosts.
    Jitter,
    /// An I/O is in flight while a second passes.
    SlowIo,
    /// A daemon or wdmd stalls.
    Stall,
    DaemonKill,
    /// A write lands after its daemon has given it up or is gone.
    LateRenewal,
    PauseWithClock,
    /// A ghost write lands after its host has booted again, or later than the fault model allows.
    LateForEver,
    LostTick,

    // --- With a manager ---
    /// The manager accepts that a host was rebooted which is still on, or still has the role.
    FalseConfirmation,
    /// An old database changes where the manager expects the machine.
    OldDatabase,
    /// The source of a migration resumes its copy.
    FailedMigration,
    /// Power management reports that a running host is off.
    LyingPowerManagement,
    /// The manager takes a start for failed that has succeeded.
    StartTakenForFailed,

    // --- Of a volume group ---
    FailedRequest,
    PowerLoss,
    Cut,
    LvmlockdKill,
    CarelessStart,
    /// The disks forget their keys, and had any.
    ForgottenKeys,
}

impl PlannedFault {
    /// Returns the key that switches the fault on in a scenario file, or its word in the list `fault_kinds`.
    pub const fn name(self) -> &'static str {
        match self {
            PlannedFault::Crash => "crashes",
            PlannedFault::LateWrite => "late_writes",
            PlannedFault::TornBlock => "torn_blocks",
            PlannedFault::Error => "errors",
            PlannedFault::SilentHost => "silent_hosts",
            PlannedFault::BrokenDisk => "broken",
            PlannedFault::Jitter => "jitter",
            PlannedFault::SlowIo => "slow_io",
            PlannedFault::Stall => "stalls",
            PlannedFault::DaemonKill => "daemon_kills",
            PlannedFault::LateRenewal => "late_renewals",
            PlannedFault::PauseWithClock => "pauses_with_clock",
            PlannedFault::LateForEver => "late_for_ever",
            PlannedFault::LostTick => "lost_ticks",
            PlannedFault::FalseConfirmation => "false_confirmations",
            PlannedFault::OldDatabase => "old_database",
            PlannedFault::FailedMigration => "migrations",
            PlannedFault::LyingPowerManagement => "power_management",
            PlannedFault::StartTakenForFailed => "unanswered_start",
            PlannedFault::FailedRequest => "io-error",
            PlannedFault::PowerLoss => "power-loss",
            PlannedFault::Cut => "cut",
            PlannedFault::LvmlockdKill => "kill-lvmlockd",
            PlannedFault::CarelessStart => "start-group",
            PlannedFault::ForgottenKeys => "forget-keys",
        }
    }

    /// Returns the faults that a plan switches on.
    pub fn all_of(plan: &Plan) -> Vec<PlannedFault> {
        use PlannedFault::*;
        let switches: &[(PlannedFault, bool)] = match plan {
            Plan::Ballots(plan) => &[
                (Crash, plan.crashes != Some(0)),
                (LateWrite, plan.late_writes != Some(0)),
                (TornBlock, plan.torn_blocks),
                (Error, plan.errors != Some(0)),
                (SilentHost, plan.silent_hosts),
                (BrokenDisk, plan.broken.is_some()),
            ],
            Plan::HostIds(plan) | Plan::Leases(plan) | Plan::Machines(plan) => &[
                (Jitter, plan.jitter),
                (SlowIo, plan.slow_io),
                (Stall, plan.stalls),
                (DaemonKill, plan.daemon_kills),
                (LateRenewal, plan.late_renewals),
                (PauseWithClock, plan.pauses_with_clock),
                (LateForEver, plan.late_for_ever),
                (LostTick, plan.lost_ticks > 0),
            ],
            Plan::Cluster(plan) => &[
                (FalseConfirmation, plan.false_confirmations),
                (OldDatabase, plan.old_database),
                (FailedMigration, plan.migrations),
                (LyingPowerManagement, plan.power_management == PowerManagement::Lies),
                (StartTakenForFailed, plan.unanswered_start == Unanswered::Failed),
            ],
            Plan::Pool(plan) => &[(FalseConfirmation, plan.false_confirmations)],
            Plan::Lvm(plan) => &[
                (FailedRequest, plan.errors),
                (PowerLoss, plan.power_losses),
                (Cut, plan.cuts),
                (LvmlockdKill, plan.lvmlockd_kills),
                (CarelessStart, plan.careless_starts),
                (ForgottenKeys, plan.forgotten_keys),
            ],
        };
        switches.iter().filter(|(_, is_on)| *is_on).map(|(fault, _)| *fault).collect()
    }
}

/// The faults that have happened in any step, on any thread.
#[derive(Debug, Default)]
pub(super) struct Happened(Reached);

impl Happened {
    pub(super) fn note_if(&self, fault: PlannedFault, has_happened: bool) {
        self.0.note(u32::from(has_happened) << fault as u32);
    }

    pub(super) fn has(&self, fault: PlannedFault) -> bool {
        self.0.has(1 << fault as u32)
    }
}
