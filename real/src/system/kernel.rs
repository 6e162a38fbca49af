//! The simulated kernel of one host: processes, threads and time. The processes are the real sanlock and wdmd. A
//! preloaded library in them sends a call over a *channel* in place of each system call, and waits for the reply. What
//! the threads do is reported to the simulator as *notes*.
//!
//! One thread runs at a time, until it makes a call that cannot be answered yet. That ends its turn. Then the first
//! thread continues whose call can be answered. No time passes meanwhile, and a timer ends only when the simulator says
//! so. So the same sequence of [`Kernel`]'s methods always gives the same run.

use super::call::{Call, FIRST_DESCRIPTOR, FOR_EVER, Order, ReplyHead};
use super::channel::{Channel, Message};
use super::disks::Disks;
use super::equipment::{Equipment, Script};
use super::files::{EBADF, Files, Kind};
use super::notes::{Failure, FileId, Note, ThreadId, Usage};
use super::pinning::ProcessorPin;
use super::programs::Program;
use super::sandbox::Sandbox;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Bound;
use std::sync::Arc;

const SIGKILL: i32 = 9;
const ECHILD: i64 = -10;
const EBUSY: i64 = -16;
const ECONNREFUSED: i64 = -111;
const POLLNVAL: u16 = 0x20;
/// Programs that make this many calls at one moment would never stop.
const CALLS_MAX: u32 = 50_000;

/// A process of sanlock or wdmd.
struct Process {
    program: Program,
    /// The id of the parent process. Zero: the simulator has started this process.
    parent: i32,
    channel: Channel,
    /// The file of each descriptor, from [`FIRST_DESCRIPTOR`] on. `None`: the descriptor is free.
    descriptors: Vec<Option<FileId>>,
    /// The ids and wait statuses of the children that have ended, and for which the process has not waited yet.
    ended_children: Vec<(i32, i32)>,
    /// The orders that its main thread has yet to get.
    orders: VecDeque<Order>,
    /// The next function that it calls, if it is a library client: the reply to [`Call::AwaitFunction`].
    function: Option<Vec<u8>>,
    /// The output after the last line end, which waits for the rest of its line.
    unprinted: Vec<u8>,
}

impl Process {
    /// Returns the entry of a descriptor in the process's table: its file, or `None` if it is closed. The outer `None`:
    /// the table has no such number.
    fn descriptor(&mut self, number: i64) -> Option<&mut Option<FileId>> {
        self.descriptors.get_mut(usize::try_from(number - i64::from(FIRST_DESCRIPTOR)).ok()?)
    }

    /// Gives a file the lowest free descriptor of the process, and returns that descriptor.
    fn add_descriptor(&mut self, file: FileId) -> i64 {
        let free = self.descriptors.iter().position(Option::is_none).unwrap_or(self.descriptors.len());
        self.descriptors.resize(self.descriptors.len().max(free + 1), None);
        self.descriptors[free] = Some(file);
        i64::from(FIRST_DESCRIPTOR) + free as i64
    }
}

/// A thread that waits for the reply to a call.
struct Thread {
    /// The call.
    message: Message,
    /// The earliest and the latest end of the wait, in microseconds. They differ only for a random back-off. `None`:
    /// the wait has no time limit.
    timer: Option<(u64, u64)>,
    /// Whether the timer has ended.
    has_expired: bool,
    /// Whether another thread has woken the address for which this thread waits.
    is_woken: bool,
}

impl Thread {
    /// Whether it is plain without a look at the kernel that the call of this thread cannot be answered. Most threads
    /// wait like that most of the time. A main thread may get an order.
    fn surely_waits(&self, id: ThreadId) -> bool {
        id.number != 0 && matches!(self.message.call, Call::Sleep | Call::Wait) && !self.is_woken && !self.has_expired
    }
}

/// The reply to a call: its result, and the bytes that go with it.
type Reply = (i64, Vec<u8>);

