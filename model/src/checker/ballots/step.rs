//! The steps of one host: which are possible, what they read, and their results. Each is computed only once.
//!
//! A read samples sectors and a write lands, and either may complete later. A result has the versions that the step has
//! chosen and granted, and the situations that it has reached.

use super::host::{self, BallotHost, Effects, FlightOp, NOON, Position, Target};
use super::parts::{HostPart, Looks, Scratch, StepKey, Stepped};
use super::{BLOCKS, Ballots, Kind, LEADER, NO_PART, NOWHERE, PARTS};
use crate::checker::faults::PlannedFault;
use crate::checker::intern::content_hash;
use crate::checker::panics::catch_quietly;
use crate::checker::plan::BrokenDisk;
use crate::checker::search::panic_message;
use crate::few::SortFew as _;
use lease_core::api::{Input, IoResult, Mode, errno};
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::Generation;
use std::sync::Arc;

/// The error of a late write that has not landed: EIO.
pub(super) const EIO: u16 = 5;

impl Ballots {
    /// Returns what may happen to the host with index `me`, as far as that depends only on the host. The list is sorted.
    pub(super) fn possible_steps(&self, host: &BallotHost, me: u8) -> Vec<Kind> {
        let mut kinds = Vec::new();
        let late = host.late_write();
        let may_tear = |flight: &host::Flight| {
            self.plan.torn_blocks && matches!(flight.op, FlightOp::Write(Position::Block(_), ..))
        };
        // Damage from outside, beyond the fault model.
        match self.plan.broken {
            Some(BrokenDisk::ErasedBlocks) => kinds.push(Kind::Erase),
            Some(BrokenDisk::Initialised) => kinds.extend([Kind::Erase, Kind::Initialise]),
            _ => {}
        }
        // A host that is down can only join again, and its ghost write may land.
        if host.engine.is_none() {
            if let Some(ghost) = late {
                kinds.push(Kind::LateLands);
                kinds.extend(may_tear(ghost).then_some(Kind::LateTorn));
            }
            kinds.push(Kind::Rejoin);
            kinds.sort_few();
            return kinds;
        }
        // The I/Os for which a task waits. A write may become late, through a crash or a timeout.
        for (index, flight) in host.flights.iter().enumerate().filter(|(_, flight)| !flight.late) {
            kinds.push(Kind::Io(index as u8));
            if self.plan.broken == Some(BrokenDisk::LosesWrites) && matches!(flight.op, FlightOp::Write(..)) {
                kinds.push(Kind::Lose(index as u8));
            }
            self.add_io_faults(host, index as u8, &mut kinds);
        }
        // The late write ends. A ghost cannot fail, because no daemon would receive the error.
        if let Some(flight) = late {
            kinds.push(Kind::LateLands);
            kinds.extend((!flight.is_ghost()).then_some(Kind::LateFails));
            kinds.extend(may_tear(flight).then_some(Kind::LateTorn));
        }
        // The wake-up of a task that awaits an I/O is its timeout, which is handled above.
        for (index, (task, _)) in host.wakes.iter().enumerate() {
            if !host.awaits_io(*task) {
                kinds.push(Kind::Wake(index as u8));
            }
        }
        if host.client.is_holding() {
            kinds.push(Kind::Release);
        }
        if host.may_ask() && !self.context.asks_at_once() {
            kinds.push(Kind::Ask);
        }
        self.add_sharing_steps(host, &mut kinds);
        self.add_pieces_and_silence(host, me, &mut kinds);
        kinds.push(Kind::Crash);
        kinds.sort_few();
        kinds
    }

