//! The event queue, ordered by time. It is an indexed heap: an entry can be moved or removed in place, so the heap
//! never contains outdated entries.

use model::Instant;

/// An entry of the queue. Its number is reused after [`EventQueue::remove`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Entry(u32);

/// Entries in the order of their times. If two have the same time, the one with the smaller tie comes first.
#[derive(Debug)]
pub(crate) struct EventQueue<T> {
    heap: Vec<Due>,
    /// Whether the first element of the heap was taken. The next new element replaces it, because most entries are
    /// scheduled again at once. Until then, the old value is ignored.
    taken: bool,
    slots: Vec<Slot<T>>,
    free: Vec<u32>,
}

/// The time, the tie and the slot in one number, so that a comparison needs no branch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Due(u128);

impl Due {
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

#[derive(Clone, Debug)]
struct Slot<T> {
    what: T,
    /// The index in the heap, or [`IDLE`].
    place: u32,
}

const IDLE: u32 = u32::MAX;

impl<T: Copy> EventQueue<T> {
    pub(crate) fn new() -> EventQueue<T> {
        EventQueue { heap: Vec::new(), taken: false, slots: Vec::new(), free: Vec::new() }
    }

    /// Creates an entry without scheduling it.
    pub(crate) fn entry(&mut self, what: T) -> Entry {
        let slot = Slot { what, place: IDLE };
        match self.free.pop() {
            Some(index) => {
                self.slots[index as usize] = slot;
                Entry(index)
            }
            None => {
                self.slots.push(slot);
                Entry(self.slots.len() as u32 - 1)
            }
        }
    }

    /// Deletes an entry. The next new one reuses its number.
    pub(crate) fn remove(&mut self, entry: Entry) {
        self.cancel(entry);
        self.free.push(entry.0);
    }

    /// Schedules an entry at `at`. This replaces an earlier time of the entry.
    pub(crate) fn put(&mut self, entry: Entry, at: Instant, tie: u32) {
        let due = Due::new(at, tie, entry.0);
        let place = self.slots[entry.0 as usize].place;
        if place == IDLE && self.taken {
            self.taken = false;
            self.sift_down(0, due);
        } else if place == IDLE {
            self.heap.push(due);
            self.sift_up(self.heap.len() - 1, due);
        } else {
            self.replace(place as usize, due);
        }
    }

    /// Unschedules an entry. It can be scheduled again.
    pub(crate) fn cancel(&mut self, entry: Entry) {
        let place = self.slots[entry.0 as usize].place;
        if place == IDLE {
            return;
        }
        self.slots[entry.0 as usize].place = IDLE;
        let last = self.heap.pop().expect("a struck entry stands in the heap");
        if last.slot() != entry.0 {
            self.replace(place as usize, last);
        }
    }

    /// When the entry is due. `None`: it is not scheduled.
    pub(crate) fn due(&self, entry: Entry) -> Option<Instant> {
        let place = self.slots[entry.0 as usize].place;
        (place != IDLE).then(|| self.heap[place as usize].at())
    }

    /// Takes the entry that is due first, and unschedules it.
    pub(crate) fn pop(&mut self) -> Option<(Instant, Entry, T)> {
        if std::mem::take(&mut self.taken) {
            let last = self.heap.pop()?;
            if !self.heap.is_empty() {
                self.sift_down(0, last);
            }
        }
        let first = *self.heap.first()?;
        self.taken = true;
        let slot = &mut self.slots[first.slot() as usize];
        slot.place = IDLE;
        Some((first.at(), Entry(first.slot()), slot.what))
    }

    fn replace(&mut self, place: usize, due: Due) {
        if self.is_below(place, due) {
            self.sift_up(place, due);
        } else {
            self.sift_down(place, due);
        }
    }

    /// Whether `due` at this place would come before its parent in the heap, so that it must move up.
    fn is_below(&self, place: usize, due: Due) -> bool {
        let top = if self.taken { 4 } else { 0 };
        place > top && due < self.heap[(place - 1) / 4]
    }

    // Each node has four children. This halves the depth of a binary heap, and the children share a cache line.
    fn sift_up(&mut self, mut place: usize, due: Due) {
        while self.is_below(place, due) {
            let parent = (place - 1) / 4;
            self.set(place, self.heap[parent]);
            place = parent;
        }
        self.set(place, due);
    }

    fn sift_down(&mut self, mut place: usize, due: Due) {
        while let Some((child, least)) = self.least_child(place)
            && least < due
        {
            self.set(place, least);
            place = child;
        }
        self.set(place, due);
    }

    /// Returns the place and the value of the child that is due first.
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

    fn set(&mut self, place: usize, due: Due) {
        self.heap[place] = due;
        self.slots[due.slot() as usize].place = place as u32;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::dice::RandomStream;

    #[test]
    fn it_agrees_with_a_sorted_list() {
        let mut dice = RandomStream::new(3, "queue");
        let mut queue = EventQueue::new();
        let entries = (0..50).map(|number| queue.entry(number)).collect::<Vec<_>>();
        let mut sorted: Vec<Option<(Instant, u32)>> = vec![None; 50];
        for _ in 0..20_000 {
            let which = dice.below(50) as usize;
            match dice.below(4) {
                0 => {
                    queue.cancel(entries[which]);
                    sorted[which] = None;
                }
                1 => {
                    let expected = sorted.iter().enumerate().filter_map(|(who, due)| due.map(|due| (due, who))).min();
                    let popped = queue.pop().map(|(at, _, number)| (at, number));
                    assert_eq!(popped, expected.map(|((at, _), who)| (at, who)));
                    if let Some((_, who)) = expected {
                        sorted[who] = None;
                    }
                }
                _ => {
                    // The tie contains the entry's number, so that no two entries are equal.
                    let due = (Instant(dice.below(30)), which as u32);
                    queue.put(entries[which], due.0, due.1);
                    sorted[which] = Some(due);
                }
            }
        }
    }
}
