//! Updates the ledger after each event.

use super::{
    Client, Ended, HUNG, Hold, HostInstance, HostLedger, Ledger, NEARLY, PendingIo, PendingRequest, Phase, SeenRecord,
    Work, went_well,
};
use crate::action::{Action, Part};
use crate::event::Event;
use crate::history::causes::{damages, is_loss};
use crate::history::facts::{Area, Facts};
use crate::history::written::Written;
use crate::instant::Instant;
use crate::setup::{Host, LockspaceIx, Process};
use lease_core::Refusal;
use lease_core::api::{Answer, Coverage, DiskId, EngineEvent, LsId, Orphan, Request, Setting, Signal, Task};
use lease_core::format::{DeltaLease, Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Second};
use lease_core::profile::ThreadEnd;
use sim_disk::PathState;

impl Ledger {
    #[inline(always)]
    pub(in crate::history) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Ended {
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
    pub(super) fn landed(&mut self, at: Instant, host: Host, disk: DiskId, offset: u64, facts: &Facts<'_>) {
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
    pub(in crate::history) fn written(&mut self, written: &Written) {
        let (Sector::Delta { lease, .. }, Task::Lockspace(id)) = (&written.sector, written.task) else { return };
        if let Some(life) = self.host_mut(written.host).life_mut(id)
            && life.phase == Phase::Joining
        {
            life.generation = lease.owner_generation;
        }
    }

    pub(super) fn event(&mut self, at: Instant, host: Host, event: EngineEvent, facts: &Facts<'_>) {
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
