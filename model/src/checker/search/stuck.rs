//! Checks whether a grant always remains reachable: it finds the states from which no grant can be reached without a
//! crash. A state with a finding has no transitions.
//!
//! The search numbers all states in the order in which it finds them, breadth-first. It stores each transition as the
//! difference between two numbers. Then it marks the states from which a grant can be reached. It passes over all
//! states, backwards and forwards in turn, until nothing changes. A backward pass quickly follows transitions to higher
//! numbers, and a forward pass those to lower numbers.
//!
//! The same passes hand the reasons of stuck states back to the stuck states that lead to them. So a state stays without
//! a reason only if no state with one can be reached from it.

use super::frontier::{Gauge, Stack};
use super::outcome::{Path, Stop, panic_message};
use super::{OnProgress, Options, Progress};
use crate::checker::panics::catch_quietly;
use crate::checker::table::Table;
use crate::checker::{Space, StuckReason};
use std::sync::atomic::{AtomicBool, Ordering};

/// How many states share an entry in the index of transitions.
const GROUP: usize = 64;
/// After this many states, the search checks its limits and the `stop` flag.
const STRIDE: usize = 1024;
/// After this many states, the search reports its progress.
const PROGRESS_INTERVAL: usize = STRIDE * 64;

/// The result: the states from which no grant can be reached.
pub struct Stuck<S: Space> {
    /// Why the search ended early. In this case the question is undecided.
    pub stopped: Option<Stop>,
    /// Different states.
    pub unique: u64,
    /// How many of them cannot reach a grant without a crash. This does not count states with a finding, which have no
    /// successors by definition. `None` if the search ended early.
    pub states: Option<u64>,
    /// A shortest path to such a state.
    pub example: Option<Path<S>>,
    /// Memory that the search used, without the space.
    pub bytes: u64,
}

/// The stuck states that have one reason.
#[non_exhaustive]
pub struct StuckGroup<S: Space> {
    /// `None`: the space knows no reason, so these states are not expected.
    pub reason: Option<StuckReason>,
    pub states: u64,
    /// A shortest path to one of them.
    pub nearest: Path<S>,
}

/// Counts the states from which no grant can be reached without a crash. A grant is a transition after which a host
/// owns the resource that did not own it before.
///
/// Of the options, only the limits apply. The search always uses one thread and goes breadth-first.
pub fn stuck<S: Space>(space: &S, options: &Options, progress: OnProgress<'_>, stop: &AtomicBool) -> Stuck<S> {
    stuck_by_reason(space, options, progress, stop).0
}

/// Counts as [`stuck`] does, and groups the stuck states by their [`Space::stuck_reason`]. The group with the nearest
/// state comes first. There are no groups if the search ended early.
pub fn stuck_by_reason<S: Space>(
    space: &S,
    options: &Options,
    progress: OnProgress<'_>,
    stop: &AtomicBool,
) -> (Stuck<S>, Vec<StuckGroup<S>>) {
    let gauge = Gauge::default();
    let mut graph = StateGraph::new(space);
    let explored = catch_quietly(|| graph.explore(&gauge, options, progress, stop));
    let stopped = explored.unwrap_or_else(|panic| Some(Stop::Broken(panic_message(&*panic))));
    let stopped = stopped.or_else(|| graph.spread(StateGraph::inherit_grant, stop));
    let stopped = stopped.or_else(|| graph.spread(StateGraph::inherit_reason, stop));
    let bytes = graph.bytes() + gauge.most_bytes::<S::State>();
    let unique = graph.prospects.len() as u64;
    if stopped.is_some() {
        return (Stuck { stopped, unique, states: None, example: None, bytes }, Vec::new());
    }
    // A state that is still unmarked reaches no grant. The first one is nearest to the beginning.
    let mut groups = Vec::<StuckGroup<S>>::new();
    for (number, reason) in graph.reasons.iter().copied().enumerate() {
        if graph.prospects[number] == Prospect::Unknown {
            match groups.iter_mut().find(|group| group.reason == reason) {
                Some(group) => group.states += 1,
                None => groups.push(StuckGroup { reason, states: 1, nearest: graph.path_to(number) }),
            }
        }
    }
    let states = Some(groups.iter().map(|group| group.states).sum());
    let example = groups.first().map(|group| group.nearest.clone());
    (Stuck { stopped, unique, states, example, bytes }, groups)
}

