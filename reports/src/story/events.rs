//! Takes the notes of a story. The narrator's facts get versions, sectors and codes here. Events that give no fact get
//! a note if they show the work of a daemon or a watchdog.

use super::words::{coverage_words, refusal_words, task_words};
use super::{IssuedIo, Note, Routine, Story, weight};
use crate::account::{Fact, Kind, Names, Subject};
use lease_core::Refusal;
use lease_core::api::{EngineEvent, Request, WatchdogMessage};
use lease_core::format::HostEvent;
use model::action::Part;
use model::event::Ping;
use model::lvm::LvmStep;
use model::pool::PoolTask;
use model::setup::{Host, ResourceIx};
use model::{Action, Event, Instant};
use sim_disk::{Completion, PathState};

impl Story {
    pub(super) fn note_event(&mut self, at: Instant, event: &Event) {
        match (self.narrator.fact(Names(&self.setup), at, event), event.host()) {
            (Some(fact), _) => self.note_fact(&fact, event),
            (None, Some(host)) => self.note_inner_event(at, host, event),
            (None, None) => {}
        }
        self.remember(at, event);
    }

    /// Remembers what later notes refer to, and counts renewals.
    fn remember(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::ReadIssued { host, disk, io, offset, length, .. }
            | Event::WriteIssued { host, disk, io, offset, length, .. } => {
                self.issued.insert((disk, io), IssuedIo { host, at, offset, length });
            }
            Event::Completed { disk, io, .. } | Event::Vanished { disk, io } => drop(self.issued.remove(&(disk, io))),
            Event::Asked { host, process: Some(process), ref request } => {
                let Some(resource) = self.resource_to_acquire(request) else { return };
                self.summary_of(host).acquiring.push((process, resource));
            }
            Event::Told { host, process: Some(process), ref request, .. } => {
                let Some(resource) = self.resource_to_acquire(request) else { return };
                let acquiring = &mut self.summary_of(host).acquiring;
                if let Some(index) = acquiring.iter().position(|waiting| *waiting == (process, resource)) {
                    acquiring.remove(index);
                }
            }
            Event::Engine { host, event: EngineEvent::Renewed { .. } } => {
                let last = (at, self.narrator.place);
                let count = self.summary_of(host).renewed.map_or(0, |renewed| renewed.count);
                self.summary_of(host).renewed = Some(Routine { count: count + 1, last });
            }
            Event::Engine { host, event: EngineEvent::Joined { .. } } => {
                self.summary_of(host).joined.get_or_insert(at);
            }
            Event::Up { host, .. } => {
                self.summary_of(host).booted.get_or_insert(at);
            }
            Event::Down { host, .. } => {
                self.summary_of(host).acquiring.clear();
                self.summary_of(host).fires = None;
            }
            Event::DaemonDown { host } => self.summary_of(host).acquiring.clear(),
            _ => {}
        }
    }

    fn note_fact(&mut self, fact: &Fact, event: &Event) {
        let Some(weight) = weight_of(fact.kind) else { return };
        match (fact.host, fact.kind, event) {
            (Some(host), _, Event::Engine { event: EngineEvent::RenewalFailed { .. }, .. }) => self.note_renewals(host),
            (
                Some(host),
                Kind::Reset
                | Kind::PowerLost
                | Kind::LeasesLost
                | Kind::StorageLost
                | Kind::DaemonKilled
                | Kind::ServicesKilled
                | Kind::Fault,
                _,
            ) => self.note_routine(host),
            _ => {}
        }
        let resource = match (fact.subject, fact.kind) {
            (Some(Subject::Lease(resource)), _) => Some(resource),
            (_, Kind::Ballot(_) | Kind::Won(_)) => fact.host.and_then(|host| self.only_pending_acquire(host)),
            _ => None,
        };
        let repeats = fact.kind.repeats()
            || matches!(fact.kind, Kind::LateWrites(_) | Kind::KillPath | Kind::SecondCopy | Kind::MachineEnded);
        self.add_note(Note {
            resource,
            series: repeats.then(|| fact.sentences().into()),
            is_about_use: matches!(fact.kind, Kind::Granted | Kind::Released | Kind::Activated | Kind::Deactivated),
            technical: self.technical_words(event),
            ..Note::of_fact(fact, weight)
        });
    }

    /// Returns what an engineer wants to know in addition to the fact of an event.
    fn technical_words(&self, event: &Event) -> Option<String> {
        let io_words = |disk, io| {
            let issued = *self.issued.get(&(disk, io))?;
            Some(format!("{}, issued at {}", self.io_target_words(disk, issued), self.moment(issued.at)))
        };
        Some(match *event {
            Event::Completed { disk, io, completion: Completion::Failed(errno), .. } => {
                format!("{}, errno {errno}", io_words(disk, io)?)
            }
            Event::Landed { disk, io, .. } | Event::Completed { disk, io, .. } | Event::Aborted { disk, io, .. } => {
                io_words(disk, io)?
            }
            Event::UseBegins { host, process, resource, lver, .. }
            | Event::UseChanges { host, process, resource, lver, .. }
            | Event::UseEnds { host, process, resource, lver } => {
                format!("{}, {}, version {lver}", self.setup.process_name(host, process), self.resource_name(resource))
            }
            Event::Told { result: Err(why), .. }
            | Event::Engine { event: EngineEvent::RenewalFailed { why, .. }, .. } => format!("result {}", why.code()),
            Event::Engine { host, ref event } => match *event {
                EngineEvent::JoinFailed { why, .. } => refusal_words(why),
                EngineEvent::Joined { generation, .. } | EngineEvent::Chosen { generation, .. } => {
                    format!("generation {generation}")
                }
                EngineEvent::Run { .. } => self.resource_name(self.only_pending_acquire(host)?),
                EngineEvent::Heeded { held, wanted, force_mode, .. } => {
                    format!("version {held} held, {wanted} wanted, force_mode {force_mode}")
                }
                _ => return None,
            },
            Event::PathChanged { disk, state, .. } => match state {
                PathState::Open => format!("d{}", disk.0),
                PathState::Hung => format!("d{} hangs", disk.0),
                PathState::Failing(errno) => format!("d{}: {}", disk.0, refusal_words(Refusal::Errno(errno))),
                PathState::Gone => format!("d{} is gone", disk.0),
            },
            Event::Stalled { part: Part::Task(task), .. } | Event::Resumed { part: Part::Task(task), .. } => {
                task_words(task)
            }
            Event::Signalled { host, process, .. }
            | Event::HungUp { host, process }
            | Event::Stalled { host, part: Part::Process(process) }
            | Event::Chosen(Action::Garble { host, process } | Action::LeaveChild { host, process }) => {
                self.setup.process_name(host, process).to_string()
            }
            _ => return None,
        })
    }

    /// Takes a note of an event that gives no fact, if it helps an engineer.
    fn note_inner_event(&mut self, at: Instant, host: Host, event: &Event) {
        let names = Names(&self.setup);
        let who = || names.host(host);
        let (weight, series, text) = match *event {
            Event::Engine { ref event, .. } => return self.note_engine_event(at, host, event),
            Event::Pinged { by, fires, .. } => return self.note_ping(at, host, by, fires),
            Event::MemoryReceived { process, from, .. } => {
                let (machine, from) = (names.program(process), names.host(from));
                (weight::CRUCIAL, None, format!("{machine:#} on {} received its memory from {from}", who()))
            }
            Event::GuestTold { process, failed: true, .. } => (
                weight::CONSEQUENCE,
                Some("guest"),
                format!("{:#} on {} got an I/O error", names.program(process), who()),
            ),
            Event::Miscompared { .. } => (
                weight::DETAIL,
                Some("miscompare"),
                format!("A compare-and-write of {} found the sector changed", who()),
            ),
            Event::Pool { task, .. } if task != PoolTask::Extend => {
                (weight::CONSEQUENCE, None, event.text(&self.setup))
            }
            Event::Lvm { step: LvmStep::Register { .. } | LvmStep::Preempt { .. }, .. } => {
                (weight::BEHAVIOUR, None, event.text(&self.setup))
            }
            Event::Chosen(Action::Hosted { state, score, .. }) => {
                let text = format!("The agent of the hosted engine on {}: {}, score {score}", who(), state.name());
                (weight::CONSEQUENCE, None, text)
            }
            Event::Notified { process, ref told, .. } => {
                let (HostEvent { generation, event, .. }, process) =
                    (told.event, self.setup.process_name(host, process));
                let whom = format!("host id {} generation {generation}", told.host_id);
                (
                    weight::CONSEQUENCE,
                    Some("hears"),
                    format!("{process} heard event {event} for {whom} from {}", told.from),
                )
            }
            Event::KillpathRun { process, .. } => {
                let text = format!("sanlock ran the kill path of {}", self.setup.process_name(host, process));
                (weight::CONSEQUENCE, Some("program"), text)
            }
            Event::Watchdog { message: WatchdogMessage::Disarm, .. } => {
                (weight::CONSEQUENCE, None, format!("{:#} disarmed the watchdog for its host id lease", who()))
            }
            Event::Tested { failing: Some(expire), .. } => {
                let text = format!("wdmd on {} found a lease about to expire, at second {expire} of its clock", who());
                (weight::CONSEQUENCE, Some("test"), text)
            }
            _ => return,
        };
        self.add_note(self.host_note(at, host, weight, series, text));
    }

    fn note_engine_event(&mut self, at: Instant, host: Host, event: &EngineEvent) {
        let who = || Names(&self.setup).host(host);
        let mut resource = None;
        let (weight, series, text) = match event {
            EngineEvent::Cleared { .. } => {
                (weight::HINT, None, format!("{:#} had no users of the lockspace left", who()))
            }
            EngineEvent::Left { released, .. } => {
                let how = if *released { "and freed its host id" } else { "without freeing its host id" };
                (weight::CONSEQUENCE, None, format!("{:#} left the lockspace {how}", who()))
            }
            EngineEvent::OwnerWait { owner, generation, .. } => {
                resource = self.only_pending_acquire(host);
                let what = resource.map_or_else(|| "a lease".to_owned(), |resource| self.resource_name(resource));
                let text =
                    format!("{:#} waited for the owner of {what}: host id {owner}, generation {generation}", who());
                (weight::CONSEQUENCE, Some("owner wait"), text)
            }
            EngineEvent::BallotAborted { why, .. } => (
                weight::DETAIL,
                Some("aborted"),
                format!("The ballot of {} was aborted: {}", who(), refusal_words(*why)),
            ),
            EngineEvent::Coverage(coverage) => match coverage_words(*coverage) {
                Some(words) => (weight::HINT, Some(words), format!("{:#}: {words}", who())),
                None => return,
            },
            _ => return,
        };
        self.add_note(Note { resource, ..self.host_note(at, host, weight, series, text) });
    }

    /// Counts a routine ping of a host's watchdog. If the ping comes from closing the device, sums up the host's
    /// routine so far and takes a note instead. `fires` is when the watchdog will reset the host.
    pub(super) fn note_ping(&mut self, at: Instant, host: Host, by: Ping, fires: Instant) {
        let how = match by {
            Ping::Open | Ping::Test => {
                let last = (at, self.narrator.place);
                let count = self.summary_of(host).pinged.map_or(0, |pinged| pinged.count);
                self.summary_of(host).pinged = Some(Routine { count: count + 1, last });
                self.summary_of(host).fires = Some(fires);
                return;
            }
            Ping::Close => "wdmd",
            Ping::KernelClose => "The kernel",
        };
        self.note_routine(host);
        let fires = match fires {
            Instant::NEVER => "would never fire".to_owned(),
            fires => format!("would fire at {}", self.moment(fires)),
        };
        let text = format!(
            "{how} closed the watchdog of {}, which pinged it once more: it {fires}",
            Names(&self.setup).host(host)
        );
        self.add_note(self.host_note(at, host, weight::BEHAVIOUR, None, text));
        self.summary_of(host).pinged = None;
    }

    /// Returns the resource that a request wants to acquire. `None` for other requests, and for an unknown resource.
    fn resource_to_acquire(&self, request: &Request) -> Option<ResourceIx> {
        match request {
            Request::Acquire { lockspace, resource, .. } => self.setup.resource_named(lockspace, resource),
            _ => None,
        }
    }

    /// Returns the resource that a host is acquiring. `None` if it acquires none, or several different ones. Notes need
    /// this because the engine's events name a worker and no resource.
    pub(super) fn only_pending_acquire(&self, host: Host) -> Option<ResourceIx> {
        let (first, rest) = self.hosts[usize::from(host.0)].acquiring.split_first()?;
        rest.iter().all(|(_, resource)| *resource == first.1).then_some(first.1)
    }
}

