//! Notifications between hosts: the event and the bitmap in each renewal, and this host's reaction to those of other
//! hosts (delta-lease §5, §7).
//!
//! Each bit notifies one host. If a host finds its own bit in a record that has changed, it passes the event in the
//! record, if there is one, to its clients. It also examines the requests for the resources that it holds. There is
//! never an answer: the sender sets the bit for a while and then stops.
//!
//! An *event* is a pair of numbers that a client sends to the clients of another host. To *call* a host is to notify it
//! of a request.

use super::io::Cx;
use super::lockspace::{List, Lockspace};
use super::observe::ScanParameters;
use super::{Engine, Key};
use crate::Refusal;
use crate::api::{ClientId, Coverage, EventChange, EventTerms, LsId, Orders, Output, ReadData, ReceivedEvent};
use crate::format::{Bitmap, HostEvent, Name};
use crate::mutants::Mutant;
use crate::numbers::{Generation, HostId, Numbers, Second, Span, Time, Visit};
use crate::profile::{CallLifetime, Config, EventBits, EventGeneration, ExamineRate, FirstLook};
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

/// How long a host is notified, as a multiple of the io_timeout.
const LIFETIME: u64 = 6;
/// The maximum number of clients that receive the events of one lockspace.
const LISTENERS: usize = 32;

/// The notifications that a lockspace sends, and the clients that receive those of other hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Notifications {
    /// The event that renewals carry. Event number 0: none.
    event: HostEvent,
    /// When the event was last set.
    set: Second,
    /// The hosts to notify of the event, and since when.
    told: BTreeMap<HostId, Second>,
    /// The hosts to notify because of a request, and since when.
    called: BTreeMap<HostId, Second>,
    /// The clients that have registered for the events of other hosts.
    listeners: Vec<ClientId>,
}

/// A record that notifies this host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Notification {
    /// The host whose record it is.
    pub(super) from: HostId,
    pub(super) from_generation: Generation,
    /// The event in the record. Event number 0: none.
    pub(super) event: HostEvent,
    /// Whether this host must examine requests now.
    pub(super) examine: bool,
}

impl Notifications {
    /// Notifies the owner of a requested lease with the next renewals.
    pub(super) fn notify_of_request(&mut self, owner: HostId, now: Second) {
        self.called.insert(owner, now);
    }

    /// Sets the event for `host` or for all `max_hosts` hosts, or ends it, as `terms` ask (delta-lease §7). Refuses if
    /// another event was set within `lifetime` seconds and may not be replaced.
    #[expect(clippy::too_many_arguments, reason = "the fields of the request, and what is known around it")]
    fn change_event(
        &mut self,
        now: Second,
        host: HostId,
        event: HostEvent,
        terms: EventTerms,
        max_hosts: u64,
        lifetime: u64,
        config: &Config,
    ) -> Result<(), Refusal> {
        // The hardened profile keeps the notifications of events apart from those of requests. 3.8.5 has one bit for
        // both.
        let apart = config.profile.event_bits == EventBits::Apart;
        match terms.change {
            EventChange::ClearEvent => {
                self.event = HostEvent::default();
                if apart {
                    self.told.clear();
                }
                return Ok(());
            }
            EventChange::ClearHost => {
                self.told.remove(&host);
                if !apart {
                    self.called.remove(&host);
                }
                return Ok(());
            }
            EventChange::Set => {}
        }
        let is_same_event = match apart {
            // The record has one generation for all receivers, so an event for another generation is another event.
            true => event == self.event,
            false => (event.event, event.data) == (self.event.event, self.event.data),
        };
        // Event number 0 means no event.
        let is_event_under_way = now.since(self.set) <= lifetime && self.event.event != 0;
        if is_event_under_way && !is_same_event && event.event != 0 && !terms.replace {
            return Err(Refusal::Busy);
        }
        // The receivers of the old event must not get the new one.
        if apart && !is_same_event {
            self.told.clear();
        }
        self.event = event;
        self.set = now;
        match terms.all {
            true => self.told.extend((1..=max_hosts).map(|id| (HostId(id), now))),
            false => drop(self.told.insert(host, now)),
        }
        Ok(())
    }

