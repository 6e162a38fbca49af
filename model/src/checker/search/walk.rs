//! The search itself: its threads expand the states, and the paths to the findings are reconstructed afterwards.
//!
//! With a state's fingerprint, the search stores only its *origin*: half the fingerprint of the state from which it was
//! first reached. A *level* is all states at one distance from the initial states.

use super::frontier::{Block, Gauge, Pool, Stack};
use super::outcome::{Found, Outcome, OwnerCounts, Path, Stop, panic_message};
use super::{OnProgress, Options, Order, Progress};
use crate::checker::intern::LocalCache;
use crate::checker::panics::catch_quietly;
use crate::checker::table::Table;
use crate::checker::{Finding, Space};
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// After this many states, a thread checks the limits and the `stop` flag.
const STRIDE: u64 = 1024;
/// After this many strides, a thread reports the progress.
const STRIDES_PER_REPORT: u64 = 64;
/// A level with fewer states is searched by a single thread, because more threads would not pay off.
const SMALL_LEVEL: usize = 2048;
/// A nearest-first search turns depth-first at a level that takes more memory than this, or than
/// 1/[`PART_OF_LEVEL`] of its limit.
const LEVEL_BYTES_MAX: u64 = 256 << 20;
const PART_OF_LEVEL: u64 = 4;

/// Visits every reachable state of a space, unless something stops the search.
///
/// Any of the threads calls `progress` from time to time. The search ends soon after `stop` was set.
pub fn explore<S: Space>(space: &S, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Outcome<S> {
    let level_bytes_max = (options.order == Order::BreadthFirst).then_some(u64::MAX);
    walk(space, options, level_bytes_max, progress, stop)
}

/// Visits the states as [`explore`] does, but ignores the order in `options`: searches breadth-first while a level
/// takes little memory, and depth-first from there on. If the search is stopped, [`Outcome::deepest`] says up to how
/// many steps it is complete. The path to a finding need not be a shortest one.
pub fn explore_nearest_first<S: Space>(
    space: &S,
    options: &Options,
    progress: OnProgress<'_>,
    stop: &AtomicBool,
) -> Outcome<S> {
    let level_bytes_max = options.max_bytes.map_or(LEVEL_BYTES_MAX, |most| LEVEL_BYTES_MAX.min(most / PART_OF_LEVEL));
    walk(space, options, Some(level_bytes_max), progress, stop)
}

/// Searches breadth-first up to a level that takes more than `level_bytes_max`, and the rest depth-first. `None`:
/// depth-first from the beginning.
fn walk<S: Space>(
    space: &S,
    options: &Options,
    level_bytes_max: Option<u64>,
    progress: OnProgress<'_>,
    stop: &AtomicBool,
) -> Outcome<S> {
    let search = Search {
        space,
        options,
        progress,
        stop,
        table: Table::new(),
        gauge: Gauge::default(),
        unique: AtomicU64::new(0),
        generated: AtomicU64::new(0),
        halted: AtomicBool::new(false),
        ends: Mutex::new(Ends { stopped: None, broken: None, firsts: BTreeMap::new() }),
    };
    let threads = options.threads.max(1);
    let mut workers = (0..threads).map(|_| Worker::new(&search)).collect::<Vec<_>>();
    let mut deepest = None;
    // The first worker begins alone. The states that it finds are the first level, or the first share.
    if workers[0].catch_panic(Worker::add_initial_states) {
        deepest = level_bytes_max.map(|most| search.breadth_first(&mut workers, most));
        search.depth_first(&mut workers);
    }
    let mut tally = Tally::default();
    for worker in &workers {
        tally.add(&worker.tally);
    }
    search.outcome(&tally, deepest)
}

/// A state with its fingerprint, which is expensive to compute a second time.
struct FrontierState<S: Space> {
    state: S::State,
    fingerprint: u64,
}

/// The data that the threads share.
struct Search<'a, S: Space> {
    space: &'a S,
    options: &'a Options,
    progress: OnProgress<'a>,
    /// The flag with which the caller ends the search.
    stop: &'a AtomicBool,
    /// All states found so far, each with the [`origin_key`] of the state from which it was first reached.
    table: Table<u32>,
    /// Counts the memory of the frontier: the states that wait to be expanded.
    gauge: Gauge,
    /// The number of different states. It lags behind a little: each thread adds its own count once in a stride.
    unique: AtomicU64,
    /// The number of transitions and initial states. It lags behind like `unique`.
    generated: AtomicU64,
    /// Whether `ends` has a reason to stop. Threads read this flag without the lock.
    halted: AtomicBool,
    ends: Mutex<Ends>,
}

