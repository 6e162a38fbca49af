//! Finds out from a dumped lease disk which hosts have which host ids, and which hosts hold which leases in which
//! version.
//!
//! The import adds these facts to the scenario that it makes from an incident.

use crate::NotImported;
use images::disk::{Disk, Holders, holders};
use images::format::{self, CAW, NO_TIMEOUT};
use inputs::status::Seen;
use lease_core::format::{DeltaLease, LeaseFormat, Name};
use lease_core::numbers::{Generation, HostId};

/// A dumped lease disk.
#[derive(Clone, PartialEq, Debug)]
pub struct Image {
    /// The name of the disk in errors.
    pub name: String,
    /// The contents of the disk.
    pub disk: Disk,
}

impl Image {
    /// Refuses a disk with a record in an unknown format.
    ///
    /// # Errors
    ///
    /// The error names the first such record.
    pub fn check_known(&self) -> Result<(), NotImported> {
        let Some((place, unknown)) = self.disk.unknown_records().next() else { return Ok(()) };
        let (name, offset) = (&self.name, place.offset);
        Err(NotImported(format!(
            "{name}: byte {offset}: expected a record of sanlock 5.1 or older, found one with {unknown}"
        )))
    }

    /// Refuses a disk without leases, a disk that ends inside an area, and a disk with an unknown or damaged record,
    /// because a scenario cannot contain such records. The error names the first such place.
    pub(crate) fn check_intact(&self) -> Result<(), NotImported> {
        self.check_known()?;
        let is_empty = self.disk.lockspaces.is_empty() && self.disk.resources.is_empty();
        let Some(geometry) = self.disk.geometry.filter(|_| !is_empty) else {
            let expected = "expected a raw image of a lease disk, found no whole lockspace or resource";
            return Err(NotImported(format!("{}: {expected}", self.name)));
        };
        if let Some(cut) = self.disk.cuts.iter().find(|cut| !cut.empty) {
            let (length, expected) = (cut.length, cut.expected);
            return Err(NotImported(format!(
                "{}: expected {expected} bytes or more, found {length}: the image ends inside a lockspace or resource",
                self.name
            )));
        }
        let damaged_ids = self.disk.lockspaces.iter().flat_map(|space| {
            let damaged = space.damaged.iter();
            damaged.map(|(id, _)| (space.offset + geometry.delta_offset(*id), "host id lease"))
        });
        let damaged_resources = self.disk.resources.iter().flat_map(|resource| {
            let leader = (!resource.intact).then_some((resource.offset, "leader of a resource"));
            let blocks = resource.damaged.iter();
            let blocks = blocks.map(|id| (resource.offset + geometry.block_offset(*id), "block of a resource"));
            leader.into_iter().chain(blocks)
        });
        match damaged_ids.chain(damaged_resources).next() {
            None => Ok(()),
            Some((offset, what)) => Err(NotImported(format!(
                "{}: byte {offset}: expected an intact {what}, found a damaged one (`leaselab doctor` says more)",
                self.name
            ))),
        }
    }
}

/// Returns a sentence for each feature of the leases on a disk that a scenario does not simulate.
pub fn not_simulated(disk: &Disk) -> impl Iterator<Item = &'static str> + use<> {
    // A dump does not show the flags of resources.
    let mut resources =
        disk.resources.iter().filter(|resource| !resource.is_free_slot() && !disk.volumes[resource.volume].is_dump());
    let is_mixed = resources.any(|resource| {
        (resource.leader.flags & CAW != 0) != format_of(disk, &name_text(&resource.leader.space_name)).is_caw()
    });
    is_mixed
        .then_some(
            "A lockspace on the disk has classic and compare-and-write leases. The simulated ones are all alike.",
        )
        .into_iter()
}

