//! Injects faults into hosts, paths and disks, at random times or for the script, and ends those that last.
//!
//! The `rate` of a timed fault is the mean of its intervals.

use crate::actors::Simulation;
use crate::clients::{admins, commands};
use crate::machines::{copies, vdsm};
use crate::management::network::{LinkFault, Packet};
use crate::management::{network, operator};
use crate::messages::Reply;
use crate::paths::{FaultSource, cut, end_cut, on_registered, selected_disks, set_paths};
use crate::queue::Entry;
use crate::steps::{QueuedStep, Undo};
use crate::{fencing, formatting, hosts, io_outcomes, lvm};
use lease_core::api::{DiskId, LsId, Setting, Task};
use lease_core::format::Name;
use model::action::Part;
use model::setup::{Host, LockspaceIx, ResourceIx};
use model::{Action, Illegal, Instant};
use scenario_file::faults::{Fault, PlannedFault, Trigger};
use scenario_file::hard_cases::{self, is_hard};
use scenario_file::moments;
use scenario_file::random::{Range, Signed};
use scenario_file::scenario::Command;
use scenario_file::vms::VmCommand;
use sim_disk::PathState;
use std::sync::Arc;

const EIO: u16 = 5;

/// The pause before a request is repeated that a host could not receive or carry out yet, in microseconds.
const RETRY_PAUSE: u64 = 1_000_000;

/// Schedules the first occurrence of each timed fault that is on, in place of all that were scheduled before.
pub(crate) fn schedule_timed_faults(cx: &mut Simulation<'_>) {
    cx.actors.advanced = None;
    for entry in std::mem::take(&mut cx.actors.injection) {
        cx.queue.remove(entry);
    }
    for fault in Fault::ALL.iter().copied() {
        if fault.trigger() == Trigger::Timed && cx.faults.get(fault).is_some() {
            let entry = cx.queue.entry(QueuedStep::Inject(fault));
            cx.actors.injection.push(entry);
            schedule_next(cx, entry, fault, cx.now);
        }
    }
}

/// Schedules the next occurrence of a timed fault, unless the fault is off, as all are after the healing.
fn schedule_next(cx: &mut Simulation<'_>, entry: Entry, fault: Fault, from: Instant) {
    let Some(planned) = cx.faults.get(fault) else { return };
    // Between 0.5 and 1.5 times the mean. So faults do not keep step with each other, and each one happens again.
    let pause = cx
        .draw_pause(|dice| &mut dice.faults, Range { low: planned.rate / 2, high: planned.rate.saturating_mul(3) / 2 });
    cx.schedule(entry, from.after_micros(pause));
}

/// Injects a timed fault into a random host, counts it if it was possible, and schedules its next occurrence.
pub(crate) fn inject(cx: &mut Simulation<'_>, entry: Entry, fault: Fault) {
    let Some(planned) = cx.faults.get(fault) else { return };
    let lasts = cx.draw_length(|dice| &mut dice.faults, planned.lasts);
    if cx.run_sink.meter.holders().all().any(|holder| planned.hosts.contains(holder.host)) {
        cx.run_sink.exposure.aimed.count(fault);
    }
    let is_doubled = hard_cases::doubles_faults(cx.case.scenario, cx.case.seed);
    let victim = if is_doubled { holding_victim(cx, planned) } else { None };
    if let Some(host) = victim.or_else(|| draw_victim(cx, planned))
        && inject_into(cx, FaultSource::Chance, fault, host, lasts).is_ok()
    {
        cx.fired.count(fault);
        cx.disturbances.note_fault(cx.now, lasts);
    }
    // Counting from the time at which the fault was due keeps its mean rate.
    let was_due = cx.actors.advanced.take_if(|(advanced, _)| *advanced == entry).map(|(_, due)| due);
    schedule_next(cx, entry, fault, was_due.unwrap_or(cx.now));
    if is_hard(cx.case.seed) && was_due.is_none() && cx.actors.advanced.is_none() {
        if is_doubled {
            // A cut continues an outage until the host has reconnected.
            let reconnect =
                moments::time_to_reconnect(cx.case.scenario, lasts, |_| moments::is_cut(&Command::Fault(fault)));
            bring_forward(
                cx,
                entry,
                cx.now.after_micros(lasts.saturating_add(reconnect.high.saturating_sub(1).max(1))),
            );
        } else {
            bring_one_forward(cx, lasts);
        }
    }
}

