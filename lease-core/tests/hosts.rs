//! Several engines on a disk that answers at once. They must do what the real daemon did (sanlock 3.8.5, three daemons
//! on one file, io_timeout 1). The tests also state where the hardened profile differs. This file is about requests to
//! other hosts, host events and the bitmap.

use crate::bench::{Bench, MIB, Reply, acquire, at, join, name, own_bench, release};
use lease_core::Refusal;
use lease_core::api::*;
use lease_core::format::{Bitmap, DeltaLease, Geometry, HostEvent, Leader, LeaseFormat, Name, RequestRecord};
use lease_core::numbers::{Generation, HostId, Lver, Stamp};
use lease_core::profile::{Parameters, Profile};

/// The host ids. 8 and 9 are neighbours, but their bits are in different bytes of the bitmap.
const IDS: [u64; 3] = [1, 8, 9];
const FIRST: usize = 0;
const EIGHTH: usize = 1;
const NINTH: usize = 2;

own_bench!(Cluster);

impl Cluster {
    /// All hosts have joined, and have renewed often enough to know each other.
    fn joined(profile: Profile) -> Cluster {
        let parameters = Parameters { use_watchdog: false, ..Parameters::default() };
        let mut bench = Cluster(Bench::new(IDS.len(), profile, parameters, LeaseFormat::Sanlock3));
        for (host, id) in IDS.into_iter().enumerate() {
            bench.send(host, ClientId::ADMIN.0, join(id));
        }
        bench.run(100);
        for host in &mut bench.hosts {
            assert_eq!(host.replies.remove(0), Ok(Answer::Joined { generation: Generation(1) }));
        }
        bench
    }

    /// Returns the answer to a request that takes no time.
    fn answer_to(&mut self, host: usize, client: u16, request: Request) -> Reply {
        self.send(host, client, request);
        self.hosts[host].replies.pop().expect("an answer")
    }

    fn acquire(&mut self, host: usize, client: u16, mode: Mode) -> Reply {
        self.answer_to(host, client, acquire(Terms { mode, ..Terms::default() }))
    }

    fn call(&mut self, host: usize, lver: u64, force_mode: u32) -> Reply {
        let (lockspace, resource, place, lver) = (name("LS"), name("R1"), at(MIB), Lver(lver));
        self.answer_to(
            host,
            ClientId::ADMIN.0,
            Request::Call { lockspace, resource, place, lver, next: false, force_mode },
        )
    }

    fn set_event(&mut self, host: usize, to: u64, generation: u64, event: u64, terms: EventTerms) -> Reply {
        let event = HostEvent { generation, event, data: 10 * event };
        self.answer_to(
            host,
            ClientId::ADMIN.0,
            Request::SetEvent { lockspace: name("LS"), host_id: HostId(to), event, terms },
        )
    }

    fn listen(&mut self) {
        for host in 0..IDS.len() {
            assert_eq!(self.answer_to(host, 7, Request::RegEvent { lockspace: name("LS") }), Ok(Answer::Done));
        }
    }

    /// Returns what has happened on a host since the last call, without repetitions.
    fn log(&mut self, host: usize) -> Vec<String> {
        let mut log = self.hosts[host].notices.drain(..).map(describe).collect::<Vec<_>>();
        log.dedup();
        log
    }

    fn request(&self) -> RequestRecord {
        RequestRecord::read(&self.disk[&(MIB + 512)]).expect("is there")
    }

    fn bitmap(&self, host: usize) -> Vec<u64> {
        Bitmap::of_sector(&self.disk[&((IDS[host] - 1) * 512)]).iter().map(|host| host.0).collect()
    }
}

fn describe(notice: Output) -> String {
    match notice {
        Output::Signal { client, signal } => format!("{signal:?} {}", client.0),
        Output::SignalSelf { signal } => format!("{signal:?} own group"),
        Output::Notify { client, told } => {
            let ReceivedEvent { host_id, event: HostEvent { generation, event, data }, from, .. } = told;
            format!("{} hears {event}/{data} for {host_id}.{generation} from {from}", client.0)
        }
        Output::RunKillpath { client, killpath } => {
            let words = killpath.words().into_iter().map(|word| String::from_utf8(word).expect("text"));
            let pid = if killpath.with_pid { " and the pid" } else { "" };
            format!("{}{pid} for {}", words.collect::<Vec<_>>().join(" "), client.0)
        }
        other => panic!("{other:?} is no notice"),
    }
}

