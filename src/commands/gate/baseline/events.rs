//! The events by which two runs of the engine are compared. The engine's own reports, such as coverage marks, only
//! explain: a refactoring may move them. No wording is compared, either.

use crate::commands::gate::review::finding::fingerprint;
use lease_core::api::{EngineEvent, Task};
use lease_core::format::{Sector, SectorKind};
use model::setup::Setup;
use model::{Action, Event, Instant, Sink};
use scenarios::Digest;
use serde::{Deserialize, Serialize};
use sim_disk::Completion;
use std::fmt::Debug;

/// What two programs tell each other about the first event that differs.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Step {
    pub(super) micros: u64,
    /// Words without names and numbers, by which runs are grouped.
    pub(super) kind: String,
    pub(super) actor: Actor,
}

#[derive(Clone, PartialEq, Default, Serialize, Deserialize)]
pub(super) struct Actor {
    host: Option<u8>,
    task: Option<String>,
}

impl Actor {
    fn of(event: &Event) -> Actor {
        Actor { host: event.host().map(|host| host.0), task: task_of(event).map(|task| format!("{task:?}")) }
    }

    /// Whether the two are not known to be different hosts or tasks.
    pub(super) fn may_be(&self, other: &Actor) -> bool {
        self.host.zip(other.host).is_none_or(|(one, other)| one == other)
            && self.task.as_ref().zip(other.task.as_ref()).is_none_or(|(one, other)| one == other)
    }
}

/// An event in words.
#[derive(Serialize, Deserialize)]
pub(super) struct Line {
    /// How many compared events precede it.
    pub(super) position: usize,
    pub(super) micros: u64,
    pub(super) is_compared: bool,
    /// Whether it is too frequent to show, unless it is the difference.
    pub(super) is_routine: bool,
    pub(super) actor: Actor,
    pub(super) text: String,
    /// How the source code names it, if it is a report of the engine.
    pub(super) report: Option<String>,
    /// All values of the event, as `name value`. Empty if they are not needed, or if the line is from leaselab 0.4.0.
    #[serde(default)]
    pub(super) values: Vec<String>,
}

/// The events of a run.
#[derive(Default)]
pub(super) struct Recording {
    events: Vec<(Instant, Event)>,
    /// For each compared event, its index in `events`.
    compared: Vec<usize>,
    /// For each compared event, four bytes of the digest up to there. So a collision only delays a difference.
    pub(super) hashes: Vec<u8>,
    digest: Digest,
}

const HASH_BYTES: usize = 4;
/// The lines of so many compared events, from a difference on, have their values.
const WITH_VALUES: usize = 400;
/// A value with more characters is replaced by its checksum.
const VALUE_LENGTH_MAX: usize = 60;

impl Sink for Recording {
    fn event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Engine { .. } => return self.events.push((at, event.clone())),
            Event::Chosen(Action::Wake { .. }) => {}
            // These follow from compared events, or lead to some.
            Event::Chosen(_) | Event::Sampled { .. } | Event::Tested { .. } => return,
            _ => {}
        }
        self.digest.take(at, event);
        self.hashes.extend_from_slice(&(self.digest.value() as u32).to_le_bytes());
        self.compared.push(self.events.len());
        self.events.push((at, event.clone()));
    }
}

impl Recording {
    pub(super) fn fingerprint(&self) -> u64 {
        self.digest.value()
    }

    /// Returns how many compared events agree with those of another run. `None`: all of both do.
    pub(super) fn parts_from(&self, hashes: &[u8]) -> Option<usize> {
        let pairs = self.hashes.chunks(HASH_BYTES).zip(hashes.chunks(HASH_BYTES));
        (self.hashes != hashes).then(|| pairs.take_while(|(own, other)| own == other).count())
    }

    /// Describes the compared event at a position. `None`: the run has ended before it.
    pub(super) fn step(&self, position: usize) -> Option<Step> {
        let index = *self.compared.get(position)?;
        let (at, event) = &self.events[index];
        let mut kind = kind_of(event);
        if let Some(task) = task_of(event) {
            // A task reads and waits for many reasons. Its previous step tells them apart.
            let mut earlier = self.events[..index].iter().rev().map(|(_, earlier)| earlier);
            let previous = earlier.find(|step| {
                !matches!(step, Event::Chosen(_)) && task_of(step) == Some(task) && step.host() == event.host()
            });
            let after = previous.map_or(String::new(), |previous| format!(" after its {}", kind_of(previous)));
            kind = format!("{kind} of the {} task{after}", variant(&task).to_lowercase());
        }
        Some(Step { micros: at.0, kind, actor: Actor::of(event) })
    }