/// What the search knows about a state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Prospect {
    /// No path to a grant has been found so far.
    Unknown,
    /// A grant can be reached.
    Grant,
    /// The state has a finding, and therefore no successors.
    Ended,
}

/// From where a state was first reached: the number of the previous state, and the index of the transition among its
/// transitions.
#[derive(Clone, Copy)]
struct Origin {
    /// The number of the previous state, or [`BEGINNING`].
    state: u32,
    action: u16,
}

/// The `state` in the origin of an initial state. Its `action` is then the index among the initial states.
const BEGINNING: u32 = u32::MAX;

/// Lets a state take something over from its successors, and returns whether it has changed. It receives the graph, the
/// number of the state, and where the list of its transitions begins.
type Inherit<Graph> = fn(&mut Graph, usize, usize) -> bool;

/// All states by number, and the transitions between them.
struct StateGraph<'a, S: Space> {
    space: &'a S,
    /// The number of each state, by its fingerprint (its 64-bit hash).
    table: Table<u32>,
    /// For each state: whether it is known to reach a grant. A *marked* state has `Prospect::Grant`.
    prospects: Vec<Prospect>,
    /// For each state: its [`Space::stuck_reason`], or that of a state to which it leads.
    reasons: Vec<Option<StuckReason>>,
    /// For each state: from where it was first reached.
    origins: Vec<Origin>,
    /// For each state, in order: the number of its transitions, and the target of each as a difference to the state's
    /// own number. The list is empty if the state has a finding, or if one of its own transitions is a grant.
    steps: Vec<u8>,
    /// Where each group of [`GROUP`] states begins in `steps`.
    groups: Vec<u64>,
}

