//! Tests that files from earlier releases can still be opened, and have the same results: scenarios, directories of
//! clusters, state spaces, traces, pages, parts of campaigns, estimates, records of emulated hosts, and images of lease
//! disks. `flags.tsv` has a call with the files of a gate.

use super::calls::{STORED, breaks, call, kept};
use super::keys::{changes, keys_of};
use crate::support::{SANLOCK, depth, folder, sample, sanlock_is_installed, unwrapped};
use harness::internal::input::selection::load_file;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

/// For each scenario, the command, its exit status, and the result.
const STORIES: [(&str, i32, &str); 69] = [
    ("simulate every-key.toml --seed 1", 3, "not exercised"),
    ("simulate daemon-killed.toml", 0, "holds"),
    ("simulate daemon-killed.toml --profile sanlock_3_8_5", 0, "violated I-EX"),
    ("simulate imported.toml --seeds 0..5", 0, "holds"),
    ("simulate large-sectors.toml --seeds 0..5", 0, "holds"),
    ("simulate virtual-machine.toml --seeds 0..5", 0, "holds"),
    ("simulate wrongly-expected.toml --profile sanlock_3_8_5", 1, "violated I-EX"),
    ("check world-ballots.toml", 0, "violated I-AGREE"),
    ("check world-host-ids.toml", 0, "violated I-GEN"),
    ("check world-leases.toml", 0, "holds"),
    ("check world-machines.toml", 0, "holds"),
    ("check world-cluster.toml", 0, "violated I-IMAGE"),
    ("simulate pool.toml --seeds 0..5", 0, "holds"),
    ("simulate pool.toml --profile without_leases", 0, "violated I-SPM"),
    ("simulate hosted-engine.toml --seeds 0..5", 0, "holds"),
    ("simulate incident.toml --seeds 0..3", 0, "holds"),
    ("check world-pool.toml", 0, "holds"),
    ("check world-pool.toml --profile without_leases", 0, "violated I-SPM"),
    ("simulate new-lease.toml --seeds 2", 0, "holds"),
    ("simulate new-vm.toml --seeds 2", 0, "holds"),
    ("simulate new-cluster.toml --seeds 2", 0, "holds"),
    ("simulate new-lvm.toml --seeds 2", 0, "holds"),
    ("simulate caw.toml --seeds 2", 0, "holds"),
    ("simulate upgrade.toml --seeds 2", 0, "holds"),
    ("simulate dead-mark.toml --seeds 2", 0, "holds"),
    ("simulate lvm-fenced.toml --seeds 2", 0, "holds"),
    ("simulate incident-outage.toml --seeds 2", 0, "holds"),
    ("simulate drawn.toml --seeds 2", 3, "not exercised"),
    ("simulate drawn-5.toml --seeds 2", 3, "not exercised"),
    ("simulate drawn-shrunk.toml", 0, "violated I-EX"),
    ("check world-lvm.toml", 0, "holds"),
    ("simulate tuned-outage.toml --seed 0", 0, "holds"),
    // 0.4.0 said "holds", although the volume whose downtime the file limits is never active.
    ("simulate lvm-release.toml --seed 0", 3, "not exercised"),
    ("simulate recipe-controller-failover.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-endless-queue.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-host-dies.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-lvm-controller-failover.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-lvm-paths-lost.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-lvm-watchdog-off.toml --seed 0", 1, "violated I-EX"),
    ("simulate recipe-management-network-lost.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-migration-in-outage.toml --seed 0", 1, "violated I-UP"),
    ("simulate recipe-package-upgrade.toml --seed 0", 1, "violated I-LV"),
    ("simulate recipe-wrong-confirmation.toml --seed 0", 1, "violated I-ONE"),
    ("simulate nfs-4.toml --seed 0", 0, "holds"),
    ("simulate recipe-incus-healing.toml --seed 0", 1, "violated I-LV"),
    ("simulate recipe-lvm-rolling-reboot.toml --seed 0", 1, "violated I-UP"),
    ("simulate site-libvirt.toml --seed 0", 0, "holds"),
    ("simulate site-lvm.toml --seed 0", 0, "holds"),
    ("simulate site-ovirt-hosted.toml --seed 0", 0, "holds"),
    ("simulate site-ovirt.toml --seed 0", 0, "holds"),
    ("simulate tuned-site.toml --seed 0", 0, "holds"),
    ("check world-contender.toml", 0, "holds"),
    ("simulate hard-mount.toml --seed 0", 0, "holds"),
    ("simulate waits-until-listed.toml --profile sanlock_5_1 --seed 0", 0, "holds"),
    ("check world-contender.toml --profile sanlock_5_1", 0, "violated I-EX"),
    ("simulate nfs-servers.toml --seed 0", 0, "holds"),
    ("simulate imported-served.toml --seed 0", 0, "holds"),
    ("check world-errors.toml", 0, "holds"),
    ("check world-walks.toml", 0, "undecided"),
    ("simulate accepted-harm.toml --seeds 2", 0, "violated I-UP"),
    ("simulate accepted-causes.toml --seed 28", 0, "violated I-EX"),
    ("simulate virtual-machine.toml --profile without_leases --seed 1", 0, "holds"),
    // Up to 0.7.0 this exited 0, although the file accepts only I-IMAGE.
    ("check world-cluster.toml --profile without_leases", 1, "violated I-ONE"),
    ("simulate lesser-counted.toml --seed 51", 0, "holds"),
    ("simulate lesser-counted.toml --seed 51 --set lesser_violations=fail", 1, "violated I-ANS"),
    ("simulate blocked-lease.toml --seed 0", 0, "holds"),
    ("simulate failed-dump.toml --seed 0", 1, "violated I-ONE"),
    ("simulate failed-dump.toml --seed 0 --profile hardened", 0, "holds"),
    ("simulate libvirt-dead-host.toml --seed 0", 0, "holds"),
];

