//! Tests that the usual answers are short, that `explain` has their terms, and that guessed words get a hint.

use crate::support::cases;
use crate::support::{assert_has, assert_misuse, folder, is_misuse, leaselab, leaselab_in, printed, read, root, run};

#[test]
#[ignore = "slow"]
fn the_usual_answers_are_short_and_say_why_they_pass() {
    let folder = folder("short-answers");
    let example = read(&root().join("examples/three-faults.toml"));
    std::fs::write(folder.join("known.toml"), &example).unwrap();
    std::fs::write(folder.join("new.toml"), example.split("\n[expect]").next().unwrap()).unwrap();
    run(&folder, "scenario new vm -o vm.toml", 0);
    let expected = "[expect] accepts this failure";
    let forbid = "add [\"kill\"] to `never`";
    for (call, status, lines_max, words) in [
        ("simulate known.toml --seed 28", 0, 30, expected),
        ("simulate new.toml --seed 28 --trace run.trace", 1, 33, "leaselab expect new.toml"),
        ("simulate known.toml --profile hardened --seeds 20", 0, 9, "No split brain in 20 runs"),
        ("simulate vm.toml --seeds 10", 0, 8, forbid),
        ("replay run.trace", 0, 24, "so the exit status is 0"),
        ("replay run.trace --expect holds --profile hardened", 0, 7, "The test passes."),
        ("shrink run.trace --budget 100ms", 0, 30, "--expect holds"),
        ("check known.toml", 0, 46, expected),
        ("check check-ballots-2", 0, 16, "within the bounds"),
        ("gate vm.toml --quick --seeds 6", 0, 9, forbid),
        ("gate known.toml --quick --seeds 6", 0, 16, "[expect] accepts a failure"),
        ("gate new.toml --quick", 1, 34, "What to do."),
    ] {
        let text = run(&folder, call, status);
        assert!(text.lines().count() <= lines_max, "{call} has more than {lines_max} lines:\n{text}");
        assert_has(&text, &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn explain_has_the_terms_of_the_answers() {
    let terms = "seed,split brain,ballot,version,owner record,manager,join,host id,kill command,state,world,verdict,\
        holds,harm,downtime,as expected";
    for term in terms.split(',') {
        assert_has(&run(root(), &format!("explain {term}"), 0), &["(term): "]);
    }
}

#[test]
#[ignore = "slow"]
fn a_guessed_word_gets_its_hint_in_each_place() {
    let folder = folder("guessed-words");
    for (word, key, hint) in [
        ("run", "runs", "leaselab simulate FILE"),
        ("sweep", "sweep", "leaselab what-if FILE --sweep"),
        ("torn-writes", "torn_writes", "torn = { one_in = 10 }"),
        ("torn-write", "torn-write", "sector = 4096"),
        ("stateright", "stateright", "leaselab check FILE"),
    ] {
        for before in ["", "scenario ", "simulate --", "check "] {
            is_misuse(&format!("{before}{word}"), &[hint]);
        }
        for command in ["explain", "list terms"] {
            assert_has(&printed(&leaselab(&format!("{command} {word} --verbose"))), &[hint]);
        }
        for file in ["[KEY]", "[run]\nKEY = true", "[faults]\nKEY = true", "[faults.KEY]"] {
            std::fs::write(folder.join("own.toml"), file.replace("KEY", key)).unwrap();
            assert_misuse(&leaselab_in(&folder, "simulate own.toml"), &[hint]);
        }
    }
    std::fs::write(folder.join("own.toml"), "[faults.crash]").unwrap();
    assert_misuse(&leaselab_in(&folder, "simulate own.toml"), &["for host crashes, put power-loss"]);
    is_misuse("import node1.status", &["leaselab scenario import"]);
}

#[test]
fn the_gate_shows_each_limit_beside_what_it_measured() {
    let text = run(&cases("short-limits", "new-user"), "gate vm-outage.toml --quick --seeds 4", 0);
    assert_has(&text, &["kills resets longest downtime", "0 (limit 0) 0 (limit 0) 45 s (limit 60 s)"]);
    assert!(!text.contains("max_downtime"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_passing_check_lists_its_bounds_and_claims_no_proof() {
    let text = run(&cases("short-bounds", "check"), "check five-hosts.toml", 0);
    assert!(text.starts_with("No violation within the bounds of the search.\n") && !text.contains("prov"), "{text}");
    assert_has(
        &text,
        &["complete 2 hosts contend twice 582,491", "ignore these parts of the file: hosts after the third"],
    );
}

#[test]
#[ignore = "slow"]
fn stateright_is_named_only_if_it_has_searched() {
    let text = run(root(), "check examples/three-faults.toml --max-memory 512M --verbose", 0);
    assert!(text.contains("Searched by leaselab's own checker") && !text.contains("by stateright"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_split_brain_that_passes_says_why_and_how_to_change_that() {
    let text = run(&cases("short-no-profile", "new-user"), "simulate no-profile.toml", 0);
    assert_has(
        &text,
        &["this failure does not affect the exit status", "write profile = \"sanlock_3_8_5\" under [run]"],
    );
}

#[test]
fn an_option_gets_the_hint_that_a_file_gets() {
    assert_misuse(
        &leaselab_in(&cases("short-hint", "public"), "simulate restart.toml --set crash=3min"),
        &["power-loss"],
    );
}
