//! Answers the requests of clients at once, or begins them as commands of workers. Keeps the queue of the commands that
//! wait for a worker, and frees a worker when its command ends.

use super::acquire::Acquire;
use super::io::Cx;
use super::lockspace::{List, Lockspace};
use super::resource::{Holder, Key, Remaining, Token};
use super::{
    Command, CommandContext, CommandStart, DEFAULT_IO_TIMEOUT, Engine, Queued, is_exclusive, is_instance_current,
};
use crate::Refusal;
use crate::api::{
    Answer, ClientId, Coverage, EngineEvent, LsId, Mode, Orders, Orphan, Output, Place, PreviousRun, Request,
    RequestId, Task, Terms,
};
use crate::format::Name;
use crate::mutants::Mutant;
use crate::numbers::{HostId, Time};
use crate::profile::{Formats, IdleWaits, LostRename, LvbPlace, OrphanOnly};
use alloc::boxed::Box;

/// Clears the bytes after the first zero in the name of a request's resource. sanlock compares names only up to there, and
/// so does the check of a leader.
fn clear_tail_of_name(request: &mut Request) {
    if let Request::Acquire { resource, .. }
    | Request::Convert { resource, .. }
    | Request::Release { resource, .. }
    | Request::Rename { resource, .. }
    | Request::SetLvb { resource, .. }
    | Request::GetLvb { resource, .. }
    | Request::Examine { resource, .. } = request
    {
        *resource = Name::new(resource.text()).expect("a part of a name is no longer than the name");
    }
}

impl Engine {
    /// Answers a request at once if that needs no disk I/O and no wait, or else queues it for a worker.
    #[inline(never)]
    pub(super) fn handle_request(
        &mut self,
        now: Time,
        id: RequestId,
        client: ClientId,
        mut request: Request,
        out: &mut Orders,
    ) {
        clear_tail_of_name(&mut request);
        let answer = match &request {
            Request::Inquire => self.inquire(client),
            Request::GetHosts { lockspace } => self.host_states(now, lockspace),
            Request::SetLvb { lockspace, resource, value } => {
                self.set_lvb(&(*lockspace, *resource), value).map(|()| Answer::Done)
            }
            Request::GetLvb { lockspace, resource } => self.get_lvb(&(*lockspace, *resource)),
            Request::Examine { lockspace, resource } => {
                let resource = Some(resource).filter(|resource| !resource.is_empty());
                self.queue_examinations(now, lockspace, resource, out);
                Ok(Answer::Done)
            }
            Request::SetEvent { lockspace, host_id, event, terms } => {
                self.set_event(now, lockspace, *host_id, *event, *terms).map(|()| Answer::Done)
            }
            Request::RegEvent { lockspace } => self.add_listener(lockspace, client).map(|()| Answer::Done),
            Request::EndEvent { lockspace } => self.remove_listener(lockspace, client).map(|()| Answer::Done),
            // sanlock 3 does not know the command.
            Request::MarkDead { .. } if self.config.profile.formats == Formats::Sanlock3 => Err(Refusal::Invalid),
            Request::SetKillpath(killpath) => self.set_killpath(client, killpath),
            Request::Restrict(signals) => self.restrict(client, *signals),
            Request::SetConfig { lockspace, setting } => self.set_config(now, lockspace, *setting),
            Request::Shutdown { force, wait } => return self.shut_down(now, id, *force, *wait, out),
            // A client may run only one such command at a time, and may not acquire while it is being killed.
            _ if is_exclusive(&request) => {
                let state = self.clients.entry(client).or_default();
                let acquires = matches!(request, Request::Acquire { .. });
                if state.command || (state.being_killed() && acquires) {
                    Err(Refusal::Busy)
                } else {
                    state.command = true;
                    return self.queue_command(now, Queued { id, client, request }, out);
                }
            }
            _ => return self.queue_command(now, Queued { id, client, request }, out),
        };
        out.push(Output::Reply { id, result: answer });
    }

