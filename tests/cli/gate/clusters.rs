//! One remedy for all files about a cluster.

use crate::support::{assert_has, cases, json, read, run, unwrapped};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

fn files(test: &str) -> PathBuf {
    cases(&format!("cluster-{test}"), "cluster")
}

pub(super) fn edit(file: &Path, old: &str, new: &str) {
    let text = read(file);
    assert!(text.contains(old), "{text}");
    std::fs::write(file, text.replace(old, new)).unwrap();
}

/// Returns the output of a red gate, and its remedies.
fn red(folder: &Path, arguments: &str) -> (String, Vec<Value>) {
    let text = run(folder, &format!("gate {arguments} --json red.json --force"), 1);
    (text, json(&folder.join("red.json"))["remedies"].as_array().cloned().unwrap_or_default())
}

fn confirm(folder: &Path, remedy: &Value) {
    run(folder, remedy["confirm"].as_str().unwrap().strip_prefix("leaselab ").unwrap(), 0);
}

#[test]
#[ignore = "slow"]
fn more_retries_pass_both_files_and_each_output_says_so() {
    let folder = files("both");
    let (text, remedies) = red(&folder, "two-files --seeds 18..22 --junit g.xml --report pages");
    assert_eq!((remedies.len(), &remedies[0]["set"]), (1, &json!("no_path_retry=24")));
    confirm(&folder, &remedies[0]);
    for output in [&text, &read(&folder.join("g.xml")), &read(&folder.join("pages/index.html"))] {
        assert_has(output, &["escape sanlock", "passes both scenarios", "no_path_retry 24", "--set no_path_retry=24"]);
    }
    assert_eq!(text.lines().filter(|line| line.starts_with("failure  ")).count(), 1, "{text}");
    assert!(text.starts_with("RED") && !text.contains("io_timeout = 10"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_conflict_names_both_files_and_the_limit_that_must_give() {
    let folder = files("conflict");
    let paths = folder.join("two-files/paths.toml");
    edit(&paths, "240s", "170s");
    let (text, remedies) = red(&folder, "two-files --seeds 6");
    assert_has(&text, &["No safe setting that leaselab tried passes both scenarios. paths conflicts with array."]);
    let unmet = &remedies[0]["unmet"][0];
    assert_eq!([&unmet["scenario"], &unmet["conflicts_with"][0]], ["paths", "array"]);
    edit(&paths, "170s", &format!("{}s", unmet["needed_max_downtime_seconds"]));
    let settings = remedies[0]["set"].as_str().map_or(String::new(), |it| format!("--set {it}"));
    run(&folder, &format!("gate two-files --seeds 6 {settings}"), 0);
}

#[test]
#[ignore = "slow"]
fn a_file_with_a_cure_of_its_own_is_not_given_up_for_the_conflict_of_others() {
    let folder = files("bystander");
    run(&folder, "scenario new --product ovirt --storage iscsi -o leases/", 0);
    edit(&folder.join("leases/controller-failover.toml"), "90s", "110s");
    let (text, remedies) = red(&folder, "leases --quick");
    let unmet = remedies[0]["unmet"].as_array().unwrap().iter().map(|it| &it["scenario"]).collect::<Vec<_>>();
    assert_eq!(unmet, ["storage-lost"], "{text}");
    // The first cure of storage-lost also fails migration-in-outage, but another one passes both.
    assert_eq!(remedies[0]["unmet"][0]["conflicts_with"], json!(["controller-failover"]), "{text}");
    confirm(&folder, &remedies[0]);
}

#[test]
#[ignore = "slow"]
fn a_file_that_overrides_a_setting_of_the_remedy_is_named() {
    let folder = files("override");
    run(&folder, "scenario new --product libvirt --storage fc -o leases/", 0);
    edit(&folder.join("leases/host-dies.toml"), "[expect]", "[cluster]\nio_timeout = 9\n[expect]");
    assert_has(&red(&folder, "leases --seeds 4").0, &["into leases/cluster.toml. Also change io_timeout in host-dies"]);
}

#[test]
fn some_gates_search_no_remedy() {
    let folder = files("no-search");
    for arguments in ["west --fail-fast", "west --property I-UP"] {
        assert_eq!(red(&folder, &format!("{arguments} --seeds 1")).1, [] as [Value; 0], "{arguments}");
    }
}

#[test]
fn a_warning_stands_once_with_its_files() {
    let folder = files("warnings");
    let text = unwrapped(&run(&folder, "gate two-files --seeds 1 --set no_path_retry=33 --property I-EX", 0));
    assert_eq!(text.matches("I/O waits so long").count(), 1, "{text}");
    assert_has(&text, &["array, paths: Warning: I/O waits so long"]);
    let text = run(&folder, "gate two-files --seeds 1 --set no_path_retry=24", 0);
    assert!(!text.contains("To fail for such harm"), "{text}");
    // A longer io_timeout can spare the VMs an outage of all hosts.
    edit(&folder.join("two-files/paths.toml"), "host = \"A\"\n", "");
    edit(&folder.join("two-files/paths.toml"), "max_downtime = \"240s\"", "");
    let text = run(&folder, "gate two-files --seeds 1 --set no_path_retry=24", 0);
    assert!(text.contains("\npaths: To fail for such harm, add [\"kill\"]"), "{text}");
}

#[test]
#[ignore = "slow"]
fn equal_names_get_their_directories() {
    let folder = files("names");
    let (text, remedies) = red(&folder, "east west two-files/array.toml --seeds 2 --junit g.xml");
    assert_has(&text, &["west/outage FAILS", "east/outage 2 0", " array 2 0"]);
    assert_has(&read(&folder.join("g.xml")), &["name=\"east/outage\"", "name=\"west/outage\"", "name=\"array\""]);
    assert_eq!(remedies[0]["scenarios"], json!(["west/outage"]));
}

#[test]
#[ignore = "slow"]
fn files_of_equal_names_keep_their_traces_and_reports() {
    let folder = files("kept").join("below");
    std::fs::create_dir_all(folder.join("sub")).unwrap();
    let example = read(&crate::support::root().join("examples/three-faults.toml"));
    let names = ["my.toml", "../my.toml", "sub/my.toml"];
    for name in names {
        std::fs::write(folder.join(name), example.split("[expect]").next().unwrap()).unwrap();
    }
    for (command, kept) in [("simulate --seed 28", "runs"), ("check", "searches")] {
        run(&folder, &format!("{command} {} --trace {kept} --report {kept}", names.join(" ")), 1);
        let count = |extension: &str| {
            let files = folder.join(kept).read_dir().unwrap().map(|it| it.unwrap().file_name().into_string().unwrap());
            files.filter(|name| name.contains("my-") && !name.starts_with('.') && name.ends_with(extension)).count()
        };
        assert_eq!((count(".trace"), count(".html")), (3, 3), "{command}");
    }
}

#[test]
#[ignore = "slow"]
fn a_plain_file_does_not_join_two_clusters() {
    let folder = files("apart");
    for name in ["one", "two"] {
        run(&folder, &format!("scenario new --product libvirt --storage fc -o {name}/"), 0);
    }
    std::fs::write(folder.join("a.toml"), run(&folder, "scenario show one/controller-failover.toml", 0)).unwrap();
    let sizes =
        |remedies: Vec<Value>| remedies.iter().map(|it| it["scenarios"].as_array().unwrap().len()).collect::<Vec<_>>();
    assert_eq!(sizes(red(&folder, "a.toml one two --seeds 4").1), [1, 4, 4]);
    let (text, remedies) = red(&folder, "a.toml one --seeds 4 --set io_timeout=11,kill_grace=30");
    assert_has(&text, &["They also need kill_grace=30 from --set."]);
    assert_eq!(sizes(remedies), [5]);
}

#[test]
#[ignore = "slow"]
fn a_long_io_timeout_for_sanlock_5_comes_with_its_watchdog_timeout() {
    let folder = files("newcomer");
    edit(&folder.join("west/outage.toml"), "sanlock_3_8_5", "sanlock_5_1");
    edit(&folder.join("west/outage.toml"), "\"90s\"", "\"190s\"");
    let (text, remedies) = red(&folder, "west --seeds 4");
    assert_has(&text, &["`watchdog_fire_timeout = 100`"]);
    assert_has(&remedies[0]["rollout"]["steps"].to_string(), &["watchdog_fire_timeout = 100", "timeout of 100 s"]);
    let tuned = run(&folder, "tune --length 190s --product ovirt --storage iscsi --release 5.1.1", 1);
    assert_has(&unwrapped(&tuned), &["`--watchdog 100`"]);
    confirm(&folder, &remedies[0]);
}

/// Writes a cluster of oVirt on iSCSI with these files, each of which includes it.
fn ovirt_with(test: &str, files: &[(&str, &str)]) -> PathBuf {
    let folder = crate::support::folder(&format!("cluster-{test}"));
    run(&folder, "scenario new --product ovirt --storage iscsi -o all/", 0);
    std::fs::create_dir(folder.join("own")).unwrap();
    std::fs::copy(folder.join("all/cluster.toml"), folder.join("own/cluster.toml")).unwrap();
    for (name, text) in files {
        std::fs::write(folder.join(format!("own/{name}.toml")), format!("include = 'cluster.toml'\n{text}\n")).unwrap();
    }
    folder
}

#[test]
#[ignore = "slow"]
fn no_remedy_adds_a_hazard_to_a_file_that_fails_anyway() {
    let long = "event = [{ at = '180s..240s', do = 'cut', lasts = '220s' }]\nexpect.never = ['kill', 'reset']";
    let lost = "run.profile = 'sanlock_5_1'\nevent = [{ at = '200s', host = 'node1', do = 'power-loss' }";
    // One breaks its limit. The other has an event that never happens.
    for (test, rest) in [
        ("hazard", "]\nexpect.max_downtime = '10s'"),
        ("untested", ", { at = '250s', host = 'node1', do = 'kill-daemon' }]"),
    ] {
        let folder = ovirt_with(test, &[("long", long), ("upgraded", &format!("{lost}{rest}"))]);
        let (text, remedies) = red(&folder, "own --quick --seeds 4");
        assert_eq!(remedies[0]["set"], Value::Null, "{text}");
        assert_has(
            &text,
            &["long conflicts with upgraded", "unsafe for upgraded: a host that joins can take the lease"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn no_remedy_trades_downtime_for_a_split_brain() {
    let power = "event = [{ at = '201s', do = 'power-loss', lasts = '30s' }]\nexpect.max_downtime = '150s'";
    let restart = "event = [{ at = '100s', host = 'node1', do = 'kill-daemon', lasts = '1s' }, \
                   { at = '130s', host = 'node2', do = 'start-vm', vm = 'vm1' }]";
    // A reset ends the runs of the first before their split brain. The second is green, and outvoted.
    let limited = format!("{restart}\nexpect.never = ['reset']");
    let clusters = [
        vec![("power", power), ("restart", &*limited)],
        vec![("power", power), ("power-again", power), ("restart", restart)],
    ];
    for (index, files) in clusters.iter().enumerate().take(crate::support::depth(1, 2)) {
        let folder = ovirt_with(&format!("trade-{index}"), files);
        edit(&folder.join("own/cluster.toml"), "our_host_name = true", "our_host_name = false");
        let (text, remedies) = red(&folder, "own --quick --seeds 1");
        assert!(!remedies[0]["set"].to_string().contains("our_host_name"), "{text}");
        assert_has(&text, &["conflicts with restart"]);
    }
}

#[test]
#[ignore = "slow"]
fn files_that_each_forbid_another_cure_conflict_only_together() {
    let power = "event = [{ at = '201s', do = 'power-loss', lasts = '30s' }]\nexpect.max_downtime = '170s'";
    // One would get kills from a shorter io_timeout, and the other a split brain from our_host_name.
    let outage = "event = [{ at = '180s..240s', do = 'cut', lasts = '35s' }]";
    let restart = "event = [{ at = '100s', host = 'node1', do = 'kill-daemon', lasts = '1s' }, \
                   { at = '130s', host = 'node2', do = 'start-vm', vm = 'vm1' }]";
    let folder = ovirt_with("together", &[("power", power), ("outage", outage), ("restart", restart)]);
    edit(&folder.join("own/cluster.toml"), "our_host_name = true", "our_host_name = false");
    let (text, remedies) = red(&folder, "own --quick --seeds 4");
    assert_has(&text, &["power conflicts with outage and restart together."]);
    assert_eq!(remedies[0]["unmet"][0]["only_together"], true);
    for other in ["outage", "restart"] {
        let [file, hidden] = ["toml", "off"].map(|end| folder.join(format!("own/{other}.{end}")));
        std::fs::rename(&file, &hidden).unwrap();
        let (text, remedies) = red(&folder, "own --quick --seeds 4");
        assert_eq!(remedies[0]["unmet"], json!([]), "{text}");
        confirm(&folder, &remedies[0]);
        std::fs::rename(&hidden, &file).unwrap();
    }
    // With the longest of these power losses, no setting passes the file even alone.
    edit(&folder.join("own/power.toml"), "'30s'", "'30s..200s'");
    edit(&folder.join("own/power.toml"), "170s", "230s");
    let (text, remedies) = red(&folder, "own --quick --seeds 4");
    assert_eq!(remedies[0]["unmet"][0]["conflicts_with"], json!([]), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_split_brain_in_any_run_of_the_gate_forbids_a_remedy() {
    let power = "event = [{ at = '201s', do = 'power-loss', lasts = '30s' }]\nexpect.max_downtime = '150s'";
    // With our_host_name, no plain run before the seed 18 has a split brain, but the moved run 6 has.
    let restart = "event = [{ at = '100s', host = 'node1', do = 'kill-daemon', lasts = '1s' }, \
                   { at = '215s..330s', host = 'node2', do = 'start-vm', vm = 'vm1' }]\nexpect.never = ['reset']";
    let folder = ovirt_with("late-seed", &[("power", power), ("restart", restart)]);
    edit(&folder.join("own/cluster.toml"), "our_host_name = true", "our_host_name = false");
    let (text, remedies) = red(&folder, "own --quick --seeds 4");
    assert!(!remedies[0]["set"].to_string().contains("our_host_name"), "{text}");
    assert_has(&text, &["conflicts with restart"]);
}

#[test]
#[ignore = "slow"]
fn a_split_brain_behind_a_lesser_violation_is_not_blamed_on_counting_them() {
    let folder = crate::support::folder("cluster-counting");
    let cluster = "run = { profile = 'sanlock_3_8_5', duration = '250s', heal = false }\ncluster.hosts = 2\n\
                   workload = { processes = 1, hold = '0s..3s', idle = '0s..1s', retry = '100ms..2s' }\n";
    let late_write = |earliest: u32| {
        format!(
            "include = 'cluster.toml'\nevent = [{{ after = 'grant', of = 'A', nth = 2, host = 'A', do = 'io', \
             io = 'write', area = 'leader', effect = '{earliest}s..60s', answer = '60s..65s' }}]\n"
        )
    };
    let stale = late_write(21) + "faults.stale-read = { one_in = 2500 }\nexpect.beyond = true\n";
    for (name, text) in [("cluster.toml", cluster), ("a.toml", &stale), ("b.toml", &late_write(20))] {
        std::fs::write(folder.join(name), text).unwrap();
    }
    let (text, remedies) = red(&folder, "a.toml b.toml --quick --seeds 30");
    assert_eq!(remedies[0]["set"], "lesser_violations=count", "{text}");
}
