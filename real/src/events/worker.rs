//! Follows a worker of a real sanlock through an acquire, by what it reads and writes (`docs/spec/paxos-lease.md`).
//!
//! An *attempt* begins with a read of the resource's whole area. If the leader names an owner, the worker reads the
//! owner's delta lease, and may wait. It then runs ballots: it writes its block with a new ballot number, reads all
//! blocks, writes its vote, and reads them again. At last it writes the leader. With compare-and-write, there are no
//! ballots: one such command replaces the leader (sanlock-5 §3).

use super::Step;
use super::transfers::Transfer;
use crate::system::notes::{FileId, Io};
use lease_core::Refusal;
use lease_core::api::{Coverage, EngineEvent, Place, ReadData, Request, TakeoverReason};
use lease_core::format::{DeltaLease, HostBlock, Leader, Name, magic};
use lease_core::numbers::{Generation, HostId, Lver};

/// No sector has more bytes. A longer read is that of an area.
const SECTOR_MAX: u64 = 4096;

/// How far an attempt has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// Before the first ballot.
    Looking,
    /// A ballot has written this block.
    Ballot(HostBlock),
    /// A ballot was aborted, or a compare-and-write has found another leader. The next has not begun.
    Aborted,
    /// The leader is being written after a ballot.
    Committing,
    /// A compare-and-write is replacing the leader with one that names this host.
    Claiming,
    Over,
}

/// One attempt to take a lease.
struct Attempt {
    place: Place,
    /// The leader that the attempt began with.
    leader: Leader,
    phase: Phase,
    /// The owner's delta lease, as it was last read.
    owner_record: Option<DeltaLease>,
    /// Whether the owner's block was read, and says RELEASED.
    is_released: bool,
    /// Whether the wait for the owner was reported.
    has_waited: bool,
    /// Why the blocks that the current ballot has read abort it, if they do.
    objection: Option<Refusal>,
}

/// What its steps have shown about the current command of a worker.
pub(super) struct Worker {
    number: u8,
    /// The request, and the connection on which it has arrived. `None`: the request is unknown.
    command: Option<(FileId, Request)>,
    attempt: Option<Attempt>,
    /// The place and the version that the command has last tried to win.
    version: Option<(Place, Lver)>,
}

impl Worker {
    pub(super) fn new(number: u8, command: Option<(FileId, Request)>) -> Worker {
        Worker { number, command, attempt: None, version: None }
    }

    pub(super) fn serve(&mut self, connection: FileId, request: &Request) {
        if self.command.as_ref().is_none_or(|(served, _)| *served != connection) {
            *self = Worker::new(self.number, Some((connection, request.clone())));
        }
    }

    /// Ends the command, so that the next request on the same connection begins a new one.
    pub(super) fn end_command(&mut self) {
        self.command = None;
    }

    /// Returns the connection of an acquire or a conversion that has tried to win a version, and the names of its
    /// lockspace and resource.
    pub(super) fn contends_for(&self) -> Option<(FileId, (Name, Name))> {
        match self.command.as_ref().filter(|_| self.version.is_some())? {
            (
                connection,
                Request::Acquire { lockspace, resource, .. } | Request::Convert { lockspace, resource, .. },
            ) => Some((*connection, (*lockspace, *resource))),
            _ => None,
        }
    }

    pub(super) fn request(&self) -> Option<&Request> {
        self.command.as_ref().map(|(_, request)| request)
    }

    /// Returns the place and the version that a command which succeeds has won. `None`: it has needed no new version.
    pub(super) fn take_version(&mut self) -> Option<(Place, Lver)> {
        self.version.take()
    }

