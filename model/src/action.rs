//! Actions: everything that an explorer can choose. [`crate::World::may`] checks whether an action is possible.

#[doc(hidden)]
pub use crate::released::action::*;

use crate::hosted::AgentState;
use crate::lvm::LvmStep;
use crate::pool::PoolStep;
use crate::setup::{Host, Process};
use lease_core::api::{DiskId, Request, Task};
use lease_core::format::Name;
use sim_disk::{Ending, IoId, Landing, PathState, Sampling};
use std::sync::Arc;

/// An event at the manager of the virtual machines, mostly about one host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum HostReport {
    /// The manager gets no answer from the host, which may still run.
    Unreachable,
    /// The manager gets answers from the host again.
    Reachable,
    /// Power management or a person reports that the host is off, or was rebooted.
    Off,
    /// The host has reported for a long time that it cannot read a storage domain that other hosts can read.
    NonOperational,
    /// The host has not answered an order to start a machine, and the manager assumes that the start has failed.
    Failed,
    /// The manager's database was restored from an old copy, according to which the machines are on this host.
    Restored,
    /// A fencing policy prevents the manager from switching the silent host off.
    NotFenced,
    /// The manager restarts. This concerns no host, so the action names the first one.
    Restarted,
    /// The host has not answered for so long that the state of its machines is unknown.
    Silent,
    /// A person says that the host was rebooted, and the manager ignores it, because the host is not silent.
    NotConfirmed,
    /// The manager finds no other host through which it could switch the host off.
    NoProxy,
    /// The host writes a kernel dump, so its machines are down.
    Dumping,
    /// The agent reports no machines, whatever runs on its host.
    FalselyEmpty,
    /// Messages to and from the host begin to be late.
    Delayed,
    /// Orders reach the host, and its answers begin to be lost.
    AnswersLost,
    /// A message to or from the host arrives a second time.
    Repeated,
    /// The manager orders the host to become the pool manager.
    Elected,
    /// The manager refuses to deactivate a storage domain, because a machine on the host has its lease there.
    DomainInUse,
}

