//! The types of the fields in the engine's requests and answers.
//!
//! Negative numbers in parentheses are sanlock's result codes.

use super::LsId;
use crate::format::{Geometry, HostEvent, Name};
use crate::numbers::{Generation, HostId, Lver, Stamp};

/// The mode of a hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Mode {
    /// No other client or host holds the resource.
    #[default]
    Exclusive,
    /// Other clients and hosts may hold the resource as well, but only shared.
    Shared,
}

/// The terms of an acquire. The default: exclusive, any version, and wait for an owner that may be dead.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Terms {
    /// The requested mode.
    pub mode: Mode,
    /// The version that the leader must have (-240). Zero: any.
    pub lver: Lver,
    /// Whether to fail (-247) instead of waiting for an owner that may be dead.
    pub nowait: bool,
    /// Whether the client wants the lock value block (LVB).
    pub lvb: bool,
    /// Whether the hold outlives the client. It then becomes an orphan, which another client can adopt.
    pub persistent: bool,
    /// What to do about an orphan.
    pub orphan: Orphan,
    /// The new number of hosts in the leader. Zero: unchanged.
    pub num_hosts: u64,
}

/// Whether an acquire adopts the hold that another client of the same host has left behind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Orphan {
    /// If there is an orphan, the acquire is refused (-117).
    #[default]
    Refused,
    /// If there is an orphan, the client adopts it without I/O. Otherwise it acquires the lease.
    Adopted,
    /// If there is an orphan, the client adopts it. Otherwise the acquire is refused (-2).
    Only,
}

/// The options of a host event (daemon §6, delta-lease §7). The default: for one host, as given, unless another event
/// is in progress.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct EventTerms {
    /// The change.
    pub change: EventChange,
    /// Whether generation 0 in the event means the recipient's generation as the sender last saw it. Otherwise 0 means
    /// any generation.
    pub current: bool,
    /// Whether to replace an event that is in progress. Otherwise the request is refused (-16).
    pub replace: bool,
    /// Whether to notify all hosts. The request must contain a valid host id nevertheless.
    pub all: bool,
}

/// What a request does with the host event that renewals carry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum EventChange {
    /// Sets the event.
    #[default]
    Set,
    /// Stops notifying the host that the request names.
    ClearHost,
    /// Stops notifying any host.
    ClearEvent,
}

/// An operation on a resource index (rindex §3). An empty name and offset 0 mean "not given".
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum IndexOperation {
    /// Creates an empty index, and overwrites what was there. This needs no lockspace.
    Format {
        /// The geometry.
        geometry: Geometry,
        /// The number of entries. Zero means 4096.
        max_resources: u32,
    },
    /// Creates a resource in the first free area, and records it. Answer: [`Answer::Indexed`](super::Answer::Indexed).
    Create {
        /// The name of the resource.
        name: Name,
        /// The number of hosts that take part. Zero: the maximum.
        num_hosts: u64,
    },
    /// Removes a resource from the index and clears its area.
    Delete {
        /// The name of the resource, which alone identifies it.
        name: Name,
        /// Ignored, except that it must be a multiple of the area size.
        offset: u64,
    },
    /// Looks up an entry. Answer: [`Answer::Indexed`](super::Answer::Indexed).
    Lookup {
        /// If only the name is given, the answer contains the offset of its area.
        name: Name,
        /// If only the offset is given, the answer contains the name in that area. If neither is given, it contains a
        /// free area.
        offset: u64,
    },
    /// Changes an entry without touching an area.
    Update {
        /// The name to record.
        name: Name,
        /// The offset of the area to which the entry belongs.
        offset: u64,
        /// The change.
        change: IndexChange,
    },
    /// Reads all areas, and records the resources that it finds.
    Rebuild,
}

/// What [`IndexOperation::Update`] does with an entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum IndexChange {
    /// Records the name.
    Add,
    /// Empties the entry.
    Remove,
}

/// A host event as a client receives it. The client gets it once for each renewal of the sender that contains it: two
/// or three times.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ReceivedEvent {
    /// The lockspace.
    pub lockspace: LsId,
    /// The host id that was notified.
    pub host_id: HostId,
    /// The event, and the generation of the recipient for which it is meant.
    pub event: HostEvent,
    /// The sender.
    pub from: HostId,
    /// The sender's generation.
    pub from_generation: Generation,
}

/// An owner of a resource, according to the resource's area.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Owner {
    /// The host id of the owner.
    pub host_id: HostId,
    /// The generation under which it owns the resource.
    pub generation: Generation,
    /// The timestamp of the leader. Zero for a host that shares the resource.
    pub timestamp: Stamp,
}

/// A resource that a client holds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Holding {
    /// The name of the lockspace.
    pub lockspace: Name,
    /// The name of the resource.
    pub resource: Name,
    /// The version under which the resource was acquired.
    pub lver: Lver,
    /// The mode of the hold.
    pub mode: Mode,
}

/// A host of a lockspace as another host observes it: a line of `gets -h 1`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct HostStatus {
    /// The host.
    pub host_id: HostId,
    /// Its generation.
    pub generation: Generation,
    /// Its last stamp.
    pub timestamp: Stamp,
    /// The state that follows from the observations.
    pub state: HostState,
}

/// The state of a host, with sanlock's numbers (delta-lease §5).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum HostState {
    /// Seen once, but not yet seen to renew.
    Unknown = 1,
    /// The delta lease is free.
    Free = 2,
    /// Seen to renew within its failure age.
    Live = 3,
    /// Not seen to renew for longer than its failure age.
    Fail = 4,
    /// Not seen to renew for so long that its watchdog must have fired.
    Dead = 5,
}