    /// Drops the notifications that have expired, and returns the event and the bitmap that a renewal of host `me`
    /// carries. `lifetime` returns for how many seconds a host is notified.
    fn carried(
        &mut self,
        now: Second,
        me: HostId,
        lifetime: impl Fn(HostId) -> u64,
        config: &Config,
    ) -> (HostEvent, Bitmap) {
        self.told.retain(|host, since| now.since(*since) <= lifetime(*host));
        self.called.retain(|host, since| now.since(*since) <= lifetime(*host));
        // Each host whose bit is set receives the event in the record. So the hardened profile removes an event that
        // has expired, and holds back the notifications of requests while there is one.
        let apart = config.profile.event_bits == EventBits::Apart;
        if apart && self.told.is_empty() {
            self.event = HostEvent::default();
        }
        let requests_wait = apart && !self.told.is_empty();
        if requests_wait {
            // Their time only begins once their bits are in the record.
            self.called.values_mut().for_each(|since| *since = now);
        }
        let called = self.called.keys().filter(|_| !requests_wait);
        let mut bitmap = Bitmap::EMPTY;
        for host in self.told.keys().chain(called).filter(|host| **host != me) {
            bitmap.set(if config.mutated(Mutant::EventBitOffByOne) { HostId(host.0 + 1) } else { *host });
        }
        (self.event, bitmap)
    }

    /// Whether there are hosts to notify both of an event and of a request. In the hardened profile, the notifications
    /// of requests then wait for the end of the event.
    fn any_waits(&self) -> bool {
        !self.told.is_empty() && !self.called.is_empty()
    }

    pub(super) fn forget_listener(&mut self, client: ClientId) {
        self.listeners.retain(|listener| *listener != client);
    }
}

impl Lockspace {
    /// Returns the event and the bitmap for the renewal that is about to be written, and drops the notifications that
    /// have expired.
    pub(super) fn outgoing_notifications(&mut self, now: Second, cx: &mut Cx<'_>) -> (HostEvent, Bitmap) {
        let (me, own_io_timeout) = (self.host_id, self.io_timeout);
        let Lockspace { notifications, table, .. } = self;
        // A slower host reads less often, so the hardened profile notifies it for longer. A host that was never seen
        // has the io_timeout 0 here, so that this host's own counts.
        let lifetime = |host: HostId| {
            let their_io_timeout = table.host(host).map_or(0, |observed| observed.io_timeout);
            LIFETIME
                * match cx.config.profile.call_lifetime {
                    CallLifetime::Own => own_io_timeout,
                    CallLifetime::Slowest if cx.config.mutated(Mutant::EventWithdrawnEarly) => own_io_timeout,
                    CallLifetime::Slowest => own_io_timeout.max(their_io_timeout),
                }
        };
        let outgoing = notifications.carried(now, me, lifetime, cx.config);
        cx.mark_outgoing(&outgoing.1, notifications.any_waits());
        outgoing
    }

    /// Returns the lifetime of a notification in seconds, by this host's io_timeout. In 3.8.5, this host also examines
    /// requests only once in this time for each host that sends notifications.
    pub(super) fn call_lifetime(&self) -> u64 {
        LIFETIME * self.io_timeout
    }

    /// Updates the table of hosts from an area whose read began at `issued`. Changes count as seen at `now`. Returns
    /// the records that notify this host. `late`: by how much the main loop is late with this scan.
    pub(super) fn scan(
        &mut self,
        (issued, now): (Second, Second),
        late: Span,
        area: &ReadData,
        cx: &mut Cx<'_>,
    ) -> Vec<Notification> {
        let too_late = Span::from_secs(cx.config.parameters.failure_age(self.io_timeout));
        let parameters = ScanParameters {
            now,
            issued,
            // After so long a stall, a change no longer shows that a host is alive. The observation begins again.
            anew: late > too_late && cx.config.profile.first_look == FirstLook::AtJoin,
            space: &self.name,
            me: self.host_id,
            sector_size: self.geometry.sector(),
            max_hosts: self.geometry.max_hosts(),
            examine_once_in: match cx.config.profile.examine_rate {
                ExamineRate::OnceInLifetime => self.call_lifetime(),
                // No notification is too soon.
                ExamineRate::EveryCall => 0,
            },
        };
        let notifications = self.table.scan(&parameters, area);
        cx.mark_incoming(&notifications);
        notifications
    }

