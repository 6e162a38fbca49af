//! Everything that the manager receives and sends. A machine is named by the number of its process.

use lease_core::api::DiskId;
use model::Instant;
use model::action::HostReport;
use model::manager::Report;
use model::pool::PoolTask;
use model::pool::election::Role;
use model::setup::{Host, LockspaceIx, Process};

/// From the manager to a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    Poll,
    Start(Process),
    Destroy(Process),
    Migrate(Process, Host),
    Pool(PoolOrder),
    /// The host leaves a lockspace for good.
    Leave(LockspaceIx),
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

/// None has an answer: polls show the role of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PoolOrder {
    Start,
    Stop,
    Task(PoolTask),
}

/// From a host to the manager.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Reply {
    Status(Status),
    /// Follows each status, if there is a pool.
    Role(Role),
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
    /// By so many microseconds.
    StepClock(i64),
    Deactivate {
        lockspace: LockspaceIx,
        force: bool,
    },
    PoolTask(PoolTask),
    SelectPoolManager(Host),
}

/// Setting a timer replaces its earlier time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Timer {
    Poll(Host),
    Fencing(Host),
    Start(Process),
    Election,
    Restarted,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Input {
    Timer(Timer),
    Reply(Host, Reply),
    /// The connection has failed or timed out. The host may have carried out the order, or may still do so.
    NoAnswer(Host, Order),
    Person(Operation),
    /// The host on which the manager works from now on, as a hosted engine. `None`: it does not work.
    Home(Option<Host>),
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
