//! One host of a space without time: its engine, its client, and its I/O in flight.
//!
//! The host's clock always shows [`NOON`]. Some tasks wait for time to pass: until a release is tried again, until an
//! owner is checked a second later, or until an I/O times out. Such a task is woken at its time, and then the clock is
//! set back. So nothing ever fails because it is late, and everything may take any time.
//!
//! [`ResourceContext`] has the constants of the space. Its methods translate between byte offsets and sectors, and run
//! the engine of a host.
//!
//! The resource's area consists of the leader, and one block for each host.

use crate::few::SortFew as _;
use crate::setup::{ResourceIx, Setup};
use lease_core::Engine;
use lease_core::api::{
    Answer, ClientId, DiskId, EngineEvent, Input, IoResult, Mode, Order, Orders, Output, Place, ReadData, Request,
    RequestId, Slot, Task, Terms, errno,
};
use lease_core::format::{DeltaLease, Geometry, HostBlock, Leader, LeaseFormat, Name, Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Numbers, Second, Span, Stamp, Time, Visit};
use lease_core::profile::NumHosts;
use std::sync::Arc;

/// The time that all clocks show. It is long after everything that a host may have seen before.
pub(super) const NOON: Time = Time::from_secs(100_000);
/// Stands for every time in the future.
const LATER: Time = Time::from_secs(101_000);
/// The connection of the only client of each host.
pub(super) const CLIENT: ClientId = ClientId(0);
/// Its only request.
pub(super) const REQUEST: RequestId = RequestId(0);

/// The state of one host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct BallotHost {
    /// The generation of the host id, now or before the host went down.
    pub(super) generation: Generation,
    /// `None` if the host is down.
    pub(super) engine: Option<Engine>,
    pub(super) client: Client,
    /// How many more times the client may ask for the resource. `None`: any number.
    pub(super) acquires: Option<u8>,
    /// The tasks that wait for a time, in the order of [`Task`].
    pub(super) wakes: Vec<(Task, Time)>,
    /// The I/Os in flight, ordered by slot.
    pub(super) flights: Vec<Flight>,
}

/// What the only client of a host is doing with the resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Client {
    Idle,
    /// The client asks for the resource in this mode.
    Acquiring(Mode),
    /// The client holds the resource exclusively, in this version.
    Holding(Lver),
    Releasing,
    /// The client shares the resource.
    Sharing,
    /// The client shares the resource, and asks to hold it exclusively.
    Upgrading,
    /// The client has held this version exclusively, and asks to share it. Meanwhile it behaves like a sharer.
    Downgrading(Lver),
}

impl Client {
    /// Returns how the client uses the resource, if it does.
    pub(super) fn uses(self) -> Option<Mode> {
        match self {
            Client::Holding(_) => Some(Mode::Exclusive),
            Client::Sharing | Client::Upgrading | Client::Downgrading(_) => Some(Mode::Shared),
            Client::Idle | Client::Acquiring(_) | Client::Releasing => None,
        }
    }

    /// Whether the client uses the resource and waits for no answer.
    pub(super) fn is_holding(self) -> bool {
        matches!(self, Client::Holding(_) | Client::Sharing)
    }
}

/// An I/O in flight.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Flight {
    /// The number under which the engine knows the I/O.
    pub(super) slot: Slot,
    /// The task that issued the I/O. `Task::Main` marks a write whose host went down.
    pub(super) task: Task,
    pub(super) op: FlightOp,
    /// Whether no task waits for the I/O any more, because it has timed out or the host went down.
    pub(super) late: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum FlightOp {
    /// A read, and the sectors that it has sampled so far.
    Read(Target, Vec<Sector>),
    /// A write of one sector, and whether it has landed.
    Write(Position, Box<Sector>, bool),
    /// A read of the area or of the blocks in pieces, and the records that it has sampled so far, in
    /// the order of their positions.
    Pieces(Target, Vec<(Position, Sector)>),
    /// A compare-and-write of the leader: the expected and the new sector, and whether the comparison has found the
    /// expected one. `None`: it has not taken effect yet.
    Swap(Box<[Sector; 2]>, Option<bool>),
}

