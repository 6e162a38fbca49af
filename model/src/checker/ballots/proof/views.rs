//! The steps between views, and the obligations that need the board. A *view* is a [`Local`] with an [`Outlook`].

use super::board::{Board, Change, Interference, Outlook, Outlooks, Owner, Rank, Stage};
use super::guarantees::Deeds;
use super::instance::Instance;
use super::local::{Frame, Local, PRESENT};
use super::machine::Step;
use super::obligation::{Failure, Obligation};
use super::reads::{Class, Read};
use super::sectors::proposal;
use super::transitions::{Action, Instances, Locals, Successor};
use super::words;
use crate::checker::ballots::host::{Client, Flight, Target};
use lease_core::format::HostBlock;
use lease_core::numbers::Mbal;

/// A way in which the state of a host changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Cause {
    Own(Action),
    /// Its block write lands. `has_won` matters only if that begins a version: whether it owned the last one.
    Lands {
        has_won: bool,
    },
    OtherBeginsVersion {
        has_won: bool,
    },
    OtherRejoins(u8),
}

/// What was worked out for one state of a host, and serves all its views.
#[derive(Default)]
pub(super) struct Known {
    successors: Vec<(Cause, Successor)>,
    /// Whom its votes for the top version name that have not landed. `None` until its first expansion.
    pending: Option<Box<[Owner]>>,
}

/// The views and the interference that an expansion has found.
#[derive(Default)]
pub(super) struct Found {
    /// The outlooks of the same state that were expanded.
    pub(super) covered: Outlooks,
    pub(super) views: Vec<(u32, Outlooks)>,
    pub(super) interference: Vec<Interference>,
}

/// Expands views that share the state of their host.
pub(super) struct Expansion<'a> {
    locals: &'a Locals,
    /// By the index of the board before.
    interference: &'a [Vec<Interference>],
    id: u32,
    local: &'a Local,
    known: &'a mut Known,
    instances: Option<Instances<'a>>,
    found: Found,
}

