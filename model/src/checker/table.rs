//! Hash tables with fingerprints, the 64-bit hashes of states or of other values, as keys. They store which states a
//! search has seen and from where it reached them, and the results of steps. A table consists of *shards*, each with
//! its own lock and its own array of slots.
//!
//! A fingerprint's home is the slot that corresponds to its share of the range of 64-bit numbers. The fingerprints are
//! sorted. Each is in its home, or in the nearest later slot that the order and the other entries allow. So a lookup
//! ends at the first fingerprint that is not lower, which keeps it fast even if 15 of 16 slots are full. A shard can
//! grow in place: its entries move to the end of the new memory, and from there to their new slots.
//!
//! There are only a few shards, so that each has memory pages of its own. Many small shards that moved while they grew
//! left holes in the heap that no other allocation could use.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The highest bits of a fingerprint select its shard. There are many more shards than threads, so two threads rarely
/// need the same one.
const SHARD_BITS: u32 = 6;
/// How many homes the smallest shard has when it receives its first fingerprint.
const FIRST: usize = 32;
/// Up to this many bytes, a shard allocates no more than it needs.
const SMALL: usize = 4 << 10;
/// From then on, a shard allocates at least this many bytes, even if it never needs them. Pages that are never touched
/// take no memory. An allocation of this size has pages of its own, so it can grow in place and be returned to the
/// system.
const LENT: usize = 160 << 10;

/// Maps fingerprints to values, for all threads of a search. All bits of a fingerprint must be well mixed. Zero is not
/// a fingerprint: it marks a free slot.
pub(super) struct Table<V> {
    shards: Box<[Shard<V>]>,
    /// The memory of all shards and their slots.
    bytes: AtomicU64,
    density: Density,
}

/// How a table trades memory for speed.
#[derive(Clone, Copy)]
struct Density {
    /// A shard is full when this many of 16 homes are taken.
    sixteenths: usize,
    /// A full shard grows by 1/`growth` of its size.
    growth: usize,
}

const DENSE: Density = Density { sixteenths: 15, growth: 8 };
const SPARSE: Density = Density { sixteenths: 12, growth: 2 };

/// Each shard has a cache line of its own, so that two locks never share one.
#[derive(Default)]
#[repr(align(64))]
struct Shard<V>(Mutex<Slots<V>>);

/// A fingerprint and its value. The fingerprint is split into halves, so that the alignment of `u64` does not enlarge a
/// slot with a small value.
#[derive(Clone, Copy, Default)]
struct Slot<V> {
    /// The high and the low half of the fingerprint. Both are zero in a free slot.
    halves: [u32; 2],
    value: V,
}

/// The slots of a shard: first the homes, then as many more as the last entries need.
#[derive(Default)]
struct Slots<V> {
    slots: Vec<Slot<V>>,
    /// How many slots, from the first on, can be the home of a fingerprint. 0 until the first insertion.
    homes: usize,
    /// How many slots contain a fingerprint.
    taken: usize,
}

impl<V: Copy + Default> Table<V> {
    /// Creates a table that takes little memory.
    pub(super) fn new() -> Table<V> {
        Table::with_density(DENSE)
    }

    /// Creates a table that takes about 1.5 times the memory of one from [`Table::new`], but is faster: most of its
    /// lookups read only one cache line.
    pub(super) fn sparse() -> Table<V> {
        Table::with_density(SPARSE)
    }

    /// Creates an empty table. Its shards get their slots when they receive their first fingerprint.
    fn with_density(density: Density) -> Table<V> {
        let shards = (0..1 << SHARD_BITS).map(|_| Shard::default()).collect::<Box<[Shard<V>]>>();
        let bytes = AtomicU64::new(size_of_val(&*shards) as u64);
        Table { shards, bytes, density }
    }

    /// Inserts a fingerprint with this value. Other threads never see the fingerprint without its value. If the
    /// fingerprint is already known, calls `if_known` with its present value instead, and returns the result. Returns
    /// `None` if the fingerprint was new. Grows a shard that is full.
    #[inline]
    pub(super) fn insert_or<T>(
        &self,
        fingerprint: u64,
        value: impl FnOnce() -> V,
        if_known: impl FnOnce(&mut V) -> T,
    ) -> Option<T> {
        let number = shard_number(fingerprint);
        let mut shard = lock(&self.shards[number]);
        let mut at = shard.find(fingerprint);
        if let Some(slot) = shard.slots.get_mut(at).filter(|slot| slot.fingerprint() == fingerprint) {
            return Some(if_known(&mut slot.value));
        }
        if shard.taken * 16 >= shard.homes * self.density.sixteenths {
            let bytes = shard.grow(number, self.density.growth);
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
            at = shard.find(fingerprint);
        }
        let bytes = shard.insert(at, Slot::new(fingerprint, value()));
        if bytes != 0 {
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
        }
        None
    }

