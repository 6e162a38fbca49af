//! The steps of the safety arguments (docs/internals/safety.md), each tested when a host takes it.
//!
//! A *misstep* is a write, a conclusion or a grant that the host's own reads and waits do not justify. It does harm only
//! if another host acts at the wrong moment, which few runs have. So these checks do not wait for the harm. They follow
//! the bytes and times of each daemon's I/O, which a real sanlock shows as the engine does.

mod actor;
mod ballot;
mod host_ids;
mod leases;
mod records;
mod sightings;
mod takeover;
mod watchdog;

use super::EventContext;
use super::facts::Area;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::mishaps::Mishaps;
use super::violation::{Verdict, Violation};
use super::watchdog::Watchdogs;
use super::written::DecodedWrite;
use crate::event::Event;
use crate::excuse::Excused;
use crate::instant::Instant;
use crate::setup::{DEFAULT_IO_TIMEOUT, Host, LockspaceIx, ResourceIx, Setup};
use actor::Actor;
use host_ids::OwnRecord;
use lease_core::Refusal;
use lease_core::api::{DiskId, EngineEvent, Mode, PreviousRun, Slot, Task};
use lease_core::format::SectorKind;
use lease_core::numbers::{HostId, Span, Time};
use lease_core::profile::{Original, Profile};
use leases::Lease;
use records::{Block, Leader, Owner, Record, Sectors};
use sightings::Sightings;
use sim_disk::{Completion, Run};
use takeover::Look;

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::ReadIssued,
    Kind::WriteIssued,
    Kind::Completed,
    Kind::Engine,
    Kind::UseBegins,
    Kind::UseChanges,
    Kind::Tested,
    Kind::DaemonUp,
    Kind::WdmdUp,
]);

/// Returns from the check with a misstep of the actor, unless the condition holds.
macro_rules! require {
    ($actor:expr, $holds:expr, $symptom:expr, $($does:tt)+) => {
        let holds: bool = $holds;
        if !holds {
            return $actor.misstep($symptom, format_args!($($does)+));
        }
    };
}
use require;

/// Returns the longest time of an I/O that has not timed out. A thread may notice its time-out 50 ms late.
fn limit(io_timeout: u64) -> Span {
    Span::from_millis(io_timeout * 1_000 + 51)
}

/// An I/O of a thread. Offset and length are in bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Issued {
    slot: Slot,
    disk: DiskId,
    offset: u64,
    length: u64,
    is_write: bool,
    at: Instant,
    /// `at` on the host's clock.
    clock: Time,
}

impl Issued {
    fn is_within(&self, io_timeout: u64, actor: &Actor<'_>) -> bool {
        actor.now.since(self.clock) <= limit(io_timeout)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Thread {
    task: Task,
    /// The latest I/O, while it is in flight. A thread has given up its earlier ones, and learns nothing from them.
    awaits: Option<Issued>,
    own_record: OwnRecord,
    /// The record of another host that a worker has read last.
    other_record: Option<Record>,
    look: Option<Look>,
    /// The other hosts whose blocks said SHARED in that look.
    sharers: Vec<Owner>,
}

/// What one daemon knows.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Daemon {
    is_first_since_boot: bool,
    /// A new wdmd knows nothing of the daemon's lockspaces.
    has_lost_wdmd: bool,
    /// The host ids that it has claimed.
    claimed: Vec<(LockspaceIx, HostId)>,
    threads: Vec<Thread>,
    /// By lockspace.
    sightings: Vec<Sightings>,
    /// Ordered by resource.
    leases: Vec<Lease>,
}

/// The parts of the history that these checks use.
pub(super) struct Others<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) mishaps: &'a Mishaps,
    pub(super) watchdogs: &'a Watchdogs,
    pub(super) excused: &'a mut Excused,
}

impl Others<'_> {
    #[inline(always)]
    fn actor<'a>(&'a mut self, host: Host, area: Area, context: &EventContext<'a>) -> Actor<'a> {
        let (EventContext { at, facts, .. }, Others { ledger, mishaps, .. }) = (context, &*self);
        Actor { host, area, at: *at, now: facts.now(host, *at), ledger, facts, mishaps, excused: self.excused }
    }
}

/// The default judges no step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Steps {
    /// By host.
    daemons: Vec<Daemon>,
    /// Whether a host is a mutant, or lacks a behaviour of `hardened`. Such a run is there to show the harm of that, so
    /// a misstep does not end it.
    is_broken_on_purpose: bool,
    /// The first misstep of such a run.
    postponed: Option<Box<Violation>>,
}

