//! The test bench of a conversation: three daemons that share a disk. The disk answers at once, unless a host's I/O has
//! a fault (a [`Trouble`]).
//!
//! A host is given by its index, 0 to 2. An [`Issuer`] is a group of a daemon's tasks.

use super::command::{HOST_IDS, IO_TIMEOUT, Issuer, Trouble, name};
use super::disk::Disk;
use lease_core::api::*;
use lease_core::format::LeaseFormat;
use lease_core::numbers::{HostId, Span, Time};
use lease_core::profile::{Config, Parameters, Profile};
use lease_core::{Engine, Refusal};
use model::external::{Device, Effect, External, ExternalHost, Stimulus};
use std::collections::{BTreeMap, VecDeque};

/// The daemon of a host: the engine, or a real sanlock behind the same inputs and outputs.
enum Daemon {
    Engine(Box<Engine>),
    Real(Box<dyn ExternalHost>),
}

impl Daemon {
    /// Boots the engine, or a real daemon if `real` has the programs. A real daemon finds compare-and-write
    /// only on a disk whose leases use it.
    fn start(config: Config, format: LeaseFormat, real: Option<&External>, now: Time) -> Daemon {
        let Some(real) = real else {
            return Daemon::Engine(Box::new(Engine::boot(config, PreviousRun::Gone, now, &mut Vec::new())));
        };
        // The host's number and the seed matter only for wdmd and for reproducers, and the bench has neither.
        let device = if format.is_caw() { Device::LogicalVolume { sector_size: 512 } } else { Device::File };
        let mut host = real.0.boot_with(model::setup::Host(0), 0, &[device]);
        host.handle(now, Stimulus::StartDaemon(config), &[]);
        Daemon::Real(host)
    }

    /// Passes an input to the daemon, and appends its orders to `out`. No thread of a real daemon is stalled, and its
    /// other effects are dropped.
    fn handle(&mut self, now: Time, input: Input, out: &mut Orders) {
        let order = |effect| match effect {
            Effect::Output(output) => Some(Order::Output(output)),
            Effect::Order(order) => Some(order),
            _ => None,
        };
        match self {
            Daemon::Engine(engine) => engine.step(now, input, out),
            Daemon::Real(host) => {
                out.extend(host.handle(now, Stimulus::Input(input), &[]).into_iter().filter_map(order))
            }
        }
    }
}

/// A daemon, the faults of its I/O, and all that it has done to its clients.
struct Host {
    daemon: Daemon,
    /// The faults that wait for an I/O of their issuer, or that last until the host heals.
    troubles: Vec<(Issuer, Trouble)>,
    /// The I/Os that no line of the conversation has asked about yet, with their times.
    issued: Vec<(Issuer, Time, Order)>,
    /// No timer ends before this time.
    stalled_until: Time,
    /// The clients that survive all signals, and the signals that they have received.
    ignoring: BTreeMap<ClientId, Vec<Signal>>,
    /// The I/Os that hang until the host heals, or aborts them.
    hung: Vec<Order>,
    /// The clients whose killpath programs have run. The daemon runs such a program to warn a client.
    warned: Vec<ClientId>,
    /// When each task wants to be woken.
    wakes: BTreeMap<Task, Time>,
    /// The answers that no line of the conversation has taken yet.
    replies: Vec<(ClientId, Result<Answer, Refusal>)>,
    /// The events from other hosts that clients have received.
    heard: Vec<(ClientId, ReceivedEvent)>,
    on: bool,
    /// The signals that have ended clients.
    ended: BTreeMap<ClientId, Signal>,
}

/// Three hosts, their disk, and the clock that they share.
pub(super) struct Bench {
    hosts: Vec<Host>,
    pub(super) disk: Disk,
    now: Time,
    /// How many inputs the daemons have received.
    inputs: u64,
}

/// Returns the task and the slot of an I/O. `None`: the order is no I/O.
fn issued_by(order: &Order) -> Option<(Task, Slot)> {
    match *order {
        Order::Output(Output::Read { task, slot, .. } | Output::Write { task, slot, .. })
        | Order::CompareAndWrite { task, slot, .. } => Some((task, slot)),
        _ => None,
    }
}

/// No conversation needs this many inputs. A bug may make an engine continue for ever.
const INPUTS_MAX: u64 = 1_000_000;

