//! Tests how `list` finds the names that leaselab prints, and that `explain` knows them.

use crate::support::{LEASELAB, command, leaselab, stderr, stdout, unwrapped};
use serde_json::Value;

fn json(call: &(impl crate::support::Arguments + ?Sized)) -> Value {
    serde_json::from_slice(&leaselab(call).stdout).unwrap_or_else(|error| panic!("{call:?}: {error}"))
}

/// Returns the names of one kind in the JSON of `list`.
fn names(list: &Value, kind: &str) -> Vec<String> {
    let entries = list[kind].as_array().unwrap_or_else(|| panic!("{kind} is a list"));
    entries.iter().map(|entry| entry["name"].as_str().expect("it has a name").to_owned()).collect()
}

const KINDS: [&str; 8] = ["scenarios", "worlds", "properties", "faults", "behaviours", "mutants", "coverage", "terms"];

#[test]
#[ignore = "slow"]
fn each_kind_is_listed_alone_with_one_line_for_each_name() {
    let all = json("list --json");
    for kind in KINDS {
        let (text, names) = (stdout(&leaselab(&["list", kind])), names(&all, kind));
        let listed = text.lines().skip(1).map(|line| line.split_once("  ").expect(line).0).collect::<Vec<_>>();
        assert!(names.len() > 20 && listed == names, "{kind}: {text}");
    }
    assert_eq!(stdout(&leaselab("scenario list power")), stdout(&leaselab("list scenarios power")));
}

#[test]
#[ignore = "slow"]
fn words_filter_the_list() {
    let found = json("list scenarios VM nfs --json");
    assert!(names(&found, "scenarios").contains(&"vm-storage-loss-nfs".to_owned()));
    assert!(names(&found, "scenarios").len() < 5 && names(&found, "faults").is_empty(), "{found}");
    // Verdicts count, although only --verbose shows them.
    let found = json("list i-ex --json");
    assert!(names(&found, "scenarios").contains(&"daemon-crash".to_owned()) && names(&found, "properties") == ["I-EX"]);
    assert!(stdout(&leaselab("list scenarios daemon-crash -v")).contains("violated I-EX"));
    let nothing = leaselab("list scenaros");
    assert_eq!((nothing.status.code(), stdout(&nothing).as_str()), (Some(1), ""));
    assert!(stderr(&nothing).contains("did you mean scenarios?"), "{}", stderr(&nothing));
}

#[test]
fn on_a_terminal_each_name_has_its_description_beside_it() {
    let mut script = command("script", &["-qc", "stty cols 100 rows 24; \"$PROGRAM\" list scenarios", "/dev/null"]);
    let text = stdout(&script.envs([("PROGRAM", LEASELAB), ("SHELL", "/bin/sh")]).output().expect("it runs"));
    assert!(text.lines().all(|line| line.chars().count() <= 100), "{text}");
    assert!(text.lines().next().is_some_and(|line| line.ends_with("WHAT HAPPENS")), "{text}");
    assert!(text.lines().count() < names(&json("list --json"), "scenarios").len() + 6, "{text}");
}

#[test]
#[ignore = "slow"]
fn explain_knows_each_kind_of_name() {
    for (question, start) in [
        ("I-EX", "I-EX (invariant): Two programs never use one lease"),
        ("two owners", "I-EX (invariant): "),
        ("mine (hardened), seed 3: I-STATUS is violated, as expected", "I-STATUS (invariant): "),
        ("own_vote", "own_vote (known bug): sanlock 3.8.5 forgets its vote"),
        ("ballot", "ballot (term): One round of Disk Paxos"),
        ("What are witnesses?", "witness (term): "),
        ("late_write", "late-write (fault): A write lands"),
        ("vm-host-shut-down", "vm-host-shut-down (scenario): "),
        ("b01a", "B01a (mutant): "),
        ("watchdog", "Why did the watchdog reset my host? The watchdog resets a host when"),
    ] {
        let output = leaselab(&["explain", question]);
        assert!(output.status.success() && unwrapped(&stdout(&output)).starts_with(start), "{}", stdout(&output));
    }
    let unknown = leaselab("explain own_vot");
    assert!(unknown.status.code() == Some(3) && stdout(&unknown).contains("Did you mean: own_vote"));
    let rule = &json("explain i-wd --json")["explanations"][0];
    assert_eq!([&rule["name"], &rule["id"]], ["I-WD", "property-I-WD"]);
}

#[test]
fn explain_knows_the_terms_of_the_field() {
    for (word, meaning) in [
        ("crash", "[faults.power-loss]"),
        ("counterexample", "to a violation"),
        ("interleaving", "model checking"),
        ("liveness", "I-PROG"),
        ("exemption", "a check skips"),
        ("one_in", "depends on the fault"),
    ] {
        let text = crate::support::run(crate::support::root(), &format!("explain {word}"), 0);
        crate::support::assert_has(&text, &[meaning]);
    }
}
