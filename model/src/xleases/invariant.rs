//! I-XLEASE: a machine's lease is where the index says, and no other lease is there.
//!
//! This check reads the volume by itself, and shares no code with the operations that it checks.

use super::volume::{Volume, bytes_of};
use lease_core::format::{Leader, Name, XleasesIndex, XleasesRecord};

/// A way in which I-XLEASE is violated.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
pub enum Violation {
    #[error("A VM runs while its lease is free, so another host can start it")]
    SecondStart,
    #[error("The lease of a running VM is not in the index")]
    RemovedInUse,
    #[error("Another lease has the slot of a running VM")]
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

/// The name of a lease, and its offset in the volume.
pub type Lease = (Name, u64);

/// The leases that an index names.
#[derive(Debug, Default)]
pub struct Listed {
    /// The leases whose record is not marked as unfinished.
    pub finished: Vec<Lease>,
    /// The leases that an operation is adding or removing.
    pub unfinished: Vec<Lease>,
}

impl Listed {
    /// Reads the leases from the index of a volume. `None` if the index cannot be read, or shows that it needs a
    /// rebuild.
    pub fn read(volume: &dyn Volume) -> Option<Listed> {
        let (geometry, mut listed) = (volume.shape().geometry, Listed::default());
        let range = geometry.align()..geometry.align() + XleasesIndex::LENGTH as u64;
        let index = XleasesIndex::read(&bytes_of(&range, &volume.read(range.clone()).ok()?))?;
        // A header that is damaged or unfinished needs a rebuild, and so does a damaged record.
        index.header.ok().filter(|header| !header.updating)?;
        for (slot, record) in index.records.iter().enumerate() {
            let offset = XleasesIndex::lease_offset(geometry, slot);
            match *record {
                XleasesRecord::Free => {}
                XleasesRecord::Lease { name, updating: false, .. } => listed.finished.push((name, offset)),
                XleasesRecord::Lease { name, .. } => listed.unfinished.push((name, offset)),
                XleasesRecord::Damaged => return None,
            }
        }
        Some(listed)
    }

    /// Checks what must hold after each single write: the index lists each promised or running lease, no other lease
    /// has the slot of a running one, and each finished record has its lease. `promised` are the leases whose creation
    /// has ended and whose removal has not begun. `running` are the leases with which machines run. Returns each
    /// violation with the name of its lease.
    pub fn violations(&self, volume: &dyn Volume, promised: &[Lease], running: &[Lease]) -> Vec<(Violation, Name)> {
        let name_at = |offset| leader_at(volume, offset).map(|leader| leader.resource_name);
        let mut violations = Vec::new();
        let mut report_each = |violation, leases: &[Lease], is_violated: &dyn Fn(&Lease) -> bool| {
            violations.extend(leases.iter().filter(|lease| is_violated(lease)).map(|(name, _)| (violation, *name)));
        };
        report_each(Violation::Lost, promised, &|lease| !self.finished.contains(lease));
        report_each(Violation::RemovedInUse, running, &|lease| {
            !self.finished.contains(lease) && !self.unfinished.contains(lease)
        });
        report_each(Violation::SlotTaken, running, &|(name, offset)| {
            name_at(*offset).is_some_and(|other| other != *name)
        });
        report_each(Violation::Missing, &self.finished, &|(name, offset)| name_at(*offset) != Some(*name));
        violations
    }
}

/// Returns the leader (the first sector) of the lease at an offset, without verifying it. `None`: the slot is empty,
/// its lease was removed, or it cannot be read.
pub fn leader_at(volume: &dyn Volume, offset: u64) -> Option<Leader> {
    let sectors = volume.read(offset..offset + u64::from(volume.shape().geometry.sector())).ok()?;
    sectors.get(&offset).map(|sector| Leader::peek(sector).1).filter(|leader| !leader.resource_name.is_empty())
}