/// The kernel of one host, with all its processes and files.
pub(crate) struct Kernel {
    /// The monotonic clock, in microseconds.
    pub(crate) now: u64,
    /// How far the wall clock is ahead of the monotonic clock, in microseconds.
    pub(crate) wall_offset: i64,
    /// The text of sanlock.conf.
    pub(crate) configuration: String,
    pub(crate) equipment: Equipment,
    pub(crate) files: Files,
    pub(crate) disks: Disks,
    /// What each thread has done, in order. The simulator takes these notes.
    pub(crate) notes: Vec<(ThreadId, Note)>,
    /// By process id.
    processes: BTreeMap<i32, Process>,
    /// All threads except the one that runs.
    threads: BTreeMap<ThreadId, Thread>,
    /// The id of the newest process.
    last_process: i32,
    /// The time of the last reply, and how many calls were answered at that time. It detects endless loops.
    calls: (u64, u32),
    /// Keeps the simulator's thread on one processor, on which the programs run, too.
    pinned: Arc<ProcessorPin>,
    /// Has the build of the programs that start from now on.
    pub(crate) sandbox: Arc<Sandbox>,
}

impl Kernel {
    /// Creates a kernel without processes, and pins the calling thread to one processor.
    pub(crate) fn new(sandbox: Arc<Sandbox>) -> Kernel {
        Kernel {
            now: 0,
            // The first of January 2026.
            wall_offset: 1_767_225_600_000_000,
            configuration: String::new(),
            equipment: Equipment::default(),
            files: Files::default(),
            disks: Disks::default(),
            notes: Vec::new(),
            processes: BTreeMap::new(),
            threads: BTreeMap::new(),
            last_process: 100,
            calls: (0, 0),
            pinned: ProcessorPin::this_thread(),
            sandbox,
        }
    }

    /// Starts a program with the arguments `words`. The program then waits for its first turn. Returns its process id.
    pub(crate) fn start(&mut self, program: Program, words: &[&str]) -> Result<i32, Failure> {
        let channel = Channel::start(&self.sandbox, program, words, self.pinned.processor);
        let channel = channel.map_err(|error| Failure::new(program, format!("it cannot be started: {error}")))?;
        // No process has the id 0, so the program has no parent and inherits nothing.
        let id = self.add_process(program, ThreadId { process: 0, number: 0 }, channel);
        self.await_call(id).map_err(|error| self.failure(id, &error))?;
        Ok(id.process)
    }

    /// Adds a process as a child of the process of thread `by`, whose descriptors it inherits. If that process does not
    /// exist, the new one has no descriptors. Returns the only thread of the new process, which has the number of `by`.
    fn add_process(&mut self, program: Program, by: ThreadId, channel: Channel) -> ThreadId {
        let inherited = self.processes.get(&by.process).into_iter().flat_map(|parent| &parent.descriptors);
        let descriptors = inherited.map(|file| file.map(|file| self.files.share(file))).collect();
        let (ended_children, orders, function, unprinted) = Default::default();
        let process =
            Process { program, parent: by.process, channel, descriptors, ended_children, orders, function, unprinted };
        self.last_process += 1;
        self.processes.insert(self.last_process, process);
        ThreadId { process: self.last_process, ..by }
    }

    /// Ends all processes of a program. If the program is sanlock, which alone issues I/O, also forgets all I/O.
    pub(crate) fn kill(&mut self, program: Program) {
        while let Some((&process, _)) = self.processes.iter().find(|(_, process)| process.program == program) {
            self.kill_process(process);
        }
        if program == Program::Sanlock {
            self.disks = Disks::default();
        }
    }

    /// Ends one process, as SIGKILL does.
    pub(crate) fn kill_process(&mut self, process: i32) {
        self.end_process(ThreadId { process, number: 0 }, SIGKILL);
    }

    pub(crate) fn children(&self, parent: i32) -> impl Iterator<Item = i32> {
        self.processes.iter().filter(move |(_, child)| child.parent == parent).map(|(id, _)| *id)
    }

    /// Gives a process an order. Its main thread carries it out when it next waits.
    pub(crate) fn order(&mut self, process: i32, order: Order) {
        self.processes.get_mut(&process).into_iter().for_each(|process| process.orders.push_back(order));
    }

