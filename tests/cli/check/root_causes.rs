//! Tests `--root-causes`: it continues from the first violation until the search is complete, or until no seed violates
//! anything. Also tests which options it refuses.

use crate::support::{folder, leaselab};
use scenarios::Trace;
use std::path::Path;

/// Two hosts that acquire once each, and one late write: some thousand states, in which a host withdraws a vote that
/// has already counted.
const SMALL: &str = "\
# Two hosts ask for one lease, and one write is late.

[cluster]
hosts = 2

[[resource]]
num_hosts = 2

[check]
world = \"ballots\"
acquires = 1
late_writes = 1
";

fn small(folder: &Path) -> String {
    let file = folder.join("small.toml");
    std::fs::write(&file, SMALL).expect("it can be written");
    file.to_str().expect("UTF-8").to_owned()
}

#[test]
fn it_goes_from_the_first_finding_to_a_complete_world() {
    let folder = folder("causes-climbed");
    let file = small(&folder);
    let report = folder.join("report.md");
    let (report, traces) = (report.to_str().expect("UTF-8"), folder.to_str().expect("UTF-8"));
    let profile = ["--profile", "sanlock_3_8_5"];
    let arguments = [&["check", &file, "--root-causes", "-o", report, "--trace", traces], &profile[..]].concat();
    let output = leaselab(&arguments);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let text = std::fs::read_to_string(report).expect("the report");
    for part in ["### 1. I-AGREE after 12 steps", "complete, ", "With `hardened`: complete"] {
        assert!(text.contains(part), "{part} in\n{text}");
    }
    // Check the result in another way: with all behaviours that were adopted, the state space has no violation.
    let line = text.lines().rfind(|line| line.starts_with("With `") && line.contains(": complete, "));
    let (before, _) = text.rsplit_once("\nWith `hardened`").expect("how it ends");
    let taken = before.lines().last().expect("a line").split(": complete").next().expect("a beginning");
    assert!(line.is_some() && taken.contains("`retract`"), "{taken}");
    let mut again = [&["check", &file], &profile[..]].concat();
    for name in taken.split('`').skip(1).step_by(2) {
        again.extend(["--with", name]);
    }
    let output = leaselab(&again);
    assert_eq!(output.status.code(), Some(0), "{again:?}: {output:?}");

    let trace = folder.join("small-1.trace");
    let text = std::fs::read_to_string(&trace).expect("the trace");
    let trace = Trace::parse("small-1.trace", &text).unwrap_or_else(|bad| panic!("{bad}"));
    assert!(scenarios::replay(&trace, &trace.case(), &mut ()).agrees_with(&trace));
}

#[test]
fn what_it_did_not_see_to_its_end_is_undecided() {
    let file = small(&folder("causes-bounded"));
    let output = leaselab(&["check", &file, "--root-causes", "--profile", "sanlock_3_8_5", "--max-memory", "1K"]);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stdout).contains("undecided"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn a_story_is_climbed_by_its_seeds() {
    let folder = folder("causes-seeds");
    let report = folder.join("report.md");
    let (report, traces) = (report.to_str().expect("UTF-8"), folder.to_str().expect("UTF-8"));
    let story = "client-hangs-up-and-lives-on";
    let arguments = ["simulate", story, "--profile", "sanlock_3_8_5", "--root-causes", "--seeds", "0..12"];
    let output = leaselab(&[&arguments[..], &["-o", report, "--trace", traces]].concat());
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let text = std::fs::read_to_string(report).expect("the report");
    let row = format!("| {story} | I-EX | ");
    let found = text.lines().find(|line| line.starts_with(&row)).unwrap_or_else(|| panic!("{row} in\n{text}"));
    assert!(found.contains("| `client_gone` |") && !found.ends_with("| none |"), "{found}");
    assert!(text.contains("With `client_gone`: 0 of the seeds are violated; with `hardened`: 0."), "{text}");
    // The shrunk run contains its behaviours and its faults, so it needs no other file.
    let file = folder.join(format!("{story}-client_gone.trace"));
    let text = std::fs::read_to_string(&file).expect("the trace");
    let trace = Trace::parse("seeds.trace", &text).unwrap_or_else(|bad| panic!("{bad}"));
    assert!(scenarios::replay(&trace, &trace.case(), &mut ()).agrees_with(&trace));
}

#[test]
fn it_is_for_3_8_5_and_for_nothing_that_it_does_not_write() {
    let cases: [&[&str]; 5] = [
        &["simulate", "swarm", "--root-causes"],
        &["simulate", "swarm", "--root-causes", "--profile", "sanlock_3_8_5", "--seed", "1", "-o", "x.md"],
        &["check", "check-ballots-2", "--root-causes"],
        &["check", "check-ballots-2", "--root-causes", "--profile", "sanlock_3_8_5", "--json", "x.json"],
        &["check", "check-ballots-2", "--profile", "sanlock_3_8_5", "-o", "x.md"],
    ];
    for arguments in cases {
        let output = leaselab(arguments);
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!((output.status.code(), told.lines().count()), (Some(2), 1), "{arguments:?}: {told}");
    }
}

#[test]
fn it_says_that_it_leaves_out_a_property() {
    let output = leaselab(
        "simulate vm-unhealthy-host-not-fenced --profile sanlock_3_8_5 --root-causes --seeds 1 --property I-EX",
    );
    crate::support::assert_has(&crate::support::stderr(&output), &["--property I-EX is left out"]);
}
