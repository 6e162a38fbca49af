//! Checks the order of I/O in each operation against the real daemon (measured with strace on sanlock 3.8.5, with
//! 512-byte sectors and 1 MiB areas). There is one host. I/O takes no time, so time passes only while the engine waits.

use crate::bench::{Bench, Io, MIB, Reply, acquire, at, join, name, own_bench, release};
use lease_core::Refusal;
use lease_core::api::*;
use lease_core::format::{self, Geometry, LeaseFormat, Name};
use lease_core::numbers::{Generation, HostId, Lver, Time};
use lease_core::profile::{Parameters, Profile};
use std::sync::Arc;

mod odd_records;

/// The index of the only host.
const A: usize = 0;

own_bench!(LoneHost);

impl LoneHost {
    fn new(profile: Profile) -> LoneHost {
        LoneHost::with(profile, Parameters::default())
    }

    fn with(profile: Profile, parameters: Parameters) -> LoneHost {
        LoneHost(Bench::new(1, profile, Parameters { use_watchdog: false, ..parameters }, LeaseFormat::Sanlock3))
    }

    fn ask(&mut self, request: Request) {
        self.send(A, 1, request);
    }

    fn until_reply(&mut self) -> Reply {
        while self.hosts[A].replies.is_empty() {
            self.wake();
        }
        self.hosts[A].replies.remove(0)
    }

    /// Describes all I/O since the last call.
    fn taken_log(&mut self) -> String {
        let describe = |io: Io| format!("{} {}", io.letter(), place(io.offset, io.length));
        self.issued.drain(..).map(describe).collect::<Vec<_>>().join(", ")
    }

    fn join(&mut self) -> Reply {
        self.ask(join(2));
        self.until_reply()
    }

    fn acquire(&mut self) -> Reply {
        self.acquire_as(1, Terms::default())
    }

    fn acquire_as(&mut self, client: u16, terms: Terms) -> Reply {
        self.send(A, client, acquire(terms));
        self.until_reply()
    }

    fn release(&mut self) -> Reply {
        self.release_as(1)
    }

    fn release_as(&mut self, client: u16) -> Reply {
        self.send(A, client, release());
        self.until_reply()
    }
}

/// Names the target of an I/O: `area`, `sizes`, `leader`, `block 2`, `delta 2`.
fn place(offset: u64, length: u64) -> String {
    match (offset / MIB, offset % MIB / 512, length) {
        (_, 0, MIB) => "area".into(),
        (0, 0, 4096) => "sizes".into(),
        (0, sector, 512) => format!("delta {}", sector + 1),
        (1, 0, 512) => "leader".into(),
        (1, sector, 512) => format!("block {}", sector - 1),
        (8, 0, 4096) => "unknown header".into(),
        (8, 0, 512) => "header".into(),
        (8, sector, 512) => format!("entries {sector}"),
        (9, 0, 512) => "index leader".into(),
        (9, sector, 512) => format!("index block {}", sector - 1),
        (area, 0, 512) => format!("leader {area}"),
        other => format!("{other:?}"),
    }
}

/// A release must issue exactly the I/Os of the real daemon. `hardened` may read more in between, because its exact I/Os are
/// a baseline: the conversations and the digests pin them.
#[track_caller]
fn assert_ios(log: &str, expected: &str, profile: Profile) {
    let mut rest = expected.split(", ").peekable();
    let mut further = log.split(", ").filter(|io| rest.next_if_eq(io).is_none());
    let is_allowed = further.all(|io| profile == Profile::HARDENED && io.starts_with("R "));
    assert!(is_allowed && rest.next().is_none(), "expected {expected}, found {log}");
}

fn both(check: impl Fn(LoneHost)) {
    check(LoneHost::new(Profile::SANLOCK_3_8_5));
    check(LoneHost::new(Profile::HARDENED));
}

#[test]
fn join_free() {
    both(|mut host| {
        assert_eq!(host.join(), Ok(Answer::Joined { generation: Generation(1) }));
        // 20 s pass between the write and the next read, on a disk that takes no time.
        assert_eq!(host.now, Time::from_secs(1020));
        let log = host.taken_log();
        // The hardened profile begins with the records of all hosts.
        let log = log.replacen("R area", "R delta 2", 1);
        assert!(log.starts_with("R sizes, R delta 2, W delta 2, R delta 2"), "{log}");
    });
}

