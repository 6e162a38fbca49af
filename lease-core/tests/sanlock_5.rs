//! The leases of sanlock 5: several engines on a disk with compare-and-write. Each weak point is shown under the
//! profile of 5.1.1, and its absence under the hardened profile.

use crate::bench::{Bench, Keeps, MIB, Reply, acquire, join, name, own_bench, read, release};
use lease_core::Refusal;
use lease_core::api::*;
use lease_core::format::{DeltaLease, Leader, LeaseFormat};
use lease_core::numbers::{Generation, HostId, Lver};
use lease_core::profile::{Formats, Parameters, Profile};

const CAW: LeaseFormat = LeaseFormat::Sanlock5 { caw: true, timeout: true };
const WITHOUT_TIMEOUT: [LeaseFormat; 2] =
    [LeaseFormat::Sanlock5 { caw: true, timeout: false }, LeaseFormat::Sanlock5 { caw: false, timeout: false }];
const BOTH: [Profile; 2] = [Profile::SANLOCK_5_1, Profile::HARDENED];
const A: usize = 0;
const B: usize = 1;
const C: usize = 2;

own_bench!(Cluster);

fn acquired(lver: u64) -> Option<Reply> {
    Some(Ok(Answer::Acquired { lver: Lver(lver) }))
}

impl Cluster {
    fn new(profile: Profile, format: LeaseFormat) -> Cluster {
        Cluster(Bench::new(3, profile, Parameters { join_watchdog: false, ..Parameters::default() }, format))
    }

    /// A and B have joined as hosts 1 and 1500, and know each other.
    fn joined(profile: Profile, format: LeaseFormat) -> Cluster {
        let mut bench = Cluster::new(profile, format);
        for (host, id) in [(A, 1), (B, 1500)] {
            assert_eq!(bench.join(host, id, 25), Some(Ok(Answer::Joined { generation: Generation(1) })));
        }
        bench.run(50);
        bench
    }

    /// Sends a request, and returns the answer that has come after these seconds.
    fn ask(&mut self, host: usize, request: Request, seconds: u64) -> Option<Reply> {
        self.send(host, 1, request);
        self.run(seconds);
        self.hosts[host].replies.pop()
    }

    fn join(&mut self, host: usize, id: u64, seconds: u64) -> Option<Reply> {
        self.ask(host, join(id), seconds)
    }

    fn acquire(&mut self, host: usize, mode: Mode, seconds: u64) -> Option<Reply> {
        self.ask(host, acquire(Terms { mode, nowait: true, ..Terms::default() }), seconds)
    }

    fn convert(&mut self, host: usize, mode: Mode, seconds: u64) -> Option<Reply> {
        self.ask(host, Request::Convert { lockspace: name("LS"), resource: name("R1"), mode, nowait: true }, seconds)
    }

    fn release(&mut self, host: usize, seconds: u64) -> Option<Reply> {
        self.ask(host, release(), seconds)
    }

    fn mark_dead(&mut self, host: usize, id: u64, generation: u64) -> Option<Reply> {
        let (host_id, generation) = (HostId(id), Generation(generation));
        self.ask(host, Request::MarkDead { lockspace: name("LS"), host_id, generation }, 0)
    }

    fn is_leader_free(&self) -> bool {
        Leader::peek(&self.disk[&MIB]).1.timestamp.is_free()
    }
}

#[test]
fn sanlock_3_refuses_the_new_formats() {
    let mut bench = Cluster::new(Profile::SANLOCK_3_8_5, CAW);
    assert_eq!(bench.join(A, 1, 2), Some(Err(Refusal::LeaderVersion)));
    assert_eq!(bench.mark_dead(A, 2, 1), Some(Err(Refusal::Invalid)));
    assert_eq!(DeltaLease::read(&bench.disk[&0], &name("LS")), Err(Refusal::LeaderVersion));
    assert_eq!(DeltaLease::read_as(Formats::Sanlock5, &bench.disk[&0], &name("LS")).map(|it| it.format()), Ok(CAW));
}

#[test]
fn each_command_takes_the_steps_of_5_1_1() {
    let mut bench = Cluster::joined(Profile::SANLOCK_5_1, CAW);
    let mut check = |command: fn(&mut Cluster) -> Option<Reply>, answer, io: &str| {
        assert_eq!(command(&mut bench), answer);
        assert_eq!(bench.taken_resource_io(), io);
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
        let mut bench = Cluster::joined(profile, CAW);
        bench.hosts[A].keeps = Keeps::Next("C 0+1");
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
        // The leader is free again, but not as A has read it.
        assert_eq!(bench.acquire(B, Mode::Shared, 0), acquired(1));
        bench.answer(A);
        assert_eq!(bench.hosts[A].replies, [Err(Refusal::Again)]);
        assert!(bench.is_leader_free());
    }
}

#[test]
fn a_host_id_in_use_is_taken_only_by_5_1_1() {
    let mut bench = Cluster::joined(Profile::SANLOCK_5_1, CAW);
    assert_eq!(bench.join(C, 1, 1), Some(Ok(Answer::Joined { generation: Generation(2) })));
    let mut bench = Cluster::joined(Profile::HARDENED, CAW);
    assert_eq!(bench.join(C, 1, 250), Some(Err(Refusal::HostIdBusy)));
    bench.hosts[A].is_cut = true;
    assert_eq!(bench.join(C, 1, 250), Some(Ok(Answer::Joined { generation: Generation(2) })));
}