    /// Returns the states of the hosts in a joined lockspace, such as live or dead. Before the main loop has first
    /// scanned their records, refuses with [`Refusal::Again`].
    pub(super) fn host_states(&self, now: Time, name: &Name) -> Result<Answer, Refusal> {
        let id = self.find_lockspace(name).ok_or(Refusal::NotFound)?;
        let lockspace = self.lockspace(id);
        if lockspace.list != List::Spaces {
            return Err(Refusal::NotFound);
        }
        if lockspace.table.last_check == crate::numbers::Second::NEVER {
            return Err(Refusal::Again);
        }
        Ok(Answer::Hosts(lockspace.table.report(now.second(), lockspace.host_id, &self.config)))
    }

    #[inline(always)]
    pub(super) fn queue_command(&mut self, now: Time, queued: Queued, out: &mut Orders) {
        self.queue.push_back(queued);
        self.start_queued_commands(now, out);
    }

    /// Gives waiting commands to free workers.
    #[inline]
    pub(super) fn start_queued_commands(&mut self, now: Time, out: &mut Orders) {
        while !self.queue.is_empty()
            && let Some(worker) = self.free_worker()
        {
            self.start_first_command(now, worker, out);
        }
    }

    /// Returns a worker that can take a command. `None`: all are busy. With [`IdleWaits::Aside`], commands that only
    /// wait do not count as busy, and this adds a worker if they occupy all existing workers.
    fn free_worker(&mut self) -> Option<u8> {
        if self.config.profile.idle_waits == IdleWaits::Aside {
            let busy = self.workers.iter().flatten().filter(|command| !command.is_idle()).count();
            if busy >= usize::from(self.config.parameters.workers) {
                return None;
            }
            // Add a worker if all are taken. Its number must fit into a byte.
            if self.workers.iter().all(Option::is_some) && self.workers.len() < usize::from(u8::MAX) {
                self.workers.push(None);
            }
        }
        self.workers.iter().position(Option::is_none).map(|worker| worker as u8)
    }

    /// Sends a worker's answer to the client. The worker then takes the next command.
    pub(super) fn answer_and_free_worker(
        &mut self,
        now: Time,
        worker: u8,
        id: RequestId,
        result: Result<Answer, Refusal>,
        out: &mut Orders,
    ) {
        out.push(Output::Reply { id, result });
        self.end_worker_command(now, worker, out);
    }

    /// Marks a worker as free, cancels its wake-up, drops free workers beyond the configured number, and starts the
    /// commands that wait.
    pub(super) fn end_worker_command(&mut self, now: Time, worker: u8, out: &mut Orders) {
        self.workers[usize::from(worker)] = None;
        let workers = usize::from(self.config.parameters.workers);
        while self.workers.len() > workers && self.workers.last().is_some_and(Option::is_none) {
            self.workers.pop();
        }
        out.push(Output::NoWake { task: Task::Worker(worker) });
        self.start_queued_commands(now, out);
    }

    /// Takes the first command from the queue and starts it on `worker`. If the command has its answer at once, sends
    /// the reply, and the worker stays free.
    #[inline(never)]
    pub(super) fn start_first_command(&mut self, now: Time, worker: u8, out: &mut Orders) {
        let Queued { id, client, request } = self.queue.pop_front().expect("a command waits");
        let exclusive = is_exclusive(&request);
        let context = CommandContext { now, worker, id, client, out };
        let start = match request {
            Request::AddLockspace { name, host_id, place, io_timeout } => {
                self.add_lockspace(context, name, host_id, place, io_timeout)
            }
            Request::RemLockspace { name, unused } => self.rem_lockspace(context, &name, unused),
            Request::InquireLockspace { name, wait } => self.inquire_lockspace(context.now, context.id, &name, wait),
            Request::Acquire { lockspace, resource, place, terms } => {
                self.start_acquire(context, (lockspace, resource), place, terms)
            }
            Request::Convert { lockspace, resource, mode, nowait } => {
                self.start_conversion(context, &(lockspace, resource), mode, nowait)
            }
            // `None`: the resource keeps its name.
            Request::Release { lockspace, resource } => self.start_release(context, &(lockspace, resource), None),
            Request::Rename { lockspace, resource, renamed } => {
                self.start_release(context, &(lockspace, resource), Some(renamed))
            }
            Request::Call { lockspace, resource, place, lver, next, force_mode } => {
                self.start_call(context, (lockspace, resource), place, lver, next, force_mode)
            }
            Request::ReadOwners { lockspace, resource, place, geometry } => {
                self.read_owners(context, (lockspace, resource), place, geometry)
            }
            Request::ReadLockspace { lockspace, host_id, place } => {
                self.read_lockspace(context, lockspace, host_id, place)
            }
            Request::Index { lockspace, place, direct, operation } => {
                self.start_index_operation(context, lockspace, place, direct, operation)
            }
            Request::MarkDead { lockspace, host_id, generation } => {
                self.start_marking(context, lockspace, host_id, generation)
            }
            Request::Inquire
            | Request::GetHosts { .. }
            | Request::SetLvb { .. }
            | Request::GetLvb { .. }
            | Request::Examine { .. }
            | Request::SetEvent { .. }
            | Request::RegEvent { .. }
            | Request::EndEvent { .. }
            | Request::SetKillpath(_)
            | Request::Restrict(_)
            | Request::SetConfig { .. }
            | Request::Shutdown { .. } => unreachable!("answered by the main loop"),
        };
        match start {
            CommandStart::Running(command) => self.workers[usize::from(worker)] = Some(command),
            CommandStart::Answered(result) => {
                if exclusive {
                    self.end_client_command(client);
                }
                out.push(Output::Reply { id, result });
            }
        }
    }