    /// Returns what a step of a host reads apart from the host itself.
    pub(super) fn looks(&self, host: &BallotHost, kind: Kind) -> Looks {
        let leader = Looks { sector: Some(LEADER as u8), ..Looks::default() };
        let op = match kind {
            Kind::Io(index) | Kind::Sample(index) | Kind::LandsAndFails(index) => &host.flights[usize::from(index)].op,
            Kind::LateLands => &host.late_write().expect("it is under way").op,
            Kind::LandsAndTimesOut(_) => return leader,
            Kind::Piece(place) => return Looks { sector: Some(place), ..Looks::default() },
            _ => return Looks::default(),
        };
        let lives = self.needs_lives(op);
        let (target, sampled) = match op {
            FlightOp::Read(target, sampled) => (target, sampled),
            FlightOp::Pieces(..) => return Looks { blocks: true, lives, ..leader },
            FlightOp::Swap(_, None) => return leader,
            FlightOp::Swap(..) | FlightOp::Write(..) => return Looks::default(),
        };
        let reads_all_at_once = matches!(kind, Kind::Io(_)) && self.context.eager;
        // A read of the area samples the leader first and then the blocks. Other reads sample everything at once.
        match (target, sampled.len()) {
            // When a read of the area completes, the engine needs to know which hosts are alive.
            (Target::Area, 0) => Looks {
                sector: Some(LEADER as u8),
                blocks: reads_all_at_once,
                lives: reads_all_at_once,
                ..Looks::default()
            },
            (Target::Area, 1) => Looks { blocks: true, lives: true, ..Looks::default() },
            (Target::Area, _) => Looks { lives: true, ..Looks::default() },
            (Target::Blocks, 0) => Looks { blocks: true, ..Looks::default() },
            (Target::Sector(position), 0) => {
                Looks { sector: Some(Ballots::place(*position) as u8), lives, ..Looks::default() }
            }
            (Target::Delta(other), 0) => Looks { delta: Some(*other), lives, ..Looks::default() },
            _ => Looks { lives, ..Looks::default() },
        }
    }

    /// Whether the engine needs to know which hosts are alive when this I/O completes. It judges an owner by what it
    /// knows after the read of the area, and a sharer after the read of its block or of its delta lease.
    fn needs_lives(&self, op: &FlightOp) -> bool {
        match op {
            FlightOp::Read(Target::Area, _) | FlightOp::Pieces(Target::Area, _) => true,
            FlightOp::Read(Target::Sector(Position::Block(_)) | Target::Delta(_), _) => self.context.has_marks,
            _ => false,
        }
    }

    /// Returns the ids of the sectors and the generations that a step reads, for the key under which its result is
    /// remembered. Index 0 has the single sector, or the generation in a delta lease. The blocks follow. The last index
    /// has the `life` of all hosts, one byte each, with the first host in the highest.
    fn looks_at(&self, parts: &[u32; PARTS], looks: Looks) -> [u32; BLOCKS + 1] {
        let mut looks_at = [NO_PART; BLOCKS + 1];
        if let Some(place) = looks.sector {
            looks_at[0] = parts[usize::from(place)];
        }
        if looks.blocks {
            for (to, from) in looks_at[1..].iter_mut().zip(BLOCKS..BLOCKS + self.host_count()) {
                *to = parts[from];
            }
        }
        if let Some(other) = looks.delta {
            looks_at[0] = self.hosts.get(parts[usize::from(other)]).life >> 1;
        }
        if looks.lives {
            looks_at[BLOCKS] = self.hosts_of(parts).fold(0, |lives, part| lives << 8 | part.life);
        }
        looks_at
    }

    /// Returns the result of a step of a host in a row. Computes it only if it is not remembered.
    pub(super) fn step_result(
        &self,
        parts: &[u32; PARTS],
        host: u8,
        kind: Kind,
        looks: Looks,
        scratch: &mut Scratch,
    ) -> Stepped {
        let key = StepKey { host: parts[usize::from(host)], kind, looks_at: self.looks_at(parts, looks) };
        self.steps.get_or_lately(&mut scratch.steps, key, |key| self.compute_step(key))
    }

