//! What a client process of the lease daemon does next, and how it reacts to answers and signals.
//!
//! An *autonomous* client acts at random, as the scenario's workload says. A *scripted* client only does what the
//! scenario's events say.
//!
//! Each client has one entry for its next action, which is the parameter `entry`, and one for its `death`.

use crate::clients::state::{ClientState, ClientStep, HasClients};
use crate::clients::{killpath, listing, notifications, state};
use crate::context::{Context, Phase};
use crate::hosts;
use crate::queue::Entry;
use lease_core::Refusal;
use lease_core::api::{Answer, Mode, Orphan, Request, Signal, Terms};
use lease_core::format::Name;
use lease_core::numbers::Lver;
use model::action::Part;
use model::setup::{Host, Process, ResourceIx};
use model::{Action, Illegal};
use scenario_file::commands::Program;
use scenario_file::faults::{Fault, PlannedFault};
use scenario_file::random::Range;
use scenario_file::scenario::{Moment, Style};
use std::sync::Arc;

/// After so many refusals because the owner is alive, a client tries another resource.
const PATIENCE: u64 = 4;

/// Schedules the client's next action after a random pause within `range`. Does nothing for a scripted client.
fn schedule_client(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process, range: Range) {
    let pause = cx.draw_pause(|dice| &mut dice.clients, range);
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    if client.is_autonomous {
        let entry = client.entry;
        cx.schedule(entry, cx.now.after_micros(pause));
    }
}

/// Draws whether a client on this host has `fault` now. If so, counts the fault and returns its parameters.
fn draw_client_fault(cx: &mut Context<'_, impl HasClients>, fault: Fault, host: Host) -> Option<PlannedFault> {
    let planned = cx.faults.get(fault)?;
    let happens = planned.hosts.contains(host) && cx.dice.faults.one_in(planned.rate);
    if happens {
        cx.fired.count(fault);
    }
    happens.then_some(planned)
}

/// Takes the next action of a client. Its state decides which. A client that holds a resource may have a fault first. A
/// stopped process waits until it resumes.
pub(crate) fn step(cx: &mut Context<'_, impl HasClients>, entry: Entry, host: Host, process: Process) {
    if cx.world.stalled_since(host, Part::Process(process)).is_some() {
        cx.hosts[usize::from(host.0)].parked.push(entry);
        return;
    }
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    match client.state {
        ClientState::Absent => spawn(cx, entry, host, process),
        ClientState::Idle => {
            notifications::maybe_listen(cx, host, process);
            if let Some(resource) = choose_resource(cx, host, process) {
                let lockspace = cx.case.setup.names(resource).0;
                let disk = cx.case.setup.resource(resource).place.disk;
                if !listing::postpones(cx, entry, host, lockspace) && !crate::grace::postpones(cx, entry, host, disk) {
                    ask_acquire(cx, entry, host, process, resource);
                }
            }
        }
        ClientState::Holding(resource) => {
            if draw_client_fault(cx, Fault::Garbage, host).is_some() {
                // The daemon may answer this in any way. The process continues unharmed.
                let _ = cx.act(Action::Garble { host, process });
            }
            if draw_client_fault(cx, Fault::ExitHolding, host).is_some() {
                exit(cx, entry, host, process);
            } else if let Some(planned) = draw_client_fault(cx, Fault::HangUp, host) {
                let lasts = cx.dice.clients.length(planned.lasts);
                let result = hang_up(cx, host, process);
                if result.is_ok() {
                    // The client goes on using its resource, and exits at its next action.
                    cx.schedule(entry, cx.now.after_micros(lasts));
                }
                cx.retry_if_refused(entry, host, result);
            } else {
                use_or_release(cx, entry, host, process, resource);
            }
        }
        ClientState::Disconnected => exit(cx, entry, host, process),
        // The daemon has refused the release, and will try it again when the process exits.
        ClientState::Releasing(_) | ClientState::Acquiring(_) | ClientState::Busy(_) => {
            exit(cx, entry, host, process);
        }
    }
}

