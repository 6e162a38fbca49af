//! The steps in which a lockspace with compare-and-write leases differs from a classic one (sanlock-5 §2).
//!
//! Each write of the host's delta lease lands only if the sector is still as the host has read or written it. So of two
//! joins only one succeeds, and a join needs no wait before it is confirmed. A write that arrives late cannot replace a
//! later record, because the generation in the record only grows.

use super::{FollowUp, Lockspace, Thread};
use crate::Refusal;
use crate::api::{Coverage, LsId, ReadData};
use crate::engine::io::{Cx, IoOutcome};
use crate::format::{Bitmap, DeltaLease};
use crate::numbers::{Second, Stamp};
use crate::profile::{CawJoin, LateFree, ThreadEnd};
use alloc::boxed::Box;
use alloc::sync::Arc;

/// This host's record as a read has found it.
pub(super) struct Found {
    pub(super) record: DeltaLease,
    /// The whole sector, for the comparison. `None`: the record is that of a classic lease.
    pub(super) sector: Option<Arc<[u8]>>,
}

impl Lockspace {
    /// Verifies and returns the record in sector `index` of `data`.
    pub(super) fn found_at(&self, index: u64, data: &ReadData) -> Result<Found, Refusal> {
        let bytes = data.sector_at(index, self.geometry.sector());
        let record = DeltaLease::read_as(self.formats, &bytes, &self.name)?;
        let sector = record.format().is_caw().then(|| Arc::from(&*bytes));
        Ok(Found { record, sector })
    }

    /// Whether any host may claim the host id without a wait. A dead mark counts only with compare-and-write: a classic
    /// mark is a plain write, which may have replaced the record of a later generation.
    pub(super) fn is_vacant(&self, record: &DeltaLease) -> bool {
        record.timestamp.is_free() || self.format.is_caw() && record.is_marked_dead()
    }

    /// Whether a join claims the host id whoever owns it.
    pub(super) fn claims_at_once(&self, cx: &Cx<'_>) -> bool {
        self.format.is_caw() && cx.config.profile.caw_join == CawJoin::AtOnce
    }

    /// Whether a renewal waits for its read without a limit, as the synchronous read of 5.1.1 does.
    pub(super) fn reads_without_limit(&self, cx: &Cx<'_>) -> bool {
        self.format.is_caw() && cx.config.profile.thread_end == ThreadEnd::AwaitsIo
    }

    /// Decides a join by the result of the compare-and-write of `record`, which was stamped in `second`.
    pub(super) fn on_claim_compared(
        &mut self,
        id: LsId,
        record: Box<DeltaLease>,
        second: Second,
        ended: IoOutcome,
        cx: &mut Cx<'_>,
    ) -> FollowUp {
        let is_first_attempt = !core::mem::take(&mut self.miscompared);
        match ended {
            // The success shows what a classic join must read back.
            Ok(_) => self.on_read_back(id, &record.clone(), record, second, cx),
            Err(Refusal::CawMiscompare) if self.claims_at_once(cx) && is_first_attempt => {
                self.miscompared = true;
                self.thread = Thread::ReadRecord(self.start_first_look(id, cx));
                FollowUp::Nothing
            }
            Err(Refusal::CawMiscompare) => {
                cx.covered(Coverage::JoinLostRace);
                let why = if self.claims_at_once(cx) { Refusal::CawMiscompare } else { Refusal::HostIdBusy };
                self.fail_join(id, why, cx)
            }
            Err(Refusal::CawIllegal) => self.fail_join(id, Refusal::CawIllegal, cx),
            Err(why) => self.abort_join_after_write(id, record, second, why, cx),
        }
    }

    /// Handles a leave that has found its record changed: another host has marked it dead or has claimed it. The
    /// hardened profile does not touch the record. 5.1.1 reads it, in order to free it all the same.
    pub(super) fn on_free_miscompared(&mut self, id: LsId, cx: &mut Cx<'_>) -> FollowUp {
        if cx.config.profile.late_free == LateFree::Withheld {
            cx.covered(Coverage::FreeWithheld);
            return self.drain(id, false, cx);
        }
        self.thread = Thread::FreeRead(self.start_own_read(id, cx));
        FollowUp::Nothing
    }

    /// Frees the record that a leave has read after its first miscompare, whoever owns it. Otherwise ends the thread.
    pub(super) fn free_as_read(&mut self, id: LsId, ended: IoOutcome, cx: &mut Cx<'_>) -> FollowUp {
        let found = ended.and_then(|data| self.found_at(0, &data));
        let (Ok(Found { record, sector: Some(sector) }), false) = (found, self.miscompared) else {
            return self.drain(id, false, cx);
        };
        self.miscompared = true;
        let (free, bitmap) = (DeltaLease { timestamp: Stamp::FREE, ..record }, Bitmap::of_sector(&sector));
        self.thread = Thread::Freeing(self.start_own_write(id, &free, &bitmap, Some(sector), self.timeout(), cx));
        FollowUp::Nothing
    }
}
