//! The I/Os between engines and disks, ghosts, and changes to the disks themselves.
//!
//! [`sim_disk`] describes the steps of an I/O. A ghost may still land, or *vanish*.

use super::World;
use super::legal::{Cost, FREE, costs};
use crate::action::Action;
use crate::event::REVOKED;
use crate::event::{Event, Sink};
use crate::illegal::Illegal;
use crate::instant::Instant;
use crate::limits::{Budget, Limits};
use crate::notice::Notice;
use crate::pool::first_volume;
use crate::setup::{Host, Setup};
use crate::xleases::volume::Write;
use lease_core::api::{DiskId, Input, IoResult, Order, Output, Place, ReadData, Slot, Task, errno};
use lease_core::format::{Geometry, init};
use lease_core::numbers::Time;
use sim_disk::IoFault;
use sim_disk::{
    Bytes, Completion, Disk, Ending, IoId, Landing, Op, PathId, PathState, Platter, Run, Sampling, SnapshotId, sector,
};

/// EINVAL: the kernel refuses a transfer that does not consist of whole sectors.
const EINVAL: u16 = 22;

/// Within the fault model, disks write this many bytes atomically, even if a write is torn.
const ATOMIC: u64 = 512;

/// The I/Os in flight on one disk, as the world knows them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct IoTable {
    /// Indexed by [`IoId`]. `None`: no I/O has this number.
    ios: Vec<Option<IssuedIo>>,
}

/// An I/O in flight.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct IssuedIo {
    pub(super) host: Host,
    /// The thread of the daemon that has issued the I/O, and receives its result.
    pub(super) task: Task,
    /// The number under which the engine knows the I/O.
    pub(super) slot: Slot,
    /// When the I/O was issued.
    pub(super) at: Instant,
    /// `None` while the daemon that has issued the I/O is alive.
    pub(super) ghost: Option<Ghost>,
}

/// The reason why an I/O is a ghost.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Ghost {
    /// The daemon has died. The host's kernel still executes the I/O.
    OfDaemon,
    /// The host has gone down, or has had its answer. Within the fault model, the I/O does not land after `latest`.
    OfHost { latest: Instant },
}

impl IssuedIo {
    /// Passes the time of issue, and a ghost's latest time to land, to `instants`, which may change them.
    pub(super) fn visit_instants(&mut self, instants: &mut dyn FnMut(&mut Instant)) {
        instants(&mut self.at);
        if let Some(Ghost::OfHost { latest }) = &mut self.ghost
            && *latest != Instant::NEVER
        {
            instants(latest);
        }
    }
}

impl IoTable {
    fn get(&self, io: IoId) -> Option<&IssuedIo> {
        self.ios.get(usize::from(io.0))?.as_ref()
    }

    /// Stores an I/O under its number, and lets the table grow as needed.
    fn put(&mut self, io: IoId, issued: IssuedIo) {
        let place = usize::from(io.0);
        if place >= self.ios.len() {
            self.ios.resize(place + 1, None);
        }
        self.ios[place] = Some(issued);
    }

    /// Removes and returns an I/O, and drops the unused entries at the end of the table.
    fn take(&mut self, io: IoId) -> Option<IssuedIo> {
        let taken = self.ios.get_mut(usize::from(io.0))?.take();
        while let Some(None) = self.ios.last() {
            self.ios.pop();
        }
        taken
    }

    /// Returns the I/Os in flight with their numbers.
    fn iter(&self) -> impl Iterator<Item = (IoId, &IssuedIo)> {
        self.ios.iter().enumerate().filter_map(|(index, io)| Some((IoId(index as u16), io.as_ref()?)))
    }

    fn iter_mut(&mut self) -> impl Iterator<Item = &mut IssuedIo> {
        self.ios.iter_mut().flatten()
    }
}

/// All disks: their contents, their paths, and the I/Os in flight. This type has no access to hosts or to the history.
/// It returns each result as an event, which the world passes on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Storage {
    disks: Vec<Disk>,
    /// The last snapshot of each disk, to which a rollback returns. `None`: the disk has no snapshot.
    remembered: Vec<Option<SnapshotId>>,
    /// Indexed by [`DiskId`].
    ios: Vec<IoTable>,
}