/// Takes the client's next step with a resource that it holds: reads or writes the lock value block, converts the hold,
/// or releases it.
fn use_or_release(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    resource: ResourceIx,
) {
    let Some(client) = cx.actors.clients_mut().get(host, process).copied() else { return };
    let (lockspace, name) = cx.case.setup.names(resource);
    let converts = cx.phase == Phase::Safety && cx.dice.modes.one_in(cx.case.scenario.workload.convert_one_in);
    let request = match client.next_step {
        ClientStep::Read => Request::GetLvb { lockspace, resource: name },
        ClientStep::Write => {
            let value = cx.dice.modes.bits32().to_le_bytes();
            Request::SetLvb { lockspace, resource: name, value: Arc::from(value) }
        }
        // The use of the resource is over. The client either converts its hold and goes on, or releases it.
        ClientStep::Leave if converts => {
            let mode = match client.mode {
                Mode::Exclusive => Mode::Shared,
                Mode::Shared => Mode::Exclusive,
            };
            Request::Convert { lockspace, resource: name, mode, nowait: cx.dice.modes.one_in(2) }
        }
        ClientStep::Leave => return ask_release(cx, entry, host, process, resource),
    };
    ask_about_hold(cx, entry, host, process, ClientState::Busy(resource), request);
}

/// Sends a request about a resource that the client holds, and gives the client `state` while it waits for the answer.
/// If the request cannot be sent, the client gets its old state back.
pub(crate) fn ask_about_hold(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    state: ClientState,
    request: Request,
) {
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    let before = std::mem::replace(&mut client.state, state);
    if let Err(illegal) = cx.act(Action::Ask { host, process: Some(process), request }) {
        on_request_not_sent(cx, entry, host, process, before, illegal);
    }
}

/// Starts a client process, draws its settings about signals, and schedules its first action. On a stalled host, tries
/// again later.
pub(crate) fn spawn(cx: &mut Context<'_, impl HasClients>, entry: Entry, host: Host, process: Process) {
    let result = cx.act(Action::Spawn { host, process });
    match result {
        Ok(()) => {
            if let Some(client) = cx.actors.clients_mut().get(host, process) {
                (client.state, client.ignores_term, client.killed) = (ClientState::Idle, None, false);
                client.program = Program::Nothing;
                // A stall has delayed this start past the healing, which ends all scripted clients.
                if let (Phase::Liveness, false, death) = (cx.phase, client.is_autonomous, client.death) {
                    cx.schedule(death, cx.now.after_micros(1_000_000));
                }
            }
            killpath::draw_kill_settings(cx, host, process);
            schedule_client(cx, host, process, Range::millis(0, 500));
        }
        Err(Illegal::Stalled) => cx.retry_if_refused(entry, host, result),
        // The process cannot register without a daemon. Once the daemon runs, its agent starts the clients again.
        Err(_) => {}
    }
}

/// Chooses the resource that a client acquires next. `None`: the client stops working.
fn choose_resource(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) -> Option<ResourceIx> {
    let count = cx.case.setup.leases() as u64;
    let hosts = cx.hosts.len() as u64;
    // Number the clients of all hosts, so that each has a resource of its own if there are enough.
    let own = (u64::from(process.0) * hosts + u64::from(host.0)) % count;
    if cx.phase == Phase::Liveness {
        // Each client starts at a different resource, and takes the first that was not granted yet. Only a client
        // on the same host can adopt an orphan, so a client that finds an owner alive again and again goes on to
        // the next resource. Otherwise orphans could wait for ever.
        let leaves_orphans = cx.case.scenario.workload.persistent_one_in != 0;
        let refusals = cx
            .actors
            .clients_mut()
            .get(host, process)
            .filter(|_| leaves_orphans)
            .map_or(0, |client| client.owner_alive);
        let first = own + refusals / PATIENCE;
        let wanted = (0..count)
            .map(|step| (first + step) % count)
            .find(|index| !cx.actors.clients().is_granted[*index as usize]);
        return wanted.map(|index| ResourceIx(index as u16));
    }
    let index = match cx.case.scenario.workload.style {
        Style::Own => own,
        Style::Contend => cx.dice.clients.below(count),
        Style::Failover if cx.dice.clients.one_in(2) => own,
        Style::Failover => cx.dice.clients.below(count),
    };
    Some(ResourceIx(index as u16))
}

