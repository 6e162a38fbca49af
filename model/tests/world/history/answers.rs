//! Each test tells the same events twice: with a right answer or step, and with a bent one.

use super::story::*;
use lease_core::Refusal;
use lease_core::api::*;
use lease_core::format::HostEvent;
use lease_core::numbers::{HostId, Lver, Second, Stamp};
use model::event::{Event, Ping};
use model::history::Symptom;
use model::instant::Instant;
use model::setup::Process;

type Reply = Result<Answer, Refusal>;

const DONE: Reply = Ok(Answer::Done);

/// Returns the symptom of the first violation after host A has joined.
fn symptom(tell: impl FnOnce(&mut Story)) -> Option<Symptom> {
    let mut setup = two_hosts();
    setup.hosts[0].config.parameters.workers = 8;
    let mut story = Story::new(setup);
    story.wait(1);
    story.join(A, 1);
    story.wait(1);
    tell(&mut story);
    story.history.violations().first().map(|violation| violation.symptom)
}

fn exchange(s: &mut Story, process: Process, request: &Request, reply: Reply) {
    s.tell(Event::Asked { host: A, process: Some(process), request: request.clone() });
    s.give_answer(A, Some(process), request.clone(), reply);
}

/// Checks that after `before`, a request of Q may get the answer `right`, and none of `wrong`.
#[track_caller]
fn check(before: fn(&mut Story), request: Request, right: Reply, wrong: &[Reply]) {
    let judge = |reply: &Reply| {
        symptom(|s| {
            before(s);
            s.wait(1);
            exchange(s, Q, &request, reply.clone());
        })
    };
    assert_eq!(judge(&right), None, "{request:?}: {right:?}");
    for reply in wrong {
        let property = judge(reply).map(Symptom::property);
        assert_eq!(property, Some(model::history::Property::Answers), "{request:?}: {reply:?}");
    }
}

fn acquire(terms: Terms) -> Request {
    Request::Acquire { lockspace: name("LS"), resource: name("VM"), place: place(AREA), terms }
}

fn version(lver: u64) -> Reply {
    Ok(Answer::Acquired { lver: Lver(lver) })
}

fn grant(s: &mut Story, process: Process, terms: Terms) {
    s.commit(A, 1);
    exchange(s, process, &acquire(terms), version(1));
}

fn idle(_: &mut Story) {}

fn p_holds(s: &mut Story) {
    grant(s, P, Terms::default());
}

fn q_holds(s: &mut Story) {
    grant(s, Q, Terms::default());
}

fn orphaned(s: &mut Story) {
    grant(s, P, Terms { persistent: true, ..Terms::default() });
    s.tell(Event::Ended { host: A, process: P });
}

#[test]
fn a_grant_meets_all_its_terms() {
    let terms = Terms::default();
    let committed: fn(&mut Story) = |s| s.commit(A, 3);
    check(committed, acquire(Terms { lver: Lver(2), ..terms }), version(3), &[version(4), DONE]);
    check(committed, acquire(Terms { num_hosts: 2_000, ..terms }), version(3), &[Err(Refusal::Invalid)]);
    let five_hosts = acquire(Terms { num_hosts: 5, ..terms });
    let ignored = symptom(|s| {
        committed(s);
        exchange(s, Q, &five_hosts, version(3));
    });
    assert_eq!(ignored, Some(Symptom::TermsIgnored));
    check(idle, acquire(Terms { orphan: Orphan::Only, ..terms }), Err(Refusal::NotFound), &[version(1)]);
    check(orphaned, acquire(terms), Err(Refusal::OrphanExists), &[version(1), Err(Refusal::Exists)]);
    let adopts = Terms { orphan: Orphan::Adopted, ..terms };
    check(orphaned, acquire(adopts), version(1), &[version(2), Err(Refusal::OrphanExists)]);
    check(orphaned, acquire(Terms { mode: Mode::Shared, ..adopts }), Err(Refusal::OrphanExists), &[version(1)]);
}