/// The option that spares the quick tests the search for a failure's cause, where they read only the JSON.
fn quiet() -> &'static str {
    depth("--quiet", "")
}

fn json(path: &Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).expect("it was written")).expect("it is JSON")
}

#[test]
#[ignore = "slow"]
fn stories_come_to_the_same() {
    let all = folder("released-stories");
    let broken = breaks(&Vec::from_iter(sample(STORIES, 6)), |index, (words, status, verdict)| {
        let own = all.join(index.to_string());
        STORED.give(words, &own);
        let done = call(&format!("{words} --json result.json {}", quiet()), &own);
        if done.status == 2 {
            return vec![format!("{words}: {}", done.last_word())];
        }
        let result = &json(&own.join("result.json"))["results"][0];
        let property = result["property"].as_str().unwrap_or_default();
        let found = format!("{} {property}", result["verdict"].as_str().unwrap_or_default());
        let held = (done.status, found.trim()) == (*status, *verdict);
        if held {
            Vec::new()
        } else {
            vec![format!("{words}: expected {verdict} ({status}), found {found} ({})", done.status)]
        }
    });
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// The directories that `scenario new` and `scenario import` have written, each with the number of its failures.
const CLUSTERS: [(&str, usize); 5] =
    [("ovirt-iscsi", 5), ("libvirt-nfs", 3), ("lvm-iscsi", 3), ("ovirt-hosted-nfs", 5), ("imported-cluster", 3)];

/// Their verdicts depend on the simulated delays of multipath and NFS, so a run may pass or fail.
#[test]
fn directories_of_clusters_open() {
    let all = folder("released-clusters");
    for (cluster, count) in CLUSTERS {
        STORED.give(cluster, &all);
        let names = STORED.names().filter_map(|name| name.strip_prefix(cluster)?.strip_prefix('/'));
        let failures = names.filter_map(|name| name.strip_suffix(".toml")).filter(|name| *name != "cluster");
        let failures = failures.collect::<BTreeSet<_>>();
        assert_eq!(failures.len(), count, "{cluster}");

        let shared = std::fs::read_to_string(all.join(cluster).join("cluster.toml")).expect("it is there");
        let shared = shared.parse::<toml::Table>().expect("it is TOML");
        for failure in &failures {
            let file = format!("{cluster}/{failure}.toml");
            let scenario = load_file(&all.join(&file)).unwrap_or_else(|why| panic!("{why}"));
            let unused = scenarios::unused(&scenario);
            assert!(unused.iter().all(|key| !key.is_demand), "{file}: {unused:?}");
            let merged = scenario.text.parse::<toml::Table>().expect("it is TOML");
            for table in ["cluster", "host", "storage"] {
                assert_eq!(merged.get(table), shared.get(table), "{file}: {table}");
            }
        }

        // A gate takes `cluster.toml` for no scenario. With `--fail-fast` it searches no remedy.
        let done = call(&format!("gate {cluster} --quick --seeds 1 --fail-fast -q --json {cluster}.json"), &all);
        assert!([0, 1].contains(&done.status), "{cluster}: {}", done.last_word());
        let gate = json(&all.join(format!("{cluster}.json")));
        let self_tests = gate["self_tests"].as_u64().expect("it is a number") as usize;
        let results = &gate["results"].as_array().expect("it is a list")[self_tests..];
        let gated = results.iter().filter_map(|result| result["scenario"].as_str());
        assert_eq!(gated.collect::<BTreeSet<_>>(), failures, "{cluster}");
    }
}

/// The only stored trace of the real sanlock.
const OF_REAL_DAEMON: &str = "real-daemon.trace";

/// Gives a trace, or a page that contains one, to each command that reads traces. Returns the failures.
fn open_trace(name: &str, options: &str, folder: &Path) -> Vec<String> {
    STORED.give(name, folder);
    let verdict = if name == "other-verdict.trace" { [1, 1] } else { [0, 0] };
    let host = if ["harm.trace", "vm-disk.trace", "recipe-incus-healing.html"].contains(&name) { "node1" } else { "A" };
    let calls = [
        (format!("replay {name} {options}"), verdict),
        // A changed engine may do the same in another order. A strict replay reports that.
        (format!("replay {name} --strict {options}"), [0, 1]),
        (format!("replay {name} --at 0 {options}"), [0, 1]),
        (format!("status {name} --host {host} --at 0 {options}"), [0, 1]),
        (format!("report {name} -o {name}.html {options}"), [0, 1]),
    ];
    let failed = calls.into_iter().filter_map(|(words, statuses)| {
        let done = call(&words, folder);
        let told = || format!("{words}: exit status {}: {}", done.status, done.last_word());
        (!statuses.contains(&done.status)).then(told)
    });
    failed.collect()
}

#[test]
fn traces_replay() {
    let all = folder("released-traces");
    let traces = STORED.names().filter(|name| name.ends_with(".trace") && *name != OF_REAL_DAEMON).collect::<Vec<_>>();
    assert!(traces.len() > 8);
    // The HTML reports of these need no long search for a cause.
    let quick = vec!["caw.trace", "virtual-machine.trace", "write-twice.trace"];
    let broken = breaks(&depth(quick, traces), |_, name| open_trace(name, "", &all));
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// A trace lacks the code of a user's invariant, so only a gate with an invariant of that name can judge it.
#[test]
fn the_trace_of_an_own_invariant_is_still_a_regression_test() {
    let (here, name) = (folder("released-own-invariant"), "version below 3");
    for file in ["own-invariant.trace", "own-invariant-shrunk.trace"] {
        STORED.give(file, &here);
        let gate = harness::Gate::new([here.join(file)]);
        let report =
            gate.invariant(name, |view| view.leader("R1").is_none_or(|it| it.version < 3)).run().expect("it opens");
        let is_found = report.results().iter().any(|result| result.property.as_deref() == Some(name));
        assert!(is_found && !report.is_green(), "{file}: {report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_trace_replays_with_sanlock() {
    if sanlock_is_installed() {
        let broken = open_trace(OF_REAL_DAEMON, &format!("--sanlock {SANLOCK}"), &folder("released-traces-real"));
        assert!(broken.is_empty(), "{}", broken.join("\n"));
    }
}

#[test]
#[ignore = "slow"]
fn a_page_gives_its_trace_and_its_scenario() {
    let here = &folder("released-page");
    for name in ["few-hosts", "recipe-incus-healing"] {
        let page = format!("{name}.html");
        let broken = open_trace(&page, "", here);
        assert!(broken.is_empty(), "{}", broken.join("\n"));
        assert_eq!(call(&format!("scenario show {page}"), here).out.as_bytes(), STORED.bytes(&format!("{name}.toml")));
    }
}

/// Only QEMU could write a new record, so this test reads stored ones, and writes them again.
#[test]
fn records_of_emulated_hosts_keep_their_keys_and_values() {
    for name in
        ["adoption-by-option.json", "daemon-crash.19.json", "lvm-changes-at-once.json", "outage-90-s-default.json"]
    {
        let stored: Value = serde_json::from_slice(STORED.bytes(name)).expect("it is JSON");
        let record: cluster::Record = serde_json::from_value(stored.clone()).expect(name);
        let written = serde_json::to_value(record).expect("it has only texts and numbers");
        let mut found = changes(&keys_of([&stored]), &keys_of([&written]));
        differences(&stored, &written, "", &mut found);
        assert!(found.is_empty(), "{name}:\n{}", found.join("\n"));
    }
}

/// Collects the differences between two values. Sentences may have changed, and another test checks which keys are
/// written.
fn differences(before: &Value, now: &Value, path: &str, found: &mut Vec<String>) {
    match (before, now) {
        (Value::Object(before), Value::Object(now)) => {
            for (key, value) in before.iter().filter(|(key, _)| !["why", "warnings"].contains(&key.as_str())) {
                if let Some(other) = now.get(key) {
                    differences(value, other, &format!("{path}.{key}"), found);
                }
            }
        }
        (Value::Array(before), Value::Array(now)) if before.len() == now.len() => {
            for (index, (one, other)) in before.iter().zip(now).enumerate() {
                differences(one, other, &format!("{path}[{index}]"), found);
            }
        }
        _ if before != now => found.push(format!("{path}: expected {before}, found {now}")),
        _ => {}
    }
}

#[test]
fn parts_of_campaigns_are_merged_to_the_same_sums() {
    let all = folder("released-parts");
    let kinds =
        ["", "storm-", "pool-", "generated-", "guided-", "lvm-", "timed-", "tested-", "writes-", "counted-", "relied-"];
    for kind in kinds {
        let words = format!("merge {kind}part1.json {kind}part2.json --json result.json");
        STORED.give(&words, &all);
        let done = call(&words, &all);
        assert_ne!(done.status, 2, "{words}: {}", done.last_word());
        let whole = format!("{kind}merged.json");
        STORED.give(&whole, &all);
        let mut found = Vec::new();
        differences(&json(&all.join(&whole)), &json(&all.join("result.json")), "", &mut found);
        assert!(found.is_empty(), "{words}:\n{}", found.join("\n"));
    }
}

#[test]
fn stored_commands_lead_to_their_violations() {
    let all = folder("released-again");
    STORED.give("estimate.json guided-part1.json guided-part2.json", &all);
    let estimate = json(&all.join("estimate.json"));
    let merged = call("merge guided-part1.json guided-part2.json", &all).out;
    for again in [estimate["estimates"][0]["again"].as_str(), merged.lines().find_map(|it| it.strip_prefix("Again: "))]
    {
        let words = again.and_then(|command| command.strip_prefix("leaselab ")).expect("there is a command");
        let done = call(&format!("{words} --json result.json {}", quiet()), &all);
        assert_eq!(done.status, 0, "{words}: {}", done.last_word());
        assert_eq!(json(&all.join("result.json"))["results"][0]["property"], "I-EX", "{words}");
    }
}

#[test]
fn images_show_the_same_leases() {
    let all = folder("released-images");
    let shown = std::fs::read_to_string(kept().join("stored/images/shown.txt")).expect("it is there");
    let blocks = shown.strip_prefix("$ ").expect("it begins with a command").split("\n$ ").collect::<Vec<_>>();
    assert!(blocks.len() > 3);
    for block in blocks {
        let (words, expected) = block.split_once('\n').expect("something was shown");
        STORED.give(words, &all);
        assert_eq!(call(words, &all).out.trim_end(), expected.trim_end(), "{words}");
    }
    for (words, status) in [
        ("doctor used.img", 0),
        ("doctor domain", 0),
        ("doctor caw.img", 0),
        ("doctor no-timeout.img", 0),
        ("doctor upgraded.img", 0),
        ("scenario import --from-image caw.img", 0),
        ("doctor damaged.img", 1),
        ("scenario import --from-image used.img", 0),
    ] {
        STORED.give(words, &all);
        let done = call(words, &all);
        assert_eq!(done.status, status, "{words}: {}", done.last_word());
    }
}

#[test]
fn merged_parts_without_their_options_say_what_is_unknown() {
    let (own, merge) = (folder("released-unknown-options"), "merge part1.json part2.json");
    let is_warned = || unwrapped(&call(merge, &own).out).contains("do not record --property");
    STORED.give(merge, &own);
    assert!(is_warned());
    assert!(!call(&format!("{merge} --json merged.json"), &own).out.contains("No invariant was violated"));
    assert_eq!(json(&own.join("merged.json"))["options_unknown"], true);
    for part in 1..=2 {
        let done = call(&format!("simulate power-loss --seeds 0..16 -q --shard {part}/2 --json part{part}.json"), &own);
        assert_eq!(done.status, 0, "{}", done.last_word());
    }
    assert!(!is_warned());
}
