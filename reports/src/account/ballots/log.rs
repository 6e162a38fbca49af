//! Keeps the recent writes to the owner record and the blocks of each classic lease, and its grants.

use crate::account::Place;
use lease_core::Refusal;
use lease_core::api::{DiskId, EngineEvent, LsId, Mode, Request, TakeoverReason, Task};
use lease_core::format::{HostBlock, Leader, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Mbal};
use model::setup::{Area, Host, ResourceIx, Setup};
use model::{Action, Event, Instant};
use sim_disk::{Completion, Ending, IoId, Landing};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The most writes, and the most grants, that are kept of one lease. A version takes five writes if no host competes.
const KEPT: usize = 512;
/// So many renewals of each host are kept. Another host has seen the oldest of them, unless it has a fault itself.
const RENEWALS: usize = 3;
/// A record lies within so many bytes at the beginning of its sector.
const RECORD_BYTES: u64 = 512;

/// When an event has happened, and its place among those of that instant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::account) struct Moment {
    pub(in crate::account) at: Instant,
    pub(in crate::account) place: Place,
}

/// A sector that takes part in ballots.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Sector {
    Record,
    Block(HostId),
}

/// A host id in one generation, as votes and records name it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Candidate {
    pub(super) id: HostId,
    pub(super) generation: Generation,
}

/// What an owner record says.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Record {
    pub(super) version: Lver,
    /// `None`: the lease is free.
    pub(super) owner: Option<Candidate>,
    pub(super) writer: Candidate,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Vote {
    pub(super) version: Lver,
    pub(super) ballot: Mbal,
    pub(super) candidate: Candidate,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Content {
    Record(Record),
    Block(HostBlock),
    /// A write has landed only in part, or with a wrong bit.
    Damaged,
}

impl Content {
    pub(super) fn record(self) -> Option<Record> {
        if let Content::Record(record) = self { Some(record) } else { None }
    }

    pub(super) fn block(self) -> Option<HostBlock> {
        if let Content::Block(block) = self { Some(block) } else { None }
    }

    /// Returns the vote in a block. `None`: the block has none, or this is no block.
    pub(super) fn vote(self) -> Option<Vote> {
        let block = self.block().filter(|block| block.bal != Mbal(0) && block.inp != HostId::NONE)?;
        let candidate = Candidate { id: block.inp, generation: block.inp2 };
        Some(Vote { version: block.lver, ballot: block.bal, candidate })
    }

    /// Whether this is a block with the mark of a host that shares the lease.
    pub(super) fn has_mark(self) -> bool {
        self.block().is_some_and(|block| block.mode.shared())
    }
}

/// The content of a sector, with the moments of the write that has put it there.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Stored {
    pub(super) content: Content,
    pub(super) issued: Moment,
    pub(super) landed: Moment,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Write {
    pub(super) host: Host,
    pub(super) sector: Sector,
    pub(super) content: Content,
    pub(super) issued: Moment,
    /// When the request began that has led to this write, or else to the hold that it ends.
    pub(super) asked: Moment,
    /// Why the host took the lease for available, if this write commits a version and the daemon has said why.
    pub(super) reason: Option<TakeoverReason>,
    /// What the write has left on the disk. `None`: it has not landed.
    pub(super) stored: Option<Stored>,
    /// What was in the sector when the write landed. `None`: it has not landed, or the sector was never written.
    pub(super) replaced: Option<Stored>,
    /// For a write into the block of another host: the longest pause among that host's last renewals.
    pub(super) silence: Option<(Instant, Instant)>,
    pub(super) fate: Fate,
}

/// What has become of a write, apart from the bytes that it has left.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Fate {
    /// When its host received an error for it.
    pub(super) failed: Option<Moment>,
    /// From when on nothing more of it could land in its sector. `None`: it is in flight, or has landed as a ghost.
    pub(super) ended: Option<Moment>,
    /// Whether it is the duplicate of a write that has succeeded.
    pub(super) is_copy: bool,
    /// Whether it has landed after its completion, or after the end of its daemon.
    pub(super) is_ghost: bool,
    /// Whether it has landed with a wrong bit.
    pub(super) is_corrupted: bool,
}

impl Write {
    /// Whether the sector said something else before this write landed. A record's writer does not count.
    pub(super) fn has_changed_meaning(&self) -> bool {
        match (self.replaced.map(|old| old.content), self.content) {
            (Some(Content::Record(old)), Content::Record(new)) => (old.version, old.owner) != (new.version, new.owner),
            (old, new) => old != Some(new),
        }
    }

