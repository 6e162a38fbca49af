//! Labels for the detailed timeline on the page about a run: for its bars (periods) and its marks (moments).

use lease_core::api::{EngineEvent, Signal};
use model::action::Part;
use sim_disk::PathState;

pub(crate) fn signal_name(signal: Signal) -> &'static str {
    match signal {
        Signal::Term => "SIGTERM",
        Signal::Kill => "SIGKILL",
    }
}

pub(crate) fn stall_label(part: Part) -> String {
    match part {
        Part::Host => "the host is stalled".to_owned(),
        Part::Daemon => "sanlock is stalled".to_owned(),
        Part::Wdmd => "wdmd is stalled".to_owned(),
        Part::Process(process) => format!("process {} is stalled", process.0),
        Part::Task(task) => format!("{task:?} is stalled"),
    }
}

pub(crate) fn path_label(state: PathState) -> &'static str {
    match state {
        PathState::Open => "storage answers",
        PathState::Hung => "storage does not answer",
        // 52 is EBADE: a reservation conflict.
        PathState::Failing(52) => "access revoked",
        PathState::Failing(_) => "storage answers with errors",
        PathState::Gone => "storage is gone",
    }
}

/// Returns the kind of mark, which tells the page's script how to draw it, for an event about a host id lease: a join,
/// a renewal, a failure, the killing of clients, or a leave. `None` for other events.
pub(crate) fn renewal_kind(event: &EngineEvent) -> Option<&'static str> {
    match event {
        EngineEvent::Joined { .. } => Some("joined"),
        EngineEvent::Renewed { .. } => Some("renewed"),
        EngineEvent::RenewalFailed { .. } | EngineEvent::JoinFailed { .. } => Some("failed"),
        EngineEvent::Killing { .. } => Some("killing"),
        EngineEvent::Left { .. } => Some("left"),
        _ => None,
    }
}
