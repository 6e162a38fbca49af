//! The API of the engine: all of its inputs and outputs, as plain values.
//!
//! **How to use it.** Call [`Engine::handle`](crate::Engine::handle) with the host's current time and one [`Input`].
//! Then carry out *all* [`Output`]s that it has appended, in order. The rules:
//!
//! * `now` never goes back.
//! * Each [`Slot`] with a read or write gets exactly one [`Input::IoDone`], which may arrive at any later time. The
//!   engine has its own deadlines, but it never cancels an I/O: the slot remains occupied until the completion arrives.
//! * If a task has requested [`Output::WakeWithin`], it is woken once within that range. The exceptions: the task is
//!   stalled, or a later `WakeWithin` or `NoWake` of the same task has replaced the request. A superfluous wake-up is
//!   harmless.
//! * A completion that arrives before the wake-up for its deadline counts as a success, however late it is.
//! * Each request gets exactly one [`Output::Reply`].

mod data;
mod declared;
mod parts;

pub use declared::{Killpath, Restricted, Setting};
pub use parts::{
    EventChange, EventTerms, Holding, HostState, HostStatus, IndexChange, IndexOperation, Mode, Orphan, Owner,
    ReceivedEvent, Terms,
};

use crate::format::{Geometry, HostEvent, Name};
use crate::numbers::{Generation, HostId, Lver, Numbers, Second, Span, Stamp, Time, Visit};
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

/// What a starting daemon knows about the previous instance of its host.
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
    /// The statements of a record about its lockspace.
    Space {
        /// The name of the lockspace.
        name: Name,
        /// The io_timeout in seconds.
        io_timeout: u64,
        /// The geometry.
        geometry: Geometry,
    },
}

/// Something that has happened inside an engine, for programs that show or check it. No decision depends on events.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum EngineEvent {
    /// The host owns the delta lease, and the lockspace can be used.
    Joined {
        /// The lockspace.
        lockspace: LsId,
        /// The host id.
        host_id: HostId,
        /// The generation.
        generation: Generation,
        /// The stamp of the write that acquired the delta lease.
        timestamp: Stamp,
    },
    /// A join has ended, and this host does not own the host id.
    JoinFailed {
        /// The lockspace.
        lockspace: LsId,
        /// The reason.
        why: Refusal,
    },
    /// A renewal succeeded.
    Renewed {
        /// The lockspace.
        lockspace: LsId,
        /// The new stamp.
        timestamp: Stamp,
        /// How long the read took, on the host's clock.
        read: Span,
        /// How long the write took, on the host's clock.
        write: Span,
    },
    /// A renewal failed.
    RenewalFailed {
        /// The lockspace.
        lockspace: LsId,
        /// The reason.
        why: Refusal,
    },
    /// The main loop has scanned the records of the other hosts.
    Scanned {
        /// The lockspace.
        lockspace: LsId,
    },
    /// The main loop begins to kill the users of a lockspace, because the lockspace has failed or an administrator
    /// removes it.
    Killing {
        /// The lockspace.
        lockspace: LsId,
        /// Whether the reason is a failure, not a removal.
        failed: bool,
    },
    /// All users are gone. The daemon has disarmed the watchdog, and asks the thread of the lockspace to end.
    Cleared {
        /// The lockspace.
        lockspace: LsId,
    },
    /// The daemon has forgotten the lockspace.
    Left {
        /// The lockspace.
        lockspace: LsId,
        /// Whether the delta lease was freed on disk.
        released: bool,
    },
    /// An acquire waits for an owner that may be dead.
    OwnerWait {
        /// The worker.
        worker: u8,
        /// The owner.
        owner: HostId,
        /// Its generation.
        generation: Generation,
    },
    /// An acquire has decided to take the lease, and begins its first ballot.
    Run {
        /// The worker.
        worker: u8,
        /// The reason why the lease may be taken.
        because: TakeoverReason,
        /// The version for which it ballots.
        lver: Lver,
    },
    /// A ballot begins. Its phase-1 block is about to be written.
    Ballot {
        /// The worker.
        worker: u8,
        /// The version.
        lver: Lver,
        /// The ballot number.
        mbal: crate::numbers::Mbal,
    },
    /// A block with a higher version (-212) or a higher ballot number (-213) has aborted a ballot.
    BallotAborted {
        /// The worker.
        worker: u8,
        /// The error: -212 or -213.
        why: Refusal,
    },
    /// A ballot has succeeded. Its value is chosen, and the leader is about to be written.
    Chosen {
        /// The worker.
        worker: u8,
        /// The version.
        lver: Lver,
        /// The owner that was chosen.
        owner: HostId,
        /// Its generation.
        generation: Generation,
    },
    /// An acquire starts again because the leader has changed.
    Restarted {
        /// The worker.
        worker: u8,
    },
    /// This host has found a request for a resource that it holds, and signals the holders.
    Heeded {
        /// The location of the resource's area.
        place: Place,
        /// The version that is held.
        held: Lver,
        /// The version that is requested.
        wanted: Lver,
        /// 1: by force, 2: gracefully.
        force_mode: u32,
    },
    /// A failed acquire cleans up what it may have left on disk.
    Retracting,
    /// The engine has reached a rare branch: see [`Coverage`].
    Coverage(Coverage),
}

