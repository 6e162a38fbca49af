//! Runs the engine for one abstract step, in a plain instance and in varied ones.

use super::board::HOSTS_MAX;
use super::dice::Dice;
use super::guarantees::Deeds;
use super::instance::{ERRNO_MAX, Instance};
use super::local::{Frame, Local};
use super::machine::{FAILED, Step};
use super::obligation::{Failure, Obligation};
use super::reads::{Class, Group, Read};
use super::sectors::Returned;
use super::words;
use crate::checker::ballots::host::{BallotHost, Effects, Flight, NOON, ResourceContext, Target};
use crate::checker::ballots::situations::take_situations;
use crate::checker::intern::Interner;
use lease_core::api::IoResult;
use std::sync::atomic::{AtomicU32, Ordering};

/// A read of the blocks leaves the most open, so it gets this many varied instances instead of one.
const VARIED_AREAS: usize = 3;
/// So many steps get a further instance, with hosts in their first generation.
const YOUNG_ONE_IN: u64 = 16;
const STEPS_AFTER_LOSS: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Action {
    pub(super) step: Step,
    pub(super) class: Class,
}

/// The id of the next state of the host, and what it has done on the way.
pub(super) type Successor = (u32, Deeds);

/// The states that the hosts have reached.
pub(super) struct Locals {
    pub(super) context: ResourceContext,
    pub(super) all: Interner<Local>,
    /// The situations that each host has reached, one bit each.
    pub(super) reached: [AtomicU32; HOSTS_MAX],
}

/// Results of one instance that owe nothing to what was read. Most leaders lead to one of them.
type Repeated = Vec<(BallotHost, Successor)>;

impl Locals {
    pub(super) fn intern(&self, local: Local, before: u32) -> u32 {
        self.all.id_of_derived(local, Local::eq, |mut local| {
            local.host.share_with(&self.all.get(before).host);
            local.clone()
        })
    }
}

/// The instances of one state of a host.
pub(super) struct Instances<'a> {
    locals: &'a Locals,
    id: u32,
    pub(super) plain: Instance<'a>,
    /// Serves all steps that bring no new version or table of hosts.
    varied: Option<Instance<'a>>,
}

impl<'a> Instances<'a> {
    pub(super) fn new(locals: &'a Locals, id: u32) -> Instances<'a> {
        Instances { locals, id, plain: Instance::plain(&locals.context, locals.all.get(id)), varied: None }
    }

    pub(super) fn successors(&mut self, action: Action) -> Result<Vec<Successor>, Failure> {
        let Instances { locals, id, ref mut plain, .. } = *self;
        let (before, hash, mut all) = (locals.all.get(id), locals.all.hash(id), Vec::new());
        let (target, mut dice) = (before.host.target_of(action.step), Dice::of(&(hash, action)));
        let mut repeated: [Repeated; 2 + VARIED_AREAS] = Default::default();
        for Group { version, life, is_late, reads } in action.class.groups(plain, action.step) {
            let count = if target == Some(Target::Blocks) { VARIED_AREAS } else { usize::from(version != 0) };
            // A crash runs no code of the engine.
            let runs_engine = action.step != Step::Crash;
            let ages = (0..count).map(|_| false).chain((runs_engine && dice.one_in(YOUNG_ONE_IN)).then_some(true));
            let mut special: Vec<_> =
                ages.map(|is_young| plain.varied(version, life, dice.below(u64::MAX), is_young)).collect();
            let usual = (runs_engine && count == 0)
                .then(|| self.varied.get_or_insert_with(|| plain.varied(0, None, hash, false)));
            let mut varied: Vec<_> = special.iter_mut().chain(usual).collect();
            plain.prepare(action.step, is_late, &mut dice);
            plain.observe(life);
            varied.iter_mut().for_each(|instance| instance.prepare(action.step, is_late, &mut dice));
            repeated[1..].iter_mut().for_each(Vec::clear);
            for read in reads {
                let words = || words::step(&locals.context, before, action.step, (version, read));
                let failure = |obligation: Obligation| obligation.at(before.me, words());
                let trial = Trial { locals, id, step: action.step, version, read };
                let successor = trial.run(plain, &mut repeated[0], None).map_err(failure)?;
                for (instance, repeated) in varied.iter_mut().zip(&mut repeated[1..]) {
                    let other = trial.run(instance, repeated, Some(successor)).map_err(failure)?;
                    Obligation::Independence.require(other == successor).map_err(failure)?;
                }
                if !all.contains(&successor) {
                    all.push(successor);
                }
            }
        }
        Ok(all)
    }
}

struct Trial<'a> {
    locals: &'a Locals,
    id: u32,
    step: Step,
    version: u64,
    read: Read,
}