impl FlightOp {
    /// Whether this is a write or a swap that has not taken effect yet.
    pub(super) fn may_land(&self) -> bool {
        matches!(self, FlightOp::Write(_, _, false) | FlightOp::Swap(_, None))
    }

    /// Returns the sector that the I/O writes, if it is a write or a swap.
    pub(super) fn written(&self) -> Option<Position> {
        match self {
            FlightOp::Write(position, ..) => Some(*position),
            FlightOp::Swap(..) => Some(Position::Leader),
            FlightOp::Read(..) | FlightOp::Pieces(..) => None,
        }
    }

    /// Returns what a read in pieces covers and has sampled. `None` for any other I/O.
    pub(super) fn pieces(&self) -> Option<(Target, &[(Position, Sector)])> {
        match self {
            FlightOp::Pieces(target, pieces) => Some((*target, pieces)),
            _ => None,
        }
    }

    /// Passes each sector in the I/O to `each`: those that a read has sampled, and those being written or expected. For
    /// a sector that may contain a mark, also passes the index of its host.
    fn for_each_sector(&mut self, each: &mut impl FnMut(Option<u8>, &mut Sector)) {
        match self {
            FlightOp::Read(Target::Sector(position), sectors) => {
                sectors.iter_mut().for_each(|sector| each(position.host(), sector));
            }
            // The blocks follow the leader.
            FlightOp::Read(_, sectors) => {
                (0_u8..).zip(sectors).for_each(|(index, sector)| each(index.checked_sub(1), sector));
            }
            FlightOp::Write(position, sector, _) => each(position.host(), sector),
            FlightOp::Pieces(_, pieces) => {
                pieces.iter_mut().for_each(|(position, sector)| each(position.host(), sector))
            }
            FlightOp::Swap(sectors, _) => sectors.iter_mut().for_each(|sector| each(None, sector)),
        }
    }
}

/// What a read covers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Target {
    /// The whole area of the resource: first the leader, then the blocks.
    Area,
    /// The blocks of all hosts, for a ballot. The read covers the leader as well, but the ballot ignores it.
    Blocks,
    /// One sector of the resource.
    Sector(Position),
    /// The delta lease of this host.
    Delta(u8),
}

/// A sector of the resource that hosts write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Position {
    Leader,
    Block(u8),
}

impl Position {
    /// Returns the index of the host to which a block belongs. `None` for the leader.
    pub(super) fn host(self) -> Option<u8> {
        match self {
            Position::Leader => None,
            Position::Block(host) => Some(host),
        }
    }
}

/// The effects of an engine's step that others can see or that the monitor checks.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug)]
pub(super) struct Effects {
    /// The values that were chosen: version, owner, and the owner's generation.
    pub(super) chosen: Vec<(Lver, HostId, Generation)>,
    /// The version that the client has received for an exclusive hold.
    pub(super) granted: Option<Lver>,
    pub(super) unsafe_share: Option<UnsafeShare>,
    /// Whether an I/O has another disk or length than its flight stands for, a plain one is aborted, or a reply does not fit the request.
    pub(super) is_irregular: bool,
    /// All events of the engine.
    pub(super) events: Vec<EngineEvent>,
}

/// How a second sharer on the host comes to use the resource beside an exclusive owner.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum UnsafeShare {
    JoinsOwner,
    FirstConverts,
    FirstReleases,
}

