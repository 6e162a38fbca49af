//! Turns the events of a run into the notes of its *story*, the summary for engineers.
//!
//! A *note* is a candidate for a line of the summary, and its *weight* is its importance. A note with a *kind* counts
//! later events of that kind as repeats; with `None`, each event gets a new note. *Routine* events (renewals and
//! watchdog pings) are only counted, until `note_routine` sums them up in a note. The *manager* is oVirt's engine,
//! which starts virtual machines on hosts.

use super::words::{Seconds, coverage_words, part_words, refusal_words};
use super::{IssuedIo, Routine, SLOW, Story, weight};
use lease_core::Refusal;
use lease_core::api::{DiskId, EngineEvent, Mode, Request, Signal, TakeoverReason, WatchdogMessage, errno};
use lease_core::format::{HostEvent, RequestRecord};
use model::action::HostReport;
use model::event::Ping;
use model::lvm::{LvmStep, LvmVerb, Outcome};
use model::pool::{PoolStep, PoolTask};
use model::setup::{Host, Process, ResourceIx};
use model::{Action, Event, Instant};
use sim_disk::{Completion, IoId, PathState};

impl Story {
    /// Takes a note of an event if it can help to understand a violation. Routine events are only counted or
    /// remembered. A note with a kind, such as `Some("guest")`, counts later events of that kind as its repeats.
    pub(super) fn note_event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Chosen(action) => {
                self.actions += 1;
                self.note_action(at, action);
            }
            // I/O.
            Event::ReadIssued { host, disk, io, offset, length, .. }
            | Event::WriteIssued { host, disk, io, offset, length, .. } => {
                let issued = IssuedIo { host: *host, at, offset: *offset, length: *length };
                self.issued.insert((*disk, *io), issued);
            }
            Event::Landed { host, disk, io, ghost, intact, .. } => {
                self.note_landing(at, *host, *disk, *io, *ghost, *intact)
            }
            Event::Completed { host, disk, io, completion, took, .. } => {
                self.note_completion(at, *host, *disk, *io, completion, *took);
            }
            Event::Aborted { host, disk, io, .. } => {
                // The write stays known, because it may still land if the abort is lost.
                let issued = self.issued.get(&(*disk, *io)).copied();
                let took = issued.map_or(0, |issued| at.micros_since(issued.at));
                self.note_completion(at, *host, *disk, *io, &Completion::Failed(errno::TIMED_OUT), took);
                self.issued.extend(issued.map(|issued| ((*disk, *io), issued)));
            }
            Event::Vanished { disk, io } => drop(self.issued.remove(&(*disk, *io))),
            // Daemons and their clients.
            Event::Engine { host, event } => self.note_engine_event(at, *host, event),
            // Remember each acquire until its answer, because the engine's events name no resource.
            Event::Asked { host, process: Some(process), request } => {
                if let Some(resource) = self.resource_to_acquire(request) {
                    self.summary_of(*host).acquiring.push((*process, resource));
                }
            }
            Event::Told { host, process: Some(process), request, result } => {
                let Some(resource) = self.resource_to_acquire(request) else { return };
                let acquiring = &mut self.summary_of(*host).acquiring;
                if let Some(index) = acquiring.iter().position(|waiting| *waiting == (*process, resource)) {
                    acquiring.remove(index);
                }
                if let Err(why) = result {
                    self.note_refusal(at, *host, *process, resource, *why);
                }
            }
            Event::UseBegins { host, process, resource, lver, mode } => {
                let (process, name) = (self.setup.process_name(*host, *process), self.resource_name(*resource));
                let shared = if *mode == Mode::Shared { " shared" } else { "" };
                let text = format!("{process} is told that it holds {name}{shared}, version {lver}");
                self.note_use(at, *host, *resource, weight::CRUCIAL, text);
            }
            Event::UseChanges { host, process, resource, lver, mode } => {
                let (process, name) = (self.setup.process_name(*host, *process), self.resource_name(*resource));
                let text = match mode {
                    Mode::Shared => format!("{process} only shares {name} from here on"),
                    Mode::Exclusive => format!("{process} is told that it has {name} for itself, version {lver}"),
                };
                self.note_use(at, *host, *resource, weight::CRUCIAL, text);
            }
            Event::UseEnds { host, process, resource, lver } => {
                let (process, name) = (self.setup.process_name(*host, *process), self.resource_name(*resource));
                let text = format!("{process} stops using {name}, version {lver}");
                self.note_use(at, *host, *resource, weight::BEHAVIOUR, text);
            }
            Event::Signalled { host, process, signal } => {
                let signal = match signal {
                    Signal::Term => "SIGTERM",
                    Signal::Kill => "SIGKILL",
                };
                let text = format!("{} is sent {signal}", self.setup.process_name(*host, *process));
                let kind = if signal == "SIGTERM" { "term" } else { "kill" };
                self.note_host(at, *host, weight::CONSEQUENCE, Some(kind), text);
            }
            // Virtual machines and the pool manager.
            Event::CpusRun { host, process, memory, .. } => {
                // Without memory from an earlier start, the machine boots.
                let how = if *memory == 0 { "runs" } else { "goes on" };
                let text = format!("{} {how}", self.setup.process_name(*host, *process));
                self.note_host(at, *host, weight::CRUCIAL, None, text);
            }
            Event::MemoryReceived { host, process, from } => {
                let process = self.setup.process_name(*host, *process);
                let text = format!("{process} has received its memory from {}", self.label(*from));
                self.note_host(at, *host, weight::CRUCIAL, None, text);
            }
            Event::GuestTold { host, process, failed: true, .. } => {
                let text = format!("{} gets an I/O error", self.setup.process_name(*host, *process));
                self.note_host(at, *host, weight::CONSEQUENCE, Some("guest"), text);
            }
            Event::CpusStop { host, process } => {
                let text = format!("{} is stopped", self.setup.process_name(*host, *process));
                self.note_host(at, *host, weight::CRUCIAL, None, text);
            }
            // The first processes of each host are the virtual machines.
            Event::Ended { host, process } if usize::from(process.0) < self.setup.vms.len() => {
                let text = format!("the process of {} ends", self.setup.process_name(*host, *process));
                self.note_host(at, *host, weight::CONSEQUENCE, None, text);
            }
            Event::Pool { host, task, .. } if *task != PoolTask::Extend => {
                self.note_host(at, *host, weight::CONSEQUENCE, None, event.text(&self.setup));
            }
            // Shared LVM.
            Event::Lvm { host, step: LvmStep::Open { lock, .. } | LvmStep::Close { lock } } => {
                self.note_use(at, *host, *lock, weight::CRUCIAL, event.text(&self.setup));
            }
            Event::Lvm { host, step: LvmStep::End { command, outcome } } => {
                let kind = (*outcome != Outcome::Done).then_some("command");
                self.add_note(at, Some(*host), None, end_weight(command.verb), kind, event.text(&self.setup));
            }
            Event::Lvm { host, .. } | Event::WriteAccess { host, .. } | Event::WdmdUp { host } => {
                self.note_host(at, *host, weight::FAULT, None, event.text(&self.setup));
            }
            Event::Ended { host, process } if self.setup.lvm.group_of(*process).is_some() => {
                let text = format!("the connection of {} ends", self.setup.process_name(*host, *process));
                self.note_host(at, *host, weight::FAULT, Some("connection"), text);
            }
            Event::KillpathRun { host, .. } if !self.setup.lvm.is_empty() => {
                let text = format!("{} runs lvmlockctl --kill", self.label(*host));
                self.note_host(at, *host, weight::BEHAVIOUR, Some("program"), text);
            }
            // Signals and messages that a daemon sends.
            Event::SelfSignalled { host } => {
                let text = format!("{}'s daemon kills itself with a signal that was for a holder", self.label(*host));
                self.note_host(at, *host, weight::CRUCIAL, None, text);
            }
            Event::Notified { host, process, told } => {
                let HostEvent { generation, event, .. } = told.event;
                let whom = format!("host id {} generation {generation}", told.host_id);
                let text =
                    format!("{}.{} hears event {event} for {whom} from {}", self.label(*host), process.0, told.from);
                self.note_host(at, *host, weight::CONSEQUENCE, Some("hears"), text);
            }
            Event::KillpathRun { host, process, .. } => {
                let text = format!("{}.{} has its program run", self.label(*host), process.0);
                self.note_host(at, *host, weight::CONSEQUENCE, Some("program"), text);
            }
            // Watchdogs.
            Event::Watchdog { host, message: WatchdogMessage::Disarm, .. } => {
                let text = format!("{} disarms the watchdog for its host id lease", self.label(*host));
                self.note_host(at, *host, weight::CONSEQUENCE, None, text);
            }
            Event::Tested { host, failing: Some(expire) } => {
                let text = format!(
                    "{}'s wdmd finds a lease about to expire (at second {expire} of its clock)",
                    self.label(*host)
                );
                self.note_host(at, *host, weight::CONSEQUENCE, Some("test"), text);
            }
            Event::Pinged { host, by, fires } => self.note_ping(at, *host, *by, *fires),
            Event::DeviceStopped { host } => {
                self.note_routine(*host);
                let text = format!("{}'s watchdog stops counting", self.label(*host));
                self.note_host(at, *host, weight::FAULT, None, text);
            }
            // Power, paths and stalls.
            Event::Down { host, by_watchdog } => {
                self.note_routine(*host);
                let how = if *by_watchdog { "is reset by its watchdog" } else { "loses power" };
                let text = format!("{} {how}", self.label(*host));
                self.note_host(at, *host, weight::CRUCIAL, None, text);
                self.summary_of(*host).acquiring.clear();
                self.summary_of(*host).fires = None;
            }
            Event::Up { host, .. } => {
                // The first boots of all hosts share one note: see `startup_note`.
                if self.summary_of(*host).booted.is_some() {
                    let text = format!("{} boots again", self.label(*host));
                    self.note_host(at, *host, weight::BEHAVIOUR, None, text);
                }
                self.summary_of(*host).booted.get_or_insert(at);
            }
            Event::DaemonDown { host } => self.summary_of(*host).acquiring.clear(),
            Event::PathChanged { host, disk, state } => {
                let state = match state {
                    PathState::Open => "is open again".to_owned(),
                    PathState::Hung => "hangs".to_owned(),
                    PathState::Failing(errno) => {
                        format!("answers with errors only: {}", refusal_words(Refusal::Errno(*errno)))
                    }
                    PathState::Gone => "is gone".to_owned(),
                };
                self.note_routine(*host);
                let text = format!("{}'s path to d{} {state}", self.label(*host), disk.0);
                self.note_host(at, *host, weight::FAULT, None, text);
            }
            Event::Stalled { host, part } => {
                self.note_routine(*host);
                let text = format!("{}{} stands still", self.label(*host), part_words(*part));
                self.note_host(at, *host, weight::FAULT, None, text);
            }
            Event::Resumed { host, part, stood } => {
                let text = format!("{}{} goes on after {} s", self.label(*host), part_words(*part), Seconds(*stood));
                self.note_host(at, *host, weight::FAULT, None, text);
            }
            _ => {}
        }
    }

    /// Takes a note of an action that is a fault or a step of a manager, unless an event describes it better.
    pub(super) fn note_action(&mut self, at: Instant, action: &Action) {
        // The arms that do not return are faults of one host. `what` continues the host's name, as in "A's clock".
        let (host, what) = match action {
            Action::KillDaemon { host } => (*host, ": the daemon is killed".to_owned()),
            Action::StartDaemon { host } => (*host, ": the daemon starts again".to_owned()),
            Action::KillWdmd { host } => (*host, ": wdmd is killed".to_owned()),
            Action::Garble { host, process } => (*host, format!(".{} sends bytes that are no message", process.0)),
            Action::HangUp { host, process } => (*host, format!(".{} closes its connection and goes on", process.0)),
            Action::Manager { host, learns } => {
                let text = manager_words(*learns, &self.label(*host));
                return self.note_host(at, *host, weight::CRUCIAL, None, text);
            }
            Action::Pool { host, step: PoolStep::TakeRole, .. } => {
                return self.note_host(
                    at,
                    *host,
                    weight::CRUCIAL,
                    None,
                    format!("{} is the pool manager", self.label(*host)),
                );
            }
            Action::Hosted { host, state, score } => {
                let text =
                    format!("{}'s agent of the hosted engine: {}, score {score}", self.label(*host), state.name());
                return self.note_host(at, *host, weight::CONSEQUENCE, None, text);
            }
            Action::StopClock { host } => (*host, "'s clock stands still".to_owned()),
            Action::JumpClock { host, micros } => (*host, format!("'s clock jumps forward by {} s", Seconds(*micros))),
            Action::SetDrift { host, ppm } => (*host, format!("'s clock runs at {ppm:+} ppm")),
            Action::SplitOff { host, disk } => (*host, format!(" has a copy of d{} of its own from now on", disk.0)),
            Action::Rollback { disk } | Action::Edit { disk, .. } | Action::ForgetKeys { disk } => {
                let what = match action {
                    Action::Edit { .. } => "is edited directly",
                    Action::Rollback { .. } => "is rolled back",
                    _ => "forgets its keys",
                };
                let text = format!("d{} {what}", disk.0);
                // The note is about no host and no resource.
                self.add_note(at, None, None, weight::FAULT, None, text);
                return;
            }
            // These faults get no note as actions. Most of them cause an event that gets one.
            Action::PowerLoss { .. }
            | Action::Stall { .. }
            | Action::SetPath { .. }
            | Action::Revoke { .. }
            | Action::RestartWdmd { .. }
            | Action::StepWallClock { .. }
            | Action::LoseAbort { .. }
            | Action::LeaveChild { .. } => return,
            _ => return debug_assert!(!action.is_fault(), "the summary has no words for {action:?}"),
        };
        self.note_routine(host);
        let text = format!("{}{what}", self.label(host));
        self.note_host(at, host, weight::FAULT, None, text);
    }

    /// Takes a note of a write that lands late, damaged (not `intact`), or after its issuer is gone (`ghost`).
    pub(super) fn note_landing(&mut self, at: Instant, host: Host, disk: DiskId, io: IoId, ghost: bool, intact: bool) {
        let Some(issued) = self.issued.get(&(disk, io)).copied() else { return };
        let age = at.micros_since(issued.at);
        if !ghost && intact && age < SLOW {
            return;
        }
        let place = self.io_target_words(disk, issued);
        let how = match (ghost, intact) {
            (true, true) => ", though whoever issued it is gone",
            (true, false) => " in part or damaged, though whoever issued it is gone",
            (false, true) => "",
            (false, false) => " in part or damaged",
        };
        let only_now = if age >= SLOW { " only now" } else { "" };
        let text = format!(
            "{}'s write to {place}, issued at {}, lands{only_now}{how}",
            self.label(host),
            self.moment(issued.at)
        );
        let resource = self.setup.resource_at(disk, issued.offset);
        let weight = if ghost || age >= SLOW { weight::FAULT } else { weight::HINT };
        self.add_note(at, Some(host), resource, weight, None, text);
    }

    /// Forgets an I/O that has completed after `took` microseconds, and takes a note if it failed or was slow.
    pub(super) fn note_completion(
        &mut self,
        at: Instant,
        host: Host,
        disk: DiskId,
        io: IoId,
        completion: &Completion,
        took: u64,
    ) {
        let issued = self.issued.remove(&(disk, io));
        let how = match completion {
            Completion::Read(_) | Completion::Written if took < SLOW => return,
            Completion::Read(_) => "a read completes",
            Completion::Written => "a write completes",
            Completion::Short => "an I/O completes short",
            Completion::Failed(errno::MISCOMPARE) => "a compare-and-write finds the sector changed",
            Completion::Failed(errno::TIMED_OUT) => "a compare-and-write is aborted",
            Completion::Failed(_) => "an I/O fails",
            Completion::NoDevice => "an I/O finds no device",
        };
        let place = issued.map_or_else(String::new, |issued| format!(" ({})", self.io_target_words(disk, issued)));
        let late = if took >= SLOW { format!(" after {} s", Seconds(took)) } else { String::new() };
        let text = format!("{}: {how}{late}{place}", self.label(host));
        let weight = if took >= SLOW { weight::HINT } else { weight::DETAIL };
        // Further I/Os that end in the same way count as repeats of this note.
        self.note_host(at, host, weight, Some(how), text);
    }

    /// Takes a note of what a host's daemon reports about its joins, renewals and ballots. First joins and successful
    /// renewals are only remembered, for a later summary.
    pub(super) fn note_engine_event(&mut self, at: Instant, host: Host, event: &EngineEvent) {
        let label = self.label(host);
        let (weight, kind, text) = match event {
            EngineEvent::Joined { host_id, generation, .. } => {
                if self.summary_of(host).joined.is_none() {
                    self.summary_of(host).joined = Some(at);
                    return;
                }
                (weight::BEHAVIOUR, None, format!("{label} joins again: host id {host_id}, generation {generation}"))
            }
            EngineEvent::JoinFailed { why, .. } => {
                (weight::HINT, Some("join failed"), format!("{label} fails to join: {}", refusal_words(*why)))
            }
            EngineEvent::Renewed { .. } => {
                let last = (at, self.actions);
                let count = self.summary_of(host).renewed.map_or(0, |renewed| renewed.count);
                self.summary_of(host).renewed = Some(Routine { count: count + 1, last });
                return;
            }
            EngineEvent::RenewalFailed { why, .. } => {
                self.note_renewals(host);
                (
                    weight::CONSEQUENCE,
                    Some("renewal failed"),
                    format!("{label} fails to renew its host id lease: {}", refusal_words(*why)),
                )
            }
            EngineEvent::Killing { failed: true, .. } => {
                self.note_routine(host);
                (weight::BEHAVIOUR, None, format!("{label} has lost its host id lease and begins to kill its clients"))
            }
            EngineEvent::Killing { failed: false, .. } => {
                (weight::DETAIL, None, format!("{label} is asked to leave the lockspace"))
            }
            EngineEvent::Cleared { .. } => {
                (weight::HINT, None, format!("{label}'s daemon has no users of the lockspace left"))
            }
            EngineEvent::Left { released, .. } => {
                let how = if *released { "and sets its lease free" } else { "without setting its lease free" };
                (weight::CONSEQUENCE, None, format!("{label} leaves the lockspace {how}"))
            }
            EngineEvent::OwnerWait { owner, generation, .. } => {
                let what = self.pending_acquire_name(host);
                let text = format!("{label} waits for the owner of {what}: host id {owner}, generation {generation}");
                (weight::CONSEQUENCE, Some("owner wait"), text)
            }
            EngineEvent::Run { because, lver, .. } => {
                let (weight, why) = match because {
                    TakeoverReason::Free => (weight::DETAIL, "it is free"),
                    TakeoverReason::Mine => (weight::DETAIL, "it is its own"),
                    TakeoverReason::Released => (weight::DETAIL, "its owner's block says so"),
                    TakeoverReason::MyEarlierLife => (weight::BEHAVIOUR, "its own earlier life had it"),
                    TakeoverReason::OwnerLeft => (weight::BEHAVIOUR, "its owner has left"),
                    TakeoverReason::OwnerRejoined => {
                        (weight::BEHAVIOUR, "its owner has come back as another generation")
                    }
                    TakeoverReason::OwnerDead => (weight::CRUCIAL, "its owner must be dead"),
                    TakeoverReason::LeaderRegressed => (weight::BEHAVIOUR, "a block shows that the leader is outdated"),
                };
                let what = self.pending_acquire_name(host);
                (weight, None, format!("{label} may take {what} for version {lver}: {why}"))
            }
            EngineEvent::BallotAborted { why, .. } => {
                (weight::DETAIL, Some("aborted"), format!("{label}'s ballot is aborted: {}", refusal_words(*why)))
            }
            EngineEvent::Chosen { lver, owner, generation, .. } => {
                // A ballot may choose another host, which explains more than a ballot that its host wins.
                let lockspace = self.only_pending_acquire(host).map(|resource| self.setup.resource(resource).lockspace);
                let own = self.has_host_id(host, lockspace, *owner);
                let weight = if own { weight::DETAIL } else { weight::BEHAVIOUR };
                let text = match own {
                    true => format!("{label} wins the ballot for version {lver}"),
                    false => format!(
                        "{label} completes the ballot for version {lver} for host {owner}, generation {generation}"
                    ),
                };
                (weight, None, text)
            }
            EngineEvent::Heeded { held, wanted, force_mode, .. } => {
                let how = if *force_mode == RequestRecord::FORCE { "killed" } else { "asked to go" };
                let text = format!("{label} finds a request for version {wanted}: who holds version {held} is {how}");
                (weight::BEHAVIOUR, None, text)
            }
            EngineEvent::Coverage(coverage) => match coverage_words(*coverage) {
                Some(words) => (weight::HINT, Some(words), format!("{label}: {words}")),
                None => return,
            },
            EngineEvent::Scanned { .. }
            | EngineEvent::Ballot { .. }
            | EngineEvent::Restarted { .. }
            | EngineEvent::Retracting => return,
        };
        // These two events are about the resource that the host is acquiring, so their notes name it if it is known.
        let is_about_acquire = matches!(event, EngineEvent::Run { .. } | EngineEvent::OwnerWait { .. });
        match self.only_pending_acquire(host).filter(|_| is_about_acquire) {
            Some(resource) => self.add_note(at, Some(host), Some(resource), weight, kind, text),
            None => self.note_host(at, host, weight, kind, text),
        }
    }

    /// Takes a note that a client was refused a resource, and why.
    pub(super) fn note_refusal(
        &mut self,
        at: Instant,
        host: Host,
        process: Process,
        resource: ResourceIx,
        why: Refusal,
    ) {
        let process = self.setup.process_name(host, process);
        let text = format!("{process} is refused {}: {}", self.resource_name(resource), refusal_words(why));
        self.add_note(at, Some(host), Some(resource), weight::DETAIL, Some("refused"), text);
    }

    /// Counts a routine ping of a host's watchdog. If the ping comes from closing the device, sums up the host's
    /// routine so far and takes a note instead. `fires` is when the watchdog will reset the host.
    pub(super) fn note_ping(&mut self, at: Instant, host: Host, by: Ping, fires: Instant) {
        let how = match by {
            Ping::Open | Ping::Test => {
                let last = (at, self.actions);
                let count = self.summary_of(host).pinged.map_or(0, |pinged| pinged.count);
                self.summary_of(host).pinged = Some(Routine { count: count + 1, last });
                self.summary_of(host).fires = Some(fires);
                return;
            }
            Ping::Close => "wdmd closes",
            Ping::KernelClose => "the kernel closes",
        };
        self.note_routine(host);
        let fires = match fires {
            Instant::NEVER => "never fires".to_owned(),
            fires => format!("fires at {}", self.moment(fires)),
        };
        let text = format!("{}: {how} the watchdog device, which pings it once more: it {fires}", self.label(host));
        self.note_host(at, host, weight::BEHAVIOUR, None, text);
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

/// Returns the weight of the note about the end of a command of LVM. Those that start or stop a group change all its locks.
fn end_weight(verb: LvmVerb) -> u8 {
    match verb {
        _ if verb.starts_group() => weight::BEHAVIOUR,
        LvmVerb::Stop | LvmVerb::Drop | LvmVerb::Kill | LvmVerb::RemoveGroup => weight::BEHAVIOUR,
        _ => weight::DETAIL,
    }
}

/// Says what the manager has learned or decided about the host with this label.
fn manager_words(report: HostReport, label: &str) -> String {
    match report {
        HostReport::Unreachable => format!("the manager does not reach {label}"),
        HostReport::Reachable => format!("the manager reaches {label} again"),
        HostReport::Off => format!("the manager is told that {label} is off"),
        HostReport::NonOperational => {
            format!("the manager moves the VMs of {label}: it lost a storage domain")
        }
        HostReport::Failed => {
            format!("the manager gets no answer from {label}, and takes the start for failed")
        }
        HostReport::Restored => format!("the manager's database is restored: the VMs are on {label}"),
        HostReport::NotFenced => {
            format!("the manager does not switch {label} off: its fencing policy forbids it")
        }
        HostReport::Silent => format!("the manager declares {label} non-responsive"),
        HostReport::NotConfirmed => format!("the manager does not accept that {label} was rebooted"),
        HostReport::NoProxy => format!("the manager finds no host that can switch {label} off"),
        HostReport::Dumping => format!("the manager learns that {label} writes a kernel dump"),
        HostReport::FalselyEmpty => format!("{label} falsely reports that no VM runs there"),
        HostReport::Delayed => format!("messages between the manager and {label} begin to be late"),
        HostReport::AnswersLost => format!("the answers of {label} to the manager begin to be lost"),
        HostReport::Repeated => format!("an old message between the manager and {label} arrives again"),
        HostReport::Elected => format!("the manager chooses {label} as the pool manager"),
        HostReport::DomainInUse => {
            format!("the manager keeps a storage domain active for a VM on {label}")
        }
        HostReport::Restarted => "the manager starts again".to_owned(),
    }
}
