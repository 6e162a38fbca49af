//! The simulated kernel's end of the connection to a real sanlock or wdmd process. The library that is preloaded there
//! posts calls in place of system calls to a mailbox, and waits for the replies. The process ends when its channel is
//! dropped.

use super::call::{Call, CallHead, KILLED, ReplyHead};
use super::instruments::Instruments;
use super::linux;
use super::mailbox::{Mailbox, Turn};
use super::notes::Failure;
use super::programs::Program;
use super::remains::{Frame, Remains};
use super::sandbox::Sandbox;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::net::UnixStream;
use std::sync::Arc;

/// After this real time without a call, the kernel checks whether the process still lives: seconds and nanoseconds.
const PAUSE: [i64; 2] = [0, 50_000_000];
/// A process that makes no call for this many pauses, a minute, waits for something that is not simulated.
const PATIENCE: u32 = 1_200;
/// At most this many bytes of a process's real output are kept.
const OUTPUT_MAX: usize = 1 << 20;

/// A call of a process.
pub(super) struct Message {
    pub(super) call: Call,
    pub(super) arguments: [i64; 5],
    pub(super) bytes: Vec<u8>,
}

/// What the kernel knows of a process.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Runs,
    /// It has passed the turn to the kernel.
    Waits,
    /// It has ended or hangs. Calls that it has posted before may be left.
    Lost(ErrorKind),
}

/// The connection to one process.
pub(super) struct Channel {
    mailbox: Mailbox,
    /// How many bytes of the calls in the mailbox were received.
    received: usize,
    state: State,
    /// Carries descriptors, and closes when the process ends.
    socket: UnixStream,
    /// The real standard output and error of the process. They have the messages of the loader and of sanitizers, and
    /// the reason of a crash.
    output: Arc<UnixStream>,
    remains: Remains,
    instruments: Arc<Instruments>,
}

impl Channel {
    /// Starts a program with the arguments `words` on this processor, and returns the channel to it.
    pub(super) fn start(sandbox: &Sandbox, program: Program, words: &[&str], processor: usize) -> io::Result<Channel> {
        let [input, output] = sandbox.start(program, words, processor)?;
        output.set_nonblocking(true)?;
        Channel::new(input, Arc::new(output), Arc::clone(&sandbox.instruments))
    }

    /// Makes a mailbox, and sends it over `socket`. `output` is the other end of the process's real output.
    fn new(socket: UnixStream, output: Arc<UnixStream>, instruments: Arc<Instruments>) -> io::Result<Channel> {
        let file = linux::memory_file(Mailbox::SIZE)?;
        let mailbox = Mailbox::map(file.as_raw_fd()).ok_or_else(io::Error::last_os_error)?;
        // If the process has ended already, the first wait for a call finds that out, and its output says why.
        let _ = linux::send_file(&socket, &file);
        let remains = Remains::default();
        Ok(Channel { mailbox, received: 0, state: State::Runs, socket, output, remains, instruments })
    }

    /// Receives from this process the channel to the child that it has just forked, after the reply to [`Call::Fork`].
    /// The child shares the real output.
    pub(super) fn child(&self) -> io::Result<Channel> {
        Channel::new(linux::receive_socket(&self.socket)?, Arc::clone(&self.output), Arc::clone(&self.instruments))
    }

    /// Waits for the next call of the process. Fails if the process has ended, or makes no call within [`PATIENCE`].
    pub(super) fn receive(&mut self) -> io::Result<Message> {
        loop {
            let message = self.next_message()?;
            // The simulated kernel does not see the calls that only concern the real process.
            match message.call {
                Call::OpenCounters => match self.instruments.open_counters(&message.bytes) {
                    Some(file) => linux::send_file(&self.socket, &file)?,
                    None => self.socket.write_all(&[0])?,
                },
                Call::Frame => {
                    let [offset, address, ..] = message.arguments;
                    let file = self.instruments.file_outside(&String::from_utf8_lossy(&message.bytes));
                    self.remains.stack.extend(file.map(|file| Frame { file, offset, address, symbol: None }));
                }
                Call::Symbol => {
                    let symbol = String::from_utf8_lossy(&message.bytes).into_owned();
                    self.remains.stack.last_mut().into_iter().for_each(|frame| frame.symbol = Some(symbol.clone()));
                }
                Call::Fail => self.state = State::Lost(ErrorKind::UnexpectedEof),
                Call::Print => {
                    self.remains.add_to_log(&message.bytes);
                    return Ok(message);
                }
                Call::Exit | Call::Execute => {
                    self.state = State::Lost(ErrorKind::UnexpectedEof);
                    return Ok(message);
                }
                _ => return Ok(message),
            }
        }
    }

