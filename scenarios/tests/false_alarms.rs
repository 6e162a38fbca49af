//! Runs of the correct engine that a property could take for violations.

use model::history::Property;
use scenarios::{Case, ProfileName, Scenario, Verdict, catalogue, run_case, simulate};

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

/// One host violates I-KILL by an event, while another has a deadline of that property.
#[test]
fn a_violated_property_leaves_no_deadline_behind() {
    let scenario = Scenario::named("swarm").expect("it is in the catalogue");
    let case = Case { wanted: Some(Property::Answers), ..Case::new(&scenario, ProfileName::Sanlock385, 53) };
    let verdict = run_case(&case, &mut ()).verdict;
    assert!(!matches!(verdict, Verdict::Asserted { .. }), "{verdict}");
}