impl Trial<'_> {
    /// `expected`: the result of the plain instance, if this is a varied one.
    fn run(
        &self,
        instance: &mut Instance<'_>,
        repeated: &mut Repeated,
        expected: Option<Successor>,
    ) -> Result<Successor, Obligation> {
        let (locals, step) = (self.locals, self.step);
        let Some(mut returned) = instance.returned(instance.local.host.target_of(step), self.version, self.read) else {
            return Ok(expected.expect("canonical ballot numbers leave room for any other"));
        };
        Obligation::LostHostId.require(instance.stops_without_host_id(step, &returned))?;
        let (mut after, mut effects) = instance.take(step, self.read, &mut returned);
        let (reached, situations) = (&locals.reached[usize::from(after.me)], take_situations(&mut effects));
        if situations & !reached.load(Ordering::Relaxed) != 0 {
            reached.fetch_or(situations, Ordering::Relaxed);
        }
        let may_repeat =
            matches!(instance.local.host.target_of(step), Some(Target::Sector(_))) && effects == Effects::default();
        if let Some((_, successor)) = repeated.iter().find(|(host, _)| may_repeat && *host == after.host) {
            return Ok(*successor);
        }
        let unrenamed = may_repeat.then(|| after.host.clone());
        let deeds = instance.deeds(step, &after, &effects, &returned)?;
        let stock = after.take_stock(&locals.context);
        let owes_nothing = instance.check_origins(&stock, &effects, &Returned::default()).is_ok();
        if !owes_nothing {
            instance.check_origins(&stock, &effects, &returned)?;
        }
        after
            .won
            .extend(returned.leader.iter().filter(|leader| instance.is_named_by(leader)).map(|leader| leader.lver.0));
        let mut frame = instance.frame;
        frame.present[usize::from(after.me)] = after.host.generation;
        let after = frame.renamed(after, &stock)?;
        let id = match expected {
            Some((id, _)) => Obligation::Independence.require(*locals.all.get(id) == after).map(|()| id)?,
            None => locals.intern(after, self.id),
        };
        repeated.extend(unrenamed.filter(|_| owes_nothing).map(|host| (host, (id, deeds))));
        Ok((id, deeds))
    }
}

