//! The kinds of world. Each has a module with its keys, its counterparts of the simulator's faults, and its description.

mod ballots;
mod cluster;
pub(crate) mod contender;
pub(crate) mod faults;
mod lvm;
mod pool;
mod read;
mod switch;
mod timed;
mod words;

use crate::cluster::HostPlan;
use crate::reader::{BadScenario, Reader};
use crate::scenario::{Scenario, extras_of};
use model::checker::contender::ContenderPlan;
use model::checker::plan::{BallotOptions, Plan};
use model::setup::Setup;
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

fn with_faults(subject: String, faults: &[impl Borrow<str>]) -> String {
    if faults.is_empty() { subject } else { format!("{subject} Possible faults: {}.", faults.join("; ")) }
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
}
