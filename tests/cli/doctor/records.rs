//! Compares what `doctor` says about the outputs at the end of each recorded run of the cluster with what happened in
//! that run. The expectations come from the record and from the hosts' sanlock.log.

use crate::explain::messages::answer;
use crate::support::{folder, json, leaselab_in, printed, read, root, sample, shell, stdout};
use serde_json::Value;
use std::path::{Path, PathBuf};

const OF_TWO_USERS: [&str; 5] =
    ["two-writers", "two-owners", "two-copies", "active-without-lock", "volume-unprotected"];
const OF_A_LOSS: [&str; 5] = ["lockspace-lost", "lease-lost", "lease-corrupt", "watchdog-failed", "lvm-kill"];
/// Runs that end without two users and without lost locks, but with something else to report.
const UNWELL: &[(&str, &str)] = &[
    ("debian-12/sanlock-crash-operator-restarts", "lockspace-joining"),
    ("lvm-2.03.42/lvm-fenced-without-a-key", "host-never-expires"),
    ("lvm-2.03.42/lvm-same-host-id-classic", "one-host-id-twice"),
    ("unstable/caw-daemon-crash", "daemon-started-again"),
    ("unstable/lvm-daemon-restart", "lock-without-volume"),
];
/// The quick tests take these beside their sample: lost locks with fresh renewals, a reset, and a join under way.
const PINNED: [&str; 3] =
    ["debian-12/sanlock-crash-operator-restarts", "debian-12/outage-75-s-default", "debian-12/lvm-storage-lost"];

fn records() -> PathBuf {
    root().join("real/cluster/records")
}

