//! The open files of one host's simulated kernel: Unix sockets, pipes, eventfds and the watchdog device. Buffers have
//! no limit.
//!
//! The real sanlock and wdmd use these files through descriptors. The simulator, which plays sanlock's clients, has the
//! other end of their connections.

use super::notes::{DeviceCall, FileId, Note};
use std::collections::{BTreeMap, VecDeque};

pub(super) const EBADF: i64 = -9;
const EAGAIN: i64 = -11;
const ENOTTY: i64 = -25;
const EPIPE: i64 = -32;
const POLLIN: u16 = 1;
const POLLOUT: u16 = 4;
const POLLHUP: u16 = 0x10;

/// The kind of a file, with its state.
pub(super) enum Kind {
    /// A socket that is not connected.
    Socket,
    Listener {
        /// The path at which the socket listens.
        path: Vec<u8>,
        /// The server's ends of the connections that were not accepted yet.
        waiting: VecDeque<FileId>,
    },
    /// One end of a connection or of a pipe.
    Stream {
        /// The bytes that have arrived at this end.
        unread: Vec<u8>,
        /// The other end.
        peer: FileId,
        /// The id of the process that has made the connection. Zero for a pipe.
        peer_process: i32,
    },
    /// An eventfd, with its count.
    Counter(u64),
    /// The watchdog device.
    Watchdog {
        /// Whether the magic character was written, so that a close stops the device.
        is_magic: bool,
    },
}

struct File {
    kind: Kind,
    /// How many descriptors stand for this file. It closes with the last.
    references: u32,
    /// Whether a call waits if it cannot be answered yet. Otherwise it fails with EAGAIN.
    blocks: bool,
    /// Whether the simulator has this file, not a program.
    is_outside: bool,
}

/// What the driver of the watchdog device supports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Driver {
    #[default]
    Complete,
    /// It refuses to set the timeout.
    Fixed,
    /// It rounds a timeout up to whole minutes.
    Rounding,
    /// It knows no `ioctl`.
    Mute,
    /// It cannot be opened.
    Busy,
}

/// All open files of a host.
#[derive(Default)]
pub(crate) struct Files {
    open: BTreeMap<FileId, File>,
    /// The id of the newest file.
    last: u64,
    /// The timeout that a program has set in the watchdog device. `None`: the default applies.
    watchdog_seconds: Option<u64>,
    /// What the watchdog device can do.
    pub(crate) driver: Driver,
    /// What the last calls have caused. The kernel takes these notes.
    pub(super) notes: Vec<Note>,
}

/// The simulator's side.
impl Files {
    /// Connects to sanlock in the name of a client with this process id, and returns the simulator's end of the
    /// connection. `None`: sanlock does not listen.
    pub(crate) fn connect_client(&mut self, process: i32) -> Option<FileId> {
        let [own, _] = self.connect(b"/sanlock.sock", process)?;
        self.file(own).is_outside = true;
        Some(own)
    }

    /// Removes and returns all bytes that have arrived on a connection. Empty if the file is closed or is no
    /// connection.
    pub(crate) fn take_unread(&mut self, id: FileId) -> Vec<u8> {
        match self.open.get_mut(&id) {
            Some(File { kind: Kind::Stream { unread, .. }, .. }) => std::mem::take(unread),
            _ => Vec::new(),
        }
    }

    /// Whether both ends of a connection are open.
    pub(crate) fn is_connected(&self, id: FileId) -> bool {
        matches!(self.open.get(&id), Some(File { kind: Kind::Stream { peer, .. }, .. }) if self.open.contains_key(peer))
    }
}

impl Files {
    /// Returns an open file. Panics if it is closed.
    fn file(&mut self, id: FileId) -> &mut File {
        self.open.get_mut(&id).expect("a descriptor keeps its file open")
    }

    /// Opens a new file, and returns its id. `blocks`: whether calls on the file wait. To open the watchdog device
    /// pings it.
    pub(super) fn add(&mut self, kind: Kind, blocks: bool) -> FileId {
        if let Kind::Watchdog { .. } = kind {
            self.ping(DeviceCall::Open);
        }
        self.last += 1;
        self.open.insert(FileId(self.last), File { kind, references: 1, blocks, is_outside: false });
        FileId(self.last)
    }

    /// Opens both ends of a connection that the process `peer_process` makes, or of a pipe if that is zero.
    pub(super) fn add_pair(&mut self, peer_process: i32, blocks: bool) -> [FileId; 2] {
        // The two files get the next two ids, and each has the other as its peer.
        let peers = [self.last + 2, self.last + 1].map(FileId);
        peers.map(|peer| self.add(Kind::Stream { unread: Vec::new(), peer, peer_process }, blocks))
    }

