//! Follows the lasting states of hosts, for the account of a run: which leases they use, which machines they run, and
//! their faults.

use super::{Names, Subject};
use lease_core::api::Mode;
use model::action::Part;
use model::holders::{Change, Holder, Holders};
use model::setup::Host;
use model::{Event, Instant};
use sim_disk::PathState;
use std::collections::BTreeMap;

/// Two outages of a host are one if the storage responds for at most so many microseconds between them.
pub(super) const JOINED: u64 = 1_000;

/// A state of a host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum State {
    /// The host uses a lease exclusively, or runs a machine. With shared LVM, it has the lock's volume active.
    Has(Subject),
    /// The host uses a lease in shared mode.
    Shares(Subject),
    /// The host has lost power or was reset.
    Off,
    /// Its daemon does not run.
    DaemonDown,
    /// One of its paths to the storage does not work.
    NoStorage,
    /// The host or a part of it is stalled.
    Stalled,
}

/// The time in which a host had a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Span {
    /// The host.
    pub host: Host,
    /// Its state.
    pub state: State,
    /// When the state began.
    pub from: Instant,
    /// When the state ended. [`Instant::NEVER`]: not within the run.
    pub to: Instant,
}

impl Span {
    /// Returns the lease that the host uses, or the machine that it runs. `None` if the span is a fault.
    pub fn subject(&self) -> Option<Subject> {
        if let State::Has(subject) | State::Shares(subject) = self.state { Some(subject) } else { None }
    }
}

/// The origin of a state. A state with several origins lasts until the last of them ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Origin {
    /// The whole host, or the part of it that is stalled.
    Part(Part),
    /// The host's path to the disk with this number.
    Disk(u8),
}

/// The spans of all hosts, while the events of a run arrive.
#[derive(Debug, Default)]
pub(super) struct Spans {
    /// The spans that are over, in the order of their ends.
    pub(super) ended: Vec<Span>,
    /// The states that still last: since when, and their origins.
    open: BTreeMap<(Host, State), (Instant, Vec<Origin>)>,
    holders: Holders,
}

impl Spans {
    pub(super) fn has(&self, host: Host, state: State) -> bool {
        self.open.contains_key(&(host, state))
    }

    /// Begins and ends the spans that an event affects.
    pub(super) fn event(&mut self, at: Instant, event: &Event, names: Names<'_>) {
        let whole_host = Origin::Part(Part::Host);
        for Change { it: protected, holder: Holder { host, .. }, .. } in self.holders.follow(at, event, names.0) {
            for (state, mode) in
                [(State::Has(protected.into()), Mode::Exclusive), (State::Shares(protected.into()), Mode::Shared)]
            {
                if protected.is_shown(names.0) {
                    let is_on =
                        self.holders.of(protected).iter().any(|holder| (holder.host, holder.mode) == (host, mode));
                    self.set_origin(at, host, state, whole_host, is_on);
                }
            }
        }
        match *event {
            // The stall of a process ends with the process.
            Event::Ended { host, process } => {
                self.set_origin(at, host, State::Stalled, Origin::Part(Part::Process(process)), false);
            }
            Event::Down { host, .. } => {
                // All states of the host end with its power, except that its path to the storage stays broken.
                self.open.retain(|&(other, state), &mut (from, _)| {
                    let stays = other != host || state == State::NoStorage;
                    if !stays {
                        self.ended.push(Span { host, state, from, to: at });
                    }
                    stays
                });
                self.set_origin(at, host, State::Off, whole_host, true);
            }
            Event::Up { host, .. } => self.set_origin(at, host, State::Off, whole_host, false),
            // A host that is off gets no extra span for its daemon.
            Event::DaemonDown { host } => {
                self.set_origin(at, host, State::DaemonDown, whole_host, !self.has(host, State::Off))
            }
            Event::DaemonUp { host, .. } => self.set_origin(at, host, State::DaemonDown, whole_host, false),
            Event::PathChanged { host, disk, state } => {
                self.set_origin(at, host, State::NoStorage, Origin::Disk(disk.0), state != PathState::Open);
            }
            Event::Stalled { host, part } => self.set_origin(at, host, State::Stalled, Origin::Part(part), true),
            Event::Resumed { host, part, .. } => self.set_origin(at, host, State::Stalled, Origin::Part(part), false),
            _ => {}
        }
    }

    /// Adds an origin to a state of a host (`is_on`), or removes it. The span begins with the first origin, and ends
    /// when none is left.
    fn set_origin(&mut self, at: Instant, host: Host, state: State, origin: Origin, is_on: bool) {
        let Some((from, origins)) = self.open.get_mut(&(host, state)) else {
            if is_on {
                let is_joined =
                    |span: &Span| (span.host, span.state) == (host, State::NoStorage) && state == span.state;
                let recent =
                    self.ended.iter().rev().take_while(|span| at.micros_since(span.to) <= JOINED).position(is_joined);
                let from = recent.map_or(at, |back| self.ended.remove(self.ended.len() - 1 - back).from);
                self.open.insert((host, state), (from, vec![origin]));
            }
            return;
        };
        origins.retain(|other| *other != origin);
        if is_on {
            origins.push(origin);
        }
        if origins.is_empty() {
            self.ended.push(Span { host, state, from: *from, to: at });
            self.open.remove(&(host, state));
        }
    }

    /// Returns all spans in the order of their beginnings. Those that still last end at [`Instant::NEVER`].
    pub(super) fn finish(mut self) -> Vec<Span> {
        let open =
            self.open.into_iter().map(|((host, state), (from, _))| Span { host, state, from, to: Instant::NEVER });
        self.ended.extend(open);
        self.ended.sort_by_key(|span| span.from);
        self.ended
    }
}
