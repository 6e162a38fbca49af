//! Interned values and remembered results. The threads of a search share each value behind a small id ([`Interner`]),
//! and each result under the hash of its key ([`Memo`]). A [`LocalCache`] keeps the recent results of one thread.
//!
//! The id of a value depends on which thread sees the value first. So ids never determine an order and never appear in
//! any output. The content hash of a value has 64 bits, is never zero, and is the same in every run.

#[doc(hidden)]
pub use crate::checker::released::intern::*;

pub use super::hash::{content_hash, mix};

use super::table::Table;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};

/// The number of values in the first segment of a [`ById`]. Each further segment is twice as large as the one
/// before.
const FIRST: u32 = 64;
/// More segments than 32-bit ids can fill.
const SEGMENTS: usize = 26;

type Segment<T> = OnceLock<Box<[OnceLock<T>]>>;

/// One value for each id, shared by the threads of a search. A value is set once, and reading it takes no lock.
pub(super) struct ById<T> {
    /// Arrays of values for consecutive ids. Each is allocated at its first use and never moves.
    segments: [Segment<T>; SEGMENTS],
}

impl<T> ById<T> {
    pub(super) fn new() -> ById<T> {
        ById { segments: std::array::from_fn(|_| OnceLock::new()) }
    }

    /// Returns the value of an id, and computes it if there is none yet.
    #[inline(always)]
    pub(super) fn get_or(&self, id: u32, compute: impl FnOnce() -> T) -> &T {
        match self.get(id) {
            Some(value) => value,
            None => self.set(id, compute),
        }
    }

    /// Returns the value of an id. `None` if it was not set yet.
    #[inline(always)]
    fn get(&self, id: u32) -> Option<&T> {
        let (segment, index) = segment_and_index(id);
        self.segments[segment].get()?[index].get()
    }

    /// Sets the value of an id unless it has one, and returns the value. Allocates the id's segment if necessary.
    #[cold]
    fn set(&self, id: u32, compute: impl FnOnce() -> T) -> &T {
        let (segment, index) = segment_and_index(id);
        let cells = self.segments[segment].get_or_init(|| (0..FIRST << segment).map(|_| OnceLock::new()).collect());
        cells[index].get_or_init(compute)
    }
}

/// Gives equal values equal ids. Looking up the value of an id takes no lock.
pub struct Interner<T> {
    /// The ids by content hash. If two values have the same hash, the second one is stored under the hash of the hash,
    /// and so on.
    ids: Table<u32>,
    /// Each value with its content hash.
    values: ById<(u64, T)>,
    /// The id for the next new value, which is also the number of values.
    next: AtomicU32,
}

impl<T: Eq + Hash> Default for Interner<T> {
    fn default() -> Self {
        Interner::new()
    }
}

impl<T: Eq + Hash> Interner<T> {
    pub fn new() -> Interner<T> {
        Interner { ids: Table::sparse(), values: ById::new(), next: AtomicU32::new(0) }
    }

    /// Returns the id of a value. A new value gets the next free id.
    pub fn id(&self, value: T) -> u32 {
        self.insert(content_hash(&value), value)
    }

    /// Returns the id of `derive(core)`, and calls `derive` only if that value is new. `core` is the data that
    /// identifies the value, and must have the same hash as the value. `has_core` checks whether a stored value was
    /// derived from `core`.
    pub(super) fn id_of_derived<C: Hash>(
        &self,
        core: C,
        has_core: impl FnOnce(&T, &C) -> bool,
        derive: impl FnOnce(C) -> T,
    ) -> u32 {
        let hash = content_hash(&core);
        match self.ids.get(hash) {
            Some(id) if has_core(self.get(id), &core) => id,
            _ => self.insert(hash, derive(core)),
        }
    }

