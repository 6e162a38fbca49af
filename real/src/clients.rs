//! The simulated clients of a real daemon. They are connections, not processes. This file turns their requests from the
//! API of the engine (the simulated daemon) into messages, and the daemon's answers, signals and commands into outputs
//! of that API.
//!
//! Each client has a registered connection, which stands for its life. A request comes on that connection, as
//! with lvmlockd, or on a second one and names the client's process id, as with `sanlock client -p`. Only in the second
//! case does the daemon notice the end of a client during the request.

use crate::events::Events;
use crate::journal::JournalledKernel;
use crate::protocol::{self, Membership};
use crate::system::notes::FileId;
use lease_core::Refusal;
use lease_core::api::{Answer, ClientId, Input, Killpath, Output, Request, RequestId, Signal, Task};
use lease_core::format::Name;
use model::external::Effect;
use std::collections::BTreeMap;

/// The process id of the administrator's agent. Clients have the ids after it.
const ADMINISTRATOR: i32 = 10_000;
/// In place of a process id: the client on whose registered connection a request arrives.
const SENDER: i32 = -1;
const SIGKILL: i32 = 9;
const SIGTERM: i32 = 15;

/// A client that is registered with the daemon.
struct Client {
    /// The process id under which the daemon knows the client.
    process: i32,
    /// The registered connection.
    connection: FileId,
    /// The killpath that the daemon has accepted, if any.
    killpath: Option<Killpath>,
}

/// What is expected on a connection.
enum Expectation {
    /// The answer to this request of this client.
    Answer(RequestId, ClientId, Box<Request>),
    /// Nothing, because the client has closed the connection during this request.
    Abandoned(Box<Request>),
    /// The events of this lockspace, for this client.
    Events(ClientId, Name),
    /// The status of the daemon.
    Status(Question),
}

/// What the simulator wants to know from the daemon's status.
#[derive(Clone, Copy)]
pub(crate) enum Question {
    /// Which leases are held.
    Leases,
    /// What the last tick has done to the lockspaces.
    Lockspaces,
}

/// All clients of one daemon, and their open requests.
#[derive(Default)]
pub(crate) struct Clients {
    registered: BTreeMap<ClientId, Client>,
    /// How many process ids were given to clients.
    count: i32,
    /// What the daemon is yet to send on each connection.
    expected: BTreeMap<FileId, Expectation>,
    /// The connections that have had an answer in this step, with its result code. `None`: there is no code to check.
    answered: Vec<(FileId, Option<i32>)>,
    /// The host id and the place of each lockspace. sanlock needs them to find a lockspace, but a request of the
    /// engine's API has only the name.
    memberships: BTreeMap<Name, Membership>,
    /// Whether joins do without the watchdog.
    skips_watchdog: bool,
}

impl Clients {
    /// Returns no clients yet. `join_watchdog`: whether their joins ask for the watchdog.
    pub(crate) fn new(join_watchdog: bool) -> Clients {
        Clients { skips_watchdog: !join_watchdog, ..Clients::default() }
    }

    /// If the client of an input is new, gives it a process id and a connection of its own, and registers it with the
    /// daemon. Returns whether it has sent a registration. The administrator is never registered.
    pub(crate) fn register(&mut self, input: &Input, kernel: &mut JournalledKernel) -> bool {
        let (Input::Request { client, .. } | Input::Garbage { client }) = *input else { return false };
        if client == ClientId::ADMIN || self.registered.contains_key(&client) {
            return false;
        }
        self.count += 1;
        let process = ADMINISTRATOR + self.count;
        let Some(connection) = kernel.connect(process) else { return false };
        kernel.send(connection, &protocol::register_message());
        self.registered.insert(client, Client { process, connection, killpath: None });
        true
    }

    /// Sends a client's request to the daemon, and notes that an answer is due. Answers at once if there is no
    /// connection, or if the daemon sends no answer to such a request.
    pub(crate) fn send_request(
        &mut self,
        id: RequestId,
        client: ClientId,
        request: Request,
        kernel: &mut JournalledKernel,
        effects: &mut Vec<Effect>,
    ) {
        let registration = self.registered.get(&client).map(|known| (known.process, known.connection));
        let process = registration.map_or(ADMINISTRATOR, |(process, _)| process);
        let mut reply = |result| effects.push(Effect::Output(Output::Reply { id, result }));
        match &request {
            Request::AddLockspace { name, host_id, place, .. } => {
                // Later requests need the membership even while the join is under way. An earlier membership stays
                // until this join succeeds.
                self.memberships.entry(*name).or_insert((*host_id, *place));
            }
            // Both end an earlier subscription of the client to these events.
            Request::EndEvent { lockspace } | Request::RegEvent { lockspace } => {
                self.stop_listening(client, Some(lockspace), kernel);
            }
            _ => {}
        }
        // These two requests apply to the client on whose registered connection they arrive. Any other request gets a
        // new connection.
        let connection = match (&request, registration) {
            (Request::Restrict(_) | Request::SetKillpath(_), Some((_, own))) => {
                Some(own).filter(|own| kernel.files.is_connected(*own))
            }
            _ => kernel.connect(process),
        };
        let Some(connection) = connection else { return reply(Err(Refusal::ClientGone)) };
        kernel.send(connection, &protocol::encode_request(&request, process, &self.memberships, self.skips_watchdog));
        if let Request::Shutdown { wait: false, .. } = request {
            self.answered.push((connection, None));
            return reply(Ok(Answer::Done));
        }
        self.expected.insert(connection, Expectation::Answer(id, client, Box::new(request)));
    }