#[test]
fn a_read_in_pieces_hides_a_sharer_only_from_5_1_1() {
    for (profile, expected) in BOTH.into_iter().zip([Ok(Answer::Acquired { lver: Lver(2) }), Err(Refusal::Again)]) {
        let mut bench = Cluster::joined(profile, CAW);
        bench.hosts[A].keeps = Keeps::Next("R 0+2048");
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
        let mut pieces = bench.disk.clone();
        assert_eq!(bench.acquire(B, Mode::Shared, 0), acquired(1));
        pieces.insert(MIB, bench.disk[&MIB].clone());
        let Input::IoDone { slot, .. } = bench.land(A) else { unreachable!() };
        bench.input(A, Input::IoDone { slot, result: read(&pieces, MIB, MIB) });
        assert_eq!(bench.hosts[A].replies, [expected]);
    }
}

#[test]
fn an_unanswered_compare_and_write_blocks_the_lease_only_in_5_1_1() {
    for (profile, is_freed) in BOTH.into_iter().zip([false, true]) {
        // That of an acquire lands, and that of a release does not.
        for releases in [false, true] {
            let mut bench = Cluster::joined(profile, CAW);
            if releases {
                assert_eq!(bench.acquire(A, Mode::Exclusive, 0), acquired(1));
            }
            bench.hosts[A].keeps = Keeps::Next("C 0+1");
            if releases {
                assert_eq!(bench.release(A, 0), None);
            } else {
                assert_eq!(bench.acquire(A, Mode::Exclusive, 0), None);
                bench.land(A);
            }
            bench.run(11);
            assert_eq!(bench.hosts[A].replies, [Err(Refusal::CawError)]);
            assert_eq!(bench.is_leader_free(), is_freed);
        }
    }
}

#[test]
fn a_hardened_host_shares_again_only_after_its_late_release() {
    for (profile, expected) in BOTH.into_iter().zip([acquired(2), Some(Err(Refusal::Again))]) {
        let mut bench = Cluster::joined(profile, CAW);
        assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
        bench.hosts[A].keeps = Keeps::Next("W 2+1");
        assert_eq!(bench.release(A, 12), Some(Err(Refusal::AioTimeout)));
        assert_eq!(bench.acquire(A, Mode::Shared, 0), expected);
    }
}

#[test]
fn a_conversion_that_cannot_remove_its_mark_leaves_that_to_the_release() {
    for profile in BOTH {
        let mut bench = Cluster::joined(profile, CAW);
        assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
        bench.hosts[A].keeps = Keeps::Next("W 2+1");
        assert_eq!(bench.convert(A, Mode::Exclusive, 0), None);
        bench.fail_write(A);
        assert_eq!(bench.hosts[A].replies.pop(), acquired(2));
        assert_eq!(bench.release(A, 0), Some(Ok(Answer::Done)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 0), acquired(3));
    }
}

#[test]
fn a_lease_without_a_timeout_ends_only_by_a_dead_mark() {
    for (profile, format) in BOTH.into_iter().flat_map(|profile| WITHOUT_TIMEOUT.map(|format| (profile, format))) {
        let mut bench = Cluster::joined(profile, format);
        assert_eq!(bench.acquire(A, Mode::Exclusive, 0), acquired(1));
        bench.hosts[A].is_cut = true;
        bench.run(60);
        assert_eq!(bench.acquire(B, Mode::Exclusive, 150), Some(Err(Refusal::AcquireOwnedRetry)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 2), Some(Err(Refusal::AcquireNoTimeout)));
        assert_eq!(bench.hosts[A].notices, []);
        assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
        assert_eq!(bench.acquire(B, Mode::Exclusive, 0), acquired(2));
        let hosts = bench.ask(B, Request::GetHosts { lockspace: name("LS") }, 0);
        assert!(matches!(hosts, Some(Ok(Answer::Hosts(hosts))) if hosts[0].state == HostState::Dead));
        bench.hosts[A].is_cut = false;
        bench.run(3);
        assert_eq!(bench.hosts[A].engine.told_lockspaces(bench.now)[0].corrupt, Some(Refusal::RenewMarkedDead));
        assert!(bench.hosts[A].notices.iter().any(|notice| matches!(notice, Output::Signal { .. })));
    }
}

#[test]
fn without_a_timeout_only_5_1_1_takes_the_share_or_the_host_id_of_a_silent_host() {
    for format in WITHOUT_TIMEOUT {
        for (profile, takes) in BOTH.into_iter().zip([true, false]) {
            let mut bench = Cluster::joined(profile, format);
            assert_eq!(bench.acquire(A, Mode::Shared, 0), acquired(1));
            bench.hosts[A].is_cut = true;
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
    let mut bench = Cluster::joined(Profile::HARDENED, CAW);
    assert_eq!(bench.mark_dead(B, 1, 2), Some(Err(Refusal::HostGeneration)));
    assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
    assert_eq!(bench.join(C, 1, 1), Some(Ok(Answer::Joined { generation: Generation(2) })));
    assert!(!DeltaLease::peek(&bench.disk[&0]).1.is_marked_dead());
    assert_eq!(bench.mark_dead(B, 1, 1), Some(Err(Refusal::HostGeneration)));
}

#[test]
fn a_leave_frees_the_record_of_another_host_only_in_5_1_1() {
    for (profile, is_freed) in BOTH.into_iter().zip([true, false]) {
        let mut bench = Cluster::new(profile, CAW);
        bench.join(A, 1, 1);
        bench.join(B, 2, 1);
        assert_eq!(bench.mark_dead(B, 1, 1), Some(Ok(Answer::Done)));
        bench.join(C, 1, 1);
        assert_eq!(bench.ask(A, Request::RemLockspace { name: name("LS"), unused: false }, 5), Some(Ok(Answer::Done)));
        let record = DeltaLease::peek(&bench.disk[&0]).1;
        assert_eq!((record.owner_generation, record.timestamp.is_free()), (Generation(2), is_freed));
    }
}
