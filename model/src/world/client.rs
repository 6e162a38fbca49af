//! Client processes, and the requests of clients and of the administrator's agent.
//!
//! A process uses a resource from the grant until it asks for the release, ends, or its host goes down. A broken
//! connection or a signal does not change that: the process ends only when the explorer chooses so.
//!
//! The agent sends the administrator's requests, such as joins. Where a process is an `Option`, `None` is the agent.

use super::World;
use super::host::{HostState, OpenRequest, ProcessState, Use};
use super::legal::{Cost, FREE, costs};
use crate::action::{Action, Part};
use crate::event::{Event, Sink};
use crate::illegal::Illegal;
use crate::limits::Budget;
use crate::notice::Notice;
use crate::setup::{Host, Process};
use lease_core::Refusal;
use lease_core::api::{Answer, ClientId, Input, Killpath, Mode, ReceivedEvent, Request, RequestId, Signal, Task};
use lease_core::format::Name;
use lease_core::mutants::Mutant;
use lease_core::numbers::Lver;

/// EINTR: a library returns this if it takes an interruption for the answer (mutant `InterruptCountsAsRefusal`).
const EINTR: u16 = 4;

/// Returns the id under which the daemon knows the connection of a process, or (`None`) of the administrator's agent.
pub(super) fn client_of(process: Option<Process>) -> ClientId {
    process.map_or(ClientId::ADMIN, |process| ClientId(process.0))
}

impl World {
    /// Chooses whether processes send their requests about their leases on their registered connections, as lvmlockd
    /// does, or each on a second connection. A new world has the first way only if it has volume groups.
    #[doc(hidden)]
    pub fn with_registered_requests(mut self, asks_on_registered: bool) -> World {
        self.history.set_registered_requests(asks_on_registered);
        World { asks_on_registered, ..self }
    }

    /// Whether a process would send this request on its registered connection. That carries one request at a time, and
    /// none that a killpath program sends in the name of a stopped process.
    fn would_ask_on_registered(&self, host: Host, process: Process, request: &Request) -> bool {
        use Request::{Acquire, Convert, Inquire, Release, Rename};
        let state = self.host(host);
        self.asks_on_registered
            && matches!(request, Acquire { .. } | Convert { .. } | Release { .. } | Rename { .. } | Inquire)
            && state.process(process).is_some_and(|alive| alive.waiting == 0)
            && !state.is_stopped(process)
    }

