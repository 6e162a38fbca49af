//! `shrink`, `confirm` and `status` stay with the run that the user has.

use crate::support::{
    folder, is_deep, is_wide, json, leaselab_in, printed, read, root, sanlock_is_installed, stdout, unwrapped,
};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

fn run(folder: &Path, arguments: &str, status: i32) -> String {
    let output = leaselab_in(folder, arguments);
    assert_eq!(output.status.code(), Some(status), "{arguments}: {}", printed(&output));
    unwrapped(&stdout(&output))
}

/// A folder with `long.trace` and `short.trace` of a split brain that needs a lost link and a killed daemon.
fn two_causes() -> &'static Path {
    static SHARED: OnceLock<PathBuf> = OnceLock::new();
    let is_wide = is_wide();
    SHARED.get_or_init(|| record_two_causes(is_wide))
}

fn record_two_causes(is_wide: bool) -> PathBuf {
    let folder = folder("two-causes");
    std::fs::copy(root().join("tests/data/new-user/ovirt-oom.toml"), folder.join("oom.toml")).expect("it is copied");
    run(&folder, "simulate oom.toml --seed 0 --trace long.trace -q", 1);
    if is_wide {
        run(&folder, "shrink long.trace -o short.trace -j 1", 0);
    } else {
        let long = scenarios::Trace::parse("long.trace", &read(&folder.join("long.trace"))).unwrap();
        let short = scenarios::shrink_within(&long, 400_000, &mut || true).unwrap().trace;
        std::fs::write(folder.join("short.trace"), short.to_string()).unwrap();
    }
    folder
}

fn second_of(trace: &str, action: &str) -> f64 {
    let time = trace.lines().find_map(|line| line.strip_suffix(action)?.trim().parse().ok());
    time.unwrap_or_else(|| panic!("{action} is missing"))
}

#[test]
#[ignore = "slow"]
fn a_shrunk_split_brain_keeps_the_reason_and_the_time_of_the_manager() {
    let folder = two_causes();
    let [long, short] = ["long.trace", "short.trace"].map(|name| read(&folder.join(name)));
    assert!(short.len() * 3 < long.len() * 2, "{} of {} bytes", short.len(), long.len());
    assert!(second_of(&short, "kvm1.0 run-cpus") <= second_of(&short, "kvm1 manager unreachable"));
    for cause in ["kvm1 manager unreachable", "kvm1 kill-daemon"] {
        let [before, after] = [&long, &short].map(|trace| second_of(trace, "kvm2.0 spawn") - second_of(trace, cause));
        assert!((before - after).abs() < 2.0, "{cause}: {before} s, then {after} s");
    }
}

#[test]
#[ignore = "slow"]
fn status_answers_at_each_moment_of_an_answer() {
    let folder = two_causes();
    for trace in ["long.trace", "short.trace"] {
        let answer = run(folder, &format!("replay {trace}"), 0);
        let words = answer.split([' ', ',', '.']);
        let is_time =
            |word: &&str| word.split_once(':').is_some_and(|it| it.0.parse::<u8>().and(it.1.parse::<u8>()).is_ok());
        let mut times = words.filter(is_time).collect::<Vec<_>>();
        times.sort_unstable();
        let states = times.iter().map(|at| run(folder, &format!("status {trace} --host kvm2 --at {at}"), 0));
        let owns = states.map(|state| state.contains("r LS:pg:")).collect::<Vec<_>>();
        assert_eq!((owns.first(), owns.last()), (Some(&false), Some(&true)), "{answer}");
    }
    assert!(run(folder, "status long.trace --host kvm1 --at 6:10 --what machines", 0).contains("running"));
    assert!(run(folder, "status long.trace --host kvm1 --at 6:20", 1).contains("no daemon"));
}

#[test]
#[ignore = "slow"]
fn confirm_runs_a_shrunk_trace_itself_or_says_that_it_could_not() {
    if !sanlock_is_installed() {
        return;
    }
    let folder = folder("causes-confirm");
    std::fs::copy(two_causes().join("short.trace"), folder.join("short.trace")).expect("it is copied");
    if is_deep() {
        run(&folder, "simulate mixed-io-timeouts --profile sanlock_3_8_5 --trace mixed.trace", 0);
        run(&folder, "shrink mixed.trace", 0);
    } else {
        // Those two commands wrote this file.
        let stored = root().join("tests/data/mixed-io-timeouts.shrunk.trace");
        std::fs::copy(stored, folder.join("mixed.shrunk.trace")).expect("it is copied");
    }
    // The second one asks before the engine's first scan, and the real daemon scans sooner.
    for (trace, is_other) in [("short.trace", false), ("mixed.shrunk.trace", true)] {
        let answer = run(&folder, &format!("confirm {trace} --json confirmed.json"), 0);
        assert!(
            answer.starts_with(if is_other { "Confirmed only in another run: " } else { "Confirmed: " }),
            "{answer}"
        );
        assert_eq!(crate::support::unwrapped(&answer).contains("but in another run"), is_other, "{answer}");
        assert_eq!(json(&folder.join("confirmed.json"))["findings"][0]["only_in_another_run"], is_other);
    }
}
