//! Notices: what an explorer has to know after a step although no event says it, mostly when something is due. Notices
//! save it from searching the whole world after each step.

use crate::instant::Instant;
use crate::setup::{Host, Process};
use lease_core::api::{DiskId, Task};
use sim_disk::IoId;

/// Something to which an explorer may or must react.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Notice {
    /// A task has to be woken within this range of true time. Replaces the previous range of the task.
    Wake {
        host: Host,
        task: Task,
        earliest: Instant,
        /// Time cannot pass beyond this, unless the task is stalled.
        latest: Instant,
    },
    /// A task no longer has to be woken.
    NoWake { host: Host, task: Task },
    /// The host or the daemon that issued this I/O has died. The I/O may still land, or vanish.
    Ghost {
        disk: DiskId,
        io: IoId,
        write: bool,
        /// The latest time at which the I/O may land within the fault model.
        latest: Instant,
    },
    /// The connection of a process broke because the daemon died.
    Disconnected { host: Host, process: Process },
    /// wdmd's next test is due within this range. Replaces the previous range. Both [`Instant::NEVER`]: wdmd is gone.
    TestDue { host: Host, earliest: Instant, latest: Instant },
    /// The watchdog device will fire at this time unless it is pinged first. Replaces the previous time.
    /// [`Instant::NEVER`]: the device does not count.
    FireDue { host: Host, at: Instant },
    /// A host went down during a write of a guest. The write may still land for a short time, or is lost.
    GuestGhost { host: Host, write: u64 },
}
