//! The API of the engine: all of its inputs and outputs, as plain values.
//!
//! **How to use it.** Call [`Engine::handle`](crate::Engine::handle) with the host's current time and one [`Input`].
//! Then carry out *all* [`Output`]s that it has appended, in order. For compare-and-write leases, call
//! [`Engine::step`](crate::Engine::step) instead, which appends [`Order`]s. The rules:
//!
//! * `now` never goes back.
//! * Each [`Slot`] with a read or write gets exactly one [`Input::IoDone`], which may arrive at any later time. The
//!   engine has its own deadlines, but it never cancels a read or a plain write: the slot remains occupied until the
//!   completion arrives.
//! * If a task has requested [`Output::WakeWithin`], it is woken once within that range. The exceptions: the task is
//!   stalled, or a later `WakeWithin` or `NoWake` of the same task has replaced the request. A superfluous wake-up is
//!   harmless.
//! * A completion that arrives before the wake-up for its deadline counts as a success, however late it is.
//! * Each request gets exactly one [`Output::Reply`].
//!
//! The *embedder* is the program that runs the engine. wdmd is the daemon that feeds the host's watchdog. Negative
//! numbers in parentheses are sanlock's result codes: see [`Refusal`].

mod data;
mod declared;
mod events;
mod orders;
mod parts;

pub use declared::{Killpath, Restricted, Setting};
pub use events::{Coverage, EngineEvent, TakeoverReason};
pub use orders::{Order, Orders, errno};
pub use parts::{
    EventChange, EventTerms, Holding, HostState, HostStatus, IndexChange, IndexOperation, Mode, Orphan, Owner,
    ReceivedEvent, Terms,
};

use crate::format::{Geometry, HostEvent, Name};
use crate::numbers::{Generation, HostId, Lver, Numbers, Second, Time, Visit};
use crate::refusal::Refusal;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A disk with lockspaces or resources of this host. The embedder assigns the numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct DiskId(pub u8);

/// A slot for one I/O. The engine reuses it once it has handled the completion, and never before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Slot(pub u16);

/// The index of a lockspace in this engine. It is reused after the lockspace is gone.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LsId(pub u8);

/// A client connection. The embedder assigns the numbers, and may reuse one after the engine has handled
/// [`Input::Exited`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ClientId(pub u16);

impl ClientId {
    /// The connection of the administrator's agent, which holds nothing.
    pub const ADMIN: ClientId = ClientId(u16::MAX);
}

/// A request. The embedder assigns the numbers, and may reuse one after the reply.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct RequestId(pub u16);

/// The threads of the daemon. Each is woken separately, so that one can be stalled while the others run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Task {
    /// The main loop: client messages, the failure check, the scan of other hosts, killing.
    Main,
    /// The thread of one lockspace: join, renewals, leave.
    Lockspace(LsId),
    /// A worker, which carries out one client command with disk I/O at a time.
    Worker(u8),
    /// The resource thread: releases in the background, and the examination of requests.
    Resource,
}

/// What a starting daemon knows about the previous instance of its host: the last daemon and its clients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum PreviousRun {
    /// The operating system has booted since. No process of the previous instance runs, and none of its I/O is in
    /// flight.
    Gone,
    /// Only the daemon was restarted. Client processes of the previous instance may still run.
    Unknown,
}

/// The start of an area.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Place {
    /// The disk.
    pub disk: DiskId,
    /// Bytes from the start of the disk.
    pub offset: u64,
}

/// An input of the engine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
// A tag of its own is faster to match than one that hides in a field.
#[repr(u8)]
pub enum Input {
    /// A client or administrator sends a request. The main loop receives it.
    Request {
        /// The number that the reply will contain.
        id: RequestId,
        /// The connection of the request. Administrative requests may come over any connection.
        client: ClientId,
        /// The request itself.
        request: Request,
    },
    /// The I/O in `slot` has completed.
    IoDone {
        /// The slot of the I/O.
        slot: Slot,
        /// The result.
        result: IoResult,
    },
    /// A task is woken, as it has requested.
    Wake {
        /// The task to run.
        task: Task,
    },
    /// The connection of a client has closed, but its process continues to run.
    HungUp {
        /// The connection.
        client: ClientId,
    },
    /// A client's connection has delivered bytes that are not a valid message: two threads wrote at once, a signal cut
    /// the message off, or the sender does not use the protocol. The daemon discards the bytes. They do not show that
    /// the client is gone.
    Garbage {
        /// The connection.
        client: ClientId,
    },
    /// A client's process has exited, which also closes its connection.
    Exited {
        /// The connection.
        client: ClientId,
    },
    /// wdmd answers [`WatchdogMessage::Connect`] or [`WatchdogMessage::Arm`].
    Watchdog {
        /// The lockspace to which the connection belongs.
        lockspace: LsId,
        /// The answer.
        answer: WatchdogAnswer,
    },
}