impl Storage {
    /// Creates formatted disks, each with a path for each host.
    pub(super) fn new(setup: &Setup) -> Storage {
        let mut disks: Vec<Disk> = formatted_platters(setup).into_iter().map(Disk::from_platter).collect();
        for disk in &mut disks {
            for _ in &setup.hosts {
                disk.add_path();
            }
        }
        Storage { remembered: vec![None; disks.len()], ios: vec![IoTable::default(); disks.len()], disks }
    }

    #[inline]
    pub(super) fn disks(&self) -> &[Disk] {
        &self.disks
    }

    pub(super) fn disk(&self, disk: DiskId) -> Result<&Disk, Illegal> {
        self.disks.get(usize::from(disk.0)).ok_or(Illegal::NoSuchDisk)
    }

    /// Checks that a place is the beginning of a sector of an existing disk.
    pub(super) fn check_place(&self, place: Place) -> Result<(), Illegal> {
        let disk = self.disk(place.disk)?;
        let size = u64::from(disk.sector_size());
        let is_sector_start = place.offset.is_multiple_of(size) && place.offset < disk.sectors() * size;
        if is_sector_start { Ok(()) } else { Err(Illegal::BadPlace) }
    }

    pub(super) fn disk_mut(&mut self, disk: DiskId) -> &mut Disk {
        &mut self.disks[usize::from(disk.0)]
    }

    /// Returns who has issued an I/O and when, or refuses the action if the I/O is not in flight.
    pub(super) fn issued(&self, id: DiskId, io: IoId) -> Result<&IssuedIo, Illegal> {
        let issued = self.ios.get(usize::from(id.0)).and_then(|table| table.get(io));
        issued.ok_or(Illegal::Disk(sim_disk::Illegal::NoSuchIo))
    }

    /// Passes the times of all I/Os in flight to `instants`, which may change them.
    pub(super) fn visit_instants(&mut self, instants: &mut dyn FnMut(&mut Instant)) {
        self.ios.iter_mut().flat_map(IoTable::iter_mut).for_each(|issued| issued.visit_instants(instants));
    }

