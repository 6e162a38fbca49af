//! The leases of sanlock 5: several engines on a disk with compare-and-write. Each weak point is shown under the
//! profile of 5.1.1, and its absence under the hardened profile.

use lease_core::api::*;
use lease_core::format::{DeltaLease, Geometry, Leader, LeaseFormat, Name, init};
use lease_core::numbers::{Generation, HostId, Lver, Span, Time};
use lease_core::profile::{Config, Formats, Parameters, Profile};
use lease_core::{Engine, Refusal};
use std::collections::BTreeMap;
use std::sync::Arc;

const MIB: u64 = 1 << 20;
const CAW: LeaseFormat = LeaseFormat::Sanlock5 { caw: true, timeout: true };
const WITHOUT_TIMEOUT: [LeaseFormat; 2] =
    [LeaseFormat::Sanlock5 { caw: true, timeout: false }, LeaseFormat::Sanlock5 { caw: false, timeout: false }];
const BOTH: [Profile; 2] = [Profile::SANLOCK_5_1, Profile::HARDENED];
const A: usize = 0;
const B: usize = 1;
const C: usize = 2;

type Sectors = BTreeMap<u64, Arc<[u8]>>;

#[derive(Default)]
struct Link {
    wakes: BTreeMap<Task, Time>,
    replies: Vec<Result<Answer, Refusal>>,
    signals: usize,
    /// Whether all I/O of the host fails.
    is_cut: bool,
    /// The next I/O in the resource's area with this description is kept in `kept`, and not carried out.
    keeps: Option<&'static str>,
    kept: Option<Order>,
}

struct Bench {
    engines: Vec<Engine>,
    links: Vec<Link>,
    disk: Sectors,
    now: Time,
    /// The I/Os in the resource's area: kind, first sector and number of sectors.
    io: Vec<String>,
}

fn name(text: &str) -> Name {
    Name::from_text(text).expect("a short name")
}

fn at(offset: u64) -> Place {
    Place { disk: DiskId(0), offset }
}

fn read(disk: &Sectors, offset: u64, length: u64) -> ReadData {
    let sectors = (offset..offset + length).step_by(512);
    ReadData { unit: 512, runs: sectors.map(|at| (1, disk.get(&at).cloned().unwrap_or_default())).collect() }
}

fn acquired(lver: u64) -> Option<Result<Answer, Refusal>> {
    Some(Ok(Answer::Acquired { lver: Lver(lver) }))
}

impl Bench {
    fn new(profile: Profile, format: LeaseFormat) -> Bench {
        let (area, first) = init::lockspace_as(format, Geometry::S512A1M, name("LS"), 10);
        let resource = init::resource_as(format, Geometry::S512A1M, name("LS"), name("R"), 0);
        let sectors = area.iter().chain(&resource).flat_map(|(count, bytes)| (0..*count).map(|_| bytes.clone()));
        let mut disk: Sectors = (0..).step_by(512).zip(sectors).collect();
        disk.insert(0, first);
        let now = Time::from_secs(1_000);
        let parameters = Parameters { join_watchdog: false, ..Parameters::default() };
        let boot = |host| {
            let config = Config { host_name: name(host), profile, parameters };
            Engine::boot(config, PreviousRun::Gone, now, &mut Vec::new())
        };
        let links = (0..3).map(|_| Link::default()).collect();
        Bench { engines: ["a", "b", "c"].map(boot).into(), links, disk, now, io: Vec::new() }
    }

    /// A and B have joined as hosts 1 and 1500, and know each other.
    fn joined(profile: Profile, format: LeaseFormat) -> Bench {
        let mut bench = Bench::new(profile, format);
        for (host, id) in [(A, 1), (B, 1500)] {
            assert_eq!(bench.join(host, id, 25), Some(Ok(Answer::Joined { generation: Generation(1) })));
        }
        bench.run(50);
        bench
    }

    /// Sends a request, and returns the answer that has come after these seconds.
    fn ask(&mut self, host: usize, request: Request, seconds: u64) -> Option<Result<Answer, Refusal>> {
        self.input(host, Input::Request { id: RequestId(1), client: ClientId(1), request });
        self.run(seconds);
        self.links[host].replies.pop()
    }

    fn join(&mut self, host: usize, id: u64, seconds: u64) -> Option<Result<Answer, Refusal>> {
        let request = Request::AddLockspace { name: name("LS"), host_id: HostId(id), place: at(0), io_timeout: 10 };
        self.ask(host, request, seconds)
    }

