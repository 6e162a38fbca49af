//! Reads the table `[check]`, which defines a state space for the model checker.

use super::{CheckPlan, lvm, profiles_of};
use crate::extras::Extras;
use crate::profile::ProfileName;
use crate::random::Range;
use crate::reader::{BadScenario, Located, Reader};
use crate::vms::ManagerPlan;
use model::checker::contender::{ContenderPlan, SlowReads};
use model::checker::plan::{BallotPlan, BrokenDisk, ClusterPlan, Plan, PoolPlan, Reductions, Starts, TimedPlan};

type Read<T> = Result<T, BadScenario>;

/// What the simulator needs in order to follow a path of a contender's world.
const PATHS_OF_A_CONTENDER: TimedPlan = TimedPlan {
    role: false,
    jitter: false,
    stalls: true,
    late_renewals: false,
    slow_io: true,
    daemon_kills: true,
    pauses_with_clock: false,
    late_for_ever: false,
    lost_ticks: 0,
    reductions: Reductions::ALL,
};

/// The value of the key `world`: the kind of the state space, named as the variants of `Plan` are.
#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Ballots,
    HostIds,
    Leases,
    Machines,
    Contender,
    Cluster,
    Pool,
    Lvm,
}

impl CheckPlan {
    /// Reads the table `[check]`: the kind of the state space with its faults, and then the keys that all kinds have.
    /// `beyond`: whether the scenario leaves the fault model.
    pub(crate) fn read(
        table: &mut Reader<'_>,
        beyond: bool,
        manager: &ManagerPlan,
        extras: &mut Extras,
    ) -> Read<CheckPlan> {
        let kinds = [
            ("ballots", Kind::Ballots),
            ("host-ids", Kind::HostIds),
            ("leases", Kind::Leases),
            ("machines", Kind::Machines),
            ("contender", Kind::Contender),
            ("cluster", Kind::Cluster),
            ("pool", Kind::Pool),
            ("lvm", Kind::Lvm),
        ];
        let Some(kind) = table.word("world", &kinds)? else {
            return Err(table.error(
                table.at(),
                "world",
                "one of ballots, host-ids, leases, machines, contender, cluster, pool, lvm",
                "nothing",
            ));
        };
        let plan = match kind.value {
            Kind::Ballots => {
                let plan = read_ballot_plan(table, beyond)?;
                extras.ballots.interruptions = table.number_or_unlimited("interruptions")?.map(|count| count as u8);
                extras.ballots.is_walked = table.flag("walks")?;
                Plan::Ballots(plan)
            }
            Kind::HostIds => Plan::HostIds(read_timed_plan(table, beyond)?),
            Kind::Leases => Plan::Leases(read_timed_plan(table, beyond)?),
            Kind::Machines => Plan::Machines(read_timed_plan(table, beyond)?),
            Kind::Contender => {
                extras.contender = Some(read_contender_plan(table)?);
                Plan::Leases(PATHS_OF_A_CONTENDER)
            }
            Kind::Cluster => Plan::Cluster(read_cluster_plan(table, manager)?),
            Kind::Pool => Plan::Pool(read_pool_plan(table)?),
            Kind::Lvm => Plan::Lvm(lvm::read(table, beyond)?),
        };
        // Only a state space with time has a tick.
        let tick = match kind.value {
            Kind::Ballots | Kind::Cluster | Kind::Pool | Kind::Lvm => 1,
            Kind::HostIds | Kind::Leases | Kind::Machines | Kind::Contender => table.number_or_default("tick")?,
        };
        let states = table.number("states")?.map(|found| found.value);
        if extras.ballots.is_walked && states.is_none() {
            return Err(table.error(table.at(), "walks", "states = N, the number of their steps", "no bound"));
        }
        let long = table.flag("long")?;
        let followed = table.flag("followed")?;
        // The number of states, for each profile under which this state space can be searched.
        let (unique, unique_5_1) = table.table("unique", |unique| {
            let mut counts = [None; ProfileName::ALL.len()];
            let all = counts.iter_mut().zip(ProfileName::ALL);
            for (count, profile) in all.filter(|(_, profile)| profiles_of(&plan).contains(profile)) {
                *count = unique.number_within(profile.id(), Range::new(1, u64::MAX))?.map(|found| found.value);
            }
            let key = ProfileName::Sanlock51.id();
            let of_5_1 = if unique.has(key) { unique.number_within(key, Range::new(1, u64::MAX))? } else { None };
            Ok((counts, of_5_1.map(|found| found.value)))
        })?;
        let plan = match table.texts("without")? {
            None => plan,
            Some(names) => without_reductions(plan, table, &names)?,
        };
        Ok(CheckPlan { plan, states, long, followed, tick, unique, unique_5_1 })
    }
}

