//! A fault of the disk counts by its effect, and not because the simulator has chosen it.

use model::{Action, Event, Instant, Sink};
use scenarios::{Case, Fault, ProfileName, RunRequest, Scenario, simulate};
use sim_disk::Landing;

struct Tears(u64);

impl Sink for Tears {
    fn event(&mut self, _: Instant, event: &Event) {
        if let Event::Chosen(Action::Land { landing: Landing::Torn { .. } | Landing::TornTail { .. }, .. }) = event {
            self.0 += 1;
        }
    }
}

fn scenario(rest: &str) -> Scenario {
    let text = format!("[run]\nduration = '100s'\nheal = false\n[expect]\nbeyond = true\n{rest}");
    Scenario::parse("it", "it.toml", &text).unwrap_or_else(|bad| panic!("{bad}"))
}

#[test]
fn a_tear_that_the_limits_prevent_has_not_fired() {
    let fault = Fault::TornInside;
    for most in [0, 1] {
        let limits = format!("[limits]\ntorn = {most}\ndamage = {most}\n");
        let scenario = scenario(&format!("{limits}[faults]\nmix = 'uniform'\n[faults.{}]\none_in = 1\n", fault.id()));
        let mut tears = Tears(0);
        let outcome = simulate(&scenario, ProfileName::Hardened, 0, &mut tears);
        assert_eq!((outcome.fired.get(fault), tears.0), (most, most));
    }
}

#[test]
fn each_fault_passes_the_self_test_of_the_disk() {
    let scenario = scenario("[faults]\nmix = 'uniform'\n[faults.cut]\n");
    let mut case = Case::new(&scenario, ProfileName::Hardened, 0);
    let planned = case.faults.on.get(Fault::CutOne);
    assert!(planned.is_some());
    for fault in Fault::ALL {
        case.faults.on.set(*fault, planned);
    }
    // The self-test gives its verdict before the first action.
    assert_eq!(RunRequest::of(&case).go_on(|_| false).verdict(), None);
}