    /// Checks whether an action of a process or of the agent is possible, and returns the faults that it counts as.
    pub(super) fn check_client_action(&self, action: &Action) -> Result<Cost, Illegal> {
        match *action {
            Action::Ask { host, process, ref request } => {
                let state = self.unpaused_host(host)?.with_daemon()?;
                if let Some(process) = process {
                    may_send(state, process)?;
                    // A killpath program may inquire and release in the name of a stopped process.
                    if state.is_stopped(process) && !matches!(request, Request::Release { .. } | Request::Inquire) {
                        return Err(Illegal::Stalled);
                    }
                    // These two need the registered connection, so they wait until it is free.
                    let occupies =
                        |open: &OpenRequest| open.is_on_registered && open.awaited && open.process == Some(process);
                    if matches!(request, Request::Restrict(_) | Request::SetKillpath(_))
                        && state.asked.iter().flatten().any(occupies)
                    {
                        return Err(Illegal::Stalled);
                    }
                }
                // A place in a request must exist.
                match request {
                    Request::AddLockspace { place, .. }
                    | Request::Acquire { place, .. }
                    | Request::Call { place, .. }
                    | Request::ReadOwners { place, .. }
                    | Request::ReadLockspace { place, .. } => self.storage.check_place(*place)?,
                    Request::MarkDead { .. } => self.check_fencing(request)?,
                    _ => {}
                }
                Ok(FREE)
            }
            Action::Spawn { host, process } => {
                let state = self.unpaused_host(host)?.with_daemon()?;
                let taken = state.process(process).is_some() || has_child(state, process);
                if process.0 == ClientId::ADMIN.0 || taken {
                    return Err(Illegal::ProcessTaken);
                }
                Ok(FREE)
            }
            Action::Exit { host, process } => {
                let state = self.unpaused_host(host)?;
                let is_killed = state.process(process).is_some_and(|alive| alive.signalled == Some(Signal::Kill));
                if self.guests.has_io_in_flight(host, process)
                    && !(is_killed && self.guests.killable.contains(&process))
                {
                    return Err(Illegal::IoOfProcess);
                }
                // A stopped process ends only by SIGKILL. If the process is gone already, the action ends its child.
                match state.process(process) {
                    Some(alive) if state.is_stopped(process) && alive.signalled != Some(Signal::Kill) => {
                        Err(Illegal::Stalled)
                    }
                    None if !has_child(state, process) => Err(Illegal::NoSuchProcess),
                    Some(_) | None => Ok(FREE),
                }
            }
            Action::LeaveChild { host, process } => {
                let state = self.unpaused_host(host)?;
                state.process(process).ok_or(Illegal::NoSuchProcess)?;
                if state.is_stopped(process) { Err(Illegal::Stalled) } else { Ok(FREE) }
            }
            Action::HangUp { host, process } => {
                let state = self.unpaused_host(host)?;
                may_send(state, process)?;
                if state.is_stopped(process) { Err(Illegal::Stalled) } else { costs(Budget::Hangups) }
            }
            Action::Garble { host, process } => {
                let state = self.unpaused_host(host)?;
                may_send(state, process)?;
                if state.is_stopped(process) { Err(Illegal::Stalled) } else { Ok(FREE) }
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Carries out an action of a process or of the agent. Returns the host whose next deadline may have changed.
    pub(super) fn carry_out_client_action(&mut self, action: &Action, sink: &mut dyn Sink) -> Option<Host> {
        match *action {
            Action::Ask { host, process, ref request } => {
                if let Request::MarkDead { .. } = request {
                    self.note_fencing(request);
                }
                self.send_request(host, process, request, sink);
                Some(host)
            }
            Action::Spawn { host, process } => {
                // The last process with this number may have left the role of pool manager, and an unfinished pool
                // task.
                self.pool_roles.remove(&(host, process));
                self.pool_work.remove(&(host, process));
                self.spawn(host, process, sink);
                None
            }
            Action::Exit { host, process } => {
                self.exit(host, process, sink);
                Some(host)
            }
            Action::LeaveChild { host, process } => {
                self.leave_child(host, process, sink);
                Some(host)
            }
            Action::HangUp { host, process } => {
                self.hang_up(host, process, sink);
                Some(host)
            }
            Action::Garble { host, process } => {
                self.deliver(host, Input::Garbage { client: client_of(Some(process)) }, sink);
                Some(host)
            }
            _ => unreachable!("{action:?} is for another component"),
        }
    }

    /// Sends a request to the daemon, from a process or (`None`) from the agent. Before a release or a conversion to
    /// shared, the process stops using the resource, or stops writing to it. The request stays open until its answer.
    pub(super) fn send_request(
        &mut self,
        host: Host,
        process: Option<Process>,
        request: &Request,
        sink: &mut dyn Sink,
    ) {
        let is_on_registered = process.is_some_and(|process| self.would_ask_on_registered(host, process, request));
        if let Some(process) = process {
            self.stop_use_for(host, process, request, sink);
            self.host_mut(host).process_mut(process).expect("it was found alive").waiting += 1;
        }
        let id = self.host_mut(host).number_request(process, request, is_on_registered);
        let input = || Input::Request { id, client: client_of(process), request: request.clone() };
        // The first branch is a shortcut for what `deliver` does. While the main loop is stalled, `deliver` queues the
        // request, and `Event::Asked` comes only when the daemon receives it.
        if self.host(host).task_runs(Task::Main) && !is_on_registered {
            self.emit(&Event::Asked { host, process, request: request.clone() }, sink);
            self.feed(host, input, sink);
        } else {
            self.deliver(host, input(), sink);
        }
    }

    /// Ends or limits a process's use of a resource, if a request of the process gives the resource up.
    fn stop_use_for(&mut self, host: Host, process: Process, request: &Request, sink: &mut dyn Sink) {
        match request {
            // A process stops using a resource before it asks for the release, and does not resume if that is
            // refused. A rename is a release, too.
            Request::Release { lockspace, resource } | Request::Rename { lockspace, resource, .. } => {
                if let Some(resource) = self.setup.resource_named(lockspace, resource) {
                    let state = self.host_mut(host).process_mut(process).expect("it was found alive");
                    if let Some(index) = state.uses.iter().position(|used| used.resource == resource) {
                        let Use { lver, .. } = state.uses.remove(index);
                        self.emit(&Event::UseEnds { host, process, resource, lver }, sink);
                    }
                }
            }
            // A process stops writing before it asks for a conversion to shared.
            Request::Convert { lockspace, resource, mode: Mode::Shared, .. } => {
                self.change_use(host, process, (lockspace, resource), Mode::Shared, None, sink);
            }
            _ => {}
        }
    }

    /// Passes the daemon's answer to the sender of a request, if the sender still waits, and closes the request. After
    /// a grant or a conversion, the process begins or changes its use of the resource.
    #[inline(never)]
    pub(super) fn receive_reply(
        &mut self,
        host: Host,
        id: RequestId,
        result: Result<Answer, Refusal>,
        sink: &mut dyn Sink,
    ) {
        let state = self.host_mut(host);
        // Close the request, and free its number.
        let asked = state.asked.get_mut(usize::from(id.0)).and_then(Option::take);
        while let Some(None) = state.asked.last() {
            state.asked.pop();
        }
        let OpenRequest { process, request, awaited, .. } =
            asked.expect("a reply belongs to a request, and comes once");
        // With this deliberate bug, the client takes each acquire for interrupted, whatever the daemon has answered.
        let interrupted = matches!(request, Request::Acquire { .. })
            && self.setup.hosts[usize::from(host.0)].config.mutated(Mutant::InterruptCountsAsRefusal);
        let result = if interrupted { Err(Refusal::Errno(EINTR)) } else { result };
        if !awaited {
            return;
        }
        // Work out what the answer means for the sender's use of the resource.
        let granted = match (&request, &result) {
            (Request::Acquire { lockspace, resource, terms, .. }, Ok(Answer::Acquired { lver })) => {
                let found = self.setup.resource_named(lockspace, resource);
                found.map(|resource| Use { resource, lver: *lver, mode: terms.mode })
            }
            _ => None,
        };
        let converted = match (&request, &result) {
            (Request::Convert { lockspace, resource, mode, .. }, Ok(Answer::Acquired { lver })) => {
                Some((*lockspace, *resource, *mode, Some(*lver)))
            }
            // The process has stopped writing for a conversion to shared. After a refusal it is the exclusive holder
            // again, unless the refusal says that it already shares the resource or does not hold it. A daemon that
            // is busy has not looked at the hold, which may be a shared one.
            (Request::Convert { lockspace, resource, mode: Mode::Shared, .. }, Err(why))
                if !matches!(why, Refusal::Already | Refusal::NotFound | Refusal::Busy) =>
            {
                Some((*lockspace, *resource, Mode::Exclusive, None))
            }
            _ => None,
        };
        // Deliver the answer. A process that was sent SIGKILL no longer acts on it.
        self.emit(&Event::Told { host, process, request, result }, sink);
        let Some(process) = process else { return };
        let state = self.host_mut(host).process_mut(process).expect("only a living process awaits an answer");
        state.waiting -= 1;
        if state.signalled == Some(Signal::Kill) {
            return;
        }
        if let Some(begun) = granted {
            state.uses.push(begun);
            let Use { resource, lver, mode } = begun;
            self.emit(&Event::UseBegins { host, process, resource, lver, mode }, sink);
        }
        if let Some((lockspace, resource, mode, lver)) = converted {
            self.change_use(host, process, (&lockspace, &resource), mode, lver, sink);
        }
        // A process that did not wait for this answer may have given the resource up already, in a request that a
        // stalled daemon has yet to read.
        if (granted.is_some() || converted.is_some())
            && self.host(host).process(process).is_some_and(|it| it.waiting > 0)
        {
            let open =
                self.host(host).asked.iter().flatten().filter(|open| open.awaited && open.process == Some(process));
            for request in open.map(|open| open.request.clone()).collect::<Vec<_>>() {
                self.stop_use_for(host, process, &request, sink);
            }
        }
    }

    /// Changes the mode under which a process uses a resource, and the version unless `lver` is `None`. Emits an event
    /// if the mode or the version has changed. Does nothing if the process does not use the resource.
    fn change_use(
        &mut self,
        host: Host,
        process: Process,
        (lockspace, resource): (&Name, &Name),
        mode: Mode,
        lver: Option<Lver>,
        sink: &mut dyn Sink,
    ) {
        let Some(resource) = self.setup.resource_named(lockspace, resource) else { return };
        let state = self.host_mut(host).process_mut(process).expect("it was found alive");
        let Some(used) = state.uses.iter_mut().find(|used| used.resource == resource) else { return };
        let before = *used;
        (used.mode, used.lver) = (mode, lver.unwrap_or(used.lver));
        let Use { lver, mode, .. } = *used;
        if *used != before {
            self.emit(&Event::UseChanges { host, process, resource, lver, mode }, sink);
        }
    }

    /// Records and emits that the daemon has sent a signal to a process, if the process is alive. The process ends only
    /// when the explorer chooses so.
    pub(super) fn send_signal(&mut self, host: Host, process: Process, signal: Signal, sink: &mut dyn Sink) {
        if let Some(state) = self.host_mut(host).process_mut(process) {
            state.signalled = state.signalled.max(Some(signal));
            self.emit(&Event::Signalled { host, process, signal }, sink);
        }
    }

    /// Emits that a process receives a message of another host (a sanlock event), if the process still has a
    /// connection.
    pub(super) fn notify(&mut self, host: Host, process: Process, told: ReceivedEvent, sink: &mut dyn Sink) {
        if self.host(host).process(process).is_some_and(|state| state.connected) {
            self.emit(&Event::Notified { host, process, told }, sink);
        }
    }

    /// Starts a process with this number, connected to the daemon and registered there.
    pub(super) fn spawn(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let processes = &mut self.host_mut(host).processes;
        let place = usize::from(process.0);
        if place >= processes.len() {
            processes.resize(place + 1, None);
        }
        let state = ProcessState { connected: true, registered: true, ..ProcessState::default() };
        processes[place] = Some(Box::new(state));
        self.emit(&Event::Spawned { host, process }, sink);
    }

    /// Emits that the daemon runs a process's *killpath*, the program that the process wants instead of SIGTERM, if the
    /// process is alive. The explorer chooses what the program does.
    pub(super) fn run_killpath(&mut self, host: Host, process: Process, killpath: Killpath, sink: &mut dyn Sink) {
        if self.host(host).process(process).is_some() {
            self.emit(&Event::KillpathRun { host, process, killpath }, sink);
        }
    }

    /// Ends a process and its use of resources. If the process has already ended, ends the child that it left.
    pub(super) fn exit(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        if self.host(host).process(process).is_none() {
            return self.end_child(host, process, sink);
        }
        self.end_uses(host, process, sink);
        self.remove_process(host, process, sink);
    }

    /// Ends a process, but keeps its resources in use by a child, which the daemon does not know.
    pub(super) fn leave_child(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let state = self.host_mut(host);
        let uses = std::mem::take(&mut state.process_mut(process).expect("it was found alive").uses);
        state.children.push((process, uses));
        self.remove_process(host, process, sink);
    }

    /// Ends the child that an ended process has left, and with it the use of that process's resources.
    fn end_child(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let children = &mut self.host_mut(host).children;
        let index = children.iter().position(|(of, _)| *of == process).expect("it was found alive");
        for Use { resource, lver, .. } in children.remove(index).1 {
            self.emit(&Event::UseEnds { host, process, resource, lver }, sink);
        }
    }

    /// Removes a process that has ended from its host and from the list of stalled parts, and emits its end. Answers to
    /// its open requests will be dropped. Reports the exit to the daemon if the process is registered there.
    fn remove_process(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let state = self.host_mut(host);
        state.stalled.retain(|(part, _)| *part != Part::Process(process));
        let ended = state.processes[usize::from(process.0)].take().expect("it was found alive");
        while let Some(None) = state.processes.last() {
            state.processes.pop();
        }
        self.stop_awaiting_answers(host, process);
        self.emit(&Event::Ended { host, process }, sink);
        if ended.registered {
            self.deliver(host, Input::Exited { client: client_of(Some(process)) }, sink);
        }
    }

    /// Closes the connection of a process, which keeps running and using its resources, and reports that to the daemon.
    pub(super) fn hang_up(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let state = self.host_mut(host).process_mut(process).expect("it was found alive");
        state.connected = false;
        state.waiting = 0;
        self.stop_awaiting_answers(host, process);
        self.emit(&Event::HungUp { host, process }, sink);
        self.deliver(host, Input::HungUp { client: client_of(Some(process)) }, sink);
    }

    /// Ends all use of resources by a process, because the process ends or its host goes down.
    pub(super) fn end_uses(&mut self, host: Host, process: Process, sink: &mut dyn Sink) {
        let state = self.host_mut(host).process_mut(process).expect("it was found alive");
        for Use { resource, lver, .. } in std::mem::take(&mut state.uses) {
            self.emit(&Event::UseEnds { host, process, resource, lver }, sink);
        }
    }

    /// Closes all connections to a daemon that has died, and sends the explorer a notice of each. The processes keep
    /// running, but are no longer registered and wait for no answers.
    pub(super) fn disconnect_all(&mut self, host: Host, sink: &mut dyn Sink) {
        let processes = &mut self.hosts[usize::from(host.0)].processes;
        for (index, state) in processes.iter_mut().enumerate() {
            let Some(state) = state else { continue };
            if state.connected {
                sink.notice(Notice::Disconnected { host, process: Process(index as u16) });
            }
            state.connected = false;
            state.registered = false;
            state.waiting = 0;
        }
    }

    /// Marks the open requests of a process so that their answers are dropped.
    fn stop_awaiting_answers(&mut self, host: Host, process: Process) {
        for asked in self.host_mut(host).asked.iter_mut().flatten() {
            if asked.process == Some(process) {
                asked.awaited = false;
            }
        }
    }
}

/// Checks whether a process can send messages to the daemon.
fn may_send(state: &HostState, process: Process) -> Result<(), Illegal> {
    let process = state.process(process).ok_or(Illegal::NoSuchProcess)?;
    if !process.connected {
        return Err(Illegal::NotConnected);
    }
    if process.signalled == Some(Signal::Kill) {
        return Err(Illegal::Killed);
    }
    Ok(())
}

/// Whether a child of an ended process still runs.
fn has_child(state: &HostState, process: Process) -> bool {
    state.children.iter().any(|(of, _)| *of == process)
}
