//! The event queue of a run, ordered by time.
//!
//! An [`Entry`] holds something to do. It is created once, and can then be scheduled, cancelled and scheduled again.
//! Its `Slot` stores its content and its time. The *tie* is a number that orders entries of equal time.
//!
//! Most entries are of two kinds. Steps of I/Os are due at once, so they wait in a short sorted list. Timeouts are
//! postponed or cancelled long before they are due, so the heap keeps their *elements* at the old place, and moves an
//! element only when it reaches the top.

use model::Instant;

/// An entry of the queue. Its number is reused after [`EventQueue::remove`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Entry(u32);

/// Entries in the order of their times. Of two entries with equal times, the entry with the smaller tie comes first.
#[derive(Clone, Debug)]
pub(crate) struct EventQueue<T> {
    /// The short list: up to [`SOON`] entries that are due before `soon_until`. The earliest is at the end.
    soon: Vec<Due>,
    soon_until: Instant,
    /// A heap with the earliest element on top. An element may be outdated, but is never later than its entry, unless
    /// that entry is in the short list.
    heap: Vec<Due>,
    /// The state of each entry, by its number.
    slots: Vec<Slot<T>>,
    /// The numbers of deleted entries, for reuse.
    free: Vec<u32>,
}

/// The time, the tie and the slot in one number, so that a comparison needs no branch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Due(u128);

impl Due {
    const NEVER: Due = Due(u128::MAX);

    /// Packs the three values, so that the time decides a comparison first, and then the tie.
    fn new(at: Instant, tie: u32, slot: u32) -> Due {
        Due(u128::from(at.0) << 64 | u128::from(tie) << 32 | u128::from(slot))
    }

    fn at(self) -> Instant {
        Instant((self.0 >> 64) as u64)
    }

    fn slot(self) -> u32 {
        self.0 as u32
    }
}

/// The state of one entry.
#[derive(Clone, Debug)]
struct Slot<T> {
    /// The content of the entry.
    what: T,
    /// [`Due::NEVER`] if the entry is not scheduled.
    due: Due,
    /// The index in the heap, or [`NOWHERE`].
    place: u32,
    /// Whether the entry is in the short list. An element in the heap is then outdated.
    is_soon: bool,
}

/// The place of an entry that has no element in the heap.
const NOWHERE: u32 = u32::MAX;
/// The capacity of the short list.
const SOON: usize = 8;
/// An entry may go into the short list if it is due within so many microseconds after the entry that was taken last.
const SOON_WITHIN: u64 = 500_000;

impl<T: Copy> EventQueue<T> {
    pub(crate) fn new() -> EventQueue<T> {
        EventQueue {
            soon: Vec::new(),
            soon_until: Instant::START,
            heap: Vec::new(),
            slots: Vec::new(),
            free: Vec::new(),
        }
    }

    /// Creates an entry without scheduling it.
    #[inline]
    pub(crate) fn entry(&mut self, what: T) -> Entry {
        match self.free.pop() {
            Some(index) => {
                self.slots[index as usize].what = what;
                Entry(index)
            }
            None => {
                self.slots.push(Slot { what, due: Due::NEVER, place: NOWHERE, is_soon: false });
                Entry(self.slots.len() as u32 - 1)
            }
        }
    }

    /// Deletes an entry. The next new entry reuses its number.
    #[inline]
    pub(crate) fn remove(&mut self, entry: Entry) {
        self.cancel(entry);
        self.free.push(entry.0);
    }

    /// Schedules an entry at `at`. This replaces an earlier time of the entry.
    pub(crate) fn put(&mut self, entry: Entry, at: Instant, tie: u32) {
        self.cancel(entry);
        let due = Due::new(at, tie, entry.0);
        let slot = &mut self.slots[entry.0 as usize];
        slot.due = due;
        let place = slot.place as usize;
        if at < self.soon_until && self.soon.len() < SOON {
            // Insert it into the short list, which is sorted with the earliest entry last.
            slot.is_soon = true;
            self.soon.push(due);
            let mut index = self.soon.len() - 1;
            while index > 0 && self.soon[index - 1] < due {
                self.soon[index] = self.soon[index - 1];
                index -= 1;
            }
            self.soon[index] = due;
        } else if let Some(in_heap) = self.heap.get(place) {
            // The entry still has an element in the heap. An element that is too early stays, until `pop` finds it at
            // the top and moves it.
            if due < *in_heap {
                self.sift_up(place, due);
            }
        } else {
            self.heap.push(due);
            self.sift_up(self.heap.len() - 1, due);
        }
    }

    /// Unschedules an entry. It can be scheduled again.
    #[inline]
    pub(crate) fn cancel(&mut self, entry: Entry) {
        let slot = &mut self.slots[entry.0 as usize];
        slot.due = Due::NEVER;
        if std::mem::take(&mut slot.is_soon) {
            self.soon.retain(|due| due.slot() != entry.0);
        }
    }

    /// Returns when the entry is due. `None`: it is not scheduled.
    pub(crate) fn due(&self, entry: Entry) -> Option<Instant> {
        let due = self.slots[entry.0 as usize].due;
        (due != Due::NEVER).then(|| due.at())
    }

