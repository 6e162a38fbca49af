//! Requests: asks the owner of a resource to release it, and reacts to the requests of others (paxos-lease §10).
//!
//! A request is a record in the resource's second sector. It names neither the sender nor the recipient: every host
//! that reads it while holding a lower version reacts. A bit in the sender's delta lease notifies the owner's host
//! ([`super::notifications`]).
//!
//! A [`Call`] writes the request. The holder's resource thread examines the record, and reacts.

use super::acquire::{Stimulus, Won};
use super::io::{Cx, IoOutcome, Op, Running};
use super::mistakes;
use super::recovery::Client;
use super::resource::{Key, Token};
use super::{Command, CommandContext, CommandStart, Engine, is_instance_current};
use crate::Refusal;
use crate::api::{
    Answer, ClientId, Coverage, EngineEvent, Killpath, Mode, Orders, Output, Place, ReadData, RequestId, Signal, Task,
};
use crate::format::{Leader, RequestRecord, SectorKind};
use crate::numbers::{HostId, Lver, Numbers, Time, Visit};
use crate::profile::{BothRestricted, HeededRequest, OwnRequest, RequestOfShared};
use alloc::boxed::Box;
use litemap::LiteMap;

/// A command that writes a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Call {
    /// The client's request to answer when the command ends.
    request: RequestId,
    pub(super) token: Token,
    /// The requested version of the lease. Zero: none was given.
    lver: Lver,
    /// Whether to request the version after the leader's if `lver` is zero.
    next: bool,
    /// How the holder is to be stopped: see [`RequestRecord`]. Zero: no request.
    force_mode: u32,
    /// The owner that the leader names. [`HostId::NONE`] until the leader was read.
    owner: HostId,
    step: CallStep,
}

/// The step of a [`Call`]: it reads the leader, reads the request record, and writes it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum CallStep {
    Leader(Running),
    Record(Running),
    Write(Running),
}

/// The examination of the request for a held resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Examine {
    pub(super) token: Token,
    step: ExamineStep,
}

/// The step of an [`Examine`]: it reads the request record, and may clear it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum ExamineStep {
    Read(Running),
    Wipe(Running),
}

impl Token {
    /// Returns the byte offset of the request record on the disk.
    fn request_offset(&self) -> u64 {
        self.place.offset + self.geometry.request_offset()
    }

    /// Starts the read of the request record, which waits for this host's outstanding writes to that record if the
    /// profile says so.
    fn start_request_read(&self, task: Task, cx: &mut Cx<'_>) -> Running {
        let offset = self.request_offset();
        cx.start(task, Op::read_after(self.place.disk, offset, self.sector(), offset), self.timeout())
    }

    /// Starts to write `record` into the resource's second sector.
    fn start_request_write(&self, record: &RequestRecord, task: Task, cx: &mut Cx<'_>) -> Running {
        let (disk, offset) = (self.place.disk, self.request_offset());
        let op = Op::write(disk, offset, self.sector(), SectorKind::Request, record.sector());
        cx.start(task, op, self.timeout())
    }

    /// Verifies and returns the request record at the start of `data`.
    fn request_in(&self, data: &ReadData) -> Result<RequestRecord, Refusal> {
        RequestRecord::read(&data.sector_at(0, self.geometry.sector()))
    }
}

impl Call {
    /// Returns the I/O for which the command waits. There always is one.
    pub(super) fn awaited_io_mut(&mut self) -> Option<&mut Running> {
        let (CallStep::Leader(io) | CallStep::Record(io) | CallStep::Write(io)) = &mut self.step;
        Some(io)
    }

    /// Whether the command withdraws a request, which the client asks for with version 0 and force mode 0.
    fn clears(&self) -> bool {
        (self.lver, self.force_mode) == (Lver(0), 0)
    }

    /// Takes the command's next step after an I/O has ended, and returns the command's result. `None`: it has started
    /// its next I/O.
    fn on_io_done(&mut self, task: Task, ended: IoOutcome, cx: &mut Cx<'_>) -> Option<Result<(), Refusal>> {
        match self.end_step(task, ended, cx) {
            Ok(None) => None,
            Ok(Some(())) => Some(Ok(())),
            Err(why) => Some(Err(why)),
        }
    }

