//! Tests the world of a contender: it finds the known takeovers that come too early, and its paths are ordinary traces.

use crate::support::{
    SANLOCK, assert_misuse, folder, json, leaselab_in, sanlock_5, sanlock_is_installed, stdout, transcript, unwrapped,
};
use std::path::Path;

/// Writes a world with these io_timeouts of owner and contender. `more` continues its `[check]` table.
fn write_world(folder: &Path, [owner, contender]: [u64; 2], more: &str) {
    let hosts = format!("[[host]]\nio_timeout = {owner}\n[[host]]\nio_timeout = {contender}\n");
    let text = format!("{hosts}[[resource]]\n[check]\nworld = \"contender\"\n{more}");
    std::fs::write(folder.join("world.toml"), text).expect("it can be written");
}

/// Runs a check that must find two owners, and leaves their trace in `found.trace`.
fn find_two_owners(folder: &Path, arguments: &str) {
    let output =
        leaselab_in(folder, &format!("check {arguments} --jobs 1 --trace found.trace --json found.json --force"));
    assert!(stdout(&output).starts_with("Two hosts owned the same lease at once."), "{}", transcript(&output));
    let document = json(&folder.join("found.json"));
    assert_eq!(document["results"][0]["property"], "I-EX");
    let search = &document["searches"][0];
    assert_eq!([&search["checker"], &search["confirmed_by"]], ["stateright", "leaselab"], "{arguments}");
}

#[test]
#[ignore = "slow"]
fn stateright_finds_two_owners_without_each_guard_of_the_contender() {
    let folder = &folder("contender-guards");
    for (world, behaviour) in [
        ("slow-looks", "late_answer"),
        ("slow-looks", "shared_liveness"),
        ("slow-owner", "owner_io_timeout"),
        ("without-timeout", "sharer_expiry"),
        ("caw-host-id", "caw_join --property I-EX"),
    ] {
        find_two_owners(folder, &format!("check-contender-{world} --without {behaviour}"));
        let replayed = leaselab_in(folder, "replay found.trace --strict");
        assert_eq!(replayed.status.code(), Some(0), "{behaviour}: {}", transcript(&replayed));
    }
    let shrunk = leaselab_in(folder, "shrink found.trace -o small.trace");
    assert!(shrunk.status.success() && folder.join("small.trace").exists(), "{}", transcript(&shrunk));
}

/// 5.1.1 counts a sharer's silence until its last scan, whose time `Engine::forget` erases.
#[test]
fn a_search_keeps_the_values_that_its_engine_uses() {
    find_two_owners(&folder("contender-erased"), "check-contender-without-timeout --profile sanlock_5_1");
}

#[test]
fn the_real_sanlock_5_confirms_the_newcomer_that_the_world_has_found() {
    let Some(sanlock) = sanlock_5() else { return };
    let folder = &folder("contender-newcomer");
    find_two_owners(folder, "check-contender-slow-owner --profile sanlock_5_1");
    let output = leaselab_in(folder, &["confirm", "found.trace", "--sanlock", &sanlock]);
    assert!(stdout(&output).starts_with("Confirmed"), "{}", transcript(&output));
}

#[test]
fn the_real_sanlock_confirms_a_path_of_a_world_that_has_one_worker() {
    if !sanlock_is_installed() {
        return;
    }
    let folder = &folder("contender-one-worker");
    leaselab_in(folder, "check check-ballots-2 --profile sanlock_3_8_5 --trace found.trace");
    let output = leaselab_in(folder, &["confirm", "found.trace", "--sanlock", SANLOCK]);
    assert!(stdout(&output).starts_with("Confirmed"), "{}", transcript(&output));
}

#[test]
fn a_world_whose_contender_never_joins_is_not_decided() {
    let folder = &folder("contender-never-joins");
    // The join waits 75 s, and the second tick is its failure age.
    write_world(folder, [60, 15], "tick = 60\n");
    let output = leaselab_in(folder, "check world.toml");
    assert_eq!(output.status.code(), Some(3), "{}", transcript(&output));
    assert!(unwrapped(&stdout(&output)).contains("the contender never acquires the lease"), "{}", transcript(&output));
}

#[test]
fn a_cluster_that_does_not_fit_is_refused() {
    let folder = &folder("contender-misfit");
    write_world(folder, [10, 10], "conversions = true\n");
    assert_misuse(&leaselab_in(folder, "check world.toml"), &["world.toml", "shared = true"]);
    write_world(folder, [10, 10], "[[host]]\n");
    assert_misuse(&leaselab_in(folder, "check world.toml"), &["the owner and the contender", "found 3"]);
    write_world(folder, [10, 10], "[[lockspace]]\nleases = \"caw\"\ntimeout = false\n");
    assert_misuse(&leaselab_in(folder, "check world.toml"), &["watchdog = false on the owner"]);
}