    /// Returns the id of a value with this content hash, and stores the value if it is new. If another value has the
    /// same hash, tries the hash of the hash.
    fn insert(&self, hash: u64, value: T) -> u32 {
        let mut key = hash;
        let mut value = Some(value);
        loop {
            // The entry stays locked until the value is stored, so no other thread sees an id without its value.
            let mut new_id = None;
            let known_id = self.ids.insert_or(
                key,
                || {
                    let id = self.next.fetch_add(1, Ordering::Relaxed);
                    self.values.set(id, || (hash, value.take().expect("it goes into one cell")));
                    *new_id.insert(id)
                },
                |id| *id,
            );
            match (known_id, new_id) {
                (Some(id), _) if Some(self.get(id)) == value.as_ref() => return id,
                // Another value has this key.
                (Some(_), _) => key = mix(key),
                (None, id) => return id.expect("it was given"),
            }
        }
    }

    /// The value of an id, which must come from this interner.
    #[inline(always)]
    pub fn get(&self, id: u32) -> &T {
        &self.cell(id).1
    }

    /// The content hash of the value of an id. It is the same in every run.
    #[inline(always)]
    pub fn hash(&self, id: u32) -> u64 {
        self.cell(id).0
    }

    /// Returns the number of different values.
    pub fn len(&self) -> usize {
        self.next.load(Ordering::Relaxed) as usize
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the content hash and the value of an id.
    #[inline(always)]
    fn cell(&self, id: u32) -> &(u64, T) {
        self.values.get(id).expect("the id came from here")
    }
}

/// Returns where [`ById`] keeps an id: the number of its segment, and its index within the segment.
#[inline(always)]
fn segment_and_index(id: u32) -> (usize, usize) {
    // Segment n begins at id `(FIRST << n) - FIRST`. So after adding `FIRST`, the highest bit names the segment, and
    // the other bits are the index.
    let shifted = u64::from(id) + u64::from(FIRST);
    let top = shifted.ilog2();
    ((top - FIRST.ilog2()) as usize, (shifted ^ 1 << top) as usize)
}

/// Ids within a key. They are hashed as numbers, without the length that the hash of an array begins with.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Ids<const N: usize>(pub(super) [u32; N]);

impl<const N: usize> Hash for Ids<N> {
    /// Hashes the ids in pairs, each as one word.
    #[inline(always)]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let (pairs, rest) = self.0.as_chunks();
        for [high, low] in pairs {
            hasher.write_u64(u64::from(*high) << 32 | u64::from(*low));
        }
        for id in rest {
            hasher.write_u32(*id);
        }
    }
}

/// Results that have been computed before, shared by the threads of a search. A result must depend only on its key.
///
/// Like states, keys are identified by 64 bits of their content. [`collision_odds`](super::search::collision_odds)
/// gives the probability that two of them were mistaken for each other.
pub struct Memo<K, V> {
    /// The results, by the content hash of their keys. The keys themselves are not stored.
    known: Table<V>,
    keys: PhantomData<fn(&K)>,
}

impl<K: Hash, V: Copy + Default> Default for Memo<K, V> {
    fn default() -> Self {
        Memo::new()
    }
}

impl<K: Hash, V: Copy + Default> Memo<K, V> {
    pub fn new() -> Memo<K, V> {
        Memo { known: Table::sparse(), keys: PhantomData }
    }

    /// Returns the value of a key, and computes it if it is not known. Takes no lock while it computes, so two threads
    /// may compute the same value.
    #[inline]
    pub fn get_or(&self, key: K, compute: impl FnOnce(&K) -> V) -> V {
        self.by_fingerprint(content_hash(&key), || compute(&key))
    }

    /// Returns the value of a key like [`Memo::get_or`], but first looks in the thread's `cache` of recent results, and
    /// leaves the value there.
    #[inline]
    pub fn get_or_lately(&self, cache: &mut LocalCache<V>, key: K, compute: impl FnOnce(&K) -> V) -> V {
        let fingerprint = content_hash(&key);
        cache.by_fingerprint(fingerprint, || self.by_fingerprint(fingerprint, || compute(&key)))
    }

    /// Returns the value stored under a fingerprint. If there is none, computes and stores it.
    #[inline(never)]
    fn by_fingerprint(&self, fingerprint: u64, compute: impl FnOnce() -> V) -> V {
        if let Some(known) = self.known.get(fingerprint) {
            return known;
        }
        let value = compute();
        self.known.insert_or(fingerprint, || value, |_| ());
        value
    }

