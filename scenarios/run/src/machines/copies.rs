//! The state of each machine on each host, of the hosts' agents and of the guests' writes, and simple questions about
//! it.

use crate::case::Case;
use crate::context::{Actors, Context};
use crate::messages::{Reply, VmReport};
use crate::queue::{Entry, EventQueue};
use crate::steps::{QueuedStep, VmStep};
use lease_core::api::DiskId;
use lease_core::numbers::Lver;
use model::Instant;
use model::manager::Report;
use model::setup::{Host, Process};
use scenario_file::hard_cases::Corner;
use scenario_file::random::RandomStream;
use scenario_file::random::Range;
use scenario_file::timers::SECOND;
use std::collections::{BTreeMap, BTreeSet};

/// Gives access to the [`Machines`] of a run.
pub(crate) trait HasMachines: Actors {
    fn machines(&self) -> &Machines;
    fn machines_mut(&mut self) -> &mut Machines;
}

/// The copies of all machines: one for each machine on each host.
#[derive(Clone)]
pub(crate) struct Machines {
    /// Indexed by host, then by machine.
    pub(super) copies: Vec<Vec<VmCopy>>,
    /// The writes of guests that are in flight, by number.
    pub(super) writes: BTreeMap<u64, Write>,
    /// After how long an I/O fails that does not reach the storage, in microseconds. Indexed by storage.
    pub(super) gives_up: Vec<u64>,
    /// The machines that have ever had a process.
    pub(super) started: BTreeSet<Process>,
    /// By host. Empty without machines.
    pub(super) agents: Vec<Vdsm>,
    /// What the agents report without being asked. The network takes it after each step.
    pub(crate) outbox: Vec<(Host, Reply)>,
}

/// The manager's agent on a host, like vdsm.
#[derive(Clone)]
pub(super) struct Vdsm {
    pub(super) has_crashed: bool,
    /// The next check of the storage domains.
    pub(super) check: Entry,
    /// The storage domains whose last check has failed, or that were not checked yet.
    pub(super) invalid: BTreeSet<DiskId>,
}

/// One machine on one host.
#[derive(Clone, Copy, Debug)]
pub(crate) struct VmCopy {
    pub(crate) state: CopyState,
    /// The next action of the process.
    pub(super) next: Entry,
    /// The end of the process.
    pub(super) death: Entry,
    /// The version of the machine's lease at the last grant.
    pub(crate) lver: Lver,
    /// How many writes of the guest are in flight.
    pub(crate) writes: u8,
    /// Whether the process would have ended, but for its I/O.
    pub(super) is_draining: bool,
    /// Whether the CPUs have ever run in this process.
    pub(crate) ran: bool,
    /// While a person resumes the copy: the state in which it stays if it does not get its lease.
    pub(super) paused_as: Option<CopyState>,
    /// What the agent reports when the process has ended. `None`: it knows no reason for that end.
    pub(super) exit_report: Option<VmReport>,
    /// The migration to which this copy hands the machine over, and its target.
    pub(super) handover: Option<(Entry, Host)>,
    /// For the target of a migration that has still to open the disk: how long the copying then takes, in microseconds.
    pub(super) copies_for: Option<u64>,
}

/// The state of a machine on one host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CopyState {
    /// There is no process.
    Absent,
    /// Waits for the end of a [grace period](crate::grace) or of its own release, and then asks for this version of its lease.
    Opening {
        lver: Lver,
        has_disk: bool,
    },
    /// Waits for its lease.
    Asking,
    /// Has its lease. The CPUs are about to start.
    Granted,
    Running,
    /// Is about to migrate. The guest starts no more writes.
    Leaving,
    /// Was shut down or killed, or has crashed. Its process ends with the guest's last write.
    Ending,
    /// Has stopped for a migration, whose result is not known yet.
    HandedOver,
    /// Receives its memory from another host.
    Incoming,
    /// A person has stopped it.
    Suspended,
    /// The guest has suspended itself to memory (S3). libvirt keeps the lease.
    Asleep,
    /// An I/O error has stopped it, or it was refused its lease when it was to continue.
    Stopped {
        /// When its last I/O failed, or when the lease was refused.
        since: Instant,
        /// The agent destroys the machine at this time if its storage is not back.
        until: Instant,
        reason: StopReason,
    },
}

/// Why a copy is in the state `Stopped`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum StopReason {
    /// A write of the guest has failed.
    IoError,
    /// A write has failed, but the agent has since found that the storage works again.
    RepairedIoError,
    /// The agent or a failed migration was to let the machine continue, but it did not get its lease.
    LeaseRefused,
}

impl VmCopy {
    /// Returns what the host's agent reports about this copy, including the reason for its end.
    pub(super) fn report(&self) -> VmReport {
        match (self.state, self.exit_report) {
            (CopyState::Absent, Some(report)) => report,
            (state, _) => VmReport::Is(state.report()),
        }
    }
}

impl CopyState {
    /// Returns what the host's agent reports to the manager about a copy in this state.
    pub(crate) const fn report(self) -> Report {
        match self {
            CopyState::Absent => Report::Absent,
            CopyState::Running => Report::Running,
            CopyState::Stopped { .. } | CopyState::Suspended | CopyState::Asleep => Report::Stopped,
            CopyState::Opening { .. }
            | CopyState::Asking
            | CopyState::Granted
            | CopyState::Leaving
            | CopyState::Ending
            | CopyState::HandedOver
            | CopyState::Incoming => Report::Underway,
        }
    }
}

