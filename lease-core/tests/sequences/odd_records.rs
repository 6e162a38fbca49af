//! Well-formed records with a content that no host writes, or that only an earlier host could write. The engine refuses
//! them or continues. It never fails an assertion, because the end of the daemon leads to a reset of its host.

use super::*;
use crate::bench::Keeps;
use lease_core::format::{Bitmap, DeltaLease, HostBlock, Leader, ModeBlock, RequestRecord};
use lease_core::numbers::{Mbal, Stamp};
use proptest::prelude::*;

/// After so many wake-ups, a test stops waiting for an answer. An acquire checks an owner that may be dead once a
/// second.
const WAKES: u32 = 600;

impl LoneHost {
    /// Returns the answer to a command, if there is one within [`WAKES`] wake-ups.
    fn reply(&mut self) -> Option<Reply> {
        for _ in 0..WAKES {
            if !self.hosts[A].replies.is_empty() {
                return Some(self.hosts[A].replies.remove(0));
            }
            self.wake();
        }
        None
    }

    fn put_leader(&mut self, change: impl FnOnce(&mut Leader)) {
        let mut leader = Leader::fresh(Geometry::S512A1M, name("LS"), name("R1"), 0);
        change(&mut leader);
        self.disk.insert(MIB, leader.sector());
    }

    fn leader(&self) -> Leader {
        Leader::peek(&self.disk[&MIB]).1
    }

    fn put_block(&mut self, host: u64, block: HostBlock) {
        self.disk.insert(block_of(host), block.sector());
    }
}

fn block_of(host: u64) -> u64 {
    MIB + Geometry::S512A1M.block_offset(HostId(host))
}

/// Host 3 owns R1 in version 5, and has not renewed for a long time.
fn owned_by_silent_host(host: &mut LoneHost) {
    host.put_leader(|leader| {
        (leader.owner_id, leader.owner_generation, leader.timestamp) = (HostId(3), Generation(1), Stamp(77));
        (leader.write_id, leader.lver) = (HostId(3), Lver(5));
    });
    let fresh = DeltaLease::fresh(Geometry::S512A1M, name("LS"), 10);
    let record = DeltaLease { owner_id: HostId(3), owner_generation: Generation(1), timestamp: Stamp(77), ..fresh };
    host.disk.insert(Geometry::S512A1M.delta_offset(HostId(3)), record.sector(&Bitmap::EMPTY));
}

#[test]
fn leaders_that_no_host_writes_are_refused() {
    type Change = fn(&mut Leader);
    let odd: [(&str, Change); 5] = [
        ("an owner without a host id", |leader| leader.timestamp = Stamp(1)),
        ("an owner that the lockspace has no room for", |leader| {
            (leader.owner_id, leader.timestamp) = (HostId(5_000), Stamp(1));
        }),
        ("no stride for ballot numbers", |leader| leader.max_hosts = 0),
        ("an endless stride", |leader| leader.max_hosts = u64::MAX),
        ("the last version", |leader| leader.lver = Lver(u64::MAX)),
    ];
    for (what, change) in odd {
        both(|mut host| {
            host.join().expect("joined");
            host.put_leader(change);
            assert_eq!(host.acquire(), Err(Refusal::Invalid), "{what}");
        });
    }
}

#[test]
fn a_stated_number_of_hosts_only_grows() {
    let stating = |host: &mut LoneHost, num_hosts: u64| {
        let result = host.acquire_as(1, Terms { num_hosts, ..Terms::default() });
        if result.is_ok() {
            host.release().expect("released");
        }
        (result.map(|_| ()), host.leader().num_hosts)
    };
    for (profile, outcomes) in [
        (Profile::SANLOCK_3_8_5, [(Ok(()), 8), (Ok(()), 4), (Ok(()), 5_000)]),
        (Profile::HARDENED, [(Ok(()), 8), (Ok(()), 8), (Err(Refusal::Invalid), 8)]),
    ] {
        let mut host = LoneHost::new(profile);
        host.join().expect("joined");
        host.put_leader(|leader| leader.num_hosts = 4);
        assert_eq!([8, 4, 5_000].map(|number| stating(&mut host, number)), outcomes);
    }
}

/// At first, only hosts 1 and 2 used the lease. Then host 9 came, raised the number of hosts, and won version 2. After
/// that, a slow commit of version 1 brought back the old leader, which states two hosts.
#[test]
fn the_vote_of_a_host_counts_that_a_late_leader_does_not_know() {
    for (profile, result) in [
        (Profile::SANLOCK_3_8_5, Ok(Answer::Acquired { lver: Lver(2) })),
        (Profile::HARDENED, Err(Refusal::AcquireOther)),
    ] {
        let mut host = LoneHost::new(profile);
        host.join().expect("joined");
        host.put_leader(|leader| (leader.num_hosts, leader.lver, leader.owner_id) = (2, Lver(1), HostId(1)));
        let (inp, inp2, inp3) = (HostId(9), Generation(1), Stamp(9));
        host.put_block(
            9,
            HostBlock { mbal: Mbal(9), bal: Mbal(9), lver: Lver(2), inp, inp2, inp3, ..HostBlock::default() },
        );
        assert_eq!(host.acquire(), result);
    }
}

