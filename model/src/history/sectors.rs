//! I-SECTOR: a host writes one sector at a time: its own delta lease, its own block, a leader, a request or a value.
//!
//! It may only reset another host's block to zeros, and only while no live host uses that host id in the lockspace. It
//! may write another host's delta lease only to set a dead mark that was requested.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{HostLedger, LandedRecord, Ledger};
use super::symptom::Symptom;
use super::times::Times;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::instant::Instant;
use lease_core::api::{Request, Task};
use lease_core::format::{Sector, SectorKind};
use lease_core::numbers::HostId;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued]);

/// Checks that a write covers exactly one sector, and that the task and the host may write that sector. In a resource
/// index, checks only that a worker thread writes.
pub(super) fn check_write(at: Instant, written: &DecodedWrite, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let wrong = |why: String| {
        let label = facts.label(written.host);
        let what = format!(
            "{label} writes {} bytes at byte {} in {}: {why}",
            written.length,
            written.offset,
            written.place(facts)
        );
        Err(Violation::new(Symptom::ForeignSectorWritten, at, &[written.host], what)
            .about_any(written.resource())
            .into())
    };
    if written.role.is_none() && facts.setup.index_at(written.disk, written.offset).is_some() {
        // In an index, workers write whole areas. Another invariant (I-INDEX) checks the contents.
        return match written.task {
            Task::Worker(_) => Ok(()),
            _ => wrong("an index is the workers' alone".to_string()),
        };
    }
    let Some(role) = written.role else { return wrong("nothing of it is a lease".to_string()) };
    if !role.aligned || written.length != u64::from(role.geometry.sector()) {
        return wrong(format!("expected one whole sector of {} bytes", role.geometry.sector()));
    }
    let state = ledger.host(written.host);
    // The instance for which the task writes.
    let mine = match (written.task, written.lockspace) {
        (Task::Lockspace(id), Some(lockspace)) => {
            ledger.instance_of(written.host, id).filter(|instance| instance.lockspace == lockspace)
        }
        (_, Some(lockspace)) => state.current(lockspace),
        (_, None) => None,
    };
    // If the host is not in the lockspace at all, that is a violation of another invariant (I-ZOMBIE).
    let is_own = |id: HostId| mine.is_none_or(|instance| instance.host_id == id);
    let is_requested_mark = |id: HostId| {
        let asks = |request: &Request| matches!(request, Request::MarkDead { host_id, .. } if *host_id == id);
        matches!(&written.sector, Sector::Delta { lease, .. } if lease.is_marked_dead())
            && state.requests.iter().any(|asked| asks(&asked.request))
    };
    match (role.area, role.kind) {
        (Area::Lockspace(_), SectorKind::Delta(id)) if is_requested_mark(id) => Ok(()),
        (Area::Lockspace(_), SectorKind::Delta(id)) if !matches!(written.task, Task::Lockspace(_)) => {
            wrong(format!("the delta lease of host id {id} is its lockspace thread's alone"))
        }
        (Area::Lockspace(_), SectorKind::Delta(id)) if is_own(id) => Ok(()),
        (Area::Resource(_), SectorKind::HostBlock(id)) if is_own(id) => Ok(()),
        (Area::Resource(_), SectorKind::Leader | SectorKind::Request | SectorKind::Lvb) => Ok(()),
        // Another host's block may be reset, unless a live host uses that host id.
        (Area::Resource(resource), SectorKind::HostBlock(id)) if written.sector == Sector::Zero => {
            let lockspace = facts.resource(resource).lockspace;
            let uses_host_id = |state: &HostLedger| {
                state.current(lockspace).is_some_and(|instance| instance.host_id == id && instance.may_write())
            };
            // A host without a sign of life for this long is dead, even if its daemon does not know it.
            let dead_age = |record: &LandedRecord| {
                Times::of(&facts.setup.hosts[usize::from(written.host.0)].config).until_dead(record.io_timeout)
                    * 1_000_000
            };
            let is_dead = ledger.last_record(lockspace, id).is_some_and(|record| {
                record.marked <= at || record.has_timeout && at.micros_since(record.at) >= dead_age(record)
            });
            match ledger.hosts().find(|(_, state)| uses_host_id(state)) {
                Some((user, _)) if !is_dead => {
                    wrong(format!("that is the sector of host id {id}, which {} uses", facts.label(user)))
                }
                _ => Ok(()),
            }
        }
        (_, SectorKind::Delta(id) | SectorKind::HostBlock(id)) => {
            wrong(format!("that is the sector of host id {id}, another's"))
        }
        _ => wrong("no host writes there".to_string()),
    }
}