/// The reason why a lease may be taken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum TakeoverReason {
    /// The leader's timestamp is zero.
    Free,
    /// The leader names this instance as the owner.
    Mine,
    /// The leader names an earlier instance of this host as the owner.
    MyEarlierLife,
    /// The owner's delta lease is free.
    OwnerLeft,
    /// The owner's host id has a newer generation.
    OwnerRejoined,
    /// The owner has shown no sign of life for so long that its watchdog must have fired.
    OwnerDead,
    /// The owner is alive, but its block says RELEASED.
    Released,
    /// A block with a higher version shows that the leader's version has ended.
    LeaderRegressed,
}

macro_rules! coverage_marks {
    ($( $(#[$doc:meta])* $name:ident = $words:literal; )*) => {
        /// Branches of the engine that only special schedules reach. A campaign reports in how many of its runs each
        /// was reached.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Coverage {
            $( $(#[$doc])* $name, )*
        }

        impl Coverage {
            /// All marks, in the order of declaration.
            pub const ALL: &'static [Coverage] = &[ $( Coverage::$name, )* ];

            /// The name in reports.
            pub const fn id(self) -> &'static str {
                match self { $( Coverage::$name => stringify!($name), )* }
            }

            /// The explanation in a trace.
            pub const fn words(self) -> &'static str {
                match self { $( Coverage::$name => $words, )* }
            }
        }
    };
}

coverage_marks! {
    /// A renewal used a read of the area that had timed out in the previous one.
    LateReadAdopted = "a timed-out read is adopted";
    /// A write had to wait because an earlier write to the same sector was outstanding.
    SectorBusy = "an earlier write to the sector is outstanding";
    /// Stuck I/Os occupied all I/O slots of a task.
    NoAioSlot = "all AIO slots are stuck";
    /// Another host had committed the value of this host.
    CommittedByOther = "our value was committed by another host";
    /// A ballot adopted the value of another host.
    AdoptedOther = "a value of another host is carried through";
    /// Phase 1 kept an earlier vote of this host for the same version.
    KeptOwnVote = "a vote of our life before is kept";
    /// An acquire ended when its lockspace was failing, or had been joined again.
    GrantRefused = "the lockspace failed or changed during the acquire";
    /// A client exited while its acquire was running.
    ClientGoneDuringAcquire = "the client went away during its acquire";
    /// The resource thread took over a release.
    BackgroundRelease = "the release goes on in the background";
    /// Another host wrote the leader, so only the RELEASED flag releases the lease.
    ReleasedByFlagAlone = "the leader is another host's, RELEASED alone releases";
    /// A renewal was refused because the last successful one was too long ago.
    RenewalTooOld = "the last renewal is too old to renew";
    /// A join waited although the record contains this host's name, because its previous instance may still be running.
    WaitedForOwnLife = "our own last life may still run, wait";
    /// An I/O of a join completed after its deadline, before the engine noticed the time-out.
    AnsweredLate = "the answer comes when its time is over";
    /// A join was confirmed so late that the host may already have been dead to others.
    JoinTooOld = "the join took too long to count";
    /// A host id was not freed, because another host may have taken it over.
    FreeWithheld = "too late to set the host id free";
    /// An acquire failed because a block had a wrong checksum.
    DamagedBlock = "a block is damaged";
    /// The leader stated another geometry than the lockspace, so the acquire started again with that.
    GeometryRestart = "the leader states other sizes";
    /// A block with a higher version showed that the leader was a late write of an earlier version.
    LeaderOverruled = "a block overrules the leader";
    /// A lease was taken although its owner was alive, because the owner's block said RELEASED.
    OwnerReleasedByFlag = "the owner lives, and its block says RELEASED";
    /// The leader changed while an acquire waited for its owner.
    LeaderChangedInWait = "the leader changed during the wait";
    /// The leader changed between the decision to take the lease and the ballot.
    LeaderChangedBeforeBallot = "the leader changed before the ballot";
    /// The version of a ballot was already committed for another instance.
    VersionTaken = "the version was taken by another";
    /// A value that this instance had abandoned was committed, by itself or by another host.
    GivenUpVoteWon = "a vote that was given up has won";
    /// A ballot was aborted after the read of phase 1.
    AbortedInPhase1 = "aborted in phase 1";
    /// A ballot was aborted after the read of phase 2. Other hosts may have seen its value by then.
    AbortedInPhase2 = "aborted in phase 2";
    /// A block with a higher version aborted a ballot.
    BallotOvertaken = "a higher version is under way";
    /// The write or the read of phase 2 failed. The vote may be on disk.
    VoteUnknown = "the vote may stand on disk";
    /// The write of the leader failed. This host may own the lease on disk.
    CommitUnknown = "the leader may have been written";
    /// The resource thread cleaned up after a failed acquire.
    RetractInBackground = "the withdrawal goes on in the background";
    /// An acquire ended at once, because its lockspace is failing or gone.
    AcquireDropped = "the acquire is dropped with its lockspace";
    /// The block with RELEASED could not be written. The release continued without it.
    ReleaseBlockFailed = "RELEASED could not be written";
    /// The write of a free leader failed. On disk, the lease may be free or not.
    FreeUnknown = "the free leader may have been written";
    /// A release found that another host had moved the leader on.
    ReleaseOvertaken = "the leader moved on before the release";
    /// A release wrote nothing, because its lockspace is failing or gone.
    ReleasedWithoutIo = "nothing is written, the lockspace is failing";
    /// A release in the background failed and will be tried again.
    BackgroundRetried = "the release is tried again later";
    /// A client exited before a worker began its command.
    QueuedOfGoneClient = "the client went away with a command in the queue";
    /// The host id was lost, so the users were killed without a grace period.
    KilledAtOnce = "the host id is lost, no grace";
    /// A user of a failed lockspace did not react to SIGTERM in time, and is sent SIGKILL.
    GraceOver = "the grace is over";
    /// A user has received the maximum number of signals and still holds a resource.
    KillLimit = "signalled as often as it may be";
    /// A read that had timed out did not complete within the extra time either, so the renewal issued a new one.
    LateReadGivenUp = "the late read does not come";
    /// A join waited for the owner of the record, and found it alive.
    JoinOwnerAlive = "the owner of the host id is alive";
    /// A join read its record back and found that of another host.
    JoinLostRace = "another was faster";
    /// A join that ended after its write has freed the host id again.
    JoinUndone = "the join is undone";
    /// wdmd did not give the answer that a join requires.
    WatchdogRefused = "wdmd refuses";
    /// The write of a renewal failed. The record may contain the old or the new stamp.
    RenewalUnknown = "either stamp may stand on disk";
    /// The write of a failed renewal was found on disk.
    UnknownRenewalLanded = "the failed renewal had landed";
    /// A renewal did not find the record that this host had written.
    HostIdLost = "the record is not ours any more";
    /// A lockspace was left without freeing the host id on disk, because the last renewal had failed.
    LeftWithoutFree = "left without setting the host id free";
    /// The thread of a lockspace ended while some of its I/O was still in the kernel.
    DrainGivenUp = "I/O is left in the kernel";
    /// A lockspace was removed while it was being joined.
    RemovedWhileJoining = "removed while it is being joined";
    /// A lease was won that other hosts hold shared.
    SharedHolderAlive = "others hold it shared";
    /// Another host's block said SHARED, but that instance had ended.
    SharedHolderDead = "a dead host's block still says SHARED";
    /// A shared acquire found a host that holds the lease only briefly.
    ShortHoldMet = "another host has it for a moment, look again";
    /// A client shares a resource that its host already held.
    SharedLocally = "shared without I/O, for the host holds it already";
    /// The clean-up after a failed conversion did not succeed at the first attempt.
    ConversionUndone = "what a conversion won could not be given back yet";
    /// A conversion to shared was tried again.
    DowngradeRepeated = "the conversion to shared is tried again";
    /// A client left a resource behind, and the next one adopted it.
    OrphanAdopted = "an orphan is adopted";
    /// A renewal notified other hosts.
    HostsCalled = "other hosts are called";
    /// An event was meant for another instance of this host, so no client received it.
    EventDropped = "an event is for another life";
    /// Notifications because of a request waited until an event had ended.
    CallWaits = "a request waits for the end of an event";
    /// A request was found for a resource that several processes share.
    SharedAsked = "sharers are asked to go";
    /// A request was cleared after this host had reacted to it.
    RequestWiped = "the request is wiped out";
    /// This host was notified but examined no requests, because it had done so shortly before.
    CallIgnored = "called again too soon to look";
    /// A lockspace is failing or being removed. All its users are gone, but something other than a client uses it.
    StillUsed = "something else uses the lockspace";
    /// The killpath program of a user was run instead of a signal.
    KillpathRun = "a program is run in place of a signal";
    /// A user of a failing lockspace must never be sent the signal that is due.
    SignalRestricted = "the signal that is due is not wanted";
    /// A lockspace was left without freeing the host id, because a write of this host was outstanding.
    FreeUnderWrites = "a write is outstanding, so the host id is not set free";
}

/// All outputs of one call of the engine, in the order in which to carry them out.
pub type Outputs = Vec<Output>;

impl Visit for WatchdogMessage {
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
