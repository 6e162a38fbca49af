//! The bench on which the tests run engines: several hosts with one clock, a disk with 512-byte sectors, and wdmd.
//!
//! The disk has the lockspace `LS` at its start, and the resource `R1` at 1 MiB. Disk and wdmd answer at once, unless a
//! test says otherwise.

use lease_core::api::*;
use lease_core::format::{self, Geometry, LeaseFormat, Name, init};
use lease_core::numbers::{HostId, Span, Time};
use lease_core::profile::{Config, Parameters, Profile};
use lease_core::{Engine, Refusal};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) const MIB: u64 = 1 << 20;
pub(crate) const EIO: IoResult = IoResult::Failed(5);
const FIRE_TIMEOUT: u32 = 60;

pub(crate) type Reply = Result<Answer, Refusal>;
/// The content of each sector, by its byte offset.
pub(crate) type Sectors = BTreeMap<u64, Arc<[u8]>>;

/// Defines a type that is a [`Bench`], so that a file of tests can give it shorthands of its own.
macro_rules! own_bench {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        struct $name(Bench);

        impl std::ops::Deref for $name {
            type Target = Bench;

            fn deref(&self) -> &Bench {
                &self.0
            }
        }

        impl std::ops::DerefMut for $name {
            fn deref_mut(&mut self) -> &mut Bench {
                &mut self.0
            }
        }
    };
}
pub(crate) use own_bench;

pub(crate) fn name(text: &str) -> Name {
    Name::from_text(text).expect("a short name")
}

pub(crate) fn at(offset: u64) -> Place {
    Place { disk: DiskId(0), offset }
}

pub(crate) fn join(host_id: u64) -> Request {
    Request::AddLockspace { name: name("LS"), host_id: HostId(host_id), place: at(0), io_timeout: 10 }
}

pub(crate) fn acquire(terms: Terms) -> Request {
    Request::Acquire { lockspace: name("LS"), resource: name("R1"), place: at(MIB), terms }
}

pub(crate) fn release() -> Request {
    Request::Release { lockspace: name("LS"), resource: name("R1") }
}

pub(crate) fn read(disk: &Sectors, offset: u64, length: u64) -> IoResult {
    let runs = (offset..offset + length).step_by(512).map(|at| (1, disk.get(&at).cloned().unwrap_or_default()));
    IoResult::Read(ReadData { unit: 512, runs: runs.collect() })
}

#[derive(Clone, Debug)]
pub(crate) struct Io {
    pub(crate) slot: Slot,
    pub(crate) offset: u64,
    pub(crate) length: u64,
    /// What is written. `None`: the I/O is a read.
    bytes: Option<Arc<[u8]>>,
    /// What a compare-and-write must find.
    expected: Option<Arc<[u8]>>,
}

impl Io {
    pub(crate) fn is_write(&self) -> bool {
        self.bytes.is_some()
    }

    /// `R` for a read, `W` for a write, and `C` for a compare-and-write.
    pub(crate) fn letter(&self) -> char {
        match (&self.bytes, &self.expected) {
            (None, _) => 'R',
            (Some(_), None) => 'W',
            (Some(_), Some(_)) => 'C',
        }
    }

    /// Describes an I/O in the area of `R1` by its letter, its first sector and its number of sectors: `W 2+1`.
    fn in_resource(&self) -> Option<String> {
        (self.offset / MIB == 1).then(|| format!("{} {}+{}", self.letter(), self.offset % MIB / 512, self.length / 512))
    }
}

/// Which I/O of a host stays in flight until the test ends it.
#[derive(Clone, Copy)]
pub(crate) enum Keeps {
    Nothing,
    /// The next one that [`Io::in_resource`] describes so.
    Next(&'static str),
    All,
}

/// How the wdmd of a host answers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wdmd {
    /// The parameters ask for no watchdog, so a message to wdmd is a bug.
    Unused,
    Ready,
    /// It leaves the answer to an Arm message in [`Host::armed`].
    Slow,
    RefusesConnections,
}

pub(crate) struct Host {
    pub(crate) engine: Engine,
    /// The earliest time of each wake-up that the engine wants.
    pub(crate) wakes: BTreeMap<Task, Time>,
    pub(crate) replies: Vec<Reply>,
    /// Signals, host events and kill paths for clients.
    pub(crate) notices: Vec<Output>,
    pub(crate) coverage: Vec<Coverage>,
    pub(crate) keeps: Keeps,
    /// The I/O in flight, the oldest first.
    pub(crate) ios: Vec<Io>,
    /// Whether all I/O fails that is not kept.
    pub(crate) is_cut: bool,
    /// The inputs that a stopped daemon receives when it continues. `None`: it is not stopped.
    pub(crate) inbox: Option<Vec<Input>>,
    pub(crate) wdmd: Wdmd,
    /// The answer that a slow wdmd still has to give.
    pub(crate) armed: Option<WatchdogAnswer>,
    /// How many renewals the daemon has reported to wdmd.
    pub(crate) fed: u32,
}

