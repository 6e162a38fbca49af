//! Builds with the tools of C developers: stacks, sanitizers and coverage. A small program stands in for the daemon.

use super::{run, says};
use crate::support::{LEASELAB, folder, read, sanlock_is_installed};
use scenarios::{Case, ProfileName, Scenario};
use std::path::Path;

const SIMULATE: &str = "simulate power-loss --seed 1 --sanlock ./sanlock";

/// Compiles the stand-in with these further options.
fn compile(folder: &Path, options: &str) {
    std::fs::write(folder.join("tools.c"), include_str!("tools.c")).unwrap();
    run("cc", folder, &format!("-g -w -pthread -fno-builtin tools.c -o sanlock {options}"), 0);
}

/// Checks that a command fails, and prints all the `parts`. Returns its output.
fn fails_with(folder: &Path, command: &str, parts: &[&str]) -> String {
    let text = run(LEASELAB, folder, command, 1);
    parts.iter().for_each(|part| assert!(text.contains(part), "expected {part:?} in {text}"));
    text
}

#[test]
#[ignore = "slow"]
fn a_crash_comes_with_its_stack_and_log() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-stack");
    compile(here, "-DMISTAKE=null");
    let parts = ["crashed with SIGSEGV", "stack of sanlock: null at tools.c:15", "thread at", "sanlock: line 11."];
    fails_with(here, &format!("{SIMULATE} --trace a.trace"), &parts);
    assert!(!read(&here.join("a.trace")).contains("tools.c"));
    parts.iter().for_each(|part| says(here, "replay a.trace --sanlock ./sanlock", 0, part));
}

#[test]
fn memory_that_is_cleared_often_behaves_as_usual() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-zeros");
    compile(here, "-DMISTAKE=clears -no-pie");
    fails_with(here, SIMULATE, &["stack of sanlock: trap at tools.c:16", "clears at"]);
}

#[test]
fn the_report_of_a_sanitizer_ends_the_run_and_is_complete() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-sanitizers");
    for linking in ["", "-static-libasan"] {
        compile(here, &format!("-DMISTAKE=freed -fsanitize=address {linking}"));
        let parts = ["has failed: AddressSanitizer: heap-use-after-free", "tools.c:20", "tools.c:21", "ABORTING"];
        fails_with(here, SIMULATE, &parts);
    }
    compile(here, "-DMISTAKE=overflow -fsanitize=undefined");
    fails_with(here, SIMULATE, &["has failed: tools.c:17", "signed integer overflow", "in thread", "line 30."]);
}

#[test]
fn a_killed_process_leaves_its_coverage() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-coverage");
    compile(here, "-DMISTAKE=none --coverage");
    let file = |ending: &str| {
        here.read_dir()
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .find(|path| path.extension().unwrap_or_default() == ending)
    };
    let open = || real::Sanlock::open(&here.join("sanlock"), None).unwrap();
    // To open a build starts the daemon once, and kills it.
    open();
    let counters = file("gcda").unwrap();
    let text = run("gcov", here, &format!("--stdout {}", counters.file_name().unwrap().display()), 0);
    assert!(text.contains("1: 14:static void none") && text.contains("#####: 15:static void null"), "{text}");

    // Without the compiler's notes beside it, no file is written.
    [counters, file("gcno").unwrap()].iter().for_each(|path| std::fs::remove_file(path).unwrap());
    open();
    assert_eq!(file("gcda"), None);
}

#[test]
fn a_build_is_asked_for_its_settings_and_named_with_its_libraries() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-abilities");
    let open = || real::Sanlock::open(&here.join("sanlock"), None).unwrap().external();
    let lacks = |options| {
        compile(here, options);
        let scenario = Scenario { external: Some(open()), ..Scenario::named("vm-watchdog-timeouts-differ").unwrap() };
        Case::new(&scenario, ProfileName::Sanlock385, 1).lacks()
    };
    assert!(lacks("-DMISTAKE=none").unwrap().contains("always has 60 s"));
    assert_eq!(lacks("-DMISTAKE=none -DSETS_WATCHDOG"), None);

    let without_library = open();
    std::fs::write(here.join("libsanlock.so.1"), "a library").unwrap();
    assert_ne!(open(), without_library);
}
