//! Checks that the data which the reduction `memory` removes never affects anything. For that, it compares the whole
//! space with and without the reduction, until it is certain that both can do the same for ever.
//!
//! The random walks in `canonical` compare only some hundred steps. Here, every state of a small space is put into a
//! class, first by its visible content, then again and again by the classes to which its actions lead, until no class
//! is split any more. The two spaces are equivalent if they have the same classes.

use super::machines::{SAFE, machines};
use super::{JITTER, PAIR, ROLE, impatient, setup};
use crate::checker::Space;
use crate::checker::intern::{content_hash, mix};
use crate::checker::plan::{Reductions, TimedPlan};
use crate::checker::timed::{Action, State, Timed};
use crate::depth::{depth, is_deep};
use crate::setup::{Device, Setup, WdmdProfile};
use lease_core::profile::Profile;
use std::collections::BTreeMap;
use std::sync::Arc;

/// All states of a space, and their transitions.
struct Graph {
    /// For each state: its actions, each with the index of the next state.
    steps: Vec<Vec<(u64, usize)>>,
    class: Vec<u64>,
}

impl Graph {
    fn of(space: &Timed) -> Graph {
        let mut known = BTreeMap::new();
        let mut states: Vec<State> = space.initial();
        known.insert(space.fingerprint(&states[0]), 0);
        let (mut steps, mut class) = (Vec::new(), Vec::new());
        while let Some(state) = states.get(steps.len()).copied() {
            let mut actions = Vec::new();
            space.actions(&state, &mut actions);
            let mut out = Vec::new();
            for action in actions {
                let next = space.next(&state, action).expect("it is enabled");
                let to = *known.entry(space.fingerprint(&next)).or_insert_with(|| {
                    states.push(next);
                    states.len() - 1
                });
                out.push((label(action), to));
            }
            steps.push(out);
            class.push(look(space, &state));
        }
        Graph { steps, class }
    }

    /// Splits the classes once more.
    fn refine(&mut self) {
        let next = self.steps.iter().zip(&self.class).map(|(steps, class)| {
            let mut ways: Vec<u64> = steps.iter().map(|(label, to)| mix(label ^ mix(self.class[*to]))).collect();
            ways.sort_unstable();
            ways.dedup();
            content_hash(&(class, ways))
        });
        self.class = next.collect();
    }

    fn classes(&self) -> Vec<u64> {
        let mut classes = self.class.clone();
        classes.sort_unstable();
        classes.dedup();
        classes
    }
}

/// The label of an action. It ignores the slot of an I/O, which is only a name.
fn label(action: Action) -> u64 {
    content_hash(&(action.host, std::mem::discriminant(&action.what)))
}

/// The visible content of a state. Equivalent states must agree in it.
fn look(space: &Timed, state: &State) -> u64 {
    let landed = |index| space.host(state, index).on.as_ref().map(|on| on.landed);
    let landed: Vec<_> = (0..space.hosts()).map(landed).collect();
    content_hash(&(state.owners, state.ticked, state.finding, landed))
}

/// Checks that both spaces are equivalent. Returns their numbers of states, first with the reduction.
fn alike_for_ever(setup: Setup, plan: TimedPlan) -> (usize, usize) {
    let setup = Arc::new(setup);
    all_alike(plan, |plan| Timed::leases(setup.clone(), plan))
}

fn all_alike(plan: TimedPlan, build: impl Fn(TimedPlan) -> Timed) -> (usize, usize) {
    let space = |memory| {
        let reductions = Reductions { memory, symmetry: false, ..plan.reductions };
        Graph::of(&build(TimedPlan { reductions, ..plan }))
    };
    let (mut with, mut without) = (space(true), space(false));
    let mut before = 0;
    loop {
        let (one, other) = (with.classes(), without.classes());
        assert_eq!(one.len(), other.len(), "a world with memory does the same as one without");
        assert_eq!(one, other, "a world with memory does the same as one without");
        if one.len() == before {
            return (with.steps.len(), without.steps.len());
        }
        before = one.len();
        with.refine();
        without.refine();
    }
}

#[test]
#[ignore = "slow"]
fn a_role_forgets_nothing_that_matters() {
    let (with, without) = alike_for_ever(setup(2, (1, 4, 2)), JITTER);
    assert!(with * 2 < without, "{with} of {without} states");
    alike_for_ever(impatient(), JITTER);
}

#[test]
#[ignore = "slow"]
fn a_pair_forgets_nothing_that_matters() {
    let (with, without) = alike_for_ever(setup(2, (1, 3, 2)), PAIR);
    assert!(with * 4 < without, "{with} of {without} states");
    let mut late = setup(2, (1, 3, 2));
    for host in &mut late.hosts {
        host.device = Device::Late { percent: 150 };
    }
    alike_for_ever(late, depth(ROLE, PAIR));
}

#[test]
#[ignore = "slow"]
fn neither_does_the_daemon_of_today_nor_one_that_is_killed() {
    let mut old = setup(2, (1, 3, 2));
    for host in &mut old.hosts {
        (host.config.profile, host.wdmd) = (Profile::SANLOCK_3_8_5, WdmdProfile::SANLOCK_3_8_5);
    }
    alike_for_ever(old.clone(), PAIR);
    alike_for_ever(old, TimedPlan { daemon_kills: true, ..ROLE });
    alike_for_ever(setup(2, (1, 3, 2)), TimedPlan { late_renewals: true, ..ROLE });
}

#[test]
fn neither_does_a_machine_that_remembers_its_version() {
    all_alike(JITTER, |plan| machines(plan, SAFE));
    if is_deep() {
        all_alike(PAIR, |plan| machines(plan, SAFE));
    }
}

#[test]
fn a_pair_with_jitter_forgets_nothing_that_matters() {
    alike_for_ever(setup(2, (1, 3, depth(1, 2))), TimedPlan { role: false, ..JITTER });
}
