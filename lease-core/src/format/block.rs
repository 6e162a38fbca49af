//! Host blocks as they are on disk: the part of one host in the ballots of a resource, and whether the host shares the
//! resource.
//!
//! Each host has one sector in the area of a resource. The sector contains the *dblock*, with the host's ballot numbers
//! and its vote, and the *mode block*, with the flag SHARED.

use super::bytes::{Fields, checksum, put, trimmed, zero_between, zero_from};
use crate::Refusal;
use crate::numbers::{Generation, HostId, Lver, Mbal, Numbers, Stamp, Visit};
use alloc::sync::Arc;

/// Bytes of the dblock.
const LENGTH: usize = 56;
/// The offset of the checksum. It covers everything before it, but not the flags after it.
const CHECKSUM: usize = 48;
/// The offset of the mode block in the sector.
const MODE: usize = 128;
const MODE_LENGTH: usize = 16;

/// The sector of one host in a resource: sanlock's dblock and mode block, which are always written together (ondisk
/// §4).
///
/// The default value is a block that was never written: a zero sector.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct HostBlock {
    /// The highest ballot number that this host has started, in any version.
    pub mbal: Mbal,
    /// The ballot in which the proposal was set. Zero: none.
    pub bal: Mbal,
    /// The proposed owner. [`HostId::NONE`]: no proposal.
    pub inp: HostId,
    /// The proposed owner's generation.
    pub inp2: Generation,
    /// A second of the proposed owner's clock.
    pub inp3: Stamp,
    /// The version to which the ballot belongs.
    pub lver: Lver,
    /// [`HostBlock::RELEASED`], or zero.
    pub flags: u32,
    /// Whether the host shares the resource.
    pub mode: ModeBlock,
}

/// The mode block, which follows the dblock in the same sector.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct ModeBlock {
    /// [`ModeBlock::SHARED`], or zero.
    pub flags: u32,
    /// The generation of the holder when it set the flag.
    pub generation: Generation,
}

impl ModeBlock {
    /// Flag: this host holds the resource in shared mode.
    pub const SHARED: u32 = 0x1;

    /// Whether this host holds the resource in shared mode.
    pub const fn shared(&self) -> bool {
        self.flags & ModeBlock::SHARED != 0
    }

    /// Reads the mode block from the bytes of a host's sector. The block has neither magic nor checksum. Its padding is
    /// ignored.
    pub fn of_sector(sector: &[u8]) -> ModeBlock {
        // Trailing zeros are left out, so a sector that ends earlier has an empty mode block.
        let Some(bytes) = sector.get(MODE..) else { return ModeBlock::default() };
        let fields = Fields(bytes);
        ModeBlock { flags: fields.u32(0), generation: Generation(fields.u64(8)) }
    }
}

impl HostBlock {
    /// Flag: the host has released the version of this block.
    pub const RELEASED: u32 = 0x1;

    /// Reads both blocks from a host's sector. All other bytes are ignored, because sanlock leaves garbage there when
    /// it converts a lease.
    ///
    /// # Errors
    ///
    /// -214 if the checksum is wrong. If checksum, ballot numbers, proposal and version are all zero, the block was
    /// never written and is valid.
    pub fn read(bytes: &[u8]) -> Result<HostBlock, Refusal> {
        let (sum, block) = HostBlock::peek(bytes);
        let never_written = sum == 0
            && block.mbal == Mbal(0)
            && block.bal == Mbal(0)
            && block.inp == HostId::NONE
            && block.lver == Lver(0);
        if never_written || sum == HostBlock::computed_checksum(bytes) {
            Ok(block)
        } else {
            Err(Refusal::DblockChecksum)
        }
    }

    /// Returns the block in a host's sector. `None`: encoding the block would not give exactly these bytes, so the
    /// caller must keep the bytes themselves.
    pub(super) fn decode(bytes: &[u8]) -> Option<HostBlock> {
        let (sum, block) = HostBlock::peek(bytes);
        // A default block is encoded as a zero sector, without a checksum.
        let canonical = sum == if block.is_mark_alone() { 0 } else { HostBlock::computed_checksum(bytes) }
            && block != HostBlock::default()
            && zero_between(bytes, LENGTH, MODE)
            // The padding between the flags and the generation of the mode block.
            && zero_between(bytes, MODE + 4, MODE + 8)
            && zero_from(bytes, MODE + MODE_LENGTH);
        canonical.then_some(block)
    }

