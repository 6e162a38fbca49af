//! Declares one generation of a host dead: sets the *dead mark* in its delta lease (sanlock-5 §5).
//!
//! Other hosts then take the leases of that generation at once. The engine cannot check that the host has stopped: the
//! caller must have fenced it.

use super::acquire::Stimulus;
use super::io::{Cx, IoOutcome, Op, Running};
use super::resource::Token;
use super::{Command, CommandContext, CommandStart, Engine};
use crate::Refusal;
use crate::api::{Answer, Orders, ReadData, RequestId, Task};
use crate::format::{Bitmap, DeltaLease, LeaseFormat, Name, SectorKind, flag};
use crate::numbers::{Generation, HostId, Numbers, Time, Visit};
use alloc::boxed::Box;
use alloc::sync::Arc;

/// A worker's command to mark a host dead: a read of its record, and then a write.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Marking {
    /// The request to answer.
    request: RequestId,
    /// The instance of this host that sets the mark. The token names no resource.
    token: Token,
    /// The host to mark.
    host: HostId,
    /// The generation to mark. Zero, until the record was read: whichever that has.
    generation: Generation,
    /// Whether `io` is the write.
    writes: bool,
    io: Running,
}

impl Marking {
    pub(super) fn awaited_io_mut(&mut self) -> &mut Running {
        &mut self.io
    }

    /// Evaluates the I/O that has ended. Returns whether the command has succeeded. False: it has started the write.
    fn on_io_done(&mut self, task: Task, ended: IoOutcome, cx: &mut Cx<'_>) -> Result<bool, Refusal> {
        let data = ended?;
        let write = if self.writes { None } else { self.mark_in(&data, cx)? };
        let Some(write) = write else { return Ok(true) };
        (self.writes, self.io) = (true, cx.start(task, write, self.token.timeout()));
        Ok(false)
    }

    /// Returns the write that marks the record in `data`. `None`: the record needs no mark.
    fn mark_in(&mut self, data: &ReadData, cx: &Cx<'_>) -> Result<Option<Op>, Refusal> {
        let found = self.token.delta_in(data)?;
        if found.format() == LeaseFormat::Sanlock3 {
            return Err(Refusal::Incompatible);
        }
        if self.generation == Generation(0) {
            self.generation = found.owner_generation;
        }
        // 5.1.1 accepts a generation that is yet to come, and writes it into the record. That ends the present one.
        let follows_5 = cx.config.profile.follows_5();
        if self.generation < found.owner_generation || self.generation > found.owner_generation && !follows_5 {
            return Err(Refusal::HostGeneration);
        }
        // A free record has no leases. If a plain write of it landed late, it would free the next generation.
        if found.is_marked_dead() || found.timestamp.is_free() && !follows_5 {
            return Ok(None);
        }
        let marked = DeltaLease {
            flags: found.flags | flag::DEAD_EXT,
            owner_generation: self.generation,
            unused1: self.token.host.0 << 16 | self.token.generation.0 & 0xffff,
            ..found
        };
        let Op { disk, offset, length, .. } = self.token.read_delta(self.host);
        let write = |bitmap| Op::write(disk, offset, length, SectorKind::Delta(self.host), marked.sector(&bitmap));
        let sector = data.sector_at(0, length as u32);
        Ok(Some(match marked.format().is_caw() {
            true => write(Bitmap::of_sector(&sector)).if_unchanged(Arc::from(&*sector)),
            false => write(Bitmap::EMPTY),
        }))
    }
}

impl Engine {
    /// Starts the command that marks this `generation` of `host` dead, in a lockspace that is in use.
    pub(super) fn start_marking(
        &mut self,
        context: CommandContext<'_>,
        name: Name,
        host: HostId,
        generation: Generation,
    ) -> CommandStart {
        let CommandContext { now, worker, id: request, out, .. } = context;
        let in_use = self.find_lockspace(&name).filter(|id| self.lockspace(*id).list == super::lockspace::List::Spaces);
        let Some(id) = in_use else { return CommandStart::Answered(Err(Refusal::NotFound)) };
        let lockspace = self.lockspace(id);
        if !(1..=lockspace.geometry.max_hosts()).contains(&host.0) {
            return CommandStart::Answered(Err(Refusal::Invalid));
        }
        let token = lockspace.token(id, (lockspace.name, Name::EMPTY), lockspace.place);
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let io = cx.start(Task::Worker(worker), token.read_delta(host), token.timeout());
        CommandStart::Running(Command::Mark(Box::new(Marking { request, token, host, generation, writes: false, io })))
    }

    /// Continues the command after a completion or a wake-up. After a success, this host remembers the mark.
    pub(super) fn run_marking(
        &mut self,
        now: Time,
        worker: u8,
        mut marking: Box<Marking>,
        stimulus: Stimulus,
        out: &mut Orders,
    ) {
        let cx = &mut Cx { now, config: &self.config, io: &mut self.io, out };
        let ended = stimulus.io_outcome(Some(&mut marking.io), cx);
        let result = match ended.map(|ended| marking.on_io_done(Task::Worker(worker), ended, cx)) {
            None | Some(Ok(false)) => {
                self.workers[usize::from(worker)] = Some(Command::Mark(marking));
                return;
            }
            Some(result) => result.map(|_| Answer::Done),
        };
        if result.is_ok()
            && let Some(id) = self.find_lockspace(&marking.token.key.0)
            && let Some(lockspace) = &mut self.lockspaces[usize::from(id.0)]
        {
            lockspace.table.declare_dead(marking.host, marking.generation);
        }
        self.answer_and_free_worker(now, worker, marking.request, result, out);
    }
}

impl Visit for Marking {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        self.token.visit(numbers);
        numbers.generation(self.host, &mut self.generation);
        self.io.visit(numbers);
    }
}
