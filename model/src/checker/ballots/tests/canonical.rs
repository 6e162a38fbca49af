//! Proofs that a canonical state stands for all that it was made from: on random walks, and on every state of a small world.

use super::super::host::{BallotHost, NOON, Position};
use super::super::parts::SectorPart;
use super::super::renaming::Renaming;
use super::super::{BLOCKS, Ballots, HostPart, LEADER, Move, PARTS, REFEREE, Row, Scratch};
use super::{CALM, world};
use crate::checker::Space;
use crate::checker::assert_count;
use crate::checker::plan::{BallotPlan, Reductions};
use expect_test::expect;
use lease_core::format::{HostBlock, Leader, Sector};
use lease_core::numbers::{Generation, Lver, Mbal, Stamp};
use lease_core::profile::Profile;
use proptest::prelude::*;
use std::collections::{BTreeSet, VecDeque};

/// A source of numbers that is the same in every run (xorshift).
pub(super) struct RandomStream(pub(super) u64);

impl RandomStream {
    pub(super) fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) as usize % end
    }
}

/// The largest number that a raw state may have, so that a step finds room.
const ENOUGH: u64 = 18;

impl Ballots {
    /// A step as it is, its numbers left alone.
    fn raw_step(&self, row: &Row, action: Move) -> Row {
        self.as_it_is(self.parts_after_move(row.parts, action, &mut Scratch::nothing()))
    }

    /// What may happen, gaps being what they are.
    pub(super) fn raw_actions(&self, row: &Row) -> Vec<Move> {
        let mut actions = Vec::new();
        self.actions(row, &mut actions);
        actions.retain(|action| action.stretch == 0);
        actions
    }

    /// A raw state and the canonical one that stands for it agree: the same may happen, and whatever happens leads to
    /// states that agree again, by one of the ways in which the gaps may be stretched.
    fn agree(&self, raw: &Row, canonical: &Row) -> Result<(), TestCaseError> {
        let mut stretched = Vec::new();
        self.actions(canonical, &mut stretched);
        let raw_actions = self.raw_actions(raw);
        let plain = stretched.iter().filter(|action| action.stretch == 0).copied().collect::<Vec<_>>();
        prop_assert_eq!(&raw_actions, &plain, "{}\n{}", self.describe_state(raw), self.describe_state(canonical));
        prop_assert_eq!(self.owners(raw), self.owners(canonical));
        for action in raw_actions {
            let wanted = self.row(self.raw_step(raw, action).parts);
            let ways = stretched.iter().filter(|it| Move { stretch: 0, ..**it } == action);
            let found = ways.map(|it| self.next(canonical, *it).expect("it may happen")).collect::<Vec<_>>();
            prop_assert!(
                found.contains(&wanted),
                "{}\nfrom\n{}\ncanonically\n{}\nleads to\n{}\nand not to\n{}\n{}",
                self.describe_action(raw, action),
                self.describe_state(raw),
                self.describe_state(canonical),
                self.describe_state(&wanted),
                self.describe_state(&found[0]),
                self.difference(&wanted, &found[0]),
            );
        }
        Ok(())
    }

    /// Another state that the same canonical one stands for: clocks of versions, ballots and lives moved on, gaps that
    /// stand for more made wider, and what was forgotten made up anew.
    fn spread(&self, canonical: &Row, dice: &mut RandomStream) -> Row {
        let mut parts = canonical.parts;
        let renaming = Renaming::spreading(self.sets(&parts), &self.context, &mut |end| dice.below(end));
        let floor = renaming.new_floor();
        parts = self.renamed(&self.draft(&parts), &self.prepare(renaming), &mut Scratch::nothing());
        for host in 0..self.host_count() {
            let part = self.sectors.get(parts[BLOCKS + host]);
            let block = match part.sector {
                Sector::HostBlock(block) if block == (HostBlock { mbal: block.mbal, ..HostBlock::default() }) => block,
                _ => continue,
            };
            // Votes of versions that are over, or that are superseded by the block of another host.
            let standing =
                (0..self.host_count()).filter(|other| *other != host).map(|other| self.version_in(&parts, other));
            let over = standing.max().unwrap_or(0).max(floor - 1);
            if over > 1 && dice.below(2) == 0 && !self.context.flags_outlive {
                let block = HostBlock {
                    lver: Lver(1 + dice.below(over as usize - 1) as u64),
                    bal: Mbal(block.mbal.0),
                    inp: self.context.ids[dice.below(self.host_count())],
                    inp2: Generation(1),
                    ..block
                };
                let position = Position::Block(host as u8);
                parts[BLOCKS + host] = self.intern_sector(position, Sector::HostBlock(block));
            }
        }
        self.spread_leader(&mut parts, dice);
        self.as_it_is(parts)
    }

