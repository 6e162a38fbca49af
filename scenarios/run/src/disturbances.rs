//! Remembers the *disturbances* of a run: the beginnings and ends of its faults, and their consequences, such as a kill
//! or a boot.

use lease_core::api::EngineEvent;
use model::setup::Host;
use model::{Event, Instant};
use scenario_file::moments::is_repair;
use scenario_file::scenario::Command;
use scenario_file::vms::VmCommand;
use std::collections::BTreeMap;

/// What a run must remember to know when it may end.
#[derive(Clone, Default)]
pub(crate) struct Disturbances {
    /// When the overtime began. `None`: the run has had none.
    pub(super) began: Option<Instant>,
    /// Whether this is the copy of a run that [tries the overtime out](crate::outlook).
    pub(super) is_trial: bool,
    /// When the latest fault began, and when each fault ends that lasted then.
    pub(super) ends: Vec<Instant>,
    /// The events of the script that were scheduled, and for when.
    pub(super) scheduled: Vec<(u16, Instant)>,
    /// Whether the script has made a change for which it states no end.
    pub(super) has_open_change: bool,
    /// The events of the script that have a length, and when each ends.
    pub(super) lasting: Vec<(u16, Instant)>,
    /// The hosts with a fault that only a repair ends, each with its latest such event.
    pub(super) unrepaired: BTreeMap<Host, u16>,
}

impl Disturbances {
    pub(super) fn note_scheduled(&mut self, event: u16, at: Instant) {
        self.scheduled.push((event, at));
    }

    /// Notes a random fault of this length, in microseconds.
    pub(super) fn note_fault(&mut self, at: Instant, lasts: u64) {
        self.ends.retain(|end| *end > at);
        self.ends.extend([at, at.after_micros(lasts)]);
    }

    /// Notes an event of the script on a host. `lasts` is its length in microseconds, if it has one.
    pub(super) fn note_event(
        &mut self,
        at: Instant,
        (index, host): (u16, Host),
        command: &Command,
        lasts: Option<u64>,
    ) {
        self.note_fault(at, lasts.unwrap_or(0));
        match lasts {
            Some(lasts) => self.lasting.push((index, at.after_micros(lasts))),
            None if is_repair(command) => _ = self.unrepaired.remove(&host),
            None if lasts_until_repair(command) => _ = self.unrepaired.insert(host, index),
            None => {}
        }
        self.has_open_change |= lasts.is_none() && !is_repair(command);
    }

    pub(super) fn is_overtime(&self) -> bool {
        self.began.is_some()
    }
}

pub(super) fn is_disturbance(event: &Event) -> bool {
    use EngineEvent::{Joined, Killing, Left};
    matches!(
        event,
        Event::Up { .. }
            | Event::Down { .. }
            | Event::DaemonUp { .. }
            | Event::DaemonDown { .. }
            | Event::PathChanged { .. }
            | Event::WriteAccess { .. }
            | Event::Stalled { .. }
            | Event::Resumed { .. }
            | Event::KillpathRun { .. }
            | Event::CpusRun { .. }
            | Event::CpusStop { .. }
            | Event::Engine { event: Joined { .. } | Killing { .. } | Left { .. }, .. }
    )
}

/// Whether a command is a fault that does not end by itself, unless its event has a length.
pub(super) fn lasts_until_repair(command: &Command) -> bool {
    use Command::{Cut, KillDaemon, KillWdmd, Refuse, Stall, StopClock, Vm};
    matches!(
        command,
        Cut(..)
            | KillDaemon
            | KillWdmd
            | Refuse { .. }
            | Stall(_)
            | StopClock
            | Vm(VmCommand::CutLink | VmCommand::KillAgent)
    )
}
