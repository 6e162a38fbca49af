//! Worlds in which clients share a classic lease, and convert their holds.

use super::{CALM, EVERYTHING, decide, findings, setup, world};
use crate::checker::plan::{BallotPlan, Reductions};
use crate::checker::search::Order;
use crate::checker::{Finding, Space};
use crate::depth::depth;
use crate::history::Property;
use crate::limits::Limits;
use crate::world::World;
use lease_core::profile::Profile;

const SHARED: BallotPlan = BallotPlan { shared: true, conversions: true, acquires: Some(1), ..CALM };

#[test]
fn canonical_states_with_sharers_stand_for_all_others() {
    let plan = BallotPlan { shared: true, conversions: true, ..EVERYTHING };
    let unfused = Reductions { completion: false, partial_order: false, ..Reductions::ALL };
    let worlds = [
        world(2, Profile::HARDENED, plan),
        world(3, Profile::HARDENED, plan),
        world(2, Profile::HARDENED, BallotPlan { late_writes: Some(0), ..plan }),
        world(2, Profile::HARDENED, BallotPlan { torn_blocks: true, ..plan }),
        world(2, Profile::HARDENED, BallotPlan { reductions: unfused, ..plan }),
        world(2, Profile::SANLOCK_3_8_5, plan),
        world(2, Profile::SANLOCK_5_1, plan),
    ];
    for (index, space) in worlds.iter().enumerate() {
        for seed in 0..depth(1, 24) {
            space.walk_and_compare(0x9e37_79b9 + 2 * seed, 300).unwrap_or_else(|why| panic!("world {index}: {why}"));
        }
    }
}

#[test]
fn two_owners_by_a_conversion_are_found_and_repeated_in_the_simulator() {
    let profile = Profile::HARDENED.without("convert_down").expect("it is a behaviour");
    let space = world(2, profile, BallotPlan { late_writes: Some(1), ..SHARED });
    let outcome = decide(&space, Order::BreadthFirst);
    assert_eq!(findings(&outcome), [Finding::Violated(Property::Exclusion)]);
    let path = outcome.findings[0].path.as_ref().expect("paths are kept");
    let mut world = World::new(setup(2, profile), Limits::FAULT_MODEL);
    space.follow(&path.start, &path.actions, &mut world, &mut ()).expect("the simulator's world goes the same way");
    assert!(world.violation().is_some());
}

#[test]
fn live_sharers_refuse_an_exclusive_acquire_and_dead_ones_do_not() {
    let space = world(2, Profile::HARDENED, BallotPlan { crashes: Some(1), conversions: false, ..SHARED });
    let outcome = decide(&space, Order::DepthFirst);
    assert!(outcome.is_complete() && findings(&outcome).is_empty());
    for situation in ["refusal because of a sharer", "grant beside the mark of a dead sharer"] {
        assert!(space.reached().contains(&(situation, true)), "{situation}");
    }
}