/// Asks the daemon for a resource, on the terms (mode, version and flags) that [`draw_terms`] chooses.
pub(crate) fn ask_acquire(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    resource: ResourceIx,
) {
    let terms = draw_terms(cx, host, process);
    ask_acquire_on_terms(cx, entry, host, process, resource, terms);
}

/// Asks the daemon for a resource on these terms, and notes that the client waits for the answer. The fault
/// `exit-mid-request` may end the client meanwhile.
pub(crate) fn ask_acquire_on_terms(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    resource: ResourceIx,
    terms: Terms,
) {
    let place = cx.case.setup.resource(resource).place;
    let (lockspace, name) = cx.case.setup.names(resource);
    let request = Request::Acquire { lockspace, resource: name, place, terms };
    // Seeds with the leases of sanlock 3 must keep their runs, which have no such step.
    let writes_after_conversion = terms.lvb && cx.case.scenario.needs_sanlock_5();
    // Set this before asking, because the answer may come within the same step.
    if let Some(client) = cx.actors.clients_mut().get(host, process) {
        client.state = ClientState::Acquiring(resource);
        client.mode = terms.mode;
        client.persistent = terms.persistent;
        client.writes_after_conversion = writes_after_conversion;
        client.next_step = if terms.lvb { ClientStep::Read } else { ClientStep::Leave };
    }
    match cx.act(Action::Ask { host, process: Some(process), request }) {
        Ok(()) => maybe_exit_mid_request(cx, host, process),
        Err(illegal) => on_request_not_sent(cx, entry, host, process, ClientState::Idle, illegal),
    }
}

/// Draws the terms on which a client acquires, with the rates of the workload. Scripted clients, and all clients in the
/// liveness phase, draw nothing: they ask for exclusive access, or for shared access if an orphan has refused that.
fn draw_terms(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) -> Terms {
    let is_autonomous = cx.actors.clients_mut().get(host, process).is_some_and(|client| client.is_autonomous);
    let workload = cx.case.scenario.workload;
    if cx.phase == Phase::Liveness || !is_autonomous {
        let leaves_orphans = workload.persistent_one_in != 0;
        let met_orphan = cx.actors.clients_mut().get(host, process).is_some_and(|client| client.met_orphan);
        // Orphans must not block the liveness phase, so the client adopts them. After a refusal, it tries the other
        // mode.
        return Terms {
            mode: if met_orphan { Mode::Shared } else { Mode::Exclusive },
            orphan: if leaves_orphans { Orphan::Adopted } else { Orphan::Refused },
            ..Terms::default()
        };
    }
    let known = cx.actors.clients_mut().get(host, process).map_or(Lver(0), |client| client.known);
    let dice = &mut cx.dice.modes;
    let mode = if dice.one_in(workload.shared_one_in) { Mode::Shared } else { Mode::Exclusive };
    let persistent = dice.one_in(workload.persistent_one_in);
    let adopts = workload.persistent_one_in != 0 && dice.one_in(2);
    Terms {
        mode,
        nowait: dice.one_in(workload.nowait_one_in),
        lvb: dice.one_in(workload.value_one_in),
        lver: if dice.one_in(workload.version_one_in) { known } else { Lver(0) },
        persistent,
        orphan: if adopts { Orphan::Adopted } else { Orphan::Refused },
        ..Terms::default()
    }
}

pub(crate) fn ask_release(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    resource: ResourceIx,
) {
    // `None`: the resource keeps its name.
    ask_release_or_rename(cx, entry, host, process, resource, None);
}

/// Asks the daemon to release the client's resource, under a new name if `renamed` has one, and notes that the client
/// waits for the answer. The fault `exit-mid-request` may end the client meanwhile.
pub(crate) fn ask_release_or_rename(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    resource: ResourceIx,
    renamed: Option<Name>,
) {
    let (lockspace, name) = cx.case.setup.names(resource);
    let request = match renamed {
        None => Request::Release { lockspace, resource: name },
        Some(renamed) => Request::Rename { lockspace, resource: name, renamed },
    };
    if let Some(client) = cx.actors.clients_mut().get(host, process) {
        client.state = ClientState::Releasing(resource);
    }
    match cx.act(Action::Ask { host, process: Some(process), request }) {
        Ok(()) => maybe_exit_mid_request(cx, host, process),
        Err(illegal) => on_request_not_sent(cx, entry, host, process, ClientState::Holding(resource), illegal),
    }
}

