//! The real daemons agree with the conditions of the findings.

use super::says;
use crate::support::{SANLOCK, depth, folder, read, root, sanlock_5, sanlock_is_installed};
use crate::variations::{self, SEEDS_TO_SHOW, Trial, first_shown};
use model::external::External;
use real::Sanlock;
use reports::findings::Variation;
use scenarios::{Conclusion, ProfileName, Scenario, confirm, record};
use std::path::Path;

/// The number of variations that are put to the real daemons.
const SAMPLE: usize = 20;

fn open(program: &str) -> External {
    Sanlock::open(Path::new(program), None).unwrap().external()
}

/// Whether the real daemon ends as the conditions say. `None`: it cannot run the variation.
fn agrees(trial: &Trial, scenarios: &[Scenario], daemon: &External) -> Option<bool> {
    let with_daemon = |scenario: &Scenario| Scenario { external: Some(daemon.clone()), ..scenario.clone() };
    let real: Vec<_> = scenarios.iter().map(with_daemon).collect();
    if real.iter().any(|scenario| variations::case(scenario, 0).lacks().is_some()) {
        return None;
    }
    if !trial.must_show() {
        return Some(first_shown(&real, depth(1, 5)).is_none());
    }
    let run = record(&first_shown(scenarios, SEEDS_TO_SHOW).expect("the simulator shows it")).1;
    Some(confirm(&run, daemon, 20, &|| true).conclusion == Conclusion::Confirmed)
}

#[test]
#[ignore = "slow"]
fn a_sample_of_the_variations_ends_as_the_conditions_say() {
    if !sanlock_is_installed() {
        return;
    }
    let (old, new) = (open(SANLOCK), sanlock_5().map(|program| open(&program)));
    let mut trials = variations::all();
    trials.retain(|trial| trial.variation != Variation::Remedy);
    let mut results = Vec::new();
    // Each part of the list gives its first variation that a daemon can run.
    for part in trials.chunks(trials.len().div_ceil(SAMPLE)).step_by(depth(7, 1)) {
        results.extend(part.iter().find_map(|trial| {
            let scenarios = trial.scenarios();
            let is_new = scenarios[0].sanlock_profile() == ProfileName::Sanlock51;
            let daemon = if is_new { new.as_ref()? } else { &old };
            Some((trial.name(), trial.must_show(), agrees(trial, &scenarios, daemon)?))
        }));
    }
    println!("{results:?}");
    assert!(new.is_none() || results.len() == depth(3, SAMPLE), "{results:#?}");
    assert!(results.iter().all(|(_, _, agrees)| *agrees), "{results:?}");
}

#[test]
fn confirm_compares_sanlock_5_with_its_own_profile_and_searches_for_its_violation() {
    let Some(program) = sanlock_5() else { return };
    let (here, text) = (&folder("confirm-newcomer"), read(&root().join("scenarios/catalog/newcomer-no-fault.toml")));
    let text = text.split("[expect]").next().unwrap();
    // In seed 0, the simulated join has not ended when the client asks, and the real one has.
    let early =
        text.replace("of = \"B\"\nat = \"2s\"", "of = \"B\"\nat = \"1s\"").replace("rejoin = \"100ms..2s\"\n", "");
    std::fs::write(here.join("early.toml"), early).unwrap();
    says(here, &format!("confirm early.toml --sanlock {program}"), 0, "Confirmed");
    // Nothing in this file needs sanlock 5.
    std::fs::write(here.join("idle.toml"), "[workload]\nprocesses = 0\n[run]\nduration = '1s'\nheal = false\n")
        .unwrap();
    says(here, &format!("confirm idle.toml --sanlock {program} --trace idle.trace"), 0, "Trace");
    assert!(read(&here.join("idle.trace")).contains("sanlock_5_1"));
}
