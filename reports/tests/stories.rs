//! Checks that the summaries of the catalogue's runs are short, in order and relevant.

use crate::depth::depth;
use reports::story::{LINES_MAX, Story};
use scenarios::{Case, Expected, ProfileName, Scenario, Verdict, catalogue, record_with, replay, simulate};

fn story_of(scenario: &Scenario, profile: ProfileName, seed: u64) -> (Verdict, Vec<String>) {
    let case = Case::new(scenario, profile, seed);
    let mut story = Story::new(&case.setup);
    let outcome = simulate(scenario, profile, seed, &mut story);
    let lines = story.lines(&outcome.verdict);
    (outcome.verdict, lines)
}

/// Returns the time in a numbered line.
fn moment(line: &str) -> Option<f64> {
    let (number, rest) = line.split_once(". ")?;
    number.trim().parse::<u32>().ok()?;
    rest.split_whitespace().next()?.parse().ok()
}

#[test]
fn a_story_is_short_and_in_order() {
    for scenario in catalogue().iter().step_by(depth(20, 5)) {
        for profile in ProfileName::ENGINES {
            let (verdict, lines) = story_of(scenario, profile, 1);
            let whole = lines.join("\n");
            assert!(lines.len() <= LINES_MAX, "{}: {} lines\n{whole}", scenario.name, lines.len());
            assert!(lines.iter().all(|line| !line.contains('\n')), "{whole}");
            let moments = lines.iter().filter_map(|line| moment(line)).collect::<Vec<_>>();
            assert!(moments.is_sorted(), "{}\n{whole}", scenario.name);
            let last = lines.last().expect("it has an end");
            assert!(last.starts_with("=>"), "{whole}");
            match verdict {
                Verdict::Violated(violation) => assert!(last.contains(violation.property.id()), "{whole}"),
                Verdict::Holds => assert!(last.ends_with("Every invariant held."), "{whole}"),
                Verdict::Asserted { what, .. } => assert!(last.contains(what.lines().next().unwrap_or("")), "{whole}"),
            }
        }
    }
}

#[test]
fn a_replay_tells_the_same_story_as_the_run() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let case = Case::new(&scenario, ProfileName::Sanlock385, 2);
    let (mut run, mut again) = (Story::new(&case.setup), Story::new(&case.setup));
    let (outcome, trace) = record_with(&case, &mut run);
    let replayed = replay(&trace, &trace.case(), &mut again);
    assert_eq!(run.lines(&outcome.verdict), again.lines(&replayed.verdict));
}

#[test]
fn a_power_loss_and_what_came_of_it_is_told() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let (_, lines) = story_of(&scenario, ProfileName::Hardened, 1);
    let whole = lines.join("\n");
    for words in ["lost power", "booted again", "acquired lease"] {
        assert!(whole.contains(words), "{words}\n{whole}");
    }
}

/// Each violation that the catalogue expects has a short summary that ends with it. `--nocapture` shows the summaries.
#[test]
#[ignore = "slow"]
fn each_expected_violation_is_told_in_few_lines() {
    let mut stories = 0;
    for scenario in catalogue() {
        for profile in ProfileName::ENGINES {
            let Expected::Violated(_) = scenario.expected(profile) else { continue };
            let mut runs = (1..=depth(1, 5)).map(|seed| (seed, story_of(&scenario, profile, seed)));
            let Some((seed, (_, lines))) = runs.find(|(_, (verdict, _))| !verdict.holds()) else { continue };
            println!("\n{} ({profile}), seed {seed}\n{}", scenario.name, lines.join("\n"));
            assert!(lines.len() <= 30, "{} lines for {} ({profile}), seed {seed}", lines.len(), scenario.name);
            let last = lines.last().expect("a story has an end");
            assert!(last.contains("is violated"), "{} ({profile}), seed {seed}: {last}", scenario.name);
            stories += 1;
        }
    }
    assert!(stories >= 15, "only {stories} violations were found");
}
