//! The invariants of a user are reported under their names, shrunk, and never green without their code.

use crate::stepping::{IDLE, assert_replays_strictly};
use leaselab_harness::{Gate, ProfileName, Report, Sim, Trace, View};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const CRASHES: &str = "run = { profile = \"hardened\" }\n\
    faults = { latency = \"1ms..200ms\", power-loss = { every = \"120s\" } }\n";

fn gate_with(gate: Gate, name: &str) -> Gate {
    let (mut first, version) = (None::<String>, |view: &View<'_>| view.leader("R1").map_or(0, |it| it.version));
    match name {
        "version below 3" => gate.invariant(name, move |view| version(view) < 3),
        "version below 4" => gate.invariant(name, move |view| version(view) < 4),
        "the leader names a live host" => {
            gate.invariant(name, |view| view.leader("R1").and_then(|it| it.owner).is_none_or(|host| view.is_up(host)))
        }
        "no host joins twice" => gate.invariant(name, |view| {
            view.hosts().iter().all(|host| view.host_record("R1", host).is_none_or(|it| it.generation < 2))
        }),
        "the first owner stays the only one" => gate.invariant(name, move |view| {
            view.owners("R1").iter().all(|owner| first.get_or_insert_with(|| (*owner).to_owned()) == owner)
        }),
        _ => unreachable!("{name}"),
    }
}

fn stored(name: &str, trace: &Trace) -> PathBuf {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.trace"));
    std::fs::write(&file, trace.to_string()).unwrap();
    file
}

fn property(report: &Report) -> Option<&str> {
    report.results().iter().find_map(|result| result.property.as_deref())
}

#[test]
#[ignore = "slow"]
fn a_violation_shrinks_and_stays_red() {
    for name in [
        "version below 3",
        "version below 4",
        "the leader names a live host",
        "no host joins twice",
        "the first owner stays the only one",
    ] {
        let report = gate_with(Gate::new([CRASHES]), name).seeds(0..20).run().unwrap();
        let text = report.to_string();
        assert!(text.starts_with(&format!("The user's invariant \"{name}\" is violated.")), "{text}");
        assert!(text.contains("Again: this test with") && !text.contains("leaselab simulate"), "{text}");
        assert_eq!(property(&report), Some(name));
        let shrunk = report.shrunk().expect(&text);
        println!("{name}: {} to {} events", report.trace().unwrap().actions, shrunk.actions);
        assert!(shrunk.actions <= report.trace().unwrap().actions, "{text}");
        [shrunk, report.trace().unwrap()].into_iter().for_each(assert_replays_strictly);

        let gate = Gate::new([stored(name, shrunk)]);
        assert_eq!(property(&gate_with(gate.clone(), name).run().unwrap()), Some(name));
        gate.clone().invariant(name, |_| true).run().unwrap().assert_green();
        for other in [gate.clone(), gate.invariant(format!("{name}0"), |_| true)] {
            let report = other.run().unwrap();
            assert!(!report.is_green() && report.to_string().contains("can judge this trace"), "{report}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn names_that_differ_in_a_digit_are_two_invariants() {
    // Without C's reboot, which the first invariant does not need, the second is violated much sooner. The shrinker must not go there.
    let version = |view: &View<'_>| view.leader("R1").map_or(0, |it| it.version);
    let sim = Sim::new(IDLE)
        .invariant("rule 1", move |view| version(view) < 2)
        .invariant("rule 2", move |view| version(view) == 0 || view.is_up("C"));
    let error = sim.run(|cluster| {
        cluster.run_for(std::time::Duration::from_secs(60))?;
        cluster.crash("C")?;
        cluster.boot("C")?;
        cluster.acquire("A", "R1")?;
        cluster.release("A", "R1")?;
        cluster.acquire("B", "R1").map(drop)
    });
    let error = error.unwrap_err();
    assert_eq!(error.invariant(), Some("rule 1"));
    assert!(error.shrunk().unwrap().to_string().contains("invariant \"rule 1\" is violated"), "{error}");

    let gate = Gate::new([stored("rule-1", error.shrunk().unwrap())]);
    gate.invariant("rule 2", |_| false).invariant("rule 1", |_| true).run().unwrap().assert_green();
}

#[test]
fn a_panic_in_an_invariant_has_its_message_and_location() {
    let report = Gate::new([CRASHES]).invariant("typo", |view| view.owners("R9").is_empty()).quick().run().unwrap();
    let text = report.to_string();
    assert!(text.starts_with(concat!("The user's invariant \"typo\" panicked at ", file!())), "{text}");
    assert!(text.contains("found \"R9\"") && !text.contains("checker") && !text.contains("engine"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_violation_after_an_accepted_one_counts_and_is_recorded() {
    let mut has_split = false;
    let gate = Gate::new(["../examples/three-faults.toml"]).profile(ProfileName::Sanlock385).set("io_timeout=10");
    let report = gate.invariant("calm after a split", move |view| {
        has_split |= view.owners("R1").len() > 1;
        !has_split || view.owners("R1").len() > 1
    });
    let report = report.seeds(28..29).run().unwrap();
    assert_eq!(property(&report), Some("calm after a split"), "{report}");
    assert_replays_strictly(report.shrunk().unwrap_or_else(|| panic!("{report}")));
}

#[test]
#[ignore = "slow"]
fn a_violation_in_a_hard_case_counts_after_an_accepted_one() {
    let text = include_str!("../../tests/data/accepted/wrong-status.toml");
    let (text, seed) = (text.split("# Added").next().unwrap(), 7_000_000_000_000);
    // The time of its last join identifies the run.
    let mut own = None;
    let result = Sim::new(text).seed(seed).run(|cluster| {
        cluster.run_until(std::time::Duration::MAX, |view| view.all_joined())?;
        own = Some(cluster.elapsed());
        Ok(())
    });
    result.unwrap();
    let mut joined = None;
    let report = Gate::new([text]).seeds(0..4).invariant("not that run", move |view| {
        joined = joined.or(view.all_joined().then(|| view.elapsed()));
        joined != own || view.elapsed().as_secs() < 500
    });
    let report = report.run().unwrap();
    assert_eq!((property(&report), report.results()[0].seed), (Some("not that run"), Some(seed)), "{report}");
    assert!(report.trace().unwrap().to_string().contains("\"not that run\" is violated"), "{report}");
}

#[test]
fn shared_state_is_red_but_not_shrunk() {
    let is_broken = Arc::new(AtomicBool::new(false));
    let seen = Arc::clone(&is_broken);
    let error = Sim::new(IDLE).invariant("shared", move |_| !seen.load(Ordering::Relaxed)).run(|cluster| {
        cluster.run_for(std::time::Duration::from_secs(30))?;
        is_broken.store(true, Ordering::Relaxed);
        cluster.run_to_end()
    });
    let error = error.unwrap_err();
    assert!(error.shrunk().is_none() && error.to_string().contains("Not shrunk"), "{error}");
    assert_replays_strictly(error.trace().unwrap());
}

#[test]
#[ignore = "slow"]
fn worlds_say_that_they_did_not_check() {
    let scenario = scenarios::Scenario::named("daemon-crash").unwrap();
    let case = scenarios::Case::new(&scenario, ProfileName::Sanlock385, 0);
    let alone = Gate::new(["check-ballots-2"]).invariant("false", |_| false).quick().run().unwrap();
    assert!(!alone.is_green() && alone.to_string().contains("No run has checked"), "{alone}");
    let beside_trace =
        Gate::new(["check-ballots-2", &stored("no-invariant", &scenarios::record(&case).1).to_string_lossy()]);
    let report = beside_trace.profile(ProfileName::Hardened).invariant("false", |_| false).quick().run().unwrap();
    assert!(!report.is_green() && report.to_string().contains("No run has checked"), "{report}");
    let both = Gate::new(["check-ballots-2", CRASHES]).invariant("true", |_| true).quick().seeds(0..5).run().unwrap();
    both.assert_green();
    assert!(both.warnings().iter().any(|it| it.starts_with("check-ballots-2: Model checking did not check")), "{both}");
}

#[test]
fn a_name_must_be_plain_and_unique() {
    for names in [&[""][..], &["a \"b\""], &["a\nb"], &["I-EX"], &["a", "a"]] {
        let gate = names.iter().fold(Gate::new([CRASHES]), |gate, name| gate.invariant(*name, |_| true));
        assert!(gate.run().unwrap_err().to_string().starts_with("invariant: expected a name"), "{names:?}");
    }
}
