//! Follows the thread of one lockspace in a real sanlock: its join, its renewals, and its end.
//!
//! The thread works on this host's delta lease. A join writes it and reads it back, unless it writes by
//! compare-and-write. A renewal reads all records, and writes this one with a new stamp. The last write sets it free.

use super::Step;
use super::transfers::Transfer;
use crate::system::notes::{FileId, Io};
use lease_core::Refusal;
use lease_core::api::{EngineEvent, LsId, Task};
use lease_core::format::{DeltaLease, Name, flag};
use lease_core::numbers::{Generation, Second, Span, Time};

/// How far the main loop has come with a lockspace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stage {
    /// This worker has not answered the join yet, so the main loop does not know the lockspace.
    Adding(Task),
    Usable,
    /// The main loop kills the users.
    Killing,
    /// The users are gone, and the thread is asked to end.
    Cleared,
}

/// How far the thread has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Progress {
    /// The join has not written the record yet.
    Looking,
    Written,
    /// The join knows that the record is its own.
    ReadBack,
    /// The join has succeeded. The thread sleeps, or waits for an I/O of a renewal.
    Joined,
    /// A renewal has begun, and has no I/O of its own yet: it has waited in vain for the read of the last one.
    Blocked,
    /// A renewal has read the records. If no write follows, it has failed for this reason.
    Read(Refusal),
    /// A renewal has just failed, or the record is being set free. Unless the thread now sleeps, it ends.
    Over,
}

/// What the steps of its thread have shown about a lockspace.
pub(super) struct Lockspace {
    id: LsId,
    /// `None` until a request or a record has shown it.
    name: Option<Name>,
    pub(super) stage: Stage,
    progress: Progress,
    /// The record that was last written with success, unless that was free.
    record: Option<DeltaLease>,
    /// How long the read of the current renewal took.
    read: Span,
    /// Whether the current renewal has issued its write.
    is_writing: bool,
    /// Whether the last renewal has failed.
    has_failed: bool,
    /// Whether the last renewal has given up its read. The next one first waits a little longer for it.
    awaits_late_read: bool,
    /// Whether the record was set free.
    is_released: bool,
    /// wdmd's end of the connection over which the watchdog was armed.
    pub(super) watchdog: Option<FileId>,
    /// Whether a renewal has read records that the main loop has yet to scan.
    pub(super) is_unscanned: bool,
    /// Whether a client has asked for its removal.
    pub(super) is_asked_to_leave: bool,
}

impl Lockspace {
    pub(super) fn new(id: LsId, name: Option<Name>, worker: Task) -> Lockspace {
        Lockspace {
            id,
            name,
            stage: Stage::Adding(worker),
            progress: Progress::Looking,
            record: None,
            read: Span::default(),
            is_writing: false,
            has_failed: false,
            awaits_late_read: false,
            is_released: false,
            watchdog: None,
            is_unscanned: false,
            is_asked_to_leave: false,
        }
    }

    pub(super) fn is_named(&self, name: &Name) -> bool {
        self.name.is_some_and(|own| own.same(name))
    }

    pub(super) fn is_added_by(&self, task: Task) -> bool {
        self.stage == Stage::Adding(task)
    }

    /// Returns the generation with which the host has joined. Zero: it has not written its record.
    pub(super) fn generation(&self) -> Generation {
        self.record.as_ref().map_or(Generation(0), |record| record.owner_generation)
    }

    /// Whether the main loop may soon find that the lockspace has failed: the last renewal has failed, or half of the
    /// failure age has passed since the last success.
    pub(super) fn is_in_trouble(&self, now: Time) -> bool {
        let is_old = |record: &DeltaLease| now.second().0 > record.timestamp.0 + 4 * u64::from(record.io_timeout);
        self.has_failed || self.record.as_ref().is_none_or(is_old)
    }

    fn has_joined(&self) -> bool {
        !matches!(self.progress, Progress::Looking | Progress::Written | Progress::ReadBack)
    }

    /// Returns the event of the join, unless it was reported before, or the record was never written.
    fn join(&mut self) -> Option<EngineEvent> {
        let DeltaLease { owner_id: host_id, owner_generation: generation, timestamp, .. } =
            *self.record.as_ref().filter(|_| !self.has_joined())?;
        self.progress = Progress::Joined;
        Some(EngineEvent::Joined { lockspace: self.id, host_id, generation, timestamp })
    }

    /// Follows the answer to the join, and returns the event that it shows, if any.
    pub(super) fn end_join(&mut self, refusal: Option<Refusal>) -> Option<EngineEvent> {
        self.stage = Stage::Usable;
        match refusal {
            None => self.join(),
            // The daemon has undone a join that had succeeded.
            Some(_) if self.has_joined() => self.left(),
            Some(why) => Some(EngineEvent::JoinFailed { lockspace: self.id, why }),
        }
    }

    /// Returns the event that the daemon forgets the lockspace. `None`: the answer to the join will tell how it ended.
    pub(super) fn left(&self) -> Option<EngineEvent> {
        let left = EngineEvent::Left { lockspace: self.id, released: self.is_released };
        (!matches!(self.stage, Stage::Adding(_))).then_some(left)
    }

    /// Reports that the main loop kills the users, unless that is known.
    pub(super) fn begin_killing(&mut self, failed: bool, events: &mut Vec<EngineEvent>) {
        if self.stage == Stage::Usable {
            self.stage = Stage::Killing;
            events.push(EngineEvent::Killing { lockspace: self.id, failed });
        }
    }

