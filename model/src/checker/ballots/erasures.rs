//! Tests that the engine under test uses nothing that canonical states erase.
//!
//! A *twin* of the space keeps whole ballots and all leaders, and takes random walks. The space must have a path with
//! the same moves, along which each host does the same.

use super::host::{BallotHost, FlightOp};
use super::{Ballots, Move, Row};
use crate::checker::Space as _;
use crate::checker::hash::content_hash;
use crate::checker::plan::{BallotOptions, BallotPlan, Reductions};

const STEPS_PER_WALK: u64 = 100;
/// A step of the twin costs about as much as so many states of a search.
const STATES_PER_STEP: u64 = 25;
const WALKS_MIN: u64 = 8;

impl Ballots {
    /// Takes walks that cost about as much as a search of so many `states`.
    pub(super) fn compare_with_twin(&self, states: u64) -> Result<(), String> {
        let (twin, walks) = (self.twin(), states / (STATES_PER_STEP * STEPS_PER_WALK));
        (0..walks.max(WALKS_MIN)).try_for_each(|walk| self.follow_walk(&twin, walk))
    }

    fn twin(&self) -> Ballots {
        let plan = BallotPlan { reductions: Reductions { memory: false, ..self.plan.reductions }, ..self.plan };
        let (io_faults, allowance) = (self.asks_late.then_some(self.io_faults), self.allowance);
        let options = BallotOptions { io_faults, allowance, interruptions: self.interruptions, is_walked: false };
        let mut twin = Ballots::with_options(self.context.setup.clone(), plan, options).expect("this space was built");
        (twin.context.erases, twin.only) = (false, self.only);
        twin
    }

    fn follow_walk(&self, twin: &Ballots, walk: u64) -> Result<(), String> {
        // A move stands for several if it stretches gaps, so the space may be in any of several states.
        let (mut whole, mut possible) = (twin.initial()[0], self.initial());
        for step in 0..STEPS_PER_WALK {
            let moves = twin.moves(&whole);
            if moves.is_empty() {
                break;
            }
            let draw = |attempt: u64| moves[(content_hash(&(walk, step, attempt)) % moves.len() as u64) as usize];
            // Otherwise the faults would all come at the start, and keep ballots from ending.
            let is_fault = |it: &Move| it.kind.is_crash() || it.kind.is_late() || it.kind.is_error();
            let taken = (0..walk % 4).map(draw).find(|it| !is_fault(it)).unwrap_or_else(|| draw(4));
            let next = twin.next(&whole, taken).expect("it is a move of that state");
            let mut following = Vec::new();
            for state in &possible {
                let same = self.moves(state).into_iter().filter(|it| Move { stretch: taken.stretch, ..*it } == taken);
                for found in same.filter_map(|it| self.next(state, it)) {
                    following
                        .extend((!following.contains(&found) && self.looks_like(&found, twin, &next)).then_some(found));
                }
            }
            if following.is_empty() {
                return Err(twin.describe_action(&whole, taken));
            }
            (whole, possible) = (next, following);
        }
        Ok(())
    }

    fn moves(&self, state: &Row) -> Vec<Move> {
        let mut moves = Vec::new();
        self.actions(state, &mut moves);
        moves
    }

    fn looks_like(&self, state: &Row, twin: &Ballots, whole: &Row) -> bool {
        self.finding(state).is_some() == twin.finding(whole).is_some()
            && (0..self.host_count())
                .all(|host| conduct(self.host_at(state, host)) == conduct(twin.host_at(whole, host)))
    }
}

/// Returns what a host does, without any number: the state of its client, and its I/O.
fn conduct(host: &BallotHost) -> impl PartialEq {
    let io = host.flights.iter().map(|flight| match &flight.op {
        FlightOp::Read(target, _) | FlightOp::Pieces(target, _) => (Some(*target), None),
        write => (None, write.written()),
    });
    (std::mem::discriminant(&host.client), host.wakes.len(), io.collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checker::ballots::host::ResourceContext;
    use crate::setup::Setup;
    use lease_core::profile::Profile;

    #[test]
    fn an_erased_value_that_the_engine_uses_is_noticed() {
        let compare = |profile, plan, erase_more: fn(&mut ResourceContext)| {
            // A space remembers its steps, so the one that erases more must be new.
            let [sound, mut world] =
                [(); 2].map(|()| Ballots::new(Setup::contenders(2, profile).into(), plan).unwrap());
            assert_eq!(sound.compare_with_twin(200_000), Ok(()));
            erase_more(&mut world.context);
            assert!(world.compare_with_twin(200_000).is_err(), "{plan:?}");
        };
        compare(Profile::HARDENED, BallotPlan { errors: None, ..BallotPlan::CALM }, |it| it.reads_fail = false);
        compare(Profile::HARDENED, BallotPlan { late_writes: None, ..BallotPlan::CALM }, |it| it.writes_fail = false);
        compare(Profile::SANLOCK_3_8_5, BallotPlan::CALM, |it| it.blocks_grow = true);
    }
}
