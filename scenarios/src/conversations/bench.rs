//! Three daemons that share a disk. The disk answers at once, unless a host is in trouble.

use super::command::{HOST_IDS, IO_TIMEOUT, Trouble, name};
use lease_core::api::*;
use lease_core::format::{self, Geometry};
use lease_core::numbers::{HostId, Span, Time};
use lease_core::profile::{Config, Parameters, Profile};
use lease_core::{Engine, Refusal};
use model::external::{Effect, External, ExternalHost, Stimulus};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

enum Daemon {
    Engine(Box<Engine>),
    Real(Box<dyn ExternalHost>),
}

impl Daemon {
    fn start(config: Config, real: Option<&External>, now: Time) -> Daemon {
        let Some(real) = real else {
            return Daemon::Engine(Box::new(Engine::boot(config, PreviousRun::Gone, now, &mut Vec::new())));
        };
        let mut host = real.0.boot(model::setup::Host(0), 0);
        host.handle(now, Stimulus::StartDaemon(config), &[]);
        Daemon::Real(host)
    }

    fn handle(&mut self, now: Time, input: Input, out: &mut Outputs) {
        let output = |effect| if let Effect::Output(output) = effect { Some(output) } else { None };
        match self {
            Daemon::Engine(engine) => engine.handle(now, input, out),
            Daemon::Real(host) => {
                out.extend(host.handle(now, Stimulus::Input(input), &[]).into_iter().filter_map(output))
            }
        }
    }
}

struct Host {
    daemon: Daemon,
    troubles: Vec<Trouble>,
    hung: Vec<Output>,
    /// The clients whose killpath programs have run.
    warned: Vec<ClientId>,
    wakes: BTreeMap<Task, Time>,
    replies: Vec<(ClientId, Result<Answer, Refusal>)>,
    /// The events from other hosts that clients have received.
    heard: Vec<(ClientId, ReceivedEvent)>,
    /// Whether the host has power.
    on: bool,
    /// The signals that have ended clients.
    ended: BTreeMap<ClientId, Signal>,
}

pub(super) struct Bench {
    hosts: Vec<Host>,
    /// The sectors that are not empty, by byte offset. They have no trailing zeros.
    disk: BTreeMap<u64, Arc<[u8]>>,
    now: Time,
    /// How many inputs the engines have received.
    inputs: u64,
}

/// No conversation needs this many inputs. A bug may make an engine continue for ever.
const INPUTS_MAX: u64 = 1_000_000;

impl Bench {
    /// Creates hosts that have joined the lockspace, and have renewed often enough to know each other.
    pub(super) fn joined(profile: Profile, real: Option<&External>) -> Bench {
        let now = Time::from_secs(1_000);
        let parameters = Parameters { use_watchdog: false, ..Parameters::default() };
        let hosts = HOST_IDS.iter().map(|id| {
            let config = Config { host_name: name(&format!("host{id}")), profile, parameters };
            Host {
                daemon: Daemon::start(config, real, now),
                troubles: Vec::new(),
                hung: Vec::new(),
                warned: Vec::new(),
                // A real daemon then states its next tick.
                wakes: real.iter().map(|_| (Task::Main, now)).collect(),
                replies: Vec::new(),
                heard: Vec::new(),
                on: true,
                ended: BTreeMap::new(),
            }
        });
        let mut bench = Bench { hosts: hosts.collect(), disk: BTreeMap::new(), now, inputs: 0 };
        let (area, first) = format::init::lockspace(Geometry::S512A1M, name("LS"), IO_TIMEOUT as u16);
        bench.put(0, &area);
        bench.disk.insert(0, first);
        for (host, id) in HOST_IDS.iter().enumerate() {
            let place = Place { disk: DiskId(0), offset: 0 };
            let join = Request::AddLockspace { name: name("LS"), host_id: HostId(*id), place, io_timeout: IO_TIMEOUT };
            bench.ask(host, ClientId::ADMIN, join);
        }
        bench.pass(20);
        for host in &mut bench.hosts {
            host.replies.clear();
        }
        bench
    }