/// The constants of the space: the resource, and what may happen to it.
#[derive(Clone, Debug)]
pub(super) struct ResourceContext {
    pub(super) setup: Arc<Setup>,
    pub(super) resource: ResourceIx,
    /// The host id of each host in the lockspace.
    pub(super) ids: Vec<HostId>,
    pub(super) format: LeaseFormat,
    pub(super) client: ClientId,
    /// Whether the reduction `partial_order` is on: idle clients ask, and back-offs end, at once. A read of the area
    /// then samples leader and blocks in one step, unless another host overwrites the leader in between.
    pub(super) eager: bool,
    /// A ballot number is a multiple of this number plus the host id.
    pub(super) stride: u64,
    /// Whether blocks may have the mark of a sharer. True for each compare-and-write lease.
    pub(super) has_marks: bool,
    /// Whether a block may be reset to zeros.
    pub(super) may_zero: bool,
    /// Whether versions keep their values. They must if an initialisation may set them back to the lowest one.
    pub(super) absolute: bool,
    /// Whether an I/O of a ballot may fail or time out.
    pub(super) writes_fail: bool,
    /// Whether a read may make a ballot fail: by an error, a timeout or a damaged block.
    pub(super) reads_fail: bool,
    /// Whether a long read samples each record at a moment of its own.
    pub(super) reads_in_pieces: bool,
    pub(super) checks_residue: bool,
    /// Whether engines are cut down to one worker.
    pub(super) has_one_worker: bool,
    /// Whether [`ResourceContext::settle`] erases anything from them.
    pub(super) erases: bool,
    /// Whether blocks on disk are never overwritten by blocks of a lower version, and engines evaluate blocks in the
    /// same step that samples them.
    pub(super) blocks_grow: bool,
    /// Whether engines promise that RELEASED stays in a block for the rest of its version, and the disk keeps it.
    pub(super) keeps_released: bool,
    /// Whether engines check the flag RELEASED even in blocks of earlier versions.
    pub(super) flags_outlive: bool,
}

/// Returns each host's id in the lockspace of the first resource. `None`: a host is no member of it.
pub(super) fn host_ids(setup: &Setup) -> Option<Vec<HostId>> {
    let lockspace = setup.resources.first()?.lockspace;
    setup.hosts.iter().map(|host| Some(host.memberships.iter().find(|it| it.lockspace == lockspace)?.host_id)).collect()
}

impl ResourceContext {
    pub(super) fn lockspace(&self) -> (Name, Place, Geometry) {
        let resource = &self.setup.resources[usize::from(self.resource.0)];
        let space = &self.setup.lockspaces[usize::from(resource.lockspace.0)];
        (space.name, space.place, space.geometry)
    }

    pub(super) fn geometry(&self) -> Geometry {
        self.setup.resources[usize::from(self.resource.0)].geometry
    }

    /// Returns the leader of a resource that was never acquired.
    pub(super) fn fresh_leader(&self) -> Leader {
        let resource = &self.setup.resources[usize::from(self.resource.0)];
        self.format.of_leader(Leader::fresh(resource.geometry, self.lockspace().0, resource.name, resource.num_hosts))
    }

    pub(super) fn place(&self) -> Place {
        self.setup.resources[usize::from(self.resource.0)].place
    }

    /// Returns the io_timeout of a host in the resource's lockspace, in seconds.
    pub(super) fn io_timeout(&self, host: u8) -> u32 {
        let space = self.setup.resources[usize::from(self.resource.0)].lockspace;
        let memberships = &self.setup.hosts[usize::from(host)].memberships;
        memberships.iter().find(|member| member.lockspace == space).expect("every host takes part").io_timeout
    }

    pub(super) fn index_of(&self, id: HostId) -> Option<usize> {
        self.ids.iter().position(|known| *known == id)
    }

    /// Returns the byte offset of a host's delta lease.
    pub(super) fn delta_offset(&self, host: u8) -> u64 {
        let (_, place, geometry) = self.lockspace();
        place.offset + geometry.delta_offset(self.ids[usize::from(host)])
    }

    /// Returns the number of bytes that a host reads for a ballot or for the marks. A resource with `num_hosts` 0 has
    /// blocks for all possible hosts, and a hardened ballot reads all of them anyway.
    pub(super) fn ballot_length(&self, host: usize) -> u64 {
        let (geometry, num_hosts) = (self.geometry(), self.setup.resources[usize::from(self.resource.0)].num_hosts);
        let reads_all =
            self.setup.hosts[host].config.profile.num_hosts == NumHosts::OnlyRaised && !self.format.is_caw();
        geometry.ballot_length(if num_hosts == 0 || reads_all { geometry.max_hosts() } else { num_hosts })
    }

