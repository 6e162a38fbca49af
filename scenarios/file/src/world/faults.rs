//! Gives a world the faults of `[faults]`. Each may happen at any moment and to any host: once, or as often as `[check]`
//! allows.

use super::{Counterpart, ballots, cluster, contender, lvm, pool, timed};
use crate::extras::Extras;
use crate::faults::Fault;
use crate::scenario::{Scenario, extras_of};
use model::checker::plan::Plan;

/// Does nothing without `[check]`.
pub(crate) fn add_all(scenario: &mut Scenario) {
    let Some(mut check) = scenario.check.clone() else { return };
    let mut extras = *extras_of(scenario);
    for (fault, _) in scenario.faults.iter().filter(|(_, wish)| wish.is_some()) {
        add(scenario, fault, &mut check.plan, &mut extras);
    }
    (scenario.check, scenario.manager.settings.extras) = (Some(check), extras);
}

pub(crate) fn counterpart(world: &Scenario, fault: Fault) -> Counterpart {
    let Some(mut check) = world.check.clone() else { return Counterpart::Optional };
    add(world, fault, &mut check.plan, &mut extras_of(world).clone())
}

fn add(world: &Scenario, fault: Fault, plan: &mut Plan, extras: &mut Extras) -> Counterpart {
    // A world is the same under each profile.
    if world.faults.get(fault).is_some_and(|wish| wish.only.is_some()) {
        return Counterpart::Never;
    }
    if let Some(contender) = &mut extras.contender {
        return contender::add(fault, contender);
    }
    match (plan, fault) {
        (Plan::Ballots(plan), _) => ballots::add(world, fault, plan, extras),
        (_, Fault::LateWrite) if extras.stray_ending.is_some() => Counterpart::Never,
        (Plan::HostIds(plan) | Plan::Leases(plan) | Plan::Machines(plan), _) => timed::add(fault, plan),
        (Plan::Lvm(plan), _) => lvm::add(fault, plan),
        (Plan::Pool(plan), _) => pool::FAULTS.add(fault, plan),
        (Plan::Cluster(plan), _) => cluster::add(fault, plan),
    }
}
