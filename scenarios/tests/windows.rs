//! The downtimes that formulas allow, and those that the simulator shows.

use model::history::Property;
use scenarios::{Case, Expected, ProfileName, Scenario, Wait, run_case};

const SECOND: u64 = 1_000_000;

fn with_formula(formula: &str, more: &str) -> Result<Scenario, String> {
    let text = format!("# db.\n[[resource]]\n[[vm]]\nname = 'db'\nlease = 'R1'\nrestart_within = '{formula}'\n{more}");
    Scenario::parse("db", "db.toml", &text).map_err(|bad| bad.to_string())
}

#[test]
fn a_window_follows_the_settings() {
    for (formula, more, seconds) in [
        ("5s..10s", "", (5, 10)),
        ("1 min .. 2 min", "", (60, 120)),
        ("8 * io_timeout + watchdog", "", (140, 140)),
        ("8 * io_timeout + watchdog", "[cluster]\nio_timeout = 20", (220, 220)),
        ("boot - 30s - poll", "", (0, 90)),
        ("min(boot, 50s) or 2 * (1s + 2s)", "", (6, 50)),
        ("max(boot, 50s)", "", (50, 120)),
        ("silent(no_answer)", "", (66, 69)),
        ("second_attempt(0s)", "[manager]\nVdsRefreshRate = 2", (280, 282)),
    ] {
        let scenario = with_formula(formula, more).unwrap();
        let (low, high) = Case::new(&scenario, ProfileName::Hardened, 0).setup.vms[0].back.unwrap();
        assert_eq!((low / SECOND, high / SECOND), seconds, "{formula}");
    }
}

#[test]
fn a_window_is_explained() {
    let scenario = with_formula("boot + poll + poll", "").unwrap();
    let text =
        "db may be down for 20 s to 126 s, which is boot + poll + poll; boot is 20 s to 120 s; poll is 0 s to 3 s.";
    assert_eq!(Case::new(&scenario, ProfileName::Hardened, 0).explain_window(0).as_deref(), Some(text));
    assert_eq!(Case::new(&scenario, ProfileName::WithoutLeases, 0).explain_window(0), None);
}

#[test]
fn a_bad_formula_is_refused_with_its_line() {
    for (formula, words) in [
        ("boot + strat", "a timer like start, found \"strat\""),
        ("max(boot", "expected \",\", found the end"),
        ("boot start", "found \"start\""),
        ("boot +", "found the end"),
        (&"(".repeat(9_000), "at most 500 characters"),
    ] {
        let error = with_formula(formula, "").unwrap_err();
        assert!(error.starts_with("db.toml:6:") && error.contains(words), "{error}");
    }
}

/// Prints the window of each machine, and its shortest and longest downtime with their seeds.
fn fits(scenario: &Scenario, seeds: u64) -> bool {
    let (mut seen, mut violations) = (vec![Vec::new(); scenario.vms.len()], Vec::new());
    for seed in 0..seeds {
        // The run goes on after I-UP, to show how long the machine is really down.
        let case = Case { wanted: Some(Property::OneCopy), ..Case::new(scenario, ProfileName::Hardened, seed) };
        let outcome = run_case(&case, &mut ());
        violations.extend(outcome.passed.first().map(|it| it.id()).or(outcome.verdict.property()).map(|id| (id, seed)));
        for loss in outcome.losses {
            match loss.wait {
                Wait::Over(micros) => seen[usize::from(loss.which)].push((micros, seed)),
                Wait::Longer(_) => violations
                    .extend(case.setup.vms[usize::from(loss.which)].back.map(|_| ("the run ends too early", seed))),
            }
        }
    }
    let (mut line, mut is_tight) = (scenario.name.clone(), true);
    let seconds = |micros| format!("{:.1}", micros as f64 / 1e6);
    for (vm, seen) in Case::new(scenario, ProfileName::Hardened, 0).setup.vms.iter().zip(seen) {
        let (Some((low, high)), Some(least), Some(most)) = (vm.back, seen.iter().min(), seen.iter().max()) else {
            continue;
        };
        is_tight &= least.0 <= low + 10 * SECOND && high <= most.0 + 10 * SECOND;
        let [low, high, from, to] = [low, high, least.0, most.0].map(seconds);
        line += &format!(" {low}..{high} seen {from}..{to} ({}, {})", least.1, most.1);
    }
    let violated = violations.first().map(|(id, seed)| format!(" VIOLATED in {}: {id} {seed}", violations.len()));
    println!("{line}{}{}", if is_tight { "" } else { " WIDE" }, violated.unwrap_or_default());
    is_tight && violations.is_empty()
}

mod on_request {
    use super::*;

    /// No seed leaves a window, and some come within 10 s of each end. `ONLY` selects scenarios by parts of their names.
    #[test]
    #[ignore = "long: SEEDS=100000 cargo test --release -p scenarios --test main -- --ignored --nocapture windows"]
    #[allow(clippy::disallowed_methods)]
    fn the_windows_of_the_catalogue_hold_and_are_tight() {
        let seeds = std::env::var("SEEDS").map_or(100_000, |seeds| seeds.parse().expect("a number"));
        let only = std::env::var("ONLY").unwrap_or_default();
        let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/catalog")).unwrap();
        let mut wrong = Vec::new();
        for path in folder.map(|entry| entry.unwrap().path()).collect::<std::collections::BTreeSet<_>>() {
            let (name, text) = (path.file_name().unwrap().to_string_lossy(), std::fs::read_to_string(&path).unwrap());
            if text.contains("restart_within") && only.split(' ').any(|part| name.contains(part)) {
                let scenario = Scenario::parse(&name, &name, &text).unwrap();
                if *scenario.expected(ProfileName::Hardened) == Expected::Holds && !fits(&scenario, seeds) {
                    wrong.push(scenario.name);
                }
            }
        }
        assert!(wrong.is_empty(), "{wrong:?}");
    }
}