#[test]
fn renewal() {
    both(|mut host| {
        host.join().expect("joined");
        host.taken_log();
        for _ in 0..6 {
            host.wake();
        }
        assert!(host.taken_log().contains("R area, W delta 2"));
    });
}

#[test]
fn acquire_free_is_six_ios_and_release_three() {
    both(|mut host| {
        host.join().expect("joined");
        for lver in 1..4 {
            host.taken_log();
            assert_eq!(host.acquire(), Ok(Answer::Acquired { lver: Lver(lver) }));
            assert_ios(&host.taken_log(), "R area, W block 2, R area, W block 2, R area, W leader", host.profile);
            assert_eq!(host.acquire(), Err(Refusal::Exists));
            assert_eq!(host.release(), Ok(Answer::Done));
            assert_ios(&host.taken_log(), "W block 2, R leader, W leader", host.profile);
            assert_eq!(host.release(), Err(Refusal::NotHeld));
        }
    });
}

/// A late write that this host had given up brings back the leader of the previous version.
#[test]
fn a_leader_of_the_past_keeps_nobody_from_releasing() {
    for (profile, told) in
        [(Profile::SANLOCK_3_8_5, Err(lease_core::Refusal::ReleaseLver)), (Profile::HARDENED, Ok(Answer::Done))]
    {
        let mut host = LoneHost::new(profile);
        host.join().expect("joined");
        host.acquire().expect("held");
        let first = host.disk[&MIB].clone();
        host.release().expect("released");
        host.acquire().expect("held again");
        host.disk.insert(MIB, first);
        host.taken_log();
        assert_eq!(host.release(), told);
        assert_eq!(host.taken_log(), "W block 2, R leader");
    }
}

#[test]
fn leave_frees_the_host_id() {
    both(|mut host| {
        host.join().expect("joined");
        host.acquire().expect("held");
        host.taken_log();
        host.ask(Request::RemLockspace { name: name("LS"), unused: true });
        assert_eq!(host.until_reply(), Err(Refusal::Busy));
        host.release().expect("released");
        host.taken_log();
        host.ask(Request::RemLockspace { name: name("LS"), unused: false });
        assert_eq!(host.until_reply(), Ok(Answer::Done));
        let log = host.taken_log();
        assert!(log.ends_with("W delta 2"), "{log}");
        assert_eq!(host.join(), Ok(Answer::Joined { generation: Generation(2) }));
    });
}

/// Shared holds, with the sequences that were measured with the real daemon.
mod shared {
    use super::*;
    use lease_core::Refusal;
    use lease_core::format::{DeltaLease, HostBlock, ModeBlock};
    use lease_core::numbers::Stamp;

    const ACQUIRE: &str = "R area, W block 2, R area, W block 2, R area, W leader";
    const FREE: &str = "R leader, W leader";

    impl LoneHost {
        fn convert(&mut self, mode: Mode) -> Reply {
            self.ask(Request::Convert { lockspace: name("LS"), resource: name("R1"), mode, nowait: false });
            self.until_reply()
        }

        fn block(&self, host: u64) -> HostBlock {
            let offset = MIB + Geometry::S512A1M.block_offset(HostId(host));
            HostBlock::read(self.disk.get(&offset).map_or(&[], |bytes| bytes)).expect("an intact block")
        }

        /// Another host has SHARED in its block. `stamp` is that of its delta lease. Zero: the delta lease is free.
        fn shared_by(&mut self, host: u64, stamp: u64) {
            let mode = ModeBlock { flags: ModeBlock::SHARED, generation: Generation(3) };
            let block = HostBlock { mode, ..HostBlock::default() };
            self.disk.insert(MIB + Geometry::S512A1M.block_offset(HostId(host)), block.sector());
            let fresh = DeltaLease::fresh(Geometry::S512A1M, name("LS"), 10);
            let (owner_id, owner_generation) = (HostId(host), Generation(3));
            let lease = DeltaLease { timestamp: Stamp(stamp), owner_id, owner_generation, ..fresh };
            let offset = Geometry::S512A1M.delta_offset(HostId(host));
            self.disk.insert(offset, lease.sector(&lease_core::format::Bitmap::EMPTY));
        }
    }

