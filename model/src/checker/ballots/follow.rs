//! Follows a path of a space without time in the simulator's world, where time passes. The path then becomes an
//! ordinary run.
//!
//! When the path waits for something that takes long (a join, the death of an owner), this module stalls every task
//! with I/O of the resource in flight. A completion that arrives before its task runs again is in time, however late it
//! is. So wherever this succeeds, the path's order of I/Os is also possible in the real world.

use super::host::{BallotHost, Client, Flight, FlightOp, Position, Target};
use super::{BLOCKS, Ballots, Kind, LEADER, Move, Row};
use crate::action::{Action, Part};
use crate::checker::driver::Driver;
use crate::checker::{Finding, FollowError, Space};
use crate::event::Sink;
use crate::few::SortFew as _;
use crate::history::Property;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process};
use crate::world::{InFlight, World};
use lease_core::api::Task;
use lease_core::format::Sector;
use lease_core::numbers::{Generation, Span};
use sim_disk::{Ending, Io, IoFault, Landing, Sampling};
use std::sync::Arc;

/// How many steps a host may need to reach the state of the path. It checks an owner once a second.
const LOOKS: usize = 400;
/// How a torn block lands in the world: with the first bit of its checksum flipped. In a space, a torn write always
/// damages the block, and may still report success. A cut in the world does neither for certain: the checksum does not
/// cover the flags, and a write that has landed in part ends with an error.
const TORN: Landing = Landing::Rotten { bit: 48 * 8 };

/// The two parts of a torn write. The head has the record.
const HEAD: Landing = Landing::Torn { bytes: 512 };
const TAIL: Landing = Landing::TornTail { bytes: 512 };

/// One attempt to repeat a path in the simulator's world.
struct Walk<'a, 'b> {
    /// The space that the path belongs to.
    space: &'a Ballots,
    /// Carries out actions in the world, and keeps the time.
    driver: Driver<'b>,
    lockspace: LockspaceIx,
    /// When each host went down. `None` while it is up.
    down: Vec<Option<Instant>>,
}

impl Ballots {
    /// Repeats a path in the simulator's world, step by step, until it ends or the world reports a violation. See
    /// [`Space::follow`].
    pub(super) fn follow_path(
        &self,
        start: &Row,
        path: &[Move],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        let lockspace = self.context.setup.resources[0].lockspace;
        let driver = Driver::new(world, sink);
        let mut walk = Walk { space: self, driver, lockspace, down: vec![None; self.host_count()] };
        let fail_at = |step: usize| move |why: String| FollowError { step, why };
        walk.begin(start).map_err(fail_at(0))?;
        let mut row = *start;
        for (step, action) in path.iter().enumerate() {
            if walk.driver.world.violation().is_some() {
                return Ok(());
            }
            let next =
                self.next(&row, *action).ok_or_else(|| fail_at(step)("the space does not go this way".to_owned()))?;
            walk.step(&row, *action, &next).map_err(fail_at(step))?;
            // Others need long to notice a silence, so it begins right after the host's last step.
            let following = path[step + 1..].iter().find(|later| later.host == action.host);
            if following.is_some_and(|later| later.kind == Kind::FallSilent) {
                walk.fall_silent(Host(action.host)).map_err(fail_at(step))?;
            }
            row = next;
        }
        // The world looks for residue only when it is told that nothing moves any more.
        if self.finding(&row) == Some(Finding::Violated(Property::Residue)) && walk.driver.world.violation().is_none() {
            walk.driver.world.check_quiescent(walk.driver.at(), walk.driver.sink);
        }
        Ok(())
    }

    pub(super) fn host_at(&self, row: &Row, host: usize) -> &BallotHost {
        &self.hosts.get(row.parts[host]).host
    }
}

