//! The manager's agent on a host, modelled on vdsm. It checks the storage domains, resumes or destroys machines that an
//! I/O error has stopped, and reports to the manager.
//!
//! The manager polls each agent for a status, and sends orders. Each storage domain is one disk, and is *valid* while
//! the agent can read it.

use crate::clients::admins;
use crate::clients::state::{HasClients, Membership};
use crate::context::Context;
use crate::context::Phase;
use crate::machines::copies::{CopyState, HasMachines, StopReason, VmCopy};
use crate::machines::{copies, libvirt, migration};
use crate::messages::{Order, Reply, Status, VmReport};
use crate::queue::Entry;
use crate::steps::{Migration, QueuedStep, VmStep};
use lease_core::api::DiskId;
use model::action::{HostReport, Part};
use model::manager::{PowerManagement, Report};
use model::setup::{Host, LockspaceIx, Process};
use model::{Action, Illegal, Instant};
use scenario_file::reliance::Reliance;
use scenario_file::scenario::Command;
use scenario_file::timers::{AGENT_START, PERIOD, SECOND};
use scenario_file::vms::{Resume, StorageKind, VmCommand};
use sim_disk::{PathId, PathState};

/// After this time a check that has not ended counts as failed.
const READ_TIMEOUT: u64 = 10 * SECOND;

/// Starts the agent of a host with all domains invalid, and schedules its first check, which finds that each working
/// domain has become valid. Does nothing in a scenario without machines or without a manager.
pub(crate) fn begin(cx: &mut Context<'_, impl HasMachines>, host: Host) {
    if !cx.case.scenario.has_manager() {
        return;
    }
    let Some(agent) = cx.actors.machines_mut().agents.get_mut(usize::from(host.0)) else { return };
    agent.has_crashed = false;
    agent.invalid = (0..cx.case.setup.disks.len() as u8).map(DiskId).collect();
    let check = agent.check;
    cx.schedule(check, cx.now);
}

/// Ends the agent, and notes in the trace that the manager cannot reach it. The machines of its host continue to run.
/// Returns an error if the agent has crashed already.
pub(crate) fn crash(cx: &mut Context<'_, impl HasMachines>, host: Host) -> Result<(), Illegal> {
    if std::mem::replace(&mut cx.actors.machines_mut().vdsm(host).has_crashed, true) {
        return Err(Illegal::SoAlready);
    }
    let _ = cx.act(Action::Manager { host, learns: HostReport::Unreachable });
    Ok(())
}

/// Starts an agent that has crashed, and notes in the trace that the manager can reach it. Returns an error if the
/// agent has not crashed.
pub(crate) fn restart(cx: &mut Context<'_, impl HasMachines>, host: Host) -> Result<(), Illegal> {
    if !cx.actors.machines_mut().vdsm(host).has_crashed {
        return Err(Illegal::SoAlready);
    }
    begin(cx, host);
    let script = &cx.case.scenario.script;
    let has_killed_agent = |event: u16| script[usize::from(event)].command == Command::Vm(VmCommand::KillAgent);
    cx.disturbances.unrepaired.retain(|of, event| *of != host || !has_killed_agent(*event));
    let _ = cx.act(Action::Manager { host, learns: HostReport::Reachable });
    Ok(())
}

/// Forgets why machines have ended on a host, because the host has gone down.
pub(crate) fn on_host_down(cx: &mut Context<'_, impl HasMachines>, host: Host) {
    cx.actors.machines_mut().copies[usize::from(host.0)].iter_mut().for_each(|copy| copy.exit_report = None);
}

/// Returns whether programs run on the host: it is up, and not paused.
pub(crate) fn host_runs(cx: &Context<'_, impl HasMachines>, host: Host) -> bool {
    cx.world.is_up(host) && cx.world.stalled_since(host, Part::Host).is_none()
}

/// Returns whether the agent of a host runs: the host does, and the agent has not crashed.
pub(crate) fn is_running(cx: &Context<'_, impl HasMachines>, host: Host) -> bool {
    host_runs(cx, host) && !cx.actors.machines().agents[usize::from(host.0)].has_crashed
}

