//! What an administrator does about hosts whose leases do not expire (sanlock-5 §4, §5): makes sure that such a host is
//! off, and lets another host mark it dead.

use crate::clients::commands;
use crate::clients::state::HasClients;
use crate::context::{Actors, Context};
use crate::hosts;
use crate::steps::Undo;
use lease_core::format::{DeltaLease, LeaseFormat};
use model::Illegal;
use model::setup::{Host, LockspaceIx};
use sim_disk::PathId;

/// The pause before each attempt to mark a host dead, in microseconds. Most ghost writes have ended by then.
const PAUSE: u64 = 3_000_000;

/// Whether some lockspace has leases without a timeout.
pub(crate) fn is_needed(cx: &Context<'_, impl Actors>) -> bool {
    cx.case.setup.lockspaces.iter().any(|lockspace| !lockspace.format.has_timeout())
}

/// Whether a host has lost its reservation key, but still counts as alive in a lockspace without a timeout. Its fencing
/// has stopped before the dead mark, so nothing tells the host to give up.
pub(crate) fn is_unfinished(cx: &Context<'_, impl Actors>, host: Host) -> bool {
    cx.case.setup.hosts[usize::from(host.0)].memberships.iter().any(|member| {
        let area = cx.case.setup.lockspace(member.lockspace);
        !area.format.has_timeout()
            && !cx.world.disk(area.place.disk).may_write(PathId(host.0))
            && cx.world.record_on_disk(member.lockspace, member.host_id).is_some_and(looks_alive)
    })
}

fn looks_alive(record: DeltaLease) -> bool {
    record.format() != LeaseFormat::Sanlock3 && !record.timestamp.is_free() && !record.is_marked_dead()
}

pub(crate) fn mark_dead_soon(cx: &mut Context<'_, impl Actors>, host: Host) {
    hosts::undo_after(cx, Undo::MarkDead(host), PAUSE);
}

/// Asks another host to mark a host that is off dead, in each lockspace in which it still looks alive. Looks again
/// later if there is such a lockspace.
pub(crate) fn mark_dead(cx: &mut Context<'_, impl HasClients>, dead: Host) -> Result<(), Illegal> {
    if cx.world.is_up(dead) {
        return Err(Illegal::On);
    }
    let memberships = cx.case.setup.hosts[usize::from(dead.0)].memberships.iter();
    // Where lvmlockd fences, the administrator leaves that to it.
    let persists = |group: LockspaceIx| cx.case.setup.lvm.groups.get(usize::from(group.0)).is_some_and(|it| it.persist);
    let memberships = memberships.filter(|it| !persists(it.lockspace));
    let alive = memberships.filter(|it| cx.world.record_on_disk(it.lockspace, it.host_id).is_some_and(looks_alive));
    let lockspaces = alive.map(|membership| membership.lockspace).collect::<Vec<LockspaceIx>>();
    if lockspaces.is_empty() {
        return Ok(());
    }
    mark_dead_soon(cx, dead);
    let running = cx.world.hosts().filter(|host| cx.world.daemon_up(*host)).collect::<Vec<_>>();
    let host = cx.dice.faults.one_of(&running).ok_or(Illegal::Off)?;
    lockspaces.into_iter().try_for_each(|lockspace| commands::ask_mark_dead(cx, host, lockspace, dead, None))
}
