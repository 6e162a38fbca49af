//! Canonical numbers: makes states equal that differ only in values without influence on any decision.
//!
//! There are two steps:
//!
//! * *Local*, after each step of a host. Removes data that decides nothing, and shifts the host's times so that its
//!   clock shows its fixed second again. Ages beyond all limits become equal to the limit, except for their order.
//!   Wake-ups that are overdue are due now.
//! * *Global*, for a row of hosts and sectors. Renames stamps so that only their equality remains. Generations keep
//!   their exact distances from the smallest one that can still be written. Below that, they only keep their order. The
//!   generation under which a host joined is not kept there, because every later join has a larger one. The present
//!   version of the resource becomes 2, all earlier ones become 1, and the version for which a waiting acquire prepares
//!   becomes 3.
//!
//! Some values are never renamed: zero, 1 as a stamp, and 1 to 3 as a second. They mean "any value".
//!
//! A host's *fixed second* is the one that its clock shows in every canonical state. The *target* of a number is its
//! new value.

use super::changes::Forgettable;
use super::disk::Resource;
use super::host::{HostState, IoKind};
use super::setting::Setting;
use super::symmetry::{self, EXCHANGES};
use crate::checker::intern::Interner;
use crate::few::SortFew as _;
use lease_core::format::{Leader, Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Second, Stamp, Time};
use std::sync::OnceLock;

/// Means "any value".
pub(super) const SOME: u64 = 1;
/// Seconds up to this one are names for "long ago".
const LONG_AGO: u64 = 3;
/// The new value of the smallest generation that can still be written.
pub(super) const WRITABLE: u64 = 8;
/// The version of the resource in a canonical state, unless the resource was never owned.
pub(super) const PRESENT: u64 = 2;

/// A number in a part of a state that must be renamed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Number {
    /// The slot of the host id to which the stamp or generation belongs.
    pub(super) slot: u8,
    pub(super) kind: Kind,
    pub(super) value: u64,
}

/// What a [`Number`] is. Each kind has its own rule for renaming.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Kind {
    Stamp,
    Generation,
    /// A generation that may still be written to the delta lease of the slot.
    Writable,
    /// The largest generation under which the host has joined. The only question is whether a later one is larger.
    Joined,
}

/// A part of a state: an interned value, and the numbers in it. Equal numbers in different parts must be renamed
/// together.
#[derive(Debug)]
pub(super) struct Part<T> {
    pub(super) value: T,
    /// Each number once, in the order of the first visit.
    pub(super) numbers: Box<[Number]>,
    /// The hash of the value after each exchange of equal hosts, computed at its first use. See [`symmetry::hashes`].
    hashes: OnceLock<Option<[u64; EXCHANGES]>>,
}

impl<T: PartialEq> PartialEq for Part<T> {
    fn eq(&self, other: &Part<T>) -> bool {
        self.value == other.value
    }
}

impl<T: Eq> Eq for Part<T> {}

impl<T: std::hash::Hash> std::hash::Hash for Part<T> {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        self.value.hash(hasher);
    }
}

/// A value that can be part of a state.
pub(super) trait Renamed: Clone {
    /// Visits all numbers.
    fn visit(&mut self, host_or_slot: usize, setting: &Setting, numbers: &mut dyn Numbers);
    /// Visits the generations that can still be written to a delta lease. By default there are none.
    fn visit_writable(&mut self, _host_or_slot: usize, _setting: &Setting, _numbers: &mut dyn Numbers) {}
    /// Returns the largest generation under which a host has joined. `None` for a value that is no host.
    fn joined_generation(&mut self) -> Option<&mut Generation> {
        None
    }
}

impl Renamed for HostState {
    /// Visits all numbers of the host, except the generation under which it has joined.
    fn visit(&mut self, _host: usize, setting: &Setting, numbers: &mut dyn Numbers) {
        HostState::visit(self, setting.setup.disks[0].sector_size, numbers);
    }

    /// Visits the generations that the host may still write to its delta lease.
    fn visit_writable(&mut self, host: usize, setting: &Setting, numbers: &mut dyn Numbers) {
        let me = setting.layout.slots[setting.slot_of[host]];
        HostState::visit_writable(self, me, setting.setup.disks[0].sector_size, numbers);
    }

