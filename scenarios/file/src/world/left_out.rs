//! Says what a world leaves out, so that nobody takes "complete" for more than it is.

use crate::check::CheckPlan;
use crate::scenario::Scenario;
use model::checker::contender::{ContenderPlan, SlowReads};
use model::checker::plan::{BallotPlan, Plan, TimedPlan};
use model::setup::Setup;
use sim_disk::{IoFault, IoFaults};

/// Returns the things that no state of the world has, each as a part of a sentence.
pub(super) fn of_world(world: &Scenario, check: &CheckPlan, setup: &Setup) -> Vec<&'static str> {
    if let Some(plan) = world.contender() {
        return of_contender(plan, setup);
    }
    match &check.plan {
        Plan::Ballots(plan) => of_ballots(plan, world.io_faults_of_world(), setup),
        Plan::HostIds(plan) => {
            with_time(plan, setup, &["leases and their programs", "a watchdog daemon that hangs as its host joins"])
        }
        Plan::Leases(plan) | Plan::Machines(plan) => with_time(
            plan,
            setup,
            &["slow I/O while a host takes a lease (that takes no time here)", "leases that hosts share on purpose"],
        ),
        Plan::Cluster(_) => vec!["leases", "timing", "a third host"],
        Plan::Pool(_) => vec!["bugs of sanlock (leases never fail here)", "timing"],
        Plan::Lvm(_) => vec!["bugs of sanlock (leases never fail here)", "timing", "delayed writes"],
    }
}

fn those_that_apply(all: &[(bool, &'static str)]) -> Vec<&'static str> {
    all.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect()
}

fn have_equal_timeouts(setup: &Setup) -> bool {
    setup.hosts.iter().all(|host| host.memberships[0].io_timeout == setup.hosts[0].memberships[0].io_timeout)
}

fn of_ballots(plan: &BallotPlan, faults: IoFaults, setup: &Setup) -> Vec<&'static str> {
    let has_strays = faults.contains(IoFault::AfterError) || faults.contains(IoFault::Twice);
    let mut all = those_that_apply(&[
        (true, "clocks, renewals and watchdogs (each host is told who is alive)"),
        (plan.crashes == Some(0), "crashes"),
        (plan.crashes != Some(0) && has_strays, "an answered write that lands after a crash of its host"),
        (!plan.shared, "leases that hosts share on purpose"),
        (setup.hosts.len() == 2, "a third host"),
        (true, "a second program on a host"),
    ]);
    let missing = IoFault::ALL.iter().filter(|fault| fault.assumption().is_none() && !faults.contains(**fault));
    all.extend(missing.map(|fault| fault.words()));
    all
}

/// `of_kind` has what this kind of world with time leaves out.
fn with_time(plan: &TimedPlan, setup: &Setup, of_kind: &[&'static str]) -> Vec<&'static str> {
    let of_plan = those_that_apply(&[
        (plan.role, "faults of any host but the first"),
        (!plan.slow_io, "slow I/O while a host joins the cluster or renews its leases"),
        (setup.hosts.len() > 1 && have_equal_timeouts(setup), "hosts that differ in sanlock's setting io_timeout"),
        (!plan.stalls, "a sanlock that hangs"),
        (!plan.daemon_kills, "a sanlock that is killed"),
        (true, "a host that leaves the cluster and joins it again without restarting sanlock"),
        (!plan.late_renewals, "renewals that reach the disk late"),
        (plan.lost_ticks == 0, "clocks that drift"),
    ]);
    [of_kind, &of_plan].concat()
}

fn of_contender(plan: ContenderPlan, setup: &Setup) -> Vec<&'static str> {
    those_that_apply(&[
        (true, "faults of the owner (it always stops using the lease in time)"),
        (true, "slow writes, and a slow vote on who gets the lease"),
        (plan.slow_reads == SlowReads::Looks, "slow reads while a host joins the cluster or renews its leases"),
        (plan.slow_reads == SlowReads::Scans, "slow reads of the owner's last renewal while a host asks for the lease"),
        (have_equal_timeouts(setup), "hosts that differ in sanlock's setting io_timeout"),
        (!plan.shared, "leases that hosts share on purpose"),
        (!plan.rejoins, "an owner that leaves the cluster and joins it again"),
        (true, "hosts that an administrator marks as dead"),
        (true, "clocks that drift"),
        (true, "a third host"),
    ])
}