    /// Returns the version and the winner that this write commits. `None`: it is no commit.
    pub(super) fn commit(&self) -> Option<(Lver, Candidate)> {
        let record = self.content.record()?;
        Some((record.version, record.owner?))
    }

    pub(super) fn landed(&self) -> Option<Moment> {
        self.stored.map(|stored| stored.landed)
    }

    /// Whether the write had been issued at a moment, and could still land.
    pub(super) fn is_in_flight_at(&self, moment: Moment) -> bool {
        self.issued < moment && [self.landed(), self.fate.ended].into_iter().flatten().all(|end| end > moment)
    }

    /// Whether the write has put a vote into a block that was for a later version already.
    pub(super) fn is_of_earlier_version(&self) -> bool {
        let before = self.replaced.and_then(|old| old.content.block());
        self.content.vote().zip(before).is_some_and(|(vote, before)| vote.version < before.lver)
    }

    /// Whether the write has landed on one that was issued after it.
    pub(super) fn is_overtaken(&self) -> bool {
        self.replaced.is_some_and(|replaced| replaced.issued > self.issued)
    }
}

/// A process has got the lease, or another mode of it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Grant {
    pub(super) host: Host,
    pub(super) version: Lver,
    pub(super) mode: Mode,
    pub(super) moment: Moment,
}

/// The recent past of one lease.
#[derive(Clone, Debug, Default)]
pub(super) struct LeaseLog {
    /// In the order in which they were issued.
    pub(super) writes: VecDeque<Write>,
    pub(super) grants: VecDeque<Grant>,
    /// The host id under which each host has last begun a ballot.
    pub(super) ids: BTreeMap<Host, HostId>,
    /// The present contents of the sectors that were written.
    platter: BTreeMap<Sector, Stored>,
    /// Whether the disk was changed in another way than by these writes, or the lease uses compare-and-write.
    is_unknown: bool,
}

impl LeaseLog {
    /// Returns what a sector contained at a moment. `None`: it had not been written.
    pub(super) fn stored_at(&self, sector: Sector, moment: Moment) -> Option<Stored> {
        let later = self.writes.iter().filter(|write| write.sector == sector && write.landed() > Some(moment));
        match later.min_by_key(|write| write.landed()) {
            Some(next) => next.replaced,
            None => self.platter.get(&sector).copied(),
        }
    }

    /// Returns the votes for a version that were on the disk at a moment, each with the host id of its block.
    pub(super) fn votes_at(&self, version: Lver, moment: Moment) -> Vec<(HostId, Vote, Stored)> {
        let mut votes = Vec::new();
        for sector in self.platter.keys() {
            if let Sector::Block(id) = *sector
                && let Some(stored) = self.stored_at(*sector, moment)
                && let Some(vote) = stored.content.vote()
                && vote.version == version
            {
                votes.push((id, vote, stored));
            }
        }
        votes
    }

    /// Returns the position of the write that was issued at a moment, or of its copy if it has one.
    fn position(&self, issued: Moment) -> Option<usize> {
        self.writes.iter().rposition(|write| write.issued == issued)
    }

    /// Notes the completion of the write that was issued at `issued`.
    fn complete(&mut self, issued: Moment, ending: Ending, has_succeeded: bool, now: Moment) {
        let Some(at) = self.position(issued) else { return };
        let write = &mut self.writes[at];
        if !has_succeeded {
            write.fate.failed = Some(now);
        }
        if ending != Ending::BEFORE_LANDING {
            write.fate.ended.get_or_insert(now);
        }
        // The copy is a write of its own.
        if ending == Ending::WITH_COPY {
            let copy =
                Write { stored: None, replaced: None, fate: Fate { is_copy: true, ..Fate::default() }, ..*write };
            self.writes.insert(at + 1, copy);
        }
    }

    /// Notes that the write that was issued at `issued` has landed on `sector`.
    fn land(&mut self, issued: Moment, sector: Sector, is_intact: bool, now: Moment) {
        let Some(write) = self.writes.iter_mut().rfind(|write| (write.issued, write.sector) == (issued, sector)) else {
            self.is_unknown = true;
            return;
        };
        // Only the padding of a torn write is left.
        if write.stored.is_some_and(|stored| stored.content == write.content) {
            return;
        }
        let content = if is_intact { write.content } else { Content::Damaged };
        let stored = Stored { content, issued, landed: now };
        let before = self.platter.insert(sector, stored);
        // A write can land in several pieces.
        if write.stored.replace(stored).is_none() {
            write.replaced = before;
        }
    }
}

