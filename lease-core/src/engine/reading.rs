//! Reads areas without taking part in them: the owners of a resource, and the record of a lockspace (paxos-lease §11,
//! delta-lease §6).
//!
//! These commands do not check whether an owner is alive. Clients can compare the owners with the hosts that they see.

use super::acquire::Stimulus;
use super::io::{Cx, IoOutcome, Op, Running};
use super::lockspace;
use super::resource::Key;
use super::{Command, CommandContext, CommandStart, DEFAULT_IO_TIMEOUT, Engine};
use crate::Refusal;
use crate::api::{Answer, Orders, Owner, Place, ReadData, RequestId, Task};
use crate::format::{DeltaLease, Geometry, Leader, ModeBlock, Name};
use crate::numbers::{HostId, Numbers, Span, Stamp, Time, Visit};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// A command that only reads.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Reading {
    /// The request to answer.
    request: RequestId,
    /// The start of the area.
    place: Place,
    /// The time after which each read is given up.
    timeout: Span,
    question: Question,
    /// The current read.
    io: Running,
}

/// What the current read is to find out.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Question {
    /// Reads the whole area of the resource `key`, to list its owners.
    Owners {
        key: Key,
        /// The geometry that the area must have, if the client stated one.
        given: Option<Geometry>,
        /// The geometry with which the area was read.
        read_by: Geometry,
    },
    /// Reads the first record of this lockspace for its geometry. The record of this host id is read next.
    Sizes(Name, HostId),
    /// Reads the record of the host id, in a lockspace with this name and geometry.
    Record(Name, Geometry),
}

impl Reading {
    /// Returns the read for which the command waits. There always is one.
    pub(super) fn awaited_io_mut(&mut self) -> Option<&mut Running> {
        Some(&mut self.io)
    }

    /// Evaluates the read that has ended, according to the current question. Returns the answer for the client, or
    /// `None` if it has started another read.
    fn on_io_done(&mut self, task: Task, ended: IoOutcome, cx: &mut Cx<'_>) -> Result<Option<Answer>, Refusal> {
        let (data, formats) = (ended?, cx.config.profile.formats);
        match &self.question {
            // The area was read with the geometry that the client gave, or with a guess. The leader states the real
            // geometry.
            Question::Owners { key, given, read_by } => {
                let first = data.sector_at(0, read_by.sector());
                let (_, peeked) = Leader::peek(&first);
                let stated = Geometry::from_leader(peeked.sector_size, peeked.flags);
                if let Some(given) = given
                    && stated != Ok(*given)
                {
                    return Err(Refusal::Invalid);
                }
                // This command has no host id that would have to fit the leader's number of hosts.
                let leader = Leader::read_as(formats, &first, &key.0, &key.1, HostId::NONE)?;
                let stated = stated?;
                if stated == *read_by {
                    return Ok(Some(owners_answer(&leader, stated, &data)));
                }
                // The guess was wrong, so read the area again.
                let (key, given) = (*key, *given);
                self.question = Question::Owners { key, given, read_by: stated };
                self.start_read(task, 0, stated.align(), cx);
            }
            // The geometry shows where the record of the host is. Without a host id, that of host 1 is read.
            Question::Sizes(name, host) => {
                let (name, host) = (*name, if *host == HostId::NONE { HostId(1) } else { *host });
                let geometry = lockspace::stated_geometry(&data, formats)?;
                if host.0 > geometry.max_hosts() {
                    return Err(Refusal::InvalidHostId);
                }
                self.question = Question::Record(name, geometry);
                self.start_read(task, geometry.delta_offset(host), u64::from(geometry.sector()), cx);
            }
            Question::Record(name, geometry) => {
                let bytes = data.sector_at(0, geometry.sector());
                let (_, peeked) = DeltaLease::peek(&bytes);
                // An empty name accepts any lockspace.
                let wanted = if name.is_empty() { &peeked.space_name } else { name };
                let lease = DeltaLease::read_as(formats, &bytes, wanted)?;
                let (name, io_timeout) = (lease.space_name, u64::from(lease.io_timeout));
                return Ok(Some(Answer::Space { name, io_timeout, geometry: *geometry }));
            }
        }
        Ok(None)
    }

