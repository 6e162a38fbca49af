//! Tests how the state space of an oVirt storage pool describes its states and steps. A search would not notice a wrong
//! description, because it compares only verdicts and numbers of states. So this module takes a few fixed paths, and
//! compares the text about their ends.

use model::checker::plan::Plan;
use model::checker::pool::Pool;
use model::checker::{Finding, Space as _};
use scenarios::{Case, ProfileName, Scenario};
use std::sync::Arc;

/// A path through a space, and what [`follow`] must say about its end.
struct Walk {
    /// The name of the scenario with the state space.
    world: &'static str,
    profile: ProfileName,
    /// Each step, in the words in which the space describes it.
    steps: &'static [&'static str],
    end: &'static str,
}

const WALKS: [Walk; 3] = [
    Walk {
        world: "check-pool-false-confirmation",
        profile: ProfileName::WithoutLeases,
        steps: &[
            "the manager orders A to become the pool manager",
            "A begins to add the lease other",
            "a person confirms that A was rebooted",
            "the manager orders B to become the pool manager",
            "A writes the record",
        ],
        end: "A: pool manager, 3 more writes to add the lease other
B: pool manager, elected
the VM is down
owners: 11, crashes: 0
violated: Only the host that became the pool manager last changes the pool's metadata.
reached: a pool manager ends within a task
reached: another host becomes the pool manager
",
    },
    Walk {
        world: "check-pool",
        profile: ProfileName::Hardened,
        steps: &[
            "the manager orders B to become the pool manager",
            "the pool manager on B ends",
            "the manager gets a report of B",
            "the manager orders B to become the pool manager",
        ],
        end: "A: no role
B: pool manager, elected
the VM is down
owners: 10, crashes: 1
possible: the pool manager on B ends
possible: B begins to add the lease other
possible: B begins to remove the lease db
possible: B begins to rebuild the index of leases
not reached: a pool manager ends within a task
reached: another host becomes the pool manager
",
    },
    Walk {
        world: "check-xleases",
        profile: ProfileName::Hardened,
        steps: &[
            "the manager orders A to become the pool manager",
            "the pool manager on A ends",
            "a person confirms that A was rebooted",
            "the manager orders A to become the pool manager",
            "db starts",
            "A begins to add the lease other",
        ],
        end: "A: pool manager, elected, 4 more writes to add the lease other
the VM runs
owners: 01, crashes: 1
possible: the pool manager on A ends
possible: db ends
possible: A writes the record
reached: a pool manager ends within a task
reached: a task writes while the machine runs
",
    },
];

#[test]
fn each_walk_ends_as_described() {
    for walk in &WALKS {
        assert_eq!(follow(walk), walk.end, "{} ({})", walk.world, walk.profile);
    }
}

/// Takes the steps of a walk. Then describes the last state, the steps that are possible there, and which of the
/// space's named situations were within one step of the path. If a step is not possible, says only that.
fn follow(walk: &Walk) -> String {
    let scenario = Scenario::named(walk.world).expect("it is in the catalogue");
    let Some(Plan::Pool(plan)) = scenario.check.as_ref().map(|check| &check.plan) else { panic!("it is a pool") };
    let space = Pool::new(Arc::new(Case::new(&scenario, walk.profile, 0).setup), *plan).expect("it is a pool");
    let possible = |state| {
        let mut actions = Vec::new();
        space.actions(&state, &mut actions);
        actions.into_iter().map(|action| (action, space.describe_action(&state, action))).collect::<Vec<_>>()
    };
    let (mut state, mut crashes) = (space.initial()[0], 0);
    for step in walk.steps {
        let Some((action, _)) = possible(state).into_iter().find(|(_, words)| words == step) else {
            return format!("impossible: {step}");
        };
        state = space.next(&state, action).expect("it is possible");
        crashes += usize::from(space.is_crash(action));
    }
    // The owners are one bit for each host, with host A on the right.
    let mut text =
        space.describe_state(&state) + &format!("owners: {:02b}, crashes: {crashes}\n", space.owners(&state));
    if space.watched().iter().any(|property| space.finding(&state) == Some(Finding::Violated(*property))) {
        text += &format!("violated: {}\n", space.describe_finding(&state));
    }
    text.extend(possible(state).into_iter().map(|(_, words)| format!("possible: {words}\n")));
    let reached = space.reached().into_iter();
    text.extend(reached.map(|(name, is_reached)| format!("{}reached: {name}\n", if is_reached { "" } else { "not " })));
    text
}
