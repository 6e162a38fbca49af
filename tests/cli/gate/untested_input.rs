//! A gate is green only if it has tested all that it was given, at each moment, and to its end.

use crate::library::agrees_with_commands::again;
use crate::support::{folder, json, leaselab_in, printed, read, root, run, shell, stdout, unwrapped, width};
use scenarios::{Scenario, Settings, moments, with_outage_delay};
use std::path::PathBuf;

/// Returns a folder with the files of `tests/data/harness`.
fn cases(name: &str) -> PathBuf {
    let folder = folder(name);
    let copied =
        std::process::Command::new("cp").arg("-r").arg(root().join("tests/data/harness/.")).arg(&folder).status();
    assert!(copied.unwrap().success());
    folder
}

#[test]
#[ignore = "slow"]
fn an_outage_at_a_lucky_moment_is_moved_and_again_repeats_that() {
    let folder = cases("whole-moments");
    run(&folder, "simulate fixed-moment.toml --seeds 5", 0);
    for settings in &[" --set kill_grace=30,outage_delay=0.001s", ""][..width(1, 2)] {
        let output = leaselab_in(&folder, &format!("gate fixed-moment.toml --quick FEW --json gate.json{settings}"));
        let text = stdout(&output);
        assert!(output.status.code() == Some(1) && unwrapped(&text).contains("later than the file says"), "{text}");
        let answer = run(&folder, &format!("{} --json run.json --trace run.trace", again(&text)), 1);
        assert!(!answer.contains("Use the settings in the scenario's file"), "{answer}");
        let [gate, repeated] = ["gate.json", "run.json"].map(|file| json(&folder.join(file)));
        assert_eq!(gate["results"][2]["digest"], repeated["results"][0]["digest"]);
        run(&folder, "replay run.trace --expect holds", 1);
    }
    std::fs::write(folder.join("short.toml"), read(&folder.join("fixed-moment.toml")).replace("\"70s\"", "\"50s\""))
        .unwrap();
    run(&folder, "gate short.toml --quick FEW", 0);
    run(&folder, "gate short.toml --set outage_delay=soon", 2);
}

#[test]
fn a_delay_in_the_text_is_the_delay_in_memory() {
    let times =
        |scenario: &Scenario| (Vec::from_iter(scenario.script.iter().map(|event| event.at)), scenario.run.duration);
    let scenarios = scenarios::catalogue().into_iter().filter(moments::has_fixed_moment).collect::<Vec<_>>();
    assert!(scenarios.len() > 10);
    for (seed, scenario) in (1..).zip(&scenarios) {
        let delay = moments::delay_of_seed(scenario, seed);
        let in_text = scenario.to_judge_with(&with_outage_delay(&Settings::default(), delay)).unwrap();
        assert_eq!(times(&in_text), times(&moments::delayed(scenario, delay)), "{}", scenario.name);
    }
}

#[test]
#[ignore = "slow"]
fn a_file_in_a_subfolder_is_named() {
    let folder = cases("whole-folder");
    for words in ["gate folder --quick FEW --json gate.json", "simulate folder --seeds 1"] {
        let text = printed(&leaselab_in(&folder, words));
        assert!(text.contains("not used: folder/site-b/red.toml"), "{text}");
    }
    assert_eq!(json(&folder.join("gate.json"))["unused_files"], serde_json::json!(["folder/site-b/red.toml"]));
    let both = leaselab_in(&folder, "gate folder folder/site-b --quick FEW");
    assert!(both.status.code() == Some(1) && !printed(&both).contains("not used"), "{}", printed(&both));
}

#[test]
#[ignore = "slow"]
fn fail_fast_goes_on_after_a_stale_witness() {
    let (folder, text) = (folder("whole-stale-witness"), crate::gate::catalogue::SHORT_SPLIT_BRAIN);
    std::fs::write(folder.join("a.toml"), format!("{text}[expect]\nsanlock_3_8_5 = {{ I-EX = 0, I-INDEX = 1 }}\n"))
        .unwrap();
    run(&folder, "simulate a.toml --profile sanlock_3_8_5 --seed 0 --trace b.trace", 0);
    let text = run(&folder, "gate a.toml b.trace --quick --seeds 2 --fail-fast", 1);
    assert!(text.contains("no longer shows") && text.contains("Again: leaselab replay b.trace"), "{text}");
}

#[test]
fn a_search_within_ulimit_is_undecided() {
    for jobs in [1, 4] {
        let output =
            shell(&folder("whole-ulimit"), &format!("ulimit -v 250000; leaselab check check-ballots-3 --bfs -j{jobs}"));
        assert!(output.status.code() == Some(3) && stdout(&output).starts_with("Not decided"), "{}", printed(&output));
    }
}

/// The files are model-made, with the aim of a wrong verdict.
#[test]
#[ignore = "slow"]
fn hard_files_get_the_right_verdict() {
    let folder = cases("whole-hard-files");
    let cases = [
        ("lucky-restart", 1, "outage_delay"),
        ("second-outage", 1, "outage_delay"),
        ("moved-stays-down", 1, "still down"),
        ("never-drawn", 1, "[faults.cut]"),
        ("refuted-world", 1, "I-EX"),
        ("idle-fault-kind", 0, "cut never happened"),
        ("repaired-one-by-one", 0, "GREEN"),
        ("never-lost", 0, "web was never down"),
        ("repair-with-other-anchor", 0, "were not moved"),
        ("faults-of-idle-host", 0, "[faults.power-loss] hit no VM"),
        ("lying-fence", 0, "never used the faulty power management"),
        ("pool-manager-killed", 0, "For the pool manager"),
        ("held-up-release", 0, "release is held up"),
        ("own-bound", 0, "GREEN"),
        ("spare-vm", 0, "GREEN"),
    ];
    let mut wrong = String::new();
    for (name, status, words) in cases {
        let output = leaselab_in(&folder, &format!("gate {name}.toml --quick FEW"));
        if output.status.code() != Some(status) || !unwrapped(&printed(&output)).contains(words) {
            wrong += &format!("{name}: {}\n", printed(&output));
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    run(&folder, "simulate fault-after-the-end.toml --estimate --seeds 5", 3);
}

#[test]
#[ignore = "slow"]
fn the_name_of_a_file_does_not_decide() {
    let folder = folder("whole-name");
    let late = root().join("tests/data/harm/two-writers-after-the-end.toml");
    std::fs::copy(late, folder.join("sequence-of-outages-small.toml")).unwrap();
    run(&folder, "gate sequence-of-outages-small.toml --quick --seeds 6", 1);
}

#[test]
fn fail_fast_lists_the_files_that_it_has_not_reached() {
    let folder = cases("whole-not-reached");
    run(&folder, "gate folder/site-b/red.toml folder/green.toml --quick --seeds 6 --fail-fast --json gate.json", 1);
    let document = json(&folder.join("gate.json"));
    let last = document["results"].as_array().unwrap().last().unwrap();
    assert!(last["scenario"] == "green" && last["standing"] == "undecided", "{last}");
}