/// Lets a timed fault of any kind closely follow the one that has just begun: at once, while that lasts, right at its
/// end, or before the hosts have renewed after it.
fn bring_one_forward(cx: &mut Simulation<'_>, lasts: u64) {
    let period = moments::period_micros(cx.case.scenario);
    let after_end = |micros| Range::new(lasts.saturating_add(1), lasts.saturating_add(micros));
    let gap = [Range::new(0, period), Range::new(0, lasts), after_end(1_000), after_end(period)]
        [cx.dice.faults.below(4) as usize];
    let at = cx.now.after_micros(cx.dice.faults.within(gap));
    let Some(entry) = cx.dice.faults.one_of(&cx.actors.injection) else { return };
    bring_forward(cx, entry, at);
}

fn bring_forward(cx: &mut Simulation<'_>, entry: Entry, at: Instant) {
    if let Some(due) = cx.queue.due(entry).filter(|due| *due > at) {
        cx.actors.advanced = Some((entry, due));
        cx.schedule(entry, at);
    }
}

/// Returns the first host that the fault may affect, and that holds a lease, a VM or a volume.
fn holding_victim(cx: &Simulation<'_>, planned: PlannedFault) -> Option<Host> {
    cx.run_sink.meter.holders().all().map(|holder| holder.host).find(|host| planned.hosts.contains(*host))
}

/// Chooses a host that the fault may affect: begins at a random host, and takes the first that `planned` allows.
/// `None`: it allows no host.
fn draw_victim(cx: &mut Simulation<'_>, planned: PlannedFault) -> Option<Host> {
    let hosts = cx.hosts.len() as u64;
    let first = cx.dice.faults.below(hosts);
    let mut all = (0..hosts).map(|step| Host(((first + step) % hosts) as u8));
    all.find(|host| planned.hosts.contains(*host))
}