/// The logs of all leases of a run.
#[derive(Clone, Debug, Default)]
pub(in crate::account) struct BallotLog {
    leases: BTreeMap<ResourceIx, LeaseLog>,
    /// For each number whose last I/O was a write to a sector of a ballot: its lease, and when it was issued.
    issued: BTreeMap<(DiskId, IoId), (ResourceIx, Moment)>,
    /// The compare-and-write that is issued next.
    compares: Option<(DiskId, IoId)>,
    /// How the last write has landed.
    landing: Option<Landing>,
    /// When a worker of each host last began a request about each lease.
    asked: BTreeMap<(Host, ResourceIx), Moment>,
    /// Those of `asked` that have had their answer.
    answered: BTreeSet<(Host, ResourceIx)>,
    /// The version for which each host began its last ballot, and why it took the lease for available.
    reasons: BTreeMap<Host, (Lver, TakeoverReason)>,
    renewals: BTreeMap<(Host, LsId), VecDeque<Instant>>,
}

impl BallotLog {
    /// Returns the log of a lease. `None`: the contents of its sectors are not known.
    pub(super) fn of(&self, lease: ResourceIx) -> Option<&LeaseLog> {
        self.leases.get(&lease).filter(|log| !log.is_unknown)
    }

    pub(in crate::account) fn follow(&mut self, setup: &Setup, now: Moment, event: &Event) {
        if let Event::ReadIssued { disk, io, .. } | Event::WriteIssued { disk, io, .. } = *event {
            self.issued.remove(&(disk, io));
        }
        match *event {
            Event::Compares { disk, io, .. } => self.compares = Some((disk, io)),
            Event::WriteIssued { host, disk, io, offset, ref bytes, .. } => {
                let is_compared = self.compares.take() == Some((disk, io));
                match sector_at(setup, disk, offset) {
                    Some((lease, _)) if is_compared => self.leases.entry(lease).or_default().is_unknown = true,
                    Some((lease, sector)) => {
                        self.issued.insert((disk, io), (lease, now));
                        self.add_write(lease, host, sector, bytes, now);
                    }
                    None => {}
                }
            }
            Event::Completed { disk, io, ending, ref completion, .. } => {
                if let Some((lease, issued)) = self.issued.get(&(disk, io))
                    && let Some(log) = self.leases.get_mut(lease)
                {
                    log.complete(*issued, ending, *completion == Completion::Written, now);
                }
            }
            Event::Vanished { disk, io } => {
                if let Some(fate) = self.fate_mut(disk, io) {
                    fate.ended.get_or_insert(now);
                }
            }
            Event::Chosen(Action::Land { landing, .. }) => self.landing = Some(landing),
            // A second client of the host is refused at once, while the request of the first goes on.
            Event::Told { result: Err(Refusal::Exists), .. } => {}
            Event::Told { host, request: Request::Acquire { ref lockspace, ref resource, .. }, .. } => {
                self.answered.extend(setup.resource_named(lockspace, resource).map(|lease| (host, lease)));
            }
            Event::ReadIssued { host, disk, offset, task: Task::Worker(_), .. } => {
                if let Some(key) = setup.resource_at(disk, offset).map(|lease| (host, lease))
                    && (self.answered.remove(&key) || !self.asked.contains_key(&key))
                {
                    self.asked.insert(key, now);
                }
            }
            Event::Landed { disk, io, offset, length, ghost, intact, .. } => {
                let landing = self.landing;
                if let Some(fate) = self.fate_mut(disk, io) {
                    fate.is_ghost = ghost;
                    match landing {
                        Some(Landing::Misdirected { .. }) => fate.ended = Some(now),
                        Some(Landing::Rotten { .. }) => fate.is_corrupted = true,
                        _ => {}
                    }
                }
                // A torn write takes effect when the part with its record lands.
                let intact = match landing {
                    Some(Landing::TornTail { bytes }) if bytes >= RECORD_BYTES => return,
                    Some(Landing::Torn { bytes }) if bytes >= RECORD_BYTES => true,
                    _ => intact,
                };
                let Some((lease, sector)) = sector_at(setup, disk, offset) else { return };
                let log = self.leases.entry(lease).or_default();
                let is_one_sector = length <= u64::from(setup.resource(lease).geometry.sector());
                match self.issued.get(&(disk, io)) {
                    Some((_, issued)) if is_one_sector => log.land(*issued, sector, intact, now),
                    _ => log.is_unknown = true,
                }
            }
            Event::Engine { host, event: EngineEvent::Run { because, lver, .. } } => {
                self.reasons.insert(host, (lver, because));
            }
            Event::Engine { host, event: EngineEvent::Renewed { lockspace, .. } } => {
                let times = self.renewals.entry((host, lockspace)).or_default();
                times.push_front(now.at);
                times.truncate(RENEWALS);
            }
            Event::UseBegins { host, resource, lver, mode, .. }
            | Event::UseChanges { host, resource, lver, mode, .. } => {
                let grants = &mut self.leases.entry(resource).or_default().grants;
                push_within_limit(grants, Grant { host, version: lver, mode, moment: now }, |_| false);
            }
            Event::MediumChanged { disk } => {
                for (number, lease) in (0..).zip(&setup.resources) {
                    if lease.place.disk == disk {
                        self.leases.entry(ResourceIx(number)).or_default().is_unknown = true;
                    }
                }
            }
            Event::Overwritten { resource, .. } => {
                self.leases.remove(&resource);
            }
            _ => {}
        }
    }

