//! I-EVT: an event or a request reaches exactly the host and the generation for which it is meant, at least while that
//! host is up.
//!
//! A renewal notifies other hosts by the bits in its bitmap, and may carry one event. There are three checks for
//! events:
//!
//! * When a host writes a renewal, its bitmap must contain all hosts to which it has recently sent an event. It must
//!   contain no host to which it has recently sent neither an event nor a request. If the renewal carries an event, it
//!   may only notify the hosts for which the event is meant.
//! * When a process receives an event, a host must have sent that event to this instance of the receiver.
//! * When a daemon has scanned a record with an event for it, all its listeners must have received the event.
//!
//! There are two checks for requests. A daemon may only act on a request that was really made. When a daemon has read a
//! request, it must at once signal each process that holds a lower version.
//!
//! Events and requests in this file are those that sanlock carries between hosts. Only the type [`Event`] is an event
//! of the world. A daemon reads all delta leases with each renewal, and scans them afterwards.

use super::EventContext;
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{Client, Hold, Ledger, NEARLY, Phase};
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process, ResourceIx, Setup};
use lease_core::api::{DiskId, EngineEvent, EventChange, LsId, Place, ReceivedEvent, Request, Signal, Task};
use lease_core::format::{Bitmap, DeltaLease, HostEvent, Leader, RequestRecord, Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Stamp};
use lease_core::profile::CallLifetime;
use sim_disk::{Completion, IoId};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::ReadIssued,
    Kind::WriteIssued,
    Kind::Landed,
    Kind::Completed,
    Kind::Engine,
    Kind::Asked,
    Kind::Told,
    Kind::Signalled,
    Kind::Notified,
    Kind::KillpathRun,
    Kind::Ended,
    Kind::HungUp,
    Kind::Down,
    Kind::DaemonDown,
]);

/// How long a host is notified, as a multiple of io_timeout.
const LIFETIME: u64 = 6;

/// An event that a client has sent.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct SentEvent {
    /// The receiver. `None`: all hosts.
    to: Option<HostId>,
    event: HostEvent,
    /// Whether the event is for the generation that the sender has observed.
    current: bool,
    /// The time of sending, on the sender's clock.
    second: u64,
    /// Whether a later event has replaced this event, or the sender has withdrawn it.
    over: bool,
}

/// An answered request for a resource. The host now notifies the owner.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct AnsweredRequest {
    lockspace: LockspaceIx,
    /// The host that has made the request.
    by: Host,
    /// The generation that the host had then.
    from_generation: Generation,
    /// The owners of the resource while the request was being written.
    owners: Vec<HostId>,
    /// The time of the answer, on the host's clock.
    second: u64,
}

/// A request for a resource that has not been answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct OpenRequest {
    /// The host that makes the request.
    by: Host,
    /// The sender. `None`: the administrator's agent.
    process: Option<Process>,
    /// `None` if the setup has no resource with the requested names.
    resource: Option<ResourceIx>,
    place: Place,
    /// How the owner's daemon is to end the hold: by SIGKILL, or gracefully.
    force_mode: u32,
    /// The host ids that have owned the resource since the request was made. The host may notify any of them.
    owners: Vec<HostId>,
    /// Whether the process that asked is gone. The daemon may still write the request, but there will be no answer.
    requester_gone: bool,
}

/// A process that has registered for events.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Listener {
    host: Host,
    process: Process,
    lockspace: LockspaceIx,
    /// The events that the process has received, each with the host id and generation of its sender.
    heard: Vec<(HostId, Generation, HostEvent)>,
}

/// A record on disk with an event for a daemon, which has not scanned it yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct PendingDelivery {
    /// The host whose daemon is to deliver the event.
    host: Host,
    lockspace: LockspaceIx,
    /// The host id of the sender.
    from: HostId,
    from_generation: Generation,
    event: HostEvent,
    /// The state of the first read that begins after the record has landed.
    read: Read,
}

/// How far the read has come with which a daemon must find an event.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Read {
    /// No read has begun since the record landed.
    Wanted,
    /// The read is in flight.
    Issued,
    /// The read has completed in time, so the next scan must deliver the event.
    Done,
}

