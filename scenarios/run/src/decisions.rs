//! Describes a run by its decisions, in a way that remains valid when the shrinker removes some of them.
//!
//! A trace says "I/O 3 lands at 17.25 s". If an earlier step is removed, I/O 3 is another one. A [`Plan`] instead says
//! "the second write of A to the leader lands 0.25 s after its issue". Such an [`Nth`] is the *name* of an I/O, or of
//! one run of a [`Routine`]. There is a default for everything that the plan does not mention: an I/O takes two
//! milliseconds, and a thread or wdmd runs at the last possible moment.

use crate::marks::Mark;
use lease_core::api::{DiskId, Task};
use model::setup::Host;
use model::{Action, Illegal, Instant, World};
use sim_disk::{Ending, Landing, Sampling};
use std::collections::BTreeMap;

/// A kind of I/O. I/Os of the same kind differ only in their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct IoKind {
    pub host: Host,
    pub disk: DiskId,
    pub offset: u64,
    pub length: u64,
    pub write: bool,
}

/// Something that runs on its own within a range of time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Routine {
    /// The wake-up of a task (a thread) of this host's daemon.
    Wake(Host, Task),
    /// A test in which this host's wdmd checks its clients.
    Test(Host),
}

/// The name of an I/O or of a run of a routine: it is the n-th of its kind in the run, counted from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Nth<K> {
    pub kind: K,
    pub nth: u32,
}

/// How many I/Os or routines of each kind there were so far.
#[derive(Clone, Debug)]
pub struct Counts<K>(BTreeMap<K, u32>);

impl<K> Default for Counts<K> {
    fn default() -> Counts<K> {
        Counts(BTreeMap::new())
    }
}

impl<K: Ord + Copy> Counts<K> {
    /// Returns the name that the next I/O or routine of this kind will get, without counting it.
    fn peek(&self, kind: K) -> Nth<K> {
        Nth { kind, nth: self.0.get(&kind).copied().unwrap_or(0) }
    }

    /// Returns the name of the next I/O or routine of this kind, and counts it.
    pub fn take_name(&mut self, kind: K) -> Nth<K> {
        let named = self.peek(kind);
        self.0.insert(kind, named.nth + 1);
        named
    }
}

/// A step of an I/O.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Move {
    /// A read takes sectors from the disk.
    Sample(Sampling),
    /// Sectors of a write reach the disk.
    Land(Landing),
    /// The host receives the result.
    Complete(Ending),
    /// An I/O whose host or daemon is gone disappears.
    Vanish,
}

impl Move {
    /// Returns the action of the world that takes this step for the I/O with the number `io` on `disk`.
    pub fn action(self, disk: DiskId, io: sim_disk::IoId) -> Action {
        match self {
            Move::Sample(sampling) => Action::Sample { disk, io, sampling },
            Move::Land(landing) => Action::Land { disk, io, landing },
            Move::Complete(ending) => Action::Complete { disk, io, ending },
            Move::Vanish => Action::Vanish { disk, io },
        }
    }
}

/// A step of an I/O or a run of a routine, with its delay.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Timed<T> {
    /// Microseconds since the issue of the I/O, or since the routine could first run.
    pub after: u64,
    /// Of several steps at the same time, the one with the smallest order comes first.
    pub order: u32,
    pub what: T,
}

/// A decision: an action that would not happen by itself, or a mark.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Command {
    pub at: Instant,
    /// Of several steps at the same time, the one with the smallest order comes first.
    pub order: u32,
    pub what: StepKind,
}

/// What a command does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StepKind {
    /// An action such as a request, a fault or a power-on.
    Choice(Action),
    /// A point at which a phase begins or the world is checked.
    Mark(Mark),
}

/// The decisions of a run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Plan {
    /// Sorted by time and order.
    pub commands: Vec<Command>,
    /// The steps of I/Os that differ from the default. An I/O without any steps hangs.
    pub fates: BTreeMap<Nth<IoKind>, Vec<Timed<Move>>>,
    /// The routines that do not run at the last possible moment.
    pub routines: BTreeMap<Nth<Routine>, Timed<()>>,
}

impl Plan {
    /// Returns the first of the world's waiting routines for which the plan has a time, with that time and its order.
    /// The others run when they are due. `counts` has the routines that have run.
    pub fn first_routine(&self, world: &World, counts: &Counts<Routine>) -> Option<(Instant, u32, Action)> {
        if self.routines.is_empty() {
            return None;
        }
        let mut first: Option<(Instant, u32, Action)> = None;
        for host in world.hosts().filter(|host| world.is_up(*host)) {
            let wakes = world.pending_wakes(host).map(|wake| {
                (Routine::Wake(host, wake.task), wake.from, wake.until, Action::Wake { host, task: wake.task })
            });
            let test = world.test_due(host);
            let test = test.map(|(from, until)| (Routine::Test(host), from, until, Action::Test { host }));
            for (routine, from, until, action) in wakes.chain(test) {
                let Some(timed) = self.routines.get(&counts.peek(routine)) else { continue };
                // The planned delay counts from the start of the routine's range, and must stay within it.
                let at = from.after_micros(timed.after).min(until).max(world.now());
                let is_earlier = first.as_ref().is_none_or(|first| (at, timed.order) < (first.0, first.1));
                if is_earlier && world.may(at, &action) != Err(Illegal::Stalled) {
                    first = Some((at, timed.order, action));
                }
            }
        }
        first
    }

    /// Counts a run of a routine in `counts`, and notes its time. Returns its name.
    pub fn add_routine(&mut self, routine: Routine, timed: Timed<()>, counts: &mut Counts<Routine>) -> Nth<Routine> {
        let name = counts.take_name(routine);
        self.routines.insert(name, timed);
        name
    }

    /// Sorts the commands again after their times have changed.
    pub fn sort(&mut self) {
        self.commands.sort_by_key(|command| (command.at, command.order));
    }

    /// Returns how far the times of the plan are from round numbers: the sum of `ragged` over all of them. The
    /// shrinker prefers a low value, because round numbers are easier to read.
    pub fn raggedness(&self) -> u64 {
        let fates = self.fates.values().flatten().map(|timed| timed.after);
        let routines = self.routines.values().map(|timed| timed.after);
        self.commands.iter().map(|command| command.at.0).chain(fates).chain(routines).map(ragged).sum()
    }
}

/// Rates how far a time is from a round number: 0 for whole seconds, 1 for tenths of a second, 2 for milliseconds, and
/// 3 for all other times.
fn ragged(micros: u64) -> u64 {
    [1_000_000, 100_000, 1_000].into_iter().map(|unit| u64::from(!micros.is_multiple_of(unit))).sum()
}
