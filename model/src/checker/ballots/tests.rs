//! Small worlds, decided.

mod canonical;
mod caw;
mod io_faults;
mod properties;
mod sharing;

use super::host::Position;
use super::sizes::HOSTS;
use super::{BLOCKS, Ballots, Kind, Move, PARTS, REFEREE, Scratch, Stepped};
use crate::checker::assert_count;
use crate::checker::plan::{BallotPlan, Reductions};
use crate::checker::search::{Options, Order, Outcome, explore, stuck};
use crate::checker::{Finding, Space};
use crate::history::Property;
use crate::limits::Limits;
use crate::setup::Setup;
use crate::world::World;
use expect_test::expect;
use lease_core::format::{HostBlock, Sector};
use lease_core::numbers::{HostId, Lver, Mbal};
use lease_core::profile::Profile;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

fn setup(hosts: u8, profile: Profile) -> Arc<Setup> {
    Arc::new(Setup::contenders(hosts, profile))
}

pub(super) const CALM: BallotPlan = BallotPlan::CALM;
const ONE_EACH: BallotPlan = BallotPlan { acquires: Some(1), ..CALM };
const EVERYTHING: BallotPlan = BallotPlan { crashes: None, late_writes: None, ..CALM };

pub(super) fn world(hosts: u8, profile: Profile, plan: BallotPlan) -> Ballots {
    Ballots::new(setup(hosts, profile), plan).expect("a world of two or three hosts")
}

fn decide(space: &Ballots, order: Order) -> Outcome<Ballots> {
    let options = Options { threads: 2, order, first_finding_only: true, ..Options::default() };
    explore(space, &options, &|_| {}, &AtomicBool::new(false))
}

fn findings(outcome: &Outcome<Ballots>) -> Vec<Finding> {
    outcome.findings.iter().map(|found| found.finding).collect()
}

#[test]
fn two_hosts_and_any_number_of_acquires_are_safe() {
    let space = world(2, Profile::HARDENED, CALM);
    let outcome = decide(&space, Order::DepthFirst);
    assert!(outcome.is_complete());
    assert_eq!(findings(&outcome), []);
    assert_count(outcome.unique, expect!["4839"]);
    assert_eq!(outcome.owning.several, 0);
    assert!(outcome.owning.hosts[0] > 0 && outcome.owning.hosts[1] > 0, "both come to own it");
    for situation in ["retry after a higher ballot", "adoption of another's value", "abort by a higher version"] {
        assert!(space.reached().contains(&(situation, true)), "{situation}");
    }
}

#[test]
fn from_every_state_of_two_hosts_a_grant_can_be_reached() {
    let space = world(2, Profile::HARDENED, CALM);
    let stuck = stuck(&space, &Options::default(), &|_| {}, &AtomicBool::new(false));
    assert_eq!(stuck.states, Some(0));
}

// 1. A wins version 2, uses it and gives it back. B has looked before that and adopts A's value late.
// 2. A wins version 3 meanwhile; B's commit brings the leader of version 2 back.
// 3. A believes it, and wins version 2 once more.
#[test]
fn without_any_fault_3_8_5_grants_a_version_twice() {
    let space = world(2, Profile::SANLOCK_3_8_5, CALM);
    let outcome = decide(&space, Order::BreadthFirst);
    assert_eq!(findings(&outcome), [Finding::Violated(Property::Agreement)]);
    let path = outcome.findings[0].path.as_ref().expect("paths are kept");
    assert_eq!(path.actions.len(), 31);

    let mut world = World::new(setup(2, Profile::SANLOCK_3_8_5), Limits::FAULT_MODEL);
    world.verify_shortcuts();
    space.follow(&path.start, &path.actions, &mut world, &mut ()).expect("the simulator's world goes the same way");
    assert_eq!(world.violation().map(|violation| violation.property), Some(Property::Agreement));
}