/// Returns the weight of a fact. `None` for first boots and joins, which share one note, for requests whose answer
/// gets one, and for migrations, which have their own.
fn weight_of(kind: Kind) -> Option<u8> {
    Some(match kind {
        Kind::Joined | Kind::Asked | Kind::Migrated => return None,
        Kind::Violation
        | Kind::PowerLost
        | Kind::Reset
        | Kind::Concluded
        | Kind::Manager
        | Kind::Granted
        | Kind::MachineRuns
        | Kind::MachinePaused
        | Kind::MachineKilled
        | Kind::Pool
        | Kind::Activated
        | Kind::Deactivated
        | Kind::Hazard(_)
        | Kind::LateWrites(_) => weight::CRUCIAL,
        Kind::StorageLost
        | Kind::DaemonKilled
        | Kind::Fault
        | Kind::LateIo
        | Kind::DaemonStarted
        | Kind::Repaired
        | Kind::ServicesKilled
        | Kind::Fenced
        | Kind::Unfenced => weight::FAULT,
        Kind::LeasesLost
        | Kind::Leaves
        | Kind::Released
        | Kind::Rejoined
        | Kind::KillPath
        | Kind::Stopped
        | Kind::GroupRemoved(_) => weight::BEHAVIOUR,
        Kind::MinorFault | Kind::MachineEnded | Kind::Signalled | Kind::Message => weight::CONSEQUENCE,
        Kind::FailedIo | Kind::SecondCopy | Kind::Command => weight::HINT,
        Kind::Refused | Kind::CommandFailed(_) | Kind::Ballot(_) | Kind::Won(_) => weight::DETAIL,
    })
}
