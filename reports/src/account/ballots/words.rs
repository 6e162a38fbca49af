//! Tells a failure of the ballots: as a paragraph, and as steps.

use super::failure::{Failure, Flaw, Loss};
use super::log::{Candidate, Content, Moment, Record, Sector, Write};
use crate::account::facts::{Fact, Kind};
use crate::account::{Names, Phrase, SECOND, Subject};
use lease_core::api::TakeoverReason;
use lease_core::numbers::{HostId, Lver};
use model::history::Symptom;
use model::setup::Host;
use text::number::length;

/// Why it matters that a version was decided or granted wrongly, although no two hosts have used the lease yet.
const HARM: &str = "Two hosts could then own the lease at once.";

/// Words for a violation that is no split brain yet.
pub(in crate::account) struct WrongVersion {
    /// Without a full stop.
    pub(in crate::account) headline: String,
    /// What has happened, as a sentence without its first word "version".
    pub(in crate::account) event: String,
    pub(in crate::account) harm: &'static str,
}

impl Failure<'_> {
    pub(super) fn names(&self) -> Names<'_> {
        Names(self.setup)
    }

    /// Returns the host that has a host id in the lockspace of the lease.
    pub(super) fn host_with(&self, id: HostId) -> Option<Host> {
        self.log.ids.iter().find(|(_, other)| **other == id).map(|(host, _)| *host)
    }

    pub(super) fn name_of(&self, id: HostId) -> Phrase {
        self.host_with(id).map_or_else(|| Phrase::named("host id ", &id.to_string()), |host| self.names().host(host))
    }

    /// Whether the flaw is about two generations of one host, and this is the earlier one.
    fn is_earlier_generation(&self, candidate: Candidate) -> bool {
        match self.flaw {
            Flaw::TwoWinners(_, [one, two]) => {
                one.id == two.id && one.id == candidate.id && candidate.generation < one.generation.max(two.generation)
            }
            Flaw::EarlierGeneration(_, earlier) => candidate == earlier,
            _ => false,
        }
    }

    /// Returns the host that has left and joined again between its ballots, so that the steps must say why.
    pub(in crate::account) fn rejoined_host(&self) -> Option<Host> {
        let mut winners = self.commits.iter().filter_map(|write| write.commit());
        self.host_with(winners.find(|(_, winner)| self.is_earlier_generation(*winner))?.1.id)
    }

    /// Tells the vote that a host has cast before it rejoined, and has then taken for a new win.
    fn old_vote_step(&self) -> Option<Fact> {
        let Flaw::EarlierGeneration(host, old) = self.flaw else { return None };
        let (version, _) = self.commits.iter().filter_map(|write| write.commit()).find(|(_, winner)| *winner == old)?;
        let is_old_vote =
            |write: &&Write| write.content.vote().is_some_and(|it| (it.version, it.candidate) == (version, old));
        let vote = self.log.writes.iter().find(is_old_vote).filter(|write| write.host == host)?;
        let text = format!("{:#} voted for itself as the owner of version {version}", self.names().host(host));
        Some(self.step(Kind::Ballot(version.0), host, vote.issued, text, &[]))
    }

    /// Names a candidate in a sentence about `voter`.
    fn candidate_words(&self, candidate: Candidate, voter: HostId) -> String {
        let name = if candidate.id == voter { "itself".to_owned() } else { self.name_of(candidate.id).to_string() };
        if self.is_earlier_generation(candidate) { format!("{name} (in its old generation)") } else { name }
    }

    fn winners_words(&self, winners: [Candidate; 2]) -> String {
        let [one, two] = winners.map(|winner| self.name_of(winner.id));
        if one == two { format!("the old and the new generation of {one}") } else { format!("{one} and {two}") }
    }

    /// Says what has gone wrong in the ballot.
    pub(super) fn flaw_sentences(&self) -> String {
        let has_lost_vote = self.losses.iter().any(|(_, loss)| matches!(loss, Loss::Vote(_)));
        match self.flaw {
            Flaw::TwoWinners(version, winners) if has_lost_vote => {
                format!("A vote was erased, so version {version} had two winners: {}.", self.winners_words(winners))
            }
            Flaw::TwoWinners(version, winners) => {
                format!("Version {version} had two winners: {}.", self.winners_words(winners))
            }
            Flaw::FalseRelease(host) => {
                format!("An old write made it look as if {} had released the lease.", self.names().host(host))
            }
            Flaw::LostMark(host) => format!(
                "A host that shares the lease sets a mark in its own sector. Here the mark of {} was erased.",
                self.names().host(host)
            ),
            Flaw::OldRecord => "A late write restored a stale leader record, and a host trusted it.".to_owned(),
            Flaw::EarlierGeneration(host, _) => format!(
                "A host that rejoins counts as a new one. Here {} had to adopt its old vote, and mistook that win \
                 for its own. To the other hosts, that owner is gone and the lease is free.",
                self.names().host(host)
            ),
            Flaw::Blockade => "A late write left stale data on the disk, which blocked every later ballot.".to_owned(),
            Flaw::OldVersion => "A host ran a ballot for a version that was already over.".to_owned(),
        }
    }

    /// Returns the words for a wrong decision or grant of a version. `None` for other symptoms.
    pub(in crate::account) fn wrong_version(&self, symptom: Symptom) -> Option<WrongVersion> {
        let lease = self.names().lease(self.lease);
        let (version, happened) = match (symptom, self.flaw, self.first.zip(self.second)) {
            (Symptom::CommittedTwice, Flaw::TwoWinners(version, winners), _) => {
                (version, format!("had two winners: {}", self.winners_words(winners)))
            }
            (Symptom::OldVersionGranted, _, Some((first, second))) => {
                let host = self.names().host(second.host);
                if first.version == second.version {
                    (second.version, format!("was granted a second time, to {host}"))
                } else {
                    (second.version, format!("was granted to {host}, after version {}", first.version))
                }
            }
            _ => return None,
        };
        let headline = match self.first {
            None => format!("Two ballots chose different owners for {lease}"),
            Some(first) if first.version == version => format!("Version {version} of {lease} was granted twice"),
            Some(_) => format!("Version {version} of {lease} was granted after a later one"),
        };
        Some(WrongVersion { headline, event: format!("{version} of {lease} {happened}"), harm: HARM })
    }

    /// Returns the steps of the ballots and of the losses. `facts` are those of the run, from which the steps take an
    /// earlier grant that is over.
    pub(in crate::account) fn steps(&self, facts: &[Fact]) -> Vec<Fact> {
        let mut steps = Vec::from_iter(self.old_vote_step());
        for commit in &self.commits {
            steps.extend(self.ballot_step(commit));
        }
        for (write, loss) in &self.losses {
            steps.extend(self.loss_step(write, *loss));
        }
        if let (Some(first), Some(second)) = (self.first, self.second) {
            let of_first = |kind| {
                facts.iter().find(|fact| {
                    (fact.kind, fact.host, fact.subject) == (kind, Some(first.host), Some(Subject::Lease(self.lease)))
                        && (first.moment..second.moment).contains(&Moment { at: fact.at, place: fact.place })
                })
            };
            if let (Some(granted), Some(released)) = (of_first(Kind::Granted), of_first(Kind::Released)) {
                steps.extend([granted.clone().with_detail(""), released.clone()]);
            }
        }
        steps
    }

    fn step(&self, kind: Kind, host: Host, moment: Moment, text: String, details: &[String]) -> Fact {
        let fact = Fact::new(kind, text).with_subject(Some(Subject::Lease(self.lease))).with_detail(details.join(" "));
        Fact { at: moment.at, place: moment.place, host: Some(host), ..fact }
    }

    /// Tells the ballot that has ended with `commit`.
    fn ballot_step(&self, commit: &Write) -> Option<Fact> {
        let (version, winner) = commit.commit()?;
        let (voter, host) = (self.id_of(commit.host)?, self.names().host(commit.host));
        let whom = self.candidate_words(winner, voter);
        let text = if winner.id == voter {
            format!("{host:#} voted for {whom} as the owner of version {version}, and won")
        } else {
            format!("{host:#} ran a ballot that chose {whom} as the owner of version {version}")
        };
        let mut details = Vec::new();
        if self.misled == Some(commit) {
            if self.commits.iter().any(|earlier| earlier.host == commit.host && earlier.issued < commit.issued) {
                details.push("It was retrying the acquisition.".to_owned());
            }
            details.extend(self.reason_sentence(commit, version));
        }
        details.extend(self.found_sentence(commit, voter, version, winner));
        let is_violation = self.flaw != Flaw::Blockade && self.second.is_none() && self.commits.last() == Some(&commit);
        if !is_violation {
            details.extend(self.commit_sentence(commit).map(str::to_owned));
        }
        Some(self.step(Kind::Won(version.0), commit.host, commit.issued, text, &details))
    }

    /// Says why the owner record did not show the result of a ballot. `None`: it did, or a step about the write's fault
    /// says why not.
    fn commit_sentence(&self, commit: &Write) -> Option<&'static str> {
        let is_overtaken = self.losses.iter().any(|(write, _)| *write == commit && write.is_overtaken());
        if commit.fate.is_copy || commit.fate.failed.is_some() && !is_overtaken {
            None
        } else if commit.landed().is_none() && commit.fate.ended.is_some() {
            Some("Its write of the result to the leader record never landed.")
        } else if commit.landed().is_none() || is_overtaken {
            Some("Its write of the result to the leader record was delayed.")
        } else {
            None
        }
    }

    /// Says why the second owner took the lease for available. `None`: it had a good reason, or it is not known.
    fn reason_sentence(&self, commit: &Write, version: Lver) -> Option<String> {
        let first = self.first?;
        let was_misled =
            self.losses.iter().any(|(write, loss)| *loss == Loss::Record && write.landed() < Some(commit.issued));
        let is_misread = was_misled || first.host != commit.host;
        let read = match commit.reason? {
            TakeoverReason::Released => "that the owner had released the lease",
            TakeoverReason::Mine if is_misread => "in the leader record that the lease was its own",
            TakeoverReason::Free if is_misread => "in the leader record that the lease was free",
            _ => return None,
        };
        let again =
            if first.version == version && was_misled { ", and so contended for this version again" } else { "" };
        let is_early = commit.reason == Some(TakeoverReason::Free) && first.version == version && !was_misled;
        if is_early {
            let owner = self.names().host(first.host);
            return Some(format!(
                "It had read the leader record before {owner}'s win was recorded there, so it saw a free lease."
            ));
        }
        Some(format!("It had read {read}{again}."))
    }

    /// Says which votes of other hosts were on the disk when `voter` cast the vote that `commit` records. `None`: that
    /// explains nothing.
    fn found_sentence(&self, commit: &Write, voter: HostId, version: Lver, winner: Candidate) -> Option<String> {
        let mut own_writes = self.log.writes.iter().rev().filter(|write| {
            write.host == commit.host && write.sector == Sector::Block(voter) && write.issued < commit.issued
        });
        // The last write is the vote. When the write before it had landed, the host read all blocks.
        let (cast, begun) = (own_writes.next()?.issued, own_writes.next()?.landed()?);
        let mut others = self.log.votes_at(version, cast);
        others.retain(|(id, ..)| *id != voter);
        if let Some((id, ..)) = others.iter().find(|(_, vote, _)| vote.candidate == winner) {
            return Some(format!("Paxos required that, because {} had cast the same vote.", self.name_of(*id)));
        }
        let Flaw::TwoWinners(spoilt, [_, later]) = self.flaw else { return None };
        if (version, winner) != (spoilt, later) {
            return None;
        }
        if others.is_empty() {
            return Some("It had found no other vote on the disk.".to_owned());
        }
        let (id, vote, _) = others.into_iter().find(|(.., stored)| stored.landed < begun)?;
        let whom = self.candidate_words(vote.candidate, id);
        Some(format!("It did not adopt the vote of {} for {whom}, which was on the disk.", self.name_of(id)))
    }

    /// Tells what a write has destroyed.
    fn loss_step(&self, write: &Write, loss: Loss) -> Option<Fact> {
        let landed = write.landed()?;
        let (text, details) = match write.sector {
            Sector::Record => self.record_sentences(write)?,
            Sector::Block(id) => self.block_sentences(write, id, loss)?,
        };
        Some(self.step(Kind::LateIo, write.host, landed, text, &details))
    }

    /// Returns the beginning of a sentence about a write that has landed on a later one.
    fn late_words(&self, write: &Write) -> Option<String> {
        let (host, age) = (self.names().host(write.host), write.landed()?.at.micros_since(write.issued.at));
        let when = if age < SECOND { "only now".to_owned() } else { format!("{} late", length(age)) };
        let what = if write.fate.is_copy { "A duplicate of an old write" } else { "An old write" };
        Some(format!("{what} by {host} reached the disk {when}"))
    }

    fn record_sentences(&self, write: &Write) -> Option<(String, Vec<String>)> {
        let (old, new) = (write.replaced?.content.record()?, write.content.record()?);
        let says = |record: Record| match record.owner {
            Some(owner) => format!("{} owned version {}", self.name_of(owner.id), record.version),
            None => format!("version {} was released", record.version),
        };
        let text = if write.is_overtaken() {
            format!("{}, and overwrote the leader record", self.late_words(write)?)
        } else {
            format!("{:#} had fallen behind, and overwrote the leader record", self.names().host(write.host))
        };
        Some((text, vec![format!("The record had said that {}. Now it said that {}.", says(old), says(new))]))
    }

    fn block_sentences(&self, write: &Write, id: HostId, loss: Loss) -> Option<(String, Vec<String>)> {
        let (host, owner) = (self.names().host(write.host), self.name_of(id));
        let is_own = self.id_of(write.host) == Some(id);
        let lost = match loss {
            // An overtaken write is the subject of its sentence, so "its" would mislead.
            Loss::Vote(vote) if vote.candidate.id == id && write.is_overtaken() => format!("{owner}'s vote"),
            Loss::Vote(vote) if is_own && !write.is_overtaken() => {
                format!("its vote for {}", self.candidate_words(vote.candidate, id))
            }
            Loss::Vote(vote) => format!("the vote of {owner} for {}", self.candidate_words(vote.candidate, id)),
            Loss::Mark => format!("the mark by which {owner} shared the lease"),
            Loss::Claim | Loss::Record => format!("what {owner} had written before"),
        };
        let new = write.stored?.content;
        let mut details = Vec::new();
        let text = if new == Content::Damaged {
            let how = if write.fate.is_corrupted { "with a flipped bit" } else { "only in part" };
            format!("A write by {host} reached the disk {how}, and destroyed {lost}")
        } else if write.is_overtaken() {
            details.extend(self.timeout_sentence(write));
            format!("{}, and erased {lost}", self.late_words(write)?)
        } else if !is_own {
            format!("{host:#} wrote into the sector of {owner}, and erased {lost}")
        } else if write.is_of_earlier_version() {
            format!("{host:#} retried an earlier write, and erased {lost}")
        } else if new.block()?.released() {
            details.extend(self.unfinished_commit_sentence(write).map(str::to_owned));
            format!("{host:#} gave up, and erased {lost}")
        } else {
            details.push("Disk Paxos requires a host to keep its vote.".to_owned());
            format!("{host:#} began another ballot, and erased {lost}")
        };
        if self.flaw == Flaw::FalseRelease(write.host) {
            details.push(format!("The sector now said that {owner} had released the lease."));
        }
        Some((text, details))
    }

    /// `None`: the write has landed within its host's io_timeout, or its completion or its daemon's end came first.
    fn timeout_sentence(&self, write: &Write) -> Option<String> {
        let memberships = &self.setup.hosts[usize::from(write.host.0)].memberships;
        let timeout = u64::from(memberships.iter().map(|member| member.io_timeout).max()?) * SECOND;
        let is_late = write.landed()?.at.micros_since(write.issued.at) + SECOND > timeout;
        (is_late && !write.fate.is_ghost).then(|| "sanlock had waited only io_timeout for it.".to_owned())
    }

    /// Says what had become of the last told commit of a host when the host issued `write`. `None`: it had landed or
    /// vanished without an error.
    fn unfinished_commit_sentence(&self, write: &Write) -> Option<&'static str> {
        let commit = self.commits.iter().rfind(|commit| commit.host == write.host && commit.issued < write.issued)?;
        let has_failed = commit.fate.failed.is_some_and(|failed| failed < write.issued);
        match (has_failed, commit.is_in_flight_at(write.issued) && !commit.fate.is_copy) {
            (true, true) => Some("Its write to the leader record had failed, but could still land."),
            (true, false) if commit.asked == write.asked => Some("Its write to the leader record had failed."),
            (false, true) => {
                Some("sanlock had stopped waiting for its write to the leader record, which was still in flight.")
            }
            _ => None,
        }
    }
}
