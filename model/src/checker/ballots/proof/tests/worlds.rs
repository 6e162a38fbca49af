//! Compares the proof with the complete worlds of the model checker, which has steps of its own.

use crate::checker::Space as _;
use crate::checker::ballots::host::{BallotHost, Effects, NOON, Position};
use crate::checker::ballots::proof::BallotProof;
use crate::checker::ballots::proof::bystanders::Renewals;
use crate::checker::ballots::proof::observer::Observer;
use crate::checker::ballots::{BLOCKS, Ballots, LEADER, NO_PART, PARTS, REFEREE, Scratch};
use crate::checker::intern::content_hash;
use crate::checker::plan::BallotPlan;
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Lver, Mbal, Numbers, Visit as _};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The checker's versions begin at 1, and it keeps the first round of ballot numbers for ranks.
struct Shift(u64);

impl Numbers for Shift {
    fn lver(&mut self, lver: &mut Lver) {
        lver.0 += u64::from(lver.0 != 0);
    }
    fn mbal(&mut self, mbal: &mut Mbal) {
        mbal.0 += if mbal.0 == 0 { 0 } else { self.0 };
    }
    fn whole_leader(&mut self, leader: &mut Leader) {
        leader.lver = leader.lver.max(Lver(1));
    }
}

/// Returns the id in `world` of a part of `raw`.
fn carried(raw: &Ballots, world: &Ballots, place: usize, part: u32, shift: &mut Shift) -> u32 {
    if place == REFEREE {
        let mut monitor = raw.referees.get(part).monitor.clone();
        monitor.chosen.iter_mut().map(|(lver, ..)| lver).chain([&mut monitor.granted]).for_each(|it| shift.lver(it));
        world.intern_monitor(monitor)
    } else if place < LEADER {
        let mut host = raw.hosts.get(part).host.as_ref().clone();
        host.visit(&raw.context, place as u8, shift);
        host.for_each_block(&mut |block| block.visit(shift));
        world.context.settle(&mut host, &mut Effects::default());
        world.intern_host(place as u8, host)
    } else {
        let mut part = raw.sectors.get(part).clone();
        part.sector.visit(shift);
        part.was.visit(shift);
        world.intern_sector_after(part.position, part.sector, part.was)
    }
}

/// The hosts of a world never renew, and those of the proof have done so.
fn after_renewal(raw: &Ballots, id: u32) -> BallotHost {
    let part = raw.hosts.get(id);
    let mut host = part.host.as_ref().clone();
    Renewals::over(&raw.context.delta_lease(part.me, host.generation)).finish(&raw.context, &mut host, NOON);
    host
}

/// Searches a world with true numbers and whole engines, and looks up the views of each state. Of the states that the
/// checker would merge, it expands the first.
pub(super) fn compare(proof: &BallotProof, plan: BallotPlan) {
    let [mut raw, world] = [(); 2].map(|()| Ballots::new(proof.locals.context.setup.clone(), plan).unwrap());
    (raw.context.forgets, raw.context.client) = (false, proof.locals.context.client);
    let mut start = raw.initial()[0].parts;
    start[LEADER] = raw.intern_sector(Position::Leader, Sector::Leader(raw.context.fresh_leader()));
    let mut left = VecDeque::from([(start, Observer::default(), [HostBlock::default(); 3])]);
    let (mut seen, mut merged, mut carry) = (BTreeSet::new(), BTreeSet::new(), BTreeMap::new());
    let mut renewed = BTreeMap::new();
    let (scratch, other) = (&mut Scratch::new(), &mut Scratch::new());
    while let Some((parts, observer, blocks)) = left.pop_front() {
        raw.each_step(&raw.as_it_is(parts), &raw.draft(&parts), scratch, &mut |action, after, scratch| {
            if !seen.insert(content_hash(after)) {
                return;
            }
            let (me, mut observer, mut blocks) = (usize::from(action.host), observer.clone(), blocks);
            // A damaged block counts as unchanged.
            if let Sector::HostBlock(block) = raw.sectors.get(after[BLOCKS + me]).sector {
                blocks[me] = block;
            }
            let looks = raw.looks(&raw.hosts.get(parts[me]).host, action.kind);
            let effects =
                raw.effects.get(raw.step_result(&parts, action.host, action.kind, looks, scratch).effects.into());
            let hosts: Vec<_> = after[..raw.host_count()]
                .iter()
                .map(|id| renewed.entry(*id).or_insert_with(|| after_renewal(&raw, *id)).clone())
                .collect();
            let checked = observer.check((&proof.locals, &proof.views), &hosts, &blocks, (action.host, effects));
            assert_eq!(checked, Ok(()), "{action:?} leads to\n{}", raw.describe_state(&raw.as_it_is(*after)));
            let shift = if blocks.iter().any(|block| block.mbal != Mbal(0)) { raw.context.stride } else { 0 };
            let copy: [u32; PARTS] = std::array::from_fn(|place| match after[place] {
                NO_PART => NO_PART,
                part => *carry
                    .entry((place, part, shift))
                    .or_insert_with(|| carried(&raw, &world, place, part, &mut Shift(shift))),
            });
            if merged.insert(world.row_after(&world.draft(&copy), &copy, other).fingerprint()) {
                left.push_back((*after, observer, blocks));
            }
        });
    }
    println!("{} states, {} after merging: {plan:?}", seen.len(), merged.len());
    assert!(merged.len() > 1_000, "the world is trivial");
}