/// Draws whether a client exits before it receives the answer to its request, and if so, schedules the exit.
fn maybe_exit_mid_request(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) {
    if draw_client_fault(cx, Fault::ExitMidRequest, host).is_some() {
        let soon = cx.dice.clients.within(Range::millis(0, 500));
        let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
        let death = client.death;
        cx.schedule(death, cx.now.after_micros(soon));
    }
}

/// Gives a client its state `before` back, after the world has refused its request. The client acts again later, unless
/// it was killed or its process is gone.
fn on_request_not_sent(
    cx: &mut Context<'_, impl HasClients>,
    entry: Entry,
    host: Host,
    process: Process,
    before: ClientState,
    illegal: Illegal,
) {
    if let Some(client) = cx.actors.clients_mut().get(host, process) {
        client.state = before;
    }
    match illegal {
        Illegal::Stalled => cx.retry_if_refused(entry, host, Err(illegal)),
        // The process will end anyway: its death is in the queue.
        Illegal::Killed => {}
        Illegal::NoSuchProcess => {
            if let Some(client) = cx.actors.clients_mut().get(host, process) {
                client.state = ClientState::Absent;
            }
        }
        _ => schedule_client(cx, host, process, Range::secs(1, 5)),
    }
}

/// Closes the client's connection to the daemon, and notes the client as disconnected. The process lives on.
pub(crate) fn hang_up(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) -> Result<(), Illegal> {
    let result = cx.act(Action::HangUp { host, process });
    if let (Ok(()), Some(client)) = (&result, cx.actors.clients_mut().get(host, process)) {
        client.state = ClientState::Disconnected;
    }
    result
}

/// Ends a client process, or retries later if the world does not allow that yet. See [`on_process_ended`] for its
/// successor.
pub(crate) fn exit(cx: &mut Context<'_, impl HasClients>, entry: Entry, host: Host, process: Process) {
    let result = cx.act(Action::Exit { host, process });
    // The process cannot exit yet, so it lives on until it can.
    if let Err(Illegal::Stalled | Illegal::Overdue { .. } | Illegal::TooEarly { .. }) = result {
        cx.retry_if_refused(entry, host, result);
        return;
    }
    // `false`: the process leaves no child.
    on_process_ended(cx, host, process, false);
}

/// Marks a client as absent, and cancels its entries. Schedules a new process if the daemon runs and work is left,
/// unless a child of the process has taken its place. This may complete the liveness phase.
pub(crate) fn on_process_ended(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    process: Process,
    leaves_child: bool,
) {
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    client.state = ClientState::Absent;
    let (entry, death) = (client.entry, client.death);
    cx.queue.cancel(entry);
    cx.queue.cancel(death);
    if cx.world.daemon_up(host) && state::is_work_left(cx) && !leaves_child {
        let respawn = cx.case.scenario.workload.respawn;
        schedule_client(cx, host, process, respawn);
    }
    state::end_when_idle(cx);
}