    /// Returns the stored checksum and the fields, without verification. The offsets are those of ondisk §4.
    pub fn peek(bytes: &[u8]) -> (u32, HostBlock) {
        let mode = ModeBlock::of_sector(bytes);
        let fields = Fields(bytes);
        let block = HostBlock {
            mbal: Mbal(fields.u64(0)),
            bal: Mbal(fields.u64(8)),
            inp: HostId(fields.u64(16)),
            inp2: Generation(fields.u64(24)),
            inp3: Stamp(fields.u64(32)),
            lver: Lver(fields.u64(40)),
            flags: fields.u32(52),
            mode,
        };
        (fields.u32(CHECKSUM), block)
    }

    /// Computes the checksum that the block in these bytes should have.
    fn computed_checksum(bytes: &[u8]) -> u32 {
        Fields(bytes).checksum::<CHECKSUM>()
    }

    /// Returns the block without its dblock, as compare-and-write leases have it (sanlock-5 §3).
    pub(crate) fn mark_alone(self) -> HostBlock {
        HostBlock { mode: self.mode, ..HostBlock::default() }
    }

    /// Whether the dblock was never written. It then has no checksum.
    fn is_mark_alone(&self) -> bool {
        *self == self.mark_alone()
    }

    /// Whether the host has released the version of this block.
    pub const fn released(&self) -> bool {
        self.flags & HostBlock::RELEASED != 0
    }

    /// Returns this block with the flag RELEASED set.
    #[must_use]
    pub const fn with_released(self) -> HostBlock {
        HostBlock { flags: self.flags | HostBlock::RELEASED, ..self }
    }

    /// Returns the bytes of the whole sector (ondisk §4), without trailing zeros. The result is empty for a block that
    /// was never written.
    pub fn sector(&self) -> Arc<[u8]> {
        if *self == HostBlock::default() {
            return Arc::default();
        }
        let mut bytes = [0; MODE + MODE_LENGTH];
        put(&mut bytes, 0, &self.mbal.0.to_le_bytes());
        put(&mut bytes, 8, &self.bal.0.to_le_bytes());
        put(&mut bytes, 16, &self.inp.0.to_le_bytes());
        put(&mut bytes, 24, &self.inp2.0.to_le_bytes());
        put(&mut bytes, 32, &self.inp3.0.to_le_bytes());
        put(&mut bytes, 40, &self.lver.0.to_le_bytes());
        let sum = if self.is_mark_alone() { 0 } else { checksum(&bytes[..CHECKSUM]) };
        put(&mut bytes, CHECKSUM, &sum.to_le_bytes());
        put(&mut bytes, 52, &self.flags.to_le_bytes());
        put(&mut bytes, MODE, &self.mode.flags.to_le_bytes());
        put(&mut bytes, MODE + 8, &self.mode.generation.0.to_le_bytes());
        trimmed(&bytes)
    }

    /// Passes the ballot numbers, version, generations and stamp to `numbers`, which may change them. `host`: the host
    /// to which this sector, and so the generation in the mode block, belongs.
    pub fn visit_of(&mut self, host: HostId, numbers: &mut dyn Numbers) {
        numbers.mbal(&mut self.mbal);
        numbers.bal(&mut self.bal);
        // The proposal's generation and stamp are those of the proposed owner.
        numbers.generation(self.inp, &mut self.inp2);
        numbers.stamp(self.inp, &mut self.inp3);
        numbers.lver(&mut self.lver);
        numbers.generation(host, &mut self.mode.generation);
        numbers.whole_block(self);
    }
}

impl Visit for HostBlock {
    fn visit(&mut self, numbers: &mut dyn Numbers) {
        // A block does not show to which host it belongs.
        self.visit_of(HostId::NONE, numbers);
    }
}