impl Walk<'_, '_> {
    /// Lets all hosts join, and waits until each has seen the other hosts alive. Then brings each host to its state in
    /// `start`.
    fn begin(&mut self, start: &Row) -> Result<(), String> {
        for host in 0..self.space.host_count() {
            self.driver.join(Host(host as u8), self.lockspace)?;
        }
        self.wait_for(self.time_for_renewals(5), &self.joining(0..self.space.host_count()))?;
        for host in 0..self.space.host_count() {
            self.catch_up(host, self.space.host_at(start, host), self.space.asks_late)?;
        }
        Ok(())
    }

    /// Returns the workers that must run while these hosts join, if their clients do not ask at once. A join that
    /// is answered late would count as unanswered for I-PROG, and would hold up the client's first request.
    fn joining(&self, hosts: impl IntoIterator<Item = usize>) -> Vec<(Host, Task)> {
        let hosts = hosts.into_iter().filter(|_| self.space.context.has_marks || self.space.plan.residue);
        hosts.map(|host| (Host(host as u8), Task::Worker(0))).collect()
    }

    /// Returns the time in which the slowest host renews `count` times, with a margin.
    fn time_for_renewals(&self, count: u64) -> Span {
        let setup = &self.space.context.setup;
        let longest_interval_secs = |host: &crate::setup::HostSetup| {
            let interval = host.config.parameters.renewal_interval;
            host.memberships.iter().map(|member| u64::from(member.io_timeout) * interval).max().unwrap_or(0)
        };
        // The margin is 2 s for each renewal.
        Span::from_secs(count * (setup.hosts.iter().map(longest_interval_secs).max().unwrap_or(0) + 2))
    }

    /// Lets this much time pass, while all tasks that work on the resource are stalled, except those in `awake`.
    fn wait_for(&mut self, span: Span, awake: &[(Host, Task)]) -> Result<(), String> {
        self.driver.advance_with_workers_stalled(self.driver.at().after_micros(span.micros()), awake)
    }