    /// Formats a resource at this offset.
    pub(super) fn format(&mut self, resource: format::Name, offset: u64) {
        self.put(offset, &format::init::resource(Geometry::S512A1M, name("LS"), resource, 0));
    }

    fn put(&mut self, offset: u64, runs: &[(u32, Arc<[u8]>)]) {
        let sectors = runs.iter().flat_map(|(count, bytes)| std::iter::repeat_n(bytes, *count as usize));
        for (at, bytes) in (offset..).step_by(512).zip(sectors) {
            self.write(at, bytes.clone());
        }
    }

    pub(super) fn write(&mut self, at: u64, bytes: Arc<[u8]>) {
        match bytes.is_empty() {
            true => drop(self.disk.remove(&at)),
            false => drop(self.disk.insert(at, bytes)),
        }
    }

    fn read(&self, offset: u64, length: u64) -> ReadData {
        let mut runs: Vec<(u32, Arc<[u8]>)> = Vec::new();
        let mut next = offset;
        for (at, bytes) in self.disk.range(offset..offset + length) {
            let zeros = (at - next) / 512;
            match runs.last_mut().filter(|(_, last)| zeros == 0 && Arc::ptr_eq(last, bytes)) {
                Some((count, _)) => *count += 1,
                None => runs.extend([(zeros as u32, Arc::default()), (1, bytes.clone())]),
            }
            next = at + 512;
        }
        runs.push((((offset + length - next) / 512) as u32, Arc::default()));
        runs.retain(|(count, _)| *count > 0);
        ReadData { unit: 512, runs }
    }

    pub(super) fn ask(&mut self, host: usize, client: ClientId, request: Request) {
        self.input(host, Input::Request { id: RequestId(client.0), client, request });
    }

    /// Removes and returns the latest answer to a client, if there is one by now.
    pub(super) fn answer(&mut self, host: usize, client: ClientId) -> Option<Result<Answer, Refusal>> {
        let replies = &mut self.hosts[host].replies;
        let last = replies.iter().rposition(|(asked, _)| *asked == client)?;
        Some(replies.remove(last).1)
    }

    /// Removes and returns the events that a client has received.
    pub(super) fn heard(&mut self, host: usize, client: ClientId) -> Vec<ReceivedEvent> {
        let (mine, others) = std::mem::take(&mut self.hosts[host].heard).into_iter().partition(|(by, _)| *by == client);
        self.hosts[host].heard = others;
        let mine: Vec<(ClientId, ReceivedEvent)> = mine;
        mine.into_iter().map(|(_, event)| event).collect()
    }

    /// Flips a bit in the byte at this offset.
    pub(super) fn spoil(&mut self, at: u64) {
        let sector = at / 512 * 512;
        let mut bytes = self.sector(sector).to_vec();
        bytes.resize(512, 0);
        bytes[(at - sector) as usize] ^= 1;
        self.write(sector, format::trimmed(&bytes));
    }

    pub(super) fn end(&mut self, host: usize, client: ClientId) {
        self.input(host, Input::Exited { client });
    }

    pub(super) fn die(&mut self, host: usize) {
        self.hosts[host].on = false;
        self.hosts[host].wakes.clear();
    }

    /// Passes an input to an engine, and then all inputs that follow from its outputs.
    fn input(&mut self, host: usize, input: Input) {
        let mut inputs = VecDeque::from([input]);
        let mut out = Vec::new();
        while let Some(input) = inputs.pop_front().filter(|_| self.hosts[host].on) {
            self.inputs += 1;
            assert!(self.inputs < INPUTS_MAX, "the engine comes to rest");
            self.hosts[host].daemon.handle(self.now, input, &mut out);
            for output in out.drain(..) {
                let state = &mut self.hosts[host];
                match output {
                    Output::Read { task, slot, .. } | Output::Write { task, slot, .. } => {
                        inputs.extend(self.issue(host, task, output).map(|result| Input::IoDone { slot, result }));
                    }
                    Output::RunKillpath { client, .. } => state.warned.push(client),
                    Output::WakeWithin { task, earliest, .. } => drop(state.wakes.insert(task, earliest)),
                    Output::NoWake { task } => drop(state.wakes.remove(&task)),
                    Output::Reply { id, result } => state.replies.push((ClientId(id.0), result)),
                    Output::Notify { client, told } => state.heard.push((client, told)),
                    Output::Signal { client, signal } if !state.ended.contains_key(&client) => {
                        state.ended.insert(client, signal);
                        inputs.push_back(Input::Exited { client });
                    }
                    _ => {}
                }
            }
        }
    }

