//! Worlds with a compare-and-write lease.

use super::super::host::{FlightOp, Position, Target};
use super::super::{Ballots, Kind, Move};
use super::canonical::RandomStream;
use super::{CALM, decide, findings};
use crate::checker::plan::{BallotPlan, Reductions};
use crate::checker::search::{Options, Order, explore};
use crate::checker::{Finding, Space, stateright};
use crate::history::Property;
use crate::limits::Limits;
use crate::setup::{Host, Process, Setup};
use crate::world::World;
use lease_core::format::LeaseFormat;
use lease_core::profile::Profile;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

const SHARED: BallotPlan = BallotPlan { shared: true, acquires: Some(2), ..CALM };
const UNANSWERED: BallotPlan = BallotPlan { acquires: Some(2), errors: Some(1), residue: true, ..CALM };
const SILENT: BallotPlan = BallotPlan { acquires: Some(1), crashes: Some(1), silent_hosts: true, ..SHARED };
const EVERYTHING: BallotPlan = BallotPlan {
    crashes: None,
    late_writes: None,
    errors: None,
    shared: true,
    conversions: true,
    residue: true,
    ..CALM
};

/// Silent hosts have leases without a timeout, and no watchdog.
fn setup(hosts: u8, profile: Profile, plan: BallotPlan) -> Arc<Setup> {
    let mut setup = Setup::contenders(hosts, profile);
    setup.lockspaces[0].format = LeaseFormat::Sanlock5 { caw: true, timeout: !plan.silent_hosts };
    for host in &mut setup.hosts {
        host.config.parameters.join_watchdog = !plan.silent_hosts;
        // As in the space. With more attempts, the simulator might get a lease that the path is refused.
        host.config.parameters.shared_retries = 1;
    }
    Arc::new(setup)
}

fn world(hosts: u8, profile: Profile, plan: BallotPlan) -> Ballots {
    Ballots::new(setup(hosts, profile, plan), plan).expect("the plan fits the leases")
}

fn hardened_without(behaviour: &str) -> Profile {
    Profile::HARDENED.without(behaviour).expect("it is a behaviour")
}

#[test]
fn each_weak_point_is_found_and_repeated_in_the_simulator() {
    let cases = [
        (Profile::SANLOCK_5_1, SHARED, Property::Exclusion),
        (Profile::SANLOCK_5_1, UNANSWERED, Property::Residue),
        (hardened_without("caw_marks"), SHARED, Property::Exclusion),
        (hardened_without("caw_unanswered"), UNANSWERED, Property::Residue),
        (hardened_without("sharer_expiry"), SILENT, Property::Exclusion),
        (hardened_without("outstanding_write"), BallotPlan { late_writes: Some(1), ..SHARED }, Property::Exclusion),
    ];
    for (profile, plan, property) in cases {
        let holds = decide(&world(2, Profile::HARDENED, plan), Order::DepthFirst);
        assert!(holds.is_complete() && holds.findings.is_empty(), "{plan:?}");

        let space = world(2, profile, plan);
        // With two threads, chance decides which of the shortest paths is found.
        let options =
            Options { threads: 1, order: Order::BreadthFirst, first_finding_only: true, ..Options::default() };
        let outcome = explore(&space, &options, &|_| {}, &AtomicBool::new(false));
        assert_eq!(findings(&outcome), [Finding::Violated(property)], "{plan:?}");
        let path = outcome.findings[0].path.as_ref().expect("paths are kept");
        let mut world = World::new(setup(2, profile, plan), Limits::FAULT_MODEL);
        world.verify_shortcuts();
        space.follow(&path.start, &path.actions, &mut world, &mut ()).expect("the simulator goes the same way");
        // The simulator has more properties, and one of them may be violated on the way.
        assert!(world.history().violations().iter().any(|violation| violation.property == property), "{plan:?}");
    }
}

#[test]
fn stateright_comes_to_the_same_states_and_findings() {
    let options = Options { first_finding_only: true, ..Options::default() };
    let theirs = |profile| stateright::run_ballots(Arc::new(world(2, profile, SHARED)), &options, Arc::default());
    let (ours, hardened) = (decide(&world(2, Profile::HARDENED, SHARED), Order::DepthFirst), theirs(Profile::HARDENED));
    assert_eq!((hardened.unique, findings(&hardened)), (ours.unique, Vec::new()));
    assert_eq!(findings(&theirs(Profile::SANLOCK_5_1)), [Finding::Violated(Property::Exclusion)]);
}

