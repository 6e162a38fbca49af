//! What a failed test keeps and prints can be used as it is.

use leaselab_harness::{Gate, ProfileName, Sim, View};
use std::path::Path;
use std::time::Duration;

const LATE_WRITE: &str = include_str!("../../tests/data/cases/public/late-write.toml");

fn owned_again() -> impl FnMut(&View<'_>) -> bool + Clone + Send + Sync + 'static {
    let mut last = None;
    move |view| {
        if !view.owners("R1").is_empty() {
            last = Some(view.elapsed());
        }
        last.is_none_or(|at| view.elapsed() - at < Duration::from_secs(120))
    }
}

/// Returns the file that a line of a failure names.
#[track_caller]
fn file_after<'a>(text: &'a str, label: &str) -> &'a str {
    text.lines().find_map(|line| Some(line.strip_prefix(label)?.split_once(": ")?.1)).expect(text)
}

#[test]
#[ignore = "slow"]
fn the_traces_of_a_missed_deadline_pass_once_the_bug_is_fixed() {
    let gate = |source: &str| Gate::new([source]).invariant("owned again", owned_again());
    let text = gate(LATE_WRITE).seeds(74..75).run().unwrap().to_string();
    assert!(text.contains("An old write") || text.contains(" late"), "{text}");
    for file in [file_after(&text, "Trace of"), file_after(&text, "Shrunk to")] {
        assert!(Path::new(file).is_absolute(), "{file}");
        assert!(!gate(file).run().unwrap().is_green());
        gate(file).profile(ProfileName::Hardened).run().unwrap().assert_green();
    }
}

#[test]
#[ignore = "slow"]
fn the_recovery_test_does_not_stand_in_for_a_needed_fault() {
    let gate = |source: &str| Gate::new([source]).invariant("owned again", owned_again());
    let text = gate(&LATE_WRITE.replace("heal = false\n", "")).seeds(74..75).run().unwrap().to_string();
    assert!(!text.contains("heal = false") && !text.contains("under hardened, too"), "{text}");
    gate(file_after(&text, "Shrunk to")).profile(ProfileName::Hardened).run().unwrap().assert_green();
}

#[test]
#[ignore = "slow"]
fn a_failure_tells_the_shrunk_run() {
    let scenario = "run = { profile = \"hardened\", duration = \"10min\" }\n[faults]\nlate-write = { one_in = 30 }\n";
    let mut highest = 0;
    let rises = move |view: &View<'_>| {
        let version = view.leader("R1").map_or(0, |leader| leader.version);
        version >= std::mem::replace(&mut highest, version)
    };
    let error =
        Sim::new(scenario).seeds(0..20).invariant("the token rises", rises).run(|it| it.run_to_end()).unwrap_err();
    let shrunk = error.shrunk().unwrap();
    assert!(shrunk.actions < error.trace().unwrap().actions, "{error}");
    let steps = reports::account::Account::of_run(shrunk, &|| true).unwrap().story(false);
    assert!(error.to_string().contains(&steps) && steps.contains(" late"), "{error}");
}

#[test]
fn a_fault_of_the_recovery_test_names_its_switch() {
    let mut had_joined = false;
    let stays = move |view: &View<'_>| {
        had_joined |= view.all_joined();
        !had_joined || view.all_joined()
    };
    let run =
        |scenario: &str| Sim::new(scenario).without_trace_files().invariant("stays", stays).run(|it| it.run_to_end());
    let error = run("run = { profile = \"hardened\" }").unwrap_err();
    assert!(error.to_string().contains("set heal = false under [run]"), "{error}");
    run("run = { profile = \"hardened\", heal = false }").unwrap();
}

#[test]
fn a_loop_in_which_no_time_passes_ends() {
    let sim = Sim::new("workload = { processes = 0 }\nrun = { duration = \"5min\" }").without_trace_files();
    let after_the_end = sim.run(|cluster| (0..100_000).try_for_each(|_| cluster.step().map(drop)));
    assert!(after_the_end.unwrap_err().to_string().contains(".seed(0)"));
    let standing = sim.run(|cluster| (0..100_000).try_for_each(|_| cluster.run_for(Duration::ZERO)));
    assert!(standing.unwrap_err().to_string().contains("expected time to pass"));
}
