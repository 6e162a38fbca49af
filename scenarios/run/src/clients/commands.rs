//! Carries out the less common commands of clients and administrators in a script. [`crate::script`] carries out
//! the common ones, such as a plain acquire or release.
//!
//! A request with `process: None` is the administrator's.

use crate::clients::state::{ClientState, HasClients};
use crate::clients::{admins, killpath, processes};
use crate::context::Context;
use crate::{formatting, hosts};
use lease_core::api::{Request, Setting, Terms};
use lease_core::format::Leader;
use lease_core::numbers::Generation;
use model::action::Part;
use model::setup::{Host, LockspaceIx, Process, ResourceIx};
use model::{Action, Illegal};
use scenario_file::commands::{AdminCommand, ClientCommand};
use std::sync::Arc;

/// Carries out a command of the script for the client process `number`. `lasts`: how long a stopped process stays
/// stopped, in microseconds. `None`: until the script resumes it.
pub(crate) fn client_command(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    number: u16,
    command: &ClientCommand,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    let process = Process(number);
    let entry = cx.actors.clients().hosts[usize::from(host.0)].clients[usize::from(number)].entry;
    let named = |resource: u16| cx.case.setup.names(ResourceIx(resource));
    // Most arms return. The last three build a request about a held resource, which is sent below.
    let (resource, request) = match command {
        ClientCommand::Acquire { resource, terms, as_known } => {
            let known = processes::known_version(cx, host, process);
            let lver = if *as_known { known } else { terms.lver };
            processes::ask_acquire_on_terms(cx, entry, host, process, ResourceIx(*resource), Terms { lver, ..*terms });
            return Ok(());
        }
        ClientCommand::Killpath(program) => return killpath::ask_set_killpath(cx, host, process, *program),
        ClientCommand::Restrict(signals) => {
            return cx.act(Action::Ask { host, process: Some(process), request: Request::Restrict(*signals) });
        }
        ClientCommand::Inquire => {
            return cx.act(Action::Ask { host, process: Some(process), request: Request::Inquire });
        }
        ClientCommand::Stop => return hosts::stall(cx, host, Part::Process(process), lasts),
        ClientCommand::GoOn => return hosts::resume(cx, host, Part::Process(process)),
        ClientCommand::LeaveChild => {
            cx.act(Action::LeaveChild { host, process })?;
            let leaves_child = true;
            processes::on_process_ended(cx, host, process, leaves_child);
            return Ok(());
        }
        ClientCommand::Rename { resource, name } => {
            processes::ask_release_or_rename(cx, entry, host, process, ResourceIx(*resource), Some(*name));
            return Ok(());
        }
        ClientCommand::Convert { resource, mode, nowait } => {
            let (lockspace, name) = named(*resource);
            (resource, Request::Convert { lockspace, resource: name, mode: *mode, nowait: *nowait })
        }
        ClientCommand::SetLvb { resource, value } => {
            let (lockspace, name) = named(*resource);
            let value = Arc::from(value.to_le_bytes());
            (resource, Request::SetLvb { lockspace, resource: name, value })
        }
        ClientCommand::GetLvb { resource } => {
            let (lockspace, name) = named(*resource);
            (resource, Request::GetLvb { lockspace, resource: name })
        }
    };
    processes::ask_about_hold(cx, entry, host, process, ClientState::Busy(ResourceIx(*resource)), request);
    Ok(())
}

/// Sends the request of a client as the script has it, such as one with the new name of a resource.
pub(crate) fn ask_as_written(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    process: Process,
    request: &Request,
) -> Result<(), Illegal> {
    let named = |lockspace, resource| cx.case.setup.resource_named(lockspace, resource);
    let state = match request {
        Request::Acquire { lockspace, resource, .. } => named(lockspace, resource).map(ClientState::Acquiring),
        Request::Release { lockspace, resource } | Request::Rename { lockspace, resource, .. } => {
            named(lockspace, resource).map(ClientState::Releasing)
        }
        _ => None,
    };
    let Some(state) = state else {
        return cx.act(Action::Ask { host, process: Some(process), request: request.clone() });
    };
    let entry = cx.actors.clients().hosts[usize::from(host.0)].clients[usize::from(process.0)].entry;
    processes::ask_about_hold(cx, entry, host, process, state, request.clone());
    Ok(())
}