    /// Does in the world what the move `action` does in the state `row`, and then brings the moving host to its state
    /// in `next`.
    fn step(&mut self, row: &Row, action: Move, next: &Row) -> Result<(), String> {
        let space = self.space;
        let me = usize::from(action.host);
        let host = Host(action.host);
        let state = space.host_at(row, me);
        let acts = |other: &usize| *other == me && !action.kind.is_of_disk() || action.sampled_before >> other & 1 == 1;
        for other in (0..space.host_count()).filter(|other| space.asks_late && acts(other)) {
            self.catch_up(other, space.host_at(row, other), false)?;
        }
        // Other hosts sample a record first, if the move says that they do so before it is overwritten.
        for other in (0..space.host_count()).filter(|other| action.sampled_before >> other & 1 == 1) {
            self.sample_record(row, other, space.overwritten(row, action))?;
        }
        match action.kind {
            Kind::Io(index) => self.advance_io(row, me, usize::from(index))?,
            Kind::Sample(_) => self.sample_record(row, me, Position::Leader)?,
            Kind::Piece(place) => self.sample_record(row, me, Ballots::position(place.into()))?,
            Kind::Fails(index)
            | Kind::LandsAndFails(index)
            | Kind::Short(index)
            | Kind::TornTail(index)
            | Kind::TornHead(index)
            | Kind::Strays(index)
            | Kind::LeavesCopy(index) => self.end_with_fault(row, action, index.into())?,
            Kind::TimeOut(wake) | Kind::LandsAndTimesOut(wake) | Kind::ReadTimesOut(wake) => {
                self.time_out(row, action, wake)?
            }
            Kind::Convert => {
                let request = space.context.conversion(state.client);
                self.driver.act(Action::Ask { host, process: Some(Process(0)), request })?;
            }
            // `follow_path` has done that before.
            Kind::FallSilent => {}
            Kind::Wake(index) => {
                let task = state.wakes[usize::from(index)].0;
                self.wake(host, task)?;
            }
            Kind::LateLands | Kind::LateTorn | Kind::LateFails => {
                let index = state.flights.iter().position(|flight| flight.late).ok_or("nothing is late")?;
                let io = self.world_io(me, state, index)?;
                let is_whole = self.has_progress(&io, Io::is_whole);
                match action.kind {
                    Kind::LateTorn if state.flights[index].op.may_land() => self.driver.land(io.disk, io.io, TORN)?,
                    Kind::LateLands | Kind::LateTorn if !is_whole => {
                        self.driver.land(io.disk, io.io, Landing::Whole)?
                    }
                    _ => {}
                }
                // Only the daemon that issued the write receives its result.
                if state.engine.is_some() && !state.flights[index].is_ghost() {
                    let ending = if action.kind == Kind::LateFails { self.error_of(&io) } else { Ending::Done };
                    self.driver.act(Action::Complete { disk: io.disk, io: io.io, ending })?;
                }
            }
            Kind::Lose(index) => {
                let FlightOp::Write(position, ..) = state.flights[usize::from(index)].op else {
                    return Err("only writes are lost".to_owned());
                };
                let io = self.world_io(me, state, usize::from(index))?;
                // The old content must come from the world, because its numbers differ from those of the path.
                let disk = self.driver.world.disk(io.disk);
                let old = disk.platter().sector(self.sector_offset(position) / u64::from(disk.sector_size())).clone();
                // The write lands and succeeds, but the old content is put back.
                self.driver.land(io.disk, io.io, Landing::Whole)?;
                self.edit(position, old)?;
                self.driver.act(Action::Complete { disk: io.disk, io: io.io, ending: Ending::Done })?;
            }
            Kind::Erase => self.edit(Position::Block(action.host), Sector::Zero.encode())?,
            Kind::Initialise => self.edit(Position::Leader, Sector::Leader(space.context.fresh_leader()).encode())?,
            // `catch_up` sends the request.
            Kind::Ask | Kind::AskShared => {}
            Kind::Release => {
                let request = space.context.release_request();
                self.driver.act(Action::Ask { host, process: Some(Process(0)), request })?;
            }
            Kind::Crash | Kind::CrashWithGhost(_) => {
                let kept = match action.kind {
                    Kind::CrashWithGhost(index) => Some(self.world_io(me, state, usize::from(index))?.io),
                    _ => None,
                };
                self.driver.act(Action::PowerLoss { host })?;
                self.down[me] = Some(self.driver.at());
                // All I/O of the host ends without effect, except the write that the path keeps in flight.
                let ghosts = self.driver.in_flight().into_iter().filter(|io| io.host == host && Some(io.io) != kept);
                for io in ghosts.collect::<Vec<_>>() {
                    self.driver.act(Action::Vanish { disk: io.disk, io: io.io })?;
                }
            }
            Kind::Rejoin => {
                // A silent host is still on.
                if self.driver.world.is_up(host) {
                    self.driver.act(Action::PowerLoss { host })?;
                }
                self.down[me] = None;
                self.driver.join(host, self.lockspace)?;
                // Waits until the join has ended and the other hosts have seen the new instance.
                self.wait_for(self.time_for_renewals(4), &self.joining([me]))?;
            }
        }
        self.catch_up(me, space.host_at(next, me), space.asks_late)
    }

    fn has_progress(&self, io: &InFlight, is_so: fn(&Io) -> bool) -> bool {
        self.driver.world.disk(io.disk).io(io.io).is_ok_and(is_so)
    }

    /// Returns the ending with which an I/O fails after what it has done so far.
    fn error_of(&self, io: &InFlight) -> Ending {
        let has_landed = io.write && !self.has_progress(io, Io::is_untouched);
        if has_landed { Ending::LostAnswer(super::step::EIO) } else { Ending::Refused(super::step::EIO) }
    }

