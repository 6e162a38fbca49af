//! Turns a path of a space with long ticks into one of the same cluster with its true timeouts, in seconds.
//!
//! A tick becomes several seconds, and ends early when a host issues I/O. That keeps both paths in step at each renewal,
//! even if the timeouts were rounded. Each step is an action of the true space, so the result needs no trust in the
//! rounding.

use super::{ALL_HOSTS, Action, HostStep, State, Timed};
use crate::checker::intern::mix;
use crate::checker::search::Path;
use crate::checker::{Finding, Space};

const TICK: Action = Action { host: ALL_HOSTS, what: HostStep::Tick };
/// The first attempt gives each tick its nominal length, and the others vary it.
const ATTEMPTS: u64 = 60;

impl Timed {
    /// Returns a path of this space to the finding of `path`. That is a path of `scaled`, whose ticks stand for `tick`
    /// seconds each.
    #[doc(hidden)]
    pub fn retimed(&self, scaled: &Timed, path: &Path<Timed>, tick: u64) -> Option<Path<Timed>> {
        let (mut state, mut steps) = (path.start, Vec::new());
        for action in &path.actions {
            steps.push((*action, scaled.has_io(&state)));
            state = scaled.next(&state, *action)?;
        }
        let finding = scaled.finding(&state)?;
        (0..ATTEMPTS).find_map(|attempt| {
            let length = |step: u64| {
                if attempt == 0 { tick } else { 1 + mix(attempt << 32 | step) % (tick * (2 + attempt % 3) * 3 / 4) }
            };
            Walk { space: self, state: self.start[0], actions: Vec::new() }.along(&steps, &length, finding)
        })
    }

    fn has_io(&self, state: &State) -> bool {
        self.fallible(state).any(|(_, on)| !on.ios.is_empty())
    }
}

struct Walk<'a> {
    space: &'a Timed,
    state: State,
    actions: Vec<Action>,
}

impl Walk<'_> {
    /// Each step has whether I/O was in flight before it. `length` gives the seconds of the tick with that index.
    fn along(mut self, steps: &[(Action, bool)], length: &dyn Fn(u64) -> u64, finding: Finding) -> Option<Path<Timed>> {
        let patience = 2 * self.space.setting.deadline.iter().max()?;
        let mut holds_io = false;
        for (index, &(action, has_io)) in (0..).zip(steps) {
            if action == TICK {
                holds_io = has_io;
                for _ in 0..length(index) {
                    if !holds_io && self.space.has_io(&self.state) || !self.pass(holds_io) {
                        break;
                    }
                }
                continue;
            }
            let before = (self.state, self.actions.len());
            let mut seconds = 0..patience;
            while !self.take(|it| it == action) && self.space.finding(&self.state).is_none() {
                if seconds.next().is_none() || !self.pass(has_io) {
                    self.state = before.0;
                    self.actions.truncate(before.1);
                    break;
                }
            }
        }
        // The last request may have come too early.
        let last_ask = steps.iter().map(|(action, _)| *action).rfind(|action| action.what == HostStep::Ask);
        for _ in 0..patience {
            self.take(|it| Some(it) == last_ask);
            self.pass(holds_io);
        }
        (self.space.finding(&self.state) == Some(finding))
            .then(|| Path { start: self.space.start[0], actions: self.actions })
    }

    /// Lets a second pass, or else completes an I/O. Unless it `holds_io`, it prefers the latter.
    fn pass(&mut self, holds_io: bool) -> bool {
        let completes = |action: Action| matches!(action.what, HostStep::Complete(_));
        !holds_io && self.take(completes) || self.take(|it| it == TICK) || self.take(completes)
    }

    /// Takes the first wanted action, if one is possible.
    fn take(&mut self, is_wanted: impl Fn(Action) -> bool) -> bool {
        let mut possible = Vec::new();
        self.space.actions(&self.state, &mut possible);
        let Some(action) = possible.into_iter().find(|action| is_wanted(*action)) else { return false };
        self.state = self.space.next(&self.state, action).expect("a listed action is possible");
        self.actions.push(action);
        true
    }
}
