//! Tests the gate of a user's own scenarios and traces, and the ways to repeat what it finds.

use crate::gate::agrees_with_simulate::{CRASH, write};
use crate::support::{assert_misuse, folder, json, leaselab_in, printed, read, shell, stdout, unwrapped};
use std::path::{Path, PathBuf};

const CALM: &str = "[run]\nprofile = \"sanlock_3_8_5\"\nduration = \"60s\"\nheal = false\n";

#[track_caller]
fn run(folder: &Path, words: &str, status: i32) -> String {
    let output = leaselab_in(folder, words);
    assert_eq!(output.status.code(), Some(status), "{words}: {}", printed(&output));
    unwrapped(&printed(&output))
}

/// Makes a folder with `calm.toml`, and with `crash.toml` and `bug.toml`, which have two owners. The latter has a VM,
/// and markup in its title.
fn desk(name: &str) -> PathBuf {
    let folder = folder(name);
    let bug = format!("# </script><!-- &lt; &\n{}", include_str!("../../data/out-of-memory.toml"));
    std::fs::write(folder.join("bug.toml"), bug).unwrap();
    std::fs::write(folder.join("calm.toml"), CALM).unwrap();
    write(&folder, "crash.toml", &format!("{CRASH}profile = \"sanlock_3_8_5\"\n"));
    folder
}

#[test]
fn the_self_test_is_one_line_and_no_verdict() {
    let folder = desk("own-gate-self-test");
    let text = run(&folder, "gate calm.toml --quick --seeds 6 --report pages --junit gate.xml --json gate.json", 0);
    assert!(text.contains("the verdict is as expected") && !text.contains("conversation"), "{text}");
    assert!(text.contains("calm 6 0") && !text.contains("Self-test"), "{text}");
    assert_eq!(run(&folder, "gate calm.toml --quick --seeds 6 --verbose", 0).matches("Self-test passed").count(), 1);
    let (page, junit) = (read(&folder.join("pages/index.html")), read(&folder.join("gate.xml")));
    assert!(page.contains("Self-test passed") && !page.contains("canary") && !page.contains(">hardened</t"));
    assert_eq!(junit.matches("<testcase").count(), 1, "{junit}");
    let document = json(&folder.join("gate.json"));
    assert_eq!((&document["self_tests"], &document["results"][2]["scenario"]), (&2.into(), &"calm".into()));
    let blind = run(&folder, "gate calm.toml --no-checks", 1);
    assert!(blind.contains("the self-test failed") && !blind.contains("passed"), "{blind}");
}

#[test]
fn a_trace_makes_the_gate_red_while_its_violation_happens() {
    let folder = desk("own-gate-traces");
    std::fs::create_dir(folder.join("traces")).unwrap();
    assert_misuse(&leaselab_in(&folder, "gate traces"), &["traces", "found none"]);
    run(&folder, "simulate crash.toml --seed 0 --trace traces/open.trace", 1);
    let red = run(&folder, "gate calm.toml traces --quick --seeds 6", 1);
    assert!(red.contains("What to do. The recorded run still fails"), "{red}");
    assert!(red.contains("1 of 2 verdicts") && red.contains("replay traces/open.trace --expect holds"), "{red}");

    // A run of the hardened engine that states the violation is the trace of a fixed bug.
    let fixed = stdout(&leaselab_in(&folder, "simulate crash.toml --profile hardened --seed 0 --trace -"));
    let fixed = fixed.replace("\nverdict holds", "\nverdict violated I-EX");
    std::fs::write(folder.join("fixed"), fixed).unwrap();
    assert!(run(&folder, "gate fixed --report pages", 0).contains("1 recorded run passed"));
    assert!(read(&folder.join("pages/index.html")).contains("I-EX was not violated"));

    std::fs::write(folder.join("traces/calm.toml"), CALM).unwrap();
    assert!(run(&folder, "gate traces --quick --seeds 6", 0).contains("only with --add-traces traces"));
    std::fs::write(folder.join("cut.trace"), "leaselab trace 1\n").unwrap();
    assert_misuse(&leaselab_in(&folder, "gate calm.toml cut.trace"), &["cut.trace"]);
}

#[test]
fn a_failure_in_junit_has_the_steps_and_a_command_that_repeats_it() {
    let folder = desk("own-gate-junit");
    for words in
        ["gate crash.toml --quick --seeds 6", "simulate crash.toml", "check check-ballots-2 --without own_vote"]
    {
        run(&folder, &format!("{words} --junit out.xml"), 1);
        let junit = read(&folder.join("out.xml")).replace("&#10;", "\n");
        assert!(junit.contains("1. ") && !junit.contains("Clopper"), "{junit}");
        let again = junit.lines().find_map(|line| line.strip_prefix("Again: ")).expect(&junit);
        assert_eq!(shell(&folder, again).status.code(), Some(1), "{again}");
    }
}

#[test]
#[ignore = "slow"]
fn a_page_or_a_trace_is_enough_to_repeat_its_run() {
    let folder = desk("own-gate-page");
    run(&folder, "simulate bug.toml --seed 0 --trace bug.trace --report bug.html", 1);
    let (scenario, page) = (read(&folder.join("bug.toml")), read(&folder.join("bug.html")));
    std::fs::remove_file(folder.join("bug.toml")).unwrap();
    std::fs::write(folder.join("mailed.html"), format!("\u{feff}{}", page.replace('\n', "\r\n"))).unwrap();
    for file in ["bug.trace", "bug.html", "mailed.html"] {
        assert_eq!(stdout(&leaselab_in(&folder, &["scenario", "show", file])), scenario, "{file}");
        assert!(run(&folder, &format!("replay {file} --strict"), 0).contains("I-EX"), "{file}");
    }
    std::fs::write(folder.join("old.html"), page.rsplit_once("<script").unwrap().0).unwrap();
    assert_misuse(&leaselab_in(&folder, "replay old.html"), &["old.html", "scenario show"]);
    assert_eq!(stdout(&leaselab_in(&folder, "scenario show old.html")), scenario);
}

#[test]
fn the_gate_names_the_harm_that_no_file_forbids() {
    let folder = desk("own-gate-harm");
    let outage = CRASH.replace("\"kill-daemon\"\nlasts = \"1s\"", "\"cut\"\nlasts = \"120s\"");
    write(&folder, "outage.toml", &format!("{outage}profile = \"sanlock_3_8_5\"\n"));
    for (words, status) in
        [("outage.toml --report pages", 0), ("outage.toml crash.toml", 1), ("vm-storage-loss --set io_timeout=10", 0)]
    {
        let text = run(&folder, &format!("gate --quick --seeds 6 {words}"), status);
        assert!(text.contains("split brains kills") && text.contains("add [\"kill\""), "{text}");
    }
    assert!(read(&folder.join("pages/index.html")).contains("sanlock killed "));
}
