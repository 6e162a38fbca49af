//! Renews the delta lease of a lockspace that is joined: sleep, read the area, check this host's record, write it with
//! a new stamp, and feed the watchdog (delta-lease §3).
//!
//! At the failure age, the host must give the lockspace up. The host id is *lost* (`corrupt`) if the record is damaged
//! or no longer as this host wrote it.

use super::{FollowUp, Image, Lockspace, POLL, RENEWAL_PAUSE, SHORTEST_EXTEND, Thread};
use crate::Refusal;
use crate::api::{Coverage, EngineEvent, LsId, Output, ReadData, WatchdogMessage};
use crate::engine::io::{Cx, Op, lockspace_task};
use crate::engine::mistakes;
use crate::format::{Bitmap, DeltaLease};
use crate::mutants::Mutant;
use crate::numbers::{Second, Span, Time};
use crate::profile::{Config, LostHostId, RenewalAge};
use alloc::boxed::Box;
use alloc::sync::Arc;

impl Lockspace {
    /// Lets the thread sleep until the next renewal is due, or until it notices that it must stop. After a failed
    /// renewal, the next one is due at once. Returns [`FollowUp::News`], so that the main loop checks what the last
    /// renewal has left.
    pub(super) fn sleep_until_renewal(&mut self, id: LsId, cx: &mut Cx<'_>) -> FollowUp {
        self.thread = Thread::Sleeping;
        if self.stop {
            cx.wake_within(lockspace_task(id), cx.now, cx.now.after(POLL));
            return FollowUp::News;
        }
        let due = self.last_success.after(cx.config.parameters.renewal_interval(self.io_timeout));
        let due = mistakes::renewal_due(&cx.config.profile, due, self.io_timeout).start();
        if !self.renewed || cx.now >= due {
            cx.wake_at(lockspace_task(id), cx.now.after(RENEWAL_PAUSE));
        } else {
            // The thread checks once a second whether a renewal is due, at any point within the second.
            let earliest = due.after(RENEWAL_PAUSE);
            cx.wake_within(lockspace_task(id), earliest, earliest.after(POLL));
        }
        FollowUp::News
    }

    /// Whether a renewal must be refused because the last successful renewal has reached the failure age. Always false
    /// if the profile does not check that age, or if the leases have no timeout.
    pub(super) fn renewal_too_old(&self, cx: &Cx<'_>) -> bool {
        cx.config.profile.renewal_age == RenewalAge::Checked && self.has_expired(cx.now.second(), cx.config)
    }

    /// Returns the second in which the lockspace fails unless it is renewed. `None`: its leases have no timeout.
    pub(in crate::engine) fn fails_at(&self, config: &Config) -> Option<Second> {
        self.format.has_timeout().then(|| self.last_success.after(config.parameters.failure_age(self.io_timeout)))
    }

    /// Whether the lockspace has gone without a renewal for so long that it fails.
    pub(in crate::engine) fn has_expired(&self, now: Second, config: &Config) -> bool {
        self.fails_at(config).is_some_and(|second| now >= second)
    }

    /// Whether a lockspace that was last renewed in `second` has reached its failure age.
    pub(super) fn failed_since(&self, second: Second, cx: &Cx<'_>) -> bool {
        cx.now.second().since(second) >= cx.config.parameters.failure_age(self.io_timeout)
    }

    /// Begins a renewal, unless the host id is lost or the last renewal is too old. If the read of the previous renewal
    /// timed out, uses the data that it has returned since, or waits for them. Otherwise reads the area.
    pub(super) fn renew(&mut self, id: LsId, cx: &mut Cx<'_>) -> FollowUp {
        if self.corrupt.is_some() && cx.config.profile.lost_host_id == LostHostId::KillAtOnce {
            return self.fail_renewal(id, Refusal::Aborted, cx);
        }
        if self.renewal_too_old(cx) {
            cx.covered(Coverage::RenewalTooOld);
            return self.fail_renewal(id, Refusal::Aborted, cx);
        }
        match self.late_read.take() {
            // The read that timed out has completed since.
            Some((_, Some(Ok(data)))) => {
                cx.covered(Coverage::LateReadAdopted);
                self.verify_and_write(id, data, cx.now, cx)
            }
            // The read that timed out is still in flight. Give it some extra time before issuing another.
            Some((slot, None)) => {
                self.late_read = Some((slot, None));
                // Unless the extra time is configured, it is one io_timeout.
                let extend = match cx.config.parameters.renewal_read_extend {
                    None => self.timeout(),
                    Some(0) => SHORTEST_EXTEND,
                    Some(seconds) => Span::from_secs(seconds),
                };
                let until = cx.now.after(extend);
                cx.wake_at(lockspace_task(id), until);
                self.thread = Thread::Reaping { since: cx.now, until };
                FollowUp::Nothing
            }
            Some((_, Some(Err(_)))) | None => {
                self.start_area_read(id, cx);
                FollowUp::Nothing
            }
        }
    }

