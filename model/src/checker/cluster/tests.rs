//! Checks that a cluster whose manager receives only true information never violates a property. Each kind of false
//! information leads to a violation, both here and in the simulator's world.

use super::Cluster;
use crate::Limits;
use crate::checker::assert_count;
use crate::checker::plan::ClusterPlan;
use crate::checker::search::{Options, Order, explore};
use crate::checker::{Finding, Space};
use crate::history::Property;
use crate::manager::{PowerManagement, Unanswered};
use crate::setup::{Setup, VmSetup};
use crate::world::World;
use expect_test::expect;
use lease_core::api::{DiskId, Place};
use lease_core::format::Name;
use lease_core::profile::Profile;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

const HONEST: ClusterPlan = ClusterPlan {
    power_management: PowerManagement::Honest,
    unanswered_start: Unanswered::Unknown,
    false_confirmations: false,
    old_database: false,
    migrations: false,
};

fn setup() -> Arc<Setup> {
    let mut setup = Setup::contenders(2, Profile::HARDENED);
    let disk = &mut setup.disks[0];
    let place = Place { disk: DiskId(0), offset: disk.sectors * u64::from(disk.sector_size) };
    disk.sectors += 1;
    let name = Name::from_text("db").expect("short");
    setup.vms.push(VmSetup { name, place, lease: None, back: None });
    Arc::new(setup)
}

#[test]
fn an_honest_cluster_holds() {
    let space = Cluster::new(setup(), HONEST);
    let outcome = explore(&space, &Options::default(), &|_| {}, &AtomicBool::new(false));
    assert!(
        outcome.is_complete() && outcome.findings.is_empty(),
        "{:?}",
        outcome.findings.first().map(|it| it.finding)
    );
    assert_count(outcome.unique, expect!["10640"]);
    assert!(space.reached().iter().all(|(_, reached)| *reached), "{:?}", space.reached());
}

#[test]
fn each_wrong_belief_breaks_it_and_the_simulators_world_too() {
    use Property::{Image, OneCopy};
    for (plan, property, steps) in [
        (ClusterPlan { false_confirmations: true, ..HONEST }, OneCopy, 8),
        (ClusterPlan { power_management: PowerManagement::Lies, ..HONEST }, OneCopy, 8),
        (ClusterPlan { unanswered_start: Unanswered::Failed, ..HONEST }, OneCopy, 12),
        (ClusterPlan { old_database: true, ..HONEST }, OneCopy, 12),
        (ClusterPlan { migrations: true, ..HONEST }, Image, 3),
    ] {
        let setup = setup();
        let space = Cluster::new(Arc::clone(&setup), plan);
        let options =
            Options { threads: 1, order: Order::BreadthFirst, first_finding_only: true, ..Options::default() };
        let outcome = explore(&space, &options, &|_| {}, &AtomicBool::new(false));
        let found = outcome.findings.first().unwrap_or_else(|| panic!("{plan:?} holds"));
        let path = found.path.as_ref().expect("paths are kept");
        assert_eq!((found.finding, path.actions.len()), (Finding::Violated(property), steps), "{plan:?}");
        let mut world = World::new(setup, Limits::FAULT_MODEL);
        world.verify_shortcuts();
        space.follow(&path.start, &path.actions, &mut world, &mut ()).expect("the world goes the same way");
        assert_eq!(world.violation().map(|violation| violation.property), Some(property), "{plan:?}");
    }
}