/// Injects a timed fault into a host. `lasts` is its duration in microseconds. Returns an error if the fault is
/// impossible at the moment.
pub(crate) fn inject_into(
    cx: &mut Simulation<'_>,
    source: FaultSource,
    fault: Fault,
    host: Host,
    lasts: u64,
) -> Result<(), Illegal> {
    match fault {
        // In these calls of `cut`, `None` means the paths to all disks.
        Fault::CutOne => cut(cx, source, host, PathState::Hung, None, Some(lasts)),
        Fault::CutAll => {
            // The fault has happened if the paths of at least one host were cut.
            let mut any = Err(Illegal::SoAlready);
            for index in 0..cx.hosts.len() {
                let cut = cut(cx, source, Host(index as u8), PathState::Hung, None, Some(lasts));
                any = any.or(cut);
            }
            any
        }
        Fault::PathFails => {
            let gone = cx.dice.faults.one_in(4);
            cut(cx, source, host, if gone { PathState::Gone } else { PathState::Failing(EIO) }, None, Some(lasts))
        }
        Fault::PowerLoss => hosts::power_loss(cx, host, Some(lasts)),
        Fault::Fence => {
            hosts::power_loss(cx, host, Some(lasts))?;
            fencing::mark_dead_soon(cx, host);
            Ok(())
        }
        Fault::DaemonKill => hosts::kill_daemon(cx, host, Some(lasts)),
        Fault::WdmdKill => cx.act(Action::KillWdmd { host }),
        Fault::TaskStall => {
            let task = draw_task(cx, host);
            hosts::stall(cx, host, Part::Task(task), Some(lasts))
        }
        Fault::DaemonStall => hosts::stall(cx, host, Part::Daemon, Some(lasts)),
        Fault::WdmdStall => hosts::stall(cx, host, Part::Wdmd, Some(lasts)),
        Fault::HostPause => hosts::stall(cx, host, Part::Host, Some(lasts)),
        Fault::ClockStop => {
            hosts::stall(cx, host, Part::Host, Some(lasts))?;
            cx.act(Action::StopClock { host })
        }
        Fault::ClockJump => cx.act(Action::JumpClock { host, micros: lasts }),
        Fault::Drift => {
            let ppm_max = if cx.case.scenario.beyond { 50_000 } else { 200 };
            let ppm = cx.dice.faults.within_signed(Signed { low: -ppm_max, high: ppm_max });
            cx.act(Action::SetDrift { host, ppm })
        }
        Fault::WallClockStep => cx.act(Action::StepWallClock { host }),
        Fault::Leave => {
            let lockspace = cx.dice.faults.below(cx.case.setup.lockspaces.len() as u64) as u8;
            let only_if_unused = cx.dice.faults.one_in(3);
            admins::ask_leave(cx, host, LockspaceIx(lockspace), only_if_unused)
        }
        Fault::SplitDisk => cx.act(Action::SplitOff { host, disk: DiskId(0) }),
        // The disk is saved now, and gets that content back when the fault ends.
        Fault::Rollback => {
            cx.act(Action::Snapshot { disk: DiskId(0) })?;
            hosts::undo_after(cx, Undo::Rollback(DiskId(0)), lasts);
            Ok(())
        }
        Fault::Edit => {
            let offset = draw_record_offset(cx);
            // A sector is given without its trailing zeros, so this one is all zeros.
            cx.act(Action::Edit { disk: DiskId(0), offset, bytes: Arc::new([]) })
        }
        // The flag says whether the writes fail.
        Fault::ReadsFail => fail_ios(cx, host, false, Some(lasts)),
        Fault::WritesFail => fail_ios(cx, host, true, Some(lasts)),
        Fault::Decay => {
            let offset = draw_record_offset(cx);
            // Records are in the first 256 bytes of a sector. The bytes behind them mean nothing.
            let bit = cx.dice.faults.below(256 * 8);
            flip_bit(cx, offset, bit)
        }
        Fault::Init => {
            let resource = cx.dice.faults.below(cx.case.setup.resources.len() as u64) as u16;
            formatting::initialise(cx, ResourceIx(resource))
        }
        Fault::ProcessStop => {
            let alive = cx.world.processes(host).map(|(process, _)| process).collect::<Vec<_>>();
            let process = cx.dice.faults.one_of(&alive).ok_or(Illegal::NoSuchProcess)?;
            hosts::stall(cx, host, Part::Process(process), Some(lasts))
        }
        Fault::Shutdown => {
            let (force, wait) = (true, cx.dice.faults.one_in(2));
            commands::ask_shutdown(cx, host, force, wait, Some(lasts))
        }
        Fault::Used => {
            let lockspace = cx.dice.faults.below(cx.case.setup.lockspaces.len() as u64) as u8;
            commands::ask_set_config(cx, host, LockspaceIx(lockspace), Setting::Used)?;
            hosts::undo_after(cx, Undo::Unused(host, LockspaceIx(lockspace)), lasts);
            Ok(())
        }
        Fault::Revoke => {
            for disk in 0..cx.case.setup.disks.len() {
                cx.act(Action::Revoke { host, disk: DiskId(disk as u8) })?;
            }
            // I/O that waited behind a hung path is refused now.
            io_outcomes::retry_held(cx, host);
            hosts::undo_after(cx, Undo::Register(host), lasts);
            Ok(())
        }
        Fault::Reinstall => {
            hosts::power_loss(cx, host, Some(lasts))?;
            reinstall(cx, host)
        }
        Fault::CutLink => operator::vm_command(cx, host, VmCommand::CutLink, Some(lasts)),
        Fault::Confirm => operator::vm_command(cx, host, VmCommand::BelieveDown, None),
        Fault::DelayMessages => network::disturb(cx, host, LinkFault::Delays, lasts),
        Fault::LoseAnswers => network::disturb(cx, host, LinkFault::LosesAnswers, lasts),
        Fault::RepeatOrders => network::disturb(cx, host, LinkFault::RepeatsOrders, lasts),
        Fault::RepeatReport if !vdsm::is_running(cx, host) => Err(Illegal::Off),
        Fault::RepeatReport => {
            let report = Packet::Reply(Reply::Status(vdsm::status(cx, host)));
            network::send_after(cx, host, Packet::Repeated(Box::new(report)), lasts);
            Ok(())
        }
        Fault::MigrateVm => {
            let vm = copies::draw_vm_on(cx, host).ok_or(Illegal::NoSuchProcess)?;
            // The destination is any other host, counted on from this one.
            let others = cx.hosts.len() as u64 - 1;
            let to = (u64::from(host.0) + 1 + cx.dice.vms.below(others.max(1))) % (others + 1);
            let (answer_lost, post_copy) = (cx.dice.vms.one_in(4), cx.dice.vms.one_in(4));
            let command = VmCommand::Migrate { vm, to: to as u8, answer_lost, post_copy };
            operator::vm_command(cx, host, command, Some(lasts))
        }
        Fault::SuspendVm => {
            let vm = copies::draw_vm_on(cx, host).ok_or(Illegal::NoSuchProcess)?;
            operator::vm_command(cx, host, VmCommand::Suspend(vm), Some(lasts))
        }
        Fault::CrashVm => {
            let vm = cx.dice.faults.below(cx.case.setup.vms.len() as u64) as u16;
            operator::vm_command(cx, host, VmCommand::Crash(vm), None)
        }
        Fault::LvmlockdKill => lvm::services::kill_lvmlockd(cx, host, lasts),
        Fault::LvmlockdStall => lvm::services::stall_lvmlockd(cx, host, lasts),
        Fault::ServicesReset => lvm::services::reset(cx, host, lasts),
        Fault::KeysForgotten => selected_disks(cx, None).try_for_each(|disk| cx.act(Action::ForgetKeys { disk })),
        // No wildcard, so that a timed fault without an arm does not compile.
        Fault::SlowIo
        | Fault::NearTimeout
        | Fault::LateWrite
        | Fault::LateAnswer
        | Fault::IoError
        | Fault::LostAnswer
        | Fault::ShortIo
        | Fault::SplitRead
        | Fault::Torn
        | Fault::GhostLands
        | Fault::HangUp
        | Fault::ExitMidRequest
        | Fault::ExitHolding
        | Fault::IgnoreTerm
        | Fault::SlowDeath
        | Fault::StaleRead
        | Fault::Rot
        | Fault::Misdirect
        | Fault::TornInside
        | Fault::Garbage
        | Fault::TornNeighbours
        | Fault::CawUnanswered
        | Fault::CawLost
        | Fault::CawLandsLate => unreachable!("only timed faults strike by the clock"),
    }
}

