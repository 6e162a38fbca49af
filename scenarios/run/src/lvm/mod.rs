//! Shared LVM on all hosts: carries out the calls of each host's [`Lvmlockd`], and lets the active volumes be written.
//!
//! `users.rs` chooses the commands, `migration.rs` those of a live migration, and `obstacles.rs` holds them back.
//! `services.rs` has the faults of lvmlockd, and `audit.rs` judges it.

mod audit;
mod migration;
mod obstacles;
pub(crate) mod services;
mod state;
pub(crate) mod users;

pub(crate) use state::{HasLvm, Lvm};

use crate::clients::state::note_grant;
use crate::context::Context;
use crate::machines::guest;
use crate::queue::Entry;
use crate::steps::LvmTurn;
use lease_core::Refusal;
use lease_core::api::{Answer, Mode};
use model::action::Part;
use model::lvm::{Call, LvmCommand, LvmStep, LvmVerb, WriteStage};
use model::setup::{Host, LockKind, LvmSetup};
use model::{Action, Event, Illegal};
use scenario_file::random::Range;
use scenario_file::scenario::Moment;
use scenario_file::timers::{LVM_WORK, SECOND};
use state::{Job, audit, of_host, wake};

/// The pause between two writes to an active volume.
const WRITE_PAUSE: Range = Range::secs(2, 6);
/// EIO: the error of a command about keys that does not reach its disk.
const EIO: u16 = 5;

/// Carries out an entry of the queue that is due.
pub(crate) fn step(cx: &mut Context<'_, impl HasLvm>, entry: Entry, host: Host, turn: LvmTurn) {
    let result = match turn {
        _ if !cx.world.is_up(host) => Ok(()),
        LvmTurn::Command => go_on(cx, host),
        LvmTurn::Write => write(cx, entry, host).map(|()| users::reboot_if_stuck(cx, host)),
        LvmTurn::Start => services::start_lvmlockd(cx, host),
        LvmTurn::StartAll => services::start_all(cx, host),
    };
    cx.retry_if_refused(entry, host, result);
}

pub(crate) fn on_event(cx: &mut Context<'_, impl HasLvm>, event: &Event) {
    let setup = &cx.case.setup;
    match *event {
        Event::Told { host, process, ref request, ref result } => {
            let state = of_host(cx, host);
            if state.awaited.take_if(|(from, asked)| (*from, &*asked) == (process, request)).is_some() {
                reply(cx, host, result.clone(), 0);
            }
        }
        Event::DaemonDown { host } if of_host(cx, host).awaited.take().is_some() => {
            reply(cx, host, Err(Refusal::ClientGone), 0);
        }
        Event::KillpathRun { host, process, .. } => {
            let plan = &cx.case.scenario.lvm;
            of_host(cx, host).audit.on_killpath(process, plan);
            let Some(group) = setup.lvm.group_of(process) else { return };
            of_host(cx, host).lvmlockd.on_killpath(group);
            if plan.groups[usize::from(group.0)].kill_command.is_some() {
                of_host(cx, host).jobs.push_front(Job::of(LvmVerb::Kill, setup.lvm.group(group).metadata));
                wake(cx, host);
            }
        }
        Event::VolumeWrite { host, lock, write, stage } => match stage {
            WriteStage::Issued => guest::follow_write(cx, host, None, setup.lvm.lock(lock).place.disk, write, true),
            WriteStage::Failed if setup.lvm.lock(lock).kind == LockKind::Metadata => {
                of_host(cx, host).audit.on_write_failed();
                of_host(cx, host).lvmlockd.on_write_failed();
                wake(cx, host);
            }
            // A command may wait for the end of this write.
            _ if of_host(cx, host).lvmlockd.closes(lock) => wake(cx, host),
            _ => {}
        },
        Event::Up { host, .. } => services::on_boot(cx, host),
        Event::Down { host, .. } => {
            services::on_host_down(cx, host);
            migration::on_host_down(cx, host);
        }
        _ => {}
    }
}

/// Gives the command its reply, and lets it go on after `pause` microseconds.
fn reply(cx: &mut Context<'_, impl HasLvm>, host: Host, reply: Result<Answer, Refusal>, pause: u64) {
    let (setup, resumes_at) = (&cx.case.setup, cx.now.after_micros(pause));
    let lvmlockd = &of_host(cx, host).lvmlockd;
    if let Some((command, call)) = lvmlockd.command().zip(lvmlockd.call(setup)) {
        audit(cx, host, command, |audit, view| audit.on_call(view, call, reply.clone()));
    }
    let state = of_host(cx, host);
    state.lvmlockd.on_reply(reply, setup);
    state.resumes_at = resumes_at;
    wake(cx, host);
}