    fn acquire(&mut self, host: usize, mode: Mode, seconds: u64) -> Option<Result<Answer, Refusal>> {
        let terms = Terms { mode, nowait: true, ..Terms::default() };
        self.ask(host, Request::Acquire { lockspace: name("LS"), resource: name("R"), place: at(MIB), terms }, seconds)
    }

    fn convert(&mut self, host: usize, mode: Mode, seconds: u64) -> Option<Result<Answer, Refusal>> {
        self.ask(host, Request::Convert { lockspace: name("LS"), resource: name("R"), mode, nowait: true }, seconds)
    }

    fn release(&mut self, host: usize, seconds: u64) -> Option<Result<Answer, Refusal>> {
        self.ask(host, Request::Release { lockspace: name("LS"), resource: name("R") }, seconds)
    }

    fn mark_dead(&mut self, host: usize, id: u64, generation: u64) -> Option<Result<Answer, Refusal>> {
        let (host_id, generation) = (HostId(id), Generation(generation));
        self.ask(host, Request::MarkDead { lockspace: name("LS"), host_id, generation }, 0)
    }

    fn is_leader_free(&self) -> bool {
        Leader::peek(&self.disk[&MIB]).1.timestamp.is_free()
    }

    fn input(&mut self, host: usize, input: Input) {
        let mut orders = Orders::new();
        self.engines[host].step(self.now, input, &mut orders);
        let mut done = Vec::new();
        for order in orders.drain() {
            let link = &mut self.links[host];
            let (kind, slot, offset, length) = match order {
                Order::Output(Output::Read { slot, offset, length, .. }) => ("R", slot, offset, length),
                Order::Output(Output::Write { slot, offset, length, .. }) => ("W", slot, offset, length),
                Order::CompareAndWrite { slot, offset, length, .. } => ("C", slot, offset, length),
                other => {
                    match other {
                        Order::Abort { slot } => done.push((slot, IoResult::Failed(errno::TIMED_OUT))),
                        Order::Output(Output::WakeWithin { task, earliest, .. }) => {
                            link.wakes.insert(task, earliest);
                        }
                        Order::Output(Output::NoWake { task }) => drop(link.wakes.remove(&task)),
                        Order::Output(Output::Reply { result, .. }) => link.replies.push(result),
                        Order::Output(Output::Signal { .. }) => link.signals += 1,
                        Order::Output(Output::Watchdog { .. }) => panic!("the join has asked for no watchdog"),
                        _ => {}
                    }
                    continue;
                }
            };
            if offset >= MIB {
                let text = format!("{kind} {}+{}", offset % MIB / 512, length / 512);
                let is_kept = link.keeps.take_if(|kept| *kept == text).is_some();
                self.io.push(text);
                if is_kept {
                    link.kept = Some(order);
                    continue;
                }
            }
            done.push((slot, if link.is_cut { IoResult::Failed(5) } else { self.carry_out(&order).1 }));
        }
        for (slot, result) in done {
            self.input(host, Input::IoDone { slot, result });
        }
    }

    fn carry_out(&mut self, order: &Order) -> (Slot, IoResult) {
        match order {
            Order::Output(Output::Read { slot, offset, length, .. }) => {
                (*slot, IoResult::Read(read(&self.disk, *offset, *length)))
            }
            Order::CompareAndWrite { slot, offset, expected, .. } if self.disk[offset] != *expected => {
                (*slot, IoResult::Failed(errno::MISCOMPARE))
            }
            Order::CompareAndWrite { slot, offset, bytes, .. }
            | Order::Output(Output::Write { slot, offset, bytes, .. }) => {
                self.disk.insert(*offset, bytes.clone());
                (*slot, IoResult::Written)
            }
            other => panic!("{other:?} is no I/O"),
        }
    }

    /// Lets the kept I/O take effect, and returns its completion.
    fn land(&mut self, host: usize) -> Input {
        let order = self.links[host].kept.take().expect("an I/O was kept");
        let (slot, result) = self.carry_out(&order);
        Input::IoDone { slot, result }
    }

    fn run(&mut self, seconds: u64) {
        let end = self.now.after(Span::from_secs(seconds));
        loop {
            let links = self.links.iter().enumerate();
            let wakes = links.flat_map(|(host, link)| link.wakes.iter().map(move |(task, due)| (*due, host, *task)));
            let Some((due, host, task)) = wakes.min().filter(|(due, ..)| *due <= end) else { break };
            self.now = self.now.max(due);
            self.links[host].wakes.remove(&task);
            self.input(host, Input::Wake { task });
        }
        self.now = end;
    }
}

