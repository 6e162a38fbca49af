//! Events: the results of an action, in order. They explain a run, but a replay follows only the actions. The history,
//! the digest and every trace are computed from events.
//!
//! The explorer passes a [`Sink`] to the world to receive the events.

use crate::action::{Action, Part};
use crate::excuse::Excused;
use crate::instant::Instant;
use crate::lvm::{LvmStep, WriteStage};
use crate::notice::Notice;
use crate::pool::{PoolTask, Progress};
use crate::setup::{Host, Process, ResourceIx};
use lease_core::Refusal;
use lease_core::api::{
    Answer, DiskId, EngineEvent, Killpath, LsId, Mode, PreviousRun, ReceivedEvent, Request, Signal, Slot, Task,
    WatchdogMessage,
};
use lease_core::numbers::{Lver, Second, Time};
use sim_disk::{Bytes, Completion, Ending, IoId, PathState};

/// The path of a host whose access is revoked. Its I/Os fail with EBADE: a reservation conflict.
pub(crate) const REVOKED: PathState = PathState::Failing(sim_disk::RESERVATION_CONFLICT);

/// Something that has happened in the world.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
// A tag of its own is faster to match than one that hides in a field.
#[repr(u8)]
pub enum Event {
    /// The explorer has chosen this action. Always the first event of a step.
    Chosen(Action),
    /// A daemon has issued a read. Offset and length are in bytes.
    ReadIssued {
        host: Host,
        task: Task,
        /// The slot under which the engine knows the I/O.
        slot: Slot,
        disk: DiskId,
        io: IoId,
        offset: u64,
        length: u64,
    },
    /// A daemon has issued a write. Offset and length are in bytes.
    WriteIssued {
        host: Host,
        task: Task,
        slot: Slot,
        disk: DiskId,
        io: IoId,
        offset: u64,
        length: u64,
        /// The data, without trailing zeros.
        bytes: Bytes,
    },
    /// Sectors of a write have landed on a platter. Offset and length are in bytes.
    Landed {
        /// The host that has issued the write. It may be down by now.
        host: Host,
        disk: DiskId,
        io: IoId,
        offset: u64,
        length: u64,
        /// Whether the host went down or its daemon died after issuing the write.
        ghost: bool,
        /// Whether the platter now contains exactly what was written.
        intact: bool,
    },
    /// The disk has sampled sectors of a read.
    Sampled { disk: DiskId, io: IoId },
    /// An I/O has completed at its host.
    Completed {
        host: Host,
        slot: Slot,
        disk: DiskId,
        io: IoId,
        /// The outcome that the explorer has chosen.
        ending: Ending,
        /// The result that the host has received.
        completion: Completion,
        /// The true time from issue to completion, in microseconds.
        took: u64,
    },
    /// A ghost I/O or an aborted one has disappeared. What had not landed by then never will.
    Vanished { disk: DiskId, io: IoId },
    /// The write that is issued next, under this number, is a compare-and-write.
    Compares { host: Host, disk: DiskId, io: IoId },
    /// A compare-and-write has found other contents in the sector at byte `offset`, and has written nothing.
    Miscompared { host: Host, disk: DiskId, io: IoId, offset: u64 },
    /// The kernel has aborted a compare-and-write whose time was over. It vanishes next.
    Aborted { host: Host, slot: Slot, disk: DiskId, io: IoId },
    /// An event inside an engine.
    Engine { host: Host, event: EngineEvent },
    /// A request has reached a daemon.
    Asked {
        host: Host,
        /// `None`: the administrator's agent has sent it.
        process: Option<Process>,
        request: Request,
    },
    /// The sender of a request has received the answer.
    Told {
        host: Host,
        /// `None`: the administrator's agent has received it.
        process: Option<Process>,
        request: Request,
        result: Result<Answer, Refusal>,
    },
    /// A process begins to use a resource, because its acquire was granted.
    UseBegins {
        host: Host,
        process: Process,
        resource: ResourceIx,
        /// The granted version.
        lver: Lver,
        mode: Mode,
    },
    /// A process begins to use a resource in another mode or under another version. It does so before it asks for a
    /// conversion to shared, after that conversion was refused, and after a conversion was granted.
    UseChanges {
        host: Host,
        process: Process,
        resource: ResourceIx,
        /// The version that was granted last.
        lver: Lver,
        /// The mode from now on.
        mode: Mode,
    },
    /// A process stops using a resource: because it is about to ask for the release, because it has ended, or because
    /// its host has gone down.
    UseEnds { host: Host, process: Process, resource: ResourceIx, lver: Lver },
    /// A daemon has sent a signal to a process.
    Signalled { host: Host, process: Process, signal: Signal },
    /// The daemon has sent SIGKILL to its own process group, because it took process 0 for a holder.
    SelfSignalled { host: Host },
    /// A process has received an event from another host.
    Notified { host: Host, process: Process, told: ReceivedEvent },
    /// The daemon runs the program that a process has named, instead of sending a signal.
    KillpathRun { host: Host, process: Process, killpath: Killpath },
    /// A new client process has registered with the daemon.
    Spawned { host: Host, process: Process },
    /// A process has ended. A child of it may still run.
    Ended { host: Host, process: Process },
    /// A process has closed its connection, but continues to run.
    HungUp { host: Host, process: Process },
    /// wdmd has received a message.
    Watchdog {
        host: Host,
        /// The lockspace to which the connection belongs.
        lockspace: LsId,
        message: WatchdogMessage,
    },
    /// wdmd has tested its clients.
    Tested {
        host: Host,
        /// The earliest expiry among the failing clients. `None`: all clients pass.
        failing: Option<Second>,
    },
    /// The watchdog device was pinged.
    Pinged {
        host: Host,
        by: Ping,
        /// When the device fires unless something else happens.
        fires: Instant,
    },
    /// An emulated watchdog device has stopped counting because its host is paused. It continues when the host resumes.
    DeviceStopped { host: Host },
    /// The host has lost power or was reset.
    Down {
        host: Host,
        /// Whether the watchdog device has reset the host.
        by_watchdog: bool,
    },
    /// The host has booted.
    Up {
        host: Host,
        /// The time that the host's clock shows now.
        clock: Time,
    },
    /// The daemon has started.
    DaemonUp {
        host: Host,
        /// What the daemon knows about its previous run.
        last_life: PreviousRun,
    },
    /// The daemon has ended or was killed.
    DaemonDown { host: Host },
    /// wdmd was killed.
    WdmdDown { host: Host },
    /// A part of a host has stopped running.
    Stalled { host: Host, part: Part },
    /// A stalled part of a host runs again.
    Resumed {
        host: Host,
        part: Part,
        /// How long the stall lasted, in microseconds of true time.
        stood: u64,
    },
    /// The path of a host to a disk has changed.
    PathChanged { host: Host, disk: DiskId, state: PathState },
    /// A host's clock has jumped, stopped, resumed or changed its rate, or the wall clock was stepped.
    ClockChanged {
        host: Host,
        /// The time that CLOCK_MONOTONIC shows now.
        clock: Time,
    },
    /// The content of a disk was saved, rolled back, split or edited.
    MediumChanged { disk: DiskId },
    /// The CPUs of a virtual machine have started or resumed in a process.
    CpusRun {
        host: Host,
        process: Process,
        /// How many times the machine's CPUs have started so far, on all hosts together. This numbers the starts.
        run: u32,
        /// The number of the first start in this process. The guest writes this number to its disk.
        copy: u32,
        /// The number of the start whose memory the machine continues with. Zero: the machine boots.
        memory: u32,
    },
    /// A process has received the memory of a virtual machine.
    MemoryReceived {
        host: Host,
        process: Process,
        /// The host that the memory comes from.
        from: Host,
    },
    /// The CPUs of a virtual machine have stopped. Its memory is kept.
    CpusStop { host: Host, process: Process },
    /// A guest has begun to write to its disk.
    GuestWrites {
        host: Host,
        process: Process,
        /// The number of the write.
        write: u64,
    },
    /// A write of a guest has reached the disk.
    GuestLanded {
        /// The host that has issued the write.
        host: Host,
        process: Process,
        write: u64,
        /// The copy of the machine that wrote it, as in [`Event::CpusRun`].
        copy: u32,
        /// Whether the host went down before the write landed.
        ghost: bool,
    },
    /// A process has received the result of its guest's write.
    GuestTold { host: Host, process: Process, write: u64, failed: bool },
    /// A write of a guest is lost because its host went down.
    GuestLost { host: Host, write: u64 },
    /// A task of the pool manager or a storage job has made a write, or has ended.
    Pool { host: Host, process: Process, task: PoolTask, progress: Progress },
    /// The pool manager has overwritten the area of a resource. Its versions begin again.
    Overwritten { host: Host, resource: ResourceIx },
    /// The end of a run: the explorer has healed all faults, and the system is quiescent.
    AtRest,
    /// LVM has taken a step.
    Lvm { host: Host, step: LvmStep },
    /// A write to a volume, or to the metadata of a group, has reached a stage. If it is lost with its host, that is
    /// [`Event::GuestLost`].
    VolumeWrite { host: Host, lock: ResourceIx, write: u64, stage: WriteStage },
    /// A host's key was removed from a disk, or the host may write there again.
    WriteAccess { host: Host, disk: DiskId, may_write: bool },
    /// A new wdmd has started without a boot.
    WdmdUp { host: Host },
}

