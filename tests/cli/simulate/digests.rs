//! Tests that every scenario still runs as when its digest was recorded, under each profile. The quick test runs
//! the first seed, and the deep one also the first 25.
//!
//! A change that should not affect runs must not change a digest. If a change is meant to affect an engine or the
//! world, record the digests again with `.ci/renew`, and state the reason.

use crate::support::{cores, is_deep, is_renewal, read, root};
use scenarios::{Scenario, catalogue, map_in_parallel, simulate};

fn digests(scenario: &Scenario, seeds: u64) -> String {
    let mut line = scenario.name.clone();
    for profile in scenario.profiles() {
        let all = (0..seeds).map(|seed| simulate(scenario, profile, seed, &mut ()).digest);
        line += &format!(" {:016x}", all.fold(0_u64, |sum, digest| sum.rotate_left(7) ^ digest));
    }
    line + "\n"
}

fn check(name: &str, seeds: u64) {
    let file = root().join("scenarios/tests/data").join(name);
    let found = map_in_parallel(catalogue().iter(), cores(), &|| true, |scenario| digests(scenario, seeds)).concat();
    if is_renewal() {
        std::fs::write(&file, &found).expect("it can be written");
    }
    let known = read(&file);
    let moved = found.lines().filter(|line| !known.lines().any(|known| known == *line)).collect::<Vec<_>>();
    assert!(moved.is_empty(), "moved:\n{}\nIf that is intended, run .ci/renew", moved.join("\n"));
    assert_eq!(known.lines().count(), found.lines().count(), "one line for each scenario");
}

#[test]
#[ignore = "slow"]
fn every_story_goes_as_before() {
    check("digests-quick.txt", 1);
    if is_deep() || is_renewal() {
        check("digests.txt", 25);
    }
}
