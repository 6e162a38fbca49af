//! The live migration of a volume: source and target share it, and then the source deactivates it. An exclusive volume
//! is converted before and after that.
//!
//! The disk of a VM has one writer at a time. The VM moves when the source closes the disk. If the migration fails
//! before that, the VM stays where it is, and the target deactivates the disk.

use super::audit::Audit;
use super::state::{HasLvm, HostLvm, Job, Migration, audit, of_host, queue};
use crate::context::{Context, Phase};
use lease_core::api::Mode;
use model::Illegal;
use model::lvm::{LvmCommand, LvmVerb};
use model::setup::{Host, ResourceIx};
use scenario_file::random::Range;

/// How long both hosts have a volume in a migration, unless its event says so.
const MIGRATION: Range = Range::secs(2, 20);

/// Returns the first job of a migration. Fails for a VM that does not run on the source, or is migrating already.
pub(super) fn first_job(
    cx: &mut Context<'_, impl HasLvm>,
    lock: ResourceIx,
    from: Host,
    to: Host,
    lasts: Option<u64>,
) -> Result<Job, Illegal> {
    if lacks_vm(cx, from, lock) {
        return Err(Illegal::NoSuchProcess);
    }
    if cx.case.scenario.lvm.is_vm_disk(lock) && cx.actors.lvm().hosts.iter().any(|host| takes_part(host, lock)) {
        return Err(Illegal::SoAlready);
    }
    let lasts = lasts.unwrap_or_else(|| cx.dice.lvm.within(MIGRATION));
    Ok(Job { migration: Some(Migration { from, to, lasts }), ..Job::of(LvmVerb::Share, lock) })
}

/// Whether a host runs a command of a migration of this volume, has one queued, or waits for the VM.
fn takes_part(host: &HostLvm, lock: ResourceIx) -> bool {
    let runs = host.migration.is_some() && host.lvmlockd.command().is_some_and(|command| command.lock == lock);
    let has_queued = host.jobs.iter().any(|job| job.migration.is_some() && job.command.lock == lock);
    runs || has_queued || host.incoming.contains_key(&lock)
}

/// Whether this is the disk of a VM that has not yet arrived on the host.
pub(super) fn awaits_vm(cx: &Context<'_, impl HasLvm>, host: Host, lock: ResourceIx) -> bool {
    cx.actors.lvm().hosts[usize::from(host.0)].incoming.contains_key(&lock)
}

/// Whether this is the disk of a VM that does not run on the host.
fn lacks_vm(cx: &Context<'_, impl HasLvm>, host: Host, lock: ResourceIx) -> bool {
    cx.case.scenario.lvm.is_vm_disk(lock) && (cx.world.open_mode(host, lock).is_none() || awaits_vm(cx, host, lock))
}

fn stays_shared(cx: &Context<'_, impl HasLvm>, lock: ResourceIx) -> bool {
    cx.case.scenario.lvm.volume(lock.0).is_some_and(|volume| volume.mode == Mode::Shared)
}

/// Whether a job would begin the migration of a VM that has left the host while the job waited.
pub(super) fn is_void(cx: &Context<'_, impl HasLvm>, host: Host, job: &Job) -> bool {
    let is_source = job.migration.is_some_and(|migration| migration.from == host);
    is_source && job.command.verb == LvmVerb::Share && lacks_vm(cx, host, job.command.lock)
}

/// Returns the job that a host runs in place of one that is due: a source keeps a VM for which no target waits.
pub(super) fn revised(cx: &Context<'_, impl HasLvm>, host: Host, job: Job) -> Job {
    let LvmCommand { verb, lock } = job.command;
    let (Some(migration), Some(volume)) = (job.migration, cx.case.scenario.lvm.volume(lock.0)) else { return job };
    let runs_vm = volume.is_vm_disk && !lacks_vm(cx, host, lock);
    if verb == LvmVerb::Deactivate && runs_vm && cx.world.open_mode(migration.to, lock).is_none() {
        return Job::of(volume.activation(), lock);
    }
    job
}

