//! Random walks through these worlds.

use super::super::host::{FlightOp, Target};
use super::super::{Kind, Move};
use super::canonical::RandomStream;
use super::{CALM, EVERYTHING, setup, world};
use crate::checker::Space;
use crate::checker::plan::{BallotPlan, Reductions};
use crate::depth::depth;
use crate::limits::Limits;
use crate::setup::{Host, Process};
use crate::world::World;
use lease_core::profile::Profile;
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig { cases: depth(6, 24), ..ProptestConfig::default() })]

    #[test]
    fn canonical_states_of_two_hosts_stand_for_all_others(seed in any::<u64>()) {
        world(2, Profile::HARDENED, EVERYTHING).walk_and_compare(seed, 400)?;
    }

    #[test]
    fn canonical_states_of_three_hosts_stand_for_all_others(seed in any::<u64>()) {
        world(3, Profile::HARDENED, EVERYTHING).walk_and_compare(seed, 200)?;
    }

    #[test]
    fn canonical_states_without_late_writes_stand_for_all_others(seed in any::<u64>()) {
        world(2, Profile::HARDENED, BallotPlan { crashes: None, ..CALM }).walk_and_compare(seed, 200)?;
        world(3, Profile::HARDENED, BallotPlan { crashes: None, ..CALM }).walk_and_compare(seed, 200)?;
    }

    #[test]
    fn canonical_states_with_torn_blocks_stand_for_all_others(seed in any::<u64>()) {
        world(2, Profile::HARDENED, BallotPlan { torn_blocks: true, ..EVERYTHING }).walk_and_compare(seed, 400)?;
    }

    #[test]
    fn canonical_states_of_3_8_5_stand_for_all_others(seed in any::<u64>()) {
        world(2, Profile::SANLOCK_3_8_5, EVERYTHING).walk_and_compare(seed, 400)?;
    }

    #[test]
    fn canonical_states_of_unfused_steps_stand_for_all_others(seed in any::<u64>()) {
        let reductions = Reductions { completion: false, partial_order: false, ..Reductions::ALL };
        world(2, Profile::HARDENED, BallotPlan { reductions, ..EVERYTHING }).walk_and_compare(seed, 400)?;
    }
}

/// The simulator's world goes wherever these worlds go, and comes to the same: who uses the resource, and in which
/// version.
fn compare_with_the_world(hosts: u8, plan: BallotPlan, seed: u64, far: usize) -> Result<(), TestCaseError> {
    let space = world(hosts, Profile::HARDENED, plan);
    let mut dice = RandomStream(seed | 1);
    let start = space.initial()[0];
    let (mut row, mut path) = (start, Vec::new());
    for _ in 0..far {
        // A ghost lives too short for the death of its host. A look at an owner lasts at most an io_timeout: too short for
        // any death or join, and for an I/O of another host that times out meanwhile. A step that stretches made-up gaps
        // is made up.
        let looks = |host: u8| {
            let flights = &space.hosts.get(row.parts[usize::from(host)]).host.flights;
            flights.iter().any(|it| matches!(it.op, FlightOp::Read(Target::Delta(_), _)))
        };
        let looks_at_owner = (0..hosts).any(looks);
        let takes_long = |it: &&Move| match it.kind {
            Kind::CrashWithGhost(_) => true,
            Kind::Rejoin => looks_at_owner,
            Kind::TimeOut(_) => (0..hosts).any(|host| host != it.host && looks(host)),
            Kind::Io(index) => {
                let flight = &space.hosts.get(row.parts[usize::from(it.host)]).host.flights[usize::from(index)];
                looks_at_owner && matches!(flight.op, FlightOp::Read(Target::Area, _))
            }
            _ => false,
        };
        let actions = space.raw_actions(&row);
        let actions = actions.iter().filter(|it| !takes_long(it)).collect::<Vec<_>>();
        let Some(action) = actions.get(dice.below(actions.len().max(1))) else { break };
        path.push(**action);
        row = space.next(&row, **action).expect("it may happen");
    }
    let mut world = World::new(setup(hosts, Profile::HARDENED), Limits::FAULT_MODEL);
    world.verify_shortcuts();
    let followed = space.follow(&start, &path, &mut world, &mut ());
    prop_assert!(followed.is_ok(), "{}", followed.unwrap_err());
    prop_assert!(world.violation().is_none());
    let uses = |host: u8| world.process(Host(host), Process(0)).is_some_and(|process| !process.uses.is_empty());
    let owners = (0..hosts).map(|host| u8::from(uses(host)) << host).sum::<u8>();
    prop_assert_eq!(owners, space.owners(&row));
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: depth(6, 24), ..ProptestConfig::default() })]

    #[test]
    fn the_world_goes_wherever_two_hosts_go(seed in any::<u64>(), far in 1..60_usize) {
        compare_with_the_world(2, BallotPlan { crashes: None, late_writes: None, ..CALM }, seed, far)?;
    }

    #[test]
    fn the_world_goes_wherever_three_hosts_go(seed in any::<u64>(), far in 1..60_usize) {
        compare_with_the_world(3, BallotPlan { crashes: None, ..CALM }, seed, far)?;
    }
}

/// Searches with new seeds met this one.
#[test]
fn an_io_that_times_out_outlasts_a_look_at_an_owner() {
    let plan = BallotPlan { crashes: None, late_writes: None, ..CALM };
    compare_with_the_world(2, plan, 17_865_363_714_785_616_754, 31).unwrap_or_else(|why| panic!("{why}"));
}
