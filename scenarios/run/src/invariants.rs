//! The invariants that a user states, as the watch of a world. Replays and the shrinker therefore check them too.

use crate::view::{self, View};
use crate::{panics, user_failure};
use model::World;
use model::history::Property;
use model::world::Watch;
use std::fmt;
use std::panic::resume_unwind;

const NAME_CHARS_MAX: usize = 200;

trait Condition: Send + Sync {
    fn holds(&mut self, view: &View<'_>) -> bool;
    fn copy(&self) -> Box<dyn Condition>;
}

impl<F: FnMut(&View<'_>) -> bool + Clone + Send + Sync + 'static> Condition for F {
    fn holds(&mut self, view: &View<'_>) -> bool {
        self(view)
    }

    fn copy(&self) -> Box<dyn Condition> {
        Box::new(self.clone())
    }
}

/// Conditions with their names, in the order in which they are checked.
#[derive(Default)]
pub struct Invariants(Vec<(String, Box<dyn Condition>)>);

impl Invariants {
    pub fn add(&mut self, name: String, holds: impl FnMut(&View<'_>) -> bool + Clone + Send + Sync + 'static) {
        self.0.push((name, Box::new(holds)));
    }

    pub fn names(&self) -> Vec<&str> {
        self.0.iter().map(|(name, _)| name.as_str()).collect()
    }

    /// Returns what is wrong with a name. Results and traces know an invariant by nothing else.
    pub fn mistake(&self) -> Option<String> {
        let names = self.names();
        names.iter().enumerate().find_map(|(index, name)| {
            let is_plain = !name.contains(|char: char| char == '"' || char.is_control());
            let expected = if !is_plain || !(1..=NAME_CHARS_MAX).contains(&name.chars().count()) {
                format!("a name of 1 to {NAME_CHARS_MAX} characters without quotation marks or line breaks")
            } else if Property::from_id(name).is_some() || ["assertion", "checker"].contains(name) {
                "a name that no built-in check has".to_owned()
            } else if names[..index].contains(name) {
                "a name that no other invariant has".to_owned()
            } else {
                return None;
            };
            Some(format!("invariant: expected {expected}, found {name:?}"))
        })
    }

    #[must_use]
    pub fn only(&self, name: &str) -> Invariants {
        let mut kept = self.clone();
        kept.0.retain(|(own, _)| own == name);
        kept
    }

    /// Returns a copy for scenarios, which can only refer to what lives for ever. `None`: there are no invariants.
    pub fn leaked(&self) -> Option<&'static dyn Watch> {
        (!self.0.is_empty()).then(|| &*Box::leak(Watch::copy(self)))
    }
}

impl Watch for Invariants {
    fn after_step(&mut self, world: &World) {
        let view = view::of(world, world.now());
        for (name, condition) in &mut self.0 {
            match panics::catch(|| condition.holds(&view)) {
                Ok(true) => {}
                Ok(false) => resume_unwind(Box::new(user_failure::violated(name))),
                Err(panic) => resume_unwind(Box::new(user_failure::invariant_panicked(name, &panic))),
            }
        }
    }

    fn copy(&self) -> Box<dyn Watch> {
        Box::new(self.clone())
    }
}

impl Clone for Invariants {
    fn clone(&self) -> Invariants {
        Invariants(self.0.iter().map(|(name, condition)| (name.clone(), Condition::copy(&**condition))).collect())
    }
}

impl fmt::Debug for Invariants {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.names().fmt(f)
    }
}
