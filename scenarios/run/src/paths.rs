//! Cuts and mends the paths from hosts to storages. While the host that serves a storage is away, each path to it hangs.

use crate::context::{Context, LastingCut, Phase};
use crate::io_outcomes::{self, HasIos};
use crate::queue::Entry;
use crate::steps::Undo;
use crate::{grace, hosts};
use lease_core::api::DiskId;
use model::setup::Host;
use model::{Action, Illegal};
use scenario_file::moments;
use scenario_file::reliance::Reliance;
use sim_disk::PathState;

const REVOKED: PathState = PathState::Failing(sim_disk::RESERVATION_CONFLICT);

/// Where a fault comes from.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum FaultSource {
    Script,
    Chance,
}

/// Changes the path of a host to one storage (`only`), or to all of them, to `state`, for `lasts` microseconds. `None`:
/// until a command or the healing restores it. Only the script can cut a path that is cut already.
pub(crate) fn cut(
    cx: &mut Context<'_, impl HasIos>,
    source: FaultSource,
    host: Host,
    state: PathState,
    only: Option<u8>,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    let hung = only.map(DiskId).filter(|disk| state_of(cx, host, *disk) == PathState::Hung);
    if let Some(disk) = hung.filter(|disk| state != PathState::Hung && latest_cut(cx, host, *disk).is_some()) {
        // A hang that turns into errors is one outage, so it is enough that one of the two events states its end.
        set_paths(cx, host, only, state)?;
        if lasts.is_none() {
            cx.cuts.iter_mut().filter(|cut| cut.path == (host, disk)).for_each(|cut| cut.state = state);
            return Ok(());
        }
        cx.cuts.retain(|cut| cut.path != (host, disk) || cut.end.is_some());
    } else if hung.is_some() && state != PathState::Hung || selected_disks(cx, only).all(|disk| is_back(cx, host, disk))
    {
        set_paths(cx, host, only, state)?;
    } else if source == FaultSource::Script && may_overlap(cx) {
        selected_disks(cx, only).try_for_each(|disk| keep_cut(cx, host, disk, state))?;
    } else {
        return Err(Illegal::SoAlready);
    }
    let end = lasts.map(|lasts| hosts::undo_after(cx, Undo::Mend(host, only), lasts));
    for disk in selected_disks(cx, only) {
        cx.cuts.push(LastingCut { path: (host, disk), state, end });
    }
    Ok(())
}

/// Whether a path stays cut until the last of its cuts has ended. Otherwise the first end opens it, because random cuts
/// alone never overlap.
fn may_overlap(cx: &Context<'_, impl HasIos>) -> bool {
    cx.is_driven || cx.case.scenario.script.iter().any(|event| moments::is_cut(&event.command))
}

fn state_of(cx: &Context<'_, impl HasIos>, host: Host, disk: DiskId) -> PathState {
    cx.world.disk(disk).path(sim_disk::PathId(host.0)).expect("each host has a path")
}

/// Whether a path works, or waits only for its server or its reconnection.
fn is_back(cx: &Context<'_, impl HasIos>, host: Host, disk: DiskId) -> bool {
    !is_cut(cx, host, disk) || cx.awaited_servers.contains(&(host, disk))
}

/// Returns the state of the latest cut of a path that still lasts.
fn latest_cut(cx: &Context<'_, impl HasIos>, host: Host, disk: DiskId) -> Option<PathState> {
    cx.cuts.iter().rfind(|cut| cut.path == (host, disk)).map(|cut| cut.state)
}

/// Gives a path the state of a cut, unless it has that. A revoked path gets it when its host registers.
fn keep_cut(cx: &mut Context<'_, impl HasIos>, host: Host, disk: DiskId, state: PathState) -> Result<(), Illegal> {
    let present = state_of(cx, host, disk);
    if present == REVOKED || present == state && !is_back(cx, host, disk) {
        return Ok(());
    }
    set_paths(cx, host, Some(disk.0), state)
}

/// Ends the cut whose time is over with the entry `end`. Mends those of its paths that have no other cut.
pub(crate) fn end_cut(
    cx: &mut Context<'_, impl HasIos>,
    end: Entry,
    host: Host,
    only: Option<u8>,
) -> Result<(), Illegal> {
    cx.cuts.retain(|cut| cut.end != Some(end));
    if selected_disks(cx, only).all(|disk| latest_cut(cx, host, disk).is_none()) || !may_overlap(cx) {
        return mend(cx, host, only);
    }
    let mut result = Ok(());
    for disk in selected_disks(cx, only) {
        result = result.and(match latest_cut(cx, host, disk) {
            Some(state) => keep_cut(cx, host, disk, state),
            None => mend(cx, host, Some(disk.0)),
        });
    }
    result
}