impl Event {
    /// Returns the host that the event concerns. `None` if it concerns only a disk, or the whole run.
    pub fn host(&self) -> Option<Host> {
        match *self {
            Event::Chosen(ref action) => action.host(),
            Event::ReadIssued { host, .. }
            | Event::WriteIssued { host, .. }
            | Event::Landed { host, .. }
            | Event::Completed { host, .. }
            | Event::Compares { host, .. }
            | Event::Miscompared { host, .. }
            | Event::Aborted { host, .. }
            | Event::Engine { host, .. }
            | Event::Asked { host, .. }
            | Event::Told { host, .. }
            | Event::UseBegins { host, .. }
            | Event::UseChanges { host, .. }
            | Event::UseEnds { host, .. }
            | Event::Signalled { host, .. }
            | Event::SelfSignalled { host, .. }
            | Event::Notified { host, .. }
            | Event::KillpathRun { host, .. }
            | Event::Spawned { host, .. }
            | Event::Ended { host, .. }
            | Event::HungUp { host, .. }
            | Event::Watchdog { host, .. }
            | Event::Tested { host, .. }
            | Event::Pinged { host, .. }
            | Event::DeviceStopped { host, .. }
            | Event::Down { host, .. }
            | Event::Up { host, .. }
            | Event::DaemonUp { host, .. }
            | Event::DaemonDown { host, .. }
            | Event::WdmdDown { host, .. }
            | Event::Stalled { host, .. }
            | Event::Resumed { host, .. }
            | Event::PathChanged { host, .. }
            | Event::ClockChanged { host, .. }
            | Event::CpusRun { host, .. }
            | Event::MemoryReceived { host, .. }
            | Event::CpusStop { host, .. }
            | Event::GuestWrites { host, .. }
            | Event::GuestLanded { host, .. }
            | Event::GuestTold { host, .. }
            | Event::Pool { host, .. }
            | Event::Overwritten { host, .. }
            | Event::Lvm { host, .. }
            | Event::VolumeWrite { host, .. }
            | Event::WriteAccess { host, .. }
            | Event::WdmdUp { host }
            | Event::GuestLost { host, .. } => Some(host),
            Event::Sampled { .. } | Event::Vanished { .. } | Event::MediumChanged { .. } | Event::AtRest => None,
        }
    }
}

