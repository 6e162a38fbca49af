//! Each kind of answer says what was not judged.

use crate::support::{folder, json, leaselab_in, read, root, stdout, unwrapped};
use std::path::{Path, PathBuf};

/// Returns a folder with `own.toml`, in which a rollback of the whole disk hides that 3.8.5 calls a live host dead.
fn with_scenario(name: &str) -> PathBuf {
    let (folder, text) = (folder(name), read(&root().join("scenarios/tests/data/unrelated-damage.toml")));
    let text = text + "[[event]]\nat = \"1ms\"\ndo = \"snapshot\"\n[[event]]\nat = \"2ms\"\ndo = \"rollback\"\n";
    std::fs::write(folder.join("own.toml"), text).unwrap();
    folder
}

fn answer(folder: &Path, arguments: &str) -> String {
    unwrapped(&stdout(&leaselab_in(folder, arguments)))
}

const SIMULATE: &str = "simulate own.toml --profile sanlock_3_8_5";

#[test]
fn a_campaign_and_the_merge_of_its_parts_name_and_count_their_excuses() {
    let folder = &with_scenario("excuses-campaign");
    let whole = answer(folder, &format!("{SIMULATE} --seeds 0..4 --count -v --json whole.json"));
    for part in 1..=2 {
        answer(folder, &format!("{SIMULATE} --seeds 0..4 --shard {part}/2 --json {part}.json"));
    }
    let merged = answer(folder, "merge 1.json 2.json -v --json merged.json");
    let excused = &json(&folder.join("whole.json"))["excused"];
    assert_eq!(*excused, json(&folder.join("merged.json"))["excused"]);
    let mut uses = excused[0]["not_judged"].as_array().unwrap().iter();
    let times = &uses.find(|it| it["property"] == "I-STATUS" && it["excuse"] == "damaged-area").unwrap()["times"];
    let (judged, all) = (excused[0]["answers_judged"].as_u64().unwrap(), excused[0]["answers"].as_u64().unwrap());
    assert!(0 < judged && judged < all, "{excused}");
    for text in [whole, merged] {
        assert!(text.contains("For part of the runs, leaselab did not check that"), "{text}");
        assert!(text.contains(&format!("damaged-area I-STATUS {times} ")), "{text}");
        assert!(text.contains(&format!("replies checked without an exemption: {judged} of {all} (")), "{text}");
    }
}

#[test]
fn a_run_its_page_and_its_replay_name_their_excuses() {
    let folder = &with_scenario("excuses-run");
    let run = answer(folder, &format!("{SIMULATE} --seed 0 --trace run.trace --report run.html -v"));
    for text in [run, answer(folder, "replay run.trace -v"), read(&folder.join("run.html"))] {
        assert!(text.contains("For part of the run, leaselab did not check that"), "{text}");
        assert!(text.contains("that sanlock reports the status of other hosts correctly"), "{text}");
    }
    let details = answer(folder, "replay run.trace -v");
    assert!(details.contains("damaged-area I-STATUS"), "{details}");
}

#[test]
fn the_file_of_a_gate_counts_the_excuses() {
    let folder = &with_scenario("excuses-gate");
    answer(folder, "gate --quick --seeds 6 own.toml --report gate.txt");
    let text = unwrapped(&read(&folder.join("gate.txt")));
    assert!(text.contains("damaged-area I-STATUS") && text.contains("replies checked without an exemption"), "{text}");
}

#[test]
fn an_answer_without_an_excuse_names_none() {
    let text = answer(root(), "simulate power-loss --seeds 0..3 -v");
    assert!(!text.contains("did not check") && text.contains("(100.00 %)"), "{text}");
}
