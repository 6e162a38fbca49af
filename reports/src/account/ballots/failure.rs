//! Decides whether a violation comes from a ballot, and which writes explain it.
//!
//! A lost vote or a late write alone is no reason: sanlock has many that do no harm. So each [`Flaw`] demands that the
//! disk has misled the very ballot that led to the violation.

use super::log::{BallotLog, Candidate, Content, Grant, LeaseLog, Moment, Sector, Vote, Write};
use crate::account::{Place, Subject};
use lease_core::api::{Mode, TakeoverReason};
use lease_core::numbers::{HostId, Lver};
use model::history::{Symptom, Violation};
use model::setup::{Host, ResourceIx, Setup};
use std::collections::BTreeSet;

/// The most lost votes, and the most late writes to the owner record, that become steps. The last ones are taken.
const LOSSES_MAX: usize = 3;

/// The way in which the ballots have failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Flaw {
    /// Two ballots for this version have chosen these different owners, in this order.
    TwoWinners(Lver, [Candidate; 2]),
    /// The block of this host said that it had released the lease, which it used.
    FalseRelease(Host),
    /// The block of this host no longer said that it shared the lease.
    LostMark(Host),
    /// A late write has brought an older owner record back.
    OldRecord,
    /// This host has taken the win of its earlier generation, this candidate, for its own.
    EarlierGeneration(Host, Candidate),
    /// A ballot was held for a version that was over, and no write explains why.
    OldVersion,
    /// A late write has left an outdated record or block, which no ballot gets past.
    Blockade,
}

/// What a write has destroyed when it landed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Loss {
    Vote(Vote),
    /// The mark of a sharer.
    Mark,
    /// The block had no vote to lose, but now says RELEASED.
    Claim,
    Record,
}

/// The failure of the ballots for one lease.
#[derive(Clone, Debug)]
pub(in crate::account) struct Failure<'a> {
    pub(super) setup: &'a Setup,
    pub(super) lease: ResourceIx,
    pub(super) log: &'a LeaseLog,
    pub(super) flaw: Flaw,
    /// The commits that matter, in the order in which they were issued.
    pub(super) commits: Vec<&'a Write>,
    pub(super) losses: Vec<(&'a Write, Loss)>,
    /// The grant that the violation conflicts with. `None`: it conflicts with no grant.
    pub(super) first: Option<Grant>,
    /// The grant that is the violation, or has led to it. `None`: the violation is a commit.
    pub(super) second: Option<Grant>,
    /// The commit of the host that the disk has misled. `None`: it is not known, or has led to no grant.
    pub(super) misled: Option<&'a Write>,
}