    pub(super) fn kind(&self, position: Position) -> SectorKind {
        match position {
            Position::Leader => SectorKind::Leader,
            Position::Block(host) => SectorKind::HostBlock(self.ids[usize::from(host)]),
        }
    }

    /// Passes the generation in the mark of a block to `numbers`. `owner` is the index of the block's host.
    pub(super) fn visit_mark(&self, owner: Option<u8>, block: &mut HostBlock, numbers: &mut dyn Numbers) {
        if let Some(owner) = owner {
            numbers.generation(self.ids[usize::from(owner)], &mut block.mode.generation);
        }
    }

    /// Returns the delta lease of a host that is in the lockspace, or was when it went down. Generation 0 gives a free
    /// delta lease.
    pub(super) fn delta_lease(&self, host: u8, generation: Generation) -> DeltaLease {
        let (space, _, geometry) = self.lockspace();
        let fresh = self.format.of_delta(DeltaLease::fresh(geometry, space, 0));
        let setup = &self.setup.hosts[usize::from(host)];
        DeltaLease {
            timestamp: if generation == Generation(0) { Stamp::FREE } else { NOON.second().stamp() },
            // A join stores only the low byte of its io_timeout in the record.
            io_timeout: (self.io_timeout(host) & 0xff) as u16,
            owner_id: self.ids[usize::from(host)],
            owner_generation: generation,
            owner_name: fresh.owner_name.overwritten_by(&setup.config.host_name),
            ..fresh
        }
    }

    /// Returns the sector of the resource at a byte offset: the leader, or a host's block.
    fn position_at(&self, offset: u64) -> Position {
        let (place, geometry) = (self.place(), self.geometry());
        if offset == place.offset {
            return Position::Leader;
        }
        let host = self.ids.iter().position(|id| place.offset + geometry.block_offset(*id) == offset);
        Position::Block(host.expect("an engine writes its own block and the leader") as u8)
    }

    /// Returns what a read of these bytes covers. `is_in_ballot`: whether the reader has a ballot under way.
    fn read_target(&self, offset: u64, length: u64, is_in_ballot: bool) -> Target {
        let (place, geometry) = (self.place(), self.geometry());
        let (_, lockspace_place, lockspace_geometry) = self.lockspace();
        let delta =
            self.ids.iter().position(|id| lockspace_place.offset + lockspace_geometry.delta_offset(*id) == offset);
        if let Some(host) = delta {
            return Target::Delta(host as u8);
        }
        if offset != place.offset || length == u64::from(geometry.sector()) {
            return Target::Sector(self.position_at(offset));
        }
        // A long read from the start of the resource is a look at the area, or serves a ballot or the marks.
        if length == geometry.align() && !is_in_ballot { Target::Area } else { Target::Blocks }
    }

    fn covers(&self, target: Target, disk: DiskId, length: u64) -> bool {
        let (place, geometry) = match (target, self.lockspace()) {
            (Target::Delta(_), (_, place, geometry)) => (place, geometry),
            _ => (self.place(), self.geometry()),
        };
        let sector = u64::from(geometry.sector());
        disk == place.disk
            && match target {
                Target::Sector(_) | Target::Delta(_) => length == sector,
                Target::Area | Target::Blocks => {
                    length <= geometry.align()
                        && self.ids.iter().all(|id| geometry.block_offset(*id) + sector <= length)
                }
            }
    }

    /// Resets all times and stamps in a value, as [`ClockReset`] describes.
    pub(super) fn set_to_noon<V: Visit + ?Sized>(&self, value: &mut V) {
        value.visit(&mut ClockReset);
    }

