//! Tests `Gate` and `ModelCheck`, and that they agree with the commands.

use crate::support::{folder, is_wide, json, leaselab_in, printed, read, root, run, sample, stdout};
use leaselab::{Gate, ModelCheck, ProfileName, Report};
use reports::results::CampaignVerdict;
use scenarios::Scenario;
use serde_json::Value;
use std::path::Path;
use std::process::Command;

/// Runs a command, and checks that it has the verdicts of `report`.
pub(crate) fn assert_same_verdicts(report: &Report, folder: &Path, words: &str) {
    let output = leaselab_in(folder, &format!("{words} --json verdicts.json --force"));
    assert_eq!(output.status.success(), report.is_green(), "{words}: {}\n{report}", printed(&output));
    let brief = |results: &[Value]| {
        let keys = ["profile", "verdict", "standing", "property", "seed", "digest", "why"];
        results.iter().map(|result| keys.map(|key| result[key].clone())).collect::<Vec<_>>()
    };
    let (of_command, of_library) =
        (json(&folder.join("verdicts.json")), serde_json::to_value(report.results()).unwrap());
    let self_tests = of_command["self_tests"].as_u64().unwrap_or(0) as usize;
    assert_eq!(
        brief(&of_command["results"].as_array().unwrap()[self_tests..]),
        brief(of_library.as_array().unwrap()),
        "{words}"
    );
}

/// Returns the arguments of the first command after `Again:`.
pub(crate) fn again(text: &str) -> &str {
    text.lines().find_map(|line| line.strip_prefix("Again: leaselab ")).unwrap_or_else(|| panic!("{text}"))
}

/// Does what `FEW` does for a command.
fn few_seeds(gate: Gate) -> Gate {
    if is_wide() { gate } else { gate.seeds(0..6) }
}

fn ballots_without_expect() -> String {
    let text = Scenario::named("check-ballots-2").unwrap().text;
    text[..text.find("\n[expect]").unwrap()].to_owned()
}

fn stems_in(folder: &str) -> Vec<String> {
    let files = root().join(folder).read_dir().unwrap().map(|entry| entry.unwrap().path());
    let mut stems = files.map(|file| file.file_stem().unwrap().to_str().unwrap().to_owned()).collect::<Vec<_>>();
    stems.sort();
    stems
}

#[test]
#[ignore = "slow"]
fn library_and_program_agree_on_files_and_recipes() {
    const RED: [&str; 4] = ["vm-never-runs", "failed-handover", "failed-cold-move", "accepted-and-forbidden"];
    let folder = folder("harness-agree");
    let gate = |text: &str| {
        std::fs::write(folder.join("own.toml"), text).unwrap();
        let report = few_seeds(Gate::new([folder.join("own.toml")]).quick()).run().unwrap();
        assert_same_verdicts(&report, &folder, "gate own.toml --quick FEW");
        report
    };
    let others = stems_in("tests/data/untested").into_iter().filter(|name| !RED.contains(&name.as_str()));
    for name in sample(others, 8).chain(RED.map(str::to_owned)) {
        let report = gate(&read(&root().join(format!("tests/data/untested/{name}.toml"))));
        assert!(!report.is_green() || !RED.contains(&name.as_str()), "{name}");
    }
    for name in sample(stems_in("harness/src/internal/input/templates/recipes"), 12) {
        assert!(!gate(&stdout(&leaselab_in(&folder, &format!("scenario new {name}")))).is_green(), "{name}");
    }
    assert!(!gate(&ballots_without_expect()).is_green());
}

