//! Follows the events of a run, and sums up the situation of its hosts in a few flags. A guided search uses that to
//! choose the moments of faults and to recognise new situations, and an estimate to tell how near a violation is.
//!
//! An *occasion* is something that a host has just done: it has issued an I/O, got an answer, reached a rare branch and
//! so on. Its *kind* says what, without times, versions or names, so that equal situations get equal numbers. Nothing
//! here knows a behaviour or a mutant, and no property depends on it.

use lease_core::api::{Coverage, DiskId, EngineEvent, Request, Task};
use lease_core::format::SectorKind;
use model::action::Part;
use model::setup::{Area, Host, HostSetup, Process, ResourceIx, Setup};
use model::{Event, Instant};
use sim_disk::IoId;

pub const fn mix(hash: u64, number: u64) -> u64 {
    let mixed = (hash ^ number).wrapping_add(0x9e37_79b9_7f4a_7c15).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed ^ mixed >> 29
}

/// The part of a host's work to which an occasion belongs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Work {
    /// I/O of an acquire that reads the leader, or looks at the owner.
    Looking,
    /// I/O of a ballot or a release.
    Voting,
    /// I/O of a join or a leave.
    Joining,
    /// I/O of a renewal.
    Renewing,
    /// Anything but an I/O.
    Other,
}

impl Work {
    pub(crate) const COUNT: usize = 5;
    pub(crate) const ALL: [Work; Work::COUNT] =
        [Work::Looking, Work::Voting, Work::Joining, Work::Renewing, Work::Other];
}

/// Returns the io_timeout of a host in its first lockspace, in microseconds.
pub(crate) fn io_timeout(host: &HostSetup) -> u64 {
    host.memberships.first().map_or(10, |member| u64::from(member.io_timeout)) * 1_000_000
}

/// Something that a host has just done.
#[derive(Clone, Copy, Debug)]
pub struct Occasion {
    pub(crate) host: Host,
    /// The thread that has done it, if that is known.
    pub(crate) task: Option<Task>,
    /// The client that it concerns.
    pub(crate) process: Option<Process>,
    /// The I/O that was issued.
    pub(crate) io: Option<(DiskId, IoId)>,
    pub(crate) work: Work,
    pub(crate) kind: u64,
    /// The kind, with the flags of this host and of the others at that moment.
    pub situation: u64,
}

/// The highest result of [`Situation::danger`].
pub const DANGER_MAX: u8 = 5;

/// A set of resources. Those beyond the 64th share their bits with others.
type Resources = u64;

const fn only(resource: ResourceIx) -> Resources {
    1 << (resource.0 % 64)
}

/// What is known of one host.
#[derive(Clone, Default)]
struct HostView {
    /// The time of its last join or renewal. `None`: it has joined no lockspace.
    renewed: Option<Instant>,
    /// Whether it is ending the users of a lockspace.
    is_failing: bool,
    /// The uses of resources by its processes.
    uses: Vec<(Process, ResourceIx)>,
    /// The resources whose owners it waits for.
    awaited: Resources,
    /// The resources for which it runs a ballot.
    contested: Resources,
    /// Its writes that have not landed, with the time of their issue.
    writes: Vec<(DiskId, IoId, Instant)>,
    /// Its threads that have issued an I/O.
    threads: Vec<Thread>,
}

/// What a thread of a daemon has done last.
#[derive(Clone, Copy)]
struct Thread {
    task: Task,
    /// The kinds of its last I/Os, four bits each. The latest is lowest. They show its place in the protocol.
    ios: u16,
    /// The resource on which it works.
    resource: Resources,
}

impl HostView {
    fn used(&self) -> Resources {
        self.uses.iter().fold(0, |all, (_, resource)| all | only(*resource))
    }

    fn thread(&mut self, task: Task) -> &mut Thread {
        let known = self.threads.iter().position(|thread| thread.task == task);
        let index = known.unwrap_or_else(|| {
            self.threads.push(Thread { task, ios: 0, resource: 0 });
            self.threads.len() - 1
        });
        &mut self.threads[index]
    }
}

/// The situation of all hosts.
#[derive(Clone)]
pub struct Situation<'a> {
    setup: &'a Setup,
    hosts: Vec<HostView>,
    /// When the last ballots or releases were disturbed. The latest time is first.
    mishaps: [Option<Instant>; 3],
    /// The occasions since the caller has last cleared this list.
    pub occasions: Vec<Occasion>,
}