    /// Records that the command of a client has ended, so that the client may send the next.
    pub(super) fn end_client_command(&mut self, client: ClientId) {
        if let Some(state) = self.clients.get_mut(&client) {
            (state.command, state.is_unpolled) = (false, false);
        }
    }

    /// Starts the command that joins a lockspace, unless its name or its place is in use. Also refuses during a
    /// shutdown. The lockspace gets the lowest free number. An `io_timeout` of 0 means the default.
    fn add_lockspace(
        &mut self,
        context: CommandContext<'_>,
        name: Name,
        host_id: HostId,
        place: Place,
        io_timeout: u32,
    ) -> CommandStart {
        let CommandContext { now, id, out, .. } = context;
        if name.text().is_empty() || host_id == HostId::NONE {
            return CommandStart::Answered(Err(Refusal::Invalid));
        }
        if self.shutdown.is_some() {
            return CommandStart::Answered(Err(Refusal::Aborted));
        }
        // Refuse a lockspace that conflicts with a known one.
        for known in self.lockspaces.iter().flatten() {
            let (same_name, same_place) = (known.name.same(&name), known.place == place);
            if same_name && same_place && known.host_id == host_id {
                return CommandStart::Answered(Err(match known.list {
                    List::Add => Refusal::InProgress,
                    List::Spaces => Refusal::Exists,
                    List::Rem => Refusal::Again,
                }));
            }
            if (same_name || same_place) && !self.config.mutated(Mutant::LockspaceAddedTwice) {
                return CommandStart::Answered(Err(Refusal::Invalid));
            }
        }
        // A number is not reused while a worker still waits for the lockspace that last had it, or while that
        // lockspace's thread has I/O in the kernel. The worker or the I/O would be mistaken for that of the new
        // lockspace.
        let free = |index: &usize| {
            let unused = self.lockspaces.get(*index).is_none_or(Option::is_none);
            let id = LsId(*index as u8);
            unused && !self.is_polled(id) && !self.io.has_io_of(Task::Lockspace(id))
        };
        let Some(index) = (0..usize::from(u8::MAX)).find(free) else {
            return CommandStart::Answered(Err(Refusal::Busy));
        };
        if index >= self.lockspaces.len() {
            self.lockspaces.resize(index + 1, None);
        }
        let lockspace = LsId(index as u8);
        let io_timeout = if io_timeout == 0 { DEFAULT_IO_TIMEOUT } else { u64::from(io_timeout) };
        // No process of an earlier instance can run if the system has booted since, or this daemon has left the host
        // id.
        let old_life_is_over = self.last_life == PreviousRun::Gone || self.left.contains(&(name, host_id));
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let joining = Lockspace::join(lockspace, name, host_id, place, io_timeout, old_life_is_over, cx);
        self.lockspaces[index] = Some(joining);
        CommandStart::Running(Command::Join { id, lockspace, started: now })
    }