    /// Computes the step that the key describes. A panic of the engine becomes its result. Also notes the faults of
    /// the step, and the situations that it has reached.
    fn compute_step(&self, key: &StepKey) -> Stepped {
        let part = self.hosts.get(key.host);
        self.note_faults(&part.host, key.kind);
        let mut host = part.host.as_ref().clone();
        let mut effects = Effects::default();
        let landed = match self.catch_panic(|| self.execute_step(&mut host, part.me, key, &mut effects)) {
            Ok(landed) => landed,
            Err(panicked) => return panicked,
        };
        self.note_situations(key.kind, &mut effects);
        // A host draws the same conclusion from many different contents of the disk. So `settle` runs only once for
        // each conclusion.
        let conclusion = content_hash(&(part.me, &host, &effects, &landed));
        self.settled.get_or(conclusion, |_| self.settle(part, host, effects, landed, key.kind))
    }

    /// Notes the faults that happen when `host` takes this step.
    fn note_faults(&self, host: &BallotHost, kind: Kind) {
        let lands_after_rejoin = matches!(kind, Kind::LateLands | Kind::LateTorn)
            && host.engine.is_some()
            && host.late_write().is_some_and(host::Flight::is_ghost);
        let breaks_promise = lands_after_rejoin || matches!(kind, Kind::Lose(_) | Kind::Erase | Kind::Initialise);
        self.happened.note_if(PlannedFault::Crash, kind.is_crash());
        self.happened.note_if(PlannedFault::LateWrite, kind.is_late());
        self.happened.note_if(PlannedFault::TornBlock, kind == Kind::LateTorn);
        self.happened.note_if(PlannedFault::Error, kind.is_error());
        self.happened.note_if(PlannedFault::SilentHost, kind == Kind::FallSilent);
        self.happened.note_if(PlannedFault::BrokenDisk, breaks_promise);
    }

    /// Runs code of the engine. If the engine panics, returns as the error a step result with the id of the message in
    /// place of the host.
    fn catch_panic<T>(&self, run: impl FnOnce() -> T) -> Result<T, Stepped> {
        catch_quietly(run).map_err(|panic| {
            let host = self.panics.id(panic_message(&*panic));
            Stepped { host, place: NOWHERE, panicked: true, ..Stepped::default() }
        })
    }

    /// Completes a step of the host `part` with what follows at once, notes the situations that this reaches, and
    /// interns the result. `landed` is the sector that the step has written. A panic of the engine becomes the result.
    fn settle(
        &self,
        part: &HostPart,
        mut host: BallotHost,
        mut effects: Effects,
        landed: Option<(Position, Sector)>,
        kind: Kind,
    ) -> Stepped {
        let settled = self.catch_panic(|| {
            self.context.settle(&mut host, &mut effects);
            // The world would hand the engine sectors that it has not read.
            assert!(
                !effects.is_irregular,
                "an I/O has another length or disk than a ballot needs, or a reply does not fit its request"
            );
            effects.unsafe_share = self.context.try_second_sharer(&host, part.me);
        });
        if let Err(panicked) = settled {
            return panicked;
        }
        self.note_situations(kind, &mut effects);
        // With `NOWHERE`, the id of the sector is never read.
        let (place, sector) = landed.map_or((NOWHERE, 0), |(position, sector): (Position, Sector)| {
            (Ballots::place(position) as u8, self.intern_sector(position, sector))
        });
        let effects = u16::try_from(self.effects.id(effects)).expect("few things can be chosen and granted");
        Stepped {
            host: self.intern_host_after(part.me, host, Some(&part.host)),
            sector,
            place,
            panicked: false,
            effects,
        }
    }