/// Returns `plan` with the named reductions switched off. Returns an error for an unknown name.
fn without_reductions(mut plan: Plan, table: &Reader<'_>, names: &[Located<String>]) -> Read<Plan> {
    for name in names {
        if !plan.do_without(&name.value) {
            let expected = format!("reductions: {}", Reductions::NAMES.join(", "));
            return Err(table.error(name.at, "without", &expected, &name.value));
        }
    }
    Ok(plan)
}

/// Reads the keys for `world = "ballots"`. The key `broken`, for a disk that breaks its promises, is an error without
/// `beyond`.
fn read_ballot_plan(table: &mut Reader<'_>, beyond: bool) -> Read<BallotPlan> {
    // `None` means "unlimited".
    let mut count = |key| table.number_or_unlimited(key).map(|count| count.map(|count| count as u8));
    let (acquires, crashes) = (count("acquires")?, count("crashes")?);
    let (late_writes, errors) = (count("late_writes")?, count("errors")?);
    let torn_blocks = table.flag("torn_blocks")?;
    if torn_blocks && late_writes == Some(0) {
        return Err(table.error(table.at(), "torn_blocks", "late_writes, for only these land torn", "none"));
    }
    let names = BrokenDisk::ALL.map(|broken| (broken.name(), broken));
    let broken = table.word("broken", &names)?.map(|found| found.value);
    if broken.is_some() && !beyond {
        return Err(table.error(
            table.at(),
            "broken",
            "beyond = true under [expect], as this is beyond the fault model",
            "no such line",
        ));
    }
    Ok(BallotPlan {
        acquires,
        crashes,
        late_writes,
        torn_blocks,
        errors,
        shared: table.flag("shared")?,
        conversions: table.flag("conversions")?,
        silent_hosts: table.flag("silent_hosts")?,
        residue: table.flag("residue")?,
        broken,
        reductions: Reductions::ALL,
    })
}

fn read_contender_plan(table: &mut Reader<'_>) -> Read<ContenderPlan> {
    let mut plan = ContenderPlan::default();
    plan.tick = table.number_or_default("tick")?;
    plan.shared = table.flag("shared")?;
    plan.conversions = table.flag("conversions")?;
    plan.rejoins = table.flag("rejoins")?;
    let kinds = [("all", SlowReads::All), ("scans", SlowReads::Scans), ("looks", SlowReads::Looks)];
    plan.slow_reads = table.word_or_default("slow_reads", &kinds)?;
    if plan.conversions && !plan.shared {
        return Err(table.error(
            table.at(),
            "conversions",
            "shared = true, for only a sharer converts",
            "no such line",
        ));
    }
    Ok(plan)
}

/// Reads the keys for `world = "cluster"`. The rest of the plan comes from `[manager]`.
fn read_cluster_plan(table: &mut Reader<'_>, manager: &ManagerPlan) -> Read<ClusterPlan> {
    Ok(ClusterPlan {
        power_management: manager.power_management,
        unanswered_start: manager.unanswered_start,
        false_confirmations: table.flag("false_confirmations")?,
        old_database: table.flag("old_database")?,
        migrations: table.flag("migrations")?,
    })
}

fn read_pool_plan(table: &mut Reader<'_>) -> Read<PoolPlan> {
    let words = [("never", Starts::Never), ("guarded", Starts::Guarded), ("always", Starts::Always)];
    let starts = table.word_or_default("starts", &words)?;
    Ok(PoolPlan { starts, false_confirmations: table.flag("false_confirmations")? })
}

/// Reads the keys for a state space with time. A fault outside the fault model is an error without `beyond`.
fn read_timed_plan(table: &mut Reader<'_>, beyond: bool) -> Read<TimedPlan> {
    let plan = TimedPlan {
        role: table.flag("role")?,
        jitter: table.flag("jitter")?,
        stalls: table.flag("stalls")?,
        late_renewals: table.flag("late_renewals")?,
        slow_io: table.flag("slow_io")?,
        daemon_kills: table.flag("daemon_kills")?,
        pauses_with_clock: table.flag("pauses_with_clock")?,
        late_for_ever: table.flag("late_for_ever")?,
        lost_ticks: table.number_or_default("lost_ticks")? as u8,
        reductions: Reductions::ALL,
    };
    let beyond_fault_model = [
        (plan.pauses_with_clock, "pauses_with_clock"),
        (plan.late_for_ever, "late_for_ever"),
        (plan.lost_ticks > 0, "lost_ticks"),
    ];
    match beyond_fault_model.iter().find(|(on, _)| *on) {
        Some((_, key)) if !beyond => {
            let found = "no such line";
            Err(table.error(table.at(), key, "beyond = true under [expect], as this is beyond the fault model", found))
        }
        _ => Ok(plan),
    }
}