/// A request of a client or an administrator.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Request {
    /// Join a lockspace (`sanlock add_lockspace`). Answer: [`Answer::Joined`].
    AddLockspace {
        /// The name of the lockspace.
        name: Name,
        /// The host id that this host will own.
        host_id: HostId,
        /// The location of the area.
        place: Place,
        /// The io_timeout in seconds. Zero means 10.
        io_timeout: u32,
    },
    /// Leave a lockspace (`sanlock rem_lockspace`). This kills its users first. Answer: [`Answer::Done`] when the
    /// lockspace is gone.
    RemLockspace {
        /// The name of the lockspace.
        name: Name,
        /// Whether to refuse (-16) if any resource in the lockspace is in use, instead of killing the users.
        unused: bool,
    },
    /// Acquire a resource for this client. Answer: [`Answer::Acquired`].
    Acquire {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The location of the area.
        place: Place,
        /// The mode and the conditions.
        terms: Terms,
    },
    /// Change the mode in which this client holds a resource. Answer: [`Answer::Acquired`] with the version that is now
    /// held. After a refusal, the mode is unchanged.
    Convert {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The new mode.
        mode: Mode,
        /// Whether to fail (-247) instead of waiting for an owner that may be dead.
        nowait: bool,
    },
    /// Change the lock value block (LVB), the bytes for the next holder of a resource (`sanlock client set_lvb`). The
    /// engine writes them when an exclusive hold ends. Answer: [`Answer::Done`].
    SetLvb {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The new bytes, at most one sector.
        value: Arc<[u8]>,
    },
    /// Return the lock value block: the bytes of the previous holder, or those that were set since. Answer:
    /// [`Answer::Lvb`].
    GetLvb {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
    },
    /// Release a resource that this client holds. Answer: [`Answer::Done`].
    Release {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
    },
    /// List the resources that this client holds (`sanlock client inquire`). Answer: [`Answer::Held`].
    Inquire,
    /// Release a resource that this client holds, and rename it on disk. Answer: [`Answer::Done`].
    Rename {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The new name.
        renamed: Name,
    },
    /// List the hosts of a lockspace as this host observes them (`sanlock client gets -h 1`). Answer:
    /// [`Answer::Hosts`].
    GetHosts {
        /// The name of the lockspace.
        lockspace: Name,
    },
    /// Ask the owner of a resource to release it (`sanlock client request`): writes a request record, and notifies the
    /// owner with the next renewals. Version 0 without force withdraws the request. Answer: [`Answer::Done`], even if
    /// no host owns the resource, so that no host is asked.
    Call {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The location of the area.
        place: Place,
        /// The requested version. It must be higher than the version that is held (-272).
        lver: Lver,
        /// Whether to request the version after the one that is held. Only used if `lver` is 0.
        next: bool,
        /// The way to end the hold: see [`RequestRecord::force_mode`](crate::format::RequestRecord).
        force_mode: u32,
    },
    /// Examine the requests for the resources that this host holds in a lockspace (`sanlock client examine`). Answer:
    /// [`Answer::Done`], before the examination begins.
    Examine {
        /// The name of the lockspace.
        lockspace: Name,
        /// The resource. If the name is empty, all resources.
        resource: Name,
    },
    /// Send an event to another host with the next renewals (`set_event`). Answer: [`Answer::Done`].
    SetEvent {
        /// The name of the lockspace.
        lockspace: Name,
        /// The recipient.
        host_id: HostId,
        /// The event, and the generation of the recipient for which it is meant.
        event: HostEvent,
        /// The options.
        terms: EventTerms,
    },
    /// From now on, send this client the events of other hosts (`reg_event`). Answer: [`Answer::Done`].
    RegEvent {
        /// The name of the lockspace.
        lockspace: Name,
    },
    /// Stop sending events to this client (`end_event`). Answer: [`Answer::Done`].
    EndEvent {
        /// The name of the lockspace.
        lockspace: Name,
    },
    /// Read the owners of a resource from its area, without checking whether they are alive. This works without a
    /// lockspace. Answer: [`Answer::Owners`].
    ReadOwners {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The location of the area.
        place: Place,
        /// The geometry that the area must have (-22). `None`: any.
        geometry: Option<Geometry>,
    },
    /// Read what the record of a host id states about its lockspace. The lockspace need not be joined. Answer:
    /// [`Answer::Space`].
    ReadLockspace {
        /// The name that the lockspace must have (-226). If it is empty: any.
        lockspace: Name,
        /// The host id whose record to read. Zero: the first.
        host_id: HostId,
        /// The location of the area.
        place: Place,
    },
    /// Carry out an operation on a resource index. Answer: [`Answer::Indexed`] or [`Answer::Done`].
    Index {
        /// The name of the lockspace.
        lockspace: Name,
        /// The start of the index.
        place: Place,
        /// Whether to work without a lockspace, and therefore without the private lease of the index. No other host may
        /// use the disk meanwhile (`sanlock direct`).
        direct: bool,
        /// The operation.
        operation: IndexOperation,
    },
    /// Set the program to run instead of sending SIGTERM when a lockspace fails in which this client holds a resource
    /// (`sanlock client killpath`). Answer: [`Answer::Done`].
    SetKillpath(Killpath),
    /// Never send this client these signals from now on (`sanlock_restrict`). Answer: [`Answer::Done`].
    Restrict(Restricted),
    /// Declare whether something other than a client uses a lockspace, or whether its orphans are in use (`sanlock
    /// client set_config`). Answer: [`Answer::Done`].
    SetConfig {
        /// The name of the lockspace.
        lockspace: Name,
        /// The declaration.
        setting: Setting,
    },
    /// Check whether a lockspace is joined (`sanlock client inq_lockspace`). Answer: [`Answer::Done`] if it is, -115
    /// while it is being joined or left, -2 if it is not known.
    InquireLockspace {
        /// The name of the lockspace.
        name: Name,
        /// Whether to delay the answer while the lockspace is being joined or left.
        wait: bool,
    },
    /// End the daemon (`sanlock shutdown`). If there are lockspaces, this must be forced, and removes all of them like
    /// [`Request::RemLockspace`]. Answer: [`Answer::Done`].
    Shutdown {
        /// Whether to end the daemon even if there are lockspaces.
        force: bool,
        /// Whether to answer when the daemon ends, or with a refusal (-16). Otherwise the answer comes at once, and is
        /// [`Answer::Done`] even if the shutdown is refused.
        wait: bool,
    },
    /// Declare one generation of another host dead (`sanlock client set_host -F DEAD_EXT`), so that its leases are free
    /// at once. The caller must have fenced that host. Answer: [`Answer::Done`].
    MarkDead {
        /// The name of the lockspace.
        lockspace: Name,
        /// The host id of the dead host.
        host_id: HostId,
        /// The generation under which it owns that id (-280).
        generation: Generation,
    },
}

