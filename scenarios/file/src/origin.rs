//! Distinguishes users' scenarios from those that come with leaselab, whose runs are pinned by digests and witnesses.

use crate::catalogue::has_file_named;
use crate::scenario::Scenario;

/// Whether a name has the form of a generated scenario's or a sequence's.
fn is_of_series(name: &str) -> bool {
    match name.split_once('-') {
        Some(("generated" | "generated5", seed)) => seed.parse::<u64>().is_ok(),
        Some(("sequence", steps)) => {
            matches!(steps.split('+').next().map(|kind| kind.trim_end_matches("-no-timeout")), Some("classic" | "caw"))
        }
        _ => false,
    }
}

/// Whether a scenario is none of the catalogue, no variant, no sequence, and not generated. Options change the text of
/// such a scenario but not its file, and a trace changes its file but not its text.
pub fn is_users(scenario: &Scenario) -> bool {
    let Scenario { name, file, .. } = scenario;
    let has_file_of_catalogue = *file == format!("catalog/{name}.toml") && has_file_named(name);
    !(has_file_of_catalogue || has_pinned_runs(scenario))
}

/// Whether a scenario is a variant, a sequence, generated, or one of the catalogue whose text no option has changed.
pub fn has_pinned_runs(scenario: &Scenario) -> bool {
    let Scenario { name, file, .. } = scenario;
    // The shrinker names its drafts like files.
    let is_file = file.ends_with(".toml") && !name.ends_with("-small");
    let is_of_series = is_of_series(name.trim_end_matches("-small")) && !is_file;
    let is_variant = name == file && name.contains('+');
    is_of_series || is_variant || scenario.is_in_catalogue()
}
