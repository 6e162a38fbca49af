//! A kept trace stays red while its bug exists, although its steps no longer fit the engine.

use crate::support::{folder, read, run};
use std::path::{Path, PathBuf};

const SCENARIO: &str = "behaviours.without = ['rejoin']\nrun = { profile = 'hardened', duration = '300s', heal = false }\n\
                        workload.orphan_exit = '0s..60s'\nfaults.kill-daemon.every = '300s'\n";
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
    assert!(text.contains("no longer fit the engine"), "{text}");
    text
}

/// Returns a trace whose steps and seed show nothing any more.
fn spoilt(trace: &str) -> String {
    let lines = trace.lines().filter(|line| !line.ends_with(" power-on"));
    lines.map(|line| format!("{}\n", if line.starts_with("seed ") { "seed 1001" } else { line })).collect()
}

#[test]
fn a_further_read_keeps_the_old_path() {
    let (folder, trace) = recorded("read", SCENARIO, "simulate");
    // Without the lines of its first read, the trace is that of an engine which did not make it.
    let mut lines = trace.lines().collect::<Vec<_>>();
    for part in [" reads ", " sample", "a read is sampled", " complete", "a read completes"] {
        lines.remove(lines.iter().position(|line| line.contains(part) && line.contains("d0 io 0")).unwrap());
    }
    assert!(gate(&folder, &(lines.join("\n") + "\n"), 1).contains("requests and faults were repeated"));
}

#[test]
fn its_scenario_or_its_world_is_searched_again() {
    for (command, file, flaw) in [("simulate", SCENARIO, "'rejoin'"), ("check", WORLD, "\"own_vote\"")] {
        let (folder, trace) = recorded(command, file, command);
        let trace = spoilt(&trace);
        assert!(gate(&folder, &trace, 1).contains("A search in its"));
        gate(&folder, &trace.replace("\nend\n", "\n  # see the ticket\nend\n"), 1);
        run(&folder, "replay kept.trace --expect holds", 1);
        assert!(!gate(&folder, &trace.replace(flaw, ""), 0).contains("another failure"));
        let (steps, _) = trace.rsplit_once("  # violated").unwrap();
        let other_symptom = format!("{steps}  # violated I-MX: something quite different went wrong here\nend\n");
        assert!(gate(&folder, &other_symptom, 0).contains("found another failure"));
    }
}

#[test]
fn two_owners_on_one_host_are_another_symptom_than_on_two() {
    let (folder, trace) = recorded("symptom", SCENARIO, "simulate");
    let (steps, sentence) = trace.rsplit_once("  # violated").unwrap();
    let on_one_host = sentence.replace(" B ", " A ").replace(" C ", " A ");
    assert!(gate(&folder, &spoilt(&format!("{steps}  # violated{on_one_host}")), 0).contains("found another failure"));
}