impl Bench {
    /// Creates hosts that have joined the lockspace, and have renewed often enough to know each other. `real`: the
    /// programs to run instead of the engine, if any.
    pub(super) fn joined(profile: Profile, format: LeaseFormat, real: Option<&External>) -> Bench {
        // All hosts share one clock.
        let now = Time::from_secs(1_000);
        let parameters = Parameters { use_watchdog: false, ..Parameters::default() };
        let hosts = HOST_IDS.iter().map(|id| {
            let config = Config { host_name: name(&format!("host{id}")), profile, parameters };
            Host {
                daemon: Daemon::start(config, format, real, now),
                troubles: Vec::new(),
                issued: Vec::new(),
                stalled_until: now,
                ignoring: BTreeMap::new(),
                hung: Vec::new(),
                warned: Vec::new(),
                // A real daemon gets a first wake-up, after which it states its next tick.
                wakes: real.iter().map(|_| (Task::Main, now)).collect(),
                replies: Vec::new(),
                heard: Vec::new(),
                on: true,
                ended: BTreeMap::new(),
            }
        });
        let mut bench = Bench { hosts: hosts.collect(), disk: Disk::new(format), now, inputs: 0 };
        for (host, id) in HOST_IDS.iter().enumerate() {
            let place = Place { disk: DiskId(0), offset: 0 };
            let join = Request::AddLockspace { name: name("LS"), host_id: HostId(*id), place, io_timeout: IO_TIMEOUT };
            bench.ask(host, ClientId::ADMIN, join);
        }
        bench.pass_seconds(20);
        // The answers and I/Os of the joins are no part of the conversation.
        for host in &mut bench.hosts {
            host.replies.clear();
            host.issued.clear();
        }
        bench
    }

    /// Sends a client's request to the daemon of a host. [`Bench::take_answer`] returns the answer.
    pub(super) fn ask(&mut self, host: usize, client: ClientId, request: Request) {
        self.feed(host, Input::Request { id: RequestId(client.0), client, request });
    }

    /// Removes and returns the latest answer to a client, if there is one by now.
    pub(super) fn take_answer(&mut self, host: usize, client: ClientId) -> Option<Result<Answer, Refusal>> {
        let replies = &mut self.hosts[host].replies;
        let last = replies.iter().rposition(|(asked, _)| *asked == client)?;
        Some(replies.remove(last).1)
    }

    pub(super) fn take_events(&mut self, host: usize, client: ClientId) -> Vec<ReceivedEvent> {
        let (mine, others) = std::mem::take(&mut self.hosts[host].heard).into_iter().partition(|(by, _)| *by == client);
        self.hosts[host].heard = others;
        let mine: Vec<(ClientId, ReceivedEvent)> = mine;
        mine.into_iter().map(|(_, event)| event).collect()
    }

    pub(super) fn exit_client(&mut self, host: usize, client: ClientId) {
        self.feed(host, Input::Exited { client });
    }

    /// Cuts the power of a host: its daemon gets no more inputs.
    pub(super) fn power_off(&mut self, host: usize) {
        self.hosts[host].on = false;
        self.hosts[host].wakes.clear();
    }

    /// Passes an input to the daemon of a host, and carries out its outputs: serves I/Os, notes timers, answers and
    /// events, and ends signalled clients. The results of the I/Os and the ends of the clients are further inputs,
    /// which it passes on until none is left. A host without power gets nothing.
    fn feed(&mut self, host: usize, input: Input) {
        let mut inputs = VecDeque::from([input]);
        let mut out = Orders::new();
        while let Some(input) = inputs.pop_front().filter(|_| self.hosts[host].on) {
            self.inputs += 1;
            assert!(self.inputs < INPUTS_MAX, "the engine comes to rest");
            self.hosts[host].daemon.handle(self.now, input, &mut out);
            for order in out.drain() {
                if let Some((task, slot)) = issued_by(&order) {
                    inputs.extend(self.serve_io(host, task, order).map(|result| Input::IoDone { slot, result }));
                    continue;
                }
                let state = &mut self.hosts[host];
                if let Order::Abort { slot } = order {
                    let aborted = state.hung.extract_if(.., |io| issued_by(io).is_some_and(|(_, own)| own == slot));
                    inputs.extend(aborted.map(|_| Input::IoDone { slot, result: IoResult::Failed(errno::TIMED_OUT) }));
                }
                let Order::Output(output) = order else { continue };
                match output {
                    Output::RunKillpath { client, .. } => state.warned.push(client),
                    Output::WakeWithin { task, earliest, .. } => drop(state.wakes.insert(task, earliest)),
                    Output::NoWake { task } => drop(state.wakes.remove(&task)),
                    // `ask` gives each request the number of its client.
                    Output::Reply { id, result } => state.replies.push((ClientId(id.0), result)),
                    Output::Notify { client, told } => state.heard.push((client, told)),
                    Output::Signal { client, signal } if state.ignoring.contains_key(&client) => {
                        state.ignoring.entry(client).or_default().push(signal);
                    }
                    Output::Signal { client, signal } if !state.ended.contains_key(&client) => {
                        state.ended.insert(client, signal);
                        inputs.push_back(Input::Exited { client });
                    }
                    _ => {}
                }
            }
        }
    }

