//! `simulate --shard` with `--budget`, and what `merge` says about its parts. How many seeds fit into a budget depends on
//! the computer, so the tests compare each part with the seeds that it names.

use crate::support::{assert_misuse, folder, is_misuse, json, leaselab_in, printed, shell, stdout, unwrapped, width};
use serde_json::{Value, json};
use std::path::Path;

fn run(folder: &Path, line: &str) -> (i32, String) {
    let output = leaselab_in(folder, line);
    (output.status.code().expect("no signal has ended it"), printed(&output))
}

/// Runs a part with a budget in which it finishes a seed, and returns its range of seeds.
fn timed_part(folder: &Path, campaign: &str, shard: &str, file: &str) -> (u64, u64) {
    let range = (0..16).find_map(|attempt| {
        let line = format!("simulate {campaign} --shard {shard} --budget {}ms -j 2 --json {file}", 30 << attempt);
        let (status, said) = run(folder, &line);
        assert_ne!(status, 2, "{line}: {said}");
        serde_json::from_value(json(&folder.join(file))["finished"][0]["ranges"][0].take()).ok()
    });
    range.expect("a part finishes a seed")
}

fn edit(folder: &Path, from: &str, to: &str, change: impl FnOnce(&mut Value)) {
    let mut part = json(&folder.join(from));
    change(&mut part);
    std::fs::write(folder.join(to), part.to_string()).expect("it can be written");
}

#[test]
#[ignore = "slow"]
fn parts_with_a_budget_name_the_seeds_that_they_have_run() {
    let here = &folder("timed-parts");
    for campaign in ["power-loss", "--generated", "daemon-crash --profile sanlock_3_8_5 --property I-EX --guided"] {
        let ranges = [timed_part(here, campaign, "1/2", "first"), timed_part(here, campaign, "2/2", "second")];
        assert_eq!(ranges.map(|(first, _)| first), [0, 1_000_000_000]);
        for ((first, end), part) in ranges.iter().zip(["first", "second"]) {
            run(here, &format!("simulate {campaign} --seeds {first}..{end} --shard 1/1 --json same"));
            assert_eq!(json(&here.join(part))["results"], json(&here.join("same"))["results"], "{campaign}");
        }

        let (_, said) = run(here, "merge second first --json merged");
        let [(_, end), (first, last_end)] = ranges;
        assert!(unwrapped(&said).contains(&format!(": 0..{end}, {first}..{last_end}.")), "{said}");
        let merged = json(&here.join("merged"));
        assert_eq!(merged["finished"][0]["ranges"], json!(ranges));
        assert_eq!(merged["results"][0]["seeds"], end + last_end - first);
        assert!(!said.contains("the budget was spent"), "no certain seeds were asked for: {said}");
    }
}

#[test]
fn requested_seeds_that_did_not_fit_into_the_budget_leave_the_campaign_undecided() {
    let here = &folder("timed-range");
    let all = "power-loss --seeds 0..2000000000";
    let ends = [timed_part(here, all, "1/2", "first").1, timed_part(here, all, "2/2", "second").1];
    let (status, said) = run(here, "merge first second");
    let seeds = ends[0] + ends[1] - 1_000_000_000;
    assert_eq!(status, 3, "{said}");
    assert!(unwrapped(&said).contains(&format!("the budget was spent after {seeds} seeds")), "{said}");

    // With enough time, the parts are those without a budget, and merge with them.
    run(here, "simulate power-loss --seeds 0..6 --count --json whole");
    run(here, "simulate power-loss --seeds 0..6 --shard 1/2 --budget 1h --json first");
    run(here, "simulate power-loss --seeds 0..6 --shard 2/2 --json second");
    assert_eq!(run(here, "merge first second --json merged").0, 0);
    let merged = json(&here.join("merged"));
    assert_eq!(merged["results"], json(&here.join("whole"))["results"]);
    assert_eq!(merged["finished"], json!([{"scenario": "power-loss", "ranges": [[0, 6]]}]));
}

#[test]
fn parts_that_do_not_fit_are_refused() {
    let here = &folder("timed-refused");
    let part = |more: &str| run(here, &format!("simulate power-loss --seeds 0..4 --budget 1h {more}"));
    part("--shard 1/2 --json first");
    for other in ["--profile sanlock_3_8_5", "--property I-EX"] {
        part(&format!("--shard 2/2 --json second {other}"));
        assert_misuse(&leaselab_in(here, "merge first second"), &["second: expected a part of the same campaign"]);
    }
    part("--shard 2/2 --json second");
    edit(here, "second", "other-seeds", |part| part["finished"][0]["ranges"] = json!([[1, 3]]));
    assert_misuse(&leaselab_in(here, "merge first other-seeds"), &["other-seeds: expected `finished` to name"]);
    edit(here, "second", "interrupted", |part| {
        (part["finished"], part["results"][0]["seeds"]) = (json!([]), json!(1));
    });
    assert_misuse(&leaselab_in(here, "merge first interrupted"), &["expected 2 seeds of each scenario"]);
    edit(here, "second", "third", |part| part["shard"]["number"] = json!(0));
    assert_misuse(&leaselab_in(here, "merge first second third"), &["found part 0/2"]);
    is_misuse("simulate power-loss --shard 1/2 --json -", &["missing", "--seeds", "--budget"]);
}

#[test]
fn merge_gives_the_whole_command_for_a_violation() {
    let here = &folder("merged-again");
    std::fs::write(here.join("my file.toml"), stdout(&leaselab_in(here, "scenario show daemon-crash"))).unwrap();
    for (campaign, words) in [
        (
            "daemon-crash --profile sanlock_3_8_5 --with own_vote --property I-EX --guided --seeds 1",
            " --with own_vote ",
        ),
        ("'my file.toml' --profile sanlock_3_8_5 --property I-EX --seeds 3", " 'my file.toml' "),
        ("daemon-crash --profile sanlock_3_8_5 --set io_timeout=5 --property I-EX --seeds 3", " --set "),
        ("--generated --profile sanlock_3_8_5 --guided --seeds 1..2", " generated-1"),
    ]
    .into_iter()
    .take(width(3, 4))
    {
        shell(here, &format!("leaselab simulate {campaign} --shard 1/1 --json part -q"));
        let (_, said) = run(here, "merge part --json merged");
        let again = said.lines().find_map(|line| line.strip_prefix("Again: ")).expect("it has a command");
        assert!(again.contains(words), "{again}");
        shell(here, &format!("{again} --json again -q"));
        let [merged, again] = ["merged", "again"].map(|file| json(&here.join(file))["results"][0].take());
        let found =
            |it: &Value| it["violations"].as_array().unwrap().iter().map(|it| it["what"].clone()).collect::<Vec<_>>();
        assert!(found(&again).iter().any(|what| found(&merged).contains(what)), "{campaign}: {again}");
    }
}

#[test]
fn merge_claims_only_the_property_that_was_searched_for() {
    let here = &folder("merged-property");
    run(here, "simulate power-loss --seeds 4 --property I-EX --shard 1/1 --json part");
    let (_, said) = run(here, "merge part");
    assert!(said.starts_with("I-EX was not violated in 4 runs."), "{said}");
}

#[test]
fn no_hint_names_an_option_that_the_help_lacks() {
    is_misuse("gate --shard 1/2", &["unexpected argument '--shard'; it is an option of simulate."]);
    is_misuse("gate --thread 2", &["(did you mean --jobs?)"]);
}
