//! The parts of a state (hosts, sectors and the monitor of the invariants), and data that are derived from each part
//! only once. A state has only the ids of its parts, each in a fixed place.
//!
//! This file also has the keys and results under which steps and renamings are remembered, and each thread's caches of
//! them.

use super::host::{BallotHost, Position};
use super::monitor::Monitor;
use super::renaming::PackedBallots;
use super::sets::Sets;
use super::{BLOCKS, Kind, PARTS};
use crate::checker::intern::LocalCache;
use lease_core::api::Mode;
use lease_core::format::{HostBlock, Sector};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

/// A host, and the data derived from it.
#[derive(Clone, Debug)]
pub(super) struct HostPart {
    /// The index of the host.
    pub(super) me: u8,
    pub(super) host: Box<BallotHost>,
    /// The numbers in the host.
    pub(super) sets: Sets,
    /// The steps that the host itself allows.
    pub(super) offers: Box<[Offer]>,
    /// The index of a read of the area that has not sampled the leader yet.
    pub(super) looks: Option<u8>,
    /// The places that a read samples just before another host overwrites them, or else when it completes. One bit
    /// each.
    pub(super) unsampled: u8,
    /// Whether a write is in flight for which no task waits any more.
    pub(super) late: bool,
    /// How the client uses the resource, if it does.
    pub(super) uses: Option<Mode>,
    /// The generation, and in the lowest bit whether the host is up.
    pub(super) life: u32,
}

/// Something that may happen to a host, as far as that depends only on the host.
#[derive(Clone, Debug)]
pub(super) struct Offer {
    pub(super) kind: Kind,
    /// What the step reads apart from the host.
    pub(super) looks: Looks,
    /// The result of the step. Only set if the step reads nothing, so that the result depends on the host alone.
    pub(super) stepped: OnceLock<Stepped>,
}

/// What a step of a host reads apart from the host itself.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Looks {
    /// One sector, as an index of a part of the state.
    pub(super) sector: Option<u8>,
    /// Whether the step reads the blocks of all hosts.
    pub(super) blocks: bool,
    /// Whether the step needs to know which hosts are up, and their generations.
    pub(super) lives: bool,
    /// The index of the host whose delta lease the step reads.
    pub(super) delta: Option<u8>,
}

/// The leader or a block on disk, and the data derived from it.
#[derive(Clone, Debug)]
pub(super) struct SectorPart {
    pub(super) position: Position,
    pub(super) sector: Sector,
    /// The sector as a read returns it.
    pub(super) bytes: Arc<[u8]>,
    /// For a damaged block: the version and ballot number of the previous block. Its host continues from there.
    pub(super) was: HostBlock,
    /// The numbers in the sector.
    pub(super) sets: Sets,
}

/// The monitor, and the numbers in it.
#[derive(Clone, Debug)]
pub(super) struct RefereePart {
    pub(super) monitor: Monitor,
    pub(super) sets: Sets,
}

/// Implements equality and hashing for a part by the named fields alone. The other fields are derived from these.
macro_rules! part {
    ($part:ident: $($field:ident),*) => {
        impl PartialEq for $part {
            fn eq(&self, other: &$part) -> bool {
                $( self.$field == other.$field )&&*
            }
        }
        impl Eq for $part {}
        impl Hash for $part {
            fn hash<H: Hasher>(&self, state: &mut H) {
                $( self.$field.hash(state); )*
            }
        }
    };
}
part!(HostPart: me, host);
part!(SectorPart: position, sector, was);
part!(RefereePart: monitor);

/// A step of a host, and everything that it reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct StepKey {
    /// The id of the host before the step.
    pub(super) host: u32,
    pub(super) kind: Kind,
    /// The ids of the sectors, and the generations, that the step reads. `Ballots::looks_at` has the layout.
    pub(super) looks_at: [u32; BLOCKS + 1],
}

impl Hash for StepKey {
    /// Hashes the ids in pairs, each as one word.
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let [a, b, c, d, e] = self.looks_at;
        let pair = |high: u32, low: u32| u64::from(high) << 32 | u64::from(low);
        (pair(self.host, a), pair(b, c), pair(d, e), self.kind).hash(state);
    }
}

/// The result of a step. It must be small, because a space stores many of them.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Stepped {
    /// The id of the host after the step. If the engine panicked: the id of the message.
    pub(super) host: u32,
    /// The id of the sector that the step has written. Without meaning if it has written none.
    pub(super) sector: u32,
    /// The index of this sector among the parts of a state, or [`NOWHERE`](super::NOWHERE).
    pub(super) place: u8,
    pub(super) panicked: bool,
    /// The id of what was chosen or granted, or [`NO_EFFECTS`](super::NO_EFFECTS).
    pub(super) effects: u16,
}

/// What the versions, leaders and generations of a state require.
#[derive(Clone, Copy, Default)]
pub(super) struct Versions {
    /// In how many ways a step must stretch their gaps. `None`: they are not canonical.
    pub(super) stretches: Option<u8>,
    /// The id of their half of the renaming.
    pub(super) renaming: u32,
}

/// A renaming, and the keys under which its results are remembered.
#[derive(Clone, Copy, Default)]
pub(super) struct Prepared {
    /// The id of the whole renaming.
    pub(super) id: u32,
    /// For each place, the id of a renaming with only the fields about versions that matter there.
    pub(super) versions: [u32; PARTS],
    /// What the renaming does to ballot numbers.
    pub(super) ballots: PackedBallots,
}

/// One thread's caches of recent lookups. Each is in front of the shared table of the same name in `Ballots`.
pub struct Scratch {
    pub(super) steps: LocalCache<Stepped>,
    pub(super) versions: LocalCache<Versions>,
    pub(super) combined: LocalCache<Prepared>,
    pub(super) renamed: LocalCache<u32>,
    pub(super) stretchings: LocalCache<Prepared>,
    pub(super) verdicts: LocalCache<u32>,
}

impl Scratch {
    /// Creates the caches of a thread that searches. Each has 2^bits entries.
    pub(super) fn new() -> Scratch {
        Scratch {
            steps: LocalCache::with_bits(13),
            versions: LocalCache::with_bits(11),
            combined: LocalCache::with_bits(10),
            renamed: LocalCache::with_bits(13),
            stretchings: LocalCache::with_bits(8),
            verdicts: LocalCache::with_bits(8),
        }
    }

    /// Creates scratch memory without caches, for a single lookup.
    pub(super) fn nothing() -> Scratch {
        Scratch {
            steps: LocalCache::nothing(),
            versions: LocalCache::nothing(),
            combined: LocalCache::nothing(),
            renamed: LocalCache::nothing(),
            stretchings: LocalCache::nothing(),
            verdicts: LocalCache::nothing(),
        }
    }
}