/// The result of an I/O.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum IoResult {
    /// A read has returned these data.
    Read(ReadData),
    /// A write has completed.
    Written,
    /// Fewer bytes were transferred than requested (-90).
    Short,
    /// The kernel has returned this errno as a positive number: 5 for EIO.
    Failed(u16),
    /// The device is gone (-19).
    NoDevice,
}

/// Data from a disk, as runs of equal pieces. This avoids long copies.
///
/// A piece is `unit` bytes long. Its trailing zero bytes are left out, so an empty piece is a zero sector.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ReadData {
    /// Bytes in a piece: the sector size of the disk.
    pub unit: u32,
    /// The number of equal pieces, and the bytes of each without trailing zeros.
    pub runs: Vec<(u32, Arc<[u8]>)>,
}

/// An answer from wdmd.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum WatchdogAnswer {
    /// There is a connection, or the lockspace is armed.
    Ready {
        /// The fire timeout that wdmd reports: the device fires this many seconds after its last ping.
        fire_timeout: u32,
    },
    /// There is no wdmd, or it has refused.
    Refused,
}

/// An output of the engine.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
// A tag of its own is faster to match than one that hides in a field.
#[repr(u8)]
pub enum Output {
    /// Read `length` bytes.
    Read {
        /// The task that issues the I/O and receives its completion.
        task: Task,
        /// The slot of this I/O.
        slot: Slot,
        /// The disk.
        disk: DiskId,
        /// Bytes from the start of the disk.
        offset: u64,
        /// Bytes to read, a multiple of the sector size.
        length: u64,
    },
    /// Write `bytes`, and zeros up to `length`. This is one whole sector or, for a resource index, one whole area.
    Write {
        /// The task that issues the I/O and receives its completion.
        task: Task,
        /// The slot of this I/O.
        slot: Slot,
        /// The disk.
        disk: DiskId,
        /// Bytes from the start of the disk.
        offset: u64,
        /// Bytes to write, a multiple of the sector size.
        length: u64,
        /// The bytes without trailing zeros.
        bytes: Arc<[u8]>,
    },
    /// Wake `task` once, not before `earliest` and not after `latest`. This replaces the previous request of the task.
    /// The embedder chooses the moment, because the engine has no random generator. The choice stands for the
    /// scheduler's delay or for a random back-off.
    WakeWithin {
        /// The task.
        task: Task,
        /// The earliest time, on this host's clock.
        earliest: Time,
        /// The latest time, on this host's clock.
        latest: Time,
    },
    /// Cancel the wake-up of a task.
    NoWake {
        /// The task.
        task: Task,
    },
    /// Send a message to wdmd over the lockspace's own connection.
    Watchdog {
        /// The lockspace.
        lockspace: LsId,
        /// The message.
        message: WatchdogMessage,
    },
    /// Send a signal to a client's process.
    Signal {
        /// The client.
        client: ClientId,
        /// The signal.
        signal: Signal,
    },
    /// Send a signal to the daemon's own process group. This is the effect if the helper process signals process 0.
    /// Only [`RequestOfShared::OwnGroup`](crate::profile::RequestOfShared) does that.
    SignalSelf {
        /// The signal.
        signal: Signal,
    },
    /// Send a client an event of another host.
    Notify {
        /// The client, which has registered for events.
        client: ClientId,
        /// The event.
        told: ReceivedEvent,
    },
    /// Run the killpath program of a client once.
    RunKillpath {
        /// The client.
        client: ClientId,
        /// The program.
        killpath: Killpath,
    },
    /// The daemon ends. This is the last output: drop the engine afterwards.
    Exit,
    /// Answer a request.
    Reply {
        /// The request.
        id: RequestId,
        /// The answer.
        result: Result<Answer, Refusal>,
    },
    /// Something has happened inside the engine. Events serve the status, the history and the invariants, and require
    /// no action.
    Event(EngineEvent),
}

