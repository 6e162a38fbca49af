//! The wait of `waits_until_listed`: after a join, a host asks for no lease until all joined hosts list it.
//!
//! sanlock takes an owner's io_timeout from its table of hosts, which `host_status` prints. A host that lists itself has
//! scanned all hosts that joined before it. The other hosts must list it before it may become an owner.

use crate::clients::state::HasClients;
use crate::context::Context;
use crate::queue::Entry;
use scenario_file::scenario::extras_of;

use lease_core::format::Name;
use lease_core::status::{ListName, LockspaceInfo};
use model::World;
use model::setup::Host;

/// The pause between two looks at `host_status`.
const POLL_MICROS: u64 = 1_000_000;

/// Schedules `entry` again if the host must still wait before it asks for a lease in this lockspace. Returns whether it
/// must. A host waits once after each join, and not again when another host joins.
pub(crate) fn postpones(cx: &mut Context<'_, impl HasClients>, entry: Entry, host: Host, lockspace: Name) -> bool {
    if !extras_of(cx.case.scenario).waits_until_listed {
        return false;
    }
    if let Some(own) = joined(&cx.world, host, lockspace) {
        let (instance, passed) = ((lockspace, own.generation), &mut cx.hosts[usize::from(host.0)].listed);
        if passed.contains(&instance) {
            return false;
        }
        let mut observers = cx.world.hosts().filter_map(|other| joined(&cx.world, other, lockspace));
        if observers.all(|observer| lists(&observer, &own)) {
            passed.push(instance);
            return false;
        }
    }
    cx.schedule(entry, cx.now.after_micros(POLL_MICROS));
    true
}

/// Returns the status of a lockspace on a host. `None`: the host has not joined it.
fn joined(world: &World, host: Host, lockspace: Name) -> Option<LockspaceInfo> {
    let all = world.engine(host)?.told_lockspaces(world.clock(host));
    all.into_iter().find(|info| info.name == lockspace && info.list == ListName::Spaces)
}

fn lists(observer: &LockspaceInfo, newcomer: &LockspaceInfo) -> bool {
    observer.hosts.iter().any(|entry| (entry.host_id, entry.io_timeout) == (newcomer.host_id, newcomer.io_timeout))
}
