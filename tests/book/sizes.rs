//! Keeps the documents short.

use crate::Page;

/// The limit of a document that `WORDS_MAX` does not name.
const DEFAULT_WORDS_MAX: usize = 500;

/// Limits in words, as `wc -w` counts them.
const WORDS_MAX: &[(&str, usize)] = &[
    ("ARCHITECTURE.md", 2_700),
    ("CONTRIBUTING.md", 400),
    ("README.md", 1_050),
    ("docs/assumptions.md", 650),
    ("docs/bugs.md", 1_510),
    ("docs/choose-timeouts.md", 330),
    ("docs/commands.md", 900),
    ("docs/explain-a-split-brain.md", 330),
    ("docs/fault-model.md", 1_100),
    ("docs/gate-in-ci.md", 350),
    ("docs/input-files.md", 550),
    ("docs/look-at-leases.md", 200),
    ("docs/many-machines.md", 290),
    ("docs/messages.md", 13_250),
    ("docs/model-checker.md", 1_250),
    ("docs/output.md", 800),
    ("docs/performance.md", 700),
    ("docs/replay-an-incident.md", 600),
    ("docs/results.md", 1_050),
    ("docs/scenario-faults.md", 2_450),
    ("docs/scenario-files.md", 3_100),
    ("docs/scenario-machines.md", 850),
    ("docs/small-worlds.md", 1_100),
    ("docs/spec/README.md", 120),
    ("docs/spec/daemon.md", 3_600),
    ("docs/spec/delta-lease.md", 2_000),
    ("docs/spec/ondisk.md", 3_300),
    ("docs/spec/paxos-lease.md", 3_300),
    ("docs/spec/rindex.md", 1_100),
    ("docs/spec/safety-argument.md", 1_900),
    ("docs/traces.md", 330),
    ("docs/trust.md", 650),
    ("docs/tutorial.md", 300),
    ("docs/virtual-machines.md", 1_200),
    ("docs/vms.md", 4_250),
    ("docs/weak-points.md", 1_800),
];

#[test]
fn each_document_is_within_its_size() {
    for page in Page::all() {
        let limit =
            WORDS_MAX.iter().find(|(name, _)| *name == page.name).map_or(DEFAULT_WORDS_MAX, |(_, limit)| *limit);
        let words = page.text.split_whitespace().count();
        assert!(words <= limit, "{}: expected at most {limit} words, found {words}", page.name);
    }
}