    /// Like [`Clients::send_request`], on the client's registered connection.
    pub(crate) fn send_on_registered(
        &mut self,
        id: RequestId,
        client: ClientId,
        request: Request,
        kernel: &mut JournalledKernel,
        effects: &mut Vec<Effect>,
    ) {
        let own = self.registered.get(&client).map(|known| known.connection);
        let Some(connection) = own.filter(|own| kernel.files.is_connected(*own)) else {
            return effects.push(Effect::Output(Output::Reply { id, result: Err(Refusal::ClientGone) }));
        };
        kernel.send(connection, &protocol::encode_request(&request, SENDER, &self.memberships, self.skips_watchdog));
        self.expected.insert(connection, Expectation::Answer(id, client, Box::new(request)));
    }

    /// Asks the daemon for its status. Returns whether the daemon listens.
    pub(crate) fn ask(&mut self, question: Question, kernel: &mut JournalledKernel) -> bool {
        let Some(connection) = kernel.connect(ADMINISTRATOR) else { return false };
        kernel.send(connection, &protocol::status_message());
        self.expected.insert(connection, Expectation::Status(question));
        true
    }

    pub(crate) fn awaits_status(&self) -> bool {
        self.expected.values().any(|expected| matches!(expected, Expectation::Status(_)))
    }

    /// Returns the request that was sent on a connection, and has no answer yet.
    pub(crate) fn request_on(&self, connection: FileId) -> Option<&Request> {
        match self.expected.get(&connection)? {
            Expectation::Answer(.., request) | Expectation::Abandoned(request) => Some(request),
            Expectation::Events(..) | Expectation::Status(_) => None,
        }
    }

    /// Forgets all answers and events that are still expected, because the daemon has ended.
    pub(crate) fn expect_nothing(&mut self) {
        self.expected.clear();
    }

    /// Closes the connections on which a client receives the events of `lockspace`, or of all lockspaces if that is
    /// `None`.
    fn stop_listening(&mut self, client: ClientId, lockspace: Option<&Name>, kernel: &mut JournalledKernel) {
        self.expected.retain(|connection, expected| match expected {
            Expectation::Events(by, name) if *by == client && lockspace.is_none_or(|wanted| wanted.same(name)) => {
                kernel.close(*connection);
                false
            }
            _ => true,
        });
    }

    /// Closes the registered connection of a client, and the connections on which it receives events. A request on
    /// the registered connection gets its reply here, because the daemon can no longer send one.
    pub(crate) fn hang_up(
        &mut self,
        client: ClientId,
        events: &mut Events,
        kernel: &mut JournalledKernel,
        effects: &mut Vec<Effect>,
    ) {
        self.stop_listening(client, None, kernel);
        let Some(&Client { connection, .. }) = self.registered.get(&client) else { return };
        kernel.close(connection);
        if let Some(Expectation::Answer(id, _, request)) = self.expected.get(&connection) {
            effects.push(Effect::Output(Output::Reply { id: *id, result: Err(Refusal::ClientGone) }));
            events.on_abandoned(connection);
            self.expected.insert(connection, Expectation::Abandoned(request.clone()));
        }
    }

    /// Forgets a client whose process has ended. Call [`Clients::hang_up`] first.
    pub(crate) fn forget(&mut self, client: ClientId) {
        self.registered.remove(&client);
    }

    /// Sends bytes that are no valid message over a client's registered connection.
    pub(crate) fn send_garbage(&mut self, client: ClientId, kernel: &mut JournalledKernel) {
        self.registered
            .get(&client)
            .into_iter()
            .for_each(|known| kernel.send(known.connection, &[b'?'; protocol::HEAD]));
    }

