//! The steps by which a host takes, keeps and frees its host id. Numbers refer to "Why a hardened join is alone".

use super::records::{Record, Sectors, has_host_name};
use super::{Actor, Issued, require};
use crate::excuse::Excuse;
use crate::history::ledger::{HostInstance, Phase};
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use lease_core::api::Task;
use lease_core::numbers::{Span, Time};
use lease_core::profile::Original;

/// What a read has found in the place of the host's own record.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Found {
    record: Record,
    has_own_name: bool,
    read: Issued,
    /// When the thread first had the record in this state.
    since: Time,
    /// The shortest that the reads since the last write have found. A join keeps that of its first look (delta-lease §2).
    shortest_io_timeout: u64,
}

/// A write of the host's own record.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Written {
    record: Record,
    issued: Time,
    succeeded: Option<Time>,
}

/// What the thread of a lockspace has read and written of its host id.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct OwnRecord {
    /// `None`: there was no read since the last write.
    found: Option<Found>,
    written: Option<Written>,
    /// The seconds that a classic claim must stay on disk. `None`: it has, or needs no such wait.
    unconfirmed: Option<u64>,
}

impl OwnRecord {
    pub(super) fn note_read(&mut self, sectors: Sectors<'_>, read: Issued, own: &HostInstance, actor: &Actor<'_>) {
        let Some(bytes) = own.host_id.0.checked_sub(1).and_then(|sector| sectors.get(sector)) else { return };
        let record = Record::of(bytes);
        let has_own_name = has_host_name(bytes, actor.ledger.name_of(actor.host, actor.facts).text());
        let since = self.found.filter(|found| found.record == record).map_or(actor.now, |found| found.since);
        let shortest_io_timeout =
            self.found.map_or(u64::MAX, |it| it.shortest_io_timeout).min(record.io_timeout_or(own.io_timeout));
        self.found = Some(Found { record, has_own_name, read, since, shortest_io_timeout });
    }

    pub(super) fn note_written(&mut self, now: Time) {
        self.written.iter_mut().for_each(|written| written.succeeded = Some(now));
    }

    /// `knows_last_run`: whether the daemon knows that nothing runs under an earlier record of its own host.
    pub(super) fn check_write(
        &mut self,
        record: Record,
        own: &HostInstance,
        knows_last_run: bool,
        actor: &mut Actor<'_>,
    ) -> Verdict {
        let is_refresh = !record.is_compared && self.written.is_some_and(|it| it.record.owner == record.owner);
        let verdict = match own.phase {
            _ if record.stamp == 0 => self.check_free(own, actor),
            Phase::Joining if is_refresh => self.check_join(own, actor),
            Phase::Joining => self.check_claim(record, own, knows_last_run, actor),
            _ => self.check_renewal(record, own, actor),
        };
        (self.found, self.written) = (None, Some(Written { record, issued: actor.now, succeeded: None }));
        verdict
    }

    /// Steps 1 and 4.
    fn check_claim(&mut self, new: Record, own: &HostInstance, knows_last_run: bool, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, id) = (Symptom::HostIdClaimedTooEarly, own.host_id);
        let Some(Found { record, has_own_name, read, since, shortest_io_timeout }) = self.found else {
            return actor.misstep(wrong, format_args!("claims host id {id} without having read its record"));
        };
        let io_timeout = record.io_timeout_or(own.io_timeout);
        // sanlock 5 expects no competitor for a free record with its own name (sanlock-5 §7).
        let is_alone = actor.original() == Original::Sanlock5 && has_own_name && record.stamp == 0;
        let wait = if is_alone { 0 } else { actor.times().until_confirmed(shortest_io_timeout, own.io_timeout) };
        self.unconfirmed = (!new.is_compared).then_some(wait);

        let holds = new.owner.1 > record.owner.1;
        require!(actor, holds, wrong, "claims host id {id} with no higher generation than the one that it has read");
        check_stamp(new, own, actor)?;
        let holds =
            new.is_compared || read.is_within(own.io_timeout, actor) || actor.excuses_stall_since(read.clock, wrong);
        require!(actor, holds, wrong, "claims host id {id} after a read that is older than its io_timeout");

