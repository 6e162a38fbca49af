//! Tests the catalogue as a whole: its files are complete, and it contains every kind of scenario. `tests/cli/gate/catalogue.rs`
//! tests whether each scenario has the expected verdict.

use crate::support::root;
use scenarios::{Expected, ProfileName, Scenario, catalogue, worlds};
use std::collections::BTreeSet;

/// The minimum length of a description, in lines. It states who takes part, what is expected, and why.
const SHORTEST_STORY: usize = 5;

#[test]
fn every_file_tells_a_story_and_is_in_the_catalogue_by_its_name() {
    let stories = catalogue().into_iter().chain(worlds()).collect::<Vec<_>>();
    assert!(stories.len() >= 15, "{} stories are too few", stories.len());
    for story in &stories {
        let lines = story.story.lines().collect::<Vec<_>>();
        assert!(lines.len() >= SHORTEST_STORY, "{}: {} lines tell no story", story.name, lines.len());
        // The title is one sentence, which lists show without the rest.
        assert!(story.title().ends_with('.') && lines[1].is_empty(), "{}: {:?}", story.name, story.title());
    }
    let folder = root().join("scenarios/catalog");
    let files = std::fs::read_dir(&folder).expect("the folder can be listed");
    let files = files.map(|entry| entry.expect("it can be listed").path()).filter(|path| !path.ends_with("README.md"));
    let files = files.map(|path| {
        assert_eq!(path.extension().and_then(|extension| extension.to_str()), Some("toml"), "{}", path.display());
        path.file_stem().expect("it has a name").to_string_lossy().into_owned()
    });
    let names = stories.into_iter().map(|story| story.name).collect::<BTreeSet<_>>();
    assert_eq!(names, files.collect::<BTreeSet<_>>());
}

#[test]
fn the_catalogue_has_every_kind_of_story() {
    let stories = catalogue();
    let announces = |story: &Scenario, profile| matches!(story.expected(profile), Expected::Violated(_));
    let within = stories.iter().filter(|story| !story.beyond).collect::<Vec<_>>();
    for story in &within {
        assert!(!announces(story, ProfileName::Hardened), "{} is within the fault model", story.name);
    }
    let holes = within.iter().filter(|story| announces(story, ProfileName::Sanlock385)).count();
    assert!(holes >= 10, "only {holes} stories show what the hardened profile is for");
    let prices = stories.iter().filter(|story| announces(story, ProfileName::Hardened)).count();
    assert!(prices >= 8, "only {prices} stories show what an assumption is worth");
}
