//! The simulated kernel's end of the connection to a real sanlock or wdmd process. The library that is preloaded there
//! sends *calls* in place of system calls, and waits for the replies. The process ends when its channel is dropped.

use super::call::{BYTES_MAX, Call, CallHead, KILLED, ReplyHead};
use super::instruments::Instruments;
use super::linux;
use super::programs::Program;
use super::sandbox::Sandbox;
use std::io::{self, BufReader, ErrorKind, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::Duration;

/// A process that makes no call for this long in real time waits for something that is not simulated.
const PATIENCE: Duration = Duration::from_secs(60);

/// A call of a process.
pub(super) struct Message {
    pub(super) call: Call,
    pub(super) arguments: [i64; 5],
    pub(super) bytes: Vec<u8>,
}

/// The connection to one process.
pub(super) struct Channel {
    /// Carries the calls and the replies.
    socket: BufReader<UnixStream>,
    /// The real standard output and error of the process. They have the messages of the loader, and the reason of a
    /// crash.
    output: Arc<UnixStream>,
    instruments: Arc<Instruments>,
    /// Whether the last wait for a call has succeeded, so that the process can be expected to answer again.
    has_called: bool,
}

impl Channel {
    /// Starts a program with the arguments `words` on this processor, and returns the channel to it.
    pub(super) fn start(sandbox: &Sandbox, program: Program, words: &[&str], processor: usize) -> io::Result<Channel> {
        let [input, output] = sandbox.start(program, words, processor)?;
        Channel::new(input, Arc::new(output), Arc::clone(&sandbox.instruments))
    }

    /// Creates the channel over `socket`. `output` is the other end of the process's real standard output and error.
    fn new(socket: UnixStream, output: Arc<UnixStream>, instruments: Arc<Instruments>) -> io::Result<Channel> {
        socket.set_read_timeout(Some(PATIENCE))?;
        output.set_nonblocking(true)?;
        Ok(Channel { socket: BufReader::new(socket), output, instruments, has_called: false })
    }

    /// Receives from this process the channel to the child that it has just forked, after the reply to [`Call::Fork`].
    /// The child shares the real output.
    pub(super) fn child(&self) -> io::Result<Channel> {
        // With a time limit on the socket, Linux would not repeat the read after a signal. So lift the limit meanwhile.
        self.socket.get_ref().set_read_timeout(None)?;
        let socket = linux::receive_socket(self.socket.get_ref())?;
        self.socket.get_ref().set_read_timeout(Some(PATIENCE))?;
        Channel::new(socket, Arc::clone(&self.output), Arc::clone(&self.instruments))
    }

    /// Waits for the next call of the process. Fails if the process has ended, or makes no call within [`PATIENCE`].
    pub(super) fn receive(&mut self) -> io::Result<Message> {
        self.has_called = false;
        loop {
            let message = self.read_message()?;
            if message.call != Call::OpenCounters {
                self.has_called = true;
                return Ok(message);
            }
            // The simulated kernel does not see this call, so a run is the same with and without coverage.
            match self.instruments.open_counters(&message.bytes) {
                Some(file) => linux::send_file(self.socket.get_ref(), &file)?,
                None => self.socket.get_mut().write_all(&[0])?,
            }
        }
    }

    /// Reads one call from the socket.
    fn read_message(&mut self) -> io::Result<Message> {
        // The bytes of the seven numbers of a `CallHead`.
        let mut head = [[0; 8]; 7];
        self.socket.read_exact(head.as_flattened_mut())?;
        let [length, call, arguments @ ..]: CallHead = head.map(i64::from_ne_bytes);
        // An unknown call and an impossible length are both invalid data.
        let call = Call::ALL.get(call as usize).filter(|_| length as usize <= BYTES_MAX);
        let call = *call.ok_or(ErrorKind::InvalidData)?;
        let mut bytes = vec![0; length as usize];
        self.socket.read_exact(&mut bytes)?;
        Ok(Message { call, arguments, bytes })
    }

    /// Sends a reply, which lets the process run on.
    pub(super) fn reply(&mut self, head: ReplyHead, bytes: &[u8]) -> io::Result<()> {
        self.socket.get_mut().write_all(&[head.map(i64::to_ne_bytes).as_flattened(), bytes].concat())
    }

    /// Says why the process no longer answers, given the `error` of its socket. Either the wait for its call has timed
    /// out, or the process has ended. If it has ended, the reason is the first 400 bytes of its real output.
    pub(super) fn explain(&self, error: &io::Error) -> String {
        let mut bytes = Vec::new();
        let _ = self.output.as_ref().take(400).read_to_end(&mut bytes);
        match String::from_utf8_lossy(&bytes).trim() {
            _ if error.kind() == ErrorKind::WouldBlock => "it waits in a call that is not simulated".to_owned(),
            "" => "it has ended without a message".to_owned(),
            text => text.replace('\n', "; "),
        }
    }
}

impl Drop for Channel {
    /// Lets a process with coverage counters write them before it ends. Nothing else that it still does has an effect.
    fn drop(&mut self) {
        if self.instruments.has_counters() && self.has_called && self.reply([0, KILLED, 0, 0, 0, 0], &[]).is_ok() {
            while self.receive().is_ok_and(|message| !message.call.has_reply() && message.call != Call::Exit) {}
        }
    }
}
