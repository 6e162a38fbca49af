//! Tests that `check` says what it has proved, and that `--property` searches past the other rules.

use crate::support::{assert_misuse, folder, json, leaselab, leaselab_in, read, stdout, transcript, unwrapped};

/// Two hosts that ask once. One write may be late, which sanlock does not survive.
const LATE_WRITE: &str =
    "[cluster]\nhosts = 2\n[[resource]]\nnum_hosts = 2\n[check]\nworld = \"ballots\"\nacquires = 1\nlate_writes = 1\n";

#[test]
fn answer_page_and_json_have_the_rules_the_bounds_and_what_is_left_out() {
    let folder = &folder("proofs-all-forms");
    std::fs::write(folder.join("own.toml"), LATE_WRITE).expect("it can be written");
    let output = leaselab_in(folder, "check own.toml -v --report page.html --json results.json");
    assert_eq!(output.status.code(), Some(0), "{}", transcript(&output));
    let (answer, page) = (unwrapped(&stdout(&output)), read(&folder.join("page.html")));
    for words in [
        "Searched by stateright: every interleaving",
        "These invariants hold within those bounds",
        "Two hosts never hold the lease at once",
        "2 hosts request one lease, once each. Disk Paxos elects its owner",
        "a write that times out, and lands later or never (once)",
        "The search leaves out clocks, renewals and watchdogs",
        "sanlock 3.8.5 violates an invariant here (ballot broken)",
    ] {
        assert!(answer.contains(words), "{words} in {answer}");
        assert!(page.contains(words), "{words} on the page");
    }
    assert!(!page.contains("0 runs"));
    let search = &json(&folder.join("results.json"))["searches"][0];
    assert_eq!(search["rules"], serde_json::json!(["I-EX", "I-AGREE", "I-DUR"]));
    assert!(search["left_out"].as_array().is_some_and(|all| all.contains(&"crashes".into())), "{search}");
}

#[test]
#[ignore = "slow"]
fn one_derived_world_does_not_speak_for_its_file() {
    let folder = &folder("proofs-one-world");
    std::fs::write(folder.join("own.toml"), "[cluster]\nhosts = 2\n").expect("it can be written");
    let results = stdout(&leaselab_in(folder, "check own.toml --json -"));
    assert!(results.contains("3.8.5 is not decided, because it was searched only in part"), "{results}");
}

#[test]
fn a_world_with_time_says_which_io_takes_none_and_who_has_searched() {
    let answer = unwrapped(&stdout(&leaselab("check check-role-daemon-kills -v")));
    for words in [
        "Searched by leaselab's own checker",
        "slow I/O during an acquire",
        "any host but the first",
        "different io_timeouts",
    ] {
        assert!(answer.contains(words), "{words} in {answer}");
    }
}

#[test]
fn a_property_is_searched_past_the_violations_of_others() {
    let folder = &folder("proofs-property");
    for (world, first) in [("check-ballots-2-two-late", "I-AGREE"), ("check-broken-late-watchdog", "I-WD")] {
        let plain = stdout(&leaselab(&format!("check {world} --profile sanlock_3_8_5")));
        assert!(plain.contains(&format!("{first} is violated")), "{plain}");
        let command = format!("check {world} --profile sanlock_3_8_5 --property I-EX");
        let output = leaselab_in(folder, &format!("{command} --trace found.trace --force"));
        assert!(stdout(&output).starts_with("Two hosts owned the same lease at once."), "{}", transcript(&output));
        assert!(stdout(&output).contains(&format!("Again: leaselab {command}")), "{}", transcript(&output));
        assert!(stdout(&output).contains("What to do. "), "{}", transcript(&output));
        assert_eq!(leaselab_in(folder, "replay found.trace --strict").status.code(), Some(0));
    }
    let only = stdout(&leaselab("check check-host-ids-equal --property I-GEN"));
    assert!(only.starts_with("No violation of I-GEN within the bounds"), "{only}");
    assert_misuse(&leaselab("check check-host-ids-equal --property I-EX"), &["I-HOSTID, I-GEN", "found I-EX"]);
}

#[test]
fn the_deep_gate_tests_what_a_world_expects_of_a_sanlock() {
    let folder = &folder("proofs-gate");
    std::fs::write(folder.join("own.toml"), format!("{LATE_WRITE}[expect]\nsanlock_3_8_5 = \"holds\"\n"))
        .expect("written");
    let output = leaselab_in(folder, "gate own.toml --json results.json");
    assert_eq!(output.status.code(), Some(1), "{}", transcript(&output));
    assert!(stdout(&output).contains("check own.toml --profile sanlock_3_8_5"), "{}", transcript(&output));
    let searches = json(&folder.join("results.json"))["searches"].take();
    let hardened = searches.as_array().into_iter().flatten().find(|it| it["profile"] == "hardened").expect("it ran");
    assert_eq!([&hardened["checker"], &hardened["confirmed_by"]], ["stateright", "leaselab"]);
}