    /// Follows a step of the worker, and appends the events that it shows. `generation_in` returns this host's
    /// generation in a lockspace.
    pub(super) fn follow(
        &mut self,
        step: &Step<'_>,
        generation_in: &dyn Fn(&Name) -> Option<Generation>,
        events: &mut Vec<EngineEvent>,
    ) {
        let (worker, is_acquire) = (self.number, matches!(self.request(), Some(Request::Acquire { .. })));
        if let Step::Collected(transfer) = step
            && transfer.data().is_some()
        {
            return self.read(transfer);
        }
        let Some(attempt) = &mut self.attempt else { return };
        match (step, attempt.phase) {
            (Step::Issued(io @ Io { written: Some(bytes), .. }), _) => {
                let tried = attempt.write(worker, io, bytes, generation_in, events);
                self.version = tried.map(|lver| (attempt.place, lver)).or(self.version);
            }
            (Step::Issued(io), Phase::Looking | Phase::Aborted) if io.length > SECTOR_MAX && attempt.begins_at(io) => {
                attempt.phase = Phase::Over;
                events.push(EngineEvent::Restarted { worker });
            }
            (Step::Sleeps { is_random: true }, Phase::Ballot(_)) => {
                attempt.phase = Phase::Aborted;
                let why = attempt.objection.take().unwrap_or(Refusal::DblockMbal);
                events.push(EngineEvent::BallotAborted { worker, why });
            }
            // A shared acquire tries again, because another host holds the lease for a short time.
            (Step::Sleeps { is_random: true }, _) => {
                attempt.phase = Phase::Over;
                events.push(EngineEvent::Coverage(Coverage::ShortHoldMet));
            }
            (Step::Sleeps { .. }, Phase::Looking) if attempt.owner_record.is_some() && !attempt.has_waited => {
                attempt.has_waited = true;
                let Leader { owner_id: owner, owner_generation: generation, .. } = attempt.leader;
                events.push(EngineEvent::OwnerWait { worker, owner, generation });
            }
            (Step::Collected(transfer), Phase::Claiming) => {
                let Leader { lver, owner_id: owner, owner_generation: generation, .. } =
                    Leader::peek(transfer.io.written.as_deref().unwrap_or_default()).1;
                attempt.phase = if transfer.error().is_none() { Phase::Over } else { Phase::Aborted };
                events.extend(transfer.error().is_none().then_some(EngineEvent::Chosen {
                    worker,
                    lver,
                    owner,
                    generation,
                }));
            }
            (Step::Collected(transfer), Phase::Committing) if transfer.error().is_none() => attempt.phase = Phase::Over,
            (Step::Collected(transfer), _) if transfer.error().is_none() || transfer.is_late => {}
            // An I/O has failed. From the vote on, this host may have become the owner, and has to undo that.
            (Step::Collected(_) | Step::TimedOut, phase) => {
                attempt.phase = Phase::Over;
                let may_own = phase == Phase::Committing || matches!(phase, Phase::Ballot(block) if is_vote(&block));
                events.extend((may_own && is_acquire).then_some(EngineEvent::Retracting));
            }
            _ => {}
        }
    }

    /// Follows a read that has succeeded.
    fn read(&mut self, transfer: &Transfer) {
        let (Some(data), Some(sector), false) = (transfer.data(), transfer.first_sector(), transfer.is_late) else {
            return;
        };
        let (magic_number, leader) = Leader::peek(&sector);
        let is_area = transfer.io.length > SECTOR_MAX;
        // This command, too, reads the whole area of a resource.
        let only_looks = matches!(self.request(), Some(Request::ReadOwners { .. }));
        match &mut self.attempt {
            Some(attempt @ Attempt { phase: Phase::Ballot(_), .. }) => attempt.objection = attempt.objection_in(data),
            _ if magic_number == magic::LEADER && is_area && !only_looks => {
                self.attempt = Some(Attempt {
                    place: transfer.place(),
                    leader,
                    phase: Phase::Looking,
                    owner_record: None,
                    is_released: false,
                    has_waited: false,
                    objection: None,
                });
            }
            Some(attempt) if magic_number == magic::DELTA => attempt.owner_record = Some(DeltaLease::peek(&sector).1),
            Some(attempt) if attempt.host_of_block(&transfer.io) == Some(attempt.leader.owner_id) => {
                attempt.is_released = HostBlock::peek(&sector).1.released();
            }
            // The ballot of another host has decided the version, and may have chosen this host.
            Some(attempt) if attempt.begins_at(&transfer.io) && leader.lver == attempt.leader.lver.next() => {
                self.version = Some((attempt.place, leader.lver));
            }
            _ => {}
        }
    }
}

/// Whether a block that a ballot writes is its vote.
fn is_vote(block: &HostBlock) -> bool {
    block.bal == block.mbal
}