        let (silent, needed) = (read.clock.since(since), actor.times().until_claimable(io_timeout, !has_own_name));
        let has_waited = silent >= Span::from_secs(needed);
        let can_expire = record.has_timeout || record.is_marked_dead;
        let may_claim = record.stamp == 0
            || record.is_compared && record.is_marked_dead
            || has_own_name && knows_last_run
            || has_waited && (can_expire || actor.excuses(Excuse::HostIdWithoutTimeout, wrong))
            || has_own_name && actor.excuses(Excuse::RejoinByName, wrong)
            || record.is_compared && actor.excuses(Excuse::ClaimAtOnce, wrong);
        let owner = if has_own_name { "an earlier daemon of its own host" } else { "another host" };
        require!(
            actor,
            may_claim || can_expire,
            wrong,
            "claims host id {id} from {owner}, whose leases have no timeout"
        );
        let silent = silent.micros() / 1_000;
        require!(
            actor,
            may_claim,
            wrong,
            "claims host id {id} from {owner} after it has seen the record unchanged for {silent} ms, and must wait {needed} s"
        );
        Ok(())
    }

    /// Steps 1, 2 and 5, when a join succeeds or refreshes its stamp.
    pub(super) fn check_join(&mut self, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, id) = (Symptom::JoinNotConfirmed, own.host_id);
        let Some(Written { record, issued, succeeded: Some(succeeded) }) = self.written else {
            return actor.misstep(wrong, format_args!("joins as host id {id} although its write has not succeeded"));
        };
        if let Some(needed) = self.unconfirmed.take() {
            let holds =
                succeeded.since(issued) <= super::limit(own.io_timeout) || actor.excuses_stall_since(issued, wrong);
            require!(actor, holds, wrong, "joins as host id {id} although its write took longer than its io_timeout");
            let Some(found) = self.found.filter(|found| found.has_own_name && found.record == record) else {
                return actor
                    .misstep(wrong, format_args!("joins as host id {id} without having read its own record back"));
            };
            let waited = found.read.clock.since(succeeded).micros() / 1_000;
            require!(
                actor,
                waited >= needed * 1_000,
                wrong,
                "confirms its join as host id {id} with a read {waited} ms after its write, and must wait {needed} s"
            );
        }
        let holds = !has_expired(record.stamp, own, actor) || actor.excuses(Excuse::LateJoin, wrong);
        require!(actor, holds, wrong, "joins as host id {id} although its stamp has reached the failure age");
        Ok(())
    }

    /// Step 4 relies on an owner that begins no renewal from its failure age on.
    fn check_renewal(&self, new: Record, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, id) = (Symptom::UnfoundedRenewal, own.host_id);
        let is_own = self.found.is_some_and(|Found { record, has_own_name, .. }| match record.is_marked_dead {
            // A dead mark for an earlier generation may land late (sanlock-5 §5).
            true => record.owner.1 < own.generation,
            false => has_own_name && record.owner == new.owner,
        });
        require!(actor, is_own, wrong, "renews host id {id} without having read its own record since its last write");
        check_stamp(new, own, actor)?;
        let holds = !has_expired(own.last_success.0, own, actor) || actor.excuses(Excuse::ExpiredRenewal, wrong);
        require!(actor, holds, wrong, "writes a renewal of host id {id} at the failure age or later");
        Ok(())
    }

    /// Call this while `own` still has the stamp of the renewal before.
    pub(super) fn check_renewed(&self, stamp: u64, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, id) = (Symptom::UnfoundedRenewal, own.host_id);
        let holds = self.written.is_some_and(|it| it.succeeded.is_some() && it.record.stamp == stamp);
        require!(actor, holds, wrong, "counts a renewal of host id {id} whose write has not succeeded");
        let holds = !has_expired(own.last_success.0, own, actor) || actor.excuses(Excuse::ExpiredRenewal, wrong);
        require!(actor, holds, wrong, "counts a renewal of host id {id} that has ended at the failure age or later");
        Ok(())
    }

    /// Step 6. Others take the leases of a free host id at once, so nothing of this instance may be left.
    fn check_free(&self, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, id) = (Symptom::HostIdFreedWrongly, own.host_id);
        check_no_users(own, actor)?;
        // A comparison protects the next owner. I-FMT judges what it expects.
        if !self.written.is_some_and(|it| it.record.is_compared) {
            let last = self.written.filter(|written| match self.found {
                Some(found) => found.has_own_name && found.record.owner == written.record.owner,
                None => written.succeeded.is_some() && self.unconfirmed.is_none_or(|_| !actor.is_hardened()),
            });
            let Some(last) = last else {
                return actor
                    .misstep(wrong, format_args!("frees host id {id} without knowing that the record is its own"));
            };
            let holds = !has_expired(last.record.stamp, own, actor) || actor.excuses(Excuse::LateFree, wrong);
            require!(actor, holds, wrong, "frees host id {id} at the failure age or later");
        }
        let (setup, under_way) = (actor.facts.setup, &actor.ledger.host(actor.host).under_way);
        let mut writes = under_way.iter().filter(|io| !matches!(io.task, Task::Lockspace(_)) && io.issued >= own.began);
        let is_writing = writes.any(|io| {
            let resource = io.writes.and_then(|(disk, offset)| setup.resource_at(disk, offset));
            resource.is_some_and(|it| setup.resource(it).lockspace == own.lockspace)
        });
        let holds = !is_writing || actor.excuses(Excuse::FreeUnderWrites, wrong);
        require!(actor, holds, wrong, "frees host id {id} while one of its writes to a lease is in flight");
        Ok(())
    }
}