    /// Answers the flight `index` of the moving host with the fault of the move.
    fn end_with_fault(&mut self, row: &Row, action: Move, index: usize) -> Result<(), String> {
        let state = self.space.host_at(row, action.host.into());
        let io = self.world_io(action.host.into(), state, index)?;
        let miscompares = matches!(&state.flights[index].op, FlightOp::Swap(sectors, _)
            if sectors[0] != self.space.sectors.get(row.parts[LEADER]).sector);
        match action.kind {
            Kind::LandsAndFails(_) | Kind::LeavesCopy(_) if !miscompares => {
                self.driver.land(io.disk, io.io, Landing::Whole)?
            }
            Kind::TornHead(_) => self.driver.land(io.disk, io.io, HEAD)?,
            Kind::TornTail(_) => self.driver.land(io.disk, io.io, TAIL)?,
            _ => {}
        }
        let ending = match action.kind {
            Kind::Short(_) => Ending::Short,
            Kind::Strays(_) => Ending::BEFORE_LANDING,
            Kind::LeavesCopy(_) => Ending::WITH_COPY,
            _ => self.error_of(&io),
        };
        self.driver.act(Action::Complete { disk: io.disk, io: io.io, ending })
    }

    /// Lets the I/O time out for which the task with this wake-up waits. A write is torn only if the space has no other
    /// fault that makes it late in this way.
    fn time_out(&mut self, row: &Row, action: Move, wake: u8) -> Result<(), String> {
        let state = self.space.host_at(row, action.host.into());
        let index = state.awaited_by(wake).ok_or("nothing is awaited")?;
        let io = self.world_io(action.host.into(), state, index)?;
        let is_torn_without =
            |fault| matches!(state.flights[index].op, FlightOp::Write(..)) && !self.space.io_faults.contains(fault);
        match action.kind {
            Kind::TimeOut(_) if is_torn_without(IoFault::LateWrite) => self.driver.land(io.disk, io.io, TAIL)?,
            Kind::LandsAndTimesOut(_) if is_torn_without(IoFault::LateAnswer) => {
                self.driver.land(io.disk, io.io, HEAD)?
            }
            Kind::LandsAndTimesOut(_) => self.driver.land(io.disk, io.io, Landing::Whole)?,
            _ => {}
        }
        self.wake(io.host, io.task)?;
        if io.write { Ok(()) } else { self.driver.finish_io(&io) }
    }

    /// Lets the flight `index` of host `me` take effect, as far as it has not yet, and completes it. Before a read of
    /// the area, waits until the crashed owner of the leader that it finds counts as dead.
    fn advance_io(&mut self, row: &Row, me: usize, index: usize) -> Result<(), String> {
        let before = self.space.host_at(row, me);
        let io = self.world_io(me, before, index)?;
        match &before.flights[index].op {
            op @ (FlightOp::Write(..) | FlightOp::Swap(..)) => {
                // The check of the sharers of a classic lease follows its commit.
                if matches!(op, FlightOp::Write(Position::Leader, ..)) {
                    self.wait_for_dead_sharers(row)?;
                }
                if op.may_land() {
                    self.driver.land(io.disk, io.io, Landing::Whole)?;
                }
            }
            FlightOp::Pieces(_, pieces) => {
                let sampled = pieces.iter().find(|(position, _)| *position == Position::Leader);
                let on_disk = &self.space.sectors.get(row.parts[LEADER]).sector;
                self.wait_for_death(row, sampled.map_or(on_disk, |(_, leader)| leader))?;
                self.wait_for_dead_sharers(row)?;
                // Samples what lies before, between and after the pieces.
                let end = self.extent_of_io(&io).1 / u64::from(self.space.context.geometry().sector());
                let mut cuts: Vec<u64> = pieces.iter().map(|(position, _)| self.sector_index(*position)).collect();
                cuts.sort_few();
                let mut from = 0;
                for to in cuts.into_iter().chain([end]) {
                    if from < to {
                        self.sample(&io, from, to - from)?;
                    }
                    from = to + 1;
                }
            }
            FlightOp::Read(Target::Area, sampled) => {
                // In the world, an engine must observe for itself that a dead owner is dead.
                let leader = sampled.first().unwrap_or(&self.space.sectors.get(row.parts[LEADER]).sector);
                self.wait_for_death(row, leader)?;
                let io = self.world_io(me, before, index)?;
                let sectors = self.space.context.geometry().align() / u64::from(self.space.context.geometry().sector());
                // If the leader, in sector 0, was sampled earlier, only the rest remains.
                match sampled.len() {
                    0 => self.sample(&io, 0, sectors)?,
                    _ => self.sample(&io, 1, sectors - 1)?,
                }
            }
            FlightOp::Read(target, _) => {
                // It may also follow the read that finds the commit of another host.
                if *target == Target::Sector(Position::Leader) && !self.space.context.format.is_caw() {
                    self.wait_for_dead_sharers(row)?;
                }
                self.driver.act(Action::Sample { disk: io.disk, io: io.io, sampling: Sampling::Whole })?
            }
        }
        self.driver.act(Action::Complete { disk: io.disk, io: io.io, ending: Ending::Done })
    }

