//! The kinds of world. Each has a module with its keys, its counterparts of the simulator's faults, and its description.

mod ballots;
mod cluster;
pub(crate) mod contender;
pub(crate) mod faults;
mod lines;
mod lvm;
mod pool;
mod read;
mod switch;
mod timed;

use crate::check::CheckPlan;
use crate::cluster::HostPlan;
use crate::reader::{BadScenario, Reader};
use crate::scenario::{Scenario, extras_of};
use model::checker::contender::ContenderPlan;
use model::checker::plan::{BallotOptions, Plan};
use model::setup::Setup;
use sim_disk::IoFaults;
use std::borrow::Borrow;

type Read<T> = Result<T, BadScenario>;

/// The value of the key `world`. Unlike the released [`Plan`], this tells a contender from `leases`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum WorldKind {
    Ballots,
    HostIds,
    Leases,
    Machines,
    Contender,
    Cluster,
    Pool,
    Lvm,
}

impl WorldKind {
    pub(crate) const NAMED: [(&'static str, WorldKind); 8] = [
        ("ballots", WorldKind::Ballots),
        ("host-ids", WorldKind::HostIds),
        ("leases", WorldKind::Leases),
        ("machines", WorldKind::Machines),
        ("contender", WorldKind::Contender),
        ("cluster", WorldKind::Cluster),
        ("pool", WorldKind::Pool),
        ("lvm", WorldKind::Lvm),
    ];

    pub const fn name(self) -> &'static str {
        WorldKind::NAMED[self as usize].0
    }

    /// Whether a second of its hosts' clocks stands for `tick` seconds. A contender's clocks count true seconds.
    pub const fn is_scaled(self) -> bool {
        matches!(self, WorldKind::HostIds | WorldKind::Leases | WorldKind::Machines)
    }

    pub const fn has_time(self) -> bool {
        self.is_scaled() || matches!(self, WorldKind::Contender)
    }
}

/// What a world makes of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Counterpart {
    /// The world has the fault on request.
    Optional,
    Always,
    Never,
}

/// Returns the index of the lockspace that a world has.
pub(crate) fn lockspace_of(scenario: &Scenario) -> usize {
    scenario.resources[0].lockspace.into()
}

/// Returns a host's io_timeout in that lockspace, in seconds. Of a range, the worlds take the lower end.
fn io_timeout_of(scenario: &Scenario, host: &HostPlan) -> u64 {
    scenario.own_io_timeout(lockspace_of(scenario)).map_or(host.io_timeout.low, u64::from)
}

/// Returns the shortest delay that makes an I/O of some host time out, in microseconds.
pub(crate) fn shortest_timeout(scenario: &Scenario) -> u64 {
    scenario.hosts.iter().map(|host| io_timeout_of(scenario, host)).min().unwrap_or(0) * 1_000_000
}

fn needs_beyond(table: &Reader<'_>, at: usize, key: &str) -> BadScenario {
    table.error(at, key, "beyond = true under [expect], as this is beyond the fault model", "no such line")
}