// --- Storage domains ---

/// Reads from each storage domain, and schedules the next check. A domain that works again becomes valid, which wakes
/// its stopped machines. On a lost path, schedules the failure of the read. An outage between two checks is not
/// noticed.
pub(crate) fn check_domains(cx: &mut Context<'_, impl HasMachines>, entry: Entry, host: Host) {
    cx.schedule(entry, cx.now.after_micros(PERIOD));
    if !is_running(cx, host) {
        return;
    }
    for disk in (0..cx.case.setup.disks.len() as u8).map(DiskId) {
        match cx.run_sink.cut_since(host, disk) {
            None if cx.actors.machines_mut().vdsm(host).invalid.remove(&disk) => on_domain_valid(cx, host, disk),
            None => {}
            Some(_) => {
                let fails = read_fails_at(cx, host, disk).min(cx.now.after_micros(READ_TIMEOUT));
                cx.schedule_once(QueuedStep::Vm(VmStep::CheckFails(host, disk)), fails);
            }
        }
    }
}

/// Returns when the storage fails a read that is issued now, on a path that is lost.
fn read_fails_at(cx: &Context<'_, impl HasMachines>, host: Host, disk: DiskId) -> Instant {
    match (cx.world.disk(disk).path(PathId(host.0)), cx.case.scenario.storages[usize::from(disk.0)].kind) {
        (Ok(PathState::Hung), StorageKind::Hard) => Instant::NEVER,
        (Ok(PathState::Hung), StorageKind::Nfs) => {
            cx.now.after_micros(super::guest::wait_for_path(cx, host, disk, cx.now))
        }
        (Ok(PathState::Hung), StorageKind::Multipath) => super::guest::queues_until(cx, host, disk),
        // A path that returns errors, or whose device is gone, fails the read at once.
        _ => cx.now,
    }
}

/// Marks a storage domain as invalid when a check has failed, unless the host's path to it works again.
pub(crate) fn on_check_failed(cx: &mut Context<'_, impl HasMachines>, host: Host, disk: DiskId) {
    if cx.run_sink.cut_since(host, disk).is_some() {
        cx.actors.machines_mut().vdsm(host).invalid.insert(disk);
    }
}

/// Wakes the machines that an I/O error on this storage domain has stopped. Only this change, from invalid to valid,
/// lets them go on.
fn on_domain_valid(cx: &mut Context<'_, impl HasMachines>, host: Host, disk: DiskId) {
    for (vm, _) in (0..).zip(&cx.case.setup.vms).filter(|(_, setup)| setup.place.disk == disk) {
        let copy = cx.actors.machines_mut().copy(host, Process(vm));
        if let CopyState::Stopped { reason: reason @ StopReason::IoError, .. } = &mut copy.state {
            *reason = StopReason::RepairedIoError;
            let next = copy.next;
            cx.schedule(next, cx.now);
        }
    }
}

/// Resumes or destroys a stopped machine, as its setting `resume` says, or leaves it stopped. If the agent cannot
/// decide yet, schedules another look.
pub(crate) fn resume_or_destroy(cx: &mut Context<'_, impl HasMachines>, entry: Entry, host: Host, vm: Process) {
    let copy = *cx.actors.machines_mut().copy(host, vm);
    let CopyState::Stopped { since, until, reason } = copy.state else { return };
    let is_repaired = reason == StopReason::RepairedIoError;
    // Wait for the agent to run. On storage that works, also wait for the last writes, which are about to end.
    if !is_running(cx, host) || is_repaired && copy.writes > 0 {
        return cx.schedule(entry, cx.now.after_micros(SECOND));
    }
    let index = usize::from(vm.0);
    // A machine with a lease always has the behaviour `kill`.
    let resume =
        if cx.case.setup.vms[index].lease.is_some() { Resume::Kill } else { cx.case.scenario.vms[index].resume };
    let is_stop_short = cx.now.micros_since(since) <= copies::longest_stop(cx, host);
    match (resume, is_repaired, is_stop_short) {
        (Resume::Auto, true, _) | (Resume::Kill, true, true) => {
            cx.rely_on(Reliance::ManagerResume);
            libvirt::ask_for_lease(cx, host, vm, libvirt::version_of_memory(cx, host, vm))
        }
        // The storage is not back, or the lease was refused. The machine has until its deadline.
        (Resume::Kill, false, _) if cx.now < until => cx.schedule(entry, until),
        (Resume::Kill, ..) => destroy(cx, host, vm),
        (Resume::Auto | Resume::Leave, ..) => {}
    }
}