/// What pinged a watchdog device.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ping {
    /// wdmd has opened the device.
    Open,
    /// A test of wdmd has passed.
    Test,
    /// wdmd has closed the device without the magic character. The driver pings once, and the device continues to
    /// count.
    Close,
    /// wdmd has died, and the kernel has closed the device for it.
    KernelClose,
}

/// Receives all events of a run.
pub trait Sink {
    /// Receives each event, in order. The default forwards to the old name of this method, so that a sink may implement
    /// either.
    fn event(&mut self, at: Instant, event: &Event) {
        self.happening(at, event);
    }

    /// The name under which sinks of the first release implement [`Sink::event`].
    #[doc(hidden)]
    fn happening(&mut self, _at: Instant, _event: &Event) {}

    /// Called between the events when something becomes due, or when its time changes. The default ignores the notice:
    /// only an explorer that schedules actions by their time needs it. The simulator is one, and keeps its notices.
    fn notice(&mut self, _notice: Notice) {}

    /// Called when the faults of the scenario end, and the test of the recovery begins. The repairs and faults that
    /// follow at this very moment are the simulator's, not the scenario's. This is no event, so no digest contains it.
    fn healing(&mut self, _at: Instant) {}

    /// Receives a fact about the run that no event has. A sink that wraps another passes on [`Sink::event`] and this.
    /// The default calls the methods that earlier releases have for their remarks. A new remark gets no such method.
    #[doc(hidden)]
    fn remark(&mut self, remark: Remark<'_>) {
        match remark {
            Remark::Healing(at) => self.healing(at),
            Remark::StoppedOnPurpose(at, vm) => self.stopped_on_purpose(at, vm),
            Remark::Excused(excused) => self.excused(excused),
            Remark::ToldToStart(..) | Remark::StartCancelled(..) | Remark::EndsByItself(..) => {}
        }
    }

