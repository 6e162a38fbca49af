//! The obligations of one step that need no board: what a host may write, grant and remember.

use super::instance::Instance;
use super::local::{Inventory, Local, decision};
use super::machine::Step;
use super::obligation::Obligation;
use super::sectors::{Returned, proposal};
use crate::checker::ballots::host::{Effects, Flight, FlightOp, Position, Target};
use lease_core::format::{HostBlock, Leader, ModeBlock, Sector};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Stamp};

/// What a step means for the top version.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Deeds {
    /// The vote in the host's own block is chosen.
    pub(super) chooses: bool,
    pub(super) grants: bool,
    /// A free leader is in flight.
    pub(super) frees: bool,
}

impl Instance<'_> {
    fn identity(&self) -> (HostId, Generation) {
        (self.frame.context.id(self.local.me), self.local.host.generation)
    }

    pub(super) fn is_named_by(&self, leader: &Leader) -> bool {
        (leader.owner_id, leader.owner_generation) == self.identity()
    }

    /// Checks what a step has sent to the disk and to the client.
    pub(super) fn deeds(
        &self,
        step: Step,
        after: &Local,
        effects: &Effects,
        returned: &Returned,
    ) -> Result<Deeds, Obligation> {
        let (Local { host: before, own, top, .. }, flights) = (&self.local, &after.host.flights);
        let awaited = flights.iter().filter(|flight| !flight.late).count();
        Obligation::WellFormed.require(
            !effects.is_irregular
                && awaited <= usize::from(!after.host.client.is_holding())
                && flights.iter().all(|flight| self.is_well_formed(flight)),
        )?;
        Obligation::BlocksGrow.require(flights.iter().filter_map(Flight::block).count() <= 1)?;
        let may_stop = !before.client.is_holding() || matches!(step, Step::Release | Step::Crash);
        Obligation::Exclusion.require(may_stop || after.host.client == before.client)?;
        if let Some(engine) = &after.host.engine {
            Obligation::Exclusion.require(engine.holdings().count() == usize::from(after.host.client.is_holding()))?;
            Obligation::OwnNumbers.require(engine.generation() == after.host.generation)?;
        }
        // The table of hosts is replaced before each step, so a step must leave nothing in it.
        if let (Some(before), Some(after), None) = (&before.engine, &after.host.engine, &self.renewals) {
            Obligation::Independence.require(after.has_lockspaces_of(before))?;
        }
        let has_won = returned.best.is_some() && own.bal == own.mbal;
        Obligation::LeaderOrigin
            .require(effects.chosen.iter().all(|it| has_won && *it == (own.lver, own.inp, own.inp2)))?;
        if let Some(lver) = effects.granted {
            let written = if let Step::Succeeds(at) = step { before.flights[usize::from(at)].sector() } else { None };
            let on_disk =
                if let Some(Sector::Leader(leader)) = written { Some(leader) } else { returned.leader.as_ref() };
            Obligation::Exclusion.require(lver.0 == *top)?;
            Obligation::Durability.require(
                on_disk.is_some_and(|it| it.lver == lver && self.is_named_by(it) && !it.timestamp.is_free()),
            )?;
        }
        let frees = flights.iter().any(|flight| flight.frees(*top));
        Ok(Deeds { chooses: !effects.chosen.is_empty(), grants: effects.granted.is_some(), frees })
    }

    fn is_well_formed(&self, flight: &Flight) -> bool {
        let (id, me) = (self.identity().0, self.local.me);
        match (&flight.op, flight.sector()) {
            (FlightOp::Read(target, _), _) => *target != Target::Sector(Position::Block(me)),
            // A late write was checked while it was awaited.
            (op, _) if flight.late => self.local.host.flights.iter().any(|before| before.op == *op),
            (FlightOp::Write(Position::Leader, ..), Some(Sector::Leader(leader))) => {
                let Leader { timestamp, write_generation, write_timestamp, .. } = *leader;
                let writer = (!timestamp.is_free()).then_some((id, write_generation));
                let form = self.frame.context.leader(leader.lver.0, (leader.owner_id, leader.owner_generation), writer);
                let has_gaps = leader.lver == Lver(0) || write_generation == Generation(0) || write_timestamp.is_free();
                !has_gaps && *leader == Leader { timestamp, write_generation, write_timestamp, ..form }
            }
            (FlightOp::Write(position, ..), Some(Sector::HostBlock(block))) => {
                let set = [block.inp != HostId::NONE, block.inp2 != Generation(0), block.inp3 != Stamp::FREE];
                *position == Position::Block(me)
                    && set == [block.bal != Mbal(0); 3]
                    && (block.lver != Lver(0) && block.mbal != Mbal(0))
                    && (block.flags & !HostBlock::RELEASED == 0 && block.mode == ModeBlock::default())
            }
            _ => false,
        }
    }

    /// Checks that each leader, vote and old version in the host was there before, or follows from this step.
    pub(super) fn check_origins(
        &self,
        after: &Inventory,
        effects: &Effects,
        returned: &Returned,
    ) -> Result<(), Obligation> {
        let (before, own, read) = (&self.stock, &self.local.own, returned.leader.as_ref().map(decision));
        let is_decided = |it| before.leaders.contains(it) || effects.chosen.contains(it) || read == Some(*it);
        Obligation::LeaderOrigin.require(after.leaders.iter().all(is_decided))?;
        let vote = |block: &HostBlock| (block.lver, block.bal, proposal(block));
        let is_cast = |block: &HostBlock| {
            let is_allowed = |best: Option<_>| {
                best == proposal(block) || best.is_none() && (block.inp, block.inp2) == self.identity()
            };
            (block.lver, block.bal) == (own.lver, own.mbal) && returned.best.is_some_and(is_allowed)
        };
        let is_kept = |block| before.blocks.iter().any(|known| vote(known) == vote(block));
        Obligation::VoteOrigin
            .require(after.blocks.iter().all(|it| it.bal == Mbal(0) || is_kept(it) || is_cast(it)))?;
        Obligation::BlocksGrow.require(after.floor >= before.floor)?;
        let is_known = |lver: &u64| before.versions.contains(lver) || read.is_some_and(|(read, ..)| read.0 == *lver);
        Obligation::OwnNumbers.require(after.versions.iter().all(|lver| *lver >= self.local.top || is_known(lver)))
    }
}
