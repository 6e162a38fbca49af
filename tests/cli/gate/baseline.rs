//! Tests the gate with another leaselab as its baseline. That is this program, behind a script that edits the questions
//! or the answers.

use crate::gate::catalogue::SHORT_SPLIT_BRAIN;
use crate::support::{LEASELAB, assert_misuse, folder, json, leaselab_in, printed, read, shell, unwrapped};
use std::path::{Path, PathBuf};

const CALM: &str =
    "[cluster]\nhosts = 2\nio_timeout = 10\n[run]\nprofile = \"hardened\"\nduration = \"25s\"\nheal = false\n";
const GATE: &str = "gate own.toml --quick --seeds 4 --baseline old --cache cache";

fn desk(name: &str) -> PathBuf {
    let folder = folder(name);
    std::fs::write(folder.join("own.toml"), CALM).unwrap();
    folder
}

/// Writes the baseline, with a program of sed for each direction. It adds its questions to the file `asked`.
fn baseline(folder: &Path, questions: &str, answers: &str) {
    let pipe = format!("tee -a asked | sed '{questions}' | '{LEASELAB}' \"$@\" | sed '{answers}'");
    script(folder, &pipe);
}

fn script(folder: &Path, commands: &str) {
    std::fs::write(folder.join("script"), format!("#!/bin/sh\nexport LC_ALL=C\n{commands}\n")).unwrap();
    // A file that this process has written may still be open in the child of another test, and then cannot be run.
    assert!(shell(folder, "cp script old && chmod +x old").status.success());
}

#[track_caller]
fn gate(folder: &Path, options: &str, status: i32, parts: &[&str]) -> String {
    let output = leaselab_in(folder, format!("{GATE} {options}").trim_end());
    let text = printed(&output);
    assert_eq!(output.status.code(), Some(status), "{text}");
    parts.iter().for_each(|part| assert!(unwrapped(&text).contains(part), "no \"{part}\" in:\n{text}"));
    text
}