#[test]
fn sanlock_3_refuses_the_new_formats() {
    let mut bench = Bench::new(Profile::SANLOCK_3_8_5, CAW);
    assert_eq!(bench.join(A, 1, 2), Some(Err(Refusal::LeaderVersion)));
    assert_eq!(bench.mark_dead(A, 2, 1), Some(Err(Refusal::Invalid)));
    assert_eq!(DeltaLease::read(&bench.disk[&0], &name("LS")), Err(Refusal::LeaderVersion));
    assert_eq!(DeltaLease::read_as(Formats::Sanlock5, &bench.disk[&0], &name("LS")).map(|it| it.format()), Ok(CAW));
}

#[test]
fn each_command_takes_the_steps_of_5_1_1() {
    let mut bench = Bench::joined(Profile::SANLOCK_5_1, CAW);
    let mut check = |command: fn(&mut Bench) -> Option<Result<Answer, Refusal>>, answer, io: &str| {
        assert_eq!(command(&mut bench), answer);
        assert_eq!(std::mem::take(&mut bench.io).join(", "), io);
    };
    check(|bench| bench.acquire(A, Mode::Exclusive, 0), acquired(1), "R 0+2048, C 0+1");
    check(|bench| bench.convert(A, Mode::Shared, 0), acquired(1), "W 2+1, C 0+1");
    check(|bench| bench.acquire(B, Mode::Shared, 0), acquired(2), "R 0+2048, C 0+1, W 1501+1, C 0+1");
    check(|bench| bench.convert(A, Mode::Exclusive, 0), Some(Err(Refusal::Again)), "R 0+2048, C 0+1, R 1501+1, C 0+1");
    check(|bench| bench.release(B, 0), Some(Ok(Answer::Done)), "W 1501+1");
    check(|bench| bench.convert(A, Mode::Exclusive, 0), acquired(4), "R 0+2048, C 0+1, W 2+1");
    check(|bench| bench.release(A, 0), Some(Ok(Answer::Done)), "C 0+1");
}

#[test]
fn an_acquire_that_miscompares_starts_again() {
    for profile in BOTH {
        let mut bench = Bench::joined(profile, CAW);
        bench.links[A].keeps = Some("C 0+1");
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
        // The leader is free again, but not as A has read it.
        assert_eq!(bench.acquire(B, Mode::Shared, 0), acquired(1));
        let done = bench.land(A);
        bench.input(A, done);
        assert_eq!(bench.links[A].replies, [Err(Refusal::Again)]);
        assert!(bench.is_leader_free());
    }
}

#[test]
fn a_host_id_in_use_is_taken_only_by_5_1_1() {
    let mut bench = Bench::joined(Profile::SANLOCK_5_1, CAW);
    assert_eq!(bench.join(C, 1, 1), Some(Ok(Answer::Joined { generation: Generation(2) })));
    let mut bench = Bench::joined(Profile::HARDENED, CAW);
    assert_eq!(bench.join(C, 1, 250), Some(Err(Refusal::HostIdBusy)));
    bench.links[A].is_cut = true;
    assert_eq!(bench.join(C, 1, 250), Some(Ok(Answer::Joined { generation: Generation(2) })));
}

#[test]
fn a_read_in_pieces_hides_a_sharer_only_from_5_1_1() {
    for (profile, expected) in BOTH.into_iter().zip([Ok(Answer::Acquired { lver: Lver(2) }), Err(Refusal::Again)]) {
        let mut bench = Bench::joined(profile, CAW);
        bench.links[A].keeps = Some("R 0+2048");
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
        let mut pieces = bench.disk.clone();
        assert_eq!(bench.acquire(B, Mode::Shared, 0), acquired(1));
        pieces.insert(MIB, bench.disk[&MIB].clone());
        let Input::IoDone { slot, .. } = bench.land(A) else { unreachable!() };
        bench.input(A, Input::IoDone { slot, result: IoResult::Read(read(&pieces, MIB, MIB)) });
        assert_eq!(bench.links[A].replies, [expected]);
    }
}

#[test]
fn an_unanswered_compare_and_write_blocks_the_lease_only_in_5_1_1() {
    for (profile, is_freed) in BOTH.into_iter().zip([false, true]) {
        // That of an acquire lands, and that of a release does not.
        for releases in [false, true] {
            let mut bench = Bench::joined(profile, CAW);
            if releases {
                assert_eq!(bench.acquire(A, Mode::Exclusive, 0), acquired(1));
            }
            bench.links[A].keeps = Some("C 0+1");
            if releases {
                assert_eq!(bench.release(A, 0), None);
            } else {
                assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
                bench.land(A);
            }
            bench.run(11);
            assert_eq!(bench.links[A].replies, [Err(Refusal::CawError)]);
            assert_eq!(bench.is_leader_free(), is_freed);
        }
    }
}

