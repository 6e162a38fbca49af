//! What has been on the disks, and until when. A daemon reads at some moment between a request and its answer, so
//! anything that was on disk in that time can justify the answer.

use crate::history::damage::Damage;
use crate::history::facts::{Area, Facts};
use crate::instant::Instant;
use crate::setup::{Host, ResourceIx, Setup};
use lease_core::api::{DiskId, Place};
use lease_core::format::{DeltaLease, Geometry, Leader, ModeBlock, Name, SectorKind};
use lease_core::numbers::{Generation, HostId};
use lease_core::profile::Formats;

/// How many former owners of each resource the history remembers.
const REMEMBERED: usize = 16;

/// A daemon may refuse to count on from a higher version.
const VERSION_MAX: u64 = 1 << 60;

/// An instance as a leader names it: its host id and generation.
pub(super) type Instance = (HostId, Generation);

/// The instances that the leader of a resource has named, and until when.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Owners {
    /// The present owner. `None`: the resource is free.
    now: Option<Instance>,
    /// The last [`REMEMBERED`] former owners, each with the time until which it owned the resource. Oldest first.
    before: Vec<(Instance, Instant)>,
}

/// The past of one resource's area. The start of the run stands for "never".
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct AreaPast {
    /// The owners that the leader has named.
    pub(super) owners: Owners,
    /// Like `owners`, but an owner no longer counts once its block says RELEASED.
    pub(super) holders: Owners,
    /// Like `owners`, but without hosts that took the lease only briefly, in order to share it.
    pub(super) keepers: Owners,
    /// Each instance whose block has said SHARED, and until when. [`Instant::NEVER`]: it still does.
    pub(super) sharers: Vec<(Instance, Instant)>,
    /// When a write to the leader or to a block last landed.
    pub(super) written: Instant,
    /// When a write to the request record last landed.
    pub(super) requested: Instant,
    /// The name in the leader. `None`: the area has no leader with a name of the resource.
    name: Option<Name>,
    /// When that name last changed.
    pub(super) renamed: Instant,
}

/// The past of all areas.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Disks {
    /// Indexed by resource.
    areas: Vec<AreaPast>,
    /// When the last two writes to the header or the entries of any index landed, newest first.
    pub(super) index_written: [Instant; 2],
    /// Whether a client has asked to format an index. The setup may then no longer describe it.
    pub(super) is_reformatted: bool,
    /// The areas that began with a record that the model does not follow: see [`is_ordinary`].
    pub(super) unknown: Damage,
}

impl Disks {
    pub(super) fn new(setup: &Setup) -> Disks {
        let mut unknown = Damage::default();
        for (place, ..) in setup.written.iter().filter(|(place, _, bytes)| !is_ordinary(*place, bytes, setup)) {
            unknown.mark(Instant::START, *place, 1, setup);
        }
        Disks {
            areas: setup.resources.iter().map(|it| AreaPast { name: Some(it.name), ..AreaPast::default() }).collect(),
            index_written: [Instant::START; 2],
            is_reformatted: false,
            unknown,
        }
    }

    pub(super) fn area(&self, resource: ResourceIx) -> &AreaPast {
        &self.areas[usize::from(resource.0)]
    }

    pub(super) fn on_landed(&mut self, at: Instant, host: Host, disk: DiskId, offset: u64, facts: &Facts<'_>) {
        if facts.setup.index_at(disk, offset).is_some_and(|index| offset < index.place.offset + index.geometry.align())
        {
            self.index_written = [at, self.index_written[0]];
        }
        let Some(role) = facts.sector_role(disk, offset) else { return };
        let Area::Resource(resource) = role.area else { return };
        let area = &mut self.areas[usize::from(resource.0)];
        match role.kind {
            SectorKind::Leader => area.update_owners(at, host, resource, role.kind, facts),
            SectorKind::HostBlock(id) => {
                area.update_owners(at, host, resource, role.kind, facts);
                area.update_sharer(at, id, ModeBlock::of_sector(facts.bytes(host, disk, offset).unwrap_or_default()));
            }
            SectorKind::Request => area.requested = at,
            _ => {}
        }
    }
}

