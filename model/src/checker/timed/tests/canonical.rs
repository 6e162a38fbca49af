//! Checks that canonical numbers change nothing. Both tests work on raw values, where every clock, stamp, generation
//! and version continues to grow, and compare the results with the space.
//!
//! The walks are those of `timed/walks.rs`.
//! *Re-concretisation*: a canonical state represents many raw ones. The test draws one of them, and all its actions
//! must lead where the space says. Each test finds mistakes that the other cannot see.

use super::machines::{SAFE, machines};
use super::{ROLE, setup};
use crate::checker::Space;
use crate::checker::plan::TimedPlan;
use crate::checker::timed::canon::{Kind, Number};
use crate::checker::timed::disk::SLOTS;
use crate::checker::timed::host::{Io, IoKind};
use crate::checker::timed::setting::HOSTS;
use crate::checker::timed::walks::{Die, Raw, choose};
use crate::checker::timed::{Action, State, Timed, canon};
use crate::depth::depth;
use crate::setup::WdmdProfile;
use lease_core::api::Slot;
use lease_core::format::{Sector, SectorKind};
use lease_core::numbers::{Generation, HostId, Lver, Numbers, Second, Span, Stamp, Time};
use lease_core::profile::Profile;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Replaces canonical numbers by raw ones.
struct Spread<'a> {
    space: &'a Timed,
    die: &'a mut Die,
    /// The host to which the times belong, and by how much its clock is ahead.
    own: Option<(usize, u64)>,
    ahead: [u64; HOSTS],
    stamps: &'a mut BTreeMap<(usize, u64), u64>,
    generations: &'a [[u64; 16]; SLOTS],
    present: u64,
    far: u64,
}

impl Numbers for Spread<'_> {
    fn time(&mut self, time: &mut Time) {
        let (_, ahead) = self.own.expect("only hosts have times");
        *time = time.after(Span::from_secs(ahead));
    }

    fn second(&mut self, second: &mut Second) {
        let (host, ahead) = self.own.expect("only hosts have times");
        let now = self.space.setting.now(host).0;
        let oldest = self.space.setting.oldest[host];
        *second = match second.0 {
            0 => return,
            // "Long ago" has no fixed distance from other times.
            value @ 1..=3 => Second(now + ahead - 2_000 - self.far - value),
            value if value < now && now - value > oldest => Second(value + ahead - (now - value - oldest) * 17),
            value => Second(value + ahead),
        };
    }

    fn stamp(&mut self, by: HostId, stamp: &mut Stamp) {
        let Some(slot) = self.space.setting.layout.slot(by) else { return };
        if stamp.0 <= 1 {
            return;
        }
        let fixed = (0..self.space.hosts()).find(|host| self.space.setting.now(*host).0 == stamp.0);
        if let Some(host) = fixed {
            stamp.0 += self.ahead[host];
            return;
        }
        let fresh = 100_000 + self.die.below(1_000) * 100 + stamp.0;
        stamp.0 = *self.stamps.entry((slot, stamp.0)).or_insert(fresh);
    }

    fn generation(&mut self, of: HostId, generation: &mut Generation) {
        if let Some(slot) = self.space.setting.layout.slot(of) {
            generation.0 = self.generations[slot][generation.0 as usize];
        }
    }

    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = match lver.0 {
            0 => 0,
            1 => 1 + self.die.below(self.present - 1),
            ahead => self.present + ahead - 2,
        };
    }
}