impl Steps {
    pub(super) fn new(setup: &Setup) -> Steps {
        let is_broken_on_purpose = setup.hosts.iter().map(|host| &host.config.profile).any(|profile| {
            let whole = Profile { formats: profile.formats, ..Profile::HARDENED };
            profile.is_mutated() || profile.original == Original::Hardened && *profile != whole
        });
        Steps { daemons: vec![Daemon::default(); setup.hosts.len()], is_broken_on_purpose, postponed: None }
    }

    /// Returns the postponed misstep, at the end of a run.
    pub(super) fn check_quiescent(&mut self) -> Verdict {
        self.postponed.take().map_or(Ok(()), Err)
    }

    /// Call this before the ledger follows the event.
    #[inline(always)]
    pub(super) fn on_event(&mut self, context: &EventContext<'_>, others: Others<'_>) -> Verdict {
        let Some(host) = context.event.host() else { return Ok(()) };
        let Some(daemon) = self.daemons.get_mut(usize::from(host.0)) else { return Ok(()) };
        match daemon.on_event(host, context, others) {
            Err(misstep) if self.is_broken_on_purpose => {
                self.postponed.get_or_insert(misstep);
                Ok(())
            }
            verdict => verdict,
        }
    }
}

impl Daemon {
    #[inline(always)]
    fn on_event(&mut self, host: Host, context: &EventContext<'_>, mut others: Others<'_>) -> Verdict {
        let (EventContext { at, event, facts, .. }, ledger) = (context, others.ledger);
        match **event {
            Event::DaemonUp { last_life, .. } => {
                let sightings = vec![Sightings::default(); facts.setup.lockspaces.len()];
                *self = Daemon { is_first_since_boot: last_life == PreviousRun::Gone, sightings, ..Daemon::default() };
            }
            Event::WdmdUp { .. } => self.has_lost_wdmd = true,
            Event::ReadIssued { task, slot, disk, offset, length, .. } => {
                let read = Issued { slot, disk, offset, length, is_write: false, at: *at, clock: facts.now(host, *at) };
                thread(&mut self.threads, task).awaits = Some(read);
            }
            Event::WriteIssued { task, slot, disk, offset, length, ref bytes, .. } => {
                let write = Issued { slot, disk, offset, length, is_write: true, at: *at, clock: facts.now(host, *at) };
                thread(&mut self.threads, task).awaits = Some(write);
                if let Some(written @ DecodedWrite { role: Some(role), .. }) = &context.written {
                    return self.check_write(written, role.kind, bytes, &mut others.actor(host, role.area, context));
                }
            }
            Event::Completed { slot, ref completion, .. } => {
                let mut threads = self.threads.iter_mut().enumerate();
                let ended = threads.find_map(|(index, it)| Some((index, it.awaits.take_if(|io| io.slot == slot)?)));
                let Some((index, io)) = ended else { return Ok(()) };
                let Some((area, kind)) = facts.setup.record_at(io.disk, io.offset) else { return Ok(()) };
                match (completion, area) {
                    (Completion::Read(runs), _) => self.note_read(index, io, runs, &others.actor(host, area, context)),
                    (Completion::Written, Area::Resource(resource)) => {
                        lease(&mut self.leases, resource).note_written(kind, self.threads[index].task)
                    }
                    (Completion::Written, _) => self.threads[index].own_record.note_written(facts.now(host, *at)),
                    _ => {}
                }
            }
            Event::Engine {
                event: EngineEvent::JoinFailed { lockspace, .. } | EngineEvent::Left { lockspace, .. },
                ..
            } => {
                self.threads.retain(|thread| thread.task != Task::Lockspace(lockspace));
            }
            Event::Engine {
                event:
                    event @ (EngineEvent::Joined { lockspace, .. }
                    | EngineEvent::Renewed { lockspace, .. }
                    | EngineEvent::RenewalFailed { lockspace, why: Refusal::AioTimeout }
                    | EngineEvent::Cleared { lockspace }),
                ..
            } => {
                let Some(own) = ledger.instance_of(host, lockspace) else { return Ok(()) };
                let actor = &mut others.actor(host, Area::Lockspace(own.lockspace), context);
                let thread = thread(&mut self.threads, Task::Lockspace(lockspace));
                return match event {
                    EngineEvent::Joined { .. } => thread.own_record.check_join(own, actor),
                    EngineEvent::Renewed { timestamp, .. } => thread.own_record.check_renewed(timestamp.0, own, actor),
                    EngineEvent::Cleared { .. } => host_ids::check_no_users(own, actor),
                    _ => thread.awaits.map_or(Ok(()), |io| host_ids::check_time_out(&io, own, actor)),
                };
            }
            Event::UseBegins { resource, lver, mode, .. }
            | Event::UseChanges { resource, lver, mode: mode @ Mode::Exclusive, .. } => {
                let actor = &mut others.actor(host, Area::Resource(resource), context);
                let sightings = &self.sightings[usize::from(actor.lockspace().0)];
                return lease(&mut self.leases, resource).check_grant(lver, mode, sightings, actor);
            }
            Event::Tested { failing: None, .. } if !self.has_lost_wdmd && others.watchdogs.is_certain(host, *at) => {
                for own in ledger.host(host).instances.iter().filter(|own| own.claims_host_id()) {
                    let expiry = own.id.and_then(|id| others.watchdogs.expiry(host, id));
                    watchdog::check_feeding(
                        expiry,
                        own,
                        &mut others.actor(host, Area::Lockspace(own.lockspace), context),
                    )?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    #[inline(never)]
    fn note_read(&mut self, thread: usize, read: Issued, runs: &[Run], actor: &Actor<'_>) {
        let (thread, (place, geometry)) = (&mut self.threads[thread], actor.facts.setup.bounds(actor.area));
        let size = geometry.sector().ilog2();
        let shift = size.saturating_sub(actor.facts.disks[usize::from(read.disk.0)].sector_size().ilog2());
        let first = (read.offset - place.offset) >> size;
        let sectors = Sectors { runs, first, end: first + (read.length >> size), shift };
        match actor.area {
            Area::Resource(resource) => lease(&mut self.leases, resource).note_read(sectors, thread, actor),
            Area::Lockspace(lockspace) => {
                let own = actor.instance();
                let io_timeout = own.map_or(DEFAULT_IO_TIMEOUT, |own| own.io_timeout);
                self.sightings[usize::from(lockspace.0)].note_read(sectors, &read, io_timeout, actor);
                match (thread.task, own) {
                    (Task::Lockspace(_), Some(own)) => thread.own_record.note_read(sectors, read, own, actor),
                    _ => thread.other_record = sectors.get(first).map(Record::of),
                }
            }
        }
    }

    #[inline(never)]
    fn check_write(
        &mut self,
        written: &DecodedWrite,
        kind: SectorKind,
        bytes: &[u8],
        actor: &mut Actor<'_>,
    ) -> Verdict {
        let thread = thread(&mut self.threads, written.task);
        let sightings = &mut self.sightings[usize::from(actor.lockspace().0)];
        match (actor.area, kind, written.task) {
            (Area::Lockspace(lockspace), SectorKind::Delta(id), Task::Lockspace(of)) => {
                let Some(own) = actor.ledger.instance_of(actor.host, of) else { return Ok(()) };
                let has_claimed = self.claimed.contains(&(lockspace, id));
                self.claimed.extend((!has_claimed).then_some((lockspace, id)));
                thread.own_record.check_write(Record::of(bytes), own, has_claimed || self.is_first_since_boot, actor)
            }
            (_, SectorKind::Delta(_), _) if Record::of(bytes).is_marked_dead => {
                sightings.note_dead_mark(Record::of(bytes).owner);
                host_ids::check_dead_mark(Record::of(bytes), thread.other_record, actor)
            }
            (Area::Resource(resource), SectorKind::Leader, _) => {
                let leaders = (Leader::of(bytes), written.expected.as_deref().map(Leader::of));
                lease(&mut self.leases, resource).check_leader(leaders, thread, sightings, actor)
            }
            // I-SECTOR judges zeros in the block of another host.
            (Area::Resource(resource), SectorKind::HostBlock(id), _)
                if !bytes.is_empty() || actor.instance().is_some_and(|own| own.host_id == id) =>
            {
                lease(&mut self.leases, resource).check_block((id, Block::of(bytes)), thread, sightings, actor)
            }
            _ => Ok(()),
        }
    }
}

#[inline]
fn thread(threads: &mut Vec<Thread>, task: Task) -> &mut Thread {
    let index = threads.iter().position(|thread| thread.task == task).unwrap_or_else(|| {
        let (own_record, sharers) = (OwnRecord::default(), Vec::new());
        threads.push(Thread { task, awaits: None, own_record, other_record: None, look: None, sharers });
        threads.len() - 1
    });
    &mut threads[index]
}

#[inline]
fn lease(leases: &mut Vec<Lease>, resource: ResourceIx) -> &mut Lease {
    let index = leases.binary_search_by_key(&resource, Lease::resource).unwrap_or_else(|index| {
        leases.insert(index, Lease::new(resource));
        index
    });
    &mut leases[index]
}
