//! One adviser: the remedy of a red gate is a whole configuration, and agrees with `tune` and `simulate`.

use super::clusters::edit;
use crate::support::{LEASELAB, assert_has, cases, folder, json, read, run, unwrapped};
use scenarios::Settings;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

fn files(test: &str) -> PathBuf {
    cases(&format!("adviser-{test}"), "adviser")
}

/// Returns the output of a red quick gate, and its remedy.
fn red(folder: &Path, arguments: &str) -> (String, Value) {
    let text = run(folder, &format!("gate {arguments} --quick --json red.json --force"), 1);
    (unwrapped(&text), json(&folder.join("red.json"))["remedies"][0].clone())
}

fn values<const N: usize>(remedy: &Value, keys: [&str; N]) -> [String; N] {
    let settings = remedy["set"].as_str().unwrap().parse::<Settings>().unwrap();
    keys.map(|key| settings.value(key).unwrap_or_default().to_owned())
}

#[test]
#[ignore = "slow"]
fn a_longer_watchdog_timeout_comes_with_its_wait_and_tune_agrees() {
    let folder = files("watchdog");
    let (text, remedy) = red(&folder, "sanlock-5-100s");
    assert_eq!(remedy["unmet"], json!([]), "{text}");
    assert_eq!(values(&remedy, ["io_timeout", "watchdog", "no_path_retry"]), ["21", "70", "32"]);
    let tuned = run(&folder, "tune --length 100s --product ovirt --storage iscsi --release 5.1.1", 0);
    assert_has(&unwrapped(&tuned), &["`io_timeout = 21`", "`watchdog_fire_timeout = 70`", "`no_path_retry 32`"]);
}

