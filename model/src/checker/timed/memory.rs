//! Removes what hosts remember of each other when it can no longer affect a decision.
//!
//! A host that reads the area remembers each record, and when it saw the record. Whether the host will ever need that
//! depends on the other hosts, not only on itself. There are three cases:
//!
//! * *Overtaken*: the host can never read the same stamp again. It is neither on disk, nor in a write in flight, nor in
//!   an image that the host has not evaluated yet, and the clock of its writer has advanced. The host will find another
//!   stamp and conclude that the owner is alive, whenever it saw the old one.
//! * *Over*: the instance that the host saw does not own the resource, and never will.
//! * *Another leader*: an acquire waits for the owner that a leader names, but that leader has been replaced. The
//!   acquire starts again as soon as it reads the new one.
//!
//! A host's [`Memory`] has what it saw and may still write, and its summary has the id of that memory.

use super::canon;
use super::changes::{Forgettable, Removal, WaitFades};
use super::machine::situations;
use super::remembered::{Memories, Memory};
use super::setting::HOSTS;
use super::summary::{Outline, Scratch, Summaries};
use super::{State, Timed};
use lease_core::format::Sector;
use lease_core::numbers::{Generation, Stamp};
use std::sync::atomic::Ordering;

impl Timed {
    /// Whether hosts forget anything about each other in this space: it has a resource, and the reduction `memory` is
    /// on.
    #[inline]
    pub(super) fn forgets(&self) -> bool {
        self.setting.leases && self.setting.plan.reductions.memory
    }

