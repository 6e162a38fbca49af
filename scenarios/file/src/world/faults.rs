//! Gives a world the faults of `[faults]`. Each may happen at any moment and to any host: once, or as often as `[check]`
//! allows.

use crate::cluster::HostPlan;
use crate::extras::Extras;
use crate::faults::Fault;
use crate::scenario::{Scenario, extras_of};
use model::checker::contender::ContenderPlan;
use model::checker::plan::{BallotPlan, BrokenDisk, IoBudget, LvmPlan, Plan, TimedPlan};
use sim_disk::{Ending, IoFault};

/// What a world makes of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Counterpart {
    /// The world has the fault on request.
    Optional,
    Always,
    Never,
}

/// Does nothing without `[check]`.
pub(crate) fn add_all(scenario: &mut Scenario) {
    let Some(mut check) = scenario.check.clone() else { return };
    let mut extras = *extras_of(scenario);
    for (fault, _) in scenario.faults.iter().filter(|(_, wish)| wish.is_some()) {
        add(scenario, fault, &mut check.plan, &mut extras);
    }
    (scenario.check, scenario.manager.settings.extras) = (Some(check), extras);
}

pub(crate) fn counterpart(world: &Scenario, fault: Fault) -> Counterpart {
    let Some(mut check) = world.check.clone() else { return Counterpart::Optional };
    add(world, fault, &mut check.plan, &mut extras_of(world).clone())
}

/// Returns the index of the lockspace that a world has.
pub(crate) fn lockspace_of(scenario: &Scenario) -> usize {
    scenario.resources[0].lockspace.into()
}

/// Returns a host's io_timeout in that lockspace, in seconds. Of a range, the worlds take the lower end.
pub(crate) fn io_timeout_of(scenario: &Scenario, host: &HostPlan) -> u64 {
    scenario.own_io_timeout(lockspace_of(scenario)).map_or(host.io_timeout.low, u64::from)
}

/// Returns the shortest delay that makes an I/O of some host time out, in microseconds.
pub(crate) fn shortest_timeout(scenario: &Scenario) -> u64 {
    scenario.hosts.iter().map(|host| io_timeout_of(scenario, host)).min().unwrap_or(0) * 1_000_000
}

fn switch_on(switch: &mut bool) -> Counterpart {
    *switch = true;
    Counterpart::Optional
}

fn allow(budget: &mut Option<u8>) -> Counterpart {
    *budget = budget.map(|count| count.max(1));
    Counterpart::Optional
}

fn add(world: &Scenario, fault: Fault, plan: &mut Plan, extras: &mut Extras) -> Counterpart {
    // A world is the same under each profile.
    if world.faults.get(fault).is_some_and(|wish| wish.only.is_some()) {
        return Counterpart::Never;
    }
    if let Some(contender) = &mut extras.contender {
        return add_to_contender(fault, contender);
    }
    match (plan, fault) {
        (Plan::Ballots(plan), _) => add_to_ballots(world, fault, plan, extras),
        (_, Fault::LateWrite) if extras.stray_ending.is_some() => Counterpart::Never,
        (Plan::HostIds(plan) | Plan::Leases(plan) | Plan::Machines(plan), _) => add_with_time(fault, plan),
        (Plan::Lvm(plan), _) => add_to_lvm(fault, plan),
        (Plan::Pool(plan), Fault::Confirm) => switch_on(&mut plan.false_confirmations),
        (Plan::Cluster(plan), Fault::Confirm) => switch_on(&mut plan.false_confirmations),
        (Plan::Cluster(plan), Fault::MigrateVm) => switch_on(&mut plan.migrations),
        (Plan::Cluster(_), Fault::PowerLoss | Fault::CutLink | Fault::CutOne | Fault::PathFails) => Counterpart::Always,
        _ => Counterpart::Never,
    }
}

fn add_to_ballots(world: &Scenario, fault: Fault, plan: &mut BallotPlan, extras: &mut Extras) -> Counterpart {
    let format = world.lockspaces[usize::from(world.resources[0].lockspace)].format;
    let has_crashes = plan.crashes != Some(0) || world.faults.get(Fault::PowerLoss).is_some();
    let all = extras.ballots.io_faults.get_or_insert(plan.io_faults(format));
    let stray = extras.stray_ending.and_then(Ending::stray);
    let added = match fault {
        Fault::PowerLoss => return allow(&mut plan.crashes),
        Fault::SlowIo if world.faults.get(fault).is_some_and(|wish| wish.lasts.high >= shortest_timeout(world)) => {
            Fault::NearTimeout.io_faults()
        }
        Fault::SlowIo => return Counterpart::Always,
        Fault::SplitRead if format.is_caw() => return Counterpart::Always,
        Fault::Init if !format.is_caw() => return break_disk(plan, BrokenDisk::Initialised),
        Fault::LateWrite if stray.is_some() => stray.as_slice(),
        // Beyond the fault model, the simulator lets a ghost land at any time.
        Fault::GhostLands if has_crashes && world.beyond => &[IoFault::Ghost, IoFault::LateGhost],
        Fault::GhostLands if !has_crashes => &[],
        Fault::Torn if world.geometry.sector() == 512 => &[],
        Fault::TornInside if !format.is_caw() => {
            plan.torn_blocks = true;
            &[IoFault::LateWrite, IoFault::TornInside]
        }
        _ if fault.beyond() || fault.is_about_caw() && !format.is_caw() => &[],
        _ => fault.io_faults(),
    };
    for fault in added {
        all.insert(*fault);
        if let Some(budget) = IoBudget::of(*fault) {
            allow(if budget == IoBudget::Errors { &mut plan.errors } else { &mut plan.late_writes });
        }
    }
    if added.is_empty() { Counterpart::Never } else { Counterpart::Optional }
}

/// A plan has room for one broken assumption about the disk.
fn break_disk(plan: &mut BallotPlan, how: BrokenDisk) -> Counterpart {
    if *plan.broken.get_or_insert(how) == how { Counterpart::Optional } else { Counterpart::Never }
}

fn add_with_time(fault: Fault, plan: &mut TimedPlan) -> Counterpart {
    switch_on(match fault {
        Fault::PowerLoss => return Counterpart::Always,
        Fault::SlowIo | Fault::NearTimeout | Fault::LateAnswer | Fault::CutOne => &mut plan.slow_io,
        Fault::LateWrite | Fault::GhostLands => &mut plan.late_renewals,
        Fault::DaemonStall | Fault::WdmdStall => &mut plan.stalls,
        Fault::DaemonKill => &mut plan.daemon_kills,
        Fault::ClockStop => &mut plan.pauses_with_clock,
        _ => return Counterpart::Never,
    })
}

fn add_to_contender(fault: Fault, plan: &mut ContenderPlan) -> Counterpart {
    match fault {
        Fault::SlowIo | Fault::NearTimeout => Counterpart::Always,
        Fault::PowerLoss | Fault::Leave => switch_on(&mut plan.rejoins),
        _ => Counterpart::Never,
    }
}

fn add_to_lvm(fault: Fault, plan: &mut LvmPlan) -> Counterpart {
    let switch = match fault {
        Fault::IoError => &mut plan.errors,
        Fault::PowerLoss => &mut plan.power_losses,
        Fault::CutOne | Fault::PathFails => &mut plan.cuts,
        Fault::LvmlockdKill => &mut plan.lvmlockd_kills,
        Fault::KeysForgotten => &mut plan.forgotten_keys,
        _ => return Counterpart::Never,
    };
    plan.faults = plan.faults.max(1);
    switch_on(switch)
}