    fn joined_generation(&mut self) -> Option<&mut Generation> {
        Some(&mut self.joined_generation)
    }
}

impl Renamed for Sector {
    fn visit(&mut self, slot: usize, setting: &Setting, numbers: &mut dyn Numbers) {
        if let Some(host_id) = setting.layout.slots.get(slot) {
            self.visit_at(SectorKind::Delta(*host_id), numbers);
        }
    }

    /// Visits the generation of the delta lease in this slot, from which the next one follows.
    fn visit_writable(&mut self, slot: usize, setting: &Setting, numbers: &mut dyn Numbers) {
        if let (Some(host_id), Sector::Delta { lease, .. }) = (setting.layout.slots.get(slot), self) {
            // This includes a slot that was never acquired, because the next generation follows from this one as well.
            numbers.generation(*host_id, &mut lease.owner_generation);
        }
    }
}

impl Renamed for Resource {
    fn visit(&mut self, _host_or_slot: usize, setting: &Setting, numbers: &mut dyn Numbers) {
        Resource::visit(self, &setting.layout.slots, numbers);
    }
}

impl<T: Renamed> Part<T> {
    /// Wraps a value, and lists the numbers in it.
    pub(super) fn new(mut value: T, host_or_slot: usize, setting: &Setting) -> Part<T> {
        let mut list = Lister { setting, numbers: Vec::new(), writable: false };
        value.visit(host_or_slot, setting, &mut list);
        // A second pass lists the generations that can still be written.
        list.writable = true;
        value.visit_writable(host_or_slot, setting, &mut list);
        if let Some(generation) = value.joined_generation() {
            list.add_value(setting.layout.slots[setting.slot_of[host_or_slot]], Kind::Joined, generation.0);
        }
        Part { value, numbers: list.numbers.into(), hashes: OnceLock::new() }
    }

    /// Returns the hashes of this part after each exchange of equal hosts, for the reduction `symmetry`. Computes them
    /// only once. `None` if the hosts cannot be exchanged in this part.
    pub(super) fn hashes(&self, setting: &Setting) -> &Option<[u64; EXCHANGES]>
    where
        T: std::fmt::Debug,
    {
        self.hashes.get_or_init(|| symmetry::hashes(setting, &self.value))
    }

    /// Returns the value with its numbers renamed. `targets` has the new value for each of `numbers`, and `present` is
    /// the version of the resource.
    pub(super) fn renamed(&self, host_or_slot: usize, setting: &Setting, targets: &[u64], present: Lver) -> T {
        let mut value = self.value.clone();
        let mut renamer = Renamer { setting, numbers: &self.numbers, targets, present };
        value.visit(host_or_slot, setting, &mut renamer);
        if let Some(generation) = value.joined_generation() {
            let host = setting.layout.slots[setting.slot_of[host_or_slot]];
            generation.0 = renamer.target(host, Kind::Joined, generation.0).unwrap_or(generation.0);
        }
        value
    }
}

impl<T: Renamed + Eq + std::hash::Hash> Interner<Part<T>> {
    /// Returns the id of the part with this value.
    pub(super) fn part_id(&self, value: T, host_or_slot: usize, setting: &Setting) -> u32 {
        self.id_of_derived(value, |part, value| part.value == *value, |value| Part::new(value, host_or_slot, setting))
    }

    /// Returns the id of the part `id` after its numbers were renamed. The other arguments are those of
    /// [`Part::renamed`].
    pub(super) fn renamed(
        &self,
        id: u32,
        host_or_slot: usize,
        setting: &Setting,
        targets: &[u64],
        present: Lver,
    ) -> u32 {
        self.part_id(self.get(id).renamed(host_or_slot, setting, targets, present), host_or_slot, setting)
    }
}

/// Lists the numbers that must be renamed.
struct Lister<'a> {
    setting: &'a Setting,
    /// The numbers found so far, each once.
    numbers: Vec<Number>,
    /// Whether this is the second pass, which visits only the generations that can still be written.
    writable: bool,
}

impl Lister<'_> {
    /// Adds a number of this host id to the list, unless it is listed already. Ignores host ids that are not in use.
    fn add_value(&mut self, host: HostId, kind: Kind, value: u64) {
        let Some(slot) = self.setting.layout.slot(host) else { return };
        let number = Number { slot: slot as u8, kind, value };
        if !self.numbers.contains(&number) {
            self.numbers.push(number);
        }
    }
}

