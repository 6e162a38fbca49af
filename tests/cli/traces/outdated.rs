//! A kept trace stays red while its bug exists, although its steps no longer fit the engine.

use crate::support::{assert_has, folder, read, run, width};
use std::path::{Path, PathBuf};

const SCENARIO: &str = "behaviours.without = ['rejoin']\nrun = { profile = 'hardened', duration = '300s', heal = false }\n\
                        workload.orphan_exit = '0s..60s'\nfaults.kill-daemon.every = '300s'\n";
const OTHER_SPLIT_BRAIN: &str = "The recorded failure was not found, but";
const WORLD: &str = "cluster.hosts = 2\nresource = [{ num_hosts = 2 }]\n\
                     check.world = 'ballots'\n[behaviours]\nwithout = [\"own_vote\"]\n";

/// Returns a folder, and the trace that a command writes for this file.
fn recorded(name: &str, file: &str, command: &str) -> (PathBuf, String) {
    let folder = folder(&format!("outdated-{name}"));
    std::fs::write(folder.join("my.toml"), file).unwrap();
    run(&folder, &format!("{command} my.toml --trace my.trace -q"), 1);
    let trace = read(&folder.join("my.trace"));
    (folder, trace)
}

fn gate(folder: &Path, trace: &str, status: i32) -> String {
    std::fs::write(folder.join("kept.trace"), trace).unwrap();
    let text = run(folder, "gate kept.trace", status);
    assert!(text.contains("no longer fit the engine") || text.contains(OTHER_SPLIT_BRAIN), "{text}");
    text
}

/// Returns a trace whose steps and seed show nothing any more.
fn spoilt(trace: &str) -> String {
    let lines = trace.lines().filter(|line| !line.ends_with(" power-on"));
    lines.map(|line| format!("{}\n", if line.starts_with("seed ") { "seed 1001" } else { line })).collect()
}

#[test]
#[ignore = "slow"]
fn a_further_read_keeps_the_old_path() {
    let (folder, trace) = recorded("read", SCENARIO, "simulate");
    // Without the lines of its first read, the trace is that of an engine which did not make it.
    let mut lines = trace.lines().collect::<Vec<_>>();
    for part in [" reads ", " sample", "a read is sampled", " complete", "a read completes"] {
        lines.remove(lines.iter().position(|line| line.contains(part) && line.contains("d0 io 0")).unwrap());
    }
    assert!(gate(&folder, &(lines.join("\n") + "\n"), 1).contains("requests and faults were rerun"));
}

/// A reworded message must not matter, and neither must a note that the user has added.
fn reworded(trace: &str) -> String {
    let (steps, _) = trace.rsplit_once("  # violated").unwrap();
    format!("{steps}  # violated I-MX: something quite different went wrong here\n  # see the ticket\nend\n")
}

fn with_symptom(trace: &str, line: &str) -> String {
    trace.split_inclusive('\n').map(|old| if old.starts_with("symptom ") { line } else { old }).collect()
}

#[test]
#[ignore = "slow"]
fn its_scenario_or_its_world_is_searched_again() {
    for (command, file) in [("simulate", SCENARIO), ("check", WORLD)] {
        let (folder, trace) = recorded(command, file, command);
        let trace = reworded(&spoilt(&trace));
        assert_has(&gate(&folder, &trace, 1), &["A search of its"]);
        run(&folder, "replay kept.trace --expect holds", 1);
        assert_has(&gate(&folder, &with_symptom(&trace, ""), 1), &["names no symptom"]);
    }
}

#[test]
fn it_passes_after_the_fix_or_with_another_symptom() {
    let cases = [
        ("check", WORLD, "\"own_vote\"", "WrongBallotNumber", 0, "found another failure"),
        // The other failure is a split brain here, which never passes.
        ("simulate", SCENARIO, "'rejoin'", "TwoOwnersOnOneHost", 1, OTHER_SPLIT_BRAIN),
    ];
    for (command, file, flaw, other, status, words) in cases.into_iter().take(width(1, 2)) {
        let (folder, trace) = recorded(&format!("passes-{command}"), file, command);
        let trace = spoilt(&trace);
        assert!(!gate(&folder, &trace.replace(flaw, ""), 0).contains("another failure"));
        assert_has(&gate(&folder, &with_symptom(&trace, &format!("symptom {other}\n")), status), &[words]);
    }
}

#[test]
#[ignore = "slow"]
fn a_plain_replay_falls_back_to_the_search_unless_actions_were_edited() {
    let (folder, trace) = recorded("replay", SCENARIO, "simulate");
    let replay = |trace: &str, options: &str, status| {
        std::fs::write(folder.join("kept.trace"), trace).unwrap();
        run(&folder, &format!("replay kept.trace {options}"), status)
    };
    assert!(trace.contains("\nsymptom TwoOwnersOnTwoHosts\n"));
    let older = with_symptom(&trace, "");
    replay(&older, "--strict", 0);
    replay(&with_symptom(&trace, "symptom Unheard\n"), "", 2);
    for trace in [trace, older] {
        // With another digest, this is the trace of an engine that numbers its I/Os otherwise.
        let edited = trace.replace(" d0 io 0 ", " d0 io 90 ");
        let digest = trace.lines().find(|line| line.starts_with("digest ")).unwrap();
        assert_has(&replay(&edited.replace(digest, "digest 0000000000000001"), "", 0), &["no longer fit the engine"]);
        replay(&edited, "", 1);
        replay(&spoilt(&trace), "", 1);
    }
    run(&folder, "report kept.trace -o page.html", 0);
    assert_has(&read(&folder.join("page.html")), &["<h1>Not decided", "no longer fit the engine"]);
    run(&folder, "simulate daemon-crash --profile sanlock_3_8_5 --seed 0 -q --trace current.trace", 0);
    run(&folder, "report current.trace kept.trace -o page.html", 0);
    assert_has(&read(&folder.join("page.html")), &["<h1>Two hosts owned", "Second trace. Not decided"]);
}
