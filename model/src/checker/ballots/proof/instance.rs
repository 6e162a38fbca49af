//! Turns an abstract host back into one that can run.
//!
//! The *plain* instance keeps the canonical numbers. A *varied* one differs from it in all that the abstraction leaves
//! out, and must take the same step.

use super::board::{HOSTS_MAX, Owner};
use super::bystanders::TASKS;
use super::dice::Dice;
use super::lives::Life;
use super::local::{BAD_RECORD, EARLIER, Frame, Inventory, Local, PRESENT, rank};
use super::renewals::Renewals;
use crate::checker::ballots::host::{NOON, Position, ResourceContext, Target};
use crate::few::SortFew as _;
use lease_core::Refusal;
use lease_core::api::Slot;
use lease_core::format::{DeltaLease, HostBlock, Leader};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Numbers, Stamp, Time, Visit};

/// The highest error number of Linux.
pub(super) const ERRNO_MAX: u64 = 133;

pub(super) struct Instance<'a> {
    pub(super) local: Local,
    pub(super) stock: Inventory,
    pub(super) frame: Frame<'a>,
    pub(super) dice: Dice,
    /// The renewals that go on beside the step.
    pub(super) renewals: Option<Renewals>,
    variation: Option<Variation<'a>>,
}

impl<'a> Instance<'a> {
    pub(super) fn plain(context: &'a ResourceContext, canonical: &Local) -> Instance<'a> {
        let (mut local, dice) = (canonical.clone(), Dice::of(&()));
        Instance {
            stock: local.take_stock(context),
            local,
            frame: Frame::canonical(context),
            dice,
            renewals: None,
            variation: None,
        }
    }

    /// Returns a varied instance of this plain one, with room for a record of this canonical version. If it `is_young`,
    /// hosts are in their first generation where the state allows that.
    pub(super) fn varied(&self, version: u64, life: Option<(u8, Life)>, salt: u64, is_young: bool) -> Instance<'a> {
        let (mut local, context) = (self.local.clone(), self.frame.context);
        let mut dice = Dice::of(&salt);
        let mut versions: Vec<_> = self.stock.versions.iter().copied().chain([version, local.top]).collect();
        versions.retain(|lver| (1..=local.top).contains(lver));
        versions.sort_few();
        versions.dedup();
        let mut ballots = dice.ladder(self.stock.ballots.len(), 0, context.stride);
        ballots.iter_mut().for_each(|round| *round = *round * context.stride + context.id(local.me).0);
        let mut earlier = [(); HOSTS_MAX].map(|()| Generation(dice.gap(1).saturating_sub(dice.below(3)).max(1)));
        let mut present = earlier.map(|earlier| Generation(earlier.0 + dice.gap(1)));
        for (host, id) in context.ids.iter().enumerate() {
            if is_young && !self.stock.rejoined.contains(id) && !dice.one_in(4) {
                (earlier[host], present[host]) = (Generation(0), Generation(1));
            }
        }
        let versions = [dice.ladder(versions.len(), 1, 1), versions];
        let mut variation =
            Variation { context, salt, versions, ballots: [ballots, self.stock.ballots.clone()], earlier, present };
        local.visit(context, &mut variation);
        local.top = variation.version(local.top);
        local.won.iter_mut().for_each(|lver| *lver = variation.version(*lver));
        if local.host.engine.is_some() && dice.one_in(8) {
            for _ in 0..=dice.below(3) {
                let other = dice.below(context.hosts().into()) as u8;
                let target = dice.pick(&[
                    Target::Area,
                    Target::Blocks,
                    Target::Sector(Position::Block(other)),
                    Target::Delta(other),
                ]);
                context.add_late_read(&mut local.host, dice.pick(&TASKS), target);
            }
        }
        local.swap_slots([2, 4].map(|end| Slot(dice.below(end) as u16)));
        let (stock, frame) = (local.take_stock(context), Frame { present, ..self.frame });
        let mut varied = Instance { local, stock, frame, dice, renewals: None, variation: Some(variation) };
        if varied.local.host.engine.is_some() && varied.dice.one_in(if version == 0 { 8 } else { 32 }) {
            let renewals = Renewals::over(&varied.delta_lease(self.local.me));
            varied.renewals.insert(renewals).begin(context, &mut varied.local.host, &mut varied.dice);
        }
        varied.observe(life);
        varied
    }

    pub(super) fn is_varied(&self) -> bool {
        self.variation.is_some()
    }

    /// Gives a record with canonical numbers those of this instance.
    pub(super) fn translated<R: Visit>(&mut self, mut record: R) -> R {
        self.variation.iter_mut().for_each(|variation| record.visit(variation));
        record
    }

    pub(super) fn delta_lease(&mut self, host: u8) -> DeltaLease {
        self.translated(self.frame.context.delta_lease(host, PRESENT))
    }