    /// Returns the value of a fingerprint, or `None` if the fingerprint was never inserted.
    #[inline]
    pub(super) fn get(&self, fingerprint: u64) -> Option<V> {
        let shard = lock(&self.shards[shard_number(fingerprint)]);
        let slot = shard.slots.get(shard.find(fingerprint))?;
        (slot.fingerprint() == fingerprint).then_some(slot.value)
    }

    /// Returns all fingerprints in the table whose upper 32 bits are `high`.
    pub(super) fn beginning_with(&self, high: u32) -> Vec<u64> {
        let (first, last) = (u64::from(high) << 32, u64::from(high) << 32 | u64::from(u32::MAX));
        let shard = lock(&self.shards[shard_number(first)]);
        // These fingerprints may have different homes, with free slots (fingerprint 0) between them.
        let (from, to) = (shard.find(first), shard.find(last));
        let found = shard.slots.iter().take(to + 1).skip(from).map(Slot::fingerprint);
        found.filter(|found| *found != 0 && found >> 32 == u64::from(high)).collect()
    }

    /// Memory in use, including free slots.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    pub(super) fn len(&self) -> usize {
        self.shards.iter().map(|shard| lock(shard).taken).sum()
    }
}

/// Locks a shard. Ignores a poisoned lock: no code panics while it holds this lock and has changed only a part of the
/// data.
fn lock<V>(shard: &Shard<V>) -> MutexGuard<'_, Slots<V>> {
    shard.0.lock().unwrap_or_else(PoisonError::into_inner)
}

const fn shard_number(fingerprint: u64) -> usize {
    (fingerprint >> (u64::BITS - SHARD_BITS)) as usize
}

impl<V> Slot<V> {
    const fn new(fingerprint: u64, value: V) -> Slot<V> {
        Slot { halves: [(fingerprint >> 32) as u32, fingerprint as u32], value }
    }

    /// Joins the halves of the fingerprint. Zero: the slot is free.
    #[inline]
    const fn fingerprint(&self) -> u64 {
        (self.halves[0] as u64) << 32 | self.halves[1] as u64
    }
}

impl<V: Copy + Default> Slots<V> {
    /// Returns the first slot in which a fingerprint may be: the bits after the shard's, scaled to the number of homes.
    #[inline]
    fn home(&self, fingerprint: u64) -> usize {
        ((u128::from(fingerprint << SHARD_BITS) * self.homes as u128) >> 64) as usize
    }

    /// Returns the index of the slot that contains a fingerprint, or else of the slot where it belongs: the first one
    /// from its home on that is free or contains a higher fingerprint. That may be the index after the last slot.
    #[inline]
    fn find(&self, fingerprint: u64) -> usize {
        let home = self.home(fingerprint);
        // The range begins at 1, because 0 marks a free slot.
        let below = |slot: &&Slot<V>| (1..fingerprint).contains(&slot.fingerprint());
        home + self.slots.get(home..).map_or(0, |slots| slots.iter().take_while(below).count())
    }

    /// Inserts a slot at `at`, and moves the slots up to the next free one by one place. Returns by how many bytes the
    /// shard has grown.
    fn insert(&mut self, at: usize, slot: Slot<V>) -> u64 {
        let mut bytes = 0;
        let run = self.slots[at..].iter().take_while(|slot| slot.fingerprint() != 0).count();
        // No free slot follows, so one is appended.
        if at + run == self.slots.len() {
            bytes = self.lengthen(1);
        }
        self.slots.copy_within(at..at + run, at + 1);
        self.slots[at] = slot;
        self.taken += 1;
        bytes
    }

    /// Adds free slots at the end. Returns their size in bytes.
    fn lengthen(&mut self, by: usize) -> u64 {
        let (length, slot_bytes) = (self.slots.len() + by, size_of::<Slot<V>>());
        if length > self.slots.capacity() {
            // See `SMALL` and `LENT` for why a larger shard reserves more than it needs.
            let capacity = if length * slot_bytes < SMALL { length } else { length.max(LENT / slot_bytes) };
            // A vector would double its capacity instead.
            self.slots.reserve_exact(capacity - self.slots.len());
        }
        self.slots.resize(length, Slot::default());
        (by * slot_bytes) as u64
    }

