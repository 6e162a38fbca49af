//! Compares the proof with the complete worlds of the model checker, which has steps of its own.

use crate::checker::Space as _;
use crate::checker::ballots::host::{BallotHost, Effects, NOON, Position};
use crate::checker::ballots::proof::BallotProof;
use crate::checker::ballots::proof::observer::{Observer, Sighting};
use crate::checker::ballots::proof::renewals::Renewals;
use crate::checker::ballots::sizes::STRIDES;
use crate::checker::ballots::turns::Turn;
use crate::checker::ballots::{BLOCKS, Ballots, LEADER, NO_PART, PARTS, REFEREE, Row, Scratch};
use crate::checker::intern::{ById, Memo, content_hash};
use crate::checker::plan::{BallotOptions, BallotPlan};
use crate::checker::search::{Options, explore};
use crate::checker::table::Table;
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Lver, Mbal, Numbers, Visit as _};
use std::collections::VecDeque;
use std::sync::atomic::AtomicBool;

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

fn at_turn(mut row: Row, turn: Turn) -> Row {
    row.turn = turn;
    row
}

/// Searches a world with true numbers and whole engines, and looks up the views of each state. Of the states that the
/// checker would merge, it expands the first.
pub(super) fn compare(proof: &BallotProof, plan: BallotPlan, interruptions: Option<u8>) {
    let (setup, options) = (&proof.locals.context.setup, BallotOptions { interruptions, ..BallotOptions::default() });
    let [mut raw, world] = [(); 2].map(|()| Ballots::with_options(setup.clone(), plan, options).unwrap());
    (raw.context.has_one_worker, raw.context.erases, raw.context.client) = (false, false, proof.locals.context.client);
    let mut start = raw.initial()[0].parts;
    start[LEADER] = raw.intern_sector(Position::Leader, Sector::Leader(raw.context.fresh_leader()));
    let mut left = VecDeque::from([(start, Turn::default(), Observer::default(), [HostBlock::default(); 3])]);
    let (seen, merged, carry, renewed, ids) = (Table::new(), Table::new(), Memo::new(), ById::new(), Memo::new());
    let is_new = |table: &Table<()>, fingerprint| table.insert_or(fingerprint, || (), |_| ()).is_none();
    let (scratch, other) = (&mut Scratch::new(), &mut Scratch::new());
    let mut too_high = 0;
    while let Some((parts, turn, observer, blocks)) = left.pop_front() {
        raw.each_step(
            &at_turn(raw.as_it_is(parts), turn),
            &raw.draft(&parts),
            scratch,
            &mut |action, after, scratch| {
                let turn = raw.with_turn(raw.as_it_is(*after), turn, action).turn;
                if !is_new(&seen, content_hash(&(after, turn.bits()))) {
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
                let hosts = after[..raw.host_count()].iter().map(|id| renewed.get_or(*id, || after_renewal(&raw, *id)));
                let id_of = |it: &Sighting<'_>| {
                    let key = (after[usize::from(it.me)], it.own, it.top, it.present, it.won.clone());
                    Ok(ids.get_or(key, |_| it.id(&proof.locals).unwrap()))
                };
                let (hosts, step) = (hosts.collect::<Vec<_>>(), (action.host, effects));
                let checked = observer.check((&proof.locals, &proof.views), &hosts, &blocks, step, &id_of);
                assert_eq!(checked, Ok(()), "{action:?} leads to\n{}", raw.describe_state(&raw.as_it_is(*after)));
                // True ballot numbers can outgrow the checker's sets, which have room only for canonical ones.
                if blocks.iter().any(|block| block.mbal.0 / raw.context.stride + 4 >= STRIDES) {
                    too_high += 1;
                    return;
                }
                let shift = if blocks.iter().any(|block| block.mbal != Mbal(0)) { raw.context.stride } else { 0 };
                let copy: [u32; PARTS] = std::array::from_fn(|place| match after[place] {
                    NO_PART => NO_PART,
                    part => {
                        carry.get_or((place, part, shift), |_| carried(&raw, &world, place, part, &mut Shift(shift)))
                    }
                });
                if is_new(&merged, at_turn(world.row_after(&world.draft(&copy), &copy, other), turn).fingerprint()) {
                    left.push_back((*after, turn, observer, blocks));
                }
            },
        );
    }
    println!("{} states, {} after merging, {too_high} not expanded: {plan:?}", seen.len(), merged.len());
    assert!(100 * too_high < merged.len());
    // Too eager a merge would leave states out. It would do so in the small worlds, too.
    if merged.len() < 3_000_000 {
        let own = explore(&world, &Options::default(), &|_| (), &AtomicBool::new(false)).unique;
        assert!(100 * merged.len() as u64 >= 95 * own, "the checker has {own} states");
    }
}