    pub(crate) fn scheduled(&self) -> impl Iterator<Item = (Entry, Instant, T)> + '_ {
        let all = (0..).map(Entry).zip(&self.slots);
        all.filter(|(_, slot)| slot.due != Due::NEVER).map(|(entry, slot)| (entry, slot.due.at(), slot.what))
    }

    /// Takes the entry that is due first, and unschedules it. Returns its time, the entry and its content. `None`:
    /// nothing is scheduled.
    #[inline]
    pub(crate) fn pop(&mut self) -> Option<(Instant, Entry, T)> {
        loop {
            let top = self.heap.first().copied().unwrap_or(Due::NEVER);
            if let Some(first) = self.soon.pop_if(|first| *first < top) {
                return Some(self.take(first));
            }
            if top == Due::NEVER {
                return None;
            }
            // The element stays in the heap, because most entries are scheduled again at once.
            let slot = &self.slots[top.slot() as usize];
            if slot.due == top && !slot.is_soon {
                return Some(self.take(top));
            }
            // The top is outdated: its entry was postponed, cancelled or put into the short list.
            self.update_top(top.slot());
        }
    }

    /// Returns the time and the content of the entry that [`EventQueue::pop`] would take.
    pub(crate) fn peek(&mut self) -> Option<(Instant, T)> {
        loop {
            let top = self.heap.first().copied().unwrap_or(Due::NEVER);
            let first = self.soon.last().map_or(top, |soon| top.min(*soon));
            let slot = self.slots.get(first.slot() as usize)?;
            if first < top || slot.due == top && !slot.is_soon {
                return Some((first.at(), slot.what));
            }
            self.update_top(top.slot());
        }
    }

    /// Unschedules the entry that is due first, and returns its time, the entry and its content. Moves the limit of the
    /// short list to [`SOON_WITHIN`] after that time.
    #[inline]
    fn take(&mut self, first: Due) -> (Instant, Entry, T) {
        let slot = &mut self.slots[first.slot() as usize];
        (slot.due, slot.is_soon) = (Due::NEVER, false);
        self.soon_until = first.at().after_micros(SOON_WITHIN);
        (first.at(), Entry(first.slot()), slot.what)
    }

    /// Moves the top element of the heap, which belongs to `slot`, to the place for its entry's current time. Removes
    /// the element if the entry is not scheduled, or is in the short list.
    fn update_top(&mut self, slot: u32) {
        let slot = &mut self.slots[slot as usize];
        let mut due = slot.due;
        if due == Due::NEVER || slot.is_soon {
            slot.place = NOWHERE;
            // The last element of the heap takes the place of the top.
            due = self.heap.pop().expect("the heap has a top");
        }
        if !self.heap.is_empty() {
            self.sift_down(0, due);
        }
    }

    /// Stores `due` at `place` in the heap, or above it as far as the parents are later. Each node has four children.
    /// This halves the depth of a binary heap, and the children share a cache line.
    fn sift_up(&mut self, mut place: usize, due: Due) {
        while place > 0 && due < self.heap[(place - 1) / 4] {
            let parent = (place - 1) / 4;
            self.set(place, self.heap[parent]);
            place = parent;
        }
        self.set(place, due);
    }

    /// Stores `due` at `place` in the heap, or below it as far as a child is earlier.
    fn sift_down(&mut self, mut place: usize, due: Due) {
        while let Some((child, least)) = self.least_child(place)
            && least < due
        {
            self.set(place, least);
            place = child;
        }
        self.set(place, due);
    }

    /// Returns the place and the value of the child that is due first. `None`: the node has no children.
    #[inline(always)]
    fn least_child(&self, place: usize) -> Option<(usize, Due)> {
        let first = 4 * place + 1;
        let children = self.heap.get(first..)?;
        let index = match children.first_chunk::<4>() {
            // Without branches, because the processor cannot predict them.
            Some(four) => {
                let (left, right) = (usize::from(four[1] < four[0]), 2 + usize::from(four[3] < four[2]));
                std::hint::select_unpredictable(four[right] < four[left], right, left)
            }
            None => (0..children.len()).min_by_key(|index| children[*index])?,
        };
        Some((first + index, children[index]))
    }

    #[inline]
    fn set(&mut self, place: usize, due: Due) {
        self.heap[place] = due;
        self.slots[due.slot() as usize].place = place as u32;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenario_file::random::RandomStream;

    #[test]
    fn it_agrees_with_a_sorted_list() {
        let mut dice = RandomStream::new(3, "queue");
        let mut queue = EventQueue::new();
        let entries = (0..50).map(|number| queue.entry(number)).collect::<Vec<_>>();
        let mut sorted: Vec<Option<(Instant, u32)>> = vec![None; 50];
        for _ in 0..20_000 {
            let which = dice.below(50) as usize;
            assert_eq!(queue.due(entries[which]), sorted[which].map(|(at, _)| at));
            match dice.below(4) {
                0 => {
                    queue.remove(entries[which]);
                    assert_eq!(queue.entry(which), entries[which]);
                    sorted[which] = None;
                }
                1 => {
                    let expected = sorted.iter().enumerate().filter_map(|(who, due)| due.map(|due| (due, who))).min();
                    let peeked = (which < 25).then(|| queue.peek());
                    let popped = queue.pop().map(|(at, _, number)| (at, number));
                    assert!(peeked.is_none_or(|peeked| peeked == popped));
                    assert_eq!(popped, expected.map(|((at, _), who)| (at, who)));
                    if let Some((_, who)) = expected {
                        sorted[who] = None;
                    }
                }
                _ => {
                    // The tie contains the entry's number, so that no two entries are equal.
                    let due = (Instant(dice.below(30) * SOON_WITHIN / 10), which as u32);
                    queue.put(entries[which], due.0, due.1);
                    sorted[which] = Some(due);
                }
            }
        }
    }
}