/// Unpacks the outputs of a run into a new folder.
pub(crate) fn unpacked(name: &str, into: &str) -> PathBuf {
    let here = folder(into);
    // A minimal Debian has no xz.
    let packed = std::fs::File::open(records().join(format!("{name}.tar.xz"))).expect("it is recorded");
    let mut archive = std::fs::File::create(here.join("outputs.tar")).expect("it can be written");
    std::io::copy(&mut lzma_rust2::XzReader::new(std::io::BufReader::new(packed), true), &mut archive)
        .expect("it is packed");
    assert!(shell(&here, "tar xf outputs.tar && rm outputs.tar").status.success());
    here
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Locks {
    Kept,
    Lost,
    Regained,
}

/// Returns what has become of a host's locks. sanlock lists the hosts of a lockspace when it has joined.
fn locks(here: &Path, host: &str) -> Locks {
    let (mut locks, mut has_asked) = (Locks::Kept, false);
    for line in read(&here.join(host).join(format!("{host}.sanlock.log"))).lines() {
        if line.contains("check_our_lease corrupt") || line.contains("check_our_lease failed") && !line.ends_with(')') {
            (locks, has_asked) = (Locks::Lost, false);
        }
        match line.split(' ').skip(5).collect::<Vec<_>>()[..] {
            ["lockspace", _] => has_asked = true,
            ["host", _, _, _, _] if locks == Locks::Lost && has_asked => locks = Locks::Regained,
            _ => {}
        }
    }
    // With compare-and-write, a join is complete before the hosts are listed.
    if locks == Locks::Lost && has_asked {
        let is_joined = |line: &str| line.starts_with("s ") && !line.ends_with(" ADD") && !line.ends_with(" REM");
        if read(&here.join(host).join(format!("{host}.status"))).lines().any(is_joined) {
            return Locks::Regained;
        }
    }
    locks
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns how many hosts use a lease or a volume at the end, and how many of them still write.
fn users_and_writers(subject: &Value) -> (usize, usize) {
    let users = list(&subject["uses"]).iter().filter(|user| user["until"].is_null()).collect::<Vec<_>>();
    let last_writes = users.iter().filter_map(|user| list(&user["writes"]).last()?[1].as_u64()).collect::<Vec<_>>();
    let end = last_writes.iter().copied().max().unwrap_or(0);
    (users.len(), last_writes.iter().filter(|last| **last + 10 >= end).count())
}

fn check_run(name: &str) {
    let (here, record) = (unpacked(name, "doctor-records"), json(&records().join(format!("{name}.json"))));
    let hosts = ["A", "B", "C", "D", "node1", "node2", "node3"]
        .into_iter()
        .filter(|host| here.join(host).is_dir())
        .collect::<Vec<_>>();
    let output = leaselab_in(&here, &format!("doctor {} --json", hosts.join(" ")));
    let report: Value =
        serde_json::from_str(&stdout(&output)).unwrap_or_else(|_| panic!("{name}: {}", printed(&output)));
    let findings = list(&report["findings"]);
    let is_of = |finding: &Value, kinds: &[&str]| kinds.iter().any(|kind| finding["kind"] == *kind);
    // A further note counts as much as the finding that it is a part of.
    let is_wrong = |finding: &Value| {
        let is_whole = |other: &&Value| other["kind"] == finding["part_of"] && other["place"] == finding["place"];
        findings.iter().find(is_whole).unwrap_or(finding)["weight"] == "wrong"
    };
    let alarms = findings.iter().filter(|finding| finding["weight"] != "note").collect::<Vec<_>>();

    let mut has_lost_locks = false;
    for (number, host) in (1..).zip(&hosts) {
        let is_here = |finding: &&Value| {
            let place = finding["place"].as_str().expect("a text");
            let is_only_status = !place.contains(" on ") && !place.contains('/');
            place.starts_with(&format!("{host}/")) || place.ends_with(&format!("host{number}")) || is_only_status
        };
        let losses = findings.iter().filter(is_here).filter(|finding| is_of(finding, &OF_A_LOSS)).collect::<Vec<_>>();
        let locks = locks(&here, host);
        assert_eq!(losses.iter().any(|loss| is_wrong(loss)), locks == Locks::Lost, "{name} {host}: {alarms:#?}");
        let is_told = losses.iter().any(|loss| loss["json_only"] != true);
        assert!(locks != Locks::Regained || is_told, "{name} {host}: {findings:#?}");
        let is_observed = list(&record["observation"]["lost"]).iter().any(|loss| loss["host"] == *host);
        assert!(!is_observed || locks != Locks::Kept, "{name} {host}: its log lacks the observed loss");
        has_lost_locks |= locks == Locks::Lost;
    }

    let counts = list(&record["observation"]["subjects"]).iter().map(users_and_writers);
    let (users, writers) = counts.max().unwrap_or_default();
    let of_two = alarms.iter().filter(|finding| is_of(finding, &OF_TWO_USERS)).collect::<Vec<_>>();
    // No output shows a program that has outlived its daemon, but wdmd logs the end of that daemon.
    let has_crashed = alarms.iter().any(|finding| finding["kind"] == "watchdog-client-dead");
    assert!(of_two.is_empty() == (users < 2) || users > 1 && has_crashed, "{name}: {alarms:#?}");
    assert!(writers < 2 || has_crashed || of_two.iter().any(|finding| is_wrong(finding)), "{name}: {alarms:#?}");
    if users < 2 && !has_lost_locks {
        let expected = UNWELL.iter().find(|(run, _)| *run == name).map(|(_, kind)| *kind);
        // A dangerous io_timeout is wrong even if this run has met no harm.
        let mut kinds = alarms.iter().filter_map(|finding| finding["kind"].as_str());
        assert_eq!(kinds.find(|kind| *kind != "owner_io_timeout"), expected, "{name}: {alarms:#?}");
        assert_eq!(output.status.success(), alarms.is_empty(), "{name}");
    }
}

fn names_of_runs() -> Vec<String> {
    let all = printed(&shell(&records(), "ls */*.tar.xz"));
    let names = all.lines().filter_map(|line| line.strip_suffix(".tar.xz")).map(str::to_owned).collect::<Vec<_>>();
    assert!(names.len() > 70, "{all}");
    names
}

#[test]
#[ignore = "slow"]
fn doctor_agrees_with_the_end_of_each_recorded_run() {
    let names = names_of_runs();
    for name in sample(names.iter().map(String::as_str).filter(|name| !PINNED.contains(name)), 14).chain(PINNED) {
        check_run(name);
    }
}

/// The hosts of an aimed trial log sanlock's debug messages, too.
#[test]
#[ignore = "slow"]
fn each_line_that_sanlock_has_logged_in_a_recorded_run_is_known() {
    let mut unknown = Vec::new();
    for name in sample(names_of_runs(), 14).chain(["debian-12/failover-by-hand".to_owned()]) {
        let answer = answer(&stdout(&shell(&unpacked(&name, "doctor-recorded-lines"), "cat */*.sanlock.log")));
        assert!(!answer.explanations.is_empty(), "{name}");
        let half_known = answer.explanations.into_iter().filter(|message| message.id == "unknown-ending");
        for line in half_known.map(|message| message.line).chain(answer.unknown.first) {
            unknown.push(format!("{name}: {line}"));
        }
    }
    assert!(unknown.is_empty(), "{unknown:#?}");
}