/// Whether a record that is on disk before the run is a valid delta lease, or a valid leader that is free.
fn is_ordinary(place: Place, bytes: &[u8], setup: &Setup) -> bool {
    match setup.record_at(place.disk, place.offset) {
        Some((Area::Lockspace(lockspace), SectorKind::Delta(_))) => {
            let area = setup.lockspace(lockspace);
            let lease = DeltaLease::read_as(Formats::Sanlock5, bytes, &area.name);
            lease.and_then(|lease| Geometry::from_leader(lease.sector_size, lease.flags)) == Ok(area.geometry)
        }
        Some((Area::Resource(resource), SectorKind::Leader)) => {
            let ((space, name), geometry) = (setup.names(resource), setup.resource(resource).geometry);
            Leader::read_as(Formats::Sanlock5, bytes, &space, &name, HostId::NONE).is_ok_and(|leader| {
                Geometry::from_leader(leader.sector_size, leader.flags) == Ok(geometry)
                    && leader.max_hosts == geometry.max_hosts()
                    && leader.timestamp.is_free()
                    && leader.lver.0 <= VERSION_MAX
            })
        }
        _ => false,
    }
}

impl AreaPast {
    /// Updates the owner, the holder and the keeper of a resource (see the fields) from the disk, after its leader or
    /// one of its blocks has landed. Also records the time of that write.
    fn update_owners(&mut self, at: Instant, host: Host, resource: ResourceIx, kind: SectorKind, facts: &Facts<'_>) {
        self.written = at;
        let leader = facts.leader(host, resource);
        let name = leader.as_ref().map(|leader| leader.resource_name);
        if self.name != name {
            (self.name, self.renamed) = (name, at);
        }
        // An owner counts until its release lands, even if a late write of an older leader has hidden that owner until
        // then.
        if let Some(freed) = leader.as_ref().filter(|leader| kind == SectorKind::Leader && leader.timestamp.is_free()) {
            self.owners.set_owner(Some((freed.owner_id, freed.owner_generation)), at);
        }
        let leader = leader.filter(|leader| !leader.timestamp.is_free());
        // If another host wrote the leader, the owner releases the resource by the flag in its block.
        let released = |leader: &Leader| {
            let block = || facts.block(host, resource, leader.owner_id);
            leader.write_id != leader.owner_id
                && block().is_some_and(|block| block.released() && block.lver >= leader.lver)
        };
        let instance = |leader: Leader| (leader.owner_id, leader.owner_generation);
        let is_holder = leader.as_ref().is_some_and(|leader| !released(leader));
        let is_keeper = leader.as_ref().is_some_and(|leader| !leader.short_hold());
        let owner = leader.map(instance);
        self.owners.set_owner(owner, at);
        self.holders.set_owner(owner.filter(|_| is_holder), at);
        self.keepers.set_owner(owner.filter(|_| is_keeper), at);
    }

    /// Whether the leader has had this name all the time since `asked`.
    pub(super) fn has_had_name(&self, name: &Name, asked: Instant) -> bool {
        self.renamed < asked && self.name.is_some_and(|present| present.same(name))
    }

    /// Records whether the block of a host id says SHARED from now on.
    fn update_sharer(&mut self, at: Instant, id: HostId, mode: ModeBlock) {
        for (_, until) in self.sharers.iter_mut().filter(|((host_id, _), _)| *host_id == id) {
            *until = at.min(*until);
        }
        if mode.shared() {
            self.sharers.retain(|(sharer, _)| *sharer != (id, mode.generation));
            self.sharers.push(((id, mode.generation), Instant::NEVER));
        }
    }

    /// Returns the instances whose blocks say SHARED now, by host id.
    pub(super) fn present_sharers(&self) -> Vec<Instance> {
        let present = self.sharers.iter().filter(|(_, until)| *until == Instant::NEVER);
        let mut sharers: Vec<Instance> = present.map(|(sharer, _)| *sharer).collect();
        sharers.sort_unstable();
        sharers
    }
}

impl Owners {
    /// Sets the present owner (`None`: the resource is free), and remembers until when the previous owner had the
    /// resource.
    fn set_owner(&mut self, new: Option<Instance>, at: Instant) {
        if new == self.now {
            return;
        }
        if let Some(old) = std::mem::replace(&mut self.now, new) {
            if self.before.len() == REMEMBERED {
                self.before.remove(0);
            }
            self.before.push((old, at));
        }
    }

    /// Whether an instance other than `me`, for which `counts` returns true, has owned the resource since `asked`. Also
    /// true if the history may have forgotten such an owner.
    pub(super) fn another_since(
        &self,
        asked: Instant,
        me: Option<Instance>,
        counts: impl Fn(&Instance) -> bool,
    ) -> bool {
        let another = |owner: &Instance| Some(*owner) != me && counts(owner);
        self.now.as_ref().is_some_and(another)
            || self.before.iter().any(|(owner, until)| *until >= asked && another(owner))
            || self.before.len() == REMEMBERED && self.before[0].1 >= asked
    }
}
