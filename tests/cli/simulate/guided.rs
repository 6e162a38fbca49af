//! `simulate --guided` and `simulate --estimate`, as users run them.

use crate::gate::catalogue::SHORT_SPLIT_BRAIN;
use crate::support::{SANLOCK, depth, folder, leaselab_in, read, sanlock_is_installed, stdout, unwrapped};
use serde_json::Value;
use std::path::Path;

/// Plain seeds need 8,396 runs for this.
const RARE: &str = "simulate swarm --without grant --property I-EX";
/// Nearly each seed finds this.
const FREQUENT: &str = "simulate daemon-crash --without rejoin --property I-EX";

fn run(folder: &Path, arguments: &str) -> (Option<i32>, String) {
    let output = leaselab_in(folder, arguments);
    (output.status.code(), String::from_utf8(output.stdout).expect("it writes UTF-8"))
}

fn read_json(folder: &Path, name: &str) -> Value {
    serde_json::from_str(&std::fs::read_to_string(folder.join(name)).expect("it was written")).expect("it is JSON")
}

/// Returns the arguments of the command that follows `label` in an answer.
fn command_after<'a>(answer: &'a str, label: &str) -> &'a str {
    answer.lines().find_map(|line| line.strip_prefix(label)?.strip_prefix(" leaselab ")).expect(answer)
}

#[test]
#[ignore = "slow"]
fn a_guided_find_is_an_ordinary_trace_and_equal_for_any_number_of_jobs() {
    let folder = folder("guided-find");
    let search = format!("{} --guided", depth(FREQUENT, RARE));
    let (status, answer) = run(&folder, &format!("{search} --jobs 1 --trace one.trace --json one.json"));
    assert_eq!(status, Some(1), "{answer}");
    assert!(answer.starts_with("Two "), "{answer}");
    assert!(!answer.contains("confidence"), "guided runs are no sample: {answer}");
    let result = &read_json(&folder, "one.json")["results"][0];
    assert_eq!(result["share"], Value::Null);
    assert!(result["guided"]["runs"].as_u64() < Some(4_000), "{result}");

    run(&folder, &format!("{search} --jobs 3 --trace three.trace"));
    run(&folder, &format!("{} --trace again.trace", command_after(&answer, "Again:")));
    let [one, three, again] = ["one", "three", "again"].map(|name| std::fs::read(folder.join(format!("{name}.trace"))));
    assert!(one.as_ref().ok() == three.as_ref().ok() && one.is_ok() && one.ok() == again.ok());
    assert_eq!(run(&folder, "replay one.trace --strict").0, Some(0));
    assert_eq!(run(&folder, "replay one.trace --expect holds").0, Some(1));
}

#[test]
#[ignore = "slow"]
fn a_route_with_several_branches_repeats_its_run() {
    let folder = folder("guided-route");
    let search = "simulate mixed-io-timeouts --profile sanlock_3_8_5 --property I-EX --guided --seeds 1";
    let (_, answer) = run(&folder, &format!("{search} --trace found.trace"));
    let again = command_after(&answer, "Again:");
    assert!(again.split_once(" --route ").is_some_and(|(_, route)| route.contains(',')), "{answer}");
    run(&folder, &format!("{again} --trace again.trace -q"));
    assert!(read(&folder.join("found.trace")) == read(&folder.join("again.trace")));
    assert_eq!(run(&folder, "replay found.trace --strict").0, Some(0));
}

#[test]
#[ignore = "slow"]
fn a_guided_find_with_the_real_sanlock_replays_strictly() {
    if !sanlock_is_installed() {
        return;
    }
    let folder = folder("guided-real");
    let search = format!("simulate daemon-crash --sanlock {SANLOCK} --guided --property I-EX --seeds 1");
    let (_, answer) = run(&folder, &format!("{search} --trace real.trace"));
    assert!(answer.starts_with("Two ") && answer.contains(" --route "), "{answer}");
    assert_eq!(run(&folder, &format!("replay real.trace --strict --sanlock {SANLOCK}")).0, Some(0));
}

#[test]
#[ignore = "slow"]
fn the_parts_of_a_guided_search_merge_to_the_whole() {
    let folder = folder("guided-parts");
    let search = depth(FREQUENT, RARE);
    for (shard, file) in [("1/2", "first"), ("2/2", "second"), ("1/1", "whole")] {
        run(&folder, &format!("{search} --guided --seeds 0..2 --shard {shard} --json {file}.json"));
    }
    let (_, answer) = run(&folder, "merge second.json first.json --json merged.json");
    assert!(answer.contains("\nAgain: leaselab simulate ") && answer.contains(" --route 0:"), "{answer}");
    let [merged, whole] = ["merged.json", "whole.json"].map(|name| read_json(&folder, name)["results"][0].take());
    for key in ["guided", "violations", "digest", "actions", "share"] {
        assert_eq!(merged[key], whole[key], "{key}");
    }
    run(&folder, &format!("{search} --seeds 0..2 --shard 2/2 --json plain.json"));
    assert_eq!(run(&folder, "merge first.json plain.json").0, Some(2));
}

#[test]
#[ignore = "slow"]
fn a_guided_search_without_a_find_claims_no_rarity() {
    let (status, answer) = run(&folder("guided-holds"), "simulate free-leader-fails-once --guided --seeds 1");
    assert_eq!(status, Some(0), "{answer}");
    assert!(answer.lines().next().is_some_and(|line| line.ends_with(" guided runs.")), "{answer}");
    assert!(!answer.contains("confidence") && !answer.contains("median"), "{answer}");
}

#[test]
fn a_route_or_a_search_that_cannot_be_followed_is_refused() {
    let folder = folder("guided-misuse");
    for arguments in ["swarm --seed 1 --route 9:1-1,3:1-1", "swarm --seed 1 --route x", "--guided", "--estimate"] {
        assert_eq!(run(&folder, &format!("simulate {arguments}")), (Some(2), String::new()), "{arguments}");
    }
}

#[test]
#[ignore = "slow"]
fn an_estimate_names_its_interval_its_rates_and_a_run() {
    let folder = folder("estimate");
    let command = format!("simulate swarm --without rejoin --property I-EX --estimate --seeds {}", depth(16, 60));
    let (status, answer) = run(&folder, &format!("{command} --jobs 1 --json estimate.json"));
    assert_eq!(status, Some(1), "{answer}");
    assert_eq!(answer, run(&folder, &format!("{command} --jobs 3")).1);
    assert!(unwrapped(&answer).contains("power-loss: every 60 seconds to 10 min, for 20 seconds to 5 min"), "{answer}");
    let estimate = &read_json(&folder, "estimate.json")["estimates"][0];
    let [low, probability, high] = ["low", "probability", "high"].map(|key| estimate[key].as_f64().expect(key));
    assert!(0.0 < low && low < probability && probability < high && high < 0.5, "{estimate}");
    assert!(run(&folder, command_after(&answer, "Again:")).1.starts_with("Two "), "{answer}");

    std::fs::write(folder.join("short.toml"), SHORT_SPLIT_BRAIN).expect("it can be written");
    let holds = stdout(&leaselab_in(&folder, "simulate short.toml --profile hardened --estimate --seeds 30"));
    assert!(unwrapped(&holds).starts_with("No run of short violated a safety invariant. The chance per run is"));
}
