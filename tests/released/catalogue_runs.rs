//! A command over the whole catalogue, or over a folder, still works when scenarios are added that its engine cannot run.
//! It skips them, says so, and has no result for them.

use super::calls::{Done, STORED, call, shared_call};
use crate::support::{assert_misuse, folder, is_deep, json, leaselab_in, sample, sanlock_is_installed};
use scenarios::{ProfileName, Scenario, catalogue, worlds};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

fn names(list: &Value) -> BTreeSet<String> {
    list.as_array().into_iter().flatten().map(|it| it["scenario"].as_str().expect("a name").to_owned()).collect()
}

fn named(all: &[Scenario], is_meant: impl Fn(&Scenario) -> bool) -> BTreeSet<String> {
    all.iter().filter(|scenario| is_meant(scenario)).map(|scenario| scenario.name.clone()).collect()
}

/// Makes a call that must skip these scenarios in one line, and returns the names of its results.
#[track_caller]
fn skips(words: &str, status: i32, skipped: &BTreeSet<String>, here: &Path) -> BTreeSet<String> {
    has_skipped(&call(&format!("{words} --json own.json"), here), words, status, skipped, here)
}

#[track_caller]
fn has_skipped(done: &Done, words: &str, status: i32, skipped: &BTreeSet<String>, here: &Path) -> BTreeSet<String> {
    assert_eq!(done.status, status, "{words}: {}", done.last_word());
    let lines = done.out.lines().filter(|line| line.starts_with("Skipped ")).collect::<Vec<_>>();
    let count = format!("Skipped {} scenario", skipped.len());
    assert!(matches!(lines[..], [line] if line.starts_with(&count) && line.ends_with('.')), "{words}: {lines:?}");
    let out = json(&here.join("own.json"));
    assert_eq!(names(&out["skipped"]), *skipped, "{words}");
    let results = &names(&out["results"]) | &names(&out["findings"]);
    assert!(!results.is_empty() && results.is_disjoint(skipped), "{words}");
    results
}

/// The budget ends each call early, because only the choice of scenarios matters here.
#[test]
#[ignore = "slow"]
fn simulate_skips_what_needs_sanlock_5() {
    let here = &folder("released-catalogue");
    let all = catalogue();
    let (new, old) = (named(&all, Scenario::needs_sanlock_5), named(&all, |it| !it.needs_sanlock_5()));
    for more in sample(["", "ROOT/scenarios/catalog", "--property I-EX", "--count --each-seed", "--shard 1/2"], 5) {
        let words = format!("simulate --profile sanlock_3_8_5 --seeds 1..1000 --budget 1ms {more}");
        let (done, own) = shared_call(&format!("{words} --json own.json"));
        assert_eq!(has_skipped(done, &words, 3, &new, own), old);
    }
    let done = call("simulate --profile sanlock_3_8_5 --root-causes --seeds 1 --budget 1ms", here);
    assert!(done.status == 3 && done.err.contains(&format!("Skipped {} ", new.len())), "{}", done.last_word());
}

#[test]
fn a_skipped_scenario_changes_no_verdict_and_a_named_one_is_an_error() {
    let here = &folder("released-folder");
    for (folder, files) in [("both", "few-hosts.toml caw.toml"), ("new", "caw.toml")] {
        STORED.give(files, &here.join(folder));
    }
    let (simulate, skipped) = ("simulate --profile sanlock_3_8_5 --seeds 2", BTreeSet::from(["caw".to_owned()]));
    skips(&format!("{simulate} both"), 0, &skipped, here);
    assert!(call(&format!("{simulate} both -v"), here).out.contains("Not tested: caw cannot run on sanlock_3_8_5"));
    skips(&format!("{simulate} both --shard 1/1"), 0, &skipped, here);
    std::fs::rename(here.join("own.json"), here.join("part.json")).expect("it was written");
    skips("merge part.json", 0, &skipped, here);
    for words in ["both new/caw.toml", "new", "power-loss caw-failover"] {
        assert_misuse(&leaselab_in(here, &format!("{simulate} {words}")), &["needs sanlock 5"]);
    }
}

#[test]
fn check_skips_the_worlds_of_other_profiles() {
    let here = &folder("released-worlds");
    for profile in sample([ProfileName::WithoutLeases, ProfileName::Sanlock385], 2) {
        let is_short = |world: &Scenario| world.check.as_ref().is_some_and(|check| !check.long);
        let skipped = named(&worlds(), |world| is_short(world) && !world.can_run_under(profile));
        skips(&format!("check --profile {profile} --budget 1ms"), 3, &skipped, here);
    }
    if is_deep() {
        let skipped = named(&worlds(), |world| !world.can_run_under(ProfileName::Sanlock385));
        skips("check ROOT/scenarios/catalog --profile sanlock_3_8_5 --budget 1ms", 3, &skipped, here);
    }
}

#[test]
#[ignore = "slow"]
fn what_needs_sanlock_5_is_skipped_with_sanlock() {
    let here = &folder("released-real");
    if !sanlock_is_installed() {
        return;
    }
    let both = here.join("both");
    std::fs::create_dir(&both).expect("it can be made");
    for name in ["num-hosts-lowered", "caw-daemon-crash"] {
        let scenario = Scenario::named(name).expect("it is in the catalogue");
        std::fs::write(both.join(format!("{name}.toml")), scenario.text).expect("it can be written");
    }
    skips("confirm --all both", 0, &BTreeSet::from(["caw-daemon-crash".to_owned()]), here);

    let words =
        "simulate --profile sanlock_3_8_5 --sanlock /usr/sbin/sanlock --seeds 1..9 --budget 1ms --json own.json";
    let done = call(words, here);
    assert_eq!(done.status, 3, "{}", done.last_word());
    let skipped = names(&json(&here.join("own.json"))["skipped"]);
    assert!(skipped.is_superset(&named(&catalogue(), Scenario::needs_sanlock_5)));
    assert!(done.out.contains(&format!("\nSkipped {} scenarios that this sanlock cannot run", skipped.len())));
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "takes minutes: cargo test --release --test released -- --ignored"]
    fn the_whole_catalogue_is_as_expected_under_sanlock_3_8_5() {
        let new = named(&catalogue(), Scenario::needs_sanlock_5);
        skips("simulate --profile sanlock_3_8_5", 0, &new, &folder("released-whole"));
    }
}
