//! Follows the data of a failed ballot back to its faults: from the bytes that a host believed, to the write that left
//! them, and to what happened to that write and to the request that issued it.

use super::failure::{Failure, Loss};
use super::log::{Sector, Write};
use crate::account::facts::{Fact, Kind, Role};
use crate::account::observer::RunRecord;
use crate::account::{OddIo, Oddity, SECOND, State};
use model::Instant;

/// Returns when the outage or the stall of a fault has ended, or else the moment of the fault.
fn end_of(fault: &Fact, record: &RunRecord) -> Instant {
    let own = record.spans.iter().filter(|span| (Some(span.host), span.from) == (fault.host, fault.at));
    let lasting = own.filter(|span| matches!(span.state, State::NoStorage | State::Stalled));
    lasting.map(|span| span.to).max().unwrap_or(fault.at)
}

impl Failure<'_> {
    /// Returns the writes that the steps tell.
    fn told_writes(&self) -> impl Iterator<Item = &Write> {
        self.losses.iter().map(|(write, _)| *write).chain(self.commits.iter().copied())
    }

    /// Returns a step for each odd I/O on the way, unless another step says all about it.
    pub(in crate::account) fn odd_io_steps(&self, record: &RunRecord, until: Instant) -> Vec<Fact> {
        let of_lease = record.odd_ios.iter().filter(|io| io.lease == Some(self.lease) && io.from() <= until);
        let mut on_way = Vec::<&OddIo>::new();
        for write in self.told_writes() {
            let of_request = of_lease.clone().filter(|io| io.host == write.host && io.issued >= write.asked);
            let own = of_request.clone().find(|io| io.issued == write.issued);
            let is_told_as_late = write.is_overtaken() || write.landed().is_none();
            // A tear does no harm if the part with the record lands in time.
            let is_affected = is_told_as_late
                || write.stored.is_some_and(|stored| {
                    stored.content != write.content || stored.landed.at.micros_since(write.issued.at) >= SECOND
                });
            on_way.extend(own.filter(|io| match io.oddity() {
                Oddity::Torn => is_affected,
                Oddity::Late => !is_told_as_late,
                Oddity::Failed | Oddity::Misdirected | Oddity::Corrupted => true,
            }));
            on_way.extend(self.first_failed_renewal(write, record));
            // A host gives up, or falls behind, because of an earlier I/O. A write that is itself late needs no such reason.
            let is_loss = self.losses.iter().any(|(other, loss)| *other == write && *loss != Loss::Record);
            if !(is_loss && write.is_overtaken()) {
                on_way.extend(of_request.rev().find(|io| io.issued < write.issued && io.has_held_up_its_host()));
            }
        }
        on_way.sort_by_key(|io| io.issued);
        on_way.dedup();
        on_way.into_iter().map(|io| io.step(self.names(), self.purpose(io))).collect()
    }

    /// Returns the I/O with which the host fell silent whose mark `write` erases. `None`: a fault of a host explains that.
    fn first_failed_renewal<'a>(&self, write: &Write, record: &'a RunRecord) -> Option<&'a OddIo> {
        let (from, to) =
            write.silence.filter(|_| !record.facts.iter().any(|it| self.has_made_look_dead(it, write, record)))?;
        let is_of_sharer =
            |io: &&OddIo| self.id_of(io.host).map(Sector::Block) == Some(write.sector) && io.lease.is_none();
        let mut failed = record.odd_ios.iter().filter(is_of_sharer).filter(|io| (from..to).contains(&io.from()));
        // One failure alone makes no host look dead.
        failed.next().filter(|_| failed.next().is_some())
    }

    /// Names a write by what it says. `None`: the I/O is a read.
    fn purpose(&self, io: &OddIo) -> Option<String> {
        let write = self.log.writes.iter().find(|write| write.issued == io.issued)?;
        let kind = match (write.content.record(), write.content.block(), write.content.vote()) {
            (Some(record), ..) if record.owner.is_some() => {
                format!("commit write (version {})", record.version)
            }
            (Some(record), ..) => format!("release write (version {})", record.version),
            (_, Some(block), Some(vote)) if block.released() => format!("release write (version {})", vote.version),
            (_, Some(block), None) if block.released() => "write to withdraw from a ballot".to_owned(),
            (.., Some(vote)) => format!("vote write (version {})", vote.version),
            (_, block, None) => format!("prepare write (version {})", block?.lver),
        };
        Some(format!("{:#}'s {kind}", self.names().host(io.host)))
    }

    /// Whether a fault has hit none of the told writes: not while its request ran, not while it was in flight, and not
    /// before a rejoin that matters. A fault is no bystander either if it has made a sharer look dead.
    pub(in crate::account) fn is_bystander(&self, fact: &Fact, record: &RunRecord) -> bool {
        let Some(host) = fact.host.filter(|_| fact.role == Role::Fault) else { return false };
        let ended = end_of(fact, record);
        let has_hit = |write: &Write| {
            write.host == host && ended >= write.asked.at && write.landed().is_none_or(|landed| fact.at <= landed.at)
        };
        !self.told_writes().any(|write| has_hit(write) || self.has_made_look_dead(fact, write, record))
            && !self.is_before_rejoin(fact, record)
    }

    /// Whether a fault explains why `write` has erased the mark of another host: it has kept that host from renewing.
    /// If no fault has, the writer has judged wrongly, and its own faults count.
    fn has_made_look_dead(&self, fact: &Fact, write: &Write, record: &RunRecord) -> bool {
        let Some((from, to)) = write.silence else { return false };
        let acts_until = |fact: &Fact, until: Instant| {
            let ended = end_of(fact, record);
            let is_harmless = fact.kind == Kind::MinorFault && ended == fact.at;
            fact.role == Role::Fault && !is_harmless && fact.at < until && ended >= from
        };
        let has_silenced = |fact: &Fact| {
            fact.host.and_then(|host| self.id_of(host)).map(Sector::Block) == Some(write.sector) && acts_until(fact, to)
        };
        has_silenced(fact)
            || fact.host == Some(write.host)
                && acts_until(fact, write.issued.at)
                && !record.facts.iter().any(has_silenced)
    }

    /// Whether a fault may have ended the instance of a host whose vote, mark or lease the steps are about.
    fn is_before_rejoin(&self, fact: &Fact, record: &RunRecord) -> bool {
        let Some(host) = fact.host else { return false };
        let Some(id) = self.id_of(host) else { return false };
        let is_of_host = |write: &&Write| write.sector == Sector::Block(id);
        let last_vote = self.log.writes.iter().filter(is_of_host).rfind(|write| write.issued.at <= fact.at);
        let Some(last_vote) = last_vote else { return false };
        // The block that the host had left must still matter: a told write has replaced it, or has committed its vote.
        let is_used = |write: &Write| {
            let is_replaced = write.replaced.is_some_and(|old| old.issued == last_vote.issued) && !write.is_overtaken();
            let is_committed = write
                .commit()
                .is_some_and(|(version, _)| last_vote.content.vote().is_some_and(|it| it.version == version));
            write.issued.at > fact.at && (is_replaced || is_committed)
        };
        let has_rejoined =
            record.facts.iter().any(|it| (it.kind, it.host) == (Kind::Rejoined, fact.host) && it.at > fact.at);
        has_rejoined && self.told_writes().any(is_used)
    }
}
