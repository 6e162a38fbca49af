//! The state spaces of a volume group: their steps in words, and how the simulator follows them.

use model::checker::Space;
use model::checker::lvm::Lvm;
use model::checker::plan::Plan;
use model::lvm::LvmStep;
use model::setup::{Host, ResourceIx};
use model::{Action, World};
use scenarios::{Case, ProfileName, Scenario};
use std::sync::Arc;

/// Takes the steps whose descriptions begin with these words, and follows them in the simulator. Returns the description
/// of the last state, and the simulator's world.
fn walk(name: &str, steps: &[&str]) -> (String, World) {
    let scenario = Scenario::named(name).unwrap();
    let Some(Plan::Lvm(plan)) = scenario.check.as_ref().map(|check| check.plan) else { panic!("it has a group") };
    let case = Case::new(&scenario, ProfileName::Hardened, 0);
    let setup = Arc::new(case.setup.clone());
    let space = Lvm::new(Arc::clone(&setup), plan).unwrap();
    let start = space.initial()[0];
    let (mut state, mut path) = (start, Vec::new());
    for step in steps {
        let mut actions = Vec::new();
        space.actions(&state, &mut actions);
        let words = actions.iter().map(|action| space.describe_action(&state, *action)).collect::<Vec<_>>();
        let index = words.iter().position(|it| it.starts_with(step)).unwrap_or_else(|| panic!("{step}: {words:#?}"));
        state = space.next(&state, actions[index]).unwrap();
        path.push(actions[index]);
    }
    let mut world = World::new(setup, case.limits);
    space.follow(&start, &path, &mut world, &mut ()).unwrap();
    assert!(world.violation().is_none(), "{:?}", world.violation());
    (space.describe_state(&state), world)
}

#[test]
fn the_simulator_follows_a_migration_with_an_error_and_an_adoption() {
    let steps = [
        "A begins lvchange -asy vg0/db; it uses volume vg0/db in shared mode",
        "A continues lvchange -asy vg0/db; it converts the lock of volume vg0/db; the command is done",
        "B begins lvchange -asy vg0/db; it locks volume vg0/db in shared mode",
        "B continues lvchange -asy vg0/db; it uses volume vg0/db in shared mode",
        "A begins lvchange -an vg0/db; it stops using volume vg0/db",
        "A continues lvchange -an vg0/db; it unlocks volume vg0/db",
        "B begins lvchange -aey vg0/db; it converts the lock of volume vg0/db, in vain",
        "lvmlockd is killed on B",
        "lvmlockd starts on B",
        "B continues lvmlockd --adopt 1 for vg0; it adopts the lock of volume vg0/db in shared mode; the command is done",
    ];
    let expected = "A: generation 1 is LIVE
B: generation 1 is LIVE; locks volume vg0/db in shared mode; uses volume vg0/db in shared mode
C: generation 1 is LIVE
";
    assert_eq!(walk("check-lvm-migration", &steps).0, expected);
}

#[test]
fn a_host_that_is_fenced_before_it_activates_a_volume_does_not_supersede_the_owner() {
    let steps = [
        "A loses power",
        "A has not renewed",
        "B begins lvchange -aey vg0/db; it locks volume vg0/db exclusively, in vain",
        "B continues lvchange -aey vg0/db; it removes key 0x1000000000010001 from disk 0",
        "B continues lvchange -aey vg0/db; it removes key 0x1000000000010001 from disk 1",
        "B continues lvchange -aey vg0/db; it marks host id 1 dead",
        "B continues lvchange -aey vg0/db; it locks",
        "the path of B to disk 0 fails",
        "B has not renewed",
        "C begins lvchange -aey vg0/db",
        "C continues lvchange -aey vg0/db; it removes key 0x1000000000010002 from disk 0",
        "C continues lvchange -aey vg0/db; it removes key 0x1000000000010002 from disk 1",
        "C continues lvchange -aey vg0/db; it marks host id 2 dead",
        "C continues lvchange -aey vg0/db; it locks",
        "C continues lvchange -aey vg0/db; it uses",
        "B continues lvchange -aey vg0/db; it uses",
    ];
    let (_, mut world) = walk("check-lvm-fencing", &steps);
    let (host, lock) = (Host(2), ResourceIx(2));
    assert!(world.open_mode(Host(1), lock).is_some());
    for action in [Action::Lvm { host, step: LvmStep::Write { lock } }, Action::GuestLands { host, write: 0 }] {
        world.step(world.now(), &action, &mut ()).unwrap();
    }
    assert!(world.violation().is_none(), "{:?}", world.violation());
}