/// Data that changes rarely, and therefore shares one lock.
struct Ends {
    /// The first reason to end the search early. `None`: there is none so far.
    stopped: Option<Stop>,
    /// The fingerprint of the state in which the space panicked.
    broken: Option<u64>,
    /// For each finding, the fingerprint of the first state that has it.
    firsts: BTreeMap<Finding, u64>,
}

impl<'a, S: Space> Search<'a, S> {
    /// Locks the reason to stop, and the first states with a finding or a panic.
    fn ends(&self) -> MutexGuard<'_, Ends> {
        self.ends.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_halted(&self) -> bool {
        self.halted.load(Ordering::Relaxed)
    }

    /// Ends the search. Only the first reason is kept.
    fn halt(&self, why: Stop) {
        self.ends().stopped.get_or_insert(why);
        self.halted.store(true, Ordering::Relaxed);
    }

    /// Returns the memory that the table and the frontier use now.
    fn bytes(&self) -> u64 {
        self.table.bytes() + self.gauge.bytes::<FrontierState<S>>()
    }

    /// Returns why the search must stop now: the caller's flag, or a limit of states or memory. `None`: it may go on.
    fn reason_to_stop(&self) -> Option<Stop> {
        if self.stop.load(Ordering::Relaxed) {
            return Some(Stop::Interrupted);
        }
        if self.options.max_states.is_some_and(|most| self.unique.load(Ordering::Relaxed) >= most) {
            return Some(Stop::States);
        }
        let most = self.options.max_bytes?;
        (self.bytes() + self.space.bytes() > most).then_some(Stop::Memory)
    }

    /// Searches depth-first with all workers, which share their states through a pool, until no worker has a state
    /// left.
    fn depth_first(&self, workers: &mut [Worker<'_, 'a, S>]) {
        let first = workers.iter_mut().flat_map(|worker| worker.stack.take_all()).collect::<Vec<_>>();
        if first.is_empty() || self.is_halted() {
            return;
        }
        let pool = Pool::new(workers.len(), first);
        let run = |worker: &mut Worker<'_, 'a, S>| {
            worker.catch_panic(|worker| worker.search_depth_first(&pool));
            // This thread may have ended because of a halt or a panic. The threads that wait for work must then end as
            // well.
            pool.close();
        };
        // A single worker needs no thread of its own.
        if let [only] = workers {
            return run(only);
        }
        run_in_threads(workers, &run);
    }

    /// Searches level by level, until no state is left, the search has halted, or a level takes more memory than
    /// `level_bytes_max`. That level stays in the stacks of the workers. Returns the steps to the last level of which
    /// all states were visited.
    fn breadth_first(&self, workers: &mut [Worker<'_, 'a, S>], level_bytes_max: u64) -> u64 {
        // For each whole level: the number of states up to and including it.
        let mut totals = Vec::new();
        while !self.is_halted() {
            let states = workers.iter().map(|worker| worker.stack.len()).sum::<usize>();
            if states == 0 {
                break;
            }
            totals.push(workers.iter().map(|worker| worker.tally.unique).sum::<u64>());
            if (states * size_of::<FrontierState<S>>()) as u64 > level_bytes_max {
                break;
            }
            let level = Mutex::new(workers.iter_mut().flat_map(|worker| worker.stack.take_all()).collect());
            let run = |worker: &mut Worker<'_, 'a, S>| {
                worker.catch_panic(|worker| worker.search_level(&level));
            };
            if states < SMALL_LEVEL || workers.len() == 1 {
                run(&mut workers[0]);
                continue;
            }
            run_in_threads(workers, &run);
        }
        // How far the search gets beyond its limit of states depends on the threads, so those levels do not count.
        if let Some(most) = self.options.max_states.filter(|_| self.ends().stopped == Some(Stop::States)) {
            totals.retain(|total| *total < most);
        }
        // The first level is reached without a step.
        totals.len().saturating_sub(1) as u64
    }

