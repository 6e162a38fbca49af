//! The commands show the trace of a failed Rust test, but never pass it.

use crate::support::{assert_has, folder, leaselab_in, printed, read, run, unwrapped};
use leaselab::Sim;
use std::time::Duration;

#[test]
fn a_trace_without_its_code_is_shown_and_not_judged() {
    let folder = folder("own-invariants");
    let sim = Sim::new("workload = { processes = 0 }\n").without_trace_files();
    let failure = |sim: Sim| {
        let result = sim.run(|cluster| {
            cluster.run_for(Duration::from_secs(60))?;
            cluster.acquire("A", "R1")?;
            panic!("<b>mine</b>")
        });
        result.unwrap_err().trace().unwrap().to_string()
    };
    for (text, headline) in [
        (
            failure(sim.clone().invariant("<b>free</b>", |view| view.owners("R1").is_empty())),
            "The user's invariant \"<b>free</b>\" is violated",
        ),
        (failure(sim), "The user's test panicked at tests/cli/library/own_invariants.rs"),
    ] {
        std::fs::write(folder.join("mine.trace"), &text).unwrap();
        assert_has(
            &unwrapped(&run(&folder, "replay mine.trace", 0)),
            &[headline, "The code that detected it was not rerun"],
        );
        assert_has(&run(&folder, "replay mine.trace --strict", 0), &["the same text again"]);
        for (command, status) in
            [("replay mine.trace --expect holds", 3), ("gate mine.trace", 1), ("shrink mine.trace", 2)]
        {
            let output = leaselab_in(&folder, command);
            assert_has(&unwrapped(&printed(&output)), &["can judge"]);
            assert_eq!(output.status.code(), Some(status));
        }
        run(&folder, "report mine.trace -o mine.html --force", 0);
        let page = read(&folder.join("mine.html"));
        assert!(page.contains("Test failed") && !page.contains("<b>free") && !page.contains("<b>mine"));

        run(&folder, "report mine.trace --anonymise -o mine.html --force", 0);
        assert!(!read(&folder.join("mine.html")).contains(if text.contains("panicked") {
            "own_invariants.rs"
        } else {
            "b&gt;free"
        }));

        // Other events say nothing about the stated failure.
        std::fs::write(folder.join("mine.trace"), text.replace("\nend\n", "\n61.000000 B power-loss\nend\n")).unwrap();
        assert_has(&run(&folder, "replay mine.trace", 3), &["Not decided"]);
    }
}
