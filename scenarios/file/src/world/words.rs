//! Describes a world in sentences, and in the short lines of `--verbose` and of JSON.

use super::{ballots, cluster, contender, lvm, pool, timed, with_faults};
use crate::check::CheckPlan;
use crate::scenario::Scenario;
use model::checker::plan::Plan;
use model::setup::{HostSetup, Setup};
use sim_disk::IoFaults;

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

impl Scenario {
    /// Returns what can become of an I/O in a world of ballots. Empty for all other scenarios.
    fn io_faults_of_world(&self) -> IoFaults {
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
                &["slow I/O during an acquire (which is instantaneous here)", "shared leases"],
            ),
            (_, Plan::Cluster(_)) => cluster::LEFT_OUT.to_vec(),
            (_, Plan::Pool(_)) => pool::LEFT_OUT.to_vec(),
            (_, Plan::Lvm(_)) => lvm::LEFT_OUT.to_vec(),
        }
    }
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