#[test]
fn a_client_that_does_not_want_to_wait_has_not_waited() {
    let waited = |nowait| {
        symptom(|s| {
            let request = acquire(Terms { nowait, ..Terms::default() });
            s.tell(Event::Asked { host: A, process: Some(P), request: request.clone() });
            s.event(A, EngineEvent::OwnerWait { worker: 0, owner: HostId(2), generation: Default::default() });
            s.wait(30);
            s.give_answer(A, Some(P), request, version(1));
        })
    };
    assert_eq!([waited(false), waited(true)], [None, Some(Symptom::TermsIgnored)]);
}

#[test]
fn a_refusal_needs_its_reason() {
    use Refusal::*;
    let codes = [Busy, Again, OrphanExists, NotFound, AioTimeout, DblockRead, LeaderMagic, RequestOld, Errno(5)];
    check(p_holds, acquire(Terms::default()), Err(Exists), &codes.map(Err));
    check(idle, acquire(Terms::default()), version(1), &codes.map(Err));
    let (lockspace, resource) = (name("LS"), name("VM"));
    check(p_holds, Request::Release { lockspace, resource }, Err(NotHeld), &[DONE, Err(Busy)]);
    check(q_holds, Request::Release { lockspace, resource }, DONE, &[Err(NotHeld), Err(AioTimeout)]);
    let convert = Request::Convert { lockspace, resource, mode: Mode::Exclusive, nowait: false };
    check(q_holds, convert.clone(), Err(Already), &[version(2), Err(NotFound)]);
    check(p_holds, convert, Err(NotFound), &[version(2), Err(Already)]);
    check(p_holds, Request::GetLvb { lockspace, resource }, Err(Invalid), &[Ok(Answer::Lvb([].into())), Err(NotFound)]);
    let listed = Ok(Answer::Held(vec![holding(1)]));
    check(p_holds, Request::Inquire, Ok(Answer::Held(Vec::new())), &[listed.clone(), Err(Busy)]);
    let shared = Holding { mode: Mode::Shared, ..holding(1) };
    check(q_holds, Request::Inquire, listed, &[Ok(Answer::Held(Vec::new())), Ok(Answer::Held(vec![shared]))]);
}

#[test]
fn answers_about_lockspaces_follow_their_state() {
    use Refusal::*;
    let (lockspace, other) = (name("LS"), name("other"));
    check(idle, join_request(1), Err(Exists), &[Err(Invalid), Err(InProgress), Err(Again), Err(Aborted)]);
    check(idle, join_request(2), Err(Invalid), &[Err(Exists), Err(WatchdogError)]);
    check(p_holds, Request::RemLockspace { name: lockspace, unused: true }, Err(Busy), &[DONE, Err(NotFound)]);
    check(idle, Request::InquireLockspace { name: lockspace, wait: false }, DONE, &[Err(InProgress), Err(NotFound)]);
    check(idle, Request::RegEvent { lockspace: other }, Err(NotFound), &[DONE]);
    check(idle, Request::SetConfig { lockspace, setting: Setting::Used }, DONE, &[Err(LockspaceFailing)]);
    check(idle, Request::Shutdown { force: false, wait: true }, Err(Busy), &[DONE]);
    fn set(event: u64, replace: bool) -> Request {
        let (event, terms) =
            (HostEvent { event, ..HostEvent::default() }, EventTerms { replace, ..Default::default() });
        Request::SetEvent { lockspace: name("LS"), host_id: HostId(2), event, terms }
    }
    check(|s| exchange(s, P, &set(1, false), DONE), set(2, false), Err(Busy), &[DONE, Err(Invalid)]);
    check(|s| exchange(s, P, &set(1, false), DONE), set(2, true), DONE, &[Err(Busy)]);
}

#[test]
fn answers_about_records_agree_with_the_disk() {
    let (lockspace, resource, place) = (name("LS"), name("VM"), place(AREA));
    let owners = |lver, owners| Ok(Answer::Owners { lver: Lver(lver), owners });
    let owner = Owner { host_id: HostId(1), generation: lease_core::numbers::Generation(1), timestamp: Stamp(1_002) };
    let read = Request::ReadOwners { lockspace, resource, place, geometry: None };
    check(p_holds, read, owners(1, vec![owner]), &[owners(1, Vec::new()), owners(2, vec![owner])]);
    let call = |lver| Request::Call { lockspace, resource, place, lver: Lver(lver), next: false, force_mode: 1 };
    check(p_holds, call(1), Err(Refusal::RequestOld), &[DONE, Err(Refusal::RequestLver)]);
    check(idle, call(1), DONE, &[Err(Refusal::RequestOld)]);
    let space = |io_timeout| Ok(Answer::Space { name: lockspace, io_timeout, geometry: GEOMETRY });
    let read = Request::ReadLockspace { lockspace, host_id: HostId(1), place: Place { offset: 0, ..place } };
    check(idle, read, space(10), &[space(5), Err(Refusal::LeaderLockspace)]);
}