const PROFILES: [Profile; 2] = [Profile::SANLOCK_3_8_5, Profile::HARDENED];

#[test]
fn a_request_is_answered_as_the_real_daemon_answers_it() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        assert_eq!(bench.call(FIRST, 1, 1), Ok(Answer::Done), "nobody holds it: done, and nothing written");
        assert_eq!(bench.request(), RequestRecord::FRESH);
        assert_eq!(bench.acquire(EIGHTH, 0, Mode::Exclusive), Ok(Answer::Acquired { lver: Lver(1) }));
        bench.issued.clear();
        assert_eq!(bench.call(FIRST, 1, 1), Err(Refusal::RequestOld));
        assert_eq!(bench.taken_resource_io(), "R 0+1");
        assert_eq!(bench.call(FIRST, 5, 3), Ok(Answer::Done));
        assert_eq!(bench.taken_resource_io(), "R 0+1, R 1+1, W 1+1");
        assert_eq!(bench.call(FIRST, 4, 1), Err(Refusal::RequestLver));
        assert_eq!((bench.request().lver, bench.request().force_mode), (Lver(5), 3));
        assert_eq!(bench.call(FIRST, 0, 0), Ok(Answer::Done), "taken back");
        assert_eq!(bench.request(), RequestRecord::FRESH);
        let (lockspace, resource, place) = (name("LS"), name("R1"), at(MIB));
        let next = Request::Call { lockspace, resource, place, lver: Lver(0), next: true, force_mode: 3 };
        assert_eq!(bench.answer_to(FIRST, ClientId::ADMIN.0, next), Ok(Answer::Done));
        assert_eq!(bench.request().lver, Lver(2));
        let elsewhere =
            Request::Call { lockspace: name("LX"), resource, place, lver: Lver(9), next: false, force_mode: 1 };
        assert_eq!(bench.answer_to(FIRST, ClientId::ADMIN.0, elsewhere), Err(Refusal::LockspaceFailing));
        let other = Request::Call { lockspace, resource: name("R9"), place, lver: Lver(9), next: false, force_mode: 1 };
        assert_eq!(bench.answer_to(FIRST, ClientId::ADMIN.0, other), Err(Refusal::LeaderResource));
        bench.run(60);
        assert_eq!(bench.log(EIGHTH), [] as [String; 0], "force mode 3 means nothing");
    }
}

#[test]
fn a_holder_is_killed_or_asked_to_go() {
    for (force_mode, signal) in [(RequestRecord::FORCE, "Kill 0"), (RequestRecord::GRACEFUL, "Term 0")] {
        for profile in PROFILES {
            let mut bench = Cluster::joined(profile);
            bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
            bench.call(FIRST, 2, force_mode).expect("held");
            bench.run(60);
            assert_eq!(bench.log(EIGHTH), [signal]);
            assert_eq!(bench.log(NINTH), [] as [String; 0]);
            let left = if profile == Profile::HARDENED { Lver(0) } else { Lver(2) };
            assert_eq!(bench.request().lver, left);
        }
    }
}

#[test]
fn a_holder_is_asked_as_it_has_declared() {
    let killpath = Killpath { program: b"/p"[..].into(), arguments: b"go"[..].into(), with_pid: true };
    let restricted = |kill, term| Request::Restrict(Restricted { kill, term });
    let (named, free) = (Request::SetKillpath(killpath), restricted(false, false));
    for (declared, by_force, gracefully) in [
        (&[named.clone()][..], "Kill 0", "/p go for 0"),
        (&[named, restricted(true, true)], "", "/p go for 0"),
        (&[free], "Kill 0", "Term 0"),
        (&[restricted(true, false)], "Term 0", "Term 0"),
        (&[restricted(false, true)], "Kill 0", "Kill 0"),
        (&[restricted(true, true)], "", ""),
    ] {
        for (force_mode, expected) in [(RequestRecord::FORCE, by_force), (RequestRecord::GRACEFUL, gracefully)] {
            for profile in PROFILES {
                let mut bench = Cluster::joined(profile);
                for request in declared {
                    assert_eq!(bench.answer_to(EIGHTH, 0, request.clone()), Ok(Answer::Done));
                }
                bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
                bench.call(FIRST, 2, force_mode).expect("held");
                bench.run(60);
                let log = bench.log(EIGHTH).join(", ");
                // The real 3.8.5 sends the other signal, even if that is restricted, too.
                let other = if force_mode == RequestRecord::FORCE { "Term 0" } else { "Kill 0" };
                let expected = if expected.is_empty() && profile != Profile::HARDENED { other } else { expected };
                assert_eq!(log, expected, "{declared:?}, force mode {force_mode}");
            }
        }
    }
}

