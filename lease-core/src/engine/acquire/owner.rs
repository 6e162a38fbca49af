//! An acquire waits until the owner that the leader names is dead or has released the resource.
//!
//! The owner proves that it is alive by renewing its delta lease, each time with a new stamp. So the acquire reads the
//! owner's delta lease and the leader in turn, about once a second. `wait` holds what it knows about the owner so far.

use super::{Acquire, OWNER_PAUSE, OwnerWait, Progress, Step};
use crate::Refusal;
use crate::api::{Coverage, EngineEvent, TakeoverReason, Task};
use crate::engine::io::{Cx, IoOutcome, Op};
use crate::format::HostBlock;
use crate::mutants::Mutant;
use crate::numbers::Second;
use crate::profile::{LateAnswer, OwnerIoTimeout, Profile, RegressedLeader};
use alloc::boxed::Box;

impl Acquire {
    pub(super) fn start_owner_read(&mut self, worker: Task, wait: Box<OwnerWait>, cx: &mut Cx<'_>) {
        let io = cx.start(worker, self.token.read_delta(self.found_leader().owner_id), self.token.timeout());
        self.step = Step::Owner(wait, io);
    }

    /// Handles the read of the owner's delta lease (paxos-lease §3). Takes the lease if the owner has left, rejoined or
    /// died. Goes on to [`Acquire::fail_unless_released`] if the owner has renewed. If neither is known yet, pauses before
    /// the next check, or fails if the client does not want to wait.
    pub(super) fn on_owner_read(
        &mut self,
        worker: u8,
        mut wait: Box<OwnerWait>,
        ended: IoOutcome,
        silent_until: Second,
        cx: &mut Cx<'_>,
    ) -> Progress {
        let task = Task::Worker(worker);
        let record = match ended.and_then(|data| self.token.delta_in(&data)) {
            Ok(record) => record,
            Err(why) => return self.fail(why, cx),
        };
        let (owner, generation) = (self.found_leader().owner_id, self.found_leader().owner_generation);
        // With `false`, `take_lease` reads the leader again before the ballot.
        if record.timestamp.is_free() {
            return self.take_lease(worker, TakeoverReason::OwnerLeft, false, cx);
        }
        if record.owner_id != owner || record.owner_generation > generation {
            return self.take_lease(worker, TakeoverReason::OwnerRejoined, false, cx);
        }
        // 5.1.1 looks for a dead mark only once it has a stamp to compare.
        let heeds_mark = wait.stamp.is_some() || !cx.config.profile.follows_5();
        if record.is_marked_dead() && record.owner_generation == generation && heeds_mark {
            return self.take_lease(worker, TakeoverReason::OwnerDead, false, cx);
        }
        let first_sight = wait.stamp.is_none();
        match wait.stamp {
            // The first stamp shows neither life nor death. Only a later read can be compared with it.
            None => {
                wait.stamp = Some(record.timestamp);
                // The owner may have written this stamp during the read.
                let counts_from_answer = cx.config.profile.late_answer == LateAnswer::TimedOut;
                if counts_from_answer && !cx.config.mutated(Mutant::OwnerWaitCountsEarlierInstance) {
                    wait.since = cx.now.second();
                }
            }
            Some(stamp) => {
                if record.timestamp != stamp || wait.seen_alive_at_last_check {
                    return self.fail_unless_released(task, Refusal::AcquireIdLive, cx);
                }
                // A late dead mark has brought back the record of an earlier generation. Neither its stamp nor its
                // io_timeout is the owner's, and a second such mark can hide a renewal. So no wait proves anything.
                let is_of_earlier_instance = record.is_marked_dead() && record.owner_generation < generation;
                if is_of_earlier_instance && cx.config.profile.owner_io_timeout == OwnerIoTimeout::Largest {
                    return self.fail_unless_released(task, Refusal::AcquireGenerationBack, cx);
                }
                let since = if cx.config.mutated(Mutant::OwnerAgeFromForeignStamp) {
                    Second(record.timestamp.0)
                } else {
                    wait.since
                };
                if silent_until.since(since) > wait.dead_age(&record, &self.token, cx) {
                    if !record.format().has_timeout() {
                        return self.fail_for_silent_owner(task, Refusal::AcquireNoTimeout, cx);
                    }
                    return self.take_lease(worker, TakeoverReason::OwnerDead, false, cx);
                }
            }
        }
        // Even a client that does not want to wait gets a second read, as in sanlock.
        if self.terms.nowait && !first_sight {
            return match cx.config.profile.follows_5() {
                true => self.fail_unless_released(task, Refusal::AcquireOwnedRetry, cx),
                false => self.fail(Refusal::AcquireOwnedRetry, cx),
            };
        }
        if !wait.announced {
            wait.announced = true;
            cx.event(EngineEvent::OwnerWait { worker, owner, generation });
        }
        let due = cx.now.after(OWNER_PAUSE);
        cx.wake_at(task, due);
        self.step = Step::Pause(wait, due);
        Ok(())
    }

