//! Tests the traces of `tests/traces` as users test theirs, so they keep their meaning when the engine changes.

use crate::support::{cores, depth, read, root, run};
use scenarios::{Claim, EngineUnderTest, Retest, Trace, map_in_parallel, replay};
use std::cell::Cell;

/// Calls `test` with the path and the content of each trace in a directory. Returns the number of traces.
fn for_each_in(directory: &str, test: impl Fn(&str, Trace) + Sync) -> usize {
    let entries = std::fs::read_dir(root().join(directory)).expect("it is there");
    let files = entries.map(|entry| format!("{directory}/{}", entry.unwrap().file_name().to_string_lossy()));
    let test = |file: String| {
        let trace = Trace::parse(&file, &read(&root().join(&file))).unwrap_or_else(|bad| panic!("{bad}"));
        assert_ne!(trace.verdict, Claim::Holds, "{file}");
        test(&file, trace);
    };
    map_in_parallel(files.filter(|file| file.ends_with(".trace")), cores(), &|| true, test).len()
}

fn assert_detected(file: &str, trace: Trace) {
    assert!(trace.symptom().is_some() || trace.verdict == Claim::Asserted, "{file} names no symptom");
    // The command takes longer, because it describes the run. But only it searches the world of a trace.
    if Retest::of(&trace, &EngineUnderTest::Recorded, &|| true).run.verdict != trace.verdict {
        run(root(), &format!("replay {file} --expect violated"), 0);
    }
}

#[test]
fn each_trace_still_shows_its_violation() {
    assert!(for_each_in("tests/traces", assert_detected) >= 4);
    assert!(for_each_in("tests/traces/storm", assert_detected) >= 20);
}

#[cfg(feature = "mutants")]
#[test]
fn a_trace_is_kept_of_each_mutant_that_is_caught() {
    use lease_core::mutants::Mutant;
    let file_of = |mutant: Mutant| format!("tests/traces/mutants/{}.trace", mutant.name());
    for mutant in Mutant::ALL.iter().filter(|mutant| mutant.why_not().is_empty()) {
        assert!(root().join(file_of(*mutant)).is_file(), "{mutant:?} has neither a trace nor a reason for that");
    }
    for_each_in("tests/traces/mutants", |file, trace| {
        assert_eq!(trace.mutant.map(file_of).as_deref(), Some(file));
        assert_detected(file, trace);
    });
}

/// The search around an outdated trace takes seconds, so the quick test ends it early. `.ci/run` has the deep one.
#[test]
#[ignore = "slow"]
fn what_was_mended_stays_mended() {
    let count = for_each_in("tests/traces/mended", |file, trace| {
        let replayed = replay(&trace, &trace.case(), &mut ());
        // An I/O whose actions were skipped hangs, which may violate any invariant.
        assert!(replayed.verdict.holds() || replayed.skipped > 0, "{file}: {}", replayed.verdict);
        if !replayed.verdict.holds() {
            let mut whole = trace.clone();
            (whole.verdict, whole.wanted) = (Claim::Holds, None);
            assert_eq!(Retest::of(&whole, &EngineUnderTest::Recorded, &|| true).run.verdict, Claim::Holds, "{file}");
        }
        let left = Cell::new(depth(30, u64::MAX));
        let go_on = || left.replace(left.get().saturating_sub(1)) > 0;
        assert_eq!(Retest::of(&trace, &EngineUnderTest::Recorded, &go_on).run.verdict, Claim::Holds, "{file}");
        if trace.scenario.check.is_some() {
            run(root(), &format!("gate {file}"), 0);
        }
    });
    assert!(count > 0);
}
