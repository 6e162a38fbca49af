//! The part of I-FMT about the formats of sanlock 5 (sanlock-5 §1, §3, §5).
//!
//! * A record with the flag CAW is changed only by compare-and-write.
//! * A write keeps the version of the format, and the flags that state the kind of lease.
//! * Only a request sets a dead mark, and only a later generation removes it.
//! * A compare-and-write of a leader takes the next version, or frees a version of its own.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::instant::Instant;
use lease_core::api::Task;
use lease_core::format::{DeltaLease, Leader, LeaseFormat, Sector, SectorKind};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued]);

/// Checks a write of a delta lease or a leader against the record that it replaces.
pub(super) fn check_write(at: Instant, written: &DecodedWrite, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let (Some(role), Some(lockspace)) = (written.role, written.lockspace) else { return Ok(()) };
    // Only damage or formatting gives an area another format than that of the setup.
    if facts.lockspace(lockspace).format == LeaseFormat::Sanlock3 && !ledger.damaged {
        return Ok(());
    }
    let flaw = match (&written.sector, role.area, role.kind) {
        (Sector::Delta { lease, .. }, _, SectorKind::Delta(id)) => {
            flaw_of_delta(written, lease, facts.delta(written.host, lockspace, id), ledger)
        }
        (Sector::Leader(leader), Area::Resource(resource), SectorKind::Leader) => {
            flaw_of_leader(written, leader, facts.leader(written.host, resource), ledger)
        }
        _ => None,
    };
    let Some(flaw) = flaw else { return Ok(()) };
    let what =
        format!("{} writes to byte {} in {} {flaw}", facts.label(written.host), written.offset, written.place(facts));
    Err(Violation::new(Symptom::InvalidRecord, at, &[written.host], what).about_any(written.resource()).into())
}

const PLAIN_WRITE: &str = "with a plain write, though the record may be changed only by compare-and-write";
const OTHER_KIND: &str = "a record with another version or kind of lease than the one on disk";

/// Says what is wrong with the write of the delta lease `new` over `old`. `None`: nothing is.
fn flaw_of_delta(
    written: &DecodedWrite,
    new: &DeltaLease,
    old: Option<DeltaLease>,
    ledger: &Ledger,
) -> Option<&'static str> {
    if written.expected.is_none() && old.iter().chain([new]).any(|lease| lease.format().is_caw()) {
        return Some(PLAIN_WRITE);
    }
    let old = old.filter(|_| !ledger.damaged)?;
    if (old.version, old.format()) != (new.version, new.format()) {
        return Some(OTHER_KIND);
    }
    // A plain write may be based on an older read, so only a comparison shows what the writer has seen.
    let seen = written.expected.as_ref().map(|bytes| DeltaLease::peek(bytes).1);
    let is_own_write = matches!(written.task, Task::Lockspace(_)) && !new.timestamp.is_free();
    if is_own_write && new.is_marked_dead() {
        return Some("a dead mark that no request has asked for");
    }
    let removes_mark = |seen: &DeltaLease| seen.is_marked_dead() && new.owner_generation <= seen.owner_generation;
    (is_own_write && seen.as_ref().is_some_and(removes_mark)).then_some("a renewal over its own dead mark")
}

/// Says what is wrong with the write of the leader `new` over `old`. `None`: nothing is.
fn flaw_of_leader(written: &DecodedWrite, new: &Leader, old: Option<Leader>, ledger: &Ledger) -> Option<&'static str> {
    if written.expected.is_none() && old.iter().chain([new]).any(Leader::is_caw) {
        return Some(PLAIN_WRITE);
    }
    let old = old.filter(|_| !ledger.damaged)?;
    if (old.version, old.is_caw()) != (new.version, new.is_caw()) {
        return Some(OTHER_KIND);
    }
    let (_, seen) = Leader::peek(written.expected.as_ref()?);
    if !new.timestamp.is_free() {
        return (new.lver != seen.lver.next()).then_some("a leader that does not have the next version");
    }
    let is_own = (seen.owner_id, seen.owner_generation) == (new.write_id, new.write_generation);
    (!is_own || new.lver != seen.lver).then_some("a free leader in place of a version that it does not own")
}