impl<'a> Situation<'a> {
    /// Creates the situation before the first event.
    pub(crate) fn new(setup: &'a Setup) -> Situation<'a> {
        Situation {
            setup,
            hosts: vec![HostView::default(); setup.hosts.len()],
            mishaps: [None; 3],
            occasions: Vec::new(),
        }
    }

    /// Updates the flags, and notes the event if it is an occasion.
    #[inline]
    pub(crate) fn on_event(&mut self, at: Instant, event: &Event) {
        if !matches!(event, Event::Chosen(_) | Event::Sampled { .. }) {
            self.follow(at, event);
        }
    }

    fn follow(&mut self, at: Instant, event: &Event) {
        let host = match *event {
            Event::ReadIssued { host, task, disk, io, offset, .. } => {
                return self.on_io(at, host, task, (disk, io), offset, false);
            }
            Event::WriteIssued { host, task, disk, io, offset, .. } => {
                return self.on_io(at, host, task, (disk, io), offset, true);
            }
            Event::Landed { disk, io, .. } | Event::Completed { disk, io, .. } | Event::Vanished { disk, io } => {
                return self.on_io_over(at, disk, io, matches!(event, Event::Landed { .. }));
            }
            Event::Engine { host, event } => return self.on_engine_event(at, host, event),
            _ => event.host(),
        };
        let Some(host) = host else { return };
        let view = &mut self.hosts[usize::from(host.0)];
        let (kind, process, resources) = match *event {
            Event::UseBegins { process, resource, mode, .. } | Event::UseChanges { process, resource, mode, .. } => {
                view.uses.retain(|it| *it != (process, resource));
                view.uses.push((process, resource));
                (mix(1, mode as u64), Some(process), only(resource))
            }
            Event::UseEnds { process, resource, .. } => {
                view.uses.retain(|it| *it != (process, resource));
                (2, Some(process), only(resource))
            }
            Event::Told { process, ref request, ref result, .. } => {
                let resources = match request {
                    Request::Acquire { place, .. } => self.setup.resource_at(place.disk, place.offset).map_or(0, only),
                    Request::Convert { .. } => Resources::MAX,
                    _ => 0,
                };
                view.awaited &= !resources;
                view.contested &= !resources;
                let code = result.as_ref().err().map_or(0, |why| why.code().unsigned_abs());
                (mix(3, u64::from(code) << 1 | u64::from(resources == 0)), process, resources)
            }
            Event::Miscompared { disk, io, offset, .. } => {
                view.writes.retain(|write| (write.0, write.1) != (disk, io));
                (15, None, self.setup.resource_at(disk, offset).map_or(Resources::MAX, only))
            }
            Event::Aborted { disk, io, .. } => {
                let has_landed = view.writes.iter().all(|write| (write.0, write.1) != (disk, io));
                (mix(16, has_landed.into()), None, Resources::MAX)
            }
            Event::Signalled { process, signal, .. } => (mix(4, signal as u64), Some(process), Resources::MAX),
            Event::Tested { failing: Some(_), .. } => (5, None, Resources::MAX),
            Event::Down { .. } | Event::DaemonDown { .. } => {
                let (uses, writes) = (std::mem::take(&mut view.uses), std::mem::take(&mut view.writes));
                *view = HostView { uses, writes, ..HostView::default() };
                (6, None, Resources::MAX)
            }
            Event::DaemonUp { .. } => (7, None, Resources::MAX),
            Event::CpusRun { process, .. } => (8, Some(process), Resources::MAX),
            Event::CpusStop { process, .. } => (9, Some(process), Resources::MAX),
            Event::MemoryReceived { process, .. } => (10, Some(process), Resources::MAX),
            Event::Pool { process, .. } => (11, Some(process), Resources::MAX),
            // The kind says where in the protocol the thread stands, and which limits have passed meanwhile.
            Event::Resumed { part: Part::Task(task), stood, .. } => {
                let Thread { ios, resource, .. } = *view.thread(task);
                let kind = mix(mix(14, ios.into()), self.limits_within(stood, host).into());
                return self.note(at, Occasion { task: Some(task), ..Occasion::plain(host, kind) }, resource);
            }
            _ => return,
        };
        self.note(at, Occasion { process, ..Occasion::plain(host, kind) }, resources);
    }

    fn on_io(&mut self, at: Instant, host: Host, task: Task, io: (DiskId, IoId), offset: u64, write: bool) {
        let record = self.setup.record_at(io.0, offset);
        let view = &mut self.hosts[usize::from(host.0)];
        if write {
            view.writes.push((io.0, io.1, at));
        }
        let (is_joined, contested) = (view.renewed.is_some() && !view.is_failing, view.contested);
        let thread = view.thread(task);
        let target = match record {
            Some((Area::Resource(resource), sector)) => {
                thread.resource = only(resource);
                if sector == SectorKind::Leader { 1 } else { 2 }
            }
            Some(_) => 3,
            None => 4,
        };
        thread.ios = (thread.ios << 4 | target << 1 | u16::from(write)) & 0xfff;
        let (work, resources) = match task {
            Task::Lockspace(_) => (if is_joined { Work::Renewing } else { Work::Joining }, Resources::MAX),
            _ if write || contested & thread.resource != 0 => (Work::Voting, thread.resource),
            _ => (Work::Looking, thread.resource),
        };
        let kind = mix(mix(12, u64::from(thread.ios)), (work as u64) << 1 | u64::from(task == Task::Resource));
        self.note(at, Occasion { task: Some(task), io: Some(io), work, ..Occasion::plain(host, kind) }, resources);
    }

    /// Forgets a write. That it lands after its io_timeout is an occasion.
    fn on_io_over(&mut self, at: Instant, disk: DiskId, io: IoId, has_landed: bool) {
        for host in (0..self.hosts.len()).map(|index| Host(index as u8)) {
            let writes = &mut self.hosts[usize::from(host.0)].writes;
            let Some(index) = writes.iter().position(|write| (write.0, write.1) == (disk, io)) else { continue };
            let (.., issued) = writes.swap_remove(index);
            if has_landed && at.micros_since(issued) > self.io_timeout(host) {
                self.note(at, Occasion::plain(host, 13), Resources::MAX);
            }
        }
    }

    fn on_engine_event(&mut self, at: Instant, host: Host, event: EngineEvent) {
        use Coverage::{AdoptedOther, CommitUnknown, FreeUnknown, GrantRefused, ReleaseBlockFailed, VoteUnknown};
        if let EngineEvent::BallotAborted { .. }
        | EngineEvent::Coverage(
            VoteUnknown | CommitUnknown | FreeUnknown | GrantRefused | AdoptedOther | ReleaseBlockFailed,
        ) = event
        {
            self.mishaps = [Some(at), self.mishaps[0], self.mishaps[1]];
        }
        let view = &mut self.hosts[usize::from(host.0)];
        let (kind, task) = match event {
            EngineEvent::Scanned { .. } => return,
            EngineEvent::Renewed { .. } => return view.renewed = Some(at),
            EngineEvent::Joined { lockspace, .. } => {
                (view.renewed, view.is_failing) = (Some(at), false);
                (20, Some(Task::Lockspace(lockspace)))
            }
            EngineEvent::JoinFailed { lockspace, why } | EngineEvent::RenewalFailed { lockspace, why } => {
                (mix(21, why.code().unsigned_abs().into()), Some(Task::Lockspace(lockspace)))
            }
            EngineEvent::Killing { failed, .. } => {
                view.is_failing = true;
                (mix(22, failed.into()), Some(Task::Main))
            }
            EngineEvent::Cleared { lockspace } => (23, Some(Task::Lockspace(lockspace))),
            EngineEvent::Left { released, .. } => {
                (view.renewed, view.is_failing) = (None, false);
                (mix(24, released.into()), None)
            }
            EngineEvent::OwnerWait { worker, .. } => {
                view.awaited |= view.thread(Task::Worker(worker)).resource;
                (25, Some(Task::Worker(worker)))
            }
            EngineEvent::Run { worker, because, .. } => {
                view.contested |= view.thread(Task::Worker(worker)).resource;
                (mix(26, because as u64), Some(Task::Worker(worker)))
            }
            EngineEvent::Ballot { .. } => return,
            EngineEvent::BallotAborted { worker, why } => {
                (mix(27, why.code().unsigned_abs().into()), Some(Task::Worker(worker)))
            }
            EngineEvent::Chosen { worker, .. } => (28, Some(Task::Worker(worker))),
            EngineEvent::Restarted { worker } => (29, Some(Task::Worker(worker))),
            EngineEvent::Heeded { .. } => (30, Some(Task::Resource)),
            EngineEvent::Retracting => (31, None),
            EngineEvent::Coverage(mark) => (mix(32, mark as u64), None),
        };
        let of_worker = task.filter(|task| matches!(task, Task::Worker(_)));
        let resources = of_worker.map_or(Resources::MAX, |task| view.thread(task).resource);
        self.note(at, Occasion { task, ..Occasion::plain(host, kind) }, resources);
    }

    /// Adds an occasion, with the flags of all hosts as far as they concern these resources.
    fn note(&mut self, at: Instant, occasion: Occasion, resources: Resources) {
        let mut flags = [0; 2];
        for host in (0..self.hosts.len()).map(|index| Host(index as u8)) {
            let (view, is_own) = (&self.hosts[usize::from(host.0)], host == occasion.host);
            let is_one = resources.is_power_of_two();
            let uses = (is_own || is_one) && view.used() & resources != 0;
            let overdue = view.writes.iter().any(|(.., issued)| at.micros_since(*issued) > self.io_timeout(host));
            let contends = !is_own && is_one && view.contested & resources != 0;
            let age = if is_own || uses || contends { self.age(at, host) } else { 0 };
            flags[usize::from(is_own)] |=
                u64::from(uses) | u64::from(overdue && (is_own || is_one)) << 1 | u64::from(contends) << 2 | 8 << age;
        }
        let situation = mix(occasion.kind, (flags[0] & !8) << 8 | flags[1]);
        self.occasions.push(Occasion { situation, ..occasion });
    }

    fn io_timeout(&self, host: Host) -> u64 {
        io_timeout(&self.setup.hosts[usize::from(host.0)])
    }

    /// Returns how a host's renewals are doing. 0: they are recent. 1: it has missed one. 2: it should have given up
    /// its host id, or has none.
    fn age(&self, at: Instant, host: Host) -> u32 {
        let Some(renewed) = self.hosts[usize::from(host.0)].renewed else { return 2 };
        self.limits_within(at.micros_since(renewed), host)
    }

    /// Returns how many of two limits of a host pass within so many microseconds: a renewal is missed, and the host
    /// must give up its host id.
    fn limits_within(&self, micros: u64, host: Host) -> u32 {
        let parameters = &self.setup.hosts[usize::from(host.0)].config.parameters;
        let timeouts = micros.saturating_sub(1_000_000) / self.io_timeout(host).max(1);
        u32::from(timeouts >= parameters.renewal_interval) + u32::from(timeouts >= parameters.failure_age)
    }

    /// Returns how many steps towards a split brain the run has taken, up to [`DANGER_MAX`]. There are two ways to one,
    /// and the further counts. The user of a lease misses one renewal after another, while another host waits for the
    /// lease. Or ballots are disturbed in quick succession, while two hosts contend.
    pub fn danger(&self, at: Instant) -> u8 {
        let recent = |then: &&Instant| at.micros_since(**then) < 4 * self.io_timeout(Host(0));
        let mishaps = self.mishaps.iter().flatten().filter(recent).count() as u8;
        let mut worst = mishaps;
        for (view, host) in self.hosts.iter().zip((0..).map(Host)) {
            let others = self.hosts.iter().zip(0..).filter(|(_, other)| *other != host.0);
            let [awaited, contested] = others.fold([0; 2], |all, (it, _)| [all[0] | it.awaited, all[1] | it.contested]);
            worst = worst.max(mishaps + u8::from(view.contested & contested != 0));
            if let (used @ 1.., missed @ 1..) = (view.used(), self.missed_renewals(at, host)) {
                worst = worst.max(missed + u8::from((awaited | contested) & used != 0));
            }
        }
        worst
    }

    /// Returns how many renewals a host has missed, up to four. Without a lockspace it has missed all.
    fn missed_renewals(&self, at: Instant, host: Host) -> u8 {
        let Some(renewed) = self.hosts[usize::from(host.0)].renewed else { return DANGER_MAX - 1 };
        let interval = self.setup.hosts[usize::from(host.0)].config.parameters.renewal_interval * self.io_timeout(host);
        (at.micros_since(renewed).saturating_sub(1_000_000) / interval.max(1)).min(u64::from(DANGER_MAX) - 1) as u8
    }
}

impl Occasion {
    fn plain(host: Host, kind: u64) -> Occasion {
        Occasion { host, task: None, process: None, io: None, work: Work::Other, kind, situation: 0 }
    }
}