    /// Gives a shard 1/`growth` more homes, and moves its entries to their new slots. Returns by how many bytes it has
    /// grown. The first size depends on the shard's `number`, so that the shards do not all grow at the same time.
    #[cold]
    fn grow(&mut self, number: usize, growth: usize) -> u64 {
        self.homes = match self.homes {
            0 => FIRST + ((FIRST / growth * number) >> SHARD_BITS),
            homes => homes + homes / growth,
        };
        let old_length = self.slots.len();
        // The slots that are now after the last home will be before it.
        let mut bytes = self.lengthen(self.homes.saturating_sub(old_length));
        // First moves all entries to the end. From there, each moves to its new place without overwriting the entries
        // that still have to move.
        let mut from = self.slots.len();
        for at in (0..old_length).rev() {
            if self.slots[at].fingerprint() != 0 {
                from -= 1;
                self.slots[from] = self.slots[at];
            }
        }
        self.slots[..from].fill(Slot::default());
        // Then moves each entry, in order, to its home or to the first free slot after it.
        let mut first_free = 0;
        while from < self.slots.len() {
            let slot = std::mem::take(&mut self.slots[from]);
            let to = self.home(slot.fingerprint()).max(first_free);
            // The new place lies among the entries that still have to move. They make way, into new slots at the end.
            if to > from {
                let (end, more) = (self.slots.len(), to - from);
                bytes += self.lengthen(more);
                self.slots.copy_within(from + 1..end, to + 1);
                self.slots[from + 1..=to].fill(Slot::default());
                from = to;
            }
            self.slots[to] = slot;
            first_free = to + 1;
            from += 1;
        }
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::Table;
    use crate::checker::intern::mix;

    fn insert(table: &Table<u32>, n: u64, value: u32) -> bool {
        table.insert_or(mix(n), || value, |_| ()).is_none()
    }

    #[test]
    fn what_was_seen_is_known_with_its_value_however_the_table_grew() {
        let table = Table::new();
        for n in 1..=200_000_u32 {
            assert!(insert(&table, n.into(), n / 2), "{n} is new");
        }
        for n in 1..=200_000_u32 {
            assert!(!insert(&table, n.into(), 7), "{n} is known");
            assert_eq!(table.get(mix(n.into())), Some(n / 2));
            assert!(table.beginning_with((mix(n.into()) >> 32) as u32).contains(&mix(n.into())));
        }
        assert_eq!(table.get(mix(200_001)), None);
        assert_eq!(table.len(), 200_000);
    }

    #[test]
    fn fingerprints_that_are_not_mixed_only_take_longer() {
        let spread = |n: u64| [n, u64::MAX - n, n << 32 | 1, n << 58 | n];
        let table = Table::new();
        let mut all = (1..=2_000).flat_map(spread).collect::<Vec<_>>();
        all.sort_unstable_by_key(|n| mix(*n));
        all.dedup();
        for n in &all {
            assert_eq!(table.insert_or(*n, || *n as u32, |_| ()), None);
        }
        assert!(all.iter().all(|n| table.get(*n) == Some(*n as u32)));
        assert_eq!(table.len(), all.len());
        assert_eq!(table.beginning_with(0), (1..=2_000).collect::<Vec<_>>());
        assert_eq!(table.beginning_with(7), [7 << 32 | 1]);
        assert!(table.beginning_with(2_001).is_empty());
    }

    #[test]
    fn what_is_met_again_may_change() {
        let table = Table::new();
        assert_eq!(table.insert_or(9, || 3, |_| ()), None);
        assert_eq!(table.insert_or(9, || 0, |value| std::mem::replace(value, 4)), Some(3));
        assert_eq!(table.get(9), Some(4));
    }

    #[test]
    fn a_state_never_costs_more_than_16_bytes() {
        let table = Table::new();
        for n in 1..=1_500_000_u64 {
            insert(&table, n, 0);
            let settled = n > 100_000 && n % 1_000 == 0;
            assert!(!settled || table.bytes() < n * 16, "{} bytes for {n} states", table.bytes());
        }
    }

    #[test]
    fn of_two_threads_one_is_first() {
        let table = Table::new();
        let firsts: usize = std::thread::scope(|scope| {
            let count = || (1..=100_000).filter(|n| insert(&table, *n, 0)).count();
            let threads = [scope.spawn(count), scope.spawn(count)];
            threads.map(|thread| thread.join().expect("it counts")).iter().sum()
        });
        assert_eq!(firsts, 100_000);
    }
}
