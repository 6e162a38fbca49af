//! The state that the invariants share: which hosts are up, what each daemon believes, who uses which resource, and
//! which I/O is in flight.
//!
//! The ledger itself checks nothing. `listeners!` in the parent module defines which invariants see it before an event,
//! and which after.

use super::causes::{damages, is_loss};
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::written::Written;
use crate::action::{Action, Part};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process, ResourceIx, Setup};
use lease_core::Refusal;
use lease_core::api::{
    Answer, Coverage, DiskId, EngineEvent, LsId, Mode, Orphan, Request, Restricted, Setting, Signal, Slot, Task,
};
use lease_core::format::{DeltaLease, Name, Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Second, Stamp, Time};
use lease_core::profile::ThreadEnd;
use sim_disk::{IoId, PathState};
use std::collections::BTreeMap;

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Damage,
    Kind::Renamed,
    Kind::ReadIssued,
    Kind::WriteIssued,
    Kind::Landed,
    Kind::Completed,
    Kind::Engine,
    Kind::Asked,
    Kind::Told,
    Kind::UseBegins,
    Kind::UseChanges,
    Kind::UseEnds,
    Kind::Signalled,
    Kind::KillpathRun,
    Kind::Spawned,
    Kind::Ended,
    Kind::HungUp,
    Kind::Down,
    Kind::Up,
    Kind::DaemonUp,
    Kind::DaemonDown,
    Kind::Stalled,
    Kind::Resumed,
    Kind::PathChanged,
    Kind::ClockChanged,
]);

/// The phases of an instance.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) enum Phase {
    #[default]
    Joining,
    Joined,
    /// The daemon is killing the users: since when (on the host's clock), and whether because renewals failed.
    Killing {
        since: Time,
        failed: bool,
    },
    /// All users are gone, and the lockspace thread is ending.
    Cleared,
    JoinFailed,
    Left,
    /// The daemon has ended.
    Dead,
}

/// An instance: a daemon's use of a host id in a lockspace, from the request to join until the daemon has left or died.
/// sanlock speaks of an instance only while the host id is owned.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct HostInstance {
    pub(super) lockspace: LockspaceIx,
    /// The engine's id for the lockspace, while the engine knows it.
    pub(super) id: Option<LsId>,
    pub(super) host_id: HostId,
    pub(super) io_timeout: u64,
    /// Zero until the join issues its write.
    pub(super) generation: Generation,
    pub(super) phase: Phase,
    /// The stamp of the last successful join or renewal.
    pub(super) last_success: Second,
    /// When that succeeded, on the host's clock. `None` after a failed renewal.
    pub(super) renewed: Option<Time>,
    /// The last two scans of the other hosts' records, newest first.
    pub(super) looked: [Instant; 2],
    /// The stamps of the last two successes (join or renewal) that a scan followed, newest first.
    looked_after: [Second; 2],
    /// The first scan after a third success. From then on, the host knows which records changed between two renewals.
    pub(super) knows_since: Instant,
    /// The join: when it began, how long its I/O took (in microseconds), and how long it must wait otherwise (in
    /// seconds).
    pub(super) began: Instant,
    pub(super) io: u64,
    pub(super) pauses: u64,
    /// The newest stamp of this instance that ever reached the disk. Zero: none yet.
    pub(super) landed: Second,
    /// Whether an I/O of the lockspace thread failed, or took about io_timeout or longer.
    pub(super) troubled: bool,
    /// When a renewal first reported that the host id is lost, on the host's clock.
    pub(super) lost: Option<Time>,
    /// When the lockspace thread was told to stop, on the host's clock. `None` also after a stall or a clock fault.
    pub(super) leaves: Option<Time>,
    /// Whether an administrator has asked to leave the lockspace since then.
    pub(super) unwanted: bool,
    /// Whether the daemon was told that something other than a client uses the lockspace.
    pub(super) used: bool,
    /// When the daemon was told to shut down, on the host's clock. `None` also after a stall or a clock fault.
    pub(super) removal: Option<Time>,
    /// When the instance ended, on the host's clock. `None` also after a stall or a clock fault.
    pub(super) ended: Option<Time>,
}

/// An I/O that takes this long excuses everything that may have waited for it. In microseconds.
const HUNG: u64 = 2_500_000;

/// An I/O that ends within this time before io_timeout may count as timed out. In microseconds.
pub(super) const NEARLY: u64 = 50_000;

impl HostInstance {
    pub(super) fn believes(&self) -> bool {
        matches!(self.phase, Phase::Joined | Phase::Killing { .. })
    }

    pub(super) fn may_write(&self) -> bool {
        self.believes() || self.phase == Phase::Cleared
    }