    /// The version in the block of a host on disk, if blocks grow; 0: none.
    fn version_in(&self, parts: &[u32; PARTS], host: usize) -> u64 {
        match &self.sectors.get(parts[BLOCKS + host]).sector {
            Sector::HostBlock(block) if self.context.blocks_grow => block.lver.0,
            _ => 0,
        }
    }

    /// Makes up a leader where only its version is known, and nobody compares it with another.
    fn spread_leader(&self, parts: &mut [u32; PARTS], dice: &mut RandomStream) {
        let Sector::Leader(leader) = &self.sectors.get(parts[LEADER]).sector else { return };
        let sets = self.sets(parts);
        if !sets.leader_is_one_of_its_version() || sets.is_compared() || dice.below(2) == 0 {
            return;
        }
        let free = leader.timestamp.is_free() || dice.below(2) == 0;
        let leader = Leader {
            timestamp: if free { Stamp::FREE } else { NOON.second().stamp() },
            owner_id: self.context.ids[dice.below(self.host_count())],
            owner_generation: Generation(1),
            write_id: self.context.ids[dice.below(self.host_count())],
            write_generation: Generation(1),
            ..leader.clone()
        };
        // A leader that names an earlier instance of a host, as owner or as writer, would distinguish the instances.
        let own = |(me, part): (usize, &HostPart)| {
            let (id, again) = (self.context.ids[me], part.host.generation > Generation(1));
            leader.owner_id == id && (again || part.host.engine.is_some()) || leader.write_id == id && again
        };
        if !self.hosts_of(parts).enumerate().any(own) {
            parts[LEADER] = self.intern_sector(Position::Leader, Sector::Leader(leader));
        }
    }

    /// The lines in which two states differ inside.
    fn difference(&self, one: &Row, other: &Row) -> String {
        let lines = |row: &Row| {
            let hosts = row.parts[..self.host_count()].iter().map(|id| format!("{:#?}", self.hosts.get(*id).host));
            let monitor = format!("{:#?}", self.referees.get(row.parts[REFEREE]).monitor);
            hosts.chain([monitor]).collect::<String>().lines().map(str::to_owned).collect::<Vec<_>>()
        };
        let pairs = lines(one).into_iter().zip(lines(other)).enumerate();
        let differing = pairs.filter(|(_, (one, other))| one != other).take(8);
        differing.map(|(line, (one, other))| format!("line {line}: {one} | {other}\n")).collect()
    }

    /// A canonical state in which a block has a ballot number. (Before that, the lowest number of all would be taken for
    /// the rank of a vote, which canonical states have instead of the numbers of old ballots.)
    fn somewhere(&self, dice: &mut RandomStream) -> Row {
        let mut row = self.initial()[0];
        let far = dice.below(60);
        for step in 0.. {
            let mut actions = Vec::new();
            self.actions(&row, &mut actions);
            let numbered = self.sets(&row.parts).may_forget_ballots(&self.context)
                || self.context.may_zero
                || self.context.format.is_caw();
            // Where both blocks are damaged nobody ever has a number again.
            if actions.is_empty() || step % 200 == 199 {
                row = self.initial()[0];
            } else if step >= far && numbered {
                break;
            } else {
                row = self.next(&row, actions[dice.below(actions.len())]).expect("it may happen");
            }
        }
        row
    }

    pub(super) fn walk_and_compare(&self, seed: u64, steps: usize) -> Result<(), TestCaseError> {
        let mut dice = RandomStream(seed | 1);
        let mut raw = self.somewhere(&mut dice);
        for _ in 0..steps {
            let canonical = self.row(raw.parts);
            if self.finding(&canonical).is_some() || self.sets(&raw.parts).largest() > ENOUGH {
                raw = self.somewhere(&mut dice);
                continue;
            }
            self.agree(&raw, &canonical)?;
            let spread = self.spread(&canonical, &mut dice);
            let again = self.row(spread.parts);
            prop_assert_eq!(
                again,
                canonical,
                "{}\nfrom\n{}\nand not\n{}",
                self.describe_state(&spread),
                self.describe_state(&canonical),
                self.describe_state(&again)
            );
            if self.sets(&spread.parts).largest() <= ENOUGH {
                self.agree(&spread, &canonical)?;
            }
            let actions = self.raw_actions(&raw);
            match actions.is_empty() {
                true => raw = self.somewhere(&mut dice),
                false => raw = self.raw_step(&raw, actions[dice.below(actions.len())]),
            }
        }
        Ok(())
    }
}