impl HostReport {
    /// All values, with the words that traces use.
    pub(crate) const ALL: [(&'static str, HostReport); 18] = [
        ("unreachable", HostReport::Unreachable),
        ("reachable", HostReport::Reachable),
        ("off", HostReport::Off),
        ("non-operational", HostReport::NonOperational),
        ("failed", HostReport::Failed),
        ("restored", HostReport::Restored),
        ("not-fenced", HostReport::NotFenced),
        ("restarted", HostReport::Restarted),
        ("silent", HostReport::Silent),
        ("not-confirmed", HostReport::NotConfirmed),
        ("no-proxy", HostReport::NoProxy),
        ("dumping", HostReport::Dumping),
        ("falsely-empty", HostReport::FalselyEmpty),
        ("delayed", HostReport::Delayed),
        ("answers-lost", HostReport::AnswersLost),
        ("repeated", HostReport::Repeated),
        ("elected", HostReport::Elected),
        ("domain-in-use", HostReport::DomainInUse),
    ];
}

/// A choice of an explorer. In a trace, a replay follows the actions and their times. The events only explain them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
// A tag of its own is faster to match than one that hides in a field.
#[repr(u8)]
pub enum Action {
    /// A task of a daemon is woken, as it has requested.
    Wake { host: Host, task: Task },
    /// The disk samples sectors of a read.
    Sample { disk: DiskId, io: IoId, sampling: Sampling },
    /// Sectors of a write land on the platter. The write may be a ghost.
    Land { disk: DiskId, io: IoId, landing: Landing },
    /// An I/O completes, and its host receives the result.
    Complete { disk: DiskId, io: IoId, ending: Ending },
    /// A ghost I/O disappears. What has not landed by then never will.
    Vanish { disk: DiskId, io: IoId },
    /// A process sends a request to the daemon.
    Ask {
        host: Host,
        /// `None`: the administrator's agent on the host sends it.
        process: Option<Process>,
        request: Request,
    },
    /// A new client process starts and registers with the daemon.
    Spawn {
        host: Host,
        /// A free number.
        process: Process,
    },
    /// A process ends, by itself or because of a signal.
    Exit { host: Host, process: Process },
    /// A process ends, but a child of it continues to use what the process held. Another [`Action::Exit`] with the same
    /// number ends the child.
    LeaveChild { host: Host, process: Process },
    /// A process closes its connection, but continues to use what it holds.
    HangUp { host: Host, process: Process },
    /// A process sends bytes that are no valid message, and continues to run.
    Garble { host: Host, process: Process },
    /// The manager of the virtual machines learns something, true or not. Nothing changes on the host.
    Manager { host: Host, learns: HostReport },
    /// The manager accepts a report of the host that a machine runs there, or no longer does. The report may be old.
    Belief { host: Host, process: Process, runs: bool },
    /// The host's agent of the hosted engine changes its state or its score. Nothing changes on the host.
    Hosted { host: Host, state: AgentState, score: u64 },
    /// A step of the pool manager or of a storage job.
    Pool { host: Host, process: Process, step: PoolStep },
    /// The CPUs of a virtual machine start or resume in this process.
    RunCpus {
        host: Host,
        /// The process has the same number as the machine.
        process: Process,
    },
    /// A live migration ends: a process without memory receives the complete memory of a stopped copy of the same
    /// machine.
    ReceiveMemory {
        host: Host,
        process: Process,
        /// The host of the stopped copy.
        from: Host,
    },
    /// The CPUs of a virtual machine stop. Its memory stays.
    StopCpus { host: Host, process: Process },
    /// A guest begins to write to its disk.
    GuestWrite { host: Host, process: Process },
    /// A write of a guest reaches the disk.
    GuestLands {
        /// The host that has issued the write.
        host: Host,
        /// The number of the write, as in [`Event::GuestWrites`](crate::Event::GuestWrites).
        write: u64,
    },
    /// The guest learns that its write is done.
    GuestDone { host: Host, write: u64 },
    /// The storage gives up a write whose path is not open. The guest's process receives an error.
    GuestFails { host: Host, write: u64 },
    /// A write is lost because its host went down.
    GuestLost { host: Host, write: u64 },
    /// The host loses power, or its kernel panics. Everything on the host stops.
    PowerLoss { host: Host },
    /// The host boots. wdmd and the daemon start, and know that nothing from before the boot still runs.
    PowerOn { host: Host },
    /// A host that is off is reinstalled. From its next boot on, it uses another host name.
    Rename { host: Host, name: Name },
    /// sanlock 5 is installed on a host, which runs it from the next start of its daemon.
    Upgrade { host: Host },
    /// The daemon is killed. Its clients continue to run.
    KillDaemon { host: Host },
    /// The daemon starts again without a reboot. This is possible only after the I/Os of the killed daemon have ended,
    /// because the kernel keeps a process until then.
    StartDaemon { host: Host },
    /// wdmd is killed. The kernel closes the watchdog device for it, which pings the device.
    KillWdmd { host: Host },
    /// A part of the host stops running. The host's clock continues.
    Stall { host: Host, part: Part },
    /// A stalled part runs again.
    Resume { host: Host, part: Part },
    /// The clock of a paused host stops until the host resumes (suspend, or a paused virtual machine).
    StopClock { host: Host },
    /// wdmd tests its clients.
    Test { host: Host },
    /// The watchdog device fires and resets the host.
    Fire { host: Host },
    /// The path of a host to a disk changes.
    SetPath { host: Host, disk: DiskId, state: PathState },
    /// The disk refuses all I/Os of a host, even writes in flight, until the host registers again (SCSI-3 persistent
    /// reservations: PREEMPT AND ABORT).
    Revoke { host: Host, disk: DiskId },
    /// A host registers again after its access was revoked. This is possible only after its earlier I/Os have ended.
    Register { host: Host, disk: DiskId },
    /// The next abort of the host does not reach the disk, so the aborted compare-and-write may still land.
    LoseAbort { host: Host },
    /// CLOCK_MONOTONIC of a host jumps forward by `micros` microseconds.
    JumpClock { host: Host, micros: u64 },
    /// The rate of a host's clock changes.
    SetDrift {
        host: Host,
        /// How much faster than true time the clock runs, in parts per million.
        ppm: i32,
    },
    /// The wall clock of a host is stepped. The daemon's main loop measures its tick with the wall clock, so the next
    /// tick comes early.
    StepWallClock { host: Host },
    /// The current content of a disk is saved.
    Snapshot { disk: DiskId },
    /// A disk returns to the content that was saved last.
    Rollback { disk: DiskId },
    /// From now on, this host reads and writes its own copy of the disk.
    SplitOff { host: Host, disk: DiskId },
    /// One sector is overwritten directly, without an I/O of a host.
    Edit {
        disk: DiskId,
        /// The byte offset of the sector.
        offset: u64,
        /// The new content, without trailing zeros.
        bytes: Arc<[u8]>,
    },
    /// A step of LVM.
    Lvm { host: Host, step: LvmStep },
    /// A disk forgets its persistent reservation and all keys, so that every host can write again.
    ForgetKeys { disk: DiskId },
    /// A new wdmd starts after one was killed, because a person has removed the marker that prevents this. It pings
    /// the device, and knows nothing of the lockspaces that its predecessor guarded.
    RestartWdmd { host: Host },
}

impl Action {
    /// Whether a person would give this action as a cause, such as a lost storage, a killed daemon or a false report to
    /// the manager. Routine, requests and repairs are no faults, and neither are the single steps of an I/O.
    #[doc(hidden)]
    pub fn is_fault(&self) -> bool {
        match self {
            Action::SetPath { state, .. } => *state != PathState::Open,
            Action::Manager { learns, .. } => !matches!(learns, HostReport::Reachable | HostReport::Elected),
            Action::PowerLoss { .. }
            | Action::KillDaemon { .. }
            | Action::KillWdmd { .. }
            | Action::Stall { .. }
            | Action::StopClock { .. }
            | Action::JumpClock { .. }
            | Action::SetDrift { .. }
            | Action::StepWallClock { .. }
            | Action::Revoke { .. }
            | Action::LoseAbort { .. }
            | Action::SplitOff { .. }
            | Action::Rollback { .. }
            | Action::Edit { .. }
            | Action::ForgetKeys { .. }
            | Action::RestartWdmd { .. }
            | Action::HangUp { .. }
            | Action::Garble { .. }
            | Action::LeaveChild { .. } => true,
            Action::Wake { .. }
            | Action::Sample { .. }
            | Action::Land { .. }
            | Action::Complete { .. }
            | Action::Vanish { .. }
            | Action::Ask { .. }
            | Action::Spawn { .. }
            | Action::Exit { .. }
            | Action::Belief { .. }
            | Action::Hosted { .. }
            | Action::Pool { .. }
            | Action::RunCpus { .. }
            | Action::ReceiveMemory { .. }
            | Action::StopCpus { .. }
            | Action::GuestWrite { .. }
            | Action::GuestLands { .. }
            | Action::GuestDone { .. }
            | Action::GuestFails { .. }
            | Action::GuestLost { .. }
            | Action::PowerOn { .. }
            | Action::Rename { .. }
            | Action::Upgrade { .. }
            | Action::StartDaemon { .. }
            | Action::Resume { .. }
            | Action::Test { .. }
            | Action::Fire { .. }
            | Action::Register { .. }
            | Action::Snapshot { .. }
            | Action::Lvm { .. } => false,
        }
    }
}

/// The parts of a host that can stall.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Part {
    /// One thread of the daemon.
    Task(Task),
    /// The whole daemon (SIGSTOP).
    Daemon,
    Wdmd,
    /// Everything on the host except the watchdog device.
    Host,
    /// One client process (SIGSTOP). SIGKILL still ends it, but SIGTERM takes effect only after the process resumes.
    Process(Process),
}