    /// Returns the events in words, from `reach` compared events before a position to as many after it.
    pub(super) fn lines(&self, setup: &Setup, around: usize, reach: usize) -> Vec<Line> {
        let index_of = |position| self.compared.get(position).copied().unwrap_or(self.events.len());
        let line = |index: usize| {
            let ((at, event), found) = (&self.events[index], self.compared.binary_search(&index));
            let (Ok(position) | Err(position)) = found;
            let report = match event {
                Event::Engine { event: EngineEvent::Coverage(mark), .. } => Some(format!("Coverage::{}", mark.id())),
                Event::Engine { event, .. } => Some(format!("EngineEvent::{}", variant(event))),
                _ => None,
            };
            let text = format!("{at} s  {}", event.text(setup));
            let is_near = position.checked_sub(around).is_some_and(|distance| distance < WITH_VALUES);
            let needs_values = found.is_ok() && is_near && (position == around || !is_routine(event));
            Line {
                values: if needs_values { values_of(event, setup) } else { Vec::new() },
                position,
                micros: at.0,
                is_compared: found.is_ok(),
                is_routine: is_routine(event),
                actor: Actor::of(event),
                text,
                report,
            }
        };
        (index_of(around.saturating_sub(reach))..index_of(around.saturating_add(reach))).map(line).collect()
    }
}

/// Returns the fields of an event with their values, by the names that the source code has for them. Those of a written
/// record stand for its bytes.
fn values_of(event: &Event, setup: &Setup) -> Vec<String> {
    let text = match event {
        Event::WriteIssued { slot, disk, offset, length, bytes, .. } => {
            let kind = setup.record_at(*disk, *offset).map_or(SectorKind::Unused, |(_, kind)| kind);
            let record = Sector::decode(kind, bytes, u32::try_from(*length).unwrap_or(u32::MAX));
            format!("slot: {slot:?}\nrecord: {record:#?}")
        }
        _ => format!("{event:#?}"),
    };
    // In this form of `Debug`, each field begins a line.
    let mut values = Vec::<(&str, String)>::new();
    for line in text.lines().map(str::trim) {
        match (line.split_once(": "), values.last_mut()) {
            (Some((name, value)), _) => values.push((name, value.to_owned())),
            (None, Some((_, value))) if !line.starts_with('}') => *value += line,
            (None, _) => {}
        }
    }
    let in_words = |(name, value): &(&str, String)| match value.trim_end_matches([',', ' ', '{']).replace(",)", ")") {
        long if long.len() > VALUE_LENGTH_MAX => format!("{name} with checksum {:016x}", fingerprint([long])),
        short => format!("{name} {short}"),
    };
    values.iter().map(in_words).collect()
}

fn is_routine(event: &Event) -> bool {
    matches!(
        event,
        Event::Chosen(_)
            | Event::Pinged { .. }
            | Event::Landed { .. }
            | Event::Watchdog { .. }
            | Event::VolumeWrite { .. }
            | Event::GuestWrites { .. }
            | Event::GuestLanded { .. }
            | Event::GuestTold { .. }
            | Event::Completed { completion: Completion::Read(_) | Completion::Written, .. }
            | Event::Engine { event: EngineEvent::Scanned { .. }, .. }
    )
}

fn task_of(event: &Event) -> Option<Task> {
    use EngineEvent::{Ballot, BallotAborted, Chosen, Joined, OwnerWait, RenewalFailed, Renewed, Run};
    match event {
        Event::Chosen(Action::Wake { task, .. }) | Event::ReadIssued { task, .. } | Event::WriteIssued { task, .. } => {
            Some(*task)
        }
        Event::Engine { event, .. } => match event {
            Joined { lockspace, .. } | Renewed { lockspace, .. } | RenewalFailed { lockspace, .. } => {
                Some(Task::Lockspace(*lockspace))
            }
            OwnerWait { worker, .. } | Run { worker, .. } | Ballot { worker, .. } => Some(Task::Worker(*worker)),
            BallotAborted { worker, .. } | Chosen { worker, .. } => Some(Task::Worker(*worker)),
            _ => None,
        },
        _ => None,
    }
}

/// Returns a noun for an event, with the names that the source code has for it.
fn kind_of(event: &Event) -> String {
    match event {
        Event::Chosen(_) => "wake-up".to_owned(),
        Event::ReadIssued { .. } => "read".to_owned(),
        Event::WriteIssued { .. } => "write".to_owned(),
        Event::Engine { event, .. } => format!("report {}", variant(event)),
        Event::Asked { request, .. } => format!("request {}", variant(request)),
        Event::Told { request, result: Ok(_), .. } => format!("success of {}", variant(request)),
        Event::Told { request, result: Err(why), .. } => format!("refusal {} of {}", variant(why), variant(request)),
        Event::Signalled { signal, .. } => format!("signal {}", variant(signal)),
        Event::Watchdog { message, .. } => format!("message {} to wdmd", variant(message)),
        Event::Lvm { step, .. } => format!("step {} of LVM", variant(step)),
        _ => format!("event {}", variant(event)),
    }
}

fn variant(value: &impl Debug) -> String {
    format!("{value:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
}
