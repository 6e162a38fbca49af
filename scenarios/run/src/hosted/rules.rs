//! What an agent of the hosted engine decides in each loop, as in ovirt-hosted-engine-ha.
//!
//! The manager's virtual machine is here called *the machine*. The host with the best score starts it.

use model::hosted::AgentState;
use scenario_file::timers::{PERIOD, SECOND};

/// How long the manager may need to come up.
const STARTING: u64 = 600 * SECOND;
/// How long the manager may be unhealthy after it was up.
const BAD_HEALTH: u64 = 300 * SECOND;
/// How long a guest may take to shut down.
const STOPPING: u64 = 300 * SECOND;
/// How long a machine that has moved may take to appear on another host.
const MAYBE_AWAY: u64 = 40 * SECOND;
/// How long a host has score 0 after the machine has ended there.
const UNEXPECTED: u64 = 560 * SECOND;
/// The machine is stopped if another host's score is better by so much.
const BETTER: u64 = 800;

/// The state of the manager's machine on a host, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Machine {
    /// It is not there. The agent does not distinguish a shutdown from a crash.
    Lost,
    /// It has moved to another host.
    Away,
    /// sanlock has refused its lease because the owner is alive (-243). The agent recognises no other refusal.
    Locked,
    /// Its process exists, and is paused.
    Paused,
    /// It waits for its lease, boots or hangs.
    Unhealthy,
    /// It runs, and the manager in it works.
    Healthy,
}

impl Machine {
    /// Returns whether the machine has a process on the host.
    fn is_there(self) -> bool {
        self >= Machine::Paused
    }
}

/// What an agent knows in one loop.
#[derive(Clone, Copy, Debug)]
pub(super) struct Knowledge {
    /// How long the agent has been in its state, in microseconds.
    pub(super) age: u64,
    /// The state of the machine on the agent's host.
    pub(super) own: Machine,
    /// The score of the agent's host.
    pub(super) score: u64,
    /// The best state of the machine on any other host that is alive.
    pub(super) elsewhere: Machine,
    /// The best score of any other host that is alive. Zero if there is none.
    pub(super) best_score: u64,
    /// Whether the agent has watched the other hosts long enough to know which are alive.
    pub(super) may_start: bool,
    pub(super) global_maintenance: bool,
    pub(super) local_maintenance: bool,
}

/// Returns the next state of an agent. The first rule that fits decides. If the result is `Starting` and the machine is
/// not on the host, the caller starts the machine.
/// docs/internals/ovirt.md#the-hosted-engine describes the states.
pub(super) fn next_state(state: AgentState, known: Knowledge) -> AgentState {
    use AgentState::*;
    let Knowledge { age, own, score, elsewhere, best_score, .. } = known;
    match (state, own) {
        (LocalMaintenance, _) if known.local_maintenance => LocalMaintenance,
        _ if known.global_maintenance => GlobalMaintenance,
        // Local maintenance never stops the machine, and an agent whose manager has come up ignores it.
        _ if known.local_maintenance && !matches!(state, Up | BadHealth) => LocalMaintenance,
        // The agent waits for the machine to come up, or to end.
        (Starting, Machine::Healthy) => Up,
        (Starting, _) if own.is_there() && !is_over(age, STARTING) => Starting,
        (Starting | Stop, _) if own.is_there() => Stop,
        // The machine has gone from this host. The reason decides.
        (Starting | Up | BadHealth, Machine::Locked) => Down,
        (Starting | Up | BadHealth, Machine::Away) => MaybeAway,
        (Starting | Up | BadHealth, Machine::Lost) => UnexpectedlyDown,
        // The machine is here. It must stop if a copy elsewhere is in a better state, another host is much better, or
        // it stays unhealthy. So two healthy copies both go on.
        (Up | BadHealth, _) if elsewhere > own || best_score >= score + BETTER => Stop,
        (Up | BadHealth, Machine::Healthy) => Up,
        (BadHealth, _) if is_over(age, BAD_HEALTH) => Stop,
        (Up | BadHealth, _) => BadHealth,
        // The machine has moved here, or a person has started it.
        _ if own.is_there() => Starting,
        // From here on, the machine is not on this host.
        (UnexpectedlyDown, _) if !is_over(age, UNEXPECTED) => UnexpectedlyDown,
        _ if elsewhere.is_there() => Down,
        (MaybeAway, _) if !is_over(age, MAYBE_AWAY) => MaybeAway,
        (MaybeAway, _) => UnexpectedlyDown,
        // Several hosts with the same score start it at once, and the lease decides.
        (Down, _) if known.may_start && score >= best_score => Starting,
        _ => Down,
    }
}

/// Returns whether the machine ends now, after its agent has been in the state `Stop` for `age` microseconds. In its
/// next loop, the agent forces a paused machine off, and asks any other guest to shut down. A healthy guest does so at
/// once. An unhealthy one counts as hung, and is forced off in the loop after the timeout.
pub(super) fn has_stopped(own: Machine, age: u64) -> bool {
    match own {
        Machine::Unhealthy => is_over(age.saturating_sub(PERIOD), STOPPING),
        _ => age >= PERIOD,
    }
}

/// Returns whether the timeout of a state has passed at this age of the state. The agent starts the timer one loop
/// after it has entered the state, and the timeout must be exceeded.
const fn is_over(age: u64, timeout: u64) -> bool {
    age > PERIOD + timeout
}