    /// Passes an input to the engine of a host, and handles the outputs: I/Os become flights, wake-ups are noted, and a
    /// reply changes the client's state. Adds events, chosen values and a grant to `effects`.
    pub(super) fn feed(&self, host: &mut BallotHost, now: Time, input: Input, effects: &mut Effects) {
        let mut out = Orders::new();
        host.engine.as_mut().expect("only a host that is up is fed").step(now, input, &mut out);
        let mut aborted = None;
        for order in out.drain() {
            let output = match order {
                Order::Output(output) => output,
                Order::CompareAndWrite { task, slot, offset, length, expected, bytes, .. } => {
                    assert_eq!(self.position_at(offset), Position::Leader, "only the leader is swapped");
                    let sectors =
                        [expected, bytes].map(|bytes| Sector::decode(SectorKind::Leader, &bytes, length as u32));
                    host.flights.push(Flight { slot, task, op: FlightOp::Swap(Box::new(sectors), None), late: false });
                    continue;
                }
                Order::Abort { slot } => {
                    effects.is_irregular |= !self.format.is_caw();
                    host.flights.retain(|flight| flight.slot != slot || flight.is_ghost());
                    aborted = Some(slot);
                    continue;
                }
                _ => unreachable!("the engine has no other orders"),
            };
            match output {
                Output::Read { task, slot, disk, offset, length } => {
                    let is_in_ballot = host.engine.as_ref().is_some_and(|engine| engine.ballots().next().is_some());
                    let target = self.read_target(offset, length, is_in_ballot);
                    effects.is_irregular |= !self.covers(target, disk, length);
                    let op = match target {
                        target @ (Target::Area | Target::Blocks) if self.reads_in_pieces => {
                            FlightOp::Pieces(target, Vec::new())
                        }
                        target => FlightOp::Read(target, Vec::new()),
                    };
                    host.flights.push(Flight { slot, task, op, late: false });
                }
                Output::Write { task, slot, disk, offset, length, bytes } => {
                    let position = self.position_at(offset);
                    effects.is_irregular |= !self.covers(Target::Sector(position), disk, length);
                    let sector = Sector::decode(self.kind(position), &bytes, length as u32);
                    let op = FlightOp::Write(position, Box::new(sector), false);
                    host.flights.push(Flight { slot, task, op, late: false });
                }
                Output::WakeWithin { task: task @ (Task::Worker(_) | Task::Resource), earliest, .. } => {
                    host.wakes.retain(|(waiting, _)| *waiting != task);
                    host.wakes.push((task, earliest));
                }
                Output::NoWake { task } => host.wakes.retain(|(waiting, _)| *waiting != task),
                Output::Reply { id, result } => {
                    effects.is_irregular |= id != REQUEST
                        || match host.client {
                            Client::Acquiring(_) => !matches!(result, Ok(Answer::Acquired { .. }) | Err(_)),
                            client => client == Client::Idle || client.is_holding(),
                        };
                    host.client = match (host.client, result) {
                        (Client::Acquiring(Mode::Exclusive) | Client::Upgrading, Ok(Answer::Acquired { lver })) => {
                            effects.granted = Some(lver);
                            Client::Holding(lver)
                        }
                        (Client::Acquiring(Mode::Shared) | Client::Downgrading(_), Ok(_)) => Client::Sharing,
                        // A conversion that is refused leaves the hold as it was.
                        (Client::Upgrading, _) => Client::Sharing,
                        (Client::Downgrading(lver), _) => Client::Holding(lver),
                        // The acquire was refused, or a release has ended.
                        _ => Client::Idle,
                    };
                }
                Output::Event(event) => {
                    if let EngineEvent::Chosen { lver, owner, generation, .. } = event {
                        effects.chosen.push((lver, owner, generation));
                    }
                    effects.events.push(event);
                }
                // These spaces have no renewals, no failing lockspaces and no kills.
                Output::WakeWithin { .. } | Output::Watchdog { .. } | Output::Signal { .. } => {}
                // Hosts send no requests to each other. Clients name no programs. Daemons do not exit.
                Output::SignalSelf { .. } | Output::Notify { .. } | Output::RunKillpath { .. } | Output::Exit => {}
            }
        }
        if let Some(slot) = aborted {
            self.feed(host, now, Input::IoDone { slot, result: IoResult::Failed(errno::TIMED_OUT) }, effects);
        }
    }

    pub(super) fn acquire(&self, mode: Mode) -> Request {
        let resource = &self.setup.resources[usize::from(self.resource.0)];
        Request::Acquire {
            lockspace: self.lockspace().0,
            resource: resource.name,
            place: resource.place,
            terms: Terms { mode, ..Terms::default() },
        }
    }