    const SHARED: Terms = Terms {
        mode: Mode::Shared,
        lver: Lver(0),
        nowait: false,
        lvb: false,
        persistent: false,
        orphan: Orphan::Refused,
        num_hosts: 0,
    };

    #[test]
    fn acquire_is_nine_ios_and_release_one() {
        both(|mut host| {
            host.join().expect("joined");
            host.taken_log();
            assert_eq!(host.acquire_as(1, SHARED), Ok(Answer::Acquired { lver: Lver(1) }));
            assert_ios(&host.taken_log(), &format!("{ACQUIRE}, W block 2, {FREE}"), host.profile);
            assert!(host.block(2).mode.shared() && host.block(2).released());
            // "SH on a resource held shared locally joins without I/O."
            assert_eq!(host.acquire_as(2, SHARED), Ok(Answer::Acquired { lver: Lver(1) }));
            assert_eq!(host.acquire_as(3, Terms::default()), Err(Refusal::Exists));
            assert_eq!(host.release_as(1), Ok(Answer::Done));
            assert_eq!(host.taken_log(), "");
            assert_eq!(host.release_as(2), Ok(Answer::Done));
            assert_eq!(host.taken_log(), "W block 2");
            assert!(!host.block(2).mode.shared());
        });
    }

    #[test]
    fn converting_is_seven_ios_up_and_three_down() {
        both(|mut host| {
            host.join().expect("joined");
            host.acquire_as(1, SHARED).expect("shared");
            assert_eq!(host.convert(Mode::Shared), Err(Refusal::Already));
            host.taken_log();
            assert_eq!(host.convert(Mode::Exclusive), Ok(Answer::Acquired { lver: Lver(2) }));
            assert_ios(&host.taken_log(), &format!("{ACQUIRE}, W block 2"), host.profile);
            assert!(!host.block(2).mode.shared() && !host.block(2).released());
            assert_eq!(host.convert(Mode::Shared), Ok(Answer::Acquired { lver: Lver(2) }));
            assert_eq!(host.taken_log(), format!("W block 2, {FREE}"));
            assert!(host.block(2).mode.shared() && host.block(2).released());
            assert_eq!(host.release(), Ok(Answer::Done));
            assert_eq!(host.convert(Mode::Shared), Err(Refusal::NotFound));
        });
    }

    #[test]
    fn a_live_shared_holder_is_in_the_way_of_exclusive() {
        let mut host = LoneHost::new(Profile::SANLOCK_3_8_5);
        host.shared_by(5, 77);
        host.join().expect("joined");
        host.taken_log();
        assert_eq!(host.acquire(), Err(Refusal::Again));
        assert_ios(&host.taken_log(), &format!("{ACQUIRE}, R block 5, W block 2, {FREE}"), host.profile);
        // The hardened engine reads the delta lease as well.
        let mut host = LoneHost::new(Profile::HARDENED);
        host.shared_by(5, 77);
        host.join().expect("joined");
        host.taken_log();
        assert_eq!(host.acquire(), Err(Refusal::Again));
        assert_ios(&host.taken_log(), &format!("{ACQUIRE}, R block 5, R delta 5, W block 2, {FREE}"), host.profile);
    }

    #[test]
    fn a_conversion_that_meets_a_shared_holder_leaves_the_hold_as_it_was() {
        both(|mut host| {
            host.join().expect("joined");
            host.acquire_as(1, SHARED).expect("shared");
            host.shared_by(5, 77);
            assert_eq!(host.convert(Mode::Exclusive), Err(Refusal::Again));
            assert!(host.block(2).mode.shared(), "the shared hold goes on");
            assert_eq!(host.release(), Ok(Answer::Done));
            assert!(!host.block(2).mode.shared());
        });
    }