    #[doc(hidden)]
    fn stopped_on_purpose(&mut self, _at: Instant, _vm: Process) {}

    #[doc(hidden)]
    fn excused(&mut self, _excused: &Excused) {}
}

/// A fact about a run that is no event, so no digest contains it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Remark<'a> {
    /// See [`Sink::healing`].
    Healing(Instant),
    /// A person shuts a VM down or suspends it. Its events are those of a crash or a pause, so a replay of actions
    /// lacks this remark.
    StoppedOnPurpose(Instant, Process),
    /// A VM's process on a host is to end because it has crashed or was shut down. Its events are those of a kill.
    EndsByItself(Host, Process),
    /// What the checks have not judged, at the end of a run or a replay.
    Excused(&'a Excused),
    /// A person orders the start of a VM or a volume that no host has. The order need not lead to any event. The
    /// number is that of the VM, or of the volume's lock. No cluster has both.
    ToldToStart(Instant, u16),
    /// A person takes that order back before a host has obeyed it.
    StartCancelled(Instant, u16),
}

/// Lets code that seldom runs take a `dyn` sink, so that it is not compiled once more for each type of sink.
impl Sink for &mut dyn Sink {
    fn event(&mut self, at: Instant, event: &Event) {
        (**self).event(at, event);
    }

    fn notice(&mut self, notice: Notice) {
        (**self).notice(notice);
    }

    fn healing(&mut self, at: Instant) {
        self.remark(Remark::Healing(at));
    }

    fn stopped_on_purpose(&mut self, at: Instant, vm: Process) {
        self.remark(Remark::StoppedOnPurpose(at, vm));
    }

    fn excused(&mut self, excused: &Excused) {
        self.remark(Remark::Excused(excused));
    }

    fn remark(&mut self, remark: Remark<'_>) {
        (**self).remark(remark);
    }
}

/// Adds up the excuses of runs, and ignores all else.
impl Sink for Excused {
    fn event(&mut self, _at: Instant, _event: &Event) {}

    fn excused(&mut self, excused: &Excused) {
        self.add(excused);
    }
}

/// Ignores everything.
impl Sink for () {
    fn event(&mut self, _at: Instant, _event: &Event) {}
}
