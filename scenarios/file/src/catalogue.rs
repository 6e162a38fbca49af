//! The catalogue: the scenario files of `scenarios/catalog/`, which the build script puts into the program. Most are
//! simulated. The model checker searches the state spaces of the others completely.

use crate::scenario::Scenario;

/// Name and text of each file, sorted by name.
const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/catalogue.rs"));

/// The prefix of scenarios whose state space is searched completely. All others are simulated.
const WORLD: &str = "check-";

/// Returns all simulated scenarios of the catalogue, sorted by name.
///
/// # Panics
///
/// Panics if a file is invalid. A test reads all of them.
pub fn catalogue() -> Vec<Scenario> {
    FILES.iter().filter(|(name, _)| !name.starts_with(WORLD)).map(|(name, text)| parse_file(name, text)).collect()
}

/// Returns all scenarios whose state space is searched completely, sorted by name. Each has a [`Scenario::check`].
///
/// # Panics
///
/// Panics if a file is invalid. A test reads all of them.
pub fn worlds() -> Vec<Scenario> {
    FILES.iter().filter(|(name, _)| name.starts_with(WORLD)).map(|(name, text)| parse_file(name, text)).collect()
}

/// Finds a scenario or a world by its name.
pub(super) fn file_named(name: &str) -> Option<Scenario> {
    FILES.iter().find(|(known, _)| *known == name).map(|(name, text)| parse_file(name, text))
}

pub(super) fn has_file_named(name: &str) -> bool {
    FILES.iter().any(|(known, _)| *known == name)
}

/// Whether there is a file with the name and the text of this scenario.
pub(super) fn has_file_of(scenario: &Scenario) -> bool {
    // Reading a file may change its typography, so a text that differs is read before it counts as different.
    let is_this = |name: &str, text: &str| text == scenario.text || parse_file(name, text).text == scenario.text;
    FILES.iter().any(|(name, text)| *name == scenario.name && is_this(name, text))
}

/// Parses a file of the catalogue. Panics if it is invalid.
fn parse_file(name: &str, text: &str) -> Scenario {
    let file = format!("catalog/{name}.toml");
    Scenario::parse(name, &file, text).unwrap_or_else(|error| panic!("{error}"))
}
