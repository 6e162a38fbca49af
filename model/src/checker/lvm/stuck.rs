//! The known reasons why no host can activate the first volume exclusively any more.
//!
//! The hosts of these spaces repair what LVM repairs by itself. What only an administrator can end lasts until a host
//! loses power, which is a crash.

use super::state::{Membership, State};
use super::{GROUP, Lvm};
use crate::checker::StuckReason;
use crate::lvm::GroupState;
use crate::setup::Host;
use lease_core::numbers::Generation;

impl State {
    /// Returns why this state is expected to be stuck, if it is stuck: a host blocks the volume, or none can ask for it.
    pub(super) fn stuck_reason(&self, space: &Lvm) -> Option<StuckReason> {
        space.hosts().filter_map(|host| self.blocks(space, host)).min().or_else(|| {
            let standby = space.hosts().filter(|host| space.plan.standby[0] >> host.0 & 1 != 0);
            let reasons = standby.map(|host| self.cannot_ask(space, host)).collect::<Option<Vec<_>>>()?;
            Some(reasons.into_iter().min().unwrap_or(StuckReason::NoStandby))
        })
    }

    /// Returns why a host keeps the lock of the volume for ever. A host that cannot renew must lose its locks.
    fn blocks(&self, space: &Lvm, host: Host) -> Option<StuckReason> {
        let volume = space.volumes[0];
        let hold = self.host(host).lock(volume).hold.filter(|_| self.renews(space, host))?;
        let is_active = self.open_mode(space, host, volume).is_some();
        if is_active && !space.plan.deactivations {
            return Some(StuckReason::VolumeKept);
        }
        let has_adopted = self.lvmlockd(space, host).state(GROUP) == GroupState::Started;
        let is_passed_over = (has_adopted && !is_active).then_some(StuckReason::OrphanOfInactiveVolume);
        self.cannot_adopt(space, host).or(is_passed_over).filter(|_| hold.is_orphan)
    }

    /// Returns why each further activation on a host fails.
    fn cannot_ask(&self, space: &Lvm, host: Host) -> Option<StuckReason> {
        let lvmlockd = self.lvmlockd(space, host);
        let stays_active = lvmlockd.open().next().is_some() && !space.plan.deactivations && !space.plan.kill_command;
        let stays_lost = self.host(host).membership == Membership::Failing && !space.has_watchdog(host);
        let is_not_fenced = |owner: Host| {
            let node = self.host(owner);
            node.lock(space.volumes[0]).claim.is_some()
                && lvmlockd.has_failed_to_fence(GROUP, space.host_id(owner), Generation(node.generation.into()))
        };
        self.cannot_adopt(space, host)
            .or(lvmlockd.has_wrong_generation(GROUP).then_some(StuckReason::WrongGeneration))
            .or((stays_lost && stays_active).then_some(StuckReason::LockspaceLost))
            .or(space.hosts().any(is_not_fenced).then_some(StuckReason::FencingFailed))
    }

    /// Returns why the lvmlockd of a host has not taken over the lockspace that a killed one has left behind.
    fn cannot_adopt(&self, space: &Lvm, host: Host) -> Option<StuckReason> {
        let lvmlockd = self.lvmlockd(space, host);
        if lvmlockd.hangs() {
            return Some(StuckReason::AdoptionHangs);
        }
        let is_stopped =
            lvmlockd.runs() && lvmlockd.command().is_none() && lvmlockd.state(GROUP) == GroupState::Stopped;
        let is_left_behind = is_stopped && self.host(host).membership != Membership::Out;
        is_left_behind.then_some(if space.plan.adopt { StuckReason::AdoptionFailed } else { StuckReason::NoAdoption })
    }
}
