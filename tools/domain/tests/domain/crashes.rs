//! The complete search.

use crate::depth::is_deep;
use domain::crashes::Violation::{self, *};
use domain::crashes::{Planner, search};
use lease_core::format::{Geometry, Name};
use model::xleases::Behaviour::{Safe, Vdsm};
use model::xleases::volume::Memory;
use model::xleases::{Behaviour, Operation, Plan, plan};

/// Returns each violation with the length of the way to it.
fn violations(sector: u32, planner: Planner<'_>) -> Vec<(Violation, usize)> {
    let searched = search(Geometry::from_sizes(sector, 1 << 20).unwrap(), planner);
    println!("{searched:?}");
    searched.violations.into_iter().map(|(violation, way)| (violation, way.len())).collect()
}

/// Plans an operation. The quick tests neither add nor remove the lease `spared`, which leaves far fewer states.
fn plan_sparing(spared: &str, volume: &Memory, operation: Operation<'_>, behaviour: Behaviour) -> Plan {
    let is_spared =
        matches!(operation, Operation::Add(name, _) | Operation::Remove(name) if Some(name) == Name::from_text(spared));
    let mut plan = plan(volume, operation, behaviour);
    if is_spared && !is_deep() {
        plan.writes.clear();
    }
    plan
}

#[test]
fn the_safe_behaviour_holds() {
    assert_eq!(violations(512, &|volume, operation| plan_sparing("job", volume, operation, Safe)), []);
    assert_eq!(violations(4096, &|volume, operation| plan(volume, operation, Safe)), []);
}

/// The recorded states f512-05, -06, -23, f4k1-04 and f512-07 show all but the first.
#[test]
fn the_mistakes_of_vdsm_are_found() {
    let expected = [(SecondStart, 3), (RemovedInUse, 2), (SlotTaken, 3), (Lost, 2), (Damaged, 2), (OldVote, 4)];
    assert_eq!(violations(4096, &|volume, operation| plan_sparing("vm9", volume, operation, Vdsm)), expected);
}

#[test]
fn a_write_that_is_left_out_is_found() {
    for (omitted, expected) in [(2, Missing), (3, Unusable)] {
        let found = violations(4096, &|volume, operation| {
            let mut plan = plan(volume, operation, Safe);
            if matches!(operation, Operation::Add(..)) && plan.result.is_ok() {
                plan.writes.remove(omitted);
            }
            plan
        });
        assert!(found.iter().any(|(violation, _)| *violation == expected), "{omitted}: {found:?}");
    }
}
