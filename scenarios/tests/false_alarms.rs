//! Seeds in which an invariant accused an engine that did the right thing.

use scenarios::{ProfileName, Scenario, simulate};

#[test]
fn an_owner_that_a_late_write_hides_is_a_reason_to_refuse() {
    let scenario = Scenario::named("three-contenders-late-writes").expect("it is in the catalogue");
    let verdict = simulate(&scenario, ProfileName::Hardened, 20_086, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}
