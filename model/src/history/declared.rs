//! A part of I-EVT: only a process that has registered for events receives them. These are sanlock's events between
//! hosts, not those of the world.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, Process};
use lease_core::api::Request;
use std::collections::BTreeSet;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::Asked, Kind::Spawned, Kind::Notified]);

/// The declarations that are in force.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Declared {
    /// The processes that have ever asked for events.
    listeners: BTreeSet<(Host, Process)>,
}

impl Declared {
    /// Follows registrations for events, and checks events against them.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
        match event {
            Event::Asked { host, process: Some(process), request: Request::RegEvent { .. } } => {
                self.listeners.insert((*host, *process));
            }
            // A new process has not asked for events. But a stalled daemon has not yet seen the exit of the last
            // process with this number, and may still write to it.
            Event::Spawned { host, process } if ledger.host(*host).main_runs() => {
                self.listeners.remove(&(*host, *process));
            }
            Event::Notified { host, process, told } if !self.listeners.contains(&(*host, *process)) => {
                let (who, event) = (facts.process(*host, *process), told.event.event);
                return Err(Violation::new(
                    Symptom::WrongMessageHeard,
                    at,
                    &[*host],
                    format!("{who} hears event {event}, but never asked for events"),
                )
                .into());
            }
            _ => {}
        }
        Ok(())
    }
}