/// A daemon's read of the request record of a resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct RequestRead {
    host: Host,
    disk: DiskId,
    io: IoId,
    resource: ResourceIx,
}

/// A signal that a daemon must send because it has read a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct DueSignal {
    /// When the read completed. The signal must be sent at this same time.
    at: Instant,
    host: Host,
    process: Process,
    resource: ResourceIx,
}

/// The events and requests on their way, and what each daemon must do about them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Events {
    /// All events that were sent, by the instance that sent them, oldest first.
    sent: BTreeMap<(LockspaceIx, HostId, Generation), Vec<SentEvent>>,
    answered_requests: Vec<AnsweredRequest>,
    open_requests: Vec<OpenRequest>,
    /// All requests that were ever made: place, force mode and version. Version 0 means the next one.
    requested: BTreeSet<(Place, u32, Lver)>,
    listeners: Vec<Listener>,
    deliveries: Vec<PendingDelivery>,
    /// Each record as it last landed. A daemon only notices a record if its stamp has changed.
    stamps: BTreeMap<(LockspaceIx, HostId), (Generation, Stamp)>,
    /// The reads of request records that are in flight.
    request_reads: Vec<RequestRead>,
    due_signals: Vec<DueSignal>,
    /// The owner of each resource, according to its leader sector. `HostId::NONE`: the leader names none.
    owners: Vec<HostId>,
}

impl Events {
    pub(super) fn new(setup: &Setup) -> Events {
        let mut owners = vec![HostId::NONE; setup.resources.len()];
        for (place, _, bytes) in &setup.written {
            if let Some((Area::Resource(resource), SectorKind::Leader)) = setup.record_at(place.disk, place.offset) {
                owners[usize::from(resource.0)] = Leader::peek(bytes).1.owner_id;
            }
        }
        Events { owners, ..Events::default() }
    }

    // --- Renewals ---