    /// Returns the number of remembered results.
    pub fn len(&self) -> usize {
        self.known.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the memory of the table of results.
    pub fn bytes(&self) -> u64 {
        self.known.bytes()
    }
}

/// One thread's cache of recent results. In front of a [`Memo`], it saves the access to the shared table.
pub struct LocalCache<V> {
    /// Fingerprints with their values. Fingerprint 0 marks a free slot. The number of slots is a power of two, or zero
    /// for a cache that keeps nothing.
    slots: Box<[(u64, V)]>,
}

impl<V: Copy + Default> LocalCache<V> {
    /// Creates a cache for 2^`bits` values.
    pub fn with_bits(bits: u32) -> LocalCache<V> {
        LocalCache { slots: vec![(0, V::default()); 1 << bits].into() }
    }

    /// Creates a cache that keeps nothing and allocates nothing, for a single lookup.
    pub fn nothing() -> LocalCache<V> {
        LocalCache { slots: Box::default() }
    }

    #[inline]
    pub(super) fn get_or(&mut self, key: &impl Hash, compute: impl FnOnce() -> V) -> V {
        self.by_fingerprint(content_hash(key), compute)
    }

    #[inline(always)]
    pub(super) fn get(&self, fingerprint: u64) -> Option<V> {
        self.slots.get(self.slot_of(fingerprint)).filter(|(known, _)| *known == fingerprint).map(|(_, value)| *value)
    }

    /// Returns the slot of a fingerprint. There are many more fingerprints than slots, so the low bits suffice. The
    /// shared table uses the high bits.
    #[inline(always)]
    fn slot_of(&self, fingerprint: u64) -> usize {
        fingerprint as usize & self.slots.len().wrapping_sub(1)
    }

    /// Returns the cached value of a fingerprint. If there is none, computes it and overwrites the slot.
    #[inline(always)]
    pub(super) fn by_fingerprint(&mut self, fingerprint: u64, compute: impl FnOnce() -> V) -> V {
        let at = self.slot_of(fingerprint);
        match self.slots.get_mut(at) {
            Some((known, value)) if *known == fingerprint => *value,
            // `None` for a cache without slots.
            slot => {
                let value = compute();
                if let Some(slot) = slot {
                    *slot = (fingerprint, value);
                }
                value
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST, Interner, Memo, segment_and_index};

    #[test]
    fn equal_values_get_equal_ids_and_ids_lead_back() {
        let names = Interner::new();
        let ids: Vec<u32> = (0..10_000).map(|n| names.id(format!("host {}", n % 5_000))).collect();
        assert_eq!(names.len(), 5_000);
        for (n, id) in ids.iter().enumerate() {
            assert_eq!(names.get(*id), &format!("host {}", n % 5_000));
            assert_eq!(*id, ids[n % 5_000]);
        }
    }

    #[test]
    fn segments_follow_each_other_without_a_gap() {
        let mut expected = (0, 0);
        for id in 0..FIRST * 15 {
            assert_eq!(segment_and_index(id), expected);
            expected.1 += 1;
            if expected.1 == (FIRST << expected.0) as usize {
                expected = (expected.0 + 1, 0);
            }
        }
    }

    #[test]
    fn threads_agree_about_ids() {
        let numbers = Interner::new();
        let seen = std::thread::scope(|scope| {
            let count = || (0..20_000_u32).map(|n| numbers.id(n * 7)).collect::<Vec<_>>();
            let threads = [scope.spawn(count), scope.spawn(count)];
            threads.map(|thread| thread.join().expect("it counts"))
        });
        assert_eq!(seen[0], seen[1]);
        assert_eq!(numbers.len(), 20_000);
    }

    #[test]
    fn what_is_known_is_not_worked_out_again() {
        let squares = Memo::new();
        assert_eq!(squares.get_or(7_u32, |n| n * n), 49);
        assert_eq!(squares.get_or(7, |_| unreachable!("it is known")), 49);
    }
}