    /// Takes the next call from the mailbox. If there is none, lets the process run until it has posted more.
    fn next_message(&mut self) -> io::Result<Message> {
        while self.state == State::Runs || self.received >= self.mailbox.calls().len() {
            match self.state {
                State::Runs => self.state = self.await_turn(),
                State::Waits => self.pass_turn(),
                State::Lost(why) => return Err(why.into()),
            }
        }
        let message = self.mailbox.calls().get(self.received..).and_then(decode).ok_or(ErrorKind::InvalidData)?;
        self.received += size_of::<CallHead>() + message.bytes.len();
        Ok(message)
    }

    /// Waits while the process runs, and returns its state afterwards.
    fn await_turn(&mut self) -> State {
        for _ in 0..PATIENCE {
            if self.mailbox.wait(Turn::Process, Some(&PAUSE)) != Turn::Process {
                return State::Waits;
            }
            // The process may be waiting for room to write a long report.
            self.collect_output();
            if linux::is_closed(&self.socket) {
                return State::Lost(ErrorKind::UnexpectedEof);
            }
        }
        State::Lost(ErrorKind::TimedOut)
    }

    /// Lets a process run that waits, with an empty mailbox.
    fn pass_turn(&mut self) {
        if self.state == State::Waits {
            self.mailbox.clear_calls();
            (self.received, self.state) = (0, State::Runs);
            self.mailbox.pass(Turn::Process);
        }
    }

    /// Sends a reply, which lets the process run on.
    pub(super) fn reply(&mut self, head: ReplyHead, bytes: &[u8]) {
        self.mailbox.set_reply(head, bytes);
        self.pass_turn();
    }

    /// Adds what the process has written to its real output to its remains.
    fn collect_output(&mut self) {
        let room = OUTPUT_MAX - self.remains.output.len();
        let _ = self.output.as_ref().take(room as u64).read_to_end(&mut self.remains.output);
    }

    /// Turns an `error` of the channel into a failure of its `program`. The reason is the error's own message if it has
    /// one, and otherwise comes from the real output of the process.
    pub(super) fn failure(&mut self, program: Program, error: &io::Error) -> Failure {
        self.collect_output();
        let why = match (error.get_ref(), error.kind()) {
            (Some(message), _) => message.to_string(),
            (None, ErrorKind::TimedOut) => "it waits in a call that is not simulated".to_owned(),
            (None, _) => self.remains.reason(),
        };
        Failure(program, why, Some(Box::new(self.remains.clone())))
    }
}

/// Decodes the call at the start of `bytes`. `None`: it is unknown, or has an impossible length.
fn decode(bytes: &[u8]) -> Option<Message> {
    let head: &[[u8; 8]; 7] = bytes.as_chunks().0.first_chunk()?;
    let [length, call, arguments @ ..]: CallHead = head.map(i64::from_ne_bytes);
    let bytes = bytes[size_of::<CallHead>()..].get(..length as usize)?.to_vec();
    Some(Message { call: *Call::ALL.get(call as usize)?, arguments, bytes })
}

impl Drop for Channel {
    /// Ends the process. One with coverage counters first writes them. Nothing else that it still does has an effect.
    fn drop(&mut self) {
        if self.instruments.has_counters() && self.state == State::Waits {
            self.reply([0, KILLED, 0, 0, 0, 0], &[]);
            while self.receive().is_ok_and(|message| !message.call.has_reply()) {}
        }
        self.mailbox.pass(Turn::Closed);
    }
}
