//! Everything that the manager receives and sends. A machine is named by the number of its process.

use lease_core::api::DiskId;
use model::Instant;
use model::action::HostReport;
use model::manager::Report;
use model::setup::{Host, LockspaceIx, Process};

/// From the manager to a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    Poll,
    Start(Process),
    Destroy(Process),
    Migrate(Process, Host),
    /// Goes over SSH, so it needs no agent.
    RestartAgent,
    /// Asks the power management of another host whether that host is on.
    AskPower(Host),
    /// Has the power management of another host switch it off and on.
    SwitchOff {
        target: Host,
        unless_renewing: bool,
    },
}

/// From a host to the manager.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Reply {
    Status(Status),
    /// Sent without a poll, when the CPUs of a machine start or its process ends.
    Changed(Process, VmReport),
    /// A suspended machine has moved to this host.
    Arrived(Process),
    /// The process exists. It may still be refused its lease.
    Created(Process),
    NotCreated(Process),
    AgentRestarts,
    Power {
        of: Host,
        is_on: bool,
    },
    SwitchedOff(Host),
    /// The host renews its host id, so it was left on.
    Spared(Host),
    /// The kernel of the host has crashed and writes a dump.
    Dumping,
}

/// The answer to a poll.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Status {
    /// In the order of their numbers, without absent ones.
    pub(crate) vms: Vec<(Process, VmReport)>,
    /// The storage domains that the host cannot read.
    pub(crate) invalid: Vec<DiskId>,
    pub(crate) not_joined: Vec<LockspaceIx>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VmReport {
    Is(Report),
    /// The machine has ended normally.
    ShutDown,
}

/// What a person does at the manager.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Operation {
    ConfirmRebooted(Host),
    Reboot(Host),
    Fence(Host),
    /// Gives a host an external status other than OK, until then.
    MarkUnhealthy(Host, Instant),
    Run(Process),
    /// The database is replaced by an old copy, in which each machine is on its first host.
    Restore {
        by_backup_tool: bool,
    },
    /// Stops the manager until then.
    Restart(Instant),
}

/// Setting a timer replaces its earlier time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Timer {
    Poll(Host),
    Fencing(Host),
    Start(Process),
    Restarted,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Input {
    Timer(Timer),
    Reply(Host, Reply),
    /// The connection has failed or timed out. The host may have carried out the order, or may still do so.
    NoAnswer(Host, Order),
    Person(Operation),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Output {
    Send(Host, Order),
    Set(Timer, Instant),
    /// A line for the trace.
    Note(Host, HostReport),
    /// For the trace, too: whether the manager believes that a machine runs on a host.
    Belief(Host, Process, bool),
}
