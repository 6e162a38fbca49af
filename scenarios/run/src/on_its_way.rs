//! What is still open when a scenario ends.

use model::holders::Protected;

/// A reason why a longer run could have done more harm.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum OnItsWay {
    /// The event with this index in the script was due only after the run's duration.
    Event(u16),
    /// The event with this index still lasted, and its end or a slow timer was still to come.
    End(u16),
    /// The script has told this to start, it has not, and the scenario limits downtime.
    Start(Protected),
    /// This was down, and had not yet reached the scenario's limit.
    Downtime(Protected),
    /// This was down, and its `restart_within` or `active_within` was not decided.
    Return(Protected),
    /// The cluster was not calm.
    Consequences,
}