    /// Executes the step in `key` on `host`, whose index is `me`, and adds what the engine reports to `effects`.
    /// Returns the sector that the step has written, if there is one.
    fn execute_step(
        &self,
        host: &mut BallotHost,
        me: u8,
        key: &StepKey,
        effects: &mut Effects,
    ) -> Option<(Position, Sector)> {
        let context = &self.context;
        let late_index =
            |host: &BallotHost| host.flights.iter().position(|flight| flight.late).expect("it is under way");
        match key.kind {
            Kind::Io(index) => return self.advance_io(host, usize::from(index), key, effects),
            Kind::Sample(index) => {
                let FlightOp::Read(_, sampled) = &mut host.flights[usize::from(index)].op else {
                    unreachable!("only reads are sampled")
                };
                sampled.push(self.sectors.get(key.looks_at[0]).sector.clone());
            }
            Kind::Piece(place) => self.sample_piece(host, place, key),
            Kind::Fails(index)
            | Kind::LandsAndFails(index)
            | Kind::Short(index)
            | Kind::TornTail(index)
            | Kind::TornHead(index)
            | Kind::Strays(index)
            | Kind::LeavesCopy(index) => return self.end_with_fault(host, index, key, effects),
            Kind::ReadTimesOut(wake) => self.time_out_read(host, wake, effects),
            Kind::Wake(index) | Kind::TimeOut(index) | Kind::LandsAndTimesOut(index) => {
                let (task, at) = host.wakes.remove(usize::from(index));
                let mut wrote = None;
                // If the task awaits an I/O, the wake-up is its timeout, and the I/O becomes late.
                if let Some(flight) = host.flights.iter_mut().find(|flight| flight.task == task && !flight.late) {
                    flight.late = true;
                    if let Kind::LandsAndTimesOut(_) = key.kind {
                        wrote = self.take_effect(&mut flight.op, key);
                    }
                }
                context.feed(host, host::wake_time(at), Input::Wake { task }, effects);
                return wrote;
            }
            Kind::LateLands | Kind::LateTorn | Kind::LateFails => {
                let mut flight = host.flights.remove(late_index(host));
                let ghost = flight.is_ghost();
                let result = if key.kind == Kind::LateFails { IoResult::Failed(EIO) } else { IoResult::Written };
                // Only the daemon that issued the write receives its result.
                if host.engine.is_some() && !ghost {
                    context.feed(host, NOON, Input::IoDone { slot: flight.slot, result }, effects);
                }
                // A write that had landed before its timeout does not land again.
                return match key.kind {
                    Kind::LateLands => self.take_effect(&mut flight.op, key),
                    Kind::LateTorn => {
                        self.take_effect(&mut flight.op, key).map(|(position, _)| (position, torn_block()))
                    }
                    _ => None,
                };
            }
            Kind::Ask => context.ask(host, Mode::Exclusive, effects),
            Kind::AskShared => context.ask(host, Mode::Shared, effects),
            Kind::Convert => context.convert(host, effects),
            Kind::FallSilent => host.engine = None,
            Kind::Release => context.release(host, effects),
            // `None`: no write stays in flight.
            Kind::Crash => host.crash(None),
            Kind::CrashWithGhost(index) => host.crash(Some(usize::from(index))),
            Kind::Rejoin => {
                // Within the fault model, a ghost write has ended before its host joins again.
                let mut flights = std::mem::take(&mut host.flights);
                flights.retain(|_| self.io_faults.contains(sim_disk::IoFault::LateGhost));
                *host = BallotHost { flights, ..context.joined_host(me, host.generation.next(), host.acquires) };
            }
            Kind::Lose(index) => {
                // The engine learns of a success, but no sector changes.
                let flight = host.flights.remove(usize::from(index));
                context.feed(host, NOON, Input::IoDone { slot: flight.slot, result: IoResult::Written }, effects);
            }
            Kind::Erase => return Some((Position::Block(me), Sector::Zero)),
            Kind::Initialise => return Some((Position::Leader, Sector::Leader(context.fresh_leader()))),
        }
        None
    }