    /// Checks the bitmap and the event of a renewal: the renewal notifies only hosts for which something was sent, and
    /// every host for which an event is still due.
    pub(super) fn check_write(
        &self,
        at: Instant,
        written: &DecodedWrite,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let Sector::Delta { lease, bitmap } = &written.sector else { return Ok(()) };
        // Without events and bits, there is nothing to check.
        if self.sent.is_empty() && **bitmap == Bitmap::EMPTY {
            return Ok(());
        }
        let (Task::Lockspace(id), Some(lockspace)) = (written.task, written.lockspace) else { return Ok(()) };
        let Some(instance) = ledger.instance_of(written.host, id).filter(|instance| instance.claims_host_id()) else {
            return Ok(());
        };
        // This write leaves the lockspace, and is no renewal.
        if lease.timestamp.is_free() {
            return Ok(());
        }
        if excused.covers_damage(Property::Events, Area::Lockspace(lockspace), ledger, facts) {
            return Ok(());
        }
        let wrong = |what: String| {
            let (host, name) = (facts.label(written.host), facts.lockspace_name(lockspace));
            Err(Violation::new(
                Symptom::WrongMessagesSent,
                at,
                &[written.host],
                format!("a renewal of {host} in {name} {what}"),
            )
            .into())
        };
        let stamp = lease.timestamp.0;
        // No notification lasts longer than this many seconds, so only the `recent` events may still be notified.
        let longest = LIFETIME * facts.setup.longest_io_timeout();
        let sent = self.sent.get(&(lockspace, instance.host_id, instance.generation)).map_or(&[][..], Vec::as_slice);
        let last_event_ends = sent.last().map_or(0, |sent| sent.second + longest);
        let recent = &sent[sent.partition_point(|sent| stamp.saturating_sub(sent.second) > longest)..];
        // Each notified host needs a recent event or request.
        for host in bitmap.iter() {
            let mut sent_to_host = recent.iter().filter(|sent| sent.to.is_none_or(|to| to == host)).peekable();
            // The notification about a request may have to wait until an event has ended.
            let is_recent_request = |request: &AnsweredRequest| {
                (request.by, request.lockspace, request.from_generation)
                    == (written.host, lockspace, instance.generation)
                    && request.owners.contains(&host)
                    && stamp.saturating_sub(request.second.max(last_event_ends)) <= longest
            };
            // If the process that asked is gone, there is no answer to show when the daemon has written the request.
            let may_be_written = |open: &OpenRequest| {
                let is_in_lockspace =
                    open.resource.is_some_and(|resource| facts.resource(resource).lockspace == lockspace);
                is_in_lockspace && open.by == written.host && open.owners.contains(&host)
            };
            let is_requested =
                self.answered_requests.iter().any(is_recent_request) || self.open_requests.iter().any(may_be_written);
            // A request notifies the owner that it has read, and a damaged resource may name any.
            let is_damaged = |(place, ..): &(Place, u32, Lver)| {
                let resource = facts.setup.resource_at(place.disk, place.offset);
                let resource = resource.filter(|resource| facts.resource(*resource).lockspace == lockspace);
                resource.is_some_and(|it| excused.covers_damage(Property::Events, Area::Resource(it), ledger, facts))
            };
            if sent_to_host.peek().is_none() && !is_requested && !self.requested.iter().any(is_damaged) {
                return wrong(format!("calls host {host}, whom nothing was for in the last {longest} seconds"));
            }
            if lease.event.event != 0 && !sent_to_host.any(|sent| sent.carries(&lease.event)) {
                let HostEvent { event, data, .. } = lease.event;
                return wrong(format!("tells host {host} event {event} data {data}, which is for another"));
            }
        }
        // Each event that is still due must be in the renewal.
        let profile = &facts.setup.hosts[usize::from(written.host.0)].config.profile;
        let waits_for_slow = profile.call_lifetime == CallLifetime::Slowest;
        for sent in recent {
            // A receiver reads once in two of its own io_timeouts. The sender knows the receiver's io_timeout if the
            // sender joined later. Otherwise that io_timeout counts as 0.
            let receiver = sent.to.and_then(|to| ledger.last_record(lockspace, to));
            let receiver_io_timeout = receiver
                .filter(|record| waits_for_slow && record.born < instance.began)
                .map_or(0, |record| record.io_timeout);
            // Event 0 means none. A renewal in the second of the sending may have been prepared before it.
            let due = !sent.over
                && sent.event.event != 0
                && sent.second < stamp
                && stamp - sent.second <= LIFETIME * instance.io_timeout.max(receiver_io_timeout);
            let reached = |host: HostId| bitmap.get(host) && sent.carries(&lease.event);
            if due
                && let Some(to) = sent.to.filter(|to| *to != instance.host_id)
                && !reached(to)
                // The read of a renewal may take an io_timeout (sanlock-5 §7).
                && !(stamp - sent.second <= instance.io_timeout
                    && excused.covers(Excuse::RenewalPreparedEarly, written.host, ledger, facts))
            {
                let HostEvent { event, data, .. } = sent.event;
                return wrong(format!("does not tell host {to} event {event} data {data}, which is for it"));
            }
        }
        Ok(())
    }

    // --- Everything else ---

