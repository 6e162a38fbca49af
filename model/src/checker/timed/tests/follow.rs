//! Checks that the simulator's world can follow these spaces everywhere, with the same result: the same grants, the
//! same owners at the end, and the same records on disk.

use super::machines::{SAFE, machines};
use super::{ROLE, setup};
use crate::Limits;
use crate::checker::intern::mix;
use crate::checker::plan::{Libvirt, TimedPlan};
use crate::checker::search::other_paths;
use crate::checker::timed::{Action, HostStep, State, Timed};
use crate::checker::{Finding, Space};
use crate::depth::{depth, is_deep, sample};
use crate::event::{Event, Sink};
use crate::history::{Property, Violation};
use crate::instant::Instant;
use crate::setup::{Device, Host, Process, Setup, WdmdProfile};
use crate::world::World;
use lease_core::Engine;
use lease_core::format::{Geometry, Sector, SectorKind};
use lease_core::numbers::HostId;
use lease_core::profile::Profile;
use std::sync::Arc;

/// How many times each host has begun to use the resource.
#[derive(Default)]
struct Grants([usize; 3]);

impl Sink for Grants {
    fn event(&mut self, _at: Instant, event: &Event) {
        if let Event::UseBegins { host, .. } = event {
            self.0[usize::from(host.0)] += 1;
        }
    }
}

struct Walked {
    path: Vec<Action>,
    end: State,
    grants: [usize; 3],
}

fn random_walk(space: &Timed, seed: u64, far: u64) -> Walked {
    let mut die = seed;
    let mut below = |sides: usize| {
        die = mix(die);
        (die % sides as u64) as usize
    };
    let mut walked = Walked { path: Vec::new(), end: space.initial()[0], grants: [0; 3] };
    let mut actions = Vec::new();
    for _ in 0..far {
        actions.clear();
        space.actions(&walked.end, &mut actions);
        // Crashes, stalls and releases are rare, so that a walk gets far.
        let dull = |action: &&Action| {
            matches!(
                action.what,
                HostStep::Crash
                    | HostStep::StopDaemon
                    | HostStep::StopWdmd
                    | HostStep::KillDaemon
                    | HostStep::Release
                    | HostStep::Pause
            )
        };
        let lively: Vec<Action> = actions.iter().filter(|action| !dull(action)).copied().collect();
        let from = if lively.is_empty() || below(12) == 0 { &actions } else { &lively };
        if from.is_empty() {
            break;
        }
        let action = from[below(from.len())];
        let next = space.next(&walked.end, action).expect("it is enabled");
        for host in 0..space.hosts() {
            let began = next.owners >> host & 1 > walked.end.owners >> host & 1;
            walked.grants[host] += usize::from(began);
        }
        walked.path.push(action);
        walked.end = next;
    }
    walked
}

/// The content of a record without its numbers: the owner, or `None` if the record is free.
fn record_owner(sector: &Sector) -> Option<String> {
    match sector {
        Sector::Delta { lease, .. } if lease.timestamp.is_free() => None,
        Sector::Delta { lease, .. } => Some(lease.owner_name.to_string()),
        Sector::Leader(leader) if leader.timestamp.is_free() => None,
        Sector::Leader(leader) => Some(format!("host id {}", leader.owner_id)),
        other => Some(format!("{other:?}")),
    }
}

fn record(world: &World, offset: u64, kind: SectorKind) -> Sector {
    let disk = &world.disks()[0];
    let size = u64::from(disk.sector_size());
    Sector::decode(kind, disk.replicas()[0].sector(offset / size), size as u32)
}

