//! What a scenario states about the storage pool and the hosted engine, as plain values.
//!
//! The pool manager (SPM) keeps the leases of virtual machines in the `xleases` volume, which begins with an index of
//! their names.
//!
//! ```toml
//! [pool]
//! lease = "SDM"              # a [[resource]]: the lease of the pool manager
//! on = "A"                   # the first pool manager
//!
//! [hosted_engine]
//! vm = "engine"              # the [[vm]] in which the manager runs
//! ```

use crate::random::Range;
use lease_core::format::Name;
use model::pool::PoolTask;

/// A pool with a pool manager.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PoolPlan {
    /// The index of the resource that is the pool manager's lease.
    pub lease: u16,
    /// The host that the manager elects first.
    pub on: u8,
    /// Where the `xleases` volume begins, in bytes.
    pub offset: u64,
    /// The size of that volume, in bytes.
    pub size: u64,
    /// How often the pool manager asks whether it still has its lease, in microseconds.
    pub watchdog_interval: u64,
}

/// The manager as a virtual machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HostedPlan {
    /// The index of the machine.
    pub vm: u16,
    /// The index of the lockspace whose host ids number the metadata blocks. The agents exchange their states through
    /// these blocks, which are on the storage of this lockspace.
    pub lockspace: u8,
    /// From the start of the machine until the manager works, in microseconds.
    pub boot: Range,
}

/// A command about the pool. `lasts` is the duration of the event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PoolCommand {
    /// A person asks the manager for a task of the pool manager.
    Task(PoolTask),
    /// The host begins a job. `lasts`: how long it copies.
    Job(PoolTask),
    /// A person asks the manager to make the host the pool manager.
    Select,
    /// The connection of the pool manager to sanlock closes, and the pool manager does not notice.
    Disconnect,
    /// The pool manager on the host crashes in its next write of several sectors.
    Tear,
}

/// A setting of the hosted engine. It ends after the duration of its event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HostedCommand {
    /// No agent starts or stops the manager's machine.
    GlobalMaintenance,
    /// The host has score 0, and does not start the manager's machine. A manager that is up there runs on.
    LocalMaintenance,
    /// The score of the host is lower by so much. The host with the best score starts the manager's machine.
    Penalty(u64),
}

/// Converts a text to a name that the index of the `xleases` volume can store. `None`: the text is empty, too long or
/// not ASCII.
pub(crate) fn storable_name(text: &str) -> Option<Name> {
    Name::from_text(text).filter(|_| text.is_ascii() && !text.is_empty())
}
