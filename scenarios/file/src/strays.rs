//! Says which writes of a scenario are *stray*: they stay in flight after their answer.

use crate::scenario::{Command, IoOutcome, Scenario, extras_of};
use sim_disk::Ending;

/// The words of the key `lands`.
pub(crate) const LANDS: [(&str, Option<Ending>); 3] =
    [("before-answer", None), ("after-error", Some(Ending::BEFORE_LANDING)), ("twice", Some(Ending::WITH_COPY))];

pub(crate) fn is_answered_before_landing(command: &Command) -> bool {
    matches!(command, Command::Io { write: true, fate: IoOutcome::Timed { effect, answer }, .. } if answer.high < effect.low)
}

/// Returns the ending of the stray write that the event with this index asks for, if it does.
pub fn ending_of_event(scenario: &Scenario, index: u16) -> Option<Ending> {
    let is_stray = scenario.beyond && is_answered_before_landing(&scenario.script[usize::from(index)].command);
    let is_repeated = extras_of(scenario).repeated_writes.contains(&Some(index));
    is_stray.then_some(if is_repeated { Ending::WITH_COPY } else { Ending::BEFORE_LANDING })
}