    /// Follows events and requests from their sender over the disk to their receiver, and checks each delivery.
    #[inline(always)]
    pub(super) fn on_event(&mut self, context: &EventContext<'_>, ledger: &Ledger, excused: &mut Excused) -> Verdict {
        let EventContext { at, event, facts, ended, .. } = *context;
        match event {
            // --- The sender ---
            Event::Asked { host, process, request } => self.note_request(*host, *process, request, facts),
            Event::Told { host, process, request, result } => {
                let owners = self.close_request(*host, *process, request);
                if result.is_ok() {
                    self.on_answer(at, (*host, *process), request, owners, ledger, facts);
                }
            }
            // --- The disk ---
            Event::Landed { host, disk, offset, intact: true, .. } => {
                match facts.sector_role(*disk, *offset).map(|role| (role.area, role.kind)) {
                    Some((Area::Resource(resource), SectorKind::Leader)) => self.note_owner(*host, resource, facts),
                    Some((Area::Lockspace(lockspace), SectorKind::Delta(_))) => {
                        if let Some(bytes) = facts.bytes(*host, *disk, *offset) {
                            self.expect_deliveries(lockspace, bytes, ledger);
                        }
                    }
                    _ => {}
                }
            }
            // --- The receiver ---
            Event::Notified { host, process, told } => {
                return self.check_was_sent(at, (*host, *process), told, ledger, facts, excused);
            }
            Event::Engine { host, event: EngineEvent::Heeded { place, wanted, force_mode, .. } } => {
                return self.check_request_exists(at, *host, (*place, *wanted, *force_mode), ledger, facts, excused);
            }
            Event::Engine { host, event: EngineEvent::Scanned { lockspace } } => {
                return self.check_delivered(at, *host, *lockspace, ledger, facts, excused);
            }
            // A renewal reads the records, and so finds the events that have landed by now.
            Event::ReadIssued { host, task: Task::Lockspace(_), .. } if !self.deliveries.is_empty() => {
                // The ledger has just added this read.
                if let Some(lockspace) = ledger.host(*host).under_way.last().and_then(|io| io.area_read) {
                    self.advance_reads(*host, lockspace, Read::Wanted, Read::Issued);
                }
            }
            // The resource thread examines a request record.
            Event::ReadIssued { host, task: Task::Resource, disk, io, offset, .. } => {
                let role = facts.sector_role(*disk, *offset).map(|role| (role.area, role.kind));
                if let Some((Area::Resource(resource), SectorKind::Request)) = role {
                    self.request_reads.push(RequestRead { host: *host, disk: *disk, io: *io, resource });
                }
            }
            Event::Signalled { host, process, .. } | Event::KillpathRun { host, process, .. } => {
                self.due_signals.retain(|due| (due.host, due.process) != (*host, *process));
            }
            Event::Completed { host, disk, io, completion, took, .. } => {
                let is_this_read = |read: &RequestRead| (read.host, read.disk, read.io) == (*host, *disk, *io);
                if let Some(index) = self.request_reads.iter().position(is_this_read) {
                    let resource = self.request_reads.swap_remove(index).resource;
                    self.expect_signals(resource, context, ledger, excused);
                }
                if !self.deliveries.is_empty()
                    && let Some(lockspace) = ended.io.and_then(|io| io.area_read)
                {
                    self.on_records_read(*host, lockspace, completion, *took, ledger);
                }
            }
            // --- A process, a lockspace or a daemon ends: nothing more is expected of it ---
            Event::Ended { host, process } | Event::HungUp { host, process } => {
                self.listeners.retain(|listener| (listener.host, listener.process) != (*host, *process));
                self.due_signals.retain(|due| (due.host, due.process) != (*host, *process));
                // The next process with this number makes its own requests. Their answers do not belong to these
                // requests.
                let is_of_process = |open: &&mut OpenRequest| (open.by, open.process) == (*host, Some(*process));
                self.open_requests.iter_mut().filter(is_of_process).for_each(|open| open.requester_gone = true);
            }
            Event::Engine {
                host,
                event: EngineEvent::Killing { lockspace, .. } | EngineEvent::Cleared { lockspace },
            } => {
                let Some(instance) = ledger.instance_of(*host, *lockspace) else { return Ok(()) };
                let ended = (*host, instance.lockspace);
                self.listeners.retain(|listener| (listener.host, listener.lockspace) != ended);
                self.deliveries.retain(|delivery| (delivery.host, delivery.lockspace) != ended);
                self.due_signals.retain(|due| (due.host, facts.resource(due.resource).lockspace) != ended);
            }
            Event::DaemonDown { host } | Event::Down { host, .. } => {
                self.listeners.retain(|listener| listener.host != *host);
                self.deliveries.retain(|delivery| delivery.host != *host);
                self.due_signals.retain(|due| due.host != *host);
                self.request_reads.retain(|read| read.host != *host);
                // The daemon will never write these requests.
                self.open_requests.retain(|open| open.by != *host);
            }
            _ => {}
        }
        Ok(())
    }

    /// Remembers a request for a resource when a client makes it, with the resource's present owner. Ignores every
    /// other command to the daemon.
    fn note_request(&mut self, host: Host, process: Option<Process>, request: &Request, facts: &Facts<'_>) {
        if let Request::Call { lockspace, resource, place, lver, force_mode, .. } = request {
            let resource = facts.resource_named(lockspace, resource);
            let owners = resource.map(|resource| self.owners[usize::from(resource.0)]).into_iter().collect();
            let (by, place, force_mode) = (host, *place, *force_mode);
            self.requested.insert((place, force_mode, *lver));
            self.open_requests.push(OpenRequest {
                by,
                process,
                resource,
                place,
                force_mode,
                owners,
                requester_gone: false,
            });
        }
    }