    /// Lets a library client call a function. `function` is the reply to [`Call::AwaitFunction`].
    pub(crate) fn call_function(&mut self, process: i32, function: Vec<u8>) {
        if let Some(process) = self.processes.get_mut(&process) {
            process.function = Some(function);
        }
    }

    /// Removes the process of thread `id` with all its threads, closes its files, and lets its parent see that it has
    /// ended with this wait status: a signal, or an exit status times 256.
    fn end_process(&mut self, id: ThreadId, status: i32) {
        let Some(process) = self.processes.remove(&id.process) else { return };
        self.threads.retain(|thread, _| thread.process != id.process);
        process.descriptors.into_iter().flatten().for_each(|file| self.files.close(file));
        self.take_notes_of_files(id);
        if let Some(parent) = self.processes.get_mut(&process.parent) {
            parent.ended_children.push((id.process, status));
        }
    }

    pub(crate) fn threads(&self) -> impl Iterator<Item = ThreadId> {
        self.threads.keys().copied()
    }

    /// Returns the threads whose wait has a time limit, with the earliest and the latest end of the wait, in
    /// microseconds.
    pub(crate) fn timers(&self) -> impl Iterator<Item = (ThreadId, (u64, u64))> {
        self.threads.iter().filter_map(|(id, thread)| Some((*id, thread.timer?)))
    }

    /// Ends the timer of a thread if its earliest end has come, so that the thread's call can be answered.
    pub(crate) fn expire(&mut self, id: ThreadId) {
        if let Some(thread) = self.threads.get_mut(&id) {
            thread.has_expired |= thread.timer.is_some_and(|(earliest, _)| earliest <= self.now);
        }
    }

    /// Whether a thread waits in `poll`.
    pub(crate) fn polls(&self, id: ThreadId) -> bool {
        self.threads.get(&id).is_some_and(|thread| thread.message.call == Call::Poll)
    }

    /// Finds the first thread that `may_run` and whose call can be answered, and runs it until it has to wait. Returns
    /// whether there was such a thread. Fails if its program crashes or hangs.
    pub(crate) fn run_one_thread(&mut self, may_run: &dyn Fn(ThreadId) -> bool) -> Result<bool, Failure> {
        // The threads change while one runs, so look up each by the id of the one before.
        let mut after = Bound::Unbounded;
        while let Some((&id, _)) = self.threads.range((after, Bound::Unbounded)).find(|(id, it)| !it.surely_waits(**id))
        {
            let mut has_run = false;
            while may_run(id)
                && let Some(reply) = self.try_call(id)
            {
                self.resume(id, reply).map_err(|error| self.failure(id, &error))?;
                has_run = true;
            }
            if has_run {
                return Ok(true);
            }
            after = Bound::Excluded(id);
        }
        Ok(false)
    }

    /// Turns an error on the channel of a thread's process into a failure of its program.
    fn failure(&mut self, id: ThreadId, error: &io::Error) -> Failure {
        let process = self.processes.get_mut(&id.process).expect("it has a channel");
        process.channel.failure(process.program, error)
    }

    /// Moves the notes that the files have collected to the notes of the kernel, and names thread `id` as their cause.
    fn take_notes_of_files(&mut self, id: ThreadId) {
        self.notes.extend(self.files.notes.drain(..).map(|note| (id, note)));
    }

    /// Sends a thread the reply to its call, and lets it run until its next call. After a fork, also adds the child
    /// process. Fails if the programs make too many calls at one moment.
    fn resume(&mut self, id: ThreadId, (result, bytes): Reply) -> io::Result<()> {
        let (moment, count) = self.calls;
        let calls_at_this_moment = if moment == self.now { count + 1 } else { 0 };
        self.calls = (self.now, calls_at_this_moment);
        if calls_at_this_moment > CALLS_MAX {
            return Err(io::Error::other("it is in an endless loop"));
        }
        let call = self.threads.remove(&id).map(|thread| thread.message.call);
        let Process { channel, program, .. } = self.processes.get_mut(&id.process).expect("it has a thread");
        let (now, program) = (self.now as i64, *program);
        let head: ReplyHead =
            [bytes.len() as i64, id.number.into(), result, now, now + self.wall_offset, id.process.into()];
        channel.reply(head, &bytes);
        if call == Some(Call::Fork) {
            let channel = channel.child()?;
            let child = self.add_process(program, id, channel);
            self.await_call(child)?;
        }
        self.await_call(id)
    }

