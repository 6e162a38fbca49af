//! Says which events mean that a medium is damaged, and which errors mean that a host id is lost. Several invariants
//! and the ledger need these two answers. A *medium* is the content of a disk. Once it is damaged, a daemon may have
//! read anything, so many checks no longer apply.

use crate::action::Action;
use crate::event::Event;
use lease_core::Refusal;
use sim_disk::{Landing, Sampling};

/// Whether the event damages or replaces a medium, or falsifies what is read from it.
#[inline(always)]
pub(super) fn damages_medium(event: &Event) -> bool {
    let action = match event {
        Event::Chosen(action) => action,
        other => return matches!(other, Event::MediumChanged { .. }),
    };
    matches!(
        action,
        Action::Sample { sampling: Sampling::Stale { .. }, .. }
            | Action::Land {
                landing: Landing::Rotten { .. }
                    | Landing::Misdirected { .. }
                    | Landing::Torn { .. }
                    | Landing::TornTail { .. },
                ..
            }
            | Action::Rollback { .. }
            | Action::SplitOff { .. }
            | Action::Edit { .. }
    )
}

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