    /// Builds the result from the counts of all threads, and reconstructs the path to the first state of each finding.
    /// `deepest`: see [`Outcome::deepest`].
    fn outcome(&self, tally: &Tally, deepest: Option<u64>) -> Outcome<S> {
        let mut ends = self.ends();
        let path = |fingerprint: u64| {
            // A space that has panicked once may panic again.
            catch_quietly(|| self.path_to(fingerprint)).ok().flatten()
        };
        let findings = tally.findings.iter().map(|(finding, states)| Found {
            finding: *finding,
            states: *states,
            path: ends.firsts.get(finding).and_then(|first| path(*first)),
        });
        let findings = findings.collect();
        Outcome {
            unique: tally.unique,
            generated: tally.generated,
            disabled: tally.disabled,
            owning: OwnerCounts::from_sets(&tally.owners),
            findings,
            deepest,
            table_bytes: self.table.bytes(),
            frontier_bytes: self.gauge.most_bytes::<FrontierState<S>>(),
            broken: ends.broken.and_then(path),
            stopped: ends.stopped.take(),
        }
    }

    /// Reconstructs the path to a state: first backwards from fingerprint to fingerprint, then forwards through the
    /// states found on the way. `None` if no path is found.
    fn path_to(&self, fingerprint: u64) -> Option<Path<S>> {
        let mut ancestors = self.ancestors_of(fingerprint)?;
        self.space.initial().into_iter().find_map(|start| {
            // Skips an initial state that is no ancestor.
            ancestors.remove(&self.space.fingerprint(&start)).filter(|origin| *origin == BEGINNING)?;
            Some(Path { start, actions: self.actions_through(start, fingerprint, &mut ancestors)? })
        })
    }

    /// Returns the fingerprints of the states that may be on the path to a state, each with its origin. `None` if the
    /// table lacks one of them. An origin is only half a fingerprint. So the result sometimes contains an unrelated
    /// state, and the states that lead to it.
    fn ancestors_of(&self, fingerprint: u64) -> Option<BTreeMap<u64, u32>> {
        let mut ancestors = BTreeMap::new();
        let mut open = vec![fingerprint];
        while let Some(at) = open.pop() {
            let origin = self.table.get(at)?;
            if ancestors.insert(at, origin).is_none() && origin != BEGINNING {
                open.extend(self.table.beginning_with(origin));
                // [`origin_key`] maps 0 to 1, so the half of this origin may be either.
                open.extend((origin == 1).then(|| self.table.beginning_with(0)).into_iter().flatten());
            }
        }
        Some(ancestors)
    }

    /// Finds the actions from one state to another through the states in `ancestors`. Removes each state from
    /// `ancestors` when it has been tried. This is a depth-first search with backtracking. `None` if it does not reach
    /// the state with the fingerprint `wanted`.
    fn actions_through(
        &self,
        start: S::State,
        wanted: u64,
        ancestors: &mut BTreeMap<u64, u32>,
    ) -> Option<Vec<S::Action>> {
        let mut path = Vec::new();
        // For each step of the path: the alternatives that have not been tried.
        let mut untried: Vec<Vec<(S::Action, S::State)>> = Vec::new();
        let mut actions = Vec::new();
        let mut state = start;
        loop {
            let here = self.space.fingerprint(&state);
            if here == wanted {
                return Some(path);
            }
            actions.clear();
            self.space.actions(&state, &mut actions);
            let was_reached_from_here =
                |next: &S::State| ancestors.get(&self.space.fingerprint(next)) == Some(&origin_key(here));
            let steps = actions.iter().filter_map(|action| Some((*action, self.space.next(&state, *action)?)));
            untried.push(steps.filter(|(_, next)| was_reached_from_here(next)).collect());
            // Continues with the first alternative of the last step that still has one.
            loop {
                let last = untried.last_mut()?;
                if last.is_empty() {
                    untried.pop();
                    continue;
                }
                let (action, next) = last.remove(0);
                if last.is_empty() {
                    // Frees the memory of the list, because a path may be very long.
                    *last = Vec::new();
                }
                if ancestors.remove(&self.space.fingerprint(&next)).is_some() {
                    path.truncate(untried.len() - 1);
                    path.push(action);
                    state = next;
                    break;
                }
            }
        }
    }
}