#[test]
fn a_fault_excuses_no_harm_that_it_does_not_cause() {
    let signalled = |process| {
        symptom(|s| {
            p_holds(s);
            s.cut(A);
            s.killing(A);
            s.tell(Event::Signalled { host: A, process, signal: Signal::Term });
        })
    };
    assert_eq!([signalled(P), signalled(Q)], [None, Some(Symptom::SignalledWithoutNeed)]);
    let left = |ordered: &str| {
        symptom(|s| {
            let request = Request::RemLockspace { name: name(ordered), unused: false };
            s.tell(Event::Asked { host: A, process: None, request });
            s.event(A, EngineEvent::Killing { lockspace: LsId(0), failed: false });
        })
    };
    assert_eq!([left("LS"), left("other")], [None, Some(Symptom::LeftWithoutOrder)]);
    let cleared = |setting| {
        symptom(|s| {
            orphaned(s);
            exchange(s, Q, &Request::SetConfig { lockspace: name("LS"), setting }, DONE);
            s.cut(A);
            s.killing(A);
            s.event(A, EngineEvent::Cleared { lockspace: LsId(0) });
        })
    };
    assert_eq!(
        [Setting::UnusedByOrphans, Setting::UsedByOrphans].map(cleared),
        [None, Some(Symptom::WrongKillSequence)]
    );
}

#[test]
fn the_watchdog_counts_down_only_for_a_lockspace_that_expires() {
    fn send(s: &mut Story, message: WatchdogMessage) {
        s.tell(Event::Watchdog { host: A, lockspace: LsId(0), message });
    }
    fn test(s: &mut Story, fails: bool) {
        s.tell(Event::Tested { host: A, failing: fails.then_some(Second(1_081)) });
    }
    fn fail_for(s: &mut Story, tests: u64, pause: u64) {
        s.cut(A);
        s.killing(A);
        for _ in 0..tests {
            test(s, true);
            s.wait(pause);
        }
    }
    let armed = |tell: fn(&mut Story)| {
        symptom(|s| {
            send(s, WatchdogMessage::Connect);
            send(s, WatchdogMessage::Arm { renewal: Second(1_001), expire: Second(1_081) });
            tell(s);
        })
    };
    let right = armed(|s| {
        test(s, false);
        s.tell(Event::Pinged { host: A, by: Ping::Test, fires: Instant::NEVER });
        fail_for(s, 2, 1);
        send(s, WatchdogMessage::Disarm);
        s.event(A, EngineEvent::Cleared { lockspace: LsId(0) });
        test(s, false);
    });
    assert_eq!(right, None);
    let bent: [Named; 6] = [
        ("fails too early", |s| test(s, true)),
        ("no ping", |s| (0..2).for_each(|_| test(s, false))),
        ("tests again too late", |s| fail_for(s, 2, 3)),
        ("keeps a lockspace without users", |s| fail_for(s, 6, 1)),
        ("misses a renewal", |s| {
            s.wait(20);
            s.renew(A);
            test(s, false);
        }),
        ("stays connected", |s| {
            fail_for(s, 0, 0);
            s.event(A, EngineEvent::Cleared { lockspace: LsId(0) });
            test(s, true);
        }),
    ];
    for (what, tell) in bent {
        assert_eq!(armed(tell), Some(Symptom::WatchdogWithoutNeed), "{what}");
    }
}

#[test]
fn an_acquire_gets_no_unknown_code_and_none_that_only_ends_a_ballot() {
    let wrong = [-212, -213, -999].map(|code| Err(Refusal::from_code(code)));
    check(p_holds, acquire(Terms::default()), Err(Refusal::Exists), &wrong);
    for reply in wrong {
        let found = symptom(|s| exchange(s, Q, &acquire(Terms::default()), reply));
        assert_eq!(found, Some(Symptom::UntrueRefusal));
    }
}
