//! Cuts and mends the paths from hosts to storages. While the host that serves a storage is away, each path to it hangs.

use crate::context::{Context, Phase};
use crate::hosts;
use crate::io_outcomes::{self, HasIos};
use crate::steps::Undo;
use lease_core::api::DiskId;
use model::action::Part;
use model::setup::Host;
use model::{Action, Illegal};
use sim_disk::PathState;

/// Changes the path of a host to one storage (`only`), or to all of them, from open to `state`. The path is open again
/// after `lasts` microseconds. `None`: the path stays so until a command or the healing restores it. Returns an error
/// if a path is not open.
pub(crate) fn cut(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    state: PathState,
    only: Option<u8>,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    let path = sim_disk::PathId(host.0);
    let state_of = |disk| cx.world.disk(disk).path(path);
    // The exception: if the path to a single storage hangs, it may begin to fail.
    let hang_turns_into_errors =
        only.is_some_and(|disk| state_of(DiskId(disk)) == Ok(PathState::Hung)) && state != PathState::Hung;
    let is_back = |disk| {
        state_of(disk) == Ok(PathState::Open)
            || reconnection(cx, host, disk).is_some()
            || cx.awaited_servers.contains(&(host, disk))
    };
    if !hang_turns_into_errors && !selected_disks(cx, only).all(is_back) {
        return Err(Illegal::SoAlready);
    }
    set_paths(cx, host, only, state)?;
    if let Some(lasts) = lasts {
        hosts::undo_after(cx, Undo::Mend(host, only), lasts);
    }
    Ok(())
}

/// Ends the cut of a host's path to one disk, or to all. Each path works again when the host has reconnected.
pub(crate) fn mend(cx: &mut Context<'_, impl HasIos>, host: Host, only: Option<u8>) -> Result<(), Illegal> {
    let scenario = cx.case.scenario;
    if selected_disks(cx, only).all(|disk| scenario.reconnect(disk.0.into()).is_none()) {
        return set_paths(cx, host, only, PathState::Open);
    }
    for disk in selected_disks(cx, only) {
        let is_cut = cx.world.disk(disk).path(sim_disk::PathId(host.0)) != Ok(PathState::Open);
        match scenario.reconnect(disk.0.into()) {
            _ if !is_cut || reconnection(cx, host, disk).is_some() => {}
            Some(time) => {
                let micros = cx.dice.faults.within(time);
                hosts::undo_after(cx, Undo::Reconnect(host, disk), micros);
            }
            None => set_paths(cx, host, Some(disk.0), PathState::Open)?,
        }
    }
    Ok(())
}

/// Returns the place in `cx.undos` of a host's reconnection to a disk. `None`: none is under way.
fn reconnection(cx: &Context<'_, impl HasIos>, host: Host, disk: DiskId) -> Option<usize> {
    cx.undos.iter().position(|(_, undo)| *undo == Undo::Reconnect(host, disk))
}

/// Returns the disk with the index `only`, or all disks if that is `None`.
pub(crate) fn selected_disks<A>(cx: &Context<'_, A>, only: Option<u8>) -> impl Iterator<Item = DiskId> + use<A> {
    let all = 0..cx.case.setup.disks.len() as u8;
    all.filter(move |disk| only.is_none_or(|only| only == *disk)).map(DiskId)
}

/// Sets the state of a host's path to one disk, or to all if `only` is `None`. Retries the I/O that a hung path has
/// held up.
pub(crate) fn set_paths(
    cx: &mut Context<'_, impl HasIos>,
    host: Host,
    only: Option<u8>,
    state: PathState,
) -> Result<(), Illegal> {
    for disk in selected_disks(cx, only) {
        let pending = reconnection(cx, host, disk);
        let was_waiting = cx.awaited_servers.remove(&(host, disk)) || pending.is_some();
        if state == PathState::Open && is_away(cx, disk) {
            cx.awaited_servers.insert((host, disk));
        // A cut that begins before the host has reconnected only continues the outage.
        } else if !was_waiting || cx.world.disk(disk).path(sim_disk::PathId(host.0)) != Ok(state) {
            cx.act(Action::SetPath { host, disk, state })?;
        }
        if let Some(place) = pending {
            let (entry, _) = cx.undos.remove(place);
            cx.queue.remove(entry);
        }
    }
    io_outcomes::retry_held(cx, host);
    Ok(())
}

/// Whether the server of a storage is off or frozen. The recovery phase has no faults, so there it never is.
fn is_away(cx: &Context<'_, impl HasIos>, disk: DiskId) -> bool {
    let is_away = |server| !cx.world.is_up(server) || cx.world.stalled(server).iter().any(|it| it.0 == Part::Host);
    cx.case.scenario.server(disk.0.into()).is_some_and(is_away) && cx.phase == Phase::Safety
}

/// Cuts or mends the paths to the storages of a host that has gone or come back. A path with a cut of its own stays.
pub(crate) fn follow_server(cx: &mut Context<'_, impl HasIos>, server: Host) {
    let scenario = cx.case.scenario;
    for storage in (0..scenario.storages.len() as u8).filter(|it| scenario.server((*it).into()) == Some(server)) {
        let disk = DiskId(storage);
        for host in (0..cx.hosts.len() as u8).map(Host) {
            if !is_away(cx, disk) {
                if cx.awaited_servers.remove(&(host, disk)) {
                    mend(cx, host, Some(storage)).expect("a path that hangs can be mended");
                }
            } else if cut(cx, host, PathState::Hung, Some(storage), None).is_ok() {
                cx.awaited_servers.insert((host, disk));
            }
        }
    }
}
