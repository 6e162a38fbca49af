//! Tells the kinds of world apart.

use crate::language::usage::{BALLOTS, CLUSTER, CONTENDER, HOST_IDS, LEASES, LVM, MACHINES, POOL, Places, RUNS};
use crate::scenario::Scenario;
use crate::world::WorldKind;

/// Returns the one place of a scenario, and its value of `world`, which is empty for a simulation.
pub(super) fn place_of(scenario: &Scenario) -> (Places, &'static str) {
    let Some(kind) = scenario.world_kind() else { return (RUNS, "") };
    let place = match kind {
        WorldKind::Ballots => BALLOTS,
        WorldKind::HostIds => HOST_IDS,
        WorldKind::Leases => LEASES,
        WorldKind::Machines => MACHINES,
        WorldKind::Contender => CONTENDER,
        WorldKind::Cluster => CLUSTER,
        WorldKind::Pool => POOL,
        WorldKind::Lvm => LVM,
    };
    (place, kind.name())
}
