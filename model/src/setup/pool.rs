//! The setup of oVirt's storage pool, and the queries about it.
//!
//! The pool manager and the storage jobs run as processes with fixed numbers.

use super::{Process, ResourceIx, Setup};
use crate::xleases::Behaviour;
use crate::xleases::invariant::Lease;
use crate::xleases::volume::Shape;
use lease_core::api::Place;
use lease_core::format::Name;

/// The master domain of a pool. The metadata follows its `xleases` volume: a sector for the pool, then one for each
/// resource, which may be the lease of a volume.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PoolSetup {
    /// The lease of the pool manager. Its lockspace is the domain.
    pub lease: ResourceIx,
    /// Whether the pool manager and jobs acquire their leases.
    pub uses_leases: bool,
    /// Where the `xleases` volume begins.
    pub xleases: Place,
    /// The sizes of the `xleases` volume.
    pub shape: Shape,
    /// Whether the pool manager changes the `xleases` volume as vdsm does, or safely.
    pub behaviour: Behaviour,
}

impl PoolSetup {
    /// Returns the offset of a place from the beginning of the `xleases` volume. `None` if the place is outside it.
    pub fn offset_of(&self, place: Place) -> Option<u64> {
        let offset = place.offset.checked_sub(self.xleases.offset);
        offset.filter(|offset| place.disk == self.xleases.disk && *offset < self.shape.size)
    }
}

impl Setup {
    /// Returns the number of the process that acts as the pool manager on any host: the first number after those of the
    /// virtual machines.
    pub fn pool_manager(&self) -> Process {
        Process(self.vms.len() as u16)
    }

    /// Returns the number of the process that runs a storage job on any host: the number after the pool manager's.
    pub fn storage_job(&self) -> Process {
        Process(self.pool_manager().0 + 1)
    }

    /// Returns "the pool manager" or "a storage job" if the process is one of these. `None` for any other process, and
    /// if the setup has no pool.
    pub fn pool_program(&self, process: Process) -> Option<&'static str> {
        self.pool?;
        let all = [(self.pool_manager(), "the pool manager"), (self.storage_job(), "a storage job")];
        all.into_iter().find(|(known, _)| *known == process).map(|(_, name)| name)
    }

    /// Returns the name of a resource and its offset in the `xleases` volume. `None` if the resource lies elsewhere, or
    /// the setup has no pool.
    pub fn xlease(&self, resource: ResourceIx) -> Option<Lease> {
        let resource = self.resource(resource);
        Some((resource.name, self.pool?.offset_of(resource.place)?))
    }

    /// Returns the leases that the `xleases` volume has at the start of a run. They fill its first slots, in this
    /// order.
    pub fn xleases(&self) -> impl Iterator<Item = Lease> {
        (0..self.resources.len() as u16).filter_map(|index| self.xlease(ResourceIx(index)))
    }

    /// Returns the resource that is the lease of this name on the `xleases` volume.
    pub fn xlease_named(&self, name: &Name) -> Option<ResourceIx> {
        let has_name = |resource: &ResourceIx| self.xlease(*resource).is_some_and(|(other, _)| other.same(name));
        (0..self.resources.len() as u16).map(ResourceIx).find(has_name)
    }
}
