//! The order in which a host wins, grants, shares and releases a version of a lease.

use super::ballot::Ballot;
use super::records::{Block, Leader, Owner, Sectors};
use super::sightings::Sightings;
use super::takeover::{Look, check_sharer, check_takeover};
use super::{Actor, Thread, require};
use crate::excuse::Excuse;
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use crate::instant::Instant;
use crate::setup::ResourceIx;
use lease_core::api::{Mode, Task};
use lease_core::format::SectorKind;
use lease_core::numbers::{HostId, Lver};
use lease_core::profile::NumHosts;

/// What one daemon has read and written of one resource.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lease {
    resource: ResourceIx,
    /// The highest version that any host is known to have begun.
    begun: Lver,
    /// The version and the ballot of the host's highest vote.
    voted: (Lver, u64),
    /// The last version that the host has tried to win, until that is granted.
    wanted: Option<Lver>,
    /// The highest version that is known to be committed for the host.
    won: Lver,
    /// The highest version that the host has released or withdrawn from.
    given_up: Lver,
    ballot: Option<Ballot>,
    /// The last write of the host's block, and whether it has succeeded.
    block: (Block, bool),
    /// Whether that write is older than the last compare-and-write that takes the leader.
    is_block_old: bool,
    /// The last write of the leader.
    leader: Option<Leader>,
    /// The thread that must still read who shares the lease, after its compare-and-write.
    must_read_sharers: Option<Task>,
    sharers: Vec<Owner>,
    /// When `sharers` were read, and the [`Look::table_as_of`] of that time.
    sharers_found: (Instant, Option<Instant>),
}

impl Lease {
    pub(super) fn new(resource: ResourceIx) -> Lease {
        Lease { resource, ..Lease::default() }
    }

    pub(super) fn resource(&self) -> ResourceIx {
        self.resource
    }

    pub(super) fn note_read(&mut self, sectors: Sectors<'_>, thread: &mut Thread, actor: &Actor<'_>) {
        let (resource, own) = (self.resource, actor.instance());
        let me = own.map(|own| (own.host_id, own.generation));
        let (max_hosts, is_whole) =
            (actor.facts.resource(resource).geometry.max_hosts(), sectors.first == 0 && sectors.end > 2);
        thread.look.take_if(|look| look.resource != resource);
        if let Some(leader) = sectors.get(0).map(Leader::of) {
            self.begun = self.begun.max(leader.version);
            if Some(leader.owner) == me {
                self.won = self.won.max(leader.version);
            }
            if is_whole || thread.look.is_none_or(|look| look.leader != leader) {
                let table_as_of = own.and_then(|own| actor.table_as_of(own));
                let (at, clock) = (actor.at, actor.now);
                thread.look = Some(Look { resource, leader, at, clock, released: None, table_as_of });
            }
        }
        let mut is_shared = false;
        for (id, block) in sectors.blocks(max_hosts) {
            self.begun = self.begun.max(block.version);
            is_shared |= block.shares.is_some();
            if me.is_some_and(|me| me.0 == id) {
                self.voted = self.voted.max((block.version, block.voted));
            }
            if let Some(look) = &mut thread.look
                && id == look.leader.owner.0
                && block.is_released
            {
                look.released = Some(block.version);
            }
        }
        if !is_whole {
            let still_shares = |(id, generation): &Owner| {
                sectors.get(id.0 + 1).is_none_or(|bytes| Block::of(bytes).shares == Some(*generation))
            };
            return self.sharers.retain(still_shares);
        }
        thread.sharers.clear();
        if is_shared {
            thread.sharers.extend(sectors.sharers(max_hosts).filter(|(id, _)| me.is_none_or(|me| me.0 != *id)));
        }
        if let Some(ballot) = self.ballot.as_mut().filter(|ballot| ballot.task == thread.task)
            && ballot.note_read(sectors)
        {
            let hosts = ballot.hosts;
            self.take_sharers(thread, hosts);
        } else if self.leader.is_some_and(|leader| sectors.end >= leader.hosts.min(max_hosts) + 2)
            && self.must_read_sharers.take_if(|task| *task == thread.task).is_some()
        {
            self.take_sharers(thread, max_hosts);
        }
    }

    fn take_sharers(&mut self, thread: &Thread, hosts: u64) {
        self.sharers.clear();
        self.sharers.extend(thread.sharers.iter().filter(|(id, _)| id.0 <= hosts));
        self.sharers_found = thread.look.map(|look| (look.at, look.table_as_of)).unwrap_or_default();
    }