    /// Evaluates the I/O of the current step: checks the leader, then the request on disk, then writes the new request
    /// (paxos-lease §10). Returns `Some` if the command has succeeded, and `None` if it has started its next I/O.
    fn end_step(&mut self, task: Task, ended: IoOutcome, cx: &mut Cx<'_>) -> Result<Option<()>, Refusal> {
        let data = ended?;
        match &self.step {
            CallStep::Leader(_) => {
                let (space, name) = &self.token.key;
                let bytes = data.sector_at(0, self.token.geometry.sector());
                let leader = Leader::read_as(self.token.formats, &bytes, space, name, HostId::NONE)?;
                if leader.timestamp.is_free() {
                    // No host owns the lease, so there is none to ask. This includes leases that other hosts only
                    // share.
                    return Ok(Some(()));
                }
                self.owner = leader.owner_id;
                // The client may ask for the version after the one that is held, without knowing its number.
                if self.lver == Lver(0) && self.next {
                    self.lver = leader.lver.next();
                }
                if leader.lver >= self.lver {
                    return Err(Refusal::RequestOld);
                }
                self.token.geometry = crate::format::Geometry::from_leader(leader.sector_size, leader.flags)?;
                self.step = CallStep::Record(self.token.start_request_read(task, cx));
                Ok(None)
            }
            CallStep::Record(_) => {
                let found = self.token.request_in(&data)?;
                // A request for a higher version stays, unless this command withdraws it.
                if !self.clears() && found.lver > self.lver {
                    return Err(Refusal::RequestLver);
                }
                let (lver, force_mode) = (self.lver, self.force_mode);
                let record = RequestRecord { lver, force_mode, padding: 0, ..found };
                self.step = CallStep::Write(self.token.start_request_write(&record, task, cx));
                Ok(None)
            }
            CallStep::Write(_) => Ok(Some(())),
        }
    }
}

impl Examine {
    /// Returns the I/O for which the examination waits. There always is one.
    pub(super) fn awaited_io_mut(&mut self) -> Option<&mut Running> {
        let (ExamineStep::Read(io) | ExamineStep::Wipe(io)) = &mut self.step;
        Some(io)
    }
}

/// Reacts to the request `record` for the held lease `won`: sends a signal to the holders, or runs their killpath
/// programs (paxos-lease §10). Returns false, and does nothing, if the record requests no later version or has no valid
/// force mode.
///
/// The holders do not count as being killed. After a graceful request, a client may release the resource when it likes.
/// Whether the daemon must kill it later is a separate question.
fn react_to_request(
    won: &Won,
    record: &RequestRecord,
    holders: impl Iterator<Item = ClientId>,
    clients: &LiteMap<ClientId, Client>,
    cx: &mut Cx<'_>,
) -> bool {
    let held = won.lver();
    // Only a request for a later version than the held one counts.
    if record.lver <= held && !mistakes::obeys_request_for_held_version(&cx.config.profile, record.lver, held) {
        return false;
    }
    let signal = match record.force_mode {
        RequestRecord::FORCE => Signal::Kill,
        RequestRecord::GRACEFUL => Signal::Term,
        _ => return false,
    };
    let RequestRecord { lver: wanted, force_mode, .. } = *record;
    cx.event(EngineEvent::Heeded { place: won.token.place, held, wanted, force_mode });
    if won.mode == Mode::Shared {
        cx.covered(Coverage::SharedAsked);
        // 3.8.5 stores process 0 as the holder of a shared resource, and so signals its own process group.
        if cx.config.profile.request_of_shared == RequestOfShared::OwnGroup {
            cx.out.push(Output::SignalSelf { signal });
            return true;
        }
    }
    for client in holders {
        let state = clients.get(&client);
        if signal == Signal::Term
            && let Some(killpath) = state.and_then(|state| state.killpath.as_deref())
        {
            // For a request, sanlock never appends the process id.
            cx.out.push(Output::RunKillpath { client, killpath: Killpath { with_pid: false, ..killpath.clone() } });
            cx.covered(Coverage::KillpathRun);
            continue;
        }
        // A client that has restricted the signal gets the other signal. In 3.8.5, the client gets that even if it has
        // restricted both.
        let other = if signal == Signal::Kill { Signal::Term } else { Signal::Kill };
        let despite_restriction = (cx.config.profile.both_restricted == BothRestricted::Signalled).then_some(other);
        let sent = state.map_or(Some(signal), |state| state.restricted.instead_of(signal)).or(despite_restriction);
        cx.mark_sent(signal, sent);
        if let Some(signal) = sent {
            cx.out.push(Output::Signal { client, signal });
        }
    }
    true
}

impl Engine {
    /// Starts a command that asks the owner of a resource to release it. The arguments are those of
    /// [`Request::Call`](crate::api::Request::Call). Refuses unless the lockspace is usable.
    pub(super) fn start_call(
        &mut self,
        context: CommandContext<'_>,
        key: Key,
        place: Place,
        lver: Lver,
        next: bool,
        force_mode: u32,
    ) -> CommandStart {
        let CommandContext { now, worker, id: request, out, .. } = context;
        let usable = self.find_lockspace(&key.0).filter(|lockspace_id| self.lockspace(*lockspace_id).usable());
        let Some(lockspace_id) = usable else { return CommandStart::Answered(Err(Refusal::LockspaceFailing)) };
        let token = self.lockspace(lockspace_id).token(lockspace_id, key, place);
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let task = Task::Worker(worker);
        // To withdraw a request, the command need not know the owner, so it skips the leader.
        let withdraws = lver == Lver(0) && force_mode == 0;
        let step = match withdraws {
            true => CallStep::Record(token.start_request_read(task, cx)),
            false => {
                let op = Op::read(place.disk, place.offset, token.sector());
                CallStep::Leader(cx.start(task, op, token.timeout()))
            }
        };
        let owner = HostId::NONE;
        CommandStart::Running(Command::Call(Box::new(Call { request, token, lver, next, force_mode, owner, step })))
    }