    /// Removes from the memory of every host what can no longer affect a decision, and updates the ids in `state` and
    /// the summaries in `hosts`. Must run before numbers are renamed. First frees a resource whose owner is gone.
    pub(super) fn forget_irrelevant<'a>(
        &'a self,
        state: &mut State,
        hosts: &mut Summaries<'a>,
        clock_seconds: &[u64; HOSTS],
        scratch: &mut Scratch,
    ) {
        let mut look_up = |state: &State, hosts: &Summaries<'_>| {
            let outline = Outline::new(state, clock_seconds, |index| hosts[index].memory);
            scratch.removals.get_or(&outline, || self.removal_for(state, hosts, clock_seconds))
        };
        let mut removal = look_up(state, hosts);
        if let Some(freed) = removal.freed {
            // No engine will see this owner leave, so the situation is noted here.
            if self.reached.load(Ordering::Relaxed) & situations::OWNER_LEFT == 0 {
                self.reached.fetch_or(situations::OWNER_LEFT, Ordering::Relaxed);
            }
            state.resource = freed;
            removal = look_up(state, hosts);
        }
        for index in 0..self.hosts() {
            let (id, forgettable) = (state.hosts[index], removal.hosts[index]);
            if forgettable == Forgettable::default() {
                continue;
            }
            state.hosts[index] = self.faded.get_or_lately(&mut scratch.faded, (index as u8, id, forgettable), |_| {
                let mut host = self.host(state, index).clone();
                canon::apply_forgetting(&self.setting, &mut host, forgettable);
                self.intern_host(host, index)
            });
            // The host's memory has changed, so the removal for the remaining hosts is looked up again.
            if state.hosts[index] != id {
                hosts[index] = self.summary(state, index);
                removal = look_up(state, hosts);
            }
        }
    }

    /// Determines what to remove from a row. Must read nothing of the hosts except their memories. The result also has
    /// the freed resource, if its owner is gone.
    fn removal_for(&self, state: &State, hosts: &Summaries<'_>, clock_seconds: &[u64]) -> Removal {
        let memories: Memories<'_> =
            std::array::from_fn(|index| (index < self.hosts()).then(|| self.memories.get(hosts[index].memory)));
        let freed = self.owner_is_gone(state, &memories).then(|| {
            let mut resource = self.resource(state).clone();
            canon::free_resource(&mut resource);
            self.resources.part_id(resource, 0, &self.setting)
        });
        Removal { freed, hosts: std::array::from_fn(|index| self.forgettable(state, index, clock_seconds, &memories)) }
    }

    /// Whether every host that reads the resource will find that its owner has left or joined again, now and for ever.
    /// So there must be no write in flight that could restore the owner's record.
    fn owner_is_gone(&self, state: &State, memories: &Memories<'_>) -> bool {
        let leader = self.resource(state).leader().expect("there is a resource");
        let Some(slot) = self.setting.layout.slot(leader.owner_id) else { return false };
        let Sector::Delta { lease, .. } = self.lease(state, slot) else { return false };
        let has_left_or_rejoined = lease.owner_generation > leader.owner_generation
            || lease.owner_generation == leader.owner_generation && lease.timestamp.is_free();
        // A host is past the owner if it writes only later generations, and does not act under the owner's.
        let is_past_owner = |memory: &Memory| {
            memory.writes.is_none_or(|written| written > leader.owner_generation)
                && memory.life != Some(leader.owner_generation)
        };
        let mut hosts_of_slot = memories.iter().zip(&self.setting.slot_of).filter(|(_, of)| **of == slot);
        !leader.timestamp.is_free()
            && has_left_or_rejoined
            && !self.setting.generations_may_return
            && hosts_of_slot.all(|(memory, _)| memory.is_none_or(is_past_owner))
    }

    /// Determines what to remove from the memory of one host: which records that it saw are *over* or *overtaken*, and
    /// whether its wait for an owner has an *overtaken* stamp or *another leader*. The module's comment defines these
    /// cases.
    fn forgettable(&self, state: &State, index: usize, clock_seconds: &[u64], memories: &Memories<'_>) -> Forgettable {
        let Some(memory) = memories[index] else { return Forgettable::default() };
        let leader = self.resource(state).leader().expect("there is a resource");
        let mut forgettable = Forgettable::default();
        for (slot, seen) in memory.seen.iter().enumerate() {
            let Some((generation, stamp)) = *seen else { continue };
            let is_owner = !leader.timestamp.is_free()
                && leader.owner_id == self.setting.layout.slots[slot]
                && leader.owner_generation == generation;
            let may_own = |host: usize| {
                self.setting.slot_of[host] == slot
                    && memories[host].is_some_and(|memory| memory.life == Some(generation))
            };
            let over = !is_owner && !self.setting.generations_may_return && !(0..self.hosts()).any(may_own);
            forgettable.over |= u8::from(over) << slot;
            let overtaken = match stamp.is_free() {
                // A free record stays free until the next instance begins.
                true => over && self.has_later_generation(state, slot, generation, memories),
                false => self.is_overtaken(state, memory, (slot, stamp), clock_seconds, memories),
            };
            forgettable.overtaken |= u8::from(overtaken) << slot;
        }
        if let Some(wait) = memory.waits {
            let leader_was_replaced = leader.timestamp.is_free() || leader.lver != wait.lver;
            if leader_was_replaced {
                forgettable.wait = WaitFades::AnotherLeader;
            } else if !wait.stamp.is_free()
                && self.is_overtaken(state, memory, (wait.slot, wait.stamp), clock_seconds, memories)
            {
                forgettable.wait = WaitFades::Overtaken;
            }
        }
        forgettable
    }

    /// Whether the host with this `memory` can never again read a stamp that it saw in a slot.
    fn is_overtaken(
        &self,
        state: &State,
        memory: &Memory,
        (slot, stamp): (usize, Stamp),
        clock_seconds: &[u64],
        memories: &Memories<'_>,
    ) -> bool {
        let is_on_disk = matches!(self.lease(state, slot), Sector::Delta { lease, .. } if lease.timestamp == stamp);
        let is_present_second =
            (0..self.hosts()).any(|host| self.setting.slot_of[host] == slot && clock_seconds[host] == stamp.0);
        let known = (slot, stamp);
        let may_be_written = || memories.iter().flatten().any(|memory| memory.unwritten.contains(&known));
        !is_on_disk && !is_present_second && !memory.unread.contains(&known) && !may_be_written()
    }

    /// Whether the record in a slot, and every write that may still land there, has a generation above `generation`.
    fn has_later_generation(
        &self,
        state: &State,
        slot: usize,
        generation: Generation,
        memories: &Memories<'_>,
    ) -> bool {
        matches!(self.lease(state, slot), Sector::Delta { lease, .. } if lease.owner_generation > generation)
            && (0..self.hosts())
                .filter(|host| self.setting.slot_of[*host] == slot)
                .all(|host| memories[host].is_none_or(|memory| memory.writes.is_none_or(|of| of > generation)))
    }
}
