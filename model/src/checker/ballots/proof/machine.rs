//! Drives one real engine with true numbers. The search and the runs of whole clusters both take their steps here.

use super::renewals::Renewals;
use crate::checker::ballots::host::{
    BallotHost, Client, Effects, Flight, FlightOp, NOON, Position, REQUEST, ResourceContext, Target,
};
use crate::checker::ballots::step::EIO;
use lease_core::api::{Input, IoResult, Mode, Place, Slot, Task};
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{Generation, HostId, Span, Stamp, Time};

pub(super) const FAILED: IoResult = IoResult::Failed(EIO);

/// An input of a host. The numbers are indices of its flights or wake-ups.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Step {
    Ask,
    Release,
    /// A pause ends, or an I/O times out.
    Wake(u8),
    /// The I/O of this wake-up times out before it is issued, because reads that were given up occupy all slots.
    Starves(u8),
    Succeeds(u8),
    Fails(u8),
    EndsShort(u8),
    Crash,
    Rejoin,
    /// All reads end that the engine has given up.
    LateReadsEnd,
}

impl Flight {
    pub(super) fn target(&self) -> Option<Target> {
        if let FlightOp::Read(target, _) = self.op { Some(target) } else { None }
    }

    pub(super) fn is_late_read(&self) -> bool {
        self.late && self.target().is_some()
    }

    pub(super) fn sector(&self) -> Option<&Sector> {
        if let FlightOp::Write(_, sector, _) = &self.op { Some(sector) } else { None }
    }

    pub(super) fn block(&self) -> Option<HostBlock> {
        if let Sector::HostBlock(block) = self.sector()? { Some(*block) } else { None }
    }

    pub(super) fn frees(&self, version: u64) -> bool {
        matches!(self.sector(), Some(Sector::Leader(leader)) if leader.lver.0 == version && leader.timestamp.is_free())
    }
}

impl BallotHost {
    /// Returns each possible step. A write must have landed before it succeeds.
    pub(super) fn steps(&self) -> Vec<Step> {
        if self.engine.is_none() {
            return vec![Step::Rejoin];
        }
        let flights = (0..).zip(&self.flights).filter(|(_, flight)| !flight.is_late_read());
        let mut steps = Vec::with_capacity(12);
        steps.extend(flights.flat_map(|(at, _)| [Step::Succeeds(at), Step::Fails(at), Step::EndsShort(at)]));
        steps.extend((0..self.wakes.len() as u8).map(Step::Wake));
        steps.extend((0..self.wakes.len() as u8).filter(|at| self.awaited_by(*at).is_some()).map(Step::Starves));
        steps.extend(self.may_ask().then_some(Step::Ask));
        steps.extend(self.client.is_holding().then_some(Step::Release));
        steps.extend(self.flights.iter().any(Flight::is_late_read).then_some(Step::LateReadsEnd));
        steps.push(Step::Crash);
        steps
    }

    /// Returns what is read, if this step completes a read.
    pub(super) fn target_of(&self, step: Step) -> Option<Target> {
        if let Step::Succeeds(at) = step { self.flights[usize::from(at)].target() } else { None }
    }

    /// Whether others could conclude that this host, with this block on disk, no longer wants version `top`.
    pub(super) fn has_given_up(&self, own: &HostBlock, top: u64) -> bool {
        let moves_on = self.flights.iter().filter_map(Flight::block).any(|block| block.lver.0 > top);
        self.engine.is_none() || own.lver.0 == top && own.released() || moves_on
    }
}

impl ResourceContext {
    pub(super) fn hosts(&self) -> u8 {
        self.ids.len() as u8
    }

    pub(super) fn id(&self, host: u8) -> HostId {
        self.ids[usize::from(host)]
    }

    /// Returns the indices of the hosts in the order of their blocks.
    pub(super) fn in_disk_order(&self) -> impl Iterator<Item = u8> {
        let after = move |id| (0..self.hosts()).filter(|host| self.id(*host) > id).min_by_key(|host| self.id(*host));
        std::iter::successors(after(HostId::NONE), move |host| after(self.id(*host)))
    }