/// Compares a random walk with the world. Returns an error if the world could not follow.
fn compare(name: &str, space: &Timed, limits: Limits, seed: u64, far: u64) -> Result<(), String> {
    let walked = random_walk(space, seed, far);
    let start = space.initial()[0];
    let mut world = World::new(Arc::clone(&space.setting.setup), limits);
    world.verify_shortcuts();
    let mut grants = Grants::default();
    let story = || {
        let mut state = start;
        let mut story = String::new();
        for (index, action) in walked.path.iter().enumerate() {
            story += &format!("{index}. {}\n", space.describe_action(&state, *action));
            state = space.next(&state, *action).expect("it is a path");
        }
        story + &space.describe_state(&state)
    };
    space.follow(&start, &walked.path, &mut world, &mut grants).map_err(|lost| format!("{lost}\n{}", story()))?;
    let found = space.finding(&walked.end);
    // These spaces do not check answers. 3.8.5 refuses leases that belong to a dead host.
    let judged = |violation: &&Violation| violation.property != Property::Answers;
    let violation = world.history().violations().iter().find(judged);
    let violated = violation.map(|violation| Finding::Violated(violation.property));
    assert_eq!(found, violated, "{name}, seed {seed}: {violation:?}\n{}", story());
    // The world stops at any violation.
    if world.violation().is_some() {
        return Ok(());
    }
    // A space with the reduction `memory` may consider a resource free whose owner is gone, although the disk still
    // names the owner.
    let whole = space.forgetting_nothing();
    let go = |state, action: &Action| whole.next(&state, *action).expect("it goes wherever the other one goes");
    let end = walked.path.iter().fold(whole.initial()[0], go);
    let owns = |index: usize| {
        let host = Host(index as u8);
        let paused = world.stalled_since(host, crate::action::Part::Host).is_some();
        !paused
            && match space.setting.leases {
                true => world.process(host, Process(0)).is_some_and(|process| !process.uses.is_empty()),
                false => world.engine(host).is_some_and(Engine::is_joined),
            }
    };
    let owners = (0..space.hosts()).fold(0, |owners, index| owners | u8::from(owns(index)) << index);
    assert_eq!(owners, walked.end.owners, "{name}, seed {seed}:\n{}", story());
    if space.setting.leases && !space.setting.plan.pauses_with_clock {
        assert_eq!(grants.0, walked.grants, "{name}, seed {seed}:\n{}", story());
    }
    let setup = &space.setting.setup;
    let place = setup.lockspaces[0].place.offset;
    for (slot, id) in space.setting.layout.slots.iter().enumerate() {
        let found = record(&world, place + Geometry::S512A1M.delta_offset(*id), SectorKind::Delta(*id));
        let expected = whole.lease(&end, slot);
        assert_eq!(record_owner(&found), record_owner(expected), "{name}, seed {seed}, host id {id}:\n{}", story());
    }
    if space.setting.leases {
        let found = record(&world, setup.resources[0].place.offset, SectorKind::Leader);
        let expected = &whole.resource(&end).leader;
        assert_eq!(record_owner(&found), record_owner(expected), "{name}, seed {seed}:\n{}", story());
    }
    Ok(())
}

/// The number of walks that the world could not follow because two clocks would have to change places. The test accepts
/// no other reason.
fn lost(name: &str, space: &Timed, limits: Limits) -> u64 {
    sample(0..SEEDS, 8)
        .filter(|seed| match compare(name, space, limits, *seed, 10 + seed * depth(FAR / 2, FAR) / SEEDS) {
            Ok(()) => false,
            Err(lost) if lost.contains("would have to change places") => true,
            Err(lost) => panic!("{name}, seed {seed}: {lost}"),
        })
        .count() as u64
}

/// The number of random walks in each space, and the length of the longest.
const SEEDS: u64 = 40;
const FAR: u64 = 300;

fn one_slot() -> Setup {
    let mut setup = setup(2, (1, 4, 2));
    setup.hosts[1].memberships[0].host_id = HostId(1);
    setup
}

fn old() -> Setup {
    let mut setup = setup(2, (1, 4, 2));
    for host in &mut setup.hosts {
        (host.config.profile, host.wdmd) = (Profile::SANLOCK_3_8_5, WdmdProfile::SANLOCK_3_8_5);
    }
    setup
}

const PAIR: TimedPlan = TimedPlan { role: false, ..ROLE };