/// Others count a host's time from its record, so that must state no later stamp and no other io_timeout than it has.
fn check_stamp(new: Record, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
    let (wrong, id, stamp, now) = (Symptom::UnfoundedRenewal, own.host_id, new.stamp, actor.now.second().0);
    let holds = stamp <= now && (stamp > own.last_success.0 || stamp == now);
    require!(actor, holds, wrong, "writes the stamp {stamp} in host id {id} when its clock shows {now}");
    // sanlock writes only the lowest byte (delta-lease §2).
    let (stated, real) = (new.io_timeout_or(0), own.io_timeout);
    require!(
        actor,
        stated == real & 0xff,
        wrong,
        "states an io_timeout of {stated} s in host id {id}, and has {real} s"
    );
    Ok(())
}

fn has_expired(stamp: u64, own: &HostInstance, actor: &Actor<'_>) -> bool {
    own.format.has_timeout() && actor.now.second().0 >= stamp.saturating_add(actor.times().until_failed(own.io_timeout))
}

/// Checks that no program uses a lease of an instance that ends.
pub(super) fn check_no_users(own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
    let Some(hold) = actor.users(own).next() else { return Ok(()) };
    let (process, name) = (hold.process.0, actor.facts.resource_name(hold.resource));
    actor.misstep(Symptom::HostIdFreedWrongly, format_args!("ends its lockspace while process {process} uses {name}"))
}

/// Checks that a renewal has waited for its I/O as long as it must (delta-lease §3).
pub(super) fn check_time_out(io: &Issued, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
    let (what, needed) = match io.is_write {
        true if !own.format.is_caw() => ("write", actor.times().until_failed(own.io_timeout)),
        true => ("write", own.io_timeout),
        false => ("read", own.io_timeout),
    };
    let waited = actor.now.since(io.clock).micros() / 1_000;
    let holds = waited + 1 >= needed * 1_000;
    require!(
        actor,
        holds,
        Symptom::IoGivenUpEarly,
        "gives up the {what} of a renewal after {waited} ms, and must wait {needed} s"
    );
    Ok(())
}

/// Checks that a dead mark hits only the generation that was read. 5.1.1 promises less (sanlock-5 §5).
pub(super) fn check_dead_mark(new: Record, read: Option<Record>, actor: &mut Actor<'_>) -> Verdict {
    let (id, generation) = new.owner;
    let holds = read.is_some_and(|read| match actor.is_hardened() {
        true => read.owner == new.owner && read.stamp != 0,
        false => read.owner.1 <= generation,
    });
    require!(
        actor,
        holds,
        Symptom::WrongDeadMark,
        "marks generation {generation} of host id {id} dead, and has read a free record or another generation"
    );
    Ok(())
}