    /// Stands for every future time of a host. Its host id has not expired by then, so it can still be granted a lease.
    pub(super) fn due(&self, me: u8) -> Time {
        NOON.after(Span::from_secs(self.io_timeout(me).into()))
    }

    /// Returns the time of a step that comes so many microseconds after its earliest moment. It is never [`Self::due`].
    pub(super) fn time_of(&self, host: &BallotHost, me: u8, step: Step, delay: u64) -> Time {
        let earliest = match step {
            Step::Rejoin => return NOON,
            Step::Wake(at) | Step::Starves(at) if host.wakes[usize::from(at)].1 > NOON => self.due(me),
            _ => NOON,
        };
        earliest.after(Span::from_micros(delay | 1))
    }

    /// Takes a step. If it ends an I/O, that has this `result`.
    pub(super) fn take(
        &self,
        host: &mut BallotHost,
        me: u8,
        (step, now): (Step, Time),
        result: IoResult,
        effects: &mut Effects,
    ) {
        match step {
            Step::Ask | Step::Release => {
                let request;
                (host.client, request) = match step {
                    Step::Ask => (Client::Acquiring(Mode::Exclusive), self.acquire(Mode::Exclusive)),
                    _ => (Client::Releasing, self.release_request()),
                };
                self.feed(host, now, Input::Request { id: REQUEST, client: self.client, request }, effects);
            }
            Step::Wake(at) | Step::Starves(at) => {
                if let Some(index) = host.awaited_by(at).filter(|_| step == Step::Starves(at)) {
                    let flight = host.flights.remove(index);
                    let bytes = flight.op.written().zip(flight.sector()).map(|(at, it)| (self.kind(at), it.encode()));
                    let is_long = matches!(flight.target(), Some(Target::Area | Target::Blocks));
                    let length = if is_long { self.geometry().align() } else { self.geometry().sector().into() };
                    host.engine.as_mut().expect("it has a task").hold_back(flight.slot, length, bytes);
                }
                let (task, _) = host.wakes.remove(at.into());
                self.feed(host, now, Input::Wake { task }, effects);
            }
            Step::Succeeds(at) | Step::Fails(at) | Step::EndsShort(at) => {
                let slot = host.flights.remove(at.into()).slot;
                self.feed(host, now, Input::IoDone { slot, result }, effects);
            }
            Step::LateReadsEnd => {
                let slots: Vec<_> = host.flights.extract_if(.., |it| it.is_late_read()).map(|it| it.slot).collect();
                for slot in slots {
                    self.feed(host, now, Input::IoDone { slot, result: result.clone() }, effects);
                }
            }
            Step::Crash => {
                let ghosts = host.flights.iter().filter(|flight| flight.op.may_land()).map(Flight::as_ghost).collect();
                host.crash(None);
                host.flights = ghosts;
            }
            Step::Rejoin => *host = self.running_host(me, host.generation.next(), NOON.second().stamp()),
        }
        if let Some(engine) = &host.engine {
            effects.is_irregular |= host.flights.iter().any(|flight| flight.late && !engine.gave_up(flight.slot));
            host.flights.iter_mut().for_each(|flight| flight.late = engine.gave_up(flight.slot));
        }
    }

    /// Returns a host that has joined over a record with this stamp, and has renewed once.
    pub(super) fn running_host(&self, me: u8, generation: Generation, stamp: Stamp) -> BallotHost {
        let mut host = self.joined_over(me, generation, stamp);
        Renewals::over(&self.delta_lease(me, generation)).finish(self, &mut host, NOON);
        host
    }

    /// Occupies a slot of this task with a read that it has given up.
    pub(super) fn add_late_read(&self, host: &mut BallotHost, task: Task, target: Target) -> Slot {
        let offset = match target {
            Target::Delta(of) => self.delta_offset(of),
            Target::Sector(Position::Block(of)) => self.place().offset + self.geometry().block_offset(self.id(of)),
            _ => self.place().offset,
        };
        let slot = host.engine.as_mut().expect("it is up").add_abandoned_read(task, Place { offset, ..self.place() });
        host.flights.push(Flight { slot, task, op: FlightOp::Read(target, Vec::new()), late: true });
        slot
    }
}