impl<'a> Failure<'a> {
    /// Finds the failure that has led to a violation. `None`: no ballot is at fault, or the log does not show how.
    pub(in crate::account) fn of(violation: &Violation, setup: &'a Setup, log: &'a BallotLog) -> Option<Failure<'a>> {
        let Subject::Lease(lease) = violation.subject? else { return None };
        let log = log.of(lease)?;
        let (first, second) = conflicting_grants(violation, log)?;
        let (flaw, commits, losses) = (Flaw::OldRecord, Vec::new(), Vec::new());
        let mut failure = Failure { setup, lease, log, flaw, commits, losses, first, second, misled: None };
        if failure.has_host_id_twice() {
            return None;
        }
        failure.misled = second.and_then(|grant| failure.commit_for(grant));
        match violation.symptom {
            Symptom::LeaseStaysBlocked => failure.find_blockade(Moment { at: violation.at, place: Place::LAST })?,
            symptom => failure.find_flaw(symptom)?,
        }
        failure.choose_commits();
        Some(failure)
    }

    /// Returns the host id of a host. `None`: it has begun no ballot for the lease.
    pub(super) fn id_of(&self, host: Host) -> Option<HostId> {
        self.log.ids.get(&host).copied()
    }

    /// Whether two hosts have one host id. They share a block, so no ballot could have kept them apart.
    fn has_host_id_twice(&self) -> bool {
        self.log.ids.values().collect::<BTreeSet<_>>().len() < self.log.ids.len()
    }

    /// Returns the lowest and the highest version that the violation is about.
    fn versions(&self) -> Option<(Lver, Lver)> {
        let Some(second) = self.second else {
            let (version, _) = self.log.writes.iter().rev().find_map(Write::commit)?;
            return Some((version, version));
        };
        let first = self.first.unwrap_or(second);
        Some((first.version.min(second.version), first.version.max(second.version)))
    }

    /// Returns the commit that has led to a grant: that of the host itself, or else one that names it.
    fn commit_for(&self, grant: Grant) -> Option<&'a Write> {
        let id = self.id_of(grant.host)?;
        let fitting = self.log.writes.iter().filter(|write| {
            let is_for_grant = |(version, winner): (Lver, Candidate)| (version, winner.id) == (grant.version, id);
            write.issued < grant.moment && write.commit().is_some_and(is_for_grant)
        });
        fitting.max_by_key(|write| (write.host == grant.host, write.issued))
    }

    /// Sets the flaw and its losses. Returns `None` if the ballots show no flaw.
    fn find_flaw(&mut self, symptom: Symptom) -> Option<()> {
        let (lowest, highest) = self.versions()?;
        let old_records = self.old_records(lowest);
        if let Some((version, winners)) = self.two_winners(lowest, highest) {
            self.flaw = Flaw::TwoWinners(version, winners);
            self.losses = self.lost_votes(version, winners);
        } else if let Some((host, write)) = self.lost_mark() {
            self.flaw = Flaw::LostMark(host);
            self.losses.push((write, Loss::Mark));
        } else if let Some((write, misled)) = self.false_release() {
            (self.flaw, self.misled) = (Flaw::FalseRelease(write.host), Some(misled));
            self.losses.push((write, lost_vote(write).map_or(Loss::Claim, Loss::Vote)));
        } else if let Some((host, winner)) = self.earlier_generation() {
            self.flaw = Flaw::EarlierGeneration(host, winner);
        } else if old_records.is_empty() {
            if symptom != Symptom::OldVersionGranted || self.misled.is_none() {
                return None;
            }
            self.flaw = Flaw::OldVersion;
        } else {
            // A host that takes the owner for gone takes the lease whatever the record says.
            let reason = self.misled.and_then(|commit| commit.reason);
            if symptom == Symptom::TwoOwnersOnTwoHosts && reason.is_some_and(takes_owner_for_gone) {
                return None;
            }
        }
        self.losses.extend(old_records);
        // The record that the second owner has believed may be late, although it has raised the version.
        let believed = self.misled.and_then(|commit| self.late_write_in(Sector::Record, commit.issued));
        let is_new = |write: &&Write| {
            self.losses.iter().all(|(known, _)| known != write)
                && write.replaced.and_then(|old| old.content.record()).map(|old| old.version)
                    < write.content.record().map(|new| new.version)
        };
        self.losses.extend(believed.filter(is_new).map(|write| (write, Loss::Record)));
        Some(())
    }

    /// Returns the write whose bytes a sector had at a moment, if that has landed on a later one.
    fn late_write_in(&self, sector: Sector, moment: Moment) -> Option<&'a Write> {
        let stored = self.log.stored_at(sector, moment)?;
        self.log.writes.iter().find(|write| write.issued == stored.issued && write.is_overtaken())
    }

    /// Sets the late writes that have left the record of a blocked lease, and the block of the owner that it names.
    /// Returns `None` if there are none.
    fn find_blockade(&mut self, end: Moment) -> Option<()> {
        let owner = self.log.stored_at(Sector::Record, end)?.content.record()?.owner;
        let block = owner.map(|owner| (Sector::Block(owner.id), Loss::Claim));
        for (sector, loss) in [(Sector::Record, Loss::Record)].into_iter().chain(block) {
            let late = self.late_write_in(sector, end).filter(|write| write.has_changed_meaning());
            self.losses.extend(late.map(|write| (write, loss)));
        }
        self.flaw = Flaw::Blockade;
        self.losses.first().map(drop)
    }

    /// Returns the highest version within these bounds for which two commits name different owners, and those owners.
    fn two_winners(&self, lowest: Lver, highest: Lver) -> Option<(Lver, [Candidate; 2])> {
        let commits = self.log.writes.iter().filter_map(Write::commit);
        let within = commits.filter(|(version, _)| (lowest..=highest).contains(version)).collect::<Vec<_>>();
        within.iter().rev().find_map(|&(version, later)| {
            let (_, earlier) = within.iter().find(|(other, _)| *other == version)?;
            if *earlier == later { None } else { Some((version, [*earlier, later])) }
        })
    }

    /// Returns the writes that have erased a vote for one winner before the other one had won.
    fn lost_votes(&self, version: Lver, winners: [Candidate; 2]) -> Vec<(&'a Write, Loss)> {
        let has_won_after = |winner: Candidate, moment: Option<Moment>| {
            self.log.writes.iter().any(|write| write.commit() == Some((version, winner)) && Some(write.issued) > moment)
        };
        let mut losses = Vec::<(&Write, Loss)>::new();
        for write in &self.log.writes {
            let Some(vote) = lost_vote(write).filter(|vote| vote.version == version) else { continue };
            let Some(index) = winners.iter().position(|winner| *winner == vote.candidate) else { continue };
            if has_won_after(winners[1 - index], write.landed()) {
                // A host can vote again after a loss. Only the last loss in each block has lasted.
                losses.retain(|(other, _)| other.sector != write.sector || other.landed() > write.landed());
                losses.push((write, Loss::Vote(vote)));
            }
        }
        last_landed(losses)
    }

    /// Returns the sharer whose mark was gone at the second grant, with the write that has removed the mark.
    fn lost_mark(&self) -> Option<(Host, &'a Write)> {
        let second = self.second?;
        let sharer = Some(self.first.unwrap_or(second)).filter(|grant| grant.mode == Mode::Shared)?;
        let block = Sector::Block(self.id_of(sharer.host)?);
        if self.log.stored_at(block, second.moment)?.content.has_mark() {
            return None;
        }
        let removals = self.log.writes.iter().filter(|write| {
            write.sector == block
                && write.landed() < Some(second.moment)
                && write.replaced.is_some_and(|old| old.content.has_mark())
        });
        let last = removals.max_by_key(|write| write.landed())?;
        // A host that removes its own mark in good order has released the lease: no ballot is to blame for that.
        let is_outdated = last.is_overtaken() || last.is_of_earlier_version();
        let is_release = last.host == sharer.host && !is_outdated && last.stored?.content != Content::Damaged;
        if is_release { None } else { Some((sharer.host, last)) }
    }

    /// Returns the write of a RELEASED that is older than the grant of its host, with the commit of the host that has
    /// believed it. That host may have got its later version first.
    fn false_release(&self) -> Option<(&'a Write, &'a Write)> {
        let mut grants = [self.first?, self.second?];
        grants.sort_by_key(|grant| grant.version);
        let [owner, taker] = grants;
        let commit = self.commit_for(taker).filter(|commit| commit.reason == Some(TakeoverReason::Released))?;
        let stored = self.log.stored_at(Sector::Block(self.id_of(owner.host)?), commit.issued)?;
        let write = self.log.writes.iter().find(|write| write.issued == stored.issued)?;
        let is_false =
            owner.version < taker.version && write.content.block()?.released() && write.issued < owner.moment;
        if is_false { Some((write, commit)) } else { None }
    }

    /// Returns the host of a grant if it has committed an earlier generation of itself, with that generation. The first
    /// grant counts if the second host has taken its owner for gone for that reason.
    fn earlier_generation(&self) -> Option<(Host, Candidate)> {
        let misled = self.misled?;
        let first = self.first.filter(|_| misled.reason == Some(TakeoverReason::OwnerRejoined));
        [misled].into_iter().chain(first.and_then(|grant| self.commit_for(grant))).find_map(|commit| {
            let (writer, (_, winner)) = (commit.content.record()?.writer, commit.commit()?);
            (winner.id == writer.id && winner.generation < writer.generation).then_some((commit.host, winner))
        })
    }

    /// Returns the late writes that have replaced an owner record of version `lowest` or later by an outdated one.
    fn old_records(&self, lowest: Lver) -> Vec<(&'a Write, Loss)> {
        let mut losses = Vec::new();
        for write in &self.log.writes {
            if let (Some(new), Some(old)) =
                (write.content.record(), write.replaced.and_then(|old| old.content.record()))
                && old.version >= lowest
                && (new.version < old.version || new.version == old.version && write.is_overtaken())
                && (new.version, new.owner) != (old.version, old.owner)
            {
                losses.push((write, Loss::Record));
            }
        }
        last_landed(losses)
    }

    /// Chooses the commits that a reader needs: the first one for each winner, those of the grants, and the late ones.
    fn choose_commits(&mut self) {
        let mut commits = Vec::new();
        if let Flaw::TwoWinners(version, winners) = self.flaw {
            for winner in winners {
                commits.extend(self.log.writes.iter().find(|write| write.commit() == Some((version, winner))));
            }
        }
        for grant in [self.first, self.second].into_iter().flatten() {
            commits.extend(self.commit_for(grant));
        }
        for (write, _) in &self.losses {
            if write.commit().is_some() {
                commits.push(*write);
            }
        }
        commits.sort_by_key(|write| write.issued);
        commits.dedup_by_key(|write| write.issued);
        self.commits = commits;
    }
}