impl Numbers for Lister<'_> {
    /// Lists a stamp, unless it is free or means "any value".
    fn stamp(&mut self, by: HostId, stamp: &mut Stamp) {
        if stamp.0 > SOME && !self.writable {
            self.add_value(by, Kind::Stamp, stamp.0);
        }
    }

    /// Lists a generation: as writable in the second pass, and otherwise only if it is not 0.
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        match self.writable {
            true => self.add_value(of, Kind::Writable, generation.0),
            false if generation.0 > 0 => self.add_value(of, Kind::Generation, generation.0),
            false => {}
        }
    }
}

/// Replaces each listed number that it visits by its target.
struct Renamer<'a> {
    setting: &'a Setting,
    /// The numbers to replace.
    numbers: &'a [Number],
    /// The new value for each of `numbers`.
    targets: &'a [u64],
    /// The version of the resource before the renaming.
    present: Lver,
}

impl Renamer<'_> {
    /// Returns the new value of a number. `None` if it is not listed, and so keeps its value.
    fn target(&self, host: HostId, kind: Kind, value: u64) -> Option<u64> {
        let slot = self.setting.layout.slot(host)? as u8;
        let position = self.numbers.iter().position(|number| *number == Number { slot, kind, value })?;
        Some(self.targets[position])
    }
}

impl Numbers for Renamer<'_> {
    fn stamp(&mut self, by: HostId, stamp: &mut Stamp) {
        if let Some(target) = self.target(by, Kind::Stamp, stamp.0) {
            stamp.0 = target;
        }
    }

    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(target) = self.target(of, Kind::Generation, generation.0) {
            generation.0 = target;
        }
    }

    fn lver(&mut self, lver: &mut Lver) {
        *lver = canonical_version(*lver, self.present);
    }
}

/// Maps a version to 1 if it is before the `present` one, to 2 if it is the present one, and to 3 if it is the next. 0,
/// which means no version, stays.
fn canonical_version(lver: Lver, present: Lver) -> Lver {
    assert!(lver <= present.next(), "no ballot is further ahead than for the version after the leader's");
    match lver.0 {
        0 => Lver(0),
        _ if lver > present => Lver(PRESENT + 1),
        _ if lver == present => Lver(PRESENT),
        _ => Lver(PRESENT - 1),
    }
}

/// The maximum number of numbers in a state.
const NUMBERS: usize = 128;
/// The maximum number of different stamps in a slot.
const NAMES: usize = 16;

/// A list of at most `N` numbers that needs no allocation.
pub(super) struct Few<const N: usize> {
    items: [u64; N],
    /// How many of `items` are in use.
    count: usize,
}

impl<const N: usize> Few<N> {
    const fn new() -> Few<N> {
        Few { items: [0; N], count: 0 }
    }

    fn push(&mut self, number: u64) {
        self.items[self.count] = number;
        self.count += 1;
    }

    pub(super) fn all(&self) -> &[u64] {
        &self.items[..self.count]
    }
}