    /// Passes the events in `notifications`, which a scan has found, to the clients that registered for events. Returns
    /// whether this host must examine requests now.
    pub(super) fn deliver_events(&self, id: LsId, notifications: &[Notification], cx: &mut Cx<'_>) -> bool {
        // Event number 0 means no event, and generation 0 means any instance of this host.
        for Notification { from, from_generation, event, .. } in
            notifications.iter().filter(|notification| notification.event.event != 0)
        {
            let checked = cx.config.profile.event_generation == EventGeneration::Checked;
            if checked && event.generation != 0 && event.generation != self.generation.0 {
                cx.covered(Coverage::EventDropped);
                continue;
            }
            for client in &self.notifications.listeners {
                let received = ReceivedEvent {
                    lockspace: id,
                    host_id: self.host_id,
                    event: *event,
                    from: *from,
                    from_generation: *from_generation,
                };
                cx.out.push(Output::Notify { client: *client, told: received });
            }
        }
        notifications.iter().any(|notification| notification.examine)
    }
}

impl Engine {
    /// Returns the lockspace with this name. Refuses unless it is joined.
    fn joined_lockspace_mut(&mut self, name: &Name) -> Result<&mut Lockspace, Refusal> {
        let id = self.find_lockspace(name).ok_or(Refusal::NotFound)?;
        let lockspace = self.lockspaces[usize::from(id.0)].as_mut().expect("a lockspace that was just found");
        if lockspace.list == List::Spaces { Ok(lockspace) } else { Err(Refusal::NotFound) }
    }

    /// Handles a client's request to send an event to `host` with the next renewals, or to stop sending it.
    pub(super) fn set_event(
        &mut self,
        now: Time,
        name: &Name,
        host: HostId,
        event: HostEvent,
        terms: EventTerms,
    ) -> Result<(), Refusal> {
        let config = self.config.clone();
        let lockspace = self.joined_lockspace_mut(name)?;
        let max_hosts = lockspace.geometry.max_hosts();
        if !(1..=max_hosts).contains(&host.0) {
            return Err(Refusal::Invalid);
        }
        // Determine for which generation of the receiver the event is meant. Zero means any.
        let generation = match event.generation {
            // No single generation fits all hosts.
            _ if terms.all && config.profile.event_generation == EventGeneration::Checked => 0,
            // The client asks for the receiver's generation as this host has last seen it: any, if it was never seen.
            0 if terms.current => lockspace.table.host(host).map_or(0, |observed| observed.owner_generation.0),
            given => given,
        };
        let event = HostEvent { generation, ..event };
        let lifetime = lockspace.call_lifetime();
        lockspace.notifications.change_event(now.second(), host, event, terms, max_hosts, lifetime, &config)
    }

    /// Registers a client for the events of a lockspace. Refuses if [`LISTENERS`] clients are registered already.
    pub(super) fn add_listener(&mut self, name: &Name, client: ClientId) -> Result<(), Refusal> {
        let listeners = &mut self.joined_lockspace_mut(name)?.notifications.listeners;
        if listeners.contains(&client) {
            return Ok(());
        }
        if listeners.len() >= LISTENERS {
            return Err(Refusal::NoEventSlot);
        }
        listeners.push(client);
        Ok(())
    }

    pub(super) fn remove_listener(&mut self, name: &Name, client: ClientId) -> Result<(), Refusal> {
        self.joined_lockspace_mut(name)?.notifications.forget_listener(client);
        Ok(())
    }

    /// Examines the requests in the lockspaces in which the last scan found a notification for this host.
    pub(super) fn examine_where_notified(&mut self, now: Time, notified: &[LsId], out: &mut Orders) {
        for id in notified {
            if let Some(lockspace) = self.lockspaces.get(usize::from(id.0)).and_then(Option::as_ref) {
                let name = lockspace.name;
                // A notification names no resource, so examine all that are held.
                self.queue_examinations(now, &name, None, out);
            }
        }
    }

    /// Lets the resource thread examine the requests for the resources that this host holds in a lockspace: only for
    /// `resource`, or for all of them if that is `None`.
    pub(super) fn queue_examinations(
        &mut self,
        now: Time,
        lockspace: &Name,
        resource: Option<&Name>,
        out: &mut Orders,
    ) {
        let wanted = |key: &Key| key.0.same(lockspace) && resource.is_none_or(|resource| key.1.same(resource));
        let held = self.resources.held().map(|(_, won)| won.token.key).filter(wanted);
        self.background.to_examine.extend(held);
        self.start_next_in_background(now, out);
    }
}

impl Visit for Notifications {
    /// Passes the seconds since which hosts are notified to the model checker, which may rename them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        numbers.second(&mut self.set);
        for since in self.told.values_mut().chain(self.called.values_mut()) {
            numbers.second(since);
        }
    }
}