/// While this host ballots for version 1, host 3 begins a ballot for version 2 and dies. The leader does not change.
#[test]
fn a_version_that_is_over_is_not_balloted_for_for_ever() {
    let mut host = LoneHost::new(Profile::HARDENED);
    host.join().expect("joined");
    // Host 3 writes while this host writes its block.
    host.hosts[A].keeps = Keeps::Next("W 3+1");
    host.ask(acquire(Terms::default()));
    host.put_block(3, HostBlock { mbal: Mbal(3), lver: Lver(2), ..HostBlock::default() });
    host.answer(A);
    assert_eq!(host.until_reply(), Ok(Answer::Acquired { lver: Lver(2) }));
}

#[test]
fn a_free_lease_does_not_wait_for_a_dead_owner_of_another() {
    for (profile, waits) in [(Profile::SANLOCK_3_8_5, true), (Profile::HARDENED, false)] {
        let mut host = LoneHost::with(profile, Parameters { workers: 1, ..Parameters::default() });
        host.join().expect("joined");
        owned_by_silent_host(&mut host);
        host.add_resource(2);
        let begun = host.now;
        for (client, resource, offset) in [(1, "R1", MIB), (2, "R2", 2 * MIB)] {
            let place = at(offset);
            let (lockspace, resource) = (name("LS"), name(resource));
            let request = Request::Acquire { lockspace, resource, place, terms: Terms::default() };
            host.send(A, client, request);
        }
        let first = host.until_reply();
        assert_eq!(first == Ok(Answer::Acquired { lver: Lver(6) }), waits, "{first:?}");
        assert_eq!(host.now.since(begun) > lease_core::numbers::Span::from_secs(2), waits);
        assert!(host.until_reply().is_ok());
    }
}

/// Generates numbers at which a computation may overflow or wrap, or that are out of range.
fn odd() -> impl Strategy<Value = u64> {
    let ends =
        [0, 1, 2, 3, 9, 250, 1_999, 2_000, 2_001, 2_048, 5_000, 1 << 32, 1 << 62, 1 << 63, u64::MAX - 1, u64::MAX];
    prop::sample::select(ends.to_vec())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: crate::depth::depth(50, 200), ..ProptestConfig::default() })]

    #[test]
    fn no_record_ends_the_daemon(
        leader in prop::array::uniform9(odd()),
        blocks in prop::collection::vec((1_u64..12, prop::array::uniform7(odd())), 0..4),
        deltas in prop::collection::vec((1_u64..12, prop::array::uniform4(odd())), 0..4),
        request in prop::array::uniform2(odd()),
        early in any::<bool>(),
        shared in any::<bool>(),
    ) {
        both(|mut host| {
            let spoil = |host: &mut LoneHost| {
                host.put_leader(|found| {
                    let [num_hosts, max_hosts, owner, generation, lver, stamp, writer, their_generation, written] = leader;
                    // There must also be usual values. With six odd numbers, the engine would refuse every record at
                    // once.
                    let usual = |number: u64, usual: u64| if number == 1 { usual } else { number };
                    (found.num_hosts, found.max_hosts) = (usual(num_hosts, 2_000), usual(max_hosts, 2_000));
                    (found.owner_id, found.owner_generation) = (HostId(owner), Generation(generation));
                    (found.lver, found.timestamp) = (Lver(lver), Stamp(stamp));
                    (found.write_id, found.write_generation) = (HostId(writer), Generation(their_generation));
                    found.write_timestamp = Stamp(written);
                });
                for (id, [mbal, bal, inp, inp2, inp3, lver, mode]) in &blocks {
                    let mode = ModeBlock { flags: (*mode % 2) as u32, generation: Generation(*mode) };
                    let (mbal, bal, inp) = (Mbal(*mbal), Mbal(*bal), HostId(*inp));
                    let (inp2, inp3, lver) = (Generation(*inp2), Stamp(*inp3), Lver(*lver));
                    host.put_block(*id, HostBlock { mbal, bal, inp, inp2, inp3, lver, flags: 0, mode });
                }
                for (id, [owner, generation, stamp, io_timeout]) in &deltas {
                    let fresh = DeltaLease::fresh(Geometry::S512A1M, name("LS"), *io_timeout as u16);
                    let (owner_id, owner_generation) = (HostId(*owner), Generation(*generation));
                    let record = DeltaLease { owner_id, owner_generation, timestamp: Stamp(*stamp), ..fresh };
                    host.disk.insert(Geometry::S512A1M.delta_offset(HostId(*id)), record.sector(&Bitmap::EMPTY));
                }
                let [lver, force_mode] = request;
                let record = RequestRecord { lver: Lver(lver), force_mode: force_mode as u32, ..RequestRecord::FRESH };
                host.disk.insert(MIB + 512, record.sector());
            };
            if early {
                spoil(&mut host);
            }
            let (lockspace, resource) = (name("LS"), name("R1"));
            let (space, place) = (at(0), at(MIB));
            host.ask(join(2));
            host.reply();
            spoil(&mut host);
            let mode = if shared { Mode::Shared } else { Mode::Exclusive };
            let terms = Terms { mode, nowait: true, num_hosts: leader[0], ..Terms::default() };
            for request in [
                Request::Call { lockspace, resource, place, lver: Lver(0), next: true, force_mode: 1 },
                Request::GetHosts { lockspace },
                Request::ReadOwners { lockspace, resource, place, geometry: None },
                Request::ReadLockspace { lockspace, host_id: HostId(3), place: space },
                Request::Acquire { lockspace, resource, place, terms },
                Request::Examine { lockspace, resource },
                Request::Release { lockspace, resource },
                Request::RemLockspace { name: lockspace, unused: false },
            ] {
                host.ask(request);
                host.reply();
            }
        });
    }
}