    /// Starts the read of the whole area, with which a renewal begins.
    pub(super) fn start_area_read(&mut self, id: LsId, cx: &mut Cx<'_>) {
        let op = Op::read(self.place.disk, self.place.offset, self.geometry.align());
        self.read_issued = cx.now.second();
        let io = cx.start(lockspace_task(id), op, self.timeout());
        if self.reads_without_limit(cx) {
            cx.out.push(Output::NoWake { task: lockspace_task(id) });
        }
        self.thread = Thread::ReadArea { since: cx.now, io };
    }

    /// Checks this host's record in the area that a renewal has read, and starts to write it with a new stamp. Keeps
    /// the area for the main loop's scan. `since`: when the renewal began to wait for the read.
    pub(super) fn verify_and_write(&mut self, id: LsId, data: ReadData, since: Time, cx: &mut Cx<'_>) -> FollowUp {
        let verified = match cx.config.mutated(Mutant::RenewalSkipsVerification) {
            true => Ok(self.record.clone()),
            false => self.verify_own_record(&data, cx),
        };
        let own_sector = || Arc::from(&*data.sector_at(self.host_id.0 - 1, self.geometry.sector()));
        let expected = self.format.is_caw().then(own_sector);
        // The main loop scans the area even if the renewal fails from here on (delta-lease §3).
        self.image = Some(Image { issued: self.read_issued, read: cx.now.second(), data });
        let found = match verified {
            Ok(found) => found,
            Err(why) => return self.fail_renewal(id, why, cx),
        };
        if self.renewal_too_old(cx) && !cx.config.mutated(Mutant::LateReadUsedAtAnyAge) {
            cx.covered(Coverage::RenewalTooOld);
            return self.fail_renewal(id, Refusal::Aborted, cx);
        }
        // Only 5.1.1 goes on with the generation of a late dead mark.
        let is_own_generation = found.owner_generation == self.generation || cx.config.profile.follows_5();
        assert!(
            found.owner_id == self.host_id && is_own_generation,
            "a host renews only the instance that it joined as"
        );
        cx.mark_renewal(&found, &self.record);
        // The stamp is taken before the write is submitted, so an age that is counted from it is never too small. That
        // is the safe side (safety-argument SA10).
        let second = cx.now.second();
        // The mutant counts the renewal as a success before it is written.
        if cx.config.mutated(Mutant::AgeCountsFromLastAttempt) {
            self.last_success = second;
            let message = WatchdogMessage::TestLive { renewal: second, expire: self.expiry(cx) };
            cx.out.push(Output::Watchdog { lockspace: id, message });
        }
        let (event, bitmap) = self.outgoing_notifications(second, cx);
        // sanlock writes only the lowest byte of the io_timeout (delta-lease §3).
        let record =
            DeltaLease { timestamp: second.stamp(), io_timeout: (self.io_timeout & 0xff) as u16, event, ..found };
        // The timeout of a plain write is long on purpose: a renewal that lands late is better than none.
        let parameters = &cx.config.parameters;
        let timeout = parameters.failure_age(self.io_timeout) + parameters.watchdog_fire_timeout;
        let timeout = if expected.is_some() { self.timeout() } else { Span::from_secs(timeout) };
        self.bitmap = (expected.is_some() && bitmap != Bitmap::EMPTY).then(|| Box::new(bitmap));
        let io = self.start_own_write(id, &record, &bitmap, expected, timeout, cx);
        let (record, read) = (Box::new(record), cx.now.since(since));
        self.thread = Thread::WriteRecord { record, second, read, since: cx.now, io };
        FollowUp::Nothing
    }