    pub(super) fn has(&self, owner: Owner) -> bool {
        owner.is_present || self.frame.present[usize::from(owner.host)] > Generation(1)
    }

    /// Returns the host id of an owner, and any generation that it stands for.
    pub(super) fn any_of(&mut self, owner: Owner) -> (HostId, Generation) {
        let present = self.frame.present[usize::from(owner.host)];
        (
            self.frame.context.id(owner.host),
            if owner.is_present || !self.has(owner) { present } else { Generation(self.dice.within(1, present.0 - 1)) },
        )
    }

    /// Fills the engine's table of hosts. Only the `known` entry may matter.
    pub(super) fn observe(&mut self, known: Option<(u8, Life)>) {
        let mut table = Vec::new();
        for host in 0..self.frame.context.hosts() {
            let life = match known {
                Some((of, life)) if of == host => life,
                _ if self.is_varied() => Life::any(&mut self.dice),
                _ => continue,
            };
            let earlier = self.variation.as_ref().map_or(EARLIER, |variation| variation.earlier[usize::from(host)]);
            table.extend(life.entry(self.delta_lease(host), earlier));
        }
        self.local.host.assume_scanned(&table);
    }
}

/// Returns the canonical host id and generation of an owner.
pub(super) fn canonical(context: &ResourceContext, owner: Owner) -> (HostId, Generation) {
    (context.id(owner.host), if owner.is_present { PRESENT } else { EARLIER })
}

/// Replaces canonical numbers by others in the same order. Equal records stay equal.
struct Variation<'a> {
    context: &'a ResourceContext,
    salt: u64,
    /// The new numbers, and the canonical ones.
    versions: [Vec<u64>; 2],
    ballots: [Vec<u64>; 2],
    earlier: [Generation; HOSTS_MAX],
    present: [Generation; HOSTS_MAX],
}

impl Variation<'_> {
    fn version(&self, lver: u64) -> u64 {
        let [new, old] = &self.versions;
        match rank(old, lver) {
            Some(rank) => new[rank],
            None if lver == 0 => 0,
            None => new.last().map_or(1, |top| top + 1),
        }
    }

    /// Lets different records name different earlier generations of one host.
    fn spread(&self, id: HostId, generation: &mut Generation, key: (Lver, Mbal)) {
        if let Some(host) = self.context.index_of(id).filter(|host| *generation == self.earlier[*host]) {
            generation.0 = Dice::of(&(self.salt, key)).within(1, self.present[host].0 - 1);
        }
    }

    fn restamp(&self, stamp: &mut Stamp, key: (HostId, Lver)) {
        if !stamp.is_free() {
            *stamp = Dice::of(&(self.salt, key)).stamp();
        }
    }
}

impl Numbers for Variation<'_> {
    fn time(&mut self, time: &mut Time) {
        if *time == NOON {
            *time = Time::from_secs(NOON.second().0.saturating_sub(Dice::of(&self.salt).gap(1) - 1));
        }
    }
    fn stamp(&mut self, by: HostId, stamp: &mut Stamp) {
        self.restamp(stamp, (by, Lver(0)));
    }
    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(host) = self.context.index_of(of).filter(|_| *generation != Generation(0)) {
            *generation = if *generation == PRESENT { self.present[host] } else { self.earlier[host] };
        }
    }
    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = self.version(lver.0);
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        mbal.0 = rank(&self.ballots[1], mbal.0).map_or(0, |rank| self.ballots[0][rank]);
    }
    fn refusal(&mut self, refusal: &mut Refusal) {
        if let Refusal::Errno(_) = refusal {
            let errno = (self.salt % (ERRNO_MAX + 1)) as u16;
            *refusal = if errno == 0 { Refusal::NoDevice } else { Refusal::Errno(errno) };
        } else if BAD_RECORD.contains(refusal) {
            *refusal = Dice::of(&self.salt).pick(&BAD_RECORD);
        }
    }
    fn whole_leader(&mut self, leader: &mut Leader) {
        // The owner of the top version is compared with the table of hosts.
        if self.versions[0].last() != Some(&leader.lver.0) {
            self.spread(leader.owner_id, &mut leader.owner_generation, (leader.lver, Mbal(0)));
        }
        self.restamp(&mut leader.timestamp, (leader.owner_id, leader.lver));
        if let Some(host) = self.context.index_of(leader.write_id) {
            let mut dice = Dice::of(&(self.salt, leader.lver, host, leader.timestamp));
            leader.write_timestamp = dice.stamp();
            leader.write_generation = dice.pick(&[self.present[host], self.earlier[host]]).max(Generation(1));
        }
    }
    fn whole_block(&mut self, block: &mut HostBlock) {
        self.spread(block.inp, &mut block.inp2, (block.lver, block.bal));
        self.restamp(&mut block.inp3, (block.inp, block.lver));
    }
}