    /// Whether the daemon kills the users because renewals failed.
    pub(super) fn is_lost(&self) -> bool {
        matches!(self.phase, Phase::Killing { failed: true, .. })
    }

    /// An administrator asks to leave the lockspace. This also stops a join.
    fn is_to_end(&mut self, now: Time) {
        self.unwanted = true;
        if self.phase == Phase::Joining {
            self.leaves.get_or_insert(now);
        }
    }

    /// Whether a scan has followed fewer than two successes. Such an instance tolerates little slow I/O: its join
    /// waited by the longest io_timeout in the cluster, which may have used up most of the failure age.
    pub(super) fn is_young(&self) -> bool {
        self.looked_after.contains(&Second::NEVER)
    }

    pub(super) fn is_over(&self) -> bool {
        matches!(self.phase, Phase::JoinFailed | Phase::Left | Phase::Dead)
    }
}

/// A resource that a process uses, from the grant until the process stops using it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Hold {
    pub(super) host: Host,
    pub(super) process: Process,
    pub(super) resource: ResourceIx,
    pub(super) lver: Lver,
    pub(super) mode: Mode,
    pub(super) lockspace: LockspaceIx,
    /// The generation at the time of the grant.
    pub(super) generation: Generation,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Client {
    pub(super) alive: bool,
    pub(super) hung_up: bool,
    /// Signals since the client last held nothing, not counting those due to request records.
    pub(super) signals: u32,
    /// When it last received a signal, on the host's clock. Zero: never.
    pub(super) last_signal: Time,
    /// The last SIGKILL.
    pub(super) last_kill: Time,
    /// The signals that the client has asked never to receive.
    pub(super) restricted: Restricted,
    /// Whether the client has named a program to run instead of SIGTERM.
    pub(super) killpath: bool,
    /// Whether it has run since the client last held nothing.
    pub(super) killpath_ran: bool,
    /// Resources that the client no longer uses, but whose release was not confirmed: the daemon may still hold them.
    pub(super) left_behind: Vec<ResourceIx>,
    /// Resources that the daemon keeps when the client exits.
    persistent: Vec<(ResourceIx, Lver)>,
    /// The resource that the client acquired last, if it was an orphan.
    adopted: Option<ResourceIx>,
}

/// An I/O that a daemon has issued and that has not completed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct PendingIo {
    pub(super) slot: Slot,
    pub(super) disk: DiskId,
    pub(super) io: IoId,
    pub(super) task: Task,
    pub(super) issued: Instant,
    /// The lockspace, if the I/O reads its whole area.
    pub(super) area_read: Option<LockspaceIx>,
    /// Where it writes, if it does.
    pub(super) writes: Option<(DiskId, u64)>,
    /// Where it begins to read, if it does.
    pub(super) reads: Option<u64>,
}

/// A request without an answer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct PendingRequest {
    pub(super) process: Option<Process>,
    pub(super) request: Request,
    pub(super) at: Instant,
    /// The work of the host's workers up to the request.
    work: Work,
    /// Whether all workers may have been busy when the request arrived.
    queued: bool,
}

/// What all workers of a host together have done since the start.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Work {
    /// The duration of their I/O, in microseconds.
    pub(super) io: u64,
    /// How long other hosts may have made them wait, in seconds.
    pub(super) pauses: u64,
}

/// The delta lease of a host id as last seen on disk. Every change is a sign of life of its owner.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct SeenRecord {
    pub(super) lockspace: LockspaceIx,
    pub(super) host_id: HostId,
    pub(super) generation: Generation,
    pub(super) timestamp: Stamp,
    pub(super) io_timeout: u64,
    /// When this generation first appeared.
    pub(super) born: Instant,
    /// When the record last changed.
    pub(super) at: Instant,
    /// When the record last changed after its owner had failed, or after it had been free.
    pub(super) revived: Instant,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct HostLedger {
    /// What the host's processes hold, in the order of the grants.
    pub(super) holds: Vec<Hold>,
    pub(super) up: bool,
    pub(super) daemon: bool,
    pub(super) stalls: Vec<(Part, Instant)>,
    pub(super) closed_paths: Vec<DiskId>,
    /// When the main loop last started or resumed, or the clock changed. On the host's clock.
    pub(super) main_runs_since: Time,
    /// Ended instances are in the order of their end.
    pub(super) instances: Vec<HostInstance>,
    pub(super) clients: BTreeMap<Process, Client>,
    pub(super) under_way: Vec<PendingIo>,
    pub(super) requests: Vec<PendingRequest>,
    /// When the daemon last acted on a request record.
    pub(super) heeded: Option<Instant>,
    /// Resources that the daemon may hold for clients that have exited.
    pub(super) orphans: Vec<(ResourceIx, Lver)>,
    pub(super) work: Work,
    /// When an I/O last completed that had taken [`HUNG`] or longer.
    pub(super) hung: Instant,
    /// Whether this is the first daemon since the host booted.
    first_daemon: bool,
    /// The new host name, if the host was reinstalled under another one.
    name: Option<Name>,
}

