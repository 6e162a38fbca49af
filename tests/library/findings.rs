//! The conditions and remedies of the findings agree with runs of their variations. `--nocapture` lists these.

use crate::support::{depth, sample, width};
use crate::variations::{self, SEEDS_TO_SHOW, Trial, file_named, first_shown};
use reports::findings::Variation;
use scenarios::Scenario;

/// Returns a line for each trial whose runs contradict the conditions. `seeds` are run of one that must hold.
fn contradictions(trials: impl Iterator<Item = Trial>, seeds: u64) -> Vec<String> {
    let mut lines = Vec::new();
    for trial in trials {
        println!("{}: {}", trial.name(), if trial.must_show() { "possible" } else { "impossible" });
        let scenarios = trial.scenarios();
        match first_shown(&scenarios, if trial.must_show() { SEEDS_TO_SHOW } else { seeds }) {
            None if trial.must_show() => lines.push(format!("{}: the conditions are too wide", trial.name())),
            Some(case) if !trial.must_show() => {
                let file = crate::support::folder(&trial.name().replace(", ", ".")).join("variation.toml");
                std::fs::write(&file, &case.scenario.text).expect("it can be written");
                lines.push(format!("{}: shown by seed {} of {}", trial.name(), case.seed, file.display()));
            }
            _ => {}
        }
    }
    lines
}

#[test]
#[ignore = "slow"]
fn each_variation_ends_as_the_conditions_say() {
    let trials = variations::all().into_iter().filter(|trial| trial.variation != Variation::Remedy);
    let (newcomer, others): (Vec<_>, Vec<_>) = trials.partition(|trial| trial.finding.scenario == "newcomer-no-fault");
    let lines = contradictions(newcomer.into_iter().chain(sample(others, width(12, 4))), depth(2, 50));
    assert!(lines.is_empty(), "{}", lines.join("\n"));
    assert_eq!(variations::unused_neighbours(), [""; 0]);
}

#[test]
fn each_remedy_holds_among_other_faults() {
    let trials = variations::all().into_iter().filter(|trial| trial.variation == Variation::Remedy);
    let lines = contradictions(trials, depth(2, 200));
    assert!(lines.is_empty(), "{}", lines.join("\n"));
}

#[test]
fn a_weak_point_is_stated_for_all_leases_with_which_its_findings_happen() {
    for trial in variations::all().into_iter().filter(Trial::must_show) {
        if let (Variation::Setup(setup), Some(point)) = (trial.variation, trial.finding.weak_point()) {
            assert_eq!(point.applies_to(setup), Some(true), "{}", trial.name());
        }
    }
}

/// This is why the procedure `new-timeout` stops the groups on all hosts, although lvmlockd never waits for an owner.
#[test]
fn different_io_timeouts_give_a_shared_volume_two_writers() {
    let text = file_named("lvm-unscanned-sharer").to_string();
    let is_shown = |text: &str| {
        first_shown(&[Scenario::parse("mixed", "mixed", text).expect("it is valid")], depth(10, 200)).is_some()
    };
    assert!(is_shown(&text));
    assert!(!is_shown(&text.replace("io_timeout = 10", "io_timeout = 41")));
}

#[test]
#[ignore = "slow"]
fn lvmlockd_meets_the_newcomer_only_if_three_reads_can_take_a_minute() {
    let text = file_named("lvm-newcomer-slow-reads").to_string();
    let is_shown = |text: &str, seeds| {
        first_shown(&[Scenario::parse("slow", "slow", text).expect("it is valid")], seeds).is_some()
    };
    assert!(is_shown(&text, SEEDS_TO_SHOW));
    let shorter = text.replace("io_timeout = 25", "io_timeout = 19").replace("22s..24s", "17s..18900ms");
    assert!(!is_shown(&shorter, depth(20, 1_000)));
}

#[test]
fn without_a_fault_sanlock_3_needs_io_timeouts_that_are_far_apart() {
    let is_shown = |io_timeout: i64| {
        let mut file = file_named("slow-owner");
        file["host"][0]["io_timeout"] = io_timeout.into();
        file["host"][1]["starts"] = "290s..310s".into();
        file["run"]["duration"] = "520s".into();
        file["event"].as_array_mut().expect("events").retain(|event| event["do"].as_str() != Some("cut"));
        first_shown(&[Scenario::parse("far", "far", &file.to_string()).expect("it is valid")], 100).is_some()
    };
    assert!(is_shown(75) && !is_shown(69));
}

#[test]
fn a_newcomer_that_waits_until_it_is_listed_takes_no_lease_early() {
    for name in ["outages-around-joins", "wait-not-enough"] {
        let with = |waits: bool| {
            let mut file = file_named(name);
            file["workload"].as_table_mut().expect("a table").insert("waits_until_listed".to_owned(), waits.into());
            [Scenario::parse(name, name, &file.to_string()).unwrap_or_else(|error| panic!("{error}"))]
        };
        assert!(first_shown(&with(false), 20).is_some(), "{name}");
        let waiting = with(true);
        assert_eq!(first_shown(&waiting, depth(20, 1_000)).map(|case| case.seed), None, "{name}");
        // The wait ends: a second host gets the lease in some run.
        let takeovers = |seed| scenarios::run_case(&variations::case(&waiting[0], seed), &mut ()).counts.takeovers;
        assert!(name == "wait-not-enough" || (0..20).any(|seed| takeovers(seed) > 0));
    }
}
