//! `Sim` steps the simulator without changing it, and records what a test does.

use leaselab_harness::{Cluster, Error, ProfileName, Reply, Sim, Trace};
use scenarios::{RandomStream, catalogue, replay_strictly, simulate};
use std::time::Duration;

pub(crate) const IDLE: &str = "workload = { processes = 0 }\nrun = { duration = \"30min\" }\n";

fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn join(cluster: &mut Cluster<'_>) -> Result<(), Error> {
    cluster.run_until(secs(60), |view| view.all_joined())
}

fn failure_of(text: &str, test: impl FnMut(&mut Cluster<'_>) -> Result<(), Error>) -> Error {
    Sim::new(text).without_trace_files().run(test).expect_err("the test fails")
}

#[track_caller]
pub(crate) fn assert_replays_strictly(trace: &Trace) {
    let text = trace.to_string();
    let read = Trace::parse("run.trace", &text).unwrap();
    let replayed = replay_strictly("run.trace", &text, &read, &read.case(), &mut ()).unwrap();
    assert!(replayed.same_run_as(&read), "{replayed}");
}

#[test]
#[ignore = "slow"]
fn pauses_do_not_change_a_run() {
    let stride = if crate::depth::is_deep() { 1 } else { 12 };
    for (seed, scenario) in (0..).zip(catalogue()).step_by(stride) {
        let (profile, mut digest) = (scenario.usual_profile(), 0);
        let result = Sim::new(&scenario).seed(seed).without_trace_files().run(|cluster| {
            while cluster.step()? && cluster.run_for(Duration::from_millis(700)).is_ok() {}
            digest = cluster.trace().digest;
            Ok(())
        });
        let outcome = simulate(&scenario, profile, seed, &mut ());
        let digest = result.as_ref().err().and_then(Error::trace).map_or(digest, |trace| trace.digest);
        let passes = outcome.verdict.holds() && !outcome.happened.contains(&false);
        assert_eq!((digest, result.is_ok()), (outcome.digest, passes), "{}", scenario.name);
    }
}

#[test]
#[ignore = "slow"]
fn random_orders_replay_strictly_and_break_no_invariant() {
    let stormy = "workload = { processes = 1 }\nrun = { duration = \"2h\" }\n\
        faults = { latency = \"1ms..200ms\", power-loss = { every = \"300s\" }, cut = { every = \"200s\" } }\n";
    let with_vm = "vm = [{ name = \"web\", on = \"A\" }]\nrun = { duration = \"2h\" }\n";
    let (mut granted, mut lost) = (0, 0);
    for text in [IDLE, stormy, with_vm] {
        let seeds = if crate::depth::is_deep() { 0..100 } else { 0..4 };
        let sim = Sim::new(text).profile(ProfileName::Hardened).seeds(seeds);
        let result = sim.run(|cluster| {
            let (mut dice, mut requests) = (RandomStream::new(cluster.seed(), "orders"), Vec::new());
            let lease = cluster.view().leases().remove(0);
            for _ in 0..60 {
                let host = ["A", "B", "C"][dice.below(3) as usize];
                match dice.below(12) {
                    0 => cluster.crash(host)?,
                    1 => cluster.cut(host)?,
                    2 | 3 => cluster.boot(host)?,
                    4 | 5 => cluster.restore(host)?,
                    6 => requests.extend(cluster.start_release(host, &lease)),
                    _ => requests.extend(cluster.start_acquire(host, &lease)),
                }
                cluster.run_for(Duration::from_millis(dice.below(2) * dice.below(30_000)))?;
            }
            let replies = Vec::from_iter(requests.iter().filter_map(|request| cluster.reply(*request)));
            granted += replies.iter().filter(|reply| reply.is_granted()).count();
            lost += replies.iter().filter(|reply| **reply == Reply::Lost).count();
            assert_replays_strictly(&cluster.trace());
            if cluster.seed() == 0 {
                cluster.run_to_end()?;
                assert!(requests.iter().all(|request| cluster.reply(*request).is_some()));
                assert_replays_strictly(&cluster.trace());
            }
            Ok(())
        });
        result.unwrap();
    }
    assert!(granted > 0 && lost > 0, "{granted} {lost}");
}

#[test]
fn of_three_requests_in_flight_one_is_granted() -> Result<(), Error> {
    Sim::new(IDLE).set("latency=1ms..200ms").seeds(0..5).run(|cluster| {
        join(cluster)?;
        let requests = ["A", "B", "C"].map(|host| cluster.start_acquire(host, "R1").unwrap());
        assert_eq!(requests.map(|request| cluster.reply(request)), [None; 3]);
        let replies = requests.map(|request| cluster.wait(request).unwrap());
        let winners = Vec::from_iter(["A", "B", "C"].into_iter().zip(replies).filter(|(_, reply)| reply.is_granted()));
        let [(winner, Reply::Granted(1))] = winners[..] else { panic!("{replies:?}") };
        let view = cluster.view();
        assert_eq!((view.owners("R1"), view.leader("R1").unwrap().owner), (vec![winner], Some(winner)));
        assert!(view.hosts().iter().any(|host| view.ballot("R1", host).unwrap().vote == Some(winner)));
        assert_eq!(view.host_record("R1", winner).unwrap().generation, 1);

        assert_eq!(cluster.release(winner, "R1")?, Reply::Released);
        let view = cluster.view();
        assert!(view.leader("R1").unwrap().owner.is_none() || view.ballot("R1", winner).unwrap().is_released);
        Ok(())
    })
}

#[test]
fn a_cut_outlasts_random_cuts_and_gets_the_owner_killed() -> Result<(), Error> {
    let text = format!("{IDLE}faults = {{ cut = {{ every = \"20s\", lasts = \"1s\" }} }}\n");
    Sim::new(text).run(|cluster| {
        join(cluster)?;
        while !cluster.acquire("A", "R1")?.is_granted() {}
        cluster.cut("A")?;
        let record = cluster.view().host_record("R1", "A");
        cluster.run_until(secs(150), |view| view.owners("R1").is_empty())?;
        assert_eq!(cluster.view().host_record("R1", "A"), record);
        cluster.restore("A")?;
        cluster.run_until(secs(600), |view| view.has_joined("A"))
    })
}

#[test]
fn mistakes_and_endless_waits_are_errors() {
    type Test = fn(&mut Cluster<'_>) -> Result<(), Error>;
    let cases: [(Test, &str); 10] = [
        (|it| it.crash("X"), r#"expected a host of the scenario (A, B, C), found "X""#),
        (|it| it.acquire("A", "vm1").map(drop), r#"expected a lease of the scenario (R1), found "vm1""#),
        (|it| it.run_until(secs(1), |view| view.is_up("a")), "panicked at harness/tests/stepping.rs"),
        (|it| it.crash("A").and_then(|()| it.acquire("A", "R1")).map(drop), "found that A is down"),
        (|it| it.start_acquire("A", "R1").and_then(|_| it.release("A", "R1")).map(drop), "one request at a time"),
        (|it| it.run_until(secs(5), |view| !view.is_up("A")), "to hold within 5s"),
        (|it| it.cut("A").and_then(|()| it.run_for(Duration::MAX)), "time is over after 1800 s"),
        (
            |it| loop {
                it.release("A", "R1")?;
            },
            "call run_for before you try again",
        ),
        (|it| it.run_until(Duration::MAX, |_| false), "raise [run] duration"),
        (|it| it.run_to_end().and_then(|()| it.crash("A")), "raise [run] duration"),
    ];
    for (test, expected) in cases {
        let error = failure_of(IDLE, |cluster| join(cluster).and_then(|()| test(cluster)));
        assert!(error.to_string().contains(expected) && error.to_string().ends_with(".seed(0)"), "{error}");
        assert!(error.to_string().contains(concat!(file!(), ":")), "{error}");
        assert_replays_strictly(error.trace().unwrap());
    }
    assert!(failure_of(IDLE, |_| Ok(())).to_string().contains("run_to_end"));
    assert!(
        failure_of("check-ballots-2", |it| it.run_to_end()).to_string().contains("expected a scenario to simulate")
    );
    let error = failure_of(&format!("{IDLE}limits = {{ crashes = 0 }}\n"), |it| join(it).and_then(|()| it.crash("A")));
    assert!(error.to_string().contains("does not allow this fault"), "{error}");
}

#[test]
fn a_panic_is_the_tests_and_names_its_seed() {
    let test = |cluster: &mut Cluster<'_>| {
        join(cluster)?;
        assert_ne!(cluster.seed(), 3, "my own\nwords");
        Ok(())
    };
    let error = Sim::new(IDLE).seeds(0..9).without_trace_files().run(test).unwrap_err();
    let text = error.to_string();
    assert!(
        text.starts_with(concat!("The user's test panicked at ", file!())) && text.contains("my own words"),
        "{text}"
    );
    assert!(!text.contains("checker") && error.seed() == Some(3) && error.invariant().is_none(), "{text}");
    assert_replays_strictly(error.trace().unwrap());
}

#[test]
#[ignore = "slow"]
fn a_built_in_violation_fails_even_if_the_test_ignores_it() {
    let sim = Sim::new("daemon-crash").profile(ProfileName::Sanlock385);
    let error = sim.run(|cluster| cluster.run_to_end().or(Ok(()))).unwrap_err();
    assert_eq!(error.invariant(), Some("I-EX"), "{error}");
    assert!(error.shrunk().unwrap().actions < error.trace().unwrap().actions);

    // Only the simulator finds this one, and the seed does not have the cut.
    let error = failure_of(&format!("{IDLE}expect = {{ never = [\"kill\"] }}\n"), |cluster| {
        join(cluster)?;
        cluster.acquire("A", "R1")?;
        cluster.cut("A")?;
        cluster.run_for(secs(200))
    });
    assert!(error.invariant() == Some("I-UP") && error.to_string().contains("allows no kill"), "{error}");
    assert_replays_strictly(error.trace().unwrap());
}
