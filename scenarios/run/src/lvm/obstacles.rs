//! What keeps a command from asking lvmlockd for anything: disks that it cannot read, a missing key, or an lvmlockd
//! that hangs (lvmlockd §3). Such a command holds nothing yet, so other commands of its host may pass it.

use super::state::HasLvm;
use crate::context::Context;
use crate::machines::guest;
use lease_core::api::DiskId;
use model::lvm::{LvmCommand, LvmVerb, Outcome};
use model::setup::Host;
use sim_disk::{PathId, PathState};

/// Whether a command is one of the program `lvm`, which first looks for groups on all disks.
const fn reads_disks(verb: LvmVerb) -> bool {
    !matches!(verb, LvmVerb::Adopt | LvmVerb::Drop | LvmVerb::Kill | LvmVerb::Unmap)
}

/// Whether a command cannot begin yet, because lvmlockd hangs or multipath queues its reads.
pub(super) fn must_wait(cx: &Context<'_, impl HasLvm>, host: Host, LvmCommand { verb, .. }: LvmCommand) -> bool {
    let hangs = cx.actors.lvm().hosts[usize::from(host.0)].lvmlockd.hangs();
    let queues = |disk: &DiskId| {
        cx.world.disk(*disk).path(PathId(host.0)) == Ok(PathState::Hung)
            && cx.now < guest::queues_until(cx, host, *disk)
    };
    let mut disks = cx.case.setup.lvm.groups.iter().flat_map(|group| &group.disks);
    hangs && !matches!(verb, LvmVerb::Adopt | LvmVerb::Unmap) || reads_disks(verb) && disks.any(queues)
}

/// Returns why a command fails at once. Each disk of a group has a copy of its metadata.
pub(super) fn refusal(cx: &Context<'_, impl HasLvm>, host: Host, command: LvmCommand) -> Option<Outcome> {
    let (setup, path) = (&cx.case.setup, PathId(host.0));
    let group = setup.lvm.group(setup.resource(command.lock).lockspace);
    let mut disks = group.disks.iter().map(|disk| cx.world.disk(*disk));
    if reads_disks(command.verb) && disks.clone().all(|disk| disk.path(path) != Ok(PathState::Open)) {
        return Some(Outcome::GroupNotFound);
    }
    let needs_key = group.persist && matches!(command.verb, LvmVerb::Start | LvmVerb::StartAdopting);
    (needs_key && disks.any(|disk| disk.key(path).is_none())).then_some(Outcome::NoKey)
}
