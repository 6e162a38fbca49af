//! Each place that checks for two owners has a case here that no other place catches. Each case asks for one property,
//! because another rule is often broken first, and would hide that a check is missing.

use crate::support::{folder, json, leaselab_in, printed, read, root};
use model::history::Property::{self, ActiveVolume, Exclusion, GroupMetadata, HostId, OneCopy, PoolManager};
use scenarios::ProfileName::{self, Hardened, Sanlock51, Sanlock385, WithoutLeases};
use scenarios::{Case, RunRequest, Scenario};

/// The cases of the history, each with its seed.
const RUNS: [(&str, ProfileName, Property, u64); 13] = [
    ("grant", Hardened, Exclusion, 0),
    ("conversion", Hardened, Exclusion, 0),
    ("host-resumes", Hardened, Exclusion, 0),
    ("process-resumes", Hardened, Exclusion, 0),
    ("access-returns", Hardened, Exclusion, 0),
    ("lvm-fenced-keys-forgotten", Hardened, Exclusion, 55),
    ("one-host", Sanlock385, Exclusion, 0),
    ("join", Hardened, HostId, 0),
    ("member-resumes", Hardened, HostId, 0),
    ("vm-started-by-hand", WithoutLeases, OneCopy, 378),
    ("lvm-storage-lost-dropped", Hardened, ActiveVolume, 20),
    ("lvm-changes-without-watchdog", Hardened, GroupMetadata, 0),
    ("pool-lease-dropped", WithoutLeases, PoolManager, 19),
];

/// The cases of the model checker, each after the file of `model/src/checker/` that has the check.
const WORLDS: [(&str, &str, ProfileName, Property); 11] = [
    ("ballots/monitor.rs", "check-broken-initialised", Hardened, Exclusion),
    ("ballots/sharing.rs", "check-shared-2-late", Sanlock51, Exclusion),
    ("timed/row.rs", "check-broken-frozen-host", Hardened, Exclusion),
    ("timed/row.rs", "check-broken-same-name", Hardened, HostId),
    ("timed/machine.rs", "machines", Hardened, OneCopy),
    ("contender/mod.rs", "check-contender-slow-owner", Sanlock51, Exclusion),
    ("contender/mod.rs", "check-contender-host-id", Sanlock385, HostId),
    ("cluster/state.rs", "check-vm-false-confirmation", WithoutLeases, OneCopy),
    ("lvm/calls.rs", "check-lvm-keys-forgotten", Hardened, ActiveVolume),
    ("lvm/calls.rs", "metadata", Hardened, GroupMetadata),
    ("pool/state.rs", "check-pool-false-confirmation", WithoutLeases, PoolManager),
];

fn scenario(name: &str) -> Scenario {
    Scenario::named(name).unwrap_or_else(|| {
        let file = format!("tests/data/two-owners/{name}.toml");
        Scenario::parse(name, &file, &read(&root().join(&file))).unwrap_or_else(|bad| panic!("{bad}"))
    })
}

#[test]
fn each_check_of_the_history_catches_its_case() {
    let mut missed = Vec::new();
    for (name, profile, property, seed) in RUNS {
        let scenario = scenario(name);
        let case = Case { wanted: Some(property), ..Case::new(&scenario, profile, seed) };
        let verdict = RunRequest::of(&case).run().outcome.verdict;
        // A request for only the verdict takes a shorter way through the history.
        if verdict.property() != Some(property.id()) || RunRequest::of(&case).verdict() != Some(verdict) {
            missed.push(name);
        }
    }
    assert!(missed.is_empty(), "missed: {missed:?}");
}

#[test]
#[ignore = "slow"]
fn each_check_of_a_world_catches_its_case() {
    for (index, (place, name, profile, property)) in WORLDS.into_iter().enumerate() {
        let folder = folder(&format!("two-owners-{index}"));
        std::fs::write(folder.join("it.toml"), scenario(name).text).expect("it can be written");
        let line = format!("check it.toml --profile {profile} --property {property} --json it.json -q");
        let answer = printed(&leaselab_in(&folder, &line));
        assert_eq!(json(&folder.join("it.json"))["results"][0]["property"], property.id(), "{place}, {name}: {answer}");
    }
}
