//! The *grace period* of an NFS 4 server that has restarted. It lets no host open a file, but serves those that are open.
//!
//! sanlock opens a file for each join and each acquire. The engine knows no opening, so the client waits before it asks.

use crate::context::{Actors, Context, Phase};
use crate::queue::Entry;
use lease_core::api::DiskId;
use model::setup::Host;
use scenario_file::random::Range;
use scenario_file::timers::SECOND;

/// Returns for how long a storage holds opens back after a cut. `None`: it has no grace period.
pub(crate) fn length(cx: &Context<'_, impl Actors>, disk: DiskId) -> Option<Range> {
    cx.case.scenario.mount(disk.0.into())?.wait_to_open()
}

/// Begins the wait of a host whose cut is over, if the storage has a grace period.
pub(crate) fn begin(cx: &mut Context<'_, impl Actors>, host: Host, disk: DiskId) {
    if let Some(length) = length(cx, disk) {
        let end = cx.now.after_micros(cx.dice.faults.length(length));
        cx.grace_ends.insert((host, disk), end);
    }
}

/// Schedules `entry` again if the host cannot open a file of this storage yet. Returns whether it has.
pub(crate) fn postpones(cx: &mut Context<'_, impl Actors>, entry: Entry, host: Host, disk: DiskId) -> bool {
    let Some(&end) = cx.grace_ends.get(&(host, disk)) else { return false };
    let must_wait = cx.now < end && cx.phase == Phase::Safety;
    if must_wait {
        // The recovery phase may end the wait early.
        cx.schedule(entry, end.min(cx.now.after_micros(SECOND)));
    }
    must_wait
}