impl Attempt {
    /// Whether an I/O begins at the leader.
    fn begins_at(&self, io: &Io) -> bool {
        (io.disk, io.offset) == (self.place.disk.0, self.place.offset)
    }

    fn sector_size(&self) -> u32 {
        self.leader.sector_size.max(512)
    }

    /// Returns the host at whose block an I/O begins. The leader and the request record come before the blocks.
    fn host_of_block(&self, io: &Io) -> Option<HostId> {
        let sector = io.offset.checked_sub(self.place.offset)? / u64::from(self.sector_size());
        let host = sector.checked_sub(1).filter(|host| (1..=self.leader.max_hosts).contains(host))?;
        (io.disk == self.place.disk.0).then_some(HostId(host))
    }

    /// Follows a write, and appends the events that it shows. Returns the version that it tries to win, if any.
    fn write(
        &mut self,
        worker: u8,
        io: &Io,
        bytes: &[u8],
        generation_in: &dyn Fn(&Name) -> Option<Generation>,
        events: &mut Vec<EngineEvent>,
    ) -> Option<Lver> {
        let before = std::mem::replace(&mut self.phase, Phase::Over);
        if self.begins_at(io) {
            let (magic_number, Leader { lver, owner_id: owner, owner_generation: generation, timestamp, .. }) =
                Leader::peek(bytes);
            let names_owner = magic_number == magic::LEADER && !timestamp.is_free();
            if names_owner && matches!(before, Phase::Ballot(block) if is_vote(&block)) {
                self.phase = Phase::Committing;
                events.push(EngineEvent::Chosen { worker, lver, owner, generation });
            }
            if names_owner && io.expected.is_some() && before == Phase::Looking {
                self.phase = Phase::Claiming;
                let because = self.reason(owner, generation_in(&self.leader.space_name));
                events.extend(because.map(|because| EngineEvent::Run { worker, because, lver }));
            }
            return names_owner.then_some(lver);
        }
        let (host, (_, block @ HostBlock { lver, mbal, .. })) = (self.host_of_block(io)?, HostBlock::peek(bytes));
        // Other writes of a block release the lease, or change the mode.
        if block.released() || mbal.0 == 0 || before == Phase::Over {
            return None;
        }
        self.phase = Phase::Ballot(block);
        if before == Phase::Looking {
            let because = self.reason(host, generation_in(&self.leader.space_name));
            events.extend(because.map(|because| EngineEvent::Run { worker, because, lver }));
        }
        events.extend((!is_vote(&block)).then_some(EngineEvent::Ballot { worker, lver, mbal }));
        Some(lver)
    }

    /// Returns why this host, with this id and generation, takes the lease. `None`: it has read nothing that says why.
    fn reason(&self, host: HostId, generation: Option<Generation>) -> Option<TakeoverReason> {
        let Leader { owner_id, owner_generation, timestamp, .. } = self.leader;
        Some(match &self.owner_record {
            _ if timestamp.is_free() => TakeoverReason::Free,
            None if owner_id != host => return None,
            None if generation == Some(owner_generation) => TakeoverReason::Mine,
            None => TakeoverReason::MyEarlierLife,
            Some(record) if record.timestamp.is_free() => TakeoverReason::OwnerLeft,
            Some(record) if record.owner_id != owner_id || record.owner_generation > owner_generation => {
                TakeoverReason::OwnerRejoined
            }
            Some(_) if self.is_released => TakeoverReason::Released,
            Some(_) => TakeoverReason::OwnerDead,
        })
    }

    /// Returns why the blocks in `data` abort the current ballot: the first one with a higher version, or with a higher
    /// ballot number for the same version.
    fn objection_in(&self, data: &ReadData) -> Option<Refusal> {
        let Phase::Ballot(own) = self.phase else { return None };
        let mut blocks = data.sectors(self.sector_size()).filter(|(sectors, _)| sectors.end > 2);
        blocks.find_map(|(_, bytes)| match HostBlock::peek(&bytes).1 {
            block if block.lver > own.lver => Some(Refusal::DblockLver),
            block => (block.lver == own.lver && block.mbal > own.mbal).then_some(Refusal::DblockMbal),
        })
    }
}
