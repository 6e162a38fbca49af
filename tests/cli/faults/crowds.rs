//! Many hosts that contend for one lease on slow storage do not livelock under `hardened`.

use crate::support::{depth, read, root};
use scenarios::{ProfileName, Scenario, generated, simulate};

/// Returns the grants of all runs. Those of `hardened` must violate no invariant.
fn grants(text: &str, profile: ProfileName, seeds: u64) -> u64 {
    let scenario = Scenario::parse("crowd", "crowd.toml", text).unwrap();
    let mut grants = 0;
    for seed in 0..seeds {
        let outcome = simulate(&scenario, profile, seed, &mut ());
        assert!(profile != ProfileName::Hardened || outcome.verdict.holds(), "seed {seed}: {}", outcome.verdict);
        grants += outcome.counts.grants;
    }
    grants
}

fn assert_keeps_up_with_sanlock(text: &str, seeds: u64) {
    let [hardened, sanlock] = [ProfileName::Hardened, ProfileName::Sanlock385].map(|it| grants(text, it, seeds));
    assert!(hardened >= seeds && 2 * hardened >= sanlock, "{hardened} grants, against {sanlock} of sanlock");
}

#[test]
fn a_crowd_gets_at_least_half_of_the_grants_of_sanlock() {
    let text = read(&root().join("tests/data/fault-model/crowd.toml"));
    assert_keeps_up_with_sanlock(&text.replace("30min", &format!("{}min", depth(5, 30))), depth(1, 100));
}

#[test]
fn a_crowd_makes_progress_if_only_writes_are_slow() {
    let text = "cluster = { hosts = 40, starts = '0s..1s' }\nrun = { duration = '3min', heal = false }\n\
                workload = { hold = '1s', processes = 1 }\nfaults.late-write = { one_in = 1, lasts = '1s..2s' }";
    assert_keeps_up_with_sanlock(text, depth(1, 20));
}

#[test]
fn the_quick_gate_generates_crowds() {
    for seed in [207, 417, 627] {
        let scenario = generated(seed);
        assert!(scenario.hosts.len() >= 8, "{}", scenario.text);
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{}: {verdict}", scenario.name);
    }
}
