//! Runs of the correct engine that a property could take for violations.

use scenarios::{ProfileName, Scenario, catalogue, simulate};

#[test]
fn a_listener_is_replaced_while_the_daemon_is_stalled() {
    for (name, seed) in [("swarm-requests", 5076), ("all-together", 5124)] {
        let scenario = catalogue().into_iter().find(|it| it.name == name).expect("it is in the catalogue");
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{name}: {verdict}");
    }
}

#[test]
fn an_owner_that_a_late_write_hides_is_a_reason_to_refuse() {
    let scenario = Scenario::named("three-contenders-late-writes").expect("it is in the catalogue");
    let verdict = simulate(&scenario, ProfileName::Hardened, 20_086, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}