    /// Returns the request with which a client converts its hold to the other mode.
    pub(super) fn conversion(&self, client: Client) -> Request {
        let resource = self.setup.resources[usize::from(self.resource.0)].name;
        let mode = if client == Client::Sharing { Mode::Exclusive } else { Mode::Shared };
        Request::Convert { lockspace: self.lockspace().0, resource, mode, nowait: false }
    }

    /// Lets the client convert its hold to the other mode. A conversion to exclusive counts as an acquire.
    pub(super) fn convert(&self, host: &mut BallotHost, effects: &mut Effects) {
        let request = self.conversion(host.client);
        host.client = match host.client {
            Client::Holding(lver) => Client::Downgrading(lver),
            _ => {
                host.acquires = host.acquires.map(|left| left - 1);
                Client::Upgrading
            }
        };
        self.feed(host, NOON, Input::Request { id: REQUEST, client: self.client, request }, effects);
    }

    /// Whether an idle client asks at once, so that its request is no step of its own. Not where blocks have marks:
    /// there it may choose a mode. Nor with I-RESIDUE, which is about clients that do not ask again.
    pub(super) fn asks_at_once(&self) -> bool {
        self.eager && !self.has_marks && !self.checks_residue
    }

    /// Lets the client ask for the resource, and counts that against its allowed acquires.
    pub(super) fn ask(&self, host: &mut BallotHost, mode: Mode, effects: &mut Effects) {
        host.client = Client::Acquiring(mode);
        self.feed(
            host,
            NOON,
            Input::Request { id: REQUEST, client: self.client, request: self.acquire(mode) },
            effects,
        );
        // If the engine has answered at once, it was still busy with an earlier release, so this does not count as an
        // acquire.
        if host.client == Client::Acquiring(mode)
            && let Some(left) = &mut host.acquires
        {
            *left -= 1;
        }
    }

    pub(super) fn release_request(&self) -> Request {
        let resource = self.setup.resources[usize::from(self.resource.0)].name;
        Request::Release { lockspace: self.lockspace().0, resource }
    }

    /// Lets the client stop using the resource and release it.
    pub(super) fn release(&self, host: &mut BallotHost, effects: &mut Effects) {
        host.client = Client::Releasing;
        self.feed(
            host,
            NOON,
            Input::Request { id: REQUEST, client: self.client, request: self.release_request() },
            effects,
        );
    }

    /// Completes a step: executes everything that happens at once, lets the engine forget what no longer matters, sets
    /// all times back to noon, and sorts the wake-ups and I/Os.
    pub(super) fn settle(&self, host: &mut BallotHost, effects: &mut Effects) {
        if self.eager {
            // Wakes the tasks that are due. A task that awaits an I/O would time out, which is a step of its own.
            while let Some(index) = host.wakes.iter().position(|(task, at)| *at <= NOON && !host.awaits_io(*task)) {
                let (task, _) = host.wakes.remove(index);
                self.feed(host, NOON, Input::Wake { task }, effects);
            }
            if self.asks_at_once() && host.may_ask() {
                self.ask(host, Mode::Exclusive, effects);
            }
        }
        if let Some(engine) = &mut host.engine {
            self.set_to_noon(engine);
        }
        if let Some(engine) = host.engine.as_mut().filter(|_| self.erases) {
            // A host whose vote stays on disk and overrules the leader gives that version up only after a failed I/O.
            if !(self.writes_fail || self.may_zero || self.flags_outlive) {
                engine.forget_replaced_votes();
            }
            // If an earlier step removed a ballot, this also removes what the present step has added to it.
            engine.forget_ballots(self.reads_fail, |_| true);
            engine.forget_earlier_looks(self.reads_fail);
        }
        host.for_each_sector(|_, sector| self.set_to_noon(sector));
        for (_, at) in &mut host.wakes {
            ClockReset.time(at);
        }
        host.wakes.sort_few();
        host.flights.sort_few_by_key(|flight| flight.slot);
    }

