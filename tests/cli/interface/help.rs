//! Tests the help: its groups, and that its examples work. The tests of `src/arguments/help.rs` check that each command has one.

use crate::book::desk;
use crate::support::{folder, is_deep, is_wide, leaselab, output, read, root, shell, stderr, stdout, unwrapped};

/// Examples that are only parsed, because they need a real sanlock, a host, a feature or more than seconds.
const NOT_RUN: [&str; 5] = ["gate --quick", "doctor /rhev/", "confirm ", "compare-daemon ", "mutants "];

/// Parts of the examples that take a second or more. Only the deep tests run them: other tests use the same options on
/// smaller inputs.
const SLOW: [&str; 11] = [
    "--report incident.html",
    "--guided",
    "--estimate",
    "--report bug.html",
    "--generated",
    "gate my.toml",
    "gate vm-storage-loss",
    "--expect holds --profile",
    "shrink bug.trace",
    "report bug.trace",
    "image crashes",
];

#[test]
#[ignore = "slow"]
fn the_examples_work_in_their_order() {
    let folder = desk("examples");
    let examples = read(&root().join("src/arguments/help/examples.txt"));
    let calls = examples.lines().filter(|line| !line.is_empty() && !line.starts_with(['#', '[']));
    let calls = calls.filter(|call| is_deep() || !SLOW.iter().any(|part| call.contains(part)));
    let is_wide = is_wide();
    let calls = calls.filter(|call| is_wide || !call.starts_with("leaselab tune") && !call.contains("my.toml --seeds"));
    for call in calls.filter(|call| !NOT_RUN.iter().any(|start| call.starts_with(&format!("leaselab {start}")))) {
        let done = shell(&folder, call);
        // Only these show a violation that nothing expects.
        let is_red = ["--without own_vote", "--as-vdsm", "--generated"].iter().any(|words| call.contains(words))
            || call.ends_with("holds");
        let status = i32::from(is_red);
        assert_eq!(done.status.code(), Some(status), "{call}:\n{}{}", stdout(&done), stderr(&done));
    }
}

#[test]
fn commands_and_options_are_in_groups() {
    let headings = |text: &str| {
        let headings = text.lines().filter(|line| line.ends_with(':') && !line.starts_with(' '));
        headings.map(|line| line.split([' ', ':']).next().unwrap_or(line).to_owned()).collect::<Vec<_>>().join(" ")
    };
    let (all, simulate) = (stdout(&leaselab("help")), stdout(&leaselab("simulate --help")));
    assert_eq!(headings(&all), "Commands ".repeat(5) + "Options Examples");
    assert!(all.find("\n  check ") < all.find("\n  merge "), "{all}");
    assert_eq!(headings(&simulate), "Arguments Options Search Limits Output Files The Rare Root For Examples");
    assert!(simulate.contains("B is excluded") && simulate.contains("\n  leaselab simulate "), "{simulate}");
}

#[test]
fn the_short_help_leaves_out_the_options_of_specialists() {
    for (command, rare) in [("simulate", "--estimate "), ("gate", "--accepted ")] {
        let [short, long] = ["-h", "--help"].map(|flag| stdout(&leaselab(&[command, flag])));
        assert!(short.contains("--set ") && !short.contains(&format!("  {rare}")), "{short}");
        assert!(long.find("  --report ") < long.find(&format!("  {rare}")), "{long}");
    }
}

#[test]
#[ignore = "slow"]
fn the_first_screen_fits_a_terminal_and_its_commands_work() {
    let (text, folder) = (stdout(&leaselab("")), folder("first-screen"));
    assert!(text.lines().count() < 24 && text.lines().all(|line| line.len() <= 80), "{text}");
    assert_eq!([stdout(&leaselab("-h")), stdout(&leaselab("--help"))], [&*text; 2]);
    assert!(text.contains("Paxos") && text.contains("stateright") && !text.contains("mutants"), "{text}");
    let indented = text.lines().filter_map(|line| line.strip_prefix("  "));
    let (uses, commands): (Vec<_>, Vec<_>) = indented.partition(|line| line.starts_with("leaselab "));
    assert_eq!(uses.len(), 3, "{text}");
    let places = ["The harness:", "  check ", "for operators:", " import ", "Work on sanlock:"].map(|it| text.find(it));
    assert!(places[0].is_some() && places.is_sorted(), "{text}");
    // The test of README's commands runs a new scenario through the gate, too.
    for call in uses.into_iter().filter(|call| is_deep() || !call.contains("leaselab gate ")) {
        let done = shell(&folder, call);
        assert!(done.status.success(), "{call}:\n{}{}", stdout(&done), stderr(&done));
    }
    for command in commands.iter().filter_map(|line| line.split(' ').next()).chain(["report"]) {
        let options =
            |help: &str| help.lines().filter(|it| it.starts_with("  -") || it.starts_with("      --")).count();
        let [short, long] = ["-h", "--help"].map(|flag| stdout(&leaselab(&[command, flag])));
        assert!(options(&short) <= 13 && short.contains(&format!("\n  leaselab {command} ")), "{short}");
        assert_eq!(short.contains("All options: "), options(&short) < options(&long), "{short}");
    }
}

#[test]
fn bash_completes_scenarios_files_and_profiles() {
    let folder = folder("completions");
    assert!(shell(&folder, "leaselab completions bash > script && touch 'daemon-crash 2.toml'").status.success());
    let complete = r#"source ./script; COMP_WORDS=(leaselab "$@"); COMP_CWORD=$#
        [[ $(complete -p leaselab) =~ -F\ ([a-z_]+) ]]
        ${BASH_REMATCH[1]} leaselab "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; IFS=,; echo "${COMPREPLY[*]}""#;
    for (line, expected) in [
        ("simu", "simulate"),
        ("simulate daemon-cr", "daemon-crash 2.toml,daemon-crash"),
        ("--color never gate --quick power-l", "power-loss"),
        ("simulate --report daemon-cr", "daemon-crash 2.toml"),
        ("simulate --prof", "--profile"),
        ("simulate power-loss --profile san", "sanlock_3_8_5,sanlock_5_1"),
        ("simulate --property I-ON", "I-ONE"),
        ("simulate check-role-r", ""),
        ("check check-role-r", "check-role-real"),
        ("what-if vm-array", "vm-array-failover"),
        ("what-if --profile h", "hardened"),
        ("what-if power-loss --profile h", "hardened"),
        ("scenario show power-l", "power-loss"),
    ] {
        let words = ["-c", complete, "bash"].into_iter().chain(line.split(' ')).collect::<Vec<_>>();
        assert_eq!(stdout(&output("bash", &folder, &words)).trim_end(), expected, "{line}");
    }
}

#[test]
fn each_help_names_the_profile_of_sanlock_5() {
    for command in ["simulate", "check", "replay"] {
        assert!(
            unwrapped(&stdout(&leaselab(&[command, "--help"]))).contains("sanlock_3_8_5, sanlock_5_1"),
            "{command}"
        );
    }
}
