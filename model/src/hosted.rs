//! The states of the agents that keep oVirt's manager running as a virtual machine: the *hosted engine*.
//!
//! Each host has one agent. The agents publish a score for their host, and the host with the best score starts the
//! machine. Only the states are here, because actions contain them. The agents' rules are in the crate `scenarios`.

/// The state of the agent on one host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum AgentState {
    /// The machine is not on this host.
    Down,
    /// The agent has started the machine, and waits for the manager in the machine to answer.
    Starting,
    /// The machine runs on this host, and the manager answers.
    Up,
    /// The manager does not answer any more.
    BadHealth,
    /// The agent asks the guest to shut down, and later forces it off.
    Stop,
    /// The machine has moved, and may appear on another host.
    MaybeAway,
    /// The machine has crashed or was shut down here. The host has score 0 for a while.
    UnexpectedlyDown,
    /// An administrator keeps the agent from starting the machine on this host, which has score 0.
    LocalMaintenance,
    /// An administrator has ordered all agents to do nothing.
    GlobalMaintenance,
}

impl AgentState {
    /// All values, with the names that `hosted-engine --vm-status` prints.
    pub(crate) const ALL: [(&'static str, AgentState); 9] = [
        ("EngineDown", AgentState::Down),
        ("EngineStarting", AgentState::Starting),
        ("EngineUp", AgentState::Up),
        ("EngineUpBadHealth", AgentState::BadHealth),
        ("EngineStop", AgentState::Stop),
        ("EngineMaybeAway", AgentState::MaybeAway),
        ("EngineUnexpectedlyDown", AgentState::UnexpectedlyDown),
        ("LocalMaintenance", AgentState::LocalMaintenance),
        ("GlobalMaintenance", AgentState::GlobalMaintenance),
    ];

    /// Returns the name that `hosted-engine --vm-status` prints for this state.
    pub const fn name(self) -> &'static str {
        AgentState::ALL[self as usize].0
    }
}