/// Draws a thread of a host's daemon: the main thread, the resource thread, the thread of the first lockspace, or one
/// of the first three workers.
fn draw_task(cx: &mut Simulation<'_>, host: Host) -> Task {
    match cx.dice.faults.below(4) {
        0 => Task::Main,
        1 => Task::Resource,
        2 => Task::Lockspace(LsId(0)),
        _ => {
            let workers = cx.case.setup.hosts[usize::from(host.0)].config.parameters.workers;
            Task::Worker(cx.dice.faults.below(u64::from(workers.clamp(1, 3))) as u8)
        }
    }
}

/// Gives a host that is off a new name, which it uses from its next boot.
fn reinstall(cx: &mut Simulation<'_>, host: Host) -> Result<(), Illegal> {
    let number = cx.dice.faults.bits32();
    let name = Name::from_text(&format!("anew-{}-{number:08x}", host.0)).expect("is short");
    cx.act(Action::Rename { host, name })
}

/// Makes all writes of a host fail from now on if `write` is set, and otherwise all its reads. `lasts`: for how long,
/// in microseconds. `None`: until the healing.
pub(crate) fn fail_ios(cx: &mut Simulation<'_>, host: Host, write: bool, lasts: Option<u64>) -> Result<(), Illegal> {
    if !cx.world.is_up(host) {
        return Err(Illegal::Off);
    }
    let until = lasts.map_or(Instant::NEVER, |lasts| cx.now.after_micros(lasts));
    let (scenario, end) = (cx.case.scenario, &mut cx.hosts[usize::from(host.0)].refused_until[usize::from(write)]);
    let is_scripted = || scenario.script.iter().any(|event| event.command == Command::Refuse { write });
    // No later fault shortens one of the script.
    if until >= *end || !is_scripted() {
        *end = until;
    }
    Ok(())
}

/// Flips one bit of the sector at this byte offset on the first disk.
fn flip_bit(cx: &mut Simulation<'_>, offset: u64, bit: u64) -> Result<(), Illegal> {
    let sector = u64::from(cx.case.setup.disks[0].sector_size);
    let mut bytes = cx.world.disk(DiskId(0)).platter().sector(offset / sector).to_vec();
    let byte = (bit / 8) as usize;
    // Sectors are stored without their trailing zeros. Add those that are needed, and remove them again afterwards.
    if bytes.len() <= byte {
        bytes.resize(byte + 1, 0);
    }
    bytes[byte] ^= 1 << (bit % 8);
    while bytes.last() == Some(&0) {
        bytes.pop();
    }
    cx.act(Action::Edit { disk: DiskId(0), offset, bytes: Arc::from(bytes) })
}