impl Host {
    /// Handles a message to wdmd, and returns the answer if it comes at once.
    fn tell_wdmd(&mut self, message: &WatchdogMessage) -> Option<WatchdogAnswer> {
        let ready = WatchdogAnswer::Ready { fire_timeout: FIRE_TIMEOUT };
        match (message, self.wdmd) {
            (_, Wdmd::Unused) => panic!("the join has asked for no watchdog"),
            (WatchdogMessage::Arm { .. }, Wdmd::Slow) => self.armed = Some(ready),
            (WatchdogMessage::Connect, Wdmd::RefusesConnections) => return Some(WatchdogAnswer::Refused),
            (WatchdogMessage::Connect | WatchdogMessage::Arm { .. }, _) => return Some(ready),
            (WatchdogMessage::TestLive { .. }, _) => self.fed += 1,
            (WatchdogMessage::Disarm, _) => {}
        }
        None
    }
}

pub(crate) struct Bench {
    pub(crate) hosts: Vec<Host>,
    pub(crate) disk: Sectors,
    pub(crate) now: Time,
    /// All I/O that the hosts have issued, in order.
    pub(crate) issued: Vec<Io>,
    pub(crate) profile: Profile,
    format: LeaseFormat,
}

impl Bench {
    /// Formats the disk, and boots hosts with the names `host1`, `host2` and so on.
    pub(crate) fn new(hosts: usize, profile: Profile, parameters: Parameters, format: LeaseFormat) -> Bench {
        let now = Time::from_secs(1_000);
        let boot = |number| {
            let config = Config { host_name: name(&format!("host{number}")), profile, parameters };
            Host {
                engine: Engine::boot(config, PreviousRun::Gone, now, &mut Vec::new()),
                wakes: BTreeMap::new(),
                replies: Vec::new(),
                notices: Vec::new(),
                coverage: Vec::new(),
                keeps: Keeps::Nothing,
                ios: Vec::new(),
                is_cut: false,
                inbox: None,
                wdmd: if parameters.use_watchdog && parameters.join_watchdog { Wdmd::Ready } else { Wdmd::Unused },
                armed: None,
                fed: 0,
            }
        };
        let hosts = (1..=hosts).map(boot).collect();
        let mut bench = Bench { hosts, disk: Sectors::new(), now, issued: Vec::new(), profile, format };
        let (area, first) = init::lockspace_as(format, Geometry::S512A1M, name("LS"), 10);
        bench.put(0, &area);
        bench.disk.insert(0, first);
        bench.add_resource(1);
        bench
    }

    /// Formats the resource `R1`, `R2` and so on, at the MiB of its number.
    pub(crate) fn add_resource(&mut self, number: u64) {
        let resource = name(&format!("R{number}"));
        self.put(number * MIB, &init::resource_as(self.format, Geometry::S512A1M, name("LS"), resource, 0));
    }

    fn put(&mut self, offset: u64, runs: &[(u32, Arc<[u8]>)]) {
        let sectors = runs.iter().flat_map(|(count, bytes)| (0..*count).map(|_| bytes.clone()));
        self.disk.extend((offset..).step_by(512).zip(sectors));
    }

    pub(crate) fn send(&mut self, host: usize, client: u16, request: Request) {
        self.input(host, Input::Request { id: RequestId(client), client: ClientId(client), request });
    }

    /// Like [`Bench::send`], on the client's registered connection. `is_closed`: the client has closed it since.
    pub(crate) fn send_on_registered(&mut self, host: usize, client: u16, request: Request, is_closed: bool) {
        let (id, mut orders) = (RequestId(client), Orders::new());
        self.hosts[host].engine.ask_on_registered(self.now, id, ClientId(client), request, is_closed, &mut orders);
        let answers = orders.drain().filter_map(|order| self.follow(host, order)).collect::<Vec<_>>();
        answers.into_iter().for_each(|answer| self.input(host, answer));
    }

    /// Gives an engine an input, and then all answers that come at once.
    pub(crate) fn input(&mut self, index: usize, input: Input) {
        if let Some(inbox) = &mut self.hosts[index].inbox {
            return inbox.push(input);
        }
        // No recursion: the rebuild of an index issues thousands of reads in a row.
        let mut inputs = vec![input];
        while let Some(input) = inputs.pop() {
            let orders = self.step(index, input);
            let answers = orders.into_iter().filter_map(|order| self.follow(index, order)).collect::<Vec<_>>();
            inputs.extend(answers.into_iter().rev());
        }
    }

    /// Uses the entrance that an embedder would: `handle` serves the format of sanlock 3.
    fn step(&mut self, host: usize, input: Input) -> Vec<Order> {
        let engine = &mut self.hosts[host].engine;
        if self.format == LeaseFormat::Sanlock3 {
            let mut outputs = Outputs::new();
            engine.handle(self.now, input, &mut outputs);
            return outputs.into_iter().map(Order::Output).collect();
        }
        let mut orders = Orders::new();
        engine.step(self.now, input, &mut orders);
        orders.drain().collect()
    }

