//! Simulates one seed of a scenario under both engines, and prints how each run ends.
//!
//! `cargo run --example simulate`

use scenarios::{ProfileName, Scenario, Verdict, simulate};

/// Returns one line for each engine.
fn verdicts(scenario: &Scenario, seed: u64) -> Vec<String> {
    let verdict = |profile| match simulate(scenario, profile, seed, &mut ()).verdict {
        Verdict::Violated(violation) => format!("{profile}: {} is violated: {}", violation.property, violation.what),
        other => format!("{profile}: {other}"),
    };
    ProfileName::ENGINES.map(verdict).to_vec()
}

fn main() {
    // `Scenario::parse` reads the text of a file of your own.
    let scenario = Scenario::named("daemon-crash").expect("it is in the catalogue");
    println!("{}\n{}", scenario.title(), verdicts(&scenario, 0).join("\n"));
}

#[test]
fn only_3_8_5_has_two_owners() {
    let lines = verdicts(&Scenario::named("daemon-crash").unwrap(), 0);
    assert_eq!(lines.iter().filter(|line| line.contains("I-EX")).count(), 1);
    assert!(lines.iter().any(|line| line.starts_with("sanlock_3_8_5: I-EX is violated")), "{lines:?}");
}