impl<'a, S: Space> StateGraph<'a, S> {
    fn new(space: &'a S) -> StateGraph<'a, S> {
        StateGraph {
            space,
            table: Table::new(),
            prospects: Vec::new(),
            reasons: Vec::new(),
            origins: Vec::new(),
            steps: Vec::new(),
            groups: Vec::new(),
        }
    }

    /// Returns the memory of the graph, without the space and without the states that wait to be expanded.
    fn bytes(&self) -> u64 {
        let rows = self.prospects.capacity() * size_of::<Prospect>() + self.origins.capacity() * size_of::<Origin>();
        let reasons = self.reasons.capacity() * size_of::<Option<StuckReason>>();
        let steps = self.steps.capacity() + self.groups.capacity() * size_of::<u64>();
        self.table.bytes() + (rows + reasons + steps) as u64
    }

    /// Finds all states and their transitions, breadth-first. Returns why it stopped early, or `None` if it has found
    /// all. Once in [`STRIDE`] states, checks the limits and the `stop` flag. Reports the progress from time to time.
    fn explore(
        &mut self,
        gauge: &Gauge,
        options: &Options,
        progress: OnProgress<'_>,
        stop: &AtomicBool,
    ) -> Option<Stop> {
        let mut found = Stack::new(gauge);
        for (index, state) in self.space.initial().into_iter().enumerate() {
            self.number_state(state, Origin { state: BEGINNING, action: index as u16 }, &mut found);
        }
        // The numbers of states must fit into 32 bits, and `BEGINNING` is reserved.
        let max_states = options.max_states.unwrap_or(u64::MAX).min(u64::from(BEGINNING));
        let mut generated = self.prospects.len() as u64;
        let mut number = 0;
        let mut room = self.space.room();
        let mut targets = Vec::new();
        loop {
            let level = found.take_all().collect::<Vec<_>>();
            if level.is_empty() {
                return None;
            }
            for block in level {
                for state in &block {
                    if number % STRIDE == 0 {
                        let bytes = self.bytes() + gauge.bytes::<S::State>();
                        let unique = self.prospects.len() as u64;
                        if stop.load(Ordering::Relaxed) {
                            return Some(Stop::Interrupted);
                        }
                        if unique > max_states {
                            return Some(Stop::States);
                        }
                        if options.max_bytes.is_some_and(|most| bytes + self.space.bytes() > most) {
                            return Some(Stop::Memory);
                        }
                        // Reports at the last check of each interval, so that a short search reports nothing.
                        if number % PROGRESS_INTERVAL == PROGRESS_INTERVAL - STRIDE {
                            progress(&Progress { unique, generated, bytes });
                        }
                    }
                    generated += self.expand(number, state, &mut found, &mut room, &mut targets);
                    number += 1;
                }
                found.recycle(block);
            }
        }
    }

    /// Takes every action of a state and stores the targets. Returns how many actions were possible. Numbers new states
    /// and adds them to `found`. Marks the state if one of its actions is a grant. Crashes lead to new states, but are
    /// not stored as transitions. `targets` is a scratch buffer.
    fn expand(
        &mut self,
        number: usize,
        state: &S::State,
        found: &mut Stack<'_, S::State>,
        room: &mut S::Room,
        targets: &mut Vec<u32>,
    ) -> u64 {
        targets.clear();
        let mut enabled = 0;
        // Every state has a list, even an empty one, so that a list can be found by counting.
        if number.is_multiple_of(GROUP) {
            self.groups.push(self.steps.len() as u64);
        }
        if self.prospects[number] != Prospect::Ended {
            let owners = self.space.owners(state);
            let mut action_index = 0;
            let space = self.space;
            space.each_next(state, room, &mut |action, next| {
                let origin = Origin { state: number as u32, action: action_index };
                action_index += 1;
                let Some(next) = next else { return };
                enabled += 1;
                let grants = space.owners(&next) & !owners != 0;
                let target = self.number_state(next, origin, found);
                if space.is_crash(action) {
                    return;
                }
                if grants {
                    self.prospects[number] = Prospect::Grant;
                }
                targets.push(target);
            });
        }
        // A state whose answer is known needs no transitions.
        if self.prospects[number] != Prospect::Unknown {
            targets.clear();
        }
        write_number(&mut self.steps, targets.len() as u64);
        for target in targets.iter() {
            write_number(&mut self.steps, zigzag(i64::from(*target) - number as i64));
        }
        enabled
    }

    /// Returns the number of a state. A new state gets the next number, and is added to `found`. The search expands all
    /// states in the order of their numbers, including those with a finding.
    fn number_state(&mut self, state: S::State, origin: Origin, found: &mut Stack<'_, S::State>) -> u32 {
        let fresh = self.prospects.len() as u32;
        if let Some(known) = self.table.insert_or(self.space.fingerprint(&state), || fresh, |known| *known) {
            return known;
        }
        self.prospects.push(if self.space.finding(&state).is_some() { Prospect::Ended } else { Prospect::Unknown });
        self.reasons.push(self.space.stuck_reason(&state));
        self.origins.push(origin);
        found.push(state);
        fresh
    }

    /// Applies `inherit` to the unmarked states, until nothing changes. Returns `None`, unless the caller has stopped the
    /// search.
    fn spread(&mut self, inherit: Inherit<Self>, stop: &AtomicBool) -> Option<Stop> {
        let mut lists = Vec::new();
        let mut backwards = true;
        loop {
            let mut changed = false;
            for turn in 0..self.groups.len() {
                let group = if backwards { self.groups.len() - 1 - turn } else { turn };
                changed |= self.spread_in_group(inherit, group, backwards, &mut lists);
                if turn % STRIDE == 0 && stop.load(Ordering::Relaxed) {
                    return Some(Stop::Interrupted);
                }
            }
            // A pass that changes nothing has checked every transition, whatever its direction.
            if !changed {
                return None;
            }
            backwards = !backwards;
        }
    }

    /// Applies `inherit` to the unmarked ones among the [`GROUP`] states of one group. Visits the highest number first if
    /// `backwards`. Returns whether any state has changed. `lists` is a scratch buffer.
    fn spread_in_group(
        &mut self,
        inherit: Inherit<Self>,
        group: usize,
        backwards: bool,
        lists: &mut Vec<(usize, usize)>,
    ) -> bool {
        let first = group * GROUP;
        let end = (first + GROUP).min(self.prospects.len());
        if !self.prospects[first..end].contains(&Prospect::Unknown) {
            return false;
        }
        // Finds where the list of each state begins. The lists differ in length, so they can only be read forwards.
        lists.clear();
        let mut at = self.groups[group] as usize;
        for number in first..end {
            lists.push((number, at));
            let count = read_number(&self.steps, &mut at);
            for _ in 0..count {
                read_number(&self.steps, &mut at);
            }
        }
        if backwards {
            lists.reverse();
        }
        let mut changed = false;
        for (number, at) in lists.iter() {
            changed |= self.prospects[*number] == Prospect::Unknown && inherit(self, *number, *at);
        }
        changed
    }

    /// Marks a state if it has a transition to a state that is known to reach a grant.
    fn inherit_grant(&mut self, number: usize, at: usize) -> bool {
        let leads_to_grant = self.targets(number, at).any(|target| self.prospects[target] == Prospect::Grant);
        if leads_to_grant {
            self.prospects[number] = Prospect::Grant;
        }
        leads_to_grant
    }

    /// Gives a stuck state without a reason that of the first state with one to which it has a transition.
    fn inherit_reason(&mut self, number: usize, at: usize) -> bool {
        if self.reasons[number].is_some() {
            return false;
        }
        let reason = self.targets(number, at).find_map(|target| self.reasons[target]);
        self.reasons[number] = reason;
        reason.is_some()
    }

    /// Returns the targets of the transitions of the state `number`, whose list begins at `at` in `steps`.
    fn targets(&self, number: usize, mut at: usize) -> impl Iterator<Item = usize> {
        let (count, steps) = (read_number(&self.steps, &mut at), &self.steps);
        (0..count).map(move |_| (number as i64 + unzigzag(read_number(steps, &mut at))) as usize)
    }

    /// Returns a shortest path to a state: follows the origins back to an initial state, and takes their actions again.
    fn path_to(&self, number: usize) -> Path<S> {
        let mut action_indices = Vec::new();
        let mut origin = self.origins[number];
        while origin.state != BEGINNING {
            action_indices.push(usize::from(origin.action));
            origin = self.origins[origin.state as usize];
        }
        let start = self.space.initial()[usize::from(origin.action)];
        let mut path = Path { start, actions: Vec::new() };
        let mut state = start;
        let mut actions = Vec::new();
        for index in action_indices.into_iter().rev() {
            actions.clear();
            self.space.actions(&state, &mut actions);
            let action = actions[index];
            state = self.space.next(&state, action).expect("the step was taken before");
            path.actions.push(action);
        }
        path
    }
}

/// Maps numbers close to zero, positive or negative, to small unsigned numbers, so that the difference between two
/// state numbers takes few bytes.
const fn zigzag(number: i64) -> u64 {
    ((number << 1) ^ (number >> 63)) as u64
}

const fn unzigzag(number: u64) -> i64 {
    (number >> 1) as i64 ^ -((number & 1) as i64)
}

/// Appends a number in as few bytes as possible: seven bits in each byte, the lowest first. The highest bit of a byte
/// says that more bytes follow.
fn write_number(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Reads a number that [`write_number`] has written at `at`, and moves `at` behind it.
fn read_number(bytes: &[u8], at: &mut usize) -> u64 {
    let mut number = 0;
    let mut shift = 0;
    loop {
        let byte = bytes[*at];
        *at += 1;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return number;
        }
        shift += 7;
    }
}

#[cfg(test)]
mod tests {
    use super::{read_number, unzigzag, write_number, zigzag};

    #[test]
    fn numbers_come_back_from_bytes() {
        let numbers = [0, 1, -1, 63, -64, 64, 8_191, -8_193, i64::from(u32::MAX), -i64::from(u32::MAX)];
        let mut bytes = Vec::new();
        numbers.iter().for_each(|number| write_number(&mut bytes, zigzag(*number)));
        let mut at = 0;
        for number in numbers {
            assert_eq!(unzigzag(read_number(&bytes, &mut at)), number);
        }
        assert_eq!(at, bytes.len());
    }
}