    /// Closes an open request for a resource when it is answered. Returns the hosts that owned the resource in the
    /// meantime, or an empty list for any other command. If several requests look the same, the answer may belong to
    /// any of them, so the owners of each may be notified.
    fn close_request(&mut self, host: Host, process: Option<Process>, request: &Request) -> Vec<HostId> {
        let Request::Call { place, force_mode, .. } = request else { return Vec::new() };
        let is_same_request = |open: &OpenRequest| {
            !open.requester_gone
                && (open.by, open.process, open.place, open.force_mode) == (host, process, *place, *force_mode)
        };
        let Some(index) = self.open_requests.iter().position(is_same_request) else { return Vec::new() };
        let mut owners = self.open_requests.remove(index).owners;
        for alike in self.open_requests.iter_mut().filter(|open| is_same_request(open)) {
            owners.extend_from_slice(&alike.owners);
            alike.owners.clone_from(&owners);
        }
        owners
    }

    /// Notes the effects of a command to the daemon that has succeeded: the host notifies `owners` of a request for
    /// their resource, it sends or withdraws an event, or a process begins or ceases to listen for events.
    fn on_answer(
        &mut self,
        at: Instant,
        (host, process): (Host, Option<Process>),
        request: &Request,
        owners: Vec<HostId>,
        ledger: &Ledger,
        facts: &Facts<'_>,
    ) {
        let (Request::Call { lockspace, .. }
        | Request::SetEvent { lockspace, .. }
        | Request::RegEvent { lockspace }
        | Request::EndEvent { lockspace }) = request
        else {
            return;
        };
        let Some(lockspace) = facts.lockspace_named(lockspace) else { return };
        let Some(instance) = ledger.host(host).current(lockspace) else { return };
        let second = facts.now(host, at).second().0;
        let from_generation = instance.generation;
        match request {
            Request::Call { .. } => {
                self.answered_requests.push(AnsweredRequest { lockspace, by: host, from_generation, owners, second });
            }
            Request::SetEvent { host_id, event, terms, .. } => {
                let to = (!terms.all).then_some(*host_id);
                // Generation 0 means any. With `current`, the daemon replaces 0 by the generation that it has observed.
                let generation = if terms.all { 0 } else { event.generation };
                let current = terms.current && generation == 0 && !terms.all;
                let event = HostEvent { generation, ..*event };
                let sent_by_instance = self.sent.entry((lockspace, instance.host_id, from_generation)).or_default();
                for sent in sent_by_instance.iter_mut() {
                    sent.over |= match terms.change {
                        // A renewal carries one event, so a new event replaces all events that may differ from it.
                        EventChange::Set => current || sent.current || sent.event != event,
                        EventChange::ClearHost => sent.to.is_none_or(|to| to == *host_id),
                        EventChange::ClearEvent => true,
                    };
                }
                if terms.change == EventChange::Set {
                    sent_by_instance.push(SentEvent { to, event, current, second, over: false });
                }
            }
            Request::RegEvent { .. } => {
                let is_this_listener = |listener: &Listener| {
                    (listener.host, Some(listener.process), listener.lockspace) == (host, process, lockspace)
                };
                if let Some(process) = process
                    && !self.listeners.iter().any(is_this_listener)
                {
                    self.listeners.push(Listener { host, process, lockspace, heard: Vec::new() });
                }
            }
            // Only `EndEvent` is left.
            _ => {
                let is_this_listener = |listener: &Listener| {
                    (listener.host, Some(listener.process), listener.lockspace) == (host, process, lockspace)
                };
                self.listeners.retain(|listener| !is_this_listener(listener));
            }
        }
    }

    /// Records the owner that the leader on disk names, as `host` would read it, and adds that owner to those that open
    /// requests for the resource may notify.
    fn note_owner(&mut self, host: Host, resource: ResourceIx, facts: &Facts<'_>) {
        let owner = facts.leader(host, resource).map_or(HostId::NONE, |leader| leader.owner_id);
        self.owners[usize::from(resource.0)] = owner;
        let waits = |open: &&mut OpenRequest| open.resource == Some(resource);
        for open in self.open_requests.iter_mut().filter(waits) {
            open.owners.push(owner);
        }
    }

