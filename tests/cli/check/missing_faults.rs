//! Tests that `check` names each fault that a world switches on and that never happens.

use crate::support::{folder, json, leaselab_in, read, stdout, unwrapped};
use serde_json::{Value, json};
use std::path::Path;

const BALLOTS: &str = "[cluster]\nhosts = 2\n[[resource]]\nnum_hosts = 2\n[check]\nworld = \"ballots\"\nacquires = 1\n";
const SILENT: &str = "[cluster]\nhosts = 2\nwatchdog = false\n[[lockspace]]\nleases = \"caw\"\ntimeout = false\n\
    [[resource]]\nnum_hosts = 2\n[check]\nworld = \"ballots\"\nacquires = 1\nsilent_hosts = true\n";
const CLUSTER: &str = "[cluster]\nhosts = 2\n[[vm]]\nname = \"db\"\n[check]\nworld = \"cluster\"\n";
const POOL: &str = "[cluster]\nhosts = 1\n[[resource]]\nname = \"SDM\"\n[[resource]]\nname = \"db\"\n\
    [pool]\nlease = \"SDM\"\non = \"A\"\nfree_slots = 1\n[[vm]]\nname = \"db\"\non = \"A\"\nlease = \"db\"\n\
    [check]\nworld = \"pool\"\nfalse_confirmations = true\n";

/// Returns a world of host ids with so many hosts, up to its keys of `[check]`.
fn timed(hosts: u8) -> String {
    format!(
        "[cluster]\nhosts = {hosts}\nio_timeout = 1\nrenewal_interval = 1\nfailure_age = 4\nwatchdog = 2\n\
         test_interval = 1\nkill_grace = 2\n[[resource]]\n[check]\nworld = \"host-ids\"\n"
    )
}

/// Returns a world of a volume group with these keys, up to its keys of `[check]`.
fn lvm(group: &str) -> String {
    format!(
        "[cluster]\nhosts = 2\n[[volume_group]]\nname = \"vg0\"\n{group}\n\
         [[volume]]\nname = \"db\"\non = \"A\"\nstandby = [\"B\"]\n[check]\nworld = \"lvm\"\n"
    )
}

/// Searches a world, which may leave the fault model. Returns its result, what was printed, and the exit status.
fn search(here: &Path, world: &str, options: &str) -> (Value, String, Option<i32>) {
    std::fs::write(here.join("world.toml"), format!("{world}\n[expect]\nbeyond = true\n")).unwrap();
    let output = leaselab_in(here, &format!("check world.toml -j 1 --max-memory 64M --json out.json{options}"));
    assert_ne!(output.status.code(), Some(2), "{world}\n{output:?}");
    (json(&here.join("out.json"))["results"][0].clone(), stdout(&output), output.status.code())
}