/// Carries out a command of an administrator. `lasts`: the pause between the end of a daemon that shuts down and
/// its next start. See [`ask_shutdown`].
pub(crate) fn admin_command(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    command: &AdminCommand,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    match command {
        AdminCommand::Config(lockspace, setting) => ask_set_config(cx, host, LockspaceIx(*lockspace), *setting),
        AdminCommand::Shutdown { force, wait } => ask_shutdown(cx, host, *force, *wait, lasts),
        AdminCommand::InquireLockspace { lockspace, wait } => {
            let name = cx.case.setup.lockspaces[usize::from(*lockspace)].name;
            let request = Request::InquireLockspace { name, wait: *wait };
            cx.act(Action::Ask { host, process: None, request })
        }
        AdminCommand::JoinAs { lockspace, host_id, offset } => join_as(cx, host, *lockspace, *host_id, *offset),
        // `true`: only if nothing in the lockspace is in use.
        AdminCommand::LeaveUnused(lockspace) => admins::ask_leave(cx, host, LockspaceIx(*lockspace), true),
        AdminCommand::Reinstall(name) => cx.act(Action::Rename { host, name: *name }),
        AdminCommand::Upgrade => cx.act(Action::Upgrade { host }),
        AdminCommand::MarkDead { lockspace, dead, generation } => {
            ask_mark_dead(cx, host, LockspaceIx(*lockspace), Host(*dead), generation.map(Generation))
        }
        AdminCommand::Format { resource: Some(resource), format, .. } => {
            formatting::format_resource(cx, ResourceIx(*resource), *format)
        }
        AdminCommand::Format { lockspace, format, .. } => {
            formatting::format_lockspace(cx, LockspaceIx(*lockspace), *format)
        }
        AdminCommand::InitAs { resource, major, minor } => {
            let area = cx.case.setup.resource(ResourceIx(*resource));
            let (space, name) = cx.case.setup.names(ResourceIx(*resource));
            // Only the leader is overwritten. Its version has the major number in the upper half.
            let version = u32::from(*major) << 16 | u32::from(*minor);
            let leader = Leader { version, ..Leader::fresh(area.geometry, space, name, area.num_hosts) };
            let (disk, offset) = (area.place.disk, area.place.offset);
            cx.act(Action::Edit { disk, offset, bytes: leader.sector() })
        }
    }
}

/// Asks the daemon to add a lockspace with another host id or byte offset than the configured one. Where a value is
/// `None`, the configured one applies.
fn join_as(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    lockspace: u8,
    host_id: Option<u64>,
    offset: Option<u64>,
) -> Result<(), Illegal> {
    let setup = &cx.case.setup;
    let (area, own) = (
        setup.lockspace(LockspaceIx(lockspace)),
        &setup.hosts[usize::from(host.0)].memberships[usize::from(lockspace)],
    );
    let place = lease_core::api::Place { offset: offset.unwrap_or(area.place.offset), ..area.place };
    let host_id = host_id.map_or(own.host_id, lease_core::numbers::HostId);
    let request = Request::AddLockspace { name: area.name, host_id, place, io_timeout: own.io_timeout };
    cx.act(Action::Ask { host, process: None, request })
}

/// Asks the daemon to mark the host `dead` as dead. Without `generation`, takes the one that is on disk.
pub(crate) fn ask_mark_dead(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    lockspace: LockspaceIx,
    dead: Host,
    generation: Option<Generation>,
) -> Result<(), Illegal> {
    let host_id = cx.case.setup.hosts[usize::from(dead.0)].memberships[usize::from(lockspace.0)].host_id;
    let generation = generation
        .or_else(|| Some(cx.world.record_on_disk(lockspace, host_id)?.owner_generation))
        .unwrap_or(Generation(0));
    let request = Request::MarkDead { lockspace: cx.case.setup.lockspace(lockspace).name, host_id, generation };
    cx.act(Action::Ask { host, process: None, request })
}

/// Asks the daemon to change a setting of a lockspace, such as whether it counts as used.
pub(crate) fn ask_set_config(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    lockspace: LockspaceIx,
    setting: Setting,
) -> Result<(), Illegal> {
    let lockspace = cx.case.setup.lockspace(lockspace).name;
    cx.act(Action::Ask { host, process: None, request: Request::SetConfig { lockspace, setting } })
}

/// Asks the daemon to shut down. If it does, it starts again after `lasts` microseconds. `None`: it does not start
/// again on its own.
pub(crate) fn ask_shutdown(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    force: bool,
    wait: bool,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    // Set this before asking, because the daemon may end within the same step.
    let before = std::mem::replace(&mut cx.hosts[usize::from(host.0)].returns_after, lasts);
    let asked = cx.act(Action::Ask { host, process: None, request: Request::Shutdown { force, wait } });
    if asked.is_err() {
        cx.hosts[usize::from(host.0)].returns_after = before;
    }
    asked
}