    /// Carries out an order of a host, and returns the answer if it comes at once.
    fn follow(&mut self, index: usize, order: Order) -> Option<Input> {
        let output = match order {
            Order::Output(output) => output,
            Order::CompareAndWrite { slot, offset, length, expected, bytes, .. } => {
                return self.issue(index, Io { slot, offset, length, bytes: Some(bytes), expected: Some(expected) });
            }
            Order::Abort { slot } => return Some(Input::IoDone { slot, result: IoResult::Failed(errno::TIMED_OUT) }),
            _ => return None,
        };
        let host = &mut self.hosts[index];
        match output {
            Output::Read { slot, offset, length, .. } => {
                return self.issue(index, Io { slot, offset, length, bytes: None, expected: None });
            }
            Output::Write { slot, offset, length, bytes, .. } => {
                return self.issue(index, Io { slot, offset, length, bytes: Some(bytes), expected: None });
            }
            Output::Watchdog { lockspace, message } => {
                return host.tell_wdmd(&message).map(|answer| Input::Watchdog { lockspace, answer });
            }
            Output::WakeWithin { task, earliest, latest } => {
                assert!(earliest <= latest, "the latest time is before the earliest");
                host.wakes.insert(task, earliest);
            }
            Output::NoWake { task } => _ = host.wakes.remove(&task),
            Output::Reply { result, .. } => host.replies.push(result),
            Output::Signal { .. } | Output::SignalSelf { .. } | Output::Notify { .. } | Output::RunKillpath { .. } => {
                host.notices.push(output);
            }
            Output::Event(EngineEvent::Coverage(coverage)) => host.coverage.push(coverage),
            Output::Event(_) | Output::Exit => {}
        }
        None
    }

    /// Returns the completion of a new I/O, unless its host keeps it in flight.
    fn issue(&mut self, host: usize, io: Io) -> Option<Input> {
        self.issued.push(io.clone());
        let host = &mut self.hosts[host];
        match host.keeps {
            Keeps::All => {}
            Keeps::Next(kept) if io.in_resource().as_deref() == Some(kept) => host.keeps = Keeps::Nothing,
            _ if host.is_cut => return Some(Input::IoDone { slot: io.slot, result: EIO }),
            _ => return Some(self.take_effect(io)),
        }
        host.ios.push(io);
        None
    }

    /// Lets an I/O take effect, and returns its completion.
    fn take_effect(&mut self, Io { slot, offset, length, bytes, expected }: Io) -> Input {
        let result = match bytes {
            None => read(&self.disk, offset, length),
            Some(_) if expected.is_some_and(|it| it != self.disk[&offset]) => IoResult::Failed(errno::MISCOMPARE),
            Some(bytes) => {
                for within in (0..length).step_by(512) {
                    let rest = bytes.get(within as usize..).unwrap_or_default();
                    self.disk.insert(offset + within, format::trimmed(&rest[..rest.len().min(512)]));
                }
                IoResult::Written
            }
        };
        Input::IoDone { slot, result }
    }

    /// Lets the oldest I/O in flight of a host take effect, and returns its completion.
    pub(crate) fn land(&mut self, host: usize) -> Input {
        let io = self.hosts[host].ios.remove(0);
        self.take_effect(io)
    }

    /// Lets the oldest I/O in flight of a host take effect, and completes it.
    pub(crate) fn answer(&mut self, host: usize) {
        let done = self.land(host);
        self.input(host, done);
    }

    /// Fails the oldest I/O in flight of a host, which must be a write. It has no effect.
    pub(crate) fn fail_write(&mut self, host: usize) {
        let io = self.hosts[host].ios.remove(0);
        assert_eq!(io.letter(), 'W');
        self.input(host, Input::IoDone { slot: io.slot, result: EIO });
    }

    /// Describes the I/O in the area of `R1` since the last call.
    pub(crate) fn taken_resource_io(&mut self) -> String {
        self.issued.drain(..).filter_map(|io| io.in_resource()).collect::<Vec<_>>().join(", ")
    }

    /// Returns the first wake-up of all hosts: its time, its host and its task.
    fn first_wake(&self) -> Option<(Time, usize, Task)> {
        let hosts = self.hosts.iter().enumerate();
        hosts.flat_map(|(index, host)| host.wakes.iter().map(move |(task, due)| (*due, index, *task))).min()
    }

    /// Wakes the task that is due first, and advances the time to it.
    pub(crate) fn wake(&mut self) {
        let (due, host, task) = self.first_wake().expect("a task wants to be woken");
        self.now = self.now.max(due);
        self.hosts[host].wakes.remove(&task);
        self.input(host, Input::Wake { task });
    }

    /// Advances the time by some seconds, and wakes each task as early as it allows.
    pub(crate) fn run(&mut self, seconds: u64) {
        let end = self.now.after(Span::from_secs(seconds));
        while self.first_wake().is_some_and(|(due, ..)| due <= end) {
            self.wake();
        }
        self.now = end;
    }
}
