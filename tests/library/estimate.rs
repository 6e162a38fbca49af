//! The intervals of estimates contain the probability that plain seeds measure.

use crate::support::{depth, is_wide};
use model::history::Property;
use reports::estimate::Trees;
use scenarios::{Behaviours, Case, ProfileName, Scenario, Splitting, map_in_parallel, run_case};

/// Estimates the probability of two owners 100 times, each time from `seeds` seeds of its own. Returns how many of the
/// intervals contain the share of `plain` other seeds, and how many runs each seed has become.
fn containing(scenario: &Scenario, profile: ProfileName, seeds: u64, plain: u64, intervals: u64) -> (usize, f64) {
    let case_of = |seed| Case { wanted: Some(Property::Exclusion), ..Case::new(scenario, profile, seed) };
    let fails = map_in_parallel(0..plain, 2, &|| true, |seed| !run_case(&case_of(seed), &mut ()).verdict.holds());
    let share = fails.into_iter().filter(|fails| *fails).count() as f64 / plain as f64;
    let splitting = Splitting::fit(&case_of, &|| true).expect("nothing stops it");
    let all = map_in_parallel(0..intervals, 2, &|| true, |number| {
        let mut trees = Trees::default();
        for seed in plain + number * seeds..plain + (number + 1) * seeds {
            trees.add(&splitting.grow(&case_of(seed), &|| true).expect("nothing stops it"));
        }
        trees
    });
    let estimates = all.iter().filter_map(Trees::probability).collect::<Vec<_>>();
    let containing = estimates.iter().filter(|it| (it.low..=it.high).contains(&share)).count();
    let mean = estimates.iter().map(|it| it.probability).sum::<f64>() / intervals as f64;
    let runs = all.iter().map(|trees| trees.runs).sum::<u64>() as f64 / (intervals * seeds) as f64;
    println!(
        "{}: plain {share:.5}, estimated {mean:.5}, {containing} of {intervals} intervals, {runs:.1} runs",
        scenario.name
    );
    assert!((0.8..1.25).contains(&(mean / share)), "plain {share}, estimated {mean}");
    (containing, runs)
}

/// Host A has no watchdog, and its client ignores SIGTERM. Few of its outages are long enough for a takeover.
const LONG_OUTAGES_ARE_RARE: &str = r#"
host = [{ use_watchdog = false, kill_grace = 200 }, { starts = "60s" }]
workload = { processes = 1, hold = "600s" }
faults = { mix = "uniform", cut = { every = "100s", lasts = "1s..64s", hosts = ["A"] }, ignore-term = { one_in = 1 } }
run = { duration = "300s", heal = false }
expect = { beyond = true }
"#;

#[test]
fn about_95_of_100_intervals_contain_the_probability() {
    let scenario = Scenario::parse("outages", "outages.toml", LONG_OUTAGES_ARE_RARE).expect("it is valid");
    // Fewer runs would not tell a wrong interval from chance.
    if !is_wide() {
        return;
    }
    let (containing, runs) = containing(&scenario, ProfileName::Hardened, 50, depth(3_000, 8_000), depth(20, 100));
    assert!(containing >= depth(17, 90) && runs > 2.0, "{containing} intervals, {runs} runs per seed");
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "takes two minutes"]
    fn about_95_of_100_intervals_contain_the_probability_with_random_faults() {
        let behaviours = Behaviours { with: Vec::new(), without: vec!["rejoin".to_owned()] };
        let swarm = Scenario::named("swarm").expect("it is in the catalogue").with_behaviours(&behaviours);
        let (containing, runs) = containing(&swarm.expect("it is a behaviour"), ProfileName::Hardened, 50, 15_000, 100);
        assert!(containing >= 90 && runs > 2.0, "{containing} intervals, {runs} runs per seed");
    }
}