/// 1. Host 9 requests version 100 by force, and the holder of version 1 is killed.
/// 2. The request record remains on disk. Host 8 acquires version 2, and for some reason examines its request records.
/// 3. The new client is killed as well, and so on until version 100.
#[test]
fn a_request_that_was_heeded_kills_the_next_holder_unless_it_is_wiped_out() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
        bench.call(NINTH, 100, RequestRecord::FORCE).expect("held");
        bench.run(60);
        assert_eq!(bench.log(EIGHTH), ["Kill 0"]);
        bench.input(EIGHTH, Input::Exited { client: ClientId(0) });
        bench.run(30);
        assert_eq!(bench.acquire(EIGHTH, 1, Mode::Exclusive), Ok(Answer::Acquired { lver: Lver(2) }));
        let looks = Request::Examine { lockspace: name("LS"), resource: Name::EMPTY };
        assert_eq!(bench.answer_to(EIGHTH, ClientId::ADMIN.0, looks), Ok(Answer::Done));
        let hardened: &[&str] = &[];
        assert_eq!(bench.log(EIGHTH), if profile == Profile::HARDENED { hardened } else { &["Kill 1"] });
    }
}

#[test]
fn a_request_for_what_is_shared_kills_the_daemon_or_asks_each_sharer() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(NINTH, 0, Mode::Exclusive).expect("free");
        bench.call(FIRST, 100, RequestRecord::FORCE).expect("held");
        bench.answer_to(NINTH, 0, release()).expect("held");
        bench.acquire(EIGHTH, 3, Mode::Shared).expect("free");
        bench.acquire(EIGHTH, 4, Mode::Shared).expect("shared");
        let looks = Request::Examine { lockspace: name("LS"), resource: name("R1") };
        bench.answer_to(EIGHTH, ClientId::ADMIN.0, looks).expect("held");
        let each: &[&str] = &["Kill 3", "Kill 4"];
        assert_eq!(bench.log(EIGHTH), if profile == Profile::HARDENED { each } else { &["Kill own group"] });
    }
}

#[test]
fn a_request_for_what_ones_own_host_holds_is_noticed_by_the_hardened_profile() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
        bench.call(EIGHTH, 2, RequestRecord::FORCE).expect("held");
        bench.run(100);
        let noticed: &[&str] = if profile == Profile::HARDENED { &["Kill 0"] } else { &[] };
        assert_eq!(bench.log(EIGHTH), noticed);
    }
}

#[test]
fn an_event_reaches_the_host_it_is_for_and_its_bit_ends() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.listen();
        assert_eq!(bench.set_event(FIRST, 8, 1, 7, EventTerms::default()), Ok(Answer::Done));
        bench.run(25);
        assert_eq!(bench.bitmap(FIRST), [8]);
        let lease = DeltaLease::read(&bench.disk[&0], &name("LS")).expect("is intact");
        assert_eq!(lease.event, HostEvent { generation: 1, event: 7, data: 70 });
        bench.run(100);
        assert_eq!(bench.bitmap(FIRST), [] as [u64; 0]);
        assert!(matches!(bench.hosts[EIGHTH].notices.len(), 2..=4), "{:?}", bench.hosts[EIGHTH].notices);
        assert_eq!(bench.log(EIGHTH), ["7 hears 7/70 for 8.1 from 1"]);
        assert_eq!((bench.log(FIRST), bench.log(NINTH)), (Vec::new(), Vec::new()));
        let lease = DeltaLease::read(&bench.disk[&0], &name("LS")).expect("is intact");
        assert_eq!(lease.event == HostEvent::default(), profile == Profile::HARDENED, "3.8.5 leaves it there");
        let ends = Request::EndEvent { lockspace: name("LS") };
        assert_eq!(bench.answer_to(EIGHTH, 7, ends), Ok(Answer::Done));
        let whole = EventTerms { all: true, current: true, ..EventTerms::default() };
        assert_eq!(bench.set_event(FIRST, 2, 0, 9, whole), Ok(Answer::Done));
        bench.run(60);
        assert_eq!(bench.bitmap(FIRST).len(), 1999, "all but oneself");
        assert_eq!(bench.log(EIGHTH), [] as [String; 0], "it does not listen any more");
        assert_eq!(bench.log(NINTH), ["7 hears 9/90 for 9.0 from 1"]);
    }
}

