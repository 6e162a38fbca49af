//! Everything that the manager of the virtual machines (oVirt's engine) receives and sends. A machine is named by the
//! number of its process.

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
    /// Asks for the status of the host.
    Poll,
    Start(Process),
    /// Ends the machine's process on the host.
    Destroy(Process),
    /// Moves the machine to this other host.
    Migrate(Process, Host),
    Pool(PoolOrder),
    /// The host leaves a lockspace for good.
    Leave(LockspaceIx),
    /// Starts the host's agent again. This order goes over SSH, so it needs no running agent.
    RestartAgent,
    /// Asks the power management of another host whether that host is on.
    AskPower(Host),
    /// Has the power management of `target` switch that host off and on.
    SwitchOff {
        target: Host,
        /// Whether a target that renews its host id is left on.
        unless_renewing: bool,
    },
}

/// An order about the pool manager on a host. Only `Inspect` has an answer: polls show the role of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PoolOrder {
    Start,
    Stop,
    Task(PoolTask),
    /// Asks whether the pool manager's lease has an owner that may be alive.
    Inspect,
}

/// From a host to the manager.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Reply {
    Status(Status),
    /// Follows each status, if there is a pool.
    Role(Role),
    /// The answer to `Inspect` if the lease has no such owner. The manager would ignore any other answer.
    NoPoolManager,
    /// Sent without a poll, when the CPUs of a machine start or its process ends.
    Changed(Process, VmReport),
    /// A suspended machine has moved to this host.
    Arrived(Process),
    /// The process exists. It may still be refused its lease.
    Created(Process),
    /// The host could not start a process for the machine.
    NotCreated(Process),
    /// The command over SSH has succeeded, and the agent is about to start.
    AgentRestarts,
    /// The answer to `AskPower`.
    Power {
        /// The host that was asked about.
        of: Host,
        is_on: bool,
    },
    /// Power management reports that it has switched this host off.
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

/// What a host reports about a machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VmReport {
    Is(Report),
    /// The machine has ended normally.
    ShutDown,
    /// The machine has ended, because it has migrated to that host.
    MovedTo(Host),
}

/// What a person does at the manager.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Operation {
    /// States that a host was rebooted, which may be false.
    ConfirmRebooted(Host),
    Reboot(Host),
    /// Has power management switch a host off and on.
    Fence(Host),
    /// Gives a host an external status other than OK, until then.
    MarkUnhealthy(Host, Instant),
    /// Asks for the start of a machine that is down.
    Run(Process),
    /// Has a machine migrate to a host.
    Migrate(Process, Host),
    /// The database is replaced by an old copy, in which each machine is on its first host.
    Restore {
        /// Whether `engine-backup` does it. Machines without a lease then count as shut down.
        by_backup_tool: bool,
    },
    /// Stops the manager until then.
    Restart(Instant),
    /// Steps the manager's wall clock by so many microseconds.
    StepClock(i64),
    /// Has all hosts leave a lockspace for good.
    Deactivate {
        lockspace: LockspaceIx,
        /// Whether to do so even if a machine with a lease in the lockspace is on a host.
        force: bool,
    },
    PoolTask(PoolTask),
    SelectPoolManager(Host),
}

/// A timer of the manager. Setting a timer replaces its earlier time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Timer {
    Poll(Host),
    /// The end of a wait in the fencing of a host.
    Fencing(Host),
    /// The next attempt to start a machine.
    Start(Process),
    /// The next election of a pool manager, if none is elected.
    Election,
    /// The manager runs again after a restart.
    Restarted,
}

/// What the manager reacts to.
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

/// What the manager leaves for the network to carry out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Output {
    Send(Host, Order),
    Set(Timer, Instant),
    /// A line for the trace.
    Note(Host, HostReport),
    /// For the trace, too: whether the manager believes that a machine runs on a host.
    Belief(Host, Process, bool),
}