#[test]
#[ignore = "slow"]
fn the_world_goes_wherever_clocks_in_step_go() {
    let stalls = TimedPlan { stalls: true, daemon_kills: true, ..ROLE };
    let late = TimedPlan { late_renewals: true, ..PAIR };
    let worlds = [
        ("role", Timed::leases(Arc::new(setup(2, (2, 8, 6))), ROLE)),
        ("role with stalls and kills", Timed::leases(Arc::new(setup(2, (1, 4, 2))), stalls)),
        ("pair", Timed::leases(Arc::new(setup(2, (1, 4, 2))), PAIR)),
        ("pair with stalls", Timed::leases(Arc::new(setup(2, (1, 4, 2))), TimedPlan { stalls: true, ..PAIR })),
        ("pair, late renewals", Timed::leases(Arc::new(setup(2, (1, 4, 2))), late)),
        ("pair, 3.8.5", Timed::leases(Arc::new(old()), TimedPlan { stalls: true, ..PAIR })),
        ("three hosts", Timed::leases(Arc::new(setup(3, (1, 3, 2))), PAIR)),
        ("one slot", Timed::host_ids(Arc::new(one_slot()), PAIR)),
        ("one slot, compare-and-write", Timed::host_ids(super::with_caw(one_slot()), PAIR)),
        ("pair, compare-and-write", Timed::leases(super::with_caw(setup(2, (1, 4, 2))), late)),
        ("machine", machines(ROLE, SAFE)),
        ("machine on any host", machines(PAIR, SAFE)),
        ("machine, libvirt as it is", machines(PAIR, Libvirt { drained_release: false, resumed_version: false })),
    ];
    for (name, space) in &worlds {
        assert_eq!(lost(name, space, Limits::FAULT_MODEL), 0, "{name}");
    }
}

/// With jitter, the order of two clocks may change from one round to the next. Clocks of the world never do that, so
/// the world cannot follow some of the walks. In all others, it must reach the same result.
#[test]
#[ignore = "slow"]
fn the_world_goes_where_clocks_out_of_step_go_unless_they_change_places() {
    let jitter = TimedPlan { jitter: true, ..ROLE };
    let worlds = [
        ("role", Timed::leases(Arc::new(setup(2, (2, 8, 6))), jitter)),
        ("pair", Timed::leases(Arc::new(setup(2, (1, 4, 2))), TimedPlan { role: false, ..jitter })),
    ];
    for (name, space) in &worlds {
        let lost = lost(name, space, Limits::FAULT_MODEL);
        let walks = sample(0..SEEDS, 8).count() as u64;
        assert!(2 * lost < walks, "{name}: {lost} of {walks}");
    }
}

/// Checks that the world has the same violation as the space, on one of the short paths to it.
fn same(name: &str, setup: Setup, plan: TimedPlan, wrong: Property) {
    breaks(name, &Timed::leases(Arc::new(setup), plan), wrong);
}

pub(super) fn breaks(name: &str, space: &Timed, wrong: Property) {
    let (mut found, mut lost) = (false, String::new());
    other_paths(space, Finding::Violated(wrong), 200_000, 60, &mut |path| {
        let mut world = World::new(Arc::clone(&space.setting.setup), Limits::BEYOND);
        world.verify_shortcuts();
        match space.follow(&path.start, &path.actions, &mut world, &mut ()) {
            Ok(()) => found = world.violation().is_some_and(|violation| violation.property == wrong),
            Err(why) => lost = why.to_string(),
        }
        found
    });
    assert!(found, "{name}: {lost}");
}

#[test]
#[ignore = "slow"]
fn what_breaks_a_world_breaks_the_simulators_world() {
    let jitter = TimedPlan { jitter: true, ..ROLE };
    let mut hasty = super::impatient();
    hasty.hosts[1].config.parameters.watchdog_fire_timeout -= 1;
    same("takeover two ticks early", hasty, jitter, Property::Exclusion);
    let with = |change: &dyn Fn(&mut Setup)| {
        let mut setup = setup(2, (2, 8, 6));
        change(&mut setup);
        setup
    };
    same(
        "late watchdog",
        with(&|setup| setup.hosts[0].device = Device::Late { percent: 150 }),
        ROLE,
        Property::Deadline,
    );
    same("no watchdog", with(&|setup| setup.hosts[0].device = Device::Broken), ROLE, Property::Deadline);
    same("lost ticks", with(&|_| ()), TimedPlan { lost_ticks: 1, ..jitter }, Property::Exclusion);
    let frozen = with(&|setup| setup.hosts[0].device = Device::FrozenWithHost);
    same("frozen host", frozen, TimedPlan { pauses_with_clock: true, ..ROLE }, Property::Exclusion);
    // This search takes as long as all others together.
    if is_deep() {
        let old = with(&|setup| setup.hosts[0].wdmd = WdmdProfile::SANLOCK_3_8_5);
        same("late close", old, TimedPlan { stalls: true, ..ROLE }, Property::Deadline);
    }
    let by_name = with(&|setup| setup.hosts[0].config.profile = Profile::HARDENED.without("rejoin").expect("known"));
    same("rejoin by name", by_name, TimedPlan { daemon_kills: true, ..ROLE }, Property::Exclusion);
}