/// Handles the daemon's answer to a client: updates its state, and schedules its next action. A grant or a release also
/// triggers the scripted events that wait for it, and may complete the liveness phase. An answer that does not fit the
/// client's state is ignored.
pub(crate) fn on_answer(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    process: Process,
    request: &Request,
    result: &Result<Answer, Refusal>,
) {
    let is_healed = cx.phase == Phase::Liveness;
    let workload = cx.workload;
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    match (request, result, client.state) {
        (Request::Inquire, Ok(Answer::Held(held)), _) => {
            client.known = held.first().map_or(client.known, |holding| holding.lver);
        }
        (Request::Acquire { .. }, Ok(answer), ClientState::Acquiring(resource)) => {
            client.state = ClientState::Holding(resource);
            if let Answer::Acquired { lver } = answer {
                client.known = *lver;
            }
            // The client reads the lock value block at once. Otherwise the pause is the time for which it holds.
            let reads_lvb = client.next_step == ClientStep::Read;
            let pause = match cx.phase {
                _ if reads_lvb => Range::exactly(0),
                Phase::Liveness => Range::secs(0, 2),
                Phase::Safety if cx.dice.clients.one_in(workload.zero_hold_one_in) => Range::exactly(0),
                Phase::Safety => workload.hold,
            };
            schedule_client(cx, host, process, pause);
            state::note_grant(cx, resource);
            cx.reach_moment(Moment::Grant, host);
        }
        (
            Request::Convert { .. } | Request::SetLvb { .. } | Request::GetLvb { .. },
            result,
            ClientState::Busy(resource),
        ) => {
            client.state = ClientState::Holding(resource);
            // A client that has read the lock value block changes it at once, if it holds the resource alone.
            let is_promoted = matches!((request, result), (Request::Convert { mode: Mode::Exclusive, .. }, Ok(_)));
            let writes_lvb = client.next_step == ClientStep::Read && client.mode == Mode::Exclusive
                || is_promoted && client.writes_after_conversion;
            client.next_step = if writes_lvb { ClientStep::Write } else { ClientStep::Leave };
            if let (Request::Convert { mode, .. }, Ok(_)) = (request, result) {
                client.mode = *mode;
            }
            let pause = match (writes_lvb, cx.phase) {
                (true, _) => Range::exactly(0),
                (false, Phase::Liveness) => Range::secs(0, 2),
                // A refusal takes no time, so without a pause the client could repeat its conversion for ever.
                (false, Phase::Safety) if result.is_err() && workload.hold.high == 0 => workload.retry,
                (false, Phase::Safety) => workload.hold,
            };
            schedule_client(cx, host, process, pause);
        }
        (Request::Acquire { .. }, Err(why), ClientState::Acquiring(_)) => {
            client.state = ClientState::Idle;
            // The flag makes the next acquire use the other mode. If an orphan refuses that as well, the modes
            // alternate.
            client.met_orphan = *why == Refusal::OrphanExists && !client.met_orphan;
            client.owner_alive += u64::from(*why == Refusal::AcquireIdLive || *why == Refusal::Again && is_healed);
            let is_autonomous = client.is_autonomous;
            schedule_client(cx, host, process, workload.retry);
            if *why == Refusal::AcquireIdLive && is_autonomous {
                notifications::maybe_request_from_owner(cx, host, process, request);
            }
        }
        (Request::Release { .. } | Request::Rename { .. }, Ok(_), ClientState::Releasing(_)) => {
            client.state = ClientState::Idle;
            schedule_client(cx, host, process, workload.idle);
            cx.reach_moment(Moment::Release, host);
        }
        // The client does not use the resource again. The daemon tries to release it again when the process exits.
        (Request::Release { .. } | Request::Rename { .. }, Err(_), ClientState::Releasing(_)) => {
            schedule_client(cx, host, process, workload.retry);
        }
        _ => return,
    }
    state::end_when_idle(cx);
}

/// Schedules the end of a client that the daemon has sent a signal. The first SIGTERM draws whether the client ignores
/// every SIGTERM. A SIGTERM never moves an end that is already scheduled. Only the first SIGKILL counts. It replaces
/// the time of the end, and the fault `slow-death` may delay it.
pub(crate) fn on_signal(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process, signal: Signal) {
    let mut delay = cx.draw_exit_delay(signal);
    let Some(client) = cx.actors.clients_mut().get(host, process).copied() else { return };
    match signal {
        Signal::Term => {
            let ignores_term = match client.ignores_term {
                Some(ignores_term) => ignores_term,
                None => draw_client_fault(cx, Fault::IgnoreTerm, host).is_some(),
            };
            if let Some(client) = cx.actors.clients_mut().get(host, process) {
                client.ignores_term = Some(ignores_term);
            }
            if ignores_term || cx.queue.due(client.death).is_some() {
                return;
            }
        }
        Signal::Kill => {
            if client.killed {
                return;
            }
            if let Some(planned) = draw_client_fault(cx, Fault::SlowDeath, host) {
                delay = cx.dice.clients.length(planned.lasts);
            }
            if let Some(client) = cx.actors.clients_mut().get(host, process) {
                client.killed = true;
            }
        }
    }
    cx.schedule(client.death, cx.now.after_micros(delay));
}