    /// Builds the data of a read as the engine receives them. `sectors` are the leader and then the block of each host,
    /// or the single sector that was read.
    pub(super) fn read_data(&self, target: Target, mut sectors: impl Iterator<Item = Arc<[u8]>>) -> ReadData {
        let geometry = self.geometry();
        let unit = geometry.sector();
        let mut runs = Vec::with_capacity(8);
        runs.extend(sectors.next().map(|first| (1, first)));
        // The leader, the request record, then the blocks up to the highest host id. The sectors after them were never
        // written.
        if matches!(target, Target::Area | Target::Blocks) {
            runs.resize_with(2 + self.ids.iter().map(|id| id.0 as usize).max().unwrap_or(0), || (1, Arc::default()));
            for (id, block) in self.ids.iter().zip(sectors) {
                // Host ids count from 1, and the first block is sector 2.
                runs[id.0 as usize + 1].1 = block;
            }
            let rest = (geometry.align() / u64::from(unit)).saturating_sub(runs.len() as u64) as u32;
            if rest > 0 {
                runs.push((rest, Arc::default()));
            }
        }
        ReadData { unit, runs }
    }

    /// Replaces what the engine has observed of the hosts by `others`: each delta lease, and whether its host is alive.
    /// No host renews in these spaces, so the engine cannot find that out itself.
    pub(super) fn assume_observed(&self, host: &mut BallotHost, others: &[(DeltaLease, bool)]) {
        let space = self.lockspace().0;
        if let Some(engine) = &mut host.engine {
            engine.assume_observed(NOON, &space, others.iter().map(|(record, alive)| (record, *alive)));
        }
    }
}

impl Flight {
    /// Returns this write as one for which no daemon waits. `Task::Main` marks that, as it has no other I/O here.
    pub(super) fn as_ghost(&self) -> Flight {
        Flight { late: true, slot: Slot(0), task: Task::Main, ..self.clone() }
    }

    /// Whether the host has gone down since it issued this write, or has had its answer.
    pub(super) fn is_ghost(&self) -> bool {
        self.late && self.task == Task::Main
    }
}

impl BallotHost {
    /// Lets this host's engine share its equal parts with the engine of `other`, so that these parts take memory only
    /// once.
    pub(super) fn share_with(&mut self, other: &BallotHost) {
        if let (Some(engine), Some(other)) = (&mut self.engine, &other.engine) {
            engine.share_with(other);
        }
    }

    /// Whether this task has an I/O in flight that it has not given up.
    pub(super) fn awaits_io(&self, task: Task) -> bool {
        self.flights.iter().any(|flight| flight.task == task && !flight.late)
    }

    /// Returns the index of the I/O for which the task with this wake-up waits.
    pub(super) fn awaited_by(&self, wake: u8) -> Option<usize> {
        self.flights.iter().position(|flight| flight.task == self.wakes[usize::from(wake)].0 && !flight.late)
    }

    pub(super) fn may_ask(&self) -> bool {
        self.engine.is_some() && self.client == Client::Idle && self.acquires != Some(0)
    }

    pub(super) fn late_write(&self) -> Option<&Flight> {
        self.flights.iter().find(|flight| flight.late)
    }

    /// Whether the host is up, and will do nothing unless its client asks.
    pub(super) fn is_at_rest(&self) -> bool {
        self.engine.is_some() && self.flights.is_empty() && self.wakes.is_empty()
    }

    /// Lets the host lose power, which ends its engine, client, wake-ups and I/Os. `ghost` is the index of the one
    /// write that remains in flight, if any.
    pub(super) fn crash(&mut self, ghost: Option<usize>) {
        let ghost = ghost.map(|index| self.flights[index].as_ghost());
        self.engine = None;
        self.client = Client::Idle;
        self.wakes.clear();
        self.flights = ghost.into_iter().collect();
    }