impl Instance<'_> {
    /// Sets the dice and the clock for a step. Any input may come after a deadline that its task has not noticed yet.
    fn prepare(&mut self, step: Step, is_late: bool, dice: &mut Dice) {
        self.dice = Dice::of(&dice.below(u64::MAX));
        let (context, Local { host, me, .. }) = (self.frame.context, &self.local);
        let timeout = context.due(*me).since(NOON).micros();
        let timeouts = if matches!(host.target_of(step), Some(Target::Delta(_))) { 1 } else { 3 };
        let delay = if self.is_varied() { self.dice.below(timeouts * timeout) } else { 0 };
        self.frame.now = context.time_of(host, *me, step, delay + if is_late { timeout } else { 0 });
    }

    /// Takes the step, and then ends the renewal and the reads that the engine has given up.
    fn take(&mut self, step: Step, read: Read, returned: &mut Returned) -> (Local, Effects) {
        let (Frame { context, now, .. }, me) = (self.frame, self.local.me);
        let (mut after, mut effects) = (self.local.clone(), Effects::default());
        let result = match step {
            Step::Succeeds(_) => returned.data.take().map_or(IoResult::Written, IoResult::Read),
            Step::EndsShort(_) => IoResult::Short,
            _ => match read {
                Read::Errno(0) if self.is_varied() => IoResult::NoDevice,
                Read::Errno(errno) if self.is_varied() => IoResult::Failed(errno),
                _ => self.error(),
            },
        };
        if read == Read::Expired {
            after.host.wait_long();
        }
        context.take(&mut after.host, me, (step, now), result, &mut effects);
        if after.host.flights.iter().any(Flight::is_late_read) {
            effects.is_irregular |= !self.is_varied() && !self.is_like_added_late_read(&after);
            let result = match self.dice.below(4) {
                0 | 1 if self.is_varied() => IoResult::Read(self.any_data()),
                2 if self.is_varied() => IoResult::Short,
                _ => self.error(),
            };
            context.take(&mut after.host, me, (Step::LateReadsEnd, now), result, &mut effects);
        }
        if let Some(renewals) = self.renewals.clone() {
            renewals.finish(context, &mut after.host, now);
        }
        (after, effects)
    }

    /// If this instance has renewals: whether the step and those after it would end like a crash, had the host id been
    /// lost just before.
    fn stops_without_host_id(&mut self, step: Step, returned: &Returned) -> bool {
        let Some(renewals) = self.renewals.clone().filter(|_| self.dice.one_in(2)) else { return true };
        let (context, me) = (self.frame.context, self.local.me);
        let (mut host, mut effects) = (self.local.host.clone(), Effects::default());
        renewals.lose(context, &mut host, &mut self.dice);
        let mut next = (step, returned.data.clone());
        for _ in 0..STEPS_AFTER_LOSS {
            let (step, data) = next;
            let result =
                if let Step::Succeeds(_) = step { data.map_or(IoResult::Written, IoResult::Read) } else { FAILED };
            let mut before = host.flights.clone();
            if let Step::Succeeds(at) | Step::Fails(at) | Step::EndsShort(at) = step {
                before.remove(at.into());
            }
            let now = context.time_of(&host, me, step, 0);
            context.take(&mut host, me, (step, now), result, &mut effects);
            if host.flights.iter().any(|it| it.op.may_land() && before.iter().all(|known| known.op != it.op)) {
                return false;
            }
            let step = self.dice.pick(&host.steps());
            if step == Step::Crash {
                break;
            }
            next = (step, host.target_of(step).map(|_| self.any_data()));
        }
        effects.granted.is_none() && effects.chosen.is_empty()
    }

    /// Whether the read that has just timed out has left no more in the engine than the late reads of a varied instance.
    fn is_like_added_late_read(&self, local: &Local) -> bool {
        let (Frame { context, now, .. }, mut copy) = (self.frame, local.clone());
        let read = local.host.flights.iter().find(|flight| flight.is_late_read()).expect("it is in flight");
        context.take(&mut copy.host, local.me, (Step::LateReadsEnd, now), FAILED, &mut Effects::default());
        // Another I/O has waited for the slot.
        if copy.host.flights.len() == local.host.flights.len() {
            return true;
        }
        let slot = context.add_late_read(&mut copy.host, read.task, read.target().expect("it is a read"));
        copy.swap_slots([slot, read.slot]);
        copy.host.engine == local.host.engine
    }

    fn error(&mut self) -> IoResult {
        match self.dice.below(ERRNO_MAX + 1) {
            _ if !self.is_varied() => FAILED,
            0 => IoResult::NoDevice,
            errno => IoResult::Failed(errno as u16),
        }
    }
}
