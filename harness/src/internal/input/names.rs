//! Tells scenarios with one name apart, because all outputs identify a result by that name.

use scenarios::Scenario;
use scenarios::origin::is_own;
use std::collections::BTreeMap;
use std::path::Path;

/// Puts as many of their directories before equal names as it takes, such as `east/outage`. Other names stay.
pub(super) fn tell_apart(all: Vec<&mut Scenario>) {
    let mut by_name = BTreeMap::<String, Vec<&mut Scenario>>::new();
    for scenario in all {
        by_name.entry(scenario.name.clone()).or_default().push(scenario);
    }
    for equals in by_name.into_values().filter(|equals| equals.iter().any(|it| it.file != equals[0].file)) {
        let differ = |levels: &usize| {
            let is_apart =
                |one: &Scenario, other: &Scenario| one.file == other.file || name(one, *levels) != name(other, *levels);
            equals.iter().all(|one| equals.iter().all(|other| is_apart(one, other)))
        };
        let deepest = equals.iter().map(|it| it.file.split('/').count()).max().unwrap_or(1);
        let levels = (1..=deepest).find(differ);
        for scenario in equals {
            // Only their extensions may differ.
            let new = levels.map_or_else(|| scenario.file.clone(), |levels| name(scenario, levels));
            scenario.name = new.replace(char::is_control, "_");
        }
    }
}

/// Returns the name of a user's file with so many of its directories.
fn name(scenario: &Scenario, levels: usize) -> String {
    if !is_own(scenario) {
        return scenario.name.clone();
    }
    let parent = Path::new(&scenario.file).parent().unwrap_or(Path::new("")).to_string_lossy();
    let folders = parent.split('/').filter(|it| !it.is_empty()).collect::<Vec<_>>();
    let last = folders[folders.len().saturating_sub(levels)..].join("/");
    format!("{}/{}", if last.is_empty() { "." } else { &last }, scenario.name)
}
