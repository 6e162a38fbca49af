//! The laws of the ranking, over invented harms.

use model::Setup;
use proptest::prelude::*;
use reports::account::Harm;
use reports::what_if::{Column, Comparison, Differences};
use scenarios::{Case, Scenario};
use std::sync::LazyLock;
use tune::hazard::Kind;

const RUNS: usize = 12;

static FILE: LazyLock<(Scenario, Setup)> = LazyLock::new(|| {
    let scenario = Scenario::parse("my", "my.toml", "vm = [{ lease = 'R1' }]").unwrap();
    let setup = Case::new(&scenario, scenario.sanlock_profile(), 0).setup;
    (scenario, setup)
});

/// The hazards of a setting, and in how many runs it has each kind of harm.
#[derive(Clone, Debug)]
struct Invented {
    name: String,
    hazards: Vec<Kind>,
    harmed_runs: [usize; 6],
}

impl Invented {
    fn runs(&self) -> Vec<Harm> {
        let run = |index| {
            let [split, limits, reset, lost, unlocked, paused] = self.harmed_runs.map(|runs| index < runs);
            let mut harm = Harm {
                two_owners: u64::from(split) * 1_000_000,
                breaks_limits: limits,
                resets: reset.into(),
                has_lost_leases: lost,
                paused: paused.into(),
                ..Harm::default()
            };
            harm.details.has_unlocked_write = unlocked;
            harm
        };
        (0..RUNS).map(run).collect()
    }

    fn is_no_worse_than(&self, other: &Invented) -> bool {
        self.hazards.iter().all(|it| other.hazards.contains(it))
            && self.harmed_runs.iter().zip(other.harmed_runs).all(|(own, other)| *own <= other)
    }
}

fn settings() -> impl Strategy<Value = Vec<Invented>> {
    let runs = || prop_oneof![3 => Just(0), 1 => Just(RUNS), 1 => 0..=RUNS];
    let split = prop_oneof![8 => Just(0), 1 => 0..=RUNS];
    let hazards =
        prop_oneof![5 => Just(vec![]), 1 => prop::sample::subsequence(vec![Kind::Newcomer, Kind::LongWait], 1..=2)];
    let of_one = (hazards, split, [runs(), runs(), runs(), runs(), runs()]);
    prop::collection::vec(of_one, 2..6).prop_map(|all| {
        let named = all.into_iter().enumerate().map(|(index, (hazards, split, [a, b, c, d, e]))| Invented {
            name: format!("key={index}"),
            hazards,
            harmed_runs: [split, a, b, c, d, e],
        });
        named.collect()
    })
}

/// Compares the settings for a file that has the hazard `LongWait`.
fn best(settings: &[Invented]) -> Option<String> {
    let ((scenario, setup), of_file) = (&*FILE, vec![Kind::LongWait]);
    let runs = settings.iter().map(Invented::runs).collect::<Vec<_>>();
    let mut common = of_file.clone();
    common.retain(|kind| settings.iter().all(|it| it.hazards.contains(kind)));
    let column = |(it, runs): (&Invented, &Vec<Harm>)| Column {
        not_tested: Vec::new(),
        is_hazardous: it.hazards.iter().any(|kind| !of_file.contains(kind)),
        ..Column::new(it.name.clone(), runs, scenario, scenario).with_hazards(&it.hazards, &common)
    };
    let columns = settings.iter().zip(&runs).map(column).collect::<Vec<_>>();
    let comparison = Comparison {
        scenario: String::new(),
        profile: "sanlock_5_1",
        runs: RUNS as u64,
        has_machines: true,
        has_volumes: false,
        is_incident: false,
        draws_moment: false,
        advice: None,
        warnings: Vec::new(),
        kinds_of_lease: Vec::new(),
        io_timeout: 0,
        watchdog: 0,

        differences: Differences::of(&columns, &runs, setup),
        columns,
    };
    let best = comparison.best().map(|index| settings[index].name.clone());
    assert!(comparison.headline().starts_with(best.as_deref().unwrap_or_default()), "{}", comparison.headline());
    best
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    #[test]
    fn the_order_of_the_settings_does_not_matter(
        (one, other) in settings().prop_flat_map(|all| (Just(all.clone()), Just(all).prop_shuffle())),
    ) {
        prop_assert_eq!(best(&one), best(&other));
    }

    #[test]
    fn a_setting_is_best_exactly_if_it_is_best_in_each_of_its_pairs(all in settings()) {
        let wins_each_pair = |one: &&Invented| {
            let mut rivals = all.iter().filter(|other| other.name != one.name);
            rivals.all(|other| best(&[(*one).clone(), other.clone()]).as_ref() == Some(&one.name))
        };
        prop_assert_eq!(best(&all), all.iter().find(wins_each_pair).map(|it| it.name.clone()));
    }

    #[test]
    fn the_best_adds_no_hazard_and_no_other_does_less_harm_in_every_way(all in settings()) {
        let name = best(&all);
        if let Some(best) = all.iter().find(|it| Some(&it.name) == name.as_ref()) {
            prop_assert!(!best.hazards.contains(&Kind::Newcomer));
            prop_assert!(all.iter().all(|other| other.name == best.name || !other.is_no_worse_than(best)));
        }
    }
}