    /// "The host is free": 3.8.5 erases that host's whole block, with its vote. The hardened engine ignores the block.
    #[test]
    fn a_shared_holder_that_left_is_passed_over() {
        let mut host = LoneHost::new(Profile::SANLOCK_3_8_5);
        host.shared_by(5, 0);
        host.join().expect("joined");
        // After a renewal, the host's table contains the other host.
        for _ in 0..6 {
            host.wake();
        }
        host.taken_log();
        assert_eq!(host.acquire(), Ok(Answer::Acquired { lver: Lver(1) }));
        assert_ios(&host.taken_log(), &format!("{ACQUIRE}, R block 5, W block 5"), host.profile);
        let mut host = LoneHost::new(Profile::HARDENED);
        host.shared_by(5, 0);
        host.join().expect("joined");
        host.taken_log();
        assert_eq!(host.acquire(), Ok(Answer::Acquired { lver: Lver(1) }));
        assert_ios(&host.taken_log(), &format!("{ACQUIRE}, R block 5, R delta 5"), host.profile);
        assert!(host.block(5).mode.shared(), "nobody writes another host's block");
    }

    #[test]
    fn one_of_several_local_holders_may_not_convert() {
        let told = |profile| {
            let mut host = LoneHost::new(profile);
            host.join().expect("joined");
            host.acquire_as(1, SHARED).expect("shared");
            host.acquire_as(2, SHARED).expect("shared");
            host.convert(Mode::Exclusive)
        };
        assert_eq!(told(Profile::SANLOCK_3_8_5), Ok(Answer::Acquired { lver: Lver(2) }));
        assert_eq!(told(Profile::HARDENED), Err(Refusal::Again));
    }

    #[test]
    fn bytes_after_the_end_of_a_name_make_no_second_lease() {
        both(|mut host| {
            host.join().expect("joined");
            host.acquire().expect("held");
            let (lockspace, resource) = (name("LS"), Name::new(b"R1\0x").expect("is short"));
            host.send(A, 2, Request::Acquire { lockspace, resource, place: at(MIB), terms: Terms::default() });
            assert_eq!(host.until_reply(), Err(Refusal::Exists));
        });
    }

    #[test]
    fn a_share_is_not_joined_for_another_area_with_its_name() {
        let mut host = LoneHost::new(Profile::HARDENED);
        host.join().expect("joined");
        host.acquire_as(1, SHARED).expect("shared");
        host.send(
            A,
            2,
            Request::Acquire { lockspace: name("LS"), resource: name("R1"), place: at(2 * MIB), terms: SHARED },
        );
        assert_eq!(host.until_reply(), Err(Refusal::Exists));
    }

    #[test]
    fn the_value_is_written_when_an_exclusive_hold_ends() {
        both(|mut host| {
            let (lockspace, resource) = (name("LS"), name("R1"));
            let value: Arc<[u8]> = Arc::from(&b"seven"[..]);
            let set = Request::SetLvb { lockspace, resource, value: value.clone() };
            let get = Request::GetLvb { lockspace, resource };
            host.join().expect("joined");
            host.acquire().expect("held");
            host.ask(set.clone());
            assert_eq!(host.until_reply(), Err(Refusal::Invalid), "it did not ask for the value");
            host.release().expect("released");
            host.ask(get.clone());
            assert_eq!(host.until_reply(), Err(Refusal::NotFound), "it holds nothing");
            host.taken_log();
            host.acquire_as(1, Terms { lvb: true, ..Terms::default() }).expect("held");
            assert_ios(&host.taken_log(), &format!("{ACQUIRE}, R block 2001"), host.profile);
            host.ask(Request::SetLvb { lockspace, resource, value: vec![1; 513].into() });
            assert_eq!(host.until_reply(), Err(Refusal::TooBig));
            host.ask(set);
            assert_eq!(host.until_reply(), Ok(Answer::Done));
            host.taken_log();
            host.release().expect("released");
            assert_eq!(host.taken_log(), format!("W block 2001, W block 2, {FREE}"));
            host.acquire_as(1, Terms { lvb: true, ..SHARED }).expect("shared");
            host.ask(get);
            assert_eq!(host.until_reply(), Ok(Answer::Lvb(value)));
        });
    }

