//! Makes rows canonical. The stamps, generations and versions in their parts are renamed to small values. Equal numbers
//! in different parts are renamed together.

use super::canon::{self, Number};
use super::changes::Renaming;
use super::disk::SLOTS;
use super::setting::HOSTS;
use super::summary::{Outline, Scratch, Summaries};
use super::symmetry;
use super::{State, Timed, ViolationKind};
use crate::checker::intern::{LocalCache, content_hash};
use crate::history::Property;
use lease_core::numbers::Lver;

/// The new values of the numbers of a part, and the present version of the resource.
pub(super) type Targets = (Box<[u64]>, Lver);

/// A part of a row.
#[derive(Clone, Copy, Hash)]
pub(super) enum Column {
    /// The host with this index.
    Host(u8),
    /// The delta lease in this slot.
    Lease(u8),
    Resource,
}

impl Timed {
    /// Returns the second that each host's clock shows in a canonical state. 0 for a host that the setup does not have.
    #[inline]
    pub(super) fn fixed_seconds(&self) -> [u64; HOSTS] {
        std::array::from_fn(|host| if host < self.hosts() { self.setting.now(host).0 } else { 0 })
    }

    /// Returns the canonical state of a row. Its stamps are compared with `clock_seconds`.
    /// The hosts first forget what no longer matters. Then all numbers are renamed, and [`Timed::finish_row`] completes
    /// the state.
    pub(super) fn canonical(&self, mut state: State, clock_seconds: &[u64; HOSTS], scratch: &mut Scratch) -> State {
        let mut hosts = self.summaries(&state);
        if self.forgets() {
            self.forget_irrelevant(&mut state, &mut hosts, clock_seconds, scratch);
        }
        let outline = Outline::new(&state, clock_seconds, |index| hosts[index].numbers);
        let renaming =
            scratch.renamings.get_or(&outline, || self.renaming(&state, &hosts, clock_seconds, &mut scratch.renamed));
        (state.leases, state.resource) = (renaming.leases, renaming.resource);
        for (index, targets) in renaming.hosts.iter().enumerate() {
            if let Some(targets) = *targets {
                state.hosts[index] =
                    self.rename(Column::Host(index as u8), state.hosts[index], targets, &mut scratch.renamed);
                hosts[index] = self.summary(&state, index);
            }
        }
        self.finish_row(state, &hosts, renaming.disk)
    }

    /// Determines how to rename a row. Must read nothing of the hosts except their numbers. Renames the sectors at
    /// once. For each host, only returns the new values of its numbers, because many hosts share one result.
    #[inline(never)]
    fn renaming(
        &self,
        state: &State,
        summaries: &Summaries<'_>,
        clock_seconds: &[u64; HOSTS],
        cache: &mut LocalCache<u32>,
    ) -> Renaming {
        let setting = &self.setting;
        let (hosts, slots) = (self.hosts(), setting.layout.slots.len());
        // The numbers of each part: the delta leases, then the hosts, then the resource.
        let mut parts: [&[Number]; HOSTS + SLOTS + 1] = [&[]; HOSTS + SLOTS + 1];
        for (slot, part) in parts.iter_mut().take(slots).enumerate() {
            *part = &self.leases[slot].get(state.leases[slot]).numbers;
        }
        for (host, part) in parts[SLOTS..].iter_mut().take(hosts).enumerate() {
            *part = self.numbers.get(summaries[host].numbers);
        }
        parts[SLOTS + HOSTS] = &self.resources.get(state.resource).numbers;
        let present = canon::present_version(&self.resources.get(state.resource).value);
        let targets = canon::targets(setting, &parts, &clock_seconds[..hosts]);
        let mut rest = targets.all();
        // Returns the id of a part's targets, or `None` if the part stays as it is. Call this for the parts in their
        // order. Slots and hosts that do not exist have no numbers, and can be skipped.
        let mut targets_of = |part: usize| {
            let (own, others) = rest.split_at(parts[part].len());
            rest = others;
            // Versions stay if the present one is 0 or canonical already. Delta leases contain none.
            let same_version = present.0 == 0 || present.0 == canon::PRESENT || part < SLOTS;
            let same = same_version && parts[part].iter().zip(own).all(|(number, target)| number.value == *target);
            (!same).then(|| self.targets.id((own.into(), present)))
        };
        let mut renaming = Renaming { leases: state.leases, resource: state.resource, disk: 0, hosts: [None; HOSTS] };
        for (slot, id) in renaming.leases.iter_mut().take(slots).enumerate() {
            if let Some(targets) = targets_of(slot) {
                *id = self.rename(Column::Lease(slot as u8), *id, targets, cache);
            }
        }
        for (host, targets) in renaming.hosts.iter_mut().take(hosts).enumerate() {
            *targets = targets_of(SLOTS + host);
        }
        if let Some(targets) = targets_of(SLOTS + HOSTS) {
            renaming.resource = self.rename(Column::Resource, state.resource, targets, cache);
        }
        Renaming { disk: self.disk_hash(&renaming.leases, renaming.resource), ..renaming }
    }

    /// Returns the content hash of the sectors with these ids.
    pub(super) fn disk_hash(&self, leases: &[u32; SLOTS], resource: u32) -> u64 {
        let mut hashes = [0; SLOTS];
        for (slot, hash) in hashes.iter_mut().enumerate().take(self.setting.layout.slots.len()) {
            *hash = self.leases[slot].hash(leases[slot]);
        }
        content_hash(&(hashes, self.resources.hash(resource)))
    }