impl<'a> Expansion<'a> {
    pub(super) fn new(
        locals: &'a Locals,
        interference: &'a [Vec<Interference>],
        id: u32,
        known: &'a mut Known,
    ) -> Expansion<'a> {
        Expansion {
            locals,
            interference,
            id,
            local: locals.all.get(id),
            known,
            instances: None,
            found: Found::default(),
        }
    }

    /// Takes all steps from `outlooks`, and from those outside `seen` to which other hosts can change them.
    pub(super) fn run(mut self, outlooks: Outlooks, seen: Outlooks) -> Result<Found, Failure> {
        let local = self.local;
        let failure =
            |what: &'static str| move |obligation: Obligation| obligation.at(local.me, words::during(local, what));
        let outlooks = self.suffer(outlooks, seen).map_err(failure("waits for another host"))?;
        if self.known.pending.is_none() {
            self.check_promise().map_err(failure("reads the blocks"))?;
            let is_unmoved = self.locals.context.ignores_other_inputs(&local.host);
            Obligation::OtherInputs
                .require(is_unmoved)
                .map_err(failure("receives another request or an early wake-up"))?;
            let Instance { stock, frame, .. } = &self.instances().plain;
            let pending = stock.blocks.iter().filter(|block| block.lver.0 == local.top && block.bal > local.own.bal);
            self.known.pending = Some(pending.filter_map(|block| frame.owner(block.inp, block.inp2)).collect());
        }
        for outlook in outlooks.iter() {
            self.check(outlook).map_err(failure("lets other hosts act"))?;
            if let Some(block) = local.host.flights.iter().find_map(Flight::block).filter(|block| *block != local.own) {
                self.land(outlook, &block).map_err(failure("has a write of its block land"))?;
            }
        }
        for step in local.host.steps() {
            self.act(step, outlooks)?;
        }
        self.known.successors.shrink_to_fit();
        Ok(Found { covered: outlooks, ..self.found })
    }

    fn instances(&mut self) -> &mut Instances<'a> {
        self.instances.get_or_insert_with(|| Instances::new(self.locals, self.id))
    }

    fn owner_in(&self, block: &HostBlock) -> Option<Owner> {
        Frame::canonical(&self.locals.context).owner(block.inp, block.inp2)
    }

    fn add(&mut self, id: u32, outlooks: Outlooks) {
        match self.found.views.iter_mut().rev().take(8).find(|(known, _)| *known == id) {
            Some((_, known)) => *known = *known | outlooks,
            None => self.found.views.push((id, outlooks)),
        }
    }

    /// Adds the view after a step of this host, and lets the others see that step.
    fn publish(&mut self, from: Board, change: Change, id: u32, after: Outlook) {
        self.add(id, after.into());
        let step = Interference { actor: self.local.me, from, change, to: after.board };
        if (change != Change::None || from != after.board) && !self.interference[from.index()].contains(&step) {
            self.found.interference.push(step);
        }
    }

    /// Applies the steps of the other hosts. Returns `outlooks` with the new ones of the same state.
    fn suffer(&mut self, mut outlooks: Outlooks, seen: Outlooks) -> Result<Outlooks, Obligation> {
        let (me, mine, has_voted) = (self.local.me, Some(Owner::present(self.local.me)), self.local.has_voted());
        let mut left = outlooks;
        while let Some(outlook) = left.iter().next() {
            left = left - outlook.into();
            // Votes are neither made up nor erased, so others vote for this host only after it has voted.
            let steps = self.interference[outlook.board.index()].iter();
            for step in steps.filter(|step| step.actor != me && (step.to.owner != mine || has_voted)) {
                let after: Outlooks =
                    step.ranks_after(outlook.rank).iter().map(|&rank| Outlook { board: step.to, rank }).collect();
                let id = match step.change {
                    Change::BeginsVersion => {
                        self.moved(Cause::OtherBeginsVersion { has_won: step.from.owner == mine })?
                    }
                    Change::Rejoins => self.moved(Cause::OtherRejoins(step.actor))?,
                    _ => self.id,
                };
                if id == self.id {
                    let new = after - outlooks - seen;
                    (outlooks, left) = (outlooks | new, left | new);
                } else {
                    self.add(id, after);
                }
            }
        }
        Ok(outlooks)
    }

    /// Returns the state after a change that the engine does not notice.
    fn moved(&mut self, cause: Cause) -> Result<u32, Obligation> {
        if let Some((_, (id, _))) = self.known.successors.iter().find(|(known, _)| *known == cause) {
            return Ok(*id);
        }
        let (mut local, mut frame) = (self.local.clone(), Frame::canonical(&self.locals.context));
        if let Cause::Lands { has_won: true } | Cause::OtherBeginsVersion { has_won: true } = cause {
            local.won.push(local.top);
        }
        match cause {
            Cause::OtherBeginsVersion { .. } => local.top += 1,
            Cause::OtherRejoins(host) => frame.present[usize::from(host)] = PRESENT.next(),
            _ => {
                local.own = local.host.flights.iter().find_map(Flight::block).expect("it is in flight");
                local.top = local.top.max(local.own.lver.0);
            }
        }
        let id = self.locals.intern(frame.abstracted(local)?, self.id);
        self.known.successors.push((cause, (id, Deeds::default())));
        Ok(id)
    }

    fn check_promise(&self) -> Result<(), Obligation> {
        let Local { host, own, .. } = self.local;
        let reads = |target| host.flights.iter().any(|flight| flight.target() == Some(target));
        let is_writing = host.flights.iter().any(|flight| flight.block().is_some());
        let is_on_disk = || host.engine.iter().flat_map(|engine| engine.ballots()).eq([(own.lver, own.mbal)]);
        Obligation::PromiseFirst
            .require(!(reads(Target::Area) && is_writing || reads(Target::Blocks) && (is_writing || !is_on_disk())))
    }

    /// Checks the invariants of a view, and lets an owner that has given up say so.
    fn check(&mut self, Outlook { board, rank }: Outlook) -> Result<(), Obligation> {
        let Local { me, host, own, top, .. } = self.local;
        if let Client::Holding(lver) = host.client {
            Obligation::Exclusion.require(lver.0 == *top && board.entitles(*me))?;
        }
        if let Some(chosen) = board.chosen().filter(|_| rank != Rank::Behind) {
            Obligation::Agreement.require(self.known.pending.iter().flatten().all(|owner| *owner == chosen))?;
        }
        if board.entitles(*me) && host.has_given_up(own, *top) {
            self.publish(board, Change::None, self.id, Outlook { board: board.at_least(Stage::Over), rank });
        }
        Ok(())
    }

    fn land(&mut self, outlook @ Outlook { board, rank }: Outlook, new: &HostBlock) -> Result<(), Obligation> {
        let Local { me, own: old, top, .. } = self.local;
        let is_same_version = new.lver == old.lver;
        let votes = is_same_version && (new.bal, proposal(new)) != (old.bal, proposal(old));
        Obligation::BlocksGrow.require(match is_same_version {
            false => new.lver > old.lver && new.bal == Mbal(0),
            true if old.bal != Mbal(0) && old.released() && !new.released() => false,
            true if votes => new.bal > old.bal && new.bal == old.mbal && new.mbal == old.mbal,
            true => new.mbal >= old.mbal,
        })?;
        let begins_version = new.lver.0 > *top;
        if begins_version && board.stage != Stage::Over {
            // The owner's write lands in the view in which it has said that it gives up.
            return Obligation::Succession.require(board.entitles(*me));
        }
        let id = self.moved(Cause::Lands { has_won: begins_version && board.owner == Some(Owner::present(*me)) })?;
        if begins_version {
            self.publish(board, Change::BeginsVersion, id, Outlook { board: Board::BEGUN, rank: Rank::Highest });
        } else if votes && rank != Rank::Behind {
            let after = Board { owner: self.owner_in(new), is_sealed: rank == Rank::Highest, ..board };
            self.publish(board, Change::Votes, id, Outlook { board: after, rank });
        } else if new.lver.0 == *top && (new.lver, new.mbal) > (old.lver, old.mbal) {
            // The new number may lie anywhere above the host's last one.
            self.publish(
                board,
                Change::Outbids,
                id,
                Outlook { board: Board { is_sealed: false, ..board }, rank: Rank::Highest },
            );
            if rank != Rank::Highest && !board.is_sealed {
                self.add(id, Outlook { board, rank: Rank::Outbid }.into());
            }
            if rank == Rank::Behind && board.owner.is_some() {
                self.add(id, outlook.into());
            }
        } else {
            self.add(id, outlook.into());
        }
        Ok(())
    }

    fn act(&mut self, step: Step, outlooks: Outlooks) -> Result<(), Failure> {
        let (context, local) = (&self.locals.context, self.local);
        if let Step::Succeeds(at) = step
            && local.host.flights[usize::from(at)].block().is_some_and(|it| it != local.own)
        {
            return Ok(());
        }
        for action in Class::all(context, local.host.target_of(step)).into_iter().map(|class| Action { step, class }) {
            let possible = match action.class {
                Class::Always => outlooks,
                class => outlooks.iter().filter(|outlook| class.is_possible(context, local, *outlook)).collect(),
            };
            if !possible.is_empty() {
                self.follow(action, possible)?;
            }
        }
        Ok(())
    }

    fn follow(&mut self, action: Action, outlooks: Outlooks) -> Result<(), Failure> {
        let (locals, local, cause, count) = (self.locals, self.local, Cause::Own(action), self.known.successors.len());
        let mut at = self.known.successors.iter().position(|(known, _)| *known == cause).unwrap_or(count);
        if at == count {
            let successors = self.instances().successors(action)?;
            self.known.successors.extend(successors.into_iter().map(|successor| (cause, successor)));
        }
        while let Some(&(_, (id, deeds))) = self.known.successors.get(at).filter(|(known, _)| *known == cause) {
            at += 1;
            if deeds == Deeds::default() && action.step != Step::Rejoin {
                self.add(id, outlooks);
                continue;
            }
            for Outlook { board, rank } in outlooks.iter() {
                let words = || words::step(&locals.context, local, action.step, (0, Read::Nothing));
                let (change, after) =
                    self.board_after(board, action.step, deeds).map_err(|it| it.at(local.me, words()))?;
                self.publish(board, change, id, Outlook { board: after, rank });
            }
        }
        Ok(())
    }

    fn board_after(&self, mut board: Board, step: Step, deeds: Deeds) -> Result<(Change, Board), Obligation> {
        let me = self.local.me;
        if step == Step::Rejoin {
            board.owner = board.owner.map(|owner| Owner { is_present: owner.is_present && owner.host != me, ..owner });
            return Ok((Change::Rejoins, board.at_least(board.stage)));
        }
        if deeds.chooses {
            Obligation::Agreement.require(board.owner == self.owner_in(&self.local.own))?;
            board = board.at_least(Stage::Chosen);
        }
        if deeds.grants {
            Obligation::Exclusion.require(board.entitles(me))?;
            Obligation::Agreement.require(board.stage == Stage::Chosen)?;
            board = board.at_least(Stage::Granted);
        }
        if deeds.frees {
            Obligation::Succession.require(board.entitles(me) || board.stage == Stage::Over)?;
            board = board.at_least(Stage::Over);
        }
        Ok((Change::None, board))
    }
}