pub(crate) fn those_that_apply(all: &[(bool, &'static str)]) -> Vec<&'static str> {
    all.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect()
}

fn have_equal_timeouts(setup: &Setup) -> bool {
    setup.hosts.iter().all(|host| host.memberships[0].io_timeout == setup.hosts[0].memberships[0].io_timeout)
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn with_faults(subject: String, faults: &[impl Borrow<str>]) -> String {
    if faults.is_empty() { subject } else { format!("{subject} These faults may happen: {}.", faults.join("; ")) }
}

impl Scenario {
    /// `None` without `[check]`.
    #[doc(hidden)]
    pub fn world_kind(&self) -> Option<WorldKind> {
        Some(match self.check.as_ref()?.plan {
            _ if self.contender().is_some() => WorldKind::Contender,
            Plan::Ballots(_) => WorldKind::Ballots,
            Plan::HostIds(_) => WorldKind::HostIds,
            Plan::Leases(_) => WorldKind::Leases,
            Plan::Machines(_) => WorldKind::Machines,
            Plan::Cluster(_) => WorldKind::Cluster,
            Plan::Pool(_) => WorldKind::Pool,
            Plan::Lvm(_) => WorldKind::Lvm,
        })
    }

    /// Returns the plan of `world = "contender"`, for which `Plan` has no variant. `None` for all other scenarios.
    #[doc(hidden)]
    pub fn contender(&self) -> Option<ContenderPlan> {
        extras_of(self).contender
    }

    #[doc(hidden)]
    pub fn ballot_options(&self) -> BallotOptions {
        extras_of(self).ballots
    }

    /// Returns what can become of an I/O in a world of ballots. Empty for all other scenarios.
    #[doc(hidden)]
    pub fn io_faults_of_world(&self) -> IoFaults {
        let Some(CheckPlan { plan: Plan::Ballots(plan), .. }) = &self.check else { return IoFaults::default() };
        let format = self.lockspaces[usize::from(self.resources[0].lockspace)].format;
        self.ballot_options().io_faults.unwrap_or_else(|| plan.io_faults(format))
    }

    /// Describes the world as [`CheckPlan::words`] does, also that of a contender. `check` is this scenario's plan, or
    /// a changed copy.
    #[doc(hidden)]
    pub fn world_words(&self, check: &CheckPlan, setup: &Setup) -> Vec<String> {
        if let Some(plan) = self.contender() {
            return contender::lines(plan, setup).into_iter().chain(check.bound_words()).collect();
        }
        let names = self.ballot_options().io_faults.map(|faults| faults.iter().map(|it| it.name()).collect::<Vec<_>>());
        check.words(setup).into_iter().chain(names.map(|names| format!("I/O: {}", names.join(", ")))).collect()
    }

    /// Says in whole sentences what the hosts of the world do, and which faults may happen.
    #[doc(hidden)]
    pub fn world_sentences(&self, check: &CheckPlan, setup: &Setup) -> String {
        let tick = self.contender().map_or(check.tick, |plan| plan.tick);
        let (hosts, time) = (counted(setup.hosts.len() as u64, "host"), format!("Time passes in steps of {tick} s."));
        let cluster = |rest: &str| format!("The cluster has {hosts}{rest}");
        let with_time = |rest: &str, plan| with_faults(format!("{} {time}", cluster(rest)), &timed::faults(plan));
        match check.plan {
            _ if self.contender().is_some() => format!(
                "One host owns a lease, and may renew it or fall silent. A second host wants the lease, and must tell \
                 from the disk whether the owner is alive, although its reads can be slow. {time}"
            ),
            Plan::Ballots(plan) => {
                ballots::sentences(plan, self.io_faults_of_world(), &hosts, setup.lockspaces[0].format.is_caw())
            }
            Plan::HostIds(plan) => with_time(". A host joins it by taking a host id, which it then renews.", plan),
            Plan::Leases(plan) => with_time(" and one lease.", plan),
            Plan::Machines(plan) => with_time(" and one VM with a lease. The VM can stop and move.", plan),
            Plan::Cluster(plan) => {
                with_faults(cluster(" and one VM without a lease, which oVirt starts."), &cluster::faults(plan))
            }
            Plan::Pool(plan) => {
                let role = ". oVirt's storage pool manager (SPM), a role of one host at a time, adds and removes the \
                            leases of VMs.";
                with_faults(cluster(role), &pool::FAULTS.present(plan))
            }
            Plan::Lvm(plan) => {
                let most = counted(plan.faults.into(), "fault");
                let group = format!(" and a shared LVM volume group, with at most {most} in all.");
                with_faults(cluster(&group), &lvm::FAULTS.present(plan))
            }
        }
    }

    /// Returns what no state of the world has, each as a part of a sentence. Empty without `[check]`.
    #[doc(hidden)]
    pub fn left_out_of_world(&self, setup: &Setup) -> Vec<&'static str> {
        let Some(check) = &self.check else { return Vec::new() };
        match (self.contender(), check.plan) {
            (Some(plan), _) => contender::left_out(plan, setup),
            (_, Plan::Ballots(plan)) => ballots::left_out(&plan, self.io_faults_of_world(), setup),
            (_, Plan::HostIds(plan)) => timed::left_out(
                plan,
                setup,
                &["leases and their programs", "a watchdog daemon that hangs as its host joins"],
            ),
            (_, Plan::Leases(plan) | Plan::Machines(plan)) => timed::left_out(
                plan,
                setup,
                &[
                    "slow I/O while a host takes a lease (that takes no time here)",
                    "leases that hosts share on purpose",
                ],
            ),
            (_, Plan::Cluster(_)) => cluster::LEFT_OUT.to_vec(),
            (_, Plan::Pool(_)) => pool::LEFT_OUT.to_vec(),
            (_, Plan::Lvm(_)) => lvm::LEFT_OUT.to_vec(),
        }
    }
}
