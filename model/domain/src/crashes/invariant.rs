//! I-XLEASE: a machine's lease is where the index says, and no other lease is there.

use super::{MACHINE, NAMES, Planner, State, name};
use crate::volume::{Volume as _, bytes_of};
use crate::xleases::Operation;
use lease_core::format::{HostBlock, Name, XleasesIndex, XleasesRecord};
use lease_core::numbers::HostId;

/// A way in which I-XLEASE is violated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages say it")]
pub enum Violation {
    #[error("A machine runs while its lease is free, so another host can start it")]
    SecondStart,
    #[error("The lease of a running machine is not in the index")]
    RemovedInUse,
    #[error("Another lease has the slot of a running machine")]
    SlotTaken,
    #[error("A lease is lost that nobody has removed")]
    Lost,
    #[error("The index names a lease that is not in its slot")]
    Missing,
    #[error("A lease has foreign data, so no host can acquire it")]
    Damaged,
    #[error("A new lease has the vote of an old holder, so its first acquire fails")]
    OldVote,
    #[error("The index cannot be used, and a rebuild does not help")]
    Unusable,
}

impl Violation {
    /// Whether it outlasts the running machine. The search does not go on from there.
    pub(super) fn is_lasting(self) -> bool {
        !matches!(self, Violation::SecondStart | Violation::RemovedInUse | Violation::SlotTaken)
    }
}

pub(super) fn check(state: &State, planner: Planner<'_>) -> Vec<Violation> {
    let State { volume, beliefs } = state;
    if beliefs.needs_rebuild {
        return Vec::from_iter(planner(volume, Operation::Rebuild(0)).result.err().map(|_| Violation::Unusable));
    }
    let Some(listed) = listed(state) else { return vec![Violation::Unusable] };
    let (geometry, machine, mut found) = (volume.shape.geometry, name(NAMES[MACHINE]), Vec::new());
    let mut note = |is_so: bool, violation| found.extend(is_so.then_some(violation));
    for (text, offset) in NAMES.iter().zip(beliefs.promised) {
        note(offset.is_some_and(|offset| !listed.contains(&(name(text), offset))), Violation::Lost);
    }
    if let Some(offset) = beliefs.running {
        note(!listed.contains(&(machine, offset)), Violation::RemovedInUse);
        note(state.leader(offset).is_some_and(|it| it.resource_name != machine), Violation::SlotTaken);
    }
    for (name, offset) in listed {
        let Some(leader) = state.leader(offset).filter(|it| it.resource_name == name) else {
            note(true, Violation::Missing);
            continue;
        };
        note(name == machine && beliefs.running.is_some() && leader.timestamp.is_free(), Violation::SecondStart);
        let [first, last] = [1, leader.num_hosts].map(|host| offset + geometry.block_offset(HostId(host)));
        for block in volume.sectors.range(first..=last).map(|(_, sector)| HostBlock::read(sector)) {
            note(block.is_err(), Violation::Damaged);
            note(block.is_ok_and(|block| block.lver > leader.lver), Violation::OldVote);
        }
    }
    found
}

/// Returns the leases of the index with their offsets. `None`: a part of it is unfinished or damaged.
fn listed(State { volume, .. }: &State) -> Option<Vec<(Name, u64)>> {
    let geometry = volume.shape.geometry;
    let range = geometry.align()..geometry.align() + XleasesIndex::LENGTH as u64;
    let index = XleasesIndex::read(&bytes_of(&range, &volume.read(range.clone()).ok()?))?;
    index.header.ok().filter(|header| !header.updating)?;
    let used = index.records.into_iter().enumerate().filter(|(_, record)| *record != XleasesRecord::Free);
    used.map(|(slot, record)| match record {
        XleasesRecord::Lease { name, updating: false, .. } => Some((name, XleasesIndex::lease_offset(geometry, slot))),
        _ => None,
    })
    .collect()
}
