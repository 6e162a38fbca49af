//! `world = "contender"`.

use super::switch::{Switch, Switches};
use super::{Counterpart, Read, have_equal_timeouts, those_that_apply, timed};
use crate::cluster::{HostPlan, LockspacePlan, ResourcePlan};
use crate::faults::Fault;
use crate::reader::Reader;
use model::checker::contender::{ContenderPlan, SlowReads};
use model::checker::plan::TimedPlan;
use model::setup::{HostSetup, Setup};

/// What the simulator needs in order to follow a path of this world.
pub(crate) const PATHS: TimedPlan = TimedPlan { stalls: true, slow_io: true, daemon_kills: true, ..timed::CALM };

const SWITCHES: Switches<ContenderPlan> = Switches(&[
    Switch {
        key: "shared",
        field: |plan| &mut plan.shared,
        faults: &[],
        present: "both may share the lease",
        absent: "shared leases",
    },
    Switch {
        key: "conversions",
        field: |plan| &mut plan.conversions,
        faults: &[],
        present: "the contender may convert its hold once",
        absent: "",
    },
    Switch {
        key: "rejoins",
        field: |plan| &mut plan.rejoins,
        faults: &[Fault::PowerLoss, Fault::Leave],
        present: "the owner may once leave or reboot, and join again",
        absent: "an owner that leaves the cluster and rejoins",
    },
]);

pub(crate) fn read(table: &mut Reader<'_>) -> Read<ContenderPlan> {
    let mut plan = SWITCHES.read(table, ContenderPlan::default())?;
    plan.tick = table.number_or_default("tick")?;
    let kinds = [("all", SlowReads::All), ("scans", SlowReads::Scans), ("looks", SlowReads::Looks)];
    plan.slow_reads = table.word_or_default("slow_reads", &kinds)?;
    if plan.conversions && !plan.shared {
        return Err(table.error(
            table.at(),
            "conversions",
            "shared = true, because only a sharer converts",
            "no such line",
        ));
    }
    Ok(plan)
}

/// Checks that a cluster fits the world of a contender. If not, returns what was expected and what was found.
pub(crate) fn check_cluster(
    hosts: &[HostPlan],
    lockspaces: &[LockspacePlan],
    resources: &[ResourcePlan],
) -> Result<(), (String, String)> {
    if hosts.len() != 2 {
        return Err(("2 hosts in such a world: the owner and the contender".to_owned(), hosts.len().to_string()));
    }
    if lockspaces.len() != 1 {
        return Err(("one lockspace in such a world".to_owned(), lockspaces.len().to_string()));
    }
    // With a watchdog, the owner of such a lease would be reset although the world lets it go on for ever.
    if !lockspaces[0].format.has_timeout() && hosts[0].join_watchdog {
        return Err(("watchdog = false on the owner of leases without a timeout".to_owned(), "a watchdog".to_owned()));
    }
    if resources[0].geometry != lockspaces[0].geometry {
        return Err(("a resource with the sizes of its lockspace".to_owned(), "other sizes".to_owned()));
    }
    Ok(())
}

pub(super) fn add(fault: Fault, plan: &mut ContenderPlan) -> Counterpart {
    if matches!(fault, Fault::SlowIo | Fault::NearTimeout) { Counterpart::Always } else { SWITCHES.add(fault, plan) }
}

pub(super) fn lines(plan: ContenderPlan, setup: &Setup) -> [String; 2] {
    let [owner, contender] = [0, 1].map(|index| &setup.hosts[index]);
    let shares_host_id = owner.memberships[0].host_id == contender.memberships[0].host_id;
    let more = shares_host_id.then_some("both have one host id").into_iter().chain(SWITCHES.present(plan));
    let more: String = more.flat_map(|words| ["; ", words]).collect();
    let timeouts = |host: &HostSetup| {
        let parameters = &host.config.parameters;
        let watchdog = match parameters.is_watched() {
            true => format!("watchdog {} s", parameters.watchdog_fire_timeout),
            false => "no watchdog".to_owned(),
        };
        format!("{}: io_timeout {} s, {watchdog}", host.label, host.memberships[0].io_timeout)
    };
    let world = format!(
        "world: a contender; {} renews at any time or never, and {}'s reads of its record take any time{more}",
        owner.label, contender.label
    );
    let tick = format!("tick: {} s; {}; {}", plan.tick, timeouts(owner), timeouts(contender));
    [world, tick]
}

pub(crate) fn left_out(plan: ContenderPlan, setup: &Setup) -> Vec<&'static str> {
    let others = those_that_apply(&[
        (true, "faults of the owner (it always stops using the lease in time)"),
        (true, "slow writes and slow ballots"),
        (plan.slow_reads == SlowReads::Looks, "slow reads while a host joins the cluster or renews its leases"),
        (plan.slow_reads == SlowReads::Scans, "slow reads of the owner's last renewal while a host requests the lease"),
        (have_equal_timeouts(setup), "hosts with different io_timeouts"),
        (true, "hosts that an administrator marks as dead"),
        (true, "clocks that drift"),
        (true, "a third host"),
    ]);
    [others, SWITCHES.absent(plan)].concat()
}