    /// Executes the next step of an I/O: a write lands, a read samples sectors, or the I/O completes and the engine
    /// receives the result. With the reduction `completion`, an I/O completes in the step in which it has taken full
    /// effect. Returns the sector that the step has written, if there is one.
    fn advance_io(
        &self,
        host: &mut BallotHost,
        index: usize,
        key: &StepKey,
        effects: &mut Effects,
    ) -> Option<(Position, Sector)> {
        let completes_at_once = self.plan.reductions.completion;
        let sector = |id: u32| self.sectors.get(id).sector.clone();
        let blocks = || key.looks_at[1..BLOCKS].iter().filter(|id| **id != NO_PART).map(|id| sector(*id));
        let mut wrote = None;
        let mut data = None;
        let flight = &mut host.flights[index];
        match &mut flight.op {
            // Most steps read the whole area at once. They need no copies of the sectors.
            FlightOp::Read(target @ (Target::Area | Target::Blocks), sampled)
                if completes_at_once && sampled.is_empty() && (self.context.eager || *target == Target::Blocks) =>
            {
                let bytes =
                    |id: &u32| if *id == NO_PART { Arc::default() } else { self.sectors.get(*id).bytes.clone() };
                data = Some(self.context.read_data(*target, key.looks_at[..=self.host_count()].iter().map(bytes)));
            }
            op @ (FlightOp::Write(..) | FlightOp::Swap(..)) => {
                if op.may_land() {
                    wrote = self.take_effect(op, key);
                    if !completes_at_once {
                        return wrote;
                    }
                }
            }
            FlightOp::Pieces(_, pieces) => {
                if self.sample_rest(pieces, key) && !completes_at_once {
                    return None;
                }
            }
            FlightOp::Read(target, sampled) => {
                // Samples the next part. `key.looks_at` has the ids of the sectors: see `Ballots::looks_at`.
                let sampled_count = sampled.len();
                match target {
                    Target::Area if sampled_count == 0 => {
                        sampled.push(sector(key.looks_at[0]));
                        if !self.context.eager {
                            return None;
                        }
                        sampled.extend(blocks());
                    }
                    Target::Area if sampled_count == 1 => sampled.extend(blocks()),
                    Target::Blocks if sampled_count == 0 => {
                        // A ballot ignores the leader, so zeros take its place.
                        sampled.push(Sector::Zero);
                        sampled.extend(blocks());
                    }
                    Target::Sector(_) if sampled_count == 0 => sampled.push(sector(key.looks_at[0])),
                    Target::Delta(other) if sampled_count == 0 => {
                        let lease = self.context.delta_lease(*other, Generation(u64::from(key.looks_at[0])));
                        sampled.push(Sector::Delta { lease, bitmap: Box::new(lease_core::format::Bitmap::EMPTY) });
                    }
                    _ => {}
                }
                if !completes_at_once && sampled.len() != sampled_count {
                    return None;
                }
            }
        }
        // The I/O completes.
        let flight = host.flights.remove(index);
        let result = match &flight.op {
            FlightOp::Swap(_, Some(false)) => IoResult::Failed(errno::MISCOMPARE),
            FlightOp::Write(..) | FlightOp::Swap(..) => IoResult::Written,
            FlightOp::Pieces(target, pieces) => {
                IoResult::Read(self.context.read_data(*target, pieces.iter().map(|(_, sector)| sector.encode())))
            }
            FlightOp::Read(target, sampled) => IoResult::Read(
                data.unwrap_or_else(|| self.context.read_data(*target, sampled.iter().map(Sector::encode))),
            ),
        };
        let needs_lives = self.needs_lives(&flight.op);
        if needs_lives {
            // The engine needs to know which hosts are alive. Each has one byte: its generation, and in the lowest bit
            // whether it is up.
            let lives = key.looks_at[BLOCKS];
            let observed: Vec<_> = (0..self.host_count())
                .map(|other| {
                    let life = lives >> (8 * (self.host_count() - 1 - other));
                    (self.context.delta_lease(other as u8, Generation(u64::from(life >> 1 & 0x7f))), life & 1 == 1)
                })
                .collect();
            self.context.assume_observed(host, &observed);
        }
        self.context.feed(host, NOON, Input::IoDone { slot: flight.slot, result }, effects);
        if needs_lives {
            // Removes the observations again, so that they do not become part of the state.
            self.context.assume_observed(host, &[]);
        }
        wrote
    }
}

/// Returns the content of a block after a torn write. It is neither the old nor the new content, and its checksum is
/// wrong. Engines can only see that it is damaged.
fn torn_block() -> Sector {
    let mut bytes = HostBlock { flags: HostBlock::RELEASED, ..HostBlock::default() }.sector().to_vec();
    bytes[0] ^= 0xff;
    Sector::Other(Arc::from(bytes))
}
