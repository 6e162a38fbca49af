//! Embeds the lease engine of one host: joins a lockspace and acquires a lease on a disk in memory.
//!
//! `cargo run --example embed_engine`
//!
//! The engine does no I/O and has no clock. The embedder passes in requests, completed I/Os and the time, and carries
//! out the outputs. Here each I/O completes at once, and time jumps to the next wake-up.

use lease_core::api::{
    Answer, ClientId, DiskId, Input, IoResult, Output, Outputs, Place, PreviousRun, ReadData, Request, RequestId, Task,
    Terms,
};
use lease_core::format::{Geometry, Name, init};
use lease_core::numbers::{HostId, Time};
use lease_core::profile::{Config, Parameters, Profile};
use lease_core::{Engine, Refusal};
use sim_disk::Platter;
use std::collections::{BTreeMap, VecDeque};

const SECTOR: u64 = 512;
/// The lockspace is at the start of the disk, and the lease in the next area.
const LOCKSPACE: Place = Place { disk: DiskId(0), offset: 0 };
const LEASE: Place = Place { disk: DiskId(0), offset: 1 << 20 };

struct Host {
    engine: Engine,
    disk: Platter,
    now: Time,
    /// When each task of the engine wants to run again.
    wakes: BTreeMap<Task, Time>,
    /// What the engine has not received yet.
    inputs: VecDeque<Input>,
}

impl Host {
    fn boot(disk: Platter) -> Host {
        // A real embedder must use a watchdog, and answer `Output::Watchdog`.
        let parameters = Parameters { use_watchdog: false, ..Parameters::default() };
        let config = Config { host_name: name("host1"), profile: Profile::HARDENED, parameters };
        let now = Time::from_secs(1_000);
        let engine = Engine::boot(config, PreviousRun::Gone, now, &mut Outputs::new());
        Host { engine, disk, now, wakes: BTreeMap::new(), inputs: VecDeque::new() }
    }

    /// Lets the engine run until it answers the request.
    fn ask(&mut self, client: ClientId, request: Request) -> Result<Answer, Refusal> {
        self.inputs.push_back(Input::Request { id: RequestId(0), client, request });
        let (mut outputs, mut reply) = (Outputs::new(), None);
        loop {
            let input = self.inputs.pop_front().unwrap_or_else(|| self.next_wake());
            self.engine.handle(self.now, input, &mut outputs);
            for output in outputs.drain(..) {
                reply = self.carry_out(output).or(reply);
            }
            if let Some(reply) = reply {
                return reply;
            }
        }
    }

    /// Advances the clock to the earliest wake-up.
    fn next_wake(&mut self) -> Input {
        let (&task, &at) = self.wakes.iter().min_by_key(|(_, at)| **at).expect("the engine waits for something");
        self.wakes.remove(&task);
        self.now = self.now.max(at);
        Input::Wake { task }
    }

    /// Does what an output asks for. Returns the reply to a request, if the output is one.
    fn carry_out(&mut self, output: Output) -> Option<Result<Answer, Refusal>> {
        match output {
            Output::Read { slot, offset, length, .. } => {
                let runs = self.disk.runs(offset / SECTOR, length / SECTOR);
                self.inputs.push_back(Input::IoDone { slot, result: IoResult::Read(ReadData { unit: 512, runs }) });
            }
            Output::Write { slot, offset, bytes, .. } => {
                self.disk.write(offset / SECTOR, &[(1, bytes)]);
                self.inputs.push_back(Input::IoDone { slot, result: IoResult::Written });
            }
            Output::WakeWithin { task, earliest, .. } => drop(self.wakes.insert(task, earliest)),
            Output::NoWake { task } => drop(self.wakes.remove(&task)),
            Output::Reply { result, .. } => return Some(result),
            // The other outputs concern processes and the watchdog, which this host does not have.
            _ => {}
        }
        None
    }
}

fn name(text: &str) -> Name {
    Name::from_text(text).expect("it has at most 48 bytes")
}

/// Returns a disk as `sanlock direct init` formats it, with an io_timeout of 10 s.
fn formatted_disk() -> Platter {
    let mut disk = Platter::new(512, 2 * LEASE.offset / SECTOR);
    let (area, first_sector) = init::lockspace(Geometry::S512A1M, name("LS"), 10);
    disk.write(0, &area);
    disk.write(0, &[(1, first_sector)]);
    disk.write(LEASE.offset / SECTOR, &init::resource(Geometry::S512A1M, name("LS"), name("vm1"), 8));
    disk
}

fn join_and_acquire() -> Result<[Answer; 2], Refusal> {
    let mut host = Host::boot(formatted_disk());
    let join = Request::AddLockspace { name: name("LS"), host_id: HostId(1), place: LOCKSPACE, io_timeout: 10 };
    let acquire =
        Request::Acquire { lockspace: name("LS"), resource: name("vm1"), place: LEASE, terms: Terms::default() };
    Ok([host.ask(ClientId::ADMIN, join)?, host.ask(ClientId(1), acquire)?])
}

fn main() -> Result<(), Refusal> {
    join_and_acquire()?.iter().for_each(|answer| println!("{answer:?}"));
    Ok(())
}

#[test]
fn the_first_owner_gets_version_1() {
    use lease_core::numbers::{Generation, Lver};
    assert_eq!(
        join_and_acquire(),
        Ok([Answer::Joined { generation: Generation(1) }, Answer::Acquired { lver: Lver(1) }])
    );
}
