//! The leases on which the users of a pool rely.

use super::{PoolTask, Progress};
use crate::setup::Setup;
use crate::xleases::invariant::{Lease, Listed, Violation};
use crate::xleases::volume::Volume;
use lease_core::format::Name;

/// The leases whose creation has ended, and whose removal has written nothing. Sorted.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Promises(Vec<Lease>);

impl Promises {
    pub fn new(setup: &Setup) -> Promises {
        let mut leases = setup.xleases().collect::<Vec<_>>();
        leases.sort_unstable();
        Promises(leases)
    }

    pub fn follow(&mut self, task: PoolTask, progress: &Progress) {
        match (task, progress) {
            (PoolTask::RemoveLease(removed), Progress::Wrote(_)) => self.0.retain(|(name, _)| *name != removed),
            (PoolTask::AddLease(name), Progress::Done(Some(offset))) => {
                self.0.push((name, *offset));
                self.0.sort_unstable();
            }
            _ => {}
        }
    }

    /// Checks I-XLEASE. An index that shows that it needs a rebuild is judged after that.
    pub fn violation(&self, volume: &dyn Volume, running: &[Lease]) -> Option<(Violation, Name)> {
        Listed::read(volume)?.violations(volume, &self.0, running).into_iter().next()
    }
}
