//! Tests what is computed from many runs: campaigns, the likelihood of a failure, and witnesses.

use model::history::Property;
use scenarios::{
    Campaign, Case, Divergence, Expected, ProfileName, SAMPLED_ONE_IN, Scenario, Witness, count_same_failures,
    find_witnesses, run_campaign, run_case, simulate,
};
use std::sync::atomic::{AtomicU64, Ordering};

#[test]
fn a_seed_that_goes_two_ways_is_told_with_the_happening_where_its_runs_part() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let profile = ProfileName::Hardened;
    let sampled = (0..20).map(|number| number * SAMPLED_ONE_IN);
    let loses_power = |seed: &u64| run_case(&Case::new(&scenario, profile, *seed), &mut ()).counts.power_losses > 0;
    let seed = sampled.into_iter().find(loses_power).expect("one of them loses power");
    let calls = AtomicU64::new(0);
    // In every second run, hosts cannot lose power.
    let prepare = |case: &mut Case<'_>| {
        let call = calls.fetch_add(1, Ordering::Relaxed);
        if call % 2 == 1 {
            case.limits.crashes = 0;
        }
    };
    let campaign = Campaign {
        scenario: &scenario,
        profile,
        seeds: seed..seed + 1,
        jobs: 1,
        stop_at_violation: true,
        prepare: Some(&prepare),
    };
    let found = run_campaign(&campaign, &|| true, &mut |_| {}).nondeterministic.expect("its two runs differ");
    assert_eq!(found.seed, seed);
    let Divergence::At { first, second, .. } = &found.first_divergence else { panic!("{}", found.first_divergence) };
    let told = [first, second].map(|side| side.clone().unwrap_or_default());
    assert!(told.iter().any(|text| text.contains("power")), "{told:?}");
}

#[test]
fn a_split_brain_becomes_certain_before_it_shows() {
    let scenario = Scenario::named("daemon-crash").expect("it is in the catalogue");
    // This is not the witness in the scenario file. In the shortest run, the first random choices decide
    // everything.
    let case = Case::new(&scenario, ProfileName::Sanlock385, 1);
    let [first, last] = [0, 40].map(|part| count_same_failures(&case, part, 40, 20));
    assert!(first < 15 && last == 20, "{first} and {last} of 20");
}

#[test]
fn only_the_expectation_of_one_profile_is_rewritten() {
    let text = "# A story.\n[expect] # why\nhardened = \"holds\"\nsanlock_3_8_5 = { I-EX = 7 } # known\nbugs = []\n";
    let scenario = Scenario::parse("x", "x.toml", text).expect("it is one");
    let witness = |property, seed| Witness { property, seed: Some(seed) };
    let expected = Expected::Violated(vec![witness(Property::Exclusion, 421), witness(Property::Zombie, 102)]);
    let changed = scenario.text_expecting(ProfileName::Sanlock385, &expected).expect("it says so");
    assert_eq!(changed, text.replace("{ I-EX = 7 }", "{ I-EX = 421, I-ZOMBIE = 102 }"));
    let read = Scenario::parse("x", "x.toml", &changed).expect("it is one");
    assert_eq!(read.expected(ProfileName::Sanlock385), &expected);
    let calm = read.text_expecting(ProfileName::Sanlock385, &Expected::Holds).expect("it says so");
    assert_eq!(calm, text.replace("{ I-EX = 7 }", "\"holds\""));
}

#[test]
fn a_witness_shows_the_first_violation_of_its_seed_in_few_actions() {
    let scenario = Scenario::named("daemon-crash").expect("it is in the catalogue");
    let found = find_witnesses(&scenario, ProfileName::Sanlock385, 0..12, 2, &|| true);
    assert!(found.complete && found.asserted.is_none());
    let run = |seed| simulate(&scenario, ProfileName::Sanlock385, seed, &mut ());
    // `find_witnesses` also runs the seeds that the file names.
    let known = scenario.expected(ProfileName::Sanlock385).witnesses().iter().filter_map(|witness| witness.seed);
    let outcomes = (0..12).chain(known).map(run).collect::<Vec<_>>();
    for Witness { property, seed } in &found.witnesses {
        let shows = outcomes.iter().filter(|outcome| outcome.verdict.property() == Some(property.id()));
        let least = shows.min_by_key(|outcome| outcome.actions).expect("some seed does");
        assert_eq!(*seed, Some(least.seed));
    }
    assert!(found.witnesses.iter().any(|witness| witness.property == Property::Exclusion));
}

#[test]
fn a_stopped_expedition_ends_soon_and_keeps_its_runs() {
    let (scenario, profile) = (&scenarios::generated_template(), ProfileName::Hardened);
    let seeds = u64::MAX - 1..u64::MAX;
    let campaign = scenarios::Campaign { scenario, profile, seeds, jobs: 1, stop_at_violation: true, prepare: None };
    let (asked, mut runs) = (std::sync::atomic::AtomicU64::new(0), 0);
    let go_on = |_, _| asked.fetch_add(1, std::sync::atomic::Ordering::Relaxed) < 5;
    let summary = scenarios::run_guided_generated_campaign(&campaign, &|| true, &go_on, &mut |outcome| {
        runs += outcome.guidance.as_ref().map_or(0, |guidance| guidance.runs);
    });
    assert!((1..=6).contains(&runs) && summary.stopped.is_some() && !summary.complete, "{runs} runs");
}
