//! Knows which events use `lasts`. `scenarios/tests/unused.rs` compares this with the simulator.

use crate::commands::{AdminCommand, ClientCommand};
use crate::faults::Fault;
use crate::lvm::LvmOrder;
use crate::pool::PoolCommand;
use crate::scenario::Command;
use crate::vms::VmCommand;

pub(super) fn has_length(command: &Command) -> bool {
    use Fault::{Confirm, CrashVm, Decay, Drift, Edit, Init, KeysForgotten, Leave, SplitDisk, WallClockStep, WdmdKill};
    use VmCommand::{CrashKernel, CutLink, KillAgent, MarkUnhealthy, Migrate, Reboot, RestartManager, Sleep, Suspend};
    match command {
        Command::Fault(fault) => !matches!(
            fault,
            Confirm
                | CrashVm
                | Decay
                | Drift
                | Edit
                | Init
                | KeysForgotten
                | Leave
                | SplitDisk
                | WallClockStep
                | WdmdKill
        ),
        Command::PowerLoss
        | Command::KillDaemon
        | Command::Stall(_)
        | Command::StopClock
        | Command::Cut(..)
        | Command::Refuse { .. }
        | Command::Client(_, ClientCommand::Stop)
        | Command::Admin(AdminCommand::Shutdown { .. })
        | Command::Vm(CrashKernel | CutLink | KillAgent | MarkUnhealthy | Reboot | RestartManager)
        | Command::Vm(Migrate { .. } | Sleep(_) | Suspend(_))
        | Command::Pool(PoolCommand::Job(_))
        | Command::Lvm(LvmOrder::Migrate { .. })
        | Command::Hosted(_) => true,
        _ => false,
    }
}
