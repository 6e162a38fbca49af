//! Describes the world of a search in whole sentences: its subject, its faults and its limits.

use model::checker::faults::PlannedFault;
use model::checker::plan::{BallotPlan, BrokenDisk, IoBudget, Plan};
use model::setup::Setup;
use scenarios::{CheckPlan, Scenario};
use sim_disk::{IoFault, IoFaults};
use text::number::counted;

/// Says what the hosts of a world do, and which faults may happen. `check` is the scenario's plan, or a changed copy.
#[doc(hidden)]
pub fn describe_cluster(scenario: &Scenario, check: &CheckPlan, setup: &Setup) -> String {
    if let Some(plan) = scenario.contender() {
        return format!(
            "One host owns a lease, and may renew it or fall silent. A second host wants the lease, and must tell \
             from the disk whether the owner is alive, although its reads can be slow. {}",
            passing_of_time(plan.tick)
        );
    }
    let hosts = counted(setup.hosts.len() as u64, "host");
    let subject = match &check.plan {
        Plan::Ballots(plan) => election(plan, &hosts, setup.lockspaces[0].format.is_caw()),
        Plan::HostIds(_) => format!(
            "The cluster has {hosts}. A host joins it by taking a host id, which it then \
             renews. {}",
            passing_of_time(check.tick)
        ),
        Plan::Leases(_) => format!("The cluster has {hosts} and one lease. {}", passing_of_time(check.tick)),
        Plan::Machines(_) => format!(
            "The cluster has {hosts} and one VM with a lease. The VM can stop and move. {}",
            passing_of_time(check.tick)
        ),
        Plan::Cluster(_) => format!("The cluster has {hosts} and one VM without a lease, which oVirt starts."),
        Plan::Pool(_) => {
            format!(
                "The cluster has {hosts}. oVirt's storage pool manager (SPM), a role of one host at a time, adds and \
                 removes the leases of VMs."
            )
        }
        Plan::Lvm(plan) => format!(
            "The cluster has {hosts} and a shared LVM volume group, with at most {} in all.",
            counted(u64::from(plan.faults), "fault")
        ),
    };
    let faults = match check.plan {
        Plan::Ballots(plan) => ballot_faults(plan, scenario.io_faults_of_world()),
        plan => PlannedFault::all_of(&plan).into_iter().map(|fault| uncounted_fault_words(fault).to_owned()).collect(),
    };
    if faults.is_empty() {
        return subject;
    }
    format!("{subject} These faults may happen: {}.", faults.join("; "))
}

fn passing_of_time(tick: impl std::fmt::Display) -> String {
    format!("Time passes in steps of {tick} s.")
}

fn election(plan: &BallotPlan, hosts: &str, is_compare_and_write: bool) -> String {
    let how_often = match plan.acquires {
        None => "any number of times".to_owned(),
        Some(1) => "once each".to_owned(),
        Some(times) => format!("up to {times} times each"),
    };
    let method = if is_compare_and_write {
        "The disk decides who gets it, by the SCSI command compare-and-write."
    } else {
        "They choose its owner by Disk Paxos."
    };
    format!("Here, {hosts} ask for one lease, {how_often}. {method}")
}

/// Names the faults of a world of ballots as items of a list, with how often they may happen.
fn ballot_faults(plan: BallotPlan, of_io: IoFaults) -> Vec<String> {
    let limited = |most: Option<u8>, words: &str| match most {
        Some(0) => None,
        None => Some(format!("{words} (any number of times)")),
        Some(1) => Some(format!("{words} (once)")),
        Some(times) => Some(format!("{words} (up to {times} times)")),
    };
    let either = |budget| {
        of_io
            .iter()
            .filter(|fault| IoBudget::of(*fault) == Some(budget))
            .map(IoFault::words)
            .collect::<Vec<_>>()
            .join(", or ")
    };
    let all = [
        limited(plan.crashes, "a host crashes and comes back"),
        limited(plan.late_writes, &either(IoBudget::LateWrites)),
        limited(plan.errors, &either(IoBudget::Errors)),
        of_io.contains(IoFault::SplitRead).then(|| IoFault::SplitRead.words().to_owned()),
        plan.silent_hosts.then(|| uncounted_fault_words(PlannedFault::SilentHost).to_owned()),
        plan.broken.map(|broken| broken_disk_words(broken).to_owned()),
    ];
    all.into_iter().flatten().collect()
}

fn broken_disk_words(broken: BrokenDisk) -> &'static str {
    match broken {
        BrokenDisk::LosesWrites => "the disk loses a write that it has confirmed",
        BrokenDisk::GhostsForEver => "a write of a crashed host reaches the disk after its reboot",
        BrokenDisk::ErasedBlocks => "another program erases a vote on the disk",
        BrokenDisk::Initialised => "an administrator formats the lease while it is in use",
    }
}

fn uncounted_fault_words(fault: PlannedFault) -> &'static str {
    match fault {
        PlannedFault::SilentHost => "sanlock stops while its program goes on",
        PlannedFault::Jitter => "the hosts' clocks do not tick at the same moment",
        PlannedFault::SlowIo => "a read or write takes longer than its timeout",
        PlannedFault::Stall => "sanlock or its watchdog daemon hangs",
        PlannedFault::DaemonKill => "sanlock is killed and started again",
        PlannedFault::LateRenewal => "a renewal reaches the disk late",
        PlannedFault::PauseWithClock => "a host pauses together with its clock",
        PlannedFault::LateForEver => "a write of a crashed host reaches the disk at any later time",
        PlannedFault::LostTick => "a clock runs slow",
        PlannedFault::FalseConfirmation => "an administrator wrongly confirms that a host was rebooted",
        PlannedFault::OldDatabase => "oVirt's database is restored from an old copy",
        PlannedFault::FailedMigration => "the last answer of a migration is lost",
        PlannedFault::LyingPowerManagement => "power management reports that a running host is off",
        PlannedFault::StartTakenForFailed => "oVirt takes an unanswered start of the VM for failed",
        PlannedFault::FailedRequest => "a request for a lock fails with an I/O error",
        PlannedFault::PowerLoss => "a host loses power",
        PlannedFault::Cut => "a host loses its storage",
        PlannedFault::LvmlockdKill => "lvmlockd is killed",
        PlannedFault::CarelessStart => "an administrator starts the volume group on a host that still uses it",
        PlannedFault::ForgottenKeys => "the disks forget which hosts may write (SCSI persistent reservations)",
        other => other.name(),
    }
}
