//! Tests that the engine uses no value that `Engine::forget` erases, beside the *whole* space, which forgets nothing.
//!
//! A step must lead to the same state whether its engine forgets before it or only after it. A value that the engine
//! passes on breaks that in the first step. A value that it only compares breaks it where the decision differs, which
//! may be many steps away. So random walks go deep, and a search takes all near states.

use super::promise::OwnerStep;
use super::{Action, Contender, State};
use crate::checker::Space;
use crate::checker::intern::mix;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The steps of all walks together.
const WALKED_STEPS: u64 = 1_000;

/// Compares the steps of a space that forgets with those of the whole one.
struct Comparison<'a> {
    forgetting: &'a Contender,
    whole: &'a Contender,
    /// For each id of a contender in the whole space, its id after it has forgotten.
    ids: BTreeMap<u32, u32>,
}

impl Comparison<'_> {
    fn forgotten(&mut self, state: State) -> State {
        let Comparison { forgetting, whole, ids } = self;
        let forget = || forgetting.daemons.id(forgetting.canonical(whole.daemon(&state).clone(), true));
        State { contender: *ids.entry(state.contender).or_insert_with(forget), ..state }
    }

    /// Returns the state after a step in the whole space, unless the engine panics there. The error describes a step that
    /// leads elsewhere if the engine forgets first.
    fn step(&mut self, state: State, action: Action) -> Result<Option<State>, String> {
        let is_sound = |next: &State| next.panicked.is_none();
        let next = self.whole.next(&state, action).filter(is_sound);
        let expected = self.forgetting.next(&self.forgotten(state), action).filter(is_sound);
        if next.map(|next| self.forgotten(next)) == expected {
            Ok(next)
        } else {
            Err(self.whole.action_text(&state, action))
        }
    }
}

impl Contender {
    pub(super) fn test_by_walks(&self, whole: &Contender) -> Result<(), String> {
        let mut comparison = Comparison { forgetting: self, whole, ids: BTreeMap::new() };
        let (mut state, mut is_silent, mut actions) = (whole.start, false, Vec::new());
        for step in 1..=WALKED_STEPS {
            actions.clear();
            whole.actions(&state, &mut actions);
            // In every other walk the owner never renews, so that the contender's waits run out.
            actions.retain(|action| !is_silent || !matches!(action, Action::Owner { step: OwnerStep::Renews, .. }));
            let next = match actions.get(mix(step) as usize % actions.len().max(1)) {
                Some(action) => comparison.step(state, *action)?,
                None => None,
            };
            is_silent ^= next.is_none();
            state = next.unwrap_or(whole.start);
        }
        Ok(())
    }

    /// Compares all steps of the whole space's nearest `states`.
    pub(super) fn test_nearest(&self, whole: &Contender, states: u64) -> Result<(), String> {
        let mut comparison = Comparison { forgetting: self, whole, ids: BTreeMap::new() };
        let (mut seen, mut waiting, mut actions) = (BTreeSet::new(), VecDeque::from([whole.start]), Vec::new());
        while let Some(state) = waiting.pop_front().filter(|_| (seen.len() as u64) < states) {
            actions.clear();
            whole.actions(&state, &mut actions);
            for action in &actions {
                let next = comparison.step(state, *action)?;
                waiting.extend(next.filter(|next| seen.insert(whole.fingerprint(next))));
            }
        }
        Ok(())
    }
}