/// Makes the next call of the host's command, or begins the next command.
fn go_on(cx: &mut Context<'_, impl HasLvm>, host: Host) -> Result<(), Illegal> {
    let (setup, scenario) = (&cx.case.setup, cx.case.scenario);
    // Every command talks to lvmlockd first, so none makes progress while that is stalled.
    let is_stalled = |(part, _): &(Part, _)| match part {
        Part::Process(process) => setup.lvm.group_of(*process).is_some(),
        part => *part == Part::Host,
    };
    if cx.world.stalled(host).iter().any(is_stalled) {
        return Err(Illegal::Stalled);
    }
    if of_host(cx, host).awaited.is_some() {
        return Ok(());
    }
    let Some(call) = of_host(cx, host).lvmlockd.call(setup) else {
        users::begin_next_command(cx, host);
        return Ok(());
    };
    let mut pause = 0;
    let result = match call {
        Call::Connect(process) => cx.act(Action::Spawn { host, process }),
        Call::Disconnect(process) => cx.act(Action::Exit { host, process }),
        Call::Ask(process, request) => {
            // Set this before asking, because the answer may come within the same step.
            of_host(cx, host).awaited = Some((process, request.clone()));
            let Err(illegal) = cx.act(Action::Ask { host, process, request }) else { return Ok(()) };
            of_host(cx, host).awaited = None;
            Err(illegal)
        }
        Call::Step(step) => cx.act(Action::Lvm { host, step }).map(|()| on_step(cx, host, step)),
        Call::Pause | Call::Work | Call::KillCommand(_) => {
            pause = cx.dice.lvm.length(match call {
                Call::KillCommand(group) => scenario.lvm.groups[usize::from(group.0)].kill_command.unwrap_or(LVM_WORK),
                Call::Work => LVM_WORK,
                _ => Range::exactly(SECOND),
            });
            Ok(())
        }
        _ => unreachable!("the simulator knows each call"),
    };
    match result {
        Ok(()) => reply(cx, host, Ok(Answer::Done), pause),
        // The end of the write wakes the command.
        Err(Illegal::IoOfProcess) => {}
        Err(Illegal::Stalled | Illegal::Overdue { .. }) => return result,
        Err(Illegal::Disk(_)) => reply(cx, host, Err(Refusal::Errno(EIO)), 0),
        Err(_) => reply(cx, host, Err(Refusal::ClientGone), 0),
    }
    Ok(())
}

/// Notes a step that the world has carried out.
fn on_step(cx: &mut Context<'_, impl HasLvm>, host: Host, step: LvmStep) {
    let lvm: &LvmSetup = &cx.case.setup.lvm;
    let removes_group = |command: LvmCommand| command.verb == LvmVerb::RemoveGroup;
    match step {
        LvmStep::Open { lock, mode } if lvm.lock(lock).kind == LockKind::Volume => {
            cx.actors.lvm_mut().was_active[usize::from(lock.0)] = true;
            if mode == Mode::Exclusive {
                note_grant(cx, lock);
            }
            cx.reach_moment(Moment::Grant, host);
        }
        LvmStep::Close { lock } if lvm.lock(lock).kind == LockKind::Volume => {
            migration::on_closed(cx, host, lock);
            cx.reach_moment(Moment::Release, host);
        }
        LvmStep::Open { lock, .. } if of_host(cx, host).lvmlockd.command().is_some_and(removes_group) => {
            users::on_group_removed(cx, lock);
        }
        LvmStep::End { command, outcome } => users::on_command_ended(cx, host, command, outcome),
        _ => {}
    }
}

/// Begins a write to each active volume that has none in flight, and schedules the next ones.
fn write(cx: &mut Context<'_, impl HasLvm>, entry: Entry, host: Host) -> Result<(), Illegal> {
    let (lvm, lvmlockd) = (&cx.case.setup.lvm, &cx.actors.lvm().hosts[usize::from(host.0)].lvmlockd);
    let is_due = |lock: &_| {
        lvm.lock(*lock).kind == LockKind::Volume && !lvmlockd.closes(*lock) && !cx.world.is_writing(host, *lock)
    };
    let due = lvmlockd.open().map(|(lock, _)| lock).filter(is_due);
    for lock in due.filter(|lock| !migration::awaits_vm(cx, host, *lock)).collect::<Vec<_>>() {
        cx.act(Action::Lvm { host, step: LvmStep::Write { lock } })?;
    }
    let pause = cx.dice.lvm.within(WRITE_PAUSE);
    cx.schedule(entry, cx.now.after_micros(pause));
    Ok(())
}
