//! The shortcuts that keep large clusters and pages cheap. They must save work, and change no verdict.

use crate::depth::{depth, sample};
use model::history::{Facts, Property, Subject};
use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunRequest, Scenario, catalogue, run_case};
use std::cell::Cell;

/// Keeps the events of a run.
#[derive(Default)]
struct Events(Vec<(Instant, Event)>);

impl Sink for Events {
    fn event(&mut self, at: Instant, event: &Event) {
        self.0.push((at, event.clone()));
    }
}

#[test]
fn the_check_after_a_release_looks_at_few_resources_and_misses_no_new_claim() {
    let text = "[cluster]\nhosts = 2\n[workload]\nprocesses = 1\nhold = \"1s..2s\"\nidle = \"1s..2s\"\n\
                [run]\nduration = \"200s\"\nheal = false\n";
    let text = text.to_owned() + &"[[resource]]\n".repeat(100);
    let scenario = Scenario::parse("many", "many.toml", &text).expect("the scenario is valid");
    let (case, mut events) = (Case::new(&scenario, ProfileName::Hardened, 0), Events::default());
    assert!(run_case(&case, &mut events).verdict.holds());

    let (mut world, mut grants) = (case.world(), [0; 2]);
    for (at, event) in events.0 {
        if let Event::Chosen(action) = &event {
            world.step(at, action, &mut ()).expect("the run has had this action");
        }
        let Event::UseBegins { host, resource, .. } = event else { continue };
        // Pretend that the daemon has given up what it has just granted.
        let (mut history, looked_at) = (world.history().clone(), Cell::new(0));
        let facts =
            Facts { setup: world.setup(), limits: world.limits(), disks: world.disks(), clocks: world.clocks() };
        let claims = |_: &_, _: &_| {
            looked_at.set(looked_at.get() + 1);
            false
        };
        history.check_released(at, host, claims, &facts);
        assert_eq!(history.violations().first().and_then(|it| it.subject), Some(Subject::Lease(resource)), "at {at}");
        // Only the first release after the join has to look at all resources.
        let earlier = &mut grants[usize::from(host.0)];
        assert!(*earlier == 0 || looked_at.get() <= 10, "{} resources at {at}", looked_at.get());
        *earlier += 1;
    }
    assert!(grants.iter().all(|grants| *grants >= 20), "{grants:?}");
}

#[test]
#[ignore = "slow"]
fn two_owners_are_found_alike_without_the_other_checks() {
    let mut violations = 0;
    for scenario in sample(catalogue().iter().filter(|scenario| scenario.check.is_none()), 3) {
        for seed in 0..depth(1, 2) {
            let case =
                Case { wanted: Some(Property::Exclusion), ..Case::new(scenario, scenario.sanlock_profile(), seed) };
            let verdict = run_case(&case, &mut ()).verdict;
            violations += u32::from(!verdict.holds());
            assert_eq!(RunRequest::of(&case).verdict(), Some(verdict), "seed {seed} of {}", scenario.name);
        }
    }
    assert!(violations >= depth(3, 10), "{violations}");
}