/// Returns the canonical value of each number of a state, in the order of `parts`, which has the numbers of each part.
/// The parts must always come in the same order. `now`: the second that each host's clock shows before its times are
/// shifted. It may differ from the host's fixed second.
pub(super) fn targets(setting: &Setting, parts: &[&[Number]], now: &[u64]) -> Few<NUMBERS> {
    let mut out = Few::new();
    let mut stamps_seen = [const { Few::<NAMES>::new() }; super::disk::SLOTS];
    let mut smallest_writable = [u64::MAX; super::disk::SLOTS];
    // Finds the smallest generation that can still be written to each slot.
    for part in parts {
        for number in *part {
            if number.kind == Kind::Writable {
                let smallest = &mut smallest_writable[usize::from(number.slot)];
                *smallest = number.value.min(*smallest);
            }
        }
    }
    for number in parts.iter().copied().flatten() {
        let slot = usize::from(number.slot);
        out.push(match number.kind {
            // A stamp of a host's present second may be written again, so it moves with that clock. The other stamps of
            // a slot are numbered in the order in which they appear, after the reserved values.
            Kind::Stamp => match now.iter().position(|clock_second| *clock_second == number.value) {
                Some(host) => setting.now(host).0,
                None => {
                    let seen = &mut stamps_seen[slot];
                    let position = seen.all().iter().position(|known| *known == number.value).unwrap_or_else(|| {
                        seen.push(number.value);
                        seen.all().len() - 1
                    });
                    position as u64 + SOME + 1
                }
            },
            // A later join has a generation that can still be written. It is larger than any smaller number, so these
            // need not be told apart.
            Kind::Joined => match (number.value, smallest_writable[slot]) {
                (joined, 0) => joined,
                (joined, smallest) if joined >= smallest => WRITABLE + (joined - smallest),
                _ => 0,
            },
            Kind::Generation | Kind::Writable => {
                let smallest = smallest_writable[slot];
                if smallest == 0 {
                    // The slot may never have been acquired. Its first generation will be 1, so the numbers must keep
                    // their values.
                    number.value
                } else if number.value >= smallest {
                    WRITABLE + (number.value - smallest)
                } else {
                    // An older generation keeps only its order. It goes as far below `WRITABLE` as there are different
                    // generations from this one up to the smallest that can still be written.
                    let mut between = Few::<{ WRITABLE as usize }>::new();
                    for other in parts.iter().copied().flatten() {
                        let is_between = (number.value..smallest).contains(&other.value);
                        if other.kind == Kind::Generation
                            && usize::from(other.slot) == slot
                            && is_between
                            && !between.all().contains(&other.value)
                        {
                            between.push(other.value);
                        }
                    }
                    let count = between.all().len();
                    assert!(count < WRITABLE as usize, "few generations below the smallest that can be written");
                    WRITABLE - count as u64
                }
            }
        });
    }
    out
}

/// Takes the local step: removes a host's data that decides nothing, and shifts its times to its fixed second. No other
/// host sees this data or these times. `clock_second`: the second that its clock shows.
pub(super) fn canonicalise_host(setting: &Setting, index: usize, host: &mut HostState, clock_second: Second) {
    let fixed = setting.now(index);
    let unit = setting.setup.disks[0].sector_size;
    // If generations only grow, no join can repeat one, so the last one need not be remembered.
    if !setting.generations_may_return {
        host.joined_generation = Generation(0);
    }
    if let Some(on) = &mut host.on {
        if let Some(engine) = &mut on.engine {
            if setting.plan.reductions.memory {
                for io in &mut on.ios {
                    // If the engine will ignore the answer, its content does not matter. A write may still land.
                    if !matches!(io.kind, IoKind::Write(_)) && !engine.heeds(io.slot, clock_second.start()) {
                        io.kind = IoKind::Lost;
                    }
                    // The time when a stamp reached the disk only matters for a client that uses a resource.
                    if !setting.leases && !matches!(io.kind, IoKind::Write(_)) {
                        io.issued = Second::NEVER;
                    }
                }
            }
            engine.forget(clock_second.start());
            if setting.plan.reductions.memory {
                // `false`: only for an owner that was seen alive. Whether a stamp is overtaken depends on other hosts.
                engine.forget_since_when(false);
                if setting.alike {
                    engine.forget_io_timeouts();
                }
            }
            // The first host of a role space never asks for a resource that another host owns.
            if setting.plan.role && index == 0 {
                engine.forget_others();
            }
            engine.visit_resources(&mut OfResource);
        }
        if !on.client.uses {
            on.landed = Second::NEVER;
        }
        if setting.plan.reductions.memory {
            on.wdmd.forget_hold(clock_second, setting.setup.hosts[index].wdmd);
        }
        on.wdmd.forget(clock_second, setting.setup.hosts[index].test_interval);
    }
    // First collects the ages beyond all limits, because they keep their order. Then shifts all times.
    let oldest = setting.oldest[index];
    let mut ages = Ages { clock_second, oldest, old: Vec::new() };
    host.visit(unit, &mut ages);
    ages.old.sort_few();
    ages.old.dedup();
    host.visit(unit, &mut Shift { clock_second, fixed, oldest, old: &ages.old });
}

