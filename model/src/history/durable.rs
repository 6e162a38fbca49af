//! I-DUR: when a client acquires a resource, the disk names its host as the owner. Either the leader of this version
//! does. Or the vote in the host's own ballot block does, which every later ballot finds. A host that shares the
//! resource says so in its own block.
//!
//! The disk must name the host's current instance.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use lease_core::api::Mode;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::UseBegins, Kind::UseChanges]);

/// Checks that the disk names the host as owner or sharer when a process is granted a resource, or converts it to
/// exclusive.
pub(super) fn on_event(at: Instant, event: &Event, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let (Event::UseBegins { host, process, resource, lver, mode }
    | Event::UseChanges { host, process, resource, lver, mode: mode @ Mode::Exclusive }) = event
    else {
        return Ok(());
    };
    let lockspace = facts.resource(*resource).lockspace;
    let Some(instance) = ledger.host(*host).current(lockspace) else {
        let (who, name) = (facts.process(*host, *process), facts.resource_name(*resource));
        let (label, space) = (facts.label(*host), facts.lockspace_name(lockspace));
        let what = format!("{who} was granted {name} though {label} is not in {space}");
        return Err(Violation::new(Symptom::OwnerNotOnDisk, at, &[*host], what).about(*resource).into());
    };
    // A fenced host may hand on what it has in memory, but cannot use it.
    if ledger.holds_of(*host).any(|hold| hold.resource == *resource && ledger.is_fenced(hold, facts)) {
        return Ok(());
    }
    let me = (instance.host_id, instance.generation);
    let leader_names_me = facts.leader(*host, *resource).is_some_and(|leader| {
        !leader.timestamp.is_free() && leader.lver == *lver && (leader.owner_id, leader.owner_generation) == me
    });
    // The block has a vote (`bal` is not zero) for this instance (`inp`, `inp2`), and has not released it.
    let block_votes_for_me = || {
        facts.block(*host, *resource, instance.host_id).is_some_and(|block| {
            block.lver == *lver && block.bal.0 != 0 && !block.released() && (block.inp, block.inp2) == me
        })
    };
    let block_says_shared = || {
        let block = facts.block(*host, *resource, instance.host_id);
        block.is_some_and(|block| block.mode.shared() && block.mode.generation == instance.generation)
    };
    let is_on_disk = match mode {
        Mode::Exclusive => leader_names_me || block_votes_for_me(),
        Mode::Shared => block_says_shared(),
    };
    if is_on_disk {
        return Ok(());
    }
    if *mode == Mode::Shared {
        let (who, name) = (facts.process(*host, *process), facts.resource_name(*resource));
        let what = format!(
            "{who} was granted {name} shared, but the block of host id {} does not say so for generation {}",
            instance.host_id, instance.generation
        );
        return Err(Violation::new(Symptom::OwnerNotOnDisk, at, &[*host], what).about(*resource).into());
    }
    let (who, name) = (facts.process(*host, *process), facts.resource_name(*resource));
    let what = format!(
        "{who} was granted version {lver} of {name}, but neither its leader nor the block of host id {} names generation {} of it",
        instance.host_id, instance.generation
    );
    Err(Violation::new(Symptom::OwnerNotOnDisk, at, &[*host], what).about(*resource).into())
}