    /// Counts one more descriptor for a file, after a `dup` or a fork, and returns the file's id.
    pub(super) fn share(&mut self, id: FileId) -> FileId {
        self.file(id).references += 1;
        id
    }

    pub(super) fn set_blocking(&mut self, id: FileId, blocks: bool) {
        self.file(id).blocks = blocks;
    }

    pub(super) fn bind(&mut self, id: FileId, path: &[u8]) {
        self.file(id).kind = Kind::Listener { path: path.to_vec(), waiting: VecDeque::new() };
    }

    /// Connects `process` to the socket whose path ends with `end`, and queues the connection there for `accept`.
    /// Returns the client's end and the server's end. `None`: no such socket listens.
    pub(super) fn connect(&mut self, end: &[u8], process: i32) -> Option<[FileId; 2]> {
        let waiting = self.open.values_mut().find_map(|file| match &mut file.kind {
            Kind::Listener { path, waiting } if path.ends_with(end) => Some(waiting),
            _ => None,
        })?;
        // This is the id that `add_pair` gives to the server's end.
        waiting.push_back(FileId(self.last + 2));
        Some(self.add_pair(process, true))
    }

    /// Takes the oldest waiting connection of a listening socket, and returns the server's end, or a negative errno.
    /// `None`: no connection waits, and the calling thread has to wait.
    pub(super) fn accept(&mut self, id: FileId) -> Option<Result<FileId, i64>> {
        let File { kind: Kind::Listener { waiting, .. }, blocks, .. } = self.file(id) else { return Some(Err(EBADF)) };
        waiting.pop_front().map(Ok).or((!*blocks).then_some(Err(EAGAIN)))
    }

    /// Returns the id of the process that has made a connection, or EBADF for another kind of file.
    pub(super) fn peer_process(&mut self, id: FileId) -> i64 {
        if let Kind::Stream { peer_process, .. } = self.file(id).kind { peer_process.into() } else { EBADF }
    }

    /// Carries out `recv`: takes up to `length` bytes from a connection, a pipe or an eventfd. Returns their number or
    /// a negative errno, and the bytes. `None`: the calling thread has to wait.
    pub(super) fn receive(&mut self, id: FileId, length: usize, flags: i64) -> Option<(i64, Vec<u8>)> {
        const MSG_DONTWAIT: i64 = 0x40;
        const MSG_WAITALL: i64 = 0x100;
        let has_ended = !self.is_connected(id);
        let file = self.file(id);
        let blocks = file.blocks && flags & MSG_DONTWAIT == 0;
        let bytes_needed = if blocks && flags & MSG_WAITALL != 0 { length } else { length.min(1) };
        let bytes = match &mut file.kind {
            // Once the peer has closed, the caller gets what is left, even nothing.
            Kind::Stream { unread, .. } if unread.len() >= bytes_needed || has_ended => {
                unread.drain(..length.min(unread.len())).collect()
            }
            // An eventfd returns its count as eight bytes, and becomes zero.
            Kind::Counter(count @ 1..) if length >= 8 => std::mem::take(count).to_ne_bytes().to_vec(),
            _ => return (!blocks).then(|| (EAGAIN, Vec::new())),
        };
        Some((bytes.len() as i64, bytes))
    }

    /// Writes bytes to a connection, a pipe, an eventfd or the watchdog device. Returns their number, or a negative
    /// errno.
    pub(crate) fn send(&mut self, id: FileId, bytes: &[u8]) -> i64 {
        match self.open.get_mut(&id).map(|file| &mut file.kind) {
            Some(&mut Kind::Stream { peer, .. }) => {
                if ![id, peer].iter().any(|end| self.open.get(end).is_some_and(|file| file.is_outside)) {
                    self.notes.push(Note::Sent(peer, bytes.to_vec()));
                }
                let Some(File { kind: Kind::Stream { unread, .. }, .. }) = self.open.get_mut(&peer) else {
                    return EPIPE;
                };
                unread.extend(bytes);
                self.note_readable(peer);
            }
            // An eventfd adds a number of exactly eight bytes, and ignores anything else.
            Some(Kind::Counter(count)) => *count += bytes.try_into().map_or(0, u64::from_ne_bytes),
            // Each write pings. `V` is the magic character, after which a close stops the device.
            Some(Kind::Watchdog { is_magic }) => {
                *is_magic = bytes.contains(&b'V');
                self.ping(DeviceCall::KeepAlive);
            }
            _ => return EBADF,
        }
        bytes.len() as i64
    }

