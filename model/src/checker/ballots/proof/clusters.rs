//! Random runs of the whole cluster, as a check of the abstraction. They rename no number: the leader is a real
//! sector, reads see each record at its own moment, and a read that has timed out stays in flight.

use super::board::HOSTS_MAX;
use super::dice::Dice;
use super::fixpoint::Views;
use super::lives::Life;
use super::local::{Clock, Decision, decision};
use super::machine::{FAILED, Step};
use super::obligation::{Failure, Obligation, catching};
use super::observer::Observer;
use super::transitions::Locals;
use crate::checker::ballots::host::{BallotHost, Effects, FlightOp, NOON, Position, ResourceContext, Target};
use lease_core::api::IoResult;
use lease_core::format::{Bitmap, DeltaLease, HostBlock, Sector};
use lease_core::numbers::{Generation, Lver, Mbal, Numbers as _, Second, Stamp};
use std::sync::Arc;

/// The length of one run.
pub(super) const STEPS_PER_RUN: u64 = 400;

/// The blocks, and then the leader or a single record.
type Samples = [Option<Arc<[u8]>>; HOSTS_MAX + 1];

struct Cluster<'a> {
    context: &'a ResourceContext,
    hosts: Vec<BallotHost>,
    leader: Arc<[u8]>,
    /// Each owner that the leader on disk has named.
    committed: Vec<Decision>,
    blocks: [HostBlock; HOSTS_MAX],
    /// What the read that each host awaits has seen so far.
    samples: [Samples; HOSTS_MAX],
    dice: Dice,
    /// How rare a fault is, and the end of an I/O that was given up.
    calm: u64,
    slow: u64,
}

/// Takes the run with this number. Odd ones begin with a lease that has been used for a long time.
pub(super) fn run(proof @ (locals, _): (&Locals, &Views), number: u64) -> Result<(), Failure> {
    let (mut cluster, mut effects) = catching(0, || Ok(Cluster::new(&locals.context, number)))?;
    let (mut observer, mut me, patience) = (Observer::default(), 0, 1 + cluster.dice.below(12));
    for step in 1..=STEPS_PER_RUN {
        if cluster.dice.one_in(patience) {
            me = cluster.dice.below(locals.context.hosts().into()) as u8;
        }
        catching(me, || {
            cluster.advance(me, &mut effects);
            let effects = std::mem::take(&mut effects);
            let checked = cluster.check_durability(me, &effects).and_then(|()| {
                observer.check(proof, &cluster.hosts, &cluster.blocks, (me, &effects), &|it| it.id(locals))
            });
            checked.map_err(|it| it.at(me, format!("takes step {step} of run {number} of the whole cluster")))
        })?;
    }
    Ok(())
}

impl<'a> Cluster<'a> {
    fn new(context: &'a ResourceContext, number: u64) -> (Cluster<'a>, Effects) {
        let (mut dice, mut effects, is_used) = (Dice::of(&number), Effects::default(), number % 2 == 1);
        let mut generation = || Generation(if is_used { dice.ladder(1, 2, 1)[0] } else { 1 });
        let hosts = (0..context.hosts()).map(|me| context.running_host(me, generation(), Stamp::FREE)).collect();
        let (mut leader, mut blocks) = (context.fresh_leader(), [HostBlock::default(); HOSTS_MAX]);
        if is_used {
            let (last, lver) = (dice.below(context.hosts().into()) as u8, Lver(dice.ladder(1, 1, 1)[0]));
            let owner @ (inp, inp2) = (context.id(last), Generation(1));
            let mbal = Mbal(dice.ladder(1, 0, context.stride)[0] * context.stride + inp.0);
            leader = context.leader(lver.0, owner, Some(owner));
            blocks[usize::from(last)] =
                HostBlock { mbal, bal: mbal, inp, inp2, inp3: leader.timestamp, lver, ..blocks[0] };
            effects.chosen.push((lver, inp, inp2));
        }
        let (calm, slow) = (4 << dice.below(6), 1 << dice.below(6));
        (
            Cluster {
                context,
                hosts,
                leader: leader.sector(),
                committed: Vec::new(),
                blocks,
                samples: Default::default(),
                dice,
                calm,
                slow,
            },
            effects,
        )
    }

    fn check_durability(&self, me: u8, effects: &Effects) -> Result<(), Obligation> {
        let grant = effects.granted.map(|lver| (lver, self.context.id(me), self.hosts[usize::from(me)].generation));
        Obligation::Durability.require(grant.is_none_or(|grant| self.committed.contains(&grant)))
    }

