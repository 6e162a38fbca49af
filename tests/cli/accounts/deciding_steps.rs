//! Counterexamples that once lacked the step on which they turn, or changed a user's name.

use crate::support::own_file::with_file;
use crate::support::{assert_has, cases, root, run, unwrapped};

#[test]
fn a_read_that_still_hangs_is_a_step() {
    let text = run(&cases("steps-errors", "check"), "check errors-only.toml", 1);
    assert_has(&text, &["A read of its lockspace by host A did not complete. It hung for at least 51 seconds."]);
}

#[test]
#[ignore = "slow"]
fn a_vote_from_before_a_crash_is_a_step() {
    for (group, file) in [("check", "power-loss.toml"), ("new-user", "crashes.toml")] {
        let text = unwrapped(&run(&cases("steps-old-vote", group), &format!("check {file}"), 1));
        let steps =
            ["Host A voted for itself as the owner of version 1.", "Host A lost power.", "(in its old generation)"];
        assert!(steps.map(|step| text.find(step).expect(&text)).is_sorted(), "{text}");
        assert_has(&text, &["mistakes a ballot that its host won before its last join"]);
    }
}

#[test]
fn a_migration_and_its_lost_reply_are_a_step() {
    let text = run(&cases("steps-migration", "check"), "check migrations.toml", 1);
    assert_has(&text, &["db migrated from host A to host B. The source did not learn of the success."]);
}

#[test]
#[ignore = "slow"]
fn a_shared_host_id_is_named_in_its_step() {
    let text = run(root(), "check lvm-same-host-id-default --profile sanlock_5_1", 0);
    assert_has(&text, &["but host A has the same id"]);
}

#[test]
fn a_lease_keeps_a_name_that_is_also_a_term() {
    let text = unwrapped(&run(&cases("steps-name", "new-user"), "simulate leader.toml --seed 51 --property I-ANS", 1));
    assert!(text.contains("refuses leader because") && !text.contains("leader record"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_fault_that_is_over_has_its_length() {
    let text = r#"run = { profile = "sanlock_5_1", duration = "12min" }
vm = [{ name = "db", on = "A", lease = "R1" }]
event = [{ at = "1min", host = "A", do = "power-loss", lasts = "70s" }, { at = "7min", do = "power-loss" }]
expect.max_downtime = "260s"
"#;
    let text = run(&with_file("steps-length", text), "simulate my.toml --seed 0", 1);
    assert_has(&text, &["Host A lost power. That lasted 70 seconds."]);
}

#[test]
fn each_outage_that_adds_to_a_forbidden_downtime_is_a_step() {
    let text = r#"run = { profile = "sanlock_5_1", duration = "20min" }
vm = [{ name = "db", on = "A", lease = "R1" }]
event = [{ at = "2min", do = "cut", lasts = "45s" }, { at = "15min", host = "A", do = "power-loss" }]
expect.max_downtime = "50s"
"#;
    let text = run(&with_file("steps-sum", text), "simulate my.toml --seed 0", 1);
    assert_has(&text, &["lost their storage. That lasted 45 seconds.", "Host A lost power."]);
}
