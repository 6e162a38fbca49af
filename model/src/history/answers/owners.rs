//! Whether the owners and sharers that have been on the disks justify a refusal.

use super::case::Case;
use super::disks::Instance;
use crate::history::times::Times;
use crate::setup::ResourceIx;
use lease_core::Refusal;
use lease_core::api::Mode;
use lease_core::profile::SharedLiveness;

/// If a refusal comes within this time, the daemon has not given up an I/O. In microseconds.
const PROMPT_REFUSAL: u64 = 1_000_000;

impl Case<'_> {
    fn own_instance(&self, resource: ResourceIx) -> Option<Instance> {
        let instance = self.state.current(self.facts.resource(resource).lockspace)?;
        Some((instance.host_id, instance.generation))
    }

    /// Whether another instance has owned the resource since the request arrived, in a way that justifies the refusal
    /// `why` of an acquire in this mode (paxos-lease §3, §5).
    pub(super) fn had_another_owner(&self, resource: ResourceIx, mode: Mode, why: Refusal) -> bool {
        let (area, says_owner_lives) = (self.disks.area(resource), why == Refusal::AcquireIdLive);
        // A value that was already released may still win a ballot. The refusal then names its former owner. And a host
        // that cannot read a block, or gives up the read, does not know that it says RELEASED.
        let io_went_well = self.daemon.failed < self.asked && self.at.micros_since(self.asked) < PROMPT_REFUSAL;
        // A host that takes the lease only in order to share it blocks another sharer briefly. That sharer then tries
        // again.
        let owners = match (says_owner_lives, mode) {
            (true, Mode::Shared) => &area.keepers,
            (true, Mode::Exclusive) if io_went_well => &area.holders,
            _ => &area.owners,
        };
        let justifies = |owner: &Instance| match why {
            Refusal::AcquireNoTimeout => !self.had_ended(*owner, resource),
            _ => !says_owner_lives || may_have_lived(*owner, resource, self),
        };
        owners.another_since(self.asked, self.own_instance(resource), justifies)
    }

    /// Whether the record of an instance showed before the request arrived that the instance has ended: it has left, was
    /// replaced, or is marked dead.
    fn had_ended(&self, (host_id, generation): Instance, resource: ResourceIx) -> bool {
        self.ledger.last_record(self.facts.resource(resource).lockspace, host_id).is_some_and(|record| {
            record.generation > generation && record.born < self.asked
                || record.timestamp.is_free() && record.at < self.asked
                || record.generation == generation && record.marked < self.asked
        })
    }

    /// Whether another instance has shared the resource since the request arrived (paxos-lease §7.3). A daemon that
    /// reads the sharer's record must not count an instance that had ended before.
    pub(super) fn had_another_sharer(&self, resource: ResourceIx) -> bool {
        let reads_records = self.profile().shared_liveness == SharedLiveness::DeltaLease;
        self.disks.area(resource).sharers.iter().any(|(sharer, until)| {
            *until >= self.asked
                && Some(*sharer) != self.own_instance(resource)
                && !(reads_records && self.had_ended(*sharer, resource))
        })
    }
}

/// Whether the host may have considered an owner alive when it received the request, at `asked`. True in case of doubt.
/// That is so if the owner's record had changed within the time after which the owner counts as dead. It is also so if
/// the host may not have scanned the record since.
fn may_have_lived((host_id, generation): Instance, resource: ResourceIx, case: &Case<'_>) -> bool {
    let Case { at, asked, host, ledger, facts, .. } = *case;
    let lockspace = facts.resource(resource).lockspace;
    let Some(record) = ledger.last_record(lockspace, host_id) else { return true };
    // The owner has been replaced, or has left. It may have lived if that happened only after the request.
    if record.generation != generation {
        // A late dead mark puts an earlier generation back, and says nothing about this one.
        return record.born >= asked || record.generation < generation && record.marked <= at;
    }
    if record.timestamp.is_free() {
        return record.at >= asked;
    }
    if record.marked < asked {
        return false;
    }
    // Without a timeout, no silence makes an owner dead.
    if !record.has_timeout {
        return true;
    }
    let Some(instance) = ledger.host(host).current(lockspace) else { return true };
    let (own_io_timeout, config) = (instance.io_timeout, &facts.setup.hosts[usize::from(host.0)].config);
    // A host scans the records after each renewal. If it has not done so for longer than this interval, which has 5
    // seconds of margin, it still reports what it saw last.
    let interval = config.parameters.renewal_interval * own_io_timeout + 5;
    let [last, before] = instance.looked;
    // The host may have scanned the records again after it decided about the owner.
    let last_scan = if last >= asked { before } else { last };
    if at.micros_since(last_scan) > interval * 1_000_000 {
        return true;
    }
    // An owner is alive if the last scan has seen its record change (paxos-lease §3). After a slow read, that scan can
    // come long after the change.
    if instance.news_since[usize::from(last >= asked)].is_some_and(|since| record.at >= since) {
        return true;
    }
    // Before this scan, a host only knows which records have changed since it began to join.
    if instance.knows_since >= asked && record.at >= instance.began {
        return true;
    }
    // Otherwise the owner counts as alive until the dead age, by the longer io_timeout of the two hosts.
    asked.micros_since(record.at)
        <= Times::of(config).until_dead(record.longest_io_timeout.max(own_io_timeout)) * 1_000_000
}