    /// Notes for which hosts a record that has just landed carries an event. The listeners there must receive the event
    /// as soon as their daemon has scanned the record. Drops the deliveries that the sender's record no longer carries,
    /// and remembers the record's stamp.
    fn expect_deliveries(&mut self, lockspace: LockspaceIx, bytes: &[u8], ledger: &Ledger) {
        let (_, lease) = DeltaLease::peek(bytes);
        let (from, from_generation, event) = (lease.owner_id, lease.owner_generation, lease.event);
        let previous_stamp = self.stamps.insert((lockspace, from), (from_generation, lease.timestamp));
        // Without listeners, the new record may still replace one that a daemon has not scanned yet.
        if self.listeners.is_empty() && self.deliveries.is_empty() {
            return;
        }
        let bitmap = Bitmap::of_sector(bytes);
        let is_notified = |host: Host| {
            let instance = ledger.host(host).current(lockspace);
            instance.is_some_and(|instance| bitmap.get(instance.host_id))
        };
        // The record replaces the sender's previous record. What it no longer carries cannot be demanded.
        self.deliveries.retain(|delivery| {
            (delivery.lockspace, delivery.from) != (lockspace, from)
                || delivery.event == event && is_notified(delivery.host)
        });
        // Event 0 means none. And if a record is written twice in the same second, a daemon that has read it before
        // does not notice the second write. A dead mark only repeats what its host has sent before.
        if event.event == 0 || lease.is_marked_dead() || previous_stamp == Some((from_generation, lease.timestamp)) {
            return;
        }
        for (host, state) in ledger.hosts() {
            let Some(instance) = state.current(lockspace).filter(|instance| instance.claims_host_id()) else {
                continue;
            };
            let is_for_its_generation = event.generation == 0 || event.generation == instance.generation.0;
            if instance.host_id != from && is_for_its_generation && bitmap.get(instance.host_id) {
                let is_already_pending = |delivery: &PendingDelivery| {
                    (delivery.host, delivery.lockspace, delivery.from) == (host, lockspace, from)
                };
                if !self.deliveries.iter().any(is_already_pending) {
                    self.deliveries.push(PendingDelivery {
                        host,
                        lockspace,
                        from,
                        from_generation,
                        event,
                        read: Read::Wanted,
                    });
                }
            }
        }
    }

    /// Follows a completed read of all records of a lockspace, which `took` this many microseconds. The events that the
    /// read has found are due at the next scan. If the read failed or came late, the host's deliveries there are
    /// dropped.
    fn on_records_read(
        &mut self,
        host: Host,
        lockspace: LockspaceIx,
        completion: &Completion,
        took: u64,
        ledger: &Ledger,
    ) {
        // The daemon may or may not use the data of a read that it has given up.
        let on_time = |delivery: &PendingDelivery| {
            let instance = ledger.host(delivery.host).current(delivery.lockspace);
            instance.is_some_and(|instance| took + NEARLY < instance.io_timeout * 1_000_000)
        };
        let has_data = matches!(completion, Completion::Read(_));
        self.deliveries.retain(|delivery| {
            (delivery.host, delivery.lockspace) != (host, lockspace) || has_data && on_time(delivery)
        });
        self.advance_reads(host, lockspace, Read::Issued, Read::Done);
    }

    /// Moves the host's pending deliveries in a lockspace whose read is in the state `before` to the state `after`.
    fn advance_reads(&mut self, host: Host, lockspace: LockspaceIx, before: Read, after: Read) {
        let is_meant = |it: &&mut PendingDelivery| (it.host, it.lockspace, it.read) == (host, lockspace, before);
        self.deliveries.iter_mut().filter(is_meant).for_each(|delivery| delivery.read = after);
    }