    /// Checks whether the disks allow an action, and returns the faults that it counts as. Stale reads, rollbacks,
    /// splits and edits are always beyond the fault model.
    #[inline(always)]
    pub(super) fn may(&self, at: Instant, action: &Action, limits: &Limits) -> Result<Cost, Illegal> {
        match *action {
            Action::Sample { disk, io, sampling } => {
                self.disk(disk)?.may_sample(io, sampling)?;
                if let Sampling::Stale { .. } = sampling {
                    limits.check_io_fault(IoFault::Stale)?;
                    return costs(Budget::Damage);
                }
                Ok(FREE)
            }
            Action::Land { disk, io, landing } => self.check_landing(at, disk, io, landing, limits),
            Action::Complete { disk: id, io, ending } => {
                let disk = self.disk(id)?;
                disk.may_complete(io, ending)?;
                if let Some(fault) = ending.stray() {
                    limits.check_io_fault(fault)?;
                }
                // Errors on a path that is not open cost nothing, because the change of the path already counts as a
                // fault.
                let is_error = ending != Ending::Done;
                if is_error && disk.path_of(disk.io(io)?) == PathState::Open { costs(Budget::Errors) } else { Ok(FREE) }
            }
            Action::Vanish { disk, io } => {
                self.disk(disk)?;
                self.issued(disk, io)?.ghost.map(|_| FREE).ok_or(Illegal::NoGhost)
            }
            Action::Revoke { disk, .. } => {
                self.disk(disk)?;
                costs(Budget::Cuts)
            }
            // A host can register only after its access was revoked, and after its earlier I/Os have ended.
            Action::Register { host, disk } => {
                if self.disk(disk)?.path(path_of(host))? != REVOKED {
                    return Err(Illegal::SoAlready);
                }
                let has_io_in_flight = self.ios[usize::from(disk.0)].iter().any(|(_, issued)| issued.host == host);
                if has_io_in_flight { Err(Illegal::Stalled) } else { Ok(FREE) }
            }
            Action::SetPath { host, disk, state } => {
                // It would not help to reopen the path, because the disk still refuses the host.
                if self.disk(disk)?.path(path_of(host))? == REVOKED {
                    return Err(Illegal::SoAlready);
                }
                if state == PathState::Open { Ok(FREE) } else { costs(Budget::Cuts) }
            }
            Action::Snapshot { disk } => {
                self.disk(disk)?;
                // The disk keeps all snapshots, and numbers them with one byte.
                let full = self.remembered[usize::from(disk.0)].is_some_and(|snapshot| snapshot.0 == u8::MAX);
                if full { Err(Illegal::Disk(sim_disk::Illegal::Full)) } else { Ok(FREE) }
            }
            Action::Rollback { disk } => {
                self.disk(disk)?;
                self.remembered[usize::from(disk.0)].ok_or(Illegal::NoSnapshot)?;
                limits.check_fault_model(true, "a disk is rolled back")?;
                costs(Budget::Damage)
            }
            Action::SplitOff { disk, .. } => {
                self.disk(disk)?;
                limits.check_fault_model(true, "a mirror splits")?;
                costs(Budget::Damage)
            }
            Action::Edit { disk, offset, ref bytes } => {
                self.check_place(Place { disk, offset })?;
                if bytes.len() > self.disk(disk)?.sector_size() as usize {
                    return Err(Illegal::BadPlace);
                }
                limits.check_fault_model(true, "a sector is edited")?;
                costs(Budget::Damage)
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Checks whether a write can land in this way, and returns the faults that the landing counts as: a ghost, and a
    /// tear or damage. Only the first landing of a write counts as a tear.
    fn check_landing(
        &self,
        at: Instant,
        id: DiskId,
        io: IoId,
        landing: Landing,
        limits: &Limits,
    ) -> Result<Cost, Illegal> {
        let disk = self.disk(id)?;
        disk.may_land(io, landing)?;
        let issued = self.issued(id, io)?;
        if disk.path(path_of(issued.host))? == REVOKED {
            return Err(Illegal::Disk(sim_disk::Illegal::PathFailing));
        }
        if let Some(Ghost::OfHost { latest }) = issued.ghost {
            limits.check_io_fault(if at > latest { IoFault::LateGhost } else { IoFault::Ghost })?;
        }
        let ghost = issued.ghost.map(|_| Budget::Ghosts);
        let write = disk.io(io)?;
        let is_first_landing = write.is_untouched();
        let fault = match landing {
            Landing::Whole => None,
            Landing::Sectors { from, count } => {
                let is_partial = (from, count) != (0, write.within());
                (is_partial && is_first_landing).then_some(Budget::Torn)
            }
            Landing::Torn { bytes } | Landing::TornTail { bytes } if bytes.is_multiple_of(ATOMIC) => {
                is_first_landing.then_some(Budget::Torn)
            }
            Landing::Torn { .. } | Landing::TornTail { .. } => {
                limits.check_io_fault(IoFault::TornInside)?;
                Some(Budget::Damage)
            }
            Landing::Misdirected { .. } => {
                limits.check_io_fault(IoFault::Misdirected)?;
                Some(Budget::Damage)
            }
            Landing::Rotten { .. } => {
                limits.check_io_fault(IoFault::Rotten)?;
                Some(Budget::Damage)
            }
        };
        Ok([ghost, fault])
    }

    /// Carries out an action on a disk, a path or an I/O that [`Storage::may`] has allowed, and returns the event.
    #[inline(always)]
    pub(super) fn apply(&mut self, now: Instant, action: &Action) -> Event {
        match *action {
            Action::Sample { disk, io, sampling } => {
                self.disk_mut(disk).sample(io, sampling).expect("the sampling was found possible");
                Event::Sampled { disk, io }
            }
            Action::Land { disk, io, landing } => self.land(disk, io, landing),
            Action::Complete { disk, io, ending } => {
                let completion = self.disk_mut(disk).complete(io, ending).expect("the ending was found possible");
                let table = &mut self.ios[usize::from(disk.0)];
                let issued @ IssuedIo { host, slot, at, .. } = table.take(io).expect("it was found in flight");
                if ending.stray().is_some() {
                    table.put(io, IssuedIo { ghost: Some(Ghost::OfHost { latest: Instant::NEVER }), ..issued });
                }
                Event::Completed { host, slot, disk, io, ending, completion, took: now.micros_since(at) }
            }
            Action::Vanish { disk, io } => self.vanish(disk, io),
            Action::Revoke { host, disk } => self.set_path(host, disk, REVOKED),
            Action::Register { host, disk } => self.set_path(host, disk, PathState::Open),
            Action::SetPath { host, disk, state } => self.set_path(host, disk, state),
            Action::Snapshot { disk } => {
                let snapshot = self.disk_mut(disk).snapshot().expect("there is a number left");
                self.remembered[usize::from(disk.0)] = Some(snapshot);
                Event::MediumChanged { disk }
            }
            Action::Rollback { disk } => {
                let snapshot = self.remembered[usize::from(disk.0)].expect("something was found remembered");
                self.disk_mut(disk).rollback(snapshot).expect("what is remembered is kept");
                Event::MediumChanged { disk }
            }
            Action::SplitOff { host, disk: id } => {
                let disk = self.disk_mut(id);
                let replica = disk.split();
                disk.set_replica(path_of(host), replica).expect("each host has a path, and the replica is new");
                Event::MediumChanged { disk: id }
            }
            Action::Edit { disk: id, offset, ref bytes } => {
                let disk = self.disk_mut(id);
                let start = offset / u64::from(disk.sector_size());
                disk.platter_mut(0).expect("replica 0 always exists").write(start, &[(1, sector(bytes))]);
                Event::MediumChanged { disk: id }
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Changes the path of a host to a disk, and returns the event.
    fn set_path(&mut self, host: Host, disk: DiskId, state: PathState) -> Event {
        self.disk_mut(disk).set_path(path_of(host), state).expect("each host has a path");
        Event::PathChanged { host, disk, state }
    }

    /// Removes a ghost I/O, of which nothing more lands, and returns the event.
    pub(super) fn vanish(&mut self, disk: DiskId, io: IoId) -> Event {
        self.disk_mut(disk).vanish(io).expect("it was found in flight");
        self.ios[usize::from(disk.0)].take(io);
        Event::Vanished { disk, io }
    }

    /// Lets a write land, wholly or in part, and returns the event. Forgets the write if the disk has finished with it.
    fn land(&mut self, id: DiskId, io: IoId, landing: Landing) -> Event {
        let issued = *self.issued(id, io).expect("it was found in flight");
        let disk = &mut self.disks[usize::from(id.0)];
        let before = disk.io(io).expect("it was found in flight");
        // Whole sectors are intact if nothing of the write has landed before. Otherwise the sectors may also contain
        // old bytes or those of another write, so they must be compared with the write.
        let is_surely_intact = before.is_untouched() && matches!(landing, Landing::Whole | Landing::Sectors { .. });
        let to_compare = if is_surely_intact { None } else { Some(before.op().clone()) };
        let landed = disk.land(io, landing).expect("the landing was found possible");
        // The disk forgets a ghost when all of it has landed.
        let is_finished = disk.io(io).is_err();
        let intact = to_compare.is_none_or(|op| {
            !matches!(landing, Landing::Misdirected { .. })
                && platter_contains(&disk.replicas()[landed.replica], &op, landed.start, landed.count)
        });
        let size = u64::from(disk.sector_size());
        if is_finished {
            self.ios[usize::from(id.0)].take(io);
        }
        if landed.count == 0 {
            return Event::Miscompared { host: issued.host, disk: id, io, offset: landed.start * size };
        }
        Event::Landed {
            host: issued.host,
            disk: id,
            io,
            offset: landed.start * size,
            length: landed.count * size,
            ghost: issued.ghost.is_some(),
            intact,
        }
    }

    /// Puts a read or write of an engine in flight, and returns the event. The kernel refuses an I/O to a missing disk,
    /// or one that does not consist of whole sectors: then this returns the I/O's slot and the error that the engine
    /// receives.
    #[inline(always)]
    pub(super) fn issue(&mut self, now: Instant, host: Host, output: &Output) -> Result<Event, (Slot, IoResult)> {
        let (task, slot, id, offset, length, bytes) = match *output {
            Output::Read { task, slot, disk, offset, length } => (task, slot, disk, offset, length, None),
            Output::Write { task, slot, disk, offset, length, ref bytes } => {
                (task, slot, disk, offset, length, Some(bytes))
            }
            _ => unreachable!("only I/Os are issued"),
        };
        let Some(disk) = self.disks.get_mut(usize::from(id.0)) else {
            return Err((slot, IoResult::NoDevice));
        };
        let size = u64::from(disk.sector_size());
        let (start, count) = (offset / size, length / size);
        if start * size != offset || count * size != length || length == 0 {
            return Err((slot, IoResult::Failed(EINVAL)));
        }
        let op = match bytes {
            None => Op::Read { start, count },
            // The usual case: the record is one sector of the disk, and need not be split.
            Some(bytes) if count == 1 => Op::Write { start, runs: vec![(1, bytes.clone())] },
            Some(bytes) => Op::Write { start, runs: split_into_sectors(1, bytes, length, size) },
        };
        let io = disk.issue(path_of(host), op).expect("each host has a path, and an I/O has sectors that fit");
        self.ios[usize::from(id.0)].put(io, IssuedIo { host, task, slot, at: now, ghost: None });
        Ok(match bytes {
            None => Event::ReadIssued { host, task, slot, disk: id, io, offset, length },
            Some(bytes) => Event::WriteIssued { host, task, slot, disk: id, io, offset, length, bytes: bytes.clone() },
        })
    }

    /// Puts a compare-and-write in flight, like [`Storage::issue`]. Its event is that of a write.
    fn issue_compare_and_write(&mut self, now: Instant, host: Host, order: &Order) -> Result<Event, (Slot, IoResult)> {
        let Order::CompareAndWrite { task, slot, disk: id, offset, length, ref expected, ref bytes } = *order else {
            unreachable!("only a compare-and-write is issued here")
        };
        let disk = self.disks.get_mut(usize::from(id.0)).ok_or((slot, IoResult::NoDevice))?;
        // The command covers one sector of the disk.
        if length != u64::from(disk.sector_size()) || !offset.is_multiple_of(length) {
            return Err((slot, IoResult::Failed(errno::UNSUPPORTED)));
        }
        let io = disk.issue_compare_and_write(path_of(host), offset / length, expected, bytes.clone());
        let io = io.expect("each host has a path, and a record fits into its sector");
        self.ios[usize::from(id.0)].put(io, IssuedIo { host, task, slot, at: now, ghost: None });
        Ok(Event::WriteIssued { host, task, slot, disk: id, io, offset, length, bytes: bytes.clone() })
    }

    /// Makes an aborted write a ghost that may land at any time. Returns false if it has landed already.
    fn abandon(&mut self, disk: DiskId, io: IoId) -> bool {
        let may_land = self.disk_mut(disk).orphan_write(io);
        if let Some(issued) = self.ios[usize::from(disk.0)].ios[usize::from(io.0)].as_mut().filter(|_| may_land) {
            issued.ghost = Some(Ghost::OfHost { latest: Instant::NEVER });
        }
        may_land
    }

    /// Returns the disk and the number of the I/O that a host's daemon has in this slot.
    fn in_slot(&self, host: Host, slot: Slot) -> Option<(DiskId, IoId)> {
        (0..).zip(&self.ios).find_map(|(disk, table)| {
            let mut ios = table.iter();
            let (io, _) = ios.find(|(_, issued)| (issued.host, issued.slot, issued.ghost) == (host, slot, None))?;
            Some((DiskId(disk), io))
        })
    }

    /// Turns the unfinished writes of a dead host or daemon into ghosts, and sends the explorer a notice of each.
    /// Forgets the host's reads, and its writes that have landed completely. `ghost_for` maps the time at which an I/O
    /// was issued to its kind of ghost.
    pub(super) fn turn_ios_into_ghosts(
        &mut self,
        host: Host,
        ghost_for: impl Fn(Instant) -> Ghost,
        sink: &mut dyn Sink,
    ) {
        for (index, (disk, table)) in self.disks.iter_mut().zip(&mut self.ios).enumerate() {
            // The disk drops the reads, and the writes that have landed completely.
            disk.orphan(path_of(host)).expect("each host has a path");
            let mut finished: Vec<IoId> = Vec::new();
            for (place, slot) in table.ios.iter_mut().enumerate() {
                let Some(issued) = slot.as_mut().filter(|issued| issued.host == host) else { continue };
                let io = IoId(place as u16);
                let Ok(remaining) = disk.io(io) else {
                    finished.push(io);
                    continue;
                };
                let ghost = ghost_for(issued.at);
                // Each ghost is reported once, and once more if its host goes down after its daemon has died.
                if issued.ghost.is_some_and(|old| old == ghost || matches!(old, Ghost::OfHost { .. })) {
                    continue;
                }
                issued.ghost = Some(ghost);
                let latest = match ghost {
                    Ghost::OfDaemon => Instant::NEVER,
                    Ghost::OfHost { latest } => latest,
                };
                sink.notice(Notice::Ghost { disk: DiskId(index as u8), io, write: remaining.is_write(), latest });
            }
            for io in finished {
                table.take(io);
            }
        }
    }

    /// Returns the ghosts of a host: each with its disk, its number, and why it is a ghost.
    pub(super) fn ghosts(&self, host: Host) -> impl Iterator<Item = (DiskId, IoId, Ghost)> {
        (0..).zip(&self.ios).flat_map(move |(disk, table)| {
            let of_host = table.iter().filter(move |(_, issued)| issued.host == host);
            of_host.filter_map(move |(io, issued)| Some((DiskId(disk), io, issued.ghost?)))
        })
    }

    pub(super) fn in_flight(&self, disk: DiskId) -> impl Iterator<Item = InFlight> {
        let disk_ref = &self.disks[usize::from(disk.0)];
        self.ios[usize::from(disk.0)].iter().map(move |(io, issued)| InFlight {
            disk,
            io,
            host: issued.host,
            task: issued.task,
            slot: issued.slot,
            since: issued.at,
            ghost: issued.ghost.is_some(),
            write: disk_ref.io(io).is_ok_and(sim_disk::Io::is_write),
        })
    }
}

/// The connection between disks and hosts.
impl World {
    /// Checks whether an action on a disk, a path or an I/O is possible, and returns the faults that it counts as. An
    /// I/O cannot complete while its task is stalled.
    #[inline(always)]
    pub(super) fn check_storage_action(&self, at: Instant, action: &Action) -> Result<Cost, Illegal> {
        if let Action::Revoke { host, .. }
        | Action::Register { host, .. }
        | Action::SetPath { host, .. }
        | Action::SplitOff { host, .. } = *action
        {
            self.existing_host(host)?;
        }
        if let Action::Register { host, .. } = *action {
            let is_marked = self.is_locked_out(host);
            self.limits.check_fault_model(is_marked, "a host that was marked dead gets its access back")?;
        }
        let cost = self.storage.may(at, action, &self.limits)?;
        // The fault of the server has been counted already.
        if matches!(*action, Action::SetPath { disk, state: PathState::Hung, .. } if self.is_server_away(disk)) {
            return Ok(FREE);
        }
        if let Action::Complete { disk, io, .. } = *action {
            let issued = self.storage.issued(disk, io)?;
            if !self.existing_host(issued.host)?.task_runs(issued.task) {
                return Err(Illegal::Stalled);
            }
        }
        Ok(cost)
    }

    /// Carries out an action on a disk, a path or an I/O. If an I/O completes, passes the result to its daemon and
    /// returns that host, because the daemon may have requested other wake-ups. So does a path that lets held commands
    /// go. Otherwise returns `None`.
    #[inline(always)]
    pub(super) fn carry_out_storage_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        // The disk drops the host's ghosts, so that none of them lands after the host has registered again.
        if let Action::Revoke { host, disk } | Action::Register { host, disk } = *action {
            self.end_ghosts(host, |on, _| on == disk, sink);
        }
        let mut event = self.storage.apply(self.now, action);
        self.emit(&event, sink);
        let Event::Completed { host, slot, disk, ref mut completion, .. } = event else {
            if let Event::Landed { host, disk, offset, length, .. } = event
                && let Some(resource) = self.setup.lease_formatted_by(Place { disk, offset }, length)
            {
                self.emit(&Event::Overwritten { host, resource }, sink);
            }
            let Event::PathChanged { host, disk, .. } = event else { return None };
            return self.send_held(host, disk, sink).then_some(host);
        };
        // Moves the data of a read out of the event, which is no longer needed.
        let result = match std::mem::replace(completion, Completion::Written) {
            Completion::Read(runs) => IoResult::Read(ReadData { unit: self.disk(disk).sector_size(), runs }),
            Completion::Written => IoResult::Written,
            Completion::Short => IoResult::Short,
            Completion::Failed(errno) => IoResult::Failed(errno),
            Completion::NoDevice => IoResult::NoDevice,
        };
        self.feed(host, || Input::IoDone { slot, result }, sink);
        Some(host)
    }

    /// Issues a read or write of an engine, and emits the event. If the kernel refuses the I/O, queues its result for
    /// the engine instead.
    #[inline(always)]
    pub(super) fn issue(&mut self, host: Host, output: &Output, sink: &mut dyn Sink) {
        self.end_ghosts_of_last_boot(host, sink);
        match self.storage.issue(self.now, host, output) {
            Ok(ref event) => self.emit(event, sink),
            Err((slot, result)) => self.feedback.push_back(Input::IoDone { slot, result }),
        }
    }

    /// Issues or aborts a compare-and-write.
    #[inline(never)]
    pub(super) fn execute_rare_order(&mut self, host: Host, order: &Order, sink: &mut dyn Sink) {
        if let Order::Abort { slot } = *order {
            // The kernel may have refused the I/O, and then its result is on the way.
            let Some((disk, io)) = self.storage.in_slot(host, slot) else { return };
            self.emit(&Event::Aborted { host, slot, disk, io }, sink);
            if std::mem::take(&mut self.host_mut(host).loses_abort) && self.storage.abandon(disk, io) {
                sink.notice(Notice::Ghost { disk, io, write: true, latest: Instant::NEVER });
            } else {
                let vanished = self.storage.vanish(disk, io);
                self.emit(&vanished, sink);
            }
            return self.feedback.push_back(Input::IoDone { slot, result: IoResult::Failed(errno::TIMED_OUT) });
        }
        self.end_ghosts_of_last_boot(host, sink);
        match self.storage.issue_compare_and_write(self.now, host, order) {
            Ok(ref event) => {
                if let Event::WriteIssued { task, disk, io, .. } = *event {
                    self.hold_if_queued(host, task, disk, sink);
                    self.emit(&Event::Compares { host, disk, io }, sink);
                }
                self.emit(event, sink);
            }
            Err((slot, result)) => self.feedback.push_back(Input::IoDone { slot, result }),
        }
    }

    /// Within the fault model, older writes of a host no longer land once it has issued an I/O after its boot.
    #[inline(always)]
    fn end_ghosts_of_last_boot(&mut self, host: Host, sink: &mut dyn Sink) {
        if std::mem::take(&mut self.host_mut(host).before_first_io) && self.limits.within_fault_model {
            self.end_ghosts(host, |_, ghost| matches!(ghost, Ghost::OfHost { .. }), sink);
        }
    }

    /// Lets those ghost I/Os of a host vanish that `is_selected` accepts.
    fn end_ghosts(&mut self, host: Host, is_selected: impl Fn(DiskId, Ghost) -> bool, sink: &mut dyn Sink) {
        let ghosts = self.storage.ghosts(host).filter(|(disk, _, ghost)| is_selected(*disk, *ghost));
        for (disk, io, _) in ghosts.collect::<Vec<_>>() {
            let event = self.storage.vanish(disk, io);
            self.emit(&event, sink);
        }
    }

    /// Turns the I/Os of a dead host or daemon into ghosts. If the host went down, a write may land until the failure
    /// age (8·io_timeout) + W after its issue. At that age, other hosts may take over what the host held. W is the fire
    /// timeout of the watchdog. Beyond the fault model, there is no such limit.
    pub(super) fn turn_ios_into_ghosts(&mut self, host: Host, sink: &mut dyn Sink) {
        let setup = &self.setup.hosts[usize::from(host.0)];
        // The host's longest io_timeout counts. For a host without a lockspace it is 0, so that only W is left.
        let longest = setup.memberships.iter().map(|membership| membership.io_timeout).max().unwrap_or(0);
        let parameters = &setup.config.parameters;
        let seconds = parameters.failure_age(longest.into()) + parameters.watchdog_fire_timeout;
        let (host_is_on, within_fault_model) = (self.host(host).on, self.limits.within_fault_model);
        let ghost_for = |issued: Instant| match (host_is_on, within_fault_model) {
            // Only the daemon has died.
            (true, _) => Ghost::OfDaemon,
            (false, true) => Ghost::OfHost { latest: issued.after_micros(Time::from_secs(seconds).micros()) },
            (false, false) => Ghost::OfHost { latest: Instant::NEVER },
        };
        self.storage.turn_ios_into_ghosts(host, ghost_for, sink);
    }

    /// Returns all I/Os in flight on a disk.
    pub fn in_flight(&self, disk: DiskId) -> impl Iterator<Item = InFlight> {
        self.storage.in_flight(disk)
    }
}

/// Whether the `count` sectors from `start` contain the data that the write `op` was to put there. False for a read.
fn platter_contains(platter: &Platter, op: &Op, start: u64, count: u64) -> bool {
    let Op::Write { start: first, runs } = op else { return false };
    // The data of the write, with one entry for each sector.
    let mut wanted: Vec<&Bytes> = Vec::new();
    for (count, bytes) in runs {
        wanted.extend(std::iter::repeat_n(bytes, *count as usize));
    }
    (start..start + count).all(|at| {
        at.checked_sub(*first)
            .is_some_and(|index| wanted.get(index as usize).is_some_and(|bytes| platter.sector(at) == *bytes))
    })
}

/// Returns `records` equal records of `length` bytes as runs of sectors of `size` bytes. `bytes` is one record without
/// trailing zeros.
fn split_into_sectors(records: u32, bytes: &Bytes, length: u64, size: u64) -> Vec<Run> {
    let sectors = u32::try_from(length / size).expect("a record has few sectors");
    if sectors == 1 {
        return vec![(records, bytes.clone())];
    }
    if bytes.is_empty() {
        return vec![(records * sectors, Bytes::default())];
    }
    let mut runs: Vec<Run> = Vec::new();
    for _ in 0..records {
        for index in 0..sectors as usize {
            let from = (index * size as usize).min(bytes.len());
            let to = (from + size as usize).min(bytes.len());
            let piece = sector(&bytes[from..to]);
            match runs.last_mut() {
                Some((count, last)) if *last == piece => *count += 1,
                _ => runs.push((1, piece)),
            }
        }
    }
    runs
}

/// Returns the disks of a new world: all areas are formatted, and then the records of [`Setup::written`] are put in
/// place.
fn formatted_platters(setup: &Setup) -> Vec<Platter> {
    let fresh = |disk: &crate::setup::DiskSetup| Platter::new(disk.sector_size, disk.sectors);
    let mut platters: Vec<Platter> = setup.disks.iter().map(fresh).collect();
    // Of the `xleases` volume, only the index is written here. Its leases are resources, which follow below.
    if let Some(pool) = &setup.pool {
        let (align, sectors) = (pool.shape.geometry.align(), first_volume(pool, setup).sectors);
        let index = Write { subject: "the index", range: align..2 * align, sectors };
        crate::pool::storage::land(pool, &mut platters[usize::from(pool.xleases.disk.0)], &index);
    }
    // Writes runs of records. A record may consist of several sectors of the disk.
    let mut write = |disk: DiskId, offset: u64, geometry: Geometry, runs: &[(u32, Bytes)]| {
        let platter = &mut platters[usize::from(disk.0)];
        let size = u64::from(platter.sector_size());
        let record_size = u64::from(geometry.sector());
        let runs: Vec<Run> =
            runs.iter().flat_map(|(count, bytes)| split_into_sectors(*count, bytes, record_size, size)).collect();
        platter.write(offset / size, &runs);
    };
    for space in &setup.lockspaces {
        // Two writes format a lockspace: the second one makes its first record valid.
        let (area, commit) = init::lockspace_as(space.format, space.geometry, space.name, space.io_timeout);
        write(space.place.disk, space.place.offset, space.geometry, &area);
        write(space.place.disk, space.place.offset, space.geometry, &[(1, commit)]);
    }
    for index in &setup.indices {
        let space = setup.lockspaces[usize::from(index.lockspace.0)].name;
        // The private lease of the index is one of the resources.
        let (area, _) = init::rindex(index.geometry, space, index.place.offset, index.max_resources);
        write(index.place.disk, index.place.offset, index.geometry, &area);
    }
    for resource in setup.resources.iter().filter(|resource| !setup.is_in_slot_of_index(resource.place)) {
        let space = &setup.lockspaces[usize::from(resource.lockspace.0)];
        let area = init::resource_as(space.format, resource.geometry, space.name, resource.name, resource.num_hosts);
        write(resource.place.disk, resource.place.offset, resource.geometry, &area);
    }
    for (place, geometry, record) in &setup.written {
        write(place.disk, place.offset, *geometry, &[(1, record.clone())]);
    }
    platters
}

/// An I/O in flight, as the world shows it to its callers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct InFlight {
    pub disk: DiskId,
    pub io: IoId,
    pub host: Host,
    pub task: Task,
    /// The slot under which the engine knows the I/O.
    pub slot: Slot,
    /// When the I/O was issued.
    pub since: Instant,
    /// Whether the host or the daemon that issued the I/O is gone.
    pub ghost: bool,
    /// Whether the I/O is a write. Otherwise it is a read.
    pub write: bool,
}

/// Returns the id of a host's path. On every disk, path n belongs to host n.
pub(super) fn path_of(host: Host) -> PathId {
    PathId(host.0)
}
