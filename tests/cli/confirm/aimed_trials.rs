//! Tests the aims, margins and failovers of `confirm --cluster`, on the simulator's side of a trial and on records.

use super::real_cluster::{compared, record_named, records, scenario_named, trial_of};
use crate::support::{assert_has, assert_misuse, folder, leaselab_in, read, root, width};
use cluster::{Limit, Suite, Trial};
use harness::internal::input::selection::load_file;
use scenarios::Scenario;
use serde_json::{Value, json};

/// Returns the trial of a recorded scenario after some replacements in its text.
fn trial_with(name: &str, changes: &[(&str, &str)]) -> Trial {
    let mut text = scenario_named(name).text;
    for (old, new) in changes {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    new_trial(&Scenario::parse("x", "x.toml", &text).expect("it is a scenario"))
}

fn new_trial(scenario: &Scenario) -> Trial {
    Trial::new(scenario, &record_named("debian-12/new-lvm").releases, None).expect("emulated hosts can run it")
}

fn simulated(trial: &Trial, seed: u64) -> Value {
    serde_json::to_value(trial.simulate(seed)).expect("it has only texts and numbers")
}

/// Returns one key of each object in a list, sorted.
fn each(list: &Value, key: &str) -> Value {
    let mut values: Vec<_> = list.as_array().into_iter().flatten().map(|item| item[key].clone()).collect();
    values.sort_by_key(Value::to_string);
    values.into()
}

fn has_remark(trial: &Trial, words: &str) -> bool {
    trial.remarks.iter().any(|remark| remark.contains(words))
}

#[test]
fn an_outage_hits_each_host_when_its_own_renewal_is_due() {
    for at in ["80s", "97s"] {
        let changes = [("starts = \"0s\"", "starts = \"0s..30s\""), ("\"80s\"", &format!("\"{at}\"")[..])];
        let trial = trial_with("aimed-nfs-outage", &changes);
        for seed in 0..3 {
            let hits = &simulated(&trial, seed)["hits"];
            assert_eq!(each(hits, "host"), json!(["A", "B", "C"]));
            assert_eq!(each(hits, "age"), json!([33, 33, 33]), "{at}, seed {seed}");
        }
    }
}

#[test]
fn a_failover_begins_just_after_a_renewal_unless_a_reset_is_forbidden() {
    let age = |trial: &Trial| each(&simulated(trial, 0)["hits"], "age");
    assert_eq!(age(&trial_with("failover-by-hand", &[])), json!([0]));
    assert_eq!(age(&trial_with("failover-under-a-manager", &[("never = [\"reset\"]", "")])), json!([0]));
    let against_a_reset = trial_with("failover-under-a-manager", &[]);
    assert_eq!(age(&against_a_reset), json!([33]));
    assert!(has_remark(&against_a_reset, "up to 34 s longer"));
}

#[test]
fn wdmd_tests_at_the_moment_that_resets_earliest() {
    let trial = trial_with("aimed-storage-lost", &[("no_path_retry = 29", "no_path_retry = \"queue\"")]);
    for seed in 0..width(3, 20) as u64 {
        let run = simulated(&trial, seed);
        for hit in run["hits"].as_array().expect("a list") {
            let reset = run["resets"].as_array().expect("a list").iter().find(|reset| reset["host"] == hit["host"]);
            let delay =
                reset.expect("it is reset")["at"].as_u64().expect("a time") - hit["at"].as_u64().expect("a time");
            assert!((6 * 18 + 49..=6 * 18 + 52).contains(&delay), "seed {seed}: {run}");
        }
    }
}

#[test]
fn a_repair_and_a_further_fault_keep_their_distance_from_the_aimed_one() {
    let later = "host = \"A\"\ndo = \"cut\"\n[[event]]\nat = \"100s\"\nhost = \"A\"\ndo = \"power-loss\"\n";
    let run = simulated(&trial_with("aimed-storage-lost", &[("do = \"cut\"\n", later)]), 0);
    assert_eq!(each(&run["hits"], "fault"), json!(["cut"]));
    assert_eq!(run["subjects"][0]["uses"][0]["until"], run["hits"][0]["at"].as_u64().expect("a time") + 10);

    let repair = "do = \"cut\"\n[[event]]\nat = \"100s\"\ndo = \"restore-path\"\n";
    let run = simulated(&trial_with("aimed-storage-lost", &[("do = \"cut\"\n", repair)]), 0);
    assert_eq!(each(&run["hits"], "host"), json!(["A", "B", "C"]));
    assert_eq!(run["lost"], json!([]));
}

#[test]
fn only_a_users_file_with_limits_is_aimed() {
    assert!(simulated(&trial_with("aimed-storage-lost", &[("never = [\"reset\"]", "")]), 0)["hits"].is_null());
    assert!(simulated(&new_trial(&scenario_named("lvm-migration-without-faults")), 0)["hits"].is_null());
    let anchored = trial_with("aimed-storage-lost", &[("at = \"90s\"", "after = \"grant\"\nat = \"9s\"")]);
    assert!(simulated(&anchored, 0)["hits"].is_null());
    assert!(has_remark(&anchored, "not aimed"));
}

#[test]
fn a_limit_that_a_trial_cannot_judge_is_left_out_with_a_remark() {
    let text = "[[event]]\nat = \"60s\"\ndo = \"cut\"\nlasts = \"9s\"\n[expect]\nnever = [\"failed-write\"]\n";
    let of_clients = new_trial(&Scenario::parse("x", "x.toml", text).expect("it is a scenario"));
    assert!(has_remark(&of_clients, "failed-write is left out"));
    let changes = [("lease = \"vm1\"", "lease = \"vm1\"\nrestart_within = \"200s\"")];
    let of_vms = trial_with("failover-under-a-manager", &changes);
    for words in ["restart_within is left out", "delays and fencing are left out", "stuck in I/O is not tested"] {
        assert!(has_remark(&of_vms, words), "{words}");
    }
}

#[test]
fn the_simulated_side_has_the_delays_of_the_hosts_settings() {
    let with = |keys: &str| trial_with("aimed-storage-lost-survived", &[("no_path_retry = 26", keys)]);
    let (usual, slower) = (with("no_path_retry = 13"), with("no_path_retry = 13\npolling_interval = 10"));
    assert_ne!(usual.digest(), slower.digest());
    for (trial, wait) in [(usual, 75..=88), (slower, 140..=153)] {
        let run = simulated(&trial, 0);
        let first = |list: &str| run[list][0]["at"].as_u64().expect("a time");
        assert!(wait.contains(&(first("failed_writes") - first("hits"))), "{run}");
        assert_eq!(trial.remarks, [""; 0]);
    }

    let measured = with("fails_after = \"159s..163s\"");
    assert_eq!(measured.digest(), with("no_path_retry = 29").digest());
    assert_eq!(measured.remarks, ["On the hosts, I/O to SD1 fails after 155 to 163 s, not 159 to 163 s."]);
    let stated = with("no_path_retry = 26\nreconnect = \"1s\"");
    assert!(has_remark(&stated, "`reconnect` of SD1 is left out: the hosts need 0 to "));
    assert!(has_remark(&with("no_path_retry = 26\n[site]\nproduct = \"lvm\"\nstorage = \"fc\""), "use iSCSI"));
}

#[test]
#[ignore = "slow"]
fn the_usual_failures_of_each_product_can_be_confirmed() {
    let clusters = [
        ("ovirt", "nfs"),
        ("ovirt", "iscsi"),
        ("libvirt", "nfs"),
        ("libvirt", "iscsi"),
        ("ovirt-hosted", "iscsi"),
        ("ovirt-hosted", "nfs"),
        ("lvm", "iscsi"),
    ];
    for (product, storage) in clusters.into_iter().step_by(width(3, 1)) {
        let here = folder(&format!("cluster-of-{product}-{storage}"));
        let vms = if product == "lvm" { "" } else { "--vms 1" };
        let command = format!("scenario new --product {product} --storage {storage} {vms} -o leases/");
        assert!(leaselab_in(&here, &command).status.success());
        for name in ["host-dies", "storage-lost", "controller-failover"] {
            let trial = new_trial(&load_file(&here.join(format!("leases/{name}.toml"))).expect("it is a scenario"));
            for seed in 0..5 {
                let run = simulated(&trial, seed);
                let what = format!("{product} on {storage}, {name}, seed {seed}: {run}");
                let subject = run["subjects"].as_array().and_then(|all| all.last()).expect("it has one");
                let last = subject["uses"].as_array().and_then(|uses| uses.last()).expect("it is used");
                if name == "controller-failover" {
                    assert_eq!(each(&run["hits"], "age"), json!([19, 19, 19]), "{what}");
                    assert!(!product.starts_with("ovirt") || last["until"].is_null(), "{what}");
                } else {
                    assert!(last["host"] != "node1" && last["until"].is_null(), "{what}");
                    let failover =
                        last["from"].as_u64().expect("a time") - run["hits"][0]["at"].as_u64().expect("a time");
                    assert!((115..300).contains(&failover), "{what}");
                }
            }
        }
        if product.starts_with("ovirt") {
            for (name, reason) in [("management-network-lost", "no manager"), ("migration-in-outage", "no VM")] {
                assert_misuse(&leaselab_in(&here, &format!("confirm leases/{name}.toml --cluster")), &[reason]);
            }
        }
    }
}

/// Returns what a record has done against its limits, and its margins before one harm.
fn judged(name: &str, limit: Limit) -> (Vec<String>, Vec<Option<i64>>) {
    let record = record_named(&format!("debian-12/{name}"));
    let comparison = compared(&trial_of(&record), &record, 1);
    let margins = comparison.margins.iter().filter(|margin| margin.before == limit);
    (comparison.forbidden, margins.map(|margin| margin.seconds).collect())
}

#[test]
fn the_hosts_refute_the_advice_of_0_9_0_for_an_nfs_outage() {
    let (forbidden, margins) = judged("aimed-nfs-outage", Limit::Kill);
    assert_eq!(forbidden, ["sanlock tried to stop the users of its leases on A and B and C"]);
    assert_eq!(margins, [None; 3]);
    let (forbidden, margins) = judged("aimed-nfs-outage-survived", Limit::Kill);
    assert!(forbidden.is_empty() && margins.len() == 3 && margins.iter().all(|it| *it > Some(0)), "{margins:?}");
}

#[test]
fn the_hosts_refute_the_advice_of_0_9_0_for_a_lost_disk() {
    let (forbidden, margins) = judged("aimed-storage-lost", Limit::Reset);
    assert_eq!(forbidden, ["the watchdog reset A and B and C"]);
    assert_eq!(margins, [None; 3]);
    let (forbidden, margins) = judged("aimed-storage-lost-survived", Limit::Reset);
    assert!(forbidden.is_empty() && margins.len() == 3 && margins.iter().all(|it| *it > Some(0)), "{margins:?}");
}

#[test]
fn another_host_takes_the_lease_of_a_vm_within_its_downtime() {
    for name in ["failover-by-hand", "failover-under-a-manager"] {
        let (forbidden, margins) = judged(name, Limit::MaxDowntime);
        assert!(forbidden.is_empty() && matches!(margins[..], [Some(100..=170)]), "{name}: {forbidden:?}, {margins:?}");
    }
}

#[test]
fn the_hosts_run_the_release_of_sanlock_that_the_file_names() {
    assert_eq!(Suite::of(&scenario_named("drawn-5-outage")), Suite::Unstable);
    assert_eq!(Suite::of(&scenario_named("drawn-1-outage")), Suite::Debian12);
}

#[test]
#[ignore = "slow"]
fn the_drawn_clusters_keep_their_limits_with_the_margins_that_the_manual_states() {
    let drawn = records().into_iter().filter(|(_, record)| record.scenario.starts_with("drawn-"));
    let mut margins = Vec::new();
    for (file, record) in drawn {
        let comparison = compared(&trial_of(&record), &record, 1);
        assert_eq!(comparison.forbidden, [""; 0], "{}", file.display());
        margins.extend(comparison.margins);
    }
    let least = |limit| margins.iter().filter(|it| it.before == limit).filter_map(|it| it.seconds).min().expect("one");
    let words = format!("{} s before a kill, and {} s before a reset", least(Limit::Kill), least(Limit::Reset));
    assert_has(&read(&root().join("docs/concepts/trust.md")), &[&words]);
}