/// Returns the kind of lease that a lockspace has on a disk: that of its host ids, or else that of its resources.
/// Classic leases that expire behave alike in all formats, so they get that of sanlock 3.
pub(crate) fn format_of(disk: &Disk, lockspace: &str) -> LeaseFormat {
    let of_host_ids =
        disk.lockspaces.iter().filter(|space| name_text(&space.name) == lockspace).map(|space| space.flags);
    let leaders = disk
        .resources
        .iter()
        .map(|resource| &resource.leader)
        .filter(|leader| name_text(&leader.space_name) == lockspace);
    let flags = of_host_ids.chain(leaders.map(|leader| leader.flags & CAW)).next().unwrap_or(0);
    format_with(flags & CAW != 0, flags & NO_TIMEOUT == 0)
}

/// Returns the oldest format that has such leases.
pub(crate) fn format_with(caw: bool, timeout: bool) -> LeaseFormat {
    if caw || !timeout { LeaseFormat::Sanlock5 { caw, timeout } } else { LeaseFormat::Sanlock3 }
}

/// A lease as it is on disk.
pub(crate) struct DiskLease {
    pub(crate) lockspace: String,
    pub(crate) name: String,
    pub(crate) version: u64,
    /// The instances that hold the lease: host ids with their generations. Empty if it is free.
    pub(crate) holders: Vec<(HostId, Generation)>,
    pub(crate) shared: bool,
}

/// Converts a name on disk to a text of at most 48 bytes.
pub(crate) fn name_text(name: &Name) -> String {
    crate::incident::truncate_bytes(&name.to_string(), Name::LENGTH)
}

/// Returns all leases on a disk with their holders. Leaves out the areas that a tool has cleared or does not use.
pub(crate) fn leases(disk: &Disk) -> Vec<DiskLease> {
    let resources = disk.resources.iter().filter(|resource| !resource.is_free_slot());
    let on_disk = resources.map(|resource| {
        let (holders, shared) = match holders(disk, resource) {
            // An owner whose instance has ended holds nothing: the next host gets the lease immediately.
            Holders::One(id, generation) => {
                let is_over = disk.is_over(&resource.leader.space_name, id, generation);
                (if is_over { Vec::new() } else { vec![(id, generation)] }, false)
            }
            Holders::Shared(all) => (all, true),
            Holders::Unknown | Holders::Never | Holders::None | Holders::Released(..) => (Vec::new(), false),
        };
        let (lockspace, name) = (name_text(&resource.leader.space_name), name_text(&resource.leader.resource_name));
        DiskLease { lockspace, name, version: resource.leader.lver.0, holders, shared }
    });
    on_disk.filter(|lease| !lease.lockspace.is_empty() && !lease.name.is_empty()).collect()
}

/// Returns the hosts that are in a lockspace or hold one of the `leases`, in the form in which `sanlock client
/// host_status` lists hosts. If there are none, returns the hosts that have left a lockspace.
pub(crate) fn hosts(disk: &Disk, leases: &[DiskLease]) -> Vec<Seen> {
    let all = disk.lockspaces.iter().flat_map(|space| space.hosts.iter().map(move |(id, lease)| (space, *id, lease)));
    let has_left = |lease: &DeltaLease| lease.timestamp.is_free() || format::is_declared_dead(lease);
    let seen = all.map(|(space, id, lease)| Seen {
        lockspace: name_text(&space.name),
        host_id: id.0,
        name: name_text(&lease.owner_name),
        // If the host has left, this is the generation that it will have next.
        generation: lease.owner_generation.0 + u64::from(has_left(lease)),
        io_timeout: u64::from(lease.io_timeout),
        timestamp: if has_left(lease) { 0 } else { lease.timestamp.0 },
        ..Seen::default()
    });
    let (mut present, gone): (Vec<_>, Vec<_>) = seen.partition(|host| host.timestamp != 0);
    // Add the holders of leases, because their host ids may be on a volume without an image.
    present.extend(leases.iter().flat_map(|lease| {
        let lockspace = &lease.lockspace;
        let seen = |(id, generation): &(HostId, Generation)| Seen {
            lockspace: lockspace.clone(),
            host_id: id.0,
            generation: generation.0,
            ..Seen::default()
        };
        lease.holders.iter().map(seen)
    }));
    if present.is_empty() { gone } else { present }
}