    /// Stalls the daemon of a host for good.
    fn fall_silent(&mut self, host: Host) -> Result<(), String> {
        self.driver.act(Action::Stall { host, part: Part::Daemon })?;
        self.down[usize::from(host.0)] = Some(self.driver.at());
        Ok(())
    }

    /// Changes the content of a sector without a write by any host.
    fn edit(&mut self, position: Position, bytes: Arc<[u8]>) -> Result<(), String> {
        let offset = self.sector_offset(position);
        self.driver.act(Action::Edit { disk: self.space.context.place().disk, offset, bytes })
    }

    /// Waits until every host considers the owner of this leader dead, if that owner has crashed.
    fn wait_for_death(&mut self, row: &Row, leader: &Sector) -> Result<(), String> {
        let Sector::Leader(leader) = leader else { return Ok(()) };
        let owner = self.space.context.index_of(leader.owner_id);
        let Some(owner) = owner.filter(|_| !leader.timestamp.is_free()) else { return Ok(()) };
        self.wait_until_dead(row, owner, leader.owner_generation)
    }

    /// Waits until every host considers the crashed sharers dead. That must happen before a host begins to check them,
    /// because the engine does not accept late answers to those reads.
    fn wait_for_dead_sharers(&mut self, row: &Row) -> Result<(), String> {
        for sharer in 0..self.space.host_count() {
            if let Sector::HostBlock(block) = &self.space.sectors.get(row.parts[BLOCKS + sharer]).sector {
                self.wait_until_dead(row, sharer, block.mode.generation)?;
            }
        }
        Ok(())
    }

    /// Waits until every host considers this generation of the host `owner` dead, if it has crashed or is silent.
    fn wait_until_dead(&mut self, row: &Row, owner: usize, generation: Generation) -> Result<(), String> {
        let owner_state = self.space.host_at(row, owner);
        // An owner of an earlier generation needs no wait: its host has joined again, and the others have seen that.
        if let Some(down_since) = self.down[owner].filter(|_| owner_state.generation == generation) {
            let setup = &self.space.context.setup;
            let io_timeouts = || setup.hosts[owner].memberships.iter().map(|member| u64::from(member.io_timeout));
            let ages = setup.hosts.iter().flat_map(|host| io_timeouts().map(|timeout| host.config.dead_age(timeout)));
            // The margin covers the time until the others have read the owner's last stamp.
            let age = Span::from_secs(ages.max().unwrap_or(0) + 2).plus(self.time_for_renewals(1));
            let dead_at = down_since.after_micros(age.micros());
            if dead_at > self.driver.at() {
                self.driver.advance_with_workers_stalled(dead_at, &[])?;
            }
        }
        Ok(())
    }