    /// Receives the calls of the running thread `id`, and carries out those that have no reply. Returns when the thread
    /// has ended, or has made a call with a reply, in which it then waits. [`Call`] says what the arguments `first` and
    /// `second` are.
    fn await_call(&mut self, id: ThreadId) -> io::Result<()> {
        self.take_notes_of_files(id);
        while let Some(process) = self.processes.get_mut(&id.process) {
            let Message { call, arguments: arguments @ [first, second, ..], bytes } = process.channel.receive()?;
            let mut note = |note| self.notes.push((id, note));
            match call {
                Call::Print => {
                    process.unprinted.extend(bytes);
                    while let Some(end) = process.unprinted.iter().position(|byte| *byte == b'\n') {
                        if first == 1 {
                            note(Note::OnStandardOutput);
                        }
                        note(Note::Printed(String::from_utf8_lossy(&process.unprinted[..end]).into_owned()));
                        process.unprinted.drain(..=end);
                    }
                }
                Call::SetUp => note(Note::SetUp(String::from_utf8_lossy(&bytes).into_owned())),
                Call::NewThread => {
                    let thread = ThreadId { number: first as u16, ..id };
                    note(Note::NewThread { thread, function: second });
                    // The new thread waits for its first turn.
                    self.block(thread, Message { call: Call::Begin, arguments, bytes });
                }
                // Wake one thread, or all.
                Call::Wake => self.wake(id.process, first, if second == 0 { 1 } else { usize::MAX }),
                Call::Close => {
                    process
                        .descriptor(first)
                        .and_then(Option::take)
                        .into_iter()
                        .for_each(|file| self.files.close(file));
                    self.take_notes_of_files(id);
                }
                Call::SendMore => {
                    process.descriptor(first).into_iter().flatten().for_each(|file| _ = self.files.send(*file, &bytes));
                    self.take_notes_of_files(id);
                }
                Call::ReadDisk => note(Note::Issued(self.disks.issue(arguments, None))),
                Call::WriteDisk => note(Note::Issued(self.disks.issue(arguments, Some(bytes)))),
                Call::CompareAndWrite => note(Note::Issued(self.disks.issue_compare_and_write(arguments, &bytes))),
                Call::AbortIo => self.disks.slot_of(first).into_iter().for_each(|slot| note(Note::Aborts { slot })),
                Call::Kill => note(Note::Signalled { process: first as i32, signal: second as i32 }),
                Call::Execute => {
                    let words = bytes.strip_suffix(&[0]).unwrap_or_default().split(|byte| *byte == 0);
                    note(Note::Executed(words.map(<[u8]>::to_vec).collect()));
                    match self.equipment.script {
                        // The process remains, without a thread.
                        Script::Hangs => break,
                        ending => self.end_process(id, i32::from(ending == Script::Fails) << 8),
                    }
                }
                Call::Exit => {
                    note(Note::Exited { status: first as i32 });
                    self.end_process(id, (first as i32 & 0xff) << 8);
                }
                Call::HasFailed => note(Note::HasFailed),
                Call::Measured => {
                    let descriptors = first as u64 + process.descriptors.iter().flatten().count() as u64;
                    note(Note::Measured(Usage { descriptors, memory: second as u64 }));
                }
                Call::Reap => note(Note::Reaped(ThreadId { number: first as u16, ..id })),
                Call::EndThread => {
                    note(Note::Ended);
                    break;
                }
                // All other calls have a reply, for which the thread waits.
                _ => {
                    match call {
                        Call::Sleep => note(Note::Sleeps { is_random: second < first }),
                        Call::Wait => note(Note::Waits),
                        Call::AwaitFunction => note(Note::Returned { result: second, memory: (first, bytes.clone()) }),
                        Call::Poll => note(Note::Polls { until: self.now.saturating_add_signed(first) }),
                        _ => {}
                    }
                    self.block(id, Message { call, arguments, bytes });
                    break;
                }
            }
        }
        Ok(())
    }

