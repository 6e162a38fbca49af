//! The catalogue: the scenario files of `scenarios/catalog/`, which the build script puts into the program. Most are
//! simulated. The model checker searches the state spaces of the others completely.

use crate::parse::opening_comment;
use crate::scenario::Scenario;
use crate::typography;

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

/// Returns the names of [`catalogue`], without parsing its files.
pub fn scenario_names() -> impl Iterator<Item = &'static str> {
    FILES.iter().map(|(name, _)| *name).filter(|name| !name.starts_with(WORLD))
}

/// Returns the names of [`worlds`], without parsing their files.
pub fn world_names() -> impl Iterator<Item = &'static str> {
    FILES.iter().map(|(name, _)| *name).filter(|name| name.starts_with(WORLD))
}

/// Returns the [`Scenario::title`] of a scenario or a world, without parsing its file.
pub fn title_of(name: &str) -> Option<String> {
    Some(opening_comment(text_of(name)?).lines().next().unwrap_or(name).to_owned())
}

fn text_of(name: &str) -> Option<&'static str> {
    FILES.binary_search_by_key(&name, |(known, _)| known).ok().map(|index| FILES[index].1)
}

/// Finds a scenario or a world by its name.
pub(super) fn file_named(name: &str) -> Option<Scenario> {
    text_of(name).map(|text| parse_file(name, text))
}

/// Whether there is a file with the name and the text of this scenario.
pub(super) fn has_file_of(scenario: &Scenario) -> bool {
    // Reading a file may change its typography, which makes it no other file.
    text_of(&scenario.name).is_some_and(|text| text == scenario.text || typography::plain(text) == scenario.text)
}

/// Parses a file of the catalogue. Panics if it is invalid.
fn parse_file(name: &str, text: &str) -> Scenario {
    let file = format!("catalog/{name}.toml");
    Scenario::parse(name, &file, text).unwrap_or_else(|error| panic!("{error}"))
}
