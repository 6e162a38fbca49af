//! Tells a user's scenarios from those that are built in.

use super::canary;
use scenarios::{Scenario, generated_like, generated_template, generated_template_5, seed_of_generated, sequences};
use std::path::Path;

/// Whether a scenario is the user's own: it is not in the catalogue, not generated, no sequence, and not the canary.
pub(crate) fn is_own(scenario: &Scenario) -> bool {
    let is_canary = scenario.name == canary::NAME && scenario.text == canary::scenario().text;
    !(scenario.is_in_catalogue()
        || is_canary
        || is_generated(scenario)
        || is_sequence(scenario)
        || is_generated_world(scenario)
        || has_file_of_catalogue(scenario))
}

/// Whether a scenario was taken from the catalogue. Options change the text of a scenario, but not its file.
pub(crate) fn has_file_of_catalogue(scenario: &Scenario) -> bool {
    Scenario::named(&scenario.name).is_some_and(|known| known.file == scenario.file)
}

/// Whether options have changed a scenario of the catalogue or a generated one.
pub(crate) fn is_changed(scenario: &Scenario) -> bool {
    match seed_of_generated(&scenario.name).filter(|_| is_generated(scenario)) {
        Some(seed) => generated_like(scenario, seed).text != scenario.text,
        None if is_sequence(scenario) => {
            sequences::named(&scenario.name).is_some_and(|sequence| sequence.text != scenario.text)
        }
        None => !scenario.is_in_catalogue() && has_file_of_catalogue(scenario),
    }
}

/// Whether a scenario is a generated one, or their template.
pub(crate) fn is_generated(scenario: &Scenario) -> bool {
    let has_such_a_name = seed_of_generated(&scenario.name).is_some()
        || [generated_template(), generated_template_5()].iter().any(|template| template.name == scenario.name);
    has_such_a_name && scenario.file == scenario.name && !Path::new(&scenario.file).is_file()
}

pub(crate) fn is_generated_world(scenario: &Scenario) -> bool {
    scenario.file == scenario.name
        && scenarios::generated_world_named(&scenario.name).is_some()
        && !Path::new(&scenario.file).is_file()
}

fn is_sequence(scenario: &Scenario) -> bool {
    scenario.file == scenario.name && sequences::is_name(&scenario.name) && !Path::new(&scenario.file).is_file()
}
