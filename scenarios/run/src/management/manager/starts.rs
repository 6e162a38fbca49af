//! When and where the manager starts virtual machines.
//!
//! The manager believes each machine to be in some place. `model::manager` has the rules that update a place, and their
//! result `Next` says what to do. The machines of a silent host may still run. A machine is named by the number of its
//! `Process`.

use crate::management::manager::beliefs::{KnownVm, Manager, Tries};
use crate::messages::{Order, Output, Timer, VmReport};
use model::manager::{Next, Report, VmLocation};
use model::setup::{Host, Process};
use std::cmp::Reverse;

/// Handles what a host reports about a machine: updates the manager's beliefs, writes a change into the trace, and does
/// what the new place of the machine demands.
pub(super) fn on_vm_reported(manager: &mut Manager, host: Host, vm: Process, report: VmReport) {
    match report {
        VmReport::MovedTo(target)
            if manager.vm(vm).place.host() == Some(host) && manager.ordered_migrations.remove(&(vm, target)) =>
        {
            expect_on(manager, target, vm);
        }
        VmReport::Is(Report::Absent) | VmReport::MovedTo(_) => hand_over(manager, host, vm),
        VmReport::Is(Report::Running) => drop(manager.ordered_migrations.remove(&(vm, host))),
        VmReport::Is(_) | VmReport::ShutDown => {}
    }
    let (runs, before) = (report == VmReport::Is(Report::Running), manager.vm(vm).place);
    let running = &mut manager.host(host).running;
    // That the machine runs is also news if the manager had it elsewhere, or had lost sight of it.
    let is_news = if runs { running.insert(vm) || before != VmLocation::On(host) } else { running.remove(&vm) };
    if is_news {
        manager.outputs.push_back(Output::Belief(host, vm, runs));
    }
    let place = &mut manager.vm(vm).place;
    let next = match report {
        VmReport::Is(report) => place.reported(host, report),
        VmReport::MovedTo(_) => place.reported(host, Report::Absent),
        VmReport::ShutDown => place.shut_down(host),
    };
    apply_next(manager, host, vm, next);
}

/// Does what the rules about the place of a machine demand after a message of a host: nothing, a start, another
/// attempt, or the end of a copy.
pub(super) fn apply_next(manager: &mut Manager, host: Host, vm: Process, next: Next) {
    match next {
        Next::Wait => {}
        // The machine runs, so later starts may use any host.
        Next::Rest => manager.vm(vm).is_new = false,
        Next::Restart => restart(manager, vm),
        Next::Retry => on_start_failed(manager, host, vm),
        Next::Destroy => manager.send(host, Order::Destroy(vm)),
    }
}

/// Handles the news that a host is off, which may be false. The host is no longer the elected pool manager, and its
/// machines are started elsewhere.
pub(super) fn host_is_off(manager: &mut Manager, host: Host) {
    manager.pool.elected.host_off(host);
    manager.ordered_migrations.retain(|(_, target)| *target != host);
    for vm in manager.all_vms() {
        manager.vm(vm).migrates_to.take_if(|target| *target == host);
        let next = manager.vm(vm).place.host_off(host);
        apply_next(manager, host, vm, next);
    }
}

/// Forgets the earlier attempts to start a machine, and sets the timer for a new attempt at once.
pub(super) fn restart(manager: &mut Manager, vm: Process) {
    manager.vm(vm).tries = Tries::default();
    manager.set_timer(Timer::Start(vm), 0);
}

