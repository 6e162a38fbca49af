//! What each kind of world has in place of the simulator's faults.

use crate::faults::Fault;
use crate::language::usage::{BALLOTS, CLUSTER, CONTENDER, HOST_IDS, LEASES, LVM, MACHINES, POOL, Places, RUNS};
use crate::scenario::Scenario;
use model::checker::faults::PlannedFault;
use model::checker::plan::Plan;

/// How a world gets a fault of the simulator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Counterpart {
    /// By this key of `[check]`.
    Key(&'static str),
    /// By this word in `fault_kinds`.
    Kind(&'static str),
    Always,
    Never,
}

/// Returns the one place of a scenario, and its value of `world`, which is empty for a simulation.
pub(super) fn place_of(scenario: &Scenario) -> (Places, &'static str) {
    let Some(check) = &scenario.check else { return (RUNS, "") };
    match check.plan {
        _ if scenario.contender().is_some() => (CONTENDER, "contender"),
        Plan::Ballots(_) => (BALLOTS, "ballots"),
        Plan::HostIds(_) => (HOST_IDS, "host-ids"),
        Plan::Leases(_) => (LEASES, "leases"),
        Plan::Machines(_) => (MACHINES, "machines"),
        Plan::Cluster(_) => (CLUSTER, "cluster"),
        Plan::Pool(_) => (POOL, "pool"),
        Plan::Lvm(_) => (LVM, "lvm"),
    }
}

pub(super) fn counterpart(scenario: &Scenario, fault: Fault) -> Counterpart {
    match (place_of(scenario).0, fault) {
        (BALLOTS, _) => of_ballots(fault),
        (HOST_IDS | LEASES | MACHINES, _) => with_time(fault),
        (LVM, _) => of_lvm(fault),
        (CONTENDER, Fault::SlowIo | Fault::NearTimeout) => Counterpart::Key("slow_reads"),
        (CONTENDER, Fault::PowerLoss | Fault::Leave) => Counterpart::Key("rejoins"),
        (CLUSTER | POOL, Fault::Confirm) => Counterpart::Key(PlannedFault::FalseConfirmation.name()),
        (CLUSTER, Fault::MigrateVm) => Counterpart::Key(PlannedFault::FailedMigration.name()),
        (CLUSTER, Fault::PowerLoss | Fault::CutLink | Fault::CutOne | Fault::PathFails) => Counterpart::Always,
        _ => Counterpart::Never,
    }
}

fn of_ballots(fault: Fault) -> Counterpart {
    let planned = match fault {
        Fault::SlowIo | Fault::NearTimeout => return Counterpart::Always,
        Fault::PowerLoss => PlannedFault::Crash,
        Fault::LateWrite | Fault::GhostLands => PlannedFault::LateWrite,
        Fault::Torn => PlannedFault::TornBlock,
        Fault::IoError | Fault::LostAnswer | Fault::CawUnanswered | Fault::CawLost => PlannedFault::Error,
        Fault::Rollback | Fault::Edit | Fault::Init => PlannedFault::BrokenDisk,
        _ => return Counterpart::Never,
    };
    Counterpart::Key(planned.name())
}

fn with_time(fault: Fault) -> Counterpart {
    let planned = match fault {
        Fault::PowerLoss => return Counterpart::Always,
        Fault::SlowIo | Fault::NearTimeout | Fault::LateAnswer | Fault::CutOne => PlannedFault::SlowIo,
        Fault::LateWrite | Fault::GhostLands => PlannedFault::LateRenewal,
        Fault::DaemonStall | Fault::WdmdStall => PlannedFault::Stall,
        Fault::DaemonKill => PlannedFault::DaemonKill,
        Fault::ClockStop => PlannedFault::PauseWithClock,
        Fault::Drift => PlannedFault::LostTick,
        _ => return Counterpart::Never,
    };
    Counterpart::Key(planned.name())
}

fn of_lvm(fault: Fault) -> Counterpart {
    let planned = match fault {
        Fault::IoError => PlannedFault::FailedRequest,
        Fault::PowerLoss => PlannedFault::PowerLoss,
        Fault::CutOne | Fault::PathFails => PlannedFault::Cut,
        Fault::LvmlockdKill => PlannedFault::LvmlockdKill,
        Fault::KeysForgotten => PlannedFault::ForgottenKeys,
        _ => return Counterpart::Never,
    };
    Counterpart::Kind(planned.name())
}
