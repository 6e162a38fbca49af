//! The *named faults* of a run: the actions that [`Action::is_fault`] accepts, in a form that can be compared.

use model::Action;
use model::action::HostReport;
use model::setup::Host;
use std::mem::{Discriminant, discriminant};

/// A named fault, without its time and its numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NamedFault {
    /// The host that it hits. `None`: it hits a disk, and so all hosts.
    pub host: Option<Host>,
    action: Discriminant<Action>,
    /// What the manager learns, if the fault is a report to it.
    report: Option<HostReport>,
}

impl NamedFault {
    /// Returns the fault that an action injects. `None` for routine, requests and repairs.
    pub fn of(action: &Action) -> Option<NamedFault> {
        let report = if let Action::Manager { learns, .. } = *action { Some(learns) } else { None };
        action.is_fault().then(|| NamedFault { host: action.host(), action: discriminant(action), report })
    }

    pub fn concerns_manager(&self) -> bool {
        self.report.is_some()
    }
}