#[test]
fn reductions_change_no_verdict() {
    let once = |plan| BallotPlan { acquires: Some(1), ..plan };
    for plan in [once(SHARED), once(UNANSWERED), once(BallotPlan { late_writes: Some(1), ..UNANSWERED })] {
        for profile in [Profile::HARDENED, Profile::SANLOCK_5_1] {
            let of = |reductions| {
                findings(&decide(&world(2, profile, BallotPlan { reductions, ..plan }), Order::BreadthFirst))
            };
            let reduced = of(Reductions::ALL);
            assert_eq!(reduced.is_empty(), profile == Profile::HARDENED);
            for name in ["completion", "partial_order"] {
                assert_eq!(of(Reductions::ALL.without(name).expect("it is a reduction")), reduced, "{name}");
            }
        }
    }
}

// A swap compares whole sectors, so a renaming must keep equal leaders equal, and different ones different.
#[test]
fn canonical_states_stand_for_all_others() {
    let unfused = Reductions { completion: false, partial_order: false, ..Reductions::ALL };
    let spaces = [
        world(2, Profile::HARDENED, EVERYTHING),
        world(3, Profile::HARDENED, EVERYTHING),
        world(2, Profile::SANLOCK_5_1, BallotPlan { residue: false, ..EVERYTHING }),
        world(2, Profile::HARDENED, BallotPlan { reductions: unfused, ..EVERYTHING }),
    ];
    for (space, seed) in
        spaces.iter().flat_map(|space| (1..=crate::depth::depth(2, 6)).map(move |seed| (space, seed * 7_919)))
    {
        space.walk_and_compare(seed, 400).unwrap_or_else(|why| panic!("seed {seed}: {why}"));
    }
}

#[test]
fn the_simulator_goes_wherever_two_hosts_go() {
    let plan = BallotPlan { crashes: Some(1), late_writes: Some(1), errors: Some(2), ..EVERYTHING };
    let space = world(2, Profile::HARDENED, plan);
    for seed in 1..=20 {
        let mut dice = RandomStream(seed * 7_919);
        let start = space.initial()[0];
        let (mut row, mut path, mut story) = (start, Vec::new(), Vec::new());
        for _ in 0..40 {
            // A read about an owner or a sharer is void after an io_timeout, and a ghost ends before its host counts as dead.
            let flights = |host: u8| &space.hosts.get(row.parts[usize::from(host)]).host.flights;
            let hurries = |host| {
                flights(host)
                    .iter()
                    .any(|it| matches!(it.op, FlightOp::Read(Target::Delta(_) | Target::Sector(Position::Block(_)), _)))
            };
            let is_possible = |it: &Move| match it.kind {
                Kind::CrashWithGhost(_) => false,
                Kind::Io(_) | Kind::Fails(_) if hurries(it.host) => true,
                _ => !(0..2).any(hurries),
            };
            let actions: Vec<Move> = space.raw_actions(&row).into_iter().filter(is_possible).collect();
            let action = actions[dice.below(actions.len())];
            path.push(action);
            story.push(space.describe_action(&row, action));
            row = space.next(&row, action).expect("it may happen");
        }
        let mut world = World::new(setup(2, Profile::HARDENED, plan), Limits::FAULT_MODEL);
        world.verify_shortcuts();
        space.follow(&start, &path, &mut world, &mut ()).unwrap_or_else(|why| panic!("seed {seed}: {why}\n{story:#?}"));
        assert_eq!(world.violation(), None, "seed {seed}");
        for part in space.hosts_of(&row.parts) {
            let uses = world.process(Host(part.me), Process(0)).is_some_and(|process| !process.uses.is_empty());
            assert_eq!(uses, part.uses.is_some(), "seed {seed}");
        }
    }
}

#[test]
fn a_plan_must_fit_the_kind_of_lease() {
    let refusal = |setup, plan| Ballots::new(setup, plan).err().expect("it is refused");
    assert_eq!(
        refusal(super::setup(2, Profile::HARDENED), SILENT),
        "expected compare-and-write leases for silent_hosts, found classic leases"
    );
    let caw = setup(2, Profile::HARDENED, CALM);
    assert!(refusal(caw.clone(), BallotPlan { torn_blocks: true, ..CALM }).contains("classic leases for torn_blocks"));
    assert!(refusal(caw, SILENT).contains("without a timeout"));
}
