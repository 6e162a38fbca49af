//! The frontier: states that the search has found but not expanded, which means that it has yet to take their actions.
//!
//! Each thread keeps its states in a [`Stack`] of blocks. It passes lists of whole blocks to idle threads through the
//! [`Pool`]. The [`Gauge`] counts the blocks, so that the search knows its memory.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// The number of states in a block.
const BLOCK: usize = 256;

/// Up to [`BLOCK`] states. A block never grows beyond that, so it is never reallocated.
pub(super) type Block<T> = Vec<T>;

/// The number of allocated blocks, now and at most.
#[derive(Default)]
pub(super) struct Gauge {
    now: AtomicU64,
    most: AtomicU64,
}

impl Gauge {
    fn allocate<T>(&self) -> Block<T> {
        let now = self.now.fetch_add(1, Ordering::Relaxed) + 1;
        self.most.fetch_max(now, Ordering::Relaxed);
        Vec::with_capacity(BLOCK)
    }

    pub(super) fn free<T>(&self, block: Block<T>) {
        drop(block);
        self.now.fetch_sub(1, Ordering::Relaxed);
    }

    /// Memory that blocks of `T` use now.
    pub(super) fn bytes<T>(&self) -> u64 {
        self.now.load(Ordering::Relaxed) * block_bytes::<T>()
    }

    /// The most memory that blocks of `T` have used.
    pub(super) fn most_bytes<T>(&self) -> u64 {
        self.most.load(Ordering::Relaxed) * block_bytes::<T>()
    }
}

const fn block_bytes<T>() -> u64 {
    (BLOCK * size_of::<T>()) as u64
}

/// The part of the frontier that belongs to one thread. It is a stack, but the thread can pass on its oldest part.
pub(super) struct Stack<'g, T> {
    /// The oldest block first. New states go into the last block.
    blocks: VecDeque<Block<T>>,
    /// The block that was emptied last. It saves allocations if the size of the stack keeps crossing the edge of a
    /// block.
    spare: Option<Block<T>>,
    gauge: &'g Gauge,
}

impl<'g, T> Stack<'g, T> {
    pub(super) fn new(gauge: &'g Gauge) -> Stack<'g, T> {
        Stack { blocks: VecDeque::new(), spare: None, gauge }
    }

    pub(super) fn len(&self) -> usize {
        self.blocks.iter().map(Vec::len).sum()
    }

    /// Puts a state on top of the stack. Begins a new block if the last one is full.
    pub(super) fn push(&mut self, state: T) {
        match self.blocks.back_mut() {
            Some(block) if block.len() < BLOCK => block.push(state),
            _ => {
                let mut block = self.spare.take().unwrap_or_else(|| self.gauge.allocate());
                block.push(state);
                self.blocks.push_back(block);
            }
        }
    }

    /// Removes and returns the newest state. Recycles its block if that becomes empty.
    pub(super) fn pop(&mut self) -> Option<T> {
        let block = self.blocks.back_mut()?;
        let state = block.pop();
        if block.is_empty() {
            let empty = self.blocks.pop_back().expect("it was looked at");
            self.recycle(empty);
        }
        state
    }

    /// Empties a block and keeps it as the spare. Frees the previous spare.
    pub(super) fn recycle(&mut self, mut block: Block<T>) {
        block.clear();
        if let Some(second) = self.spare.replace(block) {
            self.gauge.free(second);
        }
    }

    pub(super) fn put_below(&mut self, blocks: Vec<Block<T>>) {
        for block in blocks.into_iter().rev() {
            self.blocks.push_front(block);
        }
    }

    /// Removes and returns all blocks, oldest first.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = Block<T>> + '_ {
        self.blocks.drain(..)
    }

    /// Removes and returns the older half of the stack, or `None` if there are fewer than two states. The oldest states
    /// are nearest to the initial state, so the most work follows from them.
    pub(super) fn split(&mut self) -> Option<Vec<Block<T>>> {
        if self.blocks.len() > 1 {
            return Some(self.blocks.drain(..self.blocks.len() / 2).collect());
        }
        let only = self.blocks.front_mut()?;
        if only.len() < 2 {
            return None;
        }
        let mut half = self.gauge.allocate();
        half.extend(only.drain(..only.len() / 2));
        Some(vec![half])
    }
}

/// Passes states from threads that have too many to threads that have none.
pub(super) struct Pool<T> {
    shared: Mutex<SharedBlocks<T>>,
    /// Wakes waiting threads when a share arrives or the pool closes.
    news: Condvar,
    /// How many more threads wait than there are shares. Busy threads read it without the lock.
    hungry: AtomicUsize,
    /// The number of all threads of the search.
    threads: usize,
}