#[test]
fn each_behaviour_of_the_ballot_is_needed_somewhere() {
    let late = BallotPlan { late_writes: None, ..CALM };
    let crashes = BallotPlan { crashes: None, ..CALM };
    for (behaviour, plan) in [("own_vote", crashes), ("winner", crashes), ("outstanding_write", late)] {
        let profile = Profile::HARDENED.without(behaviour).expect("it is a behaviour");
        let outcome = decide(&world(2, profile, plan), Order::BreadthFirst);
        assert!(matches!(findings(&outcome)[..], [Finding::Violated(_)]), "{behaviour}");
    }
}

// The canonical form of worlds in which blocks grow rests on that.
#[test]
fn a_block_that_falls_back_where_blocks_are_taken_to_grow_is_found() {
    let space = world(2, Profile::HARDENED, EVERYTHING);
    let part = |lver| {
        let block = HostBlock { mbal: Mbal(1), lver: Lver(lver), ..HostBlock::default() };
        space.intern_sector(Position::Block(0), Sector::HostBlock(block))
    };
    let mut parts = space.initial()[0].parts;
    parts[BLOCKS] = part(5);
    let lands = |lver| {
        let stepped = Stepped { host: parts[0], sector: part(lver), place: BLOCKS as u8, ..Stepped::default() };
        let action = Move { host: 0, kind: Kind::Io(0), stretch: 0, sampled_before: 0 };
        let after = space.parts_after(parts, action, &stepped, &mut Scratch::nothing());
        space.finding(&space.as_it_is(after))
    };
    assert_eq!([4, 5, 6].map(lands), [Some(Finding::Panicked), None, None]);
}

// 3.8.5 reads only the blocks that the leader counts, and the world would hand it the others, too.
#[test]
fn a_read_that_misses_a_block_is_found() {
    let with_blocks_for = |num_hosts| {
        let mut setup = Setup::contenders(2, Profile::SANLOCK_3_8_5);
        setup.hosts[1].memberships[0].host_id = HostId(40);
        setup.resources[0].num_hosts = num_hosts;
        let space = Ballots::new(Arc::new(setup), ONE_EACH).expect("a world of two hosts");
        findings(&decide(&space, Order::BreadthFirst))
    };
    assert_eq!([40, 2].map(with_blocks_for), [vec![], vec![Finding::Panicked]]);
}

#[test]
fn reductions_change_no_verdict() {
    let violated = (Profile::SANLOCK_3_8_5, BallotPlan { crashes: Some(1), ..ONE_EACH });
    let late = (Profile::SANLOCK_3_8_5, BallotPlan { late_writes: Some(1), ..ONE_EACH });
    let holds = (Profile::HARDENED, ONE_EACH);
    let crash = (Profile::HARDENED, BallotPlan { crashes: Some(1), ..ONE_EACH });
    for (profile, plan) in [violated, late, holds, crash] {
        let of = |reductions| {
            let space = world(2, profile, BallotPlan { reductions, ..plan });
            let outcome = decide(&space, Order::BreadthFirst);
            (findings(&outcome), outcome.is_complete(), outcome.unique)
        };
        let reduced = of(Reductions::ALL);
        for name in ["completion", "partial_order", "memory"] {
            let whole = of(Reductions::ALL.without(name).expect("it is a reduction"));
            assert_eq!((&whole.0, whole.1), (&reduced.0, reduced.1), "{name}");
            assert!(whole.2 >= reduced.2, "{name} makes the world smaller");
        }
    }
}

#[test]
fn states_and_moves_are_told_in_words() {
    let space = world(2, Profile::HARDENED, CALM);
    let row = space.initial()[0];
    assert_eq!(
        space.describe_state(&row),
        "A (host id 1, life 1): its client asks for the resource\n    looks at leader and blocks\n\
         B (host id 2, life 1): its client asks for the resource\n    looks at leader and blocks\n\
         the leader: version 1: free, written by nobody\nA's block: never written\nB's block: never written"
    );
    assert_eq!((PARTS, REFEREE, HOSTS), (8, 7, 3));
}