#[test]
#[ignore = "slow"]
fn the_remedy_for_lvm_has_the_watchdog_and_the_kill_command() {
    let folder = files("lvm");
    for cluster in ["lvm-no-watchdog", "debian-12"] {
        let (text, remedy) = red(&folder, cluster);
        assert_eq!(values(&remedy, ["use_watchdog", "kill_command"]), ["true", "true"], "{text}");
        assert_eq!(remedy["unmet"], json!([]), "{text}");
        assert_has(&text, &["sanlock runs without a watchdog"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_setting_that_removes_a_worse_harm_stays_although_its_file_fails() {
    let (text, remedy) = red(&files("worse"), "lvm-conflict");
    assert_eq!(values(&remedy, ["kill_command"]), ["true"], "{text}");
    assert_has(&text, &["storage-lost needs a max_downtime of"]);
    assert_eq!(remedy["cut_short"], false);
}

#[test]
#[ignore = "slow"]
fn an_io_timeout_brings_the_wait_that_tune_gives() {
    let folder = files("wait");
    assert_eq!(values(&red(&folder, "short-outage").1, ["io_timeout", "no_path_retry"]), ["14", "19"]);
    let (text, remedy) = red(&folder, "nfs-without-mount");
    assert_eq!(values(&remedy, ["io_timeout", "timeo", "watchdog"]), ["23", "230", ""], "{text}");
}

#[test]
#[ignore = "slow"]
fn a_shorter_wait_is_found_where_only_that_keeps_the_limit() {
    let folder = folder("adviser-shorter");
    run(&folder, "scenario new --product ovirt --storage nfs -o nfs/", 0);
    edit(&folder.join("nfs/cluster.toml"), "\"300s\"", "\"405s\"");
    edit(&folder.join("nfs/cluster.toml"), "\"4.2\"", "\"3\"");
    let (text, remedy) = red(&folder, "nfs");
    assert_eq!(remedy["unmet"], json!([]), "{text}");
    assert_eq!(values(&remedy, ["io_timeout", "timeo", "retrans"]), ["21", "210", "5"]);
}

#[test]
#[ignore = "slow"]
fn the_text_has_the_wait_of_each_kind_of_storage() {
    let folder = cases("adviser-two-kinds", "real-hosts");
    let (text, remedy) = red(&folder, "two-storages --set io_timeout=10,no_path_retry=16,timeo=100,retrans=8");
    let [retries, timeo] = values(&remedy, ["no_path_retry", "timeo"]);
    assert_has(&text, &[&format!("`no_path_retry {retries}`"), &format!("Timeout {timeo} ")]);
}

#[test]
#[ignore = "slow"]
fn a_policy_that_spares_a_dead_host_is_named_beside_the_missing_lease() {
    let (text, remedy) = red(&files("spared"), "spared-dead-host");
    assert_eq!(values(&remedy, ["lease", "HostStorageLeaseAliveCheckingInterval"]), ["true", "240"]);
    assert_has(&text, &["host-dies: The fencing policy asks sanlock only once"]);
}

#[test]
#[ignore = "slow"]
fn no_command_advises_a_shared_setting_from_one_file() {
    let folder = files("undo");
    let (text, remedy) = red(&folder, "nfs-100s-applied/storage-lost.toml");
    assert_has(&text, &["storage-lost conflicts with controller-failover"]);
    assert_ne!(remedy["set"].as_str().and_then(|set| set.split(',').next()), Some("io_timeout=10"));
    let again = text.split("Again: leaselab ").nth(1).unwrap().split(" scenario ").next().unwrap();
    let text = unwrapped(&run(&folder, &format!("{again} --report page.html"), 1));
    for output in [&text, &read(&folder.join("page.html"))] {
        assert_has(output, &["leaselab gate nfs-100s-applied/"]);
        assert!(!output.contains("Go back to the default"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_limit_that_the_quick_gate_names_holds_with_other_seeds() {
    let folder = folder("adviser-limit");
    run(&folder, "scenario new --product ovirt-hosted --storage iscsi -o small/", 0);
    edit(&folder.join("small/controller-failover.toml"), "\"90s\"", "\"120s\"");
    let (_, remedy) = red(&folder, "small");
    let lost = remedy["unmet"].as_array().unwrap().iter().find(|it| it["scenario"] == "storage-lost").unwrap();
    let file = folder.join("small/storage-lost.toml");
    std::fs::write(&file, format!("{}max_downtime = '{}s'\n", read(&file), lost["needed_max_downtime_seconds"]))
        .unwrap();
    let set = remedy["set"].as_str().unwrap();
    run(&folder, &format!("gate small/storage-lost.toml --first-seed 900000 --set {set} --no-remedy"), 0);
}

#[test]
#[ignore = "slow"]
fn an_event_that_comes_too_early_for_the_written_settings_is_named() {
    let folder = folder("adviser-early");
    run(&folder, "scenario new --product ovirt --storage iscsi -o leases/", 0);
    let event = "event = [{ at = '40s', host = 'node1', do = 'migrate-vm', vm = 'vm1', to = 'node2' }]";
    std::fs::write(folder.join("leases/early.toml"), format!("include = 'cluster.toml'\n{event}\n")).unwrap();
    assert_has(&red(&folder, "leases --seeds 4").0, &["also move the events of early later"]);
}

#[test]
#[ignore = "slow"]
fn a_kill_that_no_setting_prevents_does_not_use_up_the_search() {
    let folder = folder("adviser-hopeless");
    run(&folder, "scenario new --product ovirt --storage iscsi -o leases/", 0);
    edit(&folder.join("leases/controller-failover.toml"), "\"90s\"", "\"120s\"");
    edit(&folder.join("leases/storage-lost.toml"), "[\"reset\"]", "[\"reset\", \"kill\"]");
    let (text, remedy) = red(&folder, "leases --seeds 4");
    assert_eq!(values(&remedy, ["io_timeout", "skip_fencing_if_sd_active"]), ["24", "true"], "{text}");
}

#[test]
#[ignore = "slow"]
fn a_large_cluster_gets_the_remedy_of_its_stand_in() {
    let folder = folder("adviser-large");
    run(&folder, "scenario new --product ovirt --storage iscsi --hosts 9 --vms 18 -o large/", 0);
    let (text, remedy) = red(&folder, "large --seeds 2");
    assert_eq!(values(&remedy, ["io_timeout", "no_path_retry"]), ["19", "28"], "{text}");
    assert_has(&text, &["all VMs must stop"]);
    run(&folder, remedy["confirm"].as_str().unwrap().strip_prefix("leaselab ").unwrap(), 0);
}

#[test]
#[ignore = "slow"]
fn without_the_search_all_verdicts_and_reports_stay() {
    let folder = files("skipped");
    let verdicts = |options: &str| {
        let (_, remedy) = red(&folder, &format!("lvm-no-watchdog --report pages {options}"));
        let results = json(&folder.join("red.json"))["results"].as_array().unwrap().clone();
        (remedy.is_null(), results.iter().map(|it| [it["verdict"].clone(), it["page"].clone()]).collect::<Vec<_>>())
    };
    let (with, without) = (verdicts(""), verdicts("--no-remedy"));
    assert_eq!((with.0, without.0, &with.1), (false, true, &without.1));
}

#[test]
#[ignore = "slow"]
fn the_reports_of_failed_runs_come_before_the_search_and_an_interrupt_is_named() {
    let folder = files("interrupt");
    let mut command = std::process::Command::new(LEASELAB);
    command.args("gate lvm-conflict --seeds 400 --report pages --json red.json".split(' ')).current_dir(&folder);
    let mut gate = command.stdout(std::process::Stdio::null()).stderr(std::process::Stdio::piped()).spawn().unwrap();
    let pages = || {
        folder
            .join("pages")
            .read_dir()
            .map_or(0, |all| all.flatten().filter(|it| it.path().extension().is_some_and(|end| end == "html")).count())
    };
    while pages() < 2 {
        assert!(gate.try_wait().unwrap().is_none(), "the gate has ended before it wrote its pages");
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    assert!(std::process::Command::new("kill").arg(gate.id().to_string()).status().unwrap().success());
    let ended = gate.wait_with_output().unwrap();
    assert_eq!(ended.status.code(), Some(1));
    assert_has(&read(&folder.join("red.json")), &["the search for a remedy was interrupted"]);
}

#[test]
#[ignore = "slow"]
fn tune_has_the_rule_for_newcomers_whenever_three_reads_can_outlast_the_watchdog() {
    let folder = folder("adviser-newcomer");
    for (options, has_rule) in [("--watchdog 30 --length 50s", true), ("--length 50s", false), ("--length 110s", true)]
    {
        let text =
            unwrapped(&run(&folder, &format!("tune --product lvm --storage iscsi --release 5.1.1 {options}"), 0));
        assert_eq!(text.contains("activate no volume until"), has_rule, "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_reset_behind_an_impossible_limit_still_gets_its_remedy() {
    let folder = files("hidden");
    for needless in ["controller-failover", "host-dies"] {
        std::fs::remove_file(folder.join(format!("lvm-conflict/{needless}.toml"))).unwrap();
    }
    let file = folder.join("lvm-conflict/storage-lost.toml");
    std::fs::write(&file, format!("{}max_downtime = '60s'\n", read(&file))).unwrap();
    let (text, remedy) = red(&folder, "lvm-conflict/storage-lost.toml");
    assert_eq!(values(&remedy, ["kill_command"]), ["true"], "{text}");
    assert_has(&text, &["This at least lessens the harm", "leaselab gate lvm-conflict/storage-lost.toml --set"]);
    assert!(!text.contains("is rare"), "{text}");
}
