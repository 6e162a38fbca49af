//! Compares `simulate` and `check` on generated files of the kind that users write.

use crate::check::derived_verdicts::Checked;
use crate::support::users_file::UsersFile;
use crate::support::{depth, folder, run, unwrapped, width};
use scenarios::{Scenario, SplitBrainSearch};

const SIMULATED_SEEDS: u64 = 40;

fn compare(half: u64) {
    let (folder, mut wrong) = (folder(&format!("differential-{half}")), Vec::new());
    for seed in (half..width(2, depth(6, 200))).step_by(2) {
        let text = UsersFile::new(seed).text();
        std::fs::write(folder.join("my.toml"), &text).unwrap();
        let scenario = Scenario::parse("my", "my.toml", &text).unwrap();
        let simulated =
            SplitBrainSearch::new(scenario.usual_profile(), 1, &|| true).first(&scenario, 0..SIMULATED_SEEDS);
        let Checked { status, text: output, result, derived } = Checked::of(&folder, "my.toml --trace my.trace");
        // A lesser violation is red, but must not stand for a search that claims to exclude the split brain.
        let property = result["property"].as_str().and_then(model::history::Property::from_id);
        let is_qualified = derived["not_searched"][0].is_string() || derived["has_unproved_timeouts"] == true;
        println!(
            "{seed}: simulated {simulated:?}, status {status}, {property:?}, qualified {is_qualified}, needs {}",
            derived["path_needs"]
        );
        let is_missed = simulated.is_some() && !property.is_some_and(|it| it.rule().is_split_brain);
        let is_explained = status != 1
            || result["trace"].is_string()
            || unwrapped(&output).contains("the simulator does not follow the path");
        if result["trace"].is_string() {
            run(&folder, "replay my.trace", 0);
        }
        if is_missed
            || !is_explained
            || status == 1 && property.is_none()
            || is_qualified && output.starts_with("No violation within the bounds")
        {
            wrong.push(format!("file {seed}, simulated {simulated:?}:\n{text}\n{output}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_simulated_split_brain_meets_an_unqualified_verdict_in_even_files() {
    compare(0);
}

#[test]
fn no_simulated_split_brain_meets_an_unqualified_verdict_in_odd_files() {
    compare(1);
}