    /// Records that a thread waits in the call `message`, with a timer if the call has a time limit.
    fn block(&mut self, id: ThreadId, message: Message) {
        let [limit, shortest, ..] = message.arguments;
        let end = |micros: i64| self.now.saturating_add_signed(micros);
        let timer = match message.call {
            Call::Sleep => Some((end(shortest), end(limit))),
            Call::Wait | Call::Poll | Call::AwaitIo if limit != FOR_EVER => Some((end(limit), end(limit))),
            _ => None,
        };
        // A time limit of zero has expired at once.
        self.threads.insert(id, Thread { message, timer, has_expired: timer.is_some() && limit == 0, is_woken: false });
    }

    /// Wakes up to `most` threads of a process that wait for `address`, such as that of a mutex or condition variable.
    fn wake(&mut self, process: i32, address: i64, most: usize) {
        let own = self.threads.iter_mut().filter(|(id, _)| id.process == process).map(|(_, thread)| thread);
        let waiting = own.filter(|thread| thread.message.call == Call::Wait && thread.message.arguments[1] == address);
        waiting.filter(|thread| !thread.is_woken).take(most).for_each(|thread| thread.is_woken = true);
    }

    /// Tries to carry out the call in which a thread waits, and returns the reply. `None`: the thread has to wait
    /// longer. [`Call`] says what the arguments `first` and `second` are.
    fn try_call(&mut self, id: ThreadId) -> Option<Reply> {
        let thread = self.threads.get(&id)?;
        let [first, second, ..] = thread.message.arguments;
        if id.number == 0
            && matches!(thread.message.call, Call::Begin | Call::Sleep | Call::Poll | Call::AwaitFunction)
            && let Some(order) = self.processes.get_mut(&id.process)?.orders.pop_front()
        {
            return Some((order.encode(), Vec::new()));
        }
        let result = match thread.message.call {
            Call::Begin => 0,
            Call::AwaitFunction => return Some((0, self.processes.get_mut(&id.process)?.function.take()?)),
            Call::FileText | Call::DescribeDisk | Call::Marker => return self.equipment.answer(&thread.message),
            // The result is 1 if the thread was woken, and 0 if its time is over.
            Call::Sleep | Call::Wait => (thread.is_woken || thread.has_expired).then_some(thread.is_woken.into())?,
            // After the time limit, the reply is 0 without bytes: no I/O has completed.
            Call::AwaitIo => {
                let collected = self.disks.collect(second).map(|(slot, reply)| (Note::Collected { slot }, reply));
                let (note, reply) = collected.or(thread.has_expired.then(|| (Note::IoTimedOut, Reply::default())))?;
                self.notes.push((id, note));
                return Some(reply);
            }
            Call::DrainIo => self.disks.drain(first).then_some(0)?,
            // `resume` then adds the child with this id.
            Call::Fork => i64::from(self.last_process) + 1,
            Call::AwaitChild => {
                let (wanted_child, returns_at_once) = (first, second != 0);
                let has_children = self.processes.values().any(|child| child.parent == id.process);
                let ended = &mut self.processes.get_mut(&id.process)?.ended_children;
                match ended.iter().position(|(child, _)| wanted_child < 0 || wanted_child == i64::from(*child)) {
                    Some(index) => {
                        let (child, status) = ended.remove(index);
                        i64::from(status) << 32 | i64::from(child)
                    }
                    // With WNOHANG, 0 says that no child has ended yet.
                    None if has_children => returns_at_once.then_some(0)?,
                    None => ECHILD,
                }
            }
            Call::Configuration => return Some((0, self.configuration.clone().into_bytes())),
            _ => return try_file_call(thread, id.process, self.processes.get_mut(&id.process)?, &mut self.files),
        };
        Some((result, Vec::new()))
    }
}