/// Cuts a path again that the registration of its host has opened, if a cut still lasts or its server is away.
pub(crate) fn on_registered(cx: &mut Context<'_, impl HasIos>, host: Host, disk: DiskId) {
    if let Some(state) = latest_cut(cx, host, disk).filter(|_| may_overlap(cx)) {
        // This fails if the limits allow no further cut.
        let _ = keep_cut(cx, host, disk, state);
    }
    follow_server_of(cx, host, disk);
}

/// Ends all cuts of a host's path to one disk, or to all. Each path works again when the host has reconnected.
pub(crate) fn mend(cx: &mut Context<'_, impl HasIos>, host: Host, only: Option<u8>) -> Result<(), Illegal> {
    let scenario = cx.case.scenario;
    for disk in selected_disks(cx, only) {
        cx.cuts.retain(|cut| cut.path != (host, disk));
        if is_cut(cx, host, disk) {
            grace::begin(cx, host, disk);
            if scenario.reconnection(disk.0.into()).is_none() {
                cx.rely_on(Reliance::InstantReconnect);
            }
        }
    }
    if selected_disks(cx, only).all(|disk| scenario.reconnect(disk.0.into()).is_none()) {
        return set_paths(cx, host, only, PathState::Open);
    }
    for disk in selected_disks(cx, only) {
        let outage = cx.run_sink.cut_since(host, disk).map_or(0, |since| cx.now.micros_since(since));
        match scenario.reconnection(disk.0.into()).map(|it| it.after(outage)) {
            _ if !is_cut(cx, host, disk) => {}
            Some(time) if time.high > 0 && !is_away(cx, disk) => {
                let micros = cx.dice.faults.length(time);
                hosts::undo_after(cx, Undo::Reconnect(host, disk), micros);
            }
            _ => set_paths(cx, host, Some(disk.0), PathState::Open)?,
        }
    }
    Ok(())
}

/// Mends those paths of a host that are cut.
pub(crate) fn restore(cx: &mut Context<'_, impl HasIos>, host: Host) -> Result<(), Illegal> {
    for disk in selected_disks(cx, None) {
        if latest_cut(cx, host, disk).is_some() {
            mend(cx, host, Some(disk.0))?;
        }
    }
    Ok(())
}

/// Whether a path does not work, and its host is not yet reconnecting.
fn is_cut(cx: &Context<'_, impl HasIos>, host: Host, disk: DiskId) -> bool {
    state_of(cx, host, disk) != PathState::Open && reconnection(cx, host, disk).is_none()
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
            if !matches!(state_of(cx, host, disk), PathState::Open | PathState::Hung | REVOKED) {
                cx.act(Action::SetPath { host, disk, state: PathState::Hung })?;
            }
            cx.awaited_servers.insert((host, disk));
        // A cut that begins before the host has reconnected only continues the outage.
        } else if !was_waiting || state_of(cx, host, disk) != state {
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
    cx.world.is_server_away(disk) && cx.phase == Phase::Safety
}

/// Cuts or mends the paths to the storages of a host that has gone or come back. A path with a cut of its own stays.
pub(crate) fn follow_server(cx: &mut Context<'_, impl HasIos>, server: Host) {
    let scenario = cx.case.scenario;
    for storage in (0..scenario.storages.len() as u8).filter(|it| scenario.server((*it).into()) == Some(server)) {
        for host in (0..cx.hosts.len() as u8).map(Host) {
            follow_server_of(cx, host, DiskId(storage));
        }
    }
}

/// Does the same for one path. A revoked one cannot change, so call this again when its host has registered.
fn follow_server_of(cx: &mut Context<'_, impl HasIos>, host: Host, disk: DiskId) {
    if state_of(cx, host, disk) == REVOKED {
        cx.awaited_servers.remove(&(host, disk));
    } else if !is_away(cx, disk) {
        if cx.awaited_servers.remove(&(host, disk)) {
            mend(cx, host, Some(disk.0)).expect("a path that hangs can be mended");
        }
    } else if is_back(cx, host, disk) && set_paths(cx, host, Some(disk.0), PathState::Hung).is_ok() {
        cx.awaited_servers.insert((host, disk));
    }
}