#[test]
fn setting_an_event_is_refused_as_the_real_daemon_refuses_it() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        let once = EventTerms::default();
        assert_eq!(bench.set_event(FIRST, 0, 1, 1, once), Err(Refusal::Invalid));
        assert_eq!(bench.set_event(FIRST, 2001, 1, 1, once), Err(Refusal::Invalid));
        assert_eq!(bench.set_event(FIRST, 0, 1, 1, EventTerms { all: true, ..once }), Err(Refusal::Invalid));
        let event = HostEvent { generation: 1, event: 1, data: 1 };
        let elsewhere = Request::SetEvent { lockspace: name("LX"), host_id: HostId(8), event, terms: once };
        assert_eq!(bench.answer_to(FIRST, ClientId::ADMIN.0, elsewhere), Err(Refusal::NotFound));
        assert_eq!(bench.answer_to(FIRST, 7, Request::RegEvent { lockspace: name("LX") }), Err(Refusal::NotFound));
        assert_eq!(bench.set_event(FIRST, 8, 1, 7, once), Ok(Answer::Done));
        assert_eq!(bench.set_event(FIRST, 9, 1, 7, once), Ok(Answer::Done), "the same for another host");
        assert_eq!(bench.set_event(FIRST, 9, 1, 8, once), Err(Refusal::Busy));
        assert_eq!(bench.set_event(FIRST, 9, 1, 8, EventTerms { replace: true, ..once }), Ok(Answer::Done));
        let clear = EventTerms { change: EventChange::ClearHost, ..once };
        assert_eq!(bench.set_event(FIRST, 9, 1, 8, clear), Ok(Answer::Done));
        bench.run(25);
        let replaced: &[u64] = if profile == Profile::HARDENED { &[] } else { &[8] };
        assert_eq!(bench.bitmap(FIRST), replaced);
    }
}

/// In three cases, the real daemon delivers an event to the wrong host.
#[test]
fn an_event_reaches_nobody_else_under_the_hardened_profile() {
    for profile in PROFILES {
        let hardened = profile == Profile::HARDENED;
        let wrong = |line: &str| if hardened { Vec::new() } else { vec![line.to_string()] };
        // The second event replaces the first, but the bit of the first is still set.
        let mut bench = Cluster::joined(profile);
        bench.listen();
        bench.set_event(FIRST, 9, 1, 9, EventTerms::default()).expect("none before");
        bench.set_event(FIRST, 8, 1, 10, EventTerms { replace: true, ..EventTerms::default() }).expect("replaced");
        bench.run(60);
        assert_eq!(bench.log(EIGHTH), ["7 hears 10/100 for 8.1 from 1"]);
        assert_eq!(bench.log(NINTH), wrong("7 hears 10/100 for 9.1 from 1"));
        // The event is for another instance than the current one.
        let mut bench = Cluster::joined(profile);
        bench.listen();
        bench.set_event(FIRST, 9, 5, 11, EventTerms::default()).expect("none before");
        bench.run(100);
        assert_eq!(bench.log(NINTH), wrong("7 hears 11/110 for 9.5 from 1"));
        // The event has ended, and then a host requests a resource from its owner.
        bench.set_event(FIRST, 9, 1, 12, EventTerms { replace: true, ..EventTerms::default() }).expect("replaced");
        bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
        bench.run(100);
        bench.log(NINTH);
        bench.call(FIRST, 2, RequestRecord::FORCE).expect("held");
        bench.run(60);
        let mut heard = bench.log(EIGHTH);
        heard.sort();
        heard.dedup();
        let mut expected = wrong("7 hears 12/120 for 8.1 from 1");
        expected.push("Kill 0".to_string());
        assert_eq!(heard, expected);
    }
}

