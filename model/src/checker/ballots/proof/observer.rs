//! Watches a whole cluster with true numbers: checks the invariants directly, and works out the view of each host.

use super::board::{Board, HOSTS_MAX, Outlook, Rank, Stage};
use super::fixpoint::Views;
use super::local::{Frame, Local};
use super::machine::{FAILED, Step};
use super::obligation::Obligation;
use super::transitions::Locals;
use crate::checker::ballots::host::{BallotHost, Effects, FlightOp, NOON};
use lease_core::format::HostBlock;
use lease_core::numbers::{Generation, HostId};
use std::borrow::Borrow;
use std::collections::BTreeMap;

#[derive(Clone, Default)]
pub(super) struct Observer {
    chosen: BTreeMap<u64, (HostId, Generation)>,
    /// The highest versions that were granted, and given up.
    granted: u64,
    over: u64,
    /// The abstract state of each host, and the top version and generations for which that was worked out.
    ids: [Option<u32>; HOSTS_MAX],
    frame: (u64, [Generation; HOSTS_MAX]),
}

impl Observer {
    /// Checks the cluster after a step of host `actor`. `id_of` is [`Sighting::id`], perhaps behind a cache.
    pub(super) fn check(
        &mut self,
        (locals, views): (&Locals, &Views),
        hosts: &[impl Borrow<BallotHost>],
        blocks: &[HostBlock],
        (actor, effects): (u8, &Effects),
        id_of: &dyn Fn(&Sighting<'_>) -> Result<u32, Obligation>,
    ) -> Result<(), Obligation> {
        let hosts: &[&BallotHost] = &hosts.iter().map(Borrow::borrow).collect::<Vec<_>>();
        Obligation::Exclusion.require(hosts.iter().filter(|host| host.client.is_holding()).count() <= 1)?;
        Obligation::WellFormed.require(!effects.is_irregular)?;
        for &(lver, id, generation) in &effects.chosen {
            Obligation::Agreement
                .require(*self.chosen.entry(lver.0).or_insert((id, generation)) == (id, generation))?;
        }
        if let Some(lver) = effects.granted {
            Obligation::Agreement.require(std::mem::replace(&mut self.granted, lver.0) < lver.0)?;
        }
        let present = std::array::from_fn(|at| hosts.get(at).map_or(Generation(0), |host| host.generation));
        let frame = Frame { present, ..Frame::canonical(&locals.context) };
        let (top, highest) = blocks.iter().map(|block| (block.lver.0, block.mbal)).max().unwrap_or_default();
        let best = blocks.iter().max_by_key(|block| (block.lver, block.bal)).expect("a cluster has hosts");
        let owner = frame.owner(best.inp, best.inp2);
        let board =
            Board { owner, is_sealed: top != 0 && best.bal == highest, stage: self.stage(&frame, hosts, blocks, top) };
        if std::mem::replace(&mut self.frame, (top, present)) != (top, present) {
            self.ids = Default::default();
        }
        self.ids[usize::from(actor)] = None;
        for (me, (host, own)) in hosts.iter().zip(blocks).enumerate() {
            let rank = match own {
                _ if top == 0 || (own.lver, own.mbal) < (best.lver, best.bal) => Rank::Behind,
                _ if own.mbal < highest => Rank::Outbid,
                _ => Rank::Highest,
            };
            let id = match self.ids[me] {
                Some(id) => id,
                None => {
                    let won = self.won_by((locals.context.id(me as u8), host.generation));
                    id_of(&Sighting { me: me as u8, host, own: *own, top, present, won })?
                }
            };
            self.ids[me] = Some(id);
            Obligation::CrossCheck.require(views.contains(id, Outlook { board, rank }))?;
        }
        Ok(())
    }

    fn stage(&mut self, frame: &Frame<'_>, hosts: &[&BallotHost], blocks: &[HostBlock], top: u64) -> Stage {
        let Some(owner) = self.chosen.get(&top).and_then(|(id, generation)| frame.owner(*id, *generation)) else {
            return if top == 0 { Stage::Over } else { Stage::Open };
        };
        let (host, own) = (hosts[usize::from(owner.host)], &blocks[usize::from(owner.host)]);
        if !owner.is_present || host.has_given_up(own, top) || host.flights.iter().any(|flight| flight.frees(top)) {
            self.over = top;
        }
        match top {
            _ if self.over == top => Stage::Over,
            _ if self.granted == top => Stage::Granted,
            _ => Stage::Chosen,
        }
    }

    fn won_by(&self, instance: (HostId, Generation)) -> Vec<u64> {
        self.chosen.iter().filter(|(_, owner)| **owner == instance).map(|(lver, _)| *lver).collect()
    }
}

/// All on which the abstract state of one host in a whole cluster depends.
pub(super) struct Sighting<'a> {
    pub(super) me: u8,
    pub(super) host: &'a BallotHost,
    pub(super) own: HostBlock,
    pub(super) top: u64,
    pub(super) present: [Generation; HOSTS_MAX],
    pub(super) won: Vec<u64>,
}

impl Sighting<'_> {
    /// Returns the id of that state.
    pub(super) fn id(&self, locals: &Locals) -> Result<u32, Obligation> {
        let Sighting { me, own, top, present, .. } = *self;
        let (context, mut host) = (&locals.context, BallotHost { acquires: None, ..self.host.clone() });
        context.take(&mut host, me, (Step::LateReadsEnd, NOON), FAILED, &mut Effects::default());
        for flight in &mut host.flights {
            match &mut flight.op {
                FlightOp::Write(_, _, landed) => *landed = false,
                FlightOp::Read(target, _) | FlightOp::Pieces(target, _) => {
                    flight.op = FlightOp::Read(*target, Vec::new())
                }
                FlightOp::Swap(..) => {}
            }
        }
        let frame = Frame { present, ..Frame::canonical(context) };
        Ok(locals.all.id(frame.abstracted(Local { me, host, own, top, won: self.won.clone() })?))
    }
}