    /// Starts the command that leaves a lockspace. With `unused`, refuses if any of its resources is in use. Also
    /// refuses if the lockspace is unknown or being left already, or while an operation on a resource index runs in it.
    fn rem_lockspace(&mut self, context: CommandContext<'_>, name: &Name, unused: bool) -> CommandStart {
        let CommandContext { now, id, out, .. } = context;
        if unused && self.resources.has_any_in(name) {
            return CommandStart::Answered(Err(Refusal::Busy));
        }
        let Some(lockspace) = self.find_lockspace(name) else {
            return CommandStart::Answered(Err(Refusal::NotFound));
        };
        // 3.8.5 begins to leave, and waits for the orphans that count as users. 5.1.1 refuses (sanlock-5 §7).
        let has_used_orphans = self.lockspace(lockspace).used_by_orphans && self.resources.has_orphans_in(name);
        if self.index_under_way(lockspace) || has_used_orphans && self.config.profile.follows_5() {
            return CommandStart::Answered(Err(Refusal::Busy));
        }
        let Engine { lockspaces, config, io, main, .. } = self;
        let leaving = lockspaces[usize::from(lockspace.0)].as_mut().expect("a lockspace that was just found");
        if leaving.list == List::Rem || leaving.removal {
            return CommandStart::Answered(Err(Refusal::InProgress));
        }
        leaving.removal = true;
        // A join in progress is stopped directly. Otherwise the main loop kills the users first.
        if leaving.list == List::Add && leaving.joined.is_none() {
            out.push(Output::Event(EngineEvent::Coverage(Coverage::RemovedWhileJoining)));
            leaving.request_stop(lockspace, &mut Cx { now, config, io, out });
        } else {
            main.tick_soon(now);
        }
        CommandStart::Running(Command::Leave { id, lockspace, started: now })
    }

    /// Starts the command that acquires a resource. Answers at once if the client can share or adopt a hold of this
    /// host, or if the request is refused.
    pub(super) fn start_acquire(
        &mut self,
        context: CommandContext<'_>,
        key: Key,
        place: Place,
        terms: Terms,
    ) -> CommandStart {
        let CommandContext { now, worker, id, client, out } = context;
        let admitting = self
            .find_lockspace(&key.0)
            .filter(|lockspace_id| self.lockspace(*lockspace_id).admits_acquires(&self.config));
        let Some(lockspace_id) = admitting else { return CommandStart::Answered(Err(Refusal::LockspaceFailing)) };
        let holder = Holder { client, mode: terms.mode, persistent: terms.persistent, assumes_classic: false };
        if let Some(lver) = self.resources.share_or_adopt(holder, (&key, place), &terms, &self.config.profile) {
            let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
            cx.mark_joined_hold(terms.orphan);
            return CommandStart::Answered(Ok(Answer::Acquired { lver }));
        }
        if let Some(refusal) = self.resources.acquire_refusal(&key) {
            return CommandStart::Answered(Err(refusal));
        }
        let profile = self.config.profile;
        // The client only wanted to adopt an orphan, and there is none. 3.8.5 tests the wrong flag, and only refuses if
        // the client also wants the lock value block (paxos-lease §7).
        if terms.orphan == Orphan::Only && (profile.orphan_only == OrphanOnly::Refused || terms.lvb) {
            return CommandStart::Answered(Err(Refusal::NotFound));
        }
        if profile.lost_rename == LostRename::Told
            && let Some(refusal) = self.refusal_for_another_name(&key, place)
        {
            return CommandStart::Answered(Err(refusal));
        }
        // With some geometries, the lock value block lies outside the resource's area (ondisk §7).
        let lvb_fits = self.lockspace(lockspace_id).geometry.lvb_fits();
        if terms.lvb && !lvb_fits && profile.lvb_place == LvbPlace::Inside {
            return CommandStart::Answered(Err(Refusal::Invalid));
        }
        self.resources.mark_acquiring(key);
        let lockspace = self.lockspace(lockspace_id);
        // The token contains the host id and the generation of this moment. Until the leader is read, it has the
        // geometry of the lockspace (paxos-lease §2).
        let token = lockspace.token(lockspace_id, key, place);
        let mut acquire = Box::new(Acquire::new(id, client, token, terms));
        acquire.start_area_read(Task::Worker(worker), &mut Cx { now, config: &self.config, io: &mut self.io, out });
        CommandStart::Running(Command::Acquire(acquire))
    }