#[test]
fn a_request_waits_for_the_end_of_an_event() {
    let mut bench = Cluster::joined(Profile::HARDENED);
    bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
    bench.set_event(FIRST, 9, 1, 3, EventTerms::default()).expect("none before");
    bench.call(FIRST, 2, RequestRecord::FORCE).expect("held");
    bench.run(25);
    assert_eq!(bench.bitmap(FIRST), [9]);
    bench.run(60);
    assert_eq!(bench.bitmap(FIRST), [8]);
    bench.run(25);
    assert_eq!(bench.log(EIGHTH), ["Kill 0"]);
}

#[test]
fn a_second_request_may_be_overlooked_by_a_host_that_has_just_looked() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
        bench.call(FIRST, 2, 3).expect("held");
        bench.run(25);
        bench.call(FIRST, 3, RequestRecord::FORCE).expect("held");
        bench.run(30);
        let noticed: &[&str] = if profile == Profile::HARDENED { &["Kill 0"] } else { &[] };
        assert_eq!(bench.log(EIGHTH), noticed);
    }
}

#[test]
fn a_resource_is_renamed_on_its_way_back() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
        let renames = Request::Rename { lockspace: name("LS"), resource: name("R1"), renamed: name("R2") };
        assert_eq!(bench.answer_to(EIGHTH, 0, renames.clone()), Ok(Answer::Done));
        let leader = Leader::read(&bench.disk[&MIB], &name("LS"), &name("R2"), HostId(8)).expect("has the new name");
        assert_eq!((leader.timestamp, leader.lver), (Stamp::FREE, Lver(1)));
        assert_eq!(bench.acquire(FIRST, 0, Mode::Exclusive), Err(Refusal::LeaderResource));
        assert_eq!(bench.answer_to(EIGHTH, 0, renames), Err(Refusal::NotHeld));
        let (lockspace, resource, terms) = (name("LS"), name("R2"), Terms { mode: Mode::Shared, ..Terms::default() });
        bench.answer_to(EIGHTH, 0, Request::Acquire { lockspace, resource, place: at(MIB), terms }).expect("free");
        let renames = Request::Rename { lockspace, resource, renamed: name("R3") };
        let shared = if profile == Profile::HARDENED { Err(Refusal::ReleaseOwner) } else { Ok(Answer::Done) };
        assert_eq!(bench.answer_to(EIGHTH, 0, renames), shared, "what is shared has no leader to write");
        assert!(Leader::read(&bench.disk[&MIB], &name("LS"), &name("R2"), HostId(8)).is_ok());
    }
}

#[test]
fn owners_are_read_with_the_right_sizes_or_not_at_all() {
    let mut bench = Cluster::joined(Profile::HARDENED);
    let ask = |bench: &mut Cluster, resource: &str, geometry| {
        let (lockspace, resource) = (name("LS"), name(resource));
        bench.answer_to(FIRST, ClientId::ADMIN.0, Request::ReadOwners { lockspace, resource, place: at(MIB), geometry })
    };
    assert_eq!(ask(&mut bench, "R1", None), Ok(Answer::Owners { lver: Lver(0), owners: Vec::new() }));
    bench.acquire(EIGHTH, 0, Mode::Exclusive).expect("free");
    let Ok(Answer::Owners { lver: Lver(1), owners }) = ask(&mut bench, "R1", None) else { panic!("owned") };
    let [Owner { host_id: HostId(8), generation: Generation(1), timestamp }] = owners[..] else { panic!("{owners:?}") };
    assert!(!timestamp.is_free());
    assert_eq!(ask(&mut bench, "R1", Some(Geometry::S4096A8M)), Err(Refusal::Invalid));
    assert_eq!(ask(&mut bench, "R1", Some(Geometry::S4096A1M)), Err(Refusal::Invalid));
    assert_eq!(ask(&mut bench, "R9", Some(Geometry::S512A1M)), Err(Refusal::LeaderResource));
    bench.answer_to(EIGHTH, 0, release()).expect("held");
    bench.acquire(EIGHTH, 0, Mode::Shared).expect("free");
    bench.acquire(FIRST, 0, Mode::Shared).expect("shared");
    let shares = |id| Owner { host_id: HostId(id), generation: Generation(1), timestamp: Stamp::FREE };
    let owners = vec![shares(1), shares(8)];
    assert_eq!(ask(&mut bench, "R1", Some(Geometry::S512A1M)), Ok(Answer::Owners { lver: Lver(3), owners }));
}