/// Notes that a client has lost its connection. The process continues for a while and then ends.
pub(crate) fn on_disconnected(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) {
    let orphan_exit = match cx.phase {
        Phase::Safety => cx.case.scenario.workload.orphan_exit,
        Phase::Liveness => Range::secs(0, 5),
    };
    let Some(client) = cx.actors.clients_mut().get(host, process) else { return };
    client.state = ClientState::Disconnected;
    schedule_client(cx, host, process, orphan_exit);
}

/// Prepares a host's clients for the liveness phase: each takes its next action within 5 s, unless it waits for an
/// answer or for a daemon. Scripted clients end, because they would release nothing on their own.
pub(crate) fn heal_clients(cx: &mut Context<'_, impl HasClients>, host: Host) {
    for number in 0..cx.actors.clients().hosts[usize::from(host.0)].clients.len() {
        let client = cx.actors.clients().hosts[usize::from(host.0)].clients[number];
        let soon = cx.dice.healing.within(Range::secs(1, 5));
        let soon = cx.now.after_micros(soon);
        // This process was killed because of a request record, so no watchdog reset will end it. It must die now.
        if client.killed && client.state != ClientState::Absent {
            cx.schedule(client.death, soon);
            continue;
        }
        let acts_soon = match client.state {
            ClientState::Absent => client.is_autonomous && cx.world.daemon_up(host),
            _ if !client.is_autonomous => true,
            ClientState::Idle | ClientState::Disconnected | ClientState::Holding(_) => true,
            // The answer of the daemon schedules the next action.
            ClientState::Acquiring(_) | ClientState::Releasing(_) | ClientState::Busy(_) => false,
        };
        if acts_soon {
            let entry = if client.is_autonomous { client.entry } else { client.death };
            cx.schedule(entry, soon);
        }
    }
}

/// Starts the missing clients of a host once its daemon has joined a lockspace.
pub(crate) fn begin_clients(cx: &mut Context<'_, impl HasClients>, host: Host) {
    if !state::is_work_left(cx) {
        return;
    }
    for number in 0..cx.actors.clients().hosts[usize::from(host.0)].clients.len() {
        let client = cx.actors.clients().hosts[usize::from(host.0)].clients[number];
        if client.state == ClientState::Absent && cx.queue.due(client.entry).is_none() {
            schedule_client(cx, host, Process(number as u16), Range::millis(0, 2_000));
        }
    }
}

/// Lets the killpath program of a process take effect, which the daemon runs instead of sending SIGTERM. Unless the
/// program does nothing, it releases the client's resource, and may stop the process first. Deletes `entry`, which is
/// the program's.
pub(crate) fn apply_killpath(cx: &mut Context<'_, impl HasClients>, entry: Entry, host: Host, process: Process) {
    cx.queue.remove(entry);
    let Some(client) = cx.actors.clients().hosts[usize::from(host.0)].clients.get(usize::from(process.0)).copied()
    else {
        return;
    };
    if client.program == Program::Nothing {
        return;
    }
    if client.program == Program::Pauses {
        let lasts = cx.dice.kinds.within(Range::secs(1, 200));
        // This fails if the host is stalled or the process has ended. Then there is nothing to pause.
        let _ = hosts::stall(cx, host, Part::Process(process), Some(lasts));
    }
    if let ClientState::Holding(resource) = client.state {
        ask_release(cx, client.entry, host, process, resource);
    }
}

/// Returns the version of a lease that the daemon last reported to the process. Zero: none.
pub(crate) fn known_version(cx: &Context<'_, impl HasClients>, host: Host, process: Process) -> Lver {
    cx.actors.clients().hosts[usize::from(host.0)].clients[usize::from(process.0)].known
}

/// Marks all clients of a host that has gone down as absent, and cancels their entries.
pub(crate) fn forget_all(cx: &mut Context<'_, impl HasClients>, host: Host) {
    let state = &mut cx.actors.clients_mut().hosts[usize::from(host.0)];
    for client in &mut state.clients {
        client.state = ClientState::Absent;
        cx.queue.cancel(client.entry);
        cx.queue.cancel(client.death);
    }
}
