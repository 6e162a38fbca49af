//! Describes a world in the short lines of `--verbose` and of JSON.

use super::{ballots, cluster, lvm, pool, timed};
use crate::check::CheckPlan;
use model::checker::plan::Plan;
use model::setup::{HostSetup, Setup};

impl CheckPlan {
    /// Describes the state space in lines: its hosts and faults, its tick, and its limit of states if it has one.
    pub fn words(&self, setup: &Setup) -> Vec<String> {
        let hosts = setup.hosts.iter().map(|host| host.label.as_str()).collect::<Vec<_>>().join(", ");
        let mut words = match &self.plan {
            Plan::Ballots(plan) => {
                let world = format!("world: ballots; hosts {hosts}; {}", ballots::line(plan));
                vec![world, "tick: none, there is no time".to_owned()]
            }
            Plan::HostIds(plan) => {
                vec![format!("world: host ids; hosts {hosts}; {}", timed::line(*plan)), self.describe_tick(setup)]
            }
            Plan::Leases(plan) => vec![
                format!("world: leases with watchdog; hosts {hosts}; {}", timed::line(*plan)),
                self.describe_tick(setup),
            ],
            Plan::Machines(plan) => vec![
                format!(
                    "world: a VM with its lease and watchdog; hosts {hosts}; {}; writes of the guest take any \
                     time; the memory of a stopped VM moves to another host",
                    timed::line(*plan)
                ),
                self.describe_tick(setup),
            ],
            Plan::Pool(plan) => vec![
                format!("world: a pool with ideal leases; hosts {hosts}; {}", pool::line(*plan)),
                "tick: none, everything takes any time".to_owned(),
            ],
            Plan::Lvm(plan) => vec![
                format!("world: a volume group with ideal leases; hosts {hosts}; {}", lvm::line(*plan)),
                "tick: none, everything takes any time".to_owned(),
            ],
            Plan::Cluster(plan) => vec![
                format!("world: a VM without a lease; hosts {hosts}; {}", cluster::line(*plan)),
                "tick: none, everything takes any time".to_owned(),
            ],
        };
        words.extend(self.bound_words());
        words
    }

    /// Describes the limit of states in one line. `None`: the search has no such limit.
    pub fn bound_words(&self) -> Option<String> {
        self.states.map(|states| format!("bound: not more than {states} states"))
    }

    /// Describes the length of a tick, and the timeouts in ticks: once if all hosts agree, else for each host.
    fn describe_tick(&self, setup: &Setup) -> String {
        let numbers = |host: &HostSetup| {
            let parameters = &host.config.parameters;
            let timeout = host.memberships.first().map_or(0, |member| u64::from(member.io_timeout));
            format!(
                "io_timeout {timeout}, renewal every {}, failure after {}, watchdog {}, wdmd test every {}, kill grace {}",
                parameters.renewal_interval(timeout),
                parameters.failure_age(timeout),
                parameters.watchdog_fire_timeout,
                host.test_interval,
                parameters.kill_grace,
            )
        };
        let per_host = setup.hosts.iter().map(numbers).collect::<Vec<_>>();
        let timeouts = match per_host.iter().all(|other| *other == per_host[0]) {
            true => per_host[0].clone(),
            false => {
                let each =
                    setup.hosts.iter().zip(per_host).map(|(host, timeouts)| format!("{}: {timeouts}", host.label));
                each.collect::<Vec<_>>().join("; ")
            }
        };
        format!("tick: {} s; in ticks: {timeouts}", self.tick)
    }
}