    /// Handles the read of the leader after a pause. If the leader has changed, the acquire starts again. Otherwise the
    /// acquire reads the owner's delta lease once more.
    pub(super) fn on_leader_read_in_wait(
        &mut self,
        worker: u8,
        wait: Box<OwnerWait>,
        ended: IoOutcome,
        cx: &mut Cx<'_>,
    ) -> Progress {
        let task = Task::Worker(worker);
        let leader = match ended.and_then(|data| self.token.leader_in(&data)) {
            Ok(leader) => leader,
            Err(why) => return self.fail(why, cx),
        };
        if Some(&leader) != self.found.as_deref() {
            cx.covered(Coverage::LeaderChangedInWait);
            cx.event(EngineEvent::Restarted { worker });
            self.start_area_read(task, cx);
            return Ok(());
        }
        self.start_owner_read(task, wait, cx);
        Ok(())
    }

    /// Handles a silent owner whose leases have no timeout: the acquire fails with `why`. The hardened profile first
    /// looks whether the owner has released the lease, because no later attempt would get it otherwise.
    fn fail_for_silent_owner(&mut self, worker: Task, why: Refusal, cx: &mut Cx<'_>) -> Progress {
        match cx.config.profile.follows_5() {
            true => self.fail_or_retry(worker, why, cx),
            false => self.fail_unless_released(worker, why, cx),
        }
    }

    /// Handles an owner that may be alive: the acquire fails with `why`, or a shared acquire may try again.
    /// But if another host wrote
    /// the leader, the owner releases the lease with the flag in its block alone. The acquire then reads that block
    /// first.
    fn fail_unless_released(&mut self, worker: Task, why: Refusal, cx: &mut Cx<'_>) -> Progress {
        let (owner, writer) = (self.found_leader().owner_id, self.found_leader().write_id);
        if writer == owner || self.token.is_caw() || cx.config.mutated(Mutant::ReleasedFlagIgnored) {
            return self.fail_or_retry(worker, why, cx);
        }
        let offset = self.token.place.offset + self.token.geometry.block_offset(owner);
        let io = cx.start(worker, Op::read(self.token.place.disk, offset, self.token.sector()), self.token.timeout());
        self.step = Step::OwnerBlock(why, io);
        Ok(())
    }

    /// Whether the owner's block, which the read `ended` has returned, shows that the lease is free: the block says
    /// RELEASED for the leader's version or a later one, or it belongs to a ballot for a later version, which the owner
    /// only begins after a release. 3.8.5 looks at the flag alone, not at the version or the checksum. False if the
    /// read has failed.
    pub(super) fn owner_has_released(&self, ended: IoOutcome, profile: &Profile) -> bool {
        let Ok(data) = ended else { return false };
        let bytes = data.sector_at(0, self.token.geometry.sector());
        let lver = self.found_leader().lver;
        match profile.regressed_leader {
            RegressedLeader::Believed => HostBlock::peek(&bytes).1.released(),
            RegressedLeader::Overruled => {
                HostBlock::read(&bytes).is_ok_and(|block| block.lver > lver || block.lver == lver && block.released())
            }
        }
    }
}
