//! What becomes of the leases of a client that ends during a request, by the connection on which it has asked.

use crate::bench::{Bench, Keeps, MIB, acquire, at, join, name};
use lease_core::api::*;
use lease_core::format::LeaseFormat;
use lease_core::profile::{Parameters, Profile};

const SANLOCK: [Profile; 2] = [Profile::SANLOCK_3_8_5, Profile::SANLOCK_5_1];

/// Lets a client hold R1 persistently, send a request by `ask`, and end while no I/O completes. Returns the resources
/// that remain as orphans.
fn orphans(profile: Profile, ask: impl FnOnce(&mut Bench)) -> Vec<String> {
    let parameters = Parameters { use_watchdog: false, ..Parameters::default() };
    let mut bench = Bench::new(1, profile, parameters, LeaseFormat::Sanlock3);
    bench.add_resource(2);
    bench.send(0, 0, join(1));
    bench.run(25);
    bench.send(0, 1, acquire(Terms { persistent: true, ..Terms::default() }));
    assert_eq!(bench.hosts[0].engine.holdings().count(), 1);

    bench.hosts[0].keeps = Keeps::All;
    ask(&mut bench);
    bench.input(0, Input::Exited { client: ClientId(1) });
    bench.hosts[0].keeps = Keeps::Nothing;
    while !bench.hosts[0].ios.is_empty() {
        bench.answer(0);
    }
    bench.run(5);
    let engine = &bench.hosts[0].engine;
    assert_eq!(engine.holdings().count(), 0);
    engine.claims().map(|(_, resource)| String::from_utf8_lossy(resource.text()).into_owned()).collect()
}

fn acquire_r2(persistent: bool) -> Request {
    let terms = Terms { persistent, ..Terms::default() };
    Request::Acquire { lockspace: name("LS"), resource: name("R2"), place: at(2 * MIB), terms }
}

#[test]
fn sanlock_keeps_orphans_after_a_request_on_the_registered_connection() {
    for profile in SANLOCK {
        assert_eq!(orphans(profile, |bench| bench.send_on_registered(0, 1, acquire_r2(true), false)), ["R1", "R2"]);
        assert_eq!(orphans(profile, |bench| bench.send_on_registered(0, 1, acquire_r2(false), false)), ["R1"]);
    }
}

#[test]
fn sanlock_keeps_none_if_it_sees_the_end_during_the_command() {
    for profile in SANLOCK {
        assert_eq!(orphans(profile, |bench| bench.send(0, 1, acquire_r2(true))), [""; 0]);
        for unread in [acquire_r2(true), Request::Inquire] {
            assert_eq!(orphans(profile, |bench| bench.send_on_registered(0, 1, unread, true)), [""; 0]);
        }
    }
}

#[test]
fn the_hardened_engine_keeps_what_was_granted_on_any_connection() {
    assert_eq!(orphans(Profile::HARDENED, |bench| bench.send(0, 1, acquire_r2(true))), ["R1"]);
    for is_closed in [false, true] {
        let ask = |bench: &mut Bench| bench.send_on_registered(0, 1, acquire_r2(true), is_closed);
        assert_eq!(orphans(Profile::HARDENED, ask), ["R1"]);
    }
}