/// Returns the earlier and the later grant of a violation, as [`Failure`] has them. `None`: no ballot can cause this
/// symptom, or the log lacks a grant.
fn conflicting_grants(violation: &Violation, log: &LeaseLog) -> Option<(Option<Grant>, Option<Grant>)> {
    let newest_first = || log.grants.iter().rev().copied();
    match violation.symptom {
        Symptom::CommittedTwice | Symptom::LeaseStaysBlocked => Some((None, None)),
        Symptom::OwnerNotOnDisk => Some((None, Some(newest_first().next()?))),
        Symptom::OldVersionGranted => {
            let second = newest_first().next()?;
            let earlier = newest_first().skip(1).filter(|grant| grant.version >= second.version);
            Some((Some(earlier.min_by_key(|grant| grant.version)?), Some(second)))
        }
        Symptom::TwoOwnersOnTwoHosts => {
            let second = newest_first().find(|grant| violation.hosts.contains(&grant.host))?;
            let first =
                newest_first().find(|grant| violation.hosts.contains(&grant.host) && grant.host != second.host)?;
            Some((Some(first), Some(second)))
        }
        _ => None,
    }
}

/// Returns the vote that a write has erased. A block may move on to a later version, and a vote may yield to that of a
/// later ballot.
fn lost_vote(write: &Write) -> Option<Vote> {
    let (vote, new) = (write.replaced?.content.vote()?, write.stored?.content);
    let is_lost = match (new.block(), new.vote()) {
        (None, _) => true,
        (Some(block), _) if block.lver != vote.version => block.lver < vote.version,
        (Some(_), None) => true,
        (Some(_), Some(new)) => new.ballot < vote.ballot && new.candidate != vote.candidate,
    };
    if is_lost { Some(vote) } else { None }
}

fn takes_owner_for_gone(reason: TakeoverReason) -> bool {
    match reason {
        TakeoverReason::Free | TakeoverReason::Mine | TakeoverReason::Released | TakeoverReason::LeaderRegressed => {
            false
        }
        TakeoverReason::MyEarlierLife
        | TakeoverReason::OwnerLeft
        | TakeoverReason::OwnerRejoined
        | TakeoverReason::OwnerDead => true,
    }
}

/// Keeps the [`LOSSES_MAX`] losses that have happened last.
fn last_landed(mut losses: Vec<(&Write, Loss)>) -> Vec<(&Write, Loss)> {
    losses.sort_by_key(|(write, _)| write.landed());
    losses.split_off(losses.len().saturating_sub(LOSSES_MAX))
}
