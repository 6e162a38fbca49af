//! Accepting a known failure must not hide a new one. The files in `tests/data/accepted` are model-made.

use crate::support::own_file::{again, edit, with_file};
use crate::support::{assert_has, assert_misuse, is_wide, json, leaselab_in, read, root, run, unwrapped};

const NAMED: &str = "profile = \"sanlock_3_8_5\"\n";
/// Two owners by `client_gone`, in each seed.
const HANG_UP: &str = "run = { profile = 'sanlock_3_8_5', duration = '3min', heal = false }\ncluster.hosts = 2\n\
                       faults = { mix = 'uniform', hang-up = { one_in = 1, lasts = '40s' } }\n";
/// Two owners by `rejoin`.
const RESTART: &str = "\n[[event]]\nafter = 'grant'\nof = 'A'\nhost = 'A'\ndo = 'kill-daemon'\nlasts = '2s'\n";

pub(crate) fn case(name: &str) -> String {
    read(&root().join(format!("tests/data/accepted/{name}.toml")))
}

#[test]
#[ignore = "slow"]
fn a_split_brain_after_an_accepted_violation_is_red_in_each_command() {
    let folder = with_file("after", &case("wrong-status"));
    let text = run(&folder, "gate my.toml --quick --junit out.xml", 1);
    assert_has(&text, &["I-EX is violated (after I-STATUS)", "leaselab expect my.toml"]);
    assert_has(&read(&folder.join("out.xml")), &["<failure type=\"I-EX\""]);
    assert_has(&again(&folder, &text), &["Two hosts owned"]);
    for options in ["", "--seed 5", "--seeds 4..6 --shard 2/2 --json b.json", "--guided --seeds 1"] {
        assert_has(&run(&folder, &format!("simulate my.toml -q {options}"), 1), &["Two hosts"]);
    }
    run(&folder, "simulate my.toml -q --seeds 4..6 --shard 1/2 --json a.json", 0);
    run(&folder, "merge a.json b.json -q", 1);
}

#[test]
fn a_file_without_a_profile_keeps_its_status_until_it_has_the_record() {
    let folder = with_file("lenient", &case("wrong-status").replace(NAMED, ""));
    let text = run(&folder, "gate my.toml --seeds 4..6 --json out.json", 0);
    assert_has(&text, &["seed 5 has a split brain (I-EX) that [expect] does not list", "misreport another host"]);
    let tested = &json(&folder.join("out.json"))["tested"][1];
    assert_eq!(tested["accepted"], serde_json::json!({ "runs": 2, "split_brains": 1, "unnamed": [5, "I-EX"] }));
    edit(&folder, |text| text.replace("I-STATUS = 0", "I-STATUS = 0, split_brain_causes = []"));
    run(&folder, "gate my.toml --seeds 4..6 -q", 1);
}

#[test]
#[ignore = "slow"]
fn a_split_brain_without_a_fix_is_accepted_by_invariant_and_the_gate_says_so() {
    let folder = with_file("no-fix", &case("no-watchdog"));
    run(&folder, "gate my.toml --seeds 2 -q", 1);
    assert_has(&run(&folder, "expect my.toml --seeds 2", 0), &["Two hosts can own", "even one with a new cause"]);
    let text = run(&folder, "gate my.toml --seeds 2", 0);
    assert_has(
        &text,
        &[
            "2 of 2 runs and 1 hard case had an accepted failure, and 2 of the runs had a split brain",
            "of a listed invariant",
        ],
    );
    edit(&folder, |text| text.replace("I-EX", "I-LV"));
    run(&folder, "gate my.toml --seeds 2 -q", 0);
}

#[test]
#[ignore = "slow"]
fn a_split_brain_with_a_new_cause_is_red_until_that_is_accepted() {
    let folder = with_file("causes", HANG_UP);
    run(&folder, "expect my.toml --seeds 6", 0);
    assert_has(&read(&folder.join("my.toml")), &["split_brain_causes = [\"client_gone\"]"]);
    assert_has(&run(&folder, "gate my.toml --seeds 6", 0), &["With the accepted bugs fixed, no run had"]);
    edit(&folder, |text| text.to_owned() + RESTART);
    let text = run(&folder, "gate my.toml --seeds 6", 1);
    assert_has(&text, &["has a new cause", "--with client_gone", "leaselab expect my.toml"]);
    assert_has(&again(&folder, &text), &["owned the same lease"]);
    run(&folder, "expect my.toml --seeds 6", 0);
    assert_has(&read(&folder.join("my.toml")), &["split_brain_causes = [\"rejoin\", \"client_gone\"]"]);
    run(&folder, "gate my.toml --seeds 6 -q", 0);
}

