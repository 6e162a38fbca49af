//! Messages of clients and agents to other hosts, which sanlock passes on through the disk. They call for a resource
//! that another host holds, or send an event to the processes that listen there. These messages draw from a separate
//! random generator (`dice.calls`), so they change nothing in scenarios without messages.
//!
//! A request without a process is that of the host's agent.

use crate::context::{Actors, Context, Phase};
use lease_core::api::{EventChange, EventTerms, Request};
use lease_core::format::{HostEvent, RequestRecord};
use lease_core::numbers::Lver;
use model::setup::{Host, LockspaceIx, Process, ResourceIx};
use model::{Action, Illegal};

/// Requests a resource from its owner. `lver` is the version that the requester wants. Zero: the next version.
/// `force_mode` says what the owner does to its client: see [`RequestRecord`].
pub(crate) fn ask_call(
    cx: &mut Context<'_, impl Actors>,
    host: Host,
    process: Option<Process>,
    resource: ResourceIx,
    lver: u64,
    force_mode: u32,
) -> Result<(), Illegal> {
    let place = cx.case.setup.resource(resource).place;
    let (lockspace, resource) = cx.case.setup.names(resource);
    let (lver, next) = (Lver(lver), lver == 0);
    let request = Request::Call { lockspace, resource, place, lver, next, force_mode };
    cx.act(Action::Ask { host, process, request })
}

/// Asks the daemon to send an event to the host `to`. Does nothing if that host is not configured for the lockspace.
pub(crate) fn ask_event(
    cx: &mut Context<'_, impl Actors>,
    host: Host,
    lockspace: LockspaceIx,
    to: Host,
    event: HostEvent,
    terms: EventTerms,
) -> Result<(), Illegal> {
    let memberships = &cx.case.setup.hosts[usize::from(to.0)].memberships;
    let Some(member) = memberships.iter().find(|member| member.lockspace == lockspace) else { return Ok(()) };
    let host_id = member.host_id;
    let lockspace = cx.case.setup.lockspace(lockspace).name;
    let request = Request::SetEvent { lockspace, host_id, event, terms };
    cx.act(Action::Ask { host, process: None, request })
}

/// Registers a process for the events of a lockspace if `listens` is set, and otherwise ends its registration.
pub(crate) fn ask_listen(
    cx: &mut Context<'_, impl Actors>,
    host: Host,
    process: Process,
    lockspace: LockspaceIx,
    listens: bool,
) -> Result<(), Illegal> {
    let lockspace = cx.case.setup.lockspace(lockspace).name;
    let request = match listens {
        true => Request::RegEvent { lockspace },
        false => Request::EndEvent { lockspace },
    };
    cx.act(Action::Ask { host, process: Some(process), request })
}

/// Draws whether a client sends a request to the owner, after its acquire was refused because another host owns the
/// resource. If so, sends the request.
pub(crate) fn maybe_request_from_owner(
    cx: &mut Context<'_, impl Actors>,
    host: Host,
    process: Process,
    refused: &Request,
) {
    let Request::Acquire { lockspace, resource, .. } = refused else { return };
    let one_in = cx.case.scenario.workload.request_one_in;
    if cx.phase == Phase::Safety
        && cx.dice.calls.one_in(one_in)
        && let Some(resource) = cx.case.setup.resource_named(lockspace, resource)
    {
        // The owner kills its client, asks it to end, or does nothing.
        let forces = [RequestRecord::FORCE, RequestRecord::GRACEFUL, 0];
        let force_mode = forces[cx.dice.calls.weighted(&[2, 2, 1]).unwrap_or(0)];
        // The result does not matter: the client tries to acquire again in any case. Version 0 asks for the next
        // version.
        let _ = ask_call(cx, host, Some(process), resource, 0, force_mode);
    }
}

/// With a chance of one half, lets an idle client register for the events of a random lockspace, or less often end its
/// registration. Only in the safety phase of a workload with events.
pub(crate) fn maybe_listen(cx: &mut Context<'_, impl Actors>, host: Host, process: Process) {
    let has_events = cx.case.scenario.workload.event_one_in != 0 && cx.phase == Phase::Safety;
    if has_events && cx.dice.calls.one_in(2) {
        let lockspace = LockspaceIx(cx.dice.calls.below(cx.case.setup.lockspaces.len() as u64) as u8);
        let listens = !cx.dice.calls.one_in(6);
        let _ = ask_listen(cx, host, process, lockspace, listens);
    }
}

/// Draws whether an agent sends an event, and if so, sends a random one to a random host.
pub(crate) fn maybe_send_event(cx: &mut Context<'_, impl Actors>, host: Host, lockspace: LockspaceIx) {
    if cx.phase == Phase::Liveness || !cx.dice.calls.one_in(cx.case.scenario.workload.event_one_in) {
        return;
    }
    let dice = &mut cx.dice.calls;
    let to = Host(dice.below(cx.hosts.len() as u64) as u8);
    let event = 1 + dice.below(3);
    // The event is for any generation of the host, for its current one, or for a number that may be past or still
    // to come.
    let (generation, current) = match dice.weighted(&[2, 2, 1]).unwrap_or(0) {
        0 => (0, false),
        1 => (0, true),
        _ => (1 + dice.below(3), false),
    };
    let changes = [EventChange::Set, EventChange::ClearHost, EventChange::ClearEvent];
    let change = changes[dice.weighted(&[10, 1, 1]).unwrap_or(0)];
    let (replace, all) = (dice.one_in(3), dice.one_in(6));
    let event = HostEvent { generation, event, data: 10 * event };
    let _ = ask_event(cx, host, lockspace, to, event, EventTerms { change, current, replace, all });
}