    /// Passes the generations, versions, ballot numbers and times of the host with index `me` to `numbers`, except
    /// those in the ballots of blocks that are being read or written: see [`BallotHost::for_each_block`].
    pub(super) fn visit(&mut self, context: &ResourceContext, me: u8, numbers: &mut dyn Numbers) {
        numbers.generation(context.ids[usize::from(me)], &mut self.generation);
        if let Some(engine) = &mut self.engine {
            engine.visit(numbers);
        }
        if let Client::Holding(lver) | Client::Downgrading(lver) = &mut self.client {
            numbers.lver(lver);
        }
        self.for_each_sector(|owner, sector| match sector {
            Sector::HostBlock(block) => context.visit_mark(owner, block, numbers),
            _ => sector.visit(numbers),
        });
    }

    /// Passes each block that is being read or written to `each`.
    pub(super) fn for_each_block(&mut self, each: &mut dyn FnMut(&mut HostBlock)) {
        self.for_each_sector(|_, sector| {
            if let Sector::HostBlock(block) = sector {
                each(block);
            }
        });
    }

    pub(super) fn leaders_on_their_way(&mut self) -> Vec<&mut Leader> {
        let leaders = self.flights.iter_mut().filter_map(|flight| match &mut flight.op {
            FlightOp::Write(_, sector, false) => match sector.as_mut() {
                Sector::Leader(leader) => Some(leader),
                _ => None,
            },
            _ => None,
        });
        leaders.collect()
    }

    /// Returns the leader that a read of the area has sampled, if the read has not completed.
    pub(super) fn sampled_leader(&mut self) -> Option<&mut Leader> {
        self.flights.iter_mut().find_map(|flight| match &mut flight.op {
            FlightOp::Read(Target::Area, sampled) => match sampled.first_mut() {
                Some(Sector::Leader(leader)) => Some(leader),
                _ => None,
            },
            _ => None,
        })
    }

    /// Returns the blocks that reads of the area have sampled, if the reads have not completed. A sector that is empty
    /// or damaged counts as an empty block.
    pub(super) fn sampled_blocks(&self) -> impl Iterator<Item = Vec<HostBlock>> {
        self.flights.iter().filter_map(|flight| match &flight.op {
            // The first sampled sector is the leader.
            FlightOp::Read(Target::Area, sampled) if sampled.len() > 1 => {
                let block = |sector: &Sector| match sector {
                    Sector::HostBlock(block) => *block,
                    _ => HostBlock::default(),
                };
                Some(sampled[1..].iter().map(block).collect())
            }
            _ => None,
        })
    }

    /// Replaces each block that is being read or written by the result of `new`. An empty block becomes a sector of
    /// zeros.
    pub(super) fn rewrite_blocks(&mut self, new: &mut dyn FnMut(HostBlock) -> HostBlock) {
        self.for_each_sector(|_, sector| {
            if let Sector::HostBlock(block) = *sector {
                let block = new(block);
                *sector = if block == HostBlock::default() { Sector::Zero } else { Sector::HostBlock(block) };
            }
        });
    }

    /// Passes the sectors in the host's I/Os to `each`: see [`FlightOp::for_each_sector`].
    fn for_each_sector(&mut self, mut each: impl FnMut(Option<u8>, &mut Sector)) {
        self.flights.iter_mut().for_each(|flight| flight.op.for_each_sector(&mut each));
    }
}

/// Sets all clocks back to noon. Past times become noon, future ones become [`LATER`], and all stamps show the same
/// second. Without time, stamps have no meaning.
struct ClockReset;

impl Numbers for ClockReset {
    /// Moves a past time to noon, and a future one to [`LATER`].
    fn time(&mut self, time: &mut Time) {
        *time = if *time > NOON { LATER } else { NOON };
    }
    /// Moves a second from noon on back to noon. Earlier seconds stay.
    fn second(&mut self, second: &mut Second) {
        if *second >= NOON.second() {
            *second = NOON.second();
        }
    }
    fn stamp(&mut self, _by: HostId, stamp: &mut Stamp) {
        if !stamp.is_free() {
            *stamp = NOON.second().stamp();
        }
    }
}

/// Returns the time at which a task that waits until `at` is woken: noon if `at` has come, and otherwise a time at
/// which every timeout has expired.
pub(super) fn wake_time(at: Time) -> Time {
    if at > NOON { LATER.after(Span::SECOND) } else { NOON }
}
