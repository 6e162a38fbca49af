//! Tests what `what-if`, `tune`, `doctor` and `scenario import` say about the kinds of lease of sanlock 5.

use crate::support::{folder, leaselab_in, printed, read, root};
use serde_json::Value;
use std::path::Path;

/// Runs a command that writes `out.json`, and returns that file.
fn json_of(folder: &Path, command: &str) -> Value {
    let output = leaselab_in(folder, &format!("{command} --json out.json"));
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    serde_json::from_str(&read(&folder.join("out.json"))).expect("it is JSON")
}

/// Returns the kinds of `doctor`'s findings about a status, each with its sentence.
fn findings(name: &str, status: &str, flags: &str) -> Vec<(String, String)> {
    let folder = folder(&format!("kinds-{name}"));
    std::fs::write(folder.join("status"), status).expect("it can be written");
    let output = leaselab_in(&folder, &format!("doctor status --json {flags}"));
    let report: Value = serde_json::from_slice(&output.stdout).expect("it is JSON");
    let text = |value: &Value| value.as_str().expect("it is a text").to_owned();
    report["findings"].as_array().expect("a list").iter().map(|it| (text(&it["kind"]), text(&it["what"]))).collect()
}

/// Returns a `status -D` with this release, and these keys of its lockspace.
fn status(release: &str, keys: &str) -> String {
    let keys = keys.split(' ').map(|key| format!("    {key}\n")).collect::<String>();
    format!("daemon node1\n    use_watchdog=1\n    version_str={release}\ns LS:1:/dev/sdb:0\n{keys}")
}

#[test]
fn what_if_runs_each_kind_under_one_profile_and_names_its_weak_points() {
    let folder = folder("kinds-what-if");
    let found = json_of(&folder, "what-if vm-power-loss --set leases=classic --set leases=caw --seeds 5");
    assert_eq!(found["profile"], "sanlock_5_1");
    let notes = found["kinds_of_lease"].to_string();
    assert!(notes.contains("caw_join") && notes.contains("own_vote") && !notes.contains("sharer_expiry"), "{notes}");
    let old = json_of(&folder, "what-if vm-power-loss --set io_timeout=20 --seeds 2");
    assert!(old.get("kinds_of_lease").is_none() && old["columns"][0].get("needs_fencing").is_none(), "{old}");
    let refused = leaselab_in(&folder, "what-if vm-power-loss --set leases=caw --profile sanlock_3_8_5");
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
}

#[test]
fn what_if_never_recommends_to_give_up_the_timeout() {
    let folder = folder("kinds-timeout");
    let outage = json_of(&folder, "what-if vm-storage-loss --set timeout=false,watchdog=false --seeds 20");
    assert_eq!(outage["columns"][1]["lost_leases"]["value"], 0.0);
    assert_ne!(outage["best"], outage["columns"][1]["settings"]);
    assert!(outage["answer"].to_string().contains("stay blocked"), "{outage}");
    let crash =
        json_of(&folder, "what-if vm-power-loss --set leases=classic --set timeout=false --set leases=caw --seeds 20");
    assert_eq!([0, 1].map(|column| crash["columns"][column]["still_down"]["value"].as_f64()), [Some(0.0), Some(1.0)]);
    // The two kinds with a timeout are equally fast.
    assert!(crash["best"].is_null(), "{crash}");
}

#[test]
fn tune_measures_each_kind() {
    let found = json_of(&folder("kinds-tune"), "tune --outages 1 --length 500s --leases");
    // No io_timeout survives such outages, but the comparison is an answer.
    assert!(found["recommended"].is_null());
    let kinds = found["leases"]["kinds"].as_array().expect("a list");
    assert_eq!(kinds.len(), 6);
    for kind in kinds {
        let [caw, timeout, watchdog] = ["caw", "timeout", "watchdog"].map(|key| kind[key] == true);
        assert_eq!(kind["join_seconds"].as_f64().expect("it has joined") < 5.0, caw, "{kind}");
        assert_eq!(kind["takeover_seconds"].is_null(), !timeout, "{kind}");
        assert_eq!(kind["killed"], f64::from(u8::from(timeout)), "{kind}");
        assert_eq!(kind["reset"], f64::from(u8::from(!timeout && watchdog)), "{kind}");
    }
    assert!(found["leases"]["kinds_of_lease"].to_string().contains("stay blocked until somebody fences"));
}

#[test]
fn doctor_names_the_weak_points_of_a_release_and_its_leases() {
    let asked = ["caw_join", "sharer_expiry", "own_vote", "orphan_only", "index_rebuild", "weak-points-unknown"];
    for (name, release, keys, expected) in [
        ("old", "3.8.5", "io_timeout=10", &["own_vote", "index_rebuild"][..]),
        ("classic", "5.1.1", "caw=0 no_timeout=0", &["own_vote"]),
        ("caw", "5.1.1", "caw=1 no_timeout=0", &["caw_join"]),
        ("lasting", "5.1.1", "caw=1 no_timeout=1", &["caw_join", "sharer_expiry"]),
        ("no-kind", "5.1.1", "io_timeout=10", &["caw_join", "sharer_expiry", "own_vote", "weak-points-unknown"]),
        ("newer", "6.0.0", "caw=1 no_timeout=0", &["caw_join", "index_rebuild", "weak-points-unknown"]),
    ] {
        let found = findings(name, &status(release, keys), "--weak-points");
        let named = asked.into_iter().filter(|kind| found.iter().any(|(other, _)| other == kind));
        assert_eq!(named.collect::<Vec<_>>(), expected, "{name}");
        let is_certain = !expected.contains(&"weak-points-unknown");
        let mut of_caw = found.iter().filter(|(kind, _)| kind == "caw_join");
        assert!(of_caw.all(|(_, what)| what.starts_with("this may apply") != is_certain), "{found:?}");
    }
    // Without the flag, only the weak points of the new leases have a note of their own.
    let found = findings("short", &status("5.1.1", "caw=1 no_timeout=0"), "");
    assert!(found.iter().any(|(kind, _)| kind == "caw_marks"), "{found:?}");
    assert!(found.iter().all(|(kind, _)| kind != "num_hosts"), "{found:?}");
}

#[test]
fn a_disk_shows_the_kind_of_lease_but_not_the_release() {
    let text = printed(&leaselab_in(&root().join("tests/data/releases"), "doctor 5.1.1-no-timeout.dump -v"));
    assert!(text.contains("sharer_expiry") && text.contains("may apply") && !text.contains("caw_join"), "{text}");
}

#[test]
fn the_import_writes_the_kind_of_lease() {
    let folder = folder("kinds-import");
    std::fs::write(folder.join("node1.status"), status("5.1.1", "caw=1 no_timeout=1")).expect("it can be written");
    let text = printed(&leaselab_in(&folder, "scenario import node1.status"));
    assert!(text.contains("leases = \"caw\"\ntimeout = false\n"), "{text}");
}