    /// Reads what a task of the daemon has sent on a connection, and adds it to `effects` as a reply, events or a list
    /// of held leases. Notes an answered connection for [`Clients::close_answered`]. A task sends a whole answer before
    /// it waits again.
    pub(crate) fn receive(
        &mut self,
        connection: FileId,
        task: Task,
        events: &mut Events,
        kernel: &mut JournalledKernel,
        effects: &mut Vec<Effect>,
    ) {
        let bytes = kernel.receive(connection);
        match self.expected.remove(&connection) {
            Some(Expectation::Answer(id, client, request)) => {
                let code = protocol::result_code(&bytes);
                let refusal = match code {
                    // Only a negative code is a refusal.
                    Some(0..) => None,
                    Some(code) => Some(Refusal::from_code(code)),
                    None => Some(Refusal::ClientGone),
                };
                events.on_answer(task, refusal, effects);
                let result =
                    refusal.map_or_else(|| Ok(self.answer_to_success(client, &request, &bytes, task, events)), Err);
                // The events will arrive on the same connection.
                if let (Request::RegEvent { lockspace }, Ok(_)) = (*request, &result) {
                    self.expected.insert(connection, Expectation::Events(client, lockspace));
                }
                self.answered.push((connection, code));
                effects.push(Effect::Output(Output::Reply { id, result }));
            }
            Some(listener @ Expectation::Events(client, name)) => {
                let received = protocol::decode_events(&bytes, events.lockspace_named(&name).0);
                effects.extend(received.map(|told| Effect::Output(Output::Notify { client, told })));
                self.expected.insert(connection, listener);
            }
            Some(Expectation::Status(Question::Lockspaces)) => {
                self.answered.push((connection, None));
                events.end_tick(&protocol::decode_lockspaces(&bytes), effects);
            }
            Some(Expectation::Status(Question::Leases)) => {
                self.answered.push((connection, None));
                effects.extend(
                    protocol::decode_held_leases(&bytes, &|process| self.client_of_process(process))
                        .map(Effect::Holdings),
                );
            }
            Some(Expectation::Abandoned(_)) | None => {}
        }
    }

    /// Returns the answer to a request that has succeeded, from the daemon's message in `bytes`. Remembers a new
    /// membership or killpath. `events` supplies the generation or version that the message lacks.
    fn answer_to_success(
        &mut self,
        client: ClientId,
        request: &Request,
        bytes: &[u8],
        task: Task,
        events: &mut Events,
    ) -> Answer {
        match request {
            Request::AddLockspace { name, host_id, place, .. } => {
                self.memberships.insert(*name, (*host_id, *place));
                Answer::Joined { generation: events.lockspace_named(name).1 }
            }
            Request::Acquire { lockspace, resource, .. } | Request::Convert { lockspace, resource, .. } => {
                Answer::Acquired { lver: events.record_grant(task, (*lockspace, *resource)) }
            }
            Request::SetKillpath(killpath) => {
                self.registered.entry(client).and_modify(|client| client.killpath = Some(killpath.clone()));
                Answer::Done
            }
            _ => protocol::decode_answer(request, bytes, &|key| events.version(key)),
        }
    }

    /// Closes the connections that have served their request. Writes their result codes into the journal, so that a
    /// reproducer can expect them. Returns whether it has closed any connection.
    pub(crate) fn close_answered(&mut self, kernel: &mut JournalledKernel) -> bool {
        let mut has_closed = false;
        for (connection, code) in self.answered.drain(..) {
            code.into_iter().for_each(|code| kernel.write(|| format!("expect {} {code}", connection.0)));
            let is_registered = self.registered.values().any(|client| client.connection == connection);
            // The registered connection of a client stays open, and so does one that waits for events.
            if !is_registered && !self.expected.contains_key(&connection) {
                kernel.close(connection);
                has_closed = true;
            }
        }
        has_closed
    }

    fn client_of_process(&self, process: i32) -> Option<ClientId> {
        self.registered.iter().find(|(_, client)| client.process == process).map(|(id, _)| *id)
    }

    /// Returns the engine's output for a signal that the daemon has sent to `process`. `None`: the signal is neither
    /// SIGKILL nor SIGTERM, or the process is no client.
    pub(crate) fn output_for_signal(&self, process: i32, signal: i32) -> Option<Output> {
        let signal = match signal {
            SIGKILL => Signal::Kill,
            SIGTERM => Signal::Term,
            _ => return None,
        };
        Some(match process {
            // For `kill`, an id of zero or less means a group of processes. That hits the daemon itself.
            ..=0 => Output::SignalSelf { signal },
            _ => Output::Signal { client: self.client_of_process(process)?, signal },
        })
    }

    /// Returns the engine's output for a command that the daemon has run. `None`: the command is no client's killpath
    /// program. The name of each such program is the process id of its client: `encode_request` registers it so.
    pub(crate) fn output_for_command(&self, words: &[Vec<u8>]) -> Option<Output> {
        let (program, arguments) = words.split_first()?;
        let client = self.client_of_process(std::str::from_utf8(program).ok()?.parse().ok()?)?;
        let killpath = self.registered[&client].killpath.clone()?;
        // The daemon appends the process id as the last argument if the client has asked for that.
        let with_pid = arguments.last() == Some(program);
        Some(Output::RunKillpath { client, killpath: Killpath { with_pid, ..killpath } })
    }
}
