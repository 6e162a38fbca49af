//! Says what a world leaves out, so that nobody takes "complete" for more than it is.

use crate::file::check::CheckPlan;
use model::checker::contender::{ContenderPlan, SlowReads};
use model::checker::plan::{BallotPlan, Plan, TimedPlan};
use model::setup::Setup;

/// Returns the things that no state of the world has, each as a part of a sentence.
pub(super) fn of_world(check: &CheckPlan, contender: Option<ContenderPlan>, setup: &Setup) -> Vec<&'static str> {
    if let Some(plan) = contender {
        return of_contender(plan, setup);
    }
    match &check.plan {
        Plan::Ballots(plan) => of_ballots(plan, setup),
        Plan::HostIds(plan) => {
            with_time(plan, setup, &["leases and their clients", "a wdmd that stalls early in a join"])
        }
        Plan::Leases(plan) | Plan::Machines(plan) => {
            with_time(plan, setup, &["slow I/O while a host takes a lease (that takes no time here)", "shared leases"])
        }
        Plan::Cluster(_) => vec!["leases", "time", "a third host"],
        Plan::Pool(_) => vec!["mistakes of sanlock (its leases are ideal here)", "time"],
        Plan::Lvm(_) => vec!["mistakes of sanlock (its leases are ideal here)", "time", "writes in flight"],
    }
}

fn those_that_apply(all: &[(bool, &'static str)]) -> Vec<&'static str> {
    all.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect()
}

fn have_equal_timeouts(setup: &Setup) -> bool {
    setup.hosts.iter().all(|host| host.memberships[0].io_timeout == setup.hosts[0].memberships[0].io_timeout)
}

fn of_ballots(plan: &BallotPlan, setup: &Setup) -> Vec<&'static str> {
    those_that_apply(&[
        (true, "time, renewals and watchdogs (each host is told who is alive)"),
        (plan.crashes == Some(0), "crashes"),
        (plan.late_writes == Some(0), "writes that land after their timeout"),
        (plan.errors == Some(0), "I/O errors"),
        (!setup.lockspaces[0].format.is_caw(), "a read that sees the blocks at different moments"),
        (!plan.shared, "shared leases"),
        (setup.hosts.len() == 2, "a third host"),
        (true, "a second process on a host"),
    ])
}

/// `of_kind` has what this kind of world with time leaves out.
fn with_time(plan: &TimedPlan, setup: &Setup, of_kind: &[&'static str]) -> Vec<&'static str> {
    let of_plan = those_that_apply(&[
        (plan.role, "faults of all hosts but the first (the others are ideal)"),
        (!plan.slow_io, "slow joins and renewals"),
        (setup.hosts.len() > 1 && have_equal_timeouts(setup), "unequal io_timeouts"),
        (!plan.stalls, "stalls"),
        (!plan.daemon_kills, "killed daemons"),
        (true, "a second join without a new daemon"),
        (!plan.late_renewals, "renewals that land late"),
        (plan.lost_ticks == 0, "clocks that drift"),
    ]);
    [of_kind, &of_plan].concat()
}

fn of_contender(plan: ContenderPlan, setup: &Setup) -> Vec<&'static str> {
    those_that_apply(&[
        (true, "mistakes of the owner (it is ideal, and stops in time)"),
        (true, "slow writes and slow ballots for a lease (both take no time here)"),
        (plan.slow_reads == SlowReads::Looks, "slow reads of joins and renewals"),
        (plan.slow_reads == SlowReads::Scans, "slow reads of the owner's record while a host asks for a lease"),
        (have_equal_timeouts(setup), "unequal io_timeouts"),
        (!plan.shared, "shared leases"),
        (!plan.rejoins, "an owner that joins again"),
        (true, "hosts that an administrator marks as dead"),
        (true, "clocks that drift"),
        (true, "a third host"),
    ])
}