#[test]
#[ignore = "slow"]
fn a_fault_is_named_if_and_only_if_it_never_happens() {
    let fences = "lock_args = \"persist,notimeout,nowatchdog\"";
    let all_of_lvm = "fault_kinds = [\"io-error\", \"power-loss\", \"cut\", \"kill-lvmlockd\", \"start-group\"]";
    let cases: [(&str, &str, &[&str]); 19] = [
        (BALLOTS, "crashes = 1\nlate_writes = 1\ntorn_blocks = true", &[]),
        (BALLOTS, "broken = \"ghosts-for-ever\"\ncrashes = 1", &["broken"]),
        (BALLOTS, "broken = \"ghosts-for-ever\"\nlate_writes = 1", &["broken"]),
        (SILENT, "errors = 1", &["silent_hosts"]),
        (SILENT, "crashes = 1", &[]),
        (&timed(1), "stalls = true", &[]),
        (&timed(1), "daemon_kills = true", &[]),
        (&timed(1), "pauses_with_clock = true", &[]),
        (&timed(1), "late_renewals = true", &[]),
        (&timed(1), "late_renewals = true\nslow_io = false", &["late_renewals"]),
        (&timed(1), "late_for_ever = true\nlost_ticks = 1", &["late_for_ever", "lost_ticks"]),
        (&timed(1), "jitter = true\nlost_ticks = 1", &["jitter"]),
        (&timed(2), "jitter = true\nslow_io = false", &[]),
        (POOL, "", &[]),
        (&lvm(""), &format!("faults = 2\n{all_of_lvm}"), &[]),
        (&lvm(""), &format!("faults = 1\n{all_of_lvm}"), &["start-group"]),
        (&lvm(""), "faults = 0\nfault_kinds = [\"cut\", \"io-error\"]", &["io-error", "cut"]),
        (&lvm(""), "fault_kinds = [\"forget-keys\"]", &["forget-keys"]),
        (&lvm(fences), "fault_kinds = [\"forget-keys\"]", &[]),
    ];
    let here = &folder("missing-faults");
    for (world, keys, missing) in cases {
        let (result, text, status) = search(here, &format!("{world}{keys}"), "");
        assert_eq!((&result["verdict"], status), (&json!("holds"), Some(0)), "{keys}: {text}");
        assert_eq!((&result["never_happened"], &result["not_exercised"]), (&json!(missing), &json!([])), "{keys}");
        let named = text.lines().nth(1).and_then(|line| line.strip_prefix("Not tested: "));
        let expected = (!missing.is_empty()).then(|| format!("{} never happened.", missing.join(", ")));
        assert_eq!(named, expected.as_deref(), "{keys}: {text}");
    }
}

#[test]
fn a_stopped_search_names_what_has_not_happened_so_far() {
    let here = &folder("missing-faults-stopped");
    let (result, text, status) = search(here, &(timed(2) + "stalls = true\nlost_ticks = 1\nstates = 100"), "");
    assert_eq!((&result["never_happened"], status), (&json!(["lost_ticks"]), Some(3)), "{text}");
    assert!(text.contains("\nNot tested: lost_ticks never happened before the search stopped.\n"), "{text}");
}

#[test]
fn a_search_that_ends_at_a_violation_names_no_fault() {
    let keys = "old_database = true\nmigrations = true";
    let (result, text, _) = search(&folder("missing-faults-violated"), &format!("{CLUSTER}{keys}"), "");
    assert_eq!((&result["verdict"], &result["never_happened"]), (&json!("violated"), &json!([])), "{text}");
}

#[test]
fn each_view_of_a_search_names_the_fault() {
    let (here, sentence) = (&folder("missing-faults-views"), "Not tested: late_renewals never happened.");
    let world = timed(1) + "late_renewals = true\nslow_io = false";
    search(here, &world, " --junit out.xml --report out.html");
    for file in ["out.xml", "out.html"] {
        assert!(read(&here.join(file)).contains(sentence), "{file}");
    }
    // The deep gate searches the world under each profile, and names several searches only on request.
    let gate = leaselab_in(here, "gate world.toml --verbose --json gate.json");
    assert_eq!(gate.status.code(), Some(0), "{gate:?}");
    assert!(unwrapped(&stdout(&gate)).contains(&format!("world (hardened): {sentence}")), "{gate:?}");
    let results = json(&here.join("gate.json"))["results"].as_array().unwrap().clone();
    let result = results.iter().find(|result| result["scenario"] == "world").unwrap();
    assert_eq!(result["never_happened"], json!(["late_renewals"]));
}

#[test]
fn late_writes_that_never_land_are_named() {
    let here = &folder("missing-faults-landing");
    for (leases, is_named) in [("[[lockspace]]\nleases = \"caw\"\n", true), ("", false)] {
        let (_, text, _) = search(here, &format!("{leases}{BALLOTS}late_writes = 1"), "");
        assert_eq!(text.contains("Writes timed out, but none of them reached the disk"), is_named, "{text}");
    }
}