    /// Renames the numbers in one part, and returns the new id. `targets` is the id of [`Targets`].
    fn rename(&self, column: Column, id: u32, targets: u32, cache: &mut LocalCache<u32>) -> u32 {
        self.renamed.get_or_lately(cache, (id, targets, column), |_| {
            let (setting, (targets, present)) = (&self.setting, self.targets.get(targets));
            match column {
                Column::Host(at) => self.intern_host(
                    self.hosts[usize::from(at)].get(id).renamed(at.into(), setting, targets, *present),
                    at.into(),
                ),
                Column::Lease(at) => self.leases[usize::from(at)].renamed(id, at.into(), setting, targets, *present),
                Column::Resource => self.resources.renamed(id, 0, setting, targets, *present),
            }
        })
    }

    /// Completes a row: sets the round, the owners, the violation if there is one, and the fingerprint. `disk`: the
    /// content hash of its sectors.
    pub(super) fn finish_row(&self, mut state: State, hosts: &Summaries<'_>, disk: u64) -> State {
        let (mut ticking, mut owned_slots, mut misses_deadline, mut host_id_owned_twice) = (0, 0, false, false);
        state.owners = 0;
        for (index, (host, slot)) in hosts.iter().zip(&self.setting.slot_of).enumerate() {
            ticking |= u8::from(host.ticks) << index;
            state.owners |= u8::from(if self.setting.leases { host.uses } else { host.believes }) << index;
            misses_deadline |= host.late;
            let owned = u8::from(host.believes) << slot;
            host_id_owned_twice |= owned_slots & owned != 0;
            owned_slots |= owned;
        }
        // A new round begins when all hosts on which time passes have ticked.
        state.ticked &= ticking;
        if state.ticked == ticking {
            state.ticked = 0;
        }
        if state.finding == ViolationKind::Nothing {
            let counts = |property| crate::checker::counts(self.only, property);
            state.finding = if self.setting.leases && state.owners.count_ones() > 1 && counts(Property::Exclusion) {
                ViolationKind::Violated(Property::Exclusion)
            } else if host_id_owned_twice && counts(Property::HostId) {
                ViolationKind::Violated(Property::HostId)
            } else if misses_deadline && counts(Property::Deadline) {
                ViolationKind::Violated(Property::Deadline)
            } else {
                ViolationKind::Nothing
            };
        }
        state.print = self.compute_fingerprint(&state, hosts, disk);
        state
    }

    /// Returns the fingerprint of a row. It is the same for all states that differ only by an exchange of equal hosts.
    /// `disk`: the content hash of its sectors.
    #[inline(always)]
    fn compute_fingerprint(&self, state: &State, [a, b, c]: &Summaries<'_>, disk: u64) -> u64 {
        // The finding has the low byte, and `ticked` the next. The hash of a panic's message lies above both.
        let finding_code = match state.finding {
            ViolationKind::Nothing => 0,
            ViolationKind::Violated(property) => 1 + property as u64,
            ViolationKind::Panicked(message) => self.messages.hash(message) << 16 | 0xff,
        };
        let symmetric =
            if self.setting.exchanges.len() > 1 { self.symmetric_fingerprint(state, finding_code) } else { None };
        symmetric.unwrap_or_else(|| {
            content_hash(&(u64::from(state.ticked) << 8 | finding_code, a.hash, b.hash, c.hash, disk))
        })
    }

    /// Returns the smallest fingerprint among all exchanges of equal hosts, or `None` if a part cannot be exchanged.
    /// `finding_code` stands for the state's violation or panic.
    fn symmetric_fingerprint(&self, state: &State, finding_code: u64) -> Option<u64> {
        let (setting, hosts) = (&self.setting, self.hosts());
        let fingerprint_of = |ticked: u8, parts: &[u64; 2 * HOSTS + 1]| {
            let [a, b, c, d, e, f, g] = *parts;
            content_hash(&(u64::from(ticked) << 8 | finding_code, a, b, c, d, e, f, g))
        };
        // For each part, its hash after each exchange: the hosts, then their delta leases, then the resource.
        let mut part_hashes = [None; 2 * HOSTS + 1];
        for host in 0..hosts {
            let slot = setting.slot_of[host];
            part_hashes[host] = self.hosts[host].get(state.hosts[host]).hashes(setting).as_ref();
            part_hashes[HOSTS + host] = self.leases[slot].get(state.leases[slot]).hashes(setting).as_ref();
        }
        let resource = self.resources.get(state.resource);
        // The blocks are ordered by host id, and an exchange does not reorder them.
        if resource.value.has_blocks()
            || (0..hosts).any(|host| part_hashes[host].is_none() || part_hashes[HOSTS + host].is_none())
        {
            return None;
        }
        part_hashes[2 * HOSTS] = resource.hashes(setting).as_ref();
        let prints = setting.exchanges.iter().enumerate().map(|(at, exchange)| {
            // Puts the hashes of each host and of its delta lease into the place that the exchange gives the host.
            let mut placed = [0; 2 * HOSTS + 1];
            for host in 0..hosts {
                placed[exchange[host]] = part_hashes[host].map_or(0, |hashes| hashes[at]);
                placed[HOSTS + exchange[host]] = part_hashes[HOSTS + host].map_or(0, |hashes| hashes[at]);
            }
            placed[2 * HOSTS] = part_hashes[2 * HOSTS].map_or(0, |hashes| hashes[at]);
            fingerprint_of(symmetry::moved(state.ticked, exchange), &placed)
        });
        prints.min()
    }
}
