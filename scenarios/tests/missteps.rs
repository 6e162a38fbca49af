//! The checks of the steps notice a missing safeguard in plain seeds, long before it does harm.

use model::history::Symptom;
use scenarios::{Case, ProfileName, Scenario, Verdict, run_case};

fn without(behaviour: &str, name: &str) -> Scenario {
    let text = format!("{}\n[behaviours]\nwithout = [{behaviour:?}]\n", Scenario::named(name).unwrap().text);
    Scenario::parse(name, "without.toml", &text).unwrap()
}

/// Seeds that show the rarer missteps. They only save time: the search goes on with others.
const RARE_SEEDS: [u64; 3] = [47, 59, 95];

fn shows(scenario: &Scenario, symptom: Symptom) -> bool {
    (0..10).chain(RARE_SEEDS).chain(10..400).any(|seed| {
        let case = Case { wanted: Some(symptom.property()), ..Case::new(scenario, ProfileName::Hardened, seed) };
        matches!(run_case(&case, &mut ()).verdict, Verdict::Violated(violation) if violation.symptom == symptom)
    })
}

#[test]
#[ignore = "slow"]
fn each_missing_safeguard_is_a_misstep() {
    let rows = [
        ("rejoin", "swarm", Symptom::HostIdClaimedTooEarly),
        ("held_by_another", "swarm", Symptom::HostIdClaimedTooEarly),
        ("caw_join", "swarm-caw", Symptom::HostIdClaimedTooEarly),
        ("join_confirmation", "mixed-io-timeouts", Symptom::JoinNotConfirmed),
        ("late_confirmation", "swarm", Symptom::JoinNotConfirmed),
        ("renewal_age", "swarm", Symptom::UnfoundedRenewal),
        ("late_free", "swarm", Symptom::HostIdFreedWrongly),
        ("free_under_writes", "swarm", Symptom::HostIdFreedWrongly),
        ("drift_allowance", "swarm", Symptom::TakenFromOwner),
        ("peer_fire_timeout", "watchdog-timeouts-differ", Symptom::TakenFromOwner),
        ("late_answer", "first-look-at-the-owner-is-slow", Symptom::TakenFromOwner),
        ("shared_liveness", "swarm-shared", Symptom::SharerOverlooked),
        ("caw_marks", "swarm-caw-shared", Symptom::SharerOverlooked),
        ("convert_undo", "swarm-shared", Symptom::ReleasedOutOfOrder),
    ];
    let missed = rows.iter().filter(|(behaviour, name, symptom)| !shows(&without(behaviour, name), *symptom));
    assert_eq!(missed.collect::<Vec<_>>(), Vec::<&(&str, &str, Symptom)>::new());
}

#[test]
fn a_misstep_does_not_hide_the_harm_of_a_missing_behaviour() {
    for name in ["first-look-at-the-owner-is-slow", "look-at-the-owner-outlasts-its-watchdog"] {
        let scenario = without("late_answer", name);
        let verdict = scenarios::simulate(&scenario, ProfileName::Hardened, 1, &mut ()).verdict;
        assert_eq!(verdict.property(), Some("I-EX"), "{name}");
    }
}