    /// Checks that the listeners have received the events that the daemon has just scanned, and ends the host's pending
    /// deliveries in this lockspace.
    fn check_delivered(
        &mut self,
        at: Instant,
        host: Host,
        id: LsId,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let Some(lockspace) = ledger.instance_of(host, id).map(|instance| instance.lockspace) else { return Ok(()) };
        let is_scanned = |delivery: &PendingDelivery| (delivery.host, delivery.lockspace) == (host, lockspace);
        let (scanned, left): (Vec<PendingDelivery>, Vec<PendingDelivery>) =
            self.deliveries.drain(..).partition(is_scanned);
        self.deliveries = left;
        if scanned.is_empty() || excused.covers_damage(Property::Events, Area::Lockspace(lockspace), ledger, facts) {
            return Ok(());
        }
        // A read that began before the record landed may have returned the old record. So nothing is required in this
        // case.
        for delivery in scanned.iter().filter(|delivery| delivery.read == Read::Done) {
            let heard = (delivery.from, delivery.from_generation, delivery.event);
            let has_missed_it = |listener: &&Listener| {
                (listener.host, listener.lockspace) == (host, lockspace) && !listener.heard.contains(&heard)
            };
            if let Some(listener) = self.listeners.iter().find(has_missed_it) {
                let (label, space, who) =
                    (facts.label(host), facts.lockspace_name(lockspace), facts.process(host, listener.process));
                let what = format!(
                    "{label} has looked at the record of host {} in {space}, which tells it event {}, and {who} hears nothing",
                    delivery.from, delivery.event.event
                );
                return Err(Violation::new(Symptom::MessageNotPassedOn, at, &[host], what).into());
            }
        }
        Ok(())
    }

    /// Records that a process has received an event, and checks that the event was sent to its host id and generation.
    fn check_was_sent(
        &mut self,
        at: Instant,
        (host, process): (Host, Process),
        received: &ReceivedEvent,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let Some(instance) = ledger.instance_of(host, received.lockspace) else { return Ok(()) };
        let lockspace = instance.lockspace;
        let listens = |listener: &&mut Listener| {
            (listener.host, listener.process, listener.lockspace) == (host, process, lockspace)
        };
        if let Some(listener) = self.listeners.iter_mut().find(listens) {
            listener.heard.push((received.from, received.from_generation, received.event));
        }
        if excused.covers_damage(Property::Events, Area::Lockspace(lockspace), ledger, facts) {
            return Ok(());
        }
        let HostEvent { generation, event, data } = received.event;
        let wrong = |what: String| {
            let hears =
                format!("{} hears event {event} data {data} from host {}", facts.process(host, process), received.from);
            Err(Violation::new(Symptom::WrongMessageHeard, at, &[host], format!("{hears}, {what}")).into())
        };
        // Generation 0 means any.
        if generation != 0 && generation != instance.generation.0 {
            return wrong(format!(
                "which is for generation {generation}, but its host has generation {}",
                instance.generation
            ));
        }
        let is_received_event =
            |sent: &SentEvent| sent.to.is_none_or(|to| to == instance.host_id) && sent.carries(&received.event);
        let sent = self.sent.get(&(lockspace, received.from, received.from_generation));
        if received.host_id != instance.host_id || !sent.is_some_and(|sent| sent.iter().any(is_received_event)) {
            return wrong(format!("which nobody sent to host {}", instance.host_id));
        }
        Ok(())
    }