/// Tries to start a machine that is down, if the manager is responsible for it. A machine that has never run waits
/// until its first host can take it. Any other machine waits a limited time for machines of higher priority, and then
/// starts on any host.
pub(super) fn attempt_start(manager: &mut Manager, vm: Process) {
    let (known, settings) = (*manager.vm(vm), manager.plan.settings);
    if known.place != VmLocation::Down || !manager.plan.starts || known.is_external {
        return;
    }
    let comes_first = |other: &KnownVm| {
        !other.is_external
            && other.priority > known.priority
            && matches!(other.place, VmLocation::Down | VmLocation::Starting { .. })
    };
    if known.is_new {
        match manager.host(known.first_host).can_take(&known) {
            true => order_start(manager, known.first_host, vm),
            false => manager.set_timer(Timer::Start(vm), settings.round),
        }
    } else if known.tries.blocked < settings.blocked && manager.vms.iter().any(comes_first) {
        manager.vm(vm).tries.blocked += settings.round;
        manager.set_timer(Timer::Start(vm), settings.round);
    } else {
        start_on_next_host(manager, vm);
    }
}

/// Starts the machines of a silent host elsewhere, if they have a lease, which keeps out a second copy. Machines of
/// higher priority are ordered first, but no machine waits for another.
pub(super) fn start_unknown(manager: &mut Manager, silent: Host) {
    let mut vms = manager.all_vms().filter(|_| manager.plan.starts).collect::<Vec<_>>();
    vms.sort_by_key(|vm| Reverse(manager.vm(*vm).priority));
    for vm in vms {
        let known = *manager.vm(vm);
        if known.place == VmLocation::Unknown(silent)
            && !known.is_external
            && known.lockspace.is_some()
            && let Some(host) = manager.draw_host(|_, host| host.can_take(&known))
        {
            order_start(manager, host, vm);
        }
    }
}

fn order_start(manager: &mut Manager, host: Host, vm: Process) {
    manager.vm(vm).place.order(host);
    manager.vm(vm).migrates_to = None;
    manager.ordered_migrations.retain(|(migrating, _)| *migrating != vm);
    manager.send(host, Order::Start(vm));
}

/// Orders the start of a machine on a host that has not failed to start it since the last pause. If there is no such
/// host, or too many have failed, sets the timer for an attempt after a pause. The first pauses are short, and all
/// later ones are long.
fn start_on_next_host(manager: &mut Manager, vm: Process) {
    let (known, settings) = (*manager.vm(vm), manager.plan.settings);
    let tries = known.tries;
    if tries.in_a_row < settings.hosts_in_a_row
        && let Some(host) = manager.draw_host(|id, host| !tries.failed.contains(id) && host.can_take(&known))
    {
        return order_start(manager, host, vm);
    }
    let pauses = tries.pauses + 1;
    manager.vm(vm).tries = Tries { pauses, blocked: tries.blocked, ..Tries::default() };
    manager.set_timer(
        Timer::Start(vm),
        if pauses < settings.short_tries { settings.short_pause } else { settings.long_pause },
    );
}

/// Tries again after a host could not start a machine, or the machine was refused its lease. A machine that may still
/// run on a silent host is not tried again here.
fn on_start_failed(manager: &mut Manager, host: Host, vm: Process) {
    let known = manager.vm(vm);
    if known.is_new {
        // A machine that has never run tries its first host again.
        manager.set_timer(Timer::Start(vm), manager.plan.settings.round);
    } else if known.place == VmLocation::Down {
        known.tries.failed.insert(host);
        known.tries.in_a_row += 1;
        start_on_next_host(manager, vm);
    }
}

/// Expects a machine that has left the source of its migration on the target, until that says otherwise.
fn hand_over(manager: &mut Manager, source: Host, vm: Process) {
    let (now, known) = (manager.now, manager.vm(vm));
    if known.place.host() == Some(source)
        && let Some(target) = known.migrates_to.take().filter(|target| *target != source && now < known.migrates_until)
    {
        expect_on(manager, target, vm);
    }
}

fn expect_on(manager: &mut Manager, target: Host, vm: Process) {
    let is_silent = matches!(manager.host(target).contact, super::beliefs::Contact::Silent(_));
    manager.vm(vm).place = if is_silent { VmLocation::Unknown(target) } else { VmLocation::On(target) };
}
