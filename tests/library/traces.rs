//! Each stored bug of sanlock is gone with its fix. `tests/cli/traces/stored_bugs.rs` tests that it shows without the fix.

use crate::support::root;
use model::history::Property;
use scenarios::{Behaviours, Case, Claim, ProfileName, Trace, replay, run_case};
use std::path::PathBuf;

/// Reads the traces of a folder, with the names of their files.
fn read(folder: &str) -> Vec<(String, Trace)> {
    let folder = root().join(folder);
    let entries = std::fs::read_dir(&folder).expect("the folder of traces");
    let mut files: Vec<_> = entries
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|it| it == "trace"))
        .collect();
    files.sort();
    let read = |file: PathBuf| {
        let text = std::fs::read_to_string(&file).expect("a trace");
        let trace = Trace::parse(&file.display().to_string(), &text).unwrap_or_else(|bad| panic!("{bad}"));
        (file.file_stem().expect("a name").to_string_lossy().into_owned(), trace)
    };
    files.into_iter().map(read).collect()
}

/// The mistakes that 3.8.5 makes when many faults happen: one trace for each behaviour that fixes one. The file has the
/// name of the behaviour.
#[test]
fn each_weak_point_of_3_8_5_is_closed_by_its_behaviour() {
    let traces = read("tests/traces/storm");
    assert!(traces.len() >= 20, "only {} traces", traces.len());
    for (behaviour, trace) in traces {
        assert_eq!(trace.profile, ProfileName::Sanlock385, "{behaviour}");
        let more = Behaviours { with: vec![behaviour.clone()], ..Behaviours::default() };
        let scenario = trace.scenario.with_behaviours(&more).unwrap_or_else(|why| panic!("{why}"));
        let mut case = Case::new(&scenario, trace.profile, trace.seed);
        case.limits = trace.limits;
        let again = match trace.verdict {
            // This property is violated by events that do not happen before a deadline, and a replay does not add them.
            // So run the seed again.
            Claim::Violated(Property::Progress) => run_case(&case, &mut ()).verdict,
            _ => replay(&trace, &case, &mut ()).verdict,
        };
        assert_ne!(Claim::of(&again), trace.verdict, "{behaviour}: {again}");
    }
}

/// A bit flips where the checksum does not show it, between the write of a join and its confirmation.
#[test]
fn a_join_frees_a_record_that_has_decayed() {
    let scenario = scenarios::Scenario::named("bit-rot").expect("it is in the catalogue");
    for seed in [1_691, 20_026] {
        let outcome = run_case(&Case::new(&scenario, ProfileName::Hardened, seed), &mut ());
        assert!(outcome.verdict.holds() && outcome.counts.failed_joins > 0, "{}", outcome.verdict);
    }
}