#[test]
#[ignore = "slow"]
fn readmes_example_turns_red_with_a_restart_and_an_older_copy_says_that_it_would_not() {
    let folder = with_file("readme", &(read(&root().join("examples/three-faults.toml")) + RESTART));
    assert_has(&run(&folder, "gate my.toml --seeds 4", 1), &["has a new cause"]);
    if is_wide() {
        edit(&folder, |_| case("new-cause"));
        assert_has(
            &run(&folder, "gate my.toml --quick", 0),
            &["32 of the runs had a split brain", "To record their causes"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn an_accepted_kill_does_not_accept_a_reset() {
    let folder = with_file("kinds", &case("kill-then-reset"));
    assert_has(&run(&folder, "gate my.toml --seeds 2", 0), &["accepts this harm: kill. Unless"]);
    let text = run(&folder, "gate my.toml --seeds 2 --set no_path_retry=queue", 1);
    assert_has(&again(&folder, &text), &["The watchdog reset kvm1"]);
    assert_has(&run(&folder, "expect my.toml --seeds 2", 0), &["only this harm: kill."]);
    edit(&folder, |text| text.replace("= 16", "= 'queue'"));
    assert_has(&run(&folder, "gate my.toml --seeds 2", 1), &["The watchdog reset kvm1", "only this harm: kill."]);
    assert_has(&run(&folder, "simulate my.toml --seed 0 -q --trace my.trace", 1), &["The watchdog reset kvm1"]);
    assert_has(&run(&folder, "replay my.trace --strict", 0), &["the watchdog reset kvm1"]);
}

#[test]
#[ignore = "slow"]
fn a_world_is_searched_past_its_expected_violation() {
    let folder = with_file("world", &case("world"));
    let text = run(&folder, "gate my.toml --quick", 1);
    assert_has(&text, &["Two hosts owned", "sanlock_3_8_5 = \"violated I-AGREE, I-EX\""]);
    again(&folder, &text);
    run(&folder, "check my.toml -q", 1);
    edit(&folder, |text| text.replace("I-AGREE", "I-AGREE, I-EX"));
    assert_has(&run(&folder, "gate my.toml --quick", 0), &["accepts an expected split brain whatever its cause"]);
    edit(&folder, |text| text.replace("I-EX", "I-SPM"));
    run(&folder, "gate my.toml --quick -q", 1);
}

#[test]
#[ignore = "slow"]
fn a_split_brain_in_the_retest_of_another_failure_is_red() {
    assert_has(&run(root(), "gate tests/data/accepted/outdated.trace.xz -q", 1), &["Two hosts owned"]);
    let folder = with_file("retest", &case("wrong-status"));
    run(&folder, "simulate my.toml --seed 5 --property I-STATUS --trace my.trace -q", 0);
    let fixed = read(&folder.join("my.trace")).replace("| [run]\n", "| behaviours.with = ['host_states']\n| [run]\n");
    std::fs::write(folder.join("my.trace"), &fixed).unwrap();
    assert_has(&run(&folder, "gate my.trace", 1), &["The recorded failure was not found, but", "Two hosts owned"]);
}

#[test]
#[ignore = "slow"]
fn the_budget_goes_to_what_is_not_accepted_and_can_begin_at_fresh_seeds() {
    let folder = with_file("budget", &case("lesser-rules-accepted"));
    run(&folder, "simulate my.toml --seed 387 -q", 1);
    run(&folder, "gate my.toml --seeds 2 -q", 0);
    let failure = |seeds: &str| {
        let text = run(&folder, &format!("gate my.toml --seeds {seeds} --budget 1h --jobs 1"), 1);
        text.lines().find(|line| line.starts_with("Again: ") && line.contains("--route")).expect(&text).to_owned()
    };
    assert_ne!(failure("0..2"), failure("2..4"));
    let folder = with_file("first-seed", HANG_UP);
    assert_has(&run(&folder, "gate my.toml --first-seed 1798700000", 1), &["--seed 1798700000"]);
}

#[test]
fn the_gate_takes_a_profile() {
    let folder = with_file("profile", HANG_UP);
    assert_has(&run(&folder, "gate my.toml --seeds 2 --profile hardened", 0), &["(hardened)"]);
    let text = run(&folder, "gate my.toml --seeds 2 --profile sanlock_5_1", 1);
    assert!(text.contains("--profile sanlock_5_1") && !unwrapped(&text).contains("leaselab expect"), "{text}");
    assert_misuse(&leaselab_in(&folder, "gate my.toml --profile without_leases"), &["found without_leases"]);
    let gate = leaselab::Gate::new([HANG_UP]).seeds(0..2);
    assert!(!gate.run().unwrap().is_green());
    gate.profile(scenarios::ProfileName::Hardened).run().unwrap().assert_green();
}

#[test]
fn each_release_has_its_own_record_and_a_wrong_word_is_refused() {
    let folder = with_file("words", &HANG_UP.replace("3_8_5", "5_1"));
    run(&folder, "expect my.toml --seeds 2", 0);
    assert_has(&run(&folder, "gate my.toml --seeds 2", 0), &["With the accepted bugs fixed"]);
    edit(&folder, |text| text.replace("client_gone", "client-gone"));
    assert_misuse(&leaselab_in(&folder, "gate my.toml"), &["my.toml:6", "did you mean \"client_gone\""]);
    edit(&folder, |text| text.replace("\"client-gone\"", ""));
    run(&folder, "gate my.toml --seeds 2 -q", 1);
}

#[test]
#[ignore = "slow"]
fn a_new_split_brain_is_shown_instead_of_the_violation_before_it() {
    let record = "I-WD = 6, I-EX = 0, split_brain_causes = ['rejoin']";
    let text = format!("behaviours = {{ with = ['own_vote'] }}\n{}", case("no-watchdog").replace("I-WD = 6", record));
    let folder = with_file("shown", &text);
    let text = run(&folder, "gate my.toml --seeds 2", 1);
    assert!(!unwrapped(&text).contains("no run had a split brain"), "{text}");
    assert_has(&again(&folder, &text), &["kvm1 wrote to volume"]);
}

#[test]
fn expect_keeps_the_notation_of_the_witnesses() {
    for (header, prefix) in [("[expect]", "sanlock_3_8_5."), ("[expect.sanlock_3_8_5]", "")] {
        let file = |last: &str| format!("{HANG_UP}{header}\n{prefix}I-EX = 0\n{prefix}{last}\n");
        let folder = with_file("notation", &file("I-INDEX = 0"));
        run(&folder, "expect my.toml --seeds 1", 0);
        let (added, written) =
            (format!("{prefix}split_brain_causes = [\"client_gone\"]\n"), read(&folder.join("my.toml")));
        assert!(written.contains(&added), "{written}");
        assert_eq!(written.replace(&added, ""), format!("{HANG_UP}{header}\n{prefix}I-EX = 0\n"));
    }
}

#[test]
#[ignore = "slow"]
fn the_faults_of_the_whole_run_decide_whether_the_other_limits_were_tested() {
    run(&with_file("late-fault", &case("fault-after-violation")), "gate my.toml --seeds 8", 0);
    let folder = with_file("no-fault", &case("fault-never-comes"));
    assert_has(&run(&folder, "gate my.toml --seeds 10", 1), &["never happened"]);
    // Now the witness is stale as well, but that is not why the gate is red.
    edit(&folder, |text| text.replace("I-UP = 6", "I-UP = 0").replace("\"10s\"", "\"60s\""));
    let text = unwrapped(&run(&folder, "gate my.toml --seeds 10", 1));
    assert!(text.contains("never happened") && !text.contains("stale"), "{text}");
}

#[test]
fn a_fault_after_an_accepted_violation_counts_if_all_harm_is_accepted() {
    let text = case("fault-after-violation").replace("\"2s\"", "\"60s\"").replace("\"10min\"", "\"15min\"");
    let folder = with_file("all-accepted", &text);
    assert_has(&run(&folder, "expect my.toml --seeds 6", 0), &["kill"]);
    run(&folder, "gate my.toml --seeds 6", 0);
}

#[test]
fn accepted_harm_hides_no_untested_limit_on_time() {
    let text = "resource = [{ name = 'db' }, { name = 'web' }]
        vm = [{ on = 'A', lease = 'db' }, { name = 'web', on = 'B', lease = 'web', restart_within = '0s..400s' }]
        event = [{ at = '3min', host = 'A', do = 'cut', lasts = '120s' }, { at = '50min', host = 'B', do = 'power-loss' }]
        run = { profile = 'sanlock_3_8_5', duration = '15min' }
        expect = { never = ['kill'], sanlock_3_8_5 = { I-UP = 0, harm = ['kill'] } }";
    assert_has(&run(&with_file("time-limit", text), "gate my.toml --seeds 2", 1), &["due only after the end"]);
    run(&with_file("time-limit", &text.replace("50min", "8min")), "gate my.toml --seeds 2", 0);
}

#[test]
#[ignore = "slow"]
fn an_empty_list_of_causes_accepts_no_counterexample() {
    let text = read(&root().join("examples/three-faults.toml"));
    let (start, _) = text.split_once("split_brain_causes").unwrap();
    run(&with_file("no-causes", &format!("{start}split_brain_causes = [] }}")), "check my.toml -q", 1);
}