    /// Lets the read of the area or of the marks that this host has in flight sample one record.
    fn sample_record(&mut self, row: &Row, host: usize, position: Position) -> Result<(), String> {
        let state = self.space.host_at(row, host);
        let looks = |flight: &Flight| matches!(flight.op, FlightOp::Read(Target::Area, _) | FlightOp::Pieces(..));
        let io = self.world_io(host, state, state.flights.iter().position(looks).ok_or("nobody looks")?)?;
        self.sample(&io, self.sector_index(position), 1)
    }

    /// Returns the index of a sector within the resource.
    fn sector_index(&self, position: Position) -> u64 {
        let context = &self.space.context;
        (self.sector_offset(position) - context.place().offset) / u64::from(context.geometry().sector())
    }

    /// Lets a read sample `count` sectors, from its sector `from` on. In a read of the area, sector 0 is the leader.
    fn sample(&mut self, io: &InFlight, from: u64, count: u64) -> Result<(), String> {
        self.driver.act(Action::Sample { disk: io.disk, io: io.io, sampling: Sampling::Sectors { from, count } })
    }

    /// Lets time pass until the wake-up of a task is due, and wakes the task. Meanwhile all other tasks that work on
    /// the resource are stalled. Does nothing if the task has no wake-up.
    fn wake(&mut self, host: Host, task: Task) -> Result<(), String> {
        // If something else took long, the task may have been woken already. The time makes no difference, because the
        // task touches no sector when it wakes. `catch_up` compares the result afterwards.
        let Some(wake) = self.driver.world.pending_wake(host, task).copied() else { return Ok(()) };
        let moment = wake.from.max(self.driver.at());
        self.driver.advance_with_workers_stalled(moment, &[(host, task)])?;
        // If this is the latest time of the wake-up, the wait has already done it.
        match self.driver.world.pending_wake(host, task) {
            Some(pending) if pending.from <= moment => self.driver.act(Action::Wake { host, task }),
            _ => Ok(()),
        }
    }

    /// Returns the I/O of the world that corresponds to the flight `index` of a host on the path. I/Os are matched by
    /// offset, length and direction. If several match, the late flights correspond to the older I/Os.
    fn world_io(&self, host: usize, state: &BallotHost, index: usize) -> Result<InFlight, String> {
        let flight = &state.flights[index];
        let alike = |other: &&Flight| self.extent_of_flight(host, other) == self.extent_of_flight(host, flight);
        // `false` sorts first, so the late flights come first, as in the world's list.
        let mut equal_flights: Vec<(bool, usize)> = state
            .flights
            .iter()
            .enumerate()
            .filter(|(_, other)| alike(other))
            .map(|(index, other)| (!other.late, index))
            .collect();
        equal_flights.sort_few();
        let nth = equal_flights.iter().position(|(_, other)| *other == index).unwrap_or(0);
        let found = self
            .resource_ios(host)
            .into_iter()
            .filter(|io| self.extent_of_io(io) == self.extent_of_flight(host, flight))
            .nth(nth);
        found.ok_or_else(|| format!("{} has no such I/O: {}", self.space.label(host), self.space.flight_text(flight)))
    }

    /// Returns the I/Os in flight of those tasks of a host that work on the resource, oldest first.
    fn resource_ios(&self, host: usize) -> Vec<InFlight> {
        let ours =
            |io: &InFlight| usize::from(io.host.0) == host && matches!(io.task, Task::Worker(_) | Task::Resource);
        self.driver.in_flight().into_iter().filter(ours).collect()
    }

    /// Returns the byte offset and the length of an I/O of the world, and whether it is a write.
    fn extent_of_io(&self, io: &InFlight) -> (u64, u64, bool) {
        let disk = self.driver.world.disk(io.disk);
        let size = u64::from(disk.sector_size());
        let op = disk.io(io.io).expect("it is in flight").op();
        (op.start() * size, op.count() * size, io.write)
    }

    /// Returns the byte offset of a sector of the resource.
    fn sector_offset(&self, position: Position) -> u64 {
        let context = &self.space.context;
        match position {
            Position::Leader => context.place().offset,
            Position::Block(host) => {
                context.place().offset + context.geometry().block_offset(context.ids[usize::from(host)])
            }
        }
    }

