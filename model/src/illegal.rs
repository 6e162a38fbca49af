//! The reasons why the world refuses an action.

use crate::instant::Instant;
use crate::limits::Budget;
use crate::setup::Host;
use lease_core::api::Task;

/// An action that must happen before time can advance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Due {
    /// A task must be woken.
    Wake { host: Host, task: Task },
    /// wdmd must test its clients.
    Test { host: Host },
    /// The watchdog device must fire.
    Fire { host: Host },
}

/// The reason why the world refuses an action. A refused action changes nothing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, thiserror::Error)]
pub enum Illegal {
    /// The time of the action is in the past.
    #[error("it is {now} already")]
    Past { now: Instant },
    /// Another action must happen first.
    #[error("first comes what is due at {at}: {by:?}")]
    Overdue {
        /// The latest time for the other action.
        at: Instant,
        by: Due,
    },
    #[error("no such host")]
    NoSuchHost,
    #[error("no such disk")]
    NoSuchDisk,
    #[error("no such process")]
    NoSuchProcess,
    /// The number belongs to a live process, to a child that a process has left, or to the administrator's agent.
    #[error("the number of the process is taken")]
    ProcessTaken,
    #[error("the host is off")]
    Off,
    #[error("the host is on")]
    On,
    #[error("no daemon runs")]
    NoDaemon,
    #[error("the daemon runs")]
    DaemonRuns,
    #[error("no wdmd runs")]
    NoWdmd,
    /// The part of the host that has to act does not run. For [`Action::Register`](crate::Action::Register): earlier
    /// I/Os of the host are still in flight.
    #[error("who would do it is stalled")]
    Stalled,
    /// The action would change nothing, or its subject is not in the state that the action requires.
    #[error("it is so already")]
    SoAlready,
    /// Only the clock of a paused host can stop.
    #[error("the host is not paused")]
    NotPaused,
    /// The task has not requested to be woken.
    #[error("the task waits for no time")]
    NoWake,
    /// The action will be possible from this time on.
    #[error("not before {earliest}")]
    TooEarly { earliest: Instant },
    #[error("the process has no connection")]
    NotConnected,
    /// The process was sent SIGKILL. It may still exist in the kernel, but sends no more requests.
    #[error("the process was killed")]
    Killed,
    /// Only a ghost can vanish, but a process still waits for this I/O.
    #[error("somebody waits for the I/O")]
    NoGhost,
    /// The daemon cannot start before the I/Os of the killed daemon have ended.
    #[error("an I/O of the killed daemon is under way")]
    IoOfKilledDaemon,
    /// The CPUs of a virtual machine with a lease run only while its process holds the lease. A volume is activated
    /// only while lvmlockd holds its lock.
    #[error("the VM or the volume does not have its lease")]
    NoLease,
    /// A pool manager or a job begins only after it was granted its lease, and a pool manager first takes its role.
    #[error("the process lacks the lease or the role for that")]
    NotEntitled,
    /// The memory of a virtual machine is complete only while its CPUs are stopped.
    #[error("the CPUs of the VM run")]
    CpusRun,
    /// An I/O of the process is in flight. The kernel keeps the process until the I/O has ended.
    #[error("an I/O of the process is under way")]
    IoOfProcess,
    /// The content of this disk was never saved.
    #[error("nothing is remembered of the disk")]
    NoSnapshot,
    /// The offset is not a multiple of the sector size or is outside the disk, or the data is larger than a sector.
    #[error("no sector lies there")]
    BadPlace,
    /// The limits allow no more faults of this kind.
    #[error("the limits allow no more {0}")]
    Spent(Budget),
    /// The limits demand that the run stays within the fault model, but this action is beyond it.
    #[error("beyond the fault model: {0}")]
    BeyondFaultModel(&'static str),
    /// The disk refuses the action.
    #[error("{0}")]
    Disk(#[from] sim_disk::Illegal),
}