    /// Ends a renewal whose write of `record`, stamped in `second`, has succeeded: records the success, feeds the
    /// watchdog and sleeps. In the hardened profile, the renewal fails instead if the lockspace has reached its failure
    /// age meanwhile. `read` is the duration of the read and `since` the start of the write, both for the event.
    pub(super) fn on_renewal_written(
        &mut self,
        id: LsId,
        record: DeltaLease,
        second: Second,
        read: Span,
        since: Time,
        cx: &mut Cx<'_>,
    ) -> FollowUp {
        self.record = record;
        if self.renewal_too_old(cx) {
            cx.covered(Coverage::RenewalTooOld);
            return self.fail_renewal(id, Refusal::Aborted, cx);
        }
        self.renewed = true;
        self.last_success = second;
        let timestamp = self.record.timestamp;
        cx.event(EngineEvent::Renewed { lockspace: id, timestamp, read, write: cx.now.since(since) });
        // The main loop disarms the watchdog before it asks the thread to stop.
        let is_disarmed = self.stop && !cx.config.mutated(Mutant::WatchdogFedWhileLeaving);
        if !is_disarmed && cx.config.parameters.is_watched() {
            let message = WatchdogMessage::TestLive { renewal: second, expire: self.expiry(cx) };
            cx.out.push(Output::Watchdog { lockspace: id, message });
        }
        self.sleep_until_renewal(id, cx)
    }

    /// Returns this host's record from the area `data`. Refuses if the record is damaged, is marked dead, names another
    /// owner, or differs from what the last renewal has successfully written.
    fn verify_own_record(&self, data: &ReadData, cx: &Cx<'_>) -> Result<DeltaLease, Refusal> {
        let bytes = data.sector_at(self.host_id.0 - 1, self.geometry.sector());
        let found = DeltaLease::read_as(self.formats, &bytes, &self.name)?;
        let mine = &self.record;
        if found.is_marked_dead() {
            // The plain write of a classic mark for an earlier generation may land late (sanlock-5 §5).
            let is_late = !self.format.is_caw() && found.owner_generation < mine.owner_generation;
            // 5.1.1 removes such a mark, but goes on with the generation that the mark has put back.
            let owner_generation = if cx.config.profile.follows_5() { &found } else { mine }.owner_generation;
            return if is_late {
                Ok(DeltaLease { owner_generation, ..mine.clone() })
            } else {
                Err(Refusal::RenewMarkedDead)
            };
        }
        if (found.owner_id, found.owner_generation, found.owner_name)
            != (mine.owner_id, mine.owner_generation, mine.owner_name)
        {
            return Err(Refusal::RenewOwner);
        }
        // Compare all fields only after a successful renewal. After a failed write, the record may contain the old or
        // the new stamp.
        if (self.renewed || cx.config.mutated(Mutant::UnknownRenewalNotRecognised)) && found != *mine {
            return Err(Refusal::RenewDiff);
        }
        Ok(found)
    }

    /// Reports a failed renewal, and sleeps until the next attempt. Remembers an error that shows that the host id is
    /// lost.
    pub(super) fn fail_renewal(&mut self, id: LsId, why: Refusal, cx: &mut Cx<'_>) -> FollowUp {
        self.renewed = false;
        let is_host_id_lost = matches!(
            why,
            Refusal::RenewOwner
                | Refusal::RenewDiff
                | Refusal::RenewMarkedDead
                | Refusal::LeaderMagic
                | Refusal::LeaderVersion
                | Refusal::LeaderSectorSize
                | Refusal::LeaderLockspace
                | Refusal::LeaderChecksum
        );
        if is_host_id_lost && self.corrupt.is_none() && !cx.config.mutated(Mutant::ForeignRecordOnlyReread) {
            cx.covered(Coverage::HostIdLost);
            self.corrupt = Some(why);
        }
        cx.event(EngineEvent::RenewalFailed { lockspace: id, why });
        self.sleep_until_renewal(id, cx)
    }
}