#[test]
#[ignore = "slow"]
fn the_same_events_are_no_difference_and_the_cache_spares_the_runs() {
    let here = &desk("baseline-same");
    baseline(here, "", "");
    gate(here, "", 0, &["of them aimed at changes; none differs", "are never compared"]);
    std::fs::remove_file(here.join("asked")).unwrap();
    gate(here, "", 0, &["none differs"]);
    assert_eq!(read(&here.join("asked")), "\"Identity\"\n");
    // A moved coverage mark changes only the digests.
    baseline(here, "", r#"s/"conduct":[0-9]*/"conduct":1/"#);
    gate(here, "", 0, &["none differs"]);
    assert!(shell(here, "grep -q Parting asked").status.success());
}

#[test]
#[ignore = "slow"]
fn a_group_is_red_until_it_is_accepted_with_a_reason_and_again_when_it_changes() {
    let here = &desk("baseline-groups");
    baseline(here, "s/io_timeout = 10/io_timeout = 11/", r"s/twrite_claim\\t/&0/");
    let parts = ["1 group to review", "write of the lockspace task", "write_claim in lease-core/src/engine/"];
    let red = gate(here, "--json gate.json", 1, &parts);
    assert_eq!(json(&here.join("gate.json"))["findings"][0]["red"], true);
    let again = red.lines().find_map(|line| line.strip_prefix("Again: ")).expect(&red);
    let repeated = shell(here, &format!("{again} --cache cache"));
    assert!(repeated.status.code() == Some(1) && printed(&repeated).contains("1 run; 1 differs"), "{again}");

    gate(here, "--accepted known --accept", 2, &["--reason"]);
    gate(here, "--accepted known --accept --reason intended", 0, &["Accepted: 1 group"]);
    gate(here, "--accepted known --jobs 1", 0, &["Accepted: 1 group"]);
    std::fs::write(here.join("bare"), read(&here.join("known")).replace(" intended", "")).unwrap();
    gate(here, "--accepted bare", 1, &["1 group to review"]);
    baseline(here, "s/io_timeout = 10/io_timeout = 12/", "");
    gate(here, "--accepted known", 1, &["1 group to review"]);
    baseline(here, "", "");
    gate(here, "--accepted known --accept --reason merged", 0, &["none differs"]);
    assert_eq!(read(&here.join("known")).lines().count(), 1);
}

#[test]
#[ignore = "slow"]
fn a_baseline_that_cannot_answer_gives_no_all_clear() {
    let here = &desk("baseline-old");
    assert_misuse(&leaselab_in(here, GATE), &["--baseline old", "no readable file"]);
    baseline(here, "", "1d");
    assert_misuse(&leaselab_in(here, GATE), &["cannot compare", "too old"]);
    baseline(here, "", "3d");
    gate(here, "", 2, &["cannot compare", "answers, found"]);
    baseline(here, "s/heal = /new_key = /", "");
    gate(here, "", 1, &["No run was compared", "cannot read a scenario", "new_key"]);
}

#[test]
#[ignore = "slow"]
fn aimed_runs_are_compared_and_judged_but_not_blamed_for_what_the_baseline_does() {
    let here = &desk("baseline-aim");
    baseline(here, r#"s/"seed":100000,/"seed":7,/"#, "");
    gate(here, "", 1, &["1 differs", "own:100000:hardened"]);

    // With a head start, A gets the lease in the aimed run, too.
    let hosts = "[[host]]\nstarts = \"0s\"\n[[host]]\nstarts = \"2s\"";
    let text = SHORT_SPLIT_BRAIN.replace("hosts = 2\n", "").replace("starts = \"0s\"", hosts).replace("30s", "35s");
    std::fs::write(here.join("own.toml"), text).unwrap();
    baseline(here, "", "");
    gate(here, "", 1, &["1 of 1 verdict", "the baseline fails in the same way", "that the baseline also shows"]);
    baseline(here, r#"s/"profile":"sanlock_3_8_5"/"profile":"hardened"/"#, "");
    gate(here, "--accepted known --accept --reason intended", 1, &["2 of 2 verdicts"]);
}

#[test]
fn a_group_shows_no_equal_lines() {
    let here = &desk("baseline-values");
    // The words for a written record lack its io_timeout. leaselab 0.4.0 sends no values.
    let cases = [
        ("", &["io 0); io_timeout 11", "io 0); io_timeout 10"][..]),
        (r#"s/"values"/"unknown"/g"#, &["a value differs that the baseline does not report"]),
    ];
    for (answers, parts) in cases {
        baseline(here, "s/io_timeout = 10/io_timeout = 11/", answers);
        gate(here, "--only own:0 --report report.txt", 1, parts);
        let report = read(&here.join("report.txt"));
        // A line that is wrapped goes on after more blanks.
        let report = report.replace("\n     ", "");
        let after = |sign| report.lines().filter_map(move |line| line.strip_prefix(sign)).collect::<Vec<_>>();
        let (old, new) = (after("  - "), after("  + "));
        assert!(!old.is_empty() && !new.is_empty() && old.iter().all(|line| !new.contains(line)), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_baseline_that_prints_for_ever_is_ended() {
    let here = &desk("baseline-endless");
    let after_identity = format!("test -e asked && exec yes; touch asked; exec '{LEASELAB}' \"$@\"");
    for (commands, stream) in [
        ("yes", "standard output"),
        ("yes >&2", "standard error"),
        ("cat /dev/zero", "standard output"),
        ("cat /dev/zero >&2", "standard error"),
        ("trap '' PIPE; while :; do echo more; done 2>&-", "standard output"),
        (&after_identity, "standard output"),
    ] {
        script(here, commands);
        let output = leaselab_in(here, &format!("{GATE} --only own:0"));
        assert_misuse(&output, &["--baseline old: cannot compare", &format!("too much text on {stream}")]);
    }
}
