//! Each excuse for a real daemon is needed by each release that it names.

use crate::support::{SANLOCK, root, sanlock_5, sanlock_is_installed};
use lease_core::profile::Original;
use model::excuse::{Excuse, Excused, Scope};
use model::history::Property;
use scenarios::{Case, ProfileName, Scenario, run_case};
use std::path::Path;

/// Scenarios of the catalogue whose runs need excuses. Each other excuse has a scenario with its name.
const NEEDING: [&str; 4] = ["add-and-remove-races", "index-races", "one-way-path", "quick-holds-on-slow-storage"];

fn check(program: &str, release: Original) {
    let external = Some(real::Sanlock::open(Path::new(program), None).unwrap().external());
    let has = |excuse: &Excuse| matches!(excuse.scope(), Scope::Real(releases) if releases.contains(&release));
    let own = Excuse::ALL.iter().filter(|excuse| has(excuse)).filter_map(|excuse| {
        let file = root().join(format!("scenarios/tests/data/excuses/{}.toml", excuse.name()));
        Some(Scenario::parse(excuse.name(), "own.toml", &std::fs::read_to_string(file).ok()?).unwrap())
    });
    let mut excused = Excused::default();
    for scenario in own.chain(NEEDING.iter().map(|name| Scenario::named(name).unwrap())) {
        let scenario = Scenario { external: external.clone(), ..scenario };
        // The build decides about the excuses, not the profile. And the run goes on after known violations.
        let case = |seed| Case { wanted: Some(Property::Life), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
        for case in (0..2).map(case).filter(|case| case.lacks().is_none()) {
            let verdict = run_case(&case, &mut excused).verdict;
            assert!(verdict.holds(), "{}: {verdict}", scenario.name);
        }
    }
    let real = Excuse::ALL.iter().filter(|excuse| matches!(excuse.scope(), Scope::Real(_)));
    let wrong = real.filter(|excuse| (excused.times(**excuse) > 0) != has(excuse)).collect::<Vec<_>>();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
#[ignore = "slow"]
fn sanlock_3_needs_each_of_its_excuses() {
    if sanlock_is_installed() {
        check(SANLOCK, Original::Sanlock3);
    }
}

#[test]
fn sanlock_5_needs_each_of_its_excuses() {
    sanlock_5().iter().for_each(|program| check(program, Original::Sanlock5));
}