    /// Returns why an acquire is refused whose area this host acquires, holds or releases under another name. `None`: it
    /// does not. The host has only one block there, so a second claim would overwrite the votes and marks of the first.
    /// The leader does not prevent that, because a late write can give it its old name again.
    fn refusal_for_another_name(&self, key: &Key, place: Place) -> Option<Refusal> {
        if self.resources.is_held_under_another_name(key, place) {
            return Some(Refusal::LeaderResource);
        }
        let is_alias = |token: &Token| token.is_alias_of(key, place);
        for command in self.workers.iter().flatten() {
            match command {
                Command::Acquire(acquire) if is_alias(&acquire.token) => return Some(Refusal::Busy),
                Command::Release { release, .. } if is_alias(&release.token) => return Some(Refusal::Again),
                _ => {}
            }
        }
        let waiting = self.background.waiting.iter().map(|(.., release)| release);
        let mut releases = self.background.running.as_deref().into_iter().chain(waiting);
        releases.any(|release| is_alias(&release.token)).then_some(Refusal::Again)
    }

    /// Ends a client's share in a hold. If it was the last share, starts the command that releases the lease on disk
    /// and gives the resource the name `renamed`, if there is one. Otherwise answers at once.
    pub(super) fn start_release(
        &mut self,
        context: CommandContext<'_>,
        key: &Key,
        renamed: Option<Name>,
    ) -> CommandStart {
        let CommandContext { now, worker, id, client, out } = context;
        let assumes_classic = self.resources.hold_of(client, key).is_some_and(|hold| hold.is_classic_for(client));
        let Some(remaining) = self.resources.remove_holder(client, key) else {
            return CommandStart::Answered(Err(Refusal::NotHeld));
        };
        self.spare_if_free(client);
        // In 5.1.1, the duty to clean up after a failed conversion ends with the share that was converted.
        if let Some(hold) = self.resources.held_mut(key).filter(|_| self.config.profile.follows_5()) {
            hold.won.erase &= assumes_classic;
        }
        // A new name only reaches the disk with the leader. If that is not written, 3.8.5 still answers with success.
        let reports_lost_rename = renamed.is_some() && self.config.profile.lost_rename == LostRename::Told;
        let answer_without_io = if reports_lost_rename { Err(Refusal::ReleaseOwner) } else { Ok(Answer::Done) };
        let mut won = match remaining {
            // One of several local clients has converted the hold to exclusive. Only 3.8.5 allows that.
            Remaining::Stays(Mode::Exclusive) => return CommandStart::Answered(Err(Refusal::Aborted)),
            Remaining::Stays(Mode::Shared) => return CommandStart::Answered(answer_without_io),
            Remaining::Last(won) => won,
        };
        if !self.is_instance_current(&won.token) {
            // The lockspace is failing or gone, so nothing is written (paxos-lease §7.4).
            out.push(Output::Event(EngineEvent::Coverage(Coverage::ReleasedWithoutIo)));
            self.resources.forget(key);
            return CommandStart::Answered(answer_without_io);
        }
        won.token.caw.take_if(|_| assumes_classic);
        // 3.8.5 does not rename in a release that cleans up after a failed conversion.
        let renamed = renamed.filter(|_| reports_lost_rename || !won.erase);
        let mut release = Box::new(won.into_release(&self.config.profile).renaming(renamed));
        release.start(Task::Worker(worker), &mut Cx { now, config: &self.config, io: &mut self.io, out });
        CommandStart::Running(Command::Release { id, client: Some(client), release })
    }

    /// If a client no longer holds any resource, resets the count of the signals with which the daemon was killing it.
    /// The client may then acquire again.
    fn spare_if_free(&mut self, client: ClientId) {
        if self.resources.held().all(|(holder, _)| holder != client)
            && let Some(state) = self.clients.get_mut(&client)
        {
            state.spare();
        }
    }

    /// Whether the instance to which the token belongs is still in the lockspace, and the lockspace is not failing.
    pub(super) fn is_instance_current(&self, token: &Token) -> bool {
        is_instance_current(&self.lockspaces, &self.config, token)
    }
}
