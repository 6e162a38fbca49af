//! Seeds in which an invariant accused an engine that did the right thing.

use scenarios::{ProfileName, Scenario, simulate};

#[test]
fn a_correct_engine_is_not_accused() {
    for (name, seed) in [("three-contenders-late-writes", 20_086), ("bit-rot", 20_026)] {
        let scenario = Scenario::named(name).expect("it is in the catalogue");
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{name}, seed {seed}: {verdict}");
    }
}
