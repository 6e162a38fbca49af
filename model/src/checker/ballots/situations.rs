//! The situations that show that a search of ballots is not vacuous.

use super::host::Effects;
use lease_core::api::{Coverage, EngineEvent, TakeoverReason};

/// The kinds of lease that have a situation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Leases {
    Classic,
    Caw,
    Both,
    /// Either kind, if blocks may have the mark of a sharer.
    Marked,
}

/// The situations that a space must reach. Otherwise it is vacuous.
pub(super) const SITUATIONS: [(&str, Leases); 24] = [
    ("grant", Leases::Both),
    ("takeover from a dead owner", Leases::Both),
    ("takeover from an owner that rejoined", Leases::Both),
    ("takeover from an owner that released by its flag", Leases::Classic),
    ("takeover over a regressed leader", Leases::Classic),
    ("takeover from an earlier life of its own", Leases::Both),
    ("retry after a higher ballot", Leases::Classic),
    ("abort by a higher version", Leases::Classic),
    ("adoption of another's value", Leases::Classic),
    ("own vote kept", Leases::Classic),
    ("own value committed by another", Leases::Classic),
    ("retraction", Leases::Both),
    ("restart after a changed leader", Leases::Both),
    ("late write lands", Leases::Both),
    ("late write lands torn", Leases::Classic),
    ("crash with a write in flight", Leases::Both),
    ("refusal because of a damaged block", Leases::Classic),
    ("write that waits for an earlier one", Leases::Both),
    ("rejoin", Leases::Both),
    ("read in pieces", Leases::Caw),
    ("unknown outcome of an acquire", Leases::Caw),
    ("unknown outcome of a release", Leases::Caw),
    ("refusal because of a sharer", Leases::Marked),
    ("grant beside the mark of a dead sharer", Leases::Marked),
];

/// Returns the bit of a situation.
pub(super) fn situation(name: &str) -> u32 {
    1 << SITUATIONS.iter().position(|(known, _)| *known == name).expect("a situation has a name")
}

/// Returns the situations that `effects` show. Removes the engine's events, because the invariants do not use them.
pub(super) fn take_situations(effects: &mut Effects) -> u32 {
    let mut situations = if effects.granted.is_some() { situation("grant") } else { 0 };
    let mut reach = |name: &str| situations |= situation(name);
    for event in effects.events.drain(..) {
        match event {
            EngineEvent::Run { because, .. } => match because {
                TakeoverReason::OwnerDead => reach("takeover from a dead owner"),
                TakeoverReason::OwnerRejoined => reach("takeover from an owner that rejoined"),
                TakeoverReason::Released => reach("takeover from an owner that released by its flag"),
                TakeoverReason::LeaderRegressed => reach("takeover over a regressed leader"),
                TakeoverReason::MyEarlierLife => reach("takeover from an earlier life of its own"),
                TakeoverReason::Free | TakeoverReason::Mine | TakeoverReason::OwnerLeft => {}
            },
            EngineEvent::BallotAborted { why: lease_core::Refusal::DblockLver, .. } => {
                reach("abort by a higher version")
            }
            EngineEvent::BallotAborted { .. } => reach("retry after a higher ballot"),
            EngineEvent::Retracting => reach("retraction"),
            EngineEvent::Restarted { .. } => reach("restart after a changed leader"),
            EngineEvent::Coverage(Coverage::AdoptedOther) => reach("adoption of another's value"),
            EngineEvent::Coverage(Coverage::KeptOwnVote) => reach("own vote kept"),
            EngineEvent::Coverage(Coverage::CommittedByOther) => reach("own value committed by another"),
            EngineEvent::Coverage(Coverage::DamagedBlock) => reach("refusal because of a damaged block"),
            EngineEvent::Coverage(Coverage::SectorBusy) => reach("write that waits for an earlier one"),
            EngineEvent::Coverage(Coverage::CommitUnknown) => reach("unknown outcome of an acquire"),
            EngineEvent::Coverage(Coverage::FreeUnknown) => reach("unknown outcome of a release"),
            EngineEvent::Coverage(Coverage::SharedHolderAlive) => reach("refusal because of a sharer"),
            EngineEvent::Coverage(Coverage::SharedHolderDead) => reach("grant beside the mark of a dead sharer"),
            _ => {}
        }
    }
    situations
}