/// Draws one of the raw states that a canonical state represents.
fn concrete(space: &Timed, state: &State, die: &mut Die) -> Raw {
    let mut raw = Raw::of(space, state);
    let ahead: [u64; HOSTS] = std::array::from_fn(|_| 10_000 + die.below(100_000));
    let mut stamps = BTreeMap::new();
    let generations = std::array::from_fn(|slot: usize| {
        let (mut table, mut value) = ([0; 16], 0);
        let never =
            |lease: &Sector| matches!(lease, Sector::Delta { lease, .. } if lease.owner_generation == Generation(0));
        if space.setting.constant[slot].is_some() || never(space.lease(state, slot)) {
            // These numbers must keep their values: others see an ideal observer unchanged, and a slot that was never
            // acquired still has generation 0.
            return std::array::from_fn(|rank| rank as u64);
        }
        for (rank, place) in table.iter_mut().enumerate().skip(1) {
            value += if rank as u64 > canon::WRITABLE { 1 } else { 1 + die.below(5) };
            *place = value;
        }
        table
    });
    let present = 5 + die.below(1_000);
    let unit = space.setting.setup.disks[0].sector_size;
    for index in 0..=space.hosts() {
        let own = (index < space.hosts()).then(|| (index, ahead[index]));
        let far = die.below(3_000);
        let mut spread =
            Spread { space, die, own, ahead, stamps: &mut stamps, generations: &generations, present, far };
        match own {
            Some(_) => {
                let me = space.setting.layout.slots[space.setting.slot_of[index]];
                raw.hosts[index].visit(unit, &mut spread);
                spread.generation(me, &mut raw.hosts[index].joined_generation);
                raw.now[index] += ahead[index];
            }
            None => {
                for (slot, lease) in raw.disk.leases.iter_mut().enumerate().take(space.setting.layout.slots.len()) {
                    lease.visit_at(SectorKind::Delta(space.setting.layout.slots[slot]), &mut spread);
                }
                raw.disk.resource.visit(&space.setting.layout.slots, &mut spread);
            }
        }
    }
    raw
}

fn worlds() -> Vec<(&'static str, Timed)> {
    let all = TimedPlan { jitter: true, stalls: true, daemon_kills: true, ..ROLE };
    let pair = TimedPlan { role: false, jitter: true, ..ROLE };
    let hard = |hosts| Arc::new(setup(hosts, (1, 3, 2)));
    let mut old = setup(2, (1, 4, 2));
    for host in &mut old.hosts {
        (host.config.profile, host.wdmd) = (Profile::SANLOCK_3_8_5, WdmdProfile::SANLOCK_3_8_5);
    }
    let mut one_slot = setup(2, (1, 3, 2));
    one_slot.hosts[1].memberships[0].host_id = HostId(1);
    vec![
        ("role, everything", Timed::leases(hard(2), all)),
        (
            "pair, compare-and-write",
            Timed::leases(super::with_caw(setup(2, (1, 3, 2))), TimedPlan { role: false, late_renewals: true, ..all }),
        ),
        ("one slot, compare-and-write", Timed::host_ids(super::with_caw(one_slot.clone()), pair)),
        ("pair", Timed::leases(hard(2), pair)),
        (
            "pair, late renewals, everything",
            Timed::leases(hard(2), TimedPlan { role: false, late_renewals: true, ..all }),
        ),
        ("three hosts, jitter, late renewals", Timed::leases(hard(3), TimedPlan { late_renewals: true, ..pair })),
        ("three hosts, everything", Timed::leases(hard(3), TimedPlan { role: false, ..all })),
        ("three hosts in step", Timed::leases(hard(3), TimedPlan { jitter: false, ..pair })),
        ("pair, sanlock 3.8.5", Timed::leases(Arc::new(old), TimedPlan { stalls: true, ..pair })),
        ("machine, everything", machines(all, SAFE)),
        ("machine, pair", machines(pair, SAFE)),
        ("two hosts at one slot", Timed::host_ids(Arc::new(one_slot), TimedPlan { stalls: true, ..pair })),
        ("landing apart", {
            let mut plan = TimedPlan { late_renewals: true, ..pair };
            plan.reductions.completion = false;
            Timed::leases(hard(2), plan)
        }),
    ]
}

fn agree(name: &str, space: &Timed, raw: &Raw, before: &State, action: Action) -> State {
    let expected = space.next(before, action).expect("it is enabled");
    let found = raw.canonical(space);
    if found != expected {
        let told = space.describe_action(before, action);
        for index in 0..space.hosts() {
            assert_eq!(
                space.host(&found, index),
                space.host(&expected, index),
                "{name}: {told} in\n{}",
                space.describe_state(before)
            );
        }
        for slot in 0..SLOTS {
            assert_eq!(space.lease(&found, slot), space.lease(&expected, slot), "{name}: {told}");
        }
        assert_eq!(space.resource(&found), space.resource(&expected), "{name}: {told}");
        assert_eq!(found, expected, "{name}: {told} in\n{}", space.describe_state(before));
    }
    expected
}

