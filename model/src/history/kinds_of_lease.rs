//! The part of I-FMT about the formats of sanlock 5 (sanlock-5 §1, §3, §5).
//!
//! * A record with the flag CAW is changed only by compare-and-write.
//! * A write keeps the version of the format, and the flags that state the kind of lease.
//! * Only a request sets a dead mark, and only a later generation removes it.
//! * A compare-and-write of a leader takes the next version, or frees a version of its own. It names its writer,
//!   has SHORT_HOLD exactly for a shared acquire, and keeps all other fields.
//! * A compare-and-write of a delta lease claims a later generation, or renews or frees a record of its own. It keeps
//!   the fields that describe the lockspace. A dead mark keeps the owner and the stamp, too.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::ResourceIx;
use lease_core::api::{Mode, Request, Task};
use lease_core::format::{DeltaLease, Leader, LeaseFormat, Sector, SectorKind, flag};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued]);

/// Checks a write of a delta lease or a leader against the record that it replaces.
pub(super) fn check_write(
    at: Instant,
    written: &DecodedWrite,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> Verdict {
    let (Some(role), Some(lockspace)) = (written.role, written.lockspace) else { return Ok(()) };
    // Only damage or formatting gives an area another format than that of the setup.
    let is_classic = facts.lockspace(lockspace).format == LeaseFormat::Sanlock3;
    let is_damaged = ledger.damage.touches(role.area, facts.setup);
    if is_classic && !is_damaged {
        return Ok(());
    }
    let flaw = match (&written.sector, role.area, role.kind) {
        (Sector::Delta { lease, .. }, _, SectorKind::Delta(id)) => {
            flaw_of_delta(written, lease, facts.delta(written.host, lockspace, id))
                .or_else(|| flaw_of_compared_delta(written, lease, ledger, facts))
        }
        (Sector::Leader(leader), Area::Resource(resource), SectorKind::Leader) => {
            flaw_of_leader(written, leader, facts.leader(written.host, resource))
                .or_else(|| flaw_of_compared_leader(written, leader, resource, ledger, facts))
        }
        _ => None,
    };
    // In a damaged area, the old record shows only whether a plain write is allowed.
    if is_damaged && flaw != Some(PLAIN_WRITE) {
        if !is_classic || written.expected.is_some() {
            excused.count(Excuse::DamagedArea, Property::Format);
        }
        return Ok(());
    }
    let Some(flaw) = flaw else { return Ok(()) };
    let what =
        format!("{} writes to byte {} in {} {flaw}", facts.label(written.host), written.offset, written.place(facts));
    Err(Violation::new(Symptom::InvalidRecord, at, &[written.host], what).about_any(written.resource()).into())
}

const PLAIN_WRITE: &str = "with a plain write, though the record may be changed only by compare-and-write";
const OTHER_KIND: &str = "a record with another version or kind of lease than the one on disk";
const OTHER_FIELDS: &str = "a record that differs from the compared one in a field that this write must keep";

/// Says what is wrong with the write of the delta lease `new` over `old`. `None`: nothing is.
fn flaw_of_delta(written: &DecodedWrite, new: &DeltaLease, old: Option<DeltaLease>) -> Option<&'static str> {
    if written.expected.is_none() && old.iter().chain([new]).any(|lease| lease.format().is_caw()) {
        return Some(PLAIN_WRITE);
    }
    let old = old?;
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
fn flaw_of_leader(written: &DecodedWrite, new: &Leader, old: Option<Leader>) -> Option<&'static str> {
    if written.expected.is_none() && old.iter().chain([new]).any(Leader::is_caw) {
        return Some(PLAIN_WRITE);
    }
    let old = old?;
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

/// Says what is wrong with the fields of the delta lease `new`, if a compare-and-write writes it.
fn flaw_of_compared_delta(
    written: &DecodedWrite,
    new: &DeltaLease,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Option<&'static str> {
    let (_, seen) = DeltaLease::peek(written.expected.as_ref()?);
    let Task::Lockspace(id) = written.task else {
        // sanlock 5.1.1 accepts a generation that is yet to come.
        let (flags, owner_generation) = (seen.flags | flag::DEAD_EXT, seen.owner_generation.max(new.owner_generation));
        return (*new != DeltaLease { flags, owner_generation, unused1: new.unused1, ..seen }).then_some(OTHER_FIELDS);
    };
    let of_lockspace = |it: &DeltaLease| (it.flags & !flag::DEAD_EXT, it.num_hosts, it.max_hosts, it.lver);
    if of_lockspace(new) != of_lockspace(&seen) {
        return Some(OTHER_FIELDS);
    }
    let name = ledger.name_of(written.host, facts);
    if new.owner_generation > seen.owner_generation && !new.timestamp.is_free() {
        return (!new.owner_name.same(&name)).then_some("a claim under another name than its own");
    }
    let generation = ledger.instance_of(written.host, id).map(|instance| instance.generation);
    if !seen.owner_name.same(&name) || generation.is_some_and(|own| own != seen.owner_generation) {
        return Some("a renewed or free record in place of one that is not its own");
    }
    let keeps_owner = new.owner_name.same(&name) && new.owner_generation == seen.owner_generation;
    (!keeps_owner || new.io_timeout != seen.io_timeout).then_some(OTHER_FIELDS)
}

/// Says what is wrong with the fields of the leader `new`, if a compare-and-write writes it.
fn flaw_of_compared_leader(
    written: &DecodedWrite,
    new: &Leader,
    resource: ResourceIx,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Option<&'static str> {
    let (_, seen) = Leader::peek(written.expected.as_ref()?);
    let (state, writer) = (ledger.host(written.host), (new.write_id, new.write_generation));
    let instance = state.current(facts.resource(resource).lockspace).filter(|instance| instance.may_write());
    if instance.is_some_and(|instance| (instance.host_id, instance.generation) != writer) {
        return Some("a leader that names another writer");
    }
    let kept = Leader {
        flags: seen.flags & !Leader::SHORT_HOLD,
        timestamp: new.timestamp,
        write_id: new.write_id,
        write_generation: new.write_generation,
        write_timestamp: new.write_timestamp,
        ..seen
    };
    if new.timestamp.is_free() {
        // A release may rename the resource.
        return (*new != Leader { resource_name: new.resource_name, ..kept }).then_some(OTHER_FIELDS);
    }
    // An acquire may ask for another number of hosts.
    let taken = Leader {
        flags: kept.flags | new.flags & Leader::SHORT_HOLD,
        num_hosts: new.num_hosts,
        owner_id: new.write_id,
        owner_generation: new.write_generation,
        lver: new.lver,
        write_timestamp: new.timestamp,
        ..kept
    };
    if *new != taken {
        return Some(OTHER_FIELDS);
    }
    // A host works on one acquire or conversion of a resource at a time, and refuses another one at once.
    let begun = state.begun_requests(|at| facts.now(written.host, at));
    let mode =
        begun.filter(|request| facts.resource_of(request) == Some(resource)).find_map(|request| match request {
            Request::Acquire { terms, .. } => Some(terms.mode),
            Request::Convert { mode: Mode::Exclusive, .. } => Some(Mode::Exclusive),
            _ => None,
        })?;
    match (mode, new.flags & Leader::SHORT_HOLD != 0) {
        (Mode::Shared, false) => Some("a leader without SHORT_HOLD for a shared acquire"),
        (Mode::Exclusive, true) => Some("a leader with SHORT_HOLD for an exclusive hold"),
        _ => None,
    }
}