impl HostLedger {
    pub(super) fn paused(&self) -> bool {
        self.stalls.iter().any(|(part, _)| *part == Part::Host)
    }

    /// Whether the daemon acts on a request record at exactly this time.
    pub(super) fn heeds(&self, at: Instant) -> bool {
        self.heeded == Some(at)
    }

    /// Whether the host can run processes.
    pub(super) fn executing(&self) -> bool {
        self.up && !self.paused()
    }

    pub(super) fn executes(&self, process: Process) -> bool {
        self.executing() && !self.stalls.iter().any(|(part, _)| *part == Part::Process(process))
    }

    pub(super) fn main_runs(&self) -> bool {
        let stops_main = |part: &Part| matches!(part, Part::Host | Part::Daemon | Part::Task(Task::Main));
        self.daemon && !self.stalls.iter().any(|(part, _)| stops_main(part))
    }

    /// Whether the daemon runs and reaches all its disks. Checks of a quiescent system skip all other hosts.
    pub(super) fn works(&self) -> bool {
        self.executing() && self.main_runs() && self.closed_paths.is_empty()
    }

    /// Whether an I/O was slow since then, or is slow now.
    pub(super) fn hung_since(&self, since: Instant, at: Instant) -> bool {
        self.hung > since || self.under_way.iter().any(|io| at.micros_since(io.issued) >= HUNG)
    }

    /// The instance in a lockspace that is not over.
    pub(super) fn current(&self, lockspace: LockspaceIx) -> Option<&HostInstance> {
        self.instances.iter().find(|life| life.lockspace == lockspace && !life.is_over())
    }

    /// Whether the process acquired this resource as an orphan.
    pub(super) fn adopts(&self, process: Process, resource: ResourceIx) -> bool {
        self.client(process).is_some_and(|client| client.adopted == Some(resource))
    }

    pub(super) fn client(&self, process: Process) -> Option<&Client> {
        self.clients.get(&process)
    }

    fn client_mut(&mut self, process: Process) -> &mut Client {
        self.clients.entry(process).or_default()
    }

