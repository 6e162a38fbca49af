//! Checks the invariant I-XLEASE for the search in `crashes.rs`: a machine's lease is where the index of the `xleases`
//! volume says, and no other lease is there. The check runs between two operations, where more must hold than after
//! each single write.

use super::{MACHINE, NAMES, Planner, State, name};
use lease_core::format::HostBlock;
use lease_core::numbers::HostId;
use model::xleases::Operation;
use model::xleases::invariant::{Listed, Violation};

/// Whether a violation remains after the running machine has stopped. The search does not go on from a state with such
/// a violation.
pub(super) fn is_lasting(violation: &Violation) -> bool {
    !matches!(violation, Violation::SecondStart | Violation::RemovedInUse | Violation::SlotTaken)
}

/// Returns the violations of I-XLEASE in a state. After a crash, checks only that a rebuild would succeed.
pub(super) fn check(state: &State, planner: Planner<'_>) -> Vec<Violation> {
    let State { volume, beliefs } = state;
    if beliefs.needs_rebuild {
        // The 0 is the time that the rebuild writes, which does not matter.
        return Vec::from_iter(planner(volume, Operation::Rebuild(0)).result.err().map(|_| Violation::Unusable));
    }
    // Between two operations, the index must be readable, and no record may be half added or removed.
    let Some(listed) = Listed::read(volume).filter(|listed| listed.unfinished.is_empty()) else {
        return vec![Violation::Unusable];
    };
    let (geometry, machine) = (volume.shape.geometry, name(NAMES[MACHINE]));
    let promised = NAMES.iter().zip(beliefs.promised).filter_map(|(text, offset)| Some((name(text), offset?)));
    let running = beliefs.running.map(|offset| (machine, offset));
    let found = listed.violations(volume, &promised.collect::<Vec<_>>(), running.as_slice());
    let mut found = found.into_iter().map(|(violation, _)| violation).collect::<Vec<_>>();
    let mut add_if = |is_violated: bool, violation| {
        if is_violated {
            found.push(violation);
        }
    };
    // The lease of the running machine must not look free, and no block may be damaged or newer than its leader.
    for (name, offset) in listed.finished {
        let Some(leader) = state.leader(offset).filter(|leader| leader.resource_name == name) else { continue };
        add_if(name == machine && beliefs.running.is_some() && leader.timestamp.is_free(), Violation::SecondStart);
        let [first, last] = [1, leader.num_hosts].map(|host| offset + geometry.block_offset(HostId(host)));
        for block in volume.sectors.range(first..=last).map(|(_, sector)| HostBlock::read(sector)) {
            add_if(block.is_err(), Violation::Damaged);
            add_if(block.is_ok_and(|block| block.lver > leader.lver), Violation::OldVote);
        }
    }
    found
}
