//! I-LIFE, about the lifetimes of I/Os and threads: a daemon does not reuse the slot of an I/O, and so its buffer,
//! while that I/O is in flight. The daemon does not write to a sector while an older write there is in flight. No host
//! has two renewal loops for a lockspace.

use super::excusing::is_in_scope;
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{Ledger, PendingIo};
use super::mishaps::Mishaps;
use super::property::Property;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::Host;
use lease_core::api::{EngineEvent, Task};
use lease_core::format::SectorKind;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::ReadIssued, Kind::WriteIssued, Kind::Engine]);

/// Checks that a new I/O uses a free slot and writes to no sector with an older write in flight.
/// Call this before the ledger follows the event.
#[inline(always)]
pub(super) fn check_issued_io(
    at: Instant,
    event: &Event,
    mishaps: &Mishaps,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> Verdict {
    let (host, slot) = match event {
        Event::ReadIssued { host, slot, .. } | Event::WriteIssued { host, slot, .. } => (*host, *slot),
        _ => return Ok(()),
    };
    let taken = |under_way: &&PendingIo| under_way.slot == slot;
    if let Some(under_way) = ledger.host(host).under_way.iter().find(taken) {
        let label = facts.label(host);
        let what =
            format!("{label} issues an I/O in slot {} whose I/O of {} has not completed yet", slot.0, under_way.issued);
        return Err(Violation::new(Symptom::UsedTwiceAtOnce, at, &[host], what).into());
    }
    if let Event::WriteIssued { task, disk, offset, .. } = event
        && let Some(older) = ledger.host(host).under_way.iter().find(|io| {
            io.writes == Some((*disk, *offset)) && !may_overtake(at, (host, *task), io, mishaps, ledger, facts, excused)
        })
    {
        let label = facts.label(host);
        let what = format!("{label} writes to a sector to which its write of {} has not completed yet", older.issued);
        return Err(Violation::new(Symptom::TwoWritesToOneSector, at, &[host], what).into());
    }
    Ok(())
}

/// Whether a task is excused for writing to the sector of an `older` write that is in flight.
#[cold]
fn may_overtake(
    at: Instant,
    (host, task): (Host, Task),
    older: &PendingIo,
    mishaps: &Mishaps,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> bool {
    let resource = facts.setup.resource_at(older.disk, older.offset());
    let has_no_lock = match facts.setup.record_at(older.disk, older.offset()) {
        Some((Area::Resource(_), kind)) => kind == SectorKind::Request,
        // Only a dead mark is written by a worker.
        Some((Area::Lockspace(_), _)) => matches!((task, older.task), (Task::Worker(_), _) | (_, Task::Worker(_))),
        None => true,
    };
    ledger.may_have_given_up(at, host, older, facts) && excused.covers(Excuse::WriteAfterTimeout, host, ledger, facts)
        || has_no_lock && task != older.task && excused.covers(Excuse::UnorderedCommands, host, ledger, facts)
        || task != older.task
            && resource.is_some_and(|resource| mishaps.of(at, host, resource, ledger, facts).converted_twice)
            && is_in_scope(Excuse::ConversionsAtOnce, host, ledger, facts)
            && excused.count(Excuse::ConversionsAtOnce, Property::Life)
}

/// Checks that a host which has joined a lockspace has no second instance there. Call this after the ledger has
/// followed the event.
#[inline(always)]
pub(super) fn check_one_renewal_loop(at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Event::Engine { host, event: EngineEvent::Joined { lockspace, .. } } = event else { return Ok(()) };
    let Some(instance) = ledger.instance_of(*host, *lockspace) else { return Ok(()) };
    let instances = &ledger.host(*host).instances;
    let loops = instances.iter().filter(|other| other.lockspace == instance.lockspace && other.may_write()).count();
    if loops <= 1 {
        return Ok(());
    }
    let what =
        format!("{} has {loops} renewal loops for {}", facts.label(*host), facts.lockspace_name(instance.lockspace));
    Err(Violation::new(Symptom::UsedTwiceAtOnce, at, &[*host], what).into())
}
