//! The answers to a request to mark a host dead (sanlock-5 §5).

use super::case::Case;
use super::lockspaces::has_host_id;
use crate::history::facts::Area;
use crate::history::violation::Verdict;
use lease_core::Refusal;
use lease_core::format::{DeltaLease, LeaseFormat, Name};
use lease_core::numbers::{Generation, HostId};

/// Returns the record of a host id, unless the daemon may have read another one: its generation or stamp has changed
/// since the request arrived.
fn steady_record(case: &Case<'_>, name: &Name, host_id: HostId) -> Option<DeltaLease> {
    let lockspace = case.facts.lockspace_named(name).filter(|_| has_host_id(case, name, host_id))?;
    let has_changed = case.ledger.last_record(lockspace, host_id).is_some_and(|record| record.at >= case.asked);
    case.facts
        .delta(case.host, lockspace, host_id)
        .filter(|_| !has_changed && !case.may_read_anything(Area::Lockspace(lockspace)))
}

/// Checks that the generation is marked dead on disk, or has left.
pub(super) fn marked(case: &Case<'_>, name: &Name, host_id: HostId, generation: Generation) -> Verdict {
    case.require(case.knows_sanlock_5(), "its release has no dead marks")?;
    case.require(has_host_id(case, name, host_id), "the lockspace has no such host id")?;
    let Some(record) = steady_record(case, name, host_id) else { return Ok(()) };
    case.require(record.is_marked_dead() || record.timestamp.is_free(), "the record has no dead mark")?;
    // Zero stands for the present generation.
    case.require_term(generation.0 == 0 || generation >= record.owner_generation, "the record has a later generation")
}

pub(super) fn may_refuse(case: &Case<'_>, name: &Name, host_id: HostId, generation: Generation, why: Refusal) -> bool {
    let record = steady_record(case, name, host_id);
    let has_reason = match why {
        Refusal::Invalid => !case.knows_sanlock_5() || !has_host_id(case, name, host_id),
        Refusal::NotFound => case.may_be_unlisted(name),
        Refusal::LeaderVersion | Refusal::Incompatible => {
            record.is_none_or(|record| record.format() == LeaseFormat::Sanlock3)
        }
        Refusal::HostGeneration => record.is_none_or(|record| record.owner_generation != generation),
        // Another host may have set the mark first.
        Refusal::CawMiscompare => record.is_none_or(|record| record.is_marked_dead()),
        _ => {
            let lockspace = case.facts.lockspace_named(name);
            let is_damaged = || lockspace.is_some_and(|it| case.may_read_anything(Area::Lockspace(it)));
            // 5.1.1 reads the sector of any host id, also outside the area.
            super::case::is_about_record(why) && (!has_host_id(case, name, host_id) || is_damaged())
        }
    };
    has_reason || case.is_io_error(why)
}
