//! Tests the gate. `.ci/run` runs the deep gate on the whole catalogue, and with `--long` the quick one with each mutant.

use crate::support::{folder, is_wide, json, leaselab_in, printed, stdout, unwrapped};
use lease_core::api::Coverage;
use std::collections::BTreeSet;

/// A scenario whose runs are very short. With sanlock 3.8.5, seed 0 has two owners.
pub(crate) const SHORT_SPLIT_BRAIN: &str = include_str!("../../data/short-split-brain.toml");

#[test]
#[ignore = "slow"]
fn the_quick_gate_is_green_has_every_scenario_and_reaches_every_coverage_mark() {
    let folder = folder("gate-quick");
    let sample = if is_wide() { Vec::new() } else { scenarios::scenario_names().step_by(40).collect() };
    let output = leaselab_in(&folder, &format!("gate --quick --fail-fast --json gate.json {}", sample.join(" ")));
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    assert!(stdout(&output).lines().count() <= 24, "{}", stdout(&output));
    if !sample.is_empty() {
        return;
    }
    let document = json(&folder.join("gate.json"));
    let results = document["results"].as_array().unwrap();
    let checked = results.iter().filter_map(|it| it["scenario"].as_str()).collect::<BTreeSet<_>>();
    let missing = scenarios::catalogue().into_iter().map(|it| it.name).filter(|name| !checked.contains(name.as_str()));
    assert_eq!(missing.collect::<Vec<_>>(), [""; 0]);
    let is_reached = |mark: &str| results.iter().any(|it| it["coverage"][mark].as_u64().is_some_and(|seeds| seeds > 0));
    let unreached = Coverage::ALL.iter().map(|mark| mark.id()).filter(|mark| !is_reached(mark));
    assert_eq!(unreached.collect::<Vec<_>>(), [""; 0], "a pinned seed is stale: pin one that reaches each mark");
}

#[test]
#[ignore = "slow"]
fn a_seed_that_only_the_deep_gate_finds_can_be_pinned() {
    let folder = folder("gate-pinned");
    // The daemon rarely comes back before the run and its overtime end.
    let text = SHORT_SPLIT_BRAIN.replace("lasts = \"1s\"", "lasts = \"1s..9000s\"")
        + "[faults]\nmix = \"uniform\"\n[expect]\n";
    let gate = |expect: &str, arguments: &str| {
        std::fs::write(folder.join("own.toml"), format!("{text}{expect}")).unwrap();
        let output = leaselab_in(&folder, &format!("gate own.toml {arguments}"));
        (output.status.code(), unwrapped(&printed(&output)))
    };
    assert_eq!(gate("", "--quick").0, Some(0));
    let (status, deep) = gate("", "");
    assert!(status == Some(1) && deep.contains("add 74 to `pinned` under [expect] in own.toml"), "{deep}");
    let (status, quick) = gate("pinned = [74]", "--quick");
    assert!(status == Some(1) && quick.contains("--seed 74") && !quick.contains("`pinned`"), "{quick}");

    assert!(gate("", "--seeds 70..74 -v").1.contains("no split brain in 4 simulated runs"));
    for (expect, seeds) in [("", "--seeds 69..75"), ("pinned = [74]", "--seeds 80..82")] {
        let (status, chosen) = gate(expect, seeds);
        assert!(status == Some(1) && chosen.contains("--seed 74"), "{chosen}");
    }
}

#[test]
#[ignore = "slow"]
fn a_stale_seed_is_called_that_and_the_expected_violation_is_not_the_reason() {
    let folder = folder("gate-stale");
    let text = format!("{SHORT_SPLIT_BRAIN}[expect]\nsanlock_3_8_5 = {{ I-EX = 0, I-INDEX = 1 }}\n");
    std::fs::write(folder.join("own.toml"), text).unwrap();
    let output = leaselab_in(&folder, "gate own.toml --quick --seeds 6 --report pages");
    let text = unwrapped(&printed(&output));
    assert!(output.status.code() == Some(1) && text.contains("a stale seed in 1 verdict"), "{text}");
    assert!(text.contains("I-INDEX with seed 1") && text.contains("own.toml --seeds 0..4000"), "{text}");
    assert!(!text.contains("Two hosts") && !text.contains("witness "), "{text}");
}

/// Two mutants are equivalent to the engine, and state why.
#[cfg(feature = "mutants")]
#[test]
fn the_quick_gate_kills_every_mutant() {
    let folder = folder("gate-mutants");
    let mutants = lease_core::mutants::Mutant::ALL.iter().filter(|mutant| mutant.why_not().is_empty());
    let survives = |name: &&str| {
        let output = leaselab_in(&folder, &format!("gate --quick --fail-fast --mutant {name} --json {name}.json"));
        let results = json(&folder.join(format!("{name}.json")));
        let is_kill = |it: &serde_json::Value| it["standing"] == "unexpected" && it["verdict"] == "violated";
        output.status.code() != Some(1) || !results["results"].as_array().unwrap().iter().any(is_kill)
    };
    let survivors = mutants.map(|mutant| mutant.name()).filter(survives).collect::<Vec<_>>();
    assert_eq!(survivors, [""; 0], "`leaselab gate --mutant NAME` finds a seed to pin");
}