/// Removes from a host's engine what `fading` marks: observations of other hosts, and a wait for an owner, that can no
/// longer affect a decision. Does nothing if the host has no daemon.
pub(super) fn apply_forgetting(setting: &Setting, host: &mut HostState, fading: Forgettable) {
    if let Some(engine) = host.on.as_mut().and_then(|on| on.engine.as_mut()) {
        fading.apply(setting, engine);
    }
}

/// Marks the leader as free, and removes the data that a free resource does not need. For a resource whose owner is
/// gone in the view of all hosts.
pub(super) fn free_resource(resource: &mut Resource) {
    if let Sector::Leader(leader) = &mut resource.leader {
        leader.timestamp = Stamp::FREE;
    }
    resource.forget();
}

/// Rewrites the resource to its canonical form, as the local step does for a host. It only matters whether the resource
/// is free, who owns it, and which host wrote that.
pub(super) fn canonicalise_resource(setting: &Setting, resource: &mut Resource) {
    resource.forget();
    if let Sector::Leader(leader) = &mut resource.leader
        && setting.plan.reductions.memory
        && leader.lver.0 == 0
    {
        // A resource that was never owned has the same effect as any free one.
        leader.lver = Lver(PRESENT);
    }
    // Reduces stamps and ballot numbers.
    resource.visit(&setting.layout.slots, &mut OfResource);
}

/// Collects the ages beyond all limits.
struct Ages {
    /// The second that the host's clock shows.
    clock_second: Second,
    /// The largest age, in seconds, whose exact value matters.
    oldest: u64,
    /// The ages above `oldest` found so far.
    old: Vec<u64>,
}

impl Numbers for Ages {
    /// Collects the age of a second if it is beyond all limits.
    fn second(&mut self, second: &mut Second) {
        let age = self.clock_second.since(*second);
        if second.0 > LONG_AGO && age > self.oldest {
            self.old.push(age);
        }
    }
}

/// Shifts the times of a host, so that its clock shows the `fixed` second instead of `clock_second`.
struct Shift<'a> {
    clock_second: Second,
    fixed: Second,
    /// The largest age, in seconds, whose exact value matters.
    oldest: u64,
    /// The ages beyond all limits, ascending. Only their order is kept.
    old: &'a [u64],
}

impl Numbers for Shift<'_> {
    /// Shifts a time, and rounds it to the tick in which it is due. An overdue time is due now.
    fn time(&mut self, time: &mut Time) {
        // A time later in this second belongs to the next tick.
        let later = time.second() == self.clock_second && *time > self.clock_second.start();
        let ahead = time.second().since(self.clock_second) + u64::from(later);
        *time = self.fixed.after(ahead).start();
    }

    /// Shifts a second. A second whose age is beyond all limits keeps only its order among such seconds.
    fn second(&mut self, second: &mut Second) {
        // These values are names, not times.
        if second.0 <= LONG_AGO {
            return;
        }
        if *second > self.clock_second {
            *second = self.fixed.after(second.since(self.clock_second));
            return;
        }
        let age = self.clock_second.since(*second);
        let age = match self.old.binary_search(&age) {
            Ok(rank) => self.oldest + 1 + rank as u64,
            Err(_) => age,
        };
        *second = Second(self.fixed.0 - age);
    }
}

/// Rewrites copies of leaders and blocks. Their stamps only show whether the resource is free, and their ballot numbers
/// only which host they belong to. This is possible because no ballot is in progress between two steps, and the next
/// one begins above all numbers on disk.
struct OfResource;

impl Numbers for OfResource {
    /// Reduces a stamp to whether it says "free".
    fn stamp(&mut self, _by: HostId, stamp: &mut Stamp) {
        if !stamp.is_free() {
            *stamp = Stamp(SOME);
        }
    }

    /// Reduces a ballot number to its host id.
    fn mbal(&mut self, mbal: &mut Mbal) {
        // The residue identifies the host. It also remains correct for an area with fewer host ids.
        if mbal.0 != 0 {
            mbal.0 %= STRIDE;
        }
    }
}

/// `max_hosts` of the areas in these spaces (512-byte sectors, 1 MiB).
const STRIDE: u64 = lease_core::format::Geometry::S512A1M.max_hosts();

/// Returns the version in the leader of the resource, or 0 if there is no resource.
pub(super) fn present_version(disk: &Resource) -> Lver {
    disk.leader().map_or(Lver(0), |leader: &Leader| leader.lver)
}