    /// Notes an I/O of a host, and carries it out on the disk unless a fault is due for it. Returns its result. `None`:
    /// the I/O hangs.
    fn serve_io(&mut self, host: usize, task: Task, io: Order) -> Option<IoResult> {
        const EIO: IoResult = IoResult::Failed(5);
        let issuer = if matches!(task, Task::Lockspace(_)) { Issuer::Lockspace } else { Issuer::Commands };
        self.hosts[host].issued.push((issuer, self.now, io.clone()));

        // Count down the faults of this issuer, and remove those that reach zero. The first of them applies.
        let mut due = None;
        self.hosts[host].troubles.retain_mut(|(meant, trouble)| match trouble {
            Trouble::Fails(nth) | Trouble::Errs(nth) | Trouble::Hangs(nth) if *meant == issuer => {
                *nth = nth.saturating_sub(1);
                let is_due = *nth == 0;
                due = due.or(is_due.then_some(*trouble));
                !is_due
            }
            _ => true,
        });

        let is_cut_off = self.hosts[host].troubles.iter().any(|(_, trouble)| *trouble == Trouble::Cut);
        match due {
            _ if is_cut_off => Some(EIO),
            None => Some(self.disk.serve(&io)),
            // The I/O has its effect, but reports an error.
            Some(Trouble::Errs(_)) => {
                self.disk.serve(&io);
                Some(EIO)
            }
            Some(Trouble::Hangs(_)) => {
                self.hosts[host].hung.push(io);
                None
            }
            // `Trouble::Fails`: the I/O has no effect.
            Some(_) => Some(EIO),
        }
    }

    /// Adds a fault to the I/O of an issuer on a host. [`Trouble::Heals`] instead ends all faults of the host, and
    /// completes its hung I/Os.
    pub(super) fn set_trouble(&mut self, host: usize, issuer: Issuer, trouble: Trouble) {
        if trouble != Trouble::Heals {
            return self.hosts[host].troubles.push((issuer, trouble));
        }
        self.hosts[host].troubles.clear();
        for io in std::mem::take(&mut self.hosts[host].hung) {
            if let (result, Some((_, slot))) = (self.disk.serve(&io), issued_by(&io)) {
                self.feed(host, Input::IoDone { slot, result });
            }
        }
    }

    /// Removes and returns the I/Os that an issuer on a host has made since the last call, with their times.
    pub(super) fn take_issued_ios(&mut self, host: usize, issuer: Issuer) -> Vec<(Time, Order)> {
        self.hosts[host].issued.extract_if(.., |(by, ..)| *by == issuer).map(|(_, at, io)| (at, io)).collect()
    }

    /// Stalls a host: none of its tasks is woken for this many seconds.
    pub(super) fn stall(&mut self, host: usize, seconds: u64) {
        self.hosts[host].stalled_until = self.now.after(Span::from_secs(seconds));
    }

    /// Makes a client survive all signals from now on.
    pub(super) fn ignore_signals(&mut self, host: usize, client: ClientId) {
        self.hosts[host].ignoring.entry(client).or_default();
    }

    /// Returns in words which signal has ended a client. If the client still runs, says which signal it has survived,
    /// or whether its killpath program has warned it.
    pub(super) fn client_state(&self, host: usize, client: ClientId) -> &'static str {
        let Host { ended, warned, ignoring, .. } = &self.hosts[host];
        let has_ignored = |signal| ignoring.get(&client).is_some_and(|signals| signals.contains(&signal));
        match ended.get(&client) {
            None if has_ignored(Signal::Kill) => "has survived SIGKILL",
            None if has_ignored(Signal::Term) => "has survived SIGTERM",
            None if warned.contains(&client) => "warned",
            None => "runs",
            Some(Signal::Term) => "terminated",
            Some(Signal::Kill) => "killed",
        }
    }

    /// Lets this many seconds pass, and wakes all tasks that are due meanwhile, the earliest first. The tasks of a
    /// stalled host wake when the stall ends.
    pub(super) fn pass_seconds(&mut self, seconds: u64) {
        let end = self.now.after(Span::from_secs(seconds));
        loop {
            let wakes = self.hosts.iter().enumerate();
            let wakes = wakes.flat_map(|(host, state)| {
                state.wakes.iter().map(move |(task, due)| (state.stalled_until.max(*due), host, *task))
            });
            let Some((due, host, task)) = wakes.min().filter(|(due, ..)| *due <= end) else { break };
            self.now = self.now.max(due);
            self.hosts[host].wakes.remove(&task);
            self.feed(host, Input::Wake { task });
        }
        self.now = end;
    }
}