impl Ballots {
    /// The start, with the last host about to ask for the only time.
    fn where_the_last_asks_once(&self) -> Row {
        let mut parts = self.initial()[0].parts;
        let me = self.host_count() - 1;
        let host = BallotHost { acquires: Some(0), ..self.hosts.get(parts[me]).host.as_ref().clone() };
        parts[me] = self.intern_host(me as u8, host);
        self.row(parts)
    }

    /// The nearest state in which a leader names a host as owner that another host wrote, and that the owner does not use.
    fn where_another_decided(&self) -> Row {
        let mut left = VecDeque::from(self.initial());
        let mut seen = BTreeSet::new();
        while let Some(state) = left.pop_front() {
            let decided_by_another = match &self.sectors.get(state.parts[LEADER]).sector {
                Sector::Leader(leader) => !leader.timestamp.is_free() && leader.owner_id != leader.write_id,
                _ => false,
            };
            if decided_by_another && self.owners(&state) == 0 {
                return state;
            }
            self.each_next(&state, &mut self.room(), &mut |_, next| {
                left.extend(next.filter(|next| seen.insert(next.fingerprint())));
            });
        }
        unreachable!("a vote that a host gave up is decided by another")
    }

    /// The same state as in another world, whose numbers are left alone.
    fn taken_from(&self, other: &Ballots, row: &Row) -> Row {
        let mut parts = row.parts;
        for (me, part) in other.hosts_of(&row.parts).enumerate() {
            parts[me] = self.intern_host(me as u8, part.host.as_ref().clone());
        }
        for part in &mut parts[LEADER..=LEADER + self.host_count()] {
            let SectorPart { position, sector, was, .. } = other.sectors.get(*part).clone();
            *part = self.intern_sector_after(position, sector, was);
        }
        parts[REFEREE] = self.intern_monitor(other.referees.get(row.parts[REFEREE]).monitor.clone());
        self.as_it_is(parts)
    }
}

/// Compares every state that can come of one with the canonical state that stands for it. Two states are one only if they
/// are where no version is forgotten, and nothing of the first is made canonical. Returns the number of states.
fn compare_every_state(plan: BallotPlan, start: impl Fn(&Ballots) -> Row) -> usize {
    let space = world(2, Profile::HARDENED, plan);
    let reductions = Reductions { memory: false, ..plan.reductions };
    let unforgetful = world(2, Profile::HARDENED, BallotPlan { reductions, ..plan });
    let mut seen = BTreeSet::new();
    let mut left = VecDeque::from([start(&space)]);
    while let Some(state) = left.pop_front() {
        if !seen.insert(unforgetful.row(unforgetful.taken_from(&space, &state).parts).fingerprint()) {
            continue;
        }
        // As on walks, which begin where a block has a number.
        if !space.sets(&state.parts).may_forget_ballots(&space.context) {
            space.each_next(&state, &mut space.room(), &mut |_, next| left.extend(next));
            continue;
        }
        if let Err(difference) = space.agree(&state, &space.row(state.parts)) {
            panic!("{difference}");
        }
        left.extend(space.raw_actions(&state).into_iter().map(|action| space.raw_step(&state, action)));
    }
    seen.len()
}

const TORN: BallotPlan = BallotPlan { acquires: Some(2), late_writes: Some(1), torn_blocks: true, ..CALM };

#[test]
#[ignore = "slow"]
fn canonical_states_stand_for_every_state_of_a_small_world() {
    assert_count(compare_every_state(TORN, Ballots::where_the_last_asks_once), expect!["52131"]);
}

// Walks hardly ever come there.
#[test]
fn canonical_states_stand_for_all_that_comes_of_a_vote_that_another_host_decided() {
    assert_count(compare_every_state(TORN, Ballots::where_another_decided), expect!["16163"]);
}

// No block can be damaged here. So a leader that its owner could only free after a damaged block is forgotten, and the
// engine must not keep a ballot for that clean-up either.
#[test]
fn canonical_states_stand_for_every_state_if_no_write_is_late_enough_to_tear() {
    assert_count(
        compare_every_state(BallotPlan { late_writes: Some(0), ..TORN }, Ballots::where_the_last_asks_once),
        expect!["3284"],
    );
}

#[test]
fn canonical_states_stand_for_every_state_of_a_small_world_with_sharers() {
    let plan = BallotPlan { acquires: Some(1), shared: true, conversions: true, ..CALM };
    assert_count(compare_every_state(plan, |space| space.initial()[0]), expect!["5682"]);
}

#[test]
#[ignore = "slow"]
fn canonical_states_stand_for_every_state_if_a_read_fails_or_times_out() {
    let plan = BallotPlan { acquires: Some(2), errors: Some(1), ..CALM };
    let starts = [Ballots::where_the_last_asks_once, Ballots::where_another_decided];
    assert_count(starts.map(|start| compare_every_state(plan, start)), expect!["[21569, 6630]"]);
}