    /// Starts a read at `offset` bytes from the start of the area.
    fn start_read(&mut self, task: Task, offset: u64, length: u64, cx: &mut Cx<'_>) {
        self.io = cx.start(task, Op::read(self.place.disk, self.place.offset + offset, length), self.timeout);
    }
}

/// Returns the answer that lists the owners in a resource's area: the owner in the leader, unless that is free, and
/// each other host whose block says SHARED (paxos-lease §11).
fn owners_answer(leader: &Leader, geometry: Geometry, data: &ReadData) -> Answer {
    let mut owners = Vec::new();
    if !leader.timestamp.is_free() {
        let (host_id, generation) = (leader.owner_id, leader.owner_generation);
        owners.push(Owner { host_id, generation, timestamp: leader.timestamp });
    }
    let last = leader.num_hosts.min(geometry.max_hosts());
    for (sectors, bytes) in data.sectors(geometry.sector()) {
        let mode = ModeBlock::of_sector(&bytes);
        if !mode.shared() {
            continue;
        }
        // The block of host h is in sector h + 1.
        for host in sectors.filter(|sector| *sector > 1).map(|sector| HostId(sector - 1)) {
            let repeated = !leader.timestamp.is_free() && host == leader.owner_id;
            if host.0 <= last && !repeated {
                owners.push(Owner { host_id: host, generation: mode.generation, timestamp: Stamp::FREE });
            }
        }
    }
    Answer::Owners { lver: leader.lver, owners }
}

impl Engine {
    /// Starts the command that reads the owners of a resource. `given`: the geometry that the area must have, if any.
    pub(super) fn read_owners(
        &mut self,
        context: CommandContext<'_>,
        key: Key,
        place: Place,
        given: Option<Geometry>,
    ) -> CommandStart {
        // Without a given geometry, guess the smallest. The leader corrects a wrong guess.
        let read_by = given.unwrap_or(Geometry::S512A1M);
        let question = Question::Owners { key, given, read_by };
        self.begin_reading(context, &key.0, place, question, read_by.align())
    }

    /// Starts the command that reads what the delta lease of `host` states about its lockspace: name, io_timeout and
    /// geometry. An empty `name` accepts any lockspace, and host id 0 means host 1.
    pub(super) fn read_lockspace(
        &mut self,
        context: CommandContext<'_>,
        name: Name,
        host: HostId,
        place: Place,
    ) -> CommandStart {
        self.begin_reading(context, &name, place, Question::Sizes(name, host), lockspace::SIZES)
    }

    /// Starts a command with a read of the first `length` bytes of an area. Uses the io_timeout of the lockspace
    /// `space` if the daemon knows that lockspace, and otherwise the default.
    fn begin_reading(
        &mut self,
        context: CommandContext<'_>,
        space: &Name,
        place: Place,
        question: Question,
        length: u64,
    ) -> CommandStart {
        let CommandContext { now, worker, id: request, out, .. } = context;
        let member = self.find_lockspace(space);
        let timeout = Span::from_secs(member.map_or(DEFAULT_IO_TIMEOUT, |id| self.lockspace(id).io_timeout));
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let io = cx.start(Task::Worker(worker), Op::read(place.disk, place.offset, length), timeout);
        CommandStart::Running(Command::Read(Box::new(Reading { request, place, timeout, question, io })))
    }

    /// Continues a command that only reads, after a completion or a wake-up. When the command has ended, answers the
    /// client and frees the worker.
    pub(super) fn run_reading(
        &mut self,
        now: Time,
        worker: u8,
        mut reading: Box<Reading>,
        stimulus: Stimulus,
        out: &mut Orders,
    ) {
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let ended = stimulus.io_outcome(reading.awaited_io_mut(), cx);
        match ended.map(|ended| reading.on_io_done(Task::Worker(worker), ended, cx)) {
            // The command still waits for its read, or has started another.
            None | Some(Ok(None)) => self.workers[usize::from(worker)] = Some(Command::Read(reading)),
            Some(Ok(Some(answer))) => self.answer_and_free_worker(now, worker, reading.request, Ok(answer), out),
            Some(Err(why)) => self.answer_and_free_worker(now, worker, reading.request, Err(why), out),
        }
    }
}

impl Visit for Reading {
    /// Passes the deadline of the read to the model checker, which may rename it.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        self.io.visit(numbers);
    }
}