/// A write of a guest that is in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Write {
    pub(super) host: Host,
    /// The copy that waits for the write. `None`: it is a ghost, or a write to a volume.
    pub(super) process: Option<Process>,
    pub(super) disk: DiskId,
    /// The next step of the write.
    pub(super) entry: Entry,
    pub(super) issued: Instant,
    /// Whether no other write was in flight. A real guest writes all the time. So this write stands for those that are
    /// in flight when a path is lost.
    pub(super) first: bool,
    /// Whether the write is on disk, so that only its answer is left.
    pub(super) landed: bool,
    /// Whether the host went down during the write.
    pub(super) ghost: bool,
    /// Whether the write has failed, and lands when its path is back, unless the server restarts.
    pub(super) is_stray: bool,
}

impl Machines {
    /// Creates an absent copy of each machine on each host, and the agents. Draws after how long each storage fails an
    /// I/O.
    pub(crate) fn new(case: &Case<'_>, queue: &mut EventQueue<QueuedStep>, dice: &mut RandomStream) -> Machines {
        let scenario = case.scenario;
        let copy = |host: usize, vm: usize, queue: &mut EventQueue<QueuedStep>| {
            let (host, process) = (Host(host as u8), Process(vm as u16));
            VmCopy {
                state: CopyState::Absent,
                next: queue.entry(QueuedStep::Vm(VmStep::Next(host, process))),
                death: queue.entry(QueuedStep::Vm(VmStep::Death(host, process))),
                lver: Lver(0),
                writes: 0,
                is_draining: false,
                ran: false,
                paused_as: None,
                exit_report: None,
                handover: None,
                copies_for: None,
            }
        };
        let hosts = 0..scenario.hosts.len();
        let agent = |host: usize| Vdsm {
            has_crashed: false,
            check: queue.entry(QueuedStep::Vm(VmStep::Check(Host(host as u8)))),
            invalid: BTreeSet::new(),
        };
        let corner = Corner::of(scenario, case.seed);
        let mut draw_wait = |range: Range| match corner {
            Some(Corner { waits_longest: true, .. }) => range.high,
            Some(_) => range.low,
            None => dice.setting(range),
        };
        Machines {
            agents: hosts.clone().filter(|_| !scenario.vms.is_empty()).map(agent).collect(),
            started: BTreeSet::new(),
            outbox: Vec::new(),
            copies: hosts.map(|host| (0..scenario.vms.len()).map(|vm| copy(host, vm, queue)).collect()).collect(),
            writes: BTreeMap::new(),
            // Only guests, agents and volumes need these times, so a run without them draws none.
            gives_up: match scenario.vms.is_empty() && scenario.lvm.is_empty() {
                true => Vec::new(),
                false => scenario.storages.iter().map(|storage| draw_wait(storage.gives_up)).collect(),
            },
        }
    }

    pub(crate) fn state(&self, host: Host, vm: u16) -> CopyState {
        self.copies[usize::from(host.0)][usize::from(vm)].state
    }

    pub(super) fn vdsm(&mut self, host: Host) -> &mut Vdsm {
        &mut self.agents[usize::from(host.0)]
    }

    /// Puts a report about the state of a copy into the outbox, from which the network takes it to the manager.
    pub(super) fn send_report(&mut self, host: Host, vm: Process) {
        let report = self.copy(host, vm).report();
        self.outbox.push((host, Reply::Changed(vm, report)));
    }

    pub(super) fn copy(&mut self, host: Host, process: Process) -> &mut VmCopy {
        &mut self.copies[usize::from(host.0)][usize::from(process.0)]
    }
}

/// Draws the index of a machine that runs or is suspended on a host. `None`: there is none.
pub(crate) fn draw_vm_on(cx: &mut Context<'_, impl HasMachines>, host: Host) -> Option<u16> {
    let there = |vm: &u16| matches!(cx.actors.machines().state(host, *vm), CopyState::Running | CopyState::Suspended);
    let vms = (0..cx.case.setup.vms.len() as u16).filter(there).collect::<Vec<_>>();
    cx.dice.vms.one_of(&vms)
}

/// Returns how long a machine may have been stopped by an I/O error and still resume: 8 times io_timeout, in
/// microseconds.
pub(crate) fn longest_stop(cx: &Context<'_, impl HasMachines>, host: Host) -> u64 {
    let memberships = &cx.case.setup.hosts[usize::from(host.0)].memberships;
    8 * SECOND * memberships.first().map_or(10, |member| u64::from(member.io_timeout))
}

/// Whether the process of a machine cannot end, because NFS 4 closes its disk only when the server answers.
pub(super) fn waits_to_close(cx: &Context<'_, impl HasMachines>, host: Host, process: Process) -> bool {
    let disk = cx.case.setup.vms[usize::from(process.0)].place.disk;
    cx.case.scenario.mount(disk.0.into()).is_some_and(|mount| mount.is_version_4)
        && cx.world.disk(disk).path(sim_disk::PathId(host.0)) == Ok(sim_disk::PathState::Hung)
}
