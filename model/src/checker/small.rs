//! What the spaces without an engine share: `cluster`, `pool` and `lvm`. Each tries a fixed list of actions in every
//! state, and repeats a path in the simulator's world action by action.
//!
//! A *situation* is something that the search must reach in order not to be vacuous. Each has one bit in a word.

use super::{FollowError, Space};
use std::sync::atomic::{AtomicU32, Ordering};

/// The bits of the situations that any step has reached, on any thread.
#[derive(Debug, Default)]
pub(super) struct Reached(AtomicU32);

impl Reached {
    /// Writes the shared word only if one of the situations is new.
    pub(super) fn note(&self, situations: u32) {
        if situations & !self.0.load(Ordering::Relaxed) != 0 {
            self.0.fetch_or(situations, Ordering::Relaxed);
        }
    }

    pub(super) fn has(&self, bit: u32) -> bool {
        self.0.load(Ordering::Relaxed) & bit != 0
    }

    /// Does the work of [`Space::reached`]. Each situation comes with its bit, its name, and whether it is possible in
    /// the space. Only the possible ones are listed.
    pub(super) fn list(&self, situations: &[(u32, &'static str, bool)]) -> Vec<(&'static str, bool)> {
        let possible = situations.iter().filter(|(.., is_possible)| *is_possible);
        possible.map(|(bit, name, _)| (*name, self.has(*bit))).collect()
    }
}

/// Does the work of [`Space::each_next`]: tries the `candidates` in order, and calls `each` with the possible ones.
pub(super) fn each_possible<S: Space>(
    space: &S,
    state: &S::State,
    candidates: &[S::Action],
    each: &mut impl FnMut(S::Action, Option<S::State>),
) {
    for action in candidates {
        if let Some(next) = space.next(state, *action) {
            each(*action, Some(next));
        }
    }
}

/// Does the work of [`Space::follow`]. `begun` is the result of bringing the world to `start`. `repeat` does in the
/// world what an action does between two states.
pub(super) fn follow<S: Space>(
    space: &S,
    start: &S::State,
    path: &[S::Action],
    begun: Result<(), String>,
    mut repeat: impl FnMut(&S::State, S::Action, &S::State) -> Result<(), String>,
) -> Result<(), FollowError> {
    begun.map_err(|why| FollowError { step: 0, why })?;
    let mut state = *start;
    for (step, action) in path.iter().enumerate() {
        let fail = |why| FollowError { step, why };
        let next = space.next(&state, *action).ok_or_else(|| fail("the space does not go this way".to_owned()))?;
        repeat(&state, *action, &next).map_err(fail)?;
        state = next;
    }
    Ok(())
}
