//! Files on which advice was wrong, or differed between commands.

use crate::support::{assert_has, cases, json, run, unwrapped};
use std::path::PathBuf;

fn files(test: &str) -> PathBuf {
    cases(&format!("cluster-advice-{test}"), "cluster")
}

#[test]
#[ignore = "slow"]
fn each_command_counts_the_time_to_reconnect_once() {
    let folder = files("reconnect");
    let text = run(&folder, "what-if firmware.toml --set io_timeout=16,no_path_retry=25 --seeds 4 --json w.json", 0);
    assert_has(&text, &["Consider io_timeout 16. It is the shortest that survives an outage of 85 s", "another wait"]);
    assert_eq!(json(&folder.join("w.json"))["advice"]["io_timeout"], 16);
    let tune = "tune --length 70s --product ovirt --storage iscsi --hosts 3 --release 3.8.5";
    assert_has(&run(&folder, "simulate firmware.toml --seed 0", 1), &["outage of 85 s", "`io_timeout = 16`", tune]);
    assert_has(&run(&folder, tune, 0), &["Set io_timeout to 16 seconds"]);
}

#[test]
#[ignore = "slow"]
fn advice_has_the_right_cause_and_the_names_of_the_product() {
    let folder = files("causes");
    for (name, parts, wrong) in [
        ("lvm-queue-no-kill-command", &["--set no_path_retry=16,kill_command=true"][..], "could not trace"),
        ("two-storages", &["fails I/O to storage nas", "retrans=6"], "storage san"),
        ("path-fails", &["The fault itself is the cause"], "could not trace"),
        ("advice-hosted-nfs", &["`mnt_options=timeo=120,retrans=8`"], "mount options `soft"),
        ("advice-watchdog", &["`watchdog_fire_timeout = 90` in /etc/sanlock/sanlock.conf"], "`watchdog = 90`"),
        ("advice-multipath", &["`no_path_retry 16` under overrides"], "no_path_retry = 16"),
        ("kill-command", &["Set a kill command"], "its volumes then stay active"),
    ] {
        let text = unwrapped(&run(&folder, &format!("simulate {name}.toml --seed 0"), 1));
        assert_has(&text, parts);
        assert!(!text.contains(wrong), "{text}");
    }
}

#[test]
fn different_io_timeouts_are_a_hazard() {
    let text = run(&files("mixed"), "gate mixed-io-timeouts.toml --seeds 1", 0);
    assert_has(&text, &["Warning: two hosts with different io_timeouts can own one lease"]);
}

#[test]
#[ignore = "slow"]
fn the_saved_test_of_lvm_fails_without_each_required_setting() {
    let folder = files("saved");
    run(&folder, "tune --length 120s --product lvm --storage fc --hosts 4 --scenario t.toml", 0);
    run(&folder, "gate t.toml --seeds 2", 0);
    for old in ["no_path_retry=16", "io_timeout=10", "kill_command=false"] {
        run(&folder, &format!("gate t.toml --seeds 2 --fail-fast --set {old}"), 1);
    }
}

#[test]
#[ignore = "slow"]
fn a_release_between_two_acquires_is_a_step() {
    let text = run(&files("soak"), "simulate soak.toml --seed 23", 1);
    assert_has(&text, &["2. 3:00 Host A stopped using lease reports."]);
}
