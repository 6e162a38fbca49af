//! What the fault model demands of a dead mark: the marked host is fenced (sanlock-5 §5).
//!
//! A host is *fenced* if it is off and none of its writes can still land, or if the lockspace's disk refuses all its
//! I/O. A host of the second kind still runs, so it must not get its access back before it has gone down.
//! Neither kind may boot while a mark is under way that could hit its next generation.

use super::World;
use super::storage::path_of;
use crate::event::REVOKED;
use crate::illegal::Illegal;
use crate::setup::{Host, LockspaceIx};
use lease_core::api::{Request, Task};
use lease_core::format::DeltaLease;
use lease_core::numbers::HostId;
use lease_core::profile::Formats;
use sim_disk::Io;

impl World {
    /// Returns the record that a host id has on disk. `None`: it is not intact.
    pub fn record_on_disk(&self, lockspace: LockspaceIx, host_id: HostId) -> Option<DeltaLease> {
        let area = self.setup.lockspace(lockspace);
        let platter = self.disk(area.place.disk).platter();
        let sector = (area.place.offset + area.geometry.delta_offset(host_id)) / u64::from(platter.sector_size());
        DeltaLease::read_as(Formats::Sanlock5, platter.sector(sector), &area.name).ok()
    }

    /// Returns the hosts that a request would mark dead, each with the lockspace. None for any other request, and for a
    /// generation that is over.
    fn hosts_to_mark(&self, request: &Request) -> Vec<(Host, LockspaceIx)> {
        let Request::MarkDead { lockspace, host_id, generation } = request else { return Vec::new() };
        let Some(lockspace) = self.setup.lockspace_named(lockspace) else { return Vec::new() };
        let has_id = |host: &Host| {
            let memberships = &self.setup.hosts[usize::from(host.0)].memberships;
            memberships.iter().any(|member| (member.lockspace, member.host_id) == (lockspace, *host_id))
        };
        let is_over = || {
            // Zero stands for the present generation.
            self.record_on_disk(lockspace, *host_id)
                .is_some_and(|it| (1..it.owner_generation.0).contains(&generation.0))
        };
        self.hosts().filter(|host| has_id(host) && !is_over()).map(|host| (host, lockspace)).collect()
    }

    /// Whether a host that runs was marked dead because its access is revoked. It must go down before it registers again.
    pub fn is_locked_out(&self, host: Host) -> bool {
        self.host(host).is_locked_out
    }

    /// Whether the disk of a lockspace refuses all I/O of a host.
    fn is_revoked(&self, host: Host, lockspace: LockspaceIx) -> bool {
        self.disk(self.setup.lockspace(lockspace).place.disk).path(path_of(host)) == Ok(REVOKED)
    }

    /// Refuses a dead mark for a host that is not fenced, unless the run may leave the fault model. Where lvmlockd
    /// fences, that is what the run tests, so any mark passes.
    pub(super) fn check_fencing(&self, request: &Request) -> Result<(), Illegal> {
        let is_silent =
            |host| !self.is_up(host) && self.storage.ghosts(host).next().is_none() && !self.guests.has_writes_of(host);
        let is_tested =
            |group: LockspaceIx| self.setup.lvm.groups.get(usize::from(group.0)).is_some_and(|it| it.persist);
        let is_fenced = |(host, lockspace)| is_silent(host) || self.is_revoked(host, lockspace) || is_tested(lockspace);
        let all_fenced = self.hosts_to_mark(request).into_iter().all(is_fenced);
        self.limits.check_fault_model(!all_fenced, "a host is marked dead without fencing")
    }

    /// Refuses the boot of a host while a mark could still hit its next generation, unless the run may leave the fault
    /// model.
    pub(super) fn check_boot(&self, host: Host) -> Result<(), Illegal> {
        let is_under_way = self.is_asked_to_mark(host) || self.has_plain_mark_in_flight(host);
        self.limits.check_fault_model(is_under_way, "a host boots while its dead mark is under way")
    }

    /// Whether a daemon has not answered a request to mark `host`. A compare-and-write for the generation on disk does
    /// not count, because it can hit no later one.
    fn is_asked_to_mark(&self, host: Host) -> bool {
        self.hosts.iter().flat_map(|state| state.asked.iter().flatten()).any(|open| {
            let Request::MarkDead { host_id, generation, .. } = open.request else { return false };
            let is_exact = |record: DeltaLease| record.format().is_caw() && record.owner_generation == generation;
            self.hosts_to_mark(&open.request).into_iter().any(|(marked, lockspace)| {
                marked == host && !self.record_on_disk(lockspace, host_id).is_some_and(is_exact)
            })
        })
    }

    /// Whether a plain write of a mark may still land on a record of `host`. Only for a mark does a worker write there.
    fn has_plain_mark_in_flight(&self, host: Host) -> bool {
        self.setup.hosts[usize::from(host.0)].memberships.iter().any(|member| {
            let area = self.setup.lockspace(member.lockspace);
            let disk = self.disk(area.place.disk);
            let sector =
                (area.place.offset + area.geometry.delta_offset(member.host_id)) / u64::from(disk.sector_size());
            let is_mark = |io: &Io| io.start() == sector && io.comparison().is_none() && !io.is_whole();
            self.in_flight(area.place.disk)
                .any(|it| it.write && matches!(it.task, Task::Worker(_)) && disk.io(it.io).is_ok_and(is_mark))
        })
    }

    /// Notes which running hosts a dead mark relies on to stay without their access.
    pub(super) fn note_fencing(&mut self, request: &Request) {
        for (host, lockspace) in self.hosts_to_mark(request) {
            let is_locked_out = self.is_up(host) && self.is_revoked(host, lockspace);
            self.host_mut(host).is_locked_out |= is_locked_out;
        }
    }
}