    /// Returns the result of an I/O. `None`: it hangs.
    fn issue(&mut self, host: usize, task: Task, io: Output) -> Option<IoResult> {
        const EIO: IoResult = IoResult::Failed(5);
        let mut due = None;
        self.hosts[host].troubles.retain_mut(|trouble| match trouble {
            Trouble::Fails(nth) | Trouble::Errs(nth) | Trouble::Hangs(nth) if !matches!(task, Task::Lockspace(_)) => {
                *nth = nth.saturating_sub(1);
                let is_due = *nth == 0;
                due = due.or(is_due.then_some(*trouble));
                !is_due
            }
            _ => true,
        });
        match due {
            _ if self.hosts[host].troubles.contains(&Trouble::Cut) => {}
            None => return Some(self.serve(&io)),
            Some(Trouble::Errs(_)) => _ = self.serve(&io),
            Some(Trouble::Hangs(_)) => {
                self.hosts[host].hung.push(io);
                return None;
            }
            Some(_) => {}
        }
        Some(EIO)
    }

    fn serve(&mut self, io: &Output) -> IoResult {
        match *io {
            Output::Read { offset, length, .. } => IoResult::Read(self.read(offset, length)),
            Output::Write { offset, length, ref bytes, .. } => {
                for (at, index) in (offset..offset + length).step_by(512).zip(0..) {
                    self.write(at, format::trimmed(bytes.chunks(512).nth(index).unwrap_or_default()));
                }
                IoResult::Written
            }
            _ => unreachable!("only I/Os are served"),
        }
    }

    pub(super) fn trouble(&mut self, host: usize, trouble: Trouble) {
        if trouble != Trouble::Heals {
            return self.hosts[host].troubles.push(trouble);
        }
        self.hosts[host].troubles.clear();
        for io in std::mem::take(&mut self.hosts[host].hung) {
            if let (result, Output::Read { slot, .. } | Output::Write { slot, .. }) = (self.serve(&io), io) {
                self.input(host, Input::IoDone { slot, result });
            }
        }
    }

    pub(super) fn sectors(&self) -> impl Iterator<Item = (u64, &[u8])> {
        self.disk.iter().map(|(offset, bytes)| (*offset, &bytes[..]))
    }

    /// Returns whether a client runs, or which signal ended it.
    pub(super) fn client_state(&self, host: usize, client: ClientId) -> &'static str {
        match self.hosts[host].ended.get(&client) {
            None if self.hosts[host].warned.contains(&client) => "warned",
            None => "runs",
            Some(Signal::Term) => "terminated",
            Some(Signal::Kill) => "killed",
        }
    }

    /// Lets this many seconds pass, and wakes all tasks that are due meanwhile.
    pub(super) fn pass(&mut self, seconds: u64) {
        let end = self.now.after(Span::from_secs(seconds));
        loop {
            let wakes = self.hosts.iter().enumerate();
            let wakes = wakes.flat_map(|(host, state)| state.wakes.iter().map(move |(task, due)| (*due, host, *task)));
            let Some((due, host, task)) = wakes.min().filter(|(due, ..)| *due <= end) else { break };
            self.now = self.now.max(due);
            self.hosts[host].wakes.remove(&task);
            self.input(host, Input::Wake { task });
        }
        self.now = end;
    }

    pub(super) fn sector(&self, offset: u64) -> Arc<[u8]> {
        self.disk.get(&offset).cloned().unwrap_or_default()
    }
}