    /// Returns the byte offset and the length of an I/O of `host` on the path, and whether it is a write.
    fn extent_of_flight(&self, host: usize, flight: &Flight) -> (u64, u64, bool) {
        let context = &self.space.context;
        let (place, geometry) = (context.place().offset, context.geometry());
        let sector = u64::from(geometry.sector());
        match &flight.op {
            FlightOp::Read(Target::Area, _) | FlightOp::Pieces(Target::Area, _) => (place, geometry.align(), false),
            FlightOp::Read(Target::Blocks, _) | FlightOp::Pieces(..) => (place, context.ballot_length(host), false),
            FlightOp::Read(Target::Sector(position), _) => (self.sector_offset(*position), sector, false),
            FlightOp::Read(Target::Delta(host), _) => (context.delta_offset(*host), sector, false),
            FlightOp::Write(position, ..) => (self.sector_offset(*position), sector, true),
            FlightOp::Swap(..) => (place, sector, true),
        }
    }

    /// Brings a host of the world into the state that the path requires: its client asks again, its back-off ends, or
    /// it checks an owner once a second. On the path, the engine learns at once whether the owner is alive. In the
    /// world, that takes time. The host has caught up when it has the same I/Os in flight as `wanted`.
    /// `may_put_off`: whether a request may wait for the host's next step.
    fn catch_up(&mut self, me: usize, wanted: &BallotHost, may_put_off: bool) -> Result<(), String> {
        let host = Host(me as u8);
        let mut wanted_ios: Vec<_> = wanted.flights.iter().map(|flight| self.extent_of_flight(me, flight)).collect();
        wanted_ios.sort_few();
        for _ in 0..LOOKS {
            if self.driver.world.violation().is_some() || wanted.engine.is_none() {
                return Ok(());
            }
            let mut present_ios: Vec<_> = self.resource_ios(me).iter().map(|io| self.extent_of_io(io)).collect();
            present_ios.sort_few();
            // A shared acquire makes more attempts in the world than on the path, and pauses between them.
            let client = self.driver.world.process(host, Process(0));
            let still_asks = wanted.client == Client::Idle && client.is_some_and(|client| client.waiting > 0);
            if present_ios == wanted_ios && !(still_asks && self.space.plan.shared) {
                return Ok(());
            }
            // Completes a read that the path does not have, such as a check of the owner.
            let extra_read =
                self.resource_ios(me).into_iter().find(|io| !io.write && !wanted_ios.contains(&self.extent_of_io(io)));
            if let Some(io) = extra_read {
                self.driver.act(Action::Sample { disk: io.disk, io: io.io, sampling: Sampling::Whole })?;
                self.driver.act(Action::Complete { disk: io.disk, io: io.io, ending: Ending::Done })?;
                continue;
            }
            // Lets the client ask, if it does so on the path.
            let client_is_idle = self
                .driver
                .world
                .process(host, Process(0))
                .is_some_and(|client| client.waiting == 0 && client.uses.is_empty());
            if let Client::Acquiring(mode) = wanted.client
                && client_is_idle
            {
                if may_put_off {
                    return Ok(());
                }
                let request = self.space.context.acquire(mode);
                self.driver.act(Action::Ask { host, process: Some(Process(0)), request })?;
                continue;
            }
            // Otherwise wakes a task that only waits for time. A task with an I/O in flight would time out instead.
            let awaits_io = |task: Task| self.resource_ios(me).iter().any(|io| io.task == task && !io.ghost);
            let waiting = [Task::Worker(0), Task::Resource]
                .into_iter()
                .find(|task| self.driver.world.pending_wake(host, *task).is_some() && !awaits_io(*task));
            match waiting {
                Some(task) => self.wake(host, task)?,
                None => break,
            }
        }
        Err(format!("{} in the simulator does not come to where the path has it", self.space.label(me)))
    }
}
