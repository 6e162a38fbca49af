//! Hosts that do not come back in the liveness phase: the last part of a run, in which all faults are healed and each
//! lease must be granted.
//!
//! When every host is revived, a host that blocks a lease frees it itself. So in half of the seeds, one host that has a
//! lease on disk stays away. The other hosts must get every lease without it. If leases have no timeout, the host is
//! switched off and marked dead.

use crate::actors::Simulation;
use crate::{fencing, hosts};
use lease_core::api::DiskId;
use lease_core::format::{HostBlock, Leader};
use lease_core::numbers::HostId;
use model::action::Part;
use model::setup::{Host, ResourceSetup};
use model::{Action, Illegal};
use scenario_file::random::RandomStream;
use sim_disk::{PathId, PathState};

/// How a host stays away.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Absence {
    /// The host has no power.
    Off,
    /// The host runs, but its paths hang.
    Cut,
    /// The daemon is stopped until the watchdog resets the host. Then the host stays off.
    Stopped,
}

/// Takes one host away that has a lease on disk, in half of the seeds: switches it off, cuts its paths or stalls its
/// daemon. Notes the host in `cx.absent`, and cancels its next boot and the next start of its daemon. Chooses only a
/// host whose leases the clients of another host can ask for.
pub(crate) fn keep_one_host_down(cx: &mut Simulation<'_>) {
    let mut dice = RandomStream::new(cx.case.seed, "absence");
    let absence = match dice.below(6) {
        0 => Absence::Off,
        1 | 2 if fencing::is_needed(cx) => Absence::Off,
        1 => Absence::Cut,
        2 => Absence::Stopped,
        _ => return,
    };
    let all = (0..cx.hosts.len()).map(|index| Host(index as u8)).collect::<Vec<_>>();
    let has_workload = |host: &Host| {
        let clients = &cx.actors.clients.hosts[usize::from(host.0)].clients;
        clients.iter().any(|client| client.is_autonomous) || !cx.case.setup.lvm.is_empty()
    };
    let replaceable = |host: &Host| all.iter().any(|other| other != host && has_workload(other));
    let blockers = all.iter().copied().filter(|host| replaceable(host) && blocks_a_lease(cx, *host));
    let blockers = blockers.collect::<Vec<_>>();
    if blockers.is_empty() {
        return;
    }
    let host = blockers[dice.below(blockers.len() as u64) as usize];
    cx.absent = Some(host);
    // This fails if the host is already off. Then it simply stays off.
    let result = match absence {
        Absence::Off => cx.act(Action::PowerLoss { host }),
        // `None`: the paths to all disks.
        Absence::Cut => crate::paths::set_paths(cx, host, None, PathState::Hung),
        // `None`: the stall does not end.
        Absence::Stopped => hosts::stall(cx, host, Part::Daemon, None),
    };
    // The limits may allow no more such faults. And the path of a host whose access is still revoked cannot be cut, but
    // that access is about to come back. The host then takes part like all others.
    let regains_access = absence == Absence::Cut && result == Err(Illegal::SoAlready) && cx.world.is_up(host);
    if matches!(result, Err(Illegal::Spent(_))) || regains_access {
        cx.absent = None;
        // The first of several paths may have been cut.
        for disk in 0..cx.case.setup.disks.len() as u8 {
            if cx.world.disk(DiskId(disk)).path(PathId(host.0)) == Ok(PathState::Hung) {
                let _ = crate::paths::set_paths(cx, host, Some(disk), PathState::Open);
            }
        }
        return;
    }
    if fencing::is_needed(cx) {
        fencing::mark_dead_soon(cx, host);
    }
    let state = &cx.hosts[usize::from(host.0)];
    let (power_on, start_daemon) = (state.power_on, state.start_daemon);
    cx.queue.cancel(power_on);
    cx.queue.cancel(start_daemon);
}

/// Returns whether a leader on disk names this host as the owner, or the host's block says that it shares a resource.
fn blocks_a_lease(cx: &Simulation<'_>, host: Host) -> bool {
    let setup = &cx.case.setup;
    let sector_at = |resource: &ResourceSetup, offset: u64| {
        let disk = cx.world.disk(resource.place.disk);
        disk.platter().sector((resource.place.offset + offset) / u64::from(disk.sector_size()))
    };
    let blocks = |resource: &ResourceSetup, id: HostId| {
        let (_, leader) = Leader::peek(sector_at(resource, 0));
        let (_, block) = HostBlock::peek(sector_at(resource, resource.geometry.block_offset(id)));
        let is_owner = !leader.timestamp.is_free() && leader.owner_id == id;
        is_owner || block.mode.shared()
    };
    setup.hosts[usize::from(host.0)].memberships.iter().any(|member| {
        // Only the resources of clients count, not the private leases of indices.
        let mut resources = setup.resources[..setup.leases()].iter();
        resources.any(|resource| resource.lockspace == member.lockspace && blocks(resource, member.host_id))
    })
}