fn run_in_threads<W: Send>(workers: &mut [W], run: &(dyn Fn(&mut W) + Sync)) {
    /// Runs all jobs side by side. The calling thread takes one, because the allocator reserves much address space for
    /// each further thread. This is not generic, because the code that starts a thread is large.
    fn spawn_all(jobs: &mut dyn Iterator<Item = Box<dyn FnOnce() + Send + '_>>) {
        let Some(own) = jobs.next() else { return };
        std::thread::scope(|scope| {
            jobs.for_each(|job| drop(scope.spawn(job)));
            own();
        });
    }
    spawn_all(&mut workers.iter_mut().map(|worker| Box::new(move || run(worker)) as _));
}

/// The origin of an initial state.
const BEGINNING: u32 = 0;

/// Returns the half of a fingerprint that identifies a state as an origin. 0 becomes 1, because 0 is [`BEGINNING`].
fn origin_key(fingerprint: u64) -> u32 {
    ((fingerprint >> 32) as u32).max(1)
}

/// The counts of one thread.
struct Tally {
    /// The states that this thread was the first to reach.
    unique: u64,
    /// Transitions and initial states, including those that led to a known state.
    generated: u64,
    /// Actions that turned out to be impossible.
    disabled: u64,
    /// The number of states for each set of hosts that use the resource. In the index, each host has one bit.
    owners: [u64; 256],
    /// The number of states with each finding.
    findings: BTreeMap<Finding, u64>,
}

impl Default for Tally {
    fn default() -> Self {
        Tally { unique: 0, generated: 0, disabled: 0, owners: [0; 256], findings: BTreeMap::new() }
    }
}

impl Tally {
    /// Adds the counts of another thread.
    fn add(&mut self, other: &Tally) {
        self.unique += other.unique;
        self.generated += other.generated;
        self.disabled += other.disabled;
        for (sum, count) in self.owners.iter_mut().zip(other.owners) {
            *sum += count;
        }
        for (finding, states) in &other.findings {
            *self.findings.entry(*finding).or_default() += states;
        }
    }
}

/// One thread of a search.
struct Worker<'s, 'a, S: Space> {
    search: &'s Search<'a, S>,
    /// Depth-first: the states that this thread will expand. Breadth-first: the states that it has found for the next
    /// level.
    stack: Stack<'s, FrontierState<S>>,
    tally: Tally,
    /// How much of `tally.unique` and of `tally.generated` has been added to the shared counts.
    published: (u64, u64),
    /// How many states this thread has expanded.
    expanded: u64,
    /// The fingerprint of the state that is being expanded. It identifies the state if the space panics.
    at: u64,
    /// The space's scratch memory for this thread. `None` only while a state is being expanded.
    room: Option<Box<S::Room>>,
    /// The states that this thread has reached recently. Many steps lead to one of them, and then need no access to the
    /// table, which is too large for the processor's caches.
    recent: LocalCache<()>,
}

impl<'s, 'a, S: Space> Worker<'s, 'a, S> {
    /// Creates a worker without states, with its own caches.
    fn new(search: &'s Search<'a, S>) -> Worker<'s, 'a, S> {
        Worker {
            search,
            stack: Stack::new(&search.gauge),
            tally: Tally::default(),
            published: (0, 0),
            expanded: 0,
            at: 0,
            room: Some(Box::new(search.space.room())),
            recent: LocalCache::with_bits(13),
        }
    }

    /// Runs a part of the search. If the space panics, halts the whole search, records the state that was being
    /// expanded, and returns `false`.
    fn catch_panic(&mut self, part: impl FnOnce(&mut Self)) -> bool {
        // A panic leaves a state half expanded. That does no harm, because the result then does not count as complete.
        let Err(panic) = catch_quietly(|| part(self)) else { return true };
        self.search.halt(Stop::Broken(panic_message(&*panic)));
        self.search.ends().broken.get_or_insert(self.at);
        false
    }