    /// Continues a command that writes a request. When it ends, notifies the owner and answers the client.
    pub(super) fn run_call(
        &mut self,
        now: Time,
        worker: u8,
        mut call: Box<Call>,
        stimulus: Stimulus,
        out: &mut Orders,
    ) {
        let is_current = is_instance_current(&self.lockspaces, &self.config, &call.token);
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let ended = stimulus.io_outcome(call.awaited_io_mut(), cx);
        let result = match ended {
            None => None,
            Some(_) if !is_current => Some(Err(Refusal::LockspaceFailing)),
            Some(ended) => call.on_io_done(Task::Worker(worker), ended, cx),
        };
        let Some(result) = result else {
            self.workers[usize::from(worker)] = Some(Command::Call(call));
            return;
        };
        // A free lease gets no request, and a withdrawal knows no owner.
        let has_written = result.is_ok() && matches!(call.step, CallStep::Write(_));
        if has_written && call.owner != HostId::NONE {
            self.notify_owner(now, &call, out);
        }
        self.answer_and_free_worker(now, worker, call.request, result.map(|()| Answer::Done), out);
    }

    /// Lets the next renewals notify the owner of the resource that `call` has written a request. If this host is the
    /// owner, it examines the request itself instead, if the profile says so.
    fn notify_owner(&mut self, now: Time, call: &Call, out: &mut Orders) {
        let Call { owner, ref token, .. } = *call;
        if owner == token.host && self.config.profile.own_request == OwnRequest::Examined {
            // A host does not read its own bit, so it examines the request directly.
            return self.queue_examinations(now, &token.key.0, Some(&token.key.1), out);
        }
        // A leader may name an owner whose host id is too large for any lockspace.
        if let Some(lockspace) = self.lockspaces[usize::from(token.lockspace.0)].as_mut()
            && owner.0 <= lockspace.geometry.max_hosts()
        {
            lockspace.notifications.notify_of_request(owner, now.second());
        }
    }

    /// Starts the next examination of a request, if there is one to do. Returns whether it did. Skips the resources
    /// that are no longer held, or whose lockspace is failing.
    pub(super) fn start_next_examination(&mut self, now: Time, out: &mut Orders) -> bool {
        while let Some(key) = self.background.to_examine.pop_first() {
            let held = self.resources.held().find(|(_, won)| won.token.key == key).map(|(_, won)| won.token.clone());
            let Some(token) = held.filter(|token| is_instance_current(&self.lockspaces, &self.config, token)) else {
                continue;
            };
            let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
            let step = ExamineStep::Read(token.start_request_read(Task::Resource, cx));
            self.background.examining = Some(Box::new(Examine { token, step }));
            return true;
        }
        false
    }

    /// Continues the examination of a request: reacts to the record that was read, and clears it if the profile says
    /// so. Then the resource thread takes its next job. Errors are ignored.
    pub(super) fn run_examine(&mut self, now: Time, mut examine: Box<Examine>, stimulus: Stimulus, out: &mut Orders) {
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let Some(ended) = stimulus.io_outcome(examine.awaited_io_mut(), cx) else {
            self.background.examining = Some(examine);
            return;
        };
        let is_current = is_instance_current(&self.lockspaces, &self.config, &examine.token);
        if is_current
            && matches!(examine.step, ExamineStep::Read(_))
            && let Ok(record) = ended.and_then(|data| examine.token.request_in(&data))
        {
            let of_key = |won: &Won| won.token.key == examine.token.key;
            let held = self.resources.held().find(|(_, won)| of_key(won)).map(|(_, won)| won);
            let holders = self.resources.clients_of(&examine.token.key);
            let has_reacted = held.is_some_and(|won| react_to_request(won, &record, holders, &self.clients, cx));
            if has_reacted && cx.config.profile.heeded_request == HeededRequest::Wiped {
                cx.covered(Coverage::RequestWiped);
                let wiped = RequestRecord { lver: Lver(0), force_mode: 0, padding: 0, ..record };
                examine.step = ExamineStep::Wipe(examine.token.start_request_write(&wiped, Task::Resource, cx));
                self.background.examining = Some(examine);
                return;
            }
        }
        self.start_next_in_background(now, out);
    }
}

impl Visit for Call {
    /// Passes the growing numbers of the command to the model checker, which may rename them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        self.token.visit(numbers);
        numbers.lver(&mut self.lver);
        let (CallStep::Leader(io) | CallStep::Record(io) | CallStep::Write(io)) = &mut self.step;
        io.visit(numbers);
    }
}

impl Visit for Examine {
    /// Passes the growing numbers of the examination to the model checker, which may rename them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        self.token.visit(numbers);
        let (ExamineStep::Read(io) | ExamineStep::Wipe(io)) = &mut self.step;
        io.visit(numbers);
    }
}