/// Chooses a record that may be in use: one of the first sectors of a lockspace or a resource. Returns its byte offset.
fn draw_record_offset(cx: &mut Simulation<'_>) -> u64 {
    let setup = &cx.case.setup;
    let areas = (setup.lockspaces.len() + setup.resources.len()) as u64;
    let area = cx.dice.faults.below(areas) as usize;
    // A resource begins with its leader and its request record. With the usual host ids, the blocks of the hosts
    // follow.
    let sectors = cx.hosts.len() as u64 + 2;
    let within = cx.dice.faults.below(sectors);
    let (place, geometry) = match setup.lockspaces.get(area) {
        Some(lockspace) => (lockspace.place, lockspace.geometry),
        None => {
            let resource = &setup.resources[area - setup.lockspaces.len()];
            (resource.place, resource.geometry)
        }
    };
    place.offset + within * u64::from(geometry.sector())
}

/// Gives a host its access to all disks back, after the fault `revoke`. If its old I/O is still in flight, tries again
/// later.
pub(crate) fn register(cx: &mut Simulation<'_>, host: Host) -> Result<(), Illegal> {
    let mut must_wait = false;
    for disk in 0..cx.case.setup.disks.len() {
        match cx.act(Action::Register { host, disk: DiskId(disk as u8) }) {
            Ok(()) => {
                on_registered(cx, host, DiskId(disk as u8));
                io_outcomes::retry_held(cx, host);
            }
            // The world says `Stalled` while an I/O of the host is in flight.
            Err(Illegal::Stalled) => must_wait = true,
            // The host has access to this disk already.
            Err(_) => {}
        }
    }
    // One retry serves all disks. With one for each, their number would double every second.
    if must_wait {
        hosts::undo_after(cx, Undo::Register(host), RETRY_PAUSE);
    }
    Ok(())
}

/// Ends a lasting fault, and deletes its entry. If a deadline of the world is overdue, only reschedules the entry
/// behind it.
pub(crate) fn undo(cx: &mut Simulation<'_>, entry: Entry, undo: Undo) {
    // The world would refuse the repair now, and it would never be made. `Host(0)` is a stand-in: this refusal needs no
    // host.
    if let Some(first) = cx.overdue() {
        return cx.retry_if_refused(entry, Host(0), Err(first));
    }
    cx.undos.retain(|(known, _)| *known != entry);
    cx.queue.remove(entry);
    // This fails if the fault has already ended, for example by a reboot. Then there is nothing left to do.
    let _ = match undo {
        Undo::Resume(host, part) => hosts::resume(cx, host, part),
        Undo::Mend(host, only) => end_cut(cx, entry, host, only),
        Undo::Reconnect(host, disk) => set_paths(cx, host, Some(disk.0), PathState::Open),
        Undo::Register(host) => register(cx, host),
        Undo::MarkDead(host) => fencing::mark_dead(cx, host),
        Undo::Reboot(host) => hosts::power_loss(cx, host, Some(RETRY_PAUSE)),
        Undo::Rollback(disk) => cx.act(Action::Rollback { disk }),
        Undo::Unused(host, lockspace) => match commands::ask_set_config(cx, host, lockspace, Setting::Unused) {
            // A stalled daemon cannot receive this, but it remembers that the lockspace is used. So try again
            // later.
            Err(_) if cx.world.daemon_up(host) => {
                hosts::undo_after(cx, undo, RETRY_PAUSE);
                Ok(())
            }
            declared => declared,
        },
    };
}

/// Ends all stalls, path faults and revocations now, whether a random fault or the script began them, and declares the
/// lockspaces of the fault `used` unused. Drops all scheduled ends of faults, so a pending rollback does not happen.
pub(crate) fn undo_everything(cx: &mut Simulation<'_>) {
    cx.cuts.clear();
    let mut used = Vec::new();
    for (entry, undo) in std::mem::take(&mut cx.undos) {
        cx.queue.remove(entry);
        if let Undo::Unused(host, lockspace) = undo {
            used.push((host, lockspace));
        }
    }
    for index in 0..cx.hosts.len() {
        let host = Host(index as u8);
        while let Some((part, _)) = cx.world.stalled(host).first().copied() {
            if hosts::resume(cx, host, part).is_err() {
                break;
            }
        }
        // These fail if a path is already open, or if the host already has access.
        let _ = set_paths(cx, host, None, PathState::Open);
        let _ = register(cx, host);
    }
    for (host, lockspace) in used {
        // This fails if the daemon has ended. The next one will not know that the lockspace was used.
        let _ = commands::ask_set_config(cx, host, lockspace, Setting::Unused);
    }
}