    fn add_initial_states(&mut self) {
        for state in self.search.space.initial() {
            self.reach(state, BEGINNING);
        }
    }

    /// Searches depth-first until no thread has any states left. Passes the older half of its stack to the pool
    /// whenever another thread has no work.
    fn search_depth_first(&mut self, pool: &Pool<FrontierState<S>>) {
        while let Some(share) = pool.take() {
            self.stack.put_below(share);
            while let Some(entry) = self.stack.pop() {
                if self.search.is_halted() {
                    return;
                }
                self.expand(&entry);
                if pool.is_wanted()
                    && let Some(share) = self.stack.split()
                {
                    pool.give(share);
                }
            }
        }
    }

    /// Takes blocks of states from the level and expands them, until the level is empty or the search has halted. The
    /// new states collect in this worker's stack.
    fn search_level(&mut self, level: &Mutex<VecDeque<Block<FrontierState<S>>>>) {
        loop {
            let block = level.lock().unwrap_or_else(PoisonError::into_inner).pop_front();
            let Some(block) = block else { return };
            for entry in &block {
                if self.search.is_halted() {
                    return;
                }
                self.expand(entry);
            }
            self.stack.recycle(block);
        }
    }

    /// Takes every action of a state, and adds the new states to the stack. Checks the limits once in a stride.
    fn expand(&mut self, entry: &FrontierState<S>) {
        self.at = entry.fingerprint;
        let Some(mut room) = self.room.take() else { return };
        self.search.space.each_next(&entry.state, &mut room, &mut |_, next| match next {
            Some(next) => self.reach(next, origin_key(entry.fingerprint)),
            None => self.tally.disabled += 1,
        });
        self.room = Some(room);
        self.expanded += 1;
        if self.expanded.is_multiple_of(STRIDE) {
            self.publish_counts();
        }
    }

    /// Counts a state that was reached. If it is new, records it in the table with its `origin` and counts its owners.
    /// Then adds it to the stack, or counts its finding if it has one.
    #[inline]
    fn reach(&mut self, state: S::State, origin: u32) {
        let space = self.search.space;
        self.tally.generated += 1;
        let fingerprint = space.fingerprint(&state);
        let mut is_new = false;
        // The closure runs only if this thread has not reached the state recently.
        self.recent.by_fingerprint(fingerprint, || {
            is_new = self.search.table.insert_or(fingerprint, || origin, |_| ()).is_none();
        });
        if !is_new {
            return;
        }
        self.tally.unique += 1;
        self.tally.owners[usize::from(space.owners(&state))] += 1;
        match space.finding(&state) {
            None => self.stack.push(FrontierState { state, fingerprint }),
            Some(finding) => self.count_finding(finding, fingerprint),
        }
    }

    /// Counts a state with a finding, and remembers the first state of each finding. Ends the search if one finding is
    /// enough. The search does not expand such a state.
    fn count_finding(&mut self, finding: Finding, fingerprint: u64) {
        *self.tally.findings.entry(finding).or_default() += 1;
        self.search.ends().firsts.entry(finding).or_insert(fingerprint);
        if self.search.options.first_finding_only {
            self.search.halt(Stop::Finding);
        }
    }

    /// Updates the shared counts, and stops the search if a limit is reached or the caller demands it. Reports the
    /// progress once in [`STRIDES_PER_REPORT`] strides.
    fn publish_counts(&mut self) {
        let search = self.search;
        let (unique, generated) = (self.tally.unique, self.tally.generated);
        let (published_unique, published_generated) = self.published;
        search.unique.fetch_add(unique - published_unique, Ordering::Relaxed);
        search.generated.fetch_add(generated - published_generated, Ordering::Relaxed);
        self.published = (unique, generated);
        if let Some(why) = search.reason_to_stop() {
            search.halt(why);
        }
        if self.expanded.is_multiple_of(STRIDE * STRIDES_PER_REPORT) {
            (search.progress)(&Progress {
                unique: search.unique.load(Ordering::Relaxed),
                generated: search.generated.load(Ordering::Relaxed),
                bytes: search.bytes(),
            });
        }
    }
}