    fn life_mut(&mut self, id: LsId) -> Option<&mut HostInstance> {
        self.instances.iter_mut().find(|life| life.id == Some(id))
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Ledger {
    hosts: Vec<HostLedger>,
    /// The new names that clients have asked to give to resources.
    renamed: Vec<(ResourceIx, Name)>,
    /// One for each host id that was ever owned.
    signs: Vec<SeenRecord>,
    /// Whether a disk was damaged or edited, or a read returned stale data.
    pub(super) damaged: bool,
    /// Whether any host runs a real daemon.
    pub(super) has_external: bool,
}

/// What has ended with an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Ended {
    /// The I/O that completed.
    pub(super) io: Option<PendingIo>,
    /// When the request arrived that is now answered.
    pub(super) asked: Option<Instant>,
    /// What the host's workers did meanwhile. `None` if the request may have waited for a free worker.
    pub(super) work: Option<Work>,
}

impl Ledger {
    pub(super) fn new(setup: &Setup) -> Ledger {
        let hosts = vec![HostLedger::default(); setup.hosts.len()];
        Ledger { hosts, renamed: Vec::new(), signs: Vec::new(), damaged: false, has_external: false }
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = (Host, &HostLedger)> {
        self.hosts.iter().enumerate().map(|(index, host)| (Host(index as u8), host))
    }

    #[inline]
    pub(super) fn host(&self, host: Host) -> &HostLedger {
        &self.hosts[usize::from(host.0)]
    }

    fn host_mut(&mut self, host: Host) -> &mut HostLedger {
        &mut self.hosts[usize::from(host.0)]
    }

    /// The name that a host uses now.
    pub(super) fn name_of(&self, host: Host, facts: &Facts<'_>) -> Name {
        self.host(host).name.unwrap_or(facts.setup.hosts[usize::from(host.0)].config.host_name)
    }

    /// Whether a client has asked to give this name to the resource.
    pub(super) fn bears(&self, resource: ResourceIx, name: &Name) -> bool {
        self.renamed.iter().any(|(renamed, given)| *renamed == resource && given.same(name))
    }

    /// The instance to which an engine gave this lockspace id.
    pub(super) fn life_of(&self, host: Host, id: LsId) -> Option<&HostInstance> {
        self.host(host).instances.iter().find(|life| life.id == Some(id))
    }

    /// The instance under which a lease was granted.
    pub(super) fn life_behind(&self, hold: &Hold) -> Option<&HostInstance> {
        let is_it = |life: &&HostInstance| life.lockspace == hold.lockspace && life.generation == hold.generation;
        self.host(hold.host).instances.iter().rev().find(is_it)
    }

    /// What processes hold, host by host.
    pub(super) fn holds(&self) -> impl Iterator<Item = &Hold> + Clone {
        self.hosts.iter().flat_map(|host| &host.holds)
    }

    pub(super) fn holds_of(&self, host: Host) -> impl Iterator<Item = &Hold> + Clone {
        self.host(host).holds.iter()
    }

    #[inline(always)]
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Ended {
        let mut ended = Ended::default();
        self.damaged |= damages(event);
        match event {
            Event::Chosen(Action::Rename { host, name }) => self.host_mut(*host).name = Some(*name),
            Event::ReadIssued { host, task, slot, disk, io, offset, length } => {
                let area_read = self.bind(at, *host, *task, *disk, *offset, facts).filter(|lockspace| {
                    let area = facts.lockspace(*lockspace);
                    area.place.offset == *offset && area.geometry.align() == *length
                });
                let (slot, disk, io, task, reads) = (*slot, *disk, *io, *task, Some(*offset));
                let under_way = PendingIo { slot, disk, io, task, issued: at, area_read, writes: None, reads };
                self.host_mut(*host).under_way.push(under_way);
            }
            Event::WriteIssued { host, task, slot, disk, io, offset, .. } => {
                self.bind(at, *host, *task, *disk, *offset, facts);
                let (slot, disk, io, task, writes) = (*slot, *disk, *io, *task, Some((*disk, *offset)));
                let under_way = PendingIo { slot, disk, io, task, issued: at, area_read: None, writes, reads: None };
                self.host_mut(*host).under_way.push(under_way);
            }
            Event::Completed { host, slot, disk, io, completion, took, .. } => {
                let awaits = || facts.setup.hosts[usize::from(host.0)].config.profile.thread_end == ThreadEnd::AwaitsIo;
                let awaited_until = (*took >= HUNG && awaits()).then(|| facts.now(*host, at));
                let host = self.host_mut(*host);
                let is_it =
                    |under_way: &PendingIo| (under_way.slot, under_way.disk, under_way.io) == (*slot, *disk, *io);
                ended.io = host.under_way.iter().position(is_it).map(|index| host.under_way.swap_remove(index));
                if *took >= HUNG {
                    host.hung = at;
                }
                match ended.io.map(|io| io.task) {
                    Some(Task::Lockspace(id)) => {
                        if let Some(life) = host.life_mut(id) {
                            life.troubled |= !went_well(completion) || *took + NEARLY > life.io_timeout * 1_000_000;
                            life.io += took;
                            // Such a thread cannot end before its I/O, so its time begins again.
                            life.leaves = life.leaves.map(|since| awaited_until.unwrap_or(since));
                        }
                    }
                    Some(Task::Worker(_)) => host.work.io += took,
                    _ => {}
                }
            }
            Event::Landed { host, disk, offset, .. } => self.landed(at, *host, *disk, *offset, facts),
            Event::Engine { host, event } => self.event(at, *host, *event, facts),
            Event::Asked { host, process, request } => {
                if let Request::Rename { lockspace, resource, renamed } = request
                    && let Some(resource) = facts.resource_named(lockspace, resource)
                {
                    self.renamed.push((resource, *renamed));
                }
                let now = facts.now(*host, at);
                match request {
                    Request::RemLockspace { name, unused: _ } => {
                        if let Some(lockspace) = facts.lockspace_named(name) {
                            let of_lockspace = |life: &&mut HostInstance| life.lockspace == lockspace;
                            let instances = self.host_mut(*host).instances.iter_mut().filter(of_lockspace);
                            instances.for_each(|life| life.is_to_end(now));
                        }
                    }
                    Request::Shutdown { force: true, .. } => {
                        for life in self.host_mut(*host).instances.iter_mut().filter(|life| !life.is_over()) {
                            life.is_to_end(now);
                            life.removal.get_or_insert(now);
                        }
                    }
                    _ => {}
                }
                let workers = facts.setup.hosts[usize::from(host.0)].config.parameters.workers;
                let host = self.host_mut(*host);
                // Releases for exited clients occupy workers, too. So each client may stand for a busy worker.
                let clients = host.clients.last_key_value().map_or(0, |(process, _)| usize::from(process.0) + 1);
                let queued = host.requests.len() + clients >= usize::from(workers);
                let asked = PendingRequest { process: *process, request: request.clone(), at, work: host.work, queued };
                host.requests.push(asked);
            }
            Event::Told { host, process, request, result } => {
                self.declared(*host, *process, request, result, facts);
                let host = self.host_mut(*host);
                let is_it = |asked: &PendingRequest| asked.process == *process && asked.request == *request;
                // Of equal requests, the daemon refuses a later one as busy because it still works on the first.
                let mut equal = (0..host.requests.len()).filter(|index| is_it(&host.requests[*index]));
                let first = equal.next();
                let later = if *result == Err(Refusal::Busy) { equal.next() } else { None };
                if let Some(index) = later.or(first) {
                    let PendingRequest { at, work: before, queued, .. } = host.requests[index];
                    host.requests.drain(index..=index);
                    let Work { io, pauses } = host.work;
                    ended.asked = Some(at);
                    ended.work = (!queued).then_some(Work { io: io - before.io, pauses: pauses - before.pauses });
                }
                // A release that failed continues in the background, so it leaves no orphan.
                if let (
                    Request::Release { lockspace, resource } | Request::Rename { lockspace, resource, .. },
                    Some(process),
                ) = (request, process)
                    && *result != Err(Refusal::Busy)
                    && let Some(released) = facts.resource_named(lockspace, resource)
                {
                    let still_held =
                        host.holds.iter().any(|hold| (hold.process, hold.resource) == (*process, released));
                    let holds_more = host.holds.iter().any(|hold| hold.process == *process);
                    let client = host.client_mut(*process);
                    // Signals that the client received before the daemon read this release no longer count.
                    if result.is_ok() && !holds_more {
                        client.signals = 0;
                        client.killpath_ran = false;
                    }
                    client.left_behind.retain(|resource| *resource != released || result.is_err());
                    client.persistent.retain(|(resource, _)| *resource != released || still_held);
                }
                if let (Request::Acquire { lockspace, resource, terms, .. }, Ok(_), Some(process)) =
                    (request, result, process)
                    && let Some(acquired) = facts.resource_named(lockspace, resource)
                {
                    // If the version differs, the orphan was released because of a request record, and this is a new
                    // lease.
                    let lver = if let Ok(Answer::Acquired { lver }) = result { *lver } else { Lver(0) };
                    let adopts = terms.orphan != Orphan::Refused && host.orphans.contains(&(acquired, lver));
                    let adopted = adopts.then_some(acquired);
                    host.orphans.retain(|(orphan, _)| *orphan != acquired);
                    host.client_mut(*process).adopted = adopted;
                    if terms.persistent {
                        host.client_mut(*process).persistent.push((acquired, lver));
                    }
                }
            }
            Event::UseBegins { host, process, resource, lver, mode } => {
                let lockspace = facts.resource(*resource).lockspace;
                let ledger = self.host_mut(*host);
                let generation = ledger.current(lockspace).map_or(Generation(0), |life| life.generation);
                ledger.client_mut(*process).left_behind.retain(|left| left != resource);
                let (host, process, resource, lver, mode) = (*host, *process, *resource, *lver, *mode);
                self.host_mut(host).holds.push(Hold { host, process, resource, lver, mode, lockspace, generation });
            }
            Event::UseChanges { host, process, resource, lver, mode } => {
                for (_, held) in
                    self.host_mut(*host).client_mut(*process).persistent.iter_mut().filter(|it| it.0 == *resource)
                {
                    *held = *lver;
                }
                let changed = (*process, *resource);
                let is_it = |hold: &&mut Hold| (hold.process, hold.resource) == changed;
                if let Some(hold) = self.host_mut(*host).holds.iter_mut().find(is_it) {
                    (hold.lver, hold.mode) = (*lver, *mode);
                }
            }
            Event::UseEnds { host, process, resource, .. } => {
                // A process that acquired a shared lease twice must release it twice. So only one hold ends here.
                let ended = (*process, *resource);
                let holds = &mut self.host_mut(*host).holds;
                if let Some(index) = holds.iter().position(|hold| (hold.process, hold.resource) == ended) {
                    holds.remove(index);
                }
                let holds_more = self.holds_of(*host).any(|hold| hold.process == *process);
                let client = self.host_mut(*host).client_mut(*process);
                client.left_behind.push(*resource);
                if !holds_more {
                    client.signals = 0;
                    client.killpath_ran = false;
                }
            }
            Event::Signalled { host, process, signal } => {
                let now = facts.now(*host, at);
                // Signals because of a request record do not count.
                let heeds = self.host(*host).heeds(at);
                let client = self.host_mut(*host).client_mut(*process);
                client.signals += u32::from(!heeds);
                client.last_signal = now;
                if *signal == Signal::Kill {
                    client.last_kill = now;
                }
            }
            // The program counts as the signal that it replaces.
            Event::KillpathRun { host, process, .. } => {
                let now = facts.now(*host, at);
                let heeds = self.host(*host).heeds(at);
                let client = self.host_mut(*host).client_mut(*process);
                // A process that named no program was not meant: the daemon has not yet read that its predecessor with
                // this number ended.
                if client.killpath {
                    client.signals += u32::from(!heeds);
                    client.last_signal = now;
                    client.killpath_ran |= !heeds;
                }
            }
            Event::Spawned { host, process } => {
                *self.host_mut(*host).client_mut(*process) = Client { alive: true, ..Client::default() };
            }
            Event::Ended { host, process } => {
                let host = self.host_mut(*host);
                host.stalls.retain(|(part, _)| *part != Part::Process(*process));
                let client = host.client_mut(*process);
                client.alive = false;
                let left = std::mem::take(&mut client.persistent);
                host.orphans.extend(left);
                host.requests.retain(|asked| asked.process != Some(*process));
            }
            Event::HungUp { host, process } => {
                let host = self.host_mut(*host);
                host.client_mut(*process).hung_up = true;
                host.requests.retain(|asked| asked.process != Some(*process));
            }
            Event::Up { host, .. } => {
                let host = self.host_mut(*host);
                host.holds.clear();
                host.up = true;
                host.first_daemon = true;
                host.stalls.clear();
                host.clients.clear();
            }
            Event::Down { host, .. } => {
                self.daemon_gone(*host);
                self.host_mut(*host).up = false;
            }
            Event::DaemonUp { host, .. } => {
                let now = facts.now(*host, at);
                let host = self.host_mut(*host);
                host.daemon = true;
                host.main_runs_since = now;
            }
            Event::DaemonDown { host } => self.daemon_gone(*host),
            Event::Stalled { host, part } => self.host_mut(*host).stalls.push((*part, at)),
            Event::Resumed { host, part, .. } => {
                let now = facts.now(*host, at);
                let host = self.host_mut(*host);
                host.stalls.retain(|(stalled, _)| stalled != part);
                if !matches!(part, Part::Process(_)) {
                    host.stood_still(now);
                }
            }
            Event::ClockChanged { host, .. } => {
                let now = facts.now(*host, at);
                self.host_mut(*host).stood_still(now);
            }
            Event::PathChanged { host, disk, state } => {
                let closed = &mut self.host_mut(*host).closed_paths;
                closed.retain(|path| path != disk);
                if *state != PathState::Open {
                    closed.push(*disk);
                }
            }
            _ => {}
        }
        ended
    }

    /// Follows declarations that the daemon accepted.
    fn declared(
        &mut self,
        host: Host,
        process: Option<Process>,
        request: &Request,
        result: &Result<Answer, Refusal>,
        facts: &Facts<'_>,
    ) {
        let host = self.host_mut(host);
        match (request, process) {
            _ if result.is_err() => {}
            (Request::Restrict(signals), Some(process)) => host.client_mut(process).restricted = *signals,
            (Request::SetKillpath(_), Some(process)) => host.client_mut(process).killpath = true,
            (Request::SetConfig { lockspace, setting: setting @ (Setting::Used | Setting::Unused) }, _) => {
                let lockspace = facts.lockspace_named(lockspace);
                let is_it = |life: &&mut HostInstance| Some(life.lockspace) == lockspace && !life.is_over();
                if let Some(life) = host.instances.iter_mut().find(is_it) {
                    life.used = *setting == Setting::Used;
                }
            }
            _ => {}
        }
    }

    /// The first I/O of a new lockspace thread shows which lockspace it serves.
    #[inline]
    fn bind(
        &mut self,
        at: Instant,
        host: Host,
        task: Task,
        disk: DiskId,
        offset: u64,
        facts: &Facts<'_>,
    ) -> Option<LockspaceIx> {
        let Task::Lockspace(id) = task else { return None };
        if let Some(life) = self.life_of(host, id) {
            return Some(life.lockspace);
        }
        let lockspace = facts.setup.lockspace_at(disk, offset)?;
        self.begin_life(at, host, id, lockspace, facts);
        Some(lockspace)
    }

    fn begin_life(&mut self, at: Instant, host: Host, id: LsId, lockspace: LockspaceIx, facts: &Facts<'_>) {
        let name = &facts.lockspace(lockspace).name;
        let asked = self.host(host).requests.iter().rev().find_map(|asked| match &asked.request {
            Request::AddLockspace { name: of, host_id, io_timeout, .. } if of.same(name) => {
                Some((*host_id, *io_timeout))
            }
            _ => None,
        });
        let memberships = &facts.setup.hosts[usize::from(host.0)].memberships;
        let planned = memberships.iter().find(|planned| planned.lockspace == lockspace);
        let (host_id, io_timeout) =
            asked.or_else(|| planned.map(|planned| (planned.host_id, planned.io_timeout))).unwrap_or((HostId::NONE, 0));
        let io_timeout = if io_timeout == 0 { 10 } else { u64::from(io_timeout) };

        let pauses = self.pauses_of_join(host, lockspace, host_id, io_timeout, facts);
        let HostLedger { holds, instances, .. } = &mut self.hosts[usize::from(host.0)];
        let is_held = |life: &HostInstance| {
            let behind = (lockspace, life.generation);
            holds.iter().any(|hold| (hold.lockspace, hold.generation) == behind)
        };
        instances.retain(|life| life.lockspace != lockspace || !life.is_over() || is_held(life));
        instances.push(HostInstance {
            lockspace,
            id: Some(id),
            host_id,
            io_timeout,
            phase: Phase::Joining,
            began: at,
            knows_since: Instant::NEVER,
            pauses,
            ..HostInstance::default()
        });
    }

    /// How long a join must wait, in seconds: for an owner that may be alive, then to confirm its own write.
    fn pauses_of_join(
        &self,
        host: Host,
        lockspace: LockspaceIx,
        host_id: HostId,
        io_timeout: u64,
        facts: &Facts<'_>,
    ) -> u64 {
        let config = &facts.setup.hosts[usize::from(host.0)].config;
        let Some(record) = facts.delta(host, lockspace, host_id) else { return 0 };
        let theirs = if record.io_timeout == 0 { io_timeout } else { u64::from(record.io_timeout) };
        let confirmation = config.join_confirmation(theirs, io_timeout);
        let by_another = !record.owner_name.same(&self.name_of(host, facts));
        let over = record.timestamp.is_free() || !by_another && self.host(host).first_daemon;
        if over { confirmation } else { config.held_age(theirs, by_another) + confirmation }
    }

    pub(super) fn sign(&self, lockspace: LockspaceIx, host_id: HostId) -> Option<&SeenRecord> {
        self.signs.iter().find(|sign| (sign.lockspace, sign.host_id) == (lockspace, host_id))
    }

    pub(super) fn signs(&self, lockspace: LockspaceIx) -> impl Iterator<Item = &SeenRecord> {
        self.signs.iter().filter(move |sign| sign.lockspace == lockspace)
    }

    /// Compares the record of a host id with the last one seen.
    fn signed(&mut self, at: Instant, lockspace: LockspaceIx, host_id: HostId, record: &DeltaLease, failure_age: u64) {
        let (generation, timestamp) = (record.owner_generation, record.timestamp);
        let io_timeout = u64::from(record.io_timeout);
        let new = SeenRecord { lockspace, host_id, generation, timestamp, io_timeout, born: at, at, revived: at };
        let is_it = |sign: &&mut SeenRecord| (sign.lockspace, sign.host_id) == (lockspace, host_id);
        match self.signs.iter_mut().find(is_it) {
            Some(sign) if (sign.generation, sign.timestamp) == (generation, timestamp) => {}
            Some(sign) => {
                let had_failed =
                    sign.timestamp.is_free() || at.micros_since(sign.at) >= failure_age * sign.io_timeout * 1_000_000;
                let born = if sign.generation == generation { sign.born } else { at };
                *sign = SeenRecord { born, revived: if had_failed { at } else { sign.revived }, ..new };
            }
            None => self.signs.push(new),
        }
    }

    /// After a delta lease has changed on disk: the stamp counts for the instance that wrote it.
    fn landed(&mut self, at: Instant, host: Host, disk: DiskId, offset: u64, facts: &Facts<'_>) {
        let Some(spot) = facts.spot(disk, offset) else { return };
        let (Area::Lockspace(lockspace), SectorKind::Delta(id)) = (spot.area, spot.kind) else { return };
        let Some(record) = facts.delta(host, lockspace, id) else { return };
        let failure_age = facts.setup.hosts[usize::from(host.0)].config.parameters.failure_age;
        self.signed(at, lockspace, id, &record, failure_age);
        let instances = &mut self.host_mut(host).instances;
        let is_it = |life: &&mut HostInstance| {
            life.lockspace == lockspace && life.host_id == id && life.generation == record.owner_generation
        };
        if let Some(life) = instances.iter_mut().rev().find(is_it) {
            life.landed = life.landed.max(Second(record.timestamp.0));
        }
    }

    /// The write of a join shows the new generation.
    pub(super) fn written(&mut self, written: &Written) {
        let (Sector::Delta { lease, .. }, Task::Lockspace(id)) = (&written.sector, written.task) else { return };
        if let Some(life) = self.host_mut(written.host).life_mut(id)
            && life.phase == Phase::Joining
        {
            life.generation = lease.owner_generation;
        }
    }

    fn event(&mut self, at: Instant, host: Host, event: EngineEvent, facts: &Facts<'_>) {
        if let EngineEvent::Joined { lockspace: id, host_id, .. } = event
            && self.life_of(host, id).is_none()
        {
            let memberships = &facts.setup.hosts[usize::from(host.0)].memberships;
            if let Some(planned) = memberships.iter().find(|planned| planned.host_id == host_id) {
                self.begin_life(at, host, id, planned.lockspace, facts);
            }
        }
        let now = facts.now(host, at);
        let ledger = self.host_mut(host);
        match event {
            EngineEvent::Joined { lockspace, host_id, generation, timestamp } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.host_id = host_id;
                    life.generation = generation;
                    life.last_success = Second(timestamp.0);
                    life.renewed = Some(now);
                    life.phase = Phase::Joined;
                }
            }
            EngineEvent::Renewed { lockspace, timestamp, .. } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.last_success = Second(timestamp.0);
                    life.renewed = Some(now);
                }
            }
            EngineEvent::Scanned { lockspace } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.looked = [at, life.looked[0]];
                    let [last, before] = life.looked_after;
                    if last != life.last_success {
                        life.looked_after = [life.last_success, last];
                        if before != Second::NEVER {
                            life.knows_since = life.knows_since.min(at);
                        }
                    }
                }
            }
            EngineEvent::Killing { lockspace, failed } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.phase = Phase::Killing { since: now, failed };
                }
            }
            EngineEvent::Cleared { lockspace } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.phase = Phase::Cleared;
                    life.leaves = Some(now);
                }
            }
            EngineEvent::RenewalFailed { lockspace, why } => {
                if let Some(life) = ledger.life_mut(lockspace) {
                    life.renewed = None;
                    if is_loss(why) {
                        life.lost.get_or_insert(now);
                    }
                }
            }
            // Apart from its I/O, an acquire waits only for these.
            EngineEvent::OwnerWait { .. } => {
                let hosts = facts.setup.hosts.iter().flat_map(|host| &host.memberships);
                let slowest = hosts.map(|member| u64::from(member.io_timeout).max(10)).max().unwrap_or(10);
                ledger.work.pauses += facts.setup.hosts[usize::from(host.0)].config.dead_age(slowest) + 2;
            }
            EngineEvent::BallotAborted { .. } | EngineEvent::Coverage(Coverage::ShortHoldMet) => {
                ledger.work.pauses += 1
            }
            EngineEvent::JoinFailed { lockspace, .. } => ledger.end_life(now, lockspace, Phase::JoinFailed),
            EngineEvent::Left { lockspace, .. } => {
                ledger.end_life(now, lockspace, Phase::Left);
                // Other hosts may now take over the orphans of this lockspace.
                let left = ledger.instances.last().map(|life| life.lockspace);
                ledger.orphans.retain(|(resource, _)| Some(facts.resource(*resource).lockspace) != left);
            }
            EngineEvent::Heeded { .. } => ledger.heeded = Some(at),
            _ => {}
        }
    }

    fn daemon_gone(&mut self, host: Host) {
        let host = self.host_mut(host);
        host.first_daemon = false;
        host.daemon = false;
        host.under_way.clear();
        host.requests.clear();
        host.orphans.clear();
        for life in host.instances.iter_mut().filter(|life| !life.is_over()) {
            life.id = None;
            life.phase = Phase::Dead;
        }
    }
}

impl HostLedger {
    /// A part of the host has resumed, or its clock has changed. So times measured across that moment are void.
    fn stood_still(&mut self, now: Time) {
        self.main_runs_since = now;
        self.instances.iter_mut().for_each(|life| (life.leaves, life.removal, life.ended) = (None, None, None));
    }

    fn end_life(&mut self, now: Time, id: LsId, phase: Phase) {
        if let Some(index) = self.instances.iter().position(|life| life.id == Some(id)) {
            let life = self.instances.remove(index);
            self.instances.push(HostInstance { id: None, ended: Some(now), phase, ..life });
        }
    }
}

/// Whether the host was told that the I/O succeeded.
#[inline]
pub(super) fn went_well(completion: &sim_disk::Completion) -> bool {
    matches!(completion, sim_disk::Completion::Read(_) | sim_disk::Completion::Written)
}
