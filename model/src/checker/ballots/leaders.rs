//! Determines which data of a leader, the record that names the owner of a version, can still make a difference. A
//! canonical state drops the rest, so that more states become equal.
//!
//! If a block has a higher version than a leader, engines only compare this leader with other leaders, because every
//! engine that reads the blocks uses the higher version. So it is enough to know which of these leaders are equal.
//! Leaders that no engine can read again need not be distinguished at all.
//!
//! For these comparisons, [`slot`] packs a leader into one word.

use super::host::{NOON, ResourceContext};
use super::sizes::{HOSTS, bit};
use lease_core::format::Leader;
use lease_core::numbers::{Generation, HostId, Lver, Stamp};

/// Packs a leader into 32 bits: its version, and above that its owner, whether it is free, its writer, and the
/// generations of both. 0 means no leader.
pub(super) fn slot(leader: &Leader, context: &ResourceContext) -> u32 {
    // `HOSTS` stands for no host.
    let host_index = |id: HostId| context.index_of(id).unwrap_or(HOSTS) as u32;
    let free = u32::from(leader.timestamp.is_free());
    let hosts = host_index(leader.owner_id) << 3 | free << 2 | host_index(leader.write_id);
    // `bit(n).trailing_zeros()` is n. It also asserts that n fits into five bits.
    let generations =
        [leader.owner_generation, leader.write_generation].map(|generation| bit(generation.0).trailing_zeros());
    let short_hold = u32::from(leader.short_hold()) << 23;
    // Bit 23: SHORT_HOLD. 21-22: owner. 20: free. 18-19: writer. 13-17 and 8-12: their generations. 0-7: version.
    PRESENT
        | short_hold
        | hosts << 18
        | generations[0] << 13
        | generations[1] << 8
        | bit(leader.lver.0).trailing_zeros()
}

/// The bits of a slot with the version.
pub(super) const LVER: u32 = 0xff;
/// The bits of a slot with the other data of the leader that a canonical state may drop.
pub(super) const CONTENT: u32 = 0x7f_ff00;
/// Marks a leader that a read of the area has sampled, if the read has not completed.
pub(super) const SAMPLED: u32 = 1 << 30;
/// Marks a slot that contains a leader.
const PRESENT: u32 = 1 << 31;

/// Returns the generation under which the host with this index owns the packed leader, as a word with only that bit
/// set. 0 if the leader is free or has another owner.
pub(super) fn owner_generation_set(slot: u32, host: usize) -> u32 {
    // See `slot` for the layout. The mask 0x1c selects the owner and the bit "free", which must be 0.
    let is_owner = slot & PRESENT != 0 && slot >> 18 & 0x1c == (host as u32) << 3;
    let owner_generation = slot >> 13 & 0x1f;
    if is_owner { 1 << owner_generation } else { 0 }
}

/// Returns the [`CONTENT`] bits of a packed leader that was reduced to [`LeaderDetail::OneOf`] with this number.
pub(super) fn one_of(which: u8) -> u32 {
    // See `slot` for the layout. Owner and writer are no host, and `which` takes the place of the writer's generation.
    let no_host = HOSTS as u32;
    (no_host << 3 | no_host) << 18 | u32::from(which) << 8
}

/// How much of a leader a canonical state keeps.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum LeaderDetail {
    /// The leader stays as it is.
    Everything,
    /// Only which leaders of the same version are equal to this one. The number is the index of the first equal one
    /// among the leaders being written and the one on disk. If there is none, it is their count. Such a leader has no
    /// owner and is not free, which no engine ever writes.
    OneOf(u8),
    /// Not even the version, because no host can read this leader again.
    Nothing,
}

impl LeaderDetail {
    /// Removes from a leader all that this level of detail does not keep.
    pub(super) fn apply(self, leader: &mut Leader) {
        match self {
            LeaderDetail::Everything => {}
            LeaderDetail::OneOf(which) => {
                // The writer's generation carries the number, so only leaders with the same number remain equal.
                let noon = NOON.second().stamp();
                (leader.owner_id, leader.owner_generation, leader.timestamp) = (HostId::NONE, Generation(0), noon);
                (leader.write_id, leader.write_generation) = (HostId::NONE, Generation(u64::from(which)));
                leader.write_timestamp = noon;
            }
            LeaderDetail::Nothing => forget(leader),
        }
    }
}

/// Clears the version, owner and writer of a leader. Keeps what an engine copies into the next leader: names, sizes
/// and flags.
pub(super) fn forget(leader: &mut Leader) {
    leader.lver = Lver(0);
    (leader.owner_id, leader.owner_generation, leader.timestamp) = (HostId::NONE, Generation(0), Stamp::FREE);
    (leader.write_id, leader.write_generation, leader.write_timestamp) = (HostId::NONE, Generation(0), Stamp::FREE);
}
