//! Tells the kinds of world apart.

use crate::language::usage::{BALLOTS, CLUSTER, CONTENDER, HOST_IDS, LEASES, LVM, MACHINES, POOL, Places, RUNS};
use crate::scenario::Scenario;
use model::checker::plan::Plan;

/// Returns the one place of a scenario, and its value of `world`, which is empty for a simulation.
pub(super) fn place_of(scenario: &Scenario) -> (Places, &'static str) {
    let Some(check) = &scenario.check else { return (RUNS, "") };
    match check.plan {
        _ if scenario.contender().is_some() => (CONTENDER, "contender"),
        Plan::Ballots(_) => (BALLOTS, "ballots"),
        Plan::HostIds(_) => (HOST_IDS, "host-ids"),
        Plan::Leases(_) => (LEASES, "leases"),
        Plan::Machines(_) => (MACHINES, "machines"),
        Plan::Cluster(_) => (CLUSTER, "cluster"),
        Plan::Pool(_) => (POOL, "pool"),
        Plan::Lvm(_) => (LVM, "lvm"),
    }
}
