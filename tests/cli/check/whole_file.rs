//! `check` passes no part of a file unseen, and blames the file for no fault that it lacks.

use crate::check::derived_verdicts::Checked;
use crate::support::{assert_has, cases, run};
use leaselab::{Gate, ModelCheck};

#[test]
#[ignore = "slow"]
fn a_split_brain_that_no_world_has_is_red() {
    let folder = cases("whole-file-red", "check");
    for file in ["hang-up-and-power-loss", "second-lockspace", "frozen-watchdog", "rollback-and-cuts"] {
        let Checked { status, text, result, derived } = Checked::of(&folder, &format!("{file}.toml --trace my.trace"));
        assert_eq!((status, &result["property"]), (1, &"I-EX".into()), "{text}");
        assert!(result["seed"].is_u64() && derived["simulated"]["seed"] == result["seed"], "{text}");
        assert_has(&text, &["The simulator found this"]);
        run(&folder, "replay my.trace --expect holds", 1);
    }
}

#[test]
#[ignore = "slow"]
fn the_library_and_the_gate_simulate_the_file_too() {
    let file = cases("whole-file-library", "rulings").join("split.toml");
    assert_has(&ModelCheck::new(&file).run().unwrap().to_string(), &["The simulator found this"]);
    let report = Gate::new([&file]).quick().derive_worlds().run().unwrap();
    assert_eq!(report.results().last().unwrap().property.as_deref(), Some("I-EX"));
    let other = Checked::of(file.parent().unwrap(), "split.toml --property I-DUR");
    assert!(other.result["property"] != "I-EX", "{}", other.text);
}

#[test]
#[ignore = "slow"]
fn a_cut_that_pauses_no_vm_gives_no_counterexample_with_a_paused_vm() {
    let folder = cases("whole-file-short-cut", "check");
    let Checked { text, result, .. } = Checked::of(&folder, "vm-short-cut.toml --property I-IMAGE");
    assert!(result["property"].is_null(), "{text}");
    assert_has(&text, &["beyond the file", "a paused VM"]);
}

#[test]
#[ignore = "slow"]
fn a_delay_that_stands_for_errors_is_named() {
    let Checked { text, derived, .. } = Checked::of(&cases("whole-file-errors", "check"), "errors-only.toml");
    assert!(derived["stand_ins"][0].as_str().is_some_and(|it| it.starts_with("a read")), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_host_id_that_no_world_has_is_listed() {
    let Checked { text, derived, .. } = Checked::of(&cases("whole-file-id", "check"), "last-id.toml --budget 1s");
    assert!(derived["unused"].to_string().contains("id"), "{text}");
}