fn destroy(cx: &mut Context<'_, impl HasMachines>, host: Host, vm: Process) {
    if libvirt::end(cx, host, vm).is_ok() {
        cx.rely_on(Reliance::ManagerDestroy);
    }
}

// --- The manager's orders ---

/// Returns the answer to a poll: the machines on the host, its invalid storage domains, and the lockspaces that it has
/// not joined.
pub(crate) fn status(cx: &Context<'_, impl HasMachines + HasClients>, host: Host) -> Status {
    let (machines, index) = (cx.actors.machines(), usize::from(host.0));
    let vms = (0..).map(Process).zip(machines.copies[index].iter().map(VmCopy::report));
    let members = (0..).map(LockspaceIx).zip(&cx.actors.clients().hosts[index].members);
    Status {
        vms: vms.filter(|(_, report)| *report != VmReport::Is(Report::Absent)).collect(),
        invalid: machines.agents[index].invalid.iter().copied().collect(),
        not_joined: members
            .filter(|(_, member)| member.state != Membership::In)
            .map(|(lockspace, _)| lockspace)
            .collect(),
    }
}

/// Carries out an order, and returns the answer if the manager waits for one.
pub(crate) fn execute(cx: &mut Context<'_, impl HasMachines + HasClients>, host: Host, order: Order) -> Option<Reply> {
    // Power management that lies reports each host as off, and switches none off.
    let lies = cx.case.scenario.manager.power_management == PowerManagement::Lies;
    cx.run_sink.exposure.has_fenced |=
        cx.phase == Phase::Safety && matches!(order, Order::AskPower(_) | Order::SwitchOff { .. });
    match order {
        Order::Start(vm) | Order::Migrate(vm, _) if cx.actors.machines().started.contains(&vm) => {
            cx.rely_on(Reliance::ManagerStart);
        }
        Order::SwitchOff { .. } => cx.rely_on(Reliance::ManagerFence),
        _ => {}
    }
    Some(match order {
        Order::Poll => Reply::Status(status(cx, host)),
        Order::Start(vm) => libvirt::create(cx, host, vm).map_or(Reply::NotCreated(vm), |()| Reply::Created(vm)),
        // Orders that return `None` have no answer, whether or not they succeed: later polls show the result.
        Order::Destroy(vm) => {
            destroy(cx, host, vm);
            return None;
        }
        Order::Migrate(vm, to) => {
            let migration = Migration { vm, from: host, to, answer_lost: false, post_copy: false, target_dies: false };
            // `None`: the migration takes a random time.
            let _ = migration::begin(cx, migration, None);
            return None;
        }
        // `pool::execute` carries this out.
        Order::Pool(_) => return None,
        Order::Leave(lockspace) => {
            let _ = admins::detach(cx, host, lockspace);
            return None;
        }
        Order::RestartAgent => {
            let takes = cx.dice.vms.within(AGENT_START);
            cx.schedule_once(QueuedStep::Vm(VmStep::AgentStarts(host)), cx.now.after_micros(takes));
            Reply::AgentRestarts
        }
        Order::AskPower(of) => Reply::Power { of, is_on: !lies && cx.world.is_up(of) },
        // `policy` has already allowed this.
        Order::SwitchOff { target, .. } => {
            // A host that ran boots again after a while. One that was off stays as it is. If the limits allow no more
            // crashes, the host runs on, and honest power management does not say that it is off.
            if !lies && matches!(cx.act(Action::PowerLoss { host: target }), Err(model::Illegal::Spent(_))) {
                return None;
            }
            Reply::SwitchedOff(target)
        }
    })
}
