//! What the manager concludes when a host answers a poll, and when it does not.
//!
//! A host that has not answered for its *grace* period counts as silent, and its fencing begins.

use crate::management::manager::beliefs::{Contact, Manager};
use crate::management::manager::{fencing, starts};
use crate::messages::{Order, Status, Timer, VmReport};
use lease_core::api::DiskId;
use model::Instant;
use model::action::HostReport;
use model::manager::Report;
use model::setup::Host;
use scenario_file::timers::{GRACE_OF_SPM, GRACE_PER_VM, NEXT_TRY, SECOND};

/// The manager's request timeout. After it, a migration that has not ended may be ordered again.
const MIGRATION_WAIT: u64 = 180 * SECOND;

/// Updates the beliefs about a host and its machines from its answer to a poll, and schedules the next poll. The answer
/// ends any fencing of the host. The manager may then start, destroy or move machines.
pub(super) fn on_answer(manager: &mut Manager, host: Host, status: Status) {
    manager.set_timer(Timer::Poll(host), manager.plan.settings.poll);
    let now = manager.now;
    let known = manager.host(host);
    (known.contact, known.failed, known.answered, known.stepped) = (Contact::Up, 0, now, 0);
    (known.fencing, known.is_dumping, known.not_joined) = (None, false, status.not_joined);
    // A domain that was invalid before keeps the time of its first report.
    let since = |disk| known.invalid.iter().copied().find(|(other, _)| *other == disk).unwrap_or((disk, now));
    known.invalid = status.invalid.into_iter().map(since).collect();

    // A machine that the manager expects on the host is absent if the status does not list it.
    let expected = manager.all_vms().filter(|vm| manager.vms[usize::from(vm.0)].place.host() == Some(host));
    let expected = expected.chain(manager.hosts[usize::from(host.0)].running.iter().copied());
    let missing = expected.filter(|vm| status.vms.binary_search_by_key(vm, |(vm, _)| *vm).is_err());
    let missing = missing.map(|vm| (vm, VmReport::Is(Report::Absent))).collect::<Vec<_>>();
    for (vm, report) in missing.into_iter().chain(status.vms) {
        starts::on_vm_reported(manager, host, vm, report);
    }
    update_operational(manager, host);
}

/// Counts a failed poll, and schedules the next one. When the grace is over and enough polls have failed, the host
/// becomes silent, and its fencing begins. After further failed polls, those of its machines that have a lease are
/// started elsewhere.
pub(super) fn on_no_answer(manager: &mut Manager, host: Host) {
    let (now, settings) = (manager.now, manager.plan.settings);
    manager.set_timer(Timer::Poll(host), settings.poll);
    let vms = manager.vms.iter().filter(|vm| vm.place.host() == Some(host)).count() as u64;
    let grace = settings.grace + GRACE_PER_VM * vms + GRACE_OF_SPM * u64::from(manager.pool.elected.0 == Some(host));
    let known = manager.host(host);
    known.failed += 1;
    // The manager measures with its wall clock, so a step of that clock shortens or lengthens the grace.
    let is_grace_over = now.micros_since(known.answered).saturating_add_signed(known.stepped) >= grace;
    known.contact = match known.contact {
        Contact::Silent(polls) => Contact::Silent(polls + 1),
        Contact::Rebooting(until) if now < until => return,
        _ if is_grace_over && known.failed > settings.attempts => Contact::Silent(1),
        _ => Contact::Connecting,
    };
    let Contact::Silent(polls) = known.contact else { return };
    if polls == 1 {
        manager.note(host, HostReport::Silent);
        manager.vms.iter_mut().for_each(|vm| vm.place.silent(host));
        fencing::begin(manager, host);
    }
    // The first attempt comes after `first_try` failed polls, and then one after every `NEXT_TRY` more.
    let is_attempt_due = polls.checked_sub(settings.first_try).is_some_and(|more| more.is_multiple_of(NEXT_TRY));
    if is_attempt_due {
        starts::start_unknown(manager, host);
    }
}

/// Marks a host as non-operational if it has long been unable to read a storage domain that another host can read, and
/// otherwise as operational. The manager starts nothing on a non-operational host, and moves the machines that still
/// run there.
fn update_operational(manager: &mut Manager, host: Host) {
    let now = manager.now;
    let is_own_fault = |&(disk, since): &(DiskId, Instant)| {
        now.micros_since(since) >= manager.plan.settings.domain_failure
            && manager.hosts.iter().any(|other| other.can_read(disk))
    };
    let is_operational = !manager.hosts[usize::from(host.0)].invalid.iter().any(is_own_fault);
    let was_operational = std::mem::replace(&mut manager.host(host).is_operational, is_operational);
    if is_operational {
        return;
    }
    if was_operational {
        manager.note(host, HostReport::NonOperational);
    }
    for vm in manager.host(host).running.clone() {
        let known = *manager.vm(vm);
        if manager.plan.starts
            && now >= known.migrates_until
            && let Some(to) = manager.draw_host(|_, to| to.can_take(&known))
        {
            manager.vm(vm).migrates_until = now.after_micros(MIGRATION_WAIT);
            manager.vm(vm).migrates_to = Some(to);
            manager.send(host, Order::Migrate(vm, to));
        }
    }
}