    pub(super) fn note_written(&mut self, kind: SectorKind, task: Task) {
        match (kind, self.leader) {
            (SectorKind::HostBlock(_), _) => {
                self.block.1 = true;
                self.ballot.iter_mut().filter(|ballot| ballot.task == task).for_each(Ballot::note_written);
            }
            (SectorKind::Leader, Some(leader)) if leader.owner.0 == leader.writer => {
                self.won = self.won.max(leader.version);
            }
            _ => {}
        }
    }

    /// Checks a write of the host's own block, which has this `id`.
    pub(super) fn check_block(
        &mut self,
        (id, block): (HostId, Block),
        thread: &Thread,
        sightings: &Sightings,
        actor: &mut Actor<'_>,
    ) -> Verdict {
        let (before, _) = std::mem::replace(&mut self.block, (block, false));
        self.is_block_old = false;
        let owned = self.won > self.given_up;
        let is_own_vote = actor.instance().is_some_and(|own| block.proposal.0 == (own.host_id, own.generation));
        if block.is_released && is_own_vote {
            self.given_up = self.given_up.max(block.version);
        }
        self.check_ballot((id, block), thread, sightings, actor)?;

        let wrong = Symptom::ReleasedOutOfOrder;
        let holds = block.shares.is_none() || block.shares == before.shares || owned;
        require!(actor, holds, wrong, "writes SHARED into its block at a time when it does not own the lease");
        let holds = block.shares.is_some() || owned && !block.is_released || !self.is_used(Mode::Shared, actor);
        require!(actor, holds, wrong, "writes its block without SHARED while a program shares the lease");
        let holds = !block.is_released || !self.is_used(Mode::Exclusive, actor);
        require!(actor, holds, wrong, "writes RELEASED while a program holds the lease exclusively");
        Ok(())
    }

    /// Checks a block that begins phase 1 or 2. Other writes repeat the numbers of an earlier one.
    fn check_ballot(
        &mut self,
        (id, block): (HostId, Block),
        thread: &Thread,
        sightings: &Sightings,
        actor: &mut Actor<'_>,
    ) -> Verdict {
        let (version, look) = (block.version, thread.look.filter(|look| look.resource == self.resource));
        if block.voted < block.promised {
            let max_hosts = actor.facts.resource(self.resource).geometry.max_hosts();
            // A leader that was written late may state too few hosts. Only `hardened` looks beyond them.
            let profile = &actor.facts.setup.hosts[usize::from(actor.host.0)].config.profile;
            let reads_all = actor.is_hardened() && profile.num_hosts == NumHosts::OnlyRaised;
            let hosts = if reads_all { max_hosts } else { look.map_or(0, |it| it.leader.hosts.min(max_hosts)) };
            self.ballot = Some(Ballot::new(thread.task, &block, hosts));
            if block.is_released {
                return Ok(());
            }
            self.want(version);
            let is_begun = version <= self.begun;
            self.begun = self.begun.max(version);
            return if is_begun { Ok(()) } else { check_begin(version, None, look, sightings, actor) };
        }
        let is_new = block.voted != 0 && (version, block.voted) > self.voted;
        self.voted = self.voted.max((version, block.voted));
        match &mut self.ballot {
            Some(ballot) if ballot.awaits(&block) && (is_new || !block.is_released) => {
                ballot.check_vote(id, block.proposal, actor)
            }
            _ if is_new => actor.misstep(
                Symptom::BallotRuleBroken,
                format_args!("votes in version {version} without a phase 1 of that ballot"),
            ),
            _ => Ok(()),
        }
    }

    /// Whether the host may try a version again that it has given up, is judged by what its block loses.
    fn want(&mut self, version: Lver) {
        self.wanted = Some(version);
        self.given_up = self.given_up.min(Lver(version.0.saturating_sub(1)));
    }

    /// `compared` is what a compare-and-write expects.
    pub(super) fn check_leader(
        &mut self,
        (leader, compared): (Leader, Option<Leader>),
        thread: &Thread,
        sightings: &Sightings,
        actor: &mut Actor<'_>,
    ) -> Verdict {
        self.leader = Some(leader);
        let look = thread.look.filter(|look| look.resource == self.resource);
        if leader.stamp == 0 {
            self.given_up = self.given_up.max(leader.version);
            return self.check_free(leader, look, actor);
        }
        if compared.is_none() {
            if !actor.is_hardened() {
                // sanlock lets a client lower the number of hosts (paxos-lease §7.3).
                self.sharers.retain(|(id, _)| id.0 <= leader.hosts);
            }
            return Ballot::check_commit(self.ballot, &leader, actor);
        }
        self.want(leader.version);
        self.take_sharers(thread, leader.hosts);
        (self.must_read_sharers, self.is_block_old) = (Some(thread.task), true);
        check_begin(leader.version, compared, look, sightings, actor)
    }