    /// Reports that the users are gone, unless that is known.
    pub(super) fn clear(&mut self, events: &mut Vec<EngineEvent>) {
        self.begin_killing(!self.is_asked_to_leave, events);
        if self.stage == Stage::Killing {
            self.stage = Stage::Cleared;
            events.push(EngineEvent::Cleared { lockspace: self.id });
        }
    }

    /// Follows a step of the thread, and appends the events that it shows.
    pub(super) fn follow(&mut self, step: &Step<'_>, events: &mut Vec<EngineEvent>) {
        match (step, self.progress) {
            // Only a join that has succeeded arms the watchdog.
            (Step::Sent { to, expiry: Some(expiry) }, _) if *expiry != Second::NEVER => {
                self.watchdog = Some(*to);
                events.extend(self.join());
            }
            // A join that has failed ends its thread. So without a watchdog, any further work shows the success.
            (Step::Sleeps { .. } | Step::Issued(Io { written: None, .. }), Progress::ReadBack) => {
                events.extend(self.join());
            }
            (Step::Issued(Io { written: Some(bytes), .. }), _) if DeltaLease::peek(bytes).1.timestamp.is_free() => {
                self.progress = if self.has_joined() { Progress::Over } else { Progress::Looking };
                self.clear(events);
            }
            (Step::Collected(transfer), _) => self.collect(transfer, events),
            _ if !self.has_joined() => {}
            (Step::Issued(io), _) => {
                (self.progress, self.is_writing, self.awaits_late_read) =
                    (Progress::Joined, io.written.is_some(), false);
            }
            (Step::TimedOut, Progress::Joined) => self.fail(Refusal::AioTimeout, events),
            (Step::Sleeps { .. } | Step::WaitedInVain | Step::Ended, Progress::Read(why)) => self.fail(why, events),
            (Step::WaitedInVain, Progress::Joined) if self.awaits_late_read => self.progress = Progress::Blocked,
            // All slots of the thread are occupied by I/Os that it has given up.
            (Step::WaitedInVain, Progress::Joined) if self.has_failed => self.fail(Refusal::NotFound, events),
            (Step::WaitedInVain | Step::Sleeps { .. }, Progress::Blocked) => self.fail(Refusal::NotFound, events),
            _ => {}
        }
        match step {
            Step::Sleeps { .. } if self.progress == Progress::Over => self.progress = Progress::Joined,
            Step::Ended => self.clear(events),
            _ => {}
        }
    }

    /// Follows the result of the thread's latest I/O.
    fn collect(&mut self, transfer: &Transfer, events: &mut Vec<EngineEvent>) {
        let written = transfer.io.written.as_ref().map(|bytes| DeltaLease::peek(bytes).1);
        let is_renewing = self.has_joined() && self.progress != Progress::Over;
        match (written, transfer.error()) {
            // The thread has already counted the I/O as failed. It can only use the data of such a read.
            (Some(_), _) | (_, Some(_)) if transfer.is_late => {}
            (Some(record), error) if record.timestamp.is_free() => self.is_released = error.is_none(),
            (_, Some(why)) if is_renewing => self.fail(why, events),
            (_, Some(_)) => {}
            (Some(record), None) => {
                let timestamp = record.timestamp;
                (self.name, self.record) = (self.name.or(Some(record.space_name)), Some(record));
                if self.has_joined() {
                    (self.has_failed, self.is_writing, self.is_unscanned) = (false, false, true);
                    let (read, write) = (self.read, transfer.took());
                    events.push(EngineEvent::Renewed { lockspace: self.id, timestamp, read, write });
                } else {
                    self.progress = if transfer.compares() { Progress::ReadBack } else { Progress::Written };
                }
            }
            (None, None) if is_renewing => {
                (self.progress, self.read) = (Progress::Read(self.objection(transfer)), transfer.took());
            }
            (None, None) if self.progress == Progress::Written => self.progress = Progress::ReadBack,
            (None, None) => {}
        }
    }

    /// Returns what a renewal can have against the record that it has read, if it does not go on.
    fn objection(&self, transfer: &Transfer) -> Refusal {
        let owner = |record: &DeltaLease| (record.owner_id, record.owner_generation, record.owner_name);
        let (Some(own), Some(data)) = (&self.record, transfer.data()) else { return Refusal::RenewDiff };
        let sector = data.sector_at(own.owner_id.0.saturating_sub(1), own.sector_size.max(512));
        match DeltaLease::read(&sector, &own.space_name) {
            Err(why) => why,
            Ok(found) if owner(&found) != owner(own) => Refusal::RenewOwner,
            Ok(found) if found.flags & flag::DEAD_EXT != 0 => Refusal::RenewMarkedDead,
            Ok(_) => Refusal::RenewDiff,
        }
    }

    fn fail(&mut self, why: Refusal, events: &mut Vec<EngineEvent>) {
        (self.progress, self.has_failed) = (Progress::Over, true);
        self.awaits_late_read = why == Refusal::AioTimeout && !self.is_writing;
        // A renewal writes only after its read has succeeded.
        self.is_unscanned |= std::mem::take(&mut self.is_writing);
        events.push(EngineEvent::RenewalFailed { lockspace: self.id, why });
    }
}
