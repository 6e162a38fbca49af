//! When a host may pass over the owner of a lease or a host that shares it: "One version after another" and "Shared
//! leases".

use super::records::{Leader, Owner};
use super::sightings::{Sighting, Sightings};
use super::{Actor, require};
use crate::excuse::Excuse;
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use crate::instant::Instant;
use crate::setup::ResourceIx;
use lease_core::numbers::{Lver, Span, Time};
use lease_core::profile::Original;

/// What a thread has last read of a resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Look {
    pub(super) resource: ResourceIx,
    pub(super) leader: Leader,
    /// When the thread got the leader together with the blocks.
    pub(super) at: Instant,
    pub(super) clock: Time,
    /// The version for which the owner's block says RELEASED.
    pub(super) released: Option<Lver>,
    /// The daemon's table of hosts surely had all that was read before this time.
    pub(super) table_as_of: Option<Instant>,
}

/// Checks that the time of the owner in `leader` is over, when a host begins the `version` after it.
pub(super) fn check_takeover(
    version: Lver,
    leader: Leader,
    look: &Look,
    sightings: &Sightings,
    actor: &mut Actor<'_>,
) -> Verdict {
    let (wrong, (id, generation), last) = (Symptom::TakenFromOwner, leader.owner, leader.version);
    require!(
        actor,
        version.0 == last.0.wrapping_add(1),
        wrong,
        "begins version {version} after it has read version {last}"
    );
    // I-ZOMBIE judges a host that has left.
    let Some(own) = actor.instance() else { return Ok(()) };
    let is_over = leader.stamp == 0
        || id == own.host_id && generation <= own.generation
        || look.released.is_some_and(|released| released >= last)
        || sightings.is_over(leader.owner, look.at)
        || look.released.is_some() && actor.excuses(Excuse::FlagOfAnyVersion, wrong)
        || sightings.of(id).is_some_and(|seen| is_known_haste(seen, look, actor));
    require!(
        actor,
        is_over,
        wrong,
        "begins version {version}, although host id {id} generation {generation} has not released version {last}, and {}",
        sightings.describe(id, actor)
    );
    Ok(())
}

/// Whether sanlock is known to take an owner for dead too early in this case.
fn is_known_haste(seen: &Sighting, look: &Look, actor: &mut Actor<'_>) -> bool {
    let (wrong, now, times) = (Symptom::TakenFromOwner, actor.now, actor.times());
    let has_waited = |since: Time, io_timeout| now.since(since) > Span::from_secs(times.until_dead(io_timeout));
    let is_in_table = look.table_as_of.is_some_and(|as_of| seen.generation_since < as_of);
    let shortest = if actor.original() == Original::Sanlock5 { 0 } else { 1 };
    let is_slow = actor.instance().is_some_and(|own| own.io_timeout >= times.until_reset());
    !is_in_table && has_waited(look.clock, shortest) && actor.excuses(Excuse::OwnerNotInTable, wrong)
        || has_waited(seen.latest.since, seen.io_timeout) && is_slow && actor.excuses(Excuse::LateAnswerBelieved, wrong)
        || actor.excuses_stall_since(look.clock, wrong)
}

/// Checks that a host whose block said SHARED in a read at `found` has stopped, when the lease is granted exclusively.
pub(super) fn check_sharer(
    sharer: Owner,
    (found, table_as_of): (Instant, Option<Instant>),
    sightings: &Sightings,
    actor: &mut Actor<'_>,
) -> Verdict {
    let (wrong, (id, generation)) = (Symptom::SharerOverlooked, sharer);
    let table_shows_life = sightings.of(id).is_some_and(|seen| {
        table_as_of.is_some_and(|as_of| seen.generation_since < as_of)
            && seen.generation() == generation
            && actor.now.since(seen.previous.since) <= Span::from_secs(actor.times().until_dead(seen.io_timeout))
    });
    let holds = sightings.is_over(sharer, found) || !table_shows_life && actor.excuses(Excuse::SharerByTable, wrong);
    require!(
        actor,
        holds,
        wrong,
        "grants the lease exclusively, although it has read that host id {id} generation {generation} shares it, and {}",
        sightings.describe(id, actor)
    );
    Ok(())
}
