//! From an outage of known length to settings and to a gate: `tune`, `what-if` and `doctor` agree, and the simulator
//! confirms them.

use crate::support::{depth, folder, is_deep, is_misuse, json, leaselab, read, run, stdout, unwrapped};
use reports::account::harm;
use scenarios::{Case, Scenario};
use serde_json::Value;
use tune::answer::{Current, Outages, answer};
use tune::formulas::MARGIN;
use tune::length::Length;
use tune::scenario::Trial;
use tune::simulated::simulated;

fn text_of(command: &str) -> String {
    unwrapped(&stdout(&leaselab(command)))
}

fn json_of(command: &str) -> Value {
    serde_json::from_slice(&leaselab(&format!("{command} --json -")).stdout).expect(command)
}

fn trial(seconds: f64, current: u32, is_for_lvm: bool) -> Trial {
    let outages = Outages::ToSurvive { seconds };
    let mut answer = answer(&outages, Current { seconds: current, ..Current::of(&[]) }, 60.0, 0.1);
    answer.is_for_lvm = is_for_lvm;
    Trial::of(&answer, &outages, None).expect("the limit is not reached")
}

/// Checks that the advice keeps the lease at 1,000 random moments, even if the outage is `MARGIN` - 1 s longer (sanlock
/// counts whole seconds). With an io_timeout of one second less, an outage that is `MARGIN` longer must do harm.
fn check_advice(seconds: u32) {
    let seconds = f64::from(seconds);
    let (advised, _) = trial(seconds, 10, false).advised;
    for length in [seconds, seconds + MARGIN - 1.0] {
        let lost = simulated(&advised, &Length::Between { low: length, high: length }, 0..1_000, 1).expect("it runs");
        assert_eq!(lost.share, 0.0, "{length} s with the advice for {seconds} s");
    }
    let scenario_of =
        |trial: &Trial| Scenario::parse("outage", "outage.toml", &trial.text_of_outage()).expect("it is well-formed");
    for is_for_lvm in [false, true] {
        let mut trial = trial(seconds, (advised.io_timeout as u32 - 1).max(10), is_for_lvm);
        let scenario = scenario_of(&trial);
        let is_harmed = |scenario: &Scenario, seed| {
            let harm = harm(Case::new(scenario, scenario.sanlock_profile(), seed), &|| true).expect("it ends");
            !harm.details.kills.is_empty() || harm.resets + harm.paused > 0
        };
        assert!(!(0..10).any(|seed| is_harmed(&scenario, seed)), "{trial:?}");
        if trial.today != trial.advised {
            trial.seconds += MARGIN;
            let less =
                scenario_of(&trial).with_settings(&trial.choices()[0].parse().expect("settings")).expect("they fit");
            assert!((0..1_000).any(|seed| is_harmed(&less, seed)), "{trial:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_advice_keeps_the_margin_and_one_second_less_does_not() {
    depth(&[59][..], &[20, 58, 59, 75, 120, 202, 299, 300]).iter().copied().for_each(check_advice);
}

#[test]
#[ignore = "slow"]
fn downtime_does_not_fall_when_the_outage_grows() {
    let lengths = depth(&[70, 75, 88][..], &[20, 50, 60, 70, 75, 80, 85, 88, 100, 120, 150, 200, 300]);
    for scenario in ["vm-storage-loss", "lvm-storage-lost"] {
        let sets = "--set io_timeout=10,no_path_retry=16 --set io_timeout=15,no_path_retry=24";
        let mut before = [0.0; 2];
        for seconds in lengths {
            let found = json_of(&format!("what-if {scenario} --outage {seconds}s {sets} --seeds {}", depth(3, 9)));
            for (column, before) in before.iter_mut().enumerate() {
                let down = found["columns"][column]["downtime_median_seconds"]["value"].as_f64().expect("it was down");
                assert!(
                    down.round() >= f64::from(*seconds).min(120.0).max(*before),
                    "{scenario}, {seconds} s: {down} after {before}"
                );
                *before = down.round();
            }
        }
    }
}

#[test]
fn four_printed_commands_lead_to_a_red_and_a_green_gate() {
    for (name, option) in [("journey-ovirt", ""), ("journey-incus", " --lvm")] {
        let folder = folder(name);
        let next = |command: &str| {
            let text = run(&folder, command, 0);
            assert!(text.lines().count() <= 39 && text.lines().all(|line| line.len() <= 80), "{text}");
            assert!(text.starts_with("With io_timeout 10, an outage of 90 s "), "{text}");
            let parts = if command.contains("--scenario") {
                ["too long to survive", "a test that passes still reports"]
            } else {
                [
                    if option.is_empty() { "`no_path_retry 24`" } else { "`no_path_retry 23`" },
                    "`polling_interval 5` under defaults",
                ]
            };
            for part in parts {
                assert!(unwrapped(&text).contains(part), "{text}");
            }
            text.lines().filter_map(|line| line.strip_prefix("leaselab ")).map(str::to_owned).collect::<Vec<_>>()
        };
        let write = next(&format!("tune --length 90s{option}")).remove(0);
        let gates = next(&write);
        // `check_advice` runs the scenarios of both kinds with both settings, too.
        if is_deep() || option.is_empty() {
            run(&folder, &format!("{} --quick FEW --fail-fast", gates[0]), 1);
            run(&folder, &format!("{} --quick FEW", gates[1]), 0);
        }
        // People edit the scenario, so it is not replaced.
        run(&folder, &write, 2);
    }
}

#[test]
fn whole_seconds_are_searched_up_to_a_stated_limit() {
    for (arguments, advised) in [
        ("--length 75s", 14),
        ("--outages 4 --length 75s", 14),
        ("--outages 4 --length 200s", 34),
        ("--length 10s..120s", 21),
        ("--length 354s", 60),
        ("--length 75s --io-timeout 20", 20),
    ] {
        assert_eq!(json_of(&format!("tune {arguments}"))["recommended"], advised, "{arguments}");
    }
    assert!(!text_of("tune --outages 4 --length 75s --io-timeout 20").contains("shortest"));
    assert!(text_of("tune --length 75s --quiet").ends_with("lease. Set io_timeout to 14 seconds."));
    let folder = folder("tune-limit");
    let text = run(&folder, "tune --length 355s --lvm --scenario s.toml", 1);
    assert!(text.contains("no io_timeout up to 60 seconds") && !folder.join("s.toml").exists(), "{text}");
    is_misuse("tune --length lognormal:8s:1", &["expected a longest outage"]);
}

#[test]
fn an_accepted_loss_is_named_in_the_first_lines() {
    let text = text_of("tune --outages 0.5 --length 120s --verbose");
    assert!(text.contains("to 20 seconds. It does not survive every outage of 120 s; io_timeout 21 does."), "{text}");
    assert!(text.contains("what-if vm-storage-loss --outage 120s"), "{text}");
}

#[test]
#[ignore = "slow"]
fn what_if_gives_the_advice_of_tune_without_a_false_superlative() {
    let what_if = |rest: &str| json_of(&format!("what-if vm-storage-loss --seeds 20 --outage {rest}"));
    let found = what_if("75s --set io_timeout=10 --set io_timeout=15 --set io_timeout=14");
    assert_eq!(found["answer"], "io_timeout=15 and io_timeout=14 do equally well, and better than io_timeout=10");
    assert_eq!(found["advice"]["io_timeout"], 14);
    assert!(found["harm"].to_string().contains("a VM was killed 15 times in 20 runs"), "{found}");
    let found = what_if("120s --set io_timeout=20 --set io_timeout=24,no_path_retry=39");
    assert!(
        found["warnings"].to_string().contains("Only with io_timeout=24,no_path_retry=39 do hosts need"),
        "{found}"
    );
    assert_eq!((&found["columns"][0]["is_enough"], &found["advice"]["io_timeout"]), (&false.into(), &21.into()));
    assert!(
        found["columns"][1]["can_reset_hosts"] == true && found["best"] != found["columns"][1]["settings"],
        "{found}"
    );
    assert_eq!(what_if("40s --set io_timeout=5")["advice"]["io_timeout"], 10);
}

#[test]
fn only_measured_latency_lowers_a_timeout() {
    let folder = folder("tune-latency");
    let advised = |files: &str| {
        run(&folder, &format!("tune --outages 12 --length lognormal:3s:0.5 {files} --json t.json"), 0);
        json(&folder.join("t.json"))["recommended"].clone()
    };
    assert_eq!(advised(""), 10);
    for (millis, expected) in [(7_000, 10), (1_900, 8), (20, 5)] {
        std::fs::write(folder.join("fio.log"), format!("1, {millis}000000, 0, 4096\n")).expect("it can be written");
        assert_eq!(advised("fio.log"), expected);
    }
    assert_eq!(advised("fio.log ROOT/tests/data/samples/incident/node1.sanlock.log"), 10);
}

#[test]
fn what_if_begins_with_hosts_that_never_joined() {
    let text = text_of("what-if ROOT/tests/data/slow-storage.toml --set io_timeout=10 --set io_timeout=5 --seeds 8");
    assert!(text.starts_with("With io_timeout=5, a host failed to join 16 times in 8 runs. io_timeout=10 "), "{text}");
    assert!(text.contains("^ hosts cannot join") && text.contains("Do not lower the io_timeout"), "{text}");
}

#[test]
fn what_if_says_what_to_do_on_a_host_that_outlives_its_locks() {
    let text =
        |seconds| text_of(&format!("what-if lvm-storage-lost --outage {seconds}s --set io_timeout=13 --seeds 5"));
    assert!(text(75).contains("explain remove-and-drop") && !text(400).contains("remove-and-drop"));
}

#[test]
fn too_low_a_no_path_retry_is_named() {
    let folder = folder("doctor-retries");
    std::fs::create_dir(folder.join("sysconfig")).expect("it can be made");
    std::fs::write(folder.join("sysconfig/lvmlockd"), "OPTIONS=\"--sanlock-timeout 15\"\n").expect("it can be written");
    for (interval, retries, status) in [(5, "4", 1), (5, "fail", 1), (5, "23", 0), (2, "24", 1), (10, "11", 0)] {
        // The kill command needs I/O to fail within 131 s, of which 18 s pass before and after the retries.
        let advised = (131 - 18) / interval;
        let text =
            format!("defaults {{\n polling_interval {interval}\n}}\noverrides {{\n no_path_retry {retries}\n}}\n");
        std::fs::write(folder.join("multipath.conf"), text).expect("it can be written");
        let text = run(&folder, "doctor --etc .", status);
        assert_eq!(text.contains(&format!("Set `no_path_retry {advised}`")), status == 1, "{text}");
    }
    let text = text_of("tune --length 75s --io-timeout 15 --no-path-retry 4");
    assert!(text.starts_with("With no_path_retry 4, I/O can fail") && text.contains("too low"), "{text}");
}

#[test]
fn pages_plot_the_availability() {
    let folder = folder("availability");
    let mut cases = vec![
        ("tune --length 75s", ["Availability of the VMs", "leases) on all hosts."]),
        (
            "what-if vm-storage-loss --outage 75s --set io_timeout=13 --seeds 9",
            ["Availability of the VMs", "<h1>With the"],
        ),
    ];
    // This page compares all kinds of lease, which takes seconds.
    if is_deep() {
        cases.push((
            "tune --length 75s --lvm",
            ["<h2>Is fencing worth it?</h2>", "<code>leaselab explain new-timeout</code>"],
        ));
    }
    for (command, parts) in cases {
        run(&folder, &format!("{command} --report p.html"), 0);
        let page = read(&folder.join("p.html"));
        assert!(parts.iter().all(|part| page.contains(part)) && !page.contains("99 % end within"), "{page}");
        assert!(page.contains("<small>all work again after 75 s</small>"), "{page}");
    }
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "minutes: cargo test --test cli each_length -- --ignored"]
    fn each_length_from_20_to_300_seconds_gets_exact_advice() {
        (20..=300).for_each(check_advice);
    }
}