#[test]
fn a_hardened_host_shares_again_only_after_its_late_release() {
    for (profile, expected) in BOTH.into_iter().zip([acquired(2), Some(Err(Refusal::Again))]) {
        let mut bench = Bench::joined(profile, CAW);
        assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
        bench.links[A].keeps = Some("W 2+1");
        assert_eq!(bench.release(A, 12), Some(Err(Refusal::AioTimeout)));
        assert_eq!(bench.acquire(A, Mode::Shared, 0), expected);
    }
}

#[test]
fn a_conversion_that_cannot_remove_its_mark_leaves_that_to_the_release() {
    for profile in BOTH {
        let mut bench = Bench::joined(profile, CAW);
        assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
        bench.links[A].keeps = Some("W 2+1");
        assert_eq!(bench.convert(A, Mode::Exclusive, 0), None);
        let Some(Order::Output(Output::Write { slot, .. })) = bench.links[A].kept.take() else { panic!("a write") };
        bench.input(A, Input::IoDone { slot, result: IoResult::Failed(5) });
        assert_eq!(bench.links[A].replies.pop(), acquired(2));
        assert_eq!(bench.release(A, 0), Some(Ok(Answer::Done)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 0), acquired(3));
    }
}

#[test]
fn a_lease_without_a_timeout_ends_only_by_a_dead_mark() {
    for (profile, format) in BOTH.into_iter().flat_map(|profile| WITHOUT_TIMEOUT.map(|format| (profile, format))) {
        let mut bench = Bench::joined(profile, format);
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), acquired(1));
        bench.links[A].is_cut = true;
        bench.run(60);
        assert_eq!(bench.acquire(B, Mode::Exclusive, 150), Some(Err(Refusal::AcquireOwnedRetry)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 2), Some(Err(Refusal::AcquireNoTimeout)));
        assert_eq!(bench.links[A].signals, 0);
        assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 0), acquired(2));
        let hosts = bench.ask(B, Request::GetHosts { lockspace: name("LS") }, 0);
        assert!(matches!(hosts, Some(Ok(Answer::Hosts(hosts))) if hosts[0].state == HostState::Dead));
        bench.links[A].is_cut = false;
        bench.run(3);
        assert_eq!(bench.engines[A].told_lockspaces(bench.now)[0].corrupt, Some(Refusal::RenewMarkedDead));
        assert!(bench.links[A].signals > 0);
    }
}

#[test]
fn without_a_timeout_only_5_1_1_takes_the_share_or_the_host_id_of_a_silent_host() {
    for format in WITHOUT_TIMEOUT {
        for (profile, takes) in BOTH.into_iter().zip([true, false]) {
            let mut bench = Bench::joined(profile, format);
            assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
            bench.links[A].is_cut = true;
            bench.run(200);
            assert_eq!(
                bench.acquire(B, Mode::Exclusive, 0),
                if takes { acquired(2) } else { Some(Err(Refusal::Again)) }
            );
            assert_eq!(bench.join(C, 1, 300).expect("an answer").is_ok(), takes);
        }
    }
}

#[test]
fn a_marked_host_id_is_joined_at_once_and_an_old_generation_is_not_marked() {
    let mut bench = Bench::joined(Profile::HARDENED, CAW);
    assert_eq!(bench.mark_dead(B, 1, 2), Some(Err(Refusal::HostGeneration)));
    assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
    assert_eq!(bench.join(C, 1, 1), Some(Ok(Answer::Joined { generation: Generation(2) })));
    assert!(!DeltaLease::peek(&bench.disk[&0]).1.is_marked_dead());
    assert_eq!(bench.mark_dead(B, 1, 1), Some(Err(Refusal::HostGeneration)));
}

#[test]
fn a_leave_frees_the_record_of_another_host_only_in_5_1_1() {
    for (profile, is_freed) in BOTH.into_iter().zip([true, false]) {
        let mut bench = Bench::new(profile, CAW);
        bench.join(A, 1, 1);
        bench.join(B, 2, 1);
        assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
        bench.join(C, 1, 1);
        assert_eq!(bench.ask(A, Request::RemLockspace { name: name("LS"), unused: false }, 5), Some(Ok(Answer::Done)));
        let record = DeltaLease::peek(&bench.disk[&0]).1;
        assert_eq!((record.owner_generation, record.timestamp.is_free()), (Generation(2), is_freed));
    }
}