    /// Notes the signals that are due after a daemon has read the request for a resource. The daemon must signal each
    /// process that holds a lower version than the requested one, or run the program that the process has named. A
    /// process that accepts no signals receives none.
    fn expect_signals(
        &mut self,
        resource: ResourceIx,
        context: &EventContext<'_>,
        ledger: &Ledger,
        excused: &mut Excused,
    ) {
        let EventContext { at, facts, .. } = *context;
        let Event::Completed { host, completion: Completion::Read(runs), took, .. } = context.event else { return };
        let (host, took) = (*host, *took);
        let bytes = runs.first().map(|(_, bytes)| bytes.to_vec()).unwrap_or_default();
        let Ok(record) = RequestRecord::read(&bytes) else { return };
        let state = ledger.host(host);
        let Some(instance) = state.current(facts.resource(resource).lockspace) else { return };
        let is_known_mode = matches!(record.force_mode, RequestRecord::FORCE | RequestRecord::GRACEFUL);
        // The daemon may have given up a read that took longer.
        let in_time = took + NEARLY < instance.io_timeout * 1_000_000;
        if !is_known_mode || !in_time || instance.phase != Phase::Joined {
            return;
        }
        if excused.covers_damage(Property::Events, Area::Resource(resource), ledger, facts) {
            return;
        }
        for hold in ledger.holds_of(host).filter(|hold| hold.resource == resource && record.lver > hold.lver) {
            // While a command of the process is in progress, the daemon may already have a newer state.
            let busy = state.requests.iter().any(|asked| asked.process == Some(hold.process));
            let can_be_signalled = |client: &&Client| {
                // FORCE means SIGKILL. GRACEFUL means the program, or else SIGTERM (paxos-lease §10).
                let (signal, has_killpath) = match record.force_mode {
                    RequestRecord::FORCE => (Signal::Kill, false),
                    _ => (Signal::Term, client.killpath),
                };
                client.alive && !client.hung_up && (has_killpath || client.restricted.instead_of(signal).is_some())
            };
            let is_reachable = state.client(hold.process).filter(can_be_signalled).is_some();
            if is_reachable && !busy && hold.generation == instance.generation {
                self.due_signals.push(DueSignal { at, host, process: hold.process, resource });
            }
        }
    }

    /// Whether a daemon has read a request and still has to signal a holder.
    #[inline]
    pub(super) fn awaits_signal(&self) -> bool {
        !self.due_signals.is_empty()
    }

    /// Checks that daemons have sent all signals that a request made due before `at`.
    #[inline]
    pub(super) fn check_overdue(&self, at: Instant, facts: &Facts<'_>) -> Verdict {
        if self.awaits_signal() { self.report_first_overdue(at, facts) } else { Ok(()) }
    }

    /// Reports the first signal that was due before `at` and has not been sent.
    fn report_first_overdue(&self, at: Instant, facts: &Facts<'_>) -> Verdict {
        let Some(due) = self.due_signals.iter().find(|due| due.at < at) else { return Ok(()) };
        let (label, name, who) =
            (facts.label(due.host), facts.resource_name(due.resource), facts.process(due.host, due.process));
        let what = format!("{label} has read that {name} is asked for, and does not signal {who}, which holds it");
        Err(Violation::new(Symptom::RequestMishandled, due.at, &[due.host], what).about(due.resource).into())
    }

    /// Checks the request on which a daemon acts: a client must have made it, and it must be for a later version than
    /// the daemon holds.
    fn check_request_exists(
        &self,
        at: Instant,
        host: Host,
        (place, lver, force_mode): (Place, Lver, u32),
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let resource = facts.setup.resource_at(place.disk, place.offset);
        if resource.is_some_and(|it| excused.covers_damage(Property::Events, Area::Resource(it), ledger, facts)) {
            return Ok(());
        }
        let is_current =
            |hold: &&Hold| ledger.instance_behind(hold).is_some_and(|instance| instance.phase == Phase::Joined);
        let mut holds = ledger.holds_of(host).filter(|hold| Some(hold.resource) == resource).filter(is_current);
        if let Some(hold) = holds.find(|hold| hold.lver >= lver) {
            let (label, name) = (facts.label(host), facts.resource_name(hold.resource));
            let what = format!(
                "{label} acts on a request for version {lver} of {name}, though it holds version {}",
                hold.lver
            );
            return Err(Violation::new(Symptom::RequestMishandled, at, &[host], what).about(hold.resource).into());
        }
        let was_requested = |lver: Lver| self.requested.contains(&(place, force_mode, lver));
        // A request for version 0 is for the next version, whichever that is.
        if was_requested(lver) || was_requested(Lver(0)) {
            return Ok(());
        }
        let what = format!("{} heeds a request for version {lver} that nobody made", facts.label(host));
        Err(Violation::new(Symptom::RequestMishandled, at, &[host], what).into())
    }
}

impl SentEvent {
    /// Whether `event`, from a record, is this sent event. The generations are not compared if the daemon has chosen
    /// the generation, or if the event is for all hosts.
    fn carries(&self, event: &HostEvent) -> bool {
        (self.event.event, self.event.data) == (event.event, event.data)
            && (self.current || self.to.is_none() || self.event.generation == event.generation)
    }
}