/// Tries to carry out a call about descriptors for a thread of `process`, whose id is `id`, and returns the reply.
/// `None`: the thread has to wait. [`Call`] says what the arguments are. For most calls, `first` is a descriptor. A
/// result of 0 is a plain success.
fn try_file_call(thread: &Thread, id: i32, process: &mut Process, files: &mut Files) -> Option<Reply> {
    let Message { call, arguments: [first, second, third, ..], ref bytes } = thread.message;
    let result = match (call, process.descriptor(first).and_then(|file| *file)) {
        // A poll waits until a descriptor is ready or its time is over.
        (Call::Poll, _) => return poll(bytes, process, files, thread.has_expired),
        // The last argument of `add` and `add_pair` says whether the new file blocks.
        (Call::Socket, _) => process.add_descriptor(files.add(Kind::Socket, true)),
        (Call::Counter, _) => process.add_descriptor(files.add(Kind::Counter(0), first == 0)),
        (Call::OpenWatchdog, _) if files.refuses_watchdog() => EBUSY,
        (Call::OpenWatchdog, _) => process.add_descriptor(files.add(Kind::Watchdog { is_magic: false }, true)),
        (Call::ControlWatchdog, _) => files.control_watchdog(first, second),
        (Call::Pipe, _) => {
            // A pipe has no peer process, hence the 0.
            let [reader, writer] = files.add_pair(0, first == 0).map(|end| process.add_descriptor(end));
            reader | writer << 32
        }
        (Call::Duplicate, Some(file)) => process.add_descriptor(files.share(file)),
        (Call::SetNonBlocking, Some(file)) => {
            files.set_blocking(file, second == 0);
            0
        }
        (Call::Bind, Some(file)) => {
            files.bind(file, bytes);
            0
        }
        (Call::Connect, Some(file)) => {
            let Some([client, server]) = files.connect(bytes, id) else { return Some((ECONNREFUSED, Vec::new())) };
            // The client's end of the connection replaces the unconnected socket.
            *process.descriptor(first)? = Some(client);
            files.close(file);
            files.notes.push(Note::Connected(server));
            0
        }
        (Call::Accept, Some(file)) => files.accept(file)?.map_or_else(|errno| errno, |new| process.add_descriptor(new)),
        (Call::Peer, Some(file)) => files.peer_process(file),
        (Call::Send, Some(file)) => files.send(file, bytes),
        (Call::Receive, Some(file)) => {
            let reply = files.receive(file, second as usize, third)?;
            files.note_received(file, &reply.1);
            return Some(reply);
        }
        _ => EBADF,
    };
    Some((result, Vec::new()))
}

/// Carries out `poll` without waiting. `entries` are the bytes of an array of `pollfd`. Returns how many descriptors
/// are ready, and the array with the events filled in. `None`: none is ready, and the time is not over.
fn poll(entries: &[u8], process: &mut Process, files: &Files, has_expired: bool) -> Option<Reply> {
    // An entry has four bytes for the descriptor, two for the wanted events, and two for those that are found.
    let mut events_of = |&[a, b, c, d, low, high, ..]: &[u8; 8]| {
        let number = i32::from_ne_bytes([a, b, c, d]);
        match process.descriptor(number.into()) {
            Some(Some(file)) => files.poll(*file, u16::from_ne_bytes([low, high])),
            // A real or negative descriptor is never ready.
            _ if number < FIRST_DESCRIPTOR => 0,
            _ => POLLNVAL,
        }
    };
    if !has_expired && entries.as_chunks().0.iter().all(|entry| events_of(entry) == 0) {
        return None;
    }
    let (mut ready, mut entries) = (0, entries.to_vec());
    for entry in entries.as_chunks_mut().0 {
        let events = events_of(entry);
        entry[6..].copy_from_slice(&events.to_ne_bytes());
        ready += i64::from(events != 0);
    }
    Some((ready, entries))
}