    /// Notes that a thread has received `bytes` from a file, if that is one end of a connection or of a pipe.
    pub(super) fn note_received(&mut self, file: FileId, bytes: &[u8]) {
        if let Kind::Stream { peer: from, .. } = self.file(file).kind {
            self.notes.push(Note::Received { file, from, bytes: bytes.to_vec() });
        }
    }

    /// If the simulator has this end of a connection, notes for it that bytes have arrived or the other end has closed.
    fn note_readable(&mut self, id: FileId) {
        if self.open.get(&id).is_some_and(|file| file.is_outside) {
            self.notes.push(Note::Readable(id));
        }
    }

    /// Returns the events that `poll` reports for a file: those of the `wanted` ones that apply, and a hang-up.
    pub(super) fn poll(&self, id: FileId, wanted: u16) -> u16 {
        let is_readable = match &self.open[&id].kind {
            // The peer has closed. As in Linux, a socket then counts as readable, but a pipe (`peer_process` is zero)
            // only while it has bytes.
            Kind::Stream { peer, unread, peer_process } if !self.open.contains_key(peer) => {
                return POLLHUP | if *peer_process == 0 && unread.is_empty() { 0 } else { wanted & POLLIN };
            }
            Kind::Stream { unread, .. } => !unread.is_empty(),
            Kind::Listener { waiting, .. } => !waiting.is_empty(),
            Kind::Counter(count) => *count > 0,
            Kind::Socket | Kind::Watchdog { .. } => false,
        };
        // Buffers have no limit, so a write is always possible.
        wanted & (POLLOUT | if is_readable { POLLIN } else { 0 })
    }

    /// Drops one reference to a file, and closes it with the last. The watchdog device then stops if the magic
    /// character was written, and is pinged otherwise.
    pub(crate) fn close(&mut self, id: FileId) {
        let Some(mut file) = self.open.remove(&id) else { return };
        file.references -= 1;
        match file.kind {
            _ if file.references > 0 => _ = self.open.insert(id, file),
            Kind::Stream { peer, .. } => self.note_readable(peer),
            // The connections that were never accepted end with their listener.
            Kind::Listener { waiting, .. } => waiting.into_iter().for_each(|id| self.close(id)),
            Kind::Watchdog { is_magic: true } => self.notes.push(Note::Disarmed),
            Kind::Watchdog { is_magic: false } => self.ping(DeviceCall::Close),
            Kind::Socket | Kind::Counter(_) => {}
        }
    }

    /// Whether the watchdog device cannot be opened. Only one process can have it open.
    pub(super) fn refuses_watchdog(&self) -> bool {
        self.driver == Driver::Busy || self.open.values().any(|file| matches!(file.kind, Kind::Watchdog { .. }))
    }

    /// Returns the timeout of the watchdog device: 60 s, unless a program has set another timeout.
    fn watchdog_seconds(&self) -> u64 {
        self.watchdog_seconds.unwrap_or(60)
    }

    /// Notes for the simulator that the watchdog device begins its countdown again, and which call has caused that.
    fn ping(&mut self, by: DeviceCall) {
        self.notes.push(Note::Pinged { by, seconds: self.watchdog_seconds() });
    }

    /// Carries out the `ioctl` of the watchdog device that has the number `request`: a ping, or setting the timeout to
    /// `seconds`, or reading it. Returns the timeout in seconds, or a negative errno.
    pub(super) fn control_watchdog(&mut self, request: i64, seconds: i64) -> i64 {
        const KEEPALIVE: i64 = 5;
        const SETTIMEOUT: i64 = 6;
        const GETTIMEOUT: i64 = 7;
        match request {
            _ if self.driver == Driver::Mute => return ENOTTY,
            KEEPALIVE => self.ping(DeviceCall::KeepAlive),
            SETTIMEOUT if seconds > 0 && self.driver != Driver::Fixed => {
                let step = if self.driver == Driver::Rounding { 60 } else { 1 };
                self.watchdog_seconds = Some((seconds as u64).next_multiple_of(step));
                // A new timeout starts the count again. wdmd sets the timeout when it opens the device, so this ping is
                // reported as part of the open.
                self.ping(DeviceCall::Open);
            }
            GETTIMEOUT => {}
            _ => return ENOTTY,
        }
        self.watchdog_seconds() as i64
    }
}
