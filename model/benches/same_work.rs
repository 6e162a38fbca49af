//! One small model of Disk Paxos under three searches, without the engine. `same_work.pml` is the same for SPIN.
//!
//! `cargo bench -p model --bench same_work -- own` runs one search, so that its memory can be measured. The others are
//! `stateright` and `adapter`, which is stateright as `leaselab check` calls it.

use model::checker::search::{Options, Order, explore};
use model::checker::{Finding, FollowError, Space, one_by_one};
use model::history::Property;
use stateright::{Checker, Model};
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

const HOSTS: u8 = 3;
const BALLOT_MAX: u8 = 12;
/// SPIN finds as many.
const STATES: u64 = 8_332_460;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Phase {
    #[default]
    Idle,
    Promise,
    ReadPromises,
    Vote,
    ReadVotes,
    Commit,
    Done,
    Aborted,
}

/// A host's block on disk: its highest promise, and the ballot and value of its last vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Block {
    mbal: u8,
    bal: u8,
    inp: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Host {
    phase: Phase,
    /// The blocks that it has read in this phase, one bit each.
    read: u8,
    ballot: u8,
    /// The ballot of the highest vote that it knows, whose `value` it proposes.
    highest: u8,
    value: u8,
    block: Block,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct State {
    hosts: [Host; HOSTS as usize],
    /// The committed values, one bit each.
    owners: u8,
}

impl State {
    fn words(&self) -> [u64; HOSTS as usize] {
        self.hosts.map(|Host { phase, read, ballot, highest, value, block: Block { mbal, bal, inp } }| {
            u64::from_le_bytes([phase as u8 | self.owners << 4, read, ballot, highest, value, mbal, bal, inp])
        })
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.words().into_iter().for_each(|word| hasher.write_u64(word));
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Step {
    host: u8,
    /// The block that the host reads or writes.
    block: u8,
}

struct Paxos;

impl Space for Paxos {
    type State = State;
    type Action = Step;
    type Room = Vec<Step>;

    fn initial(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        for (host, Host { phase, read, ballot, .. }) in (0..).zip(state.hosts) {
            match phase {
                Phase::ReadPromises | Phase::ReadVotes => {
                    steps.extend((0..HOSTS).filter(|block| read >> block & 1 == 0).map(|block| Step { host, block }));
                }
                Phase::Done => {}
                Phase::Aborted if ballot + HOSTS > BALLOT_MAX => {}
                _ => steps.push(Step { host, block: host }),
            }
        }
    }

    fn next(&self, state: &State, step: Step) -> Option<State> {
        let (mut next, block) = (*state, state.hosts[usize::from(step.block)].block);
        let host = &mut next.hosts[usize::from(step.host)];
        match host.phase {
            Phase::Idle | Phase::Aborted => {
                host.ballot += if host.phase == Phase::Idle { step.host + 1 } else { HOSTS };
                (host.highest, host.value) = (block.bal, if block.bal > 0 { block.inp } else { step.host });
                host.phase = Phase::Promise;
            }
            Phase::Promise => {
                host.block.mbal = host.ballot;
                (host.phase, host.read) = (Phase::ReadPromises, 1 << step.host);
            }
            Phase::Vote => {
                host.block = Block { mbal: host.ballot, bal: host.ballot, inp: host.value };
                (host.phase, host.read) = (Phase::ReadVotes, 1 << step.host);
            }
            Phase::ReadPromises | Phase::ReadVotes if block.mbal > host.ballot => {
                (host.phase, host.read) = (Phase::Aborted, 0);
            }
            Phase::ReadPromises | Phase::ReadVotes => {
                let is_first = host.phase == Phase::ReadPromises;
                if is_first && block.bal > host.highest {
                    (host.highest, host.value) = (block.bal, block.inp);
                }
                host.read |= 1 << step.block;
                if host.read == (1 << HOSTS) - 1 {
                    (host.phase, host.read) = (if is_first { Phase::Vote } else { Phase::Commit }, 0);
                }
            }
            Phase::Commit => {
                next.owners |= 1 << host.value;
                host.phase = Phase::Done;
            }
            Phase::Done => return None,
        }
        Some(next)
    }

    fn room(&self) -> Vec<Step> {
        Vec::new()
    }

    fn each_next(&self, state: &State, room: &mut Vec<Step>, each: &mut impl FnMut(Step, Option<State>)) {
        one_by_one(self, state, room, each);
    }

    fn fingerprint(&self, state: &State) -> u64 {
        let mix = |word: u64| {
            let product = u128::from(word) * 0x9e37_79b9_7f4a_7c15;
            (product >> 64) as u64 ^ product as u64
        };
        state.words().into_iter().fold(0x243f_6a88_85a3_08d3, |hash, word| mix(mix(hash ^ word))).max(1)
    }

    fn finding(&self, state: &State) -> Option<Finding> {
        (state.owners.count_ones() > 1).then_some(Finding::Violated(Property::Agreement))
    }

    fn owners(&self, state: &State) -> u8 {
        state.owners
    }

    fn is_crash(&self, _: Step) -> bool {
        false
    }

    fn watched(&self) -> &'static [Property] {
        &[Property::Agreement]
    }

    fn follow(&self, _: &State, _: &[Step], _: &mut model::World, _: &mut dyn model::Sink) -> Result<(), FollowError> {
        Err(FollowError { step: 0, why: "this model has no engine".to_owned() })
    }

    fn reached(&self) -> Vec<(&'static str, bool)> {
        Vec::new()
    }
}

impl Model for Paxos {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        self.initial()
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        Space::actions(self, state, steps);
    }

    fn next_state(&self, state: &State, step: Step) -> Option<State> {
        self.next(state, step)
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::always("one owner", |paxos: &Paxos, state| paxos.finding(state).is_none())]
    }
}

fn main() {
    let options = |order| Options { threads: 1, order, first_finding_only: true, ..Options::default() };
    for search in std::env::args() {
        let states = match search.as_str() {
            "own" => explore(&Paxos, &options(Order::DepthFirst), &|_| {}, &AtomicBool::new(false)).unique,
            "adapter" => {
                model::checker::stateright::run(Arc::new(Paxos), &options(Order::BreadthFirst), Arc::default()).unique
            }
            "stateright" => Paxos.checker().spawn_bfs().join().unique_state_count() as u64,
            _ => continue,
        };
        assert_eq!(states, STATES, "each search does the same work");
        println!("{search}: {states} states");
    }
}