/// Messages to wdmd, named after its protocol.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum WatchdogMessage {
    /// Connect. wdmd answers with [`Input::Watchdog`].
    Connect,
    /// REGISTER, REFCOUNT_SET, STATUS and the first TEST_LIVE. wdmd answers with [`Input::Watchdog`].
    Arm {
        /// When the lease was last renewed, on this host's clock.
        renewal: Second,
        /// When the lease expires: 8·io_timeout later.
        expire: Second,
    },
    /// TEST_LIVE after a renewal.
    TestLive {
        /// When the lease was last renewed, on this host's clock.
        renewal: Second,
        /// When the lease expires: 8·io_timeout later.
        expire: Second,
    },
    /// TEST_LIVE(0, 0), REFCOUNT_CLEAR and close: the lockspace no longer needs the watchdog.
    Disarm,
}

/// The signals with which the daemon ends the use of resources.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Signal {
    /// SIGTERM.
    Term,
    /// SIGKILL.
    Kill,
}

/// An answer to a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The lockspace is joined.
    Joined {
        /// The generation under which this host owns the host id.
        generation: Generation,
    },
    /// The client holds the resource.
    Acquired {
        /// The version of the lease, usable as a fencing token.
        lver: Lver,
    },
    /// The request was carried out.
    Done,
    /// The resources that the client holds.
    Held(Vec<Holding>),
    /// The lock value block, without trailing zeros.
    Lvb(Arc<[u8]>),
    /// All hosts that were ever seen, by host id.
    Hosts(Vec<HostStatus>),
    /// A resource in an index.
    Indexed {
        /// Its name. Empty: no name is recorded.
        name: Name,
        /// Bytes from the start of the disk to the resource's area.
        offset: u64,
    },
    /// The contents of a resource's area.
    Owners {
        /// The version in the leader.
        lver: Lver,
        /// The owner, if there is one, followed by the hosts that share the resource, by host id.
        owners: Vec<Owner>,
    },
    /// What the record of a host id states about its lockspace.
    Space {
        /// The name of the lockspace.
        name: Name,
        /// The io_timeout in seconds.
        io_timeout: u64,
        /// The geometry.
        geometry: Geometry,
    },
}

/// All outputs of one call of the engine, in the order in which to carry them out.
pub type Outputs = Vec<Output>;

impl Visit for WatchdogMessage {
    /// Passes the seconds in the message to a model checker, which may rename them.
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        match self {
            WatchdogMessage::Arm { renewal, expire } | WatchdogMessage::TestLive { renewal, expire } => {
                numbers.second(renewal);
                numbers.second(expire);
            }
            WatchdogMessage::Connect | WatchdogMessage::Disarm => {}
        }
    }
}
