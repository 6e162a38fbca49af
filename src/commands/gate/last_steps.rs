//! What a daemon did just before the first violation of a run. The account of the run leads with the harm, which may
//! come much later and on another host. A developer needs the place of the mistake.

use crate::interrupt::may_go_on;
use lease_core::api::{EngineEvent, Request, Task};
use lease_core::printable::shown;
use model::{Event, Instant, Sink};
use scenarios::{Case, RunRequest, Verdict};
use sim_disk::Completion;
use std::collections::VecDeque;

const SHOWN: usize = 10;
/// How many steps of all hosts together are kept.
const KEPT: usize = 4_000;

#[derive(Default)]
struct Steps(VecDeque<(Instant, Event)>);

impl Sink for Steps {
    fn event(&mut self, at: Instant, event: &Event) {
        let is_step = match event {
            Event::Engine { event, .. } => !matches!(event, EngineEvent::Scanned { .. }),
            Event::Completed { completion, .. } => !matches!(completion, Completion::Read(_) | Completion::Written),
            Event::Told { request, .. } => !matches!(request, Request::GetHosts { .. }),
            Event::ReadIssued { .. } | Event::WriteIssued { .. } | Event::Aborted { .. } => true,
            Event::Watchdog { .. } | Event::Signalled { .. } | Event::DaemonUp { .. } => true,
            _ => false,
        };
        if is_step {
            self.0.drain(..usize::from(self.0.len() == KEPT));
            self.0.push_back((at, event.clone()));
        }
    }
}

fn is_of_renewal(event: &Event) -> bool {
    matches!(
        event,
        Event::ReadIssued { task: Task::Lockspace(_), .. }
            | Event::WriteIssued { task: Task::Lockspace(_), .. }
            | Event::Engine { event: EngineEvent::Renewed { .. }, .. }
            | Event::Watchdog { .. }
    )
}

/// Runs a case, and describes the violation that ends it. Empty if it has none that a single host has caused.
pub(super) fn describe(case: &Case<'_>) -> String {
    let mut steps = Steps::default();
    let Verdict::Violated(violation) =
        RunRequest::of(case).sink(&mut steps).go_on(|_| may_go_on()).run().outcome.verdict
    else {
        return String::new();
    };
    let Some(host) = violation.actor else { return String::new() };
    let is_shown = |(at, event): &&(Instant, Event)| {
        *at <= violation.at && event.host() == Some(host) && !(violation.subject.is_some() && is_of_renewal(event))
    };
    let last = steps.0.iter().filter(is_shown).collect::<Vec<_>>();
    let lines = last[last.len().saturating_sub(SHOWN)..].iter();
    let lines = lines.map(|(at, event)| format!("  {at} s  {}\n", shown(&event.text(&case.setup).to_string())));
    format!("\nThe first new violation is {violation}. That host's last steps:\n{}", lines.collect::<String>())
}