    #[test]
    fn what_outlives_its_client_is_adopted() {
        both(|mut host| {
            host.join().expect("joined");
            host.acquire_as(1, Terms { persistent: true, ..Terms::default() }).expect("held");
            host.taken_log();
            host.input(A, Input::Exited { client: ClientId(1) });
            assert_eq!(host.taken_log(), "", "nothing is released");
            assert_eq!(host.acquire_as(2, Terms::default()), Err(Refusal::OrphanExists));
            let wrong = Terms { orphan: Orphan::Adopted, ..SHARED };
            assert_eq!(host.acquire_as(2, wrong), Err(Refusal::OrphanExists));
            let adopts = Terms { orphan: Orphan::Only, ..Terms::default() };
            assert_eq!(host.acquire_as(2, adopts), Ok(Answer::Acquired { lver: Lver(1) }));
            assert_eq!(host.taken_log(), "");
            assert_eq!(host.release_as(2), Ok(Answer::Done));
        });
        let told = |profile| {
            let mut host = LoneHost::new(profile);
            host.join().expect("joined");
            host.acquire_as(1, Terms { orphan: Orphan::Only, ..Terms::default() })
        };
        assert_eq!(told(Profile::SANLOCK_3_8_5), Ok(Answer::Acquired { lver: Lver(1) }));
        assert_eq!(told(Profile::HARDENED), Err(Refusal::NotFound));
    }

    #[test]
    fn a_version_can_be_asked_for() {
        both(|mut host| {
            host.join().expect("joined");
            host.acquire().expect("held");
            host.release().expect("released");
            let terms = |lver| Terms { lver: Lver(lver), ..Terms::default() };
            assert_eq!(host.acquire_as(1, terms(7)), Err(Refusal::AcquireLver));
            assert_eq!(host.acquire_as(1, terms(1)), Ok(Answer::Acquired { lver: Lver(2) }));
        });
    }

    /// When a shared acquire finds an owner, 3.8.5 overwrites its own block with zeros, and forgets what it has
    /// promised.
    #[test]
    fn a_refused_shared_acquire_leaves_the_own_block_alone() {
        let block = |profile| {
            let mut host = LoneHost::new(profile);
            host.join().expect("joined");
            host.acquire().expect("held");
            host.release().expect("released");
            // Another host has acquired the lease and renews its delta lease: the stamp has changed since the last
            // scan.
            host.shared_by(5, 77);
            let bytes = host.disk[&MIB].clone();
            let leader = format::Leader::read(&bytes, &name("LS"), &name("R1"), HostId(2)).expect("a leader");
            let (owner_id, owner_generation) = (HostId(5), Generation(3));
            let taken = format::Leader {
                lver: Lver(2),
                timestamp: Stamp(77),
                owner_id,
                owner_generation,
                write_id: owner_id,
                ..leader
            };
            host.disk.insert(MIB, taken.sector());
            for _ in 0..12 {
                host.wake();
            }
            host.shared_by(5, 78);
            let before = host.block(2);
            assert_eq!(host.acquire_as(1, SHARED), Err(Refusal::AcquireIdLive));
            (before, host.block(2))
        };
        let (before, after) = block(Profile::HARDENED);
        assert_eq!(before, after);
        let (_, after) = block(Profile::SANLOCK_3_8_5);
        assert_eq!(after, HostBlock { flags: HostBlock::RELEASED, ..HostBlock::default() });
    }
}

/// The offset of the resource index.
const INDEX: u64 = 8 * MIB;

impl LoneHost {
    fn with_index(profile: Profile) -> LoneHost {
        let mut host = LoneHost::new(profile);
        host.join().expect("joined");
        host.taken_log();
        let geometry = Geometry::S512A1M;
        assert_eq!(host.index(IndexOperation::Format { geometry, max_resources: 3_000 }), Ok(Answer::Done));
        assert_eq!(host.taken_log(), "W area, W area");
        host
    }

    fn index_of(&mut self, lockspace: &str, offset: u64, operation: IndexOperation) -> Reply {
        let place = at(offset);
        self.ask(Request::Index { lockspace: name(lockspace), place, direct: false, operation });
        self.until_reply()
    }

    fn index(&mut self, operation: IndexOperation) -> Reply {
        self.index_of("LS", INDEX, operation)
    }
}

fn create(text: &str) -> IndexOperation {
    IndexOperation::Create { name: name(text), num_hosts: 0 }
}

fn lookup(text: &str, offset: u64) -> IndexOperation {
    IndexOperation::Lookup { name: Name::from_text(text).expect("is short"), offset }
}