#[test]
fn library_and_program_agree_on_worlds() {
    let folder = folder("harness-worlds");
    std::fs::write(folder.join("scenario.toml"), ballots_without_expect()).unwrap();
    let report = ModelCheck::new(ballots_without_expect()).profile(ProfileName::Sanlock385).run().unwrap();
    assert!(!report.is_green() && report.trace().is_some(), "{report}");
    assert_same_verdicts(&report, &folder, again(&report.to_string()));

    let report = ModelCheck::new("check-broken-lost-writes").run().unwrap();
    report.assert_green();
    assert_same_verdicts(&report, &folder, "check check-broken-lost-writes");
    let unfinished = ModelCheck::new("check-ballots-3").max_bytes(1 << 20).run().unwrap();
    assert!(!unfinished.is_green() && unfinished.results()[0].verdict == CampaignVerdict::Undecided);
}

#[test]
fn a_fault_after_the_end_is_no_pass() {
    let report = Gate::new([include_str!("../../data/harness/fault-after-the-end.toml")]).quick().run().unwrap();
    assert!(!report.is_green() && report.results().iter().all(|it| it.verdict == CampaignVerdict::NotExercised));
}

#[test]
fn a_failure_panics_with_all_that_repeats_it() {
    let report = Gate::new([crate::gate::catalogue::SHORT_SPLIT_BRAIN]).quick().run().unwrap();
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| report.assert_green())).unwrap_err();
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(message.starts_with("Two hosts owned the same lease") && message.contains("seed 0"), "{message}");

    let (folder, (_, file)) = (folder("harness-panic"), message.split_once("save this as scenario.toml:\n").unwrap());
    std::fs::write(folder.join("scenario.toml"), file).unwrap();
    assert!(run(&folder, again(message), 1).starts_with("Two hosts owned the same lease"));
    std::fs::write(folder.join("kept.trace"), report.trace().unwrap().to_string()).unwrap();
    assert!(!Gate::new([folder.join("kept.trace")]).run().unwrap().is_green());
}

#[test]
fn bad_input_is_an_error() {
    let mut changed = Scenario::parse("own", "own.toml", include_str!("../../data/harness/fixed-moment.toml")).unwrap();
    // That would drop the limits on harm.
    changed.manager = Scenario::named("power-loss").unwrap().manager;
    for (result, part) in [
        (Gate::new([""; 0]).run(), "expected a scenario to test"),
        (Gate::new(["power-los"]).run(), "did you mean power-loss?"),
        (Gate::new(["[cluster]\nhosts = 0"]).run(), "scenario.toml:2:"),
        (Gate::new(["power-loss"]).set("io_timeout").run(), "--set: expected"),
        (Gate::new([changed]).run(), "found changed fields"),
        (ModelCheck::new("[cluster]\nhosts = 1").run(), "expected two or more hosts"),
    ] {
        let error = result.unwrap_err().to_string();
        assert!(error.contains(part), "{error}");
    }
}

#[test]
#[ignore = "slow"]
fn the_library_prints_nothing_and_handles_no_signal() {
    let arguments = ["--ignored", "--nocapture", "--exact", "library::agrees_with_commands::on_request::side_by_side"];
    let output = Command::new(std::env::current_exe().unwrap()).args(arguments).output().unwrap();
    assert!(
        output.status.success() && output.stderr.is_empty() && stdout(&output).contains("<\n>\n"),
        "{}",
        printed(&output)
    );
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "the next test runs this in a process of its own"]
    fn side_by_side() {
        println!("<");
        std::thread::scope(|scope| {
            scope.spawn(|| Gate::new([root().join("tests/data/harness/folder")]).quick().run().unwrap().assert_green());
            scope.spawn(|| {
                assert!(!Gate::new([crate::gate::catalogue::SHORT_SPLIT_BRAIN]).quick().run().unwrap().is_green())
            });
            scope.spawn(|| ModelCheck::new("check-ballots-2").run().unwrap().assert_green());
        });
        println!(">");
        let status = read(Path::new("/proc/self/status"));
        let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap().trim();
        // The bits of SIGHUP, SIGINT and SIGTERM.
        assert_eq!(u64::from_str_radix(caught, 16).unwrap() & 0x4003, 0);
    }
}
