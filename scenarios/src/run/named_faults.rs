//! Recognises the *named faults* among the actions of a run: those that a person would give as a cause, such as a lost
//! storage, a killed daemon or a false report to the manager. The single steps of an I/O are not among them.

use model::Action;
use model::action::HostReport;
use model::setup::Host;
use sim_disk::PathState;
use std::mem::{Discriminant, discriminant};

/// A named fault, without its time and its numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NamedFault {
    /// The host that it hits. `None`: it hits a disk, and so all hosts.
    pub(crate) host: Option<Host>,
    action: Discriminant<Action>,
    /// What the manager learns, if the fault is a report to it.
    report: Option<HostReport>,
}

impl NamedFault {
    /// Returns the fault that an action injects. `None` for routine, requests and repairs.
    pub(crate) fn of(action: &Action) -> Option<NamedFault> {
        let report = match *action {
            Action::SetPath { state: PathState::Open, .. }
            | Action::Manager { learns: HostReport::Reachable | HostReport::Elected, .. } => return None,
            Action::Manager { learns, .. } => Some(learns),
            Action::PowerLoss { .. }
            | Action::KillDaemon { .. }
            | Action::KillWdmd { .. }
            | Action::Stall { .. }
            | Action::StopClock { .. }
            | Action::JumpClock { .. }
            | Action::SetDrift { .. }
            | Action::StepWallClock { .. }
            | Action::SetPath { .. }
            | Action::Revoke { .. }
            | Action::LoseAbort { .. }
            | Action::SplitOff { .. }
            | Action::Rollback { .. }
            | Action::Edit { .. }
            | Action::ForgetKeys { .. }
            | Action::RestartWdmd { .. }
            | Action::HangUp { .. }
            | Action::Garble { .. }
            | Action::LeaveChild { .. } => None,
            _ => return None,
        };
        Some(NamedFault { host: action.host(), action: discriminant(action), report })
    }
}