    fn check_free(&self, free: Leader, look: Option<Look>, actor: &mut Actor<'_>) -> Verdict {
        let (wrong, version, (block, is_on_disk)) = (Symptom::ReleasedOutOfOrder, free.version, self.block);
        require!(
            actor,
            !self.is_used(Mode::Exclusive, actor),
            wrong,
            "frees the leader while a program holds the lease exclusively"
        );
        let is_share_on_disk = (is_on_disk || self.is_block_old) && block.shares.is_some();
        let holds = is_share_on_disk
            || block.shares.is_none() && !self.is_used(Mode::Shared, actor)
            || self.excuses_free(actor);
        require!(actor, holds, wrong, "frees the leader before its write of SHARED has succeeded");
        // I-FMT judges what a comparison expects.
        if free.is_compared {
            return Ok(());
        }
        let holds = look.is_some_and(|Look { leader: read, .. }| {
            (read.version, read.owner, read.owner.0, read.writer) == (version, free.owner, free.writer, free.writer)
        });
        require!(
            actor,
            holds,
            wrong,
            "frees version {version} without having read that it is both owner and writer of the leader"
        );
        let holds = is_on_disk && (block.version, block.is_released) >= (version, true) || self.excuses_free(actor);
        require!(actor, holds, wrong, "frees version {version} before its write of RELEASED has succeeded");
        Ok(())
    }

    fn excuses_free(&self, actor: &mut Actor<'_>) -> bool {
        let (mishap, place) = (actor.mishap(), actor.facts.resource(self.resource).place);
        // A thread whose slots are stuck fails without an I/O. Each step of a release may wait that long.
        let began = actor.instance().map_or(0, |own| actor.at.0.saturating_sub(4 * own.io_timeout * 1_000_000));
        let is_known = mishap.io_failed
            || mishap.asked_to_convert
            || actor.ledger.host(actor.host).hung_since(Instant(began), actor.at)
            || actor.facts.setup.index_at(place.disk, place.offset).is_some();
        is_known && actor.excuses(Excuse::FreeBeforeBlock, Symptom::ReleasedOutOfOrder)
    }

    fn is_used(&self, mode: Mode, actor: &Actor<'_>) -> bool {
        actor
            .instance()
            .is_some_and(|own| actor.users(own).any(|hold| (hold.resource, hold.mode) == (self.resource, mode)))
    }

    /// Checks the first grant of a version. Later ones hand on what the daemon holds.
    pub(super) fn check_grant(
        &mut self,
        version: Lver,
        mode: Mode,
        sightings: &Sightings,
        actor: &mut Actor<'_>,
    ) -> Verdict {
        if self.wanted.take_if(|wanted| *wanted == version).is_none() {
            return Ok(());
        }
        let wrong = Symptom::GrantedWithoutWin;
        require!(
            actor,
            self.won >= version,
            wrong,
            "grants version {version} without knowing that it is committed for it"
        );
        if mode == Mode::Shared {
            return Ok(());
        }
        require!(
            actor,
            self.given_up < version,
            wrong,
            "grants version {version}, which it has released or withdrawn from"
        );
        // 5.1.1 relies on the read that has returned the leader (sanlock-5 §3).
        require!(
            actor,
            self.must_read_sharers.is_none() || !actor.is_hardened(),
            Symptom::SharerOverlooked,
            "grants the lease exclusively without having read all blocks after its compare-and-write"
        );
        self.sharers.iter().try_for_each(|sharer| check_sharer(*sharer, self.sharers_found, sightings, actor))
    }
}

fn check_begin(
    version: Lver,
    compared: Option<Leader>,
    look: Option<Look>,
    sightings: &Sightings,
    actor: &mut Actor<'_>,
) -> Verdict {
    match look {
        Some(look) => check_takeover(version, compared.unwrap_or(look.leader), &look, sightings, actor),
        None => actor
            .misstep(Symptom::TakenFromOwner, format_args!("begins version {version} without having read the leader")),
    }
}