#[test]
fn raw_walks_agree_with_canonical_ones() {
    for (name, space) in worlds() {
        for seed in 0..depth(3, 12) {
            assert_eq!(space.walk(seed), Ok(()), "{name}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn whatever_a_canonical_state_stands_for_behaves_like_it() {
    for (name, space) in worlds() {
        for seed in 0..depth(2, 10) {
            let mut die = Die(1_000 + seed);
            let mut state = space.initial()[0];
            let mut actions = Vec::new();
            for step in 0..300 {
                actions.clear();
                space.actions(&state, &mut actions);
                if actions.is_empty() {
                    break;
                }
                if step % 5 == 0 {
                    let raw = concrete(&space, &state, &mut die);
                    for action in &actions {
                        let mut raw = raw.clone();
                        raw.step(&space, &state, *action);
                        agree(name, &space, &raw, &state, *action);
                    }
                }
                state = space.next(&state, choose(&actions, &mut die)).expect("it is enabled");
            }
        }
    }
}

#[test]
fn generations_keep_their_distances_above_what_can_be_written_and_their_order_below() {
    let space = Timed::leases(Arc::new(setup(2, (1, 3, 2))), ROLE);
    let number = |kind, value| Number { slot: 0, kind, value };
    let numbers = [12, 14, 3, 5, 9, 12].map(|value| number(Kind::Generation, value));
    let writable = [number(Kind::Writable, 13), number(Kind::Writable, 12)];
    let targets = canon::targets(&space.setting, &[&numbers, &writable], &space.fixed_seconds()[..2]);
    assert_eq!(*targets.all(), [8, 10, 5, 6, 7, 8, 9, 8]);
}

#[test]
fn stamps_are_named_by_equality_and_that_of_the_present_second_is_its_own() {
    let space = Timed::leases(Arc::new(setup(2, (1, 3, 2))), ROLE);
    let number = |slot, value| Number { slot, kind: Kind::Stamp, value };
    let [a, b, ..] = space.fixed_seconds();
    let numbers = [number(0, 70), number(0, a), number(0, 30), number(1, 70), number(0, 70), number(1, b)];
    let targets = canon::targets(&space.setting, &[&numbers], &[a, b]);
    assert_eq!(*targets.all(), [2, a, 3, 2, 2, b]);
}

#[test]
fn ages_beyond_all_limits_keep_their_order_and_moments_to_come_their_distance() {
    let space = Timed::leases(Arc::new(setup(2, (1, 3, 2))), ROLE);
    let mut host = space.host(&space.initial()[0], 1).clone();
    let (now, oldest) = (Second(5_000_000), space.setting.oldest[1]);
    let age = |age: u64| Second(now.0 - age);
    let on = host.on.as_mut().expect("an ideal observer is on");
    let io = |slot, second| Io { slot: Slot(slot), kind: IoKind::Landed, expected: None, issued: second };
    on.client.uses = true;
    on.landed = age(oldest + 700);
    on.ios = vec![io(7, age(oldest + 20)), io(8, age(oldest)), io(9, age(oldest + 700))];
    on.fires = now.after(3);
    canon::canonicalise_host(&space.setting, 1, &mut host, now);
    let (on, fixed) = (host.on.expect("it still is"), space.setting.now(1));
    let ages: Vec<u64> = on.ios.iter().map(|io| fixed.since(io.issued)).collect();
    // The engine of the observer also contains ages beyond the limit, so these need not be consecutive.
    let [less, limit, more] = ages[..] else { unreachable!("there are three") };
    assert_eq!(limit, oldest);
    assert!(oldest < less && less < more && more < oldest + 9, "{ages:?}");
    assert_eq!((fixed.since(on.landed), on.fires), (more, fixed.after(3)));
}