    /// Returns the fate of the write with this number. `None`: it takes no part in ballots.
    fn fate_mut(&mut self, disk: DiskId, io: IoId) -> Option<&mut Fate> {
        let (lease, issued) = self.issued.get(&(disk, io))?;
        let log = self.leases.get_mut(lease)?;
        let at = log.position(*issued)?;
        Some(&mut log.writes[at].fate)
    }

    fn longest_silence(&self, host: Host, now: Instant) -> Option<(Instant, Instant)> {
        let own = self.renewals.iter().filter(|((it, _), _)| *it == host);
        let pauses =
            own.flat_map(|(_, times)| times.iter().copied().zip([now].into_iter().chain(times.iter().copied())));
        pauses.max_by_key(|(from, to)| to.micros_since(*from))
    }

    fn add_write(&mut self, lease: ResourceIx, host: Host, sector: Sector, bytes: &[u8], now: Moment) {
        let content = decode(sector, bytes);
        let asked = self.asked.get(&(host, lease)).copied().unwrap_or(now);
        let mut voters = self.leases.get(&lease).into_iter().flat_map(|log| &log.ids);
        let other = voters.find(|(voter, id)| **voter != host && sector == Sector::Block(**id));
        let silence = other.and_then(|(other, _)| self.longest_silence(*other, now.at));
        let mut write = Write {
            host,
            sector,
            content,
            issued: now,
            asked,
            reason: None,
            stored: None,
            replaced: None,
            silence,
            fate: Fate::default(),
        };
        if let (Some((version, _)), Some((begun, reason))) = (write.commit(), self.reasons.get(&host))
            && version == *begun
        {
            write.reason = Some(*reason);
        }
        let log = self.leases.entry(lease).or_default();
        // A host that writes into the block of another one writes zeros.
        if let (Sector::Block(id), Some(block)) = (sector, content.block())
            && block.mbal != Mbal(0)
        {
            log.ids.insert(host, id);
        }
        // A late write can block the lease for thousands of ballots.
        let still_acts = |old: &Write| {
            old.is_overtaken() && log.platter.get(&old.sector).is_some_and(|stored| stored.issued == old.issued)
        };
        push_within_limit(&mut log.writes, write, still_acts);
    }
}

/// Returns the lease and its sector at a byte of a disk. `None`: that sector takes no part in ballots.
fn sector_at(setup: &Setup, disk: DiskId, offset: u64) -> Option<(ResourceIx, Sector)> {
    match setup.record_at(disk, offset)? {
        (Area::Resource(lease), SectorKind::Leader) => Some((lease, Sector::Record)),
        (Area::Resource(lease), SectorKind::HostBlock(id)) => Some((lease, Sector::Block(id))),
        _ => None,
    }
}

fn decode(sector: Sector, bytes: &[u8]) -> Content {
    if sector != Sector::Record {
        return Content::Block(HostBlock::peek(bytes).1);
    }
    let (_, leader) = Leader::peek(bytes);
    let named = Candidate { id: leader.owner_id, generation: leader.owner_generation };
    let owner = if leader.timestamp.is_free() { None } else { Some(named) };
    let writer = Candidate { id: leader.write_id, generation: leader.write_generation };
    Content::Record(Record { version: leader.lver, owner, writer })
}

fn push_within_limit<T>(list: &mut VecDeque<T>, item: T, should_stay: impl Fn(&T) -> bool) {
    if list.len() == KEPT {
        list.remove(list.iter().position(|old| !should_stay(old)).unwrap_or(0));
    }
    list.push_back(item);
}