/// Notes the migration of a job that begins, if it has one.
pub(super) fn on_begin(cx: &mut Context<'_, impl HasLvm>, host: Host, job: Job) {
    let lock = job.command.lock;
    of_host(cx, host).migration = job.migration;
    if let Some(Migration { from, to, .. }) = job.migration
        && host == to
        && cx.case.scenario.lvm.is_vm_disk(lock)
        && cx.world.open_mode(host, lock).is_none()
    {
        of_host(cx, host).incoming.insert(lock, from);
    }
}

/// Hands a VM over if the source of its migration has closed the disk.
pub(super) fn on_closed(cx: &mut Context<'_, impl HasLvm>, host: Host, lock: ResourceIx) {
    if let Some(migration) = of_host(cx, host).migration
        && !awaits_vm(cx, host, lock)
    {
        of_host(cx, migration.to).incoming.remove(&lock);
    }
    of_host(cx, host).incoming.remove(&lock);
}

/// Lets a target deactivate the disk of a VM that will not arrive.
fn abandon(cx: &mut Context<'_, impl HasLvm>, target: Host, lock: ResourceIx) {
    if awaits_vm(cx, target, lock) {
        // A target that is off has nothing to deactivate.
        let _ = queue(cx, target, Job::of(LvmVerb::Deactivate, lock));
    }
}

/// Ends the migrations to and from a host that has gone down.
pub(super) fn on_host_down(cx: &mut Context<'_, impl HasLvm>, down: Host) {
    of_host(cx, down).incoming.clear();
    for target in (0..cx.actors.lvm().hosts.len() as u8).map(Host) {
        for (lock, source) in of_host(cx, target).incoming.clone() {
            if source == down {
                abandon(cx, target, lock);
            }
        }
    }
}

/// Continues the migration of a command that has ended, if it has one.
pub(super) fn on_command_ended(cx: &mut Context<'_, impl HasLvm>, host: Host, command: LvmCommand, is_done: bool) {
    let (lock, migration) = (command.lock, of_host(cx, host).migration.take());
    // An activation outside a migration starts the VM, whether or not the host waits for it.
    let is_started = migration.is_none() && command.verb.activates() && is_done;
    if is_started || cx.world.open_mode(host, lock).is_none() {
        of_host(cx, host).incoming.remove(&lock);
    }
    let Some(migration) = migration.filter(|_| cx.phase == Phase::Safety) else { return };
    continue_migration(cx, host, command, is_done, migration);
    if !stays_shared(cx, lock) {
        let hosts = [migration.from, migration.to];
        let has_job = |host: &Host| of_host(cx, *host).jobs.iter().any(|job| job.command.lock == lock);
        let goes_on = hosts.iter().any(has_job);
        audit(cx, host, command, |_, view| Audit::check_migration(view, hosts, goes_on));
    }
}

/// Queues the next command of a migration, after one has ended on `host`. If the host of that command is off, the
/// migration ends where it is.
fn continue_migration(
    cx: &mut Context<'_, impl HasLvm>,
    host: Host,
    LvmCommand { verb, lock }: LvmCommand,
    is_done: bool,
    migration: Migration,
) {
    let next = |verb| Job { migration: Some(migration), ..Job::of(verb, lock) };
    let Migration { from, to, lasts } = migration;
    match (verb, host == from, is_done) {
        (LvmVerb::Share, true, true) => {
            queue(cx, to, next(LvmVerb::Share)).unwrap_or_else(|_| make_exclusive(cx, from, lock));
        }
        (LvmVerb::Share, false, true) => {
            let job = Job { not_before: cx.now.after_micros(lasts), ..next(LvmVerb::Deactivate) };
            queue(cx, from, job).unwrap_or_else(|_| abandon(cx, to, lock));
        }
        (LvmVerb::Share, false, false) => make_exclusive(cx, from, lock),
        (LvmVerb::Deactivate, ..) if awaits_vm(cx, to, lock) => abandon(cx, to, lock),
        (LvmVerb::Deactivate, ..) => make_exclusive(cx, to, lock),
        _ => {}
    }
}

/// Lets a host convert the lock to exclusive, unless the volume stays shared or the host is off.
fn make_exclusive(cx: &mut Context<'_, impl HasLvm>, host: Host, lock: ResourceIx) {
    if !stays_shared(cx, lock) {
        let _ = queue(cx, host, Job::of(LvmVerb::Activate, lock));
    }
}