    fn advance(&mut self, me: u8, effects: &mut Effects) {
        let (context, index) = (self.context, usize::from(me));
        let at = self.dice.below(4) as usize;
        if self.hosts[index].flights.get(at).is_some_and(|flight| !flight.late || self.dice.one_in(self.slow)) {
            return self.serve(me, at, false);
        }
        let step = self.pick_step(me);
        let result = match step {
            Step::Succeeds(at) => {
                self.serve(me, at.into(), true);
                self.hosts[index].target_of(step).map_or(IoResult::Written, |target| self.answer(me, target))
            }
            Step::LateReadsEnd if self.dice.one_in(4) => IoResult::Short,
            Step::LateReadsEnd if self.dice.one_in(2) => IoResult::Read(
                context.answer(self.leader.clone(), Some(&self.blocks.each_ref().map(HostBlock::sector))),
            ),
            Step::EndsShort(_) => IoResult::Short,
            _ => FAILED,
        };
        let is_down = |target| matches!(target, Target::Delta(of) if self.hosts[usize::from(of)].engine.is_none());
        let has_waited = self.hosts[index].target_of(step).is_some_and(is_down) && self.dice.one_in(2);
        let (table, due) = (self.scan(), context.due(me));
        let host = &mut self.hosts[index];
        if !matches!(step, Step::Succeeds(at) | Step::Fails(at) | Step::EndsShort(at) if host.flights[usize::from(at)].late)
        {
            self.samples[index] = Samples::default();
        }
        let now = context.time_of(host, me, step, self.dice.below(due.since(NOON).micros()));
        host.assume_scanned(&table);
        if has_waited {
            host.wait_long();
        }
        context.take(host, me, (step, now), result, effects);
        let clock = &mut Clock { now, due };
        host.visit(context, me, clock);
        host.wakes.iter_mut().for_each(|(_, at)| clock.time(at));
    }

    /// Returns a table of hosts that may be outdated, but takes no living host for dead.
    fn scan(&mut self) -> Vec<(DeltaLease, Second)> {
        let entry = |(of, host): (u8, &BallotHost)| {
            let earlier = Generation(host.generation.0 - 1);
            let life = Some(Life::any(&mut self.dice)).filter(|life| host.engine.is_none() || !life.is_over())?;
            life.entry(self.context.delta_lease(of, host.generation), earlier)
        };
        (0..).zip(&self.hosts).filter_map(entry).collect()
    }

    fn pick_step(&mut self, me: u8) -> Step {
        let host = &self.hosts[usize::from(me)];
        let steps = host.steps();
        loop {
            let step = self.dice.pick(&steps);
            let rarity = match step {
                Step::Succeeds(at) if host.flights[usize::from(at)].late => self.slow,
                // Here, slots are really occupied.
                Step::Starves(_) => continue,
                Step::LateReadsEnd => self.slow,
                Step::Wake(at) if host.awaited_by(at).is_some() => self.calm / 2,
                Step::Fails(_) | Step::EndsShort(_) => self.calm * 4,
                Step::Crash => self.calm * 8,
                _ => 1,
            };
            if self.dice.one_in(rarity) {
                return step;
            }
        }
    }

    /// Lets a write land, or a read see some or all of the records that it lacks.
    fn serve(&mut self, me: u8, at: usize, is_whole: bool) {
        let flight = &mut self.hosts[usize::from(me)].flights[at];
        let first = match &mut flight.op {
            FlightOp::Write(_, sector, landed @ false) => {
                *landed = true;
                if let Sector::Leader(leader) = &**sector
                    && !leader.timestamp.is_free()
                {
                    self.committed.push(decision(leader));
                }
                return match **sector {
                    Sector::HostBlock(block) => self.blocks[usize::from(me)] = block,
                    _ => self.leader = sector.encode(),
                };
            }
            FlightOp::Read(target, _) if !flight.late => match *target {
                Target::Delta(of) => {
                    self.context.delta_lease(of, self.hosts[usize::from(of)].generation).sector(&Bitmap::EMPTY)
                }
                Target::Sector(Position::Block(of)) => self.blocks[usize::from(of)].sector(),
                _ => self.leader.clone(),
            },
            _ => return,
        };
        for (sample, record) in
            self.samples[usize::from(me)].iter_mut().zip(self.blocks.iter().map(HostBlock::sector).chain([first]))
        {
            if is_whole || self.dice.one_in(2) {
                sample.get_or_insert(record);
            }
        }
    }

    fn answer(&mut self, me: u8, target: Target) -> IoResult {
        let [mut blocks @ .., mut first] = self.samples[usize::from(me)].clone().map(Option::unwrap_or_default);
        if self.dice.one_in(self.calm * 4) {
            match (target, self.dice.below(u64::from(self.context.hosts()) + 1).checked_sub(1)) {
                (Target::Sector(Position::Block(_)), _) => first = self.dice.damaged_block(&first),
                (_, Some(host)) => blocks[host as usize] = self.dice.damaged_block(&blocks[host as usize]),
                (_, None) => first = self.dice.damaged_record(&first, None),
            }
        }
        IoResult::Read(self.context.answer(first, matches!(target, Target::Area | Target::Blocks).then_some(&blocks)))
    }
}

#[cfg(test)]
mod tests {
    use super::{Cluster, Obligation, STEPS_PER_RUN};
    use crate::checker::ballots::proof::BallotProof;
    use crate::setup::Setup;
    use lease_core::profile::Profile;

    #[test]
    fn a_grant_is_durable_only_after_its_leader_has_landed() {
        let proof = BallotProof::new(Setup::contenders(2, Profile::HARDENED).into()).unwrap();
        let (mut cluster, mut effects) = Cluster::new(&proof.locals.context, 0);
        assert!((0..100 * STEPS_PER_RUN).any(|_| {
            cluster.advance(0, &mut effects);
            effects.granted.is_some()
        }));
        assert_eq!(cluster.check_durability(0, &effects), Ok(()));
        assert_eq!(cluster.check_durability(1, &effects), Err(Obligation::Durability));
        cluster.committed.clear();
        assert_eq!(cluster.check_durability(0, &effects), Err(Obligation::Durability));
    }
}
