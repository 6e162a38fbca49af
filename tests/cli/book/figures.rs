//! Compares the counts in the manual with the catalogue.

use super::{Page, RENEW, leaselab, scratch};
use crate::support::root;
use serde_json::Value;
use std::sync::LazyLock;
use text::number::grouped;

static CATALOGUE: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(&leaselab(root(), "list --json")).expect("it is JSON"));

static GATE: LazyLock<String> =
    LazyLock::new(|| leaselab(&scratch("conversations"), "gate check-host-ids-equal --quick --verbose"));

fn listed(kind: &str) -> &'static [Value] {
    CATALOGUE[kind].as_array().expect("it is a list")
}

/// Returns the number of states of a world. `None`: there is no such world, or no search has completed it.
fn states(name: &str) -> Option<u64> {
    listed("worlds").iter().find(|world| world["name"] == name)?["unique_states"].as_u64()
}

fn number(word: &str) -> Option<u64> {
    word.replace(',', "").parse().ok()
}

/// Checks each number before a word such as "mutants". States must be those of a world in the same paragraph.
fn check_counts(page: &Page) {
    for paragraph in page.text.split("\n\n") {
        let words = paragraph.split(|char: char| char.is_whitespace() || "`[]()*".contains(char));
        let words = words.map(|word| word.trim_end_matches(['.', ',', ':', ';'])).collect::<Vec<_>>();
        let mut renewed = paragraph.to_owned();
        for (count, noun) in words.windows(2).filter_map(|pair| Some((number(pair[0])?, pair[1]))) {
            let expected = match noun {
                "scenarios" | "worlds" | "properties" | "behaviours" | "mutants" | "faults" => {
                    vec![listed(noun).len() as u64]
                }
                "rules" | "invariants" => vec![listed("properties").len() as u64],
                "states" => words.iter().copied().filter_map(states).collect(),
                "failures" => vec![Page::read("docs/reference/catalogue.md").table("Scenarios with VMs").len() as u64],
                "conversations" => {
                    // The gate counts them for each release.
                    GATE.split(" conversations").filter_map(|before| number(before.rsplit(' ').next()?)).collect()
                }
                _ => continue,
            };
            if expected.contains(&count) {
                continue;
            }
            let message = format!("{}: found {count} {noun}, expected {expected:?}. {RENEW}", page.name);
            // With several candidates, only the author knows which is meant.
            let new = *expected.first().filter(|new| expected.iter().all(|other| other == *new)).expect(&message);
            let old = renewed.clone();
            for (count, new) in [(grouped(count), grouped(new)), (count.to_string(), new.to_string())] {
                renewed = renewed.replace(&format!("{count} {noun}"), &format!("{new} {noun}"));
            }
            assert!(page.renew(&old, &renewed), "{message}");
        }
    }
}

#[test]
fn counts_are_those_of_the_catalogue() {
    // The specification and the recorded data describe sanlock, not the catalogue.
    let is_about_sanlock = |page: &Page| page.name.starts_with("docs/spec") || page.name.starts_with("tests/data");
    Page::all().iter().filter(|page| !is_about_sanlock(page)).for_each(check_counts);
    let page = Page::read("docs/internals/measurements.md");
    for row in page.table("Large worlds") {
        let name = row[0].split(' ').next().unwrap_or_default();
        let [old, new] =
            [row[1], &grouped(states(name).expect(name))].map(|states| format!("| {} | {states} |", row[0]));
        assert!(old == new || page.renew(&old, &new), "{}: expected {new}. {RENEW}", page.name);
    }
}

/// Returns each "N of M" in a text.
fn rates(text: &str) -> Vec<(u64, u64)> {
    let words = text.split_whitespace().collect::<Vec<_>>();
    words.windows(3).filter(|it| it[1] == "of").filter_map(|it| number(it[0]).zip(number(it[2]))).collect()
}

#[test]
fn the_readme_quotes_current_rates_and_the_weakest() {
    let page = Page::read("docs/internals/comparison.md");
    let all = page.table("How detection is measured").iter().flat_map(|row| rates(row[2])).collect::<Vec<_>>();
    assert!(all.iter().any(|(_, tried)| *tried == listed("mutants").len() as u64), "no row counts all mutants");
    let quoted = rates(&Page::read("README.md").text);
    assert!(quoted.iter().all(|rate| all.contains(rate)), "README.md has {quoted:?}, and comparison.md {all:?}");
    let trust = Page::read("docs/concepts/trust.md");
    assert_eq!(trust.table("Would a bug be noticed?").iter().flat_map(|row| rates(row[1])).collect::<Vec<_>>(), quoted);
    let weakest = all.iter().min_by_key(|(caught, tried)| 1000 * caught / tried).expect("there are rates");
    assert!(quoted.contains(weakest), "README.md lacks the weakest rate, {weakest:?}");
}

#[test]
#[should_panic(expected = "found 5 states")]
fn a_changed_figure_is_noticed() {
    check_counts(&Page::made_up("`check-ballots-2` has 5 states."));
}