fn indexed(text: &str, area: u64) -> Reply {
    Ok(Answer::Indexed { name: Name::from_text(text).expect("is short"), offset: area * MIB })
}

#[test]
fn create_is_twelve_ios_and_delete_too() {
    let profiles = [(Profile::SANLOCK_3_8_5, "", ""), (Profile::HARDENED, "W index block 2, ", ", R area")];
    for (profile, flag, look) in profiles {
        let mut host = LoneHost::with_index(profile);
        let lease = "R header, R area, W index block 2, R area, W index block 2, R area, W index leader";
        let back = format!("{flag}R index leader, W index leader");
        for (text, area) in [("V1", 10), ("V2", 11)] {
            assert_eq!(host.index(create(text)), indexed(text, area));
            assert_ios(&host.taken_log(), &format!("{lease}, R area, W area, W entries 1, {back}"), host.profile);
        }
        let delete = |text: &str| IndexOperation::Delete { name: name(text), offset: 0 };
        assert_eq!(host.index(delete("V1")), Ok(Answer::Done));
        // The hardened engine first checks whether the resource is held.
        assert_ios(&host.taken_log(), &format!("{lease}, R area{look}, W entries 1, W area, {back}"), host.profile);
        assert_eq!(host.index(delete("V1")), Err(Refusal::NotFound));
        assert_ios(&host.taken_log(), &format!("{lease}, R area, {back}"), host.profile);
        assert_eq!(host.index(lookup("", 0)), indexed("", 10));
        assert_eq!(host.taken_log(), "R header, R area");
        assert_eq!(host.index(IndexOperation::Rebuild), Ok(Answer::Done));
        let log = host.taken_log();
        let (start, _) = log.split_once(", R leader 13").expect("it reads each leader");
        assert_ios(start, &format!("{lease}, R area, R leader 10, R leader 11, R leader 12"), profile);
        assert!(log.ends_with(&format!("R leader 3009, W area, {back}")), "{log}");
        assert_eq!(host.index(lookup("V2", 0)), indexed("V2", 11));
        assert_eq!(host.index(lookup("V1", 0)), Err(Refusal::NotFound));
    }
}

/// "Nobody checks whether the resource is held: deleting a held lease simply destroys it."
#[test]
fn what_is_held_is_deleted_from_an_index_by_3_8_5_only() {
    for (profile, deleted) in [(Profile::SANLOCK_3_8_5, Ok(Answer::Done)), (Profile::HARDENED, Err(Refusal::Busy))] {
        for mode in [Mode::Exclusive, Mode::Shared] {
            let mut host = LoneHost::with_index(profile);
            assert_eq!(host.index(create("V1")), indexed("V1", 10));
            let place = at(10 * MIB);
            let (lockspace, resource) = (name("LS"), name("V1"));
            let terms = Terms { mode, ..Terms::default() };
            host.ask(Request::Acquire { lockspace, resource, place, terms });
            assert!(host.until_reply().is_ok());
            let delete = IndexOperation::Delete { name: name("V1"), offset: 0 };
            assert_eq!(host.index(delete), deleted, "{mode:?}");
            host.ask(Request::Release { lockspace, resource });
            let released = host.until_reply();
            if deleted.is_ok() {
                assert_eq!(released.is_ok(), mode == Mode::Shared, "the leader is gone: {released:?}");
                continue;
            }
            assert_eq!(released, Ok(Answer::Done));
            assert_eq!(host.index(delete), Ok(Answer::Done), "it is free now");
        }
    }
}