/// The data of a [`Pool`] that its lock protects.
struct SharedBlocks<T> {
    /// The shares that no thread has taken yet.
    shares: Vec<Vec<Block<T>>>,
    /// How many threads wait for a share.
    waiting: usize,
    /// Whether the search has ended.
    closed: bool,
}

impl<T> Pool<T> {
    /// Creates a pool for this number of threads. `first` is the first share of states.
    pub(super) fn new(threads: usize, first: Vec<Block<T>>) -> Pool<T> {
        let shared = SharedBlocks { shares: vec![first], waiting: 0, closed: false };
        Pool { shared: Mutex::new(shared), news: Condvar::new(), hungry: AtomicUsize::new(0), threads }
    }

    /// Whether more threads wait than the pool has shares, so that a busy thread should give some of its states.
    pub(super) fn is_wanted(&self) -> bool {
        self.hungry.load(Ordering::Relaxed) > 0
    }

    /// Adds a share of states to the pool, and wakes a thread that waits for one.
    pub(super) fn give(&self, share: Vec<Block<T>>) {
        let mut shared = self.lock();
        shared.shares.push(share);
        self.update_demand(&shared);
        self.news.notify_one();
    }

    /// Returns a share. Waits if there is none. Returns `None` when the search has ended. If all threads wait, no work
    /// is left, and this closes the pool.
    pub(super) fn take(&self) -> Option<Vec<Block<T>>> {
        let mut shared = self.lock();
        shared.waiting += 1;
        loop {
            if shared.closed {
                return None;
            }
            if let Some(share) = shared.shares.pop() {
                shared.waiting -= 1;
                self.update_demand(&shared);
                return Some(share);
            }
            if shared.waiting == self.threads {
                drop(shared);
                self.close();
                return None;
            }
            self.update_demand(&shared);
            shared = self.news.wait(shared).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Tells all waiting threads to end.
    pub(super) fn close(&self) {
        self.lock().closed = true;
        self.news.notify_all();
    }

    /// Publishes how many waiting threads have no share, for [`Pool::is_wanted`].
    fn update_demand(&self, shared: &SharedBlocks<T>) {
        self.hungry.store(shared.waiting.saturating_sub(shared.shares.len()), Ordering::Relaxed);
    }

    /// Locks the shares. Ignores a poisoned lock: no code panics while it holds this lock and has changed only a part
    /// of the data.
    fn lock(&self) -> MutexGuard<'_, SharedBlocks<T>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::{BLOCK, Gauge, Pool, Stack};

    #[test]
    fn a_stack_gives_back_the_youngest_first_and_away_the_oldest() {
        let gauge = Gauge::default();
        let mut stack = Stack::new(&gauge);
        (0..BLOCK * 4).for_each(|n| stack.push(n));
        let half = stack.split().expect("there are four blocks");
        assert_eq!(half.concat(), (0..BLOCK * 2).collect::<Vec<_>>());
        let rest = std::iter::from_fn(|| stack.pop()).collect::<Vec<_>>();
        assert_eq!(rest, (BLOCK * 2..BLOCK * 4).rev().collect::<Vec<_>>());
        assert_eq!(gauge.most_bytes::<usize>(), (BLOCK * 4 * size_of::<usize>()) as u64);
        assert_eq!(gauge.bytes::<usize>(), (BLOCK * 3 * size_of::<usize>()) as u64, "two given away, one spare");
    }

    #[test]
    fn a_stack_of_one_block_is_split_and_a_single_state_is_not() {
        let gauge = Gauge::default();
        let mut stack = Stack::new(&gauge);
        (0..5).for_each(|n| stack.push(n));
        assert_eq!(stack.split(), Some(vec![vec![0, 1]]));
        assert_eq!(stack.split(), Some(vec![vec![2]]));
        assert_eq!(stack.split(), Some(vec![vec![3]]));
        assert_eq!(stack.split(), None);
    }

    #[test]
    fn whoever_waits_gets_a_share_or_is_sent_home() {
        let pool = Pool::new(2, vec![vec![1]]);
        assert_eq!(pool.take(), Some(vec![vec![1]]));
        pool.give(vec![vec![2]]);
        let got = std::thread::scope(|scope| {
            let take_all = || std::iter::from_fn(|| pool.take()).flatten().flatten().collect::<Vec<_>>();
            let threads = [scope.spawn(take_all), scope.spawn(take_all)];
            threads.map(|thread| thread.join().expect("it is sent home")).concat()
        });
        assert_eq!(got, [2]);
    }
}
