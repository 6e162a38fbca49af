//! Says which errors mean that a host id is lost. Several invariants and the ledger need this answer.

use lease_core::Refusal;

/// Whether a renewal that failed for this reason shows that the host id is lost (daemon §2: corrupt_result). After such
/// a failure, the host must kill its clients at once.
pub(super) fn means_lost_host_id(why: Refusal) -> bool {
    matches!(
        why,
        Refusal::RenewOwner
            | Refusal::RenewDiff
            | Refusal::RenewMarkedDead
            | Refusal::LeaderMagic
            | Refusal::LeaderVersion
            | Refusal::LeaderSectorSize
            | Refusal::LeaderLockspace
            | Refusal::LeaderChecksum
    )
}