/// "On spaces 0; on add/rem -115 (WAIT: poll until it changes); else -2."
#[test]
fn a_lockspace_is_asked_after_while_it_comes_and_goes() {
    let mut host = LoneHost::new(Profile::HARDENED);
    let asked = |host: &mut LoneHost, wait| {
        host.ask(Request::InquireLockspace { name: name("LS"), wait });
        host.hosts[A].replies.pop()
    };
    assert_eq!(asked(&mut host, true), Some(Err(Refusal::NotFound)));
    host.ask(join(2));
    host.ask(join(2));
    assert_eq!(host.hosts[A].replies.pop(), Some(Err(Refusal::InProgress)), "it is being added");
    assert_eq!(asked(&mut host, false), Some(Err(Refusal::InProgress)));
    assert_eq!(asked(&mut host, true), None, "it waits");
    assert!(matches!(host.until_reply(), Ok(Answer::Joined { .. })));
    assert_eq!(host.until_reply(), Ok(Answer::Done), "it is there");
    host.ask(join(2));
    assert_eq!(host.hosts[A].replies.pop(), Some(Err(Refusal::Exists)));
    host.ask(Request::RemLockspace { name: name("LS"), unused: true });
    host.ask(Request::RemLockspace { name: name("LS"), unused: false });
    assert_eq!(host.hosts[A].replies.pop(), Some(Err(Refusal::InProgress)), "it is being removed");
    host.wake();
    host.wake();
    assert_eq!(asked(&mut host, false), Some(Err(Refusal::InProgress)), "it is being left");
    host.ask(join(2));
    assert_eq!(host.hosts[A].replies.pop(), Some(Err(Refusal::Again)));
    assert_eq!(asked(&mut host, true), None);
    let mut both = [host.until_reply(), host.until_reply()];
    both.sort();
    assert_eq!(both, [Ok(Answer::Done), Err(Refusal::NotFound)], "it is removed, and it is gone");
}

#[test]
fn index_refusals() {
    for profile in [Profile::SANLOCK_3_8_5, Profile::HARDENED] {
        let mut host = LoneHost::with_index(profile);
        assert_eq!(host.index(create("V1")), indexed("V1", 10));
        let again = host.index(create("V1"));
        match profile == Profile::HARDENED {
            true => assert_eq!(again, Err(Refusal::Exists)),
            false => assert_eq!(again, indexed("V1", 11)),
        }
        assert_eq!(host.index_of("LS", 0, lookup("", 0)), Err(Refusal::RindexMagic));
        assert_eq!(host.index_of("LT", INDEX, lookup("", 0)), Err(Refusal::NotFound));
        assert_eq!(host.index(lookup("V1", 10 * MIB)), indexed("V1", 10));
        assert_eq!(host.index(lookup("", 10 * MIB)), indexed("V1", 10));
        assert_eq!(host.index(lookup("", 12 * MIB)), indexed("", 12));
        assert_eq!(host.index(lookup("V1", 12 * MIB)), Err(Refusal::RindexDiff));
        assert_eq!(host.index(lookup("V1", 10 * MIB + 512)), Err(Refusal::RindexOffset));
        assert_eq!(host.index(lookup("V1", 9 * MIB)), Err(Refusal::RindexOffset));
        assert_eq!(host.index(lookup("V1", (10 + 3_000) * MIB)), Err(Refusal::RindexOffset));
        let update = |text: &str, offset, change| IndexOperation::Update {
            name: Name::from_text(text).expect("is short"),
            offset,
            change,
        };
        assert_eq!(host.index(update("", 12 * MIB, IndexChange::Add)), Err(Refusal::Invalid));
        assert_eq!(host.index(update("V1", 0, IndexChange::Remove)), Err(Refusal::Invalid));
        host.ask(Request::RemLockspace { name: name("LS"), unused: false });
        assert_eq!(host.until_reply(), Ok(Answer::Done));
        assert_eq!(host.index(lookup("V1", 0)), Err(Refusal::NotFound));
    }
}

/// "Returned = R + 2A + signed32(i·A)": with 1 MiB areas, the returned offset of entry 2048 is 4 GiB too small.
#[test]
fn offsets_in_32_bits() {
    let far = IndexOperation::Update { name: name("FAR"), offset: (10 + 2_048) * MIB, change: IndexChange::Add };
    let offset = |profile| {
        let mut host = LoneHost::with_index(profile);
        assert_eq!(host.index(far), Ok(Answer::Done));
        host.index(lookup("FAR", 0))
    };
    assert_eq!(offset(Profile::HARDENED), indexed("FAR", 10 + 2_048));
    let wrong = ((10 + 2_048) * MIB).wrapping_sub(1 << 32);
    assert_eq!(offset(Profile::SANLOCK_3_8_5), Ok(Answer::Indexed { name: name("FAR"), offset: wrong }));
}