#[test]
fn a_lockspace_is_read_by_its_first_record_or_by_another() {
    let mut bench = Cluster::joined(Profile::HARDENED);
    let ask = |bench: &mut Cluster, space: &str, id, offset| {
        let lockspace = if space.is_empty() { Name::EMPTY } else { name(space) };
        bench.answer_to(
            FIRST,
            ClientId::ADMIN.0,
            Request::ReadLockspace { lockspace, host_id: HostId(id), place: at(offset) },
        )
    };
    let space = Answer::Space { name: name("LS"), io_timeout: 10, geometry: Geometry::S512A1M };
    assert_eq!(ask(&mut bench, "", 0, 0), Ok(space.clone()));
    assert_eq!(ask(&mut bench, "LS", 9, 0), Ok(space));
    assert_eq!(ask(&mut bench, "LX", 9, 0), Err(Refusal::LeaderLockspace));
    assert_eq!(ask(&mut bench, "", 2001, 0), Err(Refusal::InvalidHostId));
    assert_eq!(ask(&mut bench, "", 0, MIB), Err(Refusal::LeaderMagic));
}

/// 1. Host 1 holds the lease and dies. Host 8 waits until host 1 is dead.
/// 2. Meanwhile, host 8 leaves the lockspace and joins it again, so it has another generation.
/// 3. Under 3.8.5, the wait continues, and the earlier generation gets the lease. Host 9 can take it at once.
#[test]
fn an_acquire_outlives_the_removal_of_its_lockspace_only_in_3_8_5() {
    for profile in PROFILES {
        let mut bench = Cluster::joined(profile);
        bench.acquire(FIRST, 0, Mode::Exclusive).expect("free");
        bench.hosts[FIRST].wakes.clear();
        bench.run(30);
        bench.send(EIGHTH, 0, acquire(Terms::default()));
        bench.send(EIGHTH, ClientId::ADMIN.0, Request::RemLockspace { name: name("LS"), unused: false });
        bench.run(5);
        bench.send(EIGHTH, ClientId::ADMIN.0, join(8));
        bench.run(150);
        let answers = std::mem::take(&mut bench.hosts[EIGHTH].replies);
        let outlives = profile == Profile::SANLOCK_3_8_5;
        assert_eq!(answers.contains(&Ok(Answer::Acquired { lver: Lver(2) })), outlives, "{answers:?}");
        assert_eq!(answers.contains(&Err(Refusal::LockspaceFailing)), !outlives, "{answers:?}");
        let lver = if outlives { Lver(3) } else { Lver(2) };
        assert_eq!(bench.acquire(NINTH, 0, Mode::Exclusive), Ok(Answer::Acquired { lver }));
    }
}

/// A host that last renewed at second 0 is reported as failing from second 81 on, and as dead from second 141 on. These
/// times are 8 times its io_timeout, and 60 s more for its watchdog (delta-lease §5).
#[test]
fn a_silent_host_is_told_as_failing_and_then_as_dead() {
    let mut bench = Cluster::joined(Profile::SANLOCK_3_8_5);
    bench.hosts[FIRST].wakes.clear();
    // The other hosts read the records every 20 s, and see that nothing has changed.
    bench.run(25);
    let state = |bench: &mut Cluster| match bench.answer_to(
        EIGHTH,
        ClientId::ADMIN.0,
        Request::GetHosts { lockspace: name("LS") },
    ) {
        Ok(Answer::Hosts(hosts)) => hosts[0].state,
        other => panic!("{other:?}"),
    };
    let mut lasted = |expected| {
        let mut seconds = 0;
        while state(&mut bench) == expected {
            bench.run(1);
            seconds += 1;
        }
        seconds
    };
    lasted(HostState::Live);
    assert_eq!(lasted(HostState::Fail), 60);
    assert_eq!(state(&mut bench), HostState::Dead);
}
